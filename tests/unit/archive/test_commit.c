/*
 * Commit objects: their names, their lines, their summaries, the files that they carry, and two writers.
 */
#include "archive/carried.h"
#include "archive/expiry.h"
#include "archive/proof.h"
#include "base/bytes.h"
#include "base/crc.h"
#include "store_tables/snapshot.h"
#include "tests/support/tempdir.h"
#include "tests/unit/archive/watched.h"
#include "store_tables/sinks.h"

static struct krc_commit_object writer, reader;
static struct krc_store *store;
static struct krc_json *json;

static struct krc_commit_object commit_of(const char *owner)
{
    struct krc_commit_object c = krc_no_commit(storage, "t", 0);
    snprintf(c.owner, sizeof c.owner, "%s", owner);
    return c;
}

static void setup(void)
{
    open_watched();
    writer = commit_of("first");
    reader = commit_of("");
}

static void teardown(void)
{
    krc_json_free(json);
    krc_commit_free(&writer);
    krc_commit_free(&reader);
    krc_store_close(store);
    krc_storage_close(storage);
}

#define NAME(number) krc_commit_name("t", 0, number).text

static int append(void)
{
    return krc_commit_append(&writer, KRC_FILES_PUBLISHED, &error);
}

static int append_as(const char *owner, int64_t number)
{
    struct krc_commit_object c = commit_of(owner);
    c.number = number - 1;
    return krc_commit_append(&c, KRC_FILES_PUBLISHED, &error);
}

static void put_sealed(const char *name, const char *members, const char *rest)
{
    struct krc_strbuf head = {0};
    krc_build(&head, "%s", members);
    SUCCEEDS(krc_sealed_put(storage, name, &head, rest, KRC_REPLACE, &error));
    krc_strbuf_free(&head);
}

/* Commit 4. */
static int read_lines(const char *head, const char *rest)
{
    put_sealed(NAME(4), head, rest);
    return krc_commit_read(&reader, 4, &error);
}

#define CHECK_SAYS(text) ck_assert_msg(strstr(error.message, text) != NULL, "%s", error.message)

/* ---- Finding --------------------------------------------------------------------------------- */

START_TEST(only_the_names_of_commits_are_parsed)
{
    static const char *const others[] = {KRC_COMMITS "t/", KRC_COMMITS "a b-0/",
                                         KRC_COMMITS "t-0.h2/", KRC_COMMITS "t-0/x"};
    ck_assert(strcmp(NAME(0), KRC_COMMITS "t-0/") == 0);
    for (int64_t number = 0; number < 3; number++) {
        ck_assert(krc_commit_parse_name(&reader, storage, krc_commit_name("a-b", 3, number).text));
        ck_assert(strcmp(reader.topic, "a-b") == 0 && reader.partition == 3);
        ck_assert_int_eq(reader.number, number);
    }
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        ck_assert_msg(!krc_commit_parse_name(&reader, storage, others[i]), "%s", others[i]);
}
END_TEST

START_TEST(a_commit_that_is_gone_leads_to_the_one_before)
{
    static const int64_t found[] = {0, 0, 2, 2, 4, 4};
    ck_assert(krc_commit_read_newest(&reader, &error) == KRC_OK && reader.number == 0);
    ck_assert_int_eq(calls.reads, 0);
    SUCCEEDS(append_as("a", 2));
    SUCCEEDS(append_as("b", 4));
    for (int64_t number = 0; number < 6; number++) {
        ck_assert_int_eq(krc_commit_read(&reader, number, &error), KRC_OK);
        ck_assert_int_eq(reader.number, found[number]);
    }
    PASSES_ON_FAILURES(krc_commit_read(&reader, 3, &error));
    PASSES_ON_FAILURES(krc_commit_read_newest(&reader, &error));
    ck_assert(reader.number == 4 && strcmp(reader.owner, "b") == 0);
}
END_TEST

static void put_second(void)
{
    SUCCEEDS(append_as("a", 2));
}

static void replace_second_by_third(void)
{
    SUCCEEDS(append_as("a", 3));
    remove_name(NAME(2));
}

static void hide_second_for_one_read(void)
{
    remove_name(NAME(2));
    mishap = (struct mishap){1, put_second};
}

START_TEST(the_newest_commit_never_leads_back)
{
    SUCCEEDS(append_as("a", 1));
    reader.number = 2;
    ck_assert_int_eq(krc_commit_read_newest(&reader, &error), KRC_E_CORRUPT);
    mishap = (struct mishap){2, put_second}; /* the listing lags behind */
    ck_assert(krc_commit_read_newest(&reader, &error) == KRC_OK && reader.number == 2);
    mishap = (struct mishap){2, hide_second_for_one_read};
    ck_assert_int_eq(krc_commit_read_newest(&reader, &error), KRC_E_CORRUPT);
    mishap = (struct mishap){2, replace_second_by_third};
    ck_assert(krc_commit_read_newest(&reader, &error) == KRC_OK && reader.number == 3);
}
END_TEST

/* ---- Writing --------------------------------------------------------------------------------- */

START_TEST(a_commit_is_read_as_it_was_written)
{
    krc_build(&writer.files, "1");
    krc_build(&writer.state, "\"a\":{}");
    ck_assert_int_eq(append(), KRC_OK);
    SUCCEEDS(krc_commit_read_newest(&reader, &error));
    ck_assert(reader.number == 1 && reader.published == 1 && reader.content.len == 0);
    ck_assert_str_eq(krc_built(&reader.files), "1");
    ck_assert_str_eq(krc_built(&reader.state), "\"a\":{}");

    strcpy(writer.owner, "second");
    writer.version = KRC_COMPRESSED_VERSION;
    SUCCEEDS(krc_buffer_append(&writer.content, "x", 1, &error));
    ck_assert_int_eq(krc_commit_append(&writer, KRC_FILES_UPLOADED, &error), KRC_OK);
    SUCCEEDS(krc_commit_read_newest(&reader, &error));
    ck_assert(reader.number == 2 && reader.published == 1 && strcmp(reader.owner, "second") == 0);
    ck_assert(strcmp(reader.origin.id, "first") == 0 && reader.origin.summarised_from == 1);
    ck_assert(reader.content.len == 1 && reader.content.data[0] == 'x');
    SUCCEEDS(krc_commit_read(&reader, 1, &error));
    ck_assert_int_eq(reader.version, KRC_COMPRESSED_VERSION);
}
END_TEST

START_TEST(a_commit_without_a_carried_file_has_three_lines)
{
    struct krc_buffer text = {0};
    SUCCEEDS(append());
    SUCCEEDS(krc_storage_get(storage, NAME(1), &text, &error));
    ck_assert_str_eq(strchr((const char *)text.data, '\n'), "\n[]\n{}\n");
    krc_buffer_free(&text);
}
END_TEST

START_TEST(summaries_begin_with_the_first_commit_that_has_one)
{
    writer.number = 6;
    SUCCEEDS(append());
    ck_assert(writer.origin.summarised_from == 7 && writer.origin.id[0] == '\0');
    writer.number = 0;
    SUCCEEDS(append());
    ck_assert_int_eq(writer.origin.summarised_from, 1);
}
END_TEST

START_TEST(a_number_has_one_owner)
{
    SUCCEEDS(append());
    ck_assert_int_eq(append_as("first", 1), KRC_OK); /* the first response was lost */
    PASSES_ON_FAILURES(append_as("first", 1));
    ck_assert_int_eq(append_as("second", 1), KRC_E_FENCED);
    ck_assert_int_eq(krc_commit_require_newest(&writer, &error), KRC_OK);
    SUCCEEDS(append_as("second", 2));
    ck_assert_int_eq(krc_commit_require_newest(&writer, &error), KRC_E_FENCED);
}
END_TEST

START_TEST(a_text_that_lacked_memory_is_not_written)
{
    writer.files.has_failed = true;
    ck_assert_int_eq(append(), KRC_E_NOMEM);
    writer.files.has_failed = false;
    writer.state.has_failed = true;
    ck_assert_int_eq(append(), KRC_E_NOMEM);
    ck_assert_int_eq(calls.puts, 0);
}
END_TEST

/* ---- Damage ---------------------------------------------------------------------------------- */

#define OLD_HEAD "\"number\":4,\"published\":4,\"owner\":\"a\""
#define HEAD(spans) OLD_HEAD ",\"summarisedFrom\":1,\"summary\":" spans
#define NO_LINES "[]\n{}\n"

START_TEST(a_commit_that_makes_no_sense_is_refused)
{
    static const char *const texts[][2] = {
        {"\"number\":4,\"published\":4", NO_LINES},
        {"\"number\":3,\"published\":3,\"owner\":\"a\"", NO_LINES},
        {"\"number\":4,\"published\":5,\"owner\":\"a\"", NO_LINES},
        {OLD_HEAD ",\"name\":\"another\"", NO_LINES},
        {OLD_HEAD ",\"summary\":[],\"summarisedFrom\":0", NO_LINES},
        {OLD_HEAD, "[]\n"},
        {OLD_HEAD, "[]\n{"},
        {HEAD("[]"), " ]\n{}\n"},
        {OLD_HEAD, "[{}]\n{}\n"},
        {HEAD("1"), NO_LINES},
        {HEAD("[[1,3,1,0,1,0,0]]"), NO_LINES},
        {HEAD("[[1,3,1,0,1,0,0,-1]]"), NO_LINES},
        {HEAD("[[1,4,1,0,1,0,0,0]]"), NO_LINES},
        {HEAD("[[0,0,1,0,1,0,0,0]]"), NO_LINES},
        {HEAD("[[4,3,1,0,1,0,0,0]]"), NO_LINES},
        {HEAD("[[1,3,2147483648,0,1,0,0,0]]"), NO_LINES},
        {HEAD("[[1,3,1,1,1,0,0,0]]"), NO_LINES}};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        ck_assert_msg(read_lines(texts[i][0], texts[i][1]) == KRC_E_CORRUPT, "row %zu", i);
        CHECK_SAYS(NAME(4));
    }
    ck_assert_int_lt(read_lines(OLD_HEAD, "[]\n{,}\n"), 0);
    CHECK_SAYS(NAME(4));
    error.message[0] = '\0';
    SUCCEEDS(read_lines("\"number\":4,\"published\":0,\"owner\":\"a\"", NO_LINES));
    SUCCEEDS(read_lines(HEAD("[[1,1,2147483647,0,1,0,0,0]]"), NO_LINES));
    ck_assert(error.message[0] == '\0' && reader.origin.id[0] == '\0');
}
END_TEST

/* ---- Rows ------------------------------------------------------------------------------------ */

static int parse_files(const char *items)
{
    krc_json_free(json);
    krc_strbuf_free(&reader.files);
    krc_build(&reader.files, "%s", items);
    return krc_commit_files(&reader, &json, &error);
}

static void add_row(struct krc_stored_file row)
{
    krc_commit_begin_file(&writer.files, &row);
    krc_build(&writer.files, "\"name\":\"f\"%s}",
              row.fate == KRC_FILE_LOST ? ",\"lost\":true" : "");
}

static struct krc_stored_file printed_and_parsed(struct krc_stored_file row)
{
    krc_strbuf_free(&writer.files);
    add_row(row);
    SUCCEEDS(parse_files(krc_built(&writer.files)));
    return krc_commit_row(&reader, json->first);
}

START_TEST(a_row_has_only_what_is_known)
{
    struct krc_stored_file row = {.history = 1, .min_time_ms = -1, .max_time_ms = -1};
    row = printed_and_parsed(row);
    ck_assert_str_eq(krc_built(&writer.files), "{\"history\":1,\"firstOffset\":0,\"lastOffset\":0,"
                                               "\"records\":0,\"bytes\":0,\"name\":\"f\"}");
    ck_assert(row.is_finished && row.fate == KRC_FILE_KEPT && row.plain_bytes == 0);
    ck_assert_int_eq(row.sorting, KRC_SORTING_WITH_NULL);
    reader.number = 1;
    row = printed_and_parsed((struct krc_stored_file){.history = 1,
                                                      .bytes = krc_stretch_of(0) + 1,
                                                      .checksum = {true, 5},
                                                      .schema = {true, 6},
                                                      .fate = KRC_FILE_LOST,
                                                      .marks = "0123456789abcdef",
                                                      .plain_bytes = 1,
                                                      .sorting = KRC_SORTING_CURRENT});
    ck_assert_int_eq(row.sorting, KRC_SORTING_CURRENT);
    ck_assert(!row.is_finished && row.fate == KRC_FILE_LOST && row.plain_bytes == 1);
    ck_assert(row.max_time_ms == 0 && row.checksum.value == 5 && row.schema.value == 6);
    ck_assert_str_eq(row.marks, "0123456789abcdef");
}
END_TEST

#define ROW(rest) "{\"history\":1,\"firstOffset\":0," rest "}"
#define NAMED(rest) ROW("\"name\":\"f\",\"bytes\":" rest)

START_TEST(an_invalid_row_is_refused)
{
    static const char *const rows[] = {
        "{\"history\":0,\"firstOffset\":0,\"bytes\":0,\"name\":\"f\"}",
        "{\"history\":1,\"bytes\":0,\"name\":\"f\"}",
        NAMED("null"),
        NAMED("0,\"checksum\":\"x\""),
        NAMED("0,\"schema\":\"x\""),
        NAMED("0,\"marks\":\"x\""),
        ROW("\"bytes\":0"),
        ROW("\"bytes\":0,\"name\":\"../f\""),
        NAMED("0") ",{}"};
    char text[KRC_FILE_NAME_MAX + 100];
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        ck_assert_msg(parse_files(rows[i]) == KRC_E_CORRUPT, "%s", rows[i]);
    sprintf(text, NAMED("%d,\"marks\":\"0123456789abcdef\""), (int)krc_stretch_of(0) + 1);
    ck_assert_int_eq(parse_files(text), KRC_E_CORRUPT); /* it has no checksum */
    for (int len = KRC_FILE_NAME_MAX - 1; len <= KRC_FILE_NAME_MAX; len++) {
        sprintf(text, ROW("\"bytes\":0,\"name\":\"%0*d\""), len, 0);
        ck_assert_int_eq(parse_files(text), len < KRC_FILE_NAME_MAX ? KRC_OK : KRC_E_CORRUPT);
    }
}
END_TEST

/* ---- Summaries ------------------------------------------------------------------------------- */

#define NEVER "9223372036854775807"

static void check_summary(const struct krc_commit_object *c, const char *expected)
{
    struct krc_strbuf text = {0};
    krc_summary_print(&c->summary, &text);
    ck_assert_str_eq(krc_built(&text), expected);
    krc_strbuf_free(&text);
}

/* It has two records, whose times are ten times their offsets. */
static struct krc_stored_file row_at(int32_t history, int64_t offset)
{
    return (struct krc_stored_file){
        .history = history, offset, offset + 1, 2, .min_time_ms = 10 * offset, 10 * (offset + 1)};
}

static void commit_and_summarise(struct krc_stored_file row)
{
    add_row(row);
    SUCCEEDS(append());
    SUCCEEDS(krc_commit_summarise(&writer, &error));
}

START_TEST(spans_of_equally_many_commits_are_joined)
{
    add_row(row_at(1, 0));
    for (int64_t offset = 0; offset < 6; offset += 2)
        commit_and_summarise(row_at(1, offset));
    check_summary(&writer, "[[2,2,1,0,4,0,30,0],[1,3,1,4,6,40,50,0]]");
    add_row(row_at(1, 6));
    commit_and_summarise(row_at(1, 8));
    check_summary(&writer, "[[4,4,1,0,10,0,90,0]]");
    add_row(row_at(1, 10));
    commit_and_summarise(row_at(2, 0));
    SUCCEEDS(append());
    SUCCEEDS(krc_commit_read_newest(&reader, &error));
    check_summary(&reader, "[[4,4,1,0,10,0,90,0],[1,5,1,10,12,100,110,0],[1,5,2,0,2,0,10,0]]");
    krc_build(&writer.files, NAMED("0") ",{}");
    ck_assert_int_eq(krc_commit_summarise(&writer, &error), KRC_E_CORRUPT);
    ck_assert_uint_eq(writer.summary.count, 3);
}
END_TEST

static void check_span(struct krc_stored_file row, const char *expected)
{
    struct krc_file_span span = krc_span_of(&row, 7);
    check_summary(&(struct krc_commit_object){.summary = {&span, 1}}, expected);
}

START_TEST(a_span_has_bounds_for_what_is_unknown)
{
    struct krc_stored_file row = {.history = 1, 5, -1, .min_time_ms = -1, -1};
    check_span(row, "[[1,7,1,5,6," NEVER ",0,0]]");
    row.records = -1;
    row.fate = KRC_FILE_LOST;
    check_span(row, "[[1,7,1,5,6,0," NEVER ",0]]");
    row.records = 1;
    row.last_offset = INT64_MAX;
    check_span(row, "[[1,7,1,5," NEVER ",0," NEVER ",1]]");
    check_span((struct krc_stored_file){.history = 1}, "[[1,7,1,0,1,0,0,0]]");
}
END_TEST

#define OLD_LINES(files)                                                                  \
    "[{\"history\":2,\"firstOffset\":1,\"bytes\":0,\"name\":\"f\"}]\n{\"files\":[" files  \
    "],\"histories\":[{\"history\":1,\"from_offset\":5,\"to_offset\":9},"                 \
    "{\"history\":2,\"from_offset\":0,\"to_offset\":9},{\"history\":3,\"from_offset\":9," \
    "\"to_offset\":9},{\"history\":4,\"to_offset\":0}]}\n"

START_TEST(a_commit_of_version_1_implies_its_summary)
{
    char text[512];
    sprintf(text, "{\"version\":1," OLD_HEAD ",\"crc32\":%lu}\n" OLD_LINES("{}"),
            (unsigned long)krc_crc32(0, OLD_LINES("{}"), strlen(OLD_LINES("{}"))));
    put_text(NAME(4), text);
    SUCCEEDS(krc_commit_read(&reader, 4, &error));
    check_summary(&reader, "[[0,3,1,0,9,0," NEVER ",0],[0,3,2,0,1,0," NEVER ",0]]");
    ck_assert_int_eq(reader.origin.summarised_from, 0);
    SUCCEEDS(read_lines(OLD_HEAD, OLD_LINES("")));
    check_summary(&reader, "[]");
    put_sealed(NAME(3), "\"number\":3,\"published\":3,\"owner\":\"a\"", OLD_LINES("{}"));
    SUCCEEDS(krc_commit_read(&reader, 3, &error));
    check_summary(&reader, "[]");
}
END_TEST

/* ---- The state and the settings -------------------------------------------------------------- */

static void set_state(const char *members)
{
    krc_strbuf_free(&reader.state);
    krc_build(&reader.state, "%s", members);
}

START_TEST(the_state_names_the_newest_file)
{
    struct krc_stored_sink at;
    char name[KRC_FILE_NAME_MAX];
    SUCCEEDS(krc_commit_newest_file(&reader, &at, name, &error));
    ck_assert(at.history == 1 && at.file_offset == -1 && name[0] == '\0');
    set_state(
        "\"files\":[{\"history\":1,\"first_offset\":0,\"name\":\"a\"},"
        "{\"history\":2,\"first_offset\":5,\"name\":\"b\"},{\"history\":3,\"first_offset\":0},"
        "{\"history\":2,\"first_offset\":4,\"name\":\"c\"}]");
    SUCCEEDS(krc_commit_newest_file(&reader, &at, name, &error));
    ck_assert(at.history == 2 && at.file_offset == 5 && strcmp(name, "b") == 0);
    krc_strbuf_free(&reader.state);
    krc_build(&reader.state, "\"files\":[{\"history\":2,\"name\":\"%0999d\"}]", 0);
    SUCCEEDS(krc_commit_newest_file(&reader, &at, name, &error));
    ck_assert_uint_eq(strlen(name), sizeof name - 1);
}
END_TEST

START_TEST(the_state_replaces_the_rows_of_its_partition)
{
    char cluster[256], members[400];
    const struct krc_stored position = {5, -1, 1, .account = {.from = 5, .to = 5}};
    SUCCEEDS(krc_store_open_in_memory(&store, "store", &error));
    SUCCEEDS(krc_store_begin(store, &error));
    SUCCEEDS(krc_store_put(store, "g", "t", 0, &position, &error));
    SUCCEEDS(krc_store_commit(store, &error));
    set_state(",");
    ck_assert_int_lt(krc_commit_restore(&reader, store, "g", cluster, &error), 0);
    ck_assert_str_eq(cluster, "");
    ck_assert_int_eq(krc_store_load(store, "g", "t", 0, &(struct krc_stored){0}, &error), 1);
    sprintf(members, "\"cluster\":\"%0300d\"", 0);
    set_state(members);
    SUCCEEDS(krc_commit_restore(&reader, store, "g", cluster, &error));
    ck_assert_uint_eq(strlen(cluster), sizeof cluster - 1);
    ck_assert_int_eq(krc_store_load(store, "g", "t", 0, &(struct krc_stored){0}, &error), 0);
}
END_TEST

START_TEST(a_commit_says_how_far_each_history_has_come)
{
    struct krc_commit_progress progress;
    set_state("\"histories\":[{\"history\":1,\"to_offset\":9,\"delivered\":7},"
              "{\"history\":2,\"to_offset\":5,\"delivered\":3}]");
    SUCCEEDS(krc_commit_progress_of(&reader, 1, &progress, &error));
    ck_assert(progress.end == 9 && progress.records == 7);
    SUCCEEDS(krc_commit_progress_of(&reader, 3, &progress, &error));
    ck_assert(progress.end == -1 && progress.records == -1);
}
END_TEST

#define SETTINGS(format) "\"settings\":[{\"name\":\"format\",\"value\":" format "}]"

static const char *read_format(int version)
{
    const char *format = "";
    error.message[0] = '\0';
    ck_assert_int_eq(krc_settings_read(storage, store, &error), version);
    ck_assert_str_eq(error.message, "");
    SUCCEEDS(krc_store_get_setting(store, "format", &format, &error));
    return format;
}

START_TEST(the_settings_come_from_a_commit_if_their_object_is_gone)
{
    struct krc_strbuf settings = {0};
    SUCCEEDS(krc_store_open_in_memory(&store, "store", &error));
    ck_assert_str_eq(read_format(0), "");
    put_sealed(krc_commit_name("u", 0, 1).text, SETTINGS("\"raw\""), NO_LINES);
    ck_assert_str_eq(read_format(KRC_BUCKET_VERSION), "raw");
    put_text(krc_commit_name("u", 0, 1).text, "{\"version\":1," SETTINGS("\"raw\"") "}\n");
    ck_assert_str_eq(read_format(1), "raw");
    remove_name(krc_commit_name("u", 0, 1).text);
    ck_assert_str_eq(read_format(0), "raw");
    put_text(KRC_COMMITS "a-0/x" KRC_STAGED, "");
    put_sealed(krc_commit_name("b", 0, 1).text, OLD_HEAD, NO_LINES);
    put_sealed(krc_commit_name("u", 0, 1).text, SETTINGS("\"raw\""), NO_LINES);
    krc_build(&settings, SETTINGS("\"jsonl\""));
    writer.settings = &settings;
    SUCCEEDS(append());
    krc_strbuf_free(&settings);
    ck_assert_str_eq(read_format(KRC_BUCKET_VERSION), "jsonl");
    PASSES_ON_FAILURES(krc_settings_read(storage, store, &error));
    put_text(KRC_SETTINGS_OBJECT, "{\"version\":1," SETTINGS("\"segment\"") "}\n");
    ck_assert_str_eq(read_format(1), "segment");
    put_text(KRC_SETTINGS_OBJECT, "{\"version\":1}\n");
    ck_assert_str_eq(read_format(KRC_BUCKET_VERSION), "jsonl");
    put_sealed(KRC_SETTINGS_OBJECT, SETTINGS("null"), "");
    ck_assert_int_eq(krc_settings_read(storage, store, &error), KRC_E_STORE);
    CHECK_SAYS(KRC_SETTINGS_OBJECT);
}
END_TEST

#define CLUSTER(id) "\"settings\":[{\"name\":\"cluster.id\",\"value\":\"" id "\"}]"

START_TEST(the_cluster_is_unknown_if_those_commits_disagree)
{
    const char *id = NULL;
    SUCCEEDS(krc_store_open_in_memory(&store, "store", &error));
    put_sealed(krc_commit_name("a", 0, 1).text, CLUSTER("old"), NO_LINES);
    put_text(krc_commit_name("b", 0, 1).text, "damaged");
    for (int has_moved = 0; has_moved < 2; has_moved++) {
        put_sealed(krc_commit_name("c", 0, 1).text, has_moved ? CLUSTER("new") : CLUSTER("old"),
                   NO_LINES);
        ck_assert_int_eq(krc_settings_read(storage, store, &error), KRC_BUCKET_VERSION);
        SUCCEEDS(krc_store_get_setting(store, "cluster.id", &id, &error));
        ck_assert_str_eq(id, has_moved ? "" : "old");
    }
}
END_TEST

START_TEST(settings_or_commits_show_journals)
{
    for (int has_settings = 0; has_settings < 2; has_settings++) {
        tempdir_make();
        tempdir_mkdir("_krc");
        ck_assert_int_eq(krc_has_journals(tempdir_path("."), &error), 0);
        tempdir_mkdir(has_settings ? KRC_SETTINGS_OBJECT : KRC_COMMITS);
        ck_assert_int_eq(krc_has_journals(tempdir_path("."), &error), 1);
        tempdir_remove();
    }
}
END_TEST

START_TEST(columns_are_named_by_their_checksum)
{
    struct krc_buffer text = {0};
    struct krc_object_name name;
    const struct krc_checksum id = krc_columns_id("a,b");
    ck_assert_int_eq(krc_columns_read(storage, krc_columns_id(""), &text, &error), KRC_E_CORRUPT);
    CHECK_SAYS("is missing");
    SUCCEEDS(krc_columns_write(storage, "a,b", &error));
    SUCCEEDS(krc_columns_read(storage, id, &text, &error));
    ck_assert_str_eq((const char *)text.data, "a,b");
    sprintf(name.text, KRC_SCHEMAS "%s", krc_checksum_text(id).text);
    put_text(name.text, "a,c");
    ck_assert_int_eq(krc_columns_read(storage, id, &text, &error), KRC_E_CORRUPT);
    CHECK_SAYS("is damaged");
    krc_buffer_free(&text);
}
END_TEST

/* ---- Carried files --------------------------------------------------------------------------- */

/* The next commit carries the file "f", whose row is that of the text "x". */
static void carry(const char *text)
{
    const struct krc_stored_file row = {.history = 1, .bytes = 1, .checksum = krc_columns_id("x")};
    krc_commit_free(&writer);
    krc_commit_begin_file(&writer.files, &row);
    SUCCEEDS(krc_carry(&writer, "f", krc_bytes_of(text), &error));
    SUCCEEDS(append());
}

static int64_t newest_published(void)
{
    reader.number = 0;
    int rc = krc_commit_read_published(&reader, &error);
    return rc < 0 ? rc : reader.number;
}

START_TEST(a_carried_file_is_due_until_it_exists_or_has_expired)
{
    struct krc_entry entry = {.name = "f"};
    struct krc_strbuf ranges = {0};
    SUCCEEDS(append());
    ck_assert_int_eq(krc_carried_state(&writer, NULL, &error), KRC_CARRIED_SETTLED);
    SUCCEEDS(krc_commit_append(&writer, KRC_FILES_UPLOADED, &error));
    ck_assert_int_eq(newest_published(), 1);
    carry("x");
    ck_assert_int_eq(newest_published(), 2);
    PASSES_ON_FAILURES((int)newest_published());
    ck_assert_int_eq(krc_carried_state(&writer, &(struct krc_listing){0}, &error), KRC_CARRIED_DUE);
    ck_assert_int_eq(
        krc_carried_state(&writer, &(struct krc_listing){.entries = &entry, 1}, &error),
        KRC_CARRIED_SETTLED);
    krc_expiry_print(&ranges, &(struct krc_expiry_key){"t", 0, 1, "first"},
                     &(struct krc_expired){&(struct krc_expired_range){0, 1, 1}, .count = 1});
    SUCCEEDS(krc_expiry_write(storage, 1, &ranges, &error));
    krc_strbuf_free(&ranges);
    ck_assert_int_eq(krc_carried_state(&writer, NULL, &error), KRC_CARRIED_EXPIRED);
    ck_assert_int_eq(newest_published(), 3);
    put_text("f", "x");
    ck_assert_int_eq(krc_carried_state(&writer, NULL, &error), KRC_CARRIED_SETTLED);
}
END_TEST

static int put_as_records(struct krc_storage *s, const char *name, struct krc_bytes content,
                          krc_error *e)
{
    return memory_ops.put(s, name, content, KRC_IF_ABSENT, e);
}

START_TEST(only_the_newest_commit_publishes_its_file)
{
    carry("x");
    PASSES_ON_FAILURES(krc_carried_publish(&writer, &error));
    ck_assert(has_name("f") && calls.reads == 0);
    ck_assert_int_eq(krc_carried_publish(&writer, &error), KRC_OK);
    put_text("f", "y");
    ck_assert_int_eq(krc_carried_publish(&writer, &error), KRC_E_MISMATCH);
    remove_name("f");
    watched_ops.put_records = put_as_records;
    calls.puts = 0;
    ck_assert(krc_carried_publish(&writer, &error) == KRC_OK && calls.puts == 0 && has_name("f"));
    SUCCEEDS(append_as("second", 2));
    ck_assert_int_eq(krc_carried_publish(&writer, &error), KRC_E_FENCED);
}
END_TEST

START_TEST(a_carried_file_must_be_the_one_of_its_row)
{
    struct krc_buffer content = {0};
    ck_assert_int_eq(krc_carried_read(&writer, &(struct krc_stored_file){0}, &content, &error), 0);
    carry("y");
    ck_assert_int_eq(krc_carried_publish(&writer, &error), KRC_E_CORRUPT);
    writer.content.data[0] = '?';
    ck_assert_int_eq(krc_carried_read(&writer, &(struct krc_stored_file){0}, &content, &error), 0);
    carry("x");
    add_row(row_at(1, 2));
    ck_assert_int_eq(krc_carried_publish(&writer, &error), KRC_E_CORRUPT);
    ck_assert_int_eq(krc_carried_state(&writer, NULL, &error), KRC_E_CORRUPT);
    ck_assert(!has_name("f"));
    krc_buffer_free(&content);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {only_the_names_of_commits_are_parsed,
                                  a_commit_that_is_gone_leads_to_the_one_before,
                                  the_newest_commit_never_leads_back,
                                  a_commit_is_read_as_it_was_written,
                                  a_commit_without_a_carried_file_has_three_lines,
                                  summaries_begin_with_the_first_commit_that_has_one,
                                  a_number_has_one_owner,
                                  a_text_that_lacked_memory_is_not_written,
                                  a_commit_that_makes_no_sense_is_refused,
                                  a_row_has_only_what_is_known,
                                  an_invalid_row_is_refused,
                                  spans_of_equally_many_commits_are_joined,
                                  a_span_has_bounds_for_what_is_unknown,
                                  a_commit_of_version_1_implies_its_summary,
                                  the_state_names_the_newest_file,
                                  the_state_replaces_the_rows_of_its_partition,
                                  a_commit_says_how_far_each_history_has_come,
                                  the_settings_come_from_a_commit_if_their_object_is_gone,
                                  the_cluster_is_unknown_if_those_commits_disagree,
                                  settings_or_commits_show_journals,
                                  columns_are_named_by_their_checksum,
                                  a_carried_file_is_due_until_it_exists_or_has_expired,
                                  only_the_newest_commit_publishes_its_file,
                                  a_carried_file_must_be_the_one_of_its_row};
    return run_tests("archive/commit", tests, sizeof tests / sizeof *tests, setup, teardown);
}
