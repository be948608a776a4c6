/*
 * Reads the store's list at one moment, and then compares it with the directory.
 */
#include "output/archive.h"

#include <limits.h>
#include <stdio.h>

#include "base/bytes.h"
#include "base/files.h"
#include "base/vec.h"
#include "output/bucket/bucket.h"
#include "archive/s3/objects.h"

#include "archive/unlisted.h"
#include "store/snapshot.h"

enum { PATH_SIZE = 4200 + KRC_FILE_NAME_MAX };

static int keep(void *arg, const struct krc_stored_file *row, krc_error *error)
{
    struct krc_archive *a = arg;
    size_t len = strlen(a->directory), size = len + strlen(row->name) + 2;
    char *topic = krc_arena_text(&a->texts, krc_bytes_of(row->topic));
    char *path = krc_arena_take(&a->texts, size);
    if (topic == NULL || path == NULL)
        return krc_fail_nomem(error, size);
    KRC_TRY(KRC_GROW(a->files, a->count, error));
    len -= len > 0 && a->directory[len - 1] == '/';
    snprintf(path, size, "%.*s/%s", (int)len, a->directory, row->name);
    struct krc_archived_file *file = &a->files[a->count++];
    *file = (struct krc_archived_file){*row, .path = path};
    file->row.topic = topic;
    file->row.name = path + len + 1;
    file->row.columns = NULL;
    return KRC_OK;
}

static int compare_keys(const void *left, const void *right)
{
    const struct krc_stored_file *a = left, *b = right;
    const int64_t differences[] = {strcmp(a->topic, b->topic), (int64_t)a->partition - b->partition,
                                   (int64_t)a->history - b->history,
                                   a->first_offset - b->first_offset};
    for (int i = 0; i < 4; i++)
        if (differences[i] != 0)
            return differences[i] < 0 ? -1 : 1;
    return 0;
}

/* If the group refuses the commit, an older file becomes the newest again. */
static int unfinish(void *arg, const struct krc_pending *pending)
{
    struct krc_archive *a = arg;
    for (size_t i = 0; i < a->count; i++) {
        struct krc_stored_file *row = &a->files[i].row;
        if (row->partition == pending->partition && strcmp(row->topic, pending->topic) == 0)
            row->is_finished = false;
    }
    return KRC_OK;
}

static int find_unlisted(struct krc_archive *a, krc_error *error)
{
    const char *id;
    KRC_TRY(krc_each_unlisted_file(a->store, a->directory, keep, a, error));
    if (a->count > 0)
        qsort(a->files, a->count, sizeof *a->files, compare_keys);
    int is_member = krc_store_get_setting(a->store, "sink.id", &id, error);
    return is_member > 0 ? krc_store_each_pending(a->store, unfinish, a, error) : is_member;
}

/* The staged name comes first, because a running replay may rename the file between the two. */
static int examine(const struct krc_archive *a, struct krc_archived_file *file, krc_error *error)
{
    char staged[PATH_SIZE];
    struct stat status;
    snprintf(staged, sizeof staged, "%s/%s" KRC_STAGED, a->directory, krc_last_part(file->path));
    int is_staged = krc_path_status(staged, &status, error);
    KRC_TRY(is_staged);
    int is_there = krc_path_status(file->path, &status, error);
    KRC_TRY(is_there);
    if (is_there)
        file->state = status.st_size < file->row.bytes ? KRC_ARCHIVED_SHORT : KRC_ARCHIVED_PRESENT;
    else
        file->state = is_staged ? KRC_ARCHIVED_STAGED : KRC_ARCHIVED_MISSING;
    return KRC_OK;
}

static int open_store(struct krc_archive *a, const char *path, krc_error *error)
{
    struct stat status;
    const char *format = "sqlite";
    int exists = krc_path_status(path, &status, error);
    KRC_TRY(exists);
    if (exists) {
        KRC_TRY(krc_store_open(&a->store, path, KRC_STORE_READ_ONLY, error));
        KRC_TRY(krc_store_get_setting(a->store, "format", &format, error));
    }
    if (strcmp(format, "sqlite") != 0)
        return KRC_OK;
    return krc_fail(error, KRC_E_NOT_FOUND,
                    "cannot list the files of \"%s\": %s %s; name the directory of a replay, and "
                    "its --store if it has one",
                    a->directory, path,
                    exists ? "is not the store of a replay to files" : "does not exist");
}

int krc_archive_open(struct krc_archive *a, const char *directory, const char *store,
                     krc_error *error)
{
    char own[PATH_SIZE];
    *a = (struct krc_archive){.directory = directory};
    if (*directory == '\0' || strlen(directory) >= 4096)
        return krc_fail(error, KRC_E_INVALID, "\"%s\" is not the path of a directory", directory);
    snprintf(own, sizeof own, "%s/krc.db", directory);
    KRC_TRY(open_store(a, store != NULL && *store != '\0' ? store : own, error));
    int has_list = krc_store_has_files(a->store, error);
    KRC_TRY(has_list);
    a->is_listed = has_list;
    KRC_TRY(has_list ? krc_store_each_file(a->store, keep, a, error) : find_unlisted(a, error));
    for (size_t i = 0; i < a->count; i++)
        KRC_TRY(examine(a, &a->files[i], error));
    return KRC_OK;
}

/* ---- From a path inside ---------------------------------------------------------------------- */

static void keep_inside(struct krc_archive *a)
{
    size_t len = strlen(a->inside), kept = 0;
    for (size_t i = 0; i < a->count; i++) {
        const char *name = a->files[i].row.name;
        if (strncmp(name, a->inside, len) == 0 && (name[len] == '\0' || name[len] == '/'))
            a->files[kept++] = a->files[i];
    }
    a->count = kept;
}

/* A krc.db that is no store, or another replay's, may lie above any directory. */
static int open_above(struct krc_archive *a, const char *above, const char *inside,
                      krc_error *error)
{
    krc_archive_close(a);
    int rc = krc_archive_open(a, above, NULL, error);
    a->above = krc_arena_text(&a->texts, krc_bytes_of(above));
    a->inside = krc_arena_text(&a->texts, krc_bytes_of(inside));
    if (a->above == NULL || a->inside == NULL)
        return krc_fail_nomem(error, strlen(above) + strlen(inside));
    keep_inside(a);
    if (rc >= 0 ? a->count == 0 : rc == KRC_E_STORE && a->store == NULL)
        return krc_fail(error, KRC_E_NOT_FOUND, "no replay has written %s/%s", above, inside);
    return rc;
}

/* `may_be`: whether a replay could have something of this name. */
static int find_archive(struct krc_archive *a, const char *path, bool (*may_be)(const char *name),
                        krc_error *error)
{
    char whole[PATH_MAX];
    int rc = krc_archive_open(a, path, NULL, error);
    /* without a real path it is a pipe; or its reader will say what is wrong */
    if (rc != KRC_E_NOT_FOUND || realpath(path, whole) == NULL)
        return rc;
    for (char *at = whole + strlen(whole); rc == KRC_E_NOT_FOUND && at > whole; at--)
        if (*at == '/' && may_be(at + 1)) {
            *at = '\0';
            rc = open_above(a, whole, at + 1, error);
            *at = '/';
        }
    a->directory = path;
    return rc;
}

static bool may_be_replayed(const char *name)
{
    enum { DEPTH_MAX = 4 }; /* TOPIC/dt=.../hour=.../FILE */
    int depth = 1;
    for (; *name != '\0'; name++)
        depth += *name == '/';
    return depth <= DEPTH_MAX;
}

static bool may_be_partition(const char *name)
{
    return strchr(name, '/') == NULL && strchr(name, '-') != NULL;
}

int krc_archive_find(struct krc_archive *a, const char *path, krc_error *error)
{
    return find_archive(a, path, may_be_replayed, error);
}

int krc_archive_of_log(struct krc_archive *a, const char *path, krc_error *error)
{
    int rc = find_archive(a, path, may_be_partition, error);
    if (rc >= 0 || rc == KRC_E_NOT_FOUND)
        return KRC_OK;
    krc_error_in(error, "cannot tell whether %s has all its files", path);
    return rc;
}

const char *krc_archived_loss(const struct krc_archived_file *file)
{
    if (file->state == KRC_ARCHIVED_MISSING)
        return "was moved or deleted";
    return file->state == KRC_ARCHIVED_SHORT ? "is too short" : NULL;
}

/* ---- In a bucket ----------------------------------------------------------------------------- */

static int load_objects(struct krc_archive *a, krc_error *error)
{
    struct krc_listing l;
    int rc = krc_survey_files(a->bucket, a->store, &l, error);
    if (rc >= 0)
        rc = krc_store_each_file(a->store, keep, a, error);
    for (size_t i = 0; rc >= 0 && i < a->count; i++) {
        struct krc_archived_file *file = &a->files[i];
        const struct krc_entry *object = krc_listing_find(&l, file->row.name);
        if (object != NULL)
            file->state =
                object->bytes < file->row.bytes ? KRC_ARCHIVED_SHORT : KRC_ARCHIVED_PRESENT;
        else
            file->state = file->row.is_finished ? KRC_ARCHIVED_MISSING : KRC_ARCHIVED_STAGED;
    }
    krc_listing_free(&l);
    return rc;
}

int krc_archive_open_bucket(struct krc_archive *a, const char *url, const krc_config *config,
                            krc_error *error)
{
    *a = (struct krc_archive){.directory = url, .is_listed = true};
    KRC_TRY(krc_store_open_in_memory(&a->store, url, error));
    KRC_TRY(krc_storage_open(&a->bucket, url, config, error));
    int found = krc_survey_settings(a->bucket, a->store, error);
    KRC_TRY(found);
    if (!found)
        return krc_fail(
            error, KRC_E_NOT_FOUND,
            "cannot list the files of \"%s\": it has no _krc/settings; name the --to of a replay",
            url);
    return load_objects(a, error);
}

void krc_archive_close(struct krc_archive *a)
{
    krc_storage_close(a->bucket);
    krc_store_close(a->store);
    krc_arena_free(&a->texts);
    free(a->files);
}
