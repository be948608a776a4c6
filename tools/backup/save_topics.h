/* Saves topic settings and group offsets, for a backup that does so repeatedly. */
#ifndef KRC_BACKUP_SAVE_TOPICS_H
#define KRC_BACKUP_SAVE_TOPICS_H

#include "admin/handle.h"
#include "base/partition_map.h"

struct krc_topic_memo {
    /* The checksum of the topic's saved file. */
    uint64_t checksum;
    int64_t trusted_until_ms; /* until when the file is assumed to exist, without a check */
    /* The topic is a repartition topic of Kafka Streams (krc_saved_is_purged). */
    bool is_purged;
};

/* What one call leaves for the next.  Set the fields up to `is_provisional`, and zero the rest. */
struct krc_save_memory {
    const char *own_group;   /* the backup's own group, which is not saved; NULL: none */
    int64_t stop_silence_ms; /* as in struct krc_storage */
    /* Omissions are only warnings, because a later call decides what the backup lacks. */
    bool is_provisional;
    /* The warnings already given, keyed by group or topic name and by kind. */
    struct krc_partition_map told;
    struct krc_partition_map by_name;
    struct krc_topic_memo *topics;
    size_t count;
};

/*
 * Saves the settings of the selected topics, and all groups' offsets in them.  A topic that has not
 * changed costs no request to the storage.  Returns how many groups and settings the cluster has
 * refused to describe; if it may be hiding groups, that counts as one more.
 */
int krc_save_groups(krc_admin *admin, const char *directory, const krc_options *options,
                    struct krc_save_memory *memory, krc_error *error) KRC_MUST_USE;

/* Returns what is remembered of a topic, or NULL if it was not saved. */
struct krc_topic_memo *krc_save_memo(const struct krc_save_memory *memory, const char *topic);

/* Makes the next call check all files, instead of assuming that they still exist. */
void krc_save_memory_distrust(struct krc_save_memory *memory);
void krc_save_memory_free(struct krc_save_memory *memory);

#endif
