/*
 * The compression codecs.  A new one needs a row here and its own file.
 */
#ifndef KRC_KAFKA_RECORDS_CODEC_IDS_H
#define KRC_KAFKA_RECORDS_CODEC_IDS_H

/* X(id in a batch's attributes, constant, name).  codec_NAME.c has krc_NAME_decompress and
 * krc_NAME_free. */
#define KRC_CODECS(X) X(1, GZIP, gzip) X(2, SNAPPY, snappy) X(3, LZ4, lz4) X(4, ZSTD, zstd)

enum krc_codec {
    KRC_NONE,
#define KRC_CODEC_ENUM(id, constant, name) KRC_##constant = id,
    KRC_CODECS(KRC_CODEC_ENUM)
#undef KRC_CODEC_ENUM
};

#endif
