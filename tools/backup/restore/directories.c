/*
 * Adds the partitions in brokers' log directories to the input of a restore.
 *
 * Takes the places that any reader would find in each path, and one replica of each partition.
 */
#include "backup/restore/directories.h"

#include <limits.h>
#include <stdio.h>

#include "backup/restore/replicas.h"
#include "archive/reading/unproven.h"
#include "base/files.h"
#include "base/vec.h"
#include "consumer/source/places.h"
#include "kafka/logdir/log.h"
#include "util/cleanup.h"

/* A broker's log may begin anywhere, but no retention removes the first files of an archive. */
static int report_lacking_manifest(struct krc_restore_input *b, const struct krc_log_place *place,
                                   krc_error *error)
{
    struct krc_log *log;
    const struct krc_point_log *then =
        krc_point_find_log(&b->point, place->topic, place->partition);
    if (!place->is_unproven) /* else its reader warns */
        KRC_TRY(
            krc_report(b->findings, KRC_FOUND_ARCHIVE_UNPROVEN, KRC_NOWHERE, error,
                       "%s has no krc.db or _krc/, so krc cannot tell whether files are missing",
                       place->log_dir));
    KRC_TRY(krc_log_open(&log, place, b->config->format_07, error));
    int64_t start = log->log_start_offset;
    krc_log_close(log);
    if (start <= 0 || start <= place->log_start_offset || start <= b->range.from ||
        (b->keeps_to_point && (then == NULL || start <= then->start)) ||
        b->config->log_gaps == KRC_GAPS_COMPACTED)
        return KRC_OK;
    return krc_report(b->findings, KRC_FOUND_OFFSETS_LOST,
                      KRC_IN_OFFSETS(place->topic, place->partition, 0, start), error,
                      "%s begins at offset %lld: without krc.db or _krc/, krc cannot tell whether "
                      "the replay began there, or segments are missing",
                      place->folder, (long long)start);
}

/* Without a store, only the names of directories show that there are several histories. */
static int add_unlisted(struct krc_restore_input *b, struct krc_input_part *part, int32_t history,
                        const struct krc_log_place *place, krc_error *error)
{
    char second[PATH_MAX];
    if (part->place != NULL)
        return krc_fail(error, KRC_E_AMBIGUOUS, "%s-%d exists twice: name only one of %s and %s",
                        part->topic, (int)part->partition, part->place->folder, place->folder);
    part->place = place;
    if ((place->is_unproven ? b->keeps_to_point : place->lacks_manifest) && place->file == NULL &&
        history == 1)
        KRC_TRY(report_lacking_manifest(b, place, error));
    snprintf(second, sizeof second, "../%s-%d.h2", part->topic, (int)part->partition);
    bool can_exist = strlen(krc_last_part(second)) <= NAME_MAX;
    int has_second = can_exist ? krc_has_file(place->folder, second, error) : 0;
    KRC_TRY(has_second);
    part->is_doubtful = history > 1 || has_second;
    return !part->is_doubtful
               ? KRC_OK
               : krc_report(
                     b->findings, KRC_FOUND_HISTORY_CHANGED,
                     KRC_IN_PARTITION(part->topic, part->partition), error,
                     "%s-%d has several histories, because it was recreated or truncated, and only "
                     "%s is restored; to let krc choose, put the file of replay --store into the "
                     "archive as krc.db, or name another history's directory",
                     part->topic, (int)part->partition, place->folder);
}

/* A path TOPIC-PARTITION.h2 is found as a topic of that name, and no checkpoint lists its gaps. */
static int add_place(struct krc_restore_input *b, struct krc_log_place *place, krc_error *error)
{
    struct krc_input_part *part;
    struct krc_file_id id;
    char real[PATH_MAX];
    if (krc_parse_stem(place->topic, strlen(place->topic), &id) && id.history > 1 &&
        realpath(place->folder, real) != NULL && strcmp(krc_last_part(real), place->topic) == 0)
        place->cleaned_to = INT64_MAX;
    else
        id = krc_file_id_of(place->topic, place->partition, 1, -1);
    KRC_TRY(krc_input_part(b, id.topic, id.partition, &part, error));
    return part->is_selected ? add_unlisted(b, part, id.history, place, error) : KRC_OK;
}

static int add_lost(struct krc_restore_input *b, const struct krc_lost_folder *lost,
                    krc_error *error)
{
    struct krc_input_part *part;
    KRC_TRY(krc_input_part(b, lost->topic, lost->partition, &part, error));
    return !part->is_selected || part->place != NULL
               ? KRC_OK
               : krc_report(b->findings, KRC_FOUND_PARTITION_MISSING,
                            KRC_IN_PARTITION(lost->topic, lost->partition), error,
                            "%s-%d has no directory, but the broker's checkpoints list records for "
                            "it, so they may be lost",
                            lost->topic, (int)lost->partition);
}

static int move_places(struct krc_log_places *all, struct krc_log_places *found, krc_error *error)
{
    all->has_remote_storage |= found->has_remote_storage;
    while (found->count > 0) {
        KRC_TRY(KRC_GROW(all->list, all->count, error));
        all->list[all->count++] = found->list[--found->count];
    }
    for (size_t i = 0; i < found->lost.count; i++) {
        KRC_TRY(KRC_GROW(all->lost.list, all->lost.count, error));
        all->lost.list[all->lost.count++] = found->lost.list[i];
        found->lost.list[i].topic = NULL;
    }
    return KRC_OK;
}

static int by_partition_of_place(const void *left, const void *right)
{
    const struct krc_log_place *a = left, *b = right;
    int order = strcmp(a->topic, b->topic);
    return order != 0 ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

/* Unlike a reader's list, this one may have a partition several times. */
static int find_all_replicas(struct krc_restore_input *b, krc_error *error)
{
    struct krc_log_places *all = &b->places;
    for (size_t i = 0; i < b->archives->other_count; i++) {
        KRC_AUTO(krc_places_close) struct krc_log_places found = {0};
        int rc = krc_places_open_directories(&found, &b->archives->others[i], 1, b->config, error);
        if (rc == KRC_E_NOT_FOUND)
            krc_archives_explain_others(b->archives, error);
        KRC_TRY(rc);
        KRC_TRY(move_places(all, &found, error));
    }
    for (size_t i = 0; i < all->count; i++)
        all->list[i].has_remote_storage = all->has_remote_storage;
    krc_sort(all->list, all->count, sizeof *all->list, by_partition_of_place);
    return krc_find_unproven_places(all, error);
}

/* A broker that was down still has the partitions of a topic that was recreated meanwhile. */
static int report_mixed_topics(struct krc_restore_input *b, const struct krc_log_place *one,
                               const struct krc_log_place *other, krc_error *error)
{
    if (one == NULL || strcmp(one->topic, other->topic) != 0 ||
        krc_same_or_unknown(&one->topic_id, &other->topic_id))
        return KRC_OK;
    return krc_report(b->findings, KRC_FOUND_HISTORY_CHANGED, KRC_IN_TOPIC(one->topic), error,
                      "%s and %s have different topic ids: one may belong to a deleted topic",
                      one->folder, other->folder);
}

int krc_input_add_directories(struct krc_restore_input *b, krc_error *error)
{
    const struct krc_log_place *previous = NULL;
    KRC_TRY(find_all_replicas(b, error));
    for (size_t i = 0, count; i < b->places.count; i += count) {
        struct krc_log_place *place = &b->places.list[i];
        count = 1;
        while (i + count < b->places.count && by_partition_of_place(place, place + count) == 0)
            count++;
        if (b->selects(b->selection, place->topic, place->partition)) {
            if (count > 1)
                KRC_TRY(krc_choose_replica(b, place, count, &place, error));
            KRC_TRY(report_mixed_topics(b, previous, place, error));
            previous = place;
        }
        KRC_TRY(add_place(b, place, error));
    }
    for (size_t i = 0; i < b->places.lost.count; i++)
        KRC_TRY(add_lost(b, &b->places.lost.list[i], error));
    return KRC_OK;
}
