/*
 * Builds the handle and the options of krc-admin.h from a command's flags.
 */
#include "cmd/common/admin.h"

#include "cmd/common/report.h"

int cmd_open_admin(krc_config *config, const char *store, bool has_log, krc_admin **admin,
                   krc_error *error)
{
    *admin = NULL;
    if (store != NULL && store[0] == '\0') /* the property would mean: no store */
        return cmd_error(error, KRC_E_INVALID, "the name of the offset store is empty");
    int rc = krc_config_set(config, "offset.store.file", store == NULL ? "" : store, error);
    if (rc == KRC_OK && !has_log)
        rc = krc_config_set(config, "log.dirs", "", error);
    return rc < 0 ? rc : krc_admin_open(admin, config, error);
}

static int create(krc_options **options, krc_error *error)
{
    if (*options == NULL && (*options = krc_options_new()) == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    return KRC_OK;
}

int cmd_set_options(krc_options **options, const struct cmd_option *list, krc_error *error)
{
    int rc = create(options, error);
    for (; rc == KRC_OK && list->name != NULL; list++) {
        if (list->flag != NULL)
            rc = krc_options_set_label(*options, list->name, list->flag, error);
        if (rc == KRC_OK && list->value != NULL)
            rc = krc_options_set(*options, list->name, list->value, error);
    }
    return rc;
}

int cmd_select_option(krc_options **options, const char *topic, int32_t partition, krc_error *error)
{
    int rc = create(options, error);
    return rc < 0 ? rc : krc_options_select(*options, topic, partition, error);
}

struct naming {
    krc_options **options;
    int left; /* of a range such as 0-2000000000, the first ones show that it is wrong */
    krc_error *error;
};

static int name_partition(void *arg, const char *topic, int32_t partition)
{
    struct naming *n = arg;
    return n->left-- == 0 ? 1 : cmd_select_option(n->options, topic, partition, n->error);
}

int cmd_select_named(krc_options **options, const struct krc_topic_set *selection, krc_error *error)
{
    int rc = KRC_OK;
    for (size_t i = 0; rc >= 0 && i < selection->count; i++)
        if (krc_topic_set_name(selection, i)[0] != '^')
            rc = cmd_select_option(options, krc_topic_set_name(selection, i), KRC_ALL_PARTITIONS,
                                   error);
    return rc < 0 ? rc
                  : krc_topic_set_each_named(selection, name_partition,
                                             &(struct naming){options, 100000, error});
}
