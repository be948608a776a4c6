/*
 * Handles a copy that has another number of partitions than the original.
 *
 * The added partitions are looked at once for each topic.
 */
#include "migrate/match/partitions.h"

#include <inttypes.h>

int krc_refuse_partitions(struct migrating *g)
{
    krc_forget_results(g->m);
    return krc_conclude(g, KRC_VERDICT_NOT_FOUND, -1,
                        "the topic has %" PRId32 " partitions in the source and %" PRId32
                        " in the target, so its records are in other partitions",
                        krc_migrate_log_partitions(g->from), krc_migrate_log_partitions(g->to));
}

static int look_at_added(struct migrating *g, int32_t first, int32_t last)
{
    struct krc_log_offsets log = {0};
    for (int32_t p = first; p <= last && log.high_watermark <= log.log_start_offset; p++)
        KRC_TRY(krc_log_offsets(g->to->handle, g->to->topic, p, &log, g->error));
    g->routes->added =
        log.high_watermark > log.log_start_offset ? KRC_ADDED_WRITTEN : KRC_ADDED_EMPTY;
    return KRC_OK;
}

int krc_check_added_partitions(struct migrating *g)
{
    struct krc_migration *m = g->m;
    int32_t first = krc_migrate_log_partitions(g->from);
    int32_t last = krc_migrate_log_partitions(g->to) - 1;
    if (m->error_code < 0)
        return KRC_OK;
    if (g->routes->added == KRC_ADDED_UNKNOWN)
        KRC_TRY(look_at_added(g, first, last));
    if (g->routes->added == KRC_ADDED_EMPTY) {
        krc_remark(g, "partitions from %" PRId32 " on exist only in the target, and are empty",
                   first);
        return KRC_OK;
    }
    if (m->verdict == KRC_VERDICT_NOT_FOUND || m->missing > 0 || m->not_copied > 0)
        return krc_refuse_partitions(g);
    if (!g->options->is_for_consumer)
        return KRC_OK;
    m->verdict = KRC_VERDICT_BY_TIMESTAMP;
    m->is_incomplete = true;
    krc_remark(g,
               "partitions from %" PRId32
               " on exist only in the target, and have records: start the "
               "consumers at their beginning",
               first);
    return KRC_OK;
}
