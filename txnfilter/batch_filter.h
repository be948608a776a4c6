/*
 * Judges the batch that a source shows, in the same way for all sources.  A transaction's fate comes
 * through krc_filter_ops: from txn_fates.h for a cluster, and from lookahead.h for files.
 */
#ifndef KRC_TXNFILTER_BATCH_FILTER_H
#define KRC_TXNFILTER_BATCH_FILTER_H

#include "txnfilter/item.h"
#include "txnfilter/markers.h"

/* The operations that differ between clusters, log directories and archives.  `gap` returns
 * KRC_ANSWERED, KRC_NOT_YET or an error. */
struct krc_source;
struct krc_filter_ops {
    /* Offsets from item->from to `to` are missing: decides why, and makes the item PASSED. */
    int (*gap)(struct krc_source *source, struct krc_item *item, int64_t to, krc_error *error);

    /* Returns the enum krc_txn_fate of this batch's transaction, or an error. */
    int (*fate)(struct krc_source *source, const struct krc_batch_header *header, krc_error *error);

    /* Adds the location of the current batch to an error. */
    void (*explain)(struct krc_source *source, krc_error *error);
};

struct krc_filter {
    const struct krc_filter_ops *ops;
    bool read_uncommitted, skip_corrupt;
};

/*
 * Judges a SHOWN item whose batch has the offsets [first, item->to).  The item becomes RECORDS if
 * the batch is committed, and END if its transaction is still open.  It becomes PASSED if the batch is
 * a marker or aborted, or if damage hides its fate.  If a gap comes first, the item is that gap, and has
 * no batch.  Returns KRC_ANSWERED, KRC_NOT_YET or an error.  The same batch may be judged again.
 */
int krc_judge_batch(const struct krc_filter *filter, struct krc_source *source, int64_t first,
                    struct krc_item *item, krc_error *error) KRC_MUST_USE;

/* Handles the error `rc` of the item's batch: skips the batch if corruption may be skipped, or fails. */
int krc_pass_broken(const struct krc_filter *filter, struct krc_source *source,
                    struct krc_item *item, int rc, krc_error *error) KRC_MUST_USE;

/* Makes `item` pass the missing offsets up to `to`, as the rule says.  The item's message has the
 * form "offsets 5 to 9 `are` `where`: why". */
void krc_pass_gap(struct krc_item *item, int64_t to, const struct krc_gap_rule *rule,
                  const char *are, const char *where);

#endif
