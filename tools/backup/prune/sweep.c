/*
 * Deletes expired files and their commit objects.
 *
 * A commit belongs to the files that it publishes, or else to those of the next commit that has any.
 */
#include "backup/prune/sweep.h"

#include "admin/options.h"
#include "archive/local/directory.h"
#include "base/bytes.h"
#include "base/files.h"
#include "base/vec.h"
#include "consumer/config/config.h"

struct sweeping {
    const struct krc_prune_request *request;
    const struct krc_manifest *m;
    const char **names;
    size_t count, done;
};

static int doom(struct sweeping *s, const char *name, krc_error *error)
{
    KRC_TRY(KRC_GROW(s->names, s->count, error));
    s->names[s->count++] = name;
    return KRC_OK;
}

static int remove_doomed(void *arg, size_t index, krc_error *error)
{
    const struct sweeping *s = arg;
    return s->m->storage->ops->remove(s->m->storage, s->names[s->done + index], error);
}

static bool is_swept(const struct sweeping *s, const struct krc_manifest_file *file)
{
    const struct krc_stored_file *row = &file->row;
    return file->state != KRC_ARCHIVED_SKIPPED && (file->storage == NULL || file->is_doomed) &&
           krc_options_cover(s->request->options, row->topic, row->partition) &&
           krc_file_has_expired(krc_manifest_find(s->m, row->topic, row->partition, row->history),
                                file);
}

/* A prune that was killed may not have flushed its last deletion.  A power cut would then bring the
 * file back after its commit has gone, and no prune would ever delete it. */
static int flush_earlier_deletions(const struct sweeping *s, krc_error *error)
{
    struct krc_bytes flushed = {0};
    for (size_t i = 0; i < s->m->file_count; i++) {
        const struct krc_manifest_file *file = &s->m->files[i];
        if (file->storage != NULL || krc_is_stand_in(file) || !is_swept(s, file))
            continue;
        const struct krc_bytes directory = {(const uint8_t *)file->path,
                                            (size_t)(krc_last_part(file->path) - file->path)};
        int rc = krc_bytes_compare(directory, flushed) == 0 ? KRC_OK
                                                            : krc_flush_parent(file->path, error);
        KRC_TRY(rc == KRC_E_NOT_FOUND ? KRC_OK : rc);
        flushed = directory;
    }
    return KRC_OK;
}

/* Empty directories slow queries down, and still show the values of their fields. */
static int sweep_directories(const struct sweeping *s, krc_error *error)
{
    const struct krc_storage *storage = s->m->storage;
    if (!s->m->settings.has_levels || !krc_storage_has(storage, KRC_HAS_PATHS))
        return KRC_OK;
    for (const struct krc_manifest_file *f = s->m->files; f < s->m->files + s->m->file_count; f++)
        if (!krc_is_stand_in(f) && is_swept(s, f) &&
            krc_remove_empty_levels(storage, f->row.name) != 0)
            return krc_fail_errno(error, "cannot remove the empty directories of %s", f->path);
    return KRC_OK;
}

static int sweep_files(struct sweeping *s, krc_error *error)
{
    enum { FILES_PER_REPORT = 256 };
    for (size_t i = 0; i < s->m->file_count; i++)
        if (s->m->files[i].storage != NULL && is_swept(s, &s->m->files[i]))
            KRC_TRY(doom(s, s->m->files[i].name, error));
    while (s->done < s->count) {
        size_t some = (size_t)krc_least((int64_t)(s->count - s->done), FILES_PER_REPORT);
        KRC_TRY(krc_check_interrupt(&s->request->config->interrupt, "pruning", error));
        KRC_TRY(krc_storage_run_each(s->m->storage, some, remove_doomed, s, error));
        s->done += some;
        krc_options_report(s->request->options, &(struct krc_progress){s->done, .total = s->count});
    }
    for (size_t i = 0; i < s->m->file_count; i++)
        if (is_swept(s, &s->m->files[i]))
            s->m->files[i].storage = NULL;
    return sweep_directories(s, error);
}

/* ---- Commits --------------------------------------------------------------------------------- */

/* A partition's files, which are in the order of their commits. */
struct journal_files {
    const struct krc_manifest_file *first, *end;
};

/* A commit may have files of several histories, and a stand-in has only the number of its last commit. */
static bool may_begin_earlier(const struct sweeping *s, const struct krc_manifest_file *file,
                              const struct krc_manifest_file *before)
{
    return krc_is_stand_in(file) && file->span.commits > 1 && !is_swept(s, file) &&
           file->row.history != before->row.history;
}

/* Drops the files of earlier commits, so ask in ascending order, and not beyond the last file. */
static bool is_needed(const struct sweeping *s, struct journal_files *files, int64_t commit)
{
    while (files->first->span.last_commit < commit)
        files->first++;
    const struct krc_manifest_file *f = files->first;
    for (; f < files->end && f->span.last_commit == files->first->span.last_commit; f++)
        if (!is_swept(s, f))
            return true;
    return f < files->end && may_begin_earlier(s, f, f - 1);
}

static int sweep_commits_below(struct sweeping *s, const struct krc_manifest_history *h,
                               struct journal_files files, int64_t limit, krc_error *error)
{
    struct krc_object_name directory = krc_commit_name(h->topic, h->partition, 0);
    struct krc_object_name after = krc_series_name(directory.text, limit);
    struct krc_listing l = {KRC_LIST_FILES, directory.text, .after = after.text};
    /* the first commit may carry records, and no writer of version 1 has seen such an archive */
    bool may_carry = s->m->settings.has_segments && s->m->settings.is_compressed;
    int64_t kept = may_carry ? 0 : h->journal.summarised_from;
    int rc = krc_storage_list(s->m->storage, &l, error);
    for (size_t i = l.count; rc >= 0 && i-- > 0;) {
        int64_t number = krc_series_number(directory.text, l.entries[i].name);
        if (number > kept && number < limit && !is_needed(s, &files, number))
            rc = doom(s, l.entries[i].name, error);
    }
    if (rc >= 0)
        rc = krc_storage_run_each(s->m->storage, s->count, remove_doomed, s, error);
    krc_listing_free(&l);
    free(s->names);
    return rc;
}

/* The index is that of a history; a partition's first one does the work. */
static int sweep_journal(void *arg, size_t index, krc_error *error)
{
    const struct sweeping *all = arg;
    struct sweeping s = {all->request, .m = all->m};
    const struct krc_manifest_history *first = &s.m->histories[index], *h = first;
    struct journal_files files = {0};
    int64_t limit = 0;
    if (first->cause != KRC_HISTORY_FIRST || first->journal.summarised_from == 0)
        return KRC_OK;
    do
        for (size_t i = 0; i < h->file_count; i++) {
            files = (struct journal_files){files.first != NULL ? files.first : h->files,
                                           &h->files[i + 1]};
            if (is_swept(&s, &h->files[i]))
                limit = krc_least(h->files[i].span.last_commit + 1, h->published_commit);
        }
    while (!h++->is_newest);
    return limit > 0 ? sweep_commits_below(&s, first, files, limit, error) : KRC_OK;
}

int krc_prune_sweep(const struct krc_prune_request *request, struct krc_manifest *m,
                    krc_error *error)
{
    struct sweeping s = {request, .m = m};
    if (krc_storage_has(m->storage, KRC_HAS_PATHS))
        KRC_TRY(flush_earlier_deletions(&s, error));
    int rc = sweep_files(&s, error);
    free(s.names);
    return rc < 0 ? rc
                  : krc_storage_run_each(m->storage, m->history_count, sweep_journal, &s, error);
}
