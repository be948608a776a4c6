/*
 * Fills the offset ranges that have no intact file (holes), or records them as lost.
 *
 * What the cluster gives for a hole counts only if it is what the backup had.  Compaction may have
 * removed records that a point needs, and tombstones of keys that older files have.  So a log that it has
 * changed is saved anew, as another history.
 */
#include "backup/repair/holes.h"

#include "archive/carried.h"
#include "backup/repair/changes.h"
#include "backup/repair/scan.h"
#include "backup/repair/source.h"
#include "base/bytes.h"
#include "util/cleanup.h"

static struct krc_spot spot_of_hole(const struct krc_hole *hole)
{
    return KRC_IN_OFFSETS(hole->history->topic, hole->history->partition, hole->offsets.from,
                          hole->offsets.to, .file = hole->file != NULL ? hole->file->path : NULL);
}

static bool is_in_newest(const struct krc_hole *hole)
{
    return hole->history == &hole->partition->histories[hole->partition->count - 1];
}

/* After a truncation, the log still has the offsets before it. */
static struct krc_mended_history *last_history_with(const struct krc_hole *hole, int64_t offset)
{
    struct krc_mended_history *h = hole->history;
    while (h + 1 < hole->partition->histories + hole->partition->count &&
           h[1].cause == KRC_HISTORY_TRUNCATED && h[1].account.from > offset)
        h++;
    return h;
}

/* After a move, the earlier histories of a truncated log keep the old topic id. */
static struct krc_mended_history *history_in_cluster(const struct krc_hole *hole)
{
    struct krc_mended_history *last = last_history_with(hole, hole->offsets.from);
    return krc_is_other_topic(&hole->history->topic_id, &last->topic_id) ? last : hole->history;
}

static int clear_hole(const struct krc_hole *hole)
{
    return hole->clear != NULL ? hole->clear(hole->arg, hole) : KRC_OK;
}

/* ---- From a commit --------------------------------------------------------------------------- */

static int fill_from_commit(struct krc_repairing *r, const struct krc_hole *hole)
{
    const struct krc_stored_file *row = &hole->file->row;
    KRC_AUTO(krc_commit_free)
    struct krc_commit_object c = krc_no_commit(r->manifest->storage, row->topic, row->partition);
    KRC_AUTO(krc_buffer_free) struct krc_buffer content = {0};
    KRC_TRY(krc_commit_read(&c, hole->file->span.last_commit, r->error));
    int rc = krc_carried_read(&c, row, &content, r->error);
    if (rc != 1)
        return rc;
    KRC_TRY(clear_hole(hole));
    if (r->executes)
        KRC_TRY(krc_carried_put(r->storage, row, &content, r->error));
    KRC_TRY(krc_mended_add_row(r, hole->history, *row));
    KRC_TRY(krc_repair_step(r, spot_of_hole(hole), "put %s back, from the copy in its commit",
                            krc_repair_path(r, row->name).text));
    return 1;
}

/* ---- From the cluster ------------------------------------------------------------------------ */

static int take_reread_files(struct krc_repairing *r, struct krc_mended_history *h,
                             const struct krc_second_reading *x)
{
    for (size_t i = 0; i < x->history->file_count; i++) {
        const struct krc_stored_file *row = &x->history->files[i].row;
        KRC_TRY(krc_mended_add_row(r, h, *row));
        KRC_TRY(krc_repair_copy(r, x->manifest->storage, row->name, row->bytes,
                                h->rows[h->row_count - 1].name));
    }
    return KRC_OK;
}

static struct krc_file_evidence compare_file_bytes(const struct krc_hole *hole,
                                                   const struct krc_second_reading *x)
{
    struct krc_file_evidence e = {.bytes = KRC_BYTES_UNCHECKED};
    if (hole->file == NULL || !hole->file->row.checksum.is_known || x->history->file_count != 1)
        return e;
    const struct krc_stored_file *saved = &hole->file->row, *now = &x->history->files->row;
    const struct krc_account *a = &x->history->account;
    bool is_reproducible = !hole->history->is_compacted && a->delivered == a->to - a->from;
    bool may_be_zstd = saved->plain_bytes > 0 && saved->plain_bytes == now->plain_bytes;
    if (now->bytes == saved->bytes && now->checksum.value == saved->checksum.value)
        e.bytes = KRC_BYTES_EQUAL;
    else if (a->from <= saved->first_offset)
        e.bytes = is_reproducible && !may_be_zstd ? KRC_BATCHES_DIFFER : KRC_BYTES_DIFFER;
    return e;
}

/* After a move, the cluster may have the same records in other batches. */
static bool overlaps_other_files(const struct krc_hole *hole, const struct krc_second_reading *x)
{
    const struct krc_mended_history *h = hole->history;
    const struct krc_manifest_file *files = x->history->files;
    size_t count = x->history->file_count;
    return count > 0 && ((h->row_count > 0 &&
                          h->rows[h->row_count - 1].last_offset >= files[0].row.first_offset) ||
                         files[count - 1].row.last_offset >= hole->offsets.to);
}

/* After a return to a snapshot, the log may have as many other records in the same leader epoch. */
static bool has_other_times(const struct krc_stored_file *saved, const struct krc_second_reading *x)
{
    for (size_t i = 0; saved->min_time_ms >= 0 && i < x->history->file_count; i++) {
        const struct krc_stored_file *now = &x->history->files[i].row;
        if (now->min_time_ms >= 0 &&
            (now->min_time_ms < saved->min_time_ms || now->max_time_ms > saved->max_time_ms))
            return true;
    }
    return false;
}

/* Whether the records fit the hole by their offsets, their number and their timestamps. */
static bool fits_hole(const struct krc_hole *hole, const struct krc_second_reading *x)
{
    const struct krc_account *a = &x->history->account;
    if (!is_in_newest(hole) || a->to < hole->offsets.to || overlaps_other_files(hole, x))
        return false;
    if (hole->file == NULL || hole->file->row.records < 0 || a->from > hole->offsets.from)
        return a->absent == 0;
    return a->delivered == hole->file->row.records && !has_other_times(&hole->file->row, x);
}

/* 1 or 0. */
static int ends_within_epoch(struct krc_repairing *r, const struct krc_second_reading *x,
                             int32_t epoch)
{
    struct krc_scanned_segment found;
    KRC_TRY(krc_reread_scan_last(x, r, &found));
    return x->history->file_count == 0 || found.epoch <= epoch;
}

/* 1 or 0.  After a truncation that no backup has seen yet, a later leader may have written as many other
 * records there.  The last offset that a point has shows that. */
static int has_epochs_of_points(struct krc_repairing *r, const struct krc_hole *hole,
                                const struct krc_second_reading *x)
{
    const struct krc_epoch_bound *bound = hole->history->points.epochs;
    KRC_AUTO(krc_reread_free) struct krc_second_reading part = {0};
    int64_t from = x->history->account.from;
    while (bound != NULL && bound->next != NULL && bound->until < hole->offsets.to)
        bound = bound->next;
    if (bound == NULL || bound->until <= from)
        return 1;
    if (bound->until >= hole->offsets.to)
        return ends_within_epoch(r, x, bound->epoch);
    KRC_TRY(krc_reread(&part, r, hole->history, (struct krc_offset_range){from, bound->until}));
    return ends_within_epoch(r, &part, bound->epoch);
}

/* Collects the evidence about a second reading of the hole.  Returns enum krc_identity. */
static int identify_reread(struct krc_repairing *r, const struct krc_hole *hole,
                           const struct krc_second_reading *x, struct krc_offset_range log)
{
    const struct krc_manifest_history *listed = hole->history->listed;
    struct krc_file_evidence e = compare_file_bytes(hole, x);
    if (krc_identity_by_file(&e) == KRC_LOG_SAME)
        return KRC_LOG_SAME;
    int rc = fits_hole(hole, x) ? has_epochs_of_points(r, hole, x) : 0;
    KRC_TRY(rc);
    e.has_other_records = rc == 0;
    if (rc == 1 && listed != NULL && listed->has_anchor &&
        listed->anchor.last >= x->history->account.from) {
        KRC_TRY(rc = krc_repair_check_anchor(r, hole->history, listed->anchor, log));
        e.anchor = (enum krc_identity)rc;
        e.contains_anchor = listed->anchor.first < hole->offsets.to;
    }
    return (int)krc_identity_by_file(&e);
}

/* 1: the history has all of the hole from the log's start on. */
static int fill_from_cluster(struct krc_repairing *r, const struct krc_hole *hole,
                             struct krc_offset_range log)
{
    int64_t from = krc_greatest(hole->offsets.from, log.from);
    struct krc_mended_history *h = hole->history;
    struct krc_second_reading x = {0};
    int rc = krc_reread(&x, r, history_in_cluster(hole),
                        (struct krc_offset_range){from, hole->offsets.to});
    if (rc >= 0)
        rc = identify_reread(r, hole, &x, log);
    bool is_unchecked = rc == KRC_LOG_UNKNOWN, is_filled = is_unchecked || rc == KRC_LOG_SAME;
    if (is_filled && (rc = clear_hole(hole)) >= 0) {
        hole->partition->is_changed |= is_unchecked;
        rc = take_reread_files(r, h, &x);
    }
    krc_reread_free(&x);
    if (rc < 0 || !is_filled)
        return rc < 0 ? rc : 0;
    KRC_TRY(krc_repair_step(
        r, spot_of_hole(hole), "read offsets %lld to %lld of %s-%d from the cluster again%s",
        (long long)from, (long long)hole->offsets.to - 1, h->topic, (int)h->partition,
        is_unchecked ? "; krc could not check that they are the records that were saved" : ""));
    return 1;
}

/* ---- From nowhere ---------------------------------------------------------------------------- */

/* A row without a file keeps the hole visible, and open for a repair that has the cluster. */
static int leave_open(struct krc_repairing *r, const struct krc_hole *hole)
{
    const struct krc_stored_file unknown = {.first_offset = hole->offsets.from,
                                            hole->offsets.to - 1,
                                            .records = -1,
                                            .bytes = 1,
                                            .min_time_ms = -1,
                                            .max_time_ms = -1};
    const struct krc_mended_history *h = hole->history;
    const struct krc_damaged_range range = {h->topic,      h->partition,     h->number,
                                            hole->offsets, KRC_DAMAGED_FILE, ""};
    KRC_TRY(krc_repair_note_damage(r, &r->damage, hole->partition, range));
    KRC_TRY(krc_mended_add_row(r, hole->history, hole->file != NULL ? hole->file->row : unknown));
    return KRC_REPAIR_FINDS(r, FILE_MISSING, spot_of_hole(hole),
                            "%s-%d lacks offsets %lld to %lld, which the cluster may still have: "
                            "repair again with its brokers (-b)",
                            hole->history->topic, (int)hole->history->partition,
                            (long long)hole->offsets.from, (long long)hole->offsets.to - 1);
}

/* Whether the log had the offset at the newest point.  Without any point, it may have. */
static bool may_be_live(const struct krc_hole *hole)
{
    const struct krc_mended_history *h = hole->history;
    return is_in_newest(hole) &&
           (h->points.needs < 0 ||
            (h->points.newest_start >= 0 && hole->offsets.to > h->points.newest_start));
}

int krc_fill_hole(struct krc_repairing *r, struct krc_hole hole)
{
    struct krc_mended_history *h = hole.history;
    struct krc_offset_range log, lost;
    int rc = 0;
    if (h->listed != NULL)
        hole.offsets.from = krc_expired_skip(&h->listed->expired, hole.offsets.from);
    if (hole.offsets.from >= hole.offsets.to)
        return KRC_OK;
    int state = krc_repair_find_log(r, history_in_cluster(&hole), &log);
    KRC_TRY(state);
    if (state == KRC_LOG_UNASKED && may_be_live(&hole))
        return leave_open(r, &hole);
    lost = hole.offsets;
    if (state == KRC_LOG_THERE && lost.to > log.from) {
        int64_t from = krc_greatest(lost.from, log.from);
        KRC_TRY(rc = lost.to <= log.to ? fill_from_cluster(r, &hole, log) : 0);
        if (rc == 1)
            lost.to = from;
        last_history_with(&hole, from)->needs_successor |= rc == 0;
    }
    hole.partition->is_changed |= lost.from < lost.to;
    return krc_mended_lose(r, h, lost);
}

int krc_replace_file(struct krc_repairing *r, const struct krc_hole *hole, int64_t remains_from)
{
    struct krc_offset_range log, lost = hole->offsets;
    int rc = r->is_compressed ? fill_from_commit(r, hole) : 0;
    if (rc != 0 || remains_from >= lost.to)
        return rc;
    KRC_TRY(rc = krc_repair_find_log(r, history_in_cluster(hole), &log));
    if (rc != KRC_LOG_THERE || log.from > remains_from || log.to < lost.to)
        return 0;
    lost.to = krc_greatest(lost.from, log.from);
    if ((rc = fill_from_cluster(r, hole, log)) == 1)
        KRC_TRY(krc_mended_lose(r, hole->history, lost));
    hole->partition->is_changed |= lost.from < lost.to;
    return rc;
}

int krc_fill_markers(struct krc_repairing *r, struct krc_hole gap)
{
    struct krc_offset_range log;
    if (gap.offsets.from >= gap.offsets.to)
        return KRC_OK;
    int rc = krc_repair_find_log(r, history_in_cluster(&gap), &log);
    if (rc == KRC_LOG_THERE && log.from <= gap.offsets.from && gap.offsets.to <= log.to)
        rc = fill_from_cluster(r, &gap, log);
    return rc < 0 ? rc : KRC_OK;
}

/* ---- A new history --------------------------------------------------------------------------- */

static int begin_successor(struct krc_repairing *r, struct krc_mended_partition *p,
                           struct krc_offset_range log, struct krc_second_reading *x)
{
    const struct krc_mended_history old = p->histories[p->count - 1];
    struct krc_mended_history *h;
    if (r->executes && log.from < log.to)
        KRC_TRY(krc_reread(x, r, &old, log));
    KRC_TRY(krc_repair_history(r, p, old.number + 1, &h));
    h->cause = KRC_HISTORY_RECREATED;
    h->topic_id = old.topic_id;
    h->is_compacted = old.is_compacted;
    h->account = x->history != NULL ? x->history->account
                                    : (struct krc_account){.from = log.from, .to = log.from};
    p->is_changed = true;
    return x->history != NULL ? take_reread_files(r, h, x) : KRC_OK;
}

int krc_renew_history(struct krc_repairing *r, struct krc_mended_partition *p)
{
    struct krc_mended_history *h = &p->histories[p->count - 1];
    struct krc_offset_range log;
    struct krc_second_reading x = {0};
    int rc = h->needs_successor ? krc_repair_find_log(r, h, &log) : KRC_LOG_GONE;
    if (rc == KRC_LOG_UNASKED)
        return KRC_REPAIR_FINDS(r, OFFSETS_LOST, KRC_IN_PARTITION(p->topic, p->partition),
                                "%s-%d may lack tombstones: repair again with the brokers (-b)",
                                p->topic, (int)p->partition);
    if (rc != KRC_LOG_THERE)
        return rc;
    rc = begin_successor(r, p, log, &x);
    krc_reread_free(&x);
    KRC_TRY(rc);
    return krc_repair_step(r, KRC_IN_PARTITION(p->topic, p->partition),
                           "read all of %s-%d again, as a new history, because its log has "
                           "changed; the next backup includes it in a restore point",
                           p->topic, (int)p->partition);
}
