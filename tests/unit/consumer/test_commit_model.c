/*
 * Runs random sequences of the calls that applications make, for each destination of offsets: seeks
 * inside open transactions, savepoints, restarts, and calls from commit callbacks.  Only the
 * application's own rows judge the result:
 *
 *   1. No committed offset, in a store or in the group, passes a good record that has no durable row.
 *   2. In the end each good record has a row; with an attached database, exactly one.
 *   3. A call that waits for commits sees all work that was finished before an accepted request.
 *   4. Each accepted request gets one callback, in the order of the requests.
 *   5. The group follows the store, and has its last offsets when the consumer is closed.
 *
 * FIRST_SEED and SEEDS choose the runs.  A failure prints its seed and its last steps.
 */
#include <string.h>

#include "base/clock.h"
#include "tests/support/attached.h"

enum { PARTITIONS = 2, OFFSETS_MAX = 1024, STEPS = 100, REQUESTS_MAX = 4096 };
enum destination { GROUP, FILE_ALONE, FILE_AND_GROUP, DATABASE, DATABASE_AND_GROUP, DESTINATIONS };

static struct model {
    unsigned seed;
    uint64_t random;
    enum destination destination;
    bool is_good[PARTITIONS][OFFSETS_MAX]; /* a committed record that the application can save */
    int64_t finished[PARTITIONS], requested[PARTITIONS];
    char tickets[REQUESTS_MAX]; /* their addresses number the requests */
    int requests, callbacks, depth;
    bool is_calm; /* nothing fails any more, and callbacks make no calls */
    char steps[3000];
} m;

static int64_t pick(int64_t count)
{
    m.random = m.random * 6364136223846793005U + 1442695040888963407U;
    return (int64_t)(m.random >> 33) % count;
}

KRC_PRINTF(1, 2) static void say(const char *format, ...)
{
    enum { HALF = sizeof m.steps / 2, STEP_MAX = 60 };
    if (strlen(m.steps) > sizeof m.steps - STEP_MAX)
        memmove(m.steps, m.steps + HALF, HALF);
    va_list args;
    va_start(args, format);
    vsnprintf(m.steps + strlen(m.steps), STEP_MAX, format, args);
    va_end(args);
}

static void require(bool holds, const char *rule, int partition, int64_t offset)
{
    ck_assert_msg(holds, "seed %u: %s: t-%d at %lld, after%s", m.seed, rule, partition,
                  (long long)offset, m.steps);
}

#define MUST(call) require((call) >= 0, error.message, -1, -1)

static bool is_attached(void)
{
    return m.destination >= DATABASE;
}

static bool has_copy(void)
{
    return m.destination == FILE_AND_GROUP || m.destination == DATABASE_AND_GROUP;
}

static void append_to(int partition)
{
    struct world_partition *p = &topic->partitions[partition];
    enum { ABORTED, COMMITTED, KINDS = 5 };
    int64_t kind = pick(KINDS);
    serve_lock();
    for (int i = 0; i < 5; i++)
        m.is_good[partition][p->end + i] = kind != ABORTED && pick(12) > 0;
    if (kind <= COMMITTED) {
        put_txn(p, 7, 5);
        (kind == ABORTED ? put_abort : put_commit)(p, 7);
    } else {
        put_plain(p, 5);
    }
    serve_unlock();
}

static void append(void)
{
    append_to((int)pick(PARTITIONS));
}

/* ---- The judges ------------------------------------------------------------------------------ */

static void require_rows(int partition, int64_t end, const char *rule)
{
    int64_t good = 0;
    for (int64_t at = 0; at < end; at++)
        good += m.is_good[partition][at];
    require(good == durable("SELECT count(DISTINCT offset) FROM saved WHERE partition = %d AND "
                            "offset < %lld",
                            partition, (long long)end),
            rule, partition, end);
}

static void check_offsets(void)
{
    for (int i = 0; i < PARTITIONS; i++) {
        require_rows(i, group_offset(i), "the group has passed an unsaved record");
        if (is_attached())
            require_rows(i, durable_offset(i), "the database has passed an unsaved record");
    }
}

static int64_t look_up(int partition)
{
    struct krc_committed_query query = {.topic = "t", .partition = partition};
    int64_t requested = m.requested[partition];
    say(" list");
    MUST(krc_list_committed(handle, &query, 1, &error));
    require(query.offset >= requested || requested == 0, "a requested commit is missing", partition,
            query.offset);
    require_rows(partition, query.offset, "a commit has passed an unsaved record");
    return query.offset;
}

static void look_up_any(void)
{
    look_up((int)pick(PARTITIONS));
}

/* ---- Records --------------------------------------------------------------------------------- */

static void seek_to(int partition, int64_t offset)
{
    say(" seek(%d:%lld)", partition, (long long)offset);
    MUST(krc_seek(handle, "t", partition, offset, &error));
}

/* Saves records up to one that is bad or fails for now, and returns the offset at which it stopped. */
static int64_t save_records(krc_batch *batch, const struct krc_batch_info *info, int64_t *first)
{
    for (struct krc_record record; krc_next(batch, &record) == 1;) {
        char text[80];
        bool is_good = m.is_good[info->partition][record.offset];
        *first = *first < 0 ? record.offset : *first;
        if (!m.is_calm && pick(is_good ? 15 : 2) == 0)
            return record.offset;
        snprintf(text, sizeof text, "INSERT INTO saved VALUES (%d, %lld)", (int)info->partition,
                 (long long)record.offset);
        if (is_good)
            sql(db, text);
    }
    return info->next_offset;
}

/* Keeps the saved part of a batch, and seeks to the failed record, or past it if it is bad. */
static void stop_inside(krc_batch *batch, int partition, int64_t first, int64_t failed)
{
    bool seeks_first = pick(2);
    int64_t target = failed + !m.is_good[partition][failed];
    if (seeks_first)
        seek_to(partition, target);
    if (failed > first)
        MUST(krc_ack_batch(batch, failed, &error));
    krc_release(batch);
    if (!seeks_first)
        seek_to(partition, target);
}

static void handle_batch(krc_batch *batch)
{
    struct krc_batch_info info;
    int64_t first = -1;
    krc_batch_info(batch, &info);
    sql(db, "SAVEPOINT batch");
    int64_t end = save_records(batch, &info, &first);
    bool is_undone = end < info.next_offset && pick(3) == 0;
    sql(db, is_undone ? "ROLLBACK TO batch; RELEASE batch" : "RELEASE batch");
    m.finished[info.partition] = is_undone ? first : end;
    say(" save(%d:%lld-%lld)", (int)info.partition, (long long)first,
        (long long)m.finished[info.partition]);
    if (end == info.next_offset) {
        krc_done(batch);
    } else if (is_undone && pick(2)) {
        say(" retry");
        krc_retry(batch);
    } else {
        stop_inside(batch, info.partition, first, m.finished[info.partition]);
    }
}

static void begin_transaction(void)
{
    if (is_attached() && sqlite3_get_autocommit(db))
        sql(db, pick(2) ? "BEGIN" : "BEGIN IMMEDIATE");
}

static void poll_once(void)
{
    krc_batch *batch;
    require(krc_poll(handle, 2, &batch) >= 0, krc_last_error(handle)->message, -1, -1);
    for (struct krc_event event; krc_event_next(handle, &event) == 1;)
        require(krc_event_level(&event) > KRC_LEVEL_ERROR &&
                    krc_event_kind(&event) != KRC_KIND_COMMIT_FAILED,
                event.message, event.partition, event.from);
    if (batch == NULL)
        return;
    begin_transaction();
    handle_batch(batch);
}

/* ---- Commits to a group or a file ------------------------------------------------------------ */

static void note_request(void)
{
    for (int i = 0; i < PARTITIONS && !is_attached(); i++)
        m.requested[i] = m.finished[i] > m.requested[i] ? m.finished[i] : m.requested[i];
}

static void commit(void)
{
    say(" commit");
    MUST(krc_commit(handle, &error));
    note_request();
}

/* Names a partition that is not assigned, as a program does that also commits for others. */
static void commit_exactly(void)
{
    say(" exactly");
    MUST(krc_commit_exactly(handle, &(struct krc_exact_offset){.topic = "u", .offset = pick(9)}, 1,
                            &error));
}

static void seek_to_finished(void)
{
    int partition = (int)pick(PARTITIONS);
    if (m.finished[partition] > 0)
        seek_to(partition, m.finished[partition]);
}

static void commit_later(void);

static void on_committed(void *ticket, const krc_error *result)
{
    static void (*const calls[])(void) = {commit_later, commit_later,     commit_later,
                                          commit,       seek_to_finished, commit_exactly};
    require(result->code == KRC_OK, result->message, -1, -1);
    require(ticket == &m.tickets[m.callbacks], "callbacks are out of order", -1, m.callbacks);
    m.callbacks++;
    say(" {");
    m.depth++;
    for (int64_t left = m.is_calm || m.depth > 2 ? 0 : pick(3); left > 0; left--)
        calls[pick(sizeof calls / sizeof *calls)]();
    m.depth--;
    say(" }");
}

static void commit_later(void)
{
    int rc = krc_commit_async(handle, on_committed, &m.tickets[m.requests], &error);
    say(" async(%d)", rc);
    MUST(rc);
    m.requests++;
    note_request();
}

/* ---- Commits to the application's database --------------------------------------------------- */

static void commit_transaction(void)
{
    commit();
    if (!sqlite3_get_autocommit(db))
        sql(db, "COMMIT");
    say(" COMMIT");
}

static void roll_back(void)
{
    say(" ROLLBACK");
    if (!sqlite3_get_autocommit(db))
        sql(db, "ROLLBACK");
    MUST(krc_rollback(handle, &error));
}

/* Undoes a part of a transaction, including a krc_commit, and goes on with the same transaction. */
static void roll_back_part(void)
{
    begin_transaction();
    commit();
    sql(db, "SAVEPOINT part");
    say(" SAVEPOINT");
    poll_once();
    poll_once();
    if (pick(2))
        commit();
    sql(db, "ROLLBACK TO part; RELEASE part");
    for (int i = 0; i < PARTITIONS; i++)
        seek_to(i, KRC_STORED);
}

/* ---- A run ----------------------------------------------------------------------------------- */

static void start(void)
{
    (is_attached() ? open_attached : open_consumer)();
    for (int i = 0; i < PARTITIONS; i++)
        MUST(krc_assign(handle, "t", i, KRC_STORED, KRC_NO_END, &error));
}

static void restart(void)
{
    bool was_calm = m.is_calm;
    say(" restart");
    m.is_calm = true;
    if (!sqlite3_get_autocommit(db))
        sql(db, "ROLLBACK");
    if (m.destination == GROUP) /* closing abandons a commit to a group, which could arrive late */
        commit();
    close_consumer();
    m.callbacks = m.requests;
    m.is_calm = was_calm;
    start();
    for (int i = 0; i < PARTITIONS; i++) {
        int64_t stored = look_up(i);
        require(!has_copy() || group_offset(i) == stored, "the group lacks the last offset", i,
                stored);
        m.finished[i] = 0;
    }
}

static void step(void)
{
    static void (*const with_file[])(void) = {
        commit_later, commit_later, commit_later, look_up_any, look_up_any, commit, commit_exactly};
    static void (*const with_database[])(void) = {begin_transaction,  commit,    commit_transaction,
                                                  commit_transaction, roll_back, roll_back,
                                                  roll_back_part};
    int64_t choice = pick(60);
    if (choice == 0)
        restart();
    else if (choice < 40)
        (choice < 10 ? append : poll_once)();
    else
        (is_attached() ? with_database : with_file)[pick(sizeof with_file / sizeof *with_file)]();
    check_offsets();
}

static bool is_at_end(int partition)
{
    int64_t end = topic->partitions[partition].end;
    return position(partition).committed == end && (!has_copy() || group_offset(partition) == end);
}

/* With an attached database, this loop makes all its calls inside transactions. */
static void read_to_end(void)
{
    int64_t deadline_ms = krc_monotonic_ms() + 3 * (int64_t)SOON_MS;
    m.is_calm = true;
    do {
        require(krc_monotonic_ms() < deadline_ms, "commits do not reach the end", is_at_end(0), -1);
        begin_transaction();
        poll_once();
        commit_transaction();
    } while (!is_at_end(0) || !is_at_end(1) || m.callbacks < m.requests);
}

static void configure(void)
{
    if (m.destination == FILE_ALONE || m.destination == FILE_AND_GROUP)
        change_store(tempdir_path("store.db"));
    set("commit.to.group", has_copy() ? "true" : "false");
    if (pick(4) == 0)
        set("max.poll.records", "2");
    if (m.seed % 7 < 3)
        set("batch.merge.records", "6");
    if (pick(4) == 0)
        set("work.between.polls", "true");
    if (!is_attached() && pick(4) == 0) {
        set("enable.auto.commit", "true");
        set("auto.commit.interval.ms", "3");
    }
    if (pick(2))
        sql(db, "PRAGMA journal_mode = WAL");
    sql(db, "CREATE TABLE saved (partition, offset)");
}

START_TEST(any_sequence_of_calls)
{
    m = (struct model){.seed = (unsigned)_i, .random = (uint64_t)_i};
    m.destination = (enum destination)(m.seed % DESTINATIONS);
    serve_lock();
    world_topic("u", 1);
    serve_unlock();
    configure();
    for (int i = 0; i < 4 * PARTITIONS; i++)
        append_to(i % PARTITIONS);
    start();
    for (int64_t left = 1 + pick(STEPS); left > 0; left--)
        step();
    read_to_end();
    restart();
    int64_t doubled =
        durable("SELECT offset FROM saved GROUP BY partition, offset HAVING count() > 1");
    require(doubled < 0 || !is_attached(), "a record is saved twice", -1, doubled);
}
END_TEST

static int number(const char *name, int standard)
{
    const char *text = getenv(name);
    return text != NULL ? (int)strtol(text, NULL, 10) : standard;
}

int main(void)
{
    TCase *tc = begin_tests("consumer/commit_model", begin_attached, end_attached);
    int first = number("FIRST_SEED", 1);
    krc_use_work_between_polls();
    tcase_add_loop_test(tc, any_sequence_of_calls, first, first + number("SEEDS", 100));
    return end_tests("consumer/commit_model", tc);
}
