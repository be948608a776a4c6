/*
 * The report of a migration: a JSON line for each partition, in a file from which a later run
 * continues.
 */
#ifndef KRC_MIGRATE_MATCH_REPORT_H
#define KRC_MIGRATE_MATCH_REPORT_H

#include <stdio.h>

#include "migrate/match/settings.h"

struct krc_report_line {
    struct krc_bytes beginning; /* the text before "toOffset", by which the line is looked up */
    struct krc_bytes whole;
    struct krc_report_line *before; /* the previous line of the file */
};

struct krc_report {
    const char *from, *to; /* the names of the source and the target, as the lines show them */
    const char *path;      /* NULL: lines are only formatted */
    bool keeps_lines;      /* each entry keeps the text of its line */
    /* Metadata is dropped, so an earlier run's offset is committed again if it still has some. */
    bool drops_metadata;
    FILE *out;
    void *earlier;                /* a search tree of the lines that the file had before this run */
    struct krc_report_line *last; /* the last line that the file had before this run */
    const struct krc_line_context *newest_context;
    struct krc_arena texts;
};

/* What the target's group had before a migration. */
struct krc_previous {
    /* The committed offset, or -1 if the group had no offset. */
    int64_t offset;
    /* The commit's metadata, or NULL if it had no metadata. */
    const char *metadata;
    int32_t leader_epoch;
    bool is_known;
};

/*
 * What a line has besides the result.  Adjacent lines mostly have the same context, and then share
 * it.
 */
struct krc_line_context {
    const char *to_group;
    struct krc_previous previous;
    /* The current topic ids in the source and the target.  An unknown id is all zero. */
    struct krc_uuid topic_id, to_topic_id;
};

/* One partition's result, as a line of the report describes it. */
struct krc_report_entry {
    struct krc_migration found;
    const struct krc_line_context *context;
    const struct krc_line_context *at_commit; /* replaces `context` if the commit succeeds */
};

/* Sets `*kept` to an equal context, which is valid until the report is closed. */
int krc_report_set_context(struct krc_report *report, const struct krc_line_context **kept,
                           const struct krc_line_context *context, krc_error *error) KRC_MUST_USE;

/* Reads an existing file, to append to it.  Close the report whatever this returns. */
int krc_report_open(struct krc_report *report, krc_error *error) KRC_MUST_USE;
void krc_report_close(struct krc_report *report);

/*
 * Takes over what an earlier run has committed for a partition, if the source's offset and the
 * topics on both sides are still the same.  Returns 1 if so, or 0 if the partition has to be
 * searched.
 */
int krc_report_recall(struct krc_report *report, struct krc_report_entry *entry,
                      krc_error *error) KRC_MUST_USE;

/* Appends a line.  If it is kept, `json` of the entry is valid until the report is closed. */
int krc_report_add(struct krc_report *report, struct krc_report_entry *entry, bool is_committed,
                   krc_error *error) KRC_MUST_USE;

/* Prints a report line, with its newline, to `out` instead of the report's file.  The caller checks
 * the stream for errors. */
void krc_report_print(const struct krc_report *report, const struct krc_report_entry *entry,
                      bool is_committed, FILE *out);

int krc_report_flush(const struct krc_report *report, krc_error *error) KRC_MUST_USE;

/* What a line has planned or committed.  The texts are valid until the report is closed. */
struct krc_reported_move {
    const struct krc_report_line *line;
    const char *group, *to;
    /* The group, partition and offset in the target. */
    struct krc_committed row;
    struct krc_previous previous;
    bool is_committed;
};

/* Parses a line into `move`.  Returns 1, or 0 if the line has no offset in the target. */
int krc_report_read_move(struct krc_report *report, const struct krc_report_line *line,
                         struct krc_reported_move *move, krc_error *error) KRC_MUST_USE;

/* Appends a line that revokes `line`, so that later runs no longer recall it. */
int krc_report_revoke(struct krc_report *report, const struct krc_report_line *line,
                      krc_error *error) KRC_MUST_USE;

/* Writes the report to disk, so that a power cut does not undo what it says is committed. */
int krc_report_sync(const struct krc_report *report, krc_error *error) KRC_MUST_USE;

#endif
