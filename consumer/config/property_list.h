/*
 * The table of all properties: their names, defaults and parsers, and what `-X list` and
 * docs/reference/properties.md say about them.  properties.c builds the table that the library uses.
 * property_help.c builds a table of the groups and descriptions, which most programs do not link.
 * Each of the two files defines PROPERTY first.
 */
#ifndef KRC_CONSUMER_CONFIG_PROPERTY_LIST_H
#define KRC_CONSUMER_CONFIG_PROPERTY_LIST_H

#include "consumer/config/output_option_list.h"
#include "consumer/config/property_rows.h"
#include "kafka/security/sasl_settings.h"

enum {
    P_WIRE_TEXT = INT16_MAX,    /* the longest text in a request */
    P_LOGIN_MS = INT32_MAX / 2, /* libcurl waits for the sum of two such timeouts */
};

/* clang-format off */

/* The groups, in the order in which they are listed. */
#define KRC_PROPERTY_GROUPS(X) \
    X(P_ESSENTIALS, "Essentials") \
    X(P_READING, "Reading") \
    X(P_GROUPS, "Consumer groups") \
    X(P_COMMITS, "Commits and offset stores") \
    X(P_FETCHING, "Fetching and memory") \
    X(P_NETWORK, "Connections, timeouts and retries") \
    X(P_TLS, "TLS") \
    X(P_SASL, "JAAS and Kerberos") \
    X(P_OAUTH, "OAuth and Amazon MSK") \
    X(P_DECODING, "Decoding and columns") \
    X(P_REGISTRY, "Schema registry") \
    X(P_ARCHIVES, "Log directories and archives") \
    X(P_REPLAYS, "Replays") \
    X(P_BUCKETS, "S3 buckets") \
    X(P_INTERNAL, "Properties that krc sets itself")

#define P_GROUP_CONSTANT(name, title) name,
enum { KRC_PROPERTY_GROUPS(P_GROUP_CONSTANT) P_GROUP_COUNT };

/* The essentials are listed by rank, and the other groups in the order of the table. */
#define P_ESSENTIAL(rank) (-(rank))

/* Only the tools use the properties of three groups, and those whose group is P_TOOLS(GROUP).
 * libkrc-core refuses them. */
#define P_TOOLS(group) ((group) + P_GROUP_COUNT)
#define P_IS_FOR_TOOLS(group) \
    ((group) >= P_GROUP_COUNT || (group) == P_REGISTRY || (group) == P_REPLAYS || \
     (group) == P_BUCKETS)
#define P_LISTED_IN(group) ((group) >= P_GROUP_COUNT ? (group) - P_GROUP_COUNT : (group))

#define P_OF_OPTION(property, ...) property,

#define KRC_PROPERTIES \
    P_FLAG(P_READING, "allow.auto.create.topics", "false", auto_create_topics, \
        "Lets the brokers create a requested topic that does not exist. Kafka's clients allow " \
        "that by default; krc does not, so that a misspelled name creates nothing."), \
    P_NUMBER(P_TOOLS(P_ARCHIVES), "archive.history", "number", "0", krc_value_number, \
        archive_history, 0, INT32_MAX, \
        "The history to read from an archive whose topic was recreated or truncated. 0 selects " \
        "the first history that has not expired; if a later one has records, the run is " \
        "incomplete."), \
    P_NUMBER(P_TOOLS(P_INTERNAL), "archive.start.ms", "milliseconds", "0", krc_value_number, \
        archive_start_ms, -1, INT64_MAX, \
        "Looks up a bucket's files from this timestamp on immediately; with -1, files are " \
        "looked up when they are read. Above 0, expired offsets do not count as lost. The " \
        "command sets it."), \
    P_KEPT(P_TOOLS(P_ARCHIVES), "archive.store.file", "path", "", \
        "The offset store of the first archive in log.dirs, if its replay kept the store " \
        "outside the archive."), \
    P_FLAG(P_DECODING, "arrow.strict", "true", is_arrow_strict, \
        "Makes the conversion to Arrow fail if a record cannot be decoded, does not fit the " \
        "columns, or has fields that its schema file does not declare. With false, the row has " \
        "null there, and krc only warns. krc.read has allow_loss instead."), \
    P_MS(P_COMMITS, "auto.commit.interval.ms", "5000", commit_interval_ms, 0, INT32_MAX, \
        "The time between automatic commits."), \
    P_PARSED(P_ESSENTIAL(4), "auto.offset.reset", \
        "nearest, earliest, latest, none, error, by_duration:DURATION", "nearest", \
        krc_value_reset, \
        "Where to start if there is no committed offset, or if the offset is out of range. " \
        "With nearest, krc starts at the log start offset, or, for an offset beyond the end, " \
        "where the old and the new log diverge. With none or error, the partition fails. With " \
        "latest, a partition that krc knows to be newly added starts at its beginning."), \
    P_FLAG(P_INTERNAL, "auto.offset.reset.start.only", "false", resets_start_only, \
        "Applies auto.offset.reset only if there is no committed offset. An offset that is out " \
        "of range then continues at the nearest one. krc.confluent sets it if the program does " \
        "not set auto.offset.reset."), \
    P_KEPT(P_REGISTRY, "basic.auth.credentials.source", "USER_INFO, URL, SASL_INHERIT", "", \
        "Where the schema registry's user name and password come from: basic.auth.user.info, " \
        "schema.registry.url, or the SASL properties. If it is not set, krc looks in the first " \
        "two."), \
    P_SECRET(P_REGISTRY, "basic.auth.user.info", "USER:PASSWORD", \
        "The user name and password for the schema registry. It is a secret, like " \
        "sasl.password."), \
    P_NUMBER(P_ESSENTIAL(7), "batch.merge.records", "records", "0", krc_value_number, \
        merge_records, 0, INT32_MAX, \
        "Makes a poll merge the batches that are already fetched for a partition, up to this " \
        "many records or about 1 MB. Set it if you commit or do other work per batch. A poll " \
        "never waits for more records, and max.poll.records still applies. With 0, each stored " \
        "batch is delivered separately."), \
    P_NUMBER(P_REGISTRY, "bearer.auth.cache.expiry.buffer.seconds", "seconds", "300", \
        krc_value_seconds, bearer_buffer_ms, 0, INT16_MAX, \
        "Like sasl.login.refresh.buffer.seconds, for the schema registry's tokens."), \
    P_KEPT(P_REGISTRY, "bearer.auth.client.id", "text", "", \
        "The OAuth client id for bearer.auth.issuer.endpoint.url."), \
    P_SECRET(P_REGISTRY, "bearer.auth.client.secret", "text", \
        "The OAuth client secret for bearer.auth.issuer.endpoint.url. It is a secret, like " \
        "sasl.password."), \
    P_CHOICE(P_REGISTRY, "bearer.auth.credentials.source", \
        "STATIC_TOKEN, OAUTHBEARER, SASL_OAUTHBEARER_INHERIT", "STATIC_TOKEN", krc_value_choice, \
        bearer_source, "STATIC_TOKEN OAUTHBEARER SASL_OAUTHBEARER_INHERIT", \
        "Where the schema registry's token comes from: bearer.auth.token, " \
        "bearer.auth.issuer.endpoint.url, or the SASL properties. In the last case, the " \
        "properties bearer.auth.* override those of SASL."), \
    P_KEPT(P_REGISTRY, "bearer.auth.identity.pool.id", "text", "", \
        "The value of the header Confluent-Identity-Pool-Id in requests to the schema " \
        "registry."), \
    P_PARSED(P_REGISTRY, "bearer.auth.issuer.endpoint.url", \
        "file:///PATH, https://HOST/PATH, http:...", "", krc_value_token_url, \
        "Like sasl.oauthbearer.token.endpoint.url, for the schema registry."), \
    P_KEPT(P_REGISTRY, "bearer.auth.logical.cluster", "text", "", \
        "The value of the header target-sr-cluster in requests to the schema registry."), \
    P_KEPT(P_REGISTRY, "bearer.auth.scope", "text", "", \
        "The OAuth scope of the schema registry's token."), \
    P_SECRET(P_REGISTRY, "bearer.auth.token", "text", \
        "A fixed token for the schema registry. It is a secret, like sasl.password."), \
    P_PARSED(P_ESSENTIAL(1), "bootstrap.servers", "HOST:PORT, separated by commas", "", \
        krc_value_servers, \
        "The brokers that krc connects to first, to discover the cluster. Put an IPv6 address " \
        "in brackets."), \
    P_CHOICE(P_NETWORK, "broker.address.family", "any, v4, v6", "any", krc_value_choice, \
        address_family, "any v4 v6", \
        "Whether krc uses the IPv4 addresses of a broker's host name, the IPv6 addresses, or " \
        "both."), \
    P_BYTES(P_FETCHING, "buffered.max.bytes", "67108864", buffered_max_bytes, 1, INT64_MAX, \
        "The memory limit for fetched data that the application has not released yet. At the " \
        "limit, krc stops fetching until batches are released."), \
    P_CHOICE(P_NETWORK, "client.dns.lookup", \
        "use_all_dns_ips, resolve_canonical_bootstrap_servers_only", "use_all_dns_ips", \
        krc_value_choice, dns_lookup, "use_all_dns_ips resolve_canonical_bootstrap_servers_only", \
        "With either value, krc tries every address of a host name. It does not replace " \
        "bootstrap servers with their canonical names, and says so in a note if you ask for " \
        "that."), \
    P_TEXT(P_ESSENTIAL(9), "client.id", "text", "krc", client_id, P_WIRE_TEXT, \
        "The client's name in the brokers' logs, metrics and quotas."), \
    P_TEXT(P_FETCHING, "client.rack", "text", "", client_rack, P_WIRE_TEXT, \
        "The rack of this client, as in the brokers' broker.rack. If the brokers have a " \
        "replica selector, krc then fetches from followers in the same rack."), \
    P_FLAG(P_REPLAYS, "replay.new.losses.only", "false", new_losses_only, \
        "Makes a replay count as incomplete only for losses that no earlier run has reported " \
        "(--new-losses-only)."), \
    P_FLAG(P_REPLAYS, "replay.new.schema", "false", accepts_new_schema, \
        "Lets a run continue although a schema file has changed, or the registry now has another " \
        "schema for a stored id, which is then replaced (--new-schema)."), \
    P_FLAG(P_TOOLS(P_DECODING), "columns.read.ahead", "true", reads_columns_ahead, \
        "If the columns of a new Parquet archive depend on the schemas that its records use, " \
        "krc reads all existing records once before it writes the first file."), \
    P_BYTES(P_REPLAYS, "commit.interval.bytes", "4194304", commit_interval_bytes, 1, INT64_MAX, \
        "A replay commits at the end of the batch that completes this much output. In formats " \
        "where each commit finishes a file, the default is 128 MiB of records."), \
    P_MS(P_REPLAYS, "commit.max.delay.ms", "5000", commit_max_delay_ms, 0, INT32_MAX, \
        "A replay with --follow or --join commits each record within this time of its arrival. " \
        "The commit starts after four fifths of the time. In formats where each commit " \
        "finishes a file, the default is 10 minutes, or follows --rotate TIME."), \
    P_NUMBER(P_REPLAYS, "partition.values.max", "values", "1000", krc_value_number, \
        partition_values_max, 1, INT32_MAX, \
        "How many values the fields of partition.by may have in a new output's first commit."), \
    P_FLAG(P_COMMITS, "commit.manual", "false", commits_manually, \
        "Turns off the commits that krc makes during a rebalance and when it leaves the group. " \
        "A member may then also pass partitions that it does not own to krc_commit_exactly."), \
    P_FLAG(P_COMMITS, "commit.to.group", "false", group_commit, \
        "Copies each commit from an offset store to the consumer group in the cluster, so that " \
        "monitoring tools can see the lag. It needs group.id. Without an offset store, krc " \
        "commits to group.id anyway."), \
    P_KEPT(P_ESSENTIAL(2), "config.file", "path", "", \
        "A properties file to load, such as the one that Kafka's tools take. All other " \
        "properties override the file. Inside a file, this property is ignored, and the " \
        "command takes -F instead."), \
    P_CHOICE(P_INTERNAL, "config.file.borrower", "none, read, replay", "none", krc_value_choice, \
        borrower, "none read replay", \
        "Drops the properties that a tool ignores in a file, from the files that are already " \
        "loaded. The command, krc.read and krc.replay set it."), \
    P_MS(P_NETWORK, "connections.max.idle.ms", "540000", idle_close_ms, -1, INT64_MAX, \
        "krc closes a connection that has been idle for this long, but for at least a second. " \
        "With -1, idle connections stay open."), \
    P_FLAG(P_TOOLS(P_DECODING), "decode.connect.types", "false", connect_types, \
        "Decodes the decimals, dates and times of Kafka Connect and Debezium like Avro's " \
        "logical types."), \
    P_CHOICE(P_REPLAYS, "save.schemas", "false, true, auto", "false", krc_value_choice, \
        saves_schemas, "false true auto", \
        "Makes a replay to segments also save the schemas that its records refer to. With auto " \
        "(--registry), a failure of the registry is only a warning as long as the archive " \
        "contains no schemas."), \
    P_CHOICE(P_TOOLS(P_DECODING), "decode.frame", \
        "confluent, prefix, apicurio-global-8, apicurio-global-4, " \
        "apicurio-content-8, apicurio-content-4", "confluent", krc_value_choice, decode_frame, \
        "confluent prefix apicurio-global-8 apicurio-global-4 apicurio-content-8 " \
        "apicurio-content-4", \
        "Where a record carries its schema id. The value prefix is like confluent, but ignores " \
        "headers. With the Apicurio values, the id is in Apicurio's headers, or else it is a " \
        "global id or content id of 8 or 4 bytes."), \
    P_KEPT(P_TOOLS(P_DECODING), "decode.key", "as decode.value", "bytes", \
        "How keys are decoded; see decode.value."), \
    P_KEPT(P_TOOLS(P_DECODING), "decode.value", \
        "bytes, avro, avro:FILE, avro:FILE:ID,ID, bare-avro:FILE, json, json:FILE, protobuf, " \
        "protobuf:registry, protobuf:FILE, bare-protobuf:FILE:MESSAGE, string, uuid, letters for " \
        "numbers", "bytes", \
        "How values are decoded (--decode). It applies to krc read, replays, krc_decode_value " \
        "and Python's decoded_values(). krc_next always returns the raw bytes."), \
    P_BYTES(P_FETCHING, "decompressed.batch.max.bytes", "268435456", max_decompressed_bytes, 1, \
        INT32_MAX, \
        "The largest allowed size of a batch after decompression. A larger batch is an error, " \
        "and the position stays before it."), \
    P_MS(P_NETWORK, "default.api.timeout.ms", "60000", api_timeout_ms, 0, INT32_MAX, \
        "The timeout of a consumer's call that queries the cluster, including all its requests " \
        "and retries. The command, replays and admin calls wait this long per response."), \
    P_FLAG(P_ESSENTIAL(5), "enable.auto.commit", "false", auto_commit, \
        "Makes polls commit the records that you have acknowledged, every " \
        "auto.commit.interval.ms. Records that were only delivered are never committed. " \
        "krc_read commits automatically unless you set this property to false explicitly. A " \
        "properties file can set it to false, but not to true."), \
    P_FLAG(P_READING, "exclude.internal.topics", "true", exclude_internal_topics, \
        "Keeps patterns from matching internal topics such as __consumer_offsets. You can " \
        "still read such a topic by its full name."), \
    P_NUMBER(P_FETCHING, "fetch.connections.max", "connections", "8", krc_value_number, \
        fetch_connections_max, 1, 32, \
        "The maximum number of fetch connections per broker. krc opens more than one only " \
        "while several partitions are behind and the latency keeps one connection from filling " \
        "the link."), \
    P_BYTES(P_FETCHING, "fetch.max.bytes", "1048576", fetch_max_bytes, 0, INT32_MAX, \
        "The size limit of a fetch response, which a single batch may exceed. Kafka's clients " \
        "default to 50 MiB. If you do not set it, krc raises it, up to a third of " \
        "buffered.max.bytes, while many partitions are behind, the latency is high, or the " \
        "broker reads from tiered storage."), \
    P_MS(P_FETCHING, "fetch.max.wait.ms", "500", fetch_max_wait_ms, 0, INT32_MAX, \
        "How long a broker waits for fetch.min.bytes. If 250 or more partitions are idle, krc " \
        "lets it wait up to eight times as long."), \
    P_BYTES(P_FETCHING, "fetch.min.bytes", "1", fetch_min_bytes, 0, INT32_MAX, \
        "A broker responds to a fetch as soon as it has this much data, or after " \
        "fetch.max.wait.ms."), \
    P_FLAG(P_INTERNAL, "garbage.collected", "false", is_garbage_collected, \
        "Tells krc that a garbage collector releases the batches. A rebalance then does not " \
        "wait for them, and a program without workers skips its newest batch when it seeks. " \
        "The Python package sets it."), \
    P_TEXT(P_ESSENTIAL(3), "group.id", "text", "", group_id, P_WIRE_TEXT, \
        "The consumer group to join, or whose committed offsets to use. It also names the rows " \
        "in an offset store, where an empty value means \"default\"."), \
    P_KEPT(P_GROUPS, "group.instance.id", "text", "", \
        "Makes the consumer a static member of its group. If it restarts within " \
        "session.timeout.ms, it gets the same partitions back without a rebalance."), \
    P_CHOICE(P_GROUPS, "group.protocol", "classic, consumer", "classic", krc_value_choice, \
        group_protocol, "classic consumer", \
        "The rebalance protocol. With consumer (KIP-848, Kafka 4.0 and later), the brokers " \
        "assign the partitions."), \
    P_KEPT(P_GROUPS, "group.remote.assignor", "text", "", \
        "With group.protocol=consumer, the assignor that the brokers use, such as uniform or " \
        "range. If it is not set, the brokers choose."), \
    P_MS(P_GROUPS, "heartbeat.interval.ms", "3000", heartbeat_interval_ms, 1, INT32_MAX, \
        "With group.protocol=classic, the time between heartbeats to the group coordinator."), \
    P_CHOICE(P_GROUPS, "heartbeat.thread", "auto, false, true", "auto", krc_value_choice, \
        heartbeat_thread, "auto false true", \
        "Sends heartbeats from a background thread, which keeps a member in its group between " \
        "polls for up to max.poll.interval.ms. With auto, it is on for replays, the command " \
        "and Python, and off for a consumer in C."), \
    P_KEPT(P_OAUTH, "https.ca.location", "path", "", \
        "Like ssl.truststore.location, for sasl.oauthbearer.token.endpoint.url. It overrides " \
        "the truststore in sasl.jaas.config."), \
    P_KEPT(P_OAUTH, "https.ca.pem", "PEM", "", \
        "Like ssl.truststore.certificates, for sasl.oauthbearer.token.endpoint.url."), \
    P_CHOICE(P_ESSENTIAL(6), "isolation.level", "read_committed, read_uncommitted", \
        "read_committed", krc_value_choice, read_uncommitted, "read_committed read_uncommitted", \
        "With read_committed, krc leaves out aborted transactions and reads up to the last " \
        "stable offset. With read_uncommitted, it delivers all records up to the high " \
        "watermark."), \
    P_KEPT(P_REGISTRY, "key.subject.name.strategy", "class", "", \
        "Like value.subject.name.strategy, for keys."), \
    P_PARSED(P_ESSENTIAL(14), "log.dirs", "paths, separated by commas", "", krc_value_log_dirs, \
        "Reads files instead of a cluster. Each path is a broker's log directory, one " \
        "TOPIC-PARTITION directory, one .log file, or an archive of segments or JSON lines. An " \
        "archive may also be at s3://BUCKET/PREFIX."), \
    P_CHOICE(P_ARCHIVES, "log.format", "current, 0.7", "current", krc_value_choice, format_07, \
        "current 0.7", \
        "Set it to 0.7 if the directories contain logs of Kafka 0.7, whose format cannot be " \
        "detected."), \
    P_CHOICE(P_READING, "log.gaps", "auto, compacted, lost", "auto", krc_value_choice, log_gaps, \
        "auto compacted lost", \
        "Whether missing offsets count as compacted or as lost when krc cannot tell, for " \
        "example without permission to describe the topic's configuration. With auto, krc " \
        "decides by the evidence that it has, and reports the gaps that remain doubtful."), \
    P_BYTES(P_FETCHING, "max.partition.fetch.bytes", "1048576", partition_max_bytes, 0, \
        INT32_MAX, \
        "The size limit per partition in a fetch response, which a single batch may exceed. If " \
        "you do not set it, krc raises it while the latency is high or the broker reads from " \
        "tiered storage."), \
    P_MS(P_ESSENTIAL(8), "max.poll.interval.ms", "300000", max_poll_interval_ms, 1, INT32_MAX, \
        "A member that does not poll for this long leaves its group until it polls again. It " \
        "is also how long a rebalance waits for the member to give up its partitions."), \
    P_NUMBER(P_READING, "max.poll.records", "records", "2147483647", krc_value_number, \
        max_poll_records, 1, INT32_MAX, \
        "The maximum number of records that one poll returns. A larger batch is delivered in " \
        "several parts."), \
    P_MS(P_NETWORK, "metadata.max.age.ms", "300000", metadata_max_age_ms, 0, INT64_MAX, \
        "How often krc refreshes the cluster's metadata, which is also how it discovers new " \
        "partitions."), \
    P_MS(P_NETWORK, "metadata.recovery.rebootstrap.trigger.ms", "300000", rebootstrap_trigger_ms, \
        0, INT64_MAX, \
        "krc returns to bootstrap.servers if no broker has responded to a metadata request for " \
        "this long."), \
    P_CHOICE(P_NETWORK, "metadata.recovery.strategy", "none, rebootstrap", "rebootstrap", \
        krc_value_choice, rebootstrap, "none rebootstrap", \
        "What krc does if it cannot reach any known broker: return to bootstrap.servers " \
        "(rebootstrap), or keep trying the known brokers (none)."), \
    P_TEXT(P_COMMITS, "offset.store.file", "path", "", store_file, 0, \
        "A SQLite file in which krc keeps the committed offsets, instead of in Kafka."), \
    P_FLAG(P_COMMITS, "offset.store.add.tables", "false", adds_tables, \
        "Lets an import or a migration create krc's tables in an application's existing " \
        "database (--add-tables)."), \
    P_FLAG(P_COMMITS, "offset.store.moved.cluster", "false", moved_cluster, \
        "Declares that the topics have moved to the current cluster with their offsets " \
        "unchanged (--moved-cluster). krc then ignores the stored topic ids and leader epochs " \
        "of the old cluster. Otherwise it refuses offsets that belong to another cluster."), \
    P_FLAG(P_INTERNAL, "offset.store.ask.group", "false", asks_group, \
        "Starts a partition that is missing from the offset store at the group's committed " \
        "offset, if there is one and auto.offset.reset would skip existing records. With " \
        "auto.offset.reset.start.only, a denied group is an error. " \
        "krc.confluent sets it."), \
    P_PARSED(P_GROUPS, "partition.assignment.strategy", \
        "range, roundrobin, sticky, cooperative-sticky", "range,cooperative-sticky", \
        krc_value_assignors, \
        "With group.protocol=classic, the assignors in order of preference, separated by " \
        "commas. All members must have at least one in common. Kafka's class names also work."), \
    KRC_OUTPUT_OPTIONS(P_OF_OPTION) \
    P_FLAG(P_GROUPS, "rebalance.sets", "false", reports_sets, \
        "Gives a member one event per set of assigned, revoked or lost partitions, instead of " \
        "one event per partition."), \
    P_BYTES(P_NETWORK, "receive.buffer.bytes", "-1", receive_buffer_bytes, -1, INT32_MAX, \
        "The size of the socket's receive buffer (SO_RCVBUF). With -1, the operating system " \
        "grows the buffer as needed. Kafka's clients default to 65536."), \
    P_BYTES(P_FETCHING, "receive.message.max.bytes", "100000000", max_message_bytes, 1024, \
        INT32_MAX, \
        "The largest allowed size of a stored batch or a response. A larger one is an error, " \
        "and the position stays before it."), \
    P_MS(P_NETWORK, "reconnect.backoff.max.ms", "1000", reconnect_backoff_max_ms, 0, INT64_MAX, \
        "The maximum delay before krc reconnects to a broker."), \
    P_MS(P_NETWORK, "reconnect.backoff.ms", "50", reconnect_backoff_ms, 0, INT64_MAX, \
        "The initial delay before krc reconnects to a broker. It doubles with each failure."), \
    P_KEPT(P_TOOLS(P_READING), "record.filter", "key=K&header=N=V&grep=T&where=CONDITION", "", \
        "Selects the records of krc read, replays and Arrow tables (--key, --header, --grep, " \
        "--where). %XX stands for any byte. A call that would return unfiltered records fails."), \
    P_FLAG(P_TOOLS(P_READING), "record.filter.check.paths", "true", checks_filter_paths, \
        "Treats a path that no record has, a text of --where that no schema allows, and a first " \
        "path of --time-field without a time as mistakes. Set it to false for a field or a " \
        "symbol that only future records will have."), \
    P_MS(P_NETWORK, "request.timeout.ms", "30000", request_timeout_ms, 0, INT32_MAX, \
        "A request fails, and its connection is closed, if nothing arrives for this long. A " \
        "response that keeps arriving at 64 kbit/s or more may take longer."), \
    P_MS(P_NETWORK, "retry.backoff.max.ms", "1000", retry_backoff_max_ms, 0, INT64_MAX, \
        "The maximum delay before a request is retried."), \
    P_MS(P_NETWORK, "retry.backoff.ms", "100", retry_backoff_ms, 0, INT64_MAX, \
        "The initial delay before a request is retried. It doubles with each failure."), \
    P_MS(P_REPLAYS, "rotate.idle.ms", "600000", rotate_idle_ms, 0, INT32_MAX, \
        "A replay with --follow finishes a file that has received no records for this long; 0 " \
        "means never. With --rotate TIME, it also waits for the end of the file's period."), \
    P_MS(P_REPLAYS, "rotate.interval.ms", "0", rotate_interval_ms, 0, INT64_MAX, \
        "A replay starts a new file when the batches' timestamps enter a later period of this " \
        "length, counted from 1970 (--rotate 15m); 0 means never."), \
    P_CHOICE(P_BUCKETS, "s3.addressing.style", "auto, path, virtual", "auto", krc_value_choice, \
        s3_addressing, "auto path virtual", \
        "Whether the bucket's name goes into the path or into the host name. With auto, the " \
        "AWS profile decides; if it says nothing, krc uses virtual for AWS and path for other " \
        "servers."), \
    P_NUMBER(P_BUCKETS, "s3.connections", "1 to 256", "32", krc_value_number, s3_connections, 1, \
        256, \
        "The maximum number of concurrent requests to a bucket."), \
    P_CHOICE(P_BUCKETS, "s3.missing.files", "fail, reread, skip", "fail", krc_value_choice, \
        s3_missing_files, "fail reread skip", \
        "What a replay does if a committed upload disappears before krc has recorded it as " \
        "published."), \
    P_KEPT(P_BUCKETS, "s3.sse", "AES256, aws:kms, aws:kms:dsse", "", \
        "The server-side encryption of all objects. If it is not set, the bucket's default " \
        "applies."), \
    P_KEPT(P_BUCKETS, "s3.sse.kms.key.id", "text", "", \
        "The KMS key for server-side encryption. It implies s3.sse=aws:kms."), \
    P_KEPT(P_BUCKETS, "s3.storage.class", "text", "", \
        "The storage class of the files that contain records, such as STANDARD_IA. The " \
        "metadata in _krc/ keeps the default class."), \
    P_KEPT(P_BUCKETS, "s3.tags", "KEY=VALUE&...", "", \
        "Tags for the files that contain records. A lifecycle rule can select these tags, and " \
        "so leave the metadata in _krc/ alone."), \
    P_SECRET(P_SASL, "sasl.jaas.config", "CLASS required NAME=\"VALUE\"...;", \
        "Credentials in the syntax of Kafka's Java clients. PlainLoginModule and " \
        "ScramLoginModule take username, password and tokenauth. OAuthBearerLoginModule takes " \
        "clientId, clientSecret, scope, extension_NAME, and ssl.* for an https URL. " \
        "Krb5LoginModule selects Kerberos. It is a secret, like sasl.password."), \
    P_KEPT(P_SASL, "sasl.kerberos.keytab", "path", "", \
        "The Kerberos keytab, as in librdkafka. If it is not set, krc follows " \
        "sasl.jaas.config, or uses the ticket cache."), \
    P_MS(P_SASL, "sasl.kerberos.min.time.before.relogin", "60000", ticket_renewal.min_period_ms, \
        0, INT64_MAX, \
        "The minimum time between attempts to renew a ticket, if the ticket's lifetime allows " \
        "it."), \
    P_KEPT(P_SASL, "sasl.kerberos.principal", "text", "", \
        "The client's principal, as in librdkafka. If it is not set, krc uses the principal in " \
        "the ticket cache."), \
    P_KEPT(P_SASL, "sasl.kerberos.service.name", "text", "kafka", \
        "The first part of the brokers' principals. It is the same as serviceName in " \
        "sasl.jaas.config."), \
    P_NUMBER(P_SASL, "sasl.kerberos.ticket.renew.jitter", "0 to 1", "0.05", krc_value_fraction, \
        ticket_renewal.jitter, 0, 1000, \
        "The largest random amount that is added to sasl.kerberos.ticket.renew.window.factor."), \
    P_NUMBER(P_SASL, "sasl.kerberos.ticket.renew.window.factor", "0 to 1", "0.8", \
        krc_value_fraction, ticket_renewal.factor, 0, 1000, \
        "krc renews a ticket after this fraction of its lifetime."), \
    P_MS(P_OAUTH, "sasl.login.connect.timeout.ms", "10000", login_connect_ms, 1, P_LOGIN_MS, \
        "The timeout for connecting to sasl.oauthbearer.token.endpoint.url."), \
    P_MS(P_OAUTH, "sasl.login.read.timeout.ms", "10000", login_read_ms, 1, P_LOGIN_MS, \
        "The timeout for the token endpoint's response, once krc is connected."), \
    P_NUMBER(P_OAUTH, "sasl.login.refresh.buffer.seconds", "seconds", "300", krc_value_seconds, \
        login_refresh.buffer_ms, 0, 3600, \
        "krc renews a token at least this long before it expires, if the token's lifetime " \
        "allows it."), \
    P_NUMBER(P_OAUTH, "sasl.login.refresh.min.period.seconds", "seconds", "60", \
        krc_value_seconds, login_refresh.min_period_ms, 0, 900, \
        "krc uses a token for at least this long, if the token's lifetime allows it. A token " \
        "without an expiry time is used for exactly this long."), \
    P_NUMBER(P_OAUTH, "sasl.login.refresh.window.factor", "0.5 to 1", "0.8", krc_value_fraction, \
        login_refresh.factor, 500, 1000, \
        "krc renews a token after this fraction of its lifetime."), \
    P_NUMBER(P_OAUTH, "sasl.login.refresh.window.jitter", "0 to 0.25", "0.05", \
        krc_value_fraction, login_refresh.jitter, 0, 250, \
        "The largest random amount that is added to sasl.login.refresh.window.factor."), \
    P_MS(P_OAUTH, "sasl.login.retry.backoff.max.ms", "10000", login_backoff_max_ms, 0, INT64_MAX, \
        "The maximum delay before a failed token request is retried."), \
    P_MS(P_OAUTH, "sasl.login.retry.backoff.ms", "100", login_backoff_ms, 0, INT64_MAX, \
        "The initial delay before a failed token request is retried. It doubles with each " \
        "failure."), \
    P_CHOICE(P_ESSENTIAL(11), "sasl.mechanism", KRC_SASL_NAMES(", "), "", krc_value_choice, \
        sasl_mechanism, " " KRC_SASL_NAMES(" "), \
        "The SASL mechanism for authentication. It is required with SASL, except that " \
        "sasl.kerberos.* and Krb5LoginModule imply GSSAPI."), \
    P_FLAG(P_OAUTH, "sasl.oauthbearer.aws.msk.iam", "false", signs_tokens, \
        "Authenticates to Amazon MSK with IAM, by signing tokens with your AWS credentials. " \
        "Naming AWS's class in sasl.login.callback.handler.class has the same effect. Only krc " \
        "has this property."), \
    P_KEPT(P_OAUTH, "sasl.oauthbearer.client.credentials.client.id", "text", "", \
        "The client id for sasl.oauthbearer.token.endpoint.url. It overrides clientId in " \
        "sasl.jaas.config."), \
    P_SECRET(P_OAUTH, "sasl.oauthbearer.client.credentials.client.secret", "text", \
        "The client secret for the token endpoint. It overrides clientSecret in " \
        "sasl.jaas.config, and is a secret, like sasl.password."), \
    P_KEPT(P_OAUTH, "sasl.oauthbearer.extensions", "NAME=VALUE, separated by commas", "", \
        "SASL extensions, as in librdkafka. They override extension_NAME in sasl.jaas.config."), \
    P_FLAG(P_OAUTH, "sasl.oauthbearer.header.urlencode", "false", encodes_header, \
        "URL-encodes the client id and secret in the Authorization header, as RFC 6749 " \
        "requires."), \
    P_KEPT(P_OAUTH, "sasl.oauthbearer.scope", "text", "", \
        "The scope of the token. It overrides scope in sasl.jaas.config."), \
    P_KEPT(P_OAUTH, "sasl.oauthbearer.token.command", "a shell command", "", \
        "A command that prints a token. krc runs it again when the token is due for renewal. " \
        "Only krc has this property."), \
    P_PARSED(P_OAUTH, "sasl.oauthbearer.token.endpoint.url", \
        "file:///PATH, https://HOST/PATH, http:...", "", krc_value_token_url, \
        "A server that issues tokens for a client id and secret (OAuth 2.0 client " \
        "credentials), or a file that contains a token. The file is read for each " \
        "authentication."), \
    P_SECRET(P_ESSENTIAL(13), "sasl.password", "text", \
        "The password for PLAIN and SCRAM, as in librdkafka. Like every secret, it may be " \
        "given as env:NAME to read an environment variable, or as file:PATH to read a file " \
        "without its final newline."), \
    P_KEPT(P_ESSENTIAL(12), "sasl.username", "text", "", \
        "The user name for PLAIN and SCRAM, as in librdkafka. It is the same as username in " \
        "sasl.jaas.config."), \
    P_MS(P_REGISTRY, "schema.registry.http.connect.timeout.ms", "0", registry_connect_ms, 0, \
        P_LOGIN_MS, \
        "The timeout for connecting to the schema registry. 0 means half of " \
        "request.timeout.ms."), \
    P_MS(P_REGISTRY, "schema.registry.http.read.timeout.ms", "0", registry_read_ms, 0, \
        P_LOGIN_MS, \
        "The additional time allowed for the schema registry's response. 0 means half of " \
        "request.timeout.ms."), \
    P_KEPT(P_REGISTRY, "schema.registry.proxy.host", "host or URL", "", \
        "An HTTP proxy for the schema registry. If it is not set, the environment variables " \
        "http_proxy and https_proxy apply."), \
    P_NUMBER(P_REGISTRY, "schema.registry.proxy.port", "port", "-1", krc_value_number, \
        registry_proxy_port, -1, UINT16_MAX, \
        "The port of the proxy. With -1, krc uses the port in the proxy's URL."), \
    P_SECRET(P_REGISTRY, "schema.registry.ssl.key.password", "text", \
        "The password of an encrypted key in schema.registry.ssl.keystore.location. It is a " \
        "secret, like sasl.password."), \
    P_KEPT(P_REGISTRY, "schema.registry.ssl.keystore.location", "path", "", \
        "Like ssl.keystore.location, for the schema registry."), \
    P_KEPT(P_REGISTRY, "schema.registry.ssl.truststore.location", "path", "", \
        "Like ssl.truststore.location, for the schema registry. Every other ssl.* property " \
        "also works with this prefix."), \
    P_KEPT(P_REGISTRY, "schema.registry.url", "URLs, separated by commas", "", \
        "The servers of the schema registry (--registry). If it is not set, krc uses only the " \
        "schemas that it has saved earlier."), \
    P_CHOICE(P_ESSENTIAL(10), "security.protocol", "PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL", \
        "PLAINTEXT", krc_value_choice, security_protocol, \
        "PLAINTEXT SSL SASL_PLAINTEXT SASL_SSL", \
        "The protocol of the brokers' listener. SSL means TLS."), \
    P_BYTES(P_NETWORK, "send.buffer.bytes", "131072", send_buffer_bytes, -1, INT32_MAX, \
        "The size of the socket's send buffer (SO_SNDBUF). With -1, which is the default for " \
        "restores, the operating system chooses."), \
    P_MS(P_GROUPS, "session.timeout.ms", "45000", session_timeout_ms, 1, INT32_MAX, \
        "A member gives up its partitions if the coordinator has not confirmed a heartbeat for " \
        "this long. With group.protocol=consumer, set it to the brokers' " \
        "group.consumer.session.timeout.ms."), \
    P_FLAG(P_READING, "skip.corrupt.batches", "false", skip_corrupt, \
        "Continues after a corrupt batch, and counts its offsets as skipped (--skip-corrupt)."), \
    P_MS(P_NETWORK, "socket.connection.setup.timeout.max.ms", "30000", connect_timeout_max_ms, 0, \
        INT64_MAX, \
        "The maximum timeout for connecting to a broker."), \
    P_MS(P_NETWORK, "socket.connection.setup.timeout.ms", "10000", connect_timeout_ms, 0, \
        INT64_MAX, \
        "The initial timeout for connecting to a broker. It doubles with each failure."), \
    P_BYTES(P_REPLAYS, "spool.memory.bytes", "12582912", spool_memory_bytes, 0, INT32_MAX, \
        "The memory for records and Parquet pages that are buffered until their file is " \
        "finished. The rest goes to a temporary file."), \
    P_KEPT(P_TLS, "ssl.cipher.suites", "names, separated by commas", "", \
        "The allowed cipher suites, by their names in the TLS standards. If it is not set, " \
        "OpenSSL chooses."), \
    P_PARSED(P_TLS, "ssl.enabled.protocols", "TLSv1.2, TLSv1.3", "TLSv1.2,TLSv1.3", \
        krc_value_tls_versions, \
        "The allowed TLS versions. Older versions in the list are ignored."), \
    P_CHOICE(P_TLS, "ssl.endpoint.identification.algorithm", "https, or nothing", "https", \
        krc_value_choice, checks_host, " https", \
        "With https, a broker's certificate must match its host name. An empty value turns " \
        "host name verification off, so anybody with a certificate from a trusted authority " \
        "can pose as the broker."), \
    P_SECRET(P_TLS, "ssl.key.password", "text", \
        "The password of an encrypted private key. It is a secret, like sasl.password."), \
    P_KEPT(P_TLS, "ssl.keystore.certificate.chain", "PEM", "", \
        "The client certificate and its intermediate certificates, as text instead of a " \
        "keystore file. It also accepts file:PATH and env:NAME."), \
    P_SECRET(P_TLS, "ssl.keystore.key", "PEM", \
        "The private key, as text instead of a keystore file. It is a secret, like " \
        "sasl.password."), \
    P_KEPT(P_TLS, "ssl.keystore.location", "path", "", \
        "A file that contains the client certificate, its intermediate certificates and the " \
        "private key, for mutual TLS."), \
    P_SECRET(P_TLS, "ssl.keystore.password", "text", \
        "The password of a JKS or PKCS12 keystore. It is a secret, like sasl.password."), \
    P_STORE_TYPE(P_TLS, "ssl.keystore.type", keystore_type), \
    P_CHOICE(P_TLS, "ssl.protocol", "TLSv1.3, TLSv1.2, TLS, SSL", "TLSv1.3", krc_value_choice, \
        tls_highest, "TLSv1.3 TLSv1.2 TLS SSL", \
        "The highest allowed TLS version. TLS and SSL mean the same as TLSv1.3."), \
    P_KEPT(P_TLS, "ssl.truststore.certificates", "PEM", "", \
        "The trusted certificate authorities, as text instead of a truststore file. It also " \
        "accepts file:PATH and env:NAME."), \
    P_KEPT(P_TLS, "ssl.truststore.location", "path", "", \
        "A file that contains the trusted certificate authorities, or a directory of PEM files " \
        "(librdkafka's ssl.ca.location). If it is not set, krc trusts the system's " \
        "authorities."), \
    P_SECRET(P_TLS, "ssl.truststore.password", "text", \
        "The password of a JKS or PKCS12 truststore. It is a secret, like sasl.password."), \
    P_STORE_TYPE(P_TLS, "ssl.truststore.type", truststore_type), \
    P_FLAG(P_READING, "strict", "false", is_strict, \
        "Treats a result as incomplete if krc cannot prove that it is complete, instead of " \
        "only warning (--strict)."), \
    P_PARSED(P_NETWORK, "trace", "broker, security, metadata, group, fetch, store, all", "", \
        krc_value_trace, \
        "The categories of the debug trace, separated by commas. The trace has a line per " \
        "connection, request, response and state change (--trace; in C, see " \
        "krc_config_set_trace)."), \
    P_MS(P_READING, "transaction.stuck.ms", "960000", transaction_stuck_ms, 0, INT64_MAX, \
        "The age from which an open transaction counts as stuck. A run with an end fails if such " \
        "a transaction hides records, unless its coordinator says that it is within its timeout."), \
    P_CHOICE(P_READING, "truncation.reset", "policy, nearest", "nearest", krc_value_choice, \
        truncates_to_nearest, "policy nearest", \
        "Where to continue after leader epochs have revealed a log truncation. With nearest, krc " \
        "continues where the logs diverge, unless auto.offset.reset is none. With policy, " \
        "auto.offset.reset decides, which may repeat or skip records."), \
    P_KEPT(P_REGISTRY, "value.subject.name.strategy", "class", "", \
        "With TopicNameStrategy or no value, krc looks up a schema id under the subject " \
        "TOPIC-value. With RecordNameStrategy or TopicRecordNameStrategy, it looks the id up " \
        "without a subject."), \
    P_MS(P_READING, "window.wait.ms", "60000", window_wait_ms, 0, INT32_MAX, \
        "How long a run with an end waits for an open transaction before it fails: for one that " \
        "hides records from before an end time, or whose age krc cannot tell."), \
    P_FLAG(P_INTERNAL, "work.between.polls", "false", works_between_polls, \
        "Makes a consumer's heartbeat thread also fetch ahead and make the timed commits. The " \
        "default of buffered.max.bytes is then 16 MB. krc.confluent sets it.")

/* clang-format on */

#endif
