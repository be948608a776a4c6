/*
 * The state machine of replay/health_table.h.
 */
#include "replay/health.h"

#include <limits.h>

#include "base/random.h"
#include "base/retry.h"

/* An attempt to write costs requests to the bucket, and reads all that was not committed again. */
enum { PAUSED_MAX_MS = 5000, CLOSED_MAX_MS = 60000, REMINDERS_APART_MS = 5 * 60 * 1000 };

static const struct health_move {
    enum krc_health_state to;
    enum krc_health_doing doing;
} health_moves[KRC_HEALTH_STATE_COUNT][KRC_HEALTH_EVENT_COUNT] = {
#define MOVE(in, on, to, doing) \
    [KRC_HEALTH_##in][KRC_HEALTH_ON_##on] = {KRC_HEALTH_##to, KRC_HEALTH_DO_##doing},
    KRC_HEALTH_TABLE(MOVE)
#undef MOVE
};

static void show_health(const struct krc_health *h)
{
#define METRIC(name, metric, meaning) metric,
    static const int values[] = {KRC_HEALTH_STATES(METRIC)};
#undef METRIC
    krc_stats_set(h->stats, KRC_STAT_HEALTH, values[h->state]);
    if (h->writer == NULL || h->state == KRC_HEALTH_PAUSED)
        krc_stats_set(h->stats, KRC_STAT_LAG, -1); /* it is not known without fetches */
    if (values[h->state] < 0)
        krc_stats_set(h->stats, KRC_STAT_UNSAFE_AGE, -1);
    else if (h->stats != NULL && h->stats->values[KRC_STAT_UNSAFE_AGE] < 0)
        krc_stats_restart(h->stats, KRC_STAT_UNSAFE_AGE);
}

static void warn_of_setback(struct krc_health *h, const krc_error *why)
{
    struct krc_setback *s = &h->setback;
    krc_error text;
    if (why->code == s->reported_code && krc_loop_now_ms() < s->report_ms)
        return;
    s->reported_code = why->code;
    s->report_ms = krc_loop_now_ms() + REMINDERS_APART_MS;
    (void)krc_fail(&text, why->code, "not archived until this passes: %s", why->message);
    struct krc_event note = krc_note_event(KRC_KIND_STALLED, h->place.topic, text.message);
    note.partition = h->place.partition;
    krc_run_report(h->run, &note);
}

static void plan_retry(struct krc_health *h)
{
    struct krc_setback *s = &h->setback;
    int64_t max_ms = h->state == KRC_HEALTH_CLOSED ? CLOSED_MAX_MS : PAUSED_MAX_MS;
    uint64_t random;
    if (krc_random_seed(&random, NULL) < 0)
        random = 0;
    s->retry_ms = krc_loop_now_ms() +
                  krc_retry_wait_ms(h->run->config->retry_backoff_ms, max_ms, s->failures, random);
    s->failures += s->failures < INT_MAX;
}

/* A backup does not wait for such a topic.  Neither a probe nor the end of the run ends the pause. */
static void tell_of_pause(const struct krc_health *h, enum krc_health_state to,
                          const krc_error *why)
{
    bool was_paused = h->state == KRC_HEALTH_PAUSED || h->state == KRC_HEALTH_PROBING;
    if (h->run->config->paused != NULL &&
        (to == KRC_HEALTH_PAUSED ||
         (was_paused && to != KRC_HEALTH_PROBING && h->run->state == KRC_RUN_GOES_ON)))
        h->run->config->paused(h->run->options->arg, h->place.topic,
                               to == KRC_HEALTH_PAUSED ? why : NULL);
}

/* Only a further failure shows that a fault lasts.  With the default backoff, one comes within a minute. */
static void tell_of_write_fault(struct krc_health *h, enum krc_health_event event,
                                const krc_error *why)
{
    enum { LASTING_MS = 30000 };
    const struct krc_backup_role *backup = &h->run->config->backup;
    struct krc_write_fault *fault = &h->write_fault;
    if (backup->unwritable == NULL)
        return;
    if (h->state != KRC_HEALTH_CLOSED && h->state != KRC_HEALTH_UNCONFIRMED) {
        if (fault->is_told)
            backup->unwritable(backup->arg, NULL);
        *fault = (struct krc_write_fault){0};
    } else if (fault->since_ms == 0) {
        fault->since_ms = krc_loop_now_ms();
    } else if (event == KRC_HEALTH_ON_UNWRITABLE && !fault->is_told &&
               krc_loop_now_ms() - fault->since_ms >= LASTING_MS) {
        fault->is_told = true;
        backup->unwritable(backup->arg, why);
    }
}

enum krc_health_doing krc_health_step(struct krc_health *h, enum krc_health_event event,
                                      const krc_error *why)
{
    if (h == NULL || health_moves[h->state][event].doing == KRC_HEALTH_DO_nothing)
        return KRC_HEALTH_DO_nothing;
    struct health_move move = health_moves[h->state][event];
    h->run->closed += move.to == KRC_HEALTH_CLOSED;
    h->run->closed -= h->state == KRC_HEALTH_CLOSED;
    tell_of_pause(h, move.to, why);
    h->state = move.to;
    tell_of_write_fault(h, event, why);
    if (move.to == KRC_HEALTH_WRITING)
        h->setback = (struct krc_setback){0};
    show_health(h);
    if (move.doing == KRC_HEALTH_DO_back_off)
        plan_retry(h);
    if (move.doing == KRC_HEALTH_DO_back_off || move.doing == KRC_HEALTH_DO_warn)
        warn_of_setback(h, why);
    else if (move.doing == KRC_HEALTH_DO_recover)
        krc_run_event(h->run, KRC_EVENT_NOTE, &h->place, 0, 0, "archiving has resumed");
    else if (move.doing == KRC_HEALTH_DO_end_run)
        krc_run_end(h->run);
    return move.doing;
}
