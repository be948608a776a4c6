/*
 * Reads the journals of all partitions.  Their errands take turns at the store.
 */
#include "archive/survey.h"

#include <ctype.h>
#include <pthread.h>
#include <stdio.h>

#include "base/names.h"
#include "store/snapshot.h"

struct bucket_survey {
    struct krc_storage *storage;
    struct krc_store *store;
    pthread_mutex_t mutex; /* for the store */
    struct krc_listing listing;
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

static int begin_survey(struct bucket_survey *s, krc_error *error)
{
    KRC_TRY(find_group(s, error));
    s->listing.prefix = KRC_COMMITS;
    return krc_storage_list(s->storage, &s->listing, error);
}

static bool parse_entry(const struct bucket_survey *s, size_t index, struct krc_commit_object *c)
{
    return krc_commit_parse_name(c, s->storage, s->listing.entries[index].name);
}

static bool is_newest(const struct bucket_survey *s, size_t index,
                      const struct krc_commit_object *c)
{
    struct krc_commit_object before;
    while (index-- > 0)
        if (parse_entry(s, index, &before))
            return before.partition != c->partition || strcmp(before.topic, c->topic) != 0;
    return true;
}

/* The entry is a partition's directory, or one of its commits. */
static int load_state(void *arg, size_t index, krc_error *error)
{
    struct bucket_survey *s = arg;
    struct krc_commit_object c;
    char cluster_id[256];
    if (!parse_entry(s, index, &c) || !is_newest(s, index, &c))
        return KRC_OK;
    int rc =
        c.number > 0 ? krc_commit_read(&c, c.number, error) : krc_commit_read_newest(&c, error);
    pthread_mutex_lock(&s->mutex);
    if (rc >= 0)
        rc = krc_commit_restore(&c, s->store, s->group, cluster_id, error);
    pthread_mutex_unlock(&s->mutex);
    krc_commit_free(&c);
    return rc;
}

int krc_survey_states(struct krc_storage *storage, struct krc_store *store, krc_error *error)
{
    struct bucket_survey s = {storage, store, PTHREAD_MUTEX_INITIALIZER,
                              .listing.kind = KRC_LIST_DIRECTORIES};
    int rc = begin_survey(&s, error);
    if (rc >= 0)
        rc = krc_storage_run_each(storage, s.listing.count, load_state, &s, error);
    krc_listing_free(&s.listing);
    return rc;
}

/* ---- Files ----------------------------------------------------------------------------------- */

static int put_files(struct bucket_survey *s, const struct krc_commit_object *c, krc_error *error)
{
    struct krc_json *files;
    int rc = krc_commit_files(c, &files, error);
    pthread_mutex_lock(&s->mutex);
    for (const struct krc_json *f = krc_json_items(files); rc >= 0 && f != NULL; f = f->next) {
        struct krc_stored_file row = krc_commit_row(c, f);
        rc = krc_store_put_file(s->store, &row, error);
    }
    pthread_mutex_unlock(&s->mutex);
    krc_json_free(files);
    return rc;
}

/* Else the list would lack files, and nobody would know. */
static int require_predecessor(const struct bucket_survey *s, size_t index,
                               const struct krc_commit_object *c, krc_error *error)
{
    struct krc_commit_object older;
    while (++index < s->listing.count && !parse_entry(s, index, &older))
        continue;
    if (c->number == 1 ||
        (index < s->listing.count && older.number == c->number - 1 && !is_newest(s, index, &older)))
        return KRC_OK;
    return krc_fail(
        error, KRC_E_CORRUPT,
        "%s lacks commit %lld of %s-%d: restore _krc/, and exempt it from lifecycle rules",
        c->storage->location, (long long)c->number - 1, c->topic, (int)c->partition);
}

/* Each file is in one commit that says it is published, or else in the newest. */
static int load_files(void *arg, size_t index, krc_error *error)
{
    struct bucket_survey *s = arg;
    struct krc_commit_object c;
    if (!parse_entry(s, index, &c))
        return KRC_OK;
    KRC_TRY(require_predecessor(s, index, &c, error));
    int rc = krc_commit_read(&c, c.number, error);
    if (rc >= 0 && (c.published == c.number || is_newest(s, index, &c)))
        rc = put_files(s, &c, error);
    krc_commit_free(&c);
    return rc;
}

static int survey_files(struct bucket_survey *s, krc_error *error)
{
    KRC_TRY(begin_survey(s, error));
    KRC_TRY(krc_storage_run_each(s->storage, s->listing.count, load_state, s, error));
    KRC_TRY(krc_store_forget_files(s->store, error)); /* a state has a few */
    return krc_storage_run_each(s->storage, s->listing.count, load_files, s, error);
}

int krc_survey_files(struct krc_storage *storage, struct krc_store *store, krc_error *error)
{
    struct bucket_survey s = {storage, store, PTHREAD_MUTEX_INITIALIZER,
                              .listing.kind = KRC_LIST_FILES};
    int rc = survey_files(&s, error);
    krc_listing_free(&s.listing);
    return rc;
}

/* ---- Files without a commit ------------------------------------------------------------------ */

/* Whether a replay to this prefix gives such names, in any format.  A topic's directory may also be
 * the prefix of another replay. */
static bool is_replayed(const struct krc_listing *objects, const char *name, struct krc_file_id *id)
{
    char other[KRC_FILE_NAME_MAX];
    struct krc_naming naming = {.pattern = KRC_STEM_OFFSET};
    const char *extension = name + strlen(name);
    while (extension > name && !isdigit((unsigned char)extension[-1]))
        extension--;
    if (krc_is_staged_name(name))
        return false;
    snprintf(naming.extension, sizeof naming.extension, "%s", extension);
    if (krc_parse_file_name(&naming, name, id))
        return true;
    naming.pattern = KRC_STEM_DIRECTORY;
    if (krc_parse_file_name(&naming, name, id))
        return true;
    naming.pattern = KRC_TOPIC_DIRECTORY;
    if (!krc_parse_file_name(&naming, name, id))
        return false;
    snprintf(other, sizeof other, "%s/krc.db", id->topic);
    if (krc_listing_find(objects, other) != NULL)
        return false;
    snprintf(other, sizeof other, "%s/" KRC_SETTINGS_OBJECT, id->topic);
    size_t len = strlen(id->topic) + 1;
    return strncmp(name, other, len) == 0 && krc_listing_find(objects, other) == NULL &&
           (name + len == krc_last_part(name) || strncmp(name + len, "dt=", 3) == 0);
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
    struct krc_commit_object c = krc_no_commit(s->storage, id->topic, id->partition);
    char cluster_id[256];
    if (s->later == NULL)
        KRC_TRY(krc_store_open_in_memory(&s->later, c.storage->location, error));
    if ((rc = krc_commit_read_newest(&c, error)) >= 0)
        rc = krc_commit_restore(&c, s->later, s->group, cluster_id, error);
    krc_commit_free(&c);
    return rc < 0 ? rc : covers(s->later, id, error);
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
