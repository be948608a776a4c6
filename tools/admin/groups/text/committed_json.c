/*
 * Reads offsets from JSON: an array of objects, or one in each line.  Objects may be nested in
 * others that have their group or topic.
 */
#include "admin/groups/text/committed_json.h"

#include <inttypes.h>
#include <strings.h>

#include "admin/groups/text/committed_foreign.h"
#include "base/base64.h"
#include "base/bytes.h"
#include "util/commit_metadata.h"
#include "base/json.h"
#include "base/text.h"

struct entry {
    struct krc_offsets_file *in;
    const struct krc_json *object;
    const struct entry *outer; /* NULL: none */
    char place[48];
    struct krc_buffer group, metadata; /* decoded from base64 */
    struct krc_arena texts;
};

/* A member that is missing and one that is null are both NULL. */
static int find_member(const struct entry *e, const char *name, const struct krc_json **member)
{
    const struct krc_json *first = krc_json_member(e->object, name);
    *member = krc_json_is(first, KRC_JSON_NULL) ? NULL : first;
    for (const struct krc_json *other = first; other != NULL; other = other->next)
        if (other != first && other->name != NULL && strcmp(other->name, name) == 0)
            return krc_fail(e->in->error, KRC_E_INVALID, "%s: duplicate field \"%s\"", e->place,
                            name);
    return KRC_OK;
}

static int find_named(const struct entry *e, enum krc_file_field field,
                      enum krc_file_field (*named)(const char *), const struct krc_json **member)
{
    for (const struct krc_json *m = e->object->first; m != NULL; m = m->next) {
        if (m->name == NULL || m->type == KRC_JSON_NULL || named(m->name) != field)
            continue;
        if (*member != NULL)
            return krc_fail(e->in->error, KRC_E_INVALID,
                            "%s: both \"%s\" and \"%s\" may be the %s: remove one", e->place,
                            (*member)->name, m->name, krc_field_name(field));
        *member = m;
    }
    return KRC_OK;
}

/* krc's own name comes first: next to it, the other names may mean something else. */
static int find_field(const struct entry *e, enum krc_file_field field,
                      const struct krc_json **member)
{
    bool is_inherited = field == KRC_FIELD_GROUP || field == KRC_FIELD_TOPIC;
    KRC_TRY(find_member(e, krc_field_name(field), member));
    if (*member == NULL)
        KRC_TRY(find_named(e, field, krc_field_named, member));
    if (*member == NULL && is_inherited && e->outer != NULL)
        KRC_TRY(find_field(e->outer, field, member));
    if (*member == NULL)
        KRC_TRY(find_named(e, field, krc_field_prefixed, member));
    if (*member == NULL)
        KRC_TRY(find_named(e, field, krc_field_of_checkpoint, member));
    return KRC_OK;
}

static int text_of(const struct entry *e, const struct krc_json *member, const char *name,
                   const char **text)
{
    *text = krc_json_text(member);
    if (*text != NULL)
        return KRC_OK;
    if (krc_json_is(member, KRC_JSON_STRING))
        return krc_fail(e->in->error, KRC_E_INVALID, "the JSON text has a string with \\u0000");
    return krc_fail(e->in->error, KRC_E_INVALID, "%s: \"%s\" is missing or not a string", e->place,
                    member != NULL ? member->name : name);
}

/* Only the topic is required. */
static int read_text(const struct entry *e, enum krc_file_field field, const char **text)
{
    const struct krc_json *member;
    *text = NULL;
    KRC_TRY(find_field(e, field, &member));
    return member == NULL && field != KRC_FIELD_TOPIC
               ? KRC_OK
               : text_of(e, member, krc_field_name(field), text);
}

/* Many tools write large numbers as strings.  A leader epoch may be missing, or -1. */
static int read_number(const struct entry *e, enum krc_file_field field, int64_t most,
                       int64_t *number)
{
    const struct krc_json *member;
    KRC_TRY(find_field(e, field, &member));
    bool has_text = krc_json_is(member, KRC_JSON_NUMBER) || krc_json_text(member) != NULL;
    const char *text = has_text ? member->text : "";
    *number = -1;
    if (field == KRC_FIELD_EPOCH && (member == NULL || strcmp(text, "-1") == 0))
        return KRC_OK;
    const char *advice = krc_parse_whole(text, 0, most, number);
    if (advice == NULL)
        return KRC_OK;
    return krc_fail(e->in->error, KRC_E_INVALID,
                    "%s: \"%s\" is missing or not a number from 0 to %" PRId64 "%s", e->place,
                    member != NULL ? member->name : krc_field_name(field), most, advice);
}

/* Unlike a name, it may contain \u0000. */
static int read_metadata(struct entry *e, const char **text)
{
    const struct krc_json *member;
    KRC_TRY(find_field(e, KRC_FIELD_METADATA, &member));
    if (krc_json_text(member) != NULL && !krc_is_utf8(member->text))
        return krc_fail(e->in->error, KRC_E_INVALID, "line %u: the metadata " KRC_NOT_UTF8,
                        (unsigned)member->line);
    if (!krc_json_is(member, KRC_JSON_STRING) || member->text != NULL)
        return read_text(e, KRC_FIELD_METADATA, text);
    *text = krc_commit_metadata_text(&e->texts, krc_json_member_bytes(member));
    return *text == NULL ? krc_fail_nomem(e->in->error, member->count) : KRC_OK;
}

/* A text that is not UTF-8 is written as base64, in a field with another name.  Only one of the two
 * fields may exist. */
static int read_bytes(const struct entry *e, const char *name, struct krc_buffer *bytes,
                      const char **text)
{
    const struct krc_json *member;
    const char *letters;
    KRC_TRY(find_member(e, name, &member));
    if (member == NULL)
        return KRC_OK;
    KRC_TRY(text_of(e, member, name, &letters));
    KRC_TRY(krc_buffer_reserve(bytes, strlen(letters) + 1, e->in->error));
    if (*text != NULL || !krc_base64_decode(bytes->data, &bytes->len, krc_bytes_of(letters)) ||
        memchr(bytes->data, '\0', bytes->len) != NULL)
        return krc_fail(e->in->error, KRC_E_INVALID,
                        "%s: \"%s\" is not base64, has a NUL byte, or is also given as text",
                        e->place, name);
    bytes->data[bytes->len] = '\0';
    *text = (const char *)bytes->data;
    return KRC_OK;
}

/* For a row without a group. */
static int check_other_names(const struct entry *e)
{
    for (const struct entry *at = e; at != NULL; at = at->outer)
        for (const struct krc_json *m = at->object->first; m != NULL; m = m->next)
            if (m->name != NULL && m->type == KRC_JSON_STRING &&
                (at != e ? krc_field_named(m->name) == KRC_FIELD_OTHER
                         : strcasestr(m->name, "group") != NULL ||
                               strcasecmp(m->name, "consumer") == 0))
                return krc_offsets_file_doubt_group(e->in, m->name, e->place);
    return KRC_OK;
}

static int add_members(const struct entry *e, const struct krc_committed *row)
{
    const struct krc_json *topic, *offset, *epoch, *id;
    KRC_TRY(find_field(e, KRC_FIELD_TOPIC, &topic));
    KRC_TRY(find_field(e, KRC_FIELD_OFFSET, &offset));
    KRC_TRY(find_field(e, KRC_FIELD_EPOCH, &epoch));
    KRC_TRY(find_field(e, KRC_FIELD_TOPIC_ID, &id));
    struct krc_mention mention = krc_json_mention(e->in, *row, topic->at, offset);
    if (epoch != NULL)
        mention.epoch = krc_json_token(e->in->text, epoch->at);
    if (id != NULL)
        mention.topic_id = krc_json_token(e->in->text, id->at);
    return krc_offsets_file_add(e->in, &mention, e->place);
}

static int add_row(struct entry *e)
{
    struct krc_committed row = {.commit_time_ms = -1};
    int64_t partition, epoch;
    const char *id;
    KRC_TRY(read_text(e, KRC_FIELD_GROUP, &row.group));
    KRC_TRY(krc_offsets_file_check_group(e->in, row.group, e->place));
    KRC_TRY(read_text(e, KRC_FIELD_TOPIC, &row.topic));
    KRC_TRY(read_number(e, KRC_FIELD_PARTITION, INT32_MAX, &partition));
    KRC_TRY(read_number(e, KRC_FIELD_OFFSET, INT64_MAX, &row.offset));
    KRC_TRY(read_number(e, KRC_FIELD_EPOCH, INT32_MAX, &epoch));
    KRC_TRY(read_metadata(e, &row.metadata));
    KRC_TRY(read_text(e, KRC_FIELD_TOPIC_ID, &id));
    KRC_TRY(krc_offsets_file_topic_id(e->in, id, &row.topic_id, e->place));
    KRC_TRY(read_bytes(e, "groupBase64", &e->group, &row.group));
    KRC_TRY(read_bytes(e, "metadataBase64", &e->metadata, &row.metadata));
    if (row.group == NULL)
        KRC_TRY(check_other_names(e));
    row.partition = (int32_t)partition;
    row.leader_epoch = (int32_t)epoch;
    return add_members(e, &row);
}

/* The array that an object only wraps; NULL: it is a row.  Other names could be those of groups. */
static const struct krc_json *inner_rows(const struct krc_json *object)
{
    static const char *const names[] = {"offsets", "partitions", "topics", "groups",
                                        "data",    "items",      "rows"};
    const struct krc_json *found = NULL;
    for (const struct krc_json *m = object->first; m != NULL; m = m->next) {
        if (m->name != NULL && krc_field_named(m->name) == KRC_FIELD_OFFSET)
            return NULL;
        for (size_t i = 0; i < sizeof names / sizeof *names && m->name != NULL; i++) {
            if (m->type != KRC_JSON_ARRAY || strcasecmp(m->name, names[i]) != 0)
                continue;
            if (found != NULL)
                return NULL;
            found = m;
        }
    }
    return found;
}

enum {
    COMMITTED_JSON_DEPTH_MAX = 4,
    OUTER_MEMBERS_MAX = 64
}; /* each row searches its outer objects */

/* `is_by_line`: errors name the line, and not the number of the entry. */
static int add_rows(struct krc_offsets_file *in, const struct krc_json *array,
                    const struct entry *outer, int depth, bool is_by_line)
{
    struct entry e = {.in = in, .object = array->first, .outer = outer};
    int rc = KRC_OK;
    for (uint32_t n = 1; rc >= 0 && e.object != NULL; e.object = e.object->next, n++) {
        snprintf(e.place, sizeof e.place, "%s %" PRIu32, is_by_line ? "line" : "entry",
                 is_by_line ? e.object->line : n);
        bool may_wrap = depth < COMMITTED_JSON_DEPTH_MAX && e.object->count <= OUTER_MEMBERS_MAX;
        const struct krc_json *inner = may_wrap ? inner_rows(e.object) : NULL;
        if (depth == 0 && e.object->type == KRC_JSON_ARRAY)
            rc = add_rows(in, e.object, NULL, 1, array->count > 1);
        else if (e.object->type != KRC_JSON_OBJECT)
            rc = krc_fail(in->error, KRC_E_INVALID, "%s: not an object", e.place);
        else if (inner == NULL && krc_is_connect_entry(e.object, depth > 0))
            rc = krc_read_connect_entry(in, e.object);
        else if (depth == 0 && krc_is_spark_map(e.object))
            rc = krc_read_spark_map(in, e.object);
        else
            rc = inner != NULL ? add_rows(in, inner, &e, depth + 1, true) : add_row(&e);
    }
    krc_buffer_free(&e.group);
    krc_buffer_free(&e.metadata);
    krc_arena_free(&e.texts);
    return rc;
}

int krc_committed_read_json(struct krc_offsets_file *in, struct krc_bytes text)
{
    struct krc_json *root;
    krc_error why;
    int rc = krc_json_parse_sequence(&root, text, &why);
    if (rc < 0)
        return krc_fail(in->error, rc == KRC_E_CORRUPT ? KRC_E_INVALID : rc, "%s", why.message);
    rc = add_rows(in, root, NULL, 0, true);
    krc_json_free(root);
    return rc;
}
