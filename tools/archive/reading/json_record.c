/*
 * Parses a JSON line of krc, kcat or rpk back into a record.
 *
 * A line needs a topic, a partition and a value.  kcat -J calls that "payload" and the time "ts", and
 * lists the names and values of headers in turn.  rpk has krc's names, but omits a null value.
 */
#include "archive/reading/json_record.h"

#include <errno.h>

#include "archive/reading/own_line.h"
#include "base/base64.h"
#include "base/names.h"
#include "base/timestamp_type.h"
#include "batches/builder.h"

/* A tree takes about 50 bytes for each value, which may be two bytes of the line. */
enum { LINE_VALUES_MAX = 100000 };

static const char *const own_members[] = {
    "topic",   "partition", "offset", "timestamp", "timestampType", "leaderEpoch",
    "headers", "key",       "value",  "keyBase64", "valueBase64",   NULL};
static const char *const header_members[] = {"key", "value", "keyBase64", "valueBase64", NULL};
static const char *const kcat_members[] = {"topic",  "partition", "offset", "tstype",  "ts",
                                           "broker", "headers",   "key",    "payload", NULL};

static int list_ignored(struct krc_json_record *r, const struct krc_json *object,
                        const char *const *known, krc_error *error)
{
    unsigned seen = 0;
    for (const struct krc_json *member = object->first; member != NULL; member = member->next) {
        const char *name = member->name != NULL ? member->name : "\\u0000";
        unsigned i = 0;
        while (known[i] != NULL && strcmp(known[i], name) != 0)
            i++;
        if (known[i] == NULL || (seen >> i & 1))
            KRC_TRY(krc_buffer_append(&r->ignored, name, strlen(name) + 1, error));
        seen |= 1u << i;
    }
    return KRC_OK;
}

static int refuse_decoded(const char *name, krc_error *error)
{
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "\"%s\" shows that the record was decoded, so its original bytes are lost; "
                    "restore lines that were written without --decode, without --encoding json, "
                    "and without kcat's -s",
                    name);
}

/* 1: the object has the member, under one of its two names.  The second may be NULL. */
static int take_bytes(struct krc_json_record *r, const struct krc_json *object, const char *name,
                      const char *base64_name, bool is_base64, struct krc_bytes *bytes,
                      krc_error *error)
{
    const struct krc_json *plain = krc_json_member(object, name),
                          *coded =
                              base64_name != NULL ? krc_json_member(object, base64_name) : NULL;
    const struct krc_json *member = coded == NULL || coded->type == KRC_JSON_NULL ? plain : coded;
    *bytes = (struct krc_bytes){0};
    if (member == NULL || member->type == KRC_JSON_NULL)
        return plain != NULL || coded != NULL;
    if (member->type != KRC_JSON_STRING)
        return refuse_decoded(member->name, error);
    if (member == coded && plain != NULL && plain->type != KRC_JSON_NULL)
        return krc_fail(error, KRC_E_CORRUPT, "there is both \"%s\" and \"%s\"", name, base64_name);
    *bytes = krc_json_member_bytes(member);
    if (member == plain && !is_base64)
        return 1;
    uint8_t *out = r->decoded.data + r->decoded.len;
    if (!krc_base64_decode(out, &bytes->len, *bytes))
        return krc_fail(error, KRC_E_CORRUPT, "\"%s\" is not valid base64", member->name);
    bytes->data = out;
    r->decoded.len += bytes->len;
    return 1;
}

/* Records and headers both have a key and a value. */
static int take_pair(struct krc_json_record *r, const struct krc_json *object, bool is_base64,
                     struct krc_bytes *key, struct krc_bytes *value, krc_error *error)
{
    KRC_TRY(take_bytes(r, object, "key", "keyBase64", is_base64, key, error));
    int rc = take_bytes(r, object, "value", "valueBase64", is_base64, value, error);
    return rc != 0 || (object == r->tree && r->dialect == KRC_JSON_OF_RPK)
               ? rc
               : krc_fail(error, KRC_E_CORRUPT, "%s has neither \"value\" nor \"valueBase64\"",
                          object == r->tree ? "the record" : "a header");
}

static int take_kcat_header(const struct krc_json *name, struct krc_header *header,
                            krc_error *error)
{
    bool is_null = krc_json_is(name->next, KRC_JSON_NULL);
    if (krc_json_text(name) == NULL || !(is_null || krc_json_is(name->next, KRC_JSON_STRING)))
        return krc_fail(error, KRC_E_CORRUPT,
                        "\"headers\" must have names and values in turn, as kcat writes them");
    header->key = (struct krc_bytes){(const uint8_t *)name->text, name->count};
    /* a value with \u0000 has no `text`, but a tree stores its strings one after another */
    header->value = is_null
                        ? (struct krc_bytes){0}
                        : (struct krc_bytes){header->key.data + name->count + 1, name->next->count};
    return KRC_OK;
}

static int take_header_object(struct krc_json_record *r, const struct krc_json *object,
                              bool is_base64, struct krc_header *header, krc_error *error)
{
    KRC_TRY(take_pair(r, object, is_base64, &header->key, &header->value, error));
    if (header->key.data == NULL)
        return krc_fail(error, KRC_E_CORRUPT, "a header has no \"key\"");
    return list_ignored(r, object, header_members, error);
}

static int take_headers(struct krc_json_record *r, bool is_base64, krc_error *error)
{
    const struct krc_json *list = krc_json_member(r->tree, "headers");
    if (list != NULL && list->type != KRC_JSON_ARRAY && list->type != KRC_JSON_NULL)
        return krc_fail(error, KRC_E_CORRUPT, "\"headers\" is not an array");
    for (const struct krc_json *item = krc_json_items(list); item != NULL; item = item->next) {
        struct krc_header header;
        if (r->dialect == KRC_JSON_OF_KCAT) {
            KRC_TRY(take_kcat_header(item, &header, error));
            item = item->next;
        } else {
            KRC_TRY(take_header_object(r, item, is_base64, &header, error));
        }
        KRC_TRY(krc_header_append(&r->headers, &header, error));
        r->record.header_count++;
    }
    r->record.headers = (struct krc_bytes){r->headers.data, r->headers.len};
    return KRC_OK;
}

static int take_integer(const struct krc_json *object, const char *name, int64_t *number,
                        krc_error *error)
{
    const struct krc_json *member = krc_json_member(object, name);
    char *end = NULL;
    *number = -1;
    if (member == NULL || member->type == KRC_JSON_NULL)
        return KRC_OK;
    errno = 0;
    if (member->type == KRC_JSON_NUMBER)
        *number = strtoll(member->text, &end, 10);
    return end != NULL && *end == '\0' && errno == 0
               ? KRC_OK
               : krc_fail(error, KRC_E_CORRUPT, "\"%s\" is not an integer", name);
}

static void take_origin(struct krc_json_record *r)
{
    const char *type = krc_json_text_of(r->tree, "timestampType");
    r->timestamp_type = KRC_CREATE_TIME;
    for (enum krc_timestamp_type t = KRC_NO_TIMESTAMP; type != NULL && t <= KRC_LOG_APPEND_TIME;
         t++)
        if (strcmp(type, krc_timestamp_type_name(t)) == 0)
            r->timestamp_type = t;
    r->record.leader_epoch = (int32_t)krc_json_natural_of(r->tree, "leaderEpoch", INT32_MAX);
}

static int take_place(struct krc_json_record *r, krc_error *error)
{
    r->topic = krc_json_text_of(r->tree, "topic");
    r->partition = (int32_t)krc_json_natural_of(r->tree, "partition", INT32_MAX - 1);
    if (r->topic == NULL || !krc_is_topic_name(r->topic, strlen(r->topic)))
        return krc_fail(error, KRC_E_CORRUPT, "\"topic\" is missing, or not a valid topic name");
    if (r->partition < 0)
        return krc_fail(error, KRC_E_CORRUPT,
                        "\"partition\" is missing, or not a number that is 0 or greater");
    return take_integer(r->tree, "offset", &r->record.offset, error);
}

static int take_kcat_record(struct krc_json_record *r, bool is_base64, krc_error *error)
{
    const char *type = krc_json_text_of(r->tree, "tstype");
    r->dialect = KRC_JSON_OF_KCAT;
    if (is_base64)
        return krc_fail(error, KRC_E_CORRUPT,
                        "\"payload\" shows that kcat wrote this file, and kcat writes no base64: "
                        "leave out --encoding");
    if (krc_json_member(r->tree, "timestamp") != NULL)
        return krc_fail(error, KRC_E_CORRUPT,
                        "use \"timestamp\" with \"value\", or \"ts\" with \"payload\"");
    KRC_TRY(take_integer(r->tree, "ts", &r->record.timestamp_ms, error));
    if (type != NULL && strcmp(type, "unknown") == 0)
        r->record.timestamp_ms = -1;
    KRC_TRY(take_bytes(r, r->tree, "key", NULL, false, &r->record.key, error));
    KRC_TRY(take_bytes(r, r->tree, "payload", NULL, false, &r->record.value, error));
    return list_ignored(r, r->tree, kcat_members, error);
}

/* Only the order of the members tells rpk's tombstone from a line that has lost its value. */
static bool has_layout_of_rpk(const struct krc_json_record *r)
{
    const struct krc_json *time = krc_json_member(r->tree, "timestamp"),
                          *partition = krc_json_member(r->tree, "partition"),
                          *offset = krc_json_member(r->tree, "offset");
    return r->ignored.len == 0 && time != NULL && offset != NULL && time->next == partition &&
           partition->next == offset && offset->next == NULL;
}

/* Go writes this escape for each byte that is not UTF-8, but a real U+FFFD as it is. */
static bool has_replacement_escape(struct krc_bytes line)
{
    static const char escape[] = "\\ufffd";
    for (size_t i = 0; i + strlen(escape) <= line.len; i += line.data[i] == '\\' ? 2 : 1)
        if (memcmp(line.data + i, escape, strlen(escape)) == 0)
            return true;
    return false;
}

static int take_plain_record(struct krc_json_record *r, struct krc_bytes line, bool is_base64,
                             krc_error *error)
{
    KRC_TRY(list_ignored(r, r->tree, own_members, error));
    if (has_layout_of_rpk(r)) {
        r->dialect = KRC_JSON_OF_RPK;
        r->has_replaced_bytes = has_replacement_escape(line);
    }
    KRC_TRY(take_integer(r->tree, "timestamp", &r->record.timestamp_ms, error));
    return take_pair(r, r->tree, is_base64, &r->record.key, &r->record.value, error);
}

static int check_undecoded(const struct krc_json *tree, const char *const *signs, krc_error *error)
{
    for (; *signs != NULL; signs++)
        if (krc_json_member(tree, *signs) != NULL)
            return refuse_decoded(*signs, error);
    return KRC_OK;
}

/* Each value but the first follows a comma or a bracket.  After a comment or a single quote, which the
 * parser tolerates, those in strings count, too. */
static size_t most_values_in(struct krc_bytes line)
{
    enum { BETWEEN_STRINGS, IN_STRING, ANYWHERE } at = BETWEEN_STRINGS;
    size_t count = 1;
    for (size_t i = 0; i < line.len; i++) {
        uint8_t c = line.data[i];
        if (c == '"' && at != ANYWHERE)
            at = at == IN_STRING ? BETWEEN_STRINGS : IN_STRING;
        else if (at == IN_STRING)
            i += c == '\\';
        else if (c == '\'' || c == '/')
            at = ANYWHERE;
        else
            count += c == ',' || c == '[' || c == '{';
    }
    return count;
}

/* The parser sees one line at a time; the caller knows its number. */
static int parse_line(struct krc_json_record *r, struct krc_bytes line, krc_error *error)
{
    if (line.len > LINE_VALUES_MAX && most_values_in(line) > LINE_VALUES_MAX)
        return krc_fail(error, KRC_E_TOO_LARGE,
                        "the line has more than %d JSON values; a line is one record, whose key "
                        "and value are strings",
                        LINE_VALUES_MAX);
    int rc = krc_json_parse(&r->tree, line, error);
    char *at = rc == KRC_E_CORRUPT ? strstr(error->message, "line 1, ") : NULL;
    if (at != NULL)
        memmove(at, at + 8, strlen(at + 8) + 1);
    return rc;
}

static int parse_any_line(struct krc_json_record *r, struct krc_bytes line, bool is_base64,
                          krc_error *error)
{
    static const char *const decoded[] = {
        "valueJson",       "keySchemaId", "valueSchemaId", "keySchemaGuid",
        "valueSchemaGuid", "keyError",    "valueError",    NULL};
    static const char *const decoded_by_kcat[] = {"key_schema_id", "value_schema_id", "key_error",
                                                  "payload_error", NULL};
    r->record = (struct krc_record){0};
    r->decoded.len = r->headers.len = 0;
    KRC_TRY(parse_line(r, line, error));
    if (krc_json_is(r->tree, KRC_JSON_ARRAY))
        return krc_fail(error, KRC_E_CORRUPT, KRC_ARRAY_OF_RECORDS);
    KRC_TRY(take_place(r, error));
    take_origin(r);
    KRC_TRY(check_undecoded(r->tree, decoded, error));
    if (krc_json_member(r->tree, "value") == NULL &&
        krc_json_member(r->tree, "valueBase64") == NULL &&
        krc_json_member(r->tree, "payload") != NULL) {
        KRC_TRY(check_undecoded(r->tree, decoded_by_kcat, error));
        KRC_TRY(take_kcat_record(r, is_base64, error));
    } else {
        KRC_TRY(take_plain_record(r, line, is_base64, error));
    }
    return take_headers(r, is_base64, error);
}

int krc_json_record_parse(struct krc_json_record *r, struct krc_bytes line, bool is_base64,
                          krc_error *error)
{
    struct krc_line_fields own;
    krc_json_free(r->tree);
    r->tree = NULL;
    r->dialect = KRC_JSON_OF_KRC;
    r->has_replaced_bytes = false;
    r->headers.len = r->ignored.len = 0;
    KRC_TRY(krc_buffer_reserve(&r->decoded, line.len, error));
    int is_own = krc_parse_own_line(&own, line, is_base64, r->decoded.data, &r->headers, error);
    KRC_TRY(is_own);
    if (!is_own || !krc_is_topic_name(own.topic, strlen(own.topic)))
        return parse_any_line(r, line, is_base64, error);
    r->topic = own.topic;
    r->partition = own.partition;
    r->timestamp_type = own.timestamp_type;
    r->record = own.record;
    return KRC_OK;
}

void krc_json_record_free(struct krc_json_record *r)
{
    krc_json_free(r->tree);
    r->tree = NULL;
    krc_buffer_free(&r->decoded);
    krc_buffer_free(&r->headers);
    krc_buffer_free(&r->ignored);
}
