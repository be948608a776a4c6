/*
 * TLS between a socket and a connection: the handshake, then bytes in both directions.
 */
#include "consumer/driver/tls_link.h"

#include "base/prefetch.h"

enum { TLS_RECORD_MAX = 16 << 10 };

/* Sends what OpenSSL has written. */
static void flush(struct krc_tls_link *link)
{
    struct krc_buffer *out = krc_tls_out(link->tls);
    if (out->len > 0)
        link->send(link->arg, out->data, out->len);
    out->len = 0;
}

/* Continues the handshake.  Returns 1 if it is finished, or 0 if more bytes are needed. */
static int make(struct krc_tls_link *link, krc_error *error)
{
    int rc = krc_tls_handshake(link->tls, error);
    flush(link);
    link->is_connected = rc == 1;
    if (rc == 1) {
        KRC_TRACE_CONN(*link->conn, event, KRC_TRACE_SECURITY, "the TLS handshake is complete");
        krc_conn_connected(*link->conn);
    }
    return rc;
}

/* Passes decrypted bytes to the connection.  Returns 1, or 0 if more input is needed. */
static int take(struct krc_tls_link *link, krc_error *error)
{
    uint8_t *bytes;
    size_t len;
    krc_conn_space(*link->conn, &bytes, &len);
    /* A large response is not in the cache, and OpenSSL copies to it only after it has decrypted. */
    krc_prefetch_lines(bytes, len < TLS_RECORD_MAX ? len : TLS_RECORD_MAX);
    int n = krc_tls_read(link->tls, bytes, len, error);
    flush(link);
    if (n > 0)
        krc_conn_received(*link->conn, (size_t)n);
    return n < 0 ? n : n > 0;
}

/*
 * Fails the connection.  A repeated lack of memory is fatal: if OpenSSL had no memory to initialise
 * a part of itself, every later handshake fails, too.
 */
static void fail(struct krc_tls_link *link, int rc, const krc_error *error)
{
    enum { TRIES = 2 };
    if (rc == KRC_E_REFUSED || (rc == KRC_E_NOMEM && (*link->conn)->failures >= TRIES))
        krc_conn_auth_failed(*link->conn, rc, "%s", error->message);
    else
        krc_conn_failed(*link->conn, rc == KRC_E_CORRUPT, "%s", error->message);
}

static void take_all(struct krc_tls_link *link)
{
    krc_error error;
    int rc = 1;
    while (rc == 1 && *link->conn != NULL)
        rc = link->is_connected ? take(link, &error) : make(link, &error);
    if (rc < 0 && *link->conn != NULL)
        fail(link, rc, &error);
}

void krc_tls_link_begin(struct krc_tls_link *link, struct krc_tls_context *context)
{
    struct krc_conn *conn = *link->conn;
    krc_error error;
    KRC_TRACE_CONN(conn, event, KRC_TRACE_SECURITY, "starting the TLS handshake");
    int rc = krc_tls_new(&link->tls, context, conn->host, conn->port, &error);
    if (rc < 0)
        fail(link, rc, &error);
    else
        take_all(link);
}

void krc_tls_link_received(struct krc_tls_link *link, const uint8_t *bytes, size_t len)
{
    link->has_received = true;
    krc_tls_received(link->tls, bytes, len);
    take_all(link);
}

bool krc_tls_link_send(struct krc_tls_link *link, const uint8_t *bytes, size_t len)
{
    if (krc_tls_write(link->tls, bytes, len, NULL) < 0)
        return false;
    flush(link);
    return true;
}
