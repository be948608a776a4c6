/*
 * The cursor that reads only headers.
 */
#include "kafka/logdir/log_position.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

void krc_scanner_init(struct krc_scanner *scanner, const struct krc_log *log, bool is_sequential)
{
    krc_log_position_init(&scanner->at, log, is_sequential);
    scanner->len = 0;
}

int krc_scanner_open(struct krc_scanner **scanner, const struct krc_log *log, krc_error *error)
{
    *scanner = malloc(sizeof **scanner);
    if (*scanner == NULL)
        return krc_fail_nomem(error, sizeof **scanner);
    krc_scanner_init(*scanner, log, false);
    return KRC_OK;
}

void krc_scanner_close(struct krc_scanner *scanner)
{
    if (scanner == NULL)
        return;
    krc_log_position_close(&scanner->at);
    free(scanner);
}

/* Returns how much to read for `want` bytes at `position`.  Normally this is the whole buffer,
 * because small batches follow each other.  After skipping a large batch it is only what is needed,
 * because the next batch is probably large too. */
static size_t worth_reading(const struct krc_scanner *scanner, int64_t position, size_t want)
{
    int64_t end = scanner->position + (int64_t)scanner->len;
    bool jumped = scanner->len > 0 && scanner->segment == scanner->at.segment && position > end;
    size_t least = KRC_SMALL_BATCH + KRC_BATCH_LOOK;
    if (jumped)
        return want > least ? want : least;
    return sizeof scanner->window;
}

/* Reads `want` bytes at `position` into the scanner's buffer.  `*len` is less only at the end of
 * the file. */
static int look(struct krc_scanner *scanner, int64_t position, size_t want, const uint8_t **bytes,
                size_t *len, krc_error *error)
{
    struct krc_log_position *at = &scanner->at;
    int64_t skip = position - scanner->position;
    bool inside = scanner->len > 0 && scanner->segment == at->segment && skip >= 0 &&
                  skip <= (int64_t)scanner->len;
    if (!inside || (scanner->len - (size_t)skip < want &&
                    scanner->len - (size_t)skip < (uint64_t)(at->end - position))) {
        size_t got, most = worth_reading(scanner, position, want);
        scanner->len = 0;
        KRC_TRY(krc_log_position_read(at, position, scanner->window, most, &got, error));
        scanner->segment = at->segment;
        scanner->position = position;
        scanner->len = got;
        skip = 0;
    }
    *bytes = scanner->window + skip;
    *len = scanner->len - (size_t)skip;
    return KRC_OK;
}

/* Small batches and control batches are read completely, and the next header with them. */
enum { CONTROL_MAX = KRC_SCANNER_WINDOW - KRC_BATCH_LOOK };

static bool is_read_whole(const struct krc_batch_header *header)
{
    return header->size <= (header->control ? CONTROL_MAX : KRC_SMALL_BATCH);
}

/* Reads and validates the batch header at the scanner's current file position. */
static int look_here(struct krc_scanner *scanner, struct krc_batch_header *header,
                     const uint8_t **bytes, size_t *len, krc_error *error)
{
    struct krc_log_position *at = &scanner->at;
    KRC_TRY(look(scanner, at->position, KRC_SMALL_BATCH + KRC_BATCH_LOOK, bytes, len, error));
    int rc = krc_log_position_parse(at, at->position, *bytes, *len, header, NULL);
    if (rc != 1 || !krc_log_position_in_order(at, header) ||
        !krc_log_position_fits(at, at->position, header))
        return 0;
    if (header->size > KRC_SMALL_BATCH && is_read_whole(header))
        KRC_TRY(
            look(scanner, at->position, (size_t)header->size + KRC_BATCH_LOOK, bytes, len, error));
    return 1;
}

/* Returns whether a batch's header must be confirmed by its checksum.  That is unnecessary if the
 * next header continues with the next offset.  Otherwise the length may be wrong and lead to any
 * later batch, or the last offset may be wrong, or the log may end here with a torn write. (A
 * compressed wrapper does not say where it begins.) */
static bool needs_checksum(const struct krc_log_position *at, const struct krc_batch_header *header,
                           const uint8_t *next, size_t len)
{
    struct krc_batch_header following;
    int64_t position = at->position + header->size, follows = header->last_offset + 1;
    if (header->control)
        return true;
    if (len == 0)
        return krc_log_position_in_last_segment(at) ||
               at->log->segments[at->segment + 1].base_offset != follows;
    return krc_log_position_parse(at, position, next, len, &following, NULL) != 1 ||
           (following.count < 0 ? following.base_offset < follows
                                : following.base_offset != follows);
}

/* Returns 1 if the batch is valid.  Finds the same corruption as a reader, as far as offsets are
 * concerned. */
static int check(struct krc_scanner *scanner, const uint8_t *bytes, size_t len,
                 const struct krc_batch_header *header, krc_error *error)
{
    struct krc_log_position *at = &scanner->at;
    const uint8_t *next = bytes + header->size;
    bool whole = is_read_whole(header);
    if (whole && krc_batch_check_crc(bytes, header, NULL) < 0)
        return 0;
    if (whole)
        len -= (size_t)header->size;
    else
        KRC_TRY(look(scanner, at->position + header->size, KRC_BATCH_LOOK, &next, &len, error));
    if (!needs_checksum(at, header, next, len))
        return 1;
    bool contradicted = krc_log_position_base_offset_wrong(at, header, next, len);
    int rc = whole ? 1 : krc_log_position_check_crc(at, at->position, header, error);
    return rc == 1 ? !contradicted : rc;
}

int krc_scanner_next(struct krc_scanner *scanner, struct krc_log_batch *batch, krc_error *error)
{
    struct krc_log_position *at = &scanner->at;
    struct krc_batch_header *header = &batch->header;
    const uint8_t *bytes;
    size_t len;
    int rc = krc_log_position_advance(at, error);
    if (rc <= 0)
        return rc;
    KRC_TRY(rc = look_here(scanner, header, &bytes, &len, error));
    if (rc == 1)
        KRC_TRY(rc = check(scanner, bytes, len, header, error));
    if (rc != 1) {
        rc = krc_log_position_diagnose(at, error);
        return rc == 1 ? krc_log_position_changed(at, error) : rc;
    }
    batch->bytes = is_read_whole(header) ? bytes : NULL;
    batch->chunk = NULL;
    batch->segment = at->segment;
    batch->file_position = at->position;
    krc_log_position_pass(at, header);
    return 1;
}

int krc_scanner_resync(struct krc_scanner *scanner, struct krc_damage *damage, krc_error *error)
{
    return krc_log_position_resync(&scanner->at, damage, error);
}
