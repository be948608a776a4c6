/*
 * Passes -t, -p, -o and --until to the library, which finds the partitions and their offsets.
 */
#include "cmd/common/partitions.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/common/report.h"
#include "cmd/common/verdict.h"

/* A match that hits a limit ends the command, which must not act on a selection that is a guess. */
static bool unless_failed(int rc, const krc_error *error)
{
    if (rc < 0)
        exit(cmd_fail(error));
    return rc > 0;
}

bool cmd_selects(const struct krc_topic_set *selection, const char *topic, int32_t partition)
{
    krc_error error;
    return unless_failed(krc_topic_set_has(selection, topic, partition, &error), &error);
}

void cmd_mark_selecting(const struct krc_topic_set *selection, const char *topic, int32_t partition,
                        bool *found)
{
    krc_error error;
    unless_failed(krc_topic_set_mark(selection, topic, partition, found, &error), &error);
}

bool cmd_is_selected(const struct cmd_source *source, const struct krc_partition *partition)
{
    krc_error error;
    return unless_failed(krc_is_in_scope(&source->selection, source->config, partition, &error),
                         &error);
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

/* A wait must end before --timeout-ms takes it for a failure. */
int cmd_configure_window(const struct cmd_source *source)
{
    char text[24];
    if (source->timeout_ms < 0 || source->timeout_ms / 2 >= source->config->window_wait_ms ||
        krc_config_given(source->config, "window.wait.ms") != NULL)
        return CMD_DONE;
    snprintf(text, sizeof text, "%" PRId64, source->timeout_ms / 2);
    return cmd_configure(source->config, "window.wait.ms", text);
}

static void report_failure(void *arg, const krc_error *error)
{
    (void)arg;
    cmd_fail(error);
}

struct krc_scope cmd_scope_of(const struct cmd_source *source, enum krc_scope_use use)
{
    return (struct krc_scope){&source->selection,
                              cmd_range_of(&source->from, &source->until),
                              use,
                              .ends_at_high_watermark = source->until.kind == CMD_HIGH_WATERMARK,
                              .follows = source->follows,
                              .may_be_empty = source->may_be_empty,
                              .fail = report_failure};
}

int cmd_load_partitions(const struct cmd_source *source, krc *handle, size_t *count,
                        krc_error *error)
{
    const struct krc_scope scope = cmd_scope_of(source, KRC_SCOPE_INSPECTED);
    struct krc_ranges ranges;
    int rc = krc_scope_load(&scope, handle, &ranges, error);
    cmd_drop_events(handle);
    *count = ranges.count;
    krc_ranges_free(&ranges);
    return rc;
}

int cmd_list_partitions(const struct cmd_source *source, enum krc_scope_use use, krc *handle,
                        struct krc_replay_partition **list, size_t *count, krc_error *error)
{
    const struct krc_scope scope = cmd_scope_of(source, use);
    struct krc_ranges ranges;
    int rc = krc_scope_list(&scope, handle, &ranges, error);
    cmd_drop_events(handle);
    *list = ranges.list;
    *count = ranges.count;
    return rc;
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
