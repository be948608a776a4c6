/*
 * Each allocation of kafka/records/ fails once.  That is reported as such, never as corrupt data.
 */
#define LZ4F_STATIC_LINKING_ONLY /* for its error codes */
#include <lz4frame.h>
#include <string.h>
#include <zlib.h>
#include <zstd.h>

#include "batches/compress.h"
#include "batches/unpacker.h"
#include "tests/support/build.h"
#include "tests/support/no_memory.h"
#include "tests/support/run.h"

MAY_FAIL(ZSTD_DCtx *, ZSTD_createDCtx, (void), (), NULL)
MAY_FAIL(ZSTD_CCtx *, ZSTD_createCCtx, (void), (), NULL)
MAY_FAIL(size_t, ZSTD_compressCCtx,
         (ZSTD_CCtx * c, void *to, size_t room, const void *from, size_t len, int level),
         (c, to, room, from, len, level), SIZE_MAX)
MAY_FAIL(size_t, LZ4F_createDecompressionContext, (LZ4F_dctx * *c, unsigned version), (c, version),
         SIZE_MAX)
MAY_FAIL(int, deflateInit2_,
         (z_stream * z, int level, int method, int bits, int memory, int strategy,
          const char *version, int size),
         (z, level, method, bits, memory, strategy, version, size), Z_MEM_ERROR)
MAY_FAIL(int, inflate, (z_stream * z, int flush), (z, flush), Z_MEM_ERROR)
MAY_FAIL(size_t, LZ4F_decompress,
         (LZ4F_dctx * c, void *to, size_t *made, const void *from, size_t *taken,
          const void *options),
         (c, to, made, from, taken, options), -(size_t)LZ4F_ERROR_allocation_failed)

/* These do not allocate, but krc must not use their output if they fail. */
MAY_FAIL(int, deflate, (z_stream * z, int flush), (z, flush), Z_BUF_ERROR)
#ifdef KRC_WITH_ISAL
MAY_FAIL(int, isal_deflate, (void *stream), (stream), -1)
#endif

static const uint8_t zeros[200000];
static struct krc_workers workers;
static struct krc_compression how = {.worker.all = &workers};
static struct krc_buffer batch;

static void setup(void)
{
    krc_workers_init(&workers);
}

static void teardown(void)
{
    krc_workers_free(&workers);
    krc_buffer_free(&batch);
}

static void fail_each_allocation(int (*work)(void))
{
    for (int n = 1, left = 0; left == 0; n++) {
        failing_allocation = n;
        how.worker.codecs = krc_codecs_new();
        int rc = how.worker.codecs == NULL ? KRC_E_NOMEM : work();
        left = failing_allocation;
        failing_allocation = 0;
        krc_codecs_free(how.worker.codecs);
        ck_assert_msg(left == 0 ? rc == KRC_E_NOMEM : rc >= 0 && n > 3,
                      "codec %d, allocation %d: %d", how.codec, n, rc);
    }
}

static int open_batch(void)
{
    struct krc_batch_view view = {.bytes = batch.data, .end = batch.data + batch.len};
    struct krc_buffer scratch = {0};
    struct krc_records records;
    KRC_TRY(krc_batch_parse(batch.data, batch.len, &view.header, NULL));
    struct krc_unpacker *unpacker = krc_unpacker_new(&how.worker, 1 << 20);
    int rc = unpacker == NULL ? KRC_E_NOMEM
                              : krc_unpacker_open(unpacker, &records, &view, &scratch, NULL);
    krc_unpacker_free(unpacker);
    krc_buffer_free(&scratch);
    return rc;
}

START_TEST(decompression)
{
    struct build_record record = {.value = {zeros, sizeof zeros}};
    for (how.codec = KRC_NONE; krc_codec_name(how.codec) != NULL; how.codec++) {
        batch.len = 0;
        build_batch(&batch,
                    &(struct build_batch){.codec = how.codec, .records = &record, .count = 1});
        fail_each_allocation(open_batch);
    }
}
END_TEST

static int compress_piece(void)
{
    struct krc_compressor compressor = {.how = how};
    struct krc_buffer plain = {0};
    struct krc_bytes frame;
    KRC_TRY(krc_buffer_append(&plain, zeros, 100, NULL));
    int rc = krc_compressor_put(&compressor, &plain, NULL);
    if (rc == KRC_OK)
        rc = krc_compressor_take(&compressor, true, &frame, NULL);
    krc_compressor_clear(&compressor);
    krc_buffer_free(&plain);
    return rc;
}

START_TEST(compression)
{
    for (how.level = 1; how.level <= 2; how.level++) {
        how.codec = KRC_GZIP;
        fail_each_allocation(compress_piece);
        how.codec = KRC_ZSTD;
        fail_each_allocation(compress_piece);
    }
}
END_TEST

/* The input only claims its length: the first allocation fails before it is read. */
START_TEST(huge_input_for_gzip_is_split)
{
    struct krc_codecs *codecs = krc_codecs_new();
    struct krc_bytes huge = {zeros, 3u << 30};
    krc_error error;
    failing_allocation = 1;
    ck_assert_int_eq(krc_compress(codecs, KRC_GZIP, 1, huge, &batch, &error), KRC_E_NOMEM);
    long long wanted = atoll(strpbrk(error.message, "123456789"));
    ck_assert_int_eq(wanted >> 30, 1);
    krc_codecs_free(codecs);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        decompression,
        compression,
        huge_input_for_gzip_is_split,
    };
    return run_tests("records: memory", tests, sizeof tests / sizeof *tests, setup, teardown);
}
