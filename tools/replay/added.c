/* Finds the number of partitions that each topic had when an output began. */
#include "replay/added.h"

#include "base/bytes.h"
#include "base/vec.h"
#include "consumer/source/history.h"
#include "output/policy.h"
#include "store_tables/snapshot.h"

/* What the run knows of a topic.  The run's mutex guards it. */
struct krc_counted_topic {
    int32_t present; /* its partitions when the run first saw it; 0: not seen yet */
    bool has_offsets;
    struct krc_first_count first; /* from the note of one of those offsets */
    int32_t searched;             /* in a bucket: the partitions below this one have no count */
};

/* A backup has anchors in place of notes, and its restore points know the partitions. */
static bool counts_partitions(const struct krc_replay_run *run)
{
    return run->client != NULL && !krc_policy_of(run->config)->keeps_anchors;
}

/* The entry is valid until the next call. */
static int find_counted(struct krc_replay_run *run, const char *topic,
                        struct krc_counted_topic **counted, krc_error *error)
{
    struct krc_counted_topics *all = &run->counted;
    const size_t *at = krc_partition_map_find(&all->indexes, topic, 0);
    if (at == NULL) {
        KRC_TRY(KRC_GROW(all->list, all->count, error));
        KRC_TRY(krc_partition_map_add(&all->indexes, topic, 0, all->count, error));
        all->list[all->count++] = (struct krc_counted_topic){0};
    }
    *counted = &all->list[at != NULL ? *at : all->count - 1];
    return KRC_OK;
}

static void add_offset_count(struct krc_counted_topic *counted, struct krc_first_count first)
{
    counted->has_offsets = true;
    if (counted->first.partitions == 0)
        counted->first = first;
}

/* ---- Before the jobs begin ------------------------------------------------------------------- */

struct counting_walk {
    struct krc_replay_run *run;
    krc_error *error;
};

static int count_stored(void *arg, const char *group, const char *topic, int32_t partition,
                        const struct krc_stored *row)
{
    const struct counting_walk *walk = arg;
    struct krc_counted_topic *counted;
    (void)group, (void)partition;
    KRC_TRY(find_counted(walk->run, topic, &counted, walk->error));
    add_offset_count(counted, krc_range_note_of(row->metadata, row->offset).first);
    return 0;
}

int krc_run_count_partitions(struct krc_replay_run *run, krc_error *error)
{
    struct krc_counted_topic *counted;
    if (!counts_partitions(run))
        return KRC_OK;
    const struct krc_metadata *metadata = &run->client->cluster.metadata;
    for (size_t i = 0; i < metadata->count; i++) {
        KRC_TRY(find_counted(run, metadata->list[i]->name, &counted, error));
        counted->present = metadata->list[i]->partition_count;
    }
    return krc_store_each(run->output.db, krc_store_group(run->config), count_stored,
                          &(struct counting_walk){run, error}, error);
}

/* ---- In a bucket ----------------------------------------------------------------------------- */

/* Reads a partition's note without taking its journal over.  Returns 1 if it has an offset. */
static int peek_at_journal(const struct krc_output *out, const char *topic, int32_t partition,
                           struct krc_first_count *first, krc_error *error)
{
    struct krc_commit_object commit = krc_no_commit(out->target.storage, topic, partition);
    const char *group = krc_store_group(out->config);
    struct krc_store *store = NULL;
    struct krc_stored row;
    char cluster_id[256];
    int rc = krc_commit_read_newest(&commit, error);
    if (rc >= 0)
        rc = krc_store_open_in_memory(&store, out->path, error);
    if (rc >= 0)
        rc = krc_commit_restore(&commit, store, group, cluster_id, error);
    if (rc >= 0 && (rc = krc_store_load(store, group, topic, partition, &row, error)) == 1)
        *first = krc_range_note_of(row.metadata, row.offset).first;
    krc_store_close(store);
    krc_commit_free(&commit);
    return rc == KRC_E_CORRUPT ? 1 : rc; /* its own writer reports the damage */
}

/*
 * The store has only the partitions that this run has begun.  A first run has seen at least one partition
 * below an added one, so the search ends at the writer's own.  If the writers begin in order, nothing is
 * left to read.
 */
static int search_journals(const struct krc_partition_writer *w, struct krc_counted_topic *known,
                           krc_error *error)
{
    const struct krc_output *out = &w->run->output;
    if (out->journals == NULL || !out->journals->has_objects)
        return KRC_OK;
    for (; known->first.partitions == 0 && known->searched < w->place.partition;
         known->searched++) {
        struct krc_first_count first = {0};
        int is_stored = peek_at_journal(out, w->place.topic, known->searched, &first, error);
        KRC_TRY(is_stored);
        if (is_stored)
            add_offset_count(known, first);
    }
    known->searched = (int32_t)krc_greatest(known->searched, w->place.partition + 1);
    return KRC_OK;
}

/* ---- For a writer ---------------------------------------------------------------------------- */

/* Adds what a writer knows to the run's entry, and replaces it with the sum. */
static int share_counts(const struct krc_partition_writer *w, struct krc_counted_topic *known,
                        krc_error *error)
{
    struct krc_counted_topic *counted;
    pthread_mutex_lock(&w->run->mutex);
    int rc = find_counted(w->run, w->place.topic, &counted, error);
    if (rc >= 0) {
        if (counted->present == 0)
            counted->present = known->present;
        if (known->has_offsets)
            add_offset_count(counted, known->first);
        counted->searched = (int32_t)krc_greatest(counted->searched, known->searched);
        *known = *counted;
    }
    pthread_mutex_unlock(&w->run->mutex);
    return rc;
}

int krc_writer_find_first_count(struct krc_partition_writer *w, bool is_stored, krc_error *error)
{
    if (!counts_partitions(w->run))
        return KRC_OK;
    struct krc_counted_topic known = {w->policy.topic->partition_count, is_stored,
                                      .first = w->note.first};
    KRC_TRY(share_counts(w, &known, error));
    if (w->note.first.partitions > 0)
        return KRC_OK;
    KRC_TRY(KRC_AWAY(w->client, search_journals(w, &known, error)));
    KRC_TRY(share_counts(w, &known, error));
    w->note.first = known.first.partitions > 0
                        ? known.first
                        : (struct krc_first_count){known.present, known.has_offsets};
    return KRC_OK;
}
