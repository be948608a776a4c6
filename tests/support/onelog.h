/*
 * One log in the temporary folder, opened, with a reader and a scanner.
 */
#ifndef KRC_TESTS_ONELOG_H
#define KRC_TESTS_ONELOG_H

#include "kafka/logdir/cursor.h"

struct onelog {
    struct krc_log_places places;
    struct krc_log *log;
    struct krc_reader *reader;
    struct krc_scanner *scanner;
    int64_t max_batch_bytes;
};

/* Opens a folder or file; an error fails the test. */
void onelog_open(struct onelog *one, const char *path);
void onelog_open_07(struct onelog *one, const char *path);
void onelog_close(struct onelog *one);

/* Reads all headers with the reader, and checks that the scanner returns the same.  Returns their
 * number (at most `most`); `*end` is the result that ended reading. */
size_t onelog_headers(struct onelog *one, struct krc_log_batch *batches, size_t most, int *end,
                      krc_error *error);

#endif
