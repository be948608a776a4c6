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
    (void)krc_fail(&text, why->code, "new records are not archived until this passes: %s",
                   why->message);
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

static bool has_write_fault(enum krc_health_state state)
{
    return state == KRC_HEALTH_CLOSED || state == KRC_HEALTH_UNCONFIRMED;
}

static bool is_held_up(enum krc_health_state state)
{
    return state == KRC_HEALTH_PAUSED || state == KRC_HEALTH_PROBING || has_write_fault(state);
}

/* A backup does not wait for a topic that it cannot read, or has failed to write for some time.  Neither
 * a new attempt nor the end of the run ends the pause. */
static void tell_of_pause(struct krc_health *h, struct health_move move, const krc_error *why)
{
    enum { LASTING_WRITE_FAULT_MS = 20000 };
    const struct krc_replay_run *run = h->run;
    if (krc_supervisor_of(run->config)->paused == NULL)
        return;
    if (!has_write_fault(h->state))
        h->unwritable_ms = krc_loop_now_ms();
    if (move.to == KRC_HEALTH_PAUSED ||
        (move.doing == KRC_HEALTH_DO_back_off &&
         krc_loop_now_ms() - h->unwritable_ms >= LASTING_WRITE_FAULT_MS))
        krc_supervisor_of(run->config)->paused(run->options->arg, h->place.topic, why);
    else if (is_held_up(h->state) && !is_held_up(move.to) && run->state == KRC_RUN_GOES_ON)
        krc_supervisor_of(run->config)->paused(run->options->arg, h->place.topic, NULL);
}

enum krc_health_doing krc_health_step(struct krc_health *h, enum krc_health_event event,
                                      const krc_error *why)
{
    if (h == NULL || health_moves[h->state][event].doing == KRC_HEALTH_DO_nothing)
        return KRC_HEALTH_DO_nothing;
    struct health_move move = health_moves[h->state][event];
    h->run->closed += move.to == KRC_HEALTH_CLOSED;
    h->run->closed -= h->state == KRC_HEALTH_CLOSED;
    tell_of_pause(h, move, why);
    h->state = move.to;
    if (move.to == KRC_HEALTH_WRITING)
        h->setback = (struct krc_setback){0};
    show_health(h);
    if (move.doing == KRC_HEALTH_DO_back_off)
        plan_retry(h);
    if (move.doing == KRC_HEALTH_DO_back_off || move.doing == KRC_HEALTH_DO_warn)
        warn_of_setback(h, why);
    else if (move.doing == KRC_HEALTH_DO_recover)
        krc_run_note(h->run, KRC_KIND_REMARK, &h->place, 0, 0, "archiving has resumed");
    else if (move.doing == KRC_HEALTH_DO_end_run)
        krc_run_end(h->run);
    return move.doing;
}
