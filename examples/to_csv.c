/*
 * Prints a topic as CSV: partition, offset, time, key, value.  Quotes are doubled, null is empty.
 *
 *     to_csv LOG-DIRECTORY TOPIC > topic.csv
 */
#include <err.h>
#include <krc.h>
#include <stdio.h>

static void print_field(struct krc_bytes bytes)
{
    if (bytes.data == NULL)
        return;
    putchar('"');
    for (size_t i = 0; i < bytes.len; i++) {
        if (bytes.data[i] == '"')
            putchar('"');
        putchar(bytes.data[i]);
    }
    putchar('"');
}

static void print_row(const struct krc_message *m)
{
    printf("%d,%lld,%lld,", (int)m->partition, (long long)m->record.offset,
           (long long)m->record.timestamp_ms);
    print_field(m->record.key);
    putchar(',');
    print_field(m->record.value);
    putchar('\n');
}

int main(int argc, char **argv)
{
    krc *consumer;
    struct krc_message m;
    krc_error error;
    int rc, status = 0;
    if (argc != 3)
        errx(2, "usage: to_csv LOG-DIRECTORY TOPIC");
    if (krc_open_with(&consumer, (const char *[]){"log.dirs", argv[1], NULL}, &error) < 0 ||
        krc_subscribe(consumer, argv[2], KRC_EARLIEST, KRC_NO_END, &error) < 0)
        errx(1, "%s", error.message);

    puts("partition,offset,timestamp,key,value");
    while ((rc = krc_read(consumer, -1, &m, &error)) == 1 || rc == KRC_E_LOST) {
        if (rc == 1)
            print_row(&m);
        else
            status = 3; /* krc has printed which records are missing */
    }
    krc_close(consumer);
    if (rc < 0)
        errx(rc == KRC_E_INCOMPLETE ? 3 : 1, "%s", error.message);
    if (fflush(stdout) != 0 || ferror(stdout))
        err(1, "cannot write");
    return status;
}
