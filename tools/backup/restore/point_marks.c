/*
 * Reads and writes the entries (marks) in the group krc-restore that name a running restore's
 * point.
 *
 * The metadata of a mark is "chosen POINT TOPIC" or "newest POINT TOPIC".  A removed one has none.
 */
#include "backup/restore/point_marks.h"

#include <stdio.h>

#include "base/names.h"
#include "base/vec.h"
#include "protocol/apis.h"

enum {
    MARK_SIZE = 32 + KRC_TOPIC_NAME_MAX,
    MARKS_PER_COMMIT = 256,
    MARK_WAIT_MS = 10000,
    FIRST_MARK_WAIT_MS = 2000, /* a new cluster creates __consumer_offsets, and may be unable to */
    LAST_VERSION_WITH_NAMES = 9,
};

static const char *const mark_kinds[] = {"newest ", "chosen "};

/* 1: done.  0: refused, or without a response; the restore's own requests will show if that matters. */
static int call_marks_group(struct krc_client *client, struct krc_request call, krc_error *error)
{
    struct krc_coordinator *c =
        krc_coordinator_of(&client->cluster.coordinators, KRC_GROUP, KRC_MARKS_GROUP);
    if (c == NULL)
        return krc_fail_nomem(error, sizeof *c);
    bool is_first = c->node_id < 0;
    call.coordinator = c;
    call.highest = LAST_VERSION_WITH_NAMES;
    int rc = krc_client_request_within(client, &call, is_first ? FIRST_MARK_WAIT_MS : MARK_WAIT_MS,
                                       error);
    bool is_only_slow = c->node_id >= 0 || c->backoff.failures == 0;
    if (rc == KRC_E_TIMEOUT && is_first && is_only_slow)
        rc = krc_client_request_within(client, &call, MARK_WAIT_MS, error);
    return rc == KRC_E_NOMEM || rc == KRC_E_INTERRUPTED ? rc : rc >= 0;
}

/* ---- Reading --------------------------------------------------------------------------------- */

static bool parse_point_mark(const char *text, struct krc_point_mark_row *row)
{
    size_t len = strlen(*mark_kinds);
    char *end;
    row->was_chosen = strncmp(text, mark_kinds[true], len) == 0;
    if (strncmp(text, mark_kinds[row->was_chosen], len) != 0)
        return false;
    row->point = strtoll(text + len, &end, 10);
    row->original = end + 1;
    return row->point > 0 && *end == ' ' && krc_check_topic_name(row->original, NULL) >= 0;
}

static int add_point_mark(struct krc_point_marks *marks, struct krc_bytes topic,
                          const struct krc_offset_fetch_partition *p)
{
    if (p->committed_offset >= 0)
        return KRC_E_BUSY;
    if (p->metadata.len == 0)
        return KRC_OK;
    struct krc_point_mark_row row = {krc_arena_text(&marks->texts, topic), .partition = p->index};
    const char *text = krc_arena_text(&marks->texts, p->metadata);
    if (row.topic == NULL || text == NULL)
        return KRC_E_NOMEM;
    KRC_TRY(KRC_GROW(marks->list, marks->count, NULL));
    if (parse_point_mark(text, &row))
        marks->list[marks->count++] = row;
    return KRC_OK;
}

static enum krc_response_action take_point_marks(struct krc_request *call,
                                                 const struct krc_response *answer, int16_t *code)
{
    const struct krc_offset_fetch_response *r = answer->response;
    *code = r->error_code == KRC_KAFKA_GROUP_ID_NOT_FOUND ? 0 : r->error_code;
    enum krc_response_action action = krc_request_action(call, *code);
    for (int32_t t = 0; *code == 0 && t < r->topic_count; t++)
        for (int32_t i = 0; call->rc >= 0 && i < r->topics[t].partition_count; i++)
            call->rc = add_point_mark(call->arg, r->topics[t].name, &r->topics[t].partitions[i]);
    return action;
}

int krc_point_marks_read(struct krc_point_marks *marks, struct krc_client *client, krc_error *error)
{
    const struct krc_offset_fetch_request body = {krc_bytes_of(KRC_MARKS_GROUP), .topic_count = -1};
    const struct krc_request call = {
        .api = &krc_offset_fetch_api, .body = &body, .take = take_point_marks, .arg = marks};
    if (marks->is_unusable)
        return KRC_OK;
    krc_point_marks_free(marks);
    int rc = call_marks_group(client, call, error);
    if (rc <= 0)
        krc_point_marks_free(marks);
    marks->is_read = rc == 1;
    marks->is_unusable = rc == 0;
    return rc;
}

void krc_point_marks_free(struct krc_point_marks *marks)
{
    free(marks->list);
    krc_arena_free(&marks->texts);
    *marks = (struct krc_point_marks){0};
}

/* ---- Changing -------------------------------------------------------------------------------- */

struct marks_commit {
    struct krc_offset_commit_request_topic topics[MARKS_PER_COMMIT];
    struct krc_offset_commit_request_partition partitions[MARKS_PER_COMMIT];
    char texts[MARKS_PER_COMMIT][MARK_SIZE];
};

/* The coordinator may not know a new topic yet. */
static enum krc_response_action take_marked(struct krc_request *call,
                                            const struct krc_response *answer, int16_t *code)
{
    const struct krc_offset_commit_response *r = answer->response;
    for (int32_t t = 0; t < r->topic_count; t++)
        for (int32_t i = 0; *code == 0 && i < r->topics[t].partition_count; i++)
            *code = r->topics[t].partitions[i].error_code;
    return krc_request_action(call, *code);
}

static int commit_some_marks(struct marks_commit *c, struct krc_client *client,
                             const struct krc_point_mark_row *rows, int32_t count, krc_error *error)
{
    const struct krc_offset_commit_request body = {krc_bytes_of(KRC_MARKS_GROUP), -1,
                                                   krc_bytes_of(""), .topics = c->topics,
                                                   .topic_count = count};
    const struct krc_request call = {
        .api = &krc_offset_commit_api, .body = &body, .take = take_marked};
    for (int32_t i = 0; i < count; i++) {
        snprintf(c->texts[i], MARK_SIZE, "%s%lld %s", mark_kinds[rows[i].was_chosen],
                 (long long)rows[i].point, rows[i].original);
        c->partitions[i] = (struct krc_offset_commit_request_partition){
            rows[i].partition, -1, -1, krc_bytes_of(rows[i].point > 0 ? c->texts[i] : "")};
        c->topics[i] = (struct krc_offset_commit_request_topic){
            krc_bytes_of(rows[i].topic), .partitions = &c->partitions[i], .partition_count = 1};
    }
    return call_marks_group(client, call, error);
}

int krc_point_marks_commit(struct krc_point_marks *marks, struct krc_client *client,
                           const struct krc_point_mark_row *rows, size_t count, krc_error *error)
{
    struct marks_commit *c = malloc(sizeof *c);
    int rc = c != NULL ? !marks->is_unusable : krc_fail_nomem(error, sizeof *c);
    for (size_t at = 0; c != NULL && rc == 1 && at < count; at += MARKS_PER_COMMIT)
        rc = commit_some_marks(c, client, &rows[at],
                               (int32_t)krc_least((int64_t)(count - at), MARKS_PER_COMMIT), error);
    free(c);
    return rc;
}

static enum krc_response_action take_marks_deleted(struct krc_request *call,
                                                   const struct krc_response *answer, int16_t *code)
{
    const struct krc_delete_groups_response *r = answer->response;
    *code = r->group_count == 1 ? r->groups->error_code : KRC_KAFKA_UNKNOWN_SERVER_ERROR;
    return krc_request_action(call, *code == KRC_KAFKA_GROUP_ID_NOT_FOUND ? 0 : *code);
}

static int by_marked_point(const void *left, const void *right)
{
    const struct krc_point_mark_row *a = left, *b = right;
    return (a->point > b->point) - (a->point < b->point);
}

/* Without the right to delete it, the group stays until its offsets expire.  Kafka has no conditional
 * deletion, so a late one is not repeated, and a run that has just begun renews its marks. */
int krc_point_marks_remove(struct krc_point_marks *marks, struct krc_client *client,
                           krc_error *error)
{
    struct krc_bytes name = krc_bytes_of(KRC_MARKS_GROUP);
    const struct krc_delete_groups_request body = {&name, 1};
    const struct krc_request call = {.api = &krc_delete_groups_api,
                                     .body = &body,
                                     .resend = KRC_RESEND_NEVER,
                                     .take = take_marks_deleted};
    size_t count = 0;
    for (size_t i = 0; i < marks->count; i++)
        count += marks->list[i].point == 0;
    if (count == 0)
        return KRC_OK;
    qsort(marks->list, marks->count, sizeof *marks->list, by_marked_point);
    int rc = count == marks->count ? call_marks_group(client, call, error) : 0;
    return rc != 0 ? rc : krc_point_marks_commit(marks, client, marks->list, count, error);
}
