/*
 * Stores and loads the checkpoints that let a restore continue an earlier restore.
 *
 * A *checkpoint* is what complete restores have left in a partition of the target.  The next one begins after
 * it and compares none of it, so a prune or the target's compaction does no harm.  The ids of both
 * topics vouch for it.  Its rows are beside those of progress.c; KEY is "TOPIC-PARTITION TOPIC-ID
 * ORIGINAL-ID.HISTORY".
 *
 *     trails           "yes"
 *     KEY trail 0      the numbers of `checkpoint_fields`, and "PRODUCER OFFSET" for each that is withheld
 *     KEY leg N        a mapping: "FROM TO TARGET RECORDS"; they ascend
 *     KEY legs FIRST   how many there are, during a run whose records begin at that offset
 *     KEY stop OFFSET  the translation of a group's offset, and the checkpoint's `begun_ms`
 *     KEY epoch N      "EPOCH FROM" of a log that was truncated, for the offsets of groups
 *     KEY tail 0       "FROM RECORDS CHECKSUM" of the restored records that only the point had, and the
 *                      checkpoint's `until` and `records`, which tell whether the row is current
 *     KEY copy 0       `first_history` and `earlier_until` of a full copy that continues an earlier one;
 *                      all other rows stay under that first history
 */
#include "backup/restore/archived.h"
#include "backup/restore/new_copy.h"

#include "base/crc.h"
#include "base/strbuf.h"
#include "base/clock.h"
#include "base/uuid.h"
#include "base/vec.h"
#include "store/store.h"
#include "store_tables/sinks.h"
#include "util/cleanup.h"

enum { CHECKPOINT_FIELDS = 15 };

struct checkpoint_key {
    char text[384];
};

static struct checkpoint_key key_in_history(const char *topic, const struct krc_input_part *part,
                                            int64_t history, const char *kind, int64_t number)
{
    struct checkpoint_key key;
    snprintf(key.text, sizeof key.text, "%.255s-%d %s %s.%d %s %lld", topic, (int)part->partition,
             krc_letters_of(&part->checkpoint.target_id).text, krc_letters_of(&part->topic_id).text,
             (int)history, kind, (long long)number);
    return key;
}

static struct checkpoint_key checkpoint_key(const char *topic, const struct krc_input_part *part,
                                            const char *kind, int64_t number)
{
    int64_t first = part->checkpoint.first_history;
    return key_in_history(topic, part, first > 0 ? first : part->history, kind, number);
}

static void checkpoint_fields(struct krc_input_part *part, int64_t *fields[CHECKPOINT_FIELDS])
{
    struct krc_restore_checkpoint *t = &part->checkpoint;
    int64_t *const all[CHECKPOINT_FIELDS] = {
        &t->log.until,        &t->records_end,       &t->target,
        &t->mappings,         &t->records,           &t->bytes,
        &t->changes_offsets,  &part->oldest_ms,      &part->newest_ms,
        &part->largest_batch, &part->largest_record, &part->transactions_end,
        &t->begun_ms,         &t->late_end,          &t->records_target};
    memcpy(fields, all, sizeof all);
}

/* Only then does the part's log up to an offset say what was restored. */
static bool can_have_checkpoint(const struct krc_restore_input *b,
                                const struct krc_input_part *part)
{
    const struct krc_input_range *r = &b->range;
    return part->is_selected && part->place != NULL && part->place->provider != NULL &&
           !krc_uuid_is_zero(&part->topic_id) && part->current_until == KRC_NO_END &&
           (part->in_point != NULL || !b->keeps_to_point) && r->from < 0 && r->from_ms < 0 &&
           r->until < 0 && r->until_ms < 0 && !r->ends_at_high_watermark;
}

/* The transactions that this run leaves to a later one. */
static const struct krc_point_log *withheld(const struct krc_restore_input *b,
                                            const struct krc_input_part *part)
{
    static const struct krc_point_log none;
    return b->keeps_to_point ? part->in_point : &none;
}

/* ---- The tail of a point --------------------------------------------------------------------- */

/* Records behind an open transaction are in a point before they are in a history.  If the cluster
 * loses them in between, no new history begins, so the store keeps their checksum. */
struct tail_digest {
    const struct krc_point_log *restored;
    int64_t from, records;
    uint32_t crc;
};

static int digest_record(void *arg, const struct krc_batch_header *header,
                         const struct krc_record *record, krc_error *error)
{
    struct tail_digest *d = arg;
    (void)error;
    if (!krc_point_has_batch(d->restored, header))
        return 0;
    d->records++;
    d->crc = krc_crc32c(d->crc ^ (uint32_t)record->timestamp_ms, record->key.data, record->key.len);
    d->crc = krc_crc32c(d->crc ^ (uint32_t)record->offset, record->value.data, record->value.len);
    return 0;
}

static int digest_tail(krc_restore *r, const struct krc_input_part *part, struct tail_digest *d)
{
    const struct krc_offset_range range = {d->from, d->restored->until};
    return krc_input_read_range(&r->backup, part, range, digest_record, d, r->error);
}

static int save_tail(krc_restore *r, const char *topic, const struct krc_input_part *part)
{
    const struct krc_point_log *log = withheld(&r->backup, part);
    struct tail_digest d = {log, .from = log->tail_from};
    if (log->tail.len == 0)
        return KRC_OK;
    KRC_TRY(digest_tail(r, part, &d));
    return krc_restore_put_numbers(
        r, checkpoint_key(topic, part, "tail", 0).text,
        (const int64_t[]){d.from, d.records, d.crc, log->until, part->records}, 5);
}

/* Returns 0 if the backup contradicts the restored tail.  Retention and compaction only remove records. */
static int agrees_with_tail(krc_restore *r, const char *topic, const struct krc_input_part *part)
{
    const struct krc_point_log *then = &part->checkpoint.log;
    int64_t saved[5];
    int rc = krc_restore_load_numbers(r, checkpoint_key(topic, part, "tail", 0).text, saved, 5);
    if (rc <= 0 || saved[3] != then->until || saved[4] != part->checkpoint.records)
        return rc < 0 ? rc : 1;
    struct tail_digest d = {then, .from = saved[0]};
    int is_whole = digest_tail(r, part, &d);
    KRC_TRY(is_whole);
    if (d.records >= saved[1])
        return d.crc == saved[2];
    return !is_whole ||
           d.from < krc_greatest(part->expired_until, withheld(&r->backup, part)->start) ||
           krc_archived(part->place)->history->account.absent > 0;
}

/* ---- Loading --------------------------------------------------------------------------------- */

/* 0: the text is not valid. */
static int parse_checkpoint(struct krc_input_part *part, const char *text, krc_error *error)
{
    int64_t *fields[CHECKPOINT_FIELDS];
    struct krc_later_txns txns;
    checkpoint_fields(part, fields);
    for (int i = 0; i < CHECKPOINT_FIELDS; i++)
        if (!krc_restore_take_number(&text, -1, fields[i]))
            return 0;
    while (krc_restore_take_number(&text, 0, &txns.producer)) {
        if (!krc_restore_take_number(&text, 0, &txns.from))
            return 0;
        KRC_TRY(krc_point_leave_out(&part->checkpoint.log, txns, error));
    }
    const struct krc_restore_checkpoint *t = &part->checkpoint;
    return *text == '\0' && t->log.until > 0 && t->target >= 0 && t->mappings >= 0 &&
           t->records >= 0 && t->records <= t->target && t->bytes >= 0 && t->bytes < INT64_MAX / 4;
}

/* Whether this run restores all that the checkpoint has. */
static bool continues_checkpoint(const struct krc_restore_input *b,
                                 const struct krc_input_part *part)
{
    const struct krc_point_log *now = withheld(b, part), *then = &part->checkpoint.log;
    for (size_t i = 0; i < now->later_count; i++)
        if (now->later[i].from < then->until && !krc_point_withholds(then, now->later[i]))
            return false;
    return then->until <= (b->keeps_to_point ? now->until : krc_archived(part->place)->end);
}

static void forget_checkpoint(struct krc_input_part *part)
{
    free(part->checkpoint.log.later);
    part->checkpoint = (struct krc_restore_checkpoint){0};
    part->oldest_ms = part->newest_ms = -1;
    part->largest_batch = part->largest_record = part->transactions_end = 0;
}

/* A standby also looks for it in the earlier full copies of a compacted partition. */
static int find_checkpoint_row(krc_restore *r, const char *topic, struct krc_input_part *part,
                               const char **text)
{
    struct krc_restore_checkpoint *c = &part->checkpoint;
    for (const struct krc_manifest_history *h = krc_archived(part->place)->history;; h--) {
        int64_t copy[2] = {0};
        if (r->follows)
            KRC_TRY(krc_restore_load_numbers(
                r, key_in_history(topic, part, h->number, "copy", 0).text, copy, 2));
        c->meets_new_copy = h->number < part->history;
        c->first_history = copy[0] == 0 && c->meets_new_copy ? h->number : copy[0];
        c->earlier_until = copy[1];
        KRC_TRY(krc_store_get_setting(r->store, checkpoint_key(topic, part, "trail", 0).text, text,
                                      r->error));
        if (**text != '\0' || !r->follows || !r->backup.keeps_to_point ||
            !krc_is_new_full_copy(h) || !krc_is_log_compacted(&r->backup.point, part->in_point))
            return KRC_OK;
        *text = "";
    }
}

/* 1: the part has one, so two queries ask for the start and the end of the target's log. */
static int load_checkpoint(krc_restore *r, struct krc_input_part *part,
                           struct krc_offset_query *query)
{
    char name[KRC_TARGET_NAME_SIZE];
    const char *text = "";
    krc_name_in_target(r->options, part->topic, name);
    if (!can_have_checkpoint(&r->backup, part) ||
        !krc_source_has(r->logs, name, part->partition, &part->checkpoint.target_id))
        return 0;
    KRC_TRY(find_checkpoint_row(r, name, part, &text));
    int rc = parse_checkpoint(part, text, r->error);
    if (rc == 1)
        rc = continues_checkpoint(&r->backup, part) ? agrees_with_tail(r, name, part) : 0;
    if (rc <= 0) {
        forget_checkpoint(part);
        return rc;
    }
    query[0] = query[1] = (struct krc_offset_query){krc_arena_text(&r->arena, krc_bytes_of(name)),
                                                    part->partition, .kind = KRC_LOG_START_OFFSET};
    query[1].kind = KRC_HIGH_WATERMARK;
    return query->topic != NULL ? 1 : krc_fail_nomem(r->error, sizeof name);
}

/* The survey begins at the first record that is due. */
static void begin_after_checkpoint(const struct krc_restore_input *b, struct krc_input_part *part)
{
    const struct krc_point_log *then = &part->checkpoint.log;
    part->from = then->until;
    part->records = part->checkpoint.records;
    part->bytes = part->checkpoint.bytes;
    for (size_t i = 0; i < then->later_count; i++)
        if (!krc_point_withholds(withheld(b, part), then->later[i]))
            part->from = krc_least(part->from, then->later[i].from);
}

/* The survey sees only the leader epochs after the checkpoint. */
static int load_restored_epochs(krc_restore *r, const char *topic, struct krc_input_part *part)
{
    for (int64_t n[2];;) {
        int rc = krc_restore_load_numbers(
            r, checkpoint_key(topic, part, "epoch", (int64_t)part->epoch_count).text, n, 2);
        if (rc <= 0)
            return rc;
        KRC_TRY(KRC_GROW(part->epochs, part->epoch_count, r->error));
        part->epochs[part->epoch_count++] = (struct krc_input_epoch){(int32_t)n[0], n[1]};
    }
}

/* Only a point can show that the original has been emptied, too. */
static void confirm_checkpoint(const krc_restore *r, struct krc_input_part *part,
                               const struct krc_offset_query *start,
                               const struct krc_offset_query *end)
{
    struct krc_restore_checkpoint *t = &part->checkpoint;
    bool is_emptied = t->records > 0 && start->offset >= t->records_target;
    if (start->error.code < 0 || end->error.code < 0 || end->offset < t->target ||
        (is_emptied && !r->backup.keeps_to_point)) {
        forget_checkpoint(part);
        return;
    }
    begin_after_checkpoint(&r->backup, part);
    t->target_start = start->offset;
    t->earlier_until = t->meets_new_copy ? t->log.until : t->earlier_until;
    t->is_deleted = is_emptied && part->in_point->start < t->records_end;
}

static int load_and_confirm(krc_restore *r, struct krc_offset_query *queries)
{
    struct krc_restore_input *b = &r->backup;
    size_t count = 0;
    KRC_TRY(krc_load_topics(r->logs, NULL, 0, r->error));
    for (size_t i = 0; i < b->count; i++) {
        int has_checkpoint = load_checkpoint(r, &b->parts[i], &queries[count]);
        KRC_TRY(has_checkpoint);
        count += 2 * (size_t)has_checkpoint;
    }
    if (count > 0)
        KRC_TRY(krc_list_offsets(r->logs, queries, count, r->error));
    for (struct krc_input_part *part = b->parts; part < b->parts + b->count; part++) {
        if (!krc_has_checkpoint(part))
            continue;
        confirm_checkpoint(r, part, &queries[0], &queries[1]);
        if (part->was_truncated && krc_has_checkpoint(part))
            KRC_TRY(load_restored_epochs(r, queries->topic, part));
        queries += 2;
    }
    return KRC_OK;
}

int krc_restore_load_checkpoints(krc_restore *r)
{
    const char *text;
    int rc = r->store != NULL ? krc_store_get_setting(r->store, "trails", &text, r->error) : 0;
    if (rc <= 0)
        return rc;
    struct krc_offset_query *queries = calloc(r->backup.count + 1, 2 * sizeof *queries);
    rc = queries != NULL ? load_and_confirm(r, queries)
                         : krc_fail_nomem(r->error, r->backup.count * sizeof *queries);
    free(queries);
    return rc;
}

/* ---- Reading the records of a checkpoint again ---------------------------------------------------- */

static int count_record(void *count, const struct krc_batch_header *header,
                        const struct krc_record *record, krc_error *error)
{
    (void)header, (void)record, (void)error;
    ++*(int64_t *)count;
    return KRC_OK;
}

struct key_order {
    const struct krc_point_log *then;
    struct krc_index late;  /* the keys of late records; 1: the last one is a tombstone */
    struct krc_index stale; /* those for which a restored record has a newer value */
};

static int follow_key(void *arg, const struct krc_batch_header *header,
                      const struct krc_record *record, krc_error *error)
{
    struct key_order *order = arg;
    uint64_t key = krc_key_hash(record);
    const int64_t *is_deleted = krc_index_number(&order->late, key);
    krc_index_remove(&order->stale, key);
    if (!krc_point_has_batch(order->then, header))
        return krc_index_put_number(&order->late, key, record->value.data == NULL, error);
    bool is_stale = is_deleted != NULL && !(*is_deleted && record->value.data == NULL);
    return is_stale ? krc_index_put_number(&order->stale, key, 0, error) : KRC_OK;
}

/* 1: a late record follows a newer one of its key. */
static int overtakes_a_key(krc_restore *r, const struct krc_input_part *part)
{
    struct key_order order = {.then = &part->checkpoint.log};
    int rc = krc_input_read_range(
        &r->backup, part,
        (struct krc_offset_range){part->from,
                                  krc_greatest(part->until, part->checkpoint.records_end)},
        follow_key, &order, r->error);
    bool is_stale = order.stale.count > 0;
    krc_index_free(&order.late);
    krc_index_free(&order.stale);
    return rc < 0 ? rc : (int)is_stale;
}

/* An outdated value keeps the old checkpoint, so that each run reports it until the key gets a new one. */
static int report_late_records(krc_restore *r, const struct krc_restore_topic *t,
                               struct krc_restore_partition *p)
{
    const struct krc_input_part *part = p->part;
    int rc = krc_settings_compact(&t->saved.settings) ? overtakes_a_key(r, part) : 0;
    KRC_TRY(rc);
    p->leaves_checkpoint = rc == 0;
    return krc_report(&r->findings, rc ? KRC_FOUND_RECORDS_DIFFER : KRC_FOUND_NOTE,
                      KRC_IN_PARTITION(t->name, part->partition), r->error,
                      "%s-%d gets records out of order: a transaction that was open at the last "
                      "restore is written after other producers' later records%s%s",
                      t->to_name, (int)part->partition,
                      rc ? ", so a key ends with an outdated value" : "",
                      rc ? krc_restore_advice(r, "; restore into a new topic") : "");
}

/* ---- The offsets of groups ------------------------------------------------------------------- */

static int load_mapping(krc_restore *r, const struct krc_restore_partition *p, int64_t index,
                        struct krc_restore_mapping *mapping)
{
    int64_t n[4];
    int rc = krc_restore_load_numbers(
        r, checkpoint_key(p->row.to_topic, p->part, "leg", index).text, n, 4);
    if (rc == 1 && n[0] < n[1] && n[3] <= n[1] - n[0] &&
        n[3] <= p->part->checkpoint.target - n[2]) {
        *mapping = (struct krc_restore_mapping){n[0], n[1], n[2], n[3]};
        return KRC_OK;
    }
    return rc < 0 ? rc
                  : krc_fail(r->error, KRC_E_STORE,
                             "%s is damaged: restore without it, or put back an intact copy",
                             r->store_path);
}

/* The one that has the offset, or else the next.  Late records lie between mappings, so a group that may
 * not have read them stays at the end of the one before. */
static int find_mapping(krc_restore *r, const struct krc_restore_partition *p, int64_t offset,
                        struct krc_restore_mapping *mapping)
{
    int64_t low = 0;
    for (int64_t high = p->part->checkpoint.mappings; high - low > 1;) {
        int64_t middle = low + (high - low) / 2;
        KRC_TRY(load_mapping(r, p, middle, mapping));
        *(mapping->from <= offset ? &low : &high) = middle;
    }
    KRC_TRY(load_mapping(r, p, low, mapping));
    bool takes_next = offset >= mapping->to && offset >= p->part->checkpoint.late_end &&
                      low + 1 < p->part->checkpoint.mappings;
    return takes_next ? load_mapping(r, p, low + 1, mapping) : KRC_OK;
}

/* If the backup no longer has the rest of the mapping, the group reads all of it. */
int krc_restore_translate_in_checkpoint(krc_restore *r, const struct krc_restore_partition *p,
                                        struct krc_group_stop *stop)
{
    struct krc_restore_mapping mapping = {0};
    int64_t known[2] = {0};
    stop->target = p->part->checkpoint.target;
    if (stop->source >= p->part->checkpoint.records_end)
        return KRC_OK;
    int rc = krc_restore_load_numbers(
        r, checkpoint_key(p->row.to_topic, p->part, "stop", stop->source).text, known, 2);
    stop->target = known[0];
    if (rc < 0 || (rc == 1 && known[1] == p->part->checkpoint.begun_ms))
        return rc;
    KRC_TRY(find_mapping(r, p, stop->source, &mapping));
    int64_t unread = mapping.to - krc_least(krc_greatest(stop->source, mapping.from), mapping.to);
    if (unread > 0 && stop->source > mapping.from && mapping.records < mapping.to - mapping.from) {
        if (stop->source < p->part->checkpoint.earlier_until)
            return krc_restore_find_unread(r, p, &mapping, stop);
        unread = 0;
        KRC_TRY(rc = krc_input_read_range(&r->backup, p->part,
                                          (struct krc_offset_range){stop->source, mapping.to},
                                          count_record, &unread, r->error));
        unread = rc == 1 ? unread : mapping.records;
    }
    stop->target = mapping.target + mapping.records - krc_least(unread, mapping.records);
    return KRC_OK;
}

/* The log start is no later than its distance from the mapping's start, nor than the next copied record. */
static int translate_log_start(krc_restore *r, struct krc_restore_partition *p)
{
    struct krc_restore_mapping m = {0};
    struct krc_group_stop start = {.source = p->part->in_point->start};
    KRC_TRY(find_mapping(r, p, start.source, &m));
    KRC_TRY(krc_restore_translate_in_checkpoint(r, p, &start));
    p->expired_until = krc_least(m.target + krc_greatest(start.source - m.from, 0), start.target);
    return KRC_OK;
}

static int begin_at_checkpoint(krc_restore *r, const struct krc_restore_topic *t,
                               struct krc_restore_partition *p)
{
    const struct krc_restore_checkpoint *checkpoint = &p->part->checkpoint;
    p->done.target = checkpoint->target;
    p->done.records = p->row.restored = checkpoint->records;
    p->row.changes_offsets = checkpoint->changes_offsets;
    p->earlier_mappings = checkpoint->mappings;
    for (;
         p->done.stops < p->stop_count && p->stops[p->done.stops].source < checkpoint->records_end;
         p->done.stops++)
        KRC_TRY(krc_restore_translate_in_checkpoint(r, p, &p->stops[p->done.stops]));
    p->stored_stops = p->done.stops;
    if (checkpoint->meets_new_copy && checkpoint->mappings > 0 &&
        krc_settings_contain(&t->saved.settings, "cleanup.policy", "delete"))
        KRC_TRY(translate_log_start(r, p));
    return p->part->from < checkpoint->records_end ? report_late_records(r, t, p) : KRC_OK;
}

int krc_restore_begin_at_checkpoints(krc_restore *r)
{
    for (const struct krc_restore_topic *t = r->topics; t < r->topics + r->topic_count; t++)
        for (struct krc_restore_partition *p = t->partitions; p < t->partitions + t->count; p++) {
            const struct krc_point_log *now;
            p->leaves_checkpoint =
                r->store_path != NULL && can_have_checkpoint(&r->backup, p->part);
            if (!p->leaves_checkpoint)
                continue;
            now = withheld(&r->backup, p->part);
            p->withheld_from = INT64_MAX;
            for (size_t i = 0; i < now->later_count; i++)
                p->withheld_from = krc_least(p->withheld_from, now->later[i].from);
            if (krc_has_checkpoint(p->part))
                KRC_TRY(begin_at_checkpoint(r, t, p));
        }
    return KRC_OK;
}

/* ---- Saving ---------------------------------------------------------------------------------- */

/* The part with the id that the target's topic has now. */
static struct krc_input_part part_in(const struct krc_restore_topic *t,
                                     const struct krc_restore_partition *p)
{
    struct krc_input_part part = *p->part;
    part.checkpoint.target_id = t->facts.id;
    return part;
}

int krc_restore_load_mappings(krc_restore *r, const struct krc_restore_topic *t,
                              struct krc_restore_partition *p)
{
    const struct krc_input_part part = part_in(t, p);
    return krc_restore_load_numbers(r, checkpoint_key(t->to_name, &part, "legs", part.from).text,
                                    &p->earlier_mappings, 1);
}

/* The last one may still grow, so it is written each time. */
static int put_mappings(krc_restore *r, struct krc_restore_partition *p,
                        struct krc_input_part *part)
{
    size_t count = p->done.mappings + (p->done.mapping.records > 0);
    for (size_t i = p->stored_mappings; i < count; i++) {
        const struct krc_restore_mapping *mapping =
            i < p->done.mappings ? &p->mappings[i] : &p->done.mapping;
        KRC_TRY(krc_restore_put_numbers(
            r, checkpoint_key(p->row.to_topic, part, "leg", p->earlier_mappings + (int64_t)i).text,
            (const int64_t[]){mapping->from, mapping->to, mapping->target, mapping->records}, 4));
    }
    p->stored_mappings = p->done.mappings;
    part->checkpoint.mappings = p->earlier_mappings + (int64_t)count;
    if (count > 0) {
        part->checkpoint.records_end = p->done.mapping.to;
        part->checkpoint.records_target = p->done.mapping.target + p->done.mapping.records;
    }
    return count == 0 ? KRC_OK
                      : krc_restore_put_numbers(
                            r, checkpoint_key(p->row.to_topic, part, "legs", part->from).text,
                            &part->checkpoint.mappings, 1);
}

static int put_checkpoint(krc_restore *r, const char *topic, struct krc_input_part *part)
{
    const struct krc_point_log *now = withheld(&r->backup, part);
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf text = {0};
    int64_t *fields[CHECKPOINT_FIELDS];
    checkpoint_fields(part, fields);
    for (int i = 0; i < CHECKPOINT_FIELDS; i++)
        krc_build(&text, "%s%lld", i > 0 ? " " : "", (long long)*fields[i]);
    for (size_t i = 0; i < now->later_count; i++)
        krc_build(&text, " %lld %lld", (long long)now->later[i].producer,
                  (long long)now->later[i].from);
    KRC_TRY(krc_strbuf_check(&text, r->error));
    KRC_TRY(krc_store_set_setting(r->store, checkpoint_key(topic, part, "trail", 0).text,
                                  krc_built(&text), r->error));
    return krc_store_set_setting(r->store, "trails", "yes", r->error);
}

int krc_restore_save_checkpoint(krc_restore *r, const struct krc_restore_topic *t,
                                struct krc_restore_partition *p)
{
    struct krc_input_part part = part_in(t, p);
    const struct krc_point_log *now = withheld(&r->backup, &part);
    if (!p->leaves_checkpoint || krc_uuid_is_zero(&t->facts.id))
        return KRC_OK;
    if (!krc_has_checkpoint(
            &part)) { /* the mappings of one that this run does not continue are replaced */
        KRC_TRY(krc_restore_put_numbers(r, checkpoint_key(t->to_name, &part, "trail", 0).text, NULL,
                                        0));
        part.checkpoint.begun_ms = krc_now_ms();
    }
    if (part.from < part.checkpoint.records_end)
        part.checkpoint.late_end = part.checkpoint.records_end;
    KRC_TRY(put_mappings(r, p, &part));
    if (!p->is_complete || part.is_incomplete || part.read_until < krc_log_needed_until(now))
        return KRC_OK;
    for (const struct krc_group_stop *stop = p->stops; stop < p->stops + p->done.stops; stop++)
        KRC_TRY(
            krc_restore_put_numbers(r, checkpoint_key(t->to_name, &part, "stop", stop->source).text,
                                    (const int64_t[]){stop->target, part.checkpoint.begun_ms}, 2));
    part.checkpoint.log.until = krc_greatest(part.read_until, now->until);
    part.checkpoint.target = p->end_offset;
    part.checkpoint.records = part.records;
    part.checkpoint.bytes = part.bytes;
    part.checkpoint.changes_offsets = p->row.changes_offsets;
    for (size_t i = 0; i < part.epoch_count; i++)
        KRC_TRY(krc_restore_put_numbers(
            r, checkpoint_key(t->to_name, &part, "epoch", (int64_t)i).text,
            (const int64_t[]){krc_greatest(part.epochs[i].epoch, 0), part.epochs[i].from}, 2));
    KRC_TRY(save_tail(r, t->to_name, &part));
    if (part.is_saved_anew)
        KRC_TRY(krc_restore_put_numbers(
            r, key_in_history(t->to_name, &part, part.history, "copy", 0).text,
            (const int64_t[]){part.checkpoint.first_history, part.checkpoint.earlier_until}, 2));
    return put_checkpoint(r, t->to_name, &part);
}
