/*
 * A member on krc_read whose records take time, for reading.py.  It prints the partition and the offset
 * of each record, and the line "caught up".  It exits with 3 at a loss.
 *
 *     slow_member TOPIC MILLISECONDS [NAME VALUE]...
 */
#include <err.h>
#include <krc.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

static krc *consumer;

static void stop(int number)
{
    (void)number;
    krc_stop(consumer); /* NOLINT(bugprone-signal-handler): krc.h allows it in a signal handler */
}

static bool flush(void *file)
{
    return fflush(file) == 0;
}

static int process_all(int timeout_ms, int record_ms, krc_error *error)
{
    int rc;
    for (struct krc_message m; (rc = krc_read(consumer, timeout_ms, &m, error)) == 1;) {
        poll(NULL, 0, record_ms);
        printf("%d %lld\n", (int)m.partition, (long long)m.record.offset);
    }
    return rc;
}

int main(int argc, char **argv)
{
    krc_error error;
    if (argc < 3 || krc_open_with(&consumer, (const char *const *)argv + 3, &error) < 0 ||
        krc_join(consumer, (const char *[]){argv[1]}, 1, &error) < 0)
        errx(1, "%s", argc < 3 ? "too few arguments" : error.message);
    krc_set_flush(consumer, flush, stdout);
    signal(SIGTERM, stop);
    int record_ms = (int)strtol(argv[2], NULL, 10);
    int rc = process_all(KRC_CATCH_UP, record_ms, &error);
    if (rc == 0 && puts("caught up") >= 0 && flush(stdout))
        rc = process_all(-1, record_ms, &error);
    krc_close(consumer);
    if (rc < 0 && rc != KRC_E_LOST && rc != KRC_E_INTERRUPTED)
        errx(1, "%s", error.message);
    return rc == KRC_E_LOST ? 3 : 0;
}
