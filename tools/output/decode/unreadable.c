/*
 * Counts and reports the keys and values that a result has lost.
 */
#include "output/decode/unreadable.h"

#include <stdio.h>

#include "base/metrics/stats.h"

enum { NAMED_MAX = 20 };

bool krc_is_power_of_ten(long long number)
{
    while (number >= 10 && number % 10 == 0)
        number /= 10;
    return number == 1;
}

/* A run that follows its topics may never end, so it reports again whenever the count has grown tenfold. */
void krc_unreadable_add(struct krc_unreadable *u, enum krc_record_field which,
                        const struct krc_topic_partition *place, int64_t offset,
                        struct krc_bytes why)
{
    long long count = ++u->count;
    char total[48] = "";
    krc_error text;
    krc_stats_count(u->owner.config->stats, place->topic, place->partition, KRC_STAT_NULL_FIELDS,
                    1);
    if (count > NAMED_MAX && !krc_is_power_of_ten(count))
        return;
    if (count > NAMED_MAX)
        snprintf(total, sizeof total, " (%lld so far)", count);
    (void)krc_fail(&text, KRC_E_CORRUPT, "%s-%d: cannot decode the %s at offset %lld%s: %.*s; %s",
                   place->topic, (int)place->partition, which == KRC_RECORD_KEY ? "key" : "value",
                   (long long)offset, total, (int)krc_least((int64_t)why.len, 200),
                   (const char *)why.data, u->outcome);
    u->owner.note(u->owner.arg, KRC_KIND_NULL_ROWS, "", text.message);
}

void krc_unreadable_report(struct krc_unreadable *u)
{
    long long count = atomic_exchange(&u->count, 0);
    char text[100];
    snprintf(text, sizeof text, "%lld keys or values could not be decoded", count);
    if (count > NAMED_MAX)
        u->owner.note(u->owner.arg, KRC_KIND_NULL_ROWS, "", text);
}
