/*
 * An application that keeps its offsets in its own database, on top of online.h.  A second connection
 * plays another process, which locks the database and sees only what is committed.
 */
#ifndef KRC_TESTS_ATTACHED_H
#define KRC_TESTS_ATTACHED_H

#include <sqlite3.h>
#include <stdarg.h>
#include <stdio.h>

#include "tests/support/online.h"

#define OK(call) ck_assert_msg((call) >= 0, "%s: %s", #call, error.message)

static sqlite3 *db, *other;

static inline void sql(sqlite3 *connection, const char *text)
{
    ck_assert_msg(sqlite3_exec(connection, text, NULL, NULL, NULL) == SQLITE_OK, "%s: %s", text,
                  sqlite3_errmsg(connection));
}

/* Returns the number that a query yields for the other process, or -1 if it yields no row. */
KRC_PRINTF(1, 2) static inline int64_t durable(const char *format, ...)
{
    char text[400];
    sqlite3_stmt *query;
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    ck_assert_msg(sqlite3_prepare_v2(other, text, -1, &query, NULL) == SQLITE_OK, "%s: %s", text,
                  sqlite3_errmsg(other));
    int64_t number = sqlite3_step(query) == SQLITE_ROW ? sqlite3_column_int64(query, 0) : -1;
    ck_assert_int_eq(sqlite3_finalize(query), SQLITE_OK);
    return number;
}

static inline int64_t durable_offset(int partition)
{
    return durable("SELECT offset FROM krc_offsets WHERE partition = %d", partition);
}

static inline int64_t group_offset(int partition)
{
    serve_lock();
    int64_t offset = topic->partitions[partition].committed;
    serve_unlock();
    return offset;
}

static inline void begin_attached(void)
{
    begin();
    set("group.id", "g");
    set("fetch.max.wait.ms", "1");
    set("retry.backoff.ms", "1");
    ck_assert_int_eq(sqlite3_open(tempdir_path("app.db"), &db), SQLITE_OK);
    ck_assert_int_eq(sqlite3_open(tempdir_path("app.db"), &other), SQLITE_OK);
    sql(db, "PRAGMA synchronous = OFF");
}

static inline void open_attached(void)
{
    open_consumer();
    OK(krc_store_sqlite_attach(handle, db, &error));
}

static inline void close_consumer(void)
{
    krc_close(handle);
    handle = NULL;
}

static inline void end_attached(void)
{
    close_consumer();
    ck_assert_int_eq(sqlite3_close(db), SQLITE_OK);
    ck_assert_int_eq(sqlite3_close(other), SQLITE_OK);
    end();
}

#endif
