/*
 * Reads a topic of a cluster with krc to its present end, and prints a checksum:
 *
 *     krc_reader                                        prints the version of krc
 *     krc_reader HOST:PORT TOPIC PARTITIONS             "N records, checksum X"
 *     krc_reader HOST:PORT TOPIC PARTITIONS SECONDS     follows it for SECONDS (bench/arrival.h)
 *
 * With BENCH_CA in the environment it uses TLS, and trusts that CA.  With BENCH_USER too, it logs
 * in with SASL PLAIN, and that name as its password.
 */
#include <krc.h>
#include <stdio.h>
#include <stdlib.h>

#include "bench/arrival.h"
#include "bench/checksum.h"

static void add_batch(struct checksum *partitions, krc_batch *batch)
{
    struct krc_batch_info info;
    struct krc_record r;
    krc_batch_info(batch, &info);
    struct checksum checksum = partitions[info.partition];
    while (krc_next(batch, &r) == 1)
        checksum_add(&checksum, r.offset, r.timestamp_ms, r.key.len, r.value.data, r.value.len);
    partitions[info.partition] = checksum;
}

static int configure(krc_config *config, const char *server, krc_error *error)
{
    const char *authority = getenv("BENCH_CA"), *user = getenv("BENCH_USER");
    const char *secure = user != NULL ? "SASL_SSL" : "SSL";
    const char *settings[][2] = {
        {"bootstrap.servers", server},
        {"security.protocol", authority != NULL ? secure : NULL},
        {"ssl.truststore.location", authority},
        {"sasl.mechanism", user != NULL ? "PLAIN" : NULL},
        {"sasl.username", user},
        {"sasl.password", user},
    };
    int rc = KRC_OK;
    for (size_t i = 0; rc >= 0 && i < sizeof settings / sizeof *settings; i++)
        if (settings[i][1] != NULL)
            rc = krc_config_set(config, settings[i][0], settings[i][1], error);
    return rc;
}

static int open_topic(krc **consumer, char **argv, int partitions, int64_t until, krc_error *error)
{
    krc_config *config = krc_config_new();
    int rc = config == NULL ? KRC_E_NOMEM : configure(config, argv[1], error);
    if (rc >= 0)
        rc = krc_open(consumer, config, error);
    for (int i = 0; rc >= 0 && i < partitions; i++)
        rc = krc_assign(*consumer, argv[2], i, 0, until, error);
    krc_config_free(config);
    return rc;
}

static int read_all(krc *consumer, struct checksum *partitions, int count)
{
    krc_batch *batch;
    int rc;
    while ((rc = krc_poll(consumer, -1, &batch)) == 1) {
        add_batch(partitions, batch);
        krc_release(batch);
    }
    checksum_print(partitions, count);
    return rc;
}

static int follow(krc *consumer, double start, double seconds)
{
    krc_batch *batch;
    struct krc_record record;
    int rc = 0;
    for (double left = seconds; rc >= 0 && left > 0; left = start + seconds - now()) {
        rc = krc_poll(consumer, (int)(left * 1000) + 1, &batch);
        if (rc == 1) {
            while (krc_next(batch, &record) == 1)
                print_arrival(record.offset);
            krc_release(batch);
        }
    }
    return rc;
}

int main(int argc, char **argv)
{
    double start = now();
    krc_error error = {0};
    krc *consumer = NULL;
    if (argc != 4 && argc != 5) {
        puts("krc " KRC_VERSION);
        return argc != 1;
    }
    int count = atoi(argv[3]);
    struct checksum *partitions = calloc((size_t)count, sizeof *partitions);
    if (partitions == NULL)
        return 1;
    bool follows = argc == 5;
    int rc = open_topic(&consumer, argv, count, follows ? KRC_NO_END : KRC_PRESENT_END, &error);
    if (rc >= 0) {
        rc = follows ? follow(consumer, start, atof(argv[4]))
                     : read_all(consumer, partitions, count);
        error = *krc_last_error(consumer);
    }
    if (rc < 0)
        fprintf(stderr, "%s: %s\n", krc_code_name(rc), error.message);
    krc_close(consumer);
    free(partitions);
    return rc < 0;
}
