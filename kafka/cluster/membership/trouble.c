/*
 * The errors and notes of a member.
 */
#include "kafka/cluster/membership/trouble.h"

#include <stdio.h>
#include <string.h>

#include "kafka/cluster/membership/unassigned.h"

static bool may_be_denied(const struct krc_membership *member, const char *name)
{
    const struct krc_topic *topic = krc_topic_find(member->metadata, krc_bytes_of(name));
    return topic->error_code == KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED || topic->is_omitted;
}

/* Lists the first few subscribed topics, or only those that the metadata hides.  Returns how many
 * there are. */
static size_t list_topics(const struct krc_membership *member, bool only_denied, char *text,
                          size_t size)
{
    enum { NAMES_MAX = 5 };
    size_t count = 0;
    *text = '\0';
    for (size_t i = 0; i < member->topic_count; i++) {
        size_t len = strlen(text);
        if (only_denied && !may_be_denied(member, member->topics[i]))
            continue;
        if (++count <= NAMES_MAX + 1)
            snprintf(text + len, size - len, "%s%s", count > 1 ? ", " : "",
                     count > NAMES_MAX ? "..." : member->topics[i]);
    }
    return count;
}

/* The coordinator does not say which topic it has refused.  It checks only Describe, but the fetches
 * need Read, which implies that. */
static int explain_denied_topics(const struct krc_membership *member, krc_error *error)
{
    char names[260];
    size_t denied = list_topics(member, true, names, sizeof names);
    size_t count = denied > 0 ? denied : list_topics(member, false, names, sizeof names);
    return krc_fail(error, KRC_E_REFUSED,
                    "cannot join group %s: %s (not authorized for %s %s: grant Read on %s)",
                    member->settings.group, krc_kafka_error_name(member->error_code),
                    count == 1   ? "topic"
                    : denied > 0 ? "the topics"
                                 : "one of the topics",
                    names, count == 1 ? "it" : "them");
}

static int explain_refusal(const struct krc_membership *member, krc_error *error)
{
    if (member->request.rc == KRC_E_UNSUPPORTED && !member->settings.is_classic)
        return krc_fail(error, KRC_E_UNSUPPORTED,
                        "cannot join group %s with group.protocol=consumer, which needs Kafka 4.0; "
                        "use group.protocol=classic",
                        member->settings.group);
    if (member->request.rc == KRC_E_UNSUPPORTED) {
        int rc = krc_request_explain(&member->request, error);
        krc_error_in(error, "cannot join group %s", member->settings.group);
        return rc;
    }
    if (member->error_code == KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED && member->topic_count > 0)
        return explain_denied_topics(member, error);
    bool is_denied = member->error_code == KRC_KAFKA_GROUP_AUTHORIZATION_FAILED;
    return krc_fail(error, KRC_E_REFUSED, "cannot join group %s: %s (%s)", member->settings.group,
                    krc_kafka_error_name(member->error_code),
                    member->why[0] != '\0' && !is_denied
                        ? member->why
                        : krc_refusal_text(member->request.api->id, member->error_code));
}

int krc_member_explain(const struct krc_membership *member, krc_error *error)
{
    bool is_denied = member->error_code == KRC_KAFKA_GROUP_AUTHORIZATION_FAILED;
    return krc_error_set_kind(is_denied ? KRC_KIND_GROUP_DENIED : KRC_KIND_MEMBER_REJECTED,
                              explain_refusal(member, error), error);
}

/* Reports a late poll once, so that the application knows why it lost its partitions. */
void krc_member_note_late(struct krc_membership *member)
{
    char text[200];
    snprintf(text, sizeof text,
             "no poll within max.poll.interval.ms (%lld): leaving the group until the next poll",
             (long long)member->settings.max_poll_interval_ms);
    if (!member->noted_late)
        krc_note(member->link, KRC_KIND_POLL_LATE, "", text);
    member->noted_late = true;
}

void krc_member_note_expiry(const struct krc_membership *member)
{
    const struct krc_lease *lease = &member->lease;
    char text[300];
    snprintf(text, sizeof text, "the group's session is over (session.timeout.ms=%lld): %s",
             (long long)lease->session_ms,
             lease->asked_ms < krc_lease_end_ms(lease)
                 ? "the coordinator has confirmed no heartbeat; joining again"
                 : "no heartbeat was sent; if a handler takes so long, set heartbeat.thread=true "
                   "or call krc_keep_alive");
    krc_note(member->link, KRC_KIND_SESSION_EXPIRED, "", text);
}

static bool is_stalled(const struct krc_membership *member, char *why, size_t size)
{
    const struct krc_request *request = &member->request;
    bool is_joining = member->state == KRC_MEMBER_JOINING || member->state == KRC_MEMBER_SYNCING;
    bool has_none = member->pattern_count > 0 && member->topic_count == 0;
    *why = '\0';
    if (has_none && krc_membership_owns(member->state))
        snprintf(why, size, "no topic matches the pattern");
    else if ((is_joining || member->state == KRC_MEMBER_STABLE) && member->last_error != 0)
        snprintf(why, size, "%s failed: %s (%s)", request->api->name,
                 krc_kafka_error_name(member->last_error),
                 krc_kafka_error_text(member->last_error));
    else if (is_joining && request->state == KRC_REQUEST_SENT && member->settings.is_classic)
        snprintf(why, size, "rebalancing: %s",
                 request->api->id == KRC_API_SYNC_GROUP
                     ? "waiting for the leader's assignment"
                     : "waiting for other members to rejoin, or "
                       "for the sessions of killed ones to time out");
    else if (member->state == KRC_MEMBER_STABLE && krc_member_checks_unassigned(member))
        snprintf(why, size,
                 "waiting for DescribeGroups, to see whether all partitions are assigned");
    else if (member->state == KRC_MEMBER_YIELDING || member->state == KRC_MEMBER_RETURNING)
        snprintf(why, size,
                 "rebalancing: the group waits until this member has finished its "
                 "batches of revoked partitions");
    else if (member->unresolved > 0)
        snprintf(why, size, "assigned partitions are not in the metadata yet");
    return *why != '\0';
}

/* Reports, once, that the member has no partitions.  A handover takes up to two heartbeats. */
static void note_if_idle(struct krc_membership *member)
{
    enum { PATIENCE_MIN_MS = 5000 };
    int64_t now_ms = member->link->now_ms;
    char text[480];
    if (member->idle_note_ms == INT64_MAX && member->owned_count == 0)
        return;
    if (member->owned_count > 0 || member->state != KRC_MEMBER_STABLE ||
        member->stall.note_ms != 0 || member->metadata->missing > 0) {
        member->idle_note_ms = 0;
    } else if (member->idle_note_ms == 0) {
        member->idle_note_ms = now_ms + PATIENCE_MIN_MS + 2 * (int64_t)member->interval_ms;
    } else if (now_ms >= member->idle_note_ms) {
        member->idle_note_ms = INT64_MAX;
        snprintf(text, sizeof text,
                 "group %.200s has assigned no partitions to this member, because other members "
                 "have them all: it gets records only when one of them leaves, or when the "
                 "session of a killed one expires; to read the same records, use another group.id",
                 member->settings.group);
        krc_note(member->link, KRC_KIND_IDLE, "", text);
    }
}

void krc_member_look(struct krc_membership *member, struct krc_stall_scan *scan)
{
    char why[300];
    if (is_stalled(member, why, sizeof why))
        krc_stall_found(scan, &member->stall, "", "group %s: %s", member->settings.group, why);
    else
        krc_stall_clear(scan, &member->stall);
    if (scan->text == NULL)
        note_if_idle(member);
}
