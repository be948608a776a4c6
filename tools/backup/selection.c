/*
 * Checks that the archives have the selected topics and partitions.
 *
 * A mistyped topic must not look like one that has no files, or no faults.
 */
#include "backup/selection.h"

#include <stdlib.h>

static int by_selected_row(const void *key, const void *element)
{
    const struct krc_committed *row = key;
    const struct krc_manifest_history *h = element;
    int order = strcmp(row->topic, h->topic);
    if (order != 0 || row->partition == KRC_ALL_PARTITIONS)
        return order;
    return (row->partition > h->partition) - (row->partition < h->partition);
}

static bool has_selected_row(const struct krc_manifest *m, const struct krc_committed *row)
{
    return m->history_count > 0 && bsearch(row, m->histories, m->history_count,
                                           sizeof *m->histories, by_selected_row) != NULL;
}

int krc_check_archived(const krc_options *options, const char *archive,
                       struct krc_manifest *const *manifests, size_t count, krc_error *error)
{
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(krc_options_selection(options), i)) != NULL; i++) {
        size_t k = 0;
        while (k < count && !has_selected_row(manifests[k], row))
            k++;
        if (k == count && row->partition == KRC_ALL_PARTITIONS)
            return krc_fail(error, KRC_E_NOT_FOUND, "%s has no topic \"%s\"", archive, row->topic);
        if (k == count)
            return krc_fail(error, KRC_E_NOT_FOUND, "%s has no partition %s-%d", archive,
                            row->topic, (int)row->partition);
    }
    return KRC_OK;
}
