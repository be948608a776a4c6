/*
 * Tracks the topics of an archive, and finds out why a point lacks some of them.  In a cluster's
 * list of topics, a topic that we may not describe looks like a deleted topic; only a request that
 * names it tells them apart.
 */
#ifndef KRC_BACKUP_POINTS_KNOWN_TOPICS_H
#define KRC_BACKUP_POINTS_KNOWN_TOPICS_H

#include "backup/points/point.h"
#include "consumer/driver/client.h"

/* Set both `expects` and `arg`, or neither, and zero the rest. */
struct krc_known_topics {
    /* Returns whether a restore point must include a topic that earlier runs have saved.  If this
     * callback is set, the ids of deleted topics are recorded too. */
    bool (*expects)(void *arg, const char *topic, bool is_internal);
    void *arg;
    struct krc_known_topic *topics;
    size_t count;
    struct krc_partition_map by_name;
    struct krc_arena names;
    bool has_listed;
    size_t changes; /* grows if a point has a topic or a partition that is new, or recreated */
};

int krc_known_topics_count(struct krc_known_topics *known_topics,
                           const struct krc_saved_point *point, krc_error *error) KRC_MUST_USE;

/* Records the deleted topics in the restore point, and marks the point as unproven for each topic
 * that it should have but lacks. */
int krc_known_topics_explain(struct krc_known_topics *known_topics, struct krc_storage *storage,
                             struct krc_client *client, struct krc_saved_point *point,
                             krc_error *error) KRC_MUST_USE;

void krc_known_topics_free(struct krc_known_topics *known_topics);

#endif
