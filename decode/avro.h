/*
 * Avro's binary encoding as JSON; docs/guides/decode.md shows each type.
 */
#ifndef KRC_DECODE_AVRO_H
#define KRC_DECODE_AVRO_H

#include "decode/avro_schema.h"
#include "decode/printer.h"

void krc_print_avro(struct krc_printer *p, const struct krc_avro_type *type);

#endif
