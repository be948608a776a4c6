/*
 * Decides whether deleted records may belong to a window.  Each step drops the partitions that it proves
 * sound: the log starts at 0, retention cannot have reached the window, an older record is still there, or
 * the log is far from its limit of size.
 */
#include "admin/settings/deleted_start.h"

#include <stdio.h>
#include <stdlib.h>

#include "admin/settings/describe.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "kafka/protocol/list_offsets.h"
#include "kafka/records/batch.h"

/* The window may be readable although its check is not, as when remote storage is down. */
enum { START_STEP_MS = 4000 };
enum { SIZE_MARGIN = 4 };     /* later records may be that much larger than the first ones */
enum { STARTING_MS = 10000 }; /* so that "7 days ago" is within a retention of 7 days */

struct start_check {
    struct krc_client *client;
    struct krc_window_start *starts;
    size_t count;
    struct krc_partition_query *queries;
    struct krc_describe_configs_resource *topics;
    krc_error failure; /* why some partitions could not be checked */
};

static int64_t step_deadline(const struct start_check *c)
{
    return krc_loop_now_ms() + krc_least(START_STEP_MS, c->client->config->api_timeout_ms);
}

/* A broker answers in order, so a request that hangs would hold up those of the reader. */
static int end_step(struct start_check *c, int rc)
{
    const struct krc_nodes *nodes = &c->client->cluster.nodes;
    for (size_t i = 0; rc == KRC_E_TIMEOUT && i < nodes->count; i++)
        krc_node_close_overdue(nodes->list[i], "no response to the check of a start time");
    return rc == KRC_E_NOMEM || rc == KRC_E_INTERRUPTED ? rc : KRC_OK;
}

static bool add_to_sample(const struct krc_partition_query *query,
                          const struct krc_fetch_partition *p)
{
    struct krc_size_sample *sample = (struct krc_size_sample *)query->examiner;
    struct krc_batch_view batch;
    for (struct krc_bytes rest = p->records; krc_split_off_batch(&rest, &batch);) {
        sample->bytes += batch.header.size;
        sample->records += krc_greatest(batch.header.count, 1);
    }
    return sample->records > 0 || query->position >= p->high_watermark;
}

typedef bool start_proof_fn(struct krc_window_start *start,
                            const struct krc_partition_query *found);

static void swap_starts(struct krc_window_start *a, struct krc_window_start *b)
{
    const struct krc_window_start kept = *a;
    *a = *b;
    *b = kept;
}

/* Sends this query for each partition.  Drops those that it proves sound, or that do not respond, by
 * moving them behind the others. */
static int drop_proven(struct start_check *c, struct krc_partition_query query,
                       start_proof_fn *proves)
{
    int64_t deadline_ms = step_deadline(c);
    size_t kept = 0;
    int rc = KRC_OK;
    for (size_t i = 0; i < c->count; i++) {
        c->queries[i] = query;
        c->queries[i].topic = c->starts[i].topic;
        c->queries[i].partition = c->starts[i].partition;
        if (query.type == KRC_QUERY_RECORDS) {
            c->starts[i].sample = (struct krc_size_sample){.examiner.examine = add_to_sample};
            c->queries[i].examiner = &c->starts[i].sample.examiner;
            c->queries[i].position = c->starts[i].log_start;
        }
        krc_query_ask(&c->client->cluster.queries, &c->queries[i]);
    }
    for (size_t i = 0; i < c->count; i++) {
        struct krc_partition_query *q = &c->queries[i];
        while (rc >= 0 && q->state != KRC_QUERY_DONE)
            rc = krc_client_wait(c->client, deadline_ms, "the brokers did not answer", &c->failure);
        if (q->state == KRC_QUERY_DONE && q->rc >= 0 && !proves(&c->starts[i], q))
            swap_starts(&c->starts[kept++], &c->starts[i]);
        else if (rc >= 0 && q->rc < 0)
            krc_query_explain(q, &c->failure);
        krc_query_drop(q);
    }
    c->count = kept;
    return end_step(c, rc);
}

static int take_retention(void *arg, struct krc_description *described, krc_error *error)
{
    const struct start_check *c = arg;
    const struct krc_topic_retention retention = krc_retention_of(&described->settings);
    const struct krc_topic *topic =
        krc_topic_find(&c->client->cluster.metadata, krc_bytes_of(described->name));
    (void)error;
    for (struct krc_window_start *s = c->starts; s < c->starts + c->count; s++)
        if (s->topic == topic)
            s->retention = retention;
    return KRC_OK;
}

static int ask_retention(struct start_check *c)
{
    struct krc_describing d = {{c->topics, 0}, take_retention, .arg = c};
    struct krc_request call = krc_describe_request(&d);
    int64_t deadline_ms = step_deadline(c);
    int rc = KRC_OK;
    for (size_t i = 0; i < c->count; i++)
        if (i == 0 || c->starts[i].topic != c->starts[i - 1].topic)
            c->topics[d.body.resource_count++] = krc_topic_resource(c->starts[i].topic->name);
    krc_request_begin(&c->client->cluster.requests, &call);
    while (rc >= 0 && call.state != KRC_REQUEST_DONE)
        rc = krc_client_wait(c->client, deadline_ms, "the brokers did not answer", &c->failure);
    krc_request_drop(&call);
    return end_step(c, rc < 0 ? rc : krc_describe_result(&call, &c->failure));
}

static bool is_whole_log(struct krc_window_start *s, const struct krc_partition_query *earliest)
{
    s->log_start = earliest->offset;
    return s->log_start <= 0;
}

/* Judges a record with the window's first timestamp, just before the log start. */
static enum krc_overdue judge_deleted(const struct krc_window_start *s,
                                      struct krc_later_bytes later)
{
    return krc_retention_judge(&s->retention, s->time_ms, later, krc_now_ms() - STARTING_MS);
}

static bool is_within_retention(struct krc_window_start *s, const struct krc_partition_query *end)
{
    s->log_end = end->offset;
    return judge_deleted(s, krc_bytes_of_offsets(&s->retention, s->log_end - s->log_start)) ==
           KRC_OVERDUE_NO;
}

/* The first offset may be a marker's, whose time says nothing about the records after it.  But then the
 * search for the start has only moved on if it has met an older record (time_rule.h). */
static bool has_older_record(struct krc_window_start *s, const struct krc_partition_query *first)
{
    return (first->found_timestamp >= 0 && first->found_timestamp < s->time_ms) ||
           s->offset > krc_greatest(first->offset, s->log_start);
}

/* A broker only deletes by size if retention.bytes remain.  A consumer may not ask for a log's size. */
static bool is_far_from_size_limit(struct krc_window_start *s,
                                   const struct krc_partition_query *sampled)
{
    (void)sampled;
    double bytes = (double)s->sample.bytes / (double)krc_greatest(s->sample.records, 1) *
                   (double)(s->log_end - s->log_start);
    int margin = s->sample.records >= s->log_end - s->log_start ? 1 : SIZE_MARGIN;
    return bytes * margin < (double)s->retention.bytes;
}

/* Moves the starts that are in doubt only because of retention.bytes to the end, and samples those. */
static int drop_small_logs(struct start_check *c)
{
    size_t others = 0;
    for (struct krc_window_start *s = c->starts; s < c->starts + c->count; s++)
        if (judge_deleted(s, (struct krc_later_bytes){0, 0}) != KRC_OVERDUE_NO)
            swap_starts(s, &c->starts[others++]);
    c->starts += others;
    c->count -= others;
    int rc = drop_proven(c, (struct krc_partition_query){.type = KRC_QUERY_RECORDS},
                         is_far_from_size_limit);
    c->starts -= others;
    c->count += others;
    return rc;
}

static struct krc_partition_query look_up(int64_t timestamp)
{
    return (struct krc_partition_query){KRC_QUERY_OFFSET, .timestamp = timestamp};
}

static int drop_sound_logs(struct start_check *c)
{
    if (c->queries == NULL || c->topics == NULL)
        return krc_fail_nomem(&c->failure, c->count * sizeof *c->queries);
    KRC_TRY(drop_proven(c, look_up(KRC_TIMESTAMP_EARLIEST), is_whole_log));
    if (c->count > 0)
        KRC_TRY(ask_retention(c));
    KRC_TRY(drop_proven(c, look_up(KRC_TIMESTAMP_LATEST), is_within_retention));
    KRC_TRY(drop_proven(c, look_up(0), has_older_record));
    return drop_small_logs(c);
}

/* ---- Topics whose retention is unknown ------------------------------------------------------- */

static bool takes_log_start(struct krc_window_start *s, const struct krc_partition_query *earliest)
{
    s->log_start = earliest->offset;
    return false;
}

static bool is_empty_log(struct krc_window_start *s, const struct krc_partition_query *end)
{
    return end->offset <= s->log_start;
}

static bool is_untrimmed_or_older(struct krc_window_start *s,
                                  const struct krc_partition_query *first)
{
    return s->log_start <= 0 || has_older_record(s, first);
}

static int take_census(struct start_check *c)
{
    if (c->queries == NULL)
        return krc_fail_nomem(&c->failure, c->count * sizeof *c->queries);
    KRC_TRY(drop_proven(c, look_up(KRC_TIMESTAMP_EARLIEST), takes_log_start));
    KRC_TRY(drop_proven(c, look_up(KRC_TIMESTAMP_LATEST), is_empty_log));
    size_t non_empty = c->count;
    KRC_TRY(drop_proven(c, look_up(0), is_untrimmed_or_older));
    return 2 * c->count > non_empty;
}

/* Asks about all partitions of the topic, because the run or its job may read only some of them. */
static int ask_all_partitions(struct start_check *outer, const struct krc_window_start *one)
{
    size_t count = (size_t)krc_topic_live_partitions(one->topic);
    struct start_check c = {outer->client, calloc(count + 1, sizeof *c.starts), .count = count};
    if (c.starts == NULL)
        return krc_fail_nomem(&outer->failure, count * sizeof *c.starts);
    c.queries = calloc(count + 1, sizeof *c.queries);
    for (size_t i = 0; i < count; i++)
        c.starts[i] = (struct krc_window_start){one->topic, (int32_t)i, .time_ms = one->time_ms};
    int rc = take_census(&c);
    free(c.starts);
    free(c.queries);
    return krc_return(rc, &c.failure, &outer->failure);
}

/* Returns 1 if most of the topic's non-empty partitions are trimmed, and begin after the window's start.
 * The check has usually seen enough of them to tell without a further request. */
static int are_most_trimmed(struct start_check *c, const struct krc_window_start *one,
                            size_t checked)
{
    int64_t doubted = 0, sound = 0, unknown = krc_topic_live_partitions(one->topic);
    for (const struct krc_window_start *s = c->starts; s < c->starts + checked; s++) {
        bool is_doubted = s < c->starts + c->count;
        if (s->topic != one->topic || (!is_doubted && s->offset <= s->log_start))
            continue;
        doubted += is_doubted && s->log_end > s->log_start;
        sound += !is_doubted;
        unknown--;
    }
    if (doubted == 0 || doubted + unknown <= sound)
        return 0;
    return doubted > sound + unknown ? 1 : ask_all_partitions(c, one);
}

static int grade_doubts(struct start_check *c, size_t checked)
{
    for (struct krc_window_start *s = c->starts; s < c->starts + c->count; s++) {
        if (s->doubt != KRC_DOUBT_NONE)
            continue;
        int are_most = s->retention.is_known ? 0 : are_most_trimmed(c, s, checked);
        KRC_TRY(are_most);
        enum krc_start_doubt doubt = s->retention.is_known ? KRC_DOUBT_FOUNDED
                                     : are_most            ? KRC_DOUBT_STRONG
                                                           : KRC_DOUBT_SLIGHT;
        for (struct krc_window_start *same = s; same < c->starts + c->count; same++)
            if (same->topic == s->topic)
                same->doubt = doubt;
    }
    return KRC_OK;
}

/* ---- The verdict ----------------------------------------------------------------------------- */

enum krc_kind krc_kind_of_doubt(const krc_config *config, enum krc_start_doubt doubt)
{
    if (doubt == KRC_DOUBT_FOUNDED || config->is_strict)
        return KRC_KIND_WINDOW_UNPROVEN;
    return doubt == KRC_DOUBT_STRONG ? KRC_KIND_START_UNPROVEN : KRC_KIND_START_UNCHECKED;
}

struct krc_event krc_deleted_start_note(enum krc_kind kind, const char *topic, int32_t partition,
                                        int64_t log_start, const char *advice)
{
    char text[400];
    snprintf(text, sizeof text,
             "the records before offset %lld were deleted, and some of them may be from after the "
             "start time; %s",
             (long long)log_start, advice);
    struct krc_event note = krc_note_event(kind, topic, text);
    note.partition = partition;
    return note;
}

int krc_check_deleted_starts(struct krc_client *client, struct krc_window_start *starts,
                             size_t count, void (*report)(void *arg, const struct krc_event *note),
                             void *arg, krc_error *error)
{
    struct start_check c = {client, starts, count, calloc(count + 1, sizeof *c.queries),
                            .topics = calloc(count + 1, sizeof *c.topics)};
    int rc = drop_sound_logs(&c);
    if (rc >= 0)
        rc = grade_doubts(&c, count);
    for (const struct krc_window_start *s = starts; rc >= 0 && s < starts + c.count; s++) {
        const struct krc_event note = krc_deleted_start_note(
            krc_kind_of_doubt(client->config, s->doubt), s->topic->name, s->partition, s->log_start,
            s->doubt == KRC_DOUBT_FOUNDED
                ? "to get them, read the range from an archive into a new output"
                : KRC_RETENTION_ADVICE);
        report(arg, &note);
    }
    if (rc >= 0 && c.failure.code < 0) {
        krc_error_in(&c.failure, "cannot check whether records after the start time were deleted");
        const struct krc_event note = krc_note_event(KRC_KIND_REMARK, "", c.failure.message);
        report(arg, &note);
    }
    free(c.queries);
    free(c.topics);
    return rc < 0 ? krc_return(rc, &c.failure, error) : (int)c.count;
}
