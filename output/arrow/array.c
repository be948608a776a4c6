/*
 * Turns levels into Arrow's bitmaps and offsets.  An array has a *slot* for each row, or for each item
 * of the nearest list around it.  The levels of any leaf below it say which entries those are.
 */
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "output/arrow/export.h"

struct owned_array {
    void *buffers[3]; /* validity; values or offsets; bytes */
    struct ArrowArray children[];
};

struct slots {
    const struct krc_column *leaf;
    int repeated;         /* an entry with a higher repetition level continues a slot */
    int present, defined; /* from these definition levels on, it is a slot, and is not null */
    size_t count;
};

static bool is_slot(const struct slots *s, size_t entry)
{
    return s->leaf->repetitions[entry] <= s->repeated && s->leaf->definitions[entry] >= s->present;
}

static bool is_valid(const uint8_t *validity, size_t slot)
{
    return validity == NULL || (validity[slot / 8] >> slot % 8 & 1) != 0;
}

static void release_array(struct ArrowArray *array)
{
    struct owned_array *owned = array->private_data;
    for (int64_t i = 0; i < array->n_children; i++)
        if (owned->children[i].release != NULL)
            owned->children[i].release(&owned->children[i]);
    for (int i = 0; i < 3; i++)
        free(owned->buffers[i]);
    free(array->children);
    free(owned);
    array->release = NULL;
}

/* Mapping all pages of a large buffer at once costs less than a fault for each. */
static void *allocate_mapped(size_t size)
{
    uint8_t *buffer = malloc(size);
#ifdef MADV_POPULATE_WRITE
    size_t before = (uintptr_t)buffer % (size_t)getpagesize();
    if (buffer != NULL && size >= 64 << 10)
        (void)madvise(buffer - before, before + size, MADV_POPULATE_WRITE);
#endif
    return buffer;
}

/* The array owns it from now on. */
static void *add_buffer(struct ArrowArray *out, void *buffer)
{
    return ((struct owned_array *)out->private_data)->buffers[out->n_buffers++] = buffer;
}

static bool put_validity(const struct slots *s, struct ArrowArray *out)
{
    bool has_nulls = s->defined > s->present && s->leaf->values < s->leaf->entries;
    uint8_t *bits = add_buffer(out, has_nulls ? calloc(s->count / 8 + 1, 1) : NULL);
    size_t valid = 0;
    if (bits == NULL)
        return !has_nulls;
    for (size_t entry = 0, slot = 0; slot < s->count; entry++) {
        if (!is_slot(s, entry))
            continue;
        bool is_there = s->leaf->definitions[entry] >= s->defined;
        bits[slot / 8] |= (uint8_t)(is_there << slot % 8);
        valid += is_there;
        slot++;
    }
    out->null_count = (int64_t)(s->count - valid);
    return true;
}

static bool begin_array(struct ArrowArray *out, const struct slots *s, size_t children)
{
    struct owned_array *owned = calloc(1, sizeof *owned + children * sizeof *out);
    if (owned == NULL)
        return false;
    *out = (struct ArrowArray){(int64_t)s->count,
                               .n_children = (int64_t)children,
                               .buffers = (void *)owned->buffers,
                               .children = calloc(children + 1, sizeof(struct ArrowArray *)),
                               .release = release_array,
                               .private_data = owned};
    for (size_t i = 0; out->children != NULL && i < children; i++)
        out->children[i] = &owned->children[i];
    return out->children != NULL && put_validity(s, out);
}

/* ---- Leaves ---------------------------------------------------------------------------------- */

static bool put_strings(const struct krc_column *leaf, const uint8_t *validity,
                        struct ArrowArray *out)
{
    size_t count = (size_t)out->length;
    const int64_t *lengths = leaf->numbers;
    int32_t *offsets = add_buffer(out, allocate_mapped((count + 1) * sizeof *offsets)), end = 0;
    if (offsets == NULL || leaf->bytes.len > INT32_MAX)
        return false;
    offsets[0] = 0;
    for (size_t slot = 0; slot < count; slot++)
        offsets[slot + 1] = end += is_valid(validity, slot) ? (int32_t)*lengths++ : 0;
    void *bytes = add_buffer(out, allocate_mapped(leaf->bytes.len + 1));
    if (bytes != NULL && leaf->bytes.len > 0)
        memcpy(bytes, leaf->bytes.data, leaf->bytes.len);
    return bytes != NULL;
}

static size_t bits_of(const struct krc_type *type)
{
    switch (type->kind) {
    case KRC_TYPE_BOOLEAN:
        return 1;
    case KRC_TYPE_INT32:
    case KRC_TYPE_DATE:
    case KRC_TYPE_FLOAT:
        return 32;
    case KRC_TYPE_TIME:
        return type->scale == 3 ? 32 : 64;
    default:
        return type->kind > KRC_TYPE_DOUBLE ? 128 : 64;
    }
}

/* Arrow's decimals have the machine's byte order. */
static void put_wide(uint8_t *to, const struct krc_column *leaf, size_t value)
{
    bool reverses =
        leaf->type.kind == KRC_TYPE_DECIMAL && __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__;
    for (size_t i = 0; i < 16; i++)
        to[reverses ? 15 - i : i] = leaf->bytes.data[16 * value + i];
}

static bool put_fixed(const struct krc_column *leaf, const uint8_t *validity,
                      struct ArrowArray *out)
{
    size_t count = (size_t)out->length, bits = bits_of(&leaf->type), size = (count / 8 + 1) * bits;
    const int64_t *numbers = leaf->numbers;
    void *values = add_buffer(out, allocate_mapped(size));
    if (values != NULL)
        memset(values, 0, size);
    for (size_t slot = 0, value = 0; values != NULL && slot < count; slot++) {
        if (!is_valid(validity, slot))
            continue;
        if (bits == 64)
            ((int64_t *)values)[slot] = numbers[value];
        else if (bits == 32)
            ((uint32_t *)values)[slot] = (uint32_t)numbers[value];
        else if (bits == 1)
            ((uint8_t *)values)[slot / 8] |= (uint8_t)(numbers[value] << slot % 8);
        else
            put_wide((uint8_t *)values + 16 * slot, leaf, value);
        value++;
    }
    return values != NULL;
}

static bool put_leaf(const struct krc_column *leaf, struct ArrowArray *out)
{
    const uint8_t *validity = ((struct owned_array *)out->private_data)->buffers[0];
    if (leaf->type.kind == KRC_TYPE_NOTHING) {
        out->n_buffers = 0;
        return true;
    }
    return leaf->type.kind >= KRC_TYPE_STRING ? put_strings(leaf, validity, out)
                                              : put_fixed(leaf, validity, out);
}

/* ---- Nesting --------------------------------------------------------------------------------- */

static bool put_array(const struct krc_column *c, struct slots s, struct ArrowArray *out);

static bool put_struct(const struct krc_column *c, struct slots s, struct ArrowArray *out)
{
    const struct krc_column *member = c + 1;
    if (!begin_array(out, &s, c->members))
        return false;
    for (size_t i = 0; i < c->members; i++, member += member->span)
        if (!put_array(member, s, out->children[i]))
            return false;
    return true;
}

static bool put_list(const struct krc_column *c, struct slots s, struct ArrowArray *out)
{
    struct slots items = {s.leaf, s.repeated + 1, s.defined + 1, s.defined + 1, 0};
    int32_t *offsets = add_buffer(out, allocate_mapped((s.count + 1) * sizeof *offsets));
    if (offsets == NULL)
        return false;
    for (size_t entry = 0; entry < s.leaf->entries; entry++) {
        if (is_slot(&s, entry))
            *offsets++ = (int32_t)items.count;
        items.count += is_slot(&items, entry);
    }
    *offsets = (int32_t)items.count;
    return c->type.kind == KRC_TYPE_MAP ? put_struct(c, items, out->children[0])
                                        : put_array(c + 1, items, out->children[0]);
}

static bool put_array(const struct krc_column *c, struct slots s, struct ArrowArray *out)
{
    s.leaf = c + c->span - 1;
    s.defined = c->defined;
    if (c->type.kind == KRC_TYPE_RECORD)
        return put_struct(c, s, out);
    return begin_array(out, &s, c->span > 1) &&
           (c->span > 1 ? put_list(c, s, out) : put_leaf(c, out));
}

/* The first column is a plain leaf, with an entry for each row. */
bool krc_export_array(const struct krc_column *row, struct ArrowArray *out)
{
    out->release = NULL;
    if (!put_array(row, (struct slots){.count = row[1].entries}, out) && out->release != NULL)
        out->release(out);
    return out->release != NULL;
}
