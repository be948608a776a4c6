/* Which records are acknowledged, and when the flush comes.  These tests judge the mutants of finished.c. */
#include "tests/unit/consumer/read/by_hand.h"

static struct krc_record_reader *const reader = &handle.reader;
static int64_t next_offsets[2];

static int number_of(const krc_batch *batch)
{
    return (int)(batch - batches);
}

FAKE(int64_t, krc_batch_next_offset, const struct krc_batch *batch)
{
    return next_offsets[number_of(batch)];
}

FAKE(int, krc_work_ack, struct krc_work *work, int64_t offset, krc_count_fn *count, krc_error *why)
{
    return step(why, "ack %d@%d", work == &parts[1].work, (int)offset);
}

FAKE(void, krc_assigned_changed, struct krc_assigned_partition *assigned)
{
    strcat(steps, "!");
}

FAKE(void, krc_batch_detach, struct krc_batch *batch)
{
    step(NULL, "detach %d", number_of(batch));
}

FAKE(void, krc_batch_release, struct krc_batch *batch)
{
    step(NULL, "release %d", number_of(batch));
}

FAKE(void, krc_retry, krc_batch *batch)
{
    step(NULL, "retry %d", number_of(batch));
}

FAKE(int, krc_await_commits, krc *consumer, krc_error *why)
{
    return step(why, "await");
}

FAKE(int, krc_commit_now, krc *consumer, enum krc_commit_scope scope, krc_error *why)
{
    return step(why, "commit");
}

FAKE(void, krc_note_kind, void *arg, enum krc_kind kind, const char *topic, const char *text)
{
    step(NULL, "note");
}

/* A batch has records only at even offsets. */
FAKE(int64_t, krc_count_records, const void *records, int64_t from, int64_t to)
{
    return (to + 1) / 2 - (from + 1) / 2;
}

static bool flush_output(void *arg)
{
    (void)arg;
    return step(NULL, "flush") == KRC_OK;
}

/* Opens a batch that ends at offset 10, and whose next record is at `next`. */
static void open_batch(int i, int64_t next)
{
    parts[i].reading.batch = &batches[i];
    batches[i].item.to = 10;
    batches[i].next = handle.out;
    handle.out = &batches[i];
    next_offsets[i] = next;
}

/* The application holds the record at this offset of partition 0. */
static void hold(int64_t offset)
{
    open_batch(0, offset + 1);
    reader->batch = &batches[0];
    reader->offset = offset;
    reader->is_unfinished = reader->needs_flush = true;
}

static int acknowledge(enum krc_last_record last)
{
    return krc_acknowledge_finished(&handle, last, &error);
}

START_TEST(only_the_record_in_hand_is_unfinished)
{
    hold(0);
    open_batch(1, 7);
    DOES(acknowledge(KRC_WITHOUT_LAST_RECORD), "ack 0@0!; ack 1@7!");
    fail_at("ack 1", KRC_E_STATE);
    RETURNS(acknowledge(KRC_WITH_LAST_RECORD), KRC_OK, "ack 0@1!; ack 1@7");
}
END_TEST

START_TEST(a_finished_batch_is_acknowledged_once_and_not_beyond_a_truncation)
{
    parts[1].reading.finished_to = 10;
    parts[1].tracker.offsets.position = 6;
    DOES(acknowledge(KRC_WITHOUT_LAST_RECORD), "ack 1@6!");
    DOES(acknowledge(KRC_WITHOUT_LAST_RECORD), "");
}
END_TEST

START_TEST(a_flush_comes_first_if_a_record_needs_it)
{
    krc_set_flush(&handle, flush_output, NULL);
    hold(3);
    DOES(acknowledge(KRC_WITHOUT_LAST_RECORD), "flush; ack 0@3!");
    DOES(acknowledge(KRC_WITH_LAST_RECORD), "flush; ack 0@4!");
    DOES(acknowledge(KRC_WITH_LAST_RECORD), "ack 0@4!");
    ck_assert(!krc_is_stopped(&handle) && !reader->has_ended);
}
END_TEST

START_TEST(a_failed_flush_is_final)
{
    krc_set_flush(&handle, flush_output, NULL);
    hold(3);
    fail_at("flush", KRC_E_IO);
    RETURNS(acknowledge(KRC_WITHOUT_LAST_RECORD), KRC_E_IO, "flush");
    RETURNS(krc_commit_finished(&handle, &error), KRC_E_IO, "");
    ck_assert(krc_is_stopped(&handle) && reader->has_ended);
}
END_TEST

START_TEST(closing_does_not_flush)
{
    hold(3);
    krc_set_flush(&handle, flush_output, NULL);
    DOES(krc_acknowledge_after_commits(&handle), "ack 0@3!");
    reader->unsaved = KRC_FLUSH_FAILED;
    DOES(krc_acknowledge_after_commits(&handle), "");
}
END_TEST

START_TEST(a_commit_needs_a_place_for_offsets)
{
    client.config = &config;
    hold(3);
    RETURNS(krc_commit_finished(&handle, &error), KRC_OK, "ack 0@3!; await; commit");
    handle.client = NULL;
    RETURNS(krc_commit_finished(&handle, &error), KRC_OK, "ack 0@3!");
}
END_TEST

START_TEST(a_seek_acknowledges_and_drops_its_partition)
{
    hold(0);
    DOES(krc_give_up_before_seek(&parts[1]), "");
    DOES(krc_give_up_before_seek(&parts[0]), "ack 0@0!; detach 0");
    DOES(acknowledge(KRC_WITH_LAST_RECORD), "");
}
END_TEST

START_TEST(a_revocation_acknowledges_only_for_automatic_commits)
{
    config.auto_commit = _i == 0;
    open_batch(0, 0);
    parts[1].revocation = KRC_REVOKE_WILL_COMMIT;
    RETURNS(krc_give_up_revoked(&handle, &error), KRC_OK, "");
    open_batch(1, 0);
    RETURNS(krc_give_up_revoked(&handle, &error), KRC_OK,
            _i == 0 ? "ack 0@0!; ack 1@0!; detach 1" : "detach 1");
}
END_TEST

static krc_batch *sort_out(void)
{
    krc_batch *open;
    ck_assert_int_eq(krc_sort_out_batches(&handle, &open, &error), KRC_OK);
    return open;
}

START_TEST(finished_and_dropped_batches_are_released)
{
    open_batch(0, 9);
    open_batch(1, 10);
    RETURNS(sort_out() == &batches[0], true, "ack 1@10!; release 1");
    batches[0].assigned = NULL;
    krc_set_flush(&handle, flush_output, NULL);
    RETURNS(sort_out() == NULL, true, "release 1; release 0");
    ck_assert(parts[1].reading.batch == NULL && parts[1].reading.finished_to == 10);
}
END_TEST

START_TEST(a_paused_batch_is_fetched_again_if_memory_is_short)
{
    struct krc_frames frames = {.held = 50};
    client.cluster.link.frames = &frames;
    client.cluster.link.settings.buffered_max_bytes = 100;
    open_batch(0, 4);
    parts[0].paused = true;
    RETURNS(sort_out() == NULL, true, "");
    frames.held++;
    handle.client = NULL;
    DOES(sort_out(), "");
    handle.client = &client;
    DOES(sort_out(), "ack 0@4!; retry 0");
    parts[0].reading.batch = &batches[0];
    frames = (struct krc_frames){.held = 10, .expected = 90};
    DOES(sort_out(), "");
    frames.expected++;
    DOES(sort_out(), "ack 0@4!; retry 0");
}
END_TEST

static bool is_late(int64_t next_offset)
{
    parts[0].reading.has_late_acks = false;
    ck_assert_int_eq(krc_check_ack(&parts[0], next_offset, NULL), KRC_OK);
    return parts[0].reading.has_late_acks;
}

START_TEST(an_acknowledgement_is_late_if_a_finished_record_follows_it)
{
    parts[0].reading.last_offset = 2;
    parts[0].tracker.offsets.position = 5;
    ck_assert(is_late(2) && !is_late(3));
    parts[0].tracker.offsets.position = 2; /* after a truncation */
    ck_assert(!is_late(2));
    open_batch(0, 8);
    reader->batch = &batches[1];
    reader->offset = 8;
    ck_assert(!is_late(3)); /* krc_read has returned nothing of this batch */
    hold(8);
    ck_assert(is_late(6) && !is_late(7));
    parts[0].reading.last_offset = 8;
    ck_assert(!is_late(8) && is_late(7));
    steps[0] = '\0';
    RETURNS(krc_check_ack(&parts[0], 7, NULL), KRC_OK, "");
    krc_set_flush(&handle, flush_output, NULL);
    ck_assert(!is_late(7));
}
END_TEST

START_TEST(a_late_acknowledgement_is_an_error_only_where_krc_commits_by_itself)
{
    parts[0].reading.last_offset = 2;
    parts[0].tracker.offsets.position = 5;
    handle.has_stored_start = true;
    parts[0].resumes = _i != 0;
    config.auto_commit = _i != 1;
    RETURNS(krc_check_ack(&parts[0], 2, NULL), _i < 2 ? KRC_OK : KRC_E_STATE, "");
    ck_assert(krc_is_stopped(&handle) == (_i == 2) && reader->has_ended == (_i == 2));
}
END_TEST

/* Partition 0 has finished the record at offset 4, and the program has acknowledged only below 3. */
static void acknowledge_late(void)
{
    config.auto_commit = false;
    parts[0].reading.last_offset = 4;
    parts[0].tracker.offsets.position = 5;
    ck_assert(is_late(3));
}

static void acknowledge_below(int64_t next_offset)
{
    ck_assert_int_eq(krc_check_ack(&parts[0], next_offset, NULL), KRC_OK);
}

START_TEST(a_program_with_a_queue_must_empty_it_before_a_commit)
{
    enum { WITHOUT_BATCH, WITH_OTHER_IN_HAND };
    acknowledge_late();
    if (_i == WITH_OTHER_IN_HAND) {
        open_batch(0, 5);
        reader->batch = &batches[1];
    }
    reader->offset = 0; /* it says nothing about partition 0 */
    RETURNS(acknowledge(KRC_WITH_LAST_RECORD), KRC_E_STATE, "");
    SAYS(error.message, "t-0 is acknowledged only below offset 3");
    acknowledge_below(5);
    reader->offset = 9;
    RETURNS(acknowledge(KRC_WITH_LAST_RECORD), KRC_OK, _i == WITHOUT_BATCH ? "" : "ack 0@5!");
}
END_TEST

START_TEST(the_record_in_hand_counts_as_queued)
{
    acknowledge_late();
    hold(6);
    acknowledge_below(6);
    RETURNS(acknowledge(KRC_WITH_LAST_RECORD), KRC_E_STATE, "");
    acknowledge_below(7);
    RETURNS(acknowledge(KRC_WITH_LAST_RECORD), KRC_OK, "ack 0@7!");
}
END_TEST

START_TEST(a_queue_is_checked_only_for_the_commit_of_a_program_without_a_flush)
{
    acknowledge_late();
    RETURNS(acknowledge(KRC_WITHOUT_LAST_RECORD), KRC_OK, "");
    krc_set_flush(&handle, flush_output, NULL);
    RETURNS(acknowledge(KRC_WITH_LAST_RECORD), KRC_OK, "");
}
END_TEST

START_TEST(a_seek_forgets_the_acknowledgements_before_it)
{
    acknowledge_late();
    krc_give_up_before_seek(&parts[0]);
    hold(0);
    RETURNS(acknowledge(KRC_WITH_LAST_RECORD), KRC_OK, "ack 0@1!");
    hold(2);
    ck_assert(is_late(0));
    RETURNS(acknowledge(KRC_WITH_LAST_RECORD), KRC_E_STATE, "");
    SAYS(error.message, "only below offset 0,");
}
END_TEST

/* Closing must then not acknowledge the records that the function has never flushed. */
START_TEST(only_null_in_place_of_a_function_counts_as_a_removed_flush)
{
    krc_set_flush(&handle, NULL, NULL);
    krc_set_flush(&handle, flush_output, NULL);
    krc_set_flush(&handle, flush_output, &handle);
    ck_assert(!reader->has_removed_flush);
    krc_set_flush(&handle, NULL, NULL);
    ck_assert(reader->has_removed_flush);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/read/finished", build_consumer, build_consumer);
    tcase_add_test(tc, only_the_record_in_hand_is_unfinished);
    tcase_add_test(tc, a_finished_batch_is_acknowledged_once_and_not_beyond_a_truncation);
    tcase_add_test(tc, a_flush_comes_first_if_a_record_needs_it);
    tcase_add_test(tc, a_failed_flush_is_final);
    tcase_add_test(tc, closing_does_not_flush);
    tcase_add_test(tc, a_commit_needs_a_place_for_offsets);
    tcase_add_test(tc, a_seek_acknowledges_and_drops_its_partition);
    tcase_add_loop_test(tc, a_revocation_acknowledges_only_for_automatic_commits, 0, 2);
    tcase_add_test(tc, finished_and_dropped_batches_are_released);
    tcase_add_test(tc, a_paused_batch_is_fetched_again_if_memory_is_short);
    tcase_add_test(tc, an_acknowledgement_is_late_if_a_finished_record_follows_it);
    tcase_add_loop_test(tc, a_late_acknowledgement_is_an_error_only_where_krc_commits_by_itself, 0,
                        3);
    tcase_add_loop_test(tc, a_program_with_a_queue_must_empty_it_before_a_commit, 0, 2);
    tcase_add_test(tc, the_record_in_hand_counts_as_queued);
    tcase_add_test(tc, a_queue_is_checked_only_for_the_commit_of_a_program_without_a_flush);
    tcase_add_test(tc, a_seek_forgets_the_acknowledgements_before_it);
    tcase_add_test(tc, only_null_in_place_of_a_function_counts_as_a_removed_flush);
    return end_tests("consumer/read/finished", tc);
}
