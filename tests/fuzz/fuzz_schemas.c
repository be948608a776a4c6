/*
 * Records of internal topics: the length of the key in one byte, the key, and a value.  They are
 * printed for each topic, and the value as each type of control record.  Whatever they are, the text
 * is JSON, and not much longer than they are.
 */
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/json.h"
#include "internal_topics/records.h"
#include "tests/fuzz/fuzz.h"

static bool is_json(const char *text, const char *end)
{
    static struct krc_buffer copy;
    copy.len = 0;
    return krc_json_copy(&copy, (struct krc_bytes){(const uint8_t *)text, (size_t)(end - text)},
                         NULL) == 1;
}

/* A name, ": " or " ", and JSON. */
static bool is_member(const char *text, const char *end, const char *name)
{
    size_t len = strlen(name);
    return text == end ||
           ((size_t)(end - text) > len && memcmp(text, name, len) == 0 && is_json(text + len, end));
}

/* The key's text may contain that which precedes the value. */
static bool is_record(const char *text, const char *end)
{
    static const char payload[] = " payload: ", null[] = "<DELETE>";
    if (is_member(text, end, " key: "))
        return true;
    for (const char *p = text; (p = strstr(p, payload)) != NULL; p++)
        if (is_member(text, p, " key: ") &&
            (is_member(p, end, payload) || strcmp(p + strlen(payload), null) == 0))
            return true;
    return false;
}

static void print_record(const char *topic, struct krc_bytes key, struct krc_bytes value)
{
    char *text;
    size_t len;
    FILE *out = open_memstream(&text, &len);
    struct krc_record record = {.key = key, .value = value};
    krc_record_print(out, krc_schemas_of(topic), &record);
    fclose(out);
    must(strlen(text) == len && is_record(text, text + len));
    must(len <= 300 + 100 * (key.len + value.len));
    free(text);
}

static void print_control(int16_t type, struct krc_bytes value)
{
    char *text;
    size_t len;
    FILE *out = open_memstream(&text, &len);
    bool known = krc_control_print(out, type, value);
    fclose(out);
    must(known ? is_json(strchr(text, '{'), text + len) : len == 0);
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const topics[] = {"__consumer_offsets", "__transaction_state",
                                         "__share_group_state", "__cluster_metadata"};
    if (size == 0 || data[0] > size - 1)
        return 0;
    struct krc_bytes key = {data + 1, data[0]}, value = {key.data + key.len, size - 1 - key.len};
    struct krc_bytes null = {0};
    for (size_t i = 0; i < sizeof topics / sizeof *topics; i++) {
        print_record(topics[i], key, value);
        print_record(topics[i], key, null);
        print_record(topics[i], null, value);
    }
    for (int16_t type = -1; type < 8; type++)
        print_control(type, value);
    return 0;
}
