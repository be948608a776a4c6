/*
 * Whether the cluster has lost records that the backup may lack.  That decides which statuses are right.
 */
#ifndef KRC_TESTS_LIVES_LOSSES_H
#define KRC_TESTS_LIVES_LOSSES_H

#include "tests/lives/points.h"

/* ---- What the cluster does ---- */

void losses_note_change(void); /* any */
void losses_note_expiry(int topic, int partition, int start);
void losses_note_compaction(int topic, int partition, int offset);
void losses_note_truncation(int topic, int partition, int end);
void losses_note_deletion(int topic);

int losses_saved_until(int topic, int partition); /* at least */

/* ---- What the backup does ---- */

enum likelihood { IMPOSSIBLE, POSSIBLE, CERTAIN };

/* Around one run, or several that overlap.  `is_complete`: it has saved all that was there at its
 * beginning.  Returns whether it had a loss to report. */
void losses_begin_run(void);
enum likelihood losses_end_run(bool is_complete);

/* That lasts until a repair. */
bool losses_may_include_tombstones(void);
void losses_note_repair(void);

/* How often the topic was deleted or truncated, or the backup may have lost a part of it. */
int losses_count_incidents(int topic);
void losses_note_unexplained_gaps(int topic);

/* Damage has destroyed the newest point. */
void losses_note_lost_point(const struct point *before);
void losses_note_lost_metadata(void); /* with all points */

#endif
