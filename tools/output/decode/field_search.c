/*
 * Follows paths through JSON, and through the values of any other decoder.
 */
#include "output/decode/field_search.h"

#include "base/json.h"
#include "output/decode/field_time.h"
#include "output/decode/json_printer.h"
#include "output/decode/json_tokens.h"

/* ---- Sets of paths.  `depth` counts the containers around a value. ---------------------------- */

static const struct krc_path_step *step_of(const struct krc_field_search *s, uint64_t path,
                                           int depth)
{
    const struct krc_path *p = &s->paths->list[path];
    return depth - s->lag[path] < p->count ? &p->steps[depth - s->lag[path]] : NULL;
}

static inline uint64_t ending_at(const struct krc_field_search *s, uint64_t set, int depth)
{
    uint64_t ending = 0;
    KRC_EACH_PATH (i, set)
        ending |= step_of(s, i, depth) == NULL ? KRC_PATH_BIT(i) : 0;
    return ending;
}

static inline uint64_t taking_step(const struct krc_field_search *s, uint64_t set, int depth,
                                   struct krc_path_step wanted)
{
    uint64_t taking = 0;
    KRC_EACH_PATH (i, set) {
        const struct krc_path_step *step = step_of(s, i, depth);
        if (step != NULL && step->index == wanted.index && step->name.len == wanted.name.len &&
            (wanted.name.len == 0 || krc_begins_with(step->name.data, wanted.name)))
            taking |= KRC_PATH_BIT(i);
    }
    return taking;
}

static void set_hits(struct krc_field_search *s, uint64_t set, struct krc_hit hit)
{
    KRC_EACH_PATH (i, set)
        s->hits[i] = hit;
}

/* Of members with the same name, the last one counts.  So each value replaces the earlier hits. */
static void set_absent(struct krc_field_search *s, uint64_t set, bool is_behind_null)
{
    set_hits(
        s, set,
        (struct krc_hit){is_behind_null ? KRC_HIT_BEHIND_NULL : KRC_HIT_MISSING, .time_ms = -1});
}

/* ---- JSON ------------------------------------------------------------------------------------ */

static void find_in_json(struct krc_field_search *s, struct krc_decoding *d, uint64_t set,
                         int depth, const struct krc_json_shape *shape);

static const struct krc_json_shape *shape_inside(const struct krc_json_shape *shape,
                                                 struct krc_bytes name)
{
    if (shape != NULL && shape->kind == KRC_TYPE_RECORD)
        return name.data != NULL ? krc_json_shape_field(shape, name) : NULL;
    return shape != NULL && shape->kind == (name.data != NULL ? KRC_TYPE_MAP : KRC_TYPE_LIST)
               ? shape->members
               : NULL;
}

/* Goes through an object or an array, after its opening bracket. */
__attribute__((noinline)) static void find_in_entries(struct krc_field_search *s,
                                                      struct krc_decoding *d, uint64_t set,
                                                      int depth, const struct krc_json_shape *shape)
{
    struct krc_buffer unescaped = {0};
    uint8_t close = d->in.p[-1] == '{' ? '}' : ']';
    struct krc_path_step step = {.index = -1};
    for (bool has_more = krc_json_peek(&d->in) != close; has_more && krc_decoding_ok(d);
         has_more = krc_json_take(&d->in, ',')) {
        if (close == ']') {
            step.index++;
        } else {
            d->rc = krc_json_take_string(&d->in, &unescaped, &step.name, d->error);
            d->in.failed |= !krc_json_take(&d->in, ':');
        }
        if (krc_decoding_ok(d))
            find_in_json(s, d, taking_step(s, set, depth, step), depth + 1,
                         shape_inside(shape, step.name));
    }
    d->in.failed |= !krc_json_take(&d->in, close);
    krc_buffer_free(&unescaped);
}

static inline struct krc_hit take_json_hit(const struct krc_field_search *s, struct krc_decoding *d,
                                           const struct krc_json_shape *shape)
{
    struct krc_hit hit = {KRC_HIT_JSON, .time_ms = -1};
    if (krc_json_take_text(&d->in, krc_bytes_of("null"))) {
        hit.kind = KRC_HIT_NULL;
    } else if (s->paths->reads_times) {
        hit.time_ms = krc_take_json_time(d, shape);
    } else {
        hit.begin = (size_t)(d->in.p - s->out->data);
        hit.end = hit.begin + krc_json_take_value(&d->in).len;
    }
    return hit;
}

/* One name can be found without reading the others. */
static void find_in_container(struct krc_field_search *s, struct krc_decoding *d, uint64_t set,
                              int depth, const struct krc_json_shape *shape)
{
    const struct krc_path_step step = *step_of(s, krc_first_path(set), depth);
    bool is_one_path = (set & (set - 1)) == 0;
    bool has_one_step = is_one_path || taking_step(s, set, depth, step) == set;
    if (*d->in.p++ == '[' || step.name.len == 0 || !has_one_step) {
        find_in_entries(s, d, set, depth, shape);
        return;
    }
    while (krc_decoding_ok(d) && krc_json_find_member(&d->in, step.name)) {
        if (is_one_path && step_of(s, krc_first_path(set), depth + 1) == NULL)
            s->hits[krc_first_path(set)] = take_json_hit(s, d, shape_inside(shape, step.name));
        else
            find_in_json(s, d, set, depth + 1, shape_inside(shape, step.name));
        d->in.failed |= krc_json_peek(&d->in) != ',' && krc_json_peek(&d->in) != '}';
    }
}

static void find_in_json(struct krc_field_search *s, struct krc_decoding *d, uint64_t set,
                         int depth, const struct krc_json_shape *shape)
{
    uint64_t ending = ending_at(s, set, depth), inner = set & ~ending;
    uint8_t first = krc_json_peek(&d->in);
    const uint8_t *start = d->in.p;
    set_absent(s, inner, first == 'n');
    if (ending != 0)
        set_hits(s, ending, take_json_hit(s, d, shape));
    if (inner != 0 && (first == '{' || first == '[')) {
        d->in.p = start;
        find_in_container(s, d, inner, depth, shape);
    } else if (ending == 0) {
        (void)krc_json_take_value(&d->in);
    }
}

/* The text is in `out`, unless the paths read times. */
static inline int find_in_document(struct krc_field_search *s, struct krc_bytes text,
                                   const struct krc_json_shape *shape, krc_error *error)
{
    struct krc_decoding d = {krc_cursor(text.data, text.len), .error = error};
    find_in_json(s, &d, s->next, s->depth, shape);
    (void)krc_json_peek(&d.in);
    return d.rc >= 0 && (d.in.failed || krc_left(&d.in) > 0)
               ? krc_fail(error, KRC_E_CORRUPT, "not valid JSON")
               : d.rc;
}

/* ---- Printing the fields --------------------------------------------------------------------- */

/* Appends the value to the JSON of the fields around it, and sets where its own text begins. */
static int print(struct krc_field_search *s, const struct krc_value *value, size_t *begin,
                 krc_error *error)
{
    struct krc_json_printer printer = krc_json_printer_to(s->out, s->limit);
    printer.last = s->open != 0 ? s->last : printer.last;
    *begin = s->out->len;
    KRC_TRY(printer.visitor.visit(&printer.visitor, value, error));
    *begin += s->out->data[*begin] == ',';
    s->last = printer.last;
    return KRC_OK;
}

/* For times, only quotes and brackets are checked, because a replay looks at each record. */
int krc_search_json(struct krc_field_search *s, struct krc_bytes text,
                    const struct krc_json_shape *shape, krc_error *error)
{
    size_t begin;
    if (s->paths->reads_times)
        return find_in_document(s, text, shape, error);
    KRC_TRY(print(s, &(struct krc_value){KRC_VALUE_JSON, .bytes = text}, &begin, error));
    return find_in_document(s, (struct krc_bytes){s->out->data + begin, s->out->len - begin}, NULL,
                            error);
}

/* ---- The values of a decoder ----------------------------------------------------------------- */

/* A FIELD tells the paths of a member, but nothing announces an item. */
static inline void expect_item(struct krc_field_search *s)
{
    struct krc_search_level *level = s->depth > 0 ? &s->levels[s->depth - 1] : NULL;
    s->next = 0;
    if (level != NULL && level->type == KRC_VALUE_LIST)
        s->next = taking_step(s, level->inner, s->depth - 1,
                              (struct krc_path_step){.index = level->index++});
}

/* A path may name a union's branch, with or without its namespace, or leave it out. */
static void expect_member(struct krc_field_search *s, struct krc_bytes name)
{
    struct krc_search_level *level = &s->levels[s->depth - 1];
    s->next = taking_step(s, level->inner, s->depth - 1, (struct krc_path_step){name, -1});
    if (!level->is_union)
        return;
    const struct krc_bytes short_name = krc_bytes_of(krc_short_name((const char *)name.data));
    s->next |= taking_step(s, level->inner, s->depth - 1, (struct krc_path_step){short_name, -1});
    level->unnamed = level->inner & ~s->next;
    KRC_EACH_PATH (i, level->unnamed)
        s->lag[i]++;
    s->next = level->inner;
}

static void enter(struct krc_field_search *s, enum krc_value_type type, uint64_t ending)
{
    s->levels[s->depth++] = (struct krc_search_level){s->next & ~ending, ending, .type = type,
                                                      .is_union = s->visitor.is_in_union};
    s->open |= s->paths->reads_times ? 0 : ending;
    expect_item(s);
}

static void leave(struct krc_field_search *s)
{
    const struct krc_search_level *level = &s->levels[--s->depth];
    KRC_EACH_PATH (i, level->unnamed)
        s->lag[i]--;
    KRC_EACH_PATH (i, level->ending & s->open)
        s->hits[i].end = s->out->len;
    s->open &= ~level->ending;
}

/* Takes a scalar, or the beginning of a container, that some paths lead to. */
static int take_value(struct krc_field_search *s, const struct krc_value *value, krc_error *error)
{
    uint64_t ending = s->visitor.is_in_union ? 0 : ending_at(s, s->next, s->depth);
    bool is_null = value->type == KRC_VALUE_NULL;
    struct krc_hit hit = {is_null ? KRC_HIT_NULL : KRC_HIT_JSON, .time_ms = -1};
    if (s->paths->reads_times) {
        hit.time_ms = ending != 0 ? krc_time_of_value(value, s->visitor.unit) : -1;
    } else if ((ending | s->open) != 0) {
        KRC_TRY(print(s, value, &hit.begin, error));
        hit.end = s->out->len;
    }
    set_hits(s, ending, hit);
    set_absent(s, s->next & ~ending, is_null);
    if (value->type <= KRC_VALUE_RECORD)
        enter(s, value->type, ending);
    else
        expect_item(s);
    return KRC_OK;
}

static int visit_on_paths(struct krc_field_search *s, const struct krc_value *value,
                          krc_error *error)
{
    if (value->type != KRC_VALUE_JSON)
        return take_value(s, value, error);
    KRC_TRY(krc_search_json(s, value->bytes, NULL, error));
    expect_item(s);
    return KRC_OK;
}

/* Takes a value that no path leads to, a name, or the end of a container. */
static int visit_between(struct krc_field_search *s, const struct krc_value *value, bool is_end,
                         krc_error *error)
{
    size_t begin;
    if (s->open != 0)
        KRC_TRY(print(s, value, &begin, error));
    if (value->type == KRC_VALUE_FIELD) {
        if (s->aside == 0)
            expect_member(s, value->bytes);
        return KRC_OK;
    }
    if (is_end && s->aside == 0)
        leave(s);
    else
        s->aside += (value->type <= KRC_VALUE_RECORD) - is_end;
    if (s->aside == 0)
        expect_item(s);
    return KRC_OK;
}

__attribute__((noinline)) static int visit_in_full(struct krc_field_search *s,
                                                   const struct krc_value *value, krc_error *error)
{
    bool is_end = value->type >= KRC_VALUE_END_LIST && value->type <= KRC_VALUE_END_RECORD;
    int rc = s->next != 0 && !is_end && value->type != KRC_VALUE_FIELD
                 ? visit_on_paths(s, value, error)
                 : visit_between(s, value, is_end, error);
    s->visitor.is_in_union = false;
    s->visitor.unit = NULL;
    return rc;
}

/* Most values are scalars or names that change nothing. */
static int visit(struct krc_visitor *visitor, const struct krc_value *value, krc_error *error)
{
    struct krc_field_search *s = (struct krc_field_search *)visitor;
    if ((s->next | s->open) != 0 || value->type <= KRC_VALUE_END_RECORD)
        return visit_in_full(s, value, error);
    if (s->aside > 0)
        return KRC_OK;
    if (value->type == KRC_VALUE_FIELD)
        expect_member(s, value->bytes);
    else
        expect_item(s);
    return KRC_OK;
}

/* Protobuf's Struct and Any have their members only in the JSON form, and a Date is a time only in the
 * typed form, which is also the faster one to pass over. */
static bool is_typed(const struct krc_visitor *visitor)
{
    const struct krc_field_search *s = (const struct krc_field_search *)visitor;
    if (s->next == 0)
        return s->open == 0;
    return s->paths->reads_times && ending_at(s, s->next, s->depth) == s->next &&
           (s->depth == 0 || s->levels[s->depth - 1].type != KRC_VALUE_MAP);
}

void krc_field_search_begin(struct krc_field_search *s, const struct krc_paths *paths, uint64_t set,
                            struct krc_hit *hits, struct krc_buffer *out, size_t limit)
{
    /* A consumer's Protobuf has the fields with default values, which a condition may ask for. */
    s->visitor = (struct krc_visitor){visit, is_typed,
                                      .dialect = paths->reads_times ? KRC_DIALECT_COMMAND
                                                                    : KRC_DIALECT_CONSUMER};
    s->paths = paths;
    s->hits = hits;
    s->out = out;
    s->limit = limit;
    s->next = set;
    s->open = 0;
    s->depth = s->aside = 0;
    memset(s->lag, 0, sizeof s->lag);
}
