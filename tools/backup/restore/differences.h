/*
 * Reports how restored topics will differ from the originals in the properties that a restore does
 * not set.
 */
#ifndef KRC_BACKUP_RESTORE_DIFFERENCES_H
#define KRC_BACKUP_RESTORE_DIFFERENCES_H

#include "backup/restore/restore.h"

/* Compares replicas and inherited settings for the plan, once the progress is known. */
int krc_restore_compare_topics(krc_restore *r) KRC_MUST_USE;

/* Refuses an existing topic whose cleanup policy would remove records that the original kept. */
int krc_restore_compare_policy(krc_restore *r, const struct krc_restore_topic *t) KRC_MUST_USE;

/* Compares the settings that an existing topic inherits from its brokers. */
int krc_restore_compare_inherited(krc_restore *r, const struct krc_restore_topic *t) KRC_MUST_USE;

#endif
