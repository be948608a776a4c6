/*
 * The sockets of a loop.  Only loop.c uses them.
 */
#ifndef KRC_CONSUMER_DRIVER_TCP_H
#define KRC_CONSUMER_DRIVER_TCP_H

#include <stdlib.h>
#include <uv.h>

#include "consumer/driver/socket.h"
#include "kafka/cluster/cluster.h"

struct krc_loop {
    uv_loop_t own;
    uv_loop_t *uv; /* krc's own, or the application's */
    uv_timer_t timer;
    uv_async_t async;
    uv_prepare_t prepare; /* the application's loop: runs before it waits, */
    uv_check_t check;     /* and after */
    uv_idle_t idle;       /* active: the loop does not wait */
    struct krc_cluster *cluster;
    bool (*iterate)(void *arg);
    void *arg;
    int send_bytes, receive_bytes; /* -1: the system's choice */
    struct krc_tls_context *tls;   /* NULL: none */
    struct krc_login *login;       /* NULL: none */
    uint8_t *cipher;               /* a receive buffer for encrypted bytes, shared by all sockets */
    int links, logins;             /* not finished yet */
    int handles;                   /* libuv handles of the loop that are open */
    struct krc_winners winners;
    bool closing;
    void (*closed)(void *arg);
    void *closed_arg;
    uint8_t head[4096]; /* receives the start of a response, so that a small one takes one read */
};

static inline int64_t krc_uv_now_ms(void)
{
    return (int64_t)(uv_hrtime() / 1000000);
}

/* Frees a closing krc_loop inside an application's loop, once libuv has closed its last handle. */
static inline void end_if_over(struct krc_loop *loop)
{
    if (!loop->closing || loop->uv == &loop->own || loop->handles > 0 || loop->links > 0 ||
        loop->logins > 0)
        return;
    loop->closed(loop->closed_arg);
    free(loop->cipher);
    free(loop);
}

/* For struct krc_io_ops. */
void krc_tcp_resolve(void *io, struct krc_conn *conn);
void krc_tcp_connect(void *io, struct krc_conn *conn, const struct krc_address *address);
void krc_tcp_send(void *io, struct krc_conn *conn, const uint8_t *bytes, size_t len);
void krc_tcp_close(void *io, struct krc_conn *conn);

/* Call it before each wait; it returns when that wait must end. */
int64_t krc_tcp_prepare_wait(struct krc_conn *conn);

#endif
