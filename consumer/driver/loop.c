/*
 * libuv's side of a cluster: a timer for the next tick, and threads for blocking work.  tcp.c has the
 * sockets.
 */
#include "consumer/driver/loop.h"

#include <time.h>

#include "base/clock.h"
#include "consumer/driver/login.h"
#include "consumer/driver/tcp.h"
#include "consumer/driver/work.h"

/* ---- Time ----------------------------------------------------------------------------------- */

int64_t krc_loop_now_ms(void)
{
    return krc_uv_now_ms();
}

int64_t krc_loop_coarse_ms(void)
{
#ifdef __linux__
    struct timespec coarse;
    if (clock_gettime(CLOCK_MONOTONIC_COARSE, &coarse) == 0)
        return (int64_t)coarse.tv_sec * 1000 + coarse.tv_nsec / 1000000;
#endif
    return krc_loop_now_ms();
}

/* This function runs in each poll, so it first asks the faster clock. */
bool krc_loop_is_overdue(const struct krc_loop *loop)
{
    enum { LONGEST_PAUSE_MS = 100 };
    if (krc_loop_coarse_ms() < loop->cluster->link.now_ms + LONGEST_PAUSE_MS / 2)
        return false;
    return krc_loop_now_ms() - loop->cluster->link.now_ms >= LONGEST_PAUSE_MS;
}

static void on_timer(uv_timer_t *timer)
{
    (void)timer; /* the timer only wakes the loop; the next tick does the work */
}

/*
 * Sets the timer.  It repeats, because libuv runs due timers before it waits, and would otherwise
 * wait with no timer left.
 */
static void set_timer(struct krc_loop *loop, int64_t at_ms)
{
    if (at_ms == INT64_MAX) {
        uv_timer_stop(&loop->timer);
        return;
    }
    int64_t wait = at_ms - krc_loop_now_ms();
    uv_update_time(loop->uv);
    uv_timer_start(&loop->timer, on_timer, wait > 0 ? (uint64_t)wait : 0, 1);
}

static void begin_login(struct krc_loop *loop);

static int64_t tick(struct krc_loop *loop)
{
    loop->cluster->link.now_ms = krc_loop_now_ms();
    loop->cluster->link.utc_offset_ms = krc_now_ms() - loop->cluster->link.now_ms;
    if (loop->login == NULL)
        return krc_cluster_tick(loop->cluster);
    begin_login(loop);
    int64_t next_ms = krc_cluster_tick(loop->cluster);
    return krc_sooner(next_ms, krc_login_deadline(loop->login));
}

/* Does what is due; returns when the wait must end. */
static int64_t prepare_wait(struct krc_loop *loop)
{
    int64_t next_ms = tick(loop);
    for (struct krc_conn *conn = loop->cluster->nodes.conns; conn != NULL; conn = conn->next)
        next_ms = krc_sooner(next_ms, krc_tcp_prepare_wait(conn));
    return next_ms;
}

/* ---- Turns ---------------------------------------------------------------------------------- */

/* After a pause, responses that have arrived meanwhile are read before any request times out.  The
 * caller may be waiting for one of them. */
void krc_loop_iterate(struct krc_loop *loop, int64_t deadline_ms, bool for_records)
{
    if (krc_loop_is_overdue(loop)) {
        uv_run(loop->uv, UV_RUN_NOWAIT);
        deadline_ms = 0;
    }
    int64_t next_ms = prepare_wait(loop);
    bool ready = for_records && krc_fetch_first_ready(&loop->cluster->fetching) != NULL;
    bool waits = !ready && deadline_ms > loop->cluster->link.now_ms;
    set_timer(loop, krc_sooner(next_ms, deadline_ms));
    uv_run(loop->uv, waits ? UV_RUN_ONCE : UV_RUN_NOWAIT);
    tick(loop);
}

/* Sets the timer before the application waits, in its own loop or on the descriptor. */
static void arm_timer(struct krc_loop *loop)
{
    set_timer(loop, krc_loop_is_overdue(loop) ? 0 : prepare_wait(loop));
}

int krc_loop_descriptor(struct krc_loop *loop, int *timeout_ms)
{
    arm_timer(loop);
    *timeout_ms = uv_backend_timeout(loop->uv); /* 0 while new sockets are not watched yet */
    return uv_backend_fd(loop->uv);
}

static void on_idle(uv_idle_t *idle)
{
    (void)idle; /* an active idle handle keeps the loop from waiting */
}

static void on_prepare(uv_prepare_t *prepare)
{
    struct krc_loop *loop = prepare->data;
    if (!loop->closing)
        arm_timer(loop);
}

static void on_check(uv_check_t *check)
{
    struct krc_loop *loop = check->data;
    if (loop->closing)
        return;
    tick(loop);
    if (loop->iterate(loop->arg))
        uv_idle_start(&loop->idle, on_idle);
    else
        uv_idle_stop(&loop->idle);
}

void krc_loop_wake(struct krc_loop *loop)
{
    uv_async_send(&loop->async);
}

/* ---- Work in other threads ------------------------------------------------------------------ */

static void run_login(void *arg)
{
    krc_login_run(((struct krc_loop *)arg)->login);
}

static void end_login(void *arg)
{
    struct krc_loop *loop = arg;
    loop->cluster->link.now_ms = krc_loop_now_ms();
    krc_login_end(loop->login);
    loop->logins--;
    end_if_over(loop);
}

static void begin_login(struct krc_loop *loop)
{
    krc_error error;
    while (krc_login_begin(loop->login))
        if (krc_thread_job_start(loop->uv, run_login, end_login, loop, &error) < 0)
            krc_login_fail(loop->login, &error);
        else
            loop->logins++;
}

static void want_token(void *io, struct krc_conn *conn)
{
    (void)conn;
    begin_login(io);
}

static void forget_token(void *io, uint64_t id)
{
    krc_login_refused(((struct krc_loop *)io)->login, id);
}

const struct krc_io_ops krc_loop_io = {.resolve = krc_tcp_resolve,
                                       .connect = krc_tcp_connect,
                                       .send = krc_tcp_send,
                                       .close = krc_tcp_close,
                                       .token = want_token,
                                       .refused = forget_token};

/* ---- Begin and end -------------------------------------------------------------------------- */

static int init_handles(struct krc_loop *loop)
{
    uv_loop_t *uv = loop->uv;
    int rc = uv_async_init(uv, &loop->async, NULL);
    if (rc != 0)
        return rc;
    uv_timer_init(uv, &loop->timer);
    uv_prepare_init(uv, &loop->prepare);
    uv_check_init(uv, &loop->check);
    uv_idle_init(uv, &loop->idle);
    loop->handles = 5;
    loop->timer.data = loop->async.data = loop->prepare.data = loop;
    loop->check.data = loop->idle.data = loop;
    if (loop->iterate != NULL) {
        uv_prepare_start(&loop->prepare, on_prepare);
        uv_check_start(&loop->check, on_check);
    }
    return 0;
}

int krc_loop_open(struct krc_loop **out, struct uv_loop_s *uv, struct krc_cluster *cluster,
                  bool (*iterate)(void *arg), void *arg, krc_error *error)
{
    struct krc_loop *loop = calloc(1, sizeof *loop);
    if (loop == NULL)
        return krc_fail_nomem(error, sizeof *loop);
    loop->cluster = cluster;
    loop->iterate = iterate;
    loop->arg = arg;
    loop->uv = uv != NULL ? uv : &loop->own;
    loop->send_bytes = loop->receive_bytes = -1;
    krc_socket_reserve_standard();
    int rc = uv != NULL ? 0 : uv_loop_init(&loop->own);
    if (rc == 0) {
        rc = init_handles(loop);
        if (rc != 0 && uv == NULL)
            uv_loop_close(&loop->own);
    }
    if (rc != 0) {
        free(loop);
        return krc_fail(error, rc == UV_ENOMEM ? KRC_E_NOMEM : KRC_E_IO,
                        "cannot create an event loop: %s", uv_strerror(rc));
    }
    *out = loop;
    return KRC_OK;
}

void krc_loop_configure(struct krc_loop *loop, struct krc_tls_context *tls, struct krc_login *login,
                        int64_t send_bytes, int64_t receive_bytes)
{
    loop->tls = tls;
    loop->login = login;
    loop->send_bytes = (int)send_bytes;
    loop->receive_bytes = (int)receive_bytes;
}

static void on_handle_closed(uv_handle_t *handle)
{
    struct krc_loop *loop = handle->data;
    loop->handles--;
    end_if_over(loop);
}

void krc_loop_close(struct krc_loop *loop, void (*closed)(void *arg), void *arg)
{
    loop->closing = true;
    loop->closed = closed;
    loop->closed_arg = arg;
    krc_login_cancel(loop->login, NULL);
    uv_handle_t *const handles[] = {(uv_handle_t *)&loop->timer, (uv_handle_t *)&loop->async,
                                    (uv_handle_t *)&loop->prepare, (uv_handle_t *)&loop->check,
                                    (uv_handle_t *)&loop->idle};
    for (size_t i = 0; i < sizeof handles / sizeof *handles; i++)
        uv_close(handles[i], on_handle_closed);
    if (loop->uv != &loop->own)
        return;
    uv_run(loop->uv, UV_RUN_DEFAULT); /* until all handles and links are closed */
    uv_loop_close(loop->uv);
    closed(arg);
    free(loop->cipher);
    free(loop);
}
