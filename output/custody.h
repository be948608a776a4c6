/*
 * Keeps a replay to a directory from destroying what its store does not know: it writes the lock note
 * (archive/lock_note.h), and sets a surplus aside unless a crash explains it (archive/surplus.h).
 */
#ifndef KRC_OUTPUT_CUSTODY_H
#define KRC_OUTPUT_CUSTODY_H

#include "archive/file_names.h"
#include "base/topic_partition.h"
#include "output/targets/target.h"

struct krc_custody;

enum { KRC_CUSTODY_NOTE_MAX = 512 };

/* The target's lock is held.  Free the custody after an error, too. */
int krc_custody_open(struct krc_custody **custody, const struct krc_target *target,
                     struct krc_store *db, bool had_log, krc_error *error) KRC_MUST_USE;

/* Of a store that is not new, before its log is flushed. */
int krc_custody_check_store(struct krc_custody *custody, krc_error *error) KRC_MUST_USE;

/* The others do nothing for NULL.  This one comes before recovery.  `note` gets a warning, or "". */
int krc_custody_begin(struct krc_custody *custody, char note[KRC_CUSTODY_NOTE_MAX],
                      krc_error *error) KRC_MUST_USE;

/* After a commit that is final, by the thread that has the store.  Call krc_custody_write then. */
void krc_custody_lock_note(struct krc_custody *custody, const struct krc_topic_partition *place,
                           const struct krc_stored_sink *at);
void krc_custody_write(struct krc_custody *custody);

/* After a run's last commit.  Removes what was set aside if the archive has the same bytes again. */
int krc_custody_end(struct krc_custody *custody, char note[KRC_CUSTODY_NOTE_MAX],
                    krc_error *error) KRC_MUST_USE;

#endif
