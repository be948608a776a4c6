/* Tests what krc_arrow does with a record that cannot be decoded. */
#include <krc-bindings.h>

#include "output/arrow/abi.h"
#include "tests/support/run.h"

static krc_arrow *arrow;
static krc_error error;

/* Adds a batch whose values are the characters of `text`. */
static int add(int64_t offset, const char *text)
{
    struct krc_record_spans spans[8];
    struct krc_batch_info info = {.topic = "t"};
    for (int i = 0; text[i] != '\0'; i++, info.records++)
        spans[i] = (struct krc_record_spans){
            .offset = offset + i, .key = {-1, -1}, .value = {i, i + 1}, .headers = {-1, -1}};
    return krc_arrow_add(arrow, &info, (const uint8_t *)text, spans, &error);
}

START_TEST(a_bad_record_is_an_error_that_loses_no_row)
{
    enum { VALUE_COLUMN = 7 };
    bool is_strict = _i == 0;
    struct ArrowArray array;
    krc_config *config = krc_config_new();
    ck_assert_int_eq(krc_config_set(config, "decode.value", "json", &error), KRC_OK);
    if (!is_strict)
        ck_assert_int_eq(krc_config_set(config, "arrow.strict", "false", &error), KRC_OK);
    ck_assert_int_eq(krc_arrow_new(&arrow, config, &error), KRC_OK);
    ck_assert_int_eq(add(0, "12"), KRC_OK);
    ck_assert_int_eq(add(2, "3{{6"), is_strict ? KRC_E_MISMATCH : KRC_OK);
    ck_assert(!is_strict || (error.kind == KRC_KIND_NULL_ROWS && error.offset == 3));
    ck_assert_int_eq(add(6, "7"), KRC_OK);
    ck_assert_int_eq(krc_arrow_take(arrow, &array, &error), KRC_OK);
    ck_assert_int_eq(array.length, 7);
    ck_assert_int_eq(array.children[VALUE_COLUMN]->null_count, 2);
    array.release(&array);
    krc_arrow_free(arrow);
    krc_config_free(config);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("output/arrow", NULL, NULL);
    tcase_add_loop_test(tc, a_bad_record_is_an_error_that_loses_no_row, 0, 2);
    return end_tests("output/arrow", tc);
}
