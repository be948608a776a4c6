/*
 * Finds elements in the XML of S3 and STS.  Servers write all characters beyond ASCII as they are,
 * so only ASCII has entities.
 */
#include "kafka/security/aws/xml.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Advances `rest` past the tag, and returns where the tag begins. */
static const uint8_t *pass_tag(struct krc_bytes *rest, const char *slash, const char *name)
{
    char tag[64];
    size_t len = (size_t)snprintf(tag, sizeof tag, "<%s%.60s>", slash, name);
    const uint8_t *at = memmem(rest->data, rest->len, tag, len);
    if (at != NULL)
        *rest = (struct krc_bytes){at + len, rest->len - (size_t)(at + len - rest->data)};
    return at;
}

bool krc_xml_next(struct krc_bytes *rest, const char *name, struct krc_bytes *content)
{
    if (pass_tag(rest, "", name) == NULL)
        return false;
    const uint8_t *begin = rest->data, *end = pass_tag(rest, "/", name);
    *content = (struct krc_bytes){begin, end != NULL ? (size_t)(end - begin) : 0};
    return end != NULL;
}

/* Decodes one character or entity.  No bounds check is needed, because the closing tag stops every
 * comparison and number. */
static char take_character(const char **at)
{
    static const char entities[][8] = {"&amp;", "<lt;", ">gt;", "\"quot;", "'apos;"};
    char c = *(*at)++, *end;
    for (size_t i = 0; c == '&' && i < sizeof entities / sizeof *entities; i++)
        if (strncmp(*at, entities[i] + 1, strlen(entities[i] + 1)) == 0) {
            *at += strlen(entities[i] + 1);
            return entities[i][0];
        }
    if (c != '&' || **at != '#')
        return c;
    long code = (*at)[1] == 'x' ? strtol(*at + 2, &end, 16) : strtol(*at + 1, &end, 10);
    if (*end != ';' || code < 1 || code > 127)
        return c;
    *at = end + 1;
    return (char)code;
}

bool krc_xml_text(struct krc_bytes xml, const char *name, char *text, size_t size)
{
    struct krc_bytes content;
    *text = '\0';
    if (!krc_xml_next(&xml, name, &content))
        return false;
    const char *at = (const char *)content.data, *end = at + content.len;
    while (at < end && --size > 0)
        *text++ = take_character(&at);
    *text = '\0';
    return at == end;
}
