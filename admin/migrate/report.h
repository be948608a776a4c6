/*
 * The report of a migration: a JSON line for each partition, in a file from which a later run
 * continues.
 */
#ifndef KRC_ADMIN_MIGRATE_REPORT_H
#define KRC_ADMIN_MIGRATE_REPORT_H

#include <stdio.h>

#include "admin/migrate/settings.h"

struct krc_report {
    const char *from_group, *from, *to, *to_group; /* as in the lines */
    const char *path;                              /* NULL: lines are only formatted */
    FILE *out;
    void *earlier; /* a search tree of the lines that the file had before this run */
    struct krc_arena texts;
};

/* What a line is about. */
struct krc_report_entry {
    struct krc_migration found;
    struct krc_uuid topic_id, to_topic_id; /* present ids; all zero: not known */
};

/* Reads an existing file, to append to it.  Close the report whatever this returns. */
int krc_report_open(struct krc_report *report, krc_error *error) KRC_MUST_USE;
void krc_report_close(struct krc_report *report);

/* Takes over what an earlier run has committed for a partition, if the source's offset and the
 * topics on both sides are still the same.  1: it has; 0: the partition has to be searched. */
int krc_report_recall(struct krc_report *report, struct krc_report_entry *entry,
                      krc_error *error) KRC_MUST_USE;

/* Sets `json` of the entry, valid until the report is closed; appends that line, and flushes it. */
int krc_report_add(struct krc_report *report, struct krc_report_entry *entry, bool is_committed,
                   krc_error *error) KRC_MUST_USE;

/* Writes the report to disk, so that a power cut does not undo what it says is committed. */
int krc_report_sync(const struct krc_report *report, krc_error *error) KRC_MUST_USE;

#endif
