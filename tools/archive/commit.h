/*
 * The commit objects of a partition.  docs/internals/archives.md has their format and the protocol.
 */
#ifndef KRC_ARCHIVE_COMMIT_H
#define KRC_ARCHIVE_COMMIT_H

#include "archive/file_names.h"
#include "archive/sealed.h"
#include "archive/summary.h"
#include "store_tables/sinks.h"

#define KRC_SETTINGS_OBJECT "_krc/settings"
#define KRC_SCHEMAS "_krc/schemas/"
#define KRC_COMMITS "_krc/commits/"

/* What all commits of a journal have in common. */
struct krc_journal_origin {
    /* The id of the journal's first writer, which distinguishes the journal from an earlier journal
     * that was deleted.  It is "" if unknown. */
    char id[17];
    /*
     * The journal's first commit with a summary; 0: none yet.  The writers of earlier commits would
     * not notice a freed number, so krc deletes no commit up to this one.
     */
    int64_t summarised_from;
};

struct krc_commit_object {
    struct krc_storage *storage;
    char topic[256];
    int32_t partition;
    /* The format version with which the next commit is written. */
    int version;
    /* The commit's sequence number, starting at 1.  It is 0 if the partition has no commit yet. */
    int64_t number;
    /* The number of the newest commit whose files all had their final names when this commit was
     * written.  It may be this commit's own number. */
    int64_t published;
    char owner[17];
    struct krc_journal_origin origin;
    struct krc_summary summary;
    /* The writer's settings, which are copied into each commit.  May be NULL. */
    const struct krc_strbuf *settings;
    /* JSON text: the items of the array of files, and the members of the state object. */
    struct krc_strbuf files, state;
    /* The content of the small file that the commit embeds (archive/carried.h), or empty if it
     * embeds no file. */
    struct krc_buffer content;
};

struct krc_commit_object krc_no_commit(struct krc_storage *storage, const char *topic,
                                       int32_t partition);
void krc_commit_free(struct krc_commit_object *commit);

/* Returns the name of a commit object, or for the number 0, of the commits' directory. */
struct krc_object_name krc_commit_name(const char *topic, int32_t partition, int64_t number);

/* Sets partition and number from the name of a commit object, or of their directory (number 0). */
bool krc_commit_parse_name(struct krc_commit_object *commit, struct krc_storage *storage,
                           const char *name);

/*
 * These replace `commit` with another commit of its partition: the last that exists up to `number`,
 * or the newest.  They may fail with KRC_E_CORRUPT or KRC_E_UNSUPPORTED.
 */
int krc_commit_read(struct krc_commit_object *commit, int64_t number,
                    krc_error *error) KRC_MUST_USE;
int krc_commit_read_newest(struct krc_commit_object *commit, krc_error *error) KRC_MUST_USE;

/*
 * Writes the commit under the next number.  KRC_E_FENCED: another owner has taken that number.
 * After any other error, the commit may still appear.
 */
enum krc_files_state { KRC_FILES_UPLOADED, KRC_FILES_PUBLISHED };
int krc_commit_append(struct krc_commit_object *commit, enum krc_files_state files,
                      krc_error *error) KRC_MUST_USE;

/*
 * Checks that the commit is the newest.  Its owner must check before acting on it, because its
 * number may have been free only because an old commit was deleted.  KRC_E_FENCED: a later commit
 * exists, which may be a copy of this commit.
 */
int krc_commit_require_newest(const struct krc_commit_object *commit,
                              krc_error *error) KRC_MUST_USE;

/* Moves the files of a published commit into the summary, to prepare the next commit. */
int krc_commit_summarise(struct krc_commit_object *commit, krc_error *error) KRC_MUST_USE;

/* Begins a file's JSON object in `files`.  The caller appends the file's upload receipt and the
 * closing "}". */
void krc_commit_begin_file(struct krc_strbuf *files, const struct krc_stored_file *row);

/*
 * Parses the commit's array of files, each of which is a receipt and a valid row.  Free the array
 * even after an error.
 */
int krc_commit_files(const struct krc_commit_object *commit, struct krc_json **files,
                     krc_error *error) KRC_MUST_USE;
struct krc_stored_file krc_commit_row(const struct krc_commit_object *commit,
                                      const struct krc_json *file);

/* Finds the partition's file with the latest start.  If the partition has no files, sets `name` to
 * "" and the offset to -1. */
int krc_commit_newest_file(const struct krc_commit_object *commit, struct krc_stored_sink *at,
                           char name[KRC_FILE_NAME_MAX], krc_error *error) KRC_MUST_USE;

/* The end offset and the record count that a history had reached at a commit.  A field is -1 if the
 * commit does not record it. */
struct krc_commit_progress {
    int64_t end, records;
};
int krc_commit_progress_of(const struct krc_commit_object *commit, int32_t history,
                           struct krc_commit_progress *progress, krc_error *error) KRC_MUST_USE;

/* Replaces the partition's rows in the store with the state in the commit.  Sets `cluster_id` to
 * the id of the source cluster, or to "" if it is unknown. */
int krc_commit_restore(const struct krc_commit_object *commit, struct krc_store *store,
                       const char *group, char cluster_id[256], krc_error *error) KRC_MUST_USE;

/* ---- The settings ---------------------------------------------------------------------------- */

/* Whether a local directory is the copy of a bucket: 1 or 0. */
int krc_has_journals(const char *directory, krc_error *error);

/*
 * Replaces the store's settings with those in the storage.  Returns their version, or 0 if the
 * storage has no settings.  If the settings object is gone, a commit's copy is used.
 */
int krc_settings_read(struct krc_storage *storage, struct krc_store *store,
                      krc_error *error) KRC_MUST_USE;

/* ---- The columns of decoded values, by krc_stored_file.schema -------------------------------- */

/*
 * Reads the text of the columns, and adds a NUL after its length.  KRC_E_CORRUPT: the object is
 * missing or damaged.
 */
int krc_columns_read(struct krc_storage *storage, struct krc_checksum id,
                     struct krc_buffer *columns, krc_error *error) KRC_MUST_USE;
int krc_columns_write(struct krc_storage *storage, const char *columns,
                      krc_error *error) KRC_MUST_USE;

#endif
