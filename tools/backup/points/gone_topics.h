/*
 * Finds the points at which topics were deleted or recreated.  Topic ids are never reused, so both
 * searches bisect, and load few points.
 */
#ifndef KRC_BACKUP_POINTS_GONE_TOPICS_H
#define KRC_BACKUP_POINTS_GONE_TOPICS_H

#include "archive/manifest.h"
#include "backup/points/point.h"

/* A topic of an earlier point that is missing, recreated or truncated in the newest point. */
struct krc_gone_topic {
    /* The topic's name, which the manifest owns. */
    const char *name;
    enum { KRC_TOPIC_WAS_DELETED, KRC_TOPIC_WAS_RECREATED, KRC_TOPIC_WAS_TRUNCATED } fate;
    bool had_records;
    int64_t last_point; /* the id of the last point that has the topic */
    int64_t gone_ms;    /* the time of the next point */
};

struct krc_gone_topics {
    struct krc_gone_topic *list;
    size_t count;
};

/*
 * Adds the selected topics that are gone.  Of several topics of one name, it takes the last that
 * had records; a truncation of the current topic is a further entry.  Free the list after an error,
 * too.
 */
int krc_find_gone_topics(struct krc_gone_topics *gone, const struct krc_manifest *manifest,
                         const struct krc_saved_point *newest,
                         bool (*selects)(const void *selection, const char *topic,
                                         int32_t partition),
                         const void *selection, krc_error *error) KRC_MUST_USE;

/* Looks up a deleted or recreated topic by name.  Truncated topics are ignored. */
const struct krc_gone_topic *krc_gone_topic_named(const struct krc_gone_topics *gone,
                                                  const char *name);

/* ---- In a list of points --------------------------------------------------------------------- */

struct krc_point_topics {
    int64_t id;
    /* The result of krc_digest_of_topics, or 0 if it is not computed yet. */
    uint64_t digest;
    /* The comma-separated topics that have gone since the previous restore point, or NULL.  The
     * caller frees the string. */
    char *gone;
};

/*
 * Returns a digest that is equal for two points if no topic has come or gone between them. 0: the
 * point's logs are not loaded.
 */
uint64_t krc_digest_of_topics(const struct krc_saved_point *point);

/*
 * Sets each point's `gone` to the topics that have gone since the previous point.  `points` is
 * sorted newest first.
 */
int krc_mark_gone_topics(struct krc_point_topics *points, size_t count, struct krc_storage *storage,
                         krc_error *error) KRC_MUST_USE;

/*
 * The last point with a topic that the newest point lacks, cached for all of the topic's
 * partitions.  `topic` begins as "".
 */
struct krc_earlier_point {
    struct krc_storage *storage;
    const char *topic;
    /* The restore point that was found, or empty if no point has the topic. */
    struct krc_saved_point point;
};
int krc_find_earlier_point(struct krc_earlier_point *earlier, const char *topic,
                           krc_error *error) KRC_MUST_USE;

#endif
