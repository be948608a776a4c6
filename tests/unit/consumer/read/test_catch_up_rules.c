/* When all partitions have caught up.  These tests judge the mutants of catch_up.c and left_out.c. */
#include "tests/unit/consumer/read/by_hand.h"

static struct krc_source sources[2];
static struct krc_log_offsets logs[2];
static struct krc_membership member;

static int64_t *const now_ms = &client.cluster.link.now_ms;
static int allocations;

FAKE_VALUE(int64_t, krc_loop_now_ms, *now_ms)

FAKE(void *, calloc, size_t count, size_t size)
{
    allocations++;
    return fails("calloc") ? NULL : __real_calloc(count, size);
}

FAKE(void, krc_query_ask, struct krc_queries *queries, struct krc_partition_query *q)
{
    ck_assert(q->timestamp == KRC_TIMESTAMP_LATEST);
    q->state = KRC_QUERY_SENT;
    step(NULL, "ask %d@%d%s", (int)q->partition, (int)q->position, q->read_committed ? "" : " all");
}

FAKE(void, krc_query_put_off, struct krc_partition_query *q, int64_t at_ms)
{
    step(NULL, "later");
}

FAKE(void, krc_query_drop, struct krc_partition_query *q)
{
    step(NULL, "drop %d", (int)q->partition);
}

FAKE(int, krc_query_explain, const struct krc_partition_query *q, krc_error *why)
{
    return krc_fail(why, q->rc, "refused");
}

FAKE(void, krc_leave_out, krc *consumer, const char *text)
{
    step(NULL, "note");
}

static struct krc_wait judged;
static bool is_overdue, is_too_early;

FAKE(void, krc_wait_for_assigned, struct krc_wait *wait,
     const struct krc_assigned_partition *assigned, int64_t until)
{
    ck_assert_int_eq(until, KRC_PRESENT_END);
    wait->partitions++;
}

FAKE(bool, krc_judge_wait, struct krc_ending *end, const struct krc_wait *wait)
{
    judged = *wait;
    return is_overdue;
}

FAKE(void, krc_report_giving_up, const struct krc_ending *end, const struct krc_wait *wait)
{
    step(NULL, "note");
}

FAKE(bool, krc_is_wait_due, const struct krc_ending *end)
{
    return !is_too_early;
}

FAKE(void, krc_assigned_keep_end, struct krc_assigned_partition *assigned, int64_t end)
{
    ck_assert_int_eq(end, KRC_NO_END);
}

static bool is_metadata_slow;

FAKE(void, krc_metadata_want, struct krc_metadata *metadata)
{
    metadata->generation += !is_metadata_slow;
}

static struct krc_topic topic_t;
static int32_t gone_partition;

FAKE(bool, krc_assigned_is_absent, const struct krc_assigned_partition *assigned)
{
    return assigned->place.partition == gone_partition;
}

static bool shows_doubts, is_judged;
static int32_t partitions_per_topic;

FAKE(struct krc_topic *, krc_topic_find, const struct krc_metadata *metadata, struct krc_bytes name)
{
    return &topic_t;
}

FAKE(int32_t, krc_topic_live_partitions, const struct krc_topic *topic)
{
    return partitions_per_topic;
}

static bool opens_when_going_back;

FAKE(int, krc_assigned_go_back, struct krc_assigned_partition *assigned, int64_t offset,
     krc_error *why)
{
    if (opens_when_going_back) {
        assigned->state = KRC_ASSIGNED_OPEN;
        assigned->tracker.offsets.seek_generation++;
        assigned->tracker.offsets.committed = -1;
    }
    return step(why, "back %d@%d", (int)assigned->place.partition, (int)offset);
}

FAKE(int, krc_tracker_committed, struct krc_tracker *tracker, uint32_t seek_generation,
     int64_t offset, krc_error *why)
{
    ck_assert(seek_generation == tracker->offsets.seek_generation);
    return step(why, "committed %d", (int)offset);
}

FAKE(int, krc_assigned_reopen, struct krc_assigned_partition *assigned, krc_error *why)
{
    return step(why, "reopen %d", (int)assigned->place.partition);
}

FAKE(struct krc_assigned_partition *, krc_find_assigned, const krc *consumer, const char *topic,
     int32_t partition)
{
    return partition >= 0 ? &parts[partition] : NULL;
}

FAKE(void, krc_doubt_present_end, struct krc_ending *end, struct krc_source *source,
     int64_t position, int64_t known_high)
{
    if (shows_doubts)
        step(NULL, "end %d@%d%s", (int)(source - sources), (int)position,
             known_high ? " high" : "");
}

FAKE(bool, krc_judge_run, krc *consumer)
{
    if (shows_doubts)
        step(NULL, "judge");
    consumer->end.step = is_judged ? KRC_RUN_READS : KRC_RUN_IS_JUDGED;
    return is_judged;
}

static void tell_offsets(const struct krc_source *source, struct krc_log_offsets *log)
{
    *log = logs[source - sources];
}

static void set_end(int i, int64_t end)
{
    logs[i].last_stable_offset = logs[i].high_watermark = end;
}

static void set_up(void)
{
    static const struct krc_source_ops ops = {.log_offsets = tell_offsets};
    build_consumer();
    config.api_timeout_ms = 100;
    allocations = 0;
    is_overdue = is_too_early = false;
    gone_partition = -1;
    is_metadata_slow = shows_doubts = opens_when_going_back = false;
    is_judged = true;
    topic_t.id = (struct krc_uuid){0};
    for (int i = 0; i < 2; i++) {
        parts[i].topic = &topic_t;
        sources[i] = (struct krc_source){.ops = &ops, .config = &config};
        parts[i].tracker = (struct krc_tracker){.source = &sources[i], .reported_end = -1};
        set_end(i, 0);
    }
}

/* Ends the catching up as krc_read does. */
static bool has_caught_up(const krc_batch *next)
{
    bool is_over = krc_has_caught_up(&handle, next);
    if (is_over)
        krc_end_catching_up(&handle);
    return is_over;
}

static bool has_caught_up_at(int64_t position)
{
    parts[0].tracker.offsets.position = position;
    return has_caught_up(NULL);
}

START_TEST(the_first_end_counts_until_it_is_reached)
{
    int64_t first = _i * 5;
    set_end(0, -1);
    ck_assert(!has_caught_up_at(-1) && !has_caught_up_at(0));
    set_end(0, first);
    ck_assert(!has_caught_up_at(first - 1));
    set_end(0, 9);
    ck_assert(!has_caught_up_at(first - 1) && has_caught_up_at(first));
    ck_assert(!has_caught_up_at(8) && !has_caught_up_at(10) && has_caught_up_at(9));
}
END_TEST

START_TEST(the_isolation_level_chooses_the_end)
{
    logs[0] = (struct krc_log_offsets){.last_stable_offset = 3, .high_watermark = 5};
    ck_assert(has_caught_up_at(3));
    config.read_uncommitted = true;
    ck_assert(!has_caught_up_at(3) && has_caught_up_at(5));
}
END_TEST

START_TEST(a_truncated_log_is_caught_up_with_at_its_reported_end)
{
    set_end(0, 9);
    parts[0].tracker.reported_end = 0;
    ck_assert(!has_caught_up_at(0));
    set_end(0, 0);
    ck_assert(has_caught_up_at(0));
}
END_TEST

START_TEST(only_paused_and_ended_partitions_need_no_end)
{
    static const struct krc_log_place folder;
    set_end(0, 9);
    parts[0].paused = true;
    ck_assert(has_caught_up_at(0));
    set_end(0, 0);
    parts[0].state = _i == 0 ? KRC_ASSIGNED_WAITING : KRC_ASSIGNED_OPEN;
    parts[0].log = _i == 0 ? NULL : &folder;
    parts[0].topic = _i == 0 ? &topic_t : NULL;
    handle.client = _i == 0 ? &client : NULL;
    ck_assert(has_caught_up_at(0));
    parts[0].paused = false;
    ck_assert(!has_caught_up_at(0));
    parts[0].state = KRC_ASSIGNED_DONE;
    ck_assert(has_caught_up_at(0));
}
END_TEST

START_TEST(other_partitions_are_examined_only_when_the_loop_has_run)
{
    set_end(0, 9);
    set_end(1, -1);
    ck_assert(!has_caught_up(&batches[0]));
    set_end(1, 4);
    ck_assert(!has_caught_up(&batches[0]) && parts[1].reading.first_end == -1);
    client.cluster.link.now_ms++;
    ck_assert(!has_caught_up(&batches[0]) && parts[1].reading.first_end == 4);
    parts[0].tracker.offsets.position = 9;
    parts[1].tracker.offsets.position = 4;
    ck_assert(has_caught_up(&batches[0]));
}
END_TEST

static bool is_complete;

static bool tell_if_complete(const krc *consumer)
{
    (void)consumer;
    return is_complete;
}

START_TEST(without_a_group_the_partitions_must_be_known)
{
    static const struct krc_assigner assigner = {.is_complete = tell_if_complete};
    handle.assigned_count = 0;
    ck_assert(!has_caught_up_at(0));
    handle.assigned_count = 1;
    handle.joining = KRC_REJOINING;
    ck_assert(!has_caught_up_at(0));
    handle.joining = KRC_NOT_JOINED;
    handle.assigner = &assigner;
    handle.subscriptions = (void *)parts; /* it is only compared with NULL */
    is_complete = false;
    ck_assert(!has_caught_up_at(0));
    is_complete = true;
    ck_assert(has_caught_up_at(0));
    handle.assigned_count = 0; /* the judge waits for the topics */
    ck_assert(has_caught_up_at(0));
    handle.subscriptions = NULL;
    handle.alone = (void *)parts;
    ck_assert(!has_caught_up_at(0));
    client.cluster.metadata.generation = 1;
    ck_assert(has_caught_up_at(0));
    handle.client = NULL;
    parts[0].state = parts[1].state = KRC_ASSIGNED_DONE;
    ck_assert(!has_caught_up_at(0));
}
END_TEST

static void join(size_t owned)
{
    member = (struct krc_membership){.link = &client.cluster.link,
                                     .state = KRC_MEMBER_STABLE,
                                     .owned_count = owned,
                                     .lease.renewed_ms = 1};
    client.cluster.member = &member;
    handle.joining = KRC_JOINED;
}

START_TEST(a_member_needs_a_stable_assignment)
{
    join(1);
    ck_assert(has_caught_up_at(0));
    handle.joining = _i == 0 ? KRC_REJOINING : KRC_JOINED;
    member.state += _i == 1;
    member.changes += _i == 2;
    member.unresolved += _i == 3;
    member.has_new_topics = _i == 4;
    ck_assert(!has_caught_up_at(0));
}
END_TEST

START_TEST(doubts_are_recorded_once_and_then_awaited)
{
    enum { OPEN, PAUSED, ENDED };
    const char *const doubts[] = {"end 0@3; end 1@0; judge", "end 0@3; judge", "end 0@3; judge"};
    shows_doubts = true;
    parts[1].paused = _i == PAUSED;
    parts[1].state = _i == ENDED ? KRC_ASSIGNED_DONE : KRC_ASSIGNED_OPEN;
    set_end(0, 3);
    is_judged = false;
    RETURNS(has_caught_up_at(3), false, doubts[_i]);
    RETURNS(has_caught_up_at(3), false, "judge");
    is_judged = true;
    RETURNS(has_caught_up_at(3), true, "judge");
}
END_TEST

START_TEST(the_end_of_a_directory_is_not_doubted)
{
    shows_doubts = true;
    handle.client = NULL;
    RETURNS(krc_judge_catching_up(&handle), true, "judge");
}
END_TEST

START_TEST(an_empty_assignment_must_outlast_a_heartbeat)
{
    join(0);
    for (int round = 0; round < 2; round++) {
        ck_assert(!has_caught_up_at(0) && !has_caught_up_at(0));
        member.lease.renewed_ms++;
        ck_assert(has_caught_up_at(0));
        member.unresolved = 1;
        ck_assert(!has_caught_up_at(0));
        member.unresolved = 0;
    }
}
END_TEST

START_TEST(an_empty_assignment_needs_an_empty_target_in_the_same_epoch)
{
    join(0);
    ck_assert(!has_caught_up_at(0));
    member.target.heartbeat_ms = ++member.lease.renewed_ms;
    member.epoch = 2;
    for (int32_t epoch = 1; epoch <= 3; epoch++) {
        member.target.empty_in_epoch = epoch;
        ck_assert(has_caught_up_at(0) == (epoch == 2));
    }
}
END_TEST

/* ---- Later ends ---- */

static void refresh(krc *consumer)
{
    (void)consumer;
    step(NULL, "refresh");
}

static int begin(void)
{
    return krc_begin_catching_up(&handle, &error);
}

static void answer(int rc, int64_t end)
{
    *parts[0].reading.end_query =
        (struct krc_partition_query){.state = KRC_QUERY_DONE, .rc = rc, .offset = end};
    client.cluster.link.answers++;
}

/* Partition 0 is the only one, and has reached the end that a fetch has shown. */
static void begin_at(int64_t end)
{
    parts[0].next = NULL;
    handle.assigned_count = 1;
    set_end(0, end);
    parts[0].tracker.offsets.position = parts[0].tracker.reported_end = end;
    ck_assert_int_eq(begin(), KRC_OK);
    steps[0] = '\0';
}

START_TEST(only_partitions_with_a_source_in_a_cluster_need_a_query)
{
    static const struct krc_assigner assigner = {.refresh = refresh};
    static const struct krc_log_place folder;
    set_end(0, 5);
    set_end(1, -1);
    fail_at("calloc", KRC_E_NOMEM);
    RETURNS(begin(), KRC_E_NOMEM, "");
    RETURNS(begin(), KRC_OK, "ask 0@5 all; ask 1@0 all");
    ck_assert(allocations == 2 && handle.reader.catching_up.is_running);
    DOES(krc_end_catching_up(&handle), "drop 1; drop 0");
    ck_assert(!handle.reader.catching_up.is_running);
    handle.assigner = &assigner;
    handle.subscriptions = (void *)parts;
    parts[0].state = KRC_ASSIGNED_WAITING;
    parts[1].log = &folder;
    RETURNS(begin(), KRC_OK, "");
    parts[0].suspended = (void *)parts;
    RETURNS(begin(), KRC_OK, "ask 0@0 all; refresh");
    krc_end_catching_up(&handle);
}
END_TEST

START_TEST(a_directory_needs_no_new_metadata)
{
    handle.client = NULL;
    parts[0].state = parts[1].state = KRC_ASSIGNED_DONE;
    for (int round = 0; round < 2; round++) {
        RETURNS(begin(), KRC_OK, "");
        RETURNS(has_caught_up(NULL), true, "");
    }
}
END_TEST

START_TEST(the_end_of_the_query_counts_instead_of_an_old_one)
{
    begin_at(0);
    RETURNS(has_caught_up_at(0), false, "");
    answer(KRC_OK, _i * 8);
    RETURNS(has_caught_up_at(0), _i == 0, _i == 0 ? "drop 0" : "ask 0@0; later");
    if (_i == 0)
        return;
    RETURNS(has_caught_up_at(0), false, "");
    set_end(0, 12);
    answer(KRC_OK, 12);
    RETURNS(has_caught_up_at(7), false, "");
    RETURNS(has_caught_up_at(8), true, "drop 0");
}
END_TEST

START_TEST(a_second_query_finds_a_truncation)
{
    begin_at(5);
    answer(KRC_OK, 8);
    RETURNS(has_caught_up_at(5), false, "ask 0@5; later");
    set_end(0, -1);
    answer(KRC_OK, 5);
    RETURNS(has_caught_up_at(5), true, "drop 0");
}
END_TEST

START_TEST(a_transaction_lowers_the_end_and_is_doubted)
{
    shows_doubts = true;
    config.read_uncommitted = _i;
    begin_at(5);
    answer(KRC_OK, 8);
    RETURNS(has_caught_up_at(5), false, _i ? "ask 0@5 all; later" : "ask 0@5; later");
    answer(KRC_OK, 5);
    RETURNS(has_caught_up_at(5), true, "end 0@5 high; judge; drop 0");
    RETURNS(has_caught_up_at(5), true, "end 0@5; judge");
}
END_TEST

START_TEST(new_metadata_must_have_confirmed_the_topic_id)
{
    is_metadata_slow = true;
    begin_at(5);
    answer(KRC_OK, 5);
    RETURNS(has_caught_up_at(5), false, "");
    client.cluster.metadata.generation++;
    sources[0].topic_id.bytes[0] = 1;
    topic_t.id.bytes[0] = 2;
    RETURNS(has_caught_up_at(5), false, "");
    sources[0].topic_id = topic_t.id;
    RETURNS(has_caught_up_at(5), true, "drop 0");
}
END_TEST

START_TEST(an_end_of_0_is_known)
{
    begin_at(0);
    parts[0].reading.first_end = 0;
    answer(KRC_OK, 3);
    RETURNS(has_caught_up_at(0), true, "drop 0");
}
END_TEST

START_TEST(a_failed_query_may_leave_records_out)
{
    begin_at(5);
    answer(KRC_E_REFUSED, 9);
    RETURNS(has_caught_up_at(5), true, "note; drop 0");
}
END_TEST

static void use_rack(void)
{
    static char rack[] = "a";
    config.client_rack = rack;
}

/* A follower has shown the end 5 of a partition that was opened after the beginning. */
START_TEST(with_a_rack_the_leaders_are_asked_once_for_their_ends)
{
    enum { ANSWERED, REFUSED };
    use_rack();
    parts[0].state = KRC_ASSIGNED_WAITING;
    begin_at(5);
    parts[0].state = KRC_ASSIGNED_OPEN;
    RETURNS(has_caught_up_at(5), false, "ask 0@5 all");
    RETURNS(has_caught_up_at(5), false, "");
    answer(_i == REFUSED ? KRC_E_REFUSED : KRC_OK, 8);
    if (_i == ANSWERED) {
        set_end(0, 8);
        RETURNS(has_caught_up_at(5), false, "");
    }
    RETURNS(has_caught_up_at(_i == REFUSED ? 5 : 8), true,
            _i == REFUSED ? "note; drop 0" : "drop 0");
}
END_TEST

START_TEST(only_an_end_that_no_leader_has_given_needs_that_request)
{
    enum { ALL_ASKED, ENDED, OPENED_LATER };
    use_rack();
    begin_at(5);
    answer(KRC_OK, 5);
    if (_i != ALL_ASKED) {
        parts[0].next = &parts[1];
        handle.assigned_count = 2;
    }
    parts[1].state = _i == ENDED ? KRC_ASSIGNED_DONE : KRC_ASSIGNED_OPEN;
    RETURNS(has_caught_up_at(5), _i != OPENED_LATER,
            _i == OPENED_LATER ? "drop 0; ask 0@5 all; ask 1@0 all" : "drop 0");
    krc_end_catching_up(&handle);
}
END_TEST

START_TEST(a_member_waits_for_the_rebalance_after_an_added_partition)
{
    enum { NEW_EPOCH, ALL_OWNED, TIMED_OUT, NOT_GROWN };
    const char *names[] = {"a", "b"};
    config.api_timeout_ms = 60000;
    parts[0].state = parts[1].state = KRC_ASSIGNED_DONE;
    join(1);
    member.topics = names;
    member.topic_count = 2;
    member.epoch = 7;
    member.next_heartbeat_ms = 5000;
    partitions_per_topic = 1;
    *now_ms = 10;
    ck_assert(begin() == KRC_OK && has_caught_up(NULL));
    partitions_per_topic += _i != NOT_GROWN;
    ck_assert(begin() == KRC_OK && has_caught_up(NULL) == (_i == NOT_GROWN));
    ck_assert_int_eq(member.next_heartbeat_ms, _i == NOT_GROWN ? 5000 : 260);
    *now_ms += 2999;
    member.owned_count = 3;
    partitions_per_topic += _i != NOT_GROWN; /* a catching up counts only once */
    ck_assert(has_caught_up(NULL) == (_i == NOT_GROWN));
    member.epoch += _i == NEW_EPOCH;
    member.owned_count += _i == ALL_OWNED;
    *now_ms += _i == TIMED_OUT;
    ck_assert(has_caught_up(NULL));
}
END_TEST

START_TEST(only_a_refused_partition_of_a_cluster_is_tried_again)
{
    enum { AT_POSITION, WITHOUT_POSITION, OTHER_ERROR, IN_FOLDER, OPEN };
    const char *const retries[] = {"back 0@0", "reopen 0", "", "", "ask 0@0 all"};
    parts[0].next = NULL;
    parts[0].state = _i == OPEN ? KRC_ASSIGNED_OPEN : KRC_ASSIGNED_DONE;
    parts[0].failure = _i == OTHER_ERROR ? KRC_E_CORRUPT : KRC_E_REFUSED;
    parts[0].topic = _i == IN_FOLDER ? NULL : &topic_t;
    parts[0].tracker.offsets.position = _i == WITHOUT_POSITION ? -1 : 0;
    parts[0].tracker.offsets.committed = -1;
    handle.end.step = KRC_RUN_IS_OVER;
    if (_i <= WITHOUT_POSITION) {
        fail_at(retries[_i], KRC_E_NOMEM);
        RETURNS(begin(), KRC_E_NOMEM, retries[_i]);
        ck_assert(handle.reader.catching_up.is_running); /* krc_read then frees its queries */
    }
    RETURNS(begin(), KRC_OK, retries[_i]);
    ck_assert(handle.end.step == KRC_RUN_READS);
    krc_end_catching_up(&handle);
}
END_TEST

/* Another client may have committed since, so the position must not be sent again. */
START_TEST(a_committed_position_stays_committed_when_it_is_tried_again)
{
    enum { COMMITTED, UNCOMMITTED, NOT_OPENED };
    opens_when_going_back = _i != NOT_OPENED;
    parts[0].state = KRC_ASSIGNED_DONE;
    parts[0].failure = KRC_E_REFUSED;
    parts[0].tracker.offsets.position = 5;
    parts[0].tracker.offsets.committed = _i == UNCOMMITTED ? 4 : 5;
    RETURNS(krc_retry_refused(&handle, &error), KRC_OK,
            _i == COMMITTED ? "back 0@5; committed 5" : "back 0@5");
}
END_TEST

START_TEST(a_refusal_is_old_news_only_where_it_was_tried_again)
{
    enum { SAME, OTHER_ERROR, NO_PARTITION, OPEN, LATER };
    const krc_error failure = {.code = _i == OTHER_ERROR ? KRC_E_CORRUPT : KRC_E_REFUSED,
                               .partition = _i == NO_PARTITION ? -1 : 0};
    parts[0].state = KRC_ASSIGNED_DONE;
    parts[0].failure = KRC_E_REFUSED;
    parts[0].tracker.offsets.position = 5;
    ck_assert_int_eq(krc_retry_refused(&handle, &error), KRC_OK);
    parts[0].state = _i == OPEN ? KRC_ASSIGNED_OPEN : KRC_ASSIGNED_DONE;
    parts[0].tracker.offsets.position += _i == LATER;
    ck_assert(krc_is_refused_again(&handle, &failure) == (_i == SAME));
}
END_TEST

START_TEST(only_the_wait_for_a_newer_end_is_impatient)
{
    enum { AWAITED, NOT_OPEN, PAUSED, NOT_ASKED, KNOWN };
    struct krc_partition_query query = {.state = KRC_QUERY_SENT};
    handle.reader.catching_up.has_succeeded = true;
    set_end(0, -1);
    set_end(1, 9);
    parts[0].state = _i == NOT_OPEN ? KRC_ASSIGNED_WAITING : KRC_ASSIGNED_OPEN;
    parts[0].paused = _i == PAUSED;
    parts[0].reading.end_query = _i == NOT_ASKED ? NULL : &query;
    parts[0].reading.first_end = _i == KNOWN ? 0 : -1;
    ck_assert(!has_caught_up_at(-1));
    ck_assert(judged.is_impatient == (_i == AWAITED));
    ck_assert_int_eq(judged.partitions, _i == PAUSED ? 1 : 2);
}
END_TEST

START_TEST(a_cluster_is_judged_when_that_is_due)
{
    handle.assigned_count = 0;
    client.cluster.metadata.generation = 1;
    is_overdue = is_too_early = true;
    ck_assert(!has_caught_up(NULL));
    is_too_early = false;
    handle.client = NULL;
    ck_assert(!has_caught_up(NULL));
    handle.client = &client;
    RETURNS(has_caught_up(NULL), true, "note");
    ck_assert(judged.awaits_partitions);
}
END_TEST

START_TEST(the_client_stays_in_its_cluster_only_while_it_catches_up)
{
    ck_assert_int_eq(krc_begin_catching_up(&handle, &error), KRC_OK);
    ck_assert(client.cluster.metadata.ids.is_catching_up);
    krc_end_catching_up(&handle);
    ck_assert(!client.cluster.metadata.ids.is_catching_up);
}
END_TEST

START_TEST(the_judge_says_when_it_gives_up)
{
    handle.reader.catching_up.has_succeeded = _i > 0;
    begin_at(5);
    if (_i == 2) { /* its end is known, so it waits for records */
        answer(KRC_OK, 9);
        set_end(0, 9);
    }
    RETURNS(has_caught_up(NULL), false, "");
    ck_assert_int_eq(judged.partitions, 1);
    ck_assert(judged.is_impatient == (_i == 1) && !judged.awaits_partitions);
    is_overdue = true;
    *now_ms += 1;
    RETURNS(has_caught_up(&batches[0]), false, "");
    RETURNS(has_caught_up(NULL), true, "note; drop 0");
    ck_assert(handle.reader.catching_up.has_succeeded == (_i > 0));
    ck_assert(handle.reader.catching_up.has_timed_out); /* so krc_read tries no commit */
    RETURNS(begin(), KRC_OK, _i == 2 ? "ask 0@9 all" : "ask 0@5 all");
    ck_assert(!handle.reader.catching_up.has_timed_out);
    krc_end_catching_up(&handle);
}
END_TEST

START_TEST(a_position_that_is_being_checked_has_not_caught_up)
{
    const enum krc_offset_state states[] = {KRC_VALIDATING, KRC_MEASURING, KRC_LOCATING};
    begin_at(5);
    answer(KRC_OK, 3);
    parts[0].tracker.offsets.state = states[_i];
    RETURNS(has_caught_up_at(5), false, "");
    parts[0].paused = _i == 0;
    gone_partition = _i == 0 ? -1 : 0;
    RETURNS(has_caught_up_at(5), true, "drop 0");
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/read/catch_up", set_up, build_consumer);
    tcase_add_loop_test(tc, the_first_end_counts_until_it_is_reached, 0, 2);
    tcase_add_test(tc, the_isolation_level_chooses_the_end);
    tcase_add_test(tc, a_truncated_log_is_caught_up_with_at_its_reported_end);
    tcase_add_loop_test(tc, only_paused_and_ended_partitions_need_no_end, 0, 2);
    tcase_add_test(tc, other_partitions_are_examined_only_when_the_loop_has_run);
    tcase_add_test(tc, without_a_group_the_partitions_must_be_known);
    tcase_add_loop_test(tc, a_member_needs_a_stable_assignment, 0, 5);
    tcase_add_loop_test(tc, doubts_are_recorded_once_and_then_awaited, 0, 3);
    tcase_add_test(tc, an_empty_assignment_must_outlast_a_heartbeat);
    tcase_add_test(tc, an_empty_assignment_needs_an_empty_target_in_the_same_epoch);
    tcase_add_test(tc, only_partitions_with_a_source_in_a_cluster_need_a_query);
    tcase_add_loop_test(tc, the_end_of_the_query_counts_instead_of_an_old_one, 0, 2);
    tcase_add_test(tc, a_second_query_finds_a_truncation);
    tcase_add_loop_test(tc, a_transaction_lowers_the_end_and_is_doubted, 0, 2);
    tcase_add_test(tc, new_metadata_must_have_confirmed_the_topic_id);
    tcase_add_test(tc, an_end_of_0_is_known);
    tcase_add_loop_test(tc, a_member_waits_for_the_rebalance_after_an_added_partition, 0, 4);
    tcase_add_loop_test(tc, only_a_refused_partition_of_a_cluster_is_tried_again, 0, 5);
    tcase_add_loop_test(tc, a_refusal_is_old_news_only_where_it_was_tried_again, 0, 5);
    tcase_add_test(tc, a_failed_query_may_leave_records_out);
    tcase_add_loop_test(tc, only_the_wait_for_a_newer_end_is_impatient, 0, 5);
    tcase_add_test(tc, a_cluster_is_judged_when_that_is_due);
    tcase_add_test(tc, the_client_stays_in_its_cluster_only_while_it_catches_up);
    tcase_add_loop_test(tc, the_judge_says_when_it_gives_up, 0, 3);
    tcase_add_loop_test(tc, a_position_that_is_being_checked_has_not_caught_up, 0, 3);
    tcase_add_test(tc, the_end_of_a_directory_is_not_doubted);
    tcase_add_test(tc, a_directory_needs_no_new_metadata);
    tcase_add_loop_test(tc, with_a_rack_the_leaders_are_asked_once_for_their_ends, 0, 2);
    tcase_add_loop_test(tc, only_an_end_that_no_leader_has_given_needs_that_request, 0, 3);
    tcase_add_loop_test(tc, a_committed_position_stays_committed_when_it_is_tried_again, 0, 3);
    return end_tests("consumer/read/catch_up", tc);
}
