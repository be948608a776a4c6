/*
 * What the processes run: applications that use only krc.h, as its comments advise.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/simulation/simulation.h"

static const char *const topics[] = {"t"};

/* The seed chooses one value of each; NULL: the default. */
static const struct {
    const char *name, *values[3];
} properties[] = {
    {"bootstrap.servers", {"n1:9092", "n2:9092,n3:9092", "n1:9092,n2:9092,n3:9092"}},
    {"heartbeat.interval.ms", {"500", "1000", "2000"}},
    {"max.poll.interval.ms", {"8000", "15000", "30000"}},
    {"request.timeout.ms", {"2000", "5000"}},
    {"default.api.timeout.ms", {"5000", "15000"}},
    {"metadata.max.age.ms", {"3000"}},
    {"fetch.max.bytes", {"200", "1000"}},
    {"max.partition.fetch.bytes", {"1", "300"}},
    {"commit.interval.bytes", {"300", "2000"}},
    {"client.rack", {"r"}},
    {"partition.assignment.strategy", {"range", "sticky", "cooperative-sticky"}},
    {"batch.merge.records", {"5", "500"}},
};

/* Faults that look like a wrong configuration: see README.md. */
static bool is_ambiguous(const krc_error *error)
{
    return strstr(error->message, "at the first request, repeatedly") != NULL ||
           (late_explains_fencing() && strstr(error->message, "FENCED_INSTANCE_ID") != NULL);
}

/* An end that is compacted away, hidden or lost looks like a loss if nothing else tells. */
static bool is_unexplained_tail(const krc_error *error)
{
    const struct plan *plan = run.plan;
    bool lacks_policy = plan->hides_policy && !plan->states_gaps && plan->is_compacted;
    return error->code == KRC_E_INCOMPLETE &&
           (plan->is_redpanda || lacks_policy || plan->loses_segments ||
            strstr(error->message, "remote storage") != NULL);
}

/* Faults may end a reader, but only with an error that a restart cures, and only in a call that
 * began before they were over. */
void check_error(const krc_error *error)
{
    int code = error->code;
    bool is_of_disk = code == KRC_E_NO_SPACE || code == KRC_E_STORE;
    trace("p%d: %s: %s", self, krc_code_name(code), error->message);
    if (error->kind == KRC_KIND_END_INCOMPLETE)
        return; /* its causes have been judged */
    if (code != KRC_E_TIMEOUT && code != KRC_E_IO && code != KRC_E_INTERRUPTED &&
        !is_ambiguous(error) && !is_unexplained_tail(error) &&
        !(code == KRC_E_FENCED && is_joined(run.plan)) && !(is_of_disk && disk_has_failed()))
        violated("%s: %s", krc_code_name(code), error->message);
    if (code == KRC_E_INTERRUPTED && run.plan->reader == CONSUMER && process_is_interrupted(NULL))
        return; /* krc_poll notices it only when it waits, which a backlog delays */
    int64_t began_ms = run.now_ms - run.api_timeout_ms; /* at the earliest */
    bool is_slow_commit = code == KRC_E_TIMEOUT && strstr(error->message, "OffsetCommit") != NULL;
    if (began_ms > run.calm_ms && !(is_slow_commit && late_explains_slow_commit(began_ms)))
        violated("an error without a fault: %s", error->message);
}

static bool is_job(void)
{
    return run.plan->has_jobs && self == 1;
}

static int set_number(krc_config *config, const char *name, int number, krc_error *error)
{
    char text[16];
    snprintf(text, sizeof text, "%d", number);
    return krc_config_set(config, name, text, error);
}

static int configure(krc_config *config, krc_error *error)
{
    uint64_t random = run.plan->seed << 32;
    for (int i = 0; i < COUNT(properties); i++) {
        const char *value = properties[i].values[draw(&random, 3)];
        if (value != NULL)
            KRC_TRY(krc_config_set(config, properties[i].name, value, error));
    }
    KRC_TRY(set_number(config, "session.timeout.ms", run.plan->session_ms, error));
    run.api_timeout_ms = atoi(krc_config_get(config, "default.api.timeout.ms"));
    if (run.plan->grows) /* by default, a new partition may be unknown for five minutes */
        KRC_TRY(krc_config_set(config, "metadata.max.age.ms", "10000", error));
    if (run.plan->has_small_buffers) { /* so that a short log is a backlog */
        KRC_TRY(krc_config_set(config, "fetch.max.bytes", "600", error));
        KRC_TRY(krc_config_set(config, "max.partition.fetch.bytes", "40", error));
    }
    if (run.plan->resets_to_start)
        KRC_TRY(krc_config_set(config, "auto.offset.reset", "earliest", error));
    if (run.plan->states_gaps)
        KRC_TRY(krc_config_set(config, "log.gaps", "compacted", error));
    if (run.plan->has_bucket)
        KRC_TRY(krc_config_set(config, "commit.max.delay.ms", "2000", error));
    if (run.plan->drops_uploads)
        KRC_TRY(krc_config_set(config, "s3.missing.files", "reread", error));
    KRC_TRY(set_number(config, "transaction.stuck.ms", STUCK_MS, error));
    KRC_TRY(set_number(config, "window.wait.ms", WINDOW_WAIT_MS, error));
    KRC_TRY(krc_config_set(config, "heartbeat.thread", "false", error));
    krc_config_set_interrupt(config, process_is_interrupted, NULL);
    if (run.plan->uses_read && !is_job())
        KRC_TRY(configure_reading(config, error));
    if (!run.plan->commits)
        return KRC_OK;
    KRC_TRY(krc_config_set(config, "group.id", "g", error));
    if (!is_joined(run.plan))
        return krc_config_set(config, "commit.to.group", "true", error);
    if (run.plan->has_workers) {
        KRC_TRY(krc_config_set(config, "enable.auto.commit", "true", error));
        KRC_TRY(krc_config_set(config, "auto.commit.interval.ms", "300", error));
    }
    if (run.plan->is_static)
        KRC_TRY(krc_config_set(config, "group.instance.id", (char[]){'p', '0' + self, 0}, error));
    return krc_config_set(config, "group.protocol", run.plan->is_classic ? "classic" : "consumer",
                          error);
}

/* ---- A replay into a table or a bucket, alone or as a member ---- */

static void on_failure(void *unused, const krc_error *error)
{
    (void)unused;
    check_error(error);
    process_interrupt();
}

static bool wants_all(void *unused, const struct krc_partition *partition)
{
    (void)unused, (void)partition;
    return true;
}

static int replay(const krc_config *config, krc_error *error)
{
    struct krc_replay_partition partitions[PARTITIONS];
    char to[80];
    bool joins = is_joined(run.plan);
    int named = joins ? 0 : run.plan->grows ? 1 : run.plan->partitions;
    snprintf(to, sizeof to, "sqlite:%s", disk_path());
    for (int p = 0; p < PARTITIONS; p++)
        partitions[p] = (struct krc_replay_partition){"t", p, KRC_EARLIEST, KRC_NO_END};
    krc_replay_options options = {.to = run.plan->has_bucket ? "s3://lake" : to,
                                  .follow = run.plan->follows,
                                  .join = joins,
                                  .new_history = !joins || run.plan->has_bucket,
                                  .partitions = partitions,
                                  .partition_count = (size_t)named,
                                  .wants = run.plan->grows && !joins ? wants_all : NULL,
                                  .topics = topics,
                                  .topic_count = joins,
                                  .event = judge_event,
                                  .failure = on_failure};
    ending_begin(joins ? world.topics[0].count : named);
    KRC_TRY(krc_replay(config, &options, error));
    if (!joins && !options.follow && !process_is_interrupted(NULL))
        ending_judge();
    return KRC_OK;
}

/* ---- Polling, pauses and seeks ---- */

static int64_t resume_ms[PARTITIONS];
static bool must_seek[PARTITIONS];

/* What a process knows from its calls and events. */
static struct partition {
    bool is_paused, is_revoked;
    bool is_retried; /* since the last poll, so krc_position is still after that batch */
    krc_batch *kept; /* processed, but neither acknowledged nor released yet */
} known[PROCESSES][PARTITIONS];

void note_retry(int partition)
{
    known[self][partition].is_retried = true;
}

void pause_partition(void)
{
    resume_ms[any_partition()] = end_of_delay();
}

void seek_back(void)
{
    must_seek[any_partition()] = true;
}

/* The position has moved, or the partition is gone: it cannot be acknowledged any more. */
static void drop_kept(int p)
{
    krc_release(known[self][p].kept);
    known[self][p].kept = NULL;
}

static void pause_or_resume(krc *consumer, int p)
{
    bool pauses = run.now_ms < resume_ms[p];
    if (pauses == known[self][p].is_paused ||
        (pauses ? krc_pause : krc_resume)(consumer, "t", p) < 0)
        return;
    trace("p%d %s t-%d", self, pauses ? "pauses" : "resumes", p);
    known[self][p].is_paused = pauses;
}

static int seek(krc *consumer, int p, krc_error *error)
{
    struct krc_position at;
    if (!must_seek[p] || krc_position(consumer, "t", p, &at) < 0 || at.position <= 0)
        return KRC_OK;
    if (run.plan->has_workers && (known[self][p].is_revoked || known[self][p].is_retried))
        return KRC_OK; /* it would skip the batches that were dropped or retried */
    int offset = any(8) == 0 ? KRC_STORED : any((int)at.position);
    trace("p%d seeks t-%d@%d", self, p, offset);
    must_seek[p] = false;
    drop_kept(p);
    judge_start(p);
    return krc_seek(consumer, "t", p, offset, error);
}

void take_event(const struct krc_event *e)
{
    judge_event(NULL, e);
    if (e->type == KRC_EVENT_FENCED || e->type == KRC_EVENT_TRUNCATED)
        drop_kept(e->partition);
    if (e->type == KRC_EVENT_ASSIGNED)
        known[self][e->partition] = (struct partition){0};
    if (e->type == KRC_EVENT_REVOKED || e->type == KRC_EVENT_FENCED)
        known[self][e->partition].is_revoked = true;
    if (e->type == KRC_EVENT_REVOKED)
        pool_drop_some(e->partition);
}

void check_readable(int partition)
{
    const struct partition *p = &known[self][partition];
    if (p->is_paused || p->is_revoked)
        violated("records of a %s partition: t-%d", p->is_paused ? "paused" : "revoked", partition);
}

static void check_batch(const krc_batch *batch)
{
    struct krc_batch_info info;
    krc_batch_info(batch, &info);
    check_readable(info.partition);
}

int pause_and_seek(krc *consumer, krc_error *error)
{
    for (int p = 0; p < PARTITIONS; p++) {
        pause_or_resume(consumer, p);
        KRC_TRY(seek(consumer, p, error));
        known[self][p].is_retried = false;
    }
    return KRC_OK;
}

static int poll_batch(krc *consumer, krc_batch **batch, krc_error *error)
{
    KRC_TRY(pause_and_seek(consumer, error));
    int rc = krc_poll(consumer, 500, batch);
    if (rc < 0)
        *error = *krc_last_error(consumer);
    for (struct krc_event event; krc_event_next(consumer, &event) == 1;)
        take_event(&event);
    if (rc == 1)
        check_batch(*batch);
    return rc;
}

/* ---- A consumer that commits records and offsets to its own database ---- */

int execute(sqlite3 *db, const char *sql, krc_error *error)
{
    if (sqlite3_exec(db, sql, NULL, NULL, NULL) != SQLITE_OK)
        return krc_fail(error, KRC_E_STORE, "%s: %s", sql, sqlite3_errmsg(db));
    return KRC_OK;
}

/* Commits record by record, so that positions are also inside batches. */
int insert_record(krc *consumer, int partition, const struct krc_record *record, sqlite3 *db,
                  krc_error *error)
{
    char sql[200];
    KRC_TRY(krc_commit(consumer, error));
    snprintf(sql, sizeof sql,
             "INSERT INTO records SELECT partition, history, %d, %.*s FROM krc_offsets WHERE "
             "partition = %d; %s",
             (int)record->offset, (int)record->value.len, (const char *)record->value.data,
             partition, any(8) == 0 ? "COMMIT; BEGIN" : "");
    return execute(db, sql, error);
}

static int insert_batch(krc *consumer, krc_batch *batch, sqlite3 *db, krc_error *error)
{
    struct krc_batch_info info;
    struct krc_record record;
    krc_batch_info(batch, &info);
    while (krc_next(batch, &record) == 1) {
        KRC_TRY(krc_ack(consumer, "t", info.partition, record.offset + 1, error));
        KRC_TRY(insert_record(consumer, info.partition, &record, db, error));
    }
    krc_release(batch);
    return KRC_OK;
}

static int insert_all(krc *consumer, sqlite3 *db, krc_error *error)
{
    KRC_TRY(execute(db,
                    "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;"
                    "CREATE TABLE IF NOT EXISTS records (partition, history, offset, value)",
                    error));
    KRC_TRY(krc_store_sqlite_attach(consumer, db, error));
    KRC_TRY(krc_subscribe(consumer, "t", KRC_STORED, KRC_NO_END, error));
    KRC_TRY(execute(db, "BEGIN", error));
    if (run.plan->uses_read)
        return insert_records(consumer, db, error);
    for (;;) {
        krc_batch *batch;
        int rc = poll_batch(consumer, &batch, error);
        KRC_TRY(rc);
        KRC_TRY(rc == 1 ? insert_batch(consumer, batch, db, error) : krc_commit(consumer, error));
        if (rc == 0)
            KRC_TRY(execute(db, "COMMIT; BEGIN", error));
    }
}

static int consume_into_database(const krc_config *config, krc_error *error)
{
    krc *consumer;
    sqlite3 *db;
    KRC_TRY(krc_open(&consumer, config, error));
    sqlite3_open(disk_path(), &db);
    int rc = insert_all(consumer, db, error);
    krc_close(consumer);
    sqlite3_close(db);
    return rc;
}

/* ---- A member that commits to its group: at least once ---- */

static void on_commit(void *unused, const krc_error *error)
{
    (void)unused;
    if (error->code < 0)
        check_error(error);
}

static int acknowledge_kept(krc *consumer, int p, krc_error *error)
{
    struct krc_batch_info info;
    if (known[self][p].kept == NULL)
        return KRC_OK;
    krc_batch_info(known[self][p].kept, &info);
    KRC_TRY(krc_ack(consumer, "t", p, info.next_offset, error));
    drop_kept(p);
    return KRC_OK;
}

static int process_batch(krc *consumer, krc_batch *batch, krc_error *error)
{
    struct krc_batch_info info;
    struct krc_record record;
    if (run.plan->has_workers) {
        pool_add(batch);
        return KRC_OK;
    }
    krc_batch_info(batch, &info);
    while (krc_next(batch, &record) == 1) {
        process_step();
        judge_delivery(info.partition, &record);
    }
    work_slowly(consumer);
    KRC_TRY(acknowledge_kept(consumer, info.partition, error));
    known[self][info.partition].kept = batch;
    return KRC_OK;
}

static int process_all(krc *consumer, krc_error *error)
{
    KRC_TRY(krc_join(consumer, topics, 1, error));
    if (run.plan->uses_read)
        return process_records(consumer, error);
    for (;;) {
        krc_batch *batch;
        int rc = poll_batch(consumer, &batch, error);
        if (rc == KRC_E_INTERRUPTED)
            return krc_leave(consumer, error);
        KRC_TRY(rc == 1 ? process_batch(consumer, batch, error) : rc);
        pool_work(consumer);
        for (int p = 0; p < PARTITIONS; p++)
            KRC_TRY(any(3) > 0 ? acknowledge_kept(consumer, p, error) : KRC_OK);
        if (rc == 1 && any(4) > 0)
            continue;
        rc = any(2) ? krc_commit(consumer, error)
                    : krc_commit_async(consumer, on_commit, NULL, error);
        if (rc < 0)
            check_error(error);
    }
}

static int consume_in_group(const krc_config *config, krc_error *error)
{
    krc *consumer;
    KRC_TRY(krc_open(&consumer, config, error));
    int rc = process_all(consumer, error);
    krc_close(consumer);
    return rc;
}

void reader_main(void)
{
    static int (*const readers[READERS])(const krc_config *, krc_error *) = {
        [REPLAY] = replay,
        [CONSUMER] = consume_into_database,
        [JOINED_REPLAY] = replay,
        [JOINED_CONSUMER] = consume_in_group,
    };
    krc_config *config = krc_config_new();
    krc_error error = {0};
    memset(known[self], 0, sizeof known[self]);
    pool_open();
    late_restart();
    for (int p = 0; !is_job() && p < PARTITIONS; p++)
        judge_start(p);
    int rc = configure(config, &error);
    if (rc >= 0 && is_job() && run.plan->is_nightly)
        rc = run_nightly(config, &error);
    else if (rc >= 0)
        rc = (is_job() ? run_job : readers[run.plan->reader])(config, &error);
    if (rc < 0)
        check_error(&error);
    krc_config_free(config);
}
