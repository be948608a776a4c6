/*
 * Adds, merges and removes leader epochs.
 */
#include "offsets/epochs.h"

#include <string.h>

struct krc_epochs krc_epochs_of_offset(int32_t epoch, int64_t offset)
{
    struct krc_epochs epochs = {.incomplete = true};
    krc_epochs_add(&epochs, epoch, offset, offset);
    return epochs;
}

static void remove_entry(struct krc_epochs *epochs, int32_t at)
{
    size_t later = (size_t)(epochs->count - at - 1);
    memmove(&epochs->first[at], &epochs->first[at + 1], later * sizeof *epochs->first);
    memmove(&epochs->epoch[at], &epochs->epoch[at + 1], later * sizeof *epochs->epoch);
    epochs->count--;
}

/* Merges the entry of a full list with the fewest offsets into the next one, because at most that
 * many records may be read again.  Never removes the last entry. */
__attribute__((noinline)) static void merge_smallest(struct krc_epochs *epochs)
{
    int32_t smallest = 0;
    for (int32_t i = 1; i + 1 < KRC_EPOCHS_MAX; i++)
        if (epochs->first[i + 1] - epochs->first[i] <
            epochs->first[smallest + 1] - epochs->first[smallest])
            smallest = i;
    epochs->first[smallest + 1] = epochs->first[smallest];
    remove_entry(epochs, smallest);
}

void krc_epochs_add(struct krc_epochs *epochs, int32_t epoch, int64_t from, int64_t to)
{
    int32_t last = epochs->count - 1;
    if (epoch < 0)
        return;
    if (last < 0 || epoch > epochs->epoch[last]) {
        if (epochs->count == KRC_EPOCHS_MAX)
            merge_smallest(epochs);
        /* Offsets that are missing between two epochs may belong to either epoch, so the earlier
         * epoch is taken to end before them. */
        epochs->first[epochs->count] = epochs->count == 0 ? from : epochs->end;
        epochs->epoch[epochs->count++] = epoch;
    }
    epochs->end = to;
}

void krc_epochs_truncate(struct krc_epochs *epochs, int64_t offset)
{
    while (epochs->count > 0 && epochs->first[epochs->count - 1] >= offset)
        epochs->count--;
    if (epochs->end > offset)
        epochs->end = offset;
}

int32_t krc_epochs_floor(const struct krc_epochs *epochs, int32_t epoch, int64_t *end)
{
    int32_t i = epochs->count;
    *end = i > 0 ? epochs->end : INT64_MAX;
    while (i > 0 && epochs->epoch[i - 1] > epoch)
        *end = epochs->first[--i];
    return i > 0 ? epochs->epoch[i - 1] : -1;
}

/* In a full list, an epoch without an entry may have been merged into the next one.  The last entry is
 * never the result of a merge. */
int64_t krc_epochs_start_after(const struct krc_epochs *epochs, int32_t epoch, int64_t position)
{
    int32_t i = 0;
    bool has_entry = false;
    for (; i < epochs->count && epochs->epoch[i] <= epoch; i++)
        has_entry = epochs->epoch[i] == epoch;
    if (!has_entry && epochs->count == KRC_EPOCHS_MAX && i + 1 < epochs->count)
        i++;
    return i < epochs->count ? epochs->first[i] : position;
}
