/*
 * Deletes a cluster's group that has no members, or its offsets of topics that no member reads.
 */
#include <stdio.h>

#include "admin/calls.h"
#include "admin/groups/group_cluster.h"
#include "admin/groups/subscribers.h"
#include "base/arena.h"
#include "consumer/private.h"
#include "kafka/protocol/rights.h"
#include "protocol/apis.h"
#include "util/cleanup.h"

/* Sends a request to the coordinator, once: a delayed duplicate could delete what is committed
 * later. */
static int call_coordinator(krc *handle, const char *group, struct krc_request *call,
                            krc_error *error)
{
    krc_error why;
    call->coordinator = krc_coordinator_of(&handle->client->cluster.coordinators, KRC_GROUP, group);
    if (call->coordinator == NULL)
        return krc_fail_nomem(error, 1);
    call->node_id = -1;
    call->resend = KRC_RESEND_IF_ANSWERED;
    int rc = krc_make_calls(handle->client, call, 1, &why);
    if (rc >= 0 && call->rc >= 0)
        return KRC_OK;
    if (call->error_code == KRC_KAFKA_NON_EMPTY_GROUP) /* members have joined since */
        KRC_TRY(krc_group_check_idle(handle->client, group, error));
    if (rc >= 0)
        rc = krc_request_explain(call, &why);
    return krc_fail(error, call->error_code == KRC_KAFKA_GROUP_ID_NOT_FOUND ? KRC_E_NOT_FOUND : rc,
                    "group %s: %.700s%s", group, why.message,
                    call->was_sent && rc != KRC_E_REFUSED
                        ? "; it is not known whether anything was deleted"
                        : "");
}

/* ---- Groups ---------------------------------------------------------------------------------- */

static enum krc_response_action take_group(struct krc_request *call,
                                           const struct krc_response *answer, int16_t *code)
{
    const struct krc_delete_groups_response *r = answer->response;
    *code = r->group_count == 0 ? KRC_KAFKA_GROUP_ID_NOT_FOUND : r->groups->error_code;
    return krc_request_action(call, *code);
}

int krc_group_cluster_delete(krc *handle, const char *group, krc_error *error)
{
    struct krc_bytes name = krc_bytes_of(group);
    struct krc_delete_groups_request request = {.groups = &name, .group_count = 1};
    struct krc_request call = {.api = &krc_delete_groups_api, .body = &request, .take = take_group};
    KRC_TRY(krc_need_coordinators(handle, error));
    KRC_TRY(krc_group_check_idle(handle->client, group, error));
    return call_coordinator(handle, group, &call, error);
}

/* ---- Offsets --------------------------------------------------------------------------------- */

/* What could not be deleted. */
struct refusal {
    char first[300]; /* "orders-0"; "": nothing was refused */
    int16_t error_code;
    int count;
};

static void note_refusal(struct refusal *refusal, struct krc_bytes topic,
                         const struct krc_offset_delete_partition *p)
{
    if (p->error_code == 0 || refusal->count++ > 0)
        return;
    refusal->error_code = p->error_code;
    snprintf(refusal->first, sizeof refusal->first, "%.*s-%d", (int)topic.len,
             (const char *)topic.data, (int)p->index);
}

static enum krc_response_action take_offsets(struct krc_request *call,
                                             const struct krc_response *answer, int16_t *code)
{
    const struct krc_offset_delete_response *r = answer->response;
    *(struct refusal *)call->arg = (struct refusal){.count = 0}; /* of an earlier answer */
    *code = r->error_code;
    for (int32_t t = 0; t < r->topic_count; t++)
        for (int32_t i = 0; i < r->topics[t].partition_count; i++)
            note_refusal(call->arg, r->topics[t].name, &r->topics[t].partitions[i]);
    return krc_request_action(call, *code);
}

/* Partitions of one topic are neighbours in the list. */
static int put_topics(const krc_committed_list *list, struct krc_offset_delete_request *request,
                      struct krc_arena *arena, krc_error *error)
{
    const struct krc_committed *row, *last = NULL;
    size_t count = krc_committed_count(list);
    int32_t *partitions = krc_arena_take(arena, (count + 1) * sizeof *partitions);
    request->topics = krc_arena_take(arena, (count + 1) * sizeof *request->topics);
    if (partitions == NULL || request->topics == NULL)
        return krc_fail_nomem(error, count * sizeof *request->topics);
    for (size_t i = 0; (row = krc_committed_at(list, i)) != NULL; last = row, i++) {
        if (last == NULL || strcmp(last->topic, row->topic) != 0)
            request->topics[request->topic_count++] = (struct krc_offset_delete_request_topic){
                .name = krc_bytes_of(row->topic), .partitions = &partitions[i]};
        partitions[i] = row->partition;
        request->topics[request->topic_count - 1].partition_count++;
    }
    return KRC_OK;
}

static int explain_refusal(const struct refusal *refusal, const char *group, size_t asked,
                           krc_error *error)
{
    char more[40] = "";
    if (refusal->count == 0)
        return KRC_OK;
    if (refusal->count > 1)
        snprintf(more, sizeof more, " and %d more", refusal->count - 1);
    return krc_fail(error, KRC_E_REFUSED, "group %s: cannot delete the offset of %s%s: %s (%s)%s",
                    group, refusal->first, more, krc_kafka_error_name(refusal->error_code),
                    krc_refusal_text(KRC_API_OFFSET_DELETE, refusal->error_code),
                    (size_t)refusal->count < asked ? "; the others were deleted" : "");
}

/* The coordinator resolves a pattern of the consumer protocol, so only the assignments show it. */
static int may_read(krc *handle, const struct krc_group *group, const char *topic, krc_error *error)
{
    const struct krc_member *member;
    for (size_t i = 0; (member = krc_group_member(group, i)) != NULL; i++)
        for (size_t k = 0; k < member->owned_count; k++)
            if (strcmp(member->owned[k].topic, topic) == 0)
                return 1;
    return krc_group_may_subscribe(handle->client, group, topic, error);
}

/* A coordinator would refuse the subscribed topics, but still delete the offsets of the others. */
static int check_unsubscribed(krc *handle, const krc_committed_list *list, krc_error *error)
{
    const char *id = krc_committed_at(list, 0)->group, *topic = "";
    const struct krc_committed *row;
    krc_error members;
    int rc = krc_group_check_idle(handle->client, id, &members);
    if (rc != KRC_E_BUSY)
        return krc_return(rc, &members, error);
    krc_group_list *groups = krc_group_list_new();
    rc = groups == NULL ? krc_fail_nomem(error, sizeof members)
                        : krc_group_cluster_read(handle, id, NULL, groups, error);
    const struct krc_group *group = rc >= 0 ? krc_group_find(groups, id) : NULL;
    for (size_t i = 0; rc == 0 && group != NULL && (row = krc_committed_at(list, i)) != NULL; i++)
        if (strcmp(row->topic, topic) != 0) {
            topic = row->topic;
            rc = may_read(handle, group, topic, error);
        }
    krc_group_list_free(groups);
    if (rc <= 0)
        return rc;
    krc_error_in(&members, "nothing was deleted, because a member may be subscribed to topic %s",
                 topic);
    return krc_return(KRC_E_BUSY, &members, error);
}

int krc_group_cluster_delete_offsets(krc *handle, const krc_committed_list *list, krc_error *error)
{
    const struct krc_committed *first = krc_committed_at(list, 0);
    struct krc_offset_delete_request request = {0};
    struct refusal refusal = {.count = 0};
    struct krc_request call = {
        .api = &krc_offset_delete_api, .body = &request, .take = take_offsets, .arg = &refusal};
    KRC_AUTO(krc_arena_free) struct krc_arena arena = {0};
    KRC_TRY(krc_need_coordinators(handle, error));
    if (first == NULL)
        return KRC_OK;
    KRC_TRY(check_unsubscribed(handle, list, error));
    request.group = krc_bytes_of(first->group);
    KRC_TRY(put_topics(list, &request, &arena, error));
    KRC_TRY(call_coordinator(handle, first->group, &call, error));
    return explain_refusal(&refusal, first->group, list->count, error);
}
