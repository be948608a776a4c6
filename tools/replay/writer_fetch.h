/*
 * Maps a writer to the fetch state of its partition, and back.  Only for a writer that reads a
 * cluster.
 */
#ifndef KRC_REPLAY_WRITER_FETCH_H
#define KRC_REPLAY_WRITER_FETCH_H

#include "consumer/source/cluster_source.h"
#include "replay/partition.h"

static inline struct krc_partition_fetch *krc_writer_fetch(const struct krc_partition_writer *w)
{
    return krc_cluster_source_of(w->tracker.source)->fetch;
}

static inline struct krc_partition_writer *krc_writer_of(struct krc_source *source)
{
    return krc_cluster_source_of(source)->fetch->owner;
}

#endif
