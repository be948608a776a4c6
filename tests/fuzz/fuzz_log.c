/*
 * A partition's folder, read through the public API.
 *
 *   uint8   flags: 1 read_uncommitted, 2 Kafka 0.7, 4 keep the checksums,
 *           8 also read a log without errors with "skip.corrupt.batches"
 *   uint16  length of the .index, then it
 *   uint16  length of the .txnindex, then it
 *   the rest is the .log, or the .kafka of 0.7
 *
 * Rules: reading ends; offsets ascend, and are within their batch; the account adds up, and counts
 * the delivered records; with "skip.corrupt.batches" there are no errors, and the records before
 * the first corrupt batch are the same as without.
 */
#include <stdlib.h>
#include <string.h>

#include <krc.h>

#include "base/bytes.h"
#include "base/crc.h"
#include "kafka/logdir/cursor.h"
#include "tests/fuzz/fuzz.h"

/* Small reads are faster under a sanitizer, and more batches cross their ends. */
WRAP(int, krc_reader_open, struct krc_reader **reader, const struct krc_log *log,
     int64_t max_batch_bytes, krc_error *error)
{
    KRC_TRY(__real_krc_reader_open(reader, log, max_batch_bytes, error));
    krc_reader_set_read_size(*reader, 384);
    return KRC_OK;
}

/* Each search for a batch would compute the same tables. */
#define ONCE(name)                                  \
    WRAP(void, name, struct krc_crc_powers *powers) \
    {                                               \
        static struct krc_crc_powers known;         \
        if (known.polynomial == 0)                  \
            __real_##name(&known);                  \
        *powers = known;                            \
    }
ONCE(krc_crc32_powers)
ONCE(krc_crc32c_powers)

/* ---- The folder, one for all inputs ---------------------------------------------------------- */

/* Corrects the checksum of each batch, so that krc reads its content. */
static void fix_checksums(uint8_t *log, size_t len)
{
    for (size_t at = 0, size; len - at > 21; at += size) {
        uint8_t *batch = log + at;
        size = 12 + (size_t)krc_be32(batch + 8);
        if (size > len - at || size < 22)
            return;
        bool is_2 = batch[16] == 2;
        uint32_t crc =
            is_2 ? krc_crc32c(0, batch + 21, size - 21) : krc_crc32(0, batch + 16, size - 16);
        uint8_t *stored = batch + (is_2 ? 17 : 12);
        for (int i = 0; i < 4; i++)
            stored[i] = (uint8_t)(crc >> (24 - 8 * i));
    }
}

#define SEGMENT "/t-0/00000000000000000000"

static void write_indexes(struct krc_cursor *in)
{
    static const char *const names[] = {"new" SEGMENT ".index", "new" SEGMENT ".txnindex"};
    static bool exists[COUNT(names)];
    for (size_t i = 0; i < COUNT(names); i++) {
        struct krc_bytes index = fuzz_take(in, fuzz_number(in, 2));
        if (index.len > 0 || exists[i])
            fuzz_write(names[i], index.len > 0 ? index : (struct krc_bytes){0});
        exists[i] = index.len > 0;
    }
}

static void write_folder(const uint8_t *data, size_t size, uint8_t choices)
{
    static const char *const folders[] = {"old", "old/t-0", "new", "new/t-0"};
    static size_t made;
    struct krc_cursor in = krc_cursor(data, size);
    bool is_07 = choices & 2;
    while (made < COUNT(folders))
        fuzz_mkdir(folders[made++]);
    write_indexes(&in);
    size_t len = krc_left(&in);
    uint8_t *log = memcpy(malloc(len + 1), in.p, len);
    if (!is_07 && !(choices & 4))
        fix_checksums(log, len);
    fuzz_write(is_07 ? "old" SEGMENT ".kafka" : "new" SEGMENT ".log", (struct krc_bytes){log, len});
    free(log);
}

/* ---- Reading --------------------------------------------------------------------------------- */

/* The number of records, and their checksum; `part` is the checksum after as many records as
 * another reading has returned. */
struct reading {
    int64_t records, limit;
    bool is_07; /* all messages of a compressed set have its offset */
    uint32_t sum, part;
    int rc;
};

static void take_record(struct reading *r, const struct krc_record *record)
{
    r->sum = krc_crc32c(r->sum, &record->offset, sizeof record->offset);
    r->sum = krc_crc32c(r->sum, &record->timestamp_ms, sizeof record->timestamp_ms);
    r->sum = krc_crc32c(r->sum, record->key.data, record->key.len);
    r->sum = krc_crc32c(r->sum, record->value.data, record->value.len);
    if (++r->records == r->limit)
        r->part = r->sum;
}

static void take_headers(const struct krc_record *record)
{
    struct krc_bytes rest = record->headers;
    struct krc_header header;
    int32_t count = 0;
    while (krc_header_next(&rest, &header))
        count++;
    must(count == record->header_count);
}

static void take_batch(struct reading *r, krc_batch *batch, int64_t *next)
{
    struct krc_batch_info info;
    struct krc_record record;
    int32_t count = 0;
    krc_batch_info(batch, &info);
    for (; krc_next(batch, &record) == 1; count++) {
        must(record.offset >= *next && record.offset < info.next_offset);
        *next = record.offset + !r->is_07;
        take_headers(&record);
        take_record(r, &record);
    }
    must(count == info.records && count > 0);
    *next = info.next_offset;
    krc_release(batch);
}

static void check_account(const krc *handle, const struct reading *r, int64_t next)
{
    struct krc_position at;
    must(krc_position(handle, "t", 0, &at) == KRC_OK);
    const struct krc_account *a = &at.read;
    must(a->delivered + a->aborted + a->control + a->absent + a->lost + a->skipped ==
         a->to - a->from);
    must(r->is_07 ? a->delivered <= r->records : a->delivered == r->records);
    must(a->delivered >= 0 && a->aborted >= 0 && a->control >= 0 && a->absent >= 0 &&
         a->lost >= 0 && a->skipped >= 0);
    must(at.position == a->to && at.position >= next && at.undecided >= 0);
    must(r->rc < 0 || at.position <= at.log_end_offset);
}

static void read_log(krc *handle, struct reading *r, size_t size)
{
    krc_batch *batch;
    int64_t next = 0;
    size_t batches = 0;
    must(krc_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END, NULL) == KRC_OK);
    while ((r->rc = krc_poll(handle, 0, &batch)) == 1) {
        must(++batches <= size);
        take_batch(r, batch, &next);
    }
    must(r->rc == 0 || krc_last_error(handle)->message[0] != '\0');
    check_account(handle, r, next);
}

static void set(krc_config *config, const char *name, const char *value)
{
    must(krc_config_set(config, name, value, NULL) == KRC_OK);
}

static krc *open_handle(uint8_t choices, bool skip)
{
    krc_config *config = krc_config_new();
    krc *handle;
    must(config != NULL);
    set(config, "log.dirs", fuzz_path(choices & 2 ? "old" : "new"));
    set(config, "isolation.level", choices & 1 ? "read_uncommitted" : "read_committed");
    set(config, "log.format", choices & 2 ? "0.7" : "current");
    set(config, "skip.corrupt.batches", skip ? "true" : "false");
    set(config, "receive.message.max.bytes", "1048576");
    set(config, "decompressed.batch.max.bytes", "1048576");
    must(krc_open(&handle, config, NULL) == KRC_OK);
    krc_config_free(config);
    return handle;
}

/* Handles stay open, because opening takes longer than reading; fuzz_checkpoints.c opens them. */
static struct reading read_folder(uint8_t choices, bool skip, int64_t limit, size_t size)
{
    static krc *handles[4][2];
    krc **handle = &handles[choices % 4][skip];
    struct reading r = {.limit = limit, .is_07 = choices & 2};
    if (*handle == NULL)
        *handle = open_handle(choices, skip);
    read_log(*handle, &r, size);
    for (struct krc_event event; krc_event_next(*handle, &event) == 1;)
        continue;
    must(krc_unassign(*handle, "t", 0) == KRC_OK);
    return r;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    write_folder(data + 1, size - 1, data[0]);
    struct reading stopping = read_folder(data[0], false, -1, size);
    if (stopping.rc == 0 && !(data[0] & 8))
        return 0;
    struct reading skipping = read_folder(data[0], true, stopping.records, size);
    must(skipping.rc != KRC_E_CORRUPT);
    must(skipping.records >= stopping.records);
    must(stopping.records == 0 || skipping.part == stopping.sum);
    must(stopping.rc < 0 || skipping.records == stopping.records);
    return 0;
}
