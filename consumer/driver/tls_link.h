/*
 * TLS between a socket and a connection to a broker.
 */
#ifndef KRC_CONSUMER_DRIVER_TLS_LINK_H
#define KRC_CONSUMER_DRIVER_TLS_LINK_H

#include "kafka/cluster/cluster.h"
#include "kafka/security/tls.h"

struct krc_tls_link {
    struct krc_tls *tls; /* NULL for a plaintext connection */
    bool has_received;   /* the broker has sent some bytes */
    bool is_connected;   /* the handshake is over */
    /* Points to the socket's connection pointer, which is NULL once the connection is closed. */
    struct krc_conn **conn;
    void (*send)(void *arg, const uint8_t *bytes, size_t len); /* writes bytes to the socket */
    void *arg;
};

/* Begins the handshake, which ends with krc_conn_connected. */
void krc_tls_link_begin(struct krc_tls_link *link, struct krc_tls_context *context);

/* Decrypts bytes from the socket, and passes them to the connection. */
void krc_tls_link_received(struct krc_tls_link *link, const uint8_t *bytes, size_t len);

/* Encrypts and sends; false: out of memory. */
bool krc_tls_link_send(struct krc_tls_link *link, const uint8_t *bytes, size_t len);

#endif
