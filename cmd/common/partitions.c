/*
 * Selects the partitions that a command reads, and finds their start and end offsets.
 */
#include "cmd/common/partitions.h"

#include <krc-bindings.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/common/account.h"
#include "cmd/common/left_out.h"
#include "cmd/common/library.h"
#include "cmd/common/missing.h"
#include "cmd/common/report.h"
#include "cmd/common/tail.h"
#include "cmd/common/times.h"
#include "cmd/common/verdict.h"

struct listing {
    const struct cmd_source *source;
    krc *handle;
    struct cmd_known known;
    struct krc_replay_partition *list;
    size_t count;
    bool failed;
    bool is_window;  /* records will be read from a time on */
    bool reads_rest; /* a named topic that the cluster lacks or denies does not stop the others */
};

bool cmd_is_selected(const struct cmd_source *source, const struct krc_partition *partition)
{
    const struct cmd_selection *selection = &source->selection;
    if (selection->count == 0)
        return strncmp(partition->topic, "__", 2) != 0 &&
               cmd_selects(selection, partition->topic, partition->partition);
    return cmd_selects(selection, partition->topic, partition->partition) &&
           (!partition->is_internal || cmd_selects_by_name(selection, partition->topic) ||
            strcasecmp(krc_config_get(source->config, "exclude.internal.topics"), "false") == 0);
}

bool cmd_next_partition(const struct cmd_source *source, const krc *handle, size_t *at,
                        struct krc_partition *partition)
{
    while (krc_source_partition(handle, *at, partition)) {
        ++*at;
        if (cmd_is_selected(source, partition))
            return true;
    }
    return false;
}

static bool find(const struct listing *listing, size_t *at, const char *topic, int32_t number,
                 struct krc_partition *partition)
{
    while (cmd_next_partition(listing->source, listing->handle, at, partition))
        if (partition->partition == number && strcmp(partition->topic, topic) == 0)
            return true;
    return false;
}

static int set_window_wait(krc_config *config, int64_t ms, krc_error *error)
{
    char text[24];
    snprintf(text, sizeof text, "%" PRId64, ms > 0 ? ms : 0);
    return krc_config_set(config, "window.wait.ms", text, error);
}

/* A wait must end before --timeout-ms takes it for a failure. */
int cmd_configure_window(const struct cmd_source *source)
{
    krc_error error;
    if (source->timeout_ms < 0 || source->timeout_ms / 2 >= source->config->window_wait_ms ||
        krc_config_given(source->config, "window.wait.ms") != NULL)
        return CMD_DONE;
    return set_window_wait(source->config, source->timeout_ms / 2, &error) < 0 ? cmd_fail(&error)
                                                                               : CMD_DONE;
}

static int ask_window(const struct listing *listing, struct krc_offset_query *queries, size_t count,
                      krc_error *error)
{
    const struct cmd_source *source = listing->source;
    int64_t until = source->until.kind == CMD_TIME     ? KRC_UNTIL_TIME(source->until.number)
                    : source->until.kind == CMD_OFFSET ? source->until.number
                                                       : KRC_NO_END;
    if (source->from.is_relative || source->until.is_relative)
        return krc_list_relative_window_starts(listing->handle, queries, count, until, error);
    return krc_list_window_starts(listing->handle, queries, count, until, error);
}

/* Queries the start and end offsets of each partition. */
static int ask(struct listing *listing, struct cmd_asked *asked, struct krc_partition *partition,
               size_t wanted, struct krc_offset_query *queries, krc_error *error)
{
    const struct cmd_source *source = listing->source;
    for (size_t at = 0;
         listing->count < wanted && cmd_next_partition(source, listing->handle, &at, partition);) {
        listing->list[listing->count++] = (struct krc_replay_partition){
            .topic = partition->topic, .partition = partition->partition};
        cmd_ask_from(&source->from, asked);
        cmd_ask_until(&source->until, asked);
    }
    size_t count = (size_t)(*asked->next - queries);
    return listing->is_window ? ask_window(listing, queries, count, error)
                              : krc_list_offsets(listing->handle, queries, count, error);
}

/* Leaves out partitions without an answer. */
static void take_answers(struct listing *listing, struct cmd_asked *asked,
                         struct krc_partition *partition)
{
    size_t count = listing->count, at = 0;
    listing->count = 0;
    for (size_t i = 0; i < count; i++) {
        struct krc_replay_partition *slot = &listing->list[listing->count];
        krc_error failure;
        *slot = listing->list[i];
        if (!find(listing, &at, slot->topic, slot->partition, partition))
            return;
        int from_rc = cmd_resolve_from(&listing->source->from, asked, &slot->start, &failure);
        int until_rc = cmd_resolve_until(&listing->source->until, asked, &slot->until, &failure);
        bool good = from_rc == KRC_OK && until_rc == KRC_OK;
        listing->count += good;
        listing->failed |= !good;
        if (!good)
            cmd_fail(&failure);
    }
}

static int resolve(struct listing *listing, size_t wanted, krc_error *error)
{
    const char *isolation = krc_config_get(listing->source->config, "isolation.level");
    struct krc_offset_query *queries = calloc(wanted * CMD_QUERIES_MAX + 1, sizeof *queries),
                            *next = queries;
    struct krc_partition partition; /* of the present query */
    struct cmd_asked asked = {.partition = &partition,
                              .next = &next,
                              .read_uncommitted = strcasecmp(isolation, "read_uncommitted") == 0};
    listing->list = calloc(wanted + 1, sizeof *listing->list);
    if (queries == NULL || listing->list == NULL) {
        free(queries);
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    }
    int rc = ask(listing, &asked, &partition, wanted, queries, error);
    next = queries;
    if (rc == KRC_OK)
        take_answers(listing, &asked, &partition);
    free(queries);
    return rc;
}

/* Reports the first missing partition only: "0-7" may have many. */
static int report_if_missing(void *arg, const char *topic, int32_t number)
{
    struct listing *listing = arg;
    char text[16];
    krc_error error;
    if (krc_source_has(listing->handle, topic, number, NULL))
        return 0;
    listing->failed = true;
    snprintf(text, sizeof text, "%" PRId32, number);
    (void)cmd_missing_topic(&listing->known, topic, text, &error);
    (void)cmd_fail(&error);
    return 1;
}

/* When following a cluster, topics that match a regular expression may be created later. */
static bool may_come(const struct listing *listing, size_t i)
{
    return listing->source->follows && cmd_selected_topic(&listing->source->selection, i)[0] == '^';
}

static bool is_left_out(const struct listing *listing, size_t i)
{
    const char *topic = cmd_selected_topic(&listing->source->selection, i);
    return listing->reads_rest && topic[0] != '^' && !cmd_knows_topic(&listing->known, topic);
}

static void report_left_out(struct listing *listing, size_t i)
{
    const char *topic = cmd_selected_topic(&listing->source->selection, i);
    krc_error why;
    listing->failed = true;
    (void)cmd_missing_topic(&listing->known, topic, NULL, &why);
    krc_tell(cmd_findings(), KRC_FOUND_END_NOT_REACHED, KRC_IN_TOPIC(topic),
             "%s; if it exists, grant Read on it; krc continues with the other topics",
             why.message);
}

static void report_missing(struct listing *listing, size_t i)
{
    const struct cmd_selection *selection = &listing->source->selection;
    bool may_be_internal =
        cmd_selected_topic(selection, i)[0] == '^' && cmd_source_is_cluster(listing->source);
    krc_error error, whole;
    listing->failed = true;
    (void)cmd_missing_selected(&listing->known, selection, i, &error);
    cmd_error(&whole, error.code, "%s%s", error.message,
              !may_be_internal ? ""
                               : " (internal ones match with -X exclude.internal.topics=false)");
    cmd_fail(&whole);
}

/* Counts the selected partitions, and reports missing ones; the others are still read. */
static int count_wanted(struct listing *listing, size_t *count, krc_error *error)
{
    const struct cmd_selection *selection = &listing->source->selection;
    struct krc_partition partition;
    bool *found = calloc(selection->count + 1, sizeof *found);
    if (found == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    *count = 0;
    for (size_t at = 0; cmd_next_partition(listing->source, listing->handle, &at, &partition);) {
        ++*count;
        cmd_mark_selecting(selection, partition.topic, partition.partition, found);
    }
    for (size_t i = 0; i < selection->count; i++)
        if (!found[i] && !may_come(listing, i))
            (is_left_out(listing, i) ? report_left_out : report_missing)(listing, i);
    free(found);
    if (!listing->failed)
        cmd_each_named(selection, report_if_missing, listing);
    return KRC_OK;
}

/* Loads all topics if there is a regular expression. */
static int load_topics(const struct cmd_source *source, krc *handle, krc_error *error)
{
    const struct cmd_selection *selection = &source->selection;
    const char **names = calloc(selection->count + 1, sizeof *names);
    size_t count = 0;
    bool all = selection->count == 0;
    if (names == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    for (size_t i = 0; i < selection->count; i++) {
        const char *name = cmd_selected_topic(selection, i);
        if (name[0] == '^')
            all = true;
        else
            names[count++] = name;
    }
    int rc = count > 0 ? krc_load_topics(handle, names, count, error) : KRC_OK;
    if (rc == KRC_OK && all)
        rc = krc_load_topics(handle, NULL, 0, error);
    free(names);
    return rc;
}

/* Loads all topics to suggest the nearest name for a missing one. */
static int name_missing(const struct listing *listing, krc_error *error)
{
    const struct cmd_selection *selection = &listing->source->selection;
    krc_error without;
    int rc = krc_load_topics(listing->handle, NULL, 0, &without);
    if (rc < 0)
        return KRC_E_NOT_FOUND;
    for (size_t i = 0; i < selection->count; i++) {
        const char *topic = cmd_selected_topic(selection, i);
        if (topic[0] != '^' && !krc_source_has(listing->handle, topic, 0, NULL))
            return cmd_missing_topic(&listing->known, topic, NULL, error);
    }
    return KRC_E_NOT_FOUND;
}

static bool has_other_topics(const struct listing *listing)
{
    struct krc_partition partition;
    size_t at = 0;
    return listing->reads_rest && listing->source->selection.count > 1 &&
           krc_load_topics(listing->handle, NULL, 0, NULL) >= 0 &&
           cmd_next_partition(listing->source, listing->handle, &at, &partition);
}

static int load(struct listing *listing, size_t *count, krc_error *error)
{
    const struct cmd_source *source = listing->source;
    *count = 0;
    listing->known =
        (struct cmd_known){.has_no = cmd_source_is_cluster(source) ? "the cluster has no"
                                                                   : "the log directories have no",
                           .handle = listing->handle};
    int rc = load_topics(source, listing->handle, error);
    if ((rc == KRC_E_NOT_FOUND || (rc < 0 && error->kind == KRC_KIND_TOPIC_DENIED)) &&
        has_other_topics(listing))
        rc = KRC_OK;
    if (rc == KRC_E_NOT_FOUND && cmd_source_is_cluster(source))
        return name_missing(listing, error);
    return rc == KRC_OK ? count_wanted(listing, count, error) : rc;
}

static int refuse_none(const struct listing *listing, size_t count, krc_error *error)
{
    const struct cmd_source *source = listing->source;
    const struct cmd_selection *selection = &source->selection;
    bool may_wait = source->follows && cmd_selects_more(selection);
    bool may_be_empty = source->may_be_empty && cmd_source_is_cluster(source) &&
                        selection->count == 0 && selection->partitions == NULL;
    if (count > 0 || listing->failed || may_wait || may_be_empty)
        return KRC_OK;
    return cmd_error(error, KRC_E_NOT_FOUND,
                     "%s such partition (topics named __* are read only where -t names them)",
                     listing->known.has_no);
}

int cmd_load_partitions(const struct cmd_source *source, krc *handle, size_t *count,
                        krc_error *error)
{
    struct listing listing = {.source = source, .handle = handle};
    int rc = load(&listing, count, error);
    cmd_drop_events(handle);
    return rc == KRC_OK ? refuse_none(&listing, *count, error) : rc;
}

static int list_ranges(struct listing listing, struct krc_replay_partition **list, size_t *count,
                       krc_error *error)
{
    const struct cmd_source *source = listing.source;
    krc *handle = listing.handle;
    size_t wanted;
    int rc = load(&listing, &wanted, error);
    int64_t deadline_ms = cmd_clock_ms() + source->config->window_wait_ms;
    if (rc == KRC_OK)
        rc = resolve(&listing, wanted, error);
    if (rc == KRC_OK && source->from.kind == CMD_TAIL)
        rc = cmd_find_tails(handle, listing.list, listing.count, source->from.number, error);
    /* A replay opens the cluster again, and may only wait for the rest of the time. */
    if (rc == KRC_OK && source->config->window_wait_ms > 0 &&
        (listing.is_window || source->from.kind == CMD_TAIL))
        rc = set_window_wait(source->config, deadline_ms - cmd_clock_ms(), error);
    cmd_drop_events(handle);
    *list = listing.list;
    *count = listing.count;
    return rc == KRC_OK ? refuse_none(&listing, wanted, error) : rc;
}

int cmd_list_partitions(const struct cmd_source *source, krc *handle,
                        struct krc_replay_partition **list, size_t *count, krc_error *error)
{
    return list_ranges((struct listing){source, .handle = handle}, list, count, error);
}

int cmd_list_window(const struct cmd_source *source, krc *handle,
                    struct krc_replay_partition **list, size_t *count, krc_error *error)
{
    /* A follower reads a topic that appears from its beginning, which another start would contradict. */
    bool has_own_start = source->from.kind > CMD_EARLIEST && cmd_awaits_more(source);
    struct listing listing = {source, handle, .is_window = source->from.kind == CMD_TIME,
                              .reads_rest = cmd_source_is_cluster(source) && !source->needs_all &&
                                            !has_own_start};
    return list_ranges(listing, list, count, error);
}

/* --until END means the present one. */
static bool asks_for_end(const struct cmd_offset_spec *until)
{
    return until->kind != CMD_NOT_GIVEN && until->kind != CMD_END;
}

bool cmd_wants(void *source, const char *topic, int32_t index)
{
    const struct krc_partition partition = {
        .topic = topic, .partition = index, .is_internal = strncmp(topic, "__", 2) == 0};
    return cmd_is_selected(source, &partition);
}

void cmd_report_absent(const struct cmd_source *source, const krc *handle)
{
    struct cmd_source copy = *source;
    krc_findings_add_absent(cmd_findings(), handle, cmd_wants, &copy,
                            asks_for_end(&source->until) ? 0 : KRC_NO_END);
}

void cmd_explain_waiting(const struct cmd_source *source, const struct krc_event *event)
{
    static bool is_explained;
    const struct cmd_offset_spec *until = &source->until;
    char goal[40] = "the time";
    if (event->type != KRC_EVENT_CAUGHT_UP || is_explained || !cmd_source_is_cluster(source))
        return;
    if (until->kind == CMD_OFFSET && event->from < until->number)
        snprintf(goal, sizeof goal, "offset %" PRId64, until->number);
    else if (!source->has_exit || !cmd_awaits_time(source))
        return;
    is_explained = true;
    krc_tell(cmd_findings(), KRC_FOUND_NOTE, KRC_IN_PARTITION(event->topic, event->partition),
             "%s-%" PRId32 " ends at offset %" PRId64 " for now: waiting for %s of --until%s; to "
             "stop at the present end, use -e without --until",
             event->topic, event->partition, event->from, goal,
             source->has_exit ? ", which overrides -e" : "");
}
