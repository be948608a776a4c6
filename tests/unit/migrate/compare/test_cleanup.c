/*
 * What "allow-cleanup" excuses, and what it does not, case by case.
 */
#include <ctype.h>

#include "tests/unit/migrate/compare/mature.h"

/*
 * Each word is an offset.  "a1" is key a with value 1, "a0" its tombstone, and "_1" has no key.  A
 * capital letter makes the record old, "'" gives it a later timestamp, and "!" aborts it.  "." is
 * compacted, "#" is a marker, and the log starts at "|".
 */
static void write_log(int side, const char *text)
{
    for (const char *at = text; *at != '\0'; at++)
        if (*at == '|') {
            world_delete(log_of(side), log_of(side)->end);
        } else if (*at == '.') {
            put_hole(log_of(side), 1);
        } else if (*at == '#') {
            put_commit(log_of(side), PRODUCER);
        } else if (*at == '!') {
            put_abort(log_of(side), PRODUCER);
        } else if (isalpha(*at) || *at == '_') {
            struct record r = {*at == '_' ? 0 : tolower(*at), at[1] - '0', 0, isupper(*at) != 0};
            r.time = 100 * r.key + 2 * r.value + (at[2] == '\'');
            append(side, &r, 1, at[2] == '!');
        }
}

#define MIXED "compact,delete"

static const struct {
    const char *policy, *source, *copy;
    const char *result; /* the expired, overdue and compacted records, or a part of the reason */
    int retention_bytes;
} cases[] = {
    {"delete", "a1 b1", "a1 b1", .result = "sound 0 0 0"},
    {"delete", "a1 b1 | c1", "a1 b1 c1", .result = "sound 2 0 0"},
    {"delete", "a1 b1 |", "a1 b1", .result = "sound 2 0 0"},
    {"delete", "A1 B1 c1", "A1 B1 | c1", .result = "sound 0 2 0"},
    {"delete", "A1 B1 c1", "B1 c1", .result = "sound 0 1 0"},
    {"delete", "A1 B1", "A1 B1 |", .result = "sound 0 2 0"},
    {"delete", "a1 b1 | a1 a1 c1", "a1 b1 a1 a1 c1", .result = "sound 2 0 0"},
    {"delete", "A1 A1 A1 b1", "A1 | A1 A1 b1", .result = "sound 0 1 0"},
    {"delete", "a1 b1 c1", "a1 | b1 c1", "sound 0 1 0", 150},
    {"delete", "a1 B1 c1", "a1 B1 | c1", "sound 0 2 0", 150},
    {"delete", "a1 b1 c1", "a1 b1 | c1", "must still keep offset 1", 150},
    {"delete", "a1 b1 c1", "a1 | b1 c1 #", "sound 0 1 0", 165},
    {"delete", "a1 b1 c1", "a1 | b1 c1", "must still keep offset 0", 165},
    {"delete", "a1 b1 c1", "a1 | b1 c1 #", "must still keep offset 0", 200},
    {"delete", "a1 B1 c1", "a1 B1 | c1", .result = "must still keep offset 0"},
    {"delete", "A1 b1", "A1 b1 |", .result = "must still keep offset 1"},
    {"delete", "A1 B1", "", .result = "behind 0 0 0"},
    {"delete", "A1 b1 c1", "A1 | b1", .result = "behind 0 1 0"},
    {"delete", "a1 | b1 c1", "a1 b1", .result = "behind 1 0 0"},
    {"delete", "A1 B1 C1", "A1 C1", .result = "only the first records"},
    {"delete", "b1", "a1 b1", .result = "only the first records"},
    {"delete", "a1 | b1", "x1 y1 a1 b1", .result = "deleted at most 1"},
    {"delete", "a1 b1 | c1", "a1 b1 a1 b1 c1", .result = "sound 4 0 0"},
    {"delete", "a1 b1 | c1", "x1 a1 b1 b1 c1", .result = "deleted at most 2"},
    {"delete", "b1 a1 a2", "b1 . a2", .result = "not compacted"},
    {"delete", "x1 y1 a1 | b1 c1 d1", "a1 b1 c1 b1 c1 d1", .result = "has duplicates"},
    {"delete", "a1 a2 | b1! c1", "a2 b1 c1", .result = "aborted"},
    {NULL, "a1 | b1", "a1 b1", .result = "grant DescribeConfigs"},
    {NULL, "a1 b1", "a1", .result = "behind 0 0 0"},
    {NULL, "a1", "a1", .result = "sound 0 0 0"},

    {"compact", ". b1 a2 b2", "a1 . a2 b2", .result = "sound 0 0 2"},
    {"compact", ". . b1", "a1 a0 b1", .result = "sound 0 0 2"},
    {"compact", ". a0 b1", ". . b1", .result = "sound 0 0 1"},
    {"compact", "b1 a1 a0 #", "b1 . . #", .result = "sound 0 0 2"},
    {"compact", ". . #", "a1 a0", .result = "sound 0 0 2"},
    {"compact", "a1 b1 a2", "a1 b1 a1 b1 a2", .result = "sound 0 0 2"},
    {"compact", "_1 _2 a1", ". _2 a1", .result = "sound 0 0 1"},
    {"compact", ". _2 a1", "_1 _2 a1", .result = "sound 0 0 1"},
    {"compact", "_1 _2 a1", "_2 a1", .result = "missing the record at offset 0"},
    {"compact", "_1 _2 a1", "_1 . a1", .result = "missing the record at offset 1"},
    {"compact", ". a2 b1", "a1 b1", .result = "key at offset 1 ends with another"},
    {"compact", "a1 a0 b1", "a1 b1", .result = "key at offset 1 ends with another"},
    {"compact", "a1 b1", "a1 b1 a0", .result = "key at offset 0 ends with another"},
    {"compact", ". . b1", "a1 b1", .result = "none in the source"},
    {"compact", "a1 | b1", "a1 b1", .result = "none in the source"},
    {"compact", "A1 b1", "A1 | b1", .result = "missing the record at offset 0"},
    {"compact", "a1 b1 a2 b2", "a2 b2", .result = "no gaps"},
    {"compact", "c1 a1 b1 a2", "c1 b1 a2", .result = "no gaps"},
    {"compact", "a1 b1 a2 b2", "a1 b1 | a2 b2", .result = "sound 0 0 2"},
    {"compact", "a1 b1 c1", "b1 a1 c1", .result = "out of order"},
    {"compact", "a1 b1", "a1' b1'", .result = "does not change"},
    {"compact", "a1 a2", "a1' a2", .result = "does not change"},
    {"compact", "a1! a2", "a1 a2", .result = "aborted"},
    {"compact", "a1 a1'", "a1", .result = "behind 0 0 0"},
    {"compact", "a1 a2 a1", "a1", .result = "behind 0 0 0"},
    {"compact", "a1 b1 b0", "a1", .result = "behind 0 0 0"},
    {"compact", "b1 . a2", "b1 a1", .result = "behind"},

    {MIXED, "a1 | c1 . b2", "a1 c1 b1 b2", .result = "sound 1 0 1"},
    {MIXED, "A1 c1 b1 b2", "A1 | c1 . b2", .result = "sound 0 1 1"},
    {MIXED, "A1 B1", "A1 B1 |", .result = "sound 0 2 0"},
    {MIXED, "A1 B1 |", "A1 B1", .result = "sound 2 0 0"},
    {MIXED, "a1 b1", "a1 | b1", .result = "must still keep offset 0"},
    {MIXED, "A1 b1 b0", "A1 |", .result = "must still keep offset 2"},
    {MIXED, "A1 B1 C1", "A1 . C1", .result = "missing the record at offset 1"},
    {MIXED, "x1 | a1 . . a2", "x1 a1 b1 a2", .result = "none in the source"},
    {MIXED, "X1 | . . # c1 . .", "A1 B1 c1", .result = "none in the source"},
    {MIXED, "X1 Y1 | . b1 . c1", "X1 Y1 | a1 b1 c1", .result = "none in the source"},
    {MIXED, "x1 y1 | . b1 a2", "x1 | y1 a1 b1 a2", .result = "sound"},
    {MIXED, "a1 | c1 a2 b1 a3", "a1 c1 b1 a3", .result = "no gaps"},
    {MIXED, "a1 b1 a2 b2", "a2 b2", .result = "must still keep offset 1"},
    {MIXED, "a1 | a2 b1", "a1 b1", .result = "ends with another"},
};

START_TEST(each_case)
{
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        create(cases[i].policy, DAY_MS,
               cases[i].retention_bytes > 0 ? cases[i].retention_bytes : -1);
        write_log(SOURCE, cases[i].source);
        write_log(COPY, cases[i].copy);
        compare(16);
        ck_assert(row.is_sound == (reason[0] == '\0' && !row.is_behind));
        if (reason[0] == '\0')
            snprintf(reason, sizeof reason, "%s %d %d %d", row.is_sound ? "sound" : "behind",
                     (int)row.expired, (int)row.overdue, (int)row.compacted);
        ck_assert_msg(strstr(reason, cases[i].result) != NULL, "\"%s\" and \"%s\": %s",
                      cases[i].source, cases[i].copy, reason);
    }
}
END_TEST

START_TEST(an_aborted_record_after_many_compacted_ones)
{
    enum { BATCH = 5020, BATCHES = 50 };
    static struct record records[BATCH];
    for (int is_retried = 0; is_retried < 2; is_retried++) {
        create("compact", -1, -1);
        for (int batch = 0; batch < BATCHES; batch++) {
            for (int i = 0; i < BATCH; i++)
                records[i] = (struct record){'a', .value = 10 + batch * BATCH + i};
            append(COPY, records, BATCH, false);
        }
        put_hole(log_of(SOURCE), BATCH * BATCHES);
        write_log(SOURCE, is_retried ? "b1 a1! a1 a2" : "b1 a1! a2");
        write_log(COPY, "b1 a1 a2");
        compare(16);
        ck_assert(row.is_sound == is_retried && row.aborted == !is_retried);
    }
}
END_TEST

static void (*tell_ports)(enum krc_api_name api, void *response);
static int responses_left, shrinking;

static void delete_in_time(enum krc_api_name api, void *response)
{
    tell_ports(api, response);
    if (responses_left-- == 0)
        world_delete(log_of(shrinking), 3);
}

/* Retention acts after the first response, then after the second, and so on. */
static void shrink_at_each_response(const char *policy, bool is_sound)
{
    responses_left = -1;
    for (int responses = 0; responses_left < 0; responses++) {
        create(policy, DAY_MS, -1);
        write_log(SOURCE, "A1 | B1 C1 d1 e1 f1");
        write_log(COPY, is_sound ? "A1 B1 C1 d1 e1 f1" : "A1 B1 C1 d1 f1");
        responses_left = responses;
        tell_ports = world.edit;
        world.edit = delete_in_time;
        compare(16);
        serve_lock();
        world.edit = tell_ports;
        serve_unlock();
        ck_assert_msg(row.is_sound == is_sound, "%s, response %d: %s", policy, responses, reason);
    }
}

START_TEST(retention_during_the_comparison)
{
    for (shrinking = 0; shrinking < SIDES; shrinking++)
        for (int is_sound = 0; is_sound < 2; is_sound++) {
            shrink_at_each_response("delete", is_sound);
            shrink_at_each_response(MIXED, is_sound);
        }
}
END_TEST

static void replace_in_time(enum krc_api_name api, void *response)
{
    tell_ports(api, response);
    if (api != KRC_API_DESCRIBE_CONFIGS || log_of(SOURCE)->end > 3)
        return;
    world_truncate(log_of(SOURCE), 0);
    write_log(SOURCE, "b1 . b2 a2");
    write_log(COPY, "a2");
}

START_TEST(compaction_in_favour_of_a_record_beyond_the_end)
{
    create("compact", -1, -1);
    write_log(SOURCE, "b1 a1 b2");
    write_log(COPY, ". a1 b2");
    tell_ports = world.edit;
    world.edit = replace_in_time;
    compare(16);
    ck_assert_msg(row.is_sound && row.compacted == 2, "%s", reason);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {each_case, an_aborted_record_after_many_compacted_ones,
                                  retention_during_the_comparison,
                                  compaction_in_favour_of_a_record_beyond_the_end};
    return run_tests("admin: comparing after cleanup", tests, sizeof tests / sizeof *tests,
                     begin_mature, teardown);
}
