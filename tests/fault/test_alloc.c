/*
 * The i-th allocation fails, for every i: each call must return KRC_E_NOMEM or succeed, and nothing
 * may leak (with ASan).  The linker replaces malloc and similar functions with those below
 * (tests.mk), in the library and here.
 */
#include <check.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#include "admin/groups/groups.h"
#include "admin/lag/lag.h"
#include "admin/transactions/transactions.h"
#include "store/store.h"
#include "tests/support/consume.h"
#include "tests/support/joined.h"
#include "tests/support/makelog.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"
#include "tests/support/resets.h"

#define FIXTURES "tests/data/fixtures/"

/* How many allocations succeed before one fails; negative: all.  Only in this thread. */
static _Thread_local long allocations_left = -1;

static bool fails(void)
{
    return allocations_left >= 0 && allocations_left-- == 0;
}

#define WRAP(result, name, parameters, arguments)        \
    result __real_##name parameters;                     \
    result __wrap_##name parameters;                     \
    result __wrap_##name parameters                      \
    {                                                    \
        return fails() ? NULL : __real_##name arguments; \
    }
WRAP(void *, malloc, (size_t size), (size))
WRAP(void *, calloc, (size_t count, size_t size), (count, size))
WRAP(void *, realloc, (void *data, size_t size), (data, size))
WRAP(char *, strdup, (const char *text), (text))
WRAP(char *, strndup, (const char *text, size_t len), (text, len))

/* A static SQLite would be wrapped, too, and multiply the runs.  faults.py fails its allocations. */
static sqlite3_mem_methods sqlite_memory;

static void *sqlite_realloc(void *data, int size)
{
    long kept = allocations_left;
    allocations_left = -1;
    data = data == NULL ? sqlite_memory.xMalloc(size) : sqlite_memory.xRealloc(data, size);
    allocations_left = kept;
    return data;
}

static void *sqlite_malloc(int size)
{
    return sqlite_realloc(NULL, size);
}

static void spare_sqlite(void)
{
    sqlite3_config(SQLITE_CONFIG_GETMALLOC, &sqlite_memory);
    sqlite3_mem_methods spared = sqlite_memory;
    spared.xMalloc = sqlite_malloc;
    spared.xRealloc = sqlite_realloc;
    sqlite3_config(SQLITE_CONFIG_MALLOC, &spared);
}

/* What to read, and the expected result. */
struct job {
    const char *folder, *topic; /* folder NULL: the brokers of tests/support/serve.h */
    int partition;
    int64_t start;
    const char *isolation, *store;
    int64_t delivered, position; /* at the end */
};

static int configure(krc_config *config, const struct job *job, krc_error *error)
{
    int rc = job->folder != NULL
                 ? krc_config_set(config, "log.dirs", job->folder, error)
                 : krc_config_set(config, "bootstrap.servers", serve_address(), error);
    if (rc == 0)
        rc = krc_config_set(config, "retry.backoff.ms", "1", error);
    if (rc == 0)
        rc = krc_config_set(config, "reconnect.backoff.ms", "1", error);
    if (rc == 0)
        rc = krc_config_set(config, "isolation.level", job->isolation, error);
    if (rc == 0)
        rc = krc_config_set(config, "offset.store.file", job->store, error);
    return rc;
}

static int read_all(krc *handle, const struct job *job, krc_error *error)
{
    krc_batch *batch;
    struct krc_batch_info info;
    int rc;
    while ((rc = krc_poll(handle, -1, &batch)) == 1 || rc == KRC_E_LOST) {
        struct krc_record record;
        if (rc == KRC_E_LOST)
            continue;
        while (krc_next(batch, &record) == 1)
            continue;
        krc_batch_info(batch, &info);
        rc = krc_ack(handle, job->topic, job->partition, info.next_offset, error);
        krc_release(batch);
        if (rc < 0)
            return rc;
    }
    if (rc == KRC_E_INCOMPLETE && strcmp(job->topic, "txns-open") == 0)
        return KRC_OK; /* its transaction is stuck */
    if (rc < 0)
        *error = *krc_last_error(handle);
    return rc;
}

static int ask_and_read(krc *handle, const struct job *job, krc_error *error)
{
    struct krc_log_offsets offsets;
    int64_t offset;
    int rc = krc_load_topics(handle, &job->topic, 1, error);
    if (rc == 0)
        rc = krc_log_offsets(handle, job->topic, job->partition, &offsets, error);
    if (rc == 0)
        rc = krc_offset_for_time(handle, job->topic, job->partition, 1795975730724, &offset, error);
    if (rc == 0)
        rc = krc_assign(handle, job->topic, job->partition, job->start, KRC_PRESENT_END, error);
    if (rc == 0)
        rc = read_all(handle, job, error);
    if (rc == 0 && job->store[0] != '\0')
        rc = krc_commit(handle, error);
    return rc;
}

static int64_t delivered_in(const krc_stats *stats)
{
    struct krc_sample samples[100];
    size_t count = krc_stats_read(stats, samples, 100);
    ck_assert_uint_le(count, 100);
    for (size_t i = 0; i < count; i++)
        if (strcmp(samples[i].name, "krc_partition_delivered_offsets_total") == 0)
            return (int64_t)samples[i].value;
    return -1;
}

static int run(const struct job *job, struct krc_position *at)
{
    krc_error error = {0};
    krc *handle = NULL;
    krc_config *config = krc_config_new();
    krc_stats *stats = krc_stats_new();
    int rc = config == NULL || stats == NULL ? KRC_E_NOMEM : configure(config, job, &error);
    if (rc == 0) {
        krc_config_set_stats(config, stats);
        rc = krc_open(&handle, config, &error);
    }
    if (rc == 0)
        rc = ask_and_read(handle, job, &error);
    if (rc == 0)
        rc = krc_position(handle, job->topic, job->partition, at);
    if (rc < 0 && config != NULL && error.code != KRC_OK)
        ck_assert_int_eq(error.code, rc);
    krc_close(handle);
    int64_t delivered = stats == NULL ? -1 : delivered_in(stats);
    krc_stats_free(stats);
    krc_config_free(config);
    ck_assert(rc < 0 || delivered == job->delivered);
    return rc;
}

static int count_reset(void *count, const char *id, const char *topic, int32_t partition,
                       const struct krc_store_reset *reset)
{
    (void)id, (void)topic, (void)partition, (void)reset;
    ++*(int *)count;
    return 0;
}

/* A start below the log start offset is a reset, which must be stored. */
static void check_store(const struct job *job)
{
    struct krc_store *store;
    int resets = 0;
    ck_assert_int_eq(krc_store_open(&store, job->store, KRC_STORE_EXISTING, NULL), 0);
    ck_assert_int_eq(each_reset(store, NULL, count_reset, &resets, NULL), 0);
    ck_assert_int_eq(resets, job->start >= 0);
    krc_store_close(store);
}

static void check_job(const struct job *job)
{
    long failed = 0;
    for (long i = 0;; i++) {
        struct krc_position at;
        if (job->store[0] != '\0')
            unlink(job->store);
        allocations_left = i;
        int rc = run(job, &at);
        bool all = allocations_left >= 0;
        allocations_left = -1;
        ck_assert_msg(rc == 0 || rc == KRC_E_NOMEM, "allocation %ld: %s", i, krc_code_name(rc));
        failed += rc < 0;
        if (rc == 0) {
            ck_assert_int_eq(at.position, job->position);
            ck_assert_int_eq(at.read.delivered, job->delivered);
            account_text(&at.read);
            if (job->store[0] != '\0')
                check_store(job);
        }
        if (all)
            break;
    }
    ck_assert_int_gt(failed, 30);
}

START_TEST(transactions)
{
    check_job(&(struct job){FIXTURES "kafka-4.3.1/txns-open-0", "txns-open", 0, KRC_EARLIEST,
                            "read_committed", "", 78, 136});
}
END_TEST

START_TEST(from_within_transactions)
{
    check_job(&(struct job){FIXTURES "kafka-4.3.1/txns-open-0", "txns-open", 0, 100,
                            "read_committed", "", 29, 136});
}
END_TEST

START_TEST(a_whole_data_folder)
{
    check_job(&(struct job){FIXTURES "kafka-4.3.1", "txns-segments", 0, KRC_EARLIEST,
                            "read_uncommitted", "", 921, 980});
}
END_TEST

START_TEST(old_wrappers)
{
    check_job(&(struct job){FIXTURES "kafka-0.11-upgraded-from-0.10/v1-gzip-0", "v1-gzip", 0,
                            KRC_EARLIEST, "read_committed", "", 300, 300});
}
END_TEST

START_TEST(with_a_store)
{
    char store[256], folder[256];
    make_setup();
    make_plain(5, 20);
    make_batch(25, 5, 7);
    make_marker(30, 7, COMMIT);
    make_segment(5);
    snprintf(store, sizeof store, "%s", tempdir_path("krc.db"));
    snprintf(folder, sizeof folder, "%s", tempdir_path("data"));
    check_job(&(struct job){folder, "t", 0, KRC_STORED, "read_committed", store, 25, 31});
    check_job(&(struct job){folder, "t", 0, 0, "read_committed", store, 25, 31});
    make_teardown();
}
END_TEST

static int serve_alone(krc *handle, struct krc_committed_query *asked)
{
    const struct krc_exact_offset other = {"txns", 1, 7, "why", false};
    krc_batch *batch;
    for (int round = 0; round < 2; round++) {
        KRC_TRY(krc_join(handle, (const char *[]){"^txns-open$"}, 1, NULL));
        while (!krc_ended(handle)) {
            int rc = krc_poll(handle, 0, &batch);
            if (rc < 0 && rc != KRC_E_INCOMPLETE) /* its transaction is stuck */
                return rc;
            krc_done(batch);
        }
        KRC_TRY(krc_commit_async(handle, NULL, NULL, NULL));
        KRC_TRY(krc_unsubscribe(handle, NULL));
    }
    KRC_TRY(krc_commit_exactly(handle, &other, 1, NULL));
    return krc_list_committed(handle, asked, 2, NULL);
}

START_TEST(the_only_member)
{
    bool has_failed = true;
    for (long i = 0; has_failed; i++) {
        struct krc_committed_query asked[] = {{.topic = "txns-open"},
                                              {.topic = "txns", .partition = 1}};
        krc *handle = consume_open(FIXTURES "kafka-4.3.1", "group.id", "g", "rebalance.sets",
                                   "true", "commit.manual", "true", NULL);
        allocations_left = i;
        int rc = serve_alone(handle, asked);
        has_failed = allocations_left < 0;
        allocations_left = -1;
        ck_assert_msg(rc == 0 ? asked[0].offset == 136 && asked[1].offset == 7
                              : rc == KRC_E_NOMEM && has_failed,
                      "allocation %ld: %s", i, krc_code_name(rc));
        krc_close(handle);
    }
}
END_TEST

/* krc requests again what it lost because memory ran out. */
START_TEST(a_cluster)
{
    char store[256];
    tempdir_make();
    world_open();
    struct world_partition *p = &world_topic("t", 1)->partitions[0];
    put_plain(p, 5);
    put_txn(p, 1, 3);
    put_abort(p, 1);
    put_hole(p, 2);
    put_txn(p, 2, 2);
    put_commit(p, 2);
    serve_begin();
    snprintf(store, sizeof store, "%s", tempdir_path("krc.db"));
    check_job(&(struct job){NULL, "t", 0, KRC_STORED, "read_committed", store, 7, 14});
    serve_end();
    world_close();
    tempdir_remove();
}
END_TEST

static int sum(const char *sql)
{
    int value = joined_query(sql);
    return value < 0 ? 0 : value;
}

/* A group member fails at some allocation, and the next run must have everything, once.  Only every
 * MEMBER_STEP-th allocation, because each run takes time. */
enum { MEMBER_STEP = 3 };

static bool look_with_memory(void *arg)
{
    long kept = allocations_left;
    allocations_left = -1;
    bool ends = joined_look(arg);
    allocations_left = kept;
    return ends;
}

static void check_member(bool is_classic)
{
    char to[560];
    long failed = 0;
    bool all = false;
    int records = 3 * JOINED_RECORDS;
    joined_begin(is_classic);
    snprintf(to, sizeof to, "sqlite:%s", joined.database);
    joined.options.to = to;
    joined.options.stop = look_with_memory;
    ck_assert_int_eq(mkdir(joined.out, 0700), 0);
    for (long i = 0; !all; i += MEMBER_STEP) {
        put_plain(&joined.p[i % 2], 1);
        records++;
        krc_stats *stats = krc_stats_new();
        krc_config_set_stats(joined.config, stats);
        allocations_left = i;
        int rc = krc_replay(joined.config, &joined.options, &joined.error);
        all = allocations_left >= 0;
        allocations_left = -1;
        failed += rc < 0;
        for (int m = 1; m <= GROUP_MEMBERS; m++)
            if (group_m(m)->is_there) /* it could not leave: its session times out */
                group_remove(m);
        joined_ok(joined_replay());
        ck_assert_int_eq(sum("SELECT count(*) FROM records"), records);
        ck_assert_int_eq(sum("SELECT count(*) FROM pending"), 0);
        krc_stats_free(stats);
    }
    ck_assert_int_gt(failed, 30 / MEMBER_STEP);
    joined_end();
}

START_TEST(a_member)
{
    check_member(false);
    check_member(true);
}
END_TEST

static int count_one(void *count, const struct krc_transaction *transaction)
{
    (void)transaction;
    ++*(int *)count;
    return 0;
}

/* Other functions for data folders. */
struct looking {
    krc_committed_list *offsets;
    krc_group_list *groups;
    krc_transactional_ids *ids;
    struct krc_lag lags[2];
    int transactions;
};

static int look(krc *handle, struct looking *l, krc_error *error)
{
    struct krc_transaction_summary summary;
    int rc = krc_group_log_read(handle, NULL, l->offsets, l->groups, error);
    if (rc == 0)
        rc = krc_measure_lag(handle, l->lags, 2, true, error);
    for (int i = 0; rc == 0 && i < 2; i++)
        rc = l->lags[i].error.code;
    if (rc == 0)
        rc = krc_transactional_ids_read(handle, l->ids, error);
    if (rc == 0)
        rc = krc_list_transactions(handle, "txns", 0, count_one, &l->transactions, &summary, error);
    return rc;
}

static void check_looks(const struct looking *l)
{
    ck_assert_ptr_nonnull(krc_committed_at(l->offsets, 6));
    ck_assert_ptr_nonnull(krc_group_find(l->groups, "modern"));
    ck_assert_int_eq(l->lags[0].offsets, 132);
    ck_assert_int_gt(l->lags[1].records, l->lags[0].records);
    ck_assert_int_eq(l->transactions, 24);
}

START_TEST(administration)
{
    krc *handle = consume_open(FIXTURES "kafka-4.3.1", NULL);
    long failed = 0;
    bool all = false;
    for (long i = 0; !all; i++) {
        krc_error error;
        struct looking l = {.offsets = krc_committed_list_new(),
                            .groups = krc_group_list_new(),
                            .ids = krc_transactional_ids_new(),
                            .lags = {{.topic = "txns", .committed = 57}, {.topic = "txns"}}};
        allocations_left = i;
        int rc = look(handle, &l, &error);
        all = allocations_left >= 0;
        allocations_left = -1;
        ck_assert_msg(rc == 0 || rc == KRC_E_NOMEM, "allocation %ld: %s", i, krc_code_name(rc));
        failed += rc < 0;
        if (rc == 0)
            check_looks(&l);
        krc_transactional_ids_free(l.ids);
        krc_committed_list_free(l.offsets);
        krc_group_list_free(l.groups);
    }
    ck_assert_int_gt(failed, 100);
    krc_close(handle);
}
END_TEST

/* ---- krc-admin.h ----------------------------------------------------------------------------- */

/* All that a run makes. */
struct admin_run {
    krc_admin *logs, *target;
    krc_options *selection, *migration, *repeated;
    krc_committed_list *offsets, *parsed;
    krc_group_list *groups;
    krc_lag_list *lags;
    krc_comparison_list *compared;
    krc_transaction_list *transactions;
    krc_plan *plans[4];
    krc_error error;
};

static int open_admin(krc_admin **admin, const struct job *job, krc_error *error)
{
    krc_config *config = krc_config_new();
    int rc = config == NULL ? KRC_E_NOMEM : configure(config, job, error);
    if (rc == 0)
        rc = krc_admin_open(admin, config, error);
    krc_config_free(config);
    return rc;
}

static int inspect(struct admin_run *r, const char *topic)
{
    const char *text;
    KRC_TRY(krc_committed_to_text(r->offsets, KRC_TEXT_JSON, NULL, &text, &r->error));
    KRC_TRY(krc_committed_from_text(&r->parsed, text, strlen(text), NULL, &r->error));
    KRC_TRY(krc_admin_check_offsets(r->logs, r->parsed, NULL, &r->error));
    KRC_TRY(krc_options_set(r->repeated, "read-max", "5", &r->error));
    KRC_TRY(krc_admin_measure_lag(r->logs, r->parsed, r->repeated, &r->lags, &r->error));
    KRC_TRY(krc_options_select(r->selection, topic, KRC_ALL_PARTITIONS, &r->error));
    int rc = krc_admin_compare(r->logs, r->target, r->selection, &r->compared, &r->error);
    if (rc < 0 && strstr(r->error.message, "compared with itself") == NULL) /* in a cluster */
        return rc;
    return krc_admin_list_transactions(r->logs, r->selection, &r->transactions, &r->error);
}

/* The second migration continues the report of the first. */
static int change(struct admin_run *r)
{
    krc_error *error = &r->error;
    KRC_TRY(krc_options_set(r->migration, "report", tempdir_path("report"), error));
    KRC_TRY(krc_options_set(r->migration, "to-group", "g", error));
    KRC_TRY(krc_options_set(r->migration, "force", "true", error));
    KRC_TRY(krc_options_set_label(r->migration, "force", "-f", error));
    for (int i = 0; i < 2; i++) {
        KRC_TRY(krc_admin_plan_migration(r->logs, r->target, r->offsets, r->migration, &r->plans[i],
                                         error));
        KRC_TRY(krc_admin_apply(r->target, r->plans[i], NULL, error));
    }
    KRC_TRY(
        krc_admin_plan_reset(r->target, "g", KRC_TO_LATEST, 0, r->selection, &r->plans[2], error));
    KRC_TRY(krc_admin_apply(r->target, r->plans[2], NULL, error));
    KRC_TRY(krc_admin_plan_import(r->target, krc_plan_old_offsets(r->plans[2]), NULL, &r->plans[3],
                                  error));
    KRC_TRY(krc_admin_apply(r->target, r->plans[3], NULL, error));
    return krc_admin_describe_groups(r->target, NULL, NULL, &r->groups, error);
}

static int run_admin(struct admin_run *r, const struct job *job)
{
    r->selection = krc_options_new();
    r->migration = krc_options_new();
    r->repeated = krc_options_new();
    r->offsets = krc_committed_list_new();
    if (r->selection == NULL || r->migration == NULL || r->repeated == NULL || r->offsets == NULL)
        return KRC_E_NOMEM;
    KRC_TRY(open_admin(&r->logs, job, &r->error));
    KRC_TRY(open_admin(&r->target, job, &r->error));
    KRC_TRY(krc_committed_put(r->offsets, "old", job->topic, 0, job->start, &r->error));
    KRC_TRY(inspect(r, job->topic));
    return change(r);
}

static void end_admin_run(struct admin_run *r)
{
    for (size_t i = 0; i < sizeof r->plans / sizeof *r->plans; i++)
        krc_plan_free(r->plans[i]);
    krc_transaction_list_free(r->transactions);
    krc_lag_list_free(r->lags);
    krc_group_list_free(r->groups);
    krc_comparison_list_free(r->compared);
    krc_committed_list_free(r->parsed);
    krc_committed_list_free(r->offsets);
    krc_options_free(r->repeated);
    krc_options_free(r->migration);
    krc_options_free(r->selection);
    krc_admin_close(r->target);
    krc_admin_close(r->logs);
}

/* A run that succeeds although an allocation has failed must have the right results. */
static void fail_each_in_admin(const struct job *job, long step)
{
    long failed = 0;
    bool all = false;
    for (long i = 0; !all; i += step) {
        struct admin_run r = {0};
        unlink(tempdir_path("report"));
        allocations_left = i;
        int rc = run_admin(&r, job);
        all = allocations_left >= 0;
        allocations_left = -1;
        ck_assert_msg(rc == 0 || rc == KRC_E_NOMEM, "allocation %ld: %s", i, r.error.message);
        failed += rc < 0;
        ck_assert_msg(rc < 0 || (krc_plan_at(r.plans[1], 0)->status == KRC_CHANGE_APPLIED_EARLIER &&
                                 krc_plan_at(r.plans[3], 0)->new_offset == job->start &&
                                 krc_group_count(r.groups) == 1),
                      "allocation %ld", i);
        end_admin_run(&r);
    }
    ck_assert_int_gt(failed, 200 / step);
}

START_TEST(admin_of_a_store_and_a_log_directory)
{
    tempdir_make();
    tempdir_mkdir("logs");
    tempdir_copy(FIXTURES "kafka-4.3.1/txns-0", "logs/txns-0");
    char *logs = strdup(tempdir_path("logs")), *store = strdup(tempdir_path("krc.db"));
    fail_each_in_admin(
        &(struct job){logs, "txns", .start = 58, .isolation = "read_committed", .store = store}, 1);
    free(store);
    free(logs);
    tempdir_remove();
}
END_TEST

/* Only some allocations, because each run takes time. */
START_TEST(admin_of_a_cluster)
{
    tempdir_make();
    world_open();
    group_open(false);
    put_plain(&world_topic("t", 1)->partitions[0], 10);
    serve_begin();
    fail_each_in_admin(
        &(struct job){NULL, "t", .start = 4, .isolation = "read_committed", .store = ""}, 29);
    serve_end();
    group_close();
    world_close();
    tempdir_remove();
}
END_TEST

static void nothing(void)
{
}

int main(void)
{
    const TTest *const tests[] = {transactions,        from_within_transactions,
                                  a_whole_data_folder, old_wrappers,
                                  with_a_store,        the_only_member,
                                  a_cluster,           a_member,
                                  administration,      admin_of_a_store_and_a_log_directory,
                                  admin_of_a_cluster};
    /* A static libuv would be wrapped, too, and it aborts without memory. */
    uv_replace_allocator(__real_malloc, __real_realloc, __real_calloc, free);
    spare_sqlite();
    return run_tests("fault/alloc", tests, sizeof tests / sizeof *tests, nothing, nothing);
}
