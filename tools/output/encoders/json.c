/*
 * Writes JSON lines.
 */
#include "output/encoders/json.h"

#include "output/decode/decoding.h"

#include <string.h>

#include "base/decimal.h"
#include "base/bytes.h"
#include "util/json_string.h"
#include "base/json.h"

/* ---- Into the buffer, where room was made before: each returns the end of what it wrote ----- */

static uint8_t *put(uint8_t *out, const void *data, size_t len)
{
    memcpy(out, data, len);
    return out + len;
}

#define PUT(out, literal) put(out, literal, sizeof(literal) - 1)

enum { NUMBER_MAX = 20 };

int krc_json_number(struct krc_buffer *buffer, int64_t number, krc_error *error)
{
    KRC_TRY(krc_buffer_reserve(buffer, buffer->len + NUMBER_MAX, error));
    buffer->len = (size_t)(krc_put_decimal(buffer->data + buffer->len, number) - buffer->data);
    return KRC_OK;
}

int krc_json_string(struct krc_buffer *out, struct krc_bytes text, krc_error *error)
{
    int rc = krc_json_quote(out, text, error);
    if (rc == 0)
        return krc_fail(error, KRC_E_INVALID, "a name is not valid UTF-8");
    return rc < 0 ? rc : KRC_OK;
}

/* The name of a member, with what precedes it: `,"key":…`, or `,"keyBase64":…`. */
struct name {
    const char *plain, *base64, *error, *schema_id, *schema_guid;
};

#define NAME(before, member)                                                               \
    ((struct name){                                                                        \
        before "\"" member "\":", before "\"" member "Base64\":", ",\"" member "Error\":", \
        ",\"" member "SchemaId\":", ",\"" member "SchemaGuid\":"})

/* 1: the member has its other name.  Inline, so that the names are copied as constants. */
__attribute__((always_inline)) static inline int append_member(struct krc_buffer *out,
                                                               struct name name,
                                                               struct krc_bytes bytes, bool base64,
                                                               krc_error *error)
{
    size_t before = out->len;
    KRC_TRY(krc_buffer_append(out, name.plain, strlen(name.plain), error));
    if (bytes.data == NULL)
        return krc_buffer_append(out, "null", 4, error);
    if (base64)
        return krc_json_base64(out, bytes, error);
    int rc = krc_json_quote(out, bytes, error);
    if (rc != 0)
        return rc < 0 ? rc : KRC_OK;
    out->len = before;
    KRC_TRY(krc_buffer_append(out, name.base64, strlen(name.base64), error));
    KRC_TRY(krc_json_base64(out, bytes, error));
    return 1;
}

/* ---- Lines --------------------------------------------------------------------------------- */

int krc_json_headers(struct krc_buffer *out, const struct krc_record *record, bool base64,
                     krc_error *error)
{
    struct krc_bytes rest = record->headers;
    struct krc_header header;
    KRC_TRY(krc_buffer_append(out, "[", 1, error));
    for (bool first = true; krc_header_next(&rest, &header); first = false) {
        struct name key = first ? NAME("{", "key") : NAME(",{", "key");
        KRC_TRY(append_member(out, key, header.key, base64, error));
        KRC_TRY(append_member(out, NAME(",", "value"), header.value, base64, error));
        KRC_TRY(krc_buffer_append(out, "}", 1, error));
    }
    return krc_buffer_append(out, "]", 1, error);
}

int krc_json_prefix(struct krc_buffer *prefix, const char *topic, int32_t partition,
                    krc_error *error)
{
    enum { NAMES = 32 };
    prefix->len = 0;
    KRC_TRY(krc_buffer_append(prefix, "{\"topic\":", 9, error));
    KRC_TRY(krc_json_string(prefix, krc_bytes_of(topic), error));
    KRC_TRY(krc_buffer_reserve(prefix, prefix->len + NAMES + NUMBER_MAX, error));
    uint8_t *out = PUT(prefix->data + prefix->len, ",\"partition\":");
    out = krc_put_decimal(out, partition);
    out = PUT(out, ",\"offset\":");
    prefix->len = (size_t)(out - prefix->data);
    return KRC_OK;
}

/* The part of the line before the key. */
__attribute__((always_inline)) static inline int
append_numbers(struct krc_buffer *line, const struct krc_buffer *prefix,
               const struct krc_record *record, enum krc_timestamp_type type, krc_error *error)
{
    enum { NAMES = 80 };
    KRC_TRY(krc_buffer_reserve(line, line->len + prefix->len + NAMES + 3 * NUMBER_MAX, error));
    uint8_t *out = put(line->data + line->len, prefix->data, prefix->len);
    out = krc_put_decimal(out, record->offset);
    out = PUT(out, ",\"timestamp\":");
    out = krc_put_decimal(out, record->timestamp_ms);
    out = PUT(out, ",\"timestampType\":\"");
    const char *name = krc_timestamp_type_name(type);
    out = type == KRC_CREATE_TIME ? PUT(out, "CreateTime") : put(out, name, strlen(name));
    out = PUT(out, "\",\"leaderEpoch\":");
    out = record->leader_epoch < 0 ? PUT(out, "null") : krc_put_decimal(out, record->leader_epoch);
    line->len = (size_t)(out - line->data);
    return KRC_OK;
}

/* With KRC_JSON_VALUES, a value that is JSON stays as it is.  Returns as append_member. */
__attribute__((always_inline)) static inline int append_value(struct krc_buffer *line,
                                                              struct krc_bytes value,
                                                              enum krc_json_encoding encoding,
                                                              krc_error *error)
{
    if (encoding == KRC_JSON_VALUES) {
        size_t before = line->len;
        KRC_TRY(krc_buffer_append(line, ",\"valueJson\":", 13, error));
        int rc = krc_json_copy(line, value, error);
        if (rc != 0)
            return rc < 0 ? rc : KRC_OK;
        line->len = before;
    }
    return append_member(line, NAME(",", "value"), value, encoding == KRC_JSON_BASE64, error);
}

__attribute__((always_inline)) static inline int
append_end(struct krc_buffer *out, const struct krc_record *record, bool base64, krc_error *error)
{
    if (record->header_count == 0)
        return krc_buffer_append(out, ",\"headers\":[]}\n", 15, error);
    KRC_TRY(krc_buffer_append(out, ",\"headers\":", 11, error));
    KRC_TRY(krc_json_headers(out, record, base64, error));
    return krc_buffer_append(out, "}\n", 2, error);
}

__attribute__((always_inline)) static inline int
append_decoded(struct krc_buffer *out, struct name name, const struct krc_decoded_field *field,
               krc_error *error)
{
    struct krc_bytes text = {field->text.data, field->text.len};
    if (field->outcome == KRC_DECODED) {
        KRC_TRY(krc_buffer_append(out, name.plain, strlen(name.plain), error));
        KRC_TRY(krc_buffer_append(out, text.data, text.len, error));
    } else {
        KRC_TRY(append_member(
            out, (struct name){.plain = field->plain.data != NULL ? name.base64 : name.plain},
            field->plain, true, error));
        KRC_TRY(krc_buffer_append(out, name.error, strlen(name.error), error));
        KRC_TRY(krc_json_string(out, text, error));
    }
    if (field->schema_guid != NULL) {
        char guid[KRC_UUID_TEXT_SIZE];
        krc_uuid_text(guid, field->schema_guid);
        KRC_TRY(krc_buffer_append(out, name.schema_guid, strlen(name.schema_guid), error));
        return krc_json_string(out, krc_bytes_of(guid), error);
    }
    if (field->schema_id < 0)
        return KRC_OK;
    KRC_TRY(krc_buffer_append(out, name.schema_id, strlen(name.schema_id), error));
    return krc_json_number(out, field->schema_id, error);
}

int krc_json_line(struct krc_buffer *out, const struct krc_buffer *prefix,
                  const struct krc_record *record, const struct krc_decoded *decoded,
                  enum krc_timestamp_type type, enum krc_json_encoding encoding, krc_error *error)
{
    bool base64 = encoding == KRC_JSON_BASE64;
    KRC_TRY(append_numbers(out, prefix, record, type, error));
    int key = decoded != NULL && decoded->key.outcome != KRC_NOT_DECODED
                  ? append_decoded(out, NAME(",", "key"), &decoded->key, error)
                  : append_member(out, NAME(",", "key"), record->key, base64, error);
    KRC_TRY(key);
    int value = decoded != NULL && decoded->value.outcome != KRC_NOT_DECODED
                    ? append_decoded(out, NAME(",", "value"), &decoded->value, error)
                    : append_value(out, record->value, encoding, error);
    KRC_TRY(value);
    KRC_TRY(append_end(out, record, base64, error));
    return key * KRC_JSON_KEY_BASE64 + value * KRC_JSON_VALUE_BASE64;
}
