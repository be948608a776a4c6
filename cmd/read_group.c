/*
 * Says where krc read -g differs from Kafka's console consumer, which always commits, and which
 * prefers committed offsets to --from-beginning.
 */
#include <krc-bindings.h>
#include <inttypes.h>
#include <stdlib.h>

#include "cmd/common/times.h"
#include "cmd/common/verdict.h"
#include "cmd/read.h"

/* Whether the flags show that the user only wants to look at the group. */
static bool is_inspection(const struct read_options *options)
{
    return options->counts || options->shows_offsets || options->latest_per_key ||
           options->output == READ_DIGEST;
}

/* Reading does not need the coordinator, so a failure is left for the first commit to report. */
static bool ask_group(struct reading *r, struct krc_committed_query *queries)
{
    int64_t began_ms = cmd_clock_ms();
    for (size_t i = 0; i < r->count; i++)
        queries[i] = (struct krc_committed_query){.topic = r->parts[i].topic,
                                                  .partition = r->parts[i].partition};
    r->hint_deadline_ms = began_ms + READ_HINT_QUERY_MS;
    int rc = krc_list_committed(r->krc, queries, r->count, NULL);
    r->hint_deadline_ms = 0;
    r->last_data_ms += cmd_clock_ms() - began_ms;
    return rc >= 0;
}

static void warn_if_group_moves(struct reading *r, const char *group)
{
    struct krc_committed_query *queries = calloc(r->count, sizeof *queries);
    size_t answers = queries != NULL && ask_group(r, queries) ? r->count : 0;
    for (size_t i = 0; i < answers; i++) {
        const struct krc_committed_query *q = &queries[i];
        int64_t start = r->parts[i].start == KRC_EARLIEST ? 0 : r->parts[i].start;
        if (q->offset < 0 || q->offset == start)
            continue;
        CMD_FIND(WARNING, KRC_IN_GROUP(group),
                 "the start (-o, --from-beginning, --tail) overrides the offsets of group \"%s\", "
                 "such as %" PRId64 " in %s-%" PRId32
                 ", and --commit replaces them; to continue from the group's offsets, leave out "
                 "that flag",
                 group, q->offset, q->topic, q->partition);
        break;
    }
    free(queries);
}

void read_explain_commits(struct reading *r)
{
    const struct cmd_source *source = &r->options->source;
    const char *group = source->config->group_id;
    if (*group == '\0' || !r->is_group_store || r->count == 0)
        return;
    if (r->commits && source->from.kind != CMD_STORED)
        warn_if_group_moves(r, group);
    else if (!r->commits && !is_inspection(r->options))
        CMD_FIND(NOTE, KRC_IN_GROUP(group),
                 "nothing is committed to group \"%s\", so the next run does not continue after "
                 "these records; if no application uses that group, add --commit, which moves the "
                 "group past them",
                 group);
}

bool read_explain_empty_group(struct reading *r)
{
    const krc_config *config = r->options->source.config;
    for (; r->without_commit < r->count; r->without_commit++) {
        const struct krc_replay_partition *part = &r->parts[r->without_commit];
        struct krc_position p;
        if (krc_position(r->krc, part->topic, part->partition, &p) < 0 || p.committed >= 0)
            return true;
        if (p.committed == KRC_NOT_ASKED)
            return false;
    }
    if (r->count > 0)
        CMD_FIND(NOTE, KRC_IN_GROUP(config->group_id),
                 "group \"%s\" has no committed offsets for these partitions, so reading starts "
                 "%s; if it is not new, check its name with krc offsets groups",
                 config->group_id,
                 krc_config_skips_existing(config) ? "by auto.offset.reset"
                                                   : "at the earliest offset");
    return r->count > 0;
}
