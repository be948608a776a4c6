/* Collects the TLS and SASL settings from the properties, and checks that they are consistent. */
#include "consumer/config/security.h"

#include <krc-bindings.h>
#include <stdio.h>
#include <string.h>

#include "consumer/config/kerberos_settings.h"
#include "consumer/config/tls_settings.h"
#include "kafka/security/digest.h"
#include "base/curl.h"

static bool begins(const char *text, const char *with)
{
    return strncmp(text, with, strlen(with)) == 0;
}

static bool is_set(const char *text)
{
    return text[0] != '\0';
}

static const char *exposed_file(const krc_config *config)
{
    const char *name, *value;
    for (size_t i = 0; krc_config_next_secret(config, &i, &name, &value);)
        if (begins(value, KRC_IN_FILE) && krc_others_read(value + strlen(KRC_IN_FILE)))
            return value + strlen(KRC_IN_FILE);
    const char *key = krc_config_text(config, "ssl.keystore.location");
    bool is_open = !is_set(krc_config_text(config, "ssl.key.password")) &&
                   !is_set(krc_config_text(config, "ssl.keystore.password"));
    return is_open && krc_others_read(key) ? key : config->exposed;
}

bool krc_config_warning(const krc_config *config, char *text, size_t size)
{
    const char *path = exposed_file(config);
    if (path == NULL && config->registry_tls != NULL)
        path = exposed_file(config->registry_tls);
    if (path != NULL)
        snprintf(text, size, "%s contains a secret, and others can read it: use chmod 600", path);
    return path != NULL;
}

/* ---- SASL ---------------------------------------------------------------------------------- */

#define KAFKAS "org.apache.kafka.common.security."

/* Adds "NAME=VALUE" to the list of extensions. */
static int add_extension(struct krc_buffer *list, const char *name, const char *value,
                         krc_error *error)
{
    if (strchr(value, ',') != NULL)
        return krc_fail(error, KRC_E_INVALID,
                        "sasl.jaas.config: the value of an extension must not have a comma");
    if (list->len > 0)
        KRC_TRY(krc_buffer_append(list, ",", 1, error));
    KRC_TRY(krc_buffer_append(list, name, strlen(name), error));
    KRC_TRY(krc_buffer_append(list, "=", 1, error));
    return krc_buffer_append(list, value, strlen(value), error);
}

/* Applies an ssl.* option of the login module.  Returns 1, or 0 if its name or value is invalid. */
static int take_tls_option(struct krc_security *security, const char *name, const char *value,
                           krc_error *error)
{
    const struct krc_foreign *foreign = krc_find_foreign(name);
    if (foreign != NULL)
        return foreign->ignorable;
    int rc = krc_config_set_in(&security->token_tls, name, value, error);
    return rc == KRC_E_NOMEM ? rc : rc == KRC_OK;
}

/* Applies an option of OAUTHBEARER.  Returns 1, or 0 if the option is invalid. */
static int take_bearer_option(struct krc_security *security, struct krc_buffer *extensions,
                              const char *name, const char *value, krc_error *error)
{
    static const char extension[] = "extension_";
    struct krc_token_source *source = &security->token_source;
    const struct {
        const char *name, **to;
    } texts[] = {
        {"clientId", &source->client_id},
        {"clientSecret", &source->client_secret},
        {"scope", &source->scope},
    };
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if (strcmp(name, texts[i].name) == 0) {
            *texts[i].to = value;
            return 1;
        }
    if (!begins(name, extension) || name[sizeof extension - 1] == '\0')
        return begins(name, "ssl.") ? take_tls_option(security, name, value, error) : 0;
    KRC_TRY(add_extension(extensions, name + sizeof extension - 1, value, error));
    return 1;
}

/* Applies an option of PLAIN or SCRAM.  Returns 1, or 0 if the option is invalid. */
static int take_user_option(struct krc_sasl_settings *sasl, const char *name, const char *value)
{
    if (strcmp(name, "username") == 0)
        sasl->username = value;
    else if (strcmp(name, "password") == 0)
        sasl->password = value;
    else if (strcmp(name, "tokenauth") == 0 && sasl->mechanism != KRC_SASL_PLAIN)
        sasl->is_token = strcasecmp(value, "true") == 0;
    else
        return 0;
    return 1;
}

/*
 * Sets the OAuth client's credentials, scope and extensions.  Properties override sasl.jaas.config,
 * as in Kafka's clients.
 */
static int take_client(struct krc_security *security, const krc_config *config, krc_error *error)
{
    struct krc_token_source *source = &security->token_source;
    const char *id = krc_config_text(config, "sasl.oauthbearer.client.credentials.client.id");
    const char *scope = krc_config_text(config, "sasl.oauthbearer.scope"), *secret;
    KRC_TRY(krc_secret_of(&security->secrets, config,
                          "sasl.oauthbearer.client.credentials.client.secret", &secret, error));
    if (is_set(id))
        source->client_id = id;
    if (is_set(secret))
        source->client_secret = secret;
    if (is_set(scope))
        source->scope = scope;
    if (is_set(krc_config_text(config, "sasl.oauthbearer.extensions")))
        security->sasl_settings.extensions = krc_config_text(config, "sasl.oauthbearer.extensions");
    return KRC_OK;
}

void krc_token_source_init(struct krc_token_source *source, const krc_config *config)
{
    source->url_property = "sasl.oauthbearer.token.endpoint.url";
    source->connect_ms = config->login_connect_ms;
    source->response_ms = config->login_read_ms;
    source->cache = config->tokens;
    source->renewal = config->login_refresh;
    source->backoff_ms = config->login_backoff_ms;
    source->backoff_max_ms = config->login_backoff_max_ms;
}

void krc_token_source_set_url(struct krc_token_source *source, const char *url)
{
    source->file = source->command = source->url = NULL;
    source->callback = NULL;
    if (begins(url, KRC_IN_FILE))
        source->file = url + strlen(begins(url, KRC_IN_FILE "//") ? KRC_IN_FILE "//" : KRC_IN_FILE);
    else if (is_set(url))
        source->url = url;
}

static int take_token_tls(struct krc_security *security, const krc_config *config, krc_error *error)
{
    const char *location = krc_config_text(config, "https.ca.location");
    const char *pem = krc_config_text(config, "https.ca.pem");
    if (is_set(location) || is_set(pem)) {
        location = strcmp(location, "probe") == 0 ? "" : location; /* the system's trust store */
        KRC_TRY(
            krc_config_set_in(&security->token_tls, "ssl.truststore.location", location, error));
        KRC_TRY(krc_config_set_in(&security->token_tls, "ssl.truststore.certificates", pem, error));
    }
    return krc_https_settings_of(&security->token_source.tls, &security->secrets,
                                 security->token_tls, "the token server's ", error);
}

static int take_token_properties(struct krc_security *security, const krc_config *config,
                                 krc_error *error)
{
    struct krc_token_source *source = &security->token_source;
    const char *command = krc_config_text(config, "sasl.oauthbearer.token.command");
    krc_token_source_set_url(source,
                             krc_config_text(config, "sasl.oauthbearer.token.endpoint.url"));
    source->command = is_set(command) ? command : NULL;
    source->callback = config->token;
    source->callback_arg = config->token_arg;
    source->encodes = config->encodes_header != 0;
    KRC_TRY(take_token_tls(security, config, error));
    return take_client(security, config, error);
}

static int take_token_source(struct krc_security *security, const krc_config *config,
                             krc_error *error)
{
    struct krc_token_source *source = &security->token_source;
    krc_token_source_init(source, config);
    KRC_TRY(take_token_properties(security, config, error));
    int given = (source->url != NULL || source->file != NULL) + (source->command != NULL);
    if (source->callback != NULL && given > 0)
        return krc_fail(error, KRC_E_INVALID,
                        "the application supplies tokens: remove sasl.oauthbearer.token.*");
    if (source->callback == NULL && given != 1)
        return krc_fail(error, KRC_E_INVALID,
                        "sasl.mechanism OAUTHBEARER needs a token: set "
                        "sasl.oauthbearer.token.endpoint.url (file:///PATH, https://HOST/PATH) or "
                        "sasl.oauthbearer.token.command, not both");
    if (source->url == NULL)
        return KRC_OK;
    KRC_TRY(krc_curl_load(error));
    if (source->client_id != NULL && source->client_secret != NULL)
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "sasl.oauthbearer.token.endpoint.url needs a client id and secret: set "
                    "clientId and clientSecret in sasl.jaas.config, or "
                    "sasl.oauthbearer.client.credentials.client.id and client.secret");
}

static int check_user(struct krc_security *security, const krc_config *config, krc_error *error)
{
    const struct krc_sasl_settings *sasl = &security->sasl_settings;
    (void)config;
    if (sasl->mechanism != KRC_SASL_PLAIN)
        KRC_TRY(krc_digest_load(error));
    if (is_set(sasl->username) && is_set(sasl->password))
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "sasl.mechanism %s needs a user name and password: set sasl.jaas.config, or "
                    "sasl.username and sasl.password",
                    krc_sasl_name(sasl->mechanism));
}

/* For each SASL mechanism: Kafka's login module, its options, and the function that completes the
 * settings. */
static const struct module {
    const char *name, *options;
    int (*complete)(struct krc_security *security, const krc_config *config, krc_error *error);
} modules[] = {
    [KRC_SASL_PLAIN] = {KAFKAS "plain.PlainLoginModule", "username, password", check_user},
    [KRC_SASL_SCRAM_SHA_256] = {KAFKAS "scram.ScramLoginModule", "username, password, tokenauth",
                                check_user},
    [KRC_SASL_SCRAM_SHA_512] = {KAFKAS "scram.ScramLoginModule", "username, password, tokenauth",
                                check_user},
    [KRC_SASL_OAUTHBEARER] = {KAFKAS "oauthbearer.OAuthBearerLoginModule",
                              "clientId, clientSecret, scope, ssl.*, extension_NAME",
                              take_token_source},
    [KRC_SASL_GSSAPI] = {KRC_KERBEROS_MODULE,
                         "useKeyTab, keyTab, principal, useTicketCache, ticketCache, serviceName",
                         NULL},
    [KRC_SASL_AWS_MSK_IAM] = {KRC_IAM_PACKAGE "IAMLoginModule",
                              "awsProfileName, awsRole*, awsStsRegion", NULL},
};

/*
 * Returns whether a Kerberos option is accepted.  The first five are read by kerberos_settings.c.
 * The others concern Java's own state, or ask for what krc does anyway.
 */
static int take_kerberos_option(const char *name)
{
    static const char names[] = "useKeyTab\0keyTab\0principal\0useTicketCache\0ticketCache\0"
                                "renewTGT\0renewTicket\0storeKey\0doNotPrompt\0refreshKrb5Config\0"
                                "isInitiator\0client\0useFirstPass\0tryFirstPass\0storePass\0"
                                "clearPass\0";
    const char *known = names;
    while (*known != '\0' && strcmp(known, name) != 0)
        known += strlen(known) + 1;
    return *known != '\0';
}

static bool is_secret_option(const char *name)
{
    return strcmp(name, "password") == 0 || strcmp(name, "clientSecret") == 0;
}

/* Kafka's modules accept these options, and ignore them. */
static bool is_idle_option(const char *name)
{
    return strcmp(name, "serviceName") == 0 || strcmp(name, "debug") == 0;
}

/*
 * Applies the options of sasl.jaas.config.  Messages do not quote the name of an option: after a
 * missing quote, it may be part of a password.
 */
static int take_options(struct krc_security *security, const struct krc_jaas *jaas,
                        const struct module *module, krc_error *error)
{
    struct krc_buffer extensions = {0};
    int rc = 1;
    for (size_t i = 0; i < jaas->count && rc == 1; i++) {
        const char *name = jaas->options[i].name, *value = jaas->options[i].value;
        if (is_idle_option(name))
            continue;
        if (is_secret_option(name))
            rc = krc_secret_resolve(&security->secrets, "sasl.jaas.config", value, &value, error);
        if (rc < 0)
            break;
        rc = security->iam != NULL ? krc_linked_iam->take_option(security->iam, name, value)
             : security->sasl_settings.mechanism == KRC_SASL_OAUTHBEARER
                 ? take_bearer_option(security, &extensions, name, value, error)
             : security->sasl_settings.mechanism == KRC_SASL_GSSAPI
                 ? take_kerberos_option(name)
                 : take_user_option(&security->sasl_settings, name, value);
        if (rc == 0)
            rc = krc_fail(error, KRC_E_INVALID,
                          "sasl.jaas.config: option %zu is not valid for %s; use: %s", i + 1,
                          strrchr(module->name, '.') + 1, module->options);
    }
    if (rc >= 0 && extensions.len > 0)
        rc = krc_buffer_append(&extensions, "", 1, error);
    if (rc >= 0 && extensions.len > 0)
        krc_secret_keep(&security->secrets, extensions, &security->sasl_settings.extensions);
    else
        krc_buffer_wipe(&extensions);
    return rc < 0 ? rc : KRC_OK;
}

static int take_jaas(struct krc_security *security, const char *text, struct krc_jaas *jaas,
                     krc_error *error)
{
    const char *words;
    KRC_TRY(krc_jaas_parse(jaas, text, error));
    krc_secret_keep(&security->secrets, jaas->text, &words);
    enum krc_sasl_mechanism mechanism = security->sasl_settings.mechanism;
    if (strcmp(jaas->module, modules[mechanism].name) != 0)
        return krc_fail(error, KRC_E_INVALID,
                        "sasl.jaas.config: sasl.mechanism %s needs the login module %s",
                        krc_sasl_name(mechanism), modules[mechanism].name);
    return take_options(security, jaas,
                        &modules[security->iam != NULL ? KRC_SASL_AWS_MSK_IAM : mechanism], error);
}

int krc_security_inherit(struct krc_security *security, const krc_config *config, krc_error *error)
{
    struct krc_jaas parsed;
    const char *jaas;
    security->sasl_settings.mechanism = KRC_SASL_OAUTHBEARER;
    KRC_TRY(krc_secret_of(&security->secrets, config, "sasl.jaas.config", &jaas, error));
    if (is_set(jaas))
        KRC_TRY(take_jaas(security, jaas, &parsed, error));
    return take_token_properties(security, config, error);
}

/*
 * Enables MSK IAM if it is configured.  With OAUTHBEARER, sasl.oauthbearer.token.* takes
 * precedence, because a file that also serves Java's client may name AWS's class as well.
 */
static int choose_iam(struct krc_security *security, const krc_config *config, krc_error *error)
{
    bool is_bearer = config->sasl_mechanism == KRC_SASL_OAUTHBEARER && config->signs_tokens &&
                     krc_config_given(config, "sasl.oauthbearer.token.") == NULL;
    if (!is_bearer && config->sasl_mechanism != KRC_SASL_AWS_MSK_IAM)
        return KRC_OK;
    if (krc_linked_iam == NULL)
        return krc_fail(error, KRC_E_UNSUPPORTED,
                        "this program was linked without MSK IAM: call krc_use_aws()");
    security->iam = krc_linked_iam->create(is_bearer);
    return security->iam != NULL ? KRC_OK : krc_fail_nomem(error, 1);
}

static int take_sasl(struct krc_security *security, const krc_config *config, krc_error *error)
{
    struct krc_sasl_settings *sasl = &security->sasl_settings;
    struct krc_jaas parsed = {0};
    const char *jaas;
    sasl->mechanism = (enum krc_sasl_mechanism)config->sasl_mechanism;
    KRC_TRY(krc_secret_of(&security->secrets, config, "sasl.jaas.config", &jaas, error));
    bool names_kerberos = is_set(jaas) ? strstr(jaas, KRC_KERBEROS_MODULE) != NULL
                                       : krc_config_given(config, "sasl.kerberos.") != NULL;
    if (sasl->mechanism == KRC_SASL_NONE && names_kerberos)
        sasl->mechanism = KRC_SASL_GSSAPI;
    if (sasl->mechanism == KRC_SASL_NONE)
        return krc_fail(
            error, KRC_E_INVALID,
            "security.protocol is %s, but sasl.mechanism is not set; use one of: " KRC_SASL_NAMES(
                ", "),
            krc_config_text(config, "security.protocol"));
    sasl->username = krc_config_text(config, "sasl.username");
    KRC_TRY(krc_secret_of(&security->secrets, config, "sasl.password", &sasl->password, error));
    if (is_set(jaas) && (is_set(sasl->username) || is_set(sasl->password)))
        return krc_fail(error, KRC_E_INVALID,
                        "sasl.jaas.config and sasl.username or sasl.password are both set: use "
                        "one of them");
    KRC_TRY(choose_iam(security, config, error));
    if (is_set(jaas))
        KRC_TRY(take_jaas(security, jaas, &parsed, error));
    if (security->iam != NULL)
        return krc_digest_load(error);
    if (sasl->mechanism == KRC_SASL_GSSAPI)
        return krc_kerberos_settings_of(&security->kerberos, config, &parsed, error);
    return modules[sasl->mechanism].complete(security, config, error);
}

/* ---- All settings -------------------------------------------------------------------------- */

/*
 * Refuses TLS or SASL settings without security.protocol.  Kafka's clients would connect without
 * TLS and SASL, and silently ignore the password.
 */
static int check_protocol(const krc_config *config, krc_error *error)
{
    static const char credentials[] = "sasl.jaas.\0sasl.mechanism\0sasl.oauthbearer.\0"
                                      "sasl.password\0sasl.username\0";
    const char *sasl = NULL, *ssl = krc_config_given(config, "ssl.");
    for (const char *name = credentials; *name != '\0' && sasl == NULL; name += strlen(name) + 1)
        sasl = krc_config_given(config, name);
    if (krc_config_given(config, "security.protocol") != NULL || (sasl == NULL && ssl == NULL))
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "%s is set, but security.protocol is not: set it to %s, or to PLAINTEXT for "
                    "no TLS and no SASL",
                    sasl != NULL ? sasl : ssl,
                    sasl != NULL ? "SASL_SSL or SASL_PLAINTEXT" : "SSL or SASL_SSL");
}

int krc_security_of(struct krc_security *security, const krc_config *config, krc_error *error)
{
    int64_t protocol = config->security_protocol;
    *security =
        (struct krc_security){.tls = protocol == KRC_SSL || protocol == KRC_SASL_SSL,
                              .sasl = protocol == KRC_SASL_PLAINTEXT || protocol == KRC_SASL_SSL};
    int rc = check_protocol(config, error);
    if (rc >= 0 && security->tls)
        rc = krc_tls_settings_of(&security->tls_settings, &security->secrets, config, error);
    if (rc >= 0 && security->sasl)
        rc = take_sasl(security, config, error);
    if (rc < 0)
        krc_security_free(security);
    return rc;
}

void krc_security_free(struct krc_security *security)
{
    if (security->iam != NULL)
        krc_linked_iam->destroy(security->iam);
    krc_secrets_free(&security->secrets);
    krc_config_free(security->token_tls);
    *security = (struct krc_security){0};
}
