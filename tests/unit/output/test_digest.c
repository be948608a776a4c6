/*
 * The digest of a record is the CRC-32C of its fields, however long they are.
 */
#include "base/crc.h"
#include "output/record_text.h"
#include "tests/support/build.h"
#include "tests/support/run.h"

enum { LONGEST = 600 };

/* Appends a field of `len` bytes, -1 for null, and returns it. */
static struct krc_bytes add_field(struct krc_buffer *all, int len)
{
    static uint8_t bytes[LONGEST];
    build_int(all, len, 4);
    if (len < 0)
        return (struct krc_bytes){0};
    for (int i = 0; i < len; i++)
        bytes[i] = (uint8_t)(i * 37 + 1);
    build_append(all, bytes, (size_t)len);
    return (struct krc_bytes){bytes, (size_t)len};
}

START_TEST(fields_of_all_lengths)
{
    struct krc_buffer all = {0};
    uint32_t digest = 0;
    for (int len = -1; len <= LONGEST; len++) {
        struct krc_record record = {.offset = INT64_C(0x0102030405060708) + len,
                                    .timestamp_ms = len};
        build_int(&all, record.offset, 8);
        build_int(&all, record.timestamp_ms, 8);
        record.key = add_field(&all, (len + 1) % 19 - 1);
        record.value = add_field(&all, len);
        digest = krc_digest_record(digest, &record);
    }
    ck_assert_uint_eq(digest, krc_crc32c(0, all.data, all.len));
    krc_buffer_free(&all);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {fields_of_all_lengths};
    return run_tests("replay: digest", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
