/*
 * Each type, at its edges and with hostile input.  command.py has the registry and the outputs.
 */
#include <stdio.h>

#include "base/bytes.h"
#include "output/decode/decoded_record.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

/* A type that begins like JSON is an Avro schema.  ' stands for ". */
struct example {
    const char *type;
    struct krc_bytes in;
    const char *out; /* JSON, or the reason */
};

#define IN(literal) {(const uint8_t *)literal, sizeof literal - 1}
#define CHECK_ALL(examples)                                         \
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++) \
    check(&examples[i])

static krc_error error;

static const char *with_quotes(const char *text)
{
    static char copy[4096];
    snprintf(copy, sizeof copy, "%s", text);
    for (char *at = copy; (at = strchr(at, '\'')) != NULL;)
        *at = '"';
    return copy;
}

static void ignore(void *arg, enum krc_kind kind, const char *topic, const char *text)
{
    (void)arg, (void)kind, (void)topic, (void)text;
}

static int open_decoder(const char *type, krc_config *config, struct krc_field_decoder **decoder)
{
    struct krc_field_decoder_owner owner = {.config = config, .note = ignore};
    char file[4200];
    tempdir_write_text("schema", with_quotes(type));
    snprintf(file, sizeof file, "bare-avro:%s", tempdir_path("schema"));
    type = strchr("'[{", type[0]) != NULL ? file : type;
    ck_assert_int_eq(krc_config_set(config, "decode.value", type, &error), KRC_OK);
    return krc_field_decoder_open(decoder, &owner, &error);
}

static const struct krc_topic_partition place = {.topic = "t"};

/* false: the type is refused, as the example says. */
static bool decode(const struct example *example, struct krc_decoded *decoded)
{
    krc_config *config = krc_config_new();
    struct krc_record record = {.value = example->in};
    struct krc_field_decoder *decoder;
    bool is_open = open_decoder(example->type, config, &decoder) >= 0;
    if (is_open)
        ck_assert_int_eq(krc_decode_to_json(decoder, &place, &record, decoded, &error), KRC_OK);
    else
        ck_assert_msg(example->in.data == NULL && strstr(error.message, with_quotes(example->out)),
                      "%s", error.message);
    krc_field_decoder_close(decoder);
    krc_config_free(config);
    return is_open;
}

static void check(const struct example *example)
{
    struct krc_decoded decoded = {0};
    if (decode(example, &decoded)) {
        ck_assert_int_eq(krc_buffer_append(&decoded.value.text, "", 1, &error), KRC_OK);
        ck_assert_str_eq((const char *)decoded.value.text.data, with_quotes(example->out));
    }
    krc_decoded_free(&decoded);
}

#define FF8 "\xff\xff\xff\xff\xff\xff\xff\xff"
#define HIGHEST "\xfe" FF8 "\1"
#define LOWEST "\xff" FF8 "\1"
#define UUID "30313233-3435-3637-3839-616263646566"
#define SHORT "the data ends too early"

START_TEST(types_without_a_schema)
{
    static const struct example examples[] = {
        {"q", IN("\x80\0\0\0\0\0\0\0"), "-9223372036854775808"},
        {"Q$", IN(FF8), "18446744073709551615"},
        {"bBhH iI", IN(FF8 "\xff\xfe\xff\xff\xff\xff"), "[-1,255,-1,65535,-2,4294967295]"},
        {"<h>hcs", IN("\1\0\1\0abc"), "[1,256,'a','bc']"},
        {"fff", IN("\x3d\xcc\xcc\xcd\xff\x80\0\0\x3f\x80\0\1"), "[0.1,'-Infinity',1.0000001]"},
        {"d", IN(FF8), "'NaN'"},
        {"i", IN("abc"), SHORT},
        {"i", IN(FF8), "bytes left over: 4"},
        {"<", {0}, "cannot decode values as '<'"},
        {"string", IN(""), "''"},
        {"string", IN("\xff"), "a string is not valid UTF-8"},
        {"uuid", IN("0123456789abcdef"), "'" UUID "'"},
        {"uuid", IN(UUID), "'" UUID "'"},
        {"uuid", IN("3031323x-3435-3637-3839-616263646566"),
         "not a UUID of 16 bytes or 36 characters"},
        {"json", IN("\0\0\0\0\7[1,\n2]"), "[1,2]"},
        {"json", IN("[1, 2]"), "[1,2]"},
        {"json", IN("\0\0\0\0\7"), "not valid JSON"},
        {"protobuf", IN("\0\0\0\1\0\0"),
         "{'schemaId':256,'messageIndexes':[0],'messageBase64':''}"},
        {"protobuf", IN("\0\0\0\0\7\4\2\6\x08\1"),
         "{'schemaId':7,'messageIndexes':[1,3],'messageBase64':'CAE='}"},
        {"protobuf", IN("\0\0\0\0\7\1"), "the message indexes are not valid"},
        {"protobuf", IN("\0\0\0\0\7\xfe\xff\xff\x7f"), SHORT},
    };
    CHECK_ALL(examples);
}
END_TEST

#define LOGICAL(type, name, more) "{'type':'" type "','logicalType':'" name "'" more "}"
#define RECORD(name, type) \
    "{'type':'record','name':'" name "','fields':[{'name':'f','type':" type "}]}"
#define NULLS "{'type':'array','items':'null'}"

/* -2^3327 has 1,002 digits. */
START_TEST(the_longest_decimal)
{
    const char *type = LOGICAL("bytes", "decimal", ",'precision':1002,'scale':1000");
    uint8_t in[2 + 417] = {0xc0, 0x06, 0x80}; /* a length of 416, and the number */
    struct krc_decoded decoded = {0};
    decode(&(struct example){type, {in, 2 + 416}, NULL}, &decoded);
    ck_assert_uint_eq(decoded.value.text.len, 1002 + strlen("'-.'"));
    krc_decoded_free(&decoded);
    in[0] += 2;
    check(
        &(struct example){type, {in, 2 + 417}, "a decimal is empty, or has more than 1000 digits"});
}
END_TEST

START_TEST(avro_at_its_edges)
{
    static const struct example examples[] = {
        {LOGICAL("long", "timestamp-nanos", ""), IN("\1"), "'1969-12-31T23:59:59.999999999Z'"},
        {LOGICAL("long", "timestamp-nanos", ""), IN(LOWEST), "'1677-09-21T00:12:43.145224192Z'"},
        {LOGICAL("long", "timestamp-millis", ""), IN(HIGHEST), "9223372036854775807"},
        {LOGICAL("int", "date", ""), IN("\x90\xac\1"), "'2000-02-29'"},
        {LOGICAL("int", "date", ""), IN("\xff\xff\xff\xff\x0f"), "-2147483648"},
        {LOGICAL("int", "time-millis", ""), IN("\1"), "-1"},
        {LOGICAL("long", "date", ""), IN("\2"), "1"},
        {LOGICAL("fixed", "uuid", ",'name':'n','size':1"), IN("a"), "'YQ=='"},
        {LOGICAL("bytes", "decimal", ",'precision':3"), IN("\2\x80"), "'-128'"},
        {LOGICAL("bytes", "decimal", ",'precision':3,'scale':3"), IN("\2\xff"), "'-0.001'"},
        {LOGICAL("bytes", "decimal", ",'precision':3,'scale':4"), IN("\2a"), "'YQ=='"},
        {RECORD("A", RECORD("x.B", "['null','A']")), IN("\2\0"), "{'f':{'f':{'f':{'f':null}}}}"},
        {"[" RECORD("A", "'int'") "," RECORD("A", "['null','A']") "]", IN("\2\2\0"),
         "{'A':{'f':{'f':null}}}"},
    };
    CHECK_ALL(examples);
}
END_TEST

START_TEST(hostile_avro)
{
    static const struct example examples[] = {
        {NULLS, IN(HIGHEST), "the JSON would be too large"},
        {NULLS, IN(LOWEST "\0"), "the JSON would be too large"},
        {RECORD("A", "'A'"), IN(""), "values are nested 500 deep"},
        {"{'type':'map','values':'null'}", IN(HIGHEST), SHORT},
        {"'bytes'", IN("\x80\x80\x80\x80\x20"), SHORT},
        {"'string'", IN("\1"), "a length is negative"},
        {"'long'", IN(FF8 "\xff\2"), "a number has more than 64 bits"},
        {"'int'", IN(HIGHEST), "an int has more than 32 bits"},
        {"'boolean'", IN("\2"), "a boolean is neither 0 nor 1"},
        {"['int']", IN("\2"), "the index of an enum or union is out of range"},
        {"['int']", IN("\1"), "the index of an enum or union is out of range"},
        {LOGICAL("bytes", "big-decimal", ""), IN("\2\2a\0"), "a big-decimal has a wrong length"},
        {LOGICAL("bytes", "big-decimal", ""), IN("\x18\2a" HIGHEST),
         "a decimal is empty, or has more than 1000 digits"},
    };
    CHECK_ALL(examples);
}
END_TEST

START_TEST(invalid_schemas)
{
    char deep[1003] = "", name[1100];
    memset(memset(deep, ']', 1002), '[', 501);
    snprintf(name, sizeof name, "'%01024d'", 0);
    const struct example examples[] = {
        {deep, {0}, "not valid JSON"},
        {name, {0}, "the name of a type is too long"},
        {"{'type':'array'}", {0}, "a type is missing"},
        {"{'type':'record'}", {0}, "'name' is missing"},
        {"{'type':'error','name':'n'}", {0}, "'fields' is missing"},
        {"{'type':'enum','name':'n','symbols':[1]}", {0}, "'symbols' is missing or not valid in n"},
        {"{'type':'fixed','name':'n','size':4294967297}", {0}, "'size' is missing"},
    };
    CHECK_ALL(examples);
}
END_TEST

/* ---- A second visitor: it sums a column, as a columnar format would fill one ------------------ */

struct summer {
    struct krc_visitor visitor;
    int counts[KRC_VALUE_UUID + 1];
    int64_t cents, newest_us;
};

static int sum(struct krc_visitor *visitor, const struct krc_value *value, krc_error *unused)
{
    struct summer *s = (struct summer *)visitor;
    (void)unused;
    s->counts[value->type]++;
    if (value->type == KRC_VALUE_DECIMAL && value->scale == 2)
        s->cents += (int8_t)value->bytes.data[0];
    if (value->type == KRC_VALUE_TIMESTAMP && value->scale == 6)
        s->newest_us = value->integer;
    return KRC_OK;
}

static struct summer visit(const char *type, struct krc_bytes in, const char *reason)
{
    krc_config *config = krc_config_new();
    struct summer s = {.visitor = {.visit = sum}};
    struct krc_record record = {.value = in};
    struct krc_decoded_field field = {0};
    struct krc_field_decoder *decoder;
    ck_assert_int_eq(open_decoder(type, config, &decoder), KRC_OK);
    ck_assert_int_eq(
        krc_decode_field(decoder, KRC_RECORD_VALUE, &place, &record, &s.visitor, &field, &error),
        0);
    ck_assert_int_eq(field.outcome, reason[0] == '\0' ? KRC_DECODED : KRC_UNDECODABLE);
    ck_assert_int_eq(krc_buffer_append(&field.text, "", 1, &error), KRC_OK);
    ck_assert_str_eq((const char *)field.text.data, reason);
    krc_buffer_free(&field.text);
    krc_field_decoder_close(decoder);
    krc_config_free(config);
    return s;
}

#define PRICE LOGICAL("bytes", "decimal", ",'precision':3,'scale':2")
#define MOMENT LOGICAL("long", "timestamp-micros", "")

START_TEST(another_visitor_gets_typed_values)
{
    const char *type = RECORD("A", "{'type':'map','values':['null'," PRICE "," MOMENT "]}");
    struct summer s =
        visit(type, (struct krc_bytes)IN("\10\2w\2\2\x64\2x\2\2\xff\2y\0\2z\4\16\0"), "");
    const int counts[KRC_VALUE_UUID + 1] = {
        [KRC_VALUE_RECORD] = 4, /* A, and each branch of the union but null */
        [KRC_VALUE_END_RECORD] = 4, [KRC_VALUE_MAP] = 1,     [KRC_VALUE_END_MAP] = 1,
        [KRC_VALUE_FIELD] = 8,      [KRC_VALUE_DECIMAL] = 2, [KRC_VALUE_NULL] = 1,
        [KRC_VALUE_TIMESTAMP] = 1};
    ck_assert_mem_eq(s.counts, counts, sizeof counts);
    ck_assert_int_eq(s.cents, 99);
    ck_assert_int_eq(s.newest_us, 7);
}
END_TEST

START_TEST(the_values_of_any_visitor_are_bounded)
{
    struct krc_bytes in = IN(HIGHEST);
    struct summer s = visit(NULLS, in, "the data has too many values for its size");
    ck_assert_uint_eq(s.counts[KRC_VALUE_LIST] + s.counts[KRC_VALUE_NULL], krc_decoded_max(in.len));
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {types_without_a_schema,
                                  the_longest_decimal,
                                  avro_at_its_edges,
                                  hostile_avro,
                                  invalid_schemas,
                                  another_visitor_gets_typed_values,
                                  the_values_of_any_visitor_are_bounded};
    return run_tests("decoder", tests, sizeof tests / sizeof *tests, tempdir_make, tempdir_remove);
}
