/*
 * Turns events and errors into lines for the application's log.
 */
#include <stdio.h>

#include "base/printable.h"
#include "consumer/config/config.h"

static void log_event(const struct krc_logger *logger, const struct krc_event *event)
{
    char line[2 * sizeof event->message], partition[16] = "";
    if (event->type == KRC_EVENT_CAUGHT_UP) /* it follows almost every batch of a live topic */
        return;
    if (event->partition >= 0)
        snprintf(partition, sizeof partition, "-%d", (int)event->partition);
    snprintf(line, sizeof line, "%s%s%s%s", event->topic, partition,
             event->topic[0] != '\0' ? ": " : "", event->message);
    krc_make_printable(line, sizeof line);
    logger->write(logger->arg, krc_event_level(event), line);
}

static void log_error(const struct krc_logger *logger, const krc_error *error)
{
    logger->write(logger->arg, krc_error_level(error), error->message);
}

void krc_config_set_log(krc_config *config, krc_log_fn *log, void *arg)
{
    config->logger = (struct krc_logger){log != NULL ? log_event : NULL, log_error, log, arg};
}

krc_log_fn *krc_config_get_log(const krc_config *config, void **arg)
{
    *arg = config->logger.arg;
    return config->logger.write;
}
