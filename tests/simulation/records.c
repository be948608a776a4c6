/*
 * The consumers of readers.c once more, with krc_read instead of polls.
 */
#include <string.h>

#include "consumer/config/config.h"
#include "tests/simulation/simulation.h"

/* A process may die inside krc_read, after a loss was logged and committed, so the judge reads the
 * log.  It needs the events themselves, and not their lines. */
static void log_event(const struct krc_logger *logger, const struct krc_event *event)
{
    (void)logger;
    take_event(event);
}

static void ignore_line(void *arg, enum krc_level level, const char *line)
{
    (void)arg, (void)level, (void)line;
}

int configure_reading(krc_config *config, krc_error *error)
{
    krc_config_set_log(config, ignore_line, NULL);
    config->logger.event = log_event;
    return krc_config_set(config, "auto.commit.interval.ms", "300", error);
}

/* Returns 0 for a loss, which the judge has seen in the log. */
static int read_record(krc *consumer, struct krc_message *message, krc_error *error)
{
    KRC_TRY(pause_and_seek(consumer, error));
    int rc = krc_read(consumer, 500, message, error);
    if (rc == 1)
        check_readable(message->partition);
    return rc == KRC_E_LOST ? 0 : rc;
}

int insert_records(krc *consumer, sqlite3 *db, krc_error *error)
{
    for (struct krc_message m;;) {
        int rc = read_record(consumer, &m, error);
        KRC_TRY(rc);
        KRC_TRY(rc == 1 ? insert_record(consumer, m.partition, &m.record, db, error)
                        : krc_commit(consumer, error));
        if (rc == 0)
            KRC_TRY(execute(db, "COMMIT; BEGIN", error));
    }
}

/* ---- A member whose output is lost in a crash, unless it was flushed ---- */

enum { BUFFERED_MAX = 64 };

static struct output {
    struct line {
        int partition;
        struct krc_record record;
        char value[16];
    } lines[BUFFERED_MAX];
    int count;
} outputs[PROCESSES];

static bool flush_output(void *arg)
{
    struct output *output = arg;
    process_step();
    for (int i = 0; i < output->count; i++)
        judge_delivery(output->lines[i].partition, &output->lines[i].record);
    output->count = 0;
    return true;
}

static void write_record(struct output *output, const struct krc_message *m)
{
    if (output->count == BUFFERED_MAX)
        flush_output(output);
    struct line *line = &output->lines[output->count++];
    *line = (struct line){.partition = m->partition, .record = m->record};
    memcpy(line->value, m->record.value.data, m->record.value.len);
    line->record.value.data = (const uint8_t *)line->value;
}

static int stop_cleanly(krc *consumer, krc_error *error)
{
    struct krc_message m;
    int rc;
    krc_stop(consumer);
    while ((rc = krc_read(consumer, -1, &m, error)) == KRC_E_LOST)
        continue;
    if (rc == 1)
        violated("a record after a stop: t-%d@%d", (int)m.partition, (int)m.record.offset);
    return rc;
}

int process_records(krc *consumer, krc_error *error)
{
    struct output *output = &outputs[self];
    output->count = 0;
    krc_set_flush(consumer, flush_output, output);
    for (struct krc_message m;;) {
        int rc = read_record(consumer, &m, error);
        if (rc == KRC_E_INTERRUPTED)
            return stop_cleanly(consumer, error);
        KRC_TRY(rc);
        /* Only such a commit stores the target of a seek that no record has followed. */
        if (rc == 0 && any(16) == 0 && krc_commit(consumer, error) < 0)
            check_error(error);
        if (rc == 0)
            continue;
        judge_handed_out(m.partition, m.record.offset, m.record.offset + 1);
        if (process_is_interrupted(NULL) && any(2) == 0) /* the handler gives up */
            return krc_leave(consumer, error);
        if (any(4) == 0)
            work_slowly(consumer);
        write_record(output, &m);
        if (any(16) == 0 && krc_commit(consumer, error) < 0)
            check_error(error);
    }
}
