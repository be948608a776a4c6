/*
 * A *surplus* is what a directory has beyond the commits of its store: a later file, or more bytes
 * in a partition's newest file.  A crash leaves a surplus, but so does a store that is outdated or
 * belongs to another archive.
 */
#ifndef KRC_ARCHIVE_SURPLUS_H
#define KRC_ARCHIVE_SURPLUS_H

#include "archive/lock_note.h"

/* A replay keeps a surplus as ASIDE/NUMBER/NAME, with a new number in each run. */
#define KRC_ASIDE "_krc/aside/"

struct krc_surplus {
    const char *name; /* in the listing */
    struct krc_file_id id;
    int64_t committed; /* how many committed bytes precede the surplus in the file */
    bool has_records;  /* it begins as records of its format do */
    enum {
        KRC_SURPLUS_OF_CRASH,  /* left by a crash, or written by the replay that is running */
        KRC_SURPLUS_IN_DOUBT,  /* there is no lock note */
        KRC_SURPLUS_COMMITTED, /* a crash does not explain it */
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
    bool is_store_behind; /* the store lacks the lock note's commit */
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
