/*
 * Where to start and to stop, as in -o and --until: earliest, 42, -10, @1760000000000, ...
 */
#ifndef KRC_CMD_OFFSET_SPEC_H
#define KRC_CMD_OFFSET_SPEC_H

#include <krc.h>

struct cmd_offset_spec {
    enum {
        CMD_NOT_GIVEN,
        CMD_STORED,
        CMD_EARLIEST,
        CMD_END,
        CMD_HIGH_WATERMARK,
        CMD_OFFSET,
        CMD_BEFORE_END,
        CMD_TAIL, /* like CMD_BEFORE_END, but counted in records */
        CMD_TIME,
    } kind;
    int64_t number;    /* an offset, how far before the end, or a time in ms */
    int64_t unclamped; /* a time, before it was limited to the years 1970 to 9999 */
    bool is_relative;  /* the time is relative to the present */
    bool is_number;    /* the time was given in milliseconds */
};

/* Parses a decimal number that is the whole text. */
bool cmd_parse_number(const char *text, int64_t *number);

/* These functions parse the values of -o and --until, and return false for an invalid value. kcat's
 * `-o e@TIME` sets `until`. */
bool cmd_parse_from(const char *text, struct cmd_offset_spec *from, struct cmd_offset_spec *until);
bool cmd_parse_until(const char *text, struct cmd_offset_spec *until);

/* Reports an invalid value of -o, and returns CMD_USAGE. */
int cmd_refuse_from(const char *typed, const char *text);

/* Parses a time where no offset is allowed, so the @ is optional.  Call cmd_check_time_unit next. */
bool cmd_parse_time(const char *text, struct cmd_offset_spec *time);

/*
 * Refuses, with CMD_USAGE, a time that looks like YYYYMMDD, or like seconds, microseconds or
 * nanoseconds since 1970.
 */
int cmd_check_time_unit(const char *typed, const struct cmd_offset_spec *time);

/* Prints a hint if the range ends where it starts, or at an offset that looks like a time. */
void cmd_explain_empty_range(const struct cmd_offset_spec *from,
                             const struct cmd_offset_spec *until);

/*
 * Whether the number is a time in ms in the years 2001 to 2096.  Larger numbers such as INT64_MAX
 * mean "never".
 */
bool cmd_is_likely_ms(int64_t number);

/* Returns the library's form of -o and --until.  Its end leaves out a high watermark. */
struct krc_replay_range cmd_range_of(const struct cmd_offset_spec *from,
                                     const struct cmd_offset_spec *until);

#endif
