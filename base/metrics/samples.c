/*
 * Reads the values of metrics, with their names and descriptions.
 */
#include <krc-bindings.h>
#include <string.h>

#include "base/clock.h"
#include "base/metrics/stats.h"

#define TOTAL(id, kind, name, unit, help) {name, unit, help, .has_partitions = false},
#define PARTITION(id, kind, name, unit, help) {name, unit, help, .has_partitions = true},
static const struct krc_metric metrics[] = {KRC_TOTAL_METRICS(TOTAL)
                                                KRC_PARTITION_METRICS(PARTITION)};

bool krc_stats_metric(size_t i, struct krc_metric *metric)
{
    if (i >= KRC_STAT_COUNT)
        return false;
    *metric = metrics[i];
    metric->is_counter = krc_stat_kinds[i] == KRC_KIND_COUNTER;
    return true;
}

int64_t krc_stats_value(const krc_stats *row, enum krc_stat stat)
{
    int64_t value = row->values[stat];
    if (value < 0 || metrics[stat].has_partitions != (row->topic != NULL))
        return -1;
    if (krc_stat_kinds[stat] == KRC_KIND_CLOCK)
        return krc_now_ms();
    return krc_stat_kinds[stat] == KRC_KIND_AGE ? krc_monotonic_ms() - value : value;
}

size_t krc_stats_read(const krc_stats *stats, struct krc_sample *samples, size_t capacity)
{
    size_t count = 0;
    for (enum krc_stat stat = 0; stat < KRC_STAT_COUNT; stat++) {
        double scale = strcmp(metrics[stat].unit, "seconds") == 0 ? 1000 : 1;
        for (const krc_stats *row = stats; row != NULL; row = row->next) {
            int64_t value = krc_stats_value(row, stat);
            if (value >= 0 && count < capacity)
                samples[count] = (struct krc_sample){metrics[stat].name, row->topic, row->partition,
                                                     (double)value / scale};
            count += value >= 0;
        }
    }
    return count;
}
