/*
 * The validation of UTF-8 in blocks, compared with that of single characters.
 */
#include "base/utf8.h"
#include "tests/support/run.h"
#include "util/utf8_check.h"

/* The first and the last byte of each range that the rules of UTF-8 distinguish. */
static const uint8_t edges[] = {0x00, 0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf,
                                0xc0, 0xc1, 0xc2, 0xdf, 0xe0, 0xe1, 0xec, 0xed,
                                0xee, 0xef, 0xf0, 0xf1, 0xf3, 0xf4, 0xf5, 0xff};
enum { EDGES = sizeof edges };

static void check_text(const uint8_t *text, size_t len)
{
    size_t valid = 0;
    for (size_t n = 1; n > 0 && valid < len; valid += n)
        n = text[valid] < 0x80 ? 1 : krc_utf8_sequence(text + valid, len - valid);
    const struct krc_bytes bytes = {text, len};
    if (krc_utf8_prefix(bytes) != valid || krc_is_utf8_text(bytes) != (valid == len))
        ck_abort_msg("%zu of %zu bytes are valid, not %zu", valid, len, krc_utf8_prefix(bytes));
}

START_TEST(all_kinds_of_four_bytes_inside_a_block_and_across_two)
{
    for (size_t at = 14; at <= 19; at++) {
        uint8_t text[] = "\xc3\xa9 and enough other text for three blocks";
        for (int i = 0; i < EDGES * EDGES * EDGES * EDGES; i++) {
            for (int rest = i, j = 0; j < 4; j++, rest /= EDGES)
                text[at + (size_t)j] = edges[rest % EDGES];
            check_text(text, sizeof text);
        }
    }
}
END_TEST

/* Each text has an allocation of its size, so that a sanitizer sees a read outside it. */
START_TEST(a_changed_byte_at_each_place_of_each_length)
{
    static const char *const fillers[] = {"a", "\xc3\xa9", "\xe2\x9c\x93", "\xf0\x9f\x98\x80",
                                          "more than one block \xe2\x9c\x93"};
    for (size_t f = 0; f < sizeof fillers / sizeof *fillers; f++)
        for (size_t len = 1; len <= 70; len++) {
            uint8_t *text = malloc(len);
            for (size_t i = 0; i < len * EDGES; i++) {
                for (size_t at = 0; at < len; at++)
                    text[at] = (uint8_t)fillers[f][at % strlen(fillers[f])];
                check_text(text, len);
                text[i / EDGES] = edges[i % EDGES];
                check_text(text, len);
            }
            free(text);
        }
    check_text(NULL, 0);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {all_kinds_of_four_bytes_inside_a_block_and_across_two,
                                  a_changed_byte_at_each_place_of_each_length};
    return run_tests("util: UTF-8", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
