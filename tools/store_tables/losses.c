/* Reads and writes the tables "causes" and "losses". */
#include "store_tables/losses.h"

#include "base/names.h"
#include "store/private.h"

int krc_store_create_losses(struct krc_store *store, krc_error *error)
{
    static const char sql[] = "CREATE TABLE causes (            -- why a later history began\n"
                              "  topic TEXT NOT NULL,\n"
                              "  partition INT NOT NULL,\n"
                              "  history INT NOT NULL,\n"
                              "  cause INT NOT NULL,            -- 1: truncated, 2: recreated\n"
                              "  PRIMARY KEY (topic, partition, history)\n"
                              ") STRICT, WITHOUT ROWID;\n"
                              "CREATE TABLE losses (            -- of [from_offset, to_offset)\n"
                              "  topic TEXT NOT NULL,\n"
                              "  partition INT NOT NULL,\n"
                              "  history INT NOT NULL,\n"
                              "  from_offset INT NOT NULL,\n"
                              "  to_offset INT NOT NULL,\n"
                              "  kind INT NOT NULL,             -- 1: lost, 2: skipped\n"
                              "  PRIMARY KEY (topic, partition, history, from_offset)\n"
                              ") STRICT, WITHOUT ROWID";
    return krc_store_create(store, sql, "create the tables", error);
}

/*
 * Derives the causes in a store older than version 3.  A move to another cluster deletes the topic
 * ids; then only the reason text of a reset shows that a topic was recreated.
 */
#define EARLIER_CAUSES                                                                            \
    "SELECT topic, partition, history, iif(topic_id <> (SELECT topic_id FROM histories WHERE"     \
    " (group_id, topic, partition, history) = (h.group_id, h.topic, h.partition, h.history - 1))" \
    " OR EXISTS (SELECT 1 FROM resets WHERE (group_id, topic, partition, history) = (h.group_id," \
    " h.topic, h.partition, h.history) AND instr(reason, 'the topic was recreated')), 2, 1)"      \
    " FROM histories h WHERE history > 1"
#define EARLIER_LOSSES                                                                       \
    "SELECT topic, partition, history, lost_from, lost_to, 1 FROM resets WHERE lost_from < " \
    "lost_to"

/* ---- Reading --------------------------------------------------------------------------------- */

struct loss_walk {
    struct krc_store *store;
    krc_stored_cause_fn *each_cause; /* only one of the two callbacks is set */
    krc_stored_loss_fn *each_loss;
    void *arg;
};

static int pass_cause_or_loss(const struct loss_walk *w, sqlite3_stmt *row, krc_error *error)
{
    const char *topic = (const char *)sqlite3_column_text(row, 0);
    if (sqlite3_errcode(w->store->db) == SQLITE_NOMEM)
        return krc_fail_nomem(error, 1);
    int32_t partition = sqlite3_column_int(row, 1), history = sqlite3_column_int(row, 2);
    int kind = sqlite3_column_int(row, sqlite3_column_count(row) - 1);
    if (topic == NULL || krc_check_topic_name(topic, NULL) < 0 || partition < 0 || history < 1 ||
        kind < 1 || kind > 2)
        return krc_store_fail_damaged(w->store, error, "invalid row in the table causes or losses");
    if (w->each_cause != NULL)
        return w->each_cause(w->arg, &(struct krc_stored_cause){topic, partition, history, kind},
                             error);
    int64_t from = sqlite3_column_int64(row, 3), to = sqlite3_column_int64(row, 4);
    if (from < 0 || to <= from)
        return krc_store_fail_damaged(w->store, error, "invalid range in the table losses");
    return w->each_loss(
        w->arg, &(struct krc_stored_loss){topic, partition, history, from, to, kind}, error);
}

static int walk_rows(const struct loss_walk *w, const char *sql, krc_error *error)
{
    sqlite3_stmt *row;
    int rc = KRC_OK, code = sqlite3_prepare_v2(w->store->db, sql, -1, &row, NULL);
    while (row != NULL && rc == KRC_OK && (code = sqlite3_step(row)) == SQLITE_ROW)
        rc = pass_cause_or_loss(w, row, error);
    if (rc == KRC_OK && code != SQLITE_DONE)
        rc = krc_store_fail(w->store, error, "read the losses");
    sqlite3_finalize(row);
    return rc;
}

int krc_store_each_cause(struct krc_store *store, krc_stored_cause_fn *each, void *arg,
                         krc_error *error)
{
    const char *sql = store->version < KRC_STORE_ARCHIVE_VERSION
                          ? EARLIER_CAUSES " ORDER BY 1, 2, 3"
                          : "SELECT topic, partition, history, cause FROM causes ORDER BY 1, 2, 3";
    return walk_rows(&(struct loss_walk){store, .each_cause = each, .arg = arg}, sql, error);
}

int krc_store_each_loss(struct krc_store *store, krc_stored_loss_fn *each, void *arg,
                        krc_error *error)
{
    const char *sql = store->version < KRC_STORE_ARCHIVE_VERSION
                          ? EARLIER_LOSSES " ORDER BY 1, 2, 3, 4"
                          : "SELECT topic, partition, history, from_offset, to_offset, kind FROM "
                            "losses ORDER BY 1, 2, 3, 4";
    return walk_rows(&(struct loss_walk){store, .each_loss = each, .arg = arg}, sql, error);
}

/* ---- Writing --------------------------------------------------------------------------------- */

#define THAT_PARTITION " topic = ?1 AND partition = ?2"

/* Runs a statement whose parameters are the topic, followed by the numbers. */
static int write_rows(struct krc_store *store, const char *sql, const char *topic,
                      const int64_t *numbers, krc_error *error)
{
    sqlite3_stmt *statement;
    int code = sqlite3_prepare_v2(store->db, sql, -1, &statement, NULL);
    for (int i = 1; code == SQLITE_OK && i <= sqlite3_bind_parameter_count(statement); i++)
        code = i == 1 ? sqlite3_bind_text(statement, i, topic, -1, SQLITE_STATIC)
                      : sqlite3_bind_int64(statement, i, numbers[i - 2]);
    int rc = code == SQLITE_OK && sqlite3_step(statement) == SQLITE_DONE
                 ? KRC_OK
                 : krc_store_fail(store, error, "write the losses");
    sqlite3_finalize(statement);
    return rc;
}

int krc_store_derive_losses(struct krc_store *store, const char *topic, int32_t partition,
                            krc_error *error)
{
    static const char causes[] =
        "REPLACE INTO causes " EARLIER_CAUSES " AND (?1 IS NULL OR" THAT_PARTITION ")";
    static const char losses[] =
        "REPLACE INTO losses " EARLIER_LOSSES " AND (?1 IS NULL OR" THAT_PARTITION ")";
    KRC_TRY(write_rows(store, causes, topic, (int64_t[]){partition}, error));
    return write_rows(store, losses, topic, (int64_t[]){partition}, error);
}

int krc_store_put_cause(struct krc_store *store, const struct krc_stored_cause *row,
                        krc_error *error)
{
    return write_rows(store, "REPLACE INTO causes VALUES (?, ?, ?, ?)", row->topic,
                      (int64_t[]){row->partition, row->history, row->cause}, error);
}

int krc_store_put_loss(struct krc_store *store, const struct krc_stored_loss *row, krc_error *error)
{
    static const char sql[] =
        "REPLACE INTO losses VALUES (?1, ?2, ?3, coalesce((SELECT iif(to_offset = ?4 AND kind = ?6,"
        " from_offset, ?4) FROM losses WHERE" THAT_PARTITION " AND history = ?3"
        " ORDER BY from_offset DESC LIMIT 1), ?4), ?5, ?6)";
    return write_rows(store, sql, row->topic,
                      (int64_t[]){row->partition, row->history, row->from, row->to, row->kind},
                      error);
}

int krc_store_withdraw_losses(struct krc_store *store, const char *topic, int32_t partition,
                              int64_t from, krc_error *error)
{
    static const char later[] = "DELETE FROM losses WHERE from_offset >= ?3 AND" THAT_PARTITION;
    static const char extended[] =
        "UPDATE losses SET to_offset = ?3 WHERE to_offset > ?3 AND" THAT_PARTITION;
    KRC_TRY(write_rows(store, later, topic, (int64_t[]){partition, from}, error));
    return write_rows(store, extended, topic, (int64_t[]){partition, from}, error);
}

int krc_store_find_last_loss(struct krc_store *store, struct krc_stored_loss *loss,
                             krc_error *error)
{
    char sql[2 * KRC_TOPIC_NAME_MAX + 200];
    sqlite3_int64 to;
    sqlite3_snprintf(sizeof sql, sql,
                     "SELECT ifnull(max(to_offset), 0) FROM losses"
                     " WHERE topic = %Q AND partition = %d AND history = %d",
                     loss->topic, (int)loss->partition, (int)loss->history);
    KRC_TRY(krc_store_query_number(store, sql, &to, error));
    loss->to = to;
    return KRC_OK;
}
