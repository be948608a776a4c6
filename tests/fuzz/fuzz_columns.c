/*
 * The decoders of Protobuf, Avro and JSON, into columns.  A byte chooses the format and the settings.
 * Two lines are the versions 1 and 2 of a subject, with these ids.  Values follow, each after its
 * length in a byte.
 * A layout survives its text, and every column has as many rows and values as its levels say.
 */
#include <stdlib.h>

#include "base/http.h"
#include "output/arrow/export.h"
#include "output/columns/levels.h"
#include "output/columns/rows.h"
#include "output/decode/decoded_record.h"
#include "tests/fuzz/fuzz.h"

enum { PORTABLE = 4, LISTED = 8, RECORDS_MAX = 16 };

static struct krc_strbuf versions[2];
static const struct krc_topic_partition place = {.topic = "t"};
static krc_error why;

WRAP(int, krc_http_send, const struct krc_http_request *request, struct krc_buffer *answer,
     krc_error *error)
{
    const char *text = strstr(request->url, "/versions?") != NULL
                           ? "[1,2]"
                           : krc_built(&versions[strstr(request->url, "/2?") != NULL]);
    KRC_TRY(krc_buffer_append(answer, text, strlen(text), error));
    return 200;
}

static void note(void *arg, enum krc_kind kind, const char *topic, const char *text)
{
    (void)arg, (void)kind, (void)topic;
    must(strpbrk(text, "\n\33") == NULL);
}

static void set_version(int index, const char *format, struct krc_bytes line)
{
    struct krc_strbuf schema = {0};
    krc_build_bytes(&schema, line.data, line.len);
    krc_strbuf_free(&versions[index]);
    krc_build(&versions[index], "{\"id\":%d,\"schemaType\":\"%s\",\"schema\":", index + 1, format);
    krc_build_json(&versions[index], krc_built(&schema));
    krc_build(&versions[index], "}");
    krc_strbuf_free(&schema);
}

/* As if each record had a commit of its own. */
static void extend(struct krc_layout *layout, const struct krc_record *record, bool is_listed)
{
    struct krc_census both[2] = {0}, *census = &both[KRC_RECORD_VALUE];
    struct krc_versions listed = {0};
    struct krc_strbuf text = {0}, again = {0};
    must(krc_census_add_record(both, layout->decoder, &place, record, &why) >= 0);
    if (is_listed && !layout->sides[KRC_RECORD_VALUE].is_settled)
        must(krc_field_decoder_list_versions(layout->decoder, KRC_RECORD_VALUE, place.topic,
                                             krc_census_most_frequent(census), &listed, &why) >= 0);
    krc_layout_add(layout, KRC_RECORD_VALUE, &(struct krc_known_schemas){census, &listed, NULL});
    must(krc_layout_finish(layout, &why) >= 0 && krc_layout_print(layout, &text, &why) >= 0);
    krc_layout_free(layout);
    must(krc_layout_add_text(layout, krc_built(&text), &why) >= 0);
    must(krc_layout_finish(layout, &why) >= 0 && krc_layout_print(layout, &again, &why) >= 0);
    must(strcmp(krc_built(&text), krc_built(&again)) == 0);
    krc_strbuf_free(&text);
    krc_strbuf_free(&again);
    krc_census_clear(both);
    free(listed.list);
}

static void check_levels(const struct krc_column *c, const struct krc_levels *outer, size_t rows)
{
    const struct krc_column *member;
    struct krc_levels own, items = {0};
    size_t begun = 0, lengths = 0;
    must(krc_levels_of(c, outer, &own) && krc_count_entries(&own, c->defined) == c->values);
    for (size_t i = 0; i < own.count; i++)
        begun += own.runs[i].levels[KRC_REPETITION] == 0 ? own.runs[i].count : 0;
    if (c->type.kind > KRC_TYPE_DOUBLE && c->type.kind != KRC_TYPE_RECORD)
        for (size_t i = 0; i < c->values; i++)
            lengths += (size_t)c->numbers[i];
    must(begun == rows && lengths == c->items + krc_column_bytes(c));
    if (c->span > 1 && c->type.kind != KRC_TYPE_RECORD)
        must(krc_levels_of_items(c, &own, &items));
    KRC_EACH_MEMBER (member, c)
        check_levels(member, items.runs != NULL ? &items : &own, rows);
    free(own.runs);
    free(items.runs);
}

static void fill(struct krc_field_decoder *decoder, uint64_t choice, struct krc_cursor *in)
{
    static struct krc_decoded decoded;
    struct krc_rows rows = {{decoder, .is_portable = choice & PORTABLE}, .is_dense = true};
    struct krc_record records[RECORDS_MAX];
    struct ArrowArray array;
    const struct krc_column *member;
    size_t count = 0;
    do {
        records[count] = (struct krc_record){.value = fuzz_take(in, fuzz_number(in, 1))};
        extend(&rows.layout, &records[count], choice & LISTED);
        must(krc_decode_to_json(decoder, &place, &records[count], &decoded, &why) >= 0);
    } while (++count < RECORDS_MAX && krc_left(in) > 0);
    struct krc_slice slice = {records, records + count, KRC_CREATE_TIME};
    must(krc_rows_open(&rows, &why) >= 0 && krc_rows_add(&rows, &place, &slice, &why) >= 0);
    krc_column_expand(rows.columns);
    KRC_EACH_MEMBER (member, rows.columns)
        check_levels(member, NULL, count);
    must(krc_export_array(rows.columns, &array));
    array.release(&array);
    krc_rows_close(&rows);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const formats[][2] = {
        {"protobuf:registry", "PROTOBUF"}, {"avro", "AVRO"}, {"json", "JSON"}};
    static krc_config *config;
    struct krc_cursor in = krc_cursor(data, size);
    struct krc_field_decoder *decoder;
    uint64_t choice = fuzz_number(&in, 1);
    const char *const *format = formats[choice % PORTABLE % COUNT(formats)];
    for (int i = 0; i < 2; i++)
        set_version(i, format[1], fuzz_until(&in, '\n'));
    if (config == NULL)
        config = krc_config_new();
    must(krc_config_set(config, "schema.registry.url", "http://r", NULL) >= 0);
    must(krc_config_set(config, "decode.value", format[0], NULL) >= 0);
    must(krc_config_set(config, "columns.portable", choice & PORTABLE ? "true" : "false", NULL) >=
         0);
    struct krc_field_decoder_owner owner = {config, .note = note};
    int rc = krc_field_decoder_open(&decoder, &owner, &why);
    must(rc >= 0 || rc == KRC_E_UNSUPPORTED /* a build without Protobuf */);
    if (rc >= 0)
        fill(decoder, choice, &in);
    krc_field_decoder_close(decoder);
    return 0;
}
