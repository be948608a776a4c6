/*
 * Applies auto.offset.reset: it turns the result of a look-up into the state machine's next event.
 */
#include "offsets/offsets.h"

static struct krc_offset_event by_policy(enum krc_reset_policy policy, enum krc_reset_cause cause,
                                         enum krc_offset_event_type nearest)
{
    static const enum krc_offset_event_type names[] = {
        [KRC_RESET_EARLIEST] = KRC_ON_RESET_START,
        [KRC_RESET_LATEST] = KRC_ON_RESET_END,
        [KRC_RESET_NONE] = KRC_ON_RESET_REFUSED,
        [KRC_RESET_BY_DURATION] = KRC_ON_RESET_TIME,
    };
    return (struct krc_offset_event){
        .type = policy == KRC_RESET_NEAREST || policy == KRC_RESET_WHOLE ? nearest : names[policy],
        .cause = cause,
        .offset = -1,
        .epoch = -1,
    };
}

struct krc_offset_event krc_offset_event_for_stored(enum krc_reset_policy policy, bool found,
                                                    bool same_topic, int64_t offset, int32_t epoch)
{
    struct krc_offset_event event;
    if (!found)
        return by_policy(policy, KRC_CAUSE_NONE, KRC_ON_RESET_START);
    if (!same_topic) {
        event = by_policy(policy, KRC_CAUSE_RECREATED, KRC_ON_RESET_START);
        event.offset = offset;
        event.epoch = epoch;
        return event;
    }
    return (struct krc_offset_event){
        .type = epoch < 0 ? KRC_ON_STORED_NO_EPOCH : KRC_ON_STORED,
        .offset = offset,
        .epoch = epoch,
    };
}

struct krc_offset_event krc_offset_event_for_range(const struct krc_offsets *offsets,
                                                   enum krc_reset_policy policy, int64_t log_start,
                                                   int64_t log_end)
{
    struct krc_offset_event event = {.type = KRC_ON_INSIDE};
    if (offsets->position < log_start) {
        event = by_policy(policy, KRC_CAUSE_BELOW_START, KRC_ON_RESET_START);
    } else if (offsets->position > log_end) {
        event = by_policy(policy, KRC_CAUSE_BEYOND_END,
                          policy == KRC_RESET_WHOLE ? KRC_ON_RESET_START : KRC_ON_RESET_HERE);
        event.offset = log_end;
    }
    if (event.type == KRC_ON_RESET_START) { /* the log start offset is known, so skip its lookup */
        event.type = KRC_ON_RESET_HERE;
        event.offset = log_start;
    }
    return event;
}

/* Returns the event for a log that diverges from the records read at `offset`, after a record of
 * leader epoch `epoch`. */
static struct krc_offset_event diverges_at(enum krc_reset_policy policy, int64_t offset,
                                           int32_t epoch)
{
    struct krc_offset_event event = by_policy(policy, KRC_CAUSE_TRUNCATED, KRC_ON_RESET_HERE);
    event.offset = offset;
    event.epoch = epoch;
    return event;
}

static int64_t lower(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* Returns the event for a truncated log that has the earlier epoch `found` in place of the requested one. */
static struct krc_offset_event diverges_before(const struct krc_offsets *offsets,
                                               enum krc_reset_policy policy, int32_t found,
                                               int64_t end)
{
    int64_t read_to;
    int32_t read = krc_epochs_floor(&offsets->epochs, found, &read_to);
    int64_t agreed = lower(lower(end, read_to), offsets->agreed);
    bool decided = read == found || read < 0;
    struct krc_offset_event event =
        diverges_at(policy, agreed, decided && agreed == end ? found : read);
    if (!decided && policy != KRC_RESET_NONE)
        event.type = KRC_ON_DIVERGED;
    event.unsure = read < 0 && (offsets->epochs.incomplete || offsets->epochs.count == 0);
    return event;
}

struct krc_offset_event krc_offset_event_for_epoch_end(const struct krc_offsets *offsets,
                                                       enum krc_reset_policy policy, int32_t found,
                                                       int64_t end)
{
    int32_t asked = offsets->asked_epoch;
    int64_t agreed = offsets->agreed;
    bool is_last = asked == krc_offsets_last_epoch(offsets);
    if (end < 0 || found < 0 || found > asked)
        return is_last ? (struct krc_offset_event){.type = KRC_ON_EPOCH_UNKNOWN}
                       : diverges_at(policy, agreed, asked);
    if (!is_last || end < agreed)
        return found == asked ? diverges_at(policy, lower(end, agreed), asked)
                              : diverges_before(offsets, policy, found, end);
    if (found == asked || krc_epochs_start_after(&offsets->epochs, found, agreed) == end)
        return (struct krc_offset_event){.type = KRC_ON_VALID};
    return (struct krc_offset_event){.type = KRC_ON_EPOCH_MISSING, .offset = end, .epoch = found};
}

struct krc_offset_event krc_offset_event_for_next_batch(const struct krc_offsets *offsets,
                                                        enum krc_reset_policy policy,
                                                        int64_t base_offset)
{
    if (base_offset >= offsets->found_end)
        return (struct krc_offset_event){.type = KRC_ON_VALID};
    return diverges_before(offsets, policy, offsets->found_epoch, offsets->found_end);
}

const char *krc_reset_cause_text(enum krc_reset_cause cause)
{
    switch (cause) {
    case KRC_CAUSE_NONE:
        return "no committed offset";
    case KRC_CAUSE_BELOW_START:
        return "the offset is before the log start offset";
    case KRC_CAUSE_BEYOND_END:
        return "the offset is after the log end offset";
    case KRC_CAUSE_TRUNCATED:
        return "the log was truncated: the offset's leader epoch ends before the offset";
    case KRC_CAUSE_REPLACED:
        return "the log has other records than were read, as after a return to a snapshot";
    case KRC_CAUSE_UNDELETED:
        return "the log start offset went back";
    case KRC_CAUSE_RECREATED:
        return "the topic was recreated: its topic id changed";
    }
    return "";
}
