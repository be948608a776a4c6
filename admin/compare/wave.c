/*
 * A wave has up to three passes: both sides; then, where the copy has extra records, the source again
 * at each isolation level, to find out what they are.
 */
#include "admin/compare/wave.h"

#include <stdio.h>
#include <stdlib.h>

#include "admin/compare/align.h"
#include "admin/migrate/log.h"
#include "admin/options.h"
#include "base/bytes.h"
#include "base/partition_map.h"

enum {
    WINDOW = 1 << 15,
    WAVE_PARTITIONS = 1024,
    WAVE_OFFSETS = 1 << 18, /* of both sides */
    PROGRESS_RECORDS = 1 << 16,
};

struct lane {
    struct krc_compared *compared;
    struct krc_aligner aligner;
    bool is_assigned[KRC_SIDES];
    bool has_aborted;           /* in the source */
    int64_t reached[KRC_SIDES]; /* for the progress */
};

struct wave {
    struct krc_comparing *c;
    struct lane *lanes;
    size_t count;
    struct krc_partition_map indexes[KRC_SIDES];
    krc *logs[KRC_SIDES]; /* of this pass */
    size_t assigned[KRC_SIDES], queued[KRC_SIDES];
    bool ended[KRC_SIDES];
};

/* ---- Lanes ----------------------------------------------------------------------------------- */

static struct lane *lane_of(const struct wave *w, enum krc_side side, const char *topic,
                            int32_t partition)
{
    const size_t *index = krc_partition_map_find(&w->indexes[side], topic, partition);
    return index == NULL ? NULL : &w->lanes[*index];
}

static int assign(struct wave *w, struct lane *lane, enum krc_side side, int64_t from,
                  int64_t until)
{
    const struct krc_comparison *row = &lane->compared->row;
    if (from >= until || row->error.code < 0)
        return KRC_OK;
    KRC_TRY(krc_assign(w->logs[side], krc_compared_topic(row, side), row->partition, from, until,
                       w->c->error));
    lane->is_assigned[side] = true;
    w->assigned[side]++;
    w->ended[side] = false;
    return KRC_OK;
}

static void unassign(struct wave *w, struct lane *lane)
{
    struct krc_comparison *row = &lane->compared->row;
    struct krc_position at;
    for (enum krc_side side = 0; side < KRC_SIDES; side++) {
        if (!lane->is_assigned[side])
            continue;
        if (side == KRC_ORIGINAL &&
            krc_position(w->logs[side], row->topic, row->partition, &at) >= 0) {
            lane->has_aborted |= at.read.aborted > 0;
            row->undecided = at.undecided > row->undecided ? at.undecided : row->undecided;
        }
        (void)!krc_unassign(w->logs[side], krc_compared_topic(row, side), row->partition);
        lane->is_assigned[side] = false;
        w->assigned[side]--;
    }
}

static void unassign_all(struct wave *w)
{
    for (size_t i = 0; i < w->count; i++)
        unassign(w, &w->lanes[i]);
}

/* ---- Reading --------------------------------------------------------------------------------- */

int krc_compare_doubt(struct krc_comparing *c, struct krc_comparison *row, enum krc_side side,
                      const char *why)
{
    char text[1024];
    if (row->doubt != NULL)
        return KRC_OK;
    snprintf(text, sizeof text, "in the %s, %.1000s", side == KRC_ORIGINAL ? "source" : "target",
             why);
    row->doubt = krc_arena_text(&c->result->texts, krc_bytes_of(text));
    return row->doubt == NULL ? krc_fail_nomem(c->error, sizeof text) : KRC_OK;
}

static int take_events(struct wave *w, enum krc_side side)
{
    struct krc_event event;
    while (krc_event_next(w->logs[side], &event) == 1) {
        struct lane *lane = lane_of(w, side, event.topic, event.partition);
        if (event.type == KRC_EVENT_NOTE)
            krc_admin_note(w->c->admins[side]->config, "%s", event.message);
        else if (event.type == KRC_EVENT_INCOMPLETE)
            krc_admin_warn(w->c->admins[side], "%s", event.message);
        else if (event.type != KRC_EVENT_CAUGHT_UP && lane != NULL)
            KRC_TRY(krc_compare_doubt(w->c, &lane->compared->row, side, event.message));
    }
    return KRC_OK;
}

/* 1: a batch; 0: the side has ended.  A partition that fails is taken out of the wave. */
static int next_batch(struct wave *w, enum krc_side side, krc_batch **batch)
{
    krc_error *error = w->c->error;
    for (;;) {
        KRC_TRY(take_events(w, side));
        int rc = w->assigned[side] == 0 ? 0 : krc_migrate_poll(w->logs[side], batch, error);
        if (rc >= 0 || rc == KRC_E_NOMEM || rc == KRC_E_INTERRUPTED)
            return rc == 0 ? take_events(w, side) : rc;
        struct lane *lane = lane_of(w, side, error->topic, error->partition);
        if (lane == NULL || !lane->is_assigned[side])
            return rc;
        lane->compared->row.error = *error;
        unassign(w, lane);
    }
}

static void report(const struct krc_comparing *c, const struct krc_comparison *row)
{
    krc_options_report(c->options, &(struct krc_progress){c->done, c->result->count,
                                                          .comparison = row, .read = &c->read});
}

static int count_records(struct krc_comparing *c, int64_t records)
{
    c->read.records += records;
    if (c->read.records % PROGRESS_RECORDS >= records)
        return KRC_OK;
    report(c, NULL);
    return krc_check_interrupt(&c->admins[KRC_ORIGINAL]->config->interrupt, "comparing", c->error);
}

/* ---- Both sides ------------------------------------------------------------------------------ */

static int assign_both(struct wave *w, struct lane *lane, const int64_t from[KRC_SIDES])
{
    for (enum krc_side side = 0; side < KRC_SIDES; side++)
        KRC_TRY(assign(w, lane, side, from[side], krc_compared_until(&lane->compared->logs[side])));
    return KRC_OK;
}

static int advance(struct wave *w, struct lane *lane)
{
    if (lane->compared->row.error.code < 0)
        return KRC_OK;
    for (enum krc_side side = 0; side < KRC_SIDES; side++)
        w->queued[side] -= krc_align_queued(&lane->aligner, side);
    int rc = krc_align(&lane->aligner, w->ended, w->c->error);
    for (enum krc_side side = 0; side < KRC_SIDES; side++)
        w->queued[side] += krc_align_queued(&lane->aligner, side);
    if (rc != KRC_ALIGN_REWINDS)
        return rc;
    unassign(w, lane);
    return assign_both(w, lane, lane->aligner.rewind_to);
}

static int take_batch(struct wave *w, enum krc_side side, krc_batch *batch)
{
    struct krc_comparing *c = w->c;
    struct krc_batch_info info;
    struct krc_record record;
    struct krc_record_digest *digests;
    krc_batch_info(batch, &info);
    struct lane *lane = lane_of(w, side, info.topic, info.partition);
    KRC_TRY(krc_align_append(&lane->aligner, side, (size_t)info.records, &digests, c->error));
    w->queued[side] += (size_t)info.records;
    while (krc_next(batch, &record) == 1) {
        krc_digest_fields(&c->digester, &record, digests++);
        c->read.bytes += (int64_t)(record.key.len + record.value.len + record.headers.len);
    }
    if (info.next_offset > lane->reached[side]) {
        c->read.offsets +=
            krc_least(info.next_offset - lane->reached[side], INT64_MAX - c->read.offsets);
        lane->reached[side] = info.next_offset;
    }
    KRC_TRY(count_records(c, info.records));
    return advance(w, lane);
}

static int read_both(struct wave *w)
{
    for (size_t i = 0; i < w->count; i++)
        KRC_TRY(assign_both(w, &w->lanes[i], w->lanes[i].reached));
    while (!w->ended[KRC_ORIGINAL] || !w->ended[KRC_COPY]) {
        enum krc_side side =
            w->queued[KRC_COPY] < w->queued[KRC_ORIGINAL] ? KRC_COPY : KRC_ORIGINAL;
        krc_batch *batch;
        side = w->ended[side] ? !side : side;
        int rc = next_batch(w, side, &batch);
        if (rc == 1) {
            rc = take_batch(w, side, batch);
            krc_release(batch);
        } else {
            w->ended[side] = true;
            for (size_t i = 0; rc >= 0 && i < w->count; i++)
                rc = advance(w, &w->lanes[i]);
        }
        KRC_TRY(rc);
    }
    return KRC_OK;
}

/* ---- The origin of extra records ------------------------------------------------------------- */

static int take_origins(struct wave *w, krc_batch *batch, enum krc_isolation isolation)
{
    struct krc_batch_info info;
    struct krc_record record;
    struct krc_record_digest digest;
    krc_batch_info(batch, &info);
    struct lane *lane = lane_of(w, KRC_ORIGINAL, info.topic, info.partition);
    while (krc_next(batch, &record) == 1) {
        krc_digest_fields(&w->c->digester, &record, &digest);
        krc_count_origin(&lane->aligner.counts, &digest, isolation == KRC_READ_UNCOMMITTED);
    }
    krc_release(batch);
    return count_records(w->c, info.records);
}

static int assign_origins(struct wave *w, struct lane *lane, enum krc_isolation isolation)
{
    const struct krc_comparison *row = &lane->compared->row;
    const struct krc_log_offsets *log = &lane->compared->logs[KRC_ORIGINAL];
    if (isolation == KRC_READ_COMMITTED)
        return assign(w, lane, KRC_ORIGINAL, log->log_start_offset, krc_compared_until(log));
    if (!lane->has_aborted && row->undecided == 0)
        return KRC_OK;
    if (w->assigned[KRC_ORIGINAL] == 0)
        KRC_TRY(krc_admin_logs(w->c->admins[KRC_ORIGINAL], isolation, krc_refresh_named_topics,
                               w->c->names[KRC_ORIGINAL], &w->logs[KRC_ORIGINAL], w->c->error));
    return assign(w, lane, KRC_ORIGINAL, log->log_start_offset, krc_uncommitted_end(log));
}

static int read_origins(struct wave *w, enum krc_isolation isolation)
{
    krc_batch *batch;
    int rc;
    unassign_all(w);
    for (size_t i = 0; i < w->count; i++)
        if (w->lanes[i].compared->row.extra > 0)
            KRC_TRY(assign_origins(w, &w->lanes[i], isolation));
    while ((rc = next_batch(w, KRC_ORIGINAL, &batch)) == 1)
        KRC_TRY(take_origins(w, batch, isolation));
    return rc;
}

/* ---- The wave -------------------------------------------------------------------------------- */

static size_t count_lanes(const struct krc_comparing *c)
{
    size_t count = 0;
    for (int64_t room = WAVE_OFFSETS; count < WAVE_PARTITIONS && c->done + count < c->result->count;
         count++) {
        for (enum krc_side side = 0; side < KRC_SIDES; side++)
            room -= krc_least(krc_compared_offsets(&c->result->list[c->done + count], side),
                              WAVE_OFFSETS + 1);
        if (room < 0)
            break;
    }
    return count > 0 ? count : 1;
}

static int open_lane(struct wave *w, size_t i)
{
    struct lane *lane = &w->lanes[i];
    struct krc_compared *compared = lane->compared = &w->c->result->list[w->c->done + i];
    lane->aligner.window = WINDOW;
    lane->aligner.counts.row = &compared->row;
    lane->aligner.counts.next_offset = compared->logs[KRC_ORIGINAL].log_start_offset;
    for (enum krc_side side = 0; side < KRC_SIDES; side++) {
        lane->reached[side] = compared->logs[side].log_start_offset;
        KRC_TRY(krc_partition_map_add(&w->indexes[side], krc_compared_topic(&compared->row, side),
                                      compared->row.partition, i, w->c->error));
    }
    return KRC_OK;
}

static int run_wave(struct wave *w, size_t count)
{
    while (w->count < count)
        KRC_TRY(open_lane(w, w->count++));
    KRC_TRY(read_both(w));
    KRC_TRY(read_origins(w, KRC_READ_COMMITTED));
    KRC_TRY(read_origins(w, KRC_READ_UNCOMMITTED));
    for (struct lane *lane = w->lanes; lane < w->lanes + w->count; lane++) {
        struct krc_comparison *row = &lane->compared->row;
        krc_counts_finish(&lane->aligner.counts, lane->compared->logs);
        row->is_equal =
            row->first_difference < 0 && row->doubt == NULL && row->error.code == KRC_OK;
        w->c->done++;
        report(w->c, row);
    }
    return KRC_OK;
}

int krc_compare_wave(struct krc_comparing *c)
{
    size_t count = count_lanes(c);
    struct wave w = {.c = c,
                     .lanes = calloc(count, sizeof *w.lanes),
                     .logs = {c->logs[KRC_ORIGINAL], c->logs[KRC_COPY]}};
    if (w.lanes == NULL)
        return krc_fail_nomem(c->error, count * sizeof *w.lanes);
    int rc = run_wave(&w, count);
    unassign_all(&w);
    for (size_t i = 0; i < w.count; i++)
        krc_aligner_free(&w.lanes[i].aligner);
    krc_partition_map_free(&w.indexes[KRC_ORIGINAL]);
    krc_partition_map_free(&w.indexes[KRC_COPY]);
    free(w.lanes);
    return rc;
}
