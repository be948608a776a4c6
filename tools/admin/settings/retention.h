/*
 * Decides whether a topic's retention may delete a record, without I/O or a clock.
 *
 * The rule is that of Kafka's UnifiedLog.  If cleanup.policy has "delete", a broker deletes the first
 * segment when its newest record is older than retention.ms, or when at least retention.bytes follow it.
 * Clients cannot see segments, so a record is "overdue" as soon as it meets either condition itself.
 */
#ifndef KRC_ADMIN_SETTINGS_RETENTION_H
#define KRC_ADMIN_SETTINGS_RETENTION_H

#include "admin/settings/topic_settings.h"

struct krc_topic_retention {
    bool is_known; /* the settings name every limit that applies */
    bool deletes, compacts;
    int64_t ms, bytes; /* negative: no such limit applies, or none is known */
    int64_t batch_max; /* max.message.bytes; negative: unknown */
};

/* Without a cleanup.policy, it assumes Kafka's default, which is "delete". */
struct krc_topic_retention krc_retention_of(const struct krc_topic_settings *settings);

/* Bounds on the bytes that follow a record's batch in its log. */
struct krc_later_bytes {
    int64_t least, most;
};

static inline struct krc_later_bytes krc_bytes_at_least(int64_t bytes)
{
    return (struct krc_later_bytes){bytes, INT64_MAX};
}

/* Returns the bounds if only the number of later offsets is known. */
struct krc_later_bytes krc_bytes_of_offsets(const struct krc_topic_retention *retention,
                                            int64_t offsets);

enum krc_overdue { KRC_OVERDUE_NO, KRC_OVERDUE_YES, KRC_OVERDUE_UNKNOWN };

/* Judges a record at the time `now_ms`.  Its timestamp is negative if it has none. */
enum krc_overdue krc_retention_judge(const struct krc_topic_retention *retention,
                                     int64_t timestamp_ms, struct krc_later_bytes later,
                                     int64_t now_ms);

/* Whether the record is certainly overdue, if at least `later_bytes` follow it. */
static inline bool krc_is_overdue(const struct krc_topic_retention *retention, int64_t timestamp_ms,
                                  int64_t later_bytes, int64_t now_ms)
{
    return krc_retention_judge(retention, timestamp_ms, krc_bytes_at_least(later_bytes), now_ms) ==
           KRC_OVERDUE_YES;
}

#endif
