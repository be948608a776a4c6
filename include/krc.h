/*
 * krc.h - read Apache Kafka topics exactly as committed.
 *
 * A consumer reads any number of partitions.  By default, it leaves out aborted transactions, and
 * stops before open ones.  It never skips records silently: if Kafka has deleted records before you
 * read them, krc tells you.  These are the usual functions:
 *
 *     to                                       call
 *     ---------------------------------------  ------------------------------------------------
 *     open a consumer                          krc_open_with
 *     share topics with other instances        krc_join
 *     read a whole topic without a group       krc_subscribe
 *     get the next record, and commit          krc_read
 *     read a record's headers                  krc_header_next
 *     decode Avro, Protobuf or JSON            krc_decode_value
 *     flush buffered output before commits     krc_set_flush
 *     commit now                               krc_commit
 *     move to an offset                        krc_seek
 *     find the offset for a time               krc_offset_for_time
 *     get the position and the lag             krc_position
 *     stop at a signal                         krc_stop
 *     close the consumer                       krc_close
 *     save results and offsets in SQLite       krc_store_sqlite_attach
 *     save an offset in another database       krc_checkpoint
 *     hand batches to worker threads           krc_poll, and then krc_done
 *     wait in your own event loop              krc_descriptor
 *     receive log lines                        krc_config_set_log
 *     export metrics for Prometheus            krc_stats_text
 *     copy topics to files                     krc_replay_topics
 *
 * krc-admin.h inspects and changes groups and backups.  krc-bindings.h is for those who write a
 * binding for another language.
 *
 * Conventions
 *
 *   - A function that can fail returns a negative enum krc_code.  Otherwise it returns 0, or what
 *     its comment says.  KRC_MUST_USE marks the functions whose result must be checked.  `error`
 *     may be NULL, and a call that succeeds leaves it unchanged.
 *   - Times are in milliseconds since 1970-01-01 UTC.  Lengths and file positions are in bytes.
 *   - What `_new` or `_open` creates, `_free` or `_close` releases.  Both accept NULL.
 *   - Strings are UTF-8, and end with a NUL.  Keys and values are bytes, and do not.
 *   - A topic name has 1 to 249 letters, digits, '.', '_' and '-', and is neither "." nor "..".
 *   - The messages of errors and events are safe to print on a terminal, because invisible
 *     characters and invalid UTF-8 are written as `\xNN`.  Other strings from brokers and files are
 *     unchanged.
 *   - Initialise the structs that you fill in with `{0}`, so that unset fields have their defaults.
 *   - A program runs with any later library that has the same major version, which is also the
 *     number in the name libkrc.so.1.
 *   - Names that begin with `krc_` or `KRC_` are reserved for krc.  Do not define such names.
 *
 * Threads
 *
 *   - A handle is not thread safe: only one thread may use it at a time.  There are no globals, so
 *     different handles may be used in different threads.
 *   - A batch may be passed to another thread.  While the handle is in use, that thread may call
 *     krc_next, krc_batch_info and krc_batch_topic_id, and finally krc_done or
 *     krc_retry.  krc_ack and krc_release use the handle.  Any thread may call krc_wakeup and
 *     krc_stop.  All these calls must have returned before krc_close.
 *   - A consumer starts a thread while it resolves a host name, gets a credential or commits to an
 *     offset store in the background, and for "heartbeat.thread".  These threads block all signals.
 *     Close a consumer that has a heartbeat thread before the process exits.
 *   - With "work.between.polls", krc_open starts the heartbeat thread for any consumer of a
 *     cluster.  The thread then also fetches ahead, and makes the timed commits.  It never uses an
 *     attached database, and never calls a callback.  So after krc_commit_async, its commits wait
 *     until one of the application's calls has run that commit's callback.
 *
 * Fork
 *
 *   - A child process must not use or close its parent's handles, configurations or batches.  It
 *     may exit or exec.  It may also open its own handles, as far as the C library allows that in a
 *     process that had other threads.  To run as a daemon, fork before krc_open.
 *   - If standard input, output or error is closed, krc opens /dev/null in its place, as SQLite
 *     does.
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
#else
#define KRC_API
#define KRC_MUST_USE
#define KRC_PRINTF(text, first)
#endif

/* ---- Reading records ------------------------------------------------------------------------ */

/*
 * Open a consumer, choose what to read, and call krc_read in a loop.  Most programs need nothing
 * else.  This is a complete member of a consumer group, which processes each record at least once:
 *
 *     const char *properties[] = {"bootstrap.servers", "kafka1:9092",
 *                                 "group.id", "billing", NULL};
 *     const char *topic = "orders";
 *     if (krc_open_with(&consumer, properties, &error) < 0 ||
 *         krc_join(consumer, &topic, 1, &error) < 0)
 *         fail(error.message);
 *     while ((rc = krc_read(consumer, -1, &message, &error)) == 1)
 *         process(message.record.key, message.record.value);
 *     if (rc < 0)
 *         fail(error.message);
 *     krc_close(consumer);
 */

/* A consumer, which is also called a handle. */
typedef struct krc krc;

/* An error, which the function that failed fills in.  `message` is one sentence that says what
 * failed, why and, if possible, what to do. */
typedef struct krc_error {
    int code;              /* an enum krc_code, or KRC_OK */
    int32_t partition;     /* the affected partition, or -1 */
    int64_t offset;        /* the first affected offset, or -1 */
    int64_t file_position; /* the affected position in a file, or -1 */
    char topic[256];       /* the affected topic, or "" */
    char message[1024];
    int kind; /* an enum krc_kind, which says more about the cause than `code` */
} krc_error;

/*
 * Opens a consumer with these properties, as krc_config_set and krc_open would.  `properties`
 * contains a name, its value, the next name and so on, and ends with NULL.  After an error, `*krc`
 * is NULL.  To set a callback, use a krc_config and krc_open instead.
 */
KRC_API int krc_open_with(krc **krc, const char *const *properties, krc_error *error) KRC_MUST_USE;

/*
 * Joins the consumer group "group.id", and subscribes to these topics.  A leading ^ makes a topic a
 * regular expression, as in krc_subscribe.  The group assigns partitions to the consumer, and
 * revokes them as members come and go.  Reading starts at the group's committed offsets, and
 * commits go to the group.  With log directories, the consumer is the only member, and commits to
 * the offset store.
 *
 * If the group rejects the member, krc_read or krc_poll returns KRC_E_REFUSED or KRC_E_UNSUPPORTED.
 * krc_join itself can fail with:
 *   - KRC_E_INVALID: a topic name or regular expression is not valid; the consumer reads log
 *     directories and has no "group.id"; or, with the classic protocol, "heartbeat.interval.ms" is
 *     not less than "session.timeout.ms".
 *   - KRC_E_STATE: the consumer reads a cluster, and has no "group.id" or has an offset store; it
 *     already has an assignment or a subscription; or it has joined before, even if it has left
 *     since (see krc_unsubscribe).
 */
KRC_API int krc_join(krc *krc, const char *const *topics, size_t count,
                     krc_error *error) KRC_MUST_USE;

/*
 * Reads all partitions of a topic, without joining a group.  `start` and `until` are as in
 * krc_assign.  Partitions that are already assigned keep their positions, whatever `start` is.  Once
 * they have reached their end, they continue to the new `until`.  So a second subscription with
 * KRC_PRESENT_END reads the records that have arrived since the first.
 *
 * A leading ^ makes `topic` a regular expression, which may match several topics.  It matches
 * internal topics only if "exclude.internal.topics" is false.  The syntax is that of PCRE2, which is
 * nearly Java's.  A match does not have to reach the end of the name.  If a
 * match hits a limit, as nested lookaheads can, this call or each later poll returns KRC_E_INVALID.
 *
 * Partitions and topics that are created later are also assigned, each with a KRC_EVENT_ASSIGNED.
 * They are read from their beginning, or, with KRC_STORED, from their committed offset if they have
 * one.  If the topic does not exist, a KRC_EVENT_NOTE says so, and krc reads the topic once it is
 * created.  A run with an end waits for it only as KRC_PRESENT_END describes.
 *   - KRC_E_INVALID: the topic name or regular expression is not valid.
 *   - KRC_E_NOT_FOUND: the log directories do not contain the topic.
 *   - KRC_E_STATE: `start` is KRC_STORED, but there is neither an offset store nor a "group.id".
 */
KRC_API int krc_subscribe(krc *krc, const char *topic, int64_t start, int64_t until,
                          krc_error *error) KRC_MUST_USE;

/*
 * Reads one partition, from the offset `start` up to, but not including, the offset `until`.
 * `start` may also be KRC_EARLIEST, KRC_LATEST or KRC_STORED, and `until` may be KRC_NO_END,
 * KRC_PRESENT_END or KRC_UNTIL_TIME.
 *
 * If `start` is out of range, krc resets it according to "auto.offset.reset", and raises an event.
 * If the cluster does not have the partition yet, krc waits for it as krc_subscribe does.
 *
 * `start` only says where to read, so a krc_commit right after this call commits nothing.  To
 * commit an offset without reading, call krc_commit_exactly, or krc_admin_set_offsets, which needs
 * no consumer.
 *   - KRC_E_NOT_FOUND: the log directories do not contain the partition.
 *   - KRC_E_INVALID: the topic name, the partition, `start` or `until` is not valid.
 *   - KRC_E_STATE: the partition is already assigned; or `start` is KRC_STORED, but there is
 *     neither an offset store nor a "group.id" in a cluster.
 */
KRC_API int krc_assign(krc *krc, const char *topic, int32_t partition, int64_t start, int64_t until,
                       krc_error *error) KRC_MUST_USE;

/*
 * Where to start reading, instead of at an offset.  krc looks the offset up in the next krc_read or
 * krc_poll, so KRC_LATEST skips the records that arrive until then.  To look it up immediately,
 * call krc_locate.
 */
enum {
    KRC_LATEST = -1,   /* the end that is visible at the isolation level */
    KRC_EARLIEST = -2, /* the log start offset */
    KRC_STORED = -3,   /* the committed offset; without one, "auto.offset.reset" decides */
};

/* As `until`, keeps reading new records as they arrive. */
#define KRC_NO_END INT64_MAX

/*
 * As `until`, stops at the end offset that is visible when reading starts.
 *
 * If a run with this or any other end has to leave records out, krc_read or krc_poll finally returns
 * KRC_E_INCOMPLETE once, with the kind KRC_KIND_END_INCOMPLETE.  docs/reference/ends.md lists the
 * causes, and says how long krc waits for each.  One cause is a cluster that sends nothing new for
 * five times "default.api.timeout.ms".
 */
#define KRC_PRESENT_END KRC_LATEST

/* Borrowed bytes.  A null value has `data` NULL.  An empty value has `len` 0, and `data` is not
 * NULL. */
struct krc_bytes {
    const uint8_t *data;
    size_t len;
};

/* A record.  Its bytes belong to krc.  They are valid until the next krc_read or, with krc_poll,
 * until the batch is released. */
struct krc_record {
    int64_t offset;
    int64_t timestamp_ms; /* -1 in formats without timestamps (magic 0, Kafka 0.7) */
    int32_t leader_epoch; /* the leader epoch of its batch; -1 for magic 0 and 1 */
    int32_t header_count;
    struct krc_bytes key;     /* `data` is NULL for a null key */
    struct krc_bytes value;   /* `data` is NULL for a null value (a tombstone) */
    struct krc_bytes headers; /* the encoded headers; read them with krc_header_next */
};

struct krc_batch_info;

/* A record, and the partition that it is from. */
struct krc_message {
    const char *topic; /* valid until krc_close */
    int32_t partition;
    struct krc_record record;
    const struct krc_batch_info *info; /* for krc_decode_value */
};

/*
 * As the timeout of krc_read, makes it return 0 once each partition has reached the end that it had
 * when this catching up began.  Paused and revoked partitions do not count, and a member first waits
 * for its assignment, which may be empty.  If krc_stop or krc_wakeup comes first, krc_read returns
 * KRC_E_INTERRUPTED.  If records are left out, it returns KRC_E_INCOMPLETE, and if the cluster has
 * never responded, KRC_E_TIMEOUT, as for KRC_PRESENT_END.
 *
 * Reading does not end there, so a result of 0 commits nothing yet.  If you close the consumer next,
 * call krc_commit or krc_leave first to learn whether the commit succeeds.
 *
 * After 0 or an error, the next KRC_CATCH_UP asks the brokers for the current ends, and tries again
 * the partitions that a broker has refused.  If the brokers do not report those ends within
 * "default.api.timeout.ms", it returns KRC_E_INCOMPLETE.
 */
enum { KRC_CATCH_UP = -2 };

/*
 * Finishes the previous record, and gets the next one, which is valid until the next krc_read or
 * krc_close.  Call it after krc_join, krc_subscribe or krc_assign.  It waits up to `timeout_ms`,
 * which may also be -1 for no timeout, or KRC_CATCH_UP.  It returns:
 *   - 1: `*message` is the next record.
 *   - 0: the timeout has passed, krc_wakeup was called, or reading has ended (krc_ended).
 *   - KRC_E_LOST: records are missing or wrong, for example because retention has deleted them.
 *     The error names the partition and the offsets, and the next call continues after them.
 *   - KRC_E_STATE: the handle has been used with krc_poll, or is embedded; or a rule below is
 *     broken.
 *   - Another negative code: an error of krc_poll, or of the last commit.
 *
 * Only finished records are committed.  So if you cannot process a record, do not call krc_read
 * again, not even after krc_stop.  The next run then gets that record again, as it does after a
 * crash.  krc_commit and krc_commit_async also finish the record that you hold, but krc_leave does
 * not.  If other threads process your records, use krc_set_flush or krc_poll.  Nothing else can
 * hold a record back, so if krc_read commits by itself without a flush function, it refuses
 * enable.auto.offset.store=false.  A krc_ack below a finished record then fails with KRC_E_STATE,
 * and so do all later reads and commits.  With manual commits, krc_commit fails instead, for as
 * long as such acknowledgements lag behind.
 *
 * krc_read commits every "auto.commit.interval.ms", at a revocation, before it returns KRC_E_LOST,
 * and at the end.  It does so for a member, and for partitions that started at KRC_STORED.  At the
 * end, it also leaves the group.  It neither commits nor leaves if you have set
 * "enable.auto.commit" to false or "commit.manual" to true, or have attached a database.  Then only
 * krc_commit commits records; call it after KRC_E_LOST too, before you exit, or the next run may meet
 * that loss again.  If only a properties file has enable.auto.commit=false, and the program
 * never commits, krc_read or krc_leave fails once with KRC_E_STATE at the end, or after
 * "max.poll.interval.ms".
 *
 * Between records, it sends heartbeats and takes part in rebalances.
 *
 * A revocation, krc_seek and krc_rollback discard the records that krc has buffered for a
 * partition, whereas krc_pause keeps them for krc_resume.  After a seek or a rollback, nothing
 * finishes the last record that you got from that partition.
 *
 * Warnings and losses go to the function of krc_config_set_log, or else to standard error.
 * krc_event_next returns the events of the last call.
 */
KRC_API int krc_read(krc *krc, int timeout_ms, struct krc_message *message,
                     krc_error *error) KRC_MUST_USE;

/*
 * Sets a function that makes your finished work durable, for a program that uses krc_read and
 * buffers its output.  No record is committed until `flush` has returned true after it was
 * finished.
 *
 * If there are such records, `flush` runs when a commit is due, and in krc_commit, krc_leave and
 * krc_seek.  It runs in the calling thread, and must not call functions of the handle.  Once it has
 * returned false, krc_read and all commits fail with KRC_E_IO.  If it keeps taking so long that a
 * member loses its partitions, krc_read fails with KRC_E_TIMEOUT.
 */
KRC_API void krc_set_flush(krc *krc, bool (*flush)(void *arg), void *arg);

/* A record header. */
struct krc_header {
    struct krc_bytes key;   /* never null */
    struct krc_bytes value; /* `data` is NULL for a null value */
};

/*
 * Reads the next header of a record, and returns false if there are no more.  Headers come in their
 * original order, and keys may repeat.
 *
 *     struct krc_bytes rest = record.headers;
 *     while (krc_header_next(&rest, &header))
 *         use(header.key, header.value);
 */
KRC_API bool krc_header_next(struct krc_bytes *rest, struct krc_header *header);

/*
 * Ends reading permanently.  You may call it from any thread, and from a signal handler.
 *
 * krc_read then commits, leaves the group, and returns 0.  krc_poll only returns 0, and an embedded
 * consumer calls `ended`.  Batches can still be finished and committed, and such a member stays in
 * its group until krc_leave.  If krc_read has nothing to commit, it waits for the coordinator only
 * as long as krc_close does.
 */
KRC_API void krc_stop(krc *krc);

/*
 * Closes the consumer, and releases all its batches.  If krc commits automatically, it first commits
 * the finished work.  That excludes the last record of krc_read, and the records that the function of
 * krc_set_flush has not flushed yet, because closing never calls that function.  An embedded
 * consumer can make this commit only to an offset store.  A note warns of finished work that remains.
 *
 * It waits up to five seconds for that commit, to copy an offset store's offsets to the group
 * ("commit.to.group"), to store the positions that krc has chosen, and to renew idle offsets.  It
 * does not call the callback of a krc_commit_async in progress.  If another process has locked the
 * offset store, closing waits for that lock like any commit.
 */
KRC_API void krc_close(krc *krc);

/* ---- Polling batches ------------------------------------------------------------------------ */

/*
 * Poll for whole batches instead of calling krc_read, if you use worker threads or an event loop.
 * Polling leaves three jobs to you: read the events after each poll, finish your work, and commit
 * it.  This is the loop of a group member:
 *
 *     while (!krc_ended(krc)) {
 *         if (krc_poll(krc, 1000, &batch) < 0)
 *             fail(krc_last_error(krc)->message);
 *         while (krc_event_next(krc, &event) == 1)
 *             report(krc_event_level(&event), event.message);
 *         while (batch != NULL && krc_next(batch, &record) == 1)
 *             use(record.offset, record.key, record.value);
 *         krc_done(batch);
 *         if (krc_commit(krc, &error) < 0) // a later commit makes up for it
 *             report(krc_error_level(&error), error.message);
 *     }
 *     if (krc_leave(krc, &error) < 0)
 *         fail(error.message);
 *
 * krc commits only the records that you have finished, which is also called acknowledging them.
 * Choose the row that describes your program:
 *
 *     your program                 finishes work with        and commits with
 *     ---------------------------  ------------------------  -----------------------------------
 *     only reads                   krc_release               nothing
 *     handles batch after batch    krc_done                  "enable.auto.commit", or krc_commit
 *     hands batches to threads     krc_done or krc_retry     "enable.auto.commit"
 *     may stop inside a batch      krc_ack_batch, and then   krc_commit
 *                                  krc_release
 *     buffers its output           krc_release, and krc_ack  krc_commit
 *                                  after each flush
 *     must never block             krc_done                  krc_commit_async
 *     writes each record exactly   krc_done                  krc_commit inside its transaction;
 *       once to SQLite                                       see krc_store_sqlite_attach
 *     does so in another           krc_release               nothing: it stores the result of
 *       database, or in a group                              krc_checkpoint in its transaction
 *     tracks offsets itself        krc_release               krc_commit_exactly
 */

/* Consecutive records of one partition.  They are valid until the batch is released. */
typedef struct krc_batch krc_batch;

/*
 * Waits up to `timeout_ms` for the next batch of records; -1 means no timeout.
 *
 * A batch is often a single record, unless you set "batch.merge.records".  The partitions of a
 * cluster take turns, and those of log directories are read one after the other.
 *
 * It returns:
 *   - 1: `*batch` is the next batch.
 *   - 0: the timeout has passed; krc_wakeup was called; the group has changed the assignment; or
 *     all assigned partitions have ended (krc_ended), and no krc_commit_async is in progress.  The
 *     partitions of log directories always end.
 *   - A negative code, which krc_last_error describes.  The error concerns one partition, which
 *     stops at the offset of the error.  The next call continues with the other partitions.
 *
 * Without an end, an unreachable cluster is not an error, because krc keeps retrying.  These errors
 * are special:
 *   - KRC_E_TIMEOUT: a run with an end has got no response from the cluster within
 *     "default.api.timeout.ms" of its start.  The next call ends it with KRC_E_INCOMPLETE.
 *   - KRC_E_LOST: an earlier poll has found that records are missing or wrong, and you have not
 *     read that event.  You get this error once for each such event, and the partition continues.
 *   - KRC_E_INCOMPLETE, with the kind KRC_KIND_END_INCOMPLETE: reading has reached its end, but has
 *     left records out (see KRC_PRESENT_END).
 *   - KRC_E_BUSY: the offset store is locked.  No partition has failed, and a later poll tries
 *     again.
 *   - KRC_E_MISMATCH: the offset store contains offsets from another cluster.  For log directories,
 *     krc_assign returns this error.  With the kind KRC_KIND_OTHER_CLUSTER, a broker's address leads
 *     to another cluster; reading has ended, and each later call fails in the same way.
 *   - KRC_E_STATE: the consumer has been used with krc_read, or is embedded.
 *   - KRC_E_INVALID: "record.filter" or "record.drop" is set; only replays and Arrow apply those.
 */
KRC_API int krc_poll(krc *krc, int timeout_ms, krc_batch **batch) KRC_MUST_USE;

/* Returns the error of the last krc_poll.  It is valid until the next call with this handle. */
KRC_API const krc_error *krc_last_error(const krc *krc);

/*
 * Returns whether there is nothing more to read.  This is true after krc_stop or krc_leave, and
 * when all assigned partitions have reached their ends or failed, and no krc_retry is pending.
 * It is false while the next poll still has to return KRC_E_LOST or KRC_E_INCOMPLETE.  With krc_read,
 * reading has ended only once that function has seen the end and made its last commit.
 */
KRC_API bool krc_ended(const krc *krc);

/* Gets the next record of a batch.  Returns 1, or 0 if there are no more records or `batch` is
 * NULL.  It cannot fail, because krc_poll has checked the whole batch. */
KRC_API int krc_next(krc_batch *batch, struct krc_record *record) KRC_MUST_USE;

/*
 * Finishes a batch, and frees it, so do not also call krc_release.  It accepts NULL, and may be
 * called from any thread and in any order.
 *
 * It finishes all records of the batch, including those that krc_next has not returned.  To stop
 * inside a batch, call krc_ack_batch and krc_release instead.
 *
 * The batch is acknowledged as soon as all earlier batches of its partition are done.  So after a
 * batch that was only released, nothing more is committed until a seek or a rebalance.
 *
 * The call takes effect in the handle's next poll, commit, seek or krc_keep_alive.  It has no
 * effect if the partition is no longer assigned, or if the batch will be delivered again anyway.
 */
KRC_API void krc_done(krc_batch *batch);

/*
 * Frees a batch, and rewinds its partition.  The batch and all later batches are delivered again,
 * up to the same end.  The rules of krc_done apply, except that a retry also takes effect before
 * any later krc_ack.
 */
KRC_API void krc_retry(krc_batch *batch);

/* Frees a batch and its records, without finishing them.  Batches may be released in any order. */
KRC_API void krc_release(krc_batch *batch);

/* Whether the producer or the broker has set the timestamps of a batch. */
enum krc_timestamp_type { KRC_NO_TIMESTAMP, KRC_CREATE_TIME, KRC_LOG_APPEND_TIME };

/* The partition and the offsets of a batch. */
struct krc_batch_info {
    const char *topic; /* valid until krc_close */
    int32_t partition;
    int32_t leader_epoch; /* -1 if the batch has no leader epoch */
    int64_t base_offset;  /* the start of the first stored batch; krc_next may start later */
    int64_t next_offset;  /* pass this to krc_ack when all records are processed */
    int32_t records;      /* the number of records that krc_next returns */
    enum krc_timestamp_type timestamp_type;
};

/* Fills in `info` for a batch. */
KRC_API void krc_batch_info(const krc_batch *batch, struct krc_batch_info *info);

/* A topic id. */
struct krc_uuid {
    uint8_t bytes[16]; /* all zero if the id is unknown */
};

/*
 * Returns the id of the batch's topic, which is valid until the batch is released.  Store it with
 * any offset that you store yourself, because a topic that is deleted and recreated gets a new id.
 */
KRC_API const struct krc_uuid *krc_batch_topic_id(const krc_batch *batch);

/*
 * Serves the connections and raises events, without waiting and without delivering a batch.  Call
 * it instead of krc_poll while you cannot accept another batch.  It takes part in rebalances, and
 * counts as a poll for "max.poll.interval.ms".  Returns 0, or an error of krc_poll.
 */
KRC_API int krc_poll_events(krc *krc) KRC_MUST_USE;

/* Replaces a consumer's "max.poll.records", starting with its next batch.  A value below 1 counts
 * as 1. */
KRC_API void krc_set_max_poll_records(krc *krc, int32_t records);

/* Makes a waiting krc_read or krc_poll return 0.  You may call it from any thread, and from a
 * signal handler. */
KRC_API void krc_wakeup(krc *krc);

/* ---- Errors --------------------------------------------------------------------------------- */

/* Error codes, their causes and their severity.  docs/reference/errors.md says what to do about
 * each code. */

/* The error codes.  KRC_ERRORS lists their names, values and meanings.  The values are part of the
 * ABI. */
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
    X(KRC_E_INCOMPLETE, -21, "reading has ended, but has left records out")         \
    X(KRC_E_LOST, -22, "records are missing or wrong")

enum krc_code {
    KRC_OK = 0,
#define KRC_ERROR_ENUM(name, value, text) name = value,
    KRC_ERRORS(KRC_ERROR_ENUM)
#undef KRC_ERROR_ENUM
};

/* Returns the name of a code, such as "KRC_E_CORRUPT".  It never returns NULL. */
KRC_API const char *krc_code_name(int code);

/* Returns the meaning of a code.  It never returns NULL. */
KRC_API const char *krc_code_text(int code);

/* The severity of an error or an event.  The values are the same as in syslog. */
enum krc_level {
    KRC_LEVEL_FATAL = 2, /* the consumer cannot continue until its settings or permissions change */
    KRC_LEVEL_ERROR = 3, /* a call or a partition has failed, or records are lost */
    KRC_LEVEL_WARNING = 4, /* it may be temporary: repeat the call, or keep polling */
    KRC_LEVEL_INFO = 6,
    KRC_LEVEL_DEBUG = 7,
};

/*
 * The cause of an error or the subject of a note, where the code or the event type is not specific
 * enough.  KRC_KINDS lists their names, levels and meanings.  Test the kind instead of the text of
 * a message.  Later versions may add kinds.
 */
#define KRC_KINDS(X)                                                                             \
    X(KRC_KIND_OTHER, KRC_LEVEL_INFO, "none of the others")                                      \
    X(KRC_KIND_UNREACHABLE, KRC_LEVEL_WARNING, "no broker can be reached")                       \
    X(KRC_KIND_AUTHENTICATION, KRC_LEVEL_FATAL, "authentication has failed")                     \
    X(KRC_KIND_TOPIC_DENIED, KRC_LEVEL_ERROR, "a permission on a topic is missing")              \
    X(KRC_KIND_GROUP_DENIED, KRC_LEVEL_FATAL, "a permission on the group is missing")            \
    X(KRC_KIND_MEMBER_REJECTED, KRC_LEVEL_FATAL, "the group does not admit this member")         \
    X(KRC_KIND_STALLED, KRC_LEVEL_WARNING, "something blocks progress; krc keeps trying")        \
    X(KRC_KIND_BUFFER_FULL, KRC_LEVEL_WARNING, "unreleased batches fill buffered.max.bytes")     \
    X(KRC_KIND_POLL_LATE, KRC_LEVEL_WARNING, "no poll within max.poll.interval.ms")              \
    X(KRC_KIND_SESSION_EXPIRED, KRC_LEVEL_WARNING, "no heartbeat within session.timeout.ms")     \
    X(KRC_KIND_COMMIT_FAILED, KRC_LEVEL_WARNING, "a background commit has failed")               \
    X(KRC_KIND_COMMIT_HELD, KRC_LEVEL_WARNING, "an unfinished batch holds commits back")         \
    X(KRC_KIND_NOT_RENEWED, KRC_LEVEL_WARNING, "a token or a ticket could not be renewed")       \
    X(KRC_KIND_PROPERTY_IGNORED, KRC_LEVEL_WARNING, "a property is set, but has no effect")      \
    X(KRC_KIND_EVENTS_DROPPED, KRC_LEVEL_WARNING, "events were dropped before they were read")   \
    X(KRC_KIND_STORE_UPGRADED, KRC_LEVEL_WARNING, "older versions cannot open the store now")    \
    X(KRC_KIND_NULL_ROWS, KRC_LEVEL_ERROR, "keys, values or their fields are not decoded")       \
    X(KRC_KIND_NO_TOPIC_ID, KRC_LEVEL_INFO, "a recreated topic would not be noticed")            \
    X(KRC_KIND_COLUMNS_CHANGED, KRC_LEVEL_WARNING, "a topic's columns have changed")             \
    X(KRC_KIND_SMALL_FILES, KRC_LEVEL_WARNING, "late records make mostly tiny files")            \
    X(KRC_KIND_BEYOND_END, KRC_LEVEL_WARNING, "a batch crosses the end of its log")              \
    X(KRC_KIND_NO_SCHEMAS, KRC_LEVEL_WARNING, "records are saved without their schemas")         \
    X(KRC_KIND_UNPROVEN, KRC_LEVEL_WARNING, "an archive may contain unread records")             \
    X(KRC_KIND_LEFT_OUT, KRC_LEVEL_ERROR, "an archive has records that are not read")            \
    X(KRC_KIND_FILE_MISSING, KRC_LEVEL_ERROR, "a file of an archive is missing")                 \
    X(KRC_KIND_MANIFEST_OUTDATED, KRC_LEVEL_ERROR, "an archive has files after its last commit") \
    X(KRC_KIND_FINDING, KRC_LEVEL_WARNING, "a call of krc-admin.h warns; see Findings")          \
    X(KRC_KIND_OTHER_START, KRC_LEVEL_WARNING, "a start is ignored, or a group is rewound")      \
    X(KRC_KIND_PASSED_OVER, KRC_LEVEL_WARNING, "a seek skips unfinished records")                \
    X(KRC_KIND_NOT_ATOMIC, KRC_LEVEL_WARNING, "a crash could separate results and offsets")      \
    X(KRC_KIND_OTHER_CLUSTER, KRC_LEVEL_FATAL, "a broker's address leads to another cluster")    \
    X(KRC_KIND_IDLE, KRC_LEVEL_WARNING, "nothing has failed, but no records can arrive")         \
    X(KRC_KIND_WINDOW_UNPROVEN, KRC_LEVEL_ERROR, "a time range may be missing records")          \
    X(KRC_KIND_OPEN_TRANSACTION, KRC_LEVEL_INFO, "records wait until a transaction has ended")   \
    X(KRC_KIND_UNUSABLE_SCHEMA, KRC_LEVEL_ERROR, "krc cannot use a record's schema")             \
    X(KRC_KIND_SCHEMA_WARNING, KRC_LEVEL_WARNING, "a schema is unusable, or encrypts fields")    \
    X(KRC_KIND_LIKELY_BUG, KRC_LEVEL_WARNING, "the program probably misuses a call")             \
    X(KRC_KIND_GAP_UNPROVEN, KRC_LEVEL_WARNING, "a gap counts as compacted, without proof")      \
    X(KRC_KIND_DELIMITER_IN_VALUE, KRC_LEVEL_ERROR, "a raw value contains the delimiter")        \
    X(KRC_KIND_NO_TIME, KRC_LEVEL_ERROR, "values have no time in partition.time.field")          \
    X(KRC_KIND_NOT_AS_ASKED, KRC_LEVEL_WARNING, "the result differs from what was asked for")    \
    X(KRC_KIND_END_INCOMPLETE, KRC_LEVEL_ERROR, "a run has ended, but has left records out")     \
    X(KRC_KIND_FIELDS_DROPPED, KRC_LEVEL_ERROR, "values have fields that their schema lacks")    \
    X(KRC_KIND_START_UNPROVEN, KRC_LEVEL_WARNING, "a time range's start was probably deleted")   \
    X(KRC_KIND_START_UNCHECKED, KRC_LEVEL_INFO, "a time range's start could not be checked")

enum krc_kind {
#define KRC_KIND_ENUM(name, level, text) name,
    KRC_KINDS(KRC_KIND_ENUM)
#undef KRC_KIND_ENUM
};

/* Returns the cause of an error, which is its field `kind`. */
KRC_API enum krc_kind krc_error_kind(const krc_error *error);

/* Returns the severity of an error. */
KRC_API enum krc_level krc_error_level(const krc_error *error);

/* ---- Events --------------------------------------------------------------------------------- */

/* Events report lost records, rebalances and warnings.  They are not errors. */

/* The types of events, and the meaning of their offsets `from` and `to`.  KRC_EVENTS lists them
 * with their names. */
#define KRC_EVENTS(X)                                                                           \
    X(KRC_EVENT_CAUGHT_UP, "caught up") /* the end, or `until`, was reached at `from` */        \
    X(KRC_EVENT_RESET, "reset")         /* the position was reset from `from` to `to` */        \
    X(KRC_EVENT_LOST, "lost")           /* [from, to) is missing, or may be (log.gaps) */       \
    X(KRC_EVENT_SKIPPED, "skipped")     /* [from, to) is corrupt, or its outcome is unknown */  \
    X(KRC_EVENT_TRUNCATED, "truncated") /* the log was truncated: from `from` back to `to` */   \
    X(KRC_EVENT_RECREATED, "recreated") /* a new topic; the old position was `from` */          \
    X(KRC_EVENT_NOTE, "note")           /* for information; no records are lost */              \
    X(KRC_EVENT_ASSIGNED, "assigned")   /* a new partition of a subscription, or one that the
                                           group has assigned */   \
    X(KRC_EVENT_REVOKED, "revoked")     /* another member will get the partition (krc_join) */  \
    X(KRC_EVENT_FENCED, "fenced")       /* another member owns the partition */                 \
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

/* What happened to the offsets in [from, to).  Each offset is counted exactly once, so the six
 * counts add up to `to - from`. */
struct krc_account {
    int64_t from, to;
    int64_t delivered; /* records that the application received */
    int64_t aborted;   /* batches of aborted transactions, including gaps in them */
    int64_t control;   /* control batches, including empty ones */
    int64_t absent;    /* records that compaction has removed */
    int64_t lost; /* records that were deleted before they were read, or are in missing files */
    /* Corrupt batches ("skip.corrupt.batches"), and transactions whose outcome is unknown because
     * of corrupt or lost batches. */
    int64_t skipped;
};

struct krc_event;

/* An event. */
struct krc_event {
    enum krc_event_type type;
    const char *topic; /* "" for the whole consumer; valid until krc_close */
    int32_t partition; /* -1 for a note about a whole topic or the whole consumer */
    int64_t from, to;
    struct krc_account account; /* after a truncation or a recreation, the account that has ended */
    char message[512];          /* one sentence */
    enum krc_kind kind;         /* the subject of a note, or of a loss in an archive */
    const char *file; /* with KRC_KIND_FILE_MISSING, its path, or NULL; valid until krc_close */
};

/*
 * Gets the next event.  Returns 1, or 0 if there are no more.  Polls raise events, so read them
 * after each krc_poll.  After krc_read, you do not have to read them.
 *
 * krc keeps a limited number of unread events.  Per partition, it keeps two of the types
 * KRC_EVENT_NOTE and KRC_EVENT_CAUGHT_UP (at least 1,024 in total), and at least four of the other
 * types.  A note says how many events were dropped.
 *
 * No commit skips a loss that has not been reported: if there is no function of krc_config_set_log,
 * krc_commit and krc_close print it to standard error.  They and the next poll also print an unread
 * note of KRC_KIND_LIKELY_BUG.
 */
KRC_API int krc_event_next(krc *krc, struct krc_event *event) KRC_MUST_USE;

/* Returns the name of an event type, such as "reset" or "lost". */
KRC_API const char *krc_event_name(enum krc_event_type type);

/* Returns the subject of an event, which is its field `kind`. */
KRC_API enum krc_kind krc_event_kind(const struct krc_event *event);

/* Returns the severity of an event. */
KRC_API enum krc_level krc_event_level(const struct krc_event *event);

/* ---- Configuration -------------------------------------------------------------------------- */

/* Build a configuration if you need a properties file or callbacks.  docs/reference/properties.md
 * lists all properties. */

/* A set of properties and callbacks. */
typedef struct krc_config krc_config;

/* Creates a configuration with the default values.  Returns NULL if there is not enough memory. */
KRC_API krc_config *krc_config_new(void);

/* Frees a configuration. */
KRC_API void krc_config_free(krc_config *config);

/*
 * Sets a property.  A property that is for producers, only tunes librdkafka, or asks for what krc
 * does anyway, is accepted, and krc_open notes that it has no effect.  Setting "config.file" loads
 * that file as krc_config_load does, with the same errors.
 *   - KRC_E_INVALID: the value is not valid, the property does not apply to krc, or it is unknown.
 *     The message then suggests a similar name.
 *   - KRC_E_UNSUPPORTED: krc does not support the property, and ignoring it would be wrong.
 */
KRC_API int krc_config_set(krc_config *config, const char *name, const char *value,
                           krc_error *error) KRC_MUST_USE;

/* Receives the name of a property that krc_config_load has ignored. */
typedef void krc_ignored_fn(void *arg, const char *name);

/*
 * Loads a Java properties file, like the --command-config option of Kafka's tools.  A later file
 * overrides an earlier one, except that it cannot turn automatic commits back on.  krc_config_set
 * overrides any file, whether you call it before or after.
 *
 * It ignores enable.auto.commit=true, the properties that do not apply to krc (such as deserializers
 * and producer settings), and unknown names that do not resemble an important property.  It calls
 * `ignored` for each of them; if `ignored` is NULL, krc_open notes them, except enable.auto.commit.
 * The first krc_poll notes that property, unless you have set it in code.
 * docs/reference/properties.md describes encodings and escapes.
 *
 * After an error, nothing is set.
 *   - KRC_E_NOT_FOUND, KRC_E_IO, KRC_E_TOO_LARGE: the file cannot be read.
 *   - KRC_E_INVALID, KRC_E_UNSUPPORTED: as for krc_config_set.  The message contains the line
 *     number.
 */
KRC_API int krc_config_load(krc_config *config, const char *path, krc_ignored_fn *ignored,
                            void *arg, krc_error *error) KRC_MUST_USE;

/*
 * Adds a path to "log.dirs".  Unlike in that property, the path may contain commas.  A static
 * program may need krc_use_archives to read an archive.
 */
KRC_API int krc_config_add_log_dir(krc_config *config, const char *path,
                                   krc_error *error) KRC_MUST_USE;

/*
 * Opens a consumer of a cluster ("bootstrap.servers") or of log directories ("log.dirs").  It
 * copies the configuration, and does not connect yet.
 *   - KRC_E_INVALID: neither or both of these properties are set, or a directory's name is not a
 *     valid topic name.
 *   - KRC_E_NOT_FOUND, KRC_E_IO: a directory cannot be read.
 *   - KRC_E_AMBIGUOUS: a partition is in two log directories.
 *   - KRC_E_CORRUPT: a checkpoint file is not valid.
 *   - KRC_E_STORE, KRC_E_BUSY: the offset store cannot be opened.
 *   - KRC_E_STATE: the offset store belongs to a replay.
 */
KRC_API int krc_open(krc **krc, const krc_config *config, krc_error *error) KRC_MUST_USE;

/* Returns the value of a property, or NULL if it has no value or does not exist.  For passwords,
 * private keys and "sasl.jaas.config", it returns "[hidden]". */
KRC_API const char *krc_config_get(const krc_config *config, const char *name);

/* ---- Committing ----------------------------------------------------------------------------- */

/*
 * Acknowledge records, and commit their offsets.  Offsets are committed to the group "group.id" in
 * Kafka, or to an offset store, which is the SQLite file "offset.store.file" or your own database.
 */

/*
 * Commits the acknowledged offsets of all partitions.  After krc_read, these include the last
 * record that it returned.  A partition that krc has not started to read has nothing to commit,
 * unless you called krc_seek.  Having nothing to commit is not an error.  With
 * "enable.auto.commit", krc_poll and krc_ack also commit periodically.  To commit a specific
 * offset, use krc_commit_exactly or krc_admin_set_offsets.
 *
 * With an offset store, krc writes the offsets, accounts and resets in one transaction.  If the
 * copy for "commit.to.group" then fails, that only raises a KRC_EVENT_NOTE.
 *
 * Without an offset store, the group gets the offsets and leader epochs, and no accounts are kept.
 * Only offsets that have changed are committed.  krc renews the other offsets of a group, so that
 * Kafka does not expire them; docs/reference/commits.md says when.
 *   - KRC_E_STATE: there is neither an offset store nor a "group.id" in a cluster, or a replay uses
 *     the store.
 *   - KRC_E_MISMATCH: the stored offset is not the one that this handle last read or committed,
 *     because another process commits for the same group, or the offset was reset.  Nothing was
 *     committed; close the handle.
 *   - KRC_E_NO_SPACE, KRC_E_STORE, KRC_E_IO: nothing was committed; try again.
 *   - KRC_E_FENCED: another member of the group owns a partition.
 *   - KRC_E_REFUSED: the coordinator rejects the offsets, for example because the group has active
 *     members.
 *   - KRC_E_TIMEOUT: it is unknown whether the group has accepted the offsets.  It may still accept
 *     them later, even after a newer commit, and would then read some records again.
 */
KRC_API int krc_commit(krc *krc, krc_error *error) KRC_MUST_USE;

/* Receives the result of an asynchronous commit.  After a success, the error's code is KRC_OK. */
typedef void krc_committed_fn(void *arg, const krc_error *error);

/*
 * Commits without waiting for the disk or the group coordinator.  The commit begins immediately, or
 * when the commit in progress has ended.  It covers the records that are finished when it begins.
 * All calls that wait for the same commit share the next one.
 *
 * A later krc_poll, or the application's event loop, calls `done` with KRC_OK or an error of
 * krc_commit.  Calls that wait for earlier commits, such as krc_commit and krc_list_committed, may
 * also call `done`.  If `done` calls krc_close, krc_poll returns KRC_E_STATE, and you must call
 * krc_close again.
 *   - KRC_E_STATE: there is neither an offset store nor a "group.id"; the store is the
 *     application's own database; or the consumer reads log directories and is not a member.  A
 *     member over log directories commits immediately.
 */
KRC_API int krc_commit_async(krc *krc, krc_committed_fn *done, void *arg,
                             krc_error *error) KRC_MUST_USE;

/*
 * Finishes all records of a partition below `next_offset`, so that the next commit stores
 * that offset.  It does not free any batch.  Markers and aborted transactions that directly follow
 * the last acknowledged batch are acknowledged with it.
 *
 * You cannot acknowledge past a pending krc_retry: the call then covers only the records before the
 * retried batch.  In a program that retries, prefer krc_ack_batch, which can tell an old copy of a
 * batch from the new one.
 *
 * An offset inside a released batch is committed, although krc_position counts only whole released
 * batches.  An offset store also needs the number of records before the offset.  krc does not know
 * it if compaction has left gaps in that batch, or after 65,536 released batches without an
 * acknowledgement.  It then commits an earlier offset, and raises a note.
 *   - KRC_E_INVALID: the offset is below what was acknowledged, or beyond what was delivered.
 *   - KRC_E_NOT_FOUND: the partition is not assigned.
 */
KRC_API int krc_ack(krc *krc, const char *topic, int32_t partition, int64_t next_offset,
                    krc_error *error) KRC_MUST_USE;

/*
 * Acknowledges all records below `next_offset`, which must be inside or at the end of a batch that
 * you still hold.  If the topic was recreated or truncated, so that the records are gone, it
 * acknowledges nothing and returns 1.  If a krc_retry has rewound the partition since this batch was
 * delivered, the records that are delivered again stay unfinished.
 */
KRC_API int krc_ack_batch(krc_batch *batch, int64_t next_offset, krc_error *error) KRC_MUST_USE;

/* An offset to commit. */
struct krc_exact_offset {
    const char *topic;
    int32_t partition;
    int64_t offset;       /* the next offset to read */
    const char *metadata; /* may be NULL */
    bool sends_nul; /* also send the metadata's terminating NUL, which confluent-kafka relies on */
};

/*
 * Commits exactly these offsets, even if they are lower than the committed ones.  It does not move
 * a position, and acknowledges nothing.  Until the next seek, other commits only move forward from
 * these offsets.
 *
 * It can fail like krc_commit, and with:
 *   - KRC_E_NOT_FOUND: a partition does not exist; or this member does not own it, and
 *     "commit.manual" is not set.
 *   - KRC_E_INVALID: an offset is negative.
 *   - KRC_E_RECREATED: a topic is gone.  The other offsets are committed.
 */
KRC_API int krc_commit_exactly(krc *krc, const struct krc_exact_offset *offsets, size_t count,
                               krc_error *error) KRC_MUST_USE;

/* A query for krc_list_committed.  You fill in the topic and the partition. */
struct krc_committed_query {
    const char *topic;
    int32_t partition;
    int32_t leader_epoch; /* the committed leader epoch, or -1 if it is unknown */
    int64_t offset;       /* the committed offset, or -1 if nothing is committed */
    const char *metadata; /* valid until the next krc_list_committed or krc_close */
};

/*
 * Looks up the committed offsets of any partitions, in the offset store if there is one, and
 * otherwise in the group.  It waits for commits in progress, including those in open transactions.
 * A partition that does not exist has no offset.  It can fail like krc_load_topics, and with
 * KRC_E_STATE like krc_commit.
 */
KRC_API int krc_list_committed(krc *krc, struct krc_committed_query *queries, size_t count,
                               krc_error *error) KRC_MUST_USE;

/* ---- Seeking and pausing -------------------------------------------------------------------- */

/* Change where, and whether, an assigned partition is read. */

/*
 * Moves a partition to an offset, or to KRC_EARLIEST, KRC_LATEST or KRC_STORED.  Its `until` does
 * not change.  Fetches and resets in progress are discarded, and the account starts again.
 *
 * A seek acknowledges nothing.  krc_commit stores the new position, and waits for the lookup if the
 * position is an end of the log.  A rebalance, a timed commit and krc_leave store it only once a
 * later batch is finished.
 *
 * If you seek past a batch that you still hold, commits stop before that batch until you finish or
 * release it.  All other records below the new position are skipped.  As an exception, a batch that
 * you release while its partition is being revoked is left for the next owner.
 *
 * If an offset store has no offset for the partition yet, a seek to KRC_STORED returns to the
 * offset that "auto.offset.reset" first chose.  With an attached database, it returns to where
 * reading started.
 *   - KRC_E_NOT_FOUND: the partition is not assigned.
 *   - KRC_E_INVALID: the offset is not valid; or it is KRC_STORED, but there is neither an offset
 *     store nor a "group.id" in a cluster.
 */
KRC_API int krc_seek(krc *krc, const char *topic, int32_t partition, int64_t offset,
                     krc_error *error) KRC_MUST_USE;

/*
 * Pauses a partition, so that krc neither fetches nor returns its records.  Records that are
 * already fetched are kept, unless other partitions need the memory.  Returns KRC_E_NOT_FOUND if
 * the partition is not assigned.
 */
KRC_API int krc_pause(krc *krc, const char *topic, int32_t partition) KRC_MUST_USE;

/* Resumes a paused partition.  A revoked partition stays paused.  Returns KRC_E_NOT_FOUND if the
 * partition is not assigned. */
KRC_API int krc_resume(krc *krc, const char *topic, int32_t partition) KRC_MUST_USE;

/*
 * Stops reading a partition.  Its uncommitted offsets can no longer be committed, but its batches
 * stay valid.  A subscription does not assign the partition again, unless its topic is recreated.
 *   - KRC_E_NOT_FOUND: the partition is not assigned.
 *   - KRC_E_STATE: the group has assigned it; use krc_pause instead.
 */
KRC_API int krc_unassign(krc *krc, const char *topic, int32_t partition) KRC_MUST_USE;

/* An assigned partition. */
struct krc_assignment_entry {
    const char *topic; /* valid until krc_close */
    int32_t partition;
    bool is_paused;
    /* It stays assigned until its batches are released and its offset is committed. */
    bool is_revoked;
};

/* Writes up to `capacity` of the assigned partitions to `entries`, and returns their total
 * number. */
KRC_API size_t krc_list_assignment(const krc *krc, struct krc_assignment_entry *entries,
                                   size_t capacity);

/*
 * As `until`, stops before the first record whose timestamp is at or after `ms`, or at the current
 * end if there is no such record.  `ms` must not be negative.  Only records that krc would deliver
 * count, as in krc_offset_for_time.
 *
 * In a cluster, krc follows the partition until such a record arrives, or the local clock passes
 * that time.  If a transaction that is still open then hides older records, krc waits for it up
 * to "window.wait.ms", and otherwise fails with KRC_E_INCOMPLETE (see KRC_PRESENT_END).
 */
#define KRC_UNTIL_TIME(ms) (INT64_MIN + (int64_t)(ms))

/* ---- Consumer groups ------------------------------------------------------------------------ */

/*
 * Handle rebalances, and leave a group.  After krc_join, a member that polls gets these events:
 *   - KRC_EVENT_ASSIGNED: krc reads the partition from now on.
 *   - KRC_EVENT_REVOKED: another member will get the partition, and no more of its records are
 *     delivered.  Release its batches and call krc_poll again, which commits the acknowledged
 *     offsets and gives the partition up.
 *   - KRC_EVENT_FENCED: another member already owns the partition.  Its offsets can no longer be
 *     acknowledged or committed, and the new owner gets the uncommitted records.
 *
 * krc_poll returns 0 as soon as it has raised one of these events, regardless of its timeout.  So
 * you can call krc_seek or krc_pause for an assigned partition before its first batch arrives.
 * A pause from an earlier assignment no longer applies.
 *
 * A member must poll or finish records within "max.poll.interval.ms".  An embedded member must hold
 * no batch, or release one within that time.  A member that was too slow for a batch gets smaller
 * batches afterwards.  If it loses its partition three times at the same record, krc_poll returns
 * KRC_E_TIMEOUT.
 *
 * A member must also send a heartbeat within "session.timeout.ms".  krc sends heartbeats during
 * krc_read, krc_poll, krc_ack, krc_keep_alive and any call that waits, while an embedded member's
 * loop runs, and at all times with "heartbeat.thread".  If the coordinator confirms no heartbeat
 * for "session.timeout.ms", all partitions are fenced.
 */

/*
 * Commits the acknowledged offsets, leaves the group, and waits for the coordinator's response.
 * Afterwards, krc_ended returns true.  A static member ("group.instance.id") can come back for its
 * partitions.  krc_close also leaves the group, but waits at most a second for that, and cannot
 * return an error.
 *
 * This call does not raise KRC_EVENT_REVOKED.  If you need that event, call krc_unsubscribe and
 * poll first.
 *
 * After krc_read, it commits only if krc_read commits by itself.  In that case you may also call it
 * without having joined.  It then ends reading, and commits as krc_stop would, but without the last
 * record.
 *
 * It can fail like krc_commit, and with:
 *   - KRC_E_FENCED: the partitions were lost, so the acknowledged offsets were not committed.
 *   - KRC_E_STATE: no group was joined and krc_read does not commit, or the consumer is embedded.
 */
KRC_API int krc_leave(krc *krc, krc_error *error) KRC_MUST_USE;

/*
 * Stops reading, commits and leaves the group, like krc_stop and krc_leave, but without waiting.  A
 * later krc_poll, or the application's event loop, calls `done` with the result.
 *   - KRC_E_STATE: no group was joined.
 *   - KRC_E_BUSY: the consumer is already leaving.
 */
KRC_API int krc_leave_async(krc *krc, krc_committed_fn *done, void *arg,
                            krc_error *error) KRC_MUST_USE;

/*
 * Sends the heartbeat and the timed commit that are due, without waiting.  Call it about once a
 * second during slow work.  It does not count as a poll, and does not change the assignment.
 *   - KRC_E_FENCED: the partitions are lost, so the work cannot be committed.  The next poll
 *     reports them.
 *   - KRC_E_STATE: the consumer is embedded.
 */
KRC_API int krc_keep_alive(krc *krc, krc_error *error) KRC_MUST_USE;

/*
 * Replaces the topics of krc_join.  Partitions are revoked and assigned as in any rebalance.
 *   - KRC_E_INVALID: the list is empty, or a topic is not valid.  Nothing has changed.
 *   - KRC_E_STATE: the consumer is not a member.
 */
KRC_API int krc_set_topics(krc *krc, const char *const *topics, size_t count,
                           krc_error *error) KRC_MUST_USE;

/*
 * Ends the membership, but keeps the consumer open.  The next poll revokes all partitions, as in a
 * rebalance, and the following polls commit and leave the group; krc_leave does so immediately.
 * You may call krc_join right away, and krc_assign once krc_is_member returns false.  Returns
 * KRC_E_STATE if the consumer is not a member.
 */
KRC_API int krc_unsubscribe(krc *krc, krc_error *error) KRC_MUST_USE;

/*
 * Returns whether the consumer is a member.  It is a member from krc_join until it has left, or has
 * given up its partitions after krc_unsubscribe.
 */
KRC_API bool krc_is_member(const krc *krc);

/*
 * Lists the partitions of the last KRC_EVENT_ASSIGNED, KRC_EVENT_REVOKED or KRC_EVENT_FENCED, like
 * krc_list_assignment.  Use it with "rebalance.sets", which makes a poll raise at most one such
 * event, without a topic and partition.
 *
 * A rebalance first revokes partitions, and ends with an assigned set, which may be empty.  An
 * eager rebalance revokes all partitions, and raises the event even if the member has no
 * partitions.  Other rebalances list only the partitions that move.
 */
KRC_API size_t krc_list_rebalance(const krc *krc, struct krc_assignment_entry *entries,
                                  size_t capacity);

/* What a transactional producer needs to commit offsets for a member. */
struct krc_group_metadata {
    const char *group_id, *member_id;
    const char *group_instance_id; /* NULL unless the member is static */
    int32_t generation_id;         /* with the consumer protocol, the member epoch */
};

/*
 * Gets the member's current metadata.  Call it for each transaction.  The strings are valid until
 * the next call of this function, or krc_close.  From the first call on, krc leaves the offsets to
 * the producer: it no longer renews them, and commits finished records only if you ask, or if you
 * have set "enable.auto.commit" to true.  Before a partition's first record, it still stores a
 * start that "latest" has chosen, or the step over a loss.  The call may wait for such a commit.
 *   - KRC_E_STATE: no group was joined.
 *   - KRC_E_FENCED: the consumer is currently not a member.
 */
KRC_API int krc_group_metadata(krc *krc, struct krc_group_metadata *metadata,
                               krc_error *error) KRC_MUST_USE;

/* ---- Logging and callbacks ------------------------------------------------------------------ */

/*
 * Receive log lines, notes and traces, interrupt long calls, and supply OAuth tokens.  A callback
 * applies to the handles and replays that you open with the configuration afterwards.  Pass NULL to
 * remove it.
 */

/* Receives a log line.  It runs in the thread that uses the handle, and must not call functions of
 * the handle. */
typedef void krc_log_fn(void *arg, enum krc_level level, const char *line);

/*
 * Sets a function that receives a line for each event of a consumer or a replay, except for
 * KRC_EVENT_CAUGHT_UP, and for each error of krc_read or krc_poll, as soon as it occurs.  The events
 * and errors are also reported as usual.
 * Without such a function, some lines go to standard error; see krc_read and krc_event_next.
 */
KRC_API void krc_config_set_log(krc_config *config, krc_log_fn *log, void *arg);

/* Returns the function of krc_config_set_log, or NULL, and writes its argument to `*arg`.  This
 * lets code that is given a configuration write to the application's log. */
KRC_API krc_log_fn *krc_config_get_log(const krc_config *config, void **arg);

/* Receives a note.  It must not call functions of the handle. */
typedef void krc_note_fn(void *arg, const struct krc_event *event);

/*
 * Sets a function that receives the notes (KRC_EVENT_NOTE) about the cluster, the log directories
 * or whole topics.  It gets them immediately, even while a call is waiting, and krc_event_next no
 * longer returns them.  krc_replay has a callback of its own.
 */
KRC_API void krc_config_set_note(krc_config *config, krc_note_fn *note, void *arg);

/*
 * Receives a line of the trace.  It runs in the calling thread, and must not call functions of the
 * handle.  The heartbeat thread never calls it; that thread's lines arrive during the application's
 * next call.  Only replays and the functions of krc-admin.h may call it from other threads, and
 * from several at once.
 */
typedef void krc_trace_fn(void *arg, const char *line);

/*
 * Sets a function that receives the lines that the property "trace" selects
 * (docs/reference/trace.md).  They are safe to print on a terminal.
 */
KRC_API void krc_config_set_trace(krc_config *config, krc_trace_fn *trace, void *arg);

/* Returns true to interrupt the current call. */
typedef bool krc_interrupt_fn(void *arg);

/*
 * Lets the application interrupt long calls.  Calls that wait for a cluster or the offset store,
 * read a log, or list log directories call `interrupt` several times a second.  They do so in the
 * calling thread, except that krc_commit_async uses another thread, and a replay with several
 * `jobs` uses any thread, one at a time.
 *
 * Once `interrupt` returns true:
 *   - Such a call returns KRC_E_INTERRUPTED, and may be repeated.
 *   - krc_commit and krc_leave wait up to three more seconds per response.  If they then return
 *     KRC_E_INTERRUPTED, it is unknown whether the offsets were committed.
 *   - A wait for an offset store that another process has locked ends after a second, with
 *     KRC_E_BUSY.
 *   - krc_poll returns a batch if one is ready, and otherwise KRC_E_INTERRUPTED.  No partition has
 *     failed.
 *   - krc_replay ends as if its `stop` had returned true.
 */
KRC_API void krc_config_set_interrupt(krc_config *config, krc_interrupt_fn *interrupt, void *arg);

/*
 * Supplies an OAuth token.  It writes the token to `text`, with a terminating NUL, and returns
 * true.  Unless the token is a JWT, it also sets `*expires_ms`; krc asks again before that time.
 * If it cannot get a token, it writes the reason to `text` and returns false; krc reports the
 * reason, and asks again later.
 *
 * It runs in one of krc's threads.  It may block, but krc_close waits for it.
 */
typedef bool krc_token_fn(void *arg, char *text, size_t size, int64_t *expires_ms);

/*
 * Sets a function that supplies the tokens if "sasl.mechanism" is OAUTHBEARER.  It replaces a token
 * URL or command.
 */
KRC_API void krc_config_set_token(krc_config *config, krc_token_fn *token, void *arg);

/* ---- Positions and checkpoints -------------------------------------------------------------- */

/* Get a partition's position and lag, and store the position in any database. */

/* The offsets of an assigned partition. */
struct krc_position {
    int64_t position;           /* the next offset to read */
    int64_t acknowledged;       /* all offsets below this one are acknowledged */
    int64_t committed;          /* the committed offset, -1 if there is none, or KRC_NOT_ASKED */
    int64_t last_stable_offset; /* -1 if unknown */
    int64_t high_watermark;     /* -1 if unknown */
    int64_t log_end_offset;     /* -1 if unknown, and always in a cluster */
    int64_t lag;                /* the offsets from `position` to the visible end; -1 if unknown */
    int32_t leader_epoch;       /* the epoch of the batch before `acknowledged`, or -1 */
    int64_t undecided;          /* offsets in open transactions before the requested end */
    struct krc_account read;    /* the account of [start, position) */
    struct krc_account account; /* the account of [start, acknowledged) */
};

/*
 * The value of `committed` before krc has looked up the committed offset.  krc asks a cluster's
 * group only for a partition that starts at KRC_STORED, and reads an offset store once it knows the
 * cluster.  Both happen during a poll.
 */
enum { KRC_NOT_ASKED = -4 };

/* Gets the offsets of a partition, without asking a broker.  Returns KRC_E_NOT_FOUND if the
 * partition is not assigned. */
KRC_API int krc_position(const krc *krc, const char *topic, int32_t partition,
                         struct krc_position *position) KRC_MUST_USE;

/*
 * Finds the next offset to read.  After a start or a seek at KRC_EARLIEST, KRC_LATEST or
 * KRC_STORED, krc_position may still report -1.  This function then looks the offset up, even for a
 * paused partition.
 *
 * It can fail like krc_load_topics.  KRC_E_NOT_FOUND also means that the partition is not assigned,
 * or that nothing is committed and "auto.offset.reset" is none.
 */
KRC_API int krc_locate(krc *krc, const char *topic, int32_t partition, int64_t *position,
                       krc_error *error) KRC_MUST_USE;

/* A partition's position as a value.  Store it in any database, in the same transaction as the
 * records before it.  docs/reference/services.md says how the members of a group do this, and which
 * three fields of the text a program may read. */
struct krc_checkpoint {
    int64_t next_offset;
    char text[1024]; /* printable ASCII; store it unchanged, and every later krc reads it */
};

/*
 * Gets the checkpoint after all records that you have received from a partition, whether or not
 * they are finished.  The checkpoint also skips the markers and aborted records that krc has
 * fetched after these records, and offsets that an event reports as lost.  If the position is not
 * known yet, the call looks it up, and can fail like krc_locate.  It commits and acknowledges
 * nothing.
 */
KRC_API int krc_checkpoint(krc *krc, const char *topic, int32_t partition,
                           struct krc_checkpoint *checkpoint, krc_error *error) KRC_MUST_USE;

/* Like krc_checkpoint, but stops before a batch that you still hold and have not saved yet.  It
 * uses the batch's handle. */
KRC_API int krc_checkpoint_before(const krc_batch *batch, struct krc_checkpoint *checkpoint,
                                  krc_error *error) KRC_MUST_USE;

/*
 * Seeks to a checkpoint, without waiting.  Polls then check it like an offset from an offset store:
 * deleted records, a truncated log and a recreated topic raise events, and "auto.offset.reset"
 * decides where reading continues.  If the text is empty, the call is the same as krc_seek.  If you
 * have changed `next_offset`, the leader epochs are ignored, but the ids are still checked.
 *
 * It can fail like krc_seek, and with:
 *   - KRC_E_MISMATCH: the checkpoint is from another cluster (see "offset.store.moved.cluster").
 *     If the cluster's id is not known yet, krc_poll returns this error instead.
 *   - KRC_E_INVALID: the text is damaged.
 *   - KRC_E_UNSUPPORTED: a newer version of krc has written the checkpoint.
 */
KRC_API int krc_seek_checkpoint(krc *krc, const char *topic, int32_t partition,
                                const struct krc_checkpoint *checkpoint,
                                krc_error *error) KRC_MUST_USE;

/* ---- Offsets in SQLite ---------------------------------------------------------------------- */

/* Commit offsets and results in one transaction of your own SQLite database. */

struct sqlite3;

/*
 * Keeps the committed offsets in the application's own SQLite database, instead of in
 * "offset.store.file".  krc_commit writes them through this connection, inside its open
 * transaction, so that results and offsets are committed together:
 *
 *     sqlite3_exec(db, "BEGIN IMMEDIATE", ...);
 *     // Insert the records from krc_read, or from krc_poll with krc_done.
 *     krc_commit(krc, &error);
 *     sqlite3_exec(db, "COMMIT", ...);
 *
 * If no transaction is open, krc_commit uses its own.  If krc_commit fails inside a transaction, it
 * has changed nothing.  The transaction can then continue, unless SQLite has rolled it back, for
 * example because the disk is full (see sqlite3_get_autocommit).
 *
 * Call krc_rollback after each ROLLBACK.  If krc_poll cannot read the database, for example because
 * it is locked, it returns that error, and later polls try again.
 *
 * SQLite rolls back a whole transaction by itself after some errors, such as ON CONFLICT ROLLBACK.
 * If you had read uncommitted records by then, commits return KRC_E_STATE until you call
 * krc_rollback.  To notice such errors, this function sets the connection's sqlite3_rollback_hook,
 * and closing the connection's last handle removes any such hook.  If you set your own hook after
 * attaching, krc no longer notices them.
 *
 * With "commit.to.group", the group gets only offsets that the database has committed, and krc
 * never waits for a broker inside a transaction.
 *
 * Keep your results in the main database.  In WAL mode, SQLite commits each attached file
 * separately, so a crash can separate such a file from the offsets.  A commit returns KRC_E_STATE if
 * it detects this mistake, which it cannot if the transaction also locks the main database.
 *
 * Missing tables are created in a separate transaction; docs/reference/store.md describes them.
 * `db` must belong to the SQLite library that krc is linked to.  Its settings apply, such as the
 * busy timeout, `synchronous` and `trusted_schema`.  Several handles in one thread may share `db`.
 * Close them before you close `db`.
 *   - KRC_E_STATE: the handle already has an offset store, stages offsets or has an assigned
 *     partition; a transaction is open; or `db` had a rollback hook, which is gone now.
 *   - KRC_E_STORE: other tables have the names of krc's tables, one of krc's tables is missing, a
 *     newer krc created them, or `db` is the file of an offset store.
 *   - KRC_E_BUSY: `db` stays locked for longer than its busy timeout.
 *   - KRC_E_IO, KRC_E_NO_SPACE: `db` cannot be read or written.
 *   - KRC_E_UNSUPPORTED: `db` belongs to another copy of SQLite.  krc cannot detect this if the
 *     process also uses the copy that krc is linked to.
 */
KRC_API int krc_store_sqlite_attach(krc *krc, struct sqlite3 *db, krc_error *error) KRC_MUST_USE;

/*
 * Makes the consumer redeliver all records that the attached database has not committed.  Call it
 * after a ROLLBACK, and after SQLite has rolled back by itself:
 *
 *     if (!sqlite3_get_autocommit(db))
 *         sqlite3_exec(db, "ROLLBACK", ...);
 *     krc_rollback(krc, &error);
 *
 * Each partition returns to its last durable commit since its assignment or its last seek.  If
 * there is no such commit, it returns to the offset of that assignment or seek.  Pauses and `until`
 * do not change, and partitions that have ended or failed are read again.  A loss whose row was
 * rolled back is reported and recorded again.
 *
 * A seek is undone, together with all later seeks, if you finished records below its target and
 * that work is not durable.  Every other seek stays in effect.  The next poll warns about an undone
 * seek, and about a seek that skips delivered but unfinished records.  To skip a record
 * permanently, finish it without saving it.
 *
 * Release the batches that you still hold, and do not save their records.  For these batches,
 * krc_done and krc_retry only free the batch, and krc_ack_batch returns 1 and acknowledges nothing.
 *
 * The call does not read the database, so it works while the database is locked, and may be
 * repeated.  Returns KRC_E_STATE if no database is attached, or a transaction is open.
 */
KRC_API int krc_rollback(krc *krc, krc_error *error) KRC_MUST_USE;

/* ---- Topics, brokers and offsets ------------------------------------------------------------ */

/* Look up metadata, the start and end of a log, and the offset for a timestamp. */

/*
 * Requests the metadata of these topics, or of all topics if `count` is 0, and waits up to
 * "default.api.timeout.ms".  krc_source_partition then lists their partitions.  Log directories do
 * not need this call.
 *   - KRC_E_NOT_FOUND: the cluster has no such topic.
 *   - KRC_E_INVALID: a topic name is not valid.
 *   - KRC_E_REFUSED: the client is not authorized.
 *   - KRC_E_TIMEOUT: no response has arrived.
 *   - KRC_E_IO: no broker can be reached.  The message gives the reason for each broker.
 *   - KRC_E_STATE: the consumer is embedded, and cannot wait.
 */
KRC_API int krc_load_topics(krc *krc, const char *const *topics, size_t count,
                            krc_error *error) KRC_MUST_USE;

/* Replaces a consumer's "default.api.timeout.ms", and returns the previous value.  That does not change
 * when a run with an end gives up on its cluster. */
KRC_API int krc_swap_timeout(krc *krc, int timeout_ms);

/* A partition of a cluster or a log directory.  `is_internal` and the fields after it are set only
 * for a cluster, and are valid until the next call that waits or polls. */
struct krc_partition {
    const char *topic; /* valid until krc_close */
    int32_t partition;
    struct krc_uuid topic_id;
    const char *path;       /* its log directory, or NULL in a cluster */
    int64_t high_watermark; /* as checkpointed in a log directory; otherwise -1 */
    bool is_internal;
    int32_t leader;                              /* the leader's broker id, or -1 */
    int32_t leader_epoch;                        /* -1 if unknown */
    const int32_t *replicas, *in_sync, *offline; /* broker ids, with the preferred leader first */
    int32_t replica_count, in_sync_count, offline_count;
    const int32_t *eligible; /* the eligible leader replicas, after krc_load_eligible_leaders */
    int32_t eligible_count;  /* -1 if unknown */
};

/* Describes the i-th partition, in the order of topic and number.  Returns false if there are no
 * more. */
KRC_API bool krc_source_partition(const krc *krc, size_t i, struct krc_partition *partition);

/* Returns whether a partition is selected. */
typedef bool krc_wants_fn(void *arg, const char *topic, int32_t partition);

/* A broker.  Its strings are valid until the next call that waits or polls. */
struct krc_broker {
    int32_t id;
    const char *host;
    int32_t port;
    const char *rack; /* NULL if the broker has no rack */
};

/* Describes the i-th known broker of the cluster.  Returns false if there are no more. */
KRC_API bool krc_source_broker(const krc *krc, size_t i, struct krc_broker *broker);

/* Returns the cluster id, or "" while it is unknown. */
KRC_API const char *krc_cluster_name(const krc *krc);

/* The offset that a query asks for. */
enum krc_offset_kind {
    KRC_LOG_START_OFFSET,
    KRC_LAST_STABLE_OFFSET, /* where read_committed ends */
    KRC_HIGH_WATERMARK,     /* in a log directory, the checkpointed value */
    KRC_LOG_END_OFFSET,     /* only in log directories, because clusters do not report it */
    KRC_OFFSET_FOR_TIME,    /* the offset for `timestamp_ms`, as in krc_offset_for_time */
    /* the first record with the largest timestamp (Kafka 3.0 and later) */
    KRC_MAX_TIMESTAMP_OFFSET,
    /* where the local log begins; earlier records are in tiered storage (Kafka 3.5 and later) */
    KRC_EARLIEST_LOCAL_OFFSET,
    /* the last record in tiered storage; only in a cluster (Kafka 3.9 and later) */
    KRC_LATEST_TIERED_OFFSET,
};

/* A query for krc_list_offsets, and its result. */
struct krc_offset_query {
    const char *topic;
    int32_t partition;
    enum krc_offset_kind kind;
    int64_t timestamp_ms;
    int64_t offset; /* the result, or -1 if there is no such offset */
    /* The error of this query.  KRC_E_TIMEOUT means that only other queries got a response in
     * time, and KRC_E_UNSUPPORTED that the broker is too old for this kind. */
    krc_error error;
};

/*
 * Looks up the offsets of all queries.  For a cluster, call krc_load_topics first; the lookup waits
 * up to "default.api.timeout.ms".  It returns only the errors that concern all queries, which are
 * those of krc_load_topics.
 */
KRC_API int krc_list_offsets(krc *krc, struct krc_offset_query *queries, size_t count,
                             krc_error *error) KRC_MUST_USE;

/* The offsets at the start and the end of a log. */
struct krc_log_offsets {
    int64_t log_start_offset;
    int64_t last_stable_offset; /* where read_committed ends */
    int64_t high_watermark;     /* in a log directory, the checkpointed value, or -1 */
    int64_t log_end_offset;
};

/*
 * Looks up where a partition's log starts and ends.  In a log directory, it reads the batch headers
 * of the whole log to find the last stable offset.  In a cluster, the log end offset is -1, and the
 * call can fail like krc_list_offsets.
 *   - KRC_E_NOT_FOUND: the partition does not exist.
 *   - KRC_E_CORRUPT, KRC_E_IO: the log cannot be read.
 */
KRC_API int krc_log_offsets(krc *krc, const char *topic, int32_t partition,
                            struct krc_log_offsets *offsets, krc_error *error) KRC_MUST_USE;

/*
 * Finds the offset for a timestamp.  If you start reading at this offset, the first record that krc
 * delivers is the first one with a timestamp at or after `timestamp_ms`.  If there is no such
 * record, the result is the end that is visible at the isolation level.  Markers do not count, and
 * with read_committed, neither do aborted records.  It can fail like krc_log_offsets.
 *
 * Kafka's own lookup does count markers and aborted records, so krc checks Kafka's result by
 * reading forward from it.  The search stops at lost offsets.  Without permission to read the
 * topic, krc returns Kafka's result unchecked.  A note reports each of these cases, and also a long
 * search.
 */
KRC_API int krc_offset_for_time(krc *krc, const char *topic, int32_t partition,
                                int64_t timestamp_ms, int64_t *offset,
                                krc_error *error) KRC_MUST_USE;

/* ---- Metrics -------------------------------------------------------------------------------- */

/* Read counters and gauges, such as the lag, or export them for Prometheus.
 * docs/reference/metrics.md lists the metrics. */

/*
 * The metrics of partitions, connections, groups, commits and outputs.  Any thread may read them at
 * any time, even while a consumer or a replay is blocked, or after it has ended.  Reading never
 * makes a consumer or a replay wait, so two values may be from different moments.
 */
typedef struct krc_stats krc_stats;

/* Creates an empty set of metrics.  Returns NULL if there is not enough memory. */
KRC_API krc_stats *krc_stats_new(void);

/* Frees a set of metrics. */
KRC_API void krc_stats_free(krc_stats *stats);

/*
 * Makes the consumers and replays that you open with this configuration afterwards record their
 * metrics in `stats`, which must outlive them.  With NULL, nothing is counted.  Readers of
 * different partitions may share one krc_stats.
 */
KRC_API void krc_config_set_stats(krc_config *config, krc_stats *stats);

/* The text formats of krc_stats_text. */
enum krc_stats_format { KRC_STATS_PROMETHEUS, KRC_STATS_OPENMETRICS };

/*
 * Writes all samples as text.  Like snprintf, it returns the full length; if that is `size` or
 * more, call it again with a larger buffer.  Unless `reader` is NULL, each sample gets a label
 * "reader" with this value, which may be up to 255 bytes long.
 */
KRC_API size_t krc_stats_text(const krc_stats *stats, enum krc_stats_format format,
                              const char *reader, char *text, size_t size);

/* The current value of a metric. */
struct krc_sample {
    const char *name;  /* the name of its metric */
    const char *topic; /* NULL for a total; valid until krc_stats_free */
    int32_t partition; /* -1 for a total */
    double value;
};

/*
 * Writes up to `capacity` samples, and returns their total number.  If the total is larger, call it
 * again with a larger array.  An unknown value has no sample.
 */
KRC_API size_t krc_stats_read(const krc_stats *stats, struct krc_sample *samples, size_t capacity);

/* ---- Event loops ---------------------------------------------------------------------------- */

/* Run a consumer in epoll, GLib, asyncio or libuv. */

/*
 * Returns a file descriptor with which any event loop can wait for a consumer.
 *
 * Call krc_poll with a timeout of 0 until it returns 0, and then call this function.  Poll again
 * when the descriptor becomes readable, after `*timeout_ms` (-1 means no timeout), or after any
 * call that changes the consumer.
 *
 * The descriptor stays the same until krc_close.  Do not read or close it.  For log directories and
 * embedded consumers, there is nothing to wait for, so the function returns -1 and a timeout of 0.
 */
KRC_API int krc_descriptor(krc *krc, int *timeout_ms);

/* The callbacks of an embedded consumer.  The loop calls them one at a time.  Any of them may be
 * NULL. */
struct krc_callbacks {
    void *arg;
    /* A batch, to be released with krc_release, now or later.  While unreleased batches fill
     * "buffered.max.bytes", krc fetches nothing.  Each batch keeps its whole response in memory,
     * which may take a third of that limit unless "fetch.max.bytes" is set. */
    void (*batch)(void *arg, krc *krc, krc_batch *batch);
    void (*event)(void *arg, krc *krc, const struct krc_event *event);
    /* An error as krc_poll returns it, usually of one partition. */
    void (*failed)(void *arg, krc *krc, const krc_error *error);
    /* All assigned partitions have reached their ends or failed, or krc_stop was called. */
    void (*ended)(void *arg, krc *krc);
};

struct uv_loop_s;

/*
 * Opens a consumer of a cluster in the application's own libuv loop (`uv_loop_t` is a struct
 * uv_loop_s).  Use the consumer only in the loop's thread, which includes the callbacks.  Do not
 * call krc_poll, or functions that wait: krc_load_topics, krc_list_offsets, krc_log_offsets and
 * krc_offset_for_time.
 *
 * A krc_close in a callback takes effect after the callback returns.  Run the loop until it ends by
 * itself, even if krc_open_embedded has failed.  The loop closes the sockets, and gives a member up
 * to a second to leave its group.  With "commit.to.group", it allows five seconds to send the last
 * offsets.
 *
 * krc_commit, krc_assign with KRC_STORED, krc_unassign and krc_close wait for a krc_commit_async to
 * an offset store.  krc_close abandons an asynchronous commit to a group, so call it from `done`.
 * After a krc_pause in `event`, one batch that was already read may still arrive.
 *
 * It can fail like krc_open, and returns KRC_E_INVALID for log directories.
 */
KRC_API int krc_open_embedded(krc **krc, const krc_config *config, struct uv_loop_s *loop,
                              const struct krc_callbacks *callbacks, krc_error *error) KRC_MUST_USE;

/* ---- Decoding ------------------------------------------------------------------------------- */

/* Turn Avro, Protobuf and JSON keys and values into JSON text.  libkrc-core does not include
 * this. */

/*
 * A decoder.  It follows "decode.key", "decode.value" and the properties of the schema registry
 * (docs/reference/decoding.md).  Only one thread may use it at a time.  Its notes go to the
 * function of krc_config_set_note.
 */
typedef struct krc_decoder krc_decoder;

/* Creates a decoder.  It copies the configuration, and does not need an open consumer. */
KRC_API int krc_decoder_new(krc_decoder **decoder, const krc_config *config,
                            krc_error *error) KRC_MUST_USE;

/* Frees a decoder. */
KRC_API void krc_decoder_free(krc_decoder *decoder);

/*
 * Decodes a record's value.  Only the topic and the partition of `info` are used.  `*json` is NULL
 * for a null value, and after an error.  The text belongs to the decoder, and is valid until you
 * call the same function again.
 *
 * KRC_E_CORRUPT means that the record is bad, unless krc_error_kind returns
 * KRC_KIND_UNUSABLE_SCHEMA.  In that case every record of the schema fails, even a valid one, so
 * stop instead of skipping the record.  After any other error, the record may also be valid, and a
 * later call tries again:
 *   - KRC_E_TIMEOUT: the registry is down.
 *   - KRC_E_REFUSED: the registry rejects the credentials or the request.
 *   - KRC_E_NOT_FOUND: the registry does not know the record's schema.
 *   - KRC_E_INTERRUPTED: see krc_config_set_interrupt.
 *
 * If a schema is new and the registry is down, the call retries for "default.api.timeout.ms".  With
 * "group.id", it returns in time for a member's next poll: within half of "max.poll.interval.ms",
 * and without "heartbeat.thread" also within half of "session.timeout.ms".
 */
KRC_API int krc_decode_value(krc_decoder *decoder, const struct krc_batch_info *info,
                             const struct krc_record *record, const char **json,
                             krc_error *error) KRC_MUST_USE;

/* Like krc_decode_value, for the record's key. */
KRC_API int krc_decode_key(krc_decoder *decoder, const struct krc_batch_info *info,
                           const struct krc_record *record, const char **json,
                           krc_error *error) KRC_MUST_USE;

/* ---- Replays -------------------------------------------------------------------------------- */

/*
 * Write each record exactly once to files, a bucket or a SQLite table.  libkrc-core does not
 * include this.
 *
 * If krc_replay is stopped at any time and called again with the same options, the output is byte
 * for byte the same as that of a single call.  With `follow` or `join`, it contains the same
 * records.  However, the clock then decides when commits end compressed frames, and therefore where
 * compressed files reach `rotate_bytes`.
 */

/* The format of a replay's files. */
enum krc_replay_format {
    KRC_REPLAY_JSONL,   /* one JSON object per line */
    KRC_REPLAY_RAW,     /* values, each followed by a delimiter */
    KRC_REPLAY_SEGMENT, /* log segments: whole batches, without aborted ones */
    KRC_REPLAY_PARQUET, /* each commit ends a file, which appears complete or not at all */
};

/* The compression of a replay's files. */
enum krc_replay_compression {
    KRC_REPLAY_PLAIN, /* the format's default: zstd for Parquet, otherwise none */
    KRC_REPLAY_GZIP,
    KRC_REPLAY_ZSTD,
    KRC_REPLAY_LZ4, /* only for Parquet */
    KRC_REPLAY_UNCOMPRESSED,
};

/* The kinds of starts of a range. */
enum krc_start_kind {
    /* A replay continues its output, and starts a new one as KRC_STORED does without an offset. */
    KRC_START_DEFAULT,
    KRC_START_EARLIEST,   /* the log start offset */
    KRC_START_LATEST,     /* the end that is visible at the isolation level */
    KRC_START_OFFSET,     /* the offset `start` */
    KRC_START_BEFORE_END, /* `start` offsets before that end */
    KRC_START_LAST_RECORDS, /* `start` records before that end; markers and aborted ones do not count */
    KRC_START_TIME,         /* the first record at or after `start`, in milliseconds since 1970 */
};

/* Where each partition of some topics starts and ends. */
struct krc_replay_range {
    enum krc_start_kind start_kind;
    int64_t start; /* a number that is not negative, if the kind needs one */
    int64_t until; /* as in struct krc_replay_partition */
    /* The time in `start`, or in `until`, was computed from the current time, such as "an hour ago".
     * The next call will have another time, which then does not contradict the output. */
    bool is_start_relative, is_until_relative;
};

/* A partition to replay, and its range. */
struct krc_replay_partition {
    const char *topic;
    int32_t partition;
    /* As in krc_assign.  An output that has the partition continues at its own position, and refuses
     * a start that contradicts it. */
    int64_t start;
    int64_t until; /* as in krc_assign; KRC_NO_END means the current end, unless `follow` is set */
};

/* The progress of the current call. */
struct krc_replay_progress {
    int64_t records;
    int64_t bytes;         /* the size of the batches that were read */
    int64_t offsets;       /* the number of offsets that were read */
    int64_t total_offsets; /* the number of offsets in the logs that were opened so far */
};

/* The result of a partition, which is reported when the partition ends or the group revokes it. */
struct krc_replay_result {
    const char *topic;
    int32_t partition;
    int32_t history;
    /* Covers all calls that wrote to this output since `history` began. */
    struct krc_account account;
    int64_t undecided;
    int64_t filtered;       /* how many of the delivered records "record.filter" has left out */
    bool was_loss_reported; /* an earlier call has already reported the account's losses */
    /* may grow */
};

/* As a number of jobs, this lets krc choose up to 16 threads, from the number of partitions and from the
 * processors and memory that the process may use, also in a container.  A replay that follows its topics,
 * or whose other options need a single job, gets one thread. */
#define KRC_AUTO_JOBS (-1)

/* The options of krc_replay.  Each callback may be NULL.  Callbacks are called one at a time, and
 * with several `jobs` from any thread. */
typedef struct krc_replay_options {
    const char *to; /* a directory, created if missing; "sqlite:FILE"; or "s3://BUCKET/PREFIX" */
    enum krc_replay_format format;
    enum krc_replay_compression compression;
    /* 1 to 9 for gzip, or 1 to 19 for zstd; 0 means 1, the fastest.  It may differ from the level
     * of earlier calls. */
    int compression_level;
    bool base64; /* for JSON lines, write all byte strings in base64 */
    /* For raw values, up to 32 bytes that follow each value.  If `data` is NULL, it is a
     * newline. */
    struct krc_bytes delimiter;
    int64_t rotate_bytes; /* start a new file at this size; 0 means never */
    int rotate_hours;     /* "rotate.interval.ms" in hours; with 0, that property decides */
    /* The number of threads, or KRC_AUTO_JOBS; 0 means 1.  SQLite takes only one.  Threads without a
     * partition decompress and compress for the others.  The output does not depend on it. */
    int jobs;
    /* End when the output of all partitions contains this many records; 0 means no limit.  It
     * requires a single job.  Segments end before a batch that would exceed the limit. */
    int64_t max_records;
    /* Continue in new files if the log was truncated below what was written, or the topic was
     * recreated.  Otherwise, both are errors. */
    bool new_history;
    /* In a cluster, wait for new records until `stop` returns true.  Commit after a second without
     * data, and within "commit.max.delay.ms". */
    bool follow;
    /* With `follow`, the `until` of partitions that are created later; 0 means no end.  With a
     * KRC_UNTIL_TIME, the replay ends. */
    int64_t follow_until;
    const struct krc_replay_partition *partitions;
    size_t partition_count;
    bool join; /* read the partitions that the group "group.id" assigns, instead of `partitions` */
    /* Only publish what is already committed.  This needs no source, except for a member's own
     * output. */
    bool recover;
    const char *const *topics; /* for `join` and krc_replay_topics, the topics as in krc_join */
    size_t topic_count;
    /* Called several times a second; return true to end the replay.  With `follow`, everything
     * that was read is committed first.  Otherwise, the next call continues at the last commit. */
    bool (*stop)(void *arg);
    /* With `follow` and without `join`, decides whether to read a partition that is not in
     * `partitions`. */
    bool (*wants)(void *arg, const struct krc_partition *partition);
    void *arg; /* the first argument of each callback */
    void (*progress)(void *arg, const struct krc_replay_progress *progress);
    void (*event)(void *arg, const struct krc_event *event);
    void (*result)(void *arg, const struct krc_replay_result *result);
    void (*failure)(void *arg, const krc_error *error); /* called for each partition that fails */
} krc_replay_options;

/*
 * Runs a replay.  The offsets are stored in "offset.store.file", in krc.db in the output directory,
 * or in the SQLite output itself.  If a partition fails, the other partitions continue, and the
 * call returns the first error.
 *
 * docs/reference/archive.md describes the files, and says when they are finished.
 *
 * With `join`, several replays share the topics as members of a group, and each has its own output.
 * The group's committed offset decides which output counts.  krc flushes the output, stores it as
 * pending, and commits to the group.  It then confirms the output, or truncates it if the group
 * rejects the commit.  After a crash, the next call, even with `recover`, asks the group whether
 * the commit succeeded.  So each record is in exactly one output.
 *
 * Each time a partition is assigned to a member, it gets a new file with its first offset in the
 * name.  Reading starts at the group's committed offset, or according to "auto.offset.reset".  If a
 * partition cannot be read, the member leaves the group.  `join` does not support
 * "offset.store.file", or brokers before Kafka 2.5.  Members that write to a bucket share one
 * output, which decides instead of the group; only such members can write segments.
 *   - KRC_E_BUSY: another process is writing to this output.  The message names it.
 *   - KRC_E_MISMATCH: the output was created with different options or from another cluster, or
 *     does not match its offset store or, with `join`, the group's commits.
 *   - KRC_E_TRUNCATED, KRC_E_RECREATED: see `new_history`.
 *   - KRC_E_NO_SPACE: the disk is full.  Nothing is lost, so call again when there is space.
 *   - KRC_E_CORRUPT: a batch is corrupt, or the output is shorter than what was committed.
 *   - KRC_E_INCOMPLETE: all else is written and committed, but records are left out, as described for
 *     KRC_PRESENT_END.  Or this call has written a key or value that it could not decode in full, or
 *     a raw value that contains the delimiter.  The next call continues after those records.
 *   - KRC_E_INVALID: the options conflict, or a topic name is not valid.
 */
KRC_API int krc_replay(const krc_config *config, const krc_replay_options *options,
                       krc_error *error) KRC_MUST_USE;

/*
 * Runs a replay of `topics`, as the command does.  It finds their partitions and looks up their
 * starts, so it ignores `partitions` and `follow_until`.  With `follow`, it also reads the partitions
 * and matching topics that are created later, unless `wants` refuses them.
 *
 * If `range` is NULL, as it must be with `join`, the replay continues its output up to the current
 * end.  If a cluster lacks or denies one of several named topics, the call replays the others, and
 * returns KRC_E_INCOMPLETE.  It has the errors of krc_replay, and these:
 *   - KRC_E_NOT_FOUND: there is nothing to read, or, without `follow`, a pattern matches no topic.
 *   - KRC_E_MISMATCH: the range contradicts the output.
 *   - KRC_E_INVALID: the range ends before it starts.
 */
KRC_API int krc_replay_topics(const krc_config *config, const krc_replay_options *options,
                              const struct krc_replay_range *range, krc_error *error) KRC_MUST_USE;

/* ---- Findings ------------------------------------------------------------------------------- */

/*
 * Find out whether anything is missing, as the command does for its exit status.  Replays and the
 * functions of krc-admin.h add findings to their configuration's list.
 *
 *     krc_config_set_findings(config, findings);
 *     if (krc_replay(config, &options, &error) < 0 &&
 *         error.code != KRC_E_INCOMPLETE)
 *         fail(error.message);
 *     for (size_t i = 0; (finding = krc_finding_at(findings, i)) != NULL; i++)
 *         show(finding->name, finding->message);
 *     return krc_findings_verdict(findings, false);
 */

/* A list of findings, which any thread may use.  It keeps the first 10,000 findings of each kind,
 * and counts all of them. */
typedef struct krc_findings krc_findings;

/* Creates an empty list.  Returns NULL if there is not enough memory. */
KRC_API krc_findings *krc_findings_new(void);

/* Frees a list and its findings. */
KRC_API void krc_findings_free(krc_findings *findings);

/*
 * Makes replays and the functions of krc-admin.h add their findings to this list; NULL turns that
 * off.  The list must outlive everything that is opened with the configuration.  Unless
 * krc_config_set_note has set a function, the list also gets the notes.
 */
KRC_API void krc_config_set_findings(krc_config *config, krc_findings *findings);

/* The outcome of a job.  The values are the command's exit statuses. */
enum krc_outcome { KRC_OUTCOME_COMPLETE = 0, KRC_OUTCOME_FAILED = 1, KRC_OUTCOME_INCOMPLETE = 3 };

/* Returns the outcome of the whole job, which the worst finding decides.  With `is_strict`, an
 * unproven result counts as incomplete. */
KRC_API enum krc_outcome krc_findings_verdict(const krc_findings *findings, bool is_strict);

/* The severity of a finding. */
enum krc_finding_severity {
    KRC_FINDING_NOTE,
    KRC_FINDING_WARNING,    /* nothing is missing */
    KRC_FINDING_UNPROVEN,   /* krc cannot tell */
    KRC_FINDING_INCOMPLETE, /* there is evidence that something is missing or wrong */
    KRC_FINDING_FAILED,     /* the job was not done */
};

/* A finding, which belongs to the library.  A field that does not apply is NULL or -1.  Later
 * versions may add fields. */
struct krc_finding {
    const char *name; /* its kind, such as "file-missing"; see docs/reference/findings.md */
    enum krc_finding_severity severity;
    const char *message;
    const char *topic;
    int32_t partition;
    int64_t from, to; /* the offsets [from, to); for an event, see enum krc_event_type */
    const char *file, *group;
    const struct krc_event *event; /* the event that caused it, if any; set only for a listener */
    const krc_error *error;        /* the error that caused it, if any; set only for a listener */
    int kind; /* the index for krc_finding_kind_at; it may differ between versions */
    /* may grow */
};

/*
 * Returns the i-th finding that the list has kept, or NULL if there are no more.  It is valid until
 * the list is freed.
 */
KRC_API const struct krc_finding *krc_finding_at(const krc_findings *findings, size_t i);

/* Returns how many findings of a kind were added, or -1 if there is no such kind. */
KRC_API int64_t krc_findings_count_of(const krc_findings *findings, const char *name);

/* ---- Version -------------------------------------------------------------------------------- */

/* Check the versions of the header and the library. */

/* The version of this header. */
#define KRC_VERSION "1.0.0"

/* Returns the version of the library, with the optional parts that it was built with, such as
 * "1.0.0 (ISA-L, no libcurl, Kerberos)". */
KRC_API const char *krc_version(void);

/* ---- Static linking ------------------------------------------------------------------------- */

/*
 * Choose the optional code that a program with libkrc.a contains.  Call these functions once,
 * before krc_open.  The shared library does not need them.
 *
 * A program that reads no archives is smaller if one of its files defines KRC_WITHOUT_ARCHIVES
 * before it includes this header.
 */

/* Adds IAM authentication for Amazon MSK. */
KRC_API void krc_use_aws(void);

/* Adds the property "work.between.polls". */
KRC_API void krc_use_work_between_polls(void);

/*
 * Adds the reading of archives through "log.dirs".  The flags from pkg-config and CMake add this
 * code anyway, unless you define KRC_WITHOUT_ARCHIVES.  A call of krc_replay or
 * krc_admin_open also adds it.
 *
 * Without this code, a consumer reads only a local directory of segments whose krc.db shows that
 * nothing is missing, and does not verify the files' checksums.  Any other archive gives
 * KRC_E_UNSUPPORTED.
 */
KRC_API void krc_use_archives(void);

/* This symbol replaces the one that would link the code for archives. */
#ifdef KRC_WITHOUT_ARCHIVES
__attribute__((weak)) char krc_default_archives;
#endif

#ifdef __cplusplus
}
#endif

#endif
