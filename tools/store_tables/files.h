/*
 * The list of a replay's files.  A row stays when its file is moved or deleted, so the list tells
 * whether an archive is complete.  Only outputs of files have these tables, and an output from an
 * earlier release gets them in its next run (archive/unlisted.h).
 */
#ifndef KRC_STORE_TABLES_FILES_H
#define KRC_STORE_TABLES_FILES_H

#include <string.h>

#include "util/cleanup.h"
#include "util/crc64.h"
#include "store/store.h"

/* This is not in store/store.h, because the core is C11. */
KRC_DEFINE_AUTO_PTR(krc_store_close, struct krc_store *)

/* The numeric values of this enum are stored, so they must not change. */
enum krc_file_fate {
    KRC_FILE_KEPT,
    KRC_FILE_LOST, /* the file cannot be recovered, and its records are counted as lost */
};

struct krc_stored_file {
    const char *topic;
    int32_t partition, history;
    int64_t first_offset; /* this field and those above it form the row's primary key */
    /* The last record's offset, or -1 if there is no record or it is unknown. */
    int64_t last_offset;
    int64_t records;  /* -1: unknown */
    int64_t bytes;    /* the committed size of the file */
    bool is_finished; /* krc will never write or open the file again */
    const char *name; /* the file's path, relative to the output directory */
    /* Describes the file's columns (krc_encoder.layout), or is NULL.  It is stored, but never
     * loaded. */
    const char *columns;
    /* The range of the records' timestamps, or -1 if it is unknown or no record has a timestamp. */
    int64_t min_time_ms, max_time_ms;
    /* The checksum of the committed bytes.  Files of earlier releases have no checksum. */
    struct krc_checksum checksum;
    struct krc_checksum schema; /* identifies the file's decoded columns, if it has any */
    enum krc_file_fate fate;
    /* The intermediate checksums at intervals in the file (archive/proof.h), or NULL. */
    const char *marks;
    /* The uncompressed size of a compressed segment, and otherwise 0.  Only an archive with a
     * journal has compressed segments. */
    int64_t plain_bytes;
    /* The enum krc_sorting that chose the file's records.  Only a journal stores it. */
    int32_t sorting;
};

static inline struct krc_checksum krc_columns_id(const char *columns)
{
    return (struct krc_checksum){columns != NULL,
                                 columns != NULL ? krc_crc64(0, columns, strlen(columns)) : 0};
}

/* Returns 0 to continue; any other value ends the walk and is returned.  The texts are valid during
 * the call. */
typedef int krc_stored_file_fn(void *arg, const struct krc_stored_file *file, krc_error *error);

/* Returns whether a relative file name stays inside the output. */
bool krc_is_safe_file_name(const char *name);

bool krc_store_is_archive(const struct krc_store *store);
/* Returns 1 if the store has a list of files, and otherwise 0. */
int krc_store_has_files(struct krc_store *store, krc_error *error) KRC_MUST_USE;

/* Calls `each` for all files, sorted by key, ignoring the effects of pending commits. */
int krc_store_each_file(struct krc_store *store, krc_stored_file_fn *each, void *arg,
                        krc_error *error) KRC_MUST_USE;

/* Calls `each` for the files that are not finished.  No commit may be pending. */
int krc_store_each_open_file(struct krc_store *store, krc_stored_file_fn *each, void *arg,
                             krc_error *error) KRC_MUST_USE;

/* Calls `found` for the file with this key, if it is listed.  A `first_offset` of -1 selects the
 * first file of the history. */
int krc_store_find_file(struct krc_store *store, const struct krc_stored_file *key,
                        krc_stored_file_fn *found, void *arg, krc_error *error) KRC_MUST_USE;

/* ---- Inside a transaction -------------------------------------------------------------------- */

/* Gives the store the version and the tables of an archive.  It must not be an archive yet. */
int krc_store_make_archive(struct krc_store *store, krc_error *error) KRC_MUST_USE;

/* Adds a file's row.  If the row exists, adds `records` to it and widens its time range. */
int krc_store_put_file(struct krc_store *store, const struct krc_stored_file *file,
                       krc_error *error) KRC_MUST_USE;

/*
 * Merges the rows of a history's files that begin between `first_offset` and `last_offset` into the
 * first of these rows, so that the list still shows that the files are absent.
 */
int krc_store_join_files(struct krc_store *store, const struct krc_stored_file *range,
                         krc_error *error) KRC_MUST_USE;

/* Stores the text that describes a file's columns, once per text.  Its checksum is its id. */
int krc_store_put_columns(struct krc_store *store, const struct krc_stored_file *file,
                          krc_error *error) KRC_MUST_USE;

/* Marks the file in the partition's stored sink position as finished, unless it has this key. */
int krc_store_finish_other_file(struct krc_store *store, const struct krc_stored_file *key,
                                krc_error *error) KRC_MUST_USE;

/* These functions save a partition's list of files before a pending commit changes it, and restore
 * the list if the group refuses the commit. */
int krc_store_save_files(struct krc_store *store, const struct krc_stored_file *key,
                         krc_error *error) KRC_MUST_USE;
int krc_store_restore_files(struct krc_store *store, const struct krc_stored_file *key,
                            krc_error *error) KRC_MUST_USE;

/* Saves the state from before the already pending commits, for a newly created list of files. */
int krc_store_save_earlier_files(struct krc_store *store, krc_error *error) KRC_MUST_USE;

#endif
