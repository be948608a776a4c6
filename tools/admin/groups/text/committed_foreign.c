/*
 * Reads the offsets of Spark's Kafka source, and those of a sink or of MirrorMaker 2 in Connect's REST interface.
 */
#include "admin/groups/text/committed_foreign.h"

#include <inttypes.h>

#include "base/names.h"

struct krc_bytes krc_json_token(struct krc_bytes text, size_t at)
{
    const uint8_t *first = text.data + at, *p = first;
    if (*first == '"' || *first == '\'') {
        for (p++; *p != *first; p++)
            p += *p == '\\';
        p++;
    } else {
        while (p < text.data + text.len && strchr(KRC_NAME_LETTERS "+$", *p) != NULL)
            p++;
    }
    return (struct krc_bytes){first, (size_t)(p - first)};
}

struct krc_mention krc_json_mention(const struct krc_offsets_file *in, struct krc_committed row,
                                    size_t topic_at, const struct krc_json *offset)
{
    return (struct krc_mention){row,
                                offset->line,
                                offset->column,
                                .is_json = true,
                                .topic = krc_json_token(in->text, topic_at),
                                .offset = krc_json_token(in->text, offset->at)};
}

#define AT_VALUE "line %" PRIu32 ", column %" PRIu32

static int refuse_value(const struct krc_offsets_file *in, const struct krc_json *value,
                        const char *why)
{
    return krc_fail(in->error, KRC_E_INVALID, AT_VALUE ": %s", value->line, value->column, why);
}

/* `text` is that of `value`, or its name; NULL: it has none. */
static int parse_foreign(const struct krc_offsets_file *in, const struct krc_json *value,
                         const char *text, enum krc_file_field field, int64_t *number)
{
    int64_t max = field == KRC_FIELD_PARTITION ? INT32_MAX : INT64_MAX;
    if (text == NULL)
        return krc_fail(in->error, KRC_E_INVALID, AT_VALUE ": the %s is not a number", value->line,
                        value->column, krc_field_name(field));
    const char *advice = krc_parse_whole(text, 0, max, number);
    if (advice == NULL)
        return KRC_OK;
    return krc_fail(in->error, KRC_E_INVALID,
                    AT_VALUE ": \"%.60s\" is not a valid %s (0 to %" PRId64 ")%s", value->line,
                    value->column, text, krc_field_name(field), max, advice);
}

static int add_mention(struct krc_offsets_file *in, struct krc_mention *mention)
{
    char place[64];
    snprintf(place, sizeof place, "line %zu, column %zu", mention->line, mention->column);
    return krc_offsets_file_add(in, mention, place);
}

static int add_foreign(struct krc_offsets_file *in, struct krc_committed row, size_t topic_at,
                       const struct krc_json *offset)
{
    struct krc_mention mention = krc_json_mention(in, row, topic_at, offset);
    return add_mention(in, &mention);
}

/* ---- Spark ----------------------------------------------------------------------------------- */

/* In the other forms, an object has a topic's name or an array of rows. */
bool krc_is_spark_map(const struct krc_json *object)
{
    bool has_object = false;
    for (const struct krc_json *m = object->first; m != NULL; m = m->next) {
        if (m->type == KRC_JSON_ARRAY || m->type == KRC_JSON_STRING)
            return false;
        has_object |= m->type == KRC_JSON_OBJECT;
    }
    return has_object;
}

static int read_spark_topic(struct krc_offsets_file *in, const struct krc_json *topic)
{
    struct krc_committed row = krc_committed_of(NULL, topic->name, -1, KRC_NO_OFFSET);
    if (topic->name == NULL || topic->type != KRC_JSON_OBJECT)
        return refuse_value(in, topic,
                            "expected a topic with its offsets, as in {\"orders\":{\"0\":23}}");
    if (topic->first == NULL)
        return add_foreign(in, row, krc_json_name_at(topic), topic);
    for (const struct krc_json *p = topic->first; p != NULL; p = p->next) {
        int64_t partition = 0;
        KRC_TRY(parse_foreign(in, p, p->name, KRC_FIELD_PARTITION, &partition));
        row.partition = (int32_t)partition;
        if (p->text != NULL && p->text[0] == '-' &&
            krc_parse_whole(p->text + 1, 0, INT64_MAX, &row.offset) == NULL &&
            -row.offset >= KRC_SPARK_EARLIEST)
            row.offset = -row.offset;
        else
            KRC_TRY(parse_foreign(in, p, p->text, KRC_FIELD_OFFSET, &row.offset));
        KRC_TRY(add_foreign(in, row, krc_json_name_at(topic), p));
    }
    return KRC_OK;
}

int krc_read_spark_map(struct krc_offsets_file *in, const struct krc_json *object)
{
    for (const struct krc_json *topic = object->first; topic != NULL; topic = topic->next)
        KRC_TRY(read_spark_topic(in, topic));
    return KRC_OK;
}

/* ---- Connect --------------------------------------------------------------------------------- */

/* Outside an array, "partition" may be a topic of Spark's. */
bool krc_is_connect_entry(const struct krc_json *object, bool is_in_array)
{
    const struct krc_json *partition = krc_json_member(object, "partition");
    return is_in_array ? krc_json_is(partition, KRC_JSON_OBJECT)
                       : krc_json_member(partition, "kafka_topic") != NULL;
}

/* Of two members with one name, Connect would take the last. */
static int sole_member(const struct krc_offsets_file *in, const struct krc_json *object,
                       const char *name, const struct krc_json **member)
{
    const struct krc_json *m = *member = krc_json_member(object, name);
    if (m == NULL) {
        (void)krc_fail(in->error, KRC_E_INVALID,
                       AT_VALUE ": \"%s\" is missing: expected the offsets of a sink connector; "
                                "those of a source connector are not Kafka's",
                       object->line, object->column, name);
        return KRC_E_INVALID;
    }
    while ((m = m->next) != NULL)
        if (m->name != NULL && strcmp(m->name, name) == 0)
            return krc_fail(in->error, KRC_E_INVALID, AT_VALUE ": duplicate field \"%s\"", m->line,
                            m->column, name);
    return KRC_OK;
}

/* MirrorMaker 2 keeps the offset of the last record that it has copied: {"offset":79}. */
static int read_mirror_offset(struct krc_offsets_file *in, struct krc_committed row,
                              size_t topic_at, const struct krc_json *holder)
{
    const struct krc_json *last = krc_json_member(holder, "offset");
    if (last == NULL || holder->count != 1)
        return refuse_value(in, holder, "expected MirrorMaker 2's offset, as in {\"offset\":79}");
    KRC_TRY(parse_foreign(in, last, last->text, KRC_FIELD_OFFSET, &row.offset));
    if (row.offset == INT64_MAX)
        return refuse_value(in, last, "no record can have this offset");
    row.offset++;
    struct krc_mention mention = krc_json_mention(in, row, topic_at, last);
    const uint8_t *first = in->text.data + holder->at;
    const uint8_t *end = memchr(mention.offset.data, '}', in->text.len - last->at);
    mention.last_record = (struct krc_bytes){first, (size_t)(end + 1 - first)};
    return add_mention(in, &mention);
}

int krc_read_connect_entry(struct krc_offsets_file *in, const struct krc_json *object)
{
    const struct krc_json *key, *topic, *index, *value;
    int64_t partition = 0;
    KRC_TRY(sole_member(in, object, "partition", &key));
    bool is_mirror =
        krc_json_member(key, "kafka_topic") == NULL && krc_json_member(key, "cluster") != NULL;
    KRC_TRY(sole_member(in, key, is_mirror ? "topic" : "kafka_topic", &topic));
    KRC_TRY(sole_member(in, key, is_mirror ? "partition" : "kafka_partition", &index));
    KRC_TRY(sole_member(in, object, "offset", &value));
    if (krc_json_text(topic) == NULL)
        return refuse_value(in, topic,
                            is_mirror ? "\"topic\" is not a topic's name"
                                      : "\"kafka_topic\" is not a topic's name");
    KRC_TRY(parse_foreign(in, index, index->text, KRC_FIELD_PARTITION, &partition));
    struct krc_committed row =
        krc_committed_of(NULL, topic->text, (int32_t)partition, KRC_NO_OFFSET);
    if (value->type != KRC_JSON_NULL && is_mirror)
        return read_mirror_offset(in, row, topic->at, value);
    if (value->type != KRC_JSON_NULL) { /* with null, Connect deletes the offset */
        KRC_TRY(sole_member(in, value, "kafka_offset", &value));
        KRC_TRY(parse_foreign(in, value, value->text, KRC_FIELD_OFFSET, &row.offset));
    }
    return add_foreign(in, row, topic->at, value);
}
