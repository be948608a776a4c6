/*
 * The commit protocol in which the output's store decides whether a commit counts.  With
 * commit.to.group, the group gets the offsets afterwards, for other tools to see; a failure of that
 * does not stop the writing.
 */
#include "base/mirror_mark.h"
#include "replay/start_notes.h"

static int recover(struct krc_replay_run *run, krc_error *error)
{
    return krc_output_recover(&run->output, NULL, error);
}

/* The output's lock covers all partitions. */
static int claim(struct krc_replay_run *run, const char *topic, int32_t partition, krc_error *error)
{
    (void)topic, (void)partition, (void)error;
    return run->output.cluster.moved;
}

static void note_group(struct krc_partition_writer *writer, const struct krc_commit_position *point)
{
    krc_error error;
    struct krc_commit_entry entry = {.offset = point->offset, .epoch = point->epoch};
    if (writer->client == NULL || !writer->run->config->group_commit || writer->cannot_note ||
        writer->run->group_unreachable)
        return;
    const struct krc_mirror_mark mark =
        krc_mirror_mark_of(KRC_MIRROR_OF_OUTPUT, writer->run->options->to);
    entry.metadata = krc_bytes_of(mark.text);
    writer->has_noted = true;
    int rc = krc_writer_send_commit(writer, &entry, &error);
    if (rc >= 0) {
        krc_warn_if_group_moves_back(writer, point->offset);
        return;
    }
    writer->cannot_note = true; /* a retry at each commit would take long... */
    if (rc == KRC_E_TIMEOUT || rc == KRC_E_IO)
        writer->run->group_unreachable = true; /* ...and of each partition */
    bool concerns_all = krc_error_kind(&error) != KRC_KIND_TOPIC_DENIED;
    if (concerns_all && writer->health == NULL &&
        !krc_run_is_first(writer->run, KRC_ONCE_GROUP_REFUSES))
        return;
    krc_error_in(&error, "offsets of this run are no longer committed to group %.200s",
                 writer->run->config->group_id);
    if (writer->health == NULL)
        krc_run_fail(writer->run, rc, &error);
    else
        krc_run_note(writer->run, KRC_KIND_COMMIT_FAILED, &writer->place, 0, 0,
                     "%.400s; krc tries again later", error.message);
}

const struct krc_commit_ops krc_store_protocol = {
    .shares_commits = true,
    .recover = recover,
    .claim = claim,
    .announce = note_group,
};
