/*
 * Refuses a new output if its paths lead nowhere, or if no schema allows the text of a condition, because
 * the output would remember them.  A consumer gets the check of the texts.
 *
 * It reads with a consumer and a decoder of its own, until it has seen the fields, which is usually at
 * the first record.  What it cannot read proves nothing: the replay will report why.
 */
#include "output/path_check.h"

#include <krc-bindings.h>

#include "base/vec.h"
#include "consumer/handle.h"
#include "output/field_check.h"
#include "output/level_sample.h"
#include "output/read_ahead.h"
#include "output/time_field.h"
#include "scan/scan.h"
#include "util/cleanup.h"
#include "util/topic_set.h"

enum { NEWEST_OFFSETS = 100 };

/* Records that are about to be written or printed. */
struct records_at_hand {
    const struct krc_topic_partition *place;
    const struct krc_record *list;
    size_t count;
};

struct path_check {
    const krc_config *config;          /* has the filter, and the types to decode */
    const struct krc_output *out;      /* either this, */
    const krc *consumer;               /* or this */
    struct records_at_hand at_hand;    /* their partition may be newer than `options` */
    const krc_replay_options *options; /* has the partitions, or else the topics */
    krc_replay_options of_consumer;
    struct krc_replay_partition *assigned;
    struct krc_scan scan;
    struct krc_topic_set topics;   /* of a run that lists no partitions */
    struct krc_offset_query *logs; /* the start and the end of each partition */
    size_t count;
    struct krc_field_decoder *decoder;
    struct krc_selection *selection; /* NULL: there is no filter */
    struct krc_field_finder finder;
    int64_t bytes_left;
    /* Takes the finder's record, and returns 1 once nothing is left to prove. */
    int (*examine)(struct path_check *c, krc_error *error);
    struct krc_time_sample times;
    struct krc_level_sample *levels;
    struct krc_field_check *fields;
    bool stops_when_settled;                             /* in a scan for `fields` */
    enum { SEE_PATHS, JUDGE_TEXTS, SETTLE_DOUBTS } goal; /* of a scan for conditions */
    uint64_t tested; /* the paths that the last check of `fields` has passed for a reason */
    bool has_logs, has_decoder_failed;
};

static void ignore_note(void *arg, enum krc_kind kind, const char *topic, const char *text)
{
    (void)arg, (void)kind, (void)topic, (void)text;
}

/* ---- Records --------------------------------------------------------------------------------- */

/* A consumer only warns of a comparison that meets other kinds, but an output would remember it. */
static int check_kinds(const struct path_check *c, krc_error *error)
{
    krc_error why;
    if (c->out == NULL ||
        krc_condition_check_kinds(krc_selection_text_check(c->selection), &why) >= 0)
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "%.600s; if later records differ, add -X record.filter.check.paths=false",
                    why.message);
}

static bool has_doubts(const struct path_check *c)
{
    krc_error why;
    return krc_selection_text_check(c->selection)->doubts > 0 || check_kinds(c, &why) < 0;
}

static int examine_conditions(struct path_check *c, krc_error *error)
{
    struct krc_condition_check *texts = krc_selection_text_check(c->selection);
    KRC_TRY(krc_selection_survey(c->selection, &c->finder, error));
    KRC_TRY(krc_condition_check_record(texts, &c->finder, error));
    return c->goal == SEE_PATHS     ? krc_selection_is_proven(c->selection)
           : c->goal == JUDGE_TEXTS ? texts->unsettled == 0
                                    : !has_doubts(c);
}

static int is_written(struct path_check *c, krc_error *error)
{
    return krc_select_record(c->selection, c->decoder, c->finder.place, c->finder.record, true,
                             error);
}

static int examine_directory(struct path_check *c, krc_error *error)
{
    int is_selected = is_written(c, error);
    if (is_selected != 1)
        return is_selected;
    c->bytes_left -= (int64_t)krc_record_size(c->finder.record);
    return c->levels != NULL ? krc_level_sample_add(c->levels, &c->finder, error)
                             : krc_time_sample_add(&c->times, &c->finder, error);
}

/* A rare field is looked for in all records, but anything else only in those of a first commit. */
static int examine_fields(struct path_check *c, krc_error *error)
{
    int is_selected = c->stops_when_settled ? 0 : is_written(c, error);
    KRC_TRY(is_selected);
    KRC_TRY(krc_field_check_record(c->fields, &c->finder, is_selected, error));
    if (!c->stops_when_settled)
        return 0;
    if (!krc_field_check_needs_all_records(c->fields))
        c->bytes_left -= (int64_t)krc_record_size(c->finder.record);
    return krc_field_check_is_settled(c->fields);
}

static int examine_batch(void *arg, void *owner, krc_batch *batch,
                         const struct krc_batch_info *info, krc_error *error)
{
    struct path_check *c = arg;
    const struct krc_topic_partition place = {.topic = info->topic, .partition = info->partition};
    int rc = 0;
    (void)owner;
    for (struct krc_record record; rc == 0 && krc_next(batch, &record) == 1;) {
        krc_finder_move(&c->finder, &place, &record);
        rc = c->examine(c, error);
    }
    c->has_decoder_failed = rc < 0;
    return rc == 0 && c->bytes_left < 0 ? KRC_SCAN_ENOUGH : rc;
}

/* ---- Partitions ------------------------------------------------------------------------------ */

static int add_log(struct path_check *c, const char *topic, int32_t partition, krc_error *error)
{
    for (int i = 0; i < 2; i++) {
        KRC_TRY(KRC_GROW(c->logs, c->count, error));
        c->logs[c->count++] = (struct krc_offset_query){
            topic, partition, .kind = i == 0 ? KRC_LOG_START_OFFSET : KRC_LAST_STABLE_OFFSET};
    }
    return KRC_OK;
}

/* A member has only the names and patterns of its topics. */
static int load_topics(struct path_check *c, krc_error *error)
{
    const krc_replay_options *o = c->options;
    size_t names = o->partition_count > 0 ? o->partition_count : o->topic_count, count = 0;
    KRC_AUTO_PTR(free) const char **topics = calloc(names + 1, sizeof *topics);
    if (topics == NULL)
        return krc_fail_nomem(error, names * sizeof *topics);
    bool has_pattern = false;
    for (size_t i = 0; i < names; i++) {
        const char *topic = o->partition_count > 0 ? o->partitions[i].topic : o->topics[i];
        has_pattern |= topic[0] == '^';
        if (topic[0] != '^' && (count == 0 || strcmp(topic, topics[count - 1]) != 0))
            topics[count++] = topic;
    }
    if (count > 0)
        KRC_TRY(krc_load_topics(c->scan.handle, topics, count, error));
    return has_pattern ? krc_load_topics(c->scan.handle, NULL, 0, error) : KRC_OK;
}

static int list_logs(struct path_check *c, krc_error *error)
{
    const krc_replay_options *o = c->options;
    struct krc_partition p;
    KRC_TRY(load_topics(c, error));
    for (size_t i = 0; i < o->partition_count; i++)
        KRC_TRY(add_log(c, o->partitions[i].topic, o->partitions[i].partition, error));
    if (o->partition_count == 0)
        KRC_TRY(krc_topic_set_add_whole(&c->topics, o->topics, o->topic_count, error));
    for (size_t i = 0; o->partition_count == 0 && krc_source_partition(c->scan.handle, i, &p);
         i++) {
        int rc = krc_topic_set_reads(&c->topics, &p, c->config->exclude_internal_topics, error);
        KRC_TRY(rc == 1 ? add_log(c, p.topic, p.partition, error) : rc);
    }
    return c->count > 0 ? krc_list_offsets(c->scan.handle, c->logs, c->count, error) : KRC_OK;
}

enum log_part { FROM_RUN_START, NEWEST, ALL_OF_LOG };

static int read_logs(struct path_check *c, enum log_part part, krc_error *error)
{
    const krc_replay_options *o = c->options;
    krc_scan_clear(&c->scan);
    for (size_t i = 0; i < c->count; i += 2) {
        const struct krc_offset_query *start = &c->logs[i], *end = start + 1;
        int64_t from = part == NEWEST ? end->offset - NEWEST_OFFSETS
                       : part == FROM_RUN_START && o->partition_count > 0
                           ? o->partitions[i / 2].start
                           : 0;
        from = krc_greatest(from, start->offset);
        if (start->offset >= 0 && from < end->offset)
            KRC_TRY(krc_scan_add(&c->scan, start->topic, start->partition, from, end->offset, NULL,
                                 error));
    }
    return krc_scan_run(&c->scan, error);
}

/* ---- The checks ------------------------------------------------------------------------------ */

static int check_time_field(struct path_check *c, krc_error *error)
{
    const struct krc_time_field *field = c->out->time_field;
    krc_finder_open(&c->finder, krc_time_field_paths(field), c->decoder);
    c->examine = examine_directory;
    c->bytes_left = c->out->commit_interval;
    int rc = read_logs(c, FROM_RUN_START, error);
    c->bytes_left = INT64_MAX;
    if (rc >= 0 && !c->times.has_time)
        rc = read_logs(c, NEWEST, error);
    krc_finder_close(&c->finder);
    return rc < 0 ? rc : krc_time_sample_check(&c->times, field, error);
}

static int check_levels(struct path_check *c, krc_error *error)
{
    KRC_AUTO(krc_level_sample_free) struct krc_level_sample sample = {.out = c->out};
    krc_finder_open(&c->finder, &c->out->partitioning->paths, c->decoder);
    c->examine = examine_directory;
    c->levels = &sample;
    c->bytes_left = c->out->commit_interval;
    int rc = read_logs(c, FROM_RUN_START, error);
    c->bytes_left = INT64_MAX;
    sample.is_after_first_commit = true;
    if (rc >= 0 && !krc_level_sample_has_paths(&sample))
        rc = read_logs(c, NEWEST, error);
    c->levels = NULL;
    krc_finder_close(&c->finder);
    return rc < 0 ? rc : krc_level_sample_check(&sample, error);
}

static bool begins_topic(const struct path_check *c, size_t i)
{
    return i == 0 || strcmp(c->logs[i].topic, c->logs[i - 2].topic) != 0;
}

static int add_records_at_hand(struct krc_field_check *fields, struct krc_field_finder *finder,
                               struct records_at_hand records, krc_error *error)
{
    for (size_t i = 0; i < records.count; i++) {
        krc_finder_move(finder, records.place, &records.list[i]);
        KRC_TRY(krc_field_check_record(fields, finder, false, error));
    }
    return KRC_OK;
}

/* Returns 1 if these records prove the paths.  They usually do, and nothing else has to be read. */
static int prove_drops(const struct krc_drops *drops, uint64_t paths,
                       struct krc_field_decoder *decoder, struct records_at_hand records,
                       krc_error *error)
{
    KRC_AUTO(krc_field_check_close)
    struct krc_field_check check = {krc_drops_paths(drops), .expected = paths};
    KRC_AUTO(krc_finder_close) struct krc_field_finder finder;
    krc_finder_open(&finder, check.paths, decoder);
    KRC_TRY(add_records_at_hand(&check, &finder, records, error));
    return krc_field_check_is_proven(&check);
}

/* The cheaper ways to prove a path come first. */
static int sample_fields(struct path_check *c, krc_error *error)
{
    enum { FIRST_COMMIT_BYTES = 128 << 20 };
    c->bytes_left = FIRST_COMMIT_BYTES;
    c->stops_when_settled = false;
    KRC_TRY(add_records_at_hand(c->fields, &c->finder, c->at_hand, error));
    KRC_TRY(read_logs(c, NEWEST, error));
    for (size_t i = 0; i < c->count; i += 2)
        if (begins_topic(c, i))
            KRC_TRY(krc_field_check_versions(c->fields, c->decoder, c->logs[i].topic, error));
    c->stops_when_settled = true;
    return krc_field_check_is_settled(c->fields) ? KRC_OK : read_logs(c, ALL_OF_LOG, error);
}

static int check_fields(struct path_check *c, struct krc_field_check given, krc_error *error)
{
    KRC_AUTO(krc_field_check_close) struct krc_field_check fields = given;
    krc_finder_open(&c->finder, fields.paths, c->decoder);
    c->examine = examine_fields;
    c->fields = &fields;
    int rc = sample_fields(c, error);
    c->fields = NULL;
    krc_finder_close(&c->finder);
    KRC_TRY(rc);
    c->tested = fields.expected & ~krc_field_check_untested(&fields);
    return krc_field_check_refuse(&fields, error);
}

/* A condition may be about a rare field, so all records count. */
static int look_for_paths(struct path_check *c, krc_error *error)
{
    KRC_TRY(read_logs(c, FROM_RUN_START, error));
    return krc_selection_is_proven(c->selection) ? KRC_OK : read_logs(c, NEWEST, error);
}

/* The cheaper ways to settle a doubt come first.  Only the records know the schemas of envelopes, and
 * those of a subject that the registry does not list. */
static int follow_doubts(struct path_check *c, krc_error *error)
{
    struct krc_condition_check *texts = krc_selection_text_check(c->selection);
    for (size_t i = 0; i < c->count; i += 2)
        if (begins_topic(c, i))
            KRC_TRY(krc_condition_check_versions(texts, c->decoder, c->logs[i].topic, error));
    c->goal = JUDGE_TEXTS;
    if (texts->unsettled > 0)
        KRC_TRY(read_logs(c, NEWEST, error));
    c->goal = SETTLE_DOUBTS;
    if (has_doubts(c))
        KRC_TRY(read_logs(c, FROM_RUN_START, error));
    KRC_TRY(krc_condition_check_refuse(texts, error));
    return check_kinds(c, error);
}

/* `doubted` has the record that has raised a consumer's doubt.  It is NULL for an output. */
static int check_selection(struct path_check *c, const struct krc_field_finder *doubted,
                           krc_error *error)
{
    krc_finder_open(&c->finder, krc_selection_paths(c->selection), c->decoder);
    c->examine = examine_conditions;
    c->bytes_left = INT64_MAX;
    if (doubted != NULL)
        krc_finder_move(&c->finder, doubted->place, doubted->record);
    int rc = doubted != NULL ? examine_conditions(c, error) : look_for_paths(c, error);
    if (rc >= 0 && doubted == NULL && !krc_selection_is_proven(c->selection))
        rc = krc_selection_check(c->selection, error);
    if (rc >= 0)
        rc = follow_doubts(c, error);
    krc_finder_close(&c->finder);
    return rc;
}

static int list_assigned(struct path_check *c, krc_error *error)
{
    size_t *count = &c->of_consumer.partition_count;
    for (const struct krc_assigned_partition *a = c->consumer->assigned; a != NULL; a = a->next) {
        KRC_TRY(KRC_GROW(c->assigned, *count, error));
        c->assigned[(*count)++] = (struct krc_replay_partition){
            a->place.topic, a->place.partition, .start = a->tracker.offsets.account.from};
    }
    c->of_consumer.partitions = c->assigned;
    return KRC_OK;
}

static int open_check(struct path_check *c, krc_error *error)
{
    static const struct krc_scan_ops ops = {.batch = examine_batch};
    const struct krc_field_decoder_owner owner = {
        c->config, ignore_note, .has_column_list = c->out != NULL && c->out->columns != NULL};
    c->scan = (struct krc_scan){.ops = &ops, .arg = c};
    c->options = c->out != NULL ? &c->out->options : &c->of_consumer;
    if (c->out == NULL)
        KRC_TRY(list_assigned(c, error));
    KRC_TRY(krc_field_decoder_open(&c->decoder, &owner, error));
    KRC_TRY(krc_field_decoder_use_store(c->decoder, NULL, error));
    KRC_TRY(krc_open_own_consumer(&c->scan.handle, c->out != NULL ? c->config : c->consumer->config,
                                  error));
    KRC_TRY(list_logs(c, error));
    c->has_logs = true; /* even if a pattern matches none yet */
    return krc_selection_new(&c->selection, &owner, c->decoder, error);
}

static void close_check(struct path_check *c)
{
    krc_scan_clear(&c->scan);
    krc_close(c->scan.handle);
    krc_selection_free(c->selection);
    krc_field_decoder_close(c->decoder);
    krc_topic_set_free(&c->topics);
    free(c->logs);
    free(c->assigned);
}

static bool is_verdict_or_fatal(const struct path_check *c, int rc)
{
    return (rc == KRC_E_INVALID && c->has_logs) || rc == KRC_E_NOMEM || rc == KRC_E_INTERRUPTED;
}

/* The records at hand are written next, so here a check that has no verdict fails too. */
static int check_due_drops(struct path_check *c, struct krc_drops *drops, uint64_t due,
                           struct krc_field_decoder *decoder, krc_error *error)
{
    int is_proven = prove_drops(drops, due, decoder, c->at_hand, error);
    KRC_TRY(is_proven);
    if (!is_proven) {
        KRC_TRY(open_check(c, error));
        KRC_TRY(check_fields(c, (struct krc_field_check){krc_drops_paths(drops), .expected = due},
                             error));
    }
    krc_drops_set_checked(drops, due);
    return KRC_OK;
}

/* ---- Outputs --------------------------------------------------------------------------------- */

static int check_new_output(struct path_check *c, krc_error *error)
{
    const struct krc_output *out = c->out;
    if (!krc_selection_is_proven(c->selection))
        KRC_TRY(check_selection(c, NULL, error));
    if (out->columns != NULL && out->config->checks_filter_paths)
        KRC_TRY(check_fields(
            c,
            (struct krc_field_check){&out->columns->paths, krc_all_paths(&out->columns->paths),
                                     out->columns, .needs_schemas = out->kind.format->has_columns},
            error));
    if (krc_partitioning_data_paths(out->partitioning) != 0)
        KRC_TRY(check_levels(c, error));
    return out->time_field != NULL && out->config->checks_filter_paths ? check_time_field(c, error)
                                                                       : KRC_OK;
}

/* A follower outlasts a registry that is down, but must not begin with paths of --drop unchecked. */
static int check_output(const struct krc_output *out, bool is_new, uint64_t drops, krc_error *error)
{
    KRC_AUTO(close_check) struct path_check c = {out->config, .out = out};
    krc_error why;
    int rc = open_check(&c, &why);
    if (rc >= 0 && drops != 0)
        rc = check_fields(
            &c, (struct krc_field_check){krc_drops_paths(out->drops), .expected = drops}, &why);
    if (rc >= 0 && drops != 0)
        krc_drops_set_checked(out->drops, c.tested);
    bool needs_decoder = !out->options.follow || rc < 0;
    if (rc >= 0 && is_new)
        rc = check_new_output(&c, &why);
    bool matters = is_verdict_or_fatal(&c, rc) || (c.has_decoder_failed && needs_decoder);
    return matters ? krc_return(rc, &why, error) : KRC_OK;
}

int krc_output_check_paths(const struct krc_output *out, krc_error *error)
{
    bool checks_paths = out->config->checks_filter_paths;
    uint64_t drops = out->drops != NULL ? krc_drops_unchecked(out->drops) : 0;
    KRC_TRY(krc_selection_check_wording(out->selection, error));
    bool has_work = drops != 0 ||
                    (checks_paths && (out->time_field != NULL || out->columns != NULL)) ||
                    !krc_selection_is_proven(out->selection) ||
                    krc_partitioning_data_paths(out->partitioning) != 0;
    return has_work ? check_output(out, true, drops, error) : KRC_OK;
}

int krc_output_check_drops(const struct krc_output *out, uint64_t paths, krc_error *error)
{
    return paths != 0 ? check_output(out, false, paths, error) : KRC_OK;
}

int krc_output_advise_new_target(int rc, krc_error *error)
{
    if (rc != KRC_E_INVALID || error == NULL)
        return rc;
    const krc_error why = *error;
    return krc_fail(error, rc,
                    "%.800s; this output remembers its paths, so correct them in a new target",
                    why.message);
}

int krc_sink_check_drops(const struct krc_sink *sink, const struct krc_record *records,
                         size_t count, krc_error *error)
{
    const struct krc_output *out = sink->output;
    uint64_t due = krc_drops_due_for_check(out->drops, records, count);
    if (due == 0)
        return KRC_OK;
    KRC_AUTO(close_check)
    struct path_check c = {out->config, .out = out, .at_hand = {sink->place, records, count}};
    return krc_output_advise_new_target(check_due_drops(&c, out->drops, due, out->decoder, error),
                                        error);
}

/* ---- Consumers ------------------------------------------------------------------------------- */

int krc_check_texts_of_consumer(struct krc_selection *selection, struct krc_field_finder *finder,
                                const krc *consumer, krc_error *error)
{
    struct krc_condition_check *texts = krc_selection_text_check(selection);
    if (texts->unsettled == 0)
        return KRC_OK;
    KRC_TRY(krc_condition_check_record(texts, finder, error));
    if (texts->doubts == 0)
        return KRC_OK;
    KRC_AUTO(close_check)
    struct path_check c = {krc_selection_config(selection), .consumer = consumer};
    krc_error why;
    int rc = open_check(&c, &why);
    if (rc >= 0)
        rc = check_selection(&c, finder, &why);
    if (is_verdict_or_fatal(&c, rc))
        return krc_return(rc, &why, error);
    krc_condition_check_close(texts);
    return KRC_OK;
}

int krc_check_drops_of_consumer(struct krc_drops *drops, struct krc_field_decoder *decoder,
                                const struct krc_topic_partition *place,
                                const struct krc_record *records, size_t count, const krc *consumer,
                                const krc_config *config, krc_error *error)
{
    uint64_t due = krc_drops_due_for_check(drops, records, count);
    if (due == 0)
        return KRC_OK;
    KRC_AUTO(close_check)
    struct path_check c = {config, .consumer = consumer, .at_hand = {place, records, count}};
    return check_due_drops(&c, drops, due, decoder, error);
}
