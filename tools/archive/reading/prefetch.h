/*
 * Reads the bytes of a list of files, mostly in order.  From a server it requests pieces, and
 * prefetches further pieces: of the same file, of later files, and of files that other readers are
 * expected to need.  How far it looks ahead grows with each piece that is used, so a short read
 * fetches little.
 */
#ifndef KRC_ARCHIVE_READING_PREFETCH_H
#define KRC_ARCHIVE_READING_PREFETCH_H

#include <pthread.h>

#include "archive/reading/waypoints.h"

/* A file, and the offsets [from, to) that are taken from it. */
struct krc_extent {
    struct krc_manifest_file *file;
    int64_t from, to;
    /* The highest `to` of this extent and all earlier extents in the list. */
    int64_t reach;
    /* The offset from which the files of a later history replace this file, or KRC_NO_END if the
     * log was not truncated. */
    int64_t truncated_at;
};

/* A list of files with their offset ranges, sorted by `from`.  The ranges can overlap if the files
 * are partitioned by time. */
struct krc_extents {
    struct krc_extent *list;
    size_t count;
};

/* The prefetch budget that all readers share.  If there are only a few readers, each gets at least
 * one piece of a file. */
enum { KRC_PREFETCH_BYTES = 24 << 20 };

/* What the readers of all threads share.  It starts as KRC_NEW_PREFETCH. */
struct krc_prefetch {
    pthread_mutex_t mutex;
    size_t readers, depth; /* the number of readers, and how many pieces each may prefetch */
    const struct krc_manifest_file **expected;
    size_t expected_count, next_expected;
    struct krc_fetched_piece *spare; /* the first pieces of expected files */
    struct krc_waypoints waypoints;
};
#define KRC_NEW_PREFETCH \
    ((struct krc_prefetch){PTHREAD_MUTEX_INITIALIZER, .waypoints.mutex = PTHREAD_MUTEX_INITIALIZER})

/* Announces that a reader will need this file after those already announced.  Makes no request. */
int krc_prefetch_expect(struct krc_prefetch *prefetch, const struct krc_manifest_file *file,
                        krc_error *error) KRC_MUST_USE;
/* Requests the first piece of a file that a reader is about to open. */
int krc_prefetch_begin(struct krc_prefetch *prefetch, const struct krc_manifest_file *file,
                       krc_error *error) KRC_MUST_USE;
void krc_prefetch_free(struct krc_prefetch *prefetch);

/* Fetches the bytes of one reader's files, which are identified by their index in `extents`.  It is
 * not thread-safe. */
struct krc_fetcher {
    struct krc_prefetch *shared;
    /* The files to read.  The list still belongs to the caller. */
    struct krc_extents extents;
    int64_t *needed_from; /* for each file, the first byte that was not released */
    int64_t horizon;      /* nothing is fetched ahead beyond this byte of the present file */
    struct krc_fetched_piece *pieces;
    struct krc_buffer local;
};

/* Opens a fetcher.  Close it after an error, too. */
int krc_fetcher_open(struct krc_fetcher *fetcher, struct krc_prefetch *shared,
                     struct krc_extents extents, krc_error *error) KRC_MUST_USE;
void krc_fetcher_close(struct krc_fetcher *fetcher);

/*
 * Gets at least one and at most `len` bytes, which the file had when it was listed.  They are valid
 * until the next call.  KRC_E_IO: the bytes no longer exist.
 */
int krc_fetcher_view(struct krc_fetcher *fetcher, size_t file, int64_t at, size_t len,
                     struct krc_bytes *bytes, krc_error *error) KRC_MUST_USE;

/* Releases the file's bytes before `at`.  Reading them later would fetch them again. */
void krc_fetcher_release(struct krc_fetcher *fetcher, size_t file, int64_t at);

#endif
