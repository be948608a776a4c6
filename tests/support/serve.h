/*
 * Serves the brokers of tests/support/world.h on local sockets, in a separate thread, for tests of
 * the public API and of whole programs.
 */
#ifndef KRC_TESTS_SERVE_H
#define KRC_TESTS_SERVE_H

#include "tests/support/broker.h"
#include "tests/support/tlspeer.h"

/* Call it when the world is open.  Each node listens on a port, which metadata returns. */
void serve_begin(void);
void serve_end(void);

/* "127.0.0.1:PORT" of node 1; valid until serve_end. */
const char *serve_address(void);

/* Between these two calls the test may read and change the world. */
void serve_lock(void);
void serve_unlock(void);

/* New connections use TLS with these settings, which must stay valid; NULL: no TLS. */
void serve_tls(const struct tlspeer_settings *settings);

/* How many requests of an API were received. */
int serve_requests(enum krc_api_name api);

/* Holds back the responses to an API; KRC_API_COUNT: sends all again. */
void serve_hold(enum krc_api_name api);

/* Drops the next requests of an API, or the next response, and closes the connection each time. */
void serve_lose(enum krc_api_name api, int times);
void serve_lose_answer(enum krc_api_name api);

/* Closes all connections. */
void serve_drop(void);

/* The same as if a broker had crashed: later requests are answered with a TCP reset.  Returns
 * when all connections are closed. */
void serve_reset(void);

#endif
