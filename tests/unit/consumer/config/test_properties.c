/*
 * Properties: names, values, and the errors for invalid ones.
 */
#include <krc-bindings.h>
#include <check.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/duration.h"
#include "consumer/config/config.h"
#include "tests/support/consume.h"
#include "tests/support/makelog.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

static krc_config *config;
static krc_error error;

static void setup(void)
{
    config = krc_config_new();
    ck_assert_ptr_nonnull(config);
}

static void teardown(void)
{
    krc_config_free(config);
}

static int set(const char *name, const char *value)
{
    return krc_config_set(config, name, value, &error);
}

static void check_refused(const char *name, const char *value, const char *what)
{
    char *before = strdup(krc_config_get(config, name) ? krc_config_get(config, name) : "");
    ck_assert_msg(set(name, value) == KRC_E_INVALID, "%s=%s", name, value);
    check_says(error.message, what);
    const char *now = krc_config_get(config, name);
    ck_assert_str_eq(now ? now : "", before); /* unchanged */
    free(before);
}

/* Every property is listed once, has its default value, and accepts it. */
START_TEST(all_properties)
{
    struct krc_property p, earlier;
    for (size_t n = 0; krc_config_property(n, &p); n++) {
        for (size_t i = 0; i < n && krc_config_property(i, &earlier); i++)
            ck_assert_str_ne(p.name, earlier.name);
        ck_assert(p.type[0] != '\0' && p.meaning[0] != '\0');
        const char *value = krc_config_get(config, p.name);
        ck_assert_str_eq(value ? value : "", p.default_value);
        ck_assert_int_eq(set(p.name, p.default_value), KRC_OK);
    }
    ck_assert_ptr_null(krc_config_get(config, "no.such.property"));
}
END_TEST

/* Programs rely on these names and defaults.  `make documented` notices a new property. */
START_TEST(known_defaults)
{
    static const char *const list[][2] = {
        {"allow.auto.create.topics", "false"},
        {"archive.history", "0"},
        {"archive.start.ms", "0"},
        {"archive.store.file", ""},
        {"arrow.strict", "true"},
        {"auto.commit.interval.ms", "5000"},
        {"auto.offset.reset", "nearest"},
        {"auto.offset.reset.start.only", "false"},
        {"basic.auth.credentials.source", ""},
        {"basic.auth.user.info", ""},
        {"batch.merge.records", "0"},
        {"bearer.auth.cache.expiry.buffer.seconds", "300"},
        {"bearer.auth.client.id", ""},
        {"bearer.auth.client.secret", ""},
        {"bearer.auth.credentials.source", "STATIC_TOKEN"},
        {"bearer.auth.identity.pool.id", ""},
        {"bearer.auth.issuer.endpoint.url", ""},
        {"bearer.auth.logical.cluster", ""},
        {"bearer.auth.scope", ""},
        {"bearer.auth.token", ""},
        {"bootstrap.servers", ""},
        {"broker.address.family", "any"},
        {"buffered.max.bytes", "67108864"},
        {"client.dns.lookup", "use_all_dns_ips"},
        {"client.id", "krc"},
        {"client.rack", ""},
        {"replay.new.losses.only", "false"},
        {"replay.new.schema", "false"},
        {"columns.portable", "false"},
        {"columns.read.ahead", "true"},
        {"commit.interval.bytes", "4194304"},
        {"commit.max.delay.ms", "5000"},
        {"commit.manual", "false"},
        {"commit.to.group", "false"},
        {"config.file", ""},
        {"config.file.borrower", "none"},
        {"connections.max.idle.ms", "540000"},
        {"decode.connect.types", "false"},
        {"save.schemas", "false"},
        {"decode.frame", "confluent"},
        {"decode.key", "bytes"},
        {"decode.value", "bytes"},
        {"decompressed.batch.max.bytes", "268435456"},
        {"default.api.timeout.ms", "60000"},
        {"enable.auto.commit", "false"},
        {"exclude.internal.topics", "true"},
        {"fetch.connections.max", "8"},
        {"fetch.max.bytes", "1048576"},
        {"fetch.max.wait.ms", "500"},
        {"fetch.min.bytes", "1"},
        {"garbage.collected", "false"},
        {"group.id", ""},
        {"group.instance.id", ""},
        {"group.protocol", "classic"},
        {"group.remote.assignor", ""},
        {"heartbeat.interval.ms", "3000"},
        {"heartbeat.thread", "auto"},
        {"https.ca.location", ""},
        {"https.ca.pem", ""},
        {"isolation.level", "read_committed"},
        {"key.subject.name.strategy", ""},
        {"log.dirs", ""},
        {"log.format", "current"},
        {"log.gaps", "auto"},
        {"max.partition.fetch.bytes", "1048576"},
        {"max.poll.interval.ms", "300000"},
        {"max.poll.records", "2147483647"},
        {"metadata.max.age.ms", "300000"},
        {"metadata.recovery.rebootstrap.trigger.ms", "300000"},
        {"metadata.recovery.strategy", "rebootstrap"},
        {"offset.store.file", ""},
        {"offset.store.add.tables", "false"},
        {"offset.store.moved.cluster", "false"},
        {"offset.store.ask.group", "false"},
        {"partition.assignment.strategy", "range,cooperative-sticky"},
        {"partition.by", "none"},
        {"partition.time.field", ""},
        {"partition.values.max", "1000"},
        {"rebalance.sets", "false"},
        {"receive.buffer.bytes", "-1"},
        {"receive.message.max.bytes", "100000000"},
        {"reconnect.backoff.max.ms", "1000"},
        {"reconnect.backoff.ms", "50"},
        {"record.filter", ""},
        {"record.filter.check.paths", "true"},
        {"request.timeout.ms", "30000"},
        {"retry.backoff.max.ms", "1000"},
        {"retry.backoff.ms", "100"},
        {"rotate.idle.ms", "600000"},
        {"rotate.interval.ms", "0"},
        {"s3.addressing.style", "auto"},
        {"s3.connections", "32"},
        {"s3.missing.files", "fail"},
        {"s3.sse", ""},
        {"s3.sse.kms.key.id", ""},
        {"s3.storage.class", ""},
        {"s3.tags", ""},
        {"sasl.jaas.config", ""},
        {"sasl.kerberos.keytab", ""},
        {"sasl.kerberos.min.time.before.relogin", "60000"},
        {"sasl.kerberos.principal", ""},
        {"sasl.kerberos.service.name", "kafka"},
        {"sasl.kerberos.ticket.renew.jitter", "0.05"},
        {"sasl.kerberos.ticket.renew.window.factor", "0.8"},
        {"sasl.login.connect.timeout.ms", "10000"},
        {"sasl.login.read.timeout.ms", "10000"},
        {"sasl.login.refresh.buffer.seconds", "300"},
        {"sasl.login.refresh.min.period.seconds", "60"},
        {"sasl.login.refresh.window.factor", "0.8"},
        {"sasl.login.refresh.window.jitter", "0.05"},
        {"sasl.login.retry.backoff.max.ms", "10000"},
        {"sasl.login.retry.backoff.ms", "100"},
        {"sasl.mechanism", ""},
        {"sasl.oauthbearer.aws.msk.iam", "false"},
        {"sasl.oauthbearer.client.credentials.client.id", ""},
        {"sasl.oauthbearer.client.credentials.client.secret", ""},
        {"sasl.oauthbearer.extensions", ""},
        {"sasl.oauthbearer.header.urlencode", "false"},
        {"sasl.oauthbearer.scope", ""},
        {"sasl.oauthbearer.token.command", ""},
        {"sasl.oauthbearer.token.endpoint.url", ""},
        {"sasl.password", ""},
        {"sasl.username", ""},
        {"schema.registry.http.connect.timeout.ms", "0"},
        {"schema.registry.http.read.timeout.ms", "0"},
        {"schema.registry.proxy.host", ""},
        {"schema.registry.proxy.port", "-1"},
        {"schema.registry.ssl.key.password", ""},
        {"schema.registry.ssl.keystore.location", ""},
        {"schema.registry.ssl.truststore.location", ""},
        {"schema.registry.url", ""},
        {"security.protocol", "PLAINTEXT"},
        {"send.buffer.bytes", "131072"},
        {"session.timeout.ms", "45000"},
        {"skip.corrupt.batches", "false"},
        {"socket.connection.setup.timeout.max.ms", "30000"},
        {"socket.connection.setup.timeout.ms", "10000"},
        {"spool.memory.bytes", "12582912"},
        {"ssl.cipher.suites", ""},
        {"ssl.enabled.protocols", "TLSv1.2,TLSv1.3"},
        {"ssl.endpoint.identification.algorithm", "https"},
        {"ssl.key.password", ""},
        {"ssl.keystore.certificate.chain", ""},
        {"ssl.keystore.key", ""},
        {"ssl.keystore.location", ""},
        {"ssl.keystore.password", ""},
        {"ssl.keystore.type", ""},
        {"ssl.protocol", "TLSv1.3"},
        {"ssl.truststore.certificates", ""},
        {"ssl.truststore.location", ""},
        {"ssl.truststore.password", ""},
        {"ssl.truststore.type", ""},
        {"strict", "false"},
        {"trace", ""},
        {"transaction.stuck.ms", "960000"},
        {"truncation.reset", "nearest"},
        {"value.subject.name.strategy", ""},
        {"window.wait.ms", "60000"},
        {"work.between.polls", "false"},
    };
    for (size_t i = 0; i < sizeof list / sizeof *list; i++) {
        struct krc_property p;
        size_t n = 0;
        do
            ck_assert_msg(krc_config_property(n++, &p), "%s is missing", list[i][0]);
        while (strcmp(p.name, list[i][0]) != 0);
        ck_assert_str_eq(p.default_value, list[i][1]);
    }
}
END_TEST

START_TEST(valid_values)
{
    static const char *const good[][2] = {
        {"auto.offset.reset", "earliest"},
        {"auto.offset.reset", "latest"},
        {"auto.offset.reset", "none"},
        {"auto.offset.reset", "error"},
        {"auto.offset.reset", "nearest"},
        {"auto.offset.reset", "by_duration:P1DT2H3M4.5S"},
        {"commit.interval.bytes", "1"},
        {"commit.interval.bytes", "9223372036854775807"},
        {"decompressed.batch.max.bytes", "2147483647"},
        {"group.id", "billing"},
        {"isolation.level", "read_uncommitted"},
        {"isolation.level", "read_committed"},
        {"log.format", "0.7"},
        {"log.format", "current"},
        {"log.gaps", "auto"},
        {"offset.store.file", "/tmp/krc.db"},
        {"receive.message.max.bytes", "1024"},
        {"skip.corrupt.batches", "true"},
        {"skip.corrupt.batches", "false"},
        {"sasl.mechanism", "SCRAM-SHA-512"},
        {"sasl.oauthbearer.token.endpoint.url", "file:///t"},
        {"security.protocol", "sasl_Plaintext"},
        {"ssl.enabled.protocols", "TLSv1.2,TLSv1.1,TLSv1"},
        {"ssl.endpoint.identification.algorithm", "HTTPS"},
        {"ssl.keystore.type", "pkcs12"},
    };
    for (size_t i = 0; i < sizeof good / sizeof *good; i++) {
        ck_assert_msg(set(good[i][0], good[i][1]) == KRC_OK, "%s", error.message);
        ck_assert_str_eq(krc_config_get(config, good[i][0]), good[i][1]);
    }
}
END_TEST

START_TEST(invalid_values)
{
    static const struct {
        const char *name, *value, *what;
    } bad[] = {
        {"auto.offset.reset", "soonest",
         "invalid auto.offset.reset \"soonest\": must be one of: nearest, earliest, latest, none, "
         "error, by_duration"},
        {"auto.offset.reset", "", "invalid auto.offset.reset \"\""},
        {"auto.offset.reset", "by_duration:", "an ISO 8601 duration such as PT1H"},
        {"auto.offset.reset", "by_duration:1h", "an ISO 8601 duration such as PT1H"},
        {"commit.interval.bytes", "0", "a number of bytes from 1 to 9223372036854775807"},
        {"commit.interval.bytes", "4MiB", "a number of bytes"},
        {"commit.interval.bytes", "9223372036854775808", "a number of bytes"},
        {"decompressed.batch.max.bytes", "2147483648", "from 1 to 2147483647"},
        {"isolation.level", "read", "read_committed, read_uncommitted"},
        {"isolation.level", "", "read_committed, read_uncommitted"},
        {"log.format", "0.8", "current, 0.7"},
        {"receive.message.max.bytes", "1023", "from 1024 to 2147483647"},
        {"receive.message.max.bytes", "-1", "from 1024"},
        {"receive.message.max.bytes", "", "from 1024"},
        {"skip.corrupt.batches", "yes", "false, true"},
        {"security.protocol", "TLS",
         "invalid security.protocol \"TLS\": must be one of: PLAINTEXT, SSL, SASL_PLAINTEXT, "
         "SASL_SSL"},
        {"sasl.oauthbearer.token.endpoint.url", "ftp://auth/token", "file:///PATH, https://HOST/"},
        {"sasl.oauthbearer.token.endpoint.url", "HTTPS://id:secret@auth/", "\"[hidden]\""},
        {"sasl.oauthbearer.header.urlencode", "yes", "false, true"},
        {"sasl.login.read.timeout.ms", "0", "from 1 to 1073741823"},
        {"ssl.enabled.protocols", "TLSv1.1,TLSv1", "must be one of: TLSv1.2, TLSv1.3"},
        {"ssl.truststore.type", "BKS", "PEM, PKCS12, JKS"},
        {"ssl.protocol", "TLSv1.1", "TLSv1.3, TLSv1.2, TLS, SSL"},
        {"fetch.connections.max", "33", "a number of connections from 1 to 32"},
        {"fetch.max.wait.ms", "-1", "a number of milliseconds from 0 to 2147483647"},
        {"fetch.max.wait.ms", "0.5s", "a number of milliseconds"},
        {"fetch.max.bytes", "2147483648", "a number of bytes from 0 to 2147483647"},
        {"buffered.max.bytes", "0", "a number of bytes from 1"},
        {"metadata.max.age.ms", "-1", "a number of milliseconds from 0 to 9223372036854775807"},
        {"receive.buffer.bytes", "-2", "a number of bytes from -1"},
        {"client.dns.lookup", "default", "use_all_dns_ips, resolve_canonical_bootstrap_servers_o"},
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        check_refused(bad[i].name, bad[i].value, bad[i].what);
}
END_TEST

START_TEST(the_nearest_name)
{
    static const char *const names[][2] = {
        {"isolation.levle", "isolation.level"},
        {"log.dir", "log.dirs"},
        {"auto.reset.offset", "auto.offset.reset"},
        {"group", "group.id"},
        {"skip.corupt.batch", "skip.corrupt.batches"},
        {"group.instance", "group.instance.id"},
        {"key.deserialiser", "key.deserializer"},
        {"linger", "linger.ms"},
        {"ssl.truststore.loc", "ssl.truststore.location"},
    };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char what[128];
        snprintf(what, sizeof what, "unknown property \"%s\"; the nearest is %s", names[i][0],
                 names[i][1]);
        ck_assert_int_eq(set(names[i][0], "1"), KRC_E_INVALID);
        check_says(error.message, what);
    }
    char long_name[4096];
    memset(long_name, 'x', sizeof long_name - 1);
    long_name[sizeof long_name - 1] = '\0';
    ck_assert_int_eq(set(long_name, "1"), KRC_E_INVALID);
    ck_assert_int_eq(set("Group.id", "1"), KRC_E_INVALID);
    check_says(error.message, "the nearest is group.id");
    ck_assert_int_eq(set("no.such", "1"), KRC_E_INVALID);
    ck_assert_str_eq(error.message, "unknown property \"no.such\""); /* nothing is near */
    ck_assert_int_eq(krc_config_set(config, "no.such", "1", NULL), KRC_E_INVALID);
}
END_TEST

START_TEST(kafka_properties_that_do_not_apply)
{
    static const struct {
        const char *name;
        int code;
        const char *what;
    } names[] = {
        {"share.acquire.mode", KRC_E_INVALID, "joins no share groups"},
        {"metrics.context.cluster", KRC_E_INVALID, "krc has its own metrics"},
        {"compression.kodec", KRC_E_INVALID, "only for producers"},
        {"schema.registry.reflection", KRC_E_INVALID, "for a registry"},
        {"ssl.provider", KRC_E_INVALID, "krc uses OpenSSL"},
        {"sasl.login.class", KRC_E_INVALID, "it names Java classes"},
        {"sasl.kerberos.kinit.cmd", KRC_E_INVALID, "runs no kinit"},
        {"sasl.oauthbearer.jwks.endpoint.url", KRC_E_INVALID, "tokens are checked by brokers"},
        {"ssl.engine.factory.class", KRC_E_UNSUPPORTED,
         "ssl.engine.factory.class is not supported: it names a Java class"},
        {"sasl.oauthbearer.assertion.file", KRC_E_UNSUPPORTED,
         "only with a client secret; use sasl.oauthbearer.token.command"},
        {"config.providers", KRC_E_INVALID, "file, directory and env are always resolved"},
        {"config.providers.env.class", KRC_E_INVALID, "file, directory and env are always"},
    };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        ck_assert_int_eq(set(names[i].name, "1"), names[i].code);
        check_says(error.message, names[i].what);
        ck_assert_ptr_null(krc_config_get(config, names[i].name));
    }
}
END_TEST

static char servers[256];

static int tell_server(void *arg, const char *host, uint16_t port)
{
    size_t len = strlen(servers);
    snprintf(servers + len, sizeof servers - len, "(%s %d)", host, port);
    return port == 7 ? *(const int *)arg : 0;
}

START_TEST(lists_of_brokers)
{
    static const char *const good[][2] = {
        {"", ""},
        {"SASL_SSL://a:1,ssl://[::1]:2", "(a 1)(::1 2)"},
        {"localhost:9092", "(localhost 9092)"},
        {"a:1,b.example.:65535", "(a 1)(b.example. 65535)"},
        {" a:1 , b:2,\n", "(a 1)(b 2)"},
        {"10.0.0.1:9092", "(10.0.0.1 9092)"},
        {"localhost,b:1,[::1]", "(localhost 9092)(b 1)(::1 9092)"},
        {"[::1]:9092", "(::1 9092)"},
        {"[fe80::1%eth0]:9092,[::ffff:10.0.0.1]:1", "(fe80::1%eth0 9092)(::ffff:10.0.0.1 1)"},
    };
    static const char *const bad[][2] = {
        {"a:0", "\"a:0\": the port must be from 1 to 65535"},
        {"a:65536", "from 1 to 65535"},
        {"a:", "from 1 to 65535"},
        {"a:9O92", "from 1 to 65535"},
        {"a:000009092", "from 1 to 65535"},
        {"a:-1", "from 1 to 65535"},
        {":9092", "\":9092\": no host"},
        {"[]:9092", "\"[]:9092\": no host"},
        {"[::1:9092", "\"[::1:9092\": use [ADDRESS]:PORT"},
        {"[::1,::2]:9092", "\"[::1\": use [ADDRESS]:PORT"},
        {"[::1]9092", "\"[::1]9092\": use HOST:PORT"},
        {"::1:9092", "\"::1:9092\": put an IPv6 address in brackets: [::1]:9092"},
        {"fe80::1:9092", "put an IPv6 address in brackets"},
        {"a/b:9092", "\"a/b:9092\": use HOST:PORT"},
        {",", "no broker in \",\""},
        {"  ", "no broker in"},
    };
    int end = 0;
    for (size_t i = 0; i < sizeof good / sizeof *good; i++) {
        servers[0] = '\0';
        ck_assert_msg(set("bootstrap.servers", good[i][0]) == KRC_OK, "%s", error.message);
        ck_assert_int_eq(krc_parse_servers(good[i][0], tell_server, &end, &error), 0);
        ck_assert_str_eq(servers, good[i][1]);
    }
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        check_refused("bootstrap.servers", bad[i][0], bad[i][1]);
    end = 5;
    servers[0] = '\0';
    ck_assert_int_eq(krc_parse_servers("a:1,b:7,c:1", tell_server, &end, &error), 5);
    ck_assert_str_eq(servers, "(a 1)(b 7)");
    char longest[300];
    memset(longest, 'a', sizeof longest);
    memcpy(longest + 255, ":1", 3);
    ck_assert_int_eq(set("bootstrap.servers", longest), KRC_OK);
    memcpy(longest + 255, "a:1", 4);
    check_refused("bootstrap.servers", longest, "the host name is too long");
}
END_TEST

/* Kafka's clients accept up to Long.MAX_VALUE; adding a clock's time must not overflow. */
START_TEST(times)
{
    ck_assert_int_eq(set("connections.max.idle.ms", "-1"), KRC_OK);
    ck_assert_int_eq(config->idle_close_ms, -1);
    ck_assert_int_eq(set("connections.max.idle.ms", "9223372036854775807"), KRC_OK);
    ck_assert_int_eq(config->idle_close_ms, KRC_LONGEST_MS);
    ck_assert_str_eq(krc_config_get(config, "connections.max.idle.ms"), "9223372036854775807");
    ck_assert_int_eq(set("request.timeout.ms", "0"), KRC_OK);
    ck_assert_int_eq(config->request_timeout_ms, 0);
}
END_TEST

START_TEST(texts_that_are_too_long_for_requests)
{
    static char text[INT16_MAX + 2];
    memset(text, 'x', INT16_MAX);
    ck_assert_int_eq(set("client.id", text), KRC_OK);
    text[INT16_MAX] = 'x';
    check_refused("client.id", text, "client.id must not be longer than 32767 bytes");
    check_refused("client.rack", text, "client.rack must not be longer than 32767 bytes");
}
END_TEST

START_TEST(durations)
{
    static const struct {
        const char *text;
        int64_t ms;
    } good[] = {{"PT1H", 3600000},  {"P1D", 86400000}, {"P2W", 1209600000},       {"PT0.25S", 250},
                {"PT90M", 5400000}, {"PT0S", 0},       {"P1DT2H3M4.5S", 93784500}};
    static const char *const bad[] = {
        "",       "P",     "PT",    "1H",     "PT1",   "PT1X",     "P1H",   "P1DT",    "PTH",
        "PT-1H",  "PT1HP", "P1M",   "P1Y",    "pt1h",  "PT1H ",    "PT 1H", "PT1e99S", "PTnanS",
        "PTinfS", "P1e5D", "P0x1D", "PT0x1S", "PT.5S", "PT1.2.3S", "PT1..S"};
    int64_t ms;
    for (size_t i = 0; i < sizeof good / sizeof *good; i++) {
        ck_assert_msg(krc_parse_duration(good[i].text, &ms), "%s", good[i].text);
        ck_assert_int_eq(ms, good[i].ms);
    }
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        ck_assert_msg(!krc_parse_duration(bad[i], &ms), "%s", bad[i]);
}
END_TEST

START_TEST(log_dirs)
{
    ck_assert_int_eq(set("log.dirs", "/a,/b,,/c,"), KRC_OK);
    ck_assert_uint_eq(config->log_dir_count, 3);
    ck_assert_str_eq(config->log_dirs[0], "/a");
    ck_assert_str_eq(config->log_dirs[2], "/c");
    ck_assert_int_eq(set("log.dirs", "/d"), KRC_OK); /* replaces them */
    ck_assert_uint_eq(config->log_dir_count, 1);
    ck_assert_int_eq(krc_config_add_log_dir(config, "", &error), KRC_E_INVALID);
    check_says(error.message, "directory is empty");
}
END_TEST

START_TEST(a_path_with_a_comma)
{
    krc *handle;
    tempdir_make();
    tempdir_mkdir("a,b");
    tempdir_mkdir("a,b/t-0");
    make_plain(0, 5);
    tempdir_write("a,b/t-0/00000000000000000000.log", make_bytes.data, make_bytes.len);
    krc_buffer_free(&make_bytes);
    ck_assert_int_eq(krc_config_add_log_dir(config, tempdir_path("a,b"), &error), KRC_OK);
    ck_assert_int_eq(krc_open(&handle, config, &error), KRC_OK);
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
    ck_assert_str_eq(consume_all(handle), "0-4");
    krc_close(handle);
    tempdir_remove();
}
END_TEST

/* The handle has a copy. */
START_TEST(a_copy)
{
    ck_assert_int_eq(set("log.dirs", "/a"), KRC_OK);
    ck_assert_int_eq(krc_config_add_log_dir(config, "/b,c", &error), KRC_OK);
    ck_assert_int_eq(set("group.id", "billing"), KRC_OK);
    ck_assert_int_eq(set("auto.offset.reset", "by_duration:PT1H"), KRC_OK);
    krc_config *copy = krc_config_copy(config);
    ck_assert_int_eq(set("group.id", "other"), KRC_OK);
    ck_assert_uint_eq(copy->log_dir_count, 2);
    ck_assert_str_eq(copy->log_dirs[1], "/b,c");
    ck_assert_str_eq(copy->group_id, "billing");
    ck_assert_int_eq(copy->reset_policy, KRC_RESET_BY_DURATION);
    ck_assert_int_eq(copy->reset_duration_ms, 3600000);
    krc_config_free(copy);
    krc_config_free(NULL);
}
END_TEST

/* ---- Properties files ---------------------------------------------------------------------- */

/* Texts, and the result of java.util.Properties (OpenJDK 17), with trimmed values. */
START_TEST(as_java_reads_them)
{
    static const char *const texts[][2] = {
        {"Truth = Beauty", "Truth|Beauty;"},
        {" Truth:Beauty", "Truth|Beauty;"},
        {"Truth                    :Beauty", "Truth|Beauty;"},
        {"fruits    apple, banana, \\\n   pear, \\\r\n   \tmango\n",
         "fruits|apple, banana, pear, mango;"},
        {"cheeses", "cheeses|;"},
        {"# no=1\n  ! no=2\n\n\t\f\r\ra=1\\\n#2", "a|1#2;"},
        {"a=1\\\n\nb=2", "a|1;b|2;"},
        {"a=1\\\\\nb=2\\\\\\\n3", "a|1\\;b|2\\3;"},
        {"\\\n\\\r\n#no\na b c", "a|b c;"},
        {"#no\\\na=1", "a|1;"},
        {"a\\ b\\=\\:c=d\\ne\\tf\\q\\\"", "a b=:c|d\ne\tfq\";"},
        {"a==b: c", "a|=b: c;"},
        {"a : = b", "a|= b;"},
        {"= b\n:c\n", "|b;|c;"},
        {"a = \\  b \\ ", "a|b;"},
        {"a=\\u0041\\u00e9\\u20ac\\uD83D\\ude00", "a|A\u00e9\u20ac\U0001f600;"},
        {"\\u0061\\u003db=\u00e9", "a=b|\u00e9;"},
        {"a=1\na=2\rb", "a|1;a|2;b|;"},
        {"", ""},
        {"\n#", ""},
    };
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        char *text = strdup(texts[i][0]), found[256] = "";
        struct krc_properties p = krc_properties(text);
        const char *name, *value;
        while (krc_properties_next(&p, &name, &value, &error) == 1)
            snprintf(found + strlen(found), sizeof found - strlen(found), "%s|%s;", name, value);
        ck_assert_str_eq(found, texts[i][1]);
        free(text);
    }
}
END_TEST

static char ignored[256];

static void note_ignored(void *arg, const char *name)
{
    ck_assert_ptr_eq(arg, ignored);
    strcat(strcat(ignored, name), ";");
}

static int load(const char *text)
{
    ignored[0] = '\0';
    tempdir_make();
    tempdir_write_text("client.properties", text);
    int rc =
        krc_config_load(config, tempdir_path("client.properties"), note_ignored, ignored, &error);
    tempdir_remove();
    return rc;
}

static void check_is(const char *name, const char *value)
{
    const char *now = krc_config_get(config, name);
    ck_assert_str_eq(now == NULL ? "" : now, value);
}

/* Calls override files, in any order; later files override earlier ones. */
START_TEST(a_file_and_calls)
{
    ck_assert_int_eq(set("client.id", "said"), KRC_OK);
    ck_assert_int_eq(load("client.id=file\ngroup.id=file\nlog.dirs=/a,/b\nacks=all\n"
                          "fetch.min.bytes=7\nmetrics.context.x=y\nclient.rack=file"),
                     KRC_OK);
    ck_assert_str_eq(ignored, "acks;metrics.context.x;");
    check_is("client.id", "said");
    check_is("group.id", "file");
    check_is("fetch.min.bytes", "7");
    ck_assert_int_eq(config->fetch_min_bytes, 7);
    ck_assert_uint_eq(config->log_dir_count, 2);
    ck_assert_int_eq(set("group.id", "said"), KRC_OK);
    ck_assert_int_eq(krc_config_add_log_dir(config, "/c", &error), KRC_OK);
    ck_assert_int_eq(load("group.id=file2\nfetch.min.bytes=8\nlog.dirs=/d\n"), KRC_OK);
    check_is("group.id", "said");
    check_is("fetch.min.bytes", "8");
    check_is("client.rack", "file");
    check_is("log.dirs", "");
    ck_assert_uint_eq(config->log_dir_count, 1);
    ck_assert_str_eq(config->log_dirs[0], "/c");
}
END_TEST

/* Some editors write it at the start of a file. */
START_TEST(a_byte_order_mark)
{
    ck_assert_int_eq(load("\xef\xbb\xbfgroup.id=g\nclient.id=c\n"), KRC_OK);
    check_is("group.id", "g");
    check_is("client.id", "c");
    ck_assert_int_eq(load("\xef\xbb\xbf"), KRC_OK);
}
END_TEST

START_TEST(a_file_of_java)
{
    ck_assert_int_eq(
        load("group.protocol=CONSUMER\nallow.auto.create.topics=True\n"
             "# k\xe4se\nsasl.password=k\\u00e4se\nclient.id=k\xc3\xa4se\nauto.register.schemas=x\n"
             "ssl.client.auth=none\nproducer.sasl.mechanism=PLAIN\nHOME=/\n=\n"
             "isolation.level=READ_UNCOMMITTED\nsasl.mechanism=plain"),
        KRC_OK);
    ck_assert(config->group_protocol && config->auto_create_topics && config->read_uncommitted);
    ck_assert_str_eq(krc_config_text(config, "sasl.password"), "k\xc3\xa4se");
    check_is("client.id", "k\xc3\xa4se");
    check_says(ignored, "ssl.client.auth;producer.sasl.mechanism;(an unusual name);");
}
END_TEST

START_TEST(other_bytes_are_refused_with_their_line)
{
    ck_assert_int_eq(load("! k\xe4se\r\nsasl.password=k\xe4se\r\n"), KRC_E_INVALID);
    check_says(error.message, ", line 2: the property is not UTF-8");
    char text[100], path[] = "/tmp/krc-test-XXXXXX";
    int fd = mkstemp(path);
    ck_assert_int_eq(write(fd, "\n\na=\xe4", 5), 5);
    close(fd);
    snprintf(text, sizeof text, "client.id=${file:%s:a}", path);
    ck_assert_int_eq(load(text), KRC_E_INVALID);
    unlink(path);
    check_says(error.message, ", line 3: the property is not UTF-8");
}
END_TEST

START_TEST(a_file_of_kcat)
{
    ck_assert_int_eq(load("metadata.broker.list=a:1\nsasl.mechanisms=PLAIN\nssl.ca.location=ca\n"
                          "ssl.key.location=k\nssl.certificate.location=c\n"
                          "socket.keepalive.enable=true\nqueued.max.messages.kbytes=2\n"
                          "socket.send.buffer.bytes=0\nauto.offset.reset=smallest\n"
                          "ssl.endpoint.identification.algorithm=none\nsasl.mechanism=plain\n"
                          "allow.auto.create.topics=1\nenable.ssl.certificate.verification=true"),
                     KRC_OK);
    check_is("bootstrap.servers", "a:1");
    check_is("ssl.truststore.location", "ca");
    check_is("ssl.keystore.certificate.chain", "file:c");
    ck_assert_str_eq(krc_config_text(config, "ssl.keystore.key"), "file:k");
    check_is("buffered.max.bytes", "2048");
    check_is("send.buffer.bytes", "-1");
    ck_assert(config->reset_policy == KRC_RESET_EARLIEST && config->auto_create_topics);
    ck_assert(!config->checks_host);
    ck_assert_int_eq(load("ssl.crl.location=crl.pem"), KRC_E_UNSUPPORTED);
}
END_TEST

START_TEST(backslashes_of_kcat)
{
    ck_assert_int_eq(load("sasl.password=a\\b\\\\c\\u\\=\\\nsasl.username = CORP\\tom\r\n"
                          "schema.registry.ssl.ca.location=a\\n\nssl.ca.pem=a\\nb\nclient.id=\\c"),
                     KRC_OK);
    ck_assert_str_eq(krc_config_text(config, "sasl.password"), "a\\b\\\\c\\u=\\");
    check_is("sasl.username", "CORP\\tom");
    check_is("schema.registry.ssl.truststore.location", "a\\n");
    check_is("ssl.truststore.certificates", "a\nb");
    check_is("client.id", "c");
    ck_assert_int_eq(load("sasl.mechanism=PLAIN\nsasl.password=a\\\\b\\\n  c"), KRC_OK);
    ck_assert_str_eq(krc_config_text(config, "sasl.password"), "a\\bc"); /* not a file of kcat */
}
END_TEST

START_TEST(two_properties_of_librdkafka)
{
    ck_assert_int_eq(load("socket.timeout.ms=1\nrequest.timeout.ms=2\nmetadata.max.age.ms=3\n"
                          "topic.metadata.refresh.interval.ms=4"),
                     KRC_OK);
    ck_assert(config->request_timeout_ms == 1 && config->metadata_max_age_ms == 4);
    ck_assert_int_eq(set("request.timeout.ms", "5"), KRC_OK);
    ck_assert_int_eq(config->request_timeout_ms, 5);
}
END_TEST

START_TEST(tls_of_a_registry)
{
    ck_assert_int_eq(
        load("schema.registry.ssl.keystore.password=a\nschema.registry.ssl.provider=b"), KRC_OK);
    krc_config *copy = krc_config_copy(config);
    ck_assert_str_eq(krc_config_get(copy, "schema.registry.ssl.keystore.password"), "[hidden]");
    ck_assert_ptr_null(krc_config_get(copy, "ssl.keystore.password"));
    krc_config_free(copy);
    ck_assert_int_eq(load("schema.registry.ssl.crl.location=a"), KRC_E_UNSUPPORTED);
    ck_assert_int_eq(load("schema.registry.ssl.truststore.locaton=a"), KRC_E_INVALID);
}
END_TEST

START_TEST(near_misses)
{
    static const char *const lines[][2] = {
        {"Fetch.Min.Bytes=1", "the nearest is fetch.min.bytes"},
        {"SECURITY_PROTOCOL=SSL", "the nearest is security.protocol"},
        {"\"security.protocol\": \"SSL\",", "the nearest is security.protocol"},
        {"ssl.trust.store.locaton=x", "the nearest is ssl.truststore.location"},
        {"groupid=g", "the nearest is group.id"},
        {"securityProtocol=SSL", "the nearest is security.protocol"},
        {"autoOffsetReset=none", "the nearest is auto.offset.reset"},
        {"ssl.ca.locaton=x", "the nearest is ssl.ca.location"},
    };
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        ck_assert_int_eq(load(lines[i][0]), KRC_E_INVALID);
        check_says(error.message, lines[i][1]);
    }
}
END_TEST

/* As by Kafka's config providers. */
START_TEST(references_to_other_files)
{
    static const char content[] = "\xef\xbb\xbf"
                                  "group.id=a\ngroup.id = from\\ file \n";
    char text[256], path[] = "/tmp/krc-test-XXXXXX";
    int fd = mkstemp(path);
    ck_assert_int_eq(write(fd, content, sizeof content - 1), (int)sizeof content - 1);
    close(fd);
    setenv("KRC_TEST_GROUP", "env", 1);
    snprintf(text, sizeof text, "group.id=<${file:%s:group.id}|${env:KRC_TEST_GROUP}|${x}${v:y}$>",
             path);
    ck_assert_int_eq(load(text), KRC_OK);
    check_is("group.id", "<from file|env|${x}${v:y}$>");
    snprintf(text, sizeof text, "config.providers=x\nclient.id=${dir:/tmp:%s}",
             path + strlen("/tmp/"));
    ck_assert_int_eq(load(text), KRC_OK);
    check_is("client.id", content + 3); /* without the byte order mark */
    unlink(path);
    static const char *const bad[][2] = {
        {"group.id=${env:KRC_NO_SUCH}", "line 1: ${env:KRC_NO_SUCH}: there is no such"},
        {"group.id=${file:/nowhere:b}", "cannot open /nowhere"},
        {"group.id=${dir:/tmp:../b}", "must not have a slash"},
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        ck_assert_int_lt(load(bad[i][0]), 0);
        check_says(error.message, bad[i][1]);
    }
}
END_TEST

/* The error names the line on which the property begins; nothing from the file is set. */
START_TEST(invalid_files)
{
    static const struct {
        const char *text;
        int code;
        const char *what;
    } bad[] = {
        {"group.id=g\n\n#\ngroup.idd=x", KRC_E_INVALID,
         "/client.properties, line 4: unknown property \"group.idd\"; the nearest is group.id"},
        {"group.id=g\nisolation.level = \\\n  read\n", KRC_E_INVALID,
         "/client.properties, line 2: invalid isolation.level \"read\""},
        {"group.id=g\rbootstrap.servers=a:1,\\\n b:\r\n", KRC_E_INVALID,
         "line 2: bootstrap.servers: invalid entry \"b:\": the port"},
        {"group.id=g\nssl.crl.location=x", KRC_E_UNSUPPORTED,
         "line 2: ssl.crl.location is not supported"},
        {"security.protocol=TLS", KRC_E_INVALID, "line 1: invalid security.protocol \"TLS\""},
        {"group.id=\\u12", KRC_E_INVALID, "line 1: invalid \\u escape"},
        {"group.id=\\u+123", KRC_E_INVALID, "line 1: invalid \\u escape"},
        {"group.id=\\ud83d", KRC_E_INVALID, "invalid \\u escape"},
        {"group.id=\\ude00\\ud83d", KRC_E_INVALID, "invalid \\u escape"},
        {"group.id=\\u0000", KRC_E_INVALID, "invalid \\u escape"},
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        ck_assert_int_eq(load(bad[i].text), bad[i].code);
        check_says(error.message, bad[i].what);
        check_is("group.id", "");
    }
}
END_TEST

START_TEST(unreadable_files)
{
    static char large[(1 << 20) + 2];
    tempdir_make();
    const char *path = tempdir_path("no");
    ck_assert_int_eq(krc_config_load(config, path, NULL, NULL, &error), KRC_E_NOT_FOUND);
    check_says(error.message, path);
    ck_assert_int_eq(krc_config_load(config, tempdir_path("."), NULL, NULL, &error), KRC_E_IO);
    tempdir_write("nul", "group.id=a\0b", 12);
    ck_assert_int_eq(krc_config_load(config, tempdir_path("nul"), NULL, NULL, &error),
                     KRC_E_INVALID);
    check_says(error.message, "/nul: line 1 contains a NUL byte");
    memset(large, '\n', sizeof large);
    tempdir_write("large", large, sizeof large - 1);
    ck_assert_int_eq(krc_config_load(config, tempdir_path("large"), NULL, NULL, &error),
                     KRC_E_TOO_LARGE);
    tempdir_write("full", large, sizeof large - 2);
    ck_assert_int_eq(krc_config_load(config, tempdir_path("full"), NULL, NULL, &error), KRC_OK);
    tempdir_write_text("ignored", "acks=all");
    ck_assert_int_eq(krc_config_load(config, tempdir_path("ignored"), NULL, NULL, &error), KRC_OK);
    tempdir_remove();
}
END_TEST

/* "sasl.login." begins foreign names, and some of krc's own. */
START_TEST(own_names_are_not_foreign)
{
    struct krc_property property;
    for (size_t i = 0; krc_config_property(i, &property); i++)
        ck_assert_msg(krc_find_foreign(property.name) == NULL, "%s", property.name);
    ck_assert_ptr_nonnull(krc_find_foreign("sasl.login.class"));
}
END_TEST

START_TEST(assignors_by_name_or_class)
{
    const char *name = "partition.assignment.strategy";
    ck_assert_int_eq(set(name, "range, org.apache.kafka.clients.consumer.StickyAssignor"), KRC_OK);
    ck_assert_int_eq(set(name, "range,com.example.StickyAssignor"), KRC_E_UNSUPPORTED);
    check_says(error.message, "unknown assignor \"com.example.StickyAssignor\"");
    check_refused(name, ",", "must name one to");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        all_properties,
        known_defaults,
        valid_values,
        invalid_values,
        the_nearest_name,
        kafka_properties_that_do_not_apply,
        lists_of_brokers,
        times,
        texts_that_are_too_long_for_requests,
        durations,
        log_dirs,
        a_path_with_a_comma,
        a_copy,
        as_java_reads_them,
        a_file_and_calls,
        a_byte_order_mark,
        other_bytes_are_refused_with_their_line,
        a_file_of_java,
        a_file_of_kcat,
        backslashes_of_kcat,
        two_properties_of_librdkafka,
        tls_of_a_registry,
        near_misses,
        references_to_other_files,
        invalid_files,
        unreadable_files,
        own_names_are_not_foreign,
        assignors_by_name_or_class,
    };
    return run_tests("config/properties", tests, sizeof tests / sizeof *tests, setup, teardown);
}
