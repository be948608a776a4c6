/*
 * Checks the characters and lengths of names.
 */
#include "base/names.h"

#include <string.h>

#include "base/error.h"
#include "base/printable.h"

/* `name` is not a C string: it can contain NUL. */
static bool is_made_of(const char *name, size_t len, const char *letters)
{
    for (size_t i = 0; i < len; i++)
        if (name[i] == '\0' || strchr(letters, name[i]) == NULL)
            return false;
    return true;
}

bool krc_is_topic_name(const void *name, size_t len)
{
    if (len < 1 || len > KRC_TOPIC_NAME_MAX)
        return false;
    bool leads_out = len <= 2 && memcmp(name, "..", len) == 0;
    return !leads_out && is_made_of(name, len, KRC_NAME_LETTERS);
}

char *krc_topic_text(struct krc_arena *arena, struct krc_bytes name)
{
    if (krc_is_topic_name(name.data, name.len))
        return krc_arena_text(arena, name);
    size_t size = krc_printable((char[1]){0}, 1, name.data, name.len) + 1;
    char *text = krc_arena_take(arena, size);
    if (text != NULL)
        krc_printable(text, size, name.data, name.len);
    return text;
}

int krc_check_topic_name(const char *name, krc_error *error)
{
    if (name == NULL)
        return krc_fail(error, KRC_E_INVALID, "no topic was given: the name is NULL");
    if (krc_is_topic_name(name, strlen(name)))
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "\"%.300s\" is not a valid topic name: use 1 to %d letters, digits, '.', '_' "
                    "and '-', but not \".\" or \"..\"",
                    name, KRC_TOPIC_NAME_MAX);
}

bool krc_is_address(const void *host, size_t len, int32_t port)
{
    return len >= 1 && len <= KRC_HOST_NAME_MAX && port >= 1 && port <= KRC_PORT_MAX &&
           is_made_of(host, len, KRC_NAME_LETTERS ":%");
}
