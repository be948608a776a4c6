/*
 * Decompression and compression.  Each codec has its own file.
 *
 * Decompresses the whole input at once.  The output is never larger than `limit`: the size that a
 * stream declares is checked before memory is allocated, and a stream without a declared size is
 * stopped at the limit (KRC_E_TOO_LARGE).
 */
#ifndef KRC_KAFKA_RECORDS_CODEC_H
#define KRC_KAFKA_RECORDS_CODEC_H

#include "base/buffer.h"
#include "kafka/records/codec_ids.h"

/* Returns "none", "gzip", "snappy", "lz4" or "zstd", or NULL for an unknown id. */
const char *krc_codec_name(int codec);

/* The compression libraries' contexts, created at first use and then reused. */
struct krc_codecs;
struct krc_codecs *krc_codecs_new(void); /* NULL: out of memory */
void krc_codecs_free(struct krc_codecs *codecs);

/* Decompresses `in` and overwrites `out`.  `magic` is the message format: only in magic 0 may an
 * LZ4 header have the wrong checksum of KIP-57.  Bytes after a gzip stream are ignored and counted
 * in `*trailing` (may be NULL). */
int krc_decompress(struct krc_codecs *codecs, int codec, int magic, struct krc_bytes in,
                   size_t limit, struct krc_buffer *out, size_t *trailing,
                   krc_error *error) KRC_MUST_USE;

/* Overwrites `out` with one frame (KRC_ZSTD) or member (KRC_GZIP).  Its bytes depend on `in` and
 * `level`, not on earlier uses of `codecs`. */
int krc_compress(struct krc_codecs *codecs, int codec, int level, struct krc_bytes in,
                 struct krc_buffer *out, krc_error *error) KRC_MUST_USE;

#endif
