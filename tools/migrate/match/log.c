/*
 * Reads ranges of a partition and finds offsets by time: from what is kept, or directly.
 */
#include "migrate/match/log.h"

#include <stdio.h>
#include <stdlib.h>

#include "archive/reading/partition.h"
#include "base/bytes.h"
#include "base/side.h"
#include "base/vec.h"
#include "consumer/private.h"
#include "scan/scan.h"

void krc_migrate_log_trim(struct krc_migrate_log *side)
{
    free(side->tail.marks);
    free(side->tail.ranges);
    free(side->foreign.list);
    free(side->steps);
    side->steps = NULL;
    side->step_count = 0;
    side->tail = (struct krc_log_tail){.from = side->log.last_stable_offset};
    side->foreign = (struct krc_foreign_records){0};
    side->has_floor = false;
    side->twins = 0;
    side->hint = NULL;
}

/* The index of the first mark at or after an offset. */
static size_t find_mark(const struct krc_log_tail *tail, int64_t offset)
{
    return krc_count_below(offset, tail->marks, tail->count, sizeof *tail->marks,
                           offsetof(struct krc_mark, offset));
}

const struct krc_mark *krc_migrate_log_kept(const struct krc_migrate_log *side, int64_t from,
                                            size_t *count)
{
    size_t first = find_mark(&side->tail, from);
    *count = side->tail.count - first;
    return from < side->tail.from || *count == 0 ? NULL : &side->tail.marks[first];
}

void krc_migrate_log_hand_over(struct krc_migrate_log *side)
{
    for (const struct krc_time_offset *t = side->times; t < side->times + side->time_count; t++)
        if (t->offset >= side->tail.from && t->offset < side->log.last_stable_offset &&
            (!side->has_floor || t->time_ms < side->floor.time_ms)) {
            side->floor = *t;
            side->has_floor = true;
        }
    if (side->tail.from <= side->log.log_start_offset) {
        side->floor = (struct krc_time_offset){0, side->log.log_start_offset};
        side->has_floor = side->has_offsets;
    }
    side->time_count = 0;
    side->want = KRC_WANTS_NOTHING;
}

/* ---- Offsets --------------------------------------------------------------------------------- */

void krc_migrate_log_set_offsets(struct krc_migrate_log *side, struct krc_log_offsets offsets)
{
    side->has_offsets = true;
    side->log = offsets;
    side->tail.from = offsets.last_stable_offset;
}

static const struct krc_log_place *place_of(const struct krc_migrate_log *side)
{
    return krc_log_places_get(&side->handle->places, side->topic, side->partition);
}

/* Its gaps look like compaction, so a group would skip the records that were left out. */
static int refuse_filtered(const struct krc_migrate_log *side, krc_error *error)
{
    const struct krc_log_place *place = place_of(side);
    if (place == NULL || place->provider == NULL ||
        !krc_archived(place)->history->manifest->settings.is_filtered)
        return KRC_OK;
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "%s has only the records that a filter has selected, so it cannot show what a "
                    "group has read: name a whole copy of the topic",
                    place->folder);
}

int krc_migrate_log_find(struct krc_migrate_log *side, krc_error *error)
{
    struct krc_log_offsets offsets;
    if (!krc_source_find(side->handle, side->topic, side->partition, &side->found))
        return krc_fail(error, KRC_E_NOT_FOUND, "partition %s-%d does not exist", side->topic,
                        (int)side->partition);
    KRC_TRY(refuse_filtered(side, error));
    if (side->has_offsets)
        return KRC_OK;
    if (!*side->is_direct) {
        side->want = KRC_WANTS_OFFSETS;
        return KRC_MIGRATE_WAITS;
    }
    KRC_TRY(krc_log_offsets(side->handle, side->topic, side->partition, &offsets, error));
    krc_migrate_log_set_offsets(side, offsets);
    return KRC_OK;
}

/* They have no high watermark, and the cleaner's checkpoint says how far the replay has read. */
bool krc_migrate_log_is_replay(const struct krc_migrate_log *side)
{
    return side->found.path != NULL && place_of(side)->high_watermark < 0 &&
           place_of(side)->cleaned_to >= 0;
}

int64_t krc_migrate_log_end(const struct krc_migrate_log *side)
{
    int64_t end = side->log.log_end_offset;
    if (end < 0) /* a cluster does not report its log end */
        return side->log.high_watermark;
    return krc_migrate_log_is_replay(side) && place_of(side)->cleaned_to > end
               ? place_of(side)->cleaned_to
               : end;
}

int32_t krc_migrate_log_partitions(const struct krc_migrate_log *side)
{
    const struct krc_metadata *metadata = &side->handle->client->cluster.metadata;
    return krc_topic_find(metadata, krc_bytes_of(side->topic))->partition_count;
}

/* Includes the offsets before the record that deliver none, because their times are not kept.
 * -1: only those times tell whether it is the log start, on which verdicts depend. */
static int64_t find_time_in_tail(const struct krc_migrate_log *side, int64_t time_ms)
{
    const struct krc_log_tail *tail = &side->tail;
    size_t first = find_mark(tail, side->floor.offset), i = first;
    while (i < tail->count && tail->marks[i].timestamp_ms < time_ms)
        i++;
    if (i == 0 && tail->count > 0 && tail->marks[0].offset > side->floor.offset)
        return -1;
    return i == first ? side->floor.offset : tail->marks[i - 1].offset + 1;
}

static int name_side(const struct krc_migrate_log *side, int rc, krc_error *error)
{
    const char *name = side->is_copy ? KRC_TARGET : KRC_SOURCE;
    if (rc == KRC_E_TIMEOUT)
        krc_error_in(error, "cannot read %s-%d in the %s", side->topic, (int)side->partition, name);
    return rc == KRC_MIGRATE_WAITS ? rc : krc_in_side(name, rc, error);
}

static int offset_for_time(struct krc_migrate_log *side, int64_t time_ms, int64_t *offset,
                           krc_error *error)
{
    if (side->has_floor && time_ms >= side->floor.time_ms) {
        *offset = find_time_in_tail(side, time_ms);
        if (*offset >= 0)
            return KRC_OK;
    }
    for (size_t i = 0; i < side->time_count; i++)
        if (side->times[i].time_ms == time_ms) {
            *offset = side->times[i].offset;
            return KRC_OK;
        }
    *side->is_direct |= side->time_count == KRC_KEPT_TIMES;
    if (*side->is_direct)
        return name_side(
            side,
            krc_offset_for_time(side->handle, side->topic, side->partition, time_ms, offset, error),
            error);
    side->want = KRC_WANTS_TIME;
    side->wanted = time_ms;
    return KRC_MIGRATE_WAITS;
}

/* Asks for earlier times while the answer is the end: for a segment that compaction has emptied,
 * a broker still has the latest time, searches there and finds nothing, even if later segments
 * have records. */
int krc_migrate_log_find_time(struct krc_migrate_log *side, int64_t timestamp_ms, int64_t *offset,
                              krc_error *error)
{
    bool is_empty = side->log.log_start_offset >= side->log.last_stable_offset;
    for (int64_t back = 1000; timestamp_ms >= 0 && !is_empty;
         back = 4 * krc_least(back, INT64_MAX / 4)) {
        KRC_TRY(offset_for_time(side, timestamp_ms, offset, error));
        if (*offset < side->log.last_stable_offset)
            return KRC_OK;
        timestamp_ms -= back;
    }
    *offset = side->log.log_start_offset;
    return KRC_OK;
}

/* ---- Reading directly ------------------------------------------------------------------------ */

int krc_migrate_log_take_event(void *arg, void *owner, const struct krc_event *event,
                               krc_error *error)
{
    struct krc_migrate_log *side = owner;
    (void)arg;
    (void)error;
    if (side != NULL && side->handle->config->note != NULL &&
        krc_event_kind(event) == KRC_KIND_GAP_UNPROVEN)
        side->handle->config->note(side->handle->config->note_arg, event);
    if (side == NULL || (event->type != KRC_EVENT_LOST && event->type != KRC_EVENT_SKIPPED &&
                         event->type != KRC_EVENT_RESET))
        return KRC_OK;
    struct krc_log_losses *losses = &side->losses;
    losses->from = losses->to == 0 ? event->from : krc_least(losses->from, event->from);
    if (event->to > losses->to) {
        losses->to = event->to;
        snprintf(losses->last, sizeof losses->last, "%.383s", event->message);
    }
    return KRC_OK;
}

struct krc_unseen krc_migrate_log_unseen(const struct krc_migrate_log *side)
{
    struct krc_position at = {0};
    (void)!krc_position(side->handle, side->topic, side->partition, &at);
    return (struct krc_unseen){.aborted = at.read.aborted,
                               .gone = at.read.absent + at.read.lost + at.read.skipped};
}

struct streaming {
    krc_migrate_record_fn *each;
    void *arg;
    struct krc_unseen unseen;
};

static void note_unseen(struct streaming *s, const struct krc_migrate_log *side, int64_t until)
{
    struct krc_unseen now = krc_migrate_log_unseen(side);
    now.gone_to = now.gone > s->unseen.gone ? until : s->unseen.gone_to;
    s->unseen = now;
}

static int stream_batch(void *arg, void *owner, krc_batch *batch, const struct krc_batch_info *info,
                        krc_error *error)
{
    struct streaming *s = arg;
    struct krc_record record;
    int rc = 0;
    note_unseen(s, owner, info->next_offset);
    while (rc == 0 && krc_next(batch, &record) == 1)
        rc = s->each(s->arg, &record, batch, error);
    return rc > 0 ? KRC_SCAN_ENOUGH : rc;
}

/* Limits a range to the log, and clears `unseen`; false: nothing is left of it. */
static bool begin_range(const struct krc_migrate_log *side, int64_t *from, int64_t *until,
                        struct krc_unseen *unseen)
{
    if (unseen != NULL)
        *unseen = (struct krc_unseen){0};
    if (*from < side->log.log_start_offset)
        *from = side->log.log_start_offset;
    *until = krc_least(*until, side->log.last_stable_offset);
    return *from < *until;
}

int krc_migrate_log_stream(struct krc_migrate_log *side, int64_t from, int64_t until,
                           krc_migrate_record_fn *each, void *arg, struct krc_unseen *unseen,
                           krc_error *error)
{
    if (!begin_range(side, &from, &until, unseen))
        return KRC_OK;
    *side->is_direct = true;
    static const struct krc_scan_ops ops = {stream_batch, .event = krc_migrate_log_take_event};
    struct streaming streaming = {.each = each, .arg = arg};
    struct krc_scan scan = {side->handle, &ops, .arg = &streaming};
    int rc = krc_scan_add(&scan, side->topic, side->partition, from, until, side, error);
    if (rc >= 0)
        rc = krc_scan_run(&scan, error);
    note_unseen(&streaming, side, until);
    if (unseen != NULL)
        *unseen = streaming.unseen;
    krc_scan_clear(&scan);
    return name_side(side, rc, error);
}

/* ---- Marks ----------------------------------------------------------------------------------- */

int krc_migrate_log_mark(struct krc_migrate_log *side, const struct krc_record *record,
                         const krc_batch *batch, struct krc_buffer *scratch, struct krc_mark *mark,
                         krc_error *error)
{
    int64_t producer = batch->item.batch.header.producer_id;
    mark->offset = record->offset;
    mark->timestamp_ms = record->timestamp_ms;
    mark->writer = producer < 0 ? KRC_NO_WRITER : (uint32_t)(producer % UINT32_MAX) + 1;
    mark->is_appended = batch->item.records.timestamp_type == KRC_LOG_APPEND_TIME;
    mark->is_transactional = batch->item.batch.header.transactional;
    side->has_schema_ids |= krc_has_schema_id(record->key) || krc_has_schema_id(record->value);
    return krc_content_of(record, side->options, scratch, &mark->content, error);
}

struct marking {
    struct krc_migrate_log *side;
    krc_mark_fn *each;
    void *arg;
    struct krc_buffer scratch;
};

static int mark_record(void *arg, const struct krc_record *record, const krc_batch *batch,
                       krc_error *error)
{
    struct marking *m = arg;
    struct krc_mark mark;
    if (m->each == NULL)
        return KRC_OK;
    KRC_TRY(krc_migrate_log_mark(m->side, record, batch, &m->scratch, &mark, error));
    return m->each(m->arg, &mark, error);
}

/* How many of `count` offsets in [from, until) can be in [low, high). */
static int64_t within(int64_t count, int64_t from, int64_t until, int64_t low, int64_t high)
{
    int64_t common = krc_least(until, high) - (from > low ? from : low);
    return common > 0 ? krc_least(count, common) : 0;
}

/* The index of the first range that ends after an offset. */
static size_t find_range(const struct krc_log_tail *tail, int64_t offset)
{
    return krc_count_up_to(offset, tail->ranges, tail->range_count, sizeof *tail->ranges,
                           offsetof(struct krc_unseen_range, until));
}

static int read_tail(const struct krc_log_tail *tail, int64_t from, int64_t until,
                     krc_mark_fn *each, void *arg, struct krc_unseen *unseen, krc_error *error)
{
    int rc = 0;
    for (size_t i = find_mark(tail, from), end = find_mark(tail, until);
         each != NULL && rc == 0 && i < end; i++)
        rc = each(arg, &tail->marks[i], error);
    for (size_t i = find_range(tail, from);
         unseen != NULL && i < tail->range_count && tail->ranges[i].from < until; i++) {
        const struct krc_unseen_range *r = &tail->ranges[i];
        unseen->aborted += within(r->unseen.aborted, r->from, r->first, from, until);
        int64_t gone = within(r->unseen.gone, r->from, r->until, from, until);
        unseen->gone += gone;
        unseen->gone_to = gone > 0 ? r->until : unseen->gone_to;
    }
    return rc < 0 ? rc : KRC_OK;
}

void krc_migrate_log_recount(const struct krc_migrate_log *side, int64_t from, int64_t until,
                             struct krc_unseen *unseen)
{
    if (begin_range(side, &from, &until, NULL) && from < side->tail.from)
        return;
    *unseen = (struct krc_unseen){0};
    (void)read_tail(&side->tail, from, until, NULL, NULL, unseen, NULL);
}

int krc_migrate_log_expect(struct krc_migrate_log *side, int64_t from)
{
    enum { MARGIN = 64 }; /* the next read often begins a little earlier */
    int64_t until = INT64_MAX;
    if (!begin_range(side, &from, &until, NULL) || from >= side->tail.from)
        return KRC_OK;
    *side->is_direct |= until - from > (side->is_shared ? KRC_SHARED_OFFSETS : KRC_KEPT_OFFSETS);
    if (*side->is_direct)
        return KRC_OK;
    side->want = KRC_WANTS_RECORDS;
    side->wanted = from - krc_least(MARGIN, from - side->log.log_start_offset);
    return KRC_MIGRATE_WAITS;
}

int krc_migrate_log_read(struct krc_migrate_log *side, int64_t from, int64_t until,
                         krc_mark_fn *each, void *arg, struct krc_unseen *unseen, krc_error *error)
{
    if (!begin_range(side, &from, &until, unseen))
        return KRC_OK;
    KRC_TRY(krc_migrate_log_expect(side, from));
    if (from >= side->tail.from)
        return read_tail(&side->tail, from, until, each, arg, unseen, error);
    struct marking marking = {.side = side, .each = each, .arg = arg};
    int rc = krc_migrate_log_stream(side, from, until, mark_record, &marking, unseen, error);
    krc_buffer_free(&marking.scratch);
    return rc;
}

int krc_migrate_log_read_aside(const struct krc_migrate_log *side, krc *handle, int64_t from,
                               int64_t until, krc_mark_fn *each, void *arg, krc_error *error)
{
    bool is_direct = true;
    struct krc_migrate_log aside = {.handle = handle,
                                    .topic = side->topic,
                                    .partition = side->partition,
                                    .options = side->options,
                                    .is_copy = side->is_copy,
                                    .is_direct = &is_direct};
    krc_migrate_log_set_offsets(&aside, side->log);
    return krc_migrate_log_read(&aside, from, until, each, arg, NULL, error);
}
