/*
 * An output of files: its target, the names of its files, and their list in the store.
 */
#include "output/file_output.h"

#include <stdio.h>

#include "output/rotation.h"
#include "archive/unlisted.h"
#include "store_tables/losses.h"
#include "store_tables/sinks.h"
#include "util/cleanup.h"

static struct krc_naming naming_of(const struct krc_output *out)
{
    const struct krc_encoder_ops *encoder = out->kind.encoder;
    struct krc_naming naming = {encoder->pattern, .has_levels = out->partitioning != NULL};
    /* a member of a group has parts of a partition, and other members have what is between */
    bool has_several = out->options.rotate_bytes > 0 || out->period_ms > 0 || out->options.join ||
                       out->target.mode != KRC_FILE_GROWING;
    if (naming.has_levels) {
        naming.pattern = KRC_TOPIC_DIRECTORY;
        naming.first_level = out->partitioning->levels->name;
    } else if (naming.pattern == KRC_STEM && has_several) {
        naming.pattern = KRC_STEM_OFFSET;
    }
    snprintf(naming.extension, sizeof naming.extension, "%s%s", encoder->extension,
             encoder->format.compresses ? "" : out->kind.compression->extension);
    return naming;
}

int krc_files_claim(struct krc_output *out, krc_error *error)
{
    enum krc_file_mode whole = out->kind.target->is_shared ? KRC_FILE_SHARED : KRC_FILE_WHOLE;
    out->target =
        (struct krc_target){.ops = out->kind.target,
                            .path = out->path,
                            .store = out->store,
                            .is_store_named = out->config->store_file[0] != '\0',
                            .mode = out->kind.sink->commit_ends_files ? whole : KRC_FILE_GROWING,
                            .config = out->config,
                            .options = &out->options,
                            .lock = &out->lock};
    out->naming = naming_of(out);
    out->target.admits_others = out->naming.pattern == KRC_TOPIC_DIRECTORY;
    return out->kind.target->open(&out->target, error);
}

static int put_file(void *store, const struct krc_stored_file *file, krc_error *error)
{
    return krc_store_put_file(store, file, error);
}

static int make_archive(const struct krc_output *out, krc_error *error)
{
    int has_list = krc_store_has_files(out->db, error);
    KRC_TRY(has_list);
    KRC_TRY(krc_store_make_archive(out->db, error));
    if (has_list)
        return KRC_OK;
    KRC_AUTO_PTR(krc_storage_close) struct krc_storage *storage = NULL;
    KRC_TRY(krc_storage_open_directory(&storage, out->path, error));
    KRC_TRY(krc_each_unlisted_file(out->db, storage, put_file, out->db, error));
    return krc_store_save_earlier_files(out->db, error);
}

/* Releases read the version from the store's main file, so it must not stay in the log. */
int krc_files_start(struct krc_output *out, krc_error *error)
{
    if (krc_store_is_archive(out->db))
        return KRC_OK;
    KRC_TRY(krc_store_begin(out->db, error));
    KRC_TRY(krc_store_end(out->db, make_archive(out, error), error));
    krc_store_was_upgraded(out->db, out->upgrade_note);
    return krc_store_flush(out->db, error);
}

void krc_files_stop(struct krc_output *out)
{
    krc_storage_close(out->target.storage);
}

int krc_files_check_empty(const struct krc_output *out, krc_error *error)
{
    return out->kind.target->check_empty(&out->target, error);
}

/* ---- Recovery -------------------------------------------------------------------------------- */

struct recovery {
    const struct krc_output *out;
    const struct krc_topic_partition *only;
};

static int complete_name(void *name, const struct krc_stored_file *file, krc_error *error)
{
    (void)error;
    snprintf(name, KRC_FILE_NAME_MAX, "%s", file->name);
    return KRC_FILE_COMMITTED;
}

/* The token names a partition's newest file, so all earlier ones are committed, too. */
static int judge(void *arg, char name[KRC_FILE_NAME_MAX], krc_error *error)
{
    const struct recovery *r = arg;
    struct krc_stored_sink at;
    struct krc_file_id id;
    if (r->out->naming.pattern == KRC_STEM_DIRECTORY && krc_parse_stem(name, strlen(name), &id))
        return KRC_FILE_DIRECTORY;
    if (!krc_parse_file_name(&r->out->naming, name, &id) ||
        (r->only != NULL &&
         (id.partition != r->only->partition || strcmp(id.topic, r->only->topic) != 0)))
        return KRC_FILE_IGNORED;
    int found = krc_store_load_sink(r->out->db, id.topic, id.partition, &at, error);
    KRC_TRY(found);
    if (!found || krc_file_is_beyond(&id, &at))
        return KRC_FILE_UNCOMMITTED;
    if (r->out->target.mode == KRC_FILE_GROWING)
        return KRC_FILE_COMMITTED;
    struct krc_stored_file key = {id.topic, id.partition, id.history,
                                  .first_offset = id.first_offset};
    found = krc_store_find_file(r->out->db, &key, complete_name, name, error);
    return found != 0 ? found : KRC_FILE_UNCOMMITTED;
}

int krc_files_recover(const struct krc_output *out, const struct krc_topic_partition *only,
                      krc_error *error)
{
    return KRC_OPTIONAL(out->kind.target->recover, &out->target, judge,
                        &(struct recovery){out, only}, error);
}

int krc_files_withdraw(const struct krc_output *out, const struct krc_topic_partition *place,
                       int64_t from, krc_error *error)
{
    struct krc_stored_file key = {.topic = place->topic, .partition = place->partition};
    KRC_TRY(krc_store_withdraw_losses(out->db, place->topic, place->partition, from, error));
    return krc_store_restore_files(out->db, &key, error);
}

/* ---- One partition --------------------------------------------------------------------------- */

int krc_files_open_encoder(struct krc_sink *sink, krc_error *error)
{
    const struct krc_output *out = sink->output;
    const struct krc_encoder_ops *ops = out->kind.encoder;
    struct krc_encoder *e = &sink->encoder;
    *e = (struct krc_encoder){
        .config = out->config,
        .options = &out->options,
        .decoder = out->decoder,
        .decoded = sink->decoded,
        .columns = out->columns,
        .directories = out->partitioning,
        .compression = {out->kind.compression->codec, out->options.compression_level, sink->worker},
        .stream = {.file = {out->target.storage, .mode = out->target.mode},
                   .naming = &out->naming,
                   .place = sink->place,
                   .at = &sink->at}};
    e->stream.compressor.how = e->compression;
    if (ops->format.compresses)
        e->stream.compressor.how.codec = KRC_NONE;
    sink->written = KRC_NOTHING_WRITTEN;
    if (ops->state_size > 0 && (e->state = calloc(1, ops->state_size)) == NULL)
        return krc_fail_nomem(error, ops->state_size);
    return KRC_OK;
}

void krc_files_close_encoder(struct krc_sink *sink)
{
    krc_stream_close(&sink->encoder.stream);
    if (sink->encoder.state != NULL && sink->output->kind.encoder->close != NULL)
        sink->output->kind.encoder->close(&sink->encoder);
    free(sink->encoder.state);
    sink->encoder.state = NULL;
}

struct krc_stored_file krc_files_key(const struct krc_sink *sink)
{
    return (struct krc_stored_file){sink->place->topic, sink->place->partition, sink->at.history,
                                    .first_offset = sink->at.file_offset};
}

void krc_files_describe(struct krc_stored_file *row, const struct krc_written *written,
                        const struct krc_proof *proof)
{
    row->last_offset = written->last_offset;
    row->records = written->records;
    row->min_time_ms = written->min_time_ms;
    row->max_time_ms = written->max_time_ms;
    row->checksum = proof->checksum;
    row->marks = proof->marks;
}

static int encode_records(struct krc_sink *sink, struct krc_item *item, krc_error *error)
{
    const struct krc_encoder_ops *ops = sink->output->kind.encoder;
    enum krc_timestamp_type type = (enum krc_timestamp_type)item->records.timestamp_type;
    struct krc_record record;
    int rc;
    while ((rc = krc_sink_next_record(sink, item, &record, error)) == 1) {
        KRC_TRY(krc_sink_drop_fields(sink, &record, 1, error));
        KRC_TRY(ops->write_record(&sink->encoder, &record, type, error));
        sink->written.records++;
        sink->written.last_offset = record.offset;
        krc_written_add_time(&sink->written, record.timestamp_ms);
    }
    return rc;
}

/* A batch's header does not have the least time.  Records before the item count too: they are in the
 * file. */
static struct krc_written with_batch(struct krc_written written, const struct krc_item *item)
{
    struct krc_records rest = item->records;
    struct krc_record record;
    for (int32_t i = 0; i < rest.viewed; i++)
        krc_written_add_time(&written, rest.views[i].timestamp_ms);
    for (rest.left -= rest.viewed; krc_records_next(&rest, &record);)
        krc_written_add_time(&written, record.timestamp_ms);
    written.records += item->count;
    written.last_offset = item->to - 1;
    return written;
}

static int encode_batch(struct krc_sink *sink, struct krc_item *item, krc_error *error)
{
    if (item->type == KRC_ITEM_RECORDS)
        sink->written = with_batch(sink->written, item);
    return sink->output->kind.encoder->write_batch(&sink->encoder, item, error);
}

int krc_files_encode(struct krc_sink *sink, struct krc_item *item, krc_error *error)
{
    sink->encoder.bytes = 0;
    KRC_TRY(sink->output->kind.format->whole_batches ? encode_batch(sink, item, error)
                                                     : encode_records(sink, item, error));
    sink->uncommitted += sink->encoder.bytes;
    return KRC_OK;
}

bool krc_files_rotates(const struct krc_sink *sink, const struct krc_item *next)
{
    int64_t period_ms = sink->output->period_ms, newest_ms = sink->at.max_timestamp_ms;
    int64_t offsets = sink->output->kind.encoder->file_offsets;
    struct krc_late_batches late = sink->late;
    return next->type == KRC_ITEM_RECORDS &&
           ((offsets > 0 && next->batch.header.last_offset - sink->at.file_offset > offsets) ||
            krc_rotation_take(period_ms, &newest_ms, &late, next));
}
