/*
 * Sends requests to a schema registry in the background.
 *
 * Each attempt has a thread and a client of its own, and so reads secrets and certificates anew.
 */
#include "output/decode/lookups.h"

#include <poll.h>
#include <stdatomic.h>
#include <string.h>

#include "base/clock.h"
#include "base/thread.h"
#include "output/decode/urls.h"

enum {
    LOOKUP_THREADS_MAX = 8,
    LOOKUP_WAIT_MS = 500, /* for a healthy registry, so that the caller need not come back */
    LOOKUP_KEPT_MS = 10 * 60 * 1000, /* if it does not come back */
};

struct krc_schema_lookup {
    struct krc_schema_lookup *next;
    krc_config *config;
    krc_lookup_fn *ask;
    int64_t doubt_ms, wanted_ms;
    krc_error delay; /* why there is no result */
    pthread_t thread;
    _Atomic enum { LOOKUP_IDLE, LOOKUP_RUNNING, LOOKUP_DONE } state;
    atomic_bool is_cancelled;

    /* The thread's, while it runs: */
    int rc;
    krc_error error;
    struct krc_buffer answer;
    int64_t answered_ms;
    char path[];
};

static bool is_lookup_cancelled(void *lookup)
{
    return ((struct krc_schema_lookup *)lookup)->is_cancelled;
}

static void drop_note(void *arg, enum krc_kind kind, const char *topic, const char *text)
{
    (void)arg, (void)kind, (void)topic, (void)text;
}

static void *ask_each_server(void *arg)
{
    struct krc_schema_lookup *l = arg;
    struct krc_field_decoder_owner owner = {l->config, .note = drop_note};
    struct krc_registry registry = {0};
    l->rc = krc_registry_init(&registry, &owner, &l->error);
    for (const char *url = l->rc < 0 ? NULL : registry.urls; url != NULL;
         url = l->rc < 0 ? krc_urls_next(url) : NULL) {
        registry.url = url;
        l->rc = l->ask(&registry, l->path, l->doubt_ms, &l->answer, &l->error);
    }
    krc_registry_free(&registry);
    l->answered_ms = krc_now_ms();
    l->state = LOOKUP_DONE;
    return NULL;
}

static void remove_lookup(struct krc_schema_lookup **link)
{
    struct krc_schema_lookup *l = *link;
    *link = l->next;
    l->is_cancelled = true;
    if (l->state != LOOKUP_IDLE)
        pthread_join(l->thread, NULL);
    krc_config_free(l->config);
    krc_buffer_free(&l->answer);
    free(l);
}

/* NULL: out of memory. */
static struct krc_schema_lookup *new_lookup(const struct krc_lookup_request *request)
{
    struct krc_schema_lookup *l = calloc(1, sizeof *l + strlen(request->path) + 1);
    if (l == NULL || (l->config = krc_config_copy(request->config)) == NULL) {
        free(l);
        return NULL;
    }
    l->config->api_timeout_ms = 0; /* the caller has the backoff */
    l->config->interrupt = (struct krc_interrupt){is_lookup_cancelled, l};
    l->ask = request->ask;
    stpcpy(l->path, request->path);
    (void)krc_fail(&l->delay, KRC_E_BUSY, "waiting for the schema registry to supply %s", l->path);
    return l;
}

static struct krc_schema_lookup **find_lookup(struct krc_lookups *all, const char *path)
{
    struct krc_schema_lookup **link = &all->first;
    while (*link != NULL && strcmp((*link)->path, path) != 0)
        if (krc_monotonic_ms() - (*link)->wanted_ms > LOOKUP_KEPT_MS)
            remove_lookup(link);
        else
            link = &(*link)->next;
    return link;
}

static void start_lookup(struct krc_lookups *all, struct krc_schema_lookup *l, int64_t doubt_ms)
{
    int running = 0;
    for (const struct krc_schema_lookup *other = all->first; other != NULL; other = other->next)
        running += other->state == LOOKUP_RUNNING;
    if (l->state != LOOKUP_IDLE || running >= LOOKUP_THREADS_MAX)
        return;
    l->doubt_ms = doubt_ms;
    l->state = LOOKUP_RUNNING;
    if (krc_thread_start(&l->thread, ask_each_server, l, &l->error) < 0) {
        l->state = LOOKUP_IDLE;
        (void)krc_fail(&l->delay, KRC_E_TIMEOUT, "%s", l->error.message);
    }
    bool seems_healthy = running == 0 && l->delay.code == KRC_E_BUSY;
    while (seems_healthy && l->state == LOOKUP_RUNNING &&
           krc_monotonic_ms() < l->wanted_ms + LOOKUP_WAIT_MS)
        poll(NULL, 0, 1);
}

/* What is wrong with the schema itself does not pass. */
static bool has_final_result(struct krc_schema_lookup *l)
{
    if (l->state != LOOKUP_DONE)
        return false;
    pthread_join(l->thread, NULL);
    l->state = LOOKUP_IDLE;
    if (l->rc >= 0 || l->rc == KRC_E_CORRUPT || l->rc == KRC_E_TOO_LARGE ||
        l->rc == KRC_E_UNSUPPORTED)
        return true;
    (void)krc_fail(&l->delay, KRC_E_TIMEOUT, "%s", l->error.message);
    return false;
}

int krc_lookups_get(struct krc_lookups *all, const struct krc_lookup_request *request,
                    struct krc_buffer *answer, krc_error *error)
{
    struct krc_schema_lookup **link = find_lookup(all, request->path);
    if (*link == NULL && (*link = new_lookup(request)) == NULL)
        return krc_fail_nomem(error, sizeof **link);
    struct krc_schema_lookup *l = *link;
    l->wanted_ms = krc_monotonic_ms();
    if (!has_final_result(l)) {
        start_lookup(all, l, request->doubt_ms);
        if (!has_final_result(l))
            return krc_return(l->delay.code, &l->delay, error);
    }
    int rc = krc_return(l->rc, &l->error, error);
    krc_buffer_swap(answer, &l->answer);
    all->answered_ms = l->answered_ms;
    remove_lookup(link);
    return rc;
}

void krc_lookups_free(struct krc_lookups *all)
{
    for (struct krc_schema_lookup *l = all->first; l != NULL; l = l->next)
        l->is_cancelled = true;
    while (all->first != NULL)
        remove_lookup(&all->first);
}
