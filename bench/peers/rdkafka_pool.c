/*
 * As bench/pool.c, with librdkafka: jobs of up to 1,000 messages, whose offsets are stored in order.
 *
 *     rdkafka_pool HOST:PORT TOPIC GROUP RECORDS
 */
#include <librdkafka/rdkafka.h>
#include <stdbool.h>

#include "bench/queue.h"

enum { MESSAGES_MAX = 1000 };

struct job {
    struct job *next;
    atomic_bool is_done;
    ssize_t count;
    rd_kafka_message_t *messages[MESSAGES_MAX];
};

static struct job *oldest, **last = &oldest;
static char why[512];

static void must(bool holds)
{
    if (holds)
        return;
    fprintf(stderr, "rdkafka_pool: failed: %s\n", why);
    exit(1);
}

static uint64_t process(void *job)
{
    struct job *j = job;
    uint64_t sum = 0;
    for (ssize_t i = 0; i < j->count; i++) {
        const rd_kafka_message_t *m = j->messages[i];
        must(m->err == 0);
        sum += sum_of(m->offset, m->payload, m->len);
    }
    j->is_done = true;
    return sum;
}

static void store_finished(void)
{
    for (struct job *j; (j = oldest) != NULL && j->is_done; free(j)) {
        for (ssize_t i = 0; i < j->count; i++) {
            rd_kafka_message_t *m = j->messages[i];
            if (i + 1 == j->count || j->messages[i + 1]->partition != m->partition)
                must(rd_kafka_offset_store(m->rkt, m->partition, m->offset) == 0);
            rd_kafka_message_destroy(m);
        }
        oldest = j->next;
    }
    if (oldest == NULL)
        last = &oldest;
}

static rd_kafka_t *join(char **argv)
{
    const char *const settings[][2] = {{"bootstrap.servers", argv[1]},
                                       {"group.id", argv[3]},
                                       {"auto.offset.reset", "earliest"},
                                       {"enable.auto.offset.store", "false"},
                                       {"fetch.queue.backoff.ms", "10"}};
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
        must(rd_kafka_conf_set(conf, settings[i][0], settings[i][1], why, sizeof why) == 0);
    rd_kafka_t *consumer = rd_kafka_new(RD_KAFKA_CONSUMER, conf, why, sizeof why);
    rd_kafka_topic_partition_list_t *topics = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_list_add(topics, argv[2], RD_KAFKA_PARTITION_UA);
    must(consumer != NULL && rd_kafka_subscribe(consumer, topics) == 0);
    rd_kafka_topic_partition_list_destroy(topics);
    return consumer;
}

int main(int argc, char **argv)
{
    if (argc != 5)
        return 2;
    rd_kafka_t *consumer = join(argv);
    rd_kafka_queue_t *messages = rd_kafka_queue_get_consumer(consumer);
    queue_open();
    for (int64_t left = strtoll(argv[4], NULL, 10); left > 0;) {
        struct job *j = *last = calloc(1, sizeof *j);
        must(j != NULL);
        last = &j->next;
        j->count = rd_kafka_consume_batch_queue(messages, 100, j->messages, MESSAGES_MAX);
        must(j->count >= 0);
        left -= j->count;
        queue_add(j);
        store_finished();
    }
    queue_close();
    store_finished();
    rd_kafka_queue_destroy(messages);
    must(rd_kafka_consumer_close(consumer) == 0);
    rd_kafka_destroy(consumer);
    return 0;
}
