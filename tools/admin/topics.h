/*
 * Keeps a cluster's metadata fresh enough for a job.  A request that follows another waits for
 * retry.backoff.ms, so the calls of one job share a response for KRC_FRESH_MS.
 */
#ifndef KRC_ADMIN_TOPICS_H
#define KRC_ADMIN_TOPICS_H

#include <krc-admin.h>

enum { KRC_FRESH_MS = 1000 };

/*
 * Whether a source knows a partition.  Unless `id` is NULL, it gets the topic id, which is all zero
 * if the topic has no id.
 */
bool krc_source_has(const krc *source, const char *topic, int32_t partition, struct krc_uuid *id);

/*
 * Whether the source has partitions that the cluster no longer lists.  A handle never forgets a
 * partition.
 */
bool krc_source_is_outdated(const krc *source);

/* As krc_load_topics, but a missing topic is no error. */
int krc_load_existing_topics(krc *source, const char *const *topics, size_t count,
                             krc_error *error) KRC_MUST_USE;

/*
 * These load all topics, or only those of the list, unless the metadata is fresh and has the list's
 * partitions.  The list may be NULL, and may have KRC_ALL_PARTITIONS.  A missing topic is not an
 * error.  Nor is a topic that we may not describe, unless it is requested by name.
 */
typedef int krc_refresh_fn(krc *source, const krc_committed_list *needed, krc_error *error);
KRC_MUST_USE krc_refresh_fn krc_refresh_topics, krc_refresh_named_topics;

/*
 * Finds out why a topic is missing: a list of all topics omits the topics that we may not describe.
 * If `rc` is KRC_E_NOT_FOUND, requests the needed topics by name, and returns that request's error,
 * if any.  Otherwise returns `rc`.
 */
int krc_explain_missing(int rc, krc *source, const krc_committed_list *needed,
                        krc_error *error) KRC_MUST_USE;

/* Changes a Metadata authorization error so that it recommends the Read permission, and returns
 * `rc`.  Metadata needs only Describe, but searches and commits need Read, which implies
 * Describe. */
int krc_advise_read(int rc, krc_error *error) KRC_MUST_USE;

/*
 * Adds the partitions of a selection (NULL: all of the source) to a list that has only rows of
 * `group`.  `source` may be NULL.  KRC_E_NOT_FOUND: the list then has no partition of a selected
 * topic.
 */
int krc_expand_selection(const krc *source, const krc_committed_list *selection, const char *group,
                         krc_committed_list *to, krc_error *error) KRC_MUST_USE;

/* Returns whether both consumers read from the same brokers.  The cluster id alone does not prove that,
 * because a cloned disk or a copied configuration repeats it. */
bool krc_is_one_cluster(krc *source, krc *target);

#endif
