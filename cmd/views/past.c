/*
 * Keeps any number of transactions, accounts and resets in a fixed size.
 */
#include "cmd/views/past.h"

#include <string.h>

#define YEAR_10000_MS INT64_C(253402300800000)

/* The place for a new entry; NULL: its rank is too low. */
static struct past_entry *enter(struct past_list *list, double rank)
{
    size_t at = list->count;
    list->total++;
    while (at > 0 && list->entries[at - 1].rank < rank)
        at--;
    if (at == PAST_ENTRIES)
        return NULL;
    struct past_entry *entry = &list->entries[at];
    list->count += list->count < PAST_ENTRIES;
    memmove(entry + 1, entry, (list->count - at - 1) * sizeof *entry);
    entry->rank = rank;
    return entry;
}

/* ---- Transactions ---------------------------------------------------------------------------- */

static void merge_bins(struct past *past)
{
    int64_t first = past->first_ms >> past->shift, last = past->last_ms >> past->shift;
    for (struct past_lane *lane = past->lanes; lane < past->lanes + past->lane_count; lane++) {
        int64_t merged[PAST_BINS][2] = {{0}};
        for (int64_t bin = first; bin <= last; bin++)
            for (int i = 0; i < 2; i++)
                merged[bin / 2 % PAST_BINS][i] += lane->bins[bin % PAST_BINS][i];
        memcpy(lane->bins, merged, sizeof merged);
    }
    past->shift++;
}

bool past_add_time(struct past *past, int64_t time_ms)
{
    if (time_ms < 0 || time_ms >= YEAR_10000_MS)
        return false;
    int64_t first = past->has_times && past->first_ms < time_ms ? past->first_ms : time_ms;
    int64_t last = past->last_ms > time_ms ? past->last_ms : time_ms;
    while ((last >> past->shift) - (first >> past->shift) >= PAST_BINS)
        merge_bins(past);
    past->first_ms = first;
    past->last_ms = last;
    past->has_times = true;
    return true;
}

static struct past_lane *lane_named(struct past *past, const char *name)
{
    size_t count = past->lane_count;
    if (count > PAST_LANES || (count > 0 && strcmp(past->lanes[count - 1].name.text, name) == 0))
        return &past->lanes[count - 1];
    past->lanes[count].name = view_format("%s", count < PAST_LANES ? name : "all others");
    return &past->lanes[past->lane_count++];
}

void past_add_ended(struct past *past, const char *name, const struct krc_transaction *t)
{
    struct past_lane *lane = lane_named(past, name);
    int outcome = t->state == KRC_TRANSACTION_ABORTED;
    lane->total[outcome]++;
    if (past_add_time(past, t->marker_time_ms))
        lane->bins[(t->marker_time_ms >> past->shift) % PAST_BINS][outcome]++;
}

void past_add_open(struct past *past, struct view_text partition, const char *id,
                   const struct krc_transaction *t)
{
    struct past_entry *entry = enter(&past->open, -(double)t->first_time_ms);
    if (entry == NULL)
        return;
    entry->owner = id != NULL ? view_format("%s", id)
                              : view_format("producer %lld", (long long)t->producer_id);
    entry->partition = partition;
    entry->transaction = *t;
    if (!past_add_time(past, t->first_time_ms))
        entry->transaction.first_time_ms = -1;
}

/* ---- A store --------------------------------------------------------------------------------- */

static void name_entry(struct past_entry *entry, struct krc_survey_key key)
{
    struct view_text name = view_partition(key.topic, key.partition);
    entry->owner = view_format("%s", key.group);
    entry->partition =
        key.history > 1 ? view_format("%s, history %d", name.text, (int)key.history) : name;
}

void past_add_account(struct past *past, struct krc_survey_key key, const struct krc_account *a)
{
    const double fates[] = {a->delivered, a->aborted, a->control, a->absent, a->lost, a->skipped};
    for (int i = 0; i < FATES; i++)
        past->fates[i] += fates[i];
    struct past_entry *entry = enter(&past->accounts, fates[FATE_LOST] + fates[FATE_SKIPPED]);
    if (entry == NULL)
        return;
    name_entry(entry, key);
    entry->from = a->from;
    entry->to = a->to;
    memcpy(entry->fates, fates, sizeof fates);
}

void past_add_reset(struct past *past, struct krc_survey_key key,
                    const struct krc_past_reset *reset, const char *reason)
{
    struct past_entry *entry = enter(&past->resets, reset->time_ms);
    if (entry == NULL)
        return;
    name_entry(entry, key);
    entry->reset = *reset;
    entry->reason = view_format("%s", reason);
}

void past_add_sample(struct past *past, const struct krc_throughput *sample)
{
    if (past->sample_count == PAST_SAMPLES || sample->to_ms >= YEAR_10000_MS)
        return;
    past->samples[past->sample_count] = *sample;
    past->samples[past->sample_count++].to_ms += sample->to_ms == sample->from_ms;
}
