/*
 * A member takes a partition over: its output goes on, or a new file begins, or it refuses, because
 * records would be written twice or not at all.
 */
#include <string.h>

#include "replay/partition.h"

static int refuse_topic(const struct krc_partition_writer *writer, krc_error *error)
{
    return krc_fail(error, KRC_E_RECREATED,
                    "%s-%d was recreated after offsets up to %lld were written to %s: use a new "
                    "target for the new topic",
                    writer->place.topic, (int)writer->place.partition,
                    (long long)writer->history.base.to, writer->run->output.path);
}

static int refuse_back(const struct krc_partition_writer *writer, int64_t stored, krc_error *error)
{
    const struct krc_start *group = &writer->joined.start;
    const char *id = writer->run->config->group_id, *to = writer->run->output.path;
    if (!group->found)
        return krc_fail(error, KRC_E_MISMATCH,
                        "group %s no longer has a committed offset of %s-%d (deleted or expired), "
                        "and %s has records up to %lld: reading from the start would write them "
                        "again; find where the outputs of all members end, and commit that offset "
                        "with krc offsets reset --to-offset",
                        id, writer->place.topic, (int)writer->place.partition, to,
                        (long long)stored);
    return krc_fail(
        error, KRC_E_MISMATCH,
        "group %s was set back to offset %lld of %s-%d, and %s has records up to %lld: they would "
        "be written again; move the group forward, or use another target and group",
        id, (long long)group->offset, writer->place.topic, (int)writer->place.partition, to,
        (long long)stored);
}

/* The output was restored from an older copy, or the disk has lost data that it had confirmed. */
static int refuse_hole(const struct krc_partition_writer *writer, int64_t stored, int64_t reach,
                       krc_error *error)
{
    return krc_fail(
        error, KRC_E_MISMATCH,
        "group %s has offsets of %s-%d up to %lld as written to %s, which ends at %lld: no other "
        "member has the records in between, so they are missing; replay them without the group "
        "into another target, and restart this member with a new target",
        writer->run->config->group_id, writer->place.topic, (int)writer->place.partition,
        (long long)reach, writer->run->output.path, (long long)(stored > 0 ? stored : 0));
}

/* The group was set back or deleted, and another member has read on from there. */
static int refuse_double(const struct krc_partition_writer *writer,
                         const struct krc_ownership *owner, int64_t stored, krc_error *error)
{
    return krc_fail(error, KRC_E_MISMATCH,
                    "%s-%d: %s has records up to %lld, and another member has them from %lld on "
                    "(sink %s), because group %s was set back or deleted: use a new target",
                    writer->place.topic, (int)writer->place.partition, writer->run->output.path,
                    (long long)stored, (long long)owner->from, owner->sink,
                    writer->run->config->group_id);
}

/* Compares what the output has with what the group has committed. */
static int compare(const struct krc_partition_writer *writer, const struct krc_start *stored,
                   krc_error *error)
{
    const struct krc_joined *joined = &writer->joined;
    const char *us = writer->run->sink_id;
    int64_t offset = joined->start.offset, to = stored->found ? stored->offset : -1;
    int64_t reach = krc_lineage_reach(&joined->lineage, us, offset);
    const struct krc_ownership *owner = krc_lineage_owner(&joined->lineage, to - 1, offset);
    if (stored->found && krc_is_other_topic(&stored->topic_id, &writer->place.topic_id))
        return refuse_topic(writer, error);
    if (stored->found && (!joined->start.found || offset < to))
        return refuse_back(writer, to, error);
    if (reach > to)
        return refuse_hole(writer, to, reach, error);
    if (to > writer->history.base.from && owner != NULL && strcmp(owner->sink, us) != 0)
        return refuse_double(writer, owner, to, error);
    return KRC_OK;
}

static void report_moved(const struct krc_partition_writer *writer, int64_t from)
{
    int64_t to = writer->joined.start.offset;
    krc_run_event(writer->run, KRC_EVENT_RESET, &writer->place, from, to,
                  "offsets %lld to %lld are not written here: group %.200s was moved past them, "
                  "and krc cannot tell whether another member has written them",
                  (long long)from, (long long)to - 1, writer->run->config->group_id);
}

int krc_writer_take_over(struct krc_partition_writer *writer, struct krc_start *start,
                         krc_error *error)
{
    struct krc_joined *joined = &writer->joined;
    const struct krc_ownership *last = krc_lineage_last(&joined->lineage);
    bool is_ours = last == NULL || strcmp(last->sink, writer->run->sink_id) == 0;
    KRC_TRY(compare(writer, start, error));
    if (start->found && joined->start.offset == start->offset && is_ours) {
        joined->owned_from = last != NULL ? last->from : writer->history.base.from;
        return 1;
    }
    if (start->found && last == NULL)
        report_moved(writer, start->offset);
    joined->owned_from = -1;
    *start = joined->start;
    return 0;
}
