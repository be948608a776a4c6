/*
 * Follows a topic, and prints its values.  Stores its position in a SQLite file, and continues
 * there when it is started again.  SIGTERM and Ctrl-C end it cleanly.  After a crash, it prints
 * about a second of records again.
 *
 *     follow HOST:PORT TOPIC offsets.db
 */
#ifndef _POSIX_C_SOURCE
#define _POSIX_C_SOURCE 200809L
#endif
#include <err.h>
#include <krc.h>
#include <signal.h>
#include <stdio.h>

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
    struct krc_message m;
    krc_error error;
    int rc, status = 0;
    if (argc != 4)
        errx(2, "usage: follow HOST:PORT TOPIC STORE");
    const char *properties[] = {"bootstrap.servers",
                                argv[1],
                                "offset.store.file",
                                argv[3],
                                "auto.commit.interval.ms",
                                "1000",
                                NULL};
    if (krc_open_with(&consumer, properties, &error) < 0 ||
        krc_load_topics(consumer, (const char *[]){argv[2]}, 1, &error) < 0 || /* it must exist */
        krc_subscribe(consumer, argv[2], KRC_STORED, KRC_NO_END, &error) < 0)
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
        errx(1, "%s", error.message);
    return status;
}
