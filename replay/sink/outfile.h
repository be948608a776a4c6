/*
 * A file that only grows, by commits: what is after the last committed length is cut when it is
 * opened again.
 */
#ifndef KRC_REPLAY_SINK_OUTFILE_H
#define KRC_REPLAY_SINK_OUTFILE_H

#include "records/compress.h"

/* Bytes that another thread may be writing; one write at a time, so that they stay in order. */
struct krc_outfile_write {
    struct krc_task task;
    int fd;
    struct krc_buffer bytes; /* empty: no write is under way */
    int failure;             /* errno, or 0 */
};

struct krc_outfile {
    int fd;                           /* -1: closed */
    int64_t length;                   /* bytes written */
    int64_t sent;                     /* up to here, the kernel was asked to write them to disk */
    struct krc_compressor compressor; /* codec KRC_NONE: not compressed */
    struct krc_buffer plain;          /* to be written, or compressed first */
    struct krc_outfile_write write;
    char path[4096]; /* for messages */
};

/* NULL, or the law that does not hold. */
const char *krc_outfile_check(const struct krc_outfile *out);

/* `compression`: NULL for none. */
void krc_outfile_init(struct krc_outfile *out, const struct krc_compression *compression);
void krc_outfile_free(struct krc_outfile *out); /* drops uncommitted data */

/* Opens FOLDER/NAME at its committed `length`, 0 for a new file. KRC_E_CORRUPT: the file is
 * shorter, or missing. */
int krc_outfile_open(struct krc_outfile *out, int folder, const char *folder_path, const char *name,
                     int64_t length, krc_error *error) KRC_MUST_USE;
void krc_outfile_close(struct krc_outfile *out);

/* Continues at `length`; nothing may be waiting to be written. */
int krc_outfile_cut(struct krc_outfile *out, int64_t length, krc_error *error) KRC_MUST_USE;

/* Callers append to `plain`; krc_outfile_spill writes it once it is large enough. */
int krc_outfile_spill(struct krc_outfile *out, krc_error *error) KRC_MUST_USE;

/* Writes it, however small, and frees unused memory. Not to a compressor, whose output depends
 * on how much it gets at a time. */
int krc_outfile_rest(struct krc_outfile *out, krc_error *error) KRC_MUST_USE;

/* Writes everything, frees the buffers, and lets the disk begin; does not wait for it. */
int krc_outfile_finish(struct krc_outfile *out, krc_error *error) KRC_MUST_USE;

/* Puts everything on disk, but not the folder's entry of a new file; `length` is what to commit. */
int krc_outfile_flush(struct krc_outfile *out, krc_error *error) KRC_MUST_USE;

#endif
