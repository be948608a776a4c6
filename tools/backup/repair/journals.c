/*
 * Writes the commit that describes a repaired partition.
 *
 * A commit without a summary that names all files of its partition replaces the commits before it, for
 * every release that reads journals.  So a repair only appends, and is safe beside a prune or a copy.
 */
#include <stdio.h>

#include "backup/repair/changes.h"
#include "backup/repair/scan.h"
#include "base/bytes.h"
#include "base/random.h"
#include "consumer/source/history.h"
#include "store_tables/snapshot.h"
#include "store_tables/sinks.h"
#include "util/cleanup.h"

struct journal_writing {
    struct krc_repairing *r;
    struct krc_strbuf settings;
    int version;
    char group[256], cluster_id[256];
};

/* ---- The state ------------------------------------------------------------------------------- */

static int put_files_of(struct krc_store *store, const struct krc_mended_history *h,
                        krc_error *error)
{
    struct krc_stored_sink sink = {h->number, .file_offset = -1, .max_timestamp_ms = -1};
    for (const struct krc_stored_file *row = h->rows; row < h->rows + h->row_count; row++) {
        sink = (struct krc_stored_sink){h->number, row->first_offset, row->bytes,
                                        krc_greatest(sink.max_timestamp_ms, row->max_time_ms)};
        KRC_TRY(krc_store_put_file(store, row, error));
    }
    return krc_store_put_sink(store, h->topic, h->partition, &sink, error);
}

/* By the leader epoch at its position, the next backup notices a truncation.  An earlier batch may have an
 * epoch that has ended before that. */
static int find_last_epoch(const struct krc_repairing *r, const struct krc_mended_history *h,
                           int32_t *epoch)
{
    struct krc_scanned_segment found;
    if (h->listed != NULL && h->listed->account.to == h->account.to)
        *epoch = h->listed->leader_epoch; /* aborted batches are in no file */
    if (h->row_count == 0)
        return KRC_OK;
    const struct krc_stored_file *last = &h->rows[h->row_count - 1];
    const struct krc_entry entry = {last->name, .bytes = last->bytes};
    const struct krc_scan_request request = {r->storage, &entry, last->first_offset,
                                             .is_compressed = r->is_compressed};
    int rc = krc_scan_segment(&found, &request, r->error);
    free(found.proof.marks);
    if (rc >= 0 && found.row.bytes > 0 && found.to == h->account.to)
        *epoch = found.epoch;
    return rc;
}

/* Each history replaces the position of the one before it. */
static int put_history(const struct journal_writing *w, const struct krc_mended_history *h,
                       int32_t epoch)
{
    struct krc_store *store = w->r->store;
    krc_error *error = w->r->error;
    struct krc_stored row = {h->account.to, epoch, h->number,
                             h->topic_id,   -1,    .account = h->account};
    KRC_TRY(krc_store_put(store, w->group, h->topic, h->partition, &row, error));
    if (h->cause != KRC_HISTORY_FIRST)
        KRC_TRY(krc_store_put_cause(
            store, &(struct krc_stored_cause){h->topic, h->partition, h->number, h->cause}, error));
    if (h->is_compacted)
        KRC_TRY(krc_store_put_policy(store,
                                     &(struct krc_policy_key){h->topic, h->partition, h->number},
                                     KRC_POLICY_COMPACT, error));
    for (const struct krc_mended_loss *loss = h->losses; loss < h->losses + h->loss_count; loss++)
        if (loss->from < loss->to)
            KRC_TRY(
                krc_store_put_loss(store,
                                   &(struct krc_stored_loss){h->topic, h->partition, h->number,
                                                             loss->from, loss->to, KRC_LOSS_LOST},
                                   error));
    return put_files_of(store, h, error);
}

/* Of the old state, only the leader epochs stay, and only with their position. */
static int replace_state(struct journal_writing *w, const struct krc_mended_partition *p,
                         struct krc_commit_object *c)
{
    const struct krc_snapshot_key key = {w->group, p->topic, p->partition};
    const struct krc_mended_history *newest = &p->histories[p->count - 1];
    struct krc_store *store = w->r->store;
    krc_error *error = w->r->error;
    struct krc_stored_epoch epochs[KRC_EPOCH_ROWS];
    struct krc_stored before = {0};
    char cluster_id[256];
    KRC_TRY(krc_commit_restore(c, store, w->group, cluster_id, error));
    KRC_TRY(krc_store_load(store, w->group, p->topic, p->partition, &before, error));
    int count = krc_store_load_epochs(store, w->group, p->topic, p->partition, epochs,
                                      KRC_EPOCH_ROWS, error);
    KRC_TRY(count);
    KRC_TRY(krc_snapshot_restore(store, &key, NULL, error));
    KRC_TRY(krc_store_begin(store, error));
    bool has_moved = before.history != newest->number || before.offset != newest->account.to;
    int32_t epoch = has_moved ? -1 : before.leader_epoch;
    int rc = has_moved ? find_last_epoch(w->r, newest, &epoch) : KRC_OK;
    for (size_t i = 0; rc >= 0 && i < p->count; i++)
        rc = put_history(w, &p->histories[i], epoch);
    if (rc >= 0 && !has_moved)
        rc = krc_store_put_epochs(store, w->group, p->topic, p->partition, epochs, count, error);
    KRC_TRY(krc_store_end(store, rc, error));
    krc_commit_free(c);
    krc_build(&c->state, "\"cluster\":");
    krc_build_json(&c->state, *cluster_id != '\0' ? cluster_id : w->cluster_id);
    return krc_snapshot_take(store, &key, &c->state, error);
}

/* ---- The commit ------------------------------------------------------------------------------ */

static void print_all_files(const struct krc_mended_partition *p, struct krc_strbuf *files)
{
    for (const struct krc_mended_history *h = p->histories; h < p->histories + p->count; h++)
        for (const struct krc_stored_file *row = h->rows; row < h->rows + h->row_count; row++) {
            krc_commit_begin_file(files, row);
            krc_begin_receipt(files, row->name, "");
            krc_build(files, row->fate == KRC_FILE_LOST ? ",\"lost\":true}" : "}");
        }
}

/* A journal that begins with commit 2 has no origin, as the records of expiry of a store have none. */
static int append_description(struct journal_writing *w, const struct krc_mended_partition *p)
{
    krc_error *error = w->r->error;
    KRC_AUTO(krc_commit_free)
    struct krc_commit_object c = krc_no_commit(w->r->storage, p->topic, p->partition);
    uint64_t owner;
    KRC_TRY(krc_commit_read_newest(&c, error));
    if (c.number > p->last_commit)
        return krc_fail(error, KRC_E_BUSY,
                        "a backup has written to %s during the repair: stop it, and repair again",
                        c.storage->location);
    KRC_TRY(replace_state(w, p, &c));
    KRC_TRY(krc_random_seed(&owner, error));
    snprintf(c.owner, sizeof c.owner, "%016llx", (unsigned long long)owner);
    c.number = krc_greatest(p->last_commit, 1);
    c.version = w->version;
    c.settings = &w->settings;
    print_all_files(p, &c.files);
    return krc_commit_append(&c, KRC_FILES_PUBLISHED, error);
}

static int describe_anew(struct journal_writing *w, const struct krc_mended_partition *p)
{
    if (w->r->executes)
        KRC_TRY(append_description(w, p));
    return krc_repair_step(w->r, KRC_IN_PARTITION(p->topic, p->partition),
                           "%s the list of the files of %s-%d", krc_rebuilding(w->r), p->topic,
                           (int)p->partition);
}

/* ---- The record of expiry -------------------------------------------------------------------- */

struct expiry_copy {
    const struct krc_repairing *r;
    struct krc_strbuf ranges;
    bool omits_any;
    struct krc_expiry_key key; /* of the range that is not printed yet, which the rest holds */
    char topic[256];
    struct krc_journal_origin origin;
    struct krc_expired expired;
};

static bool is_forgotten_history(const struct krc_repairing *r, const struct krc_expiry_key *key)
{
    const size_t *at = krc_partition_map_find(&r->by_name, key->topic, key->partition);
    const struct krc_mended_partition *p = at != NULL ? &r->partitions[*at] : NULL;
    return p != NULL && !p->is_left &&
           (p->count == 0 || key->history > p->histories[p->count - 1].number) &&
           krc_manifest_find(r->manifest, key->topic, key->partition, key->history) == NULL;
}

static struct krc_expired *copy_unless_forgotten(void *arg, const struct krc_expiry_key *key)
{
    struct expiry_copy *c = arg;
    krc_expiry_print(&c->ranges, &c->key, &c->expired);
    free(c->expired.list);
    c->expired = (struct krc_expired){0};
    if (is_forgotten_history(c->r, key)) {
        c->omits_any = true;
        return NULL;
    }
    snprintf(c->topic, sizeof c->topic, "%s", key->topic);
    snprintf(c->origin.id, sizeof c->origin.id, "%s", key->origin);
    c->key = (struct krc_expiry_key){c->topic, key->partition, key->history, c->origin.id};
    return &c->expired;
}

/* A history that only lost commits knew gives its number to the next one, whose files have not expired. */
static int drop_forgotten_expiry(struct krc_repairing *r)
{
    struct expiry_copy c = {.r = r};
    int rc = krc_expiry_read(r->storage, r->manifest->expiry, copy_unless_forgotten, &c, r->error);
    krc_expiry_print(&c.ranges, &c.key, &c.expired);
    if (rc >= 0 && c.omits_any && r->executes)
        rc = krc_expiry_write(r->storage, r->manifest->expiry + 1, &c.ranges, r->error);
    free(c.expired.list);
    krc_strbuf_free(&c.ranges);
    if (rc < 0 || !c.omits_any)
        return rc;
    return krc_repair_step(r, KRC_NOWHERE, "%s the list of expired files", krc_rebuilding(r));
}

/* ---- The archive ----------------------------------------------------------------------------- */

static int read_archive_settings(struct journal_writing *w)
{
    const char *group = "default", *cluster_id = "";
    struct krc_repairing *r = w->r;
    KRC_TRY(krc_store_get_setting(r->store, "group.id", &group, r->error));
    snprintf(w->group, sizeof w->group, "%s", group);
    KRC_TRY(krc_store_get_setting(r->store, "cluster.id", &cluster_id, r->error));
    snprintf(w->cluster_id, sizeof w->cluster_id, "%s", cluster_id);
    w->version = r->is_compressed ? KRC_COMPRESSED_VERSION : KRC_BUCKET_VERSION;
    return krc_snapshot_take(r->store, NULL, &w->settings, r->error);
}

static int put_settings_object(const struct journal_writing *w)
{
    struct krc_repairing *r = w->r;
    const struct krc_repair_path path = krc_repair_path(r, KRC_SETTINGS_OBJECT);
    if (krc_is_sound_object(r, KRC_SETTINGS_OBJECT))
        return KRC_OK;
    if (r->executes)
        KRC_TRY(krc_sealed_put_as(w->version, r->storage, KRC_SETTINGS_OBJECT, &w->settings, "",
                                  KRC_REPLACE, r->error));
    return krc_repair_step(r, KRC_IN_TOPIC("", .file = path.text), "%s %s", krc_rebuilding(r),
                           path.text);
}

static int set_store_aside(struct krc_repairing *r)
{
    static const char *const names[] = {KRC_STORE_NAME, KRC_STORE_NAME "-wal",
                                        KRC_STORE_NAME "-shm"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (krc_listing_find(&r->listing, names[i]) != NULL)
            KRC_TRY(krc_repair_set_aside(r, names[i], "_krc/commits/ takes its place"));
    return KRC_OK;
}

static int write_journals(struct journal_writing *w)
{
    struct krc_repairing *r = w->r;
    bool has_store = r->manifest != NULL && r->manifest->origin != KRC_FROM_JOURNAL;
    bool has_changes = false;
    for (size_t i = 0; i < r->count; i++)
        has_changes |= r->partitions[i].is_changed;
    if (has_store && !has_changes)
        return KRC_OK;
    KRC_TRY(read_archive_settings(w));
    KRC_TRY(put_settings_object(w));
    for (const struct krc_mended_partition *p = r->partitions; p < r->partitions + r->count; p++)
        if (p->is_changed && !p->is_left && p->count > 0)
            KRC_TRY(describe_anew(w, p));
    if (r->manifest != NULL)
        KRC_TRY(drop_forgotten_expiry(r));
    if (r->manifest == NULL || krc_repair_had_store(r))
        KRC_TRY(set_store_aside(r));
    return KRC_OK;
}

int krc_repair_journals(struct krc_repairing *r)
{
    struct journal_writing w = {.r = r};
    int rc = write_journals(&w);
    krc_strbuf_free(&w.settings);
    return rc;
}
