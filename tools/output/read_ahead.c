/*
 * Reads records outside the current commit with a separate consumer, to find their schemas.
 *
 * The consumer has no group, store, metrics or notes, so the replay's own are left alone.  Each
 * partition has a census of its own, so the result does not depend on which broker responds first.
 */
#include "output/read_ahead.h"

#include <poll.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/vec.h"
#include "scan/derive.h"
#include "scan/scan.h"
#include "output/selection.h"
#include "util/cleanup.h"

enum { LAST_OFFSETS = 100, NOTED_OFFSETS = 1000 * 1000, REGISTRY_WAIT_MS = 5000 };

struct sampled_partition {
    int32_t partition;
    int64_t start, end;  /* of its log */
    int64_t from, until; /* what is read next */
    int64_t until_ms;    /* -1: no time ends that */
    bool is_replayed;
    struct krc_census census[2];
};

struct sampling {
    const struct krc_output *out;
    const struct krc_commit_spans *commit;
    bool with_others;
    struct krc_scan scan;
    struct sampled_partition *partitions; /* sorted */
    size_t count;
};

/* ---- Reading --------------------------------------------------------------------------------- */

/* A following replay outlives a registry that is down, which a plain lookup would end it for. */
static int await_schemas(const struct sampling *s, const struct krc_record *record,
                         krc_error *error)
{
    int rc = krc_field_decoder_prepare(s->out->decoder, s->commit->topic, record, error);
    for (int64_t end_ms = rc == KRC_E_BUSY ? krc_monotonic_ms() + REGISTRY_WAIT_MS : 0;
         rc == KRC_E_BUSY && krc_monotonic_ms() < end_ms; (void)poll(NULL, 0, 10)) {
        KRC_TRY(krc_check_interrupt(&s->out->config->interrupt, "reading ahead", error));
        rc = krc_field_decoder_prepare(s->out->decoder, s->commit->topic, record, error);
    }
    return rc;
}

static int count_schemas(void *arg, void *owner, krc_batch *batch,
                         const struct krc_batch_info *info, krc_error *error)
{
    struct sampling *s = arg;
    struct sampled_partition *p = owner;
    const struct krc_topic_partition place = {.topic = s->commit->topic,
                                              .partition = info->partition};
    struct krc_record record;
    while (krc_next(batch, &record) == 1) {
        if (p->until_ms >= 0 && record.timestamp_ms >= p->until_ms) {
            p->until = record.offset;
            krc_scan_drop(&s->scan, place.topic, place.partition);
            break;
        }
        if (s->out->selection != NULL && !krc_may_be_selected(s->out->selection, &record))
            continue;
        if (s->out->options.follow)
            KRC_TRY(await_schemas(s, &record, error));
        int is_selected =
            krc_select_record(s->out->selection, s->out->decoder, &place, &record, true, error);
        KRC_TRY(is_selected);
        if (is_selected)
            KRC_TRY(krc_census_add_record(p->census, s->out->decoder, &place, &record, error));
    }
    return KRC_OK;
}

static void pass_over_partition(void *arg, void *owner, const krc_error *failure)
{
    (void)arg, (void)owner, (void)failure;
}

static int read_ranges(struct sampling *s, krc_error *error)
{
    krc_scan_clear(&s->scan);
    for (struct sampled_partition *p = s->partitions; p < s->partitions + s->count; p++)
        if (p->from < p->until)
            KRC_TRY(krc_scan_add(&s->scan, s->commit->topic, p->partition, p->from, p->until, p,
                                 error));
    return krc_scan_run(&s->scan, error);
}

int krc_open_own_consumer(krc **consumer, const krc_config *replays, krc_error *error)
{
    static const struct krc_override overrides[] = {
        {"offset.store.file", ""}, {"group.id", ""}, {0}};
    krc_config *config;
    KRC_TRY(krc_config_derive(&config, replays, overrides, error));
    config->group_commit = config->auto_commit = false;
    config->stats = NULL;
    config->note = NULL;
    config->logger = (struct krc_logger){0};
    int rc = krc_open(consumer, config, error);
    krc_config_free(config);
    return rc;
}

/* ---- Partitions ------------------------------------------------------------------------------ */

static int compare_sampled(const void *one, const void *other)
{
    const struct sampled_partition *a = one, *b = other;
    return (a->partition > b->partition) - (a->partition < b->partition);
}

static struct sampled_partition *find_sampled(const struct sampling *s, int32_t partition)
{
    return bsearch(&(struct sampled_partition){.partition = partition}, s->partitions, s->count,
                   sizeof *s->partitions, compare_sampled);
}

static int list_partitions(struct sampling *s, krc_error *error)
{
    struct krc_partition p;
    KRC_TRY(krc_load_topics(s->scan.handle, &s->commit->topic, 1, error));
    for (size_t i = 0; krc_source_partition(s->scan.handle, i, &p); i++) {
        if (strcmp(p.topic, s->commit->topic) != 0)
            continue;
        KRC_TRY(KRC_GROW(s->partitions, s->count, error));
        s->partitions[s->count++] = (struct sampled_partition){p.partition, .until_ms = -1};
    }
    if (s->count == 0)
        return krc_fail(error, KRC_E_NOT_FOUND, "the topic has no partitions");
    qsort(s->partitions, s->count, sizeof *s->partitions, compare_sampled);
    return KRC_OK;
}

/* A log whose start is not known counts as empty. */
static int measure_logs(struct sampling *s, krc_error *error)
{
    KRC_AUTO_PTR(free) struct krc_offset_query *queries = calloc(2 * s->count, sizeof *queries);
    if (queries == NULL)
        return krc_fail_nomem(error, 2 * s->count * sizeof *queries);
    for (size_t i = 0; i < 2 * s->count; i++)
        queries[i] = (struct krc_offset_query){s->commit->topic, s->partitions[i / 2].partition,
                                               .kind = i % 2 == 0 ? KRC_LOG_START_OFFSET
                                                                  : KRC_LAST_STABLE_OFFSET};
    KRC_TRY(krc_list_offsets(s->scan.handle, queries, 2 * s->count, error));
    for (size_t i = 0; i < s->count; i++) {
        s->partitions[i].start = queries[2 * i].offset;
        s->partitions[i].end = queries[2 * i].offset >= 0 ? queries[2 * i + 1].offset : -1;
    }
    return KRC_OK;
}

/* ---- What is read ---------------------------------------------------------------------------- */

static int64_t within_log(const struct sampled_partition *p, int64_t offset)
{
    return offset < p->start ? p->start : krc_least(offset, p->end);
}

/* `start` and `until` are as in krc_assign. */
static void plan_replayed(const struct sampling *s, struct sampled_partition *p, int64_t start,
                          int64_t until)
{
    const char *reset = krc_config_text(s->out->config, "auto.offset.reset");
    bool is_latest = start == KRC_LATEST || (start == KRC_STORED && strcmp(reset, "latest") == 0);
    p->is_replayed = true;
    p->from = is_latest ? p->end : within_log(p, start);
    p->until = until >= 0 ? within_log(p, until) : p->end;
    p->until_ms = until < KRC_STORED ? until - KRC_UNTIL_TIME(0) : -1;
}

static void plan_unwritten(const struct sampling *s)
{
    const krc_replay_options *options = &s->out->options;
    struct sampled_partition *p;
    for (size_t i = 0; options->join && i < s->count; i++)
        plan_replayed(s, &s->partitions[i], KRC_STORED, KRC_NO_END);
    for (size_t i = 0; i < options->partition_count; i++) {
        const struct krc_replay_partition *wanted = &options->partitions[i];
        if (strcmp(wanted->topic, s->commit->topic) == 0 &&
            (p = find_sampled(s, wanted->partition)) != NULL)
            plan_replayed(s, p, wanted->start, wanted->until);
    }
    for (size_t i = 0; i < s->commit->count; i++)
        if ((p = find_sampled(s, s->commit->list[i].partition)) != NULL)
            p->from = within_log(p, s->commit->list[i].to);
    for (p = s->partitions; p < s->partitions + s->count; p++)
        if (!s->out->config->reads_columns_ahead || p->until < p->from)
            p->until = p->from;
        else if (options->max_records > 0 && options->max_records < p->until - p->from)
            p->until = p->from + options->max_records;
}

static void note_long_reading(const struct sampling *s)
{
    const struct krc_field_decoder_owner *owner = krc_field_decoder_owner_of(s->out->decoder);
    long long offsets = 0;
    char text[256];
    for (size_t i = 0; i < s->count; i++)
        offsets += krc_least(s->partitions[i].until - s->partitions[i].from, INT32_MAX);
    snprintf(text, sizeof text,
             "reading %lld offsets once before the first file, so that all files get the same "
             "columns; -X columns.read.ahead=false skips this",
             offsets);
    if (offsets >= NOTED_OFFSETS)
        owner->note(owner->arg, KRC_KIND_REMARK, s->commit->topic, text);
}

static int read_unwritten(struct sampling *s, krc_error *error)
{
    plan_unwritten(s);
    note_long_reading(s);
    KRC_TRY(read_ranges(s, error));
    for (struct sampled_partition *p = s->partitions; p < s->partitions + s->count; p++) {
        int64_t last = within_log(p, p->end - LAST_OFFSETS);
        p->from = last > p->until ? last : p->until;
        p->until = p->is_replayed || s->with_others ? p->end : p->from;
        p->until_ms = -1;
    }
    return read_ranges(s, error);
}

static int read_written(struct sampling *s, krc_error *error)
{
    for (size_t i = 0; i < s->commit->count; i++) {
        struct sampled_partition *p = find_sampled(s, s->commit->list[i].partition);
        if (p == NULL)
            continue;
        p->until = within_log(p, s->commit->list[i].from);
        p->from = within_log(p, p->until - LAST_OFFSETS);
    }
    return read_ranges(s, error);
}

typedef int sampling_fn(struct sampling *s, krc_error *error);

static int open_and_read(struct sampling *s, sampling_fn *read, krc_error *error)
{
    static const struct krc_scan_ops ops = {count_schemas, .failure = pass_over_partition};
    s->scan = (struct krc_scan){.ops = &ops, .arg = s};
    KRC_TRY(krc_open_own_consumer(&s->scan.handle,
                                  krc_field_decoder_owner_of(s->out->decoder)->config, error));
    KRC_TRY(list_partitions(s, error));
    KRC_TRY(measure_logs(s, error));
    return read(s, error);
}

static int sample(struct krc_census both[2], struct sampling s, sampling_fn *read, krc_error *error)
{
    krc_error why;
    int rc = open_and_read(&s, read, &why);
    rc = rc == KRC_E_NOMEM || rc == KRC_E_INTERRUPTED ? krc_return(rc, &why, error) : KRC_OK;
    krc_scan_clear(&s.scan);
    krc_close(s.scan.handle);
    for (size_t i = 0; i < s.count; i++) {
        if (rc >= 0)
            rc = krc_census_add_all(both, s.partitions[i].census, error);
        krc_census_clear(s.partitions[i].census);
    }
    free(s.partitions);
    return rc;
}

int krc_census_add_unwritten(struct krc_census both[2], const struct krc_output *out,
                             const struct krc_commit_spans *commit, bool with_others,
                             krc_error *error)
{
    return sample(both, (struct sampling){out, commit, .with_others = with_others}, read_unwritten,
                  error);
}

int krc_census_add_written(struct krc_census both[2], const struct krc_output *out,
                           const struct krc_commit_spans *commit, krc_error *error)
{
    return sample(both, (struct sampling){out, .commit = commit}, read_written, error);
}
