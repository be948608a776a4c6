/*
 * The lower limit for reading a log from a broker: a child sends the files over a local socket with
 * sendfile, as a broker does, and this process reads them in pieces of 1 MiB, and decodes them with
 * the minimal loop.  Only the receiving process is measured.
 *
 *     wall SEGMENT...
 *     wall -b PORT TOPIC [PARTITIONS]   gets the pieces from a broker on loopback, with Fetch requests
 *     wall -f PORT TOPIC                and follows the topic until it is killed
 *
 * With BENCH_CA in the environment, it uses TLS with the broker, and trusts that CA.
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "bench/decode.h"
#include "kafka/records/codec.h"

enum { READ_BYTES = 1 << 20, BATCH_MAX = 1 << 20, TLS_READ_BYTES = 512 << 10 };

static uint8_t buffer[BATCH_MAX + READ_BYTES];

static void die(const char *what)
{
    perror(what);
    exit(1);
}

static void send_file(int to, const char *path)
{
    struct stat status;
    int fd = open(path, O_RDONLY);
    if (fd < 0 || fstat(fd, &status) != 0)
        die(path);
    for (off_t at = 0; at < status.st_size;)
        if (sendfile(to, fd, &at, (size_t)(status.st_size - at)) <= 0)
            die("sendfile");
    close(fd);
}

static void serve(int listening, char **paths)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    int to = accept(listening, NULL, NULL);
    if (to < 0)
        die("accept");
    for (; *paths != NULL; paths++)
        send_file(to, *paths);
    exit(0);
}

/* A connection to a child that sends the files. */
static int connect_server(char **paths)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof address;
    int listening = socket(AF_INET, SOCK_STREAM, 0), from = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(listening, (struct sockaddr *)&address, len) != 0 || listen(listening, 1) != 0 ||
        getsockname(listening, (struct sockaddr *)&address, &len) != 0)
        die("listen");
    signal(SIGCHLD, SIG_IGN);
    pid_t child = fork();
    if (child == 0)
        serve(listening, paths);
    if (child < 0 || connect(from, (struct sockaddr *)&address, len) != 0)
        die("connect");
    close(listening);
    return from;
}

static void read_files(struct decoder *decoder, char **paths)
{
    size_t len = 0;
    ssize_t n;
    int from = connect_server(paths);
    while ((n = recv(from, buffer + len, READ_BYTES, MSG_WAITALL)) > 0) {
        len += (size_t)n;
        size_t done = decode_batches(decoder, buffer, len);
        len -= done;
        if (len > BATCH_MAX)
            abort();
        memmove(buffer, buffer + done, len);
    }
    if (n < 0)
        die("recv");
}

/* ---- From a broker -------------------------------------------------------------------------- */

static uint8_t *put(uint8_t *to, int bytes, int64_t value)
{
    while (bytes-- > 0)
        *to++ = (uint8_t)((uint64_t)value >> (8 * bytes));
    return to;
}

struct broker {
    int fd, low_water;
    SSL *tls; /* or NULL */
    /* The socket will deliver at least so many bytes of TLS in all. */
    uint64_t promised;
};

/* Like MSG_WAITALL, a low-water mark spares the process from waking for each TLS record. */
static long before_read(BIO *socket, int call, const char *bytes, size_t len, int number,
                        long other, int result, size_t *done)
{
    struct broker *from = (void *)BIO_get_callback_arg(socket);
    int64_t owed = (int64_t)(from->promised - BIO_number_read(socket));
    int low_water = (int)krc_greatest(1, krc_least(owed, TLS_READ_BYTES));
    (void)bytes, (void)len, (void)number, (void)other, (void)done;
    if (call == BIO_CB_READ && low_water != from->low_water) {
        from->low_water = low_water;
        setsockopt(from->fd, SOL_SOCKET, SO_RCVLOWAT, &low_water, sizeof low_water);
    }
    if (call == BIO_CB_READ)
        poll(&(struct pollfd){from->fd, POLLIN, 0}, 1, -1);
    return result;
}

/* OpenSSL's own read-ahead would be slower than a buffering BIO: with a large buffer, version 3.0
 * spends a quarter of the whole time on moving the unread bytes. */
static void start_tls(struct broker *to, const char *authority)
{
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    if (context == NULL || SSL_CTX_load_verify_locations(context, authority, NULL) != 1)
        die(authority);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
    to->tls = SSL_new(context);
    if (to->tls == NULL || SSL_set_fd(to->tls, to->fd) != 1 || SSL_connect(to->tls) != 1)
        die("TLS");
    BIO *socket = SSL_get_rbio(to->tls), *buffered = BIO_new(BIO_f_buffer());
    if (buffered == NULL || BIO_set_read_buffer_size(buffered, TLS_READ_BYTES) != 1 ||
        BIO_up_ref(socket) != 1)
        die("BIO");
    /* A blocking read could take a part, and then wait for ever for the whole mark. */
    fcntl(to->fd, F_SETFL, O_NONBLOCK);
    BIO_set_callback_arg(socket, (char *)to);
    BIO_set_callback_ex(socket, before_read);
    SSL_set0_rbio(to->tls, BIO_push(buffered, socket));
}

static void connect_broker(struct broker *to, const char *port)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)strtol(port, NULL, 10)),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const char *authority = getenv("BENCH_CA");
    *to = (struct broker){socket(AF_INET, SOCK_STREAM, 0), .low_water = 1};
    if (connect(to->fd, (struct sockaddr *)&address, sizeof address) != 0)
        die("connect");
    if (authority != NULL)
        start_tls(to, authority);
}

/* Fetch, version 4, of one partition with read_uncommitted. */
static void send_fetch(struct broker *to, struct krc_bytes topic, int partition, int64_t offset)
{
    uint8_t *p = put(put(buffer + 4, 2, 1), 2, 4);                /* API, version */
    p = put(put(put(p, 4, 0), 2, -1), 4, -1);                     /* correlation, client, replica */
    p = put(put(put(put(p, 4, 500), 4, 1), 4, READ_BYTES), 1, 0); /* wait, min, max, isolation */
    p = put(put(p, 4, 1), 2, (int64_t)topic.len);                 /* one topic */
    p = mempcpy(p, topic.data, topic.len);
    p = put(put(put(put(p, 4, 1), 4, partition), 8, offset), 4, READ_BYTES); /* one partition */
    int len = (int)(p - buffer);
    put(buffer, 4, len - 4);
    if (to->tls != NULL)
        to->promised = BIO_number_read(SSL_get_wbio(to->tls));
    if ((to->tls != NULL ? SSL_write(to->tls, buffer, len)
                         : send(to->fd, buffer, (size_t)len, 0)) != len)
        die("send");
}

static void decrypt(struct broker *from, size_t len)
{
    from->promised += len;
    for (size_t at = 0, n; at < len; at += n)
        if (SSL_read_ex(from->tls, buffer + at, len - at, &n) != 1)
            die("SSL_read");
}

static void receive(struct broker *from, size_t len)
{
    if (len > sizeof buffer)
        abort();
    if (from->tls != NULL)
        decrypt(from, len);
    else if (recv(from->fd, buffer, len, MSG_WAITALL) != (ssize_t)len)
        die("recv");
}

static void read_partition(struct decoder *decoder, struct broker *from, struct krc_bytes topic,
                           int partition, bool follows)
{
    const uint8_t *error = buffer + 26 + topic.len; /* then the high watermark; last, the size */
    for (int64_t offset = 0, end = 1; follows || offset < end;) {
        send_fetch(from, topic, partition, offset);
        receive(from, (size_t)(error - buffer) + 26);
        size_t len = krc_be32(error + 22);
        if (krc_be16(error) != 0 || (len == 0 && !follows))
            abort();
        end = (int64_t)krc_be64(error + 2);
        if (len > 0)
            receive(from, len);
        len = decode_batches(decoder, buffer, len);
        for (const uint8_t *p = buffer; p < buffer + len; p += 12 + krc_be32(p + 8))
            offset = (int64_t)krc_be64(p) + krc_be32(p + 23) + 1;
    }
}

int main(int argc, char **argv)
{
    if (argc < 2)
        return 2;
    struct decoder decoder = {.codecs = krc_codecs_new()};
    if (argc >= 4 && argv[1][0] == '-') {
        struct broker broker;
        connect_broker(&broker, argv[2]);
        for (int i = 0; i < (argc > 4 ? strtol(argv[4], NULL, 10) : 1); i++)
            read_partition(&decoder, &broker, krc_bytes_of(argv[3]), i, argv[1][1] == 'f');
    } else {
        read_files(&decoder, argv + 1);
    }
    checksum_print(&decoder.checksum, 1);
    krc_buffer_free(&decoder.scratch);
    krc_codecs_free(decoder.codecs);
    return 0;
}
