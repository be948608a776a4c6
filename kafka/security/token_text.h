/*
 * Finds a bearer token in a file, in a command's output or in a server's response, and its lifetime.
 */
#ifndef KRC_KAFKA_SECURITY_TOKEN_TEXT_H
#define KRC_KAFKA_SECURITY_TOKEN_TEXT_H

#include "base/json.h"

struct krc_token {
    char *text;
    int64_t issued_ms, expires_ms; /* wall-clock times; an unknown expiry is INT64_MAX */
};

/*
 * Extracts the token from a text file (base/text.h), which is overwritten.  Apart from
 * surrounding white space, the text must be the bare token, "Bearer" and the token, a JSON string,
 * or a token server's response.  Otherwise it fails with KRC_E_INVALID, and the message begins with
 * "invalid token from ORIGIN".
 */
int krc_token_of_text(struct krc_token *token, struct krc_buffer *text, const char *origin,
                      krc_error *error) KRC_MUST_USE;

/* Like krc_token_of_text, for a parsed response (RFC 6749, section 5.1), which may be NULL. */
int krc_token_of_response(struct krc_token *token, const struct krc_json *response,
                          const char *origin, krc_error *error) KRC_MUST_USE;

void krc_token_free(char *text); /* overwrites and frees the text, which may be NULL */

/* Returns the length of the token (RFC 6750's b64token) that `text` begins with; 0: none. */
size_t krc_token_length(const char *text);

#endif
