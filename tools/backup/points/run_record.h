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
    int64_t measured_ms;   /* 0: never */
    int64_t lasting_bytes; /* without the records of runs; 0: unknown */
};

/* What has failed a run, and so what cures that. */
enum krc_failure_cause {
    KRC_FAILED_RUN,     /* only another run */
    KRC_FAILED_ARCHIVE, /* damaged metadata: a repair, too */
    KRC_FAILED_POINT,   /* nothing but flaws of its point: whatever makes that good */
};

/* All zero: there is none.  Times are milliseconds since 1970. */
struct krc_run_record {
    int64_t written_ms;
    int64_t begun_ms, ended_ms; /* 0: it has not ended */
    char machine[160];          /* on which `process` names it */
    int64_t process;
    char failure[1024]; /* of this run, or else of the one before; "": none */
    enum krc_failure_cause cause;
    int64_t mended_ms; /* when a repair took this run's failure away; 0: none has */
    int64_t point;     /* the last proven one */
    int64_t
        confirmed_ms; /* when the cluster was last like it; without one, the first run's start */
    int64_t oldest_point;
    struct krc_archive_size size;
    struct krc_loss_tally reported; /* the losses for which a run has failed already */
    char loss[1024];                /* the last one that a run or a repair has found; "": none */
    int64_t loss_ms;
    struct krc_damage_list damage; /* as backup/run/file_check.h finds it */
    int64_t checked_ms;            /* since when runs have looked for all files; 0: unknown */
    struct {
        int64_t begun_ms, position; /* where its next slice begins; 0: no pass is under way */
    } pass;                         /* over the files of a large archive */
};

/* 1: there is one.  KRC_E_CORRUPT.  After an error, it is all zero. */
int krc_run_record_read(struct krc_run_record *record, struct krc_storage *storage,
                        krc_error *error) KRC_MUST_USE;

void krc_run_record_free(struct krc_run_record *record);

/* Adds it as the newest one, and removes old ones. */
int krc_run_record_write(struct krc_run_record *record, struct krc_storage *storage,
                         krc_error *error) KRC_MUST_USE;

/* Makes it the record of a run that this process begins. */
void krc_run_record_begin(struct krc_run_record *record);

/* Whether its run has not ended, and never will.  If so, that becomes its failure. */
bool krc_run_note_kill(struct krc_run_record *record);

/* Lists at most so many pages of names; leaves the size as it is if there are more. */
int krc_archive_measure(struct krc_archive_size *size, struct krc_storage *storage, int pages_max,
                        krc_error *error) KRC_MUST_USE;

#endif
