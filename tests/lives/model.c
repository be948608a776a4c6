#include "tests/lives/model.h"

#include <stdio.h>

#include "base/strbuf.h"
#include "tests/support/broker_produce.h"

const char *const topic_names[TOPICS] = {"a", "b", "c"};
struct record records[RECORDS_MAX];
struct state model;

static struct past {
    struct past *earlier;
    int64_t from_ms, to_ms;
    struct state state;
} *latest;

void model_remember(void)
{
    struct past *now = malloc(sizeof *now);
    *now = (struct past){latest, life.now_ms, NEVER, model};
    if (latest != NULL)
        latest->to_ms = life.now_ms;
    latest = now;
}

int count_topics(void)
{
    int count = 0;
    for (int i = 0; i < TOPICS; i++)
        count += model.topics[i].partitions > 0;
    return count;
}

int count_records(const struct state *state)
{
    int count = 0;
    for (const struct topic *t = state->topics; t < state->topics + TOPICS; t++)
        for (const struct log *log = t->logs; log < t->logs + t->partitions; log++)
            for (const struct entry *e = log->entries; e < log->entries + log->count; e++)
                count += e->fate == COMMITTED && e->offset >= log->start;
    return count;
}

bool had_records(int64_t from_ms, int64_t to_ms)
{
    for (const struct past *p = latest; p != NULL && p->to_ms >= from_ms; p = p->earlier)
        if (p->from_ms <= to_ms && count_records(&p->state) == 0)
            return false;
    return true;
}

/* ---- Reading the brokers ---- */

/* `text` begins with "KEY=VALUE@TIMESTAMP ". */
static int identify_record(const char *text)
{
    char value[16] = "", right[64];
    int number = (int)(strtoll(strchr(text, '@') + 1, NULL, 10) % RECORDS_MAX);
    if (!records[number].is_tombstone)
        snprintf(value, sizeof value, "v%d", number);
    snprintf(right, sizeof right, "k%d=%s@%lld ", records[number].key, value,
             (long long)records[number].timestamp_ms);
    if (strncmp(text, right, strlen(right)) != 0)
        violated("a restore has changed a record: %.40s, not %s", text, right);
    return number;
}

static void read_log(struct log *log, const struct world_partition *p)
{
    log->group_offset = (int)p->committed;
    for (const char *text = world_committed_text(p, log->count); *text;
         text = strchr(text, ' ') + 1) {
        if (log->count == LOG_RECORDS_MAX)
            violated("a restore has too many records: %d", log->count);
        log->entries[log->count] =
            (struct entry){identify_record(text), log->count, .fate = COMMITTED};
        log->count++;
    }
}

void read_brokers(struct state *restored)
{
    memset(restored, 0, sizeof *restored);
    read_brokers_again(restored);
}

void read_brokers_again(struct state *restored)
{
    for (int i = 0; i < TOPICS; i++) {
        const struct world_topic *from = world_find(build_text(topic_names[i]));
        struct topic *to = &restored->topics[i];
        if (from == NULL)
            continue;
        const char *setting = world_get(from, SETTING), *policy = world_get(from, "cleanup.policy");
        const char *retention = world_get(from, "retention.ms");
        to->setting = setting != NULL ? (int)strtol(setting, NULL, 10) : 0;
        to->is_compacted = policy != NULL && strcmp(policy, "compact") == 0;
        to->has_compaction_lag = world_get(from, "min.compaction.lag.ms") != NULL;
        to->has_retention = retention != NULL && strtoll(retention, NULL, 10) == RETENTION_MS;
        for (to->partitions = 0; to->partitions < from->count; to->partitions++)
            read_log(&to->logs[to->partitions], &from->partitions[to->partitions]);
    }
}

/* ---- Comparing ---- */

/* Nothing shows a truncation below the log start offset. */
static bool may_be_restored(const struct entry *e, const struct log *log)
{
    return e->fate == COMMITTED || e->fate == COMPACTED ||
           (e->fate == TRUNCATED && e->offset < log->start);
}

/* The record that gives the key its value; -1: it has none. */
static int value_of(int key, const struct log *log)
{
    for (int i = log->count - 1; i >= 0; i--) {
        const struct entry *e = &log->entries[i];
        if (records[e->record].key == key && may_be_restored(e, log))
            return records[e->record].is_tombstone ? -1 : e->record;
    }
    return -1;
}

/* A run reads the records of its point a little later. */
static bool was_cleaned_meanwhile(const struct entry *e, const struct period *period)
{
    enum { READING_MS = 5000 };
    int64_t ms = records[e->record].cleaned_ms;
    return ms > 0 && ms - READING_MS <= period->to_ms;
}

/* It may also have records that the log no longer had, in their places. */
static bool has_log(const struct log *got, const struct log *log, bool is_compacted,
                    const struct period *period)
{
    int found = 0;
    for (const struct entry *e = log->entries; e < log->entries + log->count; e++)
        if (found < got->count && got->entries[found].record == e->record &&
            may_be_restored(e, log))
            found++;
        else if (e->fate == COMMITTED && e->offset >= log->start &&
                 !was_cleaned_meanwhile(e, period))
            return false;
    for (int key = 0; is_compacted && key < KEYS; key++)
        if (value_of(key, got) != value_of(key, log))
            return false;
    return found == got->count;
}

static const struct past *next_in(const struct period *period, const struct past *p)
{
    while (p != NULL && p->from_ms > period->to_ms)
        p = p->earlier;
    return p != NULL && p->to_ms >= period->from_ms ? p : NULL;
}

/* A restored topic, and that of the model at one moment of the period. */
struct pair {
    const struct topic *got, *then;
    int topic;
    const struct period *period;
};

static bool had_log_at_any_moment(const struct pair *pair, int partition)
{
    for (const struct past *p = next_in(pair->period, latest); p != NULL;
         p = next_in(pair->period, p->earlier)) {
        const struct topic *t = &p->state.topics[pair->topic];
        if (partition < t->partitions && has_log(&pair->got->logs[partition], &t->logs[partition],
                                                 t->is_compacted, pair->period))
            return true;
    }
    return false;
}

static bool has_records(const struct pair *pair)
{
    const struct topic *got = pair->got, *t = pair->then;
    for (int i = 0; i < t->partitions; i++)
        if (pair->period->is_extended[pair->topic][i]
                ? !had_log_at_any_moment(pair, i)
                : !has_log(&got->logs[i], &t->logs[i], t->is_compacted, pair->period))
            return false;
    return got->partitions == t->partitions;
}

static bool has_group_read(const struct log *log, int record)
{
    for (const struct entry *e = log->entries; e < log->entries + log->count; e++)
        if (e->record == record)
            return e->offset < log->group_offset;
    return false;
}

static bool has_group(const struct pair *pair)
{
    const struct topic *got = pair->got, *t = pair->then;
    for (int i = 0; i < t->partitions && i < got->partitions; i++) {
        const struct log *log = &got->logs[i];
        if ((log->group_offset < 0) != (t->logs[i].group_offset < 0))
            return false;
        for (const struct entry *e = log->entries; e < log->entries + log->count; e++)
            if ((e->offset < log->group_offset) != has_group_read(&t->logs[i], e->record))
                return false;
    }
    return true;
}

static bool has_settings(const struct pair *pair)
{
    const struct topic *got = pair->got, *t = pair->then;
    return got->partitions == 0 ||
           (got->setting == t->setting && got->is_compacted == t->is_compacted);
}

void trace_state(const char *whose, const struct state *state)
{
    static const char *const fates[] = {"(open)", "(aborted)", "", "(compacted)", "(truncated)"};
    for (int i = 0; i < TOPICS; i++)
        for (int k = 0; k < state->topics[i].partitions; k++) {
            const struct log *log = &state->topics[i].logs[k];
            struct krc_strbuf text = {0};
            for (const struct entry *e = log->entries; e < log->entries + log->count; e++)
                krc_build(&text, " %d:v%d%s", e->offset, e->record, fates[e->fate]);
            trace("  %s %s-%d, setting %d, start %d, group %d:%s", whose, topic_names[i], k,
                  state->topics[i].setting, log->start, log->group_offset, krc_built(&text));
            krc_strbuf_free(&text);
        }
}

static bool agrees_at_some_moment(bool (*agrees)(const struct pair *pair),
                                  const struct state *restored, const struct period *period)
{
    for (const struct past *p = next_in(period, latest); p != NULL;
         p = next_in(period, p->earlier)) {
        bool all_agree = true;
        for (int i = 0; all_agree && i < TOPICS; i++)
            all_agree =
                agrees(&(struct pair){&restored->topics[i], &p->state.topics[i], i, period});
        if (all_agree)
            return true;
    }
    for (const struct past *p = next_in(period, latest); p != NULL;
         p = next_in(period, p->earlier)) {
        trace_state("model", &p->state);
    }
    trace_state("restored", restored);
    return false;
}

/* A point may take these three from different moments, but each of them from one. */
const char *compare_with_past(const struct state *restored, struct period period)
{
    if (!agrees_at_some_moment(has_records, restored, &period))
        return "records";
    if (!agrees_at_some_moment(has_group, restored, &period))
        return "groups";
    return agrees_at_some_moment(has_settings, restored, &period) ? NULL : "settings";
}

bool have_same_records(const struct log *a, const struct log *b)
{
    for (int i = 0; i < a->count && i < b->count; i++)
        if (a->entries[i].record != b->entries[i].record)
            return false;
    return a->count == b->count;
}

/* ---- Retention ---- */

int count_overdue(const struct log *log, int64_t time_ms)
{
    int count = 0;
    while (count < log->count &&
           time_ms - records[log->entries[count].record].timestamp_ms > RETENTION_MS)
        count++;
    return count;
}

static bool deletes_needed_record(const struct pair *pair, int64_t point_ms, int64_t time_ms)
{
    for (int i = 0; i < pair->got->partitions; i++) {
        const struct log *got = &pair->got->logs[i], *then = &pair->then->logs[i];
        int overdue = count_overdue(got, time_ms);
        bool has_reader = got->group_offset >= 0 && then->group_offset >= then->start;
        if (overdue > count_overdue(got, point_ms + 24 * HOUR_MS) ||
            (has_reader && got->group_offset < overdue))
            return true;
    }
    return false;
}

static bool fits_retention(const struct pair *pair, int64_t begun_ms)
{
    if (pair->got->partitions == 0 || !pair->then->has_retention)
        return !pair->got->has_retention;
    return pair->got->has_retention
               ? !deletes_needed_record(pair, pair->period->to_ms, begun_ms)
               : deletes_needed_record(pair, pair->period->from_ms, life.now_ms);
}

bool has_right_retention(const struct state *restored, struct period period, int64_t begun_ms)
{
    for (int i = 0; i < TOPICS; i++) {
        const struct topic *got = &restored->topics[i];
        const struct past *p = next_in(&period, latest);
        while (p != NULL &&
               !fits_retention(&(struct pair){got, &p->state.topics[i], i, &period}, begun_ms))
            p = next_in(&period, p->earlier);
        if (p == NULL) {
            trace("  topic %s %s its retention", topic_names[i],
                  got->has_retention ? "has" : "lacks");
            trace_state("restored", restored);
            return false;
        }
        life.outcome->tallies[OVERDUE_TOPICS] +=
            got->has_retention && count_overdue(got->logs, begun_ms) > 0;
    }
    return true;
}

/* ---- Standbys ---- */

static const struct entry *find_record(const struct log *log, int record)
{
    for (const struct entry *e = log->entries; e < log->entries + log->count; e++)
        if (e->record == record)
            return e;
    return NULL;
}

bool is_superseded(const struct log *log, const struct entry *e)
{
    for (const struct entry *later = e + 1; later < log->entries + log->count; later++)
        if (later->fate == COMMITTED && records[later->record].key == records[e->record].key)
            return true;
    return false;
}

bool would_spoil_key(const struct log *got, const struct log *fresh)
{
    struct log next = *got;
    for (const struct entry *e = fresh->entries; e < fresh->entries + fresh->count; e++)
        if (find_record(got, e->record) == NULL && next.count < LOG_RECORDS_MAX)
            next.entries[next.count++] = *e;
    for (int key = 0; key < KEYS; key++)
        if (value_of(key, &next) != value_of(key, fresh))
            return true;
    return false;
}

/* Counts the records that follow later ones, and that are in a transaction or are not. */
static int count_late(const struct log *got, const struct log *log, bool in_transaction)
{
    int count = 0, highest = -1;
    for (const struct entry *e = got->entries; e < got->entries + got->count; e++) {
        const struct entry *original = find_record(log, e->record);
        if (original == NULL || original->fate == TRUNCATED)
            continue;
        count += original->offset < highest && (original->producer > 0) == in_transaction;
        highest = (int)krc_greatest(highest, original->offset);
    }
    return count;
}

/* The standby compacts by itself, so neither it nor its group needs a record that a later one has replaced. */
static const char *compare_needed_records(const struct log *got, const struct log *fresh,
                                          const struct log *log, bool is_compacted)
{
    for (const struct entry *e = fresh->entries; e < fresh->entries + fresh->count; e++) {
        const struct entry *copy = find_record(got, e->record);
        if (find_record(log, e->record)->offset < log->start ||
            (is_compacted && is_superseded(fresh, e)))
            continue;
        if (copy == NULL)
            return "a missing record";
        if (fresh->group_offset < 0 || copy->offset < got->start)
            continue;
        bool is_read = e->offset < fresh->group_offset;
        if (!is_read && copy->offset < got->group_offset)
            return "a group that skips a record";
        if (is_read && copy->offset >= got->group_offset && count_late(got, log, true) == 0)
            return "a group that repeats a record";
    }
    return NULL;
}

const char *compare_standby(const struct log *got, const struct log *fresh, const struct log *log,
                            bool is_compacted)
{
    int found = 0;
    for (const struct entry *e = log->entries; e < log->entries + log->count; e++)
        found += find_record(got, e->record) != NULL && may_be_restored(e, log);
    for (const struct entry *e = got->entries; e < got->entries + got->count; e++)
        found +=
            e->fate == COMPACTED && find_record(log, e->record) == NULL; /* neither side has it */
    if (found < got->count)
        return "an extra record";
    if (count_late(got, log, false) > 0)
        return "a wrong order";
    for (int key = 0; is_compacted && key < KEYS; key++)
        if (value_of(key, got) != value_of(key, fresh))
            return "a wrong value of a key";
    if ((got->group_offset < 0) != (fresh->group_offset < 0))
        return "a missing or extra group";
    if (got->group_offset >= 0 && got->group_offset < got->start)
        return "a group before the log start";
    return compare_needed_records(got, fresh, log, is_compacted);
}
