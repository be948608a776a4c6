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
    /* The property's name.  The texts of enum krc_row_text follow its NUL, each with a NUL of its
     * own. */
    const char *name;
    krc_value_fn *parse; /* NULL: any text is valid */
    size_t field;        /* the offset of the krc_config field that `parse` writes, if any */
    /* The range of a number.  For a text, `max` is the maximum length in bytes, or 0 for no
     * limit. */
    int64_t min, max;
};

enum krc_row_text {
    KRC_ROW_TYPE = 1, /* as in struct krc_property */
    KRC_ROW_DEFAULT,
    /* The allowed values, separated by blanks and in the order of their numbers.  It is "" if the
     * property is not a choice. */
    KRC_ROW_CHOICES,
};

const char *krc_row_text(const struct krc_property_row *row, enum krc_row_text which);

krc_value_fn krc_value_text; /* stores the value in a char * field */
/* These parsers store the value in an int64_t field, as the parsers of choices do. */
krc_value_fn krc_value_number, krc_value_ms;
krc_value_fn krc_value_choice;

/* The first parser stores seconds as milliseconds, and the second a fraction as thousandths. */
krc_value_fn krc_value_seconds, krc_value_fraction;

/* Each of these parsers writes to a fixed field of krc_config. */
krc_value_fn krc_value_log_dirs, krc_value_servers, krc_value_reset, krc_value_tls_versions;
krc_value_fn krc_value_trace;

/* These parsers only validate the value, which krc_config_text returns later.  krc_config_get hides
 * the value of a secret. */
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
