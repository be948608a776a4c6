#include "tests/lives/rules.h"

#include "tests/lives/cluster.h"

struct state restored;

void require_success(const struct command *command)
{
    if (command->status != DONE)
        violated("a false alarm of %s: status %d: %s", command_name(command), command->status,
                 command->complaint);
}

/* ---- Restoring ---- */

int drill(struct command *restore)
{
    cluster_visit(NULL);
    if (command_run(restore) == DONE)
        read_brokers(&restored);
    cluster_return(NULL);
    if (restore->status != DONE)
        return restore->status;
    const struct point *point = restore->point > 0 ? point_by_id(restore->point) : newest_point();
    const char *wrong = compare_with_past(&restored, point->period);
    if (wrong == NULL && !has_right_retention(&restored, point->period, restore->begun_ms))
        wrong = "retention";
    if (wrong != NULL)
        violated("a restore succeeds with wrong %s: point %lld", wrong, (long long)point->id);
    life.outcome->tallies[RESTORES]++;
    return DONE;
}

void require_restorable(int64_t point, const struct command *voucher)
{
    struct command restore = {RESTORE, voucher->flags & OF_COPY, .point = point};
    if (drill(&restore) != DONE)
        violated("a point does not restore, though %s calls it good: %lld: status %d: %s",
                 command_name(voucher), (long long)point, restore.status, restore.complaint);
}

/* Restores so many of the points that are listed as consistent.  Without a voucher, that may fail. */
static void drill_listed_points(unsigned flags, int wanted, const struct command *voucher)
{
    struct command listing = {POINTS, .flags = flags};
    command_run(&listing);
    int count = (int)krc_restore_point_count(listing.points);
    for (int i = 0; i < count; i++) {
        const struct krc_restore_point *point = krc_restore_point_at(listing.points, (size_t)i);
        if (!point->is_consistent || any(count - i) >= wanted)
            continue;
        wanted--;
        if (voucher != NULL)
            require_restorable(point->id, voucher);
        else
            drill(&(struct command){RESTORE, flags, .point = point->id});
    }
    krc_restore_point_list_free(listing.points);
}

/* ---- Commands ---- */

int judge_status(void)
{
    struct command status = {.verb = STATUS};
    if (command_run(&status) == DONE)
        require_restorable(status.point, &status);
    return status.status;
}

/* A backup reads no files.  In a bucket or a large archive, it looks for missing ones only once a day. */
static bool does_backup_see(enum damage damage)
{
    return damage == NO_DAMAGE ||
           (damage == MISSING_RECORDS && !life.plan->has_bucket && !life.plan->is_large);
}

static void require_fresh(int64_t point, const struct command *voucher, int64_t since_ms)
{
    require_restorable(point, voucher);
    const char *stale =
        compare_with_past(&restored, (struct period){since_ms, .to_ms = life.now_ms});
    if (stale != NULL)
        violated("%s succeeds with stale %s: point %lld", command_name(voucher), stale,
                 (long long)point);
}

void judge_recency(const struct command *command, int64_t since_ms)
{
    if (command->status == DONE)
        require_fresh(command->point, command, since_ms);
}

void judge_backup(const struct command *backup, enum likelihood loss, enum damage damage)
{
    struct command status = {.verb = STATUS};
    if (damage == NO_DAMAGE && (loss == IMPOSSIBLE || backup->status == FAILED))
        require_success(backup);
    if (damage == NO_DAMAGE && loss == CERTAIN && backup->status == DONE)
        violated("a loss is not reported: process %d", backup->process.id);
    life.outcome->tallies[LOSSES] += loss == CERTAIN;
    if (!does_backup_see(damage))
        return;
    if (backup->status != DONE) {
        judge_status();
        return;
    }
    command_run(&status);
    require_success(&status);
    require_fresh(status.point, backup, backup->begun_ms);
    if (damage != NO_DAMAGE)
        drill_listed_points(0, 3, &(struct command){.verb = POINTS});
}

void judge_some_point(void)
{
    drill_listed_points(0, 1, &(struct command){.verb = POINTS});
}

void judge_verify(unsigned flags, enum damage damage)
{
    struct command verify = {VERIFY, .flags = flags};
    command_run(&verify);
    if (damage == NO_DAMAGE && newest_point() != NULL && newest_point()->is_good)
        require_success(&verify);
    drill_listed_points(flags, 2, verify.status == DONE ? &verify : NULL);
}

/* A new history may change which one a reader gets by default. */
static void require_readable(const bool before[RECORDS_MAX])
{
    bool after[RECORDS_MAX] = {0};
    for (int i = 0, history = 0; i < RECORDS_MAX; i++)
        while (before[i] && !after[i]) {
            if (history > 2 * STEPS)
                violated("a repair makes a record unreadable: v%d", i);
            command_run(&(struct command){READ, .is_readable = after, .history = history++});
        }
}

void judge_repair(void)
{
    bool before[RECORDS_MAX] = {0};
    struct command plan = {REPAIR, .flags = DRY_RUN}, repair = {.verb = REPAIR};
    command_run(&(struct command){READ, .is_readable = before});
    command_run(&plan);
    if (command_run(&repair) == FAILED)
        violated("a repair fails: %s", repair.complaint);
    if (plan.status != repair.status)
        violated("a repair differs from its plan: status %d, not %d", repair.status, plan.status);
    require_readable(before);
    life.outcome->tallies[REPAIRS] += repair.repair_steps != 0;
    points_accept_damage();
    losses_note_repair();
    judge_status();
}
