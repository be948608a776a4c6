/*
 * Says where krc read starts, if its command line suggests another place.
 */
#include <krc-bindings.h>
#include <inttypes.h>
#include <string.h>

#include "cmd/common/verdict.h"
#include "cmd/read.h"

struct stored_groups {
    const char *wanted;
    char other[200]; /* the first; "": none */
};

static int stop_at_wanted_group(void *arg, const char *group, const char *topic, int32_t partition,
                                const struct krc_stored *stored)
{
    struct stored_groups *groups = arg;
    (void)topic, (void)partition, (void)stored;
    if (groups->other[0] == '\0' && strcmp(group, "default") != 0)
        snprintf(groups->other, sizeof groups->other, "%s", group);
    return strcmp(group, groups->wanted) == 0;
}

/* The consumer reports what is wrong with the store, and refuses to ignore the group "default". */
static void explain_new_group(const krc_config *config)
{
    struct stored_groups groups = {*config->group_id != '\0' ? config->group_id : "default", ""};
    struct krc_store *store;
    krc_error ignored;
    if (krc_store_open_until(&store, config->store_file, KRC_STORE_READ_ONLY, &config->interrupt,
                             &ignored) < 0)
        return;
    if (krc_store_each(store, NULL, stop_at_wanted_group, &groups, &ignored) == 0 &&
        groups.other[0] != '\0')
        krc_tell(cmd_findings(), KRC_FOUND_NOTE, KRC_IN_GROUP(groups.wanted),
                 "%s has no offsets of group \"%s\", so reading starts %s; to continue one of the "
                 "store's groups, such as \"%s\", name it with -g",
                 config->store_file, groups.wanted,
                 krc_config_skips_existing(config) ? "by auto.offset.reset"
                                                   : "at the earliest offset",
                 groups.other);
    krc_store_close(store);
}

static void explain_each_partition(const struct cmd_offset_spec *from, size_t partitions)
{
    if (partitions > 1)
        CMD_FIND(NOTE, KRC_NOWHERE,
                 "%s%" PRId64 " applies to each of the %zu partitions, whose records are not "
                 "merged by time; -p selects one, and -f '%%T %%s\\n' | sort -n sorts them",
                 from->kind == CMD_TAIL ? "--tail " : "-o -", from->number, partitions);
}

/* kafkactl's --tail counts the records of the whole topic, and exits. */
static void explain_tail(const struct cmd_source *source, size_t partitions)
{
    if (source->follows && source->max_messages <= 0 && source->from.number > 0)
        CMD_FIND(NOTE, KRC_NOWHERE,
                 "--tail prints the last records%s, and then waits for more; to exit, add -e",
                 partitions > 1 ? " of each partition" : "");
    else
        explain_each_partition(&source->from, partitions);
}

void read_explain_start(const struct read_options *options, size_t partitions)
{
    const krc_config *config = options->source.config;
    bool is_stored = options->source.from.kind == CMD_STORED;
    if (is_stored && *config->store_file != '\0')
        explain_new_group(config);
    else if (options->source.from.kind == CMD_TAIL)
        explain_tail(&options->source, partitions);
    else if (options->source.from.kind == CMD_BEFORE_END && options->source.max_messages > 0)
        explain_each_partition(&options->source.from, partitions);
}

bool read_explain_late(const struct cmd_source *source, struct read_tally *tally,
                       const struct krc_batch_info *batch, const struct krc_record *record)
{
    if (record->timestamp_ms >= tally->newest_ms)
        tally->newest_ms = record->timestamp_ms;
    if (source->until.kind == CMD_TIME && record->timestamp_ms < tally->newest_ms)
        CMD_FIND(
            NOTE, KRC_NOWHERE,
            "offset %" PRId64 " of %s-%" PRId32 " is %" PRId64 " ms older than a record before "
            "it: a time only chooses an offset, so late records may be missing at the end; for "
            "an exact range, use -e in place of the end, and filter --json by .timestamp",
            record->offset, batch->topic, batch->partition,
            tally->newest_ms - record->timestamp_ms);
    else if (source->from.kind == CMD_TIME && record->timestamp_ms < source->from.number)
        CMD_FIND(NOTE, KRC_NOWHERE,
                 "offset %" PRId64 " of %s-%" PRId32
                 " is older than the start: a time only chooses an "
                 "offset, and late records follow it; to drop them, filter --json by .timestamp",
                 record->offset, batch->topic, batch->partition);
    else
        return false;
    return true;
}

void read_explain_shortfall(const struct cmd_offset_spec *from, const struct cmd_account *accounts,
                            size_t count)
{
    for (size_t i = 0; from->kind == CMD_BEFORE_END && i < count; i++) {
        const struct krc_account *account = &accounts[i].account;
        if (account->delivered < from->number && account->to - account->from >= from->number &&
            account->aborted + account->control + account->absent > 0) {
            CMD_FIND(NOTE, KRC_NOWHERE,
                     "-o -%" PRId64 " counts offsets, including markers and aborted or compacted "
                     "records; to count only records that are delivered, use --tail %" PRId64,
                     from->number, from->number);
            return;
        }
    }
}

bool read_explain_beyond_end(const struct cmd_offset_spec *from, const struct krc_event *event)
{
    if (event->type != KRC_EVENT_TRUNCATED || event->from != from->number ||
        event->account.to > event->account.from)
        return false;
    CMD_FIND(NOTE, KRC_NOWHERE,
             "-o %" PRId64 " is beyond the end of %s-%" PRId32
             ": krc reports a possible loss, because it cannot tell a mistyped offset from a "
             "truncated log; %s",
             from->number, event->topic, event->partition,
             cmd_is_likely_ms(from->number) ? "for a time, use -o @MS"
                                            : "krc topics shows the end offsets");
    return true;
}
