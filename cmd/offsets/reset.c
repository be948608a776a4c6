/*
 * krc offsets reset: selects the partitions, and prints or applies the plan.
 */
#include <inttypes.h>
#include <krc-bindings.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/common/report.h"
#include "cmd/common/verdict.h"
#include "cmd/offsets/offsets.h"
#include "cmd/common/times.h"
#include "util/cleanup.h"

#define MAX_NAMED 100000 /* more partitions are a typing mistake */

/* Of one group. */
struct planning {
    const struct offsets_options *options;
    const char *group;
    krc_admin *admin;
    int64_t now_ms;
    const krc_committed_list *file;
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
    const struct krc_existing known = offsets_logs(planning->options, planning->admin);
    char text[16];
    snprintf(text, sizeof text, "%" PRId32, partition);
    return krc_fail_missing_topic(&known, topic, text, planning->error);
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
static int check_selected(const struct offsets_options *options, const krc_admin *admin,
                          const krc_committed_list *chosen, const krc_committed_list *all,
                          krc_error *error)
{
    size_t *unknown, count;
    int rc = krc_find_unmatched(&(struct krc_existing){.list = chosen}, &options->source.selection,
                                &unknown, &count, error);
    if (count > 0)
        rc = offsets_missing(options, admin, all, unknown[0], error);
    free(unknown);
    return rc;
}

static int choose_in_read_topics(struct planning *planning, const krc *source)
{
    const struct krc_committed *row, *last = NULL;
    struct krc_partition log;
    for (size_t i = 0; (row = krc_committed_at(planning->current.list, i)) != NULL;
         i++, last = row) {
        if (last != NULL && strcmp(last->topic, row->topic) == 0)
            continue;
        for (size_t k = 0; krc_source_topic_partition(source, row->topic, k, &log); k++)
            if (cmd_selects(&planning->options->source.selection, log.topic, log.partition))
                KRC_TRY(choose(planning, log.topic, log.partition));
    }
    return KRC_OK;
}

/* Chooses partitions with a committed offset, those named in full, and all partitions of the named
 * topics.  Without -t, or with --all-groups, those are the topics that the group has read. */
static int choose_selected(struct planning *planning)
{
    const struct krc_topic_set *selection = &planning->options->source.selection;
    const struct krc_committed *row;
    const krc *source = krc_admin_source(planning->admin);
    struct krc_partition log;
    int rc = KRC_OK;
    for (size_t i = 0; rc == KRC_OK && (row = krc_committed_at(planning->current.list, i)); i++)
        rc = choose(planning, row->topic, row->partition);
    if (rc == KRC_OK && !planning->options->all_groups)
        rc = krc_topic_set_each_named(selection, choose_named, planning);
    enum offsets_target target = planning->options->target;
    bool names_topics = selection->count > 0;
    bool any_log = source != NULL && (names_topics || (target != SHIFT_BY && target != TO_CURRENT));
    bool any_topic = names_topics && !planning->options->all_groups;
    for (size_t i = 0;
         any_log && any_topic && rc == KRC_OK && krc_source_partition(source, i, &log); i++)
        if (cmd_selects(selection, log.topic, log.partition))
            rc = choose(planning, log.topic, log.partition);
    if (rc == KRC_OK && any_log && !any_topic)
        rc = choose_in_read_topics(planning, source);
    if (rc < 0 || planning->options->all_groups)
        return rc;
    return check_selected(planning->options, planning->admin, planning->chosen,
                          planning->current.all, planning->error);
}

static int choose_all(struct planning *planning)
{
    const struct offsets_options *options = planning->options;
    int rc = offsets_load(options, planning->admin, planning->group, &planning->current,
                          planning->error);
    if (rc < 0 && !(rc == KRC_E_NOT_FOUND && options->store == NULL))
        return rc; /* a cluster creates the group with its first offset */
    krc_findings_add_offsets(cmd_findings(), planning->current.list);
    if ((planning->chosen = krc_committed_list_new()) == NULL)
        return cmd_error(planning->error, KRC_E_NOMEM, "out of memory");
    rc = planning->file != NULL ? offsets_copy_group(planning->chosen, planning->file,
                                                     planning->group, planning->error)
                                : choose_selected(planning);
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
    int64_t value = options->target == BY_DURATION ? planning->now_ms - options->target_number
                                                   : options->target_number;
    int rc = cmd_set_options(&selection,
                             CMD_OPTIONS({"rewind-only", CMD_IF(options->only_rewinds), NULL}),
                             planning->error);
    for (size_t i = 0; rc == KRC_OK && (row = krc_committed_at(planning->chosen, i)) != NULL; i++)
        rc = cmd_select_option(&selection, row->topic, row->partition, planning->error);
    if (rc == KRC_OK)
        rc = krc_admin_plan_reset(planning->admin, planning->group, targets[options->target], value,
                                  selection, plan, planning->error);
    krc_options_free(selection);
    return rc;
}

/* Kafka's tool moves a group to the high watermark.  A failed query only costs the note. */
static void explain_open_transactions(const struct planning *planning, const krc_plan *plan)
{
    size_t count = krc_plan_count(plan);
    struct krc_offset_query(*ends)[2] = calloc(count, sizeof *ends);
    if (ends == NULL)
        return;
    for (size_t i = 0; i < count; i++) {
        const struct krc_change *change = krc_plan_at(plan, i);
        ends[i][0] = ends[i][1] = (struct krc_offset_query){
            .topic = change->topic, .partition = change->partition, .kind = KRC_HIGH_WATERMARK};
        ends[i][1].kind = KRC_LAST_STABLE_OFFSET;
    }
    krc *source = krc_admin_source(planning->admin);
    int rc = krc_list_offsets(source, (struct krc_offset_query *)ends, 2 * count, NULL);
    for (size_t i = 0; rc == KRC_OK && i < count; i++) {
        const struct krc_change *change = krc_plan_at(plan, i);
        int64_t high_watermark = ends[i][0].offset, last_stable = ends[i][1].offset;
        if (change->new_offset != last_stable || last_stable >= high_watermark)
            continue;
        CMD_FIND(NOTE, KRC_IN_GROUP(planning->group),
                 "--to-latest stops before open transactions, first in %s-%" PRId32 " at %" PRId64
                 "; to skip them and go to %" PRId64 ", add --isolation-level read_uncommitted",
                 change->topic, change->partition, last_stable, high_watermark);
        break;
    }
    free(ends);
}

static int plan_group(struct planning *planning, krc_plan **plan)
{
    KRC_TRY(choose_all(planning));
    KRC_TRY(planning->file != NULL
                ? offsets_plan_file(planning->admin, planning->chosen, true,
                                    planning->options->only_rewinds, plan, planning->error)
                : plan_target(planning, plan));
    if (offsets_have_log(planning->options))
        offsets_report_range(*plan);
    if (planning->options->target == TO_LATEST && planning->options->store == NULL)
        explain_open_transactions(planning, *plan);
    if (krc_committed_count(planning->current.all) > 0)
        return KRC_OK;
    if (planning->group[0] == '^' || strchr(planning->group, '*') != NULL)
        return cmd_error(
            planning->error, KRC_E_NOT_FOUND,
            "there is no group \"%s\", and -g takes a name, not a pattern; for several "
            "groups, repeat -g or use --all-groups; to create this group, import its offsets",
            planning->group);
    cmd_say("group \"%s\" has no committed offsets yet%s", planning->group,
            strchr(planning->group, ',') != NULL ? "; for several groups, repeat -g" : "");
    return KRC_OK;
}

/* ---- Which groups ---------------------------------------------------------------------------- */

/* All groups are planned before the first one is changed. */
struct resetting {
    const struct offsets_options *options;
    krc_admin *admin;
    int64_t now_ms;
    krc_committed_list *file; /* NULL: the target is no file */
    krc_plan **plans;         /* one for each group */
    size_t count;
    krc_error error;
};

static int add_plan(struct resetting *r, const char *group)
{
    struct offsets_options of_one = *r->options; /* for messages */
    if (of_one.group_count > 1) {
        of_one.group = group;
        of_one.group_count = 1;
    }
    struct planning planning = {&of_one, group, r->admin, r->now_ms, r->file, .error = &r->error};
    krc_plan **plans = realloc(r->plans, (r->count + 1) * sizeof(krc_plan *));
    if (plans == NULL)
        return cmd_error(&r->error, KRC_E_NOMEM, "out of memory");
    r->plans = plans;
    plans[r->count] = NULL;
    int rc = plan_group(&planning, &plans[r->count++]);
    offsets_free(&planning.current);
    krc_committed_list_free(planning.chosen);
    bool is_one_of_several = r->options->all_groups || r->options->group_count > 1;
    if (rc != KRC_E_STATE || !is_one_of_several || r->options->store != NULL)
        return rc;
    cmd_fail(&r->error); /* the group copies a store; like one with members, it stops no others */
    r->count--;
    return KRC_OK;
}

static int plan_groups_of(struct resetting *r, const krc_committed_list *list)
{
    const struct krc_committed *row, *last = NULL;
    for (size_t i = 0; (row = krc_committed_at(list, i)) != NULL; i++, last = row)
        if (last == NULL || strcmp(last->group, row->group) != 0)
            KRC_TRY(add_plan(r, row->group));
    return KRC_OK;
}

static int plan_all_groups(struct resetting *r)
{
    KRC_AUTO(offsets_free) struct offsets_rows rows = {0};
    KRC_TRY(offsets_load(r->options, r->admin, NULL, &rows, &r->error));
    KRC_TRY(offsets_check_hidden_groups(r->admin, &r->error));
    (void)offsets_report_failures(&rows);
    KRC_TRY(check_selected(r->options, r->admin, rows.list, rows.all, &r->error));
    KRC_TRY(plan_groups_of(r, rows.list));
    if (krc_committed_count(rows.list) == 0)
        return cmd_error(&r->error, KRC_E_NOT_FOUND,
                         "nothing to reset: no group has a committed offset of these partitions");
    return KRC_OK;
}

static int plan_file(struct resetting *r)
{
    const struct offsets_options *options = r->options;
    const struct krc_committed *row;
    KRC_TRY(
        offsets_read(options, r->admin, options->target_value, "reset to", &r->file, &r->error));
    bool is_default = !options->all_groups && options->group_count == 0;
    for (size_t i = 0; is_default && (row = krc_committed_at(r->file, i)) != NULL; i++)
        if (strcmp(row->group, "default") != 0)
            return cmd_error(&r->error, KRC_E_INVALID,
                             "%s has offsets of group \"%s\": name it with -g",
                             options->target_value, row->group);
    return plan_groups_of(r, r->file);
}

static int plan_groups(struct resetting *r)
{
    if (r->options->target == FROM_FILE)
        return plan_file(r);
    if (r->options->all_groups)
        return plan_all_groups(r);
    for (size_t i = 0; i < r->options->group_count; i++)
        KRC_TRY(add_plan(r, r->options->groups[i]));
    return r->options->group_count == 0 ? add_plan(r, "default") : KRC_OK;
}

static int reset(struct resetting *r)
{
    const struct offsets_options *options = r->options;
    KRC_TRY(offsets_open(options, &r->admin, &r->error));
    KRC_TRY(plan_groups(r));
    if (options->target == SHIFT_BY && offsets_have_log(options))
        offsets_explain_shift(options, r->plans, r->count);
    if (!offsets_have_log(options) && options->target != TO_CURRENT)
        offsets_report_unchecked();
    return offsets_carry_out(options, r->admin, r->plans, r->count, &r->error);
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
    if (options->store == NULL && options->group_count == 0 && !options->all_groups)
        return cmd_usage("offsets reset: no group: name one with -g");
    if (options->execute && options->dry_run)
        return cmd_usage("offsets reset: --execute and --dry-run exclude each other");
    if (options->target == TO_DATETIME && options->target_number > cmd_now_ms())
        return cmd_usage(
            "offsets reset: --to-datetime \"%s\" is in the future, so all unread records "
            "would be skipped; a time without a zone is UTC; to skip them, use --to-latest",
            options->target_value);
    struct resetting r = {.options = options, .now_ms = cmd_now_ms()};
    if (options->store == NULL)
        cmd_advise_for(KRC_API_OFFSET_COMMIT);
    int rc = reset(&r);
    for (size_t i = 0; i < r.count; i++)
        krc_plan_free(r.plans[i]);
    free(r.plans);
    krc_committed_list_free(r.file);
    krc_admin_close(r.admin);
    return rc < 0 ? cmd_fail(&r.error) : cmd_flush();
}
