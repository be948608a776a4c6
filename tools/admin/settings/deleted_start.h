/* Reports if retention may have deleted records of a window that starts at a time. */
#ifndef KRC_ADMIN_SETTINGS_DELETED_START_H
#define KRC_ADMIN_SETTINGS_DELETED_START_H

#include "admin/settings/retention.h"
#include "consumer/driver/client.h"

/* How sure krc is that deleted records belong to a window. */
enum krc_start_doubt {
    KRC_DOUBT_NONE,
    KRC_DOUBT_SLIGHT,  /* the topic's retention is unknown, and a quiet partition looks the same */
    KRC_DOUBT_STRONG,  /* the same, but most of the topic's non-empty partitions are affected */
    KRC_DOUBT_FOUNDED, /* the topic's retention reaches into the window */
};

struct krc_window_start {
    struct krc_topic *topic;
    int32_t partition;
    int64_t time_ms, offset; /* the start of the window, and the offset that was found for it */
    void *owner;
    /* The check sets the remaining fields. */
    enum krc_start_doubt doubt;
    int64_t log_start, log_end;
    struct krc_topic_retention retention;
    struct krc_size_sample {
        struct krc_records_examiner examiner; /* must be the first member */
        int64_t bytes, records;
    } sample;
};

/* Checks the partitions together, and reorders the list.  `report` gets a note for each doubt.
 * Returns the number of doubtful starts, which are then the first of the list.  It fails only if it is
 * interrupted or lacks memory. */
int krc_check_deleted_starts(struct krc_client *client, struct krc_window_start *starts,
                             size_t count, void (*report)(void *arg, const struct krc_event *note),
                             void *arg, krc_error *error) KRC_MUST_USE;

/* Returns the kind of the note about a doubt.  With the property "strict", each doubt fails the run. */
enum krc_kind krc_kind_of_doubt(const krc_config *config, enum krc_start_doubt doubt);

/* What a note advises if the topic's retention is unknown. */
#define KRC_RETENTION_ADVICE \
    "to compare that time with the topic's retention, krc needs DescribeConfigs on the topic"

/* Returns the note about a log that starts at this offset, without a record before the window. */
struct krc_event krc_deleted_start_note(enum krc_kind kind, const char *topic, int32_t partition,
                                        int64_t log_start, const char *advice);

#endif
