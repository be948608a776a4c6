/*
 * Lets the application interrupt long operations (krc_config_set_interrupt).
 */
#ifndef KRC_BASE_INTERRUPT_H
#define KRC_BASE_INTERRUPT_H

#include "base/error.h"

struct krc_interrupt {
    krc_interrupt_fn *is_asked; /* returns true to interrupt; may be NULL */
    void *arg;
};

static inline bool krc_is_interrupted(const struct krc_interrupt *interrupt)
{
    return interrupt != NULL && interrupt->is_asked != NULL && interrupt->is_asked(interrupt->arg);
}

/* Returns KRC_E_INTERRUPTED if the application wants to stop.  `doing` names the interrupted
 * work. */
static inline int krc_check_interrupt(const struct krc_interrupt *interrupt, const char *doing,
                                      krc_error *error)
{
    return krc_is_interrupted(interrupt)
               ? krc_fail(error, KRC_E_INTERRUPTED, "stopped while %s", doing)
               : KRC_OK;
}

#endif
