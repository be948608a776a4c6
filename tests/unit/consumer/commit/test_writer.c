/*
 * What a commit writes to the offset store, and the fence against other writers.  The store is a fake.
 */
#include "base/clock.h"
#include "base/thread.h"
#include "store/host.h"
#include "tests/unit/consumer/bare.h"

#define PUT "begin; put 5; commit"

static struct krc_commit_job job;
static struct krc_chosen_offset written = {parts, .mark.offset = 5};
static struct krc_stored stored = {.offset = -1};
static bool has_second_file, shows_durable, is_in_transaction = true;

FAKE_VALUE(int64_t, krc_now_ms, now_ms)

FAKE(void *, calloc, size_t count, size_t size)
{
    return fails("calloc") ? NULL : __real_calloc(count, size);
}

FAKE(void *, malloc, size_t size)
{
    return fails("malloc") ? NULL : __real_malloc(size);
}

FAKE(int, krc_thread_start, pthread_t *thread, void *(*run)(void *), void *arg, krc_error *why)
{
    ck_assert(!krc_write_is_over(&job));
    run(arg);
    return KRC_OK;
}

FAKE(int, pthread_join, pthread_t thread, void **result)
{
    return step(NULL, "join");
}

FAKE(void, krc_history_free, struct krc_history *history)
{
    ck_assert(history->place->topic == a->place.topic);
    __real_krc_history_free(history);
}

FAKE(void, krc_loop_wake, struct krc_loop *loop)
{
    step(NULL, "wake");
}

FAKE(int, krc_store_begin, struct krc_store *store, krc_error *why)
{
    return step(why, "begin");
}

FAKE(int, krc_store_end, struct krc_store *store, int rc, krc_error *why)
{
    KRC_TRY(step(why, rc < 0 ? "roll back" : "commit"));
    return rc;
}

FAKE(int, krc_refuse_sink, struct krc_store *store, const char *path, krc_error *why)
{
    return fails("sink") ? failing_code : KRC_OK;
}

FAKE(int, krc_claim_cluster, struct krc_store *store, const char *group, const char *id,
     krc_error *why)
{
    return id[0] != '\0' ? step(why, "claim %s", id) : KRC_OK;
}

FAKE(int, krc_store_load, struct krc_store *store, const char *group, const char *topic,
     int32_t partition, struct krc_stored *row, krc_error *why)
{
    if (stored.offset >= 0)
        *row = stored;
    return stored.offset >= 0;
}

FAKE(int, krc_store_put, struct krc_store *store, const char *group, const char *topic,
     int32_t partition, const struct krc_stored *row, krc_error *why)
{
    stored = *row;
    return step(why, "put %d", (int)row->offset);
}

FAKE(int, krc_store_put_epochs, struct krc_store *store, const char *group, const char *topic,
     int32_t partition, const struct krc_stored_epoch *rows, int count, krc_error *why)
{
    for (int i = 0; i < count; i++)
        step(NULL, "%d@%d", (int)rows[i].epoch, (int)rows[i].first_offset);
    return count > 0 ? KRC_OK : step(why, "no epochs");
}

FAKE(int, krc_store_put_account, struct krc_store *store, const char *group, const char *topic,
     int32_t partition, const struct krc_stored *row, krc_error *why)
{
    return step(why, "account %d", (int)row->history);
}

FAKE(int, krc_store_add_reset, struct krc_store *store, const char *group, const char *topic,
     int32_t partition, const struct krc_store_reset *row, krc_error *why)
{
    return step(why, "reset %d", (int)row->to);
}

FAKE(int, krc_store_put_partition_count, struct krc_store *store, const char *group,
     const char *topic, int32_t count, krc_error *why)
{
    return step(why, "%s has %d", topic, (int)count);
}

FAKE(int, krc_store_find_second_file, struct krc_store *store, char *name, size_t size,
     krc_error *why)
{
    snprintf(name, size, "other");
    return has_second_file;
}

FAKE(bool, krc_store_shows_durable, const struct krc_store *store)
{
    return shows_durable;
}

FAKE(bool, krc_store_in_transaction, const struct krc_store *store)
{
    return is_in_transaction;
}

FAKE(bool, krc_store_is_borrowed, const struct krc_store *store)
{
    return handle.is_attached;
}

FAKE(bool, krc_tracker_settled, const struct krc_tracker *tracker)
{
    return true;
}

FAKE(int, krc_record_commit, const struct krc_chosen_offset *chosen, enum krc_commit_scope scope,
     krc_error *why)
{
    return KRC_OK;
}

static int begin_write(size_t count, enum krc_commit_manner manner)
{
    krc_write_free(&job);
    job = (struct krc_commit_job){.scope = job.scope, .offsets = &written, .count = count};
    handle.commits.machine.writer = NULL;
    return krc_write_begin(&handle, &job, manner);
}

static int commit(size_t count)
{
    KRC_TRY(begin_write(count, KRC_IN_THIS_CALL));
    return krc_write_end(&handle, &job);
}

static void end(void)
{
    krc_write_free(&job);
    krc_history_free(&a->history);
}

START_TEST(a_row_that_another_writer_has_changed_is_not_overwritten)
{
    stored = (struct krc_stored){.offset = 0, .history = 1};
    RETURNS(commit(1), KRC_E_MISMATCH, "begin; roll back");
    SAYS(job.result.message, "is 0, expected none");
    ck_assert(strstr(job.result.message, "krc_rollback") == NULL);
    stored.offset = -1;
    RETURNS(commit(1), KRC_OK, PUT);
    if (_i == 0)
        stored.offset++;
    else
        stored.history++;
    handle.is_attached = true;
    RETURNS(commit(1), KRC_E_MISMATCH, "begin; roll back");
    SAYS(job.result.message, "krc_rollback");
}
END_TEST

START_TEST(a_failed_write_changes_no_partition)
{
    fail_at("calloc", 0);
    RETURNS(commit(1), KRC_E_NOMEM, "");
    fail_at("malloc", 0);
    RETURNS(commit(1), KRC_E_NOMEM, "");
    fail_at("begin", KRC_E_BUSY);
    RETURNS(commit(1), KRC_E_BUSY, "begin");
    fail_at("sink", KRC_E_STATE);
    RETURNS(commit(1), KRC_E_STATE, "begin; roll back");
    a->history.forgotten = true;
    RETURNS(commit(1), KRC_E_NOMEM, "begin; put 5; roll back");
    ck_assert(a->history.stored_offset == -1);
}
END_TEST

START_TEST(the_first_rows_claim_the_cluster)
{
    strcpy(client.cluster.metadata.ids.id, "x");
    handle.claims_cluster = true;
    RETURNS(commit(0), KRC_OK, "");
    RETURNS(commit(1), KRC_OK, "begin; claim x; put 5; commit");
    RETURNS(commit(1), KRC_OK, PUT);
}
END_TEST

static int commit_epochs(struct krc_epochs epochs)
{
    a->tracker.offsets.epochs = epochs;
    return commit(1);
}

START_TEST(epochs_are_written_if_they_have_changed)
{
    RETURNS(commit_epochs((struct krc_epochs){{0, 3}, {1, 4}, 2, .end = 9}), KRC_OK,
            "begin; put 5; 1@0; 4@3; commit");
    RETURNS(commit(1), KRC_OK, PUT);
    RETURNS(commit_epochs((struct krc_epochs){{0, 3}, {2, 4}, 2, .end = 9}), KRC_OK,
            "begin; put 5; 2@0; 4@3; commit");
    RETURNS(commit_epochs((struct krc_epochs){{0, 2}, {2, 4}, 2, .end = 9}), KRC_OK,
            "begin; put 5; 2@0; 4@2; commit");
    RETURNS(commit_epochs((struct krc_epochs){{0}, {2}, 1, .end = 4}), KRC_OK,
            "begin; put 5; 2@0; -1@4; commit");
    RETURNS(commit_epochs((struct krc_epochs){0}), KRC_OK, "begin; put 5; no epochs; commit");
}
END_TEST

START_TEST(the_longest_list_of_epochs_is_not_written_twice)
{
    struct krc_epochs epochs = {.count = KRC_EPOCHS_MAX, .end = KRC_EPOCHS_MAX};
    for (int i = 0; i < KRC_EPOCHS_MAX; i++)
        epochs.first[i] = epochs.epoch[i] = i;
    written.mark.offset = 99;
    ck_assert(commit_epochs(epochs) == KRC_OK);
    SAYS(steps, "15@15; -1@16; commit");
    steps[0] = '\0';
    RETURNS(commit(1), KRC_OK, "begin; put 99; commit");
}
END_TEST

static void reset_to(int64_t offset, bool is_new_history)
{
    krc_history_reset(&a->history, &(struct krc_event){0},
                      &(struct krc_offset_update){.to = offset, .new_history = is_new_history},
                      &(struct krc_commit_position){0});
}

START_TEST(a_reset_during_a_write_is_left_for_the_next_one)
{
    client.loop = (void *)&client;
    reset_to(3, true);
    RETURNS(begin_write(1, KRC_IN_BACKGROUND), KRC_OK,
            "begin; put 5; account 1; reset 3; commit; wake");
    ck_assert(krc_write_is_over(&job));
    reset_to(4, false);
    RETURNS(krc_write_end(&handle, &job), KRC_OK, "join");
    RETURNS(commit(1), KRC_OK, "begin; put 5; reset 4; commit");
}
END_TEST

static struct krc_stored next_row(void)
{
    RETURNS(commit(1), KRC_OK, PUT);
    return stored;
}

START_TEST(only_a_position_that_was_read_is_settled)
{
    ck_assert(next_row().settled);
    a->state = KRC_ASSIGNED_DONE;
    ck_assert(!next_row().settled);
    a->settled = true;
    job.scope = KRC_COMMIT_NAMED;
    ck_assert(!next_row().settled);
}
END_TEST

START_TEST(rows_after_a_seek_are_later_than_all_before_it)
{
    a->origin = krc_origin_at(0);
    a->history.stored_ms = now_ms;
    ck_assert(next_row().commit_time_ms == now_ms);
    handle.is_attached = true;
    ck_assert(next_row().commit_time_ms == now_ms + 1);
    ck_assert(next_row().commit_time_ms == now_ms + 1);
    a->origin = krc_origin_at(0);
    a->history.stored_ms = INT64_MAX;
    ck_assert(next_row().commit_time_ms == KRC_NO_ROW - 1);
}
END_TEST

START_TEST(only_a_durable_row_makes_a_seek_final)
{
    next_row();
    a->origin.earlier = calloc(1, sizeof a->origin);
    next_row();
    ck_assert(a->origin.earlier != NULL);
    shows_durable = true;
    next_row();
    ck_assert(a->origin.earlier == NULL);
}
END_TEST

START_TEST(a_second_file_is_refused)
{
    has_second_file = true;
    RETURNS(commit(1), KRC_OK, PUT);
    handle.is_attached = true;
    RETURNS(commit(0), KRC_OK, "");
    RETURNS(commit(1), KRC_E_STATE, "");
}
END_TEST

/* ---- The numbers of partitions --------------------------------------------------------------- */

static void count_partitions(int32_t first, int32_t second, int32_t third)
{
    parts[0].next = &parts[1];
    parts[1].next = &parts[2];
    parts[0].count_to_record = first;
    parts[1].count_to_record = second;
    parts[2].count_to_record = third;
    handle.has_counts_to_record = true;
    handle.recorded.topic = &t.topic;
}

START_TEST(the_lowest_count_of_each_topic_is_recorded_once)
{
    count_partitions(3, 3, -1);
    RETURNS(commit(1), KRC_OK, "begin; put 5; t has 3; commit");
    ck_assert(!handle.has_counts_to_record && handle.recorded.topic == NULL);
    ck_assert(parts[0].count_to_record == -1 && parts[1].count_to_record == -1);
    count_partitions(3, 0, 2);
    RETURNS(commit(1), KRC_OK, "begin; put 5; t has 3; t has 0; commit");
    parts[1].place.topic = "u";
    count_partitions(1, 2, -1);
    RETURNS(commit(1), KRC_OK, "begin; put 5; t has 1; u has 2; commit");
}
END_TEST

START_TEST(a_count_that_was_looked_up_stays_valid_until_one_is_recorded)
{
    handle.recorded.topic = &t.topic;
    RETURNS(commit(1), KRC_OK, PUT);
    ck_assert(handle.recorded.topic == &t.topic);
}
END_TEST

START_TEST(without_offsets_counts_need_an_untimed_commit_and_a_stored_offset)
{
    enum krc_commit_scope untimed = _i == 0 ? KRC_COMMIT_ALL : KRC_COMMIT_POSITIONS;
    count_partitions(3, 3, -1);
    job.scope = untimed;
    RETURNS(commit(0), KRC_OK, "");
    parts[1].stored.found = true;
    job.scope = KRC_COMMIT_ACKNOWLEDGED;
    RETURNS(commit(0), KRC_OK, "");
    job.scope = untimed;
    RETURNS(commit(0), KRC_OK, "begin; t has 3; commit");
    count_partitions(3, 3, -1);
    job.scope = KRC_COMMIT_ACKNOWLEDGED;
    RETURNS(commit(1), KRC_OK, "begin; put 5; t has 3; commit");
}
END_TEST

/* ---- Transactions that SQLite has rolled back ------------------------------------------------ */

START_TEST(no_offset_is_stored_without_its_results)
{
    handle.is_attached = true;
    handle.rollbacks.results = KRC_RESULTS_IN_DOUBT;
    RETURNS(commit(1), KRC_OK, PUT);
    handle.rollbacks.results = KRC_RESULTS_UNDONE;
    RETURNS(commit(1), KRC_E_STATE, "");
    handle.rollbacks.results = KRC_RESULTS_IN_DOUBT;
    is_in_transaction = false;
    RETURNS(commit(1), KRC_E_STATE, "");
    SAYS(job.result.message, "call krc_rollback");
    ck_assert(handle.rollbacks.results == KRC_RESULTS_UNDONE);
    is_in_transaction = true; /* it is too late for a new one */
    RETURNS(commit(1), KRC_E_STATE, "");
}
END_TEST

static void judge_rollbacks(krc *h)
{
    if (strstr(steps, "roll back") != NULL)
        h->rollbacks.results = KRC_RESULTS_UNDONE;
    step(NULL, "judge");
}

START_TEST(a_rollback_of_krcs_own_transaction_undoes_no_results)
{
    handle.is_attached = true;
    handle.rollbacks.judge = judge_rollbacks;
    RETURNS(commit(1), KRC_OK, "judge; " PUT);
    is_in_transaction = false;
    fail_at("put", KRC_E_IO);
    RETURNS(commit(1), KRC_E_IO, "judge; begin; put 5; roll back; judge");
    ck_assert(handle.rollbacks.results == KRC_RESULTS_INTACT);
}
END_TEST

START_TEST(a_reader_polls_after_a_commit_to_an_attached_database)
{
    handle.reader.poll_ms = INT64_MAX;
    RETURNS(commit(1), KRC_OK, PUT);
    ck_assert(handle.reader.poll_ms == INT64_MAX);
    handle.is_attached = true;
    RETURNS(commit(1), KRC_OK, PUT);
    ck_assert(handle.reader.poll_ms == 0);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("commit: writing", begin_bare, end);
    tcase_add_loop_test(tc, a_row_that_another_writer_has_changed_is_not_overwritten, 0, 2);
    tcase_add_test(tc, a_failed_write_changes_no_partition);
    tcase_add_test(tc, the_first_rows_claim_the_cluster);
    tcase_add_test(tc, epochs_are_written_if_they_have_changed);
    tcase_add_test(tc, the_longest_list_of_epochs_is_not_written_twice);
    tcase_add_test(tc, a_reset_during_a_write_is_left_for_the_next_one);
    tcase_add_test(tc, only_a_position_that_was_read_is_settled);
    tcase_add_test(tc, rows_after_a_seek_are_later_than_all_before_it);
    tcase_add_test(tc, only_a_durable_row_makes_a_seek_final);
    tcase_add_test(tc, a_second_file_is_refused);
    tcase_add_test(tc, the_lowest_count_of_each_topic_is_recorded_once);
    tcase_add_test(tc, a_count_that_was_looked_up_stays_valid_until_one_is_recorded);
    tcase_add_loop_test(tc, without_offsets_counts_need_an_untimed_commit_and_a_stored_offset, 0,
                        2);
    tcase_add_test(tc, no_offset_is_stored_without_its_results);
    tcase_add_test(tc, a_rollback_of_krcs_own_transaction_undoes_no_results);
    tcase_add_test(tc, a_reader_polls_after_a_commit_to_an_attached_database);
    return end_tests("commit: writing", tc);
}
