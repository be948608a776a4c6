/* The kinds of errors and notes. */
#ifndef KRC_BASE_KIND_H
#define KRC_BASE_KIND_H

#include <krc.h>

/*
 * Whoever writes a note decides by its kind whether `krc -q` may hide it, and scripts/layers refuses a
 * note without that decision.  Choose a specific kind if there is one.  Otherwise choose
 * KRC_KIND_REMARK if the result can still be exactly what was asked for, and else
 * KRC_KIND_NOT_AS_ASKED.
 */
#define KRC_KIND_REMARK KRC_KIND_OTHER

/* Sets the kind of an error that krc_fail has filled in, and returns `rc`.  `error` may be NULL. */
int krc_error_set_kind(enum krc_kind kind, int rc, krc_error *error);

/* A callback that receives a note.  The topic is "" if the note is not about a topic. */
typedef void krc_noted_fn(void *arg, enum krc_kind kind, const char *topic, const char *text);

/* Creates a note.  Nothing else may, so that each note has a kind. */
struct krc_event krc_note_event(enum krc_kind kind, const char *topic, const char *text);

/* Applies krc_make_printable to the event's message. */
void krc_event_make_printable(struct krc_event *event);

#endif
