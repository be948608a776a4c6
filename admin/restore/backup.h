/*
 * What a restore reads: partitions of committed batches.  A kind of backup is one
 * struct krc_backup_ops; nothing else in a restore knows files.
 */
#ifndef KRC_ADMIN_RESTORE_BACKUP_H
#define KRC_ADMIN_RESTORE_BACKUP_H

#include "admin/options.h"
#include "admin/restore/findings.h"
#include "admin/restore/for_command.h"
#include "base/arena.h"
#include "base/partition_map.h"
#include "consumer/config/config.h"
#include "archive/s3/download.h"
#include "txnfilter/batch_filter.h"

/* Offsets [from, to) of a partition, which may be none, are taken from the files of one history. */
struct krc_backup_span {
    int32_t history;
    int64_t from, to;
    const struct krc_log_place *place; /* of its segments; NULL: none */
};

struct krc_backup_part {
    const char *topic;
    int32_t partition;
    bool is_selected; /* others only show how many partitions the topic had */
    bool
        is_vouched_for; /* by a replay's store: all its batches are committed, and its gaps are known */
    int64_t from, until; /* offsets; before the survey, anything that `seek` understands */
    void *state;         /* of the kind of backup */

    /* which log of this name it is: */
    int32_t history; /* 0: no replay's store says it */
    struct krc_uuid topic_id;
    bool is_of_other_topic;        /* of the same name; it is dropped once the backup is open */
    bool is_doubtful;              /* there are several, and saved offsets may belong to any */
    int64_t current_until;         /* a later history has other records from here on */
    struct krc_backup_span *spans; /* ascending; the last one has no end */
    size_t span_count;

    /* what the survey has found there: */
    int64_t records, bytes;
    int64_t oldest_ms, newest_ms;          /* -1: no record has a timestamp */
    int32_t largest_batch, largest_record; /* bytes; only of records that fill a batch */
    struct krc_backup_epoch {
        int32_t epoch;
        int64_t from;
    } *epochs; /* ascending; only of a log that was truncated */
    size_t epoch_count;
};

/* Which records are wanted; -1: no limit. */
struct krc_backup_range {
    int64_t from, from_ms, until, until_ms;
    bool ends_at_high_watermark;
};

/* A backup in a bucket is read from a temporary copy. */
struct krc_backup_copy {
    const char *url;
    struct krc_download download;
    struct krc_backup_copy *next;
};

/* JSON lines that a replay's directory lacks.  Another path may have them. */
struct krc_absent_file {
    const char *path;
    size_t part;
    int64_t bytes, until;
    bool is_base64;
};

struct krc_backup {
    /* set before krc_backup_open: */
    const struct krc_backup_ops *ops;
    const krc_config *config;
    struct krc_restore_findings *findings;
    struct krc_backup_range range;
    krc_restore_selects_fn *selects; /* this and the next two: only valid while the plan is made */
    const void *selection;
    const krc_options *options;

    struct krc_backup_part *parts; /* sorted by topic and partition once it is open */
    size_t count;
    struct krc_partition_map by_name; /* until then */
    bool is_surveyed;
    struct krc_codecs *codecs;
    struct krc_arena arena;
    struct krc_backup_copy *copies; /* in the arena */
    struct krc_absent_file *absent;
    size_t absent_count;
    const char **enclosing; /* the directories of replays of which a path is only a part */
    size_t enclosing_count;
    void *state;
};

struct krc_backup_cursor {
    struct krc_backup *backup;
    const struct krc_backup_part *part;
    struct krc_item item; /* the present batch */
    struct krc_buffer scratch;
    void *state;
};

struct krc_backup_ops {
    const char *unit; /* what messages call an offset */

    /* Adds the partitions, and reports what is missing. */
    int (*open)(struct krc_backup *backup, const char *const *paths, size_t count,
                krc_error *error);
    void (*close)(struct krc_backup *backup);

    /* `offset` is the part's `from`, or where an item has begun or ended.  `end` also follows an error. */
    int (*seek)(struct krc_backup_cursor *cursor, int64_t offset, krc_error *error);
    int (*next)(struct krc_backup_cursor *cursor, krc_error *error); /* 1: an item; 0: the end */
    void (*end)(struct krc_backup_cursor *cursor);

    /* Appends a small file, by its name in the backup.  1: done; 0: there is none.  May be NULL. */
    int (*load)(struct krc_backup *backup, const char *name, struct krc_buffer *text,
                krc_error *error);
};

/* Opens it, and surveys the selected partitions: that reads and checks all their batches.  Close it
 * after an error, too. */
int krc_backup_open(struct krc_backup *backup, const char *const *paths, size_t count,
                    krc_error *error) KRC_MUST_USE;
void krc_backup_close(struct krc_backup *backup);

/* The directory of that copy, or else the path itself.  Only while the plan is made. */
const char *krc_backup_local_path(const struct krc_backup *backup, const char *path);

/* For `open`: finds or adds a partition, which stays in place until the next one is added. */
int krc_backup_part(struct krc_backup *backup, const char *topic, int32_t partition,
                    struct krc_backup_part **part, krc_error *error) KRC_MUST_USE;

int krc_backup_add_span(struct krc_backup_part *part, struct krc_backup_span span,
                        krc_error *error) KRC_MUST_USE;

/* End a cursor after an error, too.  One that is all zero, or has ended, may be ended. */
int krc_backup_seek(struct krc_backup_cursor *cursor, struct krc_backup *backup,
                    const struct krc_backup_part *part, int64_t offset,
                    krc_error *error) KRC_MUST_USE;
int krc_backup_next(struct krc_backup_cursor *cursor, krc_error *error) KRC_MUST_USE;
void krc_backup_end(struct krc_backup_cursor *cursor);

/* Prepares the present item for krc_item_next_record. */
int krc_backup_unpack(struct krc_backup_cursor *cursor, krc_error *error) KRC_MUST_USE;

#endif
