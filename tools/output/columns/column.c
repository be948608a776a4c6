/*
 * Lays out the columns of a type.  Members of lists and maps get the names that Parquet expects.
 */
#include "output/columns/column.h"

#include <stdio.h>
#include <stdlib.h>

static size_t span_of(const struct krc_type *type)
{
    size_t span = type->kind == KRC_TYPE_MAP ? 2 : 1;
    for (const struct krc_type *member = type->first; member != NULL; member = member->next)
        span += member->use != KRC_UNUSED ? span_of(member) : 0;
    return span;
}

/* Returns the column after those of the type. */
static struct krc_column *lay_out(struct krc_column *c, const struct krc_type *type,
                                  const char *name, struct krc_column *parent, bool is_portable)
{
    static const struct krc_type key = {.kind = KRC_TYPE_STRING, .is_required = true};
    struct krc_column *next = c + 1, *member;
    *c = (struct krc_column){.is_portable = is_portable, .parent = parent};
    c->type = is_portable ? krc_portable_type(type) : *type;
    c->type.name = name;
    c->type.first = c->type.next = NULL;
    if (parent != NULL) {
        bool is_item = parent->type.kind != KRC_TYPE_RECORD;
        c->defined = (uint8_t)(parent->defined + is_item + !type->is_required);
        c->repeated = (uint8_t)(parent->repeated + is_item);
    }
    if (type->kind == KRC_TYPE_MAP)
        next = lay_out(lay_out(next, &key, "key", c, is_portable), type->first, "value", c,
                       is_portable);
    else if (type->kind == KRC_TYPE_LIST)
        next = lay_out(next, type->first, "element", c, is_portable);
    else
        for (const struct krc_type *field = type->first; field != NULL; field = field->next)
            next =
                field->use != KRC_UNUSED ? lay_out(next, field, field->name, c, is_portable) : next;
    c->span = (size_t)(next - c);
    KRC_EACH_MEMBER (member, c)
        c->members++;
    return next;
}

struct krc_column *krc_columns_new(const struct krc_type *row, bool is_portable)
{
    struct krc_column *columns = malloc(span_of(row) * sizeof *columns);
    if (columns != NULL)
        lay_out(columns, row, row->name, NULL, is_portable);
    return columns;
}

void krc_columns_free(struct krc_column *row)
{
    for (size_t i = 0; row != NULL && i < row->span; i++) {
        free(row[i].numbers);
        free(row[i].gaps);
        krc_buffer_free(&row[i].bytes);
    }
    free(row);
}

int krc_columns_check(const struct krc_column *row, krc_error *error)
{
    for (size_t i = 0; i < row->span; i++)
        if (row[i].has_failed)
            return krc_fail(error, KRC_E_NOMEM, "out of memory for the column %s",
                            row[i].type.name);
    return KRC_OK;
}

void krc_column_path(const struct krc_column *c, char *text, size_t size)
{
    *text = '\0';
    if (c->parent == NULL)
        return;
    krc_column_path(c->parent, text, size);
    size_t len = strlen(text);
    if (c->parent->type.kind == KRC_TYPE_RECORD)
        snprintf(text + len, size - len, "%s%s", len > 0 ? "." : "", c->type.name);
}

void krc_column_clear(struct krc_column *c, size_t kept_bytes)
{
    for (struct krc_column *end = c + c->span; c < end; c++) {
        krc_buffer_trim(&c->bytes, kept_bytes);
        if (c->bytes.data == NULL)
            c->headroom = 0;
        c->bytes.len = c->headroom;
        c->slots = c->values = c->items = c->gap_count = c->copies = c->rows = 0;
    }
}

static bool has_bytes(const struct krc_column *c)
{
    return c->type.kind > KRC_TYPE_DOUBLE && c->type.kind < KRC_TYPE_LIST;
}

void krc_column_truncate(struct krc_column *c, size_t slot)
{
    struct krc_column *member;
    if (c->slots <= slot)
        return;
    size_t dropped = c->slots - slot;
    for (c->slots = slot; c->gap_count > 0 && c->gaps[c->gap_count - 1].to >= slot;) {
        struct krc_gap gap = c->gaps[--c->gap_count];
        dropped -= gap.to - (gap.from > slot ? gap.from : slot);
        c->slots = gap.from < slot ? gap.from : slot;
    }
    c->values -= dropped;
    if (c->type.kind > KRC_TYPE_DOUBLE && c->type.kind != KRC_TYPE_RECORD)
        for (size_t i = 0; i < dropped; i++)
            *(has_bytes(c) ? &c->bytes.len : &c->items) -= (size_t)c->numbers[c->values + i];
    KRC_EACH_MEMBER (member, c)
        krc_column_truncate(member, c->type.kind == KRC_TYPE_RECORD ? c->values : c->items);
}

int krc_column_prepend(struct krc_column *leaf, struct krc_bytes *head, krc_error *error)
{
    size_t len = krc_column_bytes(leaf);
    if (len == 0)
        return KRC_OK;
    if (head->len > leaf->headroom) {
        size_t headroom = head->len + head->len / 4;
        KRC_TRY(krc_buffer_reserve_within(&leaf->bytes, headroom + len, headroom + len, error));
        memmove(leaf->bytes.data + headroom, leaf->bytes.data + leaf->headroom, len);
        leaf->headroom = headroom;
        leaf->bytes.len = headroom + len;
    }
    head->data = memcpy(leaf->bytes.data + leaf->headroom - head->len, head->data, head->len);
    head->len += len;
    return KRC_OK;
}

/* Returns the array, which stays as it is if the column fails. */
static void *grow_array(struct krc_column *c, void *array, size_t *capacity, size_t item_size)
{
    size_t count = *capacity + *capacity / 2 + 16, size;
    void *larger = __builtin_mul_overflow(count, item_size, &size) ? NULL : realloc(array, size);
    c->has_failed |= larger == NULL;
    if (larger == NULL)
        return array;
    *capacity = count;
    return larger;
}

bool krc_column_grow(struct krc_column *c)
{
    c->numbers = grow_array(c, c->numbers, &c->capacity, sizeof *c->numbers);
    return !c->has_failed;
}

bool krc_column_skip_to(struct krc_column *c, size_t slot)
{
    if (c->gap_count == c->gap_capacity)
        c->gaps = grow_array(c, c->gaps, &c->gap_capacity, sizeof *c->gaps);
    if (c->has_failed)
        return false;
    c->gaps[c->gap_count++] = (struct krc_gap){(uint32_t)c->slots, (uint32_t)slot};
    return true;
}

void krc_column_fill_slots(struct krc_column *c, size_t slot, size_t count)
{
    if (count > 0 && (slot == c->slots || krc_column_skip_to(c, slot)))
        c->slots = slot + count;
}

void krc_column_append_values(struct krc_column *to, const struct krc_column *from)
{
    const struct krc_column *member;
    bool is_record = to->type.kind == KRC_TYPE_RECORD;
    size_t first = is_record ? to->values : to->items; /* the slot of the members' first value */
    while (!is_record && to->values + from->values > to->capacity)
        if (!krc_column_grow(to))
            return;
    if (!is_record && from->values > 0)
        memcpy(to->numbers + to->values, from->numbers, from->values * sizeof *to->numbers);
    to->has_failed |=
        krc_buffer_append(&to->bytes, krc_column_data(from), krc_column_bytes(from), NULL) < 0;
    to->values += from->values;
    to->items += from->items;
    KRC_EACH_MEMBER (member, from) {
        struct krc_column *own = to + (member - from);
        size_t slot = 0;
        krc_column_append_values(own, member);
        for (size_t i = 0; i < member->gap_count; slot = member->gaps[i++].to)
            krc_column_fill_slots(own, first + slot, member->gaps[i].from - slot);
        krc_column_fill_slots(own, first + slot, member->slots - slot);
    }
}

/* Repeats the `size` bytes before `end`. */
static void repeat_bytes(void *end, size_t size, size_t count)
{
    uint8_t *first = (uint8_t *)end - size;
    for (size_t done = size, total = size * (count + 1); done < total; done *= 2)
        memcpy(first + done, first, done < total - done ? done : total - done);
}

static bool repeat_value(struct krc_column *leaf, size_t count)
{
    while (leaf->values + count > leaf->capacity)
        if (!krc_column_grow(leaf))
            return false;
    repeat_bytes(leaf->numbers + leaf->values, sizeof *leaf->numbers, count);
    leaf->values += count;
    size_t len = has_bytes(leaf) ? (size_t)leaf->numbers[leaf->values - 1] : 0;
    if (krc_buffer_reserve(&leaf->bytes, leaf->bytes.len + len * count, NULL) < 0)
        return false;
    if (len > 0)
        repeat_bytes(leaf->bytes.data + leaf->bytes.len, len, count);
    leaf->bytes.len += len * count;
    return true;
}

void krc_column_expand(struct krc_column *column)
{
    for (struct krc_column *end = column + column->span; column < end; column++) {
        if (column->copies > 0 && !column->has_failed)
            column->has_failed = !repeat_value(column, column->copies);
        column->copies = 0;
    }
}

static bool continues_with(const struct krc_column *c, size_t slot, int64_t number)
{
    return c->values > 0 && !c->has_failed && c->slots == slot &&
           c->numbers[c->values - 1] == number;
}

void krc_put_same_number(struct krc_column *c, size_t slot, int64_t number, size_t count)
{
    if (!continues_with(c, slot, number)) {
        krc_column_expand(c);
        krc_put_number(c, slot, number);
        count--;
    }
    c->copies += count;
    c->slots += count;
}

void krc_put_same_bytes(struct krc_column *leaf, size_t slot, struct krc_bytes bytes, size_t count)
{
    const struct krc_buffer *all = &leaf->bytes;
    if (!continues_with(leaf, slot, (int64_t)bytes.len) ||
        (bytes.len > 0 && memcmp(all->data + all->len - bytes.len, bytes.data, bytes.len) != 0)) {
        krc_column_expand(leaf);
        krc_put_bytes(leaf, slot, bytes);
        count--;
    }
    leaf->copies += count;
    leaf->slots += count;
}
