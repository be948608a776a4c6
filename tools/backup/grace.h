/*
 * An interrupt that takes effect some time after another one, so that a backup can still ask the
 * cluster a few questions when it is stopped.
 */
#ifndef KRC_BACKUP_GRACE_H
#define KRC_BACKUP_GRACE_H

#include "base/clock.h"
#include "base/interrupt.h"

/* A cluster that has not responded this long after a stop counts as down. */
enum { KRC_CLUSTER_GRACE_MS = 3000 };

struct krc_grace {
    struct krc_interrupt interrupt;
    int64_t length_ms;
    /* When the grace period ends, or 0 if no interrupt has occurred yet. */
    int64_t end_ms;
};

/* A krc_interrupt_fn whose argument is a struct krc_grace. */
static inline bool krc_grace_is_over(void *arg)
{
    struct krc_grace *grace = arg;
    if (krc_is_interrupted(&grace->interrupt) && grace->end_ms == 0)
        grace->end_ms = krc_monotonic_ms() + grace->length_ms;
    return grace->end_ms != 0 && krc_monotonic_ms() >= grace->end_ms;
}

#endif
