/*
 * Reads and writes ShareGroupDescribe responses.
 */
#include "protocol/share_group_describe.h"

enum { GROUP_MIN = 20 }; /* the minimum size of a group on the wire */

/*
 * A member:
 *      string      member id
 *      string      rack id, nullable
 *      int32       member epoch
 *      string      client id
 *      string      host of the client
 *      [string]    subscribed topics
 *      assignment  as in ConsumerGroupDescribe
 */
static void member(struct krc_wire *w, void *element)
{
    struct krc_consumer_group_member *m = element;
    krc_wire_string(w, &m->member_id);
    krc_wire_nullable_string(w, &m->rack_id);
    krc_wire_i32(w, &m->member_epoch);
    krc_wire_string(w, &m->client_id);
    krc_wire_string(w, &m->client_host);
    krc_wire_string_array(w, &m->subscribed_topic_names, &m->subscribed_topic_name_count);
    krc_consumer_group_assignment(w, &m->assignment);
    krc_wire_tags(w);
}

/* A group has the same layout as in ConsumerGroupDescribe, except for its members. */
static void group(struct krc_wire *w, void *element)
{
    krc_consumer_group(w, element, member);
}

/*
 * ShareGroupDescribe response:
 *      int32    throttle time in ms
 *      [group]
 */
void krc_share_group_describe_response(struct krc_wire *w, void *response)
{
    struct krc_share_group_describe_response *r = response;
    krc_wire_throttle(w, 0, &r->throttle_time_ms);
    krc_wire_array(w, &r->groups, &r->group_count, sizeof *r->groups, GROUP_MIN, group);
    krc_wire_tags(w);
}
