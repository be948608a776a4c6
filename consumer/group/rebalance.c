/*
 * Assigns and revokes a member's partitions, both with a coordinator and without one.
 */
#include <stdio.h>

#include "base/vec.h"
#include "consumer/group/private.h"

/* ---- Events --------------------------------------------------------------------------------- */

static void push_group_event(krc *handle, const struct krc_event *event)
{
    krc_push_event(handle, event);
    handle->has_group_events = true;
}

static int add_to_set(krc *handle, struct krc_assignment_entry entry, krc_error *error)
{
    if (handle->set.state != KRC_SET_GROWING)
        handle->set.count = 0;
    KRC_TRY(KRC_GROW(handle->set.entries, handle->set.count, error));
    handle->set.entries[handle->set.count++] = entry;
    handle->set.state = KRC_SET_GROWING;
    handle->has_group_events = true;
    return KRC_OK;
}

int krc_report_moved(krc *handle, enum krc_event_type type, const char *topic, int32_t partition,
                     krc_error *error)
{
    static const char *const texts[] = {
        [KRC_EVENT_ASSIGNED] = "assigned by the group",
        [KRC_EVENT_REVOKED] = ("the group assigns it to another member: offsets that are "
                               "acknowledged by the next krc_poll are committed first"),
        [KRC_EVENT_FENCED] = ("this member has lost the partition; its next owner gets the records "
                              "that were not committed"),
    };
    bool goes = type != KRC_EVENT_ASSIGNED;
    if (handle->config->reports_sets)
        return add_to_set(handle, (struct krc_assignment_entry){topic, partition, goes, goes},
                          error);
    struct krc_event event = {.type = type, .topic = topic, .partition = partition};
    snprintf(event.message, sizeof event.message, "%s", texts[type]);
    push_group_event(handle, &event);
    return KRC_OK;
}

static int by_place(const void *left, const void *right)
{
    const struct krc_assignment_entry *a = left, *b = right;
    int order = strcmp(a->topic, b->topic);
    return order != 0 ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

bool krc_report_set(krc *handle, enum krc_event_type type, bool even_if_empty)
{
    if (handle->set.state == KRC_SET_GROWING)
        qsort(handle->set.entries, handle->set.count, sizeof *handle->set.entries, by_place);
    else if (even_if_empty && handle->config->reports_sets)
        handle->set.count = 0;
    else
        return false;
    handle->set.state = type == KRC_EVENT_ASSIGNED ? KRC_SET_ASSIGNED : KRC_SET_GIVEN_UP;
    struct krc_event event = {.type = type, .topic = "", .partition = -1};
    snprintf(event.message, sizeof event.message, "the group has %s %zu partition%s",
             type == KRC_EVENT_FENCED ? "taken away" : krc_event_name(type), handle->set.count,
             handle->set.count == 1 ? "" : "s");
    push_group_event(handle, &event);
    return true;
}

size_t krc_list_rebalance(const krc *handle, struct krc_assignment_entry *entries, size_t capacity)
{
    for (size_t i = 0; i < capacity && i < handle->set.count; i++)
        entries[i] = handle->set.entries[i];
    return handle->set.count;
}

/* ---- Assigned and revoked ------------------------------------------------------------------- */

int krc_accept_assigned(krc *handle, struct krc_topic *topic, const struct krc_log_place *log,
                        int32_t partition, bool is_new, krc_error *error)
{
    struct krc_assigned_partition *a;
    KRC_TRY(krc_add_assigned(handle, topic, log, partition, KRC_STORED, KRC_NO_END, &a, error));
    a->is_new = is_new;
    handle->seen_generation = 0;
    int rc = krc_report_moved(handle, KRC_EVENT_ASSIGNED, a->place.topic, partition, error);
    if (rc < 0)
        krc_drop_assigned(a);
    return rc;
}

/*
 * Returns whether a revoked partition must stay for now.  The application must have had a chance to
 * see the event, and to return its batches.
 */
static bool is_needed(const krc *handle, const struct krc_assigned_partition *assigned)
{
    if (handle->has_group_events && assigned->revocation == KRC_REVOKE_REPORTED)
        return true;
    if (krc_is_sending_named(handle))
        return true;
    if (handle->config->is_garbage_collected)
        return false;
    for (const struct krc_batch *batch = handle->out; batch != NULL; batch = batch->next)
        if (batch->assigned == assigned)
            return true;
    return false;
}

/*
 * A revocation notifies the application, waits until it holds no batch, and commits what it has
 * acknowledged.  The partition's next owner gets the remaining records again.
 */
int krc_revoke_assigned(struct krc_assigned_partition *assigned, krc_error *error)
{
    krc *handle = assigned->krc;
    if (assigned->revocation == KRC_REVOKE_NONE) {
        KRC_TRY(krc_report_moved(handle, KRC_EVENT_REVOKED, assigned->place.topic,
                                 assigned->place.partition, error));
        assigned->revocation = KRC_REVOKE_REPORTED;
        krc_assigned_pause(assigned, true);
        return 0;
    }
    if (is_needed(handle, assigned) || assigned->revocation == KRC_REVOKE_COMMITTING)
        return 0;
    if (!krc_commits_at(handle, KRC_AT_REVOCATION))
        return !krc_is_committing(handle);
    if (assigned->revocation == KRC_REVOKE_TRIED ||
        krc_committable(assigned, KRC_COMMIT_ACKNOWLEDGED).mark.offset < 0)
        return 1;
    assigned->revocation = KRC_REVOKE_WILL_COMMIT;
    return 0;
}

int krc_revoke_all(krc *handle, krc_error *error)
{
    for (struct krc_assigned_partition *a = handle->assigned, *next; a != NULL; a = next) {
        next = a->next;
        int may_go = krc_revoke_assigned(a, error);
        KRC_TRY(may_go);
        if (may_go)
            krc_assigned_remove(a);
    }
    return KRC_OK;
}

/* The partitions are given up even if their commit has failed. */
static void end_revocations(void *arg, const krc_error *result)
{
    const krc *handle = arg;
    (void)result;
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        if (a->revocation == KRC_REVOKE_COMMITTING)
            a->revocation = KRC_REVOKE_TRIED;
}

void krc_commit_revoked(krc *handle)
{
    bool any = false, has_store = handle->store != NULL;
    krc_error error;
    for (const struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        any |= a->revocation == KRC_REVOKE_WILL_COMMIT;
    if (!any || (!has_store && !krc_commit_may_begin(handle)))
        return;
    int rc = has_store
                 ? krc_commit_now(handle, KRC_COMMIT_REVOKED, &error)
                 : krc_commit_begin(handle, KRC_COMMIT_REVOKED, end_revocations, handle, &error);
    for (struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next)
        if (a->revocation == KRC_REVOKE_WILL_COMMIT)
            a->revocation = rc < 0 || has_store ? KRC_REVOKE_TRIED : KRC_REVOKE_COMMITTING;
    if (rc < 0)
        krc_note_kind(handle, KRC_KIND_COMMIT_FAILED, "", error.message);
}
