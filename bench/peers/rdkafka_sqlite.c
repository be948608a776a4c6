/*
 * The usual loop on librdkafka that copies a topic into SQLite until it is killed.  It has prepared
 * statements, and stores the offsets in each transaction.  INSERT gets the time and the value.
 *
 *     rdkafka-sqlite RECORDS INSERT DATABASE SERVERS GROUP TOPIC
 */
#include <err.h>
#include <librdkafka/rdkafka.h>
#include <sqlite3.h>
#include <stdlib.h>

enum { RECORDS_MAX = 5000, PARTITIONS_MAX = 64 };

static sqlite3 *db;
static sqlite3_stmt *insert, *store_offset;

static void check(int rc)
{
    if (rc != SQLITE_OK && rc != SQLITE_DONE)
        errx(1, "%s", sqlite3_errmsg(db));
}

static void run(sqlite3_stmt *statement)
{
    check(sqlite3_step(statement));
    check(sqlite3_reset(statement));
}

static void save(rd_kafka_message_t **messages, ssize_t count)
{
    int64_t next_offsets[PARTITIONS_MAX] = {0};
    check(sqlite3_exec(db, "BEGIN IMMEDIATE", NULL, NULL, NULL));
    for (ssize_t i = 0; i < count; i++) {
        rd_kafka_message_t *m = messages[i];
        if (m->err != 0 || m->partition >= PARTITIONS_MAX)
            errx(1, "partition %d: %s", m->partition, rd_kafka_err2str(m->err));
        check(sqlite3_bind_int64(insert, 1, rd_kafka_message_timestamp(m, NULL)));
        check(sqlite3_bind_text(insert, 2, m->payload, (int)m->len, SQLITE_STATIC));
        run(insert);
        next_offsets[m->partition] = m->offset + 1;
        rd_kafka_message_destroy(m);
    }
    for (int p = 0; p < PARTITIONS_MAX; p++)
        if (next_offsets[p] > 0) {
            check(sqlite3_bind_int(store_offset, 1, p));
            check(sqlite3_bind_int64(store_offset, 2, next_offsets[p]));
            run(store_offset);
        }
    check(sqlite3_exec(db, "COMMIT", NULL, NULL, NULL));
}

static rd_kafka_queue_t *join(const char *servers, const char *group, const char *topic)
{
    const char *const settings[][2] = {{"bootstrap.servers", servers},
                                       {"group.id", group},
                                       {"auto.offset.reset", "earliest"},
                                       {"enable.auto.commit", "false"},
                                       {"fetch.queue.backoff.ms", "10"}};
    char why[512] = "cannot subscribe";
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
        if (rd_kafka_conf_set(conf, settings[i][0], settings[i][1], why, sizeof why) != 0)
            errx(1, "%s", why);
    rd_kafka_t *consumer = rd_kafka_new(RD_KAFKA_CONSUMER, conf, why, sizeof why);
    rd_kafka_topic_partition_list_t *topics = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_list_add(topics, topic, RD_KAFKA_PARTITION_UA);
    if (consumer == NULL || rd_kafka_subscribe(consumer, topics) != 0)
        errx(1, "%s", why);
    rd_kafka_topic_partition_list_destroy(topics);
    return rd_kafka_queue_get_consumer(consumer);
}

int main(int argc, char **argv)
{
    size_t records = argc == 7 ? strtoul(argv[1], NULL, 10) : 0;
    if (records == 0 || records > RECORDS_MAX)
        errx(2, "usage: rdkafka-sqlite RECORDS INSERT DATABASE SERVERS GROUP TOPIC");
    check(sqlite3_open_v2(argv[3], &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL));
    check(sqlite3_busy_timeout(db, 5000));
    check(sqlite3_exec(db, "CREATE TABLE IF NOT EXISTS offsets (p INTEGER PRIMARY KEY, o)", NULL,
                       NULL, NULL));
    check(sqlite3_prepare_v2(db, argv[2], -1, &insert, NULL));
    check(sqlite3_prepare_v2(db, "REPLACE INTO offsets VALUES (?, ?)", -1, &store_offset, NULL));
    for (rd_kafka_queue_t *queue = join(argv[4], argv[5], argv[6]);;) {
        rd_kafka_message_t *messages[RECORDS_MAX];
        ssize_t count = rd_kafka_consume_batch_queue(queue, 100, messages, records);
        if (count > 0)
            save(messages, count);
    }
}
