/*
 * Chooses the source of each flat column, and fills the columns.
 */
#include "output/columns/flat_rows.h"

#include "base/vec.h"
#include "output/columns/levels.h"
#include "output/columns/scalar.h"
#include "output/decode/json_tokens.h"
#include "output/schema/names.h"
#include "output/schema/use.h"
#include "util/cleanup.h"

struct krc_flat_source {
    struct krc_type type;
    const struct krc_listed_column *listed;
    const struct krc_column *from; /* of the nested rows; NULL: the field is searched for */
    bool is_member;
    struct krc_column *to;
};

/* ---- Choosing the columns -------------------------------------------------------------------- */

static int add_source(struct krc_flat_rows *r, struct krc_flat_source source, const char *name,
                      krc_error *error)
{
    KRC_TRY(KRC_GROW(r->sources, r->count, error));
    source.type.name = name;
    source.type.renamed_from = NULL;
    source.type.is_branch = false;
    source.type.variant_of = 0;
    source.type.is_stored = !source.is_member; /* it keeps its name */
    r->sources[r->count++] = source;
    return KRC_OK;
}

/* A column and its type share the address of their name. */
static const struct krc_column *column_of_member(const struct krc_column *record,
                                                 const struct krc_type *member)
{
    const struct krc_column *column;
    KRC_EACH_MEMBER (column, record)
        if (column->type.name == member->name)
            return column;
    return NULL;
}

static int add_members(struct krc_flat_rows *r, const struct krc_listed_column *listed,
                       const struct krc_type *record, const struct krc_column *of, krc_error *error)
{
    const struct krc_column *column = of + 1;
    const struct krc_type *member;
    KRC_EACH_TYPE (member, record) {
        if (member->use == KRC_UNUSED)
            continue;
        KRC_TRY(add_source(r, (struct krc_flat_source){*member, listed, column, .is_member = true},
                           member->name, error));
        column += column->span;
    }
    return KRC_OK;
}

/* The extra columns for a field's other types follow it, and keep their suffixes. */
static int add_variants(struct krc_flat_rows *r, const struct krc_listed_column *listed,
                        const struct krc_type *record, const struct krc_type *field,
                        const struct krc_column *of, krc_error *error)
{
    const struct krc_type *other;
    KRC_EACH_TYPE (other, record) {
        const char *name;
        if (other->use == KRC_UNUSED || !krc_is_variant_of(record, other, field))
            continue;
        size_t own = krc_has_prefix(other->name, field->name) ? strlen(field->name) : 0;
        KRC_TRY(krc_arena_format(&r->types.arena, &name, error, "%s%s%s",
                                 (const char *)listed->name.data, own > 0 ? "" : "__",
                                 other->name + own));
        KRC_TRY(add_source(
            r, (struct krc_flat_source){*other, listed, .from = column_of_member(of, other)}, name,
            error));
    }
    return KRC_OK;
}

static int add_field(struct krc_flat_rows *r, const struct krc_listed_column *listed,
                     const struct krc_path *path, krc_error *error)
{
    const struct krc_path_type found = krc_path_type_of(&r->nested->layout, path);
    const struct krc_column *outer = NULL,
                            *column = krc_rows_column(r->nested, KRC_AT_FIELDS + (int)path->root);
    const char *name = (const char *)listed->name.data;
    if (found.count == 0 && path->has_star && found.searched_kind == KRC_TYPE_NOTHING)
        return KRC_OK;
    if (found.count == 0)
        return add_source(r,
                          (struct krc_flat_source){{.kind = found.searched_kind}, .listed = listed},
                          name, error);
    const struct krc_type *type = found.chain[found.count - 1];
    if (type->use == KRC_UNUSED) /* all of it is dropped */
        return KRC_OK;
    r->nested->is_left_out[path->root] = false;
    for (int i = 1; i < found.count; i++)
        column = column_of_member(outer = column, found.chain[i]);
    if (path->has_star)
        return add_members(r, listed, type, column, error);
    KRC_TRY(add_source(r, (struct krc_flat_source){*type, listed, .from = column}, name, error));
    return outer != NULL ? add_variants(r, listed, found.chain[found.count - 2], type, outer, error)
                         : KRC_OK;
}

static int add_listed(struct krc_flat_rows *r, const struct krc_listed_column *listed,
                      krc_error *error)
{
    static const int places[] = {[KRC_PATH_TOPIC] = KRC_AT_TOPIC,
                                 [KRC_PATH_PARTITION] = KRC_AT_PARTITION,
                                 [KRC_PATH_OFFSET] = KRC_AT_OFFSET,
                                 [KRC_PATH_TIMESTAMP] = KRC_AT_TIMESTAMP};
    const struct krc_path *path = krc_path_of_column(r->list, listed);
    struct krc_flat_source source = {{.kind = KRC_TYPE_STRING}, .listed = listed};
    if (listed->kind == KRC_COLUMN_OF_BYTES) {
        source.type.kind = KRC_TYPE_BYTES;
    } else if (path->root > KRC_PATH_HEADERS) {
        source.from = krc_rows_column(r->nested, places[path->root]);
        source.type = source.from->type;
    } else if (listed->kind != KRC_COLUMN_OF_ERROR && path->root != KRC_PATH_HEADERS) {
        return add_field(r, listed, path, error);
    }
    return add_source(r, source, (const char *)listed->name.data, error);
}

/* If a part is decoded into the nested rows, they also know what is wrong with it. */
static void take_errors_from_nested(struct krc_flat_rows *r)
{
    for (struct krc_flat_source *s = r->sources; s < r->sources + r->count; s++) {
        int which = (int)krc_path_of_column(r->list, s->listed)->root;
        if (s->listed->kind > KRC_COLUMNS_OF_MEMBERS && !r->nested->is_left_out[which])
            s->from = krc_rows_column(
                r->nested,
                (s->listed->kind == KRC_COLUMN_OF_BYTES ? KRC_AT_BYTES : KRC_AT_ERRORS) + which);
        r->searches |= s->from == NULL;
    }
}

static int name_sources(struct krc_flat_rows *r, const char *topic, krc_error *error)
{
    KRC_AUTO_PTR(free) struct krc_flat_name *names = calloc(r->count, sizeof *names);
    if (names == NULL)
        return krc_fail_nomem(error, r->count * sizeof *names);
    for (size_t i = 0; i < r->count; i++)
        names[i] =
            (struct krc_flat_name){krc_bytes_of(r->sources[i].type.name), r->sources[i].listed,
                                   .is_member = r->sources[i].is_member};
    int clashes = krc_rename_clashes(r->list, names, r->count, &r->types.arena, error);
    KRC_TRY(clashes);
    if (clashes > 0)
        krc_note_clash(r->list, topic, names);
    for (size_t i = 0; i < r->count; i++) {
        r->sources[i].type.name = (const char *)names[i].name.data;
        r->sources[i].type.next = i + 1 < r->count ? &r->sources[i + 1].type : NULL;
    }
    return KRC_OK;
}

int krc_flat_rows_open(struct krc_flat_rows *r, const char *topic, krc_error *error)
{
    const struct krc_column_list *list = r->list;
    bool is_portable = r->nested->layout.is_portable;
    for (int part = KRC_PATH_KEY; part <= KRC_PATH_HEADERS; part++)
        r->nested->is_left_out[part] = true;
    KRC_KEY_AND_VALUE (which)
        r->nested->loses_bytes[which] = !list->keeps_bytes[which];
    for (int i = 0; i < list->count; i++)
        KRC_TRY(add_listed(r, &list->columns[i], error));
    if (r->count == 0) /* a file needs a column, even if all its records are tombstones */
        KRC_TRY(add_source(r, (struct krc_flat_source){.listed = list->columns},
                           (const char *)list->columns->name.data, error));
    take_errors_from_nested(r);
    KRC_TRY(name_sources(r, topic, error));
    struct krc_type row = {"record", KRC_TYPE_RECORD, .first = &r->sources->type};
    krc_name_columns(&r->types, &row, is_portable);
    if (r->types.has_failed || (r->columns = krc_columns_new(&row, is_portable)) == NULL)
        return krc_fail_nomem(error, sizeof *r->columns);
    struct krc_flat_source *source = r->sources;
    struct krc_column *column;
    KRC_EACH_MEMBER (column, r->columns)
        source++->to = column;
    return KRC_OK;
}

void krc_flat_rows_close(struct krc_flat_rows *r)
{
    krc_columns_free(r->columns);
    free(r->sources);
    krc_arena_free(&r->types.arena);
    krc_buffer_free(&r->base64);
}

/* ---- Fields that are searched for ------------------------------------------------------------ */

/* JSON has no types of its own for numbers, so a search leaves most of them as text. */
static bool put_searched_number(struct krc_column *leaf, size_t slot, struct krc_value value)
{
    struct krc_json_number number;
    bool is_real = leaf->type.kind == KRC_TYPE_FLOAT || leaf->type.kind == KRC_TYPE_DOUBLE;
    if (value.type == KRC_VALUE_JSON && krc_json_read_number(value.bytes, &number)) {
        value.type = is_real ? KRC_VALUE_DOUBLE : KRC_VALUE_INTEGER;
        if (leaf->type.kind == KRC_TYPE_FLOAT)
            value.type = KRC_VALUE_FLOAT;
        if (is_real ? !krc_json_to_real(&number, value.type == KRC_VALUE_FLOAT, &value.real)
                    : !krc_json_to_integer(&number, &value.integer))
            return false;
    }
    return krc_put_scalar(leaf, slot, &value) != KRC_UNFIT;
}

static int put_searched(struct krc_flat_rows *r, const struct krc_flat_source *s,
                        struct krc_field_finder *finder, size_t slot, krc_error *error)
{
    const struct krc_field_value *field = krc_finder_field(finder, s->listed->path);
    const struct krc_path *path = krc_path_of_column(r->list, s->listed);
    struct krc_bytes text = {};
    if (s->listed->kind > KRC_COLUMNS_OF_MEMBERS) {
        text = krc_column_of_unreadable(r->list, s->listed, finder);
    } else if (s->type.kind == KRC_TYPE_STRING) {
        KRC_TRY(krc_finder_text(finder, s->listed->path, &text, error));
    } else if (s->type.kind != KRC_TYPE_NOTHING && field->state == KRC_FIELD_HAS_VALUE &&
               !put_searched_number(s->to, slot, field->value)) {
        char why[300];
        snprintf(why, sizeof why, "%.200s: the data does not fit the type of the column",
                 path->text);
        krc_field_decoder_count_null_fields(r->list->decoder, (enum krc_record_field)path->root,
                                            finder->place, finder->record, 1, why);
    }
    if (text.data == NULL)
        return KRC_OK;
    if (s->type.kind == KRC_TYPE_STRING)
        KRC_TRY(krc_make_column_text(&text, &r->base64, error));
    krc_put_bytes(s->to, slot, text);
    return KRC_OK;
}

static int search_fields(struct krc_flat_rows *r, const struct krc_topic_partition *place,
                         const struct krc_slice *slice, krc_error *error)
{
    KRC_AUTO(krc_finder_close) struct krc_field_finder finder;
    krc_column_list_open_finder(r->list, &finder);
    for (size_t i = 0; i < krc_slice_count(slice); i++) {
        bool is_counted[] = {r->nested->undecodable[KRC_RECORD_KEY] >> i & 1,
                             r->nested->undecodable[KRC_RECORD_VALUE] >> i & 1};
        krc_finder_move(&finder, place, &slice->begin[i]);
        for (const struct krc_flat_source *s = r->sources; s < r->sources + r->count; s++) {
            if (s->from != NULL)
                continue;
            int state = krc_finder_find(&finder, s->listed->path, error);
            KRC_TRY(state);
            int which = (int)krc_path_of_column(r->list, s->listed)->root;
            if (state == KRC_FIELD_IS_UNREADABLE && !is_counted[which]) {
                is_counted[which] = true;
                krc_column_list_count(r->list, &finder, (enum krc_record_field)which);
            }
            KRC_TRY(put_searched(r, s, &finder, s->to->rows + i, error));
        }
    }
    return KRC_OK;
}

int krc_flat_rows_add(struct krc_flat_rows *r, const struct krc_topic_partition *place,
                      const struct krc_slice *slice, krc_error *error)
{
    KRC_TRY(krc_rows_add(r->nested, place, slice, error));
    if (!r->searches)
        return KRC_OK;
    KRC_TRY(search_fields(r, place, slice, error));
    for (const struct krc_flat_source *s = r->sources; s < r->sources + r->count; s++)
        s->to->rows += s->from == NULL ? krc_slice_count(slice) : 0;
    return KRC_OK;
}

/* ---- Columns that are copied ----------------------------------------------------------------- */

/* Only records are around the column, so it has an entry for each row. */
static bool levels_in_rows(const struct krc_column *column, struct krc_levels *levels)
{
    if (column->parent->parent == NULL)
        return krc_levels_of(column, NULL, levels);
    struct krc_levels outer = {};
    bool ok = levels_in_rows(column->parent, &outer) && krc_levels_of(column, &outer, levels);
    free(outer.runs);
    return ok;
}

static int copy_to_top(const struct krc_flat_source *s, krc_error *error)
{
    struct krc_levels levels = {};
    bool ok = levels_in_rows(s->from, &levels);
    KRC_AUTO_PTR(free) struct krc_level_run *runs = levels.runs;
    if (!ok)
        return krc_fail(error, KRC_E_NOMEM, "out of memory for the column %s", s->type.name);
    krc_column_append_values(s->to, s->from);
    for (const struct krc_level_run *run = runs; run < runs + levels.count; run++) {
        if (run->levels[KRC_DEFINITION] == s->from->defined)
            krc_column_fill_slots(s->to, s->to->rows, run->count);
        s->to->rows += run->count;
    }
    return KRC_OK;
}

int krc_flat_rows_gather(struct krc_flat_rows *r, krc_error *error)
{
    enum { KEPT_BYTES = 1 << 20 };
    struct krc_column *nested = r->nested->columns;
    KRC_TRY(krc_columns_check(nested, error));
    for (const struct krc_flat_source *s = r->sources; s < r->sources + r->count; s++)
        if (s->from != NULL) {
            krc_column_expand(nested + (s->from - nested));
            KRC_TRY(copy_to_top(s, error));
        }
    krc_column_clear(nested, KEPT_BYTES);
    return krc_columns_check(r->columns, error);
}
