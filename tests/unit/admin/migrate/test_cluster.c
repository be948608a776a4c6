/*
 * Migrations between two topics of brokers on local sockets: how many requests they take.
 */
#include <stdio.h>

#include "admin/topics.h"
#include "tests/support/online.h"
#include "tests/unit/admin/migrate/search.h"

static krc *copy;

/* Topics "a" and "b" have the same records. */
static void open_both(void)
{
    static const char *const names[] = {"a", "b"};
    serve_lock();
    for (int i = 0; i < 2; i++) {
        struct world_topic *t = world_topic(names[i], WORLD_PARTITIONS);
        for (int p = 0; p < WORLD_PARTITIONS; p++) {
            world_lead(&t->partitions[p], 1);
            for (int batch = 0; batch < 30; batch++)
                put_plain(&t->partitions[p], 10);
        }
    }
    serve_unlock();
    set("fetch.max.wait.ms", "20000"); /* a long poll would end in a timeout */
    set("default.api.timeout.ms", "10000");
    open_consumer();
    ck_assert_int_eq(krc_open(&copy, config, &error), KRC_OK);
    ck_assert_int_eq(krc_load_topics(handle, &names[0], 1, &error), KRC_OK);
    ck_assert_int_eq(krc_load_topics(copy, &names[1], 1, &error), KRC_OK);
}

/* Returns the number of requests. */
static int migrate(struct krc_migration *all, int count)
{
    static const struct krc_migrate_options options = {.window_ms = 120000};
    int before = serve_requests(KRC_API_FETCH) + serve_requests(KRC_API_LIST_OFFSETS);
    for (int p = 0; p < count; p++)
        all[p] = (struct krc_migration){
            .topic = "a", .to_topic = "b", .partition = p, .committed = 200 + p};
    ck_assert_int_eq(search_offsets(handle, copy, &options, all, (size_t)count, &error), KRC_OK);
    return serve_requests(KRC_API_FETCH) + serve_requests(KRC_API_LIST_OFFSETS) - before;
}

START_TEST(partitions_share_their_requests)
{
    struct krc_migration all[WORLD_PARTITIONS];
    open_both();
    int one = migrate(all, 1), many = migrate(all, WORLD_PARTITIONS);
    for (int p = 0; p < WORLD_PARTITIONS; p++)
        ck_assert_msg(all[p].verdict == KRC_VERDICT_EXACT && all[p].offset == 200 + p, "%s",
                      all[p].evidence);
    ck_assert_int_le(one, 16);
    ck_assert_int_le(many, one + 4);
    krc_close(copy);
}
END_TEST

START_TEST(groups_share_what_is_read)
{
    static const struct krc_migrate_options options = {.window_ms = 120000};
    struct krc_migration all[100];
    open_both();
    int one = migrate(all, 1);
    for (int i = 0; i < 100; i++)
        all[i] = (struct krc_migration){.topic = "a", .to_topic = "b", .committed = 200 + i};
    ck_assert_int_eq(search_offsets(handle, copy, &options, all, 100, &error), KRC_OK);
    for (int i = 0; i < 100; i++)
        ck_assert(all[i].verdict == KRC_VERDICT_EXACT && all[i].offset == 200 + i);
    ck_assert_int_le(serve_requests(KRC_API_FETCH) + serve_requests(KRC_API_LIST_OFFSETS),
                     2 * one + 4);
    krc_close(copy);
}
END_TEST

START_TEST(many_topics_are_loaded_together)
{
    char names[40][24];
    const char *topics[40] = {"t"};
    for (int i = 1; i < 40; i++) {
        snprintf(names[i], sizeof names[i], "none-%d", i);
        topics[i] = names[i];
    }
    set("retry.backoff.ms", "10");
    open_consumer();
    ck_assert_int_eq(krc_load_existing_topics(handle, topics, 40, &error), KRC_OK);
    ck_assert(krc_source_has(handle, "t", 0, NULL));
    ck_assert_int_le(serve_requests(KRC_API_METADATA), 6);
}
END_TEST

START_TEST(one_partition_is_refused)
{
    struct krc_migration all[3];
    open_both();
    serve_lock();
    world_fail_for_ever(KRC_API_FETCH, 1, 29 /* TOPIC_AUTHORIZATION_FAILED */, 1);
    serve_unlock();
    migrate(all, 3);
    ck_assert(all[0].verdict == KRC_VERDICT_EXACT && all[2].verdict == KRC_VERDICT_EXACT);
    ck_assert_int_eq(all[1].verdict, KRC_VERDICT_NOT_FOUND);
    check_says(all[1].evidence, "TOPIC_AUTHORIZATION_FAILED");
    krc_close(copy);
}
END_TEST

/* With so many records in each side's first partition, and in the second of "two". */
static struct krc_migration migrate_between(const char *from, const char *to, int one, int two,
                                            int added)
{
    static const struct krc_migrate_options options = {.is_for_consumer = true};
    static const char *const names[] = {"one", "two"};
    struct krc_migration m = {.topic = from, .to_topic = to, .committed = 5};
    serve_lock();
    struct world_topic *topics[] = {world_topic("one", 1), world_topic("two", 2)};
    const int counts[] = {one, two, added};
    for (int i = 0; i < 3; i++) {
        world_lead(&topics[i > 0]->partitions[i / 2], 1);
        if (counts[i] > 0)
            put_plain(&topics[i > 0]->partitions[i / 2], counts[i]);
    }
    serve_unlock();
    open_consumer();
    ck_assert_int_eq(krc_open(&copy, config, &error), KRC_OK);
    ck_assert_int_eq(krc_load_topics(handle, names, 2, &error), KRC_OK);
    ck_assert_int_eq(krc_load_topics(copy, names, 2, &error), KRC_OK);
    ck_assert_int_eq(search_offsets(handle, copy, &options, &m, 1, &error), KRC_OK);
    krc_close(copy);
    return m;
}

START_TEST(added_partitions_are_empty)
{
    struct krc_migration m = migrate_between("one", "two", 10, 10, 0);
    ck_assert_msg(m.verdict == KRC_VERDICT_EXACT && m.offset == 5, "%s", m.evidence);
}
END_TEST

START_TEST(added_partitions_have_records_of_their_own)
{
    struct krc_migration m = migrate_between("one", "two", 10, 10, 1);
    ck_assert_msg(m.is_incomplete && m.offset == 5, "%s", m.evidence);
}
END_TEST

START_TEST(added_partitions_may_have_unread_records)
{
    check_says(migrate_between("one", "two", 10, 6, 1).evidence,
               "1 partitions in the source and 2 in the target");
}
END_TEST

START_TEST(the_copy_has_fewer_partitions)
{
    check_says(migrate_between("two", "one", 10, 10, 0).evidence,
               "2 partitions in the source and 1 in the target");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        partitions_share_their_requests,
        groups_share_what_is_read,
        many_topics_are_loaded_together,
        one_partition_is_refused,
        added_partitions_are_empty,
        added_partitions_have_records_of_their_own,
        added_partitions_may_have_unread_records,
        the_copy_has_fewer_partitions,
    };
    return run_tests("admin: migration in a cluster", tests, sizeof tests / sizeof *tests, begin,
                     end);
}
