/*
 * What only the command needs of a configuration.
 */
#ifndef KRC_CONSUMER_CONFIG_FOR_COMMAND_H
#define KRC_CONSUMER_CONFIG_FOR_COMMAND_H

#include <krc.h>

#include "offsets/offsets.h"

/* Why a property of Kafka's clients is not needed, if it only says what krc does anyway; else NULL. */
const char *krc_config_needless(const char *name, const char *value);

/* A replay of a cluster calls `caught_up` several times a second, like the callbacks of its options
 * and with their `arg`: whether it has read all of its partitions to their present ends. */
void krc_config_set_caught_up(krc_config *config, void (*caught_up)(void *arg, bool is_caught_up));

/* Lets `config` use the OAuth tokens of `other`, where it would get them in the same way. */
void krc_config_share_tokens(krc_config *config, const krc_config *other);

/* auto.offset.reset, however it was spelled. */
enum krc_reset_policy krc_config_reset_policy(const krc_config *config);

/* NULL: there are no more. */
const char *krc_config_log_dir(const krc_config *config, size_t i);
/* As in config.h. */
krc_config *krc_config_copy(const krc_config *config);

#endif
