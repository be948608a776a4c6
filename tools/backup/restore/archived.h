/*
 * The partitions of a backup that are in archives.
 */
#ifndef KRC_BACKUP_RESTORE_ARCHIVED_H
#define KRC_BACKUP_RESTORE_ARCHIVED_H

#include "backup/restore/input.h"
#include "backup/points/origin.h"

/* Opens the backup's view of its archives, and says which histories the view has chosen. */
int krc_input_add_archived(struct krc_restore_input *backup, krc_error *error) KRC_MUST_USE;

/* Reports the losses that an earlier release has only counted, if there are any. */
int krc_input_report_unplaced(struct krc_findings *findings,
                              const struct krc_archived_partition *partition,
                              krc_error *error) KRC_MUST_USE;

/* The offsets and the path of a file. */
struct krc_spot krc_spot_of_file(const struct krc_manifest_file *file);

/*
 * Returns 1 if a prune has expired the file with this offset since the manifest was loaded.
 * `*offset` then advances past everything that has expired with the file.
 */
int krc_has_expired_meanwhile(const struct krc_manifest_history *history, int64_t *offset,
                              krc_error *error) KRC_MUST_USE;

/* Reports an event of reading, with the file that it is about.  `partition` may be NULL. */
int krc_input_report_event(krc_findings *findings, enum krc_found kind,
                           const struct krc_archived_partition *partition,
                           const struct krc_event *event, krc_error *error) KRC_MUST_USE;

static inline bool krc_part_was_begun_by_backup(const struct krc_input_part *part)
{
    return part->place != NULL && part->place->provider != NULL &&
           krc_was_begun_by_backup(krc_archived(part->place)->history->manifest);
}

/* Whether the history saves the same topic again as the history before it. */
bool krc_is_new_full_copy(const struct krc_manifest_history *history);

#endif
