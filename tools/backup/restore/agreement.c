/*
 * Checks whether the records and groups of a restore without a restore point are consistent.
 *
 * That nothing proves a state is only a doubt: the applications may have stood still.  Evidence is a
 * point, or a failed attempt at one, which shows that they have not; or a range that ends inside a
 * transaction.
 */
#include "backup/restore/agreement.h"

#include "backup/points/catalog.h"
#include "backup/points/judge.h"
#include "backup/restore/at_point.h"
#include "backup/restore/cursor.h"
#include "backup/restore/torn.h"

/* What the selected partitions add up to. */
struct restored_state {
    size_t parts, topics;
    bool has_transactions;
    bool is_short, is_beyond; /* of the point's records; of its transactions */
    bool has_other_groups;    /* than the point */
    bool has_end;             /* that the user has chosen */
};

static bool has_groups_of_point(const struct krc_restore_input *b)
{
    const struct krc_committed *row;
    size_t count = 0;
    for (size_t i = 0; (row = krc_committed_at(b->point.offsets, i)) != NULL; i++)
        count += b->selects(b->selection, row->topic, row->partition);
    return b->groups.same == count && b->groups.ahead == 0;
}

static struct restored_state restored_state_of(const struct krc_restore_input *b)
{
    struct restored_state s = {.has_other_groups = !has_groups_of_point(b),
                               .has_end = krc_input_range_has_end(&b->range)};
    const char *last_topic = "";
    for (const struct krc_input_part *part = b->parts; part < b->parts + b->count; part++) {
        if (!part->is_selected)
            continue;
        s.parts++;
        s.topics += strcmp(last_topic, part->topic) != 0;
        last_topic = part->topic;
        s.has_transactions |= part->transactions_end > 0;
        s.is_short |= krc_is_short_of_point(part);
        s.is_beyond |= part->has_later_transactions;
    }
    return s;
}

static int stop_at_transaction(void *arg, const struct krc_batch_header *header,
                               const struct krc_record *record, krc_error *error)
{
    (void)arg, (void)record, (void)error;
    return header->transactional;
}

/* Only the records before the start can rule that out.  The doubt stays if they are many, or unreadable. */
static bool may_start_in_transaction(const struct krc_restore_input *b)
{
    enum { EARLIER_OFFSETS_MAX = 100000 };
    krc_error ignored;
    for (const struct krc_input_part *p = b->parts; p < b->parts + b->count; p++) {
        const struct krc_offset_range before = {krc_greatest(p->saved_from, p->expired_until),
                                                p->late_start};
        if (p->is_selected && p->late_start > 0 &&
            (before.to - before.from > EARLIER_OFFSETS_MAX ||
             krc_input_read_range(b, p, before, stop_at_transaction, NULL, &ignored) != 1))
            return true;
    }
    return false;
}

/* ---- The verdict ----------------------------------------------------------------------------- */

static int report_disagreement(struct krc_restore_input *b, bool has_evidence, const char *what,
                               krc_error *error)
{
    enum krc_found kind = has_evidence ? KRC_FOUND_NOT_CONSISTENT : KRC_FOUND_RESTORE_UNPROVEN;
    const char *label = krc_option_label(b->options, KRC_OPTION_POINT);
    if (b->point.id == 0)
        return krc_report(b->findings, kind, KRC_NOWHERE, error,
                          "%s, unless the applications were idle during the backup; the backup has "
                          "no restore point that %s could select",
                          what, label);
    if (b->range.until_ms >= 0 && b->point.time_ms > b->range.until_ms)
        return krc_report(b->findings, kind, KRC_NOWHERE, error,
                          "%s; all points that %s could restore are after that time", what, label);
    return krc_report(b->findings, kind, KRC_NOWHERE, error, "%s; %s %lld restores a state %s",
                      what, label, (long long)b->point.id,
                      b->point.reason[0] == '\0'
                          ? "in which they agree"
                          : "that is not proven to be consistent either (see krc points)");
}

/* 1: a backup has tried to take a point, and has recorded why it has none. */
static int has_failed_point(const struct krc_restore_input *b, krc_error *error)
{
    int rc = KRC_OK;
    for (size_t i = 0; rc >= 0 && i < b->archives->count; i++)
        if (b->archives->manifests[i]->settings.has_segments)
            rc = krc_points_check_current(b->archives->manifests[i]->storage, 0, error);
    return rc == KRC_E_INCOMPLETE ? 1 : rc;
}

/* A group reads one topic and writes to another.  Within one topic, only an end that the user has not
 * chosen shows that transactions were under way. */
static int shows_running_transactions(const struct krc_restore_input *b,
                                      const struct restored_state *s, krc_error *error)
{
    if (s->parts == 1)
        return 0;
    if (b->point.id == 0)
        return has_failed_point(b, error);
    return s->topics > 1 ? s->is_short || s->is_beyond || s->has_other_groups
                         : !s->has_end && (s->is_short || s->is_beyond);
}

/* A transaction's other part may be all that a partition or a group would have had. */
static int check_transactions_agree(struct krc_restore_input *b, const struct restored_state *s,
                                    krc_error *error)
{
    if (!b->groups.were_saved && b->point.id == 0) /* such a source promises only partitions */
        return krc_report(
            b->findings, KRC_FOUND_RESTORE_UNPROVEN, KRC_NOWHERE, error,
            "a transaction that was ending when these partitions were saved may be restored in "
            "part; a backup with groups has restore points, which avoid this: select one with %s",
            krc_option_label(b->options, KRC_OPTION_POINT));
    int rc = s->has_end ? krc_input_report_torn(b, error) : 0;
    if (rc != 0)
        return rc;
    KRC_TRY(rc = shows_running_transactions(b, s, error));
    return report_disagreement(
        b, rc, "transactions may be restored in part, or disagree with the groups", error);
}

/* An archive that a replay began is restored without a point by default, but krc status judges its point. */
static int name_point_without_loss(struct krc_restore_input *b, krc_error *error)
{
    const struct krc_point_evidence evidence = {b->selects, .selection = b->selection};
    const struct krc_finding *f;
    bool has_loss = false;
    for (size_t i = 0; (f = krc_finding_at(b->findings, i)) != NULL; i++) {
        if (f->severity < KRC_FINDING_INCOMPLETE)
            continue;
        const struct krc_point_log *log =
            f->kind == KRC_FOUND_OFFSETS_LOST && f->to > 0
                ? krc_point_find_log(&b->point, f->topic, f->partition)
                : NULL;
        if (log == NULL || f->to > log->start)
            return KRC_OK;
        has_loss = true;
    }
    if (!has_loss || !krc_point_is_good(&b->point, &evidence, &(struct krc_flaw){0}))
        return KRC_OK;
    return krc_report(b->findings, KRC_FOUND_NOTE, KRC_NOWHERE, error,
                      "a restore with %s %lld does not need the lost offsets, which had expired "
                      "before that point",
                      krc_option_label(b->options, KRC_OPTION_POINT), (long long)b->point.id);
}

int krc_input_check_agreement(struct krc_restore_input *b, krc_error *error)
{
    const struct restored_state s = restored_state_of(b);
    bool is_the_point = b->point.id > 0 && b->point.reason[0] == '\0' && !s.is_short &&
                        !s.is_beyond && !s.has_other_groups;
    KRC_TRY(name_point_without_loss(b, error));
    if (s.has_transactions && may_start_in_transaction(b))
        KRC_TRY(krc_report(b->findings, KRC_FOUND_RESTORE_UNPROVEN, KRC_NOWHERE, error,
                           "a transaction that began before the chosen start may be restored in "
                           "part; to rule that out, restore from the beginning"));
    if (s.has_transactions && !is_the_point && (s.parts > 1 || b->groups.offsets > 0))
        return check_transactions_agree(b, &s, error);
    if (s.topics > 1 && (b->groups.ahead > 0 || (s.is_short && b->groups.offsets > 0)))
        return report_disagreement(
            b, b->point.id > 0 && !s.has_end,
            "restored groups may skip input records whose output is missing from the other topics",
            error);
    return KRC_OK;
}
