/*
 * The rules about clusters that outlast one restore: a standby, topics that an operator has created
 * beforehand, and the copy that the archive is compared with.
 *
 * Call these functions right after a backup has succeeded, when its point has what the model has.
 */
#ifndef KRC_TESTS_LIVES_TARGETS_H
#define KRC_TESTS_LIVES_TARGETS_H

void standby_update(void);
void standby_interrupt(void); /* kills an update */

void judge_prepared_topics(void);
void judge_readers(void);

#endif
