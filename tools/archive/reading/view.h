/*
 * The partitions of some archives, each with one of its histories.  Each partition counts its own
 * histories, so those of a topic are chosen together: all have one topic id.
 */
#ifndef KRC_ARCHIVE_READING_VIEW_H
#define KRC_ARCHIVE_READING_VIEW_H

#include "archive/archives.h"
#include "archive/reading/partition.h"

struct krc_history_choice {
    /* The number of the history to read.  A partition without this history uses its newest history.
     * A path that names a history takes precedence. */
    int32_t number;
    /* Selects the partitions whose history numbers determine the choice.  NULL selects all
     * partitions. */
    bool (*selects)(const void *selection, const char *topic, int32_t partition);
    const void *selection;
    /* Choose histories by number alone, even if the partitions then have different topic ids. */
    bool mixes_topics;
    /* Replace the chosen history with its newest full copy, or with the next history if all its
     * files have expired. */
    bool follows_log;
    /*
     * Chooses a partition's history, given its first history.  Only a path overrides the choice.
     * The function may be NULL, or return NULL to make no choice.
     */
    const struct krc_manifest_history *(*pin)(const void *arg,
                                              const struct krc_manifest_history *first);
    const void *pin_arg;
};

/* Returns the `number` that chooses the newest history of this history's partition. */
int32_t krc_number_for_newest(const struct krc_manifest_history *history);

/* Returns whether a later history of the partition contains records.  A full copy does not count,
 * because it repeats the same log. */
bool krc_has_later_records(const struct krc_manifest_history *history);

struct krc_archive_view {
    /* The archives, which still belong to the caller. */
    struct krc_archives *archives;
    struct krc_archived_partition *partitions; /* sorted within each archive */
    size_t count;
    struct krc_prefetch prefetch;
};

/*
 * Opens the view.  KRC_E_AMBIGUOUS: the paths have two logs of a partition.  Close it after an
 * error, too.
 */
int krc_archive_view_open(struct krc_archive_view **view, struct krc_archives *archives,
                          const struct krc_history_choice *choice, krc_error *error) KRC_MUST_USE;
void krc_archive_view_close(struct krc_archive_view *view); /* NULL is fine */

#endif
