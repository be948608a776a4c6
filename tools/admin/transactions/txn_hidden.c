/*
 * Finds out whether a cluster may hide a transactional id.  ListTransactions silently leaves out
 * the ids that we may not describe, and those whose coordinator is offline.
 *
 * An id is matched by the ACLs of its own name, of its prefixes, and of "*".  So it is enough to try
 * each name that has ACLs, one name for each prefix, and one that has neither.  A broker checks the
 * right before it looks for the id, so these need not exist.
 */
#include <string.h>

#include "admin/transactions/transactions.h"
#include "consumer/private.h"
#include "protocol/apis.h"

#define UNLIKELY_END "?krc-probe"

struct names {
    struct krc_arena arena;
    struct krc_describe_transactions_request request;
};

/* False: out of memory. */
static bool add_name(struct names *names, struct krc_bytes start, const char *end)
{
    size_t len = start.len + strlen(end);
    char *name = krc_arena_take(&names->arena, len + 1);
    if (name == NULL)
        return false;
    memcpy(name, start.data, start.len);
    memcpy(name + start.len, end, strlen(end) + 1);
    names->request.transactional_ids[names->request.transactional_id_count++] =
        (struct krc_bytes){(const uint8_t *)name, len};
    return true;
}

static enum krc_response_action take_acls(struct krc_request *call,
                                          const struct krc_response *answer, int16_t *code)
{
    const struct krc_describe_acls_response *r = answer->response;
    struct names *names = call->arg;
    *code = r->error_code;
    if (*code != 0 && *code != KRC_KAFKA_SECURITY_DISABLED)
        return krc_request_action(call, *code);
    names->request.transactional_ids =
        krc_arena_take(&names->arena, ((size_t)r->resource_count + 1) * sizeof(struct krc_bytes));
    bool has_room =
        names->request.transactional_ids != NULL && add_name(names, krc_bytes_of(""), UNLIKELY_END);
    for (int32_t i = 0; has_room && i < r->resource_count; i++)
        has_room = add_name(names, r->resources[i].name,
                            r->resources[i].pattern_type == KRC_ACL_LITERAL ? "" : UNLIKELY_END);
    call->rc = has_room ? KRC_OK : KRC_E_NOMEM;
    return KRC_RESPONSE_FINAL;
}

/* These codes come after the check of the right. */
static bool proves_right(int16_t code)
{
    return code == 0 || code == KRC_KAFKA_TRANSACTIONAL_ID_NOT_FOUND ||
           code == KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS || krc_coordinator_moved(code);
}

static enum krc_response_action take_descriptions(struct krc_request *call,
                                                  const struct krc_response *answer, int16_t *code)
{
    const struct krc_describe_transactions_response *r = answer->response;
    const struct krc_describe_transactions_request *request = call->body;
    for (int32_t i = 0; *code == 0 && i < r->transaction_count; i++)
        if (!proves_right(r->transactions[i].error_code))
            *code = r->transactions[i].error_code;
    if (*code == 0 && r->transaction_count != request->transactional_id_count)
        *code = KRC_KAFKA_UNKNOWN_SERVER_ERROR;
    call->rc = *code == 0 ? KRC_OK : KRC_E_REFUSED;
    return KRC_RESPONSE_FINAL;
}

static int check_rights(struct krc_client *client, struct names *names, krc_error *error)
{
    struct krc_describe_acls_request acls = {.resource_type = KRC_ACL_TRANSACTIONAL_ID};
    struct krc_request call = {.node_id = -1,
                               .api = &krc_describe_acls_api,
                               .body = &acls,
                               .take = take_acls,
                               .arg = names};
    int rc = krc_client_request(client, &call, error);
    if (call.rc == KRC_E_NOMEM)
        return krc_fail_nomem(error, 1);
    if (call.error_code == KRC_KAFKA_CLUSTER_AUTHORIZATION_FAILED)
        return krc_fail(error, rc, "we may not list the ACLs: grant Describe on the cluster");
    KRC_TRY(rc);
    call = (struct krc_request){.node_id = -1,
                                .api = &krc_describe_transactions_api,
                                .body = &names->request,
                                .take = take_descriptions};
    rc = krc_client_request(client, &call, error);
    if (call.error_code == KRC_KAFKA_TRANSACTIONAL_ID_AUTHORIZATION_FAILED)
        return krc_fail(
            error, rc,
            "krc is not authorized to see all transactional ids: grant Describe on all of them");
    return rc;
}

/* Without the topic there are no coordinators; without the right to describe it, no way to tell. */
int krc_find_offline_coordinator(krc *handle, int32_t *partition, krc_error *error)
{
    struct krc_client *client = handle->client;
    static const char *const name = "__transaction_state";
    krc_error why;
    int rc = krc_client_load_topics(client, &name, 1, &why);
    struct krc_topic *topic = krc_topic_find(&client->cluster.metadata, krc_bytes_of(name));
    if (rc == KRC_E_NOT_FOUND ||
        (topic != NULL && topic->error_code == KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED))
        return KRC_OK;
    if (rc < 0)
        return krc_fail(error, rc, "%s", why.message);
    const struct krc_partition_info *p;
    for (*partition = 0; (p = krc_partition_info(topic, *partition)) != NULL; ++*partition)
        if (p->leader_id < 0)
            return 1;
    return KRC_OK;
}

int krc_check_no_hidden_ids(krc *handle, krc_error *error)
{
    struct names names = {0};
    int32_t partition = -1;
    int rc = check_rights(handle->client, &names, error);
    krc_arena_free(&names.arena);
    KRC_TRY(rc);
    rc = krc_find_offline_coordinator(handle, &partition, error);
    return rc == 1 ? krc_fail(error, KRC_E_IO, KRC_COORDINATOR_OFFLINE, (int)partition) : rc;
}
