/* Decides whether the transaction at the last stable offset of a log directory is stuck (stuck.h). */
#ifndef KRC_CONSUMER_SOURCE_STUCK_LOG_H
#define KRC_CONSUMER_SOURCE_STUCK_LOG_H

#include "consumer/source/stuck.h"
#include "kafka/logdir/cursor.h"

/* A zeroed struct means that no transaction has been judged. */
struct krc_log_verdict {
    bool is_stuck; /* the transaction is stuck, and hides records */
    struct krc_txn_evidence evidence;
    int64_t now_ms; /* the time at which the transaction is known to have been open */
};

/* Judges the transaction that begins at `stable`, for a reader that ends at `end`. */
int krc_judge_log(struct krc_log_verdict *verdict, const struct krc_log *log, int64_t stable,
                  int64_t end, int64_t now_ms, int64_t stuck_ms, krc_error *error) KRC_MUST_USE;

static inline bool krc_log_is_judged(const struct krc_log_verdict *verdict)
{
    return verdict->evidence.end > 0;
}

/* Completes a source's remark about the transaction.  Returns whether the transaction is stuck. */
bool krc_remark_on_stuck_log(const struct krc_log_verdict *verdict, struct krc_event *event);

#endif
