/*
 * Formats and parses the names of staged files.  These names use "+" and "~", which no topic name
 * contains.
 */
#include "archive/staged_name.h"

#include <stdio.h>

struct krc_staged_name krc_staged_name_of(const char *name, const char *upload)
{
    enum { ENTRY_MAX = 255 };
    struct krc_staged_name staged;
    bool is_long = strlen(name) + KRC_UPLOAD_DIGITS + strlen("~" KRC_STAGED) > ENTRY_MAX;
    if (*upload == '\0')
        snprintf(staged.text, sizeof staged.text, "%s" KRC_STAGED, krc_last_part(name));
    else
        snprintf(staged.text, sizeof staged.text, "%s%s~%.*s" KRC_STAGED,
                 is_long ? KRC_LONG_STAGED : "", name, KRC_UPLOAD_DIGITS, upload);
    for (char *slash = staged.text; !is_long && (slash = strchr(slash, '/')) != NULL;)
        *slash = '+';
    return staged;
}

struct krc_entry krc_parse_staged_name(char *text)
{
    char *tilde = strrchr(text, '~');
    text[strlen(text) - strlen(KRC_STAGED)] = '\0';
    if (tilde == NULL)
        return (struct krc_entry){.name = text};
    *tilde = '\0';
    if (strncmp(text, KRC_LONG_STAGED, strlen(KRC_LONG_STAGED)) == 0)
        text += strlen(KRC_LONG_STAGED);
    for (char *plus = text; (plus = strchr(plus, '+')) != NULL;)
        *plus = '/';
    return (struct krc_entry){text, .upload = tilde + 1};
}
