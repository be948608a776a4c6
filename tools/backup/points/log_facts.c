/*
 * Fetches the log start offsets and the topic settings for a restore point.
 *
 * A following backup asks all this every few seconds, so one request describes many topics.
 */
#include "backup/points/log_facts.h"

#include "admin/settings/describe.h"
#include "backup/points/observer.h"
#include "base/vec.h"
#include "consumer/private.h"
#include "util/cleanup.h"

enum { DESCRIBED_TOGETHER = 500 };

int krc_point_ask_logs(krc *handle, const struct krc_saved_point *point, enum krc_offset_kind kind,
                       struct krc_offset_query **answers, krc_error *error)
{
    if ((*answers = calloc(point->log_count, sizeof **answers)) == NULL)
        return krc_fail_nomem(error, point->log_count * sizeof **answers);
    for (size_t i = 0; i < point->log_count; i++)
        (*answers)[i] =
            (struct krc_offset_query){point->logs[i].topic, point->logs[i].partition, .kind = kind};
    return krc_ask_seen_logs(handle, point, *answers, point->log_count, error);
}

int krc_point_check_lacking(krc *handle, struct krc_saved_point *point,
                            const struct krc_saved_point *lacking, krc_error *error)
{
    KRC_AUTO_PTR(free) struct krc_offset_query *ends = NULL;
    if (lacking->log_count == 0)
        return KRC_OK;
    KRC_TRY(krc_point_ask_logs(handle, lacking, KRC_HIGH_WATERMARK, &ends, error));
    for (size_t i = 0; i < lacking->log_count; i++)
        if (ends[i].offset > 0)
            krc_point_doubt_topic(
                point, ends[i].topic, KRC_CURABLE,
                "it lacks %s-%d, which has records but was not there when the backup "
                "began; back up again",
                ends[i].topic, (int)ends[i].partition);
    return KRC_OK;
}

/* ---- Settings -------------------------------------------------------------------------------- */

struct describing {
    struct krc_saved_point *point;
    struct krc_describe_configs_resource topics[DESCRIBED_TOGETHER];
    struct krc_partition_map first_logs; /* of the topics */
};

static int by_setting_name(const void *left, const void *right)
{
    const struct krc_topic_setting *a = left, *b = right;
    return strcmp(a->name, b->name);
}

static bool are_same_settings(const struct krc_topic_settings *a,
                              const struct krc_topic_settings *b)
{
    for (size_t i = 0; a->count == b->count && i < a->count; i++)
        if (a->list[i].is_override != b->list[i].is_override ||
            strcmp(a->list[i].value, b->list[i].value) != 0 ||
            strcmp(a->list[i].name, b->list[i].name) != 0)
            return false;
    return a->count == b->count;
}

/* Returns their number in the point.  They are sorted, so that no broker's order makes a new point. */
static int share_settings(struct krc_saved_point *point, struct krc_topic_settings *described,
                          krc_error *error)
{
    size_t i = 0;
    krc_sort(described->list, described->count, sizeof *described->list, by_setting_name);
    while (i < point->settings_count && !are_same_settings(&point->settings[i], described))
        i++;
    if (i == point->settings_count) {
        KRC_TRY(KRC_GROW(point->settings, point->settings_count, error));
        point->settings[point->settings_count++] = (struct krc_topic_settings){0};
        KRC_TRY(krc_settings_add_all(&point->settings[i], described, &point->texts, error));
    }
    return (int)i + 1;
}

/* Gives the topic's logs its settings, or notes that the broker has refused them. */
static int keep_described(void *arg, struct krc_description *described, krc_error *error)
{
    struct describing *d = arg;
    struct krc_saved_point *point = d->point;
    const char *topic = described->name;
    if (described->error_code == KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION)
        return KRC_OK;
    int number =
        described->error_code == 0 ? share_settings(point, &described->settings, error) : 0;
    KRC_TRY(number);
    const size_t *first = krc_partition_map_find(&d->first_logs, topic, 0);
    for (size_t i = first != NULL ? *first : point->log_count;
         i < point->log_count && strcmp(point->logs[i].topic, topic) == 0; i++) {
        point->logs[i].settings = (size_t)number;
        point->logs[i].are_settings_refused = number == 0;
    }
    return KRC_OK;
}

static int ask_log_starts(krc *handle, struct krc_saved_point *point, krc_error *error)
{
    KRC_AUTO_PTR(free) struct krc_offset_query *starts = NULL;
    KRC_TRY(krc_point_ask_logs(handle, point, KRC_LOG_START_OFFSET, &starts, error));
    for (size_t i = 0; i < point->log_count; i++)
        point->logs[i].start = starts[i].offset;
    return KRC_OK;
}

/* Of the topics from the log `*next` on, as many as fit.  The first request shares its round trip with
 * those for all log start offsets. */
static int describe_next_topics(krc *handle, struct describing *d, size_t *next, krc_error *error)
{
    const struct krc_point_log *logs = d->point->logs;
    struct krc_describe_configs_request body = {d->topics, 0};
    bool is_first = *next == 0;
    for (; *next < d->point->log_count && body.resource_count < DESCRIBED_TOGETHER; ++*next) {
        int is_known = krc_partition_map_add(&d->first_logs, logs[*next].topic, 0, *next, error);
        KRC_TRY(is_known);
        if (!is_known)
            d->topics[body.resource_count++] = krc_topic_resource(logs[*next].topic);
    }
    struct krc_describing describing = {body, keep_described, .arg = d};
    struct krc_request call = krc_describe_request(&describing);
    if (body.resource_count == 0)
        return KRC_OK;
    krc_request_begin(&handle->client->cluster.requests, &call);
    int rc = is_first ? ask_log_starts(handle, d->point, error) : KRC_OK;
    KRC_TRY(krc_finish_calls(handle->client, &call, 1, rc, error));
    return krc_describe_result(&call, error);
}

int krc_point_describe(krc *handle, struct krc_saved_point *point, krc_error *error)
{
    struct describing d = {.point = point};
    int rc = KRC_OK;
    for (size_t next = 0; rc >= 0 && next < point->log_count;)
        rc = describe_next_topics(handle, &d, &next, error);
    krc_partition_map_free(&d.first_logs);
    return rc;
}
