/*
 * Writes the schema of a Parquet file.
 *
 * A list or a map has a repeated group between itself and its members.  Each type is also given as a
 * ConvertedType, for older readers (LogicalTypes.md of apache/parquet-format).
 */
#include "output/parquet/schema.h"

enum repetition { REQUIRED, OPTIONAL, REPEATED };
enum { UNSET = -1 };

/* The number in enum ConvertedType (of a time: for milliseconds), and in union LogicalType. */
static const struct {
    enum krc_pq_type physical;
    int converted, logical;
} annotations[] = {
    [KRC_TYPE_NOTHING] = {KRC_PQ_INT32, UNSET, 11},
    [KRC_TYPE_BOOLEAN] = {KRC_PQ_BOOLEAN, UNSET, UNSET},
    [KRC_TYPE_INT32] = {KRC_PQ_INT32, UNSET, UNSET},
    [KRC_TYPE_UINT32] = {KRC_PQ_INT64, UNSET, UNSET},
    [KRC_TYPE_INT64] = {KRC_PQ_INT64, UNSET, UNSET},
    [KRC_TYPE_UINT64] = {KRC_PQ_INT64, 14, 10},
    [KRC_TYPE_DATE] = {KRC_PQ_INT32, 6, 6},
    [KRC_TYPE_TIME] = {KRC_PQ_INT64, 7, 7},
    [KRC_TYPE_TIMESTAMP] = {KRC_PQ_INT64, 9, 8},
    [KRC_TYPE_LOCAL_TIMESTAMP] = {KRC_PQ_INT64, 9, 8},
    [KRC_TYPE_FLOAT] = {KRC_PQ_FLOAT, UNSET, UNSET},
    [KRC_TYPE_DOUBLE] = {KRC_PQ_DOUBLE, UNSET, UNSET},
    [KRC_TYPE_DECIMAL] = {KRC_PQ_FIXED_LEN_BYTE_ARRAY, 5, 5},
    [KRC_TYPE_UUID] = {KRC_PQ_FIXED_LEN_BYTE_ARRAY, UNSET, 14},
    [KRC_TYPE_STRING] = {KRC_PQ_BYTE_ARRAY, 0, 1},
    [KRC_TYPE_JSON] = {KRC_PQ_BYTE_ARRAY, 19, 12},
    [KRC_TYPE_BYTES] = {KRC_PQ_BYTE_ARRAY, UNSET, UNSET},
    [KRC_TYPE_LIST] = {.converted = 3, .logical = 3},
    [KRC_TYPE_MAP] = {.converted = 1, .logical = 2},
    [KRC_TYPE_RECORD] = {.converted = UNSET, .logical = UNSET},
};

enum krc_pq_type krc_pq_type_of(const struct krc_column *leaf)
{
    bool is_millis = leaf->type.kind == KRC_TYPE_TIME && leaf->type.scale == 3;
    return is_millis ? KRC_PQ_INT32 : annotations[leaf->type.kind].physical;
}

size_t krc_pq_bound_size(const struct krc_column *leaf)
{
    enum krc_type_kind kind = leaf->type.kind;
    if (kind < KRC_TYPE_INT32 || kind > KRC_TYPE_LOCAL_TIMESTAMP || kind == KRC_TYPE_UINT64)
        return 0;
    return krc_pq_type_of(leaf) == KRC_PQ_INT32 ? 4 : 8;
}

/* The name of the repeated group; NULL: it has none. */
static const char *group_in(const struct krc_column *c)
{
    if (c->type.kind == KRC_TYPE_MAP)
        return "key_value";
    return c->type.kind == KRC_TYPE_LIST ? "list" : NULL;
}

static void put_annotations(struct krc_thrift *t, const struct krc_type *type)
{
    enum { MILLIS = 1, MICROS, NANOS };
    int converted = annotations[type->kind].converted, logical = annotations[type->kind].logical;
    bool is_time = type->kind >= KRC_TYPE_TIME && type->kind <= KRC_TYPE_LOCAL_TIMESTAMP;
    int unit = is_time ? type->scale / 3 : 0;
    if (logical == UNSET)
        return;
    if (converted != UNSET && unit != NANOS)
        krc_thrift_i32(t, 6, converted + (unit == MICROS));
    if (type->kind == KRC_TYPE_DECIMAL) {
        krc_thrift_i32(t, 7, type->scale);
        krc_thrift_i32(t, 8, type->precision);
    }
    krc_thrift_begin(t, 10);
    krc_thrift_begin(t, logical);
    if (is_time) {
        krc_thrift_bool(t, 1, type->kind == KRC_TYPE_TIMESTAMP); /* isAdjustedToUTC */
        krc_thrift_choice(t, 2, unit);
    } else if (type->kind == KRC_TYPE_DECIMAL) {
        krc_thrift_i32(t, 1, type->scale);
        krc_thrift_i32(t, 2, type->precision);
    } else if (type->kind == KRC_TYPE_UINT64) {
        krc_thrift_i8(t, 1, 64);      /* bitWidth */
        krc_thrift_bool(t, 2, false); /* isSigned */
    }
    krc_thrift_end(t);
    krc_thrift_end(t);
}

static void put_elements(struct krc_thrift *t, const struct krc_column *c)
{
    int64_t members = (int64_t)c->members;
    krc_thrift_begin(t, KRC_THRIFT_ITEM);
    if (members == 0)
        krc_thrift_i32(t, 1, krc_pq_type_of(c));
    if (krc_pq_type_of(c) == KRC_PQ_FIXED_LEN_BYTE_ARRAY)
        krc_thrift_i32(t, 2, 16); /* type_length */
    if (c->parent != NULL)
        krc_thrift_i32(t, 3, c->type.is_required ? REQUIRED : OPTIONAL);
    krc_thrift_text(t, 4, c->type.name);
    if (members > 0)
        krc_thrift_i32(t, 5, group_in(c) != NULL ? 1 : members);
    put_annotations(t, &c->type);
    krc_thrift_end(t);
    if (group_in(c) == NULL)
        return;
    krc_thrift_begin(t, KRC_THRIFT_ITEM);
    krc_thrift_i32(t, 3, REPEATED);
    krc_thrift_text(t, 4, group_in(c));
    krc_thrift_i32(t, 5, members);
    krc_thrift_end(t);
}

void krc_pq_put_schema(struct krc_thrift *t, int id, const struct krc_column *row)
{
    size_t count = row->span;
    for (size_t i = 0; i < row->span; i++)
        count += group_in(&row[i]) != NULL;
    krc_thrift_list(t, id, KRC_THRIFT_STRUCT, count);
    for (size_t i = 0; i < row->span; i++)
        put_elements(t, &row[i]);
}

/* `below`: the number of names that follow those of this column. */
static void put_names(struct krc_thrift *t, int id, const struct krc_column *c, size_t below)
{
    if (c->parent == NULL) {
        krc_thrift_list(t, id, KRC_THRIFT_BINARY, below);
        return;
    }
    put_names(t, id, c->parent, below + 1 + (group_in(c) != NULL));
    krc_thrift_text(t, KRC_THRIFT_ITEM, c->type.name);
    if (group_in(c) != NULL)
        krc_thrift_text(t, KRC_THRIFT_ITEM, group_in(c));
}

void krc_pq_put_path(struct krc_thrift *t, int id, const struct krc_column *leaf)
{
    put_names(t, id, leaf, 0);
}
