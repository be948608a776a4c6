/*
 * Finds an archive's store or journal, and then its files.  If it has both, the journal counts.
 */
#include "archive/load.h"

#include "archive/descent.h"
#include "archive/left_out.h"
#include "archive/manifest_rows.h"
#include "archive/presence.h"
#include "consumer/config/config.h"
#include "store_tables/image.h"
#include "store_tables/snapshot.h"
#include "util/cleanup.h"

struct manifest_loading {
    struct krc_manifest *m;
    const krc_config *config;
    struct krc_store *store;
    struct krc_newest_commits newest;
    struct krc_buffer image; /* of a store in a bucket */
    struct krc_surplus_search surplus;
};

/* ---- The three origins: 1: the files and the listing are there; 0: it is no such archive ---- */

/* Before the histories are read, so that they have all that the record names. */
static int find_expiry(struct krc_manifest *m, krc_error *error)
{
    return krc_series_find(m->storage, KRC_EXPIRY, 0, &m->expiry, error);
}

static int require_readable_partition(const struct krc_manifest *m, krc_error *error)
{
    for (size_t i = 0; i < m->history_count; i++)
        if (m->histories[i].unreadable == NULL)
            return KRC_OK;
    return m->history_count > 0 ? krc_history_check_readable(m->histories, error) : KRC_OK;
}

static int open_journal(struct manifest_loading *l, krc_error *error)
{
    struct krc_manifest *m = l->m;
    m->origin = KRC_FROM_JOURNAL;
    KRC_TRY(krc_manifest_path(m, m->storage, "_krc", &m->path, error));
    KRC_TRY(krc_store_open_in_memory(&l->store, m->path, error));
    int rc = krc_settings_read(m->storage, l->store, error);
    if (rc <= 0 || (rc = krc_manifest_take_settings(m, l->store, error)) <= 0)
        return rc;
    if (m->settings.has_segments && !m->settings.is_committed) /* any marker may be needed */
        m->scope = (struct krc_manifest_scope){KRC_ALL_FILES.offsets, .until_ms = INT64_MAX,
                                               .has_expired = m->scope.has_expired};
    KRC_TRY(find_expiry(m, error));
    KRC_TRY(rc = krc_survey_scope(m->storage, l->store, &m->scope, &l->newest, error));
    m->scope.omits_topics = rc == 1;
    KRC_TRY(krc_manifest_take_histories(m, l->store, error));
    for (size_t i = 0; i < l->newest.damage_count; i++) {
        const krc_error *e = &l->newest.damage[i];
        KRC_TRY(krc_manifest_defer_damage(m, e->topic, e->partition, e->message, error));
    }
    KRC_TRY(krc_manifest_descend(m, &l->newest, error));
    KRC_TRY(require_readable_partition(m, error));
    KRC_TRY(krc_manifest_list(m, error));
    return 1;
}

static int open_uploaded_store(struct manifest_loading *l, krc_error *error)
{
    KRC_AUTO(krc_buffer_free) struct krc_buffer log = {0};
    int rc = krc_storage_get(l->m->storage, KRC_STORE_NAME, &l->image, error);
    if (rc <= 0)
        return rc;
    KRC_TRY(krc_storage_get(l->m->storage, KRC_STORE_NAME "-wal", &log, error));
    KRC_TRY(krc_store_open_image(&l->store, l->m->path, &l->image,
                                 (struct krc_bytes){log.data, log.len}, error));
    return 1;
}

static int open_local_store(struct manifest_loading *l, krc_error *error)
{
    int rc = krc_store_open_until(&l->store, l->m->path, KRC_STORE_READ_ONLY, &l->config->interrupt,
                                  error);
    return rc == KRC_E_NOT_FOUND ? 0 : rc < 0 ? rc : 1;
}

static int read_surplus_evidence(struct manifest_loading *l, krc_error *error)
{
    struct krc_store *main_file;
    l->surplus.storage = l->m->storage;
    l->surplus.listing = &l->m->listing;
    KRC_TRY(krc_surplus_read_evidence(&l->surplus, error));
    int rc = krc_lock_note_bypass_log(&l->surplus.lock_note, l->store, &main_file, error);
    if (rc == 1) {
        krc_store_close(l->store);
        l->store = main_file;
        l->m->is_own_store = false;
    }
    return rc;
}

/* The listing comes before the rows, so that all of its files are older than those. */
static int open_any_store(struct manifest_loading *l, const char *path, krc_error *error)
{
    struct krc_manifest *m = l->m;
    krc_store_close(l->store);
    l->store = NULL;
    m->origin = KRC_FROM_STORE;
    KRC_TRY(krc_manifest_path(m, path != NULL ? NULL : m->storage,
                              path != NULL ? path : KRC_STORE_NAME, &m->path, error));
    int rc = path == NULL && !krc_storage_has(m->storage, KRC_HAS_PATHS)
                 ? open_uploaded_store(l, error)
                 : open_local_store(l, error);
    if (rc <= 0 || (rc = krc_manifest_take_settings(m, l->store, error)) <= 0)
        return rc;
    m->is_own_store = path == NULL && krc_storage_has(m->storage, KRC_HAS_PATHS);
    KRC_TRY(krc_storage_list(m->storage, &m->listing, error));
    KRC_TRY(read_surplus_evidence(l, error));
    KRC_TRY(find_expiry(m, error));
    KRC_TRY(krc_manifest_take_histories(m, l->store, error));
    KRC_TRY(krc_manifest_take_expiry(m, error));
    KRC_TRY(krc_manifest_take_files(m, l->store, error));
    KRC_TRY(krc_manifest_order_files(m, error));
    KRC_TRY(krc_surplus_find(&l->surplus, l->store, error));
    return 1;
}

/* Whatever makes the store look old may be in its log, so that must not become part of it. */
static void spare_outdated_store(struct manifest_loading *l)
{
    for (size_t i = 0; l->m->origin != KRC_FROM_JOURNAL && i < l->m->history_count; i++)
        if (l->m->histories[i].stray != NULL) {
            l->m->is_own_store = false;
            krc_store_keep_log(l->store);
            return;
        }
}

static int fail_no_archive(const struct manifest_loading *l, const char *store, krc_error *error)
{
    struct krc_listing commits = {KRC_LIST_FILES, KRC_COMMITS, .enough = 1};
    const char *location = l->m->storage->location;
    int rc = krc_storage_list(l->m->storage, &commits, error);
    bool has_commits = commits.count > 0;
    krc_listing_free(&commits);
    KRC_TRY(rc);
    if (has_commits && store != NULL)
        return krc_fail(error, KRC_E_CORRUPT,
                        "%s lists its files in _krc/, not in %s: name no store", location, store);
    if (has_commits)
        return krc_fail(error, KRC_E_CORRUPT,
                        "%s has no " KRC_SETTINGS_OBJECT
                        ", but it has commits, so metadata was deleted: restore _krc/, and exempt "
                        "it from lifecycle rules",
                        location);
    return krc_fail(
        error, KRC_E_NOT_FOUND,
        "cannot list the files of \"%s\": it has no " KRC_SETTINGS_OBJECT
        ", and %s %s; name the output (--to) of a replay, and its --store if it has one",
        location, l->m->path,
        l->store != NULL ? "is not the store of a replay to files" : "does not exist");
}

static int load_manifest(struct manifest_loading *l, const char *store, krc_error *error)
{
    struct krc_storage *storage = l->m->storage;
    int rc = store == NULL;
    if (rc == 1 && krc_storage_has(storage, KRC_HAS_PATHS)) /* cheaper than a store in memory */
        rc = krc_has_journals(storage->location, error);
    if (rc == 1)
        rc = open_journal(l, error);
    if (rc == 0)
        rc = open_any_store(l, store, error);
    KRC_TRY(rc == 0 ? fail_no_archive(l, store, error) : rc);
    KRC_TRY(krc_manifest_finish(l->m, l->store, error));
    KRC_TRY(krc_manifest_find_left_out(l->m, l->store, &l->surplus, error));
    spare_outdated_store(l);
    return krc_manifest_look_for_files(l->m, error);
}

int krc_manifest_open(struct krc_manifest **manifest, const char *location, const char *store,
                      const krc_config *config, krc_error *error)
{
    return krc_manifest_open_part(manifest, location, store, config, &KRC_ALL_FILES, error);
}

int krc_manifest_open_part(struct krc_manifest **manifest, const char *location, const char *store,
                           const krc_config *config, const struct krc_manifest_scope *scope,
                           krc_error *error)
{
    struct krc_storage *storage = NULL;
    int rc = krc_storage_open(&storage, location, config, error);
    if (rc >= 0)
        return krc_manifest_open_in(manifest, storage, store, config, scope, error);
    krc_storage_close(storage);
    *manifest = NULL;
    return rc;
}

int krc_manifest_open_in(struct krc_manifest **manifest, struct krc_storage *storage,
                         const char *store, const krc_config *config,
                         const struct krc_manifest_scope *scope, krc_error *error)
{
    struct manifest_loading l = { *manifest = calloc(1, sizeof **manifest), .config = config};
    if (l.m == NULL) {
        krc_storage_close(storage);
        return krc_fail_nomem(error, sizeof *l.m);
    }
    l.m->storage = storage;
    l.m->listing.prefix = "";
    l.m->scope = *scope;
    KRC_TRACE(&config->tracer, KRC_TRACE_STORE, "loading the manifest of %s", storage->location);
    int rc = load_manifest(&l, store != NULL && *store != '\0' ? store : NULL, error);
    krc_store_close(l.store);
    krc_buffer_free(&l.image);
    krc_surplus_free(&l.surplus);
    krc_newest_commits_free(&l.newest);
    if (rc < 0) {
        krc_manifest_close(l.m);
        *manifest = NULL;
    }
    return rc;
}
