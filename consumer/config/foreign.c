/* Recognises property names that krc does not have: other Kafka clients' names, and typos. */
#include <krc-bindings.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/nearest.h"
#include "consumer/config/aliases.h"
#include "consumer/config/properties.h"

/* Properties that only tune librdkafka's own queues, threads, sockets and logs. */
static const char harmless[] =
    "api.version. broker.address.ttl broker.version.fallback builtin.features client.software."
    " consume.callback.max.messages coordinator.query.interval.ms enable.random.seed"
    " enable.sparse.connections enabled_events fetch.error.backoff.ms fetch.queue.backoff.ms"
    " internal.termination.signal log.connection.close log.queue log.thread.name log_level"
    " max.in.flight max.in.flight.requests.per.connection message.copy.max.bytes message.max.bytes"
    " metadata.request.timeout.ms offset.store.sync.interval.ms"
    " queued.min.messages reconnect.backoff.jitter.ms socket.blocking.max.ms"
    " socket.keepalive.enable socket.max.fails socket.nagle.disable ssl.ca.certificate.stores"
    " ssl.engine.id statistics.interval.ms"
    " topic.metadata.propagation.max.ms topic.metadata.refresh.fast. topic.metadata.refresh.sparse";

/* The properties of Java's and librdkafka's producers.  No name is a prefix, which would also match
 * a misspelling. */
static const char producers[] =
    "acks batch.num.messages batch.size buffer.memory compression.codec compression.gzip.level"
    " compression.level compression.lz4.level compression.type compression.zstd.level"
    " delivery.report.only.error delivery.timeout.ms enable.gapless.guarantee enable.idempotence"
    " key.serializer linger.ms max.block.ms max.request.size message.send.max.retries"
    " message.timeout.ms metadata.max.idle.ms partitioner partitioner.adaptive.partitioning.enable"
    " partitioner.availability.timeout.ms partitioner.class partitioner.ignore.keys"
    " partitioner.rack.aware produce.offset.report queue.buffering.backpressure.threshold"
    " queue.buffering.max.kbytes queue.buffering.max.messages queue.buffering.max.ms"
    " queuing.strategy request.required.acks retries sticky.partitioning.linger.ms"
    " transaction.timeout.ms transaction.two.phase.commit.enable transactional.id value.serializer";

/* ConsumerConfig, ProducerConfig, AdminClientConfig and what they share, up to Kafka 4.3; and
 * common properties of deserializers. */
static const struct krc_foreign foreign[] = {
    {"check.crcs", "checksums are always checked", true},
    {"enable.auto.offset.store", "krc commits only what the program acknowledges", true},
    {"key.deserializer value.deserializer specific.avro.reader",
     "krc returns keys and values as bytes, or as decode.key and decode.value say", true},
    {"schema.registry. basic.auth. bearer.auth.", "for a registry, krc has no such option", true},
    {"max.retries retries.wait.ms retries.max.wait.ms",
     "krc retries a registry for default.api.timeout.ms", true},
    {"apicurio. key.schema.id.deserializer value.schema.id.deserializer", "set decode.frame", true},
    {"auto.register.schemas avro. latest. max.schemas.per.subject missing. normalize.schemas"
     " request.header. rule. specific.avro. url.randomize use.latest.",
     "krc decodes with the writer's schema, and has no such option", true},
    {"context.name.strategy", "add /contexts/.NAME to schema.registry.url", false},
    {"internal.leave.group.on.close internal.throw.on.fetch.stable.offset.unsupported",
     "it is internal to Kafka's clients", true},
    {"share.acknowledgement.mode share.acquire.mode", "krc joins no share groups", true},
    {"bootstrap.controllers", "records are read from brokers", true},
    {"retries", "krc retries until a timeout expires, mainly default.api.timeout.ms", true},
    {producers, "it is only for producers", true},
    {"compression. partitioner. transaction.", "it is only for producers", true},
    {"bootstrap.resolve.timeout.ms", "default.api.timeout.ms limits it", true},
    {"auto.include.jmx.reporter enable.metrics.push metric.reporters metrics.context."
     " metrics.num.samples metrics.recording.level metrics.sample.window.ms",
     "krc has its own metrics", true},
    {"interceptor.classes security.providers sasl.client.callback.handler.class"
     " sasl.login.callback.handler.class sasl.login.class sasl.oauthbearer.jwt.retriever.class"
     " sasl.oauthbearer.jwt.validator.class",
     "it names Java classes", true},
    {"ssl.keymanager.algorithm ssl.provider ssl.secure.random.implementation"
     " ssl.trustmanager.algorithm",
     "krc uses OpenSSL, not Java's TLS", true},
    {"ssl.engine.factory.class",
     "it names a Java class, which may trust other certificates than krc would", false},
    {"sasl.kerberos.kinit.cmd", "krc gets and renews tickets itself, and runs no kinit", true},
    {"sasl.oauthbearer.clock.skew.seconds sasl.oauthbearer.expected. sasl.oauthbearer.jwks."
     " sasl.oauthbearer.scope.claim.name sasl.oauthbearer.sub.claim.name",
     "tokens are checked by brokers", true},
    {"sasl.oauthbearer.method", "krc uses sasl.oauthbearer.token.endpoint.url if it is set", true},
    {"sasl.oauthbearer.assertion. sasl.oauthbearer.config sasl.oauthbearer.grant.type",
     "krc fetches tokens only with a client secret; use sasl.oauthbearer.token.command", false},
    {"config.providers config.providers.",
     "references to file, directory and env are always resolved", true},
    {"enable.ssl.certificate.verification",
     "krc always checks certificates; set ssl.truststore.location", false},
    {"ssl.crl.location ssl.curves.list ssl.engine.location ssl.sigalgs.list topic.blacklist",
     "it is a librdkafka property without an equivalent in krc", false},
    {"enable.sasl.oauthbearer.unsecure.jwt group.protocol.type plugin.library.paths"
     " sasl.oauthbearer.metadata.authentication.type test.mock.",
     "it is a librdkafka property without an equivalent in krc", true},
    {"auto.commit.enable", "only enable.auto.commit counts", true},
    {"ssl.client.auth ssl.providers sasl.enabled.mechanisms security.inter.broker.protocol",
     "it is for brokers or other clients", true},
    {"offset.store.method offset.store.path",
     "offsets are in the group unless offset.store.file is set", true},
    {"enable.partition.eof", "krc always reports the end of a partition", true},
    {"debug", "it is librdkafka's; use trace or --trace, for example with all", true},
    {harmless, "it only concerns librdkafka", true},
};

/*
 * Settings that only ask for what krc does anyway, and librdkafka's defaults: NAME=VALUE, or NAME
 * for any value.  One string, which needs no relocations.
 */
static const char needless[] =
    "auto.commit.enable\0"
    "check.crcs\0"
    "debug\0"
    "enable.auto.offset.store=false\0"
    "enable.auto.offset.store=true\0"
    "enable.metrics.push\0"
    "enable.partition.eof\0"
    "enable.sasl.oauthbearer.unsecure.jwt=false\0"
    "enable.ssl.certificate.verification=true\0"
    "group.protocol.type=consumer\0"
    "key.deserializer\0"
    "offset.store.method=broker\0"
    "offset.store.path=.\0"
    "sasl.kerberos.kinit.cmd=kinit -R -t \"%{sasl.kerberos.keytab}\" -k %{sasl.kerberos.principal}"
    " || kinit -t \"%{sasl.kerberos.keytab}\" -k %{sasl.kerberos.principal}\0"
    "sasl.oauthbearer.assertion.algorithm=RS256\0"
    "sasl.oauthbearer.assertion.claim.exp.seconds=300\0"
    "sasl.oauthbearer.assertion.claim.jti.include=false\0"
    "sasl.oauthbearer.assertion.claim.nbf.seconds=60\0"
    "sasl.oauthbearer.grant.type=client_credentials\0"
    "sasl.oauthbearer.metadata.authentication.type=none\0"
    "sasl.oauthbearer.method=default\0"
    "sasl.oauthbearer.method=oidc\0"
    "sasl.oauthbearer.sub.claim.name=sub\0"
    "share.acknowledgement.mode=implicit\0"
    "value.deserializer\0";

static bool is_needless(const char *name, const char *value)
{
    size_t len = strlen(name);
    for (const char *at = needless; *at != '\0'; at += strlen(at) + 1)
        if (strncmp(at, name, len) == 0 &&
            (at[len] == '\0' || (at[len] == '=' && strcasecmp(at + len + 1, value) == 0)))
            return true;
    return false;
}

/* A property with an empty value requests no behaviour, so it counts as needless. */
const char *krc_config_needless(const char *name, const char *value)
{
    const struct krc_foreign *known = krc_find_foreign(name);
    if (known != NULL &&
        (known->names == harmless || *value == '\0' || krc_is_for_producers(name) ||
         is_needless(krc_without_registry(name), krc_alias_flag(value))))
        return known->why;
    return NULL;
}

/* Returns the next name in a list, and sets `*len` to its length, or to 0 at the end. */
static const char *next_name(const char *at, size_t *len)
{
    at += *len;
    at += *at == ' ';
    *len = strcspn(at, " ");
    return at;
}

static bool has_name(const struct krc_foreign *group, const char *name)
{
    size_t len = 0;
    for (const char *at = group->names; at = next_name(at, &len), len > 0;)
        if (strncmp(at, name, len) == 0 && (name[len] == '\0') != (at[len - 1] == '.'))
            return true;
    return false;
}

bool krc_is_for_producers(const char *name)
{
    return has_name(&(struct krc_foreign){.names = producers}, name);
}

/* Checks krc's own properties first, because some begin like foreign ones. */
const struct krc_foreign *krc_find_foreign(const char *name)
{
    name = krc_without_registry(name);
    if (krc_config_has(name))
        return NULL;
    for (size_t i = 0; i < sizeof foreign / sizeof *foreign; i++)
        if (has_name(&foreign[i], name))
            return &foreign[i];
    return NULL;
}

/* ---- The nearest name ---------------------------------------------------------------------- */

/* Finds the most similar known name.  krc's own properties come first, so that they win ties. */
static struct krc_nearest find_nearest(const char *to)
{
    struct krc_nearest nearest = krc_nearest(to);
    for (size_t i = 0; i < krc_property_count; i++)
        krc_nearest_consider(&nearest, krc_property_table[i].name,
                             strlen(krc_property_table[i].name));
    for (struct krc_alias alias = {0}; krc_alias_next(&alias);)
        krc_nearest_consider(&nearest, alias.name, strlen(alias.name));
    for (size_t i = 0; i < sizeof foreign / sizeof *foreign; i++) {
        size_t len = 0;
        for (const char *at = foreign[i].names; at = next_name(at, &len), len > 0;)
            if (at[len - 1] != '.')
                krc_nearest_consider(&nearest, at, len);
    }
    return nearest;
}

/* Returns whether the names are anagrams, as when the words of a name were swapped. */
static bool has_same_letters(const char *name, const struct krc_nearest *nearest)
{
    int counts[256] = {0};
    if (strlen(name) != nearest->len)
        return false;
    for (size_t i = 0; i < nearest->len; i++) {
        counts[(unsigned char)name[i]]++;
        counts[(unsigned char)nearest->name[i]]--;
    }
    for (int c = 0; c < 256; c++)
        if (counts[c] != 0)
            return false;
    return true;
}

enum { NAME_SIZE = 256 };

/*
 * Normalises a name: SECURITY_PROTOCOL and "security.protocol" in quotes become security.protocol.
 */
static void tidy(char to[NAME_SIZE], const char *name)
{
    size_t len = 0;
    for (; *name != '\0' && len < NAME_SIZE - 1; name++) {
        char c = (char)tolower((unsigned char)*name);
        if (strchr(KRC_PROPERTY_LETTERS, c) != NULL)
            to[len++] = (char)(c == '_' || c == '-' ? '.' : c);
    }
    to[len] = '\0';
}

/* Returns whether `name` is `meant` without its dots, such as groupid for group.id. */
static bool lacks_only_dots(const char *name, const char *meant)
{
    for (; *meant != '\0'; meant++)
        if (*name == *meant)
            name++;
        else if (*meant != '.')
            return false;
    return *name == '\0';
}

bool krc_is_near_miss(const char *name)
{
    char tidied[NAME_SIZE], meant[NAME_SIZE];
    tidy(tidied, name);
    struct krc_nearest nearest = find_nearest(tidied);
    snprintf(meant, sizeof meant, "%.*s", (int)nearest.len, nearest.name);
    const struct krc_foreign *other = krc_find_foreign(meant);
    if ((other != NULL && other->ignorable) || strcmp(meant, "config.file") == 0)
        return false;
    if (strchr(tidied, '.') == NULL)
        return *meant != '\0' && lacks_only_dots(tidied, meant);
    bool is_security = strncmp(tidied, "ssl.", 4) == 0 || strncmp(tidied, "sasl.", 5) == 0 ||
                       strncmp(tidied, "security.", 9) == 0;
    return has_same_letters(tidied, &nearest) ||
           (krc_nearest_is_near(&nearest) && (is_security || nearest.distance <= 2));
}

/*
 * Reports an unknown name.  An invalid name may be the second line of a secret, so the message does
 * not quote it.
 */
static int refuse_unknown(const char *name, krc_error *error)
{
    char tidied[NAME_SIZE];
    tidy(tidied, name);
    /* A registry's own client calls its address just "url". */
    bool is_registry = strcmp(tidied, "url") == 0 || strcmp(tidied, "registry.url") == 0;
    struct krc_nearest nearest = find_nearest(is_registry ? KRC_REGISTRY "url" : tidied);
    bool is_near = krc_nearest_is_near(&nearest) || has_same_letters(tidied, &nearest);
    if (name[strspn(name, KRC_PROPERTY_LETTERS)] != '\0' && !krc_is_near_miss(name))
        return krc_fail(error, KRC_E_INVALID,
                        "invalid property name: use letters, digits, dots, - and _");
    return krc_fail(error, KRC_E_INVALID,
                    is_near ? "unknown property \"%s\"; the nearest is %.*s"
                            : "unknown property \"%s\"",
                    name, (int)nearest.len, nearest.name);
}

int krc_refuse_name(const char *name, krc_error *error)
{
    const struct krc_foreign *known = krc_find_foreign(name);
    if (known == NULL)
        return refuse_unknown(name, error);
    if (known->ignorable)
        return krc_fail(error, KRC_E_INVALID, "%s does not apply to krc: %s", name, known->why);
    return krc_fail(error, KRC_E_UNSUPPORTED, "%s is not supported: %s", name, known->why);
}
