/*
 * Decides when a backup takes and publishes restore points.
 *
 * The records are worth saving without a point, so the lack of one is a warning.  The archive
 * keeps it for the restore, which would else take an older point for the end of the backup.
 */
#include "backup/points/schedule.h"

#include "base/bytes.h"
#include "base/clock.h"

enum { PUBLISH_EVERY_MS = 250, FIRST_ASKING_MS = 5000 };

/* Says each trouble once, until a proven point is saved. */
static void note_point_trouble(struct krc_point_schedule *s, int rc, const krc_error *error)
{
    if (rc >= 0 || rc == KRC_E_INTERRUPTED || rc == s->trouble.code)
        return;
    s->trouble = *error;
    s->options.warn(s->options.arg, error);
}

/* A cluster that is down leaves the newest point as good as it was.  But if the replay reads on while a
 * step keeps failing, the archive has records that no point will get. */
static void note_attempt(struct krc_point_schedule *s, struct krc_failing_step *step,
                         int64_t read_before_ms, const krc_error *failure)
{
    int64_t now_ms = krc_monotonic_ms();
    krc_error ignored; /* the failure itself is reported */
    if (failure == NULL || step->since_ms == 0)
        step->since_ms = step->told_ms = failure != NULL ? now_ms : 0;
    if (failure == NULL || failure->code == KRC_E_INTERRUPTED || read_before_ms <= step->told_ms ||
        now_ms - step->told_ms < KRC_UNPROVEN_AFTER_MS)
        return;
    step->told_ms = now_ms;
    s->is_proven = false;
    (void)!krc_recorder_mark_outdated(s->recorder, krc_now_ms() - (now_ms - step->since_ms),
                                      failure, &ignored);
}

/* Returns enum krc_point_outcome. */
static int publish_and_tell(struct krc_point_schedule *s, krc_error *error)
{
    int outcome = krc_recorder_publish(s->recorder, error);
    if (outcome > KRC_POINT_NONE)
        s->is_proven = outcome == KRC_POINT_PROVEN;
    if (outcome == KRC_POINT_PROVEN)
        s->trouble.code = KRC_OK;
    else if (outcome > KRC_POINT_PROVEN)
        note_point_trouble(s, error->code, error);
    return outcome;
}

/* A replay that ends by itself reads what is there at its start, so its point comes first.  A trouble
 * is kept for the end, because the replay has more to say about most. */
int krc_schedule_begin(struct krc_point_schedule *s, krc_error *error)
{
    s->begun_ms = krc_now_ms();
    if (s->options.follows)
        return KRC_OK;
    int rc = krc_recorder_take(s->recorder, &s->trouble);
    if (rc >= 0)
        rc = krc_recorder_await_stable(s->recorder, &s->trouble);
    s->trouble.code = rc;
    return rc == KRC_E_NOMEM ? krc_return(rc, &s->trouble, error) : KRC_OK;
}

static int check_held_up(struct krc_point_schedule *s, krc_error *error)
{
    krc_error why;
    int rc = krc_recorder_check_waiting(s->recorder, krc_recorder_patience_ms(s->recorder), &why);
    if (rc < 0 && rc != s->trouble.code)
        KRC_TRY(krc_recorder_mark_outdated(s->recorder, INT64_MAX, &why, error));
    return krc_return(rc, &why, error);
}

/* Without a proven point, a follower should not wait for its next regular commit, which may be an hour
 * away.  It asks for commits less and less often, because they cannot cure every cause. */
static void ask_for_commit(struct krc_point_schedule *s, int64_t now_ms)
{
    if (s->is_proven || s->unproven_since_ms == 0) {
        s->unproven_since_ms = now_ms;
        s->asked_after_ms = 0;
    } else if (now_ms - s->unproven_since_ms >= FIRST_ASKING_MS + 2 * s->asked_after_ms) {
        s->asked_after_ms = now_ms - s->unproven_since_ms;
        s->wants_commit = true;
    }
}

/* Taking points gets at most a quarter of the time.  A single slow one does not count: it may have
 * waited for a broker to return. */
void krc_schedule_take(struct krc_point_schedule *s)
{
    krc_error error;
    int64_t begun_ms = krc_monotonic_ms(), read_ms = krc_recorder_read_ms(s->recorder);
    if (!s->options.follows || begun_ms < s->take_ms)
        return;
    ask_for_commit(s, begun_ms);
    int rc = krc_recorder_take(s->recorder, &error);
    note_attempt(s, &s->taking, read_ms, rc < 0 ? &error : NULL);
    if (rc >= 0)
        rc = check_held_up(s, &error);
    note_point_trouble(s, rc, &error);
    int64_t taking_ms = rc >= 0 ? krc_monotonic_ms() - begun_ms : 0;
    int64_t period_ms = 4 * krc_least(taking_ms, s->taking_ms);
    s->taking_ms = taking_ms;
    s->take_ms = begun_ms + (period_ms > KRC_POINT_EVERY_MS ? period_ms : KRC_POINT_EVERY_MS);
}

void krc_schedule_publish_now(struct krc_point_schedule *s)
{
    krc_error error;
    int64_t read_ms = krc_recorder_read_ms(s->recorder);
    if (!s->options.follows)
        return;
    int rc = publish_and_tell(s, &error);
    note_attempt(s, &s->publishing, read_ms, rc < 0 ? &error : NULL);
    note_point_trouble(s, rc, &error);
    s->publish_ms = krc_monotonic_ms() + (rc < 0 ? KRC_POINT_EVERY_MS : PUBLISH_EVERY_MS);
}

void krc_schedule_publish(struct krc_point_schedule *s)
{
    if (krc_monotonic_ms() < s->publish_ms)
        return;
    s->publish_ms = krc_monotonic_ms() + PUBLISH_EVERY_MS;
    if (!krc_recorder_is_early(s->recorder))
        krc_schedule_publish_now(s);
}

void krc_schedule_hold_back(struct krc_point_schedule *s, int64_t read_before_ms,
                            const krc_error *why)
{
    if (s->options.follows)
        note_attempt(s, &s->publishing, read_before_ms, why);
}

static bool is_being_refused(const struct krc_point_schedule *s)
{
    return s->taking.since_ms != 0 && s->trouble.code == KRC_E_REFUSED;
}

const krc_error *krc_schedule_refusal(const struct krc_point_schedule *s)
{
    return is_being_refused(s) && krc_monotonic_ms() - s->taking.since_ms >= KRC_UNPROVEN_AFTER_MS
               ? &s->trouble
               : NULL;
}

/* If the applications stand still by now, the end of the replay is a point, too.  Returns the outcome
 * of the newest point that was saved. */
static int save_last_points(struct krc_point_schedule *s, int replayed, krc_error *error)
{
    KRC_TRY(krc_recorder_read_journals(s->recorder, error));
    int earlier = publish_and_tell(s, error);
    krc_recorder_prepare_last(s->recorder);
    bool is_promising = (earlier == KRC_POINT_PROVEN || earlier == KRC_POINT_NONE) &&
                        (replayed >= 0 || replayed == KRC_E_INCOMPLETE);
    if (!is_promising || krc_recorder_take(s->recorder, error) < 0)
        return earlier;
    int last = publish_and_tell(s, error);
    return last == KRC_POINT_NONE ? earlier : last;
}

/* A follower always ends with a point that waits.  That is a trouble only if it will never come.  The
 * other members of a group go on, and commit in their own time. */
static int end_following(struct krc_point_schedule *s, krc_error *error)
{
    int rc = check_held_up(s, error);
    if (rc < 0 && rc != KRC_E_BUSY)
        return rc;
    bool only_lacks_time = krc_recorder_only_lacks_time(s->recorder);
    if (rc >= 0 && s->options.group == NULL && !only_lacks_time)
        rc = krc_recorder_check_waiting(s->recorder, KRC_POINT_EVERY_MS, error);
    note_point_trouble(s, rc, error);
    if (is_being_refused(s))
        s->options.warn(s->options.arg, &s->trouble);
    if (!s->is_proven && s->trouble.code == KRC_OK && only_lacks_time)
        return KRC_POINT_NOT_YET;
    return s->is_proven && rc >= 0 && !is_being_refused(s) ? KRC_POINT_PROVEN : KRC_POINT_NONE;
}

/* Also after a failure of the replay: its other partitions have gone on. */
static int end_without_point(struct krc_point_schedule *s, int replayed, krc_error *error)
{
    if (s->trouble.code >= 0 && krc_recorder_check_waiting(s->recorder, 0, &s->trouble) >= 0)
        krc_fail(&s->trouble, KRC_E_BUSY,
                 "no new restore point: the selected partitions were gone, or kept changing");
    if (replayed >= 0)
        s->options.warn(s->options.arg, &s->trouble);
    if (s->options.may_retake && s->options.group != NULL && replayed >= 0 &&
        krc_recorder_has_waiting(s->recorder))
        return KRC_POINT_AWAITED;
    KRC_TRY(krc_recorder_mark_outdated(s->recorder, s->begun_ms, &s->trouble, error));
    return KRC_POINT_NONE;
}

int krc_schedule_end(struct krc_point_schedule *s, int replayed, krc_error *error)
{
    int outcome = save_last_points(s, replayed, error);
    if (outcome < 0) {
        krc_schedule_give_up(s, error);
        return outcome;
    }
    if (s->options.follows)
        return end_following(s, error);
    return outcome == KRC_POINT_NONE ? end_without_point(s, replayed, error) : outcome;
}

/* The run fails anyway, and for the better reason. */
void krc_schedule_give_up(struct krc_point_schedule *s, const krc_error *why)
{
    krc_error ignored;
    (void)!krc_recorder_mark_outdated(s->recorder, s->begun_ms, why, &ignored);
}
