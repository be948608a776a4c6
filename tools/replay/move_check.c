/*
 * Compares the end of each partition's output with the cluster.  If a file cannot be read back, as with
 * Parquet, the timestamps in its manifest may still show a difference.
 */
#include "replay/move_check.h"

#include <stdio.h>

#include "archive/load.h"
#include "base/bytes.h"
#include "util/crc64.h"
#include "scan/scan.h"

enum { MOVE_WINDOW = 1000 }; /* the offsets that are compared in each partition */

/* The records of a range of offsets.  Headers do not count, because a mirror may add some. */
struct move_sample {
    struct krc_offset_range range;
    bool is_complete; /* it was read to its end, without a loss */
    struct sampled_record {
        bool exists;
        uint64_t digest;
        int64_t time_ms; /* -1: none, or that of a broker */
    } records[MOVE_WINDOW];
};

struct move_check {
    struct krc_replay_run *run;
    struct krc_manifest *manifest;
    krc *cluster, *output; /* `output` is NULL if its format cannot be read */
    struct move_sample saved, live;
};

/* Other failures only mean that nothing can be compared. */
static int unless_unreadable(int rc)
{
    return rc == KRC_E_NOMEM || rc == KRC_E_INTERRUPTED || rc == KRC_E_TIMEOUT ? rc : KRC_OK;
}

/* ---- Reading --------------------------------------------------------------------------------- */

static int sample_batch(void *arg, void *owner, krc_batch *batch, const struct krc_batch_info *info,
                        krc_error *error)
{
    struct move_sample *s = arg;
    struct krc_record r;
    (void)owner, (void)error;
    while (krc_next(batch, &r) == 1)
        if (r.offset >= s->range.from && r.offset < s->range.to)
            s->records[r.offset - s->range.from] = (struct sampled_record){
                true,
                krc_crc64(krc_crc64(r.key.len, r.key.data, r.key.len), r.value.data, r.value.len),
                info->timestamp_type == KRC_LOG_APPEND_TIME ? -1 : r.timestamp_ms};
    return KRC_OK;
}

static int sample_event(void *sample, void *owner, const struct krc_event *event, krc_error *error)
{
    (void)error;
    if (owner != NULL && event->type != KRC_EVENT_NOTE && event->type != KRC_EVENT_CAUGHT_UP)
        ((struct move_sample *)sample)->is_complete = false;
    return KRC_OK;
}

static int read_move_sample(struct move_sample *s, krc *source,
                            const struct krc_manifest_history *h, struct krc_offset_range range,
                            krc_error *error)
{
    static const struct krc_scan_ops ops = {sample_batch, .event = sample_event};
    struct krc_scan scan = {source, &ops, .arg = s};
    *s = (struct move_sample){range, .is_complete = source != NULL};
    if (source == NULL)
        return KRC_OK;
    int rc = krc_scan_once(&scan, h->topic, h->partition, range.from, range.to, s, error);
    s->is_complete &= rc >= 0;
    return unless_unreadable(rc);
}

/* ---- Comparing ------------------------------------------------------------------------------- */

/* The last file that has records before this offset; NULL: none. */
static const struct krc_stored_file *last_file_before(const struct krc_manifest_history *h,
                                                      int64_t end)
{
    for (size_t i = h->file_count; i-- > 0;)
        if (h->files[i].row.records != 0 && h->files[i].row.first_offset < end)
            return &h->files[i].row;
    return NULL;
}

/* Whether a file may have a record with this offset and time.  With --partition-by, the offsets of
 * several files overlap. */
static bool may_be_in_a_file(const struct krc_manifest_history *h, int64_t offset, int64_t time_ms)
{
    for (size_t i = h->file_count; i-- > 0;) {
        const struct krc_stored_file *row = &h->files[i].row;
        const struct krc_offset_range range = krc_range_of_file(h, i);
        if (offset >= range.from && offset < range.to && row->records != 0 &&
            (row->min_time_ms < 0 || (time_ms >= row->min_time_ms && time_ms <= row->max_time_ms)))
            return true;
    }
    for (size_t i = 0; i < h->expired.count; i++)
        if (offset >= h->expired.list[i].from && offset < h->expired.list[i].reach)
            return true;
    return false;
}

static struct krc_record_evidence compare_move_samples(const struct move_check *c,
                                                       const struct krc_manifest_history *h,
                                                       const struct krc_stored_file *file)
{
    struct krc_record_evidence e = {0};
    bool had_all = !c->manifest->settings.is_filtered && file->first_offset >= h->account.from &&
                   h->account.absent + h->account.lost + h->account.skipped == 0;
    for (size_t i = 0; i < MOVE_WINDOW && !e.differs; i++) {
        const struct sampled_record *saved = &c->saved.records[i], *live = &c->live.records[i];
        if (saved->exists && live->exists) {
            e.differs =
                saved->digest != live->digest ||
                (saved->time_ms >= 0 && live->time_ms >= 0 && saved->time_ms != live->time_ms);
            e.equal_records += !e.differs;
        } else if (live->exists && had_all) {
            e.differs = c->saved.is_complete ||
                        (live->time_ms >= 0 &&
                         !may_be_in_a_file(h, c->live.range.from + (int64_t)i, live->time_ms));
        }
    }
    return e;
}

/* Returns enum krc_identity.  The writer reports a log that is only shorter.  The sample goes on after the
 * last record, because a restored log has new records where the original had its last markers. */
static int identify_moved_log(struct move_check *c, const struct krc_manifest_history *h,
                              krc_error *error)
{
    struct krc_log_offsets log;
    int rc = krc_log_offsets(c->cluster, h->topic, h->partition, &log, error);
    KRC_TRY(unless_unreadable(rc));
    const struct krc_stored_file *file =
        rc < 0 ? NULL : last_file_before(h, log.last_stable_offset);
    if (file == NULL)
        return KRC_LOG_UNKNOWN;
    int64_t end = krc_least(h->account.to, log.last_stable_offset);
    if (file->last_offset >= 0 && file->last_offset < end - MOVE_WINDOW / 2)
        end = file->last_offset + MOVE_WINDOW / 2;
    const struct krc_offset_range range = {
        krc_greatest(end - MOVE_WINDOW, krc_greatest(file->first_offset, log.log_start_offset)),
        end};
    if (range.from >= range.to)
        return KRC_LOG_UNKNOWN;
    KRC_TRY(read_move_sample(&c->saved, c->output, h, range, error));
    KRC_TRY(read_move_sample(&c->live, c->cluster, h, range, error));
    const struct krc_record_evidence evidence = compare_move_samples(c, h, file);
    return (int)krc_identity_by_records(&evidence);
}

/* A member of a group has no list of partitions, and may get any. */
static bool is_continued_by(const krc_replay_options *o, const struct krc_manifest_history *h)
{
    bool is_listed = o->partition_count == 0;
    for (size_t i = 0; !is_listed && i < o->partition_count; i++)
        is_listed = o->partitions[i].partition == h->partition &&
                    strcmp(o->partitions[i].topic, h->topic) == 0;
    return is_listed;
}

void krc_warn_of_unchecked_move(struct krc_replay_run *run, const char *what)
{
    char text[440];
    snprintf(text, sizeof text,
             "cannot compare %.280s with this cluster: the replay continues at the same offsets, "
             "and skips or "
             "repeats records if they have changed",
             what);
    krc_run_note_kind(run, KRC_KIND_OTHER_START, "", text);
}

static int compare_moved_logs(struct move_check *c, krc_error *error)
{
    const struct krc_manifest *m = c->manifest;
    const struct krc_manifest_history *unknown = NULL;
    size_t count = 0;
    char what[320];
    KRC_TRY(krc_load_topics(c->cluster, NULL, 0, error));
    for (size_t i = 0; i < m->history_count; i++) {
        const struct krc_manifest_history *h = &m->histories[i];
        if (!h->is_newest || h->account.to <= 0)
            continue;
        int identity =
            is_continued_by(c->run->options, h) ? identify_moved_log(c, h, error) : KRC_LOG_UNKNOWN;
        KRC_TRY(identity);
        if (identity == KRC_LOG_REPLACED)
            return krc_fail(
                error, KRC_E_MISMATCH,
                "cannot continue %s in this cluster: %s-%d has other records before offset %lld "
                "than were replayed, as after a restore; replay this cluster into a new output",
                c->run->options->to, h->topic, (int)h->partition, (long long)c->live.range.to);
        if (identity == KRC_LOG_UNKNOWN && count++ == 0)
            unknown = h;
    }
    if (unknown != NULL) {
        snprintf(what, sizeof what, "the output of %.249s-%d%s", unknown->topic,
                 (int)unknown->partition, count > 1 ? " and other partitions" : "");
        krc_warn_of_unchecked_move(c->run, what);
    }
    return 1;
}

/* ---- Opening --------------------------------------------------------------------------------- */

/* A partition that lacks the chosen history is read in its newest one. */
static int open_move_readers(struct move_check *c, krc_config *config, krc_error *error)
{
    char history[24];
    int64_t newest = 1;
    for (size_t i = 0; i < c->manifest->history_count; i++)
        newest = krc_greatest(newest, c->manifest->histories[i].number);
    snprintf(history, sizeof history, "%lld", (long long)newest);
    krc_config_set_stats(config, NULL);
    krc_config_set_note(config, NULL, NULL);
    config->findings = NULL;
    KRC_TRY(krc_config_set(config, "offset.store.file", "", error));
    KRC_TRY(krc_config_set(config, "commit.to.group", "false", error));
    KRC_TRY(krc_config_set(config, "group.id", "", error));
    KRC_TRY(krc_config_set(config, "auto.offset.reset", "none", error));
    KRC_TRY(krc_open(&c->cluster, config, error));

    if (c->manifest->settings.has_dropped_fields) /* its records differ from the cluster's */
        return KRC_OK;
    krc_use_archives();
    KRC_TRY(krc_config_set(config, "bootstrap.servers", "", error));
    KRC_TRY(krc_config_set(config, "log.dirs", "", error));
    KRC_TRY(krc_config_add_log_dir(config, c->run->options->to, error));
    KRC_TRY(krc_config_set(config, "archive.store.file", c->run->config->store_file, error));
    KRC_TRY(krc_config_set(config, "archive.history", history, error));
    return unless_unreadable(krc_open(&c->output, config, error));
}

static int compare_moved_output(struct move_check *c, const char *cluster_id, krc_error *error)
{
    const krc_config *given = c->run->config;
    int rc = krc_manifest_open(&c->manifest, c->run->options->to, given->store_file, given, error);
    if (rc < 0 || strcmp(c->manifest->settings.cluster_id, cluster_id) == 0)
        return unless_unreadable(rc);
    krc_config *config = krc_config_copy(given);
    rc = config != NULL ? open_move_readers(c, config, error)
                        : krc_fail_nomem(error, sizeof *config);
    krc_config_free(config);
    return rc < 0 ? rc : compare_moved_logs(c, error);
}

int krc_check_move(struct krc_replay_run *run, const char *cluster_id, krc_error *error)
{
    struct move_check *c = calloc(1, sizeof *c);
    if (c == NULL)
        return krc_fail_nomem(error, sizeof *c);
    c->run = run;
    int rc = compare_moved_output(c, cluster_id, error);
    krc_close(c->output);
    krc_close(c->cluster);
    krc_manifest_close(c->manifest);
    free(c);
    return rc;
}
