/*
 * Allocates output space for the codecs, up to the limit.
 */
#include "kafka/records/codec_job.h"

int krc_codec_room(struct krc_codec_job *job, uint64_t capacity)
{
    if (capacity > job->limit)
        return krc_fail(job->error, KRC_E_TOO_LARGE,
                        "larger than %zu bytes when decompressed; raise "
                        "decompressed.batch.max.bytes to read it",
                        job->limit);
    return krc_buffer_reserve_within(job->out, (size_t)capacity, job->limit, job->error);
}

int krc_codec_more_room(struct krc_codec_job *job)
{
    return krc_codec_room(job, (uint64_t)job->out->capacity + 1);
}
