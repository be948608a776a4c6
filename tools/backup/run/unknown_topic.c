/*
 * Decides whether a history that has no topic id belongs to the cluster's topic.
 *
 * Unlike after a move, the topic is most likely the same one.  A new history would then hide a loss, and
 * take the expired records out of later points.  So only a difference ends the history, or a name that
 * another topic has had.
 */
#include "backup/run/unknown_topic.h"

#include "admin/topics.h"
#include "backup/restore/saved_topics.h"
#include "base/bytes.h"
#include "base/topic_partition.h"
#include "consumer/private.h"

enum { IDENTIFYING_OFFSETS = 10000 }; /* the replay waits while they are read */

void krc_unknown_topics_open(struct krc_unknown_topics *u, const char *archive,
                             const krc_config *config)
{
    *u = (struct krc_unknown_topics){archive, .config = config};
    pthread_mutex_init(&u->mutex, NULL);
}

void krc_unknown_topics_close(struct krc_unknown_topics *u)
{
    krc_saved_logs_close(&u->saved);
    krc_partition_map_free(&u->compared);
    krc_reused_names_free(&u->reused);
    pthread_mutex_destroy(&u->mutex);
}

/* ---- The evidence ---------------------------------------------------------------------------- */

enum log_likeness {
    LOG_WITHOUT_EVIDENCE, /* no record is left to compare */
    LOG_SAME,
    LOG_CHANGED, /* it may be the same topic, but needs a new copy */
    LOG_OTHER,
};

static bool has_point_with_records(const struct krc_input_part *part)
{
    return part->in_point != NULL && part->in_point->until > 0;
}

/* 1: the end of the log does not speak for the rest.  The first files may be lost, or compaction may have
 * removed records. */
static int needs_whole_comparison(struct krc_restore_input *b, struct krc_input_part *part,
                                  int64_t start, krc_error *error)
{
    struct krc_saved_topic saved = {0};
    if (has_point_with_records(part))
        return 0;
    int rc = krc_input_load_saved(b, part, 1, &saved, error);
    bool only_deletes =
        rc >= 0 && saved.settings.count > 0 && !krc_settings_compact(&saved.settings);
    krc_saved_topic_free(&saved);
    return rc == KRC_E_NOMEM ? rc : !only_deletes || part->saved_from > start;
}

/* Only a point says how long a compacted log went unseen.  Without one, any record that the log has lost
 * may have gone with a tombstone that is not saved. */
static enum log_likeness likeness_of(const struct krc_restore_input *b,
                                     const struct krc_input_part *part,
                                     struct krc_record_evidence *m)
{
    m->is_compacted = part->in_point != NULL && krc_is_log_compacted(&b->point, part->in_point);
    enum krc_identity identity = krc_identity_by_records(m);
    if (krc_is_other_log(identity))
        return LOG_OTHER;
    if (!m->lacks_last && m->removed_records == 0)
        return identity == KRC_LOG_UNKNOWN ? LOG_WITHOUT_EVIDENCE : LOG_SAME;
    return identity == KRC_LOG_SAME && has_point_with_records(part) ? LOG_SAME : LOG_CHANGED;
}

/* Returns enum log_likeness. */
static int compare_unknown_log(struct krc_saved_logs *saved, struct krc_input_part *part,
                               krc *cluster, krc_error *error)
{
    struct krc_log_offsets live;
    struct krc_record_evidence match;
    if (!krc_source_has(cluster, part->topic, part->partition, NULL))
        return LOG_OTHER;
    KRC_TRY(krc_log_offsets(cluster, part->topic, part->partition, &live, error));
    if (krc_starts_before_point(part, &live))
        return LOG_OTHER;
    int64_t start = live.log_start_offset;
    int64_t from = krc_greatest(start, krc_saved_log_end(part) - IDENTIFYING_OFFSETS);
    KRC_TRY(krc_saved_log_compare(saved, part, cluster, &live, from, &match, error));
    if (!match.differs && !match.is_shorter && from > start) {
        int needs_all = needs_whole_comparison(&saved->backup, part, start, error);
        KRC_TRY(needs_all);
        if (needs_all || match.equal_records == 0)
            KRC_TRY(krc_saved_log_compare(saved, part, cluster, &live, start, &match, error));
    }
    return likeness_of(&saved->backup, part, &match);
}

/* Returns the same for partitions that have no record to compare.  If the name has had another topic, their
 * files may be that one's, whatever the other partitions show. */
static int judge_by_name(struct krc_unknown_topics *u, const char *topic, enum log_likeness others,
                         krc *cluster, krc_error *error)
{
    struct krc_partition live;
    if (!krc_source_find(cluster, topic, 0, &live))
        return LOG_OTHER;
    int is_reused = krc_is_name_reused(&u->reused, u->saved.backup.archives->manifests[0], topic,
                                       &live.topic_id, error);
    KRC_TRY(is_reused);
    if (is_reused)
        return LOG_OTHER;
    if (others == LOG_SAME)
        return LOG_SAME;
    krc_tell(
        u->config->findings, KRC_FOUND_WARNING, KRC_IN_TOPIC(topic),
        "topic %s has no saved id and no record left to compare, so krc cannot tell whether it is "
        "still the same topic, and its backup continues; if its saved records belong to a deleted "
        "topic, restore it with --as-it-was",
        topic);
    return LOG_WITHOUT_EVIDENCE;
}

/* Returns the same for all partitions without an id.  One that is the same outweighs the others, whose
 * files may be of an earlier topic, if they have stayed empty since. */
static int compare_unknown_topic(struct krc_unknown_topics *u, const char *topic, krc *cluster,
                                 krc_error *error)
{
    const struct krc_restore_input *b = &u->saved.backup;
    const size_t *known = krc_partition_map_find(&u->compared, topic, 0);
    int result = LOG_WITHOUT_EVIDENCE;
    bool has_saved_offsets = false;
    if (known != NULL)
        return (int)*known;
    for (size_t i = 0; result != LOG_SAME && i < b->count; i++) {
        struct krc_input_part *part = &b->parts[i];
        if (strcmp(part->topic, topic) != 0 || !krc_uuid_is_zero(&part->topic_id) ||
            krc_saved_log_end(part) < 0)
            continue;
        int likeness = compare_unknown_log(&u->saved, part, cluster, error);
        KRC_TRY(likeness);
        if (likeness == LOG_SAME || likeness == LOG_OTHER)
            result = likeness;
        has_saved_offsets |= krc_saved_log_end(part) > 0;
    }
    if (result != LOG_OTHER && has_saved_offsets)
        KRC_TRY(result = judge_by_name(u, topic, (enum log_likeness)result, cluster, error));
    KRC_TRY(krc_partition_map_add(&u->compared, topic, 0, (size_t)result, error));
    return result;
}

/* It may be the same log after all, and its new history would hide this loss. */
static int report_unsaved_offsets(const struct krc_unknown_topics *u,
                                  const struct krc_input_part *part, krc *cluster, krc_error *error)
{
    struct krc_log_offsets live;
    KRC_TRY(krc_log_offsets(cluster, part->topic, part->partition, &live, error));
    long long from = krc_saved_log_end(part), to = live.log_start_offset;
    if (from < to)
        krc_tell(u->config->findings,
                 krc_has_repartition_name(part->topic) ? KRC_FOUND_OFFSETS_PURGED
                                                       : KRC_FOUND_OFFSETS_LOST,
                 KRC_IN_OFFSETS(part->topic, part->partition, from, to),
                 "%s-%d: offsets %lld to %lld are lost: Kafka deleted them before they were saved",
                 part->topic, (int)part->partition, from, to - 1);
    return KRC_OK;
}

static int is_same_log(struct krc_unknown_topics *u, struct krc_input_part *part, krc *cluster,
                       krc_error *error)
{
    KRC_TRY(krc_load_topics(cluster, &part->topic, 1, error));
    int likeness = compare_unknown_log(&u->saved, part, cluster, error);
    if (likeness != LOG_WITHOUT_EVIDENCE)
        return likeness < 0 ? likeness : likeness == LOG_SAME;
    KRC_TRY(likeness = compare_unknown_topic(u, part->topic, cluster, error));
    if (likeness == LOG_OTHER)
        KRC_TRY(report_unsaved_offsets(u, part, cluster, error));
    return likeness != LOG_OTHER;
}

/* ---- The archive ----------------------------------------------------------------------------- */

static bool is_of_backup(const void *config, const char *topic, int32_t partition)
{
    const struct krc_confinement *only = &((const krc_config *)config)->confinement;
    (void)partition;
    return only->covers(only->arg, topic, false);
}

/* NULL: the archive is not open, or the history has grown since. */
static struct krc_input_part *find_saved_part(const struct krc_restore_input *b,
                                              const struct krc_history_end *end)
{
    for (size_t i = 0; i < b->count; i++) {
        struct krc_input_part *part = &b->parts[i];
        if (part->partition == end->partition && strcmp(part->topic, end->topic) == 0 &&
            part->history == end->history && krc_saved_log_end(part) == end->offset)
            return part;
    }
    return NULL;
}

static int identify_history(struct krc_unknown_topics *u, const struct krc_history_end *end,
                            krc_error *error)
{
    struct krc_input_part *part = find_saved_part(&u->saved.backup, end);
    krc *cluster;
    if (part == NULL) {
        krc_saved_logs_close(&u->saved);
        KRC_TRY(
            krc_saved_logs_open(&u->saved, u->archive, u->config, is_of_backup, u->config, error));
        part = find_saved_part(&u->saved.backup, end);
    }
    if (part == NULL)
        return krc_fail(error, KRC_E_CORRUPT, "its list of files is damaged; run krc repair");
    KRC_TRY(krc_open_for_tool(&cluster, u->saved.config, error));
    int rc = is_same_log(u, part, cluster, error);
    krc_close(cluster);
    return rc == KRC_E_NOT_FOUND ? 0 : rc; /* the topic was deleted meanwhile */
}

int krc_unknown_topic_continues(struct krc_unknown_topics *u, const struct krc_history_end *end,
                                krc_error *error)
{
    pthread_mutex_lock(&u->mutex);
    int rc = identify_history(u, end, error);
    if (rc < 0) /* a storage is of no use after a timeout */
        krc_saved_logs_close(&u->saved);
    pthread_mutex_unlock(&u->mutex);
    if (rc < 0)
        krc_error_in(error, "cannot compare %s-%d with %s", end->topic, (int)end->partition,
                     u->archive);
    return rc;
}
