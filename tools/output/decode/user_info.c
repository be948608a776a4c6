/*
 * Chooses the user and password for a schema registry.
 *
 * Confluent's Java client takes the credentials from one source, by default the URL.  Its other
 * clients take those that are given, and so does krc unless there are two.
 */
#include "output/decode/user_info.h"

#include <stdio.h>
#include <strings.h>

#include "consumer/config/security.h"
#include "util/cleanup.h"

static int inherit(struct krc_secrets *secrets, const krc_config *config, const char **user_info,
                   krc_error *error)
{
    KRC_AUTO(krc_security_free) struct krc_security security = {0};
    KRC_TRY(krc_security_of(&security, config, error));
    const struct krc_sasl_settings *sasl = &security.sasl_settings;
    struct krc_buffer text = {0};
    if (sasl->username == NULL || *sasl->username == '\0' || sasl->password == NULL)
        return krc_fail(error, KRC_E_INVALID,
                        "basic.auth.credentials.source is SASL_INHERIT, but SASL has no user and "
                        "password: set basic.auth.user.info instead");
    text.len = strlen(sasl->username) + strlen(sasl->password) + sizeof ":";
    KRC_TRY(krc_buffer_reserve(&text, text.len, error));
    snprintf((char *)text.data, text.len, "%s:%s", sasl->username, sasl->password);
    krc_secret_keep(secrets, text, user_info);
    return KRC_OK;
}

int krc_user_info_of(struct krc_secrets *secrets, const krc_config *config, const char *in_url,
                     const char **user_info, krc_error *error)
{
    const char *source = krc_config_text(config, "basic.auth.credentials.source");
    bool is_url = strcasecmp(source, "URL") == 0;
    if (strcasecmp(source, "SASL_INHERIT") == 0)
        return inherit(secrets, config, user_info, error);
    if (*source != '\0' && !is_url && strcasecmp(source, "USER_INFO") != 0)
        return krc_fail(error, KRC_E_INVALID,
                        "invalid basic.auth.credentials.source \"%s\": use USER_INFO, URL or "
                        "SASL_INHERIT",
                        source);
    KRC_TRY(krc_secret_of(secrets, config, "basic.auth.user.info", user_info, error));
    if (*in_url != '\0' && (is_url || **user_info == '\0'))
        *user_info = in_url;
    if (*source == '\0' && *in_url != '\0' && strcmp(in_url, *user_info) != 0)
        return krc_fail(error, KRC_E_INVALID,
                        "schema.registry.url has credentials, and basic.auth.user.info has others: "
                        "remove one, or set basic.auth.credentials.source");
    return KRC_OK;
}
