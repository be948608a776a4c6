/*
 * Requests that take effect although their sender no longer waits for them.  No client can prevent
 * that, so the law has three exceptions (README.md).  This file decides when they apply.
 */
#include "tests/simulation/simulation.h"

static bool was_fenced[PROCESSES];
static int64_t stalled_until_ms;
static int64_t owned_ms[GROUP_MEMBERS][PARTITIONS]; /* the last time that it was the owner */

/* A request that krc abandons without a fault is no excuse. */
static bool is_abandoned(const struct sender *from)
{
    return from->has_closed && from->sent_ms <= run.calm_ms;
}

/* ---- A static member's own join ---- */

void late_take_join(const struct sender *from)
{
    was_fenced[from->process] |= is_abandoned(from);
}

void late_restart(void)
{
    was_fenced[self] = false;
}

bool late_explains_fencing(void)
{
    return was_fenced[self];
}

/* ---- A dead leader ---- */

void late_elect(const struct sender *leader)
{
    if (is_abandoned(leader))
        stalled_until_ms = run.now_ms + run.plan->session_ms;
}

bool late_explains_slow_commit(int64_t began_ms)
{
    return began_ms <= stalled_until_ms;
}

/* ---- A commit that has timed out ---- */

void late_note_owners(void)
{
    for (int i = 0; i < GROUP_MEMBERS; i++)
        for (int p = 0; p < PARTITIONS; p++)
            if (((group.members[i].has | group.members[i].gives) >> p & 1) != 0)
                owned_ms[i][p] = run.now_ms;
}

bool late_explains_foreign_commit(const struct krc_offset_commit_request *commit,
                                  const struct sender *from)
{
    const struct group_member *member = group_find(commit->member_id);
    if (run.plan->reader != JOINED_CONSUMER || run.plan->is_classic ||
        run.now_ms < from->sent_ms + run.api_timeout_ms)
        return false;
    for (int i = 0; i < commit->topics->partition_count; i++)
        if (owned_ms[member - group.members][commit->topics->partitions[i].index] < from->sent_ms)
            return false;
    return true;
}
