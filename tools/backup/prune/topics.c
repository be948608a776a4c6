/*
 * Gets the settings and groups of the topics that are pruned.
 *
 * A consumer's permissions do not include the settings.  If the cluster refuses them, the archive
 * is asked, as if no cluster were named.  After any other error, the prune fails.
 */
#include "backup/prune/topics.h"

#include "admin/committed.h"
#include "admin/handle.h"
#include "base/bytes.h"
#include "consumer/private.h"

static int load_every_topic(krc *source, const krc_committed_list *needed, krc_error *error)
{
    (void)needed;
    return krc_load_topics(source, NULL, 0, error);
}

int krc_pruned_topics_open(struct krc_pruned_topics *t, struct krc_storage *archive,
                           const krc_config *config, krc_error *error)
{
    KRC_TRY(krc_points_load_last(&t->point, archive, KRC_LAST_POINT, error));
    if (config->bootstrap_servers[0] == '\0')
        return 0;
    KRC_TRY(krc_admin_open(&t->admin, config, error));
    KRC_TRY(krc_admin_fetch_offsets(t->admin, NULL, NULL, &t->offsets, NULL, error));
    int may_hide = krc_admin_check_hidden_groups(t->admin, KRC_FOUND_NOTE, error);
    KRC_TRY(may_hide);
    KRC_TRY(krc_admin_logs(t->admin, t->admin->isolation, load_every_topic, t->offsets, &t->logs,
                           error));
    return may_hide;
}

void krc_pruned_topics_close(struct krc_pruned_topics *t)
{
    krc_committed_list_free(t->offsets);
    krc_saved_point_free(&t->point);
    krc_admin_close(t->admin);
}

/* Returns 1, or 0 if the cluster refuses the settings. */
static int describe_live_topic(struct krc_pruned_topics *t, const char *name,
                               struct krc_saved_topic *topic, krc_error *error)
{
    struct krc_topic_call call = {KRC_TOPIC_DESCRIBE_LISTED, name, .settings = &topic->settings};
    KRC_TRY(krc_call_topics(t->logs->client, &call, 1, &topic->texts, error));
    if (call.refusal.code == KRC_E_REFUSED)
        return 0;
    KRC_TRY(krc_return(call.refusal.code, &call.refusal, error));
    KRC_TRY(krc_saved_add_offsets(topic, name, t->offsets, error));
    return 1;
}

static int read_saved_topic(const struct krc_manifest *m, const char *saved_as,
                            struct krc_saved_topic *topic, krc_error *error)
{
    const struct krc_object_name name = krc_saved_name(saved_as);
    return krc_listing_find(&m->listing, name.text) != NULL
               ? krc_saved_topic_get(topic, m->storage, name.text, error)
               : 0;
}

/* Without ids, only the newest history is known to be of the topic that has the name now. */
int krc_pruned_topic(struct krc_pruned_topics *t, const struct krc_manifest_history *h,
                     struct krc_saved_topic *topic, krc_error *error)
{
    struct krc_partition live;
    bool exists = h->is_newest && t->logs != NULL && krc_source_find(t->logs, h->topic, 0, &live) &&
                  krc_same_or_unknown(&live.topic_id, &h->topic_id);
    int rc = exists ? describe_live_topic(t, h->topic, topic, error) : 0;
    if (rc != 0) {
        topic->id = live.topic_id;
        return rc;
    }
    krc_saved_topic_free(topic);
    *topic = (struct krc_saved_topic){0};
    KRC_TRY(read_saved_topic(h->manifest, h->topic, topic, error));
    enum krc_identity identity = krc_identity_by_ids(&topic->id, &h->topic_id);
    if (identity == KRC_LOG_SAME || (identity == KRC_LOG_UNKNOWN && h->is_newest))
        return krc_saved_add_offsets(topic, h->topic, exists ? t->offsets : t->point.offsets,
                                     error);
    krc_saved_topic_free(topic);
    *topic = (struct krc_saved_topic){0};
    const struct krc_deleted_name deleted = krc_deleted_name(&h->topic_id);
    return (int)krc_least(read_saved_topic(h->manifest, deleted.text, topic, error), 0);
}
