/*
 * The saver's loop on SQLite in memory, with a fake consumer and a virtual clock.  It judges the saver's
 * mutants.  tests/sql has real servers.
 *
 * A partition's log is a string, with a letter for each record: see `handle_letter`.
 */
#define SAVER_SQLITE
#include <sys/random.h>
#include <unistd.h>

#include "examples/saver/saver.h"
#include "tests/support/fake.h"

enum { PARTITIONS = 11, START_MS = 1000000 };

static struct {
    const char *log; /* NULL: there is no such partition */
    int position, changed_at_poll;
    bool is_assigned;
} partitions[PARTITIONS];

static struct saver_options options;
static atomic_bool stop;
static int64_t now_ms = START_MS;
static int polls, poll_max = 1000, batch_size = 1000, batches_out, commits, attempts, decoders;
static int rollbacks, calls;
static bool is_live; /* the logs do not end */
static int stop_at_poll = 2000;
static const char *epochs = "a"; /* the text of checkpoints */
static int (*before_poll)(void); /* returns 1, or else the result of the poll */
static struct krc_event events[40];
static int events_raised, events_taken;
static krc_error poll_error;
static char said[8000];

/* ---- The clock and the consumer -------------------------------------------------------------- */

int64_t monotonic_ms(void);
FAKE_VALUE(int64_t, monotonic_ms, now_ms)

FAKE(int, usleep, useconds_t us)
{
    now_ms += us / 1000;
    return 0;
}

FAKE(int, getentropy, void *bytes, size_t len)
{
    return fails("getentropy") ? -1 : __real_getentropy(bytes, len);
}

static void raise_event(enum krc_event_type type, int partition, int from, int to)
{
    events[events_raised++] = (struct krc_event){type, "t", partition, from, .to = to};
    partitions[partition].changed_at_poll = polls;
    if (type == KRC_EVENT_ASSIGNED || type == KRC_EVENT_REVOKED || type == KRC_EVENT_FENCED)
        partitions[partition].is_assigned = type == KRC_EVENT_ASSIGNED;
}

static int lag_of(int p)
{
    return partitions[p].is_assigned ? (int)strlen(partitions[p].log) - partitions[p].position : 0;
}

FAKE(int, krc_open, krc **handle, const krc_config *config, krc_error *error)
{
    *handle = (krc *)partitions;
    return KRC_OK;
}

FAKE(int, krc_join, krc *h, const char *const *topics, size_t count, krc_error *error)
{
    for (int p = 0; p < PARTITIONS && partitions[p].log != NULL; p++)
        raise_event(KRC_EVENT_ASSIGNED, p, -1, -1);
    return KRC_OK;
}

FAKE(int, krc_leave, krc *h, krc_error *error)
{
    ck_assert(h != NULL);
    partitions[0].is_assigned = false;
    return KRC_OK;
}

FAKE(void, krc_close, krc *h)
{
}
FAKE(int, krc_swap_timeout, krc *h, int ms)
{
    return ms;
}
FAKE(int, krc_keep_alive, krc *h, krc_error *error)
{
    return KRC_OK;
}
FAKE(int, krc_list_committed, krc *h, struct krc_committed_query *q, size_t n, krc_error *error)
{
    return KRC_OK;
}
FAKE(int, krc_commit_exactly, krc *h, const struct krc_exact_offset *o, size_t n, krc_error *error)
{
    return KRC_OK;
}
FAKE(const krc_error *, krc_last_error, const krc *h)
{
    return &poll_error;
}
FAKE(void, krc_set_max_poll_records, krc *h, int32_t records)
{
    poll_max = records > 1 ? records : 1;
}
FAKE(bool, krc_ended, const krc *h)
{
    for (int p = 0; p < PARTITIONS; p++)
        if (lag_of(p) > 0)
            return false;
    return !is_live;
}

FAKE(bool, krc_source_partition, const krc *h, size_t i, struct krc_partition *out)
{
    *out = (struct krc_partition){"t", .partition = (int32_t)i};
    return i < PARTITIONS && partitions[i].log != NULL;
}

FAKE(int, krc_seek, krc *h, const char *topic, int32_t p, int64_t offset, krc_error *error)
{
    ck_assert(partitions[p].is_assigned);
    partitions[p].position = (int)offset;
    return KRC_OK;
}

/* The group's offsets are 2, and a log starts after its deleted records, which are '#'. */
FAKE(int, krc_assign, krc *h, const char *topic, int32_t p, int64_t start, int64_t until,
     krc_error *error)
{
    int earliest = (int)strspn(partitions[p].log, "#");
    return krc_seek(h, topic, p,
                    start == KRC_STORED     ? 2
                    : start == KRC_EARLIEST ? earliest
                                            : start,
                    error);
}

FAKE(int, krc_seek_checkpoint, krc *h, const char *topic, int32_t p,
     const struct krc_checkpoint *at, krc_error *error)
{
    ck_assert_uint_le(strlen(at->text), 1);
    step(NULL, "%d@%d", p, (int)at->next_offset);
    return krc_seek(h, topic, p, at->next_offset, error);
}

FAKE(int, krc_checkpoint, krc *h, const char *topic, int32_t p, struct krc_checkpoint *at,
     krc_error *error)
{
    if (!partitions[p].is_assigned && polls > partitions[p].changed_at_poll)
        return krc_fail(error, KRC_E_NOT_FOUND, "it is not assigned");
    at->next_offset = partitions[p].position;
    strcpy(at->text, epochs);
    return KRC_OK;
}

FAKE(int, krc_position, const krc *h, const char *topic, int32_t p, struct krc_position *at)
{
    ck_assert(topic != NULL);
    *at = (struct krc_position){-1, .lag = -1};
    if (!partitions[p].is_assigned)
        return KRC_E_NOT_FOUND;
    *at = (struct krc_position){partitions[p].position, .lag = krc_ended(h) ? -1 : lag_of(p)};
    return KRC_OK;
}

FAKE(int, krc_locate, krc *h, const char *topic, int32_t p, int64_t *position, krc_error *error)
{
    *position = partitions[p].position;
    return KRC_OK;
}

static int64_t acknowledged;

FAKE(int, krc_ack, krc *h, const char *topic, int32_t p, int64_t next_offset, krc_error *error)
{
    acknowledged = next_offset;
    return KRC_OK;
}

FAKE(int, krc_event_next, krc *h, struct krc_event *event)
{
    if (events_taken == events_raised)
        return 0;
    *event = events[events_taken++];
    return 1;
}

struct krc_batch {
    struct krc_batch_info info;
    int next;
};

FAKE(int, krc_poll, krc *h, int timeout_ms, krc_batch **batch)
{
    stop = ++polls >= stop_at_poll || stop;
    int rc = before_poll != NULL ? before_poll() : 1;
    for (int p = 0; rc == 1 && p < PARTITIONS; p++) {
        int at = partitions[p].position, count = lag_of(p) < batch_size ? lag_of(p) : batch_size;
        if ((count = count < poll_max ? count : poll_max) == 0)
            continue;
        *batch = malloc(sizeof **batch);
        **batch = (krc_batch){{"t", p, 0, at, at + count, count, KRC_CREATE_TIME}, at};
        partitions[p].position += count;
        batches_out++;
        return 1;
    }
    now_ms += timeout_ms;
    if (rc >= 0)
        return 0;
    krc_fail(&poll_error, rc, "the poll has failed");
    if (rc == KRC_E_INCOMPLETE)
        poll_error.kind = KRC_KIND_END_INCOMPLETE;
    return rc;
}

FAKE(void, krc_batch_info, const krc_batch *batch, struct krc_batch_info *info)
{
    *info = batch->info;
}

/* The key is the letter.  '-' and '_' are tombstones, and 'L' claims 4 MB. */
FAKE(int, krc_next, krc_batch *batch, struct krc_record *record)
{
    if (batch->next == batch->info.next_offset)
        return 0;
    const uint8_t *letter = (const uint8_t *)partitions[batch->info.partition].log + batch->next;
    *record = (struct krc_record){batch->next++, .key = {letter, 1}};
    if (*letter != '-' && *letter != '_')
        record->value = (struct krc_bytes){letter, *letter == 'L' ? (4 << 20) - 1 : 1};
    return 1;
}

FAKE(void, krc_release, krc_batch *batch)
{
    batches_out--;
    free(batch);
}

/* ---- The program ----------------------------------------------------------------------------- */

static int add_columns(void *text, int count, char **columns, char **names)
{
    for (int i = 0; i < count; i++)
        strcat(strcat(text, *(char *)text != '\0' ? " " : ""),
               columns[i] != NULL ? columns[i] : "null");
    (void)names;
    return 0;
}

static const char *sql(const char *statements)
{
    static char text[4000];
    text[0] = '\0';
    ck_assert_msg(sqlite3_exec(options.db, statements, add_columns, text, NULL) == SQLITE_OK, "%s",
                  sqlite3_errmsg(options.db));
    return text;
}

#define HAS(query, expected) ck_assert_str_eq(sql(query), expected)
/* The letters of each transaction, with a '!' for each record that was set aside. */
#define SAVED(expected) HAS("SELECT group_concat(letter, '') FROM saved GROUP BY commits", expected)
#define SEEKS(expected) RETURNS(0, 0, expected)

static long insert(saver *s, struct saver_value letter)
{
    return saver_execute(s, "INSERT INTO saved VALUES ($1, $2)",
                         SAVER_VALUES(letter, saver_integer(commits)));
}

/* The table refuses 'x' and '_'.  A digit from 2 on is refused until so many transactions, less one, have
 * rolled back, and 'C' is a child that is bad without a '2' before it. */
static enum saver_result handle_letter(saver *s, const struct krc_batch_info *info,
                                       const struct krc_record *record, void *unused)
{
    ck_assert_int_eq(insert(s, saver_text(record->key)), SAVER_QUEUED);
    (void)info, (void)unused;
    calls++;
    switch (record->key.data[0]) {
    case 'B':
        return SAVER_BAD;
    case 'S':
        return SAVER_STOP;
    case 'A':
        return SAVER_AGAIN;
    case '1':
        return attempts++ < 1 ? SAVER_AGAIN : SAVER_DONE;
    case '2':
    case '3':
        if (rollbacks < record->key.data[0] - '1')
            insert(s, saver_string("x"));
        break;
    case 'C':
        return sql("SELECT 1 FROM saved WHERE letter = '2'")[0] != '\0' ? SAVER_DONE : SAVER_BAD;
    case 'W':
        if (attempts++ == 0)
            saver_retry(s, "wait");
        break;
    case '?':
        return (enum saver_result)7;
    case 'R':
        saver_execute(s, "INSERT OR ROLLBACK INTO saved VALUES ('x', 0)", NULL);
        break;
    case 'E':
        saver_execute(s, "ROLLBACK", NULL);
        break;
    case 'T':
        saver_execute(s, "DELETE FROM absent", NULL);
        break;
    case 'N':
        ck_abort_msg("no handler should get this record");
    default:
        break;
    }
    return SAVER_DONE;
}

static void set_aside(saver *s, const struct krc_batch_info *info, const struct krc_record *record,
                      const char *why, void *unused)
{
    ck_assert_int_ne(insert(s, saver_string("!")), SAVER_QUEUED);
    if (options.arg != NULL && attempts++ == 0)
        saver_retry(s, "later");
    (void)info, (void)record, (void)why, (void)unused;
}

static void count_rollback(void *unused)
{
    rollbacks++;
    (void)unused;
}

static int count_commit(void *unused)
{
    commits++;
    (void)unused;
    return 0;
}

static void note_line(void *unused, enum krc_level level, const char *line)
{
    snprintf(said + strlen(said), sizeof said - strlen(said), "%s\n", line);
    (void)unused, (void)level;
}

static void set(const char *name, const char *value)
{
    ck_assert_int_eq(krc_config_set(options.config, name, value, NULL), KRC_OK);
}

static void setup(void)
{
    static const char *const topics[] = {"t", NULL};
    options = (struct saver_options){.config = krc_config_new(),
                                     .topics = topics,
                                     .stop = &stop,
                                     .save = handle_letter,
                                     .bad = set_aside};
    krc_config_set_log(options.config, note_line, NULL);
    sqlite3_open(":memory:", &options.db);
    sqlite3_commit_hook(options.db, count_commit, NULL);
    sqlite3_rollback_hook(options.db, count_rollback, NULL);
    sql("CREATE TABLE saved (letter CHECK (letter NOT IN ('x', '_')), commits)");
}

static void teardown(void)
{
    ck_assert_int_eq(sqlite3_close(options.db), SQLITE_OK);
    krc_config_free(options.config);
}

/* Runs the saver with this log in the first partition.  `said` also gets stderr. */
static void run(const char *log, int status)
{
    int ends[2] = {0}, original = dup(STDERR_FILENO);
    ck_assert(pipe(ends) == 0 && ends[1] != STDERR_FILENO);
    int reader =
        dup(ends[0]); /* the judge of mutants closes stderr, so ends[0] may have its number */
    dup2(ends[1], STDERR_FILENO);
    partitions[0].log = log;
    memset(said, 0, sizeof said);
    steps[0] = '\0';
    stop = false;
    int result = saver_run(&options);
    ck_assert(write(ends[1], "", 1) == 1 && read(reader, said + strlen(said), 1000) > 0);
    dup2(original, STDERR_FILENO);
    ck_assert_msg(result == status, "status %d: %s", result, said);
    ck_assert(batches_out == 0 && decoders == 0 && !partitions[0].is_assigned);
}

/* ---- Records --------------------------------------------------------------------------------- */

static const struct {
    const char *logs[2];
    int records, max_bad, status;
    const char *saved, *said;
} stories[] = {
    {{"abc", "de"}, 2, 0, 0, "ab cd e", ""},
    {{"LLLab"}, 0, 0, 0, "LL Lab", ""},
    {{"aBc"},
     0,
     0,
     0,
     "a!c",
     "set aside the bad record at offset 1 of t-0: the handler has returned SAVER_BAD\n"},
    {{"xaxxb-x"},
     0,
     3,
     0,
     "!a!!b-!",
     "set aside 4 bad records, the last at offset 6 of t-0: CHECK"},
    {{"BaBbBc"},
     2,
     0,
     0,
     "!a !b !c",
     "offset 0 of t-0: the handler has returned SAVER_BAD\nset aside 2 bad"},
    {{"xxab"}, 1, 0, 0, "!!a b", "set aside 2"},
    {{"x", "ab"}, 1, 0, 0, "!a b", "set aside the"},
    {{"xxa"}, 1, -1, 0, "! ! a", "set aside the"},
    {{"___x"}, 0, 2, 0, "!!!!", "set aside 4"},
    {{"ax-x"}, 1, 2, 1, "a", "(at offset 3 of t-0); 2 records in a row are bad"},
    {{"xx"}, 0, 1, 1, "", "already set aside: none\n"},
    {{"xxxxxxxxxxxxxxxxxxxxx"}, 3, 0, 1, "", "(at offset 19 of t-0); 20 records"},
    {{"abSN"}, 2, 0, 1, "ab", "the handler has returned SAVER_STOP (at offset 2 of t-0)\n"},
    {{"xSNN"}, 0, 0, 1, "", "SAVER_STOP (at offset 1 of t-0)\n"},
    {{"?"}, 0, 0, 1, "", "returned 7, which is not a saver_result"},
    {{"aT"}, 0, 0, 1, "", "no such table: absent (at offset 1 of t-0)\n"},
    {{"aRNN"}, 0, 0, 1, "", "also not in ON CONFLICT or a trigger\n"},
    {{"BRNN"},
     0,
     0,
     1,
     "",
     "'_'); the handler has ended the transaction: it must not use COMMIT or ROLLBACK, also not in "
     "ON CONFLICT or a trigger\n"},
    {{"aEb"}, 0, 0, 1, "", "the handler has ended the transaction"},
    {{"x1"}, 0, 2, 0, "!1", "(at offset 1 of t-0); trying again\nset aside the bad record"},
    {{"a2bC2"}, 0, 0, 0, "a2bC2", ""},
    {{"xxN"}, 1, 2, 1, "", "(at offset 1 of t-0); 2 records"},
    {{"222"}, 0, 2, 0, "222", ""},
    {{"a3b"}, 0, 0, 0, "a!b", "set aside the bad record at offset 1"},
    {{"Wbcd"}, 3, 0, 0, "W bc d", "wait; trying again"},
    {{"1bcdefghijklm"}, 3, 0, 0, "1 bc def ghi jkl m", "trying again"},
    {{"1bcdefghijklmnopqrs"}, 56, 0, 0, "1bcdefgh ijklmnopqr s", "trying again"},
};

START_TEST(each_record_is_saved_or_set_aside_or_ends_the_run)
{
    partitions[1].log = stories[_i].logs[1];
    options.records = stories[_i].records;
    options.max_bad_in_a_row = stories[_i].max_bad;
    batch_size = stories[_i].logs[0][0] == 'L' ? 1 : batch_size;
    run(stories[_i].logs[0], stories[_i].status);
    SAVED(stories[_i].saved);
    SAYS(said, stories[_i].said);
    ck_assert_int_eq(said[0] == '\0', stories[_i].said[0] == '\0');
    ck_assert_int_le(now_ms - START_MS, 200);
}
END_TEST

START_TEST(a_bad_record_ends_the_run_unless_it_is_set_aside)
{
    sql("CREATE TRIGGER full BEFORE INSERT ON saved WHEN new.letter = '!' BEGIN SELECT "
        "raise(ABORT, 'full'); END");
    run("aB", 1);
    ck_assert_str_eq(said, "full (at offset 1 of t-0); the function `bad` could not set this "
                           "record aside after: the handler has returned SAVER_BAD\n");
    sql("DROP TRIGGER full");
    options.bad = NULL;
    run("aB", 1);
    SAYS(said, "(at offset 1 of t-0); to set such records aside");
    options.bad = set_aside;
    options.arg = &options; /* it fails once */
    run("aB", 0);
    SAVED("a!");
}
END_TEST

START_TEST(one_new_transaction_tries_all_refused_records_again)
{
    static const struct {
        const char *log;
        int rollbacks, calls;
    } cases[] = {{"abc", 0, 3}, {"aBc", 0, 6}, {"axbxxc", 1, 19}, {"xBa", 1, 8}};
    run(cases[_i].log, 0);
    ck_assert_int_eq(rollbacks, cases[_i].rollbacks);
    ck_assert_int_eq(calls, cases[_i].calls);
}
END_TEST

/* Each part is a count and a pattern, which fills that many records. */
static const struct {
    struct {
        int count;
        const char *pattern;
    } parts[3];
    const char *said; /* NULL: the run succeeds */
} shares[] = {
    {{{99, "ax"}}, NULL},
    {{{100, "ax"}},
     "50 of the last 100 records have failed, which is more than max_bad_share = 0.2"},
    {{{600, "aaaax"}}, NULL},
    {{{21, "_"}, {79, "a"}}, "21 of the last 100 records"},
    {{{500, "a"}, {100, "_"}}, NULL},
    {{{500, "a"}, {101, "_"}}, "101 of the last 500 records"},
    {{{500, "aaaaB"}, {5, "aaaBa"}}, "the last one is at offset 503 of t-0"},
    {{{100, "a2"}}, NULL},
    {{{25, "aB"}, {100, "2"}, {1, "x"}}, NULL},
};

START_TEST(too_large_a_share_of_bad_records_ends_the_run)
{
    static char log[1000];
    char *end = log;
    for (int part = 0; part < 3; part++)
        for (int i = 0; i < shares[_i].parts[part].count; i++)
            *end++ =
                shares[_i].parts[part].pattern[i % (int)strlen(shares[_i].parts[part].pattern)];
    *end = '\0';
    options.max_bad_share = 0.2;
    run(log, shares[_i].said != NULL);
    SAYS(said, shares[_i].said != NULL ? shares[_i].said : "");
    if (shares[_i].said != NULL && strlen(log) <= 500)
        SAVED("");
}
END_TEST

START_TEST(a_share_of_0_or_1_sets_no_limit)
{
    static char log[101];
    options.max_bad_share = _i;
    run(memset(log, '_', 100), 0);
}
END_TEST

static int trickle_bad_records(void)
{
    static const char *const logs[][2] = {
        {"x", ""}, {"xa", ""}, {"xaxx", ""}, {"xaxx", "x"}, {"xaxx", "xx"}};
    for (int p = 0; p < 2 && polls <= 10; p++)
        partitions[p].log = logs[(polls - 1) / 2][p];
    return 1;
}

START_TEST(the_count_of_bad_records_spans_transactions)
{
    is_live = true;
    before_poll = trickle_bad_records;
    partitions[1].log = "";
    options.max_bad_in_a_row = 4;
    run("", 1);
    SAVED("! a !! !");
    SAYS(said, "already set aside: t-0 at 2, 3, t-1 at 0\n");
}
END_TEST

static int interruption;

static int interrupt_the_backlog(void)
{
    if (polls == 2 && interruption == 1)
        raise_event(KRC_EVENT_ASSIGNED, 1, -1, -1);
    if (interruption == 4 && polls > 1 && polls < 40)
        return 0;
    stop = polls >= 2 && interruption == 2;
    return polls != 2 ? 1 : interruption == 3 ? KRC_E_TIMEOUT : 0;
}

START_TEST(the_wait_for_a_good_record_outlasts_only_a_short_pause)
{
    static const char *const expected[] = {"!a", "! a", "!", "! a", "! a"};
    interruption = _i;
    before_poll = interrupt_the_backlog;
    partitions[1].log = "";
    options.records = 1;
    run("xa", 0);
    SAVED(expected[_i]);
    ck_assert(interruption != 2 || polls == 2);
}
END_TEST

/* ---- Rows ------------------------------------------------------------------------------------ */

static const char *change;

static int change_once(void)
{
    if (polls == 1)
        sql(change);
    return 1;
}

static void note_move(saver *s, const char *topic, int32_t p, const struct krc_checkpoint *to,
                      void *unused)
{
    step(NULL, "%d to %d", p, (int)to->next_offset);
    (void)s, (void)topic, (void)unused;
}

static const struct {
    const char *log, *change, *steps, *saved;
} changes[] = {
    {"ab", "token = token", "0 to 2; 1 to 1", "abc"},
    {"ab", "next_offset = 1", "0@1; 1@0; 0 to 2; 1 to 1", "bc"},
    {"ab", "token = 'other'", "0@0; 1@0; 0 to 2; 1 to 1", "abc"},
    {"Sb", "next_offset = 1", "0@1; 1@0; 0 to 2; 1 to 1", "bc"}, /* only a late member has failed */
    {"", "token = 'other'", "1 to 1; 0@0", "c"},
    {"", "checkpoint = NULL", "1 to 1; 0@0", "c"},
    {"", "topic = 'other'", "1 to 1; 0 to 0; 0@0", "c"},
};

START_TEST(a_changed_row_stops_the_transaction_and_is_followed)
{
    char update[100], expected[100];
    snprintf(update, sizeof update, "UPDATE krc_checkpoints SET %s WHERE partition_id = 0",
             changes[_i].change);
    snprintf(expected, sizeof expected, "0 to 0; 1 to 0; 0@0; 1@0; %s", changes[_i].steps);
    change = update;
    before_poll = change_once;
    options.moved = note_move;
    partitions[1].log = "c";
    run(changes[_i].log, 0);
    SEEKS(expected);
    SAVED(changes[_i].saved);
    HAS("SELECT count(*) - count(DISTINCT token) FROM krc_checkpoints", "0");
}
END_TEST

START_TEST(only_the_rows_of_its_transaction_excuse_a_failure)
{
    change = _i == 0 ? "UPDATE krc_checkpoints SET token = '' WHERE partition_id = 1"
                     : "DROP TABLE krc_checkpoints";
    before_poll = change_once;
    partitions[1].log = "";
    run("S", 1);
    ck_assert_str_eq(said, "the handler has returned SAVER_STOP (at offset 0 of t-0)\n");
}
END_TEST

START_TEST(only_the_first_partitions_start_by_the_policy)
{
    set("group.id", "g");
    if (_i == 1)
        set("bootstrap.servers", "127.0.0.1:1");
    run("#abcdefghijk", 0);
    SEEKS(_i == 1 ? "0@2" : "0@1");
    partitions[1].log = "#de";
    run("#abcdefghijk", 0);
    SEEKS("0@12; 1@0");
    sql("DELETE FROM krc_checkpoints WHERE partition_id = 0");
    run("#abcdefghijk", 0);
    SEEKS("0@0; 1@3");
}
END_TEST

START_TEST(an_invalid_row_ends_the_run)
{
    static const char *const cases[][2] = {
        {"UPDATE krc_checkpoints SET format_version = 2", "has the format 2"},
        {"UPDATE krc_checkpoints SET next_offset = -1", "has the offset \"-1\""},
        {"UPDATE krc_checkpoints SET next_offset = ''", "has the offset \"\""},
        {"UPDATE krc_checkpoints SET next_offset = '1x'", "has the offset \"1x\""}};
    run("a", 0);
    sql(cases[_i][0]);
    run("ab", 1);
    SAYS(said, cases[_i][1]);
}
END_TEST

START_TEST(no_row_is_written_without_a_random_token)
{
    fail_at("getentropy", -1);
    run("N", 1);
    SAYS(said, "cannot get a random token");
}
END_TEST

static int forbidden;

static int forbid(void *unused, int action, const char *a, const char *b, const char *c,
                  const char *d)
{
    (void)unused, (void)a, (void)b, (void)c, (void)d;
    ck_assert_int_ne(action, forbidden);
    return SQLITE_OK;
}

static void fail_once(saver *s, void *unused)
{
    step(NULL, sqlite3_get_autocommit(options.db) ? "connected" : "prepare");
    if (attempts++ == 0)
        saver_retry(s, "later");
    (void)unused;
}

START_TEST(the_start_is_repeated_until_it_succeeds)
{
    options.prepare = fail_once;
    run("a", 0);
    SEEKS("prepare; prepare; 0@0; prepare");
    forbidden = SQLITE_CREATE_TABLE;
    sqlite3_set_authorizer(options.db, forbid, NULL);
    options.prepare = NULL;
    options.connected = fail_once;
    attempts = 0;
    run("ab", 0);
    SEEKS("connected; connected; 0@1");
}
END_TEST

/* ---- Events ---------------------------------------------------------------------------------- */

static const struct event_case {
    enum krc_event_type type;
    int partition, from, to, status;
    const char *saved, *losses;
} event_cases[] =
    {
        {KRC_EVENT_RESET, 0, 0, 5, 3, "a*b", "deleted 0 5"},
        {KRC_EVENT_RESET, 0, 5, 5, 3, "a*b", ""},
        {KRC_EVENT_RESET, 0, -1, 5, 0, "ab", ""},
        {KRC_EVENT_RESET, 2, 0, 5, 0, "ab", ""},
        {KRC_EVENT_LOST, 0, 1, 5, 3, "a*b", "lost 1 5"},
        {KRC_EVENT_TRUNCATED, 0, 5, 1, 3, "a*b", "truncated 1 null"},
        {KRC_EVENT_RECREATED, 0, 5, 0, 3, "a*b", "recreated 5 null"},
        {KRC_EVENT_RECREATED, 0, 5, 1, 3, "a*b", "recreated 5 null deleted 0 1"},
        {KRC_EVENT_INCOMPLETE, 0, 1, 5, 3, "a*b", ""},
        {KRC_EVENT_NOTE, 0, 1, 5, 0, "ab", ""},
        {KRC_EVENT_CAUGHT_UP, 0, 1, 5, 0, "ab", ""},
        {KRC_EVENT_REVOKED, 0, -1, -1, 0, "a", ""},
        {KRC_EVENT_FENCED, 0, -1, -1, 0, "", ""},
        {KRC_EVENT_ASSIGNED, 0, -1, -1, 0, "ab", ""},
},
  *event_case;

static int raise_at_second_poll(void)
{
    if (polls == 2)
        raise_event(event_case->type, event_case->partition, event_case->from, event_case->to);
    return 1;
}

static void note_loss(saver *s, const struct krc_event *loss, void *unused)
{
    insert(s, saver_string("*"));
    (void)loss, (void)unused;
}

START_TEST(an_event_comes_between_two_records)
{
    event_case = &event_cases[_i];
    before_poll = raise_at_second_poll;
    options.lost = note_loss;
    set("max.poll.records", "1");
    run("ab", event_case->status);
    SAVED(event_case->saved);
    HAS("SELECT reason, from_offset, to_offset FROM krc_losses", event_case->losses);
}
END_TEST

START_TEST(a_repeated_transaction_records_its_loss_once)
{
    event_case = &event_cases[0];
    before_poll = raise_at_second_poll;
    options.lost = note_loss;
    set("max.poll.records", "1");
    run(_i == 0 ? "2b" : "a2", 3);
    SAVED(_i == 0 ? "2*b" : "a*2");
    HAS("SELECT reason FROM krc_losses", "deleted");
}
END_TEST

START_TEST(other_temporary_failures_do_not_shrink_transactions)
{
    change = "UPDATE krc_checkpoints SET token = 'other'";
    before_poll = change_once;
    options.records = 3;
    run("abcd", 0);
    SAVED("abc d");
}
END_TEST

static int revoke_while_busy(void)
{
    if (polls == 1 && interruption == 1)
        raise_event(KRC_EVENT_ASSIGNED, 1, -1, -1);
    if (polls == 1)
        raise_event(KRC_EVENT_REVOKED, 1, -1, -1);
    partitions[0].log = polls == 1 ? "" : polls < 5 ? "x" : "xa";
    return 1;
}

START_TEST(a_revoked_partition_is_forgotten)
{
    interruption = _i;
    is_live = true;
    before_poll = revoke_while_busy;
    stop_at_poll = 8;
    partitions[1].log = "N";
    run("", 0);
    SAVED("! a");
}
END_TEST

static int assign_with_a_batch(void)
{
    if (polls == 1)
        raise_event(KRC_EVENT_ASSIGNED, 0, -1, -1);
    return 1;
}

START_TEST(a_batch_is_dropped_until_its_partition_is_placed)
{
    before_poll = assign_with_a_batch;
    run("ab", 0);
    SAVED("ab");
}
END_TEST

static void lose_records_once(saver *s, void *unused)
{
    if (attempts++ == 0)
        raise_event(KRC_EVENT_LOST, 0, 0, 5);
    (void)s, (void)unused;
}

START_TEST(a_loss_is_committed_at_once_although_the_position_stays)
{
    options.prepare = lose_records_once;
    is_live = true;
    stop_at_poll = 1;
    run("", 3);
    ck_assert_int_eq(now_ms, START_MS);
    ck_assert_int_eq(commits, 5); /* two reviews, the new row, the loss, and the table `saved` */
    HAS("SELECT reason FROM krc_losses", "lost");
}
END_TEST

static int lose_records_twice(void)
{
    if (polls == 1) {
        raise_event(KRC_EVENT_LOST, 0, 0, 5);
        raise_event(KRC_EVENT_LOST, 0, 5, 9);
    }
    return 1;
}

static void fail_at_loss(saver *s, const struct krc_event *loss, void *unused)
{
    ck_assert_int_eq(loss->from, 0);
    saver_fail(s, "a person must decide");
    saver_execute(s, "DELETE FROM saved", NULL);
    (void)unused;
}

START_TEST(nothing_follows_a_failure)
{
    before_poll = lose_records_twice;
    options.lost = fail_at_loss;
    forbidden = SQLITE_DELETE;
    sqlite3_set_authorizer(options.db, forbid, NULL);
    options.prepare = fail_once;
    attempts = 1;
    run("N", 1);
    SEEKS("prepare; 0@0");
    ck_assert_int_eq(polls, 1);
}
END_TEST

START_TEST(a_partition_may_have_two_digits)
{
    for (int p = 0; p < PARTITIONS; p++)
        partitions[p].log = p == 10 ? "b" : "";
    run("a", 0);
    SAVED("ab");
}
END_TEST

static int fail_second_poll(void)
{
    return polls == 2 ? KRC_E_CORRUPT : 1;
}

START_TEST(a_broken_partition_ends_the_run_after_a_commit)
{
    before_poll = fail_second_poll;
    run("a", 1);
    SAVED("a");
    SAYS(said, "KRC_E_CORRUPT: the poll has failed");
}
END_TEST

static int leave_out_at_second_poll(void)
{
    return polls == 2 ? KRC_E_INCOMPLETE : 1;
}

/* The round after a stop does not poll, so it still sees that error. */
START_TEST(an_end_that_leaves_records_out_gives_status_3_and_saves_the_others)
{
    enum { ENDED, STOPPED };
    before_poll = leave_out_at_second_poll;
    is_live = _i == STOPPED;
    stop_at_poll = _i == STOPPED ? 2 : stop_at_poll;
    run("a", 3);
    SAVED("a");
    ck_assert_str_eq(said, "");
}
END_TEST

/* ---- Time ------------------------------------------------------------------------------------ */

static int pass_markers(void)
{
    epochs = polls < 35 ? "b" : "c";
    HAS("SELECT checkpoint FROM krc_checkpoints", polls <= 30 ? "a" : "b");
    return 1;
}

START_TEST(an_idle_row_moves_at_each_review_and_at_the_end)
{
    is_live = true;
    before_poll = pass_markers;
    forbidden = SQLITE_SAVEPOINT;
    sqlite3_set_authorizer(options.db, forbid, NULL);
    stop_at_poll = 40;
    run("", 0);
    HAS("SELECT checkpoint FROM krc_checkpoints", "c");
    ck_assert_int_eq(commits, 5); /* two that create tables, and three for the row */
    ck_assert_int_eq(polls, 40);
}
END_TEST

static int note_time(void)
{
    step(NULL, "%d", (int)(now_ms - START_MS));
    partitions[0].log = polls < 3 ? "a" : polls < 4 ? "abc" : polls < 5 ? "abcd" : "abcde";
    return polls != 5;
}

START_TEST(only_a_transaction_without_a_backlog_is_followed_by_a_pause)
{
    is_live = true;
    before_poll = note_time;
    stop_at_poll = 7;
    options.records = 2;
    run("a", 0);
    SEEKS("0@0; 0; 0; 100; 100; 100; 100; 100");
    SAVED("a bc d e");
    ck_assert_int_eq(now_ms - START_MS, 100);
}
END_TEST

static int take_a_second(void)
{
    step(NULL, "%d", (int)(now_ms - START_MS));
    now_ms += 1000;
    return 1;
}

START_TEST(it_gives_up_on_a_partition_that_keeps_failing)
{
    before_poll = take_a_second;
    options.records = 1;
    options.retry_seconds = 6;
    partitions[1].log = "";
    run("A", 1);
    SEEKS("0@0; 1@0; 0; 0@0; 1000; 0@0; 3000; 0@0; 6000; 0@0; 9000");
#define AGAIN "the handler has returned SAVER_AGAIN (at offset 0 of t-0)"
    ck_assert_str_eq(said, AGAIN "; trying again\n" AGAIN "; trying again\n" AGAIN
                                 "; trying again\n" AGAIN "\n");
}
END_TEST

static int add_a_partition_to_the_second_attempt(void)
{
    partitions[1].log = polls > 2 ? "b" : "";
    return take_a_second();
}

START_TEST(the_partition_that_has_failed_longest_decides)
{
    before_poll = add_a_partition_to_the_second_attempt;
    options.retry_seconds = 1;
    partitions[1].log = "";
    run("A", 1);
    ck_assert_int_eq(polls, 5);
}
END_TEST

static void fail_always(saver *s, void *unused)
{
    saver_retry(s, "down");
    now_ms += 500;
    (void)unused;
}

START_TEST(it_gives_up_on_a_database_that_stays_down)
{
    options.connected = fail_always;
    options.retry_seconds = _i;
    run("N", 1);
    ck_assert_int_eq(now_ms - START_MS, _i == 0 ? 61500 : 2000);
}
END_TEST

static int append_tombstones(void)
{
    partitions[0].log = polls < 3 ? "x" : "x--";
    return 1;
}

START_TEST(bad_records_that_are_committed_do_not_hold_a_later_transaction)
{
    is_live = true;
    before_poll = append_tombstones;
    options.records = 1;
    stop_at_poll = 6;
    run("x", 0);
    SAVED("! - -");
}
END_TEST

/* ---- Batches, decoding and options ----------------------------------------------------------- */

/* It returns at '.', and acts like krc_retry at the first 'r'.  It does not read a batch of one record. */
static void handle_batch_of_letters(saver *s, krc_batch *batch, void *unused)
{
    for (struct krc_record record; batch->info.records > 1 && krc_next(batch, &record) == 1;) {
        uint8_t letter = record.key.data[0];
        if (letter == 'r' && attempts++ == 0) {
            partitions[0].position = (int)acknowledged;
            return;
        }
        if (letter == '1' && attempts++ == 0)
            saver_retry(s, "later");
        if (letter == '.' || insert(s, saver_text(record.key)) == -1)
            return;
    }
    (void)unused;
}

START_TEST(a_handler_of_batches_gets_them_whole)
{
    static const char *const cases[][3] = {
        {"abcdefg", "abcdef", ""},
        {"rbc", "rbc", ""},
        {"abcrefghi", "abc refghi", ""},
        {"arc", "arc",
         "the batch will be delivered again, as after krc_retry, so its writes are undone; trying "
         "again\n"},
        {"1bcdef", "1bcdef", "later; trying again\n"},
        {"a.cd.f", "",
         "t-0: the handler has read only 2 of the 3 records in the batch at offset 0"},
        {"xbcdef", "", "(in the batch at offset 0 of t-0, which ends at offset 2)\n"}};
    options = (struct saver_options){options.db, options.config, options.topics,
                                     handle_batch_of_letters, .records = 4};
    batch_size = 3;
    run(cases[_i][0], cases[_i][1][0] == '\0');
    SAVED(cases[_i][1]);
    SAYS(said, cases[_i][2]);
    ck_assert(strchr(said, '\n') == strrchr(said, '\n') && !said[0] == !cases[_i][2][0]);
    ck_assert_str_eq(krc_config_get(options.config, "batch.merge.records"), "0");
}
END_TEST

static const struct decoding_case {
    int created, decoded;
    enum krc_kind kind;
    const char *saved;
} decoding_cases[] =
    {
        {KRC_OK, KRC_OK, KRC_KIND_OTHER, "77"},
        {KRC_OK, KRC_E_CORRUPT, KRC_KIND_OTHER, "!7"},
        {KRC_OK, KRC_E_TIMEOUT, KRC_KIND_OTHER, "77"},
        {KRC_OK, KRC_E_INTERRUPTED, KRC_KIND_OTHER, "77"},
        {KRC_OK, KRC_E_CORRUPT, KRC_KIND_UNUSABLE_SCHEMA, ""},
        {KRC_OK, KRC_E_NOT_FOUND, KRC_KIND_OTHER, ""},
        {KRC_E_INVALID, KRC_OK, KRC_KIND_OTHER, ""},
},
  *decoding_case;

FAKE(int, krc_decoder_new, krc_decoder **decoder, const krc_config *config, krc_error *error)
{
    if (decoding_case->created < 0)
        return krc_fail(error, decoding_case->created, "no decoder");
    decoders++;
    *decoder = (krc_decoder *)&decoders;
    return step(error, "waits %s ms", krc_config_get(config, "default.api.timeout.ms"));
}

FAKE(void, krc_decoder_free, krc_decoder *decoder)
{
    decoders--;
}

FAKE(int, krc_decode_value, krc_decoder *decoder, const struct krc_batch_info *info,
     const struct krc_record *record, const char **json, krc_error *error)
{
    int rc = attempts++ < 2 ? decoding_case->decoded : KRC_OK;
    ck_assert(decoder != NULL);
    *json = rc < 0 ? NULL : "7";
    return rc < 0 ? krc_error_set_kind(decoding_case->kind, krc_fail(error, rc, "no JSON"), error)
                  : rc;
}

static enum saver_result insert_decoded(saver *s, const struct krc_batch_info *info,
                                        const struct krc_record *record, void *unused)
{
    insert(s, saver_string(saver_decode_value(s, info, record)));
    (void)unused;
    return SAVER_DONE;
}

START_TEST(only_a_corrupt_value_makes_a_record_bad)
{
    const char *timeout = _i == 0 ? "7" : "60000";
    decoding_case = &decoding_cases[_i];
    options.save = insert_decoded;
    set("default.api.timeout.ms", timeout);
    run("ab", decoding_case->saved[0] == '\0');
    SAVED(decoding_case->saved);
    if (decoding_case->created == KRC_OK) {
        SAYS(steps, _i == 0 ? "waits 7 ms" : "waits 5000 ms");
        ck_assert_str_eq(krc_config_get(options.config, "default.api.timeout.ms"), timeout);
    }
}
END_TEST

static void use_many_values(saver *s, void *unused)
{
    struct saver_value values[SAVER_VALUES_MAX + 2] = {0};
    for (int i = 0; i <= SAVER_VALUES_MAX; i++)
        values[i] = saver_integer(i);
    ck_assert_int_eq(saver_execute(s, "", NULL), 0);
    ck_assert_int_eq(saver_execute(s, "SELECT $64", values + 1), 1);
    ck_assert_int_eq(saver_execute(s, "SELECT $64", values), -1);
    (void)unused;
}

START_TEST(invalid_options_are_named)
{
    struct saver_options valid = options;
    char long_name[257] = {0};
#define REFUSES(change, words) \
    change;                    \
    run("N", 1);               \
    SAYS(said, words);         \
    options = valid
    REFUSES(options.config = NULL, "set `config` and `topics`");
    REFUSES(options.topics = NULL, "set `config` and `topics`");
    REFUSES(options.db = NULL, "set either `database` or `db`");
    REFUSES(options.database = ":memory:", "set either `database` or `db`");
    REFUSES(options.save = NULL, "set either `save` or `handle`");
    REFUSES(options.handle = handle_batch_of_letters, "set either `save` or `handle`");
    REFUSES((options.handle = handle_batch_of_letters, options.save = NULL), "`bad` needs `save`");
    REFUSES((options.db = NULL, options.database = ""), "path of the database is empty");
    REFUSES(options.max_bad_share = 1.5, "between 0 and 1");
    REFUSES(options.max_bad_share = -1, "between 0 and 1");
    REFUSES(options.connected = use_many_values, "too many values");
    set("bootstrap.servers", "127.0.0.1:1");
    REFUSES(set("group.id", ""), "set group.id");
    REFUSES(set("group.id", memset(long_name, 'g', 256)), "at most 255 bytes");
}
END_TEST

START_TEST(it_keeps_the_log_and_the_properties_of_the_program)
{
    void *arg;
    run("a", 0);
    ck_assert_int_eq(poll_max, 499);
    ck_assert(krc_config_get_log(options.config, &arg) == note_line);
    ck_assert_str_eq(krc_config_get(options.config, "batch.merge.records"), "500");
    set("batch.merge.records", "7");
    set("max.poll.records", "10");
    krc_config_set_log(options.config, NULL, NULL);
    run("aS", 1);
    SAYS(said, "SAVER_STOP");
    ck_assert(poll_max == 10 && krc_config_get_log(options.config, &arg) != NULL);
    ck_assert_str_eq(krc_config_get(options.config, "batch.merge.records"), "7");
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("saver", setup, teardown);
    tcase_add_loop_test(tc, each_record_is_saved_or_set_aside_or_ends_the_run, 0, COUNT(stories));
    tcase_add_test(tc, a_bad_record_ends_the_run_unless_it_is_set_aside);
    tcase_add_loop_test(tc, one_new_transaction_tries_all_refused_records_again, 0, 4);
    tcase_add_loop_test(tc, too_large_a_share_of_bad_records_ends_the_run, 0, COUNT(shares));
    tcase_add_loop_test(tc, a_repeated_transaction_records_its_loss_once, 0, 2);
    tcase_add_test(tc, other_temporary_failures_do_not_shrink_transactions);
    tcase_add_loop_test(tc, a_share_of_0_or_1_sets_no_limit, 0, 2);
    tcase_add_test(tc, the_count_of_bad_records_spans_transactions);
    tcase_add_loop_test(tc, the_wait_for_a_good_record_outlasts_only_a_short_pause, 0, 5);
    tcase_add_loop_test(tc, a_changed_row_stops_the_transaction_and_is_followed, 0, COUNT(changes));
    tcase_add_loop_test(tc, only_the_rows_of_its_transaction_excuse_a_failure, 0, 2);
    tcase_add_loop_test(tc, only_the_first_partitions_start_by_the_policy, 0, 2);
    tcase_add_loop_test(tc, an_invalid_row_ends_the_run, 0, 4);
    tcase_add_test(tc, the_start_is_repeated_until_it_succeeds);
    tcase_add_loop_test(tc, an_event_comes_between_two_records, 0, COUNT(event_cases));
    tcase_add_test(tc, a_broken_partition_ends_the_run_after_a_commit);
    tcase_add_loop_test(tc, an_end_that_leaves_records_out_gives_status_3_and_saves_the_others, 0,
                        2);
    tcase_add_test(tc, an_idle_row_moves_at_each_review_and_at_the_end);
    tcase_add_test(tc, only_a_transaction_without_a_backlog_is_followed_by_a_pause);
    tcase_add_test(tc, it_gives_up_on_a_partition_that_keeps_failing);
    tcase_add_loop_test(tc, a_handler_of_batches_gets_them_whole, 0, 7);
    tcase_add_loop_test(tc, only_a_corrupt_value_makes_a_record_bad, 0, COUNT(decoding_cases));
    tcase_add_test(tc, invalid_options_are_named);
    tcase_add_test(tc, it_keeps_the_log_and_the_properties_of_the_program);
    tcase_add_test(tc, no_row_is_written_without_a_random_token);
    tcase_add_loop_test(tc, a_revoked_partition_is_forgotten, 0, 2);
    tcase_add_test(tc, a_batch_is_dropped_until_its_partition_is_placed);
    tcase_add_test(tc, a_loss_is_committed_at_once_although_the_position_stays);
    tcase_add_loop_test(tc, it_gives_up_on_a_database_that_stays_down, 0, 2);
    tcase_add_test(tc, bad_records_that_are_committed_do_not_hold_a_later_transaction);
    tcase_add_test(tc, nothing_follows_a_failure);
    tcase_add_test(tc, a_partition_may_have_two_digits);
    tcase_add_test(tc, the_partition_that_has_failed_longest_decides);
    return end_tests("saver", tc);
}
