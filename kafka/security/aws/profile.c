/*
 * Reads profiles from ~/.aws/config and ~/.aws/credentials.  Both files have this form.  In the
 * file of credentials, a section is just [NAME].
 *
 *     [profile NAME]             or [default], or [services NAME]
 *     region = eu-west-1         # a comment
 *     s3 =
 *       addressing_style = path
 */
#include "kafka/security/aws/profile.h"

#include <fcntl.h>
#include <stdio.h>
#include <strings.h>
#include <unistd.h>

#include "base/files.h"
#include "base/text.h"

#define ALPHANUMERIC "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

static char *trim(char *text, const char *blanks)
{
    for (size_t len = strlen(text); len > 0 && strchr(blanks, text[len - 1]) != NULL; len--)
        text[len - 1] = '\0';
    return text + strspn(text, blanks);
}

int krc_aws_read_file(const char *path, struct krc_buffer *text, krc_error *error)
{
    enum { USUAL_MAX = 64 << 10, FILE_MAX = 16 << 20 };
    KRC_TRY(krc_buffer_reserve(text, USUAL_MAX, error));
    int rc = KRC_OK, fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || krc_read_to_end(fd, text, FILE_MAX) != 0)
        rc = krc_fail_errno(error, "cannot read %s", path);
    else if (text->len > FILE_MAX)
        rc = krc_fail(error, KRC_E_TOO_LARGE, "cannot read %s: over %d bytes", path, FILE_MAX);
    if (fd >= 0)
        close(fd);
    KRC_TRY(rc);
    if ((rc = krc_text_to_utf8(text, error)) < 0 || (rc = krc_text_refuse_nul(text, error)) < 0) {
        krc_error_in(error, "%s", path);
        return rc;
    }
    KRC_TRY(krc_buffer_append(text, "", 1, error));
    trim((char *)text->data, " \t\r\n");
    return KRC_OK;
}

/* ---- Profiles -------------------------------------------------------------------------------- */

struct profile_parser {
    struct krc_strbuf *entries;
    bool has_kinds; /* section names begin with a kind, such as "profile" */
    const char *kind, *section;
    const char *parent; /* the last setting, if it had no value */
    size_t parent_indent;
};

static void add_entry(struct profile_parser *p, const char *name, const char *value)
{
    krc_build(p->entries, "%s %s%c%s%s%s%c%s%c", p->kind, p->section, 0, p->parent,
              *p->parent ? "." : "", name, 0, value, 0);
}

static void take_section(struct profile_parser *p, char *line)
{
    char *name = trim(strsep(&line, "]"), " \t");
    p->kind = !p->has_kinds || strcmp(name, "default") == 0 ? "profile" : strsep(&name, " \t");
    p->section = name != NULL ? trim(name, " \t\"'") : "";
    p->parent = "";
    add_entry(p, "", "exists");
}

/* Returns false if the line, without its comment, is not UTF-8. */
static bool take_line(struct profile_parser *p, char *line)
{
    size_t indent = strspn(line, " \t");
    for (char *at = line; (at = strpbrk(at, "#;")) != NULL; at++)
        if (at == line || at[-1] == ' ' || at[-1] == '\t')
            *at = '\0';
    if (!krc_is_utf8(line))
        return false;
    if (line[indent] == '[') {
        take_section(p, line + indent + 1);
    } else if (strpbrk(line, "=:") != NULL) {
        const char *name = trim(strsep(&line, "=:"), " \t"), *value = trim(line, " \t");
        if (indent <= p->parent_indent)
            p->parent = "";
        add_entry(p, name, value);
        if (*value == '\0' && *p->parent == '\0') {
            p->parent = name;
            p->parent_indent = indent;
        }
    }
    return true;
}

/* Loads one profile file, unless it cannot be reached.  A service often has a HOME that it may not
 * enter, and AWS's tools then continue without the files. */
static int load_file(struct krc_strbuf *entries, const char *named, const char *usual,
                     bool has_kinds, krc_error *error)
{
    struct profile_parser p = {entries, has_kinds, "", "", "", 0};
    struct krc_buffer text = {0};
    const char *name = named != NULL ? named : usual, *home = krc_aws_variable("HOME");
    bool is_at_home = strncmp(name, "~/", 2) == 0 && home != NULL;
    char path[4200];
    snprintf(path, sizeof path, "%s%s", is_at_home ? home : "", name + is_at_home);
    if (access(path, F_OK) != 0)
        return KRC_OK;
    int rc = krc_aws_read_file(path, &text, error);
    char *rest = (char *)text.data;
    for (size_t number = 1; rc >= 0 && rest != NULL; number++) {
        bool is_crlf = strncmp(rest + strcspn(rest, "\r\n"), "\r\n", 2) == 0;
        if (!take_line(&p, strsep(&rest, "\r\n")))
            rc = krc_fail(error, KRC_E_INVALID, "%s: line %zu " KRC_NOT_UTF8, path, number);
        if (is_crlf)
            rest++;
    }
    krc_buffer_wipe(&text);
    return rc < 0 ? rc : krc_strbuf_check(entries, error);
}

int krc_aws_profiles_load(struct krc_aws_profiles *p, const char *name, krc_error *error)
{
    if (name == NULL && (name = krc_aws_variable("AWS_DEFAULT_PROFILE")) == NULL)
        name = krc_aws_variable("AWS_PROFILE");
    *p = (struct krc_aws_profiles){.chosen = name != NULL ? name : "default"};
    KRC_TRY(
        load_file(&p->entries, krc_aws_variable("AWS_CONFIG_FILE"), "~/.aws/config", true, error));
    p->credentials_at = p->entries.buffer.len;
    KRC_TRY(load_file(&p->entries, krc_aws_variable("AWS_SHARED_CREDENTIALS_FILE"),
                      "~/.aws/credentials", false, error));
    if (strcmp(p->chosen, "default") == 0 || krc_aws_profile_get(p, p->chosen, "") != NULL)
        return KRC_OK;
    return krc_fail(
        error, KRC_E_INVALID,
        "the AWS profile \"%s\" does not exist: add [profile %s] to ~/.aws/config or [%s] to "
        "~/.aws/credentials, or choose another",
        p->chosen, p->chosen, p->chosen);
}

void krc_aws_profiles_free(struct krc_aws_profiles *p)
{
    krc_strbuf_free(&p->entries);
}

static const char *find(const struct krc_aws_profiles *p, const char *kind, const char *section,
                        const char *wanted)
{
    const char *first = (const char *)p->entries.buffer.data, *found = "";
    for (const char *at = first; at != NULL && at < first + p->entries.buffer.len;) {
        const char *name = at + strlen(at) + 1, *value = name + strlen(name) + 1;
        if (strncmp(at, kind, strlen(kind)) == 0 && strcmp(at + strlen(kind), section) == 0 &&
            strcasecmp(name, wanted) == 0)
            found = value;
        at = value + strlen(value) + 1;
    }
    return *found != '\0' ? found : NULL;
}

const char *krc_aws_profile_get(const struct krc_aws_profiles *p, const char *profile,
                                const char *name)
{
    return find(p, "profile ", profile, name);
}

const char *krc_aws_file_get(const struct krc_aws_profiles *p, enum krc_aws_file file,
                             const char *profile, const char *name)
{
    struct krc_aws_profiles part = *p;
    if (file == KRC_AWS_CONFIG) {
        part.entries.buffer.len = p->credentials_at;
    } else if (p->credentials_at > 0) {
        part.entries.buffer.data += p->credentials_at;
        part.entries.buffer.len -= p->credentials_at;
    }
    return krc_aws_profile_get(&part, profile, name);
}

/* ---- Settings -------------------------------------------------------------------------------- */

const char *krc_aws_variable(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && *value != '\0' ? value : NULL;
}

const char *krc_aws_setting(const struct krc_aws_profiles *p, const char *variable,
                            const char *name)
{
    const char *value = krc_aws_variable(variable);
    return value != NULL ? value : krc_aws_profile_get(p, p->chosen, name);
}

bool krc_aws_is_true(const char *value)
{
    return value != NULL && strcasecmp(value, "true") == 0;
}

const char *krc_aws_region(const struct krc_aws_profiles *p)
{
    const char *region = krc_aws_variable("AWS_REGION");
    return region != NULL ? region : krc_aws_setting(p, "AWS_DEFAULT_REGION", "region");
}

/* The region is checked because it becomes part of host names. */
int krc_aws_check_region(const char *region, krc_error *error)
{
    size_t len = strspn(region, ALPHANUMERIC "-_");
    if (len > 0 && len < KRC_AWS_REGION_SIZE && region[len] == '\0')
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "invalid AWS region \"%s\": set AWS_REGION to a name such as eu-west-1",
                    region);
}

/* The message does not quote the URL, which may have a password. */
int krc_aws_parse_endpoint(struct krc_aws_endpoint *e, const char *url, krc_error *error)
{
    const char *scheme = strncasecmp(url, "https://", 8) == 0  ? "https"
                         : strncasecmp(url, "http://", 7) == 0 ? "http"
                                                               : NULL;
    const char *host = scheme != NULL ? url + strlen(scheme) + 3 : "";
    size_t len = strspn(host, ALPHANUMERIC "-_.:[]"), path_len = strlen(host + len);
    if (len == 0 || len >= sizeof e->host || path_len >= sizeof e->path ||
        (path_len > 0 && host[len] != '/'))
        return krc_fail(error, KRC_E_INVALID,
                        "invalid AWS endpoint: write AWS_ENDPOINT_URL and the like as "
                        "https://HOST[:PORT] or http://HOST[:PORT]");
    *e = (struct krc_aws_endpoint){.is_custom = true};
    stpcpy(e->scheme, scheme);
    memcpy(e->host, host, len);
    trim(memcpy(e->path, host + len, path_len), "/");
    return KRC_OK;
}

static const char *custom_url(const struct krc_aws_profiles *p, const char *service)
{
    bool is_s3 = strcmp(service, "s3") == 0;
    const char *services = krc_aws_profile_get(p, p->chosen, "services");
    const char *url = krc_aws_variable(is_s3 ? "AWS_ENDPOINT_URL_S3" : "AWS_ENDPOINT_URL_STS");
    if (krc_aws_is_true(krc_aws_setting(p, "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS",
                                        "ignore_configured_endpoint_urls")))
        return NULL;
    if (url == NULL && (url = krc_aws_variable("AWS_ENDPOINT_URL")) == NULL && services != NULL)
        url = find(p, "services ", services, is_s3 ? "s3.endpoint_url" : "sts.endpoint_url");
    return url != NULL ? url : krc_aws_profile_get(p, p->chosen, "endpoint_url");
}

/* Returns the region's domain.  `is_dual` selects the dual-stack domain of services other than
 * S3. */
static const char *domain_of(const char *region, bool is_dual)
{
    static const struct {
        const char *prefix, *plain, *dual;
    } domains[] = {
        {"cn-", "amazonaws.com.cn", "api.amazonwebservices.com.cn"},
        {"eusc-", "amazonaws.eu", "api.amazonwebservices.eu"},
        {"", "amazonaws.com", "api.aws"},
    };
    size_t i = 0;
    while (strncmp(region, domains[i].prefix, strlen(domains[i].prefix)) != 0)
        i++;
    return is_dual ? domains[i].dual : domains[i].plain;
}

int krc_aws_endpoint_of(struct krc_aws_endpoint *e, const struct krc_aws_profiles *p,
                        const char *service, const char *region, krc_error *error)
{
    const char *url = custom_url(p, service);
    KRC_TRY(krc_aws_check_region(region, error));
    if (url != NULL)
        return krc_aws_parse_endpoint(e, url, error);
    bool is_s3 = strcmp(service, "s3") == 0;
    const char *dual =
        is_s3 ? krc_aws_profile_get(p, p->chosen, "s3.use_dualstack_endpoint") : NULL;
    bool is_dual =
        krc_aws_is_true(dual) ||
        krc_aws_is_true(krc_aws_setting(p, "AWS_USE_DUALSTACK_ENDPOINT", "use_dualstack_endpoint"));
    bool has_fips_name = is_s3 || is_dual || strncmp(region, "us-gov-", 7) != 0;
    bool is_fips =
        krc_aws_is_true(krc_aws_setting(p, "AWS_USE_FIPS_ENDPOINT", "use_fips_endpoint"));
    *e = (struct krc_aws_endpoint){.scheme = "https"};
    snprintf(e->host, sizeof e->host, "%s%s%s.%s.%s", service,
             is_fips && has_fips_name ? "-fips" : "", is_s3 && is_dual ? ".dualstack" : "", region,
             domain_of(region, is_dual && !is_s3));
    return KRC_OK;
}
