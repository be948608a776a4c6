/*
 * Reads and writes DeleteGroups requests and responses.
 */
#include "protocol/delete_groups.h"

/* Minimum size on the wire, in any version. */
enum { GROUP_MIN = 4 };

/*
 * DeleteGroups request:
 *      [string]  group ids
 */
void krc_delete_groups_request(struct krc_wire *w, void *request)
{
    struct krc_delete_groups_request *r = request;
    krc_wire_string_array(w, &r->groups, &r->group_count);
    krc_wire_tags(w);
}

/*
 * The result for a group:
 *      string  group id
 *      int16   error code
 */
static void group(struct krc_wire *w, void *element)
{
    struct krc_deleted_group *g = element;
    krc_wire_string(w, &g->group);
    krc_wire_error(w, &g->error_code);
    krc_wire_tags(w);
}

/*
 * DeleteGroups response:
 *      int32    throttle time in ms
 *      [group]
 */
void krc_delete_groups_response(struct krc_wire *w, void *response)
{
    struct krc_delete_groups_response *r = response;
    krc_wire_throttle(w, 1, &r->throttle_time_ms);
    krc_wire_array(w, &r->groups, &r->group_count, sizeof *r->groups, GROUP_MIN, group);
    krc_wire_tags(w);
}
