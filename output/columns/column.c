/*
 * Lays out the columns of a type.  Members of lists and maps get the names that Parquet expects.
 */
#include "output/columns/column.h"

#include <stdlib.h>

#include "base/bytes.h"

static size_t span_of(const struct krc_type *type)
{
    size_t span = type->kind == KRC_TYPE_MAP ? 2 : 1;
    for (const struct krc_type *member = type->first; member != NULL; member = member->next)
        span += span_of(member);
    return span;
}

/* Returns the column after those of the type. */
static struct krc_column *lay_out(struct krc_column *c, const struct krc_type *type,
                                  const char *name, const struct krc_column *parent)
{
    static const struct krc_type key = {.kind = KRC_TYPE_STRING, .is_required = true};
    struct krc_column *next = c + 1, *member;
    const char *original = type->renamed_from != NULL ? type->renamed_from : name;
    *c = (struct krc_column){*type, parent, .field = krc_bytes_of(original)};
    c->type.name = name;
    c->type.first = c->type.next = NULL;
    if (parent != NULL) {
        bool is_item = parent->type.kind != KRC_TYPE_RECORD;
        c->defined = (uint8_t)(parent->defined + is_item + !type->is_required);
        c->repeated = (uint8_t)(parent->repeated + is_item);
    }
    if (type->kind == KRC_TYPE_MAP)
        next = lay_out(lay_out(next, &key, "key", c), type->first, "value", c);
    else if (type->kind == KRC_TYPE_LIST)
        next = lay_out(next, type->first, "element", c);
    else
        for (const struct krc_type *field = type->first; field != NULL; field = field->next)
            next = lay_out(next, field, field->name, c);
    c->span = (size_t)(next - c);
    KRC_EACH_MEMBER (member, c)
        c->members++;
    return next;
}

struct krc_column *krc_columns_new(const struct krc_type *row)
{
    struct krc_column *columns = malloc(span_of(row) * sizeof *columns);
    if (columns != NULL)
        lay_out(columns, row, row->name, NULL);
    return columns;
}

void krc_columns_free(struct krc_column *row)
{
    for (size_t i = 0; row != NULL && i < row->span; i++) {
        free(row[i].numbers);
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

void krc_column_clear(struct krc_column *leaf, size_t kept_bytes)
{
    krc_buffer_trim(&leaf->bytes, kept_bytes);
    if (leaf->bytes.data == NULL)
        leaf->headroom = 0;
    leaf->bytes.len = leaf->headroom;
    leaf->entries = leaf->values = leaf->copies = 0;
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

/* One allocation has the numbers, and then both kinds of levels. */
bool krc_column_grow(struct krc_column *leaf)
{
    size_t before = leaf->capacity, capacity = before > 0 ? 2 * before : 16, size;
    int64_t *numbers = __builtin_mul_overflow(capacity, sizeof *numbers + 2, &size)
                           ? NULL
                           : realloc(leaf->numbers, size);
    if (numbers == NULL) {
        leaf->has_failed = true;
        return false;
    }
    leaf->numbers = numbers;
    leaf->capacity = capacity;
    leaf->repetitions = memcpy(numbers + capacity, numbers + before, before);
    leaf->definitions =
        memcpy(leaf->repetitions + capacity, (uint8_t *)(numbers + before) + before, before);
    return true;
}

static bool add_levels(struct krc_column *leaf, size_t rows, uint8_t definition)
{
    while (leaf->entries + rows > leaf->capacity)
        if (!krc_column_grow(leaf))
            return false;
    memset(leaf->repetitions + leaf->entries, 0, rows);
    memset(leaf->definitions + leaf->entries, definition, rows);
    leaf->entries += rows;
    return true;
}

uint8_t *krc_column_add_rows(struct krc_column *leaf, size_t count, size_t bytes)
{
    if (krc_buffer_reserve(&leaf->bytes, leaf->bytes.len + bytes, NULL) >= 0 &&
        add_levels(leaf, count, leaf->defined))
        return leaf->definitions + leaf->entries - count;
    leaf->has_failed = true;
    return NULL;
}

/* Repeats the `size` bytes before `end`. */
static void repeat_bytes(void *end, size_t size, size_t count)
{
    uint8_t *first = (uint8_t *)end - size;
    for (size_t done = size, total = size * (count + 1); done < total; done *= 2)
        memcpy(first + done, first, done < total - done ? done : total - done);
}

static bool repeat_entry(struct krc_column *leaf, size_t count)
{
    uint8_t definition = leaf->definitions[leaf->entries - 1];
    if (!add_levels(leaf, count, definition))
        return false;
    if (definition < leaf->defined)
        return true;
    repeat_bytes(leaf->numbers + leaf->values, sizeof *leaf->numbers, count);
    leaf->values += count;
    size_t len = leaf->type.kind > KRC_TYPE_DOUBLE ? (size_t)leaf->numbers[leaf->values - 1] : 0;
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
            column->has_failed = !repeat_entry(column, column->copies);
        column->copies = 0;
    }
}

static bool ends_with_level(const struct krc_column *leaf, int definition)
{
    return leaf->entries > 0 && !leaf->has_failed &&
           leaf->definitions[leaf->entries - 1] == definition;
}

static bool ends_with_number(const struct krc_column *leaf, int64_t number)
{
    return ends_with_level(leaf, leaf->defined) && leaf->numbers[leaf->values - 1] == number;
}

void krc_put_same_number(struct krc_column *leaf, int64_t number, size_t rows)
{
    if (!ends_with_number(leaf, number)) {
        krc_column_expand(leaf);
        krc_put_number(leaf, 0, number);
        rows--;
    }
    leaf->copies += rows;
}

void krc_put_same_bytes(struct krc_column *leaf, struct krc_bytes bytes, size_t rows)
{
    const struct krc_buffer *all = &leaf->bytes;
    if (!ends_with_number(leaf, (int64_t)bytes.len) ||
        (bytes.len > 0 && memcmp(all->data + all->len - bytes.len, bytes.data, bytes.len) != 0)) {
        krc_column_expand(leaf);
        krc_put_bytes(leaf, 0, bytes);
        rows--;
    }
    leaf->copies += rows;
}

void krc_put_same_nothing(struct krc_column *column, int definition, size_t rows)
{
    for (struct krc_column *leaf = column; leaf < column + column->span; leaf++) {
        if (leaf->span > 1)
            continue;
        bool is_new = !ends_with_level(leaf, definition);
        if (is_new) {
            krc_column_expand(leaf);
            krc_put_nothing(leaf, 0, definition);
        }
        leaf->copies += rows - is_new;
    }
}
