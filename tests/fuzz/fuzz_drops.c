/*
 * A line with the paths of --drop; a line with an Avro schema, which is empty for JSON; then a value.
 *
 * What is left is valid if the value was, and a search finds none of the fields in JSON.
 */
#include "output/decode/avro.h"
#include "output/decode/dropping.h"
#include "output/decode/field_finder.h"
#include "output/fields/drops.h"
#include "tests/fuzz/fuzz.h"
#include "util/cleanup.h"

static const struct krc_topic_partition place = {.topic = "t"};

static void ignore_note(void *, enum krc_kind, const char *, const char *)
{
}

static int ignore_value(struct krc_visitor *, const struct krc_value *, krc_error *)
{
    return KRC_OK;
}

static bool is_valid_json(struct krc_bytes text)
{
    KRC_AUTO(krc_buffer_free) struct krc_buffer copy = {};
    return krc_json_copy(&copy, text, NULL) == 1;
}

static void check_json(struct krc_drops *drops, struct krc_bytes value)
{
    KRC_AUTO(krc_buffer_free) struct krc_buffer room = {};
    KRC_AUTO(krc_finder_close) struct krc_field_finder finder;
    const struct krc_paths *paths = krc_drops_paths(drops);
    struct krc_record record = {.value = value};
    krc_error error;
    krc_finder_open(&finder, paths, NULL);
    must(krc_drops_apply(drops, &place, &record, 1, &room, &error) == KRC_OK);
    must(record.value.data != NULL && record.value.len <= value.len);
    must(record.value.len == 0 || is_valid_json(record.value) ||
         paths->of_root[KRC_PATH_VALUE] == 0);
    krc_finder_move(&finder, &place, &record);
    KRC_EACH_PATH (i, paths->of_root[KRC_PATH_VALUE])
        must(krc_finder_find(&finder, (int)i, &error) < KRC_FIELD_IS_NULL);
}

static int decode(const struct krc_avro_type *type, struct krc_bytes data, size_t values)
{
    krc_error error;
    struct krc_visitor visitor = {.visit = ignore_value};
    struct krc_decoding d = {krc_cursor(data.data, data.len), &visitor, values, KRC_OK, &error};
    krc_decode_confluent_avro(&d, type);
    return krc_decoding_end(&d);
}

/* The first three letters of the line are the names of one path. */
static void check_avro(const char *schema, struct krc_bytes names, struct krc_bytes value)
{
    enum { VALUES_MAX = 10000 };
    KRC_AUTO(krc_arena_free) struct krc_arena arena = {};
    KRC_AUTO(krc_avro_parser_free) struct krc_avro_parser parser = {.arena = &arena};
    KRC_AUTO(krc_buffer_free) struct krc_buffer out = {};
    struct krc_bytes steps[3];
    struct krc_drop_paths paths = {1, .list = {{steps, (int)krc_least((int64_t)names.len, 3)}}};
    const struct krc_avro_type *type;
    krc_error error;
    paths.lengths = 1 << 1;
    if (names.len == 0 || krc_avro_parse(&parser, schema, &type, &error) < 0)
        return;
    for (int i = 0; i < paths.list->count; i++)
        paths.sieve[krc_drop_sieve_index(steps[i] = (struct krc_bytes){names.data + i, 1})] = 1;
    struct krc_dropping x = {{.paths = &paths}, .out = &out};
    struct krc_decoding d = {krc_cursor(value.data, value.len), NULL, 4 * VALUES_MAX, KRC_OK,
                             &error};
    krc_drop_from_avro(&d, &x, type);
    bool is_dropped = krc_decoding_end(&d) == KRC_OK;
    if (decode(type, value, VALUES_MAX) == KRC_OK)
        must(is_dropped &&
             decode(type, (struct krc_bytes){out.data, out.len}, VALUES_MAX) == KRC_OK);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    KRC_AUTO_PTR(krc_config_free) krc_config *config = krc_config_new();
    const struct krc_field_decoder_owner owner = {config, .note = ignore_note};
    struct krc_cursor in = krc_cursor(data, size);
    const struct krc_bytes line = fuzz_until(&in, '\n'), second = fuzz_until(&in, '\n');
    const struct krc_bytes value = fuzz_take(&in, krc_left(&in));
    struct krc_drops *drops = NULL;
    krc_error error;
    if (value.len == 0 || line.len == 0)
        return 0;
    const struct krc_bytes used = second.len > 0 ? second : line;
    KRC_AUTO_PTR(free) char *text = strndup((const char *)used.data, used.len);
    if (second.len > 0)
        check_avro(text, line, value);
    else if (krc_config_set(config, "record.drop", text, &error) == KRC_OK &&
             fuzz_succeeded(krc_drops_new(&drops, &owner, NULL, &error), &error) && drops != NULL)
        check_json(drops, value);
    krc_drops_free(drops);
    return 0;
}
