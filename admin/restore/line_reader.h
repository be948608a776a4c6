/*
 * The lines of a file or a pipe, plain or compressed with gzip or zstd, which is detected.
 */
#ifndef KRC_ADMIN_RESTORE_LINE_READER_H
#define KRC_ADMIN_RESTORE_LINE_READER_H

#include "base/interrupt.h"

struct krc_line_reader;

/* Reads at most `bytes` of `path`; "-" is standard input.  Close it after an error, too.  Messages
 * do not name the file. */
int krc_line_reader_open(struct krc_line_reader **reader, const char *path, int64_t bytes,
                         const struct krc_interrupt *interrupt, krc_error *error) KRC_MUST_USE;
void krc_line_reader_close(struct krc_line_reader *reader);

/* 1: a line without its newline, valid until the next call; 0: the end.  KRC_E_CORRUPT: compressed
 * data is damaged or truncated. */
int krc_line_reader_next(struct krc_line_reader *reader, struct krc_bytes *line,
                         krc_error *error) KRC_MUST_USE;

#endif
