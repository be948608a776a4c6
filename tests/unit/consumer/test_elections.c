/* Tests where a consumer continues after an election, and that it reports only real truncations. */
#include "offsets/epochs.h"
#include "tests/support/attached.h"

static struct krc_checkpoint saved;

/* Each epoch has ten records.  The consumer reads them all, and stops. */
static void read_epochs(int count)
{
    serve_lock();
    for (int i = 0; i < count; i++) {
        p0->epoch = i;
        put_plain(p0, 10);
    }
    serve_unlock();
    open_consumer();
    OK(krc_assign(handle, "t", 0, 0, KRC_NO_END, &error));
    for (int64_t offset = 0; offset < 10L * count; offset += 10)
        take_batch(0, offset, offset + 9);
    OK(krc_checkpoint(handle, "t", 0, &saved, &error));
    close_consumer();
}

/* The new leader shares the offsets before `end`.  The last epoch that it knows goes on with a gap and
 * with some records, and then its own has ten. */
static void elect(int64_t end, int gap, int older)
{
    serve_lock();
    topic->cleanup = "compact";
    world_truncate(p0, end);
    p0->epoch = (int32_t)(end / 10 - 1);
    p0->end += gap;
    if (older > 0)
        put_plain(p0, older);
    p0->epoch = 99;
    put_plain(p0, 10);
    serve_unlock();
}

static void resume(void)
{
    open_consumer();
    OK(krc_assign(handle, "t", 0, 0, KRC_NO_END, &error));
    OK(krc_seek_checkpoint(handle, "t", 0, &saved, &error));
}

/* Its `to` is -1 if there was none. */
static struct krc_event truncation(void)
{
    struct krc_event found = {.to = -1};
    for (struct krc_event event; krc_event_next(handle, &event) == 1;)
        found = event.type == KRC_EVENT_TRUNCATED ? event : found;
    return found;
}

START_TEST(nearest_continues_where_the_logs_diverge)
{
    static const char *const policies[] = {"earliest", "latest", "by_duration:PT1H", "none"};
    krc_batch *batch;
    set("auto.offset.reset", policies[_i]);
    read_epochs(2);
    elect(10, 0, 0);
    resume();
    if (_i == 3) {
        ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), KRC_E_TRUNCATED);
        return;
    }
    take_batch(0, 10, 19);
    ck_assert_int_eq(truncation().to, 10);
}
END_TEST

START_TEST(a_policy_says_what_it_repeats_or_skips)
{
    read_epochs(3);
    elect(10, 0, 0);
    set("truncation.reset", "policy");
    set("auto.offset.reset", "earliest");
    resume();
    take_batch(0, 0, 9);
    check_says(truncation().message, "repeats offsets 0 to 9: set truncation.reset=nearest");
    close_consumer();
    set("auto.offset.reset", "latest");
    resume();
    check_says(wait_for(KRC_EVENT_TRUNCATED).message, "skips offsets 10 to 19: set truncation.");
}
END_TEST

START_TEST(a_new_replica_may_lack_compacted_epochs)
{
    enum { UP_TO_THE_POSITION, BEYOND_IT, DELETED, REFUSED_AT_FIRST };
    int gap = _i == UP_TO_THE_POSITION ? 20 : 25;
    set("auto.offset.reset", "none");
    read_epochs(3);
    elect(10, gap, 0);
    serve_lock();
    p0->start = _i == DELETED ? 15 : 0;
    world_fail(KRC_API_FETCH, 0, KRC_KAFKA_NOT_LEADER_OR_FOLLOWER, _i == REFUSED_AT_FIRST);
    serve_unlock();
    resume();
    take_batch(0, 10 + gap, 19 + gap);
    ck_assert_int_eq(truncation().to, -1);
}
END_TEST

/* The consumer has merged the oldest epochs, so it does not know where the first one has ended. */
START_TEST(also_after_more_epochs_than_are_kept)
{
    enum { EPOCHS = KRC_EPOCHS_MAX + 1, END = 10 * EPOCHS };
    read_epochs(EPOCHS);
    elect(10, END - 10, 0);
    resume();
    take_batch(0, END, END + 9);
    ck_assert_int_eq(truncation().to, -1);
}
END_TEST

START_TEST(a_longer_older_epoch_is_a_truncation)
{
    static const int gaps[] = {0, 9, 12};
    read_epochs(2);
    elect(10, gaps[_i], 10);
    resume();
    take_batch(0, 10 + gaps[_i], 19 + gaps[_i]);
    ck_assert_int_eq(truncation().to, 10);
}
END_TEST

START_TEST(a_committed_epoch_may_have_no_records)
{
    read_epochs(1);
    serve_lock();
    p0->committed = 10;
    p0->epoch = p0->committed_epoch = 1;
    serve_unlock();
    open_consumer();
    OK(krc_assign(handle, "t", 0, KRC_STORED, KRC_NO_END, &error));
    OK(krc_checkpoint(handle, "t", 0, &saved, &error));
    close_consumer();
    bool is_truncated = _i == 2;
    elect(10, 0, is_truncated ? 10 : 0);
    resume();
    if (_i == 0)
        OK(krc_seek(handle, "t", 0, KRC_STORED, &error));
    take_batch(0, 10, 19);
    ck_assert_int_eq(truncation().to, is_truncated ? 10 : -1);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/elections", begin_attached, end_attached);
    tcase_add_loop_test(tc, nearest_continues_where_the_logs_diverge, 0, 4);
    tcase_add_test(tc, a_policy_says_what_it_repeats_or_skips);
    tcase_add_loop_test(tc, a_new_replica_may_lack_compacted_epochs, 0, 4);
    tcase_add_test(tc, also_after_more_epochs_than_are_kept);
    tcase_add_loop_test(tc, a_longer_older_epoch_is_a_truncation, 0, 3);
    tcase_add_loop_test(tc, a_committed_epoch_may_have_no_records, 0, 3);
    return end_tests("consumer/elections", tc);
}
