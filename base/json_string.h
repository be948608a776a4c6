/*
 * Appends JSON strings, with their quotes.
 */
#ifndef KRC_BASE_JSON_STRING_H
#define KRC_BASE_JSON_STRING_H

#include "base/buffer.h"

/* 1: done; 0: the text is not valid UTF-8, and nothing was appended. */
int krc_json_quote(struct krc_buffer *buffer, struct krc_bytes text, krc_error *error) KRC_MUST_USE;

int krc_json_base64(struct krc_buffer *buffer, struct krc_bytes in, krc_error *error) KRC_MUST_USE;

#endif
