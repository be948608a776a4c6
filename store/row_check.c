/*
 * Checks rows that were read.  If somebody changed a table, SQLite would convert invalid values to
 * 0.
 */
#include <stdio.h>
#include <string.h>

#include "store/private.h"
#include "store/store.h"

struct column {
    const char *name;
    /* The expected SQLite type.  A text must not contain NUL, and a BLOB must be a topic id. */
    int type;
    bool may_be_null;
    int64_t least, most; /* the valid range, if the column is a number */
};

#define NUMBER(column, least, most) {#column, SQLITE_INTEGER, false, least, most}
#define COUNT(column) NUMBER(column, 0, INT64_MAX)
#define TEXT(column) {#column, SQLITE_TEXT, false, 0, 0}

static const struct column offsets[] =
    {
        TEXT(group_id),
        TEXT(topic),
        NUMBER(partition, 0, INT32_MAX),
        NUMBER(history, 1, INT32_MAX),
        COUNT(offset),
        {"leader_epoch", SQLITE_INTEGER, true, 0, INT32_MAX},
        TEXT(metadata),
        {"commit_time_ms", SQLITE_INTEGER, true, INT64_MIN, INT64_MAX},
        NUMBER(settled, 0, 1),
},
                           histories[] =
                               {
                                   {"topic_id", SQLITE_BLOB, true, 0, 0},
                                   COUNT(from_offset),
                                   COUNT(to_offset),
                                   COUNT(delivered),
                                   COUNT(aborted),
                                   COUNT(control),
                                   COUNT(absent),
                                   COUNT(lost),
                                   COUNT(skipped),
},
                           epochs[] =
                               {
                                   NUMBER(leader_epoch, -1, INT32_MAX),
                                   COUNT(first_offset),
},
                           sinks[] = {
                               NUMBER(history, 1, INT32_MAX),
                               NUMBER(file_offset, -1, INT64_MAX),
                               COUNT(length),
                               {"max_timestamp_ms", SQLITE_INTEGER, true, INT64_MIN, INT64_MAX},
};

static const struct {
    const char *name;
    const struct column *columns;
    int count;
} tables[] = {
    [KRC_OFFSETS_ROW] = {"offsets", offsets, sizeof offsets / sizeof *offsets},
    [KRC_HISTORIES_ROW] = {"histories", histories, sizeof histories / sizeof *histories},
    [KRC_EPOCHS_ROW] = {"epochs", epochs, sizeof epochs / sizeof *epochs},
    [KRC_SINKS_ROW] = {"sinks", sinks, sizeof sinks / sizeof *sinks},
};

static bool is_valid(sqlite3_stmt *row, int at, const struct column *column)
{
    int type = sqlite3_column_type(row, at);
    if (type == SQLITE_NULL)
        return column->may_be_null;
    if (type != column->type)
        return false;
    if (type == SQLITE_BLOB)
        return sqlite3_column_bytes(row, at) == sizeof((struct krc_uuid *)0)->bytes;
    if (type == SQLITE_TEXT) {
        const char *text = (const char *)sqlite3_column_text(row, at);
        return text != NULL && strlen(text) == (size_t)sqlite3_column_bytes(row, at);
    }
    int64_t number = sqlite3_column_int64(row, at);
    return number >= column->least && number <= column->most;
}

static const char *text_of(sqlite3_stmt *row, int at)
{
    const char *text = (const char *)sqlite3_column_text(row, at);
    return text == NULL ? "NULL" : text;
}

static int refuse(struct krc_store *store, sqlite3_stmt *row, const char *table, const char *column,
                  int at, const struct krc_row_key *key, krc_error *error)
{
    struct krc_row_key own = {text_of(row, 0), text_of(row, 1), sqlite3_column_int(row, 2)};
    if (key == NULL)
        key = &own;
    bool has_group = key->group != NULL;
    return krc_fail(error, KRC_E_STORE,
                    "the offset store %s has an invalid row in table \"%s%s\" (%s%s%s%s-%d: %s is "
                    "%.40s); correct the row, or restore the store from a backup",
                    store->path, store->attached ? "krc_" : "", table, has_group ? "group \"" : "",
                    has_group ? key->group : "", has_group ? "\", " : "", key->topic,
                    (int)key->partition, column, text_of(row, at));
}

/*
 * Returns whether the account in columns [from, end), beginning with from_offset, adds up.  It
 * subtracts, because a sum could overflow.
 */
static bool adds_up(sqlite3_stmt *row, int from, int end)
{
    int64_t rest = sqlite3_column_int64(row, from + 1) - sqlite3_column_int64(row, from);
    for (int at = from + 2; at < end && rest >= 0; at++)
        rest -= sqlite3_column_int64(row, at);
    return rest == 0;
}

/* Checks all columns before any is converted, because a conversion changes its type. */
int krc_store_check_row(struct krc_store *store, sqlite3_stmt *row, enum krc_row_kind kind,
                        int first, const struct krc_row_key *key, krc_error *error)
{
    for (int i = 0; i < tables[kind].count; i++) {
        const struct column *column = &tables[kind].columns[i];
        if (!is_valid(row, first + i, column))
            return refuse(store, row, tables[kind].name, column->name, first + i, key, error);
    }
    if (kind == KRC_HISTORIES_ROW && !adds_up(row, first + 1, first + tables[kind].count))
        return refuse(store, row, tables[kind].name, "the account does not add up: to_offset",
                      first + 2, key, error);
    return KRC_OK;
}
