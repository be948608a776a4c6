/*
 * Opens files, and reads small ones.  Internal to kafka/logdir/.
 */
#ifndef KRC_KAFKA_LOGDIR_LOAD_H
#define KRC_KAFKA_LOGDIR_LOAD_H

#include "base/buffer.h"

/* Opens a regular file for reading and returns its descriptor.  Anything else, such as a FIFO, is
 * KRC_E_CORRUPT. */
int krc_open_file(const char *path, int64_t *size, krc_error *error) KRC_MUST_USE;

/* Reads FOLDER/NAME into `out`.  1: done; 0: no such file. */
int krc_load_file(const char *folder, const char *name, struct krc_buffer *out,
                  krc_error *error) KRC_MUST_USE;

/* Returns the base offset in a segment's file name, which is 20 digits and the suffix, or -1 if the
 * name has another form. */
int64_t krc_segment_name(const char *name, const char *suffix);

/* Lists a log's segments and orphaned indexes: fills `segments` and `orphans`. */
struct krc_log;
int krc_log_list_segments(struct krc_log *log, krc_error *error) KRC_MUST_USE;

/* Adds the file's path to an error. */
int krc_fail_in_file(krc_error *error, int code, const char *folder, const char *name);

#endif
