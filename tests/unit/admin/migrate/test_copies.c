/*
 * Copies as copiers leave them: with holes, behind, with other headers.  Record i has the key "ki",
 * the value "vi", and the timestamp of second i.
 */
#include <stdio.h>
#include <string.h>

#include "migrate/match/log.h"
#include "tests/support/build.h"
#include "tests/support/consume.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"
#include "tests/unit/admin/migrate/search.h"

enum { BATCH = 50 };

static krc_error error;
static struct krc_migrate_options options;

/* A log of the records in [first, until), without those in [hole, hole_end). */
struct shape {
    int first, until, hole, hole_end;
    int64_t start;           /* its log start offset */
    const char *key, *value; /* instead of "k" and "v" */
    int64_t later_ms;
    const char *headers[2]; /* their value is the record's offset */
    int headers_from;
};

static void put_records(struct krc_buffer *log, const struct shape *s, int64_t offset, int first,
                        int count)
{
    char texts[BATCH][3][24];
    struct krc_header headers[BATCH][2];
    struct build_record records[BATCH];
    for (int i = 0; i < count; i++) {
        snprintf(texts[i][0], sizeof texts[i][0], "%s%d", s->key != NULL ? s->key : "k", first + i);
        snprintf(texts[i][1], sizeof texts[i][1], "%s%d", s->value != NULL ? s->value : "v",
                 first + i);
        snprintf(texts[i][2], sizeof texts[i][2], "%lld", (long long)offset + i);
        int h = 0;
        for (; h < 2 && s->headers[h] != NULL && first + i >= s->headers_from; h++)
            headers[i][h] = (struct krc_header){build_text(s->headers[h]), build_text(texts[i][2])};
        records[i] = (struct build_record){
            i, 1000 * i, build_text(texts[i][0]), build_text(texts[i][1]), headers[i], h};
    }
    int64_t time = 1000000 + 1000 * (int64_t)first + s->later_ms;
    build_batch(log, &(struct build_batch){.base_offset = offset,
                                           .base_timestamp = time,
                                           .max_timestamp = time + 1000 * (count - 1),
                                           .records = records,
                                           .count = count});
}

static void write_log(const char *side, int partition, const struct shape *s)
{
    struct krc_buffer log = {0};
    char path[64];
    int64_t offset = s->start;
    for (int i = s->first, count; i < s->until; i += count, offset += count) {
        i = i == s->hole && s->hole_end > 0 ? s->hole_end : i;
        int end = i < s->hole ? s->hole : s->until;
        count = end - i < BATCH ? end - i : BATCH;
        put_records(&log, s, offset, i, count);
    }
    snprintf(path, sizeof path, "%s/t-%d", side, partition);
    tempdir_mkdir(path);
    snprintf(path, sizeof path, "%s/t-%d/%020lld.log", side, partition, (long long)s->start);
    tempdir_write(path, log.data, log.len);
    krc_buffer_free(&log);
}

static void begin(void)
{
    tempdir_make();
    tempdir_mkdir("from");
    tempdir_mkdir("to");
}

static int migrate_all(struct krc_migration *all, size_t count)
{
    krc *from = consume_open(tempdir_path("from"), NULL);
    krc *to = consume_open(tempdir_path("to"), NULL);
    int rc = search_offsets(from, to, &options, all, count, &error);
    krc_close(from);
    krc_close(to);
    return rc;
}

/* `wanted`: verdict, offset, reprocessed, missing, not copied, and "!" if it is incomplete. */
static struct krc_migration migrate_from(struct shape from, int64_t committed, struct shape to,
                                         const char *wanted, const char *says)
{
    struct krc_migration m = {.topic = "t", .committed = committed};
    char got[128];
    begin();
    write_log("from", 0, &from);
    write_log("to", 0, &to);
    ck_assert_int_eq(migrate_all(&m, 1), KRC_OK);
    snprintf(got, sizeof got, "%s %lld %lld %lld %lld%s", krc_verdict_name(m.verdict),
             (long long)m.offset, (long long)m.reprocessed, (long long)m.missing,
             (long long)m.not_copied, m.is_incomplete ? " !" : "");
    ck_assert_msg(strcmp(got, wanted) == 0, "%s, not %s (%s)", got, wanted, m.evidence);
    check_says(m.evidence, says);
    tempdir_remove();
    return m;
}

static struct krc_migration migrate(int64_t committed, struct shape to, const char *wanted,
                                    const char *says)
{
    return migrate_from((struct shape){.until = 300}, committed, to, wanted, says);
}

#define COPY(...) ((struct shape){__VA_ARGS__})
#define NOT_FOUND "not found -1 -1 -1 -1"

/* ---- Missing records ------------------------------------------------------------------------- */

START_TEST(unread_records_are_missing)
{
    migrate(200, COPY(.until = 300, .hole = 150, .hole_end = 250), "by timestamp 150 0 50 0 !",
            "50 unread records are missing in the target, from source offset 200");
    migrate(200, COPY(.first = 250, .until = 300), "by timestamp 0 0 50 0 !", "50 unread");
    migrate(0, COPY(.first = 100, .until = 300), "by timestamp 0 0 100 0 !", "100 unread");
    migrate(100, COPY(.until = 300, .hole = 280, .hole_end = 290), "by timestamp 100 0 10 0 !",
            "found the next record in the target");
    migrate(0, COPY(.start = 300), "by timestamp 300 0 -1 -1 !",
            "missing in the target, or not copied");
}
END_TEST

START_TEST(processed_records_may_be_missing)
{
    migrate(200, COPY(.until = 300, .hole = 100, .hole_end = 200), "exact 100 0 0 0", "");
}
END_TEST

START_TEST(the_copy_is_behind)
{
    migrate(200, COPY(.until = 100), "by timestamp 100 100 0 100 !", "is behind the group");
    migrate(200, COPY(.until = 250), "exact 200 0 0 50", "50 unread records are not copied yet");
    migrate(0, COPY(.until = 0), "exact 0 0 0 300", "not copied yet");
    /* further than the largest window */
    migrate_from(COPY(.until = 20000), 19000, COPY(.until = 100), "by timestamp 0 19000 0 1000 !",
                 "is behind the group");
}
END_TEST

START_TEST(the_source_was_emptied)
{
    migrate_from(COPY(.start = 300), 300, COPY(.until = 300, .start = 7), "by timestamp 7 300 0 0",
                 "the log end is right");
}
END_TEST

START_TEST(the_source_was_emptied_of_unread_records)
{
    struct krc_migration m =
        migrate_from(COPY(.start = 300), 200, COPY(.until = 100), "by timestamp 0 100 -1 0 !",
                     "unread offsets 200 to 299 were deleted in the source");
    ck_assert_ptr_null(strstr(m.evidence, "log end"));
    migrate_from(COPY(.start = 300), 200, COPY(.until = 220), "by timestamp 0 220 -1 0 !",
                 "deleted");
    migrate_from(COPY(.start = 300), 200, COPY(.until = 300), "by timestamp 0 300 -1 0 !",
                 "deleted");
    migrate_from(COPY(.start = 300), 0, COPY(.until = 300), "by timestamp 0 0 -1 0 !", "deleted");
}
END_TEST

START_TEST(only_the_first_unread_records_are_compared)
{
    options.unread_max = 50;
    migrate(100, COPY(.until = 300, .hole = 200, .hole_end = 210), "exact 100 -1 -1 -1",
            "only the first 50 unread records were compared");
    migrate(100, COPY(.until = 300, .hole = 120, .hole_end = 130), "by timestamp 100 -1 10 -1 !",
            "10 unread records are missing");
    migrate(100, COPY(.until = 300, .hole = 140, .hole_end = 160), "by timestamp 100 -1 -1 -1 !",
            "10 unread records are missing in the target, or not copied yet");
    migrate(250, COPY(.until = 300), "exact 250 0 0 0", "");
}
END_TEST

/* ---- Fields that differ ---------------------------------------------------------------------- */

START_TEST(headers_of_known_copiers_are_ignored)
{
    static const char *const names[][2] = {
        {"redpanda-migrator-provenance", "redpanda-migrator-offset"},
        {"x-original-offset", "x-original-timestamp"},
        {"x-source-cluster", "x-source-partition"},
        {"__replicator_id"},
    };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        migrate(200, COPY(.first = 50, .until = 300, .headers = {names[i][0], names[i][1]}),
                "exact 150 0 0 0", "");
}
END_TEST

START_TEST(other_headers_are_named)
{
    static const char *const names[] = {"via", "hop"};
    const struct shape copy = {.first = 50, .until = 300, .headers = {"via", "hop"}};
    struct krc_migration m = migrate(
        200, copy, NOT_FOUND, "; header \"via\" differs in the target (use --ignore-header via)");
    ck_assert_ptr_null(strstr(m.evidence, "timestamp"));
    migrate(0, copy, "by timestamp 0 0 -1 -1 !", "missing in the target, or not copied yet");
    migrate(0, COPY(.until = 300, .headers = {"via"}), "by timestamp 0 0 -1 -1 !",
            "header \"via\"");
    migrate(200, COPY(.until = 300, .headers = {"a\033"}), NOT_FOUND, "header \"a\\x1b\"");
    migrate_from(COPY(.until = 300, .headers = {"own"}), 200, COPY(.until = 300), NOT_FOUND,
                 "header \"own\"");
    migrate_from(COPY(.until = 300, .headers = {"a", "b"}), 200,
                 COPY(.until = 300, .headers = {"b", "a"}), NOT_FOUND, "the order of headers");
    options.ignored_headers = names;
    options.ignored_header_count = 1;
    migrate(200, copy, NOT_FOUND, "--ignore-header hop");
    options.ignored_header_count = 2;
    migrate(200, copy, "exact 150 0 0 0", "");
    options = (struct krc_migrate_options){.ignores_headers = true};
    migrate(200, copy, "exact 150 0 0 0", "");
}
END_TEST

START_TEST(a_header_is_added_from_some_record_on)
{
    migrate(200, COPY(.until = 300, .headers = {"via"}, .headers_from = 280),
            "by timestamp 200 0 -1 -1 !",
            "20 records are only in the target; header \"via\" differs");
}
END_TEST

START_TEST(other_fields_are_named)
{
    migrate(200, COPY(.until = 300, .later_ms = 5000001), NOT_FOUND,
            "; timestamps differ in the target (use --ignore-timestamps)");
    migrate(200, COPY(.until = 300, .later_ms = -500001), NOT_FOUND, "timestamps differ");
    migrate(200, COPY(.until = 300, .later_ms = 1, .headers = {"via"}), NOT_FOUND,
            "(use --ignore-timestamps), and header \"via\"");
    migrate(200, COPY(.until = 300, .value = "w"), NOT_FOUND, "have different values");
    migrate(200, COPY(.until = 300, .key = "l"), NOT_FOUND, "have different keys");
    struct krc_migration m =
        migrate(200, COPY(.until = 300, .key = "l", .value = "w"), NOT_FOUND, "");
    ck_assert_str_eq(m.evidence, "the target has none of the records around the committed offset");
}
END_TEST

/* ---- Many partitions, and large ones --------------------------------------------------------- */

static int take_in_order(void *arg, const struct krc_migration *m, krc_error *own)
{
    int *next = arg;
    ck_assert_int_eq(m->partition, (*next)++);
    return m->committed == 0 ? krc_fail(own, KRC_E_IO, "enough") : KRC_OK;
}

START_TEST(more_partitions_than_are_searched_at_once)
{
    enum { COUNT = 1100 };
    static struct krc_migration all[COUNT];
    int next = 0;
    begin();
    for (int p = 0; p < COUNT; p++) {
        write_log("from", p, &COPY(.first = p, .until = p + 5));
        if (p != 7)
            write_log("to", p, &COPY(.first = p, .until = p + 5, .start = p));
        all[p] = (struct krc_migration){.topic = "t", .partition = p, .committed = 2};
    }
    options.done = take_in_order;
    options.arg = &next;
    ck_assert_int_eq(migrate_all(all, COUNT), KRC_OK);
    ck_assert_int_eq(next, COUNT);
    for (int p = 0; p < COUNT; p++)
        ck_assert_int_eq(all[p].offset, p == 7 ? -1 : p + 2);
    next = 0;
    all[3].committed = 0;
    ck_assert_int_eq(migrate_all(all, 20), KRC_E_IO);
    ck_assert_str_eq(error.message, "enough");
    ck_assert_int_eq(next, 4);
    tempdir_remove();
}
END_TEST

/* The first two do not fit into one round, and the third is read directly. */
START_TEST(more_records_than_are_kept)
{
    static const int sizes[] = {KRC_KEPT_OFFSETS - 1, 300, KRC_KEPT_OFFSETS + 1000};
    struct krc_migration all[3];
    begin();
    for (int p = 0; p < 3; p++) {
        write_log("from", p, &COPY(.until = sizes[p]));
        write_log("to", p,
                  &COPY(.until = sizes[p], .hole = sizes[p] - 9, .hole_end = sizes[p] - 2));
        all[p] = (struct krc_migration){.topic = "t", .partition = p, .committed = 100};
    }
    ck_assert_int_eq(migrate_all(all, 3), KRC_OK);
    for (int p = 0; p < 3; p++) {
        ck_assert_int_eq(all[p].offset, 100);
        ck_assert_int_eq(all[p].missing, 7);
        ck_assert_int_eq(all[p].reprocessed, 0);
    }
    tempdir_remove();
}
END_TEST

START_TEST(a_corrupt_partition_does_not_stop_the_others)
{
    struct krc_migration all[3];
    begin();
    for (int p = 0; p < 3; p++) {
        write_log("from", p, &COPY(.until = 300));
        write_log("to", p, &COPY(.until = 300));
        all[p] = (struct krc_migration){.topic = "t", .partition = p, .committed = 200};
    }
    FILE *log = fopen(tempdir_path("to/t-1/00000000000000000000.log"), "r+");
    ck_assert(log != NULL && fseek(log, -3, SEEK_END) == 0 && fputc('!', log) == '!');
    ck_assert_int_eq(fclose(log), 0);
    ck_assert_int_eq(migrate_all(all, 3), KRC_OK);
    ck_assert(all[0].verdict == KRC_VERDICT_EXACT && all[2].verdict == KRC_VERDICT_EXACT);
    ck_assert_int_eq(all[1].verdict, KRC_VERDICT_NOT_FOUND);
    check_says(all[1].evidence, "t-1 is corrupt");
    tempdir_remove();
}
END_TEST

/* Too many to read without need, then too many to keep. */
START_TEST(foreign_records_long_before_the_place)
{
    options.is_for_consumer = true;
    const struct shape whole = {.until = 40000};
    migrate_from(whole, 39990, whole, "exact 39990 0 0 0", "");
    for (int size = 40000; size < 2 * KRC_KEPT_OFFSETS; size += KRC_KEPT_OFFSETS) {
        struct krc_migration m = {.topic = "t", .committed = size - 7};
        begin();
        write_log("from", 0, &COPY(.until = size, .hole = 100, .hole_end = 107));
        write_log("to", 0, &COPY(.until = size));
        ck_assert_int_eq(migrate_all(&m, 1), KRC_OK);
        ck_assert_msg(m.offset == 100 && !m.is_incomplete, "%s", m.evidence);
        check_says(m.evidence, "because 7 unread records are only in the target");
        tempdir_remove();
    }
}
END_TEST

static void setup(void)
{
    options = (struct krc_migrate_options){.window_ms = 2000};
}

static void nothing(void)
{
}

int main(void)
{
    const TTest *const tests[] = {
        unread_records_are_missing,
        processed_records_may_be_missing,
        the_copy_is_behind,
        the_source_was_emptied,
        the_source_was_emptied_of_unread_records,
        only_the_first_unread_records_are_compared,
        headers_of_known_copiers_are_ignored,
        other_headers_are_named,
        a_header_is_added_from_some_record_on,
        other_fields_are_named,
        more_partitions_than_are_searched_at_once,
        more_records_than_are_kept,
        foreign_records_long_before_the_place,
        a_corrupt_partition_does_not_stop_the_others,
    };
    return run_tests("admin: migration, copies", tests, sizeof tests / sizeof *tests, setup,
                     nothing);
}
