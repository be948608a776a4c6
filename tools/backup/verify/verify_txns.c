/*
 * Checks .txnindex files and producer snapshots against the markers in the log.
 */
#include <dirent.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/files.h"
#include "base/vec.h"
#include "kafka/logdir/load.h"
#include "backup/verify/verify.h"

/* Whether the log has all of a transaction that began there.  Before the log start offset, the
 * broker may have forgotten transactions whose batches still exist. */
static bool is_whole(const struct krc_verify *v, int64_t offset)
{
    return offset >= v->last_gap && offset >= v->log->log_start_offset;
}

/* ---- .txnindex ----------------------------------------------------------------------------- */

/* The last stable offset after this marker: the first offset of the other open transactions, or the
 * offset after the marker. */
static int64_t last_stable_offset(const struct krc_verify *v, int64_t producer_id, int64_t marker)
{
    int64_t stable = marker + 1, other, start;
    for (size_t at = 0; krc_index_next(&v->open, &at, &other, &start);)
        if (other != producer_id && start < stable)
            stable = start;
    return stable;
}

/* Followers append the batches of several transactions at once, and write the last stable offset
 * after all of them.  This is a fault only if it hides another transaction (check_hidden). */
static void note_wrong(struct krc_verify *v, size_t entry, const struct krc_txnindex_entry *e)
{
    v->wrong_stable_offsets++;
    if (e->last_stable_offset > v->highest_wrong.offset)
        v->highest_wrong = (struct krc_stable_entry){
            .offset = e->last_stable_offset, .segment = v->segments_begun - 1, .entry = entry};
}

/* Compares an entry with its marker.  Older brokers also write an entry for a marker without a
 * transaction; it begins at the marker. */
static void check_entry(struct krc_verify *v, size_t i, const struct krc_txnindex_entry *e)
{
    const int64_t *start = krc_index_number(&v->open, e->producer_id);
    int64_t began = start != NULL ? *start : e->last_offset;
    int64_t stable = last_stable_offset(v, e->producer_id, e->last_offset);
    if (e->version != 0)
        krc_verify_report_entry(v, KRC_TXNINDEX, i, "its version is %d, not 0", e->version);
    if (e->first_offset != began && is_whole(v, began) && is_whole(v, e->first_offset))
        krc_verify_report_entry(v, KRC_TXNINDEX, i,
                                "its transaction of producer %" PRId64 " begins at offset %" PRId64
                                ", not %" PRId64,
                                e->producer_id, began, e->first_offset);
    if (e->last_stable_offset != stable && is_whole(v, stable) &&
        (is_whole(v, e->last_stable_offset) || e->last_stable_offset < 0))
        note_wrong(v, i, e);
}

static void report_stable_offset(struct krc_verify *v, const struct krc_stable_entry *wrong,
                                 const char *why)
{
    krc_verify_report(v, KRC_FOUND_FILE_DAMAGED,
                      "the last stable offset %" PRId64
                      " of entry %zu %s: byte %zu of %s/%020" PRId64 ".txnindex",
                      wrong->offset, wrong->entry, why, wrong->entry * KRC_TXNINDEX_ENTRY,
                      v->log->place->folder, v->log->segments[wrong->segment].base_offset);
}

/* To find the aborted transactions before an offset, a broker reads entries up to the first one
 * whose last stable offset is at or after it.  So a last stable offset that is too high hides
 * transactions that begin before it and end later. */
static void check_hidden(struct krc_verify *v, const struct krc_stable_entry *wrong, int64_t start,
                         const struct krc_batch_header *marker)
{
    char why[240];
    if (start >= wrong->offset || !is_whole(v, start))
        return;
    snprintf(why, sizeof why,
             "hides the aborted transaction of producer %" PRId64 ", offsets %" PRId64
             " to %" PRId64,
             marker->producer_id, start, marker->base_offset - 1);
    report_stable_offset(v, wrong, why);
}

void krc_verify_end_transactions(struct krc_verify *v)
{
    if (v->highest_wrong.offset > v->summary->log_end_offset)
        report_stable_offset(v, &v->highest_wrong, "is after the end of the log");
    else if (v->wrong_stable_offsets > 0)
        krc_verify_report(v, KRC_FOUND_NOTE,
                          ".txnindex entries whose last stable offset differs from the log's, as "
                          "followers write them: %zu",
                          v->wrong_stable_offsets);
}

/* True: the batch is an abort marker and has an entry.  Entries for missing offsets are normal
 * after compaction. */
static bool find_entry(struct krc_verify *v, const struct krc_batch_header *header, bool abort)
{
    struct krc_index_file *f = &v->index[KRC_TXNINDEX];
    bool found = false;
    for (; f->next < f->count; f->next++) {
        struct krc_txnindex_entry e = krc_txnindex_entry(f->file.data, f->next);
        if (!krc_verify_in_order(v, KRC_TXNINDEX))
            continue;
        if (e.last_offset > header->last_offset)
            break;
        if (e.last_offset >= v->next_offset && e.last_offset < header->base_offset)
            continue;
        if (abort && e.last_offset == header->base_offset && e.producer_id == header->producer_id) {
            check_entry(v, f->next, &e);
            found = true;
        } else {
            krc_verify_report_entry(v, KRC_TXNINDEX, f->next,
                                    "no abort marker of producer %" PRId64 " at offset %" PRId64,
                                    e.producer_id, e.last_offset);
        }
    }
    return found;
}

/* All batches of a transaction have one epoch.  A coordinator may skip the marker of a partition that has
 * no leader.  An archive of such a log is still a true copy. */
static int check_producer_epoch(struct krc_verify *v, const struct krc_batch_header *header,
                                const int64_t *start, krc_error *error)
{
    const int64_t *epoch = krc_index_number(&v->open_epochs, header->producer_id);
    if (header->control || v->log->files != NULL) {
        krc_index_remove(&v->open_epochs, header->producer_id);
        return KRC_OK;
    }
    if (start != NULL && epoch != NULL && *epoch < header->producer_epoch && is_whole(v, *start))
        krc_verify_report(v, KRC_FOUND_TRANSACTION_MISJUDGED,
                          "the transaction of producer %" PRId64 " at offset %" PRId64
                          " has no marker, so it gets the outcome of the next one, at %" PRId64,
                          header->producer_id, *start, header->base_offset);
    return krc_index_put_number(&v->open_epochs, header->producer_id, header->producer_epoch,
                                error);
}

int krc_verify_transactions(struct krc_verify *v, const struct krc_log_batch *batch,
                            int control_type, krc_error *error)
{
    const struct krc_batch_header *header = &batch->header;
    bool abort = header->transactional && control_type == KRC_CONTROL_ABORT;
    const int64_t *start = krc_index_number(&v->open, header->producer_id);
    struct krc_stable_entry wrong = v->highest_wrong;
    bool is_found = find_entry(v, header, abort);
    if (abort && start != NULL)
        check_hidden(v, &wrong, *start, header);
    if (!is_found && abort && start != NULL && is_whole(v, *start))
        krc_verify_report(v, KRC_FOUND_FILE_DAMAGED,
                          "the transaction of producer %" PRId64 " that begins at offset %" PRId64
                          " and is aborted at %" PRId64 " is missing: %s/%020" PRId64 ".txnindex",
                          header->producer_id, *start, header->base_offset, v->log->place->folder,
                          v->log->segments[batch->segment].base_offset);
    if (!header->transactional)
        return KRC_OK;
    v->summary->markers += control_type == KRC_CONTROL_ABORT || control_type == KRC_CONTROL_COMMIT;
    KRC_TRY(check_producer_epoch(v, header, start, error));
    if (header->control)
        krc_index_remove(&v->open, header->producer_id);
    else if (start == NULL)
        return krc_index_put_number(&v->open, header->producer_id, header->base_offset, error);
    return KRC_OK;
}

/* ---- Snapshots ----------------------------------------------------------------------------- */

static int add_snapshot(struct krc_verify *v, int64_t offset, krc_error *error)
{
    KRC_TRY(KRC_GROW(v->snapshots, v->snapshot_count, error));
    v->snapshots[v->snapshot_count++] = offset;
    return KRC_OK;
}

int krc_verify_list_snapshots(struct krc_verify *v, krc_error *error)
{
    const char *folder = v->log->place->folder;
    if (v->log->place->file != NULL ||
        v->log->files != NULL) /* only a broker's whole log has them */
        return KRC_OK;
    DIR *dir = opendir(folder);
    if (dir == NULL)
        return krc_fail_errno(error, "cannot read the directory %s", folder);
    int rc = KRC_OK;
    for (const char *entry; rc >= 0 && (rc = krc_next_entry(dir, folder, &entry, error)) > 0;) {
        int64_t offset = krc_segment_name(entry, ".snapshot");
        if (offset >= 0)
            rc = add_snapshot(v, offset, error);
    }
    closedir(dir);
    if (rc >= 0 && v->snapshot_count > 1)
        qsort(v->snapshots, v->snapshot_count, sizeof *v->snapshots, krc_order_int64);
    return rc;
}

/* The first offset of a producer's open transaction in a snapshot; -1: not open. */
static int64_t start_in_snapshot(const uint8_t *file, int32_t count, int64_t producer_id)
{
    for (int32_t i = 0; i < count; i++) {
        struct krc_producer_state state = krc_snapshot_producer(file, i);
        if (state.producer_id == producer_id)
            return state.transaction_start;
    }
    return -1;
}

static void compare(struct krc_verify *v, const uint8_t *file, int32_t count, const char *name)
{
    const char *folder = v->log->place->folder;
    for (int32_t i = 0; i < count; i++) {
        struct krc_producer_state state = krc_snapshot_producer(file, i);
        if (state.transaction_start >= 0 && is_whole(v, state.transaction_start) &&
            krc_index_number(&v->open, state.producer_id) == NULL)
            krc_verify_report(v, KRC_FOUND_FILE_DAMAGED,
                              "producer %" PRId64 " has no open transaction at offset %" PRId64
                              ": %s/%s",
                              state.producer_id, state.transaction_start, folder, name);
    }
    int64_t producer_id, start;
    for (size_t at = 0; krc_index_next(&v->open, &at, &producer_id, &start);) {
        int64_t in_snapshot = start_in_snapshot(file, count, producer_id);
        if (in_snapshot != start && is_whole(v, start) &&
            (in_snapshot < 0 || is_whole(v, in_snapshot)))
            krc_verify_report(v, KRC_FOUND_FILE_DAMAGED,
                              "the open transaction of producer %" PRId64 " at offset %" PRId64
                              " is missing in this snapshot: %s/%s",
                              producer_id, start, folder, name);
    }
}

static int check_snapshot(struct krc_verify *v, int64_t offset, krc_error *error)
{
    char name[40];
    struct krc_buffer file = {0};
    int32_t count;
    snprintf(name, sizeof name, "%020" PRId64 ".snapshot", offset);
    int rc = krc_verify_load(v, name, &file, error);
    if (rc == 1) {
        krc_error why;
        if (krc_snapshot_parse(file.data, file.len, &count, &why) < 0)
            krc_verify_report(v, KRC_FOUND_FILE_DAMAGED, "%s: %s/%s", why.message,
                              v->log->place->folder, name);
        else
            compare(v, file.data, count, name);
    }
    krc_buffer_free(&file);
    return rc < 0 ? rc : KRC_OK;
}

int krc_verify_snapshots(struct krc_verify *v, int64_t offset, krc_error *error)
{
    while (v->snapshots_done < v->snapshot_count && v->snapshots[v->snapshots_done] <= offset)
        KRC_TRY(check_snapshot(v, v->snapshots[v->snapshots_done++], error));
    return KRC_OK;
}

void krc_verify_end_snapshots(struct krc_verify *v)
{
    for (; v->snapshots_done < v->snapshot_count; v->snapshots_done++)
        krc_verify_report(
            v, krc_verify_lag_kind(v),
            "the log ends at offset %" PRId64 ", before this snapshot: %s/%020" PRId64 ".snapshot",
            v->summary->log_end_offset, v->log->place->folder, v->snapshots[v->snapshots_done]);
}
