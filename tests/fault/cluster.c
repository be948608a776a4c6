/*
 * The cluster of faults.py: scripted brokers on local sockets.  `cluster CERTIFICATE KEY` prints
 * its address, and then answers each line of standard input with the group's offsets:
 *
 *   begin MODE OFFSETS   a new group with these offsets; MODE: classic, consumer, tls, scram, growing,
 *                        young (only the first batch), emptied (that is deleted), trimmed (all others)
 *   expire               closes all connections, and ends the sessions of all members
 *   spoil HOW            hidden-groups, hidden-settings, hidden-end, aborted-lists, stall, repartition,
 *                        grown, purged or compacted
 *
 * OFFSETS has "OFFSET,EPOCH,METADATA;" for each partition of the topics t and copy.  Once a
 * restore has created a topic, "|CONTENT|BYTES" follows: what a judge compares, and all its state.
 */
#include <inttypes.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/clock.h"
#include "util/json_string.h"
#include "tests/support/broker_produce.h"
#include "tests/support/coordinator.h"
#include "tests/support/serve.h"

enum { PARTITIONS = 2, ALL = 2 * PARTITIONS, RECORDS = 4 /* in a batch */, STEP_MS = 20 * 60000 };
#define FIRST_MS INT64_C(1700000000000)

static struct tlspeer_settings tls;
static bool is_growing;
static void (*serve_edit)(enum krc_api_name api, void *response);

/* Reports a failed assertion of tests/support, without a test runner. */
void __wrap__ck_assert_failed(const char *file, int line, const char *text, const char *format,
                              ...);

void __wrap__ck_assert_failed(const char *file, int line, const char *text, const char *format, ...)
{
    (void)format;
    fprintf(stderr, "%s:%d: %s\n", file, line, text);
    abort();
}

static struct world_partition *partition(int i)
{
    return &world.topics[i / PARTITIONS].partitions[i % PARTITIONS];
}

static void put_at(struct world_partition *p, int64_t ms, int codec, int64_t producer)
{
    struct build_batch batch = {.codec = codec,
                                .base_timestamp = ms,
                                .max_timestamp = ms,
                                .producer_id = producer,
                                .transactional = producer != 0};
    put(p, batch, RECORDS);
}

/* Every codec, two epochs, and transactions that overlap. */
static void fill(struct world_partition *p)
{
    int64_t ms = FIRST_MS;
    put_at(p, ms, KRC_GZIP, 0);
    put_at(p, ms += STEP_MS, KRC_SNAPPY, 7);
    put_at(p, ms += STEP_MS, KRC_NONE, 8);
    put_at(p, ms += STEP_MS, KRC_LZ4, 7);
    put_abort(p, 8);
    world_lead(p, 1);
    put_at(p, ms += STEP_MS, KRC_ZSTD, 0);
    put_commit(p, 7);
    put_at(p, ms + STEP_MS, KRC_NONE, 0);
}

/* In the mode "growing", all but the first batch arrive after the first fetch. */
static void grow(enum krc_api_name api, void *response)
{
    serve_edit(api, response);
    for (int i = 0; i < ALL && api == KRC_API_FETCH && is_growing; i++)
        partition(i)->high = -1;
}

/* The server's side of SCRAM-SHA-256 (RFC 5802) for "user" and "pencil".  It keeps no state, and
 * does not check the client's proof. */
static struct krc_bytes respond_scram(struct krc_bytes message)
{
    static char response[256];
    char text[512], nonce[128];
    uint8_t salted[32], key[32], signature[32];
    snprintf(text, sizeof text, "%.*s", (int)message.len, (const char *)message.data);
    if (sscanf(strstr(text, ",r="), ",r=%127[^,]", nonce) != 1)
        abort();
    if (text[0] == 'n') {
        snprintf(response, sizeof response, "r=%sx,s=c2FsdA==,i=4096", nonce);
        return build_text(response);
    }
    int len = snprintf(text, sizeof text, "n=user,r=%.*s,r=%s,s=c2FsdA==,i=4096,c=biws,r=%s",
                       (int)strlen(nonce) - 1, nonce, nonce, nonce);
    PKCS5_PBKDF2_HMAC("pencil", 6, (const uint8_t *)"salt", 4, 4096, EVP_sha256(), 32, salted);
    HMAC(EVP_sha256(), salted, 32, (const uint8_t *)"Server Key", 10, key, NULL);
    HMAC(EVP_sha256(), key, 32, (const uint8_t *)text, (size_t)len, signature, NULL);
    strcpy(response, "v=");
    EVP_EncodeBlock((uint8_t *)response + 2, signature, 32);
    return build_text(response);
}

/* ---- The topic of a restore ---- */

static struct world_topic *const restored = &world.topics[2];

static void print_bytes(const void *bytes, size_t len)
{
    putchar(' ');
    krc_base64_print(stdout, (struct krc_bytes){bytes, len});
}

static void print_restored(void)
{
    struct world_topic copy = *restored;
    putchar('|');
    for (int i = 0; i < copy.setting_count; i++)
        printf("%s=%s,", copy.settings[i].name, copy.settings[i].value);
    for (struct world_partition *p = copy.partitions; p < copy.partitions + copy.count; p++) {
        printf("%s;", world_committed_text(p, 0));
        printf("%s;", p->committed < 0 ? "no group" : world_committed_text(p, p->committed));
        p->log = (struct krc_buffer){0};
    }
    printf("|%d", world.producer_epoch);
    print_bytes(&copy, sizeof copy);
    for (int i = 0; i < copy.count; i++)
        print_bytes(restored->partitions[i].log.data, restored->partitions[i].log.len);
}

static struct krc_bytes take_bytes(char **text)
{
    static uint8_t bytes[1 << 16];
    size_t len;
    (void)strsep(text, "\"");
    if (!krc_base64_decode(bytes, &len, build_text(strsep(text, "\""))))
        abort();
    return (struct krc_bytes){bytes, len};
}

/* `text` is "|BYTES", or NULL if there is no such topic. */
static void load_restored(char *text)
{
    for (int i = 0; i < restored->count; i++)
        krc_buffer_free(&restored->partitions[i].log);
    memset(restored, 0, sizeof *restored);
    world.topic_count = text == NULL ? 2 : 3;
    world.producer_epoch = text == NULL ? 0 : (int16_t)atoi(strsep(&text, " ") + 1);
    if (text != NULL)
        memcpy(restored, take_bytes(&text).data, sizeof *restored);
    for (int i = 0; i < restored->count; i++) {
        struct krc_bytes log = take_bytes(&text);
        build_append(&restored->partitions[i].log, log.data, log.len);
    }
}

/* ---- Commands ---- */

static void begin(const char *mode, char *offsets)
{
    serve_tls(strcmp(mode, "tls") == 0 ? &tls : NULL);
    serve_lock();
    world.sasl.mechanism = strcmp(mode, "scram") == 0 ? "SCRAM-SHA-256" : NULL;
    world.sasl.respond = respond_scram;
    load_restored(strrchr(offsets, '|'));
    group_close();
    group_open(strcmp(mode, "consumer") != 0);
    group.first_target = group_set("t-0 t-1");
    is_growing = strcmp(mode, "growing") == 0;
    bool is_emptied = strcmp(mode, "emptied") == 0;
    for (int i = 0; i < ALL; i++) {
        struct world_partition *p = partition(i);
        p->high = is_growing || is_emptied || strcmp(mode, "young") == 0 ? RECORDS : -1;
        p->start = is_emptied || strcmp(mode, "trimmed") == 0 ? RECORDS : 0;
        p->committed = atoll(strsep(&offsets, ","));
        p->committed_epoch = atoi(strsep(&offsets, ","));
        snprintf(p->committed_text, sizeof p->committed_text, "%s", strsep(&offsets, ";"));
    }
    serve_unlock();
}

static void expire(void)
{
    serve_reset();
    serve_lock();
    for (int i = 1; i <= GROUP_MEMBERS; i++)
        if (group_m(i)->is_there)
            group_remove(i);
    serve_unlock();
}

static void omit_aborted(enum krc_api_name api, void *response)
{
    struct krc_fetch_response *fetch = response;
    serve_edit(api, response);
    for (int i = 0; api == KRC_API_FETCH && i < fetch->topic_count; i++)
        for (int k = 0; k < fetch->topics[i].partition_count; k++)
            fetch->topics[i].partitions[k].aborted_count = 0;
}

/* Ends the faults once they have lasted longer than krc keeps quiet about them. */
static void recover_late(enum krc_api_name api, void *response)
{
    static int64_t due_ms;
    serve_edit(api, response);
    if (api == KRC_API_FETCH && due_ms == 0)
        due_ms = krc_monotonic_ms() + 8000;
    if (api == KRC_API_FETCH && krc_monotonic_ms() >= due_ms)
        memset(world.faults, 0, sizeof world.faults);
}

static void spoil(const char *how)
{
    serve_lock();
    if (strcmp(how, "hidden-groups") == 0) {
        world.denies_cluster = true;
    } else if (strcmp(how, "hidden-settings") == 0) {
        world_fail_for_ever(KRC_API_DESCRIBE_CONFIGS, -1, KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED, 1);
    } else if (strcmp(how, "hidden-end") == 0) {
        world.topics[0].cleanup = NULL;
        put_hole(partition(0), 2);
    } else if (strcmp(how, "hidden-gap") == 0) {
        world.topics[0].cleanup = NULL;
        put_hole(partition(0), 2);
        partition(0)->roll = partition(0)->end;
        put_plain(partition(0), 1);
    } else if (strcmp(how, "aborted-lists") == 0) {
        world.edit = omit_aborted;
    } else if (strcmp(how, "stall") == 0) {
        world_fail_for_ever(KRC_API_FETCH, 0, KRC_KAFKA_REPLICA_NOT_AVAILABLE, 1);
        world.edit = recover_late;
    } else if (strcmp(how, "repartition") == 0) {
        strcpy(world.topics[0].name, "t-repartition");
    } else if (strcmp(how, "compacted") == 0) {
        world.topics[0].cleanup = "compact";
    } else if (strcmp(how, "grown") == 0) {
        put_at(partition(0), FIRST_MS, KRC_NONE, 0);
    } else if (strcmp(how, "purged") == 0) {
        put_at(partition(0), FIRST_MS, KRC_NONE, 0);
        put_at(partition(0), FIRST_MS, KRC_NONE, 0);
        world_delete(partition(0), partition(0)->end - RECORDS);
    } else {
        abort();
    }
    serve_unlock();
}

static void print_offsets(void)
{
    serve_lock();
    for (int i = 0; i < ALL; i++) {
        const struct world_partition *p = partition(i);
        printf("%" PRId64 ",%" PRId32 ",%s;", p->committed, p->committed_epoch, p->committed_text);
    }
    if (restored->count > 0)
        print_restored();
    serve_unlock();
    putchar('\n');
}

static void obey(char *line)
{
    const char *verb = strsep(&line, " ");
    if (strcmp(verb, "spoil") == 0) {
        spoil(strsep(&line, "\n"));
    } else if (strcmp(verb, "begin") == 0) {
        const char *mode = strsep(&line, " ");
        begin(mode, line);
    } else {
        expire();
    }
    print_offsets();
}

int main(int argc, char **argv)
{
    static char line[1 << 17];
    if (argc != 3) {
        fprintf(stderr, "usage: cluster CERTIFICATE KEY\n");
        return 2;
    }
    tls = (struct tlspeer_settings){.certificate = argv[1], .key = argv[2]};
    world_open();
    world.takes_records = true;
    world_topic("t", PARTITIONS);
    world_topic("copy", PARTITIONS);
    for (int i = 0; i < ALL; i++)
        fill(partition(i));
    serve_begin();
    serve_lock();
    serve_edit = world.edit;
    world.edit = grow;
    serve_unlock();
    puts(serve_address());
    while (fflush(stdout) == 0 && fgets(line, sizeof line, stdin) != NULL)
        obey(line);
    serve_end();
    return 0;
}
