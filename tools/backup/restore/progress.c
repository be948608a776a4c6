/*
 * Saves and loads the progress of a restore, as rows of its store.
 *
 * These rows only spare a new run the comparison of all that was restored.  KEY is "TOPIC-PARTITION
 * TOPIC-ID FIRST-OFFSET": the target's partition, and where the records of the run begin.
 *
 *     KEY           "SOURCE TARGET RECORDS": where the last restored item begins
 *     KEY OFFSET    the translation of a group's offset before that
 *     KEY history   "HISTORY RECORDS": the backup's history in that run, and the records of its checkpoint;
 *                   earlier releases do not write this row
 */
#include "backup/restore/restore.h"
#include "base/uuid.h"
#include "store/store.h"

struct key {
    char text[352];
};

static struct key key_of(const struct krc_restore_topic *t, const struct krc_restore_partition *p,
                         const struct krc_group_stop *stop)
{
    struct key key;
    int len =
        snprintf(key.text, sizeof key.text, "%s-%d %s %lld", t->to_name, (int)p->row.partition,
                 krc_letters_of(&t->facts.id).text, (long long)p->part->from);
    if (stop != NULL)
        snprintf(key.text + len, sizeof key.text - (size_t)len, " %lld", (long long)stop->source);
    return key;
}

static struct key history_key_of(const struct krc_restore_topic *t,
                                 const struct krc_restore_partition *p)
{
    struct key key = key_of(t, p, NULL);
    size_t len = strlen(key.text);
    snprintf(key.text + len, sizeof key.text - len, " history");
    return key;
}

int krc_restore_stored_history(krc_restore *r, const struct krc_restore_topic *t,
                               const struct krc_restore_partition *p)
{
    int64_t n[3];
    int rc = r->store == NULL || krc_has_checkpoint(p->part)
                 ? 0
                 : krc_restore_load_numbers(r, key_of(t, p, NULL).text, n, 3);
    if (rc <= 0)
        return rc;
    KRC_TRY(rc = krc_restore_load_numbers(r, history_key_of(t, p).text, n, 2));
    if (rc == 1)
        return (int)krc_least(*n, INT32_MAX);
    /* Earlier releases name the history only in the keys of their mappings. */
    struct krc_restore_partition scratch = *p;
    KRC_TRY(rc = krc_restore_load_mappings(r, t, &scratch));
    return rc == 1 ? p->part->history : 1;
}

/* Returns 1 if the progress of another history is usable.  A wrong count would end the restore early.  A
 * new copy is expected to have another count, and is reported. */
static int recount_in_new_history(krc_restore *r, struct krc_restore_partition *p,
                                  struct krc_restore_place *place)
{
    struct krc_input_cursor c;
    int64_t records = 0;
    int rc = krc_input_seek(&c, &r->backup, p->part, p->part->from, r->error);
    while (rc >= 0 && (rc = krc_input_next(&c, r->error)) == 1 && c.item.from < place->source)
        records += c.item.count;
    krc_input_end(&c);
    KRC_TRY(rc);
    if (p->has_earlier_copy)
        place->records = records;
    return place->records == records;
}

int krc_restore_load_progress(krc_restore *r, const struct krc_restore_topic *t,
                              struct krc_restore_partition *p)
{
    int64_t n[3], basis[2] = {1, p->part->checkpoint.records};
    int rc = r->store == NULL ? 0 : krc_restore_load_numbers(r, key_of(t, p, NULL).text, n, 3);
    if (rc <= 0)
        return rc;
    KRC_TRY(krc_restore_load_numbers(r, history_key_of(t, p).text, basis, 2));
    struct krc_restore_place place = {
        .source = n[0], .target = n[1], .records = n[2], .stops = p->done.stops};
    if (place.source < p->part->from || place.source >= p->part->until ||
        place.records >= p->part->records || place.records < p->done.records ||
        basis[1] != p->part->checkpoint.records ||
        (p->part->checkpoint.meets_new_copy && basis[0] < p->part->history))
        return 0;
    if (basis[0] < p->part->history && !krc_has_checkpoint(p->part) &&
        (rc = recount_in_new_history(r, p, &place)) <= 0)
        return rc;
    for (; place.stops < p->stop_count && p->stops[place.stops].source < place.source;
         place.stops++)
        if ((rc = krc_restore_load_numbers(r, key_of(t, p, &p->stops[place.stops]).text,
                                           &p->stops[place.stops].target, 1)) <= 0)
            return rc;
    if (p->leaves_checkpoint) { /* not after the run of an earlier release */
        KRC_TRY(rc = krc_restore_load_mappings(r, t, p));
        p->leaves_checkpoint = rc == 1 || place.source < p->part->checkpoint.records_end;
    }
    p->done = place;
    return 1;
}

static int put_partition(krc_restore *r, const struct krc_restore_topic *t,
                         struct krc_restore_partition *p)
{
    const struct krc_restore_place *last = &p->last_item;
    for (; p->stored_stops < p->done.stops; p->stored_stops++) {
        const struct krc_group_stop *stop = &p->stops[p->stored_stops];
        KRC_TRY(krc_restore_put_numbers(r, key_of(t, p, stop).text, &stop->target, 1));
    }
    KRC_TRY(krc_restore_put_numbers(
        r, history_key_of(t, p).text,
        (const int64_t[]){p->part->history, p->part->checkpoint.records}, 2));
    return krc_restore_put_numbers(r, key_of(t, p, NULL).text,
                                   (const int64_t[]){last->source, last->target, last->records}, 3);
}

int krc_restore_save_progress(krc_restore *r, const struct krc_restore_topic *t,
                              struct krc_restore_partition *first, size_t count)
{
    int rc = KRC_OK;
    if (r->store == NULL)
        return KRC_OK;
    KRC_TRY(krc_restore_begin_storing(r));
    for (struct krc_restore_partition *p = first; rc >= 0 && p < first + count; p++) {
        if (p->has_earlier_copy) /* so each later run reports it, too */
            continue;
        if (p->done.records > p->part->checkpoint.records)
            rc = put_partition(r, t, p);
        if (rc >= 0)
            rc = krc_restore_save_checkpoint(r, t, p);
    }
    return krc_store_end(r->store, rc, r->error);
}
