/* Decides whether a batch is delivered: under read_committed, only if its transaction committed. */
#include "txnfilter/batch_filter.h"

#include <stdio.h>

#include "base/bytes.h"

void krc_pass_gap(struct krc_item *item, int64_t to, const struct krc_gap_rule *rule,
                  const char *are, const char *where)
{
    krc_set_passed(item, to, krc_gap_fate(rule->verdict));
    if (rule->why != NULL)
        snprintf(item->why, sizeof item->why, "offsets %lld to %lld %s %.200s: %s",
                 (long long)item->from, (long long)to - 1, are, where, rule->why);
}

KRC_COLD int krc_pass_broken(const struct krc_filter *filter, struct krc_source *source,
                             struct krc_item *item, int rc, krc_error *error)
{
    filter->ops->explain(source, error);
    if (rc != KRC_E_CORRUPT || !filter->skip_corrupt)
        return rc;
    krc_set_passed(item, item->to, KRC_SKIPPED);
    snprintf(item->why, sizeof item->why, "%.500s", error->message);
    return KRC_ANSWERED;
}

static int pass_marker(const struct krc_filter *filter, struct krc_source *source,
                       struct krc_item *item, krc_error *error)
{
    int rc =
        krc_batch_control_type(item->batch.bytes, &item->batch.header, &item->control_type, error);
    if (rc < 0)
        return krc_pass_broken(filter, source, item, rc, error);
    krc_set_passed(item, item->to, KRC_CONTROL);
    return KRC_ANSWERED;
}

KRC_COLD static void pass_unknown(struct krc_item *item)
{
    krc_set_passed(item, item->to, KRC_SKIPPED);
    snprintf(item->why, sizeof item->why,
             "offsets %lld to %lld belong to a transaction of producer %lld whose outcome is "
             "unknown: the log before its next marker is corrupt or incomplete",
             (long long)item->from, (long long)item->to - 1,
             (long long)item->batch.header.producer_id);
}

int krc_judge_batch(const struct krc_filter *filter, struct krc_source *source, int64_t first,
                    struct krc_item *item, krc_error *error)
{
    const struct krc_batch_header *header = &item->batch.header;
    int fate = KRC_TXN_COMMITTED;
    if (first > item->from) {
        krc_item_begin(item, item->from);   /* the batch is shown again after the gap */
        item->epoch = header->leader_epoch; /* a gap gets the epoch of the batch after it */
        return filter->ops->gap(source, item, krc_least(first, item->until), error);
    }
    item->epoch = header->leader_epoch;
    if (header->control)
        return pass_marker(filter, source, item, error);
    if (header->transactional && !filter->read_uncommitted)
        KRC_TRY(fate = filter->ops->fate(source, header, error));
    switch ((enum krc_txn_fate)fate) {
    case KRC_TXN_COMMITTED:
        item->type = KRC_ITEM_RECORDS;
        break;
    case KRC_TXN_ABORTED:
        krc_set_passed(item, item->to, KRC_ABORTED);
        break;
    case KRC_TXN_UNDECIDED:
        krc_item_end(item); /* the transaction is still open */
        break;
    case KRC_TXN_UNKNOWN:
        pass_unknown(item);
    }
    return KRC_ANSWERED;
}
