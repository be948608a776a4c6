/*
 * Checks whether a migration's results depend on the default choice among an archive's histories.
 *
 * A topic that was restored and backed up again has the same records in two histories, at different
 * offsets.  Both searches are then exact, and only the user knows which log the consumer has read.
 */
#include "migrate/other_histories.h"

#include <stdlib.h>

#include "admin/histories.h"
#include "scan/derive.h"
#include "consumer/private.h"
#include "migrate/applying.h"
#include "migrate/match/migrate.h"
#include "util/cleanup.h"

struct second_search {
    krc *from, *to;
    struct krc_migrate_options options;
    krc_plan *plan;
    struct krc_report_entry *const *order;
    bool is_of_target; /* the side whose history is replaced */
    int32_t history;
    krc_error *error;
};

static int32_t next_history_of(const struct second_search *s, size_t i, int32_t after)
{
    const struct krc_migration *m = &s->order[i]->found;
    return s->is_of_target
               ? krc_next_other_history(s->to, m->to_topic, m->partition, NULL, after)
               : krc_next_other_history(s->from, m->topic, m->partition, &m->topic_id, after);
}

/* Returns false if no entry has a further history. */
static bool advance_history(struct second_search *s)
{
    int32_t lowest = 0;
    for (size_t i = 0; i < s->plan->count; i++) {
        int32_t next = next_history_of(s, i, s->history);
        if (next > 0 && (lowest == 0 || next < lowest))
            lowest = next;
    }
    s->history = lowest;
    return lowest > 0;
}

static void ignore_note(void *arg, const struct krc_event *event)
{
    (void)arg, (void)event;
}

/* What this consumer finds wrong with its history does not concern the migration. */
static int open_history(const struct second_search *s, krc **logs)
{
    char number[12];
    snprintf(number, sizeof number, "%d", (int)s->history);
    const struct krc_override overrides[] = {{"archive.history", number}, {0}};
    krc_config *config;
    KRC_TRY(krc_config_derive(&config, (s->is_of_target ? s->to : s->from)->config, overrides,
                              s->error));
    config->findings = NULL;
    krc_config_set_note(config, ignore_note, NULL);
    int rc = krc_open_for_tool(logs, config, s->error);
    krc_config_free(config);
    return rc;
}

/* A history in which the offset has no counterpart is not the one that the user means. */
static int report_other_result(const struct second_search *s, const struct krc_report_entry *entry,
                               const struct krc_migration *second, bool has_failed)
{
    struct krc_migration_state *m = s->plan->state;
    const struct krc_migration *first = &entry->found;
    struct krc_change *change = &s->plan->list[entry - m->entries].change;
    char result[48] = "cannot be searched";
    if (!has_failed && (second->error_code == KRC_OK || second->error_code == KRC_E_NOT_FOUND)) {
        if (second->verdict == KRC_VERDICT_NOT_FOUND || second->offset == first->offset)
            return KRC_OK;
        snprintf(result, sizeof result, "turns it into %lld", (long long)second->offset);
    }
    if (!m->forces && !m->is_of_file && change->status == KRC_CHANGE_PLANNED)
        change->warning = krc_incomplete_copy;
    return krc_report(
        &m->doubts, KRC_FOUND_OFFSET_UNSAFE,
        KRC_IN_OFFSETS(first->topic, first->partition, first->committed, -1), s->error,
        "%s-%d was truncated or recreated, and krc has used the oldest history in the %s "
        "archive for offset %lld, but history %d %s: if you mean that log, run again "
        "with archive.history=%d in the %s properties%s",
        s->is_of_target ? first->to_topic : first->topic, (int)first->partition,
        s->is_of_target ? "target's" : "source's", (long long)first->committed, (int)s->history,
        result, (int)s->history, s->is_of_target ? "target's" : "source's",
        m->report.path != NULL ? ", and with a new report" : "");
}

/* Both arrays have room for all entries. */
static int search_in_history(const struct second_search *s, struct krc_migration *results,
                             struct krc_migration **searches)
{
    size_t count = 0;
    for (size_t i = 0; i < s->plan->count; i++)
        if (next_history_of(s, i, s->history - 1) == s->history) {
            results[i] = s->order[i]->found;
            searches[count++] = &results[i];
        }
    krc *other = NULL;
    int rc = open_history(s, &other);
    if (rc >= 0)
        rc = krc_migrate(s->is_of_target ? s->from : other, s->is_of_target ? other : s->to,
                         &s->options, searches, count, s->error);
    krc_close(other);
    KRC_TRY(krc_doubt_if_unreadable(rc));
    for (size_t k = 0; k < count; k++)
        KRC_TRY(report_other_result(s, s->order[searches[k] - results], searches[k], rc < 0));
    return KRC_OK;
}

static int search_histories_of_side(struct second_search *s)
{
    while (advance_history(s)) {
        KRC_AUTO_PTR(free) struct krc_migration *results = calloc(s->plan->count, sizeof *results);
        KRC_AUTO_PTR(free)
        struct krc_migration **searches = calloc(s->plan->count, sizeof *searches);
        if (results == NULL || searches == NULL)
            return krc_fail_nomem(s->error, s->plan->count * sizeof *results);
        KRC_TRY(search_in_history(s, results, searches));
    }
    return KRC_OK;
}

int krc_search_other_histories(krc *from, krc *to, const struct krc_migrate_options *options,
                               krc_plan *plan, struct krc_report_entry *const *order,
                               krc_error *error)
{
    struct second_search s = {from, to, *options, plan, order, .error = error};
    /* Only the offsets matter, not what the group would notice there. */
    s.options.unread_max = 1;
    s.options.is_for_consumer = false;
    s.options.done = NULL;
    s.options.beyond_end = NULL;
    if (!options->same_offsets)
        KRC_TRY(search_histories_of_side(&s));
    s.is_of_target = true;
    return search_histories_of_side(&s);
}
