/*
 * Encodes Parquet pages, which have this layout:
 *
 *   page        PageHeader, compressed body
 *   data page   repetition levels, definition levels, the values that are not null
 */
#include "output/parquet/page.h"

#include "base/crc.h"
#include "output/parquet/schema.h"

enum page_type { DATA_PAGE = 0, DICTIONARY_PAGE = 2 };

/* Compresses the body, and gives it a header. */
static int finish_page(struct krc_pq_pager *p, struct krc_pq_column *c, enum page_type type,
                       struct krc_pq_page *page, krc_error *error)
{
    struct krc_thrift *t = &p->header;
    size_t plain_len = p->body.len;
    KRC_TRY(krc_pq_compress(&p->compressor, &c->table, &p->body, error));
    t->bytes.len = 0;
    krc_thrift_begin(t, KRC_THRIFT_ITEM);
    krc_thrift_i32(t, 1, type);
    krc_thrift_i32(t, 2, (int64_t)plain_len);
    krc_thrift_i32(t, 3, (int64_t)p->body.len);
    krc_thrift_i32(t, 4, krc_crc32(0, p->body.data, p->body.len));
    krc_thrift_begin(t, type == DATA_PAGE ? 5 : 7);
    krc_thrift_i32(t, 1, page->entries);
    krc_thrift_i32(t, 2, page->encoding);
    if (type == DATA_PAGE) { /* the encodings of both kinds of levels */
        krc_thrift_i32(t, 3, KRC_PQ_RLE);
        krc_thrift_i32(t, 4, KRC_PQ_RLE);
    }
    krc_thrift_end(t);
    krc_thrift_end(t);
    page->plain_bytes = (int64_t)(t->bytes.len + plain_len);
    page->stored_bytes = (int64_t)(t->bytes.len + p->body.len);
    return krc_thrift_check(t, error);
}

/* fastparquet returns nulls for a column of strings if only some of its pages have a dictionary, even in
 * other files.  So a portable one has a dictionary always or never.  In a list, fastparquet needs one,
 * and the topic and the type of timestamp always gain by it. */
static int look_up_values(struct krc_pq_column *c, bool is_last, uint32_t *indexes,
                          krc_error *error)
{
    const struct krc_column *leaf = c->leaf;
    enum krc_pq_type type = krc_pq_type_of(leaf);
    enum krc_pq_demand demand = is_last ? KRC_PQ_IF_MOST_REPEAT : KRC_PQ_IF_SOME_REPEAT;
    if (type != KRC_PQ_BYTE_ARRAY)
        return krc_pq_look_up_numbers(&c->dictionary, leaf,
                                      type == KRC_PQ_INT32 || type == KRC_PQ_FLOAT ? 4 : 8, indexes,
                                      error);
    if (leaf->is_portable && leaf->type.kind == KRC_TYPE_STRING) {
        if (leaf->repeated == 0 && leaf->defined > 0)
            return 0;
        demand = KRC_PQ_ALWAYS;
    }
    return krc_pq_look_up_strings(&c->dictionary, leaf, demand, indexes, error);
}

/* Returns an enum krc_pq_encoding.  fastparquet and Iceberg's vectorized reader lack deltas. */
static int choose_encoding(struct krc_pq_pager *p, struct krc_pq_column *c, bool is_last,
                           krc_error *error)
{
    const struct krc_column *leaf = c->leaf;
    enum krc_pq_type type = krc_pq_type_of(leaf);
    if (leaf->values == 0 || type == KRC_PQ_BOOLEAN || type == KRC_PQ_FIXED_LEN_BYTE_ARRAY)
        return KRC_PQ_PLAIN;
    if (!leaf->is_portable && (type == KRC_PQ_INT32 || type == KRC_PQ_INT64))
        return KRC_PQ_DELTA_BINARY_PACKED;
    KRC_TRY(krc_buffer_reserve(&p->indexes, leaf->values * sizeof(uint32_t), error));
    int rc = look_up_values(c, is_last, (uint32_t *)p->indexes.data, error);
    if (rc != 0)
        return rc < 0 ? rc : KRC_PQ_RLE_DICTIONARY;
    return !leaf->is_portable && type == KRC_PQ_BYTE_ARRAY ? KRC_PQ_DELTA_LENGTH_BYTE_ARRAY
                                                           : KRC_PQ_PLAIN;
}

static uint8_t *put_plain_values(uint8_t *out, const struct krc_column *leaf)
{
    const uint8_t *bytes = krc_column_data(leaf);
    switch (krc_pq_type_of(leaf)) {
    case KRC_PQ_BOOLEAN:
        return krc_pq_pack(out, leaf->numbers, leaf->values, 1);
    case KRC_PQ_INT32:
    case KRC_PQ_FLOAT:
        return krc_pq_plain(out, leaf->numbers, leaf->values, 4);
    case KRC_PQ_INT64:
    case KRC_PQ_DOUBLE:
        return krc_pq_plain(out, leaf->numbers, leaf->values, 8);
    case KRC_PQ_BYTE_ARRAY:
        for (size_t i = 0; i < leaf->values; i++) {
            size_t len = (size_t)leaf->numbers[i];
            out = krc_pq_plain_string(out, (struct krc_bytes){bytes, len});
            bytes += len;
        }
        return out;
    default:
        return (uint8_t *)memcpy(out, bytes, krc_column_bytes(leaf)) + krc_column_bytes(leaf);
    }
}

static void find_bounds(const struct krc_column *leaf, struct krc_pq_page *page)
{
    int64_t min = INT64_MAX, max = INT64_MIN;
    for (size_t i = 0; i < leaf->values; i++) {
        min = leaf->numbers[i] < min ? leaf->numbers[i] : min;
        max = leaf->numbers[i] > max ? leaf->numbers[i] : max;
    }
    page->min = min;
    page->max = max;
}

static uint8_t *put_page_values(uint8_t *out, const struct krc_pq_pager *p,
                                const struct krc_pq_column *c, int encoding)
{
    const struct krc_column *leaf = c->leaf;
    const uint32_t *indexes = (const uint32_t *)p->indexes.data;
    size_t count = leaf->values + leaf->copies;
    if (encoding == KRC_PQ_PLAIN)
        return put_plain_values(out, leaf);
    if (encoding == KRC_PQ_RLE_DICTIONARY)
        return leaf->copies > 0 ? krc_pq_same_indexes(out, *indexes, count, c->dictionary.count - 1)
                                : krc_pq_indexes(out, indexes, count, c->dictionary.count - 1);
    if (leaf->copies > 0)
        return krc_pq_same_deltas(out, leaf->numbers[0], count);
    return krc_pq_deltas(out, leaf->numbers, count, krc_pq_type_of(leaf) == KRC_PQ_INT64 ? 8 : 4);
}

/* Returns the encoding.  Afterwards, a leaf has copies only if put_page_values can write them. */
static int prepare_leaf(struct krc_pq_pager *p, struct krc_pq_column *c, bool is_last,
                        krc_error *error)
{
    enum { COPIES_MIN = 32 }; /* a dictionary for fewer may not pay */
    struct krc_column *leaf = c->leaf;
    if (leaf->values > 1 || leaf->copies < COPIES_MIN)
        krc_column_expand(leaf);
    KRC_TRY(krc_columns_check(leaf, error));
    int encoding = choose_encoding(p, c, is_last, error);
    KRC_TRY(encoding);
    if (leaf->values > 0 && encoding != KRC_PQ_RLE_DICTIONARY &&
        encoding != KRC_PQ_DELTA_BINARY_PACKED)
        krc_column_expand(leaf);
    KRC_TRY(krc_columns_check(leaf, error));
    return encoding;
}

int krc_pq_data_page(struct krc_pq_pager *p, struct krc_pq_column *c,
                     const struct krc_levels *levels, bool is_last, struct krc_pq_page *page,
                     krc_error *error)
{
    const struct krc_column *leaf = c->leaf;
    int encoding = prepare_leaf(p, c, is_last, error);
    KRC_TRY(encoding);
    size_t entries = krc_count_entries(levels, 0), values = leaf->values + leaf->copies;
    size_t room = 2 * krc_pq_room_for_levels(levels) + krc_pq_room(values, sizeof(int64_t)) +
                  (encoding == KRC_PQ_PLAIN ? krc_column_bytes(leaf) : 0);
    KRC_TRY(krc_buffer_reserve(&p->plain, room, error));
    uint8_t *end = krc_pq_levels(p->plain.data, levels, KRC_REPETITION, leaf->repeated);
    end =
        put_page_values(krc_pq_levels(end, levels, KRC_DEFINITION, leaf->defined), p, c, encoding);
    p->body = (struct krc_bytes){p->plain.data, (size_t)(end - p->plain.data)};
    if (encoding == KRC_PQ_DELTA_LENGTH_BYTE_ARRAY)
        KRC_TRY(krc_column_prepend(c->leaf, &p->body, error));
    *page = (struct krc_pq_page){(enum krc_pq_encoding)encoding, .entries = (int64_t)entries,
                                 .values = (int64_t)values};
    if (krc_pq_bound_size(leaf) > 0)
        find_bounds(leaf, page);
    else if (encoding == KRC_PQ_PLAIN || krc_pq_type_of(leaf) != KRC_PQ_BYTE_ARRAY)
        krc_pq_bounds_add(&c->bounds, leaf);
    return finish_page(p, c, DATA_PAGE, page, error);
}

int krc_pq_dictionary_page(struct krc_pq_pager *p, struct krc_pq_column *c,
                           struct krc_pq_page *page, krc_error *error)
{
    *page = (struct krc_pq_page){KRC_PQ_PLAIN, .entries = c->dictionary.count};
    p->body = (struct krc_bytes){c->dictionary.page.data, c->dictionary.page.len};
    for (size_t at = 0; krc_pq_type_of(c->leaf) == KRC_PQ_BYTE_ARRAY && at < p->body.len;)
        krc_pq_bounds_add_bytes(&c->bounds, c->leaf, krc_pq_next_string(&c->dictionary, &at));
    return finish_page(p, c, DICTIONARY_PAGE, page, error);
}

void krc_pq_pager_trim(struct krc_pq_pager *p, size_t kept)
{
    krc_buffer_trim(&p->header.bytes, kept);
    krc_buffer_trim(&p->indexes, kept);
    krc_buffer_trim(&p->plain, kept);
    krc_buffer_trim(&p->compressor.out, kept);
}
