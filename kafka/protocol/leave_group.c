/*
 * Reads and writes LeaveGroup requests and responses.
 */
#include "kafka/protocol/leave_group.h"

/* Minimum sizes on the wire, in any version. */
enum { REQUEST_MEMBER_MIN = 3, MEMBER_MIN = 5 };

/*
 * A member that leaves, from v3 on:
 *      string  member id
 *      string  instance id, nullable
 *      string  reason, nullable  v5+
 */
static void request_member(struct krc_wire *w, struct krc_leave_group_request *r)
{
    krc_wire_string(w, &r->member_id);
    krc_wire_nullable_string(w, &r->instance_id);
    if (w->version >= 5)
        krc_wire_nullable_string(w, &r->reason);
    krc_wire_tags(w);
}

/*
 * LeaveGroup request:
 *      string    group id
 *      string    member id  v1-2
 *      [member]             v3+
 */
void krc_leave_group_request(struct krc_wire *w, void *request)
{
    struct krc_leave_group_request *r = request;
    krc_wire_string(w, &r->group);
    if (w->version <= 2) {
        krc_wire_string(w, &r->member_id);
    } else {
        int32_t count = krc_wire_count_of_one(w, REQUEST_MEMBER_MIN);
        for (int32_t i = 0; i < count; i++)
            request_member(w, i == 0 ? r : &(struct krc_leave_group_request){0});
    }
    krc_wire_tags(w);
}

/*
 * The result for a member:
 *      string  member id
 *      string  instance id, nullable
 *      int16   error code
 */
static void member(struct krc_wire *w, void *element)
{
    struct krc_leave_group_member *m = element;
    krc_wire_string(w, &m->member_id);
    krc_wire_nullable_string(w, &m->instance_id);
    krc_wire_error(w, &m->error_code);
    krc_wire_tags(w);
}

/*
 * LeaveGroup response:
 *      int32     throttle time in ms
 *      int16     error code
 *      [member]  v3+
 */
void krc_leave_group_response(struct krc_wire *w, void *response)
{
    struct krc_leave_group_response *r = response;
    krc_wire_throttle(w, 2, &r->throttle_time_ms);
    krc_wire_error(w, &r->error_code);
    if (w->version >= 3)
        krc_wire_array(w, &r->members, &r->member_count, sizeof *r->members, MEMBER_MIN, member);
    krc_wire_tags(w);
}
