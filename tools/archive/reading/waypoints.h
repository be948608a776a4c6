/*
 * Remembers places in files at which a reader can begin.
 *
 * Timestamps may be in any order, and files have no index.  So a search for a time has to pass all earlier
 * records once.  It leaves *waypoints*, which spare the next search and the reader the same walk.
 */
#ifndef KRC_ARCHIVE_READING_WAYPOINTS_H
#define KRC_ARCHIVE_READING_WAYPOINTS_H

#include <pthread.h>

#include "archive/manifest.h"
#include "base/partition_map.h"

/* The least number of a file's bytes between two waypoints. */
enum { KRC_WAYPOINT_BYTES = 256 << 10 };

/* All zero: the beginning of the file. */
struct krc_waypoint {
    int64_t offset;    /* of the next batch or line */
    int64_t newest_ms; /* no record before it is later */
    int64_t at;        /* the byte of the file at which to begin; a frame, if it is compressed */
    int64_t plain_at;  /* where that frame is in a decompressed segment */
    int64_t passed; /* the decompressed bytes of a segment before the batch, or the earlier lines */
};

/* Any thread may use it.  Initialise the mutex, and zero the rest. */
struct krc_waypoints {
    pthread_mutex_t mutex;
    struct krc_partition_map by_path;
    struct krc_waypoint_list *routes;
    size_t count;
};

void krc_waypoints_free(struct krc_waypoints *waypoints);

/* Adds a waypoint after the file's others.  Without memory, it is left out. */
void krc_waypoints_add(struct krc_waypoints *waypoints, const struct krc_manifest_file *file,
                       struct krc_waypoint waypoint);

/* Returns the last waypoint before which all records have lower offsets, or else earlier times. */
struct krc_waypoint krc_waypoint_before(struct krc_waypoints *waypoints,
                                        const struct krc_manifest_file *file, int64_t offset,
                                        int64_t timestamp_ms);

#endif
