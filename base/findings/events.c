/* Converts a consumer's events, errors and accounts into findings. */
#include <stdio.h>

#include "base/findings/findings.h"
#include "base/kind.h"

/* The switch has no default, so the compiler asks for a decision about each new kind. */
static enum krc_found found_of_note(const struct krc_event *event)
{
    switch (krc_event_kind(event)) {
    case KRC_KIND_UNREACHABLE:
    case KRC_KIND_AUTHENTICATION:
    case KRC_KIND_TOPIC_DENIED:
    case KRC_KIND_GROUP_DENIED:
    case KRC_KIND_STALLED:
    case KRC_KIND_BUFFER_FULL:
    case KRC_KIND_COMMIT_HELD:
        return KRC_FOUND_STALLED;
    case KRC_KIND_STORE_UPGRADED:
        return KRC_FOUND_STORE_UPGRADED;
    case KRC_KIND_WINDOW_UNPROVEN:
        return KRC_FOUND_WINDOW_UNPROVEN;
    case KRC_KIND_GAP_UNPROVEN:
        return KRC_FOUND_GAP_UNPROVEN;
    case KRC_KIND_NULL_ROWS:
        return KRC_FOUND_NULL_FIELDS;
    case KRC_KIND_FIELDS_DROPPED:
    case KRC_KIND_DELIMITER_IN_VALUE:
    case KRC_KIND_NO_TIME:
        return KRC_FOUND_VALUES_WRONG;
    case KRC_KIND_COLUMNS_CHANGED:
        return KRC_FOUND_COLUMNS_CHANGED;
    case KRC_KIND_END_INCOMPLETE:
        return KRC_FOUND_END_NOT_REACHED;
    case KRC_KIND_IDLE: /* a topic is idle only because a transaction hangs */
        return *event->topic != '\0' ? KRC_FOUND_STALLED : KRC_FOUND_NOTE;
    case KRC_KIND_REMARK:
    case KRC_KIND_PROPERTY_IGNORED: /* one file of properties may serve several programs */
    case KRC_KIND_NO_TOPIC_ID:
    case KRC_KIND_BEYOND_END:
    case KRC_KIND_OPEN_TRANSACTION:
        return KRC_FOUND_NOTE;
    case KRC_KIND_MEMBER_REJECTED:
    case KRC_KIND_POLL_LATE:
    case KRC_KIND_SESSION_EXPIRED:
    case KRC_KIND_COMMIT_FAILED:
    case KRC_KIND_NOT_RENEWED:
    case KRC_KIND_EVENTS_DROPPED:
    case KRC_KIND_SMALL_FILES:
    case KRC_KIND_NO_SCHEMAS:
    case KRC_KIND_UNPROVEN:
    case KRC_KIND_LEFT_OUT:
    case KRC_KIND_FILE_MISSING:
    case KRC_KIND_MANIFEST_OUTDATED:
    case KRC_KIND_FINDING:
    case KRC_KIND_OTHER_START:
    case KRC_KIND_PASSED_OVER:
    case KRC_KIND_NOT_ATOMIC:
    case KRC_KIND_OTHER_CLUSTER:
    case KRC_KIND_UNUSABLE_SCHEMA:
    case KRC_KIND_SCHEMA_WARNING:
    case KRC_KIND_LIKELY_BUG:
    case KRC_KIND_NOT_AS_ASKED:
        break;
    }
    return KRC_FOUND_WARNING;
}

/* Returns KRC_FOUND_KINDS if the finding depends on the type of the event instead. */
static enum krc_found found_in_archive(enum krc_kind kind)
{
    switch (kind) {
    case KRC_KIND_UNPROVEN:
        return KRC_FOUND_ARCHIVE_UNPROVEN;
    case KRC_KIND_LEFT_OUT:
        return KRC_FOUND_LEFT_OUT;
    case KRC_KIND_FILE_MISSING:
        return KRC_FOUND_FILE_MISSING;
    case KRC_KIND_MANIFEST_OUTDATED:
        return KRC_FOUND_MANIFEST_OUTDATED;
    default:
        return KRC_FOUND_KINDS;
    }
}

enum krc_found krc_found_of_event(const struct krc_event *event)
{
    enum krc_found kind = found_in_archive(krc_event_kind(event));
    if (kind != KRC_FOUND_KINDS)
        return kind;
    switch (event->type) {
    case KRC_EVENT_NOTE:
        return found_of_note(event);
    case KRC_EVENT_LOST:
        return KRC_FOUND_OFFSETS_LOST;
    case KRC_EVENT_RESET:
        return KRC_FOUND_OFFSET_RESET;
    case KRC_EVENT_SKIPPED:
        return KRC_FOUND_OFFSETS_SKIPPED;
    case KRC_EVENT_TRUNCATED:
    case KRC_EVENT_RECREATED:
        return KRC_FOUND_HISTORY_CHANGED;
    case KRC_EVENT_MISJUDGED:
        return KRC_FOUND_TRANSACTION_MISJUDGED;
    case KRC_EVENT_INCOMPLETE:
        return KRC_FOUND_LOG_UNPROVEN;
    case KRC_EVENT_CAUGHT_UP:
    case KRC_EVENT_ASSIGNED:
    case KRC_EVENT_REVOKED:
    case KRC_EVENT_FENCED:
        break;
    }
    return KRC_FOUND_NOTE;
}

struct krc_spot krc_spot_of_event(const struct krc_event *event)
{
    return event->from > 0 || event->to > 0
               ? KRC_IN_OFFSETS(event->topic, event->partition, event->from, event->to)
               : KRC_IN_PARTITION(event->topic, event->partition);
}

void krc_tell_event(krc_findings *findings, enum krc_found kind, const struct krc_event *event)
{
    char text[sizeof event->message + 300];
    struct krc_spot spot = krc_spot_of_event(event);
    if (event->partition >= 0)
        snprintf(text, sizeof text, "%s-%d: %s", event->topic, (int)event->partition,
                 event->message);
    else
        snprintf(text, sizeof text, "%s%s%s", event->topic, event->topic[0] != '\0' ? ": " : "",
                 event->message);
    krc_findings_add(findings, kind,
                     (struct krc_finding){.message = text,
                                          .topic = spot.topic,
                                          .partition = spot.partition,
                                          .from = spot.from,
                                          .to = spot.to,
                                          .file = event->file,
                                          .event = event});
}

void krc_findings_add_event(krc_findings *findings, const struct krc_event *event)
{
    if (event->type != KRC_EVENT_CAUGHT_UP && krc_event_kind(event) != KRC_KIND_FINDING)
        krc_tell_event(findings, krc_found_of_event(event), event);
}

enum krc_found krc_found_of_failure(const krc_error *error)
{
    return error->code == KRC_E_CORRUPT ? KRC_FOUND_FILE_DAMAGED : KRC_FOUND_ERROR;
}

void krc_tell_error(krc_findings *findings, enum krc_found kind, const krc_error *error)
{
    krc_findings_add(findings, kind,
                     (struct krc_finding){.message = error->message,
                                          .topic = error->topic,
                                          .partition = error->partition,
                                          .from = error->offset,
                                          .to = -1,
                                          .error = error});
}

/* The error at the end of a run only sums up its notes and earlier errors. */
void krc_findings_add_error(krc_findings *findings, const krc_error *error)
{
    if (error->code == KRC_E_INCOMPLETE && error->kind != KRC_KIND_REMARK &&
        krc_findings_verdict(findings, false) != KRC_OUTCOME_COMPLETE)
        return;
    krc_tell_error(findings,
                   error->code == KRC_E_INCOMPLETE ? KRC_FOUND_END_NOT_REACHED
                                                   : krc_found_of_failure(error),
                   error);
}

void krc_findings_add_account(krc_findings *findings, const char *topic, int32_t partition,
                              const struct krc_account *account)
{
    if ((account->lost > 0 || account->skipped > 0) &&
        krc_findings_verdict(findings, false) == KRC_OUTCOME_COMPLETE)
        krc_tell(findings, account->lost > 0 ? KRC_FOUND_OFFSETS_LOST : KRC_FOUND_OFFSETS_SKIPPED,
                 KRC_IN_OFFSETS(topic, partition, account->from, account->to),
                 "%s-%d: %lld offsets are lost, and %lld were skipped", topic, (int)partition,
                 (long long)account->lost, (long long)account->skipped);
}
