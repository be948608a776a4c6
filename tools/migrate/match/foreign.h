/*
 * Finds the *foreign* records before the offset at which a group continues in the copy.  These are
 * records that the original log (FROM) has never had, such as those of a producer that switched to
 * the copy before the group did.  Nobody has read them.
 *
 * A record of the copy is an *anchor* if FROM delivers it too, and is ignored if FROM has aborted
 * it.  The other records form runs between anchors, and may be copies of records that FROM has lost
 * to retention or compaction.  They are foreign
 *
 * - if FROM has lost fewer offsets between the same anchors than the run has records;
 * - if their timestamps are too late for a record before the next anchor; or
 * - if their producer id is not a copier's.
 *
 * A record with the position and the timestamp of a record of FROM is not foreign: the copier has
 * changed it, for example by masking a field.
 *
 * The remaining records are *trusted*: they are assumed to be copies of lost records. writers.h
 * judges the producer ids, and says when that assumption is in doubt, above all when a producer
 * seems to have switched to the copy.  The signs of a switch are a foreign record before an anchor,
 * a foreign record only a few anchors after a trusted record, and a trusted record whose timestamp
 * is out of order although FROM's are in order.
 *
 * If FROM has lost nothing at its start, records that are older than all of FROM only raise a
 * doubt: FROM may itself be a copy that began after them.
 *
 * Foreign records shift the copy's offsets against FROM's.  So a long range is not read if the
 * shift is the same at both of its ends.
 */
#ifndef KRC_MIGRATE_MATCH_FOREIGN_H
#define KRC_MIGRATE_MATCH_FOREIGN_H

#include "migrate/match/search.h"

struct krc_passed {
    /* A lower bound on the records that only the copy has, and that the group would skip. */
    int64_t count;
    /* The copy has no records of its own before this offset.  The field is valid only if `count` >
     * 0. */
    int64_t first;
    enum krc_foreign_doubt doubt; /* why there may be more foreign records than `count` */
    /* some skipped records are assumed to be copies of records that the original log has lost */
    bool trusts;
    /* 1 + the offset of the first record that is assumed to be a copy but may exist only in the
     * copy, or 0. */
    int64_t suspect;
};

/* Finds the records before the group's new offset that only the copy has.  Call it after
 * krc_search_run.  What is read also serves the partition's later groups. */
int krc_foreign_find(const struct krc_search *search, const struct krc_migration *found,
                     struct krc_passed *passed, krc_error *error) KRC_MUST_USE;

/* How many offsets before the group's position are compared on each side. */
int64_t krc_foreign_reach(const struct krc_migrate_options *options);

#endif
