/*
 * krc_admin_compare: lists the partitions of both sides, finds their ends, and compares them.
 */
#include "migrate/compare/compare.h"

#include <stdlib.h>

#include "admin/committed.h"
#include "migrate/compare/cleanup.h"
#include "migrate/compare/ends.h"
#include "migrate/compare/stuck.h"
#include "admin/options.h"
#include "base/bytes.h"
#include "base/random.h"

enum { COMPARED_KEYS_MAX = 1 << 21 }; /* their table takes 80 MiB */

size_t krc_comparison_count(const krc_comparison_list *list)
{
    return list == NULL ? 0 : list->count;
}

const struct krc_comparison *krc_comparison_at(const krc_comparison_list *list, size_t i)
{
    return i < krc_comparison_count(list) ? &list->list[i].row : NULL;
}

void krc_comparison_list_free(krc_comparison_list *list)
{
    if (list == NULL)
        return;
    krc_arena_free(&list->texts);
    free(list->list);
    free(list);
}

/* ---- Partitions ------------------------------------------------------------------------------ */

/* In these lists, a row's metadata is a text about it.  1: the list has the partition already. */
static int add_name(krc_committed_list *list, const char *topic, int32_t partition,
                    const char *text, krc_error *error)
{
    struct krc_committed row = krc_committed_of("", topic, partition, -1);
    row.metadata = text;
    return krc_committed_add(list, &row, error);
}

static int add_if_selected(struct krc_comparing *c, const char *topic, int32_t partition)
{
    const krc_committed_list *selection = krc_options_selection(c->options);
    bool is_selected = selection == NULL
                           ? !krc_has_prefix(topic, "__")
                           : krc_committed_find(selection, "", topic, KRC_ALL_PARTITIONS) != NULL ||
                                 krc_committed_find(selection, "", topic, partition) != NULL;
    return is_selected ? add_name(c->names[KRC_ORIGINAL], topic, partition, NULL, c->error)
                       : KRC_OK;
}

/* `topics` is NULL for all topics. */
static int open_compared(struct krc_comparing *c, enum krc_side side,
                         const krc_committed_list *topics)
{
    int rc = krc_admin_logs(c->admins[side], KRC_READ_COMMITTED,
                            topics == NULL ? krc_refresh_topics : krc_refresh_named_topics, topics,
                            &c->logs[side], c->error);
    return krc_on_side(side, krc_advise_read(rc, c->error), c->error);
}

static int list_source(struct krc_comparing *c)
{
    const krc_committed_list *selection = krc_options_selection(c->options);
    const struct krc_committed *row;
    struct krc_partition p;
    KRC_TRY(open_compared(c, KRC_ORIGINAL, selection));
    for (size_t i = 0; krc_source_partition(c->logs[KRC_ORIGINAL], i, &p); i++)
        KRC_TRY(add_if_selected(c, p.topic, p.partition));
    for (size_t i = 0; (row = krc_committed_at(selection, i)) != NULL; i++)
        if (row->partition != KRC_ALL_PARTITIONS &&
            krc_committed_find(c->names[KRC_ORIGINAL], "", row->topic, row->partition) == NULL)
            return krc_fail(c->error, KRC_E_NOT_FOUND, "the source has no partition %s-%d",
                            row->topic, (int)row->partition);
    if (selection != NULL)
        return krc_expand_selection(NULL, selection, "", c->names[KRC_ORIGINAL], c->error);
    return krc_committed_count(c->names[KRC_ORIGINAL]) > 0
               ? KRC_OK
               : krc_fail(c->error, KRC_E_NOT_FOUND, "nothing to compare: the source has no topic");
}

/* The source's name of a topic in the target; NULL: it is not compared. */
static const char *original_of(const struct krc_comparing *c, const char *name)
{
    const struct krc_committed *row =
        krc_committed_find(c->names[KRC_COPY], "", name, KRC_ALL_PARTITIONS);
    return row == NULL ? NULL : row->metadata;
}

/* With a mistyped name, a topic would be compared with the wrong copy. */
static int check_pairs(const struct krc_comparing *c)
{
    size_t count;
    const char *const *pairs = krc_option_values(c->options, KRC_OPTION_MAP_TOPIC, &count);
    for (size_t i = 0; i < count; i++) {
        const char *topic = original_of(c, strchr(pairs[i], '=') + 1);
        if (topic == NULL || krc_mapped_name(pairs[i], topic, strlen(topic)) == NULL)
            return krc_fail(c->error, KRC_E_NOT_FOUND, "%s %s: no such topic is compared",
                            krc_option_label(c->options, KRC_OPTION_MAP_TOPIC), pairs[i]);
    }
    return KRC_OK;
}

/* A log directory with the cluster's id is a replica or a backup, which is worth comparing. */
static int refuse_same_topic(const struct krc_comparing *c)
{
    const struct krc_committed *row;
    size_t i = 0;
    while ((row = krc_committed_at(c->names[KRC_COPY], i)) != NULL &&
           strcmp(row->topic, row->metadata) != 0)
        i++;
    if (row == NULL || !krc_is_one_cluster(c->logs[KRC_ORIGINAL], c->logs[KRC_COPY]))
        return KRC_OK;
    return krc_fail(c->error, KRC_E_INVALID,
                    "source and target are one cluster, so topic %s would be compared with itself: "
                    "name another cluster, or name the copied topic with %s",
                    row->topic, krc_option_label(c->options, KRC_OPTION_MAP_TOPIC));
}

/* Adds the partitions that only the copies have. */
static int list_target(struct krc_comparing *c)
{
    const struct krc_committed *row;
    struct krc_partition p;
    char name[KRC_TARGET_NAME_SIZE];
    for (size_t i = 0; (row = krc_committed_at(c->names[KRC_ORIGINAL], i)) != NULL; i++) {
        krc_name_in_target(c->options, row->topic, name);
        KRC_TRY(krc_check_topic_name(name, c->error));
        const char *first = original_of(c, name);
        if (first != NULL && strcmp(first, row->topic) != 0)
            return krc_fail(c->error, KRC_E_INVALID,
                            "topics %s and %s would both be %s in the target", first, row->topic,
                            name);
        KRC_TRY(add_name(c->names[KRC_COPY], name, KRC_ALL_PARTITIONS, row->topic, c->error));
    }
    KRC_TRY(check_pairs(c));
    KRC_TRY(open_compared(c, KRC_COPY, c->names[KRC_COPY]));
    KRC_TRY(refuse_same_topic(c));
    for (size_t i = 0; krc_source_partition(c->logs[KRC_COPY], i, &p); i++) {
        const char *topic = original_of(c, p.topic);
        if (topic != NULL)
            KRC_TRY(add_if_selected(c, topic, p.partition));
    }
    return KRC_OK;
}

static int add_row(struct krc_comparing *c, const struct krc_committed *of)
{
    char name[KRC_TARGET_NAME_SIZE];
    struct krc_comparison *row = &c->result->list[c->result->count++].row;
    krc_name_in_target(c->options, of->topic, name);
    KRC_TRY(krc_arena_keep(&c->result->texts, &row->topic, of->topic, c->error));
    KRC_TRY(krc_arena_keep(&c->result->texts, &row->to_topic, name, c->error));
    row->partition = of->partition;
    row->is_in_source = krc_source_has(c->logs[KRC_ORIGINAL], of->topic, of->partition, NULL);
    row->is_in_target = krc_source_has(c->logs[KRC_COPY], name, of->partition, NULL);
    *row = krc_blank_comparison(row);
    return KRC_OK;
}

static int list_rows(struct krc_comparing *c)
{
    for (enum krc_side side = 0; side < KRC_SIDES; side++)
        if ((c->names[side] = krc_committed_list_new()) == NULL)
            return krc_fail_nomem(c->error, sizeof *c->names[side]);
    KRC_TRY(list_source(c));
    KRC_TRY(list_target(c));
    size_t count = krc_committed_count(c->names[KRC_ORIGINAL]);
    c->result = calloc(1, sizeof *c->result);
    if (c->result == NULL || (c->result->list = calloc(count, sizeof *c->result->list)) == NULL)
        return krc_fail_nomem(c->error, count * sizeof *c->result->list);
    for (size_t i = 0; i < count; i++)
        KRC_TRY(add_row(c, krc_committed_at(c->names[KRC_ORIGINAL], i)));
    return KRC_OK;
}

/* ---- The call -------------------------------------------------------------------------------- */

static int init_digester(struct krc_digester *d, const krc_options *options, krc_error *error)
{
    d->options.timeless = krc_option_number(options, KRC_OPTION_IGNORE_TIMESTAMPS);
    d->options.ignores_headers = krc_option_number(options, KRC_OPTION_IGNORE_HEADERS);
    d->options.ignored_headers =
        krc_option_values(options, KRC_OPTION_IGNORE_HEADER, &d->options.ignored_header_count);
    return krc_random_seed(&d->seed, error);
}

/* A directory's open transaction is only found by reading. */
static int doubt_if_stuck(struct krc_comparing *c, struct krc_compared *compared)
{
    struct krc_comparison *row = &compared->row;
    KRC_TRY(krc_compare_judge_ends(c, compared, 1));
    if (compared->stuck == NULL)
        return KRC_OK;
    row->is_equal = row->is_sound = false;
    row->doubt = row->doubt != NULL ? row->doubt : compared->stuck;
    return KRC_OK;
}

/* Earlier partitions may have taken hours.  Since then, retention may have moved a log's start, and
 * compaction may have removed records in favour of others beyond the measured end. */
static int compare_next_set(struct krc_comparing *c, struct krc_cleanup_policy *policy)
{
    struct krc_compared *list = c->result->list + c->done;
    size_t count = krc_compare_set_size(list, c->result->count - c->done);
    if (c->allows_cleanup && c->done > 0) {
        KRC_TRY(krc_compare_measure(c, list, count));
        count = krc_compare_set_size(list, count);
    }
    KRC_TRY(krc_compare_read(c, list, count));
    for (size_t i = 0; i < count; i++) {
        if (c->allows_cleanup)
            KRC_TRY(krc_excuse_cleanup(c, &list[i], policy));
        if (c->allows_cleanup && (c->done == 0 || strcmp(c->result->list[c->done - 1].row.topic,
                                                         list[i].row.topic) != 0))
            KRC_TRY(krc_warn_if_copy_expires(c, &list[i].row));
        KRC_TRY(doubt_if_stuck(c, &list[i]));
        c->done++;
        krc_compare_report(c, &list[i].row);
    }
    return KRC_OK;
}

static int compare(struct krc_comparing *c)
{
    KRC_TRY(krc_admin_need_logs(c->admins[KRC_ORIGINAL], "the source of a comparison", c->error));
    KRC_TRY(krc_admin_need_logs(c->admins[KRC_COPY], "the target of a comparison", c->error));
    KRC_TRY(init_digester(&c->digester, c->options, c->error));
    KRC_TRY(list_rows(c));
    KRC_TRY(krc_compare_measure(c, c->result->list, c->result->count));
    KRC_TRY(krc_compare_judge_ends(c, c->result->list, c->result->count));
    krc_compare_expect(c, c->result->list, c->result->count);
    struct krc_cleanup_policy policy = {0};
    while (c->done < c->result->count)
        KRC_TRY(compare_next_set(c, &policy));
    return KRC_OK;
}

static void report_comparisons(const krc_comparison_list *list, krc_findings *findings)
{
    const struct krc_comparison *c;
    size_t equal = 0, sound = 0, undecided = 0, count = krc_comparison_count(list);
    for (size_t i = 0; (c = krc_comparison_at(list, i)) != NULL; i++) {
        equal += c->is_equal;
        sound += c->is_sound;
        const char *stuck = list->list[i].stuck;
        undecided += c->undecided > 0 && stuck == NULL;
        if (stuck != NULL)
            krc_tell(findings, KRC_FOUND_END_NOT_REACHED, KRC_IN_PARTITION(c->topic, c->partition),
                     "%s", stuck);
        if (c->doubt != NULL && c->doubt != stuck)
            krc_tell(findings, KRC_FOUND_OFFSETS_LOST, KRC_IN_PARTITION(c->topic, c->partition),
                     "%s", c->doubt);
        if (c->error.code < 0)
            krc_tell_error(findings, krc_found_of_failure(&c->error), &c->error);
    }
    if (undecided > 0)
        krc_tell(findings, KRC_FOUND_NOTE, KRC_NOWHERE,
                 "%zu of %zu partitions were compared only up to an open transaction in the source",
                 undecided, count);
    krc_tell(findings, sound < count ? KRC_FOUND_RECORDS_DIFFER : KRC_FOUND_NOTE, KRC_NOWHERE,
             "%zu of %zu partitions are equal%s", sound, count,
             sound > equal ? ", apart from retention and compaction" : "");
}

int krc_compare_within(krc_admin *source, krc_admin *target, const krc_options *options,
                       size_t keys_max, krc_comparison_list **list, krc_error *error)
{
    krc_error why = {0};
    struct krc_comparing c = {.admins = {source, target},
                              .options = options,
                              .allows_cleanup =
                                  krc_option_number(options, KRC_OPTION_ALLOW_CLEANUP),
                              .keys_max = keys_max,
                              .error = &why};
    int rc = krc_options_check(options, "krc_admin_compare", &why);
    if (rc >= 0 && source == target && krc_admin_has_logs(source)) /* each side needs a consumer */
        rc = krc_admin_open(&c.admins[KRC_COPY], source->config, &why);
    if (rc >= 0)
        rc = compare(&c);
    if (rc >= 0)
        report_comparisons(c.result, source->config->findings);
    if (c.admins[KRC_COPY] != target)
        krc_admin_close(c.admins[KRC_COPY]);
    krc_committed_list_free(c.names[KRC_ORIGINAL]);
    krc_committed_list_free(c.names[KRC_COPY]);
    if (rc < 0)
        krc_comparison_list_free(c.result);
    *list = rc < 0 ? NULL : c.result;
    return krc_return(rc, &why, error);
}

int krc_admin_compare(krc_admin *source, krc_admin *target, const krc_options *options,
                      krc_comparison_list **list, krc_error *error)
{
    return krc_compare_within(source, target, options, COMPARED_KEYS_MAX, list, error);
}
