/*
 * Records in the store which restores were completed.  The row "TOPIC-PARTITION TOPIC-ID completed" names a
 * partition of the target, and has the id of the point.
 */
#include "backup/restore/standby.h"

#include "store/store.h"

struct completion_key {
    char text[320];
};

static struct completion_key completion_key(const struct krc_restore_topic *t, size_t i)
{
    struct completion_key key;
    char id[KRC_UUID_LETTERS + 1];
    krc_uuid_format(&t->facts.id, id);
    snprintf(key.text, sizeof key.text, "%s-%d %s completed", t->to_name,
             (int)t->partitions[i].row.partition, id);
    return key;
}

int krc_restore_record_completion(krc_restore *r)
{
    int rc = KRC_OK;
    if (r->store == NULL || !r->backup.keeps_to_point)
        return KRC_OK;
    KRC_TRY(krc_restore_begin_storing(r));
    for (const struct krc_restore_topic *t = r->topics; t < r->topics + r->topic_count; t++)
        for (size_t i = 0; rc >= 0 && i < t->count; i++)
            rc = krc_restore_put_numbers(r, completion_key(t, i).text, &r->backup.point.id, 1);
    return krc_store_end(r->store, rc, r->error);
}

int krc_restore_was_completed(krc_restore *r, const struct krc_restore_topic *t)
{
    int64_t point;
    return r->store != NULL ? krc_restore_load_numbers(r, completion_key(t, 0).text, &point, 1) : 0;
}

/* Earlier releases record no completion.  It shows only in a checkpoint that has fewer records than
 * the point, or that was begun before the point existed. */
static bool has_earlier_checkpoint(const krc_restore *r, const struct krc_input_part *p)
{
    return krc_has_checkpoint(p) &&
           (p->checkpoint.records < p->records || p->checkpoint.begun_ms < r->backup.point.time_ms);
}

/* Returns 1 if each partition was completed, or is newer than the point `earlier`.  Raises `newest`
 * to the last completed point. */
static int are_all_completed(krc_restore *r, const struct krc_saved_point *earlier, int64_t *newest)
{
    bool has_any = false, has_all = true;
    for (const struct krc_restore_topic *t = r->topics; t < r->topics + r->topic_count; t++)
        for (size_t i = 0; i < t->count; i++) {
            const struct krc_input_part *p = t->partitions[i].part;
            int64_t point = 0;
            KRC_TRY(krc_restore_load_numbers(r, completion_key(t, i).text, &point, 1));
            *newest = krc_greatest(*newest, point);
            has_any |= point > 0 || has_earlier_checkpoint(r, p);
            has_all &= point > 0 || krc_point_find_log(earlier, p->topic, p->partition) == NULL;
        }
    return has_any && has_all;
}

int krc_restore_recognise_standby(krc_restore *r)
{
    struct krc_saved_point earlier = {0};
    int64_t id = 0;
    if (r->store == NULL || r->has_chosen_point)
        return KRC_OK;
    int rc = are_all_completed(r, &earlier, &id);
    if (rc == 1 && id > 0 &&
        (rc = krc_point_try_logs(&earlier, r->backup.archives->manifests[0]->storage, id,
                                 r->error)) >= 0)
        rc = are_all_completed(r, &earlier, &id);
    krc_saved_point_free(&earlier);
    r->is_standby = rc == 1;
    return rc;
}
