/*
 * Checks which of a manifest's files exist in the storage.
 *
 * A *run* is a history's consecutive files in one directory.  Their names follow each other, so one
 * request lists a thousand of them.
 */
#include "archive/presence.h"

#include <pthread.h>
#include <stdio.h>

enum { ONE_PAGE = 1000 };

/* ---- Listing --------------------------------------------------------------------------------- */

struct run_listing {
    struct krc_manifest *m;
    pthread_mutex_t mutex; /* for its listing */
};

/* Lists a part into the manifest.  `last` gets its last name, unless nothing follows that. */
static int list_part(struct run_listing *r, struct krc_listing part, char last[KRC_FILE_NAME_MAX],
                     krc_error *error)
{
    int rc = krc_storage_list(r->m->storage, &part, error);
    pthread_mutex_lock(&r->mutex);
    for (size_t i = 0; rc >= 0 && i < part.count; i++)
        rc = krc_listing_add(&r->m->listing, part.entries[i], error);
    pthread_mutex_unlock(&r->mutex);
    snprintf(last, KRC_FILE_NAME_MAX, "%s",
             part.enough > 0 && part.count >= part.enough ? part.entries[part.count - 1].name : "");
    krc_listing_free(&part);
    return rc;
}

static bool is_to_list(const struct krc_manifest_file *file)
{
    return !krc_is_stand_in(file) && file->path == NULL;
}

static bool continues_run(const struct krc_manifest *m, size_t i)
{
    if (i == 0 || i >= m->file_count)
        return false;
    const struct krc_stored_file *a = &m->files[i - 1].row, *b = &m->files[i].row;
    return is_to_list(&m->files[i]) && a->partition == b->partition && a->history == b->history &&
           strcmp(a->topic, b->topic) == 0 && is_to_list(&m->files[i - 1]) &&
           strncmp(a->name, b->name, (size_t)(krc_last_part(a->name) - a->name)) == 0;
}

/* One more name shows a file that no commit explains. */
static int list_run(void *arg, size_t first, krc_error *error)
{
    struct run_listing *r = arg;
    const struct krc_manifest_file *files = r->m->files;
    char after[KRC_FILE_NAME_MAX];
    size_t end = first + 1;
    if (!is_to_list(&files[first]) || continues_run(r->m, first))
        return KRC_OK;
    while (continues_run(r->m, end))
        end++;
    snprintf(after, sizeof after, "%.*s", (int)strlen(files[first].row.name) - 1,
             files[first].row.name);
    struct krc_listing part = {KRC_LIST_FILES, "", after, .enough = end - first + 1};
    do {
        KRC_TRY(list_part(r, part, after, error));
        part.enough *= 2;
    } while (*after != '\0' && strcmp(after, files[end - 1].row.name) < 0);
    return KRC_OK;
}

int krc_manifest_list_new_files(struct krc_manifest *m, krc_error *error)
{
    struct run_listing r = {m, PTHREAD_MUTEX_INITIALIZER};
    if (krc_storage_has(m->storage, KRC_HAS_SERVER))
        KRC_TRY(krc_storage_run_each(m->storage, m->file_count, list_run, &r, error));
    krc_listing_sort(&m->listing);
    return KRC_OK;
}

/* A partition without a journal shows after the last file of another, or among the first names. */
static int list_runs(struct run_listing *r, krc_error *error)
{
    const struct krc_listing page = {KRC_LIST_FILES, "", .enough = ONE_PAGE};
    const struct krc_listing after_own = {KRC_LIST_FILES, "", "_krc0", .enough = ONE_PAGE};
    const struct krc_listing saved = {KRC_LIST_FILES, .prefix = KRC_SAVED_DIRECTORY "/"};
    const struct krc_listing markers = {KRC_LIST_FILES, .prefix = KRC_SAVED_MARKERS};
    char last[KRC_FILE_NAME_MAX];
    KRC_TRY(list_part(r, page, last, error));
    if (*last == '\0')
        return KRC_OK;
    KRC_TRY(list_part(r, after_own, last, error));
    KRC_TRY(list_part(r, saved, last, error));
    KRC_TRY(list_part(r, markers, last, error));
    return krc_manifest_list_new_files(r->m, error);
}

/* Returns the first of the manifest's names that comes after `name`, or NULL. */
static const char *next_listed_name(const struct krc_manifest *m, const char *name)
{
    const char *next = NULL;
    for (const struct krc_manifest_file *f = m->files; f < m->files + m->file_count; f++)
        if (is_to_list(f) && strcmp(f->row.name, name) > 0 &&
            (next == NULL || strcmp(f->row.name, next) < 0))
            next = f->row.name;
    return next;
}

/* Sets `after` so that a listing goes on at the next listed file in the top directory of `last`, or else
 * after that directory. */
static void skip_foreign_names(const struct krc_manifest *m, const char *last,
                               struct krc_strbuf *after)
{
    const char *next = next_listed_name(m, last);
    size_t top = strcspn(last, "/");
    bool is_inside = next != NULL && strncmp(next, last, top + 1) == 0;
    if (last[top] == '\0' || (is_inside && strncmp(next, last, strlen(next) - 1) == 0))
        krc_build(after, "%s", last);
    else if (is_inside)
        krc_build_bytes(after, next, strlen(next) - 1);
    else
        krc_build(after, "%.*s%c", (int)top, last, '/' + 1);
}

/* Another writer may have millions of objects beside the archive's.  A whole page of them is taken as a
 * sign that no unlisted file of a replay follows. */
static int list_among_others(struct krc_manifest *m, krc_error *error)
{
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf after = {};
    for (;;) {
        KRC_AUTO(krc_listing_free)
        struct krc_listing page = {KRC_LIST_FILES, "", (const char *)after.buffer.data,
                                   .enough = ONE_PAGE};
        bool has_own = false;
        KRC_TRY(krc_storage_list(m->storage, &page, error));
        for (size_t i = 0; i < page.count; i++) {
            has_own = has_own || krc_is_name_of_a_replay(page.entries[i].name);
            KRC_TRY(krc_listing_add(&m->listing, page.entries[i], error));
        }
        if (page.count < ONE_PAGE)
            return KRC_OK;
        krc_strbuf_free(&after);
        if (has_own)
            krc_build(&after, "%s", page.entries[page.count - 1].name);
        else
            skip_foreign_names(m, page.entries[page.count - 1].name, &after);
        KRC_TRY(krc_strbuf_check(&after, error));
    }
}

static bool has_unread_journal(const struct krc_manifest *m, const struct krc_file_id *id)
{
    const struct krc_manifest_history *h =
        krc_manifest_find(m, id->topic, id->partition, INT32_MAX);
    return (h != NULL && h->unreadable != NULL) ||
           (m->scope.omits_topics &&
            !m->scope.selects(m->scope.selection, id->topic, id->partition));
}

/* They would seem to have no commits. */
static void drop_unread_names(struct krc_manifest *m)
{
    struct krc_listing *l = &m->listing;
    struct krc_file_id id;
    size_t kept = 0;
    for (size_t i = 0; i < l->count; i++)
        if (krc_parse_any_file_name(l->entries[i].name, &id) < 0 || !has_unread_journal(m, &id))
            l->entries[kept++] = l->entries[i];
    l->count = kept;
}

int krc_manifest_list(struct krc_manifest *m, krc_error *error)
{
    struct run_listing r = {m, PTHREAD_MUTEX_INITIALIZER};
    bool has_skipped = m->scope.omits_topics;
    for (size_t i = 0; i < m->file_count; i++)
        has_skipped |= m->files[i].state == KRC_ARCHIVED_SKIPPED;
    bool has_server = krc_storage_has(m->storage, KRC_HAS_SERVER);
    if (has_server && has_skipped)
        KRC_TRY(list_runs(&r, error));
    else if (has_server && (m->settings.has_levels || strcmp(m->settings.format, "parquet") == 0))
        KRC_TRY(list_among_others(m, error));
    else
        KRC_TRY(krc_storage_list(m->storage, &m->listing, error));
    if (m->scope.omits_topics || m->scope.defers_damage)
        drop_unread_names(m);
    return KRC_OK;
}

/* ---- Looking --------------------------------------------------------------------------------- */

/* A replay to a directory may have gone on since the listing.  1: the entry is there. */
static int find_entry(const struct krc_manifest_file *file, struct krc_entry *entry,
                      krc_error *error)
{
    struct krc_storage *storage = file->manifest->storage;
    const struct krc_entry *listed = krc_listing_find(&file->manifest->listing, entry->name);
    if (!krc_storage_has(storage, KRC_HAS_SERVER) &&
        (listed == NULL || listed->bytes < file->row.bytes))
        return storage->ops->stat(storage, entry->name, &entry->bytes, error);
    entry->bytes = listed != NULL ? listed->bytes : 0;
    return listed != NULL;
}

/* Its own name comes twice, because the replay may rename the file between two looks. */
static int look_for_file(struct krc_manifest_file *file, krc_error *error)
{
    struct krc_manifest *m = file->manifest;
    char staged[KRC_FILE_NAME_MAX + sizeof KRC_STAGED];
    const char *const names[] = {file->row.name, staged, file->row.name};
    snprintf(staged, sizeof staged, "%s" KRC_STAGED, krc_last_part(file->row.name));
    bool is_unpublished = m->origin == KRC_FROM_JOURNAL && !file->row.is_finished;
    if (file->state != KRC_ARCHIVED_STAGED)
        file->state = is_unpublished ? KRC_ARCHIVED_STAGED : KRC_ARCHIVED_MISSING;
    for (size_t i = 0; i < 3 && file->storage == NULL; i++) {
        struct krc_entry entry = {.name = names[i]};
        int is_there = find_entry(file, &entry, error);
        KRC_TRY(is_there == 1 ? krc_manifest_place_file(file, m->storage, &entry, error)
                              : is_there);
        if (is_there && names[i] != staged)
            return KRC_OK;
    }
    if (file->state == KRC_ARCHIVED_PRESENT)
        file->state = KRC_ARCHIVED_STAGED;
    return krc_manifest_path(m, m->storage, file->row.name, &file->path, error);
}

int krc_manifest_look_for_files(struct krc_manifest *m, krc_error *error)
{
    for (size_t i = 0; i < m->file_count; i++) {
        struct krc_manifest_file *file = &m->files[i];
        if (file->path != NULL)
            continue;
        KRC_TRY(krc_is_stand_in(file)
                    ? krc_manifest_path(m, m->storage, file->row.name, &file->path, error)
                    : look_for_file(file, error));
    }
    return KRC_OK;
}
