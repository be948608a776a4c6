/*
 * Compares a partition's saved records with the records in a cluster.
 *
 * The archive is read as a restore without a point reads it.
 */
#include "backup/run/saved_log.h"

#include "backup/restore/cursor.h"
#include "backup/restore/survey.h"
#include "base/bytes.h"
#include "consumer/private.h"
#include "scan/scan.h"

int krc_saved_logs_open(struct krc_saved_logs *s, const char *archive, const krc_config *config,
                        krc_restore_selects_fn *selects, const void *selection, krc_error *error)
{
    if ((s->config = krc_config_copy(config)) == NULL || (s->options = krc_options_new()) == NULL)
        return krc_fail_nomem(error, sizeof *config);
    krc_config_set_stats(s->config, NULL);
    KRC_TRY(krc_config_set(s->config, "archive.store.file", config->store_file, error));
    KRC_TRY(krc_config_set(s->config, "offset.store.file", "", error));
    KRC_TRY(krc_options_set(s->options, "log-dir", archive, error));
    KRC_TRY(krc_options_set(s->options, "point", "none", error));
    s->backup = (struct krc_restore_input){.config = s->config,
                                           .findings = &s->unreported,
                                           .range = {-1, -1, -1, -1, false},
                                           .selects = selects,
                                           .selection = selection,
                                           .options = s->options};
    int rc = krc_input_open(&s->backup, KRC_OPTION_LOG_DIR, error);
    if (rc >= 0)
        rc = krc_input_list_parts(&s->backup, KRC_OPTION_LOG_DIR, error);
    if (rc < 0)
        return krc_is_archive_damage(rc) ? 0 : rc;
    return s->backup.archives->count > 0;
}

void krc_saved_logs_close(struct krc_saved_logs *s)
{
    krc_input_close(&s->backup);
    krc_findings_clear(&s->unreported);
    krc_options_free(s->options);
    krc_config_free(s->config);
    *s = (struct krc_saved_logs){0};
}

int64_t krc_saved_log_end(const struct krc_input_part *part)
{
    return part->place != NULL && part->place->provider != NULL
               ? krc_archived(part->place)->history->account.to
               : -1;
}

/* ---- Comparing ------------------------------------------------------------------------------- */

struct log_comparison {
    struct krc_input_cursor cursor;
    struct krc_index open_transactions; /* of the saved records so far, by producer */
    int64_t end;                        /* of the saved offsets */
    struct krc_record_evidence match;
};

static int track_saved_transaction(struct log_comparison *log, krc_error *error)
{
    const struct krc_item *item = &log->cursor.item;
    if (item->batch.bytes == NULL || !item->batch.header.transactional)
        return KRC_OK;
    uint64_t producer = (uint64_t)item->batch.header.producer_id;
    if (item->type == KRC_ITEM_RECORDS)
        return krc_index_put_number(&log->open_transactions, producer, 0, error);
    krc_index_remove(&log->open_transactions, producer);
    return KRC_OK;
}

/* 0: there is none. */
static int next_saved_record(struct log_comparison *log, struct krc_record *record,
                             krc_error *error)
{
    struct krc_item *item = &log->cursor.item;
    while (item->type != KRC_ITEM_RECORDS || !krc_item_next_record(item, record)) {
        int rc = krc_input_step(&log->cursor, error);
        if (rc <= 0)
            return rc;
        KRC_TRY(track_saved_transaction(log, error));
        if (item->type == KRC_ITEM_RECORDS)
            KRC_TRY(krc_input_unpack(&log->cursor, error));
    }
    return 1;
}

/* Leader epochs must not fall within a history. */
static int is_saved_record(struct log_comparison *log, const struct krc_record *live,
                           krc_error *error)
{
    struct krc_record saved;
    int rc;
    while ((rc = next_saved_record(log, &saved, error)) == 1 && saved.offset < live->offset)
        log->match.removed_records++;
    return rc <= 0 ? rc
                   : saved.offset == live->offset && saved.leader_epoch <= live->leader_epoch &&
                         krc_record_difference(&saved, live, false) == NULL;
}

/* A batch that reaches across the end differs, too: segments have only whole batches. */
static int compare_live_batch(void *arg, void *owner, krc_batch *batch,
                              const struct krc_batch_info *info, krc_error *error)
{
    struct log_comparison *log = owner;
    struct krc_record live;
    (void)arg;
    while (info->base_offset < log->end && !log->match.differs && krc_next(batch, &live) == 1) {
        int is_saved = is_saved_record(log, &live, error);
        KRC_TRY(is_saved);
        log->match.equal_records += is_saved;
        log->match.differs = !is_saved;
        log->match.has_other_producers |=
            batch->item.batch.header.producer_id != log->cursor.item.batch.header.producer_id;
    }
    return log->match.differs ? KRC_SCAN_ENOUGH : KRC_OK;
}

static int compare_live_range(struct log_comparison *log, krc *cluster,
                              struct krc_offset_range range, krc_error *error)
{
    static const struct krc_scan_ops ops = {compare_live_batch, .expects_deletions = true};
    const struct krc_input_part *part = log->cursor.part;
    struct krc_scan scan = {cluster, &ops, .arg = NULL};
    struct krc_record unmatched;
    int rc = krc_scan_once(&scan, part->topic, part->partition, range.from, range.to, log, error);
    if (rc < 0 || log->match.differs)
        return rc;
    KRC_TRY(rc = next_saved_record(log, &unmatched, error));
    log->match.lacks_last = rc == 1;
    log->match.ends_in_transaction = log->open_transactions.count > 0;
    return KRC_OK;
}

int krc_saved_log_compare(struct krc_saved_logs *saved, const struct krc_input_part *part,
                          krc *cluster, const struct krc_log_offsets *live, int64_t from,
                          struct krc_record_evidence *match, krc_error *error)
{
    struct log_comparison log = {.end = krc_saved_log_end(part)};
    const struct krc_offset_range range = {
        from, krc_least(krc_greatest(from, log.end) + 1, live->last_stable_offset)};
    *match = (struct krc_record_evidence){.is_shorter = range.to < log.end};
    if (match->is_shorter || range.from >= range.to)
        return KRC_OK;
    match->differs = true; /* if the archive cannot be read */
    int rc = krc_input_seek(&log.cursor, &saved->backup, part, krc_least(from, log.end), error);
    if (rc >= 0 && (rc = compare_live_range(&log, cluster, range, error)) >= 0)
        *match = log.match;
    krc_input_end(&log.cursor);
    krc_index_free(&log.open_transactions);
    return krc_is_archive_damage(rc) ? KRC_OK : rc;
}
