/*
 * A target is a storage as a replay uses it: how it keeps others out, and who publishes and recovers
 * its files.  docs/internals/archives.md has the steps of a commit.
 */
#ifndef KRC_OUTPUT_TARGETS_TARGET_H
#define KRC_OUTPUT_TARGETS_TARGET_H

#include "archive/storage.h"
#include "output/targets/lock.h"

struct krc_target {
    const struct krc_target_ops *ops;
    const char *path, *store; /* the target's location, and the path of its store */
    bool is_store_named;      /* the user has named the store; otherwise it is inside the target */
    /* The mode in which files of records are written. */
    enum krc_file_mode mode;
    const krc_config *config;
    const krc_replay_options *options;
    /* All files are in the directories of their topics, so another program may write here, too. */
    bool admits_others;
    /* The lock, if the target needs a lock.  The output releases it. */
    struct krc_lock *lock;
    struct krc_storage *storage; /* `open` sets these two; the output closes the storage */
    const char *scratch;         /* a directory for temporary files */
    void *state;
};

/* What a name in the target is, during recovery.  A krc_file_fn returns one of these, or an error,
 * which ends the walk.  If it gets only the last part of a COMMITTED file's name, it adds the
 * directories. */
enum { KRC_FILE_IGNORED, KRC_FILE_DIRECTORY, KRC_FILE_COMMITTED, KRC_FILE_UNCOMMITTED };
typedef int krc_file_fn(void *arg, char name[KRC_FILE_NAME_MAX], krc_error *error);

/* Any thread may work on files, and a list of them may be empty. */
struct krc_target_ops {
    /* The target has journals instead of a store and a lock, so several replays may use it. */
    bool is_shared;
    /* Opens the target, and creates it if necessary. */
    int (*open)(struct krc_target *target, krc_error *error);
    /* Fails with KRC_E_MISMATCH if the target contains anything but the store and the lock; with
     * `admits_others`, only for what a replay may have written. */
    int (*check_empty)(const struct krc_target *target, krc_error *error);
    /* Stages the files of a commit. */
    int (*prepare)(const struct krc_target *target, struct krc_file *files, krc_error *error);

    /*
     * Only for a target that is not shared.  `publish` follows once the commit is stored, and may
     * be repeated.  `recover` publishes the files that `judge` finds COMMITTED, and removes
     * UNCOMMITTED ones for good.
     */
    int (*publish)(const struct krc_target *target, struct krc_file *files, krc_error *error);
    int (*recover)(const struct krc_target *target, krc_file_fn *judge, void *arg,
                   krc_error *error);

    /* Only for a shared target: copies what all replays have committed into the store. */
    int (*refresh)(const struct krc_target *target, krc_error *error);
};

#endif
