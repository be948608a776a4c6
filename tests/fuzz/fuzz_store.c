/*
 * The file of an offset store.  Random bytes would end at SQLite's header, so the input changes a
 * valid store.  Its first byte has flags: 1 open it for writing, 2 the tables have no types and
 * constraints.  Then each change begins with a byte:
 *
 *   0 to 3   sets a column to a number, a text, a blob or NULL: uint8 column, and the value
 *   4 to 6   overwrites bytes: uint16 position, uint8 length, and the bytes
 *   7        cuts the file: uint16 size
 *
 * Rules: errors are explained; what krc returns is in its range, and accounts add up.
 */
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/names.h"
#include "store/store.h"
#include "store_tables/survey.h"
#include "tests/fuzz/fuzz.h"
#include "store_tables/sinks.h"
#include "store_tables/pending.h"
#include "store_tables/throughput.h"

static const struct krc_stored position = {
    .offset = 9, .history = 1, .topic_id = {{1}}, .account = {.to = 9, .delivered = 9}};
static krc_error error;

static int write_rows(struct krc_store *store)
{
    KRC_TRY(krc_store_begin(store, &error));
    KRC_TRY(krc_store_put(store, "g", "t", 0, &position, &error));
    KRC_TRY(krc_store_put_epochs(store, "g", "t", 0, &(struct krc_stored_epoch){0}, 1, &error));
    KRC_TRY(krc_store_put_cluster(store, "g", "c", &error));
    KRC_TRY(krc_store_add_reset(store, "g", "t", 0,
                                &(struct krc_store_reset){.history = 1, .reason = "r"}, &error));
    KRC_TRY(krc_store_put_sink(store, "t", 0, &(struct krc_stored_sink){.history = 1}, &error));
    KRC_TRY(krc_store_set_setting(store, "format", "jsonl", &error));
    KRC_TRY(krc_store_add_pending(store, &(struct krc_pending){.topic = "t", .member_id = "m"},
                                  &error));
    KRC_TRY(krc_store_add_sample(store, 1, 2, 9, &error));
    return krc_store_commit(store, &error);
}

/* ---- The valid stores ------------------------------------------------------------------------ */

static sqlite3 *originals[2]; /* in memory; with and without constraints */
static char updates[128][80];
static size_t update_count;

static void execute(sqlite3 *db, const char *sql, sqlite3_callback each, void *arg)
{
    must(sqlite3_exec(db, sql, each, arg, NULL) == SQLITE_OK);
}

static int add_update(void *arg, int count, char **row, char **names)
{
    (void)arg, (void)count, (void)names;
    must(update_count < COUNT(updates));
    snprintf(updates[update_count++], sizeof *updates, "UPDATE %s SET \"%s\" = ?", row[0], row[1]);
    return 0;
}

static int add_loosening(void *script, int count, char **row, char **names)
{
    (void)count, (void)names;
    sqlite3_str_appendf(script,
                        "CREATE TABLE x AS SELECT * FROM %s; DROP TABLE %s; "
                        "ALTER TABLE x RENAME TO %s;",
                        row[0], row[0], row[0]);
    return 0;
}

static sqlite3 *copy_of(sqlite3 *db)
{
    sqlite3 *copy;
    execute(db, "PRAGMA journal_mode = OFF; PRAGMA page_size = 512; VACUUM", NULL, NULL);
    must(sqlite3_open(":memory:", &copy) == SQLITE_OK);
    execute(copy, "PRAGMA page_size = 512; PRAGMA ignore_check_constraints = ON", NULL, NULL);
    sqlite3_backup *backup = sqlite3_backup_init(copy, "main", db, "main");
    must(sqlite3_backup_step(backup, -1) == SQLITE_DONE);
    sqlite3_backup_finish(backup);
    return copy;
}

static void make_originals(void)
{
    struct krc_store *store;
    sqlite3 *db;
    sqlite3_str *script = sqlite3_str_new(NULL);
    must(krc_store_open(&store, fuzz_path("valid"), KRC_STORE_CREATE, &error) == KRC_OK);
    must(krc_store_create_pending_tables(store, &error) == KRC_OK && write_rows(store) == KRC_OK);
    krc_store_close(store);
    must(sqlite3_open(fuzz_path("valid"), &db) == SQLITE_OK);
    execute(db,
            "SELECT t.name, c.name FROM sqlite_schema t, pragma_table_info(t.name) c "
            "ORDER BY t.rowid, c.cid",
            add_update, NULL);
    originals[0] = copy_of(db);
    execute(db, "SELECT name FROM sqlite_schema WHERE type = 'table'", add_loosening, script);
    execute(db, sqlite3_str_value(script), NULL, NULL);
    originals[1] = copy_of(db);
    sqlite3_free(sqlite3_str_finish(script));
    sqlite3_close(db);
}

/* ---- Changes --------------------------------------------------------------------------------- */

struct patch {
    size_t at;
    struct krc_bytes bytes; /* data NULL: the file ends here */
};

static void set_column(sqlite3 *db, struct krc_cursor *in, unsigned type)
{
    sqlite3_stmt *update;
    const char *sql = updates[fuzz_number(in, 1) % update_count];
    must(sqlite3_prepare_v2(db, sql, -1, &update, NULL) == SQLITE_OK);
    struct krc_bytes value = fuzz_take(in, type == 1 || type == 2 ? fuzz_number(in, 1) % 32 : 0);
    if (type == 0)
        sqlite3_bind_int64(update, 1, fuzz_other_number(in, INT32_MAX, 8));
    else if (type == 1)
        sqlite3_bind_text(update, 1, (const char *)value.data, (int)value.len, SQLITE_STATIC);
    else if (type == 2)
        sqlite3_bind_blob(update, 1, value.data, (int)value.len, SQLITE_STATIC);
    sqlite3_step(update); /* a table with types may refuse it */
    sqlite3_finalize(update);
}

static void write_patched(sqlite3 *db, const struct patch *patches, size_t count)
{
    sqlite3_int64 size;
    uint8_t *file = sqlite3_serialize(db, "main", &size, 0);
    size_t len = (size_t)size;
    for (const struct patch *p = patches; p < patches + count; p++) {
        if (p->bytes.data == NULL)
            len = p->at % (size_t)size;
        for (size_t i = 0; i < p->bytes.len; i++)
            file[(p->at + i) % (size_t)size] = p->bytes.data[i];
    }
    fuzz_write("store", (struct krc_bytes){file, len});
    fuzz_write("store-wal", (struct krc_bytes){0});
    fuzz_write("store-journal", (struct krc_bytes){0});
    sqlite3_free(file);
}

static void write_changed(sqlite3 *db, struct krc_cursor *in)
{
    struct patch patches[16] = {0}, *p = patches;
    execute(db, "BEGIN", NULL, NULL);
    for (size_t i = 0; i < COUNT(patches) && krc_left(in) > 0; i++) {
        unsigned type = fuzz_number(in, 1) % 8;
        if (type < 4) {
            set_column(db, in, type);
            continue;
        }
        p->at = fuzz_number(in, 2);
        if (type < 7)
            p->bytes = fuzz_take(in, fuzz_number(in, 1));
        p++;
    }
    write_patched(db, patches, (size_t)(p - patches));
    execute(db, "ROLLBACK", NULL, NULL);
}

/* ---- Reading --------------------------------------------------------------------------------- */

static int check_offset(void *arg, const char *group, const char *topic, int32_t partition,
                        const struct krc_stored *stored)
{
    const struct krc_account *a = &stored->account;
    const int64_t parts[] = {a->from,   a->delivered, a->aborted, a->control,
                             a->absent, a->lost,      a->skipped};
    int64_t rest = a->to;
    (void)arg;
    must(group != NULL && topic != NULL && stored->metadata != NULL && partition >= 0);
    must(stored->offset >= 0 && stored->history >= 1 && stored->leader_epoch >= -1);
    for (size_t i = 0; i < COUNT(parts); rest -= parts[i++])
        must(parts[i] >= 0 && parts[i] <= rest);
    must(rest == 0);
    return 0;
}

static int check_pending(void *arg, const struct krc_pending *pending)
{
    (void)arg;
    must(krc_is_topic_name(pending->topic, strlen(pending->topic)) && pending->member_id != NULL);
    must(pending->partition >= 0 && pending->from >= -1 && pending->to >= 0);
    return 0;
}

static void check_account(void *arg, struct krc_survey_key key, const struct krc_account *account)
{
    check_offset(arg, key.group, key.topic, 0,
                 &(struct krc_stored){.history = 1, .account = *account, .metadata = ""});
}

static void check_past_reset(void *arg, struct krc_survey_key key,
                             const struct krc_past_reset *reset, const char *reason)
{
    (void)arg, (void)reset;
    must(key.group != NULL && key.topic != NULL && reason != NULL);
}

static void check_sample(void *arg, const struct krc_throughput *sample)
{
    (void)arg;
    must(sample->from_ms >= 0 && sample->to_ms >= sample->from_ms && sample->records >= 0);
}

static bool found(int rc)
{
    return fuzz_succeeded(rc, &error) && rc > 0;
}

static void read_rows(struct krc_store *store)
{
    struct krc_stored stored;
    struct krc_stored_epoch epoch;
    struct krc_stored_sink sink;
    const char *text;
    if (found(krc_store_load(store, "g", "t", 0, &stored, &error)))
        check_offset(NULL, "g", "t", 0, &stored);
    if (found(krc_store_load_epochs(store, "g", "t", 0, &epoch, 1, &error)))
        must(epoch.epoch >= -1 && epoch.first_offset >= 0);
    if (found(krc_store_load_sink(store, "t", 0, &sink, &error)))
        must(sink.history >= 1 && sink.length >= 0 && sink.file_offset >= -1);
    must(!found(krc_store_load_cluster(store, "g", &text, &error)) || text != NULL);
    must(!found(krc_store_get_setting(store, "format", &text, &error)) || text != NULL);
    fuzz_succeeded(krc_store_each(store, NULL, check_offset, NULL, &error), &error);
    fuzz_succeeded(krc_store_each_pending(store, check_pending, NULL, &error), &error);
}

/* As a replay does after a crash. */
static int recover(struct krc_store *store)
{
    KRC_TRY(krc_store_require_pending_tables(store, &error));
    KRC_TRY(krc_store_begin(store, &error));
    KRC_TRY(krc_store_end(store, krc_store_undo_pending(store, "t", 0, &error), &error));
    read_rows(store);
    return write_rows(store);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct krc_cursor in = krc_cursor(data, size);
    struct krc_store *store;
    unsigned flags = (unsigned)fuzz_number(&in, 1);
    enum krc_store_mode mode = flags & 1 ? KRC_STORE_EXISTING : KRC_STORE_READ_ONLY;
    if (originals[0] == NULL)
        make_originals();
    write_changed(originals[flags >> 1 & 1], &in);
    if (!fuzz_succeeded(krc_store_open(&store, fuzz_path("store"), mode, &error), &error))
        return 0;
    read_rows(store);
    if (flags & 1)
        fuzz_succeeded(recover(store), &error);
    krc_store_close(store);
    const struct krc_survey survey = {check_account, check_past_reset, check_sample, NULL};
    fuzz_succeeded(krc_survey_store(fuzz_path("store"), &survey, &error), &error);
    return 0;
}
