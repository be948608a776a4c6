#include "tests/lives/losses.h"

#include "base/bytes.h"
#include "tests/lives/cluster.h"

/* How far the archive has a log. */
static struct progress {
    bool may_be_begun, is_begun;
    int least, most;
    int goal;            /* of the present run; -1: the log is younger */
    int compacted_until; /* the offset after its last gap */
    bool has_certain_loss;
} logs[TOPICS][PARTITIONS];

static int incidents[TOPICS], repairs;
static bool is_running, may_lack_tombstones;
static bool may_have_lost, may_have_lost_in_run;
static int64_t begun_ms, saved_ms = BIRTH_MS; /* of the present run, and the last complete one */

static void note_possible_loss(void)
{
    may_have_lost = true;
    may_have_lost_in_run |= is_running;
}

void losses_note_change(void)
{
    for (int topic = 0; is_running && topic < TOPICS; topic++)
        for (int i = 0; i < model.topics[topic].partitions; i++) {
            logs[topic][i].may_be_begun = true;
            logs[topic][i].most = (int)krc_greatest(logs[topic][i].most, stable_offset(topic, i));
        }
}

void losses_note_expiry(int topic, int partition, int start)
{
    struct progress *p = &logs[topic][partition];
    if (p->may_be_begun && start > p->least) {
        note_possible_loss();
        incidents[topic]++;
    }
    p->has_certain_loss |= p->is_begun && start > p->most;
}

void losses_note_compaction(int topic, int partition, int offset)
{
    struct progress *p = &logs[topic][partition];
    p->compacted_until = (int)krc_greatest(p->compacted_until, offset + 1);
}

void losses_note_truncation(int topic, int partition, int end)
{
    struct progress *p = &logs[topic][partition];
    incidents[topic]++;
    if (is_running || end < p->most)
        note_possible_loss();
    p->least = (int)krc_least(p->least, end);
    p->goal = (int)krc_least(p->goal, end);
}

/* krc cannot know what a gap was, so any may have been a tombstone if the backup is late. */
static void note_gaps_of_run(const struct progress *p)
{
    may_lack_tombstones |=
        is_running && life.now_ms - saved_ms >= TOMBSTONES_KEPT_MS && p->compacted_until > p->least;
}

void losses_note_deletion(int topic)
{
    incidents[topic]++;
    if (is_running)
        note_possible_loss();
    for (int i = 0; i < PARTITIONS; i++) {
        note_gaps_of_run(&logs[topic][i]);
        logs[topic][i] = (struct progress){.goal = -1};
    }
}

int losses_saved_until(int topic, int partition)
{
    return logs[topic][partition].least;
}

void losses_begin_run(void)
{
    is_running = true;
    begun_ms = life.now_ms;
    may_have_lost_in_run = false;
    for (int topic = 0; topic < TOPICS; topic++)
        for (int i = 0; i < PARTITIONS; i++)
            logs[topic][i].goal = i < model.topics[topic].partitions ? stable_offset(topic, i) : -1;
    losses_note_change();
}

enum likelihood losses_end_run(bool is_complete)
{
    enum likelihood loss = may_have_lost ? POSSIBLE : IMPOSSIBLE;
    for (int i = 0; i < TOPICS * PARTITIONS; i++) {
        struct progress *p = &logs[i / PARTITIONS][i % PARTITIONS];
        note_gaps_of_run(p);
        loss = p->has_certain_loss && is_complete ? CERTAIN : loss;
        p->has_certain_loss = false;
        if (is_complete && p->goal >= 0) {
            p->is_begun = true;
            p->least = p->goal;
        }
    }
    if (is_complete) {
        may_have_lost = may_have_lost_in_run;
        saved_ms = begun_ms;
    }
    is_running = false;
    return loss == IMPOSSIBLE && may_lack_tombstones ? POSSIBLE : loss;
}

bool losses_may_include_tombstones(void)
{
    return may_lack_tombstones;
}

int losses_count_incidents(int topic)
{
    return incidents[topic] + repairs;
}

void losses_note_unexplained_gaps(int topic)
{
    incidents[topic]++;
}

/* Only the lost point had the proof that the gaps since the one before were seen in time. */
void losses_note_lost_point(const struct point *before)
{
    saved_ms = krc_least(saved_ms, before->time_ms);
    for (int topic = 0; topic < TOPICS; topic++)
        for (int i = 0; i < PARTITIONS; i++)
            logs[topic][i].least =
                (int)krc_least(logs[topic][i].least, before->logs[topic][i].archived_until);
}

/* A log without a file has left no trace, so it may count as new.  Only points say whether gaps were seen
 * in time. */
void losses_note_lost_metadata(void)
{
    for (int topic = 0; topic < TOPICS; topic++)
        for (int i = 0; i < PARTITIONS; i++) {
            const struct log *log = &model.topics[topic].logs[i];
            bool has_file = false;
            for (const struct entry *e = log->entries; e < log->entries + log->count; e++)
                has_file |= e->fate == COMMITTED && e->offset >= log->start &&
                            e->offset < logs[topic][i].least;
            logs[topic][i].is_begun &= has_file;
            may_lack_tombstones |= topic == COMPACTED_TOPIC;
        }
    losses_note_lost_point(&(struct point){.time_ms = BIRTH_MS});
}

/* It may have taken any log back, or read it further. */
void losses_note_repair(void)
{
    repairs++;
    may_lack_tombstones = false;
    note_possible_loss();
    for (int i = 0; i < TOPICS * PARTITIONS; i++)
        logs[i / PARTITIONS][i % PARTITIONS].has_certain_loss = false;
}
