/* Implements krc_subscribe, which assigns a topic's partitions as the source shows them. */
#include "consumer/subscription.h"

#include "base/names.h"
#include "consumer/private.h"
#include "consumer/source/matching.h"

struct krc_topic_subscription {
    krc *handle;
    struct krc_discovery discovery;
    int64_t start, until;
    bool only_watches; /* it assigns nothing */
    struct krc_topic_subscription *next;
    char topic[]; /* the name or the pattern */
};

/* ---- Subscribing again ---------------------------------------------------------------------- */

static int take_next_end(struct krc_assigned_partition *assigned, krc_error *error)
{
    if (!assigned->has_next_until || assigned->state == KRC_ASSIGNED_OPEN || assigned->failure < 0)
        return KRC_OK;
    assigned->has_next_until = false;
    assigned->until = assigned->next_until;
    return assigned->state == KRC_ASSIGNED_DONE ? krc_assigned_continue(assigned, error) : KRC_OK;
}

/* A partition that the application has assigned itself keeps its end until it has reached it. */
static int extend_assigned(krc *handle, const char *topic, int64_t until, krc_error *error)
{
    krc_pattern *pattern = NULL;
    if (topic[0] == '^' && handle->assigned != NULL)
        KRC_TRY(krc_pattern_new(&pattern, topic, error));
    int rc = KRC_OK;
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL && rc >= 0; a = a->next) {
        if ((a->is_named && a->state != KRC_ASSIGNED_DONE) ||
            (rc = krc_topic_match(handle->config, topic, pattern, a->place.topic, error)) <= 0)
            continue;
        a->has_next_until = true;
        a->next_until = until;
        rc = take_next_end(a, error);
    }
    krc_pattern_free(pattern);
    return rc < 0 ? rc : KRC_OK;
}

/* ---- In a cluster --------------------------------------------------------------------------- */

static int assign_found(void *arg, struct krc_topic *topic, int32_t partition, bool is_new,
                        krc_error *error)
{
    const struct krc_topic_subscription *s = arg;
    struct krc_assigned_partition *assigned;
    int64_t start = is_new && s->start != KRC_STORED ? KRC_EARLIEST : s->start;
    if (s->only_watches || krc_find_assigned(s->handle, topic->name, partition) != NULL)
        return KRC_OK;
    KRC_TRY(krc_add_assigned(s->handle, topic, NULL, partition, start, s->until, &assigned, error));
    s->handle->last_found = assigned;
    assigned->is_new = is_new;
    if (is_new)
        krc_push_event(s->handle,
                       &(struct krc_event){.type = KRC_EVENT_ASSIGNED,
                                           .topic = topic->name,
                                           .partition = partition,
                                           .message = "new partition, read from its beginning"});
    return KRC_OK;
}

static int follow(krc *handle, krc_error *error)
{
    if (!krc_has_new_metadata(handle))
        return KRC_OK;
    for (struct krc_topic_subscription *s = handle->subscriptions; s != NULL; s = s->next) {
        KRC_TRY(krc_discovery_run(&s->discovery, assign_found, s, error));
        krc_discovery_note_unmatched(&s->discovery);
    }
    return KRC_OK;
}

/*
 * Continues the partitions that have a later end.  It also looks for new partitions once all have
 * reached an end timestamp, because a new partition may have earlier records.
 */
static void ended(krc *handle)
{
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next) {
        krc_error error;
        if (take_next_end(a, &error) < 0)
            krc_leave_out(handle, error.message);
    }
    for (struct krc_topic_subscription *s = handle->subscriptions; s != NULL; s = s->next)
        if (krc_until_is_time(s->until))
            krc_discovery_refresh(&s->discovery);
}

static void refresh(krc *handle)
{
    for (struct krc_topic_subscription *s = handle->subscriptions; s != NULL; s = s->next)
        krc_discovery_refresh(&s->discovery);
}

static bool is_complete(const krc *handle)
{
    const struct krc_topic_subscription *s = handle->subscriptions;
    while (s != NULL && s->discovery.is_current)
        s = s->next;
    return s == NULL;
}

static bool has_end(const krc *handle)
{
    const struct krc_topic_subscription *s = handle->subscriptions;
    while (s != NULL && s->until != KRC_NO_END && krc_end_has_come(handle, s->until))
        s = s->next;
    return s == NULL;
}

static bool is_endless(const krc *handle)
{
    const struct krc_topic_subscription *s = handle->subscriptions;
    while (s != NULL && s->until != KRC_NO_END)
        s = s->next;
    return s != NULL;
}

static void doubt(krc *handle)
{
    for (struct krc_topic_subscription *s = handle->subscriptions; s != NULL; s = s->next)
        if (krc_end_has_come(handle, s->until))
            krc_doubt_discovery(handle, &s->discovery, s->start == KRC_STORED);
    handle->ending.awaits_match = handle->assigned_count == 0 && handle->ending.unsettled == 0;
}

static void close_all(krc *handle)
{
    for (struct krc_topic_subscription *s; (s = handle->subscriptions) != NULL; free(s)) {
        handle->subscriptions = s->next;
        krc_discovery_close(&s->discovery);
    }
}

static const struct krc_assigner assigner = {.follow = follow,
                                             .ended = ended,
                                             .refresh = refresh,
                                             .is_complete = is_complete,
                                             .has_end = has_end,
                                             .is_endless = is_endless,
                                             .doubt = doubt,
                                             .close = close_all};

/* ---- In log directories --------------------------------------------------------------------- */

int krc_report_lost_folders(krc *handle, const char *topic, krc_error *error)
{
    const struct krc_lost_folders *lost = &handle->places.lost;
    krc_pattern *pattern = NULL;
    if (topic[0] == '^' && lost->count > 0)
        KRC_TRY(krc_pattern_new(&pattern, topic, error));
    int rc = KRC_OK;
    for (size_t i = 0; rc >= 0 && i < lost->count; i++) {
        const struct krc_lost_folder *l = &lost->list[i];
        if ((rc = krc_topic_match(handle->config, topic, pattern, l->topic, error)) <= 0)
            continue;
        struct krc_event cause = krc_note_event(
            KRC_KIND_END_INCOMPLETE, l->topic,
            "the partition has no directory, but the broker's checkpoints list records there: name "
            "all disks of the broker in log.dirs, or assign the other partitions");
        cause.partition = l->partition;
        krc_push_event(handle, &cause);
    }
    krc_pattern_free(pattern);
    return rc < 0 ? rc : KRC_OK;
}

/* The partitions of log directories never change, so they are assigned at once: all, or none. */
static int assign_matching(krc *handle, const char *topic, int64_t start, int64_t until,
                           krc_error *error)
{
    struct krc_assigned_partition *const *added = handle->last_assigned;
    bool *matches = calloc(handle->places.count + 1, sizeof *matches);
    if (matches == NULL)
        return krc_fail_nomem(error, handle->places.count);
    int rc = krc_places_match(&handle->places, handle->config, topic, matches, error);
    for (size_t i = 0; rc >= 0 && i < handle->places.count; i++) {
        const struct krc_log_place *log = &handle->places.list[i];
        if (matches[i] && krc_find_assigned(handle, log->topic, log->partition) == NULL)
            rc = krc_assign(handle, log->topic, log->partition, start, until, error);
    }
    if (rc >= 0)
        rc = krc_report_lost_folders(handle, topic, error);
    while (rc < 0 && *added != NULL)
        krc_drop_assigned(*added);
    free(matches);
    return rc;
}

/* ---- Both ----------------------------------------------------------------------------------- */

static int check_subscribe(const krc *handle, const char *topic, int64_t start, krc_error *error)
{
    if (topic[0] != '^')
        KRC_TRY(krc_check_topic_name(topic, error));
    KRC_TRY(krc_refuse_member(handle, topic, error));
    if (handle->assigner != NULL && handle->assigner != &assigner)
        return krc_fail(error, KRC_E_STATE,
                        "cannot subscribe to %s: a consumer that has been a group member can only "
                        "join again, or assign partitions",
                        topic);
    if (start == KRC_STORED && !krc_has_offsets(handle))
        return krc_fail(error, KRC_E_STATE,
                        "%s cannot start at the stored offset: set offset.store.file%s", topic,
                        handle->client != NULL ? " or group.id" : "");
    return KRC_OK;
}

static int add_subscription(krc *handle, const char *topic, int64_t start, int64_t until,
                            krc_error *error)
{
    size_t size = strlen(topic) + 1;
    struct krc_topic_subscription *s = malloc(sizeof *s + size);
    if (s == NULL)
        return krc_fail_nomem(error, sizeof *s + size);
    *s = (struct krc_topic_subscription){
        .handle = handle, .start = start, .until = until, .next = handle->subscriptions};
    memcpy(s->topic, topic, size);
    krc_note_end(handle, until);
    int rc = krc_discovery_open(&s->discovery, &handle->client->cluster.metadata, topic,
                                handle->config->exclude_internal_topics != 0, error);
    if (rc < 0) {
        free(s);
        return rc;
    }
    handle->subscriptions = s;
    handle->assigner = &assigner;
    krc_time_assignment(handle, start);
    return KRC_OK;
}

/* The new subscription is the first in the list.  The partitions that its predecessor has not seen
 * were added since, so it reads them from their beginning. */
static int replace_predecessor(krc *handle, krc_error *error)
{
    struct krc_topic_subscription *s = handle->subscriptions, **at = &s->next, *old;
    while ((old = *at) != NULL &&
           (!old->discovery.was_current || strcmp(old->topic, s->topic) != 0))
        at = &old->next;
    if (old == NULL)
        return KRC_OK;
    *at = old->next;
    krc_discovery_close(&old->discovery);
    free(old);
    KRC_TRY(krc_discovery_run(&s->discovery, assign_found, s, error));
    s->discovery.was_current = true;
    krc_discovery_refresh(&s->discovery);
    return KRC_OK;
}

static int subscribe(krc *handle, const char *topic, int64_t start, int64_t until, krc_error *error)
{
    KRC_TRY(check_subscribe(handle, topic, start, error));
    KRC_TRY(krc_check_until(topic, until, error));
    KRC_TRY(extend_assigned(handle, topic, until, error));
    if (handle->client == NULL)
        return assign_matching(handle, topic, start, until, error);
    KRC_TRY(add_subscription(handle, topic, start, until, error));
    handle->seen_generation = 0;
    krc_run_continues(handle);
    krc_wake_embedded(handle);
    return replace_predecessor(handle, error);
}

int krc_subscribe(krc *handle, const char *topic, int64_t start, int64_t until, krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    return krc_return(subscribe(handle, topic, start, until, &why), &why, error);
}

int krc_watch_pattern(krc *handle, const char *pattern, int64_t until, krc_error *error)
{
    KRC_HOLD(handle);
    KRC_ASSERT(handle->client != NULL);
    KRC_TRY(subscribe(handle, pattern, KRC_STORED, until, error));
    handle->subscriptions->only_watches = true;
    return KRC_OK;
}
