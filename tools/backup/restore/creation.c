/*
 * Finds the settings with which the target cluster lets a missing topic be created.
 *
 * The target validates offers, from the best one on, until it accepts one.  A rejection does not say
 * which setting is to blame, so those that the accepted offer lacks are then tried one by one.
 */
#include "backup/restore/creation.h"

#include "backup/restore/settings.h"

struct negotiation {
    struct krc_restore_topic *topic;
    enum { NEGOTIATION_OVER, NEGOTIATING_OFFER, NEGOTIATING_SETTING } state;
    int offer;
    const char *rejection;           /* of the best offer */
    size_t setting;                  /* of the wanted ones */
    struct krc_topic_settings trial; /* the accepted offer with that setting */
};

/* ---- Single settings ------------------------------------------------------------------------- */

/* Kafka checks "remote.log.*" against the retention, which a hold may have changed. */
static bool is_worth_a_trial(const struct negotiation *n, const struct krc_topic_setting *s)
{
    const struct krc_topic_setting *offered = krc_settings_find(&n->topic->initial, s->name);
    if (offered == NULL)
        return strstr(s->name, "remote.log.") == NULL;
    return n->rejection != NULL && strcmp(s->name, "cleanup.policy") == 0 &&
           strcmp(offered->value, s->value) != 0;
}

static int try_next_setting(krc_restore *r, struct negotiation *n)
{
    struct krc_restore_topic *t = n->topic;
    while (n->setting < t->wanted.count && !is_worth_a_trial(n, &t->wanted.list[n->setting]))
        n->setting++;
    n->state = n->setting < t->wanted.count ? NEGOTIATING_SETTING : NEGOTIATION_OVER;
    if (n->state == NEGOTIATION_OVER)
        return KRC_OK;
    const struct krc_topic_setting *s = &t->wanted.list[n->setting];
    n->trial.count = 0;
    for (size_t i = 0; i < t->initial.count; i++)
        if (strcmp(t->initial.list[i].name, s->name) != 0)
            KRC_TRY(krc_settings_add(&n->trial, t->initial.list[i], r->error));
    krc_queue_call(t, KRC_TOPIC_VALIDATE, &n->trial);
    return krc_settings_add(&n->trial, *s, r->error);
}

/* The policy for altering topics may allow what the one for creating them forbids. */
static int take_setting_result(krc_restore *r, struct negotiation *n)
{
    struct krc_restore_topic *t = n->topic;
    const struct krc_topic_setting s = t->wanted.list[n->setting++];
    const krc_error *why = &t->call->refusal;
    if (why->code == KRC_OK)
        return krc_restore_setting_is_urgent(t, s.name) ? krc_settings_add(&t->initial, s, r->error)
                                                        : KRC_OK;
    if (t->call->error_code != KRC_KAFKA_INVALID_CONFIG)
        return KRC_REPORT(r, TARGET_DIFFERS, KRC_IN_TOPIC(t->name),
                          "topic %s cannot be created with its saved %s=%s, so krc tries to set "
                          "that at the end: %s",
                          t->to_name, s.name, s.value, why->message);
    if (!krc_setting_is_obsolete(s.name))
        return KRC_REPORT(r, SETTINGS_MISSING, KRC_IN_TOPIC(t->name),
                          "topic %s does not get its saved %s: %s", t->to_name, s.name,
                          why->message);
    t->wanted.list[--n->setting] = t->wanted.list[--t->wanted.count];
    return KRC_REPORT(r, TARGET_DIFFERS, KRC_IN_TOPIC(t->name),
                      "topic %s does not get its saved %s=%s, which the target no longer supports",
                      t->to_name, s.name, s.value);
}

/* ---- Offers ---------------------------------------------------------------------------------- */

/* Some services dictate the replicas, so all offers are repeated with the target's default. */
static int make_offer(krc_restore *r, struct negotiation *n)
{
    struct krc_restore_topic *t = n->topic;
    int has_offer = krc_restore_offer_settings(r, t, n->offer);
    if (has_offer == 0 && t->replicas > 0 &&
        krc_option_number(r->options, KRC_OPTION_REPLICATION_FACTOR) == 0) {
        t->replicas = -1;
        n->offer = 0;
        has_offer = krc_restore_offer_settings(r, t, n->offer);
    }
    KRC_TRY(has_offer);
    n->state = has_offer ? NEGOTIATING_OFFER : NEGOTIATION_OVER;
    if (!has_offer)
        return KRC_REPORT(r, TARGET_REFUSES, KRC_IN_TOPIC(t->name),
                          "cannot create topic %s: %s; create it yourself, with settings that the "
                          "cluster allows, or choose its replication factor with %s",
                          t->to_name, n->rejection,
                          krc_option_label(r->options, KRC_OPTION_REPLICATION_FACTOR));
    krc_queue_call(t, KRC_TOPIC_VALIDATE, &t->initial);
    t->call->preview = &t->preview;
    return KRC_OK;
}

static int take_offer_result(krc_restore *r, struct negotiation *n)
{
    const struct krc_restore_topic *t = n->topic;
    const krc_error *why = &t->call->refusal;
    if (why->code == KRC_OK)
        return try_next_setting(r, n);
    if (why->code != KRC_E_INVALID) {
        n->state = NEGOTIATION_OVER;
        return KRC_REPORT(r, TARGET_REFUSES, KRC_IN_TOPIC(t->name), "cannot create topic %s: %s",
                          t->to_name, why->message);
    }
    if (n->rejection == NULL)
        KRC_TRY(krc_arena_keep(&r->arena, &n->rejection, why->message, r->error));
    n->offer++;
    return make_offer(r, n);
}

/* ---- All topics ------------------------------------------------------------------------------ */

static int begin_negotiation(krc_restore *r, struct negotiation *n, struct krc_restore_topic *t)
{
    int64_t replicas = krc_option_number(r->options, KRC_OPTION_REPLICATION_FACTOR);
    if (replicas == 0)
        replicas = t->saved.replicas > 1 ? krc_least(t->saved.replicas, t->facts.brokers) : -1;
    t->replicas = (int16_t)replicas;
    n->topic = t;
    return make_offer(r, n);
}

static int continue_negotiation(krc_restore *r, struct negotiation *n)
{
    if (n->state == NEGOTIATING_OFFER)
        return take_offer_result(r, n);
    KRC_TRY(take_setting_result(r, n));
    return try_next_setting(r, n);
}

static int negotiate_together(krc_restore *r, struct negotiation *all)
{
    size_t open = 0;
    for (size_t i = 0; i < r->topic_count; i++) {
        if (krc_restore_creates(&r->topics[i]))
            KRC_TRY(begin_negotiation(r, &all[i], &r->topics[i]));
        open += all[i].state != NEGOTIATION_OVER;
    }
    while (open > 0) {
        KRC_TRY(krc_call_topics(r->client, r->calls, r->topic_count, &r->arena, r->error));
        for (struct negotiation *n = all; n < all + r->topic_count; n++) {
            if (n->state == NEGOTIATION_OVER)
                continue;
            KRC_TRY(continue_negotiation(r, n));
            open -= n->state == NEGOTIATION_OVER;
        }
    }
    return KRC_OK;
}

int krc_restore_negotiate_topics(krc_restore *r)
{
    struct negotiation *all = calloc(r->topic_count, sizeof *all);
    if (all == NULL)
        return krc_fail_nomem(r->error, r->topic_count * sizeof *all);
    int rc = negotiate_together(r, all);
    for (size_t i = 0; i < r->topic_count; i++)
        free(all[i].trial.list);
    free(all);
    return rc;
}
