/*
 * Implements a member's public calls: joining, changing topics, unsubscribing, staying alive
 * between polls, and getting its group metadata.
 */
#include <krc-bindings.h>
#include <string.h>

#include "consumer/group/private.h"

/* ---- Topics --------------------------------------------------------------------------------- */

static int check_join(const krc *handle, krc_error *error)
{
    const char *group = krc_store_group(handle->config);
    if (handle->joining != KRC_NOT_JOINED)
        return krc_fail(
            error, KRC_E_STATE,
            "cannot join group %s: a consumer can join only once, unless it unsubscribes instead "
            "of leaving; use krc_set_topics, or open another consumer",
            group);
    if (handle->assigned_count > 0 || handle->subscriptions != NULL)
        return krc_fail(error, KRC_E_STATE,
                        "cannot join group %s: partitions are assigned or subscribed to already",
                        group);
    return KRC_OK;
}

static int join_with(krc *handle, const char *const *topics, size_t count, krc_error *error)
{
    KRC_HOLD(handle);
    if (handle->joining != KRC_UNSUBSCRIBING)
        KRC_TRY(check_join(handle, error));
    krc_wake_embedded(handle);
    if (handle->assigner != NULL) { /* the consumer has been a member before */
        KRC_TRY(handle->assigner->set_topics(handle, topics, count, error));
        handle->joining = KRC_REJOINING;
        return KRC_OK;
    }
    KRC_TRY(handle->client == NULL || handle->store != NULL
                ? krc_begin_alone(handle, topics, count, error)
                : krc_begin_membership(handle, topics, count, error));
    krc_commit_timer_start(handle);
    handle->joining = KRC_JOINED;
    handle->seen_generation = 0;
    handle->reported_end = false;
    return KRC_OK;
}

int krc_join(krc *handle, const char *const *topics, size_t count, krc_error *error)
{
    const char *group = handle->config->group_id;
    krc_error why = {0};
    if (handle->client == NULL && group[0] == '\0')
        return krc_fail(error, KRC_E_INVALID,
                        "joining a group needs a cluster or log directories, and group.id: set it");
    if (group[0] == '\0')
        return krc_fail(error, KRC_E_STATE, "cannot join a group: group.id is not set");
    if (handle->client != NULL && handle->store != NULL)
        return krc_fail(error, KRC_E_STATE,
                        "cannot join group %s with an offset store: members continue at the "
                        "offsets that the group has committed",
                        group);
    return krc_return(join_with(handle, topics, count, &why), &why, error);
}

int krc_join_alone(krc *handle, const char *const *topics, size_t count, krc_error *error)
{
    krc_error why = {0};
    if (handle->client != NULL && handle->store == NULL)
        return krc_fail(error, KRC_E_STATE,
                        "krc_join_alone uses no group coordinator, so it needs offset.store.file "
                        "for its offsets");
    return krc_return(join_with(handle, topics, count, &why), &why, error);
}

bool krc_is_member(const krc *handle)
{
    return krc_is_in_group(handle);
}

int krc_set_topics(krc *handle, const char *const *topics, size_t count, krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    if (handle->joining != KRC_JOINED && handle->joining != KRC_REJOINING)
        return krc_fail(error, KRC_E_STATE, "cannot change the topics: not a member of a group");
    if (count == 0)
        return krc_fail(error, KRC_E_INVALID,
                        "a group member must subscribe to at least one topic: to stop reading, "
                        "leave the group");
    krc_wake_embedded(handle);
    return krc_return(handle->assigner->set_topics(handle, topics, count, &why), &why, error);
}

int krc_unsubscribe(krc *handle, krc_error *error)
{
    KRC_HOLD(handle);
    if (!krc_is_member(handle))
        return krc_fail(error, KRC_E_STATE,
                        "cannot unsubscribe: not a member of a group; to stop reading manually "
                        "assigned partitions, unassign them");
    handle->joining = KRC_UNSUBSCRIBING;
    krc_wake_embedded(handle);
    return KRC_OK;
}

/* ---- Between polls -------------------------------------------------------------------------- */

int krc_keep_alive(krc *handle, krc_error *error)
{
    KRC_HOLD(handle);
    const struct krc_membership *member = krc_member_of(handle);
    if (handle->is_embedded || handle->in_callback)
        return krc_fail(
            error, KRC_E_STATE,
            "krc_keep_alive cannot run in the application's event loop, or in a callback");
    krc_advance_commits(handle);
    if (handle->client != NULL && krc_loop_is_overdue(handle->client->loop))
        krc_loop_wait(handle->client->loop, 0);
    if (member != NULL && member->owned_count > 0 && !krc_membership_owns(member->state))
        return krc_fail(error, KRC_E_FENCED, "the member has lost its partitions: poll again");
    return KRC_OK;
}

/*
 * A member that has lost its partitions joins again only after a poll has reported the loss.  So
 * the application cannot unknowingly get a valid generation for its work on a lost partition.
 */
int krc_group_metadata(krc *handle, struct krc_group_metadata *metadata, krc_error *error)
{
    KRC_HOLD(handle);
    const struct krc_membership *member = krc_member_of(handle);
    const char *group = krc_store_group(handle->config);
    if (handle->joining == KRC_NOT_JOINED)
        return krc_fail(error, KRC_E_STATE, "the consumer has not joined a group");
    if (handle->joining == KRC_LEFT)
        return krc_fail(error, KRC_E_FENCED, "the consumer has left group %s", group);
    if (handle->alone != NULL) {
        *metadata = (struct krc_group_metadata){group, "", NULL, -1};
        return KRC_OK;
    }
    KRC_TRY(krc_await_upkeep(handle, error)); /* it must not overtake the producer's commit */
    if (!krc_membership_owns(member->state) || member->member_id == NULL || member->epoch <= 0)
        return krc_fail(error, KRC_E_FENCED, "not a member of group %s at present: poll again",
                        member->settings.group);
    free(handle->member_id);
    handle->member_id = strdup(member->member_id);
    if (handle->member_id == NULL)
        return krc_fail_nomem(error, strlen(member->member_id));
    handle->reader.yields_to_producer = !krc_config_given(handle->config, "enable.auto.commit");
    krc_commits_follow_mode(handle);
    const char *instance = member->settings.instance_id;
    *metadata = (struct krc_group_metadata){member->settings.group, handle->member_id,
                                            instance[0] != '\0' ? instance : NULL, member->epoch};
    return KRC_OK;
}
