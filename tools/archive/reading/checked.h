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
    /* For each file, the numbers [first, end) of the stretches that have been verified. */
    struct krc_checked_stretches {
        int first, end;
    } *checked;

    /* If this is set, a checksum mismatch is recorded in `damage` and reading continues, so that
     * batches can be salvaged by their own CRCs. */
    bool tolerates_damage;
    /* The checksum mismatch that was tolerated.  Its code is 0 if no mismatch was found. */
    krc_error damage;
};

/* Opens the reader.  Close it after an error, too. */
int krc_checked_open(struct krc_checked_reader *reader, struct krc_prefetch *shared,
                     struct krc_extents extents, const struct krc_interrupt *interrupt,
                     krc_error *error) KRC_MUST_USE;
void krc_checked_close(struct krc_checked_reader *reader);

/* Copies verified bytes of a file.  The range must end within krc_readable_bytes.  A checksum
 * mismatch is KRC_E_CORRUPT, with the file's name in the message. */
int krc_checked_read(struct krc_checked_reader *reader, size_t file, int64_t at, void *to,
                     size_t len, krc_error *error) KRC_MUST_USE;

/* Says that the bytes before `at` are probably not needed, so they are neither fetched nor checked. */
void krc_checked_skip_to(struct krc_checked_reader *reader, size_t file, int64_t at);

/* Checks what is left of a file, without handing it out. */
int krc_checked_finish(struct krc_checked_reader *reader, size_t file,
                       krc_error *error) KRC_MUST_USE;

/* Whether krc_checked_finish would check bytes that no reader has checked yet. */
bool krc_has_unproven_stretch(const struct krc_manifest_file *file);

/* Hints that the file will probably not be read again. */
void krc_checked_leave(struct krc_checked_reader *reader, size_t file);

#endif
