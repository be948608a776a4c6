/*
 * Scans of the scripted cluster.
 */
#include "scan/scan.h"
#include "tests/support/admin_api.h"

static struct krc_scan scan;
static struct seen {
    int records, failures;
    int records_at_loss;
} seen[2];
static int after_batch;

static int count_records(void *arg, void *owner, krc_batch *taken,
                         const struct krc_batch_info *info, krc_error *why)
{
    (void)arg;
    (void)taken;
    (void)why;
    ck_assert_ptr_eq(owner, &seen[info->partition]);
    seen[info->partition].records += (int)info->records;
    return after_batch;
}

static int take_event(void *arg, void *owner, const struct krc_event *taken, krc_error *why)
{
    struct seen *s = owner;
    (void)arg;
    (void)why;
    if (taken->type == KRC_EVENT_LOST)
        s->records_at_loss = s->records;
    return KRC_OK;
}

static void take_failure(void *arg, void *owner, const krc_error *failure)
{
    (void)arg;
    ck_assert_int_eq(failure->code, KRC_E_OUT_OF_RANGE);
    ((struct seen *)owner)->failures++;
}

static void set_up(void)
{
    static const struct krc_scan_ops ops = {count_records, take_event, .failure = take_failure};
    setup();
    serve_lock();
    put_hole(p0, 3);
    put_plain(p0, 5);
    serve_unlock();
    set("log.gaps", "lost");
    set("auto.offset.reset", "none");
    scan = (struct krc_scan){.ops = &ops};
    OK(krc_open(&scan.handle, config, &error));
}

static void tear_down(void)
{
    krc_scan_clear(&scan);
    krc_close(scan.handle);
    teardown();
}

static void add(int32_t partition, int64_t from, int64_t until)
{
    OK(krc_scan_add(&scan, "t", partition, from, until, &seen[partition], &error));
}

START_TEST(a_loss_is_known_before_the_next_batch)
{
    OK(krc_scan_run(&scan, &error));
    add(0, 2, 15);
    OK(krc_scan_run(&scan, &error));
    ck_assert(seen[0].records == 10 && seen[0].records_at_loss == 8);
}
END_TEST

START_TEST(a_failure_ends_one_range_or_else_all)
{
    add(0, 50, 60);
    add(1, 0, 10);
    OK(krc_scan_run(&scan, &error));
    ck_assert(seen[0].failures == 1 && seen[1].failures == 0 && seen[1].records == 10);
    krc_scan_drop(&scan, "t", 0);
    add(0, 50, 60);
    scan.ops = &(struct krc_scan_ops){0};
    FAILS(krc_scan_run(&scan, &error), KRC_E_OUT_OF_RANGE, "t-0");
}
END_TEST

START_TEST(it_stops_when_asked_and_leaves_nothing_assigned)
{
    struct krc_position position;
    after_batch = KRC_SCAN_ENOUGH;
    add(0, 0, 18);
    OK(krc_scan_run(&scan, &error));
    ck_assert_int_eq(seen[0].records, 10);
    OK(krc_position(scan.handle, "t", 0, &position));
    krc_scan_clear(&scan);
    ck_assert_int_lt(krc_position(scan.handle, "t", 0, &position), 0);
}
END_TEST

START_TEST(an_end_that_never_comes_is_a_timeout)
{
    scan.timeout_ms = 20;
    add(1, 10, 11);
    FAILS(krc_scan_run(&scan, &error), KRC_E_TIMEOUT, "within 20 ms");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_loss_is_known_before_the_next_batch, a_failure_ends_one_range_or_else_all,
        it_stops_when_asked_and_leaves_nothing_assigned, an_end_that_never_comes_is_a_timeout};
    return run_tests("scan", tests, sizeof tests / sizeof *tests, set_up, tear_down);
}
