/*
 * The metrics that an application reports if it keeps its checkpoints in its own database.
 */
#include <krc-bindings.h>
#include <string.h>

#include "base/metrics/stats.h"
#include "base/names.h"

int krc_stats_set_saved(krc_stats *stats, const char *topic, int32_t partition, int64_t next_offset,
                        krc_error *error)
{
    if (topic == NULL || !krc_is_topic_name(topic, strlen(topic)) || partition < 0 ||
        next_offset < 0)
        return krc_fail(error, KRC_E_INVALID,
                        "cannot set the saved offset: pass a valid topic name, and a partition and "
                        "an offset of 0 or more");
    krc_stats *row;
    KRC_TRY(krc_stats_partition(stats, topic, partition, &row, error));
    if (row != NULL) {
        row->saved = next_offset;
        krc_stats_update_lag(row);
    }
    return KRC_OK;
}

void krc_stats_count_commit(krc_stats *stats, bool succeeded)
{
    krc_stats_count_store_commit(stats, succeeded ? KRC_OK : KRC_E_STORE);
}

void krc_stats_count_bad_record(krc_stats *stats)
{
    krc_stats_add(stats, KRC_STAT_BAD_RECORDS, 1);
}
