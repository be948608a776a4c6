/*
 * Signs requests with AWS's Signature Version 4.  The canonical request is these lines: method,
 * path, query, sorted headers, an empty line, the headers' names, and the hash of the body.  Its
 * hash is signed with a key derived from the scope.
 */
#include "kafka/security/aws/signature.h"

#include <stdio.h>

#include "base/bytes.h"
#include "base/calendar.h"
#include "base/system.h"
#include "kafka/security/digest.h"

enum { SHA256_BYTES = 32, SIGNED_HEADERS_MAX = 16 };

struct krc_aws_scope krc_aws_scope_of(const struct krc_aws_keys *keys, const char *region,
                                      const char *service, int64_t now_ms)
{
    struct krc_aws_scope scope = {.keys = keys};
    struct krc_date date = krc_date_of((int)(now_ms / 86400000));
    int second = (int)(now_ms / 1000 % 86400);
    snprintf(scope.time, sizeof scope.time, "%dT%06dZ",
             date.year * 10000 + date.month * 100 + date.day,
             second / 3600 * 10000 + second / 60 % 60 * 100 + second % 60);
    snprintf(scope.text, sizeof scope.text, "%.8s/%s/%s/aws4_request", scope.time, region, service);
    return scope;
}

static void put_hex(char text[KRC_AWS_HASH_SIZE], const uint8_t *digest)
{
    static const char digits[] = "0123456789abcdef";
    for (size_t i = 0; i < SHA256_BYTES; i++) {
        *text++ = digits[digest[i] >> 4];
        *text++ = digits[digest[i] & 15];
    }
    *text = '\0';
}

static int hash(struct krc_bytes data, char text[KRC_AWS_HASH_SIZE], krc_error *error)
{
    uint8_t digest[SHA256_BYTES];
    KRC_TRY(krc_digest(KRC_SHA256, data, digest, error));
    put_hex(text, digest);
    return KRC_OK;
}

/* Computes the signature as a chain of HMACs over each part of the scope and then the message.
 * Each result is the key of the next HMAC. */
static int sign(const struct krc_aws_scope *scope, const struct krc_strbuf *canonical,
                char signature[KRC_AWS_HASH_SIZE], krc_error *error)
{
    char message[256], parts[sizeof scope->text], key[sizeof scope->keys->secret + 4];
    char *rest = memcpy(parts, scope->text, sizeof parts);
    uint8_t digest[SHA256_BYTES] = {0};
    KRC_TRY(krc_strbuf_check(canonical, error));
    KRC_TRY(hash(krc_built_bytes(canonical), signature, error));
    snprintf(message, sizeof message, KRC_AWS_ALGORITHM "\n%s\n%s\n%.64s", scope->time, scope->text,
             signature);
    size_t len = (size_t)snprintf(key, sizeof key, "AWS4%s", scope->keys->secret);
    int rc = KRC_OK;
    for (const char *part = NULL; rc >= 0 && part != message; len = sizeof digest) {
        part = rest != NULL ? strsep(&rest, "/") : message;
        rc = krc_hmac(KRC_SHA256, (struct krc_bytes){(uint8_t *)key, len}, krc_bytes_of(part),
                      digest, error);
        memcpy(key, digest, sizeof digest);
    }
    put_hex(signature, digest);
    krc_wipe(key, sizeof key);
    return rc;
}

int krc_aws_sign_query(const struct krc_aws_scope *scope, const char *host, const char *query,
                       char signature[KRC_AWS_HASH_SIZE], krc_error *error)
{
    struct krc_strbuf canonical = {0};
    char empty[KRC_AWS_HASH_SIZE];
    KRC_TRY(hash(krc_bytes_of(""), empty, error));
    krc_build(&canonical, "GET\n/\n%s\nhost:%s\n\nhost\n%s", query, host, empty);
    int rc = sign(scope, &canonical, signature, error);
    krc_strbuf_free(&canonical);
    return rc;
}

static int compare_names(const void *left, const void *right)
{
    const char *a = *(const char *const *)left, *b = *(const char *const *)right;
    int a_len = (int)strcspn(a, ":"), b_len = (int)strcspn(b, ":");
    int order = memcmp(a, b, (size_t)krc_least(a_len, b_len));
    return order != 0 ? order : a_len - b_len;
}

static void sort_headers(const char *headers, struct krc_strbuf *sorted, struct krc_strbuf *names)
{
    const char *lines[SIGNED_HEADERS_MAX];
    size_t count = 0;
    for (; *headers != '\0' && count < SIGNED_HEADERS_MAX; headers += strcspn(headers, "\n") + 1)
        lines[count++] = headers;
    qsort(lines, count, sizeof *lines, compare_names);
    for (size_t i = 0; i < count; i++) {
        krc_build_bytes(sorted, lines[i], strcspn(lines[i], "\n") + 1);
        krc_build(names, "%s%.*s", i > 0 ? ";" : "", (int)strcspn(lines[i], ":"), lines[i]);
    }
    sorted->has_failed |= names->has_failed;
}

int krc_aws_sign_headers(const struct krc_aws_scope *scope, const struct krc_aws_request *r,
                         struct krc_strbuf *headers, krc_error *error)
{
    struct krc_strbuf canonical = {0}, names = {0};
    char payload[KRC_AWS_HASH_SIZE] = "UNSIGNED-PAYLOAD", signature[KRC_AWS_HASH_SIZE] = "";
    if (r->body.data != NULL || r->body.len == 0)
        KRC_TRY(hash(r->body, payload, error));
    krc_build(headers, "%shost:%s\nx-amz-content-sha256:%s\nx-amz-date:%s\n", r->headers, r->host,
              payload, scope->time);
    if (scope->keys->token[0] != '\0')
        krc_build(headers, "x-amz-security-token:%s\n", scope->keys->token);
    krc_build(&canonical, "%s\n%s\n%s\n", r->method, r->path, r->query);
    sort_headers(krc_built(headers), &canonical, &names);
    krc_build(&canonical, "\n%s\n%s", krc_built(&names), payload);
    int rc = sign(scope, &canonical, signature, error);
    krc_build(headers,
              "authorization:" KRC_AWS_ALGORITHM
              " Credential=%s/%s, SignedHeaders=%s, Signature=%s\n",
              scope->keys->id, scope->text, krc_built(&names), signature);
    krc_strbuf_free(&canonical);
    krc_strbuf_free(&names);
    return rc < 0 ? rc : krc_strbuf_check(headers, error);
}
