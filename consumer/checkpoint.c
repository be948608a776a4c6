/*
 * Gives a partition's position to the application as a value, and continues at such a value.
 */
#include <stdio.h>

#include "consumer/checkpoint_text.h"
#include "consumer/private.h"

struct krc_sought_checkpoint {
    struct krc_checkpoint_facts facts;
    /* The first generation of the metadata that is certainly newer than the checkpoint. */
    uint64_t newer_generation;
};

/* ---- Continuing at a checkpoint --------------------------------------------------------------- */

/* Refuses a checkpoint of another cluster.  If the topics have moved, it keeps only the offset. */
static int check_its_cluster(const struct krc_assigned_partition *assigned,
                             struct krc_checkpoint_facts *facts, krc_error *error)
{
    const struct krc_topic_partition *place = &assigned->place;
    const char *here = krc_cluster_name(assigned->krc);
    int64_t offset = facts->start.offset;
    if (here[0] == '\0' || facts->cluster_id[0] == '\0' || strcmp(here, facts->cluster_id) == 0)
        return KRC_OK;
    if (krc_handle_here(assigned->krc).moved) {
        *facts = (struct krc_checkpoint_facts){.start = {.offset = offset, .epoch = -1}};
        return KRC_OK;
    }
    int rc =
        krc_fail(error, KRC_E_MISMATCH,
                 "%s-%d: the checkpoint is from cluster \"%s\", and this is cluster \"%s\", "
                 "where its offset could skip or repeat records: if the topic was copied, find "
                 "the new offset with krc offsets translate, and clear the checkpoint's text",
                 place->topic, (int)place->partition, facts->cluster_id, here);
    krc_error_at(error, place->topic, place->partition, offset, -1);
    return rc;
}

/*
 * Tells a cluster's partition which topic its position is in, and returns whether it may be opened.
 * If the metadata has another topic id, either id may be the old one, because another member may
 * have seen a recreation first.  Only newer metadata decides that.
 */
static bool expect_topic(struct krc_assigned_partition *assigned)
{
    struct krc_metadata *metadata = &assigned->krc->client->cluster.metadata;
    const struct krc_uuid *id = &assigned->origin.sought->facts.start.topic_id;
    if (assigned->opening > 0 && krc_uuid_differs(id, &assigned->place.topic_id)) {
        krc_history_begin(&assigned->history);
        krc_work_recreated(&assigned->work);
    }
    if (!krc_uuid_is_zero(id) && !krc_uuid_is_zero(&assigned->topic->id))
        assigned->place.topic_id = *id;
    if (!krc_uuid_differs(id, &assigned->topic->id) ||
        metadata->generation >= assigned->origin.sought->newer_generation)
        return true;
    krc_metadata_want(metadata);
    return false;
}

/* The epoch of a group's offset may have no record at all, so its one offset is not taken as read. */
static struct krc_epochs epochs_read(const struct krc_start *start)
{
    struct krc_epochs read = start->epochs;
    int64_t first_end = read.count > 1 ? read.first[1] : read.end;
    if (read.incomplete && read.count > 0 && read.first[0] + 1 == first_end)
        read.first[0] = first_end;
    return read;
}

static int open_at_checkpoint(struct krc_assigned_partition *assigned, krc_error *error)
{
    const struct krc_start *start = &assigned->origin.sought->facts.start;
    struct krc_tracker *tracker = &assigned->tracker;
    KRC_TRY(check_its_cluster(assigned, &assigned->origin.sought->facts, error));
    if (assigned->topic != NULL && !expect_topic(assigned))
        return KRC_OK; /* the partition keeps waiting */
    KRC_TRY(krc_assigned_open_at(assigned, start->offset, error));
    assigned->open_again = NULL;
    if (krc_history_unprotected(&assigned->history, start))
        krc_note_unprotected(assigned->krc, &assigned->place);
    /* A cluster's source reports a recreation by itself, but that of a log directory does not. */
    if (krc_uuid_differs(&start->topic_id, &assigned->place.topic_id))
        return krc_tracker_assign(tracker, KRC_STORED, start, error);
    tracker->source->resumed = (struct krc_resumption){true, start->offset, start->absent};
    return krc_tracker_recall(tracker, epochs_read(start), start->epoch, error);
}

static int read_checkpoint(const struct krc_assigned_partition *assigned,
                           const struct krc_checkpoint *checkpoint,
                           struct krc_checkpoint_facts *facts, krc_error *error)
{
    const struct krc_topic_partition *place = &assigned->place;
    if (checkpoint->next_offset < 0)
        return krc_fail(error, KRC_E_INVALID,
                        "%s-%d: cannot seek to a checkpoint at offset %lld: must be 0 or greater",
                        place->topic, (int)place->partition, (long long)checkpoint->next_offset);
    int rc = krc_checkpoint_parse(checkpoint, facts);
    if (rc < 0)
        return krc_fail(error, rc,
                        "%s-%d: the checkpoint's text \"%.200s\" %s, or clear the text to continue "
                        "at offset %lld without its checks",
                        place->topic, (int)place->partition, checkpoint->text,
                        rc == KRC_E_UNSUPPORTED ? "is from a newer krc: upgrade"
                                                : "is damaged or incomplete: store it unchanged",
                        (long long)checkpoint->next_offset);
    return check_its_cluster(assigned, facts, error);
}

static int seek_checkpoint(krc *handle, const char *topic, int32_t partition,
                           const struct krc_checkpoint *checkpoint, krc_error *error)
{
    struct krc_assigned_partition *assigned = krc_find_assigned(handle, topic, partition);
    struct krc_sought_checkpoint sought = {0};
    if (assigned == NULL || checkpoint->text[0] == '\0')
        return krc_seek(handle, topic, partition, checkpoint->next_offset, error);
    KRC_TRY(read_checkpoint(assigned, checkpoint, &sought.facts, error));
    if (handle->client != NULL) /* the next response may be to a request from before this call */
        sought.newer_generation = handle->client->cluster.metadata.generation + 2;
    struct krc_sought_checkpoint *copy = malloc(sizeof *copy);
    if (copy == NULL)
        return krc_fail_nomem(error, sizeof *copy);
    *copy = sought;
    int rc = krc_seek(handle, topic, partition, checkpoint->next_offset, error);
    if (rc < 0) {
        free(copy);
        return rc;
    }
    krc_assigned_end(assigned);
    assigned->origin.sought = copy;
    assigned->open_again = assigned->origin.open_sought = open_at_checkpoint;
    return krc_assigned_reopen(assigned, error);
}

int krc_seek_checkpoint(krc *handle, const char *topic, int32_t partition,
                        const struct krc_checkpoint *checkpoint, krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    return krc_return(seek_checkpoint(handle, topic, partition, checkpoint, &why), &why, error);
}

/* ---- Taking a checkpoint ---------------------------------------------------------------------- */

static bool has_seen_compaction(const struct krc_assigned_partition *assigned)
{
    const struct krc_start *earlier =
        assigned->origin.sought != NULL ? &assigned->origin.sought->facts.start : &assigned->stored;
    return assigned->tracker.offsets.account.absent > 0 ||
           (earlier->absent > 0 && krc_uuid_equal(&earlier->topic_id, &assigned->place.topic_id));
}

/* Describes where the application continues, or the start of `unsaved` if that batch is earlier. */
static struct krc_start describe_position(const struct krc_assigned_partition *assigned,
                                          const krc_batch *unsaved)
{
    const struct krc_offsets *o = &assigned->tracker.offsets;
    struct krc_start start = {.offset = krc_next_to_deliver(assigned),
                              .epoch = o->epoch,
                              .epochs = o->epochs,
                              .topic_id = assigned->place.topic_id,
                              .absent = has_seen_compaction(assigned)};
    if (unsaved != NULL && unsaved->assigned == assigned &&
        !krc_uuid_differs(&unsaved->place.topic_id, &start.topic_id))
        start.offset = krc_least(start.offset, unsaved->item.from);
    if (start.offset != o->position)
        start.epoch = start.offset == o->acknowledged ? o->acked_epoch : -1;
    krc_epochs_truncate(&start.epochs, start.offset);
    if (start.epochs.count > 0)
        return start;
    /* A group's offset comes with one epoch; checkpoint_text.h explains this form. */
    start.epochs = (struct krc_epochs){.incomplete = start.epoch >= 0};
    if (start.offset > 0)
        krc_epochs_add(&start.epochs, start.epoch, start.offset - 1, start.offset);
    return start;
}

static int take_checkpoint(krc *handle, const char *topic, int32_t partition,
                           const krc_batch *unsaved, struct krc_checkpoint *checkpoint,
                           krc_error *error)
{
    struct krc_assigned_partition *assigned = krc_find_assigned(handle, topic, partition);
    int64_t position;
    if (assigned != NULL && assigned->open_again == open_at_checkpoint) {
        krc_checkpoint_format(&assigned->origin.sought->facts, checkpoint);
        return KRC_OK;
    }
    KRC_TRY(krc_locate(handle, topic, partition, &position, error));
    assigned = krc_find_assigned(handle, topic, partition); /* callbacks may have run */
    if (assigned->state == KRC_ASSIGNED_OPEN)
        krc_tracker_pass_ahead(&assigned->tracker, handle->client != NULL);
    if (assigned->tracker.offsets.position != position)
        krc_assigned_changed(assigned);
    struct krc_checkpoint_facts facts = {.start = describe_position(assigned, unsaved)};
    snprintf(facts.cluster_id, sizeof facts.cluster_id, "%s", krc_cluster_name(handle));
    krc_checkpoint_format(&facts, checkpoint);
    return KRC_OK;
}

int krc_checkpoint(krc *handle, const char *topic, int32_t partition,
                   struct krc_checkpoint *checkpoint, krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    const krc_batch *next = handle->next_batch;
    if (next != NULL && krc_batch_is_stale(next))
        next = NULL;
    return krc_return(take_checkpoint(handle, topic, partition, next, checkpoint, &why), &why,
                      error);
}

int krc_checkpoint_before(const krc_batch *batch, struct krc_checkpoint *checkpoint,
                          krc_error *error)
{
    KRC_HOLD(batch->krc);
    const struct krc_topic_partition *place = &batch->place;
    krc_error why = {0};
    int rc =
        batch->assigned == NULL
            ? krc_fail(&why, KRC_E_NOT_FOUND, "%s-%d was unassigned after this batch", place->topic,
                       (int)place->partition)
            : take_checkpoint(batch->krc, place->topic, place->partition, batch, checkpoint, &why);
    return krc_return(rc, &why, error);
}
