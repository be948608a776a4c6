/*
 * Presents a partition of an archive as one log, as it was at the end of one history.  If a
 * truncation began that history, the earlier offsets come from the histories before it.  JSON lines
 * of several archives, such as those of a group's members, are merged.  All of this is known
 * without reading a file.
 */
#ifndef KRC_ARCHIVE_READING_PARTITION_H
#define KRC_ARCHIVE_READING_PARTITION_H

#include "archive/identity.h"
#include "archive/reading/batches.h"

struct krc_archived_partition {
    struct krc_log_provider provider;
    struct krc_log_place place;
    const krc_config *config;
    struct krc_prefetch *prefetch;
    /* The history that was chosen for reading. */
    const struct krc_manifest_history *history;
    /* The partition belongs to a topic with the same name as the chosen topic, but another id. */
    bool is_of_other_topic;
    bool is_default_history; /* the history was not chosen explicitly */

    int64_t start, end;
    struct krc_extents extents;
    /* The first and last offsets of those files, sorted; or NULL if a file is absent or too short. */
    int64_t *edges;
    size_t edge_count;
    /* The offset ranges that the replay has read.  All other offsets are lost. */
    struct krc_offset_range *read;
    size_t read_count;
    struct krc_expired expired; /* the offsets that the expired files had */
    int64_t unplaced;
    /* How many offsets have records according to the replay's account, or -1 if unknown. */
    int64_t delivered;

    /* A file that does not have its final name yet, so that more records may follow `end`; or
     * NULL. */
    const struct krc_manifest_file *unpublished;
    /* A history that has a file whose commit the manifest lacks, or NULL. */
    const struct krc_manifest_history *outdated;

    /* The same log with all its files looked up; NULL until it is needed. */
    struct krc_archive_window *whole;
};

/* A view of an archived partition in which the files of a given range have been looked up. */
struct krc_archive_window {
    struct krc_manifest excerpt;
    struct krc_archived_partition log;
};

/*
 * Opens a window, which the partition must outlive.  Close it after an error, too; closing NULL is
 * allowed.
 */
int krc_archive_window_open(struct krc_archive_window **window,
                            const struct krc_archived_partition *partition,
                            const struct krc_manifest_scope *scope, krc_error *error) KRC_MUST_USE;
void krc_archive_window_close(struct krc_archive_window *window);

/* Returns the range's first offset whose file is not looked up yet, or else the range's end. */
int64_t krc_archived_known_until(const struct krc_archived_partition *partition,
                                 struct krc_offset_range range);

/*
 * Points `*partition` to a version with all files looked up, which lives as long as the original.
 * Only one thread at a time may call it.
 */
int krc_archived_look_up_all(const struct krc_archived_partition **partition,
                             krc_error *error) KRC_MUST_USE;

static inline const struct krc_archived_partition *krc_archived(const struct krc_log_place *place)
{
    return (const struct krc_archived_partition *)place->provider;
}

/*
 * To build a partition, set `config` and `prefetch`, add one history of each archive, and finish it
 * at its final address.  KRC_E_AMBIGUOUS: the histories do not make one log.
 */
int krc_archived_add(struct krc_archived_partition *partition,
                     const struct krc_manifest_history *history, krc_error *error) KRC_MUST_USE;
int krc_archived_finish(struct krc_archived_partition *partition, krc_error *error) KRC_MUST_USE;
void krc_archived_free(struct krc_archived_partition *partition);

/* Announces that the files of an offset range will be read, as krc_prefetch_expect does. */
int krc_archived_expect(const struct krc_archived_partition *partition,
                        struct krc_offset_range range, krc_error *error) KRC_MUST_USE;

/* Starts to download the file that has this offset, or else the next file. */
int krc_archived_read_ahead(const struct krc_archived_partition *partition, int64_t offset,
                            krc_error *error) KRC_MUST_USE;

/*
 * Plans the reading of a range's readable files; there may be no such files.  Lowers `range->to` to
 * the first file that belongs to another history or is not looked up.
 */
int krc_archived_plan(const struct krc_archived_partition *partition, const krc_config *config,
                      struct krc_offset_range *range, struct krc_batches_plan *plan,
                      krc_error *error) KRC_MUST_USE;

/* Returns whether, according to the manifest, a transaction marker may follow this offset. */
bool krc_archived_may_have_markers(const struct krc_archived_partition *partition, int64_t offset);

/*
 * Opens the segments from the start of a range on, in the history that has the range's end, with
 * their end markers.  The files must have been looked up.
 */
int krc_archived_open_log(struct krc_log **log, const struct krc_archived_partition *partition,
                          struct krc_offset_range range, krc_error *error) KRC_MUST_USE;

/* ---- Gaps ------------------------------------------------------------------------------------ */

/*
 * Whether the replay has read this offset; `*change` is the next offset for which the result
 * differs.
 */
bool krc_archived_was_read(const struct krc_archived_partition *partition, int64_t offset,
                           int64_t *change);

struct krc_archive_gap {
    int64_t to; /* `rule` applies up to this offset */
    const struct krc_gap_rule *rule;
    const struct krc_manifest_file *file; /* the file that should have the offsets; NULL: none */
};

/* Whether a reader needs every offset.  Pruned offsets count as a loss only for a reader that asked
 * for a specific offset. */
enum krc_reader_wish { KRC_WANTS_WHAT_IS_KEPT, KRC_WANTS_EACH_OFFSET };

/* Classifies the first offsets of a range in which a reader has found no batch. */
struct krc_archive_gap krc_archived_judge_gap(const struct krc_archived_partition *partition,
                                              struct krc_offset_range range,
                                              enum krc_gap_setting setting,
                                              enum krc_reader_wish wish);

#endif
