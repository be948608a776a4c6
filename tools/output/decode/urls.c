/*
 * Parses the URLs of a schema registry: SCHEME://[USER:PASSWORD@]HOST[:PORT][/PATH]
 */
#include "output/decode/urls.h"

#include <stdio.h>
#include <strings.h>

#define BETWEEN ", \t\r\n"
#define HEX_DIGITS "0123456789abcdefABCDEF"

const char *krc_urls_next(const char *url)
{
    url += strcspn(url, BETWEEN);
    url += strspn(url, BETWEEN);
    return *url == '\0' ? NULL : url;
}

size_t krc_url_length(const char *url)
{
    size_t len = strcspn(url, BETWEEN);
    while (len > 0 && url[len - 1] == '/')
        len--;
    return len;
}

/* With "://"; 0: it is neither HTTP nor HTTPS. */
static size_t scheme_length(const char *url)
{
    if (strncasecmp(url, "https://", strlen("https://")) == 0)
        return strlen("https://");
    return strncasecmp(url, "http://", strlen("http://")) == 0 ? strlen("http://") : 0;
}

/* Up to the path. */
static size_t origin_length(const char *url)
{
    size_t scheme = scheme_length(url);
    return scheme + strcspn(url + scheme, "/?#" BETWEEN);
}

/* Where the host begins. */
static size_t host_position(const char *url)
{
    size_t at = origin_length(url), scheme = scheme_length(url);
    while (at > scheme && url[at - 1] != '@')
        at--;
    return at;
}

/* Without a host, libcurl would take the path for it, and send the credentials there. */
static bool has_host(const char *url)
{
    return scheme_length(url) > 0 && host_position(url) < origin_length(url);
}

bool krc_url_may_lead_to(const char *from, const char *to)
{
    return has_host(to) && scheme_length(to) >= scheme_length(from);
}

static size_t without_default_port(const char *url)
{
    const char *port = scheme_length(url) == strlen("http://") ? ":80" : ":443";
    size_t len = origin_length(url), port_len = strlen(port);
    return len > port_len && memcmp(url + len - port_len, port, port_len) == 0 ? len - port_len
                                                                               : len;
}

bool krc_url_same_origin(const char *a, const char *b)
{
    size_t len = without_default_port(a);
    return len == without_default_port(b) && strncasecmp(a, b, len) == 0;
}

int krc_url_append_escaped(struct krc_buffer *url, const char *text, size_t len, krc_error *error)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";
    for (size_t i = 0; i < len; i++) {
        char piece[4];
        snprintf(piece, sizeof piece, strchr(plain, text[i]) != NULL ? "%c" : "%%%02X",
                 (unsigned char)text[i]);
        KRC_TRY(krc_buffer_append(url, piece, strlen(piece), error));
    }
    return KRC_OK;
}

/* ---- The list ------------------------------------------------------------------------------ */

/* A percent sign that begins no escape stands for itself. */
static int unescape(struct krc_buffer *out, const char *text, size_t len, krc_error *error)
{
    KRC_TRY(krc_buffer_reserve(out, len + 1, error));
    for (size_t i = 0; i < len; i++) {
        char digits[3] = "";
        if (text[i] == '%' && len - i > 2 && strspn(text + i + 1, HEX_DIGITS) >= 2)
            memcpy(digits, text + i + 1, 2);
        uint8_t escaped = (uint8_t)strtoul(digits, NULL, 16);
        out->data[out->len++] = escaped != 0 ? escaped : (uint8_t)text[i];
        i += escaped != 0 ? 2 : 0;
    }
    return KRC_OK;
}

/* A message must not quote what may be a part of a password. */
static int check(const char *url, bool has_secret, krc_error *error)
{
    const char *rest = url + origin_length(url);
    bool is_valid = has_host(url) && strcspn(rest, "@?#") >= strcspn(rest, BETWEEN);
    if (is_valid)
        return KRC_OK;
    if (has_secret)
        return krc_fail(error, KRC_E_INVALID,
                        "invalid schema.registry.url with credentials: after https://, write "
                        "USER:PASSWORD@HOST, with %%XX for special characters, or set "
                        "basic.auth.user.info");
    if (has_host(url))
        return krc_fail(error, KRC_E_INVALID, "schema.registry.url must not have ? or #");
    return krc_fail(error, KRC_E_INVALID,
                    "invalid schema.registry.url \"%s\": begin with http://HOST or https://HOST",
                    url);
}

int krc_urls_parse(const char *text, struct krc_buffer *urls, struct krc_buffer *user_info,
                   krc_error *error)
{
    const char *user = "", *first = text + strspn(text, BETWEEN);
    size_t user_len = 0;
    for (const char *url = *text == '\0' ? NULL : first, *next; url != NULL; url = next) {
        KRC_TRY(check(url, strchr(text, '@') != NULL, error));
        size_t scheme = scheme_length(url), host = host_position(url);
        if (host > scheme + 1) {
            if (user_len > 0 && strncmp(user, url + scheme, host - scheme) != 0)
                return krc_fail(error, KRC_E_INVALID,
                                "the URLs of schema.registry.url have different credentials");
            user = url + scheme;
            user_len = host - scheme - 1;
        }
        next = krc_urls_next(url);
        KRC_TRY(krc_buffer_append(urls, url, scheme, error));
        KRC_TRY(krc_buffer_append(
            urls, url + host, (next != NULL ? (size_t)(next - url) : strlen(url)) - host, error));
    }
    KRC_TRY(unescape(user_info, user, user_len, error));
    KRC_TRY(krc_buffer_append(user_info, "", 1, error));
    return krc_buffer_append(urls, "", 1, error);
}
