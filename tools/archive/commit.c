/*
 * Reads and writes the commit objects of a partition.
 *
 * A commit object is three lines of JSON, so that the last two can be copied as they are:
 *
 *     {"version":2,"number":7,"published":6,"owner":"...",...}             archive/sealed.h
 *     [{"history":1,"firstOffset":0,...,"name":"...","upload":"...",...},...]
 *     {"cluster":"...","offsets":[...],...}                                store_tables/snapshot.h
 *
 * A fourth line may follow (archive/carried.h).
 */
#include "archive/commit.h"

#include <stdio.h>

#include "archive/proof.h"
#include "base/bytes.h"
#include "base/files.h"
#include "base/names.h"
#include "store_tables/snapshot.h"
#include "store_tables/sinks.h"
#include "util/cleanup.h"

struct krc_object_name krc_commit_name(const char *topic, int32_t partition, int64_t number)
{
    struct krc_object_name directory;
    sprintf(directory.text, KRC_COMMITS "%.255s-%d/", topic, (int)partition);
    return number > 0 ? krc_series_name(directory.text, number) : directory;
}

static struct krc_object_name name_of(const struct krc_commit_object *c, int64_t number)
{
    return krc_commit_name(c->topic, c->partition, number);
}

struct krc_commit_object krc_no_commit(struct krc_storage *storage, const char *topic,
                                       int32_t partition)
{
    struct krc_commit_object c = {storage, .partition = partition, .version = KRC_BUCKET_VERSION};
    snprintf(c.topic, sizeof c.topic, "%s", topic);
    return c;
}

void krc_commit_free(struct krc_commit_object *c)
{
    krc_strbuf_free(&c->files);
    krc_strbuf_free(&c->state);
    krc_buffer_free(&c->content);
    free(c->summary.spans);
    c->summary = (struct krc_summary){0};
}

bool krc_commit_parse_name(struct krc_commit_object *c, struct krc_storage *storage,
                           const char *name)
{
    struct krc_file_id id;
    const char *stem = name + strlen(KRC_COMMITS);
    size_t len = strcspn(stem, "/");
    if (!krc_parse_stem(stem, len, &id) || krc_check_topic_name(id.topic, NULL) < 0)
        return false;
    *c = krc_no_commit(storage, id.topic, id.partition);
    c->number = krc_series_number(name_of(c, 0).text, name);
    return strcmp(name_of(c, c->number).text, name) == 0;
}

/* ---- Reading --------------------------------------------------------------------------------- */

static int refuse_damaged(const struct krc_commit_object *c, krc_error *error)
{
    return krc_sealed_refuse(c->storage, name_of(c, c->number).text, error);
}

static int blame(const struct krc_commit_object *c, int rc, krc_error *error)
{
    if (rc < 0)
        krc_error_in(error, "cannot use %s/%s", c->storage->location, name_of(c, c->number).text);
    return rc;
}

static int parse_within(const char brackets[2], const struct krc_strbuf *inside,
                        struct krc_json **json, krc_error *error)
{
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf text = {0};
    *json = NULL;
    krc_build(&text, "%c%s%c", brackets[0], krc_built(inside), brackets[1]);
    KRC_TRY(krc_strbuf_check(&text, error));
    return krc_json_parse(json, krc_built_bytes(&text), error);
}

/* What a history has before the commit's own files. */
static int imply_span(struct krc_commit_object *c, const struct krc_json *history,
                      const struct krc_json *files, krc_error *error)
{
    struct krc_file_span span = {.last_commit = c->number - 1,
                                 .history = krc_json_natural_of(history, "history", INT32_MAX),
                                 .to = krc_json_natural_of(history, "to_offset", INT64_MAX),
                                 .max_time_ms = INT64_MAX};
    for (const struct krc_json *f = krc_json_items(files); f != NULL; f = f->next)
        if (krc_commit_row(c, f).history == span.history)
            span.to = krc_least(span.to, krc_commit_row(c, f).first_offset);
    return span.to > krc_greatest(krc_json_natural_of(history, "from_offset", INT64_MAX), 0)
               ? krc_summary_add(&c->summary, span, error)
               : KRC_OK;
}

/* A commit of version 1 has none.  No file is published before the third commit. */
static int imply_summary(struct krc_commit_object *c, krc_error *error)
{
    KRC_AUTO_PTR(krc_json_free) struct krc_json *files = NULL;
    KRC_AUTO_PTR(krc_json_free) struct krc_json *state = NULL;
    KRC_TRY(krc_commit_files(c, &files, error));
    KRC_TRY(blame(c, parse_within("{}", &c->state, &state, error), error));
    if (c->number > 3 && krc_json_items(krc_json_member(state, "files")) != NULL)
        for (const struct krc_json *h = krc_json_items(krc_json_member(state, "histories"));
             h != NULL; h = h->next)
            KRC_TRY(imply_span(c, h, files, error));
    return KRC_OK;
}

static int take_summary(struct krc_commit_object *c, const struct krc_json *head, krc_error *error)
{
    const struct krc_json *spans = krc_json_member(head, "summary");
    const char *id = krc_json_text_of(head, "origin");
    c->origin = (struct krc_journal_origin){0};
    if (spans == NULL)
        return imply_summary(c, error);
    snprintf(c->origin.id, sizeof c->origin.id, "%s", id != NULL ? id : "");
    c->origin.summarised_from = krc_json_natural_of(head, "summarisedFrom", c->number);
    int is_valid = krc_summary_parse(&c->summary, spans, c->number, error);
    KRC_TRY(is_valid);
    return is_valid && c->origin.summarised_from > 0 ? KRC_OK : refuse_damaged(c, error);
}

static int take_lines(struct krc_commit_object *c, const struct krc_json *head, const char *text,
                      krc_error *error)
{
    const char *owner = krc_json_text_of(head, "owner"), *rest = text + strcspn(text, "\n");
    const char *middle = strstr(rest, "]\n{"), *end = middle != NULL ? strstr(middle, "}\n") : NULL;
    c->published = krc_json_natural_of(head, "published", c->number);
    if (owner == NULL || end == NULL || rest[1] != '[' || c->published < 0 ||
        krc_json_natural_of(head, "number", KRC_SERIES_MAX) != c->number)
        return refuse_damaged(c, error);
    const char *name = krc_json_text_of(head, "name"); /* not in version 1 */
    if (name != NULL && strcmp(name, name_of(c, c->number).text) != 0)
        return blame(c,
                     krc_fail(error, KRC_E_CORRUPT,
                              "it was written as %.300s, and then renamed or moved: move it back",
                              name),
                     error);
    snprintf(c->owner, sizeof c->owner, "%s", owner);
    krc_build_bytes(&c->files, rest + 2, (size_t)(middle - rest - 2));
    krc_build_bytes(&c->state, middle + 3, (size_t)(end - middle - 3));
    KRC_TRY(krc_strbuf_check(&c->files, error));
    KRC_TRY(krc_strbuf_check(&c->state, error));
    if (end[2] == '"')
        KRC_TRY(krc_buffer_append(&c->content, end + 3, strcspn(end + 3, "\""), error));
    KRC_TRY(take_summary(c, head, error));
    return 1;
}

/* 0: it does not exist. */
static int read_numbered(struct krc_commit_object *c, int64_t number, krc_error *error)
{
    struct krc_buffer text = {0};
    struct krc_json *head;
    krc_commit_free(c);
    c->number = c->published = number;
    if (number == 0)
        return 1;
    int rc = krc_sealed_get(c->storage, name_of(c, number).text, &text, &head, error);
    if (rc > c->version)
        c->version = rc;
    if (rc > 0)
        rc = take_lines(c, head, (const char *)text.data, error);
    krc_json_free(head);
    krc_buffer_free(&text);
    return rc;
}

static int find_commit(const struct krc_commit_object *c, int64_t below, int64_t *number,
                       krc_error *error)
{
    return krc_series_find(c->storage, name_of(c, 0).text, below, number, error);
}

int krc_commit_read(struct krc_commit_object *c, int64_t number, krc_error *error)
{
    int rc;
    while ((rc = read_numbered(c, number, error)) == 0)
        KRC_TRY(find_commit(c, number, &number, error));
    return rc < 0 ? rc : KRC_OK;
}

/* A listing that lags behind must not lead back.  The listed commit may be pruned once it has a
 * successor. */
int krc_commit_read_newest(struct krc_commit_object *c, krc_error *error)
{
    int64_t listed;
    KRC_TRY(find_commit(c, 0, &listed, error));
    int rc = read_numbered(c, krc_greatest(listed, c->number), error);
    while (rc == 0) {
        KRC_TRY(find_commit(c, 0, &listed, error));
        rc = listed > c->number ? read_numbered(c, listed, error) : refuse_damaged(c, error);
    }
    return rc < 0 ? rc : KRC_OK;
}

/* ---- Writing --------------------------------------------------------------------------------- */

static int fail_taken_over(const struct krc_commit_object *c, krc_error *error)
{
    return krc_fail(error, KRC_E_FENCED,
                    "another replay has taken over %s-%d in %s, and will write the records that "
                    "this replay has not committed",
                    c->topic, (int)c->partition, c->storage->location);
}

/* The object may be from an attempt whose response was lost. */
static int require_own(const struct krc_commit_object *c, krc_error *error)
{
    struct krc_commit_object found = krc_no_commit(c->storage, c->topic, c->partition);
    int rc = read_numbered(&found, c->number, error);
    krc_commit_free(&found);
    KRC_TRY(rc);
    return strcmp(found.owner, c->owner) == 0 ? KRC_OK : fail_taken_over(c, error);
}

int krc_commit_require_newest(const struct krc_commit_object *c, krc_error *error)
{
    int64_t listed;
    KRC_TRY(find_commit(c, 0, &listed, error));
    return listed <= c->number ? KRC_OK : fail_taken_over(c, error);
}

static void print_head(const struct krc_commit_object *c, struct krc_strbuf *head)
{
    krc_build(head,
              "\"number\":%lld,\"published\":%lld,\"owner\":\"%s\",\"name\":\"%s\",\"origin\":",
              (long long)c->number, (long long)c->published, c->owner, name_of(c, c->number).text);
    krc_build_json(head, c->origin.id);
    krc_build(head, ",\"summarisedFrom\":%lld,\"summary\":", (long long)c->origin.summarised_from);
    krc_summary_print(&c->summary, head);
    if (c->settings != NULL)
        krc_build(head, ",%s", krc_built(c->settings));
}

int krc_commit_append(struct krc_commit_object *c, enum krc_files_state files, krc_error *error)
{
    struct krc_strbuf head = {0}, rest = {0};
    if (++c->number == 1)
        memcpy(c->origin.id, c->owner, sizeof c->owner);
    if (c->number == 1 || c->origin.summarised_from == 0)
        c->origin.summarised_from = c->number;
    if (files == KRC_FILES_PUBLISHED)
        c->published = c->number;
    print_head(c, &head);
    krc_build(&rest, "[%s]\n{%s}\n", krc_built(&c->files), krc_built(&c->state));
    if (c->content.len > 0)
        krc_build(&rest, "\"%.*s\"\n", (int)c->content.len, (const char *)c->content.data);
    head.has_failed |= rest.has_failed || c->files.has_failed || c->state.has_failed;
    int rc = krc_sealed_put_as(c->version, c->storage, name_of(c, c->number).text, &head,
                               krc_built(&rest), KRC_IF_ABSENT, error);
    krc_strbuf_free(&head);
    krc_strbuf_free(&rest);
    return rc == 0 ? require_own(c, error) : rc < 0 ? rc : KRC_OK;
}

int krc_commit_summarise(struct krc_commit_object *c, krc_error *error)
{
    struct krc_json *files;
    int rc = krc_commit_files(c, &files, error);
    for (const struct krc_json *f = krc_json_items(files); rc >= 0 && f != NULL; f = f->next) {
        struct krc_stored_file row = krc_commit_row(c, f);
        rc = krc_summary_add(&c->summary, krc_span_of(&row, c->number), error);
    }
    krc_summary_fold(&c->summary);
    krc_json_free(files);
    krc_strbuf_free(&c->files);
    krc_buffer_free(&c->content);
    return rc;
}

/* ---- Its files and its state ----------------------------------------------------------------- */

void krc_commit_begin_file(struct krc_strbuf *files, const struct krc_stored_file *row)
{
    krc_build_comma(files);
    krc_build(
        files,
        "{\"history\":%d,\"firstOffset\":%lld,\"lastOffset\":%lld,\"records\":%lld,\"bytes\":%lld,",
        (int)row->history, (long long)row->first_offset, (long long)row->last_offset,
        (long long)row->records, (long long)row->bytes);
    if (row->plain_bytes > 0)
        krc_build(files, "\"plainBytes\":%lld,", (long long)row->plain_bytes);
    if (row->sorting != KRC_SORTING_WITH_NULL)
        krc_build(files, "\"sorting\":%d,", (int)row->sorting);
    if (row->max_time_ms >= 0)
        krc_build(files, "\"minTime\":%lld,\"maxTime\":%lld,", (long long)row->min_time_ms,
                  (long long)row->max_time_ms);
    if (row->checksum.is_known)
        krc_build(files, "\"checksum\":\"%s\",", krc_checksum_text(row->checksum).text);
    if (row->marks != NULL)
        krc_build(files, "\"marks\":\"%s\",", row->marks);
    if (row->schema.is_known)
        krc_build(files, "\"schema\":\"%s\",", krc_checksum_text(row->schema).text);
}

static bool parse_row(const struct krc_commit_object *c, const struct krc_json *file,
                      struct krc_stored_file *row)
{
    *row = (struct krc_stored_file){
        .topic = c->topic,
        .partition = c->partition,
        .history = (int32_t)krc_json_natural_of(file, "history", INT32_MAX),
        .first_offset = krc_json_natural_of(file, "firstOffset", INT64_MAX),
        .last_offset = krc_json_natural_of(file, "lastOffset", INT64_MAX),
        .records = krc_json_natural_of(file, "records", INT64_MAX),
        .bytes = krc_json_natural_of(file, "bytes", INT64_MAX),
        .is_finished = c->published == c->number,
        .name = krc_json_text_of(file, "name"),
        .min_time_ms = krc_json_natural_of(file, "minTime", INT64_MAX),
        .max_time_ms = krc_json_natural_of(file, "maxTime", INT64_MAX),
        .marks = krc_json_text_of(file, "marks"),
        .plain_bytes = krc_greatest(krc_json_natural_of(file, "plainBytes", UINT32_MAX), 0),
        .sorting = (int32_t)krc_greatest(krc_json_natural_of(file, "sorting", INT32_MAX), 0)};
    if (krc_json_member(file, "lost") != NULL)
        row->fate = KRC_FILE_LOST;
    return row->history > 0 && row->first_offset >= 0 && row->bytes >= 0 &&
           krc_checksum_parse(krc_json_text_of(file, "checksum"), &row->checksum) &&
           krc_checksum_parse(krc_json_text_of(file, "schema"), &row->schema) &&
           krc_are_marks_of(row->marks, row->checksum.is_known ? row->bytes : 0) &&
           row->name != NULL && strlen(row->name) < KRC_FILE_NAME_MAX &&
           krc_is_safe_file_name(row->name);
}

struct krc_stored_file krc_commit_row(const struct krc_commit_object *c,
                                      const struct krc_json *file)
{
    struct krc_stored_file row;
    parse_row(c, file, &row);
    return row;
}

int krc_commit_files(const struct krc_commit_object *c, struct krc_json **files, krc_error *error)
{
    struct krc_stored_file row;
    KRC_TRY(blame(c, parse_within("[]", &c->files, files, error), error));
    for (const struct krc_json *file = krc_json_items(*files); file != NULL; file = file->next)
        if (!parse_row(c, file, &row))
            return refuse_damaged(c, error);
    return KRC_OK;
}

int krc_commit_newest_file(const struct krc_commit_object *c, struct krc_stored_sink *at,
                           char name[KRC_FILE_NAME_MAX], krc_error *error)
{
    struct krc_json *state;
    int rc = parse_within("{}", &c->state, &state, error);
    *at = (struct krc_stored_sink){.history = 1, .file_offset = -1};
    *name = '\0';
    for (const struct krc_json *f = krc_json_items(krc_json_member(state, "files")); f != NULL;
         f = f->next) {
        struct krc_file_id id = {.history = (int32_t)krc_json_natural_of(f, "history", INT32_MAX),
                                 .first_offset = krc_json_natural_of(f, "first_offset", INT64_MAX)};
        if (krc_file_is_beyond(&id, at) && krc_json_text_of(f, "name") != NULL) {
            *at = (struct krc_stored_sink){id.history, .file_offset = id.first_offset};
            snprintf(name, KRC_FILE_NAME_MAX, "%s", krc_json_text_of(f, "name"));
        }
    }
    krc_json_free(state);
    return blame(c, rc, error);
}

int krc_commit_progress_of(const struct krc_commit_object *c, int32_t history,
                           struct krc_commit_progress *progress, krc_error *error)
{
    struct krc_json *state;
    int rc = parse_within("{}", &c->state, &state, error);
    *progress = (struct krc_commit_progress){-1, -1};
    for (const struct krc_json *h = krc_json_items(krc_json_member(state, "histories")); h != NULL;
         h = h->next)
        if (krc_json_natural_of(h, "history", INT32_MAX) == history)
            *progress =
                (struct krc_commit_progress){krc_json_natural_of(h, "to_offset", INT64_MAX),
                                             krc_json_natural_of(h, "delivered", INT64_MAX)};
    krc_json_free(state);
    return blame(c, rc, error);
}

int krc_commit_restore(const struct krc_commit_object *c, struct krc_store *store,
                       const char *group, char cluster_id[256], krc_error *error)
{
    struct krc_snapshot_key key = {group, c->topic, c->partition};
    struct krc_json *state;
    int rc = parse_within("{}", &c->state, &state, error);
    const char *id = krc_json_text_of(state, "cluster");
    snprintf(cluster_id, 256, "%s", id != NULL ? id : "");
    if (rc >= 0)
        rc = krc_snapshot_restore(store, &key, state, error);
    krc_json_free(state);
    return blame(c, rc, error);
}

/* ---- The settings ---------------------------------------------------------------------------- */

int krc_has_journals(const char *directory, krc_error *error)
{
    int rc = krc_has_file(directory, KRC_SETTINGS_OBJECT, error);
    return rc != 0 ? rc : krc_has_file(directory, KRC_COMMITS, error);
}

static int read_settings_in(struct krc_storage *storage, const char *name, struct krc_store *store,
                            krc_error *error)
{
    struct krc_buffer text = {0};
    struct krc_json *head;
    int version = krc_sealed_get(storage, name, &text, &head, error), rc = KRC_OK;
    if (version > 0 && krc_json_member(head, "settings") == NULL)
        version = 0;
    if (version > 0 && (rc = krc_snapshot_restore(store, NULL, head, error)) < 0)
        krc_error_in(error, "cannot use %s/%s", storage->location, name);
    krc_json_free(head);
    krc_buffer_free(&text);
    return rc < 0 ? rc : version;
}

static int read_journal_settings(struct krc_storage *storage, const char *directory,
                                 struct krc_store *store, krc_error *error)
{
    int64_t number;
    KRC_TRY(krc_series_find(storage, directory, 0, &number, error));
    if (number == 0)
        return 0;
    return read_settings_in(storage, krc_series_name(directory, number).text, store, error);
}

/* A topic that was deleted before a move keeps the old cluster's id, and no commit says which id is the
 * newer one.  So if they differ, the cluster is unknown. */
static int forget_disputed_cluster(struct krc_storage *storage, const struct krc_listing *journals,
                                   struct krc_store *store, struct krc_store *scratch,
                                   krc_error *error)
{
    const char *id = "";
    KRC_TRY(krc_store_get_setting(store, "cluster.id", &id, error));
    for (size_t i = 0; i < journals->count; i++) {
        const char *other = id;
        int rc = read_journal_settings(storage, journals->entries[i].name, scratch, error);
        KRC_TRY(rc == KRC_E_CORRUPT ? KRC_OK : rc);
        KRC_TRY(krc_store_get_setting(scratch, "cluster.id", &other, error));
        if (strcmp(id, other) != 0) {
            KRC_TRY(krc_store_begin(store, error));
            return krc_store_end(store, krc_store_set_setting(store, "cluster.id", "", error),
                                 error);
        }
    }
    return KRC_OK;
}

static int read_copied_settings(struct krc_storage *storage, const struct krc_listing *journals,
                                struct krc_store *store, krc_error *error)
{
    struct krc_store *scratch = NULL;
    int version = 0;
    for (size_t i = 0; version == 0 && i < journals->count; i++)
        KRC_TRY(version = read_journal_settings(storage, journals->entries[i].name, store, error));
    if (version == 0)
        return 0;
    int rc = krc_store_open_in_memory(&scratch, storage->location, error);
    if (rc == KRC_OK)
        rc = forget_disputed_cluster(storage, journals, store, scratch, error);
    krc_store_close(scratch);
    KRC_TRY(rc);
    return version;
}

int krc_settings_read(struct krc_storage *storage, struct krc_store *store, krc_error *error)
{
    KRC_AUTO(krc_listing_free)
    struct krc_listing journals = {KRC_LIST_DIRECTORIES, .prefix = KRC_COMMITS};
    int rc = read_settings_in(storage, KRC_SETTINGS_OBJECT, store, error);
    if (rc != 0)
        return rc;
    KRC_TRY(krc_storage_list(storage, &journals, error));
    return read_copied_settings(storage, &journals, store, error);
}

/* ---- Columns --------------------------------------------------------------------------------- */

static struct krc_object_name name_of_columns(struct krc_checksum id)
{
    struct krc_object_name name;
    sprintf(name.text, KRC_SCHEMAS "%s", krc_checksum_text(id).text);
    return name;
}

int krc_columns_read(struct krc_storage *storage, struct krc_checksum id,
                     struct krc_buffer *columns, krc_error *error)
{
    int found = krc_storage_get(storage, name_of_columns(id).text, columns, error);
    KRC_TRY(found);
    if (found && krc_crc64(0, columns->data, columns->len) == id.value)
        return KRC_OK;
    return krc_fail(error, KRC_E_CORRUPT,
                    "%s/%s is %s: restore _krc/, and exempt it from lifecycle rules",
                    storage->location, name_of_columns(id).text, found ? "damaged" : "missing");
}

int krc_columns_write(struct krc_storage *storage, const char *columns, krc_error *error)
{
    return storage->ops->put(storage, name_of_columns(krc_columns_id(columns)).text,
                             krc_bytes_of(columns), KRC_REPLACE, error);
}
