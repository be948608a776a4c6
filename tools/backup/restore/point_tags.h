/*
 * Records a running restore's point in its transaction timeout, if the restore cannot use the group
 * krc-restore (point_marks.h).  The coordinator keeps each id's timeout, and tells it to whoever
 * may use the id.  So the timeout's milliseconds beyond a whole second are a *tag*: a hash of the
 * point.  A timeout of whole seconds has no tag.
 */
#ifndef KRC_BACKUP_RESTORE_POINT_TAGS_H
#define KRC_BACKUP_RESTORE_POINT_TAGS_H

#include "backup/restore/restore.h"

/* Hashes a point's id.  The modulus is prime, because scheduled points' ids end alike. */
static inline int krc_tag_of_point(int64_t id)
{
    return 1 + (int)(id % 997);
}

/* Reads the hash of a restore point that an earlier run has left in the transaction timeouts of the
 * partly restored topics.  It prefers a hash that does not match the plan's point.  Returns 0 if
 * there is no hash, or the brokers do not report timeouts, as before Kafka 3.0.  Call it after the
 * plan is made. */
int krc_restore_read_tag(krc_restore *r) KRC_MUST_USE;

int krc_restore_remove_tags(krc_restore *r) KRC_MUST_USE;

#endif
