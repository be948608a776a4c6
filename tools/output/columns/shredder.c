/*
 * Splits a decoded, nested value into columns.
 *
 * A frame is pushed only for a route that has members, so the depth of types limits the stack.
 */
#include "output/columns/shredder.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/utf8.h"
#include "output/columns/scalar.h"
#include "output/decode/field_path.h"
#include "output/schema/match.h"
#include "util/utf8_check.h"

#define UNFIT "the data does not fit the type of the column"
#define NOT_TEXT "a string is not valid UTF-8"
#define TOO_LARGE "the columns would be too large"

static int shred(struct krc_visitor *visitor, const struct krc_value *value, krc_error *error);

/* The innermost one around the present value.  Routes are not constant in their owner. */
static void want_detour(struct krc_shredder *s)
{
    const struct krc_shred_frame *f = s->top;
    while (f > s->frames && f->target->detour == NULL)
        f--;
    struct krc_detour *detour = f->target->detour;
    if (detour == NULL || detour->usual != NULL)
        return;
    detour->usual = (struct krc_route *)(uintptr_t)f->target;
    detour->next = s->wanted;
    s->wanted = detour;
}

/* The column stays null.  `why` is not in `error`. */
static int fail_field(struct krc_shredder *s, const struct krc_column *column, const char *why,
                      krc_error *error)
{
    enum { FAULTS_BYTES = 256 }; /* after which no other one begins */
    char path[200];
    size_t len = strlen(s->faults);
    if (s->top == s->frames)
        return krc_fail(error, KRC_E_CORRUPT, "%s", why);
    want_detour(s);
    s->null_fields++;
    if (column == s->last_fault)
        return KRC_OK;
    s->last_fault = column;
    if (len > FAULTS_BYTES) {
        s->unnamed_fields++;
        return KRC_OK;
    }
    krc_column_path(column, path, sizeof path);
    snprintf(s->faults + len, sizeof s->faults - len, "%s%s: %.200s%s", len > 0 ? "; " : "", path,
             why, strlen(why) > 200 ? "..." : "");
    return KRC_OK;
}

/* A symbol of an enum can be long. */
static int spend_bytes(struct krc_shredder *s, size_t bytes, krc_error *error)
{
    s->bytes_left -= (int64_t)bytes;
    return s->bytes_left >= 0 ? KRC_OK : krc_fail(error, KRC_E_CORRUPT, TOO_LARGE);
}

static bool is_begin(const struct krc_value *value)
{
    return value->type <= KRC_VALUE_RECORD;
}

static bool is_end(const struct krc_value *value)
{
    return value->type >= KRC_VALUE_END_LIST && value->type <= KRC_VALUE_END_RECORD;
}

/* ---- Values that are printed or skipped ------------------------------------------------------- */

/* JSON's grammar allows them, but DuckDB fails a query for one. */
static bool has_lone_surrogate(struct krc_bytes json)
{
    const uint8_t *at = json.data, *end = at + json.len;
    while ((at = memchr(at, '\\', (size_t)(end - at))) != NULL) {
        uint32_t character;
        size_t len = krc_utf16_unescape((const char *)at, (size_t)(end - at), &character);
        if (len > 0 && character >= 0xd800 && character <= 0xdfff)
            return true;
        at += len > 0 ? len : 2;
    }
    return false;
}

/* A column of strings gets a decimal, a time or a UUID without the quotes. */
static int put_printed(struct krc_shredder *s, krc_error *error)
{
    struct krc_bytes text = {s->scratch.data, s->scratch.len};
    if (s->top->target->kind == KRC_ROUTE_SCALAR) {
        if (text.data[0] != '"')
            return fail_field(s, s->whole.leaf, UNFIT, error);
        text = (struct krc_bytes){text.data + 1, text.len - 2};
    } else if (has_lone_surrogate(text)) {
        return fail_field(s, s->whole.leaf, "a string has half of a surrogate pair", error);
    }
    krc_put_bytes(s->whole.leaf, s->whole.slot, text);
    return spend_bytes(s, text.len, error);
}

static int take_whole(struct krc_visitor *visitor, const struct krc_value *value, krc_error *error)
{
    struct krc_shredder *s = (struct krc_shredder *)visitor;
    struct krc_column *leaf = s->whole.leaf;
    s->whole.depth = s->whole.depth + is_begin(value) - is_end(value);
    visitor->visit = s->whole.depth > 0 ? take_whole : shred;
    visitor->counts_fields = s->whole.depth == 0;
    if (leaf == NULL)
        return KRC_OK;
    int rc = s->whole.printer.visitor.visit(&s->whole.printer.visitor, value, error);
    if (rc != KRC_E_CORRUPT)
        return rc < 0 || s->whole.depth > 0 ? rc : put_printed(s, error);
    krc_error why = *error;
    s->whole.leaf = NULL;
    return fail_field(s, leaf, why.message, error);
}

static int print_value(struct krc_shredder *s, size_t slot, const struct krc_value *value,
                       krc_error *error)
{
    s->scratch.len = 0;
    s->whole.leaf = s->top->target->column;
    s->whole.slot = slot;
    s->whole.printer = krc_json_printer_to(&s->scratch, (size_t)s->bytes_left);
    return take_whole(&s->visitor, value, error);
}

static int skip_value(struct krc_shredder *s, const struct krc_value *value, const char *why,
                      krc_error *error)
{
    s->whole.leaf = NULL;
    KRC_TRY(fail_field(s, s->top->target->column, why, error));
    return take_whole(&s->visitor, value, error);
}

/* ---- Nesting --------------------------------------------------------------------------------- */

static int begin_nested(struct krc_shredder *s, size_t slot, const struct krc_value *value,
                        krc_error *error)
{
    static const enum krc_type_kind kinds[] = {KRC_TYPE_LIST, KRC_TYPE_MAP, KRC_TYPE_RECORD};
    const struct krc_route *route = s->top->target;
    struct krc_column *c = route->column;
    enum krc_type_kind kind = route->kind == KRC_ROUTE_UNION ? KRC_TYPE_RECORD : c->type.kind;
    if (!is_begin(value) || kind != kinds[value->type])
        return skip_value(s, value, UNFIT, error);
    if (route->kind == KRC_ROUTE_NESTED) {
        if (!(kind == KRC_TYPE_RECORD ? krc_put_record(c, slot) : krc_put_number(c, slot, 0)))
            return krc_columns_check(c, error);
        slot = c->values - 1;
    }
    *++s->top = (struct krc_shred_frame){route,
                                         route->members,
                                         route->members,
                                         slot,
                                         kind == KRC_TYPE_RECORD ? route->count : 0,
                                         kind == KRC_TYPE_LIST ? c : NULL};
    return KRC_OK;
}

static int put_map_key(struct krc_shred_frame *f, struct krc_bytes key, krc_error *error)
{
    struct krc_column *map = f->route->column;
    if (f->fields > 0 || map->type.kind != KRC_TYPE_MAP)
        return krc_fail(error, KRC_E_CORRUPT, UNFIT);
    f->slot = krc_put_item(map);
    krc_put_bytes(map + 1, f->slot, key);
    return krc_columns_check(map + 1, error);
}

static int compare_map_keys(const void *one, const void *other)
{
    const struct krc_bytes *a = one, *b = other;
    return a->len != b->len ? (a->len > b->len) - (a->len < b->len)
                            : memcmp(a->data, b->data, a->len);
}

/* What engines would refuse in the last `count` keys; NULL: nothing.  `list` has room for them. */
static const char *fault_of_keys(const struct krc_column *keys, size_t count,
                                 struct krc_bytes *list)
{
    const uint8_t *end = krc_column_data(keys) + krc_column_bytes(keys);
    for (size_t i = 0; i < count; i++) {
        size_t len = (size_t)keys->numbers[keys->values - 1 - i];
        list[i] = (struct krc_bytes){end -= len, len};
        if (!krc_is_utf8_text(list[i]))
            return NOT_TEXT;
    }
    qsort(list, count, sizeof *list, compare_map_keys);
    for (size_t i = 1; i < count; i++)
        if (compare_map_keys(&list[i - 1], &list[i]) == 0)
            return "a map has a key twice";
    return NULL;
}

__attribute__((noinline)) static int end_nested(struct krc_shredder *s, krc_error *error)
{
    const struct krc_shred_frame *f = s->top--;
    struct krc_column *c = f->route->column;
    if (f->fields > 0 || c->type.kind == KRC_TYPE_RECORD)
        return KRC_OK;
    int64_t items = c->numbers[c->values - 1], cells = items * (int64_t)(c->span - 1);
    const char *why = cells > s->cells_left ? TOO_LARGE : NULL;
    if (why == NULL && f->list == NULL && items > 0) {
        KRC_TRY(krc_buffer_reserve(&s->scratch, (size_t)items * sizeof(struct krc_bytes), error));
        why = fault_of_keys(c + 1, (size_t)items, (void *)s->scratch.data);
    }
    if (why == NULL) {
        s->cells_left -= cells;
        return KRC_OK;
    }
    krc_column_truncate(c, c->slots - 1);
    return fail_field(s, c, why, error);
}

/* ---- Values ---------------------------------------------------------------------------------- */

/* Such as "-36:00:00.000". */
static int put_duration(struct krc_shredder *s, size_t slot, const struct krc_value *value,
                        krc_error *error)
{
    unsigned long long per_second = 1, ticks = (unsigned long long)value->integer;
    char text[64];
    for (int i = 0; i < value->scale; i++)
        per_second *= 10;
    ticks = value->integer < 0 ? -ticks : ticks;
    unsigned long long seconds = ticks / per_second;
    snprintf(text, sizeof text, "%s%02llu:%02llu:%02llu.%0*llu", value->integer < 0 ? "-" : "",
             seconds / 3600, seconds / 60 % 60, seconds % 60, (int)value->scale,
             ticks % per_second);
    krc_put_bytes(s->top->target->column, slot, krc_bytes_of(text));
    return spend_bytes(s, strlen(text), error);
}

static const char *why_unfit(const struct krc_route *route, const struct krc_value *value)
{
    if (route->column->type.kind == KRC_TYPE_STRING && value->type >= KRC_VALUE_STRING)
        return NOT_TEXT;
    return route->is_duration ? UNFIT ": it is not a time of day; --portable keeps it as a string"
                              : UNFIT;
}

static int put_converted(struct krc_shredder *s, size_t slot, const struct krc_value *value,
                         krc_error *error)
{
    struct krc_column *leaf = s->top->target->column;
    size_t before = leaf->bytes.len;
    bool is_string = leaf->type.kind == KRC_TYPE_STRING;
    if (is_string && value->type == KRC_VALUE_TIME && s->top->target->is_duration &&
        !krc_is_within_day(value))
        return put_duration(s, slot, value, error);
    if ((is_string && (value->type == KRC_VALUE_UUID || value->type == KRC_VALUE_TIME)) ||
        (value->type == KRC_VALUE_DECIMAL && (is_string || leaf->type.kind == KRC_TYPE_BYTES)))
        return print_value(s, slot, value, error);
    enum krc_fit fit = krc_put_scalar(leaf, slot, value);
    s->is_truncated |= fit == KRC_FITS_TRUNCATED || value->is_truncated;
    if (fit != KRC_UNFIT)
        return spend_bytes(s, leaf->bytes.len - before, error);
    return skip_value(s, value, why_unfit(s->top->target, value), error);
}

static int put_routed(struct krc_shredder *s, size_t slot, const struct krc_value *value,
                      krc_error *error)
{
    const struct krc_route *route = s->top->target;
    if (route->kind == KRC_ROUTE_UNUSED) {
        s->whole.leaf = NULL;
        return take_whole(&s->visitor, value, error);
    }
    struct krc_column *c = route->enters_union ? route->column->parent : route->column;
    if (route->kind != KRC_ROUTE_NOWHERE && c->slots > slot) {
        krc_column_truncate(c, slot); /* of JSON's members with one name, the last counts */
        s->is_truncated = true;
    }
    if (route->copy != NULL)
        krc_put_copy(route->copy, slot, *value, route->copy_scale);
    if (value->type == KRC_VALUE_NULL)
        return KRC_OK;
    if (route->kind <= KRC_ROUTE_UNFIT && value->type != KRC_VALUE_INVALID)
        return skip_value(s, value,
                          route->kind == KRC_ROUTE_UNFIT ? UNFIT : "a field has no column", error);
    if (route->enters_union) {
        if (!krc_put_record(c, slot))
            return krc_columns_check(c, error);
        slot = c->values - 1;
    }
    if (route->kind == KRC_ROUTE_JSON || value->type == KRC_VALUE_INVALID) /* it says why */
        return print_value(s, slot, value, error);
    return route->kind == KRC_ROUTE_SCALAR ? put_converted(s, slot, value, error)
                                           : begin_nested(s, slot, value, error);
}

__attribute__((noinline)) static int shred_any(struct krc_shredder *s,
                                               const struct krc_value *value, krc_error *error)
{
    struct krc_shred_frame *f = s->top;
    if (value->type == KRC_VALUE_FIELD)
        return put_map_key(f, value->bytes, error);
    return put_routed(s, f->list != NULL ? krc_put_item(f->list) : f->slot, value, error);
}

__attribute__((noinline)) static int shred_plain(struct krc_shredder *s,
                                                 const struct krc_value *value, krc_error *error)
{
    struct krc_shred_frame *f = s->top;
    struct krc_column *leaf = f->target->column;
    size_t slot = f->list != NULL ? krc_put_item(f->list) : f->slot;
    if (leaf->slots > slot || (value->type == KRC_VALUE_STRING && !krc_is_utf8_text(value->bytes)))
        return put_routed(s, slot, value, error);
    if (value->type != KRC_VALUE_STRING) {
        s->is_truncated |= value->is_truncated;
        krc_put_number(leaf, slot, value->integer);
        return KRC_OK;
    }
    krc_put_bytes(leaf, slot, value->bytes);
    return spend_bytes(s, value->bytes.len, error);
}

/* What it calls is not inline, so that the most frequent values need no frame on the stack. */
static int shred(struct krc_visitor *visitor, const struct krc_value *value, krc_error *error)
{
    struct krc_shredder *s = (struct krc_shredder *)visitor;
    struct krc_shred_frame *f = s->top;
    if (value->type == KRC_VALUE_FIELD && (uint32_t)value->scale < f->fields) {
        f->next = &f->route->members[value->scale];
        return KRC_OK;
    }
    if (is_end(value))
        return end_nested(s, error);
    const struct krc_route *route = f->target = f->next;
    struct krc_column *leaf = route->column;
    f->next += f->fields > 0;
    if (value->type != route->plain || value->type == KRC_VALUE_INVALID)
        return shred_any(s, value, error);
    if (value->type == KRC_VALUE_STRING || f->list != NULL || leaf->slots != f->slot ||
        leaf->values == leaf->capacity || value->is_truncated)
        return shred_plain(s, value, error);
    leaf->slots++;
    krc_prefetch_after(leaf->numbers + leaf->values);
    leaf->numbers[leaf->values++] = value->integer;
    return KRC_OK;
}

/* False: it needs more than to be appended. */
static inline bool append_plain(struct krc_shredder *s, const struct krc_route *route, size_t slot,
                                const struct krc_value *value)
{
    struct krc_column *leaf = route->column;
    if (leaf->slots > slot)
        return false;
    if (value->type != route->plain)
        return value->type == KRC_VALUE_NULL && !route->enters_union;
    if (value->type != KRC_VALUE_STRING)
        return krc_put_number(leaf, slot, value->integer);
    if ((int64_t)value->bytes.len > s->bytes_left || !krc_is_utf8_text(value->bytes))
        return false;
    s->bytes_left -= (int64_t)value->bytes.len;
    krc_put_bytes(leaf, slot, value->bytes);
    return true;
}

static int shred_fields(struct krc_visitor *visitor, const struct krc_value *values, size_t count,
                        krc_error *error)
{
    struct krc_shredder *s = (struct krc_shredder *)visitor;
    const struct krc_route *route = s->top->next;
    size_t slot = s->top->slot;
    s->top->next += count;
    for (const struct krc_value *value = values; value < values + count; value++, route++) {
        if (append_plain(s, route, slot, value) || route->kind == KRC_ROUTE_UNUSED)
            continue;
        s->top->target = route;
        KRC_TRY(put_routed(s, slot, value, error));
    }
    return KRC_OK;
}

static bool is_typed(const struct krc_visitor *visitor)
{
    const struct krc_shredder *s = (const struct krc_shredder *)visitor;
    return s->whole.depth == 0 && s->top->next->kind > KRC_ROUTE_JSON;
}

static const struct krc_json_shape *shape_of_document(const struct krc_visitor *visitor)
{
    const struct krc_route *next = ((const struct krc_shredder *)visitor)->top->next;
    return is_typed(visitor) ? next->shape : NULL;
}

/* ---- Fields that no schema declares ---------------------------------------------------------- */

static void build_path(struct krc_strbuf *path, const struct krc_column *c)
{
    if (c->parent->parent == NULL) {
        krc_build(path, "%s", c->type.name);
        return;
    }
    build_path(path, c->parent);
    if (c->parent->type.kind != KRC_TYPE_RECORD)
        krc_build(path, c->parent->type.kind == KRC_TYPE_LIST ? "[]" : ".KEY");
    else if (!c->type.is_branch)
        krc_build_path_step(path, krc_bytes_of(krc_field_name_of(&c->type)));
}

static bool has_whole_record(const struct krc_column *column)
{
    for (const struct krc_column *c = column; c < column + column->span; c++)
        if (c->type.kind == KRC_TYPE_RECORD && c->type.use == KRC_ALL_USED)
            return true;
    return column->type.kind == KRC_TYPE_JSON;
}

/* Returns whether the first `count` steps of a path lead to a column.  They may name an envelope's payload
 * first. */
static bool leads_to_column(const struct krc_path *path, int count, const struct krc_column *c)
{
    if (c->parent->parent == NULL)
        return count == 0 || (count == 1 && krc_bytes_are(path->steps->name, "payload"));
    return count > 0 && c->parent->type.kind == KRC_TYPE_RECORD &&
           path->steps[count - 1].index == KRC_STEP_MEMBER &&
           krc_bytes_are(path->steps[count - 1].name, krc_field_name_of(&c->type)) &&
           leads_to_column(path, count - 1, c->parent);
}

static bool has_own_column(const struct krc_shredder *s, const struct krc_column *record,
                           struct krc_bytes name)
{
    KRC_EACH_PATH (i, s->listed != NULL ? s->listed->of_root[s->which] : 0) {
        const struct krc_path *path = &s->listed->list[i];
        if (path->count > 0 && path->steps[path->count - 1].index == KRC_STEP_MEMBER &&
            krc_bytes_compare(path->steps[path->count - 1].name, name) == 0 &&
            leads_to_column(path, path->count - 1, record))
            return true;
    }
    return false;
}

/* Such a field is missing only from a record whose members are all wanted. */
static void note_undeclared(struct krc_visitor *visitor, struct krc_bytes name)
{
    struct krc_shredder *s = (struct krc_shredder *)visitor;
    if (name.data == NULL) {
        s->misses_field =
            has_whole_record(s->routes->column) || s->routes->type->use == KRC_ALL_USED;
        return;
    }
    const struct krc_column *record =
        s->top->route != NULL ? s->top->route->column : s->routes->column;
    bool is_wanted = s->whole.depth > 0
                         ? s->whole.leaf != NULL
                         : record->type.use == KRC_ALL_USED && !has_own_column(s, record, name);
    if (is_wanted && s->first_undeclared.buffer.len == 0 && s->whole.depth == 0) {
        build_path(&s->first_undeclared, record);
        krc_build_path_step(&s->first_undeclared, name);
    }
    s->misses_field |= is_wanted;
}

/* ---- The visitor ----------------------------------------------------------------------------- */

static int take_writer_schema(struct krc_visitor *visitor, const struct krc_writer_schema *schema,
                              krc_error *error)
{
    struct krc_shredder *s = (struct krc_shredder *)visitor;
    if (s->taken == NULL)
        KRC_TRY(krc_routes_find(s->routes, schema, &s->root, error));
    s->frames->next = s->root;
    return KRC_OK;
}

void krc_shredder_begin(struct krc_shredder *s, struct krc_column_routes *routes, size_t slot,
                        size_t len, size_t cells)
{
    s->visitor = (struct krc_visitor){
        shred,        is_typed,       take_writer_schema, .counts_fields = true, shape_of_document,
        shred_fields, note_undeclared};
    s->faults[0] = '\0';
    s->null_fields = s->unnamed_fields = 0;
    s->is_truncated = s->misses_field = false;
    s->routes = routes;
    s->top = s->frames;
    s->top->slot = slot;
    s->bytes_left = (int64_t)krc_decoded_max(len);
    s->cells_left = (int64_t)cells;
    s->last_fault = NULL;
    s->whole.depth = 0;
}

static void change_places(struct krc_detour *detour)
{
    struct krc_route other = *detour->usual;
    *detour->usual = detour->route;
    detour->route = other;
}

void krc_shredder_take_detours(struct krc_shredder *s)
{
    for (struct krc_detour *detour; (detour = s->wanted) != NULL; s->taken = detour) {
        s->wanted = detour->next;
        detour->next = s->taken;
        change_places(detour);
    }
}

void krc_shredder_leave_detours(struct krc_shredder *s)
{
    for (; s->wanted != NULL; s->wanted = s->wanted->next)
        s->wanted->usual = NULL;
    for (; s->taken != NULL; s->taken = s->taken->next) {
        change_places(s->taken);
        s->taken->usual = NULL;
    }
}

void krc_shredder_free(struct krc_shredder *s)
{
    krc_buffer_free(&s->scratch);
    krc_strbuf_free(&s->first_undeclared);
}
