/*
 * Finds and opens the archives among the paths that the user gave.
 *
 * Each archive is loaded once, however many paths lead into it.
 */
#include "archive/archives.h"

#include <limits.h>
#include <stdio.h>

#include "archive/lock_note.h"
#include "base/files.h"
#include "base/vec.h"
#include "consumer/config/config.h"
#include "util/cleanup.h"

/* ---- Paths into an archive ------------------------------------------------------------------- */

static bool is_same_location(const char *a, const char *b)
{
    struct stat x, y;
    return strcmp(a, b) == 0 ||
           (stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev && x.st_ino == y.st_ino);
}

/* A directory may have had the files of a stand-in, too. */
static bool select_in_history(struct krc_manifest_history *h, const char *inside)
{
    size_t len = strlen(inside);
    bool is_found = false, is_directory = false;
    for (size_t i = 0; i < h->file_count; i++) {
        const char *name = h->files[i].row.name;
        if (len > 0 && (strncmp(name, inside, len) != 0 || strchr("/", name[len]) == NULL))
            continue;
        h->files[i].is_selected = is_found = true;
        is_directory = name[len] == '/';
        h->is_named |= len > 0 && (h->manifest->settings.has_segments || !is_directory);
    }
    for (size_t i = 0; is_directory && i < h->file_count; i++)
        h->files[i].is_selected |= krc_is_stand_in(&h->files[i]);
    return is_found;
}

/* Selects the files at or below a name, or all for "".  False: there are none. */
static bool select_files(struct krc_manifest *m, const char *inside)
{
    bool is_found = *inside == '\0';
    m->is_whole |= is_found;
    for (size_t i = 0; i < m->history_count; i++)
        is_found |= select_in_history(&m->histories[i], inside);
    return is_found;
}

/* A replay notes where its --store is.  One that no longer fits is as good as none. */
static int open_manifest(const struct krc_archives *a, struct krc_manifest **m,
                         const char *location, const char *store,
                         const struct krc_manifest_scope *scope, krc_error *error)
{
    struct krc_lock_note lock_note;
    int rc = krc_manifest_open_part(m, location, store, a->config, scope, error);
    if (rc != KRC_E_NOT_FOUND || *store != '\0' || !krc_location_has(location, KRC_HAS_PATHS))
        return rc;
    KRC_TRY(krc_lock_note_read_in(&lock_note, location, error));
    return krc_lock_note_has_store(&lock_note, location)
               ? krc_manifest_open_part(m, location, lock_note.store, a->config, scope, error)
               : rc;
}

/* 1: there is an archive, and it has something at `inside`. */
static int add_archive(struct krc_archives *a, const char *location, const char *inside,
                       const char *store, krc_error *error)
{
    struct krc_manifest *m;
    for (size_t i = 0; i < a->count; i++)
        if (is_same_location(a->manifests[i]->storage->location, location))
            return select_files(a->manifests[i], inside);
    KRC_TRY(KRC_GROW(a->manifests, a->count, error));
    int rc =
        open_manifest(a, &m, location, store, *inside == '\0' ? &a->scope : &KRC_ALL_FILES, error);
    if (rc < 0)
        return rc == KRC_E_NOT_FOUND && *store == '\0' ? 0 : rc;
    if (!select_files(m, inside)) {
        krc_manifest_close(m);
        return 0;
    }
    a->manifests[a->count++] = m;
    return 1;
}

static int may_be_archive(const char *directory, krc_error *error)
{
    int rc = krc_has_file(directory, KRC_STORE_NAME, error);
    if (rc == 0)
        rc = krc_has_file(directory, "_krc", error);
    return rc != 0 ? rc : krc_has_file(directory, KRC_LOCK_NAME, error);
}

/* A krc.db that is no store, or another replay's, may lie above any directory. */
static int add_enclosing(struct krc_archives *a, const char *path, krc_error *error)
{
    enum { LEVELS_MAX = 4 }; /* without the directories NAME=VALUE of a replay */
    char whole[PATH_MAX];
    int rc = 0, levels = 0;
    if (realpath(path, whole) == NULL)
        return 0; /* a pipe; or its reader will say what is wrong */
    for (char *at = whole + strlen(whole); rc == 0 && levels < LEVELS_MAX && at > whole; at--) {
        if (*at != '/')
            continue;
        *at = '\0';
        if ((rc = may_be_archive(whole, error)) == 1)
            rc = add_archive(a, whole, at + 1, "", error);
        if (rc < 0 && rc != KRC_E_NOMEM && krc_has_file(whole, "krc.lock", NULL) == 0 &&
            krc_has_file(whole, "_krc", NULL) == 0)
            rc = 0;
        *at = '/';
        levels += at[1 + strcspn(at + 1, "=/")] != '=';
    }
    return rc;
}

static int may_hold_files(const char *path, krc_error *error)
{
    struct stat status;
    if (!krc_location_has(path, KRC_HAS_PATHS))
        return 1;
    int rc = strlen(path) < PATH_MAX - NAME_MAX ? krc_path_status(path, &status, error) : 0;
    return rc == 1 ? S_ISDIR(status.st_mode) : rc;
}

static int add_given_path(struct krc_archives *a, const char *path, const char *store,
                          krc_error *error)
{
    int rc = may_hold_files(path, error);
    if (rc == 1 && krc_location_has(path, KRC_HAS_PATHS) && *store == '\0')
        rc = may_be_archive(path, error);
    if (rc == 1)
        rc = add_archive(a, path, "", store, error);
    if (rc == 0 && strcmp(path, "-") != 0)
        rc = add_enclosing(a, path, error);
    if (rc != 0)
        return rc;
    KRC_TRY(KRC_GROW(a->others, a->other_count, error));
    a->others[a->other_count++] = path;
    return KRC_OK;
}

/* ---- Files that were moved ------------------------------------------------------------------- */

static int by_last_part(const void *left, const void *right)
{
    const struct krc_manifest_file *const *a = left, *const *b = right;
    return strcmp(krc_last_part((*a)->row.name), krc_last_part((*b)->row.name));
}

static int index_names(struct krc_archives *a, krc_error *error)
{
    for (size_t i = 0; i < a->count; i++)
        for (size_t k = 0; k < a->manifests[i]->file_count; k++) {
            if (krc_is_stand_in(&a->manifests[i]->files[k]))
                continue;
            KRC_TRY(KRC_GROW(a->by_name, a->file_count, error));
            a->by_name[a->file_count++] = &a->manifests[i]->files[k];
        }
    krc_sort(a->by_name, a->file_count, sizeof(struct krc_manifest_file *), by_last_part);
    return KRC_OK;
}

/* The last two parts of a name, or its only one. */
static const char *last_two_parts(const char *name)
{
    const char *last = krc_last_part(name), *stem = last - (last > name);
    while (stem > name && stem[-1] != '/')
        stem--;
    return stem;
}

/* For an entry with the same last part.  That of a segment does not name its partition: its directory
 * does, or else only its size. */
static bool is_copy_of(const struct krc_manifest_file *file, const struct krc_entry *entry)
{
    struct krc_file_id id;
    const char *last = krc_last_part(entry->name), *stem = last_two_parts(entry->name);
    bool fits = entry->bytes == file->row.bytes;
    if (!file->manifest->settings.has_segments || strcmp(stem, file->row.name) == 0)
        return fits || file->storage != file->manifest->storage;
    return fits && (stem == last || !krc_parse_stem(stem, (size_t)(last - stem - 1), &id));
}

struct krc_manifest_file *krc_archives_identify(const struct krc_archives *a,
                                                const struct krc_entry *entry)
{
    const struct krc_manifest_file wanted = {.row.name = entry->name}, *key = &wanted;
    struct krc_manifest_file *found = NULL;
    size_t low = krc_count_before(&key, a->by_name, a->file_count,
                                  sizeof(struct krc_manifest_file *), by_last_part);
    for (; low < a->file_count && by_last_part(&a->by_name[low], &key) == 0; low++)
        if (is_copy_of(a->by_name[low], entry) && (found == NULL || krc_file_lack(found) == NULL))
            found = a->by_name[low];
    return found;
}

static bool may_belong_to_a_log(const char *name)
{
    name = krc_last_part(name);
    return strstr(name, ".jsonl") != NULL || strspn(name, "0123456789") == 20 ||
           strcmp(name, "meta.properties") == 0;
}

/* Its row is gone, so only its name can tell.  A segment without its directory may be of any partition. */
static bool has_expired_in(const struct krc_manifest *m, const char *name)
{
    struct krc_file_id id;
    const char *last = krc_last_part(name), *stem = last_two_parts(name);
    if (krc_parse_any_file_name(m->settings.has_segments ? stem : last, &id) >= 0) {
        const struct krc_manifest_history *h =
            krc_manifest_find(m, id.topic, id.partition, id.history);
        return h != NULL && krc_expired_skip(&h->expired, id.first_offset) > id.first_offset;
    }
    int64_t offset = strspn(last, "0123456789") == KRC_OFFSET_DIGITS ? strtoll(last, NULL, 10) : -1;
    for (size_t i = 0; m->settings.has_segments && i < m->history_count; i++)
        if (krc_expired_skip(&m->histories[i].expired, offset) > offset)
            return true;
    return false;
}

static bool is_of_other_log(const struct krc_archives *a, const char *name)
{
    for (size_t i = 0; i < a->count; i++)
        if (has_expired_in(a->manifests[i], name))
            return false;
    return may_belong_to_a_log(name);
}

bool krc_may_be_dump(const char *name)
{
    bool is_own = strncmp(name, "_krc/", 5) == 0 || strstr(name, "/_krc/") != NULL ||
                  strstr(name, "krc-topics/") != NULL;
    return !is_own && strstr(name, ".jsonl") == NULL &&
           (strstr(name, ".json") != NULL || strstr(name, ".ndjson") != NULL);
}

/* 1: it has no other logs, and is not just a directory of dumps. */
static int take_moved_files(struct krc_archives *a, struct krc_storage *annex,
                            const struct krc_listing *listing, krc_error *error)
{
    bool has_others = false, has_dumps = false, has_moved = false;
    for (size_t i = 0; i < listing->count; i++) {
        const struct krc_entry *entry = &listing->entries[i];
        struct krc_manifest_file *file = krc_archives_identify(a, entry);
        has_moved |= file != NULL;
        has_dumps |= krc_may_be_dump(entry->name);
        if (file == NULL)
            has_others |= is_of_other_log(a, entry->name);
        else if (krc_file_lack(file) != NULL && entry->bytes >= file->row.bytes)
            KRC_TRY(krc_manifest_place_file(file, annex, entry, error));
    }
    return !has_others && (has_moved || !has_dumps);
}

static int add_annex(struct krc_archives *a, const char *path, krc_error *error)
{
    struct krc_listing listing = {KRC_LIST_FILES, .prefix = ""};
    int rc = a->count > 0 ? may_hold_files(path, error) : 0;
    if (rc <= 0)
        return rc;
    KRC_TRY(KRC_GROW(a->annexes, a->annex_count, error));
    struct krc_storage **annex = &a->annexes[a->annex_count++];
    *annex = NULL;
    KRC_TRY(krc_storage_open(annex, path, a->config, error));
    if ((rc = krc_storage_list(*annex, &listing, error)) >= 0)
        rc = take_moved_files(a, *annex, &listing, error);
    krc_listing_free(&listing);
    return rc;
}

static int add_annexes(struct krc_archives *a, krc_error *error)
{
    size_t kept = 0;
    KRC_TRY(index_names(a, error));
    for (size_t i = 0; i < a->other_count; i++) {
        int is_annex = add_annex(a, a->others[i], error);
        KRC_TRY(is_annex);
        if (!is_annex && !krc_location_has(a->others[i], KRC_HAS_PATHS))
            return krc_fail(error, KRC_E_NOT_FOUND,
                            "%s has no _krc/settings and no " KRC_STORE_NAME
                            ": name the output (--to) of a replay, or a whole copy of that output",
                            a->others[i]);
        if (!is_annex)
            a->others[kept++] = a->others[i];
    }
    a->other_count = kept;
    return KRC_OK;
}

/* ---- All paths ------------------------------------------------------------------------------- */

int krc_archives_open(struct krc_archives **archives, const char *const *paths, size_t count,
                      const krc_config *config, const struct krc_manifest_scope *scope,
                      krc_error *error)
{
    *archives = NULL;
    KRC_AUTO_PTR(krc_archives_close) struct krc_archives *a = calloc(1, sizeof *a);
    const char *store = krc_config_text(config, "archive.store.file");
    if (a == NULL)
        return krc_fail_nomem(error, sizeof *a);
    a->config = config;
    a->scope = count == 1 ? *scope : KRC_ALL_FILES;
    for (size_t i = 0; i < count; i++)
        KRC_TRY(add_given_path(a, paths[i], i == 0 ? store : "", error));
    if (a->other_count > 0)
        KRC_TRY(add_annexes(a, error));
    *archives = a;
    a = NULL;
    return KRC_OK;
}

/* The stray is the partition's first segment. */
static int adopt_partition(struct krc_archives *a, struct krc_manifest *m,
                           struct krc_manifest_history *h, krc_error *error)
{
    char stem[KRC_FILE_NAME_MAX];
    struct krc_file_id id;
    size_t len = strcspn(h->stray, "/");
    if (!krc_parse_stem(h->stray, len, &id) || id.history > 1)
        return KRC_OK;
    snprintf(stem, sizeof stem, "%.*s", (int)len, h->stray);
    KRC_TRY(KRC_GROW(a->others, a->other_count, error));
    KRC_TRY(krc_manifest_path(m, m->storage, stem, &a->others[a->other_count], error));
    a->other_count++;
    h->is_read_as_log = true;
    return KRC_OK;
}

int krc_archives_adopt_partitions(struct krc_archives *a, krc_error *error)
{
    for (size_t i = 0; i < a->count; i++) {
        struct krc_manifest *m = a->manifests[i];
        if (!m->is_whole || !m->settings.has_segments || m->origin == KRC_FROM_JOURNAL ||
            !krc_storage_has(m->storage, KRC_HAS_PATHS))
            continue;
        for (size_t k = 0; k < m->history_count; k++)
            if (m->histories[k].stray != NULL && m->histories[k].read_count == 0)
                KRC_TRY(adopt_partition(a, m, &m->histories[k], error));
    }
    return KRC_OK;
}

void krc_archives_explain_others(const struct krc_archives *a, krc_error *error)
{
    for (size_t i = 0; i < a->other_count; i++)
        if (krc_has_file(a->others[i], "krc.lock", NULL) == 1)
            krc_fail(error, KRC_E_NOT_FOUND,
                     "%s has no " KRC_STORE_NAME " that lists its files: put it back, or name the "
                     "replay's --store in archive.store.file; krc restore --jsonl needs neither",
                     a->others[i]);
}

void krc_archives_close(struct krc_archives *a)
{
    if (a == NULL)
        return;
    for (size_t i = 0; i < a->count; i++)
        krc_manifest_close(a->manifests[i]);
    for (size_t i = 0; i < a->annex_count; i++)
        krc_storage_close(a->annexes[i]);
    free(a->manifests);
    free(a->annexes);
    free(a->by_name);
    free(a->others);
    free(a);
}
