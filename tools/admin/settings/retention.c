/* Applies Kafka's rule of retention to what a client can know. */
#include "admin/settings/retention.h"

struct krc_topic_retention krc_retention_of(const struct krc_topic_settings *s)
{
    bool deletes = krc_settings_find(s, "cleanup.policy") == NULL ||
                   krc_settings_contain(s, "cleanup.policy", "delete");
    return (struct krc_topic_retention){
        .is_known = !deletes || (krc_settings_find(s, "retention.ms") != NULL &&
                                 krc_settings_find(s, "retention.bytes") != NULL),
        .deletes = deletes,
        .compacts = krc_settings_compact(s),
        .ms = deletes ? krc_settings_number(s, "retention.ms") : -1,
        .bytes = deletes ? krc_settings_number(s, "retention.bytes") : -1,
        .batch_max = krc_settings_number(s, "max.message.bytes"),
    };
}

/* Each batch takes at least one offset.  But the cleaner rewrites batches, and may enlarge them. */
struct krc_later_bytes krc_bytes_of_offsets(const struct krc_topic_retention *r, int64_t offsets)
{
    if (offsets <= 0)
        return (struct krc_later_bytes){0, 0};
    if (r->compacts || r->batch_max <= 0 || offsets > INT64_MAX / r->batch_max)
        return krc_bytes_at_least(0);
    return (struct krc_later_bytes){0, offsets * r->batch_max};
}

/* Without timestamps, a broker goes by the time of the segment's file. */
enum krc_overdue krc_retention_judge(const struct krc_topic_retention *r, int64_t timestamp_ms,
                                     struct krc_later_bytes later, int64_t now_ms)
{
    if ((r->ms >= 0 && timestamp_ms >= 0 && now_ms - timestamp_ms > r->ms) ||
        (r->bytes >= 0 && later.least >= r->bytes))
        return KRC_OVERDUE_YES;
    if (!r->is_known || (r->ms >= 0 && timestamp_ms < 0) ||
        (r->bytes >= 0 && later.most >= r->bytes))
        return KRC_OVERDUE_UNKNOWN;
    return KRC_OVERDUE_NO;
}
