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
};

/* Returns whether a partition is assigned already.  If it has ended, the new subscription is in vain. */
static bool is_assigned(krc *handle, const char *topic, int32_t partition, bool is_new)
{
    const struct krc_assigned_partition *assigned = krc_find_assigned(handle, topic, partition);
    if (assigned != NULL && assigned->state == KRC_ASSIGNED_DONE && !is_new)
        krc_note_slip(handle, KRC_SLIP_RESUBSCRIBED,
                      "subscribing again has no effect on %.200s-%d, which has already been read "
                      "to its end: unassign it first, or subscribe once with KRC_NO_END, and use "
                      "krc_read with KRC_CATCH_UP to learn when it has caught up",
                      topic, (int)partition);
    return assigned != NULL;
}

/* ---- In a cluster --------------------------------------------------------------------------- */

static int assign_found(void *arg, struct krc_topic *topic, int32_t partition, bool is_new,
                        krc_error *error)
{
    const struct krc_topic_subscription *s = arg;
    struct krc_assigned_partition *assigned;
    int64_t start = is_new && s->start != KRC_STORED ? KRC_EARLIEST : s->start;
    if (s->only_watches || is_assigned(s->handle, topic->name, partition, is_new))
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
 * Looks for new partitions once all have reached an end timestamp, because a new partition may have
 * earlier records.
 */
static void refresh_for_time(krc *handle)
{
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
                                             .ended = refresh_for_time,
                                             .refresh = refresh,
                                             .is_complete = is_complete,
                                             .has_end = has_end,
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
        if (matches[i] && !is_assigned(handle, log->topic, log->partition, false))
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

static int subscribe(krc *handle, const char *topic, int64_t start, int64_t until, krc_error *error)
{
    KRC_TRY(check_subscribe(handle, topic, start, error));
    KRC_TRY(krc_check_until(topic, until, error));
    if (handle->client == NULL)
        return assign_matching(handle, topic, start, until, error);
    struct krc_topic_subscription *s = malloc(sizeof *s);
    if (s == NULL)
        return krc_fail_nomem(error, sizeof *s);
    *s = (struct krc_topic_subscription){
        .handle = handle, .start = start, .until = until, .next = handle->subscriptions};
    int rc = krc_discovery_open(&s->discovery, &handle->client->cluster.metadata, topic,
                                handle->config->exclude_internal_topics != 0, error);
    if (rc < 0) {
        free(s);
        return rc;
    }
    handle->subscriptions = s;
    handle->assigner = &assigner;
    krc_time_assignment(handle, start);
    handle->seen_generation = 0;
    krc_run_continues(handle);
    krc_wake_embedded(handle);
    return KRC_OK;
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
