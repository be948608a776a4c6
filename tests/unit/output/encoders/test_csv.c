/*
 * Fields of CSV, which krc examines and copies in blocks.
 */
#include <string.h>

#include "output/encoders/csv.h"
#include "tests/support/run.h"

enum { LEN_MAX = 70 };

static void check_field(const uint8_t *text, size_t len, bool is_quoted)
{
    struct krc_buffer out = {0};
    uint8_t wanted[2 * LEN_MAX + 2] = "\"", *end = wanted + is_quoted;
    for (size_t i = 0; i < len; i++) {
        *end++ = text[i];
        if (text[i] == '"')
            *end++ = '"';
    }
    if (is_quoted)
        *end++ = '"';
    ck_assert_int_eq(krc_csv_field(&out, (struct krc_bytes){text, len}, NULL), 0);
    ck_assert_uint_eq(out.len, (size_t)(end - wanted));
    ck_assert_mem_eq(out.data, wanted, out.len);
    krc_buffer_free(&out);
}

START_TEST(each_character_at_each_place)
{
    uint8_t text[40];
    for (int c = 0; c < 0x80; c++)
        for (size_t at = 1; at < sizeof text; at++) { /* the first could begin a formula */
            memset(text, 'a', sizeof text);
            text[at] = (uint8_t)c;
            check_field(text, sizeof text, c < ' ' || strchr("\",;", c) != NULL);
        }
    check_field((const uint8_t *)"\xc3\xa9 is not a control character", 29, false);
    check_field(text, 0, true);
}
END_TEST

START_TEST(any_density_of_quotes)
{
    uint8_t text[LEN_MAX];
    for (size_t len = 1; len <= LEN_MAX; len++)
        for (long one_in = 1; one_in < 30; one_in++) {
            for (size_t i = 0; i < len; i++)
                text[i] = random() % one_in == 0 ? '"' : (uint8_t)('a' + i % 26);
            check_field(text, len, memchr(text, '"', len) != NULL);
        }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {each_character_at_each_place, any_density_of_quotes};
    return run_tests("encoders: CSV", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
