/*
 * The tables krc_checkpoints and krc_losses, and the fence that stops a partition's former owner.
 */
#include "private.h"

/* Tables that exist need no privilege to create them. */
static void create_tables(saver *s)
{
    begin(s);
    saver_execute(s, BEFORE_CREATE, NULL);
    if (saver_execute(s, FIND_TABLE, SAVER_VALUES(saver_string("krc_checkpoints"))) == 0)
        saver_execute(s,
                      "CREATE TABLE IF NOT EXISTS krc_checkpoints (group_id TEXT NOT NULL, topic "
                      "TEXT NOT NULL, partition_id INTEGER NOT NULL, next_offset BIGINT NOT NULL, "
                      "checkpoint TEXT, token VARCHAR(32) NOT NULL DEFAULT '', format_version "
                      "INTEGER NOT NULL DEFAULT 1, PRIMARY KEY (group_id, topic, partition_id))",
                      NULL);
    if (saver_execute(s, FIND_TABLE, SAVER_VALUES(saver_string("krc_losses"))) == 0)
        saver_execute(s,
                      "CREATE TABLE IF NOT EXISTS krc_losses (id " SERIAL
                      " PRIMARY KEY, group_id TEXT NOT NULL, topic TEXT NOT NULL, partition_id "
                      "INTEGER NOT NULL, from_offset BIGINT NOT NULL, to_offset BIGINT, reason "
                      "TEXT NOT NULL, message TEXT NOT NULL, recorded_at " TIME
                      " NOT NULL DEFAULT CURRENT_TIMESTAMP)",
                      NULL);
    if (saver_execute(s, FIND_PRIVILEGE, NULL) == 0)
        write_log(s, KRC_LEVEL_WARNING,
                  "this role cannot insert into krc_losses, so the run will end if Kafka loses "
                  "records: grant INSERT on krc_losses");
}

void prepare_tables(saver *s)
{
    if (!s->has_tables)
        create_tables(s);
    if (s->options.prepare != NULL) {
        begin(s);
        s->options.prepare(s, s->options.arg);
    }
    commit(s);
    s->has_tables |= s->failure == NO_FAILURE;
}

struct row new_row(const char *topic, int32_t partition)
{
    struct row row = {.partition = partition};
    snprintf(row.topic, sizeof row.topic, "%s", topic);
    return row;
}

static void take_row(saver *s, const char *const *columns, void *unused)
{
    char *rest;
    struct row row = new_row(columns[0], (int32_t)strtol(columns[1], NULL, 10));
    row.at.next_offset = strtoll(columns[2], &rest, 10);
    snprintf(row.at.text, sizeof row.at.text, "%s", columns[3] != NULL ? columns[3] : "");
    snprintf(row.token, sizeof row.token, "%s", columns[4]);
    if (strcmp(columns[5], "1") != 0)
        set_failure(s, FINAL, "krc_checkpoints has the format %s: copy a newer saver.c",
                    columns[5]);
    if (rest == columns[2] || *rest != '\0' || row.at.next_offset < 0)
        set_failure(s, FINAL, "krc_checkpoints has the offset \"%s\": set it to 0 or more",
                    columns[2]);
    s->rows = resized(s->rows, s->row_count + 1, sizeof row);
    s->rows[s->row_count++] = row;
    (void)unused;
}

void read_rows(saver *s)
{
    s->row_count = 0;
    saver_query(s,
                "SELECT topic, partition_id, next_offset, checkpoint, token, format_version FROM "
                "krc_checkpoints WHERE group_id = $1",
                SAVER_VALUES(saver_string(s->group)), take_row, NULL);
}

/* The partition -1 stands for any. */
const struct row *find_row(const saver *s, const char *topic, int32_t partition)
{
    for (size_t i = 0; i < s->row_count; i++)
        if ((s->rows[i].partition == partition || partition < 0) &&
            strcmp(s->rows[i].topic, topic) == 0)
            return &s->rows[i];
    return NULL;
}

static bool is_same_checkpoint(const struct krc_checkpoint *a, const struct krc_checkpoint *b)
{
    return a->next_offset == b->next_offset && strcmp(a->text, b->text) == 0;
}

bool has_changed(const saver *s, const struct row *seen)
{
    const struct row *row = find_row(s, seen->topic, seen->partition);
    return row == NULL || !is_same_checkpoint(&row->at, &seen->at) ||
           strcmp(row->token, seen->token) != 0;
}

/* ---- The fence ------------------------------------------------------------------------------- */

#define VALUES_OF(row)                                                               \
    KEY_OF(row), saver_integer((row)->at.next_offset), saver_string((row)->at.text), \
        saver_string((row)->token)

/* Queues a write with a new token, on the condition that the row is as `seen`, or absent if that is NULL. */
static void write_row(saver *s, struct row *row, const struct row *seen)
{
    unsigned long long random[2] = {0};
    if (getentropy(random, sizeof random) != 0)
        saver_fail(s, "cannot get a random token");
    snprintf(row->token, sizeof row->token, "%016llx%016llx", random[0], random[1]);
    if (seen == NULL)
        queue_statement(
            s,
            "INSERT INTO krc_checkpoints (group_id, topic, partition_id, next_offset, checkpoint, "
            "token) VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT DO NOTHING",
            SAVER_VALUES(VALUES_OF(row)));
    else
        queue_statement(s,
                        "UPDATE krc_checkpoints SET next_offset = $4, checkpoint = $5, token "
                        "= $6 WHERE group_id = $1 AND topic = $2 AND partition_id = $3 AND "
                        "next_offset = $7 AND token = $8",
                        SAVER_VALUES(VALUES_OF(row), saver_integer(seen->at.next_offset),
                                     saver_string(seen->token)));
}

/* Commits these rows, unless one of them differs from its entry in `seen`.  NULL: they are new. */
static void commit_rows(saver *s, struct row *rows, const struct row *seen, size_t count)
{
    begin(s);
    queue_statement(s, BEFORE_UPDATE, NULL);
    s->queued_rows = 0; /* the handler's statements have all been waited for */
    for (size_t i = 0; i < count; i++)
        write_row(s, &rows[i], seen != NULL ? &seen[i] : NULL);
    db_wait(s);
    if ((size_t)s->queued_rows != count)
        set_failure(s, TEMPORARY, "somebody else has moved the checkpoint");
    for (size_t i = 0; i < count && s->options.moved != NULL && s->failure == NO_FAILURE; i++)
        s->options.moved(s, rows[i].topic, rows[i].partition, &rows[i].at, s->options.arg);
    commit(s);
}

/*
 * The first member inserts the rows of all partitions, so any later partition is new, and starts at 0.
 * A second consumer finds the starts, because a member can only look at its own partitions.
 */
void insert_rows(saver *s, const char *topic, const struct krc_committed_query *partitions,
                 size_t count)
{
    int64_t start = find_row(s, topic, -1) != NULL ? 0 : s->has_cluster ? KRC_STORED : KRC_EARLIEST;
    struct row *rows = resized(NULL, count, sizeof *rows);
    size_t missing = 0;
    krc *scout = NULL;
    (void)KAFKA(krc_open, &scout, s->options.config);
    for (size_t i = 0; i < count; i++) {
        if (find_row(s, topic, partitions[i].partition) != NULL)
            continue;
        struct row *row = &rows[missing++];
        *row = new_row(topic, partitions[i].partition);
        (void)KAFKA(krc_assign, scout, topic, row->partition, start, KRC_NO_END);
        (void)KAFKA(krc_checkpoint, scout, topic, row->partition, &row->at);
    }
    krc_close(scout);
    commit_rows(s, rows, NULL, missing);
    free(rows);
    read_rows(s);
}

/* Ends the transaction.  With `all`, it also moves the rows of partitions that have only passed
 * markers and aborted records. */
void commit_positions(saver *s, bool all)
{
    struct row *rows = resized(NULL, s->share_count, sizeof *rows);
    struct row *seen = resized(NULL, s->share_count, sizeof *seen);
    size_t count = 0;
    FOR_EACH_SHARE (s) {
        if (share->state != UNSAVED && !(all && share->state == PLACED))
            continue;
        struct row *next = &rows[count];
        *next = share->seen;
        (void)KAFKA(krc_checkpoint, s->member, next->topic, next->partition, &next->at);
        if (share->state == PLACED && is_same_checkpoint(&next->at, &share->seen.at))
            continue;
        share->state = UNSAVED;
        seen[count++] = share->seen;
    }
    if (count > 0)
        commit_rows(s, rows, seen, count);
    const struct row *written = rows;
    FOR_EACH_SHARE (s) {
        if (share->state == UNSAVED && s->failure == NO_FAILURE)
            *share = (struct share){*written++, .state = PLACED, .is_revoked = share->is_revoked};
    }
    free(rows);
    free(seen);
}

/* ---- Losses ---------------------------------------------------------------------------------- */

/* A negative `to` is unknown. */
static void insert_loss(saver *s, const struct krc_event *e, const char *reason, int64_t from,
                        int64_t to)
{
    saver_execute(s,
                  "INSERT INTO krc_losses (group_id, topic, partition_id, from_offset, to_offset, "
                  "reason, message) VALUES ($1, $2, $3, $4, $5, $6, $7)",
                  SAVER_VALUES(KEY_OF(e), saver_integer(from),
                               to < 0 ? saver_string(NULL) : saver_integer(to),
                               saver_string(reason), saver_string(e->message)));
}

void record_loss(saver *s, const struct krc_event *e)
{
    if (e->type == KRC_EVENT_TRUNCATED)
        insert_loss(s, e, "truncated", e->to, -1);
    else if (e->type == KRC_EVENT_RECREATED)
        insert_loss(s, e, "recreated", e->from, -1);
    else if (e->type != KRC_EVENT_INCOMPLETE && e->from < e->to)
        insert_loss(s, e, e->type == KRC_EVENT_RESET ? "deleted" : krc_event_name(e->type), e->from,
                    e->to);
    if (e->type == KRC_EVENT_RECREATED && e->to > 0)
        insert_loss(s, e, "deleted", 0, e->to);
    if (s->options.lost != NULL)
        s->options.lost(s, e, s->options.arg);
    s->is_incomplete = true;
}
