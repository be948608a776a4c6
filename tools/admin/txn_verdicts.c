/* Waits for the verdicts on open transactions. */
#include "admin/txn_verdicts.h"

struct krc_stuck_search krc_search_for_tool(struct krc_client *client, struct krc_topic *topic,
                                            int32_t partition, int64_t first)
{
    struct krc_stuck_search search = krc_stuck_search_at(&client->cluster.queries, client->config,
                                                         topic, partition, first, INT64_MAX);
    search.needs_offsets = true;
    return search;
}

static bool advance_all(struct krc_stuck_search *searches, size_t count)
{
    bool are_over = true;
    for (size_t i = 0; i < count; i++)
        are_over &= krc_stuck_search_advance(&searches[i]);
    return are_over;
}

int krc_judge_transactions(struct krc_client *client, struct krc_stuck_search *searches,
                           size_t count, krc_error *error)
{
    int64_t deadline_ms = krc_loop_now_ms() + client->config->api_timeout_ms;
    krc_error why;
    int rc = KRC_OK;
    while (rc >= 0 && !advance_all(searches, count))
        rc = krc_client_wait(client, deadline_ms, "a transaction was being examined", &why);
    for (size_t i = 0; i < count; i++)
        krc_query_drop(&searches[i].query);
    return rc == KRC_E_TIMEOUT ? KRC_OK : krc_return(rc, &why, error);
}
