/*
 * Decides whether to continue the history of a partition whose last commit is from another cluster
 * or an unknown topic, or that a backup saves anew.
 */
#ifndef KRC_REPLAY_MOVE_H
#define KRC_REPLAY_MOVE_H

#include "base/partition_map.h"
#include "replay/anchor_check.h"

static inline void krc_writer_continue_if(bool is_same_log, struct krc_partition_writer *writer,
                                          struct krc_start *start)
{
    if (is_same_log) {
        krc_history_move(&writer->history, start);
        krc_writer_cut_anchors(writer, 0);
        start->topic_id = writer->place.topic_id;
        writer->has_unstored_facts = true;
    }
    start->is_of_other_log = !is_same_log;
}

/*
 * Handles a move to another cluster.  A replay gets here only if it has found no difference
 * (move_check.h).  A backup has listed the partitions that continue (backup/run/moved_cluster.h).
 */
static inline void krc_writer_move(struct krc_partition_writer *w, struct krc_start *start)
{
    const struct krc_partition_map *continued = krc_supervisor_of(w->run->config)->continued;
    if (continued == NULL)
        krc_history_move(&w->history, start);
    else
        krc_writer_continue_if(
            krc_partition_map_find(continued, w->place.topic, w->place.partition) != NULL, w,
            start);
}

/*
 * Decides whether a history without a topic id continues.  Continuing the history of a deleted
 * topic would lose records (backup/run/unknown_topic.h).
 */
static inline int krc_writer_identify_topic(struct krc_partition_writer *w, struct krc_start *start,
                                            krc_error *error)
{
    const struct krc_supervisor *supervisor = krc_supervisor_of(w->run->config);
    if (supervisor->continues == NULL || !start->found || start->is_of_other_log ||
        !krc_uuid_is_zero(&start->topic_id) || krc_uuid_is_zero(&w->place.topic_id))
        return KRC_OK;
    const struct krc_history_end end = {w->place.topic, w->place.partition, w->history.number,
                                        start->offset};
    int continues =
        KRC_AWAY(w->client, supervisor->continues(supervisor->continues_arg, &end, error));
    KRC_TRY(continues);
    krc_writer_continue_if(continues, w, start);
    if (!continues)
        krc_run_note(w->run, KRC_KIND_REMARK, &w->place, 0, 0,
                     "its topic id is not saved, and its records do not prove that it is the same "
                     "topic, so it counts as recreated");
    return KRC_OK;
}

static inline bool krc_writer_is_renewed(const struct krc_partition_writer *w)
{
    const struct krc_partition_map *all = krc_supervisor_of(w->run->config)->renewed;
    const size_t *ending =
        all != NULL ? krc_partition_map_find(all, w->place.topic, w->place.partition) : NULL;
    return ending != NULL && *ending == (size_t)w->history.number;
}

#endif
