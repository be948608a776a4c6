/* Sets and reads the kinds of errors and events. */
#include "base/kind.h"

#include <stdio.h>

#include "base/printable.h"

int krc_error_set_kind(enum krc_kind kind, int rc, krc_error *error)
{
    if (error != NULL)
        error->kind = (int)kind;
    return rc;
}

enum krc_kind krc_error_kind(const krc_error *error)
{
    return (enum krc_kind)error->kind;
}

enum krc_kind krc_event_kind(const struct krc_event *event)
{
    return event->kind;
}

struct krc_event krc_note_event(enum krc_kind kind, const char *topic, const char *text)
{
    struct krc_event event = {
        .type = KRC_EVENT_NOTE, .topic = topic, .partition = -1, .kind = kind};
    snprintf(event.message, sizeof event.message, "%s", text);
    return event;
}

void krc_event_make_printable(struct krc_event *event)
{
    krc_make_printable(event->message, sizeof event->message);
}
