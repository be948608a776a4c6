/* Reads the evidence about an open transaction from batch headers.  Damage only ends the search. */
#include "consumer/source/stuck_log.h"

#include "base/clock.h"

static void examine_behind(struct krc_scanner *scanner, struct krc_txn_evidence *evidence)
{
    struct krc_log_batch batch;
    krc_error ignored;
    if (krc_scanner_seek(scanner, evidence->next, &ignored) < 0)
        return;
    while (krc_evidence_needs_more(evidence) && krc_scanner_next(scanner, &batch, &ignored) > 0)
        krc_evidence_add(evidence, &batch.header);
}

static bool has_recent_batch(struct krc_scanner *scanner, int64_t from, int64_t to,
                             int64_t stuck_ms)
{
    int64_t now_ms = krc_now_ms();
    struct krc_log_batch batch;
    krc_error ignored;
    if (krc_scanner_seek(scanner, from, &ignored) < 0)
        return false;
    while (krc_scanner_next(scanner, &batch, &ignored) > 0 && batch.header.base_offset < to)
        if (krc_timestamp_is_recent(batch.header.max_timestamp, now_ms, stuck_ms))
            return true;
    return false;
}

int krc_log_is_stuck(const struct krc_log *log, struct krc_txn_evidence *evidence, int64_t stuck_ms,
                     krc_error *error)
{
    int64_t stable = evidence->next;
    struct krc_scanner *scanner;
    KRC_TRY(krc_scanner_open(&scanner, log, error));
    examine_behind(scanner, evidence);
    enum krc_txn_age age = krc_evidence_age(evidence, krc_now_ms(), stuck_ms);
    bool is_stuck = age != KRC_TXN_YOUNG && !krc_evidence_hides_nothing(evidence) &&
                    (age == KRC_TXN_STUCK ||
                     !has_recent_batch(scanner, log->log_start_offset, stable, stuck_ms));
    krc_scanner_close(scanner);
    return is_stuck;
}
