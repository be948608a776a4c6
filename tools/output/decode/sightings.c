/*
 * Collects the sightings of paths.
 */
#include "output/decode/sightings.h"

/* Kafka Connect writes the schema first, and its frame has no other member than these. */
static bool is_envelope(struct krc_bytes data)
{
    static const char schema[] = "{\"schema\":", payload[] = "\"payload\":";
    return data.len > strlen(schema) && memcmp(data.data, schema, strlen(schema)) == 0 &&
           memmem(data.data, data.len, payload, strlen(payload)) != NULL;
}

void krc_sightings_add(struct krc_sightings *s, const struct krc_field_finder *finder, int path)
{
    enum krc_hit_kind kind = finder->hits[path].kind;
    uint64_t bit = KRC_PATH_BIT(path);
    if ((s->present & bit) != 0 || kind == KRC_HIT_BEHIND_NULL)
        return;
    if (kind >= KRC_HIT_NULL) {
        s->present |= bit;
        return;
    }
    if ((s->absent & bit) == 0) {
        bool is_key = finder->paths->list[path].root == KRC_PATH_KEY;
        s->has_envelope =
            s->has_envelope || is_envelope(is_key ? finder->record->key : finder->record->value);
        s->absent |= bit;
    }
    if (kind == KRC_HIT_MISSING && !s->has_readable)
        s->has_readable = true;
}

const char *krc_sightings_advice(const struct krc_sightings *s)
{
    if (s->has_envelope)
        return "in Kafka Connect's envelope, a path begins with value.payload or key.payload, "
               "unless krc reads the envelope's schema, as a replay does with --portable --decode "
               "json";
    return s->has_readable ? "check its spelling; krc read -J -c 1 shows a record"
                           : "krc cannot read the data, so check its type in --decode";
}
