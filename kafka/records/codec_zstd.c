/*
 * zstd: decompresses and compresses frames.
 */
#include <zstd.h>
#include <zstd_errors.h>

#include "kafka/records/codec_job.h"

/* The usual compression ratio of records: a first guess if the frame does not declare its size. */
enum { USUAL_RATIO = 4 };

/* Reserves output space for the first frame's declared size, or for a guess. */
static int make_room(struct krc_codec_job *job)
{
    unsigned long long size = ZSTD_getFrameContentSize(job->in.data, job->in.len);
    if (size != ZSTD_CONTENTSIZE_UNKNOWN && size != ZSTD_CONTENTSIZE_ERROR)
        return krc_codec_room(job, size);
    size_t guess = job->in.len < job->limit / USUAL_RATIO ? job->in.len * USUAL_RATIO : job->limit;
    return krc_codec_room(job, guess);
}

/* Decodes all frames in one call, directly into `out`.  If `out` is too small, it is doubled and
 * the data decoded again.  This is rare, because `out` keeps its size from batch to batch. */
int krc_zstd_decompress(void **context, struct krc_codec_job *job)
{
    if (*context == NULL && (*context = ZSTD_createDCtx()) == NULL)
        return krc_fail(job->error, KRC_E_NOMEM, "out of memory for a zstd context");
    KRC_TRY(make_room(job));
    for (;;) {
        size_t n = ZSTD_decompressDCtx(*context, job->out->data, krc_codec_space(job), job->in.data,
                                       job->in.len);
        if (!ZSTD_isError(n)) {
            job->out->len = n;
            return KRC_OK;
        }
        if (ZSTD_getErrorCode(n) != ZSTD_error_dstSize_tooSmall)
            return krc_fail(job->error, KRC_E_CORRUPT, "corrupt zstd data (%s)",
                            ZSTD_getErrorName(n));
        KRC_TRY(krc_codec_more_room(job));
    }
}

void krc_zstd_free(void *context)
{
    ZSTD_freeDCtx(context);
}

int krc_zstd_compress(void **context, struct krc_bytes in, int level, struct krc_buffer *out,
                      krc_error *error)
{
    if (*context == NULL && (*context = ZSTD_createCCtx()) == NULL)
        return krc_fail(error, KRC_E_NOMEM, "out of memory for a zstd context");
    KRC_TRY(krc_buffer_reserve(out, ZSTD_compressBound(in.len), error));
    size_t n = ZSTD_compressCCtx(*context, out->data, out->capacity, in.data, in.len, level);
    if (ZSTD_isError(n))
        return krc_fail(error, KRC_E_NOMEM, "zstd cannot compress: %s", ZSTD_getErrorName(n));
    out->len = n;
    return KRC_OK;
}

void krc_zstd_compress_free(void *context)
{
    ZSTD_freeCCtx(context);
}
