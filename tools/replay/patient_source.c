/*
 * A cluster's source in a following replay.  If a right or a schema is missing, it has no answer yet,
 * and pauses.  So the position stays before the fault, and the writer keeps all that it has read.
 */
#include "replay/anchor_check.h"
#include "replay/writer_fetch.h"

static const struct krc_source_ops *plain_ops_of(struct krc_source *source)
{
    return krc_writer_of(source)->patient.plain;
}

/* As after a seek, the source forgets its error and its responses. */
static int pause_source(struct krc_source *source, const krc_error *why)
{
    struct krc_partition_writer *writer = krc_writer_of(source);
    source->ops->moved(source);
    krc_cluster_source_of(source)->fetch->reported_high = -1;
    writer->is_caught_up = false;
    krc_health_step(writer->health, KRC_HEALTH_ON_UNREADABLE, why);
    return KRC_NOT_YET;
}

static int unless_denied(struct krc_source *source, int rc, const krc_error *error)
{
    return rc == KRC_E_REFUSED && krc_error_kind(error) == KRC_KIND_TOPIC_DENIED
               ? pause_source(source, error)
               : rc;
}

static int await_epoch_end(struct krc_source *s, int32_t epoch, int32_t *found, int64_t *end,
                           krc_error *error)
{
    return unless_denied(s, plain_ops_of(s)->epoch_end(s, epoch, found, end, error), error);
}

static int await_next_batch(struct krc_source *s, int64_t from, int64_t *base_offset,
                            krc_error *error)
{
    return unless_denied(s, plain_ops_of(s)->next_batch(s, from, base_offset, error), error);
}

static int await_range(struct krc_source *s, int64_t position, int64_t *start, int64_t *end,
                       krc_error *error)
{
    return unless_denied(s, plain_ops_of(s)->range(s, position, start, end, error), error);
}

static int await_offset(struct krc_source *s, enum krc_ask ask, int64_t timestamp_ms,
                        int64_t *offset, krc_error *error)
{
    return unless_denied(s, plain_ops_of(s)->where(s, ask, timestamp_ms, offset, error), error);
}

static int prepare_schemas(const struct krc_partition_writer *w, const struct krc_item *item,
                           krc_error *error)
{
    const struct krc_selection *selection = w->run->output.selection;
    struct krc_record record;
    KRC_TRY(krc_save_schemas(w->run->schema_saver, w->place.topic, item, true, error));
    if (item->type != KRC_ITEM_RECORDS || !krc_field_decoder_has_schemas(w->run->decoder))
        return KRC_OK;
    for (struct krc_item rest = *item; krc_item_next_record(&rest, &record);)
        if (selection == NULL || krc_may_be_selected(selection, &record)) {
            KRC_TRY(krc_field_decoder_prepare(w->run->decoder, w->place.topic, &record, error));
            KRC_TRY(krc_drops_prepare(w->run->output.drops, &w->place, &record, error));
        }
    return KRC_OK;
}

/* A schema that contradicts a saved one stays wrong however long the source waits. */
static int pause_for_schema(struct krc_source *source, const krc_error *why)
{
    if (why->code != KRC_E_MISMATCH)
        return pause_source(source, why);
    krc_run_end(krc_writer_of(source)->run);
    return why->code;
}

int krc_show_patiently(struct krc_taker *taker, struct krc_item *item, krc_error *error)
{
    struct krc_partition_writer *writer = taker->reader;
    krc_show_fn *show = writer->anchor != NULL ? krc_show_anchored : krc_show_within_limits;
    int rc = unless_denied(taker->source, show(taker, item, error), error);
    if (krc_health_is(writer->health, KRC_HEALTH_PAUSED))
        item->type = KRC_ITEM_WAIT;
    return rc;
}

int krc_take_patiently(struct krc_taker *taker, struct krc_item *item, int rc, krc_error *error)
{
    struct krc_partition_writer *writer = taker->reader;
    krc_take_fn *take = writer->anchor != NULL ? krc_take_anchored : krc_take_within_limits;
    int64_t records_left = writer->records_left;
    rc = unless_denied(taker->source, take(taker, item, rc, error), error);
    if (rc >= 0 && prepare_schemas(writer, item, error) < 0)
        rc = pause_for_schema(taker->source, error);
    if (krc_health_is(writer->health, KRC_HEALTH_PAUSED)) {
        writer->records_left = records_left;
        item->type = KRC_ITEM_WAIT;
    }
    if (rc >= 0 && item->type == KRC_ITEM_RECORDS)
        krc_health_step(writer->health, KRC_HEALTH_ON_READ, NULL);
    return rc;
}

void krc_source_pause_on_faults(struct krc_source *source)
{
    struct krc_patient_ops *p = &krc_writer_of(source)->patient;
    *p = (struct krc_patient_ops){source->ops, *source->ops};
    p->own.epoch_end = await_epoch_end;
    p->own.next_batch = await_next_batch;
    p->own.range = await_range;
    p->own.where = await_offset;
    source->ops = &p->own;
}
