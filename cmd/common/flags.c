/*
 * Stores the values of flags.
 */
#include "cmd/common/flags.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cmd/common/offset_spec.h"
#include "cmd/common/report.h"
#include "cmd/common/times.h"

bool cmd_flag_is(const struct cmd_flag *flag, const char *typed)
{
    if (strncmp(typed, "--", 2) == 0)
        return flag->name != NULL && strcmp(flag->name, typed + 2) == 0;
    return flag->letter != 0 && typed[0] == '-' && typed[1] == flag->letter && typed[2] == '\0';
}

/* -1: the list does not have it. */
static int index_in(const char *list, const char *word)
{
    for (int i = 0; list != NULL; i++) {
        size_t len = strcspn(list, "|");
        if (len == strlen(word) && strncmp(list, word, len) == 0)
            return i;
        list = list[len] == '|' ? list + len + 1 : NULL;
    }
    return -1;
}

bool cmd_is_listed(const char *list, const char *word)
{
    return word != NULL && index_in(list, word) >= 0;
}

bool cmd_flag_is_used(const struct cmd_flag *flag, const char *command)
{
    return flag->only_in != NULL ? cmd_is_listed(flag->only_in, command)
                                 : !cmd_is_listed(flag->not_in, command);
}

static void *place_of(void *target, const struct cmd_flag *flag)
{
    return (char *)target + flag->at;
}

int cmd_set_true(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    (void)typed;
    (void)value;
    *(bool *)place_of(target, flag) = true;
    return CMD_DONE;
}

int cmd_set_text(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    (void)typed;
    *(const char **)place_of(target, flag) = value;
    return CMD_DONE;
}

int cmd_set_number(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    int64_t most = flag->most != 0 ? flag->most : INT64_MAX;
    int64_t *number = place_of(target, flag);
    if (cmd_parse_number(value, number) && *number >= flag->least && *number <= most)
        return CMD_DONE;
    if (flag->most == 0)
        return cmd_usage("%s \"%s\": must be %" PRId64 " or greater", typed, value, flag->least);
    return cmd_usage("%s \"%s\": must be from %" PRId64 " to %" PRId64, typed, value, flag->least,
                     most);
}

int cmd_set_duration(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    int64_t *ms = place_of(target, flag);
    if (cmd_parse_duration(value, ms) && *ms > 0)
        return CMD_DONE;
    return cmd_usage("%s \"%s\": use a time above 0: " CMD_DURATIONS, typed, value);
}

int cmd_set_period(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    const char *unit = value + strspn(value, "0123456789");
    if (unit > value && (*unit == 'm' || *unit == 'M') && strcmp(unit, "min") != 0)
        return cmd_usage("%s \"%s\": minutes or months? Use min for minutes, and d or w for longer "
                         "times",
                         typed, value);
    return cmd_set_duration(target, flag, typed, value);
}

/* "a|b|c" as "a, b or c". */
static void list_choices(const char *choices, char text[100])
{
    int len = 0;
    for (const char *c = choices; *c != '\0' && len < 90; c++)
        len += *c != '|'
                   ? snprintf(text + len, 2, "%c", *c)
                   : snprintf(text + len, 5, "%s", strchr(c + 1, '|') == NULL ? " or " : ", ");
}

int cmd_choice(const struct cmd_flag *flag, const char *typed, const char *value)
{
    char text[100];
    int choice = index_in(flag->value, value);
    if (choice >= 0)
        return choice;
    list_choices(flag->value, text);
    cmd_usage("%s \"%s\": use %s", typed, value, text);
    return -1;
}

int cmd_set_choice(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    int choice = cmd_choice(flag, typed, value);
    if (choice < 0)
        return CMD_USAGE;
    *(int *)place_of(target, flag) = (int)flag->least + choice;
    return CMD_DONE;
}

int cmd_set_constant(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    return cmd_choice(flag, typed, value) < 0 ? CMD_USAGE
                                              : cmd_set_true(target, flag, typed, value);
}
