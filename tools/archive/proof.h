/*
 * The checksums that verify a file: one of the whole file, and its *marks*.  A mark is the running
 * checksum after each full *stretch*, a fixed number of bytes.  With the marks, a reader can check
 * a part of a large file before it returns any of that part.
 */
#ifndef KRC_ARCHIVE_PROOF_H
#define KRC_ARCHIVE_PROOF_H

#include "archive/storage.h"
#include "base/buffer.h"
#include "util/crc64.h"

enum { KRC_MARKS_MAX = 64, KRC_MARK_DIGITS = 16 };

/* Returns the number of bytes between two intermediate checksums (marks) in a file of this size. */
int64_t krc_stretch_of(int64_t bytes);

/* Returns whether `marks` is a valid list of intermediate checksums for a file of this size.  NULL
 * stands for no checksums. */
bool krc_are_marks_of(const char *marks, int64_t bytes);

/* Returns the running checksum after the first `index` + 1 sections (stretches) of a file. */
uint64_t krc_mark_at(const char *marks, size_t index);

/* The checksums of a file that is being written.  A checksum that starts unknown stays unknown. */
struct krc_proof {
    struct krc_checksum checksum;
    int64_t bytes;
    /* The intermediate checksums, or NULL if the file has none.  The struct's owner frees the
     * string. */
    char *marks;
};
#define KRC_EMPTY_PROOF ((struct krc_proof){.checksum.is_known = true})

int krc_proof_extend(struct krc_proof *proof, struct krc_bytes bytes,
                     krc_error *error) KRC_MUST_USE;

/* Computes the checksum of a file's first bytes.  Returns 1, or 0 if the file does not exist. */
int krc_compute_checksum(struct krc_storage *storage, const char *name, int64_t bytes,
                         uint64_t *value, krc_error *error) KRC_MUST_USE;

/*
 * Whether a file's first bytes have this checksum: 1 or 0.  An unknown checksum matches any file.
 */
int krc_has_checksum(struct krc_storage *storage, const char *name, int64_t bytes,
                     struct krc_checksum checksum, krc_error *error) KRC_MUST_USE;

#endif
