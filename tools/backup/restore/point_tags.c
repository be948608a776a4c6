/*
 * Reads and removes the hash of a restore point (the tag) that transaction timeouts encode.
 *
 * Each fence of a restore sets the tag, so only reading and removing it need requests.
 */
#include "backup/restore/point_tags.h"

#include "backup/restore/send_rate.h"
#include "backup/restore/transaction.h"

/* Returns the tag that the responses have, as krc_restore_read_tag. */
static int call_transactional_ids(krc_restore *r,
                                  bool (*selects)(const struct krc_restore_topic *t),
                                  void (*start)(struct krc_restore_txn *txn))
{
    struct krc_restore_txn *txns = calloc(KRC_TOGETHER_MAX, sizeof *txns);
    int rc = KRC_OK, tag = 0;
    if (txns == NULL)
        return krc_fail_nomem(r->error, KRC_TOGETHER_MAX * sizeof *txns);
    for (size_t next = 0; rc >= 0 && next < r->topic_count;) {
        size_t count = 0;
        for (; count < KRC_TOGETHER_MAX && next < r->topic_count; next++) {
            txns[count] = (struct krc_restore_txn){r->client, r->topics[next].transactional_id,
                                                   .timeout_ms = KRC_TRANSACTION_MS_MIN};
            if (txns[count].id != NULL && (selects == NULL || selects(&r->topics[next])))
                start(&txns[count++]);
        }
        for (struct krc_restore_txn *txn = txns; txn < txns + count; txn++) {
            rc = rc < 0 ? rc : krc_restore_txn_await(txn, r->error);
            krc_restore_txn_drop(txn);
            if (txn->tag != 0 && (tag == 0 || tag == krc_tag_of_point(r->backup.point.id)))
                tag = txn->tag;
        }
    }
    free(txns);
    return rc < 0 ? rc : tag;
}

int krc_restore_read_tag(krc_restore *r)
{
    int rc = call_transactional_ids(r, krc_restore_has_found_records, krc_restore_txn_read_tag);
    return rc == KRC_E_UNSUPPORTED || rc == KRC_E_REFUSED ? 0 : rc;
}

int krc_restore_remove_tags(krc_restore *r)
{
    return r->tag != 0 ? call_transactional_ids(r, NULL, krc_restore_txn_fence) : KRC_OK;
}
