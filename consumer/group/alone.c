/*
 * Implements krc_join_alone, for a consumer that is the only member of a group without a
 * coordinator.  It gets all partitions of its topics, and rebalances as under the eager protocol
 * when they change.
 */
#include "base/names.h"
#include "consumer/group/private.h"
#include "consumer/source/matching.h"
#include "consumer/source/places.h"
#include "store/store.h"

struct krc_sole_member {
    /* With log directories, says for each partition whether it still has to be assigned. */
    bool *is_wanted;
    bool has_assigned; /* log directories: all wanted partitions are assigned */
    size_t count;
    /* With a cluster, one entry for each subscribed topic, which finds the topic's partitions. */
    struct krc_discovery discoveries[];
};

static void free_sole_member(struct krc_sole_member *alone)
{
    if (alone == NULL)
        return;
    for (size_t i = 0; i < alone->count; i++)
        krc_discovery_close(&alone->discoveries[i]);
    free(alone->is_wanted);
    free(alone);
}

/* ---- Topics --------------------------------------------------------------------------------- */

/*
 * Marks the partitions of all topics.  A missing topic is only a warning, unless all are missing,
 * because a test need not write every topic that a service reads.
 */
static int want_all_folders(krc *handle, struct krc_sole_member *alone, const char *const *topics,
                            size_t count, krc_error *error)
{
    bool any = false;
    if ((alone->is_wanted = calloc(handle->places.count + 1, sizeof(bool))) == NULL)
        return krc_fail_nomem(error, handle->places.count);
    for (size_t i = 0; i < count; i++) {
        int rc =
            krc_places_match(&handle->places, handle->config, topics[i], alone->is_wanted, error);
        any |= rc >= 0;
        if (rc >= 0)
            continue;
        if (rc != KRC_E_NOT_FOUND || (!any && i + 1 == count))
            return rc;
        krc_note_kind(handle, KRC_KIND_NOT_AS_ASKED, "", error->message);
    }
    for (size_t i = 0; i < count; i++)
        KRC_TRY(krc_report_lost_folders(handle, topics[i], error));
    return KRC_OK;
}

static int want_topics(krc *handle, struct krc_sole_member *alone, const char *const *topics,
                       size_t count, krc_error *error)
{
    for (size_t i = 0; i < count; i++)
        if (topics[i][0] != '^')
            KRC_TRY(krc_check_topic_name(topics[i], error));
    if (handle->client == NULL)
        return want_all_folders(handle, alone, topics, count, error);
    for (; alone->count < count; alone->count++)
        KRC_TRY(krc_discovery_open(&alone->discoveries[alone->count],
                                   &handle->client->cluster.metadata, topics[alone->count],
                                   handle->config->exclude_internal_topics != 0, error));
    return KRC_OK;
}

static int replace_topics(krc *handle, const char *const *topics, size_t count, krc_error *error)
{
    size_t size = sizeof(struct krc_sole_member) + count * sizeof(struct krc_discovery);
    struct krc_sole_member *alone = calloc(1, size);
    if (alone == NULL)
        return krc_fail_nomem(error, size);
    int rc = want_topics(handle, alone, topics, count, error);
    free_sole_member(rc < 0 ? alone : handle->alone);
    KRC_TRY(rc);
    handle->alone = alone;
    if (handle->joining == KRC_JOINED)
        handle->joining = KRC_REJOINING;
    return KRC_OK;
}

/* ---- Polls ---------------------------------------------------------------------------------- */

/*
 * Assigns the wanted partitions of log directories.  They count as new, and so begin at the log
 * start offset: a service's reset policy is meant for a live topic.
 */
static int assign_folders(krc *handle, struct krc_sole_member *alone, krc_error *error)
{
    for (size_t i = 0; !alone->has_assigned && i < handle->places.count; i++) {
        const struct krc_log_place *log = &handle->places.list[i];
        if (!alone->is_wanted[i])
            continue;
        KRC_TRY(krc_place_expect(log, KRC_STORED, KRC_NO_END, error));
        KRC_TRY(krc_accept_assigned(handle, NULL, log, log->partition, true, error));
        alone->is_wanted[i] = false;
    }
    alone->has_assigned = true;
    return KRC_OK;
}

static int accept_found(void *handle, struct krc_topic *topic, int32_t partition, bool is_new,
                        krc_error *error)
{
    return krc_find_assigned(handle, topic->name, partition) != NULL
               ? KRC_OK
               : krc_accept_assigned(handle, topic, NULL, partition, is_new, error);
}

static int assign_discovered(krc *handle, struct krc_sole_member *alone, krc_error *error)
{
    for (size_t i = 0; i < alone->count; i++) {
        KRC_TRY(krc_discovery_run(&alone->discoveries[i], accept_found, handle, error));
        krc_discovery_note_unmatched(&alone->discoveries[i]);
    }
    return KRC_OK;
}

/* Revokes all partitions.  The commit is synchronous, so a second pass can remove them at once. */
static int give_up_all(krc *handle, krc_error *error)
{
    int rc = krc_revoke_all(handle, error);
    krc_report_set(handle, KRC_EVENT_REVOKED, false);
    KRC_TRY(rc);
    krc_commit_revoked(handle);
    KRC_TRY(krc_revoke_all(handle, error));
    if (handle->assigned_count == 0)
        handle->joining = handle->joining == KRC_REJOINING ? KRC_JOINED : KRC_NOT_JOINED;
    return KRC_OK;
}

static int follow_alone(krc *handle, krc_error *error)
{
    if (handle->leaving != NULL)
        krc_advance_leaving(handle);
    if (krc_is_giving_up(handle))
        KRC_TRY(give_up_all(handle, error));
    if (handle->joining != KRC_JOINED)
        return KRC_OK;
    int rc = handle->client == NULL ? assign_folders(handle, handle->alone, error)
                                    : assign_discovered(handle, handle->alone, error);
    krc_report_set(handle, KRC_EVENT_ASSIGNED, false);
    return rc;
}

/* ---- Join ----------------------------------------------------------------------------------- */

static bool has_all(const krc *handle)
{
    return handle->joining == KRC_JOINED ? handle->alone->has_assigned : !krc_is_giving_up(handle);
}

static void doubt_topics(krc *handle)
{
    for (size_t i = 0; i < handle->alone->count && krc_end_has_come(handle, KRC_NO_END); i++)
        krc_doubt_discovery(handle, &handle->alone->discoveries[i], true);
}

static void close_alone(krc *handle)
{
    free_sole_member(handle->alone);
    free(handle->leaving);
    handle->alone = NULL;
    handle->leaving = NULL;
}

int krc_begin_alone(krc *handle, const char *const *topics, size_t count, krc_error *error)
{
    static const struct krc_assigner sole = {.follow = follow_alone,
                                             .is_complete = has_all,
                                             .doubt = doubt_topics,
                                             .close = close_alone,
                                             .set_topics = replace_topics,
                                             .leave = krc_leave};
    if (handle->store == NULL && krc_store_open_transient(&handle->store, "in memory", error) < 0) {
        krc_store_close(handle->store);
        handle->store = NULL;
        return error->code;
    }
    KRC_TRY(krc_check_store(handle, error));
    KRC_TRY(replace_topics(handle, topics, count, error));
    handle->assigner = &sole;
    return KRC_OK;
}
