/*
 * Searches a copy of a log for the offset that corresponds to a committed offset.
 */
#ifndef KRC_MIGRATE_MATCH_SEARCH_H
#define KRC_MIGRATE_MATCH_SEARCH_H

#include "migrate/match/match.h"
#include "migrate/match/log.h"

struct krc_search {
    struct krc_migrate_log *from, *to;
    int64_t committed;
    int64_t slack_ms; /* how far timestamps may go back within a log */
    bool timed;       /* copies have the original timestamps */
    /* Sampling in reverse: `from` is the copy, so its timestamps may differ from those of `to`. */
    bool is_back;

    /* krc_search_run fills the remaining fields. */
    struct krc_window window;
    struct krc_match match;
    int64_t scan_start;  /* where reading the copy began */
    int64_t first_seen;  /* the offset of the first record read from the copy; -1: none */
    bool was_appended;   /* the copy has timestamps of its own */
    int64_t early, late; /* the range of the window's timestamps */

    int64_t late_in_a_row; /* consecutive records for which krc_search_is_late was true */
    /* The original log must be read at least up to this offset. */
    int64_t count_until;
};

/* Searches with up to `most` records on either side of the committed offset. Call
 * krc_search_free whatever it returns. */
int krc_search_run(struct krc_search *search, size_t most, krc_error *error) KRC_MUST_USE;
void krc_search_free(struct krc_search *search);

/* Returns 1 if the record that determined the new offset occurs again later in the copy.  Call it
 * after the offset was found. */
int krc_search_finds_another(struct krc_search *search, krc_error *error) KRC_MUST_USE;

/* ---- For sample.c and audit.c ---------------------------------------------------------------- */

/* krc_search_fill reads the records around the committed offset into the window, without indexing
 * them.  It also calls krc_search_measure, which computes their range of timestamps. */
int krc_search_fill(struct krc_search *search, size_t most, krc_error *error) KRC_MUST_USE;
void krc_search_measure(struct krc_search *search);

/*
 * Finds the offset from which a log can have the window's records; with `slack_ms`, also the
 * records that followed them.
 */
int krc_search_find_start(const struct krc_search *search, struct krc_migrate_log *side,
                          int64_t slack_ms, int64_t *offset, krc_error *error) KRC_MUST_USE;

/* Whether a record's timestamp is more than `slack_ms` after the window's latest timestamp. */
bool krc_search_is_late(const struct krc_search *search, const struct krc_mark *mark);

/* Counts consecutive late records, and returns whether there are enough to stop reading. */
bool krc_search_is_past(struct krc_search *search, const struct krc_mark *mark);
bool krc_search_was_past(const struct krc_search *search);

/* ---------------------------------------------------------------------------------------------- */

/* Searches the original log for the copy's first record.  Sets `*side` to 1 if the original has
 * this content only at or above the committed offset, to -1 if only below it, and otherwise to 0.
 * Sets `*first` to the record's offset in the copy, or to -1 if the copy is empty. */
int krc_search_begin(struct krc_search *search, int *side, int64_t *first,
                     krc_error *error) KRC_MUST_USE;

#endif
