/*
 * Creates the rows that hold the values of metrics.
 */
#include "base/metrics/stats.h"

#include <krc-bindings.h>
#include <pthread.h>
#include <search.h>
#include <string.h>

#include "base/clock.h"
#include "base/system.h"

#define KIND(id, kind, name, unit, help) KRC_KIND_##kind,
const enum krc_stat_kind krc_stat_kinds[] = {KRC_TOTAL_METRICS(KIND) KRC_PARTITION_METRICS(KIND)};

struct all_rows {
    krc_stats totals;
    pthread_mutex_t mutex; /* held while a row is added */
    void *tree;            /* a search tree of the partitions' rows */
    krc_stats *last;
    const krc_findings *findings;
};

static void init_row(krc_stats *row, const char *topic, int32_t partition)
{
    row->topic = topic;
    row->partition = partition;
    atomic_init(&row->next, NULL);
    atomic_init(&row->visible_end, -1);
    atomic_init(&row->saved, -1);
    for (size_t i = 0; i < KRC_STAT_COUNT; i++)
        atomic_init(&row->values[i],
                    krc_stat_kinds[i] == KRC_KIND_GAUGE || krc_stat_kinds[i] == KRC_KIND_AGE ? -1
                                                                                             : 0);
}

krc_stats *krc_stats_new(void)
{
    struct all_rows *all = calloc(1, sizeof *all);
    if (all == NULL)
        return NULL;
    pthread_mutex_init(&all->mutex, NULL);
    all->last = &all->totals;
    init_row(&all->totals, NULL, -1);
    krc_stats_restart(&all->totals, KRC_STAT_POLL_AGE);
    return &all->totals;
}

void krc_stats_free(krc_stats *stats)
{
    struct all_rows *all = (struct all_rows *)stats;
    if (all == NULL)
        return;
    krc_tree_free(&all->tree, free);
    pthread_mutex_destroy(&all->mutex);
    free(all);
}

void krc_stats_set_findings(krc_stats *stats, const krc_findings *findings)
{
    ((struct all_rows *)stats)->findings = findings;
}

const krc_findings *krc_stats_findings(const krc_stats *stats)
{
    return stats != NULL ? ((const struct all_rows *)stats)->findings : NULL;
}

static int compare(const void *left, const void *right)
{
    const krc_stats *a = left, *b = right;
    int order = (a->partition > b->partition) - (a->partition < b->partition);
    return order != 0 ? order : strcmp(a->topic, b->topic);
}

/* Inserts a row, or frees it if the partition has a row.  Returns the row; NULL: out of memory. */
static krc_stats *insert(struct all_rows *all, krc_stats *added)
{
    pthread_mutex_lock(&all->mutex);
    krc_stats *const *node = tsearch(added, &all->tree, compare);
    krc_stats *row = node == NULL ? NULL : *node;
    if (row == added) {
        all->last->next = added;
        all->last = added;
    }
    pthread_mutex_unlock(&all->mutex);
    if (row != added)
        free(added);
    return row;
}

int krc_stats_partition(krc_stats *stats, const char *topic, int32_t partition, krc_stats **row,
                        krc_error *error)
{
    *row = NULL;
    if (stats == NULL)
        return KRC_OK;
    size_t size = strlen(topic) + 1;
    krc_stats *added = malloc(sizeof *added + size);
    if (added != NULL) {
        init_row(added, memcpy(added + 1, topic, size), partition);
        *row = insert((struct all_rows *)stats, added);
    }
    return *row == NULL ? krc_fail_nomem(error, sizeof *added + size) : KRC_OK;
}

void krc_stats_restart(krc_stats *row, enum krc_stat age)
{
    if (row != NULL)
        krc_stats_set(row, age, krc_monotonic_ms());
}
