/*
 * Predicts when a backup in a directory will have used up the space or the inodes of its disk.
 */
#ifndef KRC_BACKUP_RUN_DISK_ROOM_H
#define KRC_BACKUP_RUN_DISK_ROOM_H

#include <sys/statvfs.h>

#include "backup/points/run_record.h"

/* The disk resource that will run out first, and how soon. */
struct krc_shortage {
    const char *of; /* "space" or "inodes"; NULL: both last for more than a week */
    int64_t in_ms;
};

/*
 * Compares the backup's present size with the earlier one in `growth`, and updates `growth`.  Call it
 * only when the backup has caught up with its cluster.  It does no I/O.
 */
struct krc_shortage krc_predict_shortage(struct krc_growth *growth,
                                         const struct krc_archive_size *now,
                                         const struct statvfs *disk);

#endif
