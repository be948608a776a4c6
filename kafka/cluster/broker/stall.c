/* Reports or describes persistent errors. */
#include "kafka/cluster/broker/stall.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum { STALL_NOTES_MAX = 8 };

void krc_stall_describe(struct krc_stall_scan *scan, const char *topic, const char *sentence)
{
    size_t len = strlen(scan->text);
    snprintf(scan->text + len, scan->size - len, "%s%s%s%s", len > 0 ? "; " : "", topic,
             topic[0] == '\0' ? "" : ": ", sentence);
}

void krc_stall_found(struct krc_stall_scan *scan, struct krc_stall *stall, const char *topic,
                     const char *format, ...)
{
    char sentence[512];
    va_list args;
    va_start(args, format);
    vsnprintf(sentence, sizeof sentence, format, args);
    va_end(args);
    scan->any = true;
    if (scan->text != NULL)
        krc_stall_describe(scan, topic, sentence);
    else if (!krc_stall_is_due(stall, scan->link->now_ms))
        return;
    else if (scan->notes++ < STALL_NOTES_MAX)
        krc_note(scan->link, scan->kind, topic, sentence);
    else
        scan->more++;
}

void krc_stall_retrying(struct krc_stall_scan *scan, struct krc_stall *stall,
                        const struct krc_api *api, int16_t error_code)
{
    if (error_code == 0)
        krc_stall_found(scan, stall, "", "%s is answered without a result", api->name);
    else
        krc_stall_found(scan, stall, "", "%s failed: %s (%s)", api->name,
                        krc_kafka_error_name(error_code), krc_kafka_error_text(error_code));
}

void krc_stall_clear(const struct krc_stall_scan *scan, struct krc_stall *stall)
{
    if (scan->text == NULL)
        stall->note_ms = 0;
}
