/*
 * Follows the paths of conditions through the types of schemas, and judges their texts.
 */
#include "output/condition_check.h"

#include "base/strbuf.h"
#include "output/decode/path_types.h"
#include "util/cleanup.h"

struct krc_text_verdict {
    enum { TEXT_UNJUDGED, TEXT_OF_OTHER_KIND, TEXT_DOUBTED, TEXT_ALLOWED } state;
    const char *field_is; /* what a doubted text does not suit */
};

/* ---- Types ----------------------------------------------------------------------------------- */

static bool is_among_symbols(const struct krc_type *type, const struct krc_operand *o)
{
    bool has_numbers = type->string_kind == KRC_STRING_SYMBOL && o->is_integer;
    const char *symbol;
    int32_t number;
    for (int i = 0; (symbol = type->symbols.at(type->symbols.self, i, &number)) != NULL; i++)
        if (krc_operand_spells(o, krc_bytes_of(symbol)) || (has_numbers && number == o->integer))
            return true;
    return has_numbers && type->symbols.is_open;
}

static enum krc_type_kind kind_with_unit(const struct krc_type *type)
{
    switch (type->unit != NULL ? krc_type_of_unit(type->unit).type : KRC_VALUE_INTEGER) {
    case KRC_VALUE_INTEGER:
        return type->kind;
    case KRC_VALUE_TIME:
        return KRC_TYPE_TIME;
    case KRC_VALUE_DECIMAL:
        return KRC_TYPE_DECIMAL;
    default:
        return KRC_TYPE_TIMESTAMP;
    }
}

#define A_TIME "a date or a time: write one such as 2027-01-31 or 2027-01-31T12:00:00Z"
#define A_UUID "a UUID: write all its 36 characters"

static const char *objection_to_string(const struct krc_type *type, const struct krc_condition *c)
{
    const struct krc_operand *o = &c->operand;
    if (type->string_kind == KRC_STRING_TIME)
        return o->is_instant ? NULL : A_TIME;
    if (c->op == KRC_IN_ORDER)
        return o->is_number && !o->is_quoted && type->string_kind == KRC_STRING_PLAIN &&
                       type->symbols.self == NULL
                   ? "a string: put quotes around digits to compare them as text"
                   : NULL;
    if (type->symbols.self != NULL)
        return is_among_symbols(type, o) ? NULL : "an enum: write one of";
    return type->string_kind != KRC_STRING_UUID || o->is_uuid ? NULL : A_UUID;
}

/* Returns NULL if a field of this type can satisfy the condition, and otherwise what the field is.  A
 * record or a map has no objection, because some of those are printed as strings. */
static const char *objection_of(const struct krc_type *type, const struct krc_condition *c)
{
    const struct krc_operand *o = &c->operand;
    bool is_equality = c->op != KRC_IN_ORDER;
    switch (kind_with_unit(type)) {
    case KRC_TYPE_BOOLEAN:
        return is_equality && o->is_boolean ? NULL : "a boolean: write =true or =false";
    case KRC_TYPE_FLOAT:
    case KRC_TYPE_DOUBLE:
        if (is_equality && (krc_bytes_are(o->text, "NaN") || krc_bytes_are(o->text, "Infinity") ||
                            krc_bytes_are(o->text, "-Infinity")))
            return NULL;
        [[fallthrough]];
    case KRC_TYPE_INT32:
    case KRC_TYPE_UINT32:
    case KRC_TYPE_INT64:
    case KRC_TYPE_UINT64:
    case KRC_TYPE_DECIMAL:
        return o->is_number ? NULL : "a number: write one such as 12 or 0.5";
    case KRC_TYPE_DATE:
    case KRC_TYPE_TIMESTAMP:
    case KRC_TYPE_LOCAL_TIMESTAMP:
        return o->is_instant || o->is_integer ? NULL : A_TIME;
    case KRC_TYPE_TIME:
        return o->is_time_of_day || o->is_integer ? NULL
                                                  : "a time of day: write one such as 12:00:00";
    case KRC_TYPE_UUID:
        return o->is_uuid || !is_equality ? NULL : A_UUID;
    case KRC_TYPE_STRING:
        return objection_to_string(type, c);
    case KRC_TYPE_LIST:
        return is_equality && o->container.data != NULL
                   ? NULL
                   : "an array: add [] to the path, to compare its items";
    default:
        return NULL;
    }
}

/* What the types at the end of one path say about one text.  A union has several. */
struct type_verdict {
    const struct krc_condition *condition;
    bool is_allowed;
    const struct krc_type *objector;
};

static void judge_by_type(void *arg, const struct krc_type *type, bool)
{
    struct type_verdict *v = arg;
    if (type->kind == KRC_TYPE_JSON) {
        v->is_allowed |= type->json_fallback_reason != KRC_ONLY_NULL;
    } else {
        v->is_allowed |= objection_of(type, v->condition) == NULL;
        v->objector = type;
    }
}

/* ---- Verdicts -------------------------------------------------------------------------------- */

static void allow_text(struct krc_condition_check *check, size_t index)
{
    struct krc_text_verdict *verdict = &check->verdicts[index];
    check->doubts -= verdict->state == TEXT_DOUBTED;
    check->unsettled--;
    verdict->state = TEXT_ALLOWED;
}

static int doubt_text(struct krc_condition_check *check, size_t index, const struct krc_type *type,
                      krc_error *error)
{
    enum { SHOWN_SYMBOLS = 12 };
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf text = {0};
    struct krc_text_verdict *verdict = &check->verdicts[index];
    const char *symbol;
    if (verdict->state == TEXT_DOUBTED)
        return KRC_OK;
    krc_build(&text, "%s", objection_of(type, &check->conditions->list[index]));
    for (int i = 0; type->symbols.self != NULL && i <= SHOWN_SYMBOLS &&
                    (symbol = type->symbols.at(type->symbols.self, i, &(int32_t){0})) != NULL;
         i++)
        krc_build(&text, "%s %.40s", i > 0 ? "," : "", i < SHOWN_SYMBOLS ? symbol : "...");
    KRC_TRY(krc_strbuf_check(&text, error));
    KRC_TRY(krc_arena_keep(&check->arena, &verdict->field_is, krc_built(&text), error));
    verdict->state = TEXT_DOUBTED;
    check->doubts++;
    return KRC_OK;
}

/* Returns 1 once all texts are settled. */
static int judge_by_schema(void *arg, enum krc_record_field which,
                           const struct krc_writer_schema *schema, krc_error *error)
{
    struct krc_condition_check *check = arg;
    KRC_AUTO(krc_described_free) struct krc_described types = {};
    KRC_TRY(krc_describe_schema(&types, schema, error));
    for (size_t i = 0; i < check->conditions->count; i++) {
        struct type_verdict v = {.condition = &check->conditions->list[i]};
        const struct krc_path *path = &check->paths->list[v.condition->path];
        if (check->verdicts[i].state == TEXT_ALLOWED || (int)path->root != (int)which)
            continue;
        krc_each_type_at(&types, path, judge_by_type, &v);
        if (v.is_allowed)
            allow_text(check, i);
        else if (v.objector != NULL)
            KRC_TRY(doubt_text(check, i, v.objector, error));
    }
    return check->unsettled == 0;
}

/* JSON need not obey its schema.  Without a schema, a field may be anything in the next record. */
static int judge_by_field(struct krc_condition_check *check, size_t index,
                          struct krc_field_finder *finder, bool has_schema, krc_error *error)
{
    const struct krc_condition *c = &check->conditions->list[index];
    const struct krc_field_value *field = krc_finder_field(finder, c->path);
    int suits = c->op == KRC_IN_ORDER ? krc_field_order(field, &c->operand) != KRC_UNORDERED
                : has_schema ? krc_field_equals(field, &c->operand, &finder->found.scratch, error)
                             : 1;
    if (suits == 1)
        allow_text(check, index);
    else if (!has_schema && check->verdicts[index].state == TEXT_UNJUDGED)
        check->verdicts[index].state = TEXT_OF_OTHER_KIND;
    return suits < 0 ? suits : KRC_OK;
}

int krc_condition_check_record(struct krc_condition_check *check, struct krc_field_finder *finder,
                               krc_error *error)
{
    for (size_t i = 0; check->unsettled > 0 && i < check->conditions->count; i++) {
        if (check->verdicts[i].state == TEXT_ALLOWED)
            continue;
        int path = check->conditions->list[i].path, state = krc_finder_find(finder, path, error);
        KRC_TRY(state);
        enum krc_path_root root = check->paths->list[path].root;
        const struct krc_writer_schema *schema = root <= KRC_PATH_VALUE
                                                     ? &finder->found.parts[root].schema
                                                     : &(struct krc_writer_schema){0};
        if (schema->self != NULL && schema->self != check->latest[root].self) {
            check->latest[root] = *schema;
            KRC_TRY(judge_by_schema(check, (enum krc_record_field)root, schema, error));
        }
        if (state == KRC_FIELD_HAS_VALUE && check->verdicts[i].state != TEXT_ALLOWED)
            KRC_TRY(judge_by_field(check, i, finder, schema->self != NULL, error));
    }
    return KRC_OK;
}

int krc_condition_check_versions(struct krc_condition_check *check,
                                 struct krc_field_decoder *decoder, const char *topic,
                                 krc_error *error)
{
    KRC_KEY_AND_VALUE (which)
        if (check->unsettled > 0 && check->paths->of_root[which] != 0)
            KRC_TRY(krc_each_known_schema(decoder, which, topic, &check->latest[which], false,
                                          judge_by_schema, check, error));
    return KRC_OK;
}

/* ---- The check ------------------------------------------------------------------------------- */

/* A null is always possible, and a pattern suits the text of any value. */
static bool needs_judging(const struct krc_condition *c)
{
    return c->op != KRC_MATCHING && !c->operand.is_null;
}

int krc_check_condition_wording(const struct krc_conditions *conditions,
                                const struct krc_paths *paths, krc_error *error)
{
    for (size_t i = 0; i < conditions->count; i++) {
        const struct krc_condition *c = &conditions->list[i];
        const struct krc_path *path = &paths->list[c->path];
        const struct krc_type type = {.kind = path->root == KRC_PATH_TIMESTAMP ? KRC_TYPE_TIMESTAMP
                                                                               : KRC_TYPE_INT64};
        const char *field_is =
            path->root > KRC_PATH_TOPIC && needs_judging(c) ? objection_of(&type, c) : NULL;
        if (field_is != NULL)
            return krc_fail(error, KRC_E_INVALID, "invalid --where \"%.200s\": the field is %s",
                            c->text, field_is);
        if (path->text[strlen(path->text) - 1] == ' ')
            return krc_fail(
                error, KRC_E_INVALID,
                "invalid --where for \"%.200s\": write no blanks around the operator, or "
                "else the name as [\"NAME \"]",
                path->text);
        if (c->op == KRC_IN_ORDER && !c->operand.is_quoted && c->operand.text.len > 0 &&
            *c->operand.text.data == ' ')
            return krc_fail(error, KRC_E_INVALID,
                            "invalid --where \"%.200s\": write no blanks around the operator, or "
                            "else the text in quotes",
                            c->text);
    }
    return KRC_OK;
}

int krc_condition_check_open(struct krc_condition_check *check,
                             const struct krc_conditions *conditions, const struct krc_paths *paths,
                             krc_error *error)
{
    *check = (struct krc_condition_check){conditions, .paths = paths};
    size_t size = (conditions->count + 1) * sizeof *check->verdicts;
    if ((check->verdicts = krc_arena_take(&check->arena, size)) == NULL)
        return krc_fail_nomem(error, size);
    check->unsettled = conditions->count;
    for (size_t i = 0; i < conditions->count; i++)
        if (!needs_judging(&conditions->list[i]) ||
            paths->list[conditions->list[i].path].root > KRC_PATH_HEADERS)
            allow_text(check, i);
    return KRC_OK;
}

void krc_condition_check_close(struct krc_condition_check *check)
{
    krc_arena_free(&check->arena);
    *check = (struct krc_condition_check){0};
}

int krc_condition_check_refuse(const struct krc_condition_check *check, krc_error *error)
{
    for (size_t i = 0; check->doubts > 0; i++)
        if (check->verdicts[i].state == TEXT_DOUBTED)
            return krc_fail(error, KRC_E_INVALID,
                            "no known schema allows --where \"%.120s\": the field is %.240s; for a "
                            "future schema, add -X record.filter.check.paths=false",
                            check->conditions->list[i].text, check->verdicts[i].field_is);
    return KRC_OK;
}

int krc_condition_check_kinds(const struct krc_condition_check *check, krc_error *error)
{
    for (size_t i = 0; check->unsettled > 0 && i < check->conditions->count; i++)
        if (check->verdicts[i].state == TEXT_OF_OTHER_KIND)
            return krc_fail(
                error, KRC_E_INVALID,
                "--where \"%.200s\" has met only values of another kind: compare a number "
                "with a number, and put quotes around digits to compare them as text",
                check->conditions->list[i].text);
    return KRC_OK;
}
