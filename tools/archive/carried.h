/*
 * Embeds small files in commits.  A commit of version 3 may *carry* its only file, if the file is
 * small.  The file counts as published from the start, and one plain write then creates its object.
 * A writer creates that object before it appends the next commit, so only the newest commit may
 * still lack its object.
 */
#ifndef KRC_ARCHIVE_CARRIED_H
#define KRC_ARCHIVE_CARRIED_H

#include "archive/commit.h"

enum { KRC_CARRIED_MAX = 64 << 10 };

/* Embeds a small file's content in the commit.  This completes the only entry of `commit->files`,
 * which krc_commit_begin_file has begun. */
int krc_carry(struct krc_commit_object *commit, const char *name, struct krc_bytes content,
              krc_error *error) KRC_MUST_USE;

enum krc_carried_state {
    /* The embedded file also exists as an object, or the commit embeds no file. */
    KRC_CARRIED_SETTLED,
    KRC_CARRIED_EXPIRED,
    KRC_CARRIED_DUE,
};
/* Checks whether the file that a commit embeds still has to be written as an object, and returns an
 * enum krc_carried_state.  No request is made if the listing `known`, which may be NULL, has the
 * file. */
int krc_carried_state(const struct krc_commit_object *commit, const struct krc_listing *known,
                      krc_error *error) KRC_MUST_USE;

/* If the commit embeds the file that `row` describes, copies the file into the empty buffer
 * `content`, and returns 1. */
int krc_carried_read(const struct krc_commit_object *commit, const struct krc_stored_file *row,
                     struct krc_buffer *content, krc_error *error) KRC_MUST_USE;

/* Writes an embedded file as an object of its own.  Fails with KRC_E_MISMATCH if a different file
 * has the same name. */
int krc_carried_put(struct krc_storage *storage, const struct krc_stored_file *row,
                    const struct krc_buffer *content, krc_error *error) KRC_MUST_USE;

/* Reads the carried file and creates its object.  KRC_E_FENCED: the commit is not the newest. */
int krc_carried_publish(const struct krc_commit_object *commit, krc_error *error) KRC_MUST_USE;

/* Reads the newest commit whose files have all become objects. */
int krc_commit_read_published(struct krc_commit_object *commit, krc_error *error) KRC_MUST_USE;

#endif
