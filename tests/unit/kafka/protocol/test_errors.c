/*
 * Kafka's error codes, compared with those of Kafka's own classes.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "kafka/protocol/errors.h"
#include "tests/support/run.h"

START_TEST(errors_are_those_of_kafka)
{
    FILE *in = fopen("tests/data/protocol/errors", "r");
    int16_t code, next = -1;
    char name[64], retriable[16];
    ck_assert_ptr_nonnull(in);
    while (fscanf(in, "%" SCNd16 " %63s %15s", &code, name, retriable) == 3) {
        ck_assert_int_eq(code, next++);
        ck_assert_str_eq(krc_kafka_error_name(code), name);
        ck_assert_int_eq(krc_kafka_error_retriable(code), strcmp(retriable, "retriable") == 0);
        ck_assert_uint_gt(strlen(krc_kafka_error_text(code)), 5);
    }
    fclose(in);
    ck_assert_int_eq(next, 134);
}
END_TEST

START_TEST(unknown_codes)
{
    ck_assert_str_eq(krc_kafka_error_name(134), "UNKNOWN");
    ck_assert_str_eq(krc_kafka_error_name(-2), "UNKNOWN");
    ck_assert(!krc_kafka_error_retriable(134));
    ck_assert_str_eq(krc_kafka_error_text(134), krc_kafka_error_text(INT16_MIN));
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        errors_are_those_of_kafka,
        unknown_codes,
    };
    return run_tests("errors", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
