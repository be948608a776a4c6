/*
 * Runs random sequences of calls on a consumer with an attached database, in which any statement can
 * be busy, fail or roll back.  Meanwhile records are written and deleted, and the topic is recreated.
 * The rules are:
 *
 *   1. Each record is saved once, or the database records it as lost.
 *   2. Reading goes on when the fault ends.
 *   3. The group gets only offsets that the database has committed, and in the end the newest ones.
 *
 * Odd seeds recover with krc_rollback, and even seeds with seeks to KRC_STORED.
 * FIRST_SEED and SEEDS choose the runs.  A failure prints its seed and its steps.
 */
#include <krc-bindings.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "tests/support/attached.h"

enum { PARTITIONS = 2, OFFSETS_MAX = 1024, STEPS = 80, UNKNOWN = -1 };

enum fault { NO_FAULT, INTERRUPT, READ_ERROR, FULL_DISK, ABORT, ROLLBACK, REFUSED_COMMIT, FAULTS };

static struct model {
    unsigned seed;
    uint64_t random;
    bool calls_rollback, seeks, recreates, mirrors, has_wal, was_recreated;
    enum fault fault;
    int64_t countdown; /* how many chances for that fault pass before it strikes */
    struct reading {
        int pass;       /* each seek and each recreation begins another pass over the partition */
        int64_t start;  /* of this pass */
        bool has_begun; /* this pass has delivered a batch, or the database has its start */
        bool is_record[OFFSETS_MAX], was_durable[OFFSETS_MAX];
    } partitions[PARTITIONS];
    krc_batch *held;       /* it is not saved yet */
    krc_batch *void_batch; /* it was held during a krc_rollback */
    char steps[3000];
} m;

static int64_t pick(int64_t count)
{
    m.random = m.random * 6364136223846793005U + 1442695040888963407U;
    return (int64_t)(m.random >> 33) % count;
}

KRC_PRINTF(1, 2) static void say(const char *format, ...)
{
    size_t len = strlen(m.steps);
    va_list args;
    va_start(args, format);
    vsnprintf(m.steps + len, sizeof m.steps - len, format, args);
    va_end(args);
}

static void require(bool holds, const char *rule, int partition, int64_t offset)
{
    ck_assert_msg(holds, "seed %u: %s: t-%d at %lld, after%s", m.seed, rule, partition,
                  (long long)offset, m.steps);
}

/* ---- Faults of the database ------------------------------------------------------------------ */

static bool strikes(enum fault fault)
{
    if (m.fault != fault || m.countdown-- > 0)
        return false;
    say(" FAULT(%d)", (int)fault);
    m.fault = NO_FAULT;
    return true;
}

static int on_progress(void *unused)
{
    (void)unused;
    return strikes(INTERRUPT);
}

static int on_commit(void *unused)
{
    (void)unused;
    return strikes(REFUSED_COMMIT);
}

static void on_trigger(sqlite3_context *context, int count, sqlite3_value **values)
{
    (void)count;
    sqlite3_result_int(context, strikes((enum fault)sqlite3_value_int(values[0])));
}

static ssize_t on_read(int fd, void *data, size_t len, int64_t at)
{
    bool fails = strikes(READ_ERROR);
    errno = ETIMEDOUT;
    return fails ? -1 : pread(fd, data, len, (off_t)at);
}

static ssize_t on_write(int fd, const void *data, size_t len, int64_t at)
{
    bool fails = strikes(FULL_DISK);
    errno = ENOSPC;
    return fails ? -1 : pwrite(fd, data, len, (off_t)at);
}

static void install_faults(void)
{
    static const char *const tables[] = {"saved",      "krc_offsets", "krc_histories",
                                         "krc_resets", "krc_epochs",  "krc_clusters"};
    sqlite3_vfs *files = sqlite3_vfs_find(NULL);
    files->xSetSystemCall(files, "pread64", (sqlite3_syscall_ptr)on_read);
    files->xSetSystemCall(files, "pwrite64", (sqlite3_syscall_ptr)on_write);
    sqlite3_progress_handler(db, 1, on_progress, NULL);
    sqlite3_commit_hook(db, on_commit, NULL);
    sqlite3_create_function(db, "strikes", 1, SQLITE_UTF8, NULL, on_trigger, NULL, NULL);
    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++) {
        char text[300];
        snprintf(text, sizeof text,
                 "CREATE TEMP TRIGGER t%zu BEFORE INSERT ON %s BEGIN"
                 " SELECT raise(ABORT, 'abort') WHERE strikes(%d);"
                 " SELECT raise(ROLLBACK, 'rollback') WHERE strikes(%d); END",
                 i, tables[i], ABORT, ROLLBACK);
        sql(db, text);
    }
}

static void plan_fault(void)
{
    m.fault = (enum fault)pick(FAULTS);
    m.countdown = pick(m.fault == INTERRUPT ? 1 << pick(10) : 5);
}

static void unlock(void)
{
    if (sqlite3_get_autocommit(other))
        return;
    say(" unlock");
    sql(other, "ROLLBACK");
}

/* These locks make reads, BEGIN IMMEDIATE and COMMIT busy, in this order.  With a write-ahead log,
 * the third would block nothing, and would hide new commits from the checks. */
static void lock(void)
{
    static const char *const locks[] = {"BEGIN EXCLUSIVE", "BEGIN IMMEDIATE",
                                        "BEGIN; SELECT count(*) FROM saved"};
    int kind = (int)pick(m.has_wal ? 2 : 3);
    unlock();
    if (sqlite3_exec(other, locks[kind], NULL, NULL, NULL) == SQLITE_OK)
        say(" lock(%d)", kind);
}

/* ---- The log --------------------------------------------------------------------------------- */

static void append_to(int partition, bool is_aborted)
{
    struct world_partition *p = &topic->partitions[partition];
    bool is_transaction = is_aborted || pick(3) == 0;
    serve_lock();
    memset(&m.partitions[partition].is_record[p->end], !is_aborted, 5);
    if (is_transaction) {
        put_txn(p, 7, 5);
        (is_aborted ? put_abort : put_commit)(p, 7);
    } else {
        put_plain(p, 5);
    }
    serve_unlock();
}

static void append(void)
{
    append_to((int)pick(PARTITIONS), pick(5) == 0);
}

static void delete_records(void)
{
    int partition = (int)pick(PARTITIONS);
    struct world_partition *p = &topic->partitions[partition];
    serve_lock();
    world_delete(p, p->start + pick(p->end - p->start + 1));
    serve_unlock();
    say(" delete(%d:%lld)", partition, (long long)p->start);
}

static void begin_pass(int partition, int64_t start)
{
    m.partitions[partition].pass++;
    m.partitions[partition].start = start;
    m.partitions[partition].has_begun = start >= 0;
}

static void recreate(void)
{
    if (!m.recreates || m.was_recreated)
        return;
    say(" recreate");
    m.was_recreated = true;
    serve_lock();
    world_recreate(topic);
    serve_unlock();
    for (int i = 0; i < PARTITIONS; i++) {
        begin_pass(i, UNKNOWN);
        memset(m.partitions[i].is_record, 0, OFFSETS_MAX);
    }
}

/* ---- The application ------------------------------------------------------------------------- */

/* Until a pass has begun, a start at the log start follows the records that are deleted. */
static void note_starts(void)
{
    for (int i = 0; i < PARTITIONS && !m.was_recreated; i++) {
        struct reading *reading = &m.partitions[i];
        int64_t from = position(i).read.from;
        if (reading->start < 0 || (!reading->has_begun && from > reading->start))
            reading->start = from;
    }
}

static void finish_void_batch(void)
{
    struct krc_batch_info info;
    if (m.void_batch == NULL)
        return;
    krc_batch_info(m.void_batch, &info);
    ck_assert_int_eq(krc_ack_batch(m.void_batch, info.next_offset, &error), 1);
    (pick(2) ? krc_done : krc_retry)(m.void_batch);
    m.void_batch = NULL;
}

static void recover(void)
{
    say(" recover");
    note_starts();
    while (!sqlite3_get_autocommit(db))
        sqlite3_exec(db, "ROLLBACK", NULL, NULL, NULL);
    if (m.calls_rollback) {
        OK(krc_rollback(handle, &error));
        finish_void_batch();
        m.void_batch = m.held;
    } else {
        krc_release(m.held);
        for (int i = 0; i < PARTITIONS; i++)
            OK(krc_seek(handle, "t", i, KRC_STORED, &error));
    }
    m.held = NULL;
}

static bool run_or_recover(const char *text)
{
    bool has_run = sqlite3_exec(db, text, NULL, NULL, NULL) == SQLITE_OK;
    if (!has_run)
        recover();
    return has_run;
}

static bool is_of_present_topic(const krc_batch *batch)
{
    return memcmp(krc_batch_topic_id(batch), &topic->id, sizeof topic->id) == 0;
}

static void save(void)
{
    struct krc_batch_info info;
    if (m.held == NULL ||
        (sqlite3_get_autocommit(db) && !run_or_recover(pick(2) ? "BEGIN" : "BEGIN IMMEDIATE")))
        return;
    krc_batch_info(m.held, &info);
    for (struct krc_record record; krc_next(m.held, &record) == 1;) {
        char text[100];
        snprintf(text, sizeof text, "INSERT INTO saved VALUES (%d, %d, %lld)", (int)info.partition,
                 is_of_present_topic(m.held) ? m.partitions[info.partition].pass : -1,
                 (long long)record.offset);
        if (!run_or_recover(text))
            return;
    }
    bool acknowledges = pick(2);
    if (acknowledges)
        OK(krc_ack_batch(m.held, info.next_offset, &error));
    (acknowledges ? krc_release : krc_done)(m.held);
    m.held = NULL;
}

static void commit_all(void);

/* Without unsaved work, the seek outlives any rollback.  test_commit_model.c has the other seeks. */
static void seek_to(int partition, int64_t target)
{
    save();
    if (!sqlite3_get_autocommit(db))
        commit_all();
    say(" seek(%d:%lld)", partition, (long long)target);
    begin_pass(partition, target < 0 ? UNKNOWN : target);
    if (krc_seek(handle, "t", partition, target, &error) < 0)
        recover();
}

static int64_t any_start(int partition)
{
    return pick(2) ? pick(topic->partitions[partition].end + 1) : -1 - pick(2);
}

static void seek(void)
{
    int partition = (int)pick(PARTITIONS);
    if (m.seeks)
        seek_to(partition, any_start(partition));
}

/* With auto.offset.reset=none, the application chooses where to go on. */
static bool is_refused_reset(int rc)
{
    return rc == KRC_E_NOT_FOUND || rc == KRC_E_OUT_OF_RANGE || rc == KRC_E_RECREATED ||
           rc == KRC_E_TRUNCATED;
}

/* A merged batch may span markers, so its count of records does not tell. */
static int64_t first_offset_of(const krc_batch *batch, int32_t records)
{
    struct krc_record_spans spans[OFFSETS_MAX];
    ck_assert(records > 0 && records <= OFFSETS_MAX);
    krc_batch_spans(batch, spans);
    return spans[0].offset;
}

static void note_delivery(void)
{
    struct krc_batch_info info;
    krc_batch_info(m.held, &info);
    struct reading *reading = &m.partitions[info.partition];
    say(" got(%d:%lld)", (int)info.partition, (long long)info.next_offset);
    reading->has_begun = true;
    if (m.was_recreated && reading->start < 0 && is_of_present_topic(m.held))
        reading->start = first_offset_of(m.held, info.records);
}

static void poll_once(void)
{
    save();
    bool was_open = !sqlite3_get_autocommit(db);
    int rc = krc_poll(handle, 2, &m.held);
    note_starts();
    if (rc > 0)
        note_delivery();
    if (rc >= 0)
        return;
    say(" poll(%d)", rc);
    /* A topic that is recreated between the two look-ups of a reset fails its partition. */
    bool has_failed = rc == KRC_E_STATE && m.was_recreated;
    require(has_failed || (rc != KRC_E_STATE && rc != KRC_E_MISMATCH),
            krc_last_error(handle)->message, -1, -1);
    if (is_refused_reset(rc))
        seek_to(krc_last_error(handle)->partition, KRC_EARLIEST);
    else if (has_failed || (was_open && sqlite3_get_autocommit(db)))
        recover();
}

static bool commit_or_recover(void)
{
    int rc = krc_commit(handle, &error);
    say(" commit(%d)", rc);
    require(rc != KRC_E_MISMATCH, error.message, -1, -1);
    if (rc < 0)
        recover();
    return rc >= 0;
}

static void commit_offsets(void)
{
    commit_or_recover();
}

static void commit_all(void)
{
    if (commit_or_recover() && !sqlite3_get_autocommit(db) && run_or_recover("COMMIT"))
        say(" COMMIT");
}

/* ---- The rules ------------------------------------------------------------------------------- */

static void check_group(void)
{
    enum fault planned = m.fault;
    m.fault = NO_FAULT;
    for (int i = 0; i < PARTITIONS; i++) {
        int64_t stored = durable_offset(i), sent = group_offset(i);
        if (stored >= 0)
            m.partitions[i].was_durable[stored] = true;
        if (stored >= 0 && m.partitions[i].pass == 0)
            m.partitions[i].has_begun = true;
        require(sent < 0 || m.partitions[i].was_durable[sent],
                "the group has an offset that the database has not committed", i, sent);
    }
    m.fault = planned;
}

#define IN_NEWEST_HISTORY " JOIN krc_offsets USING (partition, history) WHERE partition = %d"

static bool is_at_end(int partition)
{
    char id[2 * sizeof topic->id + 1];
    for (size_t i = 0; i < sizeof topic->id; i++)
        snprintf(&id[2 * i], 3, "%02x", topic->id.bytes[i]);
    int64_t end = topic->partitions[partition].end;
    return position(partition).acknowledged == end &&
           durable("SELECT offset FROM krc_histories" IN_NEWEST_HISTORY " AND topic_id = x'%s'",
                   partition, id) == end;
}

static void read_to_end(void)
{
    int64_t deadline_ms = krc_monotonic_ms() + SOON_MS;
    m.fault = NO_FAULT;
    unlock();
    say(" |");
    for (int i = 0; i < PARTITIONS; i++)
        append_to(i, false);
    do {
        require(krc_monotonic_ms() < deadline_ms, "reading does not go on", is_at_end(0), -1);
        poll_once();
        save();
        commit_all();
        check_group();
    } while (!is_at_end(0) || !is_at_end(1));
}

static void check_records(int partition)
{
    const struct reading *reading = &m.partitions[partition];
    for (int64_t at = 0; reading->start >= 0 && at < topic->partitions[partition].end; at++) {
        int64_t copies =
            durable("SELECT count(*) FROM saved WHERE (partition, pass, offset) = (%d, %d, %lld)",
                    partition, reading->pass, (long long)at);
        int64_t losses = durable("SELECT count(*) FROM krc_resets" IN_NEWEST_HISTORY
                                 " AND %lld BETWEEN lost_from AND lost_to - 1",
                                 partition, (long long)at);
        bool is_wanted = reading->is_record[at] && at >= reading->start;
        require(copies <= is_wanted, "a record is saved too often", partition, at);
        require(copies + losses >= is_wanted, "a record is neither saved nor lost", partition, at);
        require(copies + losses <= 1 || reading->pass > 0, "a loss is false", partition, at);
    }
    int64_t delivered = durable("SELECT delivered FROM krc_histories" IN_NEWEST_HISTORY, partition);
    int64_t saved = durable("SELECT count(*) FROM saved WHERE partition = %d", partition);
    require(delivered == saved || reading->pass > 0, "the account is wrong", partition, delivered);
}

/* ---- A run ----------------------------------------------------------------------------------- */

static void open_model(void)
{
    static const char *const policies[] = {"nearest", "earliest", "latest", "none",
                                           "by_duration:PT1H"};
    const char *policy = policies[m.seed % 5];
    say(" %s", policy);
    set("auto.offset.reset", policy);
    set("commit.to.group", m.mirrors ? "true" : "false");
    if (pick(4) == 0)
        set("max.poll.records", "2");
    if (m.seed % 7 < 3)
        set("batch.merge.records", "6");
    m.has_wal = pick(4) == 0;
    if (m.has_wal)
        sql(db, "PRAGMA journal_mode = WAL");
    sql(db, "CREATE TABLE saved (partition, pass, offset)");
    open_attached();
    install_faults();
    for (int i = 0; i < PARTITIONS; i++) {
        append_to(i, false);
        append_to(i, false);
        int64_t start = m.seeks && pick(2) ? any_start(i) : KRC_STORED;
        say(" assign(%d:%lld)", i, (long long)start);
        m.partitions[i].start = UNKNOWN;
        OK(krc_assign(handle, "t", i, start, KRC_NO_END, &error));
    }
}

static void step(void)
{
    static void (*const steps[])(void) = {
        poll_once,  poll_once, poll_once,  poll_once,  poll_once,      poll_once,
        save,       append,    append,     append,     commit_offsets, commit_all,
        commit_all, recover,   plan_fault, plan_fault, lock,           unlock,
        unlock,     unlock,    seek,       recreate,   delete_records, finish_void_batch};
    steps[pick(sizeof steps / sizeof *steps)]();
    note_starts();
    check_group();
}

START_TEST(any_sequence_of_faults)
{
    m = (struct model){.seed = (unsigned)_i, .random = (uint64_t)_i};
    m.calls_rollback = m.seed % 2 == 1;
    m.seeks = m.calls_rollback && pick(2);
    m.recreates = !m.seeks && pick(3) == 0;
    m.mirrors = pick(2);
    open_model();
    for (int64_t left = 1 + pick(STEPS); left > 0; left--)
        step();
    read_to_end();
    close_consumer();
    for (int i = 0; i < PARTITIONS; i++) {
        check_records(i);
        require(group_offset(i) == (m.mirrors ? durable_offset(i) : -1),
                "the group lacks the last offset", i, group_offset(i));
    }
    require(durable("SELECT count(*) FROM krc_clusters") == 1, "the cluster is not stored", -1, -1);
}
END_TEST

static int number(const char *name, int standard)
{
    const char *text = getenv(name);
    return text != NULL ? (int)strtol(text, NULL, 10) : standard;
}

int main(void)
{
    TCase *tc = begin_tests("consumer/database_model", begin_attached, end_attached);
    int first = number("FIRST_SEED", 1);
    tcase_add_loop_test(tc, any_sequence_of_faults, first, first + number("SEEDS", 100));
    return end_tests("consumer/database_model", tc);
}
