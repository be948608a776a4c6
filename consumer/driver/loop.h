/* Does a cluster's I/O with libuv: sockets, name look-ups, timers, and work in other threads. */
#ifndef KRC_CONSUMER_DRIVER_LOOP_H
#define KRC_CONSUMER_DRIVER_LOOP_H

#include "kafka/cluster/cluster.h"

struct uv_loop_s;
struct krc_loop;

extern const struct krc_io_ops krc_loop_io;

/*
 * Opens a loop.  If `uv` is NULL, the loop is krc's own.  Otherwise it is the application's, and
 * `iterate` is called after each of its iterations and returns whether there is more to do at once.
 * The cluster's io_arg is the loop.
 */
int krc_loop_open(struct krc_loop **loop, struct uv_loop_s *uv, struct krc_cluster *cluster,
                  bool (*iterate)(void *arg), void *arg, krc_error *error) KRC_MUST_USE;

/* Call it after krc_cluster_close.  The application's loop has to run until `closed` is called. */
void krc_loop_close(struct krc_loop *loop, void (*closed)(void *arg), void *arg);

/*
 * Runs krc's own loop once: sends and receives, and waits until something arrives or the deadline
 * has passed (INT64_MAX: none).  With `for_records`, it does not wait if records are ready.
 */
void krc_loop_iterate(struct krc_loop *loop, int64_t deadline_ms, bool for_records);

static inline void krc_loop_run(struct krc_loop *loop, int64_t deadline_ms)
{
    krc_loop_iterate(loop, deadline_ms, true);
}

/* Runs the loop once, and waits even if records are ready. */
static inline void krc_loop_wait(struct krc_loop *loop, int64_t deadline_ms)
{
    krc_loop_iterate(loop, deadline_ms, false);
}

/* Returns the descriptor that krc's own loop would wait for, and its timeout (-1: no limit). */
int krc_loop_descriptor(struct krc_loop *loop, int *timeout_ms);

/*
 * Returns whether the loop must run although records are ready.  A reader may take a long time to
 * process one response, and heartbeats cannot wait that long.
 */
bool krc_loop_is_overdue(const struct krc_loop *loop);

/* A monotonic clock. */
int64_t krc_loop_now_ms(void);

/* Reads the same clock several times faster, but may lag by a few milliseconds. */
int64_t krc_loop_coarse_ms(void);

/* Ends a wait.  May be called from any thread, and from a signal handler. */
void krc_loop_wake(struct krc_loop *loop);

/*
 * Sets the TLS context and the login for all connections; each may be NULL, and must live until the
 * loop is closed.  Also sets SO_SNDBUF and SO_RCVBUF (-1: the system's default).
 */
struct krc_tls_context;
struct krc_login;
void krc_loop_configure(struct krc_loop *loop, struct krc_tls_context *tls, struct krc_login *login,
                        int64_t send_bytes, int64_t receive_bytes);

#endif
