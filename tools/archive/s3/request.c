/*
 * Signs, sends and retries requests to S3.
 *
 * A failure is final; or it may pass, and the request is repeated after a random, growing pause; or
 * it shows that krc has a wrong clock, region or token, which is corrected a few times.
 */
#include "archive/s3/request.h"

#include <stdio.h>

#include "base/base64.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/metrics/stats.h"
#include "base/retry.h"
#include "base/system.h"
#include "kafka/security/aws/xml.h"
#include "util/cleanup.h"
#include "util/retry_pause.h"

enum {
    CORRECTIONS_MAX = 4,
    SKEW_MAX_MS = 4 * 60 * 1000,
    PAUSE_MAX_MS = 5000,
    BROKEN_AFTER_MS = 10000,
    LAST_ATTEMPTS = 2,
    REPORT_AFTER_MS = 1000,
    REPORTS_APART_MS = 30000,
};

int krc_s3_request_end(struct krc_s3_request *r, int rc)
{
    krc_strbuf_free(&r->query);
    krc_strbuf_free(&r->headers);
    krc_http_response_free(&r->response);
    return rc;
}

void krc_s3_add_parameter(struct krc_s3_request *r, const char *name, const char *value)
{
    krc_build(&r->query, "%s%s=", r->query.buffer.len > 0 ? "&" : "", name);
    krc_build_url(&r->query, value, "");
}

bool krc_s3_header(const struct krc_s3_request *r, const char *name, char *value, size_t size)
{
    char begin[64];
    int len = snprintf(begin, sizeof begin, "\n%s:", name);
    const char *at = strcasestr(krc_built(&r->response.headers), begin);
    if (at == NULL)
        return false;
    at += (size_t)len + strspn(at + len, " \t");
    return (size_t)snprintf(value, size, "%.*s", (int)strcspn(at, "\r\n"), at) < size;
}

struct krc_s3_checksum krc_s3_checksum(uint32_t crc)
{
    struct krc_s3_checksum checksum = {""};
    const uint8_t bytes[] = {crc >> 24, crc >> 16 & 0xff, crc >> 8 & 0xff, crc & 0xff};
    krc_base64_encode((uint8_t *)checksum.text, (struct krc_bytes){bytes, sizeof bytes});
    return checksum;
}

/* ---- One attempt ----------------------------------------------------------------------------- */

struct s3_attempt {
    struct krc_s3 *s3;
    struct krc_s3_request *request;
    void *session;
    struct krc_aws_keys keys;
    struct krc_credential about_keys;
    uint64_t refused_keys;
    char region[KRC_AWS_REGION_SIZE];
    int64_t skew_ms;
    int corrections;
    size_t furthest;      /* the most bytes that one attempt has sent and received */
    bool is_server_error; /* the last status was 5xx, but not 503 */
};

static int check_given_up(struct krc_s3 *s3, krc_error *error)
{
    pthread_mutex_lock(&s3->mutex);
    int rc = krc_monotonic_ms() < s3->give_up_ms ? KRC_OK : s3->why.code;
    if (rc < 0 && error != NULL)
        *error = s3->why;
    pthread_mutex_unlock(&s3->mutex);
    return rc;
}

static bool has_given_up(void *s3)
{
    return check_given_up(s3, NULL) < 0;
}

/* Called often during a transfer.  A retry makes progress only once it gets further than before. */
static bool watch_transfer(void *arg)
{
    struct s3_attempt *a = arg;
    const struct krc_http_response *response = &a->request->response;
    size_t transferred = response->sent + response->body.buffer.len;
    if (transferred > a->furthest) {
        a->furthest = transferred;
        krc_s3_note_progress(a->s3, response->sent);
    }
    return has_given_up(a->s3);
}

static void report(struct krc_s3 *s3, const char *what, const krc_error *why)
{
    pthread_mutex_lock(&s3->mutex);
    if (krc_monotonic_ms() >= s3->quiet_until_ms) {
        snprintf(s3->note, sizeof s3->note, "%s: %.400s", what, why->message);
        s3->quiet_until_ms = krc_monotonic_ms() + REPORTS_APART_MS;
    }
    pthread_mutex_unlock(&s3->mutex);
}

static int sign(const struct s3_attempt *a, struct krc_strbuf *url, struct krc_strbuf *headers,
                krc_error *error)
{
    const struct krc_s3_request *r = a->request;
    struct krc_aws_endpoint e;
    KRC_TRY(krc_s3_address(a->s3, a->region, &e, error));
    krc_build(url, "%s://%s", e.scheme, e.host);
    size_t path_at = url->buffer.len;
    krc_build(url, "%s%s", e.path, r->name != NULL || *e.path == '\0' ? "/" : "");
    if (r->name != NULL) {
        krc_build_url(url, a->s3->prefix, "/");
        krc_build_url(url, r->name, "/");
    }
    url->has_failed |= r->query.has_failed || r->headers.has_failed;
    KRC_TRY(krc_strbuf_check(url, error));
    struct krc_aws_scope scope =
        krc_aws_scope_of(&a->keys, a->region, "s3", krc_now_ms() + a->skew_ms);
    struct krc_aws_request parts = {.method = r->method,
                                    .host = e.host,
                                    .path = krc_built(url) + path_at,
                                    .query = krc_built(&r->query),
                                    .headers = krc_built(&r->headers),
                                    .body = r->body.bytes};
    KRC_TRY(krc_aws_sign_headers(&scope, &parts, headers, error));
    if (*parts.query != '\0')
        krc_build(url, "?%s", parts.query);
    return krc_strbuf_check(url, error);
}

/* Returns the status. */
static int call(struct s3_attempt *a, krc_error *error)
{
    struct krc_s3 *s3 = a->s3;
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf url = {0};
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf headers = {0};
    struct krc_http_call call = {a->request->method,
                                 .body = a->request->body,
                                 .expected_bytes = a->request->expected_bytes,
                                 .authorities =
                                     krc_aws_setting(&s3->profiles, "AWS_CA_BUNDLE", "ca_bundle"),
                                 .silence_ms = s3->config->request_timeout_ms,
                                 .interrupt = {has_given_up, s3}};
    pthread_mutex_lock(&s3->mutex);
    memcpy(a->region, s3->region, sizeof a->region);
    a->skew_ms = s3->skew_ms;
    pthread_mutex_unlock(&s3->mutex);
    int rc = krc_aws_credentials_get(&s3->credentials, a->refused_keys, &call.interrupt, &a->keys,
                                     &a->about_keys, error);
    if (rc == KRC_NOT_RENEWED)
        report(s3, "cannot renew the credentials", error);
    KRC_TRY(rc);
    KRC_TRY(sign(a, &url, &headers, error));
    call.interrupt = (struct krc_interrupt){watch_transfer, a};
    call.url = krc_built(&url);
    call.headers = krc_built(&headers);
    return krc_http_call(&a->session, &call, &a->request->response, error);
}

/* ---- What a response means ------------------------------------------------------------------- */

static bool has_code(const struct krc_s3_request *r, const char *codes)
{
    char word[sizeof r->code + 2];
    snprintf(word, sizeof word, " %s ", r->code);
    return strstr(codes, word) != NULL;
}

/* A 200 comes here if its body is an error, or is incomplete.  409: conditional writes have met. */
static bool may_pass(const struct krc_s3_request *r, int status)
{
    if (status == 200)
        return !has_code(r, " NoSuchUpload InvalidPart PreconditionFailed AccessDenied "
                            "ConditionalRequestConflict ");
    return (krc_status_is_retriable(status) && status != 501) ||
           (status == 409 && !r->ends_at_conflict) ||
           has_code(r, " RequestTimeout SlowDown IncompleteBody BadDigest KMS.ThrottlingException "
                       "XAmzContentChecksumMismatch XAmzContentSHA256Mismatch ");
}

static bool corrects(struct s3_attempt *a, int status)
{
    const struct krc_s3_request *r = a->request;
    char region[KRC_AWS_REGION_SIZE];
    int64_t skew_ms = r->response.date_ms > 0 ? r->response.date_ms - krc_now_ms() : a->skew_ms;
    if (status > 403 || ++a->corrections > CORRECTIONS_MAX)
        return false;
    bool is_skewed =
        llabs(skew_ms - a->skew_ms) > SKEW_MAX_MS || has_code(r, " RequestTimeTooSkewed ");
    bool is_elsewhere =
        (krc_s3_header(r, "x-amz-bucket-region", region, sizeof region) ||
         krc_xml_text(krc_built_bytes(&r->response.body), "Region", region, sizeof region)) &&
        krc_aws_check_region(region, NULL) == KRC_OK && strcmp(region, a->region) != 0;
    bool has_expired =
        has_code(r, " ExpiredToken TokenRefreshRequired ") ||
        (a->about_keys.is_reused &&
         (*r->code == '\0' || has_code(r, " InvalidAccessKeyId InvalidToken InvalidTokenId ")));
    pthread_mutex_lock(&a->s3->mutex);
    if (is_skewed)
        a->s3->skew_ms = skew_ms;
    if (is_elsewhere)
        stpcpy(a->s3->region, region);
    pthread_mutex_unlock(&a->s3->mutex);
    if (has_expired)
        a->refused_keys = a->about_keys.id;
    return is_skewed || is_elsewhere || has_expired;
}

static const char *advice_for(const struct krc_s3_request *r)
{
    static const char *const rows[][2] = {
        {" NoSuchBucket InvalidBucketName ",
         "create the bucket, or check its name and AWS_ENDPOINT_URL"},
        {" InvalidAccessKeyId ", "check AWS_ACCESS_KEY_ID or the profile, and AWS_ENDPOINT_URL"},
        {" SignatureDoesNotMatch ", "check AWS_SECRET_ACCESS_KEY or the profile"},
        {" ExpiredToken InvalidToken InvalidTokenId TokenRefreshRequired ",
         "get new credentials, best from a role or from credential_process, which krc renews"},
        {" NoSuchUpload ",
         "the server has dropped the upload before it was committed, so run the replay again"},
        {" NoSuchKey ", "restore the object, or check that AWS_ENDPOINT_URL names no bucket"},
        {" InvalidObjectState ", "restore the object from its storage class"},
        {" RequestTimeTooSkewed ", "set this machine's clock"},
        {" NotImplemented ", "krc needs a server with conditional writes and CRC-32 checksums, and "
                             "with encryption if s3.sse is set"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        if (has_code(r, rows[i][0]))
            return rows[i][1];
    return "check AWS_ENDPOINT_URL, AWS_REGION and the properties s3.*";
}

/* KRC_E_TIMEOUT: try again. */
static int judge(struct s3_attempt *a, int status, krc_error *error)
{
    struct krc_s3_request *r = a->request;
    struct krc_bytes body = krc_built_bytes(&r->response.body);
    char reason[KRC_AWS_REASON_SIZE], server[32];
    if (krc_s3_header(r, "server", server, sizeof server) && krc_has_prefix(server, "MinIO"))
        a->s3->is_minio = true;
    bool is_read = strcmp(r->method, "GET") == 0 && r->result == NULL;
    bool is_whole = r->result != NULL
                        ? strstr((const char *)body.data, r->result) != NULL
                        : is_read || strstr((const char *)body.data, "<Error>") == NULL;
    if (status / 100 == 2 && is_whole)
        return r->status = status;
    krc_xml_text(body, "Code", r->code, sizeof r->code);
    krc_aws_explain(reason, body, a->keys.token);
    if (may_pass(r, status) || corrects(a, status))
        return krc_fail(error, KRC_E_TIMEOUT, "status %d%s", status,
                        status == 200 && *reason == '\0' ? ", but not a response of S3" : reason);
    r->status = status;
    /* The first request is a listing.  A policy denies it also if there is no such bucket. */
    if (has_code(r, " AccessDenied "))
        return krc_fail(error, KRC_E_REFUSED, "status %d%s; allow %s%s", status, reason, r->right,
                        r->name == NULL ? ", or check the spelling of the bucket and the prefix"
                                        : "");
    bool is_of_object = has_code(r, " InvalidObjectState ");
    return krc_fail(error, is_of_object ? KRC_E_IO : KRC_E_REFUSED, "status %d%s; %s", status,
                    reason, advice_for(r));
}

/* ---- All attempts ---------------------------------------------------------------------------- */

static int attempt(struct s3_attempt *a, krc_error *error)
{
    struct krc_s3_request *r = a->request;
    r->status = 0;
    r->code[0] = '\0';
    KRC_TRY(check_given_up(a->s3, error));
    int rc = call(a, error);
    if (rc / 100 == 2 && a->is_server_error)
        a->s3->has_broken_names = false;
    a->is_server_error =
        rc >= 500 && rc != 503; /* a server that throttles says nothing about a name */
    if (rc < 0)
        KRC_TRY(check_given_up(a->s3, error));
    else
        rc = judge(a, rc, error);
    if (rc >= 0 || r->status == 404 || r->status == 412) /* these two are results */
        krc_s3_note_progress(a->s3, 0);
    else
        krc_stats_add(a->s3->config->stats, KRC_STAT_BUCKET_FAILURES, 1);
    if (rc < 0)
        krc_error_in(error, "cannot %s s3://%s/%s%s", r->doing, a->s3->bucket, a->s3->prefix,
                     r->name != NULL ? r->name : "");
    return rc < 0 ? rc : KRC_OK;
}

/* The requests in the queue would each wait as long. */
static int time_out(struct krc_s3 *s3, krc_error *error)
{
    krc_error last = *error;
    (void)krc_fail(
        error, KRC_E_TIMEOUT,
        "%.800s; gave up after default.api.timeout.ms (--timeout-ms): check the server and "
        "AWS_ENDPOINT_URL, and run the command again; nothing is lost",
        last.message);
    krc_s3_give_up(s3, 0, error);
    return KRC_E_TIMEOUT;
}

static bool serves_other_names(struct s3_attempt *a)
{
    struct krc_s3_request *failing = a->request, probe = {"HEAD", .name = "_krc/probe"};
    krc_error ignored;
    a->request = &probe;
    int status = krc_s3_request_end(&probe, call(a, &ignored));
    a->request = failing;
    return status == 404 || status == 200;
}

/* A request for a broken name keeps a thread and a buffer from the others.  Only the first such name
 * gets time to recover, or their waits would add up. */
static bool suspects_name(const struct s3_attempt *a, int64_t failed_ms)
{
    int64_t patience_ms = krc_least(a->s3->config->request_timeout_ms, BROKEN_AFTER_MS);
    return a->s3->storage.patience == KRC_WAITS_FOR_SERVER && !a->request->is_for_all_names &&
           a->is_server_error &&
           (a->s3->has_broken_names || krc_monotonic_ms() - failed_ms >= patience_ms);
}

/* The last attempts come after the probe, because the whole server may just have recovered. */
static int test_name(struct s3_attempt *a, krc_error *error)
{
    int rc = KRC_E_TIMEOUT;
    if (!serves_other_names(a)) {
        a->s3->has_broken_names = false;
        return rc;
    }
    for (int i = 0; i < LAST_ATTEMPTS; i++)
        if ((rc = attempt(a, error)) != KRC_E_TIMEOUT || !a->is_server_error)
            return rc;
    a->s3->has_broken_names = true;
    return error->code = KRC_E_IO;
}

static int persist(struct s3_attempt *a, krc_error *error)
{
    int64_t begun_ms = krc_monotonic_ms();
    struct krc_retry retry = {krc_least(a->s3->config->retry_backoff_ms, PAUSE_MAX_MS),
                              PAUSE_MAX_MS,
                              {has_given_up, a->s3},
                              .sleep = krc_pool_sleep};
    int rc = attempt(a, error);
    int64_t failed_ms = krc_monotonic_ms();
    while (rc == KRC_E_TIMEOUT && !a->request->is_optional && !has_given_up(a->s3)) {
        int64_t left_ms = a->s3->config->api_timeout_ms - (krc_monotonic_ms() - failed_ms);
        if (left_ms <= 0 && a->s3->storage.patience == KRC_WAITS_FOR_TIMEOUT)
            return time_out(a->s3, error);
        if (suspects_name(a, failed_ms) && (rc = test_name(a, error)) != KRC_E_TIMEOUT)
            return rc;
        if (krc_monotonic_ms() - begun_ms >= REPORT_AFTER_MS)
            report(a->s3, "waiting for the bucket", error);
        krc_retry_pause(&retry, left_ms > 0 ? krc_monotonic_ms() + left_ms : INT64_MAX);
        rc = attempt(a, error);
    }
    return rc;
}

static int send_in_session(void *arg, krc_error *error)
{
    struct s3_attempt *a = arg;
    struct krc_s3 *s3 = a->s3;
    pthread_mutex_lock(&s3->mutex);
    if (s3->active_requests++ == 0)
        s3->progress_ms = krc_monotonic_ms();
    if (s3->session_count > 0)
        a->session = s3->sessions[--s3->session_count];
    pthread_mutex_unlock(&s3->mutex);
    int rc = persist(a, error);
    krc_wipe(&a->keys, sizeof a->keys);
    pthread_mutex_lock(&s3->mutex);
    s3->active_requests--;
    s3->sessions[s3->session_count++] = a->session; /* there is one for each thread at most */
    pthread_mutex_unlock(&s3->mutex);
    return rc;
}

int krc_s3_send(struct krc_s3 *s3, struct krc_s3_request *request, krc_error *error)
{
    struct s3_attempt a = {s3, .request = request};
    return krc_pool_run(s3->storage.pool, send_in_session, &a, error);
}
