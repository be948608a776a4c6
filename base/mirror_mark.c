/*
 * Writes the commit metadata of a group that only has a copy of its offsets.
 */
#include "base/mirror_mark.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Kafka needs valid UTF-8.  Also, krc finds the marks of services anywhere in the metadata, so a
 * name such as krc.sqlite must not look like one. */
static bool needs_escape(const char *at)
{
    unsigned char c = (unsigned char)*at;
    return c < ' ' || c > '~' || c == '%' || strncmp(at, "krc.sql", strlen("krc.sql")) == 0 ||
           strncmp(at, "krc-reset", strlen("krc-reset")) == 0;
}

struct krc_mirror_mark krc_mirror_mark_of(const char *prefix, const char *name)
{
    struct krc_mirror_mark mark;
    char *path = realpath(name, NULL);
    const char *at = path != NULL ? path : name;
    size_t len = (size_t)snprintf(mark.text, sizeof mark.text, "%s", prefix);
    for (; *at != '\0' && len + sizeof "%00" <= sizeof mark.text; at++)
        len += (size_t)snprintf(mark.text + len, sizeof "%00", needs_escape(at) ? "%%%02X" : "%c",
                                (unsigned char)*at);
    if (*at != '\0')
        mark.text[strlen(prefix)] = '\0';
    free(path);
    return mark;
}
