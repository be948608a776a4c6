/*
 * Reads a cluster's groups, their members and committed offsets.  Requests for all groups are sent
 * at once.
 */
#include <stdlib.h>
#include <string.h>

#include "admin/calls.h"
#include "admin/groups/coordinators.h"
#include "admin/groups/group_cluster.h"
#include "admin/groups/group_describe.h"
#include "admin/groups/group_records.h"
#include "admin/topics.h"
#include "util/cleanup.h"
#include "util/commit_metadata.h"
#include "base/names.h"
#include "base/printable.h"
#include "base/vec.h"
#include "consumer/private.h"
#include "protocol/apis.h"

/* A group that is queried. */
struct query {
    struct reading *reading;
    char *name;
    struct krc_bytes key; /* the same */
    union {
        union krc_group_describe_request description;
        struct krc_offset_fetch_request offsets;
    } request;                         /* sent one after another */
    struct krc_arena arena;            /* for the texts of `group` */
    struct krc_group group;            /* state NULL: not yet known */
    const struct krc_group_type *type; /* to ask for; NULL: not known */
    int32_t listed_by;                 /* the broker that has listed it; -1: none */
    bool has_offsets;
    bool needs_names;   /* krc or the broker does not know a topic id */
    bool is_unstable;   /* some offsets are pending in open transactions */
    bool reads_pending; /* now requests the last stable offsets instead */
    int rc;             /* KRC_E_NOMEM: an answer was lost */
};

struct reading {
    struct krc_client *client;
    struct krc_offset_fetch_request_topic *topics; /* NULL: all */
    int32_t topic_count;
    krc_committed_list *offsets;
    struct query *list;
    size_t count;
    krc_error omission; /* why `list` may lack groups */
    krc_error *error;
};

/* Notes that an allocation failed. */
static void *taken(struct query *g, void *memory)
{
    if (memory == NULL)
        g->rc = KRC_E_NOMEM;
    return memory;
}

static const char *topic_text(struct query *g, struct krc_bytes name)
{
    return taken(g, krc_topic_text(&g->arena, name));
}

/* Ends a request, and keeps an allocation failure. */
static enum krc_response_action done(struct krc_request *call)
{
    const struct query *g = call->arg;
    call->rc = g->rc;
    return KRC_RESPONSE_FINAL;
}

/* ---- Members -------------------------------------------------------------------------------- */

/* Whether there is no such group: each kind of description says so for groups of other kinds, and
 * brokers may have a kind switched off. */
static bool is_none(int16_t code)
{
    return code == KRC_KAFKA_GROUP_ID_NOT_FOUND || code == KRC_KAFKA_UNSUPPORTED_VERSION;
}

static enum krc_response_action take_description(struct krc_request *call,
                                                 const struct krc_response *answer, int16_t *code)
{
    struct query *g = call->arg;
    if (krc_group_describe(&g->group, call->api, answer->response, &g->arena, code) < 0)
        g->rc = KRC_E_NOMEM;
    return *code == 0 || is_none(*code) ? done(call) : krc_request_action(call, *code);
}

/* ---- Offsets -------------------------------------------------------------------------------- */

/* In the second round, offsets that the first answers lacked are pending. */
static void add_offset(struct query *g, const char *topic, const struct krc_uuid *id,
                       const struct krc_offset_fetch_partition *p)
{
    struct krc_committed row = {.group = g->name,
                                .topic = topic,
                                .partition = p->index,
                                .leader_epoch = p->committed_leader_epoch,
                                .offset = p->committed_offset,
                                .metadata =
                                    taken(g, krc_commit_metadata_text(&g->arena, p->metadata)),
                                .topic_id = *id,
                                .commit_time_ms = -1,
                                .is_pending = g->reads_pending,
                                .pending_offset = -1};
    bool is_there = row.offset >= 0 || row.is_pending;
    if (!is_there || row.metadata == NULL || p->error_code != 0)
        return;
    if (krc_committed_add(g->reading->offsets, &row, NULL) < 0)
        g->rc = KRC_E_NOMEM;
    g->has_offsets = true;
}

/* A pending offset is not an error: notes it. */
static int16_t without_pending(struct query *g, int16_t code)
{
    g->is_unstable |= code == KRC_KAFKA_UNSTABLE_OFFSET_COMMIT;
    return code == KRC_KAFKA_UNSTABLE_OFFSET_COMMIT ? 0 : code;
}

static int16_t first_code(struct query *g, const struct krc_offset_fetch_response *r)
{
    int16_t code = without_pending(g, r->error_code);
    for (int32_t t = 0; code == 0 && t < r->topic_count; t++)
        for (int32_t i = 0; code == 0 && i < r->topics[t].partition_count; i++)
            code = without_pending(g, r->topics[t].partitions[i].error_code);
    return code;
}

/* Leaves out offsets of topics that were deleted. */
static void add_offsets(struct query *g, const struct krc_offset_fetch_topic *t, bool by_id)
{
    static const struct krc_uuid none;
    const struct krc_topic *topic =
        by_id ? krc_topic_find_id(&g->reading->client->cluster.metadata, &t->id) : NULL;
    const char *name = topic != NULL ? topic->name : by_id ? NULL : topic_text(g, t->name);
    g->needs_names |= by_id && topic == NULL;
    for (int32_t i = 0; name != NULL && i < t->partition_count; i++)
        add_offset(g, name, by_id ? &t->id : &none, &t->partitions[i]);
}

static enum krc_response_action take_offsets(struct krc_request *call,
                                             const struct krc_response *answer, int16_t *code)
{
    struct query *g = call->arg;
    const struct krc_offset_fetch_response *r = answer->response;
    *code = first_code(g, r);
    if (*code == KRC_KAFKA_UNKNOWN_TOPIC_ID && answer->version >= 10) {
        g->needs_names = true; /* the id of a deleted topic would be rejected for ever */
        return done(call);
    }
    /* for a group that never existed, some versions return an error, others no offsets */
    if (*code != 0 && *code != KRC_KAFKA_GROUP_ID_NOT_FOUND)
        return krc_request_action(call, *code);
    for (int32_t t = 0; *code == 0 && t < r->topic_count; t++)
        add_offsets(g, &r->topics[t], answer->version >= 10);
    return done(call);
}

/* ---- Requests ------------------------------------------------------------------------------- */

/* Fills a group's request; false: none is needed. */
typedef bool put_fn(struct query *g, struct krc_request *call);

static bool put_description(struct query *g, struct krc_request *call)
{
    if (g->type == NULL || g->group.state != NULL)
        return false;
    g->request.description = krc_group_describe_request(g->type->api, &g->key);
    *call = (struct krc_request){
        .api = g->type->api, .body = &g->request.description, .take = take_description};
    return true;
}

/* First queries stable offsets: the answer marks those pending in a transaction. */
static bool put_offsets(struct query *g, struct krc_request *call)
{
    g->request.offsets = (struct krc_offset_fetch_request){
        .group = g->key,
        .topics = g->reading->topics,
        .topic_count = g->reading->topics != NULL ? g->reading->topic_count : -1,
        .require_stable = true};
    *call = (struct krc_request){
        .api = &krc_offset_fetch_api, .body = &g->request.offsets, .take = take_offsets};
    if (g->needs_names || g->reading->client->cluster.metadata.all_generation == 0)
        call->highest = 9; /* later versions have only the topics' ids */
    return !krc_group_is_share(&g->group);
}

static bool put_offsets_by_name(struct query *g, struct krc_request *call)
{
    put_offsets(g, call);
    return g->needs_names;
}

static bool put_last_stable_offsets(struct query *g, struct krc_request *call)
{
    put_offsets(g, call);
    g->request.offsets.require_stable = false;
    g->reads_pending = g->is_unstable;
    return g->is_unstable;
}

static int take_result(struct query *g, const struct krc_request *call)
{
    krc_error why;
    g->group.coordinator = call->coordinator->node_id;
    if (call->rc >= 0)
        return KRC_OK;
    if (call->rc == KRC_E_NOMEM)
        return krc_fail(g->reading->error, call->rc, "out of memory");
    if (call->rc == KRC_E_UNSUPPORTED && call->take == take_description &&
        call->api->id != KRC_API_DESCRIBE_GROUPS)
        return KRC_OK; /* older brokers have only classic groups */
    krc_request_explain(call, &why);
    krc_fail(&g->group.error, why.code, "group %s: %.700s", g->name, why.message);
    return KRC_OK;
}

/* The broker that has listed a group is its coordinator, until it says otherwise. */
static struct krc_coordinator *coordinator_of(struct query *g)
{
    struct krc_coordinator *c =
        krc_coordinator_of(&g->reading->client->cluster.coordinators, KRC_GROUP, g->name);
    if (c != NULL && c->node_id < 0 && c->silent_id < 0)
        c->node_id = g->listed_by;
    g->listed_by = -1;
    return c;
}

/* Sends a request for each group without an error. */
static int send_all(struct reading *r, put_fn *put)
{
    KRC_AUTO_PTR(free) struct krc_request *calls = calloc(r->count + 1, sizeof *calls);
    size_t made = 0;
    if (calls == NULL)
        return krc_fail_nomem(r->error, r->count * sizeof *calls);
    for (size_t i = 0; i < r->count; i++) {
        struct query *g = &r->list[i];
        struct krc_request *call = &calls[made];
        if (g->group.error.code < 0 || !put(g, call))
            continue;
        call->coordinator = coordinator_of(g);
        call->node_id = -1;
        call->arg = g;
        if (call->coordinator == NULL)
            return krc_fail_nomem(r->error, strlen(g->name));
        made++;
    }
    KRC_TRY(krc_make_calls(r->client, calls, made, r->error));
    for (size_t i = 0; i < made; i++)
        KRC_TRY(take_result(calls[i].arg, &calls[i]));
    return KRC_OK;
}

/* First as the type that a group was listed with, which may have changed since; then as each. */
static int request_members(struct reading *r)
{
    KRC_TRY(send_all(r, put_description));
    for (const struct krc_group_type *type = krc_group_types; type->name != NULL; type++) {
        for (size_t i = 0; i < r->count; i++)
            r->list[i].type = type;
        KRC_TRY(send_all(r, put_description));
    }
    return KRC_OK;
}

static int request_offsets(struct reading *r)
{
    KRC_TRY(send_all(r, put_offsets));
    KRC_TRY(send_all(r, put_offsets_by_name));
    return send_all(r, put_last_stable_offsets);
}

/* ---- Group names ---------------------------------------------------------------------------- */

static int add_name(struct reading *r, struct krc_bytes group, struct krc_bytes type,
                    int32_t listed_by)
{
    KRC_TRY(KRC_GROW(r->list, r->count, NULL));
    struct query *g = &r->list[r->count];
    *g = (struct query){.type = krc_group_type_named(type), .listed_by = listed_by};
    if (group.len == 0 || memchr(group.data, '\0', group.len) == NULL) {
        g->name = strndup((const char *)group.data, group.len);
    } else { /* a name cut there would be another group's */
        g->name = krc_printable_copy(group.data, group.len);
        krc_fail(&g->group.error, KRC_E_UNSUPPORTED,
                 "cannot query group \"%.700s\": its name has a NUL byte",
                 g->name == NULL ? "" : g->name);
    }
    return g->name == NULL ? KRC_E_NOMEM : (r->count++, KRC_OK);
}

/*
 * Not the groups of Kafka Connect and the like.  One that only keeps offsets has no protocol type.
 * Brokers accept commits without a group's name, but refuse to describe or join that group.
 */
static bool reads_topics(struct krc_bytes name, struct krc_bytes protocol_type)
{
    return name.len > 0 && (protocol_type.len == 0 || krc_group_type_named(protocol_type) != NULL);
}

static enum krc_response_action take_names(struct krc_request *call,
                                           const struct krc_response *answer, int16_t *code)
{
    const struct krc_list_groups_response *from = answer->response;
    *code = from->error_code;
    enum krc_response_action action = krc_request_action(call, *code);
    for (int32_t i = 0; *code == 0 && call->rc >= 0 && i < from->group_count; i++)
        if (reads_topics(from->groups[i].group, from->groups[i].protocol_type))
            call->rc =
                add_name(call->arg, from->groups[i].group, from->groups[i].type, call->node_id);
    return action;
}

static int by_name(const void *left, const void *right)
{
    const struct query *a = left, *b = right;
    return strcmp(a->name, b->name);
}

/* A group that moves to another coordinator meanwhile is listed by both. */
static void remove_duplicates(void *reading)
{
    struct reading *r = reading;
    size_t kept = 0;
    krc_sort(r->list, r->count, sizeof *r->list, by_name);
    for (size_t i = 0; i < r->count; i++)
        if (kept > 0 && by_name(&r->list[i], &r->list[kept - 1]) == 0)
            free(r->list[i].name);
        else
            r->list[kept++] = r->list[i];
    r->count = kept;
}

/* Each broker lists the groups that it coordinates. */
static int list_groups(struct reading *r)
{
    struct krc_list_groups_request request = {0};
    struct krc_request call = {
        .api = &krc_list_groups_api, .body = &request, .take = take_names, .arg = r};
    return krc_list_at_all_coordinators(r->client, &call, remove_duplicates, &r->omission,
                                        r->error);
}

/* ---- Reading -------------------------------------------------------------------------------- */

static int add_named(struct reading *r, const char *group)
{
    return add_name(r, krc_bytes_of(group), krc_bytes_of(""), -1) < 0
               ? krc_fail_nomem(r->error, strlen(group))
               : KRC_OK;
}

/* After the last name was added. */
static void prepare_queries(struct reading *r)
{
    for (size_t i = 0; i < r->count; i++) {
        struct query *g = &r->list[i];
        g->reading = r;
        g->key = krc_bytes_of(g->name);
        g->group.id = g->name;
        g->group.coordinator = -1;
    }
}

static int begin(struct reading *r)
{
    prepare_queries(r);
    return request_members(r);
}

static void free_query(struct query *g)
{
    free(g->name);
    krc_arena_free(&g->arena);
}

static void end(struct reading *r)
{
    for (size_t i = 0; i < r->count; i++)
        free_query(&r->list[i]);
    free(r->list);
}

/* Leaves out groups that were deleted since they were listed. */
static int take_groups(struct reading *r, krc_group_list *groups)
{
    int rc = KRC_OK;
    for (size_t i = 0; rc >= 0 && i < r->count; i++) {
        const struct krc_group *group = &r->list[i].group;
        if (group->state != NULL || group->error.code < 0)
            rc = krc_group_list_add(groups, group, r->error);
    }
    return rc;
}

/* The error of the one group that was requested. */
static int check_group(const struct query *g, krc_error *error)
{
    KRC_TRY(krc_return(g->group.error.code, &g->group.error, error));
    if (g->group.state == NULL && !g->has_offsets)
        return krc_fail(error, KRC_E_NOT_FOUND, "the cluster has no group %s", g->name);
    return KRC_OK;
}

static int refuse_members(const struct krc_group *group, krc_error *error)
{
    char who[600] = "", more[40] = "";
    size_t named = 0;
    for (; named < group->member_count && strlen(who) < sizeof who - 200; named++) {
        const struct krc_member *member = krc_group_member(group, named);
        size_t len = strlen(who);
        snprintf(who + len, sizeof who - len, "%s%.80s (%.40s, %.40s)", named == 0 ? "" : ", ",
                 member->id, member->client_id, member->host);
    }
    if (named < group->member_count)
        snprintf(more, sizeof more, " and %zu more", group->member_count - named);
    return krc_fail(error, KRC_E_BUSY,
                    "group %s has active members; stop them before changing offsets: %s%s",
                    group->id, who, more);
}

static int check_idle(struct reading *r)
{
    KRC_TRY(begin(r));
    for (size_t i = 0; i < r->count; i++) {
        const struct query *g = &r->list[i];
        int rc = check_group(g, r->error);
        if (rc == KRC_E_NOT_FOUND)
            continue;
        KRC_TRY(rc);
        KRC_TRY(krc_group_check_offsets(&g->group, r->error));
        if (g->group.member_count > 0)
            return refuse_members(&g->group, r->error);
    }
    return KRC_OK;
}

int krc_group_check_idle(struct krc_client *client, const char *group, krc_error *error)
{
    struct reading r = {.client = client, .error = error};
    int rc = add_named(&r, group);
    if (rc >= 0)
        rc = check_idle(&r);
    end(&r);
    return rc;
}

/* The first one is checked alone: a new cluster then creates __consumer_offsets, and until that is
 * ready, every request is repeated. */
int krc_groups_check_idle(struct krc_client *client, const krc_committed_list *list,
                          krc_error *error)
{
    struct reading r = {.client = client, .error = error};
    const struct krc_committed *row = krc_committed_at(list, 0);
    int rc = row == NULL ? KRC_OK : krc_group_check_idle(client, row->group, error);
    for (size_t i = 1; rc >= 0 && (row = krc_committed_at(list, i)) != NULL; i++)
        if (strcmp(krc_committed_at(list, i - 1)->group, row->group) != 0)
            rc = add_named(&r, row->group);
    if (rc >= 0)
        rc = check_idle(&r);
    end(&r);
    return rc;
}

int krc_groups_fetch_offsets(struct krc_client *client,
                             struct krc_offset_fetch_request_topic *topics, int32_t topic_count,
                             krc_committed_list *offsets, krc_error *left_out, krc_error *error)
{
    struct reading r = {client, topics, topic_count, offsets, .error = error};
    int rc = list_groups(&r);
    if (r.omission.code < 0)
        (void)krc_fail(left_out, r.omission.code, "a whole list of groups; %.700s",
                       r.omission.message);
    prepare_queries(&r);
    if (rc >= 0)
        rc = request_offsets(&r);
    for (size_t i = 0; rc >= 0 && i < r.count; i++) {
        const krc_error *why = &r.list[i].group.error;
        if (why->code == KRC_E_REFUSED || why->code == KRC_E_UNSUPPORTED)
            *left_out = *why;
        else
            rc = krc_return(why->code, why, error);
    }
    end(&r);
    return rc;
}

/* A group has a query for each type.  Keeps the first one that has an answer, or else the last. */
static void keep_answered_types(struct reading *r)
{
    size_t kept = 0;
    for (struct query *g = r->list; g < r->list + r->count; g++) {
        bool is_final =
            g->group.state != NULL || g->group.error.code < 0 || g->type[1].name == NULL;
        if (is_final && (kept == 0 || by_name(g, &r->list[kept - 1]) != 0))
            r->list[kept++] = *g;
        else
            free_query(g);
    }
    r->count = kept;
}

/* These groups often do not exist, and asking for one type after another would take four round trips. */
static int describe_as_all_types(struct reading *r, const krc_committed_list *list)
{
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(list, i)) != NULL; i++) {
        if (i > 0 && strcmp(krc_committed_at(list, i - 1)->group, row->group) == 0)
            continue;
        for (const struct krc_group_type *type = krc_group_types; type->name != NULL; type++) {
            KRC_TRY(add_named(r, row->group));
            r->list[r->count - 1].type = type;
        }
    }
    prepare_queries(r);
    KRC_TRY(send_all(r, put_description));
    if (r->count > 0)
        keep_answered_types(r);
    return KRC_OK;
}

int krc_groups_read_listed(struct krc_client *client, const krc_committed_list *list,
                           krc_committed_list *offsets, krc_group_list *groups, krc_error *error)
{
    struct reading r = {.client = client, .offsets = offsets, .error = error};
    int rc = describe_as_all_types(&r, list);
    if (rc >= 0)
        rc = request_offsets(&r);
    if (rc >= 0)
        rc = take_groups(&r, groups);
    end(&r);
    return rc;
}

int krc_need_coordinators(const krc *handle, krc_error *error)
{
    return handle->client != NULL
               ? KRC_OK
               : krc_fail(error, KRC_E_STATE,
                          "log directories have no coordinators, so this needs a cluster");
}

int krc_group_cluster_read(krc *handle, const char *group, krc_committed_list *offsets,
                           krc_group_list *groups, krc_error *error)
{
    struct reading r = {.client = handle->client, .offsets = offsets, .error = error};
    KRC_TRY(krc_need_coordinators(handle, error));
    KRC_TRY(krc_refresh_topics(handle, NULL, error));
    int rc = group == NULL ? list_groups(&r) : add_named(&r, group);
    if (rc >= 0)
        rc = begin(&r);
    if (rc >= 0 && offsets != NULL)
        rc = request_offsets(&r);
    if (rc >= 0 && group != NULL)
        rc = check_group(&r.list[0], error);
    if (rc >= 0)
        rc = take_groups(&r, groups);
    if (rc >= 0 && group != NULL)
        rc = krc_group_check_offsets(krc_group_find(groups, group), error);
    end(&r);
    return rc < 0 ? rc : krc_return(r.omission.code, &r.omission, error);
}
