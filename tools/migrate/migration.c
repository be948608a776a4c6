/*
 * Plans a migration: names the partitions in the target, takes over what an earlier run has
 * committed, and searches for the other offsets (match/).
 */
#include "migrate/migration.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/side.h"
#include "migrate/match/migrate.h"
#include "base/names.h"
#include "base/partition_map.h"
#include "base/topic_partition.h"
#include "migrate/applying.h"
#include "migrate/other_histories.h"
#include "migrate/services.h"
#include "migrate/skipped_work.h"
#include "util/cleanup.h"

/* ---- Names in the target --------------------------------------------------------------------- */

struct planning {
    krc_admin *source, *target;
    const krc_committed_list *offsets;
    const krc_options *options;
    bool is_history;
    krc_committed_list *spent; /* `offsets`, if they are to be freed before the search; or NULL */
    krc_plan *plan;
    struct krc_migration_state *m;
    const char *only_group;          /* NULL: there are several */
    struct krc_report_entry **order; /* of the search: by topic, partition and offset */
    size_t done;                     /* those that have their results, and are reported */
    struct krc_replay_progress read;
    bool has_uncommitted; /* that handle of the source knows all topics */
    krc_error *error;
};

/* The same flags may describe all copied topics, whether or not the groups read them. */
static bool maps_topic_of_source(const struct planning *p, const char *pair)
{
    const krc *logs = krc_admin_source(p->source);
    char topic[KRC_TARGET_NAME_SIZE];
    struct krc_uuid id;
    snprintf(topic, sizeof topic, "%.*s", (int)strcspn(pair, "="), pair);
    return logs != NULL && krc_source_has(logs, topic, 0, &id);
}

static void note_unused_pairs(const struct planning *p)
{
    size_t count;
    const char *const *pairs = krc_option_values(p->options, KRC_OPTION_MAP_TOPIC, &count);
    for (size_t i = 0; i < count; i++) {
        bool is_used = maps_topic_of_source(p, pairs[i]);
        for (size_t e = 0; !is_used && e < p->plan->count; e++) {
            const char *topic = p->m->entries[e].found.topic;
            is_used = krc_mapped_name(pairs[i], topic, strlen(topic)) != NULL;
        }
        if (!is_used && p->only_group == NULL)
            krc_admin_warn(p->source, "%s %.*s: no group has a committed offset of it",
                           krc_option_label(p->options, KRC_OPTION_MAP_TOPIC),
                           (int)strcspn(pairs[i], "="), pairs[i]);
        else if (!is_used)
            krc_admin_warn(p->source, "%s %.*s: group \"%s\" has no committed offset of it",
                           krc_option_label(p->options, KRC_OPTION_MAP_TOPIC),
                           (int)strcspn(pairs[i], "="), pairs[i], p->only_group);
    }
}

/* `names` has the first change of each name in the target, as partition 0. */
static int add_change(struct planning *p, const struct krc_committed *row,
                      struct krc_partition_map *names)
{
    char name[KRC_TARGET_NAME_SIZE];
    struct krc_committed there = *row;
    const char *to_group = krc_option_text(p->options, KRC_OPTION_TO_GROUP);
    struct krc_migration *found = &p->m->entries[p->plan->count].found;
    struct krc_planned *added;
    krc_name_in_target(p->options, row->topic, name);
    KRC_TRY(krc_check_topic_name(name, p->error));
    const size_t *first = krc_partition_map_find(names, name, 0);
    const char *earlier = first != NULL ? p->m->entries[*first].found.topic : NULL;
    if (earlier != NULL && strcmp(earlier, row->topic) != 0)
        return krc_fail(p->error, KRC_E_INVALID, "topics %s and %s would both be %s in the target",
                        earlier, row->topic, name);
    KRC_TRY(krc_partition_map_add(names, name, 0, p->plan->count, p->error));
    there.group = to_group != NULL ? to_group : row->group;
    there.topic = name;
    KRC_TRY(krc_plan_add(p->plan, &there, &added, p->error));
    *found = (struct krc_migration){.topic = row->topic,
                                    .to_topic = added->change.topic,
                                    .partition = row->partition,
                                    .topic_id = row->topic_id,
                                    .committed = row->offset,
                                    .group = row->group,
                                    .next_offset = -1,
                                    .clean_offset = -1};
    added->change.migration = found;
    KRC_TRY(krc_plan_share_text(p->plan, &found->group, added->change.group, p->error));
    return krc_plan_share_text(p->plan, &found->topic, earlier, p->error);
}

static int add_changes(struct planning *p)
{
    const struct krc_committed *row;
    KRC_AUTO(krc_partition_map_free) struct krc_partition_map names = {0};
    for (size_t i = 0; (row = krc_committed_at(p->offsets, i)) != NULL; i++)
        if (row->offset >= 0)
            KRC_TRY(add_change(p, row, &names));
    return KRC_OK;
}

/* ---- The logs -------------------------------------------------------------------------------- */

enum side { SOURCE, TARGET };

static int open_side(const struct planning *p, enum side side, enum krc_isolation isolation)
{
    krc_committed_list *needed = krc_committed_list_new();
    krc *logs;
    int rc = needed == NULL ? krc_fail_nomem(p->error, sizeof *needed) : KRC_OK;
    for (size_t i = 0; rc >= 0 && i < p->plan->count; i++) {
        const struct krc_migration *found = &p->m->entries[i].found;
        const char *topic = side == SOURCE ? found->topic : found->to_topic;
        struct krc_committed row = krc_committed_of("", topic, found->partition, -1);
        rc = krc_committed_add(needed, &row, p->error);
    }
    if (rc >= 0)
        rc = krc_admin_logs(side == SOURCE ? p->source : p->target, isolation,
                            krc_refresh_named_topics, needed, &logs, p->error);
    krc_committed_list_free(needed);
    if (!krc_option_number(p->options, KRC_OPTION_SAME_OFFSETS))
        rc = krc_advise_read(rc, p->error);
    return krc_in_side(side == SOURCE ? KRC_SOURCE : KRC_TARGET, rc, p->error);
}

static int open_uncommitted(void *arg, krc **from, krc_error *error)
{
    struct planning *p = arg;
    int rc = p->has_uncommitted ? KRC_OK : open_side(p, SOURCE, KRC_READ_UNCOMMITTED);
    if (rc < 0)
        *error = *p->error;
    p->has_uncommitted = rc >= 0;
    *from = p->source->logs[KRC_READ_UNCOMMITTED];
    return rc;
}

static struct krc_uuid topic_id_of(const krc_admin *admin, const char *topic, int32_t partition)
{
    struct krc_uuid id = {{0}};
    if (admin->logs[KRC_READ_COMMITTED] != NULL)
        (void)krc_source_has(admin->logs[KRC_READ_COMMITTED], topic, partition, &id);
    return id;
}

/* ---- The search ------------------------------------------------------------------------------ */

static struct krc_planned *next_planned(const struct planning *p)
{
    return &p->plan->list[p->order[p->done] - p->m->entries];
}

/* The leader epoch is only valid there if offset and topic are the same. */
static void finish_change(struct planning *p)
{
    struct krc_planned *planned = next_planned(p);
    const struct krc_report_entry *entry = p->order[p->done++];
    if (entry->found.offset != entry->found.committed ||
        krc_uuid_is_zero(&entry->context->topic_id) ||
        !krc_uuid_equal(&entry->context->topic_id, &planned->topic_id))
        planned->leader_epoch = -1;
    planned->offset_id = planned->topic_id;
    planned->change.new_offset = planned->change.wanted_offset = entry->found.offset;
    if (entry->found.verdict == KRC_VERDICT_NOT_FOUND)
        planned->change.status = KRC_CHANGE_NOT_FOUND;
    krc_options_report(p->options,
                       &(struct krc_progress){p->done, p->plan->count, .change = &planned->change});
}

static void finish_recalled(struct planning *p)
{
    while (p->done < p->plan->count && next_planned(p)->change.status == KRC_CHANGE_APPLIED_EARLIER)
        finish_change(p);
}

static int take_result(void *arg, const struct krc_migration *found, krc_error *error)
{
    struct planning *p = arg;
    struct krc_report_entry *entry = p->order[p->done];
    KRC_TRY(krc_report_add(&p->m->report, entry, false, error));
    finish_change(p);
    finish_recalled(p);
    if (p->done < p->plan->count && p->order[p->done]->found.partition == found->partition &&
        strcmp(p->order[p->done]->found.topic, found->topic) == 0)
        return KRC_OK; /* a partition's results come together */
    KRC_TRY(krc_report_flush(&p->m->report, error));
    return p->done == p->plan->count
               ? KRC_OK
               : krc_check_interrupt(&p->source->config->interrupt, "migrating", error);
}

static int count_compared(void *arg, int64_t records, krc_error *error)
{
    struct planning *p = arg;
    p->read.records += records;
    if (krc_option_number(p->options, KRC_OPTION_COUNT_RECORDS))
        krc_options_report(p->options,
                           &(struct krc_progress){p->done, p->plan->count, .read = &p->read});
    return krc_check_interrupt(&p->source->config->interrupt, "migrating", error);
}

static void warn_beyond_end(void *arg, const struct krc_migration *found, int64_t end)
{
    const struct planning *p = arg;
    if (krc_option_number(p->options, KRC_OPTION_ALLOW_BEYOND_END))
        krc_admin_warn(
            p->source,
            "%s-%d: only the consumer has the records at offsets %lld to %lld, because the "
            "source ends before them; if they are produced again, it reads them as new records",
            found->topic, (int)found->partition, (long long)end, (long long)found->committed - 1);
    else if (p->m->is_of_file)
        krc_admin_warn(
            p->source,
            "%s-%d: offset %lld is beyond the end of the source: check that this is the log "
            "which the consumer has read; if its end is lost, %s continues after what is left",
            found->topic, (int)found->partition, (long long)found->committed,
            krc_option_label(p->options, KRC_OPTION_ALLOW_BEYOND_END));
}

static struct krc_migrate_options search_options(struct planning *p)
{
    const krc_options *o = p->options;
    struct krc_migrate_options options = {
        .same_offsets = krc_option_number(o, KRC_OPTION_SAME_OFFSETS),
        .timeless = krc_option_number(o, KRC_OPTION_IGNORE_TIMESTAMPS),
        .ignores_headers = krc_option_number(o, KRC_OPTION_IGNORE_HEADERS),
        .window_ms = krc_option_number(o, KRC_OPTION_WINDOW_MS),
        .unread_max = p->is_history ? 1 : krc_option_number(o, KRC_OPTION_UNREAD_MAX),
        .is_for_consumer = !p->is_history,
        .allows_beyond_end = krc_option_number(o, KRC_OPTION_ALLOW_BEYOND_END),
        .texts = &p->plan->arena,
        .labels = {.map_topic = krc_option_label(o, KRC_OPTION_MAP_TOPIC),
                   .unread_max = krc_option_label(o, KRC_OPTION_UNREAD_MAX),
                   .ignore_timestamps = krc_option_label(o, KRC_OPTION_IGNORE_TIMESTAMPS),
                   .ignore_header = krc_option_label(o, KRC_OPTION_IGNORE_HEADER),
                   .ignore_headers = krc_option_label(o, KRC_OPTION_IGNORE_HEADERS)},
        .done = take_result,
        .compared = count_compared,
        .beyond_end = p->is_history ? NULL : warn_beyond_end,
        .open_uncommitted = open_uncommitted,
        .arg = p};
    options.ignored_headers =
        krc_option_values(o, KRC_OPTION_IGNORE_HEADER, &options.ignored_header_count);
    return options;
}

/* What a report calls committed is gone if the group was deleted since, or its offsets expired. */
static int recall(const struct planning *p, size_t i)
{
    const struct krc_change *c = &p->plan->list[i].change;
    return c->old_offset < 0 && krc_plan_has_read(p->plan, c->group)
               ? 0
               : krc_report_recall(&p->m->report, &p->m->entries[i], p->error);
}

static int by_place(const void *left, const void *right)
{
    const struct krc_report_entry *const *x = left, *const *y = right;
    const struct krc_migration *a = &(*x)->found, *b = &(*y)->found;
    int order = a->topic == b->topic ? 0 : strcmp(a->topic, b->topic);
    if (order == 0)
        order = (a->partition > b->partition) - (a->partition < b->partition);
    if (order == 0)
        order = (a->committed > b->committed) - (a->committed < b->committed);
    return order != 0 ? order : strcmp(a->group, b->group);
}

/* `searches` has room for all changes. */
static int recall_or_search(struct planning *p, struct krc_migration **searches)
{
    const struct krc_migrate_options options = search_options(p);
    size_t count = 0;
    for (size_t i = 0; i < p->plan->count; i++) {
        const struct krc_migration *found = &p->m->entries[i].found;
        p->order[i] = &p->m->entries[i];
        p->plan->list[i].topic_id = topic_id_of(p->target, found->to_topic, found->partition);
        KRC_TRY(krc_migration_note_context(p->plan, i,
                                           topic_id_of(p->source, found->topic, found->partition),
                                           &p->m->entries[i].context, p->error));
        int is_recalled = recall(p, i);
        KRC_TRY(is_recalled);
        if (is_recalled)
            p->plan->list[i].change.status = KRC_CHANGE_APPLIED_EARLIER;
    }
    qsort(p->order, p->plan->count, sizeof *p->order, by_place);
    for (size_t k = 0; k < p->plan->count; k++)
        if (p->plan->list[p->order[k] - p->m->entries].change.status != KRC_CHANGE_APPLIED_EARLIER)
            searches[count++] = &p->order[k]->found;
    finish_recalled(p);
    krc *from = p->source->logs[KRC_READ_COMMITTED], *to = p->target->logs[KRC_READ_COMMITTED];
    KRC_TRY(krc_migrate(from, to, &options, searches, count, p->error));
    return p->is_history
               ? KRC_OK
               : krc_search_other_histories(from, to, &options, p->plan, p->order, p->error);
}

static int search(struct planning *p)
{
    KRC_TRY(open_side(p, SOURCE, KRC_READ_COMMITTED));
    KRC_TRY(open_side(p, TARGET, KRC_READ_COMMITTED));
    struct krc_migration **searches = calloc(p->plan->count, sizeof *searches);
    p->order = calloc(p->plan->count, sizeof *p->order);
    int rc = searches == NULL || p->order == NULL
                 ? krc_fail_nomem(p->error, p->plan->count * sizeof *searches)
                 : recall_or_search(p, searches);
    free(searches);
    free(p->order);
    return rc;
}

/* ---- The plan -------------------------------------------------------------------------------- */

static int require_both_logs(const struct planning *p)
{
    if (krc_option_number(p->options, KRC_OPTION_SAME_OFFSETS))
        return KRC_OK;
    KRC_TRY(krc_admin_need_logs(p->source, "the source of a migration", p->error));
    return krc_admin_need_logs(p->target, "the target of a migration", p->error);
}

static int check(const struct planning *p)
{
    const struct krc_committed *row;
    size_t i = 0;
    KRC_TRY(krc_in_side(KRC_SOURCE, krc_admin_stay(p->source, p->error), p->error));
    KRC_TRY(krc_in_side(KRC_TARGET, krc_admin_need_writable(p->target, p->error), p->error));
    KRC_TRY(require_both_logs(p));
    while ((row = krc_committed_at(p->offsets, i)) != NULL && row->offset < 0)
        i++;
    if (row == NULL)
        return krc_fail(p->error, KRC_E_NOT_FOUND, "nothing to migrate: the list has no offset");
    const char *to_group = krc_option_text(p->options, KRC_OPTION_TO_GROUP);
    if (p->only_group == NULL && to_group != NULL)
        return krc_fail(p->error, KRC_E_INVALID,
                        "%s cannot rename several groups: migrate each alone",
                        krc_option_label(p->options, KRC_OPTION_TO_GROUP));
    if (p->target->store == NULL && to_group != NULL && to_group[0] == '\0')
        return krc_fail(p->error, KRC_E_INVALID, "%s is empty: a cluster's group needs a name",
                        krc_option_label(p->options, KRC_OPTION_TO_GROUP));
    for (; (row = krc_committed_at(p->offsets, i)) != NULL; i++)
        if (p->target->store == NULL && to_group == NULL && row->lacks_group)
            return krc_fail(p->error, KRC_E_INVALID, "the offsets have no group: name one with %s",
                            krc_option_label(p->options, KRC_OPTION_TO_GROUP));
    return KRC_OK;
}

/* The members in a log directory are those of the moment when it was copied, or its broker died. */
static bool has_live_groups(const krc_admin *admin)
{
    return admin->store == NULL && krc_admin_has_cluster(admin);
}

/* Fetched rows know the members.  For others a cluster is asked, but need not tell. */
static int describe_source(const struct planning *p, krc_group_list **groups)
{
    const struct krc_committed *row;
    size_t i = 0;
    while ((row = krc_committed_at(p->offsets, i)) != NULL && row->is_fetched)
        i++;
    if (row == NULL || !has_live_groups(p->source))
        return KRC_OK;
    int rc = krc_admin_describe_groups(p->source, p->only_group, NULL, groups, p->error);
    return rc == KRC_E_NOMEM || rc == KRC_E_INTERRUPTED ? rc : KRC_OK;
}

static void check_members(const struct planning *p, const krc_group_list *groups,
                          const struct krc_committed *row, size_t i)
{
    const struct krc_migration *found = &p->m->entries[i].found;
    const struct krc_group *group = krc_group_find(groups, found->group);
    size_t members = group != NULL ? group->member_count : row->member_count;
    if (members == 0)
        return;
    if (p->m->skips_active && has_live_groups(p->source))
        p->plan->list[i].change.warning = krc_active_in_source;
    else if (i == 0 || strcmp(p->m->entries[i - 1].found.group, found->group) != 0)
        krc_admin_warn(p->source,
                       "group %s has %zu active members in the source: offsets that they commit "
                       "from now on are not moved",
                       found->group, members);
}

/* Warns if the source's offsets may not be the last ones. */
static int warn_of_source(const struct planning *p)
{
    const struct krc_committed *row;
    char note[KRC_PENDING_NOTE_MAX];
    krc_group_list *groups = NULL;
    KRC_TRY(describe_source(p, &groups));
    for (size_t i = 0, change = 0; (row = krc_committed_at(p->offsets, i)) != NULL; i++)
        if (row->offset >= 0)
            check_members(p, groups, row, change++);
    krc_group_list_free(groups);
    for (size_t i = 0; (row = krc_committed_at(p->offsets, i)) != NULL; i++)
        if (row->is_pending)
            krc_admin_warn(p->source, "%s", krc_pending_note(row, note));
    return KRC_OK;
}

static const char *name_of_logs(const krc_admin *admin)
{
    const krc_config *config = admin->config;
    return config->log_dir_count > 0 ? config->log_dirs[config->log_dir_count - 1]
                                     : config->bootstrap_servers;
}

static int open_report(const struct planning *p)
{
    struct krc_report *report = &p->m->report;
    const char **texts[] = {&report->from, &report->to, &report->path};
    report->from = krc_admin_has_logs(p->source) ? name_of_logs(p->source) : p->source->store;
    report->to = p->target->store != NULL ? p->target->store : name_of_logs(p->target);
    report->keeps_lines = !krc_option_number(p->options, KRC_OPTION_NO_JSON);
    report->drops_metadata = krc_option_number(p->options, KRC_OPTION_DROP_METADATA);
    report->path = krc_option_text(p->options, KRC_OPTION_REPORT);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        KRC_TRY(krc_plan_keep_text(p->plan, texts[i], p->error));
    return krc_report_open(report, p->error);
}

static bool stays_in_store(const struct planning *p)
{
    const char *to_group = krc_option_text(p->options, KRC_OPTION_TO_GROUP);
    struct stat from, to;
    return p->source->store != NULL && p->target->store != NULL &&
           (to_group == NULL || strcmp(p->only_group, to_group) == 0) &&
           stat(p->source->store, &from) == 0 && stat(p->target->store, &to) == 0 &&
           from.st_dev == to.st_dev && from.st_ino == to.st_ino;
}

/* Fails before the search if the store cannot be used.  If the group stays in it, its old offsets
 * are the source's, which the target would refuse to read: they are of another cluster. */
static int check_store(const struct planning *p)
{
    if (!p->m->stays_in_store)
        return krc_plan_read_groups(p->target, p->plan, p->error);
    krc_committed_list *old = krc_committed_list_new();
    int rc = old == NULL ? krc_fail_nomem(p->error, sizeof *old) : KRC_OK;
    for (size_t i = 0; rc >= 0 && i < krc_committed_count(p->offsets); i++)
        rc = krc_committed_put_from(old, p->offsets, i, p->error);
    krc_plan_set_groups(p->plan, old, NULL);
    return rc;
}

static int begin_plan(struct planning *p)
{
    size_t count = krc_committed_count(p->offsets);
    KRC_TRY(krc_plan_new(&p->plan, &krc_migration_kind, p->target, count, p->error));
    p->plan->state = p->m = calloc(1, sizeof *p->m + count * sizeof *p->m->entries);
    if (p->m == NULL)
        return krc_fail_nomem(p->error, count * sizeof *p->m->entries);
    return open_report(p);
}

int krc_find_in_copy(krc_admin *source, krc_admin *target, const krc_committed_list *offsets,
                     const krc_options *options, bool is_history, krc_plan **plan, krc_error *error)
{
    struct planning p = {source, target, offsets, options, is_history, .error = error};
    int rc = begin_plan(&p);
    *plan = p.plan;
    KRC_TRY(rc);
    KRC_TRY(require_both_logs(&p));
    KRC_TRY(add_changes(&p));
    p.m->is_of_file = true;
    KRC_TRY(search(&p));
    return krc_check_offset_maps(source, target, p.plan, error);
}

static int plan_migration(struct planning *p)
{
    KRC_TRY(krc_options_check(p->options, "krc_admin_plan_migration", p->error));
    p->only_group = krc_committed_only_group(p->offsets);
    KRC_TRY(check(p));
    KRC_TRY(begin_plan(p));
    p->m->advice = krc_advice_of(p->options);
    KRC_TRY(krc_describe_target(p->target, p->plan, &p->m->target, p->error));
    p->m->forces = krc_option_number(p->options, KRC_OPTION_FORCE);
    p->m->skips_active =
        p->only_group == NULL || krc_option_number(p->options, KRC_OPTION_SKIP_ACTIVE);
    p->m->stays_in_store = stays_in_store(p);
    KRC_TRY(add_changes(p));
    KRC_TRY(warn_of_source(p));
    note_unused_pairs(p);
    if (p->target->store != NULL)
        KRC_TRY(krc_in_side(KRC_TARGET, check_store(p), p->error));
    else if (p->m->report.path != NULL) /* for recall(), and for an undo after a crash */
        KRC_TRY(krc_plan_read_groups(p->target, p->plan, p->error));
    if (p->spent != NULL) {
        krc_committed_list_free(p->spent);
        p->offsets = p->spent = NULL;
        p->only_group = NULL;
    }
    KRC_TRY(search(p));
    KRC_TRY(krc_migration_set_metadata(p->source, p->target, p->plan, p->error));
    KRC_TRY(krc_migration_read_target(p->target, p->plan, p->error));
    KRC_TRY(krc_check_rehearsal(p->source, p->target, p->plan, p->error));
    KRC_TRY(krc_check_offset_maps(p->source, p->target, p->plan, p->error));
    return krc_report_sync(&p->m->report, p->error);
}

int krc_admin_plan_migration(krc_admin *source, krc_admin *target,
                             const krc_committed_list *offsets, const krc_options *options,
                             krc_plan **plan, krc_error *error)
{
    krc_error why = {0};
    struct planning p = {source, target, offsets, options, .error = &why};
    int rc = plan_migration(&p);
    if (rc >= 0 && offsets->is_of_all_groups)
        rc = krc_in_side(KRC_SOURCE,
                         krc_admin_check_hidden_groups(source, KRC_FOUND_GROUPS_MISSING, &why),
                         &why);
    if (rc > 0) {
        p.plan->lacks_groups = true;
        rc = KRC_OK;
    }
    *plan = p.plan;
    return krc_plan_return(rc, plan, &why, error);
}

int krc_admin_plan_large_migration(krc_admin *source, krc_admin *target,
                                   krc_committed_list *offsets, const krc_options *options,
                                   krc_plan **plan, krc_error *error)
{
    krc_error why = {0};
    struct planning p = {source, target, offsets, options, .spent = offsets, .error = &why};
    int rc = plan_migration(&p);
    krc_committed_list_free(p.spent);
    *plan = p.plan;
    return krc_plan_return(rc, plan, &why, error);
}
