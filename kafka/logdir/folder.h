/*
 * Finds the partitions on disk, and reads the broker's files about them.
 *
 * A path can be a broker's log directory (one of its `log.dirs`), one TOPIC-PARTITION directory, or
 * one segment file (`.log`; `.kafka` for 0.7).  For a partition directory or a segment file, the
 * checkpoints of the parent log directory are used.
 */
#ifndef KRC_KAFKA_LOGDIR_FOLDER_H
#define KRC_KAFKA_LOGDIR_FOLDER_H

#include "base/kind.h"
#include "base/interrupt.h"
#include "base/topic_partition.h"
#include "kafka/logdir/lost_folders.h"

struct krc_log_place {
    const struct krc_interrupt *interrupt; /* lets the application stop reading; may be NULL */
    char *topic;
    int32_t partition;
    char *folder;
    char *log_dir;            /* the broker's log directory; NULL: unknown */
    char *file;               /* name of the segment if a single file was given, else NULL */
    struct krc_uuid topic_id; /* from partition.metadata; all zero if unknown */
    char cluster_id[64];      /* from meta.properties; "" if unknown */
    int64_t log_start_offset; /* from log-start-offset-checkpoint; -1 if not listed */
    int64_t high_watermark;   /* from replication-offset-checkpoint; -1 if not listed */
    int64_t cleaned_to;       /* from cleaner-offset-checkpoint; -1 if not listed */
    int64_t recovery_point;   /* from recovery-point-offset-checkpoint; -1 if not listed */
    bool stopped_cleanly;     /* .kafka_cleanshutdown exists */
    bool has_remote_storage;  /* the broker tiers some topics */
    bool lacks_manifest;      /* a replay wrote this log, but no manifest lists its segments */
    bool is_unproven;         /* like lacks_manifest, but with no sign that a manifest was lost */
    /* The operations that read an archive, or NULL to read the files as a broker's log. */
    const struct krc_log_provider *provider;
};

struct krc_log_places {
    /* Lets the application stop reading, or is NULL.  It must outlive all readers of these logs. */
    const struct krc_interrupt *interrupt;
    struct krc_log_place *list; /* sorted by topic and partition */
    size_t count;
    char cluster_id[64];     /* the first cluster id found among the partitions, or "" */
    bool has_remote_storage; /* one of the directories shows signs of tiered storage */
    struct krc_lost_folders lost;
    /* The open archives that provide some of the partitions (consumer/source/places.h), or NULL. */
    struct krc_archive_view *archives;
    /* The escaped name of the first partition directory with an invalid topic name, or "". */
    char left_out[300];
};

/* Finds the partitions under `paths`.  Ignores directories that a broker is deleting or moving
 * (TOPIC-PARTITION.<uuid>-delete, -future, -stray).  KRC_E_AMBIGUOUS: a partition exists twice.
 * KRC_E_INVALID: the name of a given directory is not a valid topic name.  KRC_E_NOT_FOUND: no such
 * path, or no Kafka logs there.  KRC_E_CORRUPT: an invalid checkpoint or metadata file. */
int krc_log_places_find(struct krc_log_places *places, const char *const *paths, size_t count,
                        bool format_07, const struct krc_interrupt *interrupt,
                        krc_error *error) KRC_MUST_USE;

/* Sorts the list after partitions were added.  Returns KRC_E_AMBIGUOUS if a partition exists
 * twice. */
int krc_log_places_sort(struct krc_log_places *places, krc_error *error) KRC_MUST_USE;

/* Reports the first directory that was skipped because of an invalid topic name, if there is
 * one. */
void krc_log_places_report(const struct krc_log_places *places, krc_noted_fn *note, void *arg);

/* Reads the cleaner-offset-checkpoint again, because a running broker may have changed it. -1: not
 * listed. */
int krc_log_place_cleaned_to(const struct krc_log_place *place, int64_t *cleaned_to,
                             krc_error *error) KRC_MUST_USE;

/* Returns the entry that says where a partition's files are, or NULL if the partition was not
 * found. */
const struct krc_log_place *krc_log_places_get(const struct krc_log_places *places,
                                               const char *topic, int32_t partition);

void krc_log_places_free(struct krc_log_places *places);

#endif
