/*
 * Turns levels into Arrow's bitmaps and offsets.  An array has a *slot* for each row, or for each item
 * of the nearest list around it.  Unlike a column, it also has one where a record around it is null.
 */
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "output/arrow/export.h"
#include "output/columns/levels.h"

struct owned_array {
    void *buffers[3]; /* validity; values or offsets; bytes */
    struct ArrowArray children[];
};

struct slots {
    const struct krc_levels *levels; /* NULL: the rows */
    int present, defined; /* from these definition levels on, an entry is a slot, and is not null */
    size_t count;
};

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
    size_t valid = s->levels != NULL ? krc_count_entries(s->levels, s->defined) : s->count;
    uint8_t *bits = add_buffer(out, valid < s->count ? calloc(s->count / 8 + 1, 1) : NULL);
    if (bits == NULL)
        return valid == s->count;
    for (size_t i = 0, end = 0; i < s->levels->count; i++) {
        struct krc_level_run run = s->levels->runs[i];
        end += run.levels[KRC_DEFINITION] >= s->present ? run.count : 0;
        if (run.levels[KRC_DEFINITION] >= s->defined)
            for (size_t slot = end - run.count; slot < end; slot++)
                bits[slot / 8] |= (uint8_t)(1 << slot % 8);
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

/* Of strings or lists, whose lengths add up to `total`. */
static bool put_value_offsets(const struct krc_column *c, size_t total, struct ArrowArray *out)
{
    size_t count = (size_t)out->length;
    const uint8_t *validity = out->buffers[0];
    const int64_t *lengths = c->numbers;
    int32_t *offsets = add_buffer(out, allocate_mapped((count + 1) * sizeof *offsets)), end = 0;
    if (offsets == NULL || total > INT32_MAX)
        return false;
    offsets[0] = 0;
    for (size_t slot = 0; slot < count; slot++)
        offsets[slot + 1] = end += is_valid(validity, slot) ? (int32_t)*lengths++ : 0;
    return true;
}

static bool put_strings(const struct krc_column *leaf, struct ArrowArray *out)
{
    if (!put_value_offsets(leaf, leaf->bytes.len, out))
        return false;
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
    return leaf->type.kind >= KRC_TYPE_STRING ? put_strings(leaf, out)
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
    struct krc_levels levels = {0};
    struct slots items = {&levels, s.defined + 1, s.defined + 1, c->items};
    bool ok = put_value_offsets(c, c->items, out) && krc_levels_of_items(c, s.levels, &levels) &&
              (c->type.kind == KRC_TYPE_MAP ? put_struct(c, items, out->children[0])
                                            : put_array(c + 1, items, out->children[0]));
    free(levels.runs);
    return ok;
}

static bool put_array(const struct krc_column *c, struct slots s, struct ArrowArray *out)
{
    struct krc_levels levels;
    bool ok = krc_levels_of(c, s.levels, &levels);
    s.levels = &levels;
    s.defined = c->defined;
    if (c->type.kind == KRC_TYPE_RECORD)
        ok = ok && put_struct(c, s, out);
    else
        ok = ok && begin_array(out, &s, c->span > 1) &&
             (c->span > 1 ? put_list(c, s, out) : put_leaf(c, out));
    free(levels.runs);
    return ok;
}

bool krc_export_array(const struct krc_column *row, struct ArrowArray *out)
{
    out->release = NULL;
    if (!put_struct(row, (struct slots){.count = row[1].rows}, out) && out->release != NULL)
        out->release(out);
    return out->release != NULL;
}
