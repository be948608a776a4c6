/*
 * A consumer that makes one call at a time, so that the suite can see what each of them commits.
 *
 *     puppet read|poll NAME VALUE...
 *
 * The first argument chooses krc_read or krc_poll, and the others are properties.  Each line of
 * standard input is a command, whose response is a line "= KRC_OK" or the name of another code.
 * Records and events are printed as they arrive.  Like krc_read, a puppet that polls holds its batch
 * until it asks for the next one.
 */
#include <inttypes.h>
#include <krc.h>
#include <poll.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { TURN_MS = 50, BUSY_TIMEOUT_MS = 60000 };

static krc *consumer;
static krc_error error;
static sqlite3 *database;
static bool polls, has_met_loss;
static krc_batch *held;
static int64_t last_offset = -1;

static void print_record(const struct krc_record *record)
{
    last_offset = record->offset;
    printf("record %.*s\n", (int)record->value.len, record->value.data);
}

static void print_loss(void)
{
    has_met_loss = true;
    puts("lost");
}

static void print_events(void)
{
    struct krc_event event;
    while (krc_event_next(consumer, &event) == 1) {
        if (polls && event.type == KRC_EVENT_RESET)
            print_loss();
        printf("%s %s%" PRId32 " at %" PRId64 "\n", krc_event_name(event.type), event.topic,
               event.partition, event.from);
    }
}

static int finish(const char *)
{
    krc_done(held);
    held = NULL;
    return KRC_OK;
}

static int read_record(void)
{
    struct krc_message message;
    int rc = krc_read(consumer, TURN_MS, &message, &error);
    if (rc == 1)
        print_record(&message.record);
    if (rc == KRC_E_LOST)
        print_loss();
    return rc == KRC_E_LOST ? 0 : rc;
}

static int poll_batch(void)
{
    struct krc_record record;
    finish(NULL);
    int rc = krc_poll(consumer, TURN_MS, &held);
    if (rc < 0)
        error = *krc_last_error(consumer);
    while (rc == 1 && krc_next(held, &record) == 1)
        print_record(&record);
    return rc;
}

/* Finishes what the puppet holds, and returns 1 if it has got more. */
static int turn(void)
{
    int rc = polls ? poll_batch() : read_record();
    print_events();
    return rc;
}

static int take(const char *offset)
{
    int rc = KRC_OK;
    while (rc >= 0 && last_offset < strtoll(offset, NULL, 10))
        rc = turn();
    return rc;
}

static int meet_loss(const char *)
{
    int rc = KRC_OK;
    while (rc >= 0 && !has_met_loss)
        rc = turn();
    return rc;
}

/* Reads until the end, or until it holds nothing and the next command has arrived. */
static int follow(const char *)
{
    struct pollfd input = {.fd = 0, .events = POLLIN};
    int rc = turn();
    while (rc == 1 || (rc == 0 && !krc_ended(consumer) && poll(&input, 1, 0) == 0))
        rc = turn();
    if (krc_ended(consumer))
        puts("ended");
    return rc;
}

static int attach(const char *path)
{
    if (sqlite3_open(path, &database) != SQLITE_OK)
        return KRC_E_STORE;
    sqlite3_busy_timeout(database, BUSY_TIMEOUT_MS);
    return krc_store_sqlite_attach(consumer, database, &error);
}

static int join(const char *topic)
{
    return krc_is_member(consumer) ? krc_set_topics(consumer, &topic, 1, &error)
                                   : krc_join(consumer, &topic, 1, &error);
}

static int subscribe(const char *topic)
{
    return krc_subscribe(consumer, topic, KRC_STORED, KRC_NO_END, &error);
}

static int subscribe_to_end(const char *topic)
{
    return krc_subscribe(consumer, topic, KRC_STORED, KRC_PRESENT_END, &error);
}

static int subscribe_from_earliest(const char *topic)
{
    return krc_subscribe(consumer, topic, KRC_EARLIEST, KRC_NO_END, &error);
}

static int get_metadata(const char *)
{
    struct krc_group_metadata metadata;
    return krc_group_metadata(consumer, &metadata, &error);
}

static int commit(const char *)
{
    return krc_commit(consumer, &error);
}

static int stop(const char *)
{
    krc_stop(consumer);
    return KRC_OK;
}

static int leave(const char *)
{
    return krc_leave(consumer, &error);
}

static int close_consumer(const char *)
{
    krc_close(consumer);
    consumer = NULL;
    return KRC_OK;
}

static const struct {
    const char *name;
    int (*run)(const char *argument);
} commands[] = {
    {"attach", attach},
    {"join", join},
    {"subscribe", subscribe},
    {"subscribe-to-end", subscribe_to_end},
    {"subscribe-from-earliest", subscribe_from_earliest},
    {"take", take},
    {"meet-loss", meet_loss},
    {"follow", follow},
    {"finish", finish},
    {"metadata", get_metadata},
    {"commit", commit},
    {"stop", stop},
    {"leave", leave},
    {"close", close_consumer},
};

static int obey(char *line)
{
    const char *name = strtok(line, " \n"), *argument = strtok(NULL, "\n");
    for (size_t i = 0; name != NULL && i < sizeof commands / sizeof *commands; i++)
        if (strcmp(commands[i].name, name) == 0)
            return commands[i].run(argument);
    return KRC_E_INVALID;
}

int main(int argc, char **argv)
{
    char line[4096];
    if (argc < 2 || krc_open_with(&consumer, (const char *const *)argv + 2, &error) < 0) {
        fprintf(stderr, "%s\n", error.message);
        return 1;
    }
    polls = strcmp(argv[1], "poll") == 0;
    setvbuf(stdin, NULL, _IONBF, 0); /* a buffer would hide the next command from follow() */
    setvbuf(stdout, NULL, _IOLBF, 0);
    while (fgets(line, sizeof line, stdin) != NULL) {
        int rc = obey(line);
        if (rc < 0)
            fprintf(stderr, "%s: %s\n", line, error.message);
        printf("= %s\n", rc < 0 ? krc_code_name(rc) : "KRC_OK");
    }
    krc_close(consumer);
    sqlite3_close(database);
    return 0;
}
