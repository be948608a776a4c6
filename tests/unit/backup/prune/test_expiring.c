/*
 * Which points a prune keeps and what they need; and what it deletes once files have expired.
 */
#include "backup/prune/rows.h"
#include "backup/prune/sweep.h"
#include "base/files.h"
#include "tests/support/fake.h"
#include "tests/support/tempdir.h"
#include "tests/unit/backup/prune/pruning.h"

#define MINUTE INT64_C(60000)
#define WEEK (MINUTE * 60 * 24 * 7)

/* ---- Which points ---------------------------------------------------------------------------- */

static int64_t point_ids[16];
static int point_count;

/* `kind`: "p" is proven, "u" is not, and "d" is damaged. */
static void add_point_at(int64_t id, int64_t time_ms, char kind)
{
    point_ids[point_count++] = id;
    put_point_as(krc_point_name(id).text, id + (kind == 'd'), time_ms, 0, kind == 'u' ? "?" : NULL);
}

/* The oldest first, a minute apart. */
static void add_points(const char *kinds)
{
    while (point_count > 0)
        remove_name(krc_point_name(point_ids[--point_count]).text);
    for (int64_t ms = WEEK; *kinds != '\0'; ms += MINUTE)
        add_point_at(ms, ms, *kinds++);
}

static int find_retention(int64_t keep_ms)
{
    krc_retention_free(&retention);
    retention = (struct krc_retention){0};
    int rc = krc_retention_find(&retention, storage, keep_ms, &error);
    if (rc == 1)
        KRC_TRY(krc_retention_spare(&retention, storage, &(struct krc_point_evidence){0}, &error));
    return rc;
}

/* For each point: "x" expires, "[" is the oldest that is kept, "]" the newest, and "I" both. */
static const char *kept_points(int64_t keep_ms)
{
    static char text[sizeof point_ids];
    int rc = find_retention(keep_ms);
    ck_assert_int_eq(rc, retention.newest.id > 0);
    for (int i = 0; i < point_count; i++) {
        text[i] = ".[]I"[(retention.oldest.id == point_ids[i]) +
                         2 * (retention.newest.id == point_ids[i])];
        for (size_t k = 0; k < retention.expiring_count; k++)
            if (retention.expiring[k] == point_ids[i])
                text[i] = text[i] == '.' ? 'x' : '!';
    }
    text[point_count] = '\0';
    return text;
}

#define KEEPS(keep_ms, expected) ck_assert_str_eq(kept_points(keep_ms), expected)

START_TEST(a_proven_point_before_the_window_stays)
{
    add_points("ppppp");
    KEEPS(MINUTE - 1, "xxx[]");
    KEEPS(MINUTE, "xx[.]");
    KEEPS(WEEK, "[...]");
    add_points("ppudppud");
    KEEPS(MINUTE, "x[xx.]..");
    PASSES_ON_FAILURES(find_retention(MINUTE));
}
END_TEST

START_TEST(without_one_the_window_begins_with_its_oldest_point)
{
    add_points("duup");
    KEEPS(MINUTE, "xx[]");
    KEEPS(1, "xxxI");
    PASSES_ON_FAILURES(find_retention(MINUTE));
    KEEPS(WEEK, "...]");
    ck_assert_int_eq(retention.oldest.id, 0);
    add_points("udu");
    KEEPS(1, "...");
    add_points("");
    KEEPS(1, "");
}
END_TEST

START_TEST(a_clock_that_jumps_ages_points_by_a_week_at_most)
{
    add_points("ppp");
    add_point_at(100 * WEEK, 100 * WEEK, 'p');
    KEEPS(WEEK - 1, "xx[]");
    KEEPS(WEEK, "x[.]");
    add_point_at(100 * WEEK + 1, WEEK + 3 * MINUTE, 'p');
    add_point_at(100 * WEEK + 2, WEEK + 4 * MINUTE, 'p');
    KEEPS(MINUTE - 1, "xxxx[]");
    KEEPS(MINUTE, "xx[..]");
    KEEPS(WEEK + MINUTE, "x[...]");
}
END_TEST

/* The point before the oldest one may have expired, so that id may be ahead, too. */
START_TEST(a_point_is_read_for_its_time_only_if_its_id_may_be_ahead)
{
    add_point_at(WEEK, WEEK - 10 * MINUTE, 'u');
    add_point_at(WEEK + MINUTE, WEEK + MINUTE, 'p');
    KEEPS(2 * MINUTE, "xI");
    add_points("pd");
    calls.reads = 0;
    KEEPS(1, "I.");
    ck_assert_int_eq(calls.reads, 4);
    add_points("pppppp");
    calls.reads = 0;
    KEEPS(WEEK, "[....]");
    ck_assert_int_eq(calls.reads, 4); /* the first and the last: for their times, and whole */
    add_point_at(point_ids[5] + MINUTE - 1, point_ids[5], 'd');
    add_point_at(point_ids[6] + MINUTE, point_ids[6] + MINUTE, 'p');
    calls.reads = 0;
    KEEPS(MINUTE, "xxxxx[.]");
    ck_assert_int_eq(calls.reads, 6);
}
END_TEST

static void damage_newest_point(void)
{
    int64_t id = point_ids[point_count - 1];
    put_point_as(krc_point_name(id).text, id + 1, id, 0, NULL);
}

static void remove_newest_point(void)
{
    remove_name(krc_point_name(point_ids[point_count - 1]).text);
}

START_TEST(a_point_counts_only_if_all_of_it_can_be_read)
{
    void (*const fates[])(void) = {damage_newest_point, remove_newest_point};
    add_points("p");
    KEEPS(1, "I");
    int last_read = calls.lists + calls.reads - 1;
    for (size_t i = 0; i < 2; i++) {
        add_points("p");
        mishap = (struct mishap){last_read, fates[i]};
        KEEPS(1, ".");
        add_points("p");
        mishap = (struct mishap){last_read + 1, fates[i]};
        KEEPS(1, "]");
    }
}
END_TEST

/* A letter for each of the topics a and b: "g" is good, "t" lacks tombstones, "u" is unproven, "-" is
 * not there.  "dd" is damaged. */
static void add_points_of_two(const char *kinds)
{
    add_points("");
    for (int64_t ms = WEEK; *kinds != '\0'; ms += MINUTE, kinds += strspn(kinds + 2, " ") + 2) {
        struct krc_saved_point point = {ms + (*kinds == 'd'), .time_ms = ms};
        char *text;
        for (int i = 0; i < 4; i++) {
            const struct krc_point_log log = {i < 2 ? "a" : "b", i % 2,
                                              .may_lack_tombstones = kinds[i / 2] == 't'};
            if (kinds[i / 2] != '-' && i < 3)
                SUCCEEDS(krc_point_add_log(&point, log, &error));
            if (kinds[i / 2] == 'u')
                krc_point_doubt_topic(&point, log.topic, KRC_LASTING, "?");
        }
        SUCCEEDS(krc_point_print(&point, &text, &error));
        put_text(krc_point_name(point_ids[point_count++] = ms).text, text);
        free(text);
        krc_saved_point_free(&point);
    }
}

START_TEST(the_last_good_points_are_spared)
{
    add_points_of_two("gg gg tg gt gt dd tt tt");
    KEEPS(1, "x..x.x[]");
    ck_assert_uint_eq(retention.spared_count, 3);
    PASSES_ON_FAILURES(find_retention(1));
    add_points_of_two("gg g- gt gt");
    KEEPS(1, "..[]");
    add_points_of_two("gg gg gg gt");
    calls.reads = 0;
    KEEPS(1, "xx[]");
    ck_assert(retention.spared_count == 0 && calls.reads == 7);
    add_points_of_two("tg tg tg");
    KEEPS(1, "x[]");
}
END_TEST

START_TEST(a_topic_in_doubt_does_not_hold_the_window)
{
    add_points_of_two("gg gg gu gu gu");
    KEEPS(1, "x.x[]");
    add_points_of_two("gg gg gu gu gg");
    KEEPS(1, "x[xx]");
}
END_TEST

/* ---- Which offsets --------------------------------------------------------------------------- */

#define NEEDS_NOTHING INT64_MAX

static int64_t floor_of(size_t history)
{
    return krc_retention_floor(&retention, &histories[history]);
}

static void oldest_has_log(int32_t history, uint8_t id, int64_t start)
{
    krc_saved_point_free(&retention.oldest);
    add_log(&retention.oldest, 0, history, id, start);
}

static void oldest_has_deleted(uint8_t id)
{
    krc_saved_point_free(&retention.oldest);
    SUCCEEDS(krc_point_add_deleted(&retention.oldest, (struct krc_deleted_topic){"t", id_of(id)},
                                   &error));
}

START_TEST(the_lower_start_of_the_two_points_counts)
{
    add_partition(0);
    ck_assert_int_eq(floor_of(0), 0);
    oldest_has_log(1, 1, 20);
    ck_assert_int_eq(floor_of(0), 20);
    add_log(&retention.newest, 0, 1, 1, 30);
    ck_assert_int_eq(floor_of(0), 20);
    retention.newest.logs->start = 0;
    ck_assert_int_eq(floor_of(0), 0);
    oldest_has_deleted(1); /* and it has come back */
    ck_assert_int_eq(floor_of(0), 0);
}
END_TEST

static void add_point_with_start(int64_t id, int64_t time_ms, int64_t start)
{
    point_ids[point_count++] = id;
    put_point_as(krc_point_name(id).text, id, time_ms, start, NULL);
}

START_TEST(a_point_that_was_saved_late_keeps_its_records)
{
    add_partition(0);
    add_point_with_start(WEEK, WEEK, 30);
    add_point_with_start(WEEK + 1, WEEK, 30);
    KEEPS(WEEK, "[]");
    ck_assert_int_eq(retention.overtaken.id, 0);
    add_point_with_start(WEEK + 2, WEEK - 1, 20);
    calls.lists = calls.reads = 0;
    KEEPS(WEEK, "[.]");
    ck_assert_int_eq(retention.overtaken.id, WEEK + 2);
    mishap = (struct mishap){calls.lists + calls.reads, damage_newest_point};
    KEEPS(WEEK, "[.]");
    ck_assert_int_eq(retention.overtaken.id, 0);
    add_point_with_start(WEEK + 3, WEEK - 2, 10);
    add_point_with_start(WEEK + 4, WEEK + 4, 40);
    KEEPS(WEEK, "[...]");
    ck_assert_int_eq(floor_of(0), 0); /* no point is older than the period */
    add_point_with_start(WEEK + 5, WEEK + 5, 40);
    put_point_as(krc_point_name(WEEK).text, WEEK, WEEK - 1, 30, NULL);
    KEEPS(9, "[....]");
    ck_assert_int_eq(floor_of(0), 10);
    PASSES_ON_FAILURES(find_retention(WEEK));
}
END_TEST

START_TEST(a_truncated_log_goes_on_in_its_next_history)
{
    add_partition(0);
    add_history("t", 0, KRC_HISTORY_TRUNCATED, 1);
    oldest_has_log(1, 1, 20);
    ck_assert(floor_of(0) == 20 && floor_of(1) == 0);
    oldest_has_log(2, 1, 20);
    ck_assert(floor_of(0) == 20 && floor_of(1) == 20);
    ck_assert_int_eq(krc_point_floor(&retention.oldest, histories), 20);
    oldest_has_log(3, 1, 20);
    ck_assert(floor_of(0) == 0 && floor_of(1) == 0);
    oldest_has_log(2, 2, 20);
    ck_assert(floor_of(0) == 0 && floor_of(1) == 0);
    ck_assert_int_eq(krc_point_floor(&retention.oldest, histories), 0);
}
END_TEST

START_TEST(a_topic_is_needed_until_a_point_shows_its_successor)
{
    add_partition(0);
    add_history("t", 0, KRC_HISTORY_RECREATED, 2);
    add_history("t", 0, KRC_HISTORY_RECREATED, 0);
    ck_assert_int_eq(floor_of(0), 0);
    oldest_has_log(1, 1, -1);
    ck_assert_int_eq(floor_of(0), 0);
    oldest_has_log(2, 2, 20);
    ck_assert(floor_of(0) == NEEDS_NOTHING && floor_of(1) == 20 && floor_of(2) == 0);
    ck_assert_int_eq(krc_point_floor(&retention.oldest, histories), NEEDS_NOTHING);
    oldest_has_log(3, 0, 20);
    ck_assert(floor_of(0) == NEEDS_NOTHING && floor_of(1) == NEEDS_NOTHING);
    oldest_has_deleted(1);
    ck_assert(floor_of(0) == NEEDS_NOTHING && floor_of(1) == 0);
    oldest_has_deleted(2);
    ck_assert(floor_of(0) == NEEDS_NOTHING && floor_of(1) == NEEDS_NOTHING && floor_of(2) == 0);
    oldest_has_deleted(0);
    ck_assert(floor_of(0) == 0 && floor_of(1) == 0 && floor_of(2) == 0);
}
END_TEST

static bool is_spared(int64_t from, int64_t to)
{
    return krc_retention_spares(&retention, histories, (struct krc_offset_range){from, to});
}

START_TEST(a_spared_point_keeps_its_own_files_and_the_next)
{
    add_partition(0);
    add_partition(1);
    retention.spared = calloc(retention.spared_count = 1, sizeof *retention.spared);
    add_log(retention.spared, 0, 1, 1, 20);
    ck_assert(!is_spared(0, 20) && is_spared(0, 21) && is_spared(1000, 1001) &&
              !is_spared(1001, 1002));
    histories->policy = KRC_POLICY_COMPACT;
    ck_assert(!is_spared(0, 20) && is_spared(1001, 1002));
    ck_assert(!krc_retention_spares(&retention, &histories[1], (struct krc_offset_range){0, 1000}));
}
END_TEST

/* ---- Deleting files -------------------------------------------------------------------------- */

static struct krc_manifest_file *add_doomed(void)
{
    struct krc_manifest_file *f = expire(add_file(1));
    f->is_doomed = true;
    return f;
}

static int sweep(void)
{
    return krc_prune_sweep(&request, &manifest, &error);
}

/* "x": the file is gone, and the manifest knows it. */
static const char *swept_files(void)
{
    static char text[FILES_MAX];
    SUCCEEDS(sweep());
    for (size_t i = 0; i < manifest.file_count; i++) {
        ck_assert(has_name(files[i].row.name) == (files[i].storage != NULL));
        text[i] = files[i].storage == NULL ? 'x' : '.';
    }
    text[manifest.file_count] = '\0';
    return text;
}

START_TEST(only_files_that_are_chosen_and_recorded_are_deleted)
{
    add_partition(0);
    add_doomed();
    expire(add_file(1));
    add_file(1)->is_doomed = true;
    take_away(add_doomed(), KRC_ARCHIVED_MISSING);
    add_doomed();
    add_partition(1);
    add_doomed();
    SUCCEEDS(krc_options_select(options, "t", 0, &error));
    ck_assert_str_eq(swept_files(), "x..xx.");
    ck_assert(calls.removals == 2 && calls.lists == 0);
}
END_TEST

static struct {
    int count, result;
} flushes;

FAKE(int, krc_flush_parent, const char *path, krc_error *why)
{
    (void)path, (void)why;
    flushes.count++;
    return flushes.result;
}

START_TEST(each_directory_with_earlier_deletions_is_flushed_once)
{
    const struct krc_storage_ops *own = storage->ops;
    struct krc_storage_ops ops = *own;
    add_partition(0);
    take_away(add_doomed(), KRC_ARCHIVED_MISSING)->path = "a/1";
    take_away(add_doomed(), KRC_ARCHIVED_MISSING)->path = "b/2";
    take_away(add_doomed(), KRC_ARCHIVED_MISSING)->path = "b/3";
    take_away(add_doomed(), KRC_ARCHIVED_UNLISTED)->path = "c/4";
    take_away(add_file(1), KRC_ARCHIVED_MISSING)->path = "d/5";
    add_doomed()->path = "e/6";
    take_away(add_doomed(), KRC_ARCHIVED_MISSING)->path = "beyond the list/7";
    manifest.file_count--;
    storage->ops = &ops;
    ops.features |= KRC_HAS_PATHS;
    flushes.result = KRC_E_IO;
    ck_assert(sweep() == KRC_E_IO && calls.removals == 0);
    flushes.count = 0;
    flushes.result = KRC_E_NOT_FOUND;
    ck_assert(sweep() == KRC_OK && flushes.count == 2);
    ops.features ^= KRC_HAS_PATHS;
    ck_assert(sweep() == KRC_OK && flushes.count == 2);
    flushes.result = KRC_OK;
    storage->ops = own;
}
END_TEST

static void note_progress(void *arg, const struct krc_progress *progress)
{
    *(struct krc_progress *)arg = *progress;
    krc_config_set_interrupt(config, always_interrupts, NULL);
}

START_TEST(a_long_sweep_reports_and_can_be_interrupted)
{
    struct krc_progress progress;
    add_partition(0);
    while (manifest.file_count < FILES_MAX - 1)
        add_doomed();
    krc_options_set_progress(options, note_progress, &progress);
    ck_assert_int_eq(sweep(), KRC_E_INTERRUPTED);
    ck_assert(progress.done == (size_t)calls.removals && progress.total == manifest.file_count);
    krc_options_set_progress(options, NULL, NULL);
    krc_config_set_interrupt(config, NULL, NULL);
    ck_assert_ptr_null(strchr(swept_files(), '.'));
}
END_TEST

/* ---- Deleting commits ------------------------------------------------------------------------ */

enum { COMMITS = 8 };

static struct krc_manifest_history *add_to_journal(enum krc_history_cause cause)
{
    struct krc_manifest_history *h = add_history("t", 0, cause, 1);
    h->journal.summarised_from = 1;
    h->published_commit = COMMITS;
    return h;
}

static void begin_journal(void)
{
    begin_manifest();
    manifest.origin = KRC_FROM_JOURNAL;
    add_to_journal(KRC_HISTORY_FIRST);
}

static struct krc_manifest_file *in_commit(int64_t number, struct krc_manifest_file *f)
{
    f->span.last_commit = number;
    return f;
}

static int sweep_journal(void)
{
    for (int number = 1; number <= COMMITS; number++)
        put_text(krc_commit_name("t", 0, number).text, "");
    return sweep();
}

/* "x": the commit is deleted. */
static const char *swept_commits(void)
{
    static char text[COMMITS + 1];
    SUCCEEDS(sweep_journal());
    for (int number = 1; number <= COMMITS; number++)
        text[number - 1] = has_name(krc_commit_name("t", 0, number).text) ? '.' : 'x';
    return text;
}

#define SWEEPS(expected) ck_assert_str_eq(swept_commits(), expected)

START_TEST(a_commit_goes_with_its_files_or_those_of_the_next)
{
    begin_journal();
    in_commit(2, add_doomed());
    in_commit(4, add_doomed());
    in_commit(4, add_file(1));
    in_commit(6, add_doomed());
    in_commit(7, add_file(1));
    PASSES_ON_FAILURES(sweep_journal());
    SWEEPS(".x..xx..");
    histories->published_commit = 6;
    SWEEPS(".x..x...");
    histories->journal.summarised_from = 2;
    SWEEPS("....x...");
    histories->journal.summarised_from = 0;
    SWEEPS("........");
}
END_TEST

START_TEST(the_first_commit_goes_only_if_it_may_carry_records)
{
    begin_journal();
    in_commit(1, add_file(1));
    SWEEPS("........");
    ck_assert_int_eq(calls.lists, 0);
    expire(files)->is_doomed = true;
    SWEEPS("........");
    manifest.settings.is_compressed = true;
    SWEEPS("x.......");
    histories->published_commit = 0;
    SWEEPS("........");
    histories->published_commit = COMMITS;
    manifest.settings.has_segments = false;
    SWEEPS("........");
}
END_TEST

START_TEST(files_that_were_not_looked_up_keep_their_commits)
{
    begin_journal();
    in_commit(3, take_away(expire(add_file(1)), KRC_ARCHIVED_SKIPPED));
    in_commit(5, take_away(expire(add_file(1)), KRC_ARCHIVED_UNLISTED));
    SWEEPS("...xx...");
}
END_TEST

START_TEST(a_commit_may_have_the_first_files_of_the_next_history)
{
    begin_journal();
    in_commit(3, add_doomed());
    add_to_journal(KRC_HISTORY_TRUNCATED);
    struct krc_manifest_file *next = in_commit(5, add_file(1));
    next->span.commits = 2;
    SWEEPS(".xx.....");
    take_away(next, KRC_ARCHIVED_UNLISTED);
    SWEEPS("........");
    next->span.commits = 1;
    SWEEPS(".xx.....");
    next->span.commits = 2;
    expire(next);
    calls.lists = 0;
    SWEEPS(".xxxx...");
    ck_assert_int_eq(calls.lists, 1);

    begin_journal();
    in_commit(3, add_doomed());
    in_commit(5, take_away(add_file(1), KRC_ARCHIVED_SKIPPED))->span.commits = 2;
    SWEEPS(".xx.....");
}
END_TEST

START_TEST(the_files_of_another_partition_do_not_count)
{
    begin_journal();
    in_commit(3, add_doomed());
    add_history("t", 1, KRC_HISTORY_FIRST, 1);
    add_history("t", 1, KRC_HISTORY_RECREATED, 2);
    in_commit(3, take_away(add_file(1), KRC_ARCHIVED_SKIPPED))->span.commits = 2;
    SWEEPS(".xx.....");
}
END_TEST

/* ---- Joining rows ---------------------------------------------------------------------------- */

static int print_row(void *text, const struct krc_stored_file *row, krc_error *e)
{
    (void)e;
    krc_build(text, "%d-%d ", (int)row->first_offset, (int)row->last_offset);
    return 0;
}

static void make_store(bool is_archive)
{
    static char path[4096];
    struct krc_store *store;
    tempdir_make();
    snprintf(path, sizeof path, "%s", tempdir_path(KRC_STORE_NAME));
    manifest.path = path;
    manifest.is_own_store = true;
    SUCCEEDS(krc_store_open(&store, path, KRC_STORE_CREATE, &error));
    SUCCEEDS(krc_store_begin(store, &error));
    if (is_archive)
        SUCCEEDS(krc_store_make_archive(store, &error));
    for (size_t i = 0; is_archive && i < manifest.file_count; i++)
        SUCCEEDS(krc_store_put_file(store, &files[i].row, &error));
    SUCCEEDS(krc_store_commit(store, &error));
    krc_store_close(store);
}

static void check_joined_rows(const char *expected)
{
    struct krc_store *store;
    struct krc_strbuf text = {0};
    SUCCEEDS(krc_prune_rows(&request, &manifest, &error));
    SUCCEEDS(krc_store_open(&store, manifest.path, KRC_STORE_READ_ONLY, &error));
    SUCCEEDS(krc_store_each_file(store, print_row, &text, &error));
    krc_store_close(store);
    ck_assert_str_eq(krc_built(&text), expected);
    krc_strbuf_free(&text);
}

/* "x": it has expired and is gone, "e": it is still there, "m": it is missing. */
static void add_files(const char *fates)
{
    for (; *fates != '\0'; fates++) {
        struct krc_manifest_file *f = add_file(1);
        if (*fates != 'm')
            expire(f);
        if (*fates != 'e')
            take_away(f, KRC_ARCHIVED_MISSING);
    }
}

START_TEST(rows_of_deleted_files_are_joined_except_the_last)
{
    add_partition(0);
    add_files("xxxexxmxxx");
    add_partition(1);
    add_files("exx");
    make_store(true);
    check_joined_rows("0-29 30-39 40-59 60-69 70-89 90-99 0-9 10-19 20-29 ");
    tempdir_remove();
    ck_assert_int_eq(krc_prune_rows(&request, &manifest, &error), KRC_E_NOT_FOUND);
    manifest.is_own_store = false;
    SUCCEEDS(krc_prune_rows(&request, &manifest, &error));
    manifest.is_own_store = true;
    manifest.origin = KRC_FROM_NAMES;
    SUCCEEDS(krc_prune_rows(&request, &manifest, &error));
}
END_TEST

START_TEST(one_range_has_to_explain_a_joined_row)
{
    add_partition(0);
    add_files("mmmmm");
    SUCCEEDS(krc_expired_add(&histories->expired, 0, 5, 10, &error));
    SUCCEEDS(krc_expired_add(&histories->expired, 10, 30, 40, &error));
    make_store(true);
    check_joined_rows("0-9 10-29 30-39 40-49 ");
    tempdir_remove();
    make_store(false); /* of an earlier release */
    SUCCEEDS(krc_prune_rows(&request, &manifest, &error));
    tempdir_remove();
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_proven_point_before_the_window_stays,
                                  without_one_the_window_begins_with_its_oldest_point,
                                  a_clock_that_jumps_ages_points_by_a_week_at_most,
                                  a_point_is_read_for_its_time_only_if_its_id_may_be_ahead,
                                  a_point_counts_only_if_all_of_it_can_be_read,
                                  the_lower_start_of_the_two_points_counts,
                                  a_point_that_was_saved_late_keeps_its_records,
                                  a_truncated_log_goes_on_in_its_next_history,
                                  a_topic_is_needed_until_a_point_shows_its_successor,
                                  a_spared_point_keeps_its_own_files_and_the_next,
                                  the_last_good_points_are_spared,
                                  a_topic_in_doubt_does_not_hold_the_window,
                                  only_files_that_are_chosen_and_recorded_are_deleted,
                                  each_directory_with_earlier_deletions_is_flushed_once,
                                  a_long_sweep_reports_and_can_be_interrupted,
                                  a_commit_goes_with_its_files_or_those_of_the_next,
                                  the_first_commit_goes_only_if_it_may_carry_records,
                                  files_that_were_not_looked_up_keep_their_commits,
                                  a_commit_may_have_the_first_files_of_the_next_history,
                                  the_files_of_another_partition_do_not_count,
                                  rows_of_deleted_files_are_joined_except_the_last,
                                  one_range_has_to_explain_a_joined_row};
    return run_tests("prune/expiring", tests, sizeof tests / sizeof *tests, begin_request,
                     end_request);
}
