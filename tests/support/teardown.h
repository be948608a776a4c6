/*
 * Closes a consumer while something is in progress.  It has its own event loop or uses the
 * application's, and connects to brokers on local sockets (tests/support/serve.h).
 */
#ifndef KRC_TESTS_TEARDOWN_H
#define KRC_TESTS_TEARDOWN_H

#include <uv.h>

#include "consumer/private.h"
#include "tests/support/coordinator.h"
#include "tests/support/serve.h"

enum { TEARDOWN_MS = 10000 /* the limit for each test */, TEARDOWN_BATCHES = 64 };

extern struct teardown {
    struct world_topic *topic; /* "t": two partitions, with five records in the first */
    krc_config *config;        /* group.id is not set */
    krc *handle;               /* NULL: closed already */
    bool is_embedded;
    uv_loop_t loop;                       /* the application's, of an embedded consumer */
    krc_batch *batches[TEARDOWN_BATCHES]; /* received and not released */
    int batch_count;
    krc_error error;
} teardown;

void teardown_begin(bool is_embedded);

/* Closes the handle.  A lost coordinator request would raise a note, which is prevented here.  The
 * application's loop must end without open handles. */
void teardown_end(void);

void teardown_time_out_soon(void); /* sets default.api.timeout.ms; longer under an emulator */
void teardown_set(const char *name, const char *value);

/* `callbacks`: for an embedded consumer. */
int teardown_try_to_open(const struct krc_callbacks *callbacks) KRC_MUST_USE;

/* An error fails the test.  Batches that arrive are kept. */
void teardown_open(void);
void teardown_assign(int64_t start, int64_t until); /* opens, and assigns t-0 */
void teardown_join(bool is_classic);                /* opens, and joins group g */

/* One iteration of the consumer's event loop. */
void teardown_turn(void);

/* Runs until the first batch has arrived. */
void teardown_read(void);

/* Runs until a broker has received this many requests of an API. */
void teardown_until(enum krc_api_name api, int requests);

/* A test whose body starts something; then the consumer is closed. */
#define CLOSED_DURING(name)                                 \
    static void begin_##name(void);                         \
    START_TEST(name)                                        \
    {                                                       \
        for (int embedded = 0; embedded <= 1; embedded++) { \
            teardown_begin(embedded);                       \
            begin_##name();                                 \
            teardown_end();                                 \
        }                                                   \
    }                                                       \
    END_TEST                                                \
    static void begin_##name(void)

#endif
