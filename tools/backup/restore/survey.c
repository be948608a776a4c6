/*
 * Checks a restore's input before anything is written: lists the partitions, finds the range of
 * each, and reads it once.
 */
#include "backup/restore/survey.h"

#include "backup/points/judge.h"
#include "backup/points/needs.h"
#include "backup/restore/archived.h"
#include "backup/restore/at_point.h"
#include "backup/restore/cursor.h"
#include "backup/restore/directories.h"
#include "backup/restore/jsonl.h"
#include "backup/restore/left_out.h"
#include "backup/restore/torn.h"
#include "backup/restore/saved_files.h"
#include "backup/restore/saved_topics.h"
#include "backup/restore/spool.h"
#include "base/bytes.h"
#include "base/vec.h"
#include "consumer/source/places.h"

/* ---- Ranges ---------------------------------------------------------------------------------- */

/* A start outside the log is its nearest end, as one offset serves all partitions. */
static int find_start(struct krc_source *source, const struct krc_input_range *range, int64_t *from,
                      krc_error *error)
{
    int64_t start = 0, end = 0;
    if (range->from_ms >= 0)
        return source->ops->where(source, KRC_ASK_TIME, range->from_ms, from, error);
    KRC_TRY(source->ops->range(source, range->from, &start, &end, error));
    *from = range->from < start ? start : krc_least(range->from, end);
    return KRC_OK;
}

static int apply_start(struct krc_restore_input *b, struct krc_input_part *part,
                       const struct krc_input_range *range, krc_error *error)
{
    struct krc_source *source;
    KRC_TRY(krc_input_source(b, part, &source, error));
    int rc = find_start(source, range, &part->from, error);
    source->ops->close(source);
    return rc;
}

/* A standby may be further on already. */
static int start_at_log_start(struct krc_restore_input *b, struct krc_input_part *part,
                              krc_error *error)
{
    const struct krc_input_range range = {krc_least(part->in_point->start, part->until),
                                          .from_ms = -1};
    if (range.from < 0)
        return krc_report(b->findings, KRC_FOUND_RESTORE_UNPROVEN, KRC_IN_TOPIC(part->topic), error,
                          "topic %s gets all saved records despite %s: point %lld does not have "
                          "its log start offsets",
                          part->topic, krc_option_label(b->options, KRC_OPTION_AS_IT_WAS),
                          (long long)b->point.id);
    part->deleted_until = range.from;
    if (range.from == 0 || (krc_has_checkpoint(part) && part->from >= range.from))
        return KRC_OK;
    KRC_TRY(apply_start(b, part, &range, error));
    part->from = krc_least(part->from, part->until);
    return KRC_OK;
}

/* The spool has only what is in range. */
static int apply_range(struct krc_restore_input *b, struct krc_input_part *part, krc_error *error)
{
    const struct krc_input_range *range = &b->range;
    if (part->place == NULL)
        return KRC_OK;
    if (range->until >= 0 || range->until_ms >= 0)
        part->until = range->until >= 0 ? range->until : KRC_UNTIL_TIME(range->until_ms);
    if (range->ends_at_high_watermark && (part->until = part->place->high_watermark) < 0)
        return krc_fail(error, KRC_E_NOT_FOUND,
                        "no high watermark is checkpointed for %s: choose another end",
                        part->place->folder);
    if (part->in_point != NULL && krc_option_number(b->options, KRC_OPTION_AS_IT_WAS))
        return start_at_log_start(b, part, error);
    if (range->from < 0 && range->from_ms < 0)
        return KRC_OK;
    KRC_TRY(apply_start(b, part, range, error));
    if (part->from > krc_greatest(part->saved_from, part->expired_until) &&
        (range->from_ms > 0 || part->from <= range->from))
        part->late_start = part->from;
    return KRC_OK;
}

/* ---- The survey ------------------------------------------------------------------------------ */

static void count_time(struct krc_input_part *part, int64_t ms)
{
    if (ms >= 0 && (part->oldest_ms < 0 || ms < part->oldest_ms))
        part->oldest_ms = ms;
    if (ms > part->newest_ms)
        part->newest_ms = ms;
}

/* Of the timestamps, only the first and the highest of each batch are seen. */
static void count_item(struct krc_input_part *part, struct krc_item *item)
{
    const struct krc_batch_header *header = &item->batch.header;
    struct krc_record first;
    count_time(part, header->max_timestamp);
    if (krc_item_next_record(item, &first))
        count_time(part, first.timestamp_ms);
    else if (header->timestamp_type == KRC_CREATE_TIME && !header->has_delete_horizon)
        count_time(part, header->base_timestamp);
    if (header->count == 1 && header->size > part->largest_record)
        part->largest_record = header->size;
    if (header->size > part->largest_batch)
        part->largest_batch = header->size;
    if (header->transactional)
        part->transactions_end = krc_greatest(part->transactions_end, item->to);
    part->last_epoch = item->epoch;
    part->records += item->count;
    part->bytes += header->size;
}

static int note_epoch(struct krc_input_part *part, const struct krc_item *item, krc_error *error)
{
    if (!part->was_truncated ||
        (part->epoch_count > 0 && part->epochs[part->epoch_count - 1].epoch >= item->epoch))
        return KRC_OK;
    KRC_TRY(KRC_GROW(part->epochs, part->epoch_count, error));
    part->epochs[part->epoch_count++] = (struct krc_input_epoch){item->epoch, item->from};
    return KRC_OK;
}

/* Before count_item, which takes a record. */
static int look_at_keys(struct krc_input_part *part, struct krc_input_cursor *c, krc_error *error)
{
    struct krc_record record;
    if (part->keys != KRC_KEYS_PRESENT)
        return KRC_OK;
    KRC_TRY(krc_input_unpack(c, error));
    for (struct krc_item rest = c->item; krc_item_next_record(&rest, &record);)
        if (record.key.data == NULL)
            part->keys = KRC_KEYS_LACKING;
    return KRC_OK;
}

static bool checkpoint_has_later_transactions(const struct krc_input_part *part)
{
    const struct krc_point_log *log = part->in_point;
    int64_t in_point_until = log != NULL ? log->until : 0;
    for (size_t i = 0; log != NULL && i < log->later_count; i++)
        in_point_until = krc_least(in_point_until, log->later[i].from);
    return part->transactions_end > in_point_until;
}

/* Narrows the range to the records that are there now, so that the backup may grow meanwhile. */
static int survey(struct krc_restore_input *b, struct krc_input_part *part, krc_error *error)
{
    struct krc_input_cursor c;
    int64_t from = part->checkpoint.log.until, until = from;
    part->has_later_transactions = !b->keeps_to_point && checkpoint_has_later_transactions(part);
    int rc = krc_input_seek(&c, b, part, part->from, error);
    while (rc >= 0 && (rc = krc_input_step(&c, error)) == 1) {
        if ((rc = krc_input_follow_transactions(b, part, &c.item, error)) < 0 ||
            c.item.type == KRC_ITEM_PASSED)
            continue;
        if ((rc = look_at_keys(part, &c, error)) < 0)
            break;
        from = part->records == part->checkpoint.records ? c.item.from : from;
        until = c.item.to;
        count_item(part, &c.item);
        part->has_later_transactions |=
            c.item.batch.header.transactional && !krc_input_is_in_point(&c);
        rc = note_epoch(part, &c.item, error);
    }
    part->purged_until = c.purged_until;
    part->is_incomplete = c.has_met_loss && krc_findings_first_problem(b->findings) != NULL;
    part->read_until = c.tracker.source != NULL ? c.tracker.offsets.position : part->until;
    if (rc >= 0)
        rc = krc_input_report_left_out(&c, error);
    krc_input_end(&c);
    part->from = from;
    part->until = until;
    return rc;
}

/* A compacted topic takes no record without a key.  To look for those later costs a download. */
static int survey_topic(struct krc_restore_input *b, struct krc_input_part *parts, size_t count,
                        krc_error *error)
{
    int is_compacted = -1;
    for (struct krc_input_part *part = parts; part < parts + count; part++) {
        if (!part->is_selected)
            continue;
        if (is_compacted < 0)
            KRC_TRY(is_compacted = krc_input_seems_compacted(b, part, error));
        part->keys = is_compacted ? KRC_KEYS_PRESENT : KRC_KEYS_UNSEEN;
        KRC_TRY(survey(b, part, error));
    }
    return KRC_OK;
}

int krc_input_survey(struct krc_restore_input *b, krc_error *error)
{
    for (size_t i = 0; i < b->count; i++)
        KRC_TRY(apply_range(b, &b->parts[i], error));
    for (size_t i = 0; i < b->count; i++)
        if (b->parts[i].place != NULL)
            KRC_TRY(
                krc_place_expect(b->parts[i].place, b->parts[i].from, b->parts[i].until, error));
    for (size_t first = 0, count; first < b->count; first += count) {
        count = krc_input_parts_of_topic(b, first);
        KRC_TRY(survey_topic(b, &b->parts[first], count, error));
    }
    b->is_surveyed = true;
    return KRC_OK;
}

/* ---- Opening --------------------------------------------------------------------------------- */

static int check_archive(const struct krc_restore_input *b, const struct krc_manifest *m,
                         enum krc_option named_by, krc_error *error)
{
    KRC_TRY(krc_manifest_check_readable(m, true, error));
    if (m->settings.has_segments && named_by == KRC_OPTION_JSONL)
        return krc_fail(error, KRC_E_UNSUPPORTED, "%s has segments: name it with %s",
                        m->storage->location, krc_option_label(b->options, KRC_OPTION_LOG_DIR));
    if (!m->settings.is_base64 && krc_option_number(b->options, KRC_OPTION_BASE64))
        return krc_fail(error, KRC_E_MISMATCH, "%s was not written in base64: leave out %s",
                        m->storage->location, krc_option_label(b->options, KRC_OPTION_BASE64));
    return KRC_OK;
}

static int require_history(const struct krc_restore_input *b, krc_error *error)
{
    int64_t wanted = krc_option_number(b->options, KRC_OPTION_HISTORY);
    bool is_found = wanted == 0;
    for (size_t i = 0; i < b->count; i++)
        is_found |= b->parts[i].history == wanted;
    return is_found ? KRC_OK
                    : krc_fail(error, KRC_E_NOT_FOUND,
                               "%s %d: no selected partition has that history; krc files lists the "
                               "histories of a replay",
                               krc_option_label(b->options, KRC_OPTION_HISTORY), (int)wanted);
}

/* The record that ends a range by time may lie before the offset at which it starts. */
static struct krc_manifest_scope scope_of(const struct krc_restore_input *b)
{
    const struct krc_input_range *r = &b->range;
    return (struct krc_manifest_scope){
        {r->until_ms < 0 ? r->from : 0, r->until >= 0 ? r->until : INT64_MAX},
        r->from_ms,
        r->until_ms >= 0 ? r->until_ms : INT64_MAX,
        b->selects,
        .selection = b->selection,
        .omits_topics = krc_options_selection(b->options) != NULL};
}

/* Lets the loading of a manifest skip the commits of records that Kafka had deleted at the point.  If the
 * restore ends up with another point, it looks up the skipped files when it reads them. */
static int64_t first_needed_offset(void *input, const struct krc_manifest_history *h)
{
    const struct krc_saved_point *point = krc_input_load_point_early(input, h->manifest->storage);
    return point != NULL ? krc_point_floor(point, h) : 0;
}

static int load_manifests(struct krc_restore_input *b, enum krc_option named_by, krc_error *error)
{
    size_t count;
    const char *const *paths = krc_option_values(b->options, named_by, &count);
    struct krc_manifest_scope scope = scope_of(b);
    scope.from_in =
        krc_option_number(b->options, KRC_OPTION_AS_IT_WAS) ? first_needed_offset : NULL;
    scope.starts = b;
    krc_archives_close(b->archives);
    b->archives = NULL;
    KRC_TRY(krc_archives_open(&b->archives, paths, count, b->config, &scope, error));
    for (size_t i = 0; i < b->archives->count; i++)
        KRC_TRY(check_archive(b, b->archives->manifests[i], named_by, error));
    return krc_archives_adopt_partitions(b->archives, error);
}

static bool needs_later_manifest(const struct krc_restore_input *b)
{
    if (!b->keeps_to_point || b->archives->count != 1)
        return false;
    const struct krc_point_evidence evidence = {b->selects, b->selection,
                                                .manifest = b->archives->manifests[0]};
    return krc_point_is_ahead(&b->point, &evidence);
}

int krc_input_open(struct krc_restore_input *b, enum krc_option named_by, krc_error *error)
{
    b->unit = "offset";
    if ((b->codecs = krc_codecs_new()) == NULL ||
        (b->archive_config = krc_config_copy(b->config)) == NULL)
        return krc_fail_nomem(error, sizeof *b->config);
    /* a loss without a place is reported once, not for each gap */
    KRC_TRY(krc_config_set(b->archive_config, "log.gaps", "compacted", error));
    KRC_TRY(load_manifests(b, named_by, error));
    KRC_TRY(krc_input_choose_point(b, error));
    if (needs_later_manifest(b))
        KRC_TRY(load_manifests(b, named_by, error));
    return krc_input_find_gone_topics(b, error);
}

int krc_input_list_parts(struct krc_restore_input *b, enum krc_option named_by, krc_error *error)
{
    KRC_TRY(krc_input_add_archived(b, error));
    if (b->archives->other_count > 0)
        KRC_TRY(named_by == KRC_OPTION_JSONL ? krc_input_add_lines(b, error)
                                             : krc_input_add_directories(b, error));
    krc_input_sort(b);
    KRC_TRY(require_history(b, error));
    KRC_TRY(krc_input_apply_point(b, error));
    KRC_TRY(krc_input_check_saved_names(b, error));
    return krc_input_download_saved(b, error);
}

void krc_input_close(struct krc_restore_input *b)
{
    for (size_t i = 0; i < KRC_PARKED_MAX; i++)
        if (b->parked[i].part != NULL)
            b->parked[i].source->ops->close(b->parked[i].source);
    if (b->spool != NULL)
        krc_line_spool_close(b);
    krc_input_free_parts(b);
    krc_saved_point_free(&b->point);
    free(b->gone.list);
    krc_storage_close(b->unlisted);
    krc_places_close(&b->places);
    krc_archives_close(b->archives);
    krc_config_free(b->archive_config);
    krc_codecs_free(b->codecs);
}
