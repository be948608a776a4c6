/* Reads a partition's batches from a log directory in order, and explains missing offsets. */
#include "consumer/source/folder_source.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/kind.h"
#include "consumer/source/time_rule.h"
#include "kafka/logdir/times.h"

static const struct krc_source_ops ops;
static const struct krc_filter_ops filter_ops;

/* Returns the offset that the log must reach according to the broker's checkpoint files, or -1 if a
 * single segment file is read. */
static int64_t checkpointed_end(const struct krc_log_place *place, const krc_config *config)
{
    if (place->file != NULL)
        return -1;
    /* in an archive, the cleaner checkpoint says how far the replay has read its first history */
    if (place->lacks_manifest && place->cleaned_to < INT64_MAX &&
        config->log_gaps != KRC_GAPS_COMPACTED)
        return place->cleaned_to;
    return place->high_watermark > place->recovery_point ? place->high_watermark
                                                         : place->recovery_point;
}

KRC_COLD static void close_source(struct krc_source *source)
{
    struct krc_folder_source *s = krc_folder_source_of(source);
    krc_lookahead_free(&s->ahead);
    krc_reader_close(s->reader);
    krc_log_close(s->log);
    free(s);
}

KRC_COLD int krc_folder_source_new(struct krc_source **source, const struct krc_log_place *place,
                                   const krc_config *config, struct krc_codecs *codecs,
                                   krc_error *error)
{
    struct krc_folder_source *s = malloc(sizeof *s);
    if (s == NULL)
        return krc_fail_nomem(error, sizeof *s);
    *s = (struct krc_folder_source){
        .base = krc_source_with(&ops, &filter_ops, config, codecs, place->topic_id),
        .checkpointed_end = checkpointed_end(place, config),
        .expected = -1,
        .stable = INT64_MAX,
    };
    int rc = krc_log_open(&s->log, place, config->format_07, error);
    if (rc >= 0) {
        krc_log_set_gaps(s->log, (enum krc_gap_setting)config->log_gaps);
        krc_lookahead_init(&s->ahead, s->log, config->skip_corrupt);
        rc = krc_reader_open(&s->reader, s->log, config->max_message_bytes, error);
    }
    if (rc < 0 || (rc = krc_log_find_batch_end(s->log, &s->batch_end, error)) < 0) {
        close_source(&s->base);
        return rc;
    }
    s->log_end = krc_greatest(s->batch_end, s->log->log_start_offset);
    *source = &s->base;
    return KRC_OK;
}

/* ---- The pieces of a fetch ----------------------------------------------------------------- */

/* Moves the reader to `position`, and finds transactions that are open there. */
static int move(struct krc_folder_source *s, int64_t position, bool settled, krc_error *error)
{
    s->has_batch = false;
    s->expected = -1;
    s->stable = INT64_MAX;
    s->verdict = (struct krc_log_verdict){0};
    s->settled = settled;
    KRC_TRY(krc_reader_seek(s->reader, position, error));
    if (krc_reads_committed(&s->base)) {
        KRC_TRY(krc_lookahead_begin(&s->ahead, position, settled || s->passed.is_wanted, &s->stable,
                                    error));
        s->settled = s->stable > position;
    }
    s->expected = position;
    return KRC_OK;
}

/*
 * Reads the next batch that ends after the position.  Returns 1, or 0 at the end of the log.  The
 * reader may begin with earlier batches after a seek.
 */
static int have_batch(struct krc_folder_source *s, int64_t position, krc_error *error)
{
    while (!s->has_batch) {
        int rc = krc_reader_next(s->reader, &s->batch, error);
        if (rc <= 0)
            return rc;
        s->has_batch = s->batch.header.last_offset >= position;
    }
    if (s->log_end <= s->batch.header.last_offset)
        s->log_end = s->batch.header.last_offset + 1;
    return 1;
}

/* Decides why the offsets up to `to` have no batch, and passes them. */
static int pass_gap(struct krc_source *source, struct krc_item *item, int64_t to, krc_error *error)
{
    struct krc_log *log = krc_folder_source_of(source)->log;
    const struct krc_gap_rule *rule;
    const char *are = "are missing in";
    if (log->segment_count > 0 && item->from < log->segments[0].base_offset) {
        to = krc_least(to, log->segments[0].base_offset);
        are = "lie between the log start offset and the first segment in";
    }
    KRC_TRY(krc_log_judge_gap(log, item->from, to, &rule, error));
    krc_pass_gap(item, to, rule, are, log->place->folder);
    return KRC_ANSWERED;
}

/* Returns the end offset.  In a log directory, reading always stops at the current end anyway. */
static int64_t until_of(const struct krc_source *source)
{
    return source->until == KRC_LATEST ? KRC_NO_END : source->until;
}

/*
 * Returns the offset in the broker's checkpoint files if the log ends before it, and otherwise -1.
 * After a clean shutdown, this means that records are missing.  Otherwise the directory may be a copy
 * with newer checkpoints, so the difference counts only if the application has set an end offset.
 */
static int64_t missing_to(const struct krc_folder_source *s)
{
    int64_t until = until_of(&s->base);
    bool counts = s->log->place->stopped_cleanly || (until != KRC_NO_END && until > s->log_end);
    return s->checkpointed_end > s->log_end && counts ? s->checkpointed_end : -1;
}

static void pass_missing_end(struct krc_folder_source *s, struct krc_item *item, int64_t to)
{
    const struct krc_log_place *place = s->log->place;
    krc_set_passed(item, to, KRC_LOST);
    s->reported_end = true;
    snprintf(item->why, sizeof item->why,
             "offsets %lld to %lld are missing in %s, but its checkpointed %s is beyond them: the "
             "last segment is missing or incomplete",
             (long long)item->from, (long long)to - 1, place->folder,
             place->high_watermark >= to ? "high watermark" : "recovery point");
}

/*
 * Passes any missing offsets after the last batch.  An empty last segment begins at the end of the
 * log; otherwise the log ends here.
 */
KRC_COLD static int pass_to_end(struct krc_folder_source *s, struct krc_item *item, int64_t until,
                                krc_error *error)
{
    const struct krc_log *log = s->log;
    int64_t base = log->segment_count > 0 ? log->segments[log->segment_count - 1].base_offset : 0;
    s->log_end = base > item->from ? base : item->from;
    if (item->from < s->log_end)
        return pass_gap(&s->base, item, krc_least(s->log_end, until), error);
    if (missing_to(s) >= 0)
        pass_missing_end(s, item, krc_least(s->checkpointed_end, until));
    return KRC_OK;
}

/* Continues after a corrupt batch, if that is allowed.  The skipped range is empty if the batches
 * after it do not show how many offsets it had. */
KRC_COLD static int corrupt(struct krc_folder_source *s, struct krc_item *item, int64_t until,
                            int rc, krc_error *error)
{
    struct krc_damage damage;
    krc_error_at(error, s->log->place->topic, s->log->place->partition, item->from, -1);
    if (rc != KRC_E_CORRUPT || !s->base.config->skip_corrupt)
        return rc;
    snprintf(item->why, sizeof item->why, "%.500s", error->message);
    KRC_TRY(krc_reader_resync(s->reader, &damage, error));
    int64_t to = damage.skip_to > item->from ? damage.skip_to : damage.to;
    krc_set_passed(item, krc_least(to, until), KRC_SKIPPED);
    return KRC_OK;
}

KRC_COLD static int stop_at_transaction(struct krc_folder_source *s, int64_t position,
                                        krc_error *error)
{
    int64_t end = krc_least(until_of(&s->base), s->log_end);
    if (!s->base.has_judged_end || position >= end || krc_log_is_judged(&s->verdict))
        return KRC_OK;
    return krc_judge_log(&s->verdict, s->log, s->stable, end, krc_now_ms(),
                         s->base.config->transaction_stuck_ms, error);
}

KRC_COLD static int pass_open_batch(struct krc_open_batches *passed,
                                    const struct krc_batch_header *header)
{
    if (passed->records == 0)
        passed->first = header->base_offset;
    if (passed->records == 0 || header->base_offset > passed->last)
        passed->records += header->count;
    passed->last = header->base_offset;
    return KRC_TXN_ABORTED;
}

/* Finds out whether a batch's transaction was committed.  An open transaction sets the last stable
 * offset. */
static int fate(struct krc_source *source, const struct krc_batch_header *header, krc_error *error)
{
    struct krc_folder_source *s = krc_folder_source_of(source);
    int found = krc_lookahead_fate(&s->ahead, header, error);
    if (found != KRC_TXN_UNDECIDED)
        return found;
    if (s->passed.is_wanted)
        return pass_open_batch(&s->passed, header);
    s->stable = header->base_offset;
    KRC_TRY(stop_at_transaction(s, s->stable, error));
    return found;
}

static void explain(struct krc_source *source, krc_error *error)
{
    struct krc_folder_source *s = krc_folder_source_of(source);
    krc_log_batch_locate_error(s->log, &s->batch, error);
}

static void count_beyond_high_watermark(struct krc_folder_source *s, const struct krc_item *item)
{
    int64_t mark = s->log->place->high_watermark;
    if (item->type == KRC_ITEM_RECORDS && mark >= 0 && item->to > mark)
        s->beyond_high_watermark += krc_records_count_between(
            &item->records, mark > item->from ? mark : item->from, item->to);
}

/* Returns the end of the valid range, which includes a missing end that counts as lost. */
static int64_t known_end(const struct krc_folder_source *s)
{
    return krc_greatest(missing_to(s), s->log_end);
}

/* ---- Questions ----------------------------------------------------------------------------- */

KRC_COLD int krc_folder_source_stable(struct krc_folder_source *source, int64_t *stable,
                                      krc_error *error)
{
    if (source->expected >= 0 && source->stable != INT64_MAX) {
        *stable = source->stable;
        return KRC_OK;
    }
    return krc_last_stable_offset(source->log, source->log_end, missing_to(source),
                                  source->base.config->skip_corrupt, stable, error);
}

/* Finds the end that is visible at the isolation level. */
KRC_COLD static int find_folder_end(struct krc_folder_source *source, int64_t *end,
                                    krc_error *error)
{
    *end = source->log_end;
    return source->base.config->read_uncommitted || source->passed.is_wanted
               ? KRC_OK
               : krc_folder_source_stable(source, end, error);
}

KRC_COLD int krc_folder_source_batch_at(struct krc_folder_source *source, int64_t offset,
                                        struct krc_log_batch *batch, krc_error *error)
{
    source->expected = -1; /* the reader has moved */
    return krc_reader_batch_at(source->reader, offset, batch, error);
}

static int scan_folder_for_time(const struct krc_folder_source *s, struct krc_time_scan *scan,
                                krc_error *error)
{
    const struct krc_log_place *place = s->log->place;
    struct krc_source *own;
    KRC_TRY(krc_folder_source_new(&own, place, s->base.config, s->base.codecs, error));
    krc_folder_source_of(own)->passed.is_wanted = s->passed.is_wanted;
    int rc = krc_time_scan_files(scan, own, place->topic, place->partition, error);
    close_source(own);
    return rc;
}

KRC_COLD static int find_folder_time(struct krc_folder_source *s, struct krc_time_scan scan,
                                     int64_t *offset, krc_error *error)
{
    const krc_config *config = s->base.config;
    const struct krc_log_lookup lookup = {s->log,
                                          s->reader,
                                          s->batch_end,
                                          s->base.codecs,
                                          (size_t)config->max_decompressed_bytes,
                                          config->skip_corrupt};
    struct krc_log_match match;
    KRC_TRY(find_folder_end(s, &scan.end, error));
    s->expected = -1; /* the reader has moved */
    KRC_TRY(krc_log_look_up_time(&lookup, scan.time_ms, &match, error));
    scan.candidate = scan.next = match.offset < 0 ? scan.end : krc_least(match.offset, scan.end);
    if (match.may_be_hidden)
        KRC_TRY(scan_folder_for_time(s, &scan, error));
    *offset = krc_time_scan_result(&scan);
    return KRC_OK;
}

/* ---- As a source --------------------------------------------------------------------------- */

struct krc_folder_source *krc_folder_source_of(struct krc_source *source)
{
    return source->ops == &ops ? (struct krc_folder_source *)source : NULL;
}

static const struct krc_folder_source *log_of(const struct krc_source *source)
{
    return (const struct krc_folder_source *)source;
}

static int epoch_end(struct krc_source *source, int32_t epoch, int32_t *found, int64_t *end,
                     krc_error *error)
{
    struct krc_folder_source *s = krc_folder_source_of(source);
    (void)error;
    if (!krc_log_epoch_end(s->log, epoch, s->log_end, found, end))
        *found = -1;
    return KRC_ANSWERED;
}

KRC_COLD static int find_next_batch(struct krc_source *source, int64_t from, int64_t *base_offset,
                                    krc_error *error)
{
    struct krc_folder_source *s = krc_folder_source_of(source);
    s->has_batch = false;
    s->expected = -1; /* the reader moves */
    KRC_TRY(krc_reader_seek(s->reader, from, error));
    int rc = have_batch(s, from, error);
    *base_offset = rc > 0 ? s->batch.header.base_offset : s->log_end;
    return rc < 0 ? rc : KRC_ANSWERED;
}

static int range(struct krc_source *source, int64_t position, int64_t *start, int64_t *end,
                 krc_error *error)
{
    struct krc_folder_source *s = krc_folder_source_of(source);
    (void)position, (void)error;
    *start = s->log->log_start_offset;
    *end = known_end(s);
    return KRC_ANSWERED;
}

KRC_COLD static int where(struct krc_source *source, enum krc_ask ask, int64_t timestamp_ms,
                          int64_t *offset, krc_error *error)
{
    struct krc_folder_source *s = krc_folder_source_of(source);
    if (ask == KRC_ASK_TIME)
        KRC_TRY(find_folder_time(s, (struct krc_time_scan){timestamp_ms, .is_start = true}, offset,
                                 error));
    else if (ask == KRC_ASK_END)
        KRC_TRY(find_folder_end(s, offset, error));
    else
        *offset = s->log->log_start_offset;
    return KRC_ANSWERED;
}

static int take_from_folder(struct krc_source *source, struct krc_item *item, int rc,
                            krc_error *error)
{
    struct krc_folder_source *s = (struct krc_folder_source *)source;
    (void)error;
    s->expected = rc < 0 ? -1 : item->to;
    KRC_TRY(rc);
    if (item->batch.bytes != NULL)
        s->has_batch = false;
    count_beyond_high_watermark(s, item);
    return KRC_ANSWERED;
}

static int show_in_folder(struct krc_source *source, bool settled, struct krc_item *item,
                          krc_error *error)
{
    struct krc_folder_source *s = krc_folder_source_of(source);
    if (krc_until_is_time(source->until))
        KRC_TRY(find_folder_time(s,
                                 (struct krc_time_scan){.time_ms = krc_until_time(source->until)},
                                 &source->until, error));
    int64_t until = until_of(source), position = item->from;
    s->ahead.checkpointed_end = missing_to(s);
    if (position != s->expected) {
        if (position < s->log->log_start_offset || position > known_end(s)) {
            item->type = KRC_ITEM_OUT_OF_RANGE;
            return KRC_ANSWERED;
        }
        KRC_TRY(move(s, position, settled, error));
    }
    if (position >= until || source->is_sated)
        return KRC_ANSWERED;
    if (position >= s->stable)
        return stop_at_transaction(s, position, error) < 0 ? error->code : KRC_ANSWERED;
    int rc = have_batch(s, position, error);
    if (rc <= 0) {
        rc = rc < 0 ? corrupt(s, item, until, rc, error) : pass_to_end(s, item, until, error);
        return take_from_folder(source, item, rc, error);
    }
    struct krc_chunk *chunk = s->batch.chunk;
    item->batch =
        (struct krc_batch_view){s->batch.header, s->batch.bytes, chunk->data + chunk->len, chunk};
    krc_item_show(item, until);
    return KRC_ANSWERED;
}

static const struct krc_batch_header *peek(struct krc_source *source, int64_t position,
                                           enum krc_peek purpose)
{
    struct krc_folder_source *s = krc_folder_source_of(source);
    krc_error ignored; /* the reader has not moved, so `show` reports the error */
    (void)purpose;
    if (position != s->expected || position >= krc_least(until_of(source), s->log_end) ||
        position >= s->stable)
        return NULL;
    return have_batch(s, position, &ignored) > 0 ? &s->batch.header : NULL;
}

/* After reading to the end without an open transaction, the whole log is stable. */
static void log_offsets(const struct krc_source *source, struct krc_log_offsets *log)
{
    const struct krc_folder_source *s = log_of(source);
    bool whole = s->expected == s->log_end && krc_reads_committed(&s->base);
    *log = (struct krc_log_offsets){
        .log_start_offset = s->log->log_start_offset,
        .last_stable_offset = s->stable != INT64_MAX ? s->stable
                              : whole                ? s->log_end
                                                     : -1,
        .high_watermark = s->log->place->high_watermark,
        .log_end_offset = s->log_end,
    };
}

static int64_t undecided(const struct krc_source *source)
{
    const struct krc_folder_source *s = log_of(source);
    int64_t end = krc_least(until_of(source), s->log_end);
    return end > s->stable ? end - s->stable : 0;
}

static bool settled(const struct krc_source *source)
{
    return log_of(source)->settled && krc_reads_committed(source);
}

/* A reader that ends earlier misses nothing there, unless it waits for a transaction's marker. */
static bool needs_end(const struct krc_folder_source *s)
{
    return !s->base.is_sated && (until_of(&s->base) > s->log_end || undecided(&s->base) > 0);
}

static bool remark_tail(const struct krc_folder_source *s, struct krc_event *event)
{
    event->from = s->log_end;
    if (krc_reader_tail_is_torn(s->reader) && needs_end(s))
        event->type = KRC_EVENT_INCOMPLETE;
    snprintf(event->message, sizeof event->message, "%s", krc_reader_tail(s->reader));
    event->kind = KRC_KIND_REMARK;
    return event->message[0] != '\0';
}

static bool remark_beyond_high_watermark(const struct krc_folder_source *s, struct krc_event *event)
{
    event->from = s->log->place->high_watermark;
    snprintf(event->message, sizeof event->message,
             "%lld records are at or beyond the checkpointed high watermark %lld: the broker may "
             "not have delivered them to consumers yet (--until hwm stops before them)",
             (long long)s->beyond_high_watermark, (long long)event->from);
    event->kind = KRC_KIND_REMARK;
    return s->beyond_high_watermark > 0;
}

static bool remark_missing_end(const struct krc_folder_source *s, struct krc_event *event)
{
    static const char more[] = ", and reads the committed records behind the open transaction";
    event->type = KRC_EVENT_INCOMPLETE;
    event->from = s->log_end;
    event->to = s->checkpointed_end;
    snprintf(event->message, sizeof event->message,
             "the log ends at offset %lld, but its checkpoints say %lld: the last segment is "
             "missing or incomplete, or the checkpoints are newer than the rest of a copy "
             "(--until hwm counts the missing offsets as lost%s)",
             (long long)s->log_end, (long long)s->checkpointed_end,
             undecided(&s->base) > 0 ? more : "");
    if (s->log->place->lacks_manifest)
        snprintf(event->message, sizeof event->message, "offsets %lld to %lld are missing: %s",
                 (long long)s->log_end, (long long)s->checkpointed_end - 1,
                 krc_gap_decide(KRC_GAP_INSIDE, KRC_FACT_NO_MANIFEST, KRC_GAPS_AUTO)->why);
    return s->checkpointed_end > s->log_end && !s->reported_end && needs_end(s);
}

static bool remark_below_start(const struct krc_folder_source *s, struct krc_event *event)
{
    int64_t start = s->log->log_start_offset;
    int64_t first = s->log->segment_count > 0 ? s->log->segments[0].base_offset : s->batch_end;
    event->type = KRC_EVENT_INCOMPLETE;
    event->from = first;
    snprintf(event->message, sizeof event->message,
             "the checkpointed log start offset %lld is beyond the end of the log: offsets %lld to "
             "%lld count as deleted and are not read (remove log-start-offset-checkpoint beside "
             "the directory to read them)",
             (long long)start, (long long)first, (long long)s->batch_end - 1);
    return s->batch_end < start && first < s->batch_end;
}

static bool remark_unproven(const struct krc_folder_source *s, struct krc_event *event)
{
    event->type = s->base.config->is_strict ? KRC_EVENT_LOST : event->type;
    snprintf(event->message, sizeof event->message, "%s",
             "no krc.db lists these segments, so krc cannot tell whether some are missing; "
             "if their replay had a --store, name it in archive.store.file");
    event->kind = KRC_KIND_UNPROVEN;
    return s->log->place->is_unproven && s->log->place->file == NULL;
}

static bool remark_stuck(const struct krc_folder_source *s, struct krc_event *event)
{
    return krc_remark_on_stuck_log(&s->verdict, event);
}

KRC_COLD static bool remark(const struct krc_source *source, int i, struct krc_event *event)
{
    const struct krc_event blank = *event;
    static bool (*const remarks[])(const struct krc_folder_source *, struct krc_event *) = {
        remark_tail,     remark_below_start, remark_missing_end, remark_beyond_high_watermark,
        remark_unproven, remark_stuck};
    for (size_t k = 0; k < sizeof remarks / sizeof *remarks; k++) {
        *event = blank;
        if (remarks[k](log_of(source), event) && i-- == 0)
            return true;
    }
    return false;
}

static const struct krc_filter_ops filter_ops = {.gap = pass_gap, .fate = fate, .explain = explain};

static const struct krc_source_ops ops = {
    .notice = krc_no_notice,
    .epoch_end = epoch_end,
    .next_batch = find_next_batch,
    .range = range,
    .where = where,
    .show = show_in_folder,
    .take = take_from_folder,
    .peek = peek,
    .log_offsets = log_offsets,
    .undecided = undecided,
    .settled = settled,
    .remark = remark,
    .close = close_source,
};
