/*
 * The files and the state of a commit object, a line each.  They get a right checksum, so that the
 * parsers behind it see them.  The same input also serves as _krc/settings, and its first line as a
 * summary and as a record of expiry.
 *
 * Rules: no name leads out of the archive; a file has as many marks as its size needs; expired
 * ranges are in order and apart.
 */
#include "archive/commit.h"
#include "archive/expiry.h"
#include "archive/proof.h"
#include "store_tables/snapshot.h"
#include "tests/fuzz/fuzz.h"
#include "store_tables/sinks.h"

static krc_error error;

static void use_commit(const struct krc_commit_object *commit, struct krc_store *store)
{
    char cluster_id[256], name[KRC_FILE_NAME_MAX];
    struct krc_stored_sink at;
    struct krc_json *files;
    if (fuzz_succeeded(krc_commit_files(commit, &files, &error), &error))
        for (const struct krc_json *f = files->first; f != NULL; f = f->next) {
            struct krc_stored_file row = krc_commit_row(commit, f);
            must(*row.name != '/' && strncmp(row.name, "../", 3) != 0 &&
                 strstr(row.name, "/../") == NULL);
            int64_t marks = row.checksum.is_known ? row.bytes / krc_stretch_of(row.bytes) : 0;
            must(marks == 0 || strlen(row.marks) == (size_t)marks * KRC_MARK_DIGITS);
        }
    krc_json_free(files);
    fuzz_succeeded(krc_commit_newest_file(commit, &at, name, &error), &error);
    fuzz_succeeded(krc_commit_restore(commit, store, "default", cluster_id, &error), &error);
}

static struct krc_expired *same_ranges(void *ranges, const struct krc_expiry_key *key)
{
    (void)key;
    return ranges;
}

static void use_as_head(struct krc_storage *storage, struct krc_bytes line)
{
    struct krc_strbuf text = {0};
    struct krc_expired expired = {0};
    struct krc_summary summary = {0};
    struct krc_json *json;
    int64_t number = 1;
    krc_build_bytes(&text, line.data, line.len);
    must(krc_expiry_write(storage, number, &text, &error) >= 0);
    fuzz_succeeded(krc_expiry_read(storage, number, same_ranges, &expired, &error), &error);
    for (size_t i = 1; i < expired.count; i++)
        must(expired.list[i - 1].to < expired.list[i].from);
    if (fuzz_succeeded(krc_json_parse(&json, line, &error), &error) &&
        krc_summary_parse(&summary, json, KRC_SERIES_MAX, &error) == 1)
        krc_summary_fold(&summary);
    krc_json_free(json);
    free(summary.spans);
    free(expired.list);
    krc_strbuf_free(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct krc_store *store;
    struct krc_storage *storage;
    if (size == 0)
        return 0;
    must(store != NULL || krc_store_open_in_memory(&store, "fuzz", &error) >= 0);
    must(krc_storage_open_memory(&storage, &error) >= 0);
    struct krc_commit_object commit = krc_no_commit(storage, "t", 0);
    struct krc_cursor in = {.p = data, .end = data + size};
    struct krc_bytes files = fuzz_until(&in, '\n'), state = fuzz_until(&in, '\n');
    krc_build_bytes(&commit.files, files.data, files.len);
    krc_build_bytes(&commit.state, state.data, state.len);
    must(krc_commit_append(&commit, KRC_FILES_PUBLISHED, &error) >= 0);
    if (fuzz_succeeded(krc_commit_read_newest(&commit, &error), &error))
        use_commit(&commit, store);
    must(storage->ops->put(storage, KRC_SETTINGS_OBJECT, (struct krc_bytes){data, size},
                           KRC_REPLACE, &error) == 1);
    fuzz_succeeded(krc_settings_read(storage, store, &error), &error);
    use_as_head(storage, files);
    krc_commit_free(&commit);
    krc_storage_close(storage);
    return 0;
}
