/*
 * Three lines: a type, the registry's answer for any id, and that for any reference; then a value.
 * Whatever they are, the record's line is JSON of a limited size, or there is an error.
 */
#include "base/json_value.h"
#include "decode/decoder.h"
#include "replay/sink/json.h"
#include "security/http.h"
#include "tests/fuzz/fuzz.h"

static struct krc_bytes of_id, of_reference;

WRAP(int, krc_http_send, const struct krc_http_request *request, struct krc_buffer *answer,
     krc_error *error)
{
    struct krc_bytes text = strstr(request->url, "/ids/") != NULL ? of_id : of_reference;
    must(strncmp(request->url, "http://r/s", 10) == 0 && strpbrk(request->url, " \r\n#") == NULL);
    KRC_TRY(krc_buffer_append(answer, text.data, text.len, error));
    return 200;
}

static void note(void *arg, const char *topic, const char *text)
{
    (void)arg, (void)topic;
    must(strpbrk(text, "\n\33") == NULL);
}

static void decode(struct krc_decoder *decoder, struct krc_bytes value)
{
    static struct krc_buffer prefix, line, copy;
    static struct krc_decoded decoded;
    struct krc_topic_partition place = {.topic = "t"};
    struct krc_record record = {.value = value};
    krc_error error;
    if (!fuzz_succeeded(krc_decode_record(decoder, &place, &record, &decoded, &error), &error))
        return;
    line.len = copy.len = 0;
    must(krc_json_prefix(&prefix, "t", 0, NULL) >= 0);
    must(krc_json_decoded_line(&line, &prefix, &record, &decoded, KRC_CREATE_TIME, KRC_JSON_TEXT,
                               NULL) >= 0);
    must(memchr(line.data, '\n', line.len) == line.data + line.len - 1);
    struct krc_bytes json = {decoded.value.text.data, decoded.value.text.len};
    if (decoded.value.outcome == KRC_DECODED)
        must(krc_json_copy(&copy, json, NULL) == 1 && json.len <= (64 << 10) + 256 * value.len);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static krc_config *config;
    struct krc_cursor in = krc_cursor(data, size);
    struct krc_bytes first = fuzz_until(&in, '\n');
    struct krc_decoder *decoder;
    krc_error error;
    char type[128] = "";
    for (size_t i = 0; i < first.len && i < sizeof type - 1 && first.data[i] != ':'; i++)
        type[i] = (char)first.data[i]; /* without the name of a file */
    of_id = fuzz_until(&in, '\n');
    of_reference = fuzz_until(&in, '\n');
    if (config == NULL)
        config = krc_config_new();
    must(krc_config_set(config, "schema.registry.url", "http://r", NULL) == KRC_OK);
    must(krc_config_set(config, "decode.value", type, NULL) == KRC_OK);
    struct krc_decoder_owner owner = {.config = config, .note = note};
    if (fuzz_succeeded(krc_decoder_open(&decoder, &owner, &error), &error) && decoder != NULL)
        decode(decoder, fuzz_take(&in, krc_left(&in)));
    krc_decoder_close(decoder);
    return 0;
}
