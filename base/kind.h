/*
 * Kinds of errors and notes.  Callers allocate both structs, so neither can gain a field: the kind is
 * in the last byte of the message, after its NUL.
 */
#ifndef KRC_BASE_KIND_H
#define KRC_BASE_KIND_H

#include <krc.h>

/* Call them after the message is written.  The first returns `rc`, and `error` may be NULL. */
int krc_error_is(enum krc_kind kind, int rc, krc_error *error);
void krc_event_is(enum krc_kind kind, struct krc_event *event);

/* Where a message has a path.  Length 0: nowhere. */
struct krc_path_span {
    size_t start, length;
};

enum { KRC_EVENT_PATH_MAX = 350 }; /* a message may cut a path of this length short */

/* Sets KRC_KIND_FILE_MISSING, and keeps the span in the three bytes before the kind, unless the path
 * may be cut short.  Call it after the message is written. */
void krc_event_misses_file(struct krc_path_span path, struct krc_event *event);
struct krc_path_span krc_event_path(const struct krc_event *event);

/* Receives a note about a topic ("": none). */
typedef void krc_noted_fn(void *arg, enum krc_kind kind, const char *topic, const char *text);

struct krc_event krc_note_event(enum krc_kind kind, const char *topic, const char *text);

/* As krc_make_printable; the kind and the path stay. */
void krc_event_make_printable(struct krc_event *event);

#endif
