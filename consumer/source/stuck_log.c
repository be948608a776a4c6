/* Reads the evidence about an open transaction from batch headers.  Damage only ends the search. */
#include "consumer/source/stuck_log.h"

#include "base/clock.h"

static int examine_behind(struct krc_scanner *scanner, struct krc_txn_evidence *evidence,
                          krc_error *error)
{
    struct krc_log_batch batch;
    int rc = krc_scanner_seek(scanner, evidence->next, error);
    while (rc >= 0 && krc_evidence_needs_more(evidence) &&
           (rc = krc_scanner_next(scanner, &batch, error)) > 0)
        krc_evidence_add(evidence, &batch.header);
    return rc == KRC_E_CORRUPT ? KRC_OK : rc;
}

/* Returns 1 if no batch in the offsets [from, to) has a recent timestamp, and 0 if one has. */
static int are_all_old(struct krc_scanner *scanner, int64_t from, int64_t to, int64_t stuck_ms,
                       krc_error *error)
{
    int64_t now_ms = krc_now_ms();
    struct krc_log_batch batch;
    int rc = krc_scanner_seek(scanner, from, error);
    while (rc >= 0 && (rc = krc_scanner_next(scanner, &batch, error)) > 0 &&
           batch.header.base_offset < to)
        if (krc_timestamp_is_recent(batch.header.max_timestamp, now_ms, stuck_ms))
            return 0;
    return rc < 0 && rc != KRC_E_CORRUPT ? rc : 1;
}

static int judge_with(struct krc_scanner *scanner, const struct krc_log *log,
                      struct krc_txn_evidence *evidence, int64_t stuck_ms, krc_error *error)
{
    int64_t stable = evidence->next;
    KRC_TRY(examine_behind(scanner, evidence, error));
    enum krc_txn_age age = krc_evidence_age(evidence, krc_now_ms(), stuck_ms);
    if (age == KRC_TXN_YOUNG || krc_evidence_hides_nothing(evidence))
        return 0;
    return age == KRC_TXN_STUCK
               ? 1
               : are_all_old(scanner, log->log_start_offset, stable, stuck_ms, error);
}

int krc_log_is_stuck(const struct krc_log *log, struct krc_txn_evidence *evidence, int64_t stuck_ms,
                     krc_error *error)
{
    struct krc_scanner *scanner;
    KRC_TRY(krc_scanner_open(&scanner, log, error));
    int rc = judge_with(scanner, log, evidence, stuck_ms, error);
    krc_scanner_close(scanner);
    return rc;
}
