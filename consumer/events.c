/*
 * Keeps events in a ring buffer until the application reads them.  A loss that it ignores
 * becomes an error of the next poll, and a slip that it ignores is printed.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "consumer/private.h"

bool krc_is_loss(const struct krc_event *event)
{
    return event->type != KRC_EVENT_NOTE && event->type != KRC_EVENT_INCOMPLETE &&
           krc_event_level(event) == KRC_LEVEL_ERROR;
}

static bool is_urgent_note(const struct krc_event *event)
{
    return event->type == KRC_EVENT_NOTE && krc_event_kind(event) == KRC_KIND_LIKELY_BUG;
}

static bool is_minor(const struct krc_event *event)
{
    return event->type == KRC_EVENT_CAUGHT_UP ||
           (event->type == KRC_EVENT_NOTE && !is_urgent_note(event) && !krc_fails_end(event));
}

static void take_loss(krc *handle)
{
    handle->untaken.count--;
    handle->untaken.due -= handle->untaken.due > 0;
}

static void drop_oldest(krc *handle)
{
    if (handle->untaken.from > 0)
        handle->untaken.from--;
    else if (handle->untaken.count > 0 && krc_is_loss(&handle->events[handle->event_first]))
        take_loss(handle);
    handle->minor_events -= is_minor(&handle->events[handle->event_first]);
    handle->events_told -= handle->events_told > 0;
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
    if (krc_fails_end(event))
        krc_shortfall_add(&handle->end.shortfall, event);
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
    if (event->file != NULL && !krc_arena_share_text(&handle->event_files, &last->file, NULL))
        last->file = NULL; /* the message still names the file */
    handle->minor_events += is_minor(event);
    krc_event_make_printable(last);
    if (is_minor(event) || !(is_urgent_note(event) || krc_is_loss(event)))
        return;
    if (handle->reader.hooks == NULL) {
        handle->urgency = KRC_URGENT_RAISED;
        handle->untaken.count += krc_is_loss(event);
    } else if (krc_is_loss(event)) {
        handle->reader.hooks->lost(handle, last);
    }
}

KRC_COLD int krc_fail_lost(const struct krc_event *loss, krc_error *error)
{
    int rc =
        krc_fail(error, KRC_E_LOST, "%s-%d: %s", loss->topic, (int)loss->partition, loss->message);
    krc_error_at(error, loss->topic, loss->partition, loss->from, -1);
    return krc_error_set_kind(krc_event_kind(loss), rc, error);
}

KRC_COLD const struct krc_event *krc_take_ignored_loss(krc *handle)
{
    const struct krc_event *loss;
    do
        loss = krc_unread_event(handle, handle->untaken.from++);
    while (!krc_is_loss(loss));
    take_loss(handle);
    return loss;
}

KRC_COLD void krc_print_event(const struct krc_event *event)
{
    if (event->partition >= 0)
        fprintf(stderr, "krc: %s-%d: %s\n", event->topic, (int)event->partition, event->message);
    else
        fprintf(stderr, "krc: %s%s%s\n", event->topic, *event->topic ? ": " : "", event->message);
}

void krc_tell_urgent(krc *handle)
{
    if (handle->urgency == KRC_NOTHING_URGENT)
        return;
    for (; handle->events_told < handle->event_count; handle->events_told++) {
        const struct krc_event *event = krc_unread_event(handle, handle->events_told);
        bool is_untaken = krc_is_loss(event) && handle->events_told >= handle->untaken.from;
        if (handle->config->logger.write == NULL && (is_urgent_note(event) || is_untaken))
            krc_print_event(event);
    }
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        a->has_untold_loss = false;
    handle->urgency = KRC_NOTHING_URGENT;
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

KRC_COLD void krc_note_slip(krc *handle, enum krc_slip slip, const char *format, ...)
{
    char text[sizeof handle->events->message];
    va_list args;
    if (handle->noted_slips[slip] || handle->config->commits_manually)
        return;
    handle->noted_slips[slip] = true;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    krc_note_kind(handle, KRC_KIND_LIKELY_BUG, "", text);
}

/* Returns NULL if nothing asks for timed commits in vain, or if the program could not turn them on. */
static const char *missing_auto_commit(const krc *handle)
{
    const krc_config *config = handle->config;
    bool is_given = krc_config_given(config, "enable.auto.commit") != NULL;
    if (!krc_has_offsets(handle) || handle->is_of_tool || handle->is_attached ||
        config->commits_manually ||
        (is_given && !krc_config_is_from_file(config, "enable.auto.commit")))
        return NULL;
    if (config->file_wants_auto_commit)
        return "a properties file cannot turn on enable.auto.commit for polls: set that property "
               "in code, to true, or to false if the program makes its own commits";
    return !is_given && krc_config_given(config, "auto.commit.") != NULL
               ? "auto.commit.interval.ms has no effect on polls unless you set "
                 "enable.auto.commit=true in code"
               : NULL;
}

void krc_note_unused_by_polls(krc *handle)
{
    const krc_config *config = handle->config;
    const char *missing = missing_auto_commit(handle);
    if (missing != NULL)
        krc_note_kind(handle, KRC_KIND_PROPERTY_IGNORED, "", missing);
    if (config->expects_stored_offsets)
        krc_note_slip(handle, KRC_SLIP_NOT_STORED,
                      "enable.auto.offset.store=true has no effect on polls, which commit only "
                      "finished records: call ack or done for each batch (in C, krc_ack or "
                      "krc_done), and remove the property");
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
    if (error->code == KRC_E_LOST || error->kind == KRC_KIND_END_INCOMPLETE)
        return;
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
