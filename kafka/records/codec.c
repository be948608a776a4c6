/*
 * Selects the codec and keeps its context.
 */
#include "kafka/records/codec.h"

#include <stdlib.h>

#include "kafka/records/codec_job.h"

/* The first guess at a batch's decompressed size.  It is modest because an application may hold
 * thousands of tiny batches. */
enum { FIRST_RATIO = 4, FIRST_ROOM_MAX = 64 << 10 };

static const struct codec {
    const char *name;
    int (*decompress)(void **context, struct krc_codec_job *job);
    void (*free)(void *context);
} table[] = {[KRC_NONE] = {"none", NULL, NULL},
#define ROW(id, constant, name) [id] = {#name, krc_##name##_decompress, krc_##name##_free},
             KRC_CODECS(ROW)
#undef ROW
};
enum { CODECS = sizeof table / sizeof table[0] };

struct krc_codecs {
    void *context[CODECS];
    void *zstd_encoder, *gzip_encoder;
};

const char *krc_codec_name(int codec)
{
    return codec >= 0 && codec < CODECS ? table[codec].name : NULL;
}

struct krc_codecs *krc_codecs_new(void)
{
    return calloc(1, sizeof(struct krc_codecs));
}

static void free_context(struct krc_codecs *codecs, int codec)
{
    if (codecs->context[codec] != NULL)
        table[codec].free(codecs->context[codec]);
    codecs->context[codec] = NULL;
}

void krc_codecs_free(struct krc_codecs *codecs)
{
    if (codecs == NULL)
        return;
    for (int i = 0; i < CODECS; i++)
        free_context(codecs, i);
    krc_zstd_compress_free(codecs->zstd_encoder);
    krc_gzip_compress_free(codecs->gzip_encoder);
    free(codecs);
}

int krc_decompress(struct krc_codecs *codecs, int codec, int magic, struct krc_bytes in,
                   size_t limit, struct krc_buffer *out, size_t *trailing, krc_error *error)
{
    struct krc_codec_job job = {
        .in = in, .limit = limit, .out = out, .magic = magic, .error = error};
    out->len = 0;
    if (krc_codec_name(codec) == NULL || table[codec].decompress == NULL)
        return krc_fail(error, KRC_E_CORRUPT, "unknown compression codec %d", codec);
    size_t room =
        in.len < FIRST_ROOM_MAX / FIRST_RATIO ? (in.len + 1) * FIRST_RATIO : FIRST_ROOM_MAX;
    KRC_TRY(krc_codec_room(&job, limit < room ? limit : room));
    int rc = table[codec].decompress(&codecs->context[codec], &job);
    if (rc < 0) {
        /* After an error, liblz4's context would reject valid frames. */
        free_context(codecs, codec);
        return rc;
    }
    if (trailing != NULL)
        *trailing = job.trailing;
    return KRC_OK;
}

int krc_compress(struct krc_codecs *codecs, int codec, int level, struct krc_bytes in,
                 struct krc_buffer *out, krc_error *error)
{
    out->len = 0;
    if (codec == KRC_ZSTD)
        return krc_zstd_compress(&codecs->zstd_encoder, in, level, out, error);
    return krc_gzip_compress(&codecs->gzip_encoder, in, level, out, error);
}
