/*
 * The law: each committed record is delivered exactly once, or reported lost, and the account says
 * which.  The judge reads the databases with plain SQL, and compares them with the leader's log.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "offsets/epochs.h"
#include "tests/simulation/simulation.h"

/* What the readers say about an offset. */
static struct claim {
    const struct batch *delivered; /* NULL: no record */
    bool is_counted, is_lost;
} claims[PARTITIONS][OFFSETS];

static bool was_delivered[BATCH_IDS][OFFSETS / BATCHES]; /* to a member without a database */
static bool is_reported_misjudged[PARTITIONS][OFFSETS];
static bool is_reported_lost[PARTITIONS][OFFSETS];
static bool was_warned;                 /* about a gap that may be a lost segment */
static int64_t unsure_to[PARTITIONS];   /* a member has said that a divergence may begin earlier */
static int64_t reopened_ms[PARTITIONS]; /* when a reader last forgot the open transactions */
static char complaint[400];
static struct outcome counts;

KRC_PRINTF(2, 3) static void require(bool holds, const char *format, ...)
{
    va_list args;
    if (holds || complaint[0] != '\0')
        return;
    va_start(args, format);
    vsnprintf(complaint, sizeof complaint, format, args);
    va_end(args);
}

/* ---- While the readers run ---- */

void judge_start(int partition)
{
    reopened_ms[partition] = run.now_ms;
}

/* Compaction is never a loss, even if the policy is hidden. */
static void take_loss(const struct krc_event *e)
{
    for (int64_t offset = e->from; offset < e->to; offset++) {
        const struct batch *b = batch_at(e->partition, offset);
        if (!run.plan->loses_segments || (!was_recreated && (b == NULL || !b->is_missing)))
            violated("a loss without a cause: t-%d: %s", (int)e->partition, e->message);
        is_reported_lost[e->partition][offset] = true;
    }
}

static void take_gap_warning(const struct krc_event *e)
{
    if (!run.plan->hides_policy || !run.plan->has_keys || run.plan->states_gaps)
        violated("a warning without a cause: t-%d: %s", (int)e->partition, e->message);
    was_warned = true;
}

void judge_event(void *unused, const struct krc_event *e)
{
    (void)unused;
    trace("p%d: t-%d %s: %s", self, (int)e->partition, krc_event_name(e->type), e->message);
    if (krc_event_kind(e) == KRC_KIND_GAP_UNPROVEN)
        take_gap_warning(e);
    if (krc_event_kind(e) == KRC_KIND_END_INCOMPLETE)
        ending_take_cause(e);
    if (e->type == KRC_EVENT_NOTE || e->type == KRC_EVENT_CAUGHT_UP)
        return;
    if (e->type == KRC_EVENT_LOST) {
        take_loss(e);
        return;
    }
    if (e->type == KRC_EVENT_RESET && e->to > truths[e->partition].highest_start && !was_recreated)
        violated("a loss without a cause: t-%d up to %d", (int)e->partition, (int)e->to);
    if (e->type == KRC_EVENT_TRUNCATED && truths[e->partition].elections == 0 && !was_recreated)
        violated("a truncation without a cause: t-%d at %d", (int)e->partition, (int)e->to);
    if (e->type == KRC_EVENT_TRUNCATED && is_joined(run.plan) && e->to <= e->from &&
        strstr(e->message, "are not known") != NULL && unsure_to[e->partition] < e->to)
        unsure_to[e->partition] = e->to;
    if (e->type != KRC_EVENT_MISJUDGED)
        judge_start(e->partition);
    for (int64_t offset = e->from; offset >= 0 && offset < e->to; offset++) {
        is_reported_misjudged[e->partition][offset] |= e->type == KRC_EVENT_MISJUDGED;
        claims[e->partition][offset].is_lost |= e->type == KRC_EVENT_RESET;
    }
}

void judge_delivery(int partition, const struct krc_record *record)
{
    char value[16];
    snprintf(value, sizeof value, "%.*s", (int)record->value.len, (const char *)record->value.data);
    const struct batch *b = batch_by_id(atoi(value));
    if (b == NULL || b->partition != partition || record->offset < b->base ||
        record->offset >= b->base + b->count)
        violated("an invented record: t-%d@%d", partition, (int)record->offset);
    was_delivered[b->id][record->offset - b->base] = true;
}

static bool was_handed_out[PARTITIONS][OFFSETS];

void judge_handed_out(int partition, int64_t from, int64_t to)
{
    for (int64_t offset = from; offset < to; offset++)
        was_handed_out[partition][offset] = true;
}

/* At once, for a worker that finishes afterwards would hide it.  Records that have left the log, or
 * were replaced, can no longer be finished. */
void judge_commit(int partition, int64_t offset)
{
    const struct truth *truth = &truths[partition];
    for (int at = truth->highest_start; at < offset && at < truth->lowest_fork; at++) {
        const struct batch *b = was_recreated ? NULL : batch_at(partition, at);
        if (b != NULL && was_handed_out[partition][at] && !b->was_compacted && !b->is_aborted &&
            !was_delivered[b->id][at - b->base])
            violated("an unfinished record was committed: t-%d@%d", partition, at);
    }
}

/* ---- Records ---- */

/* The leader epoch that a group had for each offset at which a member has resumed, or 0. */
static int resumed_epochs[PARTITIONS][OFFSETS];

void judge_resumption(int partition, int64_t offset, int epoch)
{
    if (offset > 0 && offset < OFFSETS)
        resumed_epochs[partition][offset] = epoch;
}

/* A group's epoch may be one that has no record yet.  So if a log lacks that epoch, but its earlier
 * epochs end exactly at the group's offset, the log looks sound. */
static bool precedes_lookalike(int p, int offset)
{
    for (int at = offset + 1; at < OFFSETS; at++) {
        int epoch = resumed_epochs[p][at];
        if (epoch <= 0)
            continue;
        const struct batch *last = batch_at(p, at - 1), *next = batch_at(p, at);
        if (last != NULL && last->epoch < epoch && (next == NULL || next->epoch > epoch))
            return true;
    }
    return false;
}

/* A leader forgets the epochs below its log start offset, so no client can see a divergence there.
 * A group keeps only one epoch: its members see that two logs diverge, but not always where. */
static bool is_unknowable(int p, int offset)
{
    return offset >= truths[p].lowest_fork &&
           (offset < truths[p].highest_start || offset < unsure_to[p] ||
            precedes_lookalike(p, offset));
}

/* Also for records that an election has since removed from the log. */
static void check_record(int p, int offset, const struct batch *b)
{
    require(b != NULL && b->kind != MARKER && offset >= b->base && offset < b->base + b->count,
            "an invented record: t-%d@%d", p, offset);
    counts.delivered++;
    if (b == NULL || !b->is_aborted)
        return;
    counts.misjudged++;
    require(b->unlisted_ms != 0, "an aborted record was delivered: t-%d@%d", p, offset);
    require(is_reported_misjudged[p][offset] || reopened_ms[p] >= b->unlisted_ms,
            "a wrong list of aborted transactions was not reported: t-%d@%d", p, offset);
}

static void check_offset(int p, int offset, bool is_begun)
{
    const struct claim *c = &claims[p][offset];
    const struct batch *b = batch_at(p, offset);
    bool was_deleted = offset < truths[p].highest_start;
    require(!c->is_lost || was_deleted, "a loss without a cause: t-%d@%d", p, offset);
    counts.lost += c->is_lost;
    if (!is_begun && was_deleted)
        return;
    if (run.plan->resets_to_start && was_deleted && is_unknowable(p, offset))
        return; /* a new history begins at the log start offset, maybe after the end of the last */
    require(c->is_counted || b == NULL, "an offset is in no account: t-%d@%d", p, offset);
    if (is_unknowable(p, offset))
        return;
    require(c->delivered == NULL || c->delivered == b || (b != NULL && b->was_uncopied),
            "a truncation was not noticed: t-%d@%d", p, offset);
    require(!c->is_counted || b != NULL, "an account ends after the log: t-%d@%d", p, offset);
    if (b != NULL && b->is_missing && c->delivered == NULL && !c->is_lost) {
        require(is_reported_lost[p][offset] || was_warned,
                "a lost segment was not reported: t-%d@%d", p, offset);
        counts.missing_lost += is_reported_lost[p][offset];
        counts.missing_warned += !is_reported_lost[p][offset];
    }
    if (b != NULL && b->kind != MARKER && !b->is_aborted && !b->was_compacted)
        require(c->delivered != NULL || c->is_lost, "a committed record is missing: t-%d@%d", p,
                offset);
}

static void check_partition(int p)
{
    int first = 0;
    while (first < OFFSETS && !claims[p][first].is_counted)
        first++;
    require(first == OFFSETS || run.plan->reader == JOINED_CONSUMER || truths[p].starts[first] ||
                first >= truths[p].lowest_fork,
            "reading began after the log start offset: t-%d@%d", p, first);
    for (int offset = 0; offset < OFFSETS; offset++)
        check_offset(p, offset, offset >= first);
}

/* ---- Accounts ---- */

/* A row of `histories` or `stretches`, in the order of the columns of the query. */
struct account {
    int p, history, from, to, delivered, aborted, control, absent, lost, is_newest, is_of_topic;
};

KRC_PRINTF(2, 3) static sqlite3_stmt *query(sqlite3 *db, const char *format, ...)
{
    char sql[600];
    sqlite3_stmt *rows;
    va_list args;
    va_start(args, format);
    vsnprintf(sql, sizeof sql, format, args);
    va_end(args);
    int rc = sqlite3_prepare_v2(db, sql, -1, &rows, NULL);
    require(rc == SQLITE_OK, "cannot read a database: %s", sqlite3_errmsg(db));
    return rows;
}

/* Reads a row of numbers, or ends the query. */
static bool next_row(sqlite3_stmt *rows, void *numbers)
{
    int rc = sqlite3_step(rows);
    for (int i = 0; rc == SQLITE_ROW && i < sqlite3_column_count(rows); i++)
        memcpy((char *)numbers + i * sizeof(int), &(int){sqlite3_column_int(rows, i)}, sizeof(int));
    require(rc == SQLITE_ROW || rc == SQLITE_DONE, "cannot read a database: %s",
            sqlite3_errstr(rc));
    if (rc != SQLITE_ROW)
        sqlite3_finalize(rows);
    return rc == SQLITE_ROW;
}

static const char *prefix(void)
{
    return run.plan->reader == CONSUMER ? "krc_" : "";
}

/* A new history delivers records again, so it has to begin where two logs diverge.  krc goes back
 * further only if it does not know the epochs there. */
static void begin_history(const struct account *a)
{
    const struct truth *truth = &truths[a->p];
    bool lacks_epochs = run.plan->is_compacted || partition_at(a->p)->epoch >= KRC_EPOCHS_MAX ||
                        a->from <= truth->highest_start;
    bool replaces = false;
    for (int offset = a->from; offset < OFFSETS; offset++) {
        replaces |= claims[a->p][offset].is_counted;
        claims[a->p][offset] = (struct claim){0};
    }
    require(!replaces || !a->is_of_topic || truth->forks[a->from] ||
                (lacks_epochs && truth->lowest_fork < OFFSETS),
            "a history without a cause: t-%d@%d", a->p, a->from);
    require(was_recreated || a->history <= 1 + 2 * truth->elections, /* by epoch, then by log end */
            "more histories than elections explain: t-%d", a->p);
    counts.histories++;
    counts.fourth_histories += a->history == 4 && !was_recreated && truth->elections >= 3;
}

static void claim_records(sqlite3 *db, const struct account *a)
{
    int row[2], count = 0;
    sqlite3_stmt *rows =
        query(db,
              "SELECT offset, CAST(value AS INT) FROM records WHERE partition = %d "
              "AND history = %d AND offset >= %d AND offset < %d",
              a->p, a->history, a->from, a->to);
    for (; next_row(rows, row); count++) {
        struct claim *c = &claims[a->p][row[0]];
        require(c->delivered == NULL, "a duplicate: t-%d@%d", a->p, row[0]);
        c->delivered = batch_by_id(row[1]);
        check_record(a->p, row[0], c->delivered);
    }
    require(count == a->delivered, "a wrong count of records: t-%d has %d, not %d", a->p, count,
            a->delivered);
}

static void claim_losses(sqlite3 *db, const struct account *a)
{
    int row[2], count = 0;
    sqlite3_stmt *rows = query(db,
                               "SELECT max(lost_from, %d), min(lost_to, %d) FROM %sresets "
                               "WHERE partition = %d AND history = %d",
                               a->from, a->to, prefix(), a->p, a->history);
    while (next_row(rows, row))
        for (int offset = row[0]; offset < row[1]; offset++, count++) {
            require(claims[a->p][offset].delivered == NULL, "lost and delivered: t-%d@%d", a->p,
                    offset);
            claims[a->p][offset].is_lost = true;
        }
    int doubted = 0;
    for (int offset = a->from; offset < a->to; offset++)
        doubted += is_reported_lost[a->p][offset];
    require(count <= a->lost && a->lost <= count + doubted,
            "a wrong count of losses: the resets of t-%d have %d, not %d", a->p, count, a->lost);
}

/* An aborted batch counts as absent if compaction came first. */
static void check_undelivered(const struct account *a)
{
    int control = 0, aborted = 0, compacted = 0;
    require(a->delivered + a->lost + a->control + a->aborted + a->absent == a->to - a->from,
            "an account does not add up: t-%d", a->p);
    for (int offset = a->from; offset < a->to; offset++) {
        const struct batch *b = batch_at(a->p, offset);
        if (claims[a->p][offset].delivered != NULL || claims[a->p][offset].is_lost)
            continue;
        if (b == NULL || is_unknowable(a->p, offset))
            return;
        /* A replica has no epochs for batches that were compacted before it copied the log.  So no
         * client can see a divergence within them, and its account may still be of the other log. */
        if (b->was_uncopied && offset >= truths[a->p].lowest_fork)
            return;
        control += b->kind == MARKER;
        aborted += b->kind != MARKER && b->is_aborted;
        compacted += b->was_compacted;
    }
    require(a->control == control && a->aborted <= aborted && a->absent <= compacted,
            "a wrong account: t-%d has %d control, %d aborted, %d absent, not %d, %d, %d", a->p,
            control, aborted, compacted, a->control, a->aborted, a->absent);
}

static void claim_account(sqlite3 *db, const struct account *a)
{
    if (a->history > 1)
        begin_history(a);
    for (int offset = a->from; offset < a->to; offset++) {
        require(!claims[a->p][offset].is_counted, "an offset is in two accounts: t-%d@%d", a->p,
                offset);
        claims[a->p][offset].is_counted = true;
    }
    claim_records(db, a);
    claim_losses(db, a);
    if (!a->is_of_topic)
        memset(claims[a->p], 0, sizeof claims[a->p]);
    else if (a->is_newest)
        check_undelivered(a);
}

static void claim_database(sqlite3 *db)
{
    struct account a;
    int delivered = 0, count;
    sqlite3_stmt *rows =
        query(db,
              "SELECT partition, history, from_offset, to_offset, delivered, aborted, control, "
              "absent, lost, "
              "history = max(history) OVER (PARTITION BY partition), coalesce(topic_id = ?, 1) "
              "FROM (SELECT * FROM %shistories %s) ORDER BY 1, 2",
              prefix(), is_joined(run.plan) ? "UNION ALL SELECT * FROM stretches" : "");
    sqlite3_bind_blob(rows, 1, &world.topics[0].id, sizeof(struct krc_uuid), SQLITE_STATIC);
    for (; next_row(rows, &a); delivered += a.delivered)
        claim_account(db, &a);
    for (rows = query(db, "SELECT count(*) FROM records"); next_row(rows, &count);)
        require(count == delivered, "records are in no account: %d", count - delivered);
    if (is_joined(run.plan))
        for (rows = query(db, "SELECT count(*) FROM pending"); next_row(rows, &count);)
            require(count == 0, "commits are pending: %d", count);
}

static void claim_databases(void)
{
    memset(claims, 0, sizeof claims);
    if (run.plan->has_bucket)
        claim_database(bucket_inspect());
    for (int process = 0; process < run.plan->processes - run.plan->has_jobs; process++) {
        sqlite3 *db = disk_inspect(process);
        if (db != NULL)
            claim_database(db);
        sqlite3_close(db);
    }
}

/* Members without a database have no accounts, only the group's committed offset. */
static void claim_committed(int p)
{
    for (int offset = 0; offset < OFFSETS; offset++) {
        struct claim *c = &claims[p][offset];
        const struct batch *b = batch_at(p, offset);
        c->is_counted =
            b != NULL && offset < truths[p].highest_commit && offset >= truths[p].group_start;
        c->delivered = b != NULL && was_delivered[b->id][offset - b->base] ? b : NULL;
        if (c->delivered != NULL)
            check_record(p, offset, c->delivered);
    }
}

const char *judge(void)
{
    complaint[0] = '\0';
    counts = *run.outcome;
    if (run.plan->reader != JOINED_CONSUMER)
        claim_databases();
    for (int p = 0; p < run.plan->partitions; p++) {
        if (run.plan->reader == JOINED_CONSUMER)
            claim_committed(p);
        check_partition(p);
    }
    require(group.foreign_commits == 0, "a member committed another member's partition: %d times",
            group.foreign_commits);
    if (complaint[0] != '\0')
        return complaint;
    *run.outcome = counts;
    return NULL;
}
