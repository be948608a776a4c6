/*
 * A proxy on loopback that makes a server seem far away:
 *
 *     delay MILLISECONDS PORT SERVER_PORT
 *
 * Bytes take half of that round trip in each direction, and connecting takes a whole one.  Unlike a
 * real path, it has no slow start, window, loss or limit of bandwidth.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

enum { PIECE_BYTES = 256 << 10, SECOND = 1000000000 };

struct piece {
    struct piece *next;
    int64_t due;
    size_t len, sent; /* a length of 0 is the end of the stream */
    char bytes[PIECE_BYTES];
};

/* One direction of a connection. */
struct lane {
    int from, to;
    bool has_ended;
    struct piece *first, *last;
};

static int64_t one_way, connected_at; /* in nanoseconds */
static struct piece *spare;

static void die(const char *what)
{
    perror(what);
    exit(1);
}

static int64_t now(void)
{
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (int64_t)time.tv_sec * SECOND + time.tv_nsec;
}

static void receive(struct lane *lane)
{
    struct piece *piece = spare != NULL ? spare : calloc(1, sizeof *piece);
    if (piece == NULL)
        die("calloc");
    spare = piece->next;
    ssize_t len = recv(lane->from, piece->bytes, PIECE_BYTES, 0);
    int64_t at = now();
    piece->next = NULL;
    piece->due = (at > connected_at ? at : connected_at) + one_way;
    piece->len = len > 0 ? (size_t)len : 0;
    piece->sent = 0;
    lane->has_ended = len <= 0;
    *(lane->first == NULL ? &lane->first : &lane->last->next) = piece;
    lane->last = piece;
}

/* Sends what is due, until the socket is full. */
static void pass_on(struct lane *lane)
{
    for (struct piece *piece; (piece = lane->first) != NULL && piece->due <= now();) {
        ssize_t len = send(lane->to, piece->bytes + piece->sent, piece->len - piece->sent,
                           MSG_DONTWAIT | MSG_NOSIGNAL);
        if (piece->len == 0 || (len < 0 && errno != EAGAIN))
            exit(0);
        piece->sent += len > 0 ? (size_t)len : 0;
        if (piece->sent < piece->len)
            return;
        lane->first = piece->next;
        piece->next = spare;
        spare = piece;
    }
}

static void relay(int client, int server)
{
    struct lane lanes[] = {{.from = client, .to = server}, {.from = server, .to = client}};
    connected_at = now() + 2 * one_way;
    for (;;) {
        struct pollfd polled[4];
        int64_t wait = SECOND - 1;
        for (int i = 0; i < 2; i++) {
            int64_t left = lanes[i].first != NULL ? lanes[i].first->due - now() : wait;
            polled[i] = (struct pollfd){lanes[i].has_ended ? -1 : lanes[i].from, POLLIN, 0};
            polled[2 + i] = (struct pollfd){left > 0 ? -1 : lanes[i].to, POLLOUT, 0};
            wait = left > 0 && left < wait ? left : wait;
        }
        if (ppoll(polled, 4, &(struct timespec){.tv_nsec = (long)wait}, NULL) < 0)
            die("ppoll");
        for (int i = 0; i < 2; i++) {
            if (polled[i].revents != 0)
                receive(&lanes[i]);
            pass_on(&lanes[i]);
        }
    }
}

static struct sockaddr_in address_of(const char *port)
{
    return (struct sockaddr_in){.sin_family = AF_INET,
                                .sin_port = htons((uint16_t)strtol(port, NULL, 10)),
                                .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static void serve(int client, const char *port)
{
    struct sockaddr_in address = address_of(port);
    int server = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (connect(server, (struct sockaddr *)&address, sizeof address) != 0)
        die("connect");
    setsockopt(client, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    setsockopt(server, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    relay(client, server);
}

int main(int argc, char **argv)
{
    if (argc != 4) {
        fprintf(stderr, "usage: delay MILLISECONDS PORT SERVER_PORT\n");
        return 2;
    }
    struct sockaddr_in address = address_of(argv[2]);
    int listening = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    one_way = (int64_t)(strtod(argv[1], NULL) * SECOND / 2000);
    setsockopt(listening, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (bind(listening, (struct sockaddr *)&address, sizeof address) != 0 ||
        listen(listening, SOMAXCONN) != 0)
        die("listen");
    signal(SIGCHLD, SIG_IGN);
    for (int client; (client = accept(listening, NULL, NULL)) >= 0; close(client))
        if (fork() == 0) {
            close(listening);
            serve(client, argv[3]);
        }
    die("accept");
}
