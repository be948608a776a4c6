/*
 * An archive whose only state is its journals: a bucket, or the copy of one in a directory.  The replay
 * works with a store in memory, as it does with one on disk.  A partition's rows come from its newest
 * commit object, and go into the next.
 */
#ifndef KRC_OUTPUT_JOURNAL_JOURNALS_H
#define KRC_OUTPUT_JOURNAL_JOURNALS_H

#include <stdatomic.h>

#include "archive/spool.h"
#include "base/partition_map.h"
#include "archive/survey.h"
#include "output/journal/journal.h"
#include "output/targets/target.h"

struct krc_journals {
    struct krc_journal_site site;
    struct krc_store *store; /* borrowed */
    /* The format version that the archive's settings had when they were read. */
    int version;
    bool has_objects; /* the archive had objects before this run */
    struct krc_listing overview;
    atomic_bool needs_overview;
    atomic_bool is_untouched; /* this run has created the archive, and has claimed nothing yet */

    pthread_mutex_t mutex; /* guards the fields below */
    struct krc_partition_map places;
    struct krc_journal **list;
    size_t count;
};

extern const struct krc_target_ops krc_journals_target; /* its `state` is a krc_journals */

/*
 * Sets `site.pool`, and makes no request.  Close the result even after a failure; it may be NULL.
 */
int krc_journals_open(struct krc_journals **journals, const struct krc_journal_site *site,
                      struct krc_store *store, krc_error *error) KRC_MUST_USE;
void krc_journals_close(struct krc_journals *journals);

/* Finds or adds a partition's journal, which lives until krc_journals_close. */
int krc_journals_find(struct krc_journals *journals, const char *topic, int32_t partition,
                      struct krc_journal **journal, krc_error *error) KRC_MUST_USE;

/* Begins to take over these partitions, unless they are claimed. */
int krc_journals_claim(struct krc_journals *journals, const struct krc_replay_partition *partitions,
                       size_t count, krc_error *error) KRC_MUST_USE;

/* Completes the journal's next commit from the store, which no other thread may use. */
int krc_journals_describe(struct krc_journals *journals, struct krc_journal *journal,
                          const char *group, const char *cluster_id, krc_error *error) KRC_MUST_USE;

/*
 * Like krc_journals_describe, for a commit that amends the newest commit.  The state changes only
 * by the losses of its missing files.
 */
int krc_journals_amend(struct krc_journals *journals, struct krc_journal *journal,
                       const char *group, krc_error *error) KRC_MUST_USE;

/* ---- settings.c ------------------------------------------------------------------------------ */

/* Copies the settings into the store.  Returns their version; 0: no replay has begun here. */
int krc_journals_load_settings(struct krc_journals *journals, krc_error *error) KRC_MUST_USE;

/* Copies the settings from the store, and returns as krc_storage_ops.put does. */
int krc_journals_create_settings(struct krc_journals *journals, krc_error *error) KRC_MUST_USE;
int krc_journals_change_setting(struct krc_journals *journals, const char *name, const char *value,
                                krc_error *error) KRC_MUST_USE;

/* Raises the format version before the first commit, so that an earlier release refuses the whole
 * archive.  Sets `note` if the version was older. */
int krc_journals_upgrade(struct krc_journals *journals, char note[KRC_UPGRADE_NOTE_MAX],
                         krc_error *error) KRC_MUST_USE;

/*
 * Checks the server's conditional writes; call it once the settings exist.  KRC_E_UNSUPPORTED: the
 * server ignores If-None-Match.
 */
int krc_journals_check_server(struct krc_journals *journals, krc_error *error) KRC_MUST_USE;

/* Takes all partitions over, and so publishes what is committed. */
int krc_journals_recover(struct krc_journals *journals, krc_error *error) KRC_MUST_USE;

#endif
