/*
 * Says what a reset or an import means for the group's consumers, and how to undo it.
 */
#include <inttypes.h>

#include "base/shell.h"
#include "cmd/common/report.h"
#include "cmd/common/verdict.h"
#include "cmd/offsets/offsets.h"

#define PLURAL(count) ((count) == 1 ? "" : "s")

static int64_t add_offsets(int64_t sum, int64_t more)
{
    return more <= 0 ? sum : more > INT64_MAX - sum ? INT64_MAX : sum + more;
}

void offsets_add_effects(struct offsets_effects *e, const krc_plan *plan)
{
    const struct krc_change *c;
    for (size_t i = 0; (c = krc_plan_at(plan, i)) != NULL; i++) {
        if (c->status == KRC_CHANGE_BEHIND)
            continue;
        e->committed++;
        e->created += c->old_offset < 0;
        if (c->old_offset < 0 || c->old_offset == c->new_offset)
            continue;
        e->moved++;
        e->last_moved = c;
        e->skipped = add_offsets(e->skipped, c->skipped);
        e->repeated = add_offsets(e->repeated, c->old_offset - c->new_offset);
    }
}

static void explain_undo(const struct offsets_effects *e)
{
    const struct krc_change *c = e->last_moved;
    char partition[300];
    if (e->moved == 1) {
        snprintf(partition, sizeof partition, "%s:%" PRId32, c->topic, c->partition);
        cmd_remark("to undo it, run krc offsets reset with %s %s --to-offset %" PRId64 " --execute",
                   KRC_SHELL("-g", c->group), KRC_SHELL("-t", partition), c->old_offset);
    } else if (e->moved > 1) {
        cmd_remark("to undo it, import the table again without its column NEW-OFFSET");
    }
    if (e->created > 0)
        cmd_remark("%zu %s new; to undo that, use krc offsets delete", e->created,
                   e->created == 1 ? "offset is" : "offsets are");
}

static void report_commit(const struct offsets_effects *e)
{
    if (e->moved > 0)
        cmd_remark("committed %zu offset%s: consumers skip up to %" PRId64
                   " records, and read up to %" PRId64 " again",
                   e->committed, PLURAL(e->committed), e->skipped, e->repeated);
    else
        cmd_remark("committed %zu offset%s%s", e->committed, PLURAL(e->committed),
                   e->created == 0 ? "; nothing has changed" : "");
    explain_undo(e);
}

/* In a rewind, people do not expect a lagging partition to move forward. */
static bool is_meant_to_skip(const struct offsets_options *options, const struct offsets_effects *e)
{
    return options->target == TO_LATEST || options->target == SHIFT_BY ||
           (options->target == TO_OFFSET && e->committed == 1);
}

void offsets_report_effects(const struct offsets_options *options, const struct offsets_effects *e)
{
    bool is_reset = options->target != TO_NOTHING;
    if (is_reset && e->skipped > 0 && !is_meant_to_skip(options, e))
        cmd_say("consumers %s up to %" PRId64
                " unread record%s; --rewind-only leaves alone each partition "
                "that would move forward",
                options->execute ? "skip" : "would skip", e->skipped, PLURAL(e->skipped));
    if (is_reset ? options->execute : !options->dry_run)
        report_commit(e);
}
