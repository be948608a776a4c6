/*
 * Sends requests together, and waits for the answers.
 */
#include "admin/calls.h"

#include <stdlib.h>

/* Whether any broker answered at all, even if only to ask again later. */
static bool any_answered(const struct krc_request *calls, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (calls[i].state == KRC_REQUEST_DONE || calls[i].error_code != 0)
            return true;
    return false;
}

int krc_make_calls(struct krc_client *client, struct krc_request *calls, size_t count,
                   krc_error *error)
{
    int64_t deadline_ms = krc_loop_now_ms() + client->config->api_timeout_ms;
    int rc = KRC_OK;
    for (size_t i = 0; i < count; i++)
        krc_request_begin(&client->cluster.requests, &calls[i]);
    for (size_t i = 0; i < count; i++)
        while (rc >= 0 && calls[i].state != KRC_REQUEST_DONE)
            rc = krc_client_wait(client, deadline_ms, "the brokers did not answer", error);
    if (rc == KRC_E_TIMEOUT && any_answered(calls, count))
        rc = KRC_OK;
    for (size_t i = 0; i < count; i++) {
        if (calls[i].state != KRC_REQUEST_DONE)
            calls[i].rc = KRC_E_TIMEOUT;
        krc_request_drop(&calls[i]);
    }
    return rc;
}

int krc_call_brokers(struct krc_client *client, const struct krc_request *call,
                     int (*explain)(const struct krc_request *call, krc_error *error),
                     krc_error *error)
{
    const struct krc_nodes *nodes = &client->cluster.nodes;
    struct krc_request *calls = calloc(nodes->count + 1, sizeof *calls);
    size_t count = 0;
    if (calls == NULL)
        return krc_fail_nomem(error, nodes->count * sizeof *calls);
    for (size_t i = 0; i < nodes->count; i++)
        if (nodes->list[i]->known) {
            calls[count] = *call;
            calls[count++].node_id = nodes->list[i]->id;
        }
    int rc = krc_make_calls(client, calls, count, error);
    for (size_t i = 0; rc >= 0 && i < count; i++)
        if (calls[i].rc < 0)
            rc = explain(&calls[i], error);
    free(calls);
    return rc;
}
