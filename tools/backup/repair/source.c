/*
 * Reads damaged or missing offsets from the cluster again.
 *
 * The replay that has written a file writes it again, so the same records give the same bytes.
 */
#include "backup/repair/source.h"

#include "admin/calls.h"
#include "admin/handle.h"
#include "archive/load.h"
#include "backup/points/policy.h"
#include "backup/run/layout.h"
#include "base/bytes.h"
#include "scan/derive.h"
#include "consumer/private.h"
#include "scan/scan.h"
#include "store_tables/sinks.h"

/* ---- The log --------------------------------------------------------------------------------- */

static int open_repair_cluster(struct krc_repairing *r)
{
    static const struct krc_override overrides[] = {{"offset.store.file", ""}, {0}};
    krc_config *config;
    KRC_TRY(krc_config_derive(&config, r->config, overrides, r->error));
    int rc = krc_admin_open(&r->admin, config, r->error);
    krc_config_free(config);
    return rc;
}

/* Only the archive's own cluster can show that a topic is gone. */
static int require_own_cluster(struct krc_repairing *r, const struct krc_mended_history *h)
{
    const struct krc_cluster_here here = krc_handle_here(krc_admin_source(r->admin));
    const char *then = "", *now = krc_cluster_id_here(&here);
    KRC_TRY(krc_store_get_setting(r->store, "cluster.id", &then, r->error));
    if (*then == '\0' || *now == '\0' || strcmp(then, now) == 0)
        return KRC_OK;
    return krc_fail(
        r->error, KRC_E_MISMATCH,
        "cannot read topic %s again: %s is a backup of the cluster \"%.63s\", and these brokers "
        "belong to \"%.63s\"; name the original cluster's brokers, or repair without brokers",
        h->topic, r->storage->location, then, now);
}

static int scan_without_proof(const struct krc_repairing *r, struct krc_storage *storage,
                              const struct krc_entry *entry, int64_t first_offset,
                              struct krc_scanned_segment *found)
{
    const struct krc_scan_request request = {storage, entry, first_offset, r->is_compressed,
                                             .may_end_early = true};
    int rc = krc_scan_segment(found, &request, r->error);
    free(found->proof.marks);
    return rc;
}

static int keep_passed_header(void *header, void *owner, const struct krc_item *item,
                              krc_error *error)
{
    (void)owner, (void)error;
    if (item->batch.bytes != NULL)
        *(struct krc_batch_header *)header = item->batch.header;
    return KRC_OK;
}

static int keep_batch_header(void *header, void *owner, krc_batch *batch,
                             const struct krc_batch_info *info, krc_error *error)
{
    (void)info;
    return keep_passed_header(header, owner, &batch->item, error);
}

int krc_repair_check_anchor(struct krc_repairing *r, const struct krc_mended_history *h,
                            struct krc_anchor anchor, struct krc_offset_range log)
{
    static const struct krc_scan_ops ops = {keep_batch_header, .passed = keep_passed_header};
    struct krc_batch_header live = {0};
    struct krc_scan scan = {krc_admin_source(r->admin), &ops, .arg = &live};
    int64_t from = anchor.first < 0 ? anchor.last : krc_greatest(anchor.first, log.from);
    if (anchor.last >= log.to)
        return KRC_LOG_TRUNCATED;
    KRC_TRY(krc_scan_once(&scan, h->topic, h->partition, from, from + 1, NULL, r->error));
    return live.size > 0 ? (int)krc_identity_at_anchor(&anchor, &live) : KRC_LOG_UNKNOWN;
}

/* 1: the log should have the history's last sound batch, but does not; else 0. */
static int lacks_saved_batch(struct krc_repairing *r, const struct krc_mended_history *h,
                             struct krc_offset_range log)
{
    const struct krc_listing names = krc_mended_names(r, h);
    struct krc_scanned_segment saved = {0};
    const struct krc_batch_header *batch = &saved.last_records;
    struct krc_file_id id;
    for (size_t i = names.count; batch->size == 0 && i-- > 0;)
        if (krc_is_own_name(&r->naming, names.entries[i].name, &id))
            KRC_TRY(scan_without_proof(r, r->storage, &names.entries[i], id.first_offset, &saved));
    if (batch->size == 0 || batch->last_offset < log.from)
        return 0;
    int identity = krc_repair_check_anchor(r, h, krc_anchor_of(batch), log);
    return identity < 0 ? identity : identity != KRC_LOG_SAME;
}

int krc_repair_find_log(struct krc_repairing *r, struct krc_mended_history *h,
                        struct krc_offset_range *offsets)
{
    struct krc_offset_query q[] = {{h->topic, h->partition, .kind = KRC_LOG_START_OFFSET},
                                   {h->topic, h->partition, .kind = KRC_LAST_STABLE_OFFSET}};
    struct krc_partition now = {0};
    if (r->config->bootstrap_servers[0] == '\0')
        return KRC_LOG_UNASKED;
    if (r->admin == NULL)
        KRC_TRY(open_repair_cluster(r));
    krc *source = krc_admin_source(r->admin);
    int rc = krc_load_topics(source, &h->topic, 1, r->error);
    KRC_TRY(rc == KRC_E_NOT_FOUND ? KRC_OK : rc);
    bool is_there = rc >= 0 && krc_source_find(source, h->topic, h->partition, &now) &&
                    krc_same_or_unknown(&now.topic_id, &h->topic_id);
    if (!is_there || krc_identity_by_ids(&h->topic_id, &now.topic_id) == KRC_LOG_UNKNOWN)
        KRC_TRY(require_own_cluster(r, h));
    if (!is_there)
        return KRC_LOG_GONE;
    KRC_TRY(krc_list_all_offsets(source, q, 2, r->error));
    *offsets = (struct krc_offset_range){q[0].offset, q[1].offset};
    if (krc_uuid_is_zero(&h->topic_id) && !krc_uuid_is_zero(&now.topic_id) &&
        h->in_cluster == KRC_NOT_COMPARED) {
        KRC_TRY(rc = lacks_saved_batch(r, h, *offsets));
        h->in_cluster = rc ? KRC_OTHER_LOG : KRC_SAME_LOG;
    }
    return h->in_cluster == KRC_OTHER_LOG ? KRC_LOG_GONE : KRC_LOG_THERE;
}

/* ---- Reading --------------------------------------------------------------------------------- */

static int replay_again(struct krc_second_reading *x, struct krc_repairing *r, krc_config *config,
                        const struct krc_replay_partition *partition)
{
    static const char *const properties[][2] = {
        {"auto.offset.reset", "none"}, {"isolation.level", "read_committed"},
        {"commit.to.group", "false"},  {"offset.store.file", ""},
        {"group.id", "default"},       {"rotate.interval.ms", "0"}};
    struct krc_archive_layout layout = {0};
    KRC_TRY(krc_archive_layout_of(&layout, r->store, r->storage->location, r->error));
    const krc_replay_options options = {x->scratch.path,
                                        KRC_REPLAY_SEGMENT,
                                        r->is_compressed ? KRC_REPLAY_ZSTD : KRC_REPLAY_PLAIN,
                                        .rotate_bytes =
                                            layout.rotate_bytes > 0 ? layout.rotate_bytes : 1 << 30,
                                        .partitions = partition,
                                        .partition_count = 1};
    for (size_t i = 0; i < sizeof properties / sizeof *properties; i++)
        KRC_TRY(krc_config_set(config, properties[i][0], properties[i][1], r->error));
    config->policy = &krc_backup_policy;
    config->supervisor = NULL;
    config->confinement = (struct krc_confinement){0};
    config->findings = NULL;
    config->caught_up = NULL;
    KRC_TRY(krc_replay(config, &options, r->error));
    KRC_TRY(krc_manifest_open(&x->manifest, x->scratch.path, NULL, r->config, r->error));
    x->history = krc_manifest_find(x->manifest, partition->topic, partition->partition, 1);
    return KRC_OK;
}

int krc_reread(struct krc_second_reading *x, struct krc_repairing *r,
               const struct krc_mended_history *h, struct krc_offset_range offsets)
{
    const struct krc_replay_partition partition = {h->topic, h->partition, offsets.from,
                                                   offsets.to};
    KRC_TRY(krc_workspace_make(&x->scratch, r->error));
    krc_config *config = krc_config_copy(r->config);
    int rc = config == NULL ? krc_fail_nomem(r->error, sizeof *config)
                            : replay_again(x, r, config, &partition);
    krc_config_free(config);
    if (rc >= 0 && (x->history == NULL || krc_is_other_topic(&x->history->topic_id, &h->topic_id)))
        rc = krc_fail(r->error, KRC_E_RECREATED, "the topic has changed meanwhile: repair again");
    if (rc < 0)
        krc_error_in(r->error, "cannot read %s-%d again", h->topic, (int)h->partition);
    return rc == KRC_E_INCOMPLETE ? (r->error->code = KRC_E_IO) : rc;
}

void krc_reread_free(struct krc_second_reading *x)
{
    krc_manifest_close(x->manifest);
    krc_workspace_remove(&x->scratch);
}

int krc_reread_scan_last(const struct krc_second_reading *x, const struct krc_repairing *r,
                         struct krc_scanned_segment *found)
{
    *found = (struct krc_scanned_segment){0};
    if (x->history->file_count == 0)
        return KRC_OK;
    const struct krc_stored_file *last = &x->history->files[x->history->file_count - 1].row;
    const struct krc_entry entry = {last->name, .bytes = last->bytes};
    return scan_without_proof(r, x->manifest->storage, &entry, last->first_offset, found);
}
