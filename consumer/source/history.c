/*
 * Loads and keeps the offset, account, leader epochs and resets of a partition.
 */
#include "consumer/source/history.h"

#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/vec.h"

static const struct krc_account nothing = {.from = -1, .to = -1};

const char *krc_store_group(const krc_config *config)
{
    return config->group_id[0] != '\0' ? config->group_id : "default";
}

void krc_history_init(struct krc_history *history, const struct krc_topic_partition *place)
{
    *history =
        (struct krc_history){.place = place, .number = 1, .base = nothing, .stored_offset = -1};
}

void krc_history_free(struct krc_history *history)
{
    free(history->resets);
    history->resets = NULL;
}

/* ---- What is stored ------------------------------------------------------------------------ */

bool krc_history_unprotected(const struct krc_history *history, const struct krc_start *start)
{
    return start->found &&
           (krc_uuid_is_zero(&start->topic_id) || krc_uuid_is_zero(&history->place->topic_id));
}

/*
 * Loads the leader epochs.  Ignores rows at or after the committed offset: their commit was rolled
 * back.
 */
static int load_epochs(struct krc_history *history, struct krc_store *store, const char *group,
                       int64_t offset, krc_error *error)
{
    const struct krc_topic_partition *place = history->place;
    struct krc_stored_epoch rows[KRC_EPOCH_ROWS];
    struct krc_epochs epochs = {0};
    int count = krc_store_load_epochs(store, group, place->topic, place->partition, rows,
                                      KRC_EPOCH_ROWS, error);
    KRC_TRY(count);
    for (int i = 0; i < count; i++) {
        int64_t end = i + 1 < count ? krc_least(rows[i + 1].first_offset, offset) : offset;
        if (rows[i].first_offset < offset)
            krc_epochs_add(&epochs, rows[i].epoch, rows[i].first_offset, end);
    }
    epochs.incomplete = epochs.count > 0 && epochs.first[0] > history->base.from;
    history->epochs = epochs;
    return KRC_OK;
}

void krc_history_begin(struct krc_history *history)
{
    history->number++;
    history->base = nothing;
}

int krc_history_load(struct krc_history *history, struct krc_store *store, const char *group,
                     bool follows, struct krc_start *start, krc_error *error)
{
    struct krc_stored row;
    const struct krc_topic_partition *place = history->place;
    *start = (struct krc_start){.found = false};
    int rc = krc_store_load(store, group, place->topic, place->partition, &row, error);
    if (rc <= 0)
        return rc;
    *start = (struct krc_start){.found = true,
                                .offset = row.offset,
                                .epoch = row.leader_epoch,
                                .topic_id = row.topic_id,
                                .settled = row.settled,
                                .absent = row.account.absent};
    history->number = history->stored_history = row.history;
    history->stored_offset = row.offset;
    history->stored_ms = row.commit_time_ms;
    history->base = row.account;
    KRC_TRY(load_epochs(history, store, group, row.offset, error));
    start->epochs = history->epochs;
    if (!follows && krc_uuid_differs(&row.topic_id, &place->topic_id))
        krc_history_begin(history);
    return 1;
}

void krc_history_move(struct krc_history *history, struct krc_start *start)
{
    history->epochs = (struct krc_epochs){0};
    *start = (struct krc_start){.found = start->found, .offset = start->offset, .epoch = -1};
}

/* ---- What is to be stored ------------------------------------------------------------------ */

void krc_history_reset(struct krc_history *history, const struct krc_event *event,
                       const struct krc_offset_update *update,
                       const struct krc_commit_position *left)
{
    struct krc_account ended = krc_history_account(history, &event->account);
    int32_t ended_history = history->number;
    if (update->new_history)
        krc_history_begin(history);
    if (KRC_GROW(history->resets, history->reset_count, NULL) < 0) {
        history->forgotten = true;
        return;
    }
    struct krc_history_reset *reset = &history->resets[history->reset_count++];
    bool forward = !update->new_history && update->to > update->from;
    reset->row = (struct krc_store_reset){.time_ms = krc_now_ms(),
                                          .history = history->number,
                                          .from = update->from,
                                          .to = update->to,
                                          .lost_from = forward ? update->from : update->to,
                                          .lost_to = update->to};
    reset->ended = (struct krc_stored){.history = update->new_history ? ended_history : 0,
                                       .topic_id = left->topic_id,
                                       .account = ended};
    memcpy(reset->reason, event->message, sizeof reset->reason);
}

struct krc_account krc_history_account(const struct krc_history *history,
                                       const struct krc_account *run)
{
    return krc_account_join(&history->base, run);
}
