/*
 * Finds the damaged objects among an archive's metadata, and loads what the others say.  An object that
 * cannot be read, or is of a later release, is not damaged: it ends the repair.
 */

#include "archive/load.h"
#include "archive/saved_schemas.h"
#include "archive/lock_note.h"
#include "backup/points/point.h"
#include "backup/repair/changes.h"
#include "backup/repair/filtered_storage.h"
#include "backup/restore/saved.h"
#include "backup/run/layout.h"
#include "base/bytes.h"
#include "store_tables/snapshot.h"
#include "store_tables/sinks.h"
#include "util/cleanup.h"

/* ---- Single objects -------------------------------------------------------------------------- */

static int check_sealed(struct krc_storage *s, const char *name, krc_error *error)
{
    struct krc_buffer text = {0};
    struct krc_json *head;
    int rc = krc_sealed_get(s, name, &text, &head, error);
    krc_json_free(head);
    krc_buffer_free(&text);
    return rc;
}

static int check_commit(struct krc_storage *s, const char *name, krc_error *error)
{
    KRC_AUTO(krc_commit_free) struct krc_commit_object c = {0};
    KRC_AUTO_PTR(krc_json_free) struct krc_json *files = NULL;
    if (!krc_commit_parse_name(&c, s, name) || c.number == 0)
        return strchr(name + strlen(KRC_COMMITS), '/') != NULL ? KRC_E_CORRUPT : KRC_OK;
    KRC_TRY(krc_commit_read(&c, c.number, error));
    return krc_commit_files(&c, &files, error);
}

static int check_point_file(struct krc_storage *s, int64_t id, krc_error *error)
{
    struct krc_saved_point point = {0};
    int rc = krc_point_load(&point, s, id, error);
    krc_saved_point_free(&point);
    return rc == KRC_E_INVALID ? KRC_E_CORRUPT : rc;
}

static int check_saved_file(struct krc_storage *s, const char *name, krc_error *error)
{
    struct krc_buffer text = {0};
    struct krc_saved_topic saved = {0};
    int rc = krc_has_prefix(name, KRC_SAVED_SCHEMAS) ? krc_saved_schema_read(s, name, &text, error)
                                                     : krc_saved_topic_get(&saved, s, name, error);
    krc_saved_topic_free(&saved);
    krc_buffer_free(&text);
    return rc == KRC_E_INVALID || rc == KRC_E_STORE ? KRC_E_CORRUPT : rc;
}

static int check_object(struct krc_storage *s, const char *name, krc_error *error)
{
    const char *series = krc_has_prefix(name, KRC_EXPIRY) ? KRC_EXPIRY : KRC_RUNS;
    char topic[KRC_TOPIC_NAME_MAX + 1];
    if (krc_is_staged_name(name) ||
        (krc_has_prefix(name, "_krc/") && krc_is_system_name(krc_last_part(name))))
        return KRC_OK;
    if (krc_has_prefix(name, KRC_COMMITS))
        return check_commit(s, name, error);
    if (krc_has_prefix(name, series))
        return krc_series_number(series, name) > 0 ? check_sealed(s, name, error) : KRC_E_CORRUPT;
    if (krc_point_id_of(name) > 0)
        return check_point_file(s, krc_point_id_of(name), error);
    if (krc_has_prefix(name, KRC_SAVED_SCHEMAS) || krc_has_prefix(name, KRC_SAVED_DELETED) ||
        krc_topic_of_saved_name(name, topic))
        return check_saved_file(s, name, error);
    return strcmp(name, KRC_SETTINGS_OBJECT) == 0 ? check_sealed(s, name, error) : KRC_OK;
}

/* ---- All of them ----------------------------------------------------------------------------- */

struct object_checks {
    const struct krc_repairing *r;
    int *results;
};

static int check_listed_object(void *arg, size_t index, krc_error *error)
{
    const struct object_checks *c = arg;
    int rc = c->results[index] =
        check_object(c->r->storage, c->r->listing.entries[index].name, error);
    return rc == KRC_E_CORRUPT ? KRC_OK : rc;
}

static int find_damaged_objects(struct krc_repairing *r)
{
    struct object_checks c = {r, calloc(r->listing.count + 1, sizeof *c.results)};
    if (c.results == NULL)
        return krc_fail_nomem(r->error, r->listing.count * sizeof *c.results);
    int rc = krc_storage_run_each(r->storage, r->listing.count, check_listed_object, &c, r->error);
    for (size_t i = 0; rc >= 0 && i < r->listing.count; i++)
        if (c.results[i] == KRC_E_CORRUPT)
            rc = krc_listing_add(&r->damaged, r->listing.entries[i], r->error);
    free(c.results);
    krc_listing_sort(&r->damaged);
    return rc;
}

static bool is_of_selection(const struct krc_repairing *r, const char *name)
{
    struct krc_commit_object c;
    char topic[KRC_TOPIC_NAME_MAX + 1];
    if (krc_has_prefix(name, KRC_COMMITS) && krc_commit_parse_name(&c, r->storage, name))
        return krc_options_cover(r->options, c.topic, c.partition);
    return !krc_topic_of_saved_name(name, topic) || krc_options_cover(r->options, topic, 0);
}

int krc_repair_set_damaged_aside(struct krc_repairing *r)
{
    for (size_t i = 0; i < r->damaged.count; i++)
        if (is_of_selection(r, r->damaged.entries[i].name))
            KRC_TRY(
                krc_repair_set_aside(r, r->damaged.entries[i].name, "it is damaged, or not krc's"));
    return KRC_OK;
}

/* ---- The manifest and the settings ----------------------------------------------------------- */

static bool has_name_below(const struct krc_repairing *r, const char *directory)
{
    return krc_listing_part(&r->listing, (struct krc_listing){.prefix = directory, .enough = 1})
               .count > 0;
}

static bool has_store_or_lock(const struct krc_repairing *r)
{
    return krc_listing_find(&r->listing, KRC_LOCK_NAME) != NULL ||
           krc_listing_find(&r->listing, KRC_STORE_NAME) != NULL;
}

bool krc_repair_had_store(const struct krc_repairing *r)
{
    if (has_store_or_lock(r))
        return true;
    return r->manifest != NULL ? !krc_repair_has_journals(r)
                               : !r->is_compressed && has_name_below(r, KRC_POINTS);
}

/* A broker's directory has segments, too. */
static int check_is_backup(const struct krc_repairing *r, const char *store)
{
    struct krc_lock_note lock_note;
    KRC_TRY(krc_lock_note_read(&lock_note, r->storage, r->error));
    if (!has_name_below(r, "_krc/") && !has_name_below(r, KRC_SAVED_DIRECTORY "/") &&
        !has_name_below(r, KRC_STORE_NAME) && lock_note.state == KRC_LOCK_NOTE_NO_LOCK &&
        store == NULL)
        return krc_fail(
            r->error, KRC_E_NOT_FOUND,
            "%s holds no backup: name the directory or bucket that krc backup --to has written",
            r->storage->location);
    if (store == NULL && krc_lock_note_has_store(&lock_note, r->storage->location) &&
        !has_name_below(r, KRC_COMMITS))
        return krc_fail(r->error, KRC_E_INVALID,
                        "%s has its list of files in %.300s: name that store, too",
                        r->storage->location, lock_note.store);
    return KRC_OK;
}

/* Excuses KRC_E_STORE if the store is damaged.  One that a later release has written gives it, too. */
static int excuse_damaged_store(const struct krc_repairing *r)
{
    enum { VERSION_AT = 60, LAST_VERSION = 3, PLAUSIBLE_VERSIONS = 16 };
    struct krc_buffer header = {0};
    krc_error why;
    int rc = r->storage->ops->read_at(r->storage, KRC_STORE_NAME, VERSION_AT, 4, &header, &why);
    uint32_t version = rc == 1 && header.len == 4 ? krc_be32(header.data) : 0;
    krc_buffer_free(&header);
    KRC_TRY(krc_return(rc, &why, r->error));
    return rc == 1 && (version <= LAST_VERSION || version > PLAUSIBLE_VERSIONS) ? KRC_OK
                                                                                : KRC_E_STORE;
}

static int load_filtered_manifest(struct krc_repairing *r, const char *store)
{
    static const struct krc_manifest_scope all = {
        {0, INT64_MAX}, .until_ms = INT64_MAX, .has_expired = true};
    struct krc_storage *filtered = NULL;
    KRC_TRY(krc_filtered_storage_open(&filtered, r->storage, &r->damaged, r->error));
    int rc = krc_manifest_open_in(&r->manifest, filtered, store, r->config, &all, r->error);
    if (rc == KRC_E_STORE && store == NULL && !has_name_below(r, KRC_COMMITS))
        return excuse_damaged_store(r);
    return rc == KRC_E_NOT_FOUND && store == NULL ? KRC_OK : rc;
}

static int copy_settings(struct krc_repairing *r, const char *store)
{
    KRC_AUTO_PTR(krc_store_close) struct krc_store *own = NULL;
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf text = {0};
    KRC_AUTO_PTR(krc_json_free) struct krc_json *settings = NULL;
    krc_build(&text, "{");
    int rc = krc_archive_open_settings(&own, r->manifest->storage, store, r->config, r->error);
    KRC_TRY(rc);
    if (rc == 0)
        return krc_fail(r->error, KRC_E_UNSUPPORTED,
                        "%s is an uploaded copy of a backup directory with " KRC_STORE_NAME
                        ": download it, and repair the local copy",
                        r->storage->location);
    KRC_TRY(krc_snapshot_take(own, NULL, &text, r->error));
    krc_build(&text, "}");
    KRC_TRY(krc_strbuf_check(&text, r->error));
    KRC_TRY(krc_json_parse(&settings, krc_built_bytes(&text), r->error));
    return krc_snapshot_restore(r->store, NULL, settings, r->error);
}

/* The extension of the segments; NULL: there are none. */
static const char *find_extension(const struct krc_repairing *r)
{
    struct krc_file_id id;
    for (size_t i = 0; i < r->listing.count; i++) {
        const char *name = r->listing.entries[i].name;
        const char *extension = strstr(krc_last_part(name), ".log");
        if (extension != NULL && krc_parse_any_file_name(name, &id) == KRC_STEM_DIRECTORY &&
            (strcmp(extension, ".log") == 0 || strcmp(extension, KRC_COMPRESSED_SEGMENT) == 0))
            return extension;
    }
    return NULL;
}

/* Without the id of a cluster, the next backup goes on only if the topics have the same ids. */
static int assume_settings(struct krc_repairing *r)
{
    const char *extension = find_extension(r);
    const char *const settings[][2] = {
        {"format", "segment"},
        {"compression", extension != NULL && strcmp(extension, ".log") != 0 ? "zstd" : "none"},
        {"rotation", "none"},
        {"assumed", "rotation"},
        {"isolation.level", "read_committed"},
        {"encoding", "text"},
        {"delimiter", "0a"},
        {"group.id", "default"},
        {"cluster.id", ""},
        {"backup", has_store_or_lock(r) ? "no" : "yes"}};
    if (!has_name_below(r, KRC_POINTS) && !has_name_below(r, KRC_SAVED_DIRECTORY "/"))
        return krc_fail(r->error, KRC_E_UNSUPPORTED,
                        "%s has neither a list of its files nor a restore point, so krc cannot "
                        "tell how it was written: replay into a new directory",
                        r->storage->location);
    KRC_TRY(krc_store_begin(r->store, r->error));
    int rc = KRC_OK;
    for (size_t i = 0; rc >= 0 && i < sizeof settings / sizeof *settings; i++)
        rc = krc_store_set_setting(r->store, settings[i][0], settings[i][1], r->error);
    return krc_store_end(r->store, rc, r->error);
}

static int check_is_repairable(const struct krc_repairing *r)
{
    const struct krc_manifest *m = r->manifest;
    if (m->settings.has_segments && m->settings.is_committed &&
        (m->origin == KRC_FROM_JOURNAL || !m->settings.is_shared))
        return KRC_OK;
    return krc_fail(r->error, KRC_E_UNSUPPORTED,
                    "%s is not a backup, but a replay with %s%s: only backups can be repaired",
                    r->storage->location,
                    !m->settings.has_segments  ? "--format "
                    : m->settings.is_committed ? "--join"
                                               : "read_uncommitted",
                    m->settings.has_segments ? "" : m->settings.format);
}

int krc_repair_load(struct krc_repairing *r)
{
    const char *store = krc_config_get(r->config, "archive.store.file");
    store = store != NULL && *store != '\0' ? store : NULL;
    KRC_TRY(check_is_backup(r, store));
    KRC_TRY(find_damaged_objects(r));
    KRC_TRY(load_filtered_manifest(r, store));
    KRC_TRY(krc_store_open_in_memory(&r->store, r->storage->location, r->error));
    if (r->manifest != NULL)
        KRC_TRY(check_is_repairable(r));
    KRC_TRY(r->manifest != NULL ? copy_settings(r, store) : assume_settings(r));
    KRC_TRY(krc_load_naming(r->store, &r->naming, r->error));
    r->is_compressed = strcmp(r->naming.extension, KRC_COMPRESSED_SEGMENT) == 0;
    return KRC_OK;
}
