/*
 * The scripted brokers, on local sockets, as a cluster that a backup outlives.  It prints its address,
 * and then answers each line of standard input with one line.  model.py describes the lines.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/support/broker_produce.h"
#include "tests/support/coordinator.h"
#include "tests/support/serve.h"
#include "protocol/apis.h"

enum { ONGOING_MAX = 16, BATCH_RECORDS_MAX = 64 };

static void (*tell_ports)(enum krc_api_name api, void *response);
static struct krc_listed_transaction ongoing[ONGOING_MAX];
static struct krc_described_transaction described;
static int ongoing_count, responses;
static int64_t fetched_bytes;
static bool is_metadata_useless;
static int32_t stranger; /* the node that belongs to another cluster; 0: none */
static int stranger_requests;
static struct {
    int process, signal, countdown;
} trap;

void __wrap__ck_assert_failed(const char *file, int line, const char *text, const char *format,
                              ...);

void __wrap__ck_assert_failed(const char *file, int line, const char *text, const char *format, ...)
{
    (void)format;
    fprintf(stderr, "%s:%d: %s\n", file, line, text);
    abort();
}

static void count_fetched(const struct krc_fetch_response *r)
{
    for (int32_t t = 0; t < r->topic_count; t++)
        for (int32_t p = 0; p < r->topics[t].partition_count; p++)
            fetched_bytes += (int64_t)r->topics[t].partitions[p].records.len;
}

/* The first ongoing transaction includes partition 0 of the first topic. */
static void describe_ongoing(struct krc_describe_transactions_response *r)
{
    static int32_t partition;
    static struct krc_described_transaction_topic topic;
    topic = (struct krc_described_transaction_topic){build_text(world.topics->name), &partition, 1};
    described.transactional_id = ongoing->transactional_id;
    described.state = ongoing->state;
    described.producer_id = ongoing->producer_id;
    described.topics = &topic;
    described.topic_count = 1;
    *r = (struct krc_describe_transactions_response){.transactions = &described,
                                                     .transaction_count = 1};
}

static void edit_response(enum krc_api_name api, void *response)
{
    tell_ports(api, response);
    if (api == KRC_API_LIST_TRANSACTIONS)
        *(struct krc_list_transactions_response *)response =
            (struct krc_list_transactions_response){.transactions = ongoing,
                                                    .transaction_count = ongoing_count};
    if (api == KRC_API_DESCRIBE_TRANSACTIONS && described.timeout_ms > 0 && ongoing_count > 0)
        describe_ongoing(response);
    if (api == KRC_API_FETCH)
        count_fetched(response);
    if (api == KRC_API_METADATA && world.denies_cluster && world.cluster_id != NULL &&
        strstr(world.cluster_id, "redpanda") != NULL)
        ((struct krc_metadata_response *)response)->cluster_authorized_operations = INT32_MIN;
    if (api == KRC_API_METADATA && is_metadata_useless)
        ((struct krc_metadata_response *)response)->broker_count = 0;
    if (api == KRC_API_METADATA && world.answering == stranger)
        ((struct krc_metadata_response *)response)->cluster_id = build_text("elsewhere");
    stranger_requests +=
        world.answering == stranger && api != KRC_API_METADATA && api != KRC_API_API_VERSIONS;
    responses++;
    if (trap.countdown > 0 && --trap.countdown == 0)
        kill(trap.process, trap.signal);
}

/* ---- Words of a line ------------------------------------------------------------------------- */

static char *rest;

static char *word(void)
{
    return strsep(&rest, " ");
}

static int64_t number(void)
{
    return strtoll(word(), NULL, 10);
}

static struct world_topic *topic(void)
{
    return world_find(build_text(word()));
}

static struct world_partition *partition(void)
{
    struct world_topic *t = topic();
    return &t->partitions[number()];
}

/* ---- Verbs ----------------------------------------------------------------------------------- */

static void create(void)
{
    const char *name = word();
    struct world_topic *t = world_topic(name, (int32_t)number());
    t->setting_count = 0;
    t->error_code = 0;
}

static void delete(void)
{
    struct world_topic *t = topic(), gone = *t;
    *t = world.topics[--world.topic_count];
    world.topics[world.topic_count] = gone;
}

static void clear(void)
{
    for (int i = 0; i < WORLD_TOPICS; i++)
        world.topics[i].setting_count = 0;
    world.topic_count = ongoing_count = 0;
}

static void identify(void)
{
    static char id[64];
    snprintf(id, sizeof id, "%s", word());
    world.cluster_id = id;
}

/* Prints how many requests the stranger has got, apart from those that identify it. */
static void estrange(void)
{
    stranger = (int32_t)number();
    printf("%d", stranger_requests);
}

static void mute(void)
{
    int32_t node = (int32_t)number();
    world.nodes[node].is_mute = number();
}

static void coordinate(void)
{
    world.coordinator = (int32_t)number();
}

static void recreate(void)
{
    world_recreate(topic());
}

static void grow(void)
{
    struct world_topic *t = topic();
    t->count = (int32_t)number();
}

static void set(void)
{
    struct world_topic *t = topic();
    const char *name = word(), *value = word();
    world_set(t, name, value);
    if (strcmp(name, "cleanup.policy") == 0)
        t->cleanup = strcmp(value, "compact") == 0 ? "compact" : "delete";
}

static void hide(void)
{
    struct world_topic *t = topic();
    t->error_code = number() ? KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED : 0;
    world.is_hidden = t->error_code != 0;
}

static void lead(void)
{
    struct world_partition *p = partition();
    world_lead(p, (int32_t)number());
}

static void produce(void)
{
    struct build_record records[BATCH_RECORDS_MAX];
    struct world_partition *p = partition();
    struct build_batch batch = {p->end, .leader_epoch = p->epoch, .records = records};
    batch.producer_id = number();
    batch.transactional = batch.producer_id != 0;
    batch.base_timestamp = batch.max_timestamp = number();
    for (; rest != NULL; batch.count++) {
        records[batch.count] = (struct build_record){batch.count, .key = build_text(word())};
        const char *value = word();
        if (strcmp(value, "TOMBSTONE") != 0)
            records[batch.count].value = build_text(value);
    }
    build_batch(&p->log, &batch);
    p->end += batch.count;
}

static void load(void)
{
    struct world_partition *p = partition();
    FILE *file = fopen(word(), "rb");
    char bytes[4096];
    for (size_t len; (len = fread(bytes, 1, sizeof bytes, file)) > 0;)
        build_append(&p->log, bytes, len);
    fclose(file);
    p->end = number();
}

static void unload(void)
{
    struct world_partition *p = partition();
    p->unloaded = (int)number();
}

static void deny_probes(void)
{
    world.denies_probes = true;
}

static void lose_coordinators(void)
{
    world_fail(KRC_API_FIND_COORDINATOR, -1, KRC_KAFKA_COORDINATOR_NOT_AVAILABLE, 1000);
}

/* The next so many DescribeConfigs requests have to be repeated.  Earlier faults end. */
static void delay_settings(void)
{
    memset(world.faults, 0, sizeof world.faults);
    world_fail(KRC_API_DESCRIBE_CONFIGS, -1, KRC_KAFKA_REQUEST_TIMED_OUT, (int)number());
}

static void spoil_metadata(void)
{
    is_metadata_useless = true;
}

static void remove_mark(void)
{
    partition()->restore_mark[0] = '\0';
}

/* Prints the mark, after setting it to the rest of the line if there is one. */
static void restore_mark(void)
{
    struct world_partition *p = partition();
    if (rest != NULL)
        snprintf(p->restore_mark, sizeof p->restore_mark, "%s", rest);
    fputs(p->restore_mark, stdout);
}

static void deny_cluster(void)
{
    world.denies_cluster = true;
}

static void deny_offsets(void)
{
    world_fail_for_ever(KRC_API_OFFSET_FETCH, -1, KRC_KAFKA_GROUP_AUTHORIZATION_FAILED, 1);
}

static void deny_commits(void)
{
    world_fail_for_ever(KRC_API_OFFSET_COMMIT, -1, KRC_KAFKA_GROUP_AUTHORIZATION_FAILED, 1);
}

static void deny(void)
{
    const char *right = word();
    world.denial.right = strcmp(right, "Read") == 0       ? WORLD_READ
                         : strcmp(right, "Describe") == 0 ? WORLD_DESCRIBE
                                                          : WORLD_DESCRIBE_CONFIGS;
    snprintf(world.denial.topic, sizeof world.denial.topic, "%s", word());
}

static void grant(void)
{
    world.denial = (struct world_denial){0};
    world.denies_cluster = false;
}

static void dictate_replicas(void)
{
    world_dictates_replicas = true;
}

static void print_replicas(void)
{
    printf("%d", topic()->asked_replicas);
}

static void shrink(void)
{
    world.node_count = world.coordinator = 1;
}

/* Without them, the brokers answer as those of Kafka 2.7 do. */
static void show_topic_ids(void)
{
    bool shows = number();
    world_versions(KRC_API_METADATA, 0, shows ? 12 : 9);
    world_versions(KRC_API_FETCH, 4, shows ? 13 : 12);
    world_versions(KRC_API_OFFSET_FETCH, 1, 7);
}

/* As Kafka 2.8 has none until its protocol version is raised. */
static void set_topic_id(void)
{
    struct world_topic *t = topic();
    t->id = (struct krc_uuid){{(uint8_t)number()}};
}

static void fence(void)
{
    world.stops_at_fences = true;
    put_hole(partition(), 1);
}

static void mark(void)
{
    struct world_partition *p = partition();
    int64_t producer = number();
    (number() ? put_commit : put_abort)(p, producer);
}

/* Appends the marker of an empty transaction, which has the broker's time. */
static void stamp(void)
{
    enum { PRODUCER = 999 };
    struct world_partition *p = partition();
    size_t at = p->log.len;
    build_marker_at(&p->log, p->end++, PRODUCER, 0, KRC_CONTROL_COMMIT, number());
    krc_put_be32(p->log.data + at + KRC_BATCH_PREFIX, (uint32_t)p->epoch);
}

static void list_ongoing(void)
{
    for (ongoing_count = 0; rest != NULL; ongoing_count++)
        ongoing[ongoing_count] =
            (struct krc_listed_transaction){build_text("x"), number(), build_text("Ongoing")};
}

static void time_ongoing(void)
{
    described.start_time_ms = number();
    described.timeout_ms = (int32_t)number();
}

static void trim(void)
{
    struct world_partition *p = partition();
    world_delete(p, number());
}

/* Moves a log to remote storage, whose reads take this many milliseconds, or fail if it is negative. */
static void tier(void)
{
    struct world_partition *p = partition();
    int64_t ms = number();
    p->local_start = p->end;
    world.reserves_for_remote = true;
    world.remote = (struct world_remote){llabs(ms), .deadline_ms = 500, .threads = 10, .queue = 100,
                                         .is_down = ms < 0};
}

static void truncate_log(void)
{
    struct world_partition *p = partition();
    world_truncate(p, number());
    world_lead(p, p->leader);
}

/* The leader epoch goes back, too. */
static void roll_back(void)
{
    struct world_partition *p = partition();
    world_truncate(p, number());
    p->epoch = (int32_t)number();
}

static void drop(void)
{
    struct world_partition *p = partition();
    struct krc_batch_header h;
    int64_t offset = number();
    for (size_t at = 0; krc_batch_parse(p->log.data + at, p->log.len - at, &h, NULL) == 1;
         at += (size_t)h.size)
        if (h.base_offset == offset) {
            p->log.len -= (size_t)h.size;
            memmove(p->log.data + at, p->log.data + at + h.size, p->log.len - at);
            return;
        }
}

static void commit(void)
{
    struct world_partition *p = partition();
    p->committed = number();
    snprintf(p->committed_text, sizeof p->committed_text, "%s", rest != NULL ? rest : "");
}

static void set_trap(void)
{
    trap.process = (int)number();
    trap.signal = (int)number();
    trap.countdown = (int)number();
}

static void count(void)
{
    printf("%d %lld", responses, (long long)fetched_bytes);
}

static void count_creations(void)
{
    printf("%d", world.creations);
}

static void dump(void)
{
    for (const struct world_topic *t = world.topics; t < world.topics + world.topic_count; t++) {
        printf("%s|", t->name);
        for (int i = 0; i < t->setting_count; i++)
            printf("%s=%s ", t->settings[i].name, t->settings[i].value);
        for (const struct world_partition *p = t->partitions; p < t->partitions + t->count; p++) {
            printf("|%s/", world_committed_text(p, 0));
            fputs(p->committed < 0 ? "none" : world_committed_text(p, p->committed), stdout);
        }
        putchar(';');
    }
}

static void obey(char *line)
{
    static const struct {
        const char *name;
        void (*run)(void);
    } verbs[] = {{"create", create},
                 {"delete", delete},
                 {"clear", clear},
                 {"identify", identify},
                 {"estrange", estrange},
                 {"mute", mute},
                 {"coordinate", coordinate},
                 {"recreate", recreate},
                 {"grow", grow},
                 {"set", set},
                 {"hide", hide},
                 {"lead", lead},
                 {"produce", produce},
                 {"load", load},
                 {"unload", unload},
                 {"deny-probes", deny_probes},
                 {"no-coordinators", lose_coordinators},
                 {"delay-settings", delay_settings},
                 {"spoil-metadata", spoil_metadata},
                 {"unmark", remove_mark},
                 {"restore-mark", restore_mark},
                 {"mark", mark},
                 {"stamp", stamp},
                 {"trim", trim},
                 {"tier", tier},
                 {"truncate", truncate_log},
                 {"roll-back", roll_back},
                 {"drop", drop},
                 {"commit", commit},
                 {"ongoing", list_ongoing},
                 {"time-ongoing", time_ongoing},
                 {"trap", set_trap},
                 {"count", count},
                 {"creations", count_creations},
                 {"dump", dump},
                 {"deny-cluster", deny_cluster},
                 {"deny-offsets", deny_offsets},
                 {"deny-commits", deny_commits},
                 {"deny", deny},
                 {"grant", grant},
                 {"dictate-replicas", dictate_replicas},
                 {"replicas", print_replicas},
                 {"shrink", shrink},
                 {"redpanda", world_be_redpanda},
                 {"topic-ids", show_topic_ids},
                 {"topic-id", set_topic_id},
                 {"fence", fence}};
    size_t i = 0;
    rest = strsep(&line, "\n");
    for (const char *verb = word(); strcmp(verbs[i].name, verb) != 0;)
        if (++i == sizeof verbs / sizeof *verbs)
            abort();
    serve_lock();
    verbs[i].run();
    serve_unlock();
    putchar('\n');
}

int main(void)
{
    char *line = NULL;
    size_t size = 0;
    world_open();
    group_open(true);
    world.takes_records = true;
    serve_begin();
    serve_lock();
    tell_ports = world.edit;
    world.edit = edit_response;
    serve_unlock();
    puts(serve_address());
    while (fflush(stdout) == 0 && getline(&line, &size, stdin) > 0)
        obey(line);
    serve_end();
    free(line);
    return 0;
}
