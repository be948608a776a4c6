/*
 * The position in a log, used by reader and scanner.  Internal to kafka/logdir/.
 */
#ifndef KRC_KAFKA_LOGDIR_LOG_POSITION_H
#define KRC_KAFKA_LOGDIR_LOG_POSITION_H

#include "kafka/logdir/cursor.h"

struct krc_log_position {
    const struct krc_log *log;
    size_t segment;
    int64_t position; /* the byte position in the segment's file */
    /* The last offset of the previous batch.  Initially it is one less than the lowest possible
     * offset. */
    int64_t last_offset;
    int fd; /* the segment's file; -1: not open */
    /* The file's size when the log was opened; less if it is the last segment and was truncated
     * since. */
    int64_t end;
    int64_t data_end;   /* from here to the end the file has only zeros; -1: unknown */
    int64_t claimed;    /* total size that corrupt batches of this segment declare */
    bool is_sequential; /* whole files are read */
    bool ended;
    bool is_torn; /* `tail` is a part of a batch, not padding */
    char tail[512];
};

/* Returns the invariant that is violated, or NULL if all invariants hold. */
const char *krc_log_position_check(const struct krc_log_position *at);

void krc_log_position_init(struct krc_log_position *at, const struct krc_log *log,
                           bool is_sequential);
void krc_log_position_close(struct krc_log_position *at);
void krc_log_position_move(struct krc_log_position *at, size_t segment, int64_t position,
                           int64_t last_offset);
void krc_log_position_move_to_segment(struct krc_log_position *at, size_t segment);
/* Moves past a batch. */
void krc_log_position_pass(struct krc_log_position *at, const struct krc_batch_header *header);

/* Opens the segment, and moves to the next one at the end of a file.  1: there are bytes at the
 * position; 0: the end of the log. */
int krc_log_position_advance(struct krc_log_position *at, krc_error *error) KRC_MUST_USE;

/* Reads `want` bytes; fewer only at the end of the file. */
int krc_log_position_read(struct krc_log_position *at, int64_t position, void *to, size_t want,
                          size_t *got, krc_error *error) KRC_MUST_USE;

/* Returns the start of the sparse hole at the end of the file, at or after `position`, or the end
 * of the file if there is no hole.  Holes read as zeros and can be terabytes long. */
int64_t krc_log_position_last_hole(const struct krc_log_position *at, int64_t position);

/* Parses a header with krc_batch_parse or krc_batch_parse_07, depending on the log's format. */
int krc_log_position_parse(const struct krc_log_position *at, int64_t position,
                           const uint8_t *bytes, size_t len, struct krc_batch_header *header,
                           krc_error *error) KRC_MUST_USE;

/* These functions return whether a batch's offsets can follow the previous batch, and whether the
 * batch ends inside the file. */
bool krc_log_position_in_order(const struct krc_log_position *at,
                               const struct krc_batch_header *header);
bool krc_log_position_fits(const struct krc_log_position *at, int64_t position,
                           const struct krc_batch_header *header);
bool krc_log_position_in_last_segment(const struct krc_log_position *at);

/* Returns whether the batch's base offset, which the checksum does not cover, is wrong.  It is
 * checked only if offsets are missing before the batch.  It is wrong if the next batch (`next`
 * holds its first bytes) begins at or before this batch's last offset, or if there is no next batch
 * and the high watermark shows that no offsets are missing. */
bool krc_log_position_base_offset_wrong(const struct krc_log_position *at,
                                        const struct krc_batch_header *header, const uint8_t *next,
                                        size_t len);
/* Like krc_log_position_base_offset_wrong, but reads the next batch's header itself.  Returns 0 if
 * the base offset is wrong, else 1. */
int krc_log_position_check_base_offset(struct krc_log_position *at,
                                       const struct krc_batch_header *header,
                                       krc_error *error) KRC_MUST_USE;

/* Returns 1 if a valid batch, with a correct checksum and possible offsets, is at `position`; else
 * 0. */
int krc_log_position_good_batch(struct krc_log_position *at, int64_t position,
                                struct krc_batch_header *header, krc_error *error) KRC_MUST_USE;
/* Checks the checksum of a batch of any size, in pieces.  1: right; 0: wrong. */
int krc_log_position_check_crc(struct krc_log_position *at, int64_t position,
                               const struct krc_batch_header *header,
                               krc_error *error) KRC_MUST_USE;
/* Finds the first valid batch at or after `position`.  1: found; 0: none in this segment. */
int krc_log_position_find_batch(struct krc_log_position *at, int64_t position, int64_t *found,
                                struct krc_batch_header *header, krc_error *error) KRC_MUST_USE;

/* Explains why there is no valid batch at the position.  KRC_E_CORRUPT, with the location; 0: a
 * torn write, which ends the log; 1: there is a valid batch after all. */
int krc_log_position_diagnose(struct krc_log_position *at, krc_error *error) KRC_MUST_USE;
/* Reports that the file changed while it was read. */
int krc_log_position_changed(const struct krc_log_position *at, krc_error *error);

int krc_log_position_resync(struct krc_log_position *at, struct krc_damage *damage,
                            krc_error *error) KRC_MUST_USE;

/* The size of a scanner's read buffer. */
enum { KRC_SCANNER_WINDOW = 4096 };
struct krc_scanner {
    struct krc_log_position at;
    size_t segment; /* the index of the segment whose bytes are in the buffer */
    int64_t position;
    size_t len;
    uint8_t window[KRC_SCANNER_WINDOW];
};
void krc_scanner_init(struct krc_scanner *scanner, const struct krc_log *log, bool is_sequential);
int krc_scanner_seek_time(struct krc_scanner *scanner, int64_t timestamp_ms,
                          krc_error *error) KRC_MUST_USE;

#endif
