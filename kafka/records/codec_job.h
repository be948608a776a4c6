/*
 * What the codecs share: the arguments of a call, and allocation of output space.
 */
#ifndef KRC_KAFKA_RECORDS_CODEC_JOB_H
#define KRC_KAFKA_RECORDS_CODEC_JOB_H

#include "base/buffer.h"
#include "kafka/records/codec_ids.h"

struct krc_codec_job {
    struct krc_bytes in;
    size_t limit; /* maximum size of `out` */
    struct krc_buffer *out;
    int magic;
    size_t trailing; /* ignored bytes at the end of `in` */
    krc_error *error;
};

/* Decompress `job->in` to `job->out`.  `*context` is NULL at the first call and kept between calls;
 * krc_NAME_free frees it. */
#define KRC_CODEC_FUNCTIONS(id, constant, name)                                          \
    int krc_##name##_decompress(void **context, struct krc_codec_job *job) KRC_MUST_USE; \
    void krc_##name##_free(void *context);
KRC_CODECS(KRC_CODEC_FUNCTIONS)
#undef KRC_CODEC_FUNCTIONS

/* Compress `in` into the empty buffer `out`.  `*context` is NULL at the first call, and is kept
 * between calls. */
int krc_zstd_compress(void **context, struct krc_bytes in, int level, struct krc_buffer *out,
                      krc_error *error) KRC_MUST_USE;
void krc_zstd_compress_free(void *context);
int krc_gzip_compress(void **context, struct krc_bytes in, int level, struct krc_buffer *out,
                      krc_error *error) KRC_MUST_USE;
void krc_gzip_compress_free(void *context);

/* Returns how many bytes can be written at the end of `out` without allocating. */
static inline size_t krc_codec_space(const struct krc_codec_job *job)
{
    size_t end = job->out->capacity < job->limit ? job->out->capacity : job->limit;
    return end - job->out->len;
}

/* Makes room for `capacity` bytes in `out`, in total.  KRC_E_TOO_LARGE beyond the limit. */
int krc_codec_room(struct krc_codec_job *job, uint64_t capacity) KRC_MUST_USE;

/* Doubles the space.  KRC_E_TOO_LARGE if the limit is already reached. */
int krc_codec_more_room(struct krc_codec_job *job) KRC_MUST_USE;

#endif
