/*
 * A path may also be a file or a directory inside a replay's.
 */
#include "admin/restore/replay_dir.h"

#include <limits.h>
#include <stdio.h>

#include "admin/restore/histories.h"
#include "admin/restore/saved.h"
#include "base/bytes.h"
#include "base/vec.h"
#include "output/archive.h"
#include "output/bucket/bucket.h"

struct replay_dir {
    struct krc_backup *backup;
    struct krc_archive archive;
    const char *path; /* as it was given */
    bool is_lines, is_base64, is_committed;
    krc_error *error;
};

/* 1: it has this value, or is older than the setting. */
static int has_setting(const struct replay_dir *d, const char *name, const char *wanted)
{
    const char *value = wanted;
    KRC_TRY(krc_store_get_setting(d->archive.store, name, &value, d->error));
    return strcmp(value, wanted) == 0;
}

static int refuse(const struct replay_dir *d, const char *flag, const char *value, const char *why)
{
    return krc_fail(d->error, KRC_E_UNSUPPORTED, "%s was written with %s%s, %s", d->path, flag,
                    value, why);
}

#define NO_BACKUP \
    "so it cannot give the original records back; only segments and plain JSON lines are backups"

static int check_settings(struct replay_dir *d, const char *wanted)
{
    const char *format = "";
    int rc;
    KRC_TRY(krc_store_get_setting(d->archive.store, "format", &format, d->error));
    d->is_lines = strcmp(format, "jsonl") == 0;
    if (!d->is_lines && strcmp(format, "segment") != 0)
        return refuse(d, "--format ", format, NO_BACKUP);
    if (strcmp(format, wanted) != 0)
        return krc_fail(d->error, KRC_E_UNSUPPORTED, "%s has %s: name it with %s", d->path,
                        d->is_lines ? "JSON lines" : "segments",
                        krc_option_label(d->backup->options,
                                         d->is_lines ? KRC_OPTION_JSONL : KRC_OPTION_LOG_DIR));
    if ((rc = has_setting(d, "decode", "none")) <= 0)
        return rc < 0 ? rc : refuse(d, "--decode", "", NO_BACKUP);
    KRC_TRY(rc = has_setting(d, "encoding", "text"));
    d->is_base64 = !rc;
    if (!d->is_base64 && krc_option_number(d->backup->options, KRC_OPTION_BASE64))
        return krc_fail(d->error, KRC_E_MISMATCH, "%s was not written in base64: leave out %s",
                        d->path, krc_option_label(d->backup->options, KRC_OPTION_BASE64));
    KRC_TRY(rc = has_setting(d, "isolation.level", "read_committed"));
    d->is_committed = rc;
    if (d->is_lines && !d->is_committed)
        return refuse(d, "--isolation-level ", "read_uncommitted",
                      "so its aborted records cannot be told from the committed ones");
    if ((rc = has_setting(d, "filter", "none")) != 0)
        return rc;
    return krc_restore_report(d->backup->findings, KRC_SEVERITY_WARNING, "", d->error,
                              "%s has only the records that a filter has selected", d->path);
}

/* Up to which offset the file's history is restored; -1: not at all. */
static int64_t wanted_until(const struct krc_backup_part *part, const struct krc_stored_file *row)
{
    for (size_t i = part->span_count; part->is_selected && i-- > 0;)
        if (part->spans[i].history == row->history)
            return part->spans[i].to;
    return -1;
}

static bool is_in_range(const struct krc_backup_range *range, const struct krc_stored_file *row)
{
    return (range->until < 0 || row->first_offset < range->until) &&
           (row->last_offset < 0 || row->last_offset >= range->from);
}

static int note_absent(const struct replay_dir *d, const struct krc_archived_file *file,
                       const struct krc_backup_part *part)
{
    struct krc_backup *b = d->backup;
    const char *path = krc_arena_text(&b->arena, krc_bytes_of(file->path));
    if (path == NULL)
        return krc_fail_nomem(d->error, strlen(file->path));
    KRC_TRY(KRC_GROW(b->absent, b->absent_count, d->error));
    b->absent[b->absent_count++] =
        (struct krc_absent_file){path, (size_t)(part - b->parts), file->row.bytes,
                                 wanted_until(part, &file->row), d->is_base64};
    return KRC_OK;
}

/* 1: the file is to be read. */
static int check_file(const struct replay_dir *d, const struct krc_archived_file *file,
                      struct krc_backup_part *part)
{
    static const char *const faults[] = {
        [KRC_ARCHIVED_STAGED] = "is not published yet; run the replay again",
        [KRC_ARCHIVED_MISSING] = "is missing",
        [KRC_ARCHIVED_SHORT] = "is truncated",
    };
    const struct krc_stored_file *row = &file->row;
    part->is_vouched_for = d->is_committed && d->archive.is_listed;
    if (part->is_selected && part->history == 0)
        return krc_fail(d->error, KRC_E_STORE,
                        "the store lists %s, but has no history of its partition", file->path);
    if (row->first_offset >= wanted_until(part, row) || !is_in_range(&d->backup->range, row))
        return 0;
    if (d->is_lines && file->state == KRC_ARCHIVED_MISSING)
        return note_absent(d, file, part);
    const char *fault = faults[file->state];
    if (fault != NULL)
        KRC_TRY(krc_restore_report(d->backup->findings, KRC_SEVERITY_INCOMPLETE, row->topic,
                                   d->error, "%s %s", file->path, fault));
    return file->state == KRC_ARCHIVED_PRESENT || file->state == KRC_ARCHIVED_SHORT;
}

/* ---- In a bucket ----------------------------------------------------------------------------- */

static int add_beside_segments(struct krc_download *to, struct krc_listing *saved, krc_error *error)
{
    KRC_TRY(krc_storage_list(to->storage, saved, error));
    for (size_t i = 0; i < saved->count; i++)
        if (krc_is_safe_file_name(saved->entries[i].name))
            KRC_TRY(krc_download_add(to, saved->entries[i].name, KRC_DOWNLOAD_WHOLE, error));
    KRC_TRY(krc_download_add(to, "cleaner-offset-checkpoint", KRC_DOWNLOAD_WHOLE, error));
    return krc_download_add(to, "log-start-offset-checkpoint", KRC_DOWNLOAD_WHOLE, error);
}

/* A log needs all its segments, because a later one may have a marker. */
static int add_selected(const struct replay_dir *d, struct krc_download *to, bool is_log)
{
    struct krc_backup_part *part;
    for (size_t i = 0; i < d->archive.count; i++) {
        const struct krc_archived_file *file = &d->archive.files[i];
        int64_t bytes = file->state == KRC_ARCHIVED_PRESENT ? file->row.bytes : KRC_DOWNLOAD_WHOLE;
        bool exists = file->state == KRC_ARCHIVED_PRESENT || file->state == KRC_ARCHIVED_SHORT;
        KRC_TRY(krc_backup_part(d->backup, file->row.topic, file->row.partition, &part, d->error));
        if (exists && wanted_until(part, &file->row) > 0 &&
            (is_log || is_in_range(&d->backup->range, &file->row)))
            KRC_TRY(krc_download_add(to, file->row.name, bytes, d->error));
    }
    return KRC_OK;
}

static int download(const struct replay_dir *d, bool is_log)
{
    struct krc_listing saved = {KRC_LIST_FILES, .prefix = KRC_SAVED_DIRECTORY "/"};
    struct krc_backup_copy *copy = krc_arena_take(&d->backup->arena, sizeof *copy);
    if (copy == NULL)
        return krc_fail_nomem(d->error, sizeof *copy);
    *copy = (struct krc_backup_copy){d->path, .download.storage = d->archive.bucket,
                                     .next = d->backup->copies};
    d->backup->copies = copy;
    KRC_TRY(krc_download_open(&copy->download, d->error));
    KRC_TRY(add_selected(d, &copy->download, is_log));
    int rc = is_log ? add_beside_segments(&copy->download, &saved, d->error) : KRC_OK;
    if (rc >= 0)
        rc = krc_download_run(&copy->download, copy->download.storage, d->error);
    krc_listing_free(&saved);
    return rc;
}

/* ---- All files ------------------------------------------------------------------------------- */

static int hand_over(const struct replay_dir *d, const struct krc_archived_file *file,
                     int64_t until, krc_replayed_file_fn *each, void *arg)
{
    char copy[PATH_MAX];
    struct krc_replayed_file local = {file->path,
                                      file->row.is_finished ? INT64_MAX : file->row.bytes,
                                      d->is_base64, until, &file->row};
    if (d->archive.bucket != NULL) {
        snprintf(copy, sizeof copy, "%s/%s", krc_backup_local_path(d->backup, d->path),
                 file->row.name);
        local.path = copy;
    }
    return each(arg, &local, d->error);
}

static int note_enclosing(const struct replay_dir *d)
{
    struct krc_backup *b = d->backup;
    const char *path = krc_arena_text(&b->arena, krc_bytes_of(d->archive.above));
    if (path == NULL)
        return krc_fail_nomem(d->error, strlen(d->archive.above));
    KRC_TRY(KRC_GROW(b->enclosing, b->enclosing_count, d->error));
    b->enclosing[b->enclosing_count++] = path;
    return KRC_OK;
}

static int read_archive(struct replay_dir *d, const char *format, krc_replayed_file_fn *each,
                        void *arg)
{
    const struct krc_archive *a = &d->archive;
    KRC_TRY(check_settings(d, format));
    KRC_TRY(krc_backup_choose_histories(d->backup, a, d->error));
    if (a->bucket != NULL)
        KRC_TRY(download(d, strcmp(format, "segment") == 0));
    if (a->above != NULL)
        KRC_TRY(note_enclosing(d));
    for (size_t i = 0; i < a->count; i++) {
        const struct krc_archived_file *file = &a->files[i];
        struct krc_backup_part *part;
        KRC_TRY(krc_backup_part(d->backup, file->row.topic, file->row.partition, &part, d->error));
        int is_read = check_file(d, file, part);
        KRC_TRY(is_read);
        if (is_read)
            KRC_TRY(hand_over(d, file, wanted_until(part, &file->row), each, arg));
    }
    return 1;
}

int krc_replay_dir_read(struct krc_backup *backup, const char *path, const char *format,
                        krc_replayed_file_fn *each, void *arg, krc_error *error)
{
    struct replay_dir d = {backup, .path = path, .error = error};
    int rc = krc_is_s3_url(path) ? krc_archive_open_bucket(&d.archive, path, backup->config, error)
                                 : krc_archive_find(&d.archive, path, error);
    if (rc >= 0)
        rc = read_archive(&d, format, each, arg);
    else if (rc == KRC_E_NOT_FOUND && !krc_is_s3_url(path))
        rc = 0;
    krc_archive_close(&d.archive);
    return rc;
}
