/* When krc_read returns a loss, and what it commits then.  These tests judge the mutants of losses.c. */
#include <stdlib.h>

#include "tests/unit/consumer/read/by_hand.h"

static bool lacks_memory;

FAKE(void *, calloc, size_t count, size_t size)
{
    return lacks_memory ? NULL : __real_calloc(count, size);
}

FAKE(struct krc_assigned_partition *, krc_find_assigned, const krc *consumer, const char *topic,
     int32_t partition)
{
    return partition < 2 ? &parts[partition] : NULL;
}

FAKE(void, krc_assigned_changed, struct krc_assigned_partition *assigned)
{
}

FAKE(int, krc_commit_finished, krc *consumer, krc_error *why)
{
    return step(why, "commit %d", (int)parts[0].reading.finished_to);
}

FAKE(void, krc_note_kind, void *arg, enum krc_kind kind, const char *topic, const char *text)
{
    step(NULL, "warn");
}

static void tear_down(void)
{
    krc_free_losses(&handle);
    ck_assert(!krc_has_loss(&handle));
}

static void lose(int32_t partition, int64_t from)
{
    struct krc_event event = {KRC_EVENT_LOST, .topic = "t", .partition = partition, .from = from,
                              .to = from + 5};
    krc_queue_loss(&handle, &event);
}

/* Returns the first offset of the next loss, or -1 if none is due. */
static int take(void)
{
    if (!krc_has_loss(&handle))
        return -1;
    ck_assert(krc_take_loss(&handle, &error) == KRC_E_LOST && error.file_position == -1);
    return (int)error.offset;
}

START_TEST(losses_and_errors_keep_their_order)
{
    handle.reader = (struct krc_record_reader){.poll_ms = 5, .has_ended = true};
    lose(2, 10);
    ck_assert(handle.reader.poll_ms == 0 && !handle.reader.has_ended);
    krc_queue_failure(&handle, &(krc_error){.code = KRC_E_CORRUPT, .topic = "t"});
    RETURNS(take(), 10, "");
    lose(2, 20);
    RETURNS(krc_take_loss(&handle, &error), KRC_E_CORRUPT, "");
    RETURNS(take(), 20, "");
}
END_TEST

START_TEST(nothing_is_committed_past_an_error)
{
    krc_queue_failure(&handle, &(krc_error){.code = KRC_E_CORRUPT, .topic = "t"});
    lose(2, 10);
    RETURNS(krc_take_loss(&handle, &error), KRC_E_CORRUPT, "");
    ck_assert(krc_has_loss(&handle));
}
END_TEST

START_TEST(a_commit_passes_the_loss_but_no_record)
{
    static const char *const commits[] = {"commit 15", "commit -1", "commit -1", "", ""};
    parts[0].tracker.offsets.position = 15;
    parts[0].reading.batch = _i == 1 ? &batches[0] : NULL;
    parts[0].revocation = _i == 2 ? KRC_REVOKE_WILL_COMMIT : KRC_REVOKE_NONE;
    parts[0].resumes = _i != 3;
    config.auto_commit = _i != 4;
    lose(0, 10);
    RETURNS(take(), 10, commits[_i]);
}
END_TEST

/* The loss ends at offset 15.  A position beyond that also passes a later one. */
START_TEST(without_automatic_commits_a_position_may_pass_only_the_returned_loss)
{
    config.auto_commit = false;
    parts[0].chosen.mark.offset = 15 + _i;
    lose(0, 10);
    ck_assert(!parts[0].chosen.is_returned);
    RETURNS(take(), 10, "");
    ck_assert(parts[0].chosen.is_returned == (_i == 0));
}
END_TEST

START_TEST(a_failed_commit_is_a_warning_unless_the_flush_has_failed)
{
    handle.reader.unsaved = _i == 1 ? KRC_FLUSH_FAILED : KRC_NOTHING_UNSAVED;
    fail_at("commit", KRC_E_IO);
    lose(0, 10);
    RETURNS(take(), 10, _i == 0 ? "commit 0; warn" : "commit 0");
}
END_TEST

START_TEST(after_a_rollback_only_a_stored_loss_stays)
{
    static const struct {
        int history, offset, taken;
    } stored[] = {{2, 15, 10}, {2, 14, -1}, {3, 0, 10}, {1, 99, -1}};
    config.auto_commit = false;
    parts[0].history = (struct krc_history){
        .number = 2, .stored_history = stored[_i].history, .stored_offset = stored[_i].offset};
    parts[0].state = KRC_ASSIGNED_WAITING;
    lose(0, 10);
    lose(2, 20);
    krc_doubt_losses(&handle);
    ck_assert(take() == 20 && take() == -1);
    lose(1, 30);
    parts[0].state = KRC_ASSIGNED_OPEN;
    ck_assert(stored[_i].taken < 0 || take() == 10);
    ck_assert(take() == 30 && take() == -1);
}
END_TEST

START_TEST(a_lack_of_memory_does_not_hide_a_loss)
{
    lacks_memory = true;
    lose(0, 10);
    krc_queue_failure(&handle, &error);
    lacks_memory = false;
    RETURNS(take() == -1 && error.code == KRC_E_LOST, true, "");
    SAYS(error.message, "out of memory");
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/read/losses, by hand", build_consumer, tear_down);
    tcase_add_test(tc, losses_and_errors_keep_their_order);
    tcase_add_test(tc, nothing_is_committed_past_an_error);
    tcase_add_loop_test(tc, a_commit_passes_the_loss_but_no_record, 0, 5);
    tcase_add_loop_test(tc, without_automatic_commits_a_position_may_pass_only_the_returned_loss, 0,
                        2);
    tcase_add_loop_test(tc, a_failed_commit_is_a_warning_unless_the_flush_has_failed, 0, 2);
    tcase_add_loop_test(tc, after_a_rollback_only_a_stored_loss_stays, 0, 4);
    tcase_add_test(tc, a_lack_of_memory_does_not_hide_a_loss);
    return end_tests("consumer/read/losses, by hand", tc);
}
