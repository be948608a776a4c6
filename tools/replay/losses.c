/*
 * Turns the lost offsets that a replay reports into findings.
 *
 * Only accounts with a loss are kept: the last of each partition.
 */
#include "replay/losses.h"

#include <krc-bindings.h>
#include <stdio.h>
#include <string.h>

#include "base/vec.h"

struct krc_lossy_account krc_lossy_account_of(const struct krc_replay_result *result)
{
    struct krc_lossy_account row = {.partition = result->partition,
                                    .history = result->history,
                                    .from = result->account.from,
                                    .lost = result->account.lost,
                                    .skipped = result->account.skipped,
                                    .was_reported = result->was_loss_reported};
    snprintf(row.topic, sizeof row.topic, "%s", result->topic);
    return row;
}

void krc_losses_add_event(struct krc_replay_losses *losses, const struct krc_event *event)
{
    if (losses->findings == NULL)
        return;
    krc_findings_add_event(losses->findings, event);
    losses->has_reported |=
        krc_finding_kind_at(krc_found_of_event(event))->severity == KRC_FINDING_INCOMPLETE;
}

void krc_losses_add_failure(struct krc_replay_losses *losses, const krc_error *error)
{
    if (losses->findings == NULL)
        return;
    krc_findings_add_error(losses->findings, error);
    losses->has_reported |= error->code == KRC_E_INCOMPLETE;
}

static int keep_lossy(struct krc_replay_losses *losses, const struct krc_replay_result *result,
                      krc_error *error)
{
    const size_t *at = krc_partition_map_find(&losses->by_place, result->topic, result->partition);
    if (at == NULL) {
        KRC_TRY(KRC_GROW(losses->rows, losses->count, error));
        KRC_TRY(krc_partition_map_add(&losses->by_place, result->topic, result->partition,
                                      losses->count, error));
    }
    losses->rows[at != NULL ? *at : losses->count++] = krc_lossy_account_of(result);
    return KRC_OK;
}

void krc_losses_add_result(struct krc_replay_losses *losses, const struct krc_replay_result *result)
{
    krc_error error;
    bool is_lossy = result->account.lost > 0 || result->account.skipped > 0;
    if (is_lossy && keep_lossy(losses, result, &error) < 0 && losses->findings != NULL)
        krc_findings_add_error(losses->findings, &error);
}

bool krc_losses_excuse(struct krc_replay_losses *losses, const char *topic)
{
    bool has_lost = false;
    for (size_t i = 0; i < losses->count; i++)
        if (losses->rows[i].lost > 0 && strcmp(losses->rows[i].topic, topic) == 0) {
            losses->rows[i].lost = 0;
            has_lost = true;
        }
    return has_lost;
}

/* With several jobs, partitions end in any order. */
static bool is_lossy_before(const struct krc_lossy_account *a, const struct krc_lossy_account *b)
{
    int order = strcmp(a->topic, b->topic);
    return order != 0 ? order < 0 : a->partition < b->partition;
}

void krc_losses_end(struct krc_replay_losses *losses, bool new_only)
{
    const struct krc_lossy_account *first = NULL;
    long long lost = 0, skipped = 0;
    size_t count = 0;
    bool is_excused = new_only;
    for (size_t i = 0; i < losses->count; i++) {
        const struct krc_lossy_account *a = &losses->rows[i];
        if (a->lost == 0 && a->skipped == 0)
            continue;
        first = count++ == 0 || is_lossy_before(a, first) ? a : first;
        lost += a->lost;
        skipped += a->skipped;
        is_excused &= a->was_reported;
    }
    enum krc_found kind = lost > 0 ? KRC_FOUND_OFFSETS_LOST : KRC_FOUND_OFFSETS_SKIPPED;
    if (first != NULL && !losses->has_reported)
        krc_tell(losses->findings, is_excused ? KRC_FOUND_NOTE : kind,
                 KRC_IN_PARTITION(first->topic, first->partition),
                 "%s-%d%s: earlier runs counted %lld offsets as lost and %lld as skipped; only a "
                 "replay into a new output counts them anew%s",
                 first->topic, (int)first->partition, count > 1 ? " and others" : "", lost, skipped,
                 new_only ? "" : ", and with --new-losses-only they fail no further run");
    free(losses->rows);
    krc_partition_map_free(&losses->by_place);
}
