/*
 * Restores into clusters that outlast one run, and judges the results.  Restores write no markers
 * here, so a record's offset in a target is its index in the target's log.
 */
#include "tests/lives/targets.h"

#include <stdio.h>

#include "tests/lives/cluster.h"
#include "tests/lives/rules.h"
#include "tests/support/broker_produce.h"

/* ---- What Kafka does to a target ---- */

static void compact_target(struct world_partition *p, struct log *log)
{
    p->log.len = 0;
    for (int i = 0; i < log->count; i++) {
        const struct record *r = &records[log->entries[i].record];
        char key[16], value[16];
        snprintf(key, sizeof key, "k%d", r->key);
        snprintf(value, sizeof value, "v%d", log->entries[i].record);
        struct build_record one = {.key = build_text(key)};
        if (!r->is_tombstone)
            one.value = build_text(value);
        if (is_superseded(log, &log->entries[i]))
            log->entries[i].fate = COMPACTED;
        else
            build_batch(&p->log, &(struct build_batch){i, .base_timestamp = r->timestamp_ms,
                                                       .max_timestamp = r->timestamp_ms,
                                                       .records = &one, .count = 1});
    }
}

/* Compaction and retention work as far as the topics' settings allow.  The last record stays. */
static void clean_target(struct state *written)
{
    read_brokers_again(written);
    for (struct world_topic *topic = world.topics; topic < world.topics + world.topic_count;
         topic++) {
        struct topic *t = &written->topics[*topic->name - 'a'];
        for (int i = 0; i < t->partitions; i++) {
            struct log *log = &t->logs[i];
            if (log->count == 0 || one_in(2))
                continue;
            if (t->is_compacted && world_get(topic, "min.compaction.lag.ms") == NULL)
                compact_target(&topic->partitions[i], log);
            if (t->has_retention)
                log->start = (int)krc_least(count_overdue(log, life.now_ms), log->count - 1);
            world_delete(&topic->partitions[i], log->start);
            trace("  the target cleans %s-%d, which starts at %d", topic->name, i, log->start);
        }
    }
}

static bool has_restore_mark(void)
{
    for (int i = 0; i < world.topic_count; i++)
        if (*world.topics[i].partitions->restore_mark != '\0')
            return true;
    return false;
}

/* Mostly after it has marked its point, because until then it has written no record. */
static void kill_restore(unsigned flags)
{
    enum { WRITING_EFFECTS = 20 };
    struct command restore = {RESTORE, .flags = flags};
    command_start(&restore);
    if (one_in(4)) {
        command_run_in_part(&restore);
    } else {
        while (restore.process.threads > 0 && !has_restore_mark())
            run_until_effect(&restore.process, restore.process.effects + 1);
        run_until_effect(&restore.process, restore.process.effects + 1 + any(WRITING_EFFECTS));
    }
    command_kill(&restore);
}

/* ---- A standby ---- */

static struct {
    struct world brokers;
    struct state written;
    const struct point *point; /* of its last update; NULL: none yet */
    bool had_open_transaction; /* in the compacted topic, at that update or an interrupted one */
    int incidents[TOPICS];     /* until the last update of each topic */
} standby;

static bool has_open_transaction(const struct topic *t)
{
    for (const struct log *log = t->logs; log < t->logs + t->partitions; log++)
        for (const struct entry *e = log->entries; e < log->entries + log->count; e++)
            if (e->fate == OPEN)
                return true;
    return false;
}

static void visit_standby(void)
{
    cluster_visit(&standby.brokers);
    clean_target(&standby.written);
}

/* The cases in which the manual tells the operator to delete a standby's topic, or to change it. */
static bool may_need_operator(int topic)
{
    const struct topic *has = &standby.written.topics[topic];
    if (has->partitions == 0 || standby.point == NULL)
        return false;
    if (model.topics[topic].partitions == 0) /* only an interrupted point still has it */
        return has->is_compacted && standby.had_open_transaction;
    if (losses_count_incidents(topic) > standby.incidents[topic] ||
        has->partitions < model.topics[topic].partitions)
        return true;
    for (int i = 0; i < has->partitions; i++)
        if (standby.point->logs[topic][i].history != newest_point()->logs[topic][i].history)
            return true;
    return has->is_compacted ? standby.had_open_transaction
                             : has->has_retention && !restored.topics[topic].has_retention;
}

/* Returns whether it has deleted any. */
static bool delete_blamed_topics(const struct command *restore)
{
    bool has_deleted = false;
    for (int topic = 0; topic < TOPICS; topic++)
        if (restore->blames[topic] && may_need_operator(topic)) {
            brokers_delete_topic(topic);
            standby.written.topics[topic] = (struct topic){0};
            has_deleted = true;
        }
    return has_deleted;
}

/* A restore rewinds no group, and says so if a topic would lack its results.  Returns whether the
 * cluster's group had gone back anywhere. */
static bool reset_rewound_group(void)
{
    bool has_reset = false;
    for (struct world_topic *t = world.topics; t < world.topics + world.topic_count; t++)
        for (int i = 0, topic = *t->name - 'a'; i < t->count; i++) {
            const struct log *log = &model.topics[topic].logs[i];
            if (log->group_peak > log->group_offset ||
                losses_count_incidents(topic) > standby.incidents[topic]) {
                has_reset |= t->partitions[i].committed > 0;
                t->partitions[i].committed = -1;
            }
        }
    return has_reset;
}

static void require_current_standby(void)
{
    for (int topic = 0; topic < TOPICS; topic++)
        for (int i = 0; i < model.topics[topic].partitions; i++) {
            const struct topic *t = &model.topics[topic];
            const char *wrong = compare_standby(&standby.written.topics[topic].logs[i], &t->logs[i],
                                                t->is_compacted);
            if (wrong == NULL)
                continue;
            trace_state("model", &model);
            trace_state("standby", &standby.written);
            violated("a standby succeeds with %s: %s-%d", wrong, topic_names[topic], i);
        }
}

void standby_update(void)
{
    struct command restore = {RESTORE, .flags = WITH_STORE};
    if (count_records(&restored) == 0) /* a restore may then ask for an earlier point */
        return;
    visit_standby();
    for (int topic = 0; topic < TOPICS; topic++)
        if (model.topics[topic].partitions > 0 && standby.written.topics[topic].partitions == 0 &&
            one_in(3))
            brokers_create_topic(topic, &restored.topics[topic]);
    for (int runs = 0; command_run(&restore) != DONE; runs++) {
        read_brokers_again(&standby.written);
        bool has_acted =
            delete_blamed_topics(&restore) || (restore.blames_group && reset_rewound_group());
        if (runs == TOPICS || !has_acted)
            violated("a false alarm of a standby: status %d: %s", restore.status,
                     restore.complaint);
        restore = (struct command){RESTORE, WITH_STORE, .point = newest_point()->id};
    }
    read_brokers_again(&standby.written);
    require_current_standby();
    cluster_return(&standby.brokers);
    life.outcome->tallies[STANDBY_UPDATES] += standby.point != NULL;
    standby.point = newest_point();
    for (int topic = 0; topic < TOPICS; topic++)
        if (model.topics[topic].partitions > 0)
            standby.incidents[topic] = losses_count_incidents(topic);
    standby.had_open_transaction = has_open_transaction(&model.topics[COMPACTED_TOPIC]);
}

/* A target becomes a standby only by a restore that is completed. */
void standby_interrupt(void)
{
    if (standby.point == NULL) {
        standby_update();
        return;
    }
    visit_standby();
    kill_restore(WITH_STORE);
    cluster_return(&standby.brokers);
    standby.had_open_transaction |= has_open_transaction(&model.topics[COMPACTED_TOPIC]);
}

/* ---- Topics that were created beforehand ---- */

/* If a new topic would not get its retention, the restore must refuse it, and -1 is the cure. */
static void lift_harmful_retention(void)
{
    for (int topic = 0; topic < TOPICS; topic++) {
        struct command restore = {.verb = RESTORE};
        if (!model.topics[topic].has_retention || restored.topics[topic].has_retention)
            continue;
        if (command_run(&restore) != FAILED || !restore.blames[topic])
            violated("a harmful retention is accepted: topic %s", topic_names[topic]);
        world_set(world_find(build_text(topic_names[topic])), "retention.ms", "-1");
    }
}

void judge_prepared_topics(void)
{
    struct command restore = {RESTORE, .flags = one_in(2) ? WITH_STORE : 0};
    struct state written = {0};
    if (count_records(&restored) == 0)
        return;
    cluster_visit(NULL);
    for (int topic = 0; topic < TOPICS; topic++)
        if (model.topics[topic].partitions > 0)
            brokers_create_topic(topic, &model.topics[topic]);
    lift_harmful_retention();
    kill_restore(restore.flags);
    clean_target(&written);
    command_run(&restore);
    require_success(&restore);
    read_brokers_again(&written);
    cluster_return(NULL);
    for (int topic = 0; topic < TOPICS; topic++)
        for (int i = 0; i < PARTITIONS; i++) {
            const struct log *got = &written.topics[topic].logs[i],
                             *right = &restored.topics[topic].logs[i];
            if (!have_same_records(got, right) || got->group_offset != right->group_offset)
                violated("a prepared topic differs from a new one: %s-%d", topic_names[topic], i);
        }
}

/* ---- Readers ---- */

/* Judges the partitions for which `histories` names the history of this reading. */
static void judge_reading(const struct command *read, int histories[TOPICS][PARTITIONS])
{
    struct command compare = {COMPARE, .history = read->history};
    command_run(&compare);
    for (int topic = 0; topic < TOPICS; topic++)
        for (int i = 0; i < restored.topics[topic].partitions; i++) {
            if (histories[topic][i] != read->history)
                continue;
            if (!have_same_records(&read->read->topics[topic].logs[i],
                                   &restored.topics[topic].logs[i])) {
                read->read->topics[topic].partitions = PARTITIONS;
                trace_state("read", read->read);
                trace_state("restored", &restored);
                violated("a reader disagrees with the restore: %s-%d", topic_names[topic], i);
            }
            if (!compare.is_equal[topic][i])
                violated("a comparison disagrees with the restore: %s-%d", topic_names[topic], i);
            histories[topic][i] = -1;
            life.outcome->tallies[COMPARISONS]++;
        }
}

/* A reader that takes an earlier history must have a reason, and name the current one. */
void judge_readers(void)
{
    struct state got = {0};
    struct command restore = {RESTORE, ALL_RECORDS, .point = newest_point()->id},
                   first = {READ, .read = &got};
    cluster_visit(NULL);
    command_run(&restore);
    require_success(&restore);
    read_brokers(&restored);
    command_run(&first);
    judge_reading(&first, first.later_history);
    for (int topic = 0; topic < TOPICS; topic++)
        for (int i = 0; i < restored.topics[topic].partitions; i++) {
            struct command again = {READ, .read = &got, .history = first.later_history[topic][i]};
            if (again.history <= 0)
                continue;
            if (losses_count_incidents(topic) == 0)
                violated("a reader takes an outdated copy: %s-%d", topic_names[topic], i);
            got = (struct state){0};
            command_run(&again);
            judge_reading(&again, first.later_history);
        }
    cluster_return(NULL);
}
