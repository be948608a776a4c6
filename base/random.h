/*
 * Random numbers of the system.
 */
#ifndef KRC_BASE_RANDOM_H
#define KRC_BASE_RANDOM_H

#include "base/error.h"

/* Gets a random seed from the system.  Returns KRC_E_IO if the system does not provide it. */
int krc_random_seed(uint64_t *seed, krc_error *error) KRC_MUST_USE;

#endif
