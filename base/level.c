/* Assigns log levels to errors and events. */
#include <krc.h>

static enum krc_level level_of(enum krc_kind kind)
{
#define LEVEL(name, level, text) level,
    static const enum krc_level levels[] = {KRC_KINDS(LEVEL)};
#undef LEVEL
    return (size_t)kind < sizeof levels / sizeof *levels ? levels[kind] : KRC_LEVEL_ERROR;
}

enum krc_level krc_error_level(const krc_error *error)
{
    if (error->code >= 0)
        return KRC_LEVEL_DEBUG;
    if (krc_error_kind(error) != KRC_KIND_OTHER)
        return level_of(krc_error_kind(error));
    switch (error->code) {
    case KRC_E_MISMATCH:
        return KRC_LEVEL_FATAL;
    case KRC_E_BUSY:
    case KRC_E_TIMEOUT:
    case KRC_E_FENCED:
    case KRC_E_INTERRUPTED:
        return KRC_LEVEL_WARNING;
    default:
        return KRC_LEVEL_ERROR;
    }
}

enum krc_level krc_event_level(const struct krc_event *event)
{
    switch (event->type) {
    case KRC_EVENT_NOTE:
        return level_of(krc_event_kind(event));
    case KRC_EVENT_CAUGHT_UP:
        return KRC_LEVEL_DEBUG;
    case KRC_EVENT_ASSIGNED:
    case KRC_EVENT_REVOKED:
        return KRC_LEVEL_INFO;
    case KRC_EVENT_FENCED:
        return KRC_LEVEL_WARNING;
    default:
        return KRC_LEVEL_ERROR;
    }
}
