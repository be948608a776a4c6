/*
 * Values that a properties file takes from elsewhere, as Kafka's config providers do:
 *
 *     ${file:PATH:NAME}        the property NAME of another properties file
 *     ${directory:PATH:NAME}   the whole file NAME in a folder, as ${dir:PATH:NAME}
 *     ${env:NAME}              an environment variable
 *
 * "config.providers" need not name them.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buffer.h"
#include "consumer/config/config.h"

enum { MOST = 64 << 10 };

/* ${provider:path:name} */
struct reference {
    char provider[16], path[4096], name[256];
};

static int refuse(const struct reference *r, krc_error *error, const char *why)
{
    return krc_fail(error, KRC_E_INVALID, "${%s:%s%s%s}: %s", r->provider, r->path,
                    r->path[0] == '\0' ? "" : ":", r->name, why);
}

static int add(struct krc_buffer *out, const char *text, krc_error *error)
{
    return krc_buffer_append(out, text, strlen(text), error);
}

static int add_property(const struct reference *r, struct krc_buffer *out, krc_error *error)
{
    struct krc_buffer text = {0};
    const char *name, *value, *last = NULL; /* if a name is repeated, the last value wins */
    int rc = krc_read_text(r->path, &text, error);
    if (rc >= 0) {
        struct krc_properties p = krc_properties((char *)text.data);
        while ((rc = krc_properties_next(&p, &name, &value, error)) == 1)
            if (strcmp(name, r->name) == 0)
                last = value;
        if (rc < 0)
            krc_error_in(error, "%s, line %zu", r->path, p.line);
    }
    if (rc >= 0)
        rc = last != NULL ? add(out, last, error)
                          : refuse(r, error, "the file has no such property");
    krc_buffer_wipe(&text);
    return rc;
}

static int add_file(const struct reference *r, struct krc_buffer *out, krc_error *error)
{
    char path[sizeof r->path + sizeof r->name + 2];
    struct krc_buffer text = {0};
    snprintf(path, sizeof path, "%s/%s", r->path, r->name);
    if (strchr(r->name, '/') != NULL)
        return refuse(r, error, "the name of a file must not have a slash");
    int rc = krc_read_text(path, &text, error);
    if (rc >= 0)
        rc = add(out, (const char *)text.data, error);
    krc_buffer_wipe(&text);
    return rc;
}

static int add_variable(const struct reference *r, struct krc_buffer *out, krc_error *error)
{
    const char *value = getenv(r->name);
    return value == NULL ? refuse(r, error, "there is no such environment variable")
                         : add(out, value, error);
}

static int resolve(const struct reference *r, struct krc_buffer *out, krc_error *error)
{
    if (strcmp(r->provider, "file") == 0)
        return add_property(r, out, error);
    if (strcmp(r->provider, "directory") == 0 || strcmp(r->provider, "dir") == 0)
        return add_file(r, out, error);
    return add_variable(r, out, error);
}

static bool is_known(const char *provider)
{
    static const char *const names[] = {"file", "directory", "dir", "env"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp(provider, names[i]) == 0)
            return true;
    return false;
}

/* Parses a reference at `text`.  Returns its length, or 0 if there is no reference. */
static int parse(const char *text, struct reference *r)
{
    int len = 0;
    *r = (struct reference){.provider = ""};
    if (sscanf(text, "${%15[a-zA-Z0-9_]:%4095[^:}]:%255[^:}]}%n", r->provider, r->path, r->name,
               &len) == 3 &&
        len > 0)
        return len;
    r->path[0] = '\0';
    len = 0;
    return sscanf(text, "${%15[a-zA-Z0-9_]:%255[^:}]}%n", r->provider, r->name, &len) == 2 ? len
                                                                                           : 0;
}

int krc_resolve_references(const char *value, struct krc_buffer *out, krc_error *error)
{
    struct reference r;
    /* a buffer that grows would leave copies of secrets in memory */
    KRC_TRY(
        krc_buffer_reserve(out, strlen(value) + (strstr(value, "${") != NULL ? MOST : 1), error));
    for (const char *next; (next = strstr(value, "${")) != NULL;) {
        int len = parse(next, &r);
        /* Text that only looks like a reference may be part of a password. */
        if (!is_known(r.provider))
            len = 0;
        size_t literal = (size_t)(next - value) + (len == 0 ? 2 : 0);
        KRC_TRY(krc_buffer_append(out, value, literal, error));
        if (len > 0)
            KRC_TRY(resolve(&r, out, error));
        value = next + (len == 0 ? 2 : len);
    }
    return krc_buffer_append(out, value, strlen(value) + 1, error);
}
