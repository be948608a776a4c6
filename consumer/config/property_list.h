/*
 * All properties: names, defaults, how values are read, and what `-X list` and
 * docs/reference/properties.md say about them.  properties.c makes a table of all but the meanings,
 * and property_help.c a table of the meanings, which most programs do not link.  Each of the two
 * files defines PROPERTY first.
 */
#ifndef KRC_CONSUMER_CONFIG_PROPERTY_LIST_H
#define KRC_CONSUMER_CONFIG_PROPERTY_LIST_H

#include "kafka/security/sasl_settings.h"

enum {
    P_WIRE_TEXT = INT16_MAX,    /* the longest text in a request */
    P_LOGIN_MS = INT32_MAX / 2, /* libcurl waits for the sum of two such timeouts */
};

/* clang-format off */

/* A row is NAME, VALUES, DEFAULT, ..., MEANING.  Without a field, the value is only checked and
 * kept as text (krc_config_text). */
#define P_FIELD(name) .field = offsetof(krc_config, name)
#define P_TEXTS(name, values, standard, words) name "\0" values "\0" standard "\0" words
#define P_PARSED(name, values, standard, function, meaning) \
    PROPERTY(meaning, P_TEXTS(name, values, standard, ""), .parse = function)
#define P_KEPT(name, values, standard, meaning) P_PARSED(name, values, standard, NULL, meaning)
#define P_SECRET(name, values, meaning) P_PARSED(name, values, "", krc_value_secret, meaning)
#define P_TEXT(name, values, standard, to, longest, meaning) \
    PROPERTY(meaning, P_TEXTS(name, values, standard, ""), krc_value_text, P_FIELD(to), \
             .max = longest)
#define P_NUMBER(name, unit, standard, function, to, least, most, meaning) \
    PROPERTY(meaning, P_TEXTS(name, unit, standard, ""), function, P_FIELD(to), .min = least, \
             .max = most)
#define P_BYTES(name, standard, to, least, most, meaning) \
    P_NUMBER(name, "bytes", standard, krc_value_number, to, least, most, meaning)
#define P_MS(name, standard, to, least, most, meaning) \
    P_NUMBER(name, "milliseconds", standard, krc_value_ms, to, least, most, meaning)
#define P_CHOICE(name, values, standard, function, to, words, meaning) \
    PROPERTY(meaning, P_TEXTS(name, values, standard, words), function, P_FIELD(to))
#define P_FLAG(name, standard, to, meaning) \
    P_CHOICE(name, "false, true", standard, krc_value_choice, to, "false true", meaning)
#define P_STORE_TYPE(name, to) \
    P_CHOICE(name, "PEM, PKCS12, JKS", "", krc_value_choice, to, " PEM PKCS12 JKS", \
             "type of the file; JKS and PKCS12 are recognised by their content")

#define KRC_PROPERTIES \
    P_FLAG("allow.auto.create.topics", "false", auto_create_topics, \
        "true: let brokers create a topic that is requested and does not exist (the default of " \
        "Kafka's clients); krc only reads, and a misspelt name must not create a topic"), \
    P_NUMBER("archive.history", "number", "0", krc_value_number, archive_history, 0, INT32_MAX, \
        "which history to read from an archive whose topic was recreated or truncated; 0: the " \
        "first that has not expired, with a warning if there is a later one"), \
    P_NUMBER("archive.start.ms", "milliseconds", "0", krc_value_number, archive_start_ms, -1, INT64_MAX, \
        "look up a bucket's files from this timestamp on at once; -1: when they are read. " \
        "Above 0, expired offsets are no loss. The command sets it"), \
    P_KEPT("archive.store.file", "path", "", \
        "the store of the first archive in log.dirs, if its replay had one of its own"), \
    P_MS("auto.commit.interval.ms", "5000", commit_interval_ms, 0, INT32_MAX, \
        "time between the commits of enable.auto.commit, and of krc read"), \
    P_PARSED("auto.offset.reset", "nearest, earliest, latest, none, error, by_duration:DURATION", \
        "nearest", krc_value_reset, \
        "where to continue if the committed offset is not in the log, or there is none; " \
        "nearest: the log start for an offset below it, and for one beyond the end the offset " \
        "where the histories diverge; none, error: stop"), \
    P_KEPT("basic.auth.credentials.source", "USER_INFO, URL, SASL_INHERIT", "", \
        "where the user and password for the schema registry are: in basic.auth.user.info, in " \
        "schema.registry.url, or in the settings of SASL; empty: in one of the first two"), \
    P_SECRET("basic.auth.user.info", "USER:PASSWORD", \
        "credentials for schema.registry.url; a secret, see sasl.password"), \
    P_NUMBER("batch.merge.records", "records", "0", krc_value_number, merge_records, 0, \
        INT32_MAX, "a poll merges the stored batches of a partition that are already fetched, " \
        "until it has this many records or about 1 MB. It never waits for more, and " \
        "max.poll.records stays the limit. 0: each stored batch is delivered alone"), \
    P_NUMBER("bearer.auth.cache.expiry.buffer.seconds", "seconds", "300", krc_value_seconds, \
        bearer_buffer_ms, 0, INT16_MAX, \
        "replaces sasl.login.refresh.buffer.seconds for the schema registry's tokens"), \
    P_KEPT("bearer.auth.client.id", "text", "", "client id for bearer.auth.issuer.endpoint.url"), \
    P_SECRET("bearer.auth.client.secret", "text", "client secret; a secret, see sasl.password"), \
    P_CHOICE("bearer.auth.credentials.source", \
        "STATIC_TOKEN, OAUTHBEARER, SASL_OAUTHBEARER_INHERIT", "STATIC_TOKEN", krc_value_choice, \
        bearer_source, "STATIC_TOKEN OAUTHBEARER SASL_OAUTHBEARER_INHERIT", \
        "where the schema registry's token comes from: bearer.auth.token; " \
        "bearer.auth.issuer.endpoint.url; or the settings of SASL, which bearer.auth.* override"), \
    P_KEPT("bearer.auth.identity.pool.id", "text", "", \
        "sent to the schema registry as Confluent-Identity-Pool-Id"), \
    P_PARSED("bearer.auth.issuer.endpoint.url", "file:///PATH, https://HOST/PATH, http:...", "", \
        krc_value_token_url, "as sasl.oauthbearer.token.endpoint.url, for the schema registry"), \
    P_KEPT("bearer.auth.logical.cluster", "text", "", \
        "sent to the schema registry as target-sr-cluster"), \
    P_KEPT("bearer.auth.scope", "text", "", "scope of the schema registry's token"), \
    P_SECRET("bearer.auth.token", "text", \
        "token for schema.registry.url; a secret, see sasl.password"), \
    P_PARSED("bootstrap.servers", "HOST:PORT, separated by commas", "", krc_value_servers, \
        "brokers to connect to first; IPv6 addresses in brackets"), \
    P_CHOICE("broker.address.family", "any, v4, v6", "any", krc_value_choice, address_family, \
        "any v4 v6", "which addresses of a broker's host name are used"), \
    P_BYTES("buffered.max.bytes", "67108864", buffered_max_bytes, 1, INT64_MAX, \
        "limit for responses that were received and not released yet; beyond it krc fetches " \
        "nothing until batches are released"), \
    P_CHOICE("client.dns.lookup", "use_all_dns_ips, resolve_canonical_bootstrap_servers_only", \
        "use_all_dns_ips", krc_value_choice, dns_lookup, \
        "use_all_dns_ips resolve_canonical_bootstrap_servers_only", \
        "use_all_dns_ips: try each address of a host name; " \
        "resolve_canonical_bootstrap_servers_only: the same, with a note that krc does not " \
        "replace bootstrap servers by their canonical names"), \
    P_TEXT("client.id", "text", "krc", client_id, P_WIRE_TEXT, \
        "client name in the brokers' logs, metrics and quotas"), \
    P_TEXT("client.rack", "text", "", client_rack, P_WIRE_TEXT, \
        "rack of this client, as in the brokers' broker.rack; brokers with a replica selector " \
        "then let it fetch from replicas in the same rack"), \
    P_FLAG("replay.new.losses.only", "false", new_losses_only, \
        "true: a loss makes a replay incomplete only until one run has reported it"), \
    P_NUMBER("replay.start.ms", "milliseconds", "-1", krc_value_number, replay_start_ms, -1, INT64_MAX, \
        "the timestamp from which a replay's start offsets were found, so that it can warn of " \
        "deleted records; -1: none. The command and krc.replay set it"), \
    P_FLAG("columns.portable", "false", portable_columns, \
        "true: Parquet and Arrow have only types and encodings that all engines read, and JSON " \
        "that has a schema gets columns (--portable)"), \
    P_FLAG("columns.read.ahead", "true", reads_columns_ahead, \
        "true: if the columns of a new Parquet archive depend on which schemas its records use, " \
        "read all existing records once before the first file"), \
    P_FLAG("commit.async.queue", "false", queues_commits, \
        "true: krc_commit_async waits behind the program's own commit in progress, instead of " \
        "returning KRC_E_BUSY"), \
    P_BYTES("commit.interval.bytes", "4194304", commit_interval_bytes, 1, INT64_MAX, \
        "krc replay commits at the end of the batch that completes this much output; " \
        "where commits end files, the default is 128 MiB of records"), \
    P_MS("commit.max.delay.ms", "5000", commit_max_delay_ms, 0, INT32_MAX, \
        "a replay that follows, or is a member of a group, commits a record within this time of " \
        "its arrival; the commit begins after four fifths of it; where commits end files, the " \
        "default is 10 minutes"), \
    P_FLAG("commit.manual", "false", commits_manually, \
        "true: a rebalance and leaving the group commit nothing, and a member may also name " \
        "partitions that it does not own in krc_commit_exactly"), \
    P_FLAG("commit.to.group", "false", group_commit, \
        "true: also commit to group.id in the cluster what was committed to an offset store " \
        "(offset.store.file, or a replay's own), for others to see; without an offset store, " \
        "krc commits to group.id anyway"), \
    P_MS("connections.max.idle.ms", "540000", idle_close_ms, -1, INT64_MAX, \
        "close a connection after this time without use, a second at least; -1: never"), \
    P_FLAG("decode.connect.types", "false", connect_types, \
        "true: decode the decimals, dates and times of Kafka Connect and Debezium like Avro's " \
        "logical types"), \
    P_CHOICE("save.schemas", "false, true, auto", "false", krc_value_choice, saves_schemas, \
        "false true auto", "true: a replay of segments saves the schemas that its records name; " \
        "auto (--registry): also, but it only warns if the registry fails before the archive " \
        "has any"), \
    P_CHOICE("decode.frame", "confluent, prefix, apicurio-global-8, apicurio-global-4, " \
        "apicurio-content-8, apicurio-content-4", "confluent", krc_value_choice, decode_frame, \
        "confluent prefix apicurio-global-8 apicurio-global-4 apicurio-content-8 " \
        "apicurio-content-4", \
        "where a record has its schema id; prefix: as confluent, but ignore headers; " \
        "apicurio-...: in Apicurio's headers, or else a global or content id of 8 or 4 bytes"), \
    P_KEPT("decode.key", "as decode.value", "bytes", "type of keys; see decode.value"), \
    P_KEPT("decode.value", \
        "bytes, avro, avro:FILE, bare-avro:FILE, json, json:FILE, protobuf, protobuf:registry, " \
        "protobuf:FILE, bare-protobuf:FILE:MESSAGE, string, uuid, letters for numbers", "bytes", \
        "type of values, for krc read, replays (--decode), krc_decode_value and Python's " \
        "decoded_values(); krc_next always returns bytes"), \
    P_BYTES("decompressed.batch.max.bytes", "268435456", max_decompressed_bytes, 1, INT32_MAX, \
        "fail on a batch that decompresses to more; the position stays before it"), \
    P_MS("default.api.timeout.ms", "60000", api_timeout_ms, 0, INT32_MAX, \
        "time limit for a consumer's call that asks the cluster, including all its requests and " \
        "retries; the command, replays and admin calls wait this long for each response"), \
    P_FLAG("enable.auto.commit", "false", auto_commit, \
        "true: polls commit what is acknowledged or done, never what is only delivered; only " \
        "the program can set it, not a file"), \
    P_FLAG("exclude.internal.topics", "true", exclude_internal_topics, \
        "true: patterns do not match internal topics (__consumer_offsets and others), which " \
        "then have to be named in full"), \
    P_NUMBER("fetch.connections.max", "connections", "8", krc_value_number, \
        fetch_connections_max, 1, 32, \
        "most connections to one broker for fetching; krc uses more than one only while several " \
        "partitions are behind and one connection cannot fill a long link"), \
    P_BYTES("fetch.max.bytes", "1048576", fetch_max_bytes, 0, INT32_MAX, \
        "size limit for a fetch response (default of Kafka's clients: 50 MiB); a single batch " \
        "may exceed it. If it is not set, it grows while many partitions are behind or the " \
        "broker is far away or reads from remote storage, up to a third of buffered.max.bytes"), \
    P_MS("fetch.max.wait.ms", "500", fetch_max_wait_ms, 0, INT32_MAX, \
        "longest time a broker waits for fetch.min.bytes; up to eight times as long if 250 or " \
        "more partitions are idle"), \
    P_BYTES("fetch.min.bytes", "1", fetch_min_bytes, 0, INT32_MAX, \
        "a broker answers a fetch as soon as it has this much, or after fetch.max.wait.ms"), \
    P_FLAG("garbage.collected", "false", is_garbage_collected, \
        "true: a garbage collector releases the batches, so a rebalance does not wait for them, " \
        "and a program without workers skips its newest batch when it seeks. Python sets it"), \
    P_TEXT("group.id", "text", "", group_id, P_WIRE_TEXT, \
        "consumer group whose committed offsets are used; also names the rows in an offset " \
        "store (empty: \"default\")"), \
    P_KEPT("group.instance.id", "text", "", \
        "makes this a static member of group.id: if it returns within session.timeout.ms, it " \
        "gets the same partitions without a rebalance"), \
    P_CHOICE("group.protocol", "classic, consumer", "classic", krc_value_choice, group_protocol, \
        "classic consumer", \
        "protocol for joining a group; consumer: KIP-848, where the brokers assign (Kafka 4.0 " \
        "and later)"), \
    P_KEPT("group.remote.assignor", "text", "", \
        "group.protocol=consumer: the assignor on the brokers, such as uniform or range; empty: " \
        "their choice"), \
    P_MS("heartbeat.interval.ms", "3000", heartbeat_interval_ms, 1, INT32_MAX, \
        "group.protocol=classic: time between heartbeats to the group's coordinator"), \
    P_CHOICE("heartbeat.thread", "auto, false, true", "auto", krc_value_choice, heartbeat_thread, \
        "auto false true", \
        "true: a thread keeps a member in its group between polls, up to max.poll.interval.ms; " \
        "auto: true for replays, the command and Python, false for a consumer in C"), \
    P_KEPT("https.ca.location", "path", "", \
        "as ssl.truststore.location, for sasl.oauthbearer.token.endpoint.url; overrides that " \
        "option in sasl.jaas.config"), \
    P_KEPT("https.ca.pem", "PEM", "", "as ssl.truststore.certificates, for the same server"), \
    P_CHOICE("isolation.level", "read_committed, read_uncommitted", "read_committed", \
        krc_value_choice, read_uncommitted, "read_committed read_uncommitted", \
        "read_committed: leave out aborted transactions and end at the last stable offset"), \
    P_KEPT("key.subject.name.strategy", "class", "", "as value.subject.name.strategy, for keys"), \
    P_PARSED("log.dirs", "paths, separated by commas", "", krc_value_log_dirs, \
        "log directories to read: that of a broker, one TOPIC-PARTITION directory, or one .log " \
        "file; or archives of segments or JSON lines, also at s3://BUCKET/PREFIX"), \
    P_CHOICE("log.format", "current, 0.7", "current", krc_value_choice, format_07, "current 0.7", \
        "0.7: the directories hold Kafka 0.7 logs; the format cannot be detected"), \
    P_CHOICE("log.gaps", "auto, compacted, lost", "auto", krc_value_choice, log_gaps, \
        "auto compacted lost", \
        "what missing offsets are where krc cannot know, for example without the right to " \
        "describe the topic's configuration; auto: they are reported, and never taken to be " \
        "harmless"), \
    P_BYTES("max.partition.fetch.bytes", "1048576", partition_max_bytes, 0, INT32_MAX, \
        "size limit for one partition in a fetch response; a single batch may exceed it. If it " \
        "is not set, it grows while the broker is far away or reads from remote storage"), \
    P_MS("max.poll.interval.ms", "300000", max_poll_interval_ms, 1, INT32_MAX, \
        "a group member that does not poll for this long leaves the group until it polls again; " \
        "also how long a rebalance waits for it to give up its partitions"), \
    P_NUMBER("max.poll.records", "records", "2147483647", krc_value_number, max_poll_records, 1, \
        INT32_MAX, "a poll returns a batch with more records in several parts"), \
    P_MS("metadata.max.age.ms", "300000", metadata_max_age_ms, 0, INT64_MAX, \
        "time after which metadata is refreshed, which also finds new partitions"), \
    P_MS("metadata.recovery.rebootstrap.trigger.ms", "300000", rebootstrap_trigger_ms, 0, \
        INT64_MAX, \
        "use bootstrap.servers again if no broker has answered a metadata request for this long"), \
    P_CHOICE("metadata.recovery.strategy", "none, rebootstrap", "rebootstrap", krc_value_choice, \
        rebootstrap, "none rebootstrap", \
        "if no known broker can be reached, rebootstrap: use bootstrap.servers again; none: " \
        "keep trying the known brokers"), \
    P_TEXT("offset.store.file", "path", "", store_file, 0, \
        "SQLite file that keeps the committed offsets"), \
    P_FLAG("offset.store.add.tables", "false", adds_tables, \
        "true: the offset store is an application's existing database, and an import or a " \
        "migration creates krc's tables there if they are missing"), \
    P_FLAG("offset.store.moved.cluster", "false", moved_cluster, \
        "true: the topics have moved, with their offsets, from the cluster in the offset store " \
        "to the one that is read now; topic ids and leader epochs of the old cluster are " \
        "ignored. Without it, krc refuses offsets of another cluster"), \
    P_PARSED("partition.assignment.strategy", "range, roundrobin, sticky, cooperative-sticky", \
        "range,cooperative-sticky", krc_value_assignors, \
        "group.protocol=classic: assignors in order of preference, separated by commas; all " \
        "members need one in common. Kafka's class names work, too"), \
    P_CHOICE("partition.by", "none, day, hour", "none", krc_value_choice, partition_by, \
        "none day hour", \
        "a replay writes each record into the directory of its timestamp (--partition-by)"), \
    P_FLAG("rebalance.sets", "false", reports_sets, \
        "true: a member gets one event for each set of partitions that is assigned, revoked or " \
        "lost, instead of one for each partition"), \
    P_BYTES("receive.buffer.bytes", "-1", receive_buffer_bytes, -1, INT32_MAX, \
        "SO_RCVBUF; -1: the system's choice, which grows as needed, while a number is a limit " \
        "(default of Kafka's clients: 65536)"), \
    P_BYTES("receive.message.max.bytes", "100000000", max_message_bytes, 1024, INT32_MAX, \
        "fail on a stored batch or a response that is larger; the position stays before it"), \
    P_MS("reconnect.backoff.max.ms", "1000", reconnect_backoff_max_ms, 0, INT64_MAX, \
        "longest wait before the next attempt to connect to a broker"), \
    P_MS("reconnect.backoff.ms", "50", reconnect_backoff_ms, 0, INT64_MAX, \
        "first wait before reconnecting; doubles with each failure"), \
    P_KEPT("record.filter", "key=K&header=N=V&grep=T", "", \
        "the records that krc read and replays select (--key, --header, --grep), with %XX for " \
        "any byte; krc_next returns all records"), \
    P_MS("request.timeout.ms", "30000", request_timeout_ms, 0, INT32_MAX, \
        "fail a request, and close its connection, after this much silence; a response that " \
        "arrives at 64 kbit/s or more may take longer"), \
    P_MS("retry.backoff.max.ms", "1000", retry_backoff_max_ms, 0, INT64_MAX, \
        "longest wait before a request is retried"), \
    P_MS("retry.backoff.ms", "100", retry_backoff_ms, 0, INT64_MAX, \
        "first wait before a retry; doubles with each failure"), \
    P_MS("rotate.idle.ms", "600000", rotate_idle_ms, 0, INT32_MAX, \
        "a replay that follows finishes a file that has had no records for so long; a file of " \
        "--rotate TIME also waits for the end of its period; 0: never"), \
    P_MS("rotate.interval.ms", "0", rotate_interval_ms, 0, INT64_MAX, \
        "a replay begins a new file when the time of the batches enters a later period of this " \
        "length since 1970 (--rotate 15m); 0: never"), \
    P_CHOICE("s3.addressing.style", "auto, path, virtual", "auto", krc_value_choice, s3_addressing, \
        "auto path virtual", \
        "whether the bucket's name is in the path or in the host name; auto: as the AWS profile " \
        "says, else virtual for AWS and path for other servers"), \
    P_NUMBER("s3.connections", "1 to 256", "32", krc_value_number, s3_connections, 1, 256, \
        "how many requests to a bucket may run at once"), \
    P_CHOICE("s3.missing.files", "fail, reread, skip", "fail", krc_value_choice, s3_missing_files, \
        "fail reread skip", \
        "what to do if a committed upload is gone before krc has recorded it as published"), \
    P_KEPT("s3.sse", "AES256, aws:kms, aws:kms:dsse", "", \
        "server-side encryption of all objects; empty: the bucket's default"), \
    P_KEPT("s3.sse.kms.key.id", "text", "", \
        "the KMS key for that; implies aws:kms"), \
    P_KEPT("s3.storage.class", "text", "", \
        "storage class of the files of records, such as STANDARD_IA; _krc/ keeps the default"), \
    P_KEPT("s3.tags", "KEY=VALUE&...", "", \
        "tags of the files of records, by which a lifecycle rule can spare _krc/"), \
    P_SECRET("sasl.jaas.config", "CLASS required NAME=\"VALUE\"...;", \
        "credentials in the syntax of Kafka's clients: PlainLoginModule or ScramLoginModule " \
        "with username and password (and tokenauth), OAuthBearerLoginModule with " \
        "extension_NAME, clientId, clientSecret, scope, and the properties ssl.* for " \
        "an https: URL, or Krb5LoginModule; a secret, see sasl.password"), \
    P_KEPT("sasl.kerberos.keytab", "path", "", \
        "keytab for GSSAPI, as in librdkafka; empty: the ticket cache, or as sasl.jaas.config " \
        "says"), \
    P_MS("sasl.kerberos.min.time.before.relogin", "60000", ticket_renewal.min_period_ms, 0, \
        INT64_MAX, "time between attempts to renew a ticket, if its lifetime allows that"), \
    P_KEPT("sasl.kerberos.principal", "text", "", \
        "client's principal, as in librdkafka; empty: that of the ticket cache"), \
    P_KEPT("sasl.kerberos.service.name", "text", "kafka", \
        "first part of the brokers' principals; the same as serviceName in sasl.jaas.config"), \
    P_NUMBER("sasl.kerberos.ticket.renew.jitter", "0 to 1", "0.05", krc_value_fraction, \
        ticket_renewal.jitter, 0, 1000, "largest random part that is added to the next property"), \
    P_NUMBER("sasl.kerberos.ticket.renew.window.factor", "0 to 1", "0.8", krc_value_fraction, \
        ticket_renewal.factor, 0, 1000, "renew a ticket after this part of its lifetime"), \
    P_MS("sasl.login.connect.timeout.ms", "10000", login_connect_ms, 1, P_LOGIN_MS, \
        "time limit for connecting to sasl.oauthbearer.token.endpoint.url"), \
    P_MS("sasl.login.read.timeout.ms", "10000", login_read_ms, 1, P_LOGIN_MS, \
        "time limit for its answer, once connected"), \
    P_NUMBER("sasl.login.refresh.buffer.seconds", "seconds", "300", krc_value_seconds, \
        login_refresh.buffer_ms, 0, 3600, \
        "renew a token at least this long before it expires, if its lifetime allows that"), \
    P_NUMBER("sasl.login.refresh.min.period.seconds", "seconds", "60", krc_value_seconds, \
        login_refresh.min_period_ms, 0, 900, \
        "use a token at least this long, if its lifetime allows that; also how long a token " \
        "without an expiry is used"), \
    P_NUMBER("sasl.login.refresh.window.factor", "0.5 to 1", "0.8", krc_value_fraction, \
        login_refresh.factor, 500, 1000, "renew a token after this part of its lifetime"), \
    P_NUMBER("sasl.login.refresh.window.jitter", "0 to 0.25", "0.05", krc_value_fraction, \
        login_refresh.jitter, 0, 250, "largest random part that is added to that"), \
    P_MS("sasl.login.retry.backoff.max.ms", "10000", login_backoff_max_ms, 0, INT64_MAX, \
        "longest wait before a token is requested again"), \
    P_MS("sasl.login.retry.backoff.ms", "100", login_backoff_ms, 0, INT64_MAX, \
        "first wait before a token is requested again; doubles with each failure"), \
    P_CHOICE("sasl.mechanism", KRC_SASL_NAMES(", "), "", krc_value_choice, sasl_mechanism, " " \
        KRC_SASL_NAMES(" "), \
        "SASL mechanism; required with SASL, except that sasl.kerberos.* or Krb5LoginModule " \
        "implies GSSAPI"), \
    P_FLAG("sasl.oauthbearer.aws.msk.iam", "false", signs_tokens, \
        "true: sign tokens for Amazon MSK with AWS credentials; naming AWS's class in " \
        "sasl.login.callback.handler.class does the same (krc only)"), \
    P_KEPT("sasl.oauthbearer.client.credentials.client.id", "text", "", \
        "client id for sasl.oauthbearer.token.endpoint.url; overrides clientId in " \
        "sasl.jaas.config"), \
    P_SECRET("sasl.oauthbearer.client.credentials.client.secret", "text", \
        "client secret; overrides clientSecret in sasl.jaas.config; a secret, see sasl.password"), \
    P_KEPT("sasl.oauthbearer.extensions", "NAME=VALUE, separated by commas", "", \
        "SASL extensions, as in librdkafka; overrides extension_NAME in sasl.jaas.config"), \
    P_FLAG("sasl.oauthbearer.header.urlencode", "false", encodes_header, \
        "true: URL-encode the client id and secret first, as RFC 6749 requires"), \
    P_KEPT("sasl.oauthbearer.scope", "text", "", \
        "scope of the token; overrides scope in sasl.jaas.config"), \
    P_KEPT("sasl.oauthbearer.token.command", "a shell command", "", \
        "command that prints a token; runs again when that is due for renewal (krc only)"), \
    P_PARSED("sasl.oauthbearer.token.endpoint.url", "file:///PATH, https://HOST/PATH, http:...", \
        "", krc_value_token_url, \
        "file that holds a token, which is read for each authentication; or server that issues " \
        "one for a client id and secret (OAuth 2.0 client credentials)"), \
    P_SECRET("sasl.password", "text", \
        "password, as in librdkafka; see sasl.username. This and every other secret may also be " \
        "file:PATH, the content of a file (without a newline at its end), or env:NAME, an " \
        "environment variable"), \
    P_KEPT("sasl.username", "text", "", \
        "user name for PLAIN and SCRAM, as in librdkafka; the same as username in " \
        "sasl.jaas.config"), \
    P_MS("schema.registry.http.connect.timeout.ms", "0", registry_connect_ms, 0, P_LOGIN_MS, \
        "time to connect to the schema registry; 0: half of request.timeout.ms"), \
    P_MS("schema.registry.http.read.timeout.ms", "0", registry_read_ms, 0, P_LOGIN_MS, \
        "further time for its response; 0: half of request.timeout.ms"), \
    P_KEPT("schema.registry.proxy.host", "host or URL", "", \
        "HTTP proxy for the schema registry; empty: as http_proxy and https_proxy say"), \
    P_NUMBER("schema.registry.proxy.port", "port", "-1", krc_value_number, registry_proxy_port, \
        -1, UINT16_MAX, "port of that proxy; -1: the one in its URL"), \
    P_SECRET("schema.registry.ssl.key.password", "text", \
        "password of an encrypted key in schema.registry.ssl.keystore.location; a secret, see " \
        "sasl.password"), \
    P_KEPT("schema.registry.ssl.keystore.location", "path", "", \
        "as ssl.keystore.location, for schema.registry.url"), \
    P_KEPT("schema.registry.ssl.truststore.location", "path", "", \
        "as ssl.truststore.location, for schema.registry.url; every other property ssl.* can " \
        "have this prefix, too"), \
    P_KEPT("schema.registry.url", "URLs, separated by commas", "", \
        "servers of the schema registry for the type avro; empty: use only the schemas in the " \
        "offset store"), \
    P_CHOICE("security.protocol", "PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL", "PLAINTEXT", \
        krc_value_choice, security_protocol, "PLAINTEXT SSL SASL_PLAINTEXT SASL_SSL", \
        "protocol of the brokers' listener; SSL means TLS"), \
    P_BYTES("send.buffer.bytes", "131072", send_buffer_bytes, -1, INT32_MAX, \
        "SO_SNDBUF; -1, the default for restores: the system's choice"), \
    P_MS("session.timeout.ms", "45000", session_timeout_ms, 1, INT32_MAX, \
        "a member whose heartbeats are not confirmed for this long gives its partitions up; with " \
        "group.protocol=consumer, set it to the brokers' group.consumer.session.timeout.ms"), \
    P_FLAG("skip.corrupt.batches", "false", skip_corrupt, \
        "true: continue after a batch that fails its checks, and count its offsets as skipped"), \
    P_MS("socket.connection.setup.timeout.max.ms", "30000", connect_timeout_max_ms, 0, INT64_MAX, \
        "longest time limit for connecting to a broker"), \
    P_MS("socket.connection.setup.timeout.ms", "10000", connect_timeout_ms, 0, INT64_MAX, \
        "first time limit for connecting; doubles with each failure"), \
    P_BYTES("spool.memory.bytes", "12582912", spool_memory_bytes, 0, INT32_MAX, \
        "memory for records and pages that wait for the end of their file; the rest waits in a " \
        "scratch file"), \
    P_KEPT("ssl.cipher.suites", "names, separated by commas", "", \
        "allowed cipher suites, by their names in the TLS standards; empty: OpenSSL's choice"), \
    P_PARSED("ssl.enabled.protocols", "TLSv1.2, TLSv1.3", "TLSv1.2,TLSv1.3", \
        krc_value_tls_versions, "allowed versions; older ones in the list are ignored"), \
    P_CHOICE("ssl.endpoint.identification.algorithm", "https, or nothing", "https", \
        krc_value_choice, checks_host, " https", \
        "https: a broker's certificate must match its host name; empty: not checked, so anybody " \
        "with a certificate of a trusted authority can pose as the broker"), \
    P_SECRET("ssl.key.password", "text", \
        "password of an encrypted private key; a secret, see sasl.password"), \
    P_KEPT("ssl.keystore.certificate.chain", "PEM", "", \
        "client certificate and its intermediate certificates, instead of a file; may be " \
        "file:PATH or env:NAME, see sasl.password"), \
    P_SECRET("ssl.keystore.key", "PEM", \
        "private key, instead of a file; a secret, see sasl.password"), \
    P_KEPT("ssl.keystore.location", "path", "", \
        "file with the client certificate, its intermediate certificates, and the private key"), \
    P_SECRET("ssl.keystore.password", "text", \
        "password of a JKS or PKCS12 file; a secret, see sasl.password"), \
    P_STORE_TYPE("ssl.keystore.type", keystore_type), \
    P_CHOICE("ssl.protocol", "TLSv1.3, TLSv1.2, TLS, SSL", "TLSv1.3", krc_value_choice, \
        tls_highest, "TLSv1.3 TLSv1.2 TLS SSL", \
        "highest version allowed; TLS and SSL are the same as TLSv1.3"), \
    P_KEPT("ssl.truststore.certificates", "PEM", "", \
        "trusted certificate authorities, instead of a file; may be file:PATH or env:NAME, see " \
        "sasl.password"), \
    P_KEPT("ssl.truststore.location", "path", "", \
        "file with the trusted certificate authorities, or a directory of PEM files (librdkafka's " \
        "ssl.ca.location); empty: the system's"), \
    P_SECRET("ssl.truststore.password", "text", \
        "password of a JKS or PKCS12 file; a secret, see sasl.password"), \
    P_STORE_TYPE("ssl.truststore.type", truststore_type), \
    P_FLAG("strict", "false", is_strict, \
        "true: what krc cannot prove to be complete counts as incomplete, instead of giving a " \
        "warning (--strict)"), \
    P_PARSED("trace", "broker, security, metadata, group, fetch, store, all", "", krc_value_trace, \
        "categories of the trace, separated by commas; it has a line for each connection, " \
        "request, response and change of state (--trace; in C, see krc_config_set_trace)"), \
    P_CHOICE("truncation.reset", "policy, nearest", "policy", krc_value_choice, \
        truncates_to_nearest, "policy nearest", \
        "where to continue after leader epochs have shown a truncation; policy: as " \
        "auto.offset.reset says, which may repeat or skip records; nearest: where the logs " \
        "diverge, unless auto.offset.reset is none"), \
    P_KEPT("value.subject.name.strategy", "class", "", \
        "TopicNameStrategy or empty: ask the schema registry for an id under the subject " \
        "TOPIC-value; RecordNameStrategy, TopicRecordNameStrategy: without a subject"), \
    P_MS("window.wait.ms", "-1", window_wait_ms, -1, INT32_MAX, \
        "how long to wait for an open transaction that hides records from before an end time; " \
        "-1: a minute in the command's and Python's read and replay, and otherwise not at all"), \
    P_FLAG("work.between.polls", "false", works_between_polls, \
        "true: a consumer's heartbeat thread also fetches ahead and makes the timed commits; " \
        "buffered.max.bytes is then 16 MB by default; krc.confluent sets it")

/* clang-format on */

#endif
