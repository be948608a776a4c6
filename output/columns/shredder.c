/*
 * A frame is pushed only for a column that has members, so their depth limits the stack.
 */
#include "output/columns/shredder.h"

#include <strings.h>

#include "output/columns/scalar.h"

static int refuse(const struct krc_column *column, const struct krc_value *value, krc_error *error)
{
    bool is_text = value->type == KRC_VALUE_STRING || value->type == KRC_VALUE_FIELD;
    if (is_text && column->type.kind == KRC_TYPE_STRING)
        return krc_fail(error, KRC_E_CORRUPT, "a string is not valid UTF-8");
    return krc_fail(error, KRC_E_CORRUPT, "the data does not fit the type of the column \"%s\"",
                    column->type.name);
}

/* After each value: the next one in a list or map continues it. */
static int advance(struct krc_shredder *s, size_t cost, krc_error *error)
{
    struct krc_shred_frame *f = s->top;
    if (f->column != NULL && f->column->type.kind != KRC_TYPE_RECORD)
        f->repetition = f->column->repeated + 1;
    s->budget -= (int64_t)cost;
    return s->budget >= 0 ? KRC_OK
                          : krc_fail(error, KRC_E_CORRUPT, "the columns would be too large");
}

static bool is_begin(const struct krc_value *value)
{
    return value->type <= KRC_VALUE_RECORD;
}

static bool is_end(const struct krc_value *value)
{
    return value->type >= KRC_VALUE_END_LIST && value->type <= KRC_VALUE_END_RECORD;
}

/* Prints straight into the column.  In a column of strings, it removes the quotes. */
static int put_json(struct krc_shredder *s, const struct krc_value *value, krc_error *error)
{
    struct krc_column *leaf = s->top->target;
    struct krc_buffer *bytes = &leaf->bytes;
    if (s->json_depth == 0) {
        s->json_start = bytes->len;
        s->printer = krc_json_printer_to(bytes, bytes->len + (size_t)s->budget);
    }
    KRC_TRY(s->printer.visitor.visit(&s->printer.visitor, value, error));
    s->json_depth = s->json_depth + is_begin(value) - is_end(value);
    if (s->json_depth > 0)
        return KRC_OK;
    if (leaf->type.kind == KRC_TYPE_STRING) {
        bytes->len -= 2;
        memmove(bytes->data + s->json_start, bytes->data + s->json_start + 1,
                bytes->len - s->json_start);
    }
    krc_put_number(leaf, s->top->repetition, (int64_t)(bytes->len - s->json_start));
    return advance(s, bytes->len - s->json_start, error);
}

static int begin_nested(struct krc_shredder *s, const struct krc_value *value, krc_error *error)
{
    static const enum krc_type_kind kinds[] = {KRC_TYPE_LIST, KRC_TYPE_MAP, KRC_TYPE_RECORD};
    struct krc_shred_frame *outer = s->top;
    struct krc_column *c = outer->target, *target = NULL;
    if (c->type.kind != kinds[value->type])
        return refuse(c, value, error);
    if (c->type.kind != KRC_TYPE_RECORD)
        target = c->type.kind == KRC_TYPE_MAP ? c + 2 : c + 1;
    else if (outer == s->frames && !krc_is_same_record(c->type.record, value->name))
        return krc_fail(error, KRC_E_CORRUPT, "the type is \"%s\", but the columns are for \"%s\"",
                        value->name != NULL ? value->name : "",
                        c->type.record != NULL ? c->type.record : "");
    *++s->top = (struct krc_shred_frame){c, target, outer->repetition, 1, ++s->serial};
    return KRC_OK;
}

static int end_nested(struct krc_shredder *s, krc_error *error)
{
    const struct krc_shred_frame *f = s->top--;
    struct krc_column *c = f->column, *field;
    if (c->type.kind != KRC_TYPE_RECORD && f->repetition > c->repeated)
        return advance(s, 0, error);
    if (c->type.kind != KRC_TYPE_RECORD)
        krc_put_nothing(c, f->repetition, c->defined);
    else if (f->filled < c->span)
        KRC_EACH_MEMBER (field, c)
            if (field->seen_in != f->serial)
                krc_put_null(field, f->repetition);
    return advance(s, c->span - f->filled, error);
}

static int enter_field(struct krc_shred_frame *f, struct krc_column *c)
{
    c->seen_in = f->serial;
    f->filled += c->span;
    f->target = c;
    return KRC_OK;
}

/* Fields mostly come in the order of the columns, so the search begins after the last one. */
static int find_field(struct krc_shred_frame *f, struct krc_bytes name, krc_error *error)
{
    struct krc_column *first = f->column + 1, *end = f->column + f->column->span;
    struct krc_column *c = f->target != NULL ? f->target + f->target->span : first;
    for (size_t passed = 1; passed < f->column->span; passed += c->span, c += c->span) {
        if (c == end)
            c = first;
        if (c->field.len == name.len && memcmp(c->field.data, name.data, name.len) == 0 &&
            c->seen_in != f->serial)
            return enter_field(f, c);
    }
    KRC_EACH_MEMBER (c, f->column)
        if (c->field.len == name.len && c->seen_in != f->serial &&
            strncasecmp((const char *)c->field.data, (const char *)name.data, name.len) == 0)
            return enter_field(f, c);
    return krc_fail(error, KRC_E_CORRUPT, "there is no column for the field \"%.*s\"",
                    (int)name.len, (const char *)name.data);
}

static int take_name(struct krc_shred_frame *f, const struct krc_value *value, krc_error *error)
{
    struct krc_column *keys = f->column + 1;
    if (f->column->type.kind == KRC_TYPE_RECORD)
        return find_field(f, value->bytes, error);
    return krc_put_scalar(keys, f->repetition, value) ? KRC_OK : refuse(keys, value, error);
}

static int visit(struct krc_visitor *visitor, const struct krc_value *value, krc_error *error)
{
    struct krc_shredder *s = (struct krc_shredder *)visitor;
    struct krc_column *c = s->top->target;
    if (s->json_depth > 0)
        return put_json(s, value, error);
    if (value->type == KRC_VALUE_FIELD)
        return take_name(s->top, value, error);
    if (is_end(value))
        return end_nested(s, error);
    if (value->type == KRC_VALUE_NULL) {
        krc_put_null(c, s->top->repetition);
        return advance(s, c->span, error);
    }
    if (c->type.kind == KRC_TYPE_JSON ||
        (c->type.kind == KRC_TYPE_STRING &&
         (value->type == KRC_VALUE_DECIMAL || value->type == KRC_VALUE_UUID)))
        return put_json(s, value, error);
    if (is_begin(value))
        return begin_nested(s, value, error);
    size_t before = c->bytes.len; /* a symbol of an enum can be long */
    return krc_put_scalar(c, s->top->repetition, value) ? advance(s, c->bytes.len - before, error)
                                                        : refuse(c, value, error);
}

static bool is_typed(const struct krc_visitor *visitor)
{
    return ((const struct krc_shredder *)visitor)->top->target->type.kind != KRC_TYPE_JSON;
}

static bool wants_bare_branch(const struct krc_visitor *visitor)
{
    const struct krc_column *c = ((const struct krc_shredder *)visitor)->top->target;
    return c != NULL && c->type.kind != KRC_TYPE_JSON && c->type.kind != KRC_TYPE_RECORD;
}

void krc_shredder_begin(struct krc_shredder *s, struct krc_column *column, size_t len)
{
    s->visitor = (struct krc_visitor){visit, is_typed, wants_bare_branch};
    s->top = s->frames;
    s->top->target = column;
    s->budget = (int64_t)krc_decoded_max(len);
    s->json_depth = 0;
    for (struct krc_column *c = column; c < column + column->span; c++) {
        c->mark.entries = c->entries;
        c->mark.values = c->values;
        c->mark.bytes = c->bytes.len;
    }
}

void krc_shredder_undo(struct krc_shredder *s)
{
    struct krc_column *column = s->frames->target;
    for (struct krc_column *c = column; c < column + column->span; c++) {
        c->entries = c->mark.entries;
        c->values = c->mark.values;
        c->bytes.len = c->mark.bytes;
    }
}
