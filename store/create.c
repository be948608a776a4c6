/*
 * Creates tables whose columns accept only values of their declared types.
 *
 * The SQL of the tables is written with STRICT, which SQLite has since 3.37.  One such table makes
 * the whole file unreadable for an older SQLite.  So with an older SQLite, and in a store that has
 * no STRICT table yet, each column gets a CHECK of its type instead.
 */
#include <ctype.h>
#include <string.h>

#include "store/private.h"

static int choose_typing(struct krc_store *store, krc_error *error)
{
    static const char has_checks[] = "SELECT instr(sql, ') STRICT') = 0 FROM main.sqlite_schema"
                                     " WHERE type = 'table' AND name = '@offsets'";
    sqlite3_int64 uses_checks = !krc_sqlite_has_strict();
    if (!uses_checks)
        KRC_TRY(krc_store_query_number(store, has_checks, &uses_checks, error));
    store->typing = uses_checks ? KRC_TYPES_CHECKED : KRC_TYPES_STRICT;
    return KRC_OK;
}

/* Returns the length of the word or comment at `sql`, or 1 for any other character. */
static int token_length(const char *sql)
{
    int len = 0;
    if (sql[0] == '-' && sql[1] == '-')
        return (int)strcspn(sql, "\n");
    while (isalnum((unsigned char)sql[len]) || sql[len] == '_')
        len++;
    return len > 0 ? len : 1;
}

/* If `sql` begins with a space and this word, returns the text after them; otherwise NULL. */
static const char *after_word(const char *sql, const char *word)
{
    int len = (int)strlen(word);
    bool is_there = sql[0] == ' ' && token_length(sql + 1) == len && !strncmp(sql + 1, word, len);
    return is_there ? sql + 1 + len : NULL;
}

/* Copies one token, and also its type if it is the name of a column.  Returns the rest. */
static const char *copy_token(sqlite3_str *to, const char *sql)
{
    static const struct {
        const char *declared, *of_value;
    } types[] = {{"INT", "integer"}, {"TEXT", "text"}, {"BLOB", "blob"}};
    int len = token_length(sql);
    sqlite3_str_append(to, sql, len);
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        const char *rest = after_word(sql + len, types[i].declared);
        if (rest == NULL)
            continue;
        sqlite3_str_appendf(to, " %s CHECK (typeof(%.*s) IN (%Q, 'null'))", types[i].declared, len,
                            sql, types[i].of_value);
        return rest;
    }
    return sql + len;
}

/* Returns a copy of the SQL with CHECK constraints instead of STRICT, or NULL if out of memory.
 * Free the result with sqlite3_free. */
static char *replace_strict(const char *sql)
{
    sqlite3_str *checked = sqlite3_str_new(NULL);
    while (*sql != '\0') {
        const char *rest = after_word(sql, "STRICT");
        sql = rest != NULL ? rest + (*rest == ',') : copy_token(checked, sql);
    }
    return sqlite3_str_finish(checked);
}

int krc_store_create(struct krc_store *store, const char *sql, const char *doing, krc_error *error)
{
    if (store->typing == KRC_TYPES_UNDECIDED)
        KRC_TRY(choose_typing(store, error));
    if (store->typing == KRC_TYPES_STRICT)
        return krc_store_execute(store, sql, doing, error);
    char *checked = replace_strict(sql);
    int rc = checked != NULL ? krc_store_execute(store, checked, doing, error)
                             : krc_fail_nomem(error, strlen(sql));
    sqlite3_free(checked);
    return rc;
}
