/*
 * Cursors over a log: krc_reader reads batches, krc_scanner only headers.
 *
 * The log ends with the last complete batch of its last segment.  After that batch there can be a
 * torn write (a copy of a running broker's file, a crash) or zeros (a preallocated file).  Such a
 * tail ends the log and is described by krc_reader_tail, but is not an error.  All other invalid
 * bytes are KRC_E_CORRUPT: the cursor stays before them until krc_..._resync.
 *
 * An index entry is used only after the batch at its position was checked.
 */
#ifndef KRC_KAFKA_LOGDIR_CURSOR_H
#define KRC_KAFKA_LOGDIR_CURSOR_H

#include "base/chunk.h"
#include "kafka/logdir/log.h"

struct krc_log_batch {
    struct krc_batch_header header;
    const uint8_t *bytes; /* the whole batch (krc_reader), valid while `chunk` is referenced; the
                             cursor holds a reference until its next call */
    struct krc_chunk *chunk;
    size_t segment; /* index into the log's segments */
    int64_t file_position;
};

/* Adds the location of the batch to an error. */
void krc_log_batch_locate_error(const struct krc_log *log, const struct krc_log_batch *batch,
                                krc_error *error);

/* Reads whole batches and checks their CRC. */
struct krc_reader;
int krc_reader_open(struct krc_reader **reader, const struct krc_log *log, int64_t max_batch_bytes,
                    krc_error *error) KRC_MUST_USE;
void krc_reader_close(struct krc_reader *reader);

/* Releases the memory of the last batch; the position stays. */
void krc_reader_drop_chunk(struct krc_reader *reader);

/* Sets how much to read into one chunk, unless a batch is larger.  The default is 256 KiB. */
void krc_reader_set_read_size(struct krc_reader *reader, size_t bytes);

/* Moves to the batch with `offset`, or to the next one, or to the end.  A compressed magic 0 or 1
 * wrapper does not say where it begins: it counts as beginning after the previous batch.  Corrupt
 * bytes that are certainly before `offset` are skipped silently.  Otherwise the cursor stays before
 * them, and the next call reports them. */
int krc_reader_seek(struct krc_reader *reader, int64_t offset, krc_error *error) KRC_MUST_USE;

/* Reads the next batch.  Returns 1 for a batch, 0 at the end of the log, or KRC_E_CORRUPT,
 * KRC_E_TOO_LARGE, KRC_E_IO.  After an error the cursor has not moved. */
int krc_reader_next(struct krc_reader *reader, struct krc_log_batch *batch,
                    krc_error *error) KRC_MUST_USE;

/* A scanner reads only batch headers.  It checks the CRC of small batches (up to KRC_SMALL_BATCH
 * bytes), of control batches, and of batches that are not followed by the next offset. */
enum { KRC_SMALL_BATCH = 128 };
struct krc_scanner;
int krc_scanner_open(struct krc_scanner **scanner, const struct krc_log *log,
                     krc_error *error) KRC_MUST_USE;
void krc_scanner_close(struct krc_scanner *scanner);
int krc_scanner_seek(struct krc_scanner *scanner, int64_t offset, krc_error *error) KRC_MUST_USE;
/* Like krc_reader_next.  `bytes` is NULL unless the batch is small, or a control batch of at most
 * about 4 KB. */
int krc_scanner_next(struct krc_scanner *scanner, struct krc_log_batch *batch,
                     krc_error *error) KRC_MUST_USE;

/* An unreadable part of a log. */
struct krc_damage {
    int64_t from;    /* the first affected offset, which follows the last valid batch */
    int64_t to;      /* base offset of the next valid batch, or the log end offset */
    int64_t skip_to; /* last offset of the corrupt batch + 1 if its header is plausible, else
                        `to` */
    int64_t file_position;
    int64_t bytes; /* the size up to the next valid batch, or to the end of the file */
    size_t segment;
    bool maybe_marker; /* the unreadable bytes may have contained a transaction marker */
};

/* After KRC_E_CORRUPT: finds the next valid batch and moves the cursor there.  Tries the corrupt
 * batch's length first, then each byte, then the next segment. */
int krc_reader_resync(struct krc_reader *reader, struct krc_damage *damage,
                      krc_error *error) KRC_MUST_USE;
int krc_scanner_resync(struct krc_scanner *scanner, struct krc_damage *damage,
                       krc_error *error) KRC_MUST_USE;

/* Describes the bytes after the last complete batch, or returns "" if the log ends with this batch.
 * Call it only after a cursor has returned 0. */
const char *krc_reader_tail(const struct krc_reader *reader);

/* Returns whether the bytes after the last complete batch are part of a batch, not just padding. */
bool krc_reader_tail_is_torn(const struct krc_reader *reader);

/* Finds the log end offset, but at least the log start offset.  krc_log_find_batch_end returns the
 * end of the last batch, which can be lower. */
int krc_log_find_end(const struct krc_log *log, int64_t *end, krc_error *error) KRC_MUST_USE;
int krc_log_find_batch_end(const struct krc_log *log, int64_t *end, krc_error *error) KRC_MUST_USE;

/* Finds the end of the last batch that begins before `base`, the base offset of another batch.  If
 * there is no such batch, the result is the log start offset. */
int krc_log_end_before(const struct krc_log *log, int64_t base, int64_t *end,
                       krc_error *error) KRC_MUST_USE;

/* Moves to the first batch whose maximum timestamp is at or after `timestamp_ms`.  Reads all
 * headers before it.  KRC_E_CORRUPT: unreadable bytes, which may have contained that batch; the
 * reader stays before them. */
int krc_reader_seek_time(struct krc_reader *reader, int64_t timestamp_ms,
                         krc_error *error) KRC_MUST_USE;

#endif
