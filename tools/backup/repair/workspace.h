/*
 * A temporary directory in TMPDIR.  If its process is killed, the next process that makes such a
 * directory removes it.
 */
#ifndef KRC_BACKUP_REPAIR_WORKSPACE_H
#define KRC_BACKUP_REPAIR_WORKSPACE_H

#include <limits.h>

#include "base/error.h"

/* A temporary directory.  A zeroed struct means that no directory was created. */
struct krc_workspace {
    char path[PATH_MAX];
    char parent[PATH_MAX - 32];
    /* A descriptor of the parent directory, which holds the lock. */
    int lock;
};

/* Creates the directory.  Remove it after an error, too. */
int krc_workspace_make(struct krc_workspace *workspace, krc_error *error) KRC_MUST_USE;
void krc_workspace_remove(struct krc_workspace *workspace);

#endif
