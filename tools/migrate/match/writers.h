/*
 * Finds out who has written the records of a copy. foreign.h *trusts* a record if it may be the
 * copy of a record that the original log (FROM) has lost.  With no original to compare, producer
 * ids and the surrounding records decide.  A *writer* is a producer id, or the lack of one.
 *
 * - A writer of anchors (records that both logs have) is the copier, so all its records are copies.
 *   For batches without an id, this holds only if all known producers have ids.
 * - Another id belongs to an application's *producer* if it has written a foreign record, or if it
 *   follows a batch without an id while no anchor has an id.  All its records are foreign.
 * - Any other writer may be an earlier run of the copier.  It is *suspect* if writers alternate,
 *   which successive runs do not.  It is also suspect if it has an id while all anchors lack ids,
 *   or the reverse.
 * - Once a producer seems to have switched to the copy, every remaining trusted record is suspect,
 *   unless it is *counted*: FROM has lost exactly as many records at that point as the copy has
 *   trusted records.
 *
 * Ids prove nothing if the copier preserves them, or if the writers of the anchors alternate.
 */
#ifndef KRC_MIGRATE_MATCH_WRITERS_H
#define KRC_MIGRATE_MATCH_WRITERS_H

#include "base/index.h"
#include "migrate/match/content.h"

/* The producers that have written a copy's records.  A zeroed struct is empty. */
struct krc_writers {
    /* Maps a krc_mark.writer to its index in `list`. */
    struct krc_index indexes;
    struct krc_writer *list;
    size_t count;
    uint32_t last, last_copier;
    bool take_turns, copiers_take_turns;
    bool changes_ids, copier_has_id, copier_lacks_id, producer_lacks_id;
};

/* These functions add the copy's records in order: a record that both logs have, a presumed copy of
 * a lost record, and a record that only the copy has.  `original` is the record's producer in the
 * original log. */
int krc_writers_add_anchor(struct krc_writers *writers, uint32_t writer, uint32_t original,
                           krc_error *error) KRC_MUST_USE;
int krc_writers_add_trusted(struct krc_writers *writers, uint32_t writer, int64_t offset,
                            bool is_counted, krc_error *error) KRC_MUST_USE;
int krc_writers_add_foreign(struct krc_writers *writers, uint32_t writer,
                            krc_error *error) KRC_MUST_USE;

bool krc_writer_is_producer(const struct krc_writers *writers, uint32_t writer);

/* Returns whether a record that was assumed to be a copy has turned out to come from an
 * application's producer. */
bool krc_writers_expose_trusted(const struct krc_writers *writers);

/* Returns the offset of the first presumed copy that an application may have written instead, or
 * INT64_MAX. */
int64_t krc_writers_first_suspect(const struct krc_writers *writers, bool has_moved);

void krc_writers_free(struct krc_writers *writers);

#endif
