/*
 * Copies what the objects below _krc/ say into a store in memory (store/snapshot.h).  It takes no lock
 * and changes nothing, so a replay may be running.
 */
#ifndef KRC_ARCHIVE_SURVEY_H
#define KRC_ARCHIVE_SURVEY_H

#include "archive/commit.h"

/* 1: done; 0: there is no _krc/settings.  This comes first. */
int krc_survey_settings(struct krc_storage *storage, struct krc_store *store,
                        krc_error *error) KRC_MUST_USE;

/* The newest states of all partitions, whoever owns them. */
int krc_survey_states(struct krc_storage *storage, struct krc_store *store,
                      krc_error *error) KRC_MUST_USE;

/* The same, and the rows of all their files, which reads every commit object.  A file is finished if
 * a commit says that it is published.  `objects` are listed afterwards, so a finished file that they
 * lack is gone.  Free them also after an error. */
int krc_survey_files(struct krc_storage *storage, struct krc_store *store,
                     struct krc_listing *objects, krc_error *error) KRC_MUST_USE;

#endif
