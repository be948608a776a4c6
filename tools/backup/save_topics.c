/*
 * Saves settings and groups by replacing the file of each topic, atomically and durably.
 */
#include "backup/save_topics.h"

#include <stdio.h>

#include "admin/committed.h"
#include "admin/groups/groups.h"
#include "admin/options.h"
#include "backup/restore/saved.h"
#include "archive/storage.h"
#include "base/clock.h"
#include "util/cleanup.h"
#include "util/crc64.h"
#include "base/vec.h"
#include "consumer/private.h"

/* Its file has changed, or is not trusted to be there. */
struct due_topic {
    const char *topic;
    struct krc_uuid id;
    char *text;
};

struct saving {
    krc_admin *admin;
    const char *directory;
    struct krc_save_memory *memory;
    struct krc_storage *storage;
    krc *logs;
    krc_committed_list *offsets; /* of all topics */
    int omissions;
    bool may_lack_groups;
    struct due_topic *due;
    size_t due_count;
    struct krc_listing markers; /* without a prefix: not listed */
    krc_error *error;
};

struct krc_topic_memo *krc_save_memo(const struct krc_save_memory *m, const char *topic)
{
    const size_t *index = krc_partition_map_find(&m->by_name, topic, 0);
    return index != NULL ? &m->topics[*index] : NULL;
}

void krc_save_memory_distrust(struct krc_save_memory *m)
{
    for (size_t i = 0; i < m->count; i++)
        m->topics[i].trusted_until_ms = 0;
}

void krc_save_memory_free(struct krc_save_memory *m)
{
    krc_partition_map_free(&m->told);
    krc_partition_map_free(&m->by_name);
    free(m->topics);
}

/* ---- Writing, in many threads ---------------------------------------------------------------- */

static int put_marker(const struct saving *s, const char *topic, krc_error *error)
{
    char name[KRC_FILE_NAME_MAX];
    int64_t bytes;
    snprintf(name, sizeof name, KRC_SAVED_MARKER, topic);
    int rc = s->markers.prefix != NULL ? krc_listing_find(&s->markers, name) != NULL
                                       : s->storage->ops->stat(s->storage, name, &bytes, error);
    return rc != 0 ? rc
                   : s->storage->ops->put(s->storage, name, krc_bytes_of(""), KRC_REPLACE, error);
}

static int put_saved(const struct saving *s, const char *topic, struct krc_bytes text,
                     krc_error *error)
{
    KRC_TRY(s->storage->ops->put(s->storage, krc_saved_name(topic).text, text, KRC_REPLACE, error));
    return put_marker(s, topic, error);
}

/* The archive keeps the records of a deleted topic, so it keeps its groups.  A damaged file is only
 * replaced. */
static int keep_deleted(const struct saving *s, const struct due_topic *due, const char *name,
                        struct krc_bytes text, krc_error *error)
{
    struct krc_saved_topic old = {0};
    int rc = krc_saved_topic_read(&old, name, text, error);
    if (rc == KRC_E_CORRUPT || rc == KRC_E_INVALID)
        rc = KRC_OK;
    else if (rc >= 0 && krc_is_other_topic(&old.id, &due->id))
        rc = put_saved(s, krc_deleted_name(&old.id).text, text, error);
    krc_saved_topic_free(&old);
    return rc;
}

static int put_if_different(void *saving, size_t index, krc_error *error)
{
    const struct saving *s = saving;
    const struct due_topic *due = &s->due[index];
    const struct krc_object_name name = krc_saved_name(due->topic);
    struct krc_buffer file = {0};
    int rc = krc_storage_get(s->storage, name.text, &file, error);
    struct krc_bytes old = {file.data, file.len};
    bool is_same = rc == 1 && krc_bytes_are(old, due->text);
    if (rc == 1 && !is_same)
        rc = keep_deleted(s, due, name.text, old, error);
    krc_buffer_free(&file);
    KRC_TRY(rc);
    KRC_TRY(is_same ? put_marker(s, due->topic, error)
                    : put_saved(s, due->topic, krc_bytes_of(due->text), error));
    krc_save_memo(s->memory, due->topic)->trusted_until_ms = krc_monotonic_ms() + KRC_RECHECK_MS;
    return KRC_OK;
}

static int put_due_topics(struct saving *s)
{
    enum { WORTH_A_LISTING = 16 };
    if (s->due_count >= WORTH_A_LISTING) {
        s->markers = (struct krc_listing){KRC_LIST_FILES, .prefix = KRC_SAVED_MARKERS};
        KRC_TRY(krc_storage_list(s->storage, &s->markers, s->error));
    }
    return krc_storage_run_each(s->storage, s->due_count, put_if_different, s, s->error);
}

/* ---- What is written ------------------------------------------------------------------------- */

/* 1 or 0. */
static int note_change(const struct saving *s, const struct krc_saved_topic *saved,
                       const char *text)
{
    struct krc_save_memory *m = s->memory;
    struct krc_topic_memo *memo = krc_save_memo(m, saved->topic);
    uint64_t checksum = krc_crc64(0, text, strlen(text));
    if (memo == NULL) {
        KRC_TRY(KRC_GROW(m->topics, m->count, s->error));
        KRC_TRY(krc_partition_map_add(&m->by_name, saved->topic, 0, m->count, s->error));
        memo = &m->topics[m->count++];
    } else if (memo->checksum == checksum && krc_monotonic_ms() < memo->trusted_until_ms) {
        return 0;
    }
    *memo =
        (struct krc_topic_memo){checksum, .is_purged = krc_saved_is_purged(saved, saved->topic)};
    return 1;
}

/* Without memory, all is news. */
static bool is_news(const struct saving *s, enum krc_found kind, const char *name)
{
    return krc_partition_map_add(&s->memory->told, name, (int32_t)kind, 0, NULL) != 1;
}

/* Provisional calls tell of each omission once. */
static bool is_to_tell(const struct saving *s, enum krc_found kind, const char *name)
{
    return !s->memory->is_provisional || is_news(s, kind, name);
}

static enum krc_found omission(const struct saving *s, enum krc_found kind)
{
    return s->memory->is_provisional ? KRC_FOUND_WARNING : kind;
}

static int describe(struct saving *s, const char *topic, struct krc_saved_topic *saved,
                    const krc_error *refusal)
{
    const struct krc_committed *row;
    struct krc_partition partition;
    for (; krc_source_find(s->logs, topic, saved->partitions, &partition); saved->partitions++) {
        saved->id = partition.topic_id;
        KRC_TRY(KRC_GROW(saved->epochs, saved->epoch_count, s->error));
        saved->epochs[saved->epoch_count++] = partition.leader_epoch;
        if (saved->partitions == 0 || partition.replica_count < saved->replicas)
            saved->replicas = partition.replica_count; /* a reassignment adds some for a while */
    }
    if (saved->partitions == 0)
        return krc_fail(s->error, KRC_E_NOT_FOUND, "the cluster has no topic \"%s\"", topic);
    if ((saved->offsets = krc_committed_list_new()) == NULL)
        return krc_fail_nomem(s->error, sizeof *saved->offsets);
    for (size_t i = 0; (row = krc_committed_at(s->offsets, i)) != NULL; i++)
        if (strcmp(row->topic, topic) == 0 &&
            (s->memory->own_group == NULL || strcmp(row->group, s->memory->own_group) != 0))
            KRC_TRY(krc_committed_add(saved->offsets, row, s->error));
    if (refusal->code != KRC_E_REFUSED)
        return krc_return(refusal->code, refusal, s->error);
    if (is_to_tell(s, KRC_FOUND_SETTINGS_MISSING, topic))
        krc_admin_report(s->admin->config, omission(s, KRC_FOUND_SETTINGS_MISSING),
                         KRC_IN_TOPIC(topic), "the settings of topic %s are not saved: %s", topic,
                         refusal->message);
    s->omissions++;
    return KRC_OK;
}

static int add_if_due(struct saving *s, const struct krc_saved_topic *saved)
{
    KRC_AUTO_PTR(free) char *text = NULL;
    KRC_TRY(krc_saved_topic_print(saved, &text, s->error));
    KRC_TRY(KRC_GROW(s->due, s->due_count, s->error));
    int rc = note_change(s, saved, text);
    if (rc == 1) {
        s->due[s->due_count++] = (struct due_topic){saved->topic, saved->id, text};
        text = NULL;
    }
    return rc;
}

/* It is no omission: the group may read other topics, and no right would help. */
static void name_share_group(const struct saving *s, const char *group)
{
    if (is_news(s, KRC_FOUND_GROUP_OFFSET, group))
        krc_admin_report(
            s->admin->config, KRC_FOUND_GROUP_OFFSET, KRC_IN_GROUP(group),
            "share group %s is not saved: if it reads these topics, set its start with "
            "kafka-share-groups.sh after a restore",
            group);
}

static void name_refused_group(struct saving *s, const struct krc_group *group)
{
    if (is_to_tell(s, KRC_FOUND_GROUPS_MISSING, group->id))
        krc_admin_report(s->admin->config, omission(s, KRC_FOUND_GROUPS_MISSING),
                         KRC_IN_GROUP(group->id), "group %s is not saved: %s", group->id,
                         group->error.message);
    s->omissions++;
}

static int check_listing_of_groups(struct saving *s)
{
    int listing = krc_admin_ask_group_listing(s->admin, s->error);
    KRC_TRY(listing);
    if (listing != KRC_LISTS_ALL_GROUPS && is_to_tell(s, KRC_FOUND_WARNING, ""))
        krc_admin_tell_group_listing(s->admin, listing, omission(s, KRC_FOUND_GROUPS_MISSING));
    s->omissions += listing == KRC_LISTS_SOME_GROUPS;
    return KRC_OK;
}

/* A group that is only unavailable fails the call, so that its saved offsets stay. */
static int fetch_groups(struct saving *s)
{
    KRC_AUTO_PTR(krc_group_list_free) krc_group_list *groups = NULL;
    const struct krc_group *group;
    KRC_TRY(krc_admin_fetch_offsets(s->admin, NULL, NULL, &s->offsets, &groups, s->error));
    for (size_t i = 0; (group = krc_group_at(groups, i)) != NULL; i++)
        if (krc_group_is_share(group))
            name_share_group(s, group->id);
        else if (group->error.code == KRC_E_REFUSED)
            name_refused_group(s, group);
        else if (group->error.code != KRC_E_NOT_FOUND)
            KRC_TRY(krc_return(group->error.code, &group->error, s->error));
    KRC_TRY(check_listing_of_groups(s));
    s->may_lack_groups = s->omissions > 0;
    return KRC_OK;
}

static int save_together(struct saving *s, struct krc_saved_topic *topics, size_t count)
{
    struct krc_arena texts = {0};
    struct krc_partition first;
    struct krc_topic_call *calls = calloc(count + 1, sizeof *calls);
    if (calls == NULL)
        return krc_fail_nomem(s->error, count * sizeof *calls);
    for (size_t i = 0; i < count; i++)
        if (krc_source_find(s->logs, topics[i].topic, 0, &first))
            calls[i] = (struct krc_topic_call){KRC_TOPIC_DESCRIBE_LISTED, topics[i].topic,
                                               .settings = &topics[i].settings};
    int rc = krc_call_topics(s->logs->client, calls, count, &texts, s->error);
    for (size_t i = 0; i < count; i++) {
        if (rc >= 0)
            rc = describe(s, topics[i].topic, &topics[i], &calls[i].refusal);
        if (rc >= 0)
            rc = add_if_due(s, &topics[i]);
        krc_saved_topic_free(&topics[i]);
    }
    krc_arena_free(&texts);
    free(calls);
    return rc < 0 ? rc : put_due_topics(s);
}

static int save_topics(struct saving *s, const krc_committed_list *selection)
{
    const struct krc_committed *row;
    size_t count = 0, most = krc_committed_count(selection);
    struct krc_saved_topic *topics = calloc(most + 1, sizeof *topics);
    if (topics == NULL)
        return krc_fail_nomem(s->error, most * sizeof *topics);
    for (size_t i = 0; (row = krc_committed_at(selection, i)) != NULL; i++)
        if (i == 0 || strcmp(topics[count - 1].topic, row->topic) != 0)
            topics[count++] =
                (struct krc_saved_topic){row->topic, .may_lack_groups = s->may_lack_groups};
    int rc = save_together(s, topics, count);
    free(topics);
    return rc;
}

/* An earlier answer could give the id of a deleted topic to the offsets of its successor. */
static int reload_topics(krc *source, const krc_committed_list *needed, krc_error *error)
{
    KRC_TRY(krc_load_topics(source, NULL, 0, error));
    return krc_refresh_named_topics(source, needed, error);
}

static int save(struct saving *s, const krc_committed_list *selection)
{
    KRC_TRY(fetch_groups(s));
    KRC_TRY(krc_admin_logs(s->admin, s->admin->isolation, reload_topics, selection, &s->logs,
                           s->error));
    KRC_TRY(krc_storage_open(&s->storage, s->directory, s->admin->config, s->error));
    s->storage->stop_silence_ms = s->memory->stop_silence_ms;
    KRC_TRY(save_topics(s, selection));
    return s->omissions;
}

int krc_save_groups(krc_admin *admin, const char *directory, const krc_options *options,
                    struct krc_save_memory *memory, krc_error *error)
{
    krc_error why = {0};
    struct saving s = {admin, directory, memory, .error = &why};
    int rc = save(&s, krc_options_selection(options));
    while (s.due_count > 0)
        free(s.due[--s.due_count].text);
    free(s.due);
    krc_listing_free(&s.markers);
    krc_storage_close(s.storage);
    krc_committed_list_free(s.offsets);
    return krc_return(rc, &why, error);
}
