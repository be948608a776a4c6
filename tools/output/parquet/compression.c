/*
 * Compresses Parquet pages.
 *
 * gzip and zstd are as in Kafka; LZ4 has bare blocks instead of frames.
 */
#include "output/parquet/compression.h"

#include <lz4.h>
#include <zstd.h>

enum { LARGE_PAGE = 512 << 10, SMALL_HASH_LOG = 12 };

static int compress_lz4(struct krc_bytes in, struct krc_buffer *out, krc_error *error)
{
    int room = LZ4_compressBound((int)in.len);
    KRC_TRY(krc_buffer_reserve(out, (size_t)room, error));
    out->len =
        (size_t)LZ4_compress_default((const char *)in.data, (char *)out->data, (int)in.len, room);
    return KRC_OK;
}

static int compress_small_table(struct krc_pq_compressor *c, struct krc_bytes in, krc_error *error)
{
    if (c->small_table == NULL && (c->small_table = ZSTD_createCCtx()) == NULL)
        return krc_fail(error, KRC_E_NOMEM, "out of memory for a zstd context");
    KRC_TRY(krc_buffer_reserve(&c->out, ZSTD_compressBound(in.len), error));
    ZSTD_CCtx_setParameter(c->small_table, ZSTD_c_compressionLevel, 1);
    ZSTD_CCtx_setParameter(c->small_table, ZSTD_c_hashLog, SMALL_HASH_LOG);
    size_t n = ZSTD_compress2(c->small_table, c->out.data, c->out.capacity, in.data, in.len);
    if (ZSTD_isError(n))
        return krc_fail(error, KRC_E_NOMEM, "zstd cannot compress: %s", ZSTD_getErrorName(n));
    c->out.len = n;
    return KRC_OK;
}

static int compress_frame(struct krc_pq_compressor *c, enum krc_pq_table *table,
                          struct krc_bytes in, krc_error *error)
{
    const struct krc_compression *how = &c->how;
    bool is_trial = *table == KRC_PQ_TABLE_UNTRIED && how->codec == KRC_ZSTD && how->level == 1 &&
                    in.len >= LARGE_PAGE;
    if (is_trial || *table == KRC_PQ_TABLE_SMALL)
        KRC_TRY(compress_small_table(c, in, error));
    size_t small = c->out.len;
    if (*table != KRC_PQ_TABLE_SMALL)
        KRC_TRY(krc_compress(how->worker.codecs, how->codec, how->level, in, &c->out, error));
    if (is_trial)
        *table = small <= c->out.len + c->out.len / 200 ? KRC_PQ_TABLE_SMALL : KRC_PQ_TABLE_USUAL;
    return KRC_OK;
}

int krc_pq_compress(struct krc_pq_compressor *c, enum krc_pq_table *table, struct krc_bytes *body,
                    krc_error *error)
{
    if (body->len > LZ4_MAX_INPUT_SIZE) /* so that any result has a length of 31 bits */
        return krc_fail(error, KRC_E_TOO_LARGE,
                        "a record of 2 GB does not fit into a page of Parquet: use another format");
    if (c->how.codec == KRC_NONE)
        return KRC_OK;
    KRC_TRY(c->how.codec == KRC_LZ4 ? compress_lz4(*body, &c->out, error)
                                    : compress_frame(c, table, *body, error));
    *body = (struct krc_bytes){c->out.data, c->out.len};
    return KRC_OK;
}

void krc_pq_compressor_free(struct krc_pq_compressor *c)
{
    ZSTD_freeCCtx(c->small_table);
    krc_buffer_free(&c->out);
}
