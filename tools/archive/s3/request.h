/* Signs and sends one request to S3, and retries it while its failure may be temporary. */
#ifndef KRC_ARCHIVE_S3_REQUEST_H
#define KRC_ARCHIVE_S3_REQUEST_H

#include "base/http_session.h"
#include "archive/s3/client.h"

struct krc_s3_request {
    const char *method;
    const char *name;      /* NULL: the bucket itself */
    const char *doing;     /* "cannot DOING s3://..." */
    const char *right;     /* the IAM permission that it needs */
    const char *result;    /* the closing tag of a whole response; NULL: it is not XML */
    bool is_optional;      /* one attempt is enough */
    bool ends_at_conflict; /* a 409 is final */
    /* The request is not about one object, so a failure is blamed on the server. */
    bool is_for_all_names;
    struct krc_strbuf query, headers; /* as in struct krc_aws_request */
    struct krc_http_body body;
    size_t expected_bytes; /* as in struct krc_http_call */

    int status;    /* of the final response; 0: there is none */
    char code[64]; /* of an error, such as NoSuchKey */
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
