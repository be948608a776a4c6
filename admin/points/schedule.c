/*
 * The records are worth saving without a point, so the lack of one is a warning.  The archive
 * keeps it for the restore, which would else take an older point for the end of the backup.
 */
#include "admin/points/schedule.h"

#include "base/bytes.h"
#include "base/clock.h"

enum { PUBLISH_EVERY_MS = 250, POINT_PATIENCE_MS = 20 * 60 * 1000 };

/* Says each trouble once, until a proven point is saved. */
static void note_point_trouble(struct krc_point_schedule *s, int rc, const krc_error *error)
{
    if (rc >= 0 || rc == KRC_E_INTERRUPTED || rc == s->trouble.code)
        return;
    s->trouble = *error;
    s->options.warn(s->options.arg, error);
}

/* Returns enum krc_point_outcome. */
static int publish_and_tell(struct krc_point_schedule *s, krc_error *error)
{
    int outcome = krc_recorder_publish(s->recorder, error);
    if (outcome == KRC_POINT_PROVEN)
        s->trouble.code = KRC_OK;
    else if (outcome == KRC_POINT_UNPROVEN)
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
    int rc = krc_recorder_check_waiting(s->recorder, POINT_PATIENCE_MS, &why);
    if (rc < 0 && rc != s->trouble.code)
        KRC_TRY(krc_recorder_admit_lack(s->recorder, INT64_MAX, &why, error));
    return krc_return(rc, &why, error);
}

/* Taking points gets at most a quarter of the time.  A single slow one does not count: it may have
 * waited for a broker to return. */
void krc_schedule_take(struct krc_point_schedule *s)
{
    krc_error error;
    int64_t begun_ms = krc_monotonic_ms();
    if (!s->options.follows || begun_ms < s->take_ms)
        return;
    int rc = krc_recorder_take(s->recorder, &error);
    if (rc >= 0)
        rc = check_held_up(s, &error);
    note_point_trouble(s, rc, &error);
    int64_t taking_ms = rc >= 0 ? krc_monotonic_ms() - begun_ms : 0;
    int64_t period_ms = 4 * krc_least(taking_ms, s->taking_ms);
    s->taking_ms = taking_ms;
    s->take_ms = begun_ms + (period_ms > KRC_POINT_EVERY_MS ? period_ms : KRC_POINT_EVERY_MS);
}

void krc_schedule_publish(struct krc_point_schedule *s)
{
    krc_error error;
    if (!s->options.follows || krc_monotonic_ms() < s->publish_ms)
        return;
    int rc = publish_and_tell(s, &error);
    note_point_trouble(s, rc, &error);
    s->publish_ms = krc_monotonic_ms() + (rc < 0 ? KRC_POINT_EVERY_MS : PUBLISH_EVERY_MS);
}

/* If the applications stand still by now, the end of the replay is a point, too.  Returns the outcome
 * of the newest point that was saved. */
static int save_last_points(struct krc_point_schedule *s, int replayed, krc_error *error)
{
    KRC_TRY(krc_recorder_read_journals(s->recorder, error));
    int earlier = publish_and_tell(s, error);
    bool is_promising =
        earlier == KRC_POINT_PROVEN || (earlier == KRC_POINT_NONE && s->options.follows);
    if (replayed < 0 || !is_promising || krc_recorder_take(s->recorder, error) < 0)
        return earlier;
    int last = publish_and_tell(s, error);
    return last == KRC_POINT_NONE ? earlier : last;
}

int krc_schedule_end(struct krc_point_schedule *s, int replayed, krc_error *error)
{
    int outcome = save_last_points(s, replayed, error);
    KRC_TRY(outcome);
    if (s->options.follows)
        note_point_trouble(s, krc_recorder_check_waiting(s->recorder, KRC_POINT_EVERY_MS, error),
                           error);
    if (s->options.follows || outcome != KRC_POINT_NONE || replayed < 0 ||
        (s->trouble.code >= 0 && krc_recorder_check_waiting(s->recorder, 0, &s->trouble) >= 0))
        return KRC_OK;
    s->options.warn(s->options.arg, &s->trouble);
    return krc_recorder_admit_lack(s->recorder, s->begun_ms, &s->trouble, error);
}
