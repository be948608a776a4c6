/*
 * Keeps a replay from destroying data in its directory that its store does not know.  It records
 * the last commit in the lock file (archive/lock_note.h), and moves uncommitted data aside unless a
 * crash explains it (archive/surplus.h).
 */
#ifndef KRC_OUTPUT_FILE_GUARD_H
#define KRC_OUTPUT_FILE_GUARD_H

#include "archive/file_names.h"
#include "base/topic_partition.h"
#include "output/targets/target.h"
#include "store_tables/sinks.h"

struct krc_file_guard;

enum { KRC_FILE_GUARD_NOTE_MAX = 512 };

/* Opens the guard; the target's lock must be held.  Free the guard after an error, too. */
int krc_file_guard_open(struct krc_file_guard **guard, const struct krc_target *target,
                        struct krc_store *db, bool had_log, krc_error *error) KRC_MUST_USE;

/* Checks an existing store, before its write-ahead log is flushed. */
int krc_file_guard_check_store(struct krc_file_guard *guard, krc_error *error) KRC_MUST_USE;

/*
 * Starts guarding; call it before recovery.  `note` gets a warning, or "".  This and the following
 * functions do nothing for a NULL guard.
 */
int krc_file_guard_begin(struct krc_file_guard *guard, char note[KRC_FILE_GUARD_NOTE_MAX],
                         krc_error *error) KRC_MUST_USE;

/*
 * Records a final commit.  Call it from the thread that has the store, and then call
 * krc_file_guard_write.
 */
void krc_file_guard_note_commit(struct krc_file_guard *guard,
                                const struct krc_topic_partition *place,
                                const struct krc_stored_sink *at);
void krc_file_guard_write(struct krc_file_guard *guard);

/*
 * Flushes the lock note of a run that has begun and failed.  Closing the store removes its log, so
 * after a power cut nothing else would explain the uncommitted bytes.
 */
void krc_file_guard_note_failure(struct krc_file_guard *guard);

/*
 * Removes what was set aside, if the archive has the same bytes again.  Call it after a run's last
 * commit.
 */
int krc_file_guard_end(struct krc_file_guard *guard, char note[KRC_FILE_GUARD_NOTE_MAX],
                       krc_error *error) KRC_MUST_USE;

#endif
