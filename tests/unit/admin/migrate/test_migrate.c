/*
 * Finds where a group continues in a copy of its log.  Both logs are written as words, one per
 * record:
 *
 *     a       the record "a"; its time depends on the letter
 *     ~a      the same in an aborted transaction, which takes two offsets
 *     !       a marker
 *     -       an offset without a record
 *     |       the committed offset
 *     @7      the log start offset is 7
 */
#include <stdio.h>
#include <string.h>

#include "tests/support/build.h"
#include "tests/support/consume.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"
#include "tests/unit/admin/migrate/search.h"

static krc_error error;
static struct krc_migrate_options options;
static const char *gaps; /* what "-" means */
static bool appended;    /* TO has timestamps of its own */

static void make_folders(void)
{
    tempdir_make();
    tempdir_mkdir("from");
    tempdir_mkdir("from/t-0");
    tempdir_mkdir("to");
    tempdir_mkdir("to/t-0");
}

static void setup(void)
{
    make_folders();
    options = (struct krc_migrate_options){.window_ms = 2000};
    appended = false;
    gaps = "compacted";
}

/* ---- Logs as words --------------------------------------------------------------------------- */

static void put_record(struct krc_buffer *log, const char *word, int64_t offset, int64_t producer,
                       bool own_time)
{
    bool is_null = *word == '0';
    struct build_record record = {.key = is_null ? (struct krc_bytes){0} : build_text(word),
                                  .value = is_null ? (struct krc_bytes){0} : build_text(word)};
    int64_t time = own_time ? 5000000 + offset : 1000000 + 1000 * *word;
    build_batch(log, &(struct build_batch){.base_offset = offset,
                                           .base_timestamp = time,
                                           .max_timestamp = time,
                                           .log_append_time = own_time,
                                           .producer_id = producer,
                                           .transactional = producer != 0,
                                           .records = &record,
                                           .count = 1});
}

static int64_t put_word(struct krc_buffer *log, const char *word, int64_t offset, bool own_time)
{
    switch (*word) {
    case '!':
        build_marker(log, offset, 70, 0, 1);
        return offset + 1;
    case '~':
        put_record(log, word + 1, offset, 71, own_time);
        build_marker(log, offset + 1, 71, 0, 0);
        return offset + 2;
    case '-':
        return offset + 1;
    default:
        put_record(log, word, offset, 0, own_time);
        return offset + 1;
    }
}

static void write_segment(const char *side, int64_t start, const struct krc_buffer *log)
{
    char path[64];
    snprintf(path, sizeof path, "%s/t-0/%020lld.log", side, (long long)start);
    tempdir_write(path, log->data, log->len);
}

/* Writes a log, and returns the committed offset. */
static int64_t write_log(const char *side, const char *words, bool own_time)
{
    struct krc_buffer log = {0};
    char text[256], *rest = text;
    int64_t offset = 0, start = 0, committed = 0;
    snprintf(text, sizeof text, "%s", words);
    for (char *word; (word = strsep(&rest, " ")) != NULL;) {
        if (*word == '@')
            start = offset = strtoll(word + 1, NULL, 10);
        else if (*word == '|')
            committed = offset;
        else if (*word != '\0')
            offset = put_word(&log, word, offset, own_time);
    }
    write_segment(side, start, &log);
    krc_buffer_free(&log);
    return committed;
}

/* ---- Results --------------------------------------------------------------------------------- */

static struct krc_migration migrate_offset(int64_t committed)
{
    struct krc_migration m = {.topic = "t", .committed = committed};
    krc *from = consume_open(tempdir_path("from"), "log.gaps", gaps, NULL);
    krc *to = consume_open(tempdir_path("to"), "log.gaps", gaps, NULL);
    ck_assert_int_eq(search_offsets(from, to, &options, &m, 1, &error), KRC_OK);
    krc_close(from);
    krc_close(to);
    return m;
}

static const char *describe(const struct krc_migration *m)
{
    static char text[128];
    if (m->verdict == KRC_VERDICT_NOT_FOUND)
        return "not found";
    int len =
        snprintf(text, sizeof text, "%s %lld", krc_verdict_name(m->verdict), (long long)m->offset);
    if (m->verdict == KRC_VERDICT_EXACT)
        len += snprintf(text + len, sizeof text - (size_t)len, ", %d before, %d after%s",
                        m->neighbours_before, m->neighbours_after,
                        m->by_neighbours ? ", by neighbours" : "");
    if (m->verdict == KRC_VERDICT_BY_TIMESTAMP || m->reprocessed != 0)
        len += snprintf(text + len, sizeof text - (size_t)len, ", %lld again",
                        (long long)m->reprocessed);
    if (m->missing != 0)
        snprintf(text + len, sizeof text - (size_t)len, ", %lld missing", (long long)m->missing);
    return text;
}

/* Migrates between two logs, and deletes them. */
static struct krc_migration migrate(const char *from, const char *to, const char *wanted)
{
    int64_t committed = write_log("from", from, false);
    (void)write_log("to", to, appended);
    struct krc_migration m = migrate_offset(committed);
    ck_assert_msg(strcmp(describe(&m), wanted) == 0, "%s -> %s: %s (%s)", from, to, describe(&m),
                  m.evidence);
    tempdir_remove();
    make_folders();
    return m;
}

START_TEST(lost_offsets_are_not_skipped)
{
    gaps = "lost";
    ck_assert(migrate("a b - | - e f", "a b c d e f", "by timestamp 2, 2 again, -1 missing")
                  .is_incomplete);
    ck_assert(
        migrate("! - | - e f", "c d e f", "by timestamp 0, 2 again, -1 missing").is_incomplete);
    ck_assert(migrate("a | b - d", "a b c d", "by timestamp 1, 0 again, -1 missing").is_incomplete);
    ck_assert(
        migrate("a | b c d", "a b - - !", "by timestamp 1, 0 again, -1 missing").is_incomplete);
    ck_assert(!migrate("a - c | d", "a b c d", "exact 3, 1 before, 0 after").is_incomplete);
}
END_TEST

/* ---- The record exists in the copy ----------------------------------------------------------- */

START_TEST(the_record_itself_is_found)
{
    migrate("a b | c d", "a b c d", "exact 2, 2 before, 1 after");
    migrate("| a b", "a b", "exact 0, 0 before, 1 after");
    migrate("a b | c", "c", "exact 0, 0 before, 0 after");
    migrate("a b | c d", "@7 b - c x d", "exact 9, 1 before, 0 after");
    migrate("a b c d e f g h i j k | l m", "x c d e f g h i j k l m",
            "exact 10, 8 before, 1 after");
    struct krc_migration m = migrate("a b | ! - c", "a b c", "exact 2, 2 before, 0 after");
    ck_assert_int_eq(m.record_offset, 4);
}
END_TEST

START_TEST(markers_and_aborted_records_are_ignored)
{
    migrate("a b ! | c d", "a ! b ~c ! c d !", "exact 6, 2 before, 1 after");
    migrate("a ~c b ~d | ~d c d", "a b ~d c d", "exact 4, 2 before, 1 after");
}
END_TEST

START_TEST(at_the_end_it_is_after_the_last_record)
{
    migrate("a b c |", "x a b c y", "exact 4, 3 before, 0 after");
    migrate("a b c ! |", "a b c !", "exact 3, 3 before, 0 after");
    migrate("a b p p |", "a b p p", "exact 4, 4 before, 0 after, by neighbours");
    migrate("a b p p |", "a b p p x", "exact 4, 4 before, 0 after, by neighbours");
    migrate("a b p p |", "a b p p p", "by timestamp 2, 4 again");
    migrate("a b c |", "a b x", "by timestamp 2, 1 again");
}
END_TEST

/* If a copier has gone back, the first copy counts. */
START_TEST(the_first_copy_counts)
{
    migrate("a b c | d e", "a b c d b c d e", "exact 3, 3 before, 0 after, 3 again");
    migrate("a b c | d e", "a b a b c d e", "exact 5, 3 before, 1 after");
    migrate("a b c |", "a b c b c", "exact 3, 3 before, 0 after, 2 again");
}
END_TEST

START_TEST(neighbours_decide_between_repeated_records)
{
    migrate("a p p | p p e", "a p p p p e", "exact 3, 3 before, 2 after, by neighbours");
    migrate("p p | p e", "p p p e", "exact 2, 2 before, 1 after, by neighbours");
    migrate("p p | p p", "x p p p p y", "exact 3, 2 before, 1 after, by neighbours");
    migrate("a p p | p p e", "a p p p e", "by timestamp 1, 3 again");
    migrate("a p p | p p e", "a p p p p p e", "by timestamp 1, 5 again");
    migrate("a p p | p p e", "p p p e", "by timestamp 0, 3 again");
    migrate("a 0 b | 0 c", "a 0 b 0 c", "exact 3, 3 before, 1 after, by neighbours");
}
END_TEST

/* ---- The record is missing in the copy ------------------------------------------------------- */

START_TEST(records_compacted_in_the_copy)
{
    migrate("a b | c d", "a b - d", "by timestamp 2, 0 again, 1 missing");
    migrate("a b | c d", "a - - d", "by timestamp 1, 0 again, 1 missing");
    migrate("a b | c d e", "x - - y e", "by timestamp 4, 0 again, 2 missing");
    /* a later record with the same content as a deleted one proves nothing */
    migrate("a b | c d e c", "a b - d e c", "by timestamp 2, 0 again, 1 missing");
    migrate("| c d e c", "d e c", "by timestamp 0, 0 again, 1 missing");
}
END_TEST

START_TEST(a_copy_that_begins_later)
{
    struct krc_migration m = migrate("a b | c d e", "@7 d e", "by timestamp 7, 0 again, 1 missing");
    check_says(m.evidence, "the target begins at offset 7");
    check_says(m.evidence, "1 unread record is missing in the target, from source offset 2");
    migrate("a b | c d e", "@7 x d e", "by timestamp 8, 0 again, 1 missing");
    migrate("a b | c d e", "@7 ~b ! d e", "by timestamp 10, 0 again, 1 missing");
    migrate("a b | c d e", "@7 c d e", "exact 7, 0 before, 2 after");
}
END_TEST

START_TEST(the_copy_has_older_records_that_are_equal)
{
    appended = true;
    migrate("@4 a b | c d", "a b c d a b c d", "by timestamp 2, -1 again");
    migrate("- - - - a b | c d", "a b c d a b c d", "by timestamp 2, -1 again");
    migrate("@5 a b | c c d", "a b c c d a b c c d", "by timestamp 2, -1 again");
    migrate("@4 a b | c d", "w x y z a b c d", "exact 6, 2 before, 1 after");
    migrate("@4 a b c |", "a b c z a b c", "by timestamp 3, -1 again");
}
END_TEST

/* The same records, one a second. */
static void write_seconds(const char *side, int64_t first_ms, bool is_appended)
{
    struct krc_buffer log = {0};
    for (int i = 0; i < 600; i++) {
        char text[16];
        snprintf(text, sizeof text, "%d", i);
        struct build_record record = {.value = build_text(text)};
        build_batch(&log, &(struct build_batch){.base_offset = i,
                                                .base_timestamp = first_ms + 1000 * i,
                                                .max_timestamp = first_ms + 1000 * i,
                                                .log_append_time = is_appended,
                                                .records = &record,
                                                .count = 1});
    }
    write_segment(side, 0, &log);
    krc_buffer_free(&log);
}

START_TEST(the_producers_clock_is_ahead_of_that_of_the_copy)
{
    write_seconds("from", 1200000, false);
    write_seconds("to", 1000000, true);
    struct krc_migration m = migrate_offset(200);
    ck_assert_str_eq(describe(&m), "exact 200, 8 before, 8 after");
}
END_TEST

START_TEST(a_copy_that_lags)
{
    migrate("a b c | d", "a", "by timestamp 1, 2 again");
    migrate("a b c | d", "a b c", "by timestamp 3, 0 again");
}
END_TEST

/* The first window has fewer records than offsets, and the copy begins with a foreign record. */
START_TEST(a_copy_that_lags_behind_markers)
{
    migrate(
        "a b ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! "
        "! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! ! c d e f g h i j |",
        "x a b", "by timestamp 3, 8 again");
}
END_TEST

START_TEST(an_empty_copy)
{
    struct krc_migration m = migrate("a b | c d", "x y", "not found");
    check_says(m.evidence, "the target has none of the records around the committed offset");
    migrate("a b | c d", "", "not found");
    migrate("a b |", "", "by timestamp 0, 2 again");
    migrate("a b |", "@2 x", "by timestamp 2, 2 again");
    migrate("a b |", "x", "not found");
}
END_TEST

/* With read_uncommitted, the group also gets what the copier has aborted. */
START_TEST(an_aborted_attempt_and_its_retry)
{
    struct krc_migration m =
        migrate("a b | c d", "a b c ~d d", "exact 2, 2 before, 1 after, 1 again");
    check_says(m.evidence, "at most 1 record is read again; at most 0 of them with read_committed");
    ck_assert_int_eq(m.reprocessed_uncommitted, 1);
    migrate("a b | c d", "a ~b ~c b c d", "exact 6, 2 before, 1 after");
    migrate("a b c | d", "a ~b ~c", "by timestamp 1, 4 again");
    /* a copier that reads uncommitted makes ordinary records of FROM's attempt */
    migrate("~a ~b a | b c", "a b a b c", "exact 1, 1 before, 0 after, 2 again");
    migrate("a | b ~c c", "a b", "exact 1, 1 before, 0 after, 1 again");
    m = migrate("a | b ~x c", "a b x c", "exact 1, 1 before, 0 after");
    ck_assert_int_eq(m.extra, 1);
}
END_TEST

START_TEST(a_copier_that_went_back_is_not_behind)
{
    ck_assert(
        !migrate("a b c d |", "a b c d b", "exact 4, 4 before, 0 after, 3 again").is_incomplete);
    ck_assert(!migrate("a b c d | e", "a b c d b", "by timestamp 4, 3 again").is_incomplete);
    ck_assert(migrate("a b c d | e", "a b c b", "by timestamp 3, 3 again").is_incomplete);
}
END_TEST

START_TEST(the_copy_ends_with_records_that_are_aborted_here)
{
    struct krc_migration m =
        migrate("a | b ~c ~d e f", "a b c d", "exact 1, 1 before, 0 after, 2 again");
    ck_assert_int_eq(m.not_copied, 2);
    migrate("a b | ~c d", "a b c", "by timestamp 2, 1 again");
    migrate("a | b ~c e f", "a b c d", "by timestamp 1, 1 again, -1 missing");
    migrate("a | b d ~e f", "a b c", "by timestamp 1, 1 again, -1 missing");
}
END_TEST

START_TEST(gaps_in_the_copy_suggest_compaction)
{
    static const char *const copies[] = {"a b - d e", "a b c - e", "x - - - d e"};
    for (size_t i = 0; i < sizeof copies / sizeof *copies; i++) {
        write_log("to", copies[i], false);
        struct krc_migration m = migrate_offset(write_log("from", "a b | c d e", false));
        check_says(m.evidence, "compaction");
    }
    struct krc_migration m =
        migrate("a b | c d e", "a b ! d e", "by timestamp 2, 0 again, 1 missing");
    ck_assert_ptr_null(strstr(m.evidence, "compaction"));
}
END_TEST

START_TEST(the_evidence_claims_only_what_was_established)
{
    struct krc_migration m = migrate("a b | c d", "a b d c", "by timestamp 2, 1 again");
    check_says(m.evidence, "could not identify the next record in the target");
    m = migrate("p p | p p", "p p p", "by timestamp 0, 4 again");
    check_says(m.evidence, "could not identify the next record in the target");
    m = migrate("a b | c d", "a b c b c d", "exact 2, 2 before, 0 after, 2 again");
    check_says(m.evidence, "found the next record in the target;");
}
END_TEST

/* ---- Special offsets ------------------------------------------------------------------------- */

START_TEST(logs_without_records)
{
    struct krc_migration m = migrate("@9 |", "! !", "exact 2, 0 before, 0 after");
    check_says(m.evidence, "neither log has a record left");
    migrate("@9 |", "a", "by timestamp 0, 1 again");
    m = migrate("|", "@4 a", "exact 4, 0 before, 0 after");
    check_says(m.evidence, "has processed nothing yet");
    migrate("| b", "@4 a", "by timestamp 4, 0 again, -1 missing");
}
END_TEST

START_TEST(records_deleted_here_may_exist_there)
{
    write_log("from", "@5 c d", false);
    write_log("to", "a b c d", false);
    struct krc_migration m = migrate_offset(3);
    ck_assert_str_eq(describe(&m), "not found");
    check_says(m.evidence, "has deleted unread offsets 3 to 4; the target may "
                           "have their records before offset 2");
    write_log("to", "! c d", false);
    m = migrate_offset(3);
    ck_assert_str_eq(describe(&m), "by timestamp 1, 0 again, -1 missing");
    check_says(
        m.evidence,
        "unread offsets 3 to 4 were deleted in the source, and may be missing in the target");
    tempdir_write("from/cleaner-offset-checkpoint", "0\n1\nt 0 7\n", 10); /* as a replay does */
    m = migrate_offset(3);
    ck_assert_str_eq(describe(&m), "exact 1, 0 before, 1 after");
    check_says(m.evidence, "unread offsets 3 to 4 are not in the archive");
    ck_assert_int_eq(remove(tempdir_path("from/cleaner-offset-checkpoint")), 0);
    write_log("to", "v w x y z c d", false);
    m = migrate_offset(0);
    ck_assert_str_eq(describe(&m), "exact 0, 0 before, 1 after");
}
END_TEST

START_TEST(offsets_beyond_the_end)
{
    write_log("from", "a b", false);
    write_log("to", "a b", false);
    struct krc_migration m = migrate_offset(3);
    ck_assert_str_eq(describe(&m), "not found");
    check_says(m.evidence, "beyond the end of the source, offset 2");
}
END_TEST

/* The group has read uncommitted records. */
START_TEST(an_offset_inside_an_open_transaction)
{
    struct krc_buffer log = {0};
    put_record(&log, "a", 0, 0, false);
    put_record(&log, "b", 1, 72, false);
    put_record(&log, "c", 2, 72, false);
    write_segment("from", 0, &log);
    krc_buffer_free(&log);
    write_log("to", "a", false);
    struct krc_migration m = migrate_offset(2);
    ck_assert_str_eq(describe(&m), "by timestamp 1, 1 again");
    m = migrate_offset(1);
    ck_assert_str_eq(describe(&m), "exact 1, 1 before, 0 after");
}
END_TEST

START_TEST(missing_partitions)
{
    struct krc_migration m = {.topic = "t", .partition = 1};
    krc *from = consume_open(tempdir_path("from"), NULL);
    ck_assert_int_eq(search_offsets(from, from, &options, &m, 1, &error), KRC_OK);
    ck_assert_str_eq(describe(&m), "not found");
    check_says(m.evidence, "in the source: partition t-1 does not exist");
    krc_close(from);
}
END_TEST

/* ---- Time ------------------------------------------------------------------------------------ */

START_TEST(a_copy_with_timestamps_of_its_own)
{
    appended = true;
    struct krc_migration m = migrate("a b | c d", "x a b c d", "exact 3, 2 before, 1 after");
    ck_assert(m.ignores_timestamps);
    migrate("a b | c d e c", "a b d e c", "by timestamp 2, 0 again, 1 missing");
    appended = false;
    options.timeless = true;
    migrate("a b | c d", "x a b c d", "exact 3, 2 before, 1 after");
}
END_TEST

/* The times of the letters are not in order here; the window must be wide enough. */
START_TEST(times_that_go_back)
{
    options.window_ms = 26000;
    migrate("z b | a y c", "z b a y c", "exact 2, 2 before, 2 after");
    migrate("z b | y a c", "a c", "by timestamp 0, 0 again, 1 missing");
}
END_TEST

START_TEST(the_same_log)
{
    options.same_offsets = true;
    struct krc_migration m = {.topic = "t", .committed = 17};
    ck_assert_int_eq(search_offsets(NULL, NULL, &options, &m, 1, &error), KRC_OK);
    ck_assert_int_eq(m.verdict, KRC_VERDICT_SAME);
    ck_assert_int_eq(m.offset, 17);
}
END_TEST

/* ---- Many records with the same time --------------------------------------------------------- */

enum { MANY = 30000 };

/* Writes records with the same time; each has its number modulo `cycle`, from `first` on. */
static void write_many(const char *side, int first, int cycle)
{
    struct krc_buffer log = {0};
    static struct build_record records[MANY];
    static char texts[MANY][12];
    for (int i = first; i < MANY; i++) {
        snprintf(texts[i], sizeof texts[i], "%d", i % cycle);
        records[i - first] =
            (struct build_record){.offset_delta = i - first, .value = build_text(texts[i])};
    }
    build_batch(&log, &(struct build_batch){.base_timestamp = 1000,
                                            .max_timestamp = 1000,
                                            .records = records,
                                            .count = MANY - first});
    write_segment(side, 0, &log);
    krc_buffer_free(&log);
}

START_TEST(thousands_of_one_time)
{
    write_many("from", 0, MANY);
    write_many("to", 11000, MANY);
    struct krc_migration m = migrate_offset(12000);
    ck_assert_str_eq(describe(&m), "exact 1000, 8 before, 8 after");
    m = migrate_offset(MANY);
    ck_assert_str_eq(describe(&m), "exact 19000, 8 before, 0 after");
    m = migrate_offset(100); /* its neighbours are missing, too */
    ck_assert_str_eq(describe(&m), "by timestamp 0, 0 again, 10900 missing");
}
END_TEST

/* No record is unique; a repeated one must not be taken for another. */
START_TEST(thousands_of_equal_records)
{
    write_many("from", 0, 1);
    write_many("to", 10000, 1);
    struct krc_migration m = migrate_offset(15000);
    ck_assert_int_eq(m.verdict, KRC_VERDICT_BY_TIMESTAMP);
    ck_assert_int_eq(m.offset, 0);
    ck_assert_int_eq(m.reprocessed, MANY - 10000 + 14999); /* the copier may be at its first */
    m = migrate_offset(MANY - 20);
    ck_assert_int_eq(m.verdict, KRC_VERDICT_BY_TIMESTAMP);
    ck_assert_int_eq(m.offset, 0);
}
END_TEST

/* The copy has only the last of three equal rounds, which looks like the first. */
START_TEST(repeated_rounds)
{
    write_many("from", 0, 10000);
    write_many("to", 20000, 10000);
    struct krc_migration m = migrate_offset(5000);
    ck_assert_int_eq(m.verdict, KRC_VERDICT_BY_TIMESTAMP);
    ck_assert_int_eq(m.offset, 0);
    m = migrate_offset(25000);
    ck_assert_int_le(m.offset, 5000);
}
END_TEST

/* The copy begins after the window, and later records repeat its contents. */
START_TEST(contents_repeated_after_the_window)
{
    write_many("from", 0, 20000);
    write_many("to", 18000, 20000);
    struct krc_migration m = migrate_offset(1);
    ck_assert_int_eq(m.verdict, KRC_VERDICT_BY_TIMESTAMP);
    ck_assert_int_eq(m.offset, 0);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        lost_offsets_are_not_skipped,
        the_record_itself_is_found,
        markers_and_aborted_records_are_ignored,
        at_the_end_it_is_after_the_last_record,
        the_first_copy_counts,
        neighbours_decide_between_repeated_records,
        records_compacted_in_the_copy,
        a_copy_that_begins_later,
        the_copy_has_older_records_that_are_equal,
        the_producers_clock_is_ahead_of_that_of_the_copy,
        a_copy_that_lags,
        a_copy_that_lags_behind_markers,
        an_aborted_attempt_and_its_retry,
        an_empty_copy,
        a_copier_that_went_back_is_not_behind,
        the_copy_ends_with_records_that_are_aborted_here,
        gaps_in_the_copy_suggest_compaction,
        the_evidence_claims_only_what_was_established,
        logs_without_records,
        records_deleted_here_may_exist_there,
        offsets_beyond_the_end,
        an_offset_inside_an_open_transaction,
        missing_partitions,
        a_copy_with_timestamps_of_its_own,
        times_that_go_back,
        the_same_log,
        thousands_of_one_time,
        thousands_of_equal_records,
        repeated_rounds,
        contents_repeated_after_the_window,
    };
    return run_tests("admin: migration", tests, sizeof tests / sizeof *tests, setup,
                     tempdir_remove);
}
