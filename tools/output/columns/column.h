/*
 * Stores nested values as flat columns.  A column has a *slot* for each value of the record around
 * it, or for each item of the list or map.  A slot that gets no value is null, so a null costs
 * nothing, however many columns are below it. levels.h turns that into the terms of Parquet and
 * Arrow.
 */
#ifndef KRC_OUTPUT_COLUMNS_COLUMN_H
#define KRC_OUTPUT_COLUMNS_COLUMN_H

#include "output/decode/type.h"

/* Columns are in an array, each followed by its members.  A MAP has two: its keys and its values. */
struct krc_column {
    size_t slots; /* the number of slots up to and including the last value */
    /*
     * For kinds up to KRC_TYPE_DOUBLE, `numbers` has the values, with floating-point values as
     * their bits.  For other leaves, it has each value's length in `bytes`; a decimal takes 16
     * big-endian bytes.  For a list or map, it has the item counts.  A record has no numbers.
     */
    size_t values, capacity;
    int64_t *numbers;
    struct krc_buffer bytes;
    size_t items; /* the total number of items in the column's lists or maps */
    struct krc_gap {
        uint32_t from, to;
    } *gaps; /* the null slots before `slots` */
    size_t gap_count, gap_capacity;
    /* Repeats of the last value, which have slots, but are neither stored nor counted in
     * `values`. */
    size_t copies;
    size_t headroom; /* leading bytes that are not values; only krc_column_prepend adds any */
    size_t rows;     /* for a top-level column: the number of slots, including trailing nulls */
    bool has_failed; /* memory has run out, so values are missing */

    bool is_portable;
    /* The Parquet definition level at which the column's value is not null. */
    uint8_t defined;
    /* How many lists and maps enclose the column. */
    uint8_t repeated;
    /* The column's type, without the types of its members. */
    struct krc_type type;
    struct krc_column *parent;
    size_t span; /* the number of columns in this subtree, including this column; 1: a leaf */
    size_t members;
};

/*
 * Creates the columns of a RECORD, without its unused members; the record itself is the first column.
 * They refer to the type's names.  NULL: no memory.
 */
struct krc_column *krc_columns_new(const struct krc_type *row, bool is_portable);
void krc_columns_free(struct krc_column *row);

#define KRC_EACH_MEMBER(member, of) \
    for ((member) = (of) + 1; (member) < (of) + (of)->span; (member) += (member)->span)

/* Formats a column's path, such as "value.lines.price". */
void krc_column_path(const struct krc_column *column, char *text, size_t size);

/*
 * These four functions include the nested columns.  Before using the values, call krc_columns_check
 * to see that all were stored.
 */
int krc_columns_check(const struct krc_column *column, krc_error *error) KRC_MUST_USE;
/* Empties a column, and frees each buffer that is larger than `kept_bytes`. */
void krc_column_clear(struct krc_column *column, size_t kept_bytes);
/* Drops the values from `slot` on, so that these slots are null. */
void krc_column_truncate(struct krc_column *column, size_t slot);
/* Stores the repeats of the last value, which `copies` has only counted so far. */
void krc_column_expand(struct krc_column *column);

/*
 * Makes `*head` a contiguous view of its own bytes followed by the leaf's bytes, valid until the
 * leaf changes.  The leaf's bytes seldom have to be moved.
 */
int krc_column_prepend(struct krc_column *leaf, struct krc_bytes *head,
                       krc_error *error) KRC_MUST_USE;

static inline size_t krc_column_bytes(const struct krc_column *leaf)
{
    return leaf->bytes.len - leaf->headroom;
}

static inline const uint8_t *krc_column_data(const struct krc_column *leaf)
{
    return leaf->bytes.len > 0 ? leaf->bytes.data + leaf->headroom : (const uint8_t *)"";
}

/* ---- Adding values, in the order of their slots.  False: the column has failed ---------------- */

bool krc_column_grow(struct krc_column *column);
bool krc_column_skip_to(struct krc_column *column, size_t slot);

static inline bool krc_put_record(struct krc_column *column, size_t slot)
{
    if (slot != column->slots && !krc_column_skip_to(column, slot))
        return false;
    column->slots = slot + 1;
    column->values++;
    return true;
}

/* Prefetches memory: a wide row appends to more arrays than the hardware prefetcher tracks. */
static inline void krc_prefetch_after(const void *end)
{
    __builtin_prefetch((const void *)((uintptr_t)end + 64), 1);
}

/* Appends a number.  With 0, this also begins a list or a map. */
static inline bool krc_put_number(struct krc_column *column, size_t slot, int64_t number)
{
    if (column->values == column->capacity && !krc_column_grow(column))
        return false;
    krc_prefetch_after(column->numbers + column->values);
    column->numbers[column->values] = number;
    return krc_put_record(column, slot);
}

/*
 * Copies a value, and returns the end of the copy.  Short strings are copied as two words that may
 * overlap, which is faster than a call.
 */
static inline uint8_t *krc_copy_value(uint8_t *to, struct krc_bytes from)
{
    if (from.len >= 8 && from.len <= 16) {
        memcpy(to, from.data, 8);
        memcpy(to + from.len - 8, from.data + from.len - 8, 8);
    } else if (from.len >= 4 && from.len < 8) {
        memcpy(to, from.data, 4);
        memcpy(to + from.len - 4, from.data + from.len - 4, 4);
    } else {
        memcpy(to, from.data, from.len);
    }
    return to + from.len;
}

__attribute__((always_inline)) static inline void krc_put_bytes(struct krc_column *leaf,
                                                                size_t slot, struct krc_bytes bytes)
{
    if (krc_buffer_reserve(&leaf->bytes, leaf->bytes.len + bytes.len, NULL) < 0) {
        leaf->has_failed = true;
        return;
    }
    if (bytes.len > 0)
        krc_prefetch_after(krc_copy_value(leaf->bytes.data + leaf->bytes.len, bytes));
    leaf->bytes.len += bytes.len;
    krc_put_number(leaf, slot, (int64_t)bytes.len);
}

/* Extends the last list or map, and returns the slot for its members. */
static inline size_t krc_put_item(struct krc_column *list)
{
    list->numbers[list->values - 1]++;
    return list->items++;
}

/* Appends all values of an expanded column of the same type.  The caller then says which slots they are
 * in, with krc_column_fill_slots. */
void krc_column_append_values(struct krc_column *to, const struct krc_column *from);
void krc_column_fill_slots(struct krc_column *column, size_t slot, size_t count);

/* These fill `count` slots, at least one.  All but the first of a run are only `copies`, so expand the
 * column before anything else is added, and before it is read. */
void krc_put_same_number(struct krc_column *column, size_t slot, int64_t number, size_t count);
void krc_put_same_bytes(struct krc_column *leaf, size_t slot, struct krc_bytes bytes, size_t count);

#endif
