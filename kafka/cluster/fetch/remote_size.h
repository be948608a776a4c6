/*
 * Decides how much a fetch asks of a broker's remote storage.  No I/O.
 *
 * Each partition of a request is one remote read, whose time hardly depends on its size, so large
 * reads pay.  But the broker has few threads for them, and drops the reads that are unfinished at its
 * deadline (remote.fetch.max.wait.ms).  Older brokers read only the first partition.  So sizes grow
 * while responses begin well before the deadline, and shrink when they come close or lack records.
 */
#ifndef KRC_KAFKA_CLUSTER_FETCH_REMOTE_SIZE_H
#define KRC_KAFKA_CLUSTER_FETCH_REMOTE_SIZE_H

#include <stdbool.h>
#include <stdint.h>

struct krc_remote_size {
    int64_t partitions, bytes; /* how many partitions to request, and how much of each */
    int64_t batch_bytes;       /* the largest recent batch; a lower limit would return nothing */
    int64_t base_ms;           /* the part of the delay that smaller reads would not save */
    int cautious;              /* sizes grow slowly for this many responses */
};

struct krc_remote_response {
    int64_t limit;         /* the request's limit for each partition */
    int64_t filled, empty; /* the partitions with and without records; errors count as neither */
    int64_t batch_bytes;   /* the largest first batch of a partition */
    int64_t delay_ms;      /* the time until the response began, without the round trip */
    bool wants_more;       /* the limit has cut off records that a reader wants */
    bool is_link_slow;     /* a larger response might exceed request.timeout.ms */
};

struct krc_remote_size krc_remote_size_initial(int64_t partition_bytes);
void krc_remote_size_answered(struct krc_remote_size *size,
                              const struct krc_remote_response *response);

#endif
