/* Finds an output's topics in its store, or in the names of its journals. */
#include "output/stored_topics.h"

#include "util/cleanup.h"

struct topic_walk {
    krc_topic_fn *visit;
    void *arg;
    krc_error *error;
};

static int visit_stored_topic(void *arg, const char *group, const char *topic, int32_t partition,
                              const struct krc_stored *stored)
{
    const struct topic_walk *walk = arg;
    (void)group, (void)partition, (void)stored;
    return walk->visit(walk->arg, topic, walk->error);
}

int krc_output_each_topic(const struct krc_output *out, krc_topic_fn *visit, void *arg,
                          krc_error *error)
{
    if (out->journals == NULL)
        return krc_store_each(out->db, NULL, visit_stored_topic,
                              &(struct topic_walk){visit, arg, error}, error);
    KRC_AUTO(krc_listing_free) struct krc_listing l = {KRC_LIST_DIRECTORIES, .prefix = KRC_COMMITS};
    struct krc_file_id id;
    KRC_TRY(krc_storage_list(out->target.storage, &l, error));
    for (size_t i = 0; i < l.count; i++) {
        const char *stem = l.entries[i].name + strlen(KRC_COMMITS);
        if (krc_parse_stem(stem, strlen(stem) - 1, &id))
            KRC_TRY(visit(arg, id.topic, error));
    }
    return KRC_OK;
}
