/*
 * Compares committed offsets with the range of their logs: measures lag, and reports what is
 * unusual.
 */
#include <inttypes.h>
#include <string.h>

#include "cmd/common/report.h"
#include "cmd/common/verdict.h"
#include "cmd/offsets/offsets.h"

const char *offsets_note(enum krc_range range, bool is_pending)
{
    if (range != KRC_BELOW_START && range != KRC_BEYOND_END)
        return is_pending ? "pending in a transaction" : NULL;
    if (range == KRC_BELOW_START)
        return is_pending ? "below the start, pending in a transaction" : "below the start";
    return is_pending ? "beyond the end, pending in a transaction" : "beyond the end";
}

static void report_bounds(const krc_lag_list *lags, bool has_empty_tail, const char *why)
{
    const struct krc_lag *lag;
    const char *topic = NULL;
    bool has_more = false;
    for (size_t i = 0; (lag = krc_lag_at(lags, i)) != NULL; i++)
        if (lag->is_upper_bound && lag->has_empty_tail == has_empty_tail) {
            topic = topic == NULL ? lag->topic : topic;
            has_more |= strcmp(topic, lag->topic) != 0;
        }
    if (topic != NULL)
        cmd_say("lag in topic %s%s is an upper bound: %s", topic, has_more ? " and others" : "",
                why);
}

int offsets_measure(krc_admin *admin, const krc_committed_list *list,
                    const struct cmd_option *settings, krc_lag_list **lags, krc_error *error)
{
    krc_options *options = NULL;
    *lags = NULL;
    int rc = settings == NULL ? KRC_OK : cmd_set_options(&options, settings, error);
    if (rc == KRC_OK)
        rc = krc_admin_measure_lag(admin, list, options, lags, error);
    krc_options_free(options);
    report_bounds(*lags, false,
                  "markers and aborted records may be all that is left; grant Read on the topic to "
                  "find out");
    report_bounds(
        *lags, true,
        "the broker returns no records for the last offsets, and krc cannot know why; "
        "check its remote storage if the topic is tiered; if "
        "compaction has removed them, set log.gaps=compacted, which counts no gap as lost");
    return rc;
}

bool offsets_lag_failed(const struct krc_lag *lag)
{
    return lag->error.code < 0 && lag->error.code != KRC_E_NOT_FOUND;
}

/* If a log is missing or cannot be read, the others are still listed. */
bool offsets_report_lag(const struct krc_lag *lag)
{
    if (lag->is_recreated)
        cmd_say("group %s: topic %s was recreated since offset %" PRId64 " of partition %" PRId32
                " was committed",
                lag->group, lag->topic, lag->committed, lag->partition);
    bool failed = offsets_lag_failed(lag);
    if (failed)
        cmd_fail(&lag->error);
    return failed;
}

int offsets_mark(krc_admin *admin, krc_committed_list *list, krc_error *error)
{
    const struct krc_committed *row;
    int rc = krc_admin_check_offsets(admin, list, NULL, error);
    if (rc == KRC_E_NOMEM)
        return rc;
    if (rc < 0)
        cmd_say("cannot check offsets against their logs: %s", error->message);
    for (size_t i = 0; (row = krc_committed_at(list, i)) != NULL; i++)
        if (row->range == KRC_BELOW_START || row->range == KRC_BEYOND_END)
            cmd_say("group %s: %s-%" PRId32 ": offset %" PRId64 " is %s of the log, %" PRId64,
                    row->group, row->topic, row->partition, row->offset, krc_range_name(row->range),
                    row->nearest_offset);
    return KRC_OK;
}
