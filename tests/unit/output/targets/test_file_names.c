/*
 * File names of outputs: what they are, that each can be parsed again, and that other names are
 * rejected.
 */
#include <stdio.h>
#include <string.h>

#include "archive/file_names.h"
#include "tests/support/run.h"

static const char *const topics[] = {
    "t",
    "orders",
    "with-dash",
    "ends-7",
    "7",
    "-",
    "a.b_c",
    "dots...",
    "a.h2",
    "a-0.h2",
    "x-1-2",
    "00000000000000000001",
    "a.00000000000000000001",
    "a-0.jsonl",
    "a-0.00000000000000000001",
};
enum { TOPICS = sizeof topics / sizeof *topics };

static const struct krc_naming plain = {KRC_STEM, .extension = ".jsonl"},
                               rotated = {KRC_STEM_OFFSET, .extension = ".jsonl"},
                               packed = {KRC_STEM, .extension = ".jsonl.gz"},
                               segment = {KRC_STEM_DIRECTORY, .extension = ".log"},
                               longest = {KRC_STEM_OFFSET, .extension = ".jsonl.zst"},
                               stem_only = {KRC_STEM, .extension = ""};

static const char *file_name(const struct krc_naming *naming, const char *topic, int32_t partition,
                             int32_t history, int64_t offset)
{
    static char name[KRC_FILE_NAME_MAX];
    struct krc_file_id id = {"", partition, history, offset, NULL};
    strcpy(id.topic, topic);
    krc_format_file_name(naming, &id, name);
    return name;
}

START_TEST(known_names)
{
    ck_assert_str_eq(file_name(&plain, "orders", 3, 1, 42), "orders-3.jsonl");
    ck_assert_str_eq(file_name(&packed, "orders", 3, 1, 42), "orders-3.jsonl.gz");
    ck_assert_str_eq(file_name(&longest, "orders", 3, 1, 42),
                     "orders-3.00000000000000000042.jsonl.zst");
    ck_assert_str_eq(file_name(&segment, "orders", 3, 1, 42), "orders-3/00000000000000000042.log");
    ck_assert_str_eq(file_name(&rotated, "orders", 3, 2, INT64_MAX),
                     "orders-3.h2.09223372036854775807.jsonl");
    ck_assert_str_eq(file_name(&stem_only, "orders", 2147483647, 2147483647, 0),
                     "orders-2147483647.h2147483647");
}
END_TEST

static void check_stem(const char *topic, int32_t partition, int32_t history)
{
    const char *stem = file_name(&stem_only, topic, partition, history, 0);
    struct krc_file_id name;
    ck_assert_msg(krc_parse_stem(stem, strlen(stem), &name), "%s", stem);
    ck_assert_str_eq(name.topic, topic);
    ck_assert_int_eq(name.partition, partition);
    ck_assert_int_eq(name.history, history);
}

static void check_file(const struct krc_naming *naming, const char *topic, int32_t partition,
                       int32_t history, int64_t offset)
{
    const char *text = file_name(naming, topic, partition, history, offset);
    struct krc_file_id name;
    ck_assert_msg(krc_parse_file_name(naming, text, &name), "%s", text);
    ck_assert_int_eq(name.first_offset, naming->pattern != KRC_STEM ? offset : -1);
    ck_assert_str_eq(name.topic, topic);
    ck_assert_int_eq(name.partition, partition);
    ck_assert_int_eq(name.history, history);
}

START_TEST(round_trips)
{
    static const struct krc_naming *const namings[] = {&plain, &rotated, &packed, &segment,
                                                       &longest};
    static const int32_t partitions[] = {0, 1, 10, 2147483647};
    static const int32_t histories[] = {1, 2, 10, 2147483647};
    static const int64_t offsets[] = {0, 1, INT64_MAX};
    for (int i = 0; i < TOPICS * 4 * 4 * 3; i++) {
        const char *topic = topics[i % TOPICS];
        int32_t partition = partitions[i / TOPICS % 4], history = histories[i / TOPICS / 4 % 4];
        check_stem(topic, partition, history);
        for (int way = 0; way < 5; way++)
            check_file(namings[way], topic, partition, history, offsets[i / TOPICS / 16]);
    }
}
END_TEST

/* Kafka's topic names have up to 249 characters; names in other folders may be longer. */
START_TEST(long_topics)
{
    char topic[300], stem[400];
    struct krc_file_id name;
    memset(topic, 't', sizeof topic);
    topic[249] = '\0';
    check_stem(topic, 2147483647, 2147483647);
    check_file(&longest, topic, 2147483647, 2147483647, INT64_MAX);
    topic[249] = 't';
    for (int len = 250; len < 300; len++) {
        int n = snprintf(stem, sizeof stem, "%.*s-0", len, topic);
        ck_assert_int_eq(krc_parse_stem(stem, (size_t)n, &name), len <= 255);
    }
}
END_TEST

START_TEST(stems_are_unique)
{
    static const int32_t numbers[] = {1, 2, 3};
    char stems[TOPICS * 9][KRC_FILE_NAME_MAX];
    int count = 0;
    for (int t = 0; t < TOPICS; t++)
        for (int i = 0; i < 9; i++, count++)
            strcpy(stems[count],
                   file_name(&stem_only, topics[t], numbers[i % 3], numbers[i / 3], 0));
    for (int i = 0; i < count; i++)
        for (int j = 0; j < i; j++)
            ck_assert_str_ne(stems[i], stems[j]);
}
END_TEST

START_TEST(invalid_stems)
{
    static const char *const bad[] = {
        "",
        "-",
        "0",
        "-0",
        "t",
        "t-",
        "t0",
        "t-x",
        "t-00",
        "t-01",
        "t--",
        "t-1x",
        "t-+1",
        "t- 1",
        "t-2147483648",
        "t-9999999999",
        "t-99999999999999999999",
        "t-0.h",
        "t-0.h0",
        "t-0.h1",
        "t-0.h02",
        "t-0.h2147483648",
        "t-0.H2",
        "t-0h2",
        "t-0.h2.h3",
        ".h2",
        "-0.h2",
        "t.h2",
    };
    struct krc_file_id name;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        ck_assert_msg(!krc_parse_stem(bad[i], strlen(bad[i]), &name), "%s", bad[i]);
}
END_TEST

START_TEST(invalid_file_names)
{
    static const struct {
        const struct krc_naming *naming;
        const char *name;
    } bad[] = {
        {&plain, ""},
        {&plain, "."},
        {&plain, ".."},
        {&plain, "jsonl"},
        {&plain, ".jsonl"},
        {&plain, "-0.jsonl"},
        {&plain, "t-0"},
        {&plain, "t-0jsonl"},
        {&plain, "t-0.raw"},
        {&plain, "t-0.jsonl.gz"},
        {&plain, "t-0.jsonl.tmp"},
        {&plain, "krc.db"},
        {&plain, "t-0.00000000000000000001.jsonl"},
        {&plain, "t-0..jsonl"},
        {&packed, "t-0.jsonl"},
        {&packed, ".jsonl.gz"},
        {&packed, "t-0.gz"},
        {&rotated, "t-0.jsonl"},
        {&rotated, ".00000000000000000001.jsonl"},
        {&rotated, "00000000000000000001.jsonl"},
        {&rotated, "t-000000000000000000001.jsonl"},
        {&rotated, "t-0.0000000000000000001.jsonl"},
        {&rotated, "t-0.0000000000000000000x.jsonl"},
        {&rotated, "t-0.09223372036854775808.jsonl"},
        {&rotated, "t-0.99999999999999999999.jsonl"},
        {&rotated, "t-0.-0000000000000000001.jsonl"},
        {&segment, "00000000000000000001.log"},
        {&segment, "t-0.00000000000000000001.log"},
        {&segment, "t-0/u-0/00000000000000000001.log"},
        {&segment, "t-0/1.log"},
        {&segment, "t-0/t-0.log"},
        {&segment, "t-0/x00000000000000000001.log"},
        {&segment, "t-0/000000000000000000001.log"},
        {&segment, "t-0/00000000000000000001.index"},
        {&segment, "t-0/00000000000000000001.log.deleted"},
        {&segment, "t-0/+0000000000000000001.log"},
        {&segment, "t-0/09223372036854775808.log"},
    };
    struct krc_file_id name;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        ck_assert_msg(!krc_parse_file_name(bad[i].naming, bad[i].name, &name), "%s", bad[i].name);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        known_names, round_trips, long_topics, stems_are_unique, invalid_stems, invalid_file_names,
    };
    return run_tests("replay: names", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
