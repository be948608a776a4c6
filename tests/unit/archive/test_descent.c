/*
 * Which files of a journal a scope looks up, and what stands for the others.
 */
#include "archive/descent.h"
#include "tests/unit/archive/made_up.h"

static struct krc_commit_object writer;
static struct krc_manifest_scope scope;

static void setup(void)
{
    open_watched();
    begin_manifest();
    manifest.files = NULL;
    add_partition(0);
    writer = krc_no_commit(storage, "t", 0);
    scope = KRC_ALL_FILES;
}

static void teardown(void)
{
    free(manifest.files);
    krc_commit_free(&writer);
    end_manifest();
}

static struct krc_manifest_history *newest_history(void)
{
    return &histories[manifest.history_count - 1];
}

/* ---- Writing a journal ----------------------------------------------------------------------- */

static void add_row(int64_t records, int64_t min_ms, int64_t max_ms, const char *more)
{
    struct krc_manifest_history *h = newest_history();
    const struct krc_file_id id = krc_file_id_of("t", 0, h->number, h->account.to);
    const struct krc_stored_file row = {.history = h->number,
                                        id.first_offset,
                                        id.first_offset + OFFSETS_PER_FILE - 1,
                                        .records = records,
                                        .min_time_ms = min_ms,
                                        max_ms};
    char name[KRC_FILE_NAME_MAX];
    krc_format_file_name(&(struct krc_naming){.pattern = KRC_STEM_DIRECTORY}, &id, name);
    krc_commit_begin_file(&writer.files, &row);
    krc_build(&writer.files, "\"name\":\"%s\"%s}", name, more);
    h->account.to += OFFSETS_PER_FILE;
}

/* The time of a record is its offset. */
static void add_plain_row(const char *more)
{
    int64_t offset = newest_history()->account.to;
    add_row(OFFSETS_PER_FILE, offset, offset + OFFSETS_PER_FILE - 1, more);
}

static void commit(void)
{
    SUCCEEDS(krc_commit_append(&writer, KRC_FILES_PUBLISHED, &error));
    SUCCEEDS(krc_commit_summarise(&writer, &error));
}

static void commit_files(int count)
{
    while (count-- > 0) {
        add_plain_row("");
        commit();
    }
}

static void remove_commit(int64_t number)
{
    remove_name(krc_commit_name("t", 0, number).text);
}

/* As version 1 has written it, without a summary. */
static void put_old_commit(bool has_file, enum krc_files_state state)
{
    struct krc_strbuf head = {0}, rest = {0};
    if (has_file)
        add_plain_row("");
    writer.number++;
    writer.published = state == KRC_FILES_PUBLISHED ? writer.number : writer.published;
    krc_build(&head, "\"number\":%d,\"published\":%d,\"owner\":\"a\"", (int)writer.number,
              (int)writer.published);
    krc_build(&rest, "[%s]\n{\"files\":[{}],\"histories\":[{\"history\":1,\"to_offset\":%d}]}\n",
              krc_built(&writer.files), (int)histories->account.to);
    SUCCEEDS(krc_sealed_put(storage, krc_commit_name("t", 0, writer.number).text, &head,
                            krc_built(&rest), KRC_REPLACE, &error));
    krc_strbuf_free(&head);
    krc_strbuf_free(&rest);
    if (state == KRC_FILES_PUBLISHED)
        krc_commit_free(&writer);
}

/* Commits 3 and following have one file each. */
static void put_old_commits(int count)
{
    while (writer.number < count)
        put_old_commit(writer.number >= 2, KRC_FILES_PUBLISHED);
}

/* ---- Reading it ------------------------------------------------------------------------------ */

static int descend(void)
{
    struct krc_commit_object *list = malloc(sizeof *list);
    *list = krc_no_commit(storage, "t", 0);
    manifest.scope = scope;
    manifest.file_count = 0;
    int rc = krc_commit_read_newest(list, &error);
    if (rc >= 0)
        rc =
            krc_manifest_descend(&manifest, &(struct krc_newest_commits){list, .count = 1}, &error);
    krc_commit_free(list);
    free(list);
    return rc;
}

/* A file is its first offset; [FROM-TO] is skipped, and (FROM-TO) has no commits any more. */
static const char *printed_files(void)
{
    static char text[1024];
    int len = 0;
    for (size_t i = 0; i < manifest.file_count; i++) {
        const struct krc_manifest_file *f = &manifest.files[i];
        const char *brackets = f->state == KRC_ARCHIVED_SKIPPED ? "[]" : "()";
        int from = (int)f->row.first_offset, to = (int)f->row.last_offset + 1;
        if (krc_is_stand_in(f))
            len += sprintf(text + len, " %c%d-%d%c", brackets[0], from, to, brackets[1]);
        else
            len += sprintf(text + len, " %d%s", from, f->state == KRC_ARCHIVED_STAGED ? "?" : "");
    }
    return len > 0 ? text + 1 : "";
}

#define LISTS(expected)                              \
    do {                                             \
        SUCCEEDS(descend());                         \
        ck_assert_str_eq(printed_files(), expected); \
    } while (0)

#define ALL_NINE "0 10 20 30 40 50 60 70 80"
#define UP_TO_40 "0 10 20 30 [40-60] [60-70] 70 80"

static bool selects_first(const void *first, const char *topic, int32_t partition)
{
    (void)topic;
    return partition == *(const int32_t *)first;
}

static int64_t until_in(const void *bound, const struct krc_manifest_history *h)
{
    (void)h;
    return *(const int64_t *)bound;
}

static int64_t from_in(void *start, const struct krc_manifest_history *h)
{
    return until_in(start, h);
}

START_TEST(only_the_offsets_of_the_scope_are_looked_up)
{
    LISTS("");
    commit_files(9);
    calls.reads = 0;
    LISTS(ALL_NINE);
    ck_assert_int_eq(calls.reads, 9);
    PASSES_ON_FAILURES(descend());
    scope.offsets = (struct krc_offset_range){30, 40};
    LISTS("[0-20] [20-30] 30 [40-60] [60-70] 70 80");
    manifest.scope = KRC_ALL_FILES;
    SUCCEEDS(krc_manifest_descend(&manifest, NULL, &error));
    ck_assert_str_eq(printed_files(), ALL_NINE);

    scope = KRC_ALL_FILES;
    scope.until_in = until_in;
    scope.bounds = &(int64_t){40};
    LISTS(UP_TO_40);
    scope.selects = selects_first;
    scope.selection = &(int32_t){0};
    LISTS(UP_TO_40);
    scope.selection = &(int32_t){1};
    LISTS("[0-80] 80");

    scope = KRC_ALL_FILES;
    scope.from_in = from_in;
    scope.starts = &(int64_t){30};
    LISTS("[0-20] [20-30] 30 40 50 60 70 80");
}
END_TEST

START_TEST(a_range_by_time_has_all_after_its_first_record)
{
    commit_files(6);
    add_row(1, 0, 0, "");
    commit();
    commit_files(2);
    scope.from_ms = 39;
    LISTS("[0-20] [20-30] 30 40 50 60 70 80");
    scope.from_ms = 0;
    scope.until_ms = 40;
    LISTS("0 10 20 30 [40-60] 60 70 80");
}
END_TEST

START_TEST(a_range_by_time_goes_on_only_after_a_truncation)
{
    commit_files(3);
    add_history("t", 0, KRC_HISTORY_TRUNCATED, 1);
    commit_files(3);
    scope.from_ms = 20;
    LISTS("[0-20] 20 0 10 20");
    histories[1].cause = KRC_HISTORY_RECREATED;
    LISTS("[0-20] 20 [0-20] 20");
    ck_assert(histories[0].published_commit == 6 && histories[1].journal.summarised_from == 1);
}
END_TEST

START_TEST(a_few_files_may_be_enough)
{
    commit_files(9);
    scope.enough = 1;
    LISTS("0 10 [20-30] 30 [40-60] [60-70] 70 80");
    scope.offsets.from = 10;
    scope.enough = 2;
    LISTS("[0-10] 10 20 30 [40-60] [60-70] 70 80");
    scope.offsets.from = 0;
    scope.from_ms = 30;
    LISTS("[0-20] [20-30] 30 40 50 [60-70] 70 80");
    add_history("t", 0, KRC_HISTORY_RECREATED, 2)->account =
        (struct krc_account){.from = 10, .to = 10};
    commit_files(2);
    scope.from_ms = 0;
    scope.enough = 1;
    LISTS("0 10 [20-30] 30 [40-60] [60-70] 70 [80-90] 10 20");
}
END_TEST

START_TEST(an_outline_has_the_last_files_or_all_of_a_short_journal)
{
    commit_files(31);
    commit();
    scope = KRC_NO_FILES;
    scope.has_outline = true;
    SUCCEEDS(descend());
    ck_assert_ptr_null(strchr(printed_files(), '['));
    commit();
    LISTS("[0-160] [160-240] [240-280] [280-300] 300");
}
END_TEST

START_TEST(a_stand_in_has_the_times_of_its_files)
{
    static const int64_t rows[][3] = {{1, 5, 5}, {1, NO_TIME, NO_TIME}, {0, NO_TIME, NO_TIME}};
    scope = KRC_NO_FILES;
    for (size_t i = 0; i < 3; i++) {
        krc_commit_free(&writer);
        add_row(rows[i][0], rows[i][1], rows[i][2], "");
        commit();
        commit();
        SUCCEEDS(descend());
        const struct krc_stored_file *row = &manifest.files->row;
        ck_assert(manifest.files->state == KRC_ARCHIVED_SKIPPED && row->is_finished);
        ck_assert(row->records == -rows[i][0] && row->min_time_ms == rows[i][1] &&
                  row->max_time_ms == rows[i][2]);
    }
}
END_TEST

START_TEST(the_files_of_a_commit_that_is_gone_keep_a_stand_in)
{
    commit_files(9);
    remove_commit(4);
    LISTS("0 10 20 (30-40) 40 50 60 70 80");
    remove_commit(1);
    remove_commit(2);
    remove_commit(5);
    LISTS("(0-20) 20 (30-40) (40-50) 50 60 70 80");
    histories->account.from = 20;
    LISTS("20 (30-40) (40-50) 50 60 70 80");
    histories->account.from = 0;
    SUCCEEDS(krc_expired_add(&histories->expired, 0, 10, 10, &error));
    LISTS("(10-20) 20 (30-40) (40-50) 50 60 70 80");
    SUCCEEDS(krc_expired_add(&histories->expired, 0, 20, 20, &error));
    scope.has_expired = true;
    LISTS("(0-20) 20 (30-40) (40-50) 50 60 70 80");
}
END_TEST

/* Commit 3 has a span up to offset 20, and a file.  Commit 4, which has described them anew, is gone. */
START_TEST(a_commit_before_a_repair_counts_only_if_its_spans_fit)
{
    static const struct {
        int64_t from, to;
        const char *files;
    } cases[] = {{10, 40, "(10-40)"},
                 {20, 40, "20 (30-40)"},
                 {0, 40, "0 10 20 (30-40)"},
                 {0, 20, "0 10"},
                 {0, 25, "0 10 20"}};
    commit_files(3);
    histories->account.to = 40;
    writer.number = 4;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        writer.summary.count = 1;
        writer.summary.spans[0] = (struct krc_file_span){1, 4, 1, cases[i].from, .to = cases[i].to};
        SUCCEEDS(krc_commit_append(&writer, KRC_FILES_PUBLISHED, &error));
        LISTS(cases[i].files);
    }
}
END_TEST

START_TEST(the_spans_of_another_history_need_not_fit)
{
    commit_files(2);
    add_history("t", 0, KRC_HISTORY_TRUNCATED, 1)->account =
        (struct krc_account){.from = 5, .to = 5};
    commit_files(3);
    remove_commit(4);
    LISTS("0 10 5 (15-25) 25");
}
END_TEST

START_TEST(only_the_newest_commit_has_files_that_are_not_published)
{
    add_plain_row("");
    SUCCEEDS(krc_commit_append(&writer, KRC_FILES_UPLOADED, &error));
    LISTS("0");
    commit();
    add_plain_row(",\"carried\":true");
    commit();
    LISTS("0 10?");
    commit();
    LISTS("0 10");
    remove_commit(2);
    LISTS("(0-10) 10");
}
END_TEST

START_TEST(commits_without_summaries_are_all_read)
{
    put_old_commits(4);
    put_old_commit(true, KRC_FILES_UPLOADED);
    put_old_commit(false, KRC_FILES_PUBLISHED);
    put_old_commits(9);
    put_text(KRC_COMMITS "t-0/999999999/994" KRC_STAGED, "");
    LISTS("0 10 20 30 40 50");
    ck_assert(calls.lists == 2 && calls.reads == 9);
    PASSES_ON_FAILURES(descend());
    remove_commit(8);
    LISTS("0 10 20 30 (40-50) 50");
    remove_commit(6);
    LISTS("0 10 (20-30) 30 (40-50) 50");
    for (int number = 1; number <= 3; number++)
        remove_commit(number);
    LISTS("(0-10) 10 (20-30) 30 (40-50) 50");
}
END_TEST

START_TEST(summaries_may_follow_commits_without)
{
    put_old_commits(8);
    SUCCEEDS(krc_commit_read_newest(&writer, &error));
    SUCCEEDS(krc_commit_summarise(&writer, &error));
    commit_files(2);
    scope.from_ms = 70;
    LISTS("0 10 20 30 40 [50-70] 70");
    scope.from_ms = 0;
    remove_commit(7);
    remove_commit(8);
    LISTS("0 10 20 30 (40-50) (50-60) 60 70");
}
END_TEST

START_TEST(all_files_that_may_have_the_first_offset_are_needed)
{
    manifest.settings.has_segments = false;
    commit_files(2);
    histories->account.to = scope.offsets.from = 15;
    commit_files(1);
    commit();
    scope.enough = 1;
    LISTS("[0-10] 10 15");
}
END_TEST

START_TEST(a_row_that_does_not_fit_is_refused)
{
    commit_files(3);
    histories->read = &(struct krc_offset_range){15, 30};
    histories->read_count = 1;
    ck_assert_int_eq(descend(), KRC_E_STORE);
    histories->read_count = 0;
    krc_build(&writer.files, "{\"history\":1,\"firstOffset\":29,\"bytes\":0,\"name\":\"f\"}");
    commit_files(1);
    ck_assert_int_eq(descend(), KRC_E_STORE);
}
END_TEST

START_TEST(an_outline_has_all_commits_without_summaries)
{
    put_old_commits(40);
    scope = KRC_NO_FILES;
    LISTS("[0-370] 370");
    scope.has_outline = true;
    SUCCEEDS(descend());
    ck_assert_uint_eq(manifest.file_count, 38);
}
END_TEST

START_TEST(a_scope_may_defer_the_damage_of_a_commit)
{
    commit_files(2);
    scope.defers_damage = true;
    SUCCEEDS(descend());
    ck_assert_ptr_null(histories->unreadable);
    put_text(krc_commit_name("t", 0, 1).text, "");
    SUCCEEDS(descend());
    ck_assert_int_eq(krc_history_check_readable(histories, &error), KRC_E_CORRUPT);
    scope.defers_damage = false;
    ck_assert_int_eq(descend(), KRC_E_CORRUPT);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {only_the_offsets_of_the_scope_are_looked_up,
                                  a_range_by_time_has_all_after_its_first_record,
                                  a_range_by_time_goes_on_only_after_a_truncation,
                                  a_few_files_may_be_enough,
                                  a_scope_may_defer_the_damage_of_a_commit,
                                  an_outline_has_the_last_files_or_all_of_a_short_journal,
                                  a_stand_in_has_the_times_of_its_files,
                                  the_files_of_a_commit_that_is_gone_keep_a_stand_in,
                                  a_commit_before_a_repair_counts_only_if_its_spans_fit,
                                  the_spans_of_another_history_need_not_fit,
                                  only_the_newest_commit_has_files_that_are_not_published,
                                  commits_without_summaries_are_all_read,
                                  summaries_may_follow_commits_without,
                                  all_files_that_may_have_the_first_offset_are_needed,
                                  a_row_that_does_not_fit_is_refused,
                                  an_outline_has_all_commits_without_summaries};
    return run_tests("archive/descent", tests, sizeof tests / sizeof *tests, setup, teardown);
}
