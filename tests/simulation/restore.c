/*
 * Restores a growing backup into the topic again and again, and judges the topic.
 */
#include <krc-admin.h>
#include <stdio.h>
#include <sys/stat.h>

#include "tests/simulation/simulation.h"
#include "tests/support/broker_produce.h"

#define STRANGER "=stranger@0 "
#define SAVED "backup/krc-topics/t.json"

static struct world_partition backup[PARTITIONS];
static int64_t group_offset; /* in partition 0 of the backup */
static bool has_stranger;
/* Of the last run since the last fault. */
static enum { UNFINISHED, SUCCEEDED, OBJECTED, BLOCKED } ending;

/* ---- The backup ---- */

static void write_file(const char *path, const void *bytes, size_t len)
{
    FILE *file = fopen(path, "a");
    if (file == NULL || fwrite(bytes, 1, len, file) != len || fclose(file) != 0)
        violated("the simulation: cannot write %s", path);
}

/* Batches that are passed on, joined, split, and left out. */
static void grow(int index)
{
    struct world_partition *p = &backup[index];
    size_t before = p->log.len;
    char path[64];
    for (int n = 1 + any(12); n > 0; n--) {
        int64_t ms = 1 + any(1000), producer = n > 1 ? any(2) : 0;
        int count = 1 + any(20);
        put(p,
            (struct build_batch){.codec = any(5),
                                 .last_delta = count - 1 + (any(4) == 0),
                                 .base_timestamp = ms,
                                 .max_timestamp = ms,
                                 .producer_id = producer,
                                 .transactional = producer != 0},
            count);
        if (producer != 0)
            (any(2) ? put_commit : put_abort)(p, producer);
    }
    snprintf(path, sizeof path, "backup/t-%d", index);
    mkdir(path, 0700);
    snprintf(path, sizeof path, "backup/t-%d/00000000000000000000.log", index);
    write_file(path, p->log.data + before, p->log.len - before);
}

void grow_backup(void)
{
    static int times;
    trace("the backup grows");
    for (int i = 0; i < run.plan->partitions && times < 20; i++)
        grow(i);
    times++;
}

void restore_open(void)
{
    char text[256];
    mkdir("backup", 0700);
    mkdir("backup/krc-topics", 0700);
    grow_backup();
    group_offset = any((int)backup[0].end);
    int len =
        snprintf(text, sizeof text,
                 "{\"version\":1,partitionCount:%d,replicationFactor:1,settings:{},defaults:{},"
                 "offsets:[{group:'g',topic:'t',partition:0,offset:%d}]}",
                 run.plan->partitions, (int)group_offset);
    write_file(SAVED, text, (size_t)len);
    world.takes_records = true;
    world.producer_epoch = -1; /* the transactional id is new */
    world.denies_transactions = any(4) == 0;
    world.batch_max = any(3) == 0 ? 150 + (size_t)any(200) : 0;
}

/* ---- Faults ---- */

void move_target_leader(void)
{
    struct world_partition *p = partition_at(any_partition());
    if (p->epoch < 50)
        world_lead(p, 1 + any(NODES));
    trace("a leader moves to n%d", (int)p->leader);
}

void time_out_transaction(void)
{
    trace("the transaction times out");
    world_abort_transaction();
}

/* Kafka keeps the state during a transaction, but krc does not rely on that. */
void expire_producers(void)
{
    trace("the state of producers expires");
    for (int i = 0; i < PARTITIONS; i++)
        partition_at(i)->expired_to = partition_at(i)->end;
}

void fail_produce(void)
{
    static const int16_t codes[] = {KRC_KAFKA_REQUEST_TIMED_OUT, KRC_KAFKA_NOT_ENOUGH_REPLICAS};
    static const enum krc_api_name apis[] = {KRC_API_INIT_PRODUCER_ID,
                                             KRC_API_ADD_PARTITIONS_TO_TXN, KRC_API_END_TXN};
    int partition = any_partition();
    trace("t-%d and the coordinator will return errors", partition);
    world_fail(KRC_API_PRODUCE, partition, codes[any(COUNT(codes))], 1);
    world_fail(apis[any(COUNT(apis))], -1, KRC_KAFKA_CONCURRENT_TRANSACTIONS, 1);
}

void write_as_stranger(void)
{
    struct world_partition *p = partition_at(any_partition());
    if (any(4) > 0)
        return;
    trace("somebody else writes at offset %d", (int)p->end);
    build_batch(&p->log, &(struct build_batch){
                             .base_offset = p->end++,
                             .leader_epoch = p->epoch,
                             .records = &(struct build_record){.value = build_text("stranger")},
                             .count = 1});
    has_stranger = true;
}

/* ---- The application ---- */

static int restore(krc_config *config, krc_options *options, krc_admin **admin, krc_restore **plan,
                   krc_error *error)
{
    krc_config_set_interrupt(config, process_is_interrupted, NULL);
    KRC_TRY(krc_config_set(config, "bootstrap.servers", "n1:9092,n2:9092,n3:9092", error));
    KRC_TRY(krc_config_set(config, "request.timeout.ms", any(2) ? "2000" : "30000", error));
    KRC_TRY(krc_options_set(options, "log-dir", "backup", error));
    if (any(4) > 0) /* otherwise the store is lost, or out of date for the next run */
        KRC_TRY(krc_options_set(options, "store", disk_path(), error));
    KRC_TRY(krc_admin_open(admin, config, error));
    KRC_TRY(krc_admin_plan_restore(*admin, options, plan, error));
    return krc_admin_restore(*admin, *plan, NULL, error);
}

/* A second process competes with the first until the faults end. */
void restore_main(void)
{
    const struct krc_finding *finding;
    int64_t began_ms = run.now_ms;
    if (self > 0 && began_ms > run.calm_ms)
        return;
    krc_config *config = krc_config_new();
    krc_options *options = krc_options_new();
    krc_admin *admin = NULL;
    krc_restore *plan = NULL;
    krc_error error = {0};
    int rc = restore(config, options, &admin, &plan, &error);
    bool objects = false;
    trace("p%d ends: %s", self, rc < 0 ? error.message : "done");
    for (size_t i = 0; (finding = krc_restore_finding_at(plan, i)) != NULL; i++)
        objects |= finding->severity > KRC_FINDING_UNPROVEN;
    if (began_ms > run.calm_ms)
        ending = objects ? OBJECTED : rc == KRC_E_BUSY ? BLOCKED : rc < 0 ? UNFINISHED : SUCCEEDED;
    krc_restore_free(plan);
    krc_admin_close(admin);
    krc_options_free(options);
    krc_config_free(config);
}

/* ---- The invariant ---- */

enum likeness { DIFFERENT, BEGINNING, EQUAL };

/* Nothing of the backup may follow a stranger's record. */
static enum likeness compare(int index, int64_t backup_from, int64_t target_from)
{
    char *wanted = strdup(world_committed_text(&backup[index], backup_from));
    const char *found = world_committed_text(partition_at(index), target_from);
    size_t len = strlen(found), stranger = strlen(STRANGER);
    while (len >= stranger && strncmp(found + len - stranger, STRANGER, stranger) == 0)
        len -= stranger;
    enum likeness result = strcmp(wanted, found) == 0         ? EQUAL
                           : strncmp(wanted, found, len) == 0 ? BEGINNING
                                                              : DIFFERENT;
    free(wanted);
    return result;
}

/* A leader that has forgotten the producer accepts a delayed batch even after the commit. */
static bool has_hanging_transaction(void)
{
    for (int i = 0; i < run.plan->partitions; i++) {
        const struct world_partition *p = partition_at(i);
        if (p->expired_to > 0 && !p->is_in_transaction && world_stable(p) < p->end)
            return true;
    }
    return false;
}

const char *restore_judge(void)
{
    enum likeness worst = EQUAL;
    for (int i = 0; i < run.plan->partitions; i++) {
        enum likeness one = compare(i, 0, 0);
        worst = one < worst ? one : worst;
    }
    if (worst == DIFFERENT && !world.denies_transactions)
        violated("not exactly once: the topic is not a beginning of the backup");
    if (ending == UNFINISHED)
        return "no end: the restore neither succeeds nor names an obstacle";
    if (ending == BLOCKED)
        return has_hanging_transaction() ? NULL : "a false alarm: no transaction hangs";
    if (ending == OBJECTED)
        return has_stranger || worst == DIFFERENT
                   ? NULL
                   : "a false alarm: the topic has only records of the backup";
    if (worst != EQUAL)
        return "a false success: the topic differs from the backup";
    if (partition_at(0)->committed < 0 ||
        compare(0, group_offset, partition_at(0)->committed) != EQUAL)
        return "a wrong offset: the group would not continue with its next record";
    run.outcome->restored++;
    return NULL;
}
