/*
 * Runs one job of the conformance suite through the C interface, as the manual teaches it.
 *
 *     driver JOB NAME=VALUE...
 *
 * A name that begins with "--" is an option of the job, and any other is a property.  Like the
 * command, the driver prints values on standard output and all else on standard error, and exits
 * with 0, 1 or 3.
 */
#include <krc-admin.h>
#include <krc.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#pragma weak krc_replay_topics /* the driver also runs with a library that does not have it */

enum { TOPICS_MAX = 8, PARTITIONS_MAX = 64 };

static char **arguments;
static const char *topics[TOPICS_MAX];
static size_t topic_count;
static krc_config *config;
static krc_error error;
static atomic_bool is_stopped;
static krc *_Atomic reader;

/* Returns the value of an option, or NULL. */
static const char *option(const char *name)
{
    size_t len = strlen(name);
    for (char **argument = arguments; *argument != NULL; argument++)
        if (strncmp(*argument, name, len) == 0 && (*argument)[len] == '=')
            return *argument + len + 1;
    return NULL;
}

static int64_t number(const char *name, int64_t otherwise)
{
    return option(name) == NULL ? otherwise : strtoll(option(name), NULL, 10);
}

static int64_t until(int64_t otherwise)
{
    return option("--until-ms") != NULL ? KRC_UNTIL_TIME(number("--until-ms", 0))
                                        : number("--until", otherwise);
}

static void stop(int)
{
    is_stopped = true;
    if (reader != NULL)
        krc_stop(reader); /* NOLINT(bugprone-signal-handler): krc.h allows it */
}

static bool stops(void *)
{
    return is_stopped;
}

static bool wants(void *, const struct krc_partition *partition)
{
    for (size_t i = 0; i < topic_count; i++)
        if (strcmp(topics[i], partition->topic) == 0)
            return true;
    return false;
}

/* Prints the error, if there is one, and returns the exit status for it. */
static int status_of(int rc)
{
    if (rc >= 0)
        return KRC_OUTCOME_COMPLETE;
    fprintf(stderr, "%s: %s\n", krc_code_name(rc), error.message);
    return rc == KRC_E_INCOMPLETE || rc == KRC_E_LOST ? KRC_OUTCOME_INCOMPLETE : KRC_OUTCOME_FAILED;
}

static krc_replay_options replay_options(void)
{
    return (krc_replay_options){
        .to = option("--to"),
        .format = option("--parquet") != NULL ? KRC_REPLAY_PARQUET : KRC_REPLAY_JSONL,
        .jobs = 1,
        .new_history = option("--new-history") != NULL,
        .follow = option("--follow") != NULL,
        .join = option("--join") != NULL,
        .stop = stops,
    };
}

static int list_partitions(struct krc_replay_partition *list, size_t *count)
{
    krc *source = NULL;
    struct krc_partition found;
    int rc = krc_open(&source, config, &error);
    if (rc == KRC_OK)
        rc = krc_load_topics(source, topics, topic_count, &error);
    for (size_t i = 0; rc >= 0 && i < PARTITIONS_MAX && krc_source_partition(source, i, &found);
         i++)
        for (size_t t = 0; t < topic_count; t++)
            if (strcmp(topics[t], found.topic) == 0)
                list[(*count)++] = (struct krc_replay_partition){
                    topics[t], found.partition, number("--start", KRC_STORED), until(KRC_NO_END)};
    krc_close(source);
    return rc;
}

static int replay_list(void)
{
    struct krc_replay_partition list[PARTITIONS_MAX];
    krc_replay_options options = replay_options();
    int rc = KRC_OK;
    if (options.join) {
        options.topics = topics;
        options.topic_count = topic_count;
    } else {
        options.partitions = list;
        options.wants = wants;
        rc = list_partitions(list, &options.partition_count);
    }
    return status_of(rc < 0 ? rc : krc_replay(config, &options, &error));
}

static int replay(void)
{
    krc_replay_options options = replay_options();
    struct krc_replay_range range = {.until = until(KRC_NO_END)};
    options.topics = topics;
    options.topic_count = topic_count;
    if (option("--start-ms") != NULL) {
        range.start_kind = KRC_START_TIME;
        range.is_start_relative = option("--relative") != NULL;
        range.start = number("--start-ms", 0);
    } else if (number("--start", 0) == KRC_LATEST) {
        range.start_kind = KRC_START_LATEST;
    } else if (option("--start") != NULL) {
        range.start_kind = KRC_START_OFFSET;
        range.start = number("--start", 0);
    }
    return status_of(krc_replay_topics(config, &options, &range, &error));
}

static int backup(void)
{
    krc_options *options = krc_options_new();
    int rc = KRC_OK;
    for (size_t i = 0; rc == KRC_OK && i < topic_count; i++)
        rc = krc_options_set(options, "topic", topics[i], &error);
    if (rc == KRC_OK && option("--follow") != NULL)
        rc = krc_options_set(options, "follow", "true", &error);
    if (rc == KRC_OK && option("--join") != NULL)
        rc = krc_options_set(options, "join", "true", &error);
    krc_config_set_interrupt(config, stops, NULL);
    if (rc == KRC_OK)
        rc = krc_run_backup(config, option("--to"), options, &error);
    krc_options_free(options);
    return status_of(rc);
}

static int subscribe(krc *consumer)
{
    if (option("--join") != NULL)
        return krc_join(consumer, topics, topic_count, &error);
    bool has_group = krc_config_get(config, "group.id") != NULL;
    int64_t start = number("--start", has_group ? KRC_STORED : KRC_EARLIEST);
    int64_t end = until(option("--follow") != NULL ? KRC_NO_END : KRC_PRESENT_END);
    int rc = KRC_OK;
    for (size_t i = 0; rc == KRC_OK && i < topic_count; i++)
        rc = krc_subscribe(consumer, topics[i], start, end, &error);
    return rc;
}

static int read_records(void)
{
    krc *consumer = NULL;
    struct krc_message message;
    bool catches_up = option("--join") != NULL && option("--follow") == NULL;
    int status = status_of(krc_open(&consumer, config, &error));
    if (status == KRC_OUTCOME_COMPLETE)
        status = status_of(subscribe(consumer));
    reader = consumer;
    while (status != KRC_OUTCOME_FAILED) {
        int rc = krc_read(consumer, catches_up ? KRC_CATCH_UP : -1, &message, &error);
        if (rc == 1)
            printf("%.*s\n", (int)message.record.value.len, message.record.value.data);
        else if (rc < 0)
            status = status_of(rc);
        if (rc != 1 && rc != KRC_E_LOST)
            break;
    }
    if (catches_up && status != KRC_OUTCOME_FAILED && status_of(krc_leave(consumer, &error)) != 0)
        status = KRC_OUTCOME_FAILED;
    reader = NULL;
    krc_close(consumer);
    return status;
}

static int configure(void)
{
    for (char **argument = arguments; *argument != NULL; argument++) {
        char name[128], *value = strchr(*argument, '=') + 1;
        snprintf(name, sizeof name, "%.*s", (int)(value - 1 - *argument), *argument);
        if (strcmp(name, "--topic") == 0 && topic_count < TOPICS_MAX)
            topics[topic_count++] = value;
        else if (name[0] != '-' && krc_config_set(config, name, value, &error) < 0)
            return error.code;
    }
    return KRC_OK;
}

/* Runs a job that reports its losses and warnings as findings. */
static int with_findings(int (*job)(void))
{
    krc_findings *findings = krc_findings_new();
    const struct krc_finding *finding;
    krc_config_set_findings(config, findings);
    int status = job();
    for (size_t i = 0; (finding = krc_finding_at(findings, i)) != NULL; i++)
        if (finding->severity != KRC_FINDING_NOTE)
            fprintf(stderr, "%s: %s\n", finding->name, finding->message);
    if (status != KRC_OUTCOME_FAILED) {
        bool is_strict = strcmp(krc_config_get(config, "strict"), "true") == 0;
        int verdict = (int)krc_findings_verdict(findings, is_strict);
        status = verdict != KRC_OUTCOME_COMPLETE ? verdict : status;
    }
    krc_config_set_findings(config, NULL);
    krc_findings_free(findings);
    return status;
}

static int run(const char *job)
{
    if (strcmp(job, "read") == 0)
        return read_records();
    if (strcmp(job, "backup") == 0)
        return with_findings(backup);
    return with_findings(option("--list") != NULL ? replay_list : replay);
}

int main(int argc, char **argv)
{
    if (argc < 2)
        return 2;
    arguments = argv + 2;
    config = krc_config_new();
    signal(SIGTERM, stop);
    setvbuf(stdout, NULL, _IOLBF, 0);
    int status = status_of(configure());
    if (status == KRC_OUTCOME_COMPLETE)
        status = run(argv[1]);
    krc_config_free(config);
    return status;
}
