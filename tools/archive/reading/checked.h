/*
 * Hands out bytes of files only after their checksum has matched.  The manifest has a running
 * checksum after each *stretch* of a file, so a reader need not see the file's end first.  Files of
 * earlier releases have no checksum, and neither has the last stretch of a file that is too short:
 * these pass unchecked.
 */
#ifndef KRC_ARCHIVE_READING_CHECKED_H
#define KRC_ARCHIVE_READING_CHECKED_H

#include "archive/reading/prefetch.h"
#include "base/interrupt.h"

struct krc_checked_reader {
    struct krc_fetcher fetcher;
    const struct krc_interrupt *interrupt;
    int *checked; /* for each file: how many stretches, from its start */

    /* For salvaging batches by their own CRCs: a mismatch is noted here, and reading goes on. */
    bool tolerates_damage;
    krc_error damage; /* code 0: none */
};

/* Opens the reader.  Close it after an error, too. */
int krc_checked_open(struct krc_checked_reader *reader, struct krc_prefetch *shared,
                     struct krc_extents extents, const struct krc_interrupt *interrupt,
                     krc_error *error) KRC_MUST_USE;
void krc_checked_close(struct krc_checked_reader *reader);

/* Copies bytes within krc_readable_bytes.  KRC_E_CORRUPT names the file. */
int krc_checked_read(struct krc_checked_reader *reader, size_t file, int64_t at, void *to,
                     size_t len, krc_error *error) KRC_MUST_USE;

/* Checks what is left of a file, without handing it out. */
int krc_checked_finish(struct krc_checked_reader *reader, size_t file,
                       krc_error *error) KRC_MUST_USE;

/* Whether krc_checked_finish would check bytes that no reader has checked yet. */
bool krc_has_unproven_stretch(const struct krc_manifest_file *file);

/* Hints that the file will probably not be read again. */
void krc_checked_leave(struct krc_checked_reader *reader, size_t file);

#endif
