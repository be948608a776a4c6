/*
 * Takes snapshots of a cluster, of log directories or of a store, with the calls of krc offsets and
 * krc txns.
 */
#ifndef KRC_CMD_VIEWS_GATHER_H
#define KRC_CMD_VIEWS_GATHER_H

#include "cmd/offsets/offsets.h"
#include "cmd/views/past.h"

struct gather {
    struct offsets_options options;
    struct view_text title; /* names the source */
    bool has_log;
    /* The snapshots feed a live display: messages go into the snapshot instead of to stderr, and
     * less is read from a cluster. */
    bool is_live;
    /* For a cluster, the handle stays open between snapshots, until gather_close. */
    krc_admin *admin;
};

extern const struct cmd_flag gather_flags[];
extern const struct cmd_note gather_notes[];

#define GATHER_SECTIONS(type)                                        \
    {"What to show (without -t: all topics but __*)", cmd_log_flags, \
     offsetof(type, gather.options.source)},                         \
        {NULL, gather_flags, offsetof(type, gather.options)},        \
        {"Messages, on stderr", cmd_message_format_flags, 0}

/* Checks the flags once all are set.  Returns CMD_DONE, or the status of the reported error. */
int gather_check(struct gather *gather, const char *command);

/*
 * Takes a snapshot.  Rates are computed against `before`.  `past` must be zeroed, and is filled.
 * Both may be NULL.  If only some groups or partitions fail, the snapshot is incomplete.  Returns
 * NULL after an error.
 */
struct snapshot *gather_snapshot(struct gather *gather, const struct snapshot *before,
                                 struct past *past, krc_error *error);

void gather_close(struct gather *gather);

#endif
