/*
 * Keeps what a reader with skip.corrupt.batches gets of a damaged file, as new files.
 */
#ifndef KRC_BACKUP_REPAIR_SALVAGE_H
#define KRC_BACKUP_REPAIR_SALVAGE_H

#include "backup/repair/repair.h"

/* The bytes of a segment in the archive's format, with consecutive batches of the damaged file. */
struct krc_salvaged_piece {
    /* The callback may take ownership of this buffer. */
    struct krc_buffer bytes;
    int64_t first_offset;
    bool has_records; /* false: the piece has only transaction markers */
    /* No damage lies between this piece and the previous piece. */
    bool continues;
};
typedef int krc_salvaged_fn(void *arg, struct krc_salvaged_piece *piece);

/*
 * Passes the salvaged pieces to `each`, in order.  `offsets` is the range that the file may have.
 */
int krc_salvage(const struct krc_repairing *r, const struct krc_manifest_file *file,
                struct krc_offset_range offsets, krc_salvaged_fn *each, void *arg) KRC_MUST_USE;

#endif
