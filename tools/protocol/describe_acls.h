/* DescribeAcls: the names and prefixes of one type of resource that have ACLs. */
#ifndef KRC_PROTOCOL_DESCRIBE_ACLS_H
#define KRC_PROTOCOL_DESCRIBE_ACLS_H

#include "kafka/protocol/wire.h"

enum { KRC_ACL_TRANSACTIONAL_ID = 5 };              /* a type of resource */
enum { KRC_ACL_LITERAL = 3, KRC_ACL_PREFIXED = 4 }; /* types of patterns */

struct krc_describe_acls_request {
    int8_t resource_type; /* the only filter that krc sets; the others match everything */
};

struct krc_acl_resource {
    int8_t type;
    struct krc_bytes name;
    int8_t pattern_type;
};

struct krc_describe_acls_response {
    int32_t throttle_time_ms;
    int16_t error_code;
    struct krc_bytes error_message; /* nullable */
    struct krc_acl_resource *resources;
    int32_t resource_count;
};

void krc_describe_acls_request(struct krc_wire *w, void *request);
void krc_describe_acls_response(struct krc_wire *w, void *response);

#endif
