/*
 * The usual loop on librdkafka, with the work of an example: it takes 500 records, handles them,
 * and commits.  It runs until it is killed.
 *
 *     usual_loop own_database|daemon|member HOST:PORT TOPIC GROUP DATABASE
 */
#include <err.h>
#include <librdkafka/rdkafka.h>
#include <sqlite3.h>
#include <stdbool.h>
#include <string.h>

enum { RECORDS = 500, PARTITIONS_MAX = 64 };

static sqlite3 *db;
static sqlite3_stmt *statement;
static const char *topic;

static void run(const char *sql)
{
    if (sqlite3_exec(db, sql, NULL, NULL, NULL) != SQLITE_OK)
        errx(1, "%s", sqlite3_errmsg(db));
}

static void insert(int32_t partition, int64_t number)
{
    sqlite3_bind_text(statement, 1, topic, -1, SQLITE_STATIC);
    sqlite3_bind_int(statement, 2, partition);
    sqlite3_bind_int64(statement, 3, number);
    if (sqlite3_step(statement) != SQLITE_DONE || sqlite3_reset(statement) != SQLITE_OK)
        errx(1, "%s", sqlite3_errmsg(db));
}

static void add_totals(rd_kafka_message_t **messages, ssize_t count)
{
    int64_t records[PARTITIONS_MAX] = {0}, bytes[PARTITIONS_MAX] = {0};
    for (ssize_t i = 0; i < count; i++) {
        records[messages[i]->partition]++;
        bytes[messages[i]->partition] += (int64_t)messages[i]->len;
    }
    for (int32_t partition = 0; partition < PARTITIONS_MAX; partition++)
        if (records[partition] > 0) {
            sqlite3_bind_int64(statement, 4, bytes[partition]);
            insert(partition, records[partition]);
        }
}

static void add_rows(rd_kafka_message_t **messages, ssize_t count)
{
    for (ssize_t i = 0; i < count; i++) {
        sqlite3_bind_blob64(statement, 4, messages[i]->payload, messages[i]->len, SQLITE_STATIC);
        insert(messages[i]->partition, messages[i]->offset);
    }
}

static void print_values(rd_kafka_message_t **messages, ssize_t count)
{
    for (ssize_t i = 0; i < count; i++, putchar('\n'))
        fwrite(messages[i]->payload, 1, messages[i]->len, stdout);
    fflush(stdout);
}

static const struct work {
    const char *name;
    void (*handle)(rd_kafka_message_t **messages, ssize_t count);
    const char *tables, *insert; /* NULL: there is no database, and a timer commits */
} works[] = {
    {"own_database", add_totals,
     "CREATE TABLE totals (topic, partition, records, bytes, PRIMARY KEY (topic, partition))",
     "INSERT INTO totals VALUES (?1, ?2, ?3, ?4) ON CONFLICT (topic, partition) DO UPDATE "
     "SET records = records + ?3, bytes = bytes + ?4"},
    {"daemon", add_rows,
     "CREATE TABLE records (topic, partition, offset, value);"
     "CREATE TABLE bad_records (topic, partition, offset, value, why);"
     "CREATE INDEX bad_offsets ON bad_records (offset)",
     "INSERT INTO records SELECT ?1, ?2, ?3, ?4 WHERE NOT EXISTS (SELECT 1 FROM bad_records "
     "WHERE (topic, partition, offset, value) IS (?1, ?2, ?3, ?4))"},
    {"member", print_values, NULL, NULL},
};

static rd_kafka_t *open_consumer(const char *servers, const char *group, bool has_timer)
{
    char why[512];
    const struct rd_kafka_metadata *metadata;
    const char *const settings[][2] = {{"bootstrap.servers", servers},
                                       {"group.id", group},
                                       {"enable.auto.commit", has_timer ? "true" : "false"},
                                       {"fetch.queue.backoff.ms", "10"}};
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
        if (rd_kafka_conf_set(conf, settings[i][0], settings[i][1], why, sizeof why) != 0)
            errx(1, "%s", why);
    rd_kafka_t *consumer = rd_kafka_new(RD_KAFKA_CONSUMER, conf, why, sizeof why);
    if (consumer == NULL ||
        rd_kafka_metadata(consumer, 0, rd_kafka_topic_new(consumer, topic, NULL), &metadata,
                          10000) != 0)
        errx(1, "cannot describe %s", topic);
    rd_kafka_topic_partition_list_t *all = rd_kafka_topic_partition_list_new(PARTITIONS_MAX);
    for (int i = 0; i < metadata->topics[0].partition_cnt && i < PARTITIONS_MAX; i++)
        rd_kafka_topic_partition_list_add(all, topic, i)->offset = 0;
    if (rd_kafka_assign(consumer, all) != 0)
        errx(1, "cannot assign %s", topic);
    return consumer;
}

int main(int argc, char **argv)
{
    const struct work *work = NULL;
    for (size_t i = 0; argc == 6 && i < sizeof works / sizeof *works; i++)
        work = strcmp(works[i].name, argv[1]) == 0 ? &works[i] : work;
    if (work == NULL)
        errx(2, "usage: usual_loop EXAMPLE HOST:PORT TOPIC GROUP DATABASE");
    topic = argv[3];
    if (work->tables != NULL) {
        sqlite3_open(argv[5], &db);
        sqlite3_busy_timeout(db, 60000);
        run(work->tables);
        sqlite3_prepare_v2(db, work->insert, -1, &statement, NULL);
    }
    rd_kafka_t *consumer = open_consumer(argv[2], argv[4], db == NULL);
    for (rd_kafka_queue_t *queue = rd_kafka_queue_get_consumer(consumer);;) {
        rd_kafka_message_t *messages[RECORDS];
        ssize_t count = rd_kafka_consume_batch_queue(queue, 100, messages, RECORDS);
        for (ssize_t i = 0; i < count; i++)
            if (messages[i]->err != 0)
                errx(1, "%s", rd_kafka_message_errstr(messages[i]));
        if (db == NULL) {
            work->handle(messages, count);
        } else if (count > 0) {
            run("BEGIN IMMEDIATE");
            work->handle(messages, count);
            run("COMMIT");
            if (rd_kafka_commit(consumer, NULL, 0) != 0)
                errx(1, "cannot commit");
        }
        for (ssize_t i = 0; i < count; i++)
            rd_kafka_message_destroy(messages[i]);
    }
}
