/*
 * Declares what the source files of krc repair share.  A dry run executes the same code as a real
 * repair, except that the functions that write do nothing.
 */
#ifndef KRC_BACKUP_REPAIR_REPAIR_H
#define KRC_BACKUP_REPAIR_REPAIR_H

#include "admin/options.h"
#include "archive/manifest.h"
#include "archive/lock_note.h"
#include "backup/points/judge.h"
#include "backup/repair/scan.h"
#include "base/partition_map.h"

/* A history as the repair will leave it. */
struct krc_mended_history {
    const char *topic;
    int32_t partition, number;
    enum krc_history_cause cause;
    struct krc_uuid topic_id;
    bool is_compacted;
    struct krc_account account;
    /* The history's files, in ascending order of their offsets. */
    struct krc_stored_file *rows;
    struct krc_mended_loss {
        int64_t from, to;
        bool is_new;
    } *losses; /* ascending and disjoint */
    size_t row_count, loss_count;

    /* The history in the manifest; NULL: it is known only from its files and the points. */
    const struct krc_manifest_history *listed;
    /* What the restore points record about this history.  A field is -1 if they record nothing. */
    struct {
        /* The lowest log start in any point, the offset up to which points need records, and the
         * last point's count of compacted offsets. */
        int64_t lowest_start, needs, absent;
        int64_t newest_start; /* the log start in the archive's newest point */
        struct krc_epoch_bound *epochs;
    } points;
    /* Whether the cluster still has this log; compared only if the history has no topic id. */
    enum { KRC_NOT_COMPARED, KRC_SAME_LOG, KRC_OTHER_LOG } in_cluster;
    bool has_grown; /* the last file is unfinished, and longer than the store says */
    /* The partition must be saved again as a new history, because this history lacks records and
     * compaction has changed the log since. */
    bool needs_successor;
};

struct krc_mended_partition {
    const char *topic;
    int32_t partition;
    struct krc_mended_history *histories; /* ascending */
    size_t count;
    /* The highest commit number in the journal's file names, even if that commit is damaged. */
    int64_t last_commit;
    /* The repair has changed the partition, so its journal needs a new commit. */
    bool is_changed;
    bool is_left; /* left unchanged: it is not selected, or its repair has failed */
    /* The file with the topic's settings and groups is lost; set only for partition 0. */
    bool lacks_saved_file;
};

struct krc_repairing {
    const krc_config *config;
    const krc_options *options;
    bool executes;
    struct krc_findings findings;
    krc_error *error;
    int steps;
    int recorded_files; /* counts the files given to krc_repair_record_file */
    /* The lost offsets, and the missing offsets that only a repair with access to the cluster can
     * read again. */
    struct krc_damage_list damage;

    struct krc_storage *storage;
    struct krc_listing listing; /* the storage's files before any change */
    struct krc_listing damaged; /* the unusable metadata objects in `listing` */
    int64_t number;             /* names this repair's directory below KRC_DAMAGED */

    /* The manifest, loaded from the undamaged metadata, or NULL if no such metadata is left. */
    struct krc_manifest *manifest;
    /* An in-memory store that holds the archive's settings. */
    struct krc_store *store;
    struct krc_naming naming;
    bool is_compressed;

    struct krc_mended_partition *partitions;
    size_t count;
    struct krc_partition_map by_name;
    struct krc_arena texts;

    /* The handle of the cluster, or NULL until it is needed. */
    krc_admin *admin;
};

static inline bool krc_repair_has_journals(const struct krc_repairing *r)
{
    return r->manifest != NULL && r->manifest->origin == KRC_FROM_JOURNAL;
}

/*
 * Whether the archive was begun with a store, even if a repair has since dropped the store or begun
 * to drop it.  It checks several signs, because any of them may be lost.
 */
bool krc_repair_had_store(const struct krc_repairing *r);

static inline bool krc_is_sound_object(const struct krc_repairing *r, const char *name)
{
    return krc_listing_find(&r->listing, name) != NULL &&
           krc_listing_find(&r->damaged, name) == NULL;
}

#define KRC_REPAIR_FINDS(r, kind, spot, ...) \
    krc_report(&(r)->findings, KRC_FOUND_##kind, spot, (r)->error, __VA_ARGS__)

/* ---- table.c --------------------------------------------------------------------------------- */

/* These find or add a partition or a history.  Each call may move the other entries in memory. */
int krc_repair_partition(struct krc_repairing *r, const char *topic, int32_t partition,
                         struct krc_mended_partition **found) KRC_MUST_USE;
int krc_repair_history(struct krc_repairing *r, struct krc_mended_partition *p, int32_t number,
                       struct krc_mended_history **found) KRC_MUST_USE;

/* Fills `partitions` and their histories from the manifest, and from the file names in the
 * listing. */
int krc_repair_list_histories(struct krc_repairing *r) KRC_MUST_USE;
void krc_repair_free_table(struct krc_repairing *r);

/* The names in a history's directory, before any change. */
struct krc_listing krc_mended_names(const struct krc_repairing *r,
                                    const struct krc_mended_history *h);

/* Adds a row.  Copies its texts, and gives it the history's key and a name. */
int krc_mended_add_row(struct krc_repairing *r, struct krc_mended_history *h,
                       struct krc_stored_file row) KRC_MUST_USE;

/* Counts these offsets as lost, unless the history already does. */
int krc_mended_lose(struct krc_repairing *r, struct krc_mended_history *h,
                    struct krc_offset_range lost) KRC_MUST_USE;

/* Adds to a list of damage, also under the later histories that share these offsets. */
int krc_repair_note_damage(struct krc_repairing *r, struct krc_damage_list *list,
                           const struct krc_mended_partition *p,
                           struct krc_damaged_range range) KRC_MUST_USE;

/* Advances the end of the account to `to`, and counts `records` more records. */
void krc_mended_extend(struct krc_mended_history *h, int64_t to, int64_t records);

/* ---- The steps, in their order --------------------------------------------------------------- */

/* metadata.c: fills `damaged`, and then loads the manifest and the settings without those objects. */
int krc_repair_load(struct krc_repairing *r) KRC_MUST_USE;

/* Adds what the restore points record to each history (points.c). */
int krc_repair_read_points(struct krc_repairing *r) KRC_MUST_USE;

/* metadata.c: moves the damaged objects of the selected partitions away. */
int krc_repair_set_damaged_aside(struct krc_repairing *r) KRC_MUST_USE;

/* files.c: checks the files of all partitions, and gives each history its rows. */
int krc_repair_files(struct krc_repairing *r) KRC_MUST_USE;

/* Marks the restore points that need lost records as unproven, and repairs the files that are saved
 * with the points (points.c). */
int krc_repair_points(struct krc_repairing *r) KRC_MUST_USE;

/* journals.c: describes each changed partition anew, in one commit. */
int krc_repair_journals(struct krc_repairing *r) KRC_MUST_USE;

/* verdict.c: brings the record of the last run up to date. */
int krc_repair_record(struct krc_repairing *r) KRC_MUST_USE;

/*
 * Adds a damaged file to the run record before the file is touched, in case the repair never ends.
 */
void krc_repair_record_file(struct krc_repairing *r, const struct krc_mended_partition *p,
                            const struct krc_manifest_file *file, struct krc_offset_range offsets);

/* Returns why the repair left a partition unchanged, and perhaps damaged; NULL if it left none. */
const struct krc_finding *krc_repair_failure(const struct krc_repairing *r);

#endif
