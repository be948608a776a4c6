/*
 * Valid and invalid batch headers of all formats.
 */
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "tests/support/build.h"
#include "tests/support/run.h"

static struct krc_batch_header parse(const struct krc_buffer *bytes)
{
    struct krc_batch_header header;
    krc_error error;
    int rc = krc_batch_parse(bytes->data, bytes->len, &header, &error);
    ck_assert_msg(rc == 1, "%d: %s", rc, rc < 0 ? error.message : "too few bytes");
    return header;
}

/* Parses an invalid header: the error must have `code`, and a message with `text`. */
static void refuse(const uint8_t *bytes, size_t len, int code, const char *text)
{
    struct krc_batch_header header;
    krc_error error;
    ck_assert_int_eq(krc_batch_parse(bytes, len, &header, &error), code);
    ck_assert_int_lt(header.last_offset, INT64_MAX);
    ck_assert_int_eq(header.last_offset < 0, strstr(text, "base offset") != NULL);
    ck_assert_int_eq(header.size == 0, strstr(text, "length field") != NULL);
    ck_assert_msg(strstr(error.message, text) != NULL, "%s", error.message);
}

START_TEST(every_field_of_a_header)
{
    struct krc_buffer b = {0};
    build_plain_batch(&b,
                      &(struct build_batch){.base_offset = 0x123456789a,
                                            .last_delta = 7,
                                            .leader_epoch = 11,
                                            .log_append_time = true,
                                            .transactional = true,
                                            .delete_horizon = true,
                                            .base_timestamp = 1000,
                                            .max_timestamp = 2000,
                                            .producer_id = 0x1122334455667788,
                                            .producer_epoch = 13,
                                            .base_sequence = 17},
                      3);
    struct krc_batch_header h = parse(&b);
    ck_assert_int_eq(h.base_offset, 0x123456789a);
    ck_assert_int_eq(h.last_offset, 0x123456789a + 7);
    ck_assert_int_eq(h.size, b.len);
    ck_assert_int_eq(h.magic, 2);
    ck_assert_int_eq(h.codec, KRC_NONE);
    ck_assert_int_eq(h.timestamp_type, KRC_LOG_APPEND_TIME);
    ck_assert(h.transactional && !h.control && h.has_delete_horizon);
    ck_assert_int_eq(h.leader_epoch, 11);
    ck_assert_int_eq(h.base_timestamp, 1000);
    ck_assert_int_eq(h.max_timestamp, 2000);
    ck_assert_int_eq(h.producer_id, 0x1122334455667788);
    ck_assert_int_eq(h.producer_epoch, 13);
    ck_assert_int_eq(h.base_sequence, 17);
    ck_assert_int_eq(h.count, 3);
    ck_assert_int_eq(krc_batch_check_crc(b.data, &h, NULL), KRC_OK);
    krc_buffer_free(&b);
}
END_TEST

START_TEST(an_emptied_batch_keeps_its_offsets)
{
    struct krc_buffer b = {0};
    build_batch(
        &b, &(struct build_batch){
                .base_offset = 37, .last_delta = 17, .base_timestamp = -1, .max_timestamp = -1});
    ck_assert_uint_eq(b.len, 61);
    struct krc_batch_header h = parse(&b);
    ck_assert_int_eq(h.last_offset + 1, 55);
    ck_assert_int_eq(h.count, 0);
    ck_assert_int_eq(krc_batch_check_crc(b.data, &h, NULL), KRC_OK);
    krc_buffer_free(&b);
}
END_TEST

START_TEST(incomplete_headers)
{
    struct krc_buffer b = {0};
    build_plain_batch(&b, &(struct build_batch){.base_offset = 5}, 1);
    struct krc_batch_header h;
    for (size_t len = 0; len < KRC_BATCH_HEADER_V2; len++) {
        uint8_t *exact = malloc(len + 1); /* so that a sanitizer notices reads after the end */
        memcpy(exact, b.data, len);
        ck_assert_int_eq(krc_batch_parse(exact, len, &h, NULL), 0);
        ck_assert_int_eq(h.size, len < 12 ? 0 : b.len);
        ck_assert_int_eq(h.base_offset, len < 8 ? -1 : 5);
        ck_assert_int_eq(h.magic, len < 17 ? 0 : 2);
        free(exact);
    }
    ck_assert_int_eq(krc_batch_parse(b.data, KRC_BATCH_LOOK, &h, NULL), 1);
    krc_buffer_free(&b);
}
END_TEST

START_TEST(invalid_headers_of_magic_2)
{
    static const struct {
        int at;
        uint8_t bytes[8];
        int len;
        int code;
        const char *text;
    } cases[] = {
        {8, {0xff, 0xff, 0xff, 0xff}, 4, KRC_E_CORRUPT, "invalid length field -1"},
        {8, {0, 0, 0, 9}, 4, KRC_E_CORRUPT, "invalid length field 9"},
        {8, {0, 0, 0, 48}, 4, KRC_E_CORRUPT, "invalid length field 48"},
        {8, {0x7f, 0xff, 0xff, 0xff}, 4, KRC_E_CORRUPT, "invalid length field 2147483647"},
        {8, {0, 0, 0, 49}, 4, KRC_E_CORRUPT, "record count 2 does not match 0 bytes"},
        {16, {3}, 1, KRC_E_UNSUPPORTED, "message format 3 (magic byte) is newer"},
        {16, {0xff}, 1, KRC_E_CORRUPT, "invalid magic byte -1"},
        {21, {0, 5}, 2, KRC_E_CORRUPT, "unknown compression codec 5"},
        {21, {0, 6}, 2, KRC_E_CORRUPT, "unknown compression codec 6"},
        {21, {0, 7}, 2, KRC_E_CORRUPT, "unknown compression codec 7"},
        {23, {0xff, 0xff, 0xff, 0xff}, 4, KRC_E_CORRUPT, "invalid last offset delta -1"},
        {57, {0xff, 0xff, 0xff, 0xff}, 4, KRC_E_CORRUPT, "record count -1 does not match its"},
        {57, {0, 0, 0, 3}, 4, KRC_E_CORRUPT, "record count 3 does not match its offsets"},
        {57, {0, 0, 0, 0}, 4, KRC_E_CORRUPT, "record count 0 does not match"},
        {0, {0x80}, 1, KRC_E_CORRUPT, "invalid base offset"},
        {0, {0x7f, 255, 255, 255, 255, 255, 255, 255}, 8, KRC_E_CORRUPT, "invalid base offset"},
        {0,
         {0x7f, 255, 255, 255, 255, 255, 255, 254},
         8,
         KRC_E_CORRUPT,
         "invalid last offset delta"},
    };
    struct krc_buffer b = {0};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        b.len = 0;
        build_plain_batch(&b, &(struct build_batch){.base_offset = 10}, 2);
        memcpy(b.data + cases[i].at, cases[i].bytes, (size_t)cases[i].len);
        refuse(b.data, b.len, cases[i].code, cases[i].text);
    }
    krc_buffer_free(&b);
}
END_TEST

START_TEST(a_large_count_without_payload)
{
    struct krc_buffer b = {0};
    build_batch_of(&b, &(struct build_batch){.last_delta = INT32_MAX - 1, .count = INT32_MAX},
                   (struct krc_bytes){0});
    refuse(b.data, b.len, KRC_E_CORRUPT, "record count 2147483647 does not match 0 bytes");
    krc_buffer_free(&b);
}
END_TEST

START_TEST(errors_have_the_batchs_offsets)
{
    struct krc_buffer b = {0};
    build_plain_batch(&b, &(struct build_batch){.base_offset = 10}, 2);
    krc_put_be32(b.data + 57, 99);
    struct krc_batch_header h;
    krc_error error;
    ck_assert_int_eq(krc_batch_parse(b.data, b.len, &h, &error), KRC_E_CORRUPT);
    ck_assert_str_eq(error.message, "batch of offsets 10 to 11: "
                                    "record count 99 does not match its offsets");
    ck_assert_int_eq(error.offset, 10);
    ck_assert(error.partition == -1 && error.file_position == -1);
    ck_assert_int_eq(h.size, b.len); /* enough to skip the batch */
    ck_assert_int_eq(h.last_offset, 11);
    krc_buffer_free(&b);
}
END_TEST

START_TEST(wrong_checksum)
{
    struct krc_buffer b = {0};
    build_plain_batch(&b, &(struct build_batch){.base_offset = 40}, 3);
    uint32_t right = krc_be32(b.data + 17);
    memcpy(b.data + 17, "\xde\xad\xbe\xef", 4);
    struct krc_batch_header h = parse(&b);
    krc_error error;
    ck_assert_int_eq(krc_batch_check_crc(b.data, &h, &error), KRC_E_CORRUPT);
    char wanted[200];
    snprintf(wanted, sizeof wanted,
             "batch of offsets 40 to 42: damaged: the stored checksum is 0xdeadbeef, the computed "
             "one 0x%08x",
             right);
    ck_assert_str_eq(error.message, wanted);
    ck_assert_int_eq(error.offset, 40);
    krc_buffer_free(&b);
}
END_TEST

START_TEST(garbage_in_a_compressed_batch_is_not_noticed)
{
    struct krc_buffer b = {0};
    build_batch_of(&b,
                   &(struct build_batch){.codec = KRC_GZIP,
                                         .transactional = true,
                                         .producer_id = 1,
                                         .last_delta = 9,
                                         .count = 10},
                   build_text("garbage"));
    struct krc_batch_header h = parse(&b);
    ck_assert_int_eq(h.codec, KRC_GZIP);
    ck_assert_int_eq(krc_batch_check_crc(b.data, &h, NULL), KRC_OK);
    krc_buffer_free(&b);
}
END_TEST

static int control_type(const struct krc_buffer *b, krc_error *error)
{
    struct krc_batch_header h = parse(b);
    int type = 77;
    int rc = krc_batch_control_type(b->data, &h, &type, error);
    return rc < 0 ? rc : type;
}

/* A control batch whose only record has this key. */
static void control_batch(struct krc_buffer *b, const uint8_t *key, size_t len, int codec)
{
    struct build_record record = {.key = {key, len}, .value = build_text("")};
    b->len = 0;
    build_batch(b, &(struct build_batch){.control = true,
                                         .transactional = true,
                                         .codec = codec,
                                         .base_offset = 3,
                                         .producer_id = 1,
                                         .records = &record,
                                         .count = 1});
}

START_TEST(types_of_control_batches)
{
    struct krc_buffer b = {0};
    krc_error error;
    build_marker(&b, 9, 1, 0, KRC_CONTROL_ABORT);
    ck_assert_int_eq(control_type(&b, &error), KRC_CONTROL_ABORT);
    b.len = 0;
    build_marker(&b, 9, 1, 0, KRC_CONTROL_COMMIT);
    ck_assert_int_eq(control_type(&b, &error), KRC_CONTROL_COMMIT);
    control_batch(&b, (const uint8_t[]){0, 9, 0, 1, 5, 5}, 6, KRC_NONE); /* a longer key of a newer
                                                                            version */
    ck_assert_int_eq(control_type(&b, &error), KRC_CONTROL_COMMIT);
    control_batch(&b, (const uint8_t[]){0, 0, 0, 2}, 4, KRC_NONE);
    ck_assert_int_eq(control_type(&b, &error), 2);
    control_batch(&b, (const uint8_t[]){0, 0, 0xff, 0xff}, 4, KRC_NONE); /* must not be confused
                                                                            with KRC_CONTROL_NONE */
    ck_assert_int_eq(control_type(&b, &error), 0xffff);
    b.len = 0;
    build_batch(&b, &(struct build_batch){.control = true, .last_delta = 2, .producer_id = 1});
    ck_assert_int_eq(control_type(&b, &error), KRC_CONTROL_NONE);
    b.len = 0;
    build_batch_of(&b, &(struct build_batch){.control = true, .count = 1},
                   (struct krc_bytes){(const uint8_t *)"\x10\0\0\0\x08\0\0\0\1", 9});
    ck_assert_int_eq(control_type(&b, &error), KRC_CONTROL_COMMIT); /* only the key is read */
    krc_buffer_free(&b);
}
END_TEST

START_TEST(invalid_control_batches)
{
    struct krc_buffer b = {0};
    krc_error error;
    control_batch(&b, (const uint8_t[]){0, 0, 0}, 3, KRC_NONE);
    ck_assert_int_eq(control_type(&b, &error), KRC_E_CORRUPT);
    ck_assert_str_eq(error.message, "batch of offsets 3 to 3: "
                                    "the key of its control record is too short for a type");
    control_batch(&b, (const uint8_t[]){0x80, 0, 0, 1}, 4, KRC_NONE);
    ck_assert_int_eq(control_type(&b, &error), KRC_E_CORRUPT);
    ck_assert_ptr_nonnull(
        strstr(error.message, "the key of its control record has the invalid version -32768"));
    control_batch(&b, (const uint8_t[]){0, 0, 0, 1}, 4, KRC_GZIP);
    ck_assert_int_eq(control_type(&b, &error), KRC_E_CORRUPT);
    ck_assert_ptr_nonnull(strstr(error.message, "compressed control batch"));
    b.len = 0;
    build_batch_of(&b, &(struct build_batch){.control = true, .count = 1},
                   (struct krc_bytes){(const uint8_t *)"\x0c\x00\x00\x00\x08\x00", 6});
    ck_assert_int_eq(control_type(&b, &error), KRC_E_CORRUPT); /* the batch ends inside the key */
    ck_assert_ptr_nonnull(strstr(error.message, "too short for a type"));
    krc_buffer_free(&b);
}
END_TEST

START_TEST(messages_of_magic_0_and_1)
{
    struct krc_buffer b = {0};
    build_message(&b, 0, 5, 0, 8, build_text("k"), build_text("v")); /* bit 3 has no meaning in
                                                                        magic 0 */
    struct krc_batch_header h = parse(&b);
    ck_assert_int_eq(h.last_offset, 5);
    ck_assert_int_eq(h.timestamp_type, KRC_NO_TIMESTAMP);
    ck_assert_int_eq(h.max_timestamp, -1);
    ck_assert_int_eq(h.count, 1);
    ck_assert_int_eq(h.leader_epoch, -1);
    ck_assert_int_eq(h.producer_id, -1);
    ck_assert(h.producer_epoch == -1 && h.base_sequence == -1 && h.base_timestamp == -1);
    ck_assert_int_eq(krc_batch_check_crc(b.data, &h, NULL), KRC_OK);
    b.len = 0;
    build_message(&b, 1, 6, 1234, KRC_GZIP | 8, (struct krc_bytes){0}, build_text("v"));
    h = parse(&b);
    ck_assert_int_eq(h.timestamp_type, KRC_LOG_APPEND_TIME);
    ck_assert_int_eq(h.max_timestamp, 1234);
    ck_assert_int_eq(h.count, -1);
    ck_assert_int_eq(krc_batch_check_crc(b.data, &h, NULL), KRC_OK);
    b.data[12] ^= 1;
    h = parse(&b);
    ck_assert_int_eq(krc_batch_check_crc(b.data, &h, NULL), KRC_E_CORRUPT);
    krc_buffer_free(&b);
}
END_TEST

START_TEST(invalid_messages_of_magic_0_and_1)
{
    struct krc_buffer b = {0};
    for (int magic = 0; magic <= 1; magic++) {
        b.len = 0;
        build_message(&b, magic, 5, 0, KRC_ZSTD, build_text(""), build_text(""));
        refuse(b.data, b.len, KRC_E_CORRUPT, "does not support zstd");
        b.data[17] = 5;
        refuse(b.data, b.len, KRC_E_CORRUPT, "unknown compression codec 5");
        b.data[11] -= 1; /* one byte less than the smallest */
        refuse(b.data, b.len, KRC_E_CORRUPT, magic == 0 ? "length field 13" : "length field 21");
        b.data[11] += 1;
        struct krc_batch_header h;
        ck_assert_int_eq(krc_batch_parse(b.data, magic == 0 ? 17 : 25, &h, NULL), 0);
        ck_assert_int_eq(h.size, b.len);
    }
    krc_buffer_free(&b);
}
END_TEST

static void refuse_07(struct krc_buffer *b, int64_t offset, const char *text)
{
    struct krc_batch_header h;
    krc_error error;
    ck_assert_int_eq(krc_batch_parse_07(b->data, b->len, offset, &h, &error), KRC_E_CORRUPT);
    ck_assert_msg(strstr(error.message, text) != NULL, "%s", error.message);
}

START_TEST(messages_of_kafka_07)
{
    /* magic 0, with the well-known CRC-32 of "123456789" */
    static const uint8_t plain[] = {0,   0,   0,   14,  0,   0xcb, 0xf4, 0x39, 0x26,
                                    '1', '2', '3', '4', '5', '6',  '7',  '8',  '9'};
    struct krc_batch_header h;
    krc_error error;
    ck_assert_int_eq(krc_batch_parse_07(plain, sizeof plain, 1000, &h, &error), 1);
    ck_assert_int_eq(h.size, sizeof plain);
    ck_assert_int_eq(h.base_offset, 1000);
    ck_assert_int_eq(h.last_offset, 1017);
    ck_assert_int_eq(h.count, 1);
    ck_assert_int_eq(krc_batch_check_crc(plain, &h, &error), KRC_OK);
    for (size_t len = 0; len < 9; len++)
        ck_assert_int_eq(krc_batch_parse_07(plain, len, 0, &h, &error), 0);

    struct krc_buffer b = {0};
    build_message_07(&b, KRC_GZIP, build_text("x"));
    ck_assert_int_eq(krc_batch_parse_07(b.data, b.len, 0, &h, &error), 1);
    ck_assert_int_eq(h.codec, KRC_GZIP);
    ck_assert_int_eq(h.count, -1);
    ck_assert_int_eq(krc_batch_check_crc(b.data, &h, &error), KRC_OK);
    refuse_07(&b, -1, "invalid offset");
    refuse_07(&b, INT64_MAX, "invalid offset");
    b.data[5] = 3;
    refuse_07(&b, 0, "compression codec 3 does not exist in Kafka 0.7");
    b.data[4] = 2;
    refuse_07(&b, 0, "magic byte 2 does not exist in Kafka 0.7; check the log format");
    b.data[4] = 1;
    krc_put_be32(b.data, 5); /* no room for attributes */
    refuse_07(&b, 0, "invalid length field 5");
    krc_put_be32(b.data, 4);
    refuse_07(&b, 0, "invalid length field 4");
    krc_buffer_free(&b);
}
END_TEST

START_TEST(the_limits_of_a_header)
{
    struct krc_buffer b = {0};
    struct krc_batch_header h;
    build_plain_batch(&b, &(struct build_batch){.base_offset = INT64_MAX - 2}, 2);
    krc_put_be32(b.data + 8, INT32_MAX - 12);
    ck_assert_int_eq(parse(&b).last_offset, INT64_MAX - 1);
    ck_assert_int_eq(parse(&b).size, INT32_MAX);
    krc_put_be32(b.data + 8, INT32_MAX - 11);
    refuse(b.data, 12, KRC_E_CORRUPT, "invalid length field");
    krc_put_be32(b.data + 8, 13);
    refuse(b.data, 12, KRC_E_CORRUPT, "invalid length field");
    for (int magic = 0; magic <= 1; magic++) {
        b.len = 0;
        build_message(&b, magic, 5, 0, 0, build_text(""), build_text(""));
        ck_assert_int_eq(krc_batch_parse(b.data, magic == 0 ? 18 : 26, &h, NULL), 1);
    }
    krc_buffer_free(&b);
}
END_TEST

START_TEST(the_limits_of_a_header_of_kafka_07)
{
    static const struct {
        uint32_t length;
        uint8_t magic;
        size_t known;
        int rc;
    } cases[] = {
        {4, 0, 3, 0},
        {4, 0, 4, KRC_E_CORRUPT},
        {5, 2, 4, 0},
        {5, 2, 5, KRC_E_CORRUPT},
        {5, 0, 9, 1},
        {INT32_MAX - 4, 1, 10, 1},
        {INT32_MAX - 3, 1, 4, KRC_E_CORRUPT},
    };
    struct krc_batch_header h;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        uint8_t bytes[10] = {[4] = cases[i].magic, KRC_SNAPPY};
        krc_put_be32(bytes, cases[i].length);
        int rc = krc_batch_parse_07(bytes, cases[i].known, INT64_MAX - INT32_MAX, &h, NULL);
        ck_assert_msg(rc == cases[i].rc, "case %zu: %d", i, rc);
    }
}
END_TEST

START_TEST(traces_of_compaction)
{
    struct krc_buffer b = {0};
    build_plain_batch(&b, &(struct build_batch){.base_offset = 7, .codec = KRC_GZIP}, 3);
    struct krc_batch_header h = parse(&b);
    ck_assert(!h.transactional && !krc_batch_shows_compaction(&h));
    h.count--;
    ck_assert(krc_batch_shows_compaction(&h));
    h.magic = 1; /* a wrapper's count is unknown */
    ck_assert(!krc_batch_shows_compaction(&h));
    h = parse(&b);
    h.has_delete_horizon = true;
    ck_assert(krc_batch_shows_compaction(&h));
    krc_buffer_free(&b);
}
END_TEST

/* A batch that is cut off after its header takes the slow way. */
START_TEST(an_outline_agrees_with_the_parser_on_every_changed_byte)
{
    struct krc_buffer b = {0};
    int accepted = 0;
    build_plain_batch(&b, &(struct build_batch){.base_offset = 7}, 3);
    for (int change = 0; change < KRC_BATCH_HEADER_V2 << 8; change++) {
        struct krc_batch_header h;
        b.data[change >> 8] ^= (uint8_t)change;
        struct krc_batch_outline outline = krc_batch_outline(b.data, b.len);
        int rc = krc_batch_parse(b.data, KRC_BATCH_HEADER_V2, &h, NULL);
        b.data[change >> 8] ^= (uint8_t)change;
        if (outline.size == 0)
            continue;
        accepted++;
        ck_assert(rc == 1 && h.magic == 2 && outline.size == (size_t)h.size &&
                  outline.size <= b.len && outline.last_offset == h.last_offset &&
                  outline.control == h.control);
    }
    ck_assert_int_gt(accepted, 10000);
    krc_buffer_free(&b);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        every_field_of_a_header,
        an_emptied_batch_keeps_its_offsets,
        incomplete_headers,
        invalid_headers_of_magic_2,
        a_large_count_without_payload,
        errors_have_the_batchs_offsets,
        wrong_checksum,
        garbage_in_a_compressed_batch_is_not_noticed,
        types_of_control_batches,
        invalid_control_batches,
        messages_of_magic_0_and_1,
        invalid_messages_of_magic_0_and_1,
        messages_of_kafka_07,
        the_limits_of_a_header,
        the_limits_of_a_header_of_kafka_07,
        traces_of_compaction,
        an_outline_agrees_with_the_parser_on_every_changed_byte,
    };
    return run_tests("records: batch", tests, sizeof tests / sizeof tests[0], NULL, NULL);
}
