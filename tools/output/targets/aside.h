/*
 * Moves files aside in a replay's directory, and later compares or removes them.
 */
#ifndef KRC_OUTPUT_TARGETS_ASIDE_H
#define KRC_OUTPUT_TARGETS_ASIDE_H

#include "archive/storage.h"

/* Durably gives the file, or a copy, a new name.  1: done; 0: it is behind a symbolic link, where krc
 * changes nothing. */
int krc_set_aside(struct krc_storage *directory, const char *name, const char *new_name,
                  bool copies, krc_error *error) KRC_MUST_USE;

/*
 * Whether the bytes of `aside` from `at` on equal the bytes of `other`, until either file ends: 1
 * or 0.
 */
int krc_aside_continues_as(struct krc_storage *directory, const struct krc_entry *aside, int64_t at,
                           const struct krc_entry *other, krc_error *error) KRC_MUST_USE;

/* Removes a file, and the directories that this empties. */
int krc_drop_aside(struct krc_storage *directory, const char *name, krc_error *error) KRC_MUST_USE;

#endif
