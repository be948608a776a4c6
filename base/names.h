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

/* Kafka's rule: 1 to 249 of these characters, but not "." or "..". */
bool krc_is_topic_name(const void *name, size_t len);

/* A topic's name as another process has written it, copied as text.  An invalid one is made
 * printable, so that a NUL does not cut it to a valid one.  NULL: out of memory. */
char *krc_topic_text(struct krc_arena *arena, struct krc_bytes name);

/* KRC_E_INVALID, and the message explains the rule. */
int krc_check_topic_name(const char *name, krc_error *error) KRC_MUST_USE;

/* As Kafka Streams names the topics that it purges. */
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
