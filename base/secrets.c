/*
 * Recognises a secret by the text that precedes it.
 */
#include "base/secrets.h"

#include <string.h>
#include <strings.h>

/* How the names of secrets end, in properties, variables, URLs and connection strings. */
static const char endings[] = "password\0passwd\0pwd\0secret\0token\0signature\0jaas.config\0"
                              "user.info\0keystore.key\0key.pem\0access_key\0accesskey\0";

static bool follows(const char *text, const char *at, const char *word)
{
    size_t len = strlen(word);
    return (size_t)(at - text) >= len && strncasecmp(at - len, word, len) == 0;
}

static bool follows_name(const char *text, const char *at)
{
    if (!follows(text, at--, "="))
        return false;
    while (follows(text, at, " "))
        at--;
    for (const char *ending = endings; *ending != '\0'; ending += strlen(ending) + 1)
        if (follows(text, at, ending))
            return true;
    return false;
}

/* People forget to escape a password, so it may contain anything, even "/", "@" or a blank. */
static size_t length_of_credentials(const char *authority)
{
    const char *at = authority + strcspn(authority, ":@/[\" ");
    if (*at == ':') {
        size_t digits = strspn(at + 1, "0123456789");
        if (strchr(digits > 0 ? "/,:;\" " : " ", at[1 + digits]) != NULL)
            return 0; /* HOST:PORT, or the end of a phrase */
    } else if (*at != '@') {
        return 0;
    }
    if ((at = strchr(at, '@')) == NULL)
        return 0;
    for (at += strcspn(at, " "); *at != '@';)
        at--;
    return (size_t)(at - authority);
}

/* A value has no reliable end, except in a URL's query, or if the message has put it in quotes. */
static size_t length_of_value(const char *text, const char *value)
{
    bool is_quoted = false, is_in_query = false;
    for (; text < value; text++) {
        is_quoted ^= *text == '"';
        is_in_query = *text == '?' || (is_in_query && *text != ' ');
    }
    const char *quote = strrchr(value, '"');
    if (is_quoted && quote != NULL && strchr(":; ", quote[1]) != NULL)
        return (size_t)(quote - value);
    return strcspn(value, is_in_query ? " " : "");
}

/* Returns the length of the secret that begins at `at`, or 0. */
static size_t length_of_secret(const char *text, const char *at)
{
    if (at == text || strchr("/=-", at[-1]) == NULL ||
        strncmp(at, KRC_HIDDEN, strlen(KRC_HIDDEN)) == 0)
        return 0;
    if (follows(text, at, "://"))
        return length_of_credentials(at);
    bool is_value = follows_name(text, at) || follows(text, at, "PRIVATE KEY-----");
    return is_value ? length_of_value(text, at) : 0;
}

bool krc_has_secret(const char *text)
{
    for (const char *at = text; *at != '\0'; at++)
        if (length_of_secret(text, at) > 0)
            return true;
    return false;
}

void krc_hide_secrets(char *text, size_t size)
{
    const size_t mark = strlen(KRC_HIDDEN);
    for (char *at = text; *at != '\0'; at++) {
        size_t len = length_of_secret(text, at), room = size - 1 - (size_t)(at - text);
        if (len == 0)
            continue;
        if (room < mark) {
            *at = '\0';
            return;
        }
        size_t rest = strnlen(at + len, room - mark);
        memmove(at + mark, at + len, rest);
        memcpy(at, KRC_HIDDEN, mark);
        at[mark + rest] = '\0';
    }
}
