/*
 * Reads all lines into the spool.  The files of a partition are merged by offset, because
 * directories by time, and the members of a group, each have only some of its records.
 */
#include "admin/restore/jsonl.h"

#include <limits.h>
#include <stdio.h>

#include "admin/restore/json_record.h"
#include "admin/restore/line_reader.h"
#include "admin/restore/replay_dir.h"
#include "admin/restore/spool.h"
#include "base/bytes.h"
#include "base/files.h"
#include "base/vec.h"

struct input {
    struct krc_replayed_file file;
    size_t part;                    /* of its first line */
    int64_t offset;                 /* of its next line */
    int64_t line;                   /* the number of that line */
    struct krc_line_reader *reader; /* NULL: it is not open, and `parsed` is empty */
    struct krc_json_record parsed;
};

struct inputs {
    struct krc_backup *backup;
    struct input *list;
    size_t count, open;
};

/* ---- One file -------------------------------------------------------------------------------- */

static int explain(const struct input *in, int rc, krc_error *error)
{
    const char *name = strcmp(in->file.path, "-") == 0 ? "standard input" : in->file.path;
    if (rc < 0 && in->line == 0)
        krc_error_in(error, "%s", name);
    else if (rc < 0)
        krc_error_in(error, "%s, line %lld", name, (long long)in->line);
    return rc;
}

static void close_input(struct inputs *all, struct input *in)
{
    all->open -= in->reader != NULL;
    krc_line_reader_close(in->reader);
    krc_json_record_free(&in->parsed);
    in->reader = NULL;
}

static bool is_blank(struct krc_bytes line)
{
    while (line.len > 0 && memchr(" \t\r", line.data[line.len - 1], 3) != NULL)
        line.len--;
    return line.len == 0;
}

/* 1: the next record is parsed; 0: the end. */
static int advance(struct input *in, krc_error *error)
{
    struct krc_bytes line;
    int rc;
    do
        in->line++;
    while ((rc = krc_line_reader_next(in->reader, &line, error)) == 1 && is_blank(line));
    if (rc <= 0)
        return explain(in, rc, error);
    KRC_TRY(
        explain(in, krc_json_record_parse(&in->parsed, line, in->file.is_base64, error), error));
    in->offset = in->parsed.record.offset;
    return in->file.until == KRC_NO_END || in->offset < in->file.until;
}

/* At the line where it was closed, or the first.  Returns as advance. */
static int open_input(struct inputs *all, struct input *in, krc_error *error)
{
    struct krc_bytes skipped;
    int64_t line = in->line;
    int rc = krc_line_reader_open(&in->reader, in->file.path, in->file.bytes,
                                  &all->backup->config->interrupt, error);
    all->open += in->reader != NULL;
    for (in->line = 0; rc >= 0 && in->line + 1 < line; in->line++)
        rc = krc_line_reader_next(in->reader, &skipped, error);
    return rc < 0 ? explain(in, rc, error) : advance(in, error);
}

/* Spools its records up to an offset.  1: it has more. */
static int spool_up_to(struct inputs *all, struct input *in, int64_t offset, krc_error *error)
{
    int rc = in->reader != NULL ? 1 : open_input(all, in, error);
    for (; rc == 1 && in->offset <= offset; rc = advance(in, error))
        KRC_TRY(explain(in,
                        krc_spool_add(all->backup, in->parsed.topic, in->parsed.partition,
                                      &in->parsed.record, error),
                        error));
    return rc;
}

static int spool_file(void *arg, const struct krc_replayed_file *file, krc_error *error)
{
    struct input in = {.file = *file};
    int rc = spool_up_to(arg, &in, INT64_MAX, error);
    close_input(arg, &in);
    return rc;
}

/* ---- Directories ----------------------------------------------------------------------------- */

static int add_file(void *arg, const struct krc_replayed_file *file, krc_error *error)
{
    struct inputs *all = arg;
    struct input in = {.file = *file};
    struct krc_backup_part *part = NULL;
    int rc = open_input(all, &in, error);
    if (rc == 1)
        rc = krc_backup_part(all->backup, in.parsed.topic, in.parsed.partition, &part, error);
    close_input(all, &in);
    if (rc < 0 || part == NULL)
        return rc;
    in.part = (size_t)(part - all->backup->parts);
    if ((in.file.path = krc_arena_text(&all->backup->arena, krc_bytes_of(file->path))) == NULL)
        return krc_fail_nomem(error, strlen(file->path));
    KRC_TRY(KRC_GROW(all->list, all->count, error));
    all->list[all->count++] = in;
    return KRC_OK;
}

static bool has_jsonl_name(const char *name)
{
    for (const char *at = name; (at = strstr(at, ".jsonl")) != NULL; at++)
        if (at[6] == '\0' || strcmp(at + 6, ".gz") == 0 || strcmp(at + 6, ".zst") == 0)
            return true;
    return false;
}

/* For a directory without a store.  The deepest files are TOPIC/dt=.../hour=.../FILE. */
static int add_tree(struct inputs *all, const struct krc_replayed_file *tree, int depth,
                    krc_error *error)
{
    char path[PATH_MAX];
    const struct krc_replayed_file entry = {path, INT64_MAX, tree->is_base64, .until = KRC_NO_END};
    struct stat status;
    const char *name;
    DIR *dir = opendir(tree->path);
    if (dir == NULL)
        return krc_fail_errno(error, "cannot list %s", tree->path);
    int rc = KRC_OK;
    while (rc >= 0 && (rc = krc_next_entry(dir, tree->path, &name, error)) == 1) {
        snprintf(path, sizeof path, "%s/%s", tree->path, name);
        if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0 ||
            (rc = krc_path_status(path, &status, error)) < 0)
            continue;
        if (rc == 1 && S_ISDIR(status.st_mode))
            rc = depth < 3 ? add_tree(all, &entry, depth + 1, error) : KRC_OK;
        else if (has_jsonl_name(name))
            rc = add_file(all, &entry, error);
    }
    closedir(dir);
    return rc;
}

static int by_next_line(const void *left, const void *right)
{
    const struct input *a = left, *b = right;
    if (a->part != b->part)
        return a->part < b->part ? -1 : 1;
    return a->offset != b->offset ? (a->offset > b->offset) - (a->offset < b->offset)
                                  : strcmp(a->file.path, b->file.path);
}

/* The list stays sorted: its first file is read up to the next one's offset, and then moves back. */
static int merge(struct inputs *all, krc_error *error)
{
    enum { OPEN_MAX_FILES = 64 };
    if (all->count == 0)
        return KRC_OK;
    qsort(all->list, all->count, sizeof *all->list, by_next_line);
    for (struct input *first = all->list, *end = first + all->count; first < end;) {
        bool is_alone = first + 1 == end || first[1].part != first->part;
        int has_more = spool_up_to(all, first, is_alone ? INT64_MAX : first[1].offset, error);
        KRC_TRY(has_more);
        if (!has_more || all->open > OPEN_MAX_FILES)
            close_input(all, first);
        struct input moved = *first, *at = first;
        for (; has_more && at + 1 < end && by_next_line(at + 1, &moved) < 0; at++)
            at[0] = at[1];
        *at = moved;
        first += !has_more;
    }
    return KRC_OK;
}

/* ---- All paths ------------------------------------------------------------------------------- */

static int add_path(struct inputs *all, const char *path, krc_error *error)
{
    struct krc_backup *b = all->backup;
    const struct krc_replayed_file file = {
        path, INT64_MAX, krc_option_number(b->options, KRC_OPTION_BASE64), .until = KRC_NO_END};
    struct stat status;
    if (krc_is_s3_url(path))
        return krc_replay_dir_read(b, path, "jsonl", add_file, all, error);
    int rc = strcmp(path, "-") == 0 ? 0 : krc_path_status(path, &status, error);
    if (rc <= 0)
        return rc < 0 ? rc : spool_file(all, &file, error);
    if ((rc = krc_replay_dir_read(b, path, "jsonl", add_file, all, error)) != 0)
        return rc;
    if (!S_ISDIR(status.st_mode))
        return spool_file(all, &file, error);
    KRC_TRY(add_tree(all, &file, 0, error));
    return krc_restore_report(
        b->findings, KRC_SEVERITY_WARNING, "", error,
        "%s has no krc.db, so krc cannot tell whether files are missing, or how they were written",
        path);
}

static bool is_same_file(const struct input *in, const struct krc_absent_file *file)
{
    struct stat status;
    if (in->part != file->part)
        return false;
    const char *name = strrchr(in->file.path, '/'), *wanted = strrchr(file->path, '/');
    return name != NULL && wanted != NULL && strcmp(name, wanted) == 0 &&
           stat(in->file.path, &status) == 0 && status.st_size == file->bytes;
}

/* A file that was moved to another of the directories is read as its own store says. */
static int find_absent(struct inputs *all, const struct krc_absent_file *file, krc_error *error)
{
    const struct krc_backup *b = all->backup;
    for (size_t i = 0; i < all->count; i++)
        if (is_same_file(&all->list[i], file)) {
            all->list[i].file.is_base64 = file->is_base64;
            all->list[i].file.until = file->until;
            return KRC_OK;
        }
    return krc_restore_report(
        b->findings, KRC_SEVERITY_INCOMPLETE, b->parts[file->part].topic, error,
        "%s is missing: put it back, or name a local directory that has it with another %s",
        file->path, krc_option_label(b->options, KRC_OPTION_JSONL));
}

static int open_jsonl(struct krc_backup *b, const char *const *paths, size_t count,
                      krc_error *error)
{
    struct inputs all = {.backup = b};
    int rc = krc_spool_open(b, error);
    for (size_t i = 0; rc >= 0 && i < count; i++)
        rc = add_path(&all, paths[i], error);
    for (size_t i = 0; rc >= 0 && i < b->absent_count; i++)
        rc = find_absent(&all, &b->absent[i], error);
    if (rc >= 0)
        rc = merge(&all, error);
    for (size_t i = 0; i < all.count; i++)
        close_input(&all, &all.list[i]);
    free(all.list);
    return rc < 0 ? rc : krc_spool_flush(b, error);
}

const struct krc_backup_ops krc_jsonl_backup = {
    "record", open_jsonl, krc_spool_close, krc_spool_seek, krc_spool_next, krc_spool_end, NULL};
