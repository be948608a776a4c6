/*
 * Serves S3's requests from files, without a socket.  Uploads have one part, and listings one page.
 */
#include <stdio.h>
#include <unistd.h>

#include "base/http_session.h"
#include "tests/lives/files.h"
#include "tests/lives/scheduler.h"

#define ENDPOINT "http://127.0.0.1:1"
#define TAG_HEADER "x-amz-meta-krc-upload:"

struct text {
    char chars[PATH_BYTES];
};

static struct upload {
    enum { OPEN, COMPLETED, GONE } state;
    struct text key, tag;
    struct krc_strbuf content;
} uploads[2000];
static int upload_count;

void bucket_open(void)
{
    setenv("AWS_ENDPOINT_URL", ENDPOINT, 1);
    setenv("AWS_EC2_METADATA_DISABLED", "true", 1);
    setenv("AWS_ACCESS_KEY_ID", "id", 1);
    setenv("AWS_SECRET_ACCESS_KEY", "secret", 1);
}

/* ---- Parts of a request ---- */

/* What follows `name` in a URL or in headers, without percent signs; "": nothing. */
static struct text value_after(const char *name, const char *source)
{
    struct text value = {""};
    const char *at = strstr(source, name);
    at = at != NULL ? at + strlen(name) : "";
    for (char *to = value.chars; strchr("?&\n", *at) == NULL; at += *at == '%' ? 3 : 1)
        *to++ = (char)(*at == '%' ? strtol((char[]){at[1], at[2], '\0'}, NULL, 16) : *at);
    return value;
}

static void read_body(const struct krc_http_body *body, struct krc_strbuf *content)
{
    uint8_t block[4096];
    if (body->read == NULL)
        krc_build_bytes(content, body->bytes.data, body->bytes.len);
    for (size_t at; (at = content->buffer.len) < body->bytes.len;) {
        size_t len = body->bytes.len - at < sizeof block ? body->bytes.len - at : sizeof block;
        krc_build_bytes(content, block, (size_t)body->read(body->arg, at, block, len, NULL));
    }
}

static bool is_method(const struct krc_http_call *call, const char *method)
{
    return strcmp(call->method, method) == 0;
}

static int refuse(struct krc_http_response *out, int status, const char *code)
{
    krc_build(&out->body, "<Error><Code>%s</Code></Error>", code);
    return status;
}

/* ---- Listings ---- */

static int list_uploads(const char *prefix, struct krc_http_response *out)
{
    for (int i = 0; i < upload_count; i++)
        if (uploads[i].state == OPEN && strncmp(uploads[i].key.chars, prefix, strlen(prefix)) == 0)
            krc_build(&out->body, "<Upload><Key>%s</Key><UploadId>%d</UploadId></Upload>",
                      uploads[i].key.chars, i);
    krc_build(&out->body, "</ListMultipartUploadsResult>");
    return 200;
}

static int list_objects(const char *url, const char *prefix, struct krc_http_response *out)
{
    char pattern[PATH_BYTES + 1];
    struct text after = value_after("start-after=", url), limit = value_after("max-keys=", url);
    long left = *limit.chars != '\0' ? strtol(limit.chars, NULL, 10) : INT32_MAX;
    snprintf(pattern, sizeof pattern, "%s*", prefix);
    struct files files = find_files(pattern);
    for (size_t i = 0; i < files.count && left > 0; i++) {
        char *key = files.list[i].path;
        char *slash = strstr(url, "delimiter=") ? strchr(key + strlen(prefix), '/') : NULL;
        if (strcmp(key, after.chars) <= 0)
            continue;
        if (slash == NULL) {
            krc_build(&out->body, "<Contents><Key>%s</Key><Size>%lld</Size></Contents>", key,
                      (long long)files.list[i].bytes);
        } else {
            *slash = '\0';
            krc_build(&out->body, "<CommonPrefixes><Prefix>%s/</Prefix></CommonPrefixes>", key);
            snprintf(after.chars, sizeof after.chars, "%.190s/\x7f", key);
        }
        left--;
    }
    free(files.list);
    krc_build(&out->body, "</ListBucketResult>");
    return 200;
}

/* ---- Objects and uploads ---- */

static struct upload *upload_of_object(const char *key)
{
    for (int i = 0; i < upload_count; i++)
        if (uploads[i].state == COMPLETED && strcmp(uploads[i].key.chars, key) == 0)
            return &uploads[i];
    return NULL;
}

static int store_object(const struct krc_http_call *call, const char *key,
                        const struct krc_strbuf *content, struct krc_http_response *out)
{
    struct upload *replaced = upload_of_object(key);
    if (strstr(call->headers, "if-none-match:*") != NULL && access(key, F_OK) == 0)
        return refuse(out, 412, "PreconditionFailed");
    if (replaced != NULL)
        replaced->state = GONE;
    write_file(key, krc_built_bytes(content));
    return 200;
}

static int put_object(const struct krc_http_call *call, const char *key,
                      struct krc_http_response *out)
{
    struct krc_strbuf content = {0};
    read_body(&call->body, &content);
    int status = store_object(call, key, &content, out);
    krc_strbuf_free(&content);
    return status;
}

/* HTTP lets a server ignore the range. */
static int get_object(const char *key, struct krc_http_response *out)
{
    const struct upload *upload = upload_of_object(key);
    if (!read_file(key, &out->body))
        return refuse(out, 404, "NoSuchKey");
    krc_build(&out->headers, "\ncontent-length: %zu", out->body.buffer.len);
    if (upload != NULL)
        krc_build(&out->headers, "\n" TAG_HEADER " %s", upload->tag.chars);
    return 200;
}

static int begin_upload(const struct krc_http_call *call, struct text key,
                        struct krc_http_response *out)
{
    if (upload_count == COUNT(uploads))
        violated("too many uploads: %d", upload_count);
    uploads[upload_count] =
        (struct upload){OPEN, key, .tag = value_after(TAG_HEADER, call->headers)};
    krc_build(&out->body, "<UploadId>%d</UploadId>", upload_count++);
    return 200;
}

static int continue_upload(const struct krc_http_call *call, const char *key, long id,
                           struct krc_http_response *out)
{
    struct upload *upload = &uploads[id];
    int status = 200;
    if (upload->state != OPEN || strcmp(upload->key.chars, key) != 0)
        return refuse(out, 404, "NoSuchUpload");
    if (is_method(call, "DELETE")) {
        upload->state = GONE;
    } else if (is_method(call, "PUT")) {
        read_body(&call->body, &upload->content);
        krc_build(&out->headers, "\netag: 1");
    } else if ((status = store_object(call, key, &upload->content, out)) == 200) {
        upload->state = COMPLETED;
        krc_build(&out->body, "</CompleteMultipartUploadResult>");
    }
    return status;
}

static int serve(const struct krc_http_call *call, struct krc_http_response *out)
{
    struct text key = value_after(ENDPOINT "/lake/", call->url);
    struct text prefix = value_after("prefix=", call->url);
    struct text upload = value_after("uploadId=", call->url);
    if (*key.chars == '\0')
        return strstr(call->url, "uploads=") != NULL ? list_uploads(prefix.chars, out)
                                                     : list_objects(call->url, prefix.chars, out);
    if (life.unwritable != NULL && strstr(key.chars, life.unwritable) != NULL &&
        (is_method(call, "PUT") || is_method(call, "POST")))
        return refuse(out, 403, "AccessDenied");
    if (*upload.chars != '\0')
        return continue_upload(call, key.chars, strtol(upload.chars, NULL, 10), out);
    if (is_method(call, "POST"))
        return begin_upload(call, key, out);
    if (is_method(call, "PUT"))
        return put_object(call, key.chars, out);
    if (!is_method(call, "DELETE"))
        return get_object(key.chars, out);
    unlink(key.chars);
    return 204;
}

/* ---- base/http_session.h ---- */

int krc_http_call(void **session, const struct krc_http_call *call,
                  struct krc_http_response *response, krc_error *error)
{
    (void)session, (void)error;
    krc_http_response_free(response);
    thread_before_effect();
    int status = serve(call, response);
    thread_sleep(any(10));
    return status;
}

void krc_http_session_free(void *session)
{
    (void)session;
}
