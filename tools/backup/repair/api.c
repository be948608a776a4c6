/*
 * krc_repair: runs the steps of a repair in order.  Each step leaves an archive that the next
 * repair can go on with: points get their doubts before a journal records the loss, and a file
 * exists before a commit names it.
 */

#include <krc-bindings.h>

#include "archive/lock_note.h"
#include "backup/repair/changes.h"
#include "backup/points/run_record.h"
#include "base/bytes.h"
#include "consumer/config/findings.h"
#include "output/targets/lock.h"

/* A damaged record says nothing, and the repair sets it aside. */
static int refuse_running_backup(struct krc_repairing *r)
{
    struct krc_run_record record = {0};
    int rc = krc_run_record_read(&record, r->storage, r->error);
    bool is_running = rc > 0 && record.ended_ms == 0 && !krc_run_note_kill(&record);
    krc_run_record_free(&record);
    if (!is_running)
        return rc == KRC_E_CORRUPT ? KRC_OK : rc;
    return krc_fail(r->error, KRC_E_BUSY,
                    "a backup is writing to %s: stop it, or wait until it ends, and repair again",
                    r->storage->location);
}

static int lock_out_replays(struct krc_repairing *r, struct krc_lock *lock)
{
    int64_t bytes;
    int rc = r->executes && krc_storage_has(r->storage, KRC_HAS_PATHS)
                 ? r->storage->ops->stat(r->storage, KRC_LOCK_NAME, &bytes, r->error)
                 : 0;
    return rc <= 0 ? rc
                   : krc_lock_take(lock, krc_repair_path(r, KRC_LOCK_NAME).text, "in",
                                   r->storage->location, r->error);
}

static void number_repair(struct krc_repairing *r)
{
    const struct krc_listing earlier =
        krc_listing_part(&r->listing, (struct krc_listing){.prefix = KRC_DAMAGED});
    for (size_t i = 0; i < earlier.count; i++)
        r->number = krc_greatest(r->number,
                                 strtoll(earlier.entries[i].name + strlen(KRC_DAMAGED), NULL, 10));
    r->number = krc_least(r->number, INT32_MAX) + 1;
}

/* A store describes all partitions or none. */
static int leave_unselected(struct krc_repairing *r)
{
    size_t left = 0;
    for (struct krc_mended_partition *p = r->partitions; p < r->partitions + r->count; p++)
        left += p->is_left = !krc_options_cover(r->options, p->topic, p->partition);
    if (left > 0 && left == r->count)
        return krc_fail(r->error, KRC_E_NOT_FOUND,
                        "%s has none of the selected partitions: krc topics -d lists the "
                        "partitions that it has",
                        r->storage->location);
    if (left > 0 && !krc_repair_has_journals(r))
        return krc_fail(r->error, KRC_E_INVALID,
                        "all topics of %s share one list of files, so they can only be repaired "
                        "together: repair without a selection",
                        r->storage->location);
    return KRC_OK;
}

static bool has_topic(const struct krc_repairing *r, const char *topic)
{
    for (size_t i = 0; i < r->count; i++)
        if (strcmp(r->partitions[i].topic, topic) == 0)
            return true;
    return false;
}

/* A misspelt topic must not look like one that needs no repair. */
static int report_unknown_topics(struct krc_repairing *r)
{
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(krc_options_selection(r->options), i)) != NULL; i++)
        if (!has_topic(r, row->topic))
            KRC_TRY(krc_report(&r->findings, KRC_FOUND_PARTITION_MISSING, KRC_IN_TOPIC(row->topic),
                               r->error,
                               "%s has no topic \"%s\": krc topics -d lists the topics that it has",
                               r->storage->location, row->topic));
    return KRC_OK;
}

static int refuse_unknown_partition(struct krc_repairing *r)
{
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(krc_options_selection(r->options), i)) != NULL; i++)
        if (row->partition != KRC_ALL_PARTITIONS &&
            krc_partition_map_find(&r->by_name, row->topic, row->partition) == NULL)
            return krc_fail(
                r->error, KRC_E_NOT_FOUND,
                "%s has no partition %s-%d: krc topics -d lists the partitions that it has",
                r->storage->location, row->topic, (int)row->partition);
    return KRC_OK;
}

static int repair_archive(struct krc_repairing *r, const char *archive, struct krc_lock *lock)
{
    if (archive == NULL || archive[0] == '\0')
        return krc_fail(r->error, KRC_E_INVALID,
                        "nothing to repair: name a directory, or s3://BUCKET/PREFIX");
    KRC_TRY(krc_storage_open(&r->storage, archive, r->config, r->error));
    KRC_TRY(refuse_running_backup(r));
    KRC_TRY(lock_out_replays(r, lock));
    KRC_TRY(krc_storage_list(r->storage, &r->listing, r->error));
    number_repair(r);
    KRC_TRY(krc_repair_load(r));
    KRC_TRY(krc_repair_list_histories(r));
    KRC_TRY(krc_repair_read_points(r));
    KRC_TRY(leave_unselected(r));
    KRC_TRY(refuse_unknown_partition(r));
    KRC_TRY(krc_repair_set_damaged_aside(r));
    KRC_TRY(krc_repair_files(r));
    KRC_TRY(krc_repair_points(r));
    KRC_TRY(krc_repair_journals(r));
    if (r->executes)
        KRC_TRY(krc_repair_record(r));
    return report_unknown_topics(r);
}

static int judge_repair(const struct krc_repairing *r)
{
    const struct krc_finding *failure = krc_repair_failure(r);
    const struct krc_finding *lack = krc_findings_first_problem(&r->findings);
    if (lack == NULL)
        return r->steps;
    return krc_fail(r->error, failure != NULL ? KRC_E_IO : KRC_E_INCOMPLETE, "%s",
                    (failure != NULL ? failure : lack)->message);
}

int krc_repair(const krc_config *config, const char *archive, const krc_options *options,
               krc_error *error)
{
    krc_error why = {0};
    struct krc_lock lock = {.fd = -1};
    KRC_TRY(krc_options_check(options, __func__, error));
    struct krc_repairing r = {config,
                              options,
                              !krc_option_number(options, KRC_OPTION_DRY_RUN),
                              krc_findings_for(config),
                              &why,
                              .listing.prefix = "",
                              .damaged.prefix = ""};
    int rc = repair_archive(&r, archive, &lock);
    if (rc < 0 && r.findings.parent != NULL)
        krc_findings_add_error(r.findings.parent, &why);
    if (rc >= 0)
        rc = judge_repair(&r);
    krc_admin_close(r.admin);
    krc_repair_free_table(&r);
    krc_store_close(r.store);
    krc_manifest_close(r.manifest);
    krc_listing_free(&r.damaged);
    krc_listing_free(&r.listing);
    krc_lock_release(&lock, false);
    krc_storage_close(r.storage);
    krc_findings_clear(&r.findings);
    return krc_return(rc, &why, error);
}
