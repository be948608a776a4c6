/*
 * A line needs a topic, a partition and a value.  Unknown members are ignored.
 */
#include "archive/reading/json_record.h"

#include <errno.h>

#include "archive/reading/own_line.h"
#include "base/base64.h"
#include "base/names.h"
#include "base/timestamp_type.h"
#include "kafka/records/builder.h"

static int refuse_decoded(const char *name, krc_error *error)
{
    return krc_fail(error, KRC_E_UNSUPPORTED,
                    "\"%s\" shows that the record was decoded, so its original bytes are lost; "
                    "restore lines that were written without --decode and --encoding json",
                    name);
}

/* 1: the object has the member, under one of its two names. */
static int take_bytes(struct krc_json_record *r, const struct krc_json *object, const char *name,
                      const char *base64_name, bool is_base64, struct krc_bytes *bytes,
                      krc_error *error)
{
    const struct krc_json *plain = krc_json_member(object, name),
                          *coded = krc_json_member(object, base64_name);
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
    return rc != 0 ? rc
                   : krc_fail(error, KRC_E_CORRUPT, "%s has neither \"value\" nor \"valueBase64\"",
                              object == r->tree ? "the record" : "a header");
}

static int take_headers(struct krc_json_record *r, bool is_base64, krc_error *error)
{
    const struct krc_json *list = krc_json_member(r->tree, "headers");
    if (list != NULL && list->type != KRC_JSON_ARRAY && list->type != KRC_JSON_NULL)
        return krc_fail(error, KRC_E_CORRUPT, "\"headers\" is not an array");
    for (const struct krc_json *item = krc_json_items(list); item != NULL; item = item->next) {
        struct krc_header header;
        KRC_TRY(take_pair(r, item, is_base64, &header.key, &header.value, error));
        if (header.key.data == NULL)
            return krc_fail(error, KRC_E_CORRUPT, "a header has no \"key\"");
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
    r->record.leader_epoch =
        (int32_t)krc_json_natural(krc_json_member(r->tree, "leaderEpoch"), INT32_MAX);
}

static int take_place(struct krc_json_record *r, krc_error *error)
{
    r->topic = krc_json_text_of(r->tree, "topic");
    r->partition = (int32_t)krc_json_natural(krc_json_member(r->tree, "partition"), INT32_MAX - 1);
    if (r->topic == NULL || !krc_is_topic_name(r->topic, strlen(r->topic)))
        return krc_fail(error, KRC_E_CORRUPT, "\"topic\" is missing, or not a valid topic name");
    if (r->partition < 0)
        return krc_fail(error, KRC_E_CORRUPT,
                        "\"partition\" is missing, or not a number from 0 on");
    KRC_TRY(take_integer(r->tree, "offset", &r->record.offset, error));
    return take_integer(r->tree, "timestamp", &r->record.timestamp_ms, error);
}

/* The parser sees one line at a time; the caller knows its number. */
static int parse_line(struct krc_json_record *r, struct krc_bytes line, krc_error *error)
{
    int rc = krc_json_parse(&r->tree, line, error);
    char *at = rc == KRC_E_CORRUPT ? strstr(error->message, "line 1, ") : NULL;
    if (at != NULL)
        memmove(at, at + 8, strlen(at + 8) + 1);
    return rc;
}

static int parse_any_line(struct krc_json_record *r, struct krc_bytes line, bool is_base64,
                          krc_error *error)
{
    static const char *const decoded[] = {"valueJson",     "keySchemaId",     "valueSchemaId",
                                          "keySchemaGuid", "valueSchemaGuid", "keyError",
                                          "valueError"};
    r->record = (struct krc_record){0};
    r->decoded.len = r->headers.len = 0;
    KRC_TRY(parse_line(r, line, error));
    KRC_TRY(take_place(r, error));
    take_origin(r);
    for (size_t i = 0; i < sizeof decoded / sizeof *decoded; i++)
        if (krc_json_member(r->tree, decoded[i]) != NULL)
            return refuse_decoded(decoded[i], error);
    KRC_TRY(take_pair(r, r->tree, is_base64, &r->record.key, &r->record.value, error));
    return take_headers(r, is_base64, error);
}

int krc_json_record_parse(struct krc_json_record *r, struct krc_bytes line, bool is_base64,
                          krc_error *error)
{
    struct krc_line_fields own;
    krc_json_free(r->tree);
    r->tree = NULL;
    r->headers.len = 0;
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
}
