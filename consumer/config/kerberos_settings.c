/*
 * Reads where Kerberos tickets come from, in the settings of both Java and librdkafka.
 */
#include "consumer/config/kerberos_settings.h"

/* Returns the last value of an option, or "" if it is not set. */
static const char *option(const struct krc_jaas *jaas, const char *name)
{
    for (size_t i = jaas->count; i-- > 0;)
        if (strcmp(jaas->options[i].name, name) == 0)
            return jaas->options[i].value;
    return "";
}

/* Removes a "file:" prefix.  Java accepts it in upper or lower case, MIT Kerberos only in upper. */
static const char *path_of(const char *name)
{
    return strncasecmp(name, KRC_IN_FILE, strlen(KRC_IN_FILE)) == 0 ? name + strlen(KRC_IN_FILE)
                                                                    : name;
}

static int merge(const char *property, const char *in_jaas, const krc_config *config,
                 const char **out, krc_error *error)
{
    const char *value = krc_config_text(config, property);
    *out = *in_jaas != '\0' ? in_jaas : value;
    if (krc_config_given(config, property) == NULL || *value == '\0' || strcmp(value, *out) == 0)
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID, "%s and sasl.jaas.config differ: \"%s\" and \"%s\"",
                    property, value, in_jaas);
}

int krc_kerberos_settings_of(struct krc_kerberos_settings *s, const krc_config *config,
                             const struct krc_jaas *jaas, krc_error *error)
{
    const char *keytab;
    KRC_TRY(merge("sasl.kerberos.service.name", option(jaas, "serviceName"), config, &s->service,
                  error));
    KRC_TRY(
        merge("sasl.kerberos.principal", option(jaas, "principal"), config, &s->principal, error));
    KRC_TRY(merge("sasl.kerberos.keytab", option(jaas, "keyTab"), config, &keytab, error));
    bool uses_keytab = *krc_config_text(config, "sasl.kerberos.keytab") != '\0' ||
                       strcasecmp(option(jaas, "useKeyTab"), "true") == 0;
    bool uses_cache = jaas->module == NULL
                          ? !uses_keytab
                          : strcasecmp(option(jaas, "useTicketCache"), "true") == 0;
    s->keytab = uses_keytab ? path_of(keytab) : NULL;
    s->cache = uses_cache ? path_of(option(jaas, "ticketCache")) : NULL;
    s->renewal = config->ticket_renewal;
    if (!uses_keytab && !uses_cache)
        return krc_fail(error, KRC_E_INVALID,
                        "sasl.jaas.config: Krb5LoginModule needs useKeyTab=true or "
                        "useTicketCache=true");
    if (uses_keytab && *s->principal == '\0')
        return krc_fail(error, KRC_E_INVALID,
                        "a keytab needs a principal: set sasl.kerberos.principal, or principal in "
                        "sasl.jaas.config");
    return KRC_OK;
}
