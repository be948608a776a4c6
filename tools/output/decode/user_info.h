/*
 * The user and password for a schema registry, by basic.auth.credentials.source.
 */
#ifndef KRC_OUTPUT_DECODE_USER_INFO_H
#define KRC_OUTPUT_DECODE_USER_INFO_H

#include "consumer/config/secrets.h"

/* Gets USER:PASSWORD, or "".  `in_url` is what schema.registry.url has. */
int krc_user_info_of(struct krc_secrets *secrets, const krc_config *config, const char *in_url,
                     const char **user_info, krc_error *error) KRC_MUST_USE;

#endif
