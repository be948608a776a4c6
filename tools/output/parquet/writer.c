/*
 * Writes columns as a Parquet file, which has this layout:
 *
 *   file        "PAR1", row groups, footer, length of its metadata, "PAR1"
 *   row group   a chunk for each leaf: its dictionary page, if any, and its data pages
 *
 * Rows fill all leaves at once, so compressed pages wait in spools until their row group ends.  The
 * leaves below one member of the row share their levels, so their pages end together.
 */
#include "output/parquet/writer.h"

#include "base/vec.h"

enum {
    PAGE_ROWS = 16 << 10, /* an index can skip no finer than this */
    PAGE_BYTES = 960 << 10,
    ALL_PAGES_BYTES = 12 << 20,        /* of a wide row's leaves together */
    ALL_DICTIONARIES_BYTES = 12 << 20, /* then the row group ends */
    GROUP_ROWS = 1 << 20,
    GROUP_BYTES = 66 << 20, /* a file of the default size has two */
    KEPT_BYTES = 4 << 20,
};

struct open_chunk {
    struct krc_pq_column column;
    struct krc_spool spool;
    struct krc_pq_chunk chunk; /* its `rows` are those in pages */
};

struct krc_pq_writer {
    struct krc_stream *out;
    struct krc_column *row;
    struct krc_pq_pager pager;
    struct krc_pq_footer footer;
    int64_t rows, bytes;        /* of the row group */
    struct open_chunk chunks[]; /* for each column; only those of leaves are used */
};

static int emit(struct krc_pq_writer *w, const void *bytes, size_t len, krc_error *error)
{
    w->footer.position += (int64_t)len;
    return krc_buffer_append(&w->out->plain, bytes, len, error);
}

int krc_pq_writer_new(struct krc_pq_writer **writer, struct krc_column *row,
                      const struct krc_compression *how, struct krc_scratch *scratch,
                      struct krc_stream *out, krc_error *error)
{
    struct krc_pq_writer *w = *writer = calloc(1, sizeof *w + row->span * sizeof *w->chunks);
    if (w == NULL)
        return krc_fail_nomem(error, row->span * sizeof *w->chunks);
    w->out = out;
    w->row = row;
    w->pager.compressor.how = *how;
    w->footer = (struct krc_pq_footer){row, .codec = how->codec};
    for (size_t i = 0; i < row->span; i++) {
        w->chunks[i].column.leaf = &row[i];
        w->chunks[i].spool.scratch = scratch;
        w->footer.leaves += row[i].span == 1;
    }
    return emit(w, "PAR1", 4, error);
}

void krc_pq_writer_free(struct krc_pq_writer *w)
{
    if (w == NULL)
        return;
    for (size_t i = 0; i < w->row->span; i++) {
        krc_pq_dictionary_clear(&w->chunks[i].column.dictionary);
        krc_spool_clear(&w->chunks[i].spool);
        free(w->chunks[i].chunk.pages);
    }
    for (size_t i = 0; i < w->footer.chunk_count; i++)
        free(w->footer.chunks[i].pages);
    free(w->footer.chunks);
    krc_pq_pager_trim(&w->pager, 0);
    krc_pq_compressor_free(&w->pager.compressor);
    free(w);
}

static int end_page(struct krc_pq_writer *w, struct open_chunk *c, const struct krc_levels *levels,
                    bool is_last, krc_error *error)
{
    struct krc_pq_pager *p = &w->pager;
    KRC_TRY(KRC_GROW(c->chunk.pages, c->chunk.page_count, error));
    struct krc_pq_page *page = &c->chunk.pages[c->chunk.page_count++];
    KRC_TRY(krc_pq_data_page(p, &c->column, levels, is_last, page, error));
    page->first_row = c->chunk.rows;
    c->chunk.rows = w->rows;
    KRC_TRY(krc_spool_append(&c->spool, p->header.bytes.data, p->header.bytes.len, error));
    KRC_TRY(krc_spool_append(&c->spool, p->body.data, p->body.len, error));
    return KRC_OK;
}

static int end_pages_below(struct krc_pq_writer *w, const struct krc_column *c,
                           const struct krc_levels *outer, bool is_last, krc_error *error)
{
    struct krc_levels own, items = {0};
    const struct krc_column *member;
    bool has_items = c->span > 1 && c->type.kind != KRC_TYPE_RECORD;
    int rc = KRC_OK;
    if (!krc_levels_of(c, outer, &own) || (has_items && !krc_levels_of_items(c, &own, &items)))
        rc = krc_fail(error, KRC_E_NOMEM, "out of memory for the column %s", c->type.name);
    else if (c->span == 1)
        rc = end_page(w, &w->chunks[c - w->row], &own, is_last, error);
    KRC_EACH_MEMBER (member, c)
        if (rc >= 0)
            rc = end_pages_below(w, member, has_items ? &items : &own, is_last, error);
    free(own.runs);
    free(items.runs);
    return rc;
}

/* Of a member of the row. */
static int end_pages(struct krc_pq_writer *w, struct krc_column *c, bool is_last, krc_error *error)
{
    KRC_TRY(krc_columns_check(c, error));
    if (c->rows > 0)
        KRC_TRY(end_pages_below(w, c, NULL, is_last, error));
    krc_column_clear(c, KEPT_BYTES / 2);
    krc_pq_pager_trim(&w->pager, KEPT_BYTES);
    return KRC_OK;
}

static int end_chunk(struct krc_pq_writer *w, struct open_chunk *c, krc_error *error)
{
    struct krc_pq_footer *footer = &w->footer;
    int rc;
    c->chunk.leaf = c->column.leaf;
    c->chunk.position = footer->position;
    if (c->column.dictionary.count > 0) {
        KRC_TRY(krc_pq_dictionary_page(&w->pager, &c->column, &c->chunk.dictionary, error));
        KRC_TRY(emit(w, w->pager.header.bytes.data, w->pager.header.bytes.len, error));
        KRC_TRY(emit(w, w->pager.body.data, w->pager.body.len, error));
    }
    krc_pq_dictionary_clear(&c->column.dictionary);
    c->chunk.bounds = c->column.bounds;
    c->column.bounds.state = KRC_PQ_NO_VALUES;
    KRC_TRY(KRC_GROW(footer->chunks, footer->chunk_count, error));
    footer->chunks[footer->chunk_count++] = c->chunk;
    c->chunk = (struct krc_pq_chunk){0};
    footer->position += krc_spool_length(&c->spool);
    while ((rc = krc_spool_take(&c->spool, &w->out->plain, error)) > 0)
        KRC_TRY(krc_stream_spill(w->out, error));
    return rc;
}

static int end_group(struct krc_pq_writer *w, krc_error *error)
{
    struct krc_column *member;
    KRC_EACH_MEMBER (member, w->row)
        KRC_TRY(end_pages(w, member, true, error));
    for (size_t i = 0; w->rows > 0 && i < w->row->span; i++)
        if (w->row[i].span == 1)
            KRC_TRY(end_chunk(w, &w->chunks[i], error));
    w->rows = w->bytes = 0;
    return KRC_OK;
}

static bool has_full_page(const struct krc_column *member)
{
    size_t total = 0;
    for (const struct krc_column *c = member; c < member + member->span; c++) {
        if (krc_column_bytes(c) >= PAGE_BYTES || c->values >= PAGE_BYTES / sizeof *c->numbers ||
            c->items >= PAGE_BYTES)
            return true;
        total +=
            c->values * sizeof *c->numbers + c->gap_count * sizeof *c->gaps + krc_column_bytes(c);
    }
    return member->rows >= PAGE_ROWS || total >= ALL_PAGES_BYTES;
}

static size_t size_of_dictionaries(const struct krc_pq_writer *w)
{
    size_t total = 0;
    for (size_t i = 0; i < w->row->span; i++)
        total += krc_pq_dictionary_memory(&w->chunks[i].column.dictionary);
    return total;
}

static int end_full_pages(struct krc_pq_writer *w, krc_error *error)
{
    struct krc_column *member;
    KRC_EACH_MEMBER (member, w->row) {
        if (!has_full_page(member))
            continue;
        KRC_TRY(end_pages(w, member, false, error));
        if (size_of_dictionaries(w) >= ALL_DICTIONARIES_BYTES)
            return end_group(w, error);
    }
    return KRC_OK;
}

int krc_pq_add_rows(struct krc_pq_writer *w, size_t rows, size_t bytes, krc_error *error)
{
    w->rows += (int64_t)rows;
    w->bytes += (int64_t)bytes;
    return w->rows >= GROUP_ROWS || w->bytes >= GROUP_BYTES ? end_group(w, error)
                                                            : end_full_pages(w, error);
}

int krc_pq_end_file(struct krc_pq_writer *w, const struct krc_pq_property *properties, size_t count,
                    krc_error *error)
{
    struct krc_thrift *t = &w->pager.header;
    uint8_t len[4];
    KRC_TRY(end_group(w, error));
    t->bytes.len = 0;
    krc_pq_little_endian(len, krc_pq_put_footer(t, &w->footer, properties, count), sizeof len);
    KRC_TRY(krc_thrift_check(t, error));
    KRC_TRY(emit(w, t->bytes.data, t->bytes.len, error));
    KRC_TRY(emit(w, len, sizeof len, error));
    return emit(w, "PAR1", 4, error);
}
