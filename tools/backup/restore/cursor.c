/*
 * Reads the batches of a backup's partition through the consumer's tracker, which decides what is
 * committed and what is lost.
 */
#include "backup/restore/cursor.h"

#include "archive/source/archive_source.h"
#include "backup/restore/archived.h"
#include "backup/restore/spool.h"
#include "consumer/source/folder_source.h"
#include "consumer/source/places.h"

int krc_input_source(struct krc_restore_input *b, const struct krc_input_part *part,
                     struct krc_source **source, krc_error *error)
{
    *source = NULL;
    if (part->place == NULL)
        return part->spooled != NULL ? krc_line_spool_source_new(source, b, part, error) : KRC_OK;
    if (part->place->provider == NULL) {
        KRC_TRY(krc_place_source_new(source, part->place, b->config, b->codecs, error));
        /* a replay may still add the missing markers to its own segments */
        krc_folder_source_of(*source)->passed.is_wanted =
            !part->place->lacks_manifest && !part->place->is_unproven;
        return KRC_OK;
    }
    KRC_TRY(krc_archive_source_new(source, part->place, b->archive_config, b->codecs, error));
    krc_archive_source_set_codec(*source, KRC_GZIP);
    return KRC_OK;
}

/* ---- Between rounds: files have no index, so a new source would read one from its start -------- */

static struct krc_source *unpark(struct krc_restore_input *b, const struct krc_input_part *part)
{
    for (size_t i = 0; i < KRC_PARKED_MAX; i++)
        if (b->parked[i].part == part) {
            b->parked[i].part = NULL;
            return b->parked[i].source;
        }
    return NULL;
}

int64_t krc_input_downloads(const struct krc_input_part *part)
{
    int64_t count = 0;
    if (part->place == NULL || part->place->provider == NULL)
        return 0;
    const struct krc_extents *all = &krc_archived(part->place)->extents;
    for (size_t i = 0; i < all->count; i++) {
        const struct krc_extent *e = &all->list[i];
        count += e->to > part->from && e->from < part->until && e->file->storage != NULL &&
                 krc_storage_has(e->file->storage, KRC_HAS_SERVER);
    }
    return count;
}

static bool needs_new_reader(const struct krc_restore_input *b, const struct krc_input_part *part)
{
    for (size_t i = 0; i < KRC_PARKED_MAX; i++)
        if (b->parked[i].part == part)
            return false;
    return part->place != NULL && part->place->provider != NULL;
}

int krc_input_expect(const struct krc_restore_input *b, const struct krc_input_part *part,
                     int64_t offset, krc_error *error)
{
    return needs_new_reader(b, part)
               ? krc_archived_expect(krc_archived(part->place),
                                     (struct krc_offset_range){offset, part->until}, error)
               : KRC_OK;
}

int krc_input_read_ahead(const struct krc_restore_input *b, const struct krc_input_part *part,
                         int64_t offset, krc_error *error)
{
    return needs_new_reader(b, part)
               ? krc_archived_read_ahead(krc_archived(part->place), offset, error)
               : KRC_OK;
}

static void park(struct krc_input_cursor *c)
{
    struct krc_parked_source *slot = c->backup->parked;
    while (slot->part != NULL && slot + 1 < c->backup->parked + KRC_PARKED_MAX)
        slot++;
    if (slot->part != NULL)
        slot->source->ops->close(slot->source);
    *slot = (struct krc_parked_source){c->part, c->tracker.source};
    c->tracker.source = NULL;
}

/* ---- Reading --------------------------------------------------------------------------------- */

/* The cluster no longer had those offsets at the point, so the point does not need them.  A file that is
 * gone is still a fault, unless a prune has just taken it.  A standby that has paused for long
 * meets pruned offsets as a reset. */
static bool is_loss_before_point(struct krc_input_cursor *c, const struct krc_event *event)
{
    const struct krc_input_part *part = c->part;
    bool was_pruned = event->type == KRC_EVENT_RESET && event->from < event->to &&
                      !c->backup->is_surveyed && krc_has_checkpoint(part) &&
                      krc_option_number(c->backup->options, KRC_OPTION_STANDBY);
    if (!c->backup->keeps_to_point || part->in_point == NULL ||
        (event->type != KRC_EVENT_LOST && !was_pruned) || event->to > part->in_point->start ||
        part->place->provider == NULL)
        return false;
    if (krc_has_repartition_name(part->topic) && !krc_part_was_begun_by_backup(part))
        return false; /* its groups decide */
    return was_pruned || krc_found_of_event(event) == KRC_FOUND_OFFSETS_LOST ||
           (!c->backup->is_surveyed &&
            krc_has_expired_meanwhile(krc_archived(part->place)->history, &(int64_t){event->from},
                                      NULL) == 1);
}

/* A log's end may show that later files are unpublished or unlisted, as in a copy that lags.  A point does
 * not need those, but unlisted ones may mean that it is not the latest. */
static bool is_after_point(const struct krc_input_cursor *c, const struct krc_event *event)
{
    const struct krc_restore_input *b = c->backup;
    enum krc_found kind = krc_found_of_event(event);
    if (!b->keeps_to_point || c->part->in_point == NULL ||
        event->from < krc_log_needed_until(c->part->in_point))
        return false;
    if (kind != KRC_FOUND_MANIFEST_OUTDATED)
        return kind == KRC_FOUND_FILE_MISSING;
    if (b->is_surveyed)
        return true;
    const char *choice = krc_option_text(b->options, KRC_OPTION_POINT);
    return choice != NULL && strcmp(choice, "latest") != 0;
}

/* After the survey, a loss that it has not reported must not leave a hole in the target. */
static void report_event(void *arg, const struct krc_event *event,
                         const struct krc_offset_update *reset)
{
    struct krc_input_cursor *c = arg;
    (void)reset;
    if (event->type == KRC_EVENT_CAUGHT_UP || is_after_point(c, event))
        return;
    if (is_loss_before_point(c, event)) {
        if (!krc_has_repartition_name(c->part->topic))
            (void)!krc_report(
                c->backup->findings, KRC_FOUND_NOTE, KRC_IN_TOPIC(c->part->topic), &c->failure,
                "the backup lacks old records of topic %s, which the cluster no longer "
                "had at point %lld either",
                c->part->topic, (long long)c->backup->point.id);
        return;
    }
    if (event->type == KRC_EVENT_LOST && krc_has_repartition_name(c->part->topic) &&
        (!c->backup->is_surveyed || event->to <= c->part->purged_until)) {
        c->purged_until = event->to; /* the groups decide whether that is a loss */
        return;
    }
    if (c->backup->is_surveyed) {
        if (event->type != KRC_EVENT_NOTE &&
            krc_findings_first_problem(c->backup->findings) == NULL)
            krc_fail(&c->failure, KRC_E_MISMATCH,
                     "%s-%d of the backup has changed since the restore was planned: %s",
                     c->part->topic, (int)c->part->partition, event->message);
        return;
    }
    enum krc_found kind = krc_found_of_event(event);
    c->has_met_loss |= event->type != KRC_EVENT_NOTE;
    (void)!krc_input_report_event(c->backup->findings, kind,
                                  c->part->place != NULL ? krc_archived(c->part->place) : NULL,
                                  event, &c->failure);
}

/* Returns where the part's source has to end. */
static int64_t seek_point_tail(struct krc_input_cursor *c, int64_t offset)
{
    const struct krc_point_log *log = c->part->in_point;
    struct krc_batch_header h;
    if (!c->backup->keeps_to_point || log == NULL || log->tail.len == 0)
        return c->part->until;
    c->tail = &log->tail;
    while (krc_tail_batch_at(c->tail, c->tail_at, &h) && h.base_offset < offset)
        c->tail_at += (size_t)h.size;
    return log->tail_from;
}

static bool is_in_checkpoint(const struct krc_input_part *part, int64_t from,
                             const struct krc_batch_header *header)
{
    return from < part->checkpoint.log.until && krc_point_has_batch(&part->checkpoint.log, header);
}

static int next_of_point_tail(struct krc_input_cursor *c)
{
    struct krc_batch_header h;
    for (;; c->tail_at += (size_t)h.size) {
        if (c->tail == NULL || !krc_tail_batch_at(c->tail, c->tail_at, &h))
            return 0;
        if (!is_in_checkpoint(c->part, h.base_offset, &h))
            break;
    }
    const uint8_t *bytes = c->tail->data + c->tail_at;
    c->item = (struct krc_item){KRC_ITEM_RECORDS,       h.base_offset,
                                h.last_offset + 1,      .batch = {h, bytes, .end = bytes + h.size},
                                .count = h.count,       .delivered = h.count,
                                .epoch = h.leader_epoch};
    c->tail_at += (size_t)h.size;
    return 1;
}

int krc_input_seek(struct krc_input_cursor *c, struct krc_restore_input *b,
                   const struct krc_input_part *part, int64_t offset, krc_error *error)
{
    *c = (struct krc_input_cursor){b, part, .place = {part->topic, .partition = part->partition}};
    int64_t until = seek_point_tail(c, offset);
    if (offset == until || (c->tail != NULL && offset > until))
        return KRC_OK;
    struct krc_source *source = unpark(b, part);
    if (source == NULL)
        KRC_TRY(krc_input_source(b, part, &source, error));
    if (source == NULL)
        return KRC_OK;
    source->until = until;
    source->has_judged_end = !b->is_surveyed && !b->keeps_to_point;
    krc_tracker_open(&c->tracker, &c->place, source, report_event, c);
    c->tracker.taker.take = krc_take_packed;
    /* the survey has shown that no earlier transaction is open, so no round searches for one */
    const struct krc_start known = {.found = true, .offset = offset, .epoch = -1, .settled = true};
    return b->is_surveyed ? krc_tracker_assign(&c->tracker, KRC_STORED, &known, error)
                          : krc_tracker_assign(&c->tracker, offset, NULL, error);
}

/* If other records follow an open transaction, the target gets a log with a hole that nothing can fill. */
static int report_open_batches(const struct krc_input_cursor *c,
                               const struct krc_open_batches *passed, krc_error *error)
{
    int64_t end = c->tracker.offsets.position;
    if (passed->records == 0 || c->backup->is_surveyed)
        return KRC_OK;
    return krc_report(
        c->backup->findings,
        end - passed->first > passed->records ? KRC_FOUND_LEFT_OUT : KRC_FOUND_WARNING,
        KRC_IN_OFFSETS(c->part->topic, c->part->partition, passed->first, end), error,
        "%s-%d: %lld records from offset %lld on are left out, because their transaction has not "
        "ended; all other records are restored; krc txns shows the producer",
        c->part->topic, (int)c->part->partition, (long long)passed->records,
        (long long)passed->first);
}

/* An archive may grow, so its restore ends at an open transaction, where a later restore can continue. */
static int report_undecided(struct krc_input_cursor *c, krc_error *error)
{
    const struct krc_folder_source *folder = krc_folder_source_of(c->tracker.source);
    if (folder != NULL && folder->passed.is_wanted)
        return report_open_batches(c, &folder->passed, error);
    long long undecided = c->tracker.source->ops->undecided(c->tracker.source);
    if (undecided <= 0)
        return KRC_OK;
    return krc_report(c->backup->findings,
                      c->part->was_truncated ? KRC_FOUND_OFFSETS_LOST : KRC_FOUND_WARNING,
                      KRC_IN_PARTITION(c->part->topic, c->part->partition), error,
                      "%s-%d: the last %lld offsets are left out, because a transaction that "
                      "begins at the first of them has not ended",
                      c->part->topic, (int)c->part->partition, undecided);
}

bool krc_input_is_in_point(const struct krc_input_cursor *c)
{
    return c->part->in_point != NULL &&
           krc_point_has_batch(c->part->in_point, &c->item.batch.header);
}

static bool is_to_pass(const struct krc_input_cursor *c)
{
    if (c->item.type == KRC_ITEM_RECORDS)
        return (c->backup->keeps_to_point && !krc_input_is_in_point(c)) ||
               is_in_checkpoint(c->part, c->item.from, &c->item.batch.header);
    return c->item.type == KRC_ITEM_CAUGHT_UP;
}

int krc_input_step(struct krc_input_cursor *c, krc_error *error)
{
    KRC_TRY(krc_check_interrupt(&c->backup->config->interrupt, "restoring", error));
    if (c->tracker.source == NULL || c->tail_at > 0)
        return next_of_point_tail(c);
    do {
        KRC_TRY(krc_tracker_next(&c->tracker, &c->scratch, &c->item, error));
        KRC_TRY(krc_return(c->failure.code, &c->failure, error));
    } while (is_to_pass(c));
    if (c->item.type == KRC_ITEM_RECORDS || c->item.type == KRC_ITEM_PASSED)
        return 1;
    KRC_TRY(report_undecided(c, error));
    return next_of_point_tail(c);
}

int krc_input_next(struct krc_input_cursor *c, krc_error *error)
{
    int rc;
    do
        rc = krc_input_step(c, error);
    while (rc == 1 && c->item.type == KRC_ITEM_PASSED);
    return rc;
}

void krc_input_end(struct krc_input_cursor *c)
{
    if (c->tracker.source != NULL && c->backup->is_surveyed && c->part->place != NULL &&
        c->part->place->provider != NULL && c->tracker.offsets.position < c->part->until)
        park(c);
    krc_tracker_close(&c->tracker);
    c->tracker.stats = NULL;
    krc_buffer_free(&c->scratch);
}

int krc_input_unpack(struct krc_input_cursor *c, krc_error *error)
{
    struct krc_item *item = &c->item;
    if (item->records.count > 0)
        return KRC_OK;
    int rc =
        krc_records_open(&item->records, item->batch.bytes, &item->batch.header, c->backup->codecs,
                         (size_t)c->backup->config->max_decompressed_bytes, &c->scratch, error);
    if (rc < 0)
        krc_error_in(error, "%s-%d", c->part->topic, (int)c->part->partition);
    return rc;
}

int krc_input_read_range(const struct krc_restore_input *b, const struct krc_input_part *part,
                         struct krc_offset_range range, krc_saved_record_fn *each, void *arg,
                         krc_error *error)
{
    struct krc_findings findings = {0};
    struct krc_restore_input backup = *b;
    const struct krc_input_part whole = {
        part->topic,          part->partition,          .until = range.to,
        .place = part->place, .spooled = part->spooled, .in_point = part->in_point};
    struct krc_input_cursor c;
    struct krc_record record;
    backup.findings = &findings;
    backup.is_surveyed = false;
    int rc = krc_input_seek(&c, &backup, &whole, range.from, error);
    bool goes_on = true;
    while (goes_on && rc >= 0 && (rc = krc_input_next(&c, error)) == 1 && c.item.from < range.to &&
           (rc = krc_input_unpack(&c, error)) >= 0)
        while (goes_on && krc_item_next_record(&c.item, &record))
            if (record.offset >= range.from && record.offset < range.to)
                goes_on = (rc = each(arg, &c.item.batch.header, &record, error)) == 0;
    bool is_whole = goes_on && !c.has_met_loss && c.purged_until == 0 &&
                    (c.tail_at > 0 || c.tracker.offsets.position >= range.to);
    krc_input_end(&c);
    krc_findings_clear(&findings);
    return rc < 0 ? rc : is_whole;
}

static bool is_same(struct krc_bytes a, struct krc_bytes b)
{
    return (a.data == NULL) == (b.data == NULL) && krc_bytes_compare(a, b) == 0;
}

const char *krc_record_difference(const struct krc_record *a, const struct krc_record *b,
                                  bool has_own_time)
{
    if (!is_same(a->key, b->key))
        return "key";
    if (!is_same(a->value, b->value))
        return "value";
    if (krc_bytes_compare(a->headers, b->headers) != 0)
        return "headers";
    return has_own_time || a->timestamp_ms == b->timestamp_ms ? NULL : "timestamp";
}
