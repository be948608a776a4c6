/*
 * Reads the newest commits of all partitions.  Their errands take turns at the store.
 */
#include "archive/survey.h"

#include "base/partition_map.h"
#include <pthread.h>
#include <stdio.h>

#include "base/names.h"
#include "base/vec.h"
#include "store_tables/snapshot.h"
#include "store_tables/sinks.h"
#include "util/cleanup.h"

struct bucket_survey {
    struct krc_storage *storage;
    struct krc_store *store;
    pthread_mutex_t mutex; /* for the store */
    struct krc_listing listing;
    struct krc_commit_object *newest;    /* for each of its entries */
    struct krc_newest_commits *deferred; /* gets the damage; NULL: that is an error */
    char group[256];
    struct krc_store *later; /* states that were read again after the objects were listed */
};

static int find_group(struct bucket_survey *s, krc_error *error)
{
    const char *group = "default";
    KRC_TRY(krc_store_get_setting(s->store, "group.id", &group, error));
    snprintf(s->group, sizeof s->group, "%s", group);
    return KRC_OK;
}

static int defer_damaged_commit(struct krc_newest_commits *newest, struct krc_commit_object *c,
                                krc_error *error)
{
    c->number = 0;
    krc_error_at(error, c->topic, c->partition, -1, -1);
    KRC_TRY(KRC_GROW(newest->damage, newest->damage_count, error));
    newest->damage[newest->damage_count++] = *error;
    return KRC_OK;
}

static int load_state(void *arg, size_t index, krc_error *error)
{
    struct bucket_survey *s = arg;
    struct krc_commit_object *c = &s->newest[index];
    char cluster_id[256];
    if (!krc_commit_parse_name(c, s->storage, s->listing.entries[index].name))
        return KRC_OK;
    int rc = krc_commit_read_newest(c, error);
    pthread_mutex_lock(&s->mutex);
    if (rc >= 0)
        rc = krc_commit_restore(c, s->store, s->group, cluster_id, error);
    else if (rc == KRC_E_CORRUPT && s->deferred != NULL && error != NULL)
        rc = defer_damaged_commit(s->deferred, c, error);
    pthread_mutex_unlock(&s->mutex);
    krc_strbuf_free(&c->state);
    krc_buffer_free(&c->content);
    return rc;
}

/* 1: it has omitted some.  If none is selected, an error will suggest their names. */
static int omit_topics(struct bucket_survey *s, const struct krc_manifest_scope *scope,
                       krc_error *error)
{
    KRC_AUTO(krc_partition_map_free) struct krc_partition_map topics = {0};
    struct krc_listing *l = &s->listing;
    struct krc_commit_object c;
    size_t all = l->count, kept = 0;
    for (size_t i = 0; i < all; i++)
        if (krc_commit_parse_name(&c, s->storage, l->entries[i].name) &&
            scope->selects(scope->selection, c.topic, c.partition))
            KRC_TRY(krc_partition_map_add(&topics, c.topic, 0, 0, error));
    for (size_t i = 0; i < all; i++)
        if (krc_commit_parse_name(&c, s->storage, l->entries[i].name) &&
            krc_partition_map_find(&topics, c.topic, 0) != NULL)
            l->entries[kept++] = l->entries[i];
    l->count = kept > 0 ? kept : all;
    return l->count < all;
}

static int load_states(struct bucket_survey *s, const struct krc_manifest_scope *scope,
                       struct krc_newest_commits *newest, krc_error *error)
{
    KRC_TRY(find_group(s, error));
    KRC_TRY(krc_storage_list(s->storage, &s->listing, error));
    int has_omitted = scope->omits_topics ? omit_topics(s, scope, error) : 0;
    KRC_TRY(has_omitted);
    if ((s->newest = calloc(s->listing.count + 1, sizeof *s->newest)) == NULL)
        return krc_fail_nomem(error, s->listing.count * sizeof *s->newest);
    *newest = (struct krc_newest_commits){s->newest, .count = s->listing.count};
    s->deferred = scope->defers_damage ? newest : NULL;
    KRC_TRY(krc_storage_run_each(s->storage, s->listing.count, load_state, s, error));
    return has_omitted;
}

int krc_survey_states(struct krc_storage *storage, struct krc_store *store,
                      struct krc_newest_commits *newest, krc_error *error)
{
    return krc_survey_scope(storage, store, &KRC_ALL_FILES, newest, error);
}

int krc_survey_scope(struct krc_storage *storage, struct krc_store *store,
                     const struct krc_manifest_scope *scope, struct krc_newest_commits *newest,
                     krc_error *error)
{
    struct bucket_survey s = {storage, store, PTHREAD_MUTEX_INITIALIZER,
                              .listing = {KRC_LIST_DIRECTORIES, .prefix = KRC_COMMITS}};
    *newest = (struct krc_newest_commits){0};
    int rc = load_states(&s, scope, newest, error);
    krc_listing_free(&s.listing);
    return rc;
}

void krc_newest_commits_free(struct krc_newest_commits *newest)
{
    for (size_t i = 0; i < newest->count; i++)
        krc_commit_free(&newest->list[i]);
    free(newest->list);
    free(newest->damage);
}

/* ---- Files without a commit ------------------------------------------------------------------ */

/* Whether a replay to this prefix gives such names, in any format.  A topic's directory may also be
 * the prefix of another replay. */
static bool is_replayed(const struct krc_listing *objects, const char *name, struct krc_file_id *id)
{
    char other[KRC_FILE_NAME_MAX];
    int pattern = krc_is_staged_name(name) ? -1 : krc_parse_any_file_name(name, id);
    if (pattern != KRC_TOPIC_DIRECTORY)
        return pattern >= 0;
    snprintf(other, sizeof other, "%s/krc.db", id->topic);
    if (krc_listing_find(objects, other) != NULL)
        return false;
    snprintf(other, sizeof other, "%s/" KRC_SETTINGS_OBJECT, id->topic);
    return krc_is_below_topic(name, id->topic) && krc_listing_find(objects, other) == NULL;
}

static int covers(struct krc_store *store, const struct krc_file_id *id, krc_error *error)
{
    struct krc_stored_sink at;
    int found =
        store != NULL ? krc_store_load_sink(store, id->topic, id->partition, &at, error) : 0;
    return found > 0 ? !krc_file_is_beyond(id, &at) : found;
}

/* A running replay may have committed the file since its journal was read.  The bucket's store stays
 * as it is, so that its states and its files agree. */
static int has_commit(struct bucket_survey *s, const struct krc_file_id *id, krc_error *error)
{
    int rc = covers(s->store, id, error);
    if (rc != 0 || s->storage == NULL || (rc = covers(s->later, id, error)) != 0)
        return rc;
    KRC_AUTO(krc_commit_free)
    struct krc_commit_object c = krc_no_commit(s->storage, id->topic, id->partition);
    char cluster_id[256];
    if (s->later == NULL)
        KRC_TRY(krc_store_open_in_memory(&s->later, c.storage->location, error));
    KRC_TRY(krc_commit_read_newest(&c, error));
    KRC_TRY(krc_commit_restore(&c, s->later, s->group, cluster_id, error));
    return covers(s->later, id, error);
}

/* A journal that has lost its newest commits, or all, has no gap in its numbers.  But an object
 * appears only after its commit. */
int krc_survey_strays(struct krc_storage *journals, struct krc_store *store,
                      const struct krc_listing *objects, krc_stray_fn *each, void *arg,
                      krc_error *error)
{
    struct bucket_survey s = {journals, .store = store};
    struct krc_file_id id;
    int rc = find_group(&s, error);
    for (size_t i = 0; rc >= 0 && i < objects->count; i++) {
        const char *name = objects->entries[i].name;
        if (is_replayed(objects, name, &id) && krc_is_topic_name(id.topic, strlen(id.topic)) &&
            (rc = has_commit(&s, &id, error)) == 0)
            rc = each(arg, name, &id);
    }
    krc_store_close(s.later);
    return rc < 0 ? rc : KRC_OK;
}
