/*
 * The leader epochs of the records that were read from a partition, and the offset where each
 * began.
 *
 * A record is identified by its offset and leader epoch.  Two logs that share a record also share
 * all records before it.  So if a log was truncated, the last epoch that both histories have shows
 * where they diverge, even after many elections.
 *
 * The number of entries is fixed.  If there are more epochs, two neighbours are merged: the entry
 * has the later epoch and the earlier start.  The point of divergence can then be too low (records
 * are read again), but never too high (records would be missed).
 */
#ifndef KRC_OFFSETS_EPOCHS_H
#define KRC_OFFSETS_EPOCHS_H

#include <stdbool.h>
#include <stdint.h>

#ifndef KRC_EPOCHS_MAX
#define KRC_EPOCHS_MAX 16 /* the model checker in tests/models/ uses a smaller value */
#endif

struct krc_epochs {
    int64_t first[KRC_EPOCHS_MAX]; /* the first offset read in each epoch, ascending */
    int32_t epoch[KRC_EPOCHS_MAX]; /* the leader epochs, ascending */
    int32_t count;
    bool incomplete; /* records before first[0] were read too, in unknown epochs */
    int64_t end;     /* end of the offsets read in the last epoch */
};

/*
 * Returns the epochs for a committed offset that was stored without them.  The only entry is the
 * epoch of the record before the offset.
 */
struct krc_epochs krc_epochs_of_offset(int32_t epoch, int64_t offset);

/* Records that the offsets [from, to), which follow all earlier offsets, were read in `epoch`.
 * An epoch below the last one counts as the last one.  Does nothing if the epoch is unknown (-1). */
void krc_epochs_add(struct krc_epochs *epochs, int32_t epoch, int64_t from, int64_t to);

/* Removes everything at or after `offset`. */
void krc_epochs_truncate(struct krc_epochs *epochs, int64_t offset);

/*
 * Returns the highest epoch read that is at most `epoch`, or -1.  Sets `*end` to where the returned
 * epoch ended in the offsets read.  If the result is -1, `*end` is where the known epochs begin, or
 * INT64_MAX if no epoch is known.
 */
int32_t krc_epochs_floor(const struct krc_epochs *epochs, int32_t epoch, int64_t *end);

/*
 * Returns the offset from which the records read are certainly of a later epoch than `epoch`, or
 * `position` if no such epoch is known.
 */
int64_t krc_epochs_start_after(const struct krc_epochs *epochs, int32_t epoch, int64_t position);

#endif
