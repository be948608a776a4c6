/*
 * Signs requests with AWS Signature Version 4. libcurl's implementation is not used, because in
 * Debian 12 it signs paths that contain "=" incorrectly.
 */
#ifndef KRC_KAFKA_SECURITY_AWS_SIGNATURE_H
#define KRC_KAFKA_SECURITY_AWS_SIGNATURE_H

#include "base/strbuf.h"

#define KRC_AWS_ALGORITHM "AWS4-HMAC-SHA256"

/* Secret keys.  Wipe every copy after use. */
struct krc_aws_keys {
    char id[256], secret[256];
    char token[16 << 10]; /* the session token, or "" */
    int64_t expires_ms;   /* INT64_MAX: unknown */
};

struct krc_aws_scope {
    const struct krc_aws_keys *keys;
    char time[24];  /* such as 20261227T043000Z */
    char text[128]; /* such as 20261227/REGION/SERVICE/aws4_request */
};

struct krc_aws_scope krc_aws_scope_of(const struct krc_aws_keys *keys, const char *region,
                                      const char *service, int64_t now_ms);

struct krc_aws_request {
    const char *method, *host;
    const char *path, *query; /* encoded; the query is sorted, and each name has a "=" */
    const char *headers;      /* one line "name:value\n" for each header, with lower-case names */
    struct krc_bytes body;    /* a body with a length but NULL data is left unsigned */
};

/* Signs the request, and writes all headers to send in the format of krc_aws_request.headers. */
int krc_aws_sign_headers(const struct krc_aws_scope *scope, const struct krc_aws_request *request,
                         struct krc_strbuf *headers, krc_error *error) KRC_MUST_USE;

/* Computes the signature of "GET /?QUERY". */
enum { KRC_AWS_HASH_SIZE = 65 };
int krc_aws_sign_query(const struct krc_aws_scope *scope, const char *host, const char *query,
                       char signature[KRC_AWS_HASH_SIZE], krc_error *error) KRC_MUST_USE;

#endif
