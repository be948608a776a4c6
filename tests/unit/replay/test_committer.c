/*
 * Commits of many threads: each is stored when its call returns, and an error reaches all threads
 * whose commits were written together.
 */
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>

#include "replay/committer.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"
#include "store_tables/sinks.h"
#include "tests/support/resets.h"

enum { THREADS = 8, COMMITS = 60 };

static struct krc_store *store;
static krc_config *config;
static struct krc_output output;
static struct krc_sink sinks[THREADS];
static struct krc_committer committer;
static krc_error error;

static void setup(void)
{
    tempdir_make();
    int rc = krc_store_open(&store, tempdir_path("krc.db"), KRC_STORE_CREATE, &error);
    ck_assert_msg(rc == KRC_OK, "%s", error.message);
    config = krc_config_new();
    ck_assert_int_eq(krc_config_set(config, "group.id", "g", &error), KRC_OK);
    output = (struct krc_output){.config = config, .kind.sink = &krc_table_sink, .db = store};
    krc_committer_init(&committer, &output);
}

static void teardown(void)
{
    krc_committer_free(&committer);
    krc_config_free(config);
    krc_store_close(store);
    tempdir_remove();
}

static char topic_name[] = "t";

static struct krc_commit commit_at(struct krc_history *history, int64_t offset)
{
    struct krc_sink *sink = &sinks[history->place->partition % THREADS];
    sink->at =
        (struct krc_stored_sink){.history = 1, .length = 10 * offset, .max_timestamp_ms = -1};
    return (struct krc_commit){
        .history = history,
        .point = {.offset = offset, .epoch = -1, .account = {.to = offset, .delivered = offset}},
        .sink = sink};
}

static void expect(int32_t partition, int64_t offset)
{
    struct krc_stored row;
    struct krc_stored_sink sink;
    ck_assert_int_eq(krc_store_load(store, "g", "t", partition, &row, &error), 1);
    ck_assert_int_eq(krc_store_load_sink(store, "t", partition, &sink, &error), 1);
    ck_assert_int_eq(row.offset, offset);
    ck_assert_int_eq(row.account.delivered, offset);
    ck_assert_int_eq(sink.length, 10 * offset);
}

/* Only the main thread may use the check library: workers return their first error. */
struct worker {
    pthread_t thread;
    struct krc_topic_partition place;
    struct krc_history history;
    int resets; /* in each commit */
    int rc;
    krc_error error;
};

/* Resets with a long reason; each begins one offset later. */
static void add_resets(struct krc_history *history, int64_t from, int count)
{
    struct krc_event event = {.type = KRC_EVENT_RESET};
    memset(event.message, 'x', sizeof event.message - 1);
    for (int64_t i = from; i < from + count; i++) {
        struct krc_offset_update update = {.reset = true, .from = i, .to = i + 1};
        krc_history_reset(history, &event, &update, &(struct krc_commit_position){0});
    }
}

static void *work(void *arg)
{
    struct worker *w = arg;
    for (int64_t i = 1; i <= COMMITS && w->rc == KRC_OK; i++) {
        struct krc_commit commit = commit_at(&w->history, i);
        add_resets(&w->history, 0, w->resets);
        w->rc = krc_committer_commit(&committer, &commit, &w->error);
        krc_history_committed(&w->history, &w->history, &commit.point);
    }
    return NULL;
}

static void start(struct worker *workers, int resets)
{
    for (int i = 0; i < THREADS; i++) {
        workers[i] =
            (struct worker){.place = {.topic = topic_name, .partition = i}, .resets = resets};
        krc_history_init(&workers[i].history, &workers[i].place);
        ck_assert_int_eq(pthread_create(&workers[i].thread, NULL, work, &workers[i]), 0);
    }
}

static void join(struct worker *workers)
{
    for (int i = 0; i < THREADS; i++) {
        ck_assert_int_eq(pthread_join(workers[i].thread, NULL), 0);
        krc_history_free(&workers[i].history);
    }
}

START_TEST(each_thread_has_its_own_rows)
{
    static struct worker workers[THREADS];
    start(workers, 0);
    join(workers);
    for (int i = 0; i < THREADS; i++) {
        ck_assert_msg(workers[i].rc == KRC_OK, "%s", workers[i].error.message);
        expect(i, COMMITS);
    }
}
END_TEST

START_TEST(commits_survive_the_process)
{
    struct krc_topic_partition place = {.topic = topic_name, .partition = 0};
    struct krc_history history;
    krc_history_init(&history, &place);
    struct krc_commit commit = commit_at(&history, 5);
    ck_assert_int_eq(krc_committer_commit(&committer, &commit, &error), KRC_OK);
    krc_store_close(store);
    ck_assert_int_eq(krc_store_open(&store, tempdir_path("krc.db"), KRC_STORE_CREATE, &error),
                     KRC_OK);
    expect(0, 5);
}
END_TEST

static int count_reset(void *arg, const char *group, const char *topic, int32_t partition,
                       const struct krc_store_reset *reset)
{
    int *count = arg;
    ck_assert_str_eq(group, "g");
    ck_assert_str_eq(topic, "t");
    ck_assert_int_eq(partition, 3);
    ck_assert_int_eq(reset->to, 20 + *count);
    ++*count;
    return 0;
}

START_TEST(resets_are_committed_together)
{
    struct krc_topic_partition place = {.topic = topic_name, .partition = 3};
    struct krc_history history;
    int count = 0;
    krc_history_init(&history, &place);
    add_resets(&history, 19, 2);
    struct krc_commit commit = commit_at(&history, 21);
    ck_assert_int_eq(krc_committer_commit(&committer, &commit, &error), KRC_OK);
    ck_assert_int_eq(each_reset(store, "g", count_reset, &count, &error), 0);
    ck_assert_int_eq(count, 2);
    expect(3, 21);
    krc_history_free(&history);
}
END_TEST

/* Between pause and resume, only this thread uses the store. */
START_TEST(paused)
{
    static struct worker workers[THREADS];
    struct krc_stored row;
    krc_committer_pause(&committer);
    start(workers, 0);
    for (int i = 0; i < THREADS; i++)
        ck_assert_int_eq(krc_store_load(store, "g", "t", i, &row, &error), 0);
    krc_committer_resume(&committer);
    join(workers);
    for (int i = 0; i < THREADS; i++)
        expect(i, COMMITS);
}
END_TEST

static void limit_pages(int pages)
{
    char command[64];
    snprintf(command, sizeof command, "PRAGMA max_page_count = %d", pages);
    ck_assert_int_eq(sqlite3_exec(krc_store_connection(store), command, NULL, NULL, NULL),
                     SQLITE_OK);
}

/* The resets need new pages. */
START_TEST(a_store_without_room)
{
    static struct worker workers[THREADS];
    limit_pages(1); /* raised to the present number */
    start(workers, 60);
    join(workers);
    for (int i = 0; i < THREADS; i++) {
        struct krc_stored row;
        ck_assert_int_eq(workers[i].rc, KRC_E_NO_SPACE);
        ck_assert_int_eq(workers[i].error.code, KRC_E_NO_SPACE);
        ck_assert_int_eq(krc_store_load(store, "g", "t", i, &row, &error), 0);
    }
    limit_pages(1000000);
    start(workers, 60);
    join(workers);
    for (int i = 0; i < THREADS; i++)
        expect(i, COMMITS);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        each_thread_has_its_own_rows,  commits_survive_the_process,
        resets_are_committed_together, paused,
        a_store_without_room,
    };
    return run_tests("replay: committer", tests, sizeof tests / sizeof *tests, setup, teardown);
}
