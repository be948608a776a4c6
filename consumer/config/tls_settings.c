/* Collects the TLS settings from the properties, and checks that they are consistent. */
#include "consumer/config/tls_settings.h"

static bool is_set(const char *text)
{
    return text[0] != '\0';
}

struct store {
    const char *kind; /* "keystore", "truststore" */
    int64_t type;     /* enum krc_store_type */
    const char *location, *password;
    const char *text; /* PEM text to use instead of a file, or "" */
};

static int check_store(const struct store *store, krc_error *error)
{
    if (is_set(store->location) && is_set(store->text))
        return krc_fail(error, KRC_E_INVALID,
                        "ssl.%s.location and PEM text are both set: use one of them", store->kind);
    if (store->type == KRC_PEM && is_set(store->password))
        return krc_fail(error, KRC_E_INVALID,
                        "ssl.%s.password is for PKCS12 files, but ssl.%s.type is PEM; a private "
                        "key has ssl.key.password",
                        store->kind, store->kind);
    return KRC_OK;
}

static int check_stores(const krc_config *config, const struct krc_tls_settings *tls,
                        krc_error *error)
{
    if (is_set(tls->keystore_key) != is_set(tls->keystore_certificate_chain))
        return krc_fail(error, KRC_E_INVALID,
                        "ssl.keystore.key and ssl.keystore.certificate.chain need each other, but "
                        "only one is set");
    KRC_TRY(check_store(&(struct store){"keystore", config->keystore_type, tls->keystore_location,
                                        tls->keystore_password, tls->keystore_key},
                        error));
    return check_store(&(struct store){"truststore", config->truststore_type,
                                       tls->truststore_location, tls->truststore_password,
                                       tls->truststore_certificates},
                       error);
}

static int choose_versions(const krc_config *config, const char **versions, krc_error *error)
{
    static const char *const names[] = {[KRC_TLS_1_2] = "TLSv1.2",
                                        [KRC_TLS_1_3] = "TLSv1.3",
                                        [KRC_TLS_1_2 | KRC_TLS_1_3] = "TLSv1.2,TLSv1.3"};
    bool only_1_2 = config->tls_highest == 1;
    *versions = names[config->tls_versions & (only_1_2 ? KRC_TLS_1_2 : KRC_TLS_1_2 | KRC_TLS_1_3)];
    if (*versions == NULL)
        return krc_fail(error, KRC_E_INVALID,
                        "ssl.protocol is TLSv1.2, but ssl.enabled.protocols does not have it");
    return KRC_OK;
}

int krc_tls_settings_of(struct krc_tls_settings *tls, struct krc_secrets *secrets,
                        const krc_config *config, krc_error *error)
{
    /* Java's clients also use JKS for PKCS12 files, so krc detects the type. */
    static const char *const types[] = {
        [KRC_ANY_STORE] = "", [KRC_PEM] = "PEM", [KRC_PKCS12] = "PKCS12", [KRC_JKS] = ""};
    const struct {
        const char *property, **to;
    } texts[] = {
        {"ssl.key.password", &tls->key_password},
        {"ssl.keystore.certificate.chain", &tls->keystore_certificate_chain},
        {"ssl.keystore.key", &tls->keystore_key},
        {"ssl.keystore.password", &tls->keystore_password},
        {"ssl.truststore.certificates", &tls->truststore_certificates},
        {"ssl.truststore.password", &tls->truststore_password},
    };
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        KRC_TRY(krc_secret_of(secrets, config, texts[i].property, texts[i].to, error));
    tls->keystore_location = krc_config_text(config, "ssl.keystore.location");
    tls->truststore_location = krc_config_text(config, "ssl.truststore.location");
    krc_secrets_watch(secrets, tls->keystore_location);
    krc_secrets_watch(secrets, tls->truststore_location);
    tls->keystore_type = types[config->keystore_type];
    tls->truststore_type = types[config->truststore_type];
    tls->cipher_suites = krc_config_text(config, "ssl.cipher.suites");
    tls->checks_host = config->checks_host != 0;
    KRC_TRY(choose_versions(config, &tls->enabled_protocols, error));
    return check_stores(config, tls, error);
}

int krc_https_settings_of(struct krc_tls_settings *tls, struct krc_secrets *secrets,
                          const krc_config *own, const char *prefix, krc_error *error)
{
    krc_error why;
    *tls = (struct krc_tls_settings){"",
                                     "",
                                     "",
                                     "",
                                     "",
                                     "",
                                     "",
                                     "",
                                     "",
                                     "",
                                     "TLSv1.2,TLSv1.3",
                                     "",
                                     .checks_host = true,
                                     .prefix = prefix};
    int rc = own != NULL ? krc_tls_settings_of(tls, secrets, own, &why) : KRC_OK;
    return rc < 0 ? krc_tls_blame(tls, rc, &why, error) : KRC_OK;
}
