/*
 * What the parts of the saver share.  The group only assigns partitions, and gets a copy of the
 * offsets.  Each partition's position is its row in krc_checkpoints:
 *
 *     on assignment   read the row, or insert the start; seek to it, which *places* the partition
 *     for records     BEGIN; call the handler; UPDATE the rows if they are unchanged; COMMIT
 *     on any doubt    ROLLBACK; place the partitions again
 *
 * That UPDATE stops a former owner that is still running.  It also compares a random token, because
 * offsets recur in a recreated topic.
 *
 * The first failure of a round is kept in the saver, and turns all further steps into nothing.  So no
 * step can drop an error, and only the search for a bad record and the end of a round look at it.
 */
#ifndef SAVER_PRIVATE_H
#define SAVER_PRIVATE_H

#ifndef _DEFAULT_SOURCE
#define _DEFAULT_SOURCE /* NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
#endif
#include "../saver/saver.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#define MARK "krc.sql" /* the metadata of the group's offsets */

#ifdef SAVER_SQLITE
#define BEGIN "BEGIN IMMEDIATE"
#define SERIAL "INTEGER"
#define TIME "TEXT"
#define FIND_TABLE "SELECT 1 FROM sqlite_master WHERE name = $1"
#define BEFORE_UPDATE ""
#define BEFORE_CREATE ""
#define FIND_PRIVILEGE "SELECT 1"
#else
#define BEGIN "BEGIN"
#define SERIAL "BIGINT GENERATED ALWAYS AS IDENTITY"
#define TIME "TIMESTAMPTZ"
#define FIND_TABLE "SELECT 1 WHERE to_regclass($1) IS NOT NULL"
/* A member that freezes before its COMMIT must not keep its rows locked. */
#define BEFORE_UPDATE "SET LOCAL idle_in_transaction_session_timeout = '10s'"
/* Two members must not create a table at once.  The number is "krc". */
#define BEFORE_CREATE "SELECT pg_advisory_xact_lock(7041635)"
#define FIND_PRIVILEGE "SELECT 1 WHERE has_any_column_privilege('krc_losses', 'INSERT')"
#endif

struct row {
    char topic[256];
    int32_t partition;
    struct krc_checkpoint at;
    char token[33];
};

/* An assigned partition. */
struct share {
    struct row seen; /* if it is placed, the row at which the open transaction began */
    enum { UNPLACED, PLACED, UNSAVED, GONE } state;
    bool is_revoked;
    int64_t stuck_since_ms; /* since when its transactions have failed; 0: they have not */
};

/* Those after TEMPORARY end the run, except that a bad or refused record can be set aside. */
enum failure {
    NO_FAILURE,
    TEMPORARY,
    BAD_RECORD,     /* the handler or the decoder has rejected it */
    REFUSED_RECORD, /* the database has rejected it */
    BAD_STATEMENT,
    FINAL,
};

/* A record of the open transaction, or a loss between its records. */
struct pending_record {
    struct krc_batch_info info;
    struct krc_record record;
    struct krc_event *loss; /* NULL for a record */
    bool has_failed_alone;
};

enum { SHARE_WINDOW = 500 }; /* max_bad_share applies to this many records */

/* The records that were set aside. */
struct bad_records {
    int64_t in_a_row, uncommitted_in_a_row, last_at_ms;
    char offsets[1024]; /* of those in a row */
    const char *topic;  /* with `partition`, the last one that `offsets` names */
    int32_t partition;
    int64_t unreported;
    int64_t seen;              /* all records, but only with max_bad_share */
    bool is_bad[SHARE_WINDOW]; /* for the latest of them, by `seen` modulo the size */
    int in_window;             /* how many of these are true */
    char last[1024];           /* why the last record is bad, and where it is */
};

struct saver {
    struct saver_options options;
    enum failure failure;
    char why[2560];
    krc_error error;

    krc *member;
    char group[256];
    bool has_cluster, is_incomplete, must_review;
    bool has_warned_of_rewind;
    struct share *shares;
    struct row *rows; /* all of the group, as they were last read */
    size_t share_count, row_count;
    int64_t failing_since_ms, begin_at_ms, review_at_ms;
    int copy_failures;
    bool must_shrink; /* a smaller transaction may avoid the current failure */
    int full_at;      /* options.records, or fewer after such a failure */
    int poll_max;     /* the program's max.poll.records */

    struct database *database;
    bool has_session, has_tables, in_transaction, in_save;
    int64_t statement_count;
    long queued_rows; /* how many rows the queued statements have changed */

    struct pending_record *pending;
    krc_batch **batches; /* they have the bytes of the pending records */
    size_t pending_count, batch_count;
    size_t tried_count,
        untried_bytes; /* `save` has had the first pending records, but not the rest */
    bool is_rehearsal; /* the transaction has suspects, and must be repeated */
    struct bad_records bad, committed_bad; /* with and without the open transaction */
    int64_t report_at_ms;

    krc_decoder *decoder;
    void (*free_decoder)(krc_decoder *decoder);
};

struct shell_text {
    char text[320];
};

struct query {
    const char *sql;
    const struct saver_value *values;
    int count;
    saver_row_fn *each;
    void *arg;
};

/* Its statement has the variable `share`. */
#define FOR_EACH_SHARE(s) \
    for (struct share *share = (s)->shares; share < (s)->shares + (s)->share_count; share++)

/* Calls libkrc, unless something has failed.  Returns whether the call has succeeded. */
#define KAFKA(function, ...) \
    (s->failure == NO_FAILURE && check_kafka(s, function(__VA_ARGS__, &s->error)))

#define KEY_OF(row) \
    saver_string(s->group), saver_string((row)->topic), saver_integer((row)->partition)

/* support.c */
extern int64_t monotonic_ms(void);
extern void *resized(void *array, size_t count, size_t size);
extern char *copy_of(const char *text);
extern const char *property(const saver *s, const char *name, const char *otherwise);
extern struct shell_text shell_argument(const char *flag, const char *value);
extern void write_log(saver *s, enum krc_level level, const char *format, ...) KRC_PRINTF(3, 4);
extern void append_text(char *text, size_t size, const char *format, ...) KRC_PRINTF(3, 4);
extern void set_failure(saver *s, enum failure failure, const char *format, ...) KRC_PRINTF(3, 4);
extern bool check_kafka(saver *s, int rc);

/* postgres.c or sqlite.c */
extern void db_open(saver *s);
extern void db_close(saver *s);
extern void db_start_session(saver *s);
extern void db_reset(saver *s); /* rolls back, and reconnects if necessary */
extern bool db_has_transaction(saver *s);
extern long db_run(saver *s, const struct query *q);
extern void db_queue(saver *s, const struct query *q); /* its failure may only show in db_wait */
extern void db_wait(saver *s);
extern void db_expire_statements(saver *s);
extern void db_check_deferred_constraints(saver *s);

/* statements.c */
extern void queue_statement(saver *s, const char *sql, const struct saver_value *values);
extern void begin(saver *s);
extern void begin_again(saver *s); /* rolls back first */
extern void commit(saver *s);

/* rows.c */
extern void prepare_tables(saver *s);
extern struct row new_row(const char *topic, int32_t partition);
extern void read_rows(saver *s);
extern const struct row *find_row(const saver *s, const char *topic, int32_t partition);
extern bool has_changed(const saver *s, const struct row *seen);
extern void insert_rows(saver *s, const char *topic, const struct krc_committed_query *partitions,
                        size_t count);
extern void commit_positions(saver *s, bool all);
extern void record_loss(saver *s, const struct krc_event *e);

/* group.c */
extern bool has_mark(const struct krc_committed_query *offset, const char *mark);
extern void join_group(saver *s);
extern void copy_to_group(saver *s);
extern struct share *share_of(saver *s, const char *topic, int32_t partition);
extern void follow_group(saver *s, const struct krc_event *event);

/* placing.c */
extern void place_topic(saver *s, const struct row *own);

/* records.c */
extern void add_pending(saver *s, krc_batch *batch, const struct krc_batch_info *info);
extern void add_loss(saver *s, const struct krc_event *e);
extern void save_pending(saver *s);
extern void finish_pending(saver *s);
extern bool awaits_good_record(const saver *s);
extern void settle_bad_records(saver *s);
extern void report_bad_records(saver *s);

/* batches.c */
extern void handle_batch(saver *s, krc_batch *batch, const struct krc_batch_info *info);

#endif
