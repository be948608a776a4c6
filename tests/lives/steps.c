/*
 * What people and schedulers do with a backup.  All commands of a step end within it.
 */
#include <errno.h>

#include "tests/lives/cluster.h"
#include "tests/lives/rules.h"
#include "tests/lives/targets.h"

enum { PAUSE_MS = 10000 }; /* keeps the changes apart from points that must not have them */

enum { UNPROVEN_MS = 70000, FAILING_MS = 300000 }; /* until a follower has noticed a trouble */

static bool was_cut_short; /* the last run may have left work undone */

static struct command any_backup(unsigned flags)
{
    static const unsigned more[] = {0, 0, KEEP, TWO_JOBS, KEEP | FULL_EVERY};
    return (struct command){BACKUP, .flags = flags | more[any(COUNT(more))]};
}

static void begin_run(struct command *backup)
{
    losses_begin_run();
    command_start(backup);
}

static enum likelihood end_run(bool is_complete)
{
    was_cut_short = !is_complete;
    points_watch();
    return losses_end_run(is_complete);
}

static void finish_backup(struct command *backup)
{
    command_finish(backup);
    judge_backup(backup, end_run(true), NO_DAMAGE);
}

/* ---- Runs that end by themselves ---- */

/* Returns whether the newest point has what the model has now. */
static bool back_up_with(unsigned flags)
{
    struct command backup = any_backup(flags);
    begin_run(&backup);
    finish_backup(&backup);
    return backup.status == DONE;
}

static void back_up(void)
{
    if (back_up_with(0) && life.plan->has_standby)
        standby_update();
}

static void kill_backup_with(unsigned flags)
{
    struct command backup = any_backup(flags);
    begin_run(&backup);
    command_run_in_part(&backup);
    end_run(command_kill(&backup) != KILLED);
    if (judge_status() != DONE && newest_good_point() != NULL)
        require_restorable(newest_good_point()->id, &(struct command){.verb = POINTS});
}

static void kill_backup(void)
{
    kill_backup_with(0);
}

static void change_during_backup(void)
{
    struct command backup = any_backup(0);
    begin_run(&backup);
    command_run_in_part(&backup);
    (one_in(3) ? cluster_change_topics : cluster_change)();
    finish_backup(&backup);
}

static void back_up_beside_others(void)
{
    struct command backup = any_backup(0), prune = {PRUNE, .flags = KEEP},
                   verify = {.verb = VERIFY};
    bool was_good = newest_point()->is_good;
    backup.flags &= ~(unsigned)KEEP;
    begin_run(&backup);
    command_run_in_part(&backup);
    command_start(&prune);
    command_run(&verify);
    command_finish(&prune);
    finish_backup(&backup);
    if (was_good && newest_point()->is_good) {
        require_success(&prune);
        require_success(&verify);
    }
}

/* Either may fail, because the other has taken its partitions. */
static void overlap_backups(void)
{
    struct command first = any_backup(0), second = any_backup(0);
    begin_run(&first);
    command_run_in_part(&first);
    first.process.resumes_ms = life.now_ms + any(2000);
    cluster_change();
    command_run(&second);
    command_finish(&first);
    end_run(false);
    if (judge_status() != DONE && (first.status == DONE || second.status == DONE))
        judge_some_point();
}

/* ---- Followers ---- */

static void stop_follower(struct command *follower)
{
    cluster_end_transactions();
    run_for(2 * (int64_t)PAUSE_MS);
    follower->begun_ms = life.now_ms; /* its last point must have all changes */
    command_stop(follower);
    finish_backup(follower);
}

static void change_for_a_while(void)
{
    for (int left = any(8); left > 0; left--) {
        run_for(500 + any(3000));
        cluster_change();
    }
    run_for(any(4000));
}

static void follow(void)
{
    struct command follower = any_backup(FOLLOW);
    begin_run(&follower);
    change_for_a_while();
    stop_follower(&follower);
    judge_some_point();
}

static void kill_follower(void)
{
    struct command follower = any_backup(FOLLOW), cron = any_backup(0);
    begin_run(&follower);
    change_for_a_while();
    if (one_in(2))
        command_run(&cron);
    change_for_a_while();
    command_kill(&follower);
    end_run(false);
    judge_status();
    judge_some_point();
}

static void follow_until_points_are_thinned(void)
{
    enum { POINT_MS = 3100, EVENTFUL_POINTS = 8, RECENT_POINTS = 120 };
    struct command follower = any_backup(FOLLOW);
    cluster_end_transactions();
    begin_run(&follower);
    for (int i = 0; i < EVENTFUL_POINTS + RECENT_POINTS; i++) {
        run_for(POINT_MS);
        (i < EVENTFUL_POINTS && one_in(3) ? cluster_change_topics : cluster_change_setting)();
        if (i == RECENT_POINTS / 2)
            points_watch();
    }
    stop_follower(&follower);
}

/* ---- Upkeep ---- */

static void prune(void)
{
    struct command prune = {PRUNE, .flags = KEEP};
    command_start(&prune);
    if (one_in(3)) {
        command_run_in_part(&prune);
        command_kill(&prune);
    }
    if (command_finish(&prune) != KILLED && newest_point()->is_good)
        require_success(&prune);
    points_watch();
    judge_some_point();
}

/* Only a repair publishes the last file of a killed run if its partition has gone since. */
static int count_stranded_files(void)
{
    int count = 0;
    for (int topic = 0; topic < TOPICS; topic++)
        for (int i = model.topics[topic].partitions; i < PARTITIONS; i++)
            count += lacks_carried_file(topic_names[topic], i);
    return count;
}

static void verify(void)
{
    struct command plan = {REPAIR, .flags = DRY_RUN};
    judge_verify(0, NO_DAMAGE);
    if (was_cut_short || losses_may_include_tombstones())
        return;
    command_run(&plan);
    require_success(&plan);
    if (plan.repair_steps > count_stranded_files())
        violated("a sound archive needs a repair: %d steps", plan.repair_steps);
}

static void verify_copy(void)
{
    judge_verify(OF_COPY, copy_archive_in_part());
}

static void damage_and_repair(void)
{
    struct command backup = any_backup(0);
    int64_t newest = newest_point()->id;
    enum damage damage = damage_archive();
    points_accept_damage();
    judge_verify(0, damage);
    if (one_in(3)) {
        begin_run(&backup);
        command_finish(&backup);
        judge_backup(&backup, end_run(false), damage);
    }
    judge_repair();
    if (newest_point() == NULL)
        losses_note_lost_metadata();
    else if (newest_point()->id < newest)
        losses_note_lost_point(newest_point());
    back_up();
    verify();
}

/* Only the records then tell which topic the files belong to. */
static void lose_topic_ids(void)
{
    lose_metadata();
    points_accept_damage();
    judge_repair();
    losses_note_lost_metadata();
    for (int left = any(4); left > 0; left--)
        cluster_change();
    run_for(PAUSE_MS);
    if (one_in(4))
        kill_backup();
    back_up();
    verify();
}

static void lose_file_under_follower(void)
{
    struct command follower = {BACKUP, .flags = FOLLOW};
    struct command before = {.verb = STATUS}, without = before, after = before;
    char path[PATH_BYTES];
    cluster_end_transactions();
    begin_run(&follower);
    run_for(PAUSE_MS);
    command_run(&before);
    bool is_away = !life.plan->has_bucket && !life.plan->is_large && move_segment_away(path);
    run_for(UNPROVEN_MS);
    command_run(&without);
    bool is_back = is_away && one_in(2);
    if (is_back) {
        move_segment_back(path);
        run_for(UNPROVEN_MS);
        if (command_run(&after) != DONE && before.status == DONE)
            require_success(&after);
    }
    command_kill(&follower);
    end_run(false);
    if (!is_back && without.status == DONE)
        require_restorable(without.point, &without);
    if (is_away && !is_back)
        move_segment_back(path);
    back_up();
}

/* The pass that is under way may have gone by the file, but the next one must find it missing. */
static void lose_file_for_days(void)
{
    enum { FILES_PER_RUN = 100000 };
    struct command status = {.verb = STATUS};
    char path[PATH_BYTES];
    if (!back_up_with(0) || !move_segment_away(path))
        return;
    int64_t lost_ms = life.now_ms;
    for (int runs = 0; status.checked_ms <= lost_ms && status.status == DONE; runs++) {
        if (runs > 2 * (status.files / FILES_PER_RUN + 2))
            violated("the files are not checked in turn: %d runs", runs);
        run_for(TOMBSTONES_KEPT_MS * 3 / 4);
        losses_begin_run();
        end_run(command_run(&(struct command){.verb = BACKUP}) == DONE);
        command_run(&status);
    }
    if (status.status == DONE)
        require_restorable(status.point, &status);
    move_segment_back(path);
    back_up();
}

/* ---- Targets that are not empty ---- */

static void produce_for_a_while(void)
{
    run_for(PAUSE_MS);
    cluster_produce_everywhere();
    cluster_change();
    run_for(PAUSE_MS);
}

static void interrupt_standby(void)
{
    produce_for_a_while();
    if (!back_up_with(0) || !life.plan->has_standby)
        return;
    standby_interrupt();
    produce_for_a_while();
    back_up();
}

/* The manual's recipe.  Each day brings a new full copy, and the standby may miss a backup. */
static void feed_standby(void)
{
    for (int left = 3; life.plan->has_standby && left > 0; left--) {
        cluster_produce_everywhere();
        run_for(KEEP_MS + HOUR_MS);
        cluster_change_routinely();
        run_for(PAUSE_MS);
        if (back_up_with(KEEP | FULL_EVERY) && !one_in(5))
            (one_in(4) ? standby_interrupt : standby_update)();
    }
}

static void prepare_topics(void)
{
    produce_for_a_while();
    if (back_up_with(0))
        judge_prepared_topics();
}

/* ---- Few rights, and other obstacles ---- */

/* Nothing shows a hidden topic that was never saved.  Without its settings, a topic's gaps count as losses. */
static enum obstacle obstruct(void)
{
    enum obstacle obstacle = any(OBSTACLES);
    int topic = any(TOPICS);
    if ((obstacle == NO_DESCRIBE && *newest_point()->logs[topic][0].topic_id == '\0') ||
        (obstacle == NO_DESCRIBE_CONFIGS && cluster_has_gaps(topic)))
        obstacle = NO_READ;
    cluster_obstruct(obstacle, topic);
    return obstacle;
}

/* No alarm outlasts its cause. */
static void back_up_unobstructed(void)
{
    life.unwritable = NULL;
    cluster_remove_obstacle();
    run_for(PAUSE_MS);
    back_up();
    verify();
}

static void back_up_despite_obstacle(void)
{
    for (int left = 1 + any(2); left > 0; left--) {
        struct command backup = any_backup(0);
        (one_in(3) ? cluster_change_topics : cluster_change)();
        run_for(PAUSE_MS);
        begin_run(&backup);
        command_finish(&backup);
        end_run(false);
        if (backup.status == DONE)
            judge_backup(&backup, POSSIBLE, NO_DAMAGE);
        else
            judge_status();
        judge_some_point();
    }
    if (one_in(2))
        cluster_change_topics();
    back_up_unobstructed();
}

static void back_up_obstructed(void)
{
    obstruct();
    back_up_despite_obstacle();
}

/* The gaps count as lost until the topic is saved anew. */
static void back_up_gaps_without_settings(void)
{
    for (int left = 1 + KEYS; left > 0; left--)
        cluster_produce_everywhere();
    cluster_compact();
    cluster_obstruct(NO_DESCRIBE_CONFIGS, COMPACTED_TOPIC);
    losses_note_unexplained_gaps(COMPACTED_TOPIC);
    for (int left = 2 + any(2); left > 0; left--) {
        struct command backup = any_backup(0);
        run_for(PAUSE_MS);
        begin_run(&backup);
        command_finish(&backup);
        end_run(false);
        judge_status();
        cluster_remove_obstacle();
    }
    run_for(2 * KEEP_MS);
    back_up_with(FULL_EVERY);
    judge_some_point();
    verify();
}

/* Returns since when a good point must have all records. */
static int64_t produce_beside(enum obstacle obstacle)
{
    cluster_end_transactions();
    run_for(PAUSE_MS);
    bool has_produced = cluster_produce_everywhere();
    int64_t produced_ms = life.now_ms;
    run_for(UNPROVEN_MS);
    while (obstacle == NO_COORDINATOR && life.now_ms - produced_ms < FAILING_MS) {
        cluster_produce_everywhere();
        run_for(UNPROVEN_MS);
    }
    points_watch();
    if (has_produced && obstacle != NO_COORDINATOR && count_topics() > 1 &&
        newest_point()->time_ms < produced_ms)
        violated("an obstacle holds up the other topics: point %lld",
                 (long long)newest_point()->id);
    return produced_ms;
}

static void stop_unobstructed_follower(struct command *follower)
{
    struct command status = {.verb = STATUS};
    if (one_in(2))
        cluster_change_topics();
    cluster_remove_obstacle();
    run_for(2 * (int64_t)UNPROVEN_MS);
    command_run(&status);
    stop_follower(follower);
    if (follower->status == DONE)
        require_success(&status);
}

/* However soon after the obstacle has come. */
static void stop_obstructed_follower(void)
{
    struct command follower = any_backup(FOLLOW);
    cluster_end_transactions();
    begin_run(&follower);
    change_for_a_while();
    cluster_end_transactions();
    if (obstruct() != NO_COORDINATOR)
        cluster_produce_everywhere();
    int64_t produced_ms = life.now_ms;
    run_for(PAUSE_MS / 2 + any(PAUSE_MS));
    command_stop(&follower);
    end_run(false);
    follower.point = newest_point()->id;
    judge_recency(&follower, produced_ms);
    back_up_unobstructed();
}

static void follow_obstructed(void)
{
    struct command follower = any_backup(FOLLOW), status = {.verb = STATUS};
    bool is_first = one_in(2);
    enum obstacle obstacle = is_first ? obstruct() : OBSTACLES;
    begin_run(&follower);
    change_for_a_while();
    int64_t produced_ms = produce_beside(is_first ? obstacle : obstruct());
    if (one_in(2)) {
        stop_unobstructed_follower(&follower);
        return;
    }
    command_run(&status);
    command_kill(&follower);
    end_run(false);
    judge_recency(&status, produced_ms);
    judge_some_point();
    back_up_unobstructed();
}

/* Returns whether krc is to go on with the rest.  A full disk ends a run, as does any fault with a store. */
static bool deny_writes(void)
{
    static const char *const places[] = {"/a-0", ARCHIVE "/a-", ARCHIVE "/b-0", "/commits/"};
    life.unwritable = places[any(COUNT(places))];
    life.write_error = one_in(4) ? ENOSPC : EACCES;
    trace("  %s is unwritable", life.unwritable);
    return life.write_error != ENOSPC && !life.plan->begins_as_replay;
}

static void back_up_into_unwritable_archive(void)
{
    deny_writes();
    back_up_despite_obstacle();
}

static void follow_into_unwritable_archive(void)
{
    struct command follower = any_backup(FOLLOW), status = {.verb = STATUS};
    begin_run(&follower);
    change_for_a_while();
    cluster_end_transactions();
    run_for(PAUSE_MS);
    bool tries_again = deny_writes();
    bool has_produced = cluster_produce_everywhere();
    int64_t produced_ms = life.now_ms;
    run_for(2 * (int64_t)UNPROVEN_MS);
    points_watch();
    bool is_ok = command_run(&status) == DONE;
    if ((is_ok || tries_again) && has_produced && newest_point()->time_ms < produced_ms)
        violated("an unwritable topic holds up the points: status %d", status.status);
    if (tries_again && one_in(2)) {
        life.unwritable = NULL;
        stop_unobstructed_follower(&follower);
        return;
    }
    command_stop(&follower);
    end_run(false);
    follower.point = newest_point()->id;
    judge_recency(&follower, produced_ms);
    judge_some_point();
    back_up_unobstructed();
}

/* ---- Disasters ---- */

/* Applications create a topic again, while cron and perhaps a follower go on.  Returns its time. */
static int64_t strike(void (*disaster)(void))
{
    struct command follower = any_backup(FOLLOW), cron = any_backup(0);
    bool has_follower = one_in(2);
    follower.flags &= ~(unsigned)KEEP;
    cron.flags &= ~(unsigned)KEEP;
    losses_begin_run();
    if (has_follower) {
        command_start(&follower);
        change_for_a_while();
    }
    int64_t struck_ms = life.now_ms;
    disaster();
    run_for(any(PAUSE_MS));
    cluster_change_topics();
    run_for(PAUSE_MS);
    command_run(&cron);
    if (has_follower)
        command_stop(&follower);
    end_run(false);
    run_for(PAUSE_MS);
    return struck_ms;
}

static void restore_cluster(const struct point *point)
{
    struct command restore = {RESTORE, .point = point->id};
    command_run(&restore);
    require_success(&restore);
    cluster_adopt_restored();
    for (int left = any(4); left > 0; left--)
        cluster_change();
    run_for(PAUSE_MS);
}

static void replace_cluster(void)
{
    int64_t struck_ms = strike(cluster_replace);
    if (newest_point()->time_ms > struck_ms)
        violated("a backup adopts another cluster: point %lld", (long long)newest_point()->id);
    cluster_wipe();
    restore_cluster(newest_good_point());
    if (one_in(4))
        kill_backup_with(MOVED_CLUSTER);
    back_up_with(MOVED_CLUSTER);
    life.outcome->tallies[MOVES]++;
    verify();
}

static void wipe_cluster(void)
{
    const struct point *good = newest_good_point();
    struct command restore = {.verb = RESTORE};
    int64_t struck_ms = strike(cluster_wipe);
    bool is_recent = !one_in(4);
    run_for(is_recent ? 0 : HOUR_MS * 24 * 7);
    if (drill(&restore) == DONE && count_records(&restored) == 0 &&
        had_records(good->time_ms - PAUSE_MS, struck_ms - 1))
        violated("an empty restore succeeds: point %lld", (long long)newest_point()->id);
    if (newest_point()->time_ms > struck_ms && restore.warns_of_gone_topics != is_recent)
        violated("a restore does not warn of gone topics for just a week: %s",
                 is_recent ? "not at once" : "for longer");
    cluster_wipe();
    restore_cluster(good);
    back_up();
}

/* Nothing shows the loss of records that were never read, as those behind an open transaction. */
static void return_to_snapshot(void)
{
    struct command follower = any_backup(FOLLOW);
    bool has_follower = one_in(2);
    back_up();
    if (has_follower) {
        begin_run(&follower);
        change_for_a_while();
        cluster_end_transactions();
    }
    run_for(PAUSE_MS);
    cluster_roll_back();
    run_for(PAUSE_MS);
    if (has_follower)
        stop_follower(&follower);
    else if (one_in(3))
        kill_backup();
    back_up();
    judge_some_point();
    verify();
}

/* The same command must then finish the restore, or say that it cannot. */
static void back_up_during_restore(void)
{
    struct command first = {.verb = RESTORE}, again = first;
    back_up();
    const struct point *point = newest_good_point();
    int64_t saved_ms = life.now_ms;
    if (point != newest_point())
        return;
    run_for(PAUSE_MS);
    cluster_wipe();
    command_start(&first);
    command_run_in_part(&first);
    command_kill(&first);
    cluster_adopt_restored();
    losses_begin_run();
    end_run(command_run(&(struct command){.verb = BACKUP}) == DONE);
    run_for(PAUSE_MS);
    if (command_run(&again) == DONE) {
        read_brokers(&restored);
        if (had_records(saved_ms, saved_ms) &&
            compare_with_past(&restored, (struct period){saved_ms, .to_ms = saved_ms}) != NULL)
            violated("an interrupted restore succeeds in part: point %lld", (long long)point->id);
    }
    restore_cluster(point);
}

/* ---- A life ---- */

static void begin_as_replay(void)
{
    struct command replay = {.verb = REPLAY};
    begin_run(&replay);
    command_finish(&replay);
    end_run(true);
    require_success(&replay);
}

static const struct choice *any_step(bool is_first)
{
    enum { NEED_NO_POINT = 6 };
    static const struct choice replay = CHOICE(begin_as_replay, 1);
    static const struct choice steps[] = {
        CHOICE(back_up, 30),
        CHOICE(change_during_backup, 30),
        CHOICE(kill_backup, 14),
        CHOICE(overlap_backups, 12),
        CHOICE(follow, 10),
        CHOICE(kill_follower, 8),
        CHOICE(follow_until_points_are_thinned, 1),
        CHOICE(back_up_beside_others, 10),
        CHOICE(judge_some_point, 8),
        CHOICE(prune, 12),
        CHOICE(verify, 8),
        CHOICE(verify_copy, 10),
        CHOICE(damage_and_repair, 18),
        CHOICE(lose_topic_ids, 4),
        CHOICE(back_up_gaps_without_settings, 2),
        CHOICE(lose_file_under_follower, 2),
        CHOICE(lose_file_for_days, 3),
        CHOICE(interrupt_standby, 12),
        CHOICE(feed_standby, 14),
        CHOICE(prepare_topics, 8),
        CHOICE(back_up_obstructed, 8),
        CHOICE(follow_obstructed, 3),
        CHOICE(stop_obstructed_follower, 3),
        CHOICE(back_up_into_unwritable_archive, 4),
        CHOICE(follow_into_unwritable_archive, 2),
        CHOICE(replace_cluster, 6),
        CHOICE(return_to_snapshot, 4),
        CHOICE(wipe_cluster, 4),
        CHOICE(back_up_during_restore, 4),
    };
    if (is_first && life.plan->begins_as_replay)
        return &replay;
    return any_of(steps, newest_good_point() != NULL ? COUNT(steps) : NEED_NO_POINT);
}

/* Readers stop at an open transaction.  The first backup may have a loss to report. */
static void end_life(void)
{
    run_for(PAUSE_MS);
    cluster_end_transactions();
    run_for(PAUSE_MS);
    trace("end_life");
    if (back_up_with(0) || back_up_with(FULL_EVERY))
        judge_readers();
}

void live(void)
{
    const struct plan *plan = life.plan;
    int steps = 0;
    life.now_ms = BIRTH_MS;
    bucket_open();
    cluster_open();
    for (const struct action *a = plan->actions; a < plan->actions + plan->count; a++) {
        life.random = a->seed;
        run_for(one_in(50) ? TOMBSTONES_KEPT_MS : PAUSE_MS + any(2 * HOUR_MS));
        if (a->is_step) {
            const struct choice *step = any_step(steps++ == 0);
            trace("%s", step->name);
            step->run();
        } else {
            cluster_change();
        }
    }
    end_life();
}
