/*
 * Reads a topic's cleanup settings from a cluster, or from what a backup has saved.
 */
#include "migrate/compare/policy.h"

#include "admin/settings/describe.h"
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
    policy->retention = krc_retention_of(settings);
    policy->retention.is_known = true; /* a limit that the source does not name excuses nothing */
}

/* ---- A cluster ------------------------------------------------------------------------------- */

static int take_described_policy(void *policy, struct krc_description *topic, krc_error *error)
{
    (void)error;
    take_cleanup_settings(policy, &topic->settings);
    return topic->error_code == KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
}

static int ask_for_policy(struct krc_cleanup_policy *policy, struct krc_client *client,
                          const char *topic, krc_error *error)
{
    struct krc_describe_configs_resource all = krc_topic_resource(topic);
    struct krc_describing d = {{&all, 1}, take_described_policy, .arg = policy};
    struct krc_request call = krc_describe_request(&d);
    KRC_TRY(krc_make_calls(client, &call, 1, error));
    return krc_describe_result(&call, error);
}

/* ---- A directory ----------------------------------------------------------------------------- */

static int read_saved_policy(struct krc_cleanup_policy *policy,
                             const struct krc_manifest_history *history, krc_error *error)
{
    struct krc_saved_topic saved = {0};
    const struct krc_object_name name = krc_saved_name(history->topic);
    int rc = krc_saved_topic_get(&saved, history->manifest->storage, name.text, error);
    if (rc > 0 && !krc_uuid_differs(&saved.id, &history->topic_id))
        take_cleanup_settings(policy, &saved.settings);
    krc_saved_topic_free(&saved);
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
    int rc = KRC_OK;
    if (krc_admin_has_cluster(c->admins[side]))
        rc = ask_for_policy(policy, c->logs[side]->client, krc_compared_topic(row, side), c->error);
    else if (compared_place(c, row, side)->provider != NULL)
        rc = read_saved_policy(policy, krc_archived(compared_place(c, row, side))->history,
                               c->error);
    return krc_on_side(side, rc, c->error);
}

/* The copy's limits are never used: they would excuse whatever the copy has lost. */
static int infer_policy(struct krc_cleanup_policy *policy, struct krc_comparing *c,
                        const struct krc_comparison *row)
{
    enum krc_stored_policy traces = policy_by_traces(compared_place(c, row, KRC_ORIGINAL));
    KRC_TRY(load_policy_of_side(policy, c, row, KRC_COPY));
    policy->retention.is_known = false;
    policy->retention.ms = policy->retention.bytes = -1;
    policy->retention.deletes |= traces == KRC_POLICY_DELETE;
    if (traces == KRC_POLICY_DELETE || traces == KRC_POLICY_COMPACT)
        policy->retention.compacts = traces == KRC_POLICY_COMPACT;
    else if (policy->origin == KRC_SETTINGS_UNKNOWN)
        return KRC_OK;
    else
        krc_admin_note(c->admins[KRC_ORIGINAL]->config, KRC_KIND_REMARK,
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
    *policy = (struct krc_cleanup_policy){.retention = {.ms = -1, .bytes = -1}};
    KRC_TRY(load_policy_of_side(policy, c, row, KRC_ORIGINAL));
    if (policy->origin == KRC_SETTINGS_UNKNOWN && !is_cluster)
        KRC_TRY(infer_policy(policy, c, row));
    policy->topic = row->topic;
    return KRC_OK;
}

/* A failure to read either side's settings does not affect the comparison. */
int krc_warn_if_copy_expires(struct krc_comparing *c, const struct krc_comparison *row)
{
    struct krc_cleanup_policy source = {0}, copy = {0};
    if (!row->is_in_source || !row->is_in_target || !krc_admin_has_cluster(c->admins[KRC_COPY]))
        return KRC_OK;
    int rc = load_policy_of_side(&source, c, row, KRC_ORIGINAL);
    if (rc >= 0 && source.retention.compacts && !source.retention.deletes)
        rc = load_policy_of_side(&copy, c, row, KRC_COPY);
    if (copy.retention.deletes && (copy.retention.ms >= 0 || copy.retention.bytes >= 0))
        krc_admin_report(c->admins[KRC_ORIGINAL]->config, KRC_FOUND_TARGET_DIFFERS,
                         KRC_IN_TOPIC(row->topic),
                         "topic %s keeps each key's last value, but the retention of its copy %s "
                         "deletes old keys; "
                         "set cleanup.policy=compact on the copy",
                         row->topic, row->to_topic);
    return rc == KRC_E_NOMEM || rc == KRC_E_INTERRUPTED ? rc : KRC_OK;
}
