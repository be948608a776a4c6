/*
 * Follows a topic, and prints its values.  Stores its position in a SQLite file, and continues
 * there when it is started again.  SIGTERM and Ctrl-C end it cleanly.  After a crash, it prints
 * about a second of records again.
 *
 *     follow HOST:PORT TOPIC offsets.db
 */
#include <krc.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

static krc *volatile running;
static volatile sig_atomic_t stopped;

static void on_signal(int number)
{
    (void)number;
    stopped = 1;
    if (running != NULL)
        krc_wakeup(running);
}

static int fail(krc_error *error, int code, const char *message)
{
    snprintf(error->message, sizeof error->message, "%s", message);
    return error->code = code;
}

/* Prints events.  Returns whether one of them means that records are missing, or may be. */
static bool print_events(krc *consumer)
{
    struct krc_event event;
    bool incomplete = false;
    while (krc_event_next(consumer, &event) == 1) {
        if (event.type == KRC_EVENT_CAUGHT_UP)
            continue;
        fprintf(stderr, "%s-%d: %s\n", event.topic, (int)event.partition, event.message);
        incomplete |= event.type != KRC_EVENT_NOTE && event.type != KRC_EVENT_ASSIGNED;
    }
    return incomplete;
}

/* Prints a batch, and acknowledges it. */
static int take(krc *consumer, krc_batch *batch, krc_error *error)
{
    struct krc_batch_info info;
    struct krc_record record;
    krc_batch_info(batch, &info);
    while (krc_next(batch, &record) == 1) {
        if (record.value.data != NULL)
            fwrite(record.value.data, 1, record.value.len, stdout);
        putchar('\n');
    }
    krc_release(batch);
    if (ferror(stdout))
        return fail(error, KRC_E_IO, "cannot write");
    return krc_ack(consumer, info.topic, info.partition, info.next_offset, error);
}

/* Commits only what has really been written. */
static int commit(krc *consumer, krc_error *error)
{
    return fflush(stdout) == 0 ? krc_commit(consumer, error)
                               : fail(error, KRC_E_IO, "cannot write");
}

/* Commits once a second, however busy the topic is, and at the end. */
static int follow(krc *consumer, bool *incomplete, krc_error *error)
{
    time_t committed = time(NULL);
    while (!stopped) {
        krc_batch *batch;
        int rc = krc_poll(consumer, 1000, &batch);
        *incomplete |= print_events(consumer);
        if (rc < 0) {
            *error = *krc_last_error(consumer);
            return rc;
        }
        if (rc == 1)
            rc = take(consumer, batch, error);
        if (rc >= 0 && time(NULL) != committed) {
            rc = commit(consumer, error);
            committed = time(NULL);
        }
        if (rc < 0)
            return rc;
    }
    return commit(consumer, error);
}

static int configure(krc_config *config, char **argv, krc_error *error)
{
    int rc = krc_config_set(config, "bootstrap.servers", argv[1], error);
    return rc < 0 ? rc : krc_config_set(config, "offset.store.file", argv[3], error);
}

int main(int argc, char **argv)
{
    krc_error error;
    krc *consumer = NULL;
    bool incomplete = false;
    if (argc != 4) {
        fprintf(stderr, "usage: %s HOST:PORT TOPIC STORE\n", argv[0]);
        return 2;
    }
    krc_config *config = krc_config_new();
    int rc = config == NULL ? fail(&error, KRC_E_NOMEM, "out of memory")
                            : configure(config, argv, &error);
    if (rc >= 0)
        rc = krc_open(&consumer, config, &error);
    if (rc >= 0)
        rc = krc_load_topics(consumer, (const char *[]){argv[2]}, 1, &error);
    if (rc >= 0)
        rc = krc_subscribe(consumer, argv[2], KRC_STORED, KRC_NO_END, &error);
    running = consumer;
    signal(SIGINT, on_signal);
    signal(SIGTERM, on_signal);
    if (rc >= 0)
        rc = follow(consumer, &incomplete, &error);
    running = NULL;
    if (rc < 0)
        fprintf(stderr, "%s: %s\n", krc_code_name(rc), error.message);
    krc_close(consumer);
    krc_config_free(config);
    return rc < 0 ? 1 : incomplete ? 3 : 0;
}
