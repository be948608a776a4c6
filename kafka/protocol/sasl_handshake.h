/* SaslHandshake: chooses the mechanism.  Its messages follow: after v1 in SaslAuthenticate,
 * after v0 as frames without a header. */
#ifndef KRC_KAFKA_PROTOCOL_SASL_HANDSHAKE_H
#define KRC_KAFKA_PROTOCOL_SASL_HANDSHAKE_H

#include "kafka/protocol/wire.h"

struct krc_sasl_handshake_request {
    struct krc_bytes mechanism;
};

struct krc_sasl_handshake_response {
    int16_t error_code; /* UNSUPPORTED_SASL_MECHANISM if `mechanisms` lacks the requested one */
    struct krc_bytes *mechanisms; /* supported by the listener */
    int32_t mechanism_count;
};

void krc_sasl_handshake_request(struct krc_wire *w, void *request);
void krc_sasl_handshake_response(struct krc_wire *w, void *response);

#endif
