/*
 * Stores a partition's history.  A consumer that never commits does not link it.
 */
#include <stdio.h>
#include <string.h>

#include "consumer/source/history.h"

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

/* Converts epochs to rows.  Offsets after the last known epoch get a row with epoch -1. */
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

/* Writes the leader epochs, but only if they have changed, which is rare. */
static int put_epochs(const struct krc_history *history, struct krc_store *store, const char *group,
                      const struct krc_commit_position *point, krc_error *error)
{
    const struct krc_topic_partition *place = history->place;
    struct krc_stored_epoch rows[KRC_EPOCH_ROWS], before[KRC_EPOCH_ROWS];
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

/*
 * Checks that nobody else has changed the stored offset.  Call it inside the transaction that
 * writes, so that no other process can write in between.
 */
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
    return krc_fail(
        error, KRC_E_MISMATCH,
        "%s-%d: the committed offset of group \"%s\" in the offset store is %s, "
        "expected %s: another process commits for the same group, or it was reset; "
        "nothing was committed; stop the other process, or use another group or store%s",
        place->topic, (int)place->partition, group, found, expected,
        krc_store_is_borrowed(store)
            ? "; if your program has rolled back a transaction, call krc_rollback"
            : "");
}

int krc_history_put(struct krc_history *history, struct krc_store *store, const char *group,
                    const struct krc_commit_position *point, int64_t commit_time_ms, bool settled,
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
        .metadata = point->metadata,
    };
    KRC_TRY(check_unmoved(history, store, group, error));
    history->stored_ms = krc_greatest(history->stored_ms, commit_time_ms);
    KRC_TRY(krc_store_put(store, group, place->topic, place->partition, &row, error));
    KRC_TRY(put_epochs(history, store, group, point, error));
    return put_resets(history, store, group, error);
}

void krc_history_committed(struct krc_history *history, const struct krc_history *put,
                           const struct krc_commit_position *point)
{
    size_t reset_count = put->reset_count;
    history->epochs = point->epochs;
    history->stored_offset = point->offset;
    history->stored_history = put->number;
    history->stored_ms = put->stored_ms;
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
    copy->resets = malloc(2 * size + 1); /* KRC_GROW expects room up to a power of two */
    if (copy->resets == NULL)
        return krc_fail_nomem(error, size);
    if (size > 0)
        memcpy(copy->resets, history->resets, size);
    return KRC_OK;
}
