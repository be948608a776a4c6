/*
 * gzip: ISA-L, if it is installed, decompresses, and compresses at level 1; zlib does the rest.
 */
#include <stdlib.h>
#include <zlib.h>

#include "kafka/records/codec_job.h"

/*
 * A gzip stream has one or more members.  Each is decoded in one call, directly into `out`.  If
 * `out` is too small, it is doubled and the member decoded again.  This is rare, because `out`
 * keeps its size from batch to batch.
 */
enum { SMALLEST_MEMBER = 18, LARGEST_WINDOW = 15, GZIP_WRAPPER = 16 };

enum outcome { DECODED, NO_ROOM, NO_MEMORY, BROKEN };

#ifdef KRC_WITH_ISAL

#include <isa-l/igzip_lib.h>

typedef struct inflate_state decoder;

static decoder *decoder_new(void)
{
    return malloc(sizeof(decoder));
}

static void decoder_free(decoder *state)
{
    free(state);
}

static enum outcome inflate_member(decoder *state, struct krc_bytes *in, uint8_t *out, size_t room,
                                   size_t *made)
{
    uint32_t avail_out = room < UINT32_MAX ? (uint32_t)room : UINT32_MAX; /* ISA-L counts in 32
                                                                             bits */
    isal_inflate_init(state);
    state->crc_flag = ISAL_GZIP;
    state->next_in = (uint8_t *)(uintptr_t)in->data; /* not const in ISA-L's struct */
    state->avail_in = (uint32_t)in->len;
    state->next_out = out;
    state->avail_out = avail_out;
    int rc = isal_inflate_stateless(state);
    if (rc == ISAL_OUT_OVERFLOW)
        return NO_ROOM;
    if (rc != ISAL_DECOMP_OK)
        return BROKEN;
    *made = avail_out - state->avail_out;
    *in = (struct krc_bytes){state->next_in, state->avail_in};
    return DECODED;
}

#else

typedef z_stream decoder;

static decoder *decoder_new(void)
{
    decoder *stream = calloc(1, sizeof *stream);
    if (stream != NULL && inflateInit2(stream, LARGEST_WINDOW + GZIP_WRAPPER) != Z_OK) {
        free(stream);
        return NULL;
    }
    return stream;
}

static void decoder_free(decoder *stream)
{
    inflateEnd(stream);
    free(stream);
}

static enum outcome inflate_member(decoder *stream, struct krc_bytes *in, uint8_t *out, size_t room,
                                   size_t *made)
{
    uInt avail_out = room < UINT32_MAX ? (uInt)room : UINT32_MAX;
    inflateReset(stream);
    stream->next_in = (Bytef *)(uintptr_t)in->data; /* not const in zlib's struct */
    stream->avail_in = (uInt)in->len;
    stream->next_out = out;
    stream->avail_out = avail_out;
    int rc = inflate(stream, Z_FINISH);
    if (rc == Z_BUF_ERROR && stream->avail_out == 0)
        return NO_ROOM;
    if (rc != Z_STREAM_END)
        return rc == Z_MEM_ERROR ? NO_MEMORY : BROKEN;
    *made = avail_out - stream->avail_out;
    *in = (struct krc_bytes){stream->next_in, stream->avail_in};
    return DECODED;
}

#endif

static int decode_member(decoder *state, struct krc_bytes *in, struct krc_codec_job *job)
{
    for (;;) {
        size_t made;
        switch (inflate_member(state, in, job->out->data + job->out->len, krc_codec_space(job),
                               &made)) {
        case DECODED:
            job->out->len += made;
            return KRC_OK;
        case NO_ROOM:
            KRC_TRY(krc_codec_more_room(job));
            break;
        case NO_MEMORY:
            return krc_fail(job->error, KRC_E_NOMEM, "out of memory for a gzip window");
        case BROKEN:
            return krc_fail(job->error, KRC_E_CORRUPT, "corrupt gzip data");
        }
    }
}

static bool begins_member(struct krc_bytes in)
{
    return in.len >= SMALLEST_MEMBER && in.data[0] == 0x1f && in.data[1] == 0x8b && in.data[2] == 8;
}

int krc_gzip_decompress(void **context, struct krc_codec_job *job)
{
    if (*context == NULL && (*context = decoder_new()) == NULL)
        return krc_fail(job->error, KRC_E_NOMEM, "out of memory for a gzip context");
    struct krc_bytes in = job->in;
    do
        KRC_TRY(decode_member(*context, &in, job));
    while (begins_member(in));
    job->trailing = in.len;
    return KRC_OK;
}

void krc_gzip_free(void *context)
{
    decoder_free(context);
}

/* ---- Compression, with a header without time and name --------------------------------------- */

/* Both libraries count in 32 bits, so a larger input becomes several members. */
enum { LARGEST_MEMBER = 1 << 30 };

/* Returns an upper bound for the compressed size of `len` bytes, with either library. */
static uint32_t member_bound(size_t len)
{
    return (uint32_t)(len + len / 8 + 1024);
}

static bool deflate_with_zlib(struct krc_bytes in, int level, struct krc_buffer *out)
{
    enum { USUAL_MEMORY = 8 };
    z_stream stream = {.next_in = (Bytef *)(uintptr_t)in.data, /* not const in zlib's struct */
                       .avail_in = (uInt)in.len,
                       .next_out = out->data + out->len,
                       .avail_out = member_bound(in.len)};
    if (deflateInit2(&stream, level, Z_DEFLATED, LARGEST_WINDOW + GZIP_WRAPPER, USUAL_MEMORY,
                     Z_DEFAULT_STRATEGY) != Z_OK)
        return false;
    int rc = deflate(&stream, Z_FINISH);
    out->len += stream.total_out;
    deflateEnd(&stream);
    return rc == Z_STREAM_END;
}

#ifdef KRC_WITH_ISAL

struct encoder {
    struct isal_zstream stream;
    uint8_t tables[ISAL_DEF_LVL1_DEFAULT];
};

/* If ISA-L's main loop for x86 gets the first byte of a stream, it hashes the address of the stream
 * in place of data, and about one member in 4,000 differs from run to run.  A first block of a few
 * bytes does not reach that loop. */
enum { FIRST_BLOCK = 8 };

static bool deflate_with_isal(struct encoder *encoder, struct krc_bytes in, struct krc_buffer *out)
{
    struct isal_zstream *stream = &encoder->stream;
    isal_deflate_init(stream);
    stream->level = 1;
    stream->level_buf = encoder->tables;
    stream->level_buf_size = sizeof encoder->tables;
    stream->gzip_flag = IGZIP_GZIP;
    stream->next_out = out->data + out->len;
    stream->avail_out = member_bound(in.len);
    stream->next_in = (uint8_t *)(uintptr_t)in.data; /* not const in ISA-L's struct */
    stream->avail_in = FIRST_BLOCK;
    stream->flush = SYNC_FLUSH;
    if (isal_deflate(stream) != COMP_OK)
        return false;
    stream->avail_in += (uint32_t)in.len - FIRST_BLOCK;
    stream->end_of_stream = 1;
    int rc = isal_deflate(stream);
    out->len += stream->total_out;
    return rc == COMP_OK && stream->internal_state.state == ZSTATE_END;
}

#endif

static bool deflate_member(void **context, struct krc_bytes in, int level, struct krc_buffer *out)
{
    (void)context;
#ifdef KRC_WITH_ISAL
    if (level == 1 && in.len > FIRST_BLOCK) {
        if (*context == NULL)
            *context = calloc(1, sizeof(struct encoder));
        return *context != NULL && deflate_with_isal(*context, in, out);
    }
#endif
    return deflate_with_zlib(in, level, out);
}

int krc_gzip_compress(void **context, struct krc_bytes in, int level, struct krc_buffer *out,
                      krc_error *error)
{
    while (in.len > 0) {
        struct krc_bytes member = {in.data, in.len < LARGEST_MEMBER ? in.len : LARGEST_MEMBER};
        KRC_TRY(krc_buffer_reserve(out, out->len + member_bound(member.len), error));
        if (!deflate_member(context, member, level, out))
            return krc_fail(error, KRC_E_NOMEM, "out of memory for gzip compression");
        in = (struct krc_bytes){in.data + member.len, in.len - member.len};
    }
    return KRC_OK;
}

void krc_gzip_compress_free(void *context)
{
    free(context);
}
