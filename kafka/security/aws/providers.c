/*
 * Requests AWS credentials from their providers.  No message quotes a response that may have keys.
 */
#include "kafka/security/aws/providers.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <sys/socket.h>
#include <time.h>

#include "base/clock.h"
#include "base/http_session.h"
#include "base/iso_time.h"
#include "base/json.h"
#include "base/retry.h"
#include "base/system.h"
#include "kafka/security/aws/xml.h"
#include "kafka/security/token_command.h"

enum { AGENT_MS = 2000, SLOW_AGENT_MS = 10000, STS_MS = 10000 };
enum { TOKEN_ATTEMPTS = 4, TOKEN_PAUSE_MS = 200, PAUSE_SLICE_MS = 20 };

/* ---- Keys ------------------------------------------------------------------------------------ */

/* Copies a value without its trailing line breaks, which Kubernetes secrets often have.  Rejects a
 * line break in the middle, which would start another HTTP header. */
static bool copy_line(char *to, size_t size, const char *text)
{
    size_t len = strcspn(text, "\r\n");
    return text[len + strspn(text + len, "\r\n")] == '\0' &&
           (size_t)snprintf(to, size, "%.*s", (int)len, text) < size;
}

int krc_aws_from_texts(struct krc_aws_search *s, const struct krc_aws_texts *t, const char *origin,
                       krc_error *error)
{
    struct krc_aws_keys *k = &s->keys;
    const char *fault = NULL;
    k->expires_ms = INT64_MAX;
    if (t->id == NULL || t->secret == NULL || *t->id == '\0' || *t->secret == '\0')
        fault = "both an access key id and a secret access key are needed";
    else if (!copy_line(k->id, sizeof k->id, t->id) ||
             !copy_line(k->secret, sizeof k->secret, t->secret) ||
             !copy_line(k->token, sizeof k->token, t->token != NULL ? t->token : ""))
        fault = "a key or the session token is too long, or has several lines";
    else if (t->expiration != NULL && !krc_parse_iso_time(t->expiration, &k->expires_ms))
        fault = "the expiration is not a time such as 2030-01-01T00:00:00Z";
    return fault == NULL ? 1
                         : krc_fail(error, KRC_E_REFUSED, "invalid AWS credentials from %s: %s",
                                    origin, fault);
}

static int from_json(struct krc_aws_search *s, struct krc_bytes text, const char *token_name,
                     const char *origin, krc_error *error)
{
    struct krc_json *json;
    int rc = krc_json_parse(&json, text, error);
    if (rc == KRC_E_CORRUPT)
        return krc_fail(error, KRC_E_REFUSED, "invalid AWS credentials from %s: not JSON", origin);
    KRC_TRY(rc);
    struct krc_aws_texts texts = {
        krc_json_text_of(json, "AccessKeyId"), krc_json_text_of(json, "SecretAccessKey"),
        krc_json_text_of(json, token_name), krc_json_text_of(json, "Expiration")};
    rc = krc_aws_from_texts(s, &texts, origin, error);
    krc_json_free(json);
    return rc;
}

int krc_aws_from_process(struct krc_aws_search *s, const char *command, krc_error *error)
{
    static const char origin[] = "credential_process";
    struct krc_buffer text = {0};
    int rc = krc_command_output(origin, command, &s->interrupt, 2 * sizeof s->keys, &text, error);
    if (rc >= 0)
        rc = from_json(s, (struct krc_bytes){text.data, text.len}, "SessionToken", origin, error);
    krc_buffer_wipe(&text);
    return rc;
}

/* ---- Requests -------------------------------------------------------------------------------- */

struct aws_inquiry {
    struct krc_aws_search *search;
    const char *server; /* the server's name in error messages */
    bool is_agent;      /* the server is on loopback or link-local */
    int64_t silence_ms;
    struct krc_strbuf url, headers, form;
    struct krc_buffer token; /* a token that was read from a file */
    struct krc_http_response response;
};

void krc_aws_explain(char reason[KRC_AWS_REASON_SIZE], struct krc_bytes xml, const char *secret)
{
    char code[64], message[KRC_AWS_REASON_SIZE - sizeof code - 4], begin[12];
    krc_xml_text(xml, "Code", code, sizeof code);
    krc_xml_text(xml, "Message", message, sizeof message);
    snprintf(begin, sizeof begin, "%.11s", secret);
    size_t len = *begin != '\0' && strstr(message, begin) != NULL ? 0 : strlen(message);
    message[len - (len > 0 && message[len - 1] == '.')] = '\0';
    snprintf(reason, KRC_AWS_REASON_SIZE, "%s%s%s%s", *code ? ": " : "", code, *message ? ": " : "",
             message);
}

/* Sends the request, and returns the HTTP status. */
static int ask(struct aws_inquiry *q, const char *method, krc_error *error)
{
    void *session = NULL;
    struct krc_http_call call = {
        method,
        krc_built(&q->url),
        krc_built(&q->headers),
        .body.bytes = krc_built_bytes(&q->form),
        .authorities = krc_aws_setting(&q->search->profiles, "AWS_CA_BUNDLE", "ca_bundle"),
        .avoids_proxy = q->is_agent,
        .silence_ms = q->silence_ms,
        .interrupt = q->search->interrupt};
    q->url.has_failed |= q->headers.has_failed || q->form.has_failed;
    KRC_TRY(krc_strbuf_check(&q->url, error));
    int rc = krc_http_call(&session, &call, &q->response, error);
    krc_http_session_free(session);
    if (rc < 0)
        krc_error_in(error, "cannot get AWS credentials from %s", q->server);
    return rc;
}

static int require_success(const struct aws_inquiry *q, int status, krc_error *error)
{
    char reason[KRC_AWS_REASON_SIZE];
    if (status < 0 || status == 200)
        return status;
    krc_aws_explain(reason, krc_built_bytes(&q->response.body),
                    q->token.data != NULL ? (const char *)q->token.data : q->search->keys.token);
    bool may_pass = krc_status_is_retriable(status) || strstr(reason, "Throttling") != NULL ||
                    strstr(reason, "IDPCommunicationError") != NULL;
    return krc_fail(error, may_pass ? KRC_E_TIMEOUT : KRC_E_REFUSED,
                    "cannot get AWS credentials from %s: status %d%s", q->server, status, reason);
}

static int end_inquiry(struct aws_inquiry *q, int rc)
{
    krc_strbuf_free(&q->url);
    krc_strbuf_free(&q->headers);
    krc_strbuf_free(&q->form);
    krc_buffer_wipe(&q->token);
    krc_http_response_free(&q->response);
    return rc;
}

/* ---- STS ------------------------------------------------------------------------------------- */

static void add_field(struct krc_strbuf *form, const char *name, const char *value)
{
    if (value == NULL)
        return;
    krc_build(form, "&%s=", name);
    krc_build_url(form, value, "");
}

/* Builds the form of the AssumeRole request.  The session's name is constant, because MSK closes a
 * connection whose principal changes. */
static int write_form(struct aws_inquiry *q, const struct krc_aws_role *role, krc_error *error)
{
    if (role->token_file != NULL)
        KRC_TRY(krc_aws_read_file(role->token_file, &q->token, error));
    krc_build(&q->form, "Action=AssumeRole%s&Version=2011-06-15",
              role->token_file != NULL ? "WithWebIdentity" : "");
    add_field(&q->form, "RoleArn", role->arn);
    add_field(&q->form, "RoleSessionName", role->session != NULL ? role->session : "krc");
    add_field(&q->form, "DurationSeconds", role->seconds);
    add_field(&q->form, "ExternalId", role->external_id);
    add_field(&q->form, "WebIdentityToken", (const char *)q->token.data);
    return KRC_OK;
}

static int from_xml(struct krc_aws_search *s, struct krc_bytes xml, krc_error *error)
{
    struct krc_aws_keys k;
    char expiration[64];
    struct krc_aws_texts texts = {k.id, k.secret, k.token, expiration};
    int rc = krc_xml_text(xml, "AccessKeyId", k.id, sizeof k.id) &&
                     krc_xml_text(xml, "SecretAccessKey", k.secret, sizeof k.secret) &&
                     krc_xml_text(xml, "SessionToken", k.token, sizeof k.token) &&
                     krc_xml_text(xml, "Expiration", expiration, sizeof expiration)
                 ? krc_aws_from_texts(s, &texts, "STS", error)
                 : krc_fail(error, KRC_E_REFUSED,
                            "the response of STS has no credentials: check AWS_ENDPOINT_URL_STS");
    krc_wipe(&k, sizeof k);
    return rc;
}

static int ask_sts(struct aws_inquiry *q, const struct krc_aws_role *role, krc_error *error)
{
    static const char type[] = "content-type:application/x-www-form-urlencoded\n";
    struct krc_aws_search *s = q->search;
    struct krc_aws_endpoint e;
    const char *region = role->region != NULL ? role->region : krc_aws_region(&s->profiles);
    region = region != NULL && strcmp(region, "aws-global") != 0 ? region : "us-east-1";
    KRC_TRY(krc_aws_endpoint_of(&e, &s->profiles, "sts", region, error));
    KRC_TRY(write_form(q, role, error));
    struct krc_aws_scope scope = krc_aws_scope_of(&s->keys, region, "sts", krc_now_ms());
    struct krc_aws_request request = {"POST", e.host, *e.path ? e.path : "/",
                                      "",     type,   krc_built_bytes(&q->form)};
    krc_build(&q->url, "%s://%s%s", e.scheme, e.host, request.path);
    if (role->token_file != NULL)
        krc_build(&q->headers, "%s", type);
    else
        KRC_TRY(krc_aws_sign_headers(&scope, &request, &q->headers, error));
    KRC_TRY(require_success(q, ask(q, "POST", error), error));
    return from_xml(s, krc_built_bytes(&q->response.body), error);
}

static bool rejects_token(const struct aws_inquiry *q)
{
    char code[64];
    return krc_xml_text(krc_built_bytes(&q->response.body), "Code", code, sizeof code) &&
           strcmp(code, "InvalidIdentityToken") == 0;
}

static int pause_for_sts(const struct krc_aws_search *s, int ms, krc_error *error)
{
    for (; ms > 0 && !krc_is_interrupted(&s->interrupt); ms -= PAUSE_SLICE_MS)
        nanosleep(&(struct timespec){.tv_nsec = PAUSE_SLICE_MS * 1000000L}, NULL);
    return krc_check_interrupt(&s->interrupt, "getting AWS credentials", error);
}

/* STS also rejects a valid token if it cannot get the issuer's keys in time.  So AWS's SDKs try a few
 * times, and only then believe it. */
int krc_aws_from_role(struct krc_aws_search *s, const struct krc_aws_role *role, krc_error *error)
{
    for (int failures = 0;; failures++) {
        struct aws_inquiry q = {s, "STS", .silence_ms = STS_MS};
        int rc = ask_sts(&q, role, error);
        if (rc != KRC_E_REFUSED || !rejects_token(&q) || failures + 1 == TOKEN_ATTEMPTS)
            return end_inquiry(&q, rc);
        end_inquiry(&q, rc);
        KRC_TRY(pause_for_sts(s, TOKEN_PAUSE_MS << failures, error));
    }
}

/* ---- Containers and instances ---------------------------------------------------------------- */

bool krc_aws_is_container_url(const char *url)
{
    static const char *const agents[] = {"localhost", "[::1]", "169.254.170.2", "169.254.170.23",
                                         "[fd00:ec2::23]"};
    struct krc_aws_endpoint e;
    uint8_t address[4];
    if (krc_aws_parse_endpoint(&e, url, NULL) < 0)
        return false;
    char *port = strrchr(e.host, ':');
    if (port != NULL && strchr(port, ']') == NULL)
        *port = '\0';
    for (size_t i = 0; i < sizeof agents / sizeof *agents; i++)
        if (strcmp(e.host, agents[i]) == 0)
            return true;
    return strcmp(e.scheme, "https") == 0 ||
           (inet_pton(AF_INET, e.host, address) == 1 && address[0] == 127);
}

static void add_header(struct aws_inquiry *q, const char *name, const char *value)
{
    krc_build(&q->headers, "%s:%.*s\n", name, (int)strcspn(value, "\r\n"), value);
}

static int get_json(struct aws_inquiry *q, krc_error *error)
{
    KRC_TRY(require_success(q, ask(q, "GET", error), error));
    return from_json(q->search, krc_built_bytes(&q->response.body), "Token", q->server, error);
}

static int ask_container(struct aws_inquiry *q, krc_error *error)
{
    const char *token = krc_aws_variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
    const char *file = krc_aws_variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
    KRC_TRY(krc_strbuf_check(&q->url, error));
    if (!krc_aws_is_container_url(krc_built(&q->url)))
        return krc_fail(error, KRC_E_INVALID,
                        "invalid AWS_CONTAINER_CREDENTIALS_FULL_URI or _RELATIVE_URI: use https, a "
                        "loopback address, or that of ECS's or EKS's agent");
    if (file != NULL)
        KRC_TRY(krc_aws_read_file(file, &q->token, error));
    if (file != NULL || token != NULL)
        add_header(q, "authorization", file != NULL ? (const char *)q->token.data : token);
    return get_json(q, error);
}

int krc_aws_from_container(struct krc_aws_search *s, krc_error *error)
{
    const char *relative = krc_aws_variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    const char *full = krc_aws_variable("AWS_CONTAINER_CREDENTIALS_FULL_URI");
    struct aws_inquiry q = {s, "the container's endpoint", .is_agent = true, AGENT_MS};
    if (relative != NULL)
        krc_build(&q.url, "http://169.254.170.2%s", relative);
    else if (full != NULL)
        krc_build(&q.url, "%s", full);
    else
        return 0;
    return end_inquiry(&q, ask_container(&q, error));
}

static int64_t instance_number(const struct krc_aws_search *s, const char *variable,
                               const char *name, int64_t usual)
{
    const char *text = krc_aws_setting(&s->profiles, variable, name);
    int64_t number = text != NULL ? strtoll(text, NULL, 10) : 0;
    return number > 0 && number <= INT32_MAX / 1000 ? number : usual;
}

static int ask_instance_for(struct aws_inquiry *q, const struct krc_aws_endpoint *e,
                            const char *method, const char *path, krc_error *error)
{
    krc_strbuf_free(&q->url);
    krc_build(&q->url, "%s://%s%s/latest/%s", e->scheme, e->host, e->path, path);
    return ask(q, method, error);
}

/* Requests an IMDSv2 session token, which later requests then carry.  Returns the HTTP status. */
static int open_session(struct aws_inquiry *q, const struct krc_aws_endpoint *e, krc_error *error)
{
    int64_t attempts = instance_number(q->search, "AWS_METADATA_SERVICE_NUM_ATTEMPTS",
                                       "metadata_service_num_attempts", 1);
    int status;
    add_header(q, "x-aws-ec2-metadata-token-ttl-seconds", "60");
    do
        status = ask_instance_for(q, e, "PUT", "api/token", error);
    while (status == KRC_E_TIMEOUT && !q->response.is_late && --attempts > 0);
    krc_strbuf_free(&q->headers);
    if (status == 200)
        add_header(q, "x-aws-ec2-metadata-token", krc_built(&q->response.body));
    return status;
}

/* Gets credentials from the EC2 instance metadata service, which most machines do not have.  If the
 * service issues no session token, it supports only IMDSv1.  If it accepts the request but does not
 * respond, either it is slow, or its token cannot reach a container. */
static int ask_instance(struct aws_inquiry *q, const struct krc_aws_endpoint *e, krc_error *error)
{
    static const char roles[] = "meta-data/iam/security-credentials/";
    bool needs_session = krc_aws_is_true(krc_aws_setting(
        &q->search->profiles, "AWS_EC2_METADATA_V1_DISABLED", "ec2_metadata_v1_disabled"));
    int status = open_session(q, e, error);
    bool is_slow = q->response.is_late;
    if (status == KRC_E_TIMEOUT && !is_slow)
        return 0;
    q->silence_ms += SLOW_AGENT_MS;
    if (status == 200 || (!needs_session && (is_slow || (status >= 403 && status <= 405))))
        status = ask_instance_for(q, e, "GET", roles, error);
    if (is_slow && (needs_session || status == 401) && (status = open_session(q, e, error)) == 200)
        status = ask_instance_for(q, e, "GET", roles, error);
    if (status == 404)
        return 0; /* the instance has no role */
    KRC_TRY(require_success(q, status, error));
    const char *role = krc_built(&q->response.body);
    krc_build_bytes(&q->url, role, strcspn(role, "\r\n"));
    return get_json(q, error);
}

int krc_aws_from_instance(struct krc_aws_search *s, krc_error *error)
{
    const char *url = krc_aws_setting(&s->profiles, "AWS_EC2_METADATA_SERVICE_ENDPOINT",
                                      "ec2_metadata_service_endpoint");
    const char *mode = krc_aws_setting(&s->profiles, "AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE",
                                       "ec2_metadata_service_endpoint_mode");
    int64_t seconds = instance_number(s, "AWS_METADATA_SERVICE_TIMEOUT", "metadata_service_timeout",
                                      AGENT_MS / 1000);
    struct aws_inquiry q = {s, "the instance's metadata service", .is_agent = true, 1000 * seconds};
    struct krc_aws_endpoint e;
    if (krc_aws_is_true(krc_aws_variable("AWS_EC2_METADATA_DISABLED")))
        return 0;
    if (url == NULL)
        url = mode != NULL && strcasecmp(mode, "ipv6") == 0 ? "http://[fd00:ec2::254]"
                                                            : "http://169.254.169.254";
    KRC_TRY(krc_aws_parse_endpoint(&e, url, error));
    return end_inquiry(&q, ask_instance(&q, &e, error));
}
