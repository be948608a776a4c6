/*
 * The contract of krc_decoder.  tests/decoding has the types and the registry.
 */
#include "base/bytes.h"
#include "tests/support/run.h"

static krc_error error;
static const struct krc_batch_info info = {.topic = "t", .partition = 3};

static krc_decoder *decoder_of(const char *key, const char *value)
{
    krc_config *config = krc_config_new();
    krc_decoder *decoder;
    error = (krc_error){0};
    ck_assert_int_eq(krc_config_set(config, "decode.key", key, NULL), KRC_OK);
    ck_assert_int_eq(krc_config_set(config, "decode.value", value, NULL), KRC_OK);
    int rc = krc_decoder_new(&decoder, config, &error);
    ck_assert_int_eq(rc, decoder != NULL ? KRC_OK : KRC_E_INVALID);
    krc_config_free(config);
    return decoder;
}

START_TEST(a_key_and_a_value_are_valid_together)
{
    krc_decoder *decoder = decoder_of("string", "json");
    struct krc_record record = {.key = krc_bytes_of("k"), .value = krc_bytes_of("[1, 2]")};
    const char *key, *value;
    ck_assert_int_eq(krc_decode_key(decoder, &info, &record, &key, &error), KRC_OK);
    ck_assert_int_eq(krc_decode_value(decoder, &info, &record, &value, &error), KRC_OK);
    ck_assert_str_eq(key, "\"k\"");
    ck_assert_str_eq(value, "[1,2]");
    record.value = (struct krc_bytes){0};
    ck_assert_int_eq(krc_decode_value(decoder, &info, &record, &value, &error), KRC_OK);
    ck_assert_ptr_null(value);
    ck_assert_str_eq(error.message, "");
    krc_decoder_free(decoder);
}
END_TEST

START_TEST(only_a_bad_record_is_corrupt)
{
    krc_decoder *decoder = decoder_of("bytes", "json");
    struct krc_record record = {.offset = 7, .key = krc_bytes_of("k"), .value = krc_bytes_of("[")};
    const char *json = "";
    ck_assert_int_eq(krc_decode_value(decoder, &info, &record, &json, &error), KRC_E_CORRUPT);
    ck_assert_str_eq(error.message, "t-3: cannot decode the value at offset 7: not valid JSON");
    ck_assert_str_eq(error.topic, "t");
    ck_assert(json == NULL && error.partition == 3 && error.offset == 7);
    ck_assert_int_eq(krc_decode_key(decoder, &info, &record, &json, NULL), KRC_E_STATE);
    krc_decoder_free(decoder);
}
END_TEST

START_TEST(wrong_settings_fail_at_once)
{
    ck_assert(decoder_of("bytes", "bytes") == NULL && strstr(error.message, "decode.value"));
    ck_assert(decoder_of("bytes", "avro") == NULL && strstr(error.message, "schema.registry.url"));
    krc_decoder_free(NULL);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_key_and_a_value_are_valid_together,
                                  only_a_bad_record_is_corrupt, wrong_settings_fail_at_once};
    return run_tests("consumer_decoder", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
