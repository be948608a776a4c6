/*
 * Verifies archives of any format against their manifests, without a cluster.  Each file is read
 * once.  Segments and JSON lines are read as a restore reads them, in all their histories; other
 * formats are checked by their checksums.
 */
#ifndef KRC_BACKUP_VERIFY_ARCHIVE_H
#define KRC_BACKUP_VERIFY_ARCHIVE_H

#include "base/findings/findings.h"
#include "admin/options.h"
#include "archive/archives.h"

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
    /* Called with the result of each history.  May be NULL. */
    int (*checked)(void *arg, const struct krc_archive_summary *summary, krc_error *error);
    void *arg;
    bool saves_result; /* store the result in the backup, for krc status */
};

/* Lets krc_open look up no more of an archive than these checks need. */
void krc_verify_only(krc_config *config, const struct krc_archive_checks *checks);

/*
 * Verifies the archives.  An error means that not everything could be checked.  Paths that are not
 * archives are left out.
 */
int krc_verify_archives(struct krc_archives *archives, const struct krc_archive_checks *checks,
                        krc_error *error) KRC_MUST_USE;

/* Compares a handle's other paths with the restore points in them, if they have any. */
int krc_verify_unlisted(const krc *handle, const struct krc_archive_checks *checks,
                        krc_error *error) KRC_MUST_USE;

#endif
