/*
 * Adds JSON lines that have no manifest to the input of a restore.
 *
 * Reads all lines into the spool.  The files of a partition are merged by offset, because
 * directories by time, and the members of a group, each have only some of its records.
 */
#include "backup/restore/jsonl.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "backup/restore/cursor.h"
#include "backup/restore/dumps.h"
#include "backup/restore/spool.h"
#include "archive/reading/json_record.h"
#include "archive/reading/line_reader.h"
#include "archive/lock_note.h"
#include "base/bytes.h"
#include "base/files.h"
#include "base/utf8.h"
#include "util/cleanup.h"
#include "util/heap.h"

struct descriptor {
    int fd;
    const struct krc_interrupt *interrupt;
};

struct input {
    const char *path;
    bool is_base64;
    struct descriptor *file;        /* while it is open, and not parked */
    size_t part;                    /* of its first line */
    int64_t offset;                 /* of its next line */
    int64_t line;                   /* the number of that line */
    int64_t lines_read;             /* a record may have several */
    struct krc_line_reader *reader; /* NULL: it is not open, and `parsed` is empty */
    struct krc_json_record parsed;
};

struct inputs {
    struct krc_restore_input *backup;
    struct input *list;
    size_t count, open;
    struct krc_scratch *scratch;        /* of the parked readers */
    struct archived_records **archived; /* for each part that was there before; or NULL */
    size_t archived_count;
    struct krc_dump_remarks remarks;
    bool is_unproven; /* a replay may have kept its store elsewhere */
};

/* ---- A partition that is in an archive, too -------------------------------------------------- */

struct archived_records {
    struct krc_input_part part; /* as it was before it had lines */
    struct krc_input_cursor cursor;
    struct krc_record next;
    bool has_next;
};

static int read_archived(struct archived_records *a, krc_error *error)
{
    while (!(a->has_next = krc_item_next_record(&a->cursor.item, &a->next))) {
        int rc = krc_input_next(&a->cursor, error);
        if (rc <= 0)
            return rc;
        KRC_TRY(krc_input_unpack(&a->cursor, error));
    }
    return KRC_OK;
}

static int spool_archived(struct archived_records *a, int64_t before, krc_error *error)
{
    while (a != NULL && a->has_next && a->next.offset < before) {
        KRC_TRY(krc_line_spool_add(a->cursor.backup, a->part.topic, a->part.partition, &a->next,
                                   error));
        KRC_TRY(read_archived(a, error));
    }
    return KRC_OK;
}

static int spool_line(struct inputs *all, const struct krc_json_record *line, krc_error *error)
{
    struct krc_input_part *part;
    KRC_TRY(krc_input_part(all->backup, line->topic, line->partition, &part, error));
    size_t i = (size_t)(part - all->backup->parts);
    if (part->place != NULL) {
        struct archived_records *a = all->archived[i] = calloc(1, sizeof *a);
        if (a == NULL)
            return krc_fail_nomem(error, sizeof *a);
        a->part = *part;
        part->place = NULL;
        KRC_TRY(krc_input_seek(&a->cursor, all->backup, &a->part, KRC_EARLIEST, error));
        KRC_TRY(read_archived(a, error));
    }
    if (i < all->archived_count)
        KRC_TRY(spool_archived(all->archived[i], line->record.offset, error));
    int rc = krc_line_spool_add(all->backup, line->topic, line->partition, &line->record, error);
    return rc == 1 ? krc_dump_remark(all->backup, &all->remarks, line, error) : rc;
}

/* ---- One file -------------------------------------------------------------------------------- */

static int explain(const struct input *in, int rc, krc_error *error)
{
    const char *name = strcmp(in->path, "-") == 0 ? "standard input" : in->path;
    if (rc < 0 && in->line == 0)
        krc_error_in(error, "%s", name);
    else if (rc < 0)
        krc_error_in(error, "%s, line %lld", name, (long long)in->line);
    return rc;
}

/* A pipe may be silent for long, and must not keep the application from interrupting. */
static int read_descriptor(void *descriptor, uint8_t *to, size_t len, krc_error *error)
{
    const struct descriptor *d = descriptor;
    for (;;) {
        KRC_TRY(krc_check_interrupt(d->interrupt, "reading", error));
        int ready = poll(&(struct pollfd){.fd = d->fd, .events = POLLIN}, 1, 100);
        ssize_t got = ready > 0 ? read(d->fd, to, len) : -1;
        if (got >= 0)
            return (int)got;
        if (ready != 0 && errno != EINTR && errno != EAGAIN)
            return krc_fail_errno(error, "cannot read");
    }
}

static int open_reader(struct inputs *all, struct input *in, krc_error *error)
{
    if ((in->file = malloc(sizeof *in->file)) == NULL)
        return krc_fail_nomem(error, sizeof *in->file);
    all->open++;
    in->file->interrupt = &all->backup->config->interrupt;
    in->file->fd = strcmp(in->path, "-") == 0 ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                              : open(in->path, O_RDONLY | O_CLOEXEC);
    return in->file->fd < 0 ? krc_fail_errno(error, "cannot open")
                            : krc_line_reader_open(&in->reader, read_descriptor, in->file, error);
}

static void close_descriptor(struct inputs *all, struct input *in)
{
    all->open -= in->file != NULL;
    if (in->file != NULL && in->file->fd >= 0)
        close(in->file->fd);
    free(in->file);
    in->file = NULL;
}

static void close_input(struct inputs *all, struct input *in)
{
    krc_line_reader_close(in->reader);
    krc_json_record_free(&in->parsed);
    close_descriptor(all, in);
    in->reader = NULL;
}

static int park_input(struct inputs *all, struct input *in, krc_error *error)
{
    KRC_TRY(explain(in, krc_line_reader_park(in->reader, &all->scratch, error), error));
    close_descriptor(all, in);
    return KRC_OK;
}

/* Without a byte order mark, and without blanks at its end. */
static int next_trimmed_line(struct input *in, struct krc_bytes *line, krc_error *error)
{
    in->lines_read++;
    int rc = krc_line_reader_next(in->reader, line, error);
    if (rc <= 0)
        return rc;
    size_t mark = krc_utf8_mark((const char *)line->data, line->len);
    *line = (struct krc_bytes){line->data + mark, line->len - mark};
    while (line->len > 0 && memchr(" \t\r", line->data[line->len - 1], 3) != NULL)
        line->len--;
    return 1;
}

static bool is_only(struct krc_bytes line, uint8_t c)
{
    return line.len == 1 && *line.data == c;
}

/* rpk and jq indent all lines of a record but its first and its last. */
static int gather_record(struct input *in, struct krc_buffer *text, krc_error *error)
{
    struct krc_bytes line = {0};
    int rc = krc_buffer_append(text, "{", 1, error);
    while (rc >= 0 && !is_only(line, '}') && (rc = next_trimmed_line(in, &line, error)) == 1) {
        if (text->len + line.len >= KRC_LINE_BYTES_MAX)
            return krc_fail(error, KRC_E_TOO_LARGE, "the record is longer than 1 GiB");
        KRC_TRY(krc_buffer_append(text, "\n", 1, error));
        KRC_TRY(krc_buffer_append(text, line.data, line.len, error));
    }
    return rc;
}

static int parse_record_from(struct input *in, struct krc_bytes line, krc_error *error)
{
    struct krc_buffer text = {0};
    if (is_only(line, '['))
        return krc_fail(error, KRC_E_CORRUPT, KRC_ARRAY_OF_RECORDS);
    if (!is_only(line, '{'))
        return krc_json_record_parse(&in->parsed, line, in->is_base64, error);
    int rc = gather_record(in, &text, error);
    if (rc >= 0)
        rc = krc_json_record_parse(&in->parsed, (struct krc_bytes){text.data, text.len},
                                   in->is_base64, error);
    if (rc < 0)
        krc_error_in(error, "in the record that begins there");
    krc_buffer_free(&text);
    return rc;
}

/* 1: the next record is parsed; 0: the end. */
static int advance(struct input *in, krc_error *error)
{
    struct krc_bytes line;
    int rc;
    do
        rc = next_trimmed_line(in, &line, error);
    while (rc == 1 && line.len == 0);
    in->line = in->lines_read;
    if (rc <= 0)
        return explain(in, rc, error);
    KRC_TRY(explain(in, parse_record_from(in, line, error), error));
    in->offset = in->parsed.record.offset;
    return 1;
}

/* Returns as advance. */
static int open_input(struct inputs *all, struct input *in, krc_error *error)
{
    in->lines_read = 0;
    KRC_TRY(explain(in, open_reader(all, in, error), error));
    return advance(in, error);
}

/* Spools its records up to an offset.  1: it has more. */
static int spool_up_to(struct inputs *all, struct input *in, int64_t offset, krc_error *error)
{
    int rc = in->reader != NULL ? 1 : open_input(all, in, error);
    for (; rc == 1 && in->offset <= offset; rc = advance(in, error))
        KRC_TRY(explain(in, spool_line(all, &in->parsed, error), error));
    return rc;
}

static int spool_file(struct inputs *all, struct input in, krc_error *error)
{
    int rc = spool_up_to(all, &in, INT64_MAX, error);
    close_input(all, &in);
    return rc;
}

/* ---- Directories ----------------------------------------------------------------------------- */

static int add_file(struct inputs *all, struct input in, krc_error *error)
{
    struct krc_input_part *part = NULL;
    int rc = open_input(all, &in, error);
    if (rc == 1)
        rc = krc_input_part(all->backup, in.parsed.topic, in.parsed.partition, &part, error);
    close_input(all, &in);
    if (rc < 0 || part == NULL)
        return rc;
    in.part = (size_t)(part - all->backup->parts);
    KRC_TRY(krc_arena_keep(&all->backup->arena, &in.path, in.path, error));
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

static bool has_any_jsonl(const struct krc_listing *listing)
{
    for (size_t i = 0; i < listing->count; i++)
        if (has_jsonl_name(listing->entries[i].name))
            return true;
    return false;
}

/* Returns 1 if the file's first lines name a partition, as every record does.  Such a file is then read
 * strictly, so that damaged records are refused instead of left out. */
static int seems_to_have_records(struct inputs *all, struct input in, krc_error *error)
{
    enum { LINES_MAX = 1000 };
    static const char member[] = "\"partition\"";
    struct krc_bytes line;
    int rc = open_reader(all, &in, error);
    while (rc >= 0 &&
           (rc = in.lines_read < LINES_MAX ? next_trimmed_line(&in, &line, error) : 0) == 1)
        if (line.len > 0 && memmem(line.data, line.len, member, strlen(member)) != NULL)
            break;
    close_input(all, &in);
    return explain(&in, rc, error);
}

/* Beside *.jsonl, other JSON may be anything, such as a job's settings. */
static int add_if_records(struct inputs *all, struct input in, krc_error *error)
{
    int has_records = seems_to_have_records(all, in, error);
    KRC_TRY(has_records);
    return has_records ? add_file(all, in, error)
                       : krc_report(all->backup->findings, KRC_FOUND_WARNING,
                                    KRC_IN_TOPIC("", .file = in.path), error,
                                    "%s is left out, because it does not contain records", in.path);
}

/* Without the files that were moved there from an archive. */
static int add_tree(struct inputs *all, struct input tree, krc_error *error)
{
    char path[PATH_MAX];
    KRC_AUTO_PTR(krc_storage_close) struct krc_storage *storage = NULL;
    KRC_AUTO(krc_listing_free) struct krc_listing listing = {KRC_LIST_FILES, .prefix = ""};
    KRC_TRY(krc_storage_open_directory(&storage, tree.path, error));
    KRC_TRY(krc_storage_list(storage, &listing, error));
    bool has_jsonl = has_any_jsonl(&listing);
    for (size_t i = 0; i < listing.count; i++) {
        const struct krc_entry *entry = &listing.entries[i];
        snprintf(path, sizeof path, "%s/%s", tree.path, entry->name);
        const struct input in = {path, .is_base64 = tree.is_base64};
        if (krc_archives_identify(all->backup->archives, entry) != NULL)
            continue;
        if (has_jsonl_name(entry->name))
            KRC_TRY(add_file(all, in, error));
        else if (krc_may_be_dump(entry->name))
            KRC_TRY((has_jsonl ? add_if_records : add_file)(all, in, error));
    }
    return KRC_OK;
}

/* `ended` has no more lines, and `next` has the next one.  Only a replay's files should join. */
static int check_seam(const struct inputs *all, const struct input *ended, const struct input *next,
                      krc_error *error)
{
    const struct krc_restore_input *b = all->backup;
    const struct krc_input_part *part = &b->parts[next->part];
    char first[32];
    snprintf(first, sizeof first, ".%020lld.", (long long)next->offset);
    if (strstr(next->path, first) == NULL || next->part < all->archived_count ||
        !part->is_selected || ended->offset < 0 || next->offset - 1 <= ended->offset)
        return KRC_OK;
    return krc_report(
        b->findings, all->is_unproven ? KRC_FOUND_ARCHIVE_UNPROVEN : KRC_FOUND_OFFSETS_LOST,
        KRC_IN_OFFSETS(part->topic, part->partition, ended->offset + 1, next->offset), error,
        "offsets %lld to %lld are missing before %s: without krc.db, krc "
        "cannot tell aborted or compacted records from a missing file",
        (long long)ended->offset + 1, (long long)next->offset - 1, next->path);
}

static int by_next_line(const void *left, const void *right)
{
    const struct input *a = left, *b = right;
    if (a->part != b->part)
        return a->part < b->part ? -1 : 1;
    return a->offset != b->offset ? (a->offset > b->offset) - (a->offset < b->offset)
                                  : strcmp(a->path, b->path);
}

/* Reads the first file up to the next one's offset, and puts it back if it has more. */
static int merge_some(struct inputs *all, struct krc_heap *files, krc_error *error)
{
    struct input *first = krc_heap_take(files);
    const struct input *next = krc_heap_first(files);
    bool is_alone = next == NULL || next->part != first->part;
    int has_more = spool_up_to(all, first, is_alone ? INT64_MAX : next->offset, error);
    KRC_TRY(has_more);
    if (!has_more) {
        close_input(all, first);
        return is_alone ? KRC_OK : check_seam(all, first, next, error);
    }
    if (all->open > KRC_UNPARKED_READERS_MAX)
        KRC_TRY(park_input(all, first, error));
    return krc_heap_add(files, first, error);
}

static int merge(struct inputs *all, krc_error *error)
{
    struct krc_heap files = {.order = by_next_line};
    int rc = KRC_OK;
    for (size_t i = 0; rc >= 0 && i < all->count; i++)
        rc = krc_heap_add(&files, &all->list[i], error);
    while (rc >= 0 && files.count > 0)
        rc = merge_some(all, &files, error);
    free(files.members);
    return rc;
}

/* ---- All paths ------------------------------------------------------------------------------- */

static int add_path(struct inputs *all, const char *path, krc_error *error)
{
    struct krc_restore_input *b = all->backup;
    const struct input in = {path, .is_base64 = krc_option_number(b->options, KRC_OPTION_BASE64)};
    struct stat status;
    int rc = strcmp(path, "-") == 0 ? 0 : krc_path_status(path, &status, error);
    KRC_TRY(rc);
    if (rc == 0 || !S_ISDIR(status.st_mode))
        return spool_file(all, in, error);
    struct krc_lock_note lock_note;
    KRC_TRY(krc_lock_note_read_in(&lock_note, path, error));
    all->is_unproven |= lock_note.state == KRC_LOCK_NOTE_SILENT || *lock_note.store != '\0';
    KRC_TRY(add_tree(all, in, error));
    return krc_report(
        b->findings, KRC_FOUND_ARCHIVE_UNPROVEN, KRC_NOWHERE, error,
        "%s has no krc.db, so krc cannot tell whether files are missing, or how they were written",
        path);
}

static int spool_all(struct inputs *all, krc_error *error)
{
    struct krc_restore_input *b = all->backup;
    KRC_TRY(krc_line_spool_open(b, error));
    for (size_t i = 0; i < b->archives->other_count; i++)
        KRC_TRY(add_path(all, b->archives->others[i], error));
    KRC_TRY(merge(all, error));
    for (size_t i = 0; i < all->archived_count; i++)
        KRC_TRY(spool_archived(all->archived[i], INT64_MAX, error));
    return krc_line_spool_flush(b, error);
}

int krc_input_add_lines(struct krc_restore_input *b, krc_error *error)
{
    struct inputs all = {b, .archived = calloc(b->count + 1, sizeof(struct archived_records *)),
                         .archived_count = b->count};
    if (all.archived == NULL)
        return krc_fail_nomem(error, b->count);
    int rc = spool_all(&all, error);
    for (size_t i = 0; i < all.count; i++)
        close_input(&all, &all.list[i]);
    for (size_t i = 0; i < all.archived_count; i++) {
        if (all.archived[i] != NULL)
            krc_input_end(&all.archived[i]->cursor);
        free(all.archived[i]);
    }
    krc_scratch_free(all.scratch);
    free(all.archived);
    free(all.list);
    return rc;
}
