/*
 * Lines of plain and compressed text that arrives in pieces, also from readers that are parked.
 */
#define ZLIB_CONST
#include <stdio.h>
#include <zlib.h>

#include "archive/reading/line_reader.h"
#include "base/bytes.h"
#include "tests/support/build.h"
#include "tests/support/run.h"

enum { LINES = 3000, NEVER = -1 };

static struct krc_buffer text, file;
static size_t read_at, piece;
static krc_error error;

/* A few lines are longer than each of the reader's buffers.  The last has no newline. */
static void setup(void)
{
    for (int i = 0; i < LINES; i++) {
        build_append(&text, "\n", i > 0);
        for (long left = i % 1000 == 999 ? 70000 : random() % 100; left > 0; left--)
            build_append(&text, &"abcdefgh"[random() % 8], 1);
    }
}

static void teardown(void)
{
    krc_buffer_free(&text);
    krc_buffer_free(&file);
}

/* Its header has all optional fields. */
static void add_gzip_member(size_t from, size_t to)
{
    uint8_t name[] = "name";
    gz_header header = {.extra = name, .extra_len = 4, .name = name, .comment = name, .hcrc = 1};
    uInt room = (uInt)(to - from) + 100;
    ck_assert_int_eq(krc_buffer_reserve(&file, file.len + room, &error), KRC_OK);
    z_stream z = {.next_in = text.data + from,
                  .avail_in = (uInt)(to - from),
                  .next_out = file.data + file.len,
                  .avail_out = room};
    ck_assert_int_eq(deflateInit2(&z, 1, Z_DEFLATED, 16 + MAX_WBITS, 8, Z_DEFAULT_STRATEGY), Z_OK);
    ck_assert_int_eq(deflateSetHeader(&z, &header), Z_OK);
    ck_assert_int_eq(deflate(&z, Z_FINISH), Z_STREAM_END);
    file.len += z.total_out;
    deflateEnd(&z);
}

static int read_piece(void *arg, uint8_t *to, size_t len, krc_error *unused)
{
    (void)arg;
    (void)unused;
    len = (size_t)krc_least((int64_t)len, krc_least((int64_t)piece, (int64_t)(file.len - read_at)));
    memcpy(to, file.data + read_at, len);
    read_at += len;
    return (int)len;
}

/* Returns the number of lines, which must be those of the text, and sets the last result. */
static int read_lines(size_t piece_bytes, int parked_after, int *rc)
{
    struct krc_line_reader *reader;
    struct krc_scratch *scratch = NULL;
    struct krc_bytes line;
    int count = 0;
    read_at = 0;
    piece = piece_bytes;
    ck_assert_int_eq(krc_line_reader_open(&reader, read_piece, NULL, &error), KRC_OK);
    for (size_t at = 0;; at += line.len + 1, count++) {
        if (count == parked_after) {
            ck_assert_int_eq(krc_line_reader_park(reader, &scratch, &error), KRC_OK);
            piece = 0; /* a later call of the input would end the text early */
        }
        if ((*rc = krc_line_reader_next(reader, &line, &error)) != 1)
            break;
        ck_assert(at + line.len <= text.len && memcmp(line.data, text.data + at, line.len) == 0);
        ck_assert(at + line.len == text.len || text.data[at + line.len] == '\n');
    }
    krc_line_reader_close(reader);
    krc_scratch_free(scratch);
    return count;
}

static void check_all_lines(size_t piece_bytes, int parked_after)
{
    int rc;
    ck_assert_int_eq(read_lines(piece_bytes, parked_after, &rc), LINES);
    ck_assert_int_eq(rc, 0);
}

START_TEST(a_parked_reader_returns_the_same_lines)
{
    static const int places[] = {NEVER, 0, 1, 999, 1000, LINES - 1, LINES};
    build_append(&file, text.data, text.len);
    for (size_t i = 0; i < sizeof places / sizeof *places; i++)
        check_all_lines(INT32_MAX, places[i]);
}
END_TEST

START_TEST(gzip_members_in_pieces_of_any_size)
{
    const size_t ends[] = {0, 0, 1, 500, 500, 200000, text.len, text.len};
    for (size_t i = 1; i < sizeof ends / sizeof *ends; i++)
        add_gzip_member(ends[i - 1], ends[i]);
    for (size_t size = 1; size < 200000; size += 1 + size / 2)
        check_all_lines(size, size % 2 == 0 ? NEVER : 10);
}
END_TEST

static void check_damage(const char *message)
{
    int rc, count = read_lines(1000, NEVER, &rc);
    ck_assert_int_eq(rc, KRC_E_CORRUPT);
    ck_assert_str_eq(error.message, message);
    error = (krc_error){0};
    ck_assert_int_eq(read_lines(1000, 1, &rc), count);
    ck_assert_int_eq(rc, KRC_E_CORRUPT);
    ck_assert_str_eq(error.message, message);
}

START_TEST(damage_is_reported_after_the_lines_before_it)
{
    add_gzip_member(0, 5000);
    size_t second = file.len;
    add_gzip_member(5000, 10000);
    size_t whole = file.len;
    for (file.len = second + 1; file.len < whole; file.len += whole - file.len > 60 ? 13 : 1)
        check_damage("the compressed data is truncated");
    /* The magic number, the checksum and the length. */
    const size_t places[] = {second, whole - 8, whole - 1};
    for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
        file.data[places[i]] ^= 1;
        check_damage("corrupt gzip data");
        file.data[places[i]] ^= 1;
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_parked_reader_returns_the_same_lines,
                                  gzip_members_in_pieces_of_any_size,
                                  damage_is_reported_after_the_lines_before_it};
    return run_tests("archive: lines", tests, sizeof tests / sizeof *tests, setup, teardown);
}
