/*
 * Decodes a raw snappy block.  Google's library is not used: it needs the C++ runtime, which costs
 * every process 1 ms and 1.5 MB.
 */
#ifndef KRC_KAFKA_RECORDS_SNAPPY_BLOCK_H
#define KRC_KAFKA_RECORDS_SNAPPY_BLOCK_H

#include "base/bytes.h"

/* Reads the decoded size, with which a block begins.  False: it is not valid. */
bool krc_snappy_block_size(struct krc_cursor *block, size_t *size);

/* Decodes the rest of the block.  False: it is corrupt, or does not yield exactly `size` bytes. */
bool krc_snappy_block_decode(struct krc_cursor block, uint8_t *to, size_t size);

#endif
