/*
 * Reads the full copies of a compacted partition in turn.  Each copy is the same log, but lacks what
 * compaction had removed when it was made.  So the earliest copy that reaches an offset has the most
 * records there.  A copy is made when the one before it has reached the end of the log.
 */
#ifndef KRC_ARCHIVE_READING_COPIES_H
#define KRC_ARCHIVE_READING_COPIES_H

#include "archive/reading/partition.h"

struct krc_copies {
    const struct krc_archived_partition *newest;
    struct krc_archived_partition *earlier; /* those that are still whole, oldest first */
    size_t count;
    /* The end of the last copy that has expired or is unreadable; 0: there is no such copy. */
    int64_t expired_to;
};

/* Finds the copies before `newest`, without any I/O.  A history that the user has chosen has none.
 * Free the struct after an error, too. */
int krc_copies_find(struct krc_copies *copies, const struct krc_archived_partition *newest,
                    krc_error *error) KRC_MUST_USE;
void krc_copies_free(struct krc_copies *copies);

/* Returns the earliest copy, from the index `first` on, that ends after the offset; else the newest. */
const struct krc_archived_partition *krc_copy_at(const struct krc_copies *copies, size_t first,
                                                 int64_t offset);

#endif
