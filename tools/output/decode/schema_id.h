/*
 * Finds out which schema a key or a value was written with: from a header, or from its first bytes.
 */
#ifndef KRC_OUTPUT_DECODE_SCHEMA_ID_H
#define KRC_OUTPUT_DECODE_SCHEMA_ID_H

#include "base/buffer.h"
#include "output/decode/decoding.h"

/* The values of decode.frame. */
enum krc_framing {
    KRC_FRAMING_CONFLUENT,
    KRC_FRAMING_PREFIX, /* as Confluent's framing, but headers are ignored */
    KRC_FRAMING_GLOBAL_8,
    KRC_FRAMING_GLOBAL_4,
    KRC_FRAMING_CONTENT_8,
    KRC_FRAMING_CONTENT_4,
};

enum krc_id_kind {
    KRC_ID_NONE,
    KRC_ID_CONFLUENT,
    KRC_ID_GUID,
    KRC_ID_GLOBAL, /* this and KRC_ID_CONTENT are Apicurio's */
    KRC_ID_CONTENT,
    /* The schema fingerprint of Avro's single-object encoding. */
    KRC_ID_FINGERPRINT,
    KRC_ID_GLUE,
};

struct krc_schema_id {
    enum krc_id_kind kind;
    /* The numeric schema id, or -1 for a kind that has no number. */
    int64_t id;
    const uint8_t *bytes;    /* 16 bytes of a GUID or of Glue's UUID, or 8 bytes of a fingerprint */
    struct krc_bytes header; /* what follows the id in Confluent's header; data NULL: no header */
    bool is_compressed;
    bool is_json; /* Apicurio's header says that the data is JSON */
    /* The record may have Apicurio's framing, although Confluent's framing is configured. */
    bool may_be_apicurio;
};

enum krc_schema_format { KRC_SCHEMA_AVRO, KRC_SCHEMA_PROTOBUF, KRC_SCHEMA_JSON };

/* What happens if a schema is not in memory. */
enum krc_schema_asking {
    /* Wait for the registry.  Its failure is final, and an unknown id is KRC_E_CORRUPT. */
    KRC_ASK_ONCE,
    /* Ask in the background, and return the errors of output/decode/lookups.h meanwhile. */
    KRC_ASK_AHEAD,
    /* Wait for the registry, whatever it has said before.  An unknown id is KRC_E_NOT_FOUND. */
    KRC_ASK_AGAIN,
    /* Return KRC_E_BUSY at once. */
    KRC_ASK_NOBODY,
};

struct krc_schema_query {
    /* The schema id from the record, in Confluent's or Apicurio's framing. */
    const struct krc_schema_id *frame;
    const char *topic;
    bool is_key;
    /* The record's timestamp. */
    int64_t timestamp_ms;
    /* The expected format, which must be the same for all keys, and the same for all values. */
    enum krc_schema_format format;
    enum krc_schema_asking asking;
};

static inline bool krc_schema_id_is_confluent(const struct krc_schema_id *frame)
{
    return frame->kind == KRC_ID_CONFLUENT || frame->kind == KRC_ID_GUID;
}

/*
 * Returns a number that tells schemas apart: the id, or a hash of the UUID.  Outputs store it.  It is
 * -1 without a frame, and for a fingerprint, which needs no such comparison.
 */
int64_t krc_schema_id_number(const struct krc_schema_id *frame);

/* Writes the id or the GUID, and returns `text`. */
const char *krc_schema_id_text(const struct krc_schema_id *frame, char text[KRC_UUID_TEXT_SIZE]);

/* Reads the schema id from the start of the data, unless a header names the schema.  An invalid
 * header is refused. */
void krc_schema_id_take(struct krc_schema_id *frame, struct krc_decoding *d,
                        enum krc_framing framing, bool is_key, struct krc_bytes headers);

/* Makes `d` read the decompressed rest of its data, which is kept in `plain`. */
void krc_schema_id_inflate(struct krc_decoding *d, struct krc_buffer *plain);

#endif
