/*
 * Finds, record by record, where a group continues in a copy of the log that it has read.  In this
 * module, FROM is the original log, and the *place* is the offset in the copy at which the group
 * continues.
 *
 * The rule: no record of the copy that FROM would still deliver is before the place that is found;
 * in doubt, an earlier place is used. This rests on one fact: whatever copies a log reads it in
 * order, so of two copied records the first copy of the earlier one precedes the first copy of the
 * later one. Records may be missing from the copy (retention, compaction, not copied yet) or be
 * copied again (a copier that went back), and there may be others in between.
 *
 *   - A record of FROM is unique if no other one has its content. Its first copy is the first
 *     record of the copy with that content. So all that is still to be read is after the first
 *     copy of a processed unique record; and if the next record to be read is unique, its first
 *     copy is the place, exactly.
 *   - If it is not unique, the sequence between two unique records decides, one processed and one
 *     not: if the copy has the same contents there, one by one, none is missing or repeated. The
 *     start and the end of FROM count as unique records.
 *   - Otherwise the place is after the last processed unique record. Without one, it is the first
 *     record whose content an unprocessed record of the window has. That content must not occur
 *     after the window: the match could be a copy of that record, and skip what is in between.
 *   - If an unprocessed record is before all that, the order differs, and the place is there.
 *
 * A copy that has second copies whose first ones are gone has another order, too. Then the rule
 * holds for the copies that count: of each record, one is at the place or after it.
 *
 * What cannot be detected: within a sequence of records that are equal in everything, also their
 * timestamps, one is missing from the copy and another is there twice.
 */
#ifndef KRC_MIGRATE_MATCH_MATCH_H
#define KRC_MIGRATE_MATCH_MATCH_H

#include "migrate/match/window.h"

enum { KRC_NEIGHBOURS = 8 };

struct krc_match {
    struct krc_window *window;
    int64_t seen;     /* records of the copy */
    bool has_matched; /* at least one has a content of the window */

    size_t expected;   /* the next mark if the copy continues like FROM; or none */
    bool follows_none; /* the last record had no content of the window, or is the first */
    int64_t candidate; /* the place, if the present sequence agrees to its end; -1 */
    int candidate_before;

    int64_t after_processed; /* after the last processed unique record; -1 */
    size_t processed_index;
    int64_t first;        /* since then, the first with the content of an unprocessed one; -1 */
    bool is_first_closed; /* that content does not occur after the window */
    int64_t stray;        /* the first record with a content of unprocessed ones only; -1 */
    int64_t met;          /* an unprocessed unique record after the first one; -1 */

    int64_t found;     /* the place, exactly; -1 */
    bool is_unique;    /* the record at the committed offset is unique */
    int before, after; /* neighbours that agree, up to KRC_NEIGHBOURS */

    struct krc_content last[KRC_NEIGHBOURS + 1]; /* a ring of the last records */
};

void krc_match_init(struct krc_match *match, struct krc_window *window);

/* Compares the next record of the copy; true: more are needed. */
bool krc_match_next(struct krc_match *match, const struct krc_content *content, int64_t offset);

/* Ends the comparison, when the copy has no more records. */
void krc_match_end(struct krc_match *match);

#endif
