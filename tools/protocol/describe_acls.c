/*
 * Reads and writes DescribeAcls requests and responses.
 */
#include "protocol/describe_acls.h"

/* Minimum sizes on the wire, in any version. */
enum { ACL_MIN = 5, RESOURCE_MIN = 5 };

/*
 * DescribeAcls request, all filters:
 *      int8    resource type
 *      string  resource name, nullable
 *      int8    pattern type
 *      string  principal, nullable
 *      string  host, nullable
 *      int8    operation
 *      int8    permission type
 */
void krc_describe_acls_request(struct krc_wire *w, void *request)
{
    enum { ANY = 1 };
    struct krc_describe_acls_request *r = request;
    krc_wire_i8(w, &r->resource_type);
    krc_wire_nullable_string(w, &(struct krc_bytes){0});
    krc_wire_i8(w, &(int8_t){ANY});
    krc_wire_nullable_string(w, &(struct krc_bytes){0});
    krc_wire_nullable_string(w, &(struct krc_bytes){0});
    krc_wire_i8(w, &(int8_t){ANY});
    krc_wire_i8(w, &(int8_t){ANY});
    krc_wire_tags(w);
}

/*
 * An ACL:
 *      string  principal
 *      string  host
 *      int8    operation
 *      int8    permission type
 */
static void skip_acl(struct krc_wire *w, void *unused)
{
    krc_wire_skip_string(w, unused);
    krc_wire_skip_string(w, unused);
    krc_wire_i8(w, &(int8_t){0});
    krc_wire_i8(w, &(int8_t){0});
    krc_wire_tags(w);
}

/*
 * A resource:
 *      int8    type
 *      string  name
 *      int8    pattern type
 *      [ACL]
 */
static void resource(struct krc_wire *w, void *element)
{
    struct krc_acl_resource *r = element;
    krc_wire_i8(w, &r->type);
    krc_wire_string(w, &r->name);
    krc_wire_i8(w, &r->pattern_type);
    krc_wire_skip_array(w, ACL_MIN, skip_acl);
    krc_wire_tags(w);
}

/*
 * DescribeAcls response:
 *      int32       throttle time in ms
 *      int16       error code
 *      string      error message, nullable
 *      [resource]
 */
void krc_describe_acls_response(struct krc_wire *w, void *response)
{
    struct krc_describe_acls_response *r = response;
    krc_wire_throttle(w, 1, &r->throttle_time_ms);
    krc_wire_error(w, &r->error_code);
    krc_wire_nullable_string(w, &r->error_message);
    krc_wire_array(w, &r->resources, &r->resource_count, sizeof *r->resources, RESOURCE_MIN,
                   resource);
    krc_wire_tags(w);
}
