/*
 * Rotation by time: which batch begins a new file.
 *
 * A file ends when a batch enters a later period than the newest timestamp so far.  Producers set
 * timestamps, so some are wrong, and one far ahead must not stop rotation:
 *
 *   - A timestamp of 14 digits or more is in microseconds or nanoseconds, and is ignored.
 *   - A batch is a *stray* if it is more than a period behind the newest timestamp.  If a series of
 *     strays advances into a new period while the newest timestamp does not change, then the newest
 *     timestamp was wrong.  The last stray begins a file, and its timestamp becomes the newest.
 *   - A wrong timestamp may recur, so it is remembered.  A batch that jumps ahead to exactly that
 *     timestamp is ignored, and a batch that jumps beyond it is treated as a stray.
 *   - Timestamps that are merely unordered must not cause a file every few batches.  So each sign
 *     of disorder raises the number of strays that have to be in order first.
 *
 * The decision depends only on the timestamps and on what each commit stores.
 */
#ifndef KRC_OUTPUT_ROTATION_H
#define KRC_OUTPUT_ROTATION_H

#include "consumer/source/source.h"
#include "store/store.h"
#include "store_tables/sinks.h"

/* Takes the time of the next batch, and returns whether that batch begins a file.  `*newest_ms` is
 * -1 at first. */
bool krc_rotation_step(int64_t period_ms, int64_t *newest_ms, struct krc_late_batches *late,
                       int64_t time_ms);

/*
 * Like krc_rotation_step, for a batch of records.  Without a period, it only keeps the highest
 * timestamp.
 */
bool krc_rotation_take(int64_t period_ms, int64_t *newest_ms, struct krc_late_batches *late,
                       const struct krc_item *item);

#endif
