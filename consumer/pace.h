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
    int64_t records_max;           /* the current limit of a batch, at most max.poll.records */
    struct krc_paced_batch handed; /* the batch delivered since the last poll */
    struct krc_paced_batch slow;   /* the last batch, if it took too long */
    int64_t polled_ms, took_ms;
    int64_t shrunk_ms;
    uint64_t losses; /* how many of the member's losses of its partitions were already handled */
    /* A batch of a single record that the application was processing when the member lost its
     * partitions. */
    struct krc_paced_batch suspect;
    /* How often `suspect` has made the member lose its partitions, and how often other records
     * have. */
    unsigned strikes, others;
    /* How long the last flush for krc_read took, and how often in a row a flush has made the member
     * lose its partitions.  `is_flush_new` says that no loss has followed the last flush yet. */
    int64_t flush_ms;
    unsigned flush_strikes;
    bool is_flush_new;
};

/* Times the last batch.  Call it in each poll.  `allowed_ms` is the limit between two polls. */
void krc_pace_poll(struct krc_pace *pace, int64_t now_ms, int64_t allowed_ms, int64_t configured);

static inline void krc_pace_flushed(struct krc_pace *pace, int64_t took_ms)
{
    if (pace->is_flush_new)
        pace->flush_strikes = 0;
    pace->flush_ms = took_ms;
    pace->is_flush_new = true;
}

static inline bool krc_pace_is_flush_slow(const struct krc_pace *pace, int64_t allowed_ms)
{
    return pace->is_flush_new && pace->flush_ms >= allowed_ms;
}

/* The result of krc_pace_lost, which is called when the member has lost its partitions. */
enum krc_pace_verdict {
    KRC_PACE_BLAMELESS,
    KRC_PACE_SHRUNK,
    KRC_PACE_HOPELESS, /* processing a single record has repeatedly taken too long */
    KRC_PACE_HOPELESS_FLUSH,
};
enum krc_pace_verdict krc_pace_lost(struct krc_pace *pace, int64_t now_ms, int64_t allowed_ms);

#endif
