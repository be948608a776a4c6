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
    if (count == 0)
        type->json_fallback_reason = KRC_NO_FIELDS;
    for (const struct nesting *outer = at->outer; outer != NULL; outer = outer->outer)
        if (outer->avro == at->avro)
            count = 0; /* it is recursive */
    struct krc_type *field = krc_type_nest(types, type, KRC_TYPE_RECORD, count, at->depth);
    for (size_t i = 0; field != NULL; field = field->next, i++) {
        field->name = at->avro->members[i].name;
        field->aliases = at->avro->members[i].aliases;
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
    if (count == 0)
        type->json_fallback_reason = KRC_ONLY_NULL;
    if (count == 1 && at->avro->count <= 2) {
        describe((struct nesting){last, at->outer, at->depth}, types, type);
        return;
    }
    struct krc_type *field = krc_type_nest(types, type, KRC_TYPE_RECORD, count, at->depth);
    for (; field != NULL; branches++)
        if (branches->type->kind != KRC_AVRO_NULL) {
            field->name = branches->type->name;
            field->is_branch = true;
            field->kind = KRC_TYPE_JSON; /* for a union, which Avro does not allow here */
            if (branches->type->kind != KRC_AVRO_UNION)
                describe_member(at, branches->type, types, field);
            field->aliases = field->record_aliases;
            field = field->next;
        }
}

/* The types that Avro promotes count as aliases, so that they share a branch of a union. */
static void name_type(const struct krc_avro_type *avro, struct krc_types *types,
                      struct krc_type *type)
{
    static const char *const promoted[KRC_AVRO_UNION + 1][4] = {
        [KRC_AVRO_LONG] = {"int"},
        [KRC_AVRO_DOUBLE] = {"float", "long", "int"},
        [KRC_AVRO_FLOAT] = {"long", "int"},
        [KRC_AVRO_BYTES] = {"string"}};
    type->record = avro->kind != KRC_AVRO_UNION ? avro->name : NULL;
    type->record_aliases = avro->aliases;
    for (const char *const *name = promoted[avro->kind]; *name != NULL; name++)
        if (avro->logical == KRC_AVRO_PLAIN)
            krc_types_add_alias(types, &type->record_aliases, *name);
}

static void describe_duration(int depth, struct krc_types *types, struct krc_type *type)
{
    struct krc_type *field = krc_type_nest(types, type, KRC_TYPE_RECORD, 3, depth);
    for (int i = 0; field != NULL && i < 3; field = field->next, i++) {
        field->name = krc_avro_duration_fields[i];
        field->kind = KRC_TYPE_INT64;
    }
}

static const char *avro_symbol_at(const void *self, int index, int32_t *number)
{
    const struct krc_avro_type *avro = self;
    *number = index;
    return index < avro->count ? avro->members[index].name : NULL;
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
    type->unit = avro->unit;
    type->is_of_connect = avro->is_of_connect;
    type->string_kind = avro->kind == KRC_AVRO_ENUM ? KRC_STRING_SYMBOL : avro->string_kind;
    if (avro->kind == KRC_AVRO_ENUM)
        type->symbols = (struct krc_symbols){avro, .at = avro_symbol_at};
    name_type(avro, types, type);
    if (avro->logical == KRC_AVRO_DURATION)
        describe_duration(at.depth, types, type);
    else if (avro->kind == KRC_AVRO_NULL)
        type->json_fallback_reason = KRC_ONLY_NULL;
    else if (avro->kind == KRC_AVRO_UNION)
        describe_union(&at, types, type);
    else if (type->kind == KRC_TYPE_RECORD)
        describe_record(&at, types, type);
    else if (type->kind == KRC_TYPE_LIST || type->kind == KRC_TYPE_MAP)
        describe_member(&at, avro->items, types,
                        krc_type_nest(types, type, type->kind, 1, at.depth));
    else if (type->kind == KRC_TYPE_DECIMAL)
        krc_describe_decimal(avro->precision, avro->scale, type);
    else if (type->kind >= KRC_TYPE_TIME && type->kind <= KRC_TYPE_LOCAL_TIMESTAMP)
        type->scale = avro->scale;
}

void krc_describe_avro(const void *avro, struct krc_types *types, struct krc_type *type)
{
    describe((struct nesting){.avro = avro}, types, type);
}
