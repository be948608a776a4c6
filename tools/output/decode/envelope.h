/*
 * Reads Kafka Connect's envelopes.  With schemas.enable, its JsonConverter writes
 * {"schema":...,"payload":...}.
 */
#ifndef KRC_OUTPUT_DECODE_ENVELOPE_H
#define KRC_OUTPUT_DECODE_ENVELOPE_H

#include "base/bytes.h"
#include "output/decode/json_shape.h"
#include "output/decode/json_syntax.h"
#include "output/decode/json_tokens.h"

/*
 * Keeps the first schemas of each topic.  But the schema may vary with each payload, as an outbox
 * router's does, so later schemas are only temporary (*passing*), and just their distinct fields
 * are kept.
 */
struct krc_envelopes;

struct krc_envelopes *krc_envelopes_new(void); /* NULL: no memory */
void krc_envelopes_free(struct krc_envelopes *all);

/*
 * Opens an envelope.  Any thread may call this and the following functions.  If `in` has an
 * envelope, it is narrowed to the payload; else the shape is krc_any_json.  Free `*passing` in any
 * case if it is set: it owns a shape that is not kept.
 */
int krc_envelope_open(struct krc_envelopes *all, const char *topic, struct krc_cursor *in,
                      const struct krc_json_shape **shape, struct krc_arena **passing,
                      krc_error *error) KRC_MUST_USE;
void krc_passing_schema_free(struct krc_arena *passing);

/* Splits a temporary schema into schemas of one field each.  After an error, there are no parts. */
int krc_envelope_split(struct krc_envelopes *all, const struct krc_json_shape *passing,
                       struct krc_schema_parts *parts, krc_error *error) KRC_MUST_USE;

/* Most documents fail this test at their third byte.  `last` is as in json_syntax.h. */
static inline bool krc_may_be_envelope(const uint8_t *text, const uint8_t *last)
{
    static const char schema[] = "\"schema\"", payload[] = "\"payload\"";
    const uint8_t *name = *text == '{' ? krc_json_pass_blanks(text + 1) : last;
    if (last - name < (ptrdiff_t)sizeof payload || (name[1] != 's' && name[1] != 'p'))
        return false;
    return memcmp(name, schema, strlen(schema)) == 0 ||
           (memcmp(name, payload, strlen(payload)) == 0 &&
            krc_json_find_member(&(struct krc_cursor){.p = name, .end = last + 1},
                                 krc_bytes_of("schema")));
}

#endif
