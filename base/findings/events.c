/* Converts a consumer's events, errors and accounts into findings. */
#include <krc-bindings.h>
#include <stdio.h>

#include "base/findings/findings.h"
#include "base/kind.h"

#define CASE_OF_KIND(name) case KRC_KIND_##name:
#define CASE_OF_EVENT(name) case KRC_EVENT_##name:
#define NO_CASE(name)
#define RETURN_ROW(symbol, name, severity, cases, cause, cure) cases return KRC_FOUND_##symbol;

/* The switches have no default, so the compiler asks for a row for each new kind and type. */
enum krc_found krc_found_of_event(const struct krc_event *event)
{
    if (event->kind == KRC_KIND_IDLE && event->topic[0] == '\0')
        return KRC_FOUND_NOTE; /* only a single topic is idle because a transaction hangs */
    if (event->kind == KRC_KIND_REMARK)
        switch (event->type) {
            KRC_FINDING_TABLE(RETURN_ROW, NO_CASE, CASE_OF_EVENT)
        }
    switch (event->kind) {
        KRC_FINDING_TABLE(RETURN_ROW, CASE_OF_KIND, NO_CASE)
    }
    return KRC_FOUND_WARNING;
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
