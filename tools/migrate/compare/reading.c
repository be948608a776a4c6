/*
 * Reads partitions and their copies for a comparison.
 *
 * A set of partitions is read up to three times.  The first pass reads both sides.  If the copy has
 * extra records, the source is read again at each isolation level, to tell duplicates from aborted
 * and foreign records.
 */
#include "migrate/compare/reading.h"

#include <stdio.h>
#include <stdlib.h>

#include "migrate/compare/align.h"
#include "admin/options.h"
#include "base/bytes.h"
#include "scan/scan.h"

enum {
    WINDOW = 1 << 15,
    SET_PARTITIONS_MAX = 1024,
    SET_OFFSETS_MAX = 1 << 18, /* of both sides */
    PROGRESS_RECORDS = 1 << 16,
};

/* A partition and its copy. */
struct partition_pair {
    struct krc_compared *compared;
    struct krc_aligner aligner;
    int64_t reached[KRC_SIDES]; /* for the progress */
};

struct reader {
    struct pair_set *set;
    enum krc_side side;
    enum krc_isolation isolation;
    struct krc_scan scan; /* of this pass */
};

/* The pairs that are read together. */
struct pair_set {
    struct krc_comparing *c;
    struct partition_pair *pairs;
    size_t count;
    struct reader readers[KRC_SIDES];
    size_t queued[KRC_SIDES];
    bool ended[KRC_SIDES];
};

/* ---- Pairs ----------------------------------------------------------------------------------- */

static int assign(struct pair_set *set, struct partition_pair *pair, enum krc_side side,
                  int64_t from, int64_t until)
{
    const struct krc_comparison *row = &pair->compared->row;
    if (from >= until || row->error.code < 0)
        return KRC_OK;
    int rc = krc_scan_add(&set->readers[side].scan, krc_compared_topic(row, side), row->partition,
                          from, until, pair, set->c->error);
    KRC_TRY(krc_on_side(side, rc, set->c->error));
    set->ended[side] = false;
    return KRC_OK;
}

static void unassign(struct pair_set *set, struct partition_pair *pair)
{
    struct krc_comparison *row = &pair->compared->row;
    for (enum krc_side side = 0; side < KRC_SIDES; side++) {
        struct krc_scan *scan = &set->readers[side].scan;
        const char *topic = krc_compared_topic(row, side);
        struct krc_position at;
        if (krc_position(scan->handle, topic, row->partition, &at) < 0)
            at = (struct krc_position){0};
        krc_compared_see_undecided(pair->compared, side, at.undecided);
        if (side == KRC_ORIGINAL) {
            pair->compared->has_aborted |= at.read.aborted > 0;
            row->undecided = krc_greatest(row->undecided, at.undecided);
        }
        krc_scan_drop(scan, topic, row->partition);
    }
}

static void unassign_all(struct pair_set *set)
{
    for (size_t i = 0; i < set->count; i++)
        unassign(set, &set->pairs[i]);
}

/* ---- Reading --------------------------------------------------------------------------------- */

int krc_compare_doubt(struct krc_comparing *c, struct krc_comparison *row, enum krc_side side,
                      const char *why)
{
    if (row->doubt != NULL)
        return KRC_OK;
    return krc_arena_format(&c->result->texts, &row->doubt, c->error, "in the %s, %.1000s",
                            side == KRC_ORIGINAL ? "source" : "target", why);
}

static int take_event(void *arg, void *owner, const struct krc_event *event, krc_error *error)
{
    const struct reader *reader = arg;
    struct krc_comparing *c = reader->set->c;
    struct partition_pair *pair = owner;
    (void)error;
    const krc_config *config = c->admins[reader->side]->config;
    if (krc_event_kind(event) == KRC_KIND_GAP_UNPROVEN)
        config->note(config->note_arg, event);
    else if (event->type == KRC_EVENT_NOTE && krc_found_of_event(event) == KRC_FOUND_NOTE)
        krc_admin_note(config, KRC_KIND_REMARK, "%s", event->message);
    else if (event->type == KRC_EVENT_NOTE && event->partition < 0)
        krc_admin_report(config, krc_found_of_event(event), KRC_IN_TOPIC(event->topic), "%s",
                         event->message);
    else if (event->type == KRC_EVENT_NOTE || event->type == KRC_EVENT_INCOMPLETE)
        krc_admin_report(config, krc_found_of_event(event), krc_spot_of_event(event), "%s-%d: %s",
                         event->topic, (int)event->partition, event->message);
    else if (krc_event_casts_doubt(event) && pair != NULL)
        return krc_compare_doubt(c, &pair->compared->row, reader->side, event->message);
    return KRC_OK;
}

/* A partition that fails is taken out of the set. */
static void take_failure(void *arg, void *owner, const krc_error *failure)
{
    const struct reader *reader = arg;
    struct partition_pair *pair = owner;
    pair->compared->row.error = *failure;
    (void)krc_on_side(reader->side, failure->code, &pair->compared->row.error);
    unassign(reader->set, pair);
}

void krc_compare_report(const struct krc_comparing *c, const struct krc_comparison *row)
{
    krc_options_report(c->options, &(struct krc_progress){c->done, c->result->count,
                                                          .comparison = row, .read = &c->read});
}

int krc_compare_count_records(struct krc_comparing *c, int64_t records)
{
    c->read.records += records;
    if (c->read.records % PROGRESS_RECORDS >= records)
        return KRC_OK;
    krc_compare_report(c, NULL);
    return krc_check_interrupt(&c->admins[KRC_ORIGINAL]->config->interrupt, "comparing", c->error);
}

/* ---- Both sides ------------------------------------------------------------------------------ */

static int assign_both(struct pair_set *set, struct partition_pair *pair,
                       const int64_t from[KRC_SIDES])
{
    for (enum krc_side side = 0; side < KRC_SIDES; side++)
        KRC_TRY(
            assign(set, pair, side, from[side], krc_compared_until(&pair->compared->logs[side])));
    return KRC_OK;
}

static int advance(struct pair_set *set, struct partition_pair *pair)
{
    if (pair->compared->row.error.code < 0)
        return KRC_OK;
    for (enum krc_side side = 0; side < KRC_SIDES; side++)
        set->queued[side] -= krc_align_queued(&pair->aligner, side);
    int rc = krc_align(&pair->aligner, set->ended, set->c->error);
    for (enum krc_side side = 0; side < KRC_SIDES; side++)
        set->queued[side] += krc_align_queued(&pair->aligner, side);
    if (rc != KRC_ALIGN_REWINDS)
        return rc;
    unassign(set, pair);
    return assign_both(set, pair, pair->aligner.rewind_to);
}

static int take_batch(void *arg, void *owner, krc_batch *batch, const struct krc_batch_info *info,
                      krc_error *error)
{
    const struct reader *reader = arg;
    enum krc_side side = reader->side;
    struct pair_set *set = reader->set;
    struct krc_comparing *c = set->c;
    struct partition_pair *pair = owner;
    struct krc_record record;
    struct krc_record_digest *digests;
    KRC_TRY(krc_align_append(&pair->aligner, side, (size_t)info->records, &digests, error));
    set->queued[side] += (size_t)info->records;
    while (krc_next(batch, &record) == 1) {
        krc_digest_fields(&c->digester, &record, digests++);
        c->read.bytes += (int64_t)(record.key.len + record.value.len + record.headers.len);
    }
    if (info->next_offset > pair->reached[side]) {
        c->read.offsets +=
            krc_least(info->next_offset - pair->reached[side], INT64_MAX - c->read.offsets);
        c->read.total_offsets = krc_greatest(c->read.total_offsets, c->read.offsets);
        pair->reached[side] = info->next_offset;
    }
    KRC_TRY(krc_compare_count_records(c, info->records));
    return advance(set, pair);
}

static int read_both(struct pair_set *set)
{
    static const struct krc_scan_ops ops = {take_batch, take_event, .failure = take_failure};
    for (enum krc_side side = 0; side < KRC_SIDES; side++)
        set->readers[side] = (struct reader){
            set, side, KRC_READ_COMMITTED, {set->c->logs[side], &ops, .arg = &set->readers[side]}};
    for (size_t i = 0; i < set->count; i++)
        KRC_TRY(assign_both(set, &set->pairs[i], set->pairs[i].reached));
    while (!set->ended[KRC_ORIGINAL] || !set->ended[KRC_COPY]) {
        enum krc_side side =
            set->queued[KRC_COPY] < set->queued[KRC_ORIGINAL] ? KRC_COPY : KRC_ORIGINAL;
        side = set->ended[side] ? !side : side;
        int rc = krc_on_side(side, krc_scan_step(&set->readers[side].scan, set->c->error),
                             set->c->error);
        if (rc == 0) {
            set->ended[side] = true;
            for (size_t i = 0; rc >= 0 && i < set->count; i++)
                rc = advance(set, &set->pairs[i]);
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
    struct partition_pair *pair = owner;
    struct krc_record record;
    struct krc_record_digest digest;
    (void)error;
    while (krc_next(batch, &record) == 1) {
        krc_digest_fields(&reader->set->c->digester, &record, &digest);
        krc_count_origin(&pair->aligner.counts, &digest, reader->isolation == KRC_READ_UNCOMMITTED);
    }
    return krc_compare_count_records(reader->set->c, info->records);
}

static int assign_origins(struct pair_set *set, struct partition_pair *pair,
                          enum krc_isolation isolation)
{
    const struct krc_comparison *row = &pair->compared->row;
    const struct krc_log_offsets *log = &pair->compared->logs[KRC_ORIGINAL];
    bool follows_start =
        set->c->allows_cleanup && krc_compared_offsets(pair->compared, KRC_ORIGINAL) > 0;
    int64_t from = follows_start ? KRC_EARLIEST : log->log_start_offset;
    if (isolation == KRC_READ_COMMITTED)
        return assign(set, pair, KRC_ORIGINAL, from, krc_compared_until(log));
    if (!pair->compared->has_aborted && row->undecided == 0)
        return KRC_OK;
    struct krc_scan *scan = &set->readers[KRC_ORIGINAL].scan;
    if (scan->assigned == 0)
        KRC_TRY(krc_on_side(KRC_ORIGINAL,
                            krc_admin_logs(set->c->admins[KRC_ORIGINAL], isolation,
                                           krc_refresh_named_topics, set->c->names[KRC_ORIGINAL],
                                           &scan->handle, set->c->error),
                            set->c->error));
    return assign(set, pair, KRC_ORIGINAL, from, krc_uncommitted_end(log));
}

static int read_origins(struct pair_set *set, enum krc_isolation isolation)
{
    static const struct krc_scan_ops ops = {take_origins, take_event, .failure = take_failure};
    struct reader *reader = &set->readers[KRC_ORIGINAL];
    unassign_all(set);
    reader->isolation = isolation;
    reader->scan.ops = &ops;
    for (size_t i = 0; i < set->count; i++)
        if (set->pairs[i].compared->row.extra > 0)
            KRC_TRY(assign_origins(set, &set->pairs[i], isolation));
    return krc_on_side(KRC_ORIGINAL, krc_scan_run(&reader->scan, set->c->error), set->c->error);
}

/* ---- The set --------------------------------------------------------------------------------- */

struct krc_comparison krc_blank_comparison(const struct krc_comparison *row)
{
    struct krc_comparison blank = {row->topic, row->to_topic, row->partition,
                                   .is_in_source = row->is_in_source,
                                   .is_in_target = row->is_in_target};
    blank.first_difference = blank.first_missing = blank.first_changed = -1;
    blank.first_not_copied = blank.first_extra = blank.first_extra_in_target = -1;
    return blank;
}

size_t krc_compare_set_size(const struct krc_compared *list, size_t available)
{
    size_t count = 0;
    for (int64_t room = SET_OFFSETS_MAX; count < SET_PARTITIONS_MAX && count < available; count++) {
        for (enum krc_side side = 0; side < KRC_SIDES; side++)
            room -= krc_least(krc_compared_offsets(&list[count], side), SET_OFFSETS_MAX + 1);
        if (room < 0)
            break;
    }
    return count > 0 ? count : 1;
}

static void open_pair(struct partition_pair *pair, struct krc_compared *compared)
{
    pair->compared = compared;
    pair->aligner.window = WINDOW;
    pair->aligner.counts.row = &compared->row;
    pair->aligner.counts.next_offset = compared->logs[KRC_ORIGINAL].log_start_offset;
    for (enum krc_side side = 0; side < KRC_SIDES; side++)
        pair->reached[side] = compared->logs[side].log_start_offset;
}

static int compare_set(struct pair_set *set)
{
    KRC_TRY(read_both(set));
    KRC_TRY(read_origins(set, KRC_READ_COMMITTED));
    KRC_TRY(read_origins(set, KRC_READ_UNCOMMITTED));
    for (struct partition_pair *pair = set->pairs; pair < set->pairs + set->count; pair++) {
        struct krc_comparison *row = &pair->compared->row;
        pair->compared->missing_inside = row->missing;
        krc_counts_finish(&pair->aligner.counts, pair->compared->logs);
        row->is_sound = row->is_equal =
            row->first_difference < 0 && row->doubt == NULL && row->error.code == KRC_OK;
        pair->compared->last_before_start = pair->aligner.counts.leading.last;
    }
    return KRC_OK;
}

int krc_compare_read(struct krc_comparing *c, struct krc_compared *list, size_t count)
{
    struct pair_set set = {.c = c, .pairs = calloc(count, sizeof *set.pairs)};
    if (set.pairs == NULL)
        return krc_fail_nomem(c->error, count * sizeof *set.pairs);
    for (; set.count < count; set.count++)
        open_pair(&set.pairs[set.count], &list[set.count]);
    int rc = compare_set(&set);
    for (size_t i = 0; i < set.count; i++)
        krc_aligner_free(&set.pairs[i].aligner);
    for (enum krc_side side = 0; side < KRC_SIDES; side++)
        krc_scan_clear(&set.readers[side].scan);
    free(set.pairs);
    return rc;
}
