/*
 * Runs random sequences around krc_read: stops, kills, failed handlers, seeks, pauses, losses,
 * rebalances and rollbacks, for each destination of offsets.  A model of the application judges them:
 *
 *   1. Records come in order.  A gap has its KRC_E_LOST first, once, and only if records are deleted.
 *   2. No commit passes a record that is neither finished and flushed, skipped, nor logged as lost.
 *   3. A clean stop and a revocation repeat no record, and a rollback repeats exactly the unsaved ones.
 *   4. With manual commits, the offset changes only when the application commits, or a member passes a loss.
 *   5. After each catching up, no assigned partition that is not paused has an unread record.
 *
 * FIRST_SEED and SEEDS choose the runs.  A failure prints its seed and its steps.
 */
#include <sqlite3.h>
#include <stdarg.h>

#include "tests/unit/consumer/read/reading.h"

enum { PARTITIONS = 2, OFFSETS_MAX = 1024, STEPS = 120 };
enum destination { CLASSIC_MEMBER, CONSUMER_MEMBER, GROUP, STORE, DATABASE, DESTINATIONS };
enum state { HIDDEN, UNFINISHED, FINISHED, SETTLED }; /* SETTLED: a commit may pass it */

static struct model {
    uint64_t random;
    enum destination destination;
    bool has_flush, is_manual, is_memory_short;
    sqlite3 *db;
    int other;       /* the number of another member, or 0 */
    int last;        /* the partition of the unfinished record, or -1 */
    bool is_in_loss; /* further losses may be pending */
    struct partition {
        enum state states[OFFSETS_MAX];
        int64_t next;      /* the next record is the first visible one from here on */
        int64_t saved;     /* `next` at the last commit of the database */
        int64_t logged_to; /* the end of the last loss in the log */
        int64_t committed; /* at the last look */
        bool may_repeat;   /* the next owner may begin before `next` */
        bool is_new;       /* it has delivered nothing since it was assigned */
        bool is_paused, has_unconfirmed_seek;
    } partitions[PARTITIONS];
    char steps[8192];
} model;

#define REQUIRE(condition) ck_assert_msg(condition, "%s: %s", #condition, last_steps())

static const char *last_steps(void)
{
    static char text[3000];
    size_t len = strlen(model.steps);
    snprintf(text, sizeof text, "%.40s ... %.2500s", model.steps,
             model.steps + (len > 2500 ? len - 2500 : 0));
    return text;
}

KRC_PRINTF(1, 2) static void say(const char *format, ...)
{
    size_t len = strlen(model.steps);
    va_list args;
    va_start(args, format);
    vsnprintf(model.steps + len, sizeof model.steps - len, format, args);
    va_end(args);
}

static int any(int below)
{
    model.random = model.random * 6364136223846793005u + 1442695040888963407u;
    return (int)((model.random >> 33) % (unsigned)below);
}

static bool is_member(void)
{
    return model.destination <= CONSUMER_MEMBER;
}

static bool is_assigned(int i)
{
    return krc_position(handle, "t", i, &(struct krc_position){0}) == KRC_OK;
}

static int64_t first_visible(const struct partition *part, int64_t from)
{
    while (from < OFFSETS_MAX && part->states[from] == HIDDEN)
        from++;
    return from;
}

static void settle(struct partition *part, int64_t from, int64_t to)
{
    for (; from < to; from++)
        part->states[from] = part->states[from] == HIDDEN ? HIDDEN : SETTLED;
}

/* ---- The application ---- */

static void sql(const char *text)
{
    REQUIRE(sqlite3_exec(model.db, text, NULL, NULL, NULL) == SQLITE_OK);
}

static bool flush(void *unused)
{
    (void)unused;
    for (struct partition *part = model.partitions; part < model.partitions + PARTITIONS; part++)
        for (int offset = 0; offset < OFFSETS_MAX; offset++)
            part->states[offset] =
                part->states[offset] == FINISHED ? SETTLED : part->states[offset];
    return true;
}

static void finish_last(void)
{
    if (model.last < 0)
        return;
    struct partition *part = &model.partitions[model.last];
    if (part->states[m.record.offset] != SETTLED)
        part->states[m.record.offset] = model.has_flush ? FINISHED : SETTLED;
    part->next = m.record.offset + 1;
    part->has_unconfirmed_seek = false;
    model.last = -1;
}

static void lose_partition(struct partition *part, bool is_clean)
{
    part->may_repeat |= !is_clean || model.is_manual || part->has_unconfirmed_seek;
    part->is_paused = false;
    part->is_new = true;
}

static void on_log(void *unused, enum krc_level level, const char *line)
{
    const char *reset = strstr(line, "reset from ");
    (void)unused;
    if (level < KRC_LEVEL_DEBUG)
        say("[%.40s] ", line);
    if (strncmp(line, "t-", 2) != 0)
        return;
    struct partition *part = &model.partitions[line[2] - '0'];
    if (level == KRC_LEVEL_ERROR) {
        REQUIRE(reset != NULL);
        part->logged_to = strtoll(strstr(reset, " to ") + 4, NULL, 10);
        settle(part, 0, part->logged_to);
    } else if (strstr(line, "assigns it to another") != NULL || strstr(line, "has lost") != NULL) {
        lose_partition(part, level == KRC_LEVEL_INFO);
    }
}

static void start(void)
{
    open_consumer();
    if (model.has_flush)
        krc_set_flush(handle, flush, NULL);
    if (model.destination == DATABASE) {
        OK(krc_store_sqlite_attach(handle, model.db, &error));
        sql("BEGIN");
    }
    OK(is_member() ? krc_join(handle, &t, 1, &error)
                   : krc_subscribe(handle, "t", KRC_STORED, KRC_NO_END, &error));
    model.last = -1;
    model.is_in_loss = false;
}

/* ---- The judge ---- */

static int64_t stored_offset(int i)
{
    char text[100];
    sqlite3_stmt *query;
    int64_t offset = -1;
    if (model.destination < STORE)
        return committed(i);
    snprintf(text, sizeof text, "SELECT offset FROM %soffsets WHERE partition = %d",
             model.destination == DATABASE ? "krc_" : "", i);
    REQUIRE(sqlite3_prepare_v2(model.db, text, -1, &query, NULL) == SQLITE_OK);
    if (sqlite3_step(query) == SQLITE_ROW)
        offset = sqlite3_column_int64(query, 0);
    REQUIRE(sqlite3_finalize(query) == SQLITE_OK);
    return offset;
}

static void check_commits(bool has_committed)
{
    for (int i = 0; i < PARTITIONS; i++) {
        struct partition *part = &model.partitions[i];
        int64_t offset = stored_offset(i);
        bool stores_steps = is_member() || model.destination == STORE;
        bool is_step = stores_steps && offset > part->committed && offset <= part->logged_to;
        REQUIRE(!model.is_manual || has_committed || offset == part->committed || is_step);
        part->committed = offset;
        while (offset-- > 0)
            REQUIRE(part->states[offset] == HIDDEN || part->states[offset] == SETTLED);
    }
}

/* Checks where a partition continues, with a record or with a loss. */
static void continue_at(struct partition *part, int64_t offset)
{
    int64_t expected = first_visible(part, part->next), visible = first_visible(part, offset);
    if (part->is_new && visible > expected) /* a commit has passed a loss that was only logged */
        expected = first_visible(part, part->logged_to);
    if (model.destination == DATABASE && part->next < part->committed &&
        visible == first_visible(part, part->committed)) /* likewise, before a rollback */
        expected = visible;
    REQUIRE(visible == expected || (part->is_new && part->may_repeat));
    for (int64_t earlier = 0; earlier < offset; earlier++)
        REQUIRE(part->states[earlier] == HIDDEN || part->states[earlier] >= FINISHED);
    part->next = offset;
}

static int read_one(int timeout_ms)
{
    finish_last();
    int rc = read_within(timeout_ms);
    model.is_in_loss = rc == KRC_E_LOST;
    if (rc == 1) {
        struct partition *part = &model.partitions[model.last = m.partition];
        say("%d@%d ", (int)m.partition, (int)m.record.offset);
        REQUIRE(part->states[m.record.offset] != HIDDEN && !part->is_paused);
        continue_at(part, m.record.offset);
        part->has_unconfirmed_seek |= part->is_new && part->may_repeat;
        part->is_new = part->may_repeat = false;
    } else if (rc == KRC_E_LOST) {
        struct partition *part = &model.partitions[error.partition];
        say("lost %d@%d ", (int)error.partition, (int)error.offset);
        continue_at(part, error.offset);
        part->next = strtoll(strstr(strstr(error.message, "reset from "), " to ") + 4, NULL, 10);
        REQUIRE(error.offset < part->next && part->next <= p[error.partition].start);
    } else {
        say("%s ", rc == 0 ? "-" : error.message);
        REQUIRE(rc == 0 || (rc == KRC_E_FENCED && is_member() && krc_ended(handle)));
    }
    return rc;
}

/* ---- Steps ---- */

static void produce(void)
{
    int i = any(PARTITIONS), count = 1 + any(6), kind = any(4);
    serve_lock();
    for (int n = 0; n < count && kind > 0; n++)
        model.partitions[i].states[p[i].end + n] = UNFINISHED;
    if (kind > 1) {
        put_plain(&p[i], count);
    } else {
        put_txn(&p[i], 7, count);
        (kind == 0 ? put_abort : put_commit)(&p[i], 7);
    }
    serve_unlock();
}

static void read_some(void)
{
    for (int n = 1 + any(8); n > 0 && read_one(any(2) ? 0 : 15) == 1; n--)
        check_commits(false);
}

/* Nothing is produced meanwhile, so the current ends are the ends of the logs. */
static void catch_up(void)
{
    for (int i = 0; i < PARTITIONS; i++)
        if (model.is_memory_short && model.partitions[i].is_paused)
            return; /* its records may leave no room for a fetch */
    say("catch up ");
    while (read_one(KRC_CATCH_UP) != 0)
        check_commits(false);
    for (int i = 0; i < PARTITIONS; i++) {
        const struct partition *part = &model.partitions[i];
        if (!is_assigned(i) || part->is_paused || part->is_new)
            continue;
        REQUIRE(first_visible(part, part->next) == OFFSETS_MAX);
    }
}

static void delete_records(void)
{
    int i = any(PARTITIONS);
    if (model.partitions[i].committed < 0)
        return; /* a reader without an offset starts at the log start, and loses nothing */
    say("delete %d ", i);
    LOCKED(world_delete(&p[i], p[i].end));
}

static void commit(void)
{
    say("commit ");
    finish_last();
    int rc = krc_commit(handle, &error);
    REQUIRE(rc == KRC_OK || (rc == KRC_E_FENCED && is_member()));
    check_commits(true);
    for (int i = 0; i < PARTITIONS; i++)
        model.partitions[i].saved = model.partitions[i].next;
    if (model.destination == DATABASE)
        sql("COMMIT; BEGIN");
}

static void undo_transaction(void)
{
    sql("ROLLBACK");
    model.last = -1;
    for (int i = 0; i < PARTITIONS; i++)
        model.partitions[i].next = model.partitions[i].saved;
}

static void roll_back(void)
{
    if (model.destination != DATABASE)
        return;
    say("rollback ");
    if (any(2) == 0) {
        finish_last();
        OK(krc_commit(handle, &error));
    }
    undo_transaction();
    OK(krc_rollback(handle, &error));
    sql("BEGIN");
}

static void seek(void)
{
    int i = any(PARTITIONS);
    struct partition *part = &model.partitions[i];
    int64_t offset = p[i].start + any((int)(p[i].end - p[i].start) + 1);
    if (model.destination == DATABASE || model.is_in_loss || !is_assigned(i))
        return;
    say("seek %d@%d ", i, (int)offset);
    OK(krc_seek(handle, "t", i, offset, &error));
    for (int64_t at = 0; at < offset; at++)
        part->states[at] = part->states[at] == UNFINISHED ? SETTLED : part->states[at];
    model.last = model.last == i ? -1 : model.last;
    part->next = offset;
    part->has_unconfirmed_seek = true;
    part->is_new = part->may_repeat = false;
}

static void pause_or_resume(void)
{
    int i = any(PARTITIONS);
    struct partition *part = &model.partitions[i];
    if (!is_assigned(i))
        return;
    say("%s %d ", part->is_paused ? "resume" : "pause", i);
    REQUIRE((part->is_paused ? krc_resume : krc_pause)(handle, "t", i) == KRC_OK);
    part->is_paused = !part->is_paused;
}

/* Another member comes or goes.  It reads nothing. */
static void rebalance(void)
{
    if (!is_member())
        return;
    say("rebalance ");
    serve_lock();
    if (model.other != 0)
        group_remove(model.other);
    model.other = model.other != 0 ? 0 : group_join("t");
    group.first_target = group_set(model.other != 0 ? "t-0" : "t-0 t-1");
    for (int number = 1; number <= GROUP_MEMBERS && !group.is_classic; number++)
        if (group_m(number)->is_there)
            group_target(number, number == model.other ? "t-1" : model.other ? "t-0" : "t-0 t-1");
    serve_unlock();
}

static void restart(void)
{
    enum { KILL, FAILED_HANDLER, CLEAN_STOP } how = (unsigned)any(3);
    int rc = how == KILL ? KRC_E_IO : KRC_OK;
    say("restart %d ", how);
    if (how == FAILED_HANDLER)
        rc = krc_leave(handle, &error);
    if (how == CLEAN_STOP) {
        krc_stop(handle);
        while ((rc = read_one(-1)) == KRC_E_LOST)
            continue;
        REQUIRE(rc != 1 && krc_ended(handle));
    }
    check_commits(how == FAILED_HANDLER);
    close_consumer();
    if (model.destination == DATABASE)
        undo_transaction();
    for (struct partition *part = model.partitions; part < model.partitions + PARTITIONS; part++) {
        lose_partition(part, rc == KRC_OK);
        part->may_repeat &= model.destination != DATABASE;
        for (int offset = 0; offset < OFFSETS_MAX; offset++) /* the buffered output is gone */
            part->states[offset] =
                part->states[offset] == FINISHED ? UNFINISHED : part->states[offset];
    }
    start();
}

/* ---- A run ---- */

static void choose_settings(unsigned seed)
{
    model = (struct model){.random = seed, .destination = seed % DESTINATIONS};
    say("seed %u: ", seed);
    model.has_flush = any(2) == 0;
    model.is_manual = model.destination == DATABASE || any(5) == 0;
    use_classic_protocol(model.destination == CLASSIC_MEMBER);
    LOCKED(group.first_target = group_set("t-0 t-1"));
    set("partition.assignment.strategy", any(2) ? "range" : "cooperative-sticky");
    set("auto.commit.interval.ms", any(2) ? "3" : "3600000");
    set("batch.merge.records", any(2) ? "0" : "8");
    set("max.poll.records", any(3) ? "500" : "2");
    model.is_memory_short = any(2) == 0;
    if (model.is_memory_short)
        set("buffered.max.bytes", any(2) ? "1000000" : "1");
    if (model.is_manual && model.destination != DATABASE)
        set("enable.auto.commit", "false");
    if (model.destination == STORE)
        set("offset.store.file", tempdir_path("offsets.db"));
    krc_config_set_log(config, on_log, NULL);
    REQUIRE(sqlite3_open(model.destination == STORE ? tempdir_path("offsets.db") : ":memory:",
                         &model.db) == SQLITE_OK);
    sqlite3_busy_timeout(model.db, SOON_MS);
    for (int i = 0; i < PARTITIONS; i++)
        model.partitions[i].committed = -1;
}

static bool has_read_all(void)
{
    for (int i = 0; i < PARTITIONS; i++) {
        const struct partition *part = &model.partitions[i];
        if (!is_assigned(i) || consume_position(handle, "t", i).position != p[i].end ||
            (!part->is_new && first_visible(part, part->next) < OFFSETS_MAX))
            return false;
    }
    return model.last < 0 && !model.is_in_loss;
}

static void read_the_rest(void)
{
    if (model.other != 0)
        rebalance();
    for (int i = 0; i < PARTITIONS; i++)
        model.partitions[i].is_paused &= krc_resume(handle, "t", i) != KRC_OK;
    for (int tries = 0; !has_read_all(); tries += read_one(10) == 0)
        REQUIRE(tries < SOON_MS / 10);
    flush(NULL);
    for (int i = 0; i < PARTITIONS; i++)
        for (int offset = 0; offset < OFFSETS_MAX; offset++)
            REQUIRE(model.partitions[i].states[offset] != UNFINISHED);
}

START_TEST(random_sequences)
{
    static const struct {
        int weight;
        void (*run)(void);
    } steps[] = {{30, produce},        {32, read_some}, {8, catch_up}, {4, delete_records},
                 {5, commit},          {4, roll_back},  {4, seek},     {5, restart},
                 {4, pause_or_resume}, {4, rebalance}};
    choose_settings((unsigned)_i);
    start();
    for (int n = 0; n < STEPS; n++) {
        int step = 0;
        for (int lot = any(100); lot >= steps[step].weight; step++)
            lot -= steps[step].weight;
        steps[step].run();
        check_commits(false);
    }
    read_the_rest();
    close_consumer();
    sqlite3_close(model.db);
}
END_TEST

int main(void)
{
    int first = (int)env_number("FIRST_SEED", 0), count = (int)env_number("SEEDS", 25);
    TCase *tc = begin_tests("consumer/read_model", set_up, tear_down);
    tcase_add_loop_test(tc, random_sequences, first, first + count);
    return end_tests("consumer/read_model", tc);
}
