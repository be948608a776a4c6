/*
 * The parsers read the numbers leniently, and then compare the text with the name that these give.
 */
#include "output/targets/file_names.h"

#include <stdio.h>
#include <string.h>

enum { OFFSET_DIGITS = 20 };

static void format_stem(const struct krc_file_id *id, char text[KRC_FILE_NAME_MAX])
{
    int len = sprintf(text, "%s-%d", id->topic, (int)id->partition);
    if (id->history > 1)
        sprintf(text + len, ".h%d", (int)id->history);
}

void krc_format_file_name(const struct krc_naming *naming, const struct krc_file_id *id,
                          char text[KRC_FILE_NAME_MAX])
{
    format_stem(id, text);
    char *end = text + strlen(text);
    if (naming->pattern != KRC_STEM)
        end += sprintf(end, "%c%0*lld", naming->pattern == KRC_STEM_DIRECTORY ? '/' : '.',
                       OFFSET_DIGITS, (long long)id->first_offset);
    stpcpy(end, naming->extension);
}

bool krc_parse_stem(const char *text, size_t len, struct krc_file_id *id)
{
    char again[KRC_FILE_NAME_MAX], *end;
    size_t number = len;
    while (number > 0 && text[number - 1] != '-')
        number--;
    if (number < 2 || number > sizeof id->topic || memchr(text, '/', len) != NULL)
        return false;
    snprintf(id->topic, sizeof id->topic, "%.*s", (int)number - 1, text);
    id->partition = (int32_t)strtol(text + number, &end, 10);
    id->history =
        strncmp(end, ".h", 2) == 0 && end < text + len ? (int32_t)strtol(end + 2, NULL, 10) : 1;
    id->first_offset = -1;
    format_stem(id, again);
    return strlen(again) == len && memcmp(again, text, len) == 0;
}

bool krc_parse_file_name(const struct krc_naming *naming, const char *text, struct krc_file_id *id)
{
    char again[KRC_FILE_NAME_MAX];
    size_t offset = naming->pattern == KRC_STEM ? 0 : 1 + OFFSET_DIGITS;
    size_t len = strlen(text), tail = offset + strlen(naming->extension);
    if (len <= tail || !krc_parse_stem(text, len - tail, id))
        return false;
    if (offset > 0 && (id->first_offset = strtoll(text + len - tail + 1, NULL, 10)) < 0)
        return false;
    krc_format_file_name(naming, id, again);
    return strcmp(again, text) == 0;
}
