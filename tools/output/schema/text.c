/*
 * Converts a type to and from JSON, in this form:
 *
 *   [KIND, scale, precision, name, record, {details}, members...]
 *
 * A member without details has no object.  The outermost type lacks it only in the texts of a43ab9e3.
 */
#include "output/schema/text.h"

static void print_text_detail(const char *key, const char *value, struct krc_strbuf *text)
{
    if (value == NULL)
        return;
    krc_build_comma(text);
    krc_build(text, "\"%s\":", key);
    krc_build_json(text, value);
}

static void print_number_detail(const char *key, int64_t value, struct krc_strbuf *text)
{
    if (value == 0)
        return;
    krc_build_comma(text);
    krc_build(text, "\"%s\":%lld", key, (long long)value);
}

static void print_aliases(const char *key, const struct krc_type_alias *alias,
                          struct krc_strbuf *text)
{
    if (alias == NULL)
        return;
    krc_build_comma(text);
    krc_build(text, "\"%s\":[", key);
    for (; alias != NULL; alias = alias->next) {
        krc_build_comma(text);
        krc_build_json(text, alias->name);
    }
    krc_build(text, "]");
}

/* `first`: what the object begins with; NULL: it may be left out. */
static void print_details(const struct krc_type *type, const char *first, struct krc_strbuf *text)
{
    const struct krc_type_alias *records =
        type->kind == KRC_TYPE_RECORD ? type->record_aliases : NULL;
    bool has_mixed_units =
        type->has_mixed_units && (krc_is_temporal(type) || type->kind == KRC_TYPE_DECIMAL);
    if (first == NULL && !has_mixed_units && !type->is_branch && type->number == 0 &&
        type->renamed_from == NULL && type->aliases == NULL && records == NULL &&
        type->unit == NULL && type->variant_of == 0)
        return;
    krc_build(text, ",{%s", first != NULL ? first : type->is_branch ? "\"branch\":true" : "");
    print_number_detail("number", type->number, text);
    print_text_detail("field", type->renamed_from, text);
    print_number_detail("variantOf", type->variant_of, text);
    print_text_detail("unit", type->unit, text);
    if (has_mixed_units) {
        krc_build_comma(text);
        krc_build(text, "\"mixedUnits\":true");
    }
    print_aliases("aliases", type->aliases, text);
    print_aliases("recordAliases", records, text);
    krc_build(text, "}");
}

static void print_type(const struct krc_type *type, const char *details, struct krc_strbuf *text)
{
    const struct krc_type *member;
    krc_build(text, "[\"%s\",%d,%d,", krc_kind_name(type->kind), (int)type->scale,
              (int)type->precision);
    krc_build_json(text, type->name != NULL ? type->name : "");
    krc_build_comma(text);
    krc_build_json(text, type->kind == KRC_TYPE_RECORD && type->record != NULL ? type->record : "");
    print_details(type, details, text);
    KRC_EACH_TYPE (member, type) {
        krc_build_comma(text);
        print_type(member, NULL, text);
    }
    krc_build(text, "]");
}

void krc_type_print(const struct krc_type *type, struct krc_type_marks marks,
                    struct krc_strbuf *text)
{
    const char *settled = marks.has_units ? "\"units\":true" : "";
    print_type(type, marks.is_provisional ? "\"provisional\":true" : settled, text);
}

/* ---- Parsing --------------------------------------------------------------------------------- */

enum { HEAD_ITEMS = 5, STORED_DEPTH_MAX = 2 * KRC_TYPE_DEPTH_MAX + 2 /* each may gain a union */ };

static bool parse_head(struct krc_types *types, struct krc_type *type, const struct krc_json *item)
{
    const char *kind = krc_json_text(item);
    int k = KRC_TYPE_RECORD;
    while (k >= 0 && (kind == NULL || strcmp(kind, krc_kind_name((enum krc_type_kind)k)) != 0))
        k--;
    type->kind = (enum krc_type_kind)k;
    type->scale = (int32_t)krc_json_natural(item->next, KRC_DECIMAL_DIGITS);
    item = item->next->next;
    type->precision = (int32_t)krc_json_natural(item, KRC_DECIMAL_DIGITS);
    type->name = krc_types_text(types, krc_json_text(item->next));
    const char *record = krc_json_text(item->next->next);
    type->record = record != NULL && *record != '\0' ? krc_types_text(types, record) : NULL;
    type->is_stored = true;
    if (k == KRC_TYPE_DECIMAL && (type->precision < 1 || type->precision < type->scale))
        return false;
    bool is_time = k >= KRC_TYPE_TIME && k <= KRC_TYPE_LOCAL_TIMESTAMP;
    return k >= 0 && type->name != NULL && record != NULL &&
           (is_time ? type->scale == 3 || type->scale == 6 || type->scale == 9 : type->scale >= 0);
}

static void parse_aliases(struct krc_types *types, struct krc_type_alias **list,
                          const struct krc_json *array)
{
    for (const struct krc_json *item = krc_json_items(array); item != NULL; item = item->next)
        if (krc_json_text(item) != NULL)
            krc_types_add_alias(types, list, item->text);
}

static void parse_details(struct krc_types *types, struct krc_type *type,
                          const struct krc_json *details)
{
    int64_t number = krc_json_natural_of(details, "number", INT32_MAX);
    type->number = number > 0 ? (int32_t)number : 0;
    int64_t owner = krc_json_natural_of(details, "variantOf", KRC_TYPES_MAX);
    type->variant_of = owner > 0 ? (uint32_t)owner : 0;
    type->unit = krc_types_text(types, krc_json_text_of(details, "unit"));
    type->is_branch = krc_json_member(details, "branch") != NULL;
    type->has_mixed_units = krc_json_member(details, "mixedUnits") != NULL;
    type->renamed_from = krc_types_text(types, krc_json_text_of(details, "field"));
    parse_aliases(types, &type->aliases, krc_json_member(details, "aliases"));
    parse_aliases(types, &type->record_aliases, krc_json_member(details, "recordAliases"));
}

static const struct krc_json *after_head(const struct krc_json *json)
{
    const struct krc_json *item = json->first;
    for (int i = 0; i < HEAD_ITEMS; i++)
        item = item->next;
    return item;
}

static bool parse_stored_type(struct krc_types *types, struct krc_type *type,
                              const struct krc_json *json, int depth)
{
    if (krc_json_items(json) == NULL || json->count < HEAD_ITEMS || depth > STORED_DEPTH_MAX ||
        !parse_head(types, type, json->first))
        return false;
    const struct krc_json *item = after_head(json);
    size_t count = json->count - HEAD_ITEMS;
    if (krc_json_is(item, KRC_JSON_OBJECT)) {
        parse_details(types, type, item);
        item = item->next;
        count--;
    }
    if (type->kind < KRC_TYPE_LIST)
        return count == 0;
    if ((type->kind != KRC_TYPE_RECORD && count != 1) ||
        (type->first = krc_types_new(types, count)) == NULL)
        return false;
    for (struct krc_type *member = type->first; member != NULL; member = member->next) {
        if (!parse_stored_type(types, member, item, depth + 1) ||
            member->variant_of > (size_t)(member - type->first) ||
            (member->is_branch && type->kind != KRC_TYPE_RECORD))
            return false;
        item = item->next;
    }
    return true;
}

/* For a text without details.  Only unions and Avro's durations are records without a name. */
static void mark_branches(struct krc_type *type)
{
    struct krc_type *member;
    KRC_EACH_TYPE (member, type) {
        member->is_branch = type->kind == KRC_TYPE_RECORD && type->record == NULL &&
                            strcmp(type->first->name, "months") != 0;
        mark_branches(member);
    }
}

bool krc_type_parse(struct krc_types *types, struct krc_type *type, struct krc_type_marks *marks,
                    const struct krc_json *json)
{
    if (!parse_stored_type(types, type, json, 0))
        return false;
    if (!krc_json_is(after_head(json), KRC_JSON_OBJECT))
        mark_branches(type);
    marks->is_provisional = krc_json_member(after_head(json), "provisional") != NULL;
    marks->has_units = krc_json_member(after_head(json), "units") != NULL;
    return !types->has_failed;
}
