/*
 * Avro's binary encoding; docs/reference/decoding.md shows each type.
 */
#ifndef KRC_OUTPUT_DECODE_AVRO_H
#define KRC_OUTPUT_DECODE_AVRO_H

#include "output/decode/avro_schema.h"
#include "output/decode/decoding.h"

/* Whether a union has several types beside null, so that a value needs the name of its type. */
static inline bool krc_avro_is_ambiguous(const struct krc_avro_type *type)
{
    return type->count > 2 || (type->count == 2 && type->members[0].type->kind != KRC_AVRO_NULL &&
                               type->members[1].type->kind != KRC_AVRO_NULL);
}

static inline struct krc_bytes krc_avro_name_of(const struct krc_avro_member *member)
{
    return (struct krc_bytes){(const uint8_t *)member->name, member->name_len};
}

/* Reads the head of a block of an array or a map, and returns its number of items. */
static inline uint64_t krc_avro_take_block_count(struct krc_decoding *d)
{
    int64_t count = krc_decoding_take_varlong(d);
    if (count >= 0)
        return (uint64_t)count;
    (void)krc_decoding_take_varlong(d);
    return -(uint64_t)count;
}

/* Decodes a value, which is nested in `depth` other values. */
void krc_decode_avro(struct krc_decoding *d, const struct krc_avro_type *type, int depth);

/*
 * Decodes a value of Confluent's serializers, which write a value of the type "bytes" without its
 * length.
 */
void krc_decode_confluent_avro(struct krc_decoding *d, const struct krc_avro_type *type);

/* The `describe` function of a struct krc_writer_schema, whose `self` is a struct krc_avro_type. */
void krc_describe_avro(const void *avro, struct krc_types *types, struct krc_type *type);

extern const char *const krc_avro_duration_fields[3];

#endif
