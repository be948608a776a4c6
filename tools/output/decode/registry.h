/*
 * Asks a schema registry, with Confluent's REST API or Apicurio's.
 */
#ifndef KRC_OUTPUT_DECODE_REGISTRY_H
#define KRC_OUTPUT_DECODE_REGISTRY_H

#include "consumer/config/secrets.h"
#include "output/decode/credentials.h"
#include "output/decode/owner.h"

struct krc_registry {
    const struct krc_field_decoder_owner *owner;
    /* The registry's URLs, separated by commas, or "" if no registry is configured. */
    const char *urls;
    const char *url; /* the entry of `urls` that is asked next */
    struct krc_buffer url_list, url_user_info;
    struct krc_secrets secrets;
    struct krc_tls_settings tls;
    struct krc_credentials credentials;
    /* When to tell the user that krc is waiting for the registry. */
    int64_t note_at_ms;
    /* Give up soon.  A caller that can do without the response sets this. */
    bool is_impatient;
    bool is_silent; /* do not tell the user of waits */
    /* The application has interrupted the request. */
    bool is_stopped;
};

/* Initialises a zeroed `registry`.  Free it even after an error. */
int krc_registry_init(struct krc_registry *registry, const struct krc_field_decoder_owner *owner,
                      krc_error *error) KRC_MUST_USE;
void krc_registry_free(struct krc_registry *registry);

#define KRC_APICURIO_APIS "/apis/"

struct krc_registry_query {
    const char *path; /* if it begins with KRC_APICURIO_APIS, it replaces that part of the URL */
    enum krc_registry_body { KRC_SCHEMA_OBJECT, KRC_JSON_LIST, KRC_SCHEMA_TEXT } body;
    int64_t doubt_ms;   /* how long to keep retrying if the registry responds "not found" */
    bool is_recent_api; /* older registries do not know the path */
};

enum { KRC_REGISTRY_LACKS_IT, KRC_REGISTRY_HAS_IT, KRC_REGISTRY_LACKS_API };

/*
 * Sends a request, and returns one of the constants above.  `answer` gets the body and a NUL.
 * Failures that may be temporary are retried for default.api.timeout.ms.
 */
int krc_registry_get(struct krc_registry *registry, const struct krc_registry_query *query,
                     struct krc_buffer *answer, krc_error *error) KRC_MUST_USE;

#endif
