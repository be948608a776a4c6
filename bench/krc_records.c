/*
 * Like krc_reader, but it gets one record at a time from krc_read:
 *
 *     krc_records HOST:PORT TOPIC PARTITIONS
 */
#include <err.h>
#include <krc.h>
#include <stdlib.h>

#include "bench/checksum.h"

int main(int argc, char **argv)
{
    if (argc != 4)
        errx(2, "usage: krc_records HOST:PORT TOPIC PARTITIONS");
    const char *authority = getenv("BENCH_CA");
    const char *plain[] = {"bootstrap.servers", argv[1], NULL};
    const char *secure[] = {
        "bootstrap.servers", argv[1], "security.protocol", "SSL", "ssl.truststore.location",
        authority,           NULL};
    int count = (int)strtol(argv[3], NULL, 10), rc;
    struct checksum *partitions = calloc((size_t)count, sizeof *partitions);
    struct krc_message m;
    krc_error error;
    krc *consumer;
    if (partitions == NULL)
        err(1, "calloc");
    if (krc_open_with(&consumer, authority != NULL ? secure : plain, &error) < 0 ||
        krc_subscribe(consumer, argv[2], KRC_EARLIEST, KRC_PRESENT_END, &error) < 0)
        errx(1, "%s", error.message);
    while ((rc = krc_read(consumer, -1, &m, &error)) == 1)
        checksum_add(&partitions[m.partition], m.record.offset, m.record.timestamp_ms,
                     m.record.key.len, m.record.value.data, m.record.value.len);
    krc_close(consumer);
    checksum_print(partitions, count);
    free(partitions);
    if (rc < 0)
        errx(1, "%s", error.message);
}
