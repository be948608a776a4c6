/* Records the doubts about the names and patterns that a consumer has subscribed to or joined with. */
#include "consumer/private.h"
#include "consumer/source/former_topics.h"

struct stored_topics {
    krc *handle;
    krc_pattern *pattern;
    krc_error error;
};

static int doubt_stored(void *arg, const char *group, const char *topic, int32_t partition,
                        const struct krc_stored *stored)
{
    struct stored_topics *walk = arg;
    (void)group, (void)partition, (void)stored;
    return krc_doubt_former_topic(&walk->handle->ending, topic, walk->pattern, &walk->error);
}

void krc_doubt_discovery(krc *handle, const struct krc_discovery *discovery, bool resumes)
{
    struct stored_topics walk = {handle, .pattern = discovery->pattern};
    if (discovery->topic != NULL)
        krc_doubt_named(&handle->ending, discovery->topic, -1);
    if (discovery->pattern == NULL || !resumes || handle->store == NULL)
        return;
    krc_commits_join_writer(handle);
    if (krc_store_each(krc_idle_store(handle), krc_store_group(handle->config), doubt_stored, &walk,
                       &walk.error) < 0) {
        krc_error_in(&walk.error, "cannot check whether the cluster denies a stored topic");
        krc_leave_out(handle, walk.error.message);
    }
}
