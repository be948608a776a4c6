/*
 * The lower limit for reading a log from a broker: a child sends the files over a local socket with
 * sendfile, as a broker does, and this process reads them in pieces of 1 MiB, and decodes them with
 * the minimal loop.  Only the receiving process is measured.
 *
 *     wall SEGMENT...
 *     wall -b PORT TOPIC     gets the pieces from a broker on loopback instead, with Fetch requests
 *     wall -f PORT TOPIC     and follows the topic until it is killed
 */
#include <arpa/inet.h>
#include <fcntl.h>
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

enum { READ_BYTES = 1 << 20, BATCH_MAX = 1 << 20 };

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

/* Fetch, version 4, of partition 0 with read_uncommitted. */
static void send_fetch(int to, struct krc_bytes topic, int64_t offset)
{
    uint8_t *p = put(put(buffer + 4, 2, 1), 2, 4);                /* API, version */
    p = put(put(put(p, 4, 0), 2, -1), 4, -1);                     /* correlation, client, replica */
    p = put(put(put(put(p, 4, 500), 4, 1), 4, READ_BYTES), 1, 0); /* wait, min, max, isolation */
    p = put(put(p, 4, 1), 2, (int64_t)topic.len);                 /* one topic */
    p = mempcpy(p, topic.data, topic.len);
    p = put(put(put(put(p, 4, 1), 4, 0), 8, offset), 4, READ_BYTES); /* one partition */
    put(buffer, 4, p - buffer - 4);
    if (send(to, buffer, (size_t)(p - buffer), 0) != p - buffer)
        die("send");
}

static void receive(int from, size_t len)
{
    if (len > sizeof buffer || recv(from, buffer, len, MSG_WAITALL) != (ssize_t)len)
        die("recv");
}

static void read_broker(struct decoder *decoder, const char *port, struct krc_bytes topic,
                        bool follows)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)strtol(port, NULL, 10)),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const uint8_t *error = buffer + 26 + topic.len; /* then the high watermark; last, the size */
    int from = socket(AF_INET, SOCK_STREAM, 0);
    if (connect(from, (struct sockaddr *)&address, sizeof address) != 0)
        die("connect");
    for (int64_t offset = 0, end = 1; follows || offset < end;) {
        send_fetch(from, topic, offset);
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
    if (argc == 4 && argv[1][0] == '-')
        read_broker(&decoder, argv[2], krc_bytes_of(argv[3]), argv[1][1] == 'f');
    else
        read_files(&decoder, argv + 1);
    checksum_print(&decoder.checksum, 1);
    krc_buffer_free(&decoder.scratch);
    krc_codecs_free(decoder.codecs);
    return 0;
}
