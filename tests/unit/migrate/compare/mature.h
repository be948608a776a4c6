/*
 * Writes topic a and its copy b record by record, and compares them with "allow-cleanup".
 */
#ifndef KRC_TESTS_COMPARE_MATURE_H
#define KRC_TESTS_COMPARE_MATURE_H

#include "base/clock.h"
#include "migrate/compare/compare.h"
#include "tests/support/admin_api.h"

enum { SOURCE, COPY, SIDES };
enum { DAY_MS = 24 * 60 * 60 * 1000, PRODUCER = 7 };

static struct world_topic *sides[SIDES];
static struct krc_comparison row; /* without its texts */
static char reason[512];
static int64_t today_ms;

struct record {
    int key, value; /* 0: null */
    int time;
    bool is_old; /* by two days */
};

static inline struct world_partition *log_of(int side)
{
    return sides[side]->partitions;
}

/* Begins two empty topics, and locks the world until they are compared.  NULL denies the settings. */
static inline void create(const char *policy, int retention_ms, int retention_bytes)
{
    krc_admin_close(admin);
    admin = NULL;
    serve_lock();
    today_ms = krc_now_ms();
    for (int side = 0; side < SIDES; side++) {
        if (sides[side] == NULL)
            sides[side] = world_topic(side == SOURCE ? "a" : "b", 1);
        world_recreate(sides[side]);
    }
    struct world_setting *s = sides[SOURCE]->settings;
    s[0] = (struct world_setting){.name = "retention.ms"};
    s[1] = (struct world_setting){.name = "retention.bytes"};
    snprintf(s[0].value, sizeof s->value, "%d", retention_ms);
    snprintf(s[1].value, sizeof s->value, "%d", retention_bytes);
    sides[SOURCE]->setting_count = 2;
    sides[SOURCE]->cleanup = policy;
    sides[COPY]->cleanup = "compact,delete";
    world.is_hasty = true;
}

static inline struct krc_bytes bytes_of_number(const int *number)
{
    return *number == 0 ? (struct krc_bytes){0}
                        : (struct krc_bytes){(const uint8_t *)number, sizeof *number};
}

/* Appends a batch.  If it is transactional, the caller adds the marker. */
static inline void append(int side, const struct record *list, int count, bool is_transactional)
{
    struct build_record *records = calloc((size_t)count, sizeof *records);
    struct krc_buffer bytes = {0};
    for (int i = 0; i < count; i++)
        records[i] = (struct build_record){i, list[i].time - list[i].is_old * 2 * DAY_MS,
                                           .key = bytes_of_number(&list[i].key),
                                           .value = bytes_of_number(&list[i].value)};
    build_batch(&bytes, &(struct build_batch){.base_offset = log_of(side)->end,
                                              .transactional = is_transactional,
                                              .producer_id = is_transactional ? PRODUCER : 0,
                                              .base_timestamp = today_ms,
                                              .records = records,
                                              .count = count});
    put_bytes(log_of(side), &bytes, log_of(side)->end + count);
    krc_buffer_free(&bytes);
    free(records);
}

static inline void compare(size_t keys_max)
{
    krc_comparison_list *list;
    serve_unlock();
    open_admin(&admin, CLUSTER);
    with("map-topic", "a=b", "allow-cleanup", "true", NULL);
    OK(krc_options_select(options, "a", KRC_ALL_PARTITIONS, &error));
    OK(krc_compare_within(admin, admin, options, keys_max, &list, &error));
    row = *krc_comparison_at(list, 0);
    snprintf(reason, sizeof reason, "%s", row.not_excused != NULL ? row.not_excused : "");
    ck_assert_msg(row.error.code == KRC_OK, "%s", row.error.message);
    ck_assert_msg(row.doubt == NULL, "%s", row.doubt);
    krc_comparison_list_free(list);
}

static inline void begin_mature(void)
{
    sides[SOURCE] = sides[COPY] = NULL;
    setup();
}

#endif
