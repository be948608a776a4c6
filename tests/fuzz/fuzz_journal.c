/*
 * The files and the state of a commit object, a line each.  They get a right checksum, so that the
 * parsers behind it see them.  The same input also serves as _krc/settings.
 *
 * Rules: no name leads out of the archive; a file has as many marks as its size needs.
 */
#include "archive/commit.h"
#include "archive/proof.h"
#include "store/snapshot.h"
#include "tests/fuzz/fuzz.h"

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
    fuzz_succeeded(krc_settings_parse(store, (struct krc_bytes){data, size}, &error), &error);
    krc_commit_free(&commit);
    krc_storage_close(storage);
    return 0;
}
