/*
 * Bytes as text, with Java's replacement of what is not UTF-8.
 */
#include <stdio.h>

#include "base/bytes.h"
#include "internal_topics/records.h"
#include "tests/support/build.h"
#include "tests/support/run.h"

#define BAD "\xef\xbf\xbd"

/* The text is long, so that each case also crosses the end of the printer's buffer. */
START_TEST(invalid_sequences_are_replaced)
{
    static const char *const cases[][2] = {
        {"a\x7f", "a\x7f"},
        {"\xc3\xa9\xe2\x9c\x93", "\xc3\xa9\xe2\x9c\x93"},
        {"\xf0\x9f\x98\x80", "\xf0\x9f\x98\x80"},
        {"a\x80\xbf", "a" BAD BAD},
        {"\xc1\xbf\xff", BAD BAD BAD},
        {"\xc3", BAD},
        {"\xf0\x9f\x98", BAD},
        {"\xe0\x9f\x80", BAD BAD BAD},
        {"\xf4\x90", BAD BAD},
    };
    struct krc_buffer in = {0}, wanted = {0};
    for (int i = 0; i < 50000; i++) {
        const char *const *next = cases[(size_t)random() % (sizeof cases / sizeof *cases)];
        build_append(&in, next[0], strlen(next[0]));
        build_append(&wanted, next[1], strlen(next[1]));
    }
    char *printed;
    size_t len;
    FILE *out = open_memstream(&printed, &len);
    krc_text_print(out, (struct krc_bytes){0});
    krc_text_print(out, (struct krc_bytes){in.data, in.len});
    fclose(out);
    ck_assert_uint_eq(len, wanted.len);
    ck_assert_int_eq(memcmp(printed, wanted.data, len), 0);
    free(printed);
    krc_buffer_free(&in);
    krc_buffer_free(&wanted);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {invalid_sequences_are_replaced};
    return run_tests("internal topics: text", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
