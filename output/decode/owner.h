/*
 * What a decoder needs from the reader or the replay that owns it.
 */
#ifndef KRC_OUTPUT_DECODE_OWNER_H
#define KRC_OUTPUT_DECODE_OWNER_H

#include "consumer/config/config.h"

struct krc_decoder_owner {
    const krc_config *config;
    krc_noted_fn *note;
    void (*lock_store)(void *arg, bool locked); /* NULL: only one thread uses the store */
    void *arg;
};

#endif
