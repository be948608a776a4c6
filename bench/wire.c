/*
 * Carries packets between two TUN devices, as a long, slow or lossy link would.  Unlike a proxy, it
 * leaves windows, buffers and retransmissions to the kernel's TCP.  wire.py starts it.
 *
 *   wire FD FD ROUND_TRIP_MS BITS_PER_S LOSS NAT_IDLE_S         0 turns each of these off
 */
#include <linux/virtio_net.h>
#include <netinet/ip.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* With this header, the kernel may pass many segments as one packet. */
enum { HEADER = sizeof(struct virtio_net_hdr), PACKET_MAX = HEADER + IP_MAXPACKET };

static const double QUEUE_S = 0.1; /* how much waits for a slow link before packets are dropped */

struct packet {
    struct packet *next;
    double due;
    size_t len;
    uint8_t bytes[];
};

struct direction {
    int from, to;
    struct packet *first, *last;
    double busy_until;
};

struct wire {
    double delay_s, bits_per_s, loss, nat_idle_s;
    double last_seen[UINT16_MAX + 1]; /* of each connection, by the XOR of its ports */
    struct direction directions[2];
};

static _Noreturn void die(const char *what)
{
    perror(what);
    exit(1);
}

static double seconds(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* A NAT forgets a connection that was idle for too long, and tells neither end. */
static bool passes_nat(struct wire *wire, const uint8_t *bytes, double now)
{
    struct iphdr ip;
    struct tcphdr tcp;
    memcpy(&ip, bytes + HEADER, sizeof ip);
    if (ip.version != 4 || ip.protocol != IPPROTO_TCP)
        return false;
    memcpy(&tcp, bytes + HEADER + (size_t)ip.ihl * 4, sizeof tcp);
    double *last_seen = &wire->last_seen[tcp.source ^ tcp.dest];
    if (!tcp.syn && wire->nat_idle_s > 0 && now - *last_seen > wire->nat_idle_s)
        return false;
    *last_seen = now;
    return true;
}

static void enqueue(struct direction *way, const uint8_t *bytes, size_t len, double due)
{
    struct packet *packet = malloc(sizeof *packet + len);
    if (packet == NULL)
        die("wire: malloc");
    *packet = (struct packet){.due = due, .len = len};
    memcpy(packet->bytes, bytes, len);
    *(way->first == NULL ? &way->first : &way->last->next) = packet;
    way->last = packet;
}

static void receive(struct wire *wire, struct direction *way)
{
    static uint8_t bytes[PACKET_MAX];
    for (ssize_t len; (len = read(way->from, bytes, sizeof bytes)) > 0;) {
        double now = seconds();
        if (drand48() < wire->loss || way->busy_until > now + QUEUE_S ||
            !passes_nat(wire, bytes, now))
            continue;
        if (way->busy_until < now)
            way->busy_until = now;
        if (wire->bits_per_s > 0)
            way->busy_until += (double)(len - HEADER) * 8 / wire->bits_per_s;
        enqueue(way, bytes, (size_t)len, way->busy_until + wire->delay_s);
    }
}

/* Returns the seconds until the next packet is due, at most `wait_s`. */
static double deliver(struct direction *way, double wait_s)
{
    for (struct packet *packet; (packet = way->first) != NULL; free(packet)) {
        double left_s = packet->due - seconds();
        if (left_s > 0)
            return left_s < wait_s ? left_s : wait_s;
        if (write(way->to, packet->bytes, packet->len) < 0)
            die("wire: write");
        way->first = packet->next;
    }
    return wait_s;
}

int main(int argc, char **argv)
{
    static struct wire wire;
    struct pollfd ends[2];
    if (argc != 7) {
        fputs("usage: wire FD FD ROUND_TRIP_MS BITS_PER_S LOSS NAT_IDLE_S\n", stderr);
        return 2;
    }
    for (int i = 0; i < 2; i++) {
        ends[i] = (struct pollfd){.fd = (int)strtol(argv[1 + i], NULL, 10), .events = POLLIN};
        wire.directions[i].from = wire.directions[1 - i].to = ends[i].fd;
    }
    wire.delay_s = strtod(argv[3], NULL) / 2000;
    wire.bits_per_s = strtod(argv[4], NULL);
    wire.loss = strtod(argv[5], NULL);
    wire.nat_idle_s = strtod(argv[6], NULL);
    srand48(getpid());
    for (;;) {
        double wait_s = deliver(&wire.directions[1], deliver(&wire.directions[0], 0.5));
        if (ppoll(ends, 2, &(struct timespec){.tv_nsec = (long)(wait_s * 1e9)}, NULL) < 0)
            die("wire: ppoll");
        for (int i = 0; i < 2; i++)
            if (ends[i].revents != 0)
                receive(&wire, &wire.directions[i]);
    }
}
