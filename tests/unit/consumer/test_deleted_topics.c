/*
 * A member whose topics are deleted, or recreated with more or fewer partitions.
 */
#include "tests/support/member.h"

static size_t assigned_count(void)
{
    return krc_list_assignment(handle, NULL, 0);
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
        if (count == 1)
            wait_for(KRC_EVENT_RECREATED, 0);
        UNTIL(assigned_count() == 2 + (size_t)count, poll_once());
    }
    end();
}
END_TEST

static void wait_for_recreation(void)
{
    struct krc_event event = {0};
    for (int i = 0; event.type != KRC_EVENT_RECREATED; i++) {
        ck_assert_int_lt(i, SOON_MS / 10);
        if (krc_event_next(handle, &event) == 0)
            poll_once();
    }
}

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
    wait_for_recreation();
    end();
}
END_TEST

/* Returns how many notes of a recreation arrive until the member has `count` partitions, and just after. */
static int notes_until_assigned(size_t count)
{
    int notes = 0;
    UNTIL(assigned_count() == count, poll_once());
    for (int i = 0; i < 10; i++, poll_once())
        for (struct krc_event event; krc_event_next(handle, &event) == 1;)
            notes += strstr(event.message, "the topic was recreated") != NULL;
    return notes;
}

/* A topic that only vanishes from the metadata for a while comes back with its old id. */
static void lose_topic_for_a_while(bool is_classic, bool is_recreated)
{
    join_both();
    ck_assert_int_eq(notes_until_assigned(4), 0);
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
    ck_assert_int_eq(notes_until_assigned(4), is_recreated);
}

BOTH(a_recreation_between_two_assignments_is_reported_once)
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
    ck_assert_int_eq(notes_until_assigned(0), 0);
    serve_lock();
    world_recreate(&world.topics[0]);
    group_remove(owner);
    serve_unlock();
    ck_assert_int_eq(notes_until_assigned(1), 1);
    end();
}
END_TEST

BOTH(a_topic_that_returns_unchanged_gets_no_warning)
{
    lose_topic_for_a_while(is_classic, false);
}

int main(void)
{
    const TTest *const tests[] = {one_topic_of_a_pattern_is_deleted,
                                  the_leader_deals_out_only_partitions_that_exist,
                                  an_eager_rebalance_does_not_hide_a_recreation_from_polls,
                                  a_recreation_between_two_assignments_is_reported_once,
                                  a_standby_with_old_metadata_reports_a_recreation,
                                  a_topic_that_returns_unchanged_gets_no_warning};
    return run_tests("consumer/deleted_topics", tests, sizeof tests / sizeof *tests, nothing,
                     nothing);
}
