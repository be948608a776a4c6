/*
 * Trees of JSON documents: examples of RFC 8259, what people write by hand, and malformed ones.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/json.h"
#include "tests/support/run.h"

static struct krc_json *root;
static krc_error error;

static void teardown(void)
{
    krc_json_free(root);
    root = NULL;
}

static int parse(const char *text)
{
    teardown();
    return krc_json_parse(&root, krc_bytes_of(text), &error);
}

static const char *text_of_a(const char *text)
{
    ck_assert_msg(parse(text) == KRC_OK, "%s: %s", text, error.message);
    return krc_json_text_of(root, "a");
}

START_TEST(a_tree_has_values_and_their_places)
{
    ck_assert_int_eq(parse("{\n \"Image\": {\"Title\": \"Inside\"},\r\n"
                           " \"IDs\": [116, true, false, null, []],\n \"Title\" : \"Outside\"\n}"),
                     KRC_OK);
    ck_assert_uint_eq(root->count, 3);
    ck_assert_str_eq(krc_json_text_of(root, "Title"), "Outside");
    const struct krc_json *item = krc_json_items(krc_json_member(root, "IDs"));
    ck_assert_uint_eq(item->line, 3);
    ck_assert_uint_eq(item->column, 10);
    static const enum krc_json_type types[] = {KRC_JSON_NUMBER, KRC_JSON_TRUE, KRC_JSON_FALSE,
                                               KRC_JSON_NULL, KRC_JSON_ARRAY};
    for (size_t i = 0; i < sizeof types / sizeof *types; i++, item = item->next)
        ck_assert(krc_json_is(item, types[i]) && krc_json_text(item) == NULL);
    ck_assert_ptr_null(item);
    ck_assert_ptr_null(krc_json_items(root));
    ck_assert_ptr_null(krc_json_member(krc_json_member(root, "IDs"), "Title"));
}
END_TEST

START_TEST(strings_are_unescaped)
{
    static const char *const cases[][2] = {
        {"{\"a\":\"\"}", ""},
        {"{\"a\":-1.5e3,\"a\":\"second\"}", NULL},
        {"{\"a\":\"first\",\"a\":\"second\"}", "first"},
        {"{\"b\":{\"a\":\"x\"},\"a \":\"x\"}", NULL},
        {"{\"\\u0061\":\"\\\"\\\\\\/\\b\\f\\n\\r\\t\"}", "\"\\/\b\f\n\r\t"},
        {"{\"a\":\"\\u0041\\u00e9\\u20AC\\ud83d\\ude00\"}", "A\u00e9\u20ac\U0001f600"},
        {"{\"a\":\"\\ud83d\\u0041\"}", "\xed\xa0\xbd\x41"},
        {"{\"a\":\"x\\u0000y\"}", NULL},
        {"{\"a\\u0000\":\"x\",\"a\":\"y\"}", "y"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        ck_assert_pstr_eq(text_of_a(cases[i][0]), cases[i][1]);
}
END_TEST

/* Java's Avro parser takes comments, and SQLite, which read krc's offset files, JSON5. */
START_TEST(a_document_may_be_written_by_hand)
{
    static const char *const cases[][2] = {
        {"\xef\xbb\xbf{\"a\":\"x\"}", "x"},
        {"// one\n/* two\n*/{\"a\"/***/:\"//\"} // three", "//"},
        {"{\"b\":[1,],\"a\":\"x\",}", "x"},
        {"{'a':'\"it\\'s\"'}", "\"it's\""},
        {"{a:\"x\"}", "x"},
        {"{\"a\":\"\xe4\"}", "\xe4"},
    };
    struct krc_buffer out = {0};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        ck_assert_pstr_eq(text_of_a(cases[i][0]), cases[i][1]);
        ck_assert_int_eq(krc_json_copy(&out, krc_bytes_of(cases[i][0]), &error), 0);
    }
    krc_buffer_free(&out);
}
END_TEST

START_TEST(integers_are_exact)
{
    static const char *const others[] = {
        "9223372036854775808", "-1", "1.0", "1e3", "\"1\"", "null"};
    ck_assert_int_eq(parse("9223372036854775807"), KRC_OK);
    ck_assert_int_eq(krc_json_natural(root, INT64_MAX), INT64_MAX);
    ck_assert_int_eq(krc_json_natural(root, INT64_MAX - 1), -1);
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        ck_assert_int_eq(parse(others[i]), KRC_OK);
        ck_assert_int_eq(krc_json_natural(root, INT64_MAX), -1);
    }
}
END_TEST

START_TEST(errors_have_line_and_column)
{
    static const char *const cases[][2] = {
        {"", "line 1, column 1: the text ends too early"},
        {"{\"a\"", "line 1, column 5: the text ends too early"},
        {"{\"a\":\"x\\\"}", "line 1, column 11: the text ends too early"},
        {"{\n  \"a\" 1}", "line 2, column 7: expected a colon"},
        {"/*\n\n*/ [1 2]", "line 3, column 7: expected , or ]"},
        {"{\"b\":1;\"a\":2}", "line 1, column 7: expected , or }"},
        {"{\"b\":]}", "line 1, column 6: expected a value"},
        {"[,]", "line 1, column 2: expected a value"},
        {"/*/ 1", "line 1, column 1: expected a value"},
        {"{,}", "line 1, column 2: expected the name of a member"},
        {"[1.]", "line 1, column 4: expected a digit"},
        {"[\"x\n\"]", "line 1, column 4: a string is not closed, or has a control character"},
        {"[\"\\x\"]", "line 1, column 3: invalid escape in a string"},
        {"[\"\\u00g0\"]", "line 1, column 3: invalid escape in a string"},
        {"{} {}", "line 1, column 4: text after the value"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        ck_assert_msg(parse(cases[i][0]) == KRC_E_CORRUPT && root == NULL, "%s", cases[i][0]);
        ck_assert_str_eq(error.message + strlen("not valid JSON at "), cases[i][1]);
    }
}
END_TEST

START_TEST(a_sequence_is_an_array)
{
    ck_assert_int_eq(krc_json_parse_sequence(&root, krc_bytes_of("{}\n\n[1],\n000"), &error), 0);
    ck_assert_uint_eq(root->count, 5);
    ck_assert_uint_eq(krc_json_items(root)->next->line, 3);
    teardown();
    ck_assert_int_eq(krc_json_parse_sequence(&root, (struct krc_bytes){0}, &error), KRC_OK);
    ck_assert_ptr_null(krc_json_items(root));
    teardown();
    ck_assert_int_eq(krc_json_parse_sequence(&root, krc_bytes_of("{}\n{"), &error), KRC_E_CORRUPT);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {a_tree_has_values_and_their_places, strings_are_unescaped,
                            a_document_may_be_written_by_hand,  integers_are_exact,
                            errors_have_line_and_column,        a_sequence_is_an_array};
    return run_tests("base: JSON", tests, sizeof tests / sizeof *tests, NULL, teardown);
}
