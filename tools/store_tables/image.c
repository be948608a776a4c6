/*
 * Opens a store from its bytes in memory.  SQLite opens a database in memory, but not with its
 * write-ahead log.  A replay that was killed, or copied while it ran, has its newest commits there
 * (https://sqlite.org/fileformat2.html#walformat):
 *
 *     log      MAGIC(4) VERSION(4) PAGE-SIZE(4) SEQUENCE(4) SALTS(8) SUMS(8) FRAME...
 *     FRAME    PAGE-NUMBER(4) PAGES(4) SALTS(8) SUMS(8) PAGE
 *
 * PAGES is the size of the database if the frame ends a commit, else 0.  The sums run through the log.
 */
#include "store_tables/image.h"

#include "base/bytes.h"
#include "store/private.h"

/* Before 3.36, SQLite is usually built without this function. */
#pragma weak sqlite3_deserialize

enum { FILE_HEADER = 100, LOG_HEADER = 32, FRAME_HEADER = 24, LOG_MAGIC = 0x377f0682 };

struct log_sums {
    bool is_big_endian;
    uint32_t of[2];
};

static void extend_sums(struct log_sums *sums, const uint8_t *bytes, size_t len)
{
    for (size_t i = 0; i < len / 4; i++) {
        uint32_t word = krc_be32(bytes + 4 * i);
        sums->of[i % 2] +=
            (sums->is_big_endian ? word : __builtin_bswap32(word)) + sums->of[!(i % 2)];
    }
}

static bool has_sums(const uint8_t *stored, const struct log_sums *sums)
{
    return krc_be32(stored) == sums->of[0] && krc_be32(stored + 4) == sums->of[1];
}

/* Returns the last commit frame before the first invalid frame, or NULL. */
static const uint8_t *last_commit_in(struct krc_bytes log, size_t page_size)
{
    const uint8_t *last = NULL;
    if (log.len < LOG_HEADER || (krc_be32(log.data) & ~1u) != LOG_MAGIC ||
        krc_be32(log.data + 8) != page_size)
        return NULL;
    struct log_sums sums = {.is_big_endian = log.data[3] & 1};
    extend_sums(&sums, log.data, LOG_HEADER - 8);
    for (size_t at = LOG_HEADER; log.len - at >= FRAME_HEADER + page_size;
         at += FRAME_HEADER + page_size) {
        const uint8_t *frame = log.data + at;
        extend_sums(&sums, frame, 8);
        extend_sums(&sums, frame + FRAME_HEADER, page_size);
        if (krc_be32(frame) == 0 || memcmp(frame + 8, log.data + 16, 8) != 0 ||
            !has_sums(frame + 16, &sums))
            break;
        if (krc_be32(frame + 4) > 0)
            last = frame;
    }
    return last;
}

static int apply_log(struct krc_store *store, struct krc_buffer *file, struct krc_bytes log,
                     krc_error *error)
{
    size_t page_size = krc_be16(file->data + 16) == 1 ? 65536 : krc_be16(file->data + 16);
    const uint8_t *last = last_commit_in(log, page_size);
    if (last == NULL)
        return KRC_OK;
    uint64_t size = (uint64_t)krc_be32(last + 4) * page_size;
    if (size < FILE_HEADER || size > (uint64_t)file->len + log.len)
        return krc_store_fail_damaged(store, error, "it does not match its write-ahead log");
    KRC_TRY(krc_buffer_reserve(file, (size_t)size, error));
    if (size > file->len)
        memset(file->data + file->len, 0, (size_t)size - file->len);
    file->len = (size_t)size;
    for (const uint8_t *frame = log.data + LOG_HEADER; frame <= last;
         frame += FRAME_HEADER + page_size)
        if (krc_be32(frame) <= krc_be32(last + 4))
            memcpy(file->data + (krc_be32(frame) - 1) * page_size, frame + FRAME_HEADER, page_size);
    return KRC_OK;
}

int krc_store_open_image(struct krc_store **store, const char *name, struct krc_buffer *file,
                         struct krc_bytes log, krc_error *error)
{
    struct krc_store *s = *store = calloc(1, sizeof *s);
    if (s == NULL || (s->path = strdup(name)) == NULL)
        return krc_fail_nomem(error, sizeof *s);
    KRC_TRY(krc_store_require_sqlite(error));
    if (sqlite3_deserialize == NULL)
        return krc_fail(
            error, KRC_E_UNSUPPORTED,
            "cannot read %s: an offset store in a bucket needs SQLite 3.36 or later, but "
            "this process has loaded %s; copy the archive to a local directory",
            name, sqlite3_libversion());
    if (file->len < FILE_HEADER)
        return krc_store_fail_damaged(s, error, "it has no header");
    KRC_TRY(apply_log(s, file, log, error));
    sqlite3_int64 size = (sqlite3_int64)file->len;
    KRC_TRY(krc_store_check_header(name, file->data, size, error));
    file->data[18] = file->data[19] = 1; /* turn off WAL mode in the header */
    if (sqlite3_open_v2(":memory:", &s->db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL) !=
            SQLITE_OK ||
        krc_store_distrust(s->db) != SQLITE_OK ||
        sqlite3_deserialize(s->db, "main", file->data, size, size, SQLITE_DESERIALIZE_READONLY) !=
            SQLITE_OK)
        return krc_store_fail(s, error, "read");
    s->version = (int)krc_be32(file->data + 60);
    return krc_store_require_tables(s, error);
}

int krc_store_open_main_file(struct krc_store **store, const struct krc_store *other,
                             krc_error *error)
{
    enum {
        FLAGS =
            SQLITE_OPEN_READONLY | SQLITE_OPEN_URI | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_PRIVATECACHE
    };
    const char *file = sqlite3_db_filename(other->db, "main");
    *store = NULL;
    if (file == NULL || *file == '\0' || !krc_store_has_wal(file))
        return KRC_E_NOT_FOUND;
    struct krc_store *s = *store = calloc(1, sizeof *s);
    char *uri = krc_store_immutable_uri(file);
    int rc = s == NULL || uri == NULL || (s->path = strdup(other->path)) == NULL
                 ? krc_fail_nomem(error, sizeof *s)
             : sqlite3_open_v2(uri, &s->db, FLAGS, NULL) != SQLITE_OK ||
                     krc_store_distrust(s->db) != SQLITE_OK
                 ? krc_store_fail(s, error, "read")
                 : KRC_OK;
    free(uri);
    sqlite3_int64 version;
    KRC_TRY(rc);
    KRC_TRY(krc_store_query_number(s, "PRAGMA user_version", &version, error));
    s->version = (int)version;
    return krc_store_require_tables(s, error);
}

void krc_store_keep_log(struct krc_store *store)
{
    if (krc_store_has_wal(store->path))
        sqlite3_db_config(store->db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
}
