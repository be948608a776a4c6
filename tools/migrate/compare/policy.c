/*
 * Reads a topic's cleanup settings from a cluster, or from what a backup has saved.
 */
#include "migrate/compare/policy.h"

#include <stdlib.h>

#include "admin/calls.h"
#include "archive/reading/partition.h"
#include "backup/restore/saved.h"
#include "base/bytes.h"
#include "base/topic_partition.h"
#include "consumer/private.h"

static void take_cleanup_settings(struct krc_cleanup_policy *policy,
                                  const struct krc_topic_settings *settings)
{
    if (krc_settings_find(settings, "cleanup.policy") == NULL)
        return;
    policy->origin = KRC_SETTINGS_OF_SOURCE;
    policy->deletes = krc_settings_contain(settings, "cleanup.policy", "delete");
    policy->compacts = krc_settings_contain(settings, "cleanup.policy", "compact");
    policy->retention_ms = krc_settings_number(settings, "retention.ms");
    policy->retention_bytes = krc_settings_number(settings, "retention.bytes");
}

/* ---- A cluster ------------------------------------------------------------------------------- */

struct policy_request {
    struct krc_topic_settings settings;
    struct krc_arena texts;
    krc_error failure;
};

/* A refusal leaves the settings empty. */
static enum krc_response_action
take_policy_response(struct krc_request *call, const struct krc_response *answer, int16_t *code)
{
    struct policy_request *request = call->arg;
    const struct krc_describe_configs_response *r = answer->response;
    *code = 0;
    if (r->result_count != 1)
        return KRC_RESPONSE_FINAL;
    if (r->results->error_code == 0)
        (void)!krc_settings_add_described(&request->settings, r->results, answer->version,
                                          &request->texts, &request->failure);
    else if (krc_kafka_error_retriable(r->results->error_code))
        *code = r->results->error_code;
    return *code != 0 ? KRC_RESPONSE_RETRY : KRC_RESPONSE_FINAL;
}

static int ask_for_policy(struct krc_cleanup_policy *policy, struct krc_client *client,
                          const char *topic, krc_error *error)
{
    struct policy_request request = {0};
    struct krc_describe_configs_resource all = {KRC_RESOURCE_TOPIC, krc_bytes_of(topic), NULL, -1};
    struct krc_describe_configs_request body = {&all, 1};
    struct krc_request call = {.node_id = -1,
                               .api = &krc_describe_configs_api,
                               .body = &body,
                               .take = take_policy_response,
                               .arg = &request};
    int rc = krc_make_calls(client, &call, 1, error);
    if (rc >= 0 && call.rc < 0 && call.rc != KRC_E_UNSUPPORTED)
        rc = krc_request_explain(&call, error);
    take_cleanup_settings(policy, &request.settings);
    free(request.settings.list);
    krc_arena_free(&request.texts);
    return rc < 0 ? rc : krc_return(request.failure.code, &request.failure, error);
}

/* ---- A directory ----------------------------------------------------------------------------- */

static int read_saved_policy(struct krc_cleanup_policy *policy,
                             const struct krc_manifest_history *history, krc_error *error)
{
    struct krc_saved_topic saved = {0};
    struct krc_arena texts = {0};
    char name[KRC_FILE_NAME_MAX];
    snprintf(name, sizeof name, KRC_SAVED_NAME, history->topic);
    int rc = krc_saved_topic_get(&saved, history->manifest->storage, name, &texts, error);
    if (rc > 0 && !krc_uuid_differs(&saved.id, &history->topic_id))
        take_cleanup_settings(policy, &saved.settings);
    krc_saved_topic_free(&saved);
    krc_arena_free(&texts);
    return rc;
}

static const struct krc_log_place *
compared_place(const struct krc_comparing *c, const struct krc_comparison *row, enum krc_side side)
{
    return krc_log_places_get(&c->logs[side]->places, krc_compared_topic(row, side),
                              row->partition);
}

/* A replay notes whether its topic is compacted, and a broker's cleaner keeps a checkpoint.  A
 * replay's directory may have such a checkpoint too, but has no high watermark. */
static enum krc_stored_policy policy_by_traces(const struct krc_log_place *place)
{
    if (place->provider != NULL)
        return krc_archived(place)->history->policy;
    return place->cleaned_to > 0 && place->high_watermark >= 0 ? KRC_POLICY_COMPACT
                                                               : KRC_POLICY_UNKNOWN;
}

/* ---- Either side ----------------------------------------------------------------------------- */

static int load_policy_of_side(struct krc_cleanup_policy *policy, struct krc_comparing *c,
                               const struct krc_comparison *row, enum krc_side side)
{
    if (krc_admin_has_cluster(c->admins[side]))
        return ask_for_policy(policy, c->logs[side]->client, krc_compared_topic(row, side),
                              c->error);
    const struct krc_log_place *place = compared_place(c, row, side);
    return place->provider == NULL
               ? KRC_OK
               : read_saved_policy(policy, krc_archived(place)->history, c->error);
}

/* The copy's limits are never used: they would excuse whatever the copy has lost. */
static int infer_policy(struct krc_cleanup_policy *policy, struct krc_comparing *c,
                        const struct krc_comparison *row)
{
    enum krc_stored_policy traces = policy_by_traces(compared_place(c, row, KRC_ORIGINAL));
    KRC_TRY(load_policy_of_side(policy, c, row, KRC_COPY));
    policy->retention_ms = policy->retention_bytes = -1;
    policy->deletes |= traces == KRC_POLICY_DELETE;
    if (traces == KRC_POLICY_DELETE || traces == KRC_POLICY_COMPACT)
        policy->compacts = traces == KRC_POLICY_COMPACT;
    else if (policy->origin == KRC_SETTINGS_UNKNOWN)
        return KRC_OK;
    else
        krc_admin_note(c->admins[KRC_ORIGINAL]->config,
                       "the source has no settings for topic %s, so krc assumes the cleanup.policy "
                       "of the copy",
                       row->topic);
    policy->origin = KRC_SETTINGS_INFERRED;
    return KRC_OK;
}

int krc_cleanup_policy_load(struct krc_cleanup_policy *policy, struct krc_comparing *c,
                            const struct krc_comparison *row)
{
    bool is_cluster = krc_admin_has_cluster(c->admins[KRC_ORIGINAL]);
    bool is_final = is_cluster || policy->origin != KRC_SETTINGS_UNKNOWN;
    if (is_final && policy->topic != NULL && strcmp(policy->topic, row->topic) == 0)
        return KRC_OK;
    *policy = (struct krc_cleanup_policy){.retention_ms = -1, .retention_bytes = -1};
    KRC_TRY(load_policy_of_side(policy, c, row, KRC_ORIGINAL));
    if (policy->origin == KRC_SETTINGS_UNKNOWN && !is_cluster)
        KRC_TRY(infer_policy(policy, c, row));
    policy->topic = row->topic;
    return KRC_OK;
}
