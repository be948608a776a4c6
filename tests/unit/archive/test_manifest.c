/*
 * What a manifest says of its files, what it leaves out, and what a directory has beyond its store.
 */
#include "archive/left_out.h"
#include "base/findings/findings.h"
#include "store_tables/snapshot.h"
#include "tests/support/build.h"
#include "tests/unit/archive/made_up.h"
#include "store_tables/sinks.h"

static struct krc_store *store;
static struct krc_surplus_search search;

static void set(const char *name, const char *value)
{
    SUCCEEDS(krc_store_begin(store, &error));
    SUCCEEDS(krc_store_set_setting(store, name, value, &error));
    SUCCEEDS(krc_store_commit(store, &error));
}

static void setup(void)
{
    open_watched();
    begin_manifest();
    SUCCEEDS(krc_store_open_in_memory(&store, "store", &error));
    set("format", "segment");
}

static void teardown(void)
{
    krc_surplus_free(&search);
    krc_store_close(store);
    end_manifest();
}

static void list_storage(void)
{
    krc_listing_free(&manifest.listing);
    manifest.listing = (struct krc_listing){.prefix = ""};
    SUCCEEDS(memory_ops.list(storage, &manifest.listing, &error));
    krc_listing_sort(&manifest.listing);
}

#define CHECK_HAS(text, part) ck_assert_msg(strstr(text, part) != NULL, "%s", text)

/* ---- Histories and files --------------------------------------------------------------------- */

START_TEST(a_history_is_found_by_its_number_or_as_the_newest)
{
    ck_assert_ptr_null(krc_manifest_find(&(struct krc_manifest){0}, "t", 0, 1));
    add_history("s", 2, KRC_HISTORY_FIRST, 1);
    add_partition(0);
    add_history("t", 0, KRC_HISTORY_RECREATED, 2)->number = 3;
    add_partition(2);
    add_history("u", 0, KRC_HISTORY_FIRST, 1);
    ck_assert_uint_eq(krc_manifest_count_up_to(&manifest, "a", 0, 1), 0);
    for (struct krc_manifest_history *h = histories; h < histories + manifest.history_count; h++) {
        ck_assert_ptr_eq(krc_manifest_find(&manifest, h->topic, h->partition, h->number), h);
        ck_assert_ptr_eq(krc_manifest_find(&manifest, h->topic, h->partition, INT32_MAX),
                         h + !h->is_newest);
        ck_assert_ptr_null(krc_manifest_find(&manifest, h->topic, h->partition, 2));
        ck_assert_ptr_null(krc_manifest_find(&manifest, h->topic, 1, INT32_MAX));
    }
}
END_TEST

START_TEST(a_log_goes_on_through_its_truncations)
{
    add_partition(0);
    add_history("t", 0, KRC_HISTORY_TRUNCATED, 1)->account.from = 5;
    add_history("t", 0, KRC_HISTORY_TRUNCATED, 1)->account.from = 7;
    add_history("t", 0, KRC_HISTORY_RECREATED, 2);
    for (int i = 0; i < 4; i++) {
        ck_assert_ptr_eq(krc_first_of_log(&histories[i]), &histories[i < 3 ? 0 : 3]);
        ck_assert_ptr_eq(krc_last_of_log(&histories[i]), &histories[i < 3 ? 2 : 3]);
    }
    ck_assert_int_eq(krc_history_kept_until(&histories[0], &histories[2]), 5);
    ck_assert_int_eq(krc_history_kept_until(&histories[1], &histories[2]), 7);
    ck_assert_int_eq(krc_history_kept_until(&histories[2], &histories[2]), KRC_NO_END);
}
END_TEST

START_TEST(a_segment_reaches_to_the_next_file)
{
    const struct krc_manifest_history *h = add_partition(0);
    add_file(1)->row.last_offset = 0;
    add_file(1)->row.last_offset = -1;
    ck_assert(krc_range_of_file(h, 0).to == 10 && krc_range_of_file(h, 1).from == 10);
    files->state = KRC_ARCHIVED_UNLISTED;
    ck_assert_int_eq(krc_range_of_file(h, 0).to, 1);
    files->state = KRC_ARCHIVED_PRESENT;
    manifest.settings.has_segments = false;
    ck_assert(krc_range_of_file(h, 0).to == 1 && krc_range_of_file(h, 1).to == 20);
}
END_TEST

START_TEST(a_stand_in_has_expired_only_with_all_its_files)
{
    struct krc_manifest_history *h = add_partition(0);
    add_file(1);
    SUCCEEDS(krc_expired_add(&h->expired, 0, 9, 10, &error));
    ck_assert(krc_file_has_expired(h, files));
    ck_assert(!krc_file_has_expired(h, take_away(files, KRC_ARCHIVED_SKIPPED)));
    ck_assert(krc_file_has_expired(h, expire(files)));
}
END_TEST

START_TEST(a_file_says_what_it_lacks)
{
    const char *path;
    add_partition(0);
    ck_assert_ptr_null(krc_file_lack(add_file(1)));
    ck_assert(strcmp(files->path, "memory/f0") == 0 && strcmp(files->name, "f0") == 0);
    SUCCEEDS(krc_manifest_path(&manifest, NULL, "f0", &path, &error));
    ck_assert_str_eq(path, "f0");
    put_content(files, FILE_TEXT, strlen(FILE_TEXT) - 1);
    CHECK_HAS(krc_file_lack(files), "truncated");
    CHECK_HAS(krc_file_lack(take_away(files, KRC_ARCHIVED_SKIPPED)), "not looked up");
    CHECK_HAS(krc_file_lack(take_away(files, KRC_ARCHIVED_STAGED)), "not published");
    manifest.origin = KRC_FROM_JOURNAL;
    CHECK_HAS(krc_file_lack(files), "its commit has a copy");
    ck_assert_str_eq(krc_file_lack(take_away(files, KRC_ARCHIVED_MISSING)), "is missing");
    files->row.is_finished = false;
    CHECK_HAS(krc_file_lack(take_away(files, KRC_ARCHIVED_STAGED)), "not published");
}
END_TEST

/* "": it is readable. */
static const char *objection_to(struct krc_archive_settings settings, bool reads_committed)
{
    manifest.settings = settings;
    return krc_manifest_check_readable(&manifest, reads_committed, &error) < 0 ? error.message : "";
}

START_TEST(only_segments_and_plain_lines_give_records_back)
{
    struct krc_archive_settings lines = {"jsonl", .has_lines = true};
    ck_assert_str_eq(objection_to((struct krc_archive_settings){.has_segments = true}, true), "");
    CHECK_HAS(objection_to((struct krc_archive_settings){.format = "raw"}, false), "--format raw,");
    ck_assert_str_eq(objection_to(lines, false), "");
    CHECK_HAS(objection_to(lines, true), "read_uncommitted");
    lines.is_committed = true;
    ck_assert_str_eq(objection_to(lines, true), "");
    lines.is_decoded = true;
    CHECK_HAS(objection_to(lines, true), "--decode,");
}
END_TEST

START_TEST(a_manifest_frees_what_its_histories_have)
{
    struct krc_manifest *m = calloc(1, sizeof *m);
    m->histories = calloc(m->history_count = 2, sizeof *m->histories);
    for (size_t i = 0; i < m->history_count; i++)
        SUCCEEDS(krc_expired_add(&m->histories[i].expired, 0, 1, 1, &error));
    krc_manifest_close(m);
    krc_manifest_close(NULL);
}
END_TEST

/* ---- What is left out ------------------------------------------------------------------------ */

#define SEGMENT(stem, offset) stem "/000000000000000000" #offset ".log"
#define ASIDE(name) KRC_ASIDE "1/" name

/* Why t-0 leaves out a file of this name and text; "": it does not. */
static const char *reason_for(const char *name, const char *text)
{
    static const char *const words[] = {"expired", "aside", "unknown"};
    histories->stray = NULL;
    memset(histories->left_out, 0, sizeof histories->left_out);
    put_text(name, text);
    list_storage();
    SUCCEEDS(krc_manifest_find_left_out(&manifest, store, &search, &error));
    remove_name(name);
    for (size_t why = 0; why < KRC_LEFT_REASONS; why++)
        if (histories->left_out[why].count > 0 && strcmp(histories->left_out[why].first, name) == 0)
            return words[why];
    return histories->stray != NULL ? "stray" : "";
}

#define LEAVES_OUT(name, why) ck_assert_str_eq(reason_for(name, FILE_TEXT), why)

static void add_three_files(void)
{
    add_partition(0);
    while (manifest.file_count < 3)
        add_file(1);
}

START_TEST(a_file_is_found_among_any_number_of_rows)
{
    char name[64];
    add_partition(0);
    SUCCEEDS(krc_expired_add(&histories->expired, 0, 1000, 1000, &error));
    for (int count = 1; count < 10; count++) {
        add_file(1)[1].row.first_offset = OFFSETS_PER_FILE * count;
        for (int i = 0; i <= count; i++) {
            sprintf(name, "t-0/%020d.log", OFFSETS_PER_FILE * i);
            LEAVES_OUT(name, i < count ? "" : "expired");
        }
    }
}
END_TEST

START_TEST(a_file_without_a_row_is_noted)
{
    add_partition(0);
    add_file(1)->row.first_offset = 6;
    LEAVES_OUT(SEGMENT("t-0", 00), "unknown");
    histories->files++;
    histories->file_count = 0;
    LEAVES_OUT(SEGMENT("t-0", 00), "");
    begin_manifest();
    add_three_files();
    LEAVES_OUT(SEGMENT("t-0", 00), "");
    LEAVES_OUT(SEGMENT("t-0", 10), "");
    LEAVES_OUT(SEGMENT("t-0", 19), "unknown");
    LEAVES_OUT(SEGMENT("t-0", 30), "");
    LEAVES_OUT(SEGMENT("t-1", 05), "");
    LEAVES_OUT(SEGMENT("t-0", 05) ".bak", "");
    manifest.settings.is_shared = true;
    LEAVES_OUT(SEGMENT("t-0", 05), "");
    manifest.settings.is_shared = false;
    manifest.origin = KRC_FROM_JOURNAL;
    LEAVES_OUT(SEGMENT("t-0", 05), "");
    expire(files);
    LEAVES_OUT(SEGMENT("t-0", 05), "expired");
    LEAVES_OUT(SEGMENT("t-0", 00), "");

    set("format", "jsonl");
    set("rotation", "none");
    LEAVES_OUT("t-0.00000000000000000005.jsonl", "expired");
    manifest.origin = KRC_FROM_STORE;
    LEAVES_OUT("t-0.00000000000000000005.jsonl", "");
    LEAVES_OUT("t-0.jsonl", "");
}
END_TEST

START_TEST(what_was_set_aside_is_a_stray_until_it_is_read_again)
{
    add_three_files();
    LEAVES_OUT(ASIDE(SEGMENT("t-0", 29)), "aside");
    LEAVES_OUT(ASIDE(SEGMENT("t-0", 30)), "stray");
    LEAVES_OUT(ASIDE(SEGMENT("t-0.h2", 00)), "stray");
    LEAVES_OUT(ASIDE("notes"), "");
    LEAVES_OUT(KRC_ASIDE "notes", "");
    LEAVES_OUT("_krc/other/1/" SEGMENT("t-0", 30), "");
    ck_assert_str_eq(reason_for(ASIDE(SEGMENT("t-0", 20)), FILE_TEXT "+"), "aside");
    files[0].row.is_finished = files[2].row.is_finished = false;
    ck_assert_str_eq(reason_for(ASIDE(SEGMENT("t-0", 20)), FILE_TEXT "+"), "stray");
    ck_assert_str_eq(reason_for(ASIDE(SEGMENT("t-0", 00)), FILE_TEXT "+"), "aside");
    LEAVES_OUT(ASIDE(SEGMENT("t-0", 20)), "aside");
}
END_TEST

START_TEST(only_committed_records_make_a_surplus_a_stray)
{
    add_partition(0);
    search.list = calloc(search.count = 1, sizeof *search.list);
    *search.list = (struct krc_surplus){"f", krc_file_id_of("t", 0, 1, 0), .has_records = true};
    LEAVES_OUT("f", "");
    search.list->origin = KRC_SURPLUS_COMMITTED;
    LEAVES_OUT("f", "stray");
    ck_assert_str_eq(histories->stray, "f");
    search.list->committed = 1;
    LEAVES_OUT("f", "stray");
    ck_assert_str_eq(histories->stray, "the end of f");
    search.list->has_records = false;
    LEAVES_OUT("f", "");
}
END_TEST

START_TEST(each_reason_is_one_finding_with_its_first_file)
{
    struct krc_findings findings = {0};
    add_three_files();
    SUCCEEDS(krc_report_left_out(histories, &findings, &error));
    ck_assert_uint_eq(findings.count, 0);
    expire(files);
    put_text(SEGMENT("t-0", 01), "");
    put_text(SEGMENT("t-0", 02), "");
    put_text("t-0/00000000000000000003.bak", "");
    LEAVES_OUT(SEGMENT("t-0", 15), "unknown");
    SUCCEEDS(krc_report_left_out(histories, &findings, &error));
    ck_assert_uint_eq(findings.count, 2);
    CHECK_HAS(findings.list[0]->message,
              "2 files are present but left out, such as memory/" SEGMENT("t-0", 01) ": a prune");
    /* Only files that no prune has recorded put the archive in doubt. */
    ck_assert_str_eq(findings.list[0]->name, "note");
    ck_assert_str_eq(findings.list[1]->name, "archive-unproven");
    krc_findings_clear(&findings);
}
END_TEST

/* ---- Surpluses ------------------------------------------------------------------------------- */

static void commit_up_to(int32_t history, int64_t file_offset, int64_t length)
{
    const struct krc_stored_sink sink = {history, file_offset, length, -1};
    SUCCEEDS(krc_store_begin(store, &error));
    SUCCEEDS(krc_store_put_sink(store, "t", 0, &sink, &error));
    SUCCEEDS(krc_store_commit(store, &error));
}

static void put_lock_note(struct krc_lock_note lock_note)
{
    struct krc_strbuf lines = {0}, text = {0};
    krc_lock_note_print(&lock_note, &lines);
    krc_build(&text, "1\n%s", krc_built(&lines));
    put_text(KRC_LOCK_NAME, krc_built(&text));
    krc_strbuf_free(&lines);
    krc_strbuf_free(&text);
}

#define RUNNING ((struct krc_lock_note){.state = KRC_LOCK_NOTE_RUNNING})
#define AHEAD \
    ((struct krc_lock_note){KRC_LOCK_NOTE_RUNNING, .newest = krc_file_id_of("t", 0, 9, 0)})

/* After the text `start`, "m" is a marker and "r" a record at `offset`.  "-" cuts off the last byte, and
 * "?" spoils the magic byte of a first batch. */
static void put_segment(const char *name, const char *start, const char *parts, int64_t offset)
{
    struct krc_buffer bytes = {0};
    build_append(&bytes, start, strlen(start));
    for (; *parts != '\0'; parts++)
        if (*parts == 'm')
            build_marker(&bytes, offset, 7, 0, 1);
        else if (*parts == 'r')
            build_plain_batch(&bytes, &(struct build_batch){.base_offset = offset}, 1);
        else if (*parts == '?')
            bytes.data[16] = 9;
        else
            bytes.len--;
    put_data(name, bytes.data, bytes.len);
    krc_buffer_free(&bytes);
}

static int find_surpluses(void)
{
    krc_surplus_free(&search);
    list_storage();
    search = (struct krc_surplus_search){storage, .listing = &manifest.listing};
    KRC_TRY(krc_surplus_read_evidence(&search, &error));
    return krc_surplus_find(&search, store, &error);
}

/* For each one: the bytes before it, its origin, and "+" if it has records. */
static const char *surpluses(void)
{
    static const char *const origins[] = {"crash", "doubt", "committed"};
    static char text[256];
    int len = 0;
    SUCCEEDS(find_surpluses());
    text[0] = '\0';
    for (const struct krc_surplus *x = search.list; x != search.list + search.count; x++)
        len += sprintf(text + len, "%s%d:%s%s", len > 0 ? " " : "", (int)x->committed,
                       origins[x->origin], x->has_records ? "+" : "");
    return text;
}

#define FINDS(expected) ck_assert_str_eq(surpluses(), expected)

START_TEST(end_markers_are_no_surplus)
{
    static const char *const rows[][2] = {
        {"", ""}, {"mm", ""}, {"mr", "4:doubt+"}, {"mm-", "4:doubt"}, {"r-", "4:doubt"}};
    commit_up_to(1, 10, 4);
    put_segment(SEGMENT("t-0", 00), FILE_TEXT, "r", 0);
    put_text("t-0/notes", "");
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        put_segment(SEGMENT("t-0", 10), FILE_TEXT, rows[i][0], 20);
        FINDS(rows[i][1]);
    }
    PASSES_ON_FAILURES(find_surpluses());
    put_text(SEGMENT("t-0", 10), FILE_TEXT "?");
    FINDS("4:doubt");
    put_text(SEGMENT("t-0", 10), FILE_TEXT "this text is not the header of any batch");
    FINDS("4:doubt");
    commit_up_to(2, 10, 0);
    calls.reads = 0;
    FINDS("");
    ck_assert_int_eq(calls.reads, 0);
    put_text(SEGMENT("t-0.h2", 20), "");
    FINDS("");
    put_segment(SEGMENT("t-0.h2", 20), "", "m", 20);
    put_segment(SEGMENT("t-1", 00), "", "r?", 0);
    FINDS("0:doubt 0:doubt");
}
END_TEST

static void empty_the_segment(void)
{
    put_text(SEGMENT("t-0", 00), "");
}

START_TEST(the_lock_note_tells_a_crash_from_an_old_store)
{
    put_segment(SEGMENT("t-0", 00), "", "r", 0);
    FINDS("0:doubt+");
    mishap = (struct mishap){1, empty_the_segment}; /* a replay has taken it back */
    FINDS("");
    put_segment(SEGMENT("t-0", 00), "", "r", 0);
    put_lock_note(RUNNING);
    FINDS("0:crash+");
    put_lock_note((struct krc_lock_note){.state = KRC_LOCK_NOTE_ENDED});
    FINDS("0:committed+");
    put_lock_note(AHEAD);
    FINDS("0:committed+");
}
END_TEST

START_TEST(a_crash_leaves_one_surplus_in_a_partition)
{
    put_lock_note(RUNNING);
    put_segment(SEGMENT("s-1", 00), "", "r", 0);
    put_segment(SEGMENT("t-1", 00), "", "r", 0);
    put_segment(SEGMENT("t-2", 00), "", "r", 0);
    FINDS("0:crash+ 0:crash+ 0:crash+");
    remove_name(SEGMENT("s-1", 00));
    remove_name(SEGMENT("t-2", 00));
    put_segment(SEGMENT("t-1", 10), "", "r", 10);
    FINDS("0:committed+ 0:committed+");
    set("join", "yes");
    FINDS("0:crash+ 0:crash+");
}
END_TEST

START_TEST(the_checkpoint_tells_how_far_the_last_run_has_come)
{
    put_text("cleaner-offset-checkpoint", "0\n1\nt 0 20\n");
    put_segment(SEGMENT("t-0", 00), "", "r", 19);
    FINDS("0:committed+");
    put_segment(SEGMENT("t-0", 00), "", "m", 19);
    FINDS("0:doubt");
    put_segment(SEGMENT("t-0", 00), "", "r", 20);
    FINDS("0:doubt+");
    put_text("cleaner-offset-checkpoint", "0\n0\n");
    FINDS("0:committed+");
    put_lock_note(RUNNING);
    FINDS("0:crash+");
    remove_name(KRC_LOCK_NAME);
    commit_up_to(1, -1, 0);
    FINDS("0:doubt+");
    remove_name(SEGMENT("t-0", 00));
    put_text("cleaner-offset-checkpoint", "0\n1\nt 0 20\n");
    put_segment(SEGMENT("t-0.h2", 00), "", "r", 0);
    FINDS("0:doubt+");
}
END_TEST

START_TEST(other_formats_have_records_if_they_begin_like_some)
{
    static const char *const rows[][2] = {{FILE_TEXT, ""},
                                          {FILE_TEXT "{\"topic\":1}\n", "4:doubt+"},
                                          {FILE_TEXT "{\"topic\":1}", "4:doubt"},
                                          {FILE_TEXT "{\"other\":1}\n", "4:doubt"},
                                          {FILE_TEXT "\n", "4:doubt"}};
    char long_line[5000];
    set("format", "jsonl");
    set("rotation", "none");
    commit_up_to(1, 7, 4);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        put_text("t-0.jsonl", rows[i][0]);
        FINDS(rows[i][1]);
    }
    sprintf(long_line, FILE_TEXT "{\"topic\":%04900d", 0);
    put_text("t-0.jsonl", long_line);
    FINDS("4:doubt+");
    set("compression", "gzip");
    put_text("t-0.jsonl.gz", FILE_TEXT "\x1f\x8b");
    FINDS("4:doubt");
    put_text("t-0.jsonl.gz", FILE_TEXT "\x1f\x8b\x08");
    FINDS("4:doubt+");
}
END_TEST

#define PARQUET(offset) "t-0.000000000000000000" #offset ".parquet"

static void remove_the_parquet_file(void)
{
    remove_name("t/" PARQUET(20));
}

START_TEST(a_whole_file_appears_only_after_its_commit)
{
    set("format", "parquet");
    commit_up_to(1, 10, 4);
    put_text("t/" PARQUET(10), "PAR1...");
    put_text(PARQUET(30) KRC_STAGED, "PAR1...");
    put_text("t/" PARQUET(40) KRC_STAGED, "PAR1...");
    put_text("notes" KRC_STAGED, "PAR1...");
    FINDS("");
    put_text("t/" PARQUET(20), "PAR1...");
    FINDS("0:committed+");
    mishap = (struct mishap){1, remove_the_parquet_file};
    FINDS("");
    put_lock_note(AHEAD);
    FINDS("0:committed+");
    ck_assert_str_eq(search.list->name, PARQUET(30) KRC_STAGED);
    set("format", "jsonl");
    put_text("t-0.00000000000000000030.jsonl" KRC_STAGED, "...");
    FINDS("");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_history_is_found_by_its_number_or_as_the_newest,
                                  a_log_goes_on_through_its_truncations,
                                  a_segment_reaches_to_the_next_file,
                                  a_stand_in_has_expired_only_with_all_its_files,
                                  a_file_says_what_it_lacks,
                                  only_segments_and_plain_lines_give_records_back,
                                  a_manifest_frees_what_its_histories_have,
                                  a_file_is_found_among_any_number_of_rows,
                                  a_file_without_a_row_is_noted,
                                  what_was_set_aside_is_a_stray_until_it_is_read_again,
                                  only_committed_records_make_a_surplus_a_stray,
                                  each_reason_is_one_finding_with_its_first_file,
                                  end_markers_are_no_surplus,
                                  the_lock_note_tells_a_crash_from_an_old_store,
                                  a_crash_leaves_one_surplus_in_a_partition,
                                  the_checkpoint_tells_how_far_the_last_run_has_come,
                                  other_formats_have_records_if_they_begin_like_some,
                                  a_whole_file_appears_only_after_its_commit};
    return run_tests("archive/manifest", tests, sizeof tests / sizeof *tests, setup, teardown);
}
