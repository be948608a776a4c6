/*
 * An archive that lies about itself.  The input is SQL, a NUL, and the content of the file that the
 * manifest lists.  The SQL changes a small, valid krc.db.  The same content is also laid over that
 * store's write-ahead log, and opened as that of an uploaded one.
 *
 * Rules: if krc verify finds nothing, a consumer gets all records without a loss; their offsets ascend.
 */
#include <sqlite3.h>
#include <stdio.h>

#include "backup/verify/archive.h"
#include "store_tables/histories.h"
#include "store_tables/image.h"
#include "store_tables/snapshot.h"
#include "tests/fuzz/fuzz.h"

static const char rows[] =
    "INSERT INTO settings VALUES ('format', 'jsonl'), ('compression', 'none'), ('encoding', "
    "'text'),"
    " ('isolation.level', 'read_committed');"
    "INSERT INTO histories VALUES ('g', 't', 0, 1, NULL, 0, 9, 2, 7, 0, 0, 0, 0);"
    "INSERT INTO files (topic, partition, history, first_offset, last_offset, records, bytes,"
    " finished, name) VALUES ('t', 0, 1, 0, 1, 2, %zu, 1, 't-0.jsonl')";

static int only_rows(void *arg, int action, const char *a, const char *b, const char *c,
                     const char *d)
{
    (void)arg, (void)a, (void)b, (void)c, (void)d;
    bool is_allowed = action == SQLITE_INSERT || action == SQLITE_UPDATE ||
                      action == SQLITE_DELETE || action == SQLITE_READ;
    return is_allowed ? SQLITE_OK : SQLITE_DENY;
}

static void write_store(struct krc_bytes changes, size_t bytes, struct krc_buffer *image)
{
    struct krc_store *store;
    char sql[2048];
    sqlite3_int64 size;
    must(krc_store_open_in_memory(&store, "fuzz", NULL) == KRC_OK);
    sqlite3 *db = krc_store_connection(store);
    snprintf(sql, sizeof sql, rows, bytes);
    must(sqlite3_exec(db, sql, NULL, NULL, NULL) == SQLITE_OK);
    snprintf(sql, sizeof sql, "%.*s", (int)changes.len,
             changes.len > 0 ? (const char *)changes.data : "");
    sqlite3_set_authorizer(db, only_rows, NULL);
    sqlite3_exec(db, sql, NULL, NULL, NULL);
    sqlite3_set_authorizer(db, NULL, NULL);
    uint8_t *data = sqlite3_serialize(db, "main", &size, 0);
    must(data != NULL && krc_buffer_append(image, data, (size_t)size, NULL) == KRC_OK);
    fuzz_write("krc.db", (struct krc_bytes){image->data, image->len});
    sqlite3_free(data);
    krc_store_close(store);
}

/* A log of one frame with right sums: the content has its page number, the size, and the page. */
static void open_with_log(struct krc_buffer *image, struct krc_cursor content)
{
    enum { FRAME = 32, PAGE = FRAME + 24, PAGE_SIZE = 4096 };
    uint8_t log[PAGE + PAGE_SIZE] = {0x37, 0x7f, 0x06, 0x83};
    uint32_t sums[2] = {0};
    struct krc_store *store;
    krc_error error;
    krc_put_be32(log + 8, PAGE_SIZE);
    krc_put_be64(log + FRAME, fuzz_number(&content, 8));
    for (size_t at = PAGE; at < sizeof log; at++)
        log[at] = (uint8_t)fuzz_number(&content, 1);
    for (size_t at = 0, i = 0; at < sizeof log; at += 4, i = !i)
        if (at < FRAME - 8 || (at >= FRAME && at < FRAME + 8) || at >= PAGE)
            sums[i] += krc_be32(log + at) + sums[!i];
    krc_put_be64(log + PAGE - 8, (uint64_t)sums[0] << 32 | sums[1]);
    int rc =
        krc_store_open_image(&store, "image", image, (struct krc_bytes){log, sizeof log}, &error);
    if (fuzz_succeeded(rc, &error))
        (void)fuzz_succeeded(krc_store_begin_snapshot(store, &error), &error);
    krc_store_close(store);
}

static bool is_proven(const krc_config *config, const char *path)
{
    struct krc_findings findings = {0};
    struct krc_archives *archives;
    krc_error error;
    int rc = krc_archives_open(&archives, &path, 1, config, &KRC_ALL_FILES, &error);
    if (rc >= 0)
        rc = krc_verify_archives(
            archives, &(struct krc_archive_checks){krc_options_cover, .findings = &findings},
            &error);
    bool is_good = fuzz_succeeded(rc, &error) && archives->count == 1 &&
                   krc_findings_first_problem(&findings) == NULL;
    krc_findings_clear(&findings);
    krc_archives_close(archives);
    return is_good;
}

static void consume(krc *consumer, bool is_whole)
{
    struct krc_offset_query queries[] = {{"t", 0, KRC_OFFSET_FOR_TIME, .timestamp_ms = 5},
                                         {"t", 0, .kind = KRC_MAX_TIMESTAMP_OFFSET}};
    struct krc_record record;
    struct krc_event event;
    krc_batch *batch;
    int rc;
    (void)!krc_list_offsets(consumer, queries, COUNT(queries), NULL);
    if (krc_assign(consumer, "t", 0, KRC_EARLIEST, KRC_NO_END, NULL) < 0)
        return;
    for (int64_t last = 0; (rc = krc_poll(consumer, 0, &batch)) == 1; krc_release(batch))
        for (; krc_next(batch, &record) == 1; last = record.offset)
            must(record.offset >= last);
    /* A sound archive may have a later history, or a stuck transaction. */
    must(fuzz_succeeded(rc, krc_last_error(consumer)) || rc == KRC_E_INCOMPLETE || !is_whole);
    while (krc_event_next(consumer, &event) == 1)
        must(event.type != KRC_EVENT_LOST || !is_whole);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct krc_cursor in = krc_cursor(data, size);
    struct krc_bytes changes = fuzz_until(&in, '\0'), content = {in.p, (size_t)(in.end - in.p)};
    struct krc_buffer image = {0};
    krc *consumer = NULL;
    krc_error error;
    krc_use_archives();
    write_store(changes, content.len, &image);
    open_with_log(&image, in);
    krc_buffer_free(&image);
    fuzz_mkdir("t-0");
    fuzz_write("t-0/00000000000000000000.log", content);
    fuzz_write("t-0.jsonl", content);
    krc_config *config = krc_config_new();
    must(config != NULL && krc_config_add_log_dir(config, fuzz_path("."), NULL) == KRC_OK);
    if (fuzz_succeeded(krc_open(&consumer, config, &error), &error))
        consume(consumer, is_proven(config, fuzz_path(".")));
    krc_close(consumer);
    krc_config_free(config);
    return 0;
}
