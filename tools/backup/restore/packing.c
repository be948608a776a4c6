/*
 * Measures whether batches of JSON lines fit the target's size limit once they are compressed.
 *
 * Builds the batches as copy.c will, only to measure them.
 */
#include "backup/restore/packing.h"

#include "backup/restore/settings.h"
#include "batches/builder.h"

struct packed_sizes {
    krc_restore *r;
    struct krc_builder builder;
    struct krc_buffer scratch;
    size_t batch_max;
    bool packs_all; /* else only what is too large */
    int64_t bytes;
    int32_t largest_record;
};

static int measure_built(struct packed_sizes *s)
{
    struct krc_bytes batch;
    int32_t count = s->builder.count;
    if (count == 0)
        return KRC_OK;
    int codec = s->packs_all || s->builder.plain.len > s->batch_max ? KRC_GZIP : KRC_NONE;
    KRC_TRY(krc_builder_finish(&s->builder, s->r->backup.codecs, codec, &s->scratch, &batch,
                               s->r->error));
    s->bytes += (int64_t)batch.len;
    if (count == 1 && (int64_t)batch.len > s->largest_record)
        s->largest_record = (int32_t)batch.len;
    return KRC_OK;
}

static int measure_item(struct packed_sizes *s, struct krc_input_cursor *c)
{
    size_t limit = (size_t)krc_least((int64_t)s->batch_max, KRC_BUILT_BYTES_MAX);
    struct krc_record record;
    KRC_TRY(krc_input_unpack(c, s->r->error));
    while (krc_item_next_record(&c->item, &record)) {
        if (!krc_builder_fits(&s->builder, &record, limit))
            KRC_TRY(measure_built(s));
        KRC_TRY(krc_builder_add(&s->builder, &record, s->r->error));
    }
    return KRC_OK;
}

static int measure_part(krc_restore *r, const struct krc_restore_topic *t,
                        struct krc_restore_partition *p)
{
    struct krc_input_part *part = &r->backup.parts[p->part - r->backup.parts];
    struct packed_sizes s = {r, .batch_max = krc_settings_batch_max(&t->settings),
                             .packs_all = t->packs};
    struct krc_input_cursor c;
    int rc = krc_input_seek(&c, &r->backup, part, part->from, r->error);
    while (rc >= 0 && (rc = krc_input_next(&c, r->error)) == 1)
        rc = measure_item(&s, &c);
    if (rc >= 0)
        rc = measure_built(&s);
    krc_input_end(&c);
    krc_buffer_free(&s.builder.plain);
    krc_buffer_free(&s.scratch);
    KRC_TRY(rc);
    part->largest_record = s.largest_record;
    part->bytes = p->row.bytes = s.bytes;
    part->is_measured = true;
    return KRC_OK;
}

static bool is_of_lines(const struct krc_input_part *part)
{
    return part->spooled != NULL ||
           (part->place != NULL && part->place->provider != NULL &&
            krc_archived(part->place)->history->manifest->settings.has_lines);
}

int krc_restore_pack_to_fit(krc_restore *r, struct krc_restore_topic *t)
{
    size_t batch_max = krc_settings_batch_max(&t->settings);
    struct krc_restore_partition *end = t->partitions + t->count;
    bool is_too_much = krc_restore_exceeds_retention_bytes(t);
    for (const struct krc_restore_partition *p = t->partitions; p < end; p++)
        t->packs |= is_too_much && is_of_lines(p->part);
    for (struct krc_restore_partition *p = t->partitions; p < end; p++)
        if (is_of_lines(p->part) && !p->part->is_measured &&
            (t->packs || (size_t)p->part->largest_batch > batch_max))
            KRC_TRY(measure_part(r, t, p));
    return KRC_OK;
}
