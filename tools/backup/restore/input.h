/*
 * Describes the input of a restore, as partitions (*parts*) of committed batches.  Each partition
 * is read through a krc_source (cursor.h), so the rest of the restore does not deal with files.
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
struct krc_restore_checkpoint {
    struct krc_uuid target_id;
    struct krc_point_log log; /* which records were restored; only `until` and `later` are set */
    /* The offset after the last restored record, in the backup and in the target. */
    int64_t records_end, records_target;
    int64_t target;   /* the end of the target's log at the checkpoint */
    int64_t late_end; /* records before this offset may have been restored after later ones */
    /* When the checkpoint was begun, which distinguishes it from an earlier checkpoint that the
     * target has lost. */
    int64_t begun_ms;
    int64_t mappings, records, bytes, changes_offsets;
    bool is_deleted; /* the target has deleted all of these records, but the original had not */
    int64_t target_start; /* the target's log start offset when the checkpoint was loaded */
    /* If the checkpoint was begun in an earlier full copy (new_copy.h): that copy's history, and the
     * offset up to which the records came from earlier copies.  Otherwise both are 0. */
    int64_t first_history, earlier_until;
    bool meets_new_copy; /* no run has completed the partition from this copy yet */
};

struct krc_input_part {
    const char *topic;
    int32_t partition;
    /* The partition is restored.  Unselected partitions are listed only to show how many partitions
     * the topic had. */
    bool is_selected;
    /* The offset range to restore.  Until the input has been surveyed, these may be any special
     * values that krc_assign accepts. */
    int64_t from, until;
    const struct krc_log_place *place; /* set if the records are in an archive or a log directory */
    /* Set if the records are spooled JSON lines; with neither this nor `place`, there are no
     * records. */
    struct krc_spooled *spooled;

    /* The next fields identify the log, since a topic may have been recreated or truncated. */
    int32_t history; /* the history's number; 0: no replay's store has recorded it */
    struct krc_uuid topic_id;
    /* The log was truncated, so its first records come from an earlier history. */
    bool was_truncated;
    bool is_filtered;   /* the archive has only the records that a filter has selected */
    bool is_saved_anew; /* the history before is another copy of the same log */
    bool is_doubtful; /* there are several histories, and saved offsets may belong to any of them */
    /* The offset at which the replay began, or 0 if it is unknown. */
    int64_t saved_from;
    /* All pruned offsets are below this offset. */
    int64_t expired_until;
    /* With as-it-was, no group continues below this offset, even if a standby has earlier records. */
    int64_t deleted_until;
    /* From this offset on, a later history has different records. */
    int64_t current_until;
    /* The partition's entry in the restore point, or NULL if the point does not cover it. */
    const struct krc_point_log *in_point;
    /* What earlier restores have written.  `from` starts after these records, but the totals below
     * include them. */
    struct krc_restore_checkpoint checkpoint;

    /* The survey, which reads the input before anything is written, fills the next fields. */
    int64_t records, bytes;
    int64_t late_start; /* the range leaves out the saved offsets before this one; 0: none */
    int64_t read_until;
    /* For a repartition topic, the end of the last range of lost offsets. */
    int64_t purged_until;
    int32_t last_epoch;
    /* A finding has reported that the partition lacks records. */
    bool is_incomplete;
    /* The offset after the last transactional record; 0: no such record. */
    int64_t transactions_end;
    /* The partition has transactions after the restore point. */
    bool has_later_transactions;
    enum { KRC_KEYS_UNSEEN, KRC_KEYS_PRESENT, KRC_KEYS_LACKING } keys;
    /* By producer id: transactions that have no marker in the range. */
    struct krc_index open_transactions;
    struct krc_commit_marker *markers; /* the commit markers near the end of the range (torn.h) */
    size_t marker_count;
    int64_t oldest_ms, newest_ms; /* -1: no record has a timestamp */
    /* Sizes in bytes.  `largest_record` considers only records that fill a batch alone. */
    int64_t largest_batch, largest_record;
    bool is_measured; /* the batch sizes were measured again with gzip (packing.h) */
    /* The first offset of each leader epoch, in ascending order.  It is filled only for a truncated
     * log. */
    struct krc_input_epoch {
        int32_t epoch;
        int64_t from;
    } *epochs;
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
    /* `selects`, `selection` and `options` are valid only while the restore is being planned. */
    krc_restore_selects_fn *selects;
    const void *selection;
    const krc_options *options;
    /* A point id that replaces the option "point" (own_point.h, earlier_point.h); 0: none. */
    int64_t given_point;
    bool is_interim; /* a standby only finishes that point, and then goes on to the newest one */

    struct krc_input_part *parts; /* sorted by topic and partition once it is open */
    size_t count;
    /* Finds entries of `parts`.  It is valid only while the input is being opened. */
    struct krc_partition_map by_name;
    bool is_surveyed;
    struct krc_codecs *codecs;
    struct krc_arena arena;
    const char *unit; /* what messages call an offset */

    /* The restore point (at_point.h).  Its id is 0 if no point is loaded. */
    struct krc_saved_point point;
    bool keeps_to_point, has_sought_point;
    /* Nobody has asked for the point, but a replay has saved some of its records only there. */
    bool needs_tails;
    /* The topics that the newest restore point no longer has.  The list is filled only if this
     * point was chosen by default. */
    struct krc_gone_topics gone;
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
        /* The partition that the source reads, or NULL if the slot is free. */
        const struct krc_input_part *part;
        struct krc_source *source;
    } parked[KRC_PARKED_MAX];
};

/* Whether the store has recorded an earlier restore of any partition. */
static inline bool krc_input_has_checkpoints(const struct krc_restore_input *backup)
{
    for (size_t i = 0; i < backup->count; i++)
        if (krc_has_checkpoint(&backup->parts[i]))
            return true;
    return false;
}

/* Whether groups are to be restored.  Call it only while the plan is made. */
static inline bool krc_input_wants_groups(const struct krc_restore_input *backup)
{
    return !krc_option_number(backup->options, KRC_OPTION_NO_GROUPS);
}

/* For findings about the restored state: the newest point reports them again if they still hold. */
static inline enum krc_found krc_note_if_interim(const struct krc_restore_input *backup,
                                                 enum krc_found kind)
{
    return backup->is_interim ? KRC_FOUND_NOTE : kind;
}

/* Finds or adds a partition, which stays in place until the next one is added. */
int krc_input_part(struct krc_restore_input *backup, const char *topic, int32_t partition,
                   struct krc_input_part **part, krc_error *error) KRC_MUST_USE;
void krc_input_sort(struct krc_restore_input *backup);

/* Returns how many consecutive partitions, from index `first` on, belong to the same topic. */
size_t krc_input_parts_of_topic(const struct krc_restore_input *backup, size_t first);

/* Frees the parts, and the view that they refer to. */
void krc_input_free_parts(struct krc_restore_input *backup);

#endif
