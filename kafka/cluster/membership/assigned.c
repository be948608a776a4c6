/*
 * Owned and assigned partitions, the member id, and sending requests.
 */
#include "kafka/cluster/membership/assigned.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/vec.h"

/* ---- Owned partitions -----------------------------------------------------------------------  */

static void trace_owned(const struct krc_membership *member,
                        const struct krc_owned_partition *owned, const char *change)
{
    KRC_TRACE(&member->link->tracer, KRC_TRACE_GROUP, "[group %s] %s-%d is %s",
              member->settings.group, owned->topic->name, (int)owned->partition, change);
}

void krc_member_add(struct krc_membership *member, struct krc_assigned *a)
{
    struct krc_topic *topic = a->topic;
    int32_t partition = a->partition;
    size_t at = krc_member_place_of(member, topic, partition);
    if (KRC_MAKE_GAP(member->owned, member->owned_count, at, NULL) < 0) {
        a->topic = NULL;
        member->unresolved++;
        krc_metadata_refresh(member->metadata);
        return;
    }
    member->owned_count++;
    member->owned[at] = (struct krc_owned_partition){.topic = topic,
                                                     .partition = partition,
                                                     .phase = KRC_PARTITION_ASSIGNED,
                                                     .number = ++member->given};
    trace_owned(member, &member->owned[at], "assigned");
    member->link->assignments++;
    member->changes++;
}

void krc_member_remove_released(struct krc_membership *member)
{
    size_t kept = 0;
    for (size_t i = 0; i < member->owned_count; i++) {
        const struct krc_owned_partition *owned = &member->owned[i];
        if (owned->is_released)
            trace_owned(member, owned, owned->phase == KRC_PARTITION_LOST ? "lost" : "revoked");
        else
            member->owned[kept++] = *owned;
    }
    member->owned_count = kept;
}

/* ---- What is assigned ----------------------------------------------------------------------- */

void krc_member_forget_assignment(struct krc_membership *member)
{
    for (size_t i = 0; i < member->assigned_count; i++)
        free(member->assigned[i].name);
    free(member->assigned);
    member->assigned = NULL;
    member->assigned_count = 0;
    member->unresolved = 0;
}

static void resolve(struct krc_membership *member, struct krc_assigned *a)
{
    struct krc_topic *topic = a->name != NULL
                                  ? krc_topic_find(member->metadata, krc_bytes_of(a->name))
                                  : krc_topic_find_id(member->metadata, &a->id);
    if (topic == NULL || krc_partition_info(topic, a->partition) == NULL)
        return;
    a->topic = topic;
    member->unresolved--;
}

bool krc_member_assign(struct krc_membership *member, struct krc_bytes name,
                       const struct krc_uuid *id, int32_t partition)
{
    if (KRC_GROW(member->assigned, member->assigned_count, NULL) < 0)
        return false;
    struct krc_assigned *a = &member->assigned[member->assigned_count];
    *a = (struct krc_assigned){.id = *id, .partition = partition};
    if (name.data != NULL && (a->name = strndup((const char *)name.data, name.len)) == NULL)
        return false;
    member->assigned_count++;
    member->unresolved++;
    resolve(member, a);
    return true;
}

/* Looks up the assigned topics in the metadata.  A new topic may not be in our metadata yet. */
static void resolve_all(struct krc_membership *member)
{
    member->resolved_at = member->metadata->generation;
    for (size_t i = 0; i < member->assigned_count; i++)
        if (member->assigned[i].topic == NULL)
            resolve(member, &member->assigned[i]);
    if (member->unresolved > 0)
        krc_metadata_refresh(member->metadata);
}

void krc_member_mark_assigned(struct krc_membership *member)
{
    for (size_t i = 0; i < member->owned_count; i++)
        member->owned[i].is_assigned = false;
    for (size_t i = 0; i < member->assigned_count; i++) {
        const struct krc_assigned *a = &member->assigned[i];
        struct krc_owned_partition *owned =
            a->topic == NULL ? NULL : krc_member_find(member, a->topic, a->partition);
        if (owned != NULL)
            owned->is_assigned = true;
    }
}

/* A partition counts as owned even before its reader has begun: JoinGroup has claimed it, so a
 * cooperative leader gives it to nobody until we join again. */
enum krc_member_event krc_member_check_assignment(struct krc_membership *member)
{
    resolve_all(member);
    krc_member_mark_assigned(member);
    for (size_t i = 0; i < member->owned_count; i++)
        if (!member->owned[i].is_assigned)
            return KRC_MEMBER_ON_REVOKED;
    return KRC_MEMBER_ON_ASSIGNED;
}

/* ---- Requests ------------------------------------------------------------------------------- */

bool krc_member_set_id(struct krc_membership *member, struct krc_bytes member_id)
{
    char *copy = strndup((const char *)member_id.data, member_id.len);
    if (copy == NULL)
        return false;
    free(member->member_id);
    member->member_id = copy;
    return true;
}

void krc_member_forget_id(struct krc_membership *member)
{
    free(member->member_id);
    member->member_id = NULL;
}

void krc_member_send(struct krc_membership *member, const struct krc_api *api, const void *body,
                     int64_t wait_ms, krc_response_handler *take)
{
    member->event = KRC_MEMBER_EVENT_COUNT;
    krc_request_drop(&member->request);
    member->request = (struct krc_request){.coordinator = member->coordinator,
                                           .node_id = -1,
                                           .purpose = KRC_FOR_GROUP,
                                           .api = api,
                                           .body = body,
                                           .wait_ms = (int32_t)wait_ms,
                                           .resend = KRC_RESEND_NEVER,
                                           .take = take,
                                           .arg = member};
    krc_lease_ask(&member->lease, member->link->now_ms);
    krc_request_begin(member->requests, &member->request);
}

void krc_member_refused(struct krc_membership *member, int16_t code, struct krc_bytes message)
{
    member->error_code = code;
    snprintf(member->why, sizeof member->why, "%.*s", (int)(message.len < 250 ? message.len : 250),
             message.data == NULL ? "" : (const char *)message.data);
}
