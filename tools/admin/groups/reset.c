/*
 * Plans resets and imports, and checks the new offsets against their logs.
 */
#include <stdlib.h>

#include "admin/calls.h"
#include "admin/groups/groups.h"
#include "admin/histories.h"
#include "admin/lag/lag_api.h"
#include "admin/options.h"
#include "admin/groups/mirrored.h"
#include "admin/groups/service_mark.h"
#include "admin/settings/deleted_start.h"
#include "base/clock.h"
#include "consumer/private.h"
#include "util/cleanup.h"

/* ---- Applying a reset ------------------------------------------------------------------------ */

static int check_unmoved(const krc_plan *plan, const krc_committed_list *now,
                         const krc_group_list *groups, krc_error *error)
{
    const struct krc_change *c;
    for (size_t i = 0; (c = krc_plan_at(plan, i)) != NULL; i++) {
        const struct krc_group *group = krc_group_find(groups, c->group);
        const struct krc_committed *row = krc_committed_find(now, c->group, c->topic, c->partition);
        int64_t offset = row == NULL ? -1 : row->offset;
        bool has_members = group != NULL && group->member_count > 0; /* the commit names them */
        if (c->status == KRC_CHANGE_PLANNED && offset != c->old_offset && !has_members)
            return krc_fail(
                error, KRC_E_MISMATCH,
                "%s-%d: the committed offset of group \"%s\" is %lld, and was %lld (-1: "
                "none) when the reset was planned; nothing changed; plan it again",
                c->topic, (int)c->partition, c->group, (long long)offset, (long long)c->old_offset);
    }
    return KRC_OK;
}

/* A store compares the offsets in its transaction.  A cluster can only be asked beforehand. */
static int prepare_reset(krc_admin *admin, krc_plan *plan, struct krc_committed_place *how,
                         krc_error *error)
{
    krc_committed_list *now;
    krc_group_list *groups;
    how->before = plan->old_offsets;
    if (admin->store != NULL)
        return KRC_OK;
    int rc = krc_plan_read_current(admin, plan, &now, &groups, error);
    if (rc >= 0 || rc == KRC_E_NOT_FOUND)
        rc = check_unmoved(plan, now, groups, error);
    krc_committed_list_free(now);
    krc_group_list_free(groups);
    return rc;
}

/* A shift may aim below offset 0, where no records were ever written. */
static void report_deleted(const krc_plan *plan, krc_findings *findings)
{
    const struct krc_change *c;
    for (size_t i = 0; (c = krc_plan_at(plan, i)) != NULL; i++) {
        int64_t wanted = c->wanted_offset < 0 ? 0 : c->wanted_offset;
        if (c->status != KRC_CHANGE_BEHIND && c->new_offset > wanted)
            krc_tell(
                findings, KRC_FOUND_OFFSETS_LOST,
                KRC_IN_OFFSETS(c->topic, c->partition, wanted, c->new_offset, .group = c->group),
                "%s-%d: group %s gets the log start %lld instead of offset %lld, because the "
                "records between them were deleted; read those from an archive, if there is one",
                c->topic, (int)c->partition, c->group, (long long)c->new_offset, (long long)wanted);
        const struct krc_planned *p = &plan->list[i];
        if (p->doubt == KRC_DOUBT_NONE)
            continue;
        const struct krc_event note = krc_note_event(p->doubt_kind, c->topic, "");
        krc_tell(findings, krc_found_of_event(&note),
                 KRC_IN_OFFSETS(c->topic, c->partition, -1, c->new_offset, .group = c->group),
                 "%s-%d: group %s gets offset %lld, but earlier records were deleted, and some "
                 "may be from after that time; %s",
                 c->topic, (int)c->partition, c->group, (long long)c->new_offset,
                 p->doubt == KRC_DOUBT_FOUNDED ? "read those from an archive, if there is one"
                                               : KRC_RETENTION_ADVICE);
    }
}

static const struct krc_plan_kind reset_kind = {"reset by the user", .prepare = prepare_reset,
                                                .sum_up = report_deleted},
                                  import_kind = {"imported by the user", .sum_up = report_deleted};

/* ---- Planning a reset ------------------------------------------------------------------------ */

struct resetting {
    krc_admin *admin;
    enum krc_reset_target target;
    int64_t value;
    bool only_rewinds;
    krc_error *error;
};

static int refuse(const struct resetting *r, const struct krc_change *c, const char *reason)
{
    return krc_fail(r->error, KRC_E_INVALID, "partition %d of topic %s: %s", (int)c->partition,
                    c->topic, reason);
}

/* The queries of a partition are those up to the last that the target needs, in the order of their
 * kinds. */
static size_t queries_each(const struct resetting *r)
{
    return (r->target == KRC_TO_TIME ? KRC_OFFSET_FOR_TIME : KRC_LOG_END_OFFSET) + 1;
}

/* Completes the error of a partition that the logs lack. */
static int explain_missing(const struct resetting *r, int rc, krc *logs,
                           const krc_committed_list *needed)
{
    rc = krc_explain_missing(rc, logs, needed, r->error);
    return r->admin->store == NULL ? krc_advise_read(rc, r->error) : rc;
}

static void keep_topic_ids(krc_plan *plan, const krc *logs)
{
    for (struct krc_planned *p = plan->list; logs != NULL && p < plan->list + plan->count; p++)
        (void)krc_source_has(logs, p->change.topic, p->change.partition, &p->topic_id);
}

static int ask_logs(const struct resetting *r, krc *logs, const krc_plan *plan,
                    struct krc_offset_query **out)
{
    size_t each = queries_each(r), count = plan->count * each;
    struct krc_offset_query *queries = *out = calloc(count, sizeof *queries);
    if (queries == NULL)
        return krc_fail_nomem(r->error, count * sizeof *queries);
    for (size_t i = 0; i < count; i++)
        queries[i] = (struct krc_offset_query){.topic = plan->list[i / each].change.topic,
                                               .partition = plan->list[i / each].change.partition,
                                               .kind = (enum krc_offset_kind)(i % each),
                                               .timestamp_ms = r->value};
    return krc_list_all_offsets(logs, queries, count, r->error);
}

static struct krc_log_offsets range_of(const struct krc_offset_query *log)
{
    return (struct krc_log_offsets){.log_start_offset = log[KRC_LOG_START_OFFSET].offset,
                                    .last_stable_offset = log[KRC_LAST_STABLE_OFFSET].offset,
                                    .high_watermark = log[KRC_HIGH_WATERMARK].offset,
                                    .log_end_offset = log[KRC_LOG_END_OFFSET].offset};
}

/* Of the targets that need the log. */
static int64_t offset_in_log(const struct resetting *r, const struct krc_offset_query *log)
{
    struct krc_log_offsets range = range_of(log);
    if (r->target == KRC_TO_TIME)
        return log[KRC_OFFSET_FOR_TIME].offset;
    if (r->target == KRC_TO_EARLIEST)
        return range.log_start_offset;
    return r->admin->isolation == KRC_READ_COMMITTED ? range.last_stable_offset
                                                     : krc_log_end_of(&range);
}

/* Sets `wanted_offset`.  `log`: the partition's answers; NULL: the handle has no logs. */
static int find_wanted(const struct resetting *r, struct krc_change *c,
                       const struct krc_offset_query *log)
{
    int64_t shift = r->target == KRC_TO_SHIFTED ? r->value : 0;
    if (r->target == KRC_TO_OFFSET) {
        if (c->wanted_offset < 0) /* an import has one for each row */
            c->wanted_offset = r->value;
        return KRC_OK;
    }
    if (r->target <= KRC_TO_TIME && log != NULL) {
        c->wanted_offset = offset_in_log(r, log);
        return KRC_OK;
    }
    if (c->old_offset < 0)
        return refuse(r, c, "the group has no committed offset there");
    if (!__builtin_add_overflow(c->old_offset, shift, &c->wanted_offset))
        return KRC_OK;
    c->wanted_offset = INT64_MAX;
    return log != NULL ? KRC_OK : refuse(r, c, "no offset is that large");
}

/* The log's end is no substitute: the offset is probably one of another log, and all unread records
 * would be skipped.  Only a shift forward asks to skip at least those, and a mere rewind skips none. */
static int check_end(const struct resetting *r, const struct krc_change *c, int64_t end)
{
    bool may_stop_at_end = (r->target == KRC_TO_SHIFTED || r->only_rewinds) && c->old_offset <= end;
    if (c->wanted_offset <= end || may_stop_at_end)
        return KRC_OK;
    return krc_fail(
        r->error, KRC_E_OUT_OF_RANGE,
        "%s-%d: offset %lld of group \"%s\" is beyond the end of the log, %lld; nothing "
        "changed; if the offset is from another cluster, translate it, and to skip all "
        "records, reset to the latest offset",
        c->topic, (int)c->partition, (long long)c->wanted_offset, c->group, (long long)end);
}

/* Derives the new offset from the wanted one.  `log` is NULL if it is unknown. */
static int place_in_log(const struct resetting *r, struct krc_change *c,
                        const struct krc_log_offsets *log)
{
    int64_t start = log == NULL ? 0 : log->log_start_offset;
    int64_t end = log == NULL ? INT64_MAX : krc_log_end_of(log);
    KRC_TRY(check_end(r, c, end));
    c->new_offset = c->wanted_offset < start ? start
                    : c->wanted_offset > end ? end
                                             : c->wanted_offset;
    int64_t first_unread = c->old_offset > start ? c->old_offset : start;
    if (r->only_rewinds && c->new_offset > (c->old_offset < 0 ? start : c->old_offset)) {
        c->status = KRC_CHANGE_BEHIND;
        c->new_offset = c->old_offset;
    } else if (c->old_offset >= 0 && c->new_offset > first_unread) {
        c->skipped = c->new_offset - first_unread;
    }
    return KRC_OK;
}

static int plan_partition(const struct resetting *r, krc_plan *plan, struct krc_planned *p,
                          const struct krc_offset_query *log)
{
    const struct krc_committed *old = krc_committed_find(plan->old_offsets, p->change.group,
                                                         p->change.topic, p->change.partition);
    const struct krc_log_offsets range = log == NULL ? (struct krc_log_offsets){0} : range_of(log);
    KRC_TRY(find_wanted(r, &p->change, log));
    KRC_TRY(place_in_log(r, &p->change, log == NULL ? NULL : &range));
    bool stays = old != NULL && old->offset == p->change.new_offset;
    p->offset_id = (struct krc_uuid){{0}}; /* the commit takes the log's */
    p->leader_epoch = stays ? old->leader_epoch : -1;
    p->metadata = stays ? old->metadata : "";
    return KRC_OK;
}

/* Fails if the new offset is an answer of the log, and another history of an archive has another one. */
static int check_other_histories(const struct resetting *r, const krc *logs,
                                 const struct krc_change *c, const struct krc_offset_query *log)
{
    enum krc_offset_kind kind = KRC_LOG_END_OFFSET;
    if (r->target == KRC_TO_TIME)
        kind = KRC_OFFSET_FOR_TIME;
    else if (r->target == KRC_TO_EARLIEST || c->new_offset > c->wanted_offset)
        kind = KRC_LOG_START_OFFSET;
    else if (r->target != KRC_TO_LATEST &&
             (c->new_offset == c->wanted_offset || c->status == KRC_CHANGE_BEHIND))
        return KRC_OK;
    return krc_need_one_answer(logs, &log[kind], r->error);
}

static void ignore_note(void *arg, const struct krc_event *note)
{
    (void)arg, (void)note;
}

/* Only a cluster knows the retention of its topics. */
static int find_deleted_starts(const struct resetting *r, krc *logs, krc_plan *plan)
{
    struct krc_window_start *starts = calloc(plan->count + 1, sizeof *starts);
    size_t count = 0;
    if (starts == NULL)
        return krc_fail_nomem(r->error, plan->count * sizeof *starts);
    for (struct krc_planned *p = plan->list; p < plan->list + plan->count; p++) {
        const struct krc_change *c = &p->change;
        struct krc_topic *topic =
            krc_topic_with_partition(&logs->client->cluster.metadata, c->topic, c->partition);
        if (topic != NULL && c->status != KRC_CHANGE_BEHIND)
            starts[count++] =
                (struct krc_window_start){topic, c->partition, r->value, c->new_offset, .owner = p};
    }
    int found = krc_check_deleted_starts(logs->client, starts, count, ignore_note, NULL, r->error);
    for (int i = 0; i < found; i++) {
        struct krc_planned *p = starts[i].owner;
        p->doubt = starts[i].doubt;
        p->doubt_kind = krc_kind_of_doubt(logs->config, p->doubt);
    }
    free(starts);
    return found < 0 ? found : KRC_OK;
}

/* The plan has its partitions and their old offsets. */
static int plan_offsets(const struct resetting *r, krc *logs, krc_plan *plan)
{
    KRC_AUTO_PTR(free) struct krc_offset_query *answers = NULL;
    keep_topic_ids(plan, logs);
    if (logs != NULL)
        KRC_TRY(ask_logs(r, logs, plan, &answers));
    for (size_t i = 0; i < plan->count; i++)
        KRC_TRY(plan_partition(r, plan, &plan->list[i],
                               answers == NULL ? NULL : &answers[i * queries_each(r)]));
    for (size_t i = 0; answers != NULL && i < plan->count; i++)
        KRC_TRY(
            check_other_histories(r, logs, &plan->list[i].change, &answers[i * queries_each(r)]));
    bool has_cluster_time = r->target == KRC_TO_TIME && logs != NULL && logs->client != NULL;
    return has_cluster_time ? find_deleted_starts(r, logs, plan) : KRC_OK;
}

static int check_reset(const struct resetting *r, const char *group)
{
    KRC_TRY(krc_admin_need_writable(r->admin, r->error));
    if (group == NULL)
        return krc_fail(r->error, KRC_E_INVALID, "no group to reset: name one");
    if ((unsigned)r->target > KRC_TO_CURRENT)
        return krc_fail(r->error, KRC_E_INVALID, "unknown target %d of a reset", (int)r->target);
    if (r->target == KRC_TO_OFFSET && r->value < 0)
        return krc_fail(r->error, KRC_E_INVALID,
                        "cannot reset to offset %lld: must be 0 or greater", (long long)r->value);
    if (r->target == KRC_TO_TIME && r->value > krc_now_ms())
        return krc_fail(r->error, KRC_E_OUT_OF_RANGE,
                        "cannot reset to a time in the future, because all unread records would be "
                        "skipped; check its time zone, or reset to the latest offset");
    return r->target <= KRC_TO_TIME
               ? krc_admin_need_logs(r->admin, "a reset to the start, the end or a time", r->error)
               : KRC_OK;
}

/* Adds the partitions that have a committed offset, as far as they are selected. */
static int choose_committed(const krc_committed_list *old, const krc_committed_list *selection,
                            krc_committed_list *chosen, krc_error *error)
{
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(old, i)) != NULL; i++)
        if (selection == NULL || krc_committed_find(selection, "", row->topic, KRC_ALL_PARTITIONS))
            KRC_TRY(krc_committed_put(chosen, row->group, row->topic, row->partition, -1, error));
    return KRC_OK;
}

/* Adds the other partitions of the topics in which the group has an offset. */
static int choose_siblings(const krc *logs, const char *group, const krc_committed_list *old,
                           krc_committed_list *chosen, krc_error *error)
{
    const struct krc_committed *row;
    KRC_AUTO_PTR(krc_committed_list_free) krc_committed_list *topics = krc_committed_list_new();
    if (topics == NULL)
        return krc_fail_nomem(error, sizeof *topics);
    for (size_t i = 0; (row = krc_committed_at(old, i)) != NULL; i++) {
        const struct krc_committed topic = krc_committed_of("", row->topic, KRC_ALL_PARTITIONS, -1);
        KRC_TRY(krc_committed_add(topics, &topic, error));
    }
    return krc_expand_selection(logs, topics, group, chosen, error);
}

/* A plan that commits the rows as they are. */
static int begin_plan(const struct resetting *r, const struct krc_plan_kind *kind,
                      const krc_committed_list *rows, krc_plan **plan)
{
    const struct krc_committed *row;
    struct krc_planned *added;
    KRC_TRY(krc_plan_new(plan, kind, r->admin, krc_committed_count(rows), r->error));
    for (size_t i = 0; (row = krc_committed_at(rows, i)) != NULL; i++)
        KRC_TRY(krc_plan_add(*plan, row, &added, r->error));
    return KRC_OK;
}

static int choose(const struct resetting *r, const char *group, const krc *logs,
                  const krc_committed_list *old, const krc_committed_list *selection,
                  krc_plan **plan)
{
    KRC_AUTO_PTR(krc_committed_list_free) krc_committed_list *chosen = krc_committed_list_new();
    if (chosen == NULL)
        return krc_fail_nomem(r->error, sizeof *chosen);
    KRC_TRY(choose_committed(old, selection, chosen, r->error));
    if (selection != NULL)
        KRC_TRY(krc_expand_selection(logs, selection, group, chosen, r->error));
    else if (r->target <= KRC_TO_OFFSET)
        KRC_TRY(choose_siblings(logs, group, old, chosen, r->error));
    if (krc_committed_count(chosen) == 0)
        return krc_fail(r->error, KRC_E_NOT_FOUND,
                        "nothing to reset: group \"%s\" has no committed offset; select its topics",
                        group);
    return begin_plan(r, &reset_kind, chosen, plan);
}

static int plan_reset(const struct resetting *r, const char *group,
                      const krc_committed_list *selection, krc_plan **plan)
{
    krc_admin *admin = r->admin;
    krc_committed_list *old;
    krc_group_list *groups;
    krc *logs = NULL;
    KRC_TRY(check_reset(r, group));
    int rc = krc_admin_read(admin, group, &old, &groups, r->error);
    if (rc >= 0 || rc == KRC_E_NOT_FOUND) /* its first offset creates a group, and a store */
        rc =
            krc_admin_logs(admin, admin->isolation, krc_refresh_topics, selection, &logs, r->error);
    if (rc >= 0)
        rc = choose(r, group, logs, old, selection, plan);
    if (rc < 0) {
        krc_committed_list_free(old);
        krc_group_list_free(groups);
        return explain_missing(r, rc, logs, selection);
    }
    krc_plan_set_groups(*plan, old, groups);
    return explain_missing(r, plan_offsets(r, logs, *plan), logs,
                           selection != NULL ? selection : old);
}

/* Ends the planning for groups whose consumers keep their positions elsewhere. */
static int check_other_owners(const krc_admin *admin, krc_plan *plan, krc_error *error)
{
    KRC_TRY(krc_plan_refuse_mirrored(admin, plan, error));
    krc_plan_unmark_services(admin, plan);
    return KRC_OK;
}

int krc_admin_plan_reset(krc_admin *admin, const char *group, enum krc_reset_target target,
                         int64_t value, const krc_options *options, krc_plan **plan,
                         krc_error *error)
{
    krc_error why = {0};
    const struct resetting r = {admin, target, value,
                                krc_option_number(options, KRC_OPTION_REWIND_ONLY), &why};
    *plan = NULL;
    int rc = krc_options_check(options, __func__, &why);
    if (rc >= 0)
        rc = plan_reset(&r, group, krc_options_selection(options), plan);
    if (rc >= 0)
        rc = check_other_owners(admin, *plan, &why);
    return krc_plan_return(rc, plan, &why, error);
}

/* ---- Planning an import ---------------------------------------------------------------------- */

/* A store may have offsets of partitions that are on another disk, or that the user may not see. */
static int keep_inside(const struct resetting *r, krc_plan *plan, struct krc_planned *p,
                       const struct krc_lag *lag)
{
    bool is_known = lag->error.code >= 0;
    if (!is_known && (r->admin->store == NULL || lag->error.code != KRC_E_NOT_FOUND)) {
        *r->error = lag->error;
        krc_error_in(r->error, "cannot check offset %lld of %s-%d against the log",
                     (long long)p->change.wanted_offset, p->change.topic, (int)p->change.partition);
        return lag->error.code;
    }
    p->change.warning = is_known ? NULL : lag->error.message;
    KRC_TRY(krc_plan_keep_text(plan, &p->change.warning, r->error));
    KRC_TRY(place_in_log(r, &p->change, is_known ? &lag->log : NULL));
    if (p->change.new_offset != p->change.wanted_offset)
        p->leader_epoch = -1;
    return KRC_OK;
}

/* A topic that seems to be missing may be denied. */
static int explain_unchecked(krc *logs, const krc_committed_list *offsets, krc_plan *plan,
                             krc_error *error)
{
    krc_error why = {0};
    for (struct krc_planned *p = plan->list; p < plan->list + plan->count; p++) {
        if (krc_source_has(logs, p->change.topic, 0, NULL))
            continue;
        if (why.code == 0)
            why.code =
                krc_advise_read(krc_explain_missing(KRC_E_NOT_FOUND, logs, offsets, &why), &why);
        if (why.code == KRC_E_REFUSED && strcmp(why.topic, p->change.topic) == 0) {
            p->change.warning = why.message;
            KRC_TRY(krc_plan_keep_text(plan, &p->change.warning, error));
        }
    }
    return KRC_OK;
}

static int keep_all_inside(const struct resetting *r, krc *logs, const krc_committed_list *offsets,
                           krc_plan *plan)
{
    krc_lag_list *lags;
    int rc = krc_locate_offsets(logs, offsets, &lags, r->error);
    for (size_t i = 0; rc >= 0 && i < plan->count; i++)
        rc = keep_inside(r, plan, &plan->list[i], krc_lag_at(lags, i));
    krc_lag_list_free(lags);
    return rc < 0 ? explain_missing(r, rc, logs, offsets)
                  : explain_unchecked(logs, offsets, plan, r->error);
}

/* The groups come first: that a store is of another cluster explains why topic ids differ. */
static int plan_import(krc_admin *admin, const krc_committed_list *offsets,
                       const krc_options *options, krc_plan **plan, krc_error *error)
{
    const struct resetting r = {admin, KRC_TO_OFFSET, .error = error,
                                .only_rewinds = krc_option_number(options, KRC_OPTION_REWIND_ONLY)};
    bool is_reset = krc_option_number(options, KRC_OPTION_RESET);
    const struct krc_committed *row;
    krc *logs;
    KRC_TRY(begin_plan(&r, is_reset ? &reset_kind : &import_kind, offsets, plan));
    /* so that a cluster that is down is waited for only once */
    KRC_TRY(krc_admin_logs(admin, admin->isolation, krc_refresh_topics, NULL, &logs, error));
    KRC_TRY(krc_plan_read_groups(admin, *plan, error));
    if (is_reset || r.only_rewinds) /* an import may succeed although its groups cannot be read */
        KRC_TRY(krc_groups_first_error((*plan)->groups, error));
    KRC_TRY(krc_admin_logs(admin, admin->isolation, krc_refresh_topics, offsets, &logs, error));
    for (size_t i = 0; (row = krc_committed_at(offsets, i)) != NULL; i++)
        KRC_TRY(krc_committed_check_topic(row, logs, error));
    if (is_reset)
        return explain_missing(&r, plan_offsets(&r, logs, *plan), logs, offsets);
    keep_topic_ids(*plan, logs);
    for (size_t i = 0; logs == NULL && i < (*plan)->count; i++)
        KRC_TRY(place_in_log(&r, &(*plan)->list[i].change, NULL));
    return logs == NULL ? KRC_OK : keep_all_inside(&r, logs, offsets, *plan);
}

int krc_admin_plan_import(krc_admin *admin, const krc_committed_list *offsets,
                          const krc_options *options, krc_plan **plan, krc_error *error)
{
    krc_error why = {0};
    *plan = NULL;
    int rc = krc_options_check(options, __func__, &why);
    if (rc >= 0)
        rc = krc_admin_check_rows(admin, offsets, options, &why);
    if (rc >= 0 && krc_committed_count(offsets) == 0)
        rc = krc_fail(&why, KRC_E_INVALID, "nothing to import: the list is empty");
    if (rc >= 0)
        rc = plan_import(admin, offsets, options, plan, &why);
    if (rc >= 0)
        rc = check_other_owners(admin, *plan, &why);
    return krc_plan_return(rc, plan, &why, error);
}
