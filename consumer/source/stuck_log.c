/* Reads the evidence about an open transaction from batch headers.  Damage only ends the search. */
#include "consumer/source/stuck_log.h"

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
static int are_all_old(struct krc_scanner *scanner, int64_t from, int64_t to, int64_t now_ms,
                       int64_t stuck_ms, krc_error *error)
{
    struct krc_log_batch batch;
    int rc = krc_scanner_seek(scanner, from, error);
    while (rc >= 0 && (rc = krc_scanner_next(scanner, &batch, error)) > 0 &&
           batch.header.base_offset < to)
        if (krc_timestamp_is_recent(batch.header.max_timestamp, now_ms, stuck_ms))
            return 0;
    return rc < 0 && rc != KRC_E_CORRUPT ? rc : 1;
}

static int judge_with(struct krc_scanner *scanner, const struct krc_log *log,
                      struct krc_txn_evidence *evidence, int64_t now_ms, int64_t stuck_ms,
                      krc_error *error)
{
    int64_t stable = evidence->next;
    KRC_TRY(examine_behind(scanner, evidence, error));
    enum krc_txn_age age = krc_evidence_age(evidence, now_ms, stuck_ms);
    if (age == KRC_TXN_YOUNG || krc_evidence_hides_nothing(evidence))
        return 0;
    return age == KRC_TXN_STUCK
               ? 1
               : are_all_old(scanner, log->log_start_offset, stable, now_ms, stuck_ms, error);
}

int krc_judge_log(struct krc_log_verdict *verdict, const struct krc_log *log, int64_t stable,
                  int64_t end, int64_t now_ms, int64_t stuck_ms, krc_error *error)
{
    struct krc_txn_evidence evidence = krc_evidence_between(stable, end);
    struct krc_scanner *scanner;
    KRC_TRY(krc_scanner_open(&scanner, log, error));
    int rc = judge_with(scanner, log, &evidence, now_ms, stuck_ms, error);
    krc_scanner_close(scanner);
    KRC_TRY(rc);
    *verdict = (struct krc_log_verdict){rc > 0, evidence, now_ms};
    return KRC_OK;
}

bool krc_remark_on_stuck_log(const struct krc_log_verdict *verdict, struct krc_event *event)
{
    event->kind = KRC_KIND_END_INCOMPLETE;
    event->to = verdict->evidence.end;
    krc_describe_stuck(&verdict->evidence, event->from, verdict->now_ms, event->message,
                       sizeof event->message);
    return verdict->is_stuck;
}
