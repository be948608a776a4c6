/*
 * Reads through the consumer's tracker, which decides what is committed and what is lost.
 */
#include "admin/restore/segments.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "admin/restore/replay_dir.h"
#include "admin/restore/saved.h"
#include "base/bytes.h"
#include "base/files.h"
#include "base/names.h"
#include "consumer/source/folder_source.h"
#include "consumer/source/tracker.h"
#include "archive/file_names.h"

struct segments {
    struct krc_log_places places;
    size_t first_files;   /* that replays have in first histories */
    krc_config *trusting; /* a replay that was killed lacks its last markers and its checkpoints */
};

static const krc_config *config_for(const struct krc_backup *b, const struct krc_backup_part *part)
{
    return part->is_vouched_for ? ((const struct segments *)b->state)->trusting : b->config;
}

/* ---- Ranges ---------------------------------------------------------------------------------- */

/* Where the span reaches a time.  1: it does. */
static int reaches_time(struct krc_folder_source *log, const struct krc_backup_span *span,
                        int64_t ms, int64_t *offset, krc_error *error)
{
    KRC_TRY(krc_folder_source_find_time(log, ms, offset, error));
    *offset = *offset > span->from ? *offset : span->from;
    return *offset < krc_least(span->to, log->log_end);
}

/* A start outside the log is its nearest end, as one offset serves all partitions.  `left` loses the
 * times that the span reaches. */
static int narrow_span(struct krc_folder_source *log, struct krc_backup_span *span,
                       struct krc_backup_range *left, krc_error *error)
{
    int64_t start = 0, end = 0, until, from = span->from > left->from ? span->from : left->from;
    int rc = left->until_ms < 0 ? 0 : reaches_time(log, span, left->until_ms, &until, error);
    KRC_TRY(rc);
    if (rc == 1) {
        left->until = until;
        left->until_ms = -1;
    }
    KRC_TRY(rc = left->from_ms < 0 ? 0 : reaches_time(log, span, left->from_ms, &from, error));
    if (rc == 1)
        left->from_ms = -1;
    KRC_TRY(log->base.ops->range(&log->base, from, &start, &end, error));
    span->from = from < start ? start : krc_least(from, end);
    return KRC_OK;
}

/* In a single span, the reader finds the end by its time. */
static int apply_range(struct krc_backup *b, struct krc_backup_part *part, krc_error *error)
{
    struct krc_backup_range left = b->range;
    struct krc_folder_source log;
    part->from = KRC_EARLIEST;
    if (part->span_count == 1 && left.until_ms >= 0) {
        part->until = KRC_UNTIL_TIME(left.until_ms);
        left.until_ms = -1;
    }
    for (size_t i = 0; i < part->span_count; i++) {
        struct krc_backup_span *span = &part->spans[i];
        if (span->place == NULL)
            continue;
        if (left.ends_at_high_watermark && (left.until = span->place->high_watermark) < 0)
            return krc_fail(error, KRC_E_NOT_FOUND,
                            "no high watermark is checkpointed for %s: choose another end",
                            span->place->folder);
        if (span->from < 0 && left.from < 0 && left.from_ms < 0)
            continue;
        KRC_TRY(krc_folder_source_open(&log, span->place, config_for(b, part), b->codecs, error));
        int rc = narrow_span(&log, span, &left, error);
        krc_folder_source_close(&log);
        KRC_TRY(rc);
    }
    if (left.until >= 0)
        part->until = left.until;
    return KRC_OK;
}

/* ---- Partitions ------------------------------------------------------------------------------ */

static void set_place(struct krc_backup_part *part, int32_t history,
                      const struct krc_log_place *place)
{
    for (size_t i = 0; i < part->span_count; i++)
        if (part->spans[i].history == history)
            part->spans[i].place = place;
}

/* Without a store, only the names of directories show that there are several histories. */
static int add_unlisted(struct krc_backup *b, struct krc_backup_part *part, int32_t history,
                        const struct krc_log_place *place, krc_error *error)
{
    char second[PATH_MAX];
    if (part->span_count > 0)
        return krc_fail(error, KRC_E_AMBIGUOUS, "%s-%d exists twice: name only one of %s and %s",
                        part->topic, (int)part->partition, part->spans->place->folder,
                        place->folder);
    KRC_TRY(krc_backup_add_span(
        part, (struct krc_backup_span){history, KRC_EARLIEST, KRC_NO_END, .place = place}, error));
    snprintf(second, sizeof second, "%s/../%s-%d.h2", place->folder, part->topic,
             (int)part->partition);
    part->is_doubtful = history > 1 || access(second, F_OK) == 0;
    return !part->is_doubtful
               ? KRC_OK
               : krc_restore_report(
                     b->findings, KRC_SEVERITY_INCOMPLETE, part->topic, error,
                     "%s-%d has several histories, and only %s is restored; put the replay's store "
                     "there as krc.db, or name another history's directory",
                     part->topic, (int)part->partition, place->folder);
}

/* A path TOPIC-PARTITION.h2 is found as a topic of that name, and no checkpoint lists its gaps. */
static int add_place(struct krc_backup *b, struct krc_log_place *place, krc_error *error)
{
    struct krc_backup_part *part;
    struct krc_file_id id;
    char real[PATH_MAX];
    if (krc_parse_stem(place->topic, strlen(place->topic), &id) && id.history > 1 &&
        realpath(place->folder, real) != NULL && strcmp(krc_last_part(real), place->topic) == 0)
        place->cleaned_to = INT64_MAX;
    else
        id = krc_file_id_of(place->topic, place->partition, 1, -1);
    KRC_TRY(krc_backup_part(b, id.topic, id.partition, &part, error));
    if (part->is_selected && part->history == 0)
        return add_unlisted(b, part, id.history, place, error);
    set_place(part, id.history, place);
    return KRC_OK;
}

static int add_lost(struct krc_backup *b, const struct krc_lost_folder *lost, krc_error *error)
{
    struct krc_backup_part *part;
    KRC_TRY(krc_backup_part(b, lost->topic, lost->partition, &part, error));
    return !part->is_selected || part->history > 1
               ? KRC_OK
               : krc_restore_report(
                     b->findings, KRC_SEVERITY_INCOMPLETE, lost->topic, error,
                     "%s-%d has no directory, but the checkpoints list records there", lost->topic,
                     (int)lost->partition);
}

/* The search for logs finds only first histories. */
static int add_segment(void *backup, const struct krc_replayed_file *file, krc_error *error)
{
    struct krc_backup *b = backup;
    struct krc_backup_part *part;
    if (file->row->history == 1) {
        ((struct segments *)b->state)->first_files++;
        return KRC_OK;
    }
    KRC_TRY(krc_backup_part(b, file->row->topic, file->row->partition, &part, error));
    struct krc_log_place *place = krc_arena_take(&b->arena, sizeof *place);
    char *topic = krc_arena_text(&b->arena, krc_bytes_of(part->topic));
    char *folder = krc_arena_text(&b->arena, krc_bytes_of(file->path));
    if (place == NULL || topic == NULL || folder == NULL)
        return krc_fail_nomem(error, sizeof *place);
    folder[krc_last_part(folder) - folder - 1] = '\0';
    *place = (struct krc_log_place){&b->config->interrupt,   topic,
                                    part->partition,         folder,
                                    .log_start_offset = -1,  .high_watermark = -1,
                                    .cleaned_to = INT64_MAX, .recovery_point = -1};
    set_place(part, file->row->history, place);
    return KRC_OK;
}

static int check_saved_name(struct krc_backup *b, const char *name, krc_error *error)
{
    char topic[NAME_MAX + 1];
    const char *dot = strrchr(name, '.');
    if (dot == NULL || strcmp(dot, ".json") != 0 || !krc_is_topic_name(name, (size_t)(dot - name)))
        return KRC_OK;
    snprintf(topic, sizeof topic, "%.*s", (int)(dot - name), name);
    for (size_t i = 0; i < b->count; i++)
        if (strcmp(b->parts[i].topic, topic) == 0)
            return KRC_OK;
    return !b->selects(b->selection, topic, 0)
               ? KRC_OK
               : krc_restore_report(b->findings, KRC_SEVERITY_INCOMPLETE, topic, error,
                                    "topic %s is not restored: the backup has its settings, but "
                                    "none of its partitions",
                                    topic);
}

/* Without a store, the saved settings are the only trace of a topic whose directories are gone. */
static int check_saved_topics(struct krc_backup *b, const char *directory, krc_error *error)
{
    char path[PATH_MAX];
    const char *name;
    snprintf(path, sizeof path, "%s/" KRC_SAVED_DIRECTORY, directory);
    DIR *dir = opendir(path);
    if (dir == NULL)
        return errno == ENOENT || errno == ENOTDIR ? KRC_OK
                                                   : krc_fail_errno(error, "cannot list %s", path);
    int rc = KRC_OK;
    while (rc >= 0 && (rc = krc_next_entry(dir, path, &name, error)) == 1)
        rc = check_saved_name(b, name, error);
    closedir(dir);
    return rc;
}

static int open_segments(struct krc_backup *b, const char *const *paths, size_t count,
                         krc_error *error)
{
    struct segments *s = b->state = calloc(1, sizeof *s);
    if (s == NULL || (s->trusting = krc_config_copy(b->config)) == NULL)
        return krc_fail_nomem(error, sizeof *s);
    KRC_TRY(krc_config_set(s->trusting, "isolation.level", "read_uncommitted", error));
    KRC_TRY(krc_config_set(s->trusting, "log.gaps", "compacted", error));
    const char **local = krc_arena_take(&b->arena, count * sizeof *local);
    if (local == NULL)
        return krc_fail_nomem(error, count * sizeof *local);
    for (size_t i = 0; i < count; i++) {
        KRC_TRY(krc_replay_dir_read(b, paths[i], "segment", add_segment, b, error));
        local[i] = krc_backup_local_path(b, paths[i]);
    }
    int rc = krc_log_places_find(&s->places, local, count, b->config->format_07,
                                 &b->config->interrupt, error);
    /* a replay of empty partitions has no log */
    KRC_TRY(rc == KRC_E_NOT_FOUND && count == 1 && b->count > 0 && s->first_files == 0 ? KRC_OK
                                                                                       : rc);
    for (size_t i = 0; i < s->places.count; i++)
        KRC_TRY(add_place(b, &s->places.list[i], error));
    for (size_t i = 0; i < s->places.lost.count; i++)
        KRC_TRY(add_lost(b, &s->places.lost.list[i], error));
    for (size_t i = 0; i < count; i++)
        KRC_TRY(check_saved_topics(b, local[i], error));
    for (size_t i = 0; i < b->count; i++)
        KRC_TRY(apply_range(b, &b->parts[i], error));
    return KRC_OK;
}

static void close_segments(struct krc_backup *b)
{
    struct segments *s = b->state;
    krc_log_places_free(&s->places);
    krc_config_free(s->trusting);
    free(s);
}

static int load(struct krc_backup *b, const char *name, struct krc_buffer *text, krc_error *error)
{
    size_t count;
    const char *const *paths = krc_option_values(b->options, KRC_OPTION_LOG_DIR, &count);
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < count; i++)
        rc = krc_saved_load(krc_backup_local_path(b, paths[i]), name, text, error);
    for (size_t i = 0; rc == 0 && i < b->enclosing_count; i++)
        rc = krc_saved_load(b->enclosing[i], name, text, error);
    return rc;
}

/* ---- Reading --------------------------------------------------------------------------------- */

struct log_reader {
    size_t next_span;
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

static bool has_offsets(const struct krc_backup_span *span, int64_t from, int64_t until)
{
    return span->place != NULL && span->from < span->to && from < span->to &&
           (until < 0 || span->from < until);
}

/* Goes on in the next span that has offsets from this one on; if there is none, without a source. */
static int open_span(struct krc_backup_cursor *c, int64_t offset, krc_error *error)
{
    const struct krc_backup_part *part = c->part;
    struct log_reader *r = c->state;
    struct krc_source *source;
    krc_tracker_close(&r->tracker);
    while (r->next_span < part->span_count &&
           !has_offsets(&part->spans[r->next_span], offset, part->until))
        r->next_span++;
    if (r->next_span == part->span_count)
        return KRC_OK;
    const struct krc_backup_span *span = &part->spans[r->next_span++];
    const struct krc_log_place *place = span->place;
    KRC_TRY(krc_folder_source_new(&source, place, config_for(c->backup, part), c->backup->codecs,
                                  error));
    offset = offset > span->from ? offset : span->from;
    source->until = krc_least(part->until, span->to);
    source->filter.leaves_packed = !source->filter.skip_corrupt;
    r->place = (struct krc_topic_partition){place->topic, place->partition, place->topic_id};
    krc_tracker_open(&r->tracker, &r->place, source, report_event, c);
    /* the survey has shown that no earlier transaction is open, so no round searches for one */
    const struct krc_start known = {.found = true, .offset = offset, .epoch = -1, .settled = true};
    return c->backup->is_surveyed ? krc_tracker_assign(&r->tracker, KRC_STORED, &known, error)
                                  : krc_tracker_assign(&r->tracker, offset, NULL, error);
}

static int seek(struct krc_backup_cursor *c, int64_t offset, krc_error *error)
{
    if ((c->state = calloc(1, sizeof(struct log_reader))) == NULL)
        return krc_fail_nomem(error, sizeof(struct log_reader));
    return open_span(c, offset, error);
}

/* Nothing is restored beyond an open transaction. */
static int end_span(struct krc_backup_cursor *c, krc_error *error)
{
    struct log_reader *r = c->state;
    long long undecided = r->tracker.source->ops->undecided(r->tracker.source);
    bool is_last = r->next_span == c->part->span_count;
    if (undecided <= 0)
        return open_span(c, KRC_EARLIEST, error);
    krc_tracker_close(&r->tracker);
    return krc_restore_report(
        c->backup->findings, is_last ? KRC_SEVERITY_WARNING : KRC_SEVERITY_INCOMPLETE,
        c->part->topic, error,
        "%s-%d: the last %lld%s offsets are left out, because a transaction that begins there has "
        "not ended",
        c->part->topic, (int)c->part->partition, undecided, is_last ? "" : " or more");
}

static int next(struct krc_backup_cursor *c, krc_error *error)
{
    struct log_reader *r = c->state;
    while (r->tracker.source != NULL) {
        KRC_TRY(krc_tracker_next(&r->tracker, &c->scratch, &c->item, error));
        KRC_TRY(krc_return(r->failure.code, &r->failure, error));
        if (c->item.type == KRC_ITEM_RECORDS)
            return 1;
        if (c->item.type != KRC_ITEM_PASSED && c->item.type != KRC_ITEM_CAUGHT_UP)
            KRC_TRY(end_span(c, error));
    }
    return 0;
}

static void end_reader(struct krc_backup_cursor *c)
{
    struct log_reader *r = c->state;
    krc_tracker_close(&r->tracker);
    free(r);
}

const struct krc_backup_ops krc_segments_backup = {
    "offset", open_segments, close_segments, seek, next, end_reader, load};
