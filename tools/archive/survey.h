/*
 * Copies what the objects below _krc/ say into a store in memory (store_tables/snapshot.h).  It takes no lock
 * and changes nothing, so a replay may be running.
 */
#ifndef KRC_ARCHIVE_SURVEY_H
#define KRC_ARCHIVE_SURVEY_H

#include "archive/commit.h"
#include "archive/manifest.h"

/* The newest commit of each partition, without its state. */
struct krc_newest_commits {
    struct krc_commit_object *list;
    size_t count;
    krc_error *damage; /* the errors that `defers_damage` has put off; each names its partition */
    size_t damage_count;
};
void krc_newest_commits_free(struct krc_newest_commits *newest);

/*
 * Loads the newest states of all partitions, whoever owns them.  Free `newest` even after an error.
 */
int krc_survey_states(struct krc_storage *storage, struct krc_store *store,
                      struct krc_newest_commits *newest, krc_error *error) KRC_MUST_USE;

/* Like krc_survey_states, but the scope may omit topics.  Returns 1 if topics were omitted. */
int krc_survey_scope(struct krc_storage *storage, struct krc_store *store,
                     const struct krc_manifest_scope *scope, struct krc_newest_commits *newest,
                     krc_error *error) KRC_MUST_USE;

/*
 * Passes the listed files that have a replay's names, but lie beyond what the store has committed.
 * If the files were listed after a survey, pass the surveyed storage as `journals`, so that its
 * newer commits count.  Otherwise pass NULL.
 */
typedef int krc_stray_fn(void *arg, const char *name, const struct krc_file_id *id);
int krc_survey_strays(struct krc_storage *journals, struct krc_store *store,
                      const struct krc_listing *objects, krc_stray_fn *each, void *arg,
                      krc_error *error) KRC_MUST_USE;

#endif
