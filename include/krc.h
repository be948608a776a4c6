/*
 * krc.h - read Apache Kafka topics exactly as committed.
 *
 * A consumer (`krc`) reads any number of partitions.  By default it leaves out aborted transactions,
 * and stops before open ones.  It never skips records silently: if Kafka has deleted some before you
 * read them, krc tells you which.
 *
 * This is a complete member of a consumer group, which processes each record at least once:
 *
 *     const char *properties[] = {"bootstrap.servers", "kafka1:9092", "group.id", "billing", NULL};
 *     const char *topic = "orders";
 *     if (krc_open_with(&consumer, properties, &error) < 0 ||
 *         krc_join(consumer, &topic, 1, &error) < 0)
 *         fail(error.message);
 *     while ((rc = krc_read(consumer, -1, &message, &error)) == 1)
 *         process(message.record.key, message.record.value);
 *     if (rc < 0)
 *         fail(error.message);
 *     krc_close(consumer);
 *
 * Most programs need only these calls:
 *
 *     krc_open_with   create a consumer
 *     krc_join        share topics with the other members of a group, or:
 *     krc_subscribe   read all partitions of a topic without joining, or:
 *     krc_assign      read one partition
 *     krc_read        finish the previous record, and get the next one; it commits by itself
 *     krc_set_flush   have your output flushed before each commit
 *     krc_stop        make krc_read commit and return 0, for example from a signal handler
 *     krc_close       free the consumer
 *
 * Offsets are committed to the group "group.id" in Kafka, or else to an offset store: the SQLite file
 * "offset.store.file", or your own database (krc_store_sqlite_attach).
 *
 * Worker threads, event loops and bindings use krc_poll instead of krc_read.  It returns batches of
 * records, and leaves three jobs to you: read the events after each poll (krc_event_next), mark
 * your work as finished, and commit it.  Choose the row that describes your program:
 *
 *     your program                 finishes work with        and commits with
 *     ---------------------------  ------------------------  -------------------------------------
 *     only reads                   krc_release               nothing
 *     handles batch after batch    krc_done                  "enable.auto.commit", or krc_commit
 *     hands batches to threads     krc_done or krc_retry     "enable.auto.commit"
 *     may stop inside a batch      krc_ack_batch, and then   krc_commit
 *                                  krc_release
 *     buffers its output           krc_release, and krc_ack  krc_commit
 *                                  after each flush
 *     must never block             krc_done                  krc_commit_async
 *     writes to SQLite, and needs  krc_done                  krc_commit inside its transaction; see
 *     each record exactly once                               krc_store_sqlite_attach
 *     does so in another database, krc_release               nothing: it stores krc_checkpoint's
 *     or in a group                                          value in its transaction
 *     tracks offsets itself        krc_release               krc_commit_exactly
 *
 * Conventions
 *   - A function that can fail returns a negative code of enum krc_code, else 0 or what its comment
 *     says.  KRC_MUST_USE marks functions whose result must be checked.  `error` may be NULL; a
 *     call that succeeds leaves it untouched.
 *   - Times are in milliseconds since 1970-01-01 UTC; lengths and file positions are in bytes.
 *   - What `_new` or `_open` creates, `_free` or `_close` releases; both accept NULL.
 *   - Strings are UTF-8 and end with a NUL; keys and values are bytes and do not.
 *   - A topic name has 1 to 249 letters, digits, '.', '_' and '-', and is neither "." nor "..".
 *     Messages of errors and events are safe to print on a terminal: bytes that are not visible, or
 *     not UTF-8, are written as \xNN.  Other strings from brokers and files are unchanged.
 *   - Initialise structs that you fill with {0}: unset fields mean the default.  Structs,
 *     functions and constants never change; later versions only add new ones.
 *
 * Threads
 *   - Only one thread may use a handle at a time.  There are no globals: any number of handles may
 *     be used in as many threads.
 *   - A batch may be passed to another thread.  That thread may call krc_next and the functions
 *     krc_batch_..., and at last krc_done or krc_retry, while the handle is in use.  krc_ack and
 *     krc_release use the handle.  Any thread may call krc_wakeup and krc_stop.  All these calls must
 *     have returned before krc_close.
 *   - A consumer starts a thread while it resolves a host name, gets a credential or commits to an
 *     offset store in the background, and for "heartbeat.thread".  These threads block all signals.
 *     Close a consumer that has a heartbeat thread before the process exits.
 *   - With "work.between.polls", krc_open starts the heartbeat thread for any consumer of a cluster.  The
 *     thread then also fetches ahead, and makes the timed commits.  It never uses an attached database,
 *     and calls no callback.  So after krc_commit_async, its commits wait until a call of the
 *     application has run that commit's callback.
 *
 * Fork
 *   - A child must not use or close its parent's handles, configurations or batches.  It may exit or
 *     exec.  It may open handles of its own, as far as the C library allows that in a process that
 *     had other threads.  To run as a daemon, fork before krc_open.
 *   - If standard input, output or error is closed, krc opens /dev/null in its place, as SQLite does.
 */
#ifndef KRC_H
#define KRC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#if defined(__GNUC__)
#define KRC_API __attribute__((visibility("default")))
#define KRC_MUST_USE __attribute__((warn_unused_result))
#define KRC_PRINTF(text, first) __attribute__((format(printf, text, first)))
#define KRC_ANONYMOUS __extension__ /* for programs in C99 */
#else
#define KRC_API
#define KRC_MUST_USE
#define KRC_PRINTF(text, first)
#define KRC_ANONYMOUS
#endif

/* ---- Version ------------------------------------------------------------------------------- */

/* KRC_VERSION is the version of this header.  krc_version returns that of the library, with the
 * optional parts that it was built with: "0.9.0 (ISA-L, no libcurl, Kerberos)". */
#define KRC_VERSION "0.9.0"
KRC_API const char *krc_version(void);

/* ---- Errors -------------------------------------------------------------------------------- */

/* All error codes: name, value, meaning.  The values are part of the ABI. */
#define KRC_ERRORS(X)                                                               \
    X(KRC_E_NOMEM, -1, "out of memory")                                             \
    X(KRC_E_INVALID, -2, "invalid argument or property value")                      \
    X(KRC_E_STATE, -3, "not allowed in the present state")                          \
    X(KRC_E_IO, -4, "cannot read or write")                                         \
    X(KRC_E_CORRUPT, -5, "corrupt data")                                            \
    X(KRC_E_TOO_LARGE, -6, "larger than a configured limit")                        \
    X(KRC_E_UNSUPPORTED, -7, "unsupported format, codec or property")               \
    X(KRC_E_NOT_FOUND, -8, "no such topic, partition, group or file")               \
    X(KRC_E_OUT_OF_RANGE, -9, "offset out of range, and auto.offset.reset is none") \
    X(KRC_E_TRUNCATED, -10, "the log was truncated below the position")             \
    X(KRC_E_RECREATED, -11, "the topic was recreated")                              \
    X(KRC_E_STORE, -12, "the offset store cannot be used")                          \
    X(KRC_E_BUSY, -13, "in use by another process or handle")                       \
    X(KRC_E_NO_SPACE, -14, "the disk is full")                                      \
    X(KRC_E_MISMATCH, -15, "differs from the existing output or offset store")      \
    X(KRC_E_AMBIGUOUS, -16, "the same partition is in two folders")                 \
    X(KRC_E_REFUSED, -17, "rejected by a broker; retrying would not help")          \
    X(KRC_E_TIMEOUT, -18, "timed out")                                              \
    X(KRC_E_FENCED, -19, "another member of the group owns the partition")          \
    X(KRC_E_INTERRUPTED, -20, "interrupted by the application")                     \
    X(KRC_E_INCOMPLETE, -21, "the broker does not return the last offsets")         \
    X(KRC_E_LOST, -22, "records are missing or wrong")

enum krc_code {
    KRC_OK = 0,
#define KRC_ERROR_ENUM(name, value, text) name = value,
    KRC_ERRORS(KRC_ERROR_ENUM)
#undef KRC_ERROR_ENUM
};

/*
 * An error, filled by the function that failed.  `message` is one sentence: what failed, why, and,
 * if possible, what to do.
 */
typedef struct krc_error {
    int code;              /* a krc_code; KRC_OK: no error */
    int32_t partition;     /* -1: none */
    int64_t offset;        /* the first offset that is affected; -1: none */
    int64_t file_position; /* -1: none */
    char topic[256];       /* "": none */
    char message[1024];
} krc_error;

/* Return the name of a code ("KRC_E_CORRUPT") and its meaning; never NULL. */
KRC_API const char *krc_code_name(int code);
KRC_API const char *krc_code_text(int code);

/* How severe an error or an event is.  The values are syslog's. */
enum krc_level {
    KRC_LEVEL_FATAL = 2,   /* the consumer cannot continue until its settings or rights change */
    KRC_LEVEL_ERROR = 3,   /* a call or a partition has failed, or records are lost */
    KRC_LEVEL_WARNING = 4, /* it may pass: repeat the call, or keep polling */
    KRC_LEVEL_INFO = 6,
    KRC_LEVEL_DEBUG = 7,
};

/* The cause of an error or the subject of a note, where its code or type does not say it: name,
 * level, meaning.  Test these, not the text of a message.  Later versions add kinds. */
#define KRC_KINDS(X)                                                                             \
    X(KRC_KIND_OTHER, KRC_LEVEL_INFO, "none of the others")                                      \
    X(KRC_KIND_UNREACHABLE, KRC_LEVEL_WARNING, "no broker can be reached")                       \
    X(KRC_KIND_AUTHENTICATION, KRC_LEVEL_FATAL, "authentication has failed")                     \
    X(KRC_KIND_TOPIC_DENIED, KRC_LEVEL_ERROR, "a right on a topic is missing")                   \
    X(KRC_KIND_GROUP_DENIED, KRC_LEVEL_FATAL, "a right on the group is missing")                 \
    X(KRC_KIND_MEMBER_REJECTED, KRC_LEVEL_FATAL, "the group does not admit this member")         \
    X(KRC_KIND_STALLED, KRC_LEVEL_WARNING, "something blocks progress; krc keeps trying")        \
    X(KRC_KIND_BUFFER_FULL, KRC_LEVEL_WARNING, "unreleased batches fill buffered.max.bytes")     \
    X(KRC_KIND_POLL_LATE, KRC_LEVEL_WARNING, "no poll within max.poll.interval.ms")              \
    X(KRC_KIND_SESSION_EXPIRED, KRC_LEVEL_WARNING, "no heartbeat within session.timeout.ms")     \
    X(KRC_KIND_COMMIT_FAILED, KRC_LEVEL_WARNING, "a commit that no call waits for failed")       \
    X(KRC_KIND_COMMIT_HELD, KRC_LEVEL_WARNING, "an unfinished batch holds commits back")         \
    X(KRC_KIND_NOT_RENEWED, KRC_LEVEL_WARNING, "a token or a ticket could not be renewed")       \
    X(KRC_KIND_PROPERTY_IGNORED, KRC_LEVEL_WARNING, "a property is set, but has no effect")      \
    X(KRC_KIND_EVENTS_DROPPED, KRC_LEVEL_WARNING, "events were dropped before they were read")   \
    X(KRC_KIND_STORE_UPGRADED, KRC_LEVEL_WARNING, "older versions cannot open the store now")    \
    X(KRC_KIND_NULL_ROWS, KRC_LEVEL_WARNING, "rows have null for a key or value that exists")    \
    X(KRC_KIND_NO_TOPIC_ID, KRC_LEVEL_INFO, "a recreated topic would not be noticed")            \
    X(KRC_KIND_COLUMNS_CHANGED, KRC_LEVEL_WARNING, "a topic's new files have other columns")     \
    X(KRC_KIND_SMALL_FILES, KRC_LEVEL_WARNING, "late records make mostly tiny files")            \
    X(KRC_KIND_BEYOND_END, KRC_LEVEL_WARNING, "a batch crosses the end of its log")              \
    X(KRC_KIND_NO_SCHEMAS, KRC_LEVEL_WARNING, "records are saved without their schemas")         \
    X(KRC_KIND_UNPROVEN, KRC_LEVEL_WARNING, "an archive may have more than krc reads")           \
    X(KRC_KIND_LEFT_OUT, KRC_LEVEL_WARNING, "an archive has records that were not asked for")    \
    X(KRC_KIND_FILE_MISSING, KRC_LEVEL_ERROR, "an archive lacks a file")                         \
    X(KRC_KIND_MANIFEST_OUTDATED, KRC_LEVEL_ERROR, "an archive has files after its last commit") \
    X(KRC_KIND_FINDING, KRC_LEVEL_WARNING, "a call of krc-admin.h warns; see Findings")          \
    X(KRC_KIND_OTHER_START, KRC_LEVEL_WARNING, "a start is ignored, or a group is rewound")      \
    X(KRC_KIND_PASSED_OVER, KRC_LEVEL_WARNING, "a seek or the policy latest skips records")      \
    X(KRC_KIND_NOT_ATOMIC, KRC_LEVEL_WARNING, "a crash could separate results and offsets")      \
    X(KRC_KIND_OTHER_CLUSTER, KRC_LEVEL_WARNING, "a broker's address leads to another cluster")  \
    X(KRC_KIND_IDLE, KRC_LEVEL_WARNING, "nothing has failed, but no records can arrive")         \
    X(KRC_KIND_WINDOW_UNPROVEN, KRC_LEVEL_WARNING, "a range of time may lack records")           \
    X(KRC_KIND_OPEN_TRANSACTION, KRC_LEVEL_INFO, "records wait until a transaction has ended")   \
    X(KRC_KIND_UNUSABLE_SCHEMA, KRC_LEVEL_ERROR, "krc cannot use a record's schema")             \
    X(KRC_KIND_SCHEMA_WARNING, KRC_LEVEL_WARNING, "a schema is unusable, or encrypts fields")    \
    X(KRC_KIND_LIKELY_BUG, KRC_LEVEL_WARNING, "the program probably misuses a call")             \
    X(KRC_KIND_GAP_UNPROVEN, KRC_LEVEL_WARNING, "a gap counts as compacted, without proof")      \
    X(KRC_KIND_DELIMITER_IN_VALUE, KRC_LEVEL_WARNING, "a raw value contains the delimiter")

enum krc_kind {
#define KRC_KIND_ENUM(name, level, text) name,
    KRC_KINDS(KRC_KIND_ENUM)
#undef KRC_KIND_ENUM
};

/* Return the cause and the severity of an error.  Pass an error that krc has filled, or a copy of
 * the whole struct. */
KRC_API enum krc_kind krc_error_kind(const krc_error *error);
KRC_API enum krc_level krc_error_level(const krc_error *error);

/* ---- Records ------------------------------------------------------------------------------- */

/* Borrowed bytes.  A null value has `data` NULL; an empty one has `len` 0 and `data` not NULL. */
struct krc_bytes {
    const uint8_t *data;
    size_t len;
};

enum krc_timestamp_type { KRC_NO_TIMESTAMP, KRC_CREATE_TIME, KRC_LOG_APPEND_TIME };

/* A record.  Its bytes belong to the batch and are valid until the batch is released. */
struct krc_record {
    int64_t offset;
    int64_t timestamp_ms; /* -1: none (magic 0, Kafka 0.7) */
    int32_t leader_epoch; /* of its batch; -1: none (magic 0 and 1) */
    int32_t header_count;
    struct krc_bytes key;     /* data NULL: a null key */
    struct krc_bytes value;   /* data NULL: a null value, a tombstone in a compacted topic */
    struct krc_bytes headers; /* encoded; read them with krc_header_next */
};

struct krc_header {
    struct krc_bytes key;   /* never null */
    struct krc_bytes value; /* data NULL: a null value */
};

/*
 * Reads the next header of a record, in their order; keys may repeat:
 *     struct krc_bytes rest = record.headers;
 *     while (krc_header_next(&rest, &header)) ...
 */
KRC_API bool krc_header_next(struct krc_bytes *rest, struct krc_header *header);

struct krc_uuid {
    uint8_t bytes[16]; /* all zero: unknown */
};

/* ---- Every offset accounted for ------------------------------------------------------------ */

/*
 * What became of the offsets in [from, to).  Each offset is counted exactly once:
 * delivered + aborted + control + absent + lost + skipped = to - from.
 */
struct krc_account {
    int64_t from, to;
    int64_t delivered; /* records that the application received */
    int64_t aborted;   /* batches of aborted transactions, including gaps in them */
    int64_t control;   /* control batches, including empty ones */
    int64_t absent;    /* removed by compaction */
    int64_t lost;    /* deleted before they were read: below the log start offset, missing files */
    int64_t skipped; /* corrupt batches that krc may skip ("skip.corrupt.batches"), and
                          transactions whose outcome is unknown because of corrupt or lost
                          batches */
};

/* ---- Configuration ------------------------------------------------------------------------- */

/* Properties with Kafka's names; docs/reference/properties.md lists them all. */
typedef struct krc_config krc_config;

KRC_API krc_config *krc_config_new(void); /* NULL: out of memory */
KRC_API void krc_config_free(krc_config *config);

/* Sets a property.  A property that only tunes librdkafka, or asks for what krc does anyway, is
 * accepted, and krc_open notes that it has no effect.  KRC_E_INVALID: an unknown property (the
 * message names the nearest one), another property of Kafka's clients that does not apply to krc,
 * or an invalid value.  KRC_E_UNSUPPORTED: krc does not support it, and it must not be ignored. */
KRC_API int krc_config_set(krc_config *config, const char *name, const char *value,
                           krc_error *error) KRC_MUST_USE;

/* Adds a log directory: that of a broker, one TOPIC-PARTITION directory, or one .log file.  Or an
 * archive of segments or JSON lines, in a directory or at s3://BUCKET/PREFIX (see krc_use_archives).
 * "log.dirs" sets several, separated by commas; here the path may contain commas. */
KRC_API int krc_config_add_log_dir(krc_config *config, const char *path,
                                   krc_error *error) KRC_MUST_USE;

/*
 * Loads a Java properties file, such as Kafka's tools read with --command-config.  Properties that
 * are set with krc_config_set, before or after, override the file; a later file overrides an
 * earlier one.
 *
 * Properties of Kafka's clients that do not apply to krc (deserializers, producer settings) are
 * ignored, and so are unknown names, unless they resemble one that matters, and
 * "enable.auto.commit".  `ignored` is called for each; if it is NULL, krc_open notes them.
 * A line that is not UTF-8 is read as ISO-8859-1.  In a file with librdkafka's
 * aliases, such as sasl.mechanisms, sasl.password keeps its backslashes, as for kcat.
 *
 * KRC_E_NOT_FOUND, KRC_E_IO, KRC_E_TOO_LARGE: the file cannot be read.  KRC_E_INVALID,
 * KRC_E_UNSUPPORTED: as krc_config_set; the message has the line.  After an error nothing is set.
 */
typedef void krc_ignored_fn(void *arg, const char *name);
KRC_API int krc_config_load(krc_config *config, const char *path, krc_ignored_fn *ignored,
                            void *arg, krc_error *error) KRC_MUST_USE;

/*
 * Lets the application interrupt long calls.  Calls that wait for a cluster or the offset store,
 * read a log or list log directories call `interrupt` several times a second, in the calling thread
 * (krc_commit_async: in another thread; a replay with several `jobs`: in any thread, one
 * at a time).  Once it returns true:
 *
 *   - such a call returns KRC_E_INTERRUPTED; it may be called again;
 *   - krc_commit and krc_leave wait up to three more seconds for each answer; after that,
 *     KRC_E_INTERRUPTED means that it is unknown whether the offsets were committed;
 *   - waiting for an offset store that another process has locked ends after a second, with
 *     KRC_E_BUSY;
 *   - krc_poll returns a batch that is ready, else KRC_E_INTERRUPTED; no partition has failed then;
 *   - krc_replay ends as if its `stop` had returned true.
 *
 * Applies to handles and replays that are opened with this configuration later; NULL: none.
 */
typedef bool krc_interrupt_fn(void *arg);
KRC_API void krc_config_set_interrupt(krc_config *config, krc_interrupt_fn *interrupt, void *arg);

/*
 * Adds Amazon MSK's IAM authentication to a program that links libkrc.a; other programs are smaller
 * without it.  Call it once, before krc_open.  The shared library needs no such call.
 */
KRC_API void krc_use_aws(void);

/* The same for the property "work.between.polls". */
KRC_API void krc_use_work_between_polls(void);

/*
 * Adds the reading of archives through "log.dirs" to a program that links libkrc.a.  Call it once,
 * before krc_open.  Without it, a consumer reads only a local directory of segments whose krc.db
 * shows that nothing is missing, and checks no file's checksum; any other archive is
 * KRC_E_UNSUPPORTED.  The flags of pkg-config and CMake add this code anyway (but see
 * KRC_WITHOUT_ARCHIVES), and so does a call of krc_replay, krc_check_archives or krc_admin_open.
 */
KRC_API void krc_use_archives(void);

/*
 * Sets a function that receives notes (KRC_EVENT_NOTE) about the cluster, the log directories or whole
 * topics at once, even while a call is waiting, instead of through krc_event_next.  They include
 * what blocks progress: after five seconds, then twice a minute.  `note` must not call functions of
 * the handle.  Applies to handles that are opened with this configuration later (krc_replay has a
 * callback of its own); NULL: krc_event_next returns all notes.
 */
struct krc_event;
typedef void krc_note_fn(void *arg, const struct krc_event *event);
KRC_API void krc_config_set_note(krc_config *config, krc_note_fn *note, void *arg);

/*
 * Sets a function that receives a line for each event of a consumer or a replay, and for each error
 * of krc_read or krc_poll, when it occurs; they are also reported as usual.  `log` runs in the thread
 * that uses the handle, and must not call functions of it.  Applies to what is opened with this
 * configuration later.  Without such a function, some lines go to standard error: see krc_read and
 * krc_event_next.
 */
typedef void krc_log_fn(void *arg, enum krc_level level, const char *line);
KRC_API void krc_config_set_log(krc_config *config, krc_log_fn *log, void *arg);

/* Returns the function of krc_config_set_log, or NULL, and writes its argument to `*arg`.  With it,
 * code that is given a configuration can write to the application's log. */
KRC_API krc_log_fn *krc_config_get_log(const krc_config *config, void **arg);

/*
 * Sets a function that receives the lines that the property "trace" selects: one for each
 * connection, request, response and change of state.  A line begins with the time of day in UTC and
 * its category.  It is safe for a terminal, and never has a secret, a key, a value or a header.
 * Its wording may change in any release.
 *
 * `trace` runs in the calling thread, and must not call functions of the handle.  The heartbeat thread
 * never calls it: the lines of that thread arrive in the application's next call.  Only replays and the
 * functions of krc-admin.h may call it from other threads, also from several at once.
 * Applies to what is opened with this configuration later; NULL: none.
 */
typedef void krc_trace_fn(void *arg, const char *line);
KRC_API void krc_config_set_trace(krc_config *config, krc_trace_fn *trace, void *arg);

/*
 * Sets a function that supplies the tokens of "sasl.mechanism" OAUTHBEARER, instead of a URL or a
 * command.  `token` writes one to `text`, with a NUL, and returns true.  It sets `*expires_ms`
 * unless the token is a JWT; krc asks again before that time.  If it has none, it writes the reason
 * and returns false; krc reports that, and asks again later.  It runs in a thread of krc's, and may
 * block, but krc_close waits for it.  Applies to what is opened with this configuration later;
 * NULL: none.
 */
typedef bool krc_token_fn(void *arg, char *text, size_t size, int64_t *expires_ms);
KRC_API void krc_config_set_token(krc_config *config, krc_token_fn *token, void *arg);

/* Lets `config` use the OAuth tokens of `other`, if both have the same settings for getting
 * tokens. */
KRC_API void krc_config_share_tokens(krc_config *config, const krc_config *other);

/* Explains why a property of other Kafka clients is not needed with krc.  Returns NULL unless
 * krc_config_set accepts this name and value without any effect. */
KRC_API const char *krc_config_needless(const char *name, const char *value);

/* Returns whether "auto.offset.reset" may skip existing records in a partition that has no
 * committed offset, as latest and by_duration do. */
KRC_API bool krc_config_skips_existing(const krc_config *config);

/* Returns the value of a property, or NULL if it has no value or does not exist.  For passwords,
 * private keys and sasl.jaas.config, it returns "[hidden]". */
KRC_API const char *krc_config_get(const krc_config *config, const char *name);

/* Returns whether other users can read a configured file that has a secret; `text` then names the
 * file. */
KRC_API bool krc_config_warning(const krc_config *config, char *text, size_t size);

/* Describes the i-th of all properties.  Returns false if there are no more. */
struct krc_property {
    const char *name;
    const char *type;          /* "int", "string", "one of: a, b", ... */
    const char *default_value; /* "" for none */
    const char *meaning;
};
KRC_API bool krc_config_property(size_t i, struct krc_property *property);

/* ---- Metrics ------------------------------------------------------------------------------- */

/*
 * Counters and gauges of partitions, connections, groups, commits and outputs;
 * docs/reference/metrics.md lists them.  Any thread may read them at any time, also while a
 * consumer or a replay is blocked, or after it has ended.  Reading them never makes a consumer or a
 * replay wait, so two values may be from different moments.
 */
typedef struct krc_stats krc_stats;

KRC_API krc_stats *krc_stats_new(void); /* NULL: out of memory */
KRC_API void krc_stats_free(krc_stats *stats);

/* Makes the consumers and replays that are opened with this configuration later record their
 * metrics in `stats`, which must outlive them; NULL: nothing is counted.  Readers of different
 * partitions may share it. */
KRC_API void krc_config_set_stats(krc_config *config, krc_stats *stats);

/*
 * For a program that keeps checkpoints in its own database.  krc_stats_set_saved makes a partition's
 * lag count from the offset in that database instead of the position, until the partition is
 * unassigned.  krc_stats_count_commit counts a transaction as a commit, or a failed commit, to an
 * offset store.  Both do nothing if `stats` is NULL.  KRC_E_INVALID: the topic's name is not valid,
 * or a number is negative.
 */
KRC_API int krc_stats_set_saved(krc_stats *stats, const char *topic, int32_t partition,
                                int64_t next_offset, krc_error *error) KRC_MUST_USE;
KRC_API void krc_stats_count_commit(krc_stats *stats, bool succeeded);

/* Counts a record that such a program has set aside as bad.  Does nothing if `stats` is NULL. */
KRC_API void krc_stats_count_bad_record(krc_stats *stats);

/* Describes the i-th of all metrics.  Returns false if there are no more. */
struct krc_metric {
    const char *name; /* "krc_partition_lag_offsets" */
    const char *unit; /* "seconds", "bytes", "offsets" or "" */
    const char *help;
    bool is_counter;     /* else a gauge */
    bool has_partitions; /* it has a sample for each partition */
};
KRC_API bool krc_stats_metric(size_t i, struct krc_metric *metric);

/* Writes up to `capacity` samples, and returns how many there are; if those are more, call it again
 * with more room.  A value that is not known has no sample. */
struct krc_sample {
    const char *name;  /* of its metric */
    const char *topic; /* NULL: a total; valid until krc_stats_free */
    int32_t partition; /* -1: a total */
    double value;
};
KRC_API size_t krc_stats_read(const krc_stats *stats, struct krc_sample *samples, size_t capacity);

/* Writes all samples as text.  Like snprintf, it returns the whole length; if that is `size` or
 * more, call it again with more room.  `reader`: a label of that name for each sample, up to
 * 255 bytes; NULL: no such label. */
enum krc_stats_format { KRC_STATS_PROMETHEUS, KRC_STATS_OPENMETRICS };
KRC_API size_t krc_stats_text(const krc_stats *stats, enum krc_stats_format format,
                              const char *reader, char *text, size_t size);

/* ---- A consumer ---------------------------------------------------------------------------- */

typedef struct krc krc;

/*
 * Opens a consumer of log directories ("log.dirs") or of a cluster ("bootstrap.servers"), without
 * connecting to it yet.  The configuration is copied.
 * KRC_E_INVALID: neither or both are configured, or a directory has no valid topic name.
 * KRC_E_NOT_FOUND, KRC_E_IO: a directory cannot be read.  KRC_E_AMBIGUOUS: a partition is in two
 * log directories.  KRC_E_CORRUPT: a checkpoint file is not valid.  KRC_E_STORE, KRC_E_BUSY: the offset
 * store cannot be opened.  KRC_E_STATE: the offset store belongs to a replay.
 */
KRC_API int krc_open(krc **krc, const krc_config *config, krc_error *error) KRC_MUST_USE;

/*
 * Opens a consumer with these properties, as krc_config_set and krc_open would.  `properties`
 * contains a name, its value, the next name and so on, and ends with NULL.  After an error, `*krc` is
 * NULL.  To load a properties file or to set a callback, use a krc_config and krc_open instead.
 */
KRC_API int krc_open_with(krc **krc, const char *const *properties, krc_error *error) KRC_MUST_USE;

/* Closes the consumer and releases all batches.  It commits nothing new, but may wait some
 * seconds to copy an attached database's offsets to the group ("commit.to.group"); the callback
 * of a krc_commit_async in progress is not called.  With "enable.auto.commit", a note warns if
 * finished work is not committed. */
KRC_API void krc_close(krc *krc);

/* Makes a waiting krc_read or krc_poll return 0.  May be called from any thread, and from a signal
 * handler. */
KRC_API void krc_wakeup(krc *krc);

/*
 * Ends reading permanently.  May be called from any thread, and from a signal handler.
 *
 * krc_read then commits, leaves the group, and returns 0.  krc_poll only returns 0, and an embedded
 * consumer calls `ended`: batches can still be finished and committed, and a member stays in its group
 * until krc_leave.
 */
KRC_API void krc_stop(krc *krc);

/* ---- Topics, brokers and offsets ----------------------------------------------------------- */

/*
 * Requests metadata of these topics from the cluster, or of all topics if `count` is 0, and waits
 * up to "default.api.timeout.ms".  krc_source_partition then lists their partitions; log directories do
 * not need this call.  KRC_E_NOT_FOUND: the cluster has no such topic.  KRC_E_INVALID: not a valid
 * topic name.  KRC_E_REFUSED: not authorized.  KRC_E_TIMEOUT: no answer.  KRC_E_IO: no broker can
 * be reached; the message has the reason for each.  KRC_E_STATE: an embedded consumer cannot wait.
 */
KRC_API int krc_load_topics(krc *krc, const char *const *topics, size_t count,
                            krc_error *error) KRC_MUST_USE;

/* Also requests the eligible leader replicas of the loaded topics (Kafka 4.0 and later; otherwise
 * they stay unknown).  Errors as krc_load_topics. */
KRC_API int krc_load_eligible_leaders(krc *krc, krc_error *error) KRC_MUST_USE;

/* Describes the i-th partition of the log directories or the cluster, sorted by topic and number.
 * Returns false if there are no more. */
struct krc_partition {
    const char *topic; /* valid until krc_close */
    int32_t partition;
    struct krc_uuid topic_id;
    const char *path;       /* its log directory; NULL: it is in a cluster */
    int64_t high_watermark; /* the checkpointed one of a log directory; -1: none, or a cluster */
    /* only in a cluster; valid until the next call that waits or polls: */
    bool is_internal;
    int32_t leader;                              /* broker id; -1: none */
    int32_t leader_epoch;                        /* -1: unknown */
    const int32_t *replicas, *in_sync, *offline; /* broker ids; the preferred leader first */
    int32_t replica_count, in_sync_count, offline_count;
    const int32_t *eligible; /* leader replicas, known after krc_load_eligible_leaders */
    int32_t eligible_count;  /* -1: unknown */
};
KRC_API bool krc_source_partition(const krc *krc, size_t i, struct krc_partition *partition);

/* Describes the i-th known broker of the cluster.  Returns false if there are no more. */
struct krc_broker {
    int32_t id;
    const char *host; /* as `rack`, valid until the next call that waits or polls */
    int32_t port;
    const char *rack; /* NULL: none */
};
KRC_API bool krc_source_broker(const krc *krc, size_t i, struct krc_broker *broker);

/* Returns the cluster id, or "" while it is not known. */
KRC_API const char *krc_cluster_name(const krc *krc);

/* A query for krc_list_offsets. */
enum krc_offset_kind {
    KRC_LOG_START_OFFSET,
    KRC_LAST_STABLE_OFFSET, /* where read_committed ends */
    KRC_HIGH_WATERMARK,     /* the checkpointed one of a log directory */
    KRC_LOG_END_OFFSET,     /* only of log directories: clusters do not report it to clients */
    KRC_OFFSET_FOR_TIME,    /* of `timestamp_ms`, as krc_offset_for_time */
    /* of the first record with the largest timestamp (brokers: Kafka 3.0 and later) */
    KRC_MAX_TIMESTAMP_OFFSET,
    /* where the local log begins; earlier records are in tiered storage (Kafka 3.5 and later) */
    KRC_EARLIEST_LOCAL_OFFSET,
    /* of the last record in tiered storage; not of log directories (Kafka 3.9 and later) */
    KRC_LATEST_TIERED_OFFSET,
};
struct krc_offset_query {
    const char *topic;
    int32_t partition;
    enum krc_offset_kind kind;
    int64_t timestamp_ms;
    int64_t offset;  /* the answer; -1: none */
    krc_error error; /* of this query; KRC_E_TIMEOUT: only others were answered in time;
                        KRC_E_UNSUPPORTED: the broker is too old for this kind */
};

/* Answers all queries, and waits up to "default.api.timeout.ms" for a cluster, whose topics have to
 * be loaded first (krc_load_topics).  Returns errors that concern all queries, as
 * krc_load_topics. */
KRC_API int krc_list_offsets(krc *krc, struct krc_offset_query *queries, size_t count,
                             krc_error *error) KRC_MUST_USE;

/* The offsets at the start and the end of a log. */
struct krc_log_offsets {
    int64_t log_start_offset;
    int64_t last_stable_offset; /* where read_committed ends */
    int64_t high_watermark;     /* the checkpointed one of a log directory; -1: none */
    int64_t log_end_offset;
};

/* Looks up where a partition's log starts and ends.  For a log directory, this reads the batch
 * headers of the whole log to find the last stable offset.  KRC_E_NOT_FOUND: no such partition.
 * KRC_E_CORRUPT, KRC_E_IO: the log cannot be read.  For a cluster: errors as krc_list_offsets;
 * the log end offset is -1. */
KRC_API int krc_log_offsets(krc *krc, const char *topic, int32_t partition,
                            struct krc_log_offsets *offsets, krc_error *error) KRC_MUST_USE;

/*
 * Finds the offset at which to start reading for a time.  From there, the first record that krc
 * delivers is the log's first one with a timestamp at or after `timestamp_ms`.  If there is no such
 * record, the result is the end that is visible at the isolation level.  Markers do not count, nor
 * aborted records with read_committed.  Errors as krc_log_offsets.
 *
 * Kafka's own look-up counts both, so krc checks Kafka's result by reading on from it.  The search
 * stops at lost offsets.  Without the right to read the topic, krc returns Kafka's result
 * unchecked.  A note reports each of these cases, and also a long search.
 */
KRC_API int krc_offset_for_time(krc *krc, const char *topic, int32_t partition,
                                int64_t timestamp_ms, int64_t *offset,
                                krc_error *error) KRC_MUST_USE;

/* ---- Choosing what to read ----------------------------------------------------------------- */

/* For `start`, instead of an offset.  krc looks the offset up in the next krc_read or krc_poll, so
 * KRC_LATEST skips the records that arrive until then.  To look it up at once, call krc_locate. */
enum {
    KRC_LATEST = -1,   /* the end that is visible at the isolation level */
    KRC_EARLIEST = -2, /* the log start offset */
    KRC_STORED = -3,   /* the committed offset; if there is none, "auto.offset.reset" decides */
};

/* For `until`: no end; the end that is visible when reading begins. */
#define KRC_NO_END INT64_MAX
#define KRC_PRESENT_END KRC_LATEST

/* For `until`: the first record with a timestamp at or after `ms`; if there is none, the present
 * end.  A partition of a cluster is followed until such a record arrives, or the local clock passes
 * that time; if a transaction that is open then hides older records, krc raises a note of
 * KRC_KIND_WINDOW_UNPROVEN, and waits for it only with "window.wait.ms".  Only records that krc
 * would deliver count, as in krc_offset_for_time.  `ms`: from 0. */
#define KRC_UNTIL_TIME(ms) (INT64_MIN + (int64_t)(ms))

/*
 * Assigns a partition: krc_poll reads it from `start` to `until` (exclusive; or KRC_NO_END,
 * KRC_PRESENT_END, KRC_UNTIL_TIME).  If `start` is outside the log, krc_poll resets it by
 * "auto.offset.reset", and krc_event_next reports that.  A partition that the cluster does not have
 * yet is read once it exists.
 *
 * `start` only says where to read: krc_commit right after this call commits nothing.  To commit an
 * offset without reading, call krc_set_commit_offset first, or use krc_admin_set_offsets
 * (krc-admin.h), which needs no consumer.
 *
 * KRC_E_NOT_FOUND: the log directories have no such partition.  KRC_E_INVALID: not a valid topic name,
 * partition or start.  KRC_E_STATE: it is assigned already, or KRC_STORED without an offset store
 * and without "group.id" in a cluster.
 */
KRC_API int krc_assign(krc *krc, const char *topic, int32_t partition, int64_t start, int64_t until,
                       krc_error *error) KRC_MUST_USE;

/*
 * Assigns all partitions of a topic, as krc_assign does.  A leading ^ makes `topic` a regular expression
 * that may match several topics (internal ones only if "exclude.internal.topics" is false): POSIX
 * extended syntax, also with \d and (?i); it need not match the end of the name.  Back references
 * (\1) and repetitions of more than 50,000 steps are not supported.
 *
 * Partitions and topics that are created later are assigned too, from their beginning (KRC_STORED:
 * from a committed offset if any), each with a KRC_EVENT_ASSIGNED.  A topic that does not exist is
 * read once it does; a KRC_EVENT_NOTE reports that it is missing.
 * Partitions that are assigned already stay as they are, even if they have ended: to read them again,
 * call krc_seek.
 *
 * KRC_E_INVALID: not a valid topic name or regular expression.  KRC_E_NOT_FOUND: the log directories
 * contain no such topic.  KRC_E_STATE: KRC_STORED without an offset store and without "group.id".
 */
KRC_API int krc_subscribe(krc *krc, const char *topic, int64_t start, int64_t until,
                          krc_error *error) KRC_MUST_USE;

/* Writes up to `capacity` of the assigned partitions, and returns how many there are. */
struct krc_assignment_entry {
    const char *topic; /* valid until krc_close */
    int32_t partition;
    bool is_paused;
    bool is_revoked; /* it stays until its batches are released, and its offset is committed */
};
KRC_API size_t krc_list_assignment(const krc *krc, struct krc_assignment_entry *entries,
                                   size_t capacity);

/* Stops reading a partition.  Uncommitted offsets of it can no longer be committed; its batches
 * stay valid.  A subscription does not assign it again, unless its topic is recreated.
 * KRC_E_NOT_FOUND: it is not assigned.  KRC_E_STATE: the group has assigned it; use krc_pause. */
KRC_API int krc_unassign(krc *krc, const char *topic, int32_t partition) KRC_MUST_USE;

/*
 * Continues at an offset, KRC_EARLIEST, KRC_LATEST or KRC_STORED; `until` stays.  Fetches and resets
 * in progress have no effect any more, and the account starts again.
 *
 * A seek acknowledges nothing.  krc_commit stores the new position, and waits for it if it is an
 * end of the log; but a rebalance, a timed commit and krc_leave do so only once a later batch is
 * finished.
 *
 * If you seek past a batch that you still hold, commits stop before that batch until you finish or
 * release it.  All other records below the new position are skipped.  As an exception, a batch that
 * you release while its partition is revoked is left for the next owner.
 *
 * If an offset store has no offset for the partition yet, a seek to KRC_STORED returns to the offset
 * that "auto.offset.reset" chose at first.  With an attached database, it returns to where reading began.
 *
 * KRC_E_NOT_FOUND: not assigned.  KRC_E_INVALID: not a valid offset, or KRC_STORED without an offset
 * store and without "group.id" in a cluster.
 */
KRC_API int krc_seek(krc *krc, const char *topic, int32_t partition, int64_t offset,
                     krc_error *error) KRC_MUST_USE;

/* Pause and resume a partition.  While it is paused, krc neither fetches nor returns records of
 * it.  What was fetched is kept, unless other partitions need the memory.  A revoked partition
 * stays paused.  KRC_E_NOT_FOUND: not assigned. */
KRC_API int krc_pause(krc *krc, const char *topic, int32_t partition) KRC_MUST_USE;
KRC_API int krc_resume(krc *krc, const char *topic, int32_t partition) KRC_MUST_USE;

/* ---- Groups -------------------------------------------------------------------------------- */

/*
 * Joins the group "group.id" as a member ("group.protocol", "group.instance.id" and others apply).
 * The group assigns partitions of these topics (a leading ^ as in krc_subscribe), and revokes them
 * as members come and go.  Reading begins at the group's committed offsets; krc_commit commits to
 * the group.
 *
 *   KRC_EVENT_ASSIGNED  the partition is read from now on
 *   KRC_EVENT_REVOKED   another member will get the partition: no more records of it are delivered.
 *                       Release its batches and call krc_poll again, which commits what was
 *                       acknowledged and gives the partition up
 *   KRC_EVENT_FENCED    another member has the partition already: offsets can no longer be
 *                       acknowledged or committed; uncommitted records are delivered there
 *
 * krc_poll returns 0 at once when it has raised one of these, whatever its timeout.  So a krc_seek or
 * krc_pause for KRC_EVENT_ASSIGNED comes before the partition's first batch.
 *
 * A member must poll or finish records within "max.poll.interval.ms" (embedded: hold no batch, or
 * release one), and send a heartbeat within "session.timeout.ms".  Heartbeats are sent while krc_poll,
 * krc_ack, krc_keep_alive or a waiting call runs (embedded: while the loop runs), and at all times with
 * "heartbeat.thread".  If the coordinator does not confirm them for "session.timeout.ms", all
 * partitions are fenced.  A member that was too slow for a batch gets smaller ones afterwards.  If it
 * loses one record three times, krc_poll returns KRC_E_TIMEOUT.
 *
 * With "rebalance.sets", each of these events stands for a whole set: see krc_list_rebalance.  With
 * "commit.manual", a revocation commits nothing.  Over log directories, this is krc_join_alone.
 *
 * If the group rejects the member, krc_poll returns KRC_E_REFUSED or KRC_E_UNSUPPORTED.
 * KRC_E_INVALID: log directories without "group.id", not a valid topic name or regular expression, or,
 * with the classic protocol, "heartbeat.interval.ms" is not less than "session.timeout.ms".  KRC_E_STATE:
 * a cluster without "group.id" or with an offset store, partitions are assigned or subscribed to, or the
 * consumer has joined before (also if it has left; see krc_unsubscribe).
 */
KRC_API int krc_join(krc *krc, const char *const *topics, size_t count,
                     krc_error *error) KRC_MUST_USE;

/*
 * Ends the membership, but not the consumer.  The next poll revokes all partitions, as a rebalance does,
 * and the polls after it commit and leave the group; krc_leave does that at once.  krc_join may follow
 * immediately, and krc_assign once krc_is_member is false.  KRC_E_STATE: not a member.
 */
KRC_API int krc_unsubscribe(krc *krc, krc_error *error) KRC_MUST_USE;

/* Returns whether the consumer is a member: from krc_join until it has given up its partitions
 * after krc_unsubscribe, or has left. */
KRC_API bool krc_is_member(const krc *krc);

/* Replaces the topics of krc_join.  Partitions are revoked and assigned as in any rebalance.
 * KRC_E_INVALID: no topic, or not a valid one; nothing has changed.  KRC_E_STATE: not a member. */
KRC_API int krc_set_topics(krc *krc, const char *const *topics, size_t count,
                           krc_error *error) KRC_MUST_USE;

/* Sends the heartbeat and the timed commit that are due, without waiting.  Call it about once a
 * second during long work.  It does not count as a poll, and does not change the assignment.
 * KRC_E_FENCED: the partitions are lost, so the work cannot be committed; the next poll reports them.
 * KRC_E_STATE: the consumer is embedded. */
KRC_API int krc_keep_alive(krc *krc, krc_error *error) KRC_MUST_USE;

/* Returns what a transactional producer needs to commit offsets for a member.  Get it for each
 * transaction.  The strings are valid until the next call of this function, or krc_close.
 * KRC_E_STATE: no group was joined.  KRC_E_FENCED: the consumer is not a member at present. */
struct krc_group_metadata {
    const char *group_id, *member_id;
    const char *group_instance_id; /* NULL: not a static member */
    int32_t generation_id;         /* with the consumer protocol, the member epoch */
};
KRC_API int krc_group_metadata(krc *krc, struct krc_group_metadata *metadata,
                               krc_error *error) KRC_MUST_USE;

/* Commits acknowledged offsets, leaves the group, and waits for the coordinator's answer.  A static
 * member ("group.instance.id") can return for its partitions.  krc_close leaves the group, too, but
 * commits nothing, and waits for at most a second.  Afterwards krc_ended is true.
 * It raises no KRC_EVENT_REVOKED: for that, call krc_unsubscribe and poll first.
 * KRC_E_FENCED: the partitions were lost, so acknowledged offsets were not committed.
 * KRC_E_STATE: no group was joined, or the consumer is embedded.  Other errors as krc_commit. */
KRC_API int krc_leave(krc *krc, krc_error *error) KRC_MUST_USE;

/* ---- Reading record by record -------------------------------------------------------------- */

/* A record, and the partition that it is from. */
struct krc_batch_info;
struct krc_message {
    const char *topic; /* valid until krc_close */
    int32_t partition;
    struct krc_record record;
    const struct krc_batch_info *info; /* for krc_decode_value */
};

/* For the `timeout_ms` of krc_read. */
enum { KRC_CATCH_UP = -2 };

/*
 * Finishes the previous record, and gets the next one, which is valid until the next krc_read or
 * krc_close.  Call it after krc_join, krc_subscribe or krc_assign.
 *   1           a record
 *   0           no record within `timeout_ms` (-1: no limit), or krc_wakeup was called, or reading
 *               has ended (krc_ended)
 *   KRC_E_LOST  records are missing or wrong, for example because retention has deleted them.  The
 *               error names the partition and the offsets, and the next call continues after them
 *   other       an error of krc_poll, or of the last commit
 *
 * Only finished records are committed.  So if you cannot process a record, do not call krc_read
 * again, not even after krc_stop: the next run then gets that record again, as it does after a crash.
 * krc_commit also finishes the record that you hold, but krc_leave does not.
 *
 * krc_read commits every "auto.commit.interval.ms", at a revocation, before it returns KRC_E_LOST,
 * and at the end.  It does so for a member, and for partitions that started at KRC_STORED.  After
 * krc_stop, or at the end of all partitions, it commits, leaves the group, and returns 0.  It neither
 * commits nor leaves if you have set "enable.auto.commit" to false or "commit.manual" to true, or
 * have attached a database.
 *
 * Between records, it sends heartbeats and follows the group.  You need "heartbeat.thread" only if
 * a single record may take longer than "session.timeout.ms".  A revocation, krc_seek and krc_rollback
 * drop the records that krc holds for a partition; after the last two, nothing finishes the record
 * that you hold of it.  krc_pause keeps them for krc_resume.
 *
 * With KRC_CATCH_UP as the timeout, it returns 0 once each partition has reached the end that krc
 * first saw.  Paused, revoked and failed partitions do not count, and a member first waits for its
 * assignment, which may be empty.  Later calls follow the topic.  An earlier krc_stop or krc_wakeup
 * gives KRC_E_INTERRUPTED.
 *
 * Warnings and losses go to the function of krc_config_set_log, or else to standard error.
 * krc_event_next returns the events of the last call, but you need not read them.
 * KRC_E_STATE: the handle has been used with krc_poll, or is embedded.
 */
KRC_API int krc_read(krc *krc, int timeout_ms, struct krc_message *message,
                     krc_error *error) KRC_MUST_USE;

/*
 * Sets a function that makes your finished work durable, for a program that uses krc_read and buffers
 * its output.  No record is committed until `flush` has returned true after it was finished.
 *
 * If there are such records, `flush` runs when a commit is due, and in krc_commit, krc_leave and
 * krc_seek.  It runs in the calling thread, and must not call functions of the handle.  Once it has
 * returned false, krc_read and all commits fail with KRC_E_IO.
 */
KRC_API void krc_set_flush(krc *krc, bool (*flush)(void *arg), void *arg);

/* ---- Polls and batches --------------------------------------------------------------------- */

/* Records of one partition, valid until released. */
typedef struct krc_batch krc_batch;

/*
 * Returns the next batch of records.  By default, that is what a producer has sent at once, which
 * is often a single record.  If you commit or do other work for each batch, set
 * "batch.merge.records", so that a poll merges the stored batches that it has already fetched.
 * A stored batch that exceeds "max.poll.records" comes in several parts.
 *   1         a batch
 *   0         no records within `timeout_ms` (-1: no limit); or krc_wakeup was called; or every
 *             assigned partition has ended (krc_ended), as log directories always do, and no
 *             krc_commit_async is in progress; or the group has changed the assignment
 *   negative  an error, see krc_last_error.  It concerns one partition, which is not read further
 *             and stays at the offset of the error; the next call continues with the others
 *
 * If the offset store is locked (KRC_E_BUSY), no partition has failed, and a later poll tries again.
 * An unreachable cluster is not an error: krc keeps trying.  Partitions of a cluster are read in
 * rotation, those of log directories one after the other.
 * KRC_E_MISMATCH: the offset store has offsets of another cluster (for log directories, krc_assign
 * returns this).  KRC_E_STATE: the handle has been used with krc_read, or is embedded.
 */
KRC_API int krc_poll(krc *krc, int timeout_ms, krc_batch **batch) KRC_MUST_USE;

/* Serves the connections and raises events, without waiting and without delivering a batch.  Call
 * it instead of krc_poll while you cannot take another batch.  It follows the group, and counts
 * for "max.poll.interval.ms".  Returns 0, or an error of krc_poll. */
KRC_API int krc_poll_events(krc *krc) KRC_MUST_USE;

/* Returns whether there is nothing more to read.  That is so if all assigned partitions have
 * reached their ends or failed, and no krc_retry is pending; and also after krc_stop or
 * krc_leave.  With krc_read, reading has not ended until that function has seen the end, and has
 * made its last commit. */
KRC_API bool krc_ended(const krc *krc);

/* Returns the error of the last krc_poll, which is valid until the next call with this handle. */
KRC_API const krc_error *krc_last_error(const krc *krc);

/* Gets the next record of a batch.  Returns 1, or 0 if there are no more or `batch` is NULL.  It cannot
 * fail, because krc_poll has checked the whole batch. */
KRC_API int krc_next(krc_batch *batch, struct krc_record *record) KRC_MUST_USE;

/* krc_batch_info says which partition and which offsets a batch is from. */
struct krc_batch_info {
    const char *topic; /* valid until krc_close */
    int32_t partition;
    int32_t leader_epoch; /* -1: none */
    int64_t base_offset;  /* of the first stored batch, which krc_next may return in part */
    int64_t next_offset;  /* pass this to krc_ack when all records are processed */
    int32_t records;      /* how many krc_next returns */
    enum krc_timestamp_type timestamp_type;
};
KRC_API void krc_batch_info(const krc_batch *batch, struct krc_batch_info *info);

/* Returns the id of the batch's topic, which is valid until the batch is released.  Keep it
 * beside an offset that you store yourself: a topic that is deleted and created again has another
 * id. */
KRC_API const struct krc_uuid *krc_batch_topic_id(const krc_batch *batch);

/* Frees a batch and its records, without marking them as finished.  Batches may be released in
 * any order. */
KRC_API void krc_release(krc_batch *batch);

/*
 * krc_done marks a batch as finished, and krc_retry has it delivered again.  Both free the batch,
 * so do not call krc_release, too.  Both accept NULL, and may be called from any thread and in any
 * order.
 *
 * They take effect in the handle's next poll, commit, seek or krc_keep_alive, and a retry also
 * before any later krc_ack.  They have no effect if the partition is gone, or if the batch is
 * delivered again anyway.
 *
 * krc_done finishes all records of the batch, including those that krc_next has not returned.  To stop
 * inside a batch, call krc_ack_batch and krc_release instead.
 *
 * krc_done acknowledges the batch as soon as all earlier batches of its partition are done.  So after
 * a batch that was only released, nothing more is committed until a seek or a rebalance.
 * krc_retry goes back to the batch: it is delivered again, and so are all after it, up to the same end.
 */
KRC_API void krc_done(krc_batch *batch);
KRC_API void krc_retry(krc_batch *batch);

/* ---- Acknowledging and committing ---------------------------------------------------------- */

/*
 * Marks all records of a partition below `next_offset` as finished, so that the next commit stores
 * that offset.  It frees no batch.  Offsets after the last acknowledged batch that have nothing to
 * deliver (markers, aborted transactions) are acknowledged with it.
 *
 * You cannot acknowledge past a pending krc_retry: the call then covers only the records before the
 * retried batch.  In a program that retries, prefer krc_ack_batch, which can tell an old copy of a
 * batch from the new one.
 *
 * An offset inside a released batch is committed, although krc_position counts only whole released
 * batches.  If the records there can no longer be counted for an offset store (krc_set_commit_offset),
 * an earlier offset is committed, with a note.
 * KRC_E_INVALID: less than what was acknowledged, or more than what was delivered.
 * KRC_E_NOT_FOUND: not assigned.
 */
KRC_API int krc_ack(krc *krc, const char *topic, int32_t partition, int64_t next_offset,
                    krc_error *error) KRC_MUST_USE;

/*
 * Acknowledges records as krc_ack does, after checking that they are still in the log.  Use it if
 * you keep records for long, and pass the krc_batch_topic_id and the leader epoch of their batch.
 * It returns 1 and acknowledges nothing if those records are no longer in the log, because the
 * topic was recreated or truncated.  An offset that is acknowledged already is no error.
 */
KRC_API int krc_ack_checked(krc *krc, const char *topic, int32_t partition, int64_t next_offset,
                            const struct krc_uuid *topic_id, int32_t leader_epoch,
                            krc_error *error) KRC_MUST_USE;

/* Acknowledges all records below `next_offset`, which is inside a batch that you still hold, or
 * at its end.  It checks the log as krc_ack_checked does.  If a krc_retry has gone back since
 * this batch was delivered, the records that are delivered again stay unfinished. */
KRC_API int krc_ack_batch(krc_batch *batch, int64_t next_offset, krc_error *error) KRC_MUST_USE;

/*
 * Commits the acknowledged offsets of all partitions.  A partition that krc_poll has not begun to
 * read has nothing to commit, unless you called krc_seek.  Having nothing to commit is not an
 * error.  To commit a given offset, see krc_commit_exactly, and krc_admin_set_offsets in
 * krc-admin.h.  With "enable.auto.commit", krc_poll and krc_ack also commit acknowledged offsets at
 * intervals.
 *
 * If there is an offset store, krc writes the offsets, accounts and resets to it in one
 * transaction.  With "commit.to.group" krc then commits the same offsets to the group in the
 * cluster; if that fails, there is only a KRC_EVENT_NOTE.  Without an offset store, the group gets
 * the offsets and leader epochs, and no accounts are kept.  Only offsets that have changed are
 * committed, so Kafka may let that of an idle partition expire (offsets.retention.minutes, 7 days)
 * unless a member subscribes to it.
 *
 * KRC_E_STATE: neither an offset store nor "group.id" with a cluster, or a replay uses the store.
 * KRC_E_MISMATCH: the stored offset is not the one that this handle has read or committed last:
 * another process commits for the same group, or the offset was reset.  Nothing was committed;
 * close the handle.  KRC_E_NO_SPACE, KRC_E_STORE, KRC_E_IO: nothing was committed; try again.
 * Committing to a group: KRC_E_FENCED: another member has a partition.  KRC_E_REFUSED: the
 * coordinator rejects the offsets, for example because the group has active members.
 * KRC_E_TIMEOUT: it is unknown whether the offsets were committed.  They may still be, even after
 * a newer commit; then the group reads some records again.
 */
KRC_API int krc_commit(krc *krc, krc_error *error) KRC_MUST_USE;

/*
 * Commits these offsets, forwards or backwards, and nothing else.  It moves no position, and
 * acknowledges nothing.  Until the next seek, other commits only go forward from there.
 * KRC_E_NOT_FOUND: no such partition; or a member does not own it, unless "commit.manual" is set.
 * KRC_E_INVALID: a negative offset.  KRC_E_RECREATED: a topic is gone; the other offsets are committed.
 * Other errors as krc_commit.
 */
struct krc_exact_offset {
    const char *topic;
    int32_t partition;
    int64_t offset;       /* the next one to read */
    const char *metadata; /* NULL: none */
    bool sends_nul; /* the group also gets the NUL after it, which confluent-kafka relies on */
};
KRC_API int krc_commit_exactly(krc *krc, const struct krc_exact_offset *offsets, size_t count,
                               krc_error *error) KRC_MUST_USE;

/* Asks the offset store, or else the group, for committed offsets of any partitions.  It waits for commits
 * in progress, also for those in open transactions.  Errors as krc_load_topics, and KRC_E_STATE as
 * krc_commit; a partition that does not exist has no offset. */
struct krc_committed_query {
    const char *topic;
    int32_t partition;
    int32_t leader_epoch; /* this and the rest are the answer; -1: unknown */
    int64_t offset;       /* -1: none */
    const char *metadata; /* valid until the next call of this function, or krc_close */
};
KRC_API int krc_list_committed(krc *krc, struct krc_committed_query *queries, size_t count,
                               krc_error *error) KRC_MUST_USE;

/*
 * Commits without waiting for the disk or the group coordinator.  A later krc_poll, or the
 * application's loop, calls `done` with KRC_OK or an error of krc_commit.  Offsets that are
 * acknowledged meanwhile belong to the next commit.  If `done` calls krc_close, krc_poll returns
 * KRC_E_STATE, and krc_close has to be called again.  Calls that wait for earlier commits, such as
 * krc_commit and krc_list_committed, may call `done`, too.
 *
 * The commit is sent at once, or after one that krc has begun by itself.  KRC_E_BUSY: the application's
 * own commit is in progress; with "commit.async.queue", the call waits for that one, too.
 * KRC_E_STATE: neither an offset store nor "group.id", a store in the application's own database,
 * or log directories (but there a member commits at once).
 */
typedef void krc_committed_fn(void *arg, const krc_error *error);
KRC_API int krc_commit_async(krc *krc, krc_committed_fn *done, void *arg,
                             krc_error *error) KRC_MUST_USE;

/* Stops reading, commits and leaves the group, as krc_stop and krc_leave do, but without waiting.
 * A later krc_poll, or the application's loop, calls `done` with its result.  KRC_E_STATE: no
 * group was joined.  KRC_E_BUSY: it is in progress already. */
KRC_API int krc_leave_async(krc *krc, krc_committed_fn *done, void *arg,
                            krc_error *error) KRC_MUST_USE;

/* ---- Offsets in your SQLite database ------------------------------------------------------- */

struct sqlite3;

/*
 * Keeps committed offsets in the application's own SQLite database instead of "offset.store.file".
 * krc_commit writes them through this connection, inside the transaction that is open there, so
 * that results and offsets are committed together:
 *
 *     sqlite3_exec(db, "BEGIN IMMEDIATE", ...);
 *     ... insert the records from krc_read, or from krc_poll and then call krc_done ...
 *     krc_commit(krc, &error);
 *     sqlite3_exec(db, "COMMIT", ...);
 *
 * If no transaction is open, krc_commit uses its own.  If krc_commit fails inside a transaction, it
 * has changed nothing, and the transaction can continue, unless SQLite has rolled it back (for
 * example because the disk is full; see sqlite3_get_autocommit).
 *
 * After each ROLLBACK, call krc_rollback.  If krc_poll cannot read the database, for example because
 * it is locked, it returns that error, and later polls try again.
 *
 * With "commit.to.group", the group gets only offsets that the database has committed.  krc sends
 * them in the next krc_poll, krc_commit, krc_leave or krc_close after their transaction, and never
 * waits for a broker inside a transaction.
 *
 * Keep your results in the main database.  In WAL mode, SQLite commits a file from ATTACH by
 * itself, so a crash can separate it from the offsets.  krc cannot always see that, and warn.
 *
 * Missing tables (krc_offsets, krc_histories, krc_resets, krc_schema; docs/reference/store.md) are created in
 * a transaction of their own.  `db` must belong to the SQLite library that krc is linked to; its
 * settings apply (busy timeout, "synchronous", "trusted_schema").  Close the handle before `db`.
 * Several handles in one thread may share it.
 *
 * KRC_E_STATE: the handle has an offset store or stages offsets, a partition is assigned, or a
 * transaction is open.
 * KRC_E_STORE: other tables have these names, a table is missing, a newer krc created them, or `db`
 * is the file of an offset store.  KRC_E_BUSY: `db` is locked for longer than its busy timeout.
 * KRC_E_IO, KRC_E_NO_SPACE: it cannot be read or written.  KRC_E_UNSUPPORTED: `db` belongs to another
 * copy of SQLite; krc cannot detect that if the process also uses the copy that krc is linked to.
 */
KRC_API int krc_store_sqlite_attach(krc *krc, struct sqlite3 *db, krc_error *error) KRC_MUST_USE;

/*
 * Makes the consumer deliver again all records that the attached database has not committed.  Call
 * it after a ROLLBACK, and after SQLite has rolled back by itself:
 *
 *     if (!sqlite3_get_autocommit(db))
 *         sqlite3_exec(db, "ROLLBACK", ...);
 *     krc_rollback(krc, &error);
 *
 * Each partition returns to its last durable commit since it was assigned or since its last seek.
 * Without such a commit, it returns to the offset at which that assignment or seek began.  Pauses and
 * `until` stay, and partitions that have ended or failed are read again.  Losses whose records in
 * the database were rolled back are reported and recorded again.
 *
 * A seek is undone, with all later ones, if records below its target were finished and that work is
 * not durable; every other seek stays.  The next poll warns of an undone seek, and of one that
 * passes delivered but unfinished records.  To skip a record for good, finish it without saving it.
 *
 * Release the batches that you still hold, and do not save their records.  For these batches, krc_done
 * and krc_retry only release, and krc_ack_batch returns 1 and acknowledges nothing.
 *
 * The call does not read the database, so it works while that is locked, and it may be repeated.
 * KRC_E_STATE: no database is attached, or a transaction is open.
 */
KRC_API int krc_rollback(krc *krc, krc_error *error) KRC_MUST_USE;

/* ---- Positions and checkpoints ------------------------------------------------------------- */

/* For `committed`: krc has not asked the offset store or the group.  It asks a cluster's group only
 * for a partition that starts at KRC_STORED, and reads the store once the cluster is known; both
 * happen in krc_poll. */
enum { KRC_NOT_ASKED = -4 };

/* The offsets of an assigned partition. */
struct krc_position {
    int64_t position;           /* the next offset to read */
    int64_t acknowledged;       /* all below it is acknowledged */
    int64_t committed;          /* -1: nothing is committed yet; or KRC_NOT_ASKED */
    int64_t last_stable_offset; /* -1: unknown */
    int64_t high_watermark;     /* -1: unknown */
    int64_t log_end_offset;     /* -1: unknown, as always in a cluster */
    int64_t lag;             /* offsets from `position` to the end that is visible; -1: unknown */
    int32_t leader_epoch;    /* of the batch before `acknowledged`; -1: none */
    int64_t undecided;       /* offsets in open transactions before the end that was asked for */
    struct krc_account read; /* of [start, position) */
    struct krc_account account; /* of [start, acknowledged) */
};
/* Gets these offsets, without asking a broker.  KRC_E_NOT_FOUND: the partition is not assigned. */
KRC_API int krc_position(const krc *krc, const char *topic, int32_t partition,
                         struct krc_position *position) KRC_MUST_USE;

/* Finds the next offset to read.  Where krc_position still has -1, after a start or a seek at
 * KRC_EARLIEST, KRC_LATEST or KRC_STORED, this looks it up, also for a paused partition.  Errors
 * as krc_load_topics.  KRC_E_NOT_FOUND also: not assigned, or nothing is committed and
 * "auto.offset.reset" is none. */
KRC_API int krc_locate(krc *krc, const char *topic, int32_t partition, int64_t *position,
                       krc_error *error) KRC_MUST_USE;

/*
 * A checkpoint is a partition's position as a value.  Store it in any database, in the transaction
 * that saves the records before it.  docs/consume/database.md shows how the members of a group do that.
 */
struct krc_checkpoint {
    int64_t next_offset;
    /* Printable ASCII with the ids of the cluster and the topic, the leader epochs, and the offset that
     * they belong to.  Store it unchanged; every later version of krc reads it.
     * docs/reference/checkpoints.md names the three fields that a program may read. */
    char text[1024];
};

/*
 * Gets the checkpoint after all records of a partition that you have received, finished or not.  It
 * also passes the markers and aborted records that krc has fetched after them, and offsets that an
 * event reports as lost.  If the position is not known yet, this looks it up, with the errors of
 * krc_locate.  It commits and acknowledges nothing.
 */
KRC_API int krc_checkpoint(krc *krc, const char *topic, int32_t partition,
                           struct krc_checkpoint *checkpoint, krc_error *error) KRC_MUST_USE;

/* Like krc_checkpoint, but stops before a batch that you still hold, and have not saved yet.  It uses
 * the handle. */
KRC_API int krc_checkpoint_before(const krc_batch *batch, struct krc_checkpoint *checkpoint,
                                  krc_error *error) KRC_MUST_USE;

/*
 * Seeks to a checkpoint, without waiting.  Polls then check it as they check an offset from an offset
 * store: deleted records, a truncated log and a recreated topic raise events, and "auto.offset.reset"
 * decides where reading continues.  With an empty text, this is krc_seek.  If `next_offset` was
 * changed, the leader epochs are ignored, but the ids are still checked.
 *
 * KRC_E_MISMATCH: the checkpoint is from another cluster (but see "offset.store.moved.cluster"); if the
 * cluster's id is not known yet, krc_poll returns this.  KRC_E_INVALID: the text is damaged.
 * KRC_E_UNSUPPORTED: a newer krc has written it.  Other errors as krc_seek.
 */
KRC_API int krc_seek_checkpoint(krc *krc, const char *topic, int32_t partition,
                                const struct krc_checkpoint *checkpoint,
                                krc_error *error) KRC_MUST_USE;

/* ---- Events -------------------------------------------------------------------------------- */

/* Events, and the meaning of their offsets. */
#define KRC_EVENTS(X)                                                                           \
    X(KRC_EVENT_CAUGHT_UP, "caught up") /* at the end, or at `until`: at `from` */              \
    X(KRC_EVENT_RESET, "reset")         /* from `from` to `to`, e.g. by "auto.offset.reset" */  \
    X(KRC_EVENT_LOST, "lost")           /* [from, to) is missing, or may be (log.gaps) */       \
    X(KRC_EVENT_SKIPPED, "skipped")     /* [from, to) is corrupt, or its outcome is unknown */  \
    X(KRC_EVENT_TRUNCATED, "truncated") /* the log was truncated: from `from` back to `to` */   \
    X(KRC_EVENT_RECREATED, "recreated") /* a new topic with the same name; was at `from` */     \
    X(KRC_EVENT_NOTE, "note")           /* for information; no records are lost */              \
    X(KRC_EVENT_ASSIGNED, "assigned")   /* a new partition of a subscription, or one that the
                                           group has assigned */   \
    X(KRC_EVENT_REVOKED, "revoked")     /* another member will get the partition (krc_join) */  \
    X(KRC_EVENT_FENCED, "fenced")       /* another member has the partition */                  \
    X(KRC_EVENT_MISJUDGED, "misjudged") /* records from `from` on were delivered although their
                                           transaction was aborted, or left out although it was
                                           committed: its marker, at `to`, contradicts the broker's
                                           list of aborted transactions */ \
    X(KRC_EVENT_INCOMPLETE,                                                                     \
      "incomplete") /* a log directory ends early, and [from, to) may be lost;
                                             `to` is `from` if the number is unknown */

enum krc_event_type {
#define KRC_EVENT_ENUM(name, text) name,
    KRC_EVENTS(KRC_EVENT_ENUM)
#undef KRC_EVENT_ENUM
};

struct krc_event {
    enum krc_event_type type;
    const char *topic; /* "": the whole consumer; valid until krc_close */
    int32_t partition; /* -1: the whole topic, or consumer (NOTE) */
    int64_t from, to;
    struct krc_account account; /* TRUNCATED, RECREATED: the account until then; a new one begins */
    char message[512];          /* one sentence */
};

/* Returns the name of a type of event, such as "reset" or "lost". */
KRC_API const char *krc_event_name(enum krc_event_type type);

/* Return the subject and the severity of an event.  Pass an event that krc has filled, or a copy
 * of the whole struct.  Notes have kinds, and so do the losses in an archive. */
KRC_API enum krc_kind krc_event_kind(const struct krc_event *event);
KRC_API enum krc_level krc_event_level(const struct krc_event *event);

/*
 * Gets the next event.  Returns 1, or 0 if there are no more.  krc_poll raises events, so read
 * them after each poll.  Of unread events, krc keeps for each partition two of NOTE and CAUGHT_UP
 * (at least 1,024 in all), and four or more others; a NOTE says how many it has dropped.
 *
 * No commit passes a loss that nobody was told of.  If there is no function of krc_config_set_log,
 * and a loss or a note of KRC_KIND_LIKELY_BUG is still unread at the next poll, commit or krc_close,
 * krc prints it to standard error.
 */
KRC_API int krc_event_next(krc *krc, struct krc_event *event) KRC_MUST_USE;

/* Writes the last error of each broker to `text`, to explain why no records arrive.  Without
 * errors, the text is empty. */
KRC_API void krc_describe_brokers(const krc *krc, char *text, size_t size);

/* ---- For bindings to other languages ------------------------------------------------------- */

/* Makes a consumer record its metrics in `stats` (NULL: nowhere), and returns its former
 * krc_stats.  The consumer must have no assigned partitions. */
KRC_API krc_stats *krc_swap_stats(krc *krc, krc_stats *stats);

/* Replaces "default.api.timeout.ms" of a consumer, and returns the former value.  That timeout limits
 * a whole call, however many requests the call makes. */
KRC_API int krc_swap_timeout(krc *krc, int timeout_ms);

/* Replaces "max.poll.records" of a consumer, from its next batch on.  Less than 1 counts as 1. */
KRC_API void krc_set_max_poll_records(krc *krc, int32_t records);

/*
 * Makes the consumer the only member of a group that has no coordinator, so that it gets all
 * partitions of these topics.  All events and calls of a member apply.  It commits to the offset
 * store; log directories without one get a store in memory.  Their partitions begin at the log
 * start if nothing is committed, and end as usual.  KRC_E_STATE: a cluster without an offset store.
 * KRC_E_NOT_FOUND: the log directories have none of the topics.
 */
KRC_API int krc_join_alone(krc *krc, const char *const *topics, size_t count,
                           krc_error *error) KRC_MUST_USE;

/*
 * Lists the partitions of the last KRC_EVENT_ASSIGNED, _REVOKED or _FENCED, as krc_list_assignment
 * does.  It is for "rebalance.sets", with which a poll raises at most one such event, without topic
 * and partition.
 *
 * A rebalance first revokes, and ends with an assigned set, which may be empty.  An eager rebalance
 * revokes all partitions, and raises that event even if the member has none.  Other rebalances name
 * only the partitions that move.
 */
KRC_API size_t krc_list_rebalance(const krc *krc, struct krc_assignment_entry *entries,
                                  size_t capacity);

enum krc_broker_state {
    KRC_BROKER_UNUSED, /* it has no connection, and none has failed */
    KRC_BROKER_CONNECTING,
    KRC_BROKER_DOWN, /* a connection has failed, and no other one works */
    KRC_BROKER_UP,
};

/* The traffic with a broker or a bootstrap server, since krc has learned of it. */
struct krc_broker_traffic {
    int32_t id; /* -1: a bootstrap server */
    enum krc_broker_state state;
    char address[272]; /* HOST:PORT */
    char error[400];   /* why a connection has failed; "": each has had a response since */
    int64_t connects, failures;
    int64_t requests, responses, in_flight;
    int64_t sent_bytes, received_bytes;
    int64_t response_ms;            /* the sum of the times from a request to its response */
    int64_t throttles, throttle_ms; /* how often, and how long in all, a quota has delayed krc */
};

/* Describes the traffic with each broker.  It fills in at most `capacity` entries,
 * and returns how many there are. */
KRC_API size_t krc_list_traffic(const krc *krc, struct krc_broker_traffic *entries,
                                size_t capacity);

/* krc_describe_fetched says what krc has fetched of an assigned partition that no poll has returned
 * yet.  It returns false if the partition is not being read from a cluster. */
struct krc_fetched {
    int32_t broker;      /* that it is fetched from; -1: none */
    int64_t next_offset; /* where the next fetch begins; -1: not known yet */
    int64_t bytes;
    int64_t log_start_offset; /* of the newest response; -1: not known yet */
};
KRC_API bool krc_describe_fetched(const krc *krc, const char *topic, int32_t partition,
                                  struct krc_fetched *fetched);

/* A record as positions in the bytes of its batch: [start, end).  Both -1: null. */
struct krc_span {
    int64_t start, end;
};
struct krc_record_spans {
    int64_t offset, timestamp_ms;
    struct krc_span key, value, headers;
};

/*
 * Describes many records at once, for languages in which a call for each record is slow.  It covers
 * all records that krc_next has not returned yet, and returns the bytes that they are in, valid
 * until the batch is released.  `spans` needs room for krc_batch_info.records.  krc_next still
 * returns these records.
 */
KRC_API struct krc_bytes krc_batch_spans(const krc_batch *batch, struct krc_record_spans *spans);

/* Frees the records, for applications that have copied them.  You still hold the batch, and can
 * pass it to krc_done or krc_retry, but it no longer counts for "buffered.max.bytes".  It uses
 * the handle, as krc_release. */
KRC_API void krc_drop_records(krc_batch *batch);

/*
 * Makes `offset` the one that the next commit stores for an assigned partition, for applications
 * that track offsets themselves.
 *
 *   - Before the partition's first batch it may be any offset, and reading begins there.  This may
 *     wait for a cluster's metadata, as krc_load_topics does.
 *   - Afterwards it acknowledges as krc_ack does.  With an offset store, it returns 1 if the records
 *     before the offset can no longer be counted: inside a released batch that compaction has left gaps
 *     in, or after 65,536 released batches, shared among the partitions, without an acknowledgement.
 *
 * KRC_E_INVALID: it is below an acknowledged offset, or beyond the position; call krc_seek first.
 * KRC_E_NOT_FOUND: not assigned, or the cluster has no such partition.
 */
KRC_API int krc_set_commit_offset(krc *krc, const char *topic, int32_t partition, int64_t offset,
                                  krc_error *error) KRC_MUST_USE;

/*
 * Starts timed commits of offsets that you name, like librdkafka's stored offsets.  After this
 * call, each staged offset that is beyond the committed one goes to the group every `interval_ms`.  Polls
 * make these commits, and so does the thread of "work.between.polls".
 * KRC_E_STATE: there is no group, or there is an offset store or "enable.auto.commit".
 */
enum krc_staging_mode {
    KRC_STAGE_EXACTLY,
    KRC_STAGE_PAST_MARKERS, /* an acknowledged offset also passes the markers that were read after it */
};
KRC_API int krc_begin_staging(krc *krc, int interval_ms, enum krc_staging_mode mode,
                              krc_error *error) KRC_MUST_USE;

/* Replaces the staged offset of an assigned partition; a negative offset removes it.  It is also removed,
 * without a commit, when the partition is revoked, truncated or recreated.  The metadata is copied. */
KRC_API int krc_stage_offset(krc *krc, const struct krc_exact_offset *offset,
                             krc_error *error) KRC_MUST_USE;

/* Takes the oldest result of those commits, which is valid until the next one is taken; false: there is
 * none.  The newest 64 are kept.  If `commit` is NULL, it only says whether there is a result. */
struct krc_staged_commit {
    const krc_error *error; /* its code is 0 after a success */
    const struct krc_committed_query *offsets;
    size_t count;
};
KRC_API bool krc_next_staged_commit(krc *krc, struct krc_staged_commit *commit);

/* Commits these offsets to the group, as krc_commit_exactly does, but in the background.  It
 * waits only for the metadata of a topic that is not known yet.  The offsets are copied, and
 * `done` is as in krc_commit_async.  KRC_E_BUSY: a commit is in progress.  KRC_E_STATE: there is
 * an offset store. */
KRC_API int krc_commit_exactly_async(krc *krc, const struct krc_exact_offset *offsets, size_t count,
                                     krc_committed_fn *done, void *arg,
                                     krc_error *error) KRC_MUST_USE;

/* ---- In an event loop ---------------------------------------------------------------------- */

/*
 * Returns a file descriptor with which any event loop (epoll, GLib, asyncio) can wait for a
 * consumer of krc_open.  Call krc_poll with a timeout of 0 until it returns 0, then this function.
 * Poll again when the returned descriptor is readable, after `*timeout_ms` (-1: no limit), or after
 * any call that changes the consumer.  While you cannot take a batch, call krc_poll_events instead
 * of krc_poll.
 *
 * The descriptor stays the same until krc_close; neither read nor close it.  Returns -1 and a
 * timeout of 0 if there is nothing to wait for: log directories, or an embedded consumer.
 */
KRC_API int krc_descriptor(krc *krc, int *timeout_ms);

struct uv_loop_s;

/* The loop calls them one at a time; any may be NULL. */
struct krc_callbacks {
    void *arg;
    /* A batch, to be released with krc_release, now or later.  While unreleased batches take
     * "buffered.max.bytes", krc fetches nothing.  Each keeps its whole response, which may take a third
     * of that unless "fetch.max.bytes" is set. */
    void (*batch)(void *arg, krc *krc, krc_batch *batch);
    void (*event)(void *arg, krc *krc, const struct krc_event *event);
    /* An error as krc_poll returns it, usually of one partition. */
    void (*failed)(void *arg, krc *krc, const krc_error *error);
    /* All assigned partitions have reached their ends or failed, or krc_stop was called. */
    void (*ended)(void *arg, krc *krc);
};

/*
 * Opens a consumer of a cluster in the application's own libuv loop (`uv_loop_t` is a struct
 * uv_loop_s).  Use it in the loop's thread, also in callbacks, but not with krc_poll and functions
 * that wait (krc_load_topics, krc_list_offsets, krc_log_offsets, krc_offset_for_time).
 *
 * krc_close in a callback takes effect after the callback returns.  The loop must run until it ends
 * by itself, also after krc_open_embedded has failed: it closes the sockets, and gives a member
 * up to a second to leave its group, or "commit.to.group" five to send the last offsets.  krc_commit,
 * krc_assign with KRC_STORED, krc_unassign and krc_close wait for a krc_commit_async to an offset
 * store.  krc_close abandons one to a group: call it in `done`.  After krc_pause in `event`, one
 * batch that was read already may follow.
 * Errors as krc_open.  KRC_E_INVALID: log directories are read with krc_poll.
 */
KRC_API int krc_open_embedded(krc **krc, const krc_config *config, struct uv_loop_s *loop,
                              const struct krc_callbacks *callbacks, krc_error *error) KRC_MUST_USE;

/* ---- Replay: exactly once into files or a SQLite table ------------------------------------- */

/*
 * Writes each record exactly once, even after a crash: if krc_replay is stopped at any time and
 * called again with the same options, the output is byte for byte that of a single call.  With
 * `follow` or `join` it has the same records, but the clock decides when commits end compressed
 * frames, and so where compressed files reach `rotate_bytes`.
 *
 * krc flushes the output to disk, then stores its length, the position and the account in one
 * transaction.  The next call truncates the output to that length and continues at that position.
 */
enum krc_replay_format {
    KRC_REPLAY_JSONL,   /* one JSON object per line */
    KRC_REPLAY_RAW,     /* values, each followed by a delimiter */
    KRC_REPLAY_SEGMENT, /* log segments: whole batches, without aborted ones */
    KRC_REPLAY_PARQUET, /* each commit ends a file, which appears complete or not at all */
};
enum krc_replay_compression {
    KRC_REPLAY_PLAIN, /* the format's default: zstd for Parquet, else none */
    KRC_REPLAY_GZIP,
    KRC_REPLAY_ZSTD,
    KRC_REPLAY_LZ4, /* only Parquet */
    KRC_REPLAY_UNCOMPRESSED,
};

struct krc_replay_partition {
    const char *topic;
    int32_t partition;
    int64_t start; /* as in krc_assign; ignored once output of the partition exists */
    int64_t until; /* as in krc_assign; KRC_NO_END means the present end, unless `follow` is set */
};

/* Progress of this call. */
struct krc_replay_progress {
    int64_t records;
    int64_t bytes;         /* read, in batches */
    int64_t offsets;       /* read, out of: */
    int64_t total_offsets; /* in the logs that were opened so far */
};

/* The result of a partition when it ends, or when the group revokes it. */
struct krc_replay_result {
    const char *topic;
    int32_t partition;
    int32_t history;
    struct krc_account account; /* of all calls that wrote to this output, since `history` began */
    int64_t undecided;
};

/* Returns how many of the delivered records the property "record.filter" has left out.  Pass the
 * pointer that the callback `result` got, during that call. */
KRC_API int64_t krc_replay_filtered(const struct krc_replay_result *result);

typedef struct krc_replay_options {
    const char *to; /* a directory, created if missing; "sqlite:FILE"; or "s3://BUCKET/PREFIX" */
    enum krc_replay_format format;
    enum krc_replay_compression compression;
    int compression_level; /* gzip: 1 to 9, zstd: 1 to 19; 0: the fastest, which is 1.  It may differ from that of earlier calls */
    bool base64;           /* jsonl: all byte strings in base64 */
    struct krc_bytes delimiter; /* raw: up to 32 bytes after each value; data NULL: a newline */
    int64_t rotate_bytes;       /* begin a new file at this size; 0: never */
    KRC_ANONYMOUS union {
        int rotate_hours;  /* begin a new file when the time of the batches enters a later period
                              of this many hours since 1970 (UTC): 1 hourly, 24 daily; 0: never, or
                              as "rotate.interval.ms" says */
        int rotate_hourly; /* its earlier name: true is one hour */
    };
    int jobs; /* threads, from 1; SQLite: 1.  Those without a partition of their own decompress and compress for the others; the output is the same */
    int64_t max_records; /* end when the output of all partitions has this many records; 0: no
                             limit.  Needs one job.  Segments end before a batch with more */
    bool new_history;    /* continue in new files if the log was truncated below what was written,
                             or the topic was recreated; otherwise that is an error */
    bool follow;         /* a cluster: continue at the end until `stop` returns true; commit after a
                             second without data, and within "commit.max.delay.ms" */
    int64_t follow_until; /* follow: `until` of partitions that are created later; 0: no end.  With
                             a KRC_UNTIL_TIME the replay ends */
    const struct krc_replay_partition *partitions;
    size_t partition_count;
    bool join;    /* a cluster: instead, read the partitions that "group.id" assigns, see below */
    bool recover; /* only publish what is committed; all but a member's own output need no source */
    const char *const *topics; /* join: as in krc_join */
    size_t topic_count;
    bool (*stop)(void *arg); /* called several times a second; true: end.  With `follow`, all that
                                was read is committed first; else the next call continues at the
                                last commit */
    bool (*wants)(void *arg, const struct krc_partition *partition); /* follow, without join:
                                whether to read a partition that `partitions` lacks */
    void *arg; /* for the callbacks; each may be NULL.  They are called one at a time, with several
                  `jobs` from any thread */
    void (*progress)(void *arg, const struct krc_replay_progress *progress);
    void (*event)(void *arg, const struct krc_event *event);
    void (*result)(void *arg, const struct krc_replay_result *result);
    void (*failure)(void *arg, const krc_error *error); /* for each partition that fails */
} krc_replay_options;

/* Sets a function that learns whether a replay of a cluster has read all of its partitions to
 * their present ends.  It is called several times a second, like the callbacks of the replay's
 * options and with their `arg`.  NULL: none. */
typedef void krc_caught_up_fn(void *arg, bool is_caught_up);
KRC_API void krc_config_set_caught_up(krc_config *config, krc_caught_up_fn *caught_up);

/*
 * Runs a replay.  Offsets are stored in "offset.store.file", or in krc.db in the output directory, or
 * in the SQLite file itself.  If a partition fails, the others continue; the first error is
 * returned.
 *
 * The property "partition.by" sorts records into directories by their timestamps.  With it, and
 * with Parquet, a commit ends a partition's files: after `rotate_bytes` of records (default 128 MiB),
 * and with `follow` or `join` within 10 minutes.
 *
 * With `join`, several replays share topics as members of a group, each with its own output.  The
 * group's committed offset decides: krc flushes the output, stores it as pending, commits to the
 * group, and then confirms it, or truncates it if the group rejects the commit.  After a crash, the
 * next call (also with `recover`) asks the group whether the commit succeeded.  So each record is
 * in exactly one output.  A partition gets a new file, with its first offset in the name, each time
 * it is assigned; reading begins at the group's committed offset, or by "auto.offset.reset".  If a
 * partition cannot be read, the member leaves the group.  "offset.store.file" and brokers before
 * Kafka 2.5 are not supported with `join`.  Members that write into a bucket share one output,
 * which decides in place of the group; only they can write segments.
 *
 * KRC_E_BUSY: another process writes to this output; the message names it.  KRC_E_MISMATCH: the
 * output was created with other options or from another cluster, or does not fit its offset store,
 * or with `join`, what the group has committed.  KRC_E_TRUNCATED, KRC_E_RECREATED: see
 * new_history.  KRC_E_NO_SPACE: the disk is full; nothing is lost, call again when there is space.
 * KRC_E_CORRUPT: a batch is corrupt, or the output is shorter than what was committed.
 * KRC_E_INVALID: options that exclude each other, or not a valid topic name.
 */
KRC_API int krc_replay(const krc_config *config, const krc_replay_options *options,
                       krc_error *error) KRC_MUST_USE;

/*
 * Like krc_list_offsets, for one query of KRC_OFFSET_FOR_TIME in each partition that will be read
 * up to `until`.  If that is a time, too, it first waits for open transactions that hide the start,
 * which uses up some of the handle's "window.wait.ms".  It raises KRC_KIND_WINDOW_UNPROVEN if
 * deleted records may belong to the range; with "replay.start.ms", it leaves that to krc_replay.
 * Its notes go to the callback for notes, or else to the findings, or else to the events.
 */
KRC_API int krc_list_window_starts(krc *handle, struct krc_offset_query *queries, size_t count,
                                   int64_t until, krc_error *error) KRC_MUST_USE;

/*
 * Checks, before reading, that archives have all their files.  A reader would report a missing one
 * as KRC_EVENT_LOST only when it gets there.  KRC_E_INCOMPLETE: one of "log.dirs" is an archive,
 * and its manifest lists a file of these topics (none: of any) that is missing or too short.
 */
KRC_API int krc_check_archives(const krc_config *config, const char *const *topics, size_t count,
                               krc_error *error) KRC_MUST_USE;

/* ---- Findings: is anything missing? -------------------------------------------------------- */

/*
 * A list of findings collects what krc has noticed, and gives the verdict that the command turns into
 * its exit status.  Replays and the calls of krc-admin.h add to the list of their configuration.  A
 * consumer's program adds the events and errors that it gets.
 *
 *     krc_config_set_findings(config, findings);
 *     if (krc_replay(config, &options, &error) < 0 && error.code != KRC_E_INCOMPLETE)
 *         fail(error.message);
 *     for (size_t i = 0; (finding = krc_finding_at(findings, i)) != NULL; i++)
 *         show(finding->name, finding->message);
 *     return krc_findings_verdict(findings, false);
 *
 * Any thread may use a list.  It keeps the first 10,000 findings of each kind, and counts all.
 */
typedef struct krc_findings krc_findings;
KRC_API krc_findings *krc_findings_new(void); /* NULL: out of memory */
KRC_API void krc_findings_free(krc_findings *findings);

enum krc_finding_severity {
    KRC_FINDING_NOTE,
    KRC_FINDING_WARNING,    /* nothing is missing */
    KRC_FINDING_UNPROVEN,   /* krc cannot tell */
    KRC_FINDING_INCOMPLETE, /* there is evidence that something is missing or wrong */
    KRC_FINDING_FAILED,     /* the job was not done */
};
KRC_API const char *krc_finding_severity_name(enum krc_finding_severity severity); /* "note", ... */

/* It belongs to the library.  NULL and -1: a field does not apply. */
struct krc_finding {
    const char
        *name; /* of its kind, such as "file-missing"; docs/reference/findings.md lists all */
    enum krc_finding_severity severity;
    const char *message;
    const char *topic;
    int32_t partition;
    int64_t from, to; /* the offsets [from, to); for an event, as KRC_EVENTS says */
    const char *file, *group;
    const struct krc_event *event; /* what it was made of, if anything; only for a listener */
    const krc_error *error;        /* the same */
    int kind;                      /* for krc_finding_kind_at; it may differ between versions */
    /* may grow */
};

/* Makes replays and the calls of krc-admin.h add their findings to this list.  The list must
 * outlive all that is opened with the configuration; NULL: none.  Unless krc_config_set_note
 * names a function, the list also gets those notes. */
KRC_API void krc_config_set_findings(krc_config *config, krc_findings *findings);

/* Sets a function that gets each finding when it is added: in any thread, one at a time.  It must
 * not add to the list, or call krc_finding_at.  Set it before the list is used. */
typedef void krc_finding_fn(void *arg, const struct krc_finding *finding);
KRC_API void krc_findings_listen(krc_findings *findings, krc_finding_fn *listener, void *arg);

/* Add what a consumer has reported.  Pass each event, each error, and at the end each account.
 * An account counts only if it shows a loss that the list does not know, as after dropped events. */
KRC_API void krc_findings_add_event(krc_findings *findings, const struct krc_event *event);
KRC_API void krc_findings_add_error(krc_findings *findings, const krc_error *error);
KRC_API void krc_findings_add_account(krc_findings *findings, const char *topic, int32_t partition,
                                      const struct krc_account *account);

/* Adds a finding if the checkpoints of the consumer's log directories list partitions that have no
 * directory.  krc_source_partition omits those, so call this before you read or replay whole topics.
 * `wants` selects partitions (NULL: all), and `until` is as in krc_assign. */
typedef bool krc_wants_fn(void *arg, const char *topic, int32_t partition);
KRC_API void krc_findings_add_absent(krc_findings *findings, const krc *krc, krc_wants_fn *wants,
                                     void *arg, int64_t until);

/* Returns the i-th finding that the list has kept, or NULL if there are no more.  It is valid
 * until the list is freed. */
KRC_API const struct krc_finding *krc_finding_at(const krc_findings *findings, size_t i);

/* Returns how many findings of a kind were added, or -1 if there is no such kind. */
KRC_API int64_t krc_findings_count_of(const krc_findings *findings, const char *name);

/* The values are the command's exit statuses. */
enum krc_outcome { KRC_OUTCOME_COMPLETE = 0, KRC_OUTCOME_FAILED = 1, KRC_OUTCOME_INCOMPLETE = 3 };

/* Returns the outcome of the whole job, which the worst finding decides.  With `is_strict`, what
 * is unproven counts as incomplete. */
KRC_API enum krc_outcome krc_findings_verdict(const krc_findings *findings, bool is_strict);

/* Lets krc_stats_text count the findings of this list by kind.  Call it before the metrics are read. */
KRC_API void krc_stats_set_findings(krc_stats *stats, const krc_findings *findings);

/* A kind of finding, as krc help prints it. */
struct krc_finding_kind {
    const char *name;
    enum krc_finding_severity severity;
    const char *cause, *cure;
    /* may grow */
};
KRC_API const struct krc_finding_kind *krc_finding_kind_at(size_t i); /* NULL: there are no more */

/* ---- Decoding Avro, Protobuf and JSON -------------------------------------------------------- */

/*
 * A decoder turns keys and values into JSON, by "decode.key", "decode.value" and the properties of the
 * schema registry (docs/reference/decoding.md).  It decodes each record with the record's own schema,
 * and keeps the schemas in memory.  It copies the configuration, and needs no open consumer.  One thread
 * at a time may use it.  Notes go to the function of krc_config_set_note.  libkrc-core has no decoder.
 */
typedef struct krc_decoder krc_decoder;
KRC_API int krc_decoder_new(krc_decoder **decoder, const krc_config *config,
                            krc_error *error) KRC_MUST_USE;
KRC_API void krc_decoder_free(krc_decoder *decoder);

/*
 * Decode a record's key or value.  Of `info`, only the topic and the partition are used.  `*json` is
 * NULL for a null key or value, and after an error.  The text belongs to the decoder, and is valid until
 * the same function is called again.
 *
 * KRC_E_CORRUPT means that the record is bad, unless krc_error_kind is KRC_KIND_UNUSABLE_SCHEMA.  Then
 * every record of that schema fails, also a sound one, so stop instead of skipping it.  After any other
 * error the record may be sound, too, and a later call tries again:
 *
 *   - KRC_E_TIMEOUT: the registry is down;
 *   - KRC_E_REFUSED: the registry rejects the login or the request;
 *   - KRC_E_NOT_FOUND: the registry does not know the record's schema;
 *   - KRC_E_INTERRUPTED: see krc_config_set_interrupt.
 *
 * For a new schema, a call retries a registry that is down for "default.api.timeout.ms".  With
 * "group.id", it returns in time for a member's next poll: within half of "max.poll.interval.ms", and
 * without "heartbeat.thread" also within half of "session.timeout.ms".
 */
KRC_API int krc_decode_key(krc_decoder *decoder, const struct krc_batch_info *info,
                           const struct krc_record *record, const char **json,
                           krc_error *error) KRC_MUST_USE;
KRC_API int krc_decode_value(krc_decoder *decoder, const struct krc_batch_info *info,
                             const struct krc_record *record, const char **json,
                             krc_error *error) KRC_MUST_USE;

/* ---- Arrow ----------------------------------------------------------------------------------- */

/*
 * Collects records in the columns of docs/reference/tables.md, and hands them out through Arrow's C data
 * interface.  "decode.key", "decode.value", "columns.portable" and "record.filter" apply.  Notes go to
 * the function of krc_config_set_note.  One thread at a time may use it.  After a failure to decode or
 * to get memory, all its calls fail.
 */
typedef struct krc_arrow krc_arrow;
struct ArrowSchema;
struct ArrowArray;
KRC_API int krc_arrow_new(krc_arrow **arrow, const krc_config *config,
                          krc_error *error) KRC_MUST_USE;
KRC_API void krc_arrow_free(krc_arrow *arrow);

/* Raises a note that says how many keys and values could not be decoded since the last call, if
 * any.  krc_arrow_free does, too. */
KRC_API void krc_arrow_report(krc_arrow *arrow);

/*
 * Choose the columns from sample batches.  If records name their schemas, the columns are those of
 * the batches that are previewed first, as krc_batch_spans describes them, and of all versions of
 * their topics' subjects.  Each call below these two fixes the columns; a field that does not fit
 * them is null, and "value_bytes" has its record.
 */
KRC_API bool krc_arrow_needs_preview(const krc_arrow *arrow);
KRC_API int krc_arrow_preview(krc_arrow *arrow, const struct krc_batch_info *info,
                              const uint8_t *data, const struct krc_record_spans *spans,
                              krc_error *error) KRC_MUST_USE;

/* Adds the records of a batch, as krc_batch_spans describes them. */
KRC_API int krc_arrow_add(krc_arrow *arrow, const struct krc_batch_info *info, const uint8_t *data,
                          const struct krc_record_spans *spans, krc_error *error) KRC_MUST_USE;

/* Polls for up to `timeout_ms` (0 or more), and adds the records; it acknowledges none.  1: there are
 * enough for an array, about 8 MiB; 0: not yet.  Errors and events are those of krc_poll. */
KRC_API int krc_arrow_fill(krc_arrow *arrow, krc *consumer, int timeout_ms,
                           krc_error *error) KRC_MUST_USE;

/* krc_arrow_schema returns the columns, as a struct.  krc_arrow_take returns the records that
 * were added since the last call, which are dropped if `array` is NULL.  The caller releases
 * both, and may keep them after krc_arrow_free. */
KRC_API int krc_arrow_schema(krc_arrow *arrow, struct ArrowSchema *schema,
                             krc_error *error) KRC_MUST_USE;
KRC_API int krc_arrow_take(krc_arrow *arrow, struct ArrowArray *array,
                           krc_error *error) KRC_MUST_USE;

/* ---- Small programs ------------------------------------------------------------------------ */

/* A program that links libkrc.a and reads no archives is smaller if one of its files defines
 * KRC_WITHOUT_ARCHIVES before it includes this header.  See krc_use_archives. */
#ifdef KRC_WITHOUT_ARCHIVES
__attribute__((weak)) char krc_default_archives;
#endif

#ifdef __cplusplus
}
#endif

#endif
