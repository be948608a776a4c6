/*
 * Calculates how fast a backup grows, and how long its disk will last.
 *
 * The rate comes from the backup's own size, because the free space also jumps when other programs
 * write.  It is measured over a day, so that neither a burst nor the time between two prunes looks like
 * a trend.  On a backup's first day an hour is enough, because a wrong setup can fill a disk by then.
 */
#include "backup/run/disk_room.h"

#include "base/bytes.h"

enum {
    FIRST_WINDOW_MS = 60 * 60 * 1000,
    GROWTH_WINDOW_MS =
        23 * FIRST_WINDOW_MS,              /* nightly runs may be a little less than a day apart */
    HORIZON_MS = 8 * 24 * FIRST_WINDOW_MS, /* a week, and a day until the next prediction */
    SMALL_FILE_BYTES = 4096,               /* what even the smallest file takes on most disks */
};

static void note_if_sooner(struct krc_shortage *soonest, const char *of, double left, double used,
                           int64_t window_ms)
{
    if (used > 0 && left / used * (double)window_ms < (double)soonest->in_ms)
        *soonest = (struct krc_shortage){of, (int64_t)(left / used * (double)window_ms)};
}

struct krc_shortage krc_predict_shortage(struct krc_growth *g, const struct krc_archive_size *now,
                                         const struct statvfs *disk)
{
    struct krc_shortage soonest = {NULL, HORIZON_MS};
    if (g->base.measured_ms == 0 || g->base.measured_ms > now->measured_ms)
        g->base = *now;
    int64_t passed_ms = now->measured_ms - g->base.measured_ms;
    int64_t window_ms = krc_greatest(passed_ms, g->is_mature ? GROWTH_WINDOW_MS : FIRST_WINDOW_MS);
    double files = (double)(now->files - g->base.files);
    double bytes = (double)(now->bytes - g->base.bytes) + files * SMALL_FILE_BYTES;

    /* A file system reports a total of 0 for what it does not count. */
    if (disk->f_files > 0)
        note_if_sooner(&soonest, "inodes", (double)disk->f_favail, files, window_ms);
    if (disk->f_blocks > 0)
        note_if_sooner(&soonest, "space", (double)disk->f_bavail * (double)disk->f_frsize, bytes,
                       window_ms);
    if (soonest.of != NULL || passed_ms >= GROWTH_WINDOW_MS)
        g->full_ms = soonest.of != NULL ? now->measured_ms + soonest.in_ms : 0;

    /* A peak stays the base for over a week, so a size that rises and falls weekly has no growth. */
    if (passed_ms >= (bytes >= 0 ? GROWTH_WINDOW_MS : HORIZON_MS)) {
        g->base = *now;
        g->is_mature = true;
    }
    return soonest;
}
