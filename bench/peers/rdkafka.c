/*
 * The same with librdkafka and its defaults.  It uses the callback interface, which usually takes the
 * least time, unless BENCH_INTERFACE is "poll", "batch" or "event".
 *
 *     rdkafka                                         says which librdkafka it is
 *     rdkafka HOST:PORT TOPIC PARTITIONS [SECONDS]    as krc_reader
 */
#include <librdkafka/rdkafka.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/arrival.h"
#include "bench/checksum.h"

static void die(const char *what)
{
    fprintf(stderr, "%s\n", what);
    exit(1);
}

static void set(rd_kafka_conf_t *conf, const char *name, const char *value)
{
    char why[256];
    if (rd_kafka_conf_set(conf, name, value, why, sizeof why) != RD_KAFKA_CONF_OK)
        die(why);
}

/* Larger fetches; the queue then takes as many bytes, and does not make fetching pause. */
static void tune(rd_kafka_conf_t *conf, const char *bytes)
{
    char kilobytes[24];
    snprintf(kilobytes, sizeof kilobytes, "%ld", atol(bytes) / 1024);
    set(conf, "fetch.max.bytes", bytes);
    set(conf, "max.partition.fetch.bytes", bytes);
    set(conf, "queued.max.messages.kbytes", kilobytes);
    set(conf, "queued.min.messages", "10000000");
    set(conf, "fetch.queue.backoff.ms", "1"); /* since 2.2 */
}

/* Waits until the leaders are known.  Without that, or with a start at the log start offset, librdkafka
 * waits half a second before it looks for them again. */
static void load_metadata(rd_kafka_t *consumer, const char *name)
{
    const struct rd_kafka_metadata *metadata;
    rd_kafka_topic_t *topic = rd_kafka_topic_new(consumer, name, NULL);
    if (topic == NULL ||
        rd_kafka_metadata(consumer, 0, topic, &metadata, 10000) != RD_KAFKA_RESP_ERR_NO_ERROR)
        die("metadata");
    rd_kafka_metadata_destroy(metadata);
    rd_kafka_topic_destroy(topic);
}

static rd_kafka_t *open_topic(char **argv, int partitions, bool to_the_end)
{
    char why[256];
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    set(conf, "bootstrap.servers", argv[1]);
    set(conf, "group.id", "bench");
    set(conf, "enable.auto.commit", "false");
    set(conf, "enable.partition.eof", "true");
    if (getenv("BENCH_CA") != NULL) {
        set(conf, "security.protocol", "ssl");
        set(conf, "ssl.ca.location", getenv("BENCH_CA"));
    }
    if (getenv("BENCH_USER") != NULL) {
        set(conf, "security.protocol", "sasl_ssl");
        set(conf, "sasl.mechanism", "PLAIN");
        set(conf, "sasl.username", getenv("BENCH_USER"));
        set(conf, "sasl.password", getenv("BENCH_USER"));
    }
    if (getenv("BENCH_FETCH_BYTES") != NULL)
        tune(conf, getenv("BENCH_FETCH_BYTES"));
    if (to_the_end) /* which it knows by an empty answer, that the broker would keep for 500 ms */
        set(conf, "fetch.wait.max.ms", "10");
    rd_kafka_t *consumer = rd_kafka_new(RD_KAFKA_CONSUMER, conf, why, sizeof why);
    if (consumer == NULL)
        die(why);
    load_metadata(consumer, argv[2]);
    rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(partitions);
    for (int i = 0; i < partitions; i++)
        rd_kafka_topic_partition_list_add(list, argv[2], i)->offset = 0;
    if (rd_kafka_assign(consumer, list) != RD_KAFKA_RESP_ERR_NO_ERROR)
        die("assign");
    rd_kafka_topic_partition_list_destroy(list);
    return consumer;
}

struct reading {
    struct checksum *partitions;
    int ended;
};

static void take(rd_kafka_message_t *m, void *arg)
{
    struct reading *reading = arg;
    if (m->err == RD_KAFKA_RESP_ERR_NO_ERROR)
        checksum_add(&reading->partitions[m->partition], m->offset,
                     rd_kafka_message_timestamp(m, NULL), m->key_len, m->payload, m->len);
    else if (m->err == RD_KAFKA_RESP_ERR__PARTITION_EOF)
        reading->ended++;
    else
        die(rd_kafka_message_errstr(m));
}

static void poll_one(rd_kafka_t *consumer, struct reading *reading)
{
    rd_kafka_message_t *m = rd_kafka_consumer_poll(consumer, 1000);
    if (m != NULL) {
        take(m, reading);
        rd_kafka_message_destroy(m);
    }
}

static void poll_batch(rd_kafka_queue_t *queue, struct reading *reading)
{
    rd_kafka_message_t *messages[1000];
    ssize_t count = rd_kafka_consume_batch_queue(queue, 10, messages, 1000);
    for (ssize_t i = 0; i < count; i++) {
        take(messages[i], reading);
        rd_kafka_message_destroy(messages[i]);
    }
}

static void poll_event(rd_kafka_queue_t *queue, struct reading *reading)
{
    rd_kafka_event_t *event = rd_kafka_queue_poll(queue, 1000);
    if (rd_kafka_event_type(event) == RD_KAFKA_EVENT_FETCH)
        for (const rd_kafka_message_t *m; (m = rd_kafka_event_message_next(event)) != NULL;)
            take((rd_kafka_message_t *)(uintptr_t)m, reading);
    else if (event != NULL && rd_kafka_event_error(event) == RD_KAFKA_RESP_ERR__PARTITION_EOF)
        reading->ended++;
    else if (event != NULL)
        die(rd_kafka_event_error_string(event));
    rd_kafka_event_destroy(event);
}

static void read_all(rd_kafka_t *consumer, struct checksum *partitions, int count)
{
    struct reading reading = {.partitions = partitions};
    rd_kafka_queue_t *queue = rd_kafka_queue_get_consumer(consumer);
    const char *chosen = getenv("BENCH_INTERFACE");
    char interface = chosen != NULL ? chosen[0] : 'c';
    while (reading.ended < count)
        if (interface == 'p')
            poll_one(consumer, &reading);
        else if (interface == 'b')
            poll_batch(queue, &reading);
        else if (interface == 'e')
            poll_event(queue, &reading);
        else if (rd_kafka_consume_callback_queue(queue, 1000, take, &reading) < 0)
            die("consume");
    rd_kafka_queue_destroy(queue);
    checksum_print(partitions, count);
}

static void follow(rd_kafka_t *consumer, double start, double seconds)
{
    for (double left = seconds; left > 0; left = start + seconds - now()) {
        rd_kafka_message_t *m = rd_kafka_consumer_poll(consumer, (int)(left * 1000) + 1);
        if (m != NULL && m->err == RD_KAFKA_RESP_ERR_NO_ERROR)
            print_arrival(m->offset);
        if (m != NULL)
            rd_kafka_message_destroy(m);
    }
}

int main(int argc, char **argv)
{
    double start = now();
    if (argc != 4 && argc != 5) {
        printf("librdkafka %s\n", rd_kafka_version_str());
        return argc != 1;
    }
    int count = atoi(argv[3]);
    struct checksum *partitions = calloc((size_t)count, sizeof *partitions);
    if (partitions == NULL)
        return 1;
    double seconds = argc == 5 ? atof(argv[4]) : 0;
    rd_kafka_t *consumer = open_topic(argv, count, seconds <= 0);
    if (seconds > 0)
        follow(consumer, start, seconds);
    else
        read_all(consumer, partitions, count);
    rd_kafka_consumer_close(consumer);
    rd_kafka_destroy(consumer);
    free(partitions);
    return 0;
}
