/*
 * Collects the findings of a backup, and derives its result.
 *
 * A backup is always strict: what krc cannot prove counts as incomplete.
 */
#include "backup/run/outcome.h"

#include <krc-bindings.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/vec.h"

enum { HELD_FAILURES_MAX = 2000 };

struct krc_held_failure {
    enum krc_found kind;
    bool is_error; /* else only the message is set */
    krc_error error;
};

static bool is_loss_of_records(enum krc_found kind)
{
    return kind == KRC_FOUND_OFFSETS_LOST || kind == KRC_FOUND_OFFSETS_SKIPPED ||
           kind == KRC_FOUND_OFFSET_RESET || kind == KRC_FOUND_HISTORY_CHANGED ||
           kind == KRC_FOUND_END_NOT_REACHED;
}

static void note_if_worst(struct krc_backup_outcome *o, const struct krc_finding *f)
{
    if (f->severity < KRC_FINDING_UNPROVEN)
        return;
    bool has_failed = f->severity == KRC_FINDING_FAILED;
    o->worst_ms = krc_monotonic_ms();
    if (f->kind != KRC_FOUND_NO_POINT)
        o->harm_ms = o->worst_ms;
    if (is_loss_of_records((enum krc_found)f->kind)) {
        (void)krc_fail(&o->loss, KRC_E_INCOMPLETE, "%s", f->message);
        o->loss_ms = krc_now_ms();
    }
    if (o->worst.code == KRC_OK || (has_failed && o->worst.code == KRC_E_INCOMPLETE))
        (void)krc_fail(&o->worst,
                       !has_failed        ? KRC_E_INCOMPLETE
                       : f->error != NULL ? f->error->code
                                          : KRC_E_STATE,
                       "%s", f->message);
}

/* Each round says the same about rights and settings. */
static void pass_finding(struct krc_backup_outcome *o, const struct krc_finding *f)
{
    enum krc_found kind = (enum krc_found)f->kind;
    krc_error ignored;
    note_if_worst(o, f);
    if (f->severity == KRC_FINDING_INCOMPLETE && f->event != NULL)
        (void)!krc_partition_map_add(&o->explained, f->event->topic, f->partition, 0, &ignored);
    if (!o->has_rounds || f->event != NULL || f->error != NULL ||
        krc_report(&o->passed, kind,
                   KRC_IN_OFFSETS(f->topic, f->partition, f->from, f->to, .file = f->file,
                                  .group = f->group),
                   &ignored, "%s", f->message) < 0)
        krc_findings_add(o->passed.parent, kind, *f);
}

static bool hold_failure(struct krc_backup_outcome *o, const struct krc_finding *f)
{
    krc_error ignored;
    if (!o->has_rounds || (f->error == NULL && f->kind != KRC_FOUND_NO_POINT) ||
        o->held_count == HELD_FAILURES_MAX || KRC_GROW(o->held, o->held_count, &ignored) < 0)
        return false;
    struct krc_held_failure *held = &o->held[o->held_count++];
    *held = (struct krc_held_failure){(enum krc_found)f->kind, .is_error = f->error != NULL};
    if (held->is_error)
        held->error = *f->error;
    else
        snprintf(held->error.message, sizeof held->error.message, "%s", f->message);
    return true;
}

static void take_finding(void *arg, const struct krc_finding *f)
{
    struct krc_backup_outcome *o = arg;
    pthread_mutex_lock(&o->mutex);
    if (!hold_failure(o, f))
        pass_finding(o, f);
    pthread_mutex_unlock(&o->mutex);
}

int krc_outcome_open(struct krc_backup_outcome *o, krc_findings *parent, bool has_rounds,
                     krc_error *error)
{
    *o = (struct krc_backup_outcome){krc_findings_new(), has_rounds, .passed.parent = parent};
    pthread_mutex_init(&o->mutex, NULL);
    if (o->findings == NULL)
        return krc_fail_nomem(error, sizeof *o->findings);
    o->findings->only_counts = true;
    krc_findings_listen(o->findings, take_finding, o);
    return KRC_OK;
}

void krc_outcome_close(struct krc_backup_outcome *o)
{
    krc_findings_free(o->findings);
    krc_findings_clear(&o->passed);
    free(o->held);
    krc_loss_tally_free(&o->counted);
    krc_partition_map_free(&o->explained);
    pthread_mutex_destroy(&o->mutex);
}

/* ---- Between rounds -------------------------------------------------------------------------- */

static void pass_held(struct krc_backup_outcome *o, const struct krc_held_failure *held)
{
    const krc_error *e = &held->error;
    const struct krc_finding_kind *kind = krc_finding_kind_at(held->kind);
    pass_finding(o, &(struct krc_finding){.name = kind->name,
                                          .severity = kind->severity,
                                          .kind = (int)held->kind,
                                          .message = e->message,
                                          .topic = e->topic,
                                          .partition = held->is_error ? e->partition : -1,
                                          .from = held->is_error ? e->offset : -1,
                                          .to = -1,
                                          .error = held->is_error ? e : NULL});
}

void krc_outcome_retake(struct krc_backup_outcome *o, const struct krc_covered_partitions *before,
                        const struct krc_covered_partitions *now)
{
    pthread_mutex_lock(&o->mutex);
    for (size_t i = 0; i < o->held_count; i++)
        if (o->held[i].kind == KRC_FOUND_END_NOT_REACHED &&
            !krc_covered_keeps(before, now, o->held[i].error.topic))
            pass_held(o, &o->held[i]);
    o->held_count = 0;
    pthread_mutex_unlock(&o->mutex);
}

void krc_outcome_settle(struct krc_backup_outcome *o)
{
    pthread_mutex_lock(&o->mutex);
    for (size_t i = 0; i < o->held_count; i++)
        pass_held(o, &o->held[i]);
    o->held_count = 0;
    pthread_mutex_unlock(&o->mutex);
}

/* ---- Losses ---------------------------------------------------------------------------------- */

void krc_outcome_count(struct krc_backup_outcome *o, const struct krc_replay_result *r)
{
    const struct krc_tallied_loss loss = {r->topic, r->partition, r->history,
                                          r->account.lost + r->account.skipped};
    krc_error error;
    pthread_mutex_lock(&o->mutex);
    int rc = krc_loss_tally_put(&o->counted, loss, &error);
    pthread_mutex_unlock(&o->mutex);
    if (rc < 0)
        krc_findings_add_error(o->findings, &error);
}

void krc_outcome_set_refusal(struct krc_backup_outcome *o, const krc_error *why)
{
    pthread_mutex_lock(&o->mutex);
    o->refusal = why != NULL ? *why : (krc_error){0};
    pthread_mutex_unlock(&o->mutex);
}

void krc_outcome_excuse(struct krc_backup_outcome *o, const char *topic)
{
    krc_error ignored;
    pthread_mutex_lock(&o->mutex);
    (void)!krc_partition_map_add(&o->explained, topic, KRC_ALL_PARTITIONS, 0, &ignored);
    pthread_mutex_unlock(&o->mutex);
}

/* The replay has ended, so only this thread uses the accounts. */
int krc_outcome_check_losses(struct krc_backup_outcome *o, struct krc_loss_tally *reported,
                             enum krc_found kind, krc_error *error)
{
    for (size_t i = 0; i < o->counted.count; i++) {
        const struct krc_tallied_loss *loss = &o->counted.rows[i];
        long long more = loss->offsets - krc_loss_tally_of(reported, loss);
        if (more > 0 &&
            krc_partition_map_find(&o->explained, loss->topic, loss->partition) == NULL &&
            krc_partition_map_find(&o->explained, loss->topic, KRC_ALL_PARTITIONS) == NULL)
            krc_tell(o->findings, kind, KRC_IN_PARTITION(loss->topic, loss->partition),
                     "%s-%d: the backup lacks %lld offsets, which were gone before they were "
                     "saved; krc verify lists the missing offsets",
                     loss->topic, (int)loss->partition, more);
        KRC_TRY(krc_loss_tally_put(reported, *loss, error));
    }
    return KRC_OK;
}

int krc_outcome_judge(struct krc_backup_outcome *o, int64_t memory_ms, krc_error *error)
{
    pthread_mutex_lock(&o->mutex);
    bool is_forgotten =
        o->worst.code == KRC_E_INCOMPLETE && krc_monotonic_ms() - o->worst_ms > memory_ms;
    int rc = krc_return(is_forgotten ? KRC_OK : o->worst.code, &o->worst, error);
    pthread_mutex_unlock(&o->mutex);
    return rc;
}

static int judge_with_refusal(struct krc_backup_outcome *o, int64_t memory_ms, krc_error *error)
{
    KRC_TRY(krc_outcome_judge(o, memory_ms, error));
    pthread_mutex_lock(&o->mutex);
    int rc = krc_return(o->refusal.code, &o->refusal, error);
    pthread_mutex_unlock(&o->mutex);
    return rc;
}

bool krc_outcome_is_sound(struct krc_backup_outcome *o, int64_t memory_ms)
{
    return judge_with_refusal(o, memory_ms, NULL) >= 0;
}

bool krc_outcome_is_harmless(struct krc_backup_outcome *o, int64_t memory_ms)
{
    pthread_mutex_lock(&o->mutex);
    bool result = o->harm_ms == 0 || (o->worst.code == KRC_E_INCOMPLETE &&
                                      krc_monotonic_ms() - o->harm_ms > memory_ms);
    pthread_mutex_unlock(&o->mutex);
    return result;
}

void krc_outcome_record(struct krc_backup_outcome *o, int64_t memory_ms, struct krc_run_record *r)
{
    krc_error why;
    int rc = judge_with_refusal(o, memory_ms, &why);
    snprintf(r->failure, sizeof r->failure, "%s", rc < 0 ? why.message : "");
    r->cause = rc == KRC_E_CORRUPT || rc == KRC_E_STORE ? KRC_FAILED_ARCHIVE : KRC_FAILED_RUN;
    pthread_mutex_lock(&o->mutex);
    if (o->loss_ms > 0) {
        snprintf(r->loss, sizeof r->loss, "%s", o->loss.message);
        r->loss_ms = o->loss_ms;
    }
    pthread_mutex_unlock(&o->mutex);
}
