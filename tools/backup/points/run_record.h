/*
 * What a backup notes about itself in its archive: whether it runs, how it has ended, and what it has
 * saved.  The records are a series, of which only the newest counts.  docs/reference/archive.md has
 * their fields.
 */
#ifndef KRC_BACKUP_POINTS_RUN_RECORD_H
#define KRC_BACKUP_POINTS_RUN_RECORD_H

#include "backup/points/damage.h"
#include "base/partition_map.h"

enum { KRC_RUN_RECORD_EVERY_MS = 20 * 1000 };

/* The lost and skipped offsets of each partition's newest history.  All zero: none. */
struct krc_loss_tally {
    struct krc_tallied_loss {
        const char *topic;
        int32_t partition, history;
        int64_t offsets;
    } *rows;
    size_t count;
    struct krc_partition_map by_name;
    struct krc_arena names;
};

int krc_loss_tally_put(struct krc_loss_tally *tally, struct krc_tallied_loss loss,
                       krc_error *error) KRC_MUST_USE;
int64_t krc_loss_tally_of(const struct krc_loss_tally *tally, const struct krc_tallied_loss *key);
void krc_loss_tally_free(struct krc_loss_tally *tally);

struct krc_archive_size {
    int64_t files, bytes;
    /* When the size was measured, or 0 if it never was. */
    int64_t measured_ms;
    int64_t lasting_bytes; /* like `bytes`, but without the run records; 0: unknown */
};

/* What backup/run/disk_room.h remembers between its predictions.  All zero: nothing. */
struct krc_growth {
    struct krc_archive_size base; /* the earlier size with which the present one is compared */
    /* 1 once the growth can be trusted, because a day has passed or prunes may free files within a
     * day. */
    int64_t is_mature;
    int64_t full_ms; /* when the disk will be full; 0: not within a week */
};

/* Why a run has failed, which determines the cure. */
enum krc_failure_cause {
    /* Only another backup run clears this failure. */
    KRC_FAILED_RUN,
    /* The archive's metadata is damaged.  A repair also clears this failure. */
    KRC_FAILED_ARCHIVE,
    /* Only the run's restore point has problems.  The failure clears once the point restores
     * completely. */
    KRC_FAILED_POINT,
};

/* The state and result of a backup run.  A zeroed struct means that no run is recorded.  Times are
 * milliseconds since 1970. */
struct krc_run_record {
    int64_t written_ms;
    int64_t begun_ms, ended_ms; /* `ended_ms` is 0 until the run has ended */
    /* Identifies the machine on which the process id `process` is valid. */
    char machine[160];
    int64_t process;
    char failure[1024]; /* why this run has failed, or else the previous run; "": no failure */
    enum krc_failure_cause cause;
    int64_t mended_ms; /* when a repair cleared this run's failure; 0: never */
    int64_t point;     /* the last proven point */
    int64_t
        /* When the cluster last matched `point`; without a point, the first run's start. */
        confirmed_ms;
    int64_t oldest_point;
    struct krc_archive_size size;
    struct krc_growth growth;
    struct krc_loss_tally reported; /* the losses for which a run has failed already */
    char loss[1024];                /* the last loss that a run or a repair has found; "": none */
    int64_t loss_ms;
    /* The damage that the check for missing files has found (backup/run/file_check.h). */
    struct krc_damage_list damage;
    int64_t checked_ms; /* when the last complete check for missing files began; 0: unknown */
    struct {
        /* `position` is where the next part of the check begins, or 0 if no check is under way. */
        int64_t begun_ms, position;
    } pass; /* the check for missing files, which covers a large archive in slices */
};

/*
 * Reads the newest run record, and returns 1 if it exists.  May fail with KRC_E_CORRUPT.  After an
 * error, `record` is all zero.
 */
int krc_run_record_read(struct krc_run_record *record, struct krc_storage *storage,
                        krc_error *error) KRC_MUST_USE;

void krc_run_record_free(struct krc_run_record *record);

/* Writes the record as the newest of the series, and removes old records. */
int krc_run_record_write(struct krc_run_record *record, struct krc_storage *storage,
                         krc_error *error) KRC_MUST_USE;

/* Updates the record for a run that this process begins. */
void krc_run_record_begin(struct krc_run_record *record);

/* Whether the recorded run was killed: it has not ended, and never will.  If so, sets `failure`. */
bool krc_run_note_kill(struct krc_run_record *record);

/*
 * Measures the archive.  Lists at most `pages_max` pages of names; leaves the size as it is if
 * there are more.
 */
int krc_archive_measure(struct krc_archive_size *size, struct krc_storage *storage, int pages_max,
                        krc_error *error) KRC_MUST_USE;

#endif
