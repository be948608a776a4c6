/*
 * Binary numbers, described by letters as for kcat's -s:
 *
 *   b h i q   signed integers of 1, 2, 4 and 8 bytes      B H I Q   unsigned ones
 *   f d       float, double                               c s       a character; the rest as text
 *   > <       big-endian (the default), little-endian     $, blank  ignored
 */
#ifndef KRC_OUTPUT_DECODE_PACK_H
#define KRC_OUTPUT_DECODE_PACK_H

#include "output/decode/decoding.h"

bool krc_pack_is_valid(const char *letters);

/* Decodes packed data.  Several values become a list. */
void krc_decode_pack(struct krc_decoding *d, const char *letters);

/* Describes the type of packed data.  One number or string has its own type; several are JSON. */
void krc_describe_pack(const void *letters, struct krc_types *types, struct krc_type *type);

#endif
