/*
 * A *surplus* is what a directory has beyond the commits of its store: a later file, or more bytes
 * in a partition's newest file.  A crash leaves a surplus, but so does a store that is outdated or
 * belongs to another archive.
 */
#ifndef KRC_ARCHIVE_SURPLUS_H
#define KRC_ARCHIVE_SURPLUS_H

#include "archive/lock_note.h"

/* A replay moves uncommitted files and bytes to KRC_ASIDE/NUMBER/NAME, with a new number in each
 * run. */
#define KRC_ASIDE "_krc/aside/"

struct krc_surplus {
    /* The file's name, which points into the listing. */
    const char *name;
    struct krc_file_id id;
    int64_t committed; /* how many committed bytes precede the surplus in the file */
    /* The uncommitted bytes begin like records of the archive's format. */
    bool has_records;
    enum {
        KRC_SURPLUS_OF_CRASH, /* left by a crash, or written by the replay that is running */
        /* The origin is unknown, because the lock file does not record the last commit. */
        KRC_SURPLUS_IN_DOUBT,
        /* A crash cannot explain the extra data, so the store probably lacks a commit. */
        KRC_SURPLUS_COMMITTED,
    } origin;
};

/* Set the storage and its listing; the rest starts zeroed. */
struct krc_surplus_search {
    struct krc_storage *storage;
    const struct krc_listing *listing;
    struct krc_lock_note lock_note;
    /* The log cleaner's checkpoint file, which a replay to segments writes at its end. */
    struct krc_buffer checkpoint;

    struct krc_naming naming;
    /* The store lacks the commit that the lock file records. */
    bool is_store_behind;
    struct krc_surplus *list;
    size_t count;
};

/*
 * Reads the lock note and the checkpoint.  A replay may be running, so keep this order: list the
 * files, call this function, and only then read the store.
 */
int krc_surplus_read_evidence(struct krc_surplus_search *search, krc_error *error) KRC_MUST_USE;
int krc_surplus_find(struct krc_surplus_search *search, struct krc_store *store,
                     krc_error *error) KRC_MUST_USE;
void krc_surplus_free(struct krc_surplus_search *search);

/* The name that a file had before it was set aside; NULL: it is not below KRC_ASIDE. */
const char *krc_name_before_aside(const char *name);

/* Like krc_is_own_name, but also accepts the name under which a whole file is staged. */
bool krc_is_own_or_staged(const struct krc_naming *naming, const char *name,
                          struct krc_file_id *id);

#endif
