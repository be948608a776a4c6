/*
 * Parses -o and --until.
 */
#include "cmd/common/offset_spec.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/shell.h"
#include "cmd/common/report.h"
#include "cmd/common/times.h"
#include "cmd/common/verdict.h"

bool cmd_parse_number(const char *text, int64_t *number)
{
    char *end;
    const char *digits = *text == '-' ? text + 1 : text;
    errno = 0;
    *number = strtoll(text, &end, 10);
    return errno == 0 && *digits >= '0' && *digits <= '9' && *end == '\0';
}

/* "TIME" after an @: milliseconds since 1970, or as in cmd_parse_moment. */
static bool parse_time(const char *text, struct cmd_offset_spec *where)
{
    static const int64_t last_ms = 253402300799999; /* of the year 9999 */
    where->is_number = cmd_parse_number(text, &where->number) && where->number >= 0;
    bool is_time = where->is_number || cmd_parse_moment(text, &where->number);
    where->kind = CMD_TIME;
    where->is_relative = *text < '0' || *text > '9';
    where->unclamped = where->number;
    if (where->number < 0) /* before 1970, as every record */
        where->number = 0;
    if (where->number > last_ms)
        where->number = last_ms;
    return is_time;
}

static bool parse_name(const char *text, struct cmd_offset_spec *where)
{
    static const struct {
        const char *name;
        int kind;
    } names[] = {
        {"stored", CMD_STORED}, {"earliest", CMD_EARLIEST}, {"beginning", CMD_EARLIEST},
        {"latest", CMD_END},    {"end", CMD_END},
    };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp(text, names[i].name) == 0) {
            where->kind = names[i].kind;
            return true;
        }
    return false;
}

bool cmd_parse_from(const char *text, struct cmd_offset_spec *from, struct cmd_offset_spec *until)
{
    if (strncmp(text, "e@", 2) == 0)
        return parse_time(text + 2, until);
    if (text[0] == '@' || strncmp(text, "s@", 2) == 0)
        return parse_time(strchr(text, '@') + 1, from);
    if (parse_name(text, from))
        return true;
    from->kind = text[0] == '-' ? CMD_BEFORE_END : CMD_OFFSET;
    bool is_number = cmd_parse_number(text, &from->number) && from->number > INT64_MIN;
    if (is_number && from->kind == CMD_BEFORE_END)
        from->number = -from->number;
    return is_number;
}

bool cmd_parse_until(const char *text, struct cmd_offset_spec *until)
{
    if (text[0] == '@' || strncmp(text, "e@", 2) == 0)
        return parse_time(strchr(text, '@') + 1, until);
    until->kind = strcmp(text, "end") == 0   ? CMD_END
                  : strcmp(text, "hwm") == 0 ? CMD_HIGH_WATERMARK
                                             : CMD_OFFSET;
    return until->kind != CMD_OFFSET ||
           (cmd_parse_number(text, &until->number) && until->number >= 0);
}

/* Whether `text` is rpk's START:END, split at `colon`; then `advice` has krc's flags.  One @ there
 * makes both ends times.  A relative end may count from the start, so it is not translated. */
static bool translate_range(const char *text, const char *colon, char *advice, size_t size)
{
    struct cmd_offset_spec from = {0}, until = {0};
    char start[48], end[48];
    bool ends_at_time = text[0] == '@' && strcmp(colon, ":end") != 0;
    bool has_start = colon > text + (text[0] == '@');
    if (snprintf(start, sizeof start, "%.*s", (int)(colon - text), text) >= (int)sizeof start ||
        snprintf(end, sizeof end, "%s%s", ends_at_time ? "@" : "", colon + 1) >= (int)sizeof end ||
        (has_start && !cmd_parse_from(start, &from, &until)) || !cmd_parse_until(end, &until))
        return false;
    if (until.kind == CMD_TIME && until.number < 100) /* the minutes or seconds of a wrong time */
        return false;
    snprintf(advice, size, "for a range, use %s %s",
             KRC_SHELL("-o", has_start ? start : "earliest"),
             KRC_SHELL("--until", until.is_relative ? "@TIME" : end));
    return true;
}

int cmd_refuse_from(const char *typed, const char *text)
{
    char range[sizeof(struct krc_shell_text[2]) + 40];
    const char *advice =
        "use stored, earliest, latest, N, -N, @MS, @YYYY-MM-DD[Thh:mm:ss], @now or @-10m";
    if (strcmp(text, "json") == 0 || strcmp(text, "yaml") == 0)
        advice = "this flag takes an offset; for JSON, use -J";
    else if (strchr(text, '=') != NULL)
        advice = "for an offset in one partition, use -p PARTITION -o N";
    for (const char *colon = strchr(text, ':'); colon != NULL; colon = strchr(colon + 1, ':'))
        if (translate_range(text, colon, range, sizeof range))
            advice = range;
    return cmd_usage("%s \"%s\": %s", typed, text, advice);
}

bool cmd_is_likely_ms(int64_t number)
{
    return number >= 1000000000000 && number < 4000000000000;
}

enum { MISTAKE_MAX = 160 };

static bool is_finer_unit(int64_t number, int64_t per_ms, const char *unit, char *mistake)
{
    snprintf(mistake, MISTAKE_MAX,
             "@%" PRId64 " is in milliseconds, which is after the year 9999; for %s, use @%" PRId64,
             number, unit, number / per_ms);
    return cmd_is_likely_ms(number / per_ms);
}

/* The date may be followed by HHMM or HHMMSS. */
static bool is_compact_date(int64_t number, char *mistake)
{
    int64_t date = number / (number >= 10000000000000 ? 1000000
                             : number >= 100000000000 ? 10000
                                                      : 1);
    int64_t year = date / 10000, month = date / 100 % 100, day = date % 100;
    char text[40];
    if (year < 2000 || year >= 2100 || month < 1 || month > 12 || day < 1 || day > 31)
        return false;
    cmd_format_datetime(number, text);
    snprintf(mistake, MISTAKE_MAX,
             "@%" PRId64 " is in milliseconds, which is %s; for a date, use @%d-%02d-%02d%s",
             number, text, (int)year, (int)month, (int)day, date == number ? "" : "THH:MM:SS");
    return true;
}

static bool is_seconds(int64_t number, char *mistake)
{
    char text[40];
    cmd_format_datetime(number, text);
    snprintf(mistake, MISTAKE_MAX,
             "@%" PRId64 " is in milliseconds, which is %s; for seconds, use @%" PRId64 "000",
             number, text, number);
    return number >= 100000000 && number <= 9999999999;
}

static bool has_wrong_unit(const struct cmd_offset_spec *time, char mistake[MISTAKE_MAX])
{
    return time->kind == CMD_TIME && time->is_number &&
           (is_finer_unit(time->unclamped, 1000, "microseconds", mistake) ||
            is_finer_unit(time->unclamped, 1000000, "nanoseconds", mistake) ||
            is_compact_date(time->number, mistake) || is_seconds(time->number, mistake));
}

int cmd_check_time_unit(const char *typed, const struct cmd_offset_spec *time)
{
    char mistake[MISTAKE_MAX];
    return has_wrong_unit(time, mistake) ? cmd_usage("%s %s", typed, mistake) : CMD_DONE;
}

/* Without an @, a small number is more likely an offset, an id or a count of days. */
bool cmd_parse_time(const char *text, struct cmd_offset_spec *time)
{
    char mistake[MISTAKE_MAX];
    const char *at = strchr(text, '@');
    if (at != NULL)
        return (at == text || (at == text + 1 && strchr("se", *text) != NULL)) &&
               parse_time(at + 1, time);
    return parse_time(text, time) &&
           (!time->is_number || cmd_is_likely_ms(time->number) || has_wrong_unit(time, mistake));
}

void cmd_explain_empty_range(const struct cmd_offset_spec *from,
                             const struct cmd_offset_spec *until)
{
    if ((from->kind == CMD_OFFSET || from->kind == CMD_TIME) && from->kind == until->kind &&
        from->number == until->number)
        CMD_FIND(NOTE, KRC_NOWHERE,
                 "the range is empty, because --until is exclusive and equals -o; end it at %s",
                 from->kind == CMD_OFFSET ? "the next offset"
                                          : "a later time, such as the next day");
    if (until->kind == CMD_OFFSET && cmd_is_likely_ms(until->number))
        CMD_FIND(NOTE, KRC_NOWHERE,
                 "--until %" PRId64 " is an offset; for a time, use --until @%" PRId64,
                 until->number, until->number);
}

struct krc_replay_range cmd_range_of(const struct cmd_offset_spec *from,
                                     const struct cmd_offset_spec *until)
{
    static const enum krc_start_kind starts[] = {
        [CMD_NOT_GIVEN] = KRC_START_EARLIEST, [CMD_STORED] = KRC_START_DEFAULT,
        [CMD_EARLIEST] = KRC_START_EARLIEST,  [CMD_END] = KRC_START_LATEST,
        [CMD_OFFSET] = KRC_START_OFFSET,      [CMD_BEFORE_END] = KRC_START_BEFORE_END,
        [CMD_TAIL] = KRC_START_LAST_RECORDS,  [CMD_TIME] = KRC_START_TIME};
    int64_t end = until->kind == CMD_TIME     ? KRC_UNTIL_TIME(until->number)
                  : until->kind == CMD_OFFSET ? until->number
                  : until->kind == CMD_END    ? KRC_PRESENT_END
                                              : KRC_NO_END;
    return (struct krc_replay_range){starts[from->kind], from->number, end, from->is_relative,
                                     until->is_relative};
}
