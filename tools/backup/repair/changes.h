/*
 * How a repair changes files.  It never overwrites a file without keeping a copy below KRC_DAMAGED.
 */
#ifndef KRC_BACKUP_REPAIR_CHANGES_H
#define KRC_BACKUP_REPAIR_CHANGES_H

#include <limits.h>

#include "backup/repair/repair.h"

/* Where damaged files are moved to.  Each repair creates a subdirectory with the next number. */
#define KRC_DAMAGED "_krc/damaged/"

/* Reports a step of the repair.  In a dry run, "would" precedes the text, so begin it with "set",
 * "put", "read", or krc_rebuilding. */
int krc_repair_step(struct krc_repairing *r, struct krc_spot spot, const char *format, ...)
    KRC_PRINTF(3, 4) KRC_MUST_USE;

static inline const char *krc_rebuilding(const struct krc_repairing *r)
{
    return r->executes ? "rebuilt" : "rebuild";
}

/* The full path of a file in the backup. */
struct krc_repair_path {
    char text[PATH_MAX + KRC_FILE_NAME_MAX];
};
struct krc_repair_path krc_repair_path(const struct krc_repairing *r, const char *name);

/* Moves a file out of the way, and reports that step.  `why` is a sentence about it. */
int krc_repair_set_aside(struct krc_repairing *r, const char *name, const char *why) KRC_MUST_USE;

/* Gives a damaged file other content in one step, and sets the old content aside. */
int krc_repair_replace(struct krc_repairing *r, const char *name,
                       struct krc_bytes content) KRC_MUST_USE;

/* Truncates a file to `bytes`, and sets a full copy aside. */
int krc_repair_shorten(struct krc_repairing *r, const char *name, int64_t bytes,
                       const char *why) KRC_MUST_USE;

/* Creates a file with the first bytes of another one. */
int krc_repair_copy(struct krc_repairing *r, struct krc_storage *from, const char *name,
                    int64_t bytes, const char *new_name) KRC_MUST_USE;

/* Creates or replaces a small file. */
int krc_repair_put(struct krc_repairing *r, const char *name,
                   struct krc_bytes content) KRC_MUST_USE;

#endif
