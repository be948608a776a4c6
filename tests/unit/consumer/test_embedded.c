/*
 * Consumers in the application's own event loop.
 */
#include <uv.h>

#include "tests/support/online.h"

struct application {
    int64_t records;
    int batches, ended, events, failed;
    krc_batch *held[64];
    bool holds, closes_at_batch;
};

static void on_batch(void *arg, krc *consumer, krc_batch *batch)
{
    struct application *app = arg;
    struct krc_record record;
    while (krc_next(batch, &record) == 1)
        app->records++;
    if (app->holds)
        app->held[app->batches] = batch;
    else
        krc_release(batch);
    app->batches++;
    if (app->closes_at_batch)
        krc_close(consumer);
}

static void on_event(void *arg, krc *consumer, const struct krc_event *event)
{
    struct application *app = arg;
    app->events += event->type == KRC_EVENT_CAUGHT_UP;
    if (event->type == KRC_EVENT_LOST)
        ck_assert_int_eq(krc_seek(consumer, "t", 0, 15, &error), 0);
}

static void on_failed(void *arg, krc *consumer, const krc_error *why)
{
    struct application *app = arg;
    (void)consumer;
    ck_assert_int_lt(why->code, 0);
    app->failed++;
}

static void on_ended(void *arg, krc *consumer)
{
    struct application *app = arg;
    for (int i = 0; app->holds && i < app->batches; i++)
        krc_release(app->held[i]);
    app->ended++;
    krc_close(consumer);
}

static void run_embedded(struct application *app, int64_t until)
{
    uv_loop_t loop;
    krc_batch *batch;
    const struct krc_callbacks callbacks = {
        .arg = app, .batch = on_batch, .event = on_event, .failed = on_failed, .ended = on_ended};
    krc *embedded;
    uv_loop_init(&loop);
    ck_assert_msg(krc_open_embedded(&embedded, config, &loop, &callbacks, &error) == 0, "%s",
                  error.message);
    ck_assert_int_eq(krc_poll(embedded, 0, &batch), KRC_E_STATE);
    ck_assert_int_eq(krc_subscribe(embedded, "t", KRC_EARLIEST, until, &error), 0);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0); /* no handles are left */
}

START_TEST(read_to_the_end)
{
    struct application app = {0};
    for (int i = 0; i < 10; i++) {
        put_plain(p0, 3);
        put_plain(p1, 2);
    }
    run_embedded(&app, KRC_PRESENT_END);
    ck_assert_int_eq(app.records, 50);
    ck_assert_int_eq(app.ended, 1);
    ck_assert_int_eq(app.events, 2);
    ck_assert_int_eq(app.failed, 0);
}
END_TEST

START_TEST(batches_that_are_released_later)
{
    struct application app = {.holds = true};
    for (int i = 0; i < 10; i++)
        put_plain(p0, 3);
    run_embedded(&app, KRC_PRESENT_END);
    ck_assert_int_eq(app.records, 30);
    ck_assert_int_eq(app.ended, 1);
}
END_TEST

START_TEST(closed_in_a_callback)
{
    struct application app = {.closes_at_batch = true};
    put_plain(p0, 3);
    put_plain(p0, 3);
    run_embedded(&app, KRC_NO_END);
    ck_assert_int_eq(app.batches, 1);
    ck_assert_int_eq(app.ended, 0);
}
END_TEST

/* The batch after the gap was read before the event is reported. */
START_TEST(a_seek_in_the_callback_of_an_event)
{
    struct application app = {0};
    put_plain(p0, 5);
    put_hole(p0, 5);
    put_plain(p0, 5);
    put_plain(p0, 2);
    run_embedded(&app, KRC_PRESENT_END);
    ck_assert_int_eq(app.records, 7);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        read_to_the_end,
        batches_that_are_released_later,
        closed_in_a_callback,
        a_seek_in_the_callback_of_an_event,
    };
    return run_tests("consumer/embedded", tests, sizeof tests / sizeof *tests, begin, end);
}
