/*
 * Reads __consumer_offsets and __transaction_state from log folders.
 */
#include "admin/state_log.h"

#include <stdio.h>
#include <string.h>

#include "archive/reading/partition.h"
#include "consumer/config/config.h"
#include "consumer/private.h"

struct reading {
    const struct krc *handle;
    krc_state_record_fn *record, *pending;
    void *arg;
    struct krc_log *log;
    struct krc_reader *reader;
    struct krc_lookahead ahead;
    struct krc_buffer scratch;
    krc_error *error;
};

/* Completes an error with the record's position. */
static int add_position(struct reading *r, int64_t offset, int rc)
{
    const struct krc_log_place *place = r->log->place;
    char what[sizeof r->error->message];
    if (r->error == NULL)
        return rc;
    snprintf(what, sizeof what, "%s", r->error->message);
    krc_fail(r->error, rc, "%s-%d, offset %lld: %.900s", place->topic, (int)place->partition,
             (long long)offset, what);
    krc_error_at(r->error, place->topic, place->partition, offset, -1);
    return rc;
}

static int read_records(struct reading *r, const struct krc_log_batch *batch,
                        krc_state_record_fn *each)
{
    struct krc_records records;
    struct krc_record record;
    int rc =
        krc_records_open(&records, batch->bytes, &batch->header, r->handle->codecs,
                         (size_t)r->handle->config->max_decompressed_bytes, &r->scratch, r->error);
    if (rc == KRC_E_CORRUPT && r->handle->config->skip_corrupt)
        return KRC_OK;
    if (rc < 0)
        krc_log_batch_locate_error(r->log, batch, r->error);
    while (rc >= 0 && krc_records_next(&records, &record)) {
        if (record.offset < r->log->log_start_offset)
            continue;
        rc = each(r->arg, &record, r->error);
        if (rc < 0 && rc != KRC_E_NOMEM)
            return add_position(r, record.offset, rc);
    }
    return rc;
}

static int read_batch(struct reading *r, const struct krc_log_batch *batch)
{
    int fate = KRC_TXN_COMMITTED;
    if (batch->header.control)
        return KRC_OK;
    if (batch->header.transactional)
        KRC_TRY(fate = krc_lookahead_fate(&r->ahead, &batch->header, r->error));
    krc_state_record_fn *each = fate == KRC_TXN_COMMITTED   ? r->record
                                : fate == KRC_TXN_UNDECIDED ? r->pending
                                                            : NULL;
    return each == NULL ? KRC_OK : read_records(r, batch, each);
}

static int skip_damage(struct reading *r, int rc)
{
    struct krc_damage damage;
    if (rc != KRC_E_CORRUPT || !r->handle->config->skip_corrupt)
        return rc;
    return krc_reader_resync(r->reader, &damage, r->error);
}

static int read_log(struct reading *r)
{
    struct krc_log_batch batch;
    int rc = krc_reader_seek(r->reader, r->log->log_start_offset, r->error);
    while (rc >= 0) {
        rc = krc_reader_next(r->reader, &batch, r->error);
        if (rc == 0)
            return KRC_OK;
        if (rc > 0)
            rc = read_batch(r, &batch);
        else
            rc = skip_damage(r, rc);
    }
    return rc;
}

/* The state that is left would be an older one. */
static int require_all_files(const struct krc_archived_partition *p, krc_error *error)
{
    KRC_TRY(krc_archived_look_up_all(&p, error));
    for (size_t i = 0; i < p->extents.count; i++) {
        const struct krc_manifest_file *file = p->extents.list[i].file;
        if (krc_file_lack(file) != NULL)
            return krc_fail(error, KRC_E_CORRUPT,
                            "%s %s: put it back, or set skip.corrupt.batches=true, which continues "
                            "without those records, and may show outdated results",
                            file->path, krc_file_lack(file));
    }
    return KRC_OK;
}

static int read_partition(struct reading *r, const struct krc_log_place *place)
{
    const struct krc_config *config = r->handle->config;
    if (place->provider != NULL && !config->skip_corrupt)
        KRC_TRY(require_all_files(krc_archived(place), r->error));
    KRC_TRY(krc_log_open(&r->log, place, config->format_07, r->error));
    krc_lookahead_init(&r->ahead, r->log, config->skip_corrupt);
    int rc = krc_reader_open(&r->reader, r->log, config->max_message_bytes, r->error);
    if (rc >= 0)
        rc = read_log(r);
    krc_reader_close(r->reader);
    krc_lookahead_free(&r->ahead);
    krc_log_close(r->log);
    r->reader = NULL;
    return rc;
}

int krc_state_log_read(const krc *handle, const char *topic, krc_state_record_fn *record,
                       krc_state_record_fn *pending, void *arg, krc_error *error)
{
    struct reading reading = {
        .handle = handle, .record = record, .pending = pending, .arg = arg, .error = error};
    bool found = false;
    int rc = KRC_OK;
    for (size_t i = 0; rc >= 0 && i < handle->places.count; i++) {
        if (strcmp(handle->places.list[i].topic, topic) != 0)
            continue;
        found = true;
        rc = read_partition(&reading, &handle->places.list[i]);
    }
    krc_buffer_free(&reading.scratch);
    if (rc >= 0 && !found)
        return krc_fail(error, KRC_E_NOT_FOUND, "the log directories have no %s", topic);
    return rc;
}
