/*
 * Lag in a cluster: what it costs, and what is known without the right to read.
 */
#include "admin/lag/lag.h"
#include "tests/support/online.h"

enum { GROUPS = 100 };

static struct krc_lag lags[2 * GROUPS];
static void (*serves)(enum krc_api_name api, void *response);
static size_t fetched_bytes;

static void count_bytes(enum krc_api_name api, void *response)
{
    const struct krc_fetch_response *r = response;
    serves(api, response);
    for (int32_t t = 0; api == KRC_API_FETCH && t < r->topic_count; t++)
        for (int32_t i = 0; i < r->topics[t].partition_count; i++)
            fetched_bytes += r->topics[t].partitions[i].records.len;
}

/* Both partitions have 100 batches of one record, and a group at each offset. */
static void setup(void)
{
    begin();
    for (int i = 0; i < GROUPS; i++)
        for (int p = 0; p < 2; p++) {
            put_plain(&topic->partitions[p], 1);
            lags[p * GROUPS + i] = (struct krc_lag){.topic = "t", .partition = p, .committed = i};
        }
    fetched_bytes = 0;
    serves = world.edit;
    world.edit = count_bytes;
    open_consumer();
    ck_assert_int_eq(krc_load_topics(handle, NULL, 0, &error), KRC_OK);
}

static void measure(size_t count, bool exact)
{
    ck_assert_msg(krc_measure_lag(handle, lags, count, exact, &error) == 0, "%s", error.message);
}

static void deny_reading(void)
{
    serve_lock();
    world_fail_for_ever(KRC_API_FETCH, 0, KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED, 1);
    serve_unlock();
}

START_TEST(one_batch_serves_all_groups)
{
    measure(2 * GROUPS, false);
    for (int i = 0; i < 2 * GROUPS; i++)
        ck_assert_int_eq(lags[i].offsets, GROUPS - i % GROUPS);
    ck_assert_int_eq(serve_requests(KRC_API_FETCH), 1);
    ck_assert_uint_lt(fetched_bytes, 3 * p0->log.len / GROUPS);
}
END_TEST

START_TEST(counts_read_a_log_once)
{
    measure(2 * GROUPS, true);
    for (int i = 0; i < 2 * GROUPS; i++)
        ck_assert_int_eq(lags[i].records, GROUPS - i % GROUPS);
    ck_assert_uint_eq(fetched_bytes, 2 * p0->log.len);
}
END_TEST

START_TEST(a_long_aborted_tail_takes_few_requests)
{
    serve_lock();
    put_txn(p0, 7, 1000);
    put_abort(p0, 7);
    serve_unlock();
    for (int i = 0; i < GROUPS; i++)
        lags[i].committed = 99 + i;
    measure(GROUPS, false);
    for (int i = 0; i < GROUPS; i++)
        ck_assert_int_eq(lags[i].offsets, i == 0 ? 1002 : 0);
    ck_assert_int_le(serve_requests(KRC_API_FETCH), 6);
}
END_TEST

START_TEST(without_the_right_to_read_lag_is_an_upper_bound)
{
    deny_reading();
    lags[1].committed = GROUPS;
    measure(GROUPS + 1, false);
    ck_assert_int_eq(lags[10].error.code, KRC_OK);
    ck_assert_int_eq(lags[10].offsets, 90);
    ck_assert(lags[10].is_upper_bound);
    ck_assert(lags[1].offsets == 0 && !lags[1].is_upper_bound);
    ck_assert(lags[GROUPS].offsets == 100 && !lags[GROUPS].is_upper_bound);
    measure(1, true);
    check_says(lags[0].error.message, "grant Read");
    ck_assert_int_eq(lags[0].records, -1);
}
END_TEST

static int64_t read_max;

/* The lag of the first group, and how many fetches there have been. */
static void measure_again(krc_log_tails *tails, int64_t committed, int64_t lag, int fetches)
{
    lags[0].committed = committed;
    ck_assert_int_eq(krc_measure_lag_again(handle, tails, read_max, lags, 1, &error), KRC_OK);
    ck_assert_int_eq(lags[0].offsets, lag);
    ck_assert_int_eq(serve_requests(KRC_API_FETCH), fetches);
}

START_TEST(only_what_has_changed_is_read_again)
{
    krc_log_tails *tails = krc_log_tails_new();
    measure_again(tails, 50, 50, 1);
    measure_again(tails, 60, 40, 1);
    serve_lock();
    put_emptied(p0, 1);
    serve_unlock();
    measure_again(tails, 99, 2, 1);
    measure_again(tails, 100, 0, 2);
    measure_again(tails, 100, 0, 2);
    serve_lock();
    world_truncate(p0, 0);
    put_emptied(p0, 1);
    serve_unlock();
    measure_again(tails, 0, 0, 3);
    krc_log_tails_free(tails);
}
END_TEST

START_TEST(a_refusal_is_found_and_remembered)
{
    krc_log_tails *tails = krc_log_tails_new();
    deny_reading();
    read_max = 10;
    for (int i = 0; i < 2; i++) {
        measure_again(tails, 0, 100, 1);
        ck_assert(lags[0].is_upper_bound);
    }
    krc_log_tails_free(tails);
}
END_TEST

/* The broker returns nothing for offsets 100 to 119, and does not say why. */
static void add_empty_tail(void)
{
    serve_lock();
    topic->cleanup = NULL;
    put_hole(p0, 20);
    serve_unlock();
}

START_TEST(an_unexplained_tail_is_an_upper_bound_and_is_remembered)
{
    static const int64_t committed[] = {50, 99, 100, 119, 120};
    krc_log_tails *tails = krc_log_tails_new();
    add_empty_tail();
    for (int i = 0; i < 5; i++)
        lags[i].committed = committed[i];
    for (int again = 0, fetches = 0; again < 2; again++) {
        ck_assert_int_eq(krc_measure_lag_again(handle, tails, 0, lags, 5, &error), KRC_OK);
        for (int i = 0; i < 5; i++) {
            ck_assert_int_eq(lags[i].error.code, KRC_OK);
            ck_assert_int_eq(lags[i].offsets, 120 - committed[i]);
            ck_assert(lags[i].is_upper_bound == (i == 2 || i == 3));
            ck_assert(lags[i].has_empty_tail == lags[i].is_upper_bound);
        }
        ck_assert(!again || serve_requests(KRC_API_FETCH) == fetches);
        fetches = serve_requests(KRC_API_FETCH);
    }
    /* one probe asks up to three times */
    ck_assert_int_le(serve_requests(KRC_API_DESCRIBE_CONFIGS), 3);
    krc_log_tails_free(tails);
}
END_TEST

START_TEST(groups_before_the_last_record_need_no_explanation_of_the_tail)
{
    add_empty_tail();
    measure(GROUPS, false);
    for (int i = 0; i < GROUPS; i++)
        ck_assert(lags[i].offsets == 120 - i && !lags[i].is_upper_bound);
    ck_assert_int_eq(serve_requests(KRC_API_DESCRIBE_CONFIGS), 0);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        one_batch_serves_all_groups,
        counts_read_a_log_once,
        a_long_aborted_tail_takes_few_requests,
        without_the_right_to_read_lag_is_an_upper_bound,
        only_what_has_changed_is_read_again,
        a_refusal_is_found_and_remembered,
        an_unexplained_tail_is_an_upper_bound_and_is_remembered,
        groups_before_the_last_record_need_no_explanation_of_the_tail,
    };
    return run_tests("admin: lag in a cluster", tests, sizeof tests / sizeof *tests, setup, end);
}
