/*
 * Writes batches of magic 2, for a restore and for the records of JSON lines.
 */
#ifndef KRC_BATCHES_BUILDER_H
#define KRC_BATCHES_BUILDER_H

#include "kafka/records/batch.h"

/* A batch that is being built.  Initialize it to zero. */
struct krc_builder {
    struct krc_buffer plain; /* room for the header, then the records */
    int32_t count;
    int64_t base_offset, base_timestamp, max_timestamp;
};

/* Returns whether the batch stays within `limit` bytes with this record.  The first record always
 * fits. */
bool krc_builder_fits(const struct krc_builder *builder, const struct krc_record *record,
                      size_t limit);

/* Appends a record.  Records get consecutive offsets, starting at the offset of the first
 * record. */
int krc_builder_add(struct krc_builder *builder, const struct krc_record *record,
                    krc_error *error) KRC_MUST_USE;

/* Ends the batch, which is valid until the next call.  `codec` is any but KRC_SNAPPY,
 * and is not used unless it saves bytes. */
int krc_builder_finish(struct krc_builder *builder, struct krc_codecs *codecs, int codec,
                       struct krc_buffer *scratch, struct krc_bytes *batch,
                       krc_error *error) KRC_MUST_USE;

/* Appends a header in the form of krc_record.headers. */
int krc_header_append(struct krc_buffer *headers, const struct krc_header *header,
                      krc_error *error) KRC_MUST_USE;

/* What a broker writes into a batch's header. */
struct krc_batch_origin {
    int32_t leader_epoch;
    enum krc_timestamp_type timestamp_type;
};
void krc_batch_set_origin(uint8_t *batch, size_t size, const struct krc_batch_origin *origin);

struct krc_batch_stamp {
    int64_t producer_id;
    int16_t producer_epoch;
    int32_t base_sequence;
    bool is_transactional;
};

/* Rewrites the header of a stored batch so that this producer can send it.  The records are
 * unchanged. */
void krc_batch_stamp(uint8_t *batch, size_t size, const struct krc_batch_stamp *stamp);

#endif
