/*
 * Finds, record by record, where a group continues in a copy of the log that it has read.  In this
 * module, FROM is the original log, and the *place* is the offset in the copy at which the group
 * continues.  Records below the committed offset are *processed*, and the others are *unread*.
 *
 * The rule: no copy of an unread record is before the place.  In doubt, an earlier place is used.
 *
 * This rests on one fact: a copier reads a log in order.  So if record A precedes record B in FROM,
 * the first copy of A precedes the first copy of B.  The copy may still lack records (retention,
 * compaction, not copied yet), repeat them (a copier that went back), or have others in between.
 *
 * - A record of FROM is *unique* if no other record has its content.  Its first copy is the first
 *   record of the copy with that content.  So all unread records come after the first copy of a
 *   processed unique record.  If the first unread record is unique, its first copy is the exact
 *   place.
 * - If the first unread record is not unique, the records between a processed unique record and an
 *   unread unique record decide.  If the copy has the same sequence of contents between those two,
 *   no record is missing or repeated, so the place is exact.  The start and the end of FROM count
 *   as unique records.
 * - Otherwise the place is after the last processed unique record.  If there is no such record, the
 *   place is the first record of the copy that equals an unread record of the window (window.h).
 *   FROM must not have that content again after the window: the match could be a copy of that later
 *   record, and the group would skip the records in between.
 * - If the copy has an unread record before the place that these steps find, its order differs from
 *   FROM's, and the place moves back to that record.
 *
 * The order also differs if the copy has lost the first copies of records that it repeats.  The
 * rule then holds in a weaker form: each unread record has at least one copy at or after the place.
 *
 * One case cannot be detected: in a sequence of records that are identical, even in their
 * timestamps, the copy lacks one record and has another twice.
 */
#ifndef KRC_MIGRATE_MATCH_MATCH_H
#define KRC_MIGRATE_MATCH_MATCH_H

#include "migrate/match/window.h"

enum { KRC_NEIGHBOURS = 8 };

struct krc_match {
    struct krc_window *window;
    int64_t seen;     /* how many records of the copy were compared */
    bool has_matched; /* some record of the copy equals a record of the window */

    /* The index in the window of the record that the copy should have next; SIZE_MAX: none. */
    size_t expected;
    /* The previous record of the copy is not in the window, or there was no previous record. */
    bool follows_none;
    /* The group's offset in the copy, provided that the current sequence of records matches to its
     * end; or -1. */
    int64_t candidate;
    int candidate_before;

    /* The offset after the copy of the last processed unique record; -1: none. */
    int64_t after_processed;
    size_t processed_index;
    /* The first offset from `after_processed` on whose record equals an unread record; -1: none. */
    int64_t first;
    /* The original log does not have the content at `first` again after the window */
    bool is_first_closed;
    /* The first offset whose record equals unread records, and no processed record; -1: none. */
    int64_t stray;
    /* The offset of the copy of a unique record that follows the first unread record; -1: none. */
    int64_t met;

    /* The exact offset in the copy at which the group continues, or -1 if it was not found. */
    int64_t found;
    /* The offset was found by a record with unique content: the first unread record or, at the end
     * of the original log, the last processed record. */
    bool is_unique;
    /* How many records match before and after the offset that was found, up to KRC_NEIGHBOURS. */
    int before, after;

    struct krc_content last[KRC_NEIGHBOURS + 1]; /* a ring of the last records */
};

void krc_match_init(struct krc_match *match, struct krc_window *window);

/* Compares the next record of the copy; true: more are needed. */
bool krc_match_next(struct krc_match *match, const struct krc_content *content, int64_t offset);

/* Ends the comparison, when the copy has no more records. */
void krc_match_end(struct krc_match *match);

#endif
