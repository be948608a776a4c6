/*
 * Notices when the records that are decoded with avro:FILE name several schemas.
 *
 * Avro data has no names or types, so data of another schema may decode without an error, into the
 * wrong fields.  The file does not say which id it has, so krc assumes that it is the first one.
 */
#include <stdio.h>

#include "base/hash.h"
#include "output/decode/decoder.h"
#include "output/decode/rules.h"

enum { WARNED = -1 }; /* in place of a topic's first id */

static struct krc_decode_rule *rule_of(struct krc_field_decoder *d, enum krc_record_field which)
{
    return which == KRC_RECORD_KEY ? &d->key : &d->value;
}

bool krc_field_decoder_has_avro_file(struct krc_field_decoder *d, enum krc_record_field which,
                                     int64_t *fingerprint)
{
    if (d == NULL || rule_of(d, which)->row == NULL)
        return false;
    *fingerprint = (int64_t)rule_of(d, which)->fingerprint;
    return strcmp(rule_of(d, which)->row->name, "avro:") == 0;
}

int64_t krc_field_decoder_writer_id(const struct krc_field_decoder *d, enum krc_record_field which,
                                    const struct krc_record *record)
{
    struct krc_bytes in = which == KRC_RECORD_KEY ? record->key : record->value;
    struct krc_schema_id frame = {.id = -1};
    krc_error ignored; /* decoding reports an invalid frame */
    if (in.data == NULL)
        return -1;
    struct krc_decoding decoding = {krc_cursor(in.data, in.len), .error = &ignored};
    krc_schema_id_take(&frame, &decoding, (enum krc_framing)d->owner.config->decode_frame,
                       which == KRC_RECORD_KEY, record->headers);
    return krc_schema_id_number(&frame);
}

/* Returns whether `id` is the topic's second id.  Without memory, that may go unnoticed. */
static bool is_second_id(struct krc_field_decoder *d, enum krc_record_field which,
                         const char *topic, int64_t id)
{
    uint64_t key = (uint64_t)krc_hash(krc_bytes_of(topic)) << 1 | which;
    pthread_mutex_lock(&d->mutex);
    const int64_t *first = krc_index_number(&d->first_ids, key);
    bool is_second = first != NULL && *first != id && *first != WARNED;
    if (first == NULL || is_second)
        (void)!krc_index_put_number(&d->first_ids, key, is_second ? WARNED : id, NULL);
    pthread_mutex_unlock(&d->mutex);
    return is_second;
}

static void warn_of_second_id(struct krc_field_decoder *d, enum krc_record_field which,
                              const char *topic, const char *example)
{
    const char *name = rule_of(d, which)->name;
    char text[500];
    snprintf(text, sizeof text,
             "the %ss name more than one schema%s, but avro:FILE decodes them all with the schema "
             "in the file, so some fields may be wrong without an error; decode them as avro with "
             "a registry, or use each writer's own file for its records",
             name, example);
    d->owner.note(d->owner.arg, KRC_KIND_SCHEMA_WARNING, topic, text);
}

void krc_field_decoder_expect_id(struct krc_field_decoder *d, enum krc_record_field which,
                                 const char *topic, int64_t id)
{
    if (is_second_id(d, which, topic, id))
        warn_of_second_id(d, which, topic, "");
}

void krc_check_writer_id(const struct krc_decode_task *t)
{
    enum krc_record_field which = t->rule == &t->decoder->key ? KRC_RECORD_KEY : KRC_RECORD_VALUE;
    _Atomic(uint64_t) *last = &rule_of(t->decoder, which)->last_frame;
    int64_t id = krc_schema_id_number(&t->frame);
    uint64_t frame = (uintptr_t)t->topic * UINT64_C(0x9e3779b97f4a7c15) + (uint64_t)id;
    char name[KRC_UUID_TEXT_SIZE], example[100];
    if (id < 0 || atomic_load_explicit(last, memory_order_relaxed) == frame)
        return;
    atomic_store_explicit(last, frame, memory_order_relaxed);
    if (!is_second_id(t->decoder, which, t->topic, id))
        return;
    snprintf(example, sizeof example, " (a second one is %s, at offset %lld)",
             krc_schema_id_text(&t->frame, name), (long long)t->record->offset);
    warn_of_second_id(t->decoder, which, t->topic, example);
}
