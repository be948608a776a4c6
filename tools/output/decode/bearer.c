/*
 * Gets bearer tokens for a schema registry, as the properties bearer.auth.* say.  The static token
 * is handled elsewhere.
 */
#include "output/decode/bearer.h"

#include "base/bytes.h"
#include "consumer/config/aliases.h"
#include "consumer/config/tls_settings.h"
#include "kafka/security/token_cache.h"

enum { STATIC_TOKEN, OAUTHBEARER, SASL_OAUTHBEARER_INHERIT };

#define ISSUER "bearer.auth.issuer.endpoint.url"

static int write_header(struct krc_buffer *header, const char *name, const char *value, size_t len,
                        krc_error *error)
{
    if (len == 0)
        return KRC_OK;
    if (strcspn(value, "\r\n") < len)
        return krc_fail(error, KRC_E_INVALID, "the header \"%s\" has more than one line", name);
    KRC_TRY(krc_buffer_append(header, name, strlen(name), error));
    KRC_TRY(krc_buffer_append(header, ": ", 2, error));
    KRC_TRY(krc_buffer_append(header, value, len, error));
    return krc_buffer_append(header, "", 1, error);
}

static int write_headers(struct krc_bearer *b, const krc_config *config, krc_error *error)
{
    static const char extension[] = "identityPoolId=";
    const char *cluster = krc_config_text(config, "bearer.auth.logical.cluster");
    const char *pool = krc_config_text(config, "bearer.auth.identity.pool.id");
    const char *inherited = b->security.sasl_settings.extensions;
    size_t len = strlen(pool);
    if (len == 0 && inherited != NULL && strstr(inherited, extension) != NULL) {
        pool = strstr(inherited, extension) + strlen(extension);
        len = strcspn(pool, ",");
    }
    KRC_TRY(write_header(&b->cluster, "target-sr-cluster", cluster, strlen(cluster), error));
    return write_header(&b->pool, "Confluent-Identity-Pool-Id", pool, len, error);
}

static void override(const char **setting, const char *value)
{
    if (*value != '\0')
        *setting = value;
}

/* The registry's own properties override those that it inherits. */
static int take_source(struct krc_bearer *b, const krc_config *config, krc_error *error)
{
    struct krc_token_source *source = &b->security.token_source;
    const char *url = krc_config_text(config, ISSUER), *secret;
    krc_token_source_init(source, config);
    if (config->bearer_source == SASL_OAUTHBEARER_INHERIT)
        KRC_TRY(krc_security_inherit(&b->security, config, error));
    else
        KRC_TRY(krc_https_settings_of(&source->tls, &b->security.secrets, config->registry_tls,
                                      KRC_REGISTRY, error));
    if (*url != '\0') {
        krc_token_source_set_url(source, url);
        source->url_property = ISSUER;
    }
    KRC_TRY(
        krc_secret_of(&b->security.secrets, config, "bearer.auth.client.secret", &secret, error));
    override(&source->client_id, krc_config_text(config, "bearer.auth.client.id"));
    override(&source->client_secret, secret);
    override(&source->scope, krc_config_text(config, "bearer.auth.scope"));
    source->renewal.buffer_ms = config->bearer_buffer_ms;
    if (source->url != NULL
            ? source->client_id != NULL && source->client_secret != NULL
            : source->file != NULL || source->command != NULL || source->callback != NULL)
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "bearer.auth.credentials.source %s needs " ISSUER
                    ", bearer.auth.client.id and bearer.auth.client.secret",
                    krc_config_text(config, "bearer.auth.credentials.source"));
}

int krc_bearer_init(struct krc_bearer *b, const krc_config *config, krc_error *error)
{
    if (config->bearer_source != STATIC_TOKEN)
        KRC_TRY(take_source(b, config, error));
    else if (*krc_config_text(config, ISSUER) != '\0' &&
             krc_config_given(config, "bearer.auth.credentials.source") == NULL &&
             *krc_config_text(config, "bearer.auth.token") == '\0')
        return krc_fail(error, KRC_E_INVALID,
                        ISSUER " needs bearer.auth.credentials.source=OAUTHBEARER");
    KRC_TRY(write_headers(b, config, error));
    return config->bearer_source != STATIC_TOKEN;
}

void krc_bearer_free(struct krc_bearer *b)
{
    krc_security_free(&b->security);
    krc_buffer_free(&b->cluster);
    krc_buffer_free(&b->pool);
}

int krc_bearer_add(struct krc_bearer *b, struct krc_http_request *request,
                   struct krc_buffer *authorization, krc_error *error)
{
    struct krc_token_source *source = &b->security.token_source;
    request->headers[0] = (char *)b->cluster.data;
    request->headers[1] = (char *)b->pool.data;
    if (source->cache == NULL)
        return KRC_OK;
    source->interrupt = request->interrupt;
    KRC_TRY(krc_token_cache_get(source, &b->last, error));
    krc_buffer_wipe(authorization);
    int rc = krc_http_authorization(authorization, krc_bytes_of(""), b->last.token, error);
    krc_token_free(b->last.token);
    b->last.token = NULL;
    return rc;
}

bool krc_bearer_refused(struct krc_bearer *b)
{
    if (b->last.id != 0)
        krc_token_cache_forget(b->security.token_source.cache, b->last.id);
    return b->last.is_reused;
}
