/*
 * Regular expressions for topic names, in the syntax of PCRE2, which is nearly that of Java.
 * GNU's {,N} \< \> \` and \' are supported, too.
 */
#ifndef KRC_BASE_PATTERN_H
#define KRC_BASE_PATTERN_H

#include "base/error.h"

struct krc_pattern;
typedef struct krc_pattern krc_pattern;

/* Compiles a pattern.  KRC_E_INVALID: it is invalid or too large.  KRC_E_UNSUPPORTED: PCRE2 cannot
 * be loaded. */
int krc_pattern_new(krc_pattern **pattern, const char *text, krc_error *error) KRC_MUST_USE;
void krc_pattern_free(krc_pattern *pattern);

/* Returns 1 if the pattern matches any part of the name, and 0 if it does not.  KRC_E_INVALID: the
 * match has hit a limit.  Only one thread at a time may use a pattern. */
int krc_pattern_match(krc_pattern *pattern, const char *name, krc_error *error) KRC_MUST_USE;

/* Writes a pattern that matches the same names, except for one.  `pattern` begins with ^.  Returns false if
 * it is too long. */
bool krc_pattern_without(const krc_pattern *pattern, const char *name, char *text, size_t size);

#endif
