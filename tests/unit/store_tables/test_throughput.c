/*
 * Samples of a replay's throughput.
 */
#include "tests/support/run.h"
#include "tests/support/storefile.h"
#include "store_tables/throughput.h"

/* Two records in each ms. */
START_TEST(samples_are_merged_evenly)
{
    struct krc_store *store = open_store(KRC_STORE_CREATE);
    OK(krc_store_begin(store, &error));
    for (int64_t ms = 0; ms < 100000; ms += 10)
        OK(krc_store_add_sample(store, ms, ms + 10, 20, &error));
    OK(krc_store_commit(store, &error));
    krc_store_close(store);
    check_sql("SELECT count(*) BETWEEN 128 AND 512, sum(records), max(to_ms - from_ms) < 1500,"
              " min(records = 2 * (to_ms - from_ms)) FROM throughput",
              "1|200000|1|1");
}
END_TEST

START_TEST(a_rollback_and_a_clock_that_goes_back)
{
    struct krc_store *store = open_store(KRC_STORE_CREATE);
    OK(krc_store_begin(store, &error));
    OK(krc_store_add_sample(store, 1, 2, 3, &error));
    krc_store_rollback(store);
    OK(krc_store_begin(store, &error));
    OK(krc_store_end(store, krc_store_add_sample(store, 9, 5, 7, &error), &error));
    krc_store_close(store);
    check_sql("SELECT * FROM throughput", "5|5|7");
}
END_TEST

int main(void)
{
    const TTest *tests[] = {samples_are_merged_evenly, a_rollback_and_a_clock_that_goes_back};
    return run_tests("store/throughput", tests, sizeof tests / sizeof *tests, setup, teardown);
}
