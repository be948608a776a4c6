/*
 * Reads all committed records of a log directory, and prints a checksum: the smallest complete
 * program.
 *
 *     checksum /var/lib/kafka [TOPIC]
 */
#include <err.h>
#include <krc.h>
#include <stdio.h>

static uint64_t mix(uint64_t sum, uint64_t value)
{
    return (sum ^ value) * 0x9e3779b97f4a7c15u;
}

static uint64_t add_record(uint64_t sum, const struct krc_record *record)
{
    sum = mix(sum, (uint64_t)record->offset);
    sum = mix(sum, (uint64_t)record->timestamp_ms);
    sum = mix(sum, record->key.len);
    sum = mix(sum, record->value.len);
    return mix(sum, record->value.len > 0 ? record->value.data[0] : 0);
}

int main(int argc, char **argv)
{
    krc *consumer;
    struct krc_message m;
    krc_error error;
    uint64_t sum = 0, count = 0;
    int rc, status = 0;
    if (argc != 2 && argc != 3)
        errx(2, "usage: checksum LOG-DIRECTORY [TOPIC]");
    const char *topics = argc == 3 ? argv[2] : "^.*"; /* a pattern skips Kafka's internal topics */
    if (krc_open_with(&consumer, (const char *[]){"log.dirs", argv[1], NULL}, &error) < 0 ||
        krc_subscribe(consumer, topics, KRC_EARLIEST, KRC_NO_END, &error) < 0)
        errx(1, "%s", error.message);

    while ((rc = krc_read(consumer, -1, &m, &error)) == 1 || rc == KRC_E_LOST) {
        if (rc == KRC_E_LOST) {
            status = 3; /* krc has printed which records are missing */
            continue;
        }
        sum = add_record(sum, &m.record);
        count++;
    }
    krc_close(consumer);
    if (rc < 0)
        errx(rc == KRC_E_INCOMPLETE ? 3 : 1, "%s", error.message);
    printf("%llu records, checksum %016llx\n", (unsigned long long)count, (unsigned long long)sum);
    if (fflush(stdout) != 0 || ferror(stdout))
        err(1, "cannot write");
    return status;
}
