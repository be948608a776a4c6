/*
 * Writes the footer of a Parquet file.
 *
 * Each function writes the struct of parquet.thrift that it is named after.
 */
#include "output/parquet/footer.h"

#include "output/parquet/schema.h"

/* ---- Page indexes ---------------------------------------------------------------------------- */

static bool is_ascending(const struct krc_pq_chunk *c)
{
    const struct krc_pq_page *last = NULL;
    for (const struct krc_pq_page *page = c->pages; page < c->pages + c->page_count; page++) {
        if (page->values == 0)
            continue;
        if (last != NULL && (page->min < last->min || page->max < last->max))
            return false;
        last = page;
    }
    return true;
}

static void put_column_index(struct krc_thrift *t, const struct krc_pq_chunk *c)
{
    const struct krc_pq_page *page, *end = c->pages + c->page_count;
    size_t size = krc_pq_bound_size(c->leaf);
    if (size == 0)
        return;
    krc_thrift_begin(t, KRC_THRIFT_ITEM);
    krc_thrift_list(t, 1, KRC_THRIFT_BOOL, c->page_count); /* null_pages */
    for (page = c->pages; page < end; page++)
        krc_thrift_bool(t, KRC_THRIFT_ITEM, page->values == 0);
    krc_thrift_list(t, 2, KRC_THRIFT_BINARY, c->page_count);
    for (page = c->pages; page < end; page++)
        krc_thrift_plain(t, KRC_THRIFT_ITEM, page->min, page->values > 0 ? size : 0);
    krc_thrift_list(t, 3, KRC_THRIFT_BINARY, c->page_count);
    for (page = c->pages; page < end; page++)
        krc_thrift_plain(t, KRC_THRIFT_ITEM, page->max, page->values > 0 ? size : 0);
    krc_thrift_i32(t, 4, is_ascending(c));                /* boundary_order */
    krc_thrift_list(t, 5, KRC_THRIFT_I64, c->page_count); /* null_counts */
    for (page = c->pages; page < end; page++)
        krc_thrift_i64(t, KRC_THRIFT_ITEM, page->entries - page->values);
    krc_thrift_end(t);
}

static void put_offset_index(struct krc_thrift *t, const struct krc_pq_chunk *c)
{
    int64_t position = c->position + c->dictionary.stored_bytes;
    krc_thrift_begin(t, KRC_THRIFT_ITEM);
    krc_thrift_list(t, 1, KRC_THRIFT_STRUCT, c->page_count);
    for (size_t i = 0; i < c->page_count; position += c->pages[i++].stored_bytes) {
        krc_thrift_begin(t, KRC_THRIFT_ITEM);
        krc_thrift_i64(t, 1, position);
        krc_thrift_i32(t, 2, c->pages[i].stored_bytes);
        krc_thrift_i64(t, 3, c->pages[i].first_row);
        krc_thrift_end(t);
    }
    krc_thrift_end(t);
}

static struct krc_pq_range put_index(struct krc_thrift *t, const struct krc_pq_footer *f, size_t i,
                                     void (*put)(struct krc_thrift *, const struct krc_pq_chunk *))
{
    int64_t start = (int64_t)t->bytes.len;
    put(t, &f->chunks[i]);
    return (struct krc_pq_range){f->position + start, (int64_t)t->bytes.len - start};
}

/* ---- Row groups ------------------------------------------------------------------------------ */

static struct krc_pq_page sum_of(const struct krc_pq_chunk *c)
{
    struct krc_pq_page sum = {.min = INT64_MAX,
                              .max = INT64_MIN,
                              .plain_bytes = c->dictionary.plain_bytes,
                              .stored_bytes = c->dictionary.stored_bytes};
    for (const struct krc_pq_page *page = c->pages; page < c->pages + c->page_count; page++) {
        sum.entries += page->entries;
        sum.values += page->values;
        sum.min = page->min < sum.min ? page->min : sum.min;
        sum.max = page->max > sum.max ? page->max : sum.max;
        sum.plain_bytes += page->plain_bytes;
        sum.stored_bytes += page->stored_bytes;
    }
    return sum;
}

static void put_encodings(struct krc_thrift *t, int id, const struct krc_pq_chunk *c)
{
    unsigned used = 1U << KRC_PQ_RLE | (c->dictionary.entries > 0 ? 1U << KRC_PQ_PLAIN : 0);
    for (size_t i = 0; i < c->page_count; i++)
        used |= 1U << c->pages[i].encoding;
    krc_thrift_list(t, id, KRC_THRIFT_I32, (size_t)__builtin_popcount(used));
    for (; used != 0; used &= used - 1)
        krc_thrift_i32(t, KRC_THRIFT_ITEM, __builtin_ctz(used));
}

static void put_statistics(struct krc_thrift *t, int id, const struct krc_pq_page *sum,
                           const struct krc_pq_chunk *c)
{
    size_t size = krc_pq_bound_size(c->leaf);
    krc_thrift_begin(t, id);
    krc_thrift_i64(t, 3, sum->entries - sum->values); /* null_count */
    if (size > 0 && sum->values > 0) {
        krc_thrift_plain(t, 5, sum->max, size);
        krc_thrift_plain(t, 6, sum->min, size);
    }
    krc_pq_put_bounds(t, &c->bounds, c->leaf);
    krc_thrift_end(t);
}

static void put_column_meta_data(struct krc_thrift *t, int id, const struct krc_pq_chunk *c,
                                 int codec)
{
    static const int codecs[] = {[KRC_NONE] = 0, [KRC_GZIP] = 2, [KRC_ZSTD] = 6, [KRC_LZ4] = 7};
    struct krc_pq_page sum = sum_of(c);
    krc_thrift_begin(t, id);
    krc_thrift_i32(t, 1, krc_pq_type_of(c->leaf));
    put_encodings(t, 2, c);
    krc_pq_put_path(t, 3, c->leaf);
    krc_thrift_i32(t, 4, codecs[codec]);
    krc_thrift_i64(t, 5, sum.entries);
    krc_thrift_i64(t, 6, sum.plain_bytes);
    krc_thrift_i64(t, 7, sum.stored_bytes);
    krc_thrift_i64(t, 9, c->position + c->dictionary.stored_bytes); /* data_page_offset */
    if (c->dictionary.entries > 0)
        krc_thrift_i64(t, 11, c->position);
    put_statistics(t, 12, &sum, c);
    krc_thrift_end(t);
}

static void put_column_chunk(struct krc_thrift *t, const struct krc_pq_chunk *c, int codec)
{
    krc_thrift_begin(t, KRC_THRIFT_ITEM);
    krc_thrift_i64(t, 2, 0); /* file_offset, which is deprecated */
    put_column_meta_data(t, 3, c, codec);
    krc_thrift_i64(t, 4, c->offset_index.position);
    krc_thrift_i32(t, 5, c->offset_index.len);
    if (c->column_index.len > 0) {
        krc_thrift_i64(t, 6, c->column_index.position);
        krc_thrift_i32(t, 7, c->column_index.len);
    }
    krc_thrift_end(t);
}

static void put_row_group(struct krc_thrift *t, const struct krc_pq_footer *f,
                          const struct krc_pq_chunk *first)
{
    int64_t plain_bytes = 0, stored_bytes = 0;
    krc_thrift_begin(t, KRC_THRIFT_ITEM);
    krc_thrift_list(t, 1, KRC_THRIFT_STRUCT, f->leaves);
    for (const struct krc_pq_chunk *c = first; c < first + f->leaves; c++) {
        struct krc_pq_page sum = sum_of(c);
        put_column_chunk(t, c, f->codec);
        plain_bytes += sum.plain_bytes;
        stored_bytes += sum.stored_bytes;
    }
    krc_thrift_i64(t, 2, plain_bytes);
    krc_thrift_i64(t, 3, first->rows);
    krc_thrift_i64(t, 5, first->position);
    krc_thrift_i64(t, 6, stored_bytes);
    krc_thrift_end(t);
}

/* ---- The file -------------------------------------------------------------------------------- */

static void put_file_meta_data(struct krc_thrift *t, const struct krc_pq_footer *f,
                               const struct krc_pq_property *properties, size_t count)
{
    int64_t rows = 0;
    for (size_t i = 0; i < f->chunk_count; i += f->leaves)
        rows += f->chunks[i].rows;
    krc_thrift_begin(t, KRC_THRIFT_ITEM);
    krc_thrift_i32(t, 1, 1); /* version */
    krc_pq_put_schema(t, 2, f->row);
    krc_thrift_i64(t, 3, rows);
    krc_thrift_list(t, 4, KRC_THRIFT_STRUCT, f->chunk_count / f->leaves);
    for (size_t i = 0; i < f->chunk_count; i += f->leaves)
        put_row_group(t, f, &f->chunks[i]);
    krc_thrift_list(t, 5, KRC_THRIFT_STRUCT, count);
    for (size_t i = 0; i < count; i++) {
        krc_thrift_begin(t, KRC_THRIFT_ITEM);
        krc_thrift_text(t, 1, properties[i].name);
        krc_thrift_text(t, 2, properties[i].value);
        krc_thrift_end(t);
    }
    krc_thrift_text(t, 6, "krc version " KRC_VERSION);
    krc_thrift_list(t, 7, KRC_THRIFT_STRUCT, f->leaves); /* without it, readers ignore bounds */
    for (size_t i = 0; i < f->leaves; i++)
        krc_thrift_choice(t, KRC_THRIFT_ITEM, 1); /* TYPE_ORDER */
    krc_thrift_end(t);
}

size_t krc_pq_put_footer(struct krc_thrift *t, struct krc_pq_footer *f,
                         const struct krc_pq_property *properties, size_t count)
{
    for (size_t i = 0; i < f->chunk_count; i++)
        f->chunks[i].column_index = put_index(t, f, i, put_column_index);
    for (size_t i = 0; i < f->chunk_count; i++)
        f->chunks[i].offset_index = put_index(t, f, i, put_offset_index);
    size_t start = t->bytes.len;
    put_file_meta_data(t, f, properties, count);
    return t->bytes.len - start;
}
