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
    uv_prepare_t prepare; /* runs before the application's loop waits */
    uv_check_t check;     /* runs after the application's loop has waited */
    uv_idle_t idle;       /* while this handle is active, the loop does not wait */
    struct krc_cluster *cluster;
    bool (*iterate)(void *arg);
    void *arg;
    int send_bytes, receive_bytes; /* socket buffer sizes, or -1 for the system's default */
    struct krc_tls_context *tls;   /* NULL if TLS is not used */
    struct krc_login *login;       /* gets tokens or Kerberos tickets; NULL if not needed */
    uint8_t *cipher;               /* a receive buffer for encrypted bytes, shared by all sockets */
    int links, logins;             /* the numbers of open sockets and of running logins */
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

/* These functions implement struct krc_io_ops. */
void krc_tcp_resolve(void *io, struct krc_conn *conn);
void krc_tcp_connect(void *io, struct krc_conn *conn, const struct krc_address *address);
void krc_tcp_send(void *io, struct krc_conn *conn, const uint8_t *bytes, size_t len);
void krc_tcp_close(void *io, struct krc_conn *conn);

/* Prepares the sockets for a wait of the event loop.  Returns when the wait must end. */
int64_t krc_tcp_prepare_wait(struct krc_conn *conn);

#endif
