/* Socket operations that the driver performs without libuv. */
#ifndef KRC_CONSUMER_DRIVER_SOCKET_H
#define KRC_CONSUMER_DRIVER_SOCKET_H

#include "consumer/driver/tls_link.h"

struct krc_lookup {
    char host[256];
    int32_t port;
    enum krc_address_family family;
    struct krc_address addresses[KRC_ADDRESSES_MAX]; /* the first addresses that the lookup found */
    size_t count;
    const char *why; /* the reason, if no address was found */
};

/* Resolves `host` and `port`; it blocks. */
void krc_socket_look_up(struct krc_lookup *lookup);

/* The most recent addresses that connected although they were not first in their host's list. */
enum { KRC_WINNERS_KEPT = 16 };
struct krc_winners {
    struct krc_address list[KRC_WINNERS_KEPT]; /* a ring buffer */
    size_t added;
};
void krc_winners_add(struct krc_winners *winners, const struct krc_address *address);

/*
 * Reorders a lookup's addresses, so that the address that most recently won a connection race comes
 * first.  If the lookup has no such address, the first address of the last winner's family comes
 * first instead.
 */
void krc_winners_first(const struct krc_winners *winners, struct krc_lookup *lookup);

/* Occupies descriptors 0 to 2 if they are closed.  libuv aborts rather than close one of these, and
 * the application's output must not go to a broker. */
void krc_socket_reserve_standard(void);

/* Saves wake-ups during a large response: makes the socket readable only when much of the rest has
 * arrived (SO_RCVLOWAT).  Call it before each wait; it returns when that wait must end.  `*mark`
 * remembers what was set, and is 0 at first. */
int64_t krc_socket_set_low_water(int fd, int *mark, const struct krc_conn *conn, bool has_tls);

/*
 * Sends bytes, and returns how many the socket accepts at once.  Unlike libuv, it raises no
 * SIGPIPE.  After an error it returns `len`, and reading reports the end of the connection.
 */
size_t krc_socket_send(int fd, const uint8_t *bytes, size_t len);

/* Returns how many sent bytes the peer has not acknowledged; 0 if the system does not tell. */
size_t krc_socket_unacknowledged(int fd);

/* Fails the connection after its socket has ended.  `why` NULL: the other side closed it. */
void krc_socket_ended(struct krc_conn *conn, const struct krc_tls_link *tls, const char *why);

#endif
