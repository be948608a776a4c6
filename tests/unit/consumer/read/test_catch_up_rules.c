/* When all partitions have caught up.  These tests judge the mutants of catch_up.c. */
#include "tests/unit/consumer/read/by_hand.h"

static struct krc_source sources[2];
static struct krc_log_offsets logs[2];
static struct krc_membership member;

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
    for (int i = 0; i < 2; i++) {
        sources[i] = (struct krc_source){.ops = &ops, .config = &config};
        parts[i].tracker = (struct krc_tracker){.source = &sources[i], .reported_end = -1};
        set_end(i, 0);
    }
}

static bool has_caught_up_at(int64_t position)
{
    parts[0].tracker.offsets.position = position;
    return krc_has_caught_up(&handle, NULL);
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
    ck_assert(!krc_has_caught_up(&handle, &batches[0]));
    set_end(1, 4);
    ck_assert(!krc_has_caught_up(&handle, &batches[0]) && parts[1].reading.first_end == -1);
    client.cluster.link.now_ms++;
    ck_assert(!krc_has_caught_up(&handle, &batches[0]) && parts[1].reading.first_end == 4);
    parts[0].tracker.offsets.position = 9;
    parts[1].tracker.offsets.position = 4;
    ck_assert(krc_has_caught_up(&handle, &batches[0]));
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
}
END_TEST

static void join(size_t owned)
{
    member = (struct krc_membership){
        .state = KRC_MEMBER_STABLE, .owned_count = owned, .lease.renewed_ms = 1};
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
    ck_assert(!has_caught_up_at(0));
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

int main(void)
{
    TCase *tc = begin_tests("consumer/read/catch_up", set_up, build_consumer);
    tcase_add_loop_test(tc, the_first_end_counts_until_it_is_reached, 0, 2);
    tcase_add_test(tc, the_isolation_level_chooses_the_end);
    tcase_add_test(tc, a_truncated_log_is_caught_up_with_at_its_reported_end);
    tcase_add_loop_test(tc, only_paused_and_ended_partitions_need_no_end, 0, 2);
    tcase_add_test(tc, other_partitions_are_examined_only_when_the_loop_has_run);
    tcase_add_test(tc, without_a_group_the_partitions_must_be_known);
    tcase_add_loop_test(tc, a_member_needs_a_stable_assignment, 0, 4);
    tcase_add_test(tc, an_empty_assignment_must_outlast_a_heartbeat);
    tcase_add_test(tc, an_empty_assignment_needs_an_empty_target_in_the_same_epoch);
    return end_tests("consumer/read/catch_up", tc);
}
