/*
 * Reads and writes SaslAuthenticate requests and responses.
 */
#include "kafka/protocol/sasl_authenticate.h"

/*
 * SaslAuthenticate request:
 *      bytes  the mechanism's message
 */
void krc_sasl_authenticate_request(struct krc_wire *w, void *request)
{
    struct krc_sasl_authenticate_request *r = request;
    krc_wire_bytes(w, &r->auth_bytes);
    krc_wire_tags(w);
}

/*
 * SaslAuthenticate response:
 *      int16   error code
 *      string  error message, nullable
 *      bytes   the mechanism's message; some servers send null with an error code
 *      int64   lifetime of the session in ms  v1+
 */
void krc_sasl_authenticate_response(struct krc_wire *w, void *response)
{
    struct krc_sasl_authenticate_response *r = response;
    krc_wire_error(w, &r->error_code);
    krc_wire_nullable_string(w, &r->error_message);
    if (r->error_code != 0 && !w->writing)
        krc_wire_nullable_bytes(w, &r->auth_bytes);
    else
        krc_wire_bytes(w, &r->auth_bytes);
    krc_wire_i64_since(w, 1, &r->session_lifetime_ms, 0);
    krc_wire_tags(w);
}
