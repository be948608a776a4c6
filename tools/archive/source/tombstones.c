/* Compares the keys of earlier full copies with those of the newest copy. */
#include "archive/source/tombstones.h"

#include "base/bytes.h"
#include "util/crc64.h"
#include "base/index.h"
#include "consumer/source/taking.h"

/* Adds the keys of values before `suspect_to` to the suspects.  Any other record clears its key. */
static int sift_batch_keys(struct krc_index *suspects, struct krc_item *item, int64_t suspect_to,
                           krc_error *error)
{
    struct krc_record r;
    while (krc_item_next_record(item, &r)) {
        uint64_t hash = krc_crc64(r.key.len, r.key.data, r.key.len);
        if (r.offset < suspect_to && r.key.data != NULL && r.value.data != NULL)
            KRC_TRY(krc_index_put_number(suspects, hash, r.offset, error));
        else
            krc_index_remove(suspects, hash);
    }
    return KRC_OK;
}

static int sift_copy_keys(const struct krc_tombstone_search *search,
                          const struct krc_archived_partition *p, int64_t from,
                          struct krc_index *suspects, krc_error *error)
{
    int64_t suspect_to = p == search->copies->newest ? 0 : search->values.to;
    struct krc_item item = {.to = krc_greatest(from, p->start)};
    struct krc_buffer scratch = {0};
    struct krc_source *source;
    int rc = KRC_OK;
    KRC_TRY(search->new_source(&source, &p->place, p->config, search->codecs, error));
    struct krc_taker taker = {source, &scratch, .settled = true};
    while (rc >= 0 && (item.to < suspect_to || suspects->count > 0)) {
        rc = krc_fetch_item(&taker, item.to, &item, error);
        if (rc >= 0 && item.type == KRC_ITEM_RECORDS)
            rc = sift_batch_keys(suspects, &item, suspect_to, error);
        else if (item.type != KRC_ITEM_PASSED)
            break;
    }
    source->ops->close(source);
    krc_buffer_free(&scratch);
    return rc;
}

/* Retention explains the keys that end before the newest copy starts. */
int krc_count_missed_tombstones(const struct krc_tombstone_search *search, int64_t *count,
                                krc_error *error)
{
    const struct krc_archived_partition *newest = search->copies->newest, *p = NULL;
    const int64_t from = krc_greatest(search->values.from, newest->start);
    struct krc_index suspects = {.salt = (uintptr_t)newest};
    int rc = KRC_OK;
    for (int64_t at = from; rc >= 0 && p != newest; at = p->end) {
        p = krc_copy_at(search->copies, search->first, at);
        rc = sift_copy_keys(search, p, p == newest ? from : at, &suspects, error);
    }
    *count = (int64_t)suspects.count;
    krc_index_free(&suspects);
    return rc;
}
