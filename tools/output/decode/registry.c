/*
 * Sends requests to a schema registry, retries them, and interprets the responses.
 */
#include "output/decode/registry.h"

#include <stdio.h>
#include <time.h>

#include "base/bytes.h"
#include "base/json.h"
#include "base/clock.h"
#include "base/retry.h"
#include "consumer/config/aliases.h"
#include "consumer/config/tls_settings.h"
#include "kafka/security/https.h"
#include "output/decode/urls.h"
#include "store_tables/schemas.h"
#include "util/retry_pause.h"

enum { FIRST_NOTE_MS = 5000, NEXT_NOTE_MS = 30000, REDIRECTS_MAX = 20 };
enum { IMPATIENT_RETRY_MS = 2000, IMPATIENT_REQUEST_MS = 5000 };
enum { NO_SUCH_SUBJECT = 40401, NO_SUCH_SCHEMA = 40403 }; /* between them: no such version */

/* ---- Settings ------------------------------------------------------------------------------ */

int krc_registry_init(struct krc_registry *r, const struct krc_field_decoder_owner *owner,
                      krc_error *error)
{
    const krc_config *config = owner->config;
    r->owner = owner;
    KRC_TRY(krc_urls_parse(krc_config_text(config, "schema.registry.url"), &r->url_list,
                           &r->url_user_info, error));
    r->url = r->urls = (const char *)r->url_list.data;
    if (*r->urls == '\0')
        return KRC_OK;
    KRC_TRY(krc_https_settings_of(&r->tls, &r->secrets, config->registry_tls, KRC_REGISTRY, error));
    return krc_credentials_init(&r->credentials, config, (const char *)r->url_user_info.data,
                                error);
}

void krc_registry_free(struct krc_registry *r)
{
    krc_secrets_free(&r->secrets);
    krc_credentials_free(&r->credentials);
    krc_buffer_free(&r->url_list);
    krc_buffer_wipe(&r->url_user_info);
}

/* ---- Waiting ------------------------------------------------------------------------------- */

static void note_wait(struct krc_registry *r, enum krc_kind kind, const char *why)
{
    krc_error note;
    (void)krc_fail(&note, KRC_E_TIMEOUT, "waiting for the schema registry: %s", why);
    if (!r->is_silent)
        r->owner->note(r->owner->arg, kind, "", note.message);
    r->note_at_ms = krc_monotonic_ms() + NEXT_NOTE_MS;
}

static bool stops_waiting(void *arg)
{
    struct krc_registry *r = arg;
    if (krc_monotonic_ms() >= r->note_at_ms)
        note_wait(r, KRC_KIND_STALLED, r->urls);
    r->is_stopped |= krc_is_interrupted(&r->owner->config->interrupt);
    return r->is_stopped;
}

static void nap(int ms)
{
    nanosleep(&(struct timespec){.tv_nsec = ms * 1000000L}, NULL);
}

/* ---- Requests ------------------------------------------------------------------------------ */

/* NULL: none, or one that repeats the credentials. */
static const char *find_reason(const struct krc_registry *r, const struct krc_json *body)
{
    const char *why = krc_json_text_of(body, "message");
    why = why != NULL ? why : krc_json_text_of(body, "title"); /* RFC 9457 */
    return why == NULL || krc_credentials_are_in(&r->credentials, why) ? NULL : why;
}

/* Only the registry's own error proves that a schema does not exist: a proxy or a wrong URL also
 * yields 404.  Apicurio names its exception, such as ContentNotFoundException. */
static bool proves_absence(const struct krc_json *body)
{
    int64_t code = krc_json_natural_of(body, "error_code", INT32_MAX);
    const char *name = krc_json_text_of(body, "name");
    const char *suffix = name != NULL ? strstr(name, "NotFoundException") : NULL;
    return (code >= NO_SUCH_SUBJECT && code <= NO_SUCH_SCHEMA) || (suffix != NULL && suffix > name);
}

/* A page of HTML is from a proxy, such as its form for logging in. */
static bool is_expected(enum krc_registry_body expected, const char *text,
                        const struct krc_json *body)
{
    if (expected == KRC_SCHEMA_OBJECT)
        return krc_json_text_of(body, "schema") != NULL;
    if (expected == KRC_JSON_LIST)
        return krc_json_is(body, KRC_JSON_ARRAY);
    text += strspn(text, " \t\r\n");
    return *text != '\0' && *text != '<';
}

/* KRC_E_IO is retried. */
static int refuse(const struct krc_registry *r, const char *url, int status,
                  const struct krc_json *body, krc_error *error)
{
    const char *why = find_reason(r, body);
    bool may_pass = krc_status_is_retriable(status);
    const char *advice = status == 401 || status == 403
                             ? "; check basic.auth.user.info or bearer.auth.token"
                             : "; check schema.registry.url";
    return krc_fail(error, may_pass ? KRC_E_IO : KRC_E_REFUSED,
                    "cannot get a schema from %s: HTTP status %d%s%.120s%s", url, status,
                    why != NULL ? ", " : "", why != NULL ? why : "", may_pass ? "" : advice);
}

/* `target` differs from `url` after a redirect.  Only the registry itself gets the credentials. */
static int send_get(struct krc_registry *r, const char *url, const char *target,
                    struct krc_buffer *answer, struct krc_buffer *location, krc_error *error)
{
    const krc_config *config = r->owner->config;
    const char *proxy = krc_config_text(config, "schema.registry.proxy.host");
    int64_t half_ms = config->request_timeout_ms / 2 + (config->request_timeout_ms < 2);
    if (r->is_impatient)
        half_ms = krc_least(half_ms, IMPATIENT_REQUEST_MS);
    struct krc_http_request request = {
        .url = target,
        .subject = "a schema",
        .server = url,
        .proxy = *proxy != '\0' ? proxy : NULL,
        .proxy_port = config->registry_proxy_port > 0 ? config->registry_proxy_port : 0,
        .response_max = KRC_SCHEMA_TEXT_MAX,
        .location = location,
        .connect_ms = config->registry_connect_ms > 0 ? config->registry_connect_ms : half_ms,
        .response_ms = config->registry_read_ms > 0 ? config->registry_read_ms : half_ms,
        .interrupt = {stops_waiting, r},
    };
    krc_buffer_free(answer);
    if (krc_url_same_origin(url, target))
        KRC_TRY(krc_credentials_add(&r->credentials, &request, error));
    krc_error why;
    int rc = krc_https_send(request, &r->tls, answer, &why);
    if (rc != KRC_E_REFUSED)
        return krc_return(rc, &why, error);
    return krc_fail(error, rc,
                    "%.300s; check that schema.registry.ssl.ca.location has the CA of the "
                    "registry's certificate, and that the certificate names this host",
                    why.message);
}

static bool is_redirect(int status)
{
    return (status >= 300 && status <= 303) || status == 307 || status == 308;
}

/* Returns the status.  Messages do not show a redirect's URL, which may be signed. */
static int follow(struct krc_registry *r, const char *url, struct krc_buffer *answer,
                  krc_error *error)
{
    struct krc_buffer target = {0}, location = {0};
    int rc;
    for (int redirects = 0;; redirects++) {
        const char *from = redirects == 0 ? url : (const char *)target.data;
        location.len = 0;
        rc = send_get(r, url, from, answer, &location, error);
        if (!is_redirect(rc) || location.len == 0)
            break;
        if (redirects == REDIRECTS_MAX || !krc_url_may_lead_to(from, (char *)location.data)) {
            rc = krc_fail(error, KRC_E_REFUSED,
                          "cannot get a schema from %s: %s; check schema.registry.url", url,
                          redirects == REDIRECTS_MAX ? "too many redirects"
                                                     : "it redirects to a URL that is not HTTPS");
            break;
        }
        krc_buffer_swap(&target, &location);
    }
    krc_buffer_free(&target);
    krc_buffer_free(&location);
    return rc;
}

/* Apicurio's URL may name any of its APIs. */
static int base_length(const char *url, const char *path)
{
    size_t len = krc_url_length(url), apis_len = strlen(KRC_APICURIO_APIS);
    const char *apis = strstr(url, KRC_APICURIO_APIS);
    bool has_apis = apis != NULL && apis < url + len;
    return (int)(has_apis && strncmp(path, apis, apis_len) == 0 ? (size_t)(apis - url) : len);
}

static int ask(struct krc_registry *r, const struct krc_registry_query *query,
               struct krc_buffer *answer, krc_error *error)
{
    char url[8192];
    struct krc_json *body = NULL;
    if (snprintf(url, sizeof url, "%.*s%s", base_length(r->url, query->path), r->url,
                 query->path) >= (int)sizeof url)
        return krc_fail(error, KRC_E_TOO_LARGE, "the URL of a schema is too long: %s", url);
    int status = follow(r, url, answer, error);
    if (status == 401 && krc_bearer_refused(&r->credentials.bearer))
        status = follow(r, url, answer, error);
    KRC_TRY(status);
    KRC_TRY(krc_buffer_append(answer, "", 1, error));
    const char *text = (const char *)answer->data;
    int rc = krc_json_parse(&body, krc_bytes_of(text), error);
    if (rc < 0 && rc != KRC_E_CORRUPT)
        return rc;
    if (status == 200 && is_expected(query->body, text, body))
        rc = KRC_REGISTRY_HAS_IT;
    else if (status == 404 && proves_absence(body))
        rc = KRC_REGISTRY_LACKS_IT;
    else if (status == 404 && query->is_recent_api)
        rc = KRC_REGISTRY_LACKS_API;
    else
        rc = refuse(r, url, status, body, error);
    krc_json_free(body);
    return rc;
}

int krc_registry_get(struct krc_registry *r, const struct krc_registry_query *query,
                     struct krc_buffer *answer, krc_error *error)
{
    const krc_config *config = r->owner->config;
    int64_t start_ms = krc_monotonic_ms();
    struct krc_retry retry = {krc_config_backoff_ms(config),
                              krc_config_backoff_max_ms(config),
                              {stops_waiting, r},
                              .sleep = nap};
    r->note_at_ms = start_ms + FIRST_NOTE_MS;
    for (int failures = 0; !stops_waiting(r);) {
        int rc = ask(r, query, answer, error);
        int64_t now_ms = krc_monotonic_ms();
        int64_t end_ms = start_ms + (rc == 0 ? query->doubt_ms : config->api_timeout_ms);
        if (r->is_impatient)
            end_ms = krc_least(end_ms, start_ms + IMPATIENT_RETRY_MS);
        bool may_pass = rc == KRC_E_IO || rc == KRC_E_TIMEOUT;
        bool retries = (may_pass || rc == KRC_REGISTRY_LACKS_IT) && now_ms < end_ms;
        if (retries || may_pass ||
            r->is_stopped) /* a later call also begins with the next server */
            r->url = krc_urls_next(r->url) != NULL ? krc_urls_next(r->url) : r->urls;
        if (r->is_stopped)
            break;
        if (!retries)
            return rc;
        if (rc < 0 && failures++ == 0)
            note_wait(r, KRC_KIND_REMARK, error->message);
        krc_retry_pause(&retry, end_ms);
    }
    return krc_fail(error, KRC_E_INTERRUPTED, "stopped while waiting for the schema registry");
}
