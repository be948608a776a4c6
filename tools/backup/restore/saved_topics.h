/*
 * Finds the saved settings and groups of a backup's topics, and reports what they show to be missing.
 * It needs no cluster, so krc verify makes the same checks.
 */
#ifndef KRC_BACKUP_RESTORE_SAVED_TOPICS_H
#define KRC_BACKUP_RESTORE_SAVED_TOPICS_H

#include "backup/restore/input.h"
#include "backup/restore/saved.h"

/*
 * Loads a topic's saved settings and groups.  `parts` is all that the backup has of one topic,
 * sorted.  `saved` starts zeroed, and stays so if no part is selected.  Its texts are in the
 * backup's arena.  Free it after an error, too.
 */
int krc_input_load_saved(struct krc_restore_input *backup, const struct krc_input_part *parts,
                         size_t count, struct krc_saved_topic *saved,
                         krc_error *error) KRC_MUST_USE;

/* The first selected partition that the topic had, and the backup lacks; -1: none. */
int32_t krc_input_lacking_partition(const struct krc_restore_input *backup,
                                    const struct krc_input_part *parts, size_t count,
                                    const struct krc_saved_topic *saved);

/* Reads the saved file with this name.  Returns 1 if it was found. */
int krc_input_read_saved(struct krc_restore_input *backup, const char *name,
                         struct krc_saved_topic *saved, krc_error *error) KRC_MUST_USE;

/* Reports the topics that have settings, but no partition. */
int krc_input_check_saved_names(struct krc_restore_input *backup, krc_error *error) KRC_MUST_USE;

/* Whether the topic is selected, but the backup has none of its partitions. */
bool krc_input_lacks_topic(const struct krc_restore_input *b, const char *topic);

#endif
