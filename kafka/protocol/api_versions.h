/* ApiVersions: the requests that a broker supports, with their versions. */
#ifndef KRC_KAFKA_PROTOCOL_API_VERSIONS_H
#define KRC_KAFKA_PROTOCOL_API_VERSIONS_H

#include "kafka/protocol/wire.h"

struct krc_api_versions_request {
    /* v3+; letters, digits, '-' and '.'; the first and the last are a letter or digit */
    struct krc_bytes software_name, software_version;
};

struct krc_api_range {
    int16_t key, lowest, highest;
};

struct krc_api_versions_response {
    /* With UNSUPPORTED_VERSION, the response has version 0, and may list the supported versions of
     * ApiVersions. */
    int16_t error_code;
    struct krc_api_range *ranges;
    int32_t range_count;
    int32_t throttle_time_ms; /* v1+ */
};

void krc_api_versions_request(struct krc_wire *w, void *request);
void krc_api_versions_response(struct krc_wire *w, void *response);

#endif
