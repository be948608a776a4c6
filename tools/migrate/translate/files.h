/*
 * Reads the input's files.  Hadoop keeps the checksums of a local file NAME in .NAME.crc: "crc", a
 * zero byte, the size of a chunk, and each chunk's CRC-32, all big-endian.
 */
#ifndef KRC_MIGRATE_TRANSLATE_FILES_H
#define KRC_MIGRATE_TRANSLATE_FILES_H

#include <limits.h>

#include "base/buffer.h"

int krc_location_path(char path[PATH_MAX], const char *directory, const char *name,
                      krc_error *error) KRC_MUST_USE;

/* Returns a path's name for messages.  "-" is standard input. */
const char *krc_location_name(const char *path);
bool krc_location_is_directory(const char *path);
int krc_location_load(const char *path, struct krc_buffer *text, krc_error *error) KRC_MUST_USE;

/*
 * Passes a regular file to `take` in pieces.  Stops at the first nonzero result, and returns it.
 * KRC_E_CORRUPT: the file does not match the checksums that Hadoop has kept.
 */
typedef int krc_piece_fn(void *arg, struct krc_bytes piece, krc_error *error);
int krc_hadoop_read(const char *path, krc_piece_fn *take, void *arg, krc_error *error) KRC_MUST_USE;

/* Computes the content of the checksum file of a text. */
int krc_hadoop_sums(const struct krc_buffer *text, struct krc_buffer *sums,
                    krc_error *error) KRC_MUST_USE;

/* Builds the path of a file's checksum file.  `path` must have a slash.  False: it is too long. */
bool krc_hadoop_sums_path(char sums[PATH_MAX], const char *path);

/* Calls `visit` with each name in a directory but "." and "..". */
typedef int krc_name_fn(void *arg, const char *name);
int krc_location_list(const char *path, krc_name_fn *visit, void *arg,
                      krc_error *error) KRC_MUST_USE;

#endif
