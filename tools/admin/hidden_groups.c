/*
 * Finds out whether the client's ACLs may hide groups from a listing.
 *
 * Brokers list all groups only to those who may describe the cluster.  Others get the groups that
 * they may describe, and no sign of the rest.
 */
#include "admin/handle.h"
#include "consumer/driver/client.h"
#include "consumer/private.h"

enum { FIRST_WITH_CLUSTER_RIGHTS = 8, LAST_WITH_CLUSTER_RIGHTS = 10 }; /* versions of Metadata */
enum { MAY_DESCRIBE = 1 << 8 };

/* Without Describe on the cluster, Kafka returns no rights, but Redpanda leaves the field unset. */
static enum krc_response_action
take_cluster_rights(struct krc_request *call, const struct krc_response *answer, int16_t *code)
{
    const struct krc_metadata_response *r = answer->response;
    static const char redpanda[] = "redpanda.";
    bool is_redpanda = r->cluster_id.len >= strlen(redpanda) &&
                       memcmp(r->cluster_id.data, redpanda, strlen(redpanda)) == 0;
    int32_t *rights = call->arg;
    *rights = r->cluster_authorized_operations;
    if (*rights < 0 && is_redpanda && answer->version >= FIRST_WITH_CLUSTER_RIGHTS)
        *rights = 0;
    *code = 0;
    return KRC_RESPONSE_FINAL;
}

int krc_admin_ask_group_listing(krc_admin *admin, krc_error *error)
{
    int32_t rights = -1; /* negative: the broker does not tell */
    const struct krc_metadata_request body = {.include_cluster_authorized_operations = true};
    struct krc_request call = {.node_id = -1,
                               .api = &krc_metadata_api,
                               .highest = LAST_WITH_CLUSTER_RIGHTS,
                               .body = &body,
                               .take = take_cluster_rights,
                               .arg = &rights};
    if (admin->store != NULL || !krc_admin_has_cluster(admin))
        return KRC_LISTS_ALL_GROUPS;
    int rc = krc_client_request(krc_admin_source(admin)->client, &call, error);
    if (rc < 0 && rc != KRC_E_UNSUPPORTED)
        return rc;
    if (rights < 0)
        return KRC_LISTS_UNKNOWN_GROUPS;
    return rights & MAY_DESCRIBE ? KRC_LISTS_ALL_GROUPS : KRC_LISTS_SOME_GROUPS;
}

void krc_admin_tell_group_listing(const krc_admin *admin, enum krc_group_listing listing,
                                  enum krc_found kind)
{
    if (listing == KRC_LISTS_UNKNOWN_GROUPS)
        krc_admin_report(admin->config, kind == KRC_FOUND_NOTE ? kind : KRC_FOUND_WARNING,
                         KRC_NOWHERE,
                         "krc cannot tell whether the brokers list all groups to this user: make "
                         "sure that you have Describe on the cluster");
    else if (listing == KRC_LISTS_SOME_GROUPS)
        krc_admin_report(admin->config, kind, KRC_NOWHERE,
                         "groups may be missing, because the brokers list only those that you "
                         "may describe: grant Describe on the cluster");
}

int krc_admin_check_hidden_groups(krc_admin *admin, enum krc_found kind, krc_error *error)
{
    int listing = krc_admin_ask_group_listing(admin, error);
    KRC_TRY(listing);
    krc_admin_tell_group_listing(admin, listing, kind);
    return listing == KRC_LISTS_SOME_GROUPS;
}

int krc_admin_may_hide_groups(krc_admin *admin, krc_error *error)
{
    krc_error why = {0};
    return krc_return(krc_admin_check_hidden_groups(admin, KRC_FOUND_GROUPS_MISSING, &why), &why,
                      error);
}
