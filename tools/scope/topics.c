/* Finds the partitions of a scope, and reports the topics and partitions that are missing. */
#include "scope/scope.h"

#include <krc-bindings.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/findings/findings.h"
#include "base/vec.h"
#include "consumer/private.h"
#include "scope/missing.h"
#include "util/cleanup.h"
#include "window/window.h"

struct topic_search {
    const struct krc_scope *scope;
    krc *handle;
    struct krc_existing known;
    bool is_cluster;
    bool has_missed; /* a missing topic or partition was reported */
    krc_error *error;
};

int krc_is_in_scope(const struct krc_topic_set *topics, const krc_config *config,
                    const struct krc_partition *partition, krc_error *error)
{
    return krc_topic_set_reads(topics, partition, config->exclude_internal_topics, error);
}

int krc_scope_fail(const struct krc_scope *scope, const krc_error *failure, krc_error *error)
{
    if (scope->fail == NULL)
        return krc_return(failure->code, failure, error);
    scope->fail(scope->arg, failure);
    return KRC_OK;
}

/* ---- What is left out ------------------------------------------------------------------------ */

/* Passes a finding on to the configuration's list, and makes the run end as incomplete. */
static void tell_of_omission(void *arg, const struct krc_finding *finding)
{
    krc *handle = arg;
    struct krc_event event = {.type = KRC_EVENT_INCOMPLETE,
                              .topic = finding->topic,
                              .partition = finding->partition,
                              .from = krc_greatest(finding->from, 0),
                              .to = krc_greatest(finding->to, krc_greatest(finding->from, 0)),
                              .kind = KRC_KIND_FINDING};
    snprintf(event.message, sizeof event.message, "%s", finding->message);
    if (handle->config->findings != NULL)
        krc_findings_add(handle->config->findings, (enum krc_found)finding->kind, *finding);
    krc_tell_of_range(handle, &event);
}

static struct krc_findings omissions_of(krc *handle)
{
    return (struct krc_findings){
        .only_counts = true, .listener = tell_of_omission, .listener_arg = handle};
}

/* A pattern that fails here has failed for the partitions that exist, too, or hides nothing. */
static bool wants_absent(void *arg, const char *topic, int32_t index)
{
    const struct topic_search *s = arg;
    const struct krc_partition partition = {
        .topic = topic, .partition = index, .is_internal = krc_has_prefix(topic, "__")};
    return krc_is_in_scope(s->scope->topics, s->handle->config, &partition, NULL) != 0;
}

static void report_absent_folders(struct topic_search *s)
{
    struct krc_findings omissions = omissions_of(s->handle);
    krc_findings_add_absent(&omissions, s->handle, wants_absent, s,
                            s->scope->ends_at_high_watermark ? 0 : s->scope->range.until);
    krc_findings_clear(&omissions);
}

/* A run that waits for new records reads a topic that appears from its beginning, which another start
 * would contradict. */
static bool reads_rest(const struct topic_search *s)
{
    const struct krc_scope *scope = s->scope;
    int64_t until = scope->range.until;
    bool waits =
        scope->follows || (krc_until_is_time(until) && krc_until_time(until) > krc_now_ms());
    return s->is_cluster && scope->use != KRC_SCOPE_INSPECTED && !scope->needs_all &&
           !(waits && scope->range.start_kind > KRC_START_EARLIEST);
}

static int report_unmatched(struct topic_search *s, size_t i)
{
    const struct krc_topic_set *topics = s->scope->topics;
    const char *name = krc_topic_set_name(topics, i);
    bool is_pattern = name[0] == '^';
    krc_error why, failure;
    if (is_pattern && s->scope->follows)
        return KRC_OK;
    s->has_missed = true;
    if (!is_pattern && reads_rest(s) && !krc_topic_exists(&s->known, name)) {
        struct krc_findings omissions = omissions_of(s->handle);
        (void)krc_fail_missing_topic(&s->known, name, NULL, &why);
        krc_tell(&omissions, KRC_FOUND_END_NOT_REACHED, KRC_IN_TOPIC(name),
                 "%s; if it exists, grant Read on it; krc continues with the other topics",
                 why.message);
        krc_findings_clear(&omissions);
        return KRC_OK;
    }
    (void)krc_fail_unmatched(&s->known, topics, i, &why);
    (void)krc_fail(&failure, why.code, "%s%s", why.message,
                   is_pattern && s->is_cluster
                       ? " (internal ones match with -X exclude.internal.topics=false)"
                       : "");
    return krc_scope_fail(s->scope, &failure, s->error);
}

/* Stops at the first missing partition, because "0-7" may have many. */
static int report_missing_partition(void *arg, const char *topic, int32_t number)
{
    struct topic_search *s = arg;
    char text[16];
    struct krc_partition found;
    krc_error failure;
    if (krc_source_find(s->handle, topic, number, &found))
        return 0;
    s->has_missed = true;
    snprintf(text, sizeof text, "%d", (int)number);
    (void)krc_fail_missing_topic(&s->known, topic, text, &failure);
    KRC_TRY(krc_scope_fail(s->scope, &failure, s->error));
    return 1;
}

static int refuse_empty_scope(const struct topic_search *s)
{
    const struct krc_scope *scope = s->scope;
    bool may_wait = scope->follows && krc_topic_set_has_whole(scope->topics);
    bool may_be_empty = scope->may_be_empty && s->is_cluster && scope->topics->count == 0 &&
                        scope->topics->partitions == NULL;
    if (s->has_missed || may_wait || may_be_empty)
        return KRC_OK;
    return krc_fail(s->error, KRC_E_NOT_FOUND,
                    "%s such partition (topics named __* are read only where -t names them)",
                    s->known.has_no);
}

/* ---- Metadata -------------------------------------------------------------------------------- */

/* Loads all topics if there is a pattern. */
static int load_selected_topics(const struct topic_search *s)
{
    const struct krc_topic_set *topics = s->scope->topics;
    KRC_AUTO_PTR(free) const char **names = krc_topic_set_names(topics);
    size_t count = 0;
    if (names == NULL)
        return krc_fail_nomem(s->error, topics->count * sizeof *names);
    for (size_t i = 0; i < topics->count; i++)
        if (names[i][0] != '^')
            names[count++] = names[i];
    if (count > 0)
        KRC_TRY(krc_load_topics(s->handle, names, count, s->error));
    bool needs_all = count == 0 || count < topics->count;
    return needs_all ? krc_load_topics(s->handle, NULL, 0, s->error) : KRC_OK;
}

/* Sets found[i] if the i-th entry of the set selects any partition. */
static int list_selected(const struct topic_search *s, struct krc_ranges *ranges, bool *found)
{
    struct krc_partition p;
    for (size_t i = 0; krc_source_partition(s->handle, i, &p); i++) {
        int is_selected = krc_is_in_scope(s->scope->topics, s->handle->config, &p, s->error);
        KRC_TRY(is_selected);
        if (!is_selected)
            continue;
        KRC_TRY(krc_topic_set_mark(s->scope->topics, p.topic, p.partition, found, s->error));
        KRC_TRY(KRC_GROW(ranges->list, ranges->count, s->error));
        ranges->list[ranges->count++] =
            (struct krc_replay_partition){p.topic, .partition = p.partition};
    }
    return KRC_OK;
}

/* Adds the nearest existing name to the error about a missing topic. */
static int name_missing_topic(const struct topic_search *s)
{
    for (size_t i = 0; i < s->scope->topics->count; i++) {
        const char *topic = krc_topic_set_name(s->scope->topics, i);
        if (topic[0] != '^' && !krc_topic_exists(&s->known, topic))
            return krc_fail_missing_topic(&s->known, topic, NULL, s->error);
    }
    return KRC_E_NOT_FOUND;
}

/* If a named topic is missing or denied, the list of all topics shows what else there is. */
static int load_and_select(const struct topic_search *s, struct krc_ranges *ranges, bool *found)
{
    int rc = load_selected_topics(s);
    if (rc >= 0)
        return list_selected(s, ranges, found);
    bool is_denied = s->error->kind == KRC_KIND_TOPIC_DENIED;
    bool may_read_rest = reads_rest(s) && s->scope->topics->count > 1;
    if (!(rc == KRC_E_NOT_FOUND || (is_denied && may_read_rest)) ||
        krc_load_topics(s->handle, NULL, 0, NULL) < 0)
        return rc;
    if (may_read_rest)
        KRC_TRY(list_selected(s, ranges, found));
    return ranges->count > 0 ? KRC_OK : is_denied ? rc : name_missing_topic(s);
}

int krc_scope_load(const struct krc_scope *scope, krc *handle, struct krc_ranges *ranges,
                   krc_error *error)
{
    bool is_cluster = handle->client != NULL;
    struct topic_search s = {
        .scope = scope,
        .handle = handle,
        .known = {.has_no = is_cluster ? "the cluster has no" : "the log directories have no",
                  .handle = handle},
        .is_cluster = is_cluster,
        .error = error};
    KRC_AUTO_PTR(free) bool *found = calloc(scope->topics->count + 1, sizeof *found);
    *ranges = (struct krc_ranges){0};
    if (found == NULL)
        return krc_fail_nomem(error, scope->topics->count);
    if (scope->use != KRC_SCOPE_INSPECTED)
        report_absent_folders(&s);
    KRC_TRY(load_and_select(&s, ranges, found));
    for (size_t i = 0, unmatched = 0; i < scope->topics->count; i++)
        if (!found[i]) {
            s.known.omits_nearest = ++unmatched > KRC_SUGGESTIONS_MAX;
            KRC_TRY(report_unmatched(&s, i));
        }
    if (!s.has_missed)
        KRC_TRY(krc_topic_set_each_named(scope->topics, report_missing_partition, &s));
    return ranges->count > 0 ? KRC_OK : refuse_empty_scope(&s);
}

void krc_ranges_free(struct krc_ranges *ranges)
{
    free(ranges->list);
    krc_arena_free(&ranges->names);
    *ranges = (struct krc_ranges){0};
}
