/*
 * Three lines: a type, the registry's answer for any id, and that for any reference; then a value.
 * After the type and a tab, a byte chooses the decode.* settings; then come the names and values
 * of headers, separated by tabs.
 * Whatever they are, the record's line is JSON of a limited size, or there is an error.  The
 * time in a field is within the calendar, or there is no time.
 */
#include "base/calendar.h"
#include "base/json.h"
#include "output/conditions.h"
#include "output/decode/field_time.h"
#include "output/encoders/json.h"
#include "base/http.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/build.h"

static struct krc_bytes of_id, of_reference;

WRAP(int, krc_http_send, const struct krc_http_request *request, struct krc_buffer *answer,
     krc_error *error)
{
    const char *url = request->url;
    bool is_id = strstr(url, "/ids/") != NULL && strstr(url, "/references") == NULL;
    struct krc_bytes text = is_id ? of_id : of_reference;
    must(strncmp(url, "http://r/s", 10) == 0 || strncmp(url, "http://r/apis/", 14) == 0);
    must(strpbrk(url, " \r\n#") == NULL);
    KRC_TRY(krc_buffer_append(answer, text.data, text.len, error));
    return 200;
}

static void note(void *arg, enum krc_kind kind, const char *topic, const char *text)
{
    (void)arg, (void)kind, (void)topic;
    must(strpbrk(text, "\n\33") == NULL);
}

static void choose_settings(krc_config *config, uint64_t choice)
{
    static const char *const frames[] = {"confluent",          "prefix",
                                         "apicurio-global-8",  "apicurio-global-4",
                                         "apicurio-content-8", "apicurio-content-4"};
    const char *has_connect_types = choice & 1 ? "true" : "false";
    must(krc_config_set(config, "decode.connect.types", has_connect_types, NULL) == KRC_OK);
    must(krc_config_set(config, "decode.frame", frames[choice / 2 % COUNT(frames)], NULL) >= 0);
}

/* The reader has checked their lengths before a decoder gets them. */
static struct krc_bytes headers_of(struct krc_cursor *in)
{
    static struct krc_buffer headers;
    headers.len = 0;
    for (int i = 0; krc_left(in) > 0 || i % 2 == 1; i++) {
        struct krc_bytes part = fuzz_until(in, '\t');
        bool is_null = i % 2 == 1 && part.len == 0;
        build_varint(&headers, is_null ? -1 : (int64_t)part.len);
        build_append(&headers, part.data, part.len);
    }
    return (struct krc_bytes){headers.data, headers.len};
}

static void add_conditions(struct krc_conditions *conditions, struct krc_paths *paths)
{
    static const char *const texts[] = {"value.a!={}", "value.a[]!=1.5", "value[].a[]<2023-11-14",
                                        "value.b.a>=-1"};
    for (size_t i = 0; i < COUNT(texts); i++)
        must(krc_conditions_add(conditions, krc_bytes_of(texts[i]), paths, NULL) == KRC_OK);
    must(krc_conditions_finish(conditions, paths, NULL) == KRC_OK);
}

static void find_fields(struct krc_field_decoder *decoder, const struct krc_topic_partition *place,
                        const struct krc_record *record, bool reads_times)
{
    static const char *const lists[] = {"value.a.a", "value,value.a,value.a[1],value.b.a"};
    krc_error error;
    for (size_t i = 0; i < COUNT(lists); i++) {
        struct krc_paths paths = {.reads_times = reads_times};
        struct krc_field_finder finder;
        struct krc_conditions conditions = {0};
        struct krc_bytes text;
        uint8_t indexes[KRC_PATHS_MAX];
        must(krc_paths_take_list(&paths, lists[i], "", indexes, NULL) > 0);
        if (!reads_times)
            add_conditions(&conditions, &paths);
        krc_finder_open(&finder, &paths, decoder);
        krc_finder_move(&finder, place, record);
        for (int k = 0;
             k < paths.count && fuzz_succeeded(krc_finder_find(&finder, k, &error), &error); k++)
            if (!reads_times)
                must(krc_finder_text(&finder, k, &text, &error) >= 0);
            else if (krc_finder_field(&finder, k)->state == KRC_FIELD_HAS_VALUE)
                must(krc_time_of_field(krc_finder_field(&finder, k)) / 86400000 <= KRC_LAST_DAY);
        if (!reads_times)
            (void)fuzz_succeeded(krc_conditions_hold(&conditions, &finder, &error), &error);
        krc_finder_close(&finder);
        krc_conditions_free(&conditions);
        krc_paths_free(&paths);
    }
}

static void decode(struct krc_field_decoder *decoder, struct krc_bytes value,
                   struct krc_bytes headers)
{
    static struct krc_buffer prefix, line, copy;
    static struct krc_decoded decoded;
    struct krc_topic_partition place = {.topic = "t"};
    struct krc_record record = {.value = value, .headers = headers};
    krc_error error;
    find_fields(decoder, &place, &record, true);
    find_fields(decoder, &place, &record, false);
    if (!fuzz_succeeded(krc_decode_to_json(decoder, &place, &record, &decoded, &error), &error))
        return;
    line.len = copy.len = 0;
    must(krc_json_prefix(&prefix, "t", 0, NULL) >= 0);
    must(krc_json_line(&line, &prefix, &record, &decoded, KRC_CREATE_TIME, KRC_JSON_TEXT, NULL) >=
         0);
    must(memchr(line.data, '\n', line.len) == line.data + line.len - 1);
    struct krc_bytes json = {decoded.value.text.data, decoded.value.text.len};
    if (decoded.value.outcome == KRC_DECODED)
        must(krc_json_copy(&copy, json, NULL) == 1 && json.len <= (64 << 10) + 256 * value.len);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static krc_config *config;
    struct krc_cursor in = krc_cursor(data, size);
    struct krc_bytes line = fuzz_until(&in, '\n');
    struct krc_cursor options = krc_cursor(line.data, line.len);
    struct krc_bytes first = fuzz_until(&options, '\t');
    struct krc_field_decoder *decoder;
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
    choose_settings(config, fuzz_number(&options, 1));
    struct krc_field_decoder_owner owner = {.config = config, .note = note};
    if (fuzz_succeeded(krc_field_decoder_open(&decoder, &owner, &error), &error) && decoder != NULL)
        decode(decoder, fuzz_take(&in, krc_left(&in)), headers_of(&options));
    krc_field_decoder_close(decoder);
    return 0;
}
