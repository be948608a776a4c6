/*
 * The window: the contents of the records around a committed offset, to be found on the other side,
 * and how often each occurs.
 */
#ifndef KRC_MIGRATE_MATCH_WINDOW_H
#define KRC_MIGRATE_MATCH_WINDOW_H

#include "migrate/match/content.h"

/* Counts the records that have the same content. */
struct krc_slot {
    struct krc_content content;
    /* The index in the window of the first record with this content. */
    size_t index;
    /* How many records with this content were counted below the committed offset (`done`), and
     * from it on (`left`). */
    int64_t done, left;
    int64_t left_here; /* how many of the `left` records are in the window */
    /* A record with this content was found in the other log. */
    bool met;
};

/*
 * Records in the order they are delivered: the last ones below the committed offset, and from
 * `split` on the first ones at or above it.
 */
struct krc_window {
    /* The records' digests, in the form in which they are compared. */
    struct krc_mark *marks;
    size_t count, split;
    /* The maximum number of records on each side of `split`. */
    size_t most;
    size_t next; /* while the part before the split is filled as a ring: the next index */
    struct krc_slot *slots; /* sorted by content */
    size_t slot_count;
    uint64_t filter[64]; /* a Bloom filter of the slots, because most lookups find nothing */
    bool begins, ends;   /* the window reaches the start of the log, and its end */
};

int krc_window_init(struct krc_window *window, size_t most, krc_error *error) KRC_MUST_USE;
void krc_window_free(struct krc_window *window);

/* Adds a record below the committed offset; drops the oldest if there are too many. */
void krc_window_add_done(struct krc_window *window, const struct krc_mark *mark);
/* Ends the part below the committed offset, and puts its ring in order. */
void krc_window_unroll(struct krc_window *window);

/* Adds a record from the committed offset on; false: there are enough. */
bool krc_window_add_left(struct krc_window *window, const struct krc_mark *mark);

/* Builds one slot for each distinct content.  Call it after the last record was added.  The caller
 * then counts each record that has a slot, including the window's own records. */
int krc_window_index(struct krc_window *window, krc_error *error) KRC_MUST_USE;
struct krc_slot *krc_window_find(const struct krc_window *window,
                                 const struct krc_content *content);

/* Whether there is a record at or after the committed offset. */
static inline bool krc_window_has_record(const struct krc_window *window)
{
    return window->split < window->count;
}

/* Whether only one record has this content. */
static inline bool krc_slot_is_unique(const struct krc_slot *slot)
{
    return slot->done + slot->left == 1;
}

#endif
