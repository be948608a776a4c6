/*
 * Checks that a store's offsets belong to the cluster that is read.  It compares cluster ids, or
 * topic ids if the store has no cluster id.
 */
#include "consumer/cluster_check.h"

#include <string.h>

#include "base/topic_partition.h"

#define MOVING_ADVICE                                                                            \
    "if the topics were copied, krc offsets migrate with --to-store finds the same records "     \
    "there; --moved-cluster (offset.store.moved.cluster=true) keeps the stored numbers, and so " \
    "skips or repeats records unless the topics were moved with their offsets"

const char *krc_cluster_id_here(const struct krc_cluster_here *here)
{
    if (here->client != NULL)
        return here->client->cluster.metadata.ids.id;
    return here->places->cluster_id;
}

bool krc_topic_id_here(const struct krc_cluster_here *here, const char *topic, int32_t partition,
                       struct krc_uuid *id)
{
    *id = (struct krc_uuid){{0}};
    if (here->client != NULL) {
        const struct krc_topic *found =
            krc_topic_with_partition(&here->client->cluster.metadata, topic, partition);
        if (found != NULL)
            *id = found->id;
        return found != NULL;
    }
    const struct krc_log_place *place = krc_log_places_get(here->places, topic, partition);
    if (place != NULL)
        *id = place->topic_id;
    return place != NULL;
}

int krc_check_cluster(struct krc_store *store, const char *group, const char *cluster_id,
                      krc_error *error)
{
    const char *known;
    if (cluster_id[0] == '\0')
        return 0;
    int rc = krc_store_load_cluster(store, group, &known, error);
    if (rc <= 0)
        return rc < 0 ? rc : 1;
    if (strcmp(known, cluster_id) == 0)
        return 0;
    return krc_fail(error, KRC_E_MISMATCH,
                    "the offsets of group \"%s\" in the offset store are from cluster \"%s\", and "
                    "this is cluster \"%s\": use another store or group; " MOVING_ADVICE,
                    group, known, cluster_id);
}

static int move(struct krc_store *store, const char *group, const char *cluster_id,
                krc_error *error)
{
    KRC_TRY(krc_store_begin(store, error));
    return krc_store_end(store, krc_store_move(store, group, cluster_id, error), error);
}

/* ---- By topic ids ---------------------------------------------------------------------------- */

struct comparison {
    const struct krc_cluster_here *here;
    /* The numbers of partitions whose stored topic id matches, differs, or cannot be compared. */
    size_t same, other, unknown;
};

static int compare(void *arg, const char *group, const char *topic, int32_t partition,
                   const struct krc_stored *stored)
{
    struct comparison *c = arg;
    struct krc_uuid id;
    (void)group;
    if (!krc_topic_id_here(c->here, topic, partition, &id))
        return 0;
    if (krc_uuid_is_zero(&id) || krc_uuid_is_zero(&stored->topic_id))
        c->unknown++;
    else if (krc_uuid_equal(&id, &stored->topic_id))
        c->same++;
    else
        c->other++;
    return 0;
}

int krc_compare_topic_ids(struct krc_store *store, const char *group,
                          const struct krc_cluster_here *here, bool needs_proof, krc_error *error)
{
    struct comparison c = {.here = here};
    KRC_TRY(krc_store_each(store, group, compare, &c, error));
    if (c.same > 0 || (c.other == 0 && (c.unknown == 0 || !needs_proof)))
        return KRC_OK;
    return krc_fail(
        error, KRC_E_MISMATCH,
        "it is not known which cluster the offsets of group \"%s\" are from, and %s "
        "those of cluster \"%s\": use another store, group or target; " MOVING_ADVICE
        ", or it is the same cluster%s",
        group, c.other > 0 ? "all topic ids differ from" : "there are no topic ids to compare with",
        krc_cluster_id_here(here),
        c.other > 0 ? "; if all topics were recreated, reset the group" : "");
}

/* ---- Reading on ------------------------------------------------------------------------------ */

int krc_take_cluster(struct krc_store *store, const char *group,
                     const struct krc_cluster_here *here, krc_error *error)
{
    const char *cluster_id = krc_cluster_id_here(here);
    int rc = krc_check_cluster(store, group, cluster_id, error);
    if (rc == 1) {
        int compared = krc_compare_topic_ids(store, group, here, false, error);
        rc = compared < 0 ? compared : rc;
    }
    return rc == KRC_E_MISMATCH && here->moved ? move(store, group, cluster_id, error) : rc;
}

int krc_claim_cluster(struct krc_store *store, const char *group, const char *cluster_id,
                      krc_error *error)
{
    int rc = krc_check_cluster(store, group, cluster_id, error);
    return rc == 1 ? krc_store_put_cluster(store, group, cluster_id, error) : rc;
}
