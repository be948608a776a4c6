/*
 * Regular expressions for the texts in records, in the syntax of PCRE2.  Unlike the patterns of topics,
 * they match characters of UTF-8 in texts of any length, and any thread may use them.
 */
#ifndef KRC_OUTPUT_TEXT_PATTERN_H
#define KRC_OUTPUT_TEXT_PATTERN_H

#include "base/error.h"

struct krc_text_pattern;

/* Compiles a pattern.  Free it even after an error.  KRC_E_INVALID: the message says only what is wrong
 * with it.  KRC_E_UNSUPPORTED: PCRE2 cannot be loaded. */
int krc_text_pattern_new(struct krc_text_pattern **pattern, struct krc_bytes source,
                         krc_error *error) KRC_MUST_USE;
void krc_text_pattern_free(struct krc_text_pattern *pattern); /* NULL is fine */

/* Returns 1 if the text contains a match, and otherwise 0.  KRC_E_TOO_LARGE: the match has reached a
 * limit. */
int krc_text_pattern_match(struct krc_text_pattern *pattern, struct krc_bytes text,
                           krc_error *error) KRC_MUST_USE;

#endif
