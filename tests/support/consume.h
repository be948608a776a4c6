/*
 * Reads log folders through the public API, and returns what happened as text, so that a test can
 * compare it with one line.
 */
#ifndef KRC_TESTS_CONSUME_H
#define KRC_TESTS_CONSUME_H

#include <krc.h>

/* Opens a folder; an error fails the test.  Properties follow: name, value, ..., NULL. */
krc *consume_open(const char *path, ...) __attribute__((sentinel));

/* Assigns a partition; an error fails the test. */
void consume_assign(krc *handle, const char *topic, int32_t partition, int64_t start,
                    int64_t until);

/* Reads to the end or the first error, and acknowledges each batch.  Returns the delivered offsets,
 * "0-4 7", followed by "!KRC_E_..." after an error.  Valid until the next call. */
const char *consume_all(krc *handle);

/* The events except CAUGHT_UP: "lost 5 15; note 7 7", and their messages. */
struct consume_events {
    char text[1024];
    char messages[8192]; /* one per line */
};
void consume_events(krc *handle, struct consume_events *events);

/* The account of the partition: "5-20: delivered 3, lost 10, ...", without zeros.  Fails the
 * test if it does not add up. */
const char *consume_account(krc *handle, const char *topic, int32_t partition);

/* The same for a given account. */
const char *account_text(const struct krc_account *account);

struct krc_position consume_position(krc *handle, const char *topic, int32_t partition);

/* Fails the test if `message` does not contain `piece`. */
void check_says(const char *message, const char *piece);

/* Polls, but passes over KRC_E_LOST, for the tests that read the events of losses later. */
int consume_poll(krc *handle, int timeout_ms, krc_batch **batch);

#endif
