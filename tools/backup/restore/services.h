/* Tells services on krc.sql where a restore has moved their groups. */
#ifndef KRC_BACKUP_RESTORE_SERVICES_H
#define KRC_BACKUP_RESTORE_SERVICES_H

#include "backup/restore/restore.h"

/* Names each service's group.  The input must have been surveyed. */
int krc_restore_name_services(krc_restore *r) KRC_MUST_USE;

/* Fails with KRC_E_BUSY if members of a service would read a topic that the restore writes.  It asks
 * the target anew, because members may have come or gone since the plan was made. */
int krc_restore_refuse_running_services(krc_restore *r) KRC_MUST_USE;

/* Replaces `*metadata` by a move if the offset is a service's.  `translated` is where its next record
 * was restored. */
int krc_restore_mark_service(const krc_restore *r, const struct krc_restore_group *g,
                             int64_t translated, struct krc_arena *texts,
                             const char **metadata) KRC_MUST_USE;

#endif
