/*
 * Counts the records of a topic in the application's own SQLite database, and commits the offsets
 * in the same transaction, so that each record is counted exactly once, however the program ends.
 *
 *     own_database HOST:PORT|LOG-DIRECTORY TOPIC totals.db [--follow]
 *
 * It stops at the present end of the topic.  With --follow, it reads a cluster until it is killed.
 */
#include <err.h>
#include <krc.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>

enum { TRANSACTION_RECORDS = 500 };

static sqlite3 *db;
static krc_error error;
static bool incomplete; /* records are missing, or may be; krc prints which ones */

/*
 * After a failure, exiting rolls the open transaction back, together with its offsets.  If records are
 * missing, the transaction must still commit, or else each run would repeat its work and its error.
 */
static int check(int rc)
{
    bool are_missing = rc == KRC_E_LOST || rc == KRC_E_INCOMPLETE;
    if (rc < 0 && !are_missing)
        errx(1, "%s", error.message);
    incomplete |= are_missing;
    return rc;
}

static void run(const char *sql, int (*on_row)(void *, int, char **, char **))
{
    if (sql == NULL || sqlite3_exec(db, sql, on_row, NULL, NULL) != SQLITE_OK)
        errx(1, "%s", sql == NULL ? "out of memory" : sqlite3_errmsg(db));
}

/* The consecutive records of one partition. */
struct sum {
    const char *topic;
    int partition;
    long long records, bytes;
};

static void save(const struct sum *sum)
{
    if (sum->records == 0)
        return;
    char *sql = sqlite3_mprintf("INSERT INTO totals VALUES (%Q, %d, %lld, %lld) "
                                "ON CONFLICT (topic, partition) DO UPDATE "
                                "SET records = records + excluded.records, "
                                "bytes = bytes + excluded.bytes",
                                sum->topic, sum->partition, sum->records, sum->bytes);
    run(sql, NULL);
    sqlite3_free(sql);
}

/* Waits for a record, and then counts it and those that are ready, in one transaction. */
static void count_next(krc *consumer)
{
    struct krc_message m;
    struct sum sum = {0};
    int rc = check(krc_read(consumer, -1, &m, &error));
    run("BEGIN IMMEDIATE", NULL);
    for (int n = 1; rc == 1; n++) {
        if (sum.records == 0 || m.partition != sum.partition) {
            save(&sum);
            sum = (struct sum){m.topic, m.partition, 0, 0};
        }
        sum.records++;
        sum.bytes += (long long)m.record.value.len;
        rc = n < TRANSACTION_RECORDS ? check(krc_read(consumer, 0, &m, &error)) : 0;
    }
    save(&sum);
    check(krc_commit(consumer, &error));
    run("COMMIT", NULL);
}

static int print_total(void *arg, int columns, char **values, char **names)
{
    (void)arg;
    (void)columns;
    (void)names;
    printf("%s-%s: %s records, %s bytes\n", values[0], values[1], values[2], values[3]);
    return 0;
}

int main(int argc, char **argv)
{
    krc *consumer;
    if (argc != 4 && (argc != 5 || strcmp(argv[4], "--follow") != 0))
        errx(2, "usage: own_database HOST:PORT|LOG-DIRECTORY TOPIC DATABASE [--follow]");
    const char *source = strchr(argv[1], '/') != NULL ? "log.dirs" : "bootstrap.servers";
    const char *topic = argv[2];
    if (sqlite3_open(argv[3], &db) != SQLITE_OK)
        errx(1, "cannot open %s: %s", argv[3], sqlite3_errmsg(db));
    sqlite3_busy_timeout(db, 60000); /* krc offsets, or a report, may be reading it */
    run("CREATE TABLE IF NOT EXISTS totals (topic, partition, records, bytes, "
        "PRIMARY KEY (topic, partition))",
        NULL);
    check(krc_open_with(&consumer, (const char *[]){source, argv[1], NULL}, &error));
    check(krc_store_sqlite_attach(consumer, db, &error));
    check(krc_load_topics(consumer, &topic, 1, &error)); /* the topic must exist */
    check(krc_subscribe(consumer, topic, KRC_STORED, argc == 5 ? KRC_NO_END : KRC_PRESENT_END,
                        &error));

    while (!krc_ended(consumer))
        count_next(consumer);
    krc_close(consumer);
    run("SELECT * FROM totals ORDER BY 1, 2", print_total);
    sqlite3_close(db);
    if (fflush(stdout) != 0 || ferror(stdout))
        err(1, "cannot write");
    return incomplete ? 3 : 0;
}
