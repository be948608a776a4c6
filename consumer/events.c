/*
 * Keeps events in a ring buffer until the application reads them.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "consumer/private.h"

static bool is_minor(const struct krc_event *event)
{
    return event->type == KRC_EVENT_NOTE || event->type == KRC_EVENT_CAUGHT_UP;
}

static void drop_oldest(krc *handle)
{
    handle->minor_events -= is_minor(&handle->events[handle->event_first]);
    /* An empty ring restarts at index 0, which is likely to be in the CPU cache. */
    bool is_last = --handle->event_count == 0;
    handle->event_first = is_last ? 0 : (handle->event_first + 1) % handle->event_capacity;
}

/*
 * Doubles the ring, up to a limit that grows with the number of partitions.  One poll may revoke,
 * assign or reset all partitions, and the application must get an event for each.
 */
static bool grow(krc *handle)
{
    size_t old = handle->event_capacity;
    if (old - handle->minor_events > KRC_EVENTS_PER_PARTITION * handle->most_assigned)
        return false;
    struct krc_event *events = realloc(handle->events, 2 * old * sizeof *events);
    if (events == NULL)
        return false;
    memcpy(events + old, events, handle->event_first * sizeof *events);
    handle->events = events;
    handle->event_capacity = 2 * old;
    return true;
}

void krc_push_event(krc *handle, const struct krc_event *event)
{
    if (handle->event_keeper != NULL) {
        handle->event_keeper->keep(handle->event_keeper->arg, event);
        return;
    }
    krc_log_event(handle->config, event);
    /* In one poll, each partition may catch up, with a note about its end. */
    if (is_minor(event) && handle->minor_events >= KRC_EVENTS_KEPT &&
        handle->minor_events >= 2 * handle->most_assigned) {
        handle->events_dropped++;
        return;
    }
    if (handle->event_count == handle->event_capacity && !grow(handle)) {
        drop_oldest(handle);
        handle->events_dropped++;
    }
    struct krc_event *last =
        &handle->events[(handle->event_first + handle->event_count++) % handle->event_capacity];
    *last = *event;
    handle->minor_events += is_minor(event);
    krc_event_make_printable(last);
}

void krc_note_kind(void *arg, enum krc_kind kind, const char *topic, const char *text)
{
    struct krc_event event = krc_note_event(kind, topic, text);
    krc *handle = arg;
    if (handle->event_keeper != NULL) { /* the heartbeat thread queues the client's notes */
        krc_note(&handle->client->cluster.link, kind, topic, text);
        return;
    }
    if (handle->config->note == NULL) {
        krc_push_event(handle, &event);
        return;
    }
    krc_event_make_printable(&event);
    krc_log_event(handle->config, &event);
    handle->config->note(handle->config->note_arg, &event);
}

void krc_note_topic(void *handle, const char *topic, const char *text)
{
    krc_note_kind(handle, KRC_KIND_OTHER, topic, text);
}

void krc_note_unprotected(krc *handle, const struct krc_topic_partition *place)
{
    struct krc_event note;
    if (!handle->noted_unprotected)
        krc_push_event(handle, krc_unprotected(&note, place, 0));
    handle->noted_unprotected = true;
}

void krc_count_error(krc *handle, const krc_error *error)
{
    krc_stats_add(handle->config->stats, KRC_STAT_ERRORS, 1);
    krc_log_error(handle->config, error);
}

const char *krc_event_name(enum krc_event_type type)
{
    switch (type) {
#define NAME(name, text) \
    case name:           \
        return text;
        KRC_EVENTS(NAME)
#undef NAME
    }
    return "unknown";
}

int krc_event_next(krc *handle, struct krc_event *event)
{
    if (handle->events_dropped > 0) {
        *event = krc_note_event(KRC_KIND_EVENTS_DROPPED, "", "");
        snprintf(event->message, sizeof event->message,
                 "%zu events were dropped because the application did not read them (the "
                 "partitions' accounts still count all lost and skipped offsets)",
                 handle->events_dropped);
        handle->events_dropped = 0;
        return 1;
    }
    if (handle->event_count == 0)
        return 0;
    *event = handle->events[handle->event_first];
    drop_oldest(handle);
    return 1;
}
