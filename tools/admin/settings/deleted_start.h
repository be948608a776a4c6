/* Reports if retention may have deleted records of a window that starts at a time. */
#ifndef KRC_ADMIN_SETTINGS_DELETED_START_H
#define KRC_ADMIN_SETTINGS_DELETED_START_H

#include "admin/settings/retention.h"
#include "consumer/driver/client.h"

struct krc_window_start {
    struct krc_topic *topic;
    int32_t partition;
    int64_t time_ms, offset; /* the start of the window, and the offset that was found for it */
    void *owner;
    /* The check uses the remaining fields. */
    int64_t log_start, log_end;
    struct krc_topic_retention retention;
    struct krc_size_sample {
        struct krc_records_examiner examiner; /* must be the first member */
        int64_t bytes, records;
    } sample;
};

/* Checks the partitions together, and overwrites the list.  `report` gets a note for each doubt.
 * Returns the number of doubtful starts, which are then the first of the list.  It fails only if it is
 * interrupted or lacks memory. */
int krc_check_deleted_starts(struct krc_client *client, struct krc_window_start *starts,
                             size_t count, void (*report)(void *arg, const struct krc_event *note),
                             void *arg, krc_error *error) KRC_MUST_USE;

/* Returns the note about a log that starts at this offset, without a record before the window. */
struct krc_event krc_deleted_start_note(enum krc_kind kind, const char *topic, int32_t partition,
                                        int64_t log_start, const char *advice);

#endif
