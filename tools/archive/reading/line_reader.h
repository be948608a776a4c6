/* Reads the lines of a file or a pipe, plain or compressed with gzip or zstd, which is detected. */
#ifndef KRC_ARCHIVE_READING_LINE_READER_H
#define KRC_ARCHIVE_READING_LINE_READER_H

#include "archive/spool.h"

enum { KRC_LINE_BYTES_MAX = 1 << 30 };

struct krc_line_reader;

/* Reads up to `len` bytes, and returns how many; 0 only at the end. */
typedef int krc_line_input_fn(void *arg, uint8_t *to, size_t len, krc_error *error);

/* Opens a reader.  Close it after an error, too.  Messages do not name the file. */
int krc_line_reader_open(struct krc_line_reader **reader, krc_line_input_fn *input, void *arg,
                         krc_error *error) KRC_MUST_USE;
void krc_line_reader_close(struct krc_line_reader *reader);

/*
 * Reads a line without its newline, valid until the next call.  Returns 1, or 0 at the end.
 * KRC_E_CORRUPT: compressed data is damaged or truncated.
 */
int krc_line_reader_next(struct krc_line_reader *reader, struct krc_bytes *line,
                         krc_error *error) KRC_MUST_USE;

/* Returns how many of the last bytes of its input a new reader would need to return the same next lines, or
 * -1 if it could not, because they are in the middle of a compressed frame. */
int64_t krc_line_reader_unused(const struct krc_line_reader *reader);

/* A merge parks readers while it has more than this many others. */
enum { KRC_UNPARKED_READERS_MAX = 64 };

/*
 * Moves the rest of the text into scratch space, and frees the decompressor and the large buffers.
 * The reader then returns the same lines and the same KRC_E_CORRUPT, but no longer calls its input.
 * `*scratch` is created if it is NULL; free it after its readers.  After an error, only close the reader.
 */
int krc_line_reader_park(struct krc_line_reader *reader, struct krc_scratch **scratch,
                         krc_error *error) KRC_MUST_USE;

#endif
