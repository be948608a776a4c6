/*
 * Stores the kind of an error or an event in the last bytes of its message, and reads it from
 * there.
 */
#include "base/kind.h"

#include <stdio.h>
#include <string.h>

#include "base/printable.h"

static void put(enum krc_kind kind, char *end)
{
    end[-2] = '\0';
    end[-1] = (char)kind;
}

int krc_error_set_kind(enum krc_kind kind, int rc, krc_error *error)
{
    if (error != NULL)
        put(kind, error->message + sizeof error->message);
    return rc;
}

void krc_event_set_kind(enum krc_kind kind, struct krc_event *event)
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

/* The last bytes of an event's message buffer say where a file path is in the message.  A message
 * that extends beyond SPAN_NUL has no room for this information. */
enum {
    SPAN_NUL = sizeof((struct krc_event *)NULL)->message - 5,
    SPAN_START,
    SPAN_LENGTH_HIGH,
    SPAN_LENGTH_LOW,
};

static bool is_whole_path(struct krc_path_span path)
{
    return path.length > 0 && path.length < KRC_EVENT_PATH_MAX && path.start <= UINT8_MAX &&
           path.start + path.length <= SPAN_NUL;
}

void krc_event_misses_file(struct krc_path_span path, struct krc_event *event)
{
    uint8_t *bytes = (uint8_t *)event->message;
    krc_event_set_kind(KRC_KIND_FILE_MISSING, event);
    if (!is_whole_path(path)) {
        if (strlen(event->message) > SPAN_NUL)
            return;
        path = (struct krc_path_span){0};
    }
    bytes[SPAN_NUL] = 0;
    bytes[SPAN_START] = (uint8_t)path.start;
    bytes[SPAN_LENGTH_HIGH] = (uint8_t)(path.length >> 8);
    bytes[SPAN_LENGTH_LOW] = (uint8_t)path.length;
}

struct krc_path_span krc_event_path(const struct krc_event *event)
{
    const uint8_t *bytes = (const uint8_t *)event->message;
    if (krc_event_kind(event) != KRC_KIND_FILE_MISSING || bytes[SPAN_NUL] != 0)
        return (struct krc_path_span){0};
    const struct krc_path_span path = {bytes[SPAN_START], (size_t)bytes[SPAN_LENGTH_HIGH] << 8 |
                                                              bytes[SPAN_LENGTH_LOW]};
    return is_whole_path(path) ? path : (struct krc_path_span){0};
}

struct krc_event krc_note_event(enum krc_kind kind, const char *topic, const char *text)
{
    struct krc_event event = {.type = KRC_EVENT_NOTE, .topic = topic, .partition = -1};
    snprintf(event.message, sizeof event.message, "%s", text);
    krc_event_set_kind(kind, &event);
    return event;
}

void krc_event_make_printable(struct krc_event *event)
{
    /* Escaping cannot move the start of the path, because only krc's own words precede it. */
    struct krc_path_span path = krc_event_path(event);
    path.length = krc_printable((char[1]){0}, 1, event->message + path.start, path.length);
    event->message[sizeof event->message - 2] = '\0';
    krc_make_printable(event->message, sizeof event->message - 1);
    if (krc_event_kind(event) == KRC_KIND_FILE_MISSING)
        krc_event_misses_file(path, event);
}
