/*
 * Words the commands that warnings suggest for the target.
 */
#include "migrate/suggestions.h"

#include <stdio.h>
#include <string.h>

#include "base/shell.h"

enum { FLAGS_SIZE = 2048 };

/* Appends as much as fits. */
static void append(char *text, size_t size, const char *more)
{
    size_t len = strlen(text);
    snprintf(text + len, size - len, "%s", more);
}

static void append_flag(char *text, size_t size, const char *flag, const char *value)
{
    append(text, size, " ");
    append(text, size, KRC_SHELL(flag, value));
}

int krc_describe_target(const krc_admin *target, krc_plan *plan, struct krc_target_flags *flags,
                        krc_error *error)
{
    const krc_config *config = target->config;
    char store[FLAGS_SIZE] = "", all[FLAGS_SIZE] = "";
    if (target->store != NULL)
        append_flag(store, sizeof store, "--store", target->store);
    append(all, sizeof all, store);
    if (krc_admin_has_cluster(target))
        append_flag(all, sizeof all, "-b", config->bootstrap_servers);
    for (size_t i = 0; i < config->log_dir_count; i++)
        append_flag(all, sizeof all, "-d", config->log_dirs[i]);
    for (size_t i = 0; i < target->config_file_count; i++)
        append_flag(all, sizeof all, "-F", target->config_files[i]);
    const char *texts[] = {target->store != NULL ? store : all, all};
    KRC_TRY(krc_plan_keep_text(plan, &texts[0], error));
    KRC_TRY(krc_plan_keep_text(plan, &texts[1], error));
    *flags = (struct krc_target_flags){texts[0], texts[1]};
    return KRC_OK;
}

bool krc_suggested_add(struct krc_suggested *s, const char *group, const char *topic,
                       int32_t partition)
{
    size_t len = s->group == NULL ? 0 : strlen(s->partitions);
    if (len > 0 && (strcmp(s->group, group) != 0 || strcmp(s->topic, topic) != 0 ||
                    len + sizeof ",2147483647" > sizeof s->partitions))
        return false;
    s->group = group;
    s->topic = topic;
    snprintf(s->partitions + len, sizeof s->partitions - len, "%s%d", len > 0 ? "," : "",
             (int)partition);
    return true;
}

static const char *suggest(const char *action, const struct krc_suggested *s, const char *target,
                           const char *more, char text[KRC_COMMAND_SIZE])
{
    snprintf(text, KRC_COMMAND_SIZE, "krc offsets %s %s:%s", action, KRC_SHELL("-t", s->topic),
             s->partitions);
    append_flag(text, KRC_COMMAND_SIZE, "-g", s->group);
    append(text, KRC_COMMAND_SIZE, target);
    append(text, KRC_COMMAND_SIZE, more);
    return text;
}

const char *krc_suggest_delete(const struct krc_suggested *s, const struct krc_target_flags *flags,
                               char text[KRC_COMMAND_SIZE])
{
    return suggest("delete", s, flags->of_offsets, " --execute", text);
}

const char *krc_suggest_log_end(const struct krc_suggested *s, const struct krc_target_flags *flags,
                                char text[KRC_COMMAND_SIZE])
{
    return suggest("reset", s, flags->with_logs, " --to-latest --execute", text);
}
