/*
 * Takes the places that any reader would find.
 */
#include "admin/restore/directories.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "consumer/source/places.h"

/* Without a store, only the names of directories show that there are several histories. */
static int add_unlisted(struct krc_backup *b, struct krc_backup_part *part, int32_t history,
                        const struct krc_log_place *place, krc_error *error)
{
    char second[PATH_MAX];
    if (part->place != NULL)
        return krc_fail(error, KRC_E_AMBIGUOUS, "%s-%d exists twice: name only one of %s and %s",
                        part->topic, (int)part->partition, part->place->folder, place->folder);
    part->place = place;
    snprintf(second, sizeof second, "%s/../%s-%d.h2", place->folder, part->topic,
             (int)part->partition);
    part->is_doubtful = history > 1 || access(second, F_OK) == 0;
    return !part->is_doubtful
               ? KRC_OK
               : krc_restore_report(
                     b->findings, KRC_SEVERITY_INCOMPLETE, part->topic, error,
                     "%s-%d has several histories, and only %s is restored; put the replay's store "
                     "there as krc.db, or name another history's directory",
                     part->topic, (int)part->partition, place->folder);
}

/* A path TOPIC-PARTITION.h2 is found as a topic of that name, and no checkpoint lists its gaps. */
static int add_place(struct krc_backup *b, struct krc_log_place *place, krc_error *error)
{
    struct krc_backup_part *part;
    struct krc_file_id id;
    char real[PATH_MAX];
    if (krc_parse_stem(place->topic, strlen(place->topic), &id) && id.history > 1 &&
        realpath(place->folder, real) != NULL && strcmp(krc_last_part(real), place->topic) == 0)
        place->cleaned_to = INT64_MAX;
    else
        id = krc_file_id_of(place->topic, place->partition, 1, -1);
    KRC_TRY(krc_backup_part(b, id.topic, id.partition, &part, error));
    return part->is_selected ? add_unlisted(b, part, id.history, place, error) : KRC_OK;
}

static int add_lost(struct krc_backup *b, const struct krc_lost_folder *lost, krc_error *error)
{
    struct krc_backup_part *part;
    KRC_TRY(krc_backup_part(b, lost->topic, lost->partition, &part, error));
    return !part->is_selected || part->place != NULL
               ? KRC_OK
               : krc_restore_report(
                     b->findings, KRC_SEVERITY_INCOMPLETE, lost->topic, error,
                     "%s-%d has no directory, but the checkpoints list records there", lost->topic,
                     (int)lost->partition);
}

int krc_backup_add_directories(struct krc_backup *b, krc_error *error)
{
    int rc = krc_places_open_directories(&b->places, b->archives->others, b->archives->other_count,
                                         b->config, error);
    if (rc == KRC_E_NOT_FOUND)
        krc_archives_explain_others(b->archives, error);
    KRC_TRY(rc);
    for (size_t i = 0; i < b->places.count; i++)
        KRC_TRY(add_place(b, &b->places.list[i], error));
    for (size_t i = 0; i < b->places.lost.count; i++)
        KRC_TRY(add_lost(b, &b->places.lost.list[i], error));
    return KRC_OK;
}
