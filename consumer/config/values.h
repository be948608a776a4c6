/*
 * How the values of properties are read.
 */
#ifndef KRC_CONSUMER_CONFIG_VALUES_H
#define KRC_CONSUMER_CONFIG_VALUES_H

#include "consumer/config/config.h"
#include "kafka/groups/assign.h"

struct krc_property_row;

/* Reads a value into the configuration.  KRC_E_INVALID: it is not valid; KRC_E_UNSUPPORTED: krc
 * does not support it. */
typedef int krc_value_fn(krc_config *config, const struct krc_property_row *row, const char *value,
                         krc_error *error);

/* A row of the table of properties (consumer/config/properties.h).  Its texts are one string,
 * because each pointer in a table costs a relocation. */
struct krc_property_row {
    const char *name;    /* after its NUL come the texts of enum krc_row_text, each with a NUL */
    krc_value_fn *parse; /* NULL: any text is valid */
    size_t field;        /* offset in krc_config, where `parse` needs one */
    int64_t min, max;    /* of a number; `max` also: the longest text in bytes, 0 for no limit */
};

enum krc_row_text {
    KRC_ROW_TYPE = 1, /* as in struct krc_property */
    KRC_ROW_DEFAULT,
    KRC_ROW_CHOICES, /* in the order of their numbers, separated by blanks; "": it is no choice */
};

const char *krc_row_text(const struct krc_property_row *row, enum krc_row_text which);

krc_value_fn krc_value_text;                 /* into a char * */
krc_value_fn krc_value_number, krc_value_ms; /* into an int64_t, as the choices are */
krc_value_fn krc_value_choice;

krc_value_fn krc_value_seconds, krc_value_fraction; /* as milliseconds; as thousandths */

/* These know their own fields. */
krc_value_fn krc_value_log_dirs, krc_value_servers, krc_value_reset, krc_value_tls_versions;
krc_value_fn krc_value_trace;

/* These are only checked; krc_config_text has the value, and krc_config_get hides a secret. */
krc_value_fn krc_value_secret, krc_value_token_url, krc_value_assignors;

/* These functions manage config->log_dirs. */
int krc_log_dirs_add(krc_config *config, const char *path, size_t len,
                     krc_error *error) KRC_MUST_USE;
void krc_log_dirs_free(krc_config *config);

/*
 * Parses the next entry of partition.assignment.strategy.  Returns the assignor's short name, or
 * NULL if it is unknown.  Sets `*name` to the entry as it was written.
 */
const char *krc_next_assignor(const char **text, struct krc_bytes *name);

#endif
