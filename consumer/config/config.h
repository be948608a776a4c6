/*
 * The configuration: properties with Kafka's names, as values.
 *
 *   properties.c  the table of properties: names, defaults, descriptions
 *   values.c      reads their values
 *   settings.c    sets, copies and merges them
 *   aliases.c     their other names, such as librdkafka's
 *   file.c        Java properties files; load.c applies them
 *   borrowed.c    what the tools ignore in such a file
 *   foreign.c     properties of Kafka's clients that krc does not have
 *   servers.c     lists of brokers
 *   security.c    settings of TLS and SASL, with their secrets; jaas.c reads sasl.jaas.config
 */
#ifndef KRC_CONSUMER_CONFIG_CONFIG_H
#define KRC_CONSUMER_CONFIG_CONFIG_H

#include "base/buffer.h"
#include "base/interrupt.h"
#include "base/trace.h"
#include "kafka/security/credential.h"
#include "offsets/offsets.h"

/* 35,000 years: the sum of this and a clock's time does not overflow. */
#define KRC_LONGEST_MS (INT64_C(1) << 50)

enum krc_dns_lookup { KRC_ALL_ADDRESSES, KRC_CANONICAL_NAMES };
enum krc_security_protocol { KRC_PLAINTEXT, KRC_SSL, KRC_SASL_PLAINTEXT, KRC_SASL_SSL };
enum krc_store_type { KRC_ANY_STORE, KRC_PEM, KRC_PKCS12, KRC_JKS };
enum krc_heartbeat_thread { KRC_THREAD_AUTO, KRC_THREAD_NO, KRC_THREAD_YES };
enum krc_borrower { KRC_NOT_BORROWED, KRC_BORROWED_BY_READ, KRC_BORROWED_BY_REPLAY };
enum { KRC_TLS_1_2 = 1, KRC_TLS_1_3 = 2 };

/* A secret may be in a file or an environment variable: "file:PATH", "env:NAME". */
#define KRC_IN_FILE "file:"
#define KRC_IN_ENVIRONMENT "env:"

struct krc_setting {
    const char *text; /* the value as it was set */
    char *copy; /* the memory of `text`, or NULL for a default, which the property table holds */
    /* Where the value came from.  A value from krc_config_set overrides a value from a file. */
    enum { KRC_BY_DEFAULT, KRC_BY_FILE, KRC_BY_CALL } by;
    const char *alias; /* the alias by which the property was set, or NULL */
};

/* The application's log.  krc_config_set_log sets the functions, so other programs do not link them.
 * Without `write`, krc_read sets only `event`. */
struct krc_logger {
    void (*event)(const struct krc_logger *logger, const struct krc_event *event);
    void (*error)(const struct krc_logger *logger, const krc_error *error);
    krc_log_fn *write; /* the application's log callback, or NULL */
    void *arg;
};

/* Limits on what a client reads, which no property can express.  A zeroed struct sets no limits. */
struct krc_confinement {
    const char *cluster_id; /* any other cluster is refused; NULL: none is; "": all but the first */
    /* Whether a group member subscribes to a topic.  It is called from any thread. */
    bool (*covers)(void *arg, const char *topic, bool is_internal);
    void *arg;
    const char *advice; /* what to do if another cluster is refused; NULL: the usual advice */
};

struct krc_client;

struct krc_config {
    char **log_dirs; /* paths, in the order given */
    size_t log_dir_count;
    int64_t format_07;       /* 1 if log.format is 0.7, otherwise 0 */
    char *bootstrap_servers; /* "" if unset, otherwise a list that krc_parse_servers accepts */
    char *client_id, *client_rack; /* "" if unset */
    char *group_id;                /* "" if unset */
    char *store_file;              /* offset.store.file, or "" if unset */
    int64_t asks_group;            /* offset.store.ask.group: 0 or 1 */
    int64_t moved_cluster;         /* offset.store.moved.cluster: 0 or 1 */
    int64_t adds_tables;           /* offset.store.add.tables: 0 or 1 */
    int64_t borrower;              /* config.file.borrower: enum krc_borrower */
    bool expects_stored_offsets;   /* enable.auto.offset.store is true in code */
    bool stores_offsets_by_hand;   /* it is false in code, or only in a file */
    bool file_wants_auto_commit;   /* a file has enable.auto.commit=true, which is not applied */
    int64_t checks_filter_paths;   /* record.filter.check.paths: 0 or 1 */
    int64_t new_losses_only;       /* replay.new.losses.only: 0 or 1 */
    int64_t accepts_new_schema;    /* replay.new.schema: 0 or 1 */
    int64_t read_uncommitted;      /* 1 if isolation.level is read_uncommitted */
    int64_t reset_policy;          /* auto.offset.reset: enum krc_reset_policy */
    int64_t resets_start_only;     /* auto.offset.reset.start.only: 0 or 1 */
    int64_t truncates_to_nearest;  /* truncation.reset */
    int64_t reset_duration_ms;
    int64_t max_message_bytes;
    int64_t max_decompressed_bytes;
    int64_t skip_corrupt;
    int64_t archive_history; /* archive.history, or 0 if unset */
    int64_t archive_start_ms, window_wait_ms, transaction_stuck_ms;
    bool has_window_starts; /* tools/window/ has judged the range of time that is read */
    int64_t log_gaps;       /* enum krc_gap_setting */
    int64_t commit_interval_bytes;
    int64_t commit_interval_ms;
    int64_t commit_max_delay_ms;
    int64_t rotate_interval_ms, rotate_idle_ms; /* 0 disables the rotation */
    int64_t partition_values_max, spool_memory_bytes;
    int64_t s3_addressing, s3_connections, s3_missing_files;

    /* The properties for fetching. */
    int64_t fetch_max_wait_ms, fetch_min_bytes, fetch_max_bytes, partition_max_bytes;
    int64_t buffered_max_bytes, fetch_connections_max;
    int64_t auto_create_topics, exclude_internal_topics; /* 0 or 1 */

    /* The properties for groups and commits. */
    int64_t group_commit; /* commit.to.group: 0 or 1 */
    int64_t auto_commit;  /* enable.auto.commit: 0 or 1 */
    /* The properties commit.manual and rebalance.sets, each 0 or 1. */
    int64_t commits_manually, reports_sets;
    int64_t is_garbage_collected; /* garbage.collected: 0 or 1 */
    int64_t max_poll_records, merge_records;
    int64_t works_between_polls; /* work.between.polls: 0 or 1 */
    int64_t heartbeat_thread;    /* enum krc_heartbeat_thread */
    int64_t group_protocol;      /* 0 classic, 1 consumer */
    int64_t heartbeat_interval_ms, session_timeout_ms, max_poll_interval_ms;

    /* The properties for connections.  No duration exceeds KRC_LONGEST_MS. */
    int64_t security_protocol; /* enum krc_security_protocol */
    int64_t address_family;    /* enum krc_address_family */
    int64_t dns_lookup;        /* client.dns.lookup: enum krc_dns_lookup */
    int64_t metadata_max_age_ms;
    int64_t rebootstrap; /* metadata.recovery.strategy: 0 or 1 */
    int64_t rebootstrap_trigger_ms;
    int64_t request_timeout_ms, api_timeout_ms;
    int64_t connect_timeout_ms, connect_timeout_max_ms;
    int64_t reconnect_backoff_ms, reconnect_backoff_max_ms;
    int64_t retry_backoff_ms, retry_backoff_max_ms;
    int64_t idle_close_ms;                           /* -1 keeps idle connections open */
    int64_t send_buffer_bytes, receive_buffer_bytes; /* -1 selects the system's default */

    /* Some properties for TLS and SASL.  krc_security_of reads the others from their texts. */
    int64_t signs_tokens;   /* sasl.oauthbearer.aws.msk.iam */
    int64_t sasl_mechanism; /* enum krc_sasl_mechanism */
    int64_t login_connect_ms, login_read_ms, login_backoff_ms, login_backoff_max_ms;
    struct krc_renewal login_refresh, ticket_renewal;
    int64_t bearer_source, bearer_buffer_ms; /* bearer.auth.* */
    struct krc_token_cache *tokens;          /* copies of the configuration share this cache */
    int64_t encodes_header;                  /* sasl.oauthbearer.header.urlencode: 0 or 1 */
    int64_t tls_versions;                    /* ssl.enabled.protocols: KRC_TLS_1_2 | ... */
    int64_t tls_highest;                     /* ssl.protocol: 0 TLSv1.3, 1 TLSv1.2 */
    int64_t checks_host; /* 1 if ssl.endpoint.identification.algorithm is https */
    int64_t keystore_type, truststore_type; /* enum krc_store_type */

    /* The properties for decoding records. */
    int64_t decode_frame;        /* decode.frame, as an index into its list of choices */
    int64_t saves_schemas;       /* save.schemas: 0 for false, 1 for true, 2 for auto */
    int64_t is_strict;           /* the property "strict": 0 or 1 */
    int64_t is_arrow_strict;     /* arrow.strict: 0 or 1 */
    int64_t portable_columns;    /* columns.portable: 0 or 1 */
    int64_t reads_columns_ahead; /* columns.read.ahead: 0 or 1 */
    int64_t connect_types;       /* decode.connect.types: 0 or 1 */
    int64_t registry_connect_ms, registry_read_ms, registry_proxy_port;

    /* The properties schema.registry.ssl.*, without the prefix "schema.registry.".  It is NULL if
     * no such property is set. */
    krc_config *registry_tls;

    struct krc_setting *settings; /* one for each property, in the order of the table */
    struct krc_interrupt interrupt;
    krc_note_fn *note; /* the application's callback for notes, or NULL */
    void *note_arg;
    struct krc_logger logger;
    struct krc_tracer tracer;
    void (*trace_client)(struct krc_client *client); /* set by krc_config_set_trace */
    /* The tools work for as long as the cluster responds.  So for them, default.api.timeout.ms limits
     * the wait for each response instead of a whole call. */
    bool times_each_response;
    krc_token_fn *token; /* the application's callback for OAuth tokens, or NULL */
    void *token_arg;
    void (*caught_up)(void *arg, bool is_caught_up); /* may be NULL */
    struct krc_confinement confinement;
    /* The tools define and use these two pointers.  Only a backup sets `policy`. */
    const struct krc_replay_policy *policy;
    const struct krc_supervisor *supervisor;
    /* Selects the partitions that krc_open loads from an archive. */
    struct {
        /* Returns whether a partition is needed.  If it is NULL, all partitions are needed. */
        bool (*selects)(const void *selection, const char *topic, int32_t partition);
        const void *selection;
    } archived;
    krc_stats *stats;       /* receives the metrics; may be NULL */
    krc_findings *findings; /* receives the findings; may be NULL */
    char ignored[480];      /* a note that names the properties without effect, or "" */
    /* The path of a properties file that has secrets and that other users can read, or NULL. */
    char *exposed;
};

static inline void krc_log_event(const krc_config *config, const struct krc_event *event)
{
    if (config->logger.event != NULL)
        config->logger.event(&config->logger, event);
}

static inline void krc_log_error(const krc_config *config, const krc_error *error)
{
    if (config->logger.write != NULL)
        config->logger.error(&config->logger, error);
}

/* Returns the value of a property as it was set, even if it is a secret, or "" if it has no
 * value. */
const char *krc_config_text(const krc_config *config, const char *name);

/* Finds the next secret that is set, from property *i on.  Returns false if there are no more. */
bool krc_config_next_secret(const krc_config *config, size_t *i, const char **name,
                            const char **value);

/* Returns the first property with this prefix that was set, or NULL. */
const char *krc_config_given(const krc_config *config, const char *prefix);

/* Whether the value of this property, which exists, comes from a properties file. */
bool krc_config_is_from_file(const krc_config *config, const char *name);

/* Gives a property its default value, as if it had never been set. */
int krc_config_unset(krc_config *config, const char *name, krc_error *error) KRC_MUST_USE;

/*
 * Unsets the properties of files that would change a tool's result, and names them in `ignored`.
 * A file's group.id stays if it names the rows of a store or an output.
 */
int krc_config_borrow(krc_config *config, enum krc_borrower borrower,
                      krc_error *error) KRC_MUST_USE;

/* Whether a tool may use the cluster's group.  A file's group.id is not enough for that. */
bool krc_config_selects_group(const krc_config *config);

/* Reads a text file, and appends a NUL.  UTF-16 is converted to UTF-8. */
int krc_read_text(const char *path, struct krc_buffer *text, krc_error *error) KRC_MUST_USE;

bool krc_others_read(const char *path); /* whether other users can read the file */

/* Returns KRC_E_INVALID unless exactly one of log.dirs and bootstrap.servers is set. */
int krc_config_check_source(const krc_config *config, krc_error *error) KRC_MUST_USE;

krc_config *krc_config_copy(const krc_config *config); /* NULL: out of memory */

/*
 * Copies the properties that were set in `other`, except where krc_config_set has set them in
 * `config`.
 */
int krc_config_merge(krc_config *config, const krc_config *other, krc_error *error) KRC_MUST_USE;

/*
 * Appends `value` and a NUL to `out`, expanding its references to config providers
 * (consumer/config/providers.c).
 */
int krc_resolve_references(const char *value, struct krc_buffer *out,
                           krc_error *error) KRC_MUST_USE;

/* Like krc_config_set, but it does not load the file that "config.file" names. */
int krc_config_assign(krc_config *config, const char *name, const char *value,
                      krc_error *error) KRC_MUST_USE;

/* Sets a property.  If `*config` is NULL, creates the configuration first. */
int krc_config_set_in(krc_config **config, const char *name, const char *value,
                      krc_error *error) KRC_MUST_USE;

/* Whether krc has this property. */
bool krc_config_has(const char *name);

/* Adds a name to `ignored`. */
void krc_config_ignore(krc_config *config, const char *name);

/* Properties of Kafka's clients that krc does not have. */
struct krc_foreign {
    /* Property names, separated by blanks.  A name that ends with a dot is a prefix. */
    const char *names;
    const char *why;
    bool ignorable; /* ignoring these properties does not change which records are read */
};
/* Looks up a property of other Kafka clients.  Returns NULL if the name is unknown. */
const struct krc_foreign *krc_find_foreign(const char *name);

/* Returns whether Java's or librdkafka's producer has this property, and their consumers do not. */
bool krc_is_for_producers(const char *name);

/* The error for a property that krc does not have: KRC_E_INVALID, or KRC_E_UNSUPPORTED if it must
 * not be ignored. */
int krc_refuse_name(const char *name, krc_error *error);

/* Returns whether an unknown name is probably a typo for a property that must not be ignored. */
bool krc_is_near_miss(const char *name);

#define KRC_PROPERTY_LETTERS "abcdefghijklmnopqrstuvwxyz0123456789.-_"

/* A parser for the text of a properties file.  It modifies the text in place. */
struct krc_properties {
    char *at;
    /* The line numbers of the last parsed property and of `at`, counted from 1. */
    size_t line, next_line;
    /* The values of properties that only librdkafka has are parsed with kcat's rules for
     * escapes. */
    bool knows_kcat;
};

static inline struct krc_properties krc_properties(char *text)
{
    return (struct krc_properties){.at = text, .next_line = 1};
}

/* Whether a file has one of librdkafka's names for a property of Java's client. */
bool krc_is_kcat_file(const char *text);

/*
 * Parses the next property.  Returns 1, or 0 at the end.  Both strings point into the text.
 * KRC_E_INVALID: an invalid escape; the next call continues after it.
 */
int krc_properties_next(struct krc_properties *properties, const char **name, const char **value,
                        krc_error *error) KRC_MUST_USE;

/*
 * Calls `each` (may be NULL) for each entry of a list HOST:PORT[,HOST:PORT]...; IPv6 addresses are
 * in brackets, which `host` does not have.  If `each` does not return 0, its result is returned at
 * once.  KRC_E_INVALID: an entry is not valid; `each` was called for those before it.
 */
typedef int krc_server_fn(void *arg, const char *host, uint16_t port);
int krc_parse_servers(const char *text, krc_server_fn *each, void *arg,
                      krc_error *error) KRC_MUST_USE;

/*
 * These return the initial and the maximum retry backoff.  The minimum is 1 ms, because a backoff
 * of 0 could not grow.
 */
static inline int64_t krc_config_backoff_ms(const krc_config *config)
{
    return config->retry_backoff_ms > 0 ? config->retry_backoff_ms : 1;
}

static inline int64_t krc_config_backoff_max_ms(const krc_config *config)
{
    int64_t first_ms = krc_config_backoff_ms(config);
    return config->retry_backoff_max_ms > first_ms ? config->retry_backoff_max_ms : first_ms;
}

#endif
