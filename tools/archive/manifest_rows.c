/*
 * Fills a manifest from the rows of a store.
 *
 * A store's pages have no checksums, so every fact that is stored twice is cross-checked.
 */
#include "archive/manifest_rows.h"

#include "archive/proof.h"
#include "archive/survey.h"
#include "archive/unlisted.h"
#include "base/bytes.h"
#include "base/vec.h"
#include "store_tables/histories.h"
#include "store_tables/sinks.h"
#include "store_tables/pending.h"

struct taking {
    struct krc_manifest *m;
    struct krc_store *store;
    krc_error *error;
    struct krc_file_id last_stray;
};

static int fail_manifest(const struct taking *t, const char *what, const char *name)
{
    return krc_fail(t->error, KRC_E_STORE, "%s is damaged (%s %s): replace it with an intact copy",
                    t->m->path, what, name);
}

/* ---- Settings -------------------------------------------------------------------------------- */

/* Whether it has another value than `no`.  If that is only `yes`, all releases have stored it. */
static int take_setting(const struct taking *t, const char *name, const char *no, const char *yes,
                        bool *is_set)
{
    const char *value = yes != NULL ? "" : no;
    KRC_TRY(krc_store_get_setting(t->store, name, &value, t->error));
    *is_set = strcmp(value, no) != 0;
    return *is_set && yes != NULL && strcmp(value, yes) != 0
               ? fail_manifest(t, "invalid setting", name)
               : KRC_OK;
}

int krc_manifest_take_settings(struct krc_manifest *m, struct krc_store *store, krc_error *error)
{
    const struct taking t = {m, store, .error = error};
    struct krc_archive_settings *s = &m->settings;
    const char *other;
    int rc = krc_store_get_setting(store, "format", &s->format, error);
    KRC_TRY(rc);
    KRC_TRY(krc_arena_keep(&m->texts, &s->format, s->format, error));
    int is_replay = krc_store_get_setting(store, "compression", &other, error);
    KRC_TRY(is_replay);
    if (rc == 0)
        return is_replay ? fail_manifest(&t, "no setting", "format") : 0;
    s->has_segments = strcmp(s->format, "segment") == 0;
    s->has_lines = strcmp(s->format, "jsonl") == 0;
    if (strcmp(s->format, "sqlite") == 0 || !(is_replay || s->has_segments || s->has_lines))
        return 0;
    KRC_TRY(take_setting(&t, "encoding", "text", "base64", &s->is_base64));
    KRC_TRY(take_setting(&t, "isolation.level", "read_uncommitted", "read_committed",
                         &s->is_committed));
    KRC_TRY(take_setting(&t, "decode", "none", NULL, &s->is_decoded));
    KRC_TRY(take_setting(&t, "replay.columns", "none", NULL, &s->has_column_list));
    KRC_TRY(take_setting(&t, "record.drop", "none", NULL, &s->has_dropped_fields));
    KRC_TRY(take_setting(&t, "filter", "none", NULL, &s->is_filtered));
    KRC_TRY(take_setting(&t, "partition.by", "none", NULL, &s->has_levels));
    KRC_TRY(take_setting(&t, "join", "no", NULL, &s->is_shared));
    KRC_TRY(take_setting(&t, "compression", "none", NULL, &s->is_compressed));
    s->cluster_id = "";
    KRC_TRY(krc_store_get_setting(store, "cluster.id", &s->cluster_id, error));
    KRC_TRY(krc_arena_keep(&m->texts, &s->cluster_id, s->cluster_id, error));
    KRC_TRY(take_setting(&t, "backup", "no", NULL, &s->is_backup));
    return 1;
}

/* ---- Histories ------------------------------------------------------------------------------- */

/* As the partition's newest. */
static int insert_history(struct taking *t, const char *topic, int32_t partition, int32_t number,
                          struct krc_manifest_history **added)
{
    struct krc_manifest *m = t->m;
    struct krc_manifest_history *before = krc_manifest_find(m, topic, partition, INT32_MAX);
    enum krc_history_cause cause = before != NULL ? KRC_HISTORY_RECREATED : KRC_HISTORY_FIRST;
    size_t at = krc_manifest_count_up_to(m, topic, partition, INT32_MAX);
    if (before != NULL && before->number >= number)
        return fail_manifest(t, "histories out of order in", topic);
    if (before != NULL)
        before->is_newest = false;
    KRC_TRY(krc_arena_keep(&t->m->texts, &topic, topic, t->error));
    KRC_TRY(KRC_MAKE_GAP(m->histories, m->history_count, at, t->error));
    m->history_count++;
    *added = &m->histories[at];
    **added = (struct krc_manifest_history){
        m, topic, partition, number, cause, .is_newest = true, .leader_epoch = -1};
    return KRC_OK;
}

static int keep_history(void *arg, const char *group, const char *topic, int32_t partition,
                        const struct krc_stored *row)
{
    struct taking *t = arg;
    struct krc_manifest_history *h = krc_manifest_find(t->m, topic, partition, row->history);
    (void)group;
    if (h == NULL)
        KRC_TRY(insert_history(t, topic, partition, row->history, &h));
    KRC_TRY(KRC_GROW(h->read, h->read_count, t->error));
    h->read[h->read_count++] = (struct krc_offset_range){row->account.from, row->account.to};
    h->topic_id = row->topic_id;
    h->account = row->account;
    h->leader_epoch = row->leader_epoch;
    h->unplaced += krc_least(row->account.lost + row->account.skipped, INT64_MAX - h->unplaced);
    return KRC_OK;
}

static int keep_cause(void *arg, const struct krc_stored_cause *row, krc_error *error)
{
    struct krc_manifest_history *h =
        krc_manifest_find(((struct taking *)arg)->m, row->topic, row->partition, row->history);
    (void)error;
    if (h != NULL && h->cause != KRC_HISTORY_FIRST)
        h->cause = row->cause;
    return KRC_OK;
}

/* Splits the ranges that have a part of it.  Losses ascend, so these are among the last. */
static int keep_loss(void *arg, const struct krc_stored_loss *row, krc_error *error)
{
    struct krc_manifest_history *h =
        krc_manifest_find(((struct taking *)arg)->m, row->topic, row->partition, row->history);
    for (size_t i = h != NULL ? h->read_count : 0; i-- > 0 && h->read[i].to > row->from;) {
        const struct krc_offset_range was = h->read[i];
        if (was.from >= row->to)
            continue;
        KRC_TRY(KRC_MAKE_GAP(h->read, h->read_count, i + 1, error));
        h->read_count++;
        h->read[i].to = was.from > row->from ? was.from : row->from;
        h->read[i + 1] = (struct krc_offset_range){krc_least(row->to, was.to), was.to};
        h->unplaced -= krc_least(h->unplaced, h->read[i + 1].from - h->read[i].to);
    }
    return KRC_OK;
}

static int keep_last_anchor(void *manifest, const char *group, const char *topic, int32_t partition,
                            const struct krc_stored *row)
{
    struct krc_manifest_history *h = krc_manifest_find(manifest, topic, partition, row->history);
    const struct krc_anchors anchors = krc_anchors_parse(row->metadata);
    (void)group;
    if (h != NULL && anchors.count > 0) {
        h->has_anchor = true;
        h->anchor = *krc_last_anchor(&anchors);
    }
    return KRC_OK;
}

int krc_manifest_take_histories(struct krc_manifest *m, struct krc_store *store, krc_error *error)
{
    struct taking t = {m, store, .error = error};
    KRC_TRY(krc_store_begin_snapshot(store, error));
    KRC_TRY(krc_store_each_history(store, keep_history, &t, error));
    KRC_TRY(krc_store_each_cause(store, keep_cause, &t, error));
    /* Readers do not need the table of offsets, so damage there only costs the anchors. */
    if (m->settings.has_segments &&
        krc_store_each(store, NULL, keep_last_anchor, m, error) == KRC_E_NOMEM)
        return KRC_E_NOMEM;
    for (size_t i = 0; i < m->history_count; i++) {
        struct krc_manifest_history *h = &m->histories[i];
        int policy = krc_store_load_policy(
            store, &(struct krc_policy_key){h->topic, h->partition, h->number}, error);
        KRC_TRY(policy);
        h->policy = (enum krc_stored_policy)policy;
    }
    return krc_store_each_loss(store, keep_loss, &t, error);
}

/* A journal that was deleted and begun again may have other records at the same offsets. */
static struct krc_expired *find_expired(void *manifest, const struct krc_expiry_key *key)
{
    struct krc_manifest_history *h =
        krc_manifest_find(manifest, key->topic, key->partition, key->history);
    return h != NULL && strcmp(h->journal.id, key->origin) == 0 ? &h->expired : NULL;
}

int krc_manifest_take_expiry(struct krc_manifest *m, krc_error *error)
{
    return krc_expiry_read(m->storage, m->expiry, find_expired, m, error);
}

/* ---- Files ----------------------------------------------------------------------------------- */

static bool fits_its_name(const struct krc_stored_file *row)
{
    struct krc_file_id id =
        krc_file_id_of(row->topic, row->partition, row->history, row->first_offset);
    const char *last = krc_last_part(row->name);
    char name[KRC_FILE_NAME_MAX];
    krc_format_file_name(&(struct krc_naming){.pattern = KRC_STEM_DIRECTORY}, &id, name);
    if (krc_has_prefix(row->name, name))
        return true;
    size_t stem = strcspn(name, "/");
    name[stem] = '.';
    return strncmp(last, name, stem + 1) == 0 &&
           (last[stem + 1] != '0' || krc_has_prefix(last, name));
}

static bool is_valid_row(const struct krc_stored_file *row)
{
    return fits_its_name(row) && strlen(row->name) < KRC_FILE_NAME_MAX &&
           row->last_offset < INT64_MAX &&
           (row->last_offset < 0 || row->last_offset >= row->first_offset) &&
           (row->marks == NULL || krc_are_marks_of(row->marks, row->bytes));
}

/* The account counts the records of a file that was given up as lost, and the file shows where. */
static void place_losses(struct krc_manifest_history *h, const struct krc_manifest_file *file)
{
    h->unplaced -= krc_least(h->unplaced, file->span.lost);
}

int krc_manifest_add_file(struct krc_manifest *m, const struct krc_manifest_file *file,
                          krc_error *error)
{
    const struct taking t = {m, .error = error};
    const struct krc_stored_file *row = &file->row;
    struct krc_manifest_history *h = krc_manifest_find(m, row->topic, row->partition, row->history);
    if (!krc_is_stand_in(file) && !is_valid_row(row))
        return fail_manifest(&t, "invalid row for", row->name);
    if (h != NULL && !m->scope.has_expired && krc_file_has_expired(h, file)) {
        place_losses(h, file);
        return KRC_OK;
    }
    KRC_TRY(KRC_GROW(m->files, m->file_count, error));
    struct krc_manifest_file *copy = &m->files[m->file_count++];
    *copy = (struct krc_manifest_file){*row, m, file->span, .state = file->state};
    KRC_TRY(krc_arena_keep(&m->texts, &copy->row.topic, copy->row.topic, error));
    KRC_TRY(krc_arena_keep(&m->texts, &copy->row.name, copy->row.name, error));
    return krc_arena_keep(&m->texts, &copy->row.marks, copy->row.marks, error);
}

static int keep_file(void *manifest, const struct krc_stored_file *row, krc_error *error)
{
    const struct krc_manifest_file file = {*row, .span = krc_span_of(row, 0)};
    return krc_manifest_add_file(manifest, &file, error);
}

static int by_file_key(const void *left, const void *right)
{
    const struct krc_stored_file *a = left, *b = right;
    const int64_t differences[] = {strcmp(a->topic, b->topic), (int64_t)a->partition - b->partition,
                                   (int64_t)a->history - b->history,
                                   a->first_offset - b->first_offset};
    for (int i = 0; i < 4; i++)
        if (differences[i] != 0)
            return differences[i] < 0 ? -1 : 1;
    return 0;
}

/* If the group refuses the commit, an older file becomes the newest again. */
static int unfinish(void *arg, const struct krc_pending *pending)
{
    struct taking *t = arg;
    struct krc_manifest_history *h = krc_manifest_find(t->m, pending->topic, pending->partition, 1);
    for (size_t i = 0; i < t->m->file_count; i++) {
        struct krc_stored_file *row = &t->m->files[i].row;
        if (row->partition == pending->partition && strcmp(row->topic, pending->topic) == 0)
            row->is_finished = false;
    }
    return h != NULL ? KRC_OK : insert_history(t, pending->topic, pending->partition, 1, &h);
}

int krc_manifest_take_files(struct krc_manifest *m, struct krc_store *store, krc_error *error)
{
    struct taking t = {m, store, .error = error};
    const char *id;
    int rc = krc_store_has_files(store, error);
    if (rc != 0)
        return rc < 0 ? rc : krc_store_each_file(store, keep_file, m, error);
    m->origin = KRC_FROM_NAMES;
    KRC_TRY(krc_each_unlisted_file(store, m->storage, keep_file, m, error));
    int is_member = krc_store_get_setting(store, "sink.id", &id, error);
    return is_member > 0 ? krc_store_each_pending(store, unfinish, &t, error) : is_member;
}

int krc_manifest_order_files(struct krc_manifest *m, krc_error *error)
{
    krc_sort(m->files, m->file_count, sizeof *m->files, by_file_key);
    for (size_t i = 0; i < m->history_count; i++)
        m->histories[i].file_count = 0;
    for (size_t i = 0; i < m->file_count; i++) {
        const struct krc_stored_file *row = &m->files[i].row;
        struct krc_manifest_history *h =
            krc_manifest_find(m, row->topic, row->partition, row->history);
        if (h == NULL || h->number != row->history || row->last_offset >= h->account.to ||
            (row->last_offset >= 0 && h->read_count > 0 && row->last_offset < h->read[0].from))
            return fail_manifest(&(struct taking){m, .error = error}, "no history has", row->name);
        if (h->file_count++ == 0)
            h->files = &m->files[i];
    }
    return KRC_OK;
}

int krc_manifest_add_stray(struct krc_manifest *m, const char *name, const struct krc_file_id *id,
                           krc_error *error)
{
    struct krc_manifest_history *h = krc_manifest_find(m, id->topic, id->partition, INT32_MAX);
    if (h == NULL)
        KRC_TRY(
            insert_history(&(struct taking){m, .error = error}, id->topic, id->partition, 1, &h));
    if (h->stray == NULL)
        h->stray = name;
    return KRC_OK;
}

int krc_manifest_defer_damage(struct krc_manifest *m, const char *topic, int32_t partition,
                              const char *why, krc_error *error)
{
    struct taking t = {m, .error = error};
    struct krc_manifest_history *h = krc_manifest_find(m, topic, partition, INT32_MAX);
    KRC_TRY(krc_arena_keep(&m->texts, &why, why, error));
    if (h == NULL)
        KRC_TRY(insert_history(&t, topic, partition, 1, &h));
    for (h->unreadable = why; h->cause != KRC_HISTORY_FIRST; h--)
        h[-1].unreadable = why;
    return KRC_OK;
}

/* Such as someone's copy of a segment, with another extension. */
static bool is_foreign_to_backup(const struct krc_manifest *m, const char *name)
{
    const char *extension = strchr(krc_last_part(name), '.');
    return m->settings.has_segments && m->origin == KRC_FROM_JOURNAL &&
           (extension == NULL ||
            (strcmp(extension, ".log") != 0 && strcmp(extension, KRC_COMPRESSED_SEGMENT) != 0));
}

/* A file that grows is begun before its first commit, so a kill may leave one in each partition. */
static int keep_stray(void *arg, const char *name, const struct krc_file_id *id)
{
    struct taking *t = arg;
    const struct krc_manifest *m = t->m;
    bool grows =
        m->origin != KRC_FROM_JOURNAL && (m->settings.has_segments || strchr(name, '/') == NULL);
    bool is_second =
        t->last_stray.partition == id->partition && strcmp(t->last_stray.topic, id->topic) == 0;
    t->last_stray = *id;
    if (is_foreign_to_backup(m, name) || (grows && (!is_second || m->settings.is_shared)))
        return KRC_OK;
    return krc_manifest_add_stray(t->m, name, id, t->error);
}

int krc_manifest_finish(struct krc_manifest *m, struct krc_store *store, krc_error *error)
{
    struct taking t = {m, store, .error = error};
    for (size_t i = 0; i < m->history_count; i++)
        for (size_t k = 0; k < m->histories[i].file_count; k++)
            place_losses(&m->histories[i], &m->histories[i].files[k]);
    return krc_survey_strays(m->origin == KRC_FROM_JOURNAL ? m->storage : NULL, store, &m->listing,
                             keep_stray, &t, error);
}
