/*
 * Finds the first valid batch in bytes whose batch boundaries are unknown.
 *
 * Many positions can look like the start of a batch, and to checksum each of them alone takes
 * quadratic time.  So one pass checksums each byte once.  A candidate's checksum follows from the
 * sums at its start and at its end (base/crc.h).
 */
#ifndef KRC_KAFKA_RECORDS_FINDER_H
#define KRC_KAFKA_RECORDS_FINDER_H

#include "base/crc.h"
#include "kafka/records/batch.h"

struct krc_finder_ops {
    /* Returns whether these bytes can be a batch's header, and the batch ends before the end of the
     * file. */
    bool (*may_begin)(void *arg, int64_t position, const uint8_t *bytes, size_t len,
                      struct krc_batch_header *header);
    /* Called for a batch whose checksum is right.  1: accept it; 0: reject it, and no other batch
     * begins before `end`; or an error. */
    int (*accept)(void *arg, int64_t position, int64_t end, krc_error *error);
};

enum { KRC_FINDER_SUMS = 2, KRC_FINDER_CANDIDATES = 1 << 18 };

/* A running checksum, CRC-32C or CRC-32. */
struct krc_finder_sum {
    struct krc_crc_powers powers;
    void (*fill)(struct krc_crc_powers *powers);
    uint32_t (*add)(uint32_t crc, const void *data, size_t len);
    uint32_t crc;
    int64_t position; /* the checksum covers the bytes before this position */
    uint64_t *ends;   /* a heap of candidate batches, ordered by where they end */
    size_t count, capacity;
};

struct krc_finder {
    const struct krc_finder_ops *ops;
    void *arg;
    int64_t next;        /* position of the next input */
    int64_t found;       /* the first valid batch so far; -1: none */
    int64_t none_before; /* no batch begins before this position */
    struct krc_finder_sum sums[KRC_FINDER_SUMS];
    struct krc_finder_candidate *candidates; /* ring buffer of candidates */
    size_t capacity;
    /* The sequence numbers of the ring's first candidate, and of the next candidate to be added. */
    uint64_t first, end;
    size_t open;          /* candidates whose checksum is still needed */
    uint64_t checksummed; /* bytes checksummed so far */
};

/* Starts a search at `position`. */
void krc_finder_begin(struct krc_finder *finder, int64_t position, const struct krc_finder_ops *ops,
                      void *arg);
void krc_finder_end(struct krc_finder *finder);

/* Searches the bytes from `next` on.  Unless `is_last`, the last KRC_BATCH_LOOK - 1 bytes are not
 * searched and must be passed again.  1: finder->found is the first valid batch; 0: none yet.
 * KRC_E_CORRUPT: too many candidates; or an error of `accept`. */
int krc_finder_bytes(struct krc_finder *finder, const uint8_t *bytes, size_t len, bool is_last,
                     krc_error *error) KRC_MUST_USE;

/* Like krc_finder_bytes, for a run of `len` zeros in which no batch begins. */
int krc_finder_zeros(struct krc_finder *finder, int64_t len, krc_error *error) KRC_MUST_USE;

#endif
