/*
 * What krc cannot decode is printed as it is, with the reason.  (tests/unit/admin/verify/test_dump.c compares all
 * known records with Kafka's tool.)
 */
#include <stdlib.h>

#include "base/bytes.h"
#include "internal_topics/records.h"
#include "tests/support/run.h"

#define BYTES(...) \
    ((struct krc_bytes){(const uint8_t[]){__VA_ARGS__}, sizeof(const uint8_t[]){__VA_ARGS__}})
#define TRANSACTION_KEY BYTES(0, 0, 0, 1, 't')
#define KEY_TEXT " key: {\"type\":\"0\",\"data\":{\"transactionalId\":\"t\"}}"

static void expect(const char *topic, struct krc_bytes key, struct krc_bytes value,
                   const char *expected)
{
    char *text;
    size_t len;
    FILE *out = open_memstream(&text, &len);
    struct krc_record record = {.key = key, .value = value};
    krc_record_print(out, krc_schemas_of(topic), &record);
    fclose(out);
    ck_assert_str_eq(text, expected);
    free(text);
}

START_TEST(topics_with_schemas)
{
    ck_assert_ptr_nonnull(krc_schemas_of("__consumer_offsets"));
    ck_assert_ptr_null(krc_schemas_of("__consumer_offsets2"));
    ck_assert_ptr_null(krc_schemas_of("orders"));
}
END_TEST

START_TEST(unknown_types)
{
    expect("__transaction_state", BYTES(0, 1, 7), BYTES(0, 0),
           " key: {\"note\":\"unknown record type\",\"base64\":\"AAEH\"}"
           " payload: {\"note\":\"unknown record type\",\"base64\":\"AAA=\"}");
    expect("__transaction_state", BYTES(0), (struct krc_bytes){0},
           " key: {\"note\":\"unknown record type\",\"base64\":\"AA==\"}");
    expect("__transaction_state", (struct krc_bytes){0}, BYTES(0),
           " payload: {\"note\":\"unknown record type\",\"base64\":\"AA==\"}");
    expect("__consumer_offsets", BYTES(0, 9), (struct krc_bytes){0}, /* between known ones */
           " key: {\"note\":\"unknown record type\",\"base64\":\"AAk=\"}");
    expect("__cluster_metadata", (struct krc_bytes){0}, BYTES(1, 99, 0),
           " payload: {\"note\":\"unknown record type\",\"base64\":\"AWMA\"}");
    expect("__cluster_metadata", (struct krc_bytes){0}, BYTES(2, 20, 0, 0),
           " payload: {\"note\":\"unknown record type\",\"base64\":\"AhQAAA==\"}");
}
END_TEST

START_TEST(newer_versions)
{
    expect("__transaction_state", TRANSACTION_KEY, BYTES(0, 2, 0),
           KEY_TEXT " payload: {\"note\":\"version 2 of this type is not known, only up to 1\","
                    "\"base64\":\"AAIA\"}");
    expect("__cluster_metadata", (struct krc_bytes){0}, BYTES(1, 20, 1, 0),
           " payload: {\"note\":\"version 1 of this type is not known, only up to 0\","
           "\"base64\":\"ARQBAA==\"}");
}
END_TEST

START_TEST(invalid_records)
{
    static const char invalid[] = "not valid for its type and version";
    char expected[300];
    snprintf(expected, sizeof expected, "%s payload: {\"note\":\"%s\",\"base64\":\"AAEA\"}",
             KEY_TEXT, invalid);
    expect("__transaction_state", TRANSACTION_KEY, BYTES(0, 1, 0), expected);
    snprintf(expected, sizeof expected, " payload: {\"note\":\"%s\",\"base64\":\"ARQAAAA=\"}",
             invalid); /* a byte too many */
    expect("__cluster_metadata", (struct krc_bytes){0}, BYTES(1, 20, 0, 0, 0), expected);
    expect("__transaction_state", BYTES(0, 0, 0, 2, 't'), (struct krc_bytes){0},
           " key: {\"note\":\"the key is not valid for its type\",\"base64\":\"AAAAAnQ=\"}");
}
END_TEST

START_TEST(unknown_tagged_fields)
{
    expect("__cluster_metadata", (struct krc_bytes){0},
           BYTES(1, 23, 0, 2, 0, 2, 2, 'a', 9, 1, 0xff),
           " payload: {\"type\":\"BEGIN_TRANSACTION_RECORD\",\"version\":0,"
           "\"data\":{\"name\":\"a\",\"unknownTag9\":\"/w==\"}}");
    expect("__cluster_metadata", (struct krc_bytes){0}, BYTES(1, 20, 0, 1, 7, 0),
           " payload: {\"type\":\"NO_OP_RECORD\",\"version\":0,\"data\":{\"unknownTag7\":\"\"}}");
}
END_TEST

/* Kafka 4.3.1 reads version 1 as if it was version 0. */
START_TEST(leader_changes)
{
    char *text;
    size_t len;
    FILE *out = open_memstream(&text, &len);
    ck_assert(krc_control_print(out, 2,
                                BYTES(0, 1, 0, 0, 0, 5, 2, 0, 0, 0, 5, 1, 2, 3, 4, 5, 6, 7, 8, 9,
                                      10, 11, 12, 13, 14, 15, 16, 0, 1, 0)));
    ck_assert(krc_control_print(out, 2, BYTES(0, 2, 0)));
    ck_assert(!krc_control_print(out, 7, BYTES(0, 0)));
    fclose(out);
    ck_assert_str_eq(text,
                     " LeaderChange: {\"version\":1,\"leaderId\":5,\"voters\":[{\"voterId\":5,"
                     "\"voterDirectoryId\":\"AQIDBAUGBwgJCgsMDQ4PEA\"}],\"grantingVoters\":[]}"
                     " LeaderChange: {\"note\":\"version 2 of this type is not known, only up "
                     "to 1\",\"base64\":\"AAIA\"}");
    free(text);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        topics_with_schemas, unknown_types,         newer_versions,
        invalid_records,     unknown_tagged_fields, leader_changes,
    };
    return run_tests("records", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
