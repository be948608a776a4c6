/*
 * Conditions: the order of numbers, a lack of memory, and consumers that cannot apply them.
 */
#include <krc-bindings.h>

#include "output/condition_check.h"
#include "output/selection.h"
#include "tests/support/no_memory.h"
#include "tests/support/run.h"
#include "util/cleanup.h"

START_TEST(numbers_are_ordered_exactly)
{
    /* Ascending, with two spellings of each. */
    static const char *const numbers[][2] = {
        {"-1e400", "-10E399"},
        {"-2.5", "-25e-1"},
        {"-0.001", "-1e-3"},
        {"0", "-0.0e9"},
        {"0.0000001", "1e-7"},
        {"0.1", "0.10"},
        {"9.999999", "9999999e-6"},
        {"10", "0.01e3"},
        {"9999999999999", "9999999999999.000000"},
        {"18446744073709551616", "1.8446744073709551616e19"},
        {"18446744073709551617", "18446744073709551617.0"},
    };
    enum { COUNT = 2 * sizeof numbers / sizeof *numbers };
    for (int i = 0; i < COUNT; i++)
        for (int k = 0; k < COUNT; k++) {
            struct krc_json_number a, b;
            ck_assert(krc_json_read_number(krc_bytes_of(numbers[i / 2][i % 2]), &a));
            ck_assert(krc_json_read_number(krc_bytes_of(numbers[k / 2][k % 2]), &b));
            int order = krc_json_compare_numbers(&a, &b);
            ck_assert_msg((order < 0) == (i / 2 < k / 2) && (order > 0) == (i / 2 > k / 2),
                          "%s and %s", numbers[i / 2][i % 2], numbers[k / 2][k % 2]);
        }
}
END_TEST

static const char envelope[] =
    "{\"schema\":{\"type\":\"struct\",\"fields\":["
    "{\"field\":\"p\",\"type\":\"bytes\",\"name\":\"org.apache.kafka.connect.data.Decimal\","
    "\"parameters\":{\"scale\":\"2\"}},"
    "{\"field\":\"e\",\"type\":\"string\",\"name\":\"io.debezium.data.Enum\","
    "\"parameters\":{\"allowed\":\"a,b\"}}]},"
    "\"payload\":{\"p\":\"BM4=\",\"e\":\"a\",\"\\u0061\":[\"x\\n\",{\"b\": 1}]}}";

/* Returns 1 if the record is selected, and the misspelt symbol is doubted. */
static int select_envelope(const krc_config *config, krc_error *error)
{
    const struct krc_field_decoder_owner owner = {.config = config};
    const struct krc_topic_partition place = {.topic = "t"};
    const struct krc_record record = {.value = krc_bytes_of(envelope)};
    struct krc_selection *selection;
    struct krc_field_finder finder;
    int rc = krc_selection_new(&selection, &owner, NULL, error);
    if (rc >= 0) {
        struct krc_condition_check *texts = krc_selection_text_check(selection);
        krc_finder_open(&finder, krc_selection_paths(selection), NULL);
        krc_finder_move(&finder, &place, &record);
        rc = krc_condition_check_record(texts, &finder, error);
        if (rc >= 0)
            rc = texts->doubts == 1 ? krc_select_by_fields(selection, &finder, error) : 0;
        krc_finder_close(&finder);
    }
    krc_selection_free(selection);
    return rc;
}

START_TEST(a_lack_of_memory_is_an_error_and_never_a_miss)
{
    static const char *const conditions[] = {"value.p>12", "value.p~^12.30$", "value.e!=c",
                                             "value.a[]=\"x\\n\"", "value.a[1]={\"b\":1}"};
    KRC_AUTO_PTR(krc_config_free) krc_config *config = krc_config_new();
    krc_error error;
    int allocation = 0;
    for (size_t i = 0; i < sizeof conditions / sizeof *conditions; i++)
        ck_assert_int_eq(krc_selection_add(config,
                                           (&(struct krc_filter_term){"where", conditions[i]}), 1,
                                           &error),
                         KRC_OK);
    for (bool has_failed = true; has_failed;) {
        failing_allocation = ++allocation;
        int rc = select_envelope(config, &error);
        has_failed = failing_allocation == 0;
        failing_allocation = 0;
        ck_assert_int_eq(rc, has_failed ? KRC_E_NOMEM : 1);
    }
    ck_assert_int_gt(allocation, 15);
}
END_TEST

START_TEST(only_a_builder_reads_a_consumer_with_a_filter)
{
    KRC_AUTO_PTR(krc_config_free) krc_config *config = krc_config_new();
    KRC_AUTO_PTR(krc_close) krc *consumer = NULL;
    struct krc_message message;
    krc_batch *batch;
    krc_arrow *arrow;
    krc_error error;
    ck_assert_int_eq(krc_config_set(config, "log.dirs", "tests/data/fixtures/kafka-4.3.1", &error),
                     KRC_OK);
    ck_assert_int_eq(krc_config_set(config, "record.filter", "key=k31", &error), KRC_OK);
    ck_assert_int_eq(krc_open(&consumer, config, &error), KRC_OK);
    ck_assert_int_eq(krc_assign(consumer, "txns", 0, KRC_EARLIEST, KRC_NO_END, &error), KRC_OK);
    ck_assert_int_eq(krc_read(consumer, 0, &message, &error), KRC_E_INVALID);
    ck_assert_ptr_nonnull(strstr(error.message, "record.filter"));
    ck_assert_int_eq(krc_poll(consumer, 0, &batch), KRC_E_INVALID);
    ck_assert_int_eq(krc_arrow_new(&arrow, config, &error), KRC_OK);
    ck_assert_int_eq(krc_arrow_fill(arrow, consumer, 0, &error), 0);
    krc_arrow_free(arrow);
    ck_assert_int_eq(krc_poll(consumer, 0, &batch), KRC_E_INVALID);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {numbers_are_ordered_exactly,
                                  a_lack_of_memory_is_an_error_and_never_a_miss,
                                  only_a_builder_reads_a_consumer_with_a_filter};
    return run_tests("conditions", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
