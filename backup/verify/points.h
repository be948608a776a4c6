/*
 * Whether the restore points of an archive restore, given what is wrong with its files.
 */
#ifndef KRC_BACKUP_VERIFY_POINTS_H
#define KRC_BACKUP_VERIFY_POINTS_H

#include "admin/options.h"
#include "archive/manifest.h"
#include "base/findings/findings.h"

/* Offsets of a history that cannot be read.  All zero: none. */
struct krc_archive_flaws {
    struct krc_archive_flaw {
        const struct krc_manifest_history *history;
        int64_t from, to;
        /* Of a loss: the cluster had deleted them before they were saved.  NULL: a file is at fault. */
        const char *message;
        bool is_needed; /* by a point */
    } *list;
    size_t count;
    struct krc_arena texts;
};

/* Copies the message. */
int krc_flaws_add(struct krc_archive_flaws *flaws, struct krc_archive_flaw flaw,
                  krc_error *error) KRC_MUST_USE;
void krc_flaws_free(struct krc_archive_flaws *flaws);

/* Whether krc_run_backup looks after the archive.  Its losses are then left to krc_verify_points. */
bool krc_is_run_by_backup(const struct krc_manifest *manifest);

struct krc_point_checks {
    krc_restore_selects_fn *selects;
    const void *selection;
    krc_findings *findings;
};

/* Checks the files of the points, and says which points do not restore. */
int krc_verify_points(const struct krc_manifest *manifest, const krc_config *config,
                      const struct krc_point_checks *checks, struct krc_archive_flaws *flaws,
                      krc_error *error) KRC_MUST_USE;

#endif
