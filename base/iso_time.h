/*
 * Parses ISO 8601 dates and times, for the command's flags, the time fields of records and AWS.
 */
#ifndef KRC_BASE_ISO_TIME_H
#define KRC_BASE_ISO_TIME_H

#include <stdbool.h>
#include <stdint.h>

/* Parses YYYY-MM-DD[Thh:mm[:ss[.f...]][ZONE]] into milliseconds since 1970.  docs/reference/fields.md
 * lists the other spellings.  A time without a zone is in UTC. */
bool krc_parse_iso_time(const char *text, int64_t *ms);

#endif
