/*
 * Commits to the cluster's group after the store, which decides, so that other tools see the
 * offsets.
 */
#include "kafka/cluster/cluster.h"
#include "replay/partition.h"

void krc_writer_note_group(struct krc_partition_writer *writer, const struct krc_point *point)
{
    krc_error error;
    struct krc_commit_entry entry = {.offset = point->offset, .epoch = point->epoch};
    if (writer->client == NULL || writer->joined.is_member || writer->journal != NULL ||
        !writer->run->config->group_commit || writer->cannot_note || writer->run->group_unreachable)
        return;
    writer->has_noted = true;
    int rc = krc_writer_send_commit(writer, &entry, &error);
    if (rc >= 0)
        return;
    writer->cannot_note = true; /* a retry at each commit would take long... */
    if (rc == KRC_E_TIMEOUT || rc == KRC_E_IO)
        writer->run->group_unreachable = true; /* ...and of each partition */
    krc_run_event(writer->run, KRC_EVENT_NOTE, &writer->place, 0, 0,
                  "offsets of this run are no longer committed to group %s: %.300s",
                  writer->run->config->group_id, error.message);
}
