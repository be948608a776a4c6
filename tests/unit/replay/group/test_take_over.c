/*
 * Replays as members of a group: what the output contains, compared with the group's lineage.
 */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/support/consume.h"
#include "tests/support/joined.h"
#include "tests/support/run.h"

static void begin(bool is_classic)
{
    joined_begin(is_classic);
}

static void end(void)
{
    joined_end();
}

static void nothing(void)
{
}

/* ---- A changed group ------------------------------------------------------------------------ */

/* As after kafka-consumer-groups --reset-offsets --to-current. */
BOTH(a_group_without_a_lineage)
{
    joined_ok(joined_replay());
    joined.p[0].committed_text[0] = '\0';
    put_plain(&joined.p[0], JOINED_RECORDS);
    joined_set("commit.interval.bytes", "1");
    joined_ok(joined_replay());
    joined_expect_file("t-0.00000000000000000000.jsonl", 0, 2 * JOINED_RECORDS);
    joined_expect_lineage(0, "krc1 ");
    ck_assert_int_eq(joined_query("SELECT count(*) FROM stretches"), 0);
    (void)is_classic;
}

BOTH(an_output_that_was_restored)
{
    char command[2000];
    joined_ok(joined_replay());
    snprintf(command, sizeof command, "cp -r '%s' '%s.copy'", joined.out, joined.out);
    ck_assert_int_eq(system(command), 0);
    put_plain(&joined.p[0], JOINED_RECORDS);
    joined_ok(joined_replay());
    snprintf(command, sizeof command, "rm -r '%s' && mv '%s.copy' '%s'", joined.out, joined.out,
             joined.out);
    ck_assert_int_eq(system(command), 0);
    put_plain(&joined.p[0], JOINED_RECORDS);
    ck_assert_int_eq(joined_replay(), KRC_E_MISMATCH);
    check_says(joined.error.message, "up to 10 as written to");
    check_says(joined.error.message, "which ends at 5");
    ck_assert_int_eq(joined.p[0].committed, 2 * JOINED_RECORDS);
    (void)is_classic;
}

/* Another member has read some of the new topic: its offsets do not apply to the old one. */
BOTH(a_recreated_topic_that_another_member_has_read)
{
    joined_ok(joined_replay());
    world_recreate(&world.topics[0]);
    put_plain(&joined.p[0], 4 * JOINED_RECORDS);
    joined.p[0].committed = 3 * JOINED_RECORDS;
    strcpy(joined.p[0].committed_text, "krc1 00000000000000bb@0");
    ck_assert_int_eq(joined_replay(), KRC_E_RECREATED);
    check_says(joined.error.message, "t-0 was recreated after offsets up to 5");
    joined_expect_file("t-0.00000000000000000000.jsonl", 0, JOINED_RECORDS);
    ck_assert_int_eq(joined.p[0].committed, 3 * JOINED_RECORDS);
    (void)is_classic;
}

/* The group was reset, and another member has continued from there. */
BOTH(records_in_two_outputs)
{
    joined_ok(joined_replay());
    put_plain(&joined.p[0], JOINED_RECORDS);
    joined.p[0].committed = JOINED_RECORDS + 2;
    strcpy(joined.p[0].committed_text, "krc1 00000000000000bb@2");
    ck_assert_int_eq(joined_replay(), KRC_E_MISMATCH);
    check_says(joined.error.message, "another member has them from 2 on (sink 00000000000000bb)");
    ck_assert_int_eq(joined.p[0].committed, JOINED_RECORDS + 2);
    (void)is_classic;
}

BOTH(moved_forward_by_hand)
{
    joined_ok(joined_replay());
    put_plain(&joined.p[0], JOINED_RECORDS);
    joined.p[0].committed = JOINED_RECORDS + 2;
    joined.p[0].committed_text[0] = '\0';
    joined_ok(joined_replay());
    check_says(joined.notes, "reset: t-0: offsets 5 to 6 are not written here");
    joined_expect_file("t-0.00000000000000000007.jsonl", JOINED_RECORDS + 2, 2 * JOINED_RECORDS);
    (void)is_classic;
}

BOTH(another_member_in_between_that_wrote_nothing)
{
    joined_ok(joined_replay());
    char *lineage = joined.p[0].committed_text;
    size_t len = strlen(lineage);
    snprintf(lineage + len, sizeof joined.p[0].committed_text - len, " 00000000000000bb@5");
    for (int run = 0; run < 2; run++) {
        put_plain(&joined.p[0], JOINED_RECORDS);
        joined_ok(joined_replay());
    }
    joined_expect_file("t-0.00000000000000000005.jsonl", JOINED_RECORDS, 3 * JOINED_RECORDS);
    ck_assert_int_eq(joined_query("SELECT sum(delivered) FROM (SELECT * FROM histories UNION ALL "
                                  "SELECT * FROM stretches) WHERE topic = 't' AND partition = 0"),
                     3 * JOINED_RECORDS);
    (void)is_classic;
}

/* ---- Missing information -------------------------------------------------------------------- */

/* As if the replay had been killed before the answer. */
static void make_pending(const char *topic)
{
    char sql[200];
    snprintf(sql, sizeof sql, "INSERT INTO pending VALUES ('%s', 0, 0, 'somebody', 1, NULL)",
             topic);
    ck_assert_int_eq(joined_query(sql), -1);
}

BOTH(a_topic_that_was_deleted)
{
    joined_ok(joined_replay());
    make_pending("t");
    make_pending("u");
    joined.options.recover = true;
    serve_lock();
    world.topic_count = 1;
    serve_unlock();
    joined_ok(joined_replay());
    check_says(joined.notes,
               "u-0: the topic was deleted before the group had confirmed the commit");
    check_says(joined.notes, "t-0: the group has the commit of offsets 0 to 5: they stay");
    ck_assert_int_eq(joined_query("SELECT count(*) FROM pending"), 0);
    joined_expect_file("u-0.00000000000000000000.jsonl", 0, JOINED_RECORDS);
    (void)is_classic;
}

/* The topic was recreated: the group's offsets belong to the new one. */
BOTH(a_recreated_topic)
{
    joined_ok(joined_replay());
    make_pending("u");
    joined.options.recover = true;
    serve_lock();
    world_recreate(&world.topics[1]);
    world.topics[1].partitions[0].committed = -1;
    serve_unlock();
    joined_ok(joined_replay());
    check_says(joined.notes, "the topic was deleted");
    joined_expect_file("u-0.00000000000000000000.jsonl", 0, JOINED_RECORDS);
    (void)is_classic;
}

/* Somebody has changed the store: no file outside the output may be touched. */
BOTH(a_store_with_an_invalid_topic_name)
{
    static const char *const sql[] = {
        "UPDATE offsets SET topic = '../../u' WHERE topic = 'u'",
        "UPDATE histories SET topic = '../../u' WHERE topic = 'u'",
        "UPDATE sinks SET topic = '../../u', length = 0 WHERE topic = 'u'"};
    char outside[700];
    joined_ok(joined_replay());
    for (size_t i = 0; i < sizeof sql / sizeof *sql; i++)
        ck_assert_int_eq(joined_query(sql[i]), -1);
    snprintf(outside, sizeof outside, "%s/../../u-0.00000000000000000000.jsonl", joined.out);
    ck_assert_int_ne(access(outside, F_OK), 0);
    joined.options.recover = true;
    ck_assert_int_eq(joined_replay(), KRC_E_INVALID);
    check_says(joined.error.message, "\"../../u\" is not a valid topic name");
    ck_assert_int_ne(access(outside, F_OK), 0);
    (void)is_classic;
}

BOTH(somebody_else_has_committed)
{
    joined_ok(joined_replay());
    make_pending("t");
    joined.options.recover = true;
    serve_lock();
    joined.p[0].committed = 3;
    joined.p[0].committed_text[0] = '\0';
    serve_unlock();
    ck_assert_int_eq(joined_replay(), KRC_E_MISMATCH);
    check_says(joined.error.message, "it is now at 3");
    joined_expect_file("t-0.00000000000000000000.jsonl", 0, JOINED_RECORDS);
    (void)is_classic;
}

BOTH(a_broker_that_does_not_tell_what_is_being_written)
{
    world_versions(KRC_API_OFFSET_FETCH, 1, 6);
    world_versions(KRC_API_OFFSET_COMMIT, 3, 9);
    ck_assert_int_eq(joined_replay(), KRC_E_UNSUPPORTED);
    check_says(joined.error.message, "since Kafka 2.5");
    (void)is_classic;
}

BOTH(nothing_to_recover)
{
    joined.options.recover = true;
    ck_assert_int_eq(joined_replay(), KRC_E_NOT_FOUND);
    check_says(joined.error.message, "no replay to recover");
    ck_assert_int_ne(access(joined.out, F_OK), 0);
    (void)is_classic;
}

BOTH(a_group_that_was_set_back_or_has_expired)
{
    joined_ok(joined_replay());
    for (int has_expired = 0; has_expired <= 1; has_expired++) {
        serve_lock();
        joined.p[0].committed = has_expired ? -1 : 2;
        joined.p[0].committed_text[0] = '\0';
        serve_unlock();
        ck_assert_int_eq(joined_replay(), KRC_E_MISMATCH);
        check_says(joined.error.message, has_expired
                                             ? "reading from the start would write them again"
                                             : "was set back to offset 2 of t-0");
        joined_expect_file("t-0.00000000000000000000.jsonl", 0, JOINED_RECORDS);
    }
    (void)is_classic;
}

int main(void)
{
    const TTest *const cases[] = {a_group_without_a_lineage,
                                  an_output_that_was_restored,
                                  a_recreated_topic_that_another_member_has_read,
                                  records_in_two_outputs,
                                  moved_forward_by_hand,
                                  another_member_in_between_that_wrote_nothing,
                                  a_topic_that_was_deleted,
                                  a_recreated_topic,
                                  a_store_with_an_invalid_topic_name,
                                  somebody_else_has_committed,
                                  a_broker_that_does_not_tell_what_is_being_written,
                                  nothing_to_recover,
                                  a_group_that_was_set_back_or_has_expired};
    return run_tests("replay/take_over", cases, sizeof cases / sizeof *cases, nothing, nothing);
}
