/* A client's group operations: joining and leaving, and committing and fetching offsets. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "kafka/cluster/cluster.h"
#include "consumer/config/values.h"
#include "consumer/driver/client.h"

int krc_client_commit(struct krc_client *client, struct krc_group_commit *commit, krc_error *error)
{
    int64_t deadline_ms = krc_loop_now_ms() + client->config->api_timeout_ms;
    int rc = krc_group_commit_begin(commit, &client->cluster.requests, error);
    while (rc >= 0 && commit->request.state != KRC_REQUEST_DONE)
        rc = krc_client_finish(client, deadline_ms, "the group coordinator did not answer", error);
    if (commit->request.state == KRC_REQUEST_DONE)
        krc_client_finished(client);
    if (commit->request.state == KRC_REQUEST_DONE && commit->request.rc < 0)
        rc = krc_group_commit_explain(commit, error);
    krc_stats_count_group_commit(client->config->stats, rc);
    krc_group_commit_end(commit);
    return rc;
}

int krc_client_commit_one(struct krc_client *client, struct krc_commit_entry *entry,
                          krc_error *error)
{
    struct krc_cluster *cluster = &client->cluster;
    struct krc_group_commit commit = {
        .member = cluster->member,
        .coordinator =
            krc_coordinator_of(&cluster->coordinators, KRC_GROUP, client->config->group_id),
        .entries = entry,
        .count = 1,
        .once = cluster->member != NULL};
    entry->may_arrive = false;
    if (commit.coordinator == NULL)
        return krc_fail_nomem(error, 1);
    int rc = krc_client_commit(client, &commit, error);
    entry->may_arrive = commit.request.was_sent;
    return rc;
}

/* Lists the assignors in partition.assignment.strategy, which was validated when it was set. */
static int assignors_of(const krc_config *config, const struct krc_assignor **list)
{
    const char *text = krc_config_text(config, "partition.assignment.strategy");
    struct krc_bytes name;
    int count = 0;
    for (const char *next;
         count < KRC_ASSIGNORS_MAX && (next = krc_next_assignor(&text, &name)) != NULL;)
        list[count++] = krc_assignor_find(krc_bytes_of(next));
    return count;
}

static struct krc_member_settings settings_of(const krc_config *c)
{
    struct krc_member_settings settings = {
        .group = c->group_id,
        .instance_id = krc_config_text(c, "group.instance.id"),
        .rack = c->client_rack,
        .server_assignor = krc_config_text(c, "group.remote.assignor"),
        .is_classic = c->group_protocol == 0,
        .exclude_internal_topics = c->exclude_internal_topics != 0,
        .session_timeout_ms = c->session_timeout_ms,
        .heartbeat_interval_ms = c->heartbeat_interval_ms,
        .max_poll_interval_ms = c->max_poll_interval_ms,
        .accepts = c->confinement.covers,
        .accepts_arg = c->confinement.arg,
    };
    settings.assignor_count = assignors_of(c, settings.assignors);
    return settings;
}

static void note_other_protocol(const struct krc_client *client, bool is_classic)
{
    static const struct {
        const char *name;
        bool is_classic;
    } only[] = {{"heartbeat.interval.ms", true},
                {"partition.assignment.strategy", true},
                {"group.remote.assignor", false}};
    char text[120];
    for (size_t i = 0; i < sizeof only / sizeof *only; i++) {
        if (only[i].is_classic == is_classic || !krc_config_given(client->config, only[i].name))
            continue;
        snprintf(text, sizeof text, "%s has no effect with group.protocol=%s", only[i].name,
                 is_classic ? "classic" : "consumer");
        krc_note(&client->cluster.link, KRC_KIND_PROPERTY_IGNORED, "", text);
    }
}

int krc_client_join(struct krc_client *client, const char *const *topics, size_t count,
                    krc_error *error)
{
    struct krc_member_settings settings = settings_of(client->config);
    struct krc_cluster *cluster = &client->cluster;
    if (settings.is_classic && settings.heartbeat_interval_ms >= settings.session_timeout_ms)
        return krc_fail(error, KRC_E_INVALID,
                        "heartbeat.interval.ms (%lld) must be less than session.timeout.ms "
                        "(%lld), usually a third of it",
                        (long long)settings.heartbeat_interval_ms,
                        (long long)settings.session_timeout_ms);
    KRC_TRY(krc_member_open(&cluster->member, &cluster->requests, &settings, error));
    int rc = krc_member_set_topics(cluster->member, topics, count, error);
    if (rc < 0) {
        krc_member_close(&cluster->member);
        return rc;
    }
    cluster->link.now_ms = krc_loop_now_ms();
    note_other_protocol(client, settings.is_classic);
    krc_member_join(cluster->member);
    return KRC_OK;
}

/* The end of a slow call shows that the member is alive, so it counts as a poll. */
int krc_client_return(struct krc_client *client, int rc)
{
    if (krc_client_hold(client) != NULL && client->keeper != NULL)
        krc_member_polled(client->cluster.member);
    return rc;
}

int krc_client_expel(struct krc_client *client, const char *member_id, bool is_classic,
                     krc_error *error)
{
    struct krc_leave_group farewell = {
        .coordinator =
            krc_coordinator_of(&client->cluster.coordinators, KRC_GROUP, client->config->group_id),
        .is_classic = is_classic,
        .member_id = member_id};
    if (farewell.coordinator == NULL)
        return krc_fail_nomem(error, 1);
    krc_leave_group_put(&farewell);
    return krc_client_request(client, &farewell.request, error);
}

int krc_client_wait_left(struct krc_client *client, int64_t deadline_ms, krc_error *error)
{
    int rc = KRC_OK;
    while (rc >= 0 && !krc_member_has_left(client->cluster.member))
        rc = krc_client_finish(client, deadline_ms, "the group coordinator did not answer", error);
    return rc;
}

/* ---- What the group has committed ----------------------------------------------------------- */

static int take_answers(const struct krc_partition_query *queries,
                        struct krc_committed_offset *list, size_t count, krc_error *error)
{
    for (size_t i = 0; i < count; i++) {
        if (queries[i].rc < 0)
            return krc_query_explain(&queries[i], error);
        list[i].offset = queries[i].offset;
        list[i].epoch = queries[i].found_epoch;
        list[i].topic_id = queries[i].topic_id;
    }
    return KRC_OK;
}

int krc_client_fetch_committed(struct krc_client *client, struct krc_committed_offset *list,
                               size_t count, krc_error *error)
{
    struct krc_partition_query *queries = calloc(count + 1, sizeof *queries);
    if (queries == NULL)
        return krc_fail_nomem(error, count * sizeof *queries);
    for (size_t i = 0; i < count; i++)
        queries[i] = (struct krc_partition_query){.type = KRC_QUERY_COMMITTED,
                                                  .topic = list[i].topic,
                                                  .partition = list[i].partition,
                                                  .stable = true,
                                                  .metadata = &list[i].metadata};
    int rc = krc_client_ask(client, queries, count, error);
    if (rc >= 0)
        rc = take_answers(queries, list, count, error);
    free(queries);
    if (rc == KRC_E_UNSUPPORTED)
        rc = krc_fail(
            error, rc,
            "the broker does not report pending offset commits (OffsetFetch version 7, since Kafka "
            "2.5), so krc cannot tell which offsets a group member has committed");
    return rc;
}
