/*
 * Tracks an archive's topics, and finds out why a restore point lacks some of them.
 *
 * The topics of earlier runs are those that have saved settings.
 */
#include "backup/points/known_topics.h"

#include "admin/calls.h"
#include "backup/points/seal.h"
#include "base/bytes.h"
#include "base/json.h"
#include "base/names.h"
#include "base/uuid.h"
#include "base/vec.h"
#include "util/cleanup.h"

struct krc_known_topic {
    const char *name;
    struct krc_uuid id;
    int32_t partitions; /* 0: no point of this run has had it */
    enum { TOPIC_UNEXPLAINED, TOPIC_IN_POINT, TOPIC_DELETED, TOPIC_HIDDEN, TOPIC_NOT_SAVED } state;
};

/* Returns its index. */
static int count_topic(struct krc_known_topics *c, const char *name, krc_error *error)
{
    const size_t *index = krc_partition_map_find(&c->by_name, name, 0);
    if (index != NULL)
        return (int)*index;
    KRC_TRY(KRC_GROW(c->topics, c->count, error));
    KRC_TRY(krc_arena_keep(&c->names, &name, name, error));
    c->topics[c->count] = (struct krc_known_topic){.name = name};
    KRC_TRY(krc_partition_map_add(&c->by_name, name, 0, c->count, error));
    return (int)c->count++;
}

static bool is_expected(const struct krc_known_topics *c, const struct krc_known_topic *t)
{
    return c->expects != NULL && c->expects(c->arg, t->name, false);
}

/* So the point gets a doubt. */
static bool is_hidden_and_needed(const struct krc_known_topics *c, const struct krc_known_topic *t)
{
    return t->state == TOPIC_HIDDEN && (t->partitions > 0 || is_expected(c, t));
}

int krc_known_topics_count(struct krc_known_topics *c, const struct krc_saved_point *point,
                           krc_error *error)
{
    for (size_t i = 0; i < c->count; i++)
        if ((c->topics[i].partitions > 0 && c->topics[i].state != TOPIC_DELETED) ||
            is_hidden_and_needed(c, &c->topics[i]))
            c->topics[i].state = TOPIC_UNEXPLAINED;
    for (size_t i = 0; i < point->log_count; i++) {
        const struct krc_point_log *log = &point->logs[i];
        int index = count_topic(c, log->topic, error);
        KRC_TRY(index);
        struct krc_known_topic *t = &c->topics[index];
        t->state = TOPIC_IN_POINT;
        if (log->partition < t->partitions && krc_same_or_unknown(&t->id, &log->topic_id))
            continue;
        t->id = log->topic_id;
        t->partitions = log->partition + 1;
        c->changes++;
    }
    return KRC_OK;
}

static int count_saved_topics(struct krc_known_topics *c, struct krc_storage *storage,
                              krc_error *error)
{
    KRC_AUTO(krc_listing_free)
    struct krc_listing l = {KRC_LIST_FILES, .prefix = KRC_SAVED_DIRECTORY "/"};
    char topic[KRC_TOPIC_NAME_MAX + 1];
    KRC_TRY(krc_storage_list(storage, &l, error));
    for (size_t i = 0; i < l.count; i++)
        if (krc_topic_of_saved_name(l.entries[i].name, topic))
            KRC_TRY(count_topic(c, topic, error));
    c->has_listed = true;
    return KRC_OK;
}

struct id_search {
    struct krc_known_topics *known_topics;
    struct krc_storage *storage;
};

/* Before the cluster is asked, so that the id cannot be that of a later topic. */
static int read_saved_id(void *arg, size_t index, krc_error *error)
{
    const struct id_search *s = arg;
    struct krc_known_topic *t = &s->known_topics->topics[index];
    struct krc_buffer text = {0};
    struct krc_json *root = NULL;
    if (t->state != TOPIC_UNEXPLAINED || !krc_uuid_is_zero(&t->id))
        return KRC_OK;
    int rc = krc_storage_get(s->storage, krc_saved_name(t->name).text, &text, error);
    const struct krc_bytes bytes = {text.data, text.len};
    if (rc == 1 && krc_seal_holds(bytes))
        rc = krc_json_parse(&root, bytes, error);
    const char *id = krc_json_text_of(root, "savedTopicId");
    if (id == NULL || strlen(id) != KRC_UUID_LETTERS || !krc_uuid_parse(id, &t->id))
        t->id = (struct krc_uuid){{0}};
    krc_json_free(root);
    krc_buffer_free(&text);
    return rc;
}

static enum krc_response_action take_topic_state(struct krc_request *call,
                                                 const struct krc_response *answer, int16_t *code)
{
    struct krc_known_topic *t = call->arg;
    struct krc_metadata_response *r = answer->response;
    struct krc_metadata_topic topic;
    struct krc_arena scratch = {0};
    bool has_topic = (*code = r->error_code) == 0 && krc_wire_next(&r->rows, &topic, &scratch);
    krc_arena_free(&scratch);
    if (!has_topic)
        return KRC_RESPONSE_RETRY;
    t->state = topic.error_code == KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION   ? TOPIC_DELETED
               : topic.error_code == KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED ? TOPIC_HIDDEN
                                                                          : TOPIC_NOT_SAVED;
    return KRC_RESPONSE_FINAL;
}

static int ask_topic_state(struct krc_client *client, struct krc_known_topic *t, krc_error *error)
{
    struct krc_metadata_request_topic wanted = {.name = krc_bytes_of(t->name)};
    const struct krc_metadata_request body = {&wanted, .topic_count = 1};
    struct krc_request call = {
        .node_id = -1, .api = &krc_metadata_api, .body = &body, .take = take_topic_state, .arg = t};
    KRC_TRY(krc_make_calls(client, &call, 1, error));
    return call.rc < 0 ? krc_request_explain(&call, error) : KRC_OK;
}

/* The point would have it otherwise.  Its settings may be saved already. */
static bool was_created_meanwhile(const struct krc_known_topics *c, const struct krc_known_topic *t)
{
    return t->state == TOPIC_NOT_SAVED && t->partitions == 0 && is_expected(c, t);
}

int krc_known_topics_explain(struct krc_known_topics *c, struct krc_storage *storage,
                             struct krc_client *client, struct krc_saved_point *point,
                             krc_error *error)
{
    if (!c->has_listed)
        KRC_TRY(count_saved_topics(c, storage, error));
    if (c->expects != NULL)
        KRC_TRY(krc_storage_run_each(storage, c->count, read_saved_id,
                                     &(struct id_search){c, storage}, error));
    for (size_t i = 0; i < c->count; i++) {
        struct krc_known_topic *t = &c->topics[i];
        if (t->state == TOPIC_UNEXPLAINED)
            KRC_TRY(ask_topic_state(client, t, error));
        if (krc_point_find_log(point, t->name, 0) != NULL)
            continue;
        point->omits_topics |= t->state != TOPIC_DELETED && !was_created_meanwhile(c, t);
        if (t->state == TOPIC_DELETED)
            KRC_TRY(
                krc_point_add_deleted(point, (struct krc_deleted_topic){t->name, t->id}, error));
        else if (is_hidden_and_needed(c, t))
            krc_point_doubt_topic(point, t->name, KRC_LASTING,
                                  "it lacks topic %s: grant Read and Describe on it%s", t->name,
                                  c->expects != NULL ? ", or exclude it" : "");
        else if (t->state == TOPIC_NOT_SAVED && t->partitions > 0)
            krc_point_doubt_topic(point, t->name, KRC_CURABLE, "it lacks topic %s", t->name);
    }
    return KRC_OK;
}

void krc_known_topics_free(struct krc_known_topics *c)
{
    free(c->topics);
    krc_partition_map_free(&c->by_name);
    krc_arena_free(&c->names);
}
