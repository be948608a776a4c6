/*
 * The commit objects of a partition.  docs/internals/archives.md has their format and the protocol.
 */
#ifndef KRC_ARCHIVE_COMMIT_H
#define KRC_ARCHIVE_COMMIT_H

#include "base/json.h"
#include "base/strbuf.h"
#include "archive/file_names.h"
#include "store/files.h"

#define KRC_SETTINGS_OBJECT "_krc/settings"
#define KRC_SCHEMAS "_krc/schemas/"
#define KRC_COMMITS "_krc/commits/"
enum { KRC_BUCKET_VERSION = 2 };

struct krc_commit_object {
    struct krc_storage *storage;
    char topic[256];
    int32_t partition;
    int64_t number; /* from 1; 0: there is none yet */
    /* The newest commit, up to this one, whose files were all published when it was written. */
    int64_t published;
    char owner[17];
    struct krc_strbuf files, state; /* the items of a JSON array; the members of an object */
};

struct krc_commit_object krc_no_commit(struct krc_storage *storage, const char *topic,
                                       int32_t partition);
void krc_commit_free(struct krc_commit_object *commit);

/* Sets partition and number from the name of a commit object, or of their directory (number 0). */
bool krc_commit_parse_name(struct krc_commit_object *commit, struct krc_storage *storage,
                           const char *name);

/* Replace the commit by another one of its partition.  KRC_E_CORRUPT, KRC_E_UNSUPPORTED. */
int krc_commit_read(struct krc_commit_object *commit, int64_t number,
                    krc_error *error) KRC_MUST_USE;
int krc_commit_read_newest(struct krc_commit_object *commit, krc_error *error) KRC_MUST_USE;

/* Creates it under the next number.  KRC_E_FENCED: another owner has.  After any other error, it may
 * still appear. */
enum krc_files_state { KRC_FILES_UPLOADED, KRC_FILES_PUBLISHED };
int krc_commit_append(struct krc_commit_object *commit, enum krc_files_state files,
                      krc_error *error) KRC_MUST_USE;

/* Begins an item of `files`; its receipt and a "}" follow. */
void krc_commit_begin_file(struct krc_strbuf *files, const struct krc_stored_file *row);

/* The array of the files, each of which is a receipt and a valid row.  Free it also after an error. */
int krc_commit_files(const struct krc_commit_object *commit, struct krc_json **files,
                     krc_error *error) KRC_MUST_USE;
struct krc_stored_file krc_commit_row(const struct krc_commit_object *commit,
                                      const struct krc_json *file);

/* Of all its partition's files, the one that begins last; else "", and an offset of -1. */
int krc_commit_newest_file(const struct krc_commit_object *commit, struct krc_stored_sink *at,
                           char name[KRC_FILE_NAME_MAX], krc_error *error) KRC_MUST_USE;

/* Replaces the partition's rows in the store.  `cluster_id` gets that of their source, or "". */
int krc_commit_restore(const struct krc_commit_object *commit, struct krc_store *store,
                       const char *group, char cluster_id[256], krc_error *error) KRC_MUST_USE;

/* ---- The settings ---------------------------------------------------------------------------- */

/* Replaces the store's, and returns their version.
 * KRC_E_UNSUPPORTED: a later krc has written them.  KRC_E_CORRUPT. */
int krc_settings_parse(struct krc_store *store, struct krc_bytes text,
                       krc_error *error) KRC_MUST_USE;

/* The same from a storage.  0: there are none. */
int krc_settings_read(struct krc_storage *storage, struct krc_store *store,
                      krc_error *error) KRC_MUST_USE;

/* Copies them from the store, and returns as krc_storage_ops.put does. */
int krc_settings_write(struct krc_storage *storage, struct krc_store *store,
                       enum krc_put_condition condition, krc_error *error) KRC_MUST_USE;

/* ---- The columns of decoded values, by krc_stored_file.schema -------------------------------- */

/* `columns` gets a NUL after its length.  KRC_E_CORRUPT: the object is missing or damaged. */
int krc_columns_read(struct krc_storage *storage, struct krc_checksum id,
                     struct krc_buffer *columns, krc_error *error) KRC_MUST_USE;
int krc_columns_write(struct krc_storage *storage, const char *columns,
                      krc_error *error) KRC_MUST_USE;

#endif
