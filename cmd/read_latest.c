/*
 * Keeps the latest record of each key, for krc read --latest-per-key.
 *
 * A hash table finds the keys; its seed is random, because they come from outside.  A list keeps the
 * order of offsets.
 */
#include "cmd/read_latest.h"

#include <stdlib.h>

#include "base/bytes.h"
#include "base/random.h"
#include "cmd/common/library.h"
#include "cmd/common/report.h"

static struct read_kept *copy_of(const struct krc_record *r, enum krc_timestamp_type type)
{
    struct read_kept *kept = malloc(sizeof *kept + r->key.len + r->value.len + r->headers.len);
    if (kept == NULL)
        return NULL;
    *kept = (struct read_kept){*r, .timestamp_type = type};
    struct krc_bytes *parts[] = {&kept->record.key, &kept->record.value, &kept->record.headers};
    uint8_t *to = (uint8_t *)(kept + 1);
    for (int i = 0; i < 3; to += parts[i++]->len)
        if (parts[i]->data != NULL)
            parts[i]->data = memcpy(to, parts[i]->data, parts[i]->len);
    return kept;
}

/* Drops the record with this key from those with its hash, which begin at `*link`. */
static void forget(struct read_latest *latest, struct read_kept **link, struct krc_bytes key)
{
    while (*link != NULL && krc_bytes_compare((*link)->record.key, key) != 0)
        link = &(*link)->same_hash;
    struct read_kept *kept = *link;
    if (kept == NULL)
        return;
    *link = kept->same_hash;
    *(kept->older != NULL ? &kept->older->newer : &latest->oldest) = kept->newer;
    *(kept->newer != NULL ? &kept->newer->older : &latest->newest) = kept->older;
    free(kept);
}

static void append(struct read_latest *latest, struct read_kept **link, struct read_kept *kept)
{
    kept->same_hash = *link;
    kept->older = latest->newest;
    *(kept->older != NULL ? &kept->older->newer : &latest->oldest) = kept;
    latest->newest = *link = kept;
}

static int fail_for_memory(krc_error *error)
{
    return cmd_error(error, KRC_E_NOMEM,
                     "out of memory for the last record of each key: read fewer partitions at a "
                     "time with -p");
}

int read_latest_take(struct read_latest *latest, const struct krc_record *record,
                     enum krc_timestamp_type type, bool keeps, krc_error *error)
{
    struct krc_index *index = &latest->by_hash;
    struct read_kept *kept = NULL;
    if (record->key.data == NULL)
        return KRC_OK;
    if (index->salt == 0 && index->count == 0)
        KRC_TRY(krc_random_seed(&index->salt, error));
    if (keeps && record->value.data != NULL && (kept = copy_of(record, type)) == NULL)
        return fail_for_memory(error);
    uint32_t hash = (uint32_t)krc_content_hash(record->key, index->salt);
    struct read_kept *first = krc_index_find(index, hash);
    forget(latest, &first, record->key);
    if (kept != NULL)
        append(latest, &first, kept);
    if (first == NULL)
        krc_index_remove(index, hash);
    else if (krc_index_put(index, hash, first, error) < 0)
        return fail_for_memory(error);
    return KRC_OK;
}

void read_latest_free(struct read_latest *latest)
{
    for (struct read_kept *kept; (kept = latest->oldest) != NULL; free(kept))
        latest->oldest = kept->newer;
    krc_index_free(&latest->by_hash);
}
