/*
 * Keeps the latest record of each key, for krc read --latest-per-key.
 *
 * A tree finds the keys, so no choice of keys makes it slow.  A list keeps the order of offsets.
 */
#include "cmd/read_latest.h"

#include <search.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "base/system.h"
#include "cmd/common/report.h"

static int compare_keys(const void *a, const void *b)
{
    return krc_bytes_compare(((const struct krc_record *)a)->key,
                             ((const struct krc_record *)b)->key);
}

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

static void drop(struct read_latest *latest, struct read_kept *kept)
{
    *(kept->older != NULL ? &kept->older->newer : &latest->oldest) = kept->newer;
    *(kept->newer != NULL ? &kept->newer->older : &latest->newest) = kept->older;
    free(kept);
}

static void forget(struct read_latest *latest, const struct krc_record *record)
{
    struct read_kept **node = tfind(record, &latest->tree, compare_keys);
    if (node == NULL)
        return;
    struct read_kept *kept = *node;
    tdelete(record, &latest->tree, compare_keys);
    drop(latest, kept);
}

int read_latest_take(struct read_latest *latest, const struct krc_record *record,
                     enum krc_timestamp_type type, bool keeps, krc_error *error)
{
    if (record->key.data == NULL)
        return KRC_OK;
    if (!keeps || record->value.data == NULL) {
        forget(latest, record);
        return KRC_OK;
    }
    struct read_kept *kept = copy_of(record, type);
    struct read_kept **node = kept != NULL ? tsearch(kept, &latest->tree, compare_keys) : NULL;
    if (node == NULL) {
        free(kept);
        return cmd_error(error, KRC_E_NOMEM,
                         "out of memory for the last record of each key: read fewer partitions at "
                         "a time with -p");
    }
    if (*node != kept)
        drop(latest, *node);
    kept->older = latest->newest;
    *(kept->older != NULL ? &kept->older->newer : &latest->oldest) = kept;
    latest->newest = *node = kept;
    return KRC_OK;
}

void read_latest_free(struct read_latest *latest)
{
    krc_tree_free(&latest->tree, free);
}
