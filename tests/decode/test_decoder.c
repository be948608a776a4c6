/*
 * Each type, at its edges and with hostile input.  command.py has the registry and the outputs.
 */
#include <stdio.h>

#include "base/bytes.h"
#include "decode/decoder.h"
#include "decode/logical.h"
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

static void ignore(void *arg, const char *topic, const char *text)
{
    (void)arg, (void)topic, (void)text;
}

static void check(const struct example *example)
{
    krc_config *config = krc_config_new();
    struct krc_decoder_owner owner = {.config = config, .note = ignore};
    struct krc_topic_partition place = {.topic = "t"};
    struct krc_record record = {.value = example->in};
    struct krc_decoded decoded = {0};
    struct krc_decoder *decoder;
    char file[4200];
    tempdir_write_text("schema", with_quotes(example->type));
    snprintf(file, sizeof file, "bare-avro:%s", tempdir_path("schema"));
    const char *type = strchr("'[{", example->type[0]) != NULL ? file : example->type;
    ck_assert_int_eq(krc_config_set(config, "decode.value", type, &error), KRC_OK);
    if (krc_decoder_open(&decoder, &owner, &error) < 0) {
        ck_assert_msg(example->in.data == NULL && strstr(error.message, with_quotes(example->out)),
                      "%s", error.message);
    } else {
        ck_assert_int_eq(krc_decode_record(decoder, &place, &record, &decoded, &error), KRC_OK);
        ck_assert_int_eq(krc_buffer_append(&decoded.value.text, "", 1, &error), KRC_OK);
        ck_assert_str_eq((const char *)decoded.value.text.data, with_quotes(example->out));
    }
    krc_decoded_free(&decoded);
    krc_decoder_close(decoder);
    krc_config_free(config);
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

START_TEST(the_longest_decimal)
{
    uint8_t number[417] = {0x80};
    struct krc_buffer out = {0};
    struct krc_printer p = krc_printer(krc_bytes_of(""), &out, &error);
    krc_print_decimal(&p, (struct krc_bytes){number, 416}, 1000);
    ck_assert_uint_eq(out.len, 1002 + strlen("'-.'"));
    krc_print_decimal(&p, (struct krc_bytes){number, 417}, 0);
    ck_assert_int_eq(krc_printer_end(&p), KRC_E_CORRUPT);
    krc_buffer_free(&out);
}
END_TEST

#define LOGICAL(type, name, more) "{'type':'" type "','logicalType':'" name "'" more "}"
#define RECORD(name, type) \
    "{'type':'record','name':'" name "','fields':[{'name':'f','type':" type "}]}"
#define NULLS "{'type':'array','items':'null'}"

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

int main(void)
{
    const TTest *const tests[] = {types_without_a_schema, the_longest_decimal, avro_at_its_edges,
                                  hostile_avro, invalid_schemas};
    return run_tests("decoder", tests, sizeof tests / sizeof *tests, tempdir_make, tempdir_remove);
}
