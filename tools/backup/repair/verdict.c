/*
 * Updates the record of the last backup run after a repair.
 *
 * krc status goes by the record of the last run, so a repair tells it what is mended, and what is not.
 */
#include <stdio.h>

#include "backup/points/run_record.h"
#include "backup/points/verified.h"
#include "backup/repair/repair.h"
#include "base/clock.h"
#include "util/cleanup.h"

/* The repair has reported its losses, so the next run does not fail for them. */
static int tally_losses(const struct krc_repairing *r, struct krc_run_record *record)
{
    for (const struct krc_mended_partition *p = r->partitions; p < r->partitions + r->count; p++) {
        if (!p->is_changed || p->is_left || p->count == 0)
            continue;
        const struct krc_mended_history *h = &p->histories[p->count - 1];
        const struct krc_tallied_loss loss = {h->topic, h->partition, h->number,
                                              h->account.lost + h->account.skipped};
        KRC_TRY(krc_loss_tally_put(&record->reported, loss, r->error));
    }
    return KRC_OK;
}

static void forget_mended_damage(const struct krc_repairing *r, struct krc_damage_list *damage)
{
    size_t kept = 0;
    for (size_t i = 0; i < damage->count; i++) {
        const struct krc_damaged_range *d = &damage->ranges[i];
        const size_t *at = krc_partition_map_find(&r->by_name, d->topic, d->partition);
        if (d->cause != KRC_DAMAGED_FILE || at == NULL || r->partitions[*at].is_left)
            damage->ranges[kept++] = *d;
    }
    damage->count = kept;
}

/* The points that need lost offsets have doubts by now. */
static int record_new_damage(const struct krc_repairing *r, const struct krc_damaged_range *d,
                             struct krc_run_record *record)
{
    if (d->cause == KRC_LOST_OFFSETS)
        return KRC_OK;
    if (d->cause == KRC_LOST_FILE) {
        snprintf(record->loss, sizeof record->loss, "%s", d->detail);
        record->loss_ms = krc_now_ms();
        return KRC_OK;
    }
    if (record->failure[0] == '\0')
        record->cause = KRC_FAILED_POINT;
    snprintf(record->failure, sizeof record->failure,
             "a repair has found records missing: repair again with the brokers (-b), and back up");
    return krc_damage_add(&record->damage, *d, r->error);
}

static bool has_cured(const struct krc_repairing *r, const struct krc_run_record *record)
{
    bool has_left_any = false;
    for (size_t i = 0; i < r->count; i++)
        has_left_any |= r->partitions[i].is_left;
    return record->cause == KRC_FAILED_POINT
               ? record->damage.count == 0
               : record->cause == KRC_FAILED_ARCHIVE && r->steps > 0 && !has_left_any;
}

const struct krc_finding *krc_repair_failure(const struct krc_repairing *r)
{
    return krc_findings_first_failure(&r->findings);
}

/* A killed run gets an end, or else its new record would look like a sign of life. */
static void end_killed_run(struct krc_run_record *record)
{
    if (krc_run_note_kill(record))
        record->ended_ms = record->written_ms;
}

/* One file is enough to fail krc status, and each costs a new record that has all before it. */
void krc_repair_record_file(struct krc_repairing *r, const struct krc_mended_partition *p,
                            const struct krc_manifest_file *file, struct krc_offset_range offsets)
{
    enum { RECORDED_FILES_MAX = 100 };
    if (!r->executes || r->recorded_files++ >= RECORDED_FILES_MAX)
        return;
    const struct krc_damaged_range range = {p->topic, p->partition,     file->row.history,
                                            offsets,  KRC_DAMAGED_FILE, file->path};
    struct krc_run_record record = {0};
    krc_error ignored; /* the files are mended anyway, and krc_repair_record reports it */
    if (krc_run_record_read(&record, r->storage, &ignored) > 0 &&
        krc_repair_note_damage(r, &record.damage, p, range) >= 0) {
        end_killed_run(&record);
        (void)!krc_run_record_write(&record, r->storage, &ignored);
    }
    krc_run_record_free(&record);
}

static int update_run_record(const struct krc_repairing *r, struct krc_run_record *record)
{
    end_killed_run(record);
    forget_mended_damage(r, &record->damage);
    if (record->failure[0] != '\0' && has_cured(r, record)) {
        record->failure[0] = '\0';
        record->mended_ms = krc_now_ms();
    }
    for (size_t i = 0; i < r->damage.count; i++)
        KRC_TRY(record_new_damage(r, &r->damage.ranges[i], record));
    if (record->failure[0] == '\0' && krc_repair_failure(r) != NULL) {
        snprintf(record->failure, sizeof record->failure, "a repair has failed: %.400s",
                 krc_repair_failure(r)->message);
        record->cause = KRC_FAILED_ARCHIVE;
    }
    KRC_TRY(tally_losses(r, record));
    return krc_run_record_write(record, r->storage, r->error);
}

static bool has_new_damage(const struct krc_repairing *r)
{
    for (size_t i = 0; i < r->damage.count; i++)
        if (r->damage.ranges[i].cause != KRC_LOST_OFFSETS)
            return true;
    return false;
}

int krc_repair_record(struct krc_repairing *r)
{
    KRC_AUTO(krc_run_record_free) struct krc_run_record record = {0};
    int rc = krc_run_record_read(&record, r->storage, r->error);
    KRC_TRY(rc);
    if (rc > 0 && (r->steps > 0 || has_new_damage(r) || record.damage.count > 0 ||
                   krc_repair_failure(r) != NULL))
        KRC_TRY(update_run_record(r, &record));
    if (record.failure[0] != '\0' && record.damage.count == 0 && krc_repair_failure(r) == NULL)
        KRC_TRY(KRC_REPAIR_FINDS(
            r, NOTE, KRC_NOWHERE,
            "back up next: until a run succeeds, krc status repeats why the last one failed"));
    if (krc_repair_failure(r) == NULL && krc_listing_find(&r->listing, KRC_VERIFIED) != NULL)
        return krc_verified_save(
            r->storage, &(struct krc_verified_change){krc_options_cover, .selection = r->options},
            r->error);
    return KRC_OK;
}
