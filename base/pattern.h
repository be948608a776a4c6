/*
 * POSIX extended regular expressions, for topic names.
 *
 * The C library's regcomp and regexec can use unlimited memory, for example for nested
 * repetitions.  Here a pattern has at most KRC_PATTERN_STEPS steps, and a match is one pass over
 * the name.
 *
 * Where POSIX leaves the meaning open, patterns work as in GNU's regcomp: {,n}, an empty
 * alternative, an unmatched ), and \w \W \s \S \b \B \< \> \` \'. Extensions: \d \D, (?:...), (?i)
 * up to the end of its group, and escapes in [ ].  Not supported: escapes of other letters,
 * back-references (\1), and collating elements of several characters.
 */
#ifndef KRC_BASE_PATTERN_H
#define KRC_BASE_PATTERN_H

#include "base/error.h"

enum { KRC_PATTERN_STEPS = 50000, KRC_PATTERN_DEPTH = 200 };

struct krc_pattern;
typedef struct krc_pattern krc_pattern;

/* Compiles a pattern.  Returns KRC_E_INVALID if it is invalid or too large. */
int krc_pattern_new(krc_pattern **pattern, const char *text, krc_error *error) KRC_MUST_USE;
void krc_pattern_free(krc_pattern *pattern);

/* Whether the pattern matches any part of the name. */
bool krc_pattern_matches(krc_pattern *pattern, const char *name);

#endif
