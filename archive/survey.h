/*
 * Copies what the objects below _krc/ say into a store in memory (store/snapshot.h).  It takes no lock
 * and changes nothing, so a replay may be running.
 */
#ifndef KRC_ARCHIVE_SURVEY_H
#define KRC_ARCHIVE_SURVEY_H

#include "archive/commit.h"

/* The newest states of all partitions, whoever owns them. */
int krc_survey_states(struct krc_storage *storage, struct krc_store *store,
                      krc_error *error) KRC_MUST_USE;

/* The same, and the rows of all their files, which reads every commit object.  A file is finished if
 * a commit says that it is published. */
int krc_survey_files(struct krc_storage *storage, struct krc_store *store,
                     krc_error *error) KRC_MUST_USE;

/* Passes the listed files that have a replay's names, but lie beyond what the store has committed.  If
 * they were listed after a survey, `journals` is its storage, whose newer commits count; else NULL. */
typedef int krc_stray_fn(void *arg, const char *name, const struct krc_file_id *id);
int krc_survey_strays(struct krc_storage *journals, struct krc_store *store,
                      const struct krc_listing *objects, krc_stray_fn *each, void *arg,
                      krc_error *error) KRC_MUST_USE;

#endif
