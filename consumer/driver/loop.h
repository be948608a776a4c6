/*
 * Carries bytes and time between a cluster and libuv: sockets, name look-ups, timers, and work in
 * other threads.
 */
#ifndef KRC_CONSUMER_DRIVER_LOOP_H
#define KRC_CONSUMER_DRIVER_LOOP_H

#include "kafka/cluster/cluster.h"

struct uv_loop_s;
struct krc_loop;

extern const struct krc_io_ops krc_loop_io;

/* With `uv` NULL the loop is krc's own; else it is the application's, and `iterate` is called after
 * each of its iterations and returns whether there is more to do at once.  The cluster's io_arg is
 * the loop. */
int krc_loop_open(struct krc_loop **loop, struct uv_loop_s *uv, struct krc_cluster *cluster,
                  bool (*iterate)(void *arg), void *arg, krc_error *error) KRC_MUST_USE;

/* Call it after krc_cluster_close.  The application's loop has to run until `closed` is called. */
void krc_loop_close(struct krc_loop *loop, void (*closed)(void *arg), void *arg);

/* krc's own loop: sends and receives, and waits until something arrives or the deadline has passed
 * (INT64_MAX: none).  `for_records`: does not wait if some are ready. */
void krc_loop_iterate(struct krc_loop *loop, int64_t deadline_ms, bool for_records);

static inline void krc_loop_run(struct krc_loop *loop, int64_t deadline_ms)
{
    krc_loop_iterate(loop, deadline_ms, true);
}

/* Waits for anything but records. */
static inline void krc_loop_wait(struct krc_loop *loop, int64_t deadline_ms)
{
    krc_loop_iterate(loop, deadline_ms, false);
}

/* krc's own loop: what krc_loop_wait would wait for, and how long (-1: no limit). */
int krc_loop_descriptor(struct krc_loop *loop, int *timeout_ms);

/* Whether to run the loop although records are ready.  A reader may need long for the batches of
 * one response; heartbeats cannot wait for that. */
bool krc_loop_is_overdue(const struct krc_loop *loop);

/* A monotonic clock. */
int64_t krc_loop_now_ms(void);

/* Ends a wait.  May be called from any thread, and from a signal handler. */
void krc_loop_wake(struct krc_loop *loop);

/* Runs `work` in another thread, then `done` in the loop's thread. */
int krc_loop_work(struct krc_loop *loop, void (*work)(void *arg), void (*done)(void *arg),
                  void *arg, krc_error *error) KRC_MUST_USE;

/* TLS for all connections (NULL: none), and what gets their credentials (NULL: none), both of
 * which have to live until the loop is closed; SO_SNDBUF and SO_RCVBUF (-1: the system's choice).
 * */
struct krc_tls_context;
struct krc_login;
void krc_loop_configure(struct krc_loop *loop, struct krc_tls_context *tls, struct krc_login *login,
                        int64_t send_bytes, int64_t receive_bytes);

#endif
