/*
 * Finds the settings and replicas with which the target will create the missing topics.
 */
#ifndef KRC_BACKUP_RESTORE_CREATION_H
#define KRC_BACKUP_RESTORE_CREATION_H

#include "backup/restore/restore.h"

/*
 * Sets the topics' `initial`, `replicas` and `preview`, and reports what the target rejects.  It
 * creates nothing.
 */
int krc_restore_negotiate_topics(krc_restore *r) KRC_MUST_USE;

#endif
