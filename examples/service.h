/*
 * What the examples that poll for batches in a group share: arguments, a log, and signals.
 */
#ifndef EXAMPLES_SERVICE_H
#define EXAMPLES_SERVICE_H

#include <krc.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

static atomic_bool stopped;
static bool incomplete; /* records are missing, or may be */

static inline int fail(krc_error *error, int code, const char *message)
{
    *error = (krc_error){.code = code};
    snprintf(error->message, sizeof error->message, "%s", message);
    return code;
}

static inline void on_signal(int number)
{
    (void)number;
    stopped = true;
}

/* A daemon would pass `level` to syslog. */
static inline void log_line(void *arg, enum krc_level level, const char *line)
{
    (void)arg;
    if (level <= KRC_LEVEL_INFO)
        fprintf(stderr, "%s\n", line);
}

/* Each is NAME=VALUE; NULL ends them. */
static inline int set_all(krc_config *config, const char *const *settings, krc_error *error)
{
    int rc = KRC_OK;
    for (char name[100]; rc >= 0 && *settings != NULL; settings++) {
        const char *equals = strchr(*settings, '=');
        if (equals == NULL)
            return fail(error, KRC_E_INVALID, "a property is given as NAME=VALUE");
        snprintf(name, sizeof name, "%.*s", (int)(equals - *settings), *settings);
        rc = krc_config_set(config, name, equals + 1, error);
    }
    return rc;
}

/* Joins with the program's own properties, and then the user's. */
static inline int join(krc **consumer, const char *topic, const char *const *own, char **users,
                       krc_error *error)
{
    krc_config *config = krc_config_new();
    if (config == NULL)
        return fail(error, KRC_E_NOMEM, "out of memory");
    signal(SIGINT, on_signal);
    signal(SIGTERM, on_signal);
    krc_config_set_log(config, log_line, NULL);
    int rc = set_all(config, own, error);
    if (rc >= 0)
        rc = set_all(config, (const char *const *)users, error);
    if (rc >= 0)
        rc = krc_open(consumer, config, error);
    krc_config_free(config);
    return rc < 0 ? rc : krc_join(*consumer, &topic, 1, error);
}

/* Any error ends these programs, because a member must not keep a partition that it cannot read.  But
 * if the end of a log directory has left records out, they finish their work first. */
static inline int poll_batch(krc *consumer, krc_batch **batch, krc_error *error)
{
    int rc = krc_poll(consumer, 500, batch);
    if (rc < 0)
        *error = *krc_last_error(consumer);
    if (rc >= 0 || krc_error_kind(error) != KRC_KIND_END_INCOMPLETE)
        return rc;
    incomplete = true;
    return 0;
}

static inline bool next_event(krc *consumer, struct krc_event *event)
{
    if (krc_event_next(consumer, event) != 1)
        return false;
    incomplete |= krc_event_level(event) <= KRC_LEVEL_ERROR;
    return true;
}

/* Leaves the group, which commits what is finished even after a failure; returns the exit status. */
static inline int finish(krc *consumer, int rc, krc_error *error)
{
    int left = consumer != NULL ? krc_leave(consumer, rc < 0 ? NULL : error) : KRC_OK;
    if (rc < 0 || left < 0)
        fprintf(stderr, "%s: %s\n", krc_code_name(error->code), error->message);
    krc_close(consumer);
    return rc < 0 || left < 0 ? 1 : incomplete ? 3 : 0;
}

#endif
