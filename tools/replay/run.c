/*
 * What a replay reports to the application, and when it stops.
 */
#include "replay/run.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/vec.h"
#include "output/encoders/json.h"
#include "output/policy.h"
#include "store_tables/sinks.h"

static void keep_wrong_value(struct krc_replay_run *run, const struct krc_event *event)
{
    enum krc_kind kind = krc_event_kind(event);
    if (run->wrong_value.code != KRC_OK ||
        (kind != KRC_KIND_NULL_ROWS && kind != KRC_KIND_FIELDS_DROPPED &&
         kind != KRC_KIND_DELIMITER_IN_VALUE && kind != KRC_KIND_NO_TIME))
        return;
    int rc =
        krc_fail(&run->wrong_value, KRC_E_INCOMPLETE,
                 "the replay has reached its end, but some values are null or wrong: %s%s%.700s",
                 event->topic, *event->topic != '\0' ? ": " : "", event->message);
    krc_error_at(&run->wrong_value, event->topic, event->partition, -1, -1);
    (void)krc_error_set_kind(kind, rc, &run->wrong_value);
}

void krc_run_report(void *arg, const struct krc_event *event)
{
    struct krc_replay_run *run = arg;
    struct krc_event copy = *event;
    krc_event_make_printable(&copy);
    pthread_mutex_lock(&run->mutex);
    krc_log_event(run->config, &copy);
    krc_losses_add_event(&run->losses, &copy);
    if (krc_fails_end(&copy) || krc_event_kind(&copy) == KRC_KIND_WINDOW_UNPROVEN)
        krc_shortfall_add(&run->shortfall, &copy);
    keep_wrong_value(run, &copy);
    if (run->options->event != NULL)
        run->options->event(run->options->arg, &copy);
    pthread_mutex_unlock(&run->mutex);
}

void krc_run_event(struct krc_replay_run *run, enum krc_event_type type,
                   const struct krc_topic_partition *place, int64_t from, int64_t to,
                   const char *format, ...)
{
    struct krc_event event = {
        .type = type, .topic = place->topic, .partition = place->partition, .from = from, .to = to};
    va_list args;
    va_start(args, format);
    vsnprintf(event.message, sizeof event.message, format, args);
    va_end(args);
    krc_run_report(run, &event);
}

void krc_run_note(struct krc_replay_run *run, enum krc_kind kind,
                  const struct krc_topic_partition *place, int64_t from, int64_t to,
                  const char *format, ...)
{
    struct krc_event note = krc_note_event(kind, place->topic, "");
    va_list args;
    note.partition = place->partition;
    note.from = from;
    note.to = to;
    va_start(args, format);
    vsnprintf(note.message, sizeof note.message, format, args);
    va_end(args);
    krc_run_report(run, &note);
}

void krc_run_note_kind(void *run, enum krc_kind kind, const char *topic, const char *text)
{
    struct krc_event event = krc_note_event(kind, topic, text);
    krc_run_report(run, &event);
}

static void report_base64(struct krc_replay_run *run, const struct krc_sink *sink, int field,
                          const char *name)
{
    if (krc_run_is_first(run, sink->encoder.base64_fields & field))
        krc_run_note(run, KRC_KIND_REMARK, sink->place, 0, 0,
                     "a %s is not UTF-8, so its line has \"%sBase64\" instead of \"%s\": the two "
                     "forms may be mixed, and jq and DuckDB show a missing field as null; read "
                     "both fields, or replay to a new target with --encoding base64",
                     name, name, name);
}

void krc_run_report_encoding(struct krc_replay_run *run, const struct krc_sink *sink)
{
    report_base64(run, sink, KRC_JSON_KEY_BASE64, "key");
    report_base64(run, sink, KRC_JSON_VALUE_BASE64, "value");
    if (sink->encoder.has_delimiter_in_value && krc_run_is_first(run, KRC_ONCE_DELIMITER))
        krc_run_note_kind(run, KRC_KIND_DELIMITER_IN_VALUE, sink->place->topic,
                          "a value contains the delimiter, so the raw files cannot be split into "
                          "their records; replay to a new target with --format jsonl, or with "
                          "another delimiter (-D)");
}

void krc_run_report_result(struct krc_replay_run *run, struct krc_replay_result *result)
{
    pthread_mutex_lock(&run->mutex);
    if (result->topic != NULL)
        krc_losses_add_result(&run->losses, result);
    if (run->options->result != NULL && result->topic != NULL)
        run->options->result(run->options->arg, result);
    pthread_mutex_unlock(&run->mutex);
    result->topic = NULL;
}

/* Only a journal tells for certain what a failed commit has left.  A limit would count records twice. */
bool krc_run_retries(const struct krc_replay_run *run, int rc)
{
    return run->options->follow && run->options->max_records <= 0 &&
           krc_output_is_shared(&run->output.kind) &&
           (rc == KRC_E_REFUSED || rc == KRC_E_IO || rc == KRC_E_NOT_FOUND);
}

bool krc_run_isolates(const struct krc_replay_run *run, int rc)
{
    return krc_policy_of(run->config)->isolates_storage_failures && !run->options->join &&
           krc_output_is_shared(&run->output.kind) &&
           krc_location_fails_in_part(run->options->to, rc);
}

int krc_run_postpone(struct krc_replay_run *run, const struct krc_topic_partition *place,
                     krc_error *error)
{
    const struct krc_replay_partition *p = run->partitions;
    while (p->partition != place->partition || strcmp(p->topic, place->topic) != 0)
        p++;
    pthread_mutex_lock(&run->mutex);
    int rc = KRC_GROW(run->postponed, run->postponed_count, error);
    if (rc >= 0)
        run->postponed[run->postponed_count++] = *p;
    pthread_mutex_unlock(&run->mutex);
    return rc;
}

void krc_run_fail(struct krc_replay_run *run, int rc, const krc_error *error)
{
    if (rc == KRC_E_INTERRUPTED) {
        krc_run_end(run);
        return;
    }
    krc_stats_add(run->config->stats, KRC_STAT_ERRORS, 1);
    pthread_mutex_lock(&run->mutex);
    bool is_repeated = rc == KRC_E_NO_SPACE && run->rc == rc; /* all partitions fail then */
    if (run->rc >= 0) {
        run->rc = rc;
        run->error = *error;
    }
    if (!is_repeated)
        krc_losses_add_failure(&run->losses, error);
    if (run->options->failure != NULL && !is_repeated)
        run->options->failure(run->options->arg, error);
    pthread_mutex_unlock(&run->mutex);
}

bool krc_run_ask(void *arg)
{
    struct krc_replay_run *run = arg;
    const krc_replay_options *options = run->options;
    pthread_mutex_lock(&run->mutex);
    if ((options->stop != NULL && options->stop(options->arg)) ||
        krc_is_interrupted(&run->interrupt))
        run->state = KRC_RUN_STOPPED;
    pthread_mutex_unlock(&run->mutex);
    return run->state == KRC_RUN_STOPPED;
}

bool krc_run_is_stopped(const struct krc_replay_run *run)
{
    return krc_is_interrupted(&run->config->interrupt);
}

void krc_run_show_life(const struct krc_replay_run *run)
{
    if (run->state == KRC_RUN_STOPPED)
        (void)krc_run_is_stopped(run);
}

void krc_run_end(struct krc_replay_run *run)
{
    enum krc_run_state expected = KRC_RUN_GOES_ON;
    atomic_compare_exchange_strong(&run->state, &expected, KRC_RUN_FAILED);
}

void krc_run_end_if_failed(struct krc_replay_run *run, int rc, const krc_error *error)
{
    if (rc >= 0)
        return;
    krc_run_fail(run, rc, error);
    krc_run_end(run);
}

int krc_run_store_setting(struct krc_replay_run *run, const char *name, const char *value,
                          krc_error *error)
{
    struct krc_store *db = run->output.db;
    KRC_TRY(krc_store_begin(db, error));
    return krc_store_end(db, krc_store_set_setting(db, name, value, error), error);
}
