/*
 * A job that continues at its stored offsets, reads no events, and exits at its first error.
 *
 * If all its calls succeed, it has got every committed record that no earlier run has got or reported.
 * If it fails, its next run gets past the loss, and does not repeat the work before a stuck transaction.
 */
#include <stdio.h>

#include "consumer/config/config.h"
#include "tests/simulation/simulation.h"

/* What all runs together have seen.  The judge takes the losses from the log, which the job ignores. */
static struct seen {
    bool has_succeeded;
    int first_start; /* the first successful run may have begun as late as this */
    bool was_delivered[OFFSETS], was_reported[OFFSETS];
} seen[PARTITIONS];

/* The same for the current run. */
static struct tonight {
    int losses;
    int64_t finished[PARTITIONS], lost_to[PARTITIONS][OFFSETS];
} tonight;

static void take_logged(const struct krc_logger *logger, const struct krc_event *e)
{
    (void)logger;
    trace("p%d: %s-%d: %s", self, e->topic, (int)e->partition, e->message);
    if (krc_event_kind(e) == KRC_KIND_END_INCOMPLETE)
        ending_take_cause(e);
    bool is_loss = e->type != KRC_EVENT_NOTE && krc_event_level(e) == KRC_LEVEL_ERROR;
    tonight.losses += is_loss;
    if (!is_loss || e->from < 0)
        return;
    for (int64_t at = e->from; at < e->to; at++)
        seen[e->partition].was_reported[at] = true;
    if (e->type == KRC_EVENT_RESET || e->type == KRC_EVENT_LOST)
        tonight.lost_to[e->partition][e->from] = e->to;
}

static void ignore_line(void *arg, enum krc_level level, const char *line)
{
    (void)arg, (void)level, (void)line;
}

static void handle_record(int partition, const struct krc_record *record)
{
    process_step();
    seen[partition].was_delivered[record->offset] = true;
    tonight.finished[partition] = record->offset + 1;
}

static int read_all(krc *consumer, krc_error *error)
{
    struct krc_message m;
    int rc, timeout_ms = any(2) ? -1 : KRC_CATCH_UP;
    KRC_TRY(krc_subscribe(consumer, "t", KRC_STORED,
                          timeout_ms == KRC_CATCH_UP ? KRC_NO_END : KRC_PRESENT_END, error));
    while ((rc = krc_read(consumer, timeout_ms, &m, error)) == 1)
        handle_record(m.partition, &m.record);
    return rc;
}

static int poll_all(krc *consumer, krc_error *error)
{
    KRC_TRY(krc_subscribe(consumer, "t", KRC_STORED, KRC_PRESENT_END, error));
    for (krc_batch *batch; !krc_ended(consumer); krc_done(batch)) {
        struct krc_batch_info info;
        if (krc_poll(consumer, 500, &batch) < 0) {
            *error = *krc_last_error(consumer);
            return error->code;
        }
        if (batch != NULL)
            krc_batch_info(batch, &info);
        for (struct krc_record record; krc_next(batch, &record) == 1;)
            handle_record(info.partition, &record);
    }
    return KRC_OK;
}

/* ---- The laws ---- */

static bool has_one_history(int p)
{
    return truths[p].elections == 0 && !was_recreated;
}

static void judge_success(void)
{
    if (tonight.losses > 0)
        violated("a loss without an error: p%d", self);
    ending_judge();
    for (int p = 0; p < run.plan->partitions; p++) {
        struct seen *s = &seen[p];
        if (!s->has_succeeded)
            s->first_start = truths[p].highest_start;
        s->has_succeeded = true;
        for (int at = s->first_start; at < ending_stable(p) && has_one_history(p); at++)
            if (is_deliverable(p, at) && !s->was_delivered[at] && !s->was_reported[at])
                violated("a record that no run has got or reported: t-%d@%d", p, at);
    }
    run.outcome->jobs++;
}

static int64_t stored_offset(int p)
{
    char sql[80];
    sqlite3_stmt *row = NULL;
    sqlite3 *db = disk_inspect(self);
    snprintf(sql, sizeof sql, "SELECT offset FROM offsets WHERE partition = %d", p);
    sqlite3_prepare_v2(db, sql, -1, &row, NULL);
    int64_t offset = sqlite3_step(row) == SQLITE_ROW ? sqlite3_column_int64(row, 0) : -1;
    sqlite3_finalize(row);
    sqlite3_close(db);
    return offset;
}

static void require_stored(int p, int64_t offset, const char *law)
{
    if (offset > 0 && has_one_history(p) && !disk_has_failed() && stored_offset(p) < offset)
        violated("%s: t-%d is stored at %d, not at %d", law, p, (int)stored_offset(p), (int)offset);
}

/* A program may exit without krc_close, so the store must be right when the error is returned. */
static void judge_failure(const krc_error *error)
{
    if (error->code == KRC_E_LOST && error->offset >= 0) {
        require_stored(error->partition, tonight.lost_to[error->partition][error->offset],
                       "a restart meets the same loss");
        run.outcome->passed_losses++;
    }
    for (int p = 0; p < PARTITIONS && error->kind == KRC_KIND_END_INCOMPLETE; p++)
        require_stored(p, tonight.finished[p], "a restart repeats finished work");
}

int run_nightly(krc_config *config, krc_error *error)
{
    krc *consumer;
    tonight = (struct tonight){0};
    krc_config_set_log(config, ignore_line, NULL);
    config->logger.event = take_logged;
    KRC_TRY(krc_config_set(config, "offset.store.file", disk_path(), error));
    KRC_TRY(krc_config_set(config, "enable.auto.commit", "true", error));
    ending_begin(run.plan->partitions);
    KRC_TRY(krc_open(&consumer, config, error));
    int rc = any(2) ? read_all(consumer, error) : poll_all(consumer, error);
    if (rc == KRC_OK)
        judge_success();
    else
        judge_failure(error);
    krc_close(consumer);
    return rc == KRC_E_LOST ? KRC_OK : rc;
}
