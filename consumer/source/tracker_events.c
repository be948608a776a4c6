/*
 * Raises the events of a partition, and writes their messages.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/decimal.h"
#include "consumer/source/tracker.h"

static struct krc_event event_at(const struct krc_tracker *t, enum krc_event_type type,
                                 int64_t from, int64_t to)
{
    return (struct krc_event){.type = type,
                              .topic = t->place->topic,
                              .partition = t->place->partition,
                              .from = from,
                              .to = to};
}

static struct krc_event note_at(const struct krc_tracker *t, enum krc_kind kind, int64_t from,
                                int64_t to)
{
    struct krc_event note = krc_note_event(kind, t->place->topic, "");
    note.partition = t->place->partition;
    note.from = from;
    note.to = to;
    return note;
}

KRC_PRINTF(3, 4)
static void report(struct krc_tracker *t, struct krc_event event, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(event.message, sizeof event.message, format, args);
    va_end(args);
    t->on_event(t->arg, &event, NULL);
}

KRC_COLD const struct krc_event *
krc_unprotected(struct krc_event *note, const struct krc_topic_partition *place, int64_t offset)
{
    *note = krc_note_event(KRC_KIND_NO_TOPIC_ID, place->topic,
                           "no topic id is known, so krc will not notice if the topic is deleted "
                           "and recreated under the same name");
    note->partition = place->partition;
    note->from = note->to = offset;
    return note;
}

KRC_COLD static void describe_detour(const struct krc_offset_update *u, char *text, size_t size)
{
    snprintf(
        text, size,
        "the records that were read from offset %lld on are gone from the log, and a new history "
        "begins (see krc --help); auto.offset.reset %s offsets %lld to %lld: set "
        "truncation.reset=nearest to continue where the logs diverge",
        (long long)u->divergence, u->to < u->divergence ? "repeats" : "skips",
        (long long)krc_least(u->to, u->divergence),
        (long long)krc_greatest(u->to, u->divergence) - 1);
}

/* Describes what a reset loses, as the end of a sentence. */
KRC_COLD static void describe_loss(const struct krc_offset_update *u, char *text, size_t size)
{
    if (u->cause == KRC_CAUSE_BELOW_START)
        snprintf(
            text, size, "offsets %lld to %lld are lost%s", (long long)u->from, (long long)u->to - 1,
            u->to - u->from == 1 ? ", but a single offset may have been only a transaction marker"
                                 : "");
    else if (u->cause == KRC_CAUSE_TRUNCATED && u->to != u->divergence)
        describe_detour(u, text, size);
    else if (u->cause == KRC_CAUSE_TRUNCATED)
        snprintf(text, size,
                 "the records that were read from there on are gone from the log, and a new "
                 "history begins (see krc --help)%s",
                 u->unsure ? "; the leader epochs of records read before are not known, so there "
                             "may be other records now"
                           : "");
    else if (u->cause == KRC_CAUSE_UNDELETED)
        snprintf(text, size, "its records are saved in a new history");
    else
        snprintf(text, size, "the loss is unknown, and a new history begins (see krc --help)");
}

KRC_COLD void krc_tracker_report_reset(struct krc_tracker *t, const struct krc_offset_update *u)
{
    static const enum krc_event_type types[] = {
        [KRC_CAUSE_NONE] = KRC_EVENT_RESET,           [KRC_CAUSE_BELOW_START] = KRC_EVENT_RESET,
        [KRC_CAUSE_BEYOND_END] = KRC_EVENT_TRUNCATED, [KRC_CAUSE_TRUNCATED] = KRC_EVENT_TRUNCATED,
        [KRC_CAUSE_REPLACED] = KRC_EVENT_TRUNCATED,   [KRC_CAUSE_RECREATED] = KRC_EVENT_RECREATED,
    };
    char loss[300];
    if (u->cause == KRC_CAUSE_RECREATED)
        t->place->topic_id = t->source->topic_id;
    describe_loss(u, loss, sizeof loss);
    struct krc_event event = u->cause == KRC_CAUSE_UNDELETED
                                 ? note_at(t, KRC_KIND_REMARK, u->from, u->to)
                                 : event_at(t, types[u->cause], u->from, u->to);
    if (u->new_history)
        event.account = t->left.account;
    snprintf(event.message, sizeof event.message, "%s: reset from %lld to %lld; %s",
             krc_reset_cause_text(u->cause), (long long)u->from, (long long)u->to, loss);
    t->on_event(t->arg, &event, u);
}

void krc_tracker_report_returned(struct krc_tracker *t)
{
    struct krc_log_offsets log;
    t->source->ops->log_offsets(t->source, &log);
    if (log.log_start_offset < 0 || log.log_start_offset >= t->lost_to)
        return;
    int64_t from = log.log_start_offset > t->lost_from ? log.log_start_offset : t->lost_from;
    report(t, note_at(t, KRC_KIND_REMARK, from, t->lost_to),
           "offsets %lld to %lld, which were counted as lost, are available again: the log start "
           "offset went back to %lld, for example because a new leader has deleted less; to read "
           "them, start at %lld",
           (long long)from, (long long)t->lost_to - 1, (long long)log.log_start_offset,
           (long long)from);
    t->lost_to = from;
}

/* Reports lost offsets, or else warns of an unproven gap. */
KRC_COLD static void report_gap(struct krc_tracker *t, const struct krc_item *item)
{
    bool is_lost = item->fate == KRC_LOST;
    struct krc_event event = is_lost ? event_at(t, KRC_EVENT_LOST, item->from, item->to)
                                     : note_at(t, KRC_KIND_GAP_UNPROVEN, item->from, item->to);
    memcpy(event.message, item->why, strlen(item->why) + 1);
    if (item->missing_file != NULL) {
        event.kind = KRC_KIND_FILE_MISSING;
        event.file = item->missing_file;
    }
    if (!is_lost)
        *item->was_warned = true;
    t->on_event(t->arg, &event, NULL);
}

void krc_tracker_report_passed(struct krc_tracker *t, const struct krc_item *item)
{
    if (item->fate == KRC_LOST || (item->why[0] != '\0' && item->was_warned != NULL))
        report_gap(t, item);
    else if (item->fate == KRC_SKIPPED)
        report(t, event_at(t, KRC_EVENT_SKIPPED, item->from, item->to),
               "skipped up to offset %lld: %s", (long long)item->to, item->why);
    else if (item->is_misjudged)
        report(t, event_at(t, KRC_EVENT_MISJUDGED, item->misjudged_from, item->from), "%s",
               item->why);
    else if (item->why[0] != '\0')
        report(t, note_at(t, KRC_KIND_REMARK, item->from, item->to), "%s", item->why);
}

KRC_COLD void krc_tracker_report_end(struct krc_tracker *t)
{
    int64_t at = t->offsets.position;
    struct krc_event event = note_at(t, KRC_KIND_NOT_AS_ASKED, at, at);
    if (t->reported_end == at)
        return;
    t->reported_end = at;
    for (int i = 0; t->source->ops->remark(t->source, i, &event); i++) {
        if (event.type != KRC_EVENT_NOTE && krc_event_kind(&event) == KRC_KIND_NOT_AS_ASKED)
            event.kind = KRC_KIND_OTHER;
        t->on_event(t->arg, &event, NULL);
        event = note_at(t, KRC_KIND_NOT_AS_ASKED, at, at);
    }
    /* This event has no formatted message, because it follows each batch of a live topic. */
    event = event_at(t, KRC_EVENT_CAUGHT_UP, at, at);
    *krc_put_decimal((uint8_t *)stpcpy(event.message, "the end, at offset "), at) = '\0';
    t->on_event(t->arg, &event, NULL);
}

KRC_COLD void krc_tracker_report_recreated(struct krc_tracker *t)
{
    report(t, event_at(t, KRC_EVENT_RECREATED, -1, -1),
           "the topic was recreated: the seek is in the new topic, and a new history "
           "begins (see krc --help)");
}
