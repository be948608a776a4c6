/*
 * Rebuilds the manifest row of a segment from its bytes, for a file whose commit is gone.
 */
#ifndef KRC_BACKUP_REPAIR_SCAN_H
#define KRC_BACKUP_REPAIR_SCAN_H

#include "archive/proof.h"
#include "kafka/records/batch.h"
#include "store_tables/files.h"

/* An upper bound on leader epochs: no offset before `until` has an epoch above `epoch`.  The list
 * is in ascending order. */
struct krc_epoch_bound {
    int64_t until;
    int32_t epoch;
    struct krc_epoch_bound *next;
};

/* Describes the intact beginning of the file, which may be empty.  Free `proof.marks`. */
struct krc_scanned_segment {
    /* The file's manifest row.  It has the first offset, but no topic, partition, history or
     * name. */
    struct krc_stored_file row;
    struct krc_proof proof;
    int64_t to;      /* the offset after its last batch */
    int64_t markers; /* the number of transaction markers */
    /* The leader epoch of the last batch. */
    int32_t epoch;
    /* The last batch that is not a transaction marker.  Its size is 0 if there is no such batch. */
    struct krc_batch_header last_records;
    /* The caller sets this if nothing is missing between this file and the previous file. */
    bool continues;
};

/* Describes the segment to scan.  `may_end_early` means that a replay may have appended markers of
 * transactions whose records it had not all read.  The scan ignores these markers. */
struct krc_scan_request {
    struct krc_storage *storage;
    const struct krc_entry *entry;
    int64_t first_offset;
    bool is_compressed, may_end_early;
    /*
     * A batch's checksum covers neither its offset nor its epoch, so only these bounds reveal
     * damage to those fields:
     */
    int64_t end; /* no batch reaches this offset; 0: unknown */
    const struct krc_epoch_bound *epochs;
    /* The offset up to which restore points need records, or 0.  A gap that extends beyond this
     * offset may hide such records. */
    int64_t last_point;
};

int krc_scan_segment(struct krc_scanned_segment *found, const struct krc_scan_request *request,
                     krc_error *error) KRC_MUST_USE;

/* Like krc_scan_segment, for bytes in memory.  The request has no storage and no entry. */
int krc_scan_bytes(struct krc_scanned_segment *found, struct krc_bytes bytes,
                   struct krc_scan_request request, krc_error *error) KRC_MUST_USE;

#endif
