/* The positions and settings of a replay's output. */
#ifndef KRC_STORE_TABLES_SINKS_H
#define KRC_STORE_TABLES_SINKS_H

#include "store/store.h"

/* How far a replay's output has got in one history of a partition: its newest file, and how many
 * bytes of this file are committed. */
struct krc_stored_sink {
    int32_t history;
    int64_t file_offset; /* first offset in the newest file, which is part of its name after
                                 rotation */
    int64_t length;      /* committed bytes of the newest file */
    /* The highest timestamp of all batches, or -1.  Timestamps that file rotation has found
     * implausible are ignored. */
    int64_t max_timestamp_ms;
};
/* Loads the sink's position in the newest history.  Returns 1 if it was found, otherwise 0. */
int krc_store_load_sink(struct krc_store *store, const char *topic, int32_t partition,
                        struct krc_stored_sink *sink, krc_error *error) KRC_MUST_USE;
int krc_store_put_sink(struct krc_store *store, const char *topic, int32_t partition,
                       const struct krc_stored_sink *sink, krc_error *error) KRC_MUST_USE;

/* What time-based file rotation remembers about out-of-order timestamps (output/rotation.h).
 * Create the table before loading or storing.  Loading returns 1 if a row was found, otherwise
 * 0. */
struct krc_late_batches {
    /* The newest timestamp in the last run of batches that were more than a rotation period behind,
     * or -1. */
    int64_t newest_ms;
    int64_t wrong_ms; /* the timestamp that was last found to be too new; 0: none */
    uint8_t doubt;    /* how many more batches must be in order before their time is accepted */
};
int krc_store_create_late_batches(struct krc_store *store, krc_error *error) KRC_MUST_USE;
int krc_store_load_late_batches(struct krc_store *store, const char *topic, int32_t partition,
                                struct krc_late_batches *late, krc_error *error) KRC_MUST_USE;
int krc_store_put_late_batches(struct krc_store *store, const char *topic, int32_t partition,
                               const struct krc_late_batches *late, krc_error *error) KRC_MUST_USE;

/* These functions get and set a setting of a replay's output.  The getter returns 1 if the setting
 * exists, otherwise 0.  The value is valid until the next call. */
int krc_store_get_setting(struct krc_store *store, const char *name, const char **value,
                          krc_error *error) KRC_MUST_USE;
int krc_store_set_setting(struct krc_store *store, const char *name, const char *value,
                          krc_error *error) KRC_MUST_USE;

#endif
