/*
 * A cluster whose brokers send any bytes.  client.h has the rules.
 *
 * The first byte chooses how to read, and whether to join a group.  Then each byte is an event; its
 * lower three bits are the type, the others the connection:
 *
 *   0, 1, 2  a response to the oldest request: an int16 length, and the body
 *   3        a valid response of a broker that has topic "t" with two empty partitions
 *   4        2^n milliseconds pass
 *   5        a connection fails
 *   6        bytes without a request: an int8 length, and the bytes
 *   7        the application seeks, pauses, commits, or leaves the group
 */
#include "tests/fuzz/client.h"

enum { MOST_EVENTS = 64 }; /* fuzz_session.c gets further with fewer */

static void answer_well(struct client *c, struct link *link)
{
    static struct krc_buffer body;
    body.len = 0;
    must(client_write(&body, link->requests, client_response(c, link->requests->api)));
    client_answer(c, link, (struct krc_bytes){body.data, body.len});
}

/* False: there is no connection for the event. */
static bool happen(struct client *c, struct krc_cursor *in)
{
    unsigned byte = (unsigned)fuzz_number(in, 1), type = byte % 8, which = byte / 8;
    struct krc_bytes bytes = fuzz_take(in, fuzz_number(in, type < 3 ? 2 : type == 6));
    struct link *link = client_link(c, which, type <= 3);
    if (type == 4)
        c->cluster.link.now_ms += INT64_C(1) << which % 24;
    else if (type == 7)
        client_act(c, which);
    else if (link == NULL)
        return false;
    else if (type == 3)
        answer_well(c, link);
    else if (type == 5)
        krc_conn_failed(link->conn, which % 2 == 0, "it broke");
    else if (type == 6)
        client_deliver(link, bytes.data, bytes.len);
    else
        client_answer(c, link, bytes);
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct krc_cursor in = krc_cursor(data, size);
    struct client c;
    client_open(&c, (unsigned)fuzz_number(&in, 1), NULL);
    client_turn(&c);
    for (int i = 0; i < MOST_EVENTS && krc_left(&in) > 0; i++)
        if (happen(&c, &in))
            client_turn(&c);
    client_close(&c);
    return 0;
}
