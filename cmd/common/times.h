/*
 * Times and durations as users write them.
 */
#ifndef KRC_CMD_TIMES_H
#define KRC_CMD_TIMES_H

#include <stdbool.h>
#include <stdint.h>

/* Parses a time.  It may be "now", a time relative to now (-90s, -10m, +2h, -7d), or ISO 8601:
 * YYYY-MM-DD[Thh:mm[:ss[.f...]]] with an optional zone (Z, +hh, +hh:mm or +hhmm).  The default zone
 * is UTC. */
bool cmd_parse_moment(const char *text, int64_t *ms);

/* Parses the duration of any flag: a whole number with a unit, or ISO 8601's PnDTnHnMnS. */
bool cmd_parse_duration(const char *text, int64_t *ms);

/* Describes that grammar in messages. */
#define CMD_DURATIONS \
    "a whole number with s, min, h, d or w, such as 15min or 30d, or a duration such as PT2H30M"

/* Formats a time as YYYY-MM-DDThh:mm:ss.mmmZ. */
void cmd_format_datetime(int64_t ms, char text[40]);

int64_t cmd_now_ms(void);

/* A monotonic clock, for durations. */
int64_t cmd_clock_ms(void);

#endif
