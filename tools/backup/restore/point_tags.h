/*
 * Where a restore cannot use the group of point_marks.h, its transactional ids show its point.  The
 * coordinator keeps each id's timeout, and tells it to whoever may use the id.  So the timeout's
 * milliseconds beyond a whole second are a *tag*: a hash of the point.  A timeout of whole seconds
 * has no tag.
 */
#ifndef KRC_BACKUP_RESTORE_POINT_TAGS_H
#define KRC_BACKUP_RESTORE_POINT_TAGS_H

#include "backup/restore/restore.h"

/* Hashes a point's id.  The modulus is prime, because scheduled points' ids end alike. */
static inline int krc_tag_of_point(int64_t id)
{
    return 1 + (int)(id % 997);
}

/*
 * Call it after the plan is made.  Returns a tag of the topics that have restored records, and
 * prefers a tag that differs from that of the plan's point. 0: no tag, or the brokers do not tell,
 * as before Kafka 3.0.
 */
int krc_restore_read_tag(krc_restore *r) KRC_MUST_USE;

int krc_restore_remove_tags(krc_restore *r) KRC_MUST_USE;

#endif
