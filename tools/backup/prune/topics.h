/*
 * Gets the settings and groups of the topics that are pruned: from the cluster, if a cluster is
 * named and has the topic; else as the archive has saved them.
 */
#ifndef KRC_BACKUP_PRUNE_TOPICS_H
#define KRC_BACKUP_PRUNE_TOPICS_H

#include "backup/points/catalog.h"
#include "backup/restore/saved.h"
#include "archive/manifest.h"

/* The source of topic settings and group offsets for a prune.  Zero the struct before opening
 * it. */
struct krc_pruned_topics {
    /* The newest restore point, whose group offsets may be newer than the offsets in the saved
     * topic files. */
    struct krc_saved_point point;
    krc_admin *admin; /* NULL: there is no cluster */
    krc *logs;
    /* The committed offsets of all groups. */
    krc_committed_list *offsets;
};

/*
 * Opens the source of the topics.  Returns 1 if missing permissions may hide some groups.  Close it
 * after an error, too.
 */
int krc_pruned_topics_open(struct krc_pruned_topics *topics, struct krc_storage *archive,
                           const krc_config *config, krc_error *error) KRC_MUST_USE;
void krc_pruned_topics_close(struct krc_pruned_topics *topics);

/*
 * Fills `topic`, which must be zeroed, with what is known of a history's topic.  `history` is a
 * partition's last history with that topic.  Returns 1 if the information comes from the cluster.
 * Free `topic` after an error, too.
 */
int krc_pruned_topic(struct krc_pruned_topics *topics, const struct krc_manifest_history *history,
                     struct krc_saved_topic *topic, krc_error *error) KRC_MUST_USE;

#endif
