/*
 * Reads the schema id of a key or a value.  These are the framings:
 *
 *   00, int32             Confluent's id; or Apicurio's, which may also be an int64
 *   01, 16 bytes          Confluent's GUID
 *   03, 00 or 05, UUID    AWS Glue's; after 05, the data is a zlib stream
 *   C3 01, 8 bytes        Avro's single-object encoding
 *
 * The header __value_schema_id has one of the first two, and apicurio.value.globalId or .contentId
 * an int64.  The data then has no frame.  Of several headers with one name, the last one counts.
 */
#include "output/decode/schema_id.h"

#include <stdio.h>
#include <zlib.h>

#include "base/bytes.h"

enum { CONFLUENT, CONTENT, GLOBAL, ENCODING, HEADER_COUNT };

static void find_headers(struct krc_bytes found[HEADER_COUNT], bool is_key, struct krc_bytes rest)
{
    static const char names[2][HEADER_COUNT][28] = {
        {"__value_schema_id", "apicurio.value.contentId", "apicurio.value.globalId",
         "apicurio.value.encoding"},
        {"__key_schema_id", "apicurio.key.contentId", "apicurio.key.globalId",
         "apicurio.key.encoding"}};
    for (struct krc_header header; rest.len > 0 && krc_header_next(&rest, &header);) {
        if (header.key.len == 0 || (header.key.data[0] != '_' && header.key.data[0] != 'a'))
            continue;
        for (int i = 0; i < HEADER_COUNT; i++)
            if (krc_bytes_are(header.key, names[is_key][i]))
                found[i] = header.value;
    }
}

static bool take_id(struct krc_schema_id *frame, struct krc_cursor *in, enum krc_id_kind kind,
                    size_t magic_len, size_t len)
{
    if (krc_left(in) < magic_len + len || (magic_len > 0 && in->p[0] != 0) ||
        in->p[magic_len] >= 0x80)
        return false;
    const uint8_t *bytes = krc_take(in, magic_len + len) + magic_len;
    frame->kind = kind;
    frame->id = 0;
    for (size_t i = 0; i < len; i++)
        frame->id = frame->id << 8 | bytes[i];
    return true;
}

static bool take_bytes(struct krc_schema_id *frame, struct krc_cursor *in, enum krc_id_kind kind,
                       struct krc_bytes magic, size_t len)
{
    if (krc_left(in) < magic.len + len || memcmp(in->p, magic.data, magic.len) != 0)
        return false;
    frame->kind = kind;
    frame->bytes = krc_take(in, magic.len + len) + magic.len;
    return true;
}

#define MAGIC(literal) ((struct krc_bytes){(const uint8_t *)(literal), sizeof(literal) - 1})

static bool take_confluent(struct krc_schema_id *frame, struct krc_cursor *in)
{
    return take_id(frame, in, KRC_ID_CONFLUENT, 1, 4) ||
           take_bytes(frame, in, KRC_ID_GUID, MAGIC("\1"), 16);
}

static void take_prefix(struct krc_schema_id *frame, struct krc_cursor *in)
{
    if (take_confluent(frame, in) || take_bytes(frame, in, KRC_ID_GLUE, MAGIC("\3\0"), 16) ||
        take_bytes(frame, in, KRC_ID_FINGERPRINT, MAGIC("\xc3\1"), 8))
        return;
    frame->is_compressed = take_bytes(frame, in, KRC_ID_GLUE, MAGIC("\3\5"), 16);
}

static void take_apicurio(struct krc_schema_id *frame, struct krc_decoding *d,
                          enum krc_framing framing, const struct krc_bytes found[HEADER_COUNT])
{
    bool has_content_id = found[CONTENT].data != NULL;
    struct krc_bytes header = found[has_content_id ? CONTENT : GLOBAL];
    frame->is_json = krc_bytes_are(found[ENCODING], "JSON");
    if (header.data == NULL) {
        bool is_long = framing == KRC_FRAMING_GLOBAL_8 || framing == KRC_FRAMING_CONTENT_8;
        (void)take_id(frame, &d->in,
                      framing <= KRC_FRAMING_GLOBAL_4 ? KRC_ID_GLOBAL : KRC_ID_CONTENT, 1,
                      is_long ? 8 : 4);
        return;
    }
    struct krc_cursor in = krc_cursor(header.data, header.len);
    if (header.len != 8 ||
        !take_id(frame, &in, has_content_id ? KRC_ID_CONTENT : KRC_ID_GLOBAL, 0, 8))
        krc_decoding_refuse(d, "Apicurio's header is not an id of 8 bytes");
}

void krc_schema_id_take(struct krc_schema_id *frame, struct krc_decoding *d,
                        enum krc_framing framing, bool is_key, struct krc_bytes headers)
{
    struct krc_bytes found[HEADER_COUNT] = {{0}};
    if (framing != KRC_FRAMING_PREFIX)
        find_headers(found, is_key, headers);
    if (framing >= KRC_FRAMING_GLOBAL_8) {
        take_apicurio(frame, d, framing, found);
    } else if (found[CONFLUENT].data != NULL) {
        struct krc_cursor in = krc_cursor(found[CONFLUENT].data, found[CONFLUENT].len);
        if (!take_confluent(frame, &in))
            krc_decoding_refuse(d, "the header of the schema id has neither an id nor a GUID");
        frame->header = (struct krc_bytes){in.p, krc_left(&in)};
    } else {
        take_prefix(frame, &d->in);
        frame->may_be_apicurio = found[CONTENT].data != NULL || found[GLOBAL].data != NULL ||
                                 (frame->id == 0 && krc_left(&d->in) >= 4);
    }
}

int64_t krc_schema_id_number(const struct krc_schema_id *frame)
{
    if (frame->kind != KRC_ID_GUID && frame->kind != KRC_ID_GLUE)
        return frame->id;
    uint64_t hash =
        krc_be64(frame->bytes) * UINT64_C(0x9e3779b97f4a7c15) + krc_be64(frame->bytes + 8);
    return (int64_t)((hash ^ hash >> 63) & INT64_MAX);
}

const char *krc_schema_id_text(const struct krc_schema_id *frame, char text[KRC_UUID_TEXT_SIZE])
{
    if (frame->kind == KRC_ID_GUID || frame->kind == KRC_ID_GLUE)
        krc_uuid_text(text, frame->bytes);
    else
        snprintf(text, KRC_UUID_TEXT_SIZE, "%lld", (long long)frame->id);
    return text;
}

void krc_schema_id_inflate(struct krc_decoding *d, struct krc_buffer *plain)
{
    struct krc_bytes in = krc_decoding_take_rest(d);
    size_t limit = krc_decoded_max(in.len), room = 4096;
    uLongf len;
    int status;
    do {
        room = 4 * room < limit ? 4 * room : limit;
        if ((d->rc = krc_buffer_reserve(plain, room, d->error)) < 0)
            return;
        len = room;
        status = uncompress(plain->data, &len, in.data, in.len);
    } while (status == Z_BUF_ERROR && room < limit);
    if (status == Z_MEM_ERROR)
        d->rc = krc_fail_nomem(d->error, room);
    else if (status != Z_OK)
        krc_decoding_refuse(d, "the compressed data is corrupt or too large");
    else
        d->in = krc_cursor(plain->data, len);
}
