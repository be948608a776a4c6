/*
 * Finds the files and bytes in a directory that its store has not committed (the surplus).
 *
 * A crash leaves at most one surplus in a partition, and only in files that grow: the others appear
 * after their commits.
 */
#include "archive/surplus.h"

#include <stdio.h>

#include "base/vec.h"
#include "kafka/records/batch.h"
#include "store_tables/sinks.h"
#include "util/cleanup.h"

#define CLEANER_CHECKPOINT "cleaner-offset-checkpoint"

const char *krc_name_before_aside(const char *name)
{
    if (strncmp(name, KRC_ASIDE, strlen(KRC_ASIDE)) != 0)
        return NULL;
    const char *slash = strchr(name + strlen(KRC_ASIDE), '/');
    return slash != NULL ? slash + 1 : NULL;
}

bool krc_is_own_or_staged(const struct krc_naming *naming, const char *name, struct krc_file_id *id)
{
    char last[KRC_FILE_NAME_MAX];
    if (naming->pattern != KRC_TOPIC_DIRECTORY || !krc_is_staged_name(name))
        return krc_is_own_name(naming, name, id);
    snprintf(last, sizeof last, "%.*s", (int)(strlen(name) - strlen(KRC_STAGED)), name);
    return strchr(name, '/') == NULL && krc_parse_file_name(naming, last, id);
}

int krc_surplus_read_evidence(struct krc_surplus_search *s, krc_error *error)
{
    if (krc_listing_find(s->listing, KRC_LOCK_NAME) != NULL)
        KRC_TRY(krc_lock_note_read(&s->lock_note, s->storage, error));
    if (krc_listing_find(s->listing, CLEANER_CHECKPOINT) != NULL)
        KRC_TRY(krc_storage_get(s->storage, CLEANER_CHECKPOINT, &s->checkpoint, error));
    return KRC_OK;
}

/* ---- What it has ----------------------------------------------------------------------------- */

/* Without a lock note, a partition that the checkpoint lacks was not written by the last run here. */
static bool is_against_checkpoint(const struct krc_surplus_search *s, const struct krc_surplus *x,
                                  int64_t offset, bool is_known)
{
    char start[KRC_FILE_NAME_MAX];
    if (s->checkpoint.len == 0 || x->id.history > 1)
        return false;
    snprintf(start, sizeof start, "\n%s %d ", x->id.topic, (int)x->id.partition);
    const char *line = strstr((const char *)s->checkpoint.data, start);
    return line != NULL ? strtoll(line + strlen(start), NULL, 10) > offset
                        : !is_known && s->lock_note.state < KRC_LOCK_NOTE_RUNNING;
}

/* 0: there are only end markers, which belong there. */
static int examine_batches(const struct krc_surplus_search *s, struct krc_surplus *x, int64_t size,
                           bool is_known, krc_error *error)
{
    enum { HEAD_BYTES = 256 };
    KRC_AUTO(krc_buffer_free) struct krc_buffer head = {0};
    struct krc_batch_header header;
    for (int64_t at = x->committed; at < size; at += header.size) {
        head.len = 0;
        KRC_TRY(s->storage->ops->read_at(s->storage, x->name, at, HEAD_BYTES, &head, error));
        if (head.len == 0)
            return 0;
        if (krc_batch_parse(head.data, head.len, &header, NULL) < 0 || header.size <= 0 ||
            header.size > size - at)
            return 1;
        x->has_records = !header.control;
        if (x->has_records && is_against_checkpoint(s, x, header.base_offset, is_known))
            x->origin = KRC_SURPLUS_COMMITTED;
        if (x->has_records)
            return 1;
    }
    return x->committed == 0;
}

static int examine_bytes(const struct krc_surplus_search *s, struct krc_surplus *x,
                         krc_error *error)
{
    enum { HEAD_BYTES = 4096 };
    static const char *const starts[][2] = {{".gz", "\x1f\x8b"},
                                            {".zst", "\x28\xb5\x2f\xfd"},
                                            {".parquet", "PAR1"},
                                            {".jsonl", "{\"topic\":"},
                                            {"", ""}};
    KRC_AUTO(krc_buffer_free) struct krc_buffer head = {0};
    size_t i = 0;
    while (strstr(s->naming.extension, starts[i][0]) == NULL)
        i++;
    size_t len = strlen(starts[i][1]);
    KRC_TRY(s->storage->ops->read_at(s->storage, x->name, x->committed, HEAD_BYTES, &head, error));
    x->has_records = head.len > len && memcmp(head.data, starts[i][1], len) == 0 &&
                     (*starts[i][1] != '{' || head.len == HEAD_BYTES ||
                      memchr(head.data, '\n', head.len) != NULL);
    return head.len > 0;
}

/* ---- Finding --------------------------------------------------------------------------------- */

/* A file's partition in the store.  Those of one partition follow each other in a listing. */
struct stored_end {
    struct krc_file_id of;
    struct krc_stored_sink at;
    int is_known;
};

static bool is_same_partition(const struct krc_file_id *a, const struct krc_file_id *b)
{
    return a->partition == b->partition && strcmp(a->topic, b->topic) == 0;
}

/* How many of the file's bytes are committed. */
static int64_t committed_bytes(const struct krc_surplus_search *s, const struct krc_file_id *id,
                               const struct stored_end *end)
{
    if (!end->is_known || krc_file_is_beyond(id, &end->at))
        return 0;
    bool is_newest = id->history == end->at.history &&
                     (id->first_offset < 0 || id->first_offset == end->at.file_offset);
    return is_newest && s->naming.pattern != KRC_TOPIC_DIRECTORY ? end->at.length : INT64_MAX;
}

static int add_surplus(struct krc_surplus_search *s, struct krc_surplus x, int64_t size,
                       bool is_known, krc_error *error)
{
    if (s->is_store_behind || s->lock_note.state == KRC_LOCK_NOTE_ENDED ||
        s->naming.pattern == KRC_TOPIC_DIRECTORY)
        x.origin = KRC_SURPLUS_COMMITTED;
    else if (s->lock_note.state != KRC_LOCK_NOTE_RUNNING)
        x.origin = KRC_SURPLUS_IN_DOUBT;
    int rc = s->naming.pattern == KRC_STEM_DIRECTORY ? examine_batches(s, &x, size, is_known, error)
                                                     : examine_bytes(s, &x, error);
    if (rc <= 0)
        return rc;
    KRC_TRY(KRC_GROW(s->list, s->count, error));
    s->list[s->count++] = x;
    return KRC_OK;
}

/* A member that undoes a commit has more for a moment. */
static int judge_pairs(struct krc_surplus_search *s, struct krc_store *store, krc_error *error)
{
    const char *joins = "no";
    KRC_TRY(s->count > 1 ? krc_store_get_setting(store, "join", &joins, error) : KRC_OK);
    for (size_t i = 1; strcmp(joins, "no") == 0 && i < s->count; i++)
        if (is_same_partition(&s->list[i - 1].id, &s->list[i].id))
            s->list[i - 1].origin = s->list[i].origin = KRC_SURPLUS_COMMITTED;
    return KRC_OK;
}

/* A staged file can only have been committed if the store is behind. */
int krc_surplus_find(struct krc_surplus_search *s, struct krc_store *store, krc_error *error)
{
    struct stored_end end = {.of.partition = -1};
    int is_behind = krc_lock_note_is_ahead(&s->lock_note, store, error);
    KRC_TRY(is_behind);
    s->is_store_behind = is_behind;
    KRC_TRY(krc_load_naming(store, &s->naming, error));
    for (size_t i = 0; i < s->listing->count; i++) {
        const struct krc_entry *entry = &s->listing->entries[i];
        struct krc_surplus x = {.name = entry->name};
        if (!krc_is_own_or_staged(&s->naming, x.name, &x.id) ||
            (krc_is_staged_name(x.name) && !is_behind))
            continue;
        if (!is_same_partition(&x.id, &end.of))
            KRC_TRY(end.is_known =
                        krc_store_load_sink(store, x.id.topic, x.id.partition, &end.at, error));
        end.of = x.id;
        if ((x.committed = committed_bytes(s, &x.id, &end)) < entry->bytes)
            KRC_TRY(add_surplus(s, x, entry->bytes, end.is_known, error));
    }
    return judge_pairs(s, store, error);
}

void krc_surplus_free(struct krc_surplus_search *s)
{
    krc_buffer_free(&s->checkpoint);
    free(s->list);
}
