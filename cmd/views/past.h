/*
 * What krc report adds to a snapshot: transactions, accounts, resets and throughput.  It has a
 * fixed size: lists keep their most important entries, and totals count all.
 */
#ifndef KRC_CMD_VIEWS_PAST_H
#define KRC_CMD_VIEWS_PAST_H

#include "cmd/views/snapshot.h"

enum { PAST_ENTRIES = 100, PAST_LANES = 24, PAST_BINS = 160, PAST_SAMPLES = 512 };
enum { FATE_DELIVERED, FATE_ABORTED, FATE_CONTROL, FATE_ABSENT, FATE_LOST, FATE_SKIPPED, FATES };

struct past_entry {
    double rank;            /* the entries with the highest rank are kept */
    struct view_text owner; /* a group, or a transactional id */
    struct view_text partition;
    union {
        struct krc_transaction transaction;
        struct {
            int64_t from, to;
            double fates[FATES];
        };
        struct {
            struct krc_past_reset reset;
            struct view_text reason;
        };
    };
};

struct past_list {
    struct past_entry entries[PAST_ENTRIES];
    size_t count, total;
};

/* One row of the timeline of ended transactions.  Index 0 counts committed transactions, and index
 * 1 aborted transactions. */
struct past_lane {
    struct view_text name;
    int64_t bins[PAST_BINS][2]; /* a time is in bin (ms >> shift) % PAST_BINS */
    int64_t total[2];
};

struct past {
    /* Which kinds of data were read for the report. */
    bool has_store, has_folders, has_transactions;
    bool lacks_open; /* the open transactions of some partitions could not be listed */

    bool has_times;
    /* The start and the end of the timeline. */
    int64_t first_ms, last_ms;
    int shift;
    /* The rows of the timeline.  The extra last row sums up everything that did not get its own
     * row. */
    struct past_lane lanes[PAST_LANES + 1];
    size_t lane_count;

    struct past_list open, accounts, resets;
    double fates[FATES];
    struct krc_throughput samples[PAST_SAMPLES]; /* each lasts at least 1 ms */
    size_t sample_count;
};

/* Extends the time line.  False: the time is not known, or after the year 9999. */
bool past_add_time(struct past *past, int64_t time_ms);

/*
 * Adds an ended transaction.  The transactions of a lane must be added one after another.  `id`:
 * NULL if it is not known.
 */
void past_add_ended(struct past *past, const char *lane, const struct krc_transaction *transaction);
void past_add_open(struct past *past, struct view_text partition, const char *id,
                   const struct krc_transaction *transaction);

void past_add_account(struct past *past, struct krc_survey_key key, const struct krc_account *a);
void past_add_reset(struct past *past, struct krc_survey_key key,
                    const struct krc_past_reset *reset, const char *reason);
void past_add_sample(struct past *past, const struct krc_throughput *sample);

#endif
