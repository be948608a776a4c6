/*
 * What every back end does.  Without an argument this tests memory and a directory; tests/s3/ passes
 * the URL of an empty prefix.
 */
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

#include "archive/storage.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/files.h"
#include "base/json.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

static const char *place;
static krc_config *config;
static struct krc_storage *s;
static _Thread_local krc_error error;

#define EXPECT(expected, call)                                                          \
    do {                                                                                \
        int found_ = (call);                                                            \
        ck_assert_msg(found_ == (expected), "%s: %d %s", #call, found_, error.message); \
    } while (0)

static void setup(void)
{
    char url[256];
    tempdir_make();
    config = krc_config_new();
    snprintf(url, sizeof url, "%s/%lld", place, (long long)krc_now_ms());
    if (strcmp(place, "memory") == 0)
        EXPECT(KRC_OK, krc_storage_open_memory(&s, &error));
    else
        EXPECT(KRC_OK, krc_storage_open(
                           &s, krc_location_has(place, KRC_HAS_SERVER) ? url : tempdir_path("."),
                           config, &error));
}

static void teardown(void)
{
    krc_storage_close(s);
    krc_config_free(config);
    tempdir_remove();
}

static int put(const char *name, const char *text, enum krc_put_condition condition)
{
    return s->ops->put(s, name, krc_bytes_of(text), condition, &error);
}

/* `text` NULL: there is no such file. */
static void expect_range(const char *name, int64_t at, size_t len, const char *text)
{
    struct krc_buffer found = {0};
    EXPECT(KRC_OK, krc_buffer_append(&found, ">", 1, &error));
    EXPECT(text != NULL, s->ops->read_at(s, name, at, len, &found, &error));
    EXPECT(KRC_OK, krc_buffer_append(&found, "", 1, &error));
    ck_assert_int_eq(*found.data, '>');
    ck_assert_str_eq((char *)found.data + 1, text != NULL ? text : "");
    krc_buffer_free(&found);
}

static void expect_file(const char *name, const char *text)
{
    int64_t bytes;
    expect_range(name, 0, KRC_WHOLE_FILE, text);
    EXPECT(text != NULL, s->ops->stat(s, name, &bytes, &error));
    ck_assert(text == NULL || bytes == (int64_t)strlen(text));
}

static void expect_names(struct krc_listing l, const char *names)
{
    struct krc_strbuf found = {0};
    EXPECT(KRC_OK, krc_storage_list(s, &l, &error));
    for (size_t i = 0; i < l.count && (l.enough == 0 || i < l.enough); i++)
        krc_build(&found, "%s%s", i > 0 ? " " : "", l.entries[i].name);
    ck_assert_str_eq(krc_built(&found), names);
    krc_strbuf_free(&found);
    krc_listing_free(&l);
}
#define EXPECT_NAMES(names, ...) expect_names((struct krc_listing){.kind = __VA_ARGS__}, names)

START_TEST(put_replace_and_remove)
{
    expect_file("a/b", NULL);
    EXPECT(1, put("a/b", "first", KRC_IF_ABSENT));
    EXPECT(0, put("a/b", "second", KRC_IF_ABSENT));
    expect_file("a/b", "first");
    EXPECT(1, put("a/b", "", KRC_REPLACE));
    expect_file("a/b", "");
    EXPECT(KRC_OK, s->ops->remove(s, "a/b", &error));
    EXPECT(KRC_OK, s->ops->remove(s, "a/b", &error));
    EXPECT(KRC_OK, s->ops->remove(s, "never/there", &error));
    expect_file("a/b", NULL);
    EXPECT_NAMES("", KRC_LIST_FILES, "");
}
END_TEST

START_TEST(ranges)
{
    EXPECT(1, put("digits", "0123456789", KRC_REPLACE));
    EXPECT(1, put("empty", "", KRC_REPLACE));
    expect_range("digits", 3, 4, "3456");
    expect_range("digits", 9, 1, "9");
    expect_range("digits", 7, 100, "789");
    expect_range("digits", 7, KRC_WHOLE_FILE, "789");
    expect_range("digits", 4, 0, "");
    expect_range("digits", 10, 1, "");
    expect_range("digits", INT64_C(1) << 40, 1, "");
    expect_range("empty", 0, 1, "");
    expect_range("none", 0, 0, NULL);
    expect_range("none", 5, 5, NULL);
}
END_TEST

START_TEST(listings)
{
    static const char *const names[] = {"t-1/b", "t-10/a", "t-1/a", "t/dt=1/x", "t/dt=2/x", "u"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        EXPECT(1, put(names[i], "", KRC_IF_ABSENT));
    EXPECT_NAMES("t-1/a t-1/b t-10/a t/dt=1/x t/dt=2/x u", KRC_LIST_FILES, "");
    EXPECT_NAMES("t-1/a t-1/b t-10/a", KRC_LIST_FILES, "t-1");
    EXPECT_NAMES("t-1/a", KRC_LIST_FILES, "t-1/", .enough = 1);
    EXPECT_NAMES("t/dt=1/x", KRC_LIST_FILES, "t/", .enough = 1);
    EXPECT_NAMES("t-1/b", KRC_LIST_FILES, "t-1/", .after = "t-1/a");
    EXPECT_NAMES("t/dt=2/x", KRC_LIST_FILES, "t/dt", .after = "t/dt=1/y");
    EXPECT_NAMES("", KRC_LIST_FILES, "none/");
    EXPECT_NAMES("t-1/ t-10/ t/", KRC_LIST_DIRECTORIES, "");
    EXPECT_NAMES("t/dt=1/ t/dt=2/", KRC_LIST_DIRECTORIES, "t/");
}
END_TEST

/* A directory hands out its entries in a new order each time. */
int next_real(DIR *dir, const char *path, const char **name,
              krc_error *why) __asm__("__real_krc_next_entry");
int next_shuffled(DIR *dir, const char *path, const char **name,
                  krc_error *why) __asm__("__wrap_krc_next_entry");

int next_shuffled(DIR *dir, const char *path, const char **name, krc_error *why)
{
    static _Thread_local struct {
        DIR *dir;
        char names[1024][64];
        int left;
    } levels[4];
    static _Thread_local int depth;
    static _Thread_local unsigned seed;
    static _Thread_local char drawn[64];
    if (depth == 0 || levels[depth - 1].dir != dir) {
        levels[depth].dir = dir;
        while (next_real(dir, path, name, why) > 0)
            snprintf(levels[depth].names[levels[depth].left++], sizeof drawn, "%s", *name);
        depth++;
    }
    int left = levels[depth - 1].left;
    if (left == 0) {
        depth--;
        return 0;
    }
    char *slot = levels[depth - 1].names[rand_r(&seed) % left];
    *name = memcpy(drawn, slot, sizeof drawn);
    memmove(slot, levels[depth - 1].names[--levels[depth - 1].left], sizeof drawn);
    return 1;
}

/* Whoever goes on after the last name of a short listing must miss none. */
START_TEST(short_listings_have_no_gaps)
{
    enum { FILES = 11, ORDERS = 4 };
    char name[32], after[32];
    for (int i = 0; i < FILES; i++) {
        snprintf(name, sizeof name, "p/%d/%02d", i / 8, i);
        EXPECT(1, put(name, "", KRC_IF_ABSENT));
    }
    for (size_t turn = 0; turn < (size_t)3 * ORDERS; turn++) {
        *after = '\0';
        for (int seen = 0; seen < FILES;) {
            struct krc_listing l = {KRC_LIST_FILES, "p/", seen > 0 ? after : NULL,
                                    .enough = turn % 3 + 1};
            EXPECT(KRC_OK, krc_storage_list(s, &l, &error));
            ck_assert_uint_gt(l.count, 0);
            for (size_t i = 0; i < l.count; i++, seen++) {
                snprintf(after, sizeof after, "p/%d/%02d", seen / 8, seen);
                ck_assert_str_eq(l.entries[i].name, after);
            }
            krc_listing_free(&l);
        }
    }
}
END_TEST

static int put_numbered(void *arg, size_t index, krc_error *why)
{
    char name[32];
    snprintf(name, sizeof name, "%zu/%04zu", index / 600, index);
    return s->ops->put(arg, name, (struct krc_bytes){(uint8_t *)name, index % 5}, KRC_REPLACE, why);
}

START_TEST(more_names_than_a_page)
{
    enum { FILES = 1010 };
    struct krc_listing l = {KRC_LIST_FILES, .prefix = ""};
    EXPECT(KRC_OK, krc_storage_run_each(s, FILES, put_numbered, s, &error));
    EXPECT(KRC_OK, krc_storage_list(s, &l, &error));
    ck_assert_uint_eq(l.count, FILES);
    for (int i = 0; i < FILES; i++)
        ck_assert(strtol(l.entries[i].name + 2, NULL, 10) == i && l.entries[i].bytes == i % 5);
    krc_listing_free(&l);
}
END_TEST

/* ---- Files in steps -------------------------------------------------------------------------- */

/* Returns its receipt. */
static struct krc_json *stage(const char *name, struct krc_bytes bytes, bool abandons)
{
    struct krc_file file = {s, .mode = KRC_FILE_SHARED};
    struct krc_strbuf text = {0};
    struct krc_json *receipt;
    stpcpy(file.name, name);
    EXPECT(KRC_OK, s->ops->begin(&file, &error));
    EXPECT(KRC_OK, s->ops->write(&file, (struct krc_bytes){bytes.data, 1}, &error));
    EXPECT(KRC_OK, s->ops->write(&file, (struct krc_bytes){bytes.data + 1, bytes.len - 1}, &error));
    ck_assert_int_eq(file.length, (int64_t)bytes.len);
    EXPECT(KRC_OK, s->ops->stage(&file, &error));
    krc_build(&text, "{");
    EXPECT(KRC_OK, s->ops->receipt(&file, &text, &error));
    krc_build(&text, "}");
    s->ops->end(&file, abandons);
    EXPECT(KRC_OK, krc_json_parse(&receipt, krc_built_bytes(&text), &error));
    krc_strbuf_free(&text);
    return receipt;
}

static int publish(const struct krc_json *receipt)
{
    struct krc_file file = {s, .mode = KRC_FILE_SHARED, receipt};
    stpcpy(file.name, krc_json_text_of(receipt, "name"));
    return s->ops->publish(&file, &error);
}

START_TEST(only_one_staged_file_gets_its_name)
{
    struct krc_json *first = stage("t-0/1", krc_bytes_of("first"), false);
    struct krc_json *second = stage("t-0/1", krc_bytes_of("second"), false);
    expect_file("t-0/1", NULL);
    EXPECT_NAMES("t-0/1 t-0/1", KRC_LIST_STAGED, "");
    EXPECT(KRC_PUBLISHED, publish(first));
    EXPECT(KRC_NAME_TAKEN, publish(second));
    int again = publish(first); /* a directory does not know who has written a file */
    ck_assert(again == KRC_PUBLISHED ||
              (again == KRC_NAME_TAKEN && strcmp(place, "directory") == 0));
    expect_file("t-0/1", "first");
    EXPECT(KRC_OK, s->ops->remove(s, "t-0/1", &error));
    EXPECT(KRC_STAGED_GONE, publish(first));
    krc_json_free(first);
    krc_json_free(second);
}
END_TEST

START_TEST(abandoned_files)
{
    struct krc_listing l = {KRC_LIST_STAGED, .prefix = "left/"};
    struct krc_json *left = stage("left/over", krc_bytes_of("left"), false);
    krc_json_free(stage("dropped", krc_bytes_of("dropped"), true));
    EXPECT(KRC_OK, krc_storage_list(s, &l, &error));
    ck_assert_uint_eq(l.count, 1);
    s->ops->abandon(s, l.entries->name, l.entries->upload);
    EXPECT(KRC_STAGED_GONE, publish(left));
    EXPECT_NAMES("", KRC_LIST_STAGED, "");
    EXPECT_NAMES("", KRC_LIST_FILES, "");
    krc_listing_free(&l);
    krc_json_free(left);
}
END_TEST

/* ---- Many threads ---------------------------------------------------------------------------- */

enum { THREADS = 8, ROUNDS = 4, LARGE_BYTES = 11 << 20 };
static atomic_int started, successes;
static uint8_t *large;

static void together(void *(*work)(void *))
{
    pthread_t threads[THREADS];
    started = successes = 0;
    for (int i = 0; i < THREADS; i++)
        ck_assert_int_eq(pthread_create(&threads[i], NULL, work, NULL), 0);
    for (int i = 0; i < THREADS; i++)
        pthread_join(threads[i], NULL);
}

static void *claim_names(void *arg)
{
    char own[] = {(char)('a' + started++), 0}, name[16];
    for (int i = 0; i < ROUNDS; i++) {
        snprintf(name, sizeof name, "commits/%d", i);
        int rc = put(name, own, KRC_IF_ABSENT);
        ck_assert_msg(rc >= 0, "%s", error.message);
        successes += rc;
        if (rc == 1)
            expect_file(name, own);
    }
    return arg;
}

START_TEST(one_of_many_creates_a_file)
{
    together(claim_names);
    ck_assert_int_eq(successes, ROUNDS);
}
END_TEST

static void *read_share(void *arg)
{
    struct krc_buffer found = {0};
    int64_t share = LARGE_BYTES / THREADS, at = started++ * share;
    successes += s->ops->read_at(s, "large", at, (size_t)share, &found, &error) == 1 &&
                 found.len == (size_t)share && memcmp(found.data, large + at, found.len) == 0;
    krc_buffer_free(&found);
    return arg;
}

START_TEST(many_read_a_file_of_several_parts)
{
    large = malloc(LARGE_BYTES);
    for (uint32_t i = 0; i < LARGE_BYTES; i++)
        large[i] = (uint8_t)(i * 2654435761u >> 24);
    struct krc_json *receipt = stage("large", (struct krc_bytes){large, LARGE_BYTES}, false);
    EXPECT(KRC_PUBLISHED, publish(receipt));
    together(read_share);
    ck_assert_int_eq(successes, THREADS);
    krc_json_free(receipt);
    free(large);
}
END_TEST

static int test_place(const char *name)
{
    const TTest *const tests[] = {put_replace_and_remove,
                                  ranges,
                                  listings,
                                  short_listings_have_no_gaps,
                                  more_names_than_a_page,
                                  only_one_staged_file_gets_its_name,
                                  abandoned_files,
                                  one_of_many_creates_a_file,
                                  many_read_a_file_of_several_parts};
    return run_tests(place = name, tests, sizeof tests / sizeof *tests, setup, teardown);
}

int main(int argc, char **argv)
{
    return argc > 1 ? test_place(argv[1]) : test_place("memory") + test_place("directory");
}
