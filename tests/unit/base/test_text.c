/*
 * Text files as editors and shells save them.
 */
#include "base/text.h"

#include "tests/support/run.h"

#define BYTES(literal) literal, sizeof(literal) - 1

static const struct {
    const char *file;
    size_t len;
    const char *want; /* NULL: refused */
} cases[] = {
    {BYTES(""), ""},
    {BYTES("a"), "a"},
    {BYTES("k\xe4se"), "k\xe4se"},
    {BYTES("\xef\xbb\xbfk\xc3\xa4"), "k\xc3\xa4"},
    {BYTES("\xff\xfe"), ""},
    {BYTES("\xff\xfek\0\xe4\0\xac\x20"), "k\xc3\xa4\xe2\x82\xac"},
    {BYTES("\xfe\xff\0k\0\xe4\x20\xac"), "k\xc3\xa4\xe2\x82\xac"},
    {BYTES("\xff\xfe\0\0k\0\0\0"), "k"},
    {BYTES("\0\0\xfe\xff\0\1\xf6\0"), "\xf0\x9f\x98\x80"},
    {BYTES("\xff\xfe\x3d\xd8\x00\xde"), "\xf0\x9f\x98\x80"},
    {BYTES("\xff\xfe\x3d\xd8k\0"), NULL}, /* half of a pair */
    {BYTES("\xff\xfeo\0k"), NULL},        /* half of a unit */
};

START_TEST(marks_and_utf16)
{
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct krc_buffer text = {0};
        krc_error error;
        ck_assert_int_eq(krc_buffer_append(&text, cases[i].file, cases[i].len, &error), KRC_OK);
        int rc = krc_text_to_utf8(&text, &error);
        const char *want = cases[i].want != NULL ? cases[i].want : cases[i].file;
        ck_assert_int_eq(rc, cases[i].want != NULL ? KRC_OK : KRC_E_INVALID);
        ck_assert_uint_eq(text.len, rc == KRC_OK ? strlen(want) : cases[i].len);
        ck_assert(text.len == 0 || memcmp(text.data, want, text.len) == 0);
        krc_buffer_free(&text);
    }
}
END_TEST

START_TEST(errors_name_their_line)
{
    struct krc_buffer text = {0};
    krc_error error;
    ck_assert_int_eq(krc_buffer_append(&text, BYTES("\xff\xfe\r\0\n\0\n\0\x3d\xd8k\0"), &error),
                     KRC_OK);
    ck_assert_int_eq(krc_text_to_utf8(&text, &error), KRC_E_INVALID);
    ck_assert_ptr_nonnull(strstr(error.message, "line 3 is not valid UTF-16LE"));
    text.len = 0;
    ck_assert_int_eq(krc_buffer_append(&text, BYTES("\ro\0k\0"), &error), KRC_OK);
    ck_assert_int_eq(krc_text_to_utf8(&text, &error), KRC_OK);
    ck_assert_int_eq(krc_text_refuse_nul(&text, &error), KRC_E_INVALID);
    ck_assert_ptr_nonnull(strstr(error.message, "line 2 contains a NUL byte"));
    krc_buffer_free(&text);
}
END_TEST

START_TEST(the_valid_beginning)
{
    ck_assert_uint_eq(krc_text_valid_length((const uint8_t *)"k\xc3\xa4s", 4), 4);
    ck_assert_uint_eq(krc_text_valid_length((const uint8_t *)"k\xe4s", 3), 1);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {marks_and_utf16, errors_name_their_line, the_valid_beginning};
    return run_tests("text", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
