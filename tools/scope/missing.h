/* Builds errors for topics and partitions that do not exist, and suggests the closest matches. */
#ifndef KRC_SCOPE_MISSING_H
#define KRC_SCOPE_MISSING_H

#include <krc-admin.h>

#include "util/topic_set.h"

/* Where the topics were looked for. */
struct krc_existing {
    const char *has_no; /* how the message begins, such as "the cluster has no" */
    /* The consumer whose metadata lists the existing partitions, or NULL to use `list` instead. */
    const krc *handle;
    const krc_committed_list *list; /* the partitions that have committed offsets */
    bool omits_nearest;             /* see KRC_SUGGESTIONS_MAX */
};

/* A search for the nearest name compares all names, so a list of mistakes gets it only for the first ones. */
enum { KRC_SUGGESTIONS_MAX = 20 };

/* Whether a topic has any partition. */
bool krc_topic_exists(const struct krc_existing *known, const char *topic);

/* Lists the indexes of the entries that match no existing partition.  The caller frees the list,
 * also after an error. */
int krc_find_unmatched(const struct krc_existing *known, const struct krc_topic_set *selection,
                       size_t **unknown, size_t *count, krc_error *error) KRC_MUST_USE;

/* These functions fill `error` with KRC_E_NOT_FOUND.  The first says that the i-th entry of a set
 * matches nothing.  The second says that the listed partitions of a topic do not exist, or the whole
 * topic if `partitions` is NULL. */
int krc_fail_unmatched(const struct krc_existing *known, const struct krc_topic_set *selection,
                       size_t i, krc_error *error);
int krc_fail_missing_topic(const struct krc_existing *known, const char *topic,
                           const char *partitions, krc_error *error);

#endif
