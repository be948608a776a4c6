/*
 * Turns the output of a single replay into the output of a group's first member.
 *
 * Other members start at the group's offsets.  So the group gets the output's positions first, in one
 * request, which it takes only while it has no members.  Then the store changes; a run after a crash
 * between the two finds its own lineage.
 */
#include "replay/group/founder.h"

#include "base/vec.h"
#include "kafka/cluster/cluster.h"

struct founding {
    struct krc_replay_run *run;
    struct krc_commit_entry *entries;
    size_t count;
    struct krc_arena lineages;
    krc_error *error;
};

/* 1: the group lacks this position; 0: it has it. */
static int compare_with_group(const struct founding *f, struct krc_topic *topic, int32_t partition,
                              int64_t offset)
{
    struct krc_replay_run *run = f->run;
    struct krc_committed_offset group = {topic, .partition = partition};
    struct krc_lineage lineage;
    int rc = krc_client_fetch_committed(run->client, &group, 1, f->error);
    krc_lineage_read(&lineage, group.metadata);
    free(group.metadata);
    KRC_TRY(rc);
    int64_t reach = krc_lineage_reach(&lineage, run->sink_id, group.offset);
    if (reach == offset)
        return 0;
    if (group.offset <= offset && lineage.count == (reach >= 0))
        return 1;
    return krc_fail(f->error, KRC_E_MISMATCH,
                    "group %s cannot continue %s: other members have already read %s-%d in that "
                    "group, up to offset %lld; use a new group, and start this member first",
                    run->config->group_id, run->output.path, topic->name, (int)partition,
                    (long long)group.offset);
}

static int add_position(void *arg, const char *group, const char *name, int32_t partition,
                        const struct krc_stored *row)
{
    struct founding *f = arg;
    struct krc_topic *topic =
        krc_topic_with_partition(&f->run->client->cluster.metadata, name, partition);
    struct krc_lineage lineage = {0};
    (void)group;
    if (topic == NULL || krc_is_other_topic(&topic->id, &row->topic_id))
        return 0; /* nobody can read these records again */
    int lacks = compare_with_group(f, topic, partition, row->offset);
    if (lacks <= 0)
        return lacks;
    KRC_TRY(KRC_GROW(f->entries, f->count, f->error));
    krc_lineage_add(&lineage, f->run->sink_id, row->account.from);
    char *text = krc_lineage_write(&lineage);
    const char *kept = text != NULL ? krc_arena_text(&f->lineages, krc_bytes_of(text)) : NULL;
    free(text);
    if (kept == NULL)
        return krc_fail_nomem(f->error, 1);
    f->entries[f->count++] = (struct krc_commit_entry){
        topic, partition, row->offset, .epoch = row->leader_epoch, .metadata = krc_bytes_of(kept)};
    return 0;
}

static int hand_positions_over(struct founding *f, krc_error *error)
{
    struct krc_replay_run *run = f->run;
    KRC_TRY(krc_client_load_topics(run->client, NULL, 0, error));
    KRC_TRY(krc_store_each(run->output.db, run->output.single_group, add_position, f, error));
    struct krc_group_commit commit = {.coordinator =
                                          krc_coordinator_of(&run->client->cluster.coordinators,
                                                             KRC_GROUP, run->config->group_id),
                                      .entries = f->entries,
                                      .count = f->count};
    if (commit.coordinator == NULL)
        return krc_fail_nomem(error, 1);
    int rc = f->count > 0 ? krc_client_commit(run->client, &commit, error) : KRC_OK;
    if (rc < 0)
        krc_error_in(error, "%s must commit its offsets to the group before other members start",
                     run->output.path);
    return rc;
}

int krc_convert_output_to_group(struct krc_replay_run *run, krc_error *error)
{
    struct founding f = {run, .error = error};
    int rc = hand_positions_over(&f, error);
    free(f.entries);
    krc_arena_free(&f.lineages);
    return rc < 0 ? rc : krc_output_become_group(&run->output, error);
}
