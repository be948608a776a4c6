/*
 * Committed offsets in an offset store.
 */
#ifndef KRC_ADMIN_GROUPS_STORE_OFFSETS_H
#define KRC_ADMIN_GROUPS_STORE_OFFSETS_H

#include "admin/committed.h"

struct krc_committed_place {
    const char *store; /* a file, created if missing */
    /* A consumer of the logs that the offsets refer to, with its topics loaded.  May be NULL. */
    const krc *source;
    /* The offsets replace all offsets of their groups, which then belong to the cluster of
     * `source`. */
    bool replaces;
    /* The offsets that the store must still have for the write to succeed, or NULL to skip this
     * check. */
    const krc_committed_list *before;
    const char *reason; /* what the store records as the reason for the resets */
    int64_t now_ms;
    /* The configuration that supplies the interrupt and note callbacks.  May be NULL. */
    const krc_config *config;
    /* Until then, on the monotonic clock, the store is not checked again.  May be NULL. */
    int64_t *trusted_until_ms;
};

/*
 * Loads a group, or all (NULL), from a store. If the rows were read
 * from another cluster, that is KRC_E_MISMATCH for a named group; otherwise the group is left out,
 * and added to `groups` with this error. If the source's "offset.store.moved.cluster" is true, they
 * are loaded without topic ids and leader epochs.
 */
int krc_committed_load(krc_committed_list *list, krc_group_list *groups, const char *group,
                       const struct krc_committed_place *from, krc_error *error) KRC_MUST_USE;

/*
 * Commits a list to a store, in one transaction. An offset that moves stores a reset with this
 * reason, begins a new account, and is no longer settled. Rows get the source's topic ids, and
 * groups its cluster.
 *
 * KRC_E_STATE: the store is of a replay's output, which would no longer match. KRC_E_MISMATCH: a
 * group was read from another cluster, and neither its "offset.store.moved.cluster" nor `replaces`
 * is set; or `replaces` is set, and the list lacks some of its partitions; or a row has another
 * topic id; or an offset is no longer that of `before`.
 */
int krc_committed_save(const krc_committed_list *list, const struct krc_committed_place *to,
                       krc_error *error) KRC_MUST_USE;

/* Deletes the offsets of a list from a store, in one transaction.  KRC_E_STATE: the store belongs
 * to a replay's output.  KRC_E_NOT_FOUND: the store lacks the group of the first row.
 * KRC_E_MISMATCH: a row has an offset, and the store has another. */
int krc_committed_delete(const krc_committed_list *list, const struct krc_committed_place *from,
                         krc_error *error) KRC_MUST_USE;

/* Fails with KRC_E_MISMATCH if `source`, which may be NULL, has another topic id than the row. */
int krc_committed_check_topic(const struct krc_committed *row, const krc *source,
                              krc_error *error) KRC_MUST_USE;

#endif
