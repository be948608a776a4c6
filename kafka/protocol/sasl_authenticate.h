/* SaslAuthenticate: exchanges messages of the SASL mechanism. */
#ifndef KRC_KAFKA_PROTOCOL_SASL_AUTHENTICATE_H
#define KRC_KAFKA_PROTOCOL_SASL_AUTHENTICATE_H

#include "kafka/protocol/wire.h"

struct krc_sasl_authenticate_request {
    struct krc_bytes auth_bytes; /* not null */
};

struct krc_sasl_authenticate_response {
    int16_t error_code;
    struct krc_bytes error_message; /* nullable */
    struct krc_bytes auth_bytes;
    int64_t session_lifetime_ms; /* v1+; 0: no limit */
};

void krc_sasl_authenticate_request(struct krc_wire *w, void *request);
void krc_sasl_authenticate_response(struct krc_wire *w, void *response);

#endif
