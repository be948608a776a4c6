/*
 * Makes a plan from a seed, and runs it.
 */
#include "kafka/cluster/cluster.h"
#include "tests/simulation/simulation.h"

enum { START_MS = 1000, CATCH_UP_MS = 120000 };

static void jump_clock(void)
{
    int ms = any(2 * 86400000) - 86400000;
    trace("the clock jumps by %d ms", ms);
    run.utc_offset_ms += ms;
}

enum needs {
    ALWAYS = 1,
    ALONE = 2,
    GROUP = 4,
    COMPACTED = 8,
    TOPIC_IDS = 16, /* nothing else shows that a topic was recreated */
    DIVERGES = 32,
    ONE_LOG = 64, /* the offset of a seek has no leader epoch, so it hides a divergence */
    GROWS = 128,
    POLLS = 256,
    COMMITS = 512,
    READS = 1024,
    RESTORES = 2048,
    BUCKET = 4096,
    FORGETS = 8192, /* a second reading may find other records */
    DAMAGES = 16384,
    LOSES_SEGMENTS = 32768
};

/* clang-format off */
static const struct {
    void (*act)(void);
    int weight;
    unsigned needs;
} kinds[] = {
    {produce,           20, READS | ALWAYS},
    {transact,          40, READS},
    {delete_records,     3, FORGETS},
    {lose_segment,      20, LOSES_SEGMENTS | FORGETS | ALWAYS},
    {compact,            3, COMPACTED | FORGETS},
    {recreate_topic,     1, ALONE | TOPIC_IDS | FORGETS},
    {add_partition,      2, GROWS | ALWAYS},
    {move_leader,        4, READS},
    {replace_leader,     6, COMPACTED | FORGETS | ALWAYS},
    {fall_behind,        6, DIVERGES | ALWAYS},
    {elect_uncleanly,    5, DIVERGES | FORGETS},
    {prefer_follower,    2, READS},
    {damage_txn_index,   1, FORGETS},
    {note_ends_early,    4, READS},
    {slow_down_remote_storage, 1, TOPIC_IDS},
    {throttle,           1, 0},
    {freeze_metadata,    2, 0},
    {return_errors,      4, 0},
    {stop_broker,        1, 0},
    {cut_connection,     2, 0},
    {spoil_request,      6, 0},
    {spoil_commit,       4, COMMITS},
    {deny_commit,        2, COMMITS},
    {move_coordinator,   1, COMMITS},
    {evict_member,       2, GROUP},
    {reassign,           3, GROUP},
    {pause_partition,    3, POLLS},
    {seek_back,          3, POLLS | GROUP | ONE_LOG},
    {kill_process,       2, 0},
    {cut_power,          2, 0},
    {suspend_process,    2, 0},
    {interrupt_process,  2, 0},
    {spoil_bucket,       6, BUCKET | ALWAYS},
    {damage_upload,      6, DAMAGES | ALWAYS},
    {ship_files,         3, BUCKET},
    {fail_disk,          1, 0},
    {jump_clock,         1, 0},
    {grow_backup,        3, RESTORES | ALWAYS},
    {move_target_leader, 4, RESTORES},
    {fail_produce,       4, RESTORES},
    {expire_producers,   2, RESTORES},
    {time_out_transaction, 1, RESTORES},
    {write_as_stranger,  1, RESTORES},
};
/* clang-format on */

static unsigned what_it_has(const struct plan *plan)
{
    bool polls = plan->reader == CONSUMER || plan->reader == JOINED_CONSUMER;
    if (plan->reader == RESTORE)
        return ALWAYS | RESTORES | COMMITS;
    return ALWAYS | READS | (is_joined(plan) ? GROUP : ALONE) |
           (plan->is_compacted ? COMPACTED : 0) | (plan->has_old_brokers ? 0 : TOPIC_IDS) |
           (plan->diverges ? DIVERGES : ONE_LOG) | (plan->grows ? GROWS : 0) | (polls ? POLLS : 0) |
           (plan->commits ? COMMITS : 0) | (plan->has_bucket ? BUCKET : 0) |
           (plan->damages_uploads ? DAMAGES : FORGETS) |
           (plan->loses_segments ? LOSES_SEGMENTS : 0);
}

/* Each plan lacks half of the kinds: with all at once, some faults would hide the others. */
static int choose_weights(const struct plan *plan, int weights[COUNT(kinds)], uint64_t *random)
{
    unsigned has = what_it_has(plan);
    int sum = 0;
    for (int i = 0; i < COUNT(kinds); i++) {
        bool is_used = (kinds[i].needs & ~has) == 0 && (kinds[i].needs & ALWAYS || draw(random, 2));
        sum += weights[i] = is_used ? kinds[i].weight * (1 + draw(random, 3)) : 0;
    }
    return sum;
}

static void choose_actions(struct plan *plan, uint64_t *random)
{
    int weights[COUNT(kinds)], sum = choose_weights(plan, weights, random);
    int pace_ms = 1 << draw(random, 5);
    int64_t at_ms = START_MS;
    plan->count = 1 + draw(random, ACTIONS);
    for (int i = 0; i < plan->count; i++) {
        int kind = 0;
        for (int left = draw(random, sum); left >= weights[kind]; kind++)
            left -= weights[kind];
        at_ms += draw(random, pace_ms << draw(random, 9));
        plan->actions[i] = (struct action){at_ms, kind, (uint64_t)draw(random, INT32_MAX)};
    }
}

static void plan_restore(struct plan *plan, uint64_t seed)
{
    *plan = (struct plan){.seed = seed, .reader = RESTORE, .is_classic = true};
    plan->processes = 1 + (draw(&seed, 4) == 0);
    plan->partitions = 1 + draw(&seed, PARTITIONS);
    plan->has_old_brokers = draw(&seed, 4) == 0;
    choose_actions(plan, &seed);
}

static void plan_readers(struct plan *plan, uint64_t seed)
{
    *plan = (struct plan){.seed = seed, .reader = (enum reader)(seed % READERS)};
    plan->has_bucket = (plan->reader == REPLAY || plan->reader == JOINED_REPLAY) && seed % 3 == 0;
    plan->damages_uploads = plan->has_bucket && seed % 9 == 0;
    plan->drops_uploads = plan->has_bucket && seed % 27 == 0;
    plan->processes = is_joined(plan) ? 1 + draw(&seed, PROCESSES) : 1;
    plan->partitions = 1 + draw(&seed, PARTITIONS);
    plan->is_compacted = draw(&seed, 3) == 0;
    plan->has_old_brokers = draw(&seed, 4) == 0;
    plan->is_classic = plan->has_old_brokers || draw(&seed, 3) == 0;
    plan->uses_read = (plan->reader == CONSUMER || plan->reader == JOINED_CONSUMER) &&
                      draw(&(uint64_t){plan->seed}, 3) == 0;
    plan->has_workers = plan->reader == JOINED_CONSUMER && !plan->uses_read && plan->seed % 3 > 0;
    plan->follows = draw(&seed, 5) > 0;
    plan->is_static = draw(&seed, 4) == 0;
    plan->commits = is_joined(plan) || draw(&seed, 4) == 0;
    plan->resets_to_start = draw(&seed, 4) == 0;
    plan->grows = draw(&seed, 4) == 0 && (plan->follows || plan->reader != REPLAY);
    /* replays in a group can begin a new history only in a bucket */
    plan->diverges = !is_joined(plan) ||
                     ((plan->reader == JOINED_CONSUMER || plan->has_bucket) && draw(&seed, 2));
    /* a longer one than max.poll.interval.ms lets a static member miss a rebalance */
    plan->session_ms = plan->is_static && draw(&seed, 2) ? 20000 : 6000;
    plan->is_redpanda = plan->has_old_brokers && !plan->is_compacted && draw(&seed, 2);
    plan->diverges = plan->diverges && !plan->is_redpanda; /* Raft has no unclean elections */
    plan->hides_policy = draw(&seed, 3) == 0;
    plan->has_small_buffers = plan->partitions > 1 && plan->seed % 7 < 2;
    plan->states_gaps = plan->hides_policy && plan->is_compacted && draw(&seed, 3) == 0;
    plan->loses_segments =
        !plan->is_compacted && !plan->is_redpanda && plan->seed % 7 < (plan->hides_policy ? 4 : 1);
    plan->diverges = plan->diverges && !plan->loses_segments; /* the judge needs a single log */
    plan->has_keys = plan->is_compacted || (plan->loses_segments && plan->seed % 11 < 6);
    plan->has_jobs = plan->reader == CONSUMER && !plan->commits && !plan->grows;
    plan->is_nightly = plan->seed % 3 > 0;
    plan->processes += plan->has_jobs;
    choose_actions(plan, &seed);
}

void plan_make(struct plan *plan, uint64_t seed)
{
    (seed % 5 == 0 ? plan_restore : plan_readers)(plan, seed);
}

/* ---- Running ---- */

static void pass_time(int64_t until_ms)
{
    for (bool logs_changed = true; run.now_ms < until_ms; logs_changed = false) {
        brokers_tick();
        int64_t next_ms = network_tick(logs_changed);
        next_ms = krc_sooner(krc_sooner(next_ms, processes_tick()), until_ms);
        if (run.now_ms < next_ms)
            run.outcome->ms = run.now_ms = next_ms;
    }
}

static void crash(bool loses_power)
{
    network_crash();
    disk_crash(loses_power);
}

static void heal(void)
{
    trace("no more faults");
    logs_end_transactions();
    brokers_heal();
    network_heal();
    disk_heal();
    bucket_heal();
    processes_heal();
}

/* The readers have to catch up by themselves: a restart would hide one that is stuck. */
static void await_verdict(void)
{
    const char *complaint = NULL;
    int64_t limit_ms = CATCH_UP_MS + (run.plan->hides_policy ? KRC_REFUSAL_KEPT_MS : 0);
    pass_time(run.calm_ms);
    for (int64_t wait_ms = 4000; wait_ms <= limit_ms; wait_ms *= 2) {
        pass_time(run.now_ms + wait_ms);
        if ((complaint = run.plan->reader == RESTORE ? restore_judge() : judge()) == NULL)
            return;
    }
    violated("%s", complaint);
}

void plan_run(void)
{
    run.now_ms = START_MS;
    run.utc_offset_ms = INT64_C(1700000000000);
    run.random = ~run.plan->seed;
    run.calm_ms = run.plan->count > 0 ? run.plan->actions[run.plan->count - 1].at_ms : 0;
    if (run.plan->has_bucket)
        bucket_open();
    brokers_open();
    logs_open();
    if (run.plan->reader == RESTORE)
        restore_open();
    processes_open(run.plan->reader == RESTORE ? restore_main : reader_main, crash);
    for (const struct action *a = run.plan->actions; a < run.plan->actions + run.plan->count; a++) {
        pass_time(a->at_ms);
        run.random = a->seed; /* so it does the same if others are removed */
        kinds[a->kind].act();
    }
    heal();
    await_verdict();
}
