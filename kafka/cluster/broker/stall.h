/*
 * Reports errors that keep a reader from making progress: after 5 seconds, and then every 30
 * seconds.
 *
 * Each object stores its own last error: a connection stores a message, and a partition an error
 * code.  A scan (struct krc_stall_scan) visits all objects and finds the errors that persist.
 */
#ifndef KRC_KAFKA_CLUSTER_BROKER_STALL_H
#define KRC_KAFKA_CLUSTER_BROKER_STALL_H

#include "kafka/cluster/broker/link.h"

/* When to report an object's error next, by the cluster's clock.  0: the object has no error. */
struct krc_stall {
    int64_t note_ms;
};

/* Starts the timer for an error, unless it is already running. */
static inline void krc_stall_begin(struct krc_stall *stall, int64_t now_ms)
{
    enum { FIRST_MS = 5000 };
    if (stall->note_ms == 0)
        stall->note_ms = now_ms + FIRST_MS;
}

/* Like krc_stall_begin, but also returns whether to report the error now. */
static inline bool krc_stall_is_due(struct krc_stall *stall, int64_t now_ms)
{
    enum { AGAIN_MS = 30000 };
    krc_stall_begin(stall, now_ms);
    if (now_ms < stall->note_ms)
        return false;
    stall->note_ms = now_ms + AGAIN_MS;
    return true;
}

/* One scan of all objects.  It either reports persistent errors as notes, or describes all current
 * errors in `text`. */
struct krc_stall_scan {
    const struct krc_link *link;
    char *text; /* receives the description; NULL: report notes instead */
    size_t size;
    enum krc_kind kind; /* the kind of the notes */
    bool any;           /* an error was found */
    int notes, more;    /* how many errors were reported, and how many were over the limit */
};

/* Adds an error of the object that owns `stall`.  `topic` is "" if the error is not about a
 * topic. */
void krc_stall_found(struct krc_stall_scan *scan, struct krc_stall *stall, const char *topic,
                     const char *format, ...) KRC_PRINTF(4, 5);

/* Like krc_stall_found, for a request that is being retried after `error_code`.  A code of 0 means
 * that the request got no result. */
void krc_stall_retrying(struct krc_stall_scan *scan, struct krc_stall *stall,
                        const struct krc_api *api, int16_t error_code);

/* Records that the object that owns `stall` has no error. */
void krc_stall_clear(const struct krc_stall_scan *scan, struct krc_stall *stall);

/* Adds a sentence to the description. */
void krc_stall_describe(struct krc_stall_scan *scan, const char *topic, const char *sentence);

#endif
