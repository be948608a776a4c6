/*
 * Tracks the first schema id of a partition that is decoded with avro:FILE.
 *
 * krc assumes that the file contains the schema of that id, and Parquet keeps the bytes of all records
 * with another id.  The id is stored with each commit, so that a restart changes no byte.  After the
 * schema in the file has changed, the first id other than the former one takes its place.
 */
#include "output/output.h"

bool krc_output_has_avro_file(const struct krc_output *out)
{
    int64_t fingerprint;
    return krc_field_decoder_has_avro_file(out->decoder, KRC_RECORD_KEY, &fingerprint) ||
           krc_field_decoder_has_avro_file(out->decoder, KRC_RECORD_VALUE, &fingerprint);
}

int krc_first_schemas_load(struct krc_sink *sink, const struct krc_output *out, krc_error *error)
{
    struct krc_first_schema *first = sink->first_schemas;
    KRC_KEY_AND_VALUE (which)
        first[which] = (struct krc_first_schema){.id = -1, .former_id = -1};
    if (!out->has_avro_file)
        return KRC_OK;
    KRC_TRY(krc_store_load_first_schemas(out->db, sink->place->topic, sink->place->partition, first,
                                         error));
    KRC_KEY_AND_VALUE (which) {
        int64_t fingerprint;
        if (!krc_field_decoder_has_avro_file(out->decoder, which, &fingerprint) ||
            fingerprint == first[which].fingerprint)
            continue;
        int64_t former_id = first[which].id >= 0 ? first[which].id : first[which].former_id;
        first[which] = (struct krc_first_schema){fingerprint, -1, former_id};
    }
    return KRC_OK;
}

static int64_t find_first_id(const struct krc_sink *sink, enum krc_record_field which,
                             struct krc_item item)
{
    const struct krc_output *out = sink->output;
    for (struct krc_record record; krc_item_next_record(&item, &record);) {
        int64_t id = krc_field_decoder_writer_id(out->decoder, which, &record);
        if (id >= 0 && id != sink->first_schemas[which].former_id &&
            (out->selection == NULL || krc_is_selected(out->selection, &record)))
            return id;
    }
    return -1;
}

void krc_first_schemas_take(struct krc_sink *sink, const struct krc_item *item)
{
    struct krc_field_decoder *decoder = sink->output->decoder;
    int64_t fingerprint;
    KRC_KEY_AND_VALUE (which) {
        struct krc_first_schema *first = &sink->first_schemas[which];
        if (!krc_field_decoder_has_avro_file(decoder, which, &fingerprint))
            continue;
        if (first->id < 0)
            first->id = find_first_id(sink, which, *item);
        if (first->id >= 0 && !sink->has_told_first_ids[which])
            krc_field_decoder_expect_id(decoder, which, sink->place->topic, first->id);
        sink->has_told_first_ids[which] = first->id >= 0;
    }
}
