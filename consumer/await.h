/*
 * The loop in which krc_poll and krc_read wait for records.  It handles the timeout, krc_wakeup,
 * and the time that a run gets to check its end.
 */
#ifndef KRC_CONSUMER_AWAIT_H
#define KRC_CONSUMER_AWAIT_H

#include "base/inline.h"
#include "consumer/private.h"

enum {
    KRC_NOTHING_YET = 2,
    KRC_NOTHING_MORE, /* there is nothing to wait for, but a cluster's event loop should run once */
    KRC_WOKEN,
};

/* Looks for a batch without waiting.  Returns KRC_NOTHING_YET, KRC_NOTHING_MORE, or the result of
 * the call. */
typedef int krc_look_fn(krc *handle, krc_batch **batch, krc_error *error);

/*
 * Looks and waits in turn.  Returns the result of `look`, KRC_WOKEN, or 0 after the timeout.  Even
 * with the shortest timeout, the event loop runs once.  It is inline so that `look` is, too.
 */
static KRC_INLINE int krc_await(krc *handle, int timeout_ms, krc_look_fn *look, krc_batch **batch,
                                krc_error *error)
{
    /* The clock is read only later, because a batch that is ready needs no deadline. */
    int64_t deadline_ms = timeout_ms < 0 ? INT64_MAX : 0;
    for (bool has_waited = false;; has_waited = true) {
        int rc = look(handle, batch, error);
        if (rc < KRC_NOTHING_YET)
            return rc;
        if (atomic_exchange(&handle->woken, false))
            return KRC_WOKEN;
        if (deadline_ms == 0 && timeout_ms > 0)
            deadline_ms = krc_loop_now_ms() + timeout_ms;
        if (timeout_ms > 0)
            deadline_ms = krc_greatest(deadline_ms, krc_ending_grace_ms(&handle->ending));
        int64_t until_ms = rc == KRC_NOTHING_MORE ? 0 : deadline_ms;
        if ((has_waited || handle->client == NULL) && krc_loop_now_ms() >= until_ms)
            return 0;
        KRC_TRY(krc_poll_wait(handle, until_ms, has_waited, error));
    }
}

#endif
