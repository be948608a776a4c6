/* Runs a function in a thread of its own, and tells the loop when the function has returned. */
#include "consumer/driver/work.h"

#include <uv.h>

#include "base/thread.h"

struct work {
    uv_async_t ended;
    pthread_t thread;
    void (*work)(void *arg);
    void (*done)(void *arg);
    void *arg;
};

static void *run(void *arg)
{
    struct work *w = arg;
    w->work(w->arg);
    uv_async_send(&w->ended);
    return NULL;
}

static void on_closed(uv_handle_t *ended)
{
    free(ended->data);
}

static void on_ended(uv_async_t *ended)
{
    struct work *w = ended->data;
    pthread_join(w->thread, NULL);
    uv_close((uv_handle_t *)ended, on_closed);
    w->done(w->arg);
}

int krc_thread_job_start(struct uv_loop_s *uv, void (*work)(void *arg), void (*done)(void *arg),
                         void *arg, krc_error *error)
{
    struct work *w = malloc(sizeof *w);
    if (w == NULL)
        return krc_fail_nomem(error, sizeof *w);
    *w = (struct work){.ended.data = w, .work = work, .done = done, .arg = arg};
    int rc = uv_async_init(uv, &w->ended, on_ended);
    if (rc != 0) {
        free(w);
        return krc_fail(error, KRC_E_IO, "cannot start a thread: %s", uv_strerror(rc));
    }
    rc = krc_thread_start(&w->thread, run, w, error);
    if (rc < 0)
        uv_close((uv_handle_t *)&w->ended, on_closed);
    return rc;
}
