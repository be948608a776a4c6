/*
 * Other names of krc's properties: librdkafka's, and those of Confluent's clients.
 */
#ifndef KRC_CONSUMER_CONFIG_ALIASES_H
#define KRC_CONSUMER_CONFIG_ALIASES_H

#include <stdbool.h>

struct krc_alias {
    /* An alias and the property that it stands for, as static strings.  `name` is NULL if there is
     * no alias. */
    const char *name, *property;
};

/* Advances to the next alias; start with a zeroed struct.  Returns false after the last alias. */
bool krc_alias_next(struct krc_alias *alias);

/* Looks up an alias.  If `name` is not an alias, the result's `property` is `name` itself. */
struct krc_alias krc_alias_find(const char *name);

#define KRC_REGISTRY "schema.registry."

/* "ssl.X" for "schema.registry.ssl.X"; any other name is returned as it is. */
const char *krc_without_registry(const char *name);

/*
 * Whether librdkafka has both this alias and its property, and the alias takes precedence for a
 * consumer.  `name` may be NULL.
 */
bool krc_alias_overrides(const char *name);

enum { KRC_ALIAS_ROOM = 4200 };

/*
 * Converts an alias's value to the property's form: some aliases use other units, or name a file.
 * The result may point into `room`.
 */
const char *krc_alias_value(struct krc_alias alias, const char *value, char room[KRC_ALIAS_ROOM]);

/* Converts librdkafka's t, f, 1 and 0 to "true" or "false".  Returns any other value unchanged. */
const char *krc_alias_flag(const char *value);

#endif
