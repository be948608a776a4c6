#include "tests/lives/cluster.h"

#include <stdio.h>

#include "tests/lives/losses.h"
#include "tests/lives/scheduler.h"
#include "tests/support/broker_produce.h"
#include "tests/support/coordinator.h"
#include "protocol/apis.h"

enum { PRODUCERS = 2, BATCH_RECORDS_MAX = 3 };

static bool is_ongoing[1 + PRODUCERS];
static int outages;
static struct world set_aside;

/* The partition that the present change concerns. */
static struct place {
    int topic, partition;
    struct log *log;
    struct world_partition *replica;
} at;

static struct world_topic *brokers_topic(int topic)
{
    return world_find(build_text(topic_names[topic]));
}

static struct place place_of(int topic, int partition)
{
    return (struct place){topic, partition, &model.topics[topic].logs[partition],
                          &brokers_topic(topic)->partitions[partition]};
}

int stable_offset(int topic, int partition)
{
    return (int)world_stable(place_of(topic, partition).replica);
}

static bool batch_at(size_t position, struct krc_batch_header *h)
{
    const struct krc_buffer *log = &at.replica->log;
    return position < log->len &&
           krc_batch_parse(log->data + position, log->len - position, h, NULL) == 1;
}

/* The start of a batch, or the end of the log. */
static int any_border(int highest)
{
    struct krc_batch_header h;
    int chosen = at.log->start, candidates = 1;
    for (size_t position = 0; batch_at(position, &h); position += (size_t)h.size)
        if (h.last_offset < highest && one_in(++candidates))
            chosen = (int)h.last_offset + 1;
    return chosen;
}

/* ---- Applications ---- */

/* Most clocks are right. */
static int64_t any_base_timestamp(void)
{
    const int64_t wrong[] = {0, BIRTH_MS - 10000 * HOUR_MS, BIRTH_MS + 100000 * HOUR_MS};
    return (one_in(3) ? wrong[any(COUNT(wrong))] : life.now_ms) / RECORDS_MAX * RECORDS_MAX;
}

/* Producer 0 has no transactions. */
static void produce_as(int producer)
{
    static int last_record;
    static const char *const keys[KEYS] = {"k0", "k1", "k2"};
    char values[BATCH_RECORDS_MAX][16];
    struct build_record list[BATCH_RECORDS_MAX];
    bool is_compacted = at.topic == COMPACTED_TOPIC;
    int count = is_compacted ? 1 : 1 + any(BATCH_RECORDS_MAX);
    struct build_batch batch = {at.replica->end,
                                .leader_epoch = at.replica->epoch,
                                .transactional = producer > 0,
                                .producer_id = producer,
                                .base_timestamp = any_base_timestamp() + last_record + 1,
                                .records = list,
                                .count = count};
    if (at.log->count + count > LOG_RECORDS_MAX)
        return;
    for (int i = 0; i < count; i++) {
        struct record *r = &records[++last_record];
        *r = (struct record){any(KEYS), .timestamp_ms = batch.base_timestamp + i};
        r->is_tombstone = is_compacted && one_in(3);
        snprintf(values[i], sizeof values[i], "v%d", last_record);
        list[i] = (struct build_record){i, i, .key = build_text(keys[r->key])};
        if (!r->is_tombstone)
            list[i].value = build_text(values[i]);
        at.log->entries[at.log->count++] = (struct entry){
            last_record, (int)at.replica->end++, producer, .fate = producer > 0 ? OPEN : COMMITTED};
        batch.max_timestamp = r->timestamp_ms;
    }
    build_batch(&at.replica->log, &batch);
    is_ongoing[producer] = true;
}

static void produce(void)
{
    produce_as(one_in(3) ? 1 + any(PRODUCERS) : 0);
}

static void write_marker(struct place p, int producer, bool commits)
{
    bool has_records = false;
    for (struct entry *e = p.log->entries; e < p.log->entries + p.log->count; e++)
        if (e->fate == OPEN && e->producer == producer) {
            e->fate = commits ? COMMITTED : ABORTED;
            e->marker = (int)p.replica->end;
            has_records = true;
        }
    if (!has_records)
        return;
    trace("  %s at %s-%d@%d", commits ? "commit" : "abort", topic_names[p.topic], p.partition,
          (int)p.replica->end);
    (commits ? put_commit : put_abort)(p.replica, producer);
}

static void end_transaction_of(int producer)
{
    bool commits = !one_in(3);
    for (int topic = 0; topic < TOPICS; topic++)
        for (int i = 0; i < model.topics[topic].partitions; i++)
            write_marker(place_of(topic, i), producer, commits);
    is_ongoing[producer] = false;
}

static void end_transaction(void)
{
    end_transaction_of(1 + any(PRODUCERS));
}

static void consume(void)
{
    at.log->group_offset = at.log->start + any((int)world_stable(at.replica) - at.log->start + 1);
    at.replica->committed = at.log->group_offset;
}

/* ---- Brokers ---- */

/* Mostly of what is saved. */
static void expire(void)
{
    if (at.topic == COMPACTED_TOPIC)
        return;
    int limit =
        one_in(3) ? (int)world_stable(at.replica) : losses_saved_until(at.topic, at.partition);
    at.log->start = one_in(2) && limit > at.log->start ? limit : any_border(limit);
    world_delete(at.replica, at.log->start);
    losses_note_expiry(at.topic, at.partition, at.log->start);
}

static bool is_obsolete(const struct entry *e, int stable)
{
    const struct record *r = &records[e->record];
    bool has_others = false;
    for (const struct entry *o = at.log->entries; o < at.log->entries + at.log->count; o++)
        if (o != e && o->fate == COMMITTED && records[o->record].key == r->key) {
            if (o > e && o->offset < stable)
                return true;
            has_others = true;
        }
    return r->is_tombstone && !has_others && life.now_ms - r->stable_ms >= TOMBSTONES_KEPT_MS;
}

/* False: the record shares its batch, or is in the last one, which the cleaner keeps. */
static bool remove_batch(int offset)
{
    struct krc_buffer *log = &at.replica->log;
    struct krc_batch_header h;
    for (size_t position = 0; batch_at(position, &h); position += (size_t)h.size)
        if (h.base_offset == offset && h.count == 1 && offset + 1 < at.replica->end) {
            log->len -= (size_t)h.size;
            memmove(log->data + position, log->data + position + h.size, log->len - position);
            return true;
        }
    return false;
}

/* Without the settings, gaps count as losses, which only one step cures. */
static void compact(void)
{
    if (model.topics[COMPACTED_TOPIC].partitions == 0 ||
        world.denial.right == WORLD_DESCRIBE_CONFIGS)
        return;
    at = place_of(COMPACTED_TOPIC, any(model.topics[COMPACTED_TOPIC].partitions));
    int stable = (int)world_stable(at.replica);
    for (struct entry *e = at.log->entries; e < at.log->entries + at.log->count; e++)
        if (e->fate == COMMITTED && e->producer == 0 && e->offset + 1 < stable &&
            is_obsolete(e, stable) && remove_batch(e->offset)) {
            trace("  the cleaner removes offset %d", e->offset);
            e->fate = COMPACTED;
            records[e->record].cleaned_ms = life.now_ms;
            losses_note_compaction(at.topic, at.partition, e->offset);
        }
}

/* False: that would leave a transaction hanging, or undo a compaction. */
static bool lose_end_of_log(void)
{
    int end = any_border((int)at.replica->end);
    struct entry *first = at.log->entries, *last = first + at.log->count;
    for (const struct entry *e = first; e < last; e++)
        if (e->offset < end && e->marker >= end)
            return false;
    if (at.topic == COMPACTED_TOPIC)
        return false;
    for (struct entry *e = first; e < last; e++)
        if (e->offset >= end && e->fate != TRUNCATED)
            *e = (struct entry){e->record, e->offset,
                                .fate = e->fate == COMMITTED ? TRUNCATED : ABORTED};
    if (end < at.replica->end)
        losses_note_truncation(at.topic, at.partition, end);
    world_truncate(at.replica, end);
    if (at.log->group_offset > end)
        at.replica->committed = at.log->group_offset = end;
    return true;
}

static void elect_uncleanly(void)
{
    if (lose_end_of_log())
        world_lead(at.replica, 1);
}

/* The leader epoch stays, and applications write before a backup looks. */
static void roll_back(void)
{
    lose_end_of_log();
    for (int left = any(5); left > 0; left--)
        produce();
}

/* ---- Administrators ---- */

static void set_number(int topic, const char *name, int64_t number)
{
    char text[24];
    snprintf(text, sizeof text, "%lld", (long long)number);
    world_set(brokers_topic(topic), name, text);
}

static void reconfigure(void)
{
    set_number(at.topic, SETTING, ++model.topics[at.topic].setting);
}

static void drop_setting(void)
{
    model.topics[at.topic].setting = 0;
    world_set(brokers_topic(at.topic), SETTING, NULL);
}

static void toggle_retention(void)
{
    struct topic *t = &model.topics[at.topic];
    if (!life.plan->is_old || t->is_compacted)
        return;
    t->has_retention = !t->has_retention;
    set_number(at.topic, "retention.ms", t->has_retention ? RETENTION_MS : -1);
}

static void add_partition(void)
{
    struct topic *t = &model.topics[at.topic];
    if (t->partitions < PARTITIONS)
        t->logs[t->partitions++].group_offset = -1;
    brokers_topic(at.topic)->count = t->partitions;
}

void brokers_create_topic(int topic, const struct topic *like)
{
    struct world_topic *created = world_topic(topic_names[topic], like->partitions);
    trace("  create %s with %d partitions", created->name, like->partitions);
    if (like->has_retention)
        set_number(topic, "retention.ms", RETENTION_MS);
    if (like->is_compacted) {
        world_set(created, "cleanup.policy", created->cleanup = "compact");
        set_number(topic, "delete.retention.ms", TOMBSTONES_KEPT_MS);
    }
}

void brokers_delete_topic(int topic)
{
    struct world_topic *deleted = brokers_topic(topic);
    trace("  delete %s", deleted->name);
    *deleted = world.topics[--world.topic_count];
    world.topics[world.topic_count] = (struct world_topic){0};
}

static void create_topic(int topic, int partitions)
{
    struct topic *t = &model.topics[topic];
    *t = (struct topic){partitions, .is_compacted = topic == COMPACTED_TOPIC};
    t->has_retention = life.plan->is_old && !t->is_compacted;
    for (int i = 0; i < partitions; i++)
        t->logs[i].group_offset = -1;
    brokers_create_topic(topic, t);
}

static void delete_topic(int topic)
{
    if (brokers_topic(topic) == NULL)
        return;
    brokers_delete_topic(topic);
    model.topics[topic] = (struct topic){0};
    losses_note_deletion(topic);
}

/* ---- Changes ---- */

static void note_stable_records(struct place p)
{
    int64_t stable = world_stable(p.replica);
    for (const struct entry *e = p.log->entries; e < p.log->entries + p.log->count; e++)
        if (e->offset < stable && records[e->record].stable_ms == 0)
            records[e->record].stable_ms = life.now_ms;
}

static void end_change(void)
{
    for (int i = 0; i < model.topics[COMPACTED_TOPIC].partitions; i++)
        note_stable_records(place_of(COMPACTED_TOPIC, i));
    model_remember();
    losses_note_change();
    thread_wake(&world);
}

static void change_some_partition(const struct choice *change)
{
    int topic;
    do
        topic = any(TOPICS);
    while (model.topics[topic].partitions == 0);
    at = place_of(topic, any(model.topics[topic].partitions));
    change->run();
    trace("  %s %s-%d: start %d, stable %d, end %d, group %d", change->name, topic_names[at.topic],
          at.partition, at.log->start, (int)world_stable(at.replica), (int)at.replica->end,
          at.log->group_offset);
    end_change();
}

void cluster_change(void)
{
    static const struct choice changes[] = {
        CHOICE(produce, 18),    CHOICE(end_transaction, 6), CHOICE(consume, 4),
        CHOICE(expire, 5),      CHOICE(compact, 4),         CHOICE(elect_uncleanly, 1),
        CHOICE(reconfigure, 1), CHOICE(add_partition, 1),
    };
    if (one_in(20))
        cluster_change_topics();
    else
        for (int left = 1 + any(3); left > 0; left--)
            change_some_partition(any_of(changes, COUNT(changes)));
}

void cluster_change_routinely(void)
{
    static const struct choice changes[] = {
        CHOICE(produce, 8),          CHOICE(end_transaction, 3), CHOICE(consume, 8),
        CHOICE(compact, 5),          CHOICE(reconfigure, 2),     CHOICE(drop_setting, 1),
        CHOICE(toggle_retention, 1), CHOICE(add_partition, 1),
    };
    for (int left = 4 + any(8); left > 0; left--)
        change_some_partition(any_of(changes, COUNT(changes)));
}

void cluster_change_setting(void)
{
    change_some_partition(&(struct choice)CHOICE(reconfigure, 1));
}

void cluster_compact(void)
{
    change_some_partition(&(struct choice)CHOICE(compact, 1));
}

void cluster_change_topics(void)
{
    int topic = any(TOPICS);
    bool creates = model.topics[topic].partitions == 0 || world.topic_count == 1 || one_in(2);
    delete_topic(topic);
    model_remember();
    if (creates)
        create_topic(topic, 1 + any(PARTITIONS));
    end_change();
}

void cluster_end_transactions(void)
{
    for (int producer = 1; producer <= PRODUCERS; producer++)
        end_transaction_of(producer);
    end_change();
}

bool cluster_produce_everywhere(void)
{
    bool has_room = true;
    for (int topic = 0; topic < TOPICS; topic++)
        for (int i = 0; i < model.topics[topic].partitions; i++) {
            at = place_of(topic, i);
            has_room &= at.log->count + BATCH_RECORDS_MAX <= LOG_RECORDS_MAX;
            produce_as(0);
        }
    trace("  produce everywhere");
    end_change();
    return has_room;
}

/* ---- Obstacles ---- */

bool cluster_has_gaps(int topic)
{
    const struct topic *t = &model.topics[topic];
    for (const struct log *log = t->logs; log < t->logs + t->partitions; log++)
        for (const struct entry *e = log->entries; e < log->entries + log->count; e++)
            if (e->fate == COMPACTED)
                return true;
    return false;
}

void cluster_obstruct(enum obstacle obstacle, int topic)
{
    static const struct {
        const char *name;
        enum world_right right;
    } obstacles[OBSTACLES] = {{"Read is denied", WORLD_READ},
                              {"DescribeConfigs is denied", WORLD_DESCRIBE_CONFIGS},
                              {"Describe is denied", WORLD_DESCRIBE},
                              {"Describe on the cluster is denied", 0},
                              {"the coordinator is loading", 0}};
    world.denial.right = obstacles[obstacle].right;
    stpcpy(world.denial.topic, world.denial.right != 0 ? topic_names[topic] : "");
    trace("  %s %s", obstacles[obstacle].name, world.denial.topic);
    world.denies_cluster = obstacle == NO_CLUSTER_RIGHT;
    if (obstacle == NO_COORDINATOR)
        world_fail_for_ever(KRC_API_LIST_GROUPS, -1, KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS, 1);
    thread_wake(&world);
}

void cluster_remove_obstacle(void)
{
    trace("  the obstacle is removed");
    world.denial = (struct world_denial){0};
    world.denies_cluster = false;
    world.fault_count = 0;
    memset(world.faults, 0, sizeof world.faults);
}

/* ---- Whole clusters ---- */

static void list_transactions(enum krc_api_name api, void *response)
{
    static struct krc_listed_transaction listed[PRODUCERS];
    struct krc_list_transactions_response *r = response;
    if (api != KRC_API_LIST_TRANSACTIONS)
        return;
    *r = (struct krc_list_transactions_response){.transactions = listed};
    for (int producer = 1; producer <= PRODUCERS; producer++)
        if (is_ongoing[producer])
            listed[r->transaction_count++] =
                (struct krc_listed_transaction){build_text("x"), producer, build_text("Ongoing")};
}

static void start_brokers(const char *cluster_id)
{
    world_open();
    world.cluster_id = cluster_id;
    world.has_sessions = false; /* they have room for only one */
    world.takes_records = true;
    world.edit = list_transactions;
}

void cluster_open(void)
{
    start_brokers("first");
    group_open(true);
    create_topic(0, 2);
    create_topic(COMPACTED_TOPIC, 1);
    end_change();
}

void cluster_wipe(void)
{
    for (int topic = 0; topic < TOPICS; topic++)
        delete_topic(topic);
    memset(is_ongoing, 0, sizeof is_ongoing);
    end_change();
}

void cluster_replace(void)
{
    static char id[32];
    snprintf(id, sizeof id, "replacement-%d", ++outages);
    trace("  cluster %s takes the address", world.cluster_id = id);
    cluster_wipe();
}

void cluster_roll_back(void)
{
    outages++;
    change_some_partition(&(struct choice)CHOICE(roll_back, 1));
}

int cluster_number(void)
{
    return outages;
}

void cluster_adopt_restored(void)
{
    read_brokers(&model);
    for (int i = 0; i < RECORDS_MAX; i++)
        records[i].stable_ms = 0;
    if (model.topics[COMPACTED_TOPIC].is_compacted)
        brokers_topic(COMPACTED_TOPIC)->cleanup = "compact";
    end_change();
}

void cluster_visit(const struct world *other)
{
    set_aside = world;
    if (other != NULL && other->node_count > 0)
        world = *other;
    else
        start_brokers("target");
}

void cluster_return(struct world *other)
{
    if (other != NULL)
        *other = world;
    else
        world_close();
    world = set_aside;
}
