/* Has the end of a catching up judged, as that of any other run (consumer/run_end.c). */
#include "consumer/read/private.h"

/* Doubts are recorded only once, because a busy topic would always give new ones. */
bool krc_judge_catching_up(krc *handle)
{
    if (handle->end.step != KRC_RUN_READS || handle->client == NULL)
        return krc_judge_run(handle);
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        if (a->state == KRC_ASSIGNED_OPEN && !a->paused)
            krc_doubt_present_end(&handle->ending, a->tracker.source, krc_next_to_deliver(a),
                                  a->reading.first_high);
    return krc_judge_run(handle);
}

int krc_retry_refused(krc *handle, krc_error *error)
{
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next) {
        if (a->state != KRC_ASSIGNED_DONE || a->failure != KRC_E_REFUSED || a->topic == NULL)
            continue;
        a->reading.refused_at = a->tracker.offsets.position;
        KRC_TRY(krc_assigned_continue(a, error));
    }
    return KRC_OK;
}

bool krc_is_refused_again(const krc *handle, const krc_error *failure)
{
    const struct krc_assigned_partition *a =
        failure->code == KRC_E_REFUSED
            ? krc_find_assigned(handle, failure->topic, failure->partition)
            : NULL;
    return a != NULL && a->state == KRC_ASSIGNED_DONE &&
           a->reading.refused_at == a->tracker.offsets.position;
}
