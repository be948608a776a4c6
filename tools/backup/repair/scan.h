/*
 * Makes the row of a segment from its bytes, for a file whose commit is gone.
 */
#ifndef KRC_BACKUP_REPAIR_SCAN_H
#define KRC_BACKUP_REPAIR_SCAN_H

#include "archive/proof.h"
#include "kafka/records/batch.h"
#include "store/files.h"

/* No offset before `until` has a later leader epoch.  The list ascends. */
struct krc_epoch_bound {
    int64_t until;
    int32_t epoch;
    struct krc_epoch_bound *next;
};

/* Describes the intact beginning of the file, which may be empty.  Free `proof.marks`. */
struct krc_scanned_segment {
    struct krc_stored_file row; /* without key and name, but for its first offset */
    struct krc_proof proof;
    int64_t to;                           /* the offset after its last batch */
    int64_t markers;                      /* the number of transaction markers */
    int32_t epoch;                        /* of its last batch */
    struct krc_batch_header last_records; /* the last batch that is no marker; size 0: none */
    bool continues; /* for the caller: nothing is missing between it and the file before */
};

/* `may_end_early`: a replay has appended the markers of transactions whose records it had not all read.
 * Those do not count. */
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
    int64_t
        last_point; /* a gap that leads beyond this offset may hide that point's records; 0: none */
};

int krc_scan_segment(struct krc_scanned_segment *found, const struct krc_scan_request *request,
                     krc_error *error) KRC_MUST_USE;

/* Like krc_scan_segment, for bytes in memory.  The request has no storage and no entry. */
int krc_scan_bytes(struct krc_scanned_segment *found, struct krc_bytes bytes,
                   struct krc_scan_request request, krc_error *error) KRC_MUST_USE;

#endif
