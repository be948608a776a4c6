/*
 * Serves metrics over HTTP.
 *
 * One request for each connection, and no call that blocks.  If all places are taken, a new client
 * replaces the oldest one.  So silent and slow clients cannot keep others out, and need no timer.
 */
#include "cmd/metrics/server.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cmd/common/report.h"
#include "cmd/common/verdict.h"
#include "cmd/metrics/http.h"

enum { CLIENTS = 8, BACKOFF_MS = 100 };

struct client {
    uint64_t number; /* in the order of arrival; 0: the place is free */
    int fd;
    char *response; /* NULL: the request is not whole yet */
    size_t received, sent, response_len;
    char request[METRICS_REQUEST_MAX + 1];
};

struct metrics_server {
    int listener;
    uint64_t accepted;
    struct client clients[CLIENTS];
};

static bool set_flags(int fd)
{
    return fcntl(fd, F_SETFD, FD_CLOEXEC) == 0 && fcntl(fd, F_SETFL, O_NONBLOCK) == 0;
}

/* ---- Clients --------------------------------------------------------------------------------- */

static void drop(struct client *c)
{
    if (c->number != 0)
        close(c->fd);
    free(c->response);
    memset(c, 0, sizeof *c);
}

/* These two return whether the connection stays open. */
static bool receive(struct client *c, const krc_stats *stats)
{
    ssize_t n = recv(c->fd, c->request + c->received, METRICS_REQUEST_MAX - c->received, 0);
    if (n <= 0)
        return n < 0 && errno == EAGAIN;
    c->received += (size_t)n;
    if (!metrics_request_is_whole(c->request, c->received))
        return true;
    c->response = metrics_response(stats, c->request);
    c->response_len = c->response == NULL ? 0 : strlen(c->response);
    return c->response != NULL;
}

static bool transmit(struct client *c)
{
    ssize_t n = send(c->fd, c->response + c->sent, c->response_len - c->sent, MSG_NOSIGNAL);
    if (n < 0)
        return errno == EAGAIN;
    c->sent += (size_t)n;
    return c->sent < c->response_len;
}

static void admit(struct metrics_server *server)
{
    struct client *oldest = &server->clients[0];
    int fd = accept(server->listener, NULL, NULL);
    if (fd < 0) {
        poll(NULL, 0, BACKOFF_MS); /* without a free descriptor, the listener stays readable */
        return;
    }
    for (int i = 1; i < CLIENTS; i++)
        if (server->clients[i].number < oldest->number)
            oldest = &server->clients[i];
    drop(oldest);
    oldest->fd = fd;
    oldest->number = ++server->accepted;
    if (!set_flags(fd))
        drop(oldest);
}

void metrics_serve(struct metrics_server *server, const krc_stats *stats, int stop)
{
    enum { LISTENER = CLIENTS, STOP, ALL };
    struct pollfd fds[ALL] = {
        [LISTENER] = {server->listener, POLLIN, 0}, [STOP] = {stop, POLLIN, 0}};
    struct client *c = server->clients;
    while (fds[STOP].revents == 0) {
        for (int i = 0; i < CLIENTS; i++)
            fds[i] = (struct pollfd){.fd = c[i].number == 0 ? -1 : c[i].fd,
                                     .events = c[i].response == NULL ? POLLIN : POLLOUT};
        if (poll(fds, ALL, -1) < 0)
            poll(&fds[STOP], 1, BACKOFF_MS);
        for (int i = 0; i < CLIENTS; i++)
            if (fds[i].revents != 0 &&
                !(c[i].response == NULL ? receive(&c[i], stats) : transmit(&c[i])))
                drop(&c[i]);
        if (fds[LISTENER].revents != 0)
            admit(server);
    }
}

/* ---- The listener ---------------------------------------------------------------------------- */

/* False: see errno. */
static bool listen_at(int fd, const struct addrinfo *address, int *port)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } bound = {0};
    socklen_t len = sizeof bound;
    if (fd < 0 || !set_flags(fd) ||
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) != 0 ||
        bind(fd, address->ai_addr, address->ai_addrlen) != 0 || listen(fd, SOMAXCONN) != 0 ||
        getsockname(fd, &bound.any, &len) != 0)
        return false;
    *port = ntohs(bound.any.sa_family == AF_INET ? bound.v4.sin_port : bound.v6.sin6_port);
    return true;
}

/* NULL, or why it failed. */
static const char *open_listener(struct metrics_server *server, const char *host, int *port)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *address;
    char service[12];
    snprintf(service, sizeof service, "%d", *port);
    server->listener = -1;
    int rc = getaddrinfo(host, service, &hints, &address);
    if (rc != 0)
        return gai_strerror(rc);
    server->listener = socket(address->ai_family, SOCK_STREAM, 0);
    const char *why = listen_at(server->listener, address, port) ? NULL : strerror(errno);
    freeaddrinfo(address);
    return why;
}

struct metrics_server *metrics_server_open(const char *host, int *port)
{
    krc_error error;
    struct metrics_server *server = calloc(1, sizeof *server);
    const char *why = server == NULL ? "out of memory" : open_listener(server, host, port);
    if (why == NULL)
        return server;
    cmd_error(&error, KRC_E_IO, "cannot serve metrics at %s, port %d: %s", host, *port, why);
    cmd_fail(&error);
    metrics_server_close(server);
    return NULL;
}

void metrics_server_close(struct metrics_server *server)
{
    if (server == NULL)
        return;
    for (int i = 0; i < CLIENTS; i++)
        drop(&server->clients[i]);
    if (server->listener >= 0)
        close(server->listener);
    free(server);
}
