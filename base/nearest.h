/*
 * Finds the known name that is most similar to a misspelled one.
 */
#ifndef KRC_BASE_NEAREST_H
#define KRC_BASE_NEAREST_H

#include <stdbool.h>
#include <stddef.h>

struct krc_nearest {
    const char *to;   /* the misspelled name */
    const char *name; /* the most similar known name so far, or NULL */
    size_t len, distance;
};

struct krc_nearest krc_nearest(const char *to);

/* Compares a known name with the misspelled name, and keeps it if it is the best match so far.  In
 * a tie, the earlier name wins.  `name` must outlive the search. */
void krc_nearest_consider(struct krc_nearest *nearest, const char *name, size_t len);

/* Returns whether the best match is similar enough to suggest: the name has at least three
 * characters, and at most one character in three differs. */
bool krc_nearest_is_near(const struct krc_nearest *nearest);

#endif
