/*
 * What a replay's store says about its directory: whether it is a backup, and which files belong to it.
 */
#ifndef KRC_ADMIN_RESTORE_REPLAY_DIR_H
#define KRC_ADMIN_RESTORE_REPLAY_DIR_H

#include "admin/restore/backup.h"
#include "store/files.h"

struct krc_replayed_file {
    const char *path;
    int64_t bytes; /* that are committed; INT64_MAX: all */
    bool is_base64;
    int64_t until; /* its records from this offset on were truncated; KRC_NO_END: none */
    const struct krc_stored_file *row; /* only during the call; NULL: no store lists it */
};
typedef int krc_replayed_file_fn(void *arg, const struct krc_replayed_file *file, krc_error *error);

/* 0: `path` is no replay's directory.  1: its partitions were added, missing files were reported
 * (JSON lines: noted as absent), and `each` has got the other files of selected partitions.
 * KRC_E_UNSUPPORTED: it has another format, or does not have the original bytes. */
int krc_replay_dir_read(struct krc_backup *backup, const char *path, const char *format,
                        krc_replayed_file_fn *each, void *arg, krc_error *error) KRC_MUST_USE;

#endif
