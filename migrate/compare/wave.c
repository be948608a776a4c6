/*
 * A wave has up to three passes: both sides; then, where the copy has extra records, the source again
 * at each isolation level, to find out what they are.
 */
#include "migrate/compare/wave.h"

#include <stdio.h>
#include <stdlib.h>

#include "migrate/compare/align.h"
#include "admin/options.h"
#include "base/bytes.h"
#include "consumer/scan.h"

enum {
    WINDOW = 1 << 15,
    WAVE_PARTITIONS = 1024,
    WAVE_OFFSETS = 1 << 18, /* of both sides */
    PROGRESS_RECORDS = 1 << 16,
};

struct lane {
    struct krc_compared *compared;
    struct krc_aligner aligner;
    bool has_aborted;           /* in the source */
    int64_t reached[KRC_SIDES]; /* for the progress */
};

struct reader {
    struct wave *wave;
    enum krc_side side;
    enum krc_isolation isolation;
    struct krc_scan scan; /* of this pass */
};

struct wave {
    struct krc_comparing *c;
    struct lane *lanes;
    size_t count;
    struct reader readers[KRC_SIDES];
    size_t queued[KRC_SIDES];
    bool ended[KRC_SIDES];
};

/* ---- Lanes ----------------------------------------------------------------------------------- */

static int assign(struct wave *w, struct lane *lane, enum krc_side side, int64_t from,
                  int64_t until)
{
    const struct krc_comparison *row = &lane->compared->row;
    if (from >= until || row->error.code < 0)
        return KRC_OK;
    KRC_TRY(krc_scan_add(&w->readers[side].scan, krc_compared_topic(row, side), row->partition,
                         from, until, lane, w->c->error));
    w->ended[side] = false;
    return KRC_OK;
}

static void unassign(struct wave *w, struct lane *lane)
{
    struct krc_comparison *row = &lane->compared->row;
    struct krc_position at;
    if (krc_position(w->readers[KRC_ORIGINAL].scan.handle, row->topic, row->partition, &at) >= 0) {
        lane->has_aborted |= at.read.aborted > 0;
        row->undecided = at.undecided > row->undecided ? at.undecided : row->undecided;
    }
    for (enum krc_side side = 0; side < KRC_SIDES; side++)
        krc_scan_drop(&w->readers[side].scan, krc_compared_topic(row, side), row->partition);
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

static int take_event(void *arg, void *owner, const struct krc_event *event, krc_error *error)
{
    const struct reader *reader = arg;
    struct krc_comparing *c = reader->wave->c;
    struct lane *lane = owner;
    (void)error;
    if (event->type == KRC_EVENT_NOTE)
        krc_admin_note(c->admins[reader->side]->config, "%s", event->message);
    else if (event->type == KRC_EVENT_INCOMPLETE)
        krc_admin_report(c->admins[reader->side]->config, krc_found_of_event(event),
                         krc_spot_of_event(event), "%s-%d: %s", event->topic, (int)event->partition,
                         event->message);
    else if (event->type != KRC_EVENT_CAUGHT_UP && lane != NULL)
        return krc_compare_doubt(c, &lane->compared->row, reader->side, event->message);
    return KRC_OK;
}

/* A partition that fails is taken out of the wave. */
static void take_failure(void *arg, void *owner, const krc_error *failure)
{
    const struct reader *reader = arg;
    struct lane *lane = owner;
    lane->compared->row.error = *failure;
    unassign(reader->wave, lane);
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

static int take_batch(void *arg, void *owner, krc_batch *batch, const struct krc_batch_info *info,
                      krc_error *error)
{
    const struct reader *reader = arg;
    enum krc_side side = reader->side;
    struct wave *w = reader->wave;
    struct krc_comparing *c = w->c;
    struct lane *lane = owner;
    struct krc_record record;
    struct krc_record_digest *digests;
    KRC_TRY(krc_align_append(&lane->aligner, side, (size_t)info->records, &digests, error));
    w->queued[side] += (size_t)info->records;
    while (krc_next(batch, &record) == 1) {
        krc_digest_fields(&c->digester, &record, digests++);
        c->read.bytes += (int64_t)(record.key.len + record.value.len + record.headers.len);
    }
    if (info->next_offset > lane->reached[side]) {
        c->read.offsets +=
            krc_least(info->next_offset - lane->reached[side], INT64_MAX - c->read.offsets);
        lane->reached[side] = info->next_offset;
    }
    KRC_TRY(count_records(c, info->records));
    return advance(w, lane);
}

static int read_both(struct wave *w)
{
    static const struct krc_scan_ops ops = {take_batch, take_event, .failure = take_failure};
    for (enum krc_side side = 0; side < KRC_SIDES; side++)
        w->readers[side] = (struct reader){
            w, side, KRC_READ_COMMITTED, {w->c->logs[side], &ops, .arg = &w->readers[side]}};
    for (size_t i = 0; i < w->count; i++)
        KRC_TRY(assign_both(w, &w->lanes[i], w->lanes[i].reached));
    while (!w->ended[KRC_ORIGINAL] || !w->ended[KRC_COPY]) {
        enum krc_side side =
            w->queued[KRC_COPY] < w->queued[KRC_ORIGINAL] ? KRC_COPY : KRC_ORIGINAL;
        side = w->ended[side] ? !side : side;
        int rc = krc_scan_step(&w->readers[side].scan, w->c->error);
        if (rc == 0) {
            w->ended[side] = true;
            for (size_t i = 0; rc >= 0 && i < w->count; i++)
                rc = advance(w, &w->lanes[i]);
        }
        KRC_TRY(rc);
    }
    return KRC_OK;
}

/* ---- The origin of extra records ------------------------------------------------------------- */

static int take_origins(void *arg, void *owner, krc_batch *batch, const struct krc_batch_info *info,
                        krc_error *error)
{
    const struct reader *reader = arg;
    struct lane *lane = owner;
    struct krc_record record;
    struct krc_record_digest digest;
    (void)error;
    while (krc_next(batch, &record) == 1) {
        krc_digest_fields(&reader->wave->c->digester, &record, &digest);
        krc_count_origin(&lane->aligner.counts, &digest, reader->isolation == KRC_READ_UNCOMMITTED);
    }
    return count_records(reader->wave->c, info->records);
}

static int assign_origins(struct wave *w, struct lane *lane, enum krc_isolation isolation)
{
    const struct krc_comparison *row = &lane->compared->row;
    const struct krc_log_offsets *log = &lane->compared->logs[KRC_ORIGINAL];
    if (isolation == KRC_READ_COMMITTED)
        return assign(w, lane, KRC_ORIGINAL, log->log_start_offset, krc_compared_until(log));
    if (!lane->has_aborted && row->undecided == 0)
        return KRC_OK;
    struct krc_scan *scan = &w->readers[KRC_ORIGINAL].scan;
    if (scan->assigned == 0)
        KRC_TRY(krc_admin_logs(w->c->admins[KRC_ORIGINAL], isolation, krc_refresh_named_topics,
                               w->c->names[KRC_ORIGINAL], &scan->handle, w->c->error));
    return assign(w, lane, KRC_ORIGINAL, log->log_start_offset, krc_uncommitted_end(log));
}

static int read_origins(struct wave *w, enum krc_isolation isolation)
{
    static const struct krc_scan_ops ops = {take_origins, take_event, .failure = take_failure};
    struct reader *reader = &w->readers[KRC_ORIGINAL];
    unassign_all(w);
    reader->isolation = isolation;
    reader->scan.ops = &ops;
    for (size_t i = 0; i < w->count; i++)
        if (w->lanes[i].compared->row.extra > 0)
            KRC_TRY(assign_origins(w, &w->lanes[i], isolation));
    return krc_scan_run(&reader->scan, w->c->error);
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

static void open_lane(struct wave *w, size_t i)
{
    struct lane *lane = &w->lanes[i];
    struct krc_compared *compared = lane->compared = &w->c->result->list[w->c->done + i];
    lane->aligner.window = WINDOW;
    lane->aligner.counts.row = &compared->row;
    lane->aligner.counts.next_offset = compared->logs[KRC_ORIGINAL].log_start_offset;
    for (enum krc_side side = 0; side < KRC_SIDES; side++)
        lane->reached[side] = compared->logs[side].log_start_offset;
}

static int run_wave(struct wave *w, size_t count)
{
    while (w->count < count)
        open_lane(w, w->count++);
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
    struct wave w = {.c = c, .lanes = calloc(count, sizeof *w.lanes)};
    if (w.lanes == NULL)
        return krc_fail_nomem(c->error, count * sizeof *w.lanes);
    int rc = run_wave(&w, count);
    for (size_t i = 0; i < w.count; i++)
        krc_aligner_free(&w.lanes[i].aligner);
    for (enum krc_side side = 0; side < KRC_SIDES; side++)
        krc_scan_clear(&w.readers[side].scan);
    free(w.lanes);
    return rc;
}
