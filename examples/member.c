/*
 * A member of a consumer group that prints values, each at least once.  Its output may block for up to
 * max.poll.interval.ms.  SIGTERM and Ctrl-C end it cleanly.
 *
 *     member TOPIC bootstrap.servers=HOST:PORT group.id=GROUP [NAME=VALUE]...
 */
#ifndef _POSIX_C_SOURCE
#define _POSIX_C_SOURCE 200809L
#endif
#include <err.h>
#include <krc.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

static krc *consumer;

static void stop(int number)
{
    (void)number;
    krc_stop(consumer);
}

static void on_signals(void (*handler)(int))
{
    struct sigaction action = {.sa_handler = handler, .sa_flags = SA_RESTART};
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
}

static bool flush(void *file)
{
    return fflush(file) == 0 && !ferror(file);
}

int main(int argc, char **argv)
{
    enum { ARGUMENTS_MAX = 50 };
    const char *properties[2 * ARGUMENTS_MAX + 1] = {"heartbeat.thread", "true",
                                                     "auto.commit.interval.ms", "1000"};
    struct krc_message m;
    krc_error error;
    int rc, status = 0;
    if (argc < 2 || argc > ARGUMENTS_MAX)
        errx(2, "usage: member TOPIC NAME=VALUE...");
    for (size_t i = 2; argv[i] != NULL; i++) {
        properties[2 * i] = strtok(argv[i], "=");
        properties[2 * i + 1] = strtok(NULL, "");
    }
    if (krc_open_with(&consumer, properties, &error) < 0 ||
        krc_join(consumer, (const char *[]){argv[1]}, 1, &error) < 0)
        errx(1, "%s", error.message);
    krc_set_flush(consumer, flush, stdout);

    on_signals(stop);
    while ((rc = krc_read(consumer, -1, &m, &error)) == 1 || rc == KRC_E_LOST) {
        if (rc == KRC_E_LOST) {
            status = 3; /* krc has printed which records are missing */
            continue;
        }
        if (m.record.value.data != NULL)
            fwrite(m.record.value.data, 1, m.record.value.len, stdout);
        putchar('\n');
    }
    on_signals(SIG_IGN);
    krc_close(consumer);
    if (rc < 0)
        errx(rc == KRC_E_INCOMPLETE ? 3 : 1, "%s", error.message);
    return status;
}
