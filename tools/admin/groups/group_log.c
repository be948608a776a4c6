/*
 * Reads groups and their offsets from __consumer_offsets in log directories.
 *
 * Folds the group log as a loading coordinator does: the newest record per key wins, null deletes.
 * A transactional commit counts at its record's position, not its marker's: of two, the later
 * record wins, and a later null deletes it, even while the transaction is open.
 */
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "admin/committed.h"
#include "admin/groups/group_records.h"
#include "admin/groups/groups.h"
#include "admin/state_log.h"
#include "base/buffer.h"
#include "util/commit_metadata.h"
#include "base/files.h"
#include "base/names.h"
#include "base/system.h"
#include "base/topic_partition.h"
#include "base/vec.h"
#include "consumer/private.h"
#include "kafka/groups/subscription.h"
#include "protocol/apis.h"

/* The newest record of a group or a member, unparsed, in one allocation. */
struct note {
    int16_t type;
    const char *group;
    const char *member; /* "": the group itself */
    struct krc_bytes value;
};

struct fold {
    const krc *handle;
    const char *only;       /* the group to read; NULL: all */
    bool found;             /* the log has records of it, perhaps of its deletion */
    void *offsets;          /* a tree of struct krc_committed, see tsearch(3) */
    void *notes;            /* a tree of struct note */
    struct krc_arena arena; /* for the present record or group */
};

/* ---- Trees --------------------------------------------------------------------------------- */

/* Sorts by group, with the group's own record first. */
static int by_group(const void *left, const void *right)
{
    const struct note *a = left, *b = right;
    int order = strcmp(a->group, b->group);
    if (order == 0)
        order = strcmp(a->member, b->member);
    return order != 0 ? order : (a->type > b->type) - (a->type < b->type);
}

static void drop(void **tree, const void *key, krc_order_fn *compare)
{
    void *const *found = tfind(key, tree, compare);
    void *old = found != NULL ? *found : NULL;
    if (old == NULL)
        return;
    tdelete(key, tree, compare);
    free(old);
}

/* Inserts an element, or replaces an equal one. The tree owns it; NULL: its allocation failed. */
static int keep(void **tree, void *element, krc_order_fn *compare, krc_error *error)
{
    void **slot = element != NULL ? tsearch(element, tree, compare) : NULL;
    if (slot == NULL) {
        free(element);
        return krc_fail_nomem(error, sizeof(struct note));
    }
    if (*slot != element) {
        free(*slot);
        *slot = element;
    }
    return KRC_OK;
}

/* ---- Records ------------------------------------------------------------------------------- */

/* A copy in the arena, with a NUL at the end. */
static int text(struct fold *fold, struct krc_bytes bytes, const char **out, krc_error *error)
{
    *out = krc_arena_text(&fold->arena, bytes);
    if (*out == NULL)
        return krc_fail_nomem(error, bytes.len + 1);
    if (strlen(*out) < bytes.len)
        return krc_fail(error, KRC_E_UNSUPPORTED,
                        "a name has a NUL byte, which krc does not support");
    return KRC_OK;
}

static int topic_text(struct fold *fold, struct krc_bytes name, const char **out, krc_error *error)
{
    *out = krc_topic_text(&fold->arena, name);
    return *out == NULL ? krc_fail_nomem(error, name.len + 1) : KRC_OK;
}

static int fold_offset(struct fold *fold, const struct krc_group_key *key, struct krc_bytes value,
                       krc_error *error)
{
    struct krc_offset_commit commit;
    struct krc_committed row = {.partition = key->partition};
    KRC_TRY(text(fold, key->group, &row.group, error));
    KRC_TRY(topic_text(fold, key->topic, &row.topic, error));
    if (value.data == NULL) {
        drop(&fold->offsets, &row, krc_committed_compare);
        return KRC_OK;
    }
    KRC_TRY(krc_offset_commit_read(value, &commit, error));
    if ((row.metadata = krc_commit_metadata_text(&fold->arena, commit.metadata)) == NULL)
        return krc_fail_nomem(error, commit.metadata.len);
    row.offset = commit.offset;
    row.leader_epoch = commit.leader_epoch;
    row.commit_time_ms = commit.commit_time_ms;
    row.topic_id = commit.topic_id;
    return keep(&fold->offsets, krc_committed_copy(&row), krc_committed_compare, error);
}

static struct note *copy_note(const struct note *note)
{
    size_t group = strlen(note->group) + 1, member = strlen(note->member) + 1;
    struct note *copy = malloc(sizeof *copy + group + member + note->value.len);
    if (copy == NULL)
        return NULL;
    char *names = (char *)(copy + 1);
    uint8_t *value = (uint8_t *)names + group + member;
    memcpy(names, note->group, group);
    memcpy(names + group, note->member, member);
    memcpy(value, note->value.data, note->value.len);
    *copy = (struct note){.type = note->type,
                          .group = names,
                          .member = names + group,
                          .value = {value, note->value.len}};
    return copy;
}

/* Parses a value, so that an error names its position; it is parsed again at the end. */
static int check_note(struct fold *fold, const struct note *note, krc_error *error)
{
    int32_t epoch;
    switch (note->type) {
    case KRC_CLASSIC_GROUP:
        return krc_classic_group_read(note->value, &(struct krc_classic_group){0}, &fold->arena,
                                      error);
    case KRC_SHARE_GROUP: /* only its presence counts */
        return KRC_OK;
    case KRC_STREAMS_GROUP:
        return krc_group_epochs_read(note->value, &(struct krc_group_epochs){0}, error);
    case KRC_STREAMS_TOPOLOGY:
        return krc_topology_read(note->value, &(struct krc_topology){0}, &fold->arena, error);
    case KRC_STREAMS_ASSIGNMENT:
        return krc_assigned_tasks_read(note->value, &(struct krc_assigned_tasks){0}, &fold->arena,
                                       error);
    case KRC_SHARE_MEMBER:
        return krc_share_member_read(note->value, &(struct krc_consumer_member){0}, error);
    case KRC_CONSUMER_MEMBER:
    case KRC_STREAMS_MEMBER:
        return krc_consumer_member_read(note->value, &(struct krc_consumer_member){0}, error);
    case KRC_CONSUMER_ASSIGNMENT:
        return krc_consumer_assignment_read(note->value, &(struct krc_consumer_assignment){0},
                                            &fold->arena, error);
    default:
        return krc_group_epoch_read(note->value, &epoch, error);
    }
}

static int fold_note(struct fold *fold, const struct krc_group_key *key, struct krc_bytes value,
                     krc_error *error)
{
    struct note note = {.type = key->type, .value = value};
    KRC_TRY(text(fold, key->group, &note.group, error));
    KRC_TRY(text(fold, key->member, &note.member, error));
    if (value.data == NULL) {
        drop(&fold->notes, &note, by_group);
        return KRC_OK;
    }
    KRC_TRY(check_note(fold, &note, error));
    return keep(&fold->notes, copy_note(&note), by_group, error);
}

static bool is_wanted(struct fold *fold, struct krc_bytes group)
{
    bool wanted = fold->only == NULL || krc_bytes_are(group, fold->only);
    fold->found |= wanted;
    return wanted;
}

/* Until the transaction ends, the previous offset counts. A later record replaces both,
 * whenever its marker comes. */
static int fold_pending(void *arg, const struct krc_record *record, krc_error *error)
{
    struct fold *fold = arg;
    struct krc_group_key key;
    struct krc_offset_commit commit;
    krc_arena_reset(&fold->arena);
    int rc = krc_group_key_read(record->key, &key, error);
    if (rc <= 0 || !is_wanted(fold, key.group) || key.type > KRC_OFFSET_COMMIT ||
        record->value.data == NULL)
        return rc < 0 ? rc : KRC_OK;
    struct krc_committed row = {.partition = key.partition,
                                .offset = -1,
                                .leader_epoch = -1,
                                .metadata = "",
                                .commit_time_ms = -1};
    KRC_TRY(text(fold, key.group, &row.group, error));
    KRC_TRY(topic_text(fold, key.topic, &row.topic, error));
    KRC_TRY(krc_offset_commit_read(record->value, &commit, error));
    void *const *found = tfind(&row, &fold->offsets, krc_committed_compare);
    if (found != NULL)
        row = *(const struct krc_committed *)*found;
    row.is_pending = true;
    row.pending_offset = commit.offset;
    return keep(&fold->offsets, krc_committed_copy(&row), krc_committed_compare, error);
}

static int fold_record(void *arg, const struct krc_record *record, krc_error *error)
{
    struct fold *fold = arg;
    struct krc_group_key key;
    krc_arena_reset(&fold->arena);
    int rc = krc_group_key_read(record->key, &key, error);
    if (rc <= 0 || !is_wanted(fold, key.group))
        return rc < 0 ? rc : KRC_OK;
    return key.type <= KRC_OFFSET_COMMIT ? fold_offset(fold, &key, record->value, error)
                                         : fold_note(fold, &key, record->value, error);
}

/* ---- Building groups ----------------------------------------------------------------------- */

/* Builds groups from their records, which are neighbours. */
struct gathering {
    struct fold *fold;
    krc_committed_list *offsets;
    krc_group_list *groups;
    struct krc_group group;     /* id NULL: none yet */
    enum krc_group_record kind; /* of the group's own record */
    struct krc_group_epochs epochs;
    int32_t target_epoch;
    struct krc_topology topology; /* of a streams group; epoch -1: none */
    bool has_tasks;
    size_t reconciled;         /* members that own their target assignment */
    struct krc_buffer members; /* the group's */
    krc_error *error;
    int rc;
};

/* Null: unknown. */
static struct krc_bytes topic_named(const krc *handle, const struct krc_uuid *id)
{
    for (size_t i = 0; i < handle->places.count; i++)
        if (krc_uuid_equal(&handle->places.list[i].topic_id, id))
            return krc_bytes_of(handle->places.list[i].topic);
    return (struct krc_bytes){NULL, 0};
}

static int own(struct gathering *g, struct krc_member *member, const struct krc_owned *owned)
{
    member->owned = owned;
    return owned == NULL ? krc_fail_nomem(g->error, sizeof *owned) : KRC_OK;
}

static int name_member(struct gathering *g, struct krc_member *member, struct krc_bytes client_id,
                       struct krc_bytes host, struct krc_bytes instance_id)
{
    KRC_TRY(text(g->fold, client_id, &member->client_id, g->error));
    KRC_TRY(text(g->fold, host, &member->host, g->error));
    return instance_id.data == NULL ? KRC_OK
                                    : text(g->fold, instance_id, &member->instance_id, g->error);
}

static int add_classic_member(struct gathering *g, const struct krc_classic_member *from,
                              bool is_consumer)
{
    struct krc_member member = {0};
    KRC_TRY(text(g->fold, from->id, &member.id, g->error));
    KRC_TRY(name_member(g, &member, from->client_id, from->host, from->instance_id));
    if (is_consumer)
        KRC_TRY(own(g, &member,
                    krc_owned_of_classic(from->assignment, &member.owned_count, &g->fold->arena)));
    return krc_buffer_append(&g->members, &member, sizeof member, g->error);
}

static int gather_classic(struct gathering *g, struct krc_bytes value)
{
    struct krc_classic_group group;
    KRC_TRY(krc_classic_group_read(value, &group, &g->fold->arena, g->error));
    g->group.type = "classic";
    g->kind = KRC_CLASSIC_GROUP;
    if (group.protocol.len > 0)
        KRC_TRY(text(g->fold, group.protocol, &g->group.assignor, g->error));
    for (int32_t i = 0; i < group.member_count; i++)
        KRC_TRY(add_classic_member(g, &group.members[i],
                                   krc_bytes_are(group.protocol_type, "consumer")));
    return KRC_OK;
}

static int gather_member(struct gathering *g, const struct note *note)
{
    struct krc_consumer_member from = {0};
    struct krc_member member = {.id = note->member};
    KRC_TRY(note->type == KRC_SHARE_MEMBER
                ? krc_share_member_read(note->value, &from, g->error)
                : krc_consumer_member_read(note->value, &from, g->error));
    KRC_TRY(name_member(g, &member, from.client_id, from.host, from.instance_id));
    return krc_buffer_append(&g->members, &member, sizeof member, g->error);
}

/* An assignment follows its member's record.  NULL: the member no longer exists. */
static struct krc_member *member_of(const struct gathering *g, const struct note *note)
{
    if (g->members.len == 0)
        return NULL;
    struct krc_member *last = (struct krc_member *)(void *)(g->members.data + g->members.len) - 1;
    return strcmp(last->id, note->member) == 0 ? last : NULL;
}

static int gather_tasks(struct gathering *g, const struct note *note)
{
    struct krc_assigned_tasks from;
    struct krc_member *last = member_of(g, note);
    if (last == NULL)
        return KRC_OK;
    KRC_TRY(krc_assigned_tasks_read(note->value, &from, &g->fold->arena, g->error));
    g->has_tasks |= from.active.task_count > 0;
    g->reconciled += from.state == 1 && from.member_epoch == g->target_epoch;
    return own(g, last,
               krc_owned_of_tasks(&from.active, &g->topology, &last->owned_count, &g->fold->arena));
}

static int gather_assignment(struct gathering *g, const struct note *note)
{
    struct krc_consumer_assignment from;
    struct krc_member *last = member_of(g, note);
    if (last == NULL)
        return KRC_OK;
    KRC_TRY(krc_consumer_assignment_read(note->value, &from, &g->fold->arena, g->error));
    g->reconciled += from.state == 0 && from.member_epoch == g->target_epoch;
    for (int32_t i = 0; i < from.topic_count; i++)
        from.topics[i].name = topic_named(g->fold->handle, &from.topics[i].id);
    return own(g, last,
               krc_owned_of(from.topics, from.topic_count, &last->owned_count, &g->fold->arena));
}

/* Kafka 4.1 does not record which topology it has validated, but it assigns no tasks before. */
static bool is_ready(const struct gathering *g)
{
    return g->has_tasks ||
           (g->topology.epoch >= 0 && g->topology.epoch == g->epochs.validated_topology);
}

/* The group's state, by Kafka's rules. A classic group is written once its members have
 * assignments, and once the last one has left. */
static const char *state_of(const struct gathering *g)
{
    if (g->group.member_count == 0)
        return "Empty";
    if (g->kind == KRC_CLASSIC_GROUP || g->kind == KRC_SHARE_GROUP)
        return "Stable";
    if (g->kind == KRC_STREAMS_GROUP && !is_ready(g))
        return "NotReady";
    if (g->epochs.epoch > g->target_epoch)
        return "Assigning";
    return g->reconciled < g->group.member_count ? "Reconciling" : "Stable";
}

static int finish_group(struct gathering *g)
{
    if (g->group.type == NULL) /* records without a group */
        return KRC_OK;
    g->group.members = g->members.data;
    g->group.member_count = g->members.len / sizeof(struct krc_member);
    g->group.state = state_of(g);
    return krc_group_list_add(g->groups, &g->group, g->error);
}

static void begin_group(struct gathering *g, const char *id)
{
    krc_arena_reset(&g->fold->arena);
    g->group = (struct krc_group){.id = id, .coordinator = -1};
    g->members.len = 0;
    g->kind = KRC_CONSUMER_GROUP;
    g->epochs.epoch = g->target_epoch = 0;
    g->topology = (struct krc_topology){.epoch = -1};
    g->has_tasks = false;
    g->reconciled = 0;
}

static int gather_note(struct gathering *g, const struct note *note)
{
    if (g->group.id == NULL || strcmp(g->group.id, note->group) != 0) {
        KRC_TRY(finish_group(g));
        begin_group(g, note->group);
    }
    switch (note->type) {
    case KRC_CLASSIC_GROUP:
        return gather_classic(g, note->value);
    case KRC_CONSUMER_GROUP:
        g->group.type = "consumer";
        return krc_group_epoch_read(note->value, &g->epochs.epoch, g->error);
    case KRC_SHARE_GROUP:
        g->kind = KRC_SHARE_GROUP;
        g->group.type = "share";
        return KRC_OK;
    case KRC_STREAMS_GROUP:
        g->kind = KRC_STREAMS_GROUP;
        g->group.type = "streams";
        return krc_group_epochs_read(note->value, &g->epochs, g->error);
    case KRC_STREAMS_TOPOLOGY:
        return krc_topology_read(note->value, &g->topology, &g->fold->arena, g->error);
    case KRC_CONSUMER_TARGET:
    case KRC_STREAMS_TARGET:
        return krc_group_epoch_read(note->value, &g->target_epoch, g->error);
    case KRC_CONSUMER_MEMBER:
    case KRC_SHARE_MEMBER:
    case KRC_STREAMS_MEMBER:
        return gather_member(g, note);
    case KRC_STREAMS_ASSIGNMENT:
        return gather_tasks(g, note);
    default:
        return gather_assignment(g, note);
    }
}

/* twalk has no argument for its callback, and twalk_r is only in glibc. */
static _Thread_local struct gathering *current;

static void visit_note(const void *node, VISIT when, int depth)
{
    struct gathering *g = current;
    (void)depth;
    const struct note *note = *(const void *const *)node;
    if ((when == postorder || when == leaf) && g->rc >= 0)
        g->rc = gather_note(g, note);
}

static void visit_offset(const void *node, VISIT when, int depth)
{
    struct gathering *g = current;
    (void)depth;
    const struct krc_committed *row = *(const void *const *)node;
    if ((when == postorder || when == leaf) && g->rc >= 0)
        g->rc = krc_committed_add(g->offsets, row, g->error);
}

static int gather(struct fold *fold, krc_committed_list *offsets, krc_group_list *groups,
                  krc_error *error)
{
    struct gathering g = {.fold = fold, .offsets = offsets, .groups = groups, .error = error};
    current = &g;
    twalk(fold->offsets, visit_offset);
    twalk(fold->notes, visit_note);
    if (g.rc >= 0)
        g.rc = finish_group(&g);
    krc_buffer_free(&g.members);
    return g.rc < 0 ? g.rc : KRC_OK;
}

static int explain_archive(const krc_config *config, krc_error *error)
{
    for (size_t i = 0; i < config->log_dir_count; i++)
        if (krc_has_file(config->log_dirs[i], "krc-topics", NULL) == 1)
            return krc_fail(error, KRC_E_NOT_FOUND,
                            "the log directories have no __consumer_offsets; the groups of this "
                            "backup are in %s/krc-topics, and krc restore commits them",
                            config->log_dirs[i]);
    return KRC_E_NOT_FOUND;
}

int krc_group_log_read(const krc *handle, const char *group, krc_committed_list *offsets,
                       krc_group_list *groups, krc_error *error)
{
    struct fold fold = {.handle = handle, .only = group};
    int rc =
        krc_state_log_read(handle, "__consumer_offsets", fold_record, fold_pending, &fold, error);
    if (rc == KRC_E_NOT_FOUND)
        rc = explain_archive(handle->config, error);
    if (rc >= 0)
        rc = gather(&fold, offsets, groups, error);
    if (rc >= 0 && group != NULL && !fold.found)
        rc = krc_fail(error, KRC_E_NOT_FOUND, "the log directories have no group %s", group);
    if (rc >= 0 && group != NULL)
        rc = krc_group_check_offsets(krc_group_find(groups, group), error);
    krc_tree_free(&fold.offsets, free);
    krc_tree_free(&fold.notes, free);
    krc_arena_free(&fold.arena);
    return rc;
}
