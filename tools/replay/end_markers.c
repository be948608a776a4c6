/*
 * Appends commit markers to segments that end inside a committed transaction (at the last stable
 * offset, or where the user wants): without them the transaction would read as open. They lie past
 * the committed length, and are cut when a later run appends a batch. A log folder has the markers;
 * from a cluster they are fetched for the transactions that the segments leave open.
 */
#include <stdio.h>
#include <stdlib.h>

#include "archive/reading/partition.h"
#include "scan/derive.h"
#include "consumer/source/cluster_source.h"
#include "consumer/source/folder_source.h"
#include "kafka/logdir/times.h"
#include "output/encoders/segment.h"
#include "replay/partition.h"
#include "util/cleanup.h"

/* ---- A folder or an archive ----------------------------------------------------------------- */

static int add_marker_at(struct krc_partition_writer *writer, struct krc_reader *reader,
                         int64_t offset, krc_error *error)
{
    struct krc_log_batch batch;
    KRC_TRY(krc_reader_batch_at(reader, offset, &batch, error));
    return krc_segment_add_end_marker(&writer->sink.encoder, batch.bytes, &batch.header, error);
}

static int add_from_log(struct krc_partition_writer *writer, struct krc_log *log, krc_error *error)
{
    const krc_config *config = writer->run->config;
    struct krc_reader *reader;
    int64_t *markers;
    size_t count;
    KRC_TRY(krc_reader_open(&reader, log, config->max_message_bytes, error));
    int rc = krc_closing_markers(log, writer->tracker.offsets.position, config->skip_corrupt,
                                 &markers, &count, error);
    for (size_t i = 0; rc >= 0 && i < count; i++)
        rc = add_marker_at(writer, reader, markers[i], error);
    krc_reader_close(reader);
    free(markers);
    return rc;
}

static int add_from_folder(struct krc_partition_writer *writer, krc_error *error)
{
    struct krc_folder_source *source = krc_folder_source_of(writer->tracker.source);
    return writer->tracker.offsets.position < source->log_end
               ? add_from_log(writer, source->log, error)
               : KRC_OK;
}

/* It searches only the files of the range that was copied, and those up to the markers. */
static int add_from_archive(struct krc_partition_writer *writer, krc_error *error)
{
    const struct krc_archived_partition *p = krc_archived(
        krc_log_places_get(&writer->run->places, writer->place.topic, writer->place.partition));
    struct krc_offset_range copied = {writer->committed.from, writer->tracker.offsets.position};
    struct krc_log *log;
    if (!krc_archived_may_have_markers(p, copied.to))
        return KRC_OK;
    if (krc_archived_known_until(p, (struct krc_offset_range){copied.from, p->end}) < p->end)
        KRC_TRY(krc_archived_look_up_all(&p, error));
    KRC_TRY(krc_archived_open_log(&log, p, copied, error));
    int rc = add_from_log(writer, log, error);
    krc_log_close(log);
    return rc;
}

/* ---- A cluster ------------------------------------------------------------------------------ */

/* Finds the producers whose transactions are open at the end of the segments.  Their gaps, such as
 * aborted transactions, hide no markers: they count as compacted, as they will for readers. */
static int find_open(const struct krc_partition_writer *writer, struct krc_index *open,
                     krc_error *error)
{
    const char *newest = writer->sink.encoder.stream.file.name;
    char path[4096 + KRC_FILE_NAME_MAX];
    struct krc_log *log;
    snprintf(path, sizeof path, "%s/%.*s", writer->run->output.path, (int)strcspn(newest, "/"),
             newest);
    struct krc_log_place place = {.topic = (char *)(uintptr_t)writer->place.topic,
                                  .partition = writer->place.partition,
                                  .folder = path,
                                  .log_start_offset = -1,
                                  .high_watermark = -1,
                                  .cleaned_to = writer->tracker.offsets.position};
    KRC_TRY(krc_log_open(&log, &place, false, error));
    int rc = krc_open_producers(log, INT64_MAX, writer->run->config->skip_corrupt, open, error);
    krc_log_close(log);
    return rc;
}

/* Appends the item if it is a commit marker that ends one of them. */
static int take(struct krc_partition_writer *writer, const struct krc_item *item,
                struct krc_index *open, krc_error *error)
{
    const struct krc_batch_view *batch = &item->batch;
    int type;
    if (item->type != KRC_ITEM_PASSED || batch->bytes == NULL || !batch->header.control ||
        krc_index_number(open, batch->header.producer_id) == NULL)
        return KRC_OK;
    KRC_TRY(krc_batch_control_type(batch->bytes, &batch->header, &type, error));
    if (type != KRC_CONTROL_COMMIT)
        return KRC_OK;
    krc_index_remove(open, batch->header.producer_id);
    return krc_segment_add_end_marker(&writer->sink.encoder, batch->bytes, &batch->header, error);
}

static void no_event(void *arg, const struct krc_event *event,
                     const struct krc_offset_update *reset)
{
    (void)arg, (void)event, (void)reset;
}

/* Reads on until all markers are found, the log ends, or no data arrives. */
static int read_on(struct krc_partition_writer *writer, struct krc_client *client,
                   struct krc_codecs *codecs, struct krc_index *open, krc_error *error)
{
    struct krc_topic_partition place = writer->place;
    struct krc_topic *topic =
        krc_topic_with_partition(&client->cluster.metadata, place.topic, place.partition);
    struct krc_buffer scratch = {0};
    struct krc_tracker tracker;
    struct krc_source *source;
    struct krc_item item = {.type = KRC_ITEM_WAIT};
    int64_t deadline_ms = krc_loop_now_ms() + client->config->api_timeout_ms;
    if (topic == NULL)
        return KRC_OK; /* the topic was deleted */
    KRC_TRY(krc_cluster_source_new(&source, &client->cluster, topic, place.partition,
                                   client->config, codecs, NULL, error));
    source->until = KRC_PRESENT_END;
    source->is_look_ahead = true;
    krc_tracker_open(&tracker, &place, source, no_event, NULL);
    int rc = krc_tracker_assign(&tracker, writer->tracker.offsets.position, NULL, error);
    while (rc >= 0 && open->count > 0 && item.type != KRC_ITEM_END &&
           krc_loop_now_ms() < deadline_ms && !krc_run_is_stopped(writer->run)) {
        rc = krc_tracker_next(&tracker, &scratch, &item, error);
        if (rc >= 0)
            rc = take(writer, &item, open, error);
        if (item.type != KRC_ITEM_WAIT) {
            deadline_ms = krc_loop_now_ms() + client->config->api_timeout_ms;
        } else {
            krc_fetch_not_ready(krc_cluster_source_of(source)->fetch);
            krc_loop_run(client->loop, krc_loop_now_ms() + KRC_REPLAY_LOOK_MS);
        }
    }
    krc_tracker_close(&tracker);
    krc_buffer_free(&scratch);
    return rc;
}

static void report_unfound(struct krc_partition_writer *writer, size_t count)
{
    int64_t end = writer->tracker.offsets.position;
    bool is_cause = writer->tracker.source->has_judged_end && !krc_run_is_stopped(writer->run);
    krc_run_note(writer->run, is_cause ? KRC_KIND_END_INCOMPLETE : KRC_KIND_NOT_AS_ASKED,
                 &writer->place, end, end,
                 "the segments end inside %zu committed %s not found: readers see %s as open "
                 "until the replay continues",
                 count,
                 count == 1 ? "transaction whose marker was" : "transactions whose markers were",
                 count == 1 ? "it" : "these transactions");
}

static int find_markers(struct krc_partition_writer *writer, struct krc_codecs *codecs,
                        struct krc_index *open, krc_error *error)
{
    struct krc_client *client = NULL;
    static const struct krc_override overrides[] = {{"isolation.level", "read_uncommitted"}, {0}};
    krc_config *config;
    KRC_TRY(krc_config_derive(&config, writer->run->config, overrides, error));
    config->stats = NULL; /* this only looks ahead */
    int rc = krc_client_open(&client, config, NULL, NULL, NULL, NULL, error);
    if (rc >= 0)
        rc = krc_client_load_topics(client, &writer->place.topic, 1, error);
    if (rc >= 0)
        rc = read_on(writer, client, codecs, open, error);
    krc_client_close(client);
    krc_config_free(config);
    return rc;
}

static int add_from_cluster(struct krc_partition_writer *writer, krc_error *error)
{
    struct krc_log_offsets log;
    KRC_AUTO(krc_index_free) struct krc_index open = {0};
    writer->tracker.source->ops->log_offsets(writer->tracker.source, &log);
    /* a run that had nothing to fetch does not know the high watermark */
    if (log.high_watermark >= 0 && writer->tracker.offsets.position >= log.high_watermark)
        return KRC_OK;
    KRC_TRY(find_open(writer, &open, error));
    if (open.count > 0)
        KRC_TRY(find_markers(writer, writer->tracker.source->codecs, &open, error));
    if (open.count > 0)
        report_unfound(writer, open.count);
    return KRC_OK;
}

/* ---- Both ----------------------------------------------------------------------------------- */

int krc_append_end_markers(struct krc_partition_writer *writer, krc_error *error)
{
    int rc = KRC_OK;
    if (!writer->run->output.kind.format->whole_batches || writer->run->config->read_uncommitted ||
        writer->sink.encoder.stream.state == KRC_STREAM_CLOSED)
        return KRC_OK;
    if (krc_folder_source_of(writer->tracker.source) != NULL)
        rc = add_from_folder(writer, error);
    else if (writer->run->config->log_dir_count > 0)
        rc = add_from_archive(writer, error);
    else if (writer->tracker.offsets.state == KRC_ENDED)
        rc = add_from_cluster(writer, error);
    int flushed = krc_segment_flush_end_markers(&writer->sink.encoder, rc < 0 ? NULL : error);
    return rc < 0 ? rc : flushed;
}
