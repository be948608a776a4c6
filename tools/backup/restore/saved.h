/*
 * The file in which a backup keeps a topic's settings and its groups' offsets
 * (docs/reference/archive.md).
 */
#ifndef KRC_BACKUP_RESTORE_SAVED_H
#define KRC_BACKUP_RESTORE_SAVED_H

#include <krc-admin.h>
#include <stdio.h>

#include "archive/identity.h"
#include "backup/restore/topic_calls.h"
#include "backup/points/saved_names.h"
#include "base/uuid.h"

/* A topic's saved settings and group offsets.  A zeroed struct means that nothing is saved. */
struct krc_saved_topic {
    /* The topic's name, or NULL if the file has no checksum (see `is_checked`). */
    const char *topic;
    int32_t partitions, replicas;
    struct krc_uuid id;
    /* Each partition's leader epoch, read after the offsets were fetched; -1: none. */
    int32_t *epochs;
    size_t epoch_count;
    struct krc_topic_settings settings; /* includes the settings inherited from the brokers */
    krc_committed_list *offsets;
    bool may_lack_groups;   /* missing permissions may have hidden some groups */
    bool is_checked;        /* the file has a checksum; the oldest format has none */
    struct krc_arena texts; /* holds the name and the settings of a file that was read */
};

/* Returns whether the topic is a repartition topic of Kafka Streams, whose application deletes what
 * it has read: it has such a name, no retention, and offsets of the group after which it is
 * named. */
bool krc_saved_is_purged(const struct krc_saved_topic *saved, const char *topic);

/* The name "id=TOPIC-ID", under which a deleted topic's settings are saved once a new
 * topic has taken its name. */
struct krc_deleted_name {
    char text[sizeof "id=" + KRC_UUID_LETTERS];
};
struct krc_deleted_name krc_deleted_name(const struct krc_uuid *id);

/* Formats the file.  Free the text after an error, too. */
int krc_saved_topic_print(const struct krc_saved_topic *saved, char **text,
                          krc_error *error) KRC_MUST_USE;

/* Adds the offsets of one topic from a list.  Offsets that `saved` already has are kept. */
int krc_saved_add_offsets(struct krc_saved_topic *saved, const char *topic,
                          const krc_committed_list *all, krc_error *error) KRC_MUST_USE;

/*
 * Parses the file.  Free `saved` after an error, too.  KRC_E_CORRUPT: its checksum is wrong, for
 * example.
 */
int krc_saved_topic_parse(struct krc_saved_topic *saved, struct krc_bytes text,
                          krc_error *error) KRC_MUST_USE;

/*
 * Like krc_saved_topic_parse, for an archive's file with a KRC_SAVED_NAME.  It refuses the file of
 * another topic, and its errors name the file.
 */
int krc_saved_topic_read(struct krc_saved_topic *saved, const char *name, struct krc_bytes text,
                         krc_error *error) KRC_MUST_USE;

/* Like krc_saved_topic_read, from a storage.  Returns 1, or 0 if the file does not exist. */
int krc_saved_topic_get(struct krc_saved_topic *saved, struct krc_storage *storage,
                        const char *name, krc_error *error) KRC_MUST_USE;
void krc_saved_topic_free(struct krc_saved_topic *saved);

#endif
