/*
 * Makes batches smaller for a slow member.  A member that needs too long for a batch loses its
 * partitions, and would get the same batch again for ever.  So its batches become smaller, and grow
 * again once it has been quick for a while.
 */
#ifndef KRC_CONSUMER_PACE_H
#define KRC_CONSUMER_PACE_H

#include <stdbool.h>
#include <stdint.h>

struct krc_paced_batch {
    const char *topic;
    int32_t partition;
    int32_t records; /* 0: there is no batch */
    int64_t offset;
};

struct krc_pace {
    int64_t records_max;           /* max.poll.records, or less */
    struct krc_paced_batch handed; /* since the last poll */
    struct krc_paced_batch slow;   /* the last one, if it took too long */
    int64_t polled_ms, took_ms;
    int64_t shrunk_ms;
    uint64_t losses;                /* of the member, as far as they were looked at */
    struct krc_paced_batch suspect; /* a single record that was lost */
    unsigned strikes, others;       /* how often that one was lost; and others since */
};

/* At each poll.  `allowed_ms`: how long the application may stay away. */
void krc_pace_poll(struct krc_pace *pace, int64_t now_ms, int64_t allowed_ms, int64_t configured);

/* The member has lost its partitions. */
enum krc_pace_verdict {
    KRC_PACE_BLAMELESS,
    KRC_PACE_SHRUNK,
    KRC_PACE_HOPELESS, /* `suspect` alone takes too long, again and again */
};
enum krc_pace_verdict krc_pace_lost(struct krc_pace *pace, int64_t now_ms, int64_t allowed_ms);

#endif
