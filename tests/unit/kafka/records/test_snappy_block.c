/*
 * krc's decoder of snappy blocks, compared with Google's library.
 */
#include <snappy-c.h>

#include "kafka/records/snappy_block.h"
#include "tests/support/run.h"

enum { MOST = 1 << 18 };

static uint8_t plain[MOST], packed[2 * MOST];

/* Both decoders must agree.  Buffers have their exact sizes, so that ASan sees any excess. */
static bool decodes(const void *bytes, size_t len)
{
    static char expected[MOST];
    size_t size, expected_size = MOST;
    bool is_valid = snappy_uncompress(bytes, len, expected, &expected_size) == SNAPPY_OK;
    uint8_t *in = memcpy(malloc(len), bytes, len), *out = NULL;
    struct krc_cursor block = krc_cursor(in, len);
    if (krc_snappy_block_size(&block, &size) && size <= MOST)
        out = malloc(size);
    ck_assert_int_eq(out != NULL && krc_snappy_block_decode(block, out, size), is_valid);
    ck_assert(!is_valid || (size == expected_size && memcmp(out, expected, size) == 0));
    free(in);
    free(out);
    return is_valid;
}
#define DECODES(text) decodes(text, sizeof(text) - 1)

static size_t below(size_t limit)
{
    return (size_t)random() % limit;
}

/* Compresses a mix of noise and of repetitions, near and far. */
static size_t pack(size_t len)
{
    size_t packed_len = sizeof packed;
    for (size_t at = 0; at < len;) {
        size_t distance = below(3) == 0 ? 0 : below(below(2) ? 20 : at + 1);
        for (size_t run = below(below(8) ? 24 : 400); run > 0 && at < len; run--, at++)
            plain[at] = distance == 0 || distance > at ? (uint8_t)random() : plain[at - distance];
    }
    ck_assert_int_eq(snappy_compress((char *)plain, len, (char *)packed, &packed_len), SNAPPY_OK);
    return packed_len;
}

START_TEST(blocks_of_all_sizes)
{
    for (size_t len = 0; len < MOST; len += 1 + len / 50)
        ck_assert(decodes(packed, pack(len)));
}
END_TEST

START_TEST(elements_that_the_compressor_does_not_write)
{
    ck_assert(DECODES("\2\xf8\1\0\0xy"));
    ck_assert(DECODES("\2\xfc\1\0\0\0xy"));
    ck_assert(DECODES("\5\4xy\x0b\2\0\0\0"));
}
END_TEST

START_TEST(invalid_blocks)
{
    ck_assert(!DECODES("\x80\x80\x80\x80\x10"));     /* a size of 33 bits */
    ck_assert(!DECODES("\x80\x80\x80\x80\x80\0"));   /* a size of 6 bytes */
    ck_assert(!DECODES("\2\xfc\xff\xff\xff\xffxy")); /* a literal of 4 GiB */
    ck_assert(!DECODES("\6\4xy\1\0"));               /* distance 0 */
    ck_assert(!DECODES("\6\4xy\1\3"));               /* a copy from before the start */
    ck_assert(!DECODES("\5\4xy\1\2"));               /* more than the size */
    ck_assert(!DECODES("\7\4xy\1\2"));               /* less than the size */
}
END_TEST

START_TEST(truncated_and_damaged_blocks)
{
    for (int i = 0; i < 10000; i++) {
        size_t len = pack(below(500));
        ck_assert(!decodes(packed, below(len)));
        packed[below(len)] = (uint8_t)random();
        decodes(packed, len);
    }
}
END_TEST

START_TEST(an_invalid_element_is_not_skipped)
{
    ck_assert(!DECODES("\2\4xy\xf0"));         /* a literal without its length */
    ck_assert(!DECODES("\2\4xy\0"));           /* a literal without its byte */
    ck_assert(!DECODES("\2\4xy\1\0"));         /* distance 0 */
    ck_assert(!DECODES("\2\4xy\3\0\0\0\0"));   /* the same in 4 bytes */
    ck_assert(!DECODES("\4\4xy\3\1\0\0\0\3")); /* a copy without its distance */
}
END_TEST

/* After so many copies, each stack frame that ASan hands out has a valid distance in it. */
START_TEST(a_copy_without_its_distance_does_not_use_an_earlier_one)
{
    enum { COPIES = (1 << 16) - 2 };
    uint8_t *end = mempcpy(packed, "\x80\x80\4\0x", 5); /* a size of 65536, and one literal byte */
    for (int i = 0; i <= COPIES; i++)
        end = mempcpy(end, "\3\1\0\0\0", 5);
    size_t len = (size_t)(end - packed);
    ck_assert(decodes(packed, len));
    ck_assert(!decodes(packed, len - 4));
}
END_TEST

START_TEST(a_size_has_32_bits)
{
    struct krc_cursor sizes = krc_cursor("\xff\xff\xff\xff\x0f\x80\x80\x80\x80\x10", 10);
    size_t size;
    ck_assert(krc_snappy_block_size(&sizes, &size) && size == UINT32_MAX);
    ck_assert(!krc_snappy_block_size(&sizes, &size));
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        blocks_of_all_sizes,
        elements_that_the_compressor_does_not_write,
        invalid_blocks,
        truncated_and_damaged_blocks,
        an_invalid_element_is_not_skipped,
        a_copy_without_its_distance_does_not_use_an_earlier_one,
        a_size_has_32_bits,
    };
    return run_tests("snappy_block", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
