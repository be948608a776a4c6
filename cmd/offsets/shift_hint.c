/*
 * Prints a hint if --shift-by moves a group by fewer records than offsets.
 *
 * People shift a group to skip or repeat records, but markers and gaps have offsets, too.  Only a person at
 * a terminal is told, because that needs a consumer and the right to read.  A failure only costs the note.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "cmd/common/times.h"
#include "cmd/common/verdict.h"
#include "cmd/offsets/offsets.h"

enum { SHIFT_COUNTING_MS = 2000 };

static bool is_counting_late(void *deadline_ms)
{
    return cmd_clock_ms() >= *(const int64_t *)deadline_ms;
}

static int count_shifted_batch(void *arg, void *records, krc_batch *batch,
                               const struct krc_batch_info *info, krc_error *error)
{
    (void)arg, (void)batch, (void)error;
    *(int64_t *)records += info->records;
    return KRC_OK;
}

/* 1: it has said so. */
static int explain_shifted(krc *reader, const struct krc_change *c, krc_error *error)
{
    static const struct krc_scan_ops ops = {.batch = count_shifted_batch};
    struct krc_scan scan = {reader, .ops = &ops};
    int64_t from = c->old_offset < c->new_offset ? c->old_offset : c->new_offset;
    int64_t offsets = llabs(c->new_offset - c->old_offset), records = 0;
    if (from < 0 || offsets == 0)
        return 0;
    KRC_TRY(krc_scan_once(&scan, c->topic, c->partition, from, from + offsets, &records, error));
    if (records < offsets)
        CMD_FIND(
            NOTE, KRC_IN_GROUP(c->group),
            "--shift-by counts offsets, including markers and aborted or compacted records, so it "
            "%s %" PRId64 " record%s of %s-%" PRId32
            "; krc read -f '%%o\\n' shows the offsets for --to-offset",
            from == c->old_offset ? "skips" : "repeats", records, records == 1 ? "" : "s", c->topic,
            c->partition);
    return records < offsets;
}

static int open_shift_reader(krc **reader, krc_config *config, krc_error *error)
{
    KRC_TRY(krc_config_set(config, "offset.store.file", "", error));
    KRC_TRY(krc_config_set(config, "group.id", "", error));
    KRC_TRY(krc_config_set(config, "commit.to.group", "false", error));
    KRC_TRY(krc_config_set(config, "enable.auto.commit", "false", error));
    KRC_TRY(krc_config_set(config, "auto.offset.reset", "none", error));
    return krc_open(reader, config, error);
}

void offsets_explain_shift(const struct offsets_options *options, krc_plan *const *plans,
                           size_t count)
{
    int64_t deadline_ms = cmd_clock_ms() + SHIFT_COUNTING_MS;
    krc *reader = NULL;
    krc_error ignored;
    krc_config *config = isatty(STDERR_FILENO) ? krc_config_copy(options->source.config) : NULL;
    if (config == NULL)
        return;
    krc_config_set_interrupt(config, is_counting_late, &deadline_ms);
    int rc = open_shift_reader(&reader, config, &ignored);
    for (size_t i = 0; i < count; i++)
        for (size_t k = 0; rc == 0 && k < krc_plan_count(plans[i]); k++)
            rc = explain_shifted(reader, krc_plan_at(plans[i], k), &ignored);
    krc_close(reader);
    krc_config_free(config);
}
