/*
 * krc offsets reset: selects the partitions, and prints or applies the plan.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/common/report.h"
#include "cmd/common/verdict.h"
#include "cmd/offsets/offsets.h"
#include "cmd/common/times.h"

#define MAX_NAMED 100000 /* more partitions are a typing mistake */

struct planning {
    const struct offsets_options *options;
    const char *group;
    krc_admin *admin;
    struct offsets_rows current; /* the group's present offsets */
    krc_committed_list *chosen;  /* the partitions to move; with --from-file, to these offsets */
    size_t named;
    krc_error *error;
};

/* ---- Which partitions ------------------------------------------------------------------------ */

static int choose(struct planning *planning, const char *topic, int32_t partition)
{
    return offsets_add_partition(planning->chosen, planning->group, topic, partition,
                                 planning->error);
}

static int missing_log(struct planning *planning, const char *topic, int32_t partition)
{
    const struct cmd_known known = offsets_logs(planning->options, planning->admin);
    char text[16];
    snprintf(text, sizeof text, "%" PRId32, partition);
    return cmd_missing_topic(&known, topic, text, planning->error);
}

static int choose_named(void *arg, const char *topic, int32_t partition)
{
    struct planning *planning = arg;
    const krc *source = krc_admin_source(planning->admin);
    if (++planning->named > MAX_NAMED)
        return cmd_error(planning->error, KRC_E_INVALID,
                         "partition %" PRId32 " of topic %s: too many partitions", partition,
                         topic);
    if (source != NULL && !krc_source_has(source, topic, partition, NULL))
        return missing_log(planning, topic, partition);
    return choose(planning, topic, partition);
}

/* Fails if a selected topic does not exist: then nothing is moved. */
static int check_selected(struct planning *planning)
{
    const struct cmd_selection *selection = &planning->options->source.selection;
    const struct cmd_known chosen = {.list = planning->chosen};
    size_t *unknown, count;
    int rc = cmd_find_unknown(&chosen, selection, &unknown, &count, planning->error);
    if (count > 0)
        rc = offsets_missing(planning->options, planning->admin, planning->current.all, unknown[0],
                             planning->error);
    free(unknown);
    return rc;
}

/* Chooses partitions with a committed offset, those named in full, and those of the named topics
 * that have a log. */
static int choose_selected(struct planning *planning)
{
    const struct cmd_selection *selection = &planning->options->source.selection;
    const struct krc_committed *row;
    const krc *source = krc_admin_source(planning->admin);
    struct krc_partition log;
    planning->chosen = krc_committed_list_new();
    int rc = planning->chosen == NULL ? cmd_error(planning->error, KRC_E_NOMEM, "out of memory")
                                      : KRC_OK;
    for (size_t i = 0; rc == KRC_OK && (row = krc_committed_at(planning->current.list, i)); i++)
        rc = choose(planning, row->topic, row->partition);
    if (rc == KRC_OK)
        rc = cmd_each_named(selection, choose_named, planning);
    bool any_log = source != NULL && selection->count > 0;
    for (size_t i = 0; any_log && rc == KRC_OK && krc_source_partition(source, i, &log); i++)
        if (cmd_selects(selection, log.topic, log.partition))
            rc = choose(planning, log.topic, log.partition);
    return rc == KRC_OK ? check_selected(planning) : rc;
}

static int choose_of_file(struct planning *planning)
{
    const struct offsets_options *options = planning->options;
    const struct krc_committed *row;
    int rc = offsets_read(options, planning->admin, options->target_value, "reset to",
                          &planning->chosen, planning->error);
    for (size_t i = 0; rc == KRC_OK && (row = krc_committed_at(planning->chosen, i)) != NULL; i++)
        if (strcmp(row->group, planning->group) != 0)
            rc = cmd_error(planning->error, KRC_E_INVALID,
                           "%s has offsets of group \"%s\": name it with -g", options->target_value,
                           row->group);
    return rc;
}

static int choose_all(struct planning *planning)
{
    const struct offsets_options *options = planning->options;
    int rc = offsets_load(options, planning->admin, planning->group, &planning->current,
                          planning->error);
    if (rc < 0 && !(rc == KRC_E_NOT_FOUND && options->store == NULL))
        return rc; /* a cluster creates the group with its first offset */
    krc_findings_add_offsets(cmd_findings(), planning->current.list);
    rc = options->target == FROM_FILE ? choose_of_file(planning) : choose_selected(planning);
    if (rc == KRC_OK && krc_committed_count(planning->chosen) == 0)
        rc = cmd_error(planning->error, KRC_E_NOT_FOUND,
                       "nothing to reset: group \"%s\" has no committed offset of these partitions "
                       "in %s",
                       planning->group, options->store == NULL ? "the cluster" : options->store);
    return rc;
}

/* ---- The plan -------------------------------------------------------------------------------- */

static int plan_target(const struct planning *planning, krc_plan **plan)
{
    static const enum krc_reset_target targets[] = {
        [TO_EARLIEST] = KRC_TO_EARLIEST, [TO_LATEST] = KRC_TO_LATEST, [TO_OFFSET] = KRC_TO_OFFSET,
        [SHIFT_BY] = KRC_TO_SHIFTED,     [TO_DATETIME] = KRC_TO_TIME, [BY_DURATION] = KRC_TO_TIME,
        [TO_CURRENT] = KRC_TO_CURRENT};
    const struct offsets_options *options = planning->options;
    const struct krc_committed *row;
    krc_options *selection = NULL;
    int64_t value = options->target == BY_DURATION ? cmd_now_ms() - options->target_number
                                                   : options->target_number;
    int rc = KRC_OK;
    for (size_t i = 0; rc == KRC_OK && (row = krc_committed_at(planning->chosen, i)) != NULL; i++)
        rc = cmd_select_option(&selection, row->topic, row->partition, planning->error);
    if (rc == KRC_OK)
        rc = krc_admin_plan_reset(planning->admin, planning->group, targets[options->target], value,
                                  selection, plan, planning->error);
    krc_options_free(selection);
    return rc;
}

static int reset(const struct planning *planning)
{
    const struct offsets_options *options = planning->options;
    krc_plan *plan = NULL;
    int rc = options->target == FROM_FILE ? offsets_plan_file(planning->admin, planning->chosen,
                                                              true, &plan, planning->error)
                                          : plan_target(planning, &plan);
    if (rc < 0)
        return rc;
    if (offsets_have_log(options))
        offsets_report_range(plan);
    if (krc_committed_count(planning->current.all) == 0)
        cmd_say("group \"%s\" has no committed offsets yet", planning->group);
    if (!offsets_have_log(options) && options->target != TO_CURRENT)
        offsets_report_unchecked();
    rc = offsets_carry_out(planning->admin, plan,
                           options->execute ? NULL : "nothing changed; use --execute to apply",
                           planning->error);
    krc_plan_free(plan);
    return rc;
}

int offsets_reset(const struct offsets_options *options)
{
    bool needs_log = options->target == TO_EARLIEST || options->target == TO_LATEST ||
                     options->target == TO_DATETIME || options->target == BY_DURATION;
    if (options->target == TO_NOTHING)
        return cmd_usage("offsets reset: no target: use one such as --to-offset N");
    if (needs_log && !offsets_have_log(options))
        return cmd_usage("offsets reset: --%s needs the log: name it with -b or -d",
                         options->target_flag);
    if (options->store == NULL && options->group == NULL)
        return cmd_usage("offsets reset: no group: name one with -g");
    if (options->execute && options->dry_run)
        return cmd_usage("offsets reset: --execute and --dry-run exclude each other");
    krc_error error;
    struct planning planning = {
        .options = options,
        .group = options->group != NULL ? options->group : "default",
        .error = &error,
    };
    int rc = offsets_open(options, &planning.admin, &error);
    if (rc == KRC_OK)
        rc = choose_all(&planning);
    if (rc == KRC_OK)
        rc = reset(&planning);
    krc_admin_close(planning.admin);
    offsets_free(&planning.current);
    krc_committed_list_free(planning.chosen);
    return rc < 0 ? cmd_fail(&error) : cmd_flush();
}
