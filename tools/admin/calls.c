/*
 * Sends requests together, and waits for the answers.
 */
#include "admin/calls.h"

#include <stdlib.h>

#define NO_ANSWER "the brokers did not answer"

/* Whether any broker answered at all, even if only to ask again later. */
static bool any_answered(const struct krc_request *calls, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (calls[i].state == KRC_REQUEST_DONE || calls[i].error_code != 0)
            return true;
    return false;
}

/* A broker answers one by one, so the last of thousands would seem to be overdue.  Then all their
 * coordinators would be looked up again, which makes a busy broker slower still. */
enum { SLICE_MIN = 32, SLICE_MAX = 256, QUICK_MS = 250, STALL_MS = 500 };

/* Waits while responses keep coming.  1: they have stalled, and the next slice must not wait. */
static int wait_for_slice(struct krc_client *client, const struct krc_request *calls, size_t count,
                          krc_error *error)
{
    for (size_t i = 0; i < count; i++) {
        int64_t until_ms = krc_loop_now_ms() + STALL_MS;
        while (calls[i].state != KRC_REQUEST_DONE) {
            if (krc_loop_now_ms() >= until_ms)
                return 1;
            KRC_TRY(krc_client_check_interrupt(client, NO_ANSWER, error));
            krc_loop_wait(client->loop, krc_client_look_ms(client, until_ms));
        }
    }
    return 0;
}

/* Requests about one group count as one. */
static size_t slice_length(const struct krc_request *calls, size_t count, size_t size)
{
    size_t length = 0;
    for (; length < count && length < SLICE_MAX; length++) {
        const struct krc_coordinator *c = calls[length].coordinator;
        if ((length == 0 || c == NULL || c != calls[length - 1].coordinator) && size-- == 0)
            break;
    }
    return length;
}

/* Slices are small for a slow broker, and large for a quick one, or to get past a silent one. */
static int send_slices(struct krc_client *client, struct krc_request *calls, size_t count,
                       krc_error *error)
{
    for (size_t at = 0, size = SLICE_MIN;;) {
        int64_t begun_ms = krc_loop_now_ms();
        size_t first = at, length = slice_length(&calls[at], count - at, size);
        for (; at < first + length; at++)
            krc_request_begin(&client->cluster.requests, &calls[at]);
        if (at == count)
            return KRC_OK;
        int has_stalled = wait_for_slice(client, &calls[first], length, error);
        KRC_TRY(has_stalled);
        if (!has_stalled && krc_loop_now_ms() - begun_ms > QUICK_MS)
            size = SLICE_MIN;
        else if (size < SLICE_MAX)
            size *= 2;
    }
}

static int await_calls(struct krc_client *client, struct krc_request *calls, size_t count, int rc,
                       const int64_t *paused_to_ms, krc_error *error)
{
    int64_t sent_ms = krc_loop_now_ms(), timeout_ms = client->config->api_timeout_ms;
    for (size_t i = 0; i < count; i++)
        while (rc >= 0 && calls[i].state != KRC_REQUEST_DONE)
            rc = krc_client_wait(client, krc_greatest(sent_ms, *paused_to_ms) + timeout_ms,
                                 NO_ANSWER, error);
    if (rc == KRC_E_TIMEOUT && any_answered(calls, count))
        rc = KRC_OK;
    for (size_t i = 0; i < count; i++) {
        if (calls[i].state != KRC_REQUEST_DONE)
            calls[i].rc = KRC_E_TIMEOUT;
        krc_request_drop(&calls[i]);
    }
    return rc;
}

int krc_make_calls(struct krc_client *client, struct krc_request *calls, size_t count,
                   krc_error *error)
{
    return krc_make_throttled_calls(client, calls, count, &(int64_t){0}, error);
}

int krc_make_throttled_calls(struct krc_client *client, struct krc_request *calls, size_t count,
                             const int64_t *paused_to_ms, krc_error *error)
{
    int rc = send_slices(client, calls, count, error);
    return await_calls(client, calls, count, rc, paused_to_ms, error);
}

int krc_finish_calls(struct krc_client *client, struct krc_request *calls, size_t count, int rc,
                     krc_error *error)
{
    int result = await_calls(client, calls, count, rc, &(int64_t){0}, error);
    return rc < 0 ? rc : result;
}

bool krc_call_has_lost_topic(struct krc_request *call)
{
    return call->error_code != 0 && krc_topic_is_gone(call->topic);
}

int krc_pause_calls(struct krc_client *client, int64_t until_ms, const char *why, krc_error *error)
{
    while (krc_loop_now_ms() < until_ms) {
        KRC_TRY(krc_client_check_interrupt(client, why, error));
        krc_loop_wait(client->loop, krc_client_look_ms(client, until_ms));
    }
    return KRC_OK;
}

/* Not after a return to the bootstrap servers, or after metadata that was read only in part. */
static bool knows_brokers(const struct krc_cluster *cluster)
{
    for (size_t i = 0; i < cluster->nodes.count; i++)
        if (cluster->nodes.list[i]->known)
            return !cluster->metadata.is_partial;
    return false;
}

int krc_copy_for_brokers(struct krc_client *client, const struct krc_request *calls, size_t count,
                         struct krc_request **copies, krc_error *error)
{
    const struct krc_nodes *nodes = &client->cluster.nodes;
    int64_t deadline_ms = krc_loop_now_ms() + client->config->api_timeout_ms;
    while (!knows_brokers(&client->cluster))
        KRC_TRY(krc_client_wait(client, deadline_ms, NO_ANSWER, error));
    if ((*copies = calloc(nodes->count * count + 1, sizeof *calls)) == NULL)
        return krc_fail_nomem(error, nodes->count * count * sizeof *calls);
    int made = 0;
    for (size_t i = 0; i < nodes->count; i++)
        for (size_t k = 0; nodes->list[i]->known && k < count; k++) {
            (*copies)[made] = calls[k];
            (*copies)[made++].node_id = nodes->list[i]->id;
        }
    return made;
}

int krc_call_brokers(struct krc_client *client, const struct krc_request *call,
                     int (*explain)(const struct krc_request *call, krc_error *error),
                     krc_error *error)
{
    struct krc_request *calls = NULL;
    int count = krc_copy_for_brokers(client, call, 1, &calls, error);
    int rc = count < 0 ? count : krc_make_calls(client, calls, (size_t)count, error);
    for (int i = 0; rc >= 0 && i < count; i++)
        if (calls[i].rc < 0)
            rc = explain(&calls[i], error);
    free(calls);
    return rc;
}

int krc_list_all_offsets(krc *handle, struct krc_offset_query *queries, size_t count,
                         krc_error *error)
{
    KRC_TRY(krc_list_offsets(handle, queries, count, error));
    for (size_t i = 0; i < count; i++)
        KRC_TRY(krc_return(queries[i].error.code, &queries[i].error, error));
    return KRC_OK;
}
