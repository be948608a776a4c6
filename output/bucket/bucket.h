/*
 * An archive whose only state is its journals: a bucket, or the copy of one in a directory.  The replay
 * works with a store in memory, as it does with one on disk.  A partition's rows come from its newest
 * commit object, and go into the next.
 */
#ifndef KRC_OUTPUT_BUCKET_BUCKET_H
#define KRC_OUTPUT_BUCKET_BUCKET_H

#include <stdatomic.h>

#include "archive/spool.h"
#include "base/partition_map.h"
#include "archive/survey.h"
#include "output/bucket/journal.h"
#include "output/targets/target.h"

struct krc_bucket {
    struct krc_journal_site site;
    struct krc_store *store; /* the owner's */
    int version;             /* of its settings, as they were read */
    bool has_objects;        /* before this run */
    struct krc_listing overview;
    atomic_bool needs_overview;
    atomic_bool is_untouched; /* this run has created it, and has claimed nothing yet */

    pthread_mutex_t mutex; /* for what follows */
    struct krc_partition_map places;
    struct krc_journal **journals;
    size_t count;
};

extern const struct krc_target_ops krc_bucket_target; /* its `state` is the bucket */

/* Makes no request, and sets the `pool`.  krc_bucket_close follows also after a failure; NULL is fine. */
int krc_bucket_open(struct krc_bucket **bucket, const struct krc_journal_site *site,
                    struct krc_store *store, krc_error *error) KRC_MUST_USE;
void krc_bucket_close(struct krc_bucket *bucket);

/* Finds or adds it.  It lives as long as the bucket. */
int krc_bucket_journal(struct krc_bucket *bucket, const char *topic, int32_t partition,
                       struct krc_journal **journal, krc_error *error) KRC_MUST_USE;

/* Begins to take over these partitions, unless they are claimed. */
int krc_bucket_claim(struct krc_bucket *bucket, const struct krc_replay_partition *partitions,
                     size_t count, krc_error *error) KRC_MUST_USE;

/* Completes the journal's next commit from the store, which no other thread may use. */
int krc_bucket_describe(struct krc_bucket *bucket, struct krc_journal *journal, const char *group,
                        const char *cluster_id, krc_error *error) KRC_MUST_USE;

/* The same for a commit that amends the newest: only what its missing files lose changes the state. */
int krc_bucket_amend(struct krc_bucket *bucket, struct krc_journal *journal, const char *group,
                     krc_error *error) KRC_MUST_USE;

/* ---- settings.c ------------------------------------------------------------------------------ */

/* Copies the settings into the store.  Returns their version; 0: no replay has begun here. */
int krc_bucket_load_settings(struct krc_bucket *bucket, krc_error *error) KRC_MUST_USE;

/* Copies them from the store, and returns as krc_storage_ops.put does. */
int krc_bucket_create_settings(struct krc_bucket *bucket, krc_error *error) KRC_MUST_USE;
int krc_bucket_change_setting(struct krc_bucket *bucket, const char *name, const char *value,
                              krc_error *error) KRC_MUST_USE;

/* Before the first commit, so that an earlier release refuses all of the bucket.  Sets `note` if it
 * was that of one. */
int krc_bucket_upgrade(struct krc_bucket *bucket, char note[KRC_UPGRADE_NOTE_MAX],
                       krc_error *error) KRC_MUST_USE;

/* Once they exist.  KRC_E_UNSUPPORTED: the server ignores If-None-Match. */
int krc_bucket_check_server(struct krc_bucket *bucket, krc_error *error) KRC_MUST_USE;

/* Takes all partitions over, and so publishes what is committed. */
int krc_bucket_recover(struct krc_bucket *bucket, krc_error *error) KRC_MUST_USE;

#endif
