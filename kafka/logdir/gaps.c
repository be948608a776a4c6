/* Collects the evidence in a log directory that explains missing offsets (offsets/gaps.h). */
#include <stdlib.h>

#include "kafka/logdir/log_position.h"

/* Returns whether a header shows that the log was compacted: 1 or 0.  The header of a damaged batch
 * proves nothing. */
static int is_trace(struct krc_scanner *scanner, const struct krc_log_batch *batch,
                    krc_error *error)
{
    if (!krc_batch_shows_compaction(&batch->header))
        return 0;
    if (batch->bytes != NULL) /* the batch's checksum was already verified */
        return 1;
    return krc_log_position_check_crc(&scanner->at, batch->file_position, &batch->header, error);
}

static int find_trace(struct krc_scanner *scanner, krc_error *error)
{
    struct krc_log_batch batch;
    struct krc_damage damage;
    int found = 0;
    while (found == 0) {
        int rc = krc_scanner_next(scanner, &batch, error);
        if (rc == 0)
            return 0;
        if (rc == KRC_E_CORRUPT)
            KRC_TRY(krc_scanner_resync(scanner, &damage, error));
        else
            KRC_TRY(found = rc < 0 ? rc : is_trace(scanner, &batch, error));
    }
    return found;
}

static int examine(const struct krc_log *log, krc_error *error)
{
    struct krc_scanner *scanner;
    int64_t cleaned_to = log->place->cleaned_to;
    if (cleaned_to < 0)
        KRC_TRY(krc_log_place_cleaned_to(log->place, &cleaned_to, error));
    if (cleaned_to >= 0 || log->format_07)
        return cleaned_to >= 0;
    KRC_TRY(krc_scanner_open(&scanner, log, error));
    int rc = find_trace(scanner, error);
    krc_scanner_close(scanner);
    return rc;
}

static unsigned fact_of_orphans(const struct krc_log *log, int64_t from, int64_t to)
{
    for (size_t i = 0; i < log->orphan_count; i++)
        if (log->orphans[i] >= from && log->orphans[i] < to)
            return KRC_FACT_ORPHAN;
    return 0;
}

/* Classifies a gap before the first segment.  A broker checkpoints a log start offset only if it is
 * above the first segment's base offset, or if the topic is tiered. */
static const struct krc_gap_rule *judge_head(const struct krc_log *log, int64_t to)
{
    bool is_tiered = log->place->has_remote_storage || log->place->log_start_offset == 0;
    unsigned facts = fact_of_orphans(log, 0, to) | (is_tiered ? KRC_FACT_REMOTE : 0) |
                     (log->place->stopped_cleanly ? KRC_FACT_CLEAN_STOP : 0);
    return krc_gap_decide(KRC_GAP_HEAD, facts, log->gaps);
}

/* Returns the first segment's base offset.  After a clean shutdown, an index without its segment
 * shows that the segment existed. */
static int64_t first_offset(const struct krc_log *log)
{
    int64_t first = log->segment_count > 0 ? log->segments[0].base_offset : INT64_MAX;
    if (log->orphan_count > 0 && log->orphans[0] < first)
        first = log->orphans[0];
    return first == INT64_MAX ? 0 : first;
}

/* A broker that is running or was killed may have deleted segments after it wrote the checkpoint. */
void krc_log_set_gaps(struct krc_log *log, enum krc_gap_setting gaps)
{
    const struct krc_log_place *place = log->place;
    int64_t start = place->log_start_offset, first = first_offset(log);
    log->gaps = gaps;
    bool starts_later = start < first && (start < 0 || place->file != NULL ||
                                          judge_head(log, first)->verdict == KRC_GAP_EXPIRED);
    log->log_start_offset = starts_later ? first : start;
}

static int by_base_offset(const void *offset, const void *segment)
{
    int64_t a = *(const int64_t *)offset, b = ((const struct krc_segment *)segment)->base_offset;
    return (a > b) - (a < b);
}

static bool begins_segment(const struct krc_log *log, int64_t offset)
{
    return bsearch(&offset, log->segments, log->segment_count, sizeof *log->segments,
                   by_base_offset) != NULL;
}

/* Returns 1 if the gap looks like a missing segment, and the log cleaner has not reached it.  The
 * cleaner checkpoint is read again, because a running broker may have advanced it.  It is ignored
 * in directories that a replay wrote, which have no high watermark. */
static int is_uncleaned(struct krc_log *log, int64_t to, krc_error *error)
{
    int64_t cleaned_to = log->place->cleaned_to;
    if (cleaned_to >= to || log->place->high_watermark < 0 || !begins_segment(log, to))
        return 0;
    KRC_TRY(krc_log_place_cleaned_to(log->place, &cleaned_to, error));
    return cleaned_to >= 0 && cleaned_to < to;
}

int krc_log_judge_gap(struct krc_log *log, int64_t from, int64_t to,
                      const struct krc_gap_rule **rule, krc_error *error)
{
    if (log->segment_count == 0 || from < log->segments[0].base_offset) {
        *rule = judge_head(log, to);
        return KRC_OK;
    }
    if (log->compaction == KRC_UNEXAMINED) {
        int rc = examine(log, error);
        if (rc < 0)
            return rc;
        log->compaction = rc == 1 ? KRC_COMPACTED : KRC_NOT_COMPACTED;
    }
    unsigned facts = fact_of_orphans(log, from, to);
    if (log->place->lacks_manifest && begins_segment(log, to)) {
        facts |= KRC_FACT_NO_MANIFEST;
    } else if (log->compaction == KRC_COMPACTED) {
        int uncleaned = is_uncleaned(log, to, error);
        KRC_TRY(uncleaned);
        facts |= uncleaned ? KRC_FACT_UNCLEANED : KRC_FACT_TRACES;
    }
    *rule = krc_gap_decide(KRC_GAP_INSIDE, facts, log->gaps);
    return KRC_OK;
}

int krc_log_explains_gap(struct krc_log *log, int64_t from, int64_t to, krc_error *error)
{
    const struct krc_gap_rule *rule;
    if (log->place->provider != NULL)
        return log->place->provider->explains_gap(log->place, from, to);
    KRC_TRY(krc_log_judge_gap(log, from, to, &rule, error));
    /* A replay omits aborted transactions, so such a gap casts no doubt on other transactions. */
    return rule->verdict != KRC_GAP_LOST || rule->facts == KRC_FACT_NO_MANIFEST;
}
