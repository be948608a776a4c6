/*
 * Writes and reads kinds.
 */
#include "base/kind.h"

#include <stdio.h>

#include "base/printable.h"

static void put(enum krc_kind kind, char *end)
{
    end[-2] = '\0';
    end[-1] = (char)kind;
}

int krc_error_is(enum krc_kind kind, int rc, krc_error *error)
{
    if (error != NULL)
        put(kind, error->message + sizeof error->message);
    return rc;
}

void krc_event_is(enum krc_kind kind, struct krc_event *event)
{
    put(kind, event->message + sizeof event->message);
}

enum krc_kind krc_error_kind(const krc_error *error)
{
    return (enum krc_kind)error->message[sizeof error->message - 1];
}

enum krc_kind krc_event_kind(const struct krc_event *event)
{
    return (enum krc_kind)event->message[sizeof event->message - 1];
}

struct krc_event krc_note_event(enum krc_kind kind, const char *topic, const char *text)
{
    struct krc_event event = {.type = KRC_EVENT_NOTE, .topic = topic, .partition = -1};
    snprintf(event.message, sizeof event.message, "%s", text);
    krc_event_is(kind, &event);
    return event;
}

void krc_event_make_printable(struct krc_event *event)
{
    event->message[sizeof event->message - 2] = '\0';
    krc_make_printable(event->message, sizeof event->message - 1);
}
