/*
 * Opens a log: its segments, leader epochs and log start offset.
 */
#include "kafka/logdir/log.h"

#include <stdlib.h>

#include "kafka/logdir/files.h"
#include "kafka/logdir/load.h"

bool krc_log_epoch_end(const struct krc_log *log, int32_t epoch, int64_t log_end, int32_t *found,
                       int64_t *end)
{
    size_t later = 0;
    while (later < log->epoch_count && log->epochs[later].epoch <= epoch)
        later++;
    if (later == 0)
        return false;
    *found = log->epochs[later - 1].epoch;
    *end = later < log->epoch_count ? log->epochs[later].start_offset : log_end;
    return true;
}

static int read_epochs(struct krc_log *log, krc_error *error)
{
    static const char name[] = "leader-epoch-checkpoint";
    struct krc_buffer text = {0};
    int rc = krc_load_file(log->place->folder, name, &text, error);
    if (rc == 1) {
        rc = krc_epochs_parse((const char *)text.data, text.len, &log->epochs, &log->epoch_count,
                              error);
        if (rc < 0)
            krc_fail_in_file(error, rc, log->place->folder, name);
    }
    krc_buffer_free(&text);
    return rc;
}

int krc_log_open(struct krc_log **out, const struct krc_log_place *place, bool format_07,
                 krc_error *error)
{
    if (place->provider != NULL)
        return place->provider->open(out, place, error);
    struct krc_log *log = calloc(1, sizeof *log);
    *out = NULL;
    if (log == NULL)
        return krc_fail_nomem(error, sizeof *log);
    log->place = place;
    log->format_07 = format_07;
    int rc = krc_log_list_segments(log, error);
    if (rc >= 0)
        rc = read_epochs(log, error);
    if (rc < 0) {
        krc_error_at(error, place->topic, place->partition, -1, -1);
        krc_log_close(log);
        return rc;
    }
    krc_log_set_gaps(log, KRC_GAPS_AUTO);
    *out = log;
    return KRC_OK;
}

void krc_log_close(struct krc_log *log)
{
    if (log == NULL)
        return;
    if (log->files != NULL)
        log->files->close(log->files);
    free(log->segments);
    free(log->orphans);
    free(log->epochs);
    free(log);
}
