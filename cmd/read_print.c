/*
 * krc read: what it writes to stdout.
 */
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/printable.h"
#include "cmd/common/report.h"
#include "cmd/common/times.h"
#include "cmd/common/verdict.h"
#include "cmd/read.h"

static int write_out(struct krc_bytes bytes, krc_error *error)
{
    for (size_t written = 0; written < bytes.len;) {
        ssize_t n = write(STDOUT_FILENO, bytes.data + written, bytes.len - written);
        if (n < 0 && errno == EPIPE && cmd_output_is_closed())
            return cmd_error(error, KRC_E_INTERRUPTED, "standard output is closed");
        if (n < 0 && errno != EINTR)
            return cmd_error(error, KRC_E_IO, "cannot write to standard output: %s",
                             strerror(errno));
        written += n > 0 ? (size_t)n : 0;
    }
    return KRC_OK;
}

/* Keeps the ends of lines, and shows all other control characters as \xNN. */
static int write_for_terminal(struct krc_bytes rest, krc_error *error)
{
    for (size_t len; rest.len > 0; rest.data += len, rest.len -= len) {
        const uint8_t *newline = memchr(rest.data, '\n', rest.len);
        len = newline != NULL ? (size_t)(newline + 1 - rest.data) : rest.len;
        size_t ending = newline == NULL ? 0 : len > 1 && newline[-1] == '\r' ? 2 : 1;
        char *line = krc_printable_copy(rest.data, len - ending);
        int rc = line != NULL ? write_out(krc_bytes_of(line), error)
                              : cmd_error(error, KRC_E_NOMEM, "out of memory");
        free(line);
        KRC_TRY(rc);
        KRC_TRY(write_out((struct krc_bytes){rest.data + len - ending, ending}, error));
    }
    return KRC_OK;
}

int read_flush(struct reading *r, krc_error *error)
{
    struct krc_bytes bytes = krc_text_bytes(r->out);
    bool escapes = r->options->output == READ_CSV && bytes.len > 0 && isatty(STDOUT_FILENO);
    KRC_TRY(escapes ? write_for_terminal(bytes, error) : write_out(bytes, error));
    krc_text_clear(r->out);
    return KRC_OK;
}

/* Warns once of each way in which a field differs from the record. */
static int add_csv_row(struct reading *r, const struct krc_batch_info *batch,
                       const struct krc_record *record, krc_error *error)
{
    char time[40];
    cmd_format_datetime(record->timestamp_ms, time);
    int changes =
        krc_text_add_csv(r->out, batch, record, record->timestamp_ms == -1 ? NULL : time, error);
    KRC_TRY(changes);
    changes &= ~r->csv_changes;
    r->csv_changes |= changes;
    if (changes & KRC_CSV_BASE64)
        cmd_say("warning: bytes that are not UTF-8 are written as base64:..., first in %s-%" PRId32
                " at offset %" PRId64 "; --decode reads Avro, Protobuf and numbers",
                batch->topic, batch->partition, record->offset);
    if (changes & KRC_CSV_FORMULA)
        cmd_say("warning: texts that a spreadsheet would run as a formula get a leading ', first "
                "in %s-%" PRId32 " at offset %" PRId64 "; -J prints them unchanged",
                batch->topic, batch->partition, record->offset);
    return KRC_OK;
}

static int format_record(struct reading *r, const struct krc_batch_info *batch,
                         const struct krc_record *record, krc_error *error)
{
    struct read_tally *tally = &r->tallies[r->at];
    tally->records++;
    if (r->watches_for_binary)
        r->watches_for_binary = !read_explain_binary(batch->topic, record->value);
    if (r->watches_for_late && record->timestamp_ms >= 0)
        r->watches_for_late = !read_explain_late(&r->options->source, tally, batch, record);
    switch (r->options->output) {
    case READ_COUNT:
        return KRC_OK;
    case READ_CSV:
        return add_csv_row(r, batch, record, error);
    case READ_DIGEST:
        tally->digest = krc_digest_record(tally->digest, record);
        return KRC_OK;
    case READ_JSON:
        return krc_text_add_json(r->out, record, batch->timestamp_type, r->options->encoding,
                                 error);
    default:
        return cmd_format_record(&r->options->format, batch, record, r->out, error);
    }
}

/* A failure ends the reading before this record, as -c does, so the printed ones are committed. */
static int stop_before_record(struct reading *r, const krc_error *error)
{
    cmd_fail_in_time(&r->options->source, r->gave_up, error);
    r->failed = true;
    r->left = 0;
    return 0;
}

static bool decode(struct reading *r, const struct krc_batch_info *info, struct krc_record *record)
{
    const struct read_options *options = r->options;
    bool has_format = options->output == READ_DELIMITED || options->output == READ_FORMAT;
    krc_error error;
    if (has_format &&
        !cmd_format_uses(&options->format, "kK")) /* what is not shown cannot be wrong */
        record->key = (struct krc_bytes){0};
    if (has_format && !cmd_format_uses(&options->format, "sSR"))
        record->value = (struct krc_bytes){0};
    int rc = r->drops ? krc_text_drop(r->out, info, record, &error) : KRC_OK;
    if (rc == KRC_OK)
        rc = options->columns != NULL
                 ? krc_text_find_columns(r->out, info, record,
                                         r->selects && !options->latest_per_key, &error)
                 : krc_text_decode(r->out, info, record, &error);
    return rc == KRC_OK || stop_before_record(r, &error);
}

/* 1: printed; 0: the output ends before this record.  The decoded text of one batch may be very
 * large, so it is written in between. */
static inline int print_record(struct reading *r, const struct krc_batch_info *info,
                               struct krc_record *record, krc_error *error)
{
    if (r->decodes && !decode(r, info, record))
        return 0;
    int rc = format_record(r, info, record, error);
    if (rc == KRC_OK &&
        (r->options->unbuffered || (r->decodes && krc_text_bytes(r->out).len >= READ_OUT_BYTES)))
        rc = read_flush(r, error);
    r->left--;
    return rc < 0 ? rc : 1;
}

/* Returns the same.  A record that is kept for the end counts as filtered until it is printed. */
static int take_record(struct reading *r, const struct krc_batch_info *info,
                       struct krc_record *record, krc_error *error)
{
    int is_selected = r->drops ? krc_text_check_drops(r->out, info, record, error) : KRC_OK;
    if (is_selected == KRC_OK)
        is_selected = r->selects ? krc_text_select(r->out, info, record, error) : 1;
    if (is_selected < 0) {
        r->is_misused = is_selected == KRC_E_INVALID;
        return r->is_misused ? is_selected : stop_before_record(r, error);
    }
    if (is_selected && !r->options->latest_per_key)
        return print_record(r, info, record, error);
    struct read_tally *tally = &r->tallies[r->at];
    tally->filtered++;
    if (r->options->latest_per_key)
        KRC_TRY(read_latest_take(&tally->latest, record, info->timestamp_type, is_selected, error));
    return 1;
}

int read_print_batch(struct reading *r, krc_batch *batch, const struct krc_batch_info *info,
                     krc_error *error)
{
    struct krc_record record;
    int rc = 1;
    while (rc == 1 && krc_next(batch, &record) == 1)
        rc = r->left > 0 ? take_record(r, info, &record, error) : 0;
    KRC_TRY(rc);
    r->stopped = r->left == 0;
    return krc_ack(r->krc, info->topic, info->partition,
                   rc == 1 ? info->next_offset : record.offset, error);
}

static int print_kept(struct reading *r, krc_error *error)
{
    struct read_tally *tally = &r->tallies[r->at];
    struct krc_batch_info info = {r->parts[r->at].topic, .partition = r->parts[r->at].partition};
    KRC_TRY(krc_text_name_partition(r->out, info.topic, info.partition, error));
    for (const struct read_kept *k = tally->latest.oldest; k != NULL && r->left > 0; k = k->newer) {
        struct krc_record record = k->record;
        info.timestamp_type = k->timestamp_type;
        int printed = print_record(r, &info, &record, error);
        KRC_TRY(printed);
        tally->filtered -= printed;
        if (krc_text_bytes(r->out).len >= READ_OUT_BYTES)
            KRC_TRY(read_flush(r, error));
    }
    return KRC_OK;
}

int read_print_latest(struct reading *r, krc_error *error)
{
    if (r->failed) {
        cmd_say("no records are printed: the end was not reached, so krc cannot tell which record "
                "is the latest for each key");
        return KRC_OK;
    }
    for (r->at = 0; r->at < r->count; r->at++)
        KRC_TRY(print_kept(r, error));
    return KRC_OK;
}

static int add_text(struct reading *r, const char *text, krc_error *error)
{
    return krc_text_add(r->out, text, strlen(text), error);
}

int read_print_count(struct reading *r, krc_error *error)
{
    int64_t records = 0;
    for (size_t i = 0; i < r->count; i++)
        records += r->tallies[i].records;
    KRC_TRY(krc_text_add_number(r->out, records, error));
    return add_text(r, "\n", error);
}

/* TOPIC PARTITION FIRST NEXT RECORDS CRC; leaves out partitions that were not started. */
int read_print_digests(struct reading *r, krc_error *error)
{
    for (size_t i = 0; i < r->count; i++) {
        const char *topic = r->parts[i].topic;
        int32_t partition = r->parts[i].partition;
        struct krc_position p;
        char line[128];
        if (krc_position(r->krc, topic, partition, &p) < 0 || p.position < 0)
            continue;
        snprintf(line, sizeof line,
                 " %" PRId32 " %" PRId64 " %" PRId64 " %" PRId64 " %08" PRIx32 "\n", partition,
                 p.account.from, p.account.to, r->tallies[i].records, r->tallies[i].digest);
        int rc = add_text(r, topic, error);
        if (rc == KRC_OK)
            rc = add_text(r, line, error);
        if (rc < 0)
            return rc;
    }
    return KRC_OK;
}

/* A partition's log offsets and the reader's; -1: not known. */
struct log_offsets {
    const char *topic;
    int32_t partition;
    int64_t numbers[6];
};

static int look_up(struct reading *r, struct log_offsets *log_offsets, krc_error *error)
{
    struct krc_log_offsets log;
    struct krc_position p;
    int rc = krc_log_offsets(r->krc, log_offsets->topic, log_offsets->partition, &log, error);
    if (rc < 0)
        return rc;
    if (krc_position(r->krc, log_offsets->topic, log_offsets->partition, &p) < 0)
        return cmd_error(error, KRC_E_NOT_FOUND, "%s-%" PRId32 " is not read", log_offsets->topic,
                         log_offsets->partition);
    const int64_t numbers[6] = {log.log_start_offset,   p.committed,        p.acknowledged,
                                log.last_stable_offset, log.high_watermark, log.log_end_offset};
    memcpy(log_offsets->numbers, numbers, sizeof numbers);
    return KRC_OK;
}

static int add_log_offsets(struct reading *r, const struct log_offsets *log_offsets,
                           krc_error *error)
{
    static const char *const names[6] = {"logStartOffset",   "committedOffset", "position",
                                         "lastStableOffset", "highWatermark",   "logEndOffset"};
    bool json = r->options->output == READ_JSON;
    char line[400];
    int len = snprintf(line, sizeof line, json ? ",\"partition\":%" PRId32 : " %" PRId32,
                       log_offsets->partition);
    for (size_t i = 0; i < 6; i++) {
        char number[24];
        snprintf(number, sizeof number, "%" PRId64, log_offsets->numbers[i]);
        if (log_offsets->numbers[i] < 0)
            strcpy(number, json ? "null" : "-");
        len += snprintf(line + len, sizeof line - (size_t)len, json ? ",\"%s\":%s" : "%s %s",
                        json ? names[i] : "", number);
    }
    int rc = json ? add_text(r, "{\"topic\":", error) : add_text(r, log_offsets->topic, error);
    if (rc == KRC_OK && json)
        rc = krc_text_add_json_string(r->out, log_offsets->topic, error);
    if (rc == KRC_OK)
        rc = add_text(r, line, error);
    return rc < 0 ? rc : add_text(r, json ? "}\n" : "\n", error);
}

int read_print_offsets(struct reading *r, krc_error *error)
{
    for (size_t i = 0; i < r->count; i++) {
        struct log_offsets log_offsets = {r->parts[i].topic, r->parts[i].partition, {0}};
        if (look_up(r, &log_offsets, error) < 0) {
            r->failed = true;
            cmd_fail(error);
            continue;
        }
        int rc = add_log_offsets(r, &log_offsets, error);
        if (rc < 0)
            return rc;
    }
    return KRC_OK;
}
