/*
 * Identifies the topic of a history without a topic id.  A history has no topic id if its brokers
 * had none, or if a repair has rebuilt it from files alone.  Its records then tell whether it
 * belongs to the cluster's topic.
 */
#ifndef KRC_BACKUP_RUN_UNKNOWN_TOPIC_H
#define KRC_BACKUP_RUN_UNKNOWN_TOPIC_H

#include <pthread.h>

#include "backup/run/reused_names.h"
#include "backup/run/saved_log.h"
#include "consumer/config/config.h"
#include "replay/supervisor.h"

struct krc_unknown_topics {
    const char *archive;
    const krc_config *config;          /* the backup's; it must outlive this struct */
    pthread_mutex_t mutex;             /* guards the fields below */
    struct krc_saved_logs saved;       /* closed until it is needed */
    struct krc_partition_map compared; /* topic -> the result of comparing all its partitions */
    struct krc_reused_names reused;
};

void krc_unknown_topics_open(struct krc_unknown_topics *topics, const char *archive,
                             const krc_config *config);
void krc_unknown_topics_close(struct krc_unknown_topics *topics);

/*
 * Returns 1 if the cluster's log continues this history, or 0 if it needs a new history.  Any
 * thread may call it.
 */
int krc_unknown_topic_continues(struct krc_unknown_topics *topics,
                                const struct krc_history_end *end, krc_error *error) KRC_MUST_USE;

#endif
