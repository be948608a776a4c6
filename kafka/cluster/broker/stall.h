/*
 * Reports what keeps a reader from making progress: after five seconds, and then every half a
 * minute.
 *
 * Where something goes wrong, its place keeps the error (a connection its text, a partition its
 * code).  A look goes through all places and finds what lasts.
 */
#ifndef KRC_KAFKA_CLUSTER_BROKER_STALL_H
#define KRC_KAFKA_CLUSTER_BROKER_STALL_H

#include "kafka/cluster/broker/link.h"

/* Of one place: when its error is to be noted next, by the cluster's clock.  0: it has none. */
struct krc_stall {
    int64_t note_ms;
};

/* There is an error, since now unless there was one already. */
static inline void krc_stall_begin(struct krc_stall *stall, int64_t now_ms)
{
    enum { FIRST_MS = 5000 };
    if (stall->note_ms == 0)
        stall->note_ms = now_ms + FIRST_MS;
}

/* The same, and whether it is to be noted now. */
static inline bool krc_stall_is_due(struct krc_stall *stall, int64_t now_ms)
{
    enum { AGAIN_MS = 30000 };
    krc_stall_begin(stall, now_ms);
    if (now_ms < stall->note_ms)
        return false;
    stall->note_ms = now_ms + AGAIN_MS;
    return true;
}

/* One look through all places: to note what lasts, or to describe all there is. */
struct krc_look {
    const struct krc_link *link;
    char *text; /* where it is described; NULL: it is noted */
    size_t size;
    enum krc_kind kind; /* of its notes */
    bool any;           /* something was found */
    int notes, more;    /* that were noted, and that would be too many */
};

/* An error of that place; `topic` is "" where it is not about one. */
void krc_look_found(struct krc_look *look, struct krc_stall *stall, const char *topic,
                    const char *format, ...) KRC_PRINTF(4, 5);

/* The same for a request that is repeated after this error code; 0: it got no result. */
void krc_look_failed(struct krc_look *look, struct krc_stall *stall, const struct krc_api *api,
                     int16_t error_code);

/* It has none. */
void krc_look_fine(const struct krc_look *look, struct krc_stall *stall);

/* Adds a sentence to the description. */
void krc_look_append(struct krc_look *look, const char *topic, const char *sentence);

#endif
