/*
 * Resolves values of the form file:PATH or env:NAME, and holds the secrets that they refer to.
 */
#ifndef KRC_CONSUMER_CONFIG_SECRETS_H
#define KRC_CONSUMER_CONFIG_SECRETS_H

#include "consumer/config/config.h"

enum { KRC_OWNED_SECRETS = 48 };

struct krc_secrets {
    struct krc_buffer owned[KRC_OWNED_SECRETS];
    size_t count;
    uint64_t stamp;  /* changes when any watched file changes; 0: there are no files */
    bool has_stream; /* some file, such as a pipe, cannot be read twice */
};

/* Includes the state of a file or directory in `stamp`, so that a later change is noticed.  Call it
 * before reading the file. */
void krc_secrets_watch(struct krc_secrets *secrets, const char *path);

/*
 * Resolves a value of `property`.  The result is valid until krc_secrets_free.  KRC_E_INVALID: no
 * such variable.  KRC_E_NOT_FOUND, KRC_E_IO, KRC_E_TOO_LARGE: the file cannot be read.
 */
int krc_secret_resolve(struct krc_secrets *secrets, const char *property, const char *value,
                       const char **out, krc_error *error) KRC_MUST_USE;

/* Like krc_secret_resolve, for the property's value in `config`. */
int krc_secret_of(struct krc_secrets *secrets, const krc_config *config, const char *property,
                  const char **out, krc_error *error) KRC_MUST_USE;

/* Takes ownership of a string. */
void krc_secret_keep(struct krc_secrets *secrets, struct krc_buffer text, const char **out);

void krc_secrets_free(struct krc_secrets *secrets); /* also overwrites the secrets */

#endif
