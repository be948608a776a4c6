/* Opens and closes a consumer, and assigns its partitions. */
#include <krc-bindings.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/names.h"
#include "consumer/config/properties.h"
#include "consumer/private.h"
#include "consumer/source/places.h"

int (*krc_linked_work_between_polls)(krc *handle, krc_error *error);

/* ---- Open and close ------------------------------------------------------------------------- */

static void report_left_out(void *handle, const struct krc_event *cause)
{
    krc_push_event(handle, cause);
}

static int open_source(krc *handle, struct uv_loop_s *loop, bool (*iterate)(void *handle),
                       krc_error *error)
{
    const krc_config *config = handle->config;
    if (config->log_dir_count > 0) {
        KRC_TRY(krc_places_open(&handle->places, config, error));
        krc_log_places_report(&handle->places, krc_note_kind, handle);
        return KRC_OK;
    }
    KRC_TRY(krc_client_open(&handle->client, config, loop, iterate, krc_note_kind, handle, error));
    krc_ending_init(&handle->ending, &handle->client->cluster, config, report_left_out, handle);
    return KRC_OK;
}

/* Checks combinations of properties, and reports each property that has no effect. */
static int check_properties(krc *handle, krc_error *error)
{
    const krc_config *config = handle->config;
    if (config->auto_commit && handle->store == NULL && config->group_id[0] == '\0')
        return krc_fail(
            error, KRC_E_INVALID,
            "enable.auto.commit needs offset.store.file, or both group.id and bootstrap.servers");
    if (config->group_commit && config->group_id[0] == '\0')
        return krc_fail(error, KRC_E_INVALID, KRC_COPY_NEEDS_GROUP);
    if (config->auto_commit && !krc_has_offsets(handle))
        krc_note_kind(handle, KRC_KIND_PROPERTY_IGNORED, "",
                      "enable.auto.commit saves no offsets when reading log directories, unless "
                      "offset.store.file is set");
    if (config->token != NULL && config->sasl_mechanism != KRC_SASL_OAUTHBEARER)
        krc_note_kind(handle, KRC_KIND_PROPERTY_IGNORED, "",
                      "the token callback has no effect without sasl.mechanism OAUTHBEARER");
    if (config->ignored[0] != '\0')
        krc_note_kind(handle, KRC_KIND_PROPERTY_IGNORED, "", config->ignored);
    return KRC_OK;
}

bool krc_has_filter(const krc_config *config)
{
    return *krc_config_text(config, "record.filter") != '\0' ||
           *krc_config_text(config, "record.drop") != '\0';
}

KRC_COLD int krc_refuse_filter(krc_error *error)
{
    return krc_fail(
        error, KRC_E_INVALID,
        "a consumer cannot apply record.filter or record.drop: remove the property, and "
        "select the records and their fields in your program");
}

int krc_open_handle(krc **out, const krc_config *config, struct uv_loop_s *loop,
                    bool (*iterate)(void *handle), krc_error *error)
{
    KRC_TRY(krc_config_check_source(config, error));
    if (loop != NULL && config->works_between_polls)
        return krc_fail(error, KRC_E_INVALID,
                        "work.between.polls cannot be used in the application's event loop");
    KRC_TRY(krc_config_check_tools(config, error));
    krc *handle = calloc(1, sizeof *handle);
    if (handle == NULL)
        return krc_fail_nomem(error, sizeof *handle);
    int rc = KRC_OK;
    handle->last_assigned = &handle->assigned;
    handle->pace.records_max = config->max_poll_records;
    handle->merger.records = config->merge_records;
    handle->has_unapplied_filter = krc_has_filter(config);
    handle->config = krc_config_copy(config);
    handle->codecs = krc_codecs_new();
    handle->event_capacity = KRC_EVENTS_KEPT;
    handle->events = malloc(KRC_EVENTS_KEPT * sizeof *handle->events);
    if (handle->config == NULL || handle->codecs == NULL || handle->events == NULL)
        rc = krc_fail_nomem(error, KRC_EVENTS_KEPT * sizeof *handle->events);
    if (rc >= 0)
        rc = open_source(handle, loop, iterate, error);
    if (rc >= 0 && config->store_file[0] != '\0')
        rc = krc_open_offset_store(handle, error);
    if (rc >= 0)
        rc = check_properties(handle, error);
    if (rc < 0) {
        krc_close(handle);
        return rc;
    }
    if (krc_commits_at(handle, KRC_AT_TIMER) || handle->store != NULL)
        krc_commit_timer_start(handle);
    *out = handle;
    return KRC_OK;
}

static int open_polled(krc **out, const krc_config *config, krc_error *error)
{
    krc_error why = {0};
    return krc_return(krc_open_handle(out, config, NULL, NULL, &why), &why, error);
}

int krc_open_for_tool(krc **out, const krc_config *config, krc_error *error)
{
    KRC_TRY(open_polled(out, config, error));
    (*out)->config->expects_stored_offsets = false; /* the tools acknowledge by themselves */
    (*out)->is_of_tool = true;
    return KRC_OK;
}

static int begin_work_between_polls(krc *handle, krc_error *error)
{
    if (!handle->config->works_between_polls || handle->client == NULL)
        return KRC_OK;
    if (krc_linked_work_between_polls == NULL)
        return krc_fail(error, KRC_E_UNSUPPORTED,
                        "this program was linked without support for work.between.polls: call "
                        "krc_use_work_between_polls");
    return krc_linked_work_between_polls(handle, error);
}

int krc_open(krc **out, const krc_config *config, krc_error *error)
{
    krc *handle = NULL;
    KRC_TRY(open_polled(&handle, config, error));
    int rc = begin_work_between_polls(handle, error);
    if (rc < 0)
        krc_close(handle);
    else
        *out = handle;
    return rc;
}

static void free_batches(krc *handle)
{
    while (handle->out != NULL)
        krc_batch_release(handle->out);
    for (struct krc_batch *batch; (batch = handle->reuse) != NULL;) {
        handle->reuse = batch->next;
        krc_buffer_free(&batch->scratch);
        free(batch);
    }
    krc_buffer_free(&handle->merger.copies);
    krc_buffer_free(&handle->merger.views);
    krc_buffer_free(&handle->merger.scratch);
}

/* Closes everything except the client and the resources that it needs. */
static void close_reading(krc *handle)
{
    krc_client_stop_keeper(handle->client);
    if (handle->reader.hooks != NULL)
        handle->reader.hooks->close(handle);
    krc_commits_close(handle);
    if (handle->assigner != NULL)
        handle->assigner->close(handle);
    krc_ending_free(&handle->ending);
    krc_tell_urgent(handle);
    free_batches(handle);
    krc_free_assigned(handle);
    krc_index_free(&handle->by_key);
    if (handle->rollbacks.close != NULL)
        handle->rollbacks.close(handle);
    krc_store_close(handle->store);
    handle->store = NULL;
    handle->is_closed = true;
}

/* Drops the application's callbacks and statistics, which it may free once krc_close returns. */
static void detach(krc *handle)
{
    handle->config->note = NULL;
    handle->config->logger = (struct krc_logger){0};
    handle->config->tracer.write = handle->client->cluster.link.tracer.write = NULL;
    krc_swap_stats(handle, NULL);
    krc_wake_embedded(handle);
}

/*
 * Marks the consumer as closing.  Returns false inside a callback, where it cannot be closed yet.
 */
static bool ask_to_close(krc *handle)
{
    KRC_HOLD(handle);
    handle->close_asked = true;
    return !handle->in_callback;
}

void krc_close(krc *handle)
{
    if (handle == NULL)
        return;
    if (!ask_to_close(handle))
        return; /* consumer/embedded.c or the application calls krc_close again */
    bool is_first = !handle->is_closed;
    if (is_first)
        close_reading(handle);
    const struct krc_assigner *assigner = handle->assigner;
    if (krc_commits_linger(handle) ||
        (assigner != NULL && assigner->lingers != NULL && assigner->lingers(handle))) {
        if (is_first)
            detach(handle);
        return; /* consumer/embedded.c calls krc_close again after each loop iteration */
    }
    /* Close the client first, because its responses and notes use memory that is freed below. */
    krc_client_close(handle->client);
    free(handle->events);
    free(handle->set.entries);
    free(handle->member_id);
    krc_arena_free(&handle->answers);
    krc_arena_free(&handle->event_files);
    krc_places_close(&handle->places);
    krc_codecs_free(handle->codecs);
    krc_config_free(handle->config);
    free(handle);
}

void krc_stop(krc *handle)
{
    atomic_store(&handle->is_stopped, true);
    krc_wakeup(handle);
}

void krc_wakeup(krc *handle)
{
    atomic_store(&handle->woken, true);
    if (handle->client != NULL)
        krc_loop_wake(handle->client->loop);
}

krc_stats *krc_swap_stats(krc *handle, krc_stats *stats)
{
    KRC_HOLD(handle);
    krc_stats *former = handle->config->stats;
    handle->config->stats = stats;
    if (handle->client != NULL)
        krc_cluster_set_stats(&handle->client->cluster, stats);
    return former;
}

/* ---- Assign --------------------------------------------------------------------------------- */

static int check_assign(krc *handle, const char *topic, int32_t partition, int64_t start,
                        krc_error *error)
{
    KRC_TRY(krc_check_topic_name(topic, error));
    KRC_TRY(krc_refuse_member(handle, topic, error));
    if (handle->client == NULL && krc_log_places_get(&handle->places, topic, partition) == NULL) {
        int rc = krc_fail(error, KRC_E_NOT_FOUND, "the log directories have no partition %s-%d",
                          topic, (int)partition);
        krc_error_at(error, topic, partition, -1, -1);
        return rc;
    }
    if (partition < 0 || start < KRC_STORED)
        return krc_fail(error, KRC_E_INVALID, "%s-%d: invalid start offset %lld", topic,
                        (int)partition, (long long)start);
    if (krc_find_assigned(handle, topic, partition) != NULL)
        return krc_fail(error, KRC_E_STATE, "%s-%d is assigned already", topic, (int)partition);
    if (start == KRC_STORED && !krc_has_offsets(handle))
        return krc_fail(error, KRC_E_STATE,
                        "%s-%d cannot start at the stored offset: set offset.store.file, set "
                        "group.id and bootstrap.servers, or attach a database",
                        topic, (int)partition);
    return KRC_OK;
}

static int assign(krc *handle, const char *topic, int32_t partition, int64_t start, int64_t until,
                  krc_error *error)
{
    struct krc_topic *known = NULL;
    const struct krc_log_place *log = NULL;
    struct krc_assigned_partition *assigned;
    KRC_TRY(check_assign(handle, topic, partition, start, error));
    KRC_TRY(krc_check_until(topic, until, error));
    if (handle->client == NULL)
        log = krc_log_places_get(&handle->places, topic, partition);
    else if ((known = krc_topic_want(&handle->client->cluster.metadata, topic)) == NULL)
        return krc_fail_nomem(error, strlen(topic));
    KRC_TRY(krc_add_assigned(handle, known, log, partition, start, until, &assigned, error));
    assigned->is_named = true;
    krc_time_assignment(handle, start);
    handle->seen_generation = 0; /* the current metadata may already have the partition */
    krc_wake_embedded(handle);
    if (known != NULL) {
        krc_topic_forget_refusal(&handle->client->cluster.metadata, known);
        return KRC_OK;
    }
    int rc = krc_check_store(handle, error);
    if (rc >= 0)
        rc = krc_assigned_load(assigned, error);
    if (rc >= 0)
        rc = krc_place_expect(log, start, until, error);
    if (rc < 0)
        krc_drop_assigned(assigned);
    return rc;
}

int krc_assign(krc *handle, const char *topic, int32_t partition, int64_t start, int64_t until,
               krc_error *error)
{
    KRC_HOLD(handle);
    krc_error why = {0};
    return krc_return(assign(handle, topic, partition, start, until, &why), &why, error);
}

int krc_unassign(krc *handle, const char *topic, int32_t partition)
{
    KRC_HOLD(handle);
    struct krc_assigned_partition *assigned = krc_find_assigned(handle, topic, partition);
    if (assigned == NULL)
        return KRC_E_NOT_FOUND;
    KRC_TRY(krc_refuse_member(handle, topic, NULL));
    krc_commits_flush_store(handle);
    krc_assigned_remove(assigned);
    return KRC_OK;
}
