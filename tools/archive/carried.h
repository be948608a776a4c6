/*
 * A commit of version 3 may *carry* its only file, if that is small.  It counts as published from the
 * start, and one plain write then creates the object.  Whoever appends the next commit sees to that
 * first, so only the newest commit may still lack its object.
 */
#ifndef KRC_ARCHIVE_CARRIED_H
#define KRC_ARCHIVE_CARRIED_H

#include "archive/commit.h"

enum { KRC_CARRIED_MAX = 64 << 10 };

/* Completes the commit's only item of `files`, which krc_commit_begin_file has begun. */
int krc_carry(struct krc_commit_object *commit, const char *name, struct krc_bytes content,
              krc_error *error) KRC_MUST_USE;

enum krc_carried_state {
    KRC_CARRIED_SETTLED, /* the object exists, or the commit carries nothing */
    KRC_CARRIED_EXPIRED,
    KRC_CARRIED_DUE,
};
/* Returns that.  A name among `known`, which may be NULL, costs no request. */
int krc_carried_state(const struct krc_commit_object *commit, const struct krc_listing *known,
                      krc_error *error) KRC_MUST_USE;

/* 1: the commit carries the file of this row, and the empty `content` has got its bytes. */
int krc_carried_read(const struct krc_commit_object *commit, const struct krc_stored_file *row,
                     struct krc_buffer *content, krc_error *error) KRC_MUST_USE;

/* Creates the object from those bytes.  KRC_E_MISMATCH: another file has the name. */
int krc_carried_put(struct krc_storage *storage, const struct krc_stored_file *row,
                    const struct krc_buffer *content, krc_error *error) KRC_MUST_USE;

/* Does both, if the commit is the newest.  KRC_E_FENCED: it is not. */
int krc_carried_publish(const struct krc_commit_object *commit, krc_error *error) KRC_MUST_USE;

/* Reads the newest commit whose files have all become objects. */
int krc_commit_read_published(struct krc_commit_object *commit, krc_error *error) KRC_MUST_USE;

#endif
