/* Asks the consumer's judge of a run's end, by reading from each last stable offset to the present end. */
#include "migrate/compare/stuck.h"

#include "scan/scan.h"

struct judged_side {
    struct krc_comparing *c;
    enum krc_side side;
};

static int take_verdict(void *arg, void *owner, const struct krc_event *event, krc_error *error)
{
    const struct judged_side *j = arg;
    struct krc_compared *compared = owner;
    if (krc_event_kind(event) == KRC_KIND_REMARK && event->partition < 0) /* such as a wait */
        krc_admin_note(j->c->admins[j->side]->config, KRC_KIND_REMARK, "%s", event->message);
    if (krc_event_kind(event) != KRC_KIND_END_INCOMPLETE || compared == NULL)
        return KRC_OK;
    return krc_arena_format(&j->c->result->texts, &compared->stuck, error, "in the %s, %s-%d: %s",
                            j->side == KRC_ORIGINAL ? "source" : "target", event->topic,
                            (int)event->partition, event->message);
}

static bool repeats_event(int rc)
{
    return rc == KRC_E_LOST || rc == KRC_E_INCOMPLETE;
}

static void take_unjudged(void *arg, void *owner, const krc_error *failure)
{
    const struct judged_side *j = arg;
    struct krc_comparison *row = &((struct krc_compared *)owner)->row;
    if (repeats_event(failure->code))
        return;
    row->error = *failure;
    (void)krc_on_side(j->side, failure->code, &row->error);
}

static int judge_side(struct judged_side *j, struct krc_compared *list, size_t count)
{
    static const struct krc_scan_ops ops = {
        .event = take_verdict, .failure = take_unjudged, .has_judged_end = true};
    const krc_config *config = j->c->admins[j->side]->config;
    struct krc_scan scan = {j->c->logs[j->side], &ops, j,
                            .timeout_ms = config->window_wait_ms + 2 * config->api_timeout_ms};
    int rc = KRC_OK;
    for (struct krc_compared *p = list; rc >= 0 && p < list + count; p++) {
        if (p->ends[j->side] != KRC_END_OPEN || p->row.error.code < 0)
            continue;
        p->ends[j->side] = KRC_END_JUDGED;
        rc = krc_scan_add(&scan, krc_compared_topic(&p->row, j->side), p->row.partition, KRC_LATEST,
                          KRC_PRESENT_END, p, j->c->error);
    }
    if (rc >= 0)
        do
            rc = krc_scan_run(&scan, j->c->error);
        while (repeats_event(rc));
    krc_scan_clear(&scan);
    return krc_on_side(j->side, rc, j->c->error);
}

int krc_compare_judge_ends(struct krc_comparing *c, struct krc_compared *list, size_t count)
{
    KRC_TRY(judge_side(&(struct judged_side){c, KRC_COPY}, list, count));
    return judge_side(&(struct judged_side){c, KRC_ORIGINAL}, list, count);
}
