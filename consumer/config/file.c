/*
 * Properties files, as java.util.Properties reads them.
 *
 *     # a comment, also with !              blank lines are ignored
 *     name=value    name: value    name value
 *     name = begins here \                  a backslash continues the line; blanks at the start
 *            and ends here                  of the next one are skipped
 *     a\ name\:\=with\ them = \t \n \r \f \u20ac, and \c is c for any other
 *
 * Outside comments, the text must be UTF-8.  Blanks around a value are left out, as Kafka's
 * clients do.
 *
 * kcat takes the rest of the line as it is, except for \: and \=.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buffer.h"
#include "base/text.h"
#include "base/utf8.h"
#include "consumer/config/aliases.h"
#include "consumer/config/config.h"

#define BLANKS " \t\f"

/* ---- Lines --------------------------------------------------------------------------------- */

static bool ends_line(const char *at)
{
    return *at == '\0' || *at == '\r' || *at == '\n';
}

static void skip_newline(struct krc_properties *p)
{
    if (*p->at == '\0')
        return;
    p->at += p->at[0] == '\r' && p->at[1] == '\n' ? 2 : 1;
    p->next_line++;
}

static void skip_blanks(struct krc_properties *p)
{
    p->at += strspn(p->at, BLANKS);
}

/* Advances to the next line with a property.  Returns false at the end of the text. */
static bool find_line(struct krc_properties *p)
{
    for (skip_blanks(p); *p->at != '\0'; skip_newline(p), skip_blanks(p)) {
        if (*p->at == '#' || *p->at == '!') {
            p->at += strcspn(p->at, "\r\n");
        } else if (*p->at == '\\' && ends_line(p->at + 1)) {
            p->at++;
        } else if (!ends_line(p->at)) {
            p->line = p->next_line;
            return true;
        }
    }
    return false;
}

/* Joins a line with its continuation lines, in place. */
static char *join_lines(struct krc_properties *p)
{
    char *line = p->at, *to = p->at;
    while (!ends_line(p->at)) {
        bool escapes = *p->at == '\\';
        if (escapes && ends_line(p->at + 1)) {
            p->at++;
            skip_newline(p);
            skip_blanks(p);
            continue;
        }
        if (escapes)
            *to++ = *p->at++;
        *to++ = *p->at++;
    }
    skip_newline(p);
    *to = '\0';
    return line;
}

/* Ends the key, and finds the value after "=", ":" or a blank. */
static char *split(char *line)
{
    char *end = line;
    while (*end != '\0' && strchr("=:" BLANKS, *end) == NULL)
        end += end[0] == '\\' && end[1] != '\0' ? 2 : 1;
    char *value = end + strspn(end, BLANKS);
    if (*value == '=' || *value == ':')
        value++;
    value += strspn(value, BLANKS);
    *end = '\0';
    return value;
}

/* ---- Escapes ------------------------------------------------------------------------------- */

static char unescaped(char c)
{
    switch (c) {
    case 't':
        return '\t';
    case 'n':
        return '\n';
    case 'r':
        return '\r';
    case 'f':
        return '\f';
    default:
        return c;
    }
}

/* Replaces escapes in place, which is safe because no escape is shorter than its character. */
static int unescape(char *text, krc_error *error)
{
    char *to = text;
    for (const char *from = text; *from != '\0';) {
        if (from[0] == '\\' && from[1] == 'u') {
            uint32_t c;
            size_t len = krc_utf16_unescape(from, strnlen(from, 12), &c);
            if (len == 0 || c == 0 || (c >= 0xd800 && c <= 0xdfff))
                return krc_fail(error, KRC_E_INVALID,
                                "invalid \\u escape: needs the four hexadecimal digits of a "
                                "character");
            from += len;
            to += krc_utf8_encode(to, c);
        } else if (from[0] == '\\' && from[1] != '\0') {
            *to++ = unescaped(from[1]);
            from += 2;
        } else {
            *to++ = *from++;
        }
    }
    *to = '\0';
    return KRC_OK;
}

static char *trim(char *value)
{
    static const char blanks[] = BLANKS "\r\n";
    value += strspn(value, blanks);
    size_t len = strlen(value);
    while (len > 0 && strchr(blanks, value[len - 1]) != NULL)
        len--;
    value[len] = '\0';
    return value;
}

/* ---- Lines of kcat ------------------------------------------------------------------------- */

/*
 * The names that only librdkafka has, and whose values may have a backslash.  Properties with PEM
 * text are left out: PEM has no backslashes, so there a backslash is an escape.
 */
static const char kcats_names[] = "https.ca.location\0sasl.kerberos.keytab\0"
                                  "sasl.kerberos.principal\0sasl.oauthbearer.client.id\0"
                                  "sasl.oauthbearer.client.secret\0sasl.oauthbearer.extensions\0"
                                  "sasl.password\0sasl.username\0ssl.ca.location\0"
                                  "ssl.certificate.location\0ssl.key.location\0";

/* Returns the start of the value if the line sets one of kcats_names; otherwise NULL. */
static char *find_kcats_value(char *line)
{
    const char *own = krc_without_registry(line);
    size_t len = strcspn(own, "=\r\n" BLANKS);
    char *sign = line + (own - line) + len + strspn(own + len, BLANKS);
    for (const char *name = kcats_names; *name != '\0'; name += strlen(name) + 1)
        if (strlen(name) == len && strncmp(own, name, len) == 0 && *sign == '=')
            return sign + 1;
    return NULL;
}

static char *take_kcats_value(struct krc_properties *p, char *value)
{
    char *to = value;
    p->at[strcspn(p->at, "=" BLANKS)] = '\0';
    for (p->at = value; !ends_line(p->at); p->at++)
        if (p->at[0] != '\\' || (p->at[1] != ':' && p->at[1] != '='))
            *to++ = *p->at;
    skip_newline(p);
    *to = '\0';
    return value;
}

/* sasl.password does not identify a kcat file: krc's own files have it too, with Java's escapes. */
bool krc_is_kcat_file(const char *text)
{
    for (const char *at = text; *at != '\0'; at += strcspn(at, "\r\n")) {
        char name[64];
        at += strspn(at, BLANKS "\r\n");
        size_t len = strcspn(at, "=\r\n" BLANKS);
        snprintf(name, sizeof name, "%.*s", (int)len, at);
        struct krc_alias alias = krc_alias_find(name);
        if (alias.name != NULL && strstr(alias.property, KRC_REGISTRY) == NULL &&
            strstr(alias.property, ".auth.") == NULL)
            return true;
    }
    return false;
}

/* ---- Properties ---------------------------------------------------------------------------- */

int krc_properties_next(struct krc_properties *p, const char **name, const char **value,
                        krc_error *error)
{
    if (!find_line(p))
        return 0;
    char *key = p->at, *text = p->knows_kcat ? find_kcats_value(key) : NULL;
    if (text != NULL) {
        text = take_kcats_value(p, text);
    } else {
        text = split(join_lines(p));
        KRC_TRY(unescape(key, error));
        KRC_TRY(unescape(text, error));
    }
    if (!krc_is_utf8(key) || !krc_is_utf8(text))
        return krc_fail(error, KRC_E_INVALID, "the property " KRC_NOT_UTF8);
    *name = key;
    *value = trim(text);
    return 1;
}
