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
            if (t->is_compacted && !t->has_compaction_lag)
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
    enum { WRITING_EFFECTS = 40 };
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
    bool has_begun;
    const struct point *interrupted; /* the first point since the last update; NULL: none */
    struct followed_topic {
        const struct point *point; /* of its last update; NULL: none yet */
        int incidents;             /* until that update */
        /* Whether it has had an unlimited retention for good, which no run may shorten. */
        enum likelihood was_unlimited;
        bool has_lost_its_point; /* a prune has removed the point of an interrupted run */
    } topics[TOPICS];
} standby;

static void visit_standby(void)
{
    cluster_visit(&standby.brokers);
    clean_target(&standby.written);
    for (int topic = 0; topic < TOPICS; topic++) {
        struct followed_topic *f = &standby.topics[topic];
        f->has_lost_its_point |= standby.interrupted != NULL && !standby.interrupted->is_present;
        if (standby.written.topics[topic].partitions == 0 && standby.interrupted == NULL)
            *f = (struct followed_topic){.incidents = losses_count_incidents(topic)};
        if (!model.topics[topic].has_retention && f->was_unlimited == IMPOSSIBLE)
            f->was_unlimited = POSSIBLE;
    }
}

/* The causes that the manual names.  An incident is a deletion, a truncation, a loss or a repair. */
static bool has_cause_to_be_stuck(int topic)
{
    const struct topic *has = &standby.written.topics[topic];
    for (int i = 0; has->is_compacted && i < has->partitions; i++)
        if (would_spoil_key(&has->logs[i], &restored.topics[topic].logs[i]))
            return true;
    return standby.topics[topic].has_lost_its_point ||
           losses_count_incidents(topic) > standby.topics[topic].incidents;
}

/* The run may have finished an interrupted point before it has named the topic. */
static void judge_stuck_topic(int topic, const struct topic *before, const char *complaint)
{
    const struct topic *has = &standby.written.topics[topic];
    bool is_same = has->partitions == before->partitions && has->setting == before->setting &&
                   has->has_retention == before->has_retention;
    for (int i = 0; i < has->partitions; i++)
        is_same &= have_same_records(&has->logs[i], &before->logs[i]) &&
                   has->logs[i].group_offset == before->logs[i].group_offset;
    if (!has_cause_to_be_stuck(topic))
        violated("a standby names a topic without cause: %s: %s", topic_names[topic], complaint);
    if (!is_same && standby.interrupted == NULL)
        violated("a standby changes a topic that it has named: %s", topic_names[topic]);
    life.outcome->tallies[STUCK_TOPICS]++;
}

/* In a fresh restore, a young record before the log start may keep retention from the later ones. */
static bool has_followed_retention(int topic)
{
    bool is_due = restored.topics[topic].has_retention;
    for (int i = 0; !life.plan->restores_as_it_was && i < PARTITIONS; i++)
        is_due &= model.topics[topic].logs[i].start == 0;
    enum likelihood was_unlimited = standby.topics[topic].was_unlimited;
    return standby.written.topics[topic].has_retention
               ? model.topics[topic].has_retention && was_unlimited != CERTAIN
               : !is_due || was_unlimited != IMPOSSIBLE;
}

static void judge_followed_topic(int topic)
{
    const struct topic *has = &standby.written.topics[topic], *fresh = &restored.topics[topic];
    const char *wrong = NULL;
    if (has->partitions != fresh->partitions || has->setting != fresh->setting ||
        has->is_compacted != fresh->is_compacted || !has_followed_retention(topic) ||
        has->has_compaction_lag != fresh->has_compaction_lag)
        wrong = "other partitions or settings";
    for (int i = 0; wrong == NULL && i < has->partitions; i++)
        wrong = compare_standby(&has->logs[i], &fresh->logs[i], &model.topics[topic].logs[i],
                                has->is_compacted);
    if (wrong != NULL)
        violated("a standby has %s: topic %s", wrong, topic_names[topic]);
}

static void note_followed_topic(int topic, const struct topic *before)
{
    const struct topic *has = &standby.written.topics[topic];
    struct followed_topic *f = &standby.topics[topic];
    int64_t *tallies = life.outcome->tallies;
    if (f->point != NULL) {
        tallies[FOLLOWED_PARTITIONS] += has->partitions - before->partitions;
        tallies[FOLLOWED_SETTINGS] += has->setting != before->setting;
        for (int i = 0; i < before->partitions; i++) {
            tallies[FOLLOWED_REWINDS] += has->logs[i].group_offset < before->logs[i].group_offset;
            tallies[FOLLOWED_COPIES] +=
                has->is_compacted &&
                f->point->logs[topic][i].history < newest_point()->logs[topic][i].history;
        }
    }
    *f = (struct followed_topic){
        newest_point(), losses_count_incidents(topic),
        .was_unlimited = model.topics[topic].has_retention ? f->was_unlimited : CERTAIN};
}

static bool has_deleted_records(int topic)
{
    const struct topic *has = &standby.written.topics[topic];
    bool has_deleted = false;
    for (int i = 0; i < has->partitions; i++)
        has_deleted |= has->logs[i].start > 0;
    return has_deleted;
}

static void run_standby(struct command *restore)
{
    const struct state before = standby.written;
    bool names_any = false, blames_others = false;
    command_run(restore);
    read_brokers_again(&standby.written);
    trace_state("fresh", &restored);
    trace_state("standby", &standby.written);
    for (int topic = 0; topic < TOPICS; topic++) {
        bool is_named = restore->is_stuck[topic] ||
                        (restore->has_expired_early[topic] && has_deleted_records(topic));
        names_any |= is_named;
        blames_others |= restore->blames[topic] && !is_named;
    }
    if (restore->status != (names_any ? INCOMPLETE : DONE) || blames_others ||
        restore->blames_group)
        violated("a false alarm of a standby: status %d: %s", restore->status, restore->complaint);
    for (int topic = 0; topic < TOPICS; topic++)
        if (restore->is_stuck[topic]) {
            judge_stuck_topic(topic, &before.topics[topic], restore->complaint);
        } else if (model.topics[topic].partitions > 0) {
            judge_followed_topic(topic);
            note_followed_topic(topic, &before.topics[topic]);
        }
    standby.interrupted = NULL;
    life.outcome->tallies[STANDBY_UPDATES]++;
}

/* The message's cure.  A deleted topic has no cause to be named again. */
static void delete_stuck_topics(const struct command *restore)
{
    for (int topic = 0; topic < TOPICS; topic++)
        if (restore->is_stuck[topic]) {
            brokers_delete_topic(topic);
            standby.written.topics[topic] = (struct topic){0};
            standby.topics[topic] =
                (struct followed_topic){.incidents = losses_count_incidents(topic)};
        }
    run_standby(&(struct command){RESTORE, .flags = WITH_STORE | STANDBY});
}

static void create_some_topics(void)
{
    for (int topic = 0; standby.interrupted == NULL && topic < TOPICS; topic++) {
        const struct topic *fresh = &restored.topics[topic];
        if (fresh->partitions == 0 || standby.written.topics[topic].partitions > 0 ||
            fresh->setting > 0 || fresh->has_compaction_lag || !one_in(3))
            continue;
        brokers_create_topic(topic, fresh);
        standby.topics[topic].was_unlimited = fresh->has_retention ? IMPOSSIBLE : POSSIBLE;
    }
}

/* Some standbys were begun without the flag, and some operators take their time. */
void standby_update(void)
{
    struct command restore = {RESTORE, .flags = WITH_STORE};
    if (count_records(&restored) == 0) /* a restore may then ask for an earlier point */
        return;
    restore.flags |= standby.has_begun || !one_in(4) ? STANDBY : 0;
    standby.has_begun = true;
    visit_standby();
    create_some_topics();
    run_standby(&restore);
    if (restore.status != DONE && !one_in(3))
        delete_stuck_topics(&restore);
    cluster_return(&standby.brokers);
}

void standby_interrupt(void)
{
    standby.has_begun = true;
    visit_standby();
    kill_restore(WITH_STORE | STANDBY);
    cluster_return(&standby.brokers);
    if (standby.interrupted == NULL)
        standby.interrupted = newest_point();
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
