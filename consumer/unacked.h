/*
 * The batches of a partition that were handed out and are not acknowledged yet, in their order: a
 * ring, whose numbers go on without wrapping at its capacity.
 */
#ifndef KRC_CONSUMER_UNACKED_H
#define KRC_CONSUMER_UNACKED_H

#include "kafka/records/records.h"

struct krc_unacked_range {
    int64_t from, to;
    struct krc_account before; /* the account of [start, from) */
    int32_t epoch_before;      /* the leader epoch before `from` */
    int32_t epoch;
    bool is_done;                      /* it only waits for earlier ones */
    const struct krc_records *records; /* NULL: they are gone */
    uint64_t *number; /* where the batch keeps the number of its range; NULL: it is released */
};

/* With more ranges than this, those of released batches are merged. */
enum { KRC_UNACKED_KEPT = 32 };

struct krc_unacked {
    struct krc_unacked_range *ring;
    uint64_t capacity;   /* a power of two, or 0 */
    uint64_t first, end; /* [first, end) is in use */
};

/* NULL, or the law that does not hold. */
const char *krc_unacked_check(const struct krc_unacked *unacked);

/* Makes room for one more.  From KRC_UNACKED_KEPT on, neighbours whose batches are released are
 * merged, so that an application that never acknowledges needs no more memory. */
int krc_unacked_reserve(struct krc_unacked *unacked, krc_error *error) KRC_MUST_USE;

/* Adds a range; there has to be room. */
void krc_unacked_add(struct krc_unacked *unacked, const struct krc_unacked_range *range);

/* The batch of that number is released; it may be acknowledged already. */
void krc_unacked_release(struct krc_unacked *unacked, uint64_t number);

/* Where the first batch begins that was released, but is not done; INT64_MAX: there is none. */
int64_t krc_unacked_first_abandoned(const struct krc_unacked *unacked);

/* NULL: there is none. */
struct krc_unacked_range *krc_unacked_find(const struct krc_unacked *unacked, uint64_t number);
struct krc_unacked_range *krc_unacked_oldest(const struct krc_unacked *unacked);
struct krc_unacked_range *krc_unacked_second(const struct krc_unacked *unacked);
void krc_unacked_drop_oldest(struct krc_unacked *unacked);

void krc_unacked_clear(struct krc_unacked *unacked); /* numbers go on */
void krc_unacked_free(struct krc_unacked *unacked);

#endif
