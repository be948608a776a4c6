/*
 * Reads a series of ranges of files in order, piece by piece.  If the storage has a server, the next
 * pieces are on their way meanwhile, also those of later files.  All readers of a storage share
 * KRC_AHEAD_BYTES; beyond that, each holds one small piece.  One thread at a time uses a reader.
 */
#ifndef KRC_ARCHIVE_READ_AHEAD_H
#define KRC_ARCHIVE_READ_AHEAD_H

#include "archive/storage.h"

enum { KRC_AHEAD_BYTES = 24 << 20 };

/* Set `storage`; the rest begins as zero. */
struct krc_read_ahead {
    struct krc_storage *storage;
    struct krc_wanted_range *ranges;
    size_t count, asked;                 /* the ranges before `asked` need no more requests */
    struct krc_piece_read *first, *last; /* asked for, and not yet taken */
    struct krc_piece_read *taken;
    size_t waiting, window; /* how many those are, and may be */
};

struct krc_file_piece {
    size_t range; /* counts the calls of krc_read_ahead_add, from 0 */
    int64_t at;
    struct krc_bytes bytes; /* valid until the next piece is taken */
    enum {
        KRC_PIECE_MORE,    /* the range goes on; all others end it */
        KRC_PIECE_LAST,    /* it is complete */
        KRC_PIECE_SHORT,   /* the file ends here */
        KRC_PIECE_MISSING, /* there is no such file */
    } state;
};

/* Bytes [from, to) of a file, whose name outlives the reader.  Makes no request. */
int krc_read_ahead_add(struct krc_read_ahead *reader, const char *name, int64_t from, int64_t to,
                       krc_error *error) KRC_MUST_USE;

/* Makes requests, and returns whether krc_read_ahead_next would not wait for a server. */
bool krc_read_ahead_is_ready(struct krc_read_ahead *reader);

/* 1: a piece, of which each range has at least one; 0: all are read.  An error ends its range. */
int krc_read_ahead_next(struct krc_read_ahead *reader, struct krc_file_piece *piece,
                        krc_error *error) KRC_MUST_USE;

/* Drops all ranges; the reader can be used again. */
void krc_read_ahead_clear(struct krc_read_ahead *reader);

#endif
