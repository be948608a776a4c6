/*
 * Writes the transaction markers (replay/end_markers.c) that follow the committed length of a
 * segment.  After the last commit, add them in the order of their offsets, then flush.
 */
#ifndef KRC_OUTPUT_ENCODERS_SEGMENT_H
#define KRC_OUTPUT_ENCODERS_SEGMENT_H

#include "output/encoders/encoder.h"

int krc_segment_add_end_marker(struct krc_encoder *e, const uint8_t *bytes,
                               const struct krc_batch_header *header,
                               krc_error *error) KRC_MUST_USE;
int krc_segment_flush_end_markers(struct krc_encoder *e, krc_error *error) KRC_MUST_USE;

#endif
