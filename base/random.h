/*
 * Random numbers of the system.
 */
#ifndef KRC_BASE_RANDOM_H
#define KRC_BASE_RANDOM_H

#include "base/error.h"

/* A number that no other process has.  KRC_E_IO: the system does not provide one. */
int krc_random_seed(uint64_t *seed, krc_error *error) KRC_MUST_USE;

#endif
