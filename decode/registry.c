/*
 * Credentials, retries, and what the answers of a registry mean.
 */
#include "decode/registry.h"

#include <stdio.h>
#include <time.h>

#include "base/base64.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "decode/document.h"
#include "security/http.h"

enum { FIRST_NOTE_MS = 5000, NEXT_NOTE_MS = 30000, NAP_MS = 20 };
enum { NO_SUCH_SUBJECT = 40401, NO_SUCH_SCHEMA = 40403 }; /* between them: no such version */

/* ---- Settings ------------------------------------------------------------------------------ */

/* NULL after the last one. */
static const char *next_url(const char *url)
{
    url += strcspn(url, ", ");
    url += strspn(url, ", ");
    return *url == '\0' ? NULL : url;
}

/* Without a host, libcurl would take the path for it, and send the credentials there. */
static bool has_host(const char *url, const char *scheme)
{
    return strncmp(url, scheme, strlen(scheme)) == 0 && strcspn(url + strlen(scheme), "/, ") > 0;
}

/* The URLs are printed and stored. */
static int check_urls(const char *urls, krc_error *error)
{
    if (strchr(urls, '@') != NULL)
        return krc_fail(error, KRC_E_INVALID,
                        "schema.registry.url has credentials: set basic.auth.user.info instead");
    if (strpbrk(urls, "?#") != NULL)
        return krc_fail(error, KRC_E_INVALID, "schema.registry.url must not have ? or #");
    for (const char *url = urls; url != NULL; url = next_url(url))
        if (!has_host(url, "http://") && !has_host(url, "https://"))
            return krc_fail(
                error, KRC_E_INVALID,
                "invalid schema.registry.url \"%s\": begin with http://HOST or https://HOST", url);
    return KRC_OK;
}

static int write_authorization(struct krc_buffer *header, const char *user, const char *token,
                               krc_error *error)
{
    if (*user == '\0' && *token == '\0')
        return KRC_OK;
    if (*user != '\0' && *token != '\0')
        return krc_fail(error, KRC_E_INVALID,
                        "basic.auth.user.info and bearer.auth.token are both set: use one of them");
    if (strpbrk(token, "\r\n") != NULL)
        return krc_fail(error, KRC_E_INVALID, "bearer.auth.token has more than one line");
    size_t size = sizeof "Authorization: Bearer " + krc_base64_size(strlen(user)) + strlen(token);
    KRC_TRY(krc_buffer_reserve(header, size, error));
    header->len = size;
    int len = snprintf((char *)header->data, size, "Authorization: %s %s",
                       *user != '\0' ? "Basic" : "Bearer", token);
    *krc_base64_encode(header->data + len, krc_bytes_of(user)) = '\0';
    return KRC_OK;
}

int krc_registry_init(struct krc_registry *r, const struct krc_decoder_owner *owner,
                      krc_error *error)
{
    const krc_config *config = owner->config;
    const char *user, *token;
    r->owner = owner;
    r->url = r->urls = krc_config_text(config, "schema.registry.url");
    if (*r->urls == '\0')
        return KRC_OK;
    KRC_TRY(check_urls(r->urls, error));
    KRC_TRY(krc_secret_of(&r->secrets, config, "basic.auth.user.info", &user, error));
    KRC_TRY(krc_secret_of(&r->secrets, config, "bearer.auth.token", &token, error));
    KRC_TRY(krc_secret_of(&r->secrets, config, "schema.registry.ssl.key.password", &r->key_password,
                          error));
    r->password = strchr(user, ':') != NULL ? strchr(user, ':') + 1 : user;
    return write_authorization(&r->authorization, user, token, error);
}

void krc_registry_free(struct krc_registry *r)
{
    krc_security_free(&r->secrets);
    krc_buffer_wipe(&r->authorization);
}

/* ---- Waiting ------------------------------------------------------------------------------- */

static void note_wait(struct krc_registry *r, const char *why)
{
    krc_error note;
    (void)krc_fail(&note, KRC_E_TIMEOUT, "waiting for the schema registry: %s", why);
    r->owner->note(r->owner->arg, "", note.message);
    r->note_at_ms = krc_monotonic_ms() + NEXT_NOTE_MS;
}

static bool stops_waiting(void *arg)
{
    struct krc_registry *r = arg;
    if (krc_monotonic_ms() >= r->note_at_ms)
        note_wait(r, r->urls);
    r->is_stopped |= krc_is_interrupted(&r->owner->config->interrupt);
    return r->is_stopped;
}

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static void wait_until(struct krc_registry *r, int64_t end_ms)
{
    do
        nanosleep(&(struct timespec){.tv_nsec = NAP_MS * 1000000L}, NULL);
    while (!stops_waiting(r) && krc_monotonic_ms() < end_ms);
}

/* ---- Requests ------------------------------------------------------------------------------ */

/* NULL: none, or one that repeats the credentials. */
static const char *find_reason(const struct krc_registry *r, const krc_doc *body)
{
    const char *why = krc_doc_text_of(body, "message");
    const char *header = (const char *)r->authorization.data;
    if (why == NULL || header == NULL)
        return why;
    bool has_password = *r->password != '\0' && strstr(why, r->password) != NULL;
    return has_password || strstr(why, strrchr(header, ' ') + 1) != NULL ? NULL : why;
}

/* Only the registry's own code proves that a schema does not exist: a proxy or a wrong URL also
 * yields 404.  KRC_E_IO is retried. */
static int interpret(const struct krc_registry *r, const char *url, int status, const krc_doc *body,
                     krc_error *error)
{
    int code = krc_doc_natural(krc_doc_member(body, "error_code"));
    const char *why = find_reason(r, body);
    if (status == 200 && krc_doc_text_of(body, "schema") != NULL)
        return 1;
    if (status == 404 && code >= NO_SUCH_SUBJECT && code <= NO_SUCH_SCHEMA)
        return 0;
    bool may_pass = status >= 500 || status == 408 || status == 429;
    const char *advice = status == 401 || status == 403
                             ? "; check basic.auth.user.info or bearer.auth.token"
                             : "; check schema.registry.url";
    return krc_fail(error, may_pass ? KRC_E_IO : KRC_E_REFUSED,
                    "cannot get a schema from %s: HTTP status %d%s%.120s%s", url, status,
                    why != NULL ? ", " : "", why != NULL ? why : "", may_pass ? "" : advice);
}

static int send_get(struct krc_registry *r, const char *url, struct krc_buffer *answer,
                    krc_error *error)
{
    const krc_config *config = r->owner->config;
    int64_t half_ms = config->request_timeout_ms / 2 + (config->request_timeout_ms < 2);
    const struct krc_http_request request = {
        .url = url,
        .subject = "a schema",
        .server = url,
        .authorization = (char *)r->authorization.data,
        .authorities = krc_config_get(config, "schema.registry.ssl.truststore.location"),
        .keystore = krc_config_get(config, "schema.registry.ssl.keystore.location"),
        .key_password = r->key_password,
        .connect_ms = half_ms,
        .answer_ms = half_ms,
        .interrupt = {stops_waiting, r},
    };
    krc_buffer_free(answer);
    return krc_http_send(&request, answer, error);
}

static int ask(struct krc_registry *r, const char *path, struct krc_buffer *answer,
               krc_error *error)
{
    char url[4096];
    krc_doc *body = NULL;
    int len = (int)strcspn(r->url, ", ");
    if (snprintf(url, sizeof url, "%.*s%s", len - (r->url[len - 1] == '/'), r->url, path) >=
        (int)sizeof url)
        return krc_fail(error, KRC_E_TOO_LARGE, "the URL of a schema is too long: %s", url);
    int status = send_get(r, url, answer, error);
    KRC_TRY(status);
    KRC_TRY(krc_buffer_append(answer, "", 1, error));
    int rc = krc_doc_parse(&body, (const char *)answer->data, error);
    if (rc >= 0 || rc == KRC_E_CORRUPT)
        rc = interpret(r, url, status, body, error);
    krc_doc_free(body);
    return rc;
}

int krc_registry_get(struct krc_registry *r, const char *path, int64_t doubt_ms,
                     struct krc_buffer *answer, krc_error *error)
{
    const krc_config *config = r->owner->config;
    int64_t start_ms = krc_monotonic_ms(), backoff_ms = krc_config_backoff_ms(config);
    r->note_at_ms = start_ms + FIRST_NOTE_MS;
    for (int failures = 0; !stops_waiting(r);) {
        int rc = ask(r, path, answer, error);
        int64_t now_ms = krc_monotonic_ms();
        int64_t end_ms = start_ms + (rc == 0 ? doubt_ms : config->api_timeout_ms);
        if (r->is_stopped)
            break;
        if ((rc != 0 && rc != KRC_E_IO && rc != KRC_E_TIMEOUT) || now_ms >= end_ms)
            return rc;
        if (rc < 0 && failures++ == 0)
            note_wait(r, error->message);
        wait_until(r, least(now_ms + backoff_ms, end_ms));
        backoff_ms = least(2 * backoff_ms, krc_config_backoff_max_ms(config));
        r->url = next_url(r->url) != NULL ? next_url(r->url) : r->urls;
    }
    return krc_fail(error, KRC_E_INTERRUPTED, "stopped while waiting for the schema registry");
}
