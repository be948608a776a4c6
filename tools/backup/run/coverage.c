/*
 * Decides which topics a backup saves, and lists their partitions.
 *
 * Without "topic", a backup covers all topics whose names do not begin with two underscores.
 */
#include "backup/run/coverage.h"

#include <krc-bindings.h>
#include <stdio.h>

#include "archive/identity.h"
#include "base/bytes.h"
#include "base/vec.h"
#include "consumer/config/config.h"
#include "scan/derive.h"
#include "consumer/private.h"
#include "util/cleanup.h"

int krc_coverage_open(struct krc_coverage *c, const krc_config *config, const krc_options *options,
                      krc_error *error)
{
    *c = (struct krc_coverage){.skips_internal = config->exclude_internal_topics,
                               .exclude_label = krc_option_label(options, KRC_OPTION_EXCLUDE)};
    pthread_mutex_init(&c->mutex, NULL);
    size_t count;
    const char *const *topics = krc_option_values(options, KRC_OPTION_TOPIC, &count);
    KRC_TRY(krc_topic_set_add_whole(&c->included, topics, count, error));
    topics = krc_option_values(options, KRC_OPTION_EXCLUDE, &count);
    return krc_topic_set_add_whole(&c->excluded, topics, count, error);
}

void krc_coverage_close(struct krc_coverage *c)
{
    krc_topic_set_free(&c->included);
    krc_topic_set_free(&c->excluded);
    pthread_mutex_destroy(&c->mutex);
}

int krc_covers(struct krc_coverage *c, const char *topic, bool is_internal, krc_error *error)
{
    const struct krc_partition partition = {.topic = topic, .is_internal = is_internal};
    pthread_mutex_lock(&c->mutex);
    int included = krc_topic_set_reads(&c->included, &partition, c->skips_internal, error);
    int excluded = included > 0 ? krc_topic_set_lists(&c->excluded, topic, error) : 0;
    pthread_mutex_unlock(&c->mutex);
    KRC_TRY(excluded);
    return excluded > 0 ? 0 : included;
}

/* ---- In the cluster -------------------------------------------------------------------------- */

static int add_covered(struct krc_covered_partitions *found, const struct krc_partition *p,
                       krc_error *error)
{
    const char *name;
    KRC_TRY(krc_arena_keep(&found->names, &name, p->topic, error));
    KRC_TRY(KRC_GROW(found->list, found->count, error));
    KRC_TRY(KRC_GROW(found->ids, found->count, error));
    KRC_TRY(krc_partition_map_add(&found->by_name, name, p->partition, found->count, error));
    found->topic_count += p->partition == 0;
    found->ids[found->count] = p->topic_id;
    found->list[found->count++] =
        (struct krc_replay_partition){name, p->partition, KRC_EARLIEST, KRC_NO_END};
    return KRC_OK;
}

static int open_for_listing(krc **handle, const krc_config *config, krc_error *error)
{
    static const struct krc_override overrides[] = {{"offset.store.file", ""}, {0}};
    KRC_AUTO_PTR(krc_config_free) krc_config *copy = NULL;
    KRC_TRY(krc_config_derive(&copy, config, overrides, error));
    krc_config_set_stats(copy, NULL);
    KRC_TRY(krc_open_for_tool(handle, copy, error));
    return krc_load_topics(*handle, NULL, 0, error);
}

static const char *find_idle_exclusion(struct krc_coverage *c, const krc *handle)
{
    struct krc_partition p;
    for (size_t i = 0; i < c->excluded.count; i++) {
        bool matches = false;
        pthread_mutex_lock(&c->mutex);
        for (size_t k = 0; !matches && krc_source_partition(handle, k, &p); k++)
            matches =
                p.partition == 0 && krc_topic_set_match_at(&c->excluded, i, p.topic, NULL) != 0;
        pthread_mutex_unlock(&c->mutex);
        if (!matches)
            return krc_topic_set_name(&c->excluded, i);
    }
    return NULL;
}

/* A pattern may match more than its author has meant, and a restore would be too late to notice. */
static int name_if_excluded(struct krc_coverage *c, const struct krc_partition *p,
                            struct krc_covered_partitions *found, krc_error *error)
{
    enum { NAMED_BYTES = 600 };
    pthread_mutex_lock(&c->mutex);
    int is_excluded = krc_topic_set_reads(&c->included, p, c->skips_internal, error);
    pthread_mutex_unlock(&c->mutex);
    found->excluded_count += is_excluded == 1;
    if (is_excluded == 1 && found->excluded.buffer.len < NAMED_BYTES)
        krc_build(&found->excluded, "%s%s", found->named_count++ > 0 ? ", " : "", p->topic);
    return is_excluded < 0 ? is_excluded : krc_strbuf_check(&found->excluded, error);
}

int krc_coverage_list(struct krc_coverage *c, const krc_config *config,
                      struct krc_covered_partitions *found, krc_error *error)
{
    struct krc_partition p;
    KRC_AUTO_PTR(krc_close) krc *handle = NULL;
    KRC_TRY(open_for_listing(&handle, config, error));
    for (size_t i = 0; krc_source_partition(handle, i, &p); i++) {
        int is_covered = krc_covers(c, p.topic, p.is_internal, error);
        KRC_TRY(is_covered);
        if (is_covered)
            KRC_TRY(add_covered(found, &p, error));
        else if (p.partition == 0)
            KRC_TRY(name_if_excluded(c, &p, found, error));
    }
    snprintf(found->cluster_id, sizeof found->cluster_id, "%s", krc_cluster_name(handle));
    found->idle_exclusion = find_idle_exclusion(c, handle);
    return KRC_OK;
}

void krc_covered_free(struct krc_covered_partitions *found)
{
    free(found->list);
    free(found->ids);
    krc_strbuf_free(&found->excluded);
    krc_partition_map_free(&found->by_name);
    krc_arena_free(&found->names);
    *found = (struct krc_covered_partitions){0};
}

static bool selects_any(struct krc_coverage *c, size_t i,
                        const struct krc_covered_partitions *found)
{
    bool result = false;
    pthread_mutex_lock(&c->mutex);
    for (size_t k = 0; !result && k < found->count; k++)
        result = found->list[k].partition == 0 &&
                 krc_topic_set_match_at(&c->included, i, found->list[k].topic, NULL) != 0;
    pthread_mutex_unlock(&c->mutex);
    return result;
}

int krc_coverage_check(struct krc_coverage *c, const struct krc_covered_partitions *found,
                       bool may_come, krc_findings *findings, krc_error *error)
{
    int rc = KRC_OK;
    if (found->excluded_count > 0)
        krc_tell(findings, KRC_FOUND_NOTE, KRC_NOWHERE, "%s leaves out %zu topic%s: %s%s",
                 c->exclude_label, found->excluded_count, found->excluded_count == 1 ? "" : "s",
                 krc_built(&found->excluded),
                 found->named_count < found->excluded_count ? ", and others" : "");
    if (found->idle_exclusion != NULL) /* no warning: the topic may be hidden, or still to come */
        krc_tell(findings, KRC_FOUND_NOTE, KRC_NOWHERE,
                 "%s %s matches no topic that the cluster shows", c->exclude_label,
                 found->idle_exclusion);
    for (size_t i = 0; i < c->included.count; i++) {
        const char *text = krc_topic_set_name(&c->included, i);
        bool is_name = text[0] != '^';
        if (selects_any(c, i, found) ||
            (is_name ? krc_covers(c, text, false, NULL) == 0 : may_come))
            continue;
        if (rc < 0 && found->count == 0)
            krc_findings_add_error(findings, error);
        rc = krc_fail(error, KRC_E_NOT_FOUND,
                      "the cluster has no topic %s\"%s\", or hides it: check the name, and the "
                      "Describe permission on the topic",
                      is_name ? "" : "that matches ", text);
        if (found->count > 0)
            krc_findings_add_error(findings, error);
    }
    if (found->count > 0 || rc < 0 || may_come)
        return found->count > 0 ? KRC_OK : rc;
    return krc_fail(error, KRC_E_NOT_FOUND,
                    "nothing to back up: the cluster shows none of the selected topics; check the "
                    "Describe permission on them, and whether the cluster was wiped or replaced");
}

bool krc_covered_keeps(const struct krc_covered_partitions *before,
                       const struct krc_covered_partitions *now, const char *topic)
{
    const size_t *was = krc_partition_map_find(&before->by_name, topic, 0);
    const size_t *is = krc_partition_map_find(&now->by_name, topic, 0);
    return was == NULL || (is != NULL && krc_same_or_unknown(&before->ids[*was], &now->ids[*is]));
}

bool krc_covered_are_same(const struct krc_covered_partitions *before,
                          const struct krc_covered_partitions *now)
{
    for (size_t i = 0; i < before->count; i++)
        if (!krc_covered_keeps(before, now, before->list[i].topic))
            return false;
    return before->count == now->count;
}
