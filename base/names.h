/*
 * Validates names that come from outside: topic names become parts of paths, and krc connects to
 * host names.
 */
#ifndef KRC_BASE_NAMES_H
#define KRC_BASE_NAMES_H

#include <string.h>

#include "base/arena.h"

/* Characters that topic names and host names may have. */
#define KRC_NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

enum { KRC_TOPIC_NAME_MAX = 249, KRC_HOST_NAME_MAX = 255, KRC_PORT_MAX = 65535 };

/* Returns whether a topic name is valid in Kafka: it has 1 to 249 of KRC_NAME_LETTERS, and is not
 * "." or "..". */
bool krc_is_topic_name(const void *name, size_t len);

/*
 * Copies a topic name that another process has written.  An invalid name is escaped, so that a NUL
 * cannot truncate it to a valid name.  Returns NULL if out of memory.
 */
char *krc_topic_text(struct krc_arena *arena, struct krc_bytes name);

/* Returns KRC_E_INVALID for an invalid topic name, with a message that explains the rule. */
int krc_check_topic_name(const char *name, krc_error *error) KRC_MUST_USE;

/* Returns whether a topic is named like the repartition topics that Kafka Streams purges. */
static inline bool krc_has_repartition_name(const char *topic)
{
    const char *dash = strrchr(topic, '-');
    return dash != NULL &&
           (strcmp(dash, "-repartition") == 0 ||
            (strcmp(dash, "-topic") == 0 && strcasestr(topic, "-subscription-") != NULL));
}

/* Whether `host` is a valid host name or an IPv6 address without brackets, optionally with a zone
 * (fe80::1%eth0), and `port` a valid port. */
bool krc_is_address(const void *host, size_t len, int32_t port);

#endif
