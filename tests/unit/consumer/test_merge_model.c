/*
 * Reads random logs with and without merging, from a cluster, a directory and an archive.  Both
 * readers must see the same records, events and errors in the same order, and store the same accounts.
 *
 * FIRST_SEED and SEEDS choose the runs.
 */
#include <sqlite3.h>
#include <stdio.h>

#include "tests/support/makelog.h"
#include "tests/support/online.h"

enum source { CLUSTER, DIRECTORY, ARCHIVE, SOURCES };
enum { PRODUCERS = 3 };

static uint64_t random_state;

static int pick(int count)
{
    random_state = random_state * 6364136223846793005U + 1442695040888963407U;
    return (int)((random_state >> 33) % (unsigned)count);
}

/* ---- The log --------------------------------------------------------------------------------- */

static void put_compacted(void)
{
    const struct build_record kept[] = {{1, .value = build_text("a")},
                                        {3, .value = build_text("b")}};
    struct krc_buffer bytes = {0};
    build_batch(&bytes, &(struct build_batch){p0->end, 4, p0->epoch, .records = kept, .count = 2});
    put_bytes(p0, &bytes, p0->end + 5);
    krc_buffer_free(&bytes);
}

/* Breaks the checksum of the newest batch, or else the length of its first record. */
static void damage(size_t position)
{
    uint8_t *batch = p0->log.data + position;
    batch[KRC_BATCH_HEADER_V2] ^= 0x41;
    if (pick(2))
        build_fix_crc(batch);
}

static void fill_log(enum source source)
{
    bool is_open[PRODUCERS] = {0}, is_compacted = pick(3) == 0, is_damaged = pick(2);
    put_plain(p0, 1);
    for (int i = 0; i < 80; i++) {
        int choice = pick(40), producer = pick(PRODUCERS);
        size_t position = p0->log.len;
        bool ends = choice < 12 && is_open[producer];
        if (ends)
            (pick(3) ? put_commit : put_abort)(p0, 1 + producer);
        else if (choice < 18)
            put_txn(p0, 1 + producer, 1 + pick(3));
        else if (choice == 18)
            world_lead(p0, 1);
        else if (choice == 19)
            put_hole(p0, 2);
        else if (choice < 23 && is_compacted)
            put_compacted();
        else
            put(p0, (struct build_batch){.codec = pick(5), .log_append_time = choice == 39},
                1 + pick(2) * pick(9));
        is_open[producer] = !ends && (is_open[producer] || choice < 18);
        /* The scripted broker has to read the markers itself. */
        if (is_damaged && pick(25) == 0 && p0->log.len > position && !(ends && source == CLUSTER))
            damage(position);
    }
    for (int producer = 0; producer < PRODUCERS; producer++)
        if (is_open[producer])
            put_commit(p0, 1 + producer);
    put_plain(p0, 1);
}

static void use_directory(const char *name)
{
    krc_config_free(config);
    config = krc_config_new();
    set("log.dirs", tempdir_path("%s", name));
}

static void archive_directory(void)
{
    struct krc_replay_partition all = {"t", 0, KRC_EARLIEST, KRC_NO_END};
    char *to = strdup(tempdir_path("archive"));
    krc_replay_options options = {
        .to = to, .format = KRC_REPLAY_SEGMENT, .partitions = &all, .partition_count = 1};
    set("skip.corrupt.batches", "true");
    ck_assert_msg(krc_replay(config, &options, &error) >= 0, "%s", error.message);
    free(to);
    use_directory("archive");
}

/* ---- A reader -------------------------------------------------------------------------------- */

static int print_row(void *out, int count, char **values, char **names)
{
    for (int i = 0; i < count; i++)
        fprintf(out, "%s=%s%c", names[i], values[i], i + 1 < count ? ' ' : '\n');
    return 0;
}

static void commit(sqlite3 *db, FILE *out)
{
    ck_assert_msg(krc_commit(handle, &error) == 0, "%s", error.message);
    fprintf(out, "commit %d: ", (int)position(0).committed);
    const char *sql =
        "SELECT delivered, aborted, control, absent, lost, skipped FROM krc_histories";
    ck_assert_int_eq(sqlite3_exec(db, sql, print_row, out, NULL), SQLITE_OK);
}

/* Commits the offsets of some records, which means that all earlier ones are finished. */
static void work_on(krc_batch *batch, sqlite3 *db, FILE *out)
{
    struct krc_batch_info info;
    krc_batch_info(batch, &info);
    for (struct krc_record r; krc_next(batch, &r) == 1; info.records--) {
        fprintf(out, "%d %.*s %d %d\n", (int)r.offset, (int)r.value.len, (const char *)r.value.data,
                (int)info.leader_epoch, (int)info.timestamp_type);
        if (r.offset % 7 != 3)
            continue;
        ck_assert_msg(krc_ack_batch(batch, r.offset, &error) == 0, "%s", error.message);
        commit(db, out);
    }
    ck_assert_int_eq(info.records, 0);
    krc_done(batch);
}

static char *read_log(const char *merged, int64_t until, int *batches)
{
    char *text;
    size_t len;
    sqlite3 *db;
    FILE *out = open_memstream(&text, &len);
    set("batch.merge.records", merged);
    open_consumer();
    ck_assert_int_eq(sqlite3_open(":memory:", &db), SQLITE_OK);
    ck_assert_int_eq(krc_store_sqlite_attach(handle, db, &error), KRC_OK);
    consume_assign(handle, "t", 0, KRC_EARLIEST, until);
    while (!krc_ended(handle)) {
        krc_batch *batch;
        int rc = krc_poll(handle, SOON_MS, &batch);
        for (struct krc_event e; krc_event_next(handle, &e) == 1;)
            if (e.partition == 0)
                fprintf(out, "%s %d-%d: %s\n", krc_event_name(e.type), (int)e.from, (int)e.to,
                        e.message);
        if (rc < 0)
            fprintf(out, "error: %s\n", krc_last_error(handle)->message);
        if (rc == 1)
            work_on(batch, db, out);
        *batches += rc == 1;
    }
    commit(db, out);
    krc_close(handle);
    handle = NULL;
    sqlite3_close(db);
    fclose(out);
    return text;
}

/* Returns how many polls the merging has saved. */
static int compare_readers(enum source source, unsigned seed)
{
    int plain_batches = 0, merged_batches = 0;
    random_state = seed;
    begin();
    serve_lock();
    fill_log(source);
    serve_unlock();
    if (source != CLUSTER) {
        tempdir_mkdir("data");
        tempdir_mkdir("data/t-0");
        build_append(&make_bytes, p0->log.data, p0->log.len);
        make_segment(0);
        krc_buffer_free(&make_bytes);
        use_directory("data");
    }
    if (source == ARCHIVE)
        archive_directory();
    set("skip.corrupt.batches", pick(3) ? "true" : "false");
    set("isolation.level", pick(5) ? "read_committed" : "read_uncommitted");
    set("max.poll.records", pick(3) ? "1000" : "5");
    int64_t until = pick(2) ? p0->end : 1 + pick((int)p0->end);
    char *plain = read_log("0", until, &plain_batches);
    char *merged = read_log(pick(2) ? "500" : "8", until, &merged_batches);
    size_t same = 0;
    while (plain[same] != '\0' && plain[same] == merged[same])
        same++;
    ck_assert_msg(plain[same] == merged[same], "seed %u:\n%.400s\nbut merged:\n%.400s", seed,
                  plain + same, merged + same);
    free(plain);
    free(merged);
    end();
    return plain_batches - merged_batches;
}

START_TEST(merging_changes_only_the_number_of_polls)
{
    int saved = 0;
    for (unsigned i = 0; i < env_number("SEEDS", 40); i++)
        saved += compare_readers((enum source)_i, env_number("FIRST_SEED", 1) + i);
    ck_assert_int_gt(saved, 0);
}
END_TEST

int main(void)
{
    krc_use_archives();
    TCase *tc = begin_tests("consumer/merge_model", NULL, NULL);
    tcase_add_loop_test(tc, merging_changes_only_the_number_of_polls, 0, SOURCES);
    return end_tests("consumer/merge_model", tc);
}
