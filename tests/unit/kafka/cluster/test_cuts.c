/*
 * Connections that close or stall after a number of bytes.  krc must read what arrives before that,
 * and must not report that the broker rejects it.
 */
#include "kafka/cluster/fetch/session.h"
#include "tests/support/reader.h"
#include "tests/support/run.h"

enum { BATCHES = 50, RECORDS = 20 };

static size_t largest; /* batch */

static void write_batches(struct world_partition *p)
{
    for (int i = 0; i < BATCHES; i++) {
        size_t before = p->log.len;
        put_plain(p, RECORDS);
        largest = p->log.len - before > largest ? p->log.len - before : largest;
    }
}

static void read_through(size_t cut_after, bool stalls, int64_t most_ms)
{
    open_readers();
    sim.is_quiet = true;
    sim.cut_after = cut_after;
    sim.stalls = stalls;
    write_batches(&world_topic("t", 1)->partitions[0]);
    struct reader *reader = read_from("t", 0, 0);
    sim_run(most_ms);
    ck_assert_msg(reader_position(reader) == BATCHES * RECORDS, "cut after %zu: %lld", cut_after,
                  (long long)reader_position(reader));
    ck_assert_str_eq(reader_account(reader), "0-1000: delivered 1000");
    ck_assert_ptr_null(krc_cluster_auth_failed(&sim.cluster));
    ck_assert(!krc_cluster_never_reached(&sim.cluster));
    close_readers();
}

/* From little more than ApiVersions and one batch to more than everything. */
START_TEST(after_any_number_of_bytes)
{
    for (size_t cut_after = 1500; cut_after < 50000; cut_after *= 2)
        read_through(cut_after, false, 200000);
}
END_TEST

START_TEST(silent_after_any_number_of_bytes)
{
    for (size_t cut_after = 2000; cut_after < 50000; cut_after *= 4)
        read_through(cut_after, true, 3000000);
}
END_TEST

/* krc returns to the full fetch size. */
START_TEST(the_fetch_size_grows_again)
{
    open_readers();
    sim.is_quiet = true;
    sim.cut_after = 3000;
    write_batches(&world_topic("t", 1)->partitions[0]);
    struct reader *reader = read_from("t", 0, 0);
    while (reader_position(reader) < 200)
        sim_run(1);
    ck_assert_int_gt(krc_session_of(&sim.cluster.fetching, 1)->sizing.most_bytes, 0);
    sim.cut_after = 0;
    sim_run(20000);
    ck_assert_int_eq(reader_position(reader), BATCHES * RECORDS);
    ck_assert_int_eq(krc_session_of(&sim.cluster.fetching, 1)->sizing.most_bytes, 0);
    close_readers();
}
END_TEST

static void nothing(void)
{
}

int main(void)
{
    const TTest *const tests[] = {after_any_number_of_bytes, silent_after_any_number_of_bytes,
                                  the_fetch_size_grows_again};
    return run_tests("cuts", tests, sizeof tests / sizeof *tests, nothing, nothing);
}
