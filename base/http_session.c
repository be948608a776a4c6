/*
 * Sends HTTP requests on a connection that stays open.  A session is one of libcurl's easy handles.
 */
#include "base/http_session.h"

#include <stdio.h>
#include <string.h>

#include "base/curl.h"

#ifdef KRC_WITH_CURL

enum { RESPONSE_MAX = 256 << 20, CALL_HEADERS_MAX = 24 };

struct http_transfer {
    const struct krc_http_call *call;
    struct krc_http_response *response;
    struct krc_strbuf lines;
    struct curl_slist headers[CALL_HEADERS_MAX];
    int rc; /* the result of reading the request's body */
    krc_error *error;
    char why[CURL_ERROR_SIZE];
};

static size_t receive(char *data, size_t size, size_t count, void *arg)
{
    struct krc_strbuf *to = arg;
    krc_build_bytes(to, data, size * count);
    return to->has_failed || to->buffer.len > RESPONSE_MAX ? 0 : size * count;
}

static size_t supply(char *to, size_t size, size_t count, void *arg)
{
    struct http_transfer *t = arg;
    const struct krc_http_body *body = &t->call->body;
    size_t *sent = &t->response->sent;
    size_t left = body->bytes.len - *sent, len = size * count < left ? size * count : left;
    if (len == 0)
        return 0;
    if (body->read == NULL)
        memcpy(to, body->bytes.data + *sent, len);
    else if ((t->rc = body->read(body->arg, *sent, (uint8_t *)to, len, t->error)) >= 0)
        len = (size_t)t->rc;
    *sent += len;
    return t->rc < 0 ? CURL_READFUNC_ABORT : len;
}

/*
 * Rewinds the body, because libcurl sends a request again if the server has closed an idle
 * connection.
 */
static int rewind_body(void *arg, curl_off_t offset, int origin)
{
    ((struct http_transfer *)arg)->response->sent = 0;
    return offset == 0 && origin == SEEK_SET ? CURL_SEEKFUNC_OK : CURL_SEEKFUNC_CANTSEEK;
}

/* Sets the headers, and suppresses "Expect: 100-continue", which would cost a round trip. */
static bool set_headers(CURL *curl, struct http_transfer *t)
{
    struct curl_slist *first = NULL;
    char *line, *rest;
    krc_build(&t->lines, "Expect:\nUser-Agent:krc\n%s", t->call->headers);
    rest = (char *)t->lines.buffer.data;
    for (int i = 0; i < CALL_HEADERS_MAX && (line = strsep(&rest, "\n")) != NULL && *line; i++) {
        t->headers[i] = (struct curl_slist){line, first};
        first = &t->headers[i];
    }
    return !t->lines.has_failed && KRC_CURL_SET(HTTPHEADER, first);
}

static bool set_method(CURL *curl, struct http_transfer *t)
{
    const char *method = t->call->method;
    if (strcmp(method, "PUT") != 0 && strcmp(method, "POST") != 0)
        return strcmp(method, "HEAD") == 0 ? KRC_CURL_SET(NOBODY, 1L)
                                           : KRC_CURL_SET(CUSTOMREQUEST, method);
    return KRC_CURL_SET(UPLOAD, 1L) && KRC_CURL_SET(CUSTOMREQUEST, method) &&
           KRC_CURL_SET(INFILESIZE_LARGE, (curl_off_t)t->call->body.bytes.len) &&
           KRC_CURL_SET(READFUNCTION, supply) && KRC_CURL_SET(READDATA, t) &&
           KRC_CURL_SET(SEEKFUNCTION, rewind_body) && KRC_CURL_SET(SEEKDATA, t);
}

static bool set_up(CURL *curl, struct http_transfer *t)
{
    const struct krc_http_call *call = t->call;
    long seconds = (long)((call->silence_ms + 999) / 1000);
    return KRC_CURL_SET(HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1) && set_method(curl, t) &&
           set_headers(curl, t) && (!call->avoids_proxy || KRC_CURL_SET(PROXY, "")) &&
           (call->authorities == NULL || krc_curl_trust_only(curl, call->authorities)) &&
           KRC_CURL_SET(CONNECTTIMEOUT_MS, (long)call->silence_ms) &&
           KRC_CURL_SET(LOW_SPEED_LIMIT, 1L) && KRC_CURL_SET(LOW_SPEED_TIME, seconds) &&
           KRC_CURL_SET(WRITEFUNCTION, receive) && KRC_CURL_SET(WRITEDATA, &t->response->body) &&
           KRC_CURL_SET(HEADERFUNCTION, receive) && KRC_CURL_SET(HEADERDATA, &t->response->headers);
}

static int code_of(CURLcode code)
{
    switch (code) {
    case CURLE_ABORTED_BY_CALLBACK:
        return KRC_E_INTERRUPTED;
    case CURLE_URL_MALFORMAT:
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_SSL_CACERT_BADFILE:
        return KRC_E_INVALID;
    case CURLE_WRITE_ERROR:
    case CURLE_OUT_OF_MEMORY:
        return KRC_E_NOMEM;
    default:
        return KRC_E_TIMEOUT;
    }
}

static int64_t date_of(const struct krc_http_response *response)
{
    char text[40] = "";
    const char *line = strcasestr(krc_built(&response->headers), "\ndate:");
    if (line == NULL || sscanf(line + strlen("\ndate:"), "%39[^\r\n]", text) != 1)
        return 0;
    int64_t seconds = krc_curl()->parse_date(text, NULL);
    return seconds > 0 && seconds < INT64_C(1) << 36 ? seconds * 1000 : 0;
}

static int perform(CURL *curl, struct http_transfer *t, krc_error *error)
{
    long status = 0, sent = 0;
    if (!set_up(curl, t))
        return krc_fail(error, KRC_E_NOMEM, "out of memory for libcurl");
    CURLcode code = krc_curl_perform(curl, t->call->url, &t->call->interrupt, t->why);
    KRC_TRY(t->rc);
    krc_curl()->get(curl, CURLINFO_REQUEST_SIZE, &sent);
    t->response->is_late = code == CURLE_OPERATION_TIMEDOUT && sent > 0;
    if (code == CURLE_PEER_FAILED_VERIFICATION)
        return krc_fail(error, KRC_E_REFUSED, "%s; name the server's CA in AWS_CA_BUNDLE", t->why);
    if (code != CURLE_OK)
        return krc_fail(error, code_of(code), "%s", t->why);
    krc_curl()->get(curl, CURLINFO_RESPONSE_CODE, &status);
    t->response->date_ms = date_of(t->response);
    return (int)status;
}

int krc_http_call(void **session, const struct krc_http_call *call,
                  struct krc_http_response *response, krc_error *error)
{
    struct http_transfer t = {call, response, .error = error};
    struct krc_buffer room = {0};
    if (call->expected_bytes > 0)
        krc_buffer_swap(&room, &response->body.buffer);
    krc_http_response_free(response);
    response->sent = 0;
    if (call->expected_bytes > 0) {
        response->body.buffer = (struct krc_buffer){room.data, .capacity = room.capacity};
        size_t size = call->expected_bytes + 1;
        KRC_TRY(krc_buffer_reserve_within(&response->body.buffer, size, size, error));
        response->body.buffer.data[0] = '\0';
    }
    KRC_TRY(krc_curl_load(error));
    if (*session == NULL && (*session = krc_curl()->init()) == NULL)
        return krc_fail(error, KRC_E_NOMEM, "out of memory for libcurl");
    int rc = perform(*session, &t, error);
    krc_curl()->reset(*session);
    krc_strbuf_free(&t.lines);
    return rc;
}

void krc_http_session_free(void *session)
{
    if (session != NULL)
        krc_curl_free(session);
}

#else

int krc_http_call(void **session, const struct krc_http_call *call,
                  struct krc_http_response *response, krc_error *error)
{
    (void)session, (void)call, (void)response;
    return krc_curl_load(error);
}

void krc_http_session_free(void *session)
{
    (void)session;
}

#endif
