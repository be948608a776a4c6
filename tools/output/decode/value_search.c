/*
 * Follows paths through the values of a decoder.  It sees one value at a time, so it keeps a stack of
 * the containers that paths lead into, and only counts the others.
 */
#include "output/decode/value_search.h"

#include "util/utf8_check.h"

/* ---- Scalars --------------------------------------------------------------------------------- */

/* A decoder's bytes are valid only during its call. */
static int keep_scalar(struct krc_field_search *s, uint64_t path, struct krc_value value,
                       krc_error *error)
{
    if (value.type >= KRC_VALUE_STRING && !krc_is_in_record(s, value.bytes)) {
        struct krc_buffer *copy = krc_buffer_of_path(s->found, path);
        KRC_TRY(krc_buffer_append(copy, value.bytes.data, value.bytes.len, error));
        value.bytes.data = copy->len > 0 ? copy->data : (const uint8_t *)"";
    }
    krc_field_set(&s->found->values[path], KRC_TYPED_BY_SCHEMA, value);
    return KRC_OK;
}

static int check_scalar(const struct krc_value *value, krc_error *error)
{
    if (value->type == KRC_VALUE_INVALID)
        return krc_fail(error, KRC_E_CORRUPT, "%.*s", (int)value->bytes.len,
                        (const char *)value->bytes.data);
    return value->type == KRC_VALUE_STRING && !krc_is_utf8_text(value->bytes)
               ? krc_fail(error, KRC_E_CORRUPT, "a string is not valid UTF-8")
               : KRC_OK;
}

static int find_scalar(struct krc_value_search *v, uint64_t ending, const struct krc_value *value,
                       krc_error *error)
{
    const struct krc_value_hints *hints = &v->visitor.hints;
    if (!v->search->paths->reads_times)
        KRC_TRY(check_scalar(value, error));
    KRC_EACH_PATH (i, ending) {
        struct krc_field_value *field = &v->search->found->values[i];
        KRC_TRY(keep_scalar(v->search, i, *value, error));
        field->string_kind = hints->string_kind;
        if (hints->string_kind == KRC_STRING_SYMBOL)
            field->stored = (struct krc_value){KRC_VALUE_INTEGER, .integer = hints->symbol_number};
        if (hints->unit != NULL)
            krc_field_apply_unit(field, hints->unit);
    }
    return KRC_OK;
}

/* ---- Containers ------------------------------------------------------------------------------ */

static int print_value(struct krc_value_search *v, const struct krc_value *value, krc_error *error)
{
    return v->visitor.is_at_default ? KRC_OK
                                    : v->printer.visitor.visit(&v->printer.visitor, value, error);
}

/* Until it ends, the field is an empty object, or else the scalar that the container stands for. */
static int begin_container(struct krc_value_search *v, uint64_t ending,
                           const struct krc_value *value, krc_error *error)
{
    struct krc_field_search *s = v->search;
    const struct krc_value *meaning = v->visitor.hints.meaning;
    const struct krc_value empty = {KRC_VALUE_JSON, .bytes = krc_bytes_of("{}")};
    KRC_EACH_PATH (i, ending) {
        (void)krc_buffer_of_path(s->found, i);
        krc_field_set(&s->found->values[i], KRC_TYPED_BY_SCHEMA, empty);
        if (meaning != NULL)
            KRC_TRY(keep_scalar(s, i, *meaning, error));
    }
    if (s->paths->reads_times)
        return KRC_OK;
    if (v->printing == 0) {
        s->part->document.len = 0;
        v->printer = krc_json_printer_to(&s->part->document, krc_decoded_max(s->data.len));
        KRC_TRY(print_value(v, value, error));
    }
    v->printing |= ending;
    KRC_EACH_PATH (i, ending)
        v->begins[i] = s->part->document.len - 1;
    return KRC_OK;
}

static int end_container(struct krc_value_search *v, uint64_t path, krc_error *error)
{
    const struct krc_buffer *all = v->printer.out;
    struct krc_field_value *field = &v->search->found->values[path];
    struct krc_buffer *own = &v->search->found->buffers[path];
    size_t kept = own->len, len = all->len - v->begins[path];
    KRC_TRY(krc_buffer_append(own, all->data + v->begins[path], len, error));
    if (kept > 0) /* the bytes of a decimal may have moved */
        field->value.bytes.data = own->data;
    *(field->value.type == KRC_VALUE_JSON ? &field->value : &field->stored) =
        (struct krc_value){KRC_VALUE_JSON, .bytes = {own->data + kept, len}};
    return KRC_OK;
}

/* ---- Following the paths --------------------------------------------------------------------- */

static int expect_item(struct krc_value_search *v, struct krc_search_level *list, krc_error *error)
{
    if (list->index > 0)
        KRC_TRY(krc_search_test_item(v->search, &list->any_item, error));
    v->next =
        list->any_item | krc_paths_indexing(v->search, list->inner, v->depth - 1, list->index++);
    return KRC_OK;
}

/* A FIELD tells the paths of a member, but nothing announces an item. */
static inline int expect_next(struct krc_value_search *v, krc_error *error)
{
    v->next = 0;
    return v->depth > 0 && v->levels[v->depth - 1].type == KRC_VALUE_LIST
               ? expect_item(v, &v->levels[v->depth - 1], error)
               : KRC_OK;
}

/* A path may name a union's branch, with or without its namespace, or leave it out. */
static void expect_branch(struct krc_value_search *v, struct krc_bytes name)
{
    struct krc_search_level *level = &v->levels[v->depth - 1];
    const struct krc_bytes short_name = krc_bytes_of(krc_short_name((const char *)name.data));
    uint64_t inner = level->inner & ~krc_paths_ending(v->search, level->inner, v->depth - 1);
    level->unnamed = level->inner & ~krc_paths_naming(v->search, inner, v->depth - 1, name) &
                     ~krc_paths_naming(v->search, inner, v->depth - 1, short_name);
    KRC_EACH_PATH (i, level->unnamed)
        v->search->lag[i]++;
    v->next = level->inner;
}

static inline void expect_member(struct krc_value_search *v, struct krc_bytes name)
{
    const struct krc_search_level *level = &v->levels[v->depth - 1];
    if (level->is_union)
        expect_branch(v, name);
    else
        v->next = krc_paths_naming(v->search, level->inner, v->depth - 1, name);
}

static void enter_level(struct krc_value_search *v, enum krc_value_type type, uint64_t ending)
{
    uint64_t inner = v->next & ~ending;
    uint64_t any_item = type == KRC_VALUE_LIST
                            ? krc_paths_indexing(v->search, inner, v->depth, KRC_STEP_ANY_ITEM)
                            : 0;
    krc_search_reset(v->search, any_item, v->depth, KRC_FIELD_IS_UNREACHED);
    v->levels[v->depth++] = (struct krc_search_level){inner, any_item, ending, .type = type,
                                                      .is_union = v->visitor.hints.is_in_union};
}

static int leave_level(struct krc_value_search *v, krc_error *error)
{
    const struct krc_search_level *level = &v->levels[--v->depth];
    KRC_EACH_PATH (i, level->unnamed)
        v->search->lag[i]--;
    KRC_EACH_PATH (i, level->ending & v->printing)
        KRC_TRY(end_container(v, i, error));
    v->printing &= ~level->ending;
    return KRC_OK;
}

/* Takes a scalar, or the beginning of a container, that some paths lead to. */
static int visit_on_paths(struct krc_value_search *v, const struct krc_value *value,
                          krc_error *error)
{
    struct krc_field_search *s = v->search;
    bool is_container = value->type <= KRC_VALUE_RECORD;
    uint64_t inner = krc_search_reset(s, v->next, v->depth,
                                      value->type == KRC_VALUE_NULL ? KRC_FIELD_IS_UNREACHED
                                                                    : KRC_FIELD_IS_MISSING);
    uint64_t ending = v->visitor.hints.is_in_union ? 0 : v->next & ~inner;
    s->found->reached |= ending;
    if (ending != 0)
        KRC_TRY((is_container ? begin_container : find_scalar)(v, ending, value, error));
    if (is_container)
        enter_level(v, value->type, ending);
    return expect_next(v, error);
}

[[gnu::noinline]] static int visit_in_full(struct krc_value_search *v,
                                           const struct krc_value *value, krc_error *error)
{
    bool is_end = value->type >= KRC_VALUE_END_LIST && value->type <= KRC_VALUE_END_RECORD;
    if (v->printing != 0)
        KRC_TRY(print_value(v, value, error));
    if (value->type == KRC_VALUE_FIELD) {
        if (v->aside == 0)
            expect_member(v, value->bytes);
        return KRC_OK;
    }
    if (v->next != 0 && !is_end)
        return visit_on_paths(v, value, error);
    if (is_end && v->aside == 0)
        KRC_TRY(leave_level(v, error));
    else
        v->aside += (value->type <= KRC_VALUE_RECORD) - is_end;
    return v->aside == 0 ? expect_next(v, error) : KRC_OK;
}

/* For the record that has just begun. */
static uint64_t unwanted_lengths_of(const struct krc_value_search *v)
{
    uint64_t unwanted = UINT64_MAX;
    if (v->printing != 0 || v->aside > 0)
        return v->printing != 0 ? 0 : unwanted;
    const struct krc_search_level *level = &v->levels[v->depth - 1];
    if (level->is_union)
        return 0;
    KRC_EACH_PATH (i, level->inner)
        unwanted &= ~(UINT64_C(1) << krc_step_at(v->search, i, v->depth - 1)->name.len % 64);
    return unwanted;
}

/* Most values are scalars or names that no path leads to. */
static int visit_searched(struct krc_visitor *visitor, const struct krc_value *value,
                          krc_error *error)
{
    struct krc_value_search *v = (struct krc_value_search *)visitor;
    if ((v->next | v->printing) != 0 || value->type <= KRC_VALUE_END_RECORD) {
        int rc = visit_in_full(v, value, error);
        visitor->hints = (struct krc_value_hints){0};
        if (value->type == KRC_VALUE_RECORD && rc >= 0)
            visitor->unwanted_lengths = unwanted_lengths_of(v);
        return rc;
    }
    if (value->type != KRC_VALUE_FIELD) {
        visitor->hints = (struct krc_value_hints){0};
        return v->aside == 0 ? expect_next(v, error) : KRC_OK;
    }
    if (v->aside == 0)
        expect_member(v, value->bytes);
    return KRC_OK;
}

/* Protobuf's Struct and Any have their members only in the JSON form.  The typed form is the faster one
 * to pass over, and has all that a time needs. */
static bool wants_typed_form(const struct krc_visitor *visitor)
{
    const struct krc_value_search *v = (const struct krc_value_search *)visitor;
    if (v->next == 0)
        return v->printing == 0;
    return v->search->paths->reads_times &&
           krc_paths_ending(v->search, v->next, v->depth) == v->next &&
           (v->depth == 0 || v->levels[v->depth - 1].type != KRC_VALUE_MAP);
}

static int note_schema(struct krc_visitor *visitor, const struct krc_writer_schema *schema,
                       krc_error *)
{
    ((struct krc_value_search *)visitor)->search->part->schema = *schema;
    return KRC_OK;
}

/* A consumer's Protobuf has the fields with default values.  A default is never a record's time. */
void krc_value_search_begin(struct krc_value_search *v, struct krc_field_search *search)
{
    bool has_defaults = !search->paths->reads_times;
    v->visitor =
        (struct krc_visitor){visit_searched, wants_typed_form, note_schema,
                             .dialect = has_defaults ? KRC_DIALECT_CONSUMER : KRC_DIALECT_COMMAND,
                             .reads_hints = has_defaults};
    v->search = search;
    v->next = search->wanted;
    v->printing = 0;
    v->depth = v->aside = 0;
}
