/*
 * The journals of a bucket.
 */
#include "output/bucket/bucket.h"

#include "base/vec.h"
#include "output/bucket/strays.h"
#include "store/snapshot.h"

enum { DISK_THREADS = 4 };

int krc_bucket_open(struct krc_bucket **bucket, const struct krc_journal_site *site,
                    struct krc_store *store, krc_error *error)
{
    struct krc_bucket *b = *bucket = calloc(1, sizeof *b);
    if (b == NULL)
        return krc_fail_nomem(error, sizeof *b);
    b->store = store;
    pthread_mutex_init(&b->mutex, NULL);
    b->site = *site;
    b->site.pool = site->storage->pool;
    b->needs_overview = site->fences_late && krc_storage_has(site->storage, KRC_HAS_SERVER);
    return b->site.pool != NULL ? KRC_OK
                                : krc_pool_new(&b->site.pool, DISK_THREADS, NULL, NULL, error);
}

void krc_bucket_close(struct krc_bucket *b)
{
    if (b == NULL)
        return;
    struct krc_storage *storage = b->site.storage;
    if (storage->ops->cancel != NULL)
        storage->ops->cancel(storage,
                             &(krc_error){KRC_E_INTERRUPTED, .message = "the replay has ended"});
    for (size_t i = 0; i < b->count; i++)
        krc_journal_free(b->journals[i]);
    free(b->journals);
    krc_strbuf_free(&b->site.settings);
    krc_listing_free(&b->overview);
    krc_partition_map_free(&b->places);
    if (b->site.pool != storage->pool)
        krc_pool_free(b->site.pool);
    pthread_mutex_destroy(&b->mutex);
    free(b);
}

static int find_or_add(struct krc_bucket *b, const char *topic, int32_t partition,
                       struct krc_journal **journal, krc_error *error)
{
    const size_t *at = krc_partition_map_find(&b->places, topic, partition);
    if (at != NULL) {
        *journal = b->journals[*at];
        return KRC_OK;
    }
    KRC_TRY(KRC_GROW(b->journals, b->count, error));
    if ((*journal = b->journals[b->count] = krc_journal_new(&b->site, topic, partition)) == NULL)
        return krc_fail_nomem(error, sizeof **journal);
    return krc_partition_map_add(&b->places, topic, partition, b->count++, error);
}

int krc_bucket_journal(struct krc_bucket *b, const char *topic, int32_t partition,
                       struct krc_journal **journal, krc_error *error)
{
    pthread_mutex_lock(&b->mutex);
    int rc = find_or_add(b, topic, partition, journal, error);
    pthread_mutex_unlock(&b->mutex);
    return rc;
}

/* ---- Claims ---------------------------------------------------------------------------------- */

/* Without the right to list them, uploads are left to the bucket's lifecycle rule. */
static int find_leftovers(struct krc_bucket *b, const struct krc_partition_map *wanted,
                          krc_error *error)
{
    struct krc_listing l = {KRC_LIST_STAGED, .prefix = ""};
    struct krc_journal *journal;
    struct krc_file_id id;
    int rc = krc_storage_list(b->site.storage, &l, error);
    if (rc == KRC_E_REFUSED || rc == KRC_E_UNSUPPORTED)
        rc = KRC_OK;
    for (size_t i = 0; rc >= 0 && i < l.count; i++)
        if (krc_is_own_name(b->site.naming, l.entries[i].name, &id) &&
            krc_partition_map_find(wanted, id.topic, id.partition) != NULL &&
            (rc = krc_bucket_journal(b, id.topic, id.partition, &journal, error)) >= 0)
            krc_build(&journal->leftovers, "%s%c%s%c", l.entries[i].name, 0, l.entries[i].upload,
                      0);
    krc_listing_free(&l);
    return rc;
}

/* A few pages may spare each partition its own listings. */
static int take_overview(struct krc_bucket *b, size_t partitions, krc_error *error)
{
    enum { PAGE_NAMES = 1000, PARTITIONS_PER_PAGE = 64 };
    struct krc_listing *l = &b->overview;
    *l = (struct krc_listing){KRC_LIST_FILES, "",
                              .enough = PAGE_NAMES * (1 + partitions / PARTITIONS_PER_PAGE)};
    KRC_TRY(krc_storage_list(b->site.storage, l, error));
    if (l->count < l->enough) {
        b->site.overview = l;
    } else {
        krc_listing_free(l);
        *l = (struct krc_listing){0};
    }
    return KRC_OK;
}

static int claim(struct krc_bucket *b, const struct krc_replay_partition *list, size_t count,
                 struct krc_partition_map *wanted, krc_error *error)
{
    struct krc_journal *journal;
    for (size_t i = 0; i < count; i++) {
        KRC_TRY(krc_bucket_journal(b, list[i].topic, list[i].partition, &journal, error));
        if (!journal->is_claimed)
            KRC_TRY(krc_partition_map_add(wanted, list[i].topic, list[i].partition, i, error));
    }
    if (wanted->tree == NULL)
        return KRC_OK;
    bool seems_empty = atomic_exchange(&b->is_untouched, false);
    if (!seems_empty)
        KRC_TRY(find_leftovers(b, wanted, error));
    if (atomic_exchange(&b->needs_overview, false) && !seems_empty)
        KRC_TRY(take_overview(b, count, error));
    for (size_t i = 0; i < count; i++) {
        KRC_TRY(krc_bucket_journal(b, list[i].topic, list[i].partition, &journal, error));
        if (!journal->is_claimed)
            krc_journal_claim(journal, seems_empty);
    }
    return KRC_OK;
}

int krc_bucket_claim(struct krc_bucket *b, const struct krc_replay_partition *partitions,
                     size_t count, krc_error *error)
{
    struct krc_partition_map wanted = {0};
    int rc = claim(b, partitions, count, &wanted, error);
    krc_partition_map_free(&wanted);
    return rc;
}

/* ---- Commits --------------------------------------------------------------------------------- */

static int describe_file(void *file, const struct krc_stored_file *row, krc_error *error)
{
    return krc_journal_describe(file, row, error);
}

static int describe_state(struct krc_bucket *b, struct krc_journal *j, const char *group,
                          const char *cluster_id, krc_error *error)
{
    struct krc_snapshot_key key = {group, j->newest.topic, j->newest.partition};
    krc_build(&j->next.state, "\"cluster\":");
    krc_build_json(&j->next.state, cluster_id);
    return krc_snapshot_take(b->store, &key, &j->next.state, error);
}

int krc_bucket_describe(struct krc_bucket *b, struct krc_journal *j, const char *group,
                        const char *cluster_id, krc_error *error)
{
    for (struct krc_uploaded_file *file = j->next.first; file != NULL; file = file->next)
        KRC_TRY(krc_store_find_file(b->store, &file->key, describe_file, file, error));
    return describe_state(b, j, group, cluster_id, error);
}

int krc_bucket_amend(struct krc_bucket *b, struct krc_journal *j, const char *group,
                     krc_error *error)
{
    struct krc_snapshot_key key = {group, j->newest.topic, j->newest.partition};
    char cluster_id[256];
    KRC_TRY(krc_commit_restore(&j->newest, b->store, group, cluster_id, error));
    for (size_t i = 0; i < j->missing.count; i++) {
        const struct krc_missing_file *file = &j->missing.files[i];
        KRC_TRY(krc_snapshot_lose(b->store, &key, file->row.history, file->lost, error));
    }
    j->next.mark.offset = -1;
    return describe_state(b, j, group, cluster_id, error);
}

/* ---- Recovery -------------------------------------------------------------------------------- */

static int claim_all(struct krc_bucket *b, struct krc_listing *l, krc_error *error)
{
    struct krc_commit_object c;
    struct krc_journal *journal;
    size_t count = 0;
    KRC_TRY(krc_storage_list(b->site.storage, l, error));
    struct krc_replay_partition *list = krc_arena_take(&l->texts, (l->count + 1) * sizeof *list);
    if (list == NULL)
        return krc_fail_nomem(error, l->count * sizeof *list);
    for (size_t i = 0; i < l->count; i++)
        if (krc_commit_parse_name(&c, b->site.storage, l->entries[i].name)) {
            KRC_TRY(krc_bucket_journal(b, c.topic, c.partition, &journal, error));
            list[count++] =
                (struct krc_replay_partition){journal->newest.topic, .partition = c.partition};
        }
    return krc_bucket_claim(b, list, count, error);
}

int krc_bucket_recover(struct krc_bucket *b, krc_error *error)
{
    struct krc_listing l = {KRC_LIST_DIRECTORIES, .prefix = KRC_COMMITS};
    int rc = claim_all(b, &l, error);
    krc_listing_free(&l);
    for (size_t i = 0; i < b->count; i++) {
        int taken = krc_journal_wait(b->journals[i], rc < 0 ? NULL : error);
        rc = rc < 0 ? rc : taken;
        if (rc >= 0 && b->journals[i]->missing.count > 0)
            rc = krc_missing_defer(&b->journals[i]->newest, &b->journals[i]->missing, error);
    }
    return rc;
}
