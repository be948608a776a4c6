/*
 * Completes the uploads of a commit.  A file that does not become an object is *missing*.
 */
#ifndef KRC_OUTPUT_JOURNAL_MISSING_H
#define KRC_OUTPUT_JOURNAL_MISSING_H

#include "archive/commit.h"

/* The values of s3.missing.files. */
enum { KRC_MISSING_FAIL, KRC_MISSING_REREAD, KRC_MISSING_SKIP };

struct krc_missing_file {
    const struct krc_json *receipt;
    enum krc_publication fate;
    struct krc_stored_file row;
    int64_t next_offset; /* where the commit's next file begins; INT64_MAX: there is no next file */
    bool is_replaced;    /* a new upload replaces the file */
    int64_t lost;        /* if the file is not replaced: how many records are lost */
};

struct krc_missing_files {
    struct krc_json *all;           /* the commit's files */
    struct krc_missing_file *files; /* in the order of `all` */
    size_t count;
};

/* Publishes a commit's files, in a background task.  Free `missing` even after an error. */
int krc_complete_files(const struct krc_commit_object *commit, struct krc_missing_files *missing,
                       krc_error *error) KRC_MUST_USE;
void krc_missing_free(struct krc_missing_files *missing);

/*
 * Fails with KRC_E_CORRUPT if a file may have been published, and s3.missing.files does not say
 * what to do.
 */
int krc_missing_check(const struct krc_commit_object *commit,
                      const struct krc_missing_files *missing, int64_t policy,
                      krc_error *error) KRC_MUST_USE;

/* Returns the error which says that this run cannot write the missing files again, and that the next
 * replay of the partition will do so. */
int krc_missing_defer(const struct krc_commit_object *commit,
                      const struct krc_missing_files *missing, krc_error *error) KRC_MUST_USE;

/*
 * Replaces `files` with the commit's files, and marks the damaged files.  If the server drops such
 * an upload, the next owner still knows that it was never published.
 */
int krc_missing_mark_damaged(const struct krc_missing_files *missing, struct krc_strbuf *files,
                             krc_error *error) KRC_MUST_USE;

/* Copies the commit's files that are not replaced, and marks the missing ones as lost. */
void krc_missing_keep_others(const struct krc_missing_files *missing, struct krc_strbuf *files);

#endif
