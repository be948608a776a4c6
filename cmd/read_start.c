/*
 * Says where krc read starts, if its command line suggests another place.
 */
#include <string.h>

#include "cmd/common/verdict.h"
#include "cmd/read.h"

struct stored_groups {
    const char *wanted;
    char other[200]; /* the first; "": none */
};

static int stop_at_wanted_group(void *arg, const char *group, const char *topic, int32_t partition,
                                const struct krc_stored *stored)
{
    struct stored_groups *groups = arg;
    (void)topic, (void)partition, (void)stored;
    if (groups->other[0] == '\0')
        snprintf(groups->other, sizeof groups->other, "%s", group);
    return strcmp(group, groups->wanted) == 0;
}

/* The consumer reports what is wrong with the store. */
static void explain_new_group(const krc_config *config)
{
    struct stored_groups groups = {*config->group_id != '\0' ? config->group_id : "default", ""};
    struct krc_store *store;
    krc_error ignored;
    if (krc_store_open_until(&store, config->store_file, KRC_STORE_READ_ONLY, &config->interrupt,
                             &ignored) < 0)
        return;
    if (krc_store_each(store, NULL, stop_at_wanted_group, &groups, &ignored) == 0 &&
        groups.other[0] != '\0')
        krc_tell(cmd_findings(), KRC_FOUND_NOTE, KRC_IN_GROUP(groups.wanted),
                 "%s has no offsets of group \"%s\", so reading starts %s; to continue a group "
                 "that it has, such as \"%s\", name that with -g",
                 config->store_file, groups.wanted,
                 krc_config_skips_existing(config) ? "by auto.offset.reset"
                                                   : "at the earliest offset",
                 groups.other);
    krc_store_close(store);
}

static void explain_group_of_file(const krc_config *config)
{
    krc_tell(cmd_findings(), KRC_FOUND_NOTE, KRC_IN_GROUP(config->group_id),
             "starting at the committed offsets of group \"%s\", because a properties file sets "
             "group.id; to read all records, add --from-beginning",
             config->group_id);
}

/* A file may be an application's, whose policy was never meant for this command. */
static void explain_unused_policy(const krc_config *config)
{
    const char *policy = krc_config_get(config, "auto.offset.reset");
    bool is_of_file = krc_config_is_from_file(config, "auto.offset.reset");
    krc_tell(cmd_findings(), is_of_file ? KRC_FOUND_NOTE : KRC_FOUND_WARNING, KRC_NOWHERE,
             "starting at the earliest offset, because auto.offset.reset=%s chooses the start only "
             "with a group or a store; to start later, use %s",
             policy, strchr(policy, ':') == NULL ? "-o latest" : "-o @TIME");
}

void read_explain_start(const struct read_options *options)
{
    const krc_config *config = options->source.config;
    bool is_stored = options->source.from.kind == CMD_STORED;
    if (is_stored && *config->store_file != '\0')
        explain_new_group(config);
    else if (options->has_start || options->commits)
        return;
    else if (is_stored && krc_config_is_from_file(config, "group.id"))
        explain_group_of_file(config);
    else if (!is_stored && krc_config_skips_existing(config))
        explain_unused_policy(config);
}
