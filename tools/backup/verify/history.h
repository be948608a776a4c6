/*
 * Verifies the records and files of each history in archives, in several threads.
 */
#ifndef KRC_BACKUP_VERIFY_HISTORY_H
#define KRC_BACKUP_VERIFY_HISTORY_H

#include "admin/options.h"
#include "archive/archives.h"
#include "backup/points/damage.h"
#include "base/findings/findings.h"

/* One history of a partition. */
struct krc_archive_summary {
    const struct krc_manifest_history *history;
    int64_t start, end;
    /* The number and the total size of the files that exist. */
    int64_t files, bytes;
    /* How many of `files` have no checksum, because an earlier release stored none. */
    int64_t unchecked;
    /* How many records were read or, if the files are not parsed, the manifest's count. */
    int64_t records;
    int64_t batches, markers; /* how many batches and transaction markers were read */
    struct krc_account account;
    int64_t undecided;
};

struct krc_archive_checks {
    krc_restore_selects_fn *selects;
    const void *selection;
    struct krc_findings *findings;
    /* Called with the result of each history, in order, from any thread.  May be NULL. */
    int (*checked)(void *arg, const struct krc_archive_summary *summary, krc_error *error);
    void *arg;
    bool saves_result; /* store the result in the backup, for krc status */
    int64_t jobs;      /* as in krc_replay_options */
};

struct krc_history_checks {
    const struct krc_archive_checks *checks;
    struct krc_archives *archives;
    const krc_config *config;

    /* The results: */
    struct krc_damage_list *damage; /* one for each archive; the caller allocates them */
    /* The archive of the last history, if that is a backup, whose points then judge its losses. */
    const struct krc_manifest *backup;
};

/* Findings and results are reported in the same order, whatever the number of threads. */
int krc_verify_histories(struct krc_history_checks *all, krc_error *error) KRC_MUST_USE;

/* Returns whether an error concerns a single file, so that the others can still be checked. */
static inline bool krc_is_fault_of_file(int rc)
{
    return rc == KRC_E_CORRUPT || rc == KRC_E_IO || rc == KRC_E_TOO_LARGE ||
           rc == KRC_E_UNSUPPORTED || rc == KRC_E_INVALID || rc == KRC_E_MISMATCH;
}

#endif
