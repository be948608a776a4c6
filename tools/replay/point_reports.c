/*
 * Tells a backup how far a partition is durable, so that it can publish its points.
 */
#include "base/bytes.h"
#include "replay/writer_fetch.h"

/* A run that overlaps this one may have met a loss after this one has taken its point. */
int krc_writer_load_losses(struct krc_partition_writer *w, krc_error *error)
{
    struct krc_stored_loss loss = {w->place.topic, w->place.partition,
                                   .history = w->history.number};
    if (krc_supervisor_of(w->run->config)->durable == NULL ||
        w->history.base.lost + w->history.base.skipped == 0 ||
        !krc_store_is_archive(w->run->output.db))
        return KRC_OK;
    KRC_TRY(krc_store_find_last_loss(w->run->output.db, &loss, error));
    w->lost_until = loss.to;
    return KRC_OK;
}

/* The tracker asks for records only once the leader has confirmed its position. */
void krc_writer_note_leader(struct krc_partition_writer *w)
{
    if (krc_supervisor_of(w->run->config)->durable == NULL || w->client == NULL)
        return;
    const struct krc_partition_fetch *fetch = krc_writer_fetch(w);
    bool is_confirmed =
        w->tracker.todo.ask == KRC_ASK_FETCH || w->tracker.offsets.state == KRC_ENDED;
    if (!is_confirmed || fetch->new_epoch || fetch->index >= fetch->topic->partition_count)
        return;
    int32_t epoch = fetch->topic->partitions[fetch->index].leader_epoch;
    w->unchecked_epoch = epoch < INT32_MAX ? epoch + 1 : 0;
}

static struct krc_account durable_account(const struct krc_partition_writer *w)
{
    if (w->run->protocol->settle == NULL)
        return w->committed;
    return w->confirmed.offset >= 0 && w->confirmed.tally.commits >= w->history_begun_commit &&
                   krc_same_or_unknown(&w->confirmed.topic_id, &w->place.topic_id)
               ? w->confirmed.account
               : (struct krc_account){.to = -1};
}

/* A stored position counts only once the log has confirmed it, and a commit only in its own history. */
void krc_writer_report_durable(const struct krc_partition_writer *w)
{
    const struct krc_offsets *o = &w->tracker.offsets;
    if (krc_supervisor_of(w->run->config)->durable == NULL || w->tracker.source == NULL ||
        !krc_writer_has_position(w) || w->rewrite != NULL ||
        !(w->is_caught_up || o->state == KRC_ENDED || o->account.to > o->account.from))
        return;
    const struct krc_account durable = durable_account(w);
    if (w->history.stored_history != w->history.number || durable.from != w->committed.from)
        return;
    struct krc_durable report = {.topic = w->place.topic,
                                 .partition = w->place.partition,
                                 .history = w->history.number,
                                 .topic_id = w->place.topic_id,
                                 .to = durable.to,
                                 .absent = o->account.absent,
                                 .all_absent = durable.absent,
                                 .kept_from = krc_greatest(w->lost_until, durable.from),
                                 .has_loss = w->lost_until > durable.from,
                                 .earlier_gaps_to =
                                     w->history.base.absent > 0 ? o->account.from : 0,
                                 .position = o->position,
                                 .plain_from = w->plain_from,
                                 .earlier_to = w->earlier_to,
                                 .had_records = w->history.base.delivered > 0,
                                 .unchecked_epoch = w->unchecked_epoch};
    if (o->epochs.count > 0) {
        report.last_epoch = o->epochs.epoch[o->epochs.count - 1];
        report.last_epoch_from = o->epochs.first[o->epochs.count - 1];
    }
    krc_supervisor_of(w->run->config)->durable(w->run->options->arg, &report);
}

void krc_writer_report_replaced(const struct krc_partition_writer *w)
{
    const struct krc_durable nothing = {.topic = w->place.topic,
                                        .partition = w->place.partition,
                                        .history = w->history.number + 1,
                                        .topic_id = w->place.topic_id,
                                        .to = -1};
    if (krc_supervisor_of(w->run->config)->durable != NULL)
        krc_supervisor_of(w->run->config)->durable(w->run->options->arg, &nothing);
}
