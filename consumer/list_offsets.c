/*
 * Lists topics, partitions and brokers, and looks up offsets in their logs, for both log
 * directories and clusters.
 */
#include <krc-bindings.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/vec.h"
#include "consumer/private.h"
#include "consumer/source/newest_record.h"
#include "consumer/source/places.h"
#include "consumer/source/time_search.h"

/* ---- Topics and brokers --------------------------------------------------------------------- */

static int refuse_waiting(krc_error *error)
{
    return krc_fail(error, KRC_E_STATE, "an embedded consumer cannot wait for broker responses");
}

static int load_topics(krc *handle, const char *const *topics, size_t count, krc_error *error)
{
    if (handle->client == NULL)
        return KRC_OK;
    if (handle->is_embedded)
        return refuse_waiting(error);
    int rc = krc_client_load_topics(handle->client, topics, count, error);
    return handle->is_of_tool ? rc : krc_advise_for(KRC_API_FETCH, rc, error);
}

int krc_load_topics(krc *handle, const char *const *topics, size_t count, krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    return krc_return(load_topics(handle, topics, count, &why), &why, error);
}

static int load_eligible_leaders(krc *handle, krc_error *error)
{
    if (handle->client == NULL)
        return KRC_OK;
    return handle->is_embedded ? refuse_waiting(error)
                               : krc_client_load_eligible(handle->client, error);
}

int krc_load_eligible_leaders(krc *handle, krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    return krc_return(load_eligible_leaders(handle, &why), &why, error);
}

static void describe_log(const struct krc_log_place *place, struct krc_partition *partition)
{
    *partition = (struct krc_partition){.topic = place->topic,
                                        .partition = place->partition,
                                        .topic_id = place->topic_id,
                                        .path = place->folder,
                                        .high_watermark = place->high_watermark,
                                        .leader = -1,
                                        .leader_epoch = -1,
                                        .eligible_count = -1};
}

/*
 * Restarts the listing if its cursor is out of date.  Callers list the partitions in order, so it
 * usually continues after the previous partition.
 */
static void begin_listing(struct krc_listed *listed, const struct krc_metadata *topics, size_t i)
{
    uint64_t changes = topics->changes + topics->generation; /* any response may remove a topic */
    if (listed->topic_count != topics->count || listed->changes != changes || i < listed->first)
        *listed = (struct krc_listed){.topic_count = topics->count, .changes = changes};
}

/*
 * Copies a list of broker ids if there is a heartbeat thread, because the application may use the
 * list until its next poll.  If out of memory, the list is empty.
 */
static void copy_ids(struct krc_client *client, const int32_t **ids, int32_t *count)
{
    if (client->keeper == NULL || *count <= 0)
        return;
    void *copy = krc_arena_take(&client->copies, (size_t)*count * sizeof **ids);
    if (copy == NULL)
        *count = 0;
    else
        *ids = memcpy(copy, *ids, (size_t)*count * sizeof **ids);
}

static const char *copy_name(struct krc_client *client, const char *name)
{
    if (client->keeper == NULL || name == NULL)
        return name;
    const char *copy = krc_arena_text(&client->copies, krc_bytes_of(name));
    return copy != NULL ? copy : "";
}

static bool list_partition(struct krc_client *client, size_t i, struct krc_partition *partition)
{
    const struct krc_metadata *topics = &client->cluster.metadata;
    struct krc_listed *listed = &client->listed;
    begin_listing(listed, topics, i);
    for (; listed->topic < topics->count; listed->topic++) {
        const struct krc_topic *topic = topics->list[listed->topic];
        size_t count = (size_t)krc_topic_live_partitions(topic);
        if (i - listed->first < count) {
            krc_describe_partition(topic, (int32_t)(i - listed->first), partition);
            copy_ids(client, &partition->replicas, &partition->replica_count);
            copy_ids(client, &partition->in_sync, &partition->in_sync_count);
            copy_ids(client, &partition->offline, &partition->offline_count);
            copy_ids(client, &partition->eligible, &partition->eligible_count);
            return true;
        }
        listed->first += count;
    }
    return false;
}

bool krc_source_partition(const krc *handle, size_t i, struct krc_partition *partition)
{
    KRC_HOLD(handle);
    if (handle->client != NULL)
        return list_partition(handle->client, i, partition);
    if (i < handle->places.count)
        describe_log(&handle->places.list[i], partition);
    return i < handle->places.count;
}

bool krc_source_find(const krc *handle, const char *topic, int32_t number,
                     struct krc_partition *partition)
{
    if (handle->client == NULL) {
        const struct krc_log_place *place = krc_log_places_get(&handle->places, topic, number);
        if (place != NULL)
            describe_log(place, partition);
        return place != NULL;
    }
    const struct krc_topic *found =
        krc_topic_with_partition(&handle->client->cluster.metadata, topic, number);
    if (found != NULL)
        krc_describe_partition(found, number, partition);
    return found != NULL;
}

static int compare_with_place(const void *place, const void *wanted)
{
    return strcmp(((const struct krc_log_place *)place)->topic,
                  ((const struct krc_log_place *)wanted)->topic);
}

bool krc_source_topic_partition(const krc *handle, const char *topic, size_t i,
                                struct krc_partition *partition)
{
    KRC_HOLD(handle);
    const struct krc_log_places *places = &handle->places;
    const struct krc_log_place wanted = {.topic = (char *)(uintptr_t)topic};
    if (handle->client != NULL)
        return i <= INT32_MAX && krc_source_find(handle, topic, (int32_t)i, partition);
    size_t first =
        krc_count_before(&wanted, places->list, places->count, sizeof wanted, compare_with_place);
    if (i >= places->count - first || compare_with_place(&places->list[first + i], &wanted) != 0)
        return false;
    describe_log(&places->list[first + i], partition);
    return true;
}

bool krc_source_broker(const krc *handle, size_t i, struct krc_broker *broker)
{
    KRC_HOLD(handle);
    if (handle->client == NULL || i >= handle->client->cluster.nodes.count)
        return false;
    const struct krc_node *node = handle->client->cluster.nodes.list[i];
    *broker = (struct krc_broker){.id = node->id,
                                  .host = copy_name(handle->client, node->host),
                                  .port = node->port,
                                  .rack = copy_name(handle->client, node->rack)};
    return true;
}

void krc_describe_brokers(const krc *handle, char *text, size_t size)
{
    KRC_HOLD(handle);
    text[0] = '\0';
    if (handle->client != NULL)
        krc_cluster_describe(&handle->client->cluster, text, size);
}

/* ---- Offsets of a log directory ------------------------------------------------------------- */

static int no_such(const char *where, const char *topic, int32_t partition, krc_error *error)
{
    int rc =
        krc_fail(error, KRC_E_NOT_FOUND, "%s no partition %s-%d", where, topic, (int)partition);
    krc_error_at(error, topic, partition, -1, -1);
    return rc;
}

int krc_await_partition(krc *handle, const char *topic, int32_t partition, krc_error *error)
{
    struct krc_partition found;
    if (krc_source_find(handle, topic, partition, &found))
        return KRC_OK;
    KRC_TRY(load_topics(handle, &topic, 1, error));
    if (krc_source_find(handle, topic, partition, &found))
        return KRC_OK;
    return no_such(handle->client != NULL ? "the cluster has" : "the log directories have", topic,
                   partition, error);
}

static int64_t earliest_local(const struct krc_log *log)
{
    return log->segment_count > 0 && log->segments[0].base_offset > log->log_start_offset
               ? log->segments[0].base_offset
               : log->log_start_offset;
}

static int look_into(struct krc_folder_source *source, struct krc_offset_query *q, krc_error *error)
{
    switch (q->kind) {
    case KRC_LOG_START_OFFSET:
        q->offset = source->log->log_start_offset;
        break;
    case KRC_LAST_STABLE_OFFSET:
        return krc_folder_source_stable(source, &q->offset, error);
    case KRC_HIGH_WATERMARK:
        q->offset = source->log->place->high_watermark;
        break;
    case KRC_LOG_END_OFFSET:
        q->offset = source->log_end;
        break;
    case KRC_OFFSET_FOR_TIME:
        return source->base.ops->where(&source->base, KRC_ASK_TIME, q->timestamp_ms, &q->offset,
                                       error);
    case KRC_MAX_TIMESTAMP_OFFSET:
        return krc_folder_source_find_newest(source, &q->offset, error);
    case KRC_EARLIEST_LOCAL_OFFSET:
        q->offset = earliest_local(source->log);
        break;
    case KRC_LATEST_TIERED_OFFSET: /* only a broker knows this offset */
        break;
    }
    return KRC_OK;
}

static bool is_same_partition(const struct krc_offset_query *a, const struct krc_offset_query *b)
{
    return a->partition == b->partition && strcmp(a->topic, b->topic) == 0;
}

/*
 * Answers the leading queries that are about the same partition, and returns their number.  It
 * opens the log separately, so that reading is not disturbed.
 */
static size_t ask_folder(krc *handle, struct krc_offset_query *queries, size_t count)
{
    struct krc_source *source = NULL;
    const struct krc_log_place *place =
        krc_log_places_get(&handle->places, queries->topic, queries->partition);
    krc_error error;
    if (place != NULL && place->provider != NULL) {
        if (krc_linked_archives->answer(place, handle->codecs, queries, &error) < 0)
            queries->error = error;
        return 1;
    }
    int opened =
        place == NULL
            ? no_such("the log directories have", queries->topic, queries->partition, &error)
            : krc_folder_source_new(&source, place, handle->config, handle->codecs, &error);
    size_t i = 0;
    for (; i < count && is_same_partition(&queries[i], queries); i++) {
        int rc = opened < 0 ? opened : look_into(krc_folder_source_of(source), &queries[i], &error);
        if (rc < 0)
            queries[i].error = error;
    }
    if (opened >= 0)
        source->ops->close(source);
    return i;
}

/* ---- Offsets of a cluster ------------------------------------------------------------------- */

/* Converts an offset query to a query for the cluster.  Returns false if no request is needed. */
static bool put(krc *handle, struct krc_offset_query *q, struct krc_partition_query *question)
{
    struct krc_topic *topic =
        krc_topic_with_partition(&handle->client->cluster.metadata, q->topic, q->partition);
    if (topic == NULL) {
        (void)no_such("the cluster has", q->topic, q->partition, &q->error);
        return false;
    }
    *question = (struct krc_partition_query){
        .type = KRC_QUERY_OFFSET, .topic = topic, .partition = q->partition};
    switch (q->kind) {
    case KRC_LOG_START_OFFSET:
        question->timestamp = KRC_TIMESTAMP_EARLIEST;
        return true;
    case KRC_LAST_STABLE_OFFSET:
        question->read_committed = true;
        question->timestamp = KRC_TIMESTAMP_LATEST;
        return true;
    case KRC_HIGH_WATERMARK:
        question->timestamp = KRC_TIMESTAMP_LATEST;
        return true;
    case KRC_OFFSET_FOR_TIME: /* krc_time_search_ask fills in the rest */
        return true;
    case KRC_MAX_TIMESTAMP_OFFSET:
        question->timestamp = KRC_TIMESTAMP_MAX;
        return true;
    case KRC_EARLIEST_LOCAL_OFFSET:
        question->timestamp = KRC_TIMESTAMP_EARLIEST_LOCAL;
        return true;
    case KRC_LATEST_TIERED_OFFSET:
        question->timestamp = KRC_TIMESTAMP_LATEST_TIERED;
        return true;
    case KRC_LOG_END_OFFSET:
        break;
    }
    return false;
}

/* Fills the error of a query that failed. */
static void explain(const struct krc_partition_query *question, struct krc_offset_query *q)
{
    const char *since = q->kind == KRC_MAX_TIMESTAMP_OFFSET    ? "3.0"
                        : q->kind == KRC_EARLIEST_LOCAL_OFFSET ? "3.5"
                        : q->kind == KRC_LATEST_TIERED_OFFSET  ? "3.9"
                                                               : NULL;
    (void)krc_query_explain(question, &q->error);
    if (question->rc != KRC_E_UNSUPPORTED || since == NULL)
        return;
    (void)krc_fail(
        &q->error, KRC_E_UNSUPPORTED,
        "%s-%d: the broker is too old for this kind of offset lookup: it needs Kafka %s or later",
        q->topic, (int)q->partition, since);
    krc_error_at(&q->error, q->topic, q->partition, -1, -1);
}

struct open_query {
    struct krc_offset_query *query;
    struct krc_time_search search;
    bool is_answered;
};

/* Applies a response to a query.  Returns false if a search by time needs another request. */
static bool take_answer(struct open_query *open, const struct krc_partition_query *answer)
{
    struct krc_offset_query *q = open->query;
    bool is_search = q->kind == KRC_OFFSET_FOR_TIME;
    int rc = is_search ? krc_time_search_take(&open->search, answer) : answer->rc;
    if (rc < 0)
        explain(answer, q);
    else if (is_search && open->search.step != KRC_SEARCH_DONE)
        return false;
    else
        q->offset = is_search ? krc_time_scan_result(&open->search.scan) : answer->offset;
    return true;
}

static bool continue_query(void *arg, size_t i, struct krc_partition_query *question)
{
    struct open_query *open = (struct open_query *)arg + i;
    open->is_answered = open->is_answered || take_answer(open, question);
    if (open->is_answered)
        return false;
    *question =
        (struct krc_partition_query){.topic = question->topic, .partition = question->partition};
    krc_time_search_ask(&open->search, question);
    return true;
}

static int ask_questions(krc *handle, struct open_query *open, size_t count,
                         struct krc_partition_query *questions, krc_error *error)
{
    KRC_TIME_CALL(handle->client);
    size_t asked = 0;
    for (size_t i = 0; i < count; i++) {
        if (!put(handle, open[i].query, &questions[asked]))
            continue;
        open[asked] = open[i];
        if (open[asked].query->kind == KRC_OFFSET_FOR_TIME)
            krc_time_search_ask(&open[asked].search, &questions[asked]);
        asked++;
    }
    KRC_TRY(krc_client_ask_on(handle->client, questions, asked, continue_query, open, error));
    for (size_t i = 0; i < asked; i++)
        if (!open[i].is_answered)
            explain(&questions[i], open[i].query);
    return KRC_OK;
}

static int ask_cluster(krc *handle, struct krc_offset_query *queries, size_t count,
                       krc_error *error)
{
    struct krc_partition_query *questions = calloc(count + 1, sizeof *questions);
    struct open_query *open = calloc(count + 1, sizeof *open);
    int rc = questions == NULL || open == NULL ? krc_fail_nomem(error, count * sizeof *questions)
                                               : KRC_OK;
    for (size_t i = 0; rc >= 0 && i < count; i++)
        open[i] =
            (struct open_query){.query = &queries[i],
                                .search = {.queries = &handle->client->cluster.queries,
                                           .config = handle->config,
                                           .codecs = handle->codecs,
                                           .scan = {queries[i].timestamp_ms, .is_start = true}}};
    if (rc >= 0)
        rc = ask_questions(handle, open, count, questions, error);
    free(questions);
    free(open);
    return rc;
}

/* ---- Both ----------------------------------------------------------------------------------- */

static int list_offsets(krc *handle, struct krc_offset_query *queries, size_t count,
                        krc_error *error)
{
    for (size_t i = 0; i < count; i++) {
        queries[i].offset = -1;
        queries[i].error =
            (krc_error){.code = KRC_OK, .partition = -1, .offset = -1, .file_position = -1};
    }
    if (handle->is_embedded)
        return refuse_waiting(error);
    if (handle->client != NULL)
        return ask_cluster(handle, queries, count, error);
    for (size_t i = 0; i < count;)
        i += ask_folder(handle, &queries[i], count - i);
    return KRC_OK;
}

int krc_list_offsets(krc *handle, struct krc_offset_query *queries, size_t count, krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    return krc_return(list_offsets(handle, queries, count, &why), &why, error);
}

/* The first error among the queries. */
static int first_error(const struct krc_offset_query *queries, size_t count, krc_error *error)
{
    for (size_t i = 0; i < count; i++)
        if (queries[i].error.code < 0) {
            if (error != NULL)
                *error = queries[i].error;
            return queries[i].error.code;
        }
    return KRC_OK;
}

int krc_log_offsets(krc *handle, const char *topic, int32_t partition,
                    struct krc_log_offsets *offsets, krc_error *error)
{
    KRC_HOLD(handle);
    enum { KINDS = KRC_LOG_END_OFFSET + 1 };
    struct krc_offset_query queries[KINDS];
    for (int kind = 0; kind < KINDS; kind++)
        queries[kind] = (struct krc_offset_query){
            .topic = topic, .partition = partition, .kind = (enum krc_offset_kind)kind};
    KRC_TRY(krc_list_offsets(handle, queries, KINDS, error));
    *offsets = (struct krc_log_offsets){
        .log_start_offset = queries[KRC_LOG_START_OFFSET].offset,
        .last_stable_offset = queries[KRC_LAST_STABLE_OFFSET].offset,
        .high_watermark = queries[KRC_HIGH_WATERMARK].offset,
        .log_end_offset = queries[KRC_LOG_END_OFFSET].offset,
    };
    return first_error(queries, KINDS, error);
}

int krc_offset_for_time(krc *handle, const char *topic, int32_t partition, int64_t timestamp_ms,
                        int64_t *offset, krc_error *error)
{
    KRC_HOLD(handle);
    struct krc_offset_query query = {.topic = topic,
                                     .partition = partition,
                                     .kind = KRC_OFFSET_FOR_TIME,
                                     .timestamp_ms = timestamp_ms};
    KRC_TRY(krc_list_offsets(handle, &query, 1, error));
    *offset = query.offset;
    return first_error(&query, 1, error);
}
