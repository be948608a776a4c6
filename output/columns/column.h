/*
 * Nested values as flat columns, with the levels of Dremel and Parquet.  Each null or value of a leaf
 * is an *entry*.  Its definition level counts the optional values and the lists on its path that are
 * present.  Its repetition level is the depth of the list that it continues; 0 begins a row.
 */
#ifndef KRC_OUTPUT_COLUMNS_COLUMN_H
#define KRC_OUTPUT_COLUMNS_COLUMN_H

#include "output/decode/type.h"

/* Columns are in an array, each followed by its members.  A MAP has two: its keys and its values. */
struct krc_column {
    struct krc_type type; /* without members */
    const struct krc_column *parent;
    size_t span; /* itself and all below it; 1: a leaf */
    size_t members;
    uint8_t defined;  /* the definition level at which it is not null */
    uint8_t repeated; /* how many lists and maps are around it */

    /* A leaf.  A value is a number up to KRC_TYPE_DOUBLE, a real one as its bits.  Of the other kinds,
     * the number is the length in `bytes`; a decimal has 16, and is big-endian. */
    size_t entries, values, capacity;
    size_t copies; /* of the last entry, which follow it but are neither stored nor counted yet */
    uint8_t *repetitions, *definitions;
    int64_t *numbers;
    struct krc_buffer bytes;
    size_t headroom; /* the first of these bytes are not values; only krc_column_prepend adds any */
    bool has_failed; /* memory has run out, so entries are missing */

    /* for shredder.c */
    struct krc_bytes field; /* its name in schemas */
    uint64_t seen_in;
    struct {
        size_t entries, values, bytes;
    } mark;
};

/* The columns of a RECORD, which is the first.  They refer to the type's names.  NULL: no memory. */
struct krc_column *krc_columns_new(const struct krc_type *row);
void krc_columns_free(struct krc_column *row);

/* Whether all entries were kept; ask before they are used. */
int krc_columns_check(const struct krc_column *row, krc_error *error) KRC_MUST_USE;

#define KRC_EACH_MEMBER(member, of) \
    for ((member) = (of) + 1; (member) < (of) + (of)->span; (member) += (member)->span)

void krc_column_clear(struct krc_column *leaf, size_t kept_bytes); /* frees a larger buffer */
bool krc_column_grow(struct krc_column *leaf);

/* Adds the levels of rows that are not null, at least one, and makes room for their numbers and for
 * `bytes`.  Returns their definition levels; NULL: the leaf has failed. */
uint8_t *krc_column_add_rows(struct krc_column *leaf, size_t count, size_t bytes);

/* Lets `*head` continue with the leaf's bytes, until the leaf changes.  Those are seldom moved. */
int krc_column_prepend(struct krc_column *leaf, struct krc_bytes *head,
                       krc_error *error) KRC_MUST_USE;

/* These add equal rows, at least one.  All but the first of a run are only `copies`, so expand the
 * column before anything else is added, and before it is read. */
void krc_put_same_number(struct krc_column *leaf, int64_t number, size_t rows);
void krc_put_same_bytes(struct krc_column *leaf, struct krc_bytes bytes, size_t rows);
void krc_put_same_nothing(struct krc_column *column, int definition, size_t rows);
void krc_column_expand(struct krc_column *column);

static inline size_t krc_column_bytes(const struct krc_column *leaf)
{
    return leaf->bytes.len - leaf->headroom;
}

static inline size_t krc_column_size(const struct krc_column *leaf)
{
    return leaf->entries * 2 + leaf->values * sizeof(int64_t) + krc_column_bytes(leaf);
}

static inline bool krc_put_levels(struct krc_column *leaf, int repetition, int definition)
{
    if (leaf->entries == leaf->capacity && !krc_column_grow(leaf))
        return false;
    size_t at = leaf->entries++;
    leaf->repetitions[at] = (uint8_t)repetition;
    leaf->definitions[at] = (uint8_t)definition;
    return true;
}

static inline void krc_put_number(struct krc_column *leaf, int repetition, int64_t number)
{
    if (krc_put_levels(leaf, repetition, leaf->defined))
        leaf->numbers[leaf->values++] = number;
}

static inline void krc_put_bytes(struct krc_column *leaf, int repetition, struct krc_bytes bytes)
{
    if (krc_buffer_append(&leaf->bytes, bytes.data, bytes.len, NULL) < 0)
        leaf->has_failed = true;
    krc_put_number(leaf, repetition, (int64_t)bytes.len);
}

/* With the column's `defined`: an empty list or map; with one less: null. */
static inline void krc_put_nothing(struct krc_column *column, int repetition, int definition)
{
    for (struct krc_column *end = column + column->span; column < end; column++)
        if (column->span == 1)
            (void)krc_put_levels(column, repetition, definition);
}

static inline void krc_put_null(struct krc_column *column, int repetition)
{
    krc_put_nothing(column, repetition, column->defined - 1);
}

#endif
