/*
 * What a restore reads: partitions of committed batches.  Each has a source, as for any other reader
 * (cursor.h); the rest of a restore knows no files.
 */
#ifndef KRC_BACKUP_RESTORE_INPUT_H
#define KRC_BACKUP_RESTORE_INPUT_H

#include "admin/options.h"
#include "backup/points/gone_topics.h"
#include "base/findings/findings.h"
#include "archive/reading/view.h"
#include "base/index.h"
#include "base/partition_map.h"

/* What earlier restores have left in the target (checkpoint.c).  All zero: nothing. */
struct krc_checkpoint {
    struct krc_uuid target_id;
    struct krc_point_log log; /* which records were restored; only `until` and `later` are set */
    /* The offset after the last restored record, in the backup and in the target. */
    int64_t records_end, records_target;
    int64_t target;   /* the end of the target's log at the checkpoint */
    int64_t late_end; /* records before this offset may have been restored after later ones */
    int64_t begun_ms; /* distinguishes it from an earlier checkpoint that the target has lost */
    int64_t mappings, records, bytes, changes_offsets;
    bool is_deleted; /* the target has deleted all of these records, but the original had not */
};

struct krc_input_part {
    const char *topic;
    int32_t partition;
    bool is_selected;    /* unselected parts only show how many partitions the topic had */
    int64_t from, until; /* offsets; before the survey, anything that krc_assign takes */
    const struct krc_log_place *place; /* set if the records are in an archive or a log directory */
    /* Set if the records are spooled JSON lines; with neither this nor `place`, there are no
     * records. */
    struct krc_spooled *spooled;

    /* which log of this name it is: */
    int32_t history; /* the history's number; 0: no replay's store has recorded it */
    struct krc_uuid topic_id;
    bool was_truncated; /* its first records are from an earlier history */
    bool is_saved_anew; /* the history before is another copy of the same log */
    bool is_doubtful; /* there are several histories, and saved offsets may belong to any of them */
    int64_t saved_from;                   /* where the replay began; 0: not known */
    int64_t expired_until;                /* the last expired offset is before it */
    int64_t current_until;                /* a later history has other records from here on */
    const struct krc_point_log *in_point; /* NULL: the backup's point does not cover it */
    /* `from` is after the checkpoint, but the survey's totals include the checkpoint's records. */
    struct krc_checkpoint checkpoint;

    /* what the survey has found there: */
    int64_t records, bytes;
    int64_t late_start; /* the range leaves out the saved offsets before this one; 0: none */
    int64_t read_until;
    int64_t purged_until; /* of a repartition topic: where its last lost offsets end */
    int32_t last_epoch;
    bool is_incomplete; /* a finding says that it lacks records */
    /* The offset after the last transactional record; 0: no such record. */
    int64_t transactions_end;
    bool has_later_transactions; /* it has transactions after the point */
    enum { KRC_KEYS_UNSEEN, KRC_KEYS_PRESENT, KRC_KEYS_LACKING } keys;
    /* By producer id: transactions that have no marker in the range. */
    struct krc_index open_transactions;
    struct krc_commit_marker *markers; /* the commit markers near the end of the range (torn.h) */
    size_t marker_count;
    int64_t oldest_ms, newest_ms;          /* -1: no record has a timestamp */
    int64_t largest_batch, largest_record; /* bytes; only of records that fill a batch */
    bool is_measured; /* the batch sizes were measured again with gzip (packing.h) */
    struct krc_input_epoch {
        int32_t epoch;
        int64_t from;
    } *epochs; /* ascending; only of a log that was truncated */
    size_t epoch_count;
};

static inline bool krc_has_checkpoint(const struct krc_input_part *part)
{
    return part->checkpoint.log.until > 0;
}

/* Which records are wanted; -1: no limit. */
struct krc_input_range {
    int64_t from, from_ms, until, until_ms;
    bool ends_at_high_watermark;
};

/* Whether a timestamp is within the range, which must end at a time. */
static inline bool krc_is_within_times(const struct krc_input_range *range, int64_t ms)
{
    return ms >= 0 && ms >= range->from_ms && ms < range->until_ms;
}

static inline bool krc_input_range_has_end(const struct krc_input_range *range)
{
    return range->until >= 0 || range->until_ms >= 0 || range->ends_at_high_watermark;
}

enum { KRC_PARKED_MAX = 16 };

struct krc_restore_input {
    /* set before krc_input_open: */
    const krc_config *config;
    struct krc_findings *findings;
    struct krc_input_range range;
    krc_restore_selects_fn *selects; /* this and the next two: only valid while the plan is made */
    const void *selection;
    const krc_options *options;
    /* A point id that replaces the option "point" (own_point.h, earlier_point.h); 0: none. */
    int64_t given_point;

    struct krc_input_part *parts; /* sorted by topic and partition once it is open */
    size_t count;
    struct krc_partition_map by_name; /* only until the backup is open */
    bool is_surveyed;
    struct krc_codecs *codecs;
    struct krc_arena arena;
    const char *unit; /* what messages call an offset */

    struct krc_saved_point point; /* see at_point.h; its id is 0 if there is none */
    bool keeps_to_point;
    struct krc_gone_topics gone; /* only if the point is the newest by default */
    struct {
        bool were_saved;
        /* How many saved offsets were compared with the point's, are equal to them, and are
         * ahead of them. */
        size_t offsets, same, ahead;
    } groups;

    struct krc_archives *archives;
    struct krc_storage
        *unlisted; /* a directory that has points, but has lost its krc.db; or NULL */
    struct krc_archive_view *view;
    struct {
        struct krc_downloaded_file {
            const char *name;
            struct krc_buffer text;
        } *list;
        size_t count;
        struct krc_partition_map by_name;
    } downloaded; /* the files of saved settings and groups (saved_files.h) */
    krc_config *archive_config;
    /* The input paths that are not archives, if they are log directories. */
    struct krc_log_places places;
    /* The records of the paths that are not archives, if they are JSON lines. */
    struct krc_line_spool *spool;
    struct krc_parked_source {
        const struct krc_input_part *part; /* NULL: none */
        struct krc_source *source;
    } parked[KRC_PARKED_MAX];
};

/* Whether groups are to be restored.  Call it only while the plan is made. */
static inline bool krc_input_wants_groups(const struct krc_restore_input *backup)
{
    return !krc_option_number(backup->options, KRC_OPTION_NO_GROUPS);
}

/* Finds or adds a partition, which stays in place until the next one is added. */
int krc_input_part(struct krc_restore_input *backup, const char *topic, int32_t partition,
                   struct krc_input_part **part, krc_error *error) KRC_MUST_USE;
void krc_input_sort(struct krc_restore_input *backup);

/* How many parts have the same topic, from this one on. */
size_t krc_input_parts_of_topic(const struct krc_restore_input *backup, size_t first);

/* Frees the parts, and the view that they refer to. */
void krc_input_free_parts(struct krc_restore_input *backup);

#endif
