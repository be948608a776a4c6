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

/* Receives a note about a topic ("": none). */
typedef void krc_noted_fn(void *arg, enum krc_kind kind, const char *topic, const char *text);

struct krc_event krc_note_event(enum krc_kind kind, const char *topic, const char *text);

/* As krc_make_printable; the kind stays. */
void krc_event_make_printable(struct krc_event *event);

#endif
