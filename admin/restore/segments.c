/*
 * Reads through the consumer's tracker, which decides what is committed and what is lost.
 */
#include "admin/restore/segments.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "admin/restore/replay_dir.h"
#include "base/files.h"
#include "consumer/source/folder_source.h"
#include "consumer/source/tracker.h"

struct segments {
    struct krc_log_places places;
    krc_config *trusting; /* a replay that was killed lacks its last markers and its checkpoints */
};

static const krc_config *config_for(const struct krc_backup *b, const struct krc_backup_part *part)
{
    return part->is_vouched_for ? ((const struct segments *)b->state)->trusting : b->config;
}

/* ---- Partitions ------------------------------------------------------------------------------ */

/* A start outside the log is its nearest end, as one offset serves all partitions. */
static int find_start(struct krc_backup *b, struct krc_backup_part *part, krc_error *error)
{
    struct krc_folder_source log;
    int64_t start = 0, end = 0, *from = &part->from;
    KRC_TRY(krc_folder_source_open(&log, part->state, config_for(b, part), b->codecs, error));
    int rc = b->range.from_ms >= 0
                 ? krc_folder_source_find_time(&log, b->range.from_ms, from, error)
                 : log.base.ops->range(&log.base, b->range.from, &start, &end, error);
    if (b->range.from_ms < 0)
        *from = b->range.from < start ? start : b->range.from > end ? end : b->range.from;
    krc_folder_source_close(&log);
    return rc;
}

static int add_place(struct krc_backup *b, struct krc_log_place *place, krc_error *error)
{
    struct krc_backup_part *part;
    KRC_TRY(krc_backup_part(b, place->topic, place->partition, &part, error));
    if (!part->is_selected)
        return KRC_OK;
    if (b->range.ends_at_high_watermark && place->high_watermark < 0)
        return krc_fail(error, KRC_E_NOT_FOUND,
                        "no high watermark is checkpointed for %s: choose another end",
                        place->folder);
    part->state = place;
    part->from = KRC_EARLIEST;
    if (b->range.ends_at_high_watermark)
        part->until = place->high_watermark;
    else if (b->range.until_ms >= 0)
        part->until = KRC_UNTIL_TIME(b->range.until_ms);
    else if (b->range.until >= 0)
        part->until = b->range.until;
    return b->range.from < 0 && b->range.from_ms < 0 ? KRC_OK : find_start(b, part, error);
}

static int add_lost(struct krc_backup *b, const struct krc_lost_folder *lost, krc_error *error)
{
    struct krc_backup_part *part;
    KRC_TRY(krc_backup_part(b, lost->topic, lost->partition, &part, error));
    return !part->is_selected
               ? KRC_OK
               : krc_restore_report(
                     b->findings, KRC_SEVERITY_INCOMPLETE, lost->topic, error,
                     "%s-%d has no directory, but the checkpoints list records there", lost->topic,
                     (int)lost->partition);
}

static int count_file(void *files, const struct krc_replayed_file *file, krc_error *error)
{
    (void)file, (void)error;
    ++*(size_t *)files;
    return KRC_OK;
}

static int open_segments(struct krc_backup *b, const char *const *paths, size_t count,
                         krc_error *error)
{
    size_t files = 0;
    struct segments *s = b->state = calloc(1, sizeof *s);
    if (s == NULL || (s->trusting = krc_config_copy(b->config)) == NULL)
        return krc_fail_nomem(error, sizeof *s);
    KRC_TRY(krc_config_set(s->trusting, "isolation.level", "read_uncommitted", error));
    KRC_TRY(krc_config_set(s->trusting, "log.gaps", "compacted", error));
    const char **local = krc_arena_take(&b->arena, count * sizeof *local);
    if (local == NULL)
        return krc_fail_nomem(error, count * sizeof *local);
    for (size_t i = 0; i < count; i++) {
        KRC_TRY(krc_replay_dir_read(b, paths[i], "segment", count_file, &files, error));
        local[i] = krc_backup_local_path(b, paths[i]);
    }
    int rc = krc_log_places_find(&s->places, local, count, b->config->format_07,
                                 &b->config->interrupt, error);
    if (rc < 0) /* a replay of empty partitions has no log */
        return rc == KRC_E_NOT_FOUND && count == 1 && b->count > 0 && files == 0 ? KRC_OK : rc;
    for (size_t i = 0; i < s->places.count; i++)
        KRC_TRY(add_place(b, &s->places.list[i], error));
    for (size_t i = 0; i < s->places.lost.count; i++)
        KRC_TRY(add_lost(b, &s->places.lost.list[i], error));
    return KRC_OK;
}

static void close_segments(struct krc_backup *b)
{
    struct segments *s = b->state;
    krc_log_places_free(&s->places);
    krc_config_free(s->trusting);
    free(s);
}

static int load_from(const char *directory, const char *name, struct krc_buffer *text,
                     krc_error *error)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", directory, name);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 && (errno == ENOENT || errno == ENOTDIR))
        return 0;
    int rc = fd < 0 || krc_read_to_end(fd, text, INT32_MAX) < 0
                 ? krc_fail_errno(error, "cannot read %s", path)
                 : 1;
    if (fd >= 0)
        close(fd);
    return rc;
}

static int load(struct krc_backup *b, const char *name, struct krc_buffer *text, krc_error *error)
{
    size_t count;
    const char *const *paths = krc_option_values(b->options, KRC_OPTION_LOG_DIR, &count);
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < count; i++)
        rc = load_from(krc_backup_local_path(b, paths[i]), name, text, error);
    for (size_t i = 0; rc == 0 && i < b->enclosing_count; i++)
        rc = load_from(b->enclosing[i], name, text, error);
    return rc;
}

/* ---- Reading --------------------------------------------------------------------------------- */

struct log_reader {
    struct krc_topic_partition place;
    struct krc_tracker tracker;
    krc_error failure; /* that an event has caused */
};

/* After the survey, a loss that it has not reported must not leave a hole in the target. */
static void report_event(void *arg, const struct krc_event *event,
                         const struct krc_offset_update *reset)
{
    struct krc_backup_cursor *c = arg;
    struct log_reader *r = c->state;
    (void)reset;
    if (event->type == KRC_EVENT_CAUGHT_UP)
        return;
    if (c->backup->is_surveyed) {
        if (event->type != KRC_EVENT_NOTE &&
            krc_restore_findings_first(c->backup->findings, KRC_SEVERITY_INCOMPLETE) == NULL)
            krc_fail(&r->failure, KRC_E_MISMATCH,
                     "%s-%d of the backup has changed since the plan: %s", c->part->topic,
                     (int)c->part->partition, event->message);
        return;
    }
    (void)!krc_restore_report(c->backup->findings,
                              event->type == KRC_EVENT_NOTE ? KRC_SEVERITY_WARNING
                                                            : KRC_SEVERITY_INCOMPLETE,
                              c->part->topic, &r->failure, "%s-%d: %s", c->part->topic,
                              (int)c->part->partition, event->message);
}

static int seek(struct krc_backup_cursor *c, int64_t offset, krc_error *error)
{
    const struct krc_log_place *place = c->part->state;
    struct krc_source *source;
    if (place == NULL)
        return KRC_OK;
    KRC_TRY(krc_folder_source_new(&source, place, config_for(c->backup, c->part), c->backup->codecs,
                                  error));
    struct log_reader *r = c->state = calloc(1, sizeof *r);
    if (r == NULL) {
        source->ops->close(source);
        return krc_fail_nomem(error, sizeof *r);
    }
    source->until = c->part->until;
    source->filter.leaves_packed = !source->filter.skip_corrupt;
    r->place = (struct krc_topic_partition){place->topic, place->partition, place->topic_id};
    krc_tracker_open(&r->tracker, &r->place, source, report_event, c);
    /* the survey has shown that no earlier transaction is open, so no round searches for one */
    const struct krc_start known = {.found = true, .offset = offset, .epoch = -1, .settled = true};
    return c->backup->is_surveyed ? krc_tracker_assign(&r->tracker, KRC_STORED, &known, error)
                                  : krc_tracker_assign(&r->tracker, offset, NULL, error);
}

static int report_undecided(const struct krc_backup_cursor *c, const struct krc_source *source,
                            krc_error *error)
{
    long long undecided = source->ops->undecided(source);
    return undecided <= 0 ? KRC_OK
                          : krc_restore_report(c->backup->findings, KRC_SEVERITY_WARNING,
                                               c->part->topic, error,
                                               "%s-%d: the last %lld offsets are left out, because "
                                               "a transaction that begins there has not ended",
                                               c->part->topic, (int)c->part->partition, undecided);
}

static int next(struct krc_backup_cursor *c, krc_error *error)
{
    struct log_reader *r = c->state;
    do
        KRC_TRY(krc_tracker_next(&r->tracker, &c->scratch, &c->item, error));
    while (c->item.type == KRC_ITEM_PASSED || c->item.type == KRC_ITEM_CAUGHT_UP);
    KRC_TRY(krc_return(r->failure.code, &r->failure, error));
    return c->item.type == KRC_ITEM_RECORDS ? 1 : report_undecided(c, r->tracker.source, error);
}

static void end_reader(struct krc_backup_cursor *c)
{
    struct log_reader *r = c->state;
    krc_tracker_close(&r->tracker);
    free(r);
}

const struct krc_backup_ops krc_segments_backup = {
    "offset", open_segments, close_segments, seek, next, end_reader, load};
