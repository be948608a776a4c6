/*
 * The expected files of tests/data/fixtures: the records that Kafka's own consumer delivered.
 */
#ifndef KRC_TESTS_EXPECTED_H
#define KRC_TESTS_EXPECTED_H

#include "base/buffer.h"

struct expected {
    void *file;
    char *line;
    /* the current line */
    bool is_record;                          /* false: a summary line, with `end` and `position` */
    int32_t partition;                       /* 0 if the line has none */
    int64_t offset, timestamp, leader_epoch; /* leader_epoch: -1 if the line has none */
    int64_t log_start, end, position;
    int timestamp_type; /* enum krc_timestamp_type */
    int32_t header_count;
    struct krc_bytes key, value;
    struct krc_header headers[16];
    struct krc_buffer bytes; /* the data of the views above */
};

/* `path` is below tests/data/fixtures/expected. */
void expected_open(struct expected *expected, const char *path);
bool expected_next(struct expected *expected); /* false at the end of the file */
void expected_close(struct expected *expected);

/* Fails the test if the record differs from the line. */
void expected_check(const struct expected *expected, const struct krc_record *record,
                    int timestamp_type);

/* Reads a whole file of tests/data/fixtures. */
struct krc_buffer fixture_read(const char *path);

#endif
