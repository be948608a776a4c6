/*
 * Which offsets of the store are copied to the group, and when.  The store is a fake.
 */
#include "store/host.h"
#include "tests/unit/consumer/bare.h"

enum { NOTHING = -1 };

static struct krc_commit_job job;
static int64_t stored = NOTHING;
static bool is_in_transaction, is_deferred, has_written;

FAKE_VALUE(int64_t, krc_loop_now_ms, now_ms)

FAKE(void *, calloc, size_t count, size_t size)
{
    return fails("calloc") ? NULL : __real_calloc(count, size);
}

FAKE(void *, krc_arena_take, struct krc_arena *arena, size_t size)
{
    return fails("arena") ? NULL : __real_krc_arena_take(arena, size);
}

FAKE(struct krc_assigned_partition *, krc_find_assigned, const krc *h, const char *topic,
     int32_t partition)
{
    return find_part(partition);
}

FAKE(void, krc_loop_wake, struct krc_loop *loop)
{
    step(NULL, "wake");
}

FAKE(void, krc_retry_store_later, krc *h)
{
    h->store_backoff_ms = 1;
}

FAKE(bool, krc_store_in_transaction, const struct krc_store *store)
{
    return is_in_transaction;
}

FAKE(bool, krc_store_is_deferred, const struct krc_store *store)
{
    return is_deferred;
}

FAKE(bool, krc_store_shows_durable, const struct krc_store *store)
{
    return !has_written;
}

/* As in SQLite, an I/O error ends the transaction. */
FAKE(int, krc_store_load, struct krc_store *store, const char *group, const char *topic,
     int32_t partition, struct krc_stored *row, krc_error *why)
{
    int rc = step(why, "load");
    is_in_transaction &= rc != KRC_E_IO;
    if (stored != NOTHING)
        row->offset = stored;
    return rc;
}

static int prepare(void)
{
    return krc_mirror_prepare(&handle, &error);
}

static int read_back(void)
{
    return krc_mirror_read_back(&handle, &error);
}

static void commit(int64_t offset)
{
    struct krc_chosen_offset chosen = {a, a->topic, .mark.offset = offset,
                                       .topic_id = a->place.topic_id};
    ck_assert(prepare() == KRC_OK);
    steps[0] = '\0';
    DOES(krc_mirror_stored(&handle, &(struct krc_commit_job){.offsets = &chosen, .count = 1}),
         "wake");
    stored = offset;
}

/* Returns the first offset that the group lacks. */
static int64_t lacking(void)
{
    free(job.offsets);
    job = (struct krc_commit_job){.scope = KRC_COMMIT_COPY};
    ck_assert(krc_mirror_choose(&handle, &job, &error) == KRC_OK);
    return job.count > 0 ? job.offsets[0].mark.offset : NOTHING;
}

static void copy_ends(enum krc_commit_state state, int rc)
{
    ck_assert(lacking() != NOTHING);
    job.state = state;
    job.offsets[0].is_accepted = rc == KRC_OK;
    job.result = (krc_error){.code = rc, .message = "the cause"};
    krc_mirror_sent(&handle, &job);
}

static void begin(void)
{
    begin_bare();
    use_store();
    krc_assigned_changed(a);
}

static void end(void)
{
    free(job.offsets);
    krc_mirror_free(&handle);
}

START_TEST(an_offset_is_sent_until_the_group_accepts_it)
{
    commit(0);
    ck_assert(krc_mirror_due_ms(&handle) == 0);
    DOES(copy_ends(KRC_JOB_CHECKING, KRC_E_TIMEOUT), "note");
    ck_assert(krc_mirror_due_ms(&handle) == now_ms + 10000);
    DOES(copy_ends(KRC_JOB_SENDING, KRC_E_TIMEOUT), "note");
    SAYS(note.message, "the cause");
    ck_assert(job.offsets[0].needs_check);
    DOES(copy_ends(KRC_JOB_SENDING, KRC_OK), "");
    ck_assert(!job.offsets[0].needs_check && lacking() == NOTHING);
    DOES(krc_mirror_stored(&handle, &job), "");
    commit(0);
    ck_assert(lacking() == NOTHING);
    a->opening++;
    commit(0);
    DOES(copy_ends(KRC_JOB_SENDING, KRC_OK), "");
    RETURNS(prepare(), KRC_OK, "");
    RETURNS(read_back(), KRC_OK, "");
    ck_assert(krc_mirror_due_ms(&handle) == INT64_MAX);
}
END_TEST

START_TEST(the_group_never_gets_an_offset_that_may_be_rolled_back)
{
    is_in_transaction = has_written = true;
    commit(5);
    RETURNS(read_back(), KRC_OK, "");
    RETURNS(prepare(), KRC_OK, "");
    ck_assert(lacking() == NOTHING);
    is_in_transaction = has_written = false;
    stored = _i == 0 ? NOTHING : 5;
    handle.commits.machine.writer = &job;
    RETURNS(read_back(), KRC_OK, "");
    handle.commits.machine.writer = NULL;
    RETURNS(read_back(), KRC_OK, "load");
    RETURNS(read_back(), KRC_OK, "");
    ck_assert(krc_mirror_due_ms(&handle) == 0 && lacking() == stored);
}
END_TEST

START_TEST(the_offset_of_an_earlier_run_is_sent_if_it_is_continued)
{
    a->history.stored_offset = stored = 0;
    commit(0);
    a->opening++;
    RETURNS(prepare(), KRC_OK, "");
    parts[1].start = _i == 0 ? KRC_STORED : 0;
    handle.is_attached = _i == 1;
    krc_assigned_changed(&parts[1]);
    RETURNS(prepare(), KRC_OK, "");
    handle.commits.noted_rewind = true;
    ck_assert(lacking() == 0 && job.count == 1 && !job.offsets[0].needs_check);
    parts[1].history.stored_offset = 0;
    parts[1].opening++;
    RETURNS(prepare(), KRC_OK, "load");
    ck_assert(krc_mirror_due_ms(&handle) == now_ms + 10000 && lacking() == 0 && job.count == 2);
}
END_TEST

START_TEST(no_offset_of_a_deleted_topic_is_sent)
{
    commit(0);
    DOES(copy_ends(KRC_JOB_SENDING, KRC_OK), "");
    t.topic.id.bytes[0] = a->place.topic_id.bytes[0] = 2;
    commit(0);
    ck_assert(lacking() == 0);
    t.topic.id.bytes[0] = a->place.topic_id.bytes[0] = 3;
    ck_assert(lacking() == NOTHING);
    commit(5);
    t.topic.is_omitted = true;
    DOES(copy_ends(KRC_JOB_SENDING, KRC_E_REFUSED), "note");
    ck_assert(lacking() == 5);
    a->is_deleted = true;
    ck_assert(lacking() == NOTHING);
    commit(6);
    unassign(0);
    t.topic.is_omitted = false;
    DOES(copy_ends(KRC_JOB_SENDING, KRC_E_REFUSED), "note");
    t.topic.is_omitted = true;
    DOES(copy_ends(KRC_JOB_SENDING, _i == 0 ? KRC_OK : KRC_E_REFUSED), _i == 0 ? "" : "note");
    ck_assert(lacking() == NOTHING);
}
END_TEST

START_TEST(a_failed_read_is_an_error_only_if_it_ends_the_transaction)
{
    fail_at("calloc", 0);
    RETURNS(prepare(), KRC_E_NOMEM, "");
    fail_at("arena", 0);
    RETURNS(prepare(), KRC_E_NOMEM, "");
    is_in_transaction = true;
    commit(5);
    fail_at("load", KRC_E_BUSY);
    RETURNS(read_back(), KRC_OK, "load");
    fail_at("load", KRC_E_IO);
    RETURNS(read_back(), KRC_E_IO, "load");
    fail_at("load", KRC_E_IO);
    RETURNS(read_back(), KRC_OK, "load; note");
    RETURNS(read_back(), KRC_OK, "load");
    ck_assert(handle.store_backoff_ms == 0);
}
END_TEST

START_TEST(five_seconds_without_a_chance_to_read_get_one_warning)
{
    is_in_transaction = is_deferred = true;
    commit(5);
    commit(6);
    RETURNS(read_back(), KRC_OK, "");
    pass_time(4999);
    RETURNS(read_back(), KRC_OK, "");
    pass_time(1);
    RETURNS(read_back(), KRC_OK, "note");
    RETURNS(read_back(), KRC_OK, "");
}
END_TEST

START_TEST(a_consumer_that_stops_does_not_repeat_a_warning)
{
    commit(5);
    DOES(copy_ends(KRC_JOB_SENDING, KRC_E_INTERRUPTED), "note");
    DOES(copy_ends(KRC_JOB_SENDING, KRC_E_INTERRUPTED), "");
    handle.close_asked = true;
    DOES(copy_ends(KRC_JOB_SENDING, KRC_E_REFUSED), "note");
    SAYS(note.message, "the cause");
    DOES(copy_ends(KRC_JOB_SENDING, KRC_E_TIMEOUT), "note");
    DOES(copy_ends(KRC_JOB_SENDING, KRC_E_TIMEOUT), "");
    SAYS(note.message, "safe in the database");
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("commit: copies to the group", begin, end);
    tcase_add_test(tc, an_offset_is_sent_until_the_group_accepts_it);
    tcase_add_loop_test(tc, the_group_never_gets_an_offset_that_may_be_rolled_back, 0, 2);
    tcase_add_loop_test(tc, the_offset_of_an_earlier_run_is_sent_if_it_is_continued, 0, 2);
    tcase_add_loop_test(tc, no_offset_of_a_deleted_topic_is_sent, 0, 2);
    tcase_add_test(tc, a_failed_read_is_an_error_only_if_it_ends_the_transaction);
    tcase_add_test(tc, five_seconds_without_a_chance_to_read_get_one_warning);
    tcase_add_test(tc, a_consumer_that_stops_does_not_repeat_a_warning);
    return end_tests("commit: copies to the group", tc);
}
