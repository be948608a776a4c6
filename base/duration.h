/*
 * ISO 8601 durations, as auto.offset.reset and krc offsets reset take them.
 */
#ifndef KRC_BASE_DURATION_H
#define KRC_BASE_DURATION_H

#include <stdbool.h>
#include <stdint.h>

/* Parses a duration of weeks, days, hours, minutes and seconds ("P1DT2H", "PT0.5S"). */
bool krc_parse_duration(const char *text, int64_t *ms);

#endif
