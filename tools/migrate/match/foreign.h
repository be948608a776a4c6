/*
 * Finds the *foreign* records before a place in the copy: those that FROM has never had, such as
 * the records of a producer that has moved before the group.  Nobody has read them.
 *
 * A record of the copy is an *anchor* if FROM delivers it, and is ignored if FROM has aborted it.
 * The others form runs between anchors, and may be copies of records that FROM has lost to
 * retention or compaction.  They are foreign
 *
 *   - if FROM has lost no offset between the same anchors, or fewer than the run has records;
 *   - if their timestamps are too late for a record before the next anchor;
 *   - if their producer id is not a copier's.
 *
 * A record that stands in the place of one of FROM's, with its timestamp, is a copy that the copier
 * has changed, for example by masking a field.
 *
 * The rest are *trusted*.  writers.h judges the ids, and says when that trust is in doubt: above
 * all when a producer seems to have moved.  The signs of that are a foreign record before an
 * anchor, or only a few anchors after a trusted record; and a trusted record that breaks FROM's
 * order of time.
 *
 * Records that are older than all of a whole log are only a doubt: FROM may itself be a copy that
 * began after them.
 *
 * Foreign records shift the copy's offsets.  So a long stretch is not read if both of its ends have
 * the same shift.
 */
#ifndef KRC_MIGRATE_MATCH_FOREIGN_H
#define KRC_MIGRATE_MATCH_FOREIGN_H

#include "migrate/match/search.h"

struct krc_passed {
    int64_t count;                /* at least */
    int64_t first;                /* no foreign record is before this offset; only if `count` > 0 */
    enum krc_foreign_doubt doubt; /* why there may be more */
    bool trusts;                  /* others are taken for copies of lost records */
    int64_t suspect;              /* 1 + the first offset of those that may be foreign; 0: none */
};

/*
 * Finds the foreign records.  Call it after krc_search_run.  What is read also serves the
 * partition's later groups.
 */
int krc_foreign_find(const struct krc_search *search, const struct krc_migration *found,
                     struct krc_passed *passed, krc_error *error) KRC_MUST_USE;

/* How many offsets before the place are compared on each side. */
int64_t krc_foreign_reach(const struct krc_migrate_options *options);

#endif
