/*
 * Replaces the dropped fields of an Avro value by empty ones.
 *
 * It reads the whole value, because a field is only known to be where the schema says if all the data
 * fits that schema.  The bytes between two changes are copied as one piece.
 */
#include "output/decode/avro.h"
#include "output/decode/dropping.h"
#include "util/varint.h"

struct avro_dropping {
    struct krc_decoding *d;
    struct krc_dropping *x;
    const uint8_t *kept; /* the input from here on is not copied yet */
};

static void put_bytes(struct avro_dropping *a, const void *bytes, size_t len)
{
    if (krc_decoding_ok(a->d))
        a->d->rc = krc_buffer_append(a->x->out, bytes, len, a->d->error);
}

static void put_count(struct avro_dropping *a, int count)
{
    uint8_t bytes[KRC_VARINT_MAX];
    put_bytes(a, bytes, (size_t)(krc_write_zigzag(bytes, count) - bytes));
}

/* Copies the input up to `from`, and leaves out what has been read since. */
static void cut_from(struct avro_dropping *a, const uint8_t *from)
{
    put_bytes(a, a->kept, (size_t)(from - a->kept));
    a->kept = a->d->in.p;
}

static bool may_continue(struct krc_decoding *d, int depth)
{
    if (depth >= KRC_VALUE_DEPTH_MAX)
        krc_decoding_refuse(d, "values are nested 500 deep");
    else if (d->values_left-- == 0)
        krc_decoding_refuse(d, "the data has too many values for its size");
    return krc_decoding_ok(d);
}

/* Reads the index of an enum or a union.  Returns NULL if it is not valid. */
static const struct krc_avro_member *take_choice(struct krc_decoding *d,
                                                 const struct krc_avro_type *type)
{
    int64_t i = krc_decoding_take_small(d);
    if (i >= 0 && i < type->count)
        return &type->members[i];
    krc_decoding_refuse(d, "the index of an enum or union is out of range");
    return NULL;
}

/* ---- Values that no path leads into ---------------------------------------------------------- */

static void pass_any(struct krc_decoding *d, const struct krc_avro_type *type, int depth);

[[gnu::always_inline]] static inline void pass_avro(struct krc_decoding *d,
                                                    const struct krc_avro_type *type, int depth)
{
    if (type->kind == KRC_AVRO_INT || type->kind == KRC_AVRO_LONG)
        (void)krc_decoding_take_varlong(d);
    else if (type->kind == KRC_AVRO_STRING || type->kind == KRC_AVRO_BYTES)
        (void)krc_decoding_take(d, krc_decoding_take_small(d));
    else if (type->kind == KRC_AVRO_DOUBLE)
        (void)krc_take(&d->in, 8);
    else
        pass_any(d, type, depth);
}

static void pass_any(struct krc_decoding *d, const struct krc_avro_type *type, int depth)
{
    const struct krc_avro_member *choice;
    if (!may_continue(d, ++depth))
        return;
    switch (type->kind) {
    case KRC_AVRO_BOOLEAN:
        (void)krc_take(&d->in, 1);
        break;
    case KRC_AVRO_FLOAT:
        (void)krc_take(&d->in, 4);
        break;
    case KRC_AVRO_FIXED:
        (void)krc_decoding_take(d, type->count);
        break;
    case KRC_AVRO_ENUM:
    case KRC_AVRO_UNION:
        if ((choice = take_choice(d, type)) != NULL && type->kind == KRC_AVRO_UNION)
            pass_avro(d, choice->type, depth);
        break;
    case KRC_AVRO_RECORD:
        for (int i = 0; i < type->count && krc_decoding_ok(d); i++)
            pass_avro(d, type->members[i].type, depth);
        break;
    case KRC_AVRO_ARRAY:
    case KRC_AVRO_MAP:
        for (uint64_t left = 0;
             krc_decoding_ok(d) && (left > 0 || (left = krc_avro_take_block_count(d)) > 0);
             left--) {
            if (type->kind == KRC_AVRO_MAP)
                (void)krc_decoding_take(d, krc_decoding_take_small(d));
            pass_avro(d, type->items, depth);
        }
        break;
    default:
        break;
    }
}

/* ---- Dropped values -------------------------------------------------------------------------- */

static void put_zeros(struct avro_dropping *a, size_t count)
{
    static const uint8_t zeros[16];
    for (size_t n; count > 0; count -= n)
        put_bytes(a, zeros, n = count < sizeof zeros ? count : sizeof zeros);
}

/* A decimal needs at least one digit. */
static void put_empty(struct avro_dropping *a, const struct krc_avro_type *type, size_t len)
{
    if (type->kind == KRC_AVRO_FIXED || type->kind == KRC_AVRO_FLOAT ||
        type->kind == KRC_AVRO_DOUBLE || type->kind == KRC_AVRO_NULL)
        put_zeros(a, len);
    else if (type->logical == KRC_AVRO_DECIMAL)
        put_bytes(a, "\2\0", 2);
    else if (type->logical == KRC_AVRO_BIG_DECIMAL)
        put_bytes(a, "\6\2\0\0", 4);
    else if (type->logical == KRC_AVRO_VARIABLE_DECIMAL)
        put_bytes(a, "\0\2\0", 3);
    else
        put_zeros(a, 1);
}

static int null_branch_of(const struct krc_avro_type *type)
{
    for (int i = 0; type->kind == KRC_AVRO_UNION && i < type->count; i++)
        if (type->members[i].type->kind == KRC_AVRO_NULL)
            return i;
    return -1;
}

/* A union without null keeps its branch, because another one might contain itself without end. */
static void empty_avro(struct avro_dropping *a, const struct krc_avro_type *type, int depth)
{
    struct krc_decoding *d = a->d;
    const uint8_t *start = d->in.p;
    int null = null_branch_of(type);
    if (type->kind == KRC_AVRO_UNION && null < 0) {
        const struct krc_avro_member *branch = take_choice(d, type);
        if (may_continue(d, depth + 1))
            empty_avro(a, branch->type, depth + 1);
    } else if (type->kind == KRC_AVRO_RECORD && type->logical == KRC_AVRO_PLAIN) {
        for (int i = 0; i < type->count && may_continue(d, depth + 1); i++)
            empty_avro(a, type->members[i].type, depth + 1);
    } else {
        pass_avro(d, type, depth);
        cut_from(a, start);
        if (null >= 0)
            put_count(a, null);
        else
            put_empty(a, type, (size_t)(d->in.p - start));
    }
}

/* ---- Values on the paths --------------------------------------------------------------------- */

static void follow_avro(struct avro_dropping *a, const struct krc_avro_type *type, uint64_t set,
                        int depth);

static void follow_member(struct avro_dropping *a, const struct krc_avro_type *type, uint64_t set,
                          uint64_t entered, int depth)
{
    if (krc_drop_ending(&a->x->cursor, entered) != 0)
        empty_avro(a, type, depth);
    else
        follow_avro(a, type, set, depth);
    krc_drop_leave(&a->x->cursor, entered);
}

static void follow_fields(struct avro_dropping *a, const struct krc_avro_type *type, uint64_t set,
                          int depth)
{
    struct krc_decoding *d = a->d;
    struct krc_drop_cursor *cursor = &a->x->cursor;
    for (const struct krc_avro_member *field = type->members, *end = field + type->count;
         field < end; field++) {
        uint64_t entered = krc_drop_enter(cursor, set, krc_avro_name_of(field));
        if (field->aliases != NULL)
            entered |= krc_drop_enter_aliases(cursor, set & ~entered, field->aliases);
        if (__builtin_expect(entered == 0, 1))
            pass_avro(d, field->type, depth);
        else
            follow_member(a, field->type, entered, entered, depth);
    }
}

/* Each item that is kept becomes a block of its own, so no count or size has to be known in advance. */
static void follow_blocks(struct avro_dropping *a, const struct krc_avro_type *type, uint64_t set,
                          int depth)
{
    struct krc_decoding *d = a->d;
    for (uint64_t left = 0; may_continue(d, depth); left--) {
        const uint8_t *start = d->in.p;
        if (left == 0 && (left = krc_avro_take_block_count(d)) == 0)
            return;
        cut_from(a, start);
        start = d->in.p;
        bool is_map = type->kind == KRC_AVRO_MAP;
        uint64_t entered = is_map ? krc_drop_enter(&a->x->cursor, set,
                                                   krc_decoding_take(d, krc_decoding_take_small(d)))
                                  : 0;
        if (krc_drop_ending(&a->x->cursor, entered) != 0) {
            pass_avro(d, type->items, depth);
            cut_from(a, start);
        } else {
            put_count(a, 1);
            follow_avro(a, type->items, is_map ? entered : set, depth);
        }
        krc_drop_leave(&a->x->cursor, entered);
    }
}

static void follow_branch(struct avro_dropping *a, const struct krc_avro_type *type, uint64_t set,
                          int depth)
{
    const struct krc_avro_member *branch = take_choice(a->d, type);
    if (branch != NULL)
        follow_member(a, branch->type, set,
                      krc_avro_is_ambiguous(type)
                          ? krc_drop_enter_branch(&a->x->cursor, set, branch->type->name)
                          : 0,
                      depth);
}

static void follow_avro(struct avro_dropping *a, const struct krc_avro_type *type, uint64_t set,
                        int depth)
{
    if (!may_continue(a->d, depth + 1))
        return;
    if (set != 0 && type->kind == KRC_AVRO_RECORD && type->logical == KRC_AVRO_PLAIN)
        follow_fields(a, type, set, depth + 1);
    else if (set != 0 && (type->kind == KRC_AVRO_ARRAY || type->kind == KRC_AVRO_MAP))
        follow_blocks(a, type, set, depth + 1);
    else if (set != 0 && type->kind == KRC_AVRO_UNION)
        follow_branch(a, type, set, depth + 1);
    else
        pass_avro(a->d, type, depth);
}

/* Confluent's serializers write a value of the type "bytes" without its length.  It has no fields. */
void krc_drop_from_avro(struct krc_decoding *d, struct krc_dropping *x,
                        const struct krc_avro_type *type)
{
    struct avro_dropping a = {d, x, d->in.p};
    if (type->kind == KRC_AVRO_BYTES)
        (void)krc_decoding_take_rest(d);
    else
        follow_avro(&a, type, x->cursor.paths->all, 0);
    cut_from(&a, d->in.p);
}
