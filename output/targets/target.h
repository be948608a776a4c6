/*
 * A target keeps named files, and knows no format.  A new one is a file in this directory and a row
 * in output/formats.c.  docs/internals/archives.md has the steps of a commit.
 */
#ifndef KRC_OUTPUT_TARGETS_TARGET_H
#define KRC_OUTPUT_TARGETS_TARGET_H

#include "archive/storage.h"
#include "output/targets/lock.h"

struct krc_target {
    const struct krc_target_ops *ops;
    const char *path, *store; /* where it is, and the file of its store */
    bool is_store_named;      /* by the user; else the store is in the target */
    bool appends;             /* commits extend the files of records; else each commit ends them */
    struct krc_lock *lock;    /* for a target that needs one; the output releases it */
    void *state;
};

/* Its name and its length are the token that a commit stores. */
struct krc_file {
    const struct krc_target *target;
    char name[KRC_FILE_NAME_MAX]; /* its last part is unique, unless it appends */
    int64_t length;               /* the target keeps it up to date */
    bool appends;                 /* readers see it grow; else it appears whole, when published */
    struct krc_file *next;        /* of the same commit */
    void *state;                  /* the target's */
};

/* What a name stands for.  The function returns one of these, or an error, which ends the walk.
 * If it gets only the last part of a COMMITTED file's name, it adds the directories. */
enum { KRC_FILE_IGNORED, KRC_FILE_DIRECTORY, KRC_FILE_COMMITTED, KRC_FILE_UNCOMMITTED };
typedef int krc_file_fn(void *arg, char name[KRC_FILE_NAME_MAX], krc_error *error);

/* Each `close` is also called if its `open` has failed or has not run; `state` begins as NULL.  Any
 * thread may work on a file, and a list of files may be empty. */
struct krc_target_ops {
    /* Creates it if necessary, and keeps other processes out. */
    int (*open)(struct krc_target *target, krc_error *error);
    void (*close)(struct krc_target *target);
    /* KRC_E_MISMATCH if it has anything but the store and the lock. */
    int (*check_empty)(const struct krc_target *target, krc_error *error);
    /* Publishes the files that `judge` finds COMMITTED, and removes UNCOMMITTED ones for good. */
    int (*recover)(const struct krc_target *target, krc_file_fn *judge, void *arg,
                   krc_error *error);

    /* With a length of 0, the file is new; else `truncate` follows. */
    int (*open_file)(struct krc_file *file, krc_error *error);
    void (*close_file)(struct krc_file *file);
    int (*write)(struct krc_file *file, struct krc_bytes bytes, krc_error *error);
    /* Makes the files durable.  Those that do not append stay out of sight. */
    int (*prepare)(struct krc_file *files, krc_error *error);
    /* After the commit is stored: lets readers see those.  They may be closed by then, and have
     * no `state`.  It may be repeated. */
    int (*publish)(struct krc_file *files, krc_error *error);

    /* Both NULL if files cannot be continued.  `read` returns how many bytes it has found.
     * `truncate` is durable; KRC_E_CORRUPT: the file is shorter. */
    int (*read)(struct krc_file *file, int64_t at, uint8_t *bytes, size_t len, krc_error *error);
    int (*truncate)(struct krc_file *file, int64_t length, krc_error *error);
};

#endif
