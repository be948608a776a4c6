/*
 * Writes a field's text as the VALUE of a directory NAME=VALUE, which query engines decode again.
 */
#ifndef KRC_OUTPUT_HIVE_VALUE_H
#define KRC_OUTPUT_HIVE_VALUE_H

#include "base/bytes.h"

/* Stands for a field without a usable value.  Hive's own name for it would make pandas fail. */
#define KRC_NO_HIVE_VALUE "__null__"

enum { KRC_HIVE_VALUE_SLACK = 16 };

/* Whether engines would take the text for a null, however it is escaped. */
static inline bool krc_is_hive_null(struct krc_bytes text)
{
    return text.len == 0 || krc_bytes_are(text, "__HIVE_DEFAULT_PARTITION__");
}

/*
 * Returns the length of the escaped text, or 0 if that would exceed `max`.  `to` needs room for `max`
 * and KRC_HIVE_VALUE_SLACK bytes, and gets no NUL.  With `escapes_case`, no two results differ only in
 * letter case.
 */
size_t krc_put_hive_value(char *to, size_t max, struct krc_bytes text, bool escapes_case);

#endif
