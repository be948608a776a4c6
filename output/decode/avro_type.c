/*
 * The type of the values that avro.c visits.  A union of several types is a record with a field for
 * each, of which one is not null.
 */
#include "output/decode/avro.h"

/* An Avro type, and those that it is part of. */
struct nesting {
    const struct krc_avro_type *avro;
    const struct nesting *outer;
    int depth;
};

static void describe(struct nesting at, struct krc_types *types, struct krc_type *type);

static void describe_member(const struct nesting *outer, const struct krc_avro_type *avro,
                            struct krc_types *types, struct krc_type *type)
{
    if (type != NULL)
        describe((struct nesting){avro, outer, outer->depth + 1}, types, type);
}

static void describe_record(const struct nesting *at, struct krc_types *types,
                            struct krc_type *type)
{
    size_t count = (size_t)at->avro->count;
    for (const struct nesting *outer = at->outer; outer != NULL; outer = outer->outer)
        if (outer->avro == at->avro)
            count = 0; /* it is recursive */
    type->record = at->avro->name;
    struct krc_type *field = krc_type_nest(types, type, KRC_TYPE_RECORD, count, at->depth);
    for (size_t i = 0; field != NULL; field = field->next, i++) {
        field->name = at->avro->members[i].name;
        describe_member(at, at->avro->members[i].type, types, field);
    }
}

static void describe_union(const struct nesting *at, struct krc_types *types, struct krc_type *type)
{
    const struct krc_avro_member *branches = at->avro->members;
    const struct krc_avro_type *last = NULL;
    size_t count = 0;
    for (int i = 0; i < at->avro->count; i++)
        if (branches[i].type->kind != KRC_AVRO_NULL) {
            last = branches[i].type;
            count++;
        }
    if (count == 1) {
        describe((struct nesting){last, at->outer, at->depth}, types, type);
        return;
    }
    struct krc_type *field = krc_type_nest(types, type, KRC_TYPE_RECORD, count, at->depth);
    for (; field != NULL; branches++)
        if (branches->type->kind != KRC_AVRO_NULL) {
            field->name = branches->type->name;
            describe_member(at, branches->type, types, field);
            field = field->next;
        }
}

static void describe_decimal(const struct krc_avro_type *avro, struct krc_type *type)
{
    if (avro->scale < 0 || avro->scale > KRC_DECIMAL_DIGITS) {
        type->kind = KRC_TYPE_STRING;
        return;
    }
    bool is_known = avro->precision > 0 && avro->precision >= avro->scale;
    type->scale = avro->scale;
    type->precision =
        is_known && avro->precision < KRC_DECIMAL_DIGITS ? avro->precision : KRC_DECIMAL_DIGITS;
}

static void describe_duration(int depth, struct krc_types *types, struct krc_type *type)
{
    struct krc_type *field = krc_type_nest(types, type, KRC_TYPE_RECORD, 3, depth);
    for (int i = 0; field != NULL && i < 3; field = field->next, i++) {
        field->name = krc_avro_duration_fields[i];
        field->kind = KRC_TYPE_INT64;
    }
}

static void describe(struct nesting at, struct krc_types *types, struct krc_type *type)
{
    static const enum krc_type_kind plain[] = {
        [KRC_AVRO_NULL] = KRC_TYPE_JSON,     [KRC_AVRO_BOOLEAN] = KRC_TYPE_BOOLEAN,
        [KRC_AVRO_INT] = KRC_TYPE_INT32,     [KRC_AVRO_LONG] = KRC_TYPE_INT64,
        [KRC_AVRO_FLOAT] = KRC_TYPE_FLOAT,   [KRC_AVRO_DOUBLE] = KRC_TYPE_DOUBLE,
        [KRC_AVRO_BYTES] = KRC_TYPE_BYTES,   [KRC_AVRO_STRING] = KRC_TYPE_STRING,
        [KRC_AVRO_ARRAY] = KRC_TYPE_LIST,    [KRC_AVRO_MAP] = KRC_TYPE_MAP,
        [KRC_AVRO_RECORD] = KRC_TYPE_RECORD, [KRC_AVRO_ENUM] = KRC_TYPE_STRING,
        [KRC_AVRO_FIXED] = KRC_TYPE_BYTES,   [KRC_AVRO_UNION] = KRC_TYPE_RECORD};
    static const enum krc_type_kind logical[] = {
        [KRC_AVRO_DATE] = KRC_TYPE_DATE,
        [KRC_AVRO_TIME] = KRC_TYPE_TIME,
        [KRC_AVRO_TIMESTAMP] = KRC_TYPE_TIMESTAMP,
        [KRC_AVRO_LOCAL_TIMESTAMP] = KRC_TYPE_LOCAL_TIMESTAMP,
        [KRC_AVRO_DECIMAL] = KRC_TYPE_DECIMAL,
        [KRC_AVRO_BIG_DECIMAL] = KRC_TYPE_STRING, /* each value has its own scale */
        [KRC_AVRO_VARIABLE_DECIMAL] = KRC_TYPE_STRING,
        [KRC_AVRO_UUID] = KRC_TYPE_UUID,
        [KRC_AVRO_DURATION] = KRC_TYPE_RECORD};
    const struct krc_avro_type *avro = at.avro;
    type->kind = avro->logical != KRC_AVRO_PLAIN ? logical[avro->logical] : plain[avro->kind];
    if (avro->logical == KRC_AVRO_DURATION)
        describe_duration(at.depth, types, type);
    else if (avro->kind == KRC_AVRO_UNION)
        describe_union(&at, types, type);
    else if (type->kind == KRC_TYPE_RECORD)
        describe_record(&at, types, type);
    else if (type->kind == KRC_TYPE_LIST || type->kind == KRC_TYPE_MAP)
        describe_member(&at, avro->items, types,
                        krc_type_nest(types, type, type->kind, 1, at.depth));
    else if (type->kind == KRC_TYPE_DECIMAL)
        describe_decimal(avro, type);
    else if (type->kind >= KRC_TYPE_TIME && type->kind <= KRC_TYPE_LOCAL_TIMESTAMP)
        type->scale = avro->scale;
}

void krc_describe_avro(const void *avro, struct krc_types *types, struct krc_type *type)
{
    describe((struct nesting){.avro = avro}, types, type);
}
