/* Sends HTTP requests with the same TLS settings (ssl.*) that broker connections accept. */
#ifndef KRC_KAFKA_SECURITY_HTTPS_H
#define KRC_KAFKA_SECURITY_HTTPS_H

#include "base/http.h"
#include "kafka/security/tls.h"

/* Like krc_http_send; `settings` apply to an https: URL, and their files are read for each request.
 * KRC_E_INVALID: they cannot be used.  KRC_E_UNSUPPORTED: they need a libcurl with OpenSSL. */
int krc_https_send(struct krc_http_request request, const struct krc_tls_settings *settings,
                   struct krc_buffer *answer, krc_error *error) KRC_MUST_USE;

#endif
