/*
 * Asks a schema registry, with Confluent's REST API.
 */
#ifndef KRC_DECODE_REGISTRY_H
#define KRC_DECODE_REGISTRY_H

#include "config/security.h"
#include "decode/owner.h"

struct krc_registry {
    const struct krc_decoder_owner *owner;
    const char *urls; /* separated by commas; "": none */
    const char *url;  /* the one of them that is asked next */
    struct krc_security secrets;
    const char *password, *key_password;
    struct krc_buffer authorization;
    int64_t note_at_ms; /* when to report that it waits */
    bool is_stopped;    /* by the application */
};

/* `registry` is all zero.  Free it also after an error. */
int krc_registry_init(struct krc_registry *registry, const struct krc_decoder_owner *owner,
                      krc_error *error) KRC_MUST_USE;
void krc_registry_free(struct krc_registry *registry);

/*
 * 1: `answer` is a JSON object with a "schema", and a NUL.  0: the registry has no such schema, and
 * has said so for `doubt_ms`.  Other failures that may pass are retried for default.api.timeout.ms.
 */
int krc_registry_get(struct krc_registry *registry, const char *path, int64_t doubt_ms,
                     struct krc_buffer *answer, krc_error *error) KRC_MUST_USE;

#endif
