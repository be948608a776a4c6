/*
 * Loads and stores the offset, account, leader epochs and resets of a partition.
 */
#include "consumer/source/history.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/vec.h"

struct krc_history_reset {
    struct krc_store_reset row; /* row.reason is set to `reason` when it is stored */
    struct krc_stored ended;    /* the history that it ends, with its account; history 0: none */
    char reason[512];
};

static const struct krc_account nothing = {.from = -1, .to = -1};

enum { EPOCH_ROWS = KRC_EPOCHS_MAX + 1 /* one more, for records after the last known epoch */ };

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

/* Ignores rows at or after the committed offset: that commit was rolled back. */
static int load_epochs(struct krc_history *history, struct krc_store *store, const char *group,
                       int64_t offset, krc_error *error)
{
    const struct krc_topic_partition *place = history->place;
    struct krc_stored_epoch rows[EPOCH_ROWS];
    struct krc_epochs epochs = {0};
    int count = krc_store_load_epochs(store, group, place->topic, place->partition, rows,
                                      EPOCH_ROWS, error);
    KRC_TRY(count);
    for (int i = 0; i < count; i++) {
        int64_t end = i + 1 < count ? krc_least(rows[i + 1].first_offset, offset) : offset;
        if (rows[i].epoch >= 0 && rows[i].first_offset < offset)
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
                                .was_compacted = row.account.absent > 0};
    history->number = history->stored_history = row.history;
    history->stored_offset = row.offset;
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
                       const struct krc_offset_update *update, const struct krc_point *left)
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
    const struct krc_account *base = &history->base;
    if (base->to != run->from)
        return *run;
    return (struct krc_account){
        .from = base->from,
        .to = run->to,
        .delivered = base->delivered + run->delivered,
        .aborted = base->aborted + run->aborted,
        .control = base->control + run->control,
        .absent = base->absent + run->absent,
        .lost = base->lost + run->lost,
        .skipped = base->skipped + run->skipped,
    };
}

static int put_reset(const struct krc_history *history, struct krc_history_reset *reset,
                     struct krc_store *store, const char *group, krc_error *error)
{
    const struct krc_topic_partition *place = history->place;
    if (reset->ended.history > 0)
        KRC_TRY(krc_store_put_account(store, group, place->topic, place->partition, &reset->ended,
                                      error));
    reset->row.reason = reset->reason;
    return krc_store_add_reset(store, group, place->topic, place->partition, &reset->row, error);
}

static int put_resets(struct krc_history *history, struct krc_store *store, const char *group,
                      krc_error *error)
{
    const struct krc_topic_partition *place = history->place;
    if (history->forgotten)
        return krc_fail(error, KRC_E_NOMEM,
                        "out of memory when the position of %s-%d was reset, so the reset cannot "
                        "be stored with the offset: open the consumer again",
                        place->topic, (int)place->partition);
    for (size_t i = 0; i < history->reset_count; i++)
        KRC_TRY(put_reset(history, &history->resets[i], store, group, error));
    return KRC_OK;
}

/* Offsets after the last known epoch get a row with epoch -1. */
static int rows_of_epochs(const struct krc_epochs *epochs, int64_t offset,
                          struct krc_stored_epoch *rows)
{
    int count = 0;
    for (; count < epochs->count; count++)
        rows[count] = (struct krc_stored_epoch){epochs->epoch[count], epochs->first[count]};
    if (count > 0 && epochs->end < offset)
        rows[count++] = (struct krc_stored_epoch){-1, epochs->end};
    return count;
}

/* Epochs rarely change: writes them only if they do. */
static int put_epochs(const struct krc_history *history, struct krc_store *store, const char *group,
                      const struct krc_point *point, krc_error *error)
{
    const struct krc_topic_partition *place = history->place;
    struct krc_stored_epoch rows[EPOCH_ROWS], before[EPOCH_ROWS];
    int count = rows_of_epochs(&point->epochs, point->offset, rows);
    int before_count = rows_of_epochs(&history->epochs, history->stored_offset, before);
    bool same = count == before_count;
    for (int i = 0; same && i < count; i++)
        same = rows[i].epoch == before[i].epoch && rows[i].first_offset == before[i].first_offset;
    return same ? KRC_OK
                : krc_store_put_epochs(store, group, place->topic, place->partition, rows, count,
                                       error);
}

static void say_offset(int64_t offset, char text[24])
{
    snprintf(text, 24, offset < 0 ? "none" : "%lld", (long long)offset);
}

/* Inside the transaction that writes, so that no other process can write in between. */
static int check_unmoved(const struct krc_history *history, struct krc_store *store,
                         const char *group, krc_error *error)
{
    const struct krc_topic_partition *place = history->place;
    struct krc_stored row = {.offset = -1};
    char found[24], expected[24];
    KRC_TRY(krc_store_load(store, group, place->topic, place->partition, &row, error));
    if (row.offset == history->stored_offset && row.history == history->stored_history)
        return KRC_OK;
    say_offset(row.offset, found);
    say_offset(history->stored_offset, expected);
    return krc_fail(error, KRC_E_MISMATCH,
                    "%s-%d: the committed offset of group \"%s\" in the offset store is %s, "
                    "expected %s: another process commits for the same group, or it was reset; "
                    "nothing was committed; stop the other process, or use another group or store",
                    place->topic, (int)place->partition, group, found, expected);
}

int krc_history_put(struct krc_history *history, struct krc_store *store, const char *group,
                    const struct krc_point *point, int64_t commit_time_ms, bool settled,
                    krc_error *error)
{
    const struct krc_topic_partition *place = history->place;
    struct krc_stored row = {
        .offset = point->offset,
        .leader_epoch = point->epoch,
        .history = history->number,
        .topic_id = point->topic_id,
        .commit_time_ms = commit_time_ms,
        .settled = settled,
        .account = krc_history_account(history, &point->account),
    };
    KRC_TRY(check_unmoved(history, store, group, error));
    KRC_TRY(krc_store_put(store, group, place->topic, place->partition, &row, error));
    KRC_TRY(put_epochs(history, store, group, point, error));
    return put_resets(history, store, group, error);
}

void krc_history_committed(struct krc_history *history, const struct krc_history *put,
                           const struct krc_point *point)
{
    size_t reset_count = put->reset_count;
    history->epochs = point->epochs;
    history->stored_offset = point->offset;
    history->stored_history = put->number;
    history->reset_count -= reset_count;
    if (history->reset_count > 0)
        memmove(history->resets, history->resets + reset_count,
                history->reset_count * sizeof *history->resets);
}

int krc_history_copy(struct krc_history *copy, const struct krc_history *history,
                     const struct krc_topic_partition *place, krc_error *error)
{
    size_t size = history->reset_count * sizeof *history->resets;
    *copy = *history;
    copy->place = place;
    copy->resets = malloc(size + 1);
    if (copy->resets == NULL)
        return krc_fail_nomem(error, size);
    if (size > 0)
        memcpy(copy->resets, history->resets, size);
    return KRC_OK;
}
