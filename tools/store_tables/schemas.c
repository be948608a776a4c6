/* Reads and writes the table "schemas", which exists only where Avro is decoded with a registry. */
#include "store_tables/schemas.h"

#include "store/private.h"

int krc_store_create_schemas(struct krc_store *store, krc_error *error)
{
    static const char sql[] = "CREATE TABLE IF NOT EXISTS schemas ( -- of a schema registry\n"
                              "  path TEXT NOT NULL PRIMARY KEY,\n"
                              "  registry TEXT NOT NULL,\n"
                              "  answer TEXT NOT NULL           -- '': no such schema\n"
                              ") STRICT, WITHOUT ROWID";
    KRC_TRY(krc_store_create(store, sql, "create the tables", error));
    return krc_store_require(store, "('schemas')", error); /* a view could have endless rows */
}

/*
 * Runs a statement with `texts` as its parameters.  Returns 1 with the text of the first row in
 * `result`, or 0 if there is no row.
 */
static int run(struct krc_store *store, const char *sql, const char *const *texts,
               struct krc_buffer *result, krc_error *error)
{
    sqlite3_stmt *statement = NULL;
    int step = sqlite3_prepare_v2(store->db, sql, -1, &statement, NULL), rc = KRC_OK;
    for (int i = 0; step == SQLITE_OK && i < sqlite3_bind_parameter_count(statement); i++)
        step = sqlite3_bind_text(statement, i + 1, texts[i], -1, SQLITE_TRANSIENT);
    if (step == SQLITE_OK)
        step = sqlite3_step(statement);
    const char *text = step == SQLITE_ROW ? (const char *)sqlite3_column_text(statement, 0) : NULL;
    if (text != NULL && result != NULL) {
        result->len = 0;
        rc = krc_buffer_append(result, text, strlen(text) + 1, error);
    } else if (step != SQLITE_DONE) {
        rc = krc_store_fail(store, error, "use the table of schemas");
    }
    sqlite3_finalize(statement);
    return rc < 0 ? rc : step == SQLITE_ROW;
}

/*
 * The store may come from somebody else: a response is truncated to twice KRC_SCHEMA_TEXT_MAX,
 * which leaves room for the escapes that a bare schema gets.
 */
int krc_store_load_schema(struct krc_store *store, const char *path, struct krc_buffer *answer,
                          krc_error *error)
{
    return run(store, "SELECT substr(answer, 1, 16 << 20) FROM schemas WHERE path = ?", &path,
               answer, error);
}

int krc_store_put_schema(struct krc_store *store, const char *path, const char *registry,
                         const char *answer, krc_error *error)
{
    static const char sql[] =
        "INSERT INTO schemas SELECT ?1, ?2, ?3"
        " WHERE ?3 <> '' OR (SELECT count(*) FROM schemas) < 10000"
        " ON CONFLICT (path) DO UPDATE SET registry = ?2, answer = ?3 WHERE ?3 <> ''";
    return run(store, sql, (const char *[]){path, registry, answer}, NULL, error);
}

/* The path is appended to a URL, so it must not continue the host name.  The last condition leaves
 * out texts with a NUL, which would be found again and again. */
int krc_store_next_other_schema(struct krc_store *store, const char *registry,
                                struct krc_buffer *path, krc_error *error)
{
    static const char sql[] = "SELECT path FROM schemas WHERE registry <> ? AND path > ?"
                              " AND answer <> '' AND path GLOB '/*' AND path = printf('%s', path)"
                              " ORDER BY path";
    return run(store, sql, (const char *[]){registry, (const char *)path->data}, path, error);
}

int krc_store_move_schemas(struct krc_store *store, const char *registry, krc_error *error)
{
    return run(store, "UPDATE schemas SET registry = ?", &registry, NULL, error);
}
