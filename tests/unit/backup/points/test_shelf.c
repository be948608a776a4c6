/*
 * The points of an archive: their ids, their cost, and several writers.
 */
#include "backup/points/shelf.h"
#include "tests/unit/admin/api/api.h"

#define DAY INT64_C(86400000)

static struct krc_storage *storage;
static struct krc_storage_ops real, counting;
static struct krc_point_shelf one, two;
static size_t requests, listed;

static int count_list(struct krc_storage *s, struct krc_listing *l, krc_error *e)
{
    int rc = real.list(s, l, e);
    requests++;
    listed += l->count;
    return rc;
}

static int count_read(struct krc_storage *s, const char *name, int64_t at, size_t len,
                      struct krc_buffer *to, krc_error *e)
{
    requests++;
    return real.read_at(s, name, at, len, to, e);
}

static int count_put(struct krc_storage *s, const char *name, struct krc_bytes content,
                     enum krc_put_condition condition, krc_error *e)
{
    requests++;
    return real.put(s, name, content, condition, e);
}

static void set_up(void)
{
    OK(krc_storage_open_memory(&storage, &error));
    counting = real = *storage->ops;
    counting.list = count_list;
    counting.read_at = count_read;
    counting.put = count_put;
    storage->ops = &counting;
}

static void tear_down(void)
{
    krc_shelf_free(&one);
    krc_shelf_free(&two);
    krc_storage_close(storage);
}

/* Returns its id; 0: it was not needed. */
static int64_t add(struct krc_point_shelf *shelf, int64_t time_ms, int64_t until)
{
    struct krc_saved_point point = {.time_ms = time_ms};
    OK(krc_point_add_log(&point, (struct krc_point_log){"t", .until = until}, &error));
    int rc = krc_shelf_add(shelf, storage, &point, &error);
    ck_assert_int_ge(rc, 0);
    int64_t id = rc * point.id;
    krc_saved_point_free(&point);
    return id;
}

/* 0: there is no point. */
static int64_t until_at(int64_t time_ms)
{
    struct krc_saved_point point = {0};
    int rc = krc_points_load_last(&point, storage, time_ms, &error);
    int64_t until = rc == 1 ? point.logs->until : rc;
    krc_saved_point_free(&point);
    return until;
}

static size_t expire(int64_t before_ms, bool removes)
{
    size_t count = 0;
    OK(krc_points_expire(storage, before_ms, removes, &count, &error));
    return count;
}

START_TEST(older_points_are_thinned_out)
{
    for (int64_t i = 1; i <= KRC_RECENT_POINTS + 30; i++)
        add(&one, i * KRC_KEPT_POINT_MS / 10, i);
    ck_assert_uint_eq(expire(INT64_MAX, false) + 1, KRC_RECENT_POINTS + 3);
}
END_TEST

START_TEST(a_year_of_points_is_searched_and_expired)
{
    for (int64_t day = 1; day <= 365; day++)
        add(&one, day * DAY, day);
    for (int64_t day = 1; day <= 365; day++) {
        requests = listed = 0;
        ck_assert_int_eq(until_at(day * DAY - 1), day - 1);
        ck_assert(requests <= 7 && listed <= 2 * (32 + 12));
        ck_assert_int_eq(until_at(day * DAY), day);
    }
    requests = 0;
    ck_assert(add(&two, 400 * DAY, 365) == 0 && requests == 4);
    ck_assert_uint_eq(expire(300 * DAY, true), 299);
    ck_assert_uint_eq(expire(INT64_MAX, true), 65);
    ck_assert(until_at(KRC_LAST_POINT) == 365 && until_at(364 * DAY) == 0);
}
END_TEST

START_TEST(two_writers_share_no_id_and_never_go_back)
{
    ck_assert_int_eq(add(&one, 100, 1), 100);
    ck_assert_int_eq(add(&two, 200, 2), 200);
    one.marked_id = 200; /* as if the mark were not yet written */
    ck_assert_int_eq(add(&one, 200, 4), 201);
    ck_assert_int_eq(add(&two, 200, 3), 0);
    ck_assert(until_at(KRC_LAST_POINT) == 4 && expire(INT64_MAX, false) == 2);
}
END_TEST

START_TEST(a_clock_that_has_run_ahead_hides_no_point)
{
    add(&one, 100, 1);
    add(&one, 900 * DAY, 2);
    add(&one, 300, 3);
    add(&one, 400, 4);
    ck_assert(until_at(KRC_LAST_POINT) == 4 && until_at(399) == 3 && until_at(299) == 1);
}
END_TEST

START_TEST(an_idle_writer_only_replaces_what_has_expired)
{
    int64_t marked;
    add(&one, 100, 1);
    OK(real.remove(storage, krc_point_name(100).text, &error));
    OK(real.remove(storage, KRC_NEWEST_POINT, &error));
    requests = 0;
    ck_assert(add(&one, 200, 1) == 0 && requests == 0);
    one.trusted_until_ms -= KRC_RECHECK_MS;
    ck_assert_int_eq(add(&one, 300, 1), 300);
    ck_assert(krc_points_marked(storage, &marked, &error) == 1 && marked == 300);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        older_points_are_thinned_out, a_year_of_points_is_searched_and_expired,
        two_writers_share_no_id_and_never_go_back, a_clock_that_has_run_ahead_hides_no_point,
        an_idle_writer_only_replaces_what_has_expired};
    return run_tests("shelf", tests, sizeof tests / sizeof *tests, set_up, tear_down);
}
