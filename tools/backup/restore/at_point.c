/*
 * Chooses a restore point, and checks the backup against it.
 */
#include "backup/restore/at_point.h"

#include <time.h>
#include <unistd.h>

#include "backup/points/catalog.h"
#include "backup/points/good_point.h"
#include "backup/restore/archived.h"
#include "base/files.h"
#include "backup/points/origin.h"
#include "base/shell.h"

#define POINT_FINDING(kind, spot, ...) \
    krc_report(b->findings, KRC_FOUND_##kind, spot, error, __VA_ARGS__)

/* ---- Choosing -------------------------------------------------------------------------------- */

/* Iterates over the places that may have points.  Begin with an index of 0; NULL: no more. */
static struct krc_storage *next_with_points(const struct krc_restore_input *b, size_t *index)
{
    while (*index < b->archives->count) {
        const struct krc_manifest *m = b->archives->manifests[(*index)++];
        if (m->settings.has_segments)
            return m->storage;
    }
    return (*index)++ == 0 ? b->unlisted : NULL;
}

/* The mark is read first, because a running backup writes it last. */
int krc_input_check_newest_point(struct krc_restore_input *b, krc_error *error)
{
    struct krc_storage *s;
    for (size_t i = 0; (s = next_with_points(b, &i)) != NULL;) {
        int64_t marked = 0, newest = 0;
        KRC_TRY(krc_points_marked(s, &marked, error));
        if (marked > 0)
            KRC_TRY(krc_points_find(s, KRC_LAST_POINT, &newest, error));
        if (newest < marked)
            KRC_TRY(POINT_FINDING(POINT_DAMAGED, KRC_NOWHERE,
                                  "%s/%s is missing, though " KRC_NEWEST_POINT
                                  " names it: put it back, or choose a point by its id",
                                  s->location, krc_point_name(marked).text));
    }
    return KRC_OK;
}

/* The last one that fits; -1: any.  1: found. */
static int load_last_point(struct krc_restore_input *b, int64_t id, int64_t latest_ms,
                           krc_error *error)
{
    int rc = 0;
    struct krc_storage *s;
    for (size_t i = 0; rc == 0 && (s = next_with_points(b, &i)) != NULL;)
        rc = id >= 0 ? krc_point_load(&b->point, s, id, error)
                     : krc_points_load_last(&b->point, s,
                                            latest_ms < 0 ? KRC_LAST_POINT : latest_ms, error);
    return rc;
}

/* Unless the backup has said so, only timestamps show it.  They prove nothing. */
static int warn_of_old_point(struct krc_restore_input *b, krc_error *error)
{
    int64_t newest_ms = b->point.time_ms;
    struct krc_storage *s;
    for (size_t i = 0; (s = next_with_points(b, &i)) != NULL;) {
        int rc = krc_points_check_current(s, b->point.id, error);
        if (rc < 0)
            return rc == KRC_E_INCOMPLETE
                       ? POINT_FINDING(POINT_DAMAGED, KRC_NOWHERE, "%s", error->message)
                       : rc;
    }
    for (size_t k = 0; k < b->archives->count; k++) {
        const struct krc_manifest *m = b->archives->manifests[k];
        for (size_t i = 0; i < m->file_count; i++) {
            const struct krc_stored_file *file = &m->files[i].row;
            const struct krc_point_log *log =
                krc_point_find_log(&b->point, file->topic, file->partition);
            if (log == NULL || file->history < log->history || file->last_offset < log->until)
                continue;
            newest_ms = krc_greatest(newest_ms, file->max_time_ms);
            if (b->needs_tails && b->selects(b->selection, file->topic, file->partition))
                return POINT_FINDING(
                    LEFT_OUT, KRC_IN_TOPIC(file->topic),
                    "records that are newer than point %lld are left out, as in topic %s, because "
                    "only that point has the records after an open transaction; replay again with "
                    "groups, or choose with %s latest or none",
                    (long long)b->point.id, file->topic,
                    krc_option_label(b->options, KRC_OPTION_POINT));
        }
    }
    long long minutes = (newest_ms - b->point.time_ms) / 60000;
    return minutes < 2 ? KRC_OK
                       : krc_report(b->findings, KRC_FOUND_RESTORE_UNPROVEN, KRC_NOWHERE, error,
                                    "the backup has records up to %lld minutes after its latest "
                                    "point; those newer records are left out of the restore",
                                    minutes);
}

static bool has_limits(const struct krc_input_range *range)
{
    return range->from >= 0 || range->from_ms >= 0 || krc_input_range_has_end(range);
}

/* 0: the backup has no point to name instead. */
static int refuse_early_time(struct krc_restore_input *b, const char *choice, krc_error *error)
{
    int64_t newest, oldest = 0;
    char text[32];
    struct tm utc;
    struct krc_storage *s;
    for (size_t i = 0; oldest == 0 && (s = next_with_points(b, &i)) != NULL;)
        KRC_TRY(krc_points_span(s, &newest, &oldest, error));
    int rc = oldest > 0 ? load_last_point(b, oldest, -1, error) : 0;
    if (rc <= 0)
        return rc;
    const time_t seconds = (time_t)(b->point.time_ms / 1000);
    if (gmtime_r(&seconds, &utc) == NULL || strftime(text, sizeof text, "%FT%TZ", &utc) == 0)
        return 0;
    return krc_fail(error, KRC_E_NOT_FOUND,
                    "%s %s: the backup has no such restore point; its oldest is %lld, of %s",
                    krc_option_label(b->options, KRC_OPTION_POINT), choice, (long long)oldest,
                    text);
}

/* `choice` is "latest", an id, or @TIME.  1: found. */
static int load_named_point(struct krc_saved_point *point, struct krc_storage *s,
                            const char *choice, krc_error *error)
{
    if (*choice == '@')
        return krc_points_load_last(point, s, strtoll(choice + 1, NULL, 10), error);
    return strcmp(choice, "latest") == 0
               ? krc_points_load_last(point, s, KRC_LAST_POINT, error)
               : krc_point_load(point, s, strtoll(choice, NULL, 10), error);
}

const struct krc_saved_point *krc_input_load_point_early(struct krc_restore_input *b,
                                                         struct krc_storage *storage)
{
    const char *choice = krc_option_text(b->options, KRC_OPTION_POINT);
    krc_error ignored;
    if (!b->has_sought_point && b->point.id == 0 &&
        load_named_point(&b->point, storage, choice != NULL ? choice : "latest", &ignored) != 1)
        krc_saved_point_free(&b->point);
    b->has_sought_point = true;
    return b->point.id != 0 ? &b->point : NULL;
}

static int load_chosen_point(struct krc_restore_input *b, const char *choice, krc_error *error)
{
    const char *label = krc_option_label(b->options, KRC_OPTION_POINT);
    if (has_limits(&b->range))
        return krc_fail(error, KRC_E_INVALID,
                        "%s already determines which records are restored, so it cannot be "
                        "combined with a start or an end",
                        label);
    bool is_latest = strcmp(choice, "latest") == 0;
    int rc = b->point.id != 0;
    struct krc_storage *s;
    for (size_t i = 0; rc == 0 && (s = next_with_points(b, &i)) != NULL;)
        rc = load_named_point(&b->point, s, choice, error);
    for (size_t i = 0; rc == 0 && i < b->archives->other_count; i++)
        if (access(b->archives->others[i], F_OK) != 0)
            return krc_fail(error, KRC_E_NOT_FOUND, "cannot find %s", b->archives->others[i]);
    if (rc == 0 && *choice == '@')
        rc = refuse_early_time(b, choice, error);
    if (rc == 0)
        return krc_fail(error, KRC_E_NOT_FOUND,
                        "%s %s: the backup has no such restore point; krc points lists those that "
                        "it has%s",
                        label, choice,
                        is_latest ? ", and \"none\" restores all saved records" : "");
    return rc > 0 && is_latest ? warn_of_old_point(b, error) : rc;
}

/* The last one before the end of the range, or else the newest.  A restore of all records does not
 * need it. */
static int load_nearest_point(struct krc_restore_input *b, krc_error *error)
{
    int rc = load_last_point(b, -1, b->range.until_ms, error);
    if (rc == 0 && b->range.until_ms >= 0)
        rc = load_last_point(b, -1, -1, error);
    if (rc != KRC_E_CORRUPT && rc != KRC_E_UNSUPPORTED)
        return rc;
    krc_saved_point_free(&b->point);
    return POINT_FINDING(POINT_DAMAGED, KRC_NOWHERE, "%s", error->message);
}

static int refuse_other_history(const struct krc_restore_input *b,
                                const struct krc_input_part *part, int32_t history,
                                krc_error *error)
{
    return krc_fail(
        error, KRC_E_MISMATCH,
        "point %lld belongs to another history of %s-%d, which was truncated or recreated: try %s "
        "%d, or choose another point; if metadata is lost, run krc repair",
        (long long)b->point.id, part->topic, (int)part->partition,
        krc_option_label(b->options, KRC_OPTION_HISTORY), (int)history);
}

static bool is_part_named(const struct krc_restore_input *b, const struct krc_input_part *part)
{
    const krc_committed_list *named = krc_options_selection(b->options);
    return krc_committed_find(named, "", part->topic, part->partition) != NULL ||
           krc_committed_find(named, "", part->topic, KRC_ALL_PARTITIONS) != NULL;
}

/* A topic that has wholly expired needs no word, and earlier_point.c has a better one for some. */
static int leave_out_topic(struct krc_restore_input *b, struct krc_input_part *part,
                           const char *why, krc_error *error)
{
    bool has_files = part->place == NULL || part->place->provider == NULL ||
                     krc_archived(part->place)->extents.count > 0;
    part->is_selected = false;
    part->place = NULL;
    return !has_files || b->is_interim || krc_gone_topic_named(&b->gone, part->topic) != NULL
               ? KRC_OK
               : POINT_FINDING(WARNING, KRC_IN_TOPIC(part->topic),
                               "topic %s is left out: it %s point %lld", part->topic, why,
                               (long long)b->point.id);
}

/* Whoever names a topic wants its records, but a standby has them already. */
static int leave_out_deleted(struct krc_restore_input *b, struct krc_input_part *part,
                             krc_error *error)
{
    const struct krc_gone_topic *gone = krc_gone_topic_named(&b->gone, part->topic);
    bool is_needed = is_part_named(b, part) && !krc_option_number(b->options, KRC_OPTION_STANDBY);
    if (is_needed && gone != NULL)
        return krc_fail(
            error, KRC_E_NOT_FOUND,
            "topic %s was deleted before point %lld: use %s %lld, or choose an earlier one from "
            "krc points %s",
            part->topic, (long long)b->point.id, krc_option_label(b->options, KRC_OPTION_POINT),
            (long long)gone->last_point, KRC_SHELL("-t", part->topic));
    if (is_needed)
        return krc_fail(
            error, KRC_E_NOT_FOUND,
            "topic %s was deleted before point %lld: choose an earlier one from krc points %s",
            part->topic, (long long)b->point.id, KRC_SHELL("-t", part->topic));
    return leave_out_topic(b, part, "was deleted before", error);
}

/* krc backup warns when a topic leaves its points.  A replay does not. */
static bool is_younger_than_point(const struct krc_restore_input *b,
                                  const struct krc_input_part *part)
{
    for (size_t i = 0; i < b->point.log_count; i++)
        if (strcmp(b->point.logs[i].topic, part->topic) == 0)
            return false;
    return krc_point_knows_what_it_lacks(&b->point) && !is_part_named(b, part) &&
           (!b->point.omits_topics || krc_part_was_begun_by_backup(part));
}

/* Of the nearest point's flaws, only this one concerns a restore of all records. */
static int check_tombstones_of_part(struct krc_restore_input *b, const struct krc_input_part *part,
                                    krc_error *error)
{
    const struct krc_flaw flaw = {KRC_FLAW_TOMBSTONES, &b->point, part->topic,
                                  .log = part->in_point};
    return flaw.log != NULL && flaw.log->may_lack_tombstones
               ? krc_report_flaw(b->findings, &flaw, error)
               : KRC_OK;
}

static int find_point_log(struct krc_restore_input *b, struct krc_input_part *part,
                          krc_error *error)
{
    const struct krc_point_log *log = krc_point_find_log(&b->point, part->topic, part->partition);
    if (log != NULL && krc_same_or_unknown(&log->topic_id, &part->topic_id) &&
        log->history <= (b->archives->count > 0 ? part->history : 1))
        part->in_point = log;
    if (!b->keeps_to_point)
        return check_tombstones_of_part(b, part, error);
    if (log == NULL && krc_point_find_deleted(&b->point, part->topic) != NULL)
        return leave_out_deleted(b, part, error);
    if (log == NULL && is_younger_than_point(b, part))
        return leave_out_topic(b, part, "did not exist yet, or was not being saved, at", error);
    if (log != part->in_point && log->until == 0 && !krc_point_is_proven_in(&b->point, log->topic))
        return leave_out_topic(b, part, "was recreated, and not saved, before", error);
    if (log != part->in_point)
        return refuse_other_history(b, part, log->history, error);
    part->until = log != NULL ? log->until : 0;
    return log != NULL ? KRC_OK
                       : POINT_FINDING(
                             PARTITION_MISSING, KRC_IN_PARTITION(part->topic, part->partition),
                             "%s-%d is restored without records: at point %lld it did not "
                             "exist, or was not being saved; for its records, choose another point",
                             part->topic, (int)part->partition, (long long)b->point.id);
}

bool krc_input_has_range_or_history(const struct krc_restore_input *b)
{
    return has_limits(&b->range) || krc_option_number(b->options, KRC_OPTION_HISTORY) > 0;
}

/* NULL: the restore keeps to none. */
static const char *choice_of_point(const struct krc_restore_input *b)
{
    const char *choice = krc_option_text(b->options, KRC_OPTION_POINT);
    if (choice != NULL)
        return strcmp(choice, "none") == 0 ? NULL : choice;
    if (krc_input_has_range_or_history(b))
        return NULL;
    if (krc_option_number(b->options, KRC_OPTION_AS_IT_WAS))
        return "latest";
    for (size_t i = 0; i < b->archives->count; i++)
        if (krc_was_begun_by_backup(b->archives->manifests[i]) &&
            b->archives->manifests[i]->is_whole)
            return "latest";
    return NULL;
}

/* Whoever names a point, a history or a range has made a choice, and needs no advice. */
static bool has_chosen_time(const struct krc_restore_input *b)
{
    const char *choice = krc_option_text(b->options, KRC_OPTION_POINT);
    return (choice != NULL && strcmp(choice, "latest") != 0) || krc_input_has_range_or_history(b);
}

int krc_input_find_gone_topics(struct krc_restore_input *b, krc_error *error)
{
    if (has_chosen_time(b) || b->given_point > 0 || b->point.id == 0)
        return KRC_OK;
    for (size_t i = 0; i < b->archives->count; i++)
        if (b->archives->manifests[i]->is_whole)
            KRC_TRY(krc_find_gone_topics(&b->gone, b->archives->manifests[i], &b->point, b->selects,
                                         b->selection, error));
    return KRC_OK;
}

/* A replay stops at an open transaction, so only its point has the records after that. */
static bool has_records_only_in_point(const struct krc_restore_input *b)
{
    const struct krc_saved_point *point = &b->point;
    for (const struct krc_point_log *log = point->logs; log < point->logs + point->log_count;
         log++) {
        bool is_lacking = log->tail.len > 0 && b->selects(b->selection, log->topic, log->partition);
        for (size_t i = 0; is_lacking && i < b->archives->count; i++) {
            const struct krc_manifest *m = b->archives->manifests[i];
            const struct krc_manifest_history *h =
                krc_manifest_find(m, log->topic, log->partition, INT32_MAX);
            is_lacking = m->is_whole &&
                         (h == NULL || (h->number <= log->history && h->account.to < log->until));
        }
        if (is_lacking)
            return true;
    }
    return false;
}

/* Nobody has named a point, and it is not the archive's default. */
static int consider_nearest_point(struct krc_restore_input *b, krc_error *error)
{
    KRC_TRY(load_nearest_point(b, error));
    b->keeps_to_point = b->needs_tails = krc_option_text(b->options, KRC_OPTION_POINT) == NULL &&
                                         !krc_input_has_range_or_history(b) &&
                                         has_records_only_in_point(b);
    return b->needs_tails ? warn_of_old_point(b, error) : KRC_OK;
}

int krc_input_choose_point(struct krc_restore_input *b, krc_error *error)
{
    const char *choice = choice_of_point(b);
    b->keeps_to_point = choice != NULL || b->given_point > 0;
    if (!b->keeps_to_point && krc_option_number(b->options, KRC_OPTION_AS_IT_WAS))
        return krc_fail(
            error, KRC_E_INVALID,
            "%s needs a restore point: choose one with %s, and do not set a start or an end",
            krc_option_label(b->options, KRC_OPTION_AS_IT_WAS),
            krc_option_label(b->options, KRC_OPTION_POINT));
    if (b->keeps_to_point && b->archives->count == 0) {
        const char *directory = b->archives->others[0];
        int rc = krc_has_file(directory, KRC_POINTS, error);
        KRC_TRY(rc == 1 ? krc_storage_open_directory(&b->unlisted, directory, error) : rc);
    }
    if (b->given_point > 0 || b->archives->count != 1) /* the early point may be the wrong one */
        krc_saved_point_free(&b->point);
    if (b->given_point > 0)
        return load_last_point(b, b->given_point, -1, error);
    if (choice == NULL || *choice < '0' || *choice > '9')
        KRC_TRY(krc_input_check_newest_point(b, error));
    return choice != NULL ? load_chosen_point(b, choice, error) : consider_nearest_point(b, error);
}

int krc_input_replace_point(struct krc_restore_input *b, int64_t id, krc_error *error)
{
    struct krc_saved_point before = b->point;
    b->point = (struct krc_saved_point){0};
    int rc = id <= KRC_LAST_POINT ? load_last_point(b, id, -1, error) : 0;
    if (rc <= 0) {
        krc_saved_point_free(&b->point);
        b->point = before;
        return rc;
    }
    krc_saved_point_free(&before);
    b->given_point = id;
    b->keeps_to_point = true;
    b->gone.count = 0;
    return 1;
}

int krc_input_apply_point(struct krc_restore_input *b, krc_error *error)
{
    for (size_t i = 0; i < b->count; i++)
        if (b->parts[i].is_selected)
            KRC_TRY(find_point_log(b, &b->parts[i], error));
    return KRC_OK;
}

/* ---- Settings -------------------------------------------------------------------------------- */

/* Points of 6632b9bf have no settings, and only the newest is known to go with the saved ones. */
static int doubt_saved_settings(struct krc_restore_input *b, const char *topic, krc_error *error)
{
    struct krc_storage *s;
    for (size_t i = 0; (s = next_with_points(b, &i)) != NULL;) {
        int64_t newest;
        KRC_TRY(krc_points_find(s, KRC_LAST_POINT, &newest, error));
        if (newest > b->point.id)
            return POINT_FINDING(RESTORE_UNPROVEN, KRC_IN_TOPIC(topic),
                                 "topic %s gets its last saved settings, so it will be compacted, "
                                 "which it may not have been at point %lld; to keep all its "
                                 "records, create it without compaction first",
                                 topic, (long long)b->point.id);
    }
    return KRC_OK;
}

int krc_input_adjust_settings(struct krc_restore_input *b, const struct krc_input_part *part,
                              struct krc_saved_topic *saved, krc_error *error)
{
    const struct krc_topic_settings *then = krc_point_settings(&b->point, part->in_point);
    if (then != NULL) {
        bool is_compacted_later = b->point.time_ms <= b->range.until_ms &&
                                  krc_settings_compact(&saved->settings) &&
                                  !krc_settings_compact(then);
        if (!b->keeps_to_point && !is_compacted_later)
            return KRC_OK;
        saved->settings.count = 0;
        for (size_t i = 0; i < then->count; i++)
            KRC_TRY(krc_settings_add(&saved->settings, then->list[i], error));
        return KRC_OK;
    }
    if (!b->keeps_to_point || part->in_point == NULL)
        return KRC_OK;
    if (part->in_point->start >= 0 && krc_point_doubt_of(&b->point, part->topic) == NULL)
        KRC_TRY(POINT_FINDING(
            SETTINGS_MISSING, KRC_IN_TOPIC(part->topic),
            "point %lld lacks the settings of topic %s, so check the settings of the restored "
            "topic; to save them, a backup needs DescribeConfigs on the topic",
            (long long)b->point.id, part->topic));
    return krc_settings_compact(&saved->settings) ? doubt_saved_settings(b, part->topic, error)
                                                  : KRC_OK;
}

/* ---- Groups ---------------------------------------------------------------------------------- */

static int take_point_offsets(struct krc_restore_input *b, const char *topic,
                              struct krc_saved_topic *saved, krc_error *error)
{
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(saved->offsets, i)) != NULL; i++)
        if (krc_committed_match(b->point.offsets, row) == NULL && krc_input_wants_groups(b) &&
            !b->is_interim)
            KRC_TRY(
                POINT_FINDING(GROUP_OFFSET, KRC_IN_TOPIC(topic, .group = row->group),
                              "group %s lacked offsets in topic %s at point %lld: "
                              "auto.offset.reset decides where its consumers start in that topic",
                              row->group, topic, (long long)b->point.id));
    krc_committed_list_free(saved->offsets);
    saved->offsets = NULL;
    return krc_saved_add_offsets(saved, topic, b->point.offsets, error);
}

/* What a group has made of a record may be later than the time at which the restore ends. */
static int take_group_back(struct krc_restore_input *b, struct krc_committed *row, int64_t offset,
                           krc_error *error)
{
    row->offset = offset;
    return POINT_FINDING(
        GROUP_OFFSET, KRC_IN_GROUP(row->group),
        "group %s goes back to its offsets at point %lld, the last restore point before %s",
        row->group, (long long)b->point.id, krc_option_label(b->options, KRC_OPTION_UNTIL_MS));
}

/* A single partition cannot have the results of its own readers. */
static bool takes_groups_back(const struct krc_restore_input *b)
{
    size_t selected = 0;
    if (b->point.id == 0 || b->point.time_ms > b->range.until_ms)
        return false;
    for (size_t i = 0; i < b->count && selected < 2; i++)
        selected += b->parts[i].is_selected;
    return selected > 1;
}

int krc_input_adjust_groups(struct krc_restore_input *b, const char *topic,
                            struct krc_saved_topic *saved, krc_error *error)
{
    if (b->keeps_to_point)
        return take_point_offsets(b, topic, saved, error);
    bool takes_back = takes_groups_back(b);
    b->groups.were_saved |= saved->partitions > 0;
    if (!krc_input_wants_groups(b))
        return KRC_OK;
    for (size_t i = 0; krc_committed_at(saved->offsets, i) != NULL; i++) {
        struct krc_committed *row = krc_committed_row(saved->offsets, i);
        const struct krc_committed *then = krc_committed_match(b->point.offsets, row);
        int64_t offset = then != NULL ? then->offset : 0;
        if (!b->selects(b->selection, topic, row->partition))
            continue;
        if (takes_back && row->offset > offset)
            KRC_TRY(take_group_back(b, row, offset, error));
        b->groups.offsets++;
        b->groups.ahead += row->offset > offset;
        b->groups.same += then != NULL && row->offset == offset;
    }
    return KRC_OK;
}

/* ---- Completeness ---------------------------------------------------------------------------- */

static int compare_log_with_part(const void *key, const void *member)
{
    const struct krc_point_log *log = key;
    const struct krc_input_part *part = member;
    int order = strcmp(log->topic, part->topic);
    return order != 0 ? order
                      : (log->partition > part->partition) - (log->partition < part->partition);
}

static struct krc_found_log find_surveyed_log(const void *backup, const struct krc_point_log *log)
{
    const struct krc_restore_input *b = backup;
    const struct krc_input_part *part =
        b->count > 0 ? bsearch(log, b->parts, b->count, sizeof *part, compare_log_with_part) : NULL;
    if (part == NULL || part->in_point == NULL || !part->is_selected)
        return (struct krc_found_log){NULL, KRC_NO_LOG};
    if (part->place == NULL)
        return (struct krc_found_log){NULL, KRC_NO_END};
    return (struct krc_found_log){part->place->provider != NULL ? krc_archived(part->place)->history
                                                                : NULL,
                                  part->read_until};
}

/* Only for what the point itself says: a missing file may spoil the earlier ones, too. */
static int name_earlier_good_point(struct krc_restore_input *b, krc_error *error)
{
    const struct krc_point_evidence evidence = {b->selects, b->selection,
                                                .ignores_groups = !krc_input_wants_groups(b)};
    struct krc_saved_point good = {0};
    struct krc_flaw flaw;
    if (has_chosen_time(b) || b->given_point > 0 || b->archives->count != 1 ||
        krc_point_is_good(&b->point, &evidence, &flaw))
        return KRC_OK;
    int rc = krc_find_earlier_good_point(&good, b->archives->manifests[0]->storage, b->point.id,
                                         &evidence, error);
    if (rc == 1 && (flaw.topic == NULL || krc_point_find_log(&good, flaw.topic, 0) != NULL))
        rc = POINT_FINDING(NOTE, KRC_NOWHERE,
                           "the earlier point %lld is consistent; %s restores that instead",
                           (long long)good.id, krc_option_label(b->options, KRC_OPTION_POINT));
    krc_saved_point_free(&good);
    return rc;
}

/* The survey has reported damage where it has met it. */
int krc_input_check_point(struct krc_restore_input *b, krc_error *error)
{
    const struct krc_point_evidence evidence = {b->selects, b->selection, .find = find_surveyed_log,
                                                .logs = b,
                                                .ignores_groups = !krc_input_wants_groups(b)};
    for (const struct krc_input_part *part = b->parts; part < b->parts + b->count; part++) {
        const struct krc_point_log *log = part->in_point;
        if (log == NULL || !part->is_selected)
            continue;
        if (log->leader_epoch >= 0 && part->last_epoch > log->leader_epoch)
            return refuse_other_history(b, part, log->history, error);
        /* The newest point loses records only on request, through a prune with ignore-points. */
        enum krc_found of_expiry =
            b->keeps_to_point && has_chosen_time(b) ? KRC_FOUND_OFFSETS_LOST : KRC_FOUND_WARNING;
        if (log->start >= 0 && log->start < part->expired_until &&
            part->expired_until <= log->until)
            KRC_TRY(krc_report(b->findings, of_expiry, KRC_IN_TOPIC(part->topic), error,
                               "topic %s is restored without its oldest records: it had them at "
                               "point %lld, but they have expired in the backup",
                               part->topic, (long long)b->point.id));
    }
    KRC_TRY(krc_report_flaws(b->findings, &b->point, &evidence, error));
    return name_earlier_good_point(b, error);
}
