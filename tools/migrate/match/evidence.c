/*
 * Builds the counts and the sentence that explain a migrated offset to the user.
 */
#include "migrate/match/evidence.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "migrate/match/audit.h"
#include "migrate/match/foreign.h"
#include "migrate/match/hint.h"
#include "base/bytes.h"

void krc_forget_results(struct krc_migration *m)
{
    m->verdict = KRC_VERDICT_NOT_FOUND;
    m->error_code = KRC_OK;
    m->next_offset = m->clean_offset = -1;
    m->aborted = 0;
    m->offset = m->record_offset = m->reprocessed = m->missing = m->not_copied = m->extra = -1;
    m->reprocessed_uncommitted = m->passed = m->neighbours_before = m->neighbours_after = 0;
    m->by_neighbours = m->ignores_timestamps = m->is_incomplete = m->is_partial = false;
}

int krc_conclude(struct migrating *g, enum krc_verdict verdict, int64_t offset, const char *format,
                 ...)
{
    va_list args;
    g->m->verdict = verdict;
    g->m->offset = offset;
    va_start(args, format);
    vsnprintf(g->evidence, sizeof g->evidence, format, args);
    va_end(args);
    return KRC_OK;
}

void krc_remark(struct migrating *g, const char *format, ...)
{
    char clause[sizeof g->evidence];
    size_t len = strlen(g->evidence);
    va_list args;
    va_start(args, format);
    vsnprintf(clause, sizeof clause, format, args);
    va_end(args);
    snprintf(g->evidence + len, sizeof g->evidence - len, "; %.400s", clause);
}

/* ---- What the group will notice -------------------------------------------------------------- */

static const char *records_are(int64_t count)
{
    return count == 1 ? "record is" : "records are";
}

/* Whether unread records were deleted here, and nothing shows that the copy has them.  Its records
 * before the first remaining one show that only if none of them can be a processed one. */
static bool check_gone(struct migrating *g, const struct krc_audit *audit)
{
    int64_t committed = g->m->committed, start = g->from->log.log_start_offset;
    bool is_replay = krc_migrate_log_is_replay(g->from);
    if (committed >= start || (committed == 0 && audit->compared > 0 && audit->leading >= start))
        return false;
    krc_remark(g, "unread offsets %" PRId64 " to %" PRId64 " %s", committed, start - 1,
               is_replay ? "are not in the archive: they were aborted, or the replay began later"
                         : "were deleted in the source, and may be missing in the target");
    return !is_replay;
}

/* Whether a side has lost what the audit needs: unread records here, or their copies there. */
static bool check_losses(struct migrating *g, const struct krc_audit *audit)
{
    bool here = g->from->losses.to > g->m->committed;
    bool there =
        g->to->losses.to > 0 && g->to->losses.to >= g->m->offset && audit->first_absent >= 0;
    if (here)
        krc_remark(g, "in the source: %s", g->from->losses.last);
    if (there)
        krc_remark(g, "in the target: %s", g->to->losses.last);
    return here || there;
}

static void report_missing(struct migrating *g, const struct krc_audit *audit)
{
    struct krc_migration *m = g->m;
    bool is_unknown = check_gone(g, audit) || audit->may_be_missing;
    is_unknown |= check_losses(g, audit);
    m->is_partial = audit->is_partial;
    m->missing = audit->missing == 0 && (is_unknown || audit->is_partial) ? -1 : audit->missing;
    m->not_copied = audit->may_be_missing || audit->is_partial ? -1 : audit->not_copied;
    m->is_incomplete = audit->missing > 0 || is_unknown || audit->is_behind;
    if (audit->missing > 0)
        krc_remark(g, "%" PRId64 " unread %s missing in the target, from source offset %" PRId64,
                   audit->missing, records_are(audit->missing), audit->first_absent);
    if (audit->missing > 0 && audit->has_gaps)
        krc_remark(g, "the target's offsets have gaps, so compaction may be the cause");
    if (audit->is_behind)
        krc_remark(g, "the copy is behind the group");
    if (audit->not_copied > 0)
        krc_remark(g, "%" PRId64 " unread %s %s", audit->not_copied, records_are(audit->not_copied),
                   audit->may_be_missing ? "missing in the target, or not copied yet"
                                         : "not copied yet");
    if (audit->is_partial)
        krc_remark(g, "only the first %" PRId64 " unread records were compared (%s)",
                   audit->compared, g->options->labels.unread_max);
}

/* The committed offset may be beyond the last stable one, after reading uncommitted records. */
static int64_t count_undecided(const struct migrating *g)
{
    const struct krc_log_offsets *log = &g->from->log;
    int64_t ahead = g->m->committed - log->last_stable_offset;
    return ahead > 0 && log->last_stable_offset != log->log_end_offset ? ahead : 0;
}

static void report_again(struct migrating *g, const struct krc_audit *audit)
{
    struct krc_migration *m = g->m;
    if (g->is_guess || audit->is_partial || audit->again < 0)
        return;
    m->reprocessed_uncommitted = audit->aborted;
    m->reprocessed = audit->again + audit->aborted + count_undecided(g);
    if (m->reprocessed > 0)
        krc_remark(g, "at most %" PRId64 " %s read again", m->reprocessed,
                   records_are(m->reprocessed));
    if (m->reprocessed_uncommitted > 0)
        krc_remark(g, "at most %" PRId64 " of them with read_committed",
                   m->reprocessed - m->reprocessed_uncommitted);
}

int krc_add_hint(struct migrating *g, const struct krc_search *s, int64_t offset)
{
    char hint[384];
    if (g->to->hint == NULL) {
        KRC_TRY(krc_hint_find(s, offset, hint, sizeof hint, g->error));
        KRC_TRY(krc_arena_keep(g->options->texts, &g->to->hint, hint, g->error));
    }
    if (g->to->hint[0] != '\0')
        krc_remark(g, "%s", g->to->hint);
    return KRC_OK;
}

static int describe_place(struct migrating *g, const struct krc_search *s,
                          const struct krc_audit *audit)
{
    struct krc_migration *m = g->m;
    if (count_undecided(g) > 0)
        (void)krc_conclude(g, KRC_VERDICT_BY_TIMESTAMP, m->offset,
                           "the committed offset is in transactions that are still open");
    m->next_offset = audit->next_offset;
    report_missing(g, audit);
    report_again(g, audit);
    m->aborted = audit->aborted_copies;
    if (m->is_incomplete)
        m->verdict = KRC_VERDICT_BY_TIMESTAMP;
    if (s->window.count == 0 || audit->is_partial)
        return KRC_OK;
    m->extra = audit->extra;
    if (audit->extra == 0)
        return KRC_OK;
    krc_remark(g, "%" PRId64 " %s only in the target", audit->extra, records_are(audit->extra));
    return m->missing != 0 && audit->first_absent >= 0 ? krc_add_hint(g, s, audit->first_absent)
                                                       : KRC_OK;
}

/* A second audit proves that a later offset skips only processed and aborted records.  That needs
 * timestamps, because a new record may have the key and the value of an old one.  If the source has
 * no record left, and all were read, it is only likely. */
static int pass_unwanted(struct migrating *g, const struct krc_search *s,
                         const struct krc_audit *audit)
{
    const struct krc_place place = {audit->unwanted_end, true, s->committed};
    struct krc_audit later;
    bool may_commit_more = g->from->log.high_watermark > g->from->log.last_stable_offset;
    if (!g->options->is_for_consumer || may_commit_more || g->m->is_incomplete ||
        g->m->reprocessed < 0)
        return KRC_OK;
    if (s->window.count == 0 && audit->again > 0)
        g->m->clean_offset = g->to->log.last_stable_offset;
    if (s->window.count == 0 || place.offset == 0 || !s->timed)
        return KRC_OK;
    KRC_TRY(krc_audit_run(s, &place, &later, g->error));
    if (later.again != later.suspected || later.aborted_copies > 0 || later.first_absent >= 0 ||
        later.unexplained != audit->unexplained)
        return KRC_OK;
    (void)krc_conclude(g, g->m->verdict, place.offset,
                       "the target has every unread record from this offset on, and only processed "
                       "or aborted records are skipped");
    return describe_place(g, s, &later);
}

static int audit_place(struct migrating *g, const struct krc_search *s)
{
    struct krc_audit audit;
    struct krc_place place = {g->m->offset, g->m->verdict == KRC_VERDICT_EXACT, g->copied_to};
    KRC_TRY(krc_audit_run(s, &place, &audit, g->error));
    KRC_TRY(describe_place(g, s, &audit));
    return pass_unwanted(g, s, &audit);
}

/* ---- What the group would pass --------------------------------------------------------------- */

static void report_passed(struct migrating *g, const struct krc_passed *passed)
{
    const struct krc_migrate_labels *labels = &g->options->labels;
    struct krc_migration *m = g->m;
    m->passed = passed->doubt == KRC_FOREIGN_SURE && passed->suspect == 0 ? 0 : -1;
    if (passed->count > 0)
        krc_remark(g, "this offset is earlier, because %" PRId64 " unread %s only in the target",
                   passed->count, records_are(passed->count));
    if (passed->suspect > 0)
        krc_remark(g,
                   "from offset %" PRId64
                   " of the target, the group skips records that are either from a producer that "
                   "has moved, or copies of records that the source has deleted",
                   passed->suspect - 1);
    else if (passed->trusts)
        krc_remark(g, "earlier records in the target are assumed to be copies of records that the "
                      "source has deleted");
    if (passed->doubt == KRC_FOREIGN_OLDER)
        krc_remark(g, "the target begins with records that are older than all in the source, and "
                      "the group skips them");
    if (passed->doubt == KRC_FOREIGN_TOO_FAR)
        krc_remark(g, "only the last %" PRId64 " offsets before this one were compared (%s)",
                   krc_foreign_reach(g->options), labels->unread_max);
}

/* Old records that cannot be read do not put the place itself in doubt. */
int krc_check_rest(struct migrating *g, const struct krc_search *s)
{
    struct krc_passed passed = {0};
    krc_error why;
    int rc = g->options->is_for_consumer ? krc_foreign_find(s, g->m, &passed, &why) : KRC_OK;
    if (rc == KRC_E_NOMEM || rc == KRC_E_INTERRUPTED)
        *g->error = why;
    if (rc == KRC_E_NOMEM || rc == KRC_E_INTERRUPTED || rc == KRC_MIGRATE_WAITS)
        return rc;
    if (passed.count > 0) {
        g->m->verdict = KRC_VERDICT_BY_TIMESTAMP;
        g->m->offset = passed.first;
    }
    KRC_TRY(audit_place(g, s));
    report_passed(g, &passed);
    if (rc < 0) {
        g->m->passed = -1;
        krc_remark(g, "the records before this offset were not compared: %s", why.message);
    }
    return KRC_OK;
}
