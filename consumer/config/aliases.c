/*
 * Maps other clients' names of properties to krc's own.
 */
#include "consumer/config/aliases.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* clang-format off */

/* All aliases are in one string, because a table of pointers would need relocations. */
#define ALIAS(name, property) name "\0" property "\0"
#define BEARER_ALIAS(name) ALIAS("schema.registry.bearer.auth." name, "bearer.auth." name)
#define REGISTRY_ALIAS(name) ALIAS(name, "schema.registry." name)

static const char aliases[] =
    ALIAS("apicurio.registry.url", "schema.registry.url")
    REGISTRY_ALIAS("http.connect.timeout.ms")
    REGISTRY_ALIAS("http.read.timeout.ms")
    ALIAS("proxy", "schema.registry.proxy.host")
    REGISTRY_ALIAS("proxy.host")
    REGISTRY_ALIAS("proxy.port")
    ALIAS("schema.registry.basic.auth.credentials.source", "basic.auth.credentials.source")
    ALIAS("schema.registry.basic.auth.user.info", "basic.auth.user.info")
    ALIAS("fetch.message.max.bytes", "max.partition.fetch.bytes")
    ALIAS("fetch.wait.max.ms", "fetch.max.wait.ms")
    ALIAS("metadata.broker.list", "bootstrap.servers")
    ALIAS("queued.max.messages.kbytes", "buffered.max.bytes")
    ALIAS("sasl.mechanisms", "sasl.mechanism")
    ALIAS("sasl.oauthbearer.client.id", "sasl.oauthbearer.client.credentials.client.id")
    ALIAS("sasl.oauthbearer.client.secret", "sasl.oauthbearer.client.credentials.client.secret")
    BEARER_ALIAS("cache.expiry.buffer.seconds")
    BEARER_ALIAS("client.id")
    BEARER_ALIAS("client.secret")
    BEARER_ALIAS("credentials.source")
    BEARER_ALIAS("identity.pool.id")
    BEARER_ALIAS("issuer.endpoint.url")
    BEARER_ALIAS("logical.cluster")
    BEARER_ALIAS("scope")
    BEARER_ALIAS("token")
    ALIAS("socket.receive.buffer.bytes", "receive.buffer.bytes")
    ALIAS("socket.send.buffer.bytes", "send.buffer.bytes")
    ALIAS("socket.timeout.ms", "request.timeout.ms")
    ALIAS("ssl.ca.location", "ssl.truststore.location")
    ALIAS("ssl.ca.pem", "ssl.truststore.certificates")
    ALIAS("ssl.certificate.location", "ssl.keystore.certificate.chain")
    ALIAS("ssl.certificate.pem", "ssl.keystore.certificate.chain")
    ALIAS("ssl.key.location", "ssl.keystore.key")
    ALIAS("ssl.key.pem", "ssl.keystore.key")
    ALIAS("topic.auto.offset.reset", "auto.offset.reset")
    ALIAS("topic.metadata.refresh.interval.ms", "metadata.max.age.ms");

/* clang-format on */

static const char *after(const char *text)
{
    return text + strlen(text) + 1;
}

bool krc_alias_next(struct krc_alias *alias)
{
    const char *name = alias->name == NULL ? aliases : after(alias->property);
    if (*name == '\0')
        return false;
    *alias = (struct krc_alias){name, after(name)};
    return true;
}

struct krc_alias krc_alias_find(const char *name)
{
    for (struct krc_alias alias = {0}; krc_alias_next(&alias);)
        if (strcmp(alias.name, name) == 0)
            return alias;
    return (struct krc_alias){.property = name};
}

const char *krc_without_registry(const char *name)
{
    static const char prefix[] = KRC_REGISTRY "ssl.";
    return strncmp(name, prefix, strlen(prefix)) == 0 ? name + strlen(KRC_REGISTRY) : name;
}

bool krc_alias_overrides(const char *name)
{
    return name != NULL && (strcmp(name, "socket.timeout.ms") == 0 ||
                            strcmp(name, "topic.metadata.refresh.interval.ms") == 0);
}

const char *krc_alias_value(struct krc_alias alias, const char *value, char room[KRC_ALIAS_ROOM])
{
    const char *name = alias.name != NULL ? alias.name : "";
    if (strcmp(name, "ssl.ca.location") == 0 && strcmp(value, "probe") == 0)
        return ""; /* the system's trust store */
    if (*value != '\0' &&
        (strcmp(name, "ssl.key.location") == 0 || strcmp(name, "ssl.certificate.location") == 0)) {
        /* If the path is truncated here, it is too long to open anyway. */
        snprintf(room, KRC_ALIAS_ROOM, "file:%s", value);
        return room;
    }
    char *end;
    long long n = strtoll(value, &end, 10);
    if (alias.name == NULL || end == value || *end != '\0' || n < -1 || n > INT32_MAX)
        return value;
    if (strcmp(alias.property, "buffered.max.bytes") == 0 && n > 0)
        n *= 1024;
    else if (strstr(alias.property, ".buffer.bytes") != NULL && n == 0)
        n = -1; /* use the system's default */
    else if (strcmp(alias.property, "metadata.max.age.ms") == 0 && n <= 0)
        n = INT64_MAX; /* no time limit */
    else
        return value;
    snprintf(room, KRC_ALIAS_ROOM, "%lld", n);
    return room;
}

const char *krc_alias_flag(const char *value)
{
    if (strlen(value) != 1 || strchr("01fFtT", *value) == NULL)
        return value;
    return strchr("1tT", *value) != NULL ? "true" : "false";
}
