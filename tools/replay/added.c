/* Keeps the number of partitions that each topic had when a replay began. */
#include "replay/added.h"

#include <krc-bindings.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "base/vec.h"
#include "output/policy.h"
#include "scope/scope.h"

#define FIRST_COUNT_PREFIX "krc-first-partitions "
#define UPPER_BOUND_SUFFIX " at most"

struct krc_first_count {
    int64_t present, listed; /* the partitions in the cluster, and in this run */
    int64_t stored;          /* the highest partition in the output, plus 1 */
    int64_t first;           /* 0: not known yet */
    bool is_moving;          /* the start of this run moves with time */
    bool is_upper_bound;     /* `first` was counted by a later run than the first one */
    char metadata[56];
};

static struct krc_first_count *first_count_of(const struct krc_replay_run *run, const char *topic)
{
    const size_t *at = krc_partition_map_find(&run->first_counts.indexes, topic, 0);
    return at != NULL ? &run->first_counts.list[*at] : NULL;
}

static bool has_moving_start(const struct krc_replay_run *run, const struct krc_replay_partition *p)
{
    return p->start == KRC_LATEST || krc_start_is_relative(&run->range) ||
           (p->start == KRC_STORED && krc_config_skips_existing(run->config));
}

/* An output that starts at the beginning keeps the count too, because a later run may move its start. */
static bool needs_count(const struct krc_replay_run *run, const struct krc_replay_partition *p)
{
    return has_moving_start(run, p) || (p->start < 0 && !krc_policy_of(run->config)->keeps_anchors);
}

static int add_first_count(struct krc_replay_run *run, const char *topic,
                           struct krc_first_count count, krc_error *error)
{
    struct krc_first_counts *all = &run->first_counts;
    KRC_TRY(KRC_GROW(all->list, all->count, error));
    KRC_TRY(krc_partition_map_add(&all->indexes, topic, 0, all->count, error));
    all->list[all->count++] = count;
    return KRC_OK;
}

static int count_listed(struct krc_replay_run *run, const struct krc_replay_partition *p,
                        krc_error *error)
{
    struct krc_first_count *c = first_count_of(run, p->topic);
    const struct krc_topic *topic =
        krc_topic_with_partition(&run->client->cluster.metadata, p->topic, p->partition);
    if (c != NULL) {
        c->listed++;
        c->is_moving |= has_moving_start(run, p);
    } else if (topic != NULL) {
        const struct krc_first_count count = {topic->partition_count, .listed = 1,
                                              .is_moving = has_moving_start(run, p)};
        return add_first_count(run, p->topic, count, error);
    }
    return KRC_OK;
}

/* A member lists no partitions, because its group chooses them. */
static int count_joined(struct krc_replay_run *run, krc_error *error)
{
    const struct krc_metadata *metadata = &run->client->cluster.metadata;
    for (size_t i = 0; i < metadata->count; i++) {
        const struct krc_topic *topic = metadata->list[i];
        if (topic->partition_count > 0)
            KRC_TRY(add_first_count(run, topic->name,
                                    (struct krc_first_count){.present = topic->partition_count},
                                    error));
    }
    return KRC_OK;
}

static int count_stored(void *run, const char *group, const char *topic, int32_t partition,
                        const struct krc_stored *row)
{
    struct krc_first_count *c = first_count_of(run, topic);
    (void)group;
    if (c == NULL)
        return 0;
    c->stored = krc_greatest(c->stored, (int64_t)partition + 1);
    if (c->first <= 0 && krc_has_prefix(row->metadata, FIRST_COUNT_PREFIX)) {
        c->first = strtoll(row->metadata + strlen(FIRST_COUNT_PREFIX), NULL, 10);
        c->is_upper_bound = strstr(row->metadata, UPPER_BOUND_SUFFIX) != NULL;
    }
    return 0;
}

/* A backup has anchors in place of the count, and needs whole partitions more than an exact start. */
static void replace_missing_count(const struct krc_replay_run *run, struct krc_first_count *c)
{
    bool is_backup = krc_policy_of(run->config)->keeps_anchors;
    c->first = is_backup && c->stored > 0 && c->listed == c->present ? c->stored : c->present;
    c->is_upper_bound = !is_backup && c->stored > 0;
}

int krc_run_count_first_partitions(struct krc_replay_run *run, krc_error *error)
{
    const struct krc_first_counts *all = &run->first_counts;
    for (size_t i = 0; run->client != NULL && i < run->options->partition_count; i++)
        if (needs_count(run, &run->options->partitions[i]))
            KRC_TRY(count_listed(run, &run->options->partitions[i], error));
    if (run->options->join && !krc_policy_of(run->config)->keeps_anchors)
        KRC_TRY(count_joined(run, error));
    if (all->count == 0)
        return KRC_OK;
    KRC_TRY(krc_store_each(run->output.db, krc_store_group(run->config), count_stored, run, error));
    for (struct krc_first_count *c = all->list; c < all->list + all->count; c++) {
        if (c->first <= 0)
            replace_missing_count(run, c);
        snprintf(c->metadata, sizeof c->metadata, FIRST_COUNT_PREFIX "%lld%s", (long long)c->first,
                 c->is_upper_bound ? UPPER_BOUND_SUFFIX : "");
    }
    return KRC_OK;
}

bool krc_run_is_added(const struct krc_replay_run *run, const char *topic, int32_t partition)
{
    const struct krc_first_count *c = first_count_of(run, topic);
    return c != NULL && partition >= c->first;
}

int64_t krc_run_start_of(const struct krc_replay_run *run, const struct krc_replay_partition *p)
{
    bool is_added = krc_run_is_added(run, p->topic, p->partition);
    return is_added && has_moving_start(run, p) ? KRC_EARLIEST : p->start;
}

int krc_writer_assign(struct krc_partition_writer *w, const struct krc_start *stored,
                      krc_error *error)
{
    w->tracker.is_added = !stored->found && (w->start == KRC_EARLIEST || w->start == KRC_STORED) &&
                          krc_run_is_added(w->run, w->place.topic, w->place.partition);
    int64_t start = w->tracker.is_added ? 0 : w->start;
    return krc_tracker_assign(&w->tracker, stored->found ? KRC_STORED : start, stored, error);
}

bool krc_run_lacks_first_count(const struct krc_replay_run *run, const char *topic)
{
    const struct krc_first_count *c = first_count_of(run, topic);
    return c != NULL && c->is_moving && c->is_upper_bound;
}

const char *krc_run_metadata_of(const struct krc_replay_run *run, const char *topic)
{
    const struct krc_first_count *c = first_count_of(run, topic);
    return c != NULL ? c->metadata : "";
}
