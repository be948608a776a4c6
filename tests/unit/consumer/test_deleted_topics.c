/*
 * A member whose topics are deleted, or recreated with more or fewer partitions.
 */
#include "tests/support/member.h"

static size_t assigned_count(void)
{
    return krc_list_assignment(handle, NULL, 0);
}

/* Reads all events, and returns how many of them are losses by a recreation. */
static int count_recreations(void)
{
    int count = 0;
    for (struct krc_event event; krc_event_next(handle, &event) == 1;)
        count += event.type == KRC_EVENT_RECREATED;
    return count;
}

static void join_both(void)
{
    set("metadata.max.age.ms", "50");
    set("default.api.timeout.ms", "8000");
    group.first_target = group_set("t-0 t-1 u-0 u-1");
    open_consumer();
    OK(krc_join(handle, (const char *[]){"^[tu]$"}, 1, &error));
    UNTIL(assigned_count() == 4, poll_once());
}

BOTH(one_topic_of_a_pattern_is_deleted)
{
    join_both();
    for (int i = 0; i < 2; i++) {
        serve_lock();
        put_plain(&world.topics[i].partitions[1], 10);
        serve_unlock();
        krc_done(next_batch(1, 0));
    }
    serve_lock();
    world.topic_count--;
    serve_unlock();
    OK(krc_commit(handle, &error));
    ck_assert_int_eq(committed(1), 10);
    if (!is_classic)
        give(1, "t-0 t-1");
    UNTIL(assigned_count() == 2, poll_once());
    serve_lock();
    world.topic_count++;
    world_recreate(&world.topics[1]);
    serve_unlock();
    give(1, "t-0 t-1 u-0 u-1");
    UNTIL(assigned_count() == 4, poll_once());
}

/* The metadata is not refreshed during this test. */
START_TEST(a_pattern_beside_a_name_finds_its_topics_at_once)
{
    begin(false);
    group.first_target = group_set("t-0 t-1");
    open_consumer();
    OK(krc_join(handle, (const char *[]){"^u$", "t"}, 2, &error));
    UNTIL(assigned_count() == 2, poll_once());
    ck_assert_uint_eq(krc_member_of(handle)->topic_count, 2);
    end();
}
END_TEST

START_TEST(the_leader_deals_out_only_partitions_that_exist)
{
    begin(true);
    join_both();
    for (int count = 1; count <= 2; count++) {
        serve_lock();
        if (count == 1)
            world_recreate(&world.topics[1]);
        world.topics[1].count = count;
        serve_unlock();
        UNTIL(assigned_count() == 2 + (size_t)count, (poll_once(), count_recreations()));
    }
    end();
}
END_TEST

START_TEST(an_eager_rebalance_does_not_hide_a_recreation_from_polls)
{
    begin(true);
    set("partition.assignment.strategy", "range");
    set("metadata.max.age.ms", "50");
    serve_lock();
    world.topics[0].count = 1;
    put_plain(&p[0], 5);
    serve_unlock();
    open_consumer();
    OK(krc_join(handle, &t, 1, &error));
    krc_done(next_batch(0, 0));
    serve_lock();
    world_recreate(&world.topics[0]);
    world.topics[0].count = 2;
    serve_unlock();
    UNTIL(count_recreations() == 1, poll_once());
    end();
}
END_TEST

/* Returns how many recreations are reported until the member has `count` partitions, and just after. */
static int losses_until_assigned(size_t count)
{
    int losses = 0;
    UNTIL((losses += count_recreations(), assigned_count() == count), poll_once());
    for (int i = 0; i < 10; i++) {
        poll_once();
        losses += count_recreations();
    }
    return losses;
}

/* A topic that only vanishes from the metadata for a while comes back with its old id. */
static void lose_topic_for_a_while(bool is_classic, bool is_recreated)
{
    join_both();
    ck_assert_int_eq(losses_until_assigned(4), 0);
    serve_lock();
    world.topic_count--;
    serve_unlock();
    if (!is_classic)
        give(1, "t-0 t-1");
    UNTIL(assigned_count() == 2, poll_once());
    serve_lock();
    world.topic_count++;
    if (is_recreated)
        world_recreate(&world.topics[1]);
    serve_unlock();
    give(1, "t-0 t-1 u-0 u-1");
    ck_assert_int_eq(losses_until_assigned(4), is_recreated);
}

BOTH(a_recreation_between_two_assignments_is_one_loss)
{
    lose_topic_for_a_while(is_classic, true);
}

/* The member learns the new topic id only from the refusal of its first request for the partition. */
START_TEST(a_standby_with_old_metadata_reports_a_recreation)
{
    begin(true);
    set("auto.offset.reset", "earliest");
    serve_lock();
    world.topics[0].count = 1;
    serve_unlock();
    int owner = another("t-0");
    open_consumer();
    OK(krc_join(handle, &t, 1, &error));
    UNTIL(is_there(owner + 1), poll_once());
    ck_assert_int_eq(losses_until_assigned(0), 0);
    serve_lock();
    world_recreate(&world.topics[0]);
    group_remove(owner);
    serve_unlock();
    ck_assert_int_eq(losses_until_assigned(1), 1);
    end();
}
END_TEST

START_TEST(a_standby_does_not_report_what_another_member_has_passed)
{
    begin(true);
    serve_lock();
    world.topics[0].count = 1;
    serve_unlock();
    int owner = another("t-0");
    open_consumer();
    OK(krc_join(handle, &t, 1, &error));
    UNTIL(is_there(owner + 1), poll_once());
    serve_lock();
    world_recreate(&world.topics[0]);
    p[0].committed = 0;
    serve_unlock();
    OK(krc_load_topics(handle, &t, 1, &error));
    serve_lock();
    group_remove(owner);
    serve_unlock();
    ck_assert_int_eq(losses_until_assigned(1), 0);
    end();
}
END_TEST

/* A partition that survives reports the loss instead. */
START_TEST(a_partition_that_the_new_topic_does_not_have_is_one_loss)
{
    for (int first = 0; first < 2; first++) {
        begin(false);
        set("metadata.max.age.ms", "50");
        set("fetch.max.wait.ms", "5");
        open_consumer();
        for (int i = first; i < 2; i++)
            OK(krc_assign(handle, t, i, KRC_EARLIEST, KRC_NO_END, &error));
        ck_assert_int_eq(losses_until_assigned(2 - (size_t)first), 0);
        serve_lock();
        world_recreate(&world.topics[0]);
        world.topics[0].count = 1;
        serve_unlock();
        UNTIL(count_recreations() == 1, poll_once());
        ck_assert_int_eq(losses_until_assigned(2 - (size_t)first), 0);
        end();
    }
}
END_TEST

BOTH(a_topic_that_returns_unchanged_is_no_loss)
{
    lose_topic_for_a_while(is_classic, false);
}

int main(void)
{
    const TTest *const tests[] = {one_topic_of_a_pattern_is_deleted,
                                  a_pattern_beside_a_name_finds_its_topics_at_once,
                                  the_leader_deals_out_only_partitions_that_exist,
                                  an_eager_rebalance_does_not_hide_a_recreation_from_polls,
                                  a_recreation_between_two_assignments_is_one_loss,
                                  a_standby_with_old_metadata_reports_a_recreation,
                                  a_standby_does_not_report_what_another_member_has_passed,
                                  a_partition_that_the_new_topic_does_not_have_is_one_loss,
                                  a_topic_that_returns_unchanged_is_no_loss};
    return run_tests("consumer/deleted_topics", tests, sizeof tests / sizeof *tests, nothing,
                     nothing);
}
