/*
 * Reads and writes what verifications and prunes leave for krc status.  Of a verification, it keeps
 * the first finding of each partition.
 */
#include "backup/points/verified.h"

#include "archive/sealed.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/partition_map.h"
#include "util/cleanup.h"

#define FOUND_DAMAGE "krc verify has found damage, so run krc repair: %s"

static int read_verified(struct krc_storage *storage, struct krc_json **head, krc_error *error)
{
    struct krc_buffer text = {0};
    int rc = krc_sealed_get(storage, KRC_VERIFIED, &text, head, error);
    krc_buffer_free(&text);
    return rc;
}

static struct krc_finding parse_verified(const struct krc_json *item)
{
    const char *topic = krc_json_text_of(item, "topic"),
               *message = krc_json_text_of(item, "message");
    return (struct krc_finding){.topic = topic != NULL ? topic : "",
                                .message = message != NULL ? message : "",
                                .partition =
                                    (int32_t)krc_json_natural_of(item, "partition", INT32_MAX)};
}

static void print_verified(struct krc_strbuf *head, const struct krc_finding *f)
{
    krc_build_comma(head);
    krc_build(head, "{\"topic\":");
    krc_build_json(head, f->topic);
    krc_build(head, ",\"partition\":%d,\"message\":", (int)f->partition);
    krc_build_json(head, f->message);
    krc_build(head, "}");
}

/* Damage outside all topics concerns every selection. */
static bool concerns_selection(const struct krc_finding *f, krc_restore_selects_fn *selects,
                               const void *selection)
{
    return *f->topic == '\0' || selects(selection, f->topic, f->partition < 0 ? 0 : f->partition);
}

/* krc status finds the other kinds by itself, and notices when a later run has cured them. */
static int print_found_damage(struct krc_strbuf *head, const krc_findings *found, krc_error *error)
{
    KRC_AUTO(krc_partition_map_free) struct krc_partition_map seen = {0};
    for (size_t i = 0; found != NULL && i < found->count; i++) {
        struct krc_finding f = *krc_finding_at(found, i);
        f.topic = f.topic != NULL ? f.topic : "";
        if (f.kind != KRC_FOUND_FILE_DAMAGED && f.kind != KRC_FOUND_FILE_MISSING &&
            f.kind != KRC_FOUND_MANIFEST_OUTDATED)
            continue;
        int was_seen = krc_partition_map_add(&seen, f.topic, f.partition, 0, error);
        KRC_TRY(was_seen);
        if (!was_seen)
            print_verified(head, &f);
    }
    return KRC_OK;
}

/* A point needs all files below its end, so the first damaged range of each history decides. */
static int print_damaged_ranges(struct krc_strbuf *head, const struct krc_verified_change *c,
                                const struct krc_json *old, krc_error *error)
{
    struct krc_damage_list kept = {0};
    const struct krc_damaged_range *last = NULL;
    int rc = krc_damage_parse(&kept, krc_json_member(old, "ranges"), error);
    for (size_t i = 0; i < kept.count; i++)
        if (c->selects == NULL ||
            !c->selects(c->selection, kept.ranges[i].topic, kept.ranges[i].partition))
            krc_damage_print(&kept.ranges[i], head);
    krc_damage_free(&kept);
    for (size_t i = 0; c->ranges != NULL && i < c->ranges->count; i++) {
        const struct krc_damaged_range *d = &c->ranges->ranges[i];
        if (d->cause == KRC_DAMAGED_FILE &&
            (last == NULL || d->offsets.from < last->offsets.from || d->history != last->history ||
             d->partition != last->partition || strcmp(d->topic, last->topic) != 0))
            krc_damage_print(last = d, head);
    }
    return rc;
}

static void print_pruned(struct krc_strbuf *head, const char *topic, int32_t partition,
                         int64_t history, int64_t until)
{
    krc_build_comma(head);
    krc_build(head, "{\"topic\":");
    krc_build_json(head, topic);
    krc_build(head, ",\"partition\":%d,\"history\":%lld,\"until\":%lld}", (int)partition,
              (long long)history, (long long)until);
}

/* From the manifest, or else from the old object. */
static void print_all_pruned(struct krc_strbuf *head, const struct krc_manifest *m,
                             const struct krc_json *old)
{
    for (size_t i = 0; m != NULL && i < m->history_count; i++) {
        const struct krc_manifest_history *h = &m->histories[i], *last = krc_last_of_log(h);
        if (h->expired.count > 0)
            print_pruned(head, h->topic, h->partition, last->number,
                         krc_least(h->expired.list[h->expired.count - 1].reach,
                                   krc_history_kept_until(h, last)));
    }
    for (const struct krc_json *item = krc_json_items(krc_json_member(old, "pruned"));
         m == NULL && item != NULL; item = item->next)
        print_pruned(head, parse_verified(item).topic, parse_verified(item).partition,
                     krc_json_natural_of(item, "history", INT32_MAX),
                     krc_json_natural_of(item, "until", INT64_MAX));
}

int krc_verified_save(struct krc_storage *storage, const struct krc_verified_change *c,
                      krc_error *error)
{
    struct krc_strbuf head = {0};
    struct krc_json *old;
    int rc = read_verified(storage, &old, error);
    krc_build(&head, "\"written\":%lld,\"damage\":[", (long long)krc_now_ms());
    for (const struct krc_json *item = krc_json_items(krc_json_member(old, "damage")); item != NULL;
         item = item->next) {
        const struct krc_finding f = parse_verified(item);
        if (c->selects == NULL || !concerns_selection(&f, c->selects, c->selection))
            print_verified(&head, &f);
    }
    if (rc >= 0 || (rc == KRC_E_CORRUPT && c->selects != NULL))
        rc = print_found_damage(&head, c->found, error);
    krc_build(&head, "],\"ranges\":[");
    if (rc >= 0)
        rc = print_damaged_ranges(&head, c, old, error);
    krc_build(&head, "],\"pruned\":[");
    print_all_pruned(&head, c->pruned, old);
    krc_build(&head, "]");
    if (rc >= 0)
        rc = krc_sealed_put(storage, KRC_VERIFIED, &head, "", KRC_REPLACE, error);
    krc_json_free(old);
    krc_strbuf_free(&head);
    return rc == KRC_E_CORRUPT ? KRC_OK : rc; /* a prune leaves that for krc status to report */
}

/* The note ends when the cluster has deleted those records, too. */
static int note_pruned(const struct krc_json *item, const struct krc_saved_point *point,
                       const krc_options *options, krc_findings *findings, krc_error *error)
{
    const struct krc_finding f = parse_verified(item);
    const struct krc_point_log *log = krc_point_find_log(point, f.topic, f.partition);
    if (log == NULL || log->history != krc_json_natural_of(item, "history", INT32_MAX) ||
        log->start >= krc_json_natural_of(item, "until", INT64_MAX) ||
        !krc_options_cover(options, f.topic, f.partition))
        return KRC_OK;
    return krc_report(findings, KRC_FOUND_NOTE, KRC_IN_TOPIC(f.topic), error,
                      "point %lld restores topic %s without its oldest records: they have expired "
                      "in the backup, through krc prune --ignore-points",
                      (long long)point->id, f.topic);
}

int krc_verified_report(struct krc_storage *storage, const struct krc_saved_point *newest,
                        const krc_options *options, krc_findings *findings, krc_error *error)
{
    KRC_AUTO_PTR(krc_json_free) struct krc_json *head = NULL;
    int rc = read_verified(storage, &head, error);
    const struct krc_json *item = rc > 0 ? krc_json_items(krc_json_member(head, "damage")) : NULL;
    if (rc == KRC_E_CORRUPT)
        rc = krc_report(findings, KRC_FOUND_RUN_FAILED, KRC_NOWHERE, error,
                        "%s/" KRC_VERIFIED " is damaged: run krc verify --save-result again",
                        storage->location);
    KRC_TRY(rc);
    for (; item != NULL; item = item->next) {
        const struct krc_finding f = parse_verified(item);
        if (concerns_selection(&f, krc_options_cover, options))
            KRC_TRY(krc_report(findings, KRC_FOUND_RUN_FAILED,
                               KRC_IN_PARTITION(f.topic, f.partition), error, FOUND_DAMAGE,
                               f.message));
    }
    for (item = krc_json_items(krc_json_member(head, "pruned")); item != NULL; item = item->next)
        KRC_TRY(note_pruned(item, newest, options, findings, error));
    return KRC_OK;
}

int krc_verified_add_damage(struct krc_storage *storage, const krc_options *options,
                            struct krc_damage_list *damage, krc_findings *findings,
                            krc_error *error)
{
    struct krc_json *head;
    int rc = read_verified(storage, &head, error);
    for (const struct krc_json *item = krc_json_items(krc_json_member(head, "damage"));
         rc > 0 && item != NULL; item = item->next) {
        const struct krc_finding f = parse_verified(item);
        if (concerns_selection(&f, krc_options_cover, options))
            krc_tell(findings, KRC_FOUND_WARNING, KRC_IN_PARTITION(f.topic, f.partition),
                     FOUND_DAMAGE, f.message);
    }
    if (rc > 0)
        rc = krc_damage_parse(damage, krc_json_member(head, "ranges"), error);
    krc_json_free(head);
    return rc == KRC_E_CORRUPT ? KRC_OK : rc; /* krc status reports that */
}
