/*
 * Finds out who has written a copy.  foreign.h *trusts* a record if FROM has lost an offset of
 * which it may be the copy.  The original cannot be compared any more, so producer ids and the
 * other records decide.
 *
 *   - The copier's writers are those of the anchors.  What they have written is a copy.  A batch
 *     without an id shows that only if all known producers have ids.
 *   - Another id is a *producer's* if it has a foreign record, or follows a batch without an id
 *     while no anchor has one.  All its records are foreign.
 *   - Any other may be an earlier run of the copier.  It is *suspect* if writers take turns, which
 *     those runs do not, or if no anchor is like it in having or lacking an id.
 *   - Once a producer seems to have moved, every trusted record that is left is suspect, unless
 *     it is *counted*: FROM has lost exactly as many records there.
 *
 * Ids say nothing if the copy keeps them, or if the anchors' writers take turns.
 */
#ifndef KRC_MIGRATE_MATCH_WRITERS_H
#define KRC_MIGRATE_MATCH_WRITERS_H

#include "base/index.h"
#include "migrate/match/content.h"

/* All zero: no record was added. */
struct krc_writers {
    struct krc_index indexes; /* by krc_mark.writer */
    struct krc_writer *list;
    size_t count;
    uint32_t last, last_copier;
    bool take_turns, copiers_take_turns;
    bool changes_ids, copier_has_id, copier_lacks_id, producer_lacks_id;
};

/* These add the copy's records in their order.  `original`: the anchor's writer in FROM. */
int krc_writers_add_anchor(struct krc_writers *writers, uint32_t writer, uint32_t original,
                           krc_error *error) KRC_MUST_USE;
int krc_writers_add_trusted(struct krc_writers *writers, uint32_t writer, int64_t offset,
                            bool is_counted, krc_error *error) KRC_MUST_USE;
int krc_writers_add_foreign(struct krc_writers *writers, uint32_t writer,
                            krc_error *error) KRC_MUST_USE;

bool krc_writer_is_producer(const struct krc_writers *writers, uint32_t writer);

/* Whether a trusted record has turned out to be a producer's. */
bool krc_writers_expose_trusted(const struct krc_writers *writers);

/* The offset of the first suspect record; INT64_MAX: none. */
int64_t krc_writers_first_suspect(const struct krc_writers *writers, bool has_moved);

void krc_writers_free(struct krc_writers *writers);

#endif
