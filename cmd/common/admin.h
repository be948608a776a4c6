/* Builds the handle and the options of krc-admin.h from a command's flags. */
#ifndef KRC_CMD_ADMIN_H
#define KRC_CMD_ADMIN_H

#include <krc-admin.h>

#include "cmd/common/library.h"

/*
 * Opens an admin handle.  The flags override a properties file: `store` may be NULL, and without
 * `has_log` the configuration's log directories are not used.
 */
int cmd_open_admin(krc_config *config, const char *store, bool has_log, krc_admin **admin,
                   krc_error *error) KRC_MUST_USE;

struct cmd_option {
    const char *name; /* NULL ends a list */
    /* The option's value, or NULL to leave the option unset. */
    const char *value;
    /* The flag by which the library's messages refer to the option, or NULL if they never mention
     * it. */
    const char *flag;
};

/* Converts a condition to the value of a boolean option. */
#define CMD_IF(condition) ((condition) ? "true" : NULL)

/* Sets options; `*options` is created if it is NULL, and the caller frees it in any case. */
int cmd_set_options(krc_options **options, const struct cmd_option *list,
                    krc_error *error) KRC_MUST_USE;
#define CMD_OPTIONS(...) ((const struct cmd_option[]){__VA_ARGS__, {NULL, NULL, NULL}})

/* Adds a partition to the selection of `*options`, which is created as in cmd_set_options. */
int cmd_select_option(krc_options **options, const char *topic, int32_t partition,
                      krc_error *error) KRC_MUST_USE;

/* Adds the topics and partitions that the user has named to `*options`, so that the library checks
 * whether they exist. */
int cmd_select_named(krc_options **options, const struct krc_topic_set *selection,
                     krc_error *error) KRC_MUST_USE;

#endif
