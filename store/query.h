/*
 * Prepared statements of the store: their parameters, steps and columns.
 */
#ifndef KRC_STORE_QUERY_H
#define KRC_STORE_QUERY_H

#include "store/private.h"
#include "store/store.h"

/*
 * A statement whose parameters are being bound.  It remembers its first failure, so that the caller
 * has to check only once.
 */
struct krc_sql_query {
    struct krc_store *store;
    sqlite3_stmt *statement;
    int bound;
    int rc;
};

/* Starts a query with the cached statement `which`, which is prepared from `sql` at its first
 * use. */
struct krc_sql_query krc_sql_prepare(struct krc_store *store, enum krc_statement which,
                                     const char *sql);

void krc_sql_bind_number(struct krc_sql_query *q, int64_t number);

/* Binds a number that may be unknown: -1 in a struct becomes NULL in a table. */
void krc_sql_bind_known(struct krc_sql_query *q, int64_t number);

void krc_sql_bind_text(struct krc_sql_query *q, const char *text);
void krc_sql_bind_topic_id(struct krc_sql_query *q, const struct krc_uuid *id);
void krc_sql_bind_partition(struct krc_sql_query *q, const char *group, const char *topic,
                            int32_t partition);

/* Returns 1 for a row, or 0 at the end.  Errors must be reported before the statement is reset. */
int krc_sql_step(struct krc_sql_query *q, const char *doing, krc_error *error);

/* Resets the statement, which would otherwise keep its snapshot of the file. */
void krc_sql_finish(struct krc_sql_query *q);

int krc_sql_run(struct krc_sql_query *q, const char *doing, krc_error *error);
int64_t krc_sql_known(sqlite3_stmt *row, int column);
const char *krc_sql_text(sqlite3_stmt *row, int column);

/* Copies a text, so that it stays valid until the next call. */
int krc_sql_keep_text(struct krc_store *store, const char **value, krc_error *error);

/* The text in the first column of the only row, if there is one. */
int krc_sql_load_text(struct krc_sql_query *q, const char *doing, const char **value,
                      krc_error *error);

#endif
