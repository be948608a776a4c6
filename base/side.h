/*
 * Says which side of a migration or a comparison an error concerns.
 */
#ifndef KRC_BASE_SIDE_H
#define KRC_BASE_SIDE_H

#include <string.h>

#include "base/error.h"

#define KRC_SOURCE "source"
#define KRC_TARGET "target"

/* Puts "in the source: " or "in the target: " before a message that names neither.  Returns `rc`. */
static inline int krc_in_side(const char *side, int rc, krc_error *error)
{
    if (rc < 0 && rc != KRC_E_NOMEM && rc != KRC_E_INTERRUPTED &&
        strstr(error->message, "in the " KRC_SOURCE) == NULL &&
        strstr(error->message, "in the " KRC_TARGET) == NULL)
        krc_error_in(error, "in the %s", side);
    return rc;
}

#endif
