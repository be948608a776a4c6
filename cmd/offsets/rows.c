/*
 * Fetches committed offsets or reads them from a file, selects them, and reports what is missing.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/common/report.h"
#include "cmd/common/verdict.h"
#include "cmd/offsets/offsets.h"

int offsets_select(const struct krc_topic_set *selection, const krc_committed_list *all,
                   krc_committed_list **selected, krc_error *error)
{
    const struct krc_committed *row;
    *selected = krc_committed_list_new();
    int rc = *selected == NULL ? cmd_error(error, KRC_E_NOMEM, "out of memory") : KRC_OK;
    for (size_t i = 0; rc == KRC_OK && (row = krc_committed_at(all, i)) != NULL; i++)
        if (cmd_selects(selection, row->topic, row->partition))
            rc = krc_committed_put_from(*selected, all, i, error);
    return rc;
}

int offsets_add_partition(krc_committed_list *list, const char *group, const char *topic,
                          int32_t partition, krc_error *error)
{
    return krc_committed_find(list, group, topic, partition) != NULL
               ? KRC_OK
               : krc_committed_put(list, group, topic, partition, -1, error);
}

/* Adds the nearest group to an error that names a missing one. */
static void name_nearest(krc_admin *admin, const char *group, krc_error *error)
{
    struct krc_nearest nearest = krc_nearest(group);
    krc_group_list *groups;
    const struct krc_group *g;
    if (krc_admin_describe_groups(admin, NULL, NULL, &groups, NULL) < 0)
        return;
    for (size_t i = 0; (g = krc_group_at(groups, i)) != NULL; i++)
        krc_nearest_consider(&nearest, g->id, strlen(g->id));
    size_t len = strlen(error->message);
    if (krc_nearest_is_near(&nearest))
        snprintf(error->message + len, sizeof error->message - len, "; the nearest is \"%.*s\"",
                 (int)nearest.len, nearest.name);
    krc_group_list_free(groups);
}

static int fetch(krc_admin *admin, const char *group, struct offsets_rows *rows, krc_error *error)
{
    *rows = (struct offsets_rows){0};
    krc_options *settings = krc_options_new();
    int rc = settings == NULL ? cmd_error(error, KRC_E_NOMEM, "out of memory")
                              : krc_options_set(settings, "partial", "true", error);
    if (rc >= 0)
        rc = krc_admin_fetch_offsets(admin, group, settings, &rows->all, &rows->groups, error);
    krc_options_free(settings);
    offsets_report_left_out(rows->all);
    return rc;
}

int offsets_fetch(krc_admin *admin, const char *store, const char *group, struct offsets_rows *rows,
                  krc_error *error)
{
    int rc = fetch(admin, group, rows, error);
    return rc == KRC_E_NOT_FOUND && store != NULL && access(store, F_OK) == 0 ? KRC_OK : rc;
}

int offsets_load(const struct offsets_options *options, krc_admin *admin, const char *group,
                 struct offsets_rows *rows, krc_error *error)
{
    int rc = offsets_fetch(admin, options->store, group, rows, error);
    return rc < 0 ? rc : offsets_select(&options->source.selection, rows->all, &rows->list, error);
}

int offsets_load_known(const struct offsets_options *options, krc_admin *admin,
                       struct offsets_rows *rows, krc_error *error)
{
    int rc = fetch(admin, options->group, rows, error);
    if (rc == KRC_E_NOT_FOUND && options->group != NULL)
        name_nearest(admin, options->group, error);
    return rc < 0 ? rc : offsets_select(&options->source.selection, rows->all, &rows->list, error);
}

int offsets_load_to_show(const struct offsets_options *options, krc_admin *admin,
                         struct offsets_rows *rows, krc_error *error)
{
    int rc = offsets_load_known(options, admin, rows, error);
    if (rc == KRC_OK && options->group == NULL)
        rc = krc_admin_check_hidden_groups(admin, KRC_FOUND_NOTE, error);
    return rc < 0 ? rc : KRC_OK;
}

int offsets_check_hidden_groups(krc_admin *admin, krc_error *error)
{
    int rc = krc_admin_may_hide_groups(admin, error);
    return rc < 0 ? rc : KRC_OK;
}

void offsets_free(struct offsets_rows *rows)
{
    krc_committed_list_free(rows->list);
    krc_group_list_free(rows->groups);
    krc_committed_list_free(rows->all);
}

struct krc_existing offsets_logs(const struct offsets_options *options, const krc_admin *admin)
{
    return (struct krc_existing){.has_no = options->source.has_servers
                                               ? "the cluster has no"
                                               : "the log directories have no",
                                 .handle = krc_admin_source(admin)};
}

/* Distinguishes a topic without committed offsets from one that does not exist. */
static int explain_missing(const struct offsets_options *options, const krc_admin *admin,
                           const krc_committed_list *all, size_t i, bool omits_nearest,
                           krc_error *error)
{
    char has_no[400];
    const char *topic = krc_topic_set_name(&options->source.selection, i);
    struct krc_existing known = offsets_logs(options, admin);
    known.omits_nearest = omits_nearest;
    if (known.handle != NULL && topic[0] != '^' && !krc_topic_exists(&known, topic))
        return krc_fail_missing_topic(&known, topic, NULL, error);
    if (options->file != NULL)
        snprintf(has_no, sizeof has_no, "the file has no offset of");
    else if (options->group_count > 1)
        snprintf(has_no, sizeof has_no, "none of these groups has a committed offset of");
    else if (options->group == NULL)
        snprintf(has_no, sizeof has_no, "no group has a committed offset of");
    else
        snprintf(has_no, sizeof has_no, "group \"%s\" has no committed offset of", options->group);
    known = (struct krc_existing){.has_no = has_no, .list = all, .omits_nearest = omits_nearest};
    return krc_fail_unmatched(&known, &options->source.selection, i, error);
}

int offsets_missing(const struct offsets_options *options, const krc_admin *admin,
                    const krc_committed_list *all, size_t i, krc_error *error)
{
    return explain_missing(options, admin, all, i, false, error);
}

bool offsets_report_missing(const struct offsets_options *options, const krc_admin *admin,
                            const struct offsets_rows *rows)
{
    const struct krc_existing selected = {.list = rows->list};
    krc_error error;
    size_t *unknown, count;
    if (krc_find_unmatched(&selected, &options->source.selection, &unknown, &count, &error) < 0)
        return cmd_fail(&error) == CMD_FAILED;
    for (size_t i = 0; i < count; i++) {
        (void)explain_missing(options, admin, rows->all, unknown[i], i >= KRC_SUGGESTIONS_MAX,
                              &error);
        (void)cmd_fail(&error);
    }
    free(unknown);
    return count > 0;
}

void offsets_report_left_out(const krc_committed_list *list)
{
    const char *topic = krc_committed_left_out(list);
    if (topic != NULL)
        cmd_say("left out offsets of topics without a valid name, such as \"%s\"", topic);
}

bool offsets_report_failures(const struct offsets_rows *rows)
{
    const struct krc_group *group;
    bool failed = false;
    for (size_t i = 0; (group = krc_group_at(rows->groups, i)) != NULL; i++)
        if (group->error.code < 0) {
            cmd_fail(&group->error);
            failed = true;
        }
    return failed;
}

void offsets_report_group_members(const struct krc_group *group)
{
    const struct krc_member *member;
    char *text = NULL;
    size_t len;
    if (group->member_count == 0)
        return;
    FILE *list = open_memstream(&text, &len);
    for (size_t i = 0; list != NULL && (member = krc_group_member(group, i)) != NULL; i++)
        fprintf(list, "%s %s (%s, %s)", i == 0 ? "" : ",", member->id, member->client_id,
                member->host);
    if (list != NULL)
        fclose(list);
    cmd_say("group %s has active members, which may commit new offsets:%s", group->id,
            text == NULL ? " out of memory" : text);
    free(text);
}

void offsets_report_members(const krc_group_list *groups, const krc_committed_list *list)
{
    const struct krc_committed *row;
    const char *last = "";
    for (size_t i = 0; (row = krc_committed_at(list, i)) != NULL; i++) {
        const struct krc_group *group = krc_group_find(groups, row->group);
        if (group != NULL && strcmp(group->id, last) != 0)
            offsets_report_group_members(group);
        last = row->group;
    }
}

bool offsets_have_log(const struct offsets_options *options)
{
    return options->source.log_dir != NULL || options->source.has_servers;
}

/* A list of all topics leaves out those that we may not describe; asked by name, a broker says so.
 * Those that do not exist are reported later. */
static int load_topics(const struct krc_topic_set *selection, krc *source, krc_error *error)
{
    const char **topics = krc_topic_set_names(selection);
    size_t count = 0;
    if (topics == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    for (size_t i = 0; i < selection->count; i++)
        if (topics[i][0] != '^')
            topics[count++] = topics[i];
    int rc = count == 0 ? KRC_OK : krc_load_existing_topics(source, topics, count, error);
    free(topics);
    return rc;
}

int offsets_open(const struct offsets_options *options, krc_admin **admin, krc_error *error)
{
    const struct cmd_source *source = &options->source;
    int rc =
        cmd_open_admin(source->config, options->store, offsets_have_log(options), admin, error);
    return rc == KRC_OK && source->has_servers
               ? load_topics(&source->selection, krc_admin_source(*admin), error)
               : rc;
}

int offsets_copy_group(krc_committed_list *to, const krc_committed_list *from, const char *group,
                       krc_error *error)
{
    const struct krc_committed *row;
    size_t first = 0;
    for (size_t end = krc_committed_count(from); first < end;)
        if (strcmp(krc_committed_at(from, (first + end) / 2)->group, group) < 0)
            first = (first + end) / 2 + 1;
        else
            end = (first + end) / 2;
    for (size_t i = first;
         (row = krc_committed_at(from, i)) != NULL && strcmp(row->group, group) == 0; i++)
        KRC_TRY(krc_committed_put_from(to, from, i, error));
    return KRC_OK;
}

/* Replaces a file's rows by those of the named groups, each of which must have some. */
static int keep_named_groups(const struct offsets_options *options, const char *path,
                             krc_committed_list **list, krc_error *error)
{
    krc_committed_list *all = *list;
    *list = krc_committed_list_new();
    int rc = *list == NULL ? cmd_error(error, KRC_E_NOMEM, "out of memory") : KRC_OK;
    for (size_t i = 0; rc == KRC_OK && i < options->group_count; i++) {
        size_t before = krc_committed_count(*list);
        rc = offsets_copy_group(*list, all, options->groups[i], error);
        if (rc == KRC_OK && krc_committed_count(*list) == before)
            rc = cmd_error(error, KRC_E_NOT_FOUND,
                           "%s has no selected offsets of group \"%s\"; to apply the file's "
                           "offsets to this group, name no other group",
                           path, options->groups[i]);
    }
    krc_committed_list_free(all);
    return rc;
}

int offsets_read(const struct offsets_options *options, krc_admin *admin, const char *path,
                 const char *purpose, krc_committed_list **list, krc_error *error)
{
    krc_committed_list *all = NULL;
    krc_options *settings = NULL;
    *list = NULL;
    int rc = cmd_set_options(&settings, CMD_OPTIONS({"group", options->group, NULL}), error);
    if (rc == KRC_OK)
        rc = krc_admin_read_offsets(admin, path, settings, &all, error);
    if (rc == KRC_OK)
        rc = offsets_select(&options->source.selection, all, list, error);
    if (rc == KRC_OK && options->group_count > 1)
        rc = keep_named_groups(options, path, list, error);
    if (rc == KRC_OK && krc_committed_count(*list) == 0)
        rc = cmd_error(error, KRC_E_INVALID, "%s has no offsets to %s%s",
                       strcmp(path, "-") == 0 ? "standard input" : path, purpose,
                       krc_committed_count(all) > 0 ? " in the selected partitions" : "");
    krc_options_free(settings);
    krc_committed_list_free(all);
    return rc;
}
