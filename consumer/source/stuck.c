/* The rules that tell a stuck transaction from a young one.  They do no I/O. */
#include "consumer/source/stuck.h"

#include <stdio.h>

#include "base/bytes.h"
#include "kafka/cluster/cluster.h"

enum { MINUTE_MS = 60000, CLOCK_SKEW_MS = MINUTE_MS };

bool krc_evidence_needs_more(const struct krc_txn_evidence *e)
{
    int64_t limit = e->reads_on && !e->has_others ? KRC_OWN_EVIDENCE_BYTES : KRC_EVIDENCE_BYTES;
    return e->next < e->end && e->bytes < limit && (e->broker_ms < 0 || !e->has_others);
}

void krc_evidence_add(struct krc_txn_evidence *e, const struct krc_batch_header *h)
{
    if (h->last_offset < e->next)
        return;
    bool is_data_of_transaction = h->transactional && !h->control;
    bool has_broker_time = h->control || h->timestamp_type == KRC_LOG_APPEND_TIME;
    if (e->bytes == 0 && is_data_of_transaction) {
        e->producer_id = h->producer_id;
        e->own_ms = has_broker_time || h->has_delete_horizon ? h->max_timestamp : h->base_timestamp;
    }
    if (has_broker_time && e->broker_ms < 0 && h->max_timestamp > 0)
        e->broker_ms = h->max_timestamp;
    e->has_others |= !is_data_of_transaction || h->producer_id != e->producer_id;
    e->bytes += h->size;
    e->next = h->last_offset + 1;
}

bool krc_timestamp_is_future(int64_t timestamp_ms, int64_t now_ms)
{
    return timestamp_ms > CLOCK_SKEW_MS && timestamp_ms - CLOCK_SKEW_MS > now_ms;
}

bool krc_timestamp_is_recent(int64_t timestamp_ms, int64_t now_ms, int64_t stuck_ms)
{
    return timestamp_ms >= krc_greatest(0, now_ms - stuck_ms) &&
           !krc_timestamp_is_future(timestamp_ms, now_ms);
}

/* Returns the earliest time at which the transaction is known to have been open, or -1. */
static int64_t open_since_ms(const struct krc_txn_evidence *e)
{
    return e->broker_ms < 0 || e->seen_ms < 0 ? krc_greatest(e->broker_ms, e->seen_ms)
                                              : krc_least(e->broker_ms, e->seen_ms);
}

enum krc_txn_age krc_evidence_age(const struct krc_txn_evidence *e, int64_t now_ms,
                                  int64_t stuck_ms)
{
    if (open_since_ms(e) >= 0)
        return open_since_ms(e) < now_ms - stuck_ms ? KRC_TXN_STUCK : KRC_TXN_YOUNG;
    return krc_timestamp_is_recent(e->own_ms, now_ms, stuck_ms) ? KRC_TXN_YOUNG
                                                                : KRC_TXN_AGE_UNKNOWN;
}

/* The allowance for clocks also covers the ten seconds between a coordinator's checks of timeouts. */
bool krc_is_within_timeout(const struct krc_txn_evidence *e, const struct krc_txn_report *report,
                           int64_t now_ms)
{
    bool is_later_one =
        open_since_ms(e) >= 0 && krc_timestamp_is_future(report->start_ms, open_since_ms(e));
    return report->state == KRC_TXN_REPORT_OPEN && !is_later_one &&
           report->start_ms >= now_ms - report->timeout_ms - CLOCK_SKEW_MS;
}

static void describe_age(int64_t ms, char *text, size_t size)
{
    static const struct {
        int64_t ms;
        const char *name;
    } units[] = {{24 * 60 * MINUTE_MS, "days"}, {60 * MINUTE_MS, "hours"}, {MINUTE_MS, "minutes"}};
    for (size_t i = 0; i < sizeof units / sizeof *units; i++)
        if (ms >= 2 * units[i].ms) {
            snprintf(text, size, "has been open for at least %lld %s",
                     (long long)(ms / units[i].ms), units[i].name);
            return;
        }
}

void krc_describe_stuck(const struct krc_txn_evidence *e, int64_t position, int64_t now_ms,
                        char *text, size_t size)
{
    char age[64] = "has not ended";
    long long count = e->end - position;
    if (open_since_ms(e) >= 0)
        describe_age(now_ms - open_since_ms(e), age, sizeof age);
    snprintf(text, size,
             "reading has stopped at offset %lld, because %lld offset%s behind a transaction that "
             "%s: krc txns shows its producer, and how to end it",
             (long long)position, count, count == 1 ? " waits" : "s wait", age);
}
