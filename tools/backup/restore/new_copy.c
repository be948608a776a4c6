/*
 * Compares a standby's partition with a new full copy, by hashes of keys and records.
 */
#include "backup/restore/new_copy.h"

#include "util/crc64.h"
#include "scan/scan.h"

/* A key's state is the hash of its last record in the target, plus these bits. */
enum { KEY_AGREES = 1, KEY_GETS_RECORD = 2, KEY_BITS = KEY_AGREES | KEY_GETS_RECORD };

static uint64_t record_hash(const struct krc_record *record)
{
    return krc_crc64(krc_key_hash(record) ^ (uint64_t)record->timestamp_ms, record->value.data,
                     record->value.len);
}

/* A tombstone gives 0, like a key that has no record. */
static int64_t key_state_after(const struct krc_record *record)
{
    return record->value.data == NULL ? 0 : (int64_t)record_hash(record) & ~KEY_BITS;
}

static int scan_restored(krc_restore *r, const struct krc_restore_partition *p,
                         struct krc_offset_range range, const struct krc_scan_ops *ops, void *arg)
{
    struct krc_scan scan = {r->logs, ops, .arg = arg};
    int64_t from = krc_greatest(range.from, p->part->checkpoint.target_start);
    if (from >= range.to)
        return KRC_OK;
    return krc_scan_once(&scan, p->row.to_topic, p->row.partition, from, range.to, arg, r->error);
}

/* ---- Keys ------------------------------------------------------------------------------------ */

struct key_comparison {
    const struct krc_restore_checkpoint *checkpoint;
    int64_t expired_until; /* retention has deleted the originals of the target's earlier records */
    struct krc_index states;
};

static int note_restored_keys(void *arg, void *owner, krc_batch *batch,
                              const struct krc_batch_info *info, krc_error *error)
{
    struct key_comparison *c = arg;
    (void)owner, (void)info;
    for (struct krc_record record; krc_next(batch, &record) == 1;) {
        bool may_be_gone = record.value.data == NULL || record.key.data == NULL ||
                           record.offset < c->expired_until;
        KRC_TRY(krc_index_put_number(&c->states, krc_key_hash(&record),
                                     key_state_after(&record) | (may_be_gone ? KEY_AGREES : 0),
                                     error));
    }
    return KRC_OK;
}

static int compare_copied_key(void *arg, const struct krc_batch_header *header,
                              const struct krc_record *record, krc_error *error)
{
    struct key_comparison *c = arg;
    const int64_t *known = krc_index_number(&c->states, krc_key_hash(record));
    int64_t state = known != NULL ? *known & ~KEY_AGREES : 0;
    bool may_have_expired = known == NULL && c->checkpoint->target_start > 0;
    if (record->key.data == NULL || may_have_expired)
        return KRC_OK;
    if (!krc_point_has_batch(&c->checkpoint->log, header))
        state |= KEY_GETS_RECORD;
    else if (state == key_state_after(record))
        state |= KEY_AGREES;
    return krc_index_put_number(&c->states, krc_key_hash(record), state, error);
}

int krc_restore_compare_keys(krc_restore *r, const struct krc_restore_topic *t,
                             const struct krc_restore_partition *p)
{
    static const struct krc_scan_ops ops = {.batch = note_restored_keys};
    const struct krc_input_part *part = p->part;
    const struct krc_offset_range copy = {
        krc_greatest(part->in_point->start, krc_greatest(part->saved_from, part->expired_until)),
        part->in_point->until};
    struct key_comparison c = {&part->checkpoint, .expired_until = p->expired_until};
    long long differing = 0;
    int rc = scan_restored(r, p, (struct krc_offset_range){0, c.checkpoint->target}, &ops, &c);
    if (rc >= 0)
        rc = krc_input_read_range(&r->backup, part, copy, compare_copied_key, &c, r->error);
    int64_t key, state;
    for (size_t at = 0; krc_index_next(&c.states, &at, &key, &state);)
        differing += (state & KEY_BITS) == 0;
    krc_index_free(&c.states);
    if (rc < 0 || differing == 0)
        return rc;
    return KRC_REPORT(r, RECORDS_DIFFER, KRC_IN_PARTITION(t->name, part->partition),
                      "%s-%d differs from the backup's new full copy in %lld of its keys, as it "
                      "does after missed tombstones",
                      t->to_name, (int)part->partition, differing);
}

/* ---- Groups ---------------------------------------------------------------------------------- */

struct unread_search {
    struct krc_index unread; /* the hashes of the copy's records that the group has not read */
    int64_t found;
};

static int note_unread(void *arg, const struct krc_batch_header *header,
                       const struct krc_record *record, krc_error *error)
{
    struct unread_search *s = arg;
    (void)header;
    return krc_index_put_number(&s->unread, record_hash(record), 0, error);
}

static int stop_at_unread(void *arg, void *owner, krc_batch *batch,
                          const struct krc_batch_info *info, krc_error *error)
{
    struct unread_search *s = arg;
    (void)owner, (void)info, (void)error;
    for (struct krc_record record; krc_next(batch, &record) == 1;)
        if (krc_index_number(&s->unread, record_hash(&record)) != NULL) {
            s->found = record.offset;
            return KRC_SCAN_ENOUGH;
        }
    return KRC_OK;
}

/* If either side cannot be read, each unread offset counts as a record, so the group skips none. */
int krc_restore_find_unread(krc_restore *r, const struct krc_restore_partition *p,
                            const struct krc_restore_mapping *mapping, struct krc_group_stop *stop)
{
    static const struct krc_scan_ops ops = {.batch = stop_at_unread};
    const struct krc_offset_range unread = {stop->source, mapping->to};
    struct unread_search s = {.found = mapping->target + mapping->records};
    stop->target = s.found - krc_least(unread.to - unread.from, mapping->records);
    int rc = krc_input_read_range(&r->backup, p->part, unread, note_unread, &s, r->error);
    if (rc == 1 &&
        (rc = scan_restored(r, p, (struct krc_offset_range){stop->target, s.found}, &ops, &s)) >= 0)
        stop->target = s.found;
    krc_index_free(&s.unread);
    return rc == KRC_E_REFUSED ? KRC_OK : rc;
}
