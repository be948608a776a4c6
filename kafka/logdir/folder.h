/*
 * Finds the partitions on disk, and reads the broker's files about them.
 *
 * A path can be a broker's log directory (one of its `log.dirs`), one TOPIC-PARTITION directory, or
 * one segment file (`.log`; `.kafka` for 0.7).  For a partition directory or a segment file, the
 * checkpoints of the parent log directory are used.
 */
#ifndef KRC_KAFKA_LOGDIR_FOLDER_H
#define KRC_KAFKA_LOGDIR_FOLDER_H

#include "base/interrupt.h"
#include "base/topic_partition.h"
#include "kafka/logdir/lost_folders.h"

struct krc_log_place {
    const struct krc_interrupt *interrupt; /* stops reading; NULL: none */
    char *topic;
    int32_t partition;
    char *folder;
    char *data_folder;        /* the broker's log directory; NULL: unknown */
    char *file;               /* name of the segment if a single file was given, else NULL */
    struct krc_uuid topic_id; /* partition.metadata; all zero: unknown */
    char cluster_id[64];      /* meta.properties; "" unknown */
    int64_t log_start_offset; /* log-start-offset-checkpoint; -1: not listed there */
    int64_t high_watermark;   /* replication-offset-checkpoint; -1: not listed */
    int64_t cleaned_to;       /* cleaner-offset-checkpoint; -1: not listed there */
    int64_t recovery_point;   /* recovery-point-offset-checkpoint; -1: not listed */
    bool stopped_cleanly;     /* .kafka_cleanshutdown exists */
    bool has_remote_storage;  /* the broker tiers some topics */
    bool lacks_manifest;      /* a replay wrote it, but nothing lists its segments */
    bool is_unproven;         /* like lacks_manifest, but with no sign that a manifest was lost */
    /* Reads an archive; NULL: the files are read as a broker's. */
    const struct krc_log_provider *provider;
};

struct krc_log_places {
    const struct krc_interrupt *interrupt; /* NULL: none; must outlive everything that reads these
                                              logs */
    struct krc_log_place *list;            /* sorted by topic and partition */
    size_t count;
    char cluster_id[64];     /* of the first partition that has one; "": unknown */
    bool has_remote_storage; /* one of the directories shows signs of tiered storage */
    struct krc_lost_folders lost;
    struct krc_archive_view *archives; /* of the keepers (consumer/source/places.h); NULL: none */
    /* The first directory TOPIC-PARTITION whose topic name is invalid, printable; "": none. */
    char left_out[300];
};

/* Finds the partitions under `paths`.  Ignores directories that a broker is deleting or moving
 * (TOPIC-PARTITION.<uuid>-delete, -future, -stray).  KRC_E_AMBIGUOUS: a partition exists twice.
 * KRC_E_INVALID: the name of a given directory is not a valid topic name.  KRC_E_NOT_FOUND: no such
 * path, or no Kafka logs there.  KRC_E_CORRUPT: an invalid checkpoint or metadata file. */
int krc_log_places_find(struct krc_log_places *places, const char *const *paths, size_t count,
                        bool format_07, const struct krc_interrupt *interrupt,
                        krc_error *error) KRC_MUST_USE;

/* Sorts the list after places were added.  KRC_E_AMBIGUOUS: a partition exists twice. */
int krc_log_places_sort(struct krc_log_places *places, krc_error *error) KRC_MUST_USE;

/* Reports `left_out`, unless it is empty. */
void krc_log_places_report(const struct krc_log_places *places,
                           void (*note)(void *arg, const char *topic, const char *text), void *arg);

/* Reads the cleaner-offset-checkpoint again, because a running broker may have changed it. -1: not
 * listed. */
int krc_log_place_cleaned_to(const struct krc_log_place *place, int64_t *cleaned_to,
                             krc_error *error) KRC_MUST_USE;

/* Returns the place of a partition, or NULL if it was not found. */
const struct krc_log_place *krc_log_places_get(const struct krc_log_places *places,
                                               const char *topic, int32_t partition);

void krc_log_places_free(struct krc_log_places *places);

#endif
