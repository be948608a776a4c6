/*
 * What a member may do between polls: change its topics, stay alive, and identify itself.
 */
#include <string.h>

#include "consumer/private.h"

static struct krc_membership *member_of(const krc *handle)
{
    return handle->client != NULL ? handle->client->cluster.member : NULL;
}

int krc_set_topics(krc *handle, const char *const *topics, size_t count, krc_error *error)
{
    KRC_HOLD(handle);
    struct krc_membership *member = member_of(handle);
    krc_error why = {0};
    if (member == NULL || member->state == KRC_MEMBER_OUT)
        return krc_fail(error, KRC_E_STATE, "cannot change the topics: not a member of a group");
    if (count == 0)
        return krc_fail(error, KRC_E_INVALID,
                        "a member needs a topic: to read none, leave the group");
    krc_wake_embedded(handle);
    return krc_return(krc_member_set_topics(member, topics, count, &why), &why, error);
}

int krc_keep_alive(krc *handle, krc_error *error)
{
    KRC_HOLD(handle);
    const struct krc_membership *member = member_of(handle);
    if (handle->is_embedded || handle->in_callback)
        return krc_fail(error, KRC_E_STATE,
                        "krc_keep_alive cannot run in the application's loop, or in a callback");
    krc_advance_commits(handle);
    if (handle->client != NULL && krc_loop_is_overdue(handle->client->loop))
        krc_loop_wait(handle->client->loop, 0);
    if (member != NULL && member->owned_count > 0 && !krc_membership_owns(member->state))
        return krc_fail(error, KRC_E_FENCED, "the member has lost its partitions: poll again");
    return KRC_OK;
}

/* A member that has lost its partitions joins again only after a poll has reported that.  So work on
 * a lost partition never gets a valid generation unawares. */
int krc_group_metadata(krc *handle, struct krc_group_metadata *metadata, krc_error *error)
{
    KRC_HOLD(handle);
    const struct krc_membership *member = member_of(handle);
    if (member == NULL)
        return krc_fail(error, KRC_E_STATE, "no group was joined");
    if (member->state == KRC_MEMBER_OUT)
        return krc_fail(error, KRC_E_FENCED, "the consumer has left group %s",
                        member->settings.group);
    if (!krc_membership_owns(member->state) || member->member_id == NULL || member->epoch <= 0)
        return krc_fail(error, KRC_E_FENCED, "not a member of group %s at present: poll again",
                        member->settings.group);
    free(handle->member_id);
    handle->member_id = strdup(member->member_id);
    if (handle->member_id == NULL)
        return krc_fail_nomem(error, strlen(member->member_id));
    const char *instance = member->settings.instance_id;
    *metadata = (struct krc_group_metadata){member->settings.group, handle->member_id,
                                            instance[0] != '\0' ? instance : NULL, member->epoch};
    return KRC_OK;
}
