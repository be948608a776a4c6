/*
 * krc offsets migrate: selects the group's offsets, makes the plan, and applies it.
 */
#include <krc-bindings.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/common/left_out.h"
#include "base/kind.h"
#include "cmd/common/report.h"
#include "cmd/common/verdict.h"
#include "cmd/offsets/migrate.h"

/* ---- What is moved --------------------------------------------------------------------------- */

/* A warning of a side's client, such as "no broker can be reached", says which side it concerns. */
static void add_note_of_side(void *place, const struct krc_event *note)
{
    struct krc_event named = *note;
    if (note->type == KRC_EVENT_NOTE && krc_event_level(note) <= KRC_LEVEL_WARNING)
        snprintf(named.message, sizeof named.message, "in the %s: %.*s",
                 ((const struct migrate_place *)place)->side, (int)sizeof named.message - 32,
                 note->message);
    krc_findings_add_event(cmd_findings(), &named);
}

int migrate_open(struct migrate_place *place, krc_error *error)
{
    krc_config *config = place->source.config;
    bool has_log = place->servers != NULL || place->source.log_dir != NULL;
    /* the level of the search: this saves the handle a second connection */
    int rc = krc_config_set(config, "isolation.level", "read_committed", error);
    krc_config_set_note(config, add_note_of_side, place);
    if (rc == KRC_OK)
        rc = cmd_open_admin(config, place->store, has_log, &place->admin, error);
    if (rc == KRC_OK) {
        place->admin->config_files = place->config_files;
        place->admin->config_file_count = place->config_file_count;
    }
    return krc_in_side(place->side, rc, error);
}

/* Names each topic once, however many groups have it. */
static int report_unselected(const struct migrate *m, const krc_committed_list *all,
                             krc_error *error)
{
    const struct krc_committed *row;
    struct cmd_left_out left_out = {.more = 0};
    krc_committed_list *topics = krc_committed_list_new();
    int rc = topics == NULL ? cmd_error(error, KRC_E_NOMEM, "out of memory") : KRC_OK;
    for (size_t i = 0; rc == KRC_OK && (row = krc_committed_at(all, i)) != NULL; i++)
        if (row->offset >= 0 &&
            !cmd_selects(&m->from.source.selection, row->topic, row->partition) &&
            krc_committed_find(topics, "", row->topic, 0) == NULL)
            rc = krc_committed_put(topics, "", row->topic, 0, 0, error);
    for (size_t i = 0; rc == KRC_OK && (row = krc_committed_at(topics, i)) != NULL; i++)
        cmd_leave_out(&left_out, row->topic);
    cmd_report_left_out(
        &left_out, cmd_say,
        migrate_only_group(m) != NULL
            ? "-t and -p do not select all partitions for which the group has offsets"
            : "-t and -p do not select all partitions for which the groups have offsets");
    krc_committed_list_free(topics);
    return rc;
}

/* Removes the topics from `unknown` that the source has, and that merely have no committed offset. */
static int keep_missing(const struct migrate *m, size_t *unknown, size_t *count, krc_error *error)
{
    const struct krc_existing logs = {.handle = krc_admin_source(m->from.admin)};
    size_t *missing, missing_count, kept = 0;
    if (logs.handle == NULL || *count == 0)
        return KRC_OK;
    int rc = krc_find_unmatched(&logs, &m->from.source.selection, &missing, &missing_count, error);
    for (size_t i = 0; i < *count; i++)
        for (size_t k = 0; k < missing_count; k++)
            if (missing[k] == unknown[i])
                unknown[kept++] = missing[k];
    free(missing);
    *count = kept;
    return rc;
}

/* Fails if a selected topic is probably misspelt, or if no offset is selected. */
static int check_selected(const struct migrate *m, const krc_committed_list *all, krc_error *error)
{
    char has_no[400] = "no selected group has a committed offset of";
    const struct krc_topic_set *selection = &m->from.source.selection;
    const struct krc_existing known = {.has_no = has_no, .list = all};
    const struct krc_committed *row;
    size_t count = 0, *unknown, unknown_count;
    for (size_t i = 0; (row = krc_committed_at(all, i)) != NULL; i++)
        if (row->offset >= 0 && cmd_selects(selection, row->topic, row->partition))
            count++;
    if (migrate_only_group(m) != NULL)
        snprintf(has_no, sizeof has_no, "group \"%s\" has no committed offset of",
                 migrate_only_group(m));
    int rc = krc_find_unmatched(&known, selection, &unknown, &unknown_count, error);
    if (rc == KRC_OK && count > 0)
        rc = keep_missing(m, unknown, &unknown_count, error);
    if (rc == KRC_OK && unknown_count > 0)
        rc = krc_fail_unmatched(&known, selection, unknown[0], error);
    free(unknown);
    if (rc < 0 || count > 0)
        return rc;
    return cmd_error(error, KRC_E_NOT_FOUND, "nothing to migrate: %s these partitions", has_no);
}

/* By name, because a list of all groups leaves out those that we may not describe. */
static int fetch_named(krc_admin *admin, const char *group, krc_committed_list *all,
                       krc_error *error)
{
    struct offsets_rows one;
    int rc = offsets_fetch(admin, NULL, group, &one, error);
    if (rc == KRC_OK && krc_committed_count(one.all) == 0)
        rc = cmd_error(error, KRC_E_NOT_FOUND, "group \"%s\" has no committed offset", group);
    for (size_t i = 0; rc == KRC_OK && i < krc_committed_count(one.all); i++)
        rc = krc_committed_put_from(all, one.all, i, error);
    offsets_free(&one);
    return rc;
}

static int fetch_groups(const struct migrate *m, krc_admin *admin, struct offsets_rows *rows,
                        krc_error *error)
{
    if (m->group_count <= 1)
        return offsets_fetch(admin, m->from.store, migrate_only_group(m), rows, error);
    rows->all = krc_committed_list_new();
    int rc = rows->all == NULL ? cmd_error(error, KRC_E_NOMEM, "out of memory") : KRC_OK;
    for (size_t i = 0; rc == KRC_OK && i < m->group_count; i++)
        rc = fetch_named(admin, m->groups[i], rows->all, error);
    return rc;
}

/* --same-offsets reads no records of -b, so a store need not be of that cluster.  It is not after
 * an earlier run has moved it in place. */
static int fetch_source(const struct migrate *m, struct offsets_rows *rows, krc_error *error)
{
    const struct migrate_place *from = &m->from;
    krc_admin *store = NULL;
    if (from->store == NULL || from->servers == NULL || !m->same_offsets)
        return fetch_groups(m, from->admin, rows, error);
    krc_config *config = krc_config_new();
    int rc = config == NULL ? cmd_error(error, KRC_E_NOMEM, "out of memory")
                            : cmd_open_admin(config, from->store, false, &store, error);
    if (rc == KRC_OK)
        rc = fetch_groups(m, store, rows, error);
    krc_admin_close(store);
    krc_config_free(config);
    return rc;
}

/* The other groups are still moved. */
static void report_unreadable_groups(const krc_group_list *groups)
{
    const struct krc_group *group;
    for (size_t i = 0; (group = krc_group_at(groups, i)) != NULL; i++) {
        krc_error why = group->error;
        if (krc_in_side(KRC_SOURCE, why.code, &why) < 0)
            krc_tell_error(cmd_findings(), KRC_FOUND_GROUPS_MISSING, &why);
    }
}

/* Leaves only the selected rows. */
static int select_offsets(const struct migrate *m, struct offsets_rows *rows, krc_error *error)
{
    int rc = report_unselected(m, rows->all, error);
    if (rc == KRC_OK)
        rc = check_selected(m, rows->all, error);
    if (rc < 0 ||
        (m->from.source.selection.count == 0 && m->from.source.selection.partitions == NULL))
        return rc;
    krc_committed_list *all = rows->all;
    rows->all = NULL;
    rc = offsets_select(&m->from.source.selection, all, &rows->all, error);
    krc_committed_list_free(all);
    return rc;
}

static void show_search(void *arg, const struct krc_progress *progress)
{
    struct migrate *m = arg;
    char what[80];
    if (progress->change == NULL) {
        snprintf(what, sizeof what, "offsets found, %" PRId64 " unread records compared",
                 progress->read->records);
        cmd_progress_count(&m->progress, progress->done, progress->total, what);
        return;
    }
    if (m->prints_at_once || progress->done == progress->total)
        cmd_wipe_progress();
    if (m->prints_at_once)
        puts(progress->change->migration->json);
}

int migrate_set_search_options(struct migrate *m, krc_error *error)
{
    char window_ms[24], unread_max[24];
    snprintf(window_ms, sizeof window_ms, "%" PRId64, m->window_ms);
    snprintf(unread_max, sizeof unread_max, "%" PRId64, m->unread_max);
    cmd_progress_begin(&m->progress, true);
    int rc = cmd_set_options(
        &m->options,
        CMD_OPTIONS({"same-offsets", CMD_IF(m->same_offsets), NULL},
                    {"count-records", "true", NULL},
                    {"window-ms", m->window_ms < 0 ? NULL : window_ms, NULL},
                    {"unread-max", m->unread_max < 0 ? NULL : unread_max, "--unread-max"},
                    {"ignore-timestamps", CMD_IF(m->ignores_timestamps), "--ignore-timestamps"},
                    {"ignore-headers", CMD_IF(m->ignores_headers), "--ignore-headers"},
                    {"ignore-header", NULL, "--ignore-header"}, {"map-topic", NULL, "--map-topic"}),
        error);
    if (rc == KRC_OK)
        krc_options_set_progress(m->options, show_search, m);
    return rc;
}

static int set_options(struct migrate *m, krc_error *error)
{
    m->prints_at_once = m->json && !m->execute && migrate_only_group(m) != NULL;
    int rc = migrate_set_search_options(m, error);
    if (rc == KRC_OK)
        rc = cmd_set_options(
            &m->options,
            CMD_OPTIONS({"to-group", m->to_group, "--to-group"}, {"report", m->report, NULL},
                        {"no-json", CMD_IF(!m->prints_at_once), NULL},
                        {"skip-active", CMD_IF(migrate_only_group(m) == NULL), NULL},
                        {"drop-metadata", CMD_IF(m->drops_metadata), "--drop-metadata"},
                        {"force", CMD_IF(m->force), "--force"}),
            error);
    return rc;
}

/* ---- All of it ------------------------------------------------------------------------------- */

/* A dry run needs no permission on the target's groups. */
static int check_target(const krc_plan *plan, krc_error *error)
{
    const struct krc_group *there;
    for (size_t i = 0; (there = krc_group_at(krc_plan_groups(plan), i)) != NULL; i++)
        if (there->error.code == KRC_E_REFUSED) {
            cmd_say("cannot tell whether the group is already ahead in the target: %s",
                    there->error.message);
        } else if (there->error.code < 0) {
            *error = there->error;
            return krc_in_side(KRC_TARGET, error->code, error);
        }
    return KRC_OK;
}

static int carry_out(const struct migrate *m, krc_plan *plan, krc_error *error)
{
    int rc = m->json ? KRC_OK : migrate_print_plan(m, plan, error);
    if (rc < 0)
        return rc;
    rc = m->execute ? krc_admin_apply(m->to.admin, plan, NULL, error) : check_target(plan, error);
    offsets_report_left_out(krc_plan_old_offsets(plan));
    if (m->json && !m->prints_at_once)
        krc_plan_print_json(plan, stdout);
    krc_findings_add_plan(cmd_findings_of_table(), plan);
    migrate_summarize(m, plan);
    if (rc == KRC_OK && !m->execute)
        cmd_say_dry_run("dry run: nothing changed; use --execute to apply");
    return rc;
}

int migrate_run(struct migrate *m)
{
    struct offsets_rows rows = {0};
    krc_plan *plan = NULL;
    krc_error error;
    int rc = set_options(m, &error);
    if (rc == KRC_OK)
        rc = migrate_open(&m->from, &error);
    if (rc == KRC_OK)
        rc = migrate_open(&m->to, &error);
    if (rc == KRC_OK)
        rc = krc_in_side(KRC_SOURCE, fetch_source(m, &rows, &error), &error);
    report_unreadable_groups(rows.groups);
    if (rc == KRC_OK && m->all_groups)
        rc = krc_in_side(KRC_SOURCE, krc_admin_may_hide_groups(m->from.admin, &error), &error);
    if (rc >= 0)
        rc = krc_in_side(KRC_SOURCE, select_offsets(m, &rows, &error), &error);
    if (rc == KRC_OK) {
        rc = krc_admin_plan_large_migration(m->from.admin, m->to.admin, rows.all, m->options, &plan,
                                            &error);
        rows.all = NULL;
    }
    offsets_free(&rows);
    krc_admin_close(m->from.admin);
    if (rc == KRC_OK)
        rc = carry_out(m, plan, &error);
    krc_plan_free(plan);
    krc_admin_close(m->to.admin);
    return rc < 0 ? cmd_fail(&error) : CMD_DONE;
}
