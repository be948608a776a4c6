/*
 * Saves each record once in PostgreSQL or SQLite, as a member of a group.  You write a handler for one
 * record, and the saver calls it in a transaction that also moves the partition's checkpoint.
 *
 * Copy this file and saver.c into your program.  They use libpq, or SQLite with -DSAVER_SQLITE.  The
 * saver shares its tables with Python's krc.sql, so members in both languages can share a group.
 * docs/consume/service-c.md is the guide.
 *
 * In a C++ program, compile saver.c as C, and let no exception leave a function that the saver calls.
 */
#ifndef SAVER_H
#define SAVER_H

#include <krc.h>
#include <string.h>

#ifdef SAVER_SQLITE
#include <sqlite3.h>
typedef sqlite3 saver_connection;
#else
#include <libpq-fe.h>
typedef PGconn saver_connection;
#endif

#ifdef __cplusplus
#include <atomic>
#include <initializer_list>
typedef std::atomic<bool> saver_flag;
extern "C" {
#else
#include <stdatomic.h>
typedef atomic_bool saver_flag;
#endif

typedef struct saver saver;

/* ---- Statements ------------------------------------------------------------------------------ */

enum saver_type { SAVER_END, SAVER_INTEGER, SAVER_TEXT, SAVER_BLOB };

/* The value of $1, $2 and so on.  If `bytes.data` is NULL, as for a tombstone, the value is SQL's NULL. */
struct saver_value {
    enum saver_type type;
    int64_t integer;
    struct krc_bytes bytes;
};

static inline struct saver_value saver_integer(int64_t integer)
{
    struct saver_value value = {SAVER_INTEGER, integer, {NULL, 0}};
    return value;
}

static inline struct saver_value saver_text(struct krc_bytes bytes)
{
    struct saver_value value = {SAVER_TEXT, 0, bytes};
    return value;
}

static inline struct saver_value saver_blob(struct krc_bytes bytes)
{
    struct saver_value value = {SAVER_BLOB, 0, bytes};
    return value;
}

static inline struct saver_value saver_string(const char *string)
{
    struct krc_bytes bytes = {(const uint8_t *)string, string != NULL ? strlen(string) : 0};
    return saver_text(bytes);
}

#ifdef __cplusplus /* in C++ the list is a temporary, so write it inside the call */
#define SAVER_VALUES(...) (std::initializer_list<saver_value>{__VA_ARGS__, saver_value()}.begin())
#else
#define SAVER_VALUES(...) ((const struct saver_value[]){__VA_ARGS__, {.type = SAVER_END}})
#endif

enum { SAVER_VALUES_MAX = 64 }; /* the most values in a statement, and columns in a row */
enum { SAVER_QUEUED = -2 };     /* neither a count nor a failure */

/* Receives a row's columns as strings; a null column is NULL.  It may run further statements. */
typedef void saver_row_fn(saver *s, const char *const *columns, void *arg);

/*
 * These run one statement, and return the number of rows that it returned or changed, or -1 on failure.
 * Inside `save`, saver_execute does not wait for the database, and always returns SAVER_QUEUED.
 * `values` and `each` may be NULL.  The SQL and the values need not outlive the call.
 *
 * You need not check the result.  After a failure, all later statements do nothing, and the saver
 * undoes the writes.  It tries again after a deadlock, a timeout or a lost connection.  Invalid data or
 * a violated constraint makes the record bad, if it fails again in a new transaction.  Any other failure
 * ends saver_run.
 */
long saver_execute(saver *s, const char *sql, const struct saver_value *values);
long saver_query(saver *s, const char *sql, const struct saver_value *values, saver_row_fn *each,
                 void *arg);

/* ---- The handler's result -------------------------------------------------------------------- */

/* If one of the saver's functions has failed in the handler, that failure overrides the result. */
enum saver_result {
    SAVER_DONE,  /* the record is saved, or needs no saving */
    SAVER_BAD,   /* it can never be saved: undo its writes, and pass it to `bad` */
    SAVER_AGAIN, /* it cannot be saved now: roll back, and try again for `retry_seconds` */
    SAVER_STOP,  /* roll back, and end the run with status 1; the next run gets the record again */
};

/* These have the effect of SAVER_BAD, SAVER_AGAIN and SAVER_STOP, with a reason of your own. */
enum saver_result saver_bad(saver *s, const char *why); /* returns SAVER_BAD */
void saver_retry(saver *s, const char *why);
void saver_fail(saver *s, const char *why);

/* ---- Decoding -------------------------------------------------------------------------------- */

/* Only for the two functions below.  A program that calls neither needs no decoder in its libkrc. */
struct saver_decoding {
    int (*create)(krc_decoder **, const krc_config *, krc_error *);
    int (*decode)(krc_decoder *, const struct krc_batch_info *, const struct krc_record *,
                  const char **, krc_error *);
    void (*destroy)(krc_decoder *);
};
const char *saver_decode_with(saver *s, const struct saver_decoding *calls,
                              const struct krc_batch_info *info, const struct krc_record *record);

/*
 * These return a value or a key as JSON, as the properties "decode.value" and "decode.key" specify.  The
 * text is valid until the same function is called again.  It is NULL for a null field, and after a failure.
 *
 * The saver handles the failure.  A record that cannot be decoded is bad.  If the schema registry is
 * down, the saver retries.  Anything else ends the run, such as a schema that krc cannot use.
 */
static inline const char *saver_decode_value(saver *s, const struct krc_batch_info *info,
                                             const struct krc_record *record)
{
    struct saver_decoding calls = {krc_decoder_new, krc_decode_value, krc_decoder_free};
    return saver_decode_with(s, &calls, info, record);
}

static inline const char *saver_decode_key(saver *s, const struct krc_batch_info *info,
                                           const struct krc_record *record)
{
    struct saver_decoding calls = {krc_decoder_new, krc_decode_key, krc_decoder_free};
    return saver_decode_with(s, &calls, info, record);
}

/* ---- For main -------------------------------------------------------------------------------- */

/* Set `database`, `config`, `topics` and `save`.  The rest is optional.  The struct may grow. */
struct saver_options {
    /* Instead of `database`: your own connection, outside a transaction.  The saver reconnects it. */
    saver_connection *db;
    krc_config *config;        /* the saver changes some of its properties */
    const char *const *topics; /* NULL ends the list */
    /*
     * Instead of `save`: receives a whole batch, and each statement waits for the database.  The saver owns
     * the batch, so never pass it to krc_release, krc_done or krc_retry.  When `handle` returns, all its
     * records count as saved, unless it has called saver_retry or saver_fail.  So the run fails if it has
     * read only some of them with krc_next.
     */
    void (*handle)(saver *s, krc_batch *batch, void *arg);

    void *arg;
    const saver_flag *stop; /* a signal handler or another thread sets it to end the run */
    int records;            /* the most records per transaction; 0 means 500 */
    int retry_seconds;      /* how long a temporary failure may last; 0 means 60 */
    /* Runs in a transaction at the start and every few seconds, before the saver reads the checkpoints. */
    void (*prepare)(saver *s, void *arg);
    /* These run in each transaction that writes a checkpoint, or records a loss. */
    void (*moved)(saver *s, const char *topic, int32_t partition, const struct krc_checkpoint *to,
                  void *arg);
    void (*lost)(saver *s, const struct krc_event *loss, void *arg);

    /* The handler.  It may receive a record several times, but the writes of only one call are committed.
     * The record is valid until the handler returns. */
    enum saver_result (*save)(saver *s, const struct krc_batch_info *info,
                              const struct krc_record *record, void *arg);
    /* Receives a bad record (a dead letter) after its writes are undone, in the transaction that passes it.
     * `why` is one line of UTF-8.  Without this function, or if it fails, a bad record ends the run. */
    void (*bad)(saver *s, const struct krc_batch_info *info, const struct krc_record *record,
                const char *why, void *arg);
    /* The run ends after this many consecutive bad records.  0 means 20, and -1 means no limit. */
    int max_bad_in_a_row;
    const char *database; /* libpq's connection string, or SQLite's path */
    /* Runs outside a transaction, at the start and after each reconnection.  Use it for SET and PRAGMA. */
    void (*connected)(saver *s, void *arg);
    /* The run ends when more than this share of the last 500 records was bad, tombstones included, once
     * it has seen 100 records.  0 means no limit; 0.2 suits most services. */
    double max_bad_share;
};

/*
 * Joins the group, and saves until `stop` is set, or a log directory ends.  Messages go to the function
 * of krc_config_set_log, or else to stderr; with `handle`, the saver's own messages always go to stderr.
 * Returns an exit status: 0 on success, 1 after a failure, or 3 if records are missing.
 * krc_losses lists those that were lost, and the log names what the end of a log directory has left
 * out.  All other records are saved.
 */
int saver_run(const struct saver_options *options);

#ifdef __cplusplus
}
#endif

#endif
