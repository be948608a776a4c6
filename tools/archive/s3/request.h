/* Signs and sends one request to S3, and retries it while its failure may be temporary. */
#ifndef KRC_ARCHIVE_S3_REQUEST_H
#define KRC_ARCHIVE_S3_REQUEST_H

#include "base/http_session.h"
#include "archive/s3/client.h"

struct krc_s3_request {
    const char *method;
    /* The object's name, or NULL for a request about the bucket itself. */
    const char *name;
    /* The verb for error messages, which read "cannot VERB s3://...". */
    const char *doing;
    /* The IAM permission that the request needs. */
    const char *right;
    /* The closing XML tag that a complete response must have, or NULL if the response is not
     * XML. */
    const char *result;
    /* The request is not retried. */
    bool is_optional;
    /* The request is not retried after HTTP status 409. */
    bool ends_at_conflict;
    /* The request is not about one object, so a failure is blamed on the server. */
    bool is_for_all_names;
    struct krc_strbuf query, headers; /* as in struct krc_aws_request */
    struct krc_http_body body;
    size_t expected_bytes; /* as in struct krc_http_call */

    /* The HTTP status of the final response, or 0 if no response has arrived. */
    int status;
    /* The S3 error code, such as NoSuchKey. */
    char code[64];
    struct krc_http_response response;
};

/*
 * Sends the request.  KRC_E_REFUSED: see `status` and `code`.  After any error, an attempt may
 * still take effect.
 */
int krc_s3_send(struct krc_s3 *s3, struct krc_s3_request *request, krc_error *error) KRC_MUST_USE;

/* Frees the request, and returns `rc`. */
int krc_s3_request_end(struct krc_s3_request *request, int rc);

/* Adds a query parameter.  Parameters must be added in the order of their names. */
void krc_s3_add_parameter(struct krc_s3_request *request, const char *name, const char *value);

/* Copies a response header.  False: the response has no such header, or it does not fit. */
bool krc_s3_header(const struct krc_s3_request *request, const char *name, char *value,
                   size_t size);

/* A CRC-32 as S3 writes it. */
struct krc_s3_checksum {
    char text[9];
};
struct krc_s3_checksum krc_s3_checksum(uint32_t crc);

#endif
