/*
 * Adds the partitions of archives to the input of a restore.
 *
 * The view chooses the histories.  A restore also needs to know which saved offsets belong to them.
 */
#include "backup/restore/archived.h"

#include "backup/points/needs.h"

bool krc_is_new_full_copy(const struct krc_manifest_history *h)
{
    enum krc_beginning beginning = krc_beginning_of(h);
    return beginning == KRC_BEGAN_AS_FULL_COPY || beginning == KRC_BEGAN_AS_REPAIR;
}

static int report_choice(const struct krc_restore_input *b, const struct krc_manifest_history *h,
                         krc_error *error)
{
    const char *path = h->manifest->storage->location;
    const char *label = krc_option_label(b->options, KRC_OPTION_HISTORY);
    if (!h->is_newest)
        return krc_report(b->findings, KRC_FOUND_NOTE, KRC_IN_TOPIC(h->topic), error,
                          "topic %s is restored as it was before it was %s; for its current "
                          "records, restore from %s without %s",
                          h->topic, h[1].cause == KRC_HISTORY_RECREATED ? "recreated" : "truncated",
                          path, label);
    bool is_chosen = krc_option_number(b->options, KRC_OPTION_HISTORY) > 0;
    if (krc_is_new_full_copy(h) || (is_chosen && h->cause == KRC_HISTORY_RECREATED))
        return KRC_OK;
    if (h->cause == KRC_HISTORY_RECREATED)
        return krc_report(b->findings, KRC_FOUND_WARNING, KRC_IN_TOPIC(h->topic), error,
                          "topic %s was recreated, and only its current records are "
                          "restored; %s %d restores the deleted topic",
                          h->topic, label, (int)h[-1].number);
    if (h->cause == KRC_HISTORY_FIRST)
        return KRC_OK;
    return krc_report(
        b->findings, KRC_FOUND_WARNING, KRC_IN_PARTITION(h->topic, h->partition), error,
        "%s-%d was truncated, and continued at offset %lld; restoring from the whole archive %s "
        "gives its current log, and %s %d gives the one before the truncation",
        h->topic, (int)h->partition, (long long)h->account.from, path, label, (int)h[-1].number);
}

/* After a repair from files alone, a partition that has stayed empty since its topic was recreated ends
 * with the records of the deleted topic. */
static int report_unknown_topic(const struct krc_restore_input *b,
                                const struct krc_manifest_history *h, krc_error *error)
{
    const struct krc_manifest *m = h->manifest;
    if (!h->is_newest || !krc_uuid_is_zero(&h->topic_id) ||
        krc_option_number(b->options, KRC_OPTION_HISTORY) > 0)
        return KRC_OK;
    const struct krc_manifest_history *other = h;
    while (other > m->histories && strcmp(other[-1].topic, h->topic) == 0)
        other--;
    for (; other < m->histories + m->history_count && strcmp(other->topic, h->topic) == 0; other++)
        if (other->cause == KRC_HISTORY_RECREATED && other->number > h->number)
            return krc_report(
                b->findings, KRC_FOUND_ARCHIVE_UNPROVEN, KRC_IN_PARTITION(h->topic, h->partition),
                error,
                "%s-%d has no saved topic id, and may belong to a deleted topic of that "
                "name; check its records, or select only the other partitions",
                h->topic, (int)h->partition);
    return KRC_OK;
}

/* A prune may have kept the point, and expired later files. */
static int64_t end_of_expired(const struct krc_restore_input *b,
                              const struct krc_archived_partition *p)
{
    const struct krc_point_log *log =
        krc_point_find_log(&b->point, p->place.topic, p->place.partition);
    int64_t until = b->keeps_to_point && log != NULL ? log->until : KRC_NO_END, end = 0;
    for (size_t i = 0; i < p->expired.count && p->expired.list[i].from < until; i++)
        end = p->expired.list[i].to;
    return end;
}

static int add_archived_part(struct krc_restore_input *b, const struct krc_archived_partition *p,
                             krc_error *error)
{
    const struct krc_manifest_history *h = p->history;
    struct krc_input_part *part;
    KRC_TRY(krc_input_part(b, h->topic, h->partition, &part, error));
    if (!part->is_selected)
        return KRC_OK;
    part->place = &p->place;
    part->history = h->number;
    part->topic_id = h->topic_id;
    part->was_truncated = h->cause == KRC_HISTORY_TRUNCATED;
    part->is_filtered = h->manifest->settings.is_filtered;
    part->is_saved_anew = krc_is_new_full_copy(h);
    part->saved_from = part->was_truncated || h->manifest->settings.is_shared ? 0 : h->account.from;
    part->expired_until = end_of_expired(b, p);
    part->current_until = krc_history_kept_until(h, krc_last_of_log(h));
    for (const struct krc_manifest_history *later = h; !later->is_newest; later++)
        part->is_doubtful |=
            later[1].cause == KRC_HISTORY_RECREATED && krc_uuid_is_zero(&h->topic_id);
    KRC_TRY(krc_input_report_unplaced(b->findings, p, error));
    if (b->keeps_to_point)
        return KRC_OK;
    KRC_TRY(report_unknown_topic(b, h, error));
    return report_choice(b, h, error);
}

int krc_input_report_unplaced(struct krc_findings *findings, const struct krc_archived_partition *p,
                              krc_error *error)
{
    if (p->unplaced == 0)
        return KRC_OK;
    return krc_report(
        findings, KRC_FOUND_OFFSETS_LOST, KRC_IN_PARTITION(p->place.topic, p->place.partition),
        error, "%s lacks %lld offsets of %s-%d, which were lost or skipped when it was written",
        p->history->manifest->storage->location, (long long)p->unplaced, p->place.topic,
        (int)p->place.partition);
}

struct krc_spot krc_spot_of_file(const struct krc_manifest_file *file)
{
    const struct krc_stored_file *row = &file->row;
    return KRC_IN_OFFSETS(row->topic, row->partition, row->first_offset,
                          row->last_offset < INT64_MAX ? row->last_offset + 1 : -1,
                          .file = file->path);
}

static const char *path_of_event(const struct krc_archived_partition *p,
                                 const struct krc_event *event)
{
    if (event->to <= event->from)
        return p->unpublished != NULL ? p->unpublished->path : NULL;
    const struct krc_archive_gap gap = krc_archived_judge_gap(
        p, (struct krc_offset_range){event->from, event->to}, KRC_GAPS_AUTO, KRC_WANTS_EACH_OFFSET);
    return gap.file != NULL ? gap.file->path : NULL;
}

int krc_has_expired_meanwhile(const struct krc_manifest_history *h, int64_t *offset,
                              krc_error *error)
{
    const struct krc_expiry_key key = {h->topic, h->partition, h->number, h->journal.id};
    return krc_expiry_skip_now(h->manifest->storage, &key, h->manifest->expiry, offset, error);
}

int krc_input_report_event(krc_findings *findings, enum krc_found kind,
                           const struct krc_archived_partition *p, const struct krc_event *event,
                           krc_error *error)
{
    struct krc_spot spot = krc_spot_of_event(event);
    if (p != NULL && (kind == KRC_FOUND_FILE_MISSING || kind == KRC_FOUND_FILE_DAMAGED))
        spot.file = path_of_event(p, event);
    return krc_report(findings, kind, spot, error, "%s-%d: %s", event->topic, (int)event->partition,
                      event->message);
}

static const struct krc_manifest_history *history_of_point(const void *point,
                                                           const struct krc_manifest_history *h)
{
    const struct krc_point_log *log = krc_point_find_log(point, h->topic, h->partition);
    return log != NULL ? krc_history_of_log(h->manifest, log) : NULL;
}

/* Whether the point shows that the topic did not have this partition. */
static bool is_beyond_point(const struct krc_restore_input *b, const struct krc_manifest_history *h)
{
    const struct krc_point_log *first = krc_point_find_log(&b->point, h->topic, 0);
    if (!b->keeps_to_point || first == NULL ||
        krc_point_find_log(&b->point, h->topic, h->partition) != NULL)
        return false;
    return (first->partitions > 0 && h->partition >= first->partitions) ||
           krc_is_other_topic(&first->topic_id, &h->topic_id);
}

static int add_viewed(struct krc_restore_input *b, const struct krc_archived_partition *p,
                      krc_error *error)
{
    const struct krc_log_place *place = &p->place;
    if (!p->is_of_other_topic && !is_beyond_point(b, p->history))
        return add_archived_part(b, p, error);
    if (!b->selects(b->selection, place->topic, place->partition) ||
        (b->keeps_to_point && p->extents.count == 0))
        return KRC_OK;
    return krc_report(b->findings, KRC_FOUND_NOTE, KRC_IN_PARTITION(place->topic, place->partition),
                      error, "%s-%d is left out: it %s", place->topic, (int)place->partition,
                      p->is_of_other_topic ? "belongs to another topic of that name"
                                           : "did not exist at the point");
}

/* The point has all that there is to know of a partition that is empty but for its tail, even if its only
 * commit is lost. */
static int add_empty_logs(struct krc_restore_input *b, krc_error *error)
{
    struct krc_input_part *part;
    for (size_t i = 0; i < b->point.log_count; i++) {
        const struct krc_point_log *log = &b->point.logs[i];
        if (krc_log_needed_until(log) > 0 || log->history == 0 ||
            !b->selects(b->selection, log->topic, log->partition) ||
            krc_partition_map_find(&b->by_name, log->topic, log->partition) != NULL)
            continue;
        KRC_TRY(krc_input_part(b, log->topic, log->partition, &part, error));
        part->history = log->history;
        part->topic_id = log->topic_id;
    }
    return KRC_OK;
}

/* The partition has only other histories then. */
static bool lacks_empty_log(const struct krc_restore_input *b, const struct krc_manifest_history *h)
{
    const struct krc_point_log *log = krc_point_find_log(&b->point, h->topic, h->partition);
    return log != NULL && krc_log_needed_until(log) == 0 && log->history > 0 &&
           h->manifest->is_whole && krc_history_of_log(h->manifest, log) == NULL;
}

int krc_input_add_archived(struct krc_restore_input *b, krc_error *error)
{
    struct krc_history_choice choice = {(int32_t)krc_option_number(b->options, KRC_OPTION_HISTORY),
                                        b->selects, b->selection, .pin_arg = &b->point};
    if (b->keeps_to_point && choice.number == 0)
        choice.pin = history_of_point;
    KRC_TRY(krc_archive_view_open(&b->view, b->archives, &choice, error));
    for (size_t i = 0; i < b->view->count; i++)
        if (choice.pin == NULL || !lacks_empty_log(b, b->view->partitions[i].history))
            KRC_TRY(add_viewed(b, &b->view->partitions[i], error));
    bool is_whole = b->archives->count == 0 || b->archives->manifests[0]->is_whole;
    return b->keeps_to_point && is_whole ? add_empty_logs(b, error) : KRC_OK;
}
