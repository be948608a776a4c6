/*
 * Lets an output remember the schema id that avro:FILE stands for (output/decode/writer_ids.h).
 *
 * Each partition stores its topic's id with each commit, so that a restart changes no byte.  After the
 * schema in the file has changed, the first id other than the former one takes its place.
 */
#include "output/decode/writer_ids.h"
#include "output/output.h"

bool krc_output_has_avro_file(const struct krc_output *out)
{
    return krc_field_decoder_writer_ids(out->decoder, KRC_RECORD_KEY, NULL) != NULL ||
           krc_field_decoder_writer_ids(out->decoder, KRC_RECORD_VALUE, NULL) != NULL;
}

/* A bucket reveals a partition's id only when the run begins that partition. */
static void report_other_id(const struct krc_output *out, const char *topic)
{
    const struct krc_field_decoder_owner *owner = krc_field_decoder_owner_of(out->decoder);
    owner->note(
        owner->arg, KRC_KIND_FIELDS_DROPPED, topic,
        "this run has decoded records whose schema id differs from that of earlier runs, so "
        "their fields may be mixed up; decode as avro with a registry, or name the ids that "
        "the file fits, as in avro:FILE:ID,ID");
}

static int restore_ids(const struct krc_output *out, const char *topic, enum krc_record_field which,
                       struct krc_first_schema *stored, krc_error *error)
{
    int64_t fingerprint;
    struct krc_writer_ids *ids = krc_field_decoder_writer_ids(out->decoder, which, &fingerprint);
    if (ids == NULL)
        return KRC_OK;
    if (fingerprint != stored->fingerprint)
        *stored = (struct krc_first_schema){fingerprint, -1,
                                            stored->id >= 0 ? stored->id : stored->former_id};
    if (stored->id < 0 && krc_writer_ids_of(ids, topic).first < 0)
        KRC_TRY(
            krc_store_find_first_schema(out->db, topic, which == KRC_RECORD_VALUE, stored, error));
    int differs = krc_writer_ids_restore(
        ids, topic, (struct krc_topic_ids){stored->id, stored->former_id}, error);
    if (differs == 1)
        report_other_id(out, topic);
    return differs;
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
    KRC_KEY_AND_VALUE (which)
        KRC_TRY(restore_ids(out, sink->place->topic, which, &first[which], error));
    return KRC_OK;
}

/* An encoder may decode much later and in another order, so the records are tried here. */
static void find_first_id(const struct krc_sink *sink, enum krc_record_field which,
                          struct krc_item item)
{
    const struct krc_output *out = sink->output;
    krc_error ignored; /* the sink meets it, too */
    for (struct krc_record record; krc_item_next_record(&item, &record);)
        if (krc_select_record(out->selection, out->decoder, sink->place, &record, true, &ignored) ==
                1 &&
            krc_field_decoder_try(out->decoder, which, sink->place->topic, &record))
            return;
}

void krc_first_schemas_take(struct krc_sink *sink, const struct krc_item *item)
{
    const char *topic = sink->place->topic;
    KRC_KEY_AND_VALUE (which) {
        struct krc_writer_ids *ids =
            krc_field_decoder_writer_ids(sink->output->decoder, which, NULL);
        if (ids == NULL)
            continue;
        if (krc_writer_ids_of(ids, topic).first < 0)
            find_first_id(sink, which, *item);
        struct krc_topic_ids known = krc_writer_ids_of(ids, topic);
        sink->first_schemas[which].id = known.first;
        sink->first_schemas[which].former_id = known.former;
    }
}
