/*
 * Decides which partitions a backup may continue from another cluster.
 *
 * A new history costs a second copy, and a wrong continuation loses records.  So any doubt means a new
 * history.
 */
#include "backup/run/moved_cluster.h"

#include "backup/points/catalog.h"
#include "backup/run/saved_log.h"
#include "base/bytes.h"
#include "consumer/config/config.h"
#include "consumer/private.h"

struct cluster_move {
    const struct krc_covered_partitions *covered;
    struct krc_partition_map *continued;
    krc_findings *findings;
    struct krc_saved_logs saved;
    krc *cluster;
};

/* A restore does not keep producers, so no marker would end a saved transaction. */
static int has_same_offsets(struct cluster_move *m, const struct krc_input_part *part,
                            krc_error *error)
{
    struct krc_log_offsets live;
    struct krc_record_evidence match;
    int64_t end = krc_saved_log_end(part);
    if (end < 0 || part->in_point == NULL ||
        krc_partition_map_find(&m->covered->by_name, part->topic, part->partition) == NULL)
        return 0;
    KRC_TRY(krc_log_offsets(m->cluster, part->topic, part->partition, &live, error));
    if (krc_starts_before_point(part, &live))
        return 0;
    if (live.log_start_offset >= end)
        return live.log_start_offset == 0;
    KRC_TRY(krc_saved_log_compare(&m->saved, part, m->cluster, &live, live.log_start_offset, &match,
                                  error));
    return krc_identity_by_records(&match) == KRC_LOG_SAME && !match.ends_in_transaction;
}

/* All partitions of a topic share its id, so they continue together or not at all. */
static int compare_moved_topic(struct cluster_move *m, const struct krc_input_part *parts,
                               size_t count, krc_error *error)
{
    int is_same = 1;
    for (size_t i = 0; is_same && i < count; i++)
        KRC_TRY(is_same = has_same_offsets(m, &parts[i], error));
    for (size_t i = 0; is_same && i < count; i++)
        KRC_TRY(krc_partition_map_add(m->continued, parts->topic, parts[i].partition,
                                      (size_t)parts[i].history, error));
    krc_tell(m->findings, KRC_FOUND_NOTE, KRC_IN_TOPIC(parts->topic),
             is_same ? "topic %s has the same offsets in this cluster, so its backup continues"
                     : "topic %s does not match its backup in this cluster, so it is backed up "
                       "again in full",
             parts->topic);
    return KRC_OK;
}

static bool is_continued(const struct cluster_move *m, const struct krc_point_log *log)
{
    const size_t *history =
        log != NULL ? krc_partition_map_find(m->continued, log->topic, log->partition) : NULL;
    return history != NULL && *history == (size_t)log->history;
}

/* Returns whether the point had any. */
static bool forget_continued_ids(const struct cluster_move *m, struct krc_saved_point *point)
{
    bool had_ids = false;
    for (size_t i = 0; i < point->log_count; i++)
        if (is_continued(m, &point->logs[i])) {
            had_ids |= !krc_uuid_is_zero(&point->logs[i].topic_id);
            point->logs[i].topic_id = (struct krc_uuid){{0}};
        }
    for (size_t i = 0; krc_committed_at(point->offsets, i) != NULL; i++) {
        struct krc_committed *row = krc_committed_row(point->offsets, i);
        if (is_continued(m, krc_point_find_log(point, row->topic, row->partition)))
            row->topic_id = (struct krc_uuid){{0}};
    }
    return had_ids;
}

/* The number of the history still says which log the point means.  So a crash here does no harm. */
static int remove_old_topic_ids(void *arg, int64_t id, krc_error *error)
{
    const struct cluster_move *m = arg;
    struct krc_storage *storage = m->saved.backup.archives->manifests[0]->storage;
    struct krc_saved_point point = {0};
    char *text = NULL;
    int rc = krc_point_load(&point, storage, id, error);
    if (rc == 1 && forget_continued_ids(m, &point) &&
        (rc = krc_point_print(&point, &text, error)) >= 0)
        rc = storage->ops->put(storage, krc_point_name(id).text, krc_bytes_of(text), KRC_REPLACE,
                               error);
    free(text);
    krc_saved_point_free(&point);
    return rc < 0 && !krc_is_archive_damage(rc) ? rc : 0;
}

static bool is_in_new_cluster(const void *covered, const char *topic, int32_t partition)
{
    (void)partition;
    return krc_partition_map_find(&((const struct krc_covered_partitions *)covered)->by_name, topic,
                                  0) != NULL;
}

static int compare_moved_topics(struct cluster_move *m, krc_error *error)
{
    const struct krc_restore_input *b = &m->saved.backup;
    KRC_TRY(krc_open_for_tool(&m->cluster, m->saved.config, error));
    KRC_TRY(krc_load_topics(m->cluster, NULL, 0, error));
    for (size_t first = 0, count; first < b->count; first += count) {
        count = krc_input_parts_of_topic(b, first);
        if (b->parts[first].is_selected)
            KRC_TRY(compare_moved_topic(m, &b->parts[first], count, error));
    }
    return krc_points_each(b->archives->manifests[0]->storage, KRC_LAST_POINT, remove_old_topic_ids,
                           m, error);
}

int krc_prepare_move(const char *archive, const krc_config *config,
                     const struct krc_covered_partitions *covered,
                     struct krc_partition_map *continued, krc_error *error)
{
    struct cluster_move m = {covered, continued, .findings = config->findings};
    int rc = krc_saved_logs_open(&m.saved, archive, config, is_in_new_cluster, covered, error);
    if (rc == 1)
        rc = compare_moved_topics(&m, error);
    if (rc < 0)
        krc_error_in(error, "cannot compare this cluster with %s", archive);
    krc_close(m.cluster);
    krc_saved_logs_close(&m.saved);
    return rc;
}
