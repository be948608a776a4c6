/*
 * Ranges of expired offsets, against a flag for each offset; and their record.
 */
#include "archive/expiry.h"
#include "base/bytes.h"
#include "tests/unit/archive/watched.h"

enum { OFFSETS = 12 };

static struct krc_expired expired, loaded;
static const struct krc_expiry_key key = {"t", 1, 2, "origin"};

static void teardown(void)
{
    free(expired.list);
    free(loaded.list);
    krc_storage_close(storage);
}

static void add(int64_t from, int64_t next, int64_t reach)
{
    ck_assert_int_eq(krc_expired_add(&expired, from, next, reach, &error), KRC_OK);
}

static void check_ranges(const bool is_expired[OFFSETS + 1])
{
    size_t ranges = 0;
    for (int offset = 0; offset < OFFSETS; offset++) {
        int end = offset;
        while (is_expired[end])
            end++;
        ranges += end == offset + 1;
        ck_assert_int_eq(krc_expired_skip(&expired, offset), end);
        for (int to = offset + 1; to <= OFFSETS; to++)
            ck_assert_int_eq(krc_expired_has_file(&expired, offset, to), to <= end);
    }
    ck_assert_uint_eq(expired.count, ranges);
}

START_TEST(any_ranges_in_any_order)
{
    for (unsigned seed = 0; seed < 200; seed++) {
        bool is_expired[OFFSETS + 1] = {false};
        unsigned state = seed;
        for (expired.count = 0; rand_r(&state) % 8 != 0;) {
            int from = rand_r(&state) % (OFFSETS - 2), to = from + 1 + rand_r(&state) % 3;
            add(from, to, to);
            memset(&is_expired[from], true, (size_t)(to - from));
            check_ranges(is_expired);
        }
    }
}
END_TEST

/* A file of one hour may reach over the first offset of another hour's file, which is kept. */
START_TEST(a_range_ends_at_a_file_that_is_kept)
{
    add(0, 4, 10);
    ck_assert_int_eq(krc_expired_skip(&expired, 0), 4);
    ck_assert(krc_expired_has_file(&expired, 0, 10) && !krc_expired_has_file(&expired, 0, 11));
    ck_assert(!krc_expired_has_file(&expired, 4, 6));
    add(4, 20, 6);
    ck_assert_int_eq(krc_expired_skip(&expired, 0), 10);
}
END_TEST

static struct krc_expired *find_history(void *arg, const struct krc_expiry_key *wanted)
{
    (void)arg;
    return wanted->partition == key.partition && wanted->history == key.history ? &loaded : NULL;
}

static int write_record(int64_t number)
{
    struct krc_strbuf ranges = {0};
    krc_expiry_print(&ranges, &key, &expired);
    krc_expiry_print(&ranges, &(struct krc_expiry_key){"t", 0, 1, ""}, &expired);
    int rc = krc_expiry_write(storage, number, &ranges, &error);
    krc_strbuf_free(&ranges);
    return rc;
}

static int read_record(int64_t number)
{
    return krc_expiry_read(storage, number, find_history, NULL, &error);
}

START_TEST(a_record_has_the_newest_timestamp_if_it_is_known)
{
    add(0, 4, 6);
    for (int64_t ms = 0; ms < 2; ms++) {
        struct krc_strbuf text = {0};
        expired.newest_ms = ms;
        krc_expiry_print(&text, &key, &expired);
        ck_assert_int_eq(strstr(krc_built(&text), "newest") != NULL, ms > 0);
        krc_strbuf_free(&text);
        ck_assert_int_ge(write_record(1 + ms), 0);
        ck_assert_int_ge(read_record(1 + ms), 0);
        ck_assert_int_eq(loaded.newest_ms, ms);
    }
}
END_TEST

START_TEST(a_record_is_written_once)
{
    add(0, 4, 6);
    add(8, 9, 9);
    ck_assert_int_eq(read_record(0), KRC_OK);
    ck_assert_int_lt(read_record(1), 0);
    ck_assert_int_ge(write_record(1), 0);
    ck_assert_int_ge(write_record(1), 0); /* the first response was lost */
    ck_assert_int_ge(read_record(1), 0);
    ck_assert_uint_eq(loaded.count, 2);
    ck_assert_mem_eq(loaded.list, expired.list, 2 * sizeof *loaded.list);
    PASSES_ON_FAILURES(read_record(1));
    PASSES_ON_FAILURES(write_record(1));
    add(20, 21, 21);
    ck_assert_int_eq(write_record(1), KRC_E_BUSY);
}
END_TEST

static int64_t skip_now(struct krc_expiry_key of, int64_t known, int64_t offset)
{
    int64_t asked = offset;
    int rc = krc_expiry_skip_now(storage, &of, known, &offset, &error);
    ck_assert(rc < 0 || rc == (offset > asked));
    return rc < 0 ? rc : offset;
}

START_TEST(one_history_is_looked_up_in_a_later_record)
{
    add(0, 4, 6);
    ck_assert_int_eq(skip_now(key, 0, 1), 1);
    ck_assert_int_ge(write_record(1), 0);
    ck_assert(skip_now(key, 0, 1) == 4 && skip_now(key, 0, 4) == 4 && skip_now(key, 1, 1) == 1);
    const struct krc_expiry_key others[] = {
        {"u", 1, 2, "origin"}, {"t", 0, 2, "origin"}, {"t", 1, 1, "origin"}, {"t", 1, 2, ""}};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        ck_assert_int_eq(skip_now(others[i], 0, 1), 1);
    put_text(krc_series_name(KRC_EXPIRY, 2).text, "damaged");
    ck_assert_int_eq(skip_now(key, 1, 1), KRC_E_CORRUPT);
}
END_TEST

#define ROW(rest) "\"number\":1,\"expired\":[{\"partition\":1,\"history\":2," rest "}]"
#define RANGE(from, to, reach) \
    ROW("\"topic\":\"t\",\"origin\":\"\",\"from\":" #from ",\"to\":" #to ",\"reach\":" #reach)

static int read_head(const char *text)
{
    struct krc_strbuf head = {0};
    krc_build(&head, "%s", text);
    ck_assert_int_ge(krc_sealed_put(storage, krc_series_name(KRC_EXPIRY, 1).text, &head, "",
                                    KRC_REPLACE, &error),
                     0);
    krc_strbuf_free(&head);
    return read_record(1);
}

START_TEST(an_invalid_record_is_refused)
{
    static const char *const heads[] = {
        "\"number\":1",
        "\"number\":2,\"expired\":[]",
        ROW("\"origin\":\"\",\"from\":0,\"to\":1,\"reach\":1"),
        ROW("\"topic\":\"t\",\"from\":0,\"to\":1,\"reach\":1"),
        ROW("},{\"topic\":\"t\",\"origin\":\"\",\"from\":0,\"to\":1,\"reach\":1"),
        RANGE(null, 1, 1),
        RANGE(2, 1, 1),
        RANGE(0, 2, 1)};
    for (size_t i = 0; i < sizeof heads / sizeof *heads; i++)
        ck_assert_msg(read_head(heads[i]) == KRC_E_CORRUPT, "%s", heads[i]);
    ck_assert_int_ge(read_head(RANGE(1, 1, 1)), 0);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {any_ranges_in_any_order,
                                  a_range_ends_at_a_file_that_is_kept,
                                  a_record_has_the_newest_timestamp_if_it_is_known,
                                  a_record_is_written_once,
                                  one_history_is_looked_up_in_a_later_record,
                                  an_invalid_record_is_refused};
    return run_tests("archive/expiry", tests, sizeof tests / sizeof *tests, open_watched, teardown);
}
