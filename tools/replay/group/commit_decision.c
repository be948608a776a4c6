/*
 * A member's commit: the group decides whether it counts.  Send it once: a delayed duplicate could
 * overwrite a later commit.
 */
#include <stdlib.h>

#include "kafka/cluster/cluster.h"
#include "replay/partition.h"
#include "replay/group/pending.h"
#include "store_tables/pending.h"

/* Where this output took the partition over. */
static int64_t owned_from(const struct krc_partition_writer *writer)
{
    return writer->joined.owned_from >= 0 ? writer->joined.owned_from
                                          : writer->tracker.offsets.start;
}

int krc_writer_send_commit(struct krc_partition_writer *writer, struct krc_commit_entry *entry,
                           krc_error *error)
{
    entry->topic = writer->topic;
    entry->partition = writer->place.partition;
    int rc = krc_client_commit_one(writer->client, entry, error);
    return rc == KRC_E_INTERRUPTED ? KRC_E_TIMEOUT : rc; /* the answer may still come */
}

int krc_writer_may_commit(const struct krc_partition_writer *writer, krc_error *error)
{
    const struct krc_topic_partition *place = &writer->place;
    if (krc_member_owns(writer->client->cluster.member, writer->topic, place->partition))
        return KRC_OK;
    return krc_fail(error, KRC_E_FENCED, "the group revoked %s-%d before its offset was committed",
                    place->topic, (int)place->partition);
}

int krc_writer_note_pending(const struct krc_partition_writer *writer, int64_t offset,
                            struct krc_pending *pending, krc_error *error)
{
    const struct krc_membership *member = writer->client->cluster.member;
    struct krc_arena *copies = &writer->client->copies;
    KRC_TRY(krc_writer_may_commit(writer, error));
    krc_arena_reset(copies);
    *pending =
        (struct krc_pending){.topic = writer->place.topic,
                             .partition = writer->place.partition,
                             .owned_from = owned_from(writer),
                             .member_id = krc_arena_text(copies, krc_bytes_of(member->member_id)),
                             .is_classic = member->settings.is_classic,
                             .from = writer->committed.to,
                             .to = offset};
    return pending->member_id != NULL ? KRC_OK : krc_fail_nomem(error, 1);
}

/* The sender has left the group since, so the commit was not taken, and we can join again. */
static bool is_unanswered(int rc)
{
    return rc == KRC_E_IO || rc == KRC_E_TIMEOUT;
}

/* A replay that is to end gives up after some attempts. */
static bool may_try_again(const struct krc_replay_run *run)
{
    enum { TRIES = 3 };
    return run->options->follow || run->unanswered < TRIES;
}

/* After a commit without success. 1: the group has it all the same; 0: it has not. */
static int find_out(struct krc_partition_writer *writer, const struct krc_pending *p,
                    const struct krc_commit_entry *entry, krc_error *error)
{
    krc_member_fenced(writer->client->cluster.member, entry->error_code);
    return entry->may_arrive ? krc_unanswered_resolve(writer->run, &writer->place, error)
                             : krc_pending_resolve(writer->run, p, false, error);
}

/* Clients cannot ask for offset.metadata.max.bytes.  A commit that was refused for its size has no
 * effect, so it may be repeated with a shorter lineage. */
static int commit_lineage(struct krc_partition_writer *writer, struct krc_commit_entry *entry,
                          krc_error *error)
{
    int rc;
    do {
        char *text = krc_lineage_write(&writer->joined.lineage);
        entry->error_code = 0;
        if (text == NULL)
            return krc_fail_nomem(error, 1);
        entry->metadata = krc_bytes_of(text);
        rc = krc_writer_send_commit(writer, entry, error);
        free(text);
    } while (rc == KRC_E_REFUSED && entry->error_code == KRC_KAFKA_OFFSET_METADATA_TOO_LARGE &&
             krc_lineage_shorten(&writer->joined.lineage));
    return rc;
}

/* The coordinator or the metadata alone may just be behind, so a deletion needs both.  If a stop
 * prevents the second opinion, the records stay. */
static bool proves_deletion(struct krc_partition_writer *writer, int16_t refusal)
{
    struct krc_topic *topic = writer->topic;
    const char *name = topic->name;
    bool was_wanted = topic->is_wanted;
    if (refusal != KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION && refusal != KRC_KAFKA_UNKNOWN_TOPIC_ID)
        return false;
    if (krc_writer_has_lost_topic(writer))
        return true;
    krc_error ignored;
    int rc = krc_client_load_topics(writer->client, &name, 1, &ignored);
    topic->is_wanted = was_wanted;
    return rc < 0 || krc_writer_has_lost_topic(writer);
}

/* The group's offsets are deleted with their topic, and no other member can read its records.  So
 * they stay in this output, and the group gets no offset that it would apply to a new topic. */
int krc_writer_decide(struct krc_partition_writer *writer, const struct krc_pending *p,
                      int32_t epoch, krc_error *error)
{
    struct krc_replay_run *run = writer->run;
    struct krc_commit_entry entry = {.offset = p->to, .epoch = epoch};
    krc_error why;
    if (krc_writer_topic_is_recreated(writer))
        return krc_pending_resolve(run, p, true, error);
    krc_lineage_add(&writer->joined.lineage, run->sink_id, p->owned_from);
    int rc = commit_lineage(writer, &entry, &why);
    run->unanswered = is_unanswered(rc) ? run->unanswered + 1 : 0;
    if (rc >= 0 || proves_deletion(writer, entry.error_code))
        return krc_pending_resolve(run, p, true, error);
    int taken = find_out(writer, p, &entry, error);
    if (taken != 0)
        return taken < 0 ? taken : KRC_OK;
    if (error != NULL)
        *error = why;
    return is_unanswered(rc) && may_try_again(run) ? KRC_E_FENCED : rc;
}
