/*
 * The cursor that reads whole batches.
 */
#include "kafka/logdir/log_position.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

/* Read size: large enough to need few system calls, small enough to stay in the processor's cache
 * until it is decoded. */
enum { CHUNK = 256 << 10 };

struct krc_reader {
    struct krc_scanner scanner; /* holds the reader's position, and reads headers for seeks */
    int64_t max_batch_bytes;
    size_t read_size;
    struct krc_chunk *chunk; /* the bytes that were read last; NULL before the first read */
    /* The segment and the file position that `chunk` was read from. */
    size_t segment;
    int64_t position;
};

int krc_reader_open(struct krc_reader **reader, const struct krc_log *log, int64_t max_batch_bytes,
                    krc_error *error)
{
    *reader = calloc(1, sizeof **reader);
    if (*reader == NULL)
        return krc_fail_nomem(error, sizeof **reader);
    krc_scanner_init(&(*reader)->scanner, log, true);
    (*reader)->max_batch_bytes = max_batch_bytes;
    (*reader)->read_size = CHUNK;
    return KRC_OK;
}

void krc_reader_set_read_size(struct krc_reader *reader, size_t bytes)
{
    reader->read_size = bytes;
}

void krc_reader_drop_chunk(struct krc_reader *reader)
{
    krc_chunk_drop(reader->chunk);
    reader->chunk = NULL;
}

void krc_reader_close(struct krc_reader *reader)
{
    if (reader == NULL)
        return;
    krc_chunk_drop(reader->chunk);
    krc_log_position_close(&reader->scanner.at);
    free(reader);
}

/* Returns how many bytes at the position are in the chunk. */
static size_t at_hand(const struct krc_reader *reader)
{
    const struct krc_log_position *at = &reader->scanner.at;
    int64_t skip = at->position - reader->position;
    if (reader->chunk == NULL || reader->segment != at->segment || skip < 0 ||
        skip >= (int64_t)reader->chunk->len)
        return 0;
    return reader->chunk->len - (size_t)skip;
}

static const uint8_t *here(const struct krc_reader *reader)
{
    return reader->chunk->data + (reader->scanner.at.position - reader->position);
}

/* Reads `want` bytes at the position into one chunk; fewer only at the end of the file.  Reuses the
 * chunk unless one of its batches is still referenced, or it is much too large. */
static int fill(struct krc_reader *reader, size_t want, krc_error *error)
{
    struct krc_log_position *at = &reader->scanner.at;
    size_t have = at_hand(reader);
    if (have >= want || (int64_t)have >= at->end - at->position)
        return KRC_OK;
    size_t capacity = want > reader->read_size ? want : reader->read_size;
    struct krc_chunk *old = reader->chunk, *chunk = old;
    if (old == NULL || old->holders > 1 || old->capacity != capacity) {
        chunk = krc_chunk_new(capacity, error);
        if (chunk == NULL)
            return KRC_E_NOMEM;
    }
    if (have > 0)
        memmove(chunk->data, here(reader), have);
    if (chunk != old)
        krc_chunk_drop(old);
    chunk->len = have;
    reader->chunk = chunk;
    reader->segment = at->segment;
    reader->position = at->position;
    size_t got;
    KRC_TRY(krc_log_position_read(at, at->position + (int64_t)have, chunk->data + have,
                                  capacity - have, &got, error));
    chunk->len += got;
    return KRC_OK;
}

/* Checks the batch's base offset against the next batch.  Returns 1 if it is consistent, and 0 if
 * it is wrong. */
static int check_against_next_batch(struct krc_reader *reader,
                                    const struct krc_batch_header *header, krc_error *error)
{
    struct krc_log_position *at = &reader->scanner.at;
    size_t size = (size_t)header->size, len = at_hand(reader) - size;
    if (len < KRC_BATCH_LOOK) /* the next header is not wholly in the chunk */
        return krc_log_position_check_base_offset(at, header, error);
    return !krc_log_position_base_offset_wrong(at, header, here(reader) + size, len);
}

/* Loads the whole batch at the position into the chunk.  Returns 1 if the batch is valid. */
static int load(struct krc_reader *reader, struct krc_batch_header *header, krc_error *error)
{
    struct krc_log_position *at = &reader->scanner.at;
    KRC_TRY(fill(reader, KRC_BATCH_LOOK, error));
    size_t have = at_hand(reader);
    if (have == 0 ||
        krc_log_position_parse(at, at->position, here(reader), have, header, NULL) != 1)
        return 0;
    if (!krc_log_position_in_order(at, header) ||
        !krc_log_position_fits(at, at->position, header) || header->size > reader->max_batch_bytes)
        return 0;
    KRC_TRY(fill(reader, (size_t)header->size, error));
    if (at_hand(reader) < (size_t)header->size ||
        krc_batch_check_crc(here(reader), header, NULL) < 0)
        return 0;
    return check_against_next_batch(reader, header, error);
}

static int too_large(const struct krc_reader *reader, const struct krc_batch_header *header,
                     krc_error *error)
{
    const struct krc_log_position *at = &reader->scanner.at;
    const struct krc_log_place *place = at->log->place;
    char path[PATH_MAX];
    krc_log_path(at->log, at->segment, ".log", path, sizeof path);
    krc_fail(error, KRC_E_TOO_LARGE,
             "the batch of offsets %lld to %lld of %s-%d has %d bytes; raise "
             "receive.message.max.bytes (%lld) to read it: byte %lld of %s",
             (long long)header->base_offset, (long long)header->last_offset, place->topic,
             (int)place->partition, (int)header->size, (long long)reader->max_batch_bytes,
             (long long)at->position, path);
    krc_error_at(error, place->topic, place->partition, at->last_offset + 1, at->position);
    return KRC_E_TOO_LARGE;
}

int krc_reader_next(struct krc_reader *reader, struct krc_log_batch *batch, krc_error *error)
{
    struct krc_log_position *at = &reader->scanner.at;
    struct krc_batch_header *header = &batch->header;
    int rc = krc_log_position_advance(at, error);
    if (rc <= 0)
        return rc;
    header->size = 0;
    KRC_TRY(rc = load(reader, header, error));
    if (rc == 0) {
        KRC_TRY(rc = krc_log_position_diagnose(at, error));
        if (rc == 0)
            return 0;
        return header->size > reader->max_batch_bytes ? too_large(reader, header, error)
                                                      : krc_log_position_changed(at, error);
    }
    batch->bytes = here(reader);
    batch->chunk = reader->chunk;
    batch->segment = at->segment;
    batch->file_position = at->position;
    krc_log_position_pass(at, header);
    return 1;
}

int krc_reader_seek(struct krc_reader *reader, int64_t offset, krc_error *error)
{
    return krc_scanner_seek(&reader->scanner, offset, error);
}

int krc_reader_seek_time(struct krc_reader *reader, int64_t timestamp_ms, krc_error *error)
{
    return krc_scanner_seek_time(&reader->scanner, timestamp_ms, error);
}

int krc_reader_resync(struct krc_reader *reader, struct krc_damage *damage, krc_error *error)
{
    return krc_log_position_resync(&reader->scanner.at, damage, error);
}

const char *krc_reader_tail(const struct krc_reader *reader)
{
    return reader->scanner.at.tail;
}

bool krc_reader_tail_is_torn(const struct krc_reader *reader)
{
    return reader->scanner.at.tail[0] != '\0' && reader->scanner.at.is_torn;
}
