/*
 * Saves each record once in PostgreSQL or SQLite, as a member of a group.  You write the handler, and
 * the saver calls it in a transaction that also moves the partition's checkpoint.
 *
 * Copy this file and saver.c into your program.  They use libpq, or SQLite with -DSAVER_SQLITE.  The
 * saver shares its tables with Python's krc.sql, so members in both languages can share a group.
 * docs/consume/saver.md is the guide.
 */
#ifndef SAVER_H
#define SAVER_H

#include <krc.h>
#include <stdatomic.h>
#include <string.h>

#ifdef SAVER_SQLITE
#include <sqlite3.h>
typedef sqlite3 saver_connection;
#else
#include <libpq-fe.h>
typedef PGconn saver_connection;
#endif

typedef struct saver saver;

/* ---- For the handler ------------------------------------------------------------------------- */

/* The value of $1, $2 and so on.  Bytes without data, such as a tombstone's value, are NULL. */
struct saver_value {
    enum { SAVER_END, SAVER_INTEGER, SAVER_TEXT, SAVER_BLOB } type;
    int64_t integer;
    struct krc_bytes bytes;
};

static inline struct saver_value saver_integer(int64_t integer)
{
    return (struct saver_value){SAVER_INTEGER, .integer = integer};
}

static inline struct saver_value saver_text(struct krc_bytes bytes)
{
    return (struct saver_value){SAVER_TEXT, .bytes = bytes};
}

static inline struct saver_value saver_blob(struct krc_bytes bytes)
{
    return (struct saver_value){SAVER_BLOB, .bytes = bytes};
}

static inline struct saver_value saver_string(const char *string)
{
    return saver_text(
        (struct krc_bytes){(const uint8_t *)string, string != NULL ? strlen(string) : 0});
}

#define SAVER_VALUES(...) ((const struct saver_value[]){__VA_ARGS__, {.type = SAVER_END}})

enum { SAVER_VALUES_MAX = 64 }; /* of a statement, and of a row */

/* Gets a row's columns as strings, or NULL.  It must not run statements. */
typedef void saver_row_fn(saver *s, const char *const *columns, void *arg);

/*
 * These run one statement, and return how many rows it has returned or else changed, or -1.  `values`
 * may be NULL.
 *
 * You need not check the result.  After a failure, all later statements do nothing, and the saver
 * rolls back.  It tries again after a deadlock, a lock, a timeout or a lost connection.  Any other
 * failure ends saver_run.
 */
long saver_execute(saver *s, const char *sql, const struct saver_value *values);
long saver_query(saver *s, const char *sql, const struct saver_value *values, saver_row_fn *each,
                 void *arg);

/* These fail the transaction for a reason of your own: for good, or to be tried again. */
void saver_fail(saver *s, const char *why);
void saver_retry(saver *s, const char *why);

/* ---- For main -------------------------------------------------------------------------------- */

struct saver_options {
    saver_connection *db;      /* open, and outside a transaction; the saver reconnects it */
    krc_config *config;        /* the saver changes some of its properties */
    const char *const *topics; /* NULL ends the list */
    /* It may get a record several times, but only one of those transactions commits. */
    void (*handle)(saver *s, krc_batch *batch, void *arg);

    /* The rest is optional. */
    void *arg;
    const atomic_bool *stop; /* a signal handler or another thread sets it */
    int records;             /* a transaction is full at this many; 0: 500 */
    int retry_seconds;       /* how long a temporary failure may last; 0: 60 */
    /* It runs in a transaction at the start, and every few seconds, before the rows are read. */
    void (*prepare)(saver *s, void *arg);
    /* These run in each transaction that writes a checkpoint, or records a loss. */
    void (*moved)(saver *s, const char *topic, int32_t partition, const struct krc_checkpoint *to,
                  void *arg);
    void (*lost)(saver *s, const struct krc_event *loss, void *arg);
};

/*
 * Joins the group, and saves until `stop` is set, or a log directory ends.  Messages go to stderr.
 * Returns an exit status: 0; 1 after a failure; or 3 if records were lost, as krc_losses then says.
 */
int saver_run(const struct saver_options *options);

#endif
