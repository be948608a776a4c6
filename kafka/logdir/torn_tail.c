/*
 * Decides whether invalid bytes are a torn write at the end of the log, or corruption.
 *
 * In the last segment, the log ends at trailing zeros, at an incomplete batch that no valid batch
 * follows, or at a partly written batch followed by zeros.
 */
#include "kafka/logdir/log_position.h"

#include <limits.h>
#include <stdarg.h>
#include <stdio.h>

enum {
    ZERO_RUN = 64, /* this many zeros at the end of the file are padding */
    /* A valid batch can end with fewer zero bytes than this; a commit marker ends with 7. */
    NATURAL_END = 8,
};

/* What is known about the invalid bytes at the current position. */
struct finding {
    struct krc_batch_header header;
    int parsed;        /* what krc_batch_parse returned */
    bool in_order;     /* the batch's offsets can follow the previous batch */
    bool whole;        /* `in_order` is true, and the file has all bytes of the batch */
    bool contradicted; /* the next batch, or the high watermark, contradicts its base offset */
    krc_error why;
};

/* Finds the start of the zeros at the end of the file, and remembers it for files with many corrupt
 * batches. */
static int find_data_end(struct krc_log_position *at, int64_t *data_end, krc_error *error)
{
    uint8_t piece[16 << 10];
    bool is_known = at->data_end >= 0;
    int64_t most = is_known ? ZERO_RUN : (int64_t)sizeof piece;
    int64_t end = is_known ? at->data_end : krc_log_position_last_hole(at, at->position);
    for (; end > at->position; most = sizeof piece) {
        int64_t n = end - at->position;
        if (n > most)
            n = most;
        size_t got;
        KRC_TRY(krc_log_position_read(at, end - n, piece, (size_t)n, &got, error));
        while (got > 0 && piece[got - 1] == 0)
            got--;
        end -= n - (int64_t)got;
        if (got > 0)
            break;
    }
    at->data_end = end;
    *data_end = end > at->position ? end : at->position;
    return KRC_OK;
}

static int end_log(struct krc_log_position *at, bool is_torn, const char *what)
{
    char path[PATH_MAX];
    krc_log_path(at->log, at->segment, ".log", path, sizeof path);
    snprintf(
        at->tail, sizeof at->tail,
        "the log ends at byte %lld of its last segment: the %lld bytes after it are %s: %.256s",
        (long long)at->position, (long long)(at->end - at->position), what, path);
    at->ended = true;
    at->is_torn = is_torn;
    return 0;
}

/* Returns 0 if the invalid bytes are a torn write, and 1 if they are corruption. */
static int classify_tail(struct krc_log_position *at, const struct finding *found, krc_error *error)
{
    int64_t data_end;
    KRC_TRY(find_data_end(at, &data_end, error));
    if (data_end == at->position)
        return end_log(at, false, "zeros, as in a preallocated file");

    if (found->parsed == 0 || (found->in_order && !found->whole)) {
        struct krc_batch_header header;
        int64_t later;
        int rc = krc_log_position_find_batch(at, at->position + 1, &later, &header, error);
        if (rc != 0)
            return rc;
        return end_log(at, true, "a torn batch, as in a copy of a running broker's file");
    }
    if (at->end - data_end < ZERO_RUN)
        return 1;
    bool header_torn = found->parsed < 0 && data_end - at->position < KRC_BATCH_LOOK;
    bool payload_torn = found->whole && data_end + NATURAL_END <= at->position + found->header.size;
    if (header_torn || payload_torn)
        return end_log(at, true, "a torn batch and zeros, as after a crash");
    return 1;
}

/* Reports the corruption, with the offsets and the location. */
static int corrupt(const struct krc_log_position *at, const struct finding *found, krc_error *error)
{
    const struct krc_log *log = at->log;
    char path[PATH_MAX], offsets[80];
    krc_log_path(log, at->segment, ".log", path, sizeof path);
    int64_t first = at->last_offset + 1;
    if (found->whole && !found->contradicted) {
        /* The header of a compressed magic 0 or 1 message has no base offset. */
        if (found->header.count >= 0)
            first = found->header.base_offset;
        snprintf(offsets, sizeof offsets, "at offsets %lld to %lld", (long long)first,
                 (long long)found->header.last_offset);
    } else if (krc_log_position_in_last_segment(at)) {
        snprintf(offsets, sizeof offsets, "from offset %lld on", (long long)first);
    } else if (first < log->segments[at->segment + 1].base_offset) {
        snprintf(offsets, sizeof offsets, "within offsets %lld to %lld", (long long)first,
                 (long long)log->segments[at->segment + 1].base_offset - 1);
    } else {
        snprintf(offsets, sizeof offsets, "between offsets %lld and %lld", (long long)first - 1,
                 (long long)first);
    }
    krc_fail(error, KRC_E_CORRUPT, "%s-%d is corrupt %s, byte %lld of %s: %s", log->place->topic,
             (int)log->place->partition, offsets, (long long)at->position, path,
             found->why.message);
    krc_error_at(error, log->place->topic, log->place->partition, first, at->position);
    return KRC_E_CORRUPT;
}

/* Explains why a batch's offsets are not possible here. */
static void explain_offsets(const struct krc_log_position *at,
                            const struct krc_batch_header *header, krc_error *why)
{
    const struct krc_segment *segment = &at->log->segments[at->segment];
    char because[80];
    if (header->base_offset <= at->last_offset)
        snprintf(because, sizeof because, "cannot follow offset %lld in this segment",
                 (long long)at->last_offset);
    else if (krc_log_position_in_last_segment(at))
        snprintf(because, sizeof because, "is 2^31 or more after its segment's base offset %lld",
                 (long long)segment->base_offset);
    else
        snprintf(because, sizeof because, "overlaps the next segment, which begins at offset %lld",
                 (long long)segment[1].base_offset);
    krc_fail(why, KRC_E_CORRUPT, "a batch of offsets %lld to %lld %s",
             (long long)header->base_offset, (long long)header->last_offset, because);
}

static int look(struct krc_log_position *at, struct finding *found, krc_error *error)
{
    uint8_t bytes[KRC_BATCH_LOOK];
    size_t got;
    krc_error *why = &found->why;
    struct krc_batch_header *header = &found->header;
    KRC_TRY(krc_log_position_read(at, at->position, bytes, sizeof bytes, &got, error));
    found->parsed = krc_log_position_parse(at, at->position, bytes, got, header, why);
    if (found->parsed < 0)
        return 0;
    if (found->parsed == 0) {
        krc_fail(why, KRC_E_CORRUPT, "the file ends after %zu bytes of a batch's header", got);
        return 0;
    }
    found->in_order = krc_log_position_in_order(at, header);
    if (!found->in_order) {
        explain_offsets(at, header, why);
        return 0;
    }
    found->whole = krc_log_position_fits(at, at->position, header);
    if (!found->whole) {
        krc_fail(why, KRC_E_CORRUPT, "the file ends after %lld of a batch's %d bytes",
                 (long long)(at->end - at->position), (int)header->size);
        return 0;
    }
    krc_fail(why, KRC_E_CORRUPT, "the batch's checksum 0x%08x does not match its bytes",
             (unsigned)header->crc);
    int rc = krc_log_position_check_crc(at, at->position, header, error);
    if (rc != 1)
        return rc;
    krc_fail(why, KRC_E_CORRUPT,
             "its base offset, which no checksum covers, is wrong: it leaves a gap, but the next "
             "batch or the checkpointed high watermark shows that there is none");
    rc = krc_log_position_check_base_offset(at, header, error);
    found->contradicted = rc == 0;
    return rc;
}

int krc_log_position_diagnose(struct krc_log_position *at, krc_error *error)
{
    struct finding found = {0};
    int rc = look(at, &found, error);
    if (rc != 0)
        return rc;
    if (krc_log_position_in_last_segment(at)) {
        rc = classify_tail(at, &found, error);
        if (rc <= 0)
            return rc;
    }
    return corrupt(at, &found, error);
}
