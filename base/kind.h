/*
 * Kinds of errors and notes.  Callers allocate krc_error and krc_event, so neither can gain a
 * field: the kind is in the last byte of the message, after its NUL.
 */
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

/*
 * These set the kind; call them after the message is written.  krc_error_set_kind returns `rc`, and its
 * `error` may be NULL.
 */
int krc_error_set_kind(enum krc_kind kind, int rc, krc_error *error);
void krc_event_set_kind(enum krc_kind kind, struct krc_event *event);

/* The position of a file path in a message.  Length 0: there is no path. */
struct krc_path_span {
    size_t start, length;
};

enum { KRC_EVENT_PATH_MAX = 350 }; /* a path of this length may be truncated in a message */

/*
 * Gives the event the kind KRC_KIND_FILE_MISSING.  Unless the file's path may be truncated, also
 * stores where the path is in the message, using the three bytes before the kind.  Call it after
 * the message is written.
 */
void krc_event_misses_file(struct krc_path_span path, struct krc_event *event);
struct krc_path_span krc_event_path(const struct krc_event *event);

/* A callback that receives a note.  The topic is "" if the note is not about a topic. */
typedef void krc_noted_fn(void *arg, enum krc_kind kind, const char *topic, const char *text);

/* Creates a note.  Nothing else may, so that each note has a kind. */
struct krc_event krc_note_event(enum krc_kind kind, const char *topic, const char *text);

/* Like krc_make_printable, but preserves the event's kind and path span. */
void krc_event_make_printable(struct krc_event *event);

#endif
