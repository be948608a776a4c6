/*
 * The settings and groups of the topics that are pruned: as they are, if a cluster is named and has the
 * topic; else as the archive has saved them.
 */
#ifndef KRC_BACKUP_PRUNE_TOPICS_H
#define KRC_BACKUP_PRUNE_TOPICS_H

#include "backup/points/catalog.h"
#include "backup/restore/saved.h"
#include "archive/manifest.h"

/* It begins as zero. */
struct krc_pruned_topics {
    struct krc_saved_point point; /* the newest; its groups may be newer than the saved ones */
    krc_admin *admin;             /* NULL: there is no cluster */
    krc *logs;
    krc_committed_list *offsets; /* of all groups */
    struct krc_arena texts;
};

/* 1: rights may hide some groups.  Close it after an error, too. */
int krc_pruned_topics_open(struct krc_pruned_topics *topics, struct krc_storage *archive,
                           const krc_config *config, krc_error *error) KRC_MUST_USE;
void krc_pruned_topics_close(struct krc_pruned_topics *topics);

/* `history` is a partition's last one of some topic.  `topic` begins as zero, and gets what is known of
 * that; free it after an error, too.  1: the cluster has told. */
int krc_pruned_topic(struct krc_pruned_topics *topics, const struct krc_manifest_history *history,
                     struct krc_saved_topic *topic, krc_error *error) KRC_MUST_USE;

#endif
