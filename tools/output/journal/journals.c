/*
 * Keeps the journals of all partitions of an archive, and claims them.
 */
#include "output/journal/journals.h"

#include "base/vec.h"
#include "store_tables/snapshot.h"
#include "util/cleanup.h"

enum { DISK_THREADS = 4 };

int krc_journals_open(struct krc_journals **journals, const struct krc_journal_site *site,
                      struct krc_store *store, krc_error *error)
{
    struct krc_journals *all = *journals = calloc(1, sizeof *all);
    if (all == NULL)
        return krc_fail_nomem(error, sizeof *all);
    all->store = store;
    pthread_mutex_init(&all->mutex, NULL);
    all->site = *site;
    all->site.pool = site->storage->pool;
    all->needs_overview = site->fences_late && krc_storage_has(site->storage, KRC_HAS_SERVER);
    return all->site.pool != NULL ? KRC_OK
                                  : krc_pool_new(&all->site.pool, DISK_THREADS, NULL, NULL, error);
}

void krc_journals_close(struct krc_journals *all)
{
    if (all == NULL)
        return;
    struct krc_storage *storage = all->site.storage;
    if (storage->ops->cancel != NULL)
        storage->ops->cancel(storage,
                             &(krc_error){KRC_E_INTERRUPTED, .message = "the replay has ended"});
    for (size_t i = 0; i < all->count; i++)
        krc_journal_free(all->list[i]);
    free(all->list);
    krc_strbuf_free(&all->site.settings);
    krc_listing_free(&all->overview);
    krc_partition_map_free(&all->places);
    if (all->site.pool != storage->pool)
        krc_pool_free(all->site.pool);
    pthread_mutex_destroy(&all->mutex);
    free(all);
}

static int find_or_add(struct krc_journals *all, const char *topic, int32_t partition,
                       struct krc_journal **journal, krc_error *error)
{
    const size_t *at = krc_partition_map_find(&all->places, topic, partition);
    if (at != NULL) {
        *journal = all->list[*at];
        return KRC_OK;
    }
    KRC_TRY(KRC_GROW(all->list, all->count, error));
    if ((*journal = all->list[all->count] = krc_journal_new(&all->site, topic, partition)) == NULL)
        return krc_fail_nomem(error, sizeof **journal);
    return krc_partition_map_add(&all->places, topic, partition, all->count++, error);
}

int krc_journals_find(struct krc_journals *all, const char *topic, int32_t partition,
                      struct krc_journal **journal, krc_error *error)
{
    pthread_mutex_lock(&all->mutex);
    int rc = find_or_add(all, topic, partition, journal, error);
    pthread_mutex_unlock(&all->mutex);
    return rc;
}

/* ---- Claims ---------------------------------------------------------------------------------- */

/* Without the right to list unfinished uploads, they are left to the bucket's lifecycle rule. */
static int find_leftovers(struct krc_journals *all, const struct krc_partition_map *wanted,
                          krc_error *error)
{
    KRC_AUTO(krc_listing_free) struct krc_listing l = {KRC_LIST_STAGED, .prefix = ""};
    struct krc_journal *journal;
    struct krc_file_id id;
    int rc = krc_storage_list(all->site.storage, &l, error);
    if (rc != KRC_E_REFUSED && rc != KRC_E_UNSUPPORTED)
        KRC_TRY(rc);
    for (size_t i = 0; i < l.count; i++) {
        if (!krc_is_own_name(all->site.naming, l.entries[i].name, &id) ||
            krc_partition_map_find(wanted, id.topic, id.partition) == NULL)
            continue;
        KRC_TRY(krc_journals_find(all, id.topic, id.partition, &journal, error));
        krc_build(&journal->leftovers, "%s%c%s%c", l.entries[i].name, 0, l.entries[i].upload, 0);
    }
    return KRC_OK;
}

/* Lists a small archive once, instead of once for each partition. */
static int take_overview(struct krc_journals *all, size_t partitions, krc_error *error)
{
    enum { PAGE_NAMES = 1000, PARTITIONS_PER_PAGE = 64 };
    struct krc_listing *l = &all->overview;
    *l = (struct krc_listing){KRC_LIST_FILES, "",
                              .enough = PAGE_NAMES * (1 + partitions / PARTITIONS_PER_PAGE)};
    KRC_TRY(krc_storage_list(all->site.storage, l, error));
    if (l->count < l->enough) {
        all->site.overview = l;
    } else {
        krc_listing_free(l);
        *l = (struct krc_listing){0};
    }
    return KRC_OK;
}

int krc_journals_claim(struct krc_journals *all, const struct krc_replay_partition *list,
                       size_t count, krc_error *error)
{
    KRC_AUTO(krc_partition_map_free) struct krc_partition_map wanted = {0};
    struct krc_journal *journal;
    for (size_t i = 0; i < count; i++) {
        KRC_TRY(krc_journals_find(all, list[i].topic, list[i].partition, &journal, error));
        if (!journal->is_claimed)
            KRC_TRY(krc_partition_map_add(&wanted, list[i].topic, list[i].partition, i, error));
    }
    if (wanted.tree == NULL)
        return KRC_OK;
    bool seems_empty = atomic_exchange(&all->is_untouched, false);
    if (!seems_empty)
        KRC_TRY(find_leftovers(all, &wanted, error));
    if (atomic_exchange(&all->needs_overview, false) && !seems_empty)
        KRC_TRY(take_overview(all, count, error));
    for (size_t i = 0; i < count; i++) {
        KRC_TRY(krc_journals_find(all, list[i].topic, list[i].partition, &journal, error));
        if (!journal->is_claimed)
            krc_journal_claim(journal, seems_empty);
    }
    return KRC_OK;
}

/* ---- Commits --------------------------------------------------------------------------------- */

static int describe_file(void *file, const struct krc_stored_file *row, krc_error *error)
{
    return krc_journal_describe(file, row, error);
}

static int describe_state(struct krc_journals *all, struct krc_journal *j, const char *group,
                          const char *cluster_id, krc_error *error)
{
    struct krc_snapshot_key key = {group, j->newest.topic, j->newest.partition};
    krc_build(&j->next.state, "\"cluster\":");
    krc_build_json(&j->next.state, cluster_id);
    return krc_snapshot_take(all->store, &key, &j->next.state, error);
}

int krc_journals_describe(struct krc_journals *all, struct krc_journal *j, const char *group,
                          const char *cluster_id, krc_error *error)
{
    for (struct krc_uploaded_file *file = j->next.first; file != NULL; file = file->next)
        KRC_TRY(krc_store_find_file(all->store, &file->key, describe_file, file, error));
    return describe_state(all, j, group, cluster_id, error);
}

int krc_journals_amend(struct krc_journals *all, struct krc_journal *j, const char *group,
                       krc_error *error)
{
    struct krc_snapshot_key key = {group, j->newest.topic, j->newest.partition};
    char cluster_id[256];
    KRC_TRY(krc_commit_restore(&j->newest, all->store, group, cluster_id, error));
    for (size_t i = 0; i < j->missing.count; i++) {
        const struct krc_missing_file *file = &j->missing.files[i];
        KRC_TRY(krc_snapshot_lose(all->store, &key, file->row.history, file->lost, error));
    }
    j->next.mark.offset = -1;
    return describe_state(all, j, group, cluster_id, error);
}

/* ---- Recovery -------------------------------------------------------------------------------- */

static int claim_all(struct krc_journals *all, struct krc_listing *l, krc_error *error)
{
    struct krc_commit_object c;
    struct krc_journal *journal;
    size_t count = 0;
    KRC_TRY(krc_storage_list(all->site.storage, l, error));
    struct krc_replay_partition *list = krc_arena_take(&l->texts, (l->count + 1) * sizeof *list);
    if (list == NULL)
        return krc_fail_nomem(error, l->count * sizeof *list);
    for (size_t i = 0; i < l->count; i++)
        if (krc_commit_parse_name(&c, all->site.storage, l->entries[i].name)) {
            KRC_TRY(krc_journals_find(all, c.topic, c.partition, &journal, error));
            list[count++] =
                (struct krc_replay_partition){journal->newest.topic, .partition = c.partition};
        }
    return krc_journals_claim(all, list, count, error);
}

int krc_journals_recover(struct krc_journals *all, krc_error *error)
{
    struct krc_listing l = {KRC_LIST_DIRECTORIES, .prefix = KRC_COMMITS};
    int rc = claim_all(all, &l, error);
    krc_listing_free(&l);
    for (size_t i = 0; i < all->count; i++) {
        int taken = krc_journal_wait(all->list[i], rc < 0 ? NULL : error);
        rc = rc < 0 ? rc : taken;
        if (rc >= 0 && all->list[i]->missing.count > 0)
            rc = krc_missing_defer(&all->list[i]->newest, &all->list[i]->missing, error);
    }
    return rc;
}
